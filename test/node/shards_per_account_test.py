#!/usr/bin/env test/python
"""Accounts that use all 64 shards: on one node and three, and with --full on six.

usage: shards_per_account_test.py [--full]
"""
import sys

from support.backup_drills import as_json, call, offline
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.waiting import wait
from support.zone_cluster import metric

checks = Checks()
ALL_SHARDS = ['--shards-per-account', '64']
QUEUES = [f'q{n:03}' for n in range(420)]
CONFLICT = 'was formed with 64, which cannot be changed to'


def admin(node, path):
    return Client(node.admin).call('GET', '/admin/v1/' + path).json()


def shards_per_account(node):
    return admin(node, 'status')['shards']['per_account']


def fill(nodes):
    for n, queue in enumerate(QUEUES):
        call(nodes[n % len(nodes)], 'POST', f'shop/{queue}/~messages', {'messages': [{'id': 'm', 'body': 'x'}]})


def listed(node):
    """The account's queues, read in several pages."""
    names = []
    while len(names) < len(QUEUES):
        marker = f'&marker={names[-1]}' if names else ''
        names += call(node, 'GET', f'shop?limit=100&detail=id{marker}').json()
    return names


def check_account(node, when):
    checks.check(f'{when}: the listing has every queue, in order', listed(node) == QUEUES)
    limits = call(node, 'GET', 'shop/~limits').json()
    checks.check(f'{when}: ~limits counts all shards',
                 (limits['queues']['used'], limits['stored_bytes']['used']) == (len(QUEUES), len(QUEUES)), limits)
    checks.check(f'{when}: requests find their queues', all(call(node, 'GET', f'shop/{q}/m') for q in QUEUES[::7]))


def messages_led(nodes):
    """The account's messages on the shards that each node leads."""
    def complete():
        counts = [metric(node, 'burrow_account_messages', account='shop') for node in nodes]
        return sum(counts) == len(QUEUES) and counts
    return wait(complete, 'the metrics to count every message')


def check_operator_views(nodes, when):
    wait(lambda: admin(nodes[-1], 'queues?limit=1').get('total') == len(QUEUES), 'the survey to find every queue')
    checks.check(f'{when}: the survey and the metrics have every queue', messages_led(nodes))


def check_removal(node, when):
    done = cli(node, 'tenant', 'delete', 'shop', '--yes')
    checks.check(f'{when}: deleting the tenant empties all shards',
                 done.returncode == 0 and call(node, 'GET', 'shop/~limits').json()['queues']['used'] == 0, done.stderr)


def serve_fails(data, *arguments):
    """The error of a start that must be refused."""
    done = offline('serve', '--data', data, '--http', '127.0.0.1:0', '--admin', '127.0.0.1:0', *arguments)
    return done.stderr if done.returncode == 2 else ''


def restored(node):
    """Both kinds of backup keep the value. A tenant can be restored into a cluster that has another one."""
    as_json(node, 'backup', 'create', node.scratch + '/store')
    target = node.scratch + '/cluster'
    as_json(node, 'backup', 'create', target, '--incremental')
    checks.check('verify shows the value', as_json(None, 'backup', 'verify', target)['shards_per_account'] == 64)
    for kind in ('store', 'cluster'):
        with Node() as copy:
            as_json(None, 'restore', '--from', f'{node.scratch}/{kind}', '--data', copy.data)
            copy.start()
            checks.check(f'a {kind} backup keeps the value', shards_per_account(copy) == 64)
            check_account(copy, f'from a {kind} backup')
    with Node() as other:
        other.start()
        checks.check('the default is 4', shards_per_account(other) == 4)
        as_json(other, 'restore', '--from', target, '--tenant', 'shop')
        check_account(other, 'restored onto four shards')


def one_node():
    with Node(arguments=ALL_SHARDS) as node:
        node.host = '127.0.0.1'
        checks.check('more than there are shards is refused',
                     'must not exceed shards' in serve_fails(node.data, '--shards-per-account', '65'))
        node.start()
        checks.check('status shows the value', 'shards per account 64' in cli(node, 'status').stdout)
        cli(node, 'tenant', 'create', 'shop')
        fill([node])
        used = {admin(node, f'shards?account=shop&queue={queue}')['shards'][0]['shard'] for queue in QUEUES}
        checks.check('the queues are on nearly all shards', len(used) > 60, used)
        node.kill()
        for value in ('4', '16'):
            checks.check(f'a change to {value} is refused', CONFLICT in serve_fails(node.data, '--shards-per-account', value))
        node.arguments = []
        node.start()
        check_account(node, 'after kill -9, without the setting')
        check_operator_views([node], 'one node')
        restored(node)
        check_removal(node, 'one node')


def three_nodes():
    with Cluster(4) as c:
        members, latecomer = c.members[:3], c[3]
        founders = ['--join', ','.join(m.address for m in members), '--bootstrap-expect', '3', *ALL_SHARDS]
        for member in members:
            member.start(*founders)
        c.wait(c.settled, 120, 'three nodes')
        cli(c[0], 'tenant', 'create', 'shop')
        fill(members)
        check_operator_views(members, 'three nodes')
        c[0].kill()
        check_account(c[1], 'without n1')
        c[0].start()
        c.wait(c[0].ready, 90, 'n1 to return')
        checks.check('all nodes have the value', [shards_per_account(m) for m in members] == [64] * 3)

        latecomer.start('--join', c[1].address, '--shards-per-account', '16')
        checks.check('a node with another value exits', latecomer.process.wait(90) == 2 and CONFLICT in latecomer.log_tail(),
                     latecomer.log_tail())
        latecomer.start('--join', c[1].address)
        c.wait(latecomer.ready, 90, 'n4 to join')
        check_account(latecomer, 'through a node that joined without the setting')
        check_removal(c[2], 'a cluster')


def six_nodes():
    with Cluster(6, ALL_SHARDS) as c:
        c.form()
        c.wait(c.settled, 180, 'six nodes')
        c.wait(lambda: max(metric(m, 'burrow_shards_led') for m in c.members) <= 11, 180, 'even leaders')
        fill(c.members)
        led = messages_led(c.members)
        print('inserts led per node:', led)
        checks.check('the busiest of six nodes leads at most 25 % of the inserts', max(led) <= len(QUEUES) / 4, led)
        for member in c.members[:2]:
            check_account(member, f'through {member.name}, which has half of the shards')
        check_operator_views(c.members, 'six nodes')


def too_few_shards():
    def warns(member):
        return any(f['check'] == 'capacity' for f in admin(member, 'doctor')['findings'])

    with Cluster(4, ['--shards', '2']) as c:
        c.form()
        c.wait(c.settled, 120, 'four nodes')
        checks.check('an account has at most all shards', shards_per_account(c[0]) == 2)
        checks.check('doctor warns of too few shards per node', warns(c[0]))
        c[3].may_end = True
        done = cli(c[0], 'node', 'decommission', 'n4', '--yes')
        checks.check('and no longer with three nodes', done.returncode == 0 and wait(lambda: not warns(c[0]), 'no warning'),
                     done.stderr)


def main():
    for case in (six_nodes, too_few_shards) if '--full' in sys.argv else (one_node, three_nodes):
        case()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
