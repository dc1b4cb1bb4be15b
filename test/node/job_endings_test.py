#!/usr/bin/env test/python
"""Job lookups on real nodes: waiters and their budgets, other APIs, keys, crashes and restores.
usage: job_endings_test.py [--full]
  --full    2000 waiters and a drain"""
import json
import os
import signal
import sys
import uuid

from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_run import burrow, cli
from support.job_waiters import count_job_waiters, job_waiters
from support.partitioned import EvenCluster, call_when_led, stats_of
from support.ports import free_ports
from support.waiting import eventually

IS_FULL = '--full' in sys.argv
WAITERS = 2000 if IS_FULL else 100
LIMITS = ['--limits-waiters=2', f'--limits-inflight={WAITERS // 5}', f'--limits-job-waiters={WAITERS}']
checks = Checks()


def call(client, method, path, body=None):
    response = client.call(method, '/v1.0/' + path, body)
    assert response.status < 300, (method, path, response.body)
    return response.json() if response.body else None


def start_jobs(client, queue, count, **settings):
    """Returns the id and the receipt of each. With partitions, most are not where their id points."""
    call(client, 'PATCH', f'{queue}/~settings', {'keep_finished': 3600, **settings})
    call(client, 'POST', f'{queue}/~messages', {'messages': [{'id': f'job-{n}', 'group': f'g{n}'} for n in range(count)]})
    claimed = [call(client, 'POST', f'{queue}?hide=600&limit=1&detail=full&wait=30')[0] for _ in range(count)]
    return [{'id': job['id'], 'receipt': job['receipt']} for job in claimed]


def done(jobs):
    return {'messages': [{**job, 'outcome': 'done', 'result': job['id']} for job in jobs]}


def received(connections, field):
    responses = [connection.receive(1)[0] for connection in connections]
    return [response.json()[field] if response.status == 200 else response.status for response in responses]


