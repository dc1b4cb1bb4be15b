#!/usr/bin/env test/python
"""Nodes whose `join` names another cluster: one backup restored on several nodes, and nodes that once ran alone.

usage: foreign_cluster_test.py [--full]     with --full, also nodes that start late, and copied data directories
"""
import shutil
import sys

from support.backup_drills import contents, fill, offline
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Node
from support.cli_run import remote

MESSAGES, ARGUMENTS = 5, ['--shards', '2']
checks = Checks()
check = checks.check


def create_backups(node):
    """Returns a cluster backup and a single-node backup."""
    node.start()
    node.host = '127.0.0.1'
    fill(node, 'shop/orders', MESSAGES)
    backups = [node.scratch + '/cluster', node.scratch + '/single']
    for words in ([backups[1]], [backups[0], '--incremental']):
        done = remote(node, 'backup', 'create', *words)
        assert done.returncode == 0, done.stderr
    node.kill()
    return backups


def restore(member, backup):
    done = offline('restore', '--from', backup, '--data', member.data, '--yes')
    assert done.returncode == 0, done.stderr


def start(cluster, members, *arguments):
    for member in members:
        member.start('--join', ','.join(one.address for one in cluster.members), *arguments)


def wipe(member):
    member.kill()
    shutil.rmtree(member.data)


def join_finding(member):
    report = member.ask('/admin/v1/doctor?node=' + member.name) or {'findings': []}
    return next((one for one in report['findings'] if one['check'] == 'join'), None)


def foreign_nodes(member):
    page = member.admin_client().call('GET', '/metrics').body.decode()
    return next(int(line.split()[1]) for line in page.splitlines() if line.startswith('burrow_join_foreign_nodes '))


def check_report(cluster, member, others):
    def reported():
        finding = join_finding(member)
        return finding and finding['severity'] == 'bad' and all(one.address in finding['object'] for one in others)
    cluster.wait(reported, 30, f'the doctor of {member.name} to name the other clusters')
    cluster.wait(lambda: 'empty their data directories' in member.log_tail(10**6), 30, f'advice in the log of {member.name}')
    check(f'{member.name} counts the nodes of other clusters', foreign_nodes(member) == len(others))


def check_on_hold(member):
    readiness = member.client().call('GET', '/healthz/ready')
    check(f'{member.name} is not ready, and says why', readiness.status == 503 and b'restore' in readiness.body,
          readiness.body)
    sqs = {'X-Amz-Target': 'AmazonSQS.ListQueues', 'Content-Type': 'application/x-amz-json-1.0'}
    statuses = [member.client().call('POST', '/v1.0/shop/orders?hide=30').status,
                member.client().call('PUT', '/v1.0/shop/orders/new', 'body').status,
                member.admin_client().call('GET', '/v1.0/shop/orders').status,
                member.client().call('POST', '/', '{}', sqs).status]
    check(f'{member.name} serves no client', set(statuses) == {503}, statuses)


def check_one_cluster(cluster, messages=MESSAGES):
    cluster.wait(cluster.settled, 90, 'one cluster of three')
    check('all nodes have the messages', all(len(contents(one, 'shop', 'orders')) == messages for one in cluster.members))
    cluster.wait(lambda: not any(foreign_nodes(one) or join_finding(one) for one in cluster.members), 30,
                 'the reports to end')


def restored_everywhere(backups):
    with Cluster(3, ARGUMENTS) as cluster:
        for member, backup in zip(cluster.members, [*backups, backups[0]]):
            restore(member, backup)
        start(cluster, cluster.members, '--bootstrap-expect', '3')
        for member in cluster.members:
            check_report(cluster, member, [one for one in cluster.members if one is not member])
            check_on_hold(member)
        doctor = remote(cluster[0], 'doctor')
        check('doctor fails with advice', doctor.returncode == 5 and 'restore on one node only' in doctor.stdout, doctor.stdout)

        # The node with the first address would create a new cluster, so it is the hardest one to start empty.
        first, second, kept = sorted(cluster.members, key=lambda one: one.address)
        wipe(first)
        start(cluster, [first], '--bootstrap-expect', '3')
        kept.kill()
        start(cluster, [kept], '--bootstrap-expect', '3')
        cluster.wait(lambda: (join_finding(kept) or {}).get('object') == second.address, 30, 'one other cluster to remain')
        check_on_hold(kept)
        wipe(second)
        start(cluster, [second], '--bootstrap-expect', '3')
        check_one_cluster(cluster)


def ran_alone():
    with Cluster(3, ARGUMENTS) as cluster:
        for member in cluster.members:
            member.start()
        cluster.wait(lambda: all(one.ready() for one in cluster.members), 60, 'three single nodes')
        for member in cluster.members:
            member.kill()
        start(cluster, cluster.members)
        for member in cluster.members:
            check_report(cluster, member, [one for one in cluster.members if one is not member])
        cluster.wait(lambda: all(one.ready() for one in cluster.members), 60, 'nodes that have served to serve again')


def started_late(backup):
    with Cluster(3, ARGUMENTS) as cluster:
        first, copy, late = cluster.members
        restore(first, backup)
        shutil.copytree(first.data, copy.data)
        restore(late, backup)
        start(cluster, [first])
        cluster.wait(first.ready, 60, 'a restored node to serve while the others are down')
        fill(first, 'shop/orders', 1, first=MESSAGES)
        start(cluster, [copy, late])
        for member in cluster.members:
            check_report(cluster, member, [one for one in cluster.members if one is not member])
        check_on_hold(copy)
        check_on_hold(late)
        first.kill()
        start(cluster, [first])
        cluster.wait(first.ready, 60, 'the node that has served to serve again')
        for member in (copy, late):
            wipe(member)
        start(cluster, [copy, late])
        check_one_cluster(cluster, MESSAGES + 1)


def restored_once(backup):
    with Cluster(3, ARGUMENTS) as cluster:
        restore(cluster[1], backup)
        start(cluster, cluster.members)
        check_one_cluster(cluster)


def main():
    with Node(arguments=ARGUMENTS) as node:
        backups = create_backups(node)
        restored_everywhere(backups)
        ran_alone()
        for backup in backups if '--full' in sys.argv else []:
            restored_once(backup)
            started_late(backup)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
