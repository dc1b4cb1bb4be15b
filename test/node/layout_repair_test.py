#!/usr/bin/env test/python
"""Partitioned queues after `burrow recover`, when only some of their shards have the latest changes.

Zone c has two nodes, each with half of the shards. One of them is down while the queues change, and then the other zones
are lost. No check opens a view of all queues, so the repair has to run by itself.
"""
import sys

from support.backup_drills import offline
from support.burrow_cluster import Cluster
from support.burrow_node import Checks
from support.partitioned import call_when_led, configure, stats_of

SHARDS, MESSAGES = 8, 24
checks = Checks()
check = checks.check


def shards(member, query=''):
    return member.ask('/admin/v1/shards' + query)['shards']


def queue_with_home_on(cluster, member, kind):
    return next(f'shop/{kind}{n}' for n in range(200)
                if member.name in shards(cluster[0], f'?account=shop&queue={kind}{n}')[0]['voters'])


def fill(endpoints, queue, prefix):
    batch = [{'id': f'{prefix}{n}', 'body': prefix} for n in range(MESSAGES)]
    assert call_when_led(endpoints, 'POST', queue + '/~messages', {'messages': batch}).json()['failed'] == 0


def create(endpoints, queue, partitions, prefix='old'):
    configure(endpoints, queue, partitions=partitions)
    fill(endpoints, queue, prefix)


def delete(endpoints, queue):
    assert call_when_led(endpoints, 'DELETE', queue + '/~settings?purge=true').status < 300


def take(endpoints, queue):
    response = call_when_led(endpoints, 'POST', queue + '?hide=300&detail=id&on_empty=200')
    assert response.status == 200, response.body
    return response.json()


def stored_in_account(member):
    """Counted on all shards, whatever the layouts say."""
    page = member.ask('/admin/v1/usage')
    return sum(one['messages'] for one in page['accounts']) if page and page['exact'] else None


def reachable(member, queues):
    """What clients can take, or None if a queue refuses."""
    responses = [member.client().call('GET', f'/v1.0/{queue}?detail=id&on_empty=200') for queue in queues]
    return sum(len(one.json()) for one in responses) if all(one.status == 200 for one in responses) else None


def recover(cluster, *survivors):
    for member in cluster.members:
        member.kill()
    done = offline('recover', *(one.data for one in survivors), '--reason', 'test', '--yes')
    assert done.returncode in (0, 8), done.stderr
    for member in survivors:
        member.start()
    cluster.wait(lambda: all(one.ready() for one in survivors), 60, 'the survivors')


def becomes_true(cluster, condition):
    try:
        return cluster.wait(condition, 30, 'the repair')
    except RuntimeError:
        return False


def wait_until_copied(cluster, member):
    def copied():
        page = cluster[0].ask('/admin/v1/shards')
        return page and page['complete'] and all(
            one['lag'] == 0 for shard in page['shards'] for one in shard['members'] if one['node'] == member.name)
    cluster.wait(copied, 60, f'{member.name} to have all writes')


def missed_changes(cluster, current, stale):
    """Returns the queues by what the stale node missed, and by the node that has their home."""
    endpoints = [cluster[0].endpoint]
    queues = {(kind, home): queue_with_home_on(cluster, home, f'{kind}-{home.name}-')
              for kind in ('deleted', 'created', 'grown', 'replaced') for home in (current, stale)}
    for (kind, _), queue in queues.items():
        if kind != 'created':
            create(endpoints, queue, 2 if kind == 'grown' else 6)
    wait_until_copied(cluster, stale)
    stale.kill()
    for (kind, _), queue in queues.items():
        if kind in ('deleted', 'replaced'):
            delete(endpoints, queue)
        if kind != 'deleted':
            create(endpoints, queue, 3 if kind == 'replaced' else SHARDS, 'new')
    wait_until_copied(cluster, current)
    return queues


def check_repair(cluster, current, stale, queues):
    endpoints = [current.endpoint]

    def repaired():
        count = reachable(current, queues.values())
        return count is not None and count == stored_in_account(current)
    if not check('every stored message can be listed again', becomes_true(cluster, repaired),
                 f'{reachable(current, queues.values())} of {stored_in_account(current)}'):
        return
    check('a deletion that the home knows is completed', reachable(current, [queues['deleted', current]]) == 0)
    check('a queue whose home missed the deletion exists again', reachable(current, [queues['deleted', stale]]) > 0)
    for (kind, home), queue in queues.items():
        if kind in ('created', 'grown'):
            check(f'{queue} has all partitions', stats_of(endpoints, queue)['partitions'] == SHARDS)
        fill(endpoints, queue, 'later')
        taken = [name for _ in range(SHARDS) for name in take(endpoints, queue)]  # a take reads one partition
        check(f'workers of {queue} get new messages', {f'later{n}' for n in range(MESSAGES)} <= set(taken), taken)
        call_when_led(endpoints, 'DELETE', queue + '?match_hidden=true&detail=none')
    check('purges remove everything', stored_in_account(current) == 0, stored_in_account(current))
    logs = current.log_tail(10**6) + stale.log_tail(10**6)
    check('repairs are logged', 'repaired the partitioned queue ' + queues['deleted', stale] in logs)
    pages = [one.admin_client().call('GET', '/metrics').body for one in (current, stale)]
    check('and counted', not all(b'\nburrow_layout_repairs_total 0\n' in page for page in pages))


def partitions_after_lost_home(cluster, survivor, queues):
    """The survivor alone lacks the homes. Its queues get their partitions set again at once."""
    recover(cluster, survivor)
    before = stored_in_account(survivor)
    for queue in queues:
        configure([survivor.endpoint], queue, partitions=3)
    check('setting partitions after the home was lost strands no message', 0 < before == reachable(survivor, queues),
          f'{reachable(survivor, queues)} of {before}')


def four_nodes():
    return Cluster(4, ['--shards', str(SHARDS), '--shards-per-account', str(SHARDS)], zones=('a', 'b', 'c', 'c'))


def form(cluster):
    cluster.form()
    cluster.wait(cluster.settled, 120, 'four nodes')


def main():
    with four_nodes() as cluster:
        form(cluster)
        queues = missed_changes(cluster, cluster[2], cluster[3])
        recover(cluster, cluster[2], cluster[3])
        check_repair(cluster, cluster[2], cluster[3], queues)
    if '--full' in sys.argv:
        with four_nodes() as cluster:
            form(cluster)
            queues = [queue_with_home_on(cluster, cluster[3], f'lost{n}-') for n in range(8)]
            for queue in queues:
                create([cluster[0].endpoint], queue, 3)
            wait_until_copied(cluster, cluster[2])
            partitions_after_lost_home(cluster, cluster[2], queues)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
