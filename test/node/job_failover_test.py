#!/usr/bin/env test/python
"""Outcomes, back-off, rates and due times on three nodes: through each node, and after the leader or all were killed.
usage: job_failover_test.py"""
import datetime
import sys

from support.burrow_node import Checks
from support.partitioned import EvenCluster, call_when_led, configure, stats_of

OUTCOMES = {'done': {}, 'retry': {'error': 'try later'}, 'reject': {'error': 'never'}, 'release': {'after': 3000}}
DUE = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=200)).strftime('%FT%TZ')
checks = Checks()
check = checks.check


def listed(cluster, queue):
    path = f'jobs/{queue}?detail=full&match_hidden=true&on_empty=200'
    return {m['id']: m for m in call_when_led(cluster.endpoints, 'GET', path).json()}


def settle_through_each_node(cluster, queue):
    """One node claims, and the next one reports the outcomes."""
    for index, member in enumerate(cluster.members):
        path, other = f'/v1.0/jobs/{queue}', cluster[(index + 1) % 3].client()
        jobs = [{'id': f'{outcome}-{queue}-{index}', 'body': outcome} for outcome in OUTCOMES]
        assert member.client().call('POST', path + '/~messages', {'messages': jobs}).json()['failed'] == 0
        claimed = []
        while len(claimed) < len(jobs):
            batch = member.client().call('POST', path + '?hide=3000&wait=15&detail=full')
            assert batch.status == 200 and batch.headers['burrow-groups'] == 'fair', (batch.headers, batch.body)
            claimed += batch.json()
        entries = [{'id': m['id'], 'receipt': m['receipt'], 'outcome': m['body'], **OUTCOMES[m['body']]} for m in claimed]
        results = other.call('POST', path + '/~settle', {'messages': entries}).json()['results']
        states = {r['id'].split('-')[0]: (r.get('state'), r.get('hide', 0) >= 3000) for r in results}
        check(f'{queue}: the claims of {member.name} are settled through another node',
              states == {'done': ('deleted', False), 'retry': ('delayed', True), 'reject': ('dead', False),
                         'release': ('delayed', True)}, results)


def use_up_the_rate(cluster):
    configure(cluster.endpoints, 'jobs/slow', rate=1, rate_period=86400, rate_burst=3)
    cluster[0].client().call('POST', '/v1.0/jobs/slow/~messages', {'messages': [{'body': 'x'}] * 9})
    statuses = [member.client().call('DELETE', '/v1.0/jobs/slow?limit=1').status for member in cluster.members * 2]
    check('three nodes share one rate', statuses == [204] * 3 + [404] * 3, statuses)


def schedule_and_replace(cluster):
    """Returns the receipt of a claim whose message has been replaced."""
    first, second, third = (member.client() for member in cluster.members)
    for name, client in zip('abc', (first, second, third)):
        client.call('PUT', f'/v1.0/jobs/later/put-{name}?at={DUE}', b'x')
        client.call('PUT', f'/v1.0/jobs/later/post-{name}', b'x')
        client.call('POST', f'/v1.0/jobs/later/post-{name}?at={DUE}')
    check('each node passes on a due time', [m.get('due', '')[:19] for m in listed(cluster, 'later').values()] == [DUE[:19]] * 6)
    first.call('PUT', '/v1.0/jobs/running/a', b'old')
    receipt = first.call('POST', '/v1.0/jobs/running?hide=3000&detail=full').json()[0]['receipt']
    statuses = [client.call('PUT', '/v1.0/jobs/running/a?if_claimed=wait', b'new').status for client in (first, second, third)]
    check('and if_claimed', statuses == [204] * 3 and stats_of(cluster.endpoints, 'jobs/running')['claimed'] == 1, statuses)
    return receipt


def state_of_jobs(cluster):
    messages = {name: [m.get(field) for field in ('body', 'claims', 'due', 'last_error', 'dead_letter')]
                for queue in ('one', 'four', 'dead', 'later', 'running') for name, m in listed(cluster, queue).items()}
    return messages, stats_of(cluster.endpoints, 'jobs/slow').get('rate_due')


def main():
    with EvenCluster(3, 4) as cluster:
        cluster.start()
        for queue, partitions in (('one', 1), ('four', 4)):
            configure(cluster.endpoints, f'jobs/{queue}', partitions=partitions, groups='fair', retry_delay=3000,
                      dead_letter={'queue': 'dead', 'max_claims': 5})
            settle_through_each_node(cluster, queue)
        cluster.wait(lambda: len(listed(cluster, 'dead')) == 6, 60, 'the dead letters')
        use_up_the_rate(cluster)
        receipt = schedule_and_replace(cluster)
        before = state_of_jobs(cluster)
        check('a dead letter keeps its error on another shard',
              [m['last_error']['text'] for m in listed(cluster, 'dead').values()] == ['never'] * 6)
        zone = stats_of(cluster.endpoints, 'jobs/slow')['leader_zone']
        next(member for member in cluster.members if member.zone == zone).kill()
        check('a new leader has the same delays, errors and rate', state_of_jobs(cluster) == before, before)
        for member in cluster.members:
            member.kill()
        cluster.form()
        check('so has a cluster that was killed as a whole', state_of_jobs(cluster) == before, before)
        check('the rate is still used up', call_when_led(cluster.endpoints, 'POST', 'jobs/slow?hide=5').status == 404)
        call_when_led(cluster.endpoints, 'POST', 'jobs/running/~settle',
                      {'messages': [{'id': 'a', 'receipt': receipt, 'outcome': 'done'}]})
        again = listed(cluster, 'running').get('a', {})
        check('a job that was replaced while it ran is delivered again',
              [again.get(field) for field in ('body', 'claims', 'hide')] == ['new', 0, 0], again)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
