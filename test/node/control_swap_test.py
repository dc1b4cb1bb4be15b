#!/usr/bin/env test/python
"""Two nodes return with each other's addresses, so the third dials one and reaches the other. Then that one pauses.

usage: control_swap_test.py"""
import signal
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks
from support.cli_run import cli
from support.control_links import PATIENCE, await_links, by_id, link_warnings
from support.large_cluster import are_linked
from support.waiting import eventually
from support.zone_cluster import metric

checks = Checks()


def main():
    with Cluster(3, ['--shards', '2']) as cluster:
        cluster.form()
        await_links(cluster, 'the cluster to form')
        dialler, first, second = by_id(cluster)
        first.kill()
        second.kill()
        first.cluster, second.cluster = second.cluster, first.cluster
        first.start()
        cluster.wait(lambda: first.ready() and are_linked([dialler, first]), PATIENCE, f'{first.name} to return')
        second.start()
        await_links(cluster, f'{second.name} to return')

        first.send(signal.SIGSTOP)
        checks.check('both others notice the pause', eventually(lambda: are_linked([dialler, second]), 15),
                     [metric(one, 'burrow_control_links') for one in (dialler, second)])
        first.send(signal.SIGCONT)
        checks.check('the links return', eventually(lambda: cluster.settled() and are_linked(cluster.members), 30))
        backup = cli(dialler, 'backup', 'create', cluster.directory + '/backups')
        checks.check('a backup succeeds', backup.returncode == 0, backup.stderr)
        checks.equal('no node has warned of its links', [link_warnings(one) for one in cluster.members], [[]] * 3)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