def waiters_have_their_own_budget(entry, nodes, queue, **settings):
    client = entry.client()
    jobs = start_jobs(client, queue, 10, **settings)
    ids = [job['id'] for job in jobs] * (WAITERS // 10)
    with job_waiters(entry, nodes, queue, ids):
        checks.equal(f'{queue}: {WAITERS} waiters are no long polls', call(client, 'GET', f'{queue}/~stats')['waiters'], 0)
        checks.equal('a worker can still wait', call(client, 'POST', f'{queue}?hide=60&wait=1&on_empty=200&detail=id'), [])
        if len(nodes) == 1:
            refused = client.call('GET', f'/v1.0/{queue}/~jobs/job-0?wait=1')
            checks.check('one more is refused', refused.status == 429 and b'limits.job_waiters' in refused.body, refused.body)
        checks.equal('a lookup that does not wait is served', call(client, 'GET', f'{queue}/~jobs/job-0')['state'], 'claimed')
    checks.check('waiters that disconnect are forgotten', eventually(lambda: count_job_waiters(nodes) == 0))
    with job_waiters(entry, nodes, queue, ids) as connections:
        call(client, 'POST', f'{queue}/~settle', done(jobs))
        checks.equal('each waiter gets the result of its job', received(connections, 'result'), ids)


def changes_end_a_wait(node):
    client = node.client()
    changes = {'cancel': ('deleted', [('DELETE', '/job-0', None)]),
               'purge': (404, [('DELETE', '?match_hidden=true', None)]),
               'deletion': (404, [('DELETE', '/~settings?purge=true', None)]),
               'off': ('claimed', [('PATCH', '/~settings', {'keep_finished': 0})]),
               'growth': ('deleted', [('PATCH', '/~settings', {'partitions': 4}), ('DELETE', '/job-0', None)]),
               'replacement': ('done', [('PUT', '/job-0', 'new'), ('DELETE', '?limit=1&detail=all', None)])}
    for name, (expected, requests) in changes.items():
        start_jobs(client, f'shop/{name}', 1)
        with job_waiters(node, [node], f'shop/{name}', ['job-0']) as connections:
            for method, rest, body in requests:
                call(client, method, f'shop/{name}{rest}', body)
            checks.equal(f'{name}: the waiter gets {expected}', received(connections, 'state'), [expected])


def sqs_workers_end_jobs(node):
    def sqs(action, **fields):
        headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': f'AmazonSQS.{action}'}
        response = node.client().call('POST', '/', json.dumps(fields), headers)
        assert response.status == 200, response.body
        return response.json()
    url = sqs('CreateQueue', QueueName='mail')['QueueUrl']
    call(node.client(), 'PATCH', 'default/mail/~settings', {'keep_finished': 3600})
    sqs('CreateQueue', QueueName='mail')
    sqs('SetQueueAttributes', QueueUrl=url, Attributes={'VisibilityTimeout': '600'})
    message_id = sqs('SendMessage', QueueUrl=url, MessageBody='x')['MessageId']
    with job_waiters(node, [node], 'default/mail', [message_id]) as connections:
        sqs('DeleteMessage', QueueUrl=url, ReceiptHandle=sqs('ReceiveMessage', QueueUrl=url)['Messages'][0]['ReceiptHandle'])
        checks.equal('an SQS worker ends the wait for a MessageId', received(connections, 'state'), ['done'])
    listed = call(node.client(), 'GET', f'default/mail/~jobs?id=other&id={message_id}')['jobs']
    checks.equal('a list accepts it too', [(job['id'], job['state']) for job in listed], [('other', 'unknown'), (message_id, 'done')])


def zaqar_workers_end_jobs(node, port):
    def zaqar(method, rest, body=None, content_type='application/json'):
        headers = {'Client-ID': str(uuid.UUID(int=1, version=4)), 'X-Project-Id': 'shop', 'Content-Type': content_type}
        response = Client(port).call(method, '/v2/queues/events' + rest, body, headers)
        assert response.status < 300, response.body
        return response.json() if response.body else None
    call(node.client(), 'PATCH', 'shop/events/~settings', {'keep_finished': 3600})
    zaqar('PUT', '', {'team': 'blue'})
    zaqar('PATCH', '', [{'op': 'add', 'path': '/metadata/floor', 'value': 2}], 'application/openstack-messaging-v2.0-json-patch')
    ids = [href.rpartition('/')[2] for href in zaqar('POST', '/messages', {'messages': [{'body': 1}] * 3})['resources']]
    zaqar('DELETE', zaqar('POST', '/claims?limit=1', {'ttl': 60})['messages'][0]['href'].partition('/events')[2])
    zaqar('DELETE', '/messages?pop=1')
    zaqar('DELETE', f'/messages/{ids[2]}')
    checks.equal('Zaqar: a deletion with a claim, a pop, and a deletion without a claim',
                 [call(node.client(), 'GET', f'shop/events/~jobs/{one}')['state'] for one in ids], ['done', 'done', 'deleted'])


def endings_survive(node):
    def lookups(where):
        return [call(where.client(), 'GET', f'shop/kept/~jobs/{job["id"]}') for job in jobs]
    jobs = start_jobs(node.client(), 'shop/kept', 2, partitions=2)
    call(node.client(), 'POST', 'shop/kept/~settle', done(jobs[:1]))
    call(node.client(), 'POST', 'shop/kept/~extend', {'hide': 600, 'messages': [{**jobs[1], 'progress': 40}]})
    before = lookups(node)
    assert (before[0]['result'], before[1]['progress']) == (jobs[0]['id'], 40), before
    node.kill()
    node.start()
    checks.equal('results and progress survive kill -9', lookups(node), before)
    target = os.path.join(node.scratch, 'backups')
    cli(node, 'backup', 'create', target, '--incremental').check_returncode()
    with job_waiters(node, [node], 'shop/kept', [jobs[1]['id']]) as connections:
        node.process.send_signal(signal.SIGTERM)
        checks.equal('a node that stops responds with the current state', received(connections, 'state'), ['claimed'])
    with Node() as restored:
        burrow('restore', '--from', target, '--data', restored.data).check_returncode()
        restored.start()
        checks.equal('a whole restore keeps them', lookups(restored), before)


def keys_limit_lookups(node):
    def key(*flags):
        return Client(node.http, token=json.loads(cli(node, 'key', 'create', 'shop', *flags, '--output', 'json').stdout)['token'])
    cli(node, 'tenant', 'create', 'shop').check_returncode()
    owner, worker = key('--role=owner'), key('--role=worker', '--queue=mail')
    rejected, *others = start_jobs(owner, 'shop/mail', 3, dead_letter={'queue': 'secret', 'max_claims': 3})
    call(worker, 'POST', 'shop/mail/~settle', {'messages': [{**rejected, 'outcome': 'reject'}]})
    checks.equal('patterns hide the dead-letter queue',
                 [call(client, 'GET', 'shop/mail/~jobs/job-0')['dead_letter']['queue'] for client in (owner, worker)], ['secret', '~hidden'])
    refused = {'a producer': (key('--role=producer'), 'mail'), 'a key for other queues': (worker, 'secret'),
               'an operator without dashboard.bodies': (Client(node.admin, token=operator_token(node.data)), 'mail')}
    for name, (client, queue) in refused.items():
        checks.equal(f'{name} cannot look up jobs',
                     [client.call('GET', f'/v1.0/shop/{queue}/~jobs{rest}').status for rest in ('/job-0', '?id=job-0')], [403, 403])
    cli(node, 'tenant', 'set', 'shop', '--stored-bytes', '10000').check_returncode()
    responses = [owner.call('PATCH', '/v1.0/shop/small/~settings', settings)
                 for settings in ({'keep_finished': 60}, {'keep_finished_bytes': 0}, {'keep_finished_bytes': 5000})]
    checks.equal("a limit of endings that is too high for the tenant's quota warns",
                 ['endings-fill-quota' in one.headers.get('burrow-warning', '') for one in responses], [True, True, False])
    for job, action in zip(others, ('~settle', '~settle?take=true&hide=60')):
        call(worker, 'POST', f'shop/mail/{action}', {'messages': [{**job, 'outcome': 'done', 'result': 'x' * 20000}]})
        ending = call(worker, 'GET', f'shop/mail/~jobs/{job["id"]}')
        checks.equal(f"{action} leaves out a result beyond the tenant's quota", (ending['state'], ending.get('result_omitted')), ('done', 'quota'))


def waiters_follow_a_drained_leader(cluster):
    jobs = start_jobs(cluster[0].client(), 'shop/drained', 1)
    zone = stats_of(cluster.endpoints, 'shop/drained')['leader_zone']
    leader, *others = sorted(cluster.members, key=lambda member: member.zone != zone)
    with job_waiters(leader, [leader], 'shop/drained', ['job-0']) as connections:
        cli(others[0], 'node', 'drain', leader.name, '--timeout', '120').check_returncode()
        checks.check('a waiter moves to the new leader', eventually(lambda: (count_job_waiters([leader]), count_job_waiters(others)) == (0, 1)))
        call(others[0].client(), 'POST', 'shop/drained/~settle', done(jobs))
        checks.equal('and gets its result', received(connections, 'result'), ['job-0'])


def leader_dies_under_waiters(cluster):
    jobs = start_jobs(cluster[0].client(), 'shop/failover', 8, partitions=3)
    ids = [job['id'] for job in jobs]
    busiest = max(stats_of(cluster.endpoints, 'shop/failover')['by_partition'], key=lambda partition: partition['claimed'])
    leader, entry, _ = sorted(cluster.members, key=lambda member: member.zone != busiest['leader_zone'])
    with job_waiters(entry, cluster.members, 'shop/failover', ids) as connections:
        leader.kill()
        for job in jobs:
            call_when_led([entry.endpoint], 'POST', 'shop/failover/~settle', done([job]))
        results = received(connections, 'result')
    # Like a long poll, a waiter gets 503 if the election takes too long.
    checks.check(f"waiters outlive their leader; {results.count(503)} got 503",
                 all(result in (job_id, 503) for result, job_id in zip(results, ids)), results)
    checks.equal('the new leader has all results',
                 [call_when_led([entry.endpoint], 'GET', f'shop/failover/~jobs/{one}').json()['result'] for one in ids], ids)


def main():
    zaqar_port, = free_ports(1)
    with Node(arguments=['--shards=4', '--sqs=127.0.0.1:0', f'--zaqar=127.0.0.1:{zaqar_port}', *LIMITS]) as node:
        node.start()
        waiters_have_their_own_budget(node, [node], 'shop/exports')
        changes_end_a_wait(node)
        sqs_workers_end_jobs(node)
        zaqar_workers_end_jobs(node, zaqar_port)
        endings_survive(node)
    with Node(arguments=['--shards=2', '--auth=keys', '--dashboard-bodies=false']) as node:
        node.start()
        keys_limit_lookups(node)
    with EvenCluster(3, 3, LIMITS) as cluster:
        cluster.start()
        waiters_have_their_own_budget(cluster[0], cluster.members, 'shop/wide', partitions=3)
        leader_dies_under_waiters(cluster)
    if IS_FULL:
        with EvenCluster(3, 3) as cluster:
            cluster.start()
            waiters_follow_a_drained_leader(cluster)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
