#!/usr/bin/env test/python
"""Neither a rolling restart nor a frozen node is reported as a missing control link, or as refused keys.

usage: control_quiet_test.py [PROGRAM]     n1 runs PROGRAM, such as an earlier release"""
import signal
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks
from support.control_links import await_links, freeze, link_warnings
from support.waiting import eventually

checks = Checks()


def complaints(members):
    return [member.name for member in members if link_warnings(member) or 'refuses all keys' in member.log_tail(1 << 20)]


def main():
    with Cluster(3, ['--shards', '2', '--auth', 'keys', '--auth-stale', '10']) as cluster:
        if sys.argv[1:]:
            cluster[0].program = sys.argv[1]
        cluster.form()
        await_links(cluster, 'the cluster to form')
        for member in cluster.members:
            member.kill(signal.SIGTERM)
            member.start()
            await_links(cluster, f'{member.name} to restart')
        checks.equal('a start and a rolling restart cause no warning', complaints(cluster.members), [])
        freeze(cluster, cluster[2])
        checks.check('nor does a node that is frozen for longer than the limits', not eventually(lambda: complaints(cluster.members), 12, 0.5))
        checks.check('the others are ready meanwhile', cluster[0].ready() and cluster[1].ready())
        cluster[2].send(signal.SIGCONT)
        await_links(cluster, 'n3 to return')
        checks.equal('nor does its return', complaints(cluster.members), [])
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
