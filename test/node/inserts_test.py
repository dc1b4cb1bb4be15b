#!/usr/bin/env test/python
"""Inserts that must neither lose their message nor evade the quota: long delays, producer sequences after a refusal,
and metadata in copies. usage: inserts_test.py [--full], which adds three nodes"""
import json
import socket
import sys
import time

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.pipelined import Pipeline, request
from support.ports import free_ports
from support.waiting import wait

SHOP, DAY, QUOTA = '/v1.0/shop/', 86400, 2**20
checks = Checks()


def kept_after_delay(client, message):
    shown = client.call('GET', f'{SHOP}{message}?detail=all').json()
    return shown['ttl'] - shown['hide']


def long_inserts(node, where):
    client = node.client()
    client.call('PUT', SHOP + 'later/single?hide=604800', b'x')
    client.call('PUT', SHOP + 'later/replaced', b'x')
    client.call('POST', SHOP + 'later/~messages', {'messages': [{'id': 'replaced', 'body': 'x', 'hide': 7 * DAY}]})
    client.call('PUT', SHOP + 'default/~settings', {'default_hide': 7200, 'default_ttl': 3600})
    client.call('PUT', SHOP + 'default/m', b'x')
    got = [kept_after_delay(client, m) for m in ('later/single', 'later/replaced', 'default/m')]
    checks.check(f'{where}: the default ttl starts after a long delay', got == [4 * DAY, 4 * DAY, 3600], got)


def long_delays(node):
    client = node.client()
    client.call('PUT', SHOP + 'later/moved', b'x')
    client.call('POST', SHOP + 'later/moved?hide=604800')
    checks.check('rescheduling moves the ttl', kept_after_delay(client, 'later/moved') == 4 * DAY)
    first, again = (client.call('PUT', SHOP + 'later/keyed?hide=604800', b'x', {'Idempotency-Key': 'k'}) for _ in range(2))
    checks.check('a response and its replay report the whole ttl',
                 first.headers['burrow-ttl'] == again.headers['burrow-ttl'] == str(11 * DAY), again.headers)
    short = cli(node, 'queue', 'put', 'shop/later', 'x', '--id', 'short', '--hide', '1h', '--ttl', '1h')
    enough = cli(node, 'queue', 'put', 'shop/later', 'x', '--hide', '1h', '--ttl', '2h')
    checks.check('the CLI warns of a ttl that is not longer than the delay',
                 short.returncode == 0 and 'before it is due' in short.stderr and not enough.stderr, short.stderr)
    why = [cli(node, 'queue', 'why', 'shop/later', name).stdout for name in ('short', 'single')]
    checks.check('queue why says so', 'before it is due' in why[0] and 'before it is due' not in why[1], why)


def entry(sequence, size, producer='p'):
    return {'body': str(sequence).ljust(size), 'producer': producer, 'sequence': sequence}


def numbered(queue, sequence, size=1, producer='p', **headers):
    return request('POST', f'{SHOP}{queue}/~raw', str(sequence).ljust(size).encode(),
                   {'Burrow-Producer': producer, 'Burrow-Sequence': sequence, **headers})


def connect(node):
    return Pipeline(socket.create_connection(('127.0.0.1', node.http), 60))


def statuses(line, requests):
    return [answer.status for answer in line.exchange(requests)]


def nearly_full(client, queue):
    """Leaves room for 50 bytes, until the message `filler` is deleted."""
    client.call('PUT', f'{SHOP}{queue}/~settings', {'max_bytes': 1000})
    client.call('PUT', f'{SHOP}{queue}/filler', b'x' * 950)


def sequences_in_batches(node, where):
    client = node.client()
    for queue, headers in (('batch', {}), ('keyed-batch', {'Idempotency-Key': 'k'})):
        nearly_full(client, queue)
        batch = {'messages': [entry(1, 1), entry(2, 100), entry(3, 1), entry(1, 1), entry(9, 1, 'other')]}
        got = []
        for attempt in range(3):
            if attempt == 2:
                client.call('DELETE', f'{SHOP}{queue}/filler')
            got.append([r['status'] for r in client.call('POST', f'{SHOP}{queue}/~messages', batch, headers).json()['results']])
        checks.check(f'{where}, {queue}: the entries behind a refused one are refused, and their retries stored',
                     got[0] == [201, 429, 429, 208, 201] and got[1][1:3] == [429, 429] and got[2][1:3] == [201, 201], got)


def sequences_in_pipelines(node, where):
    client = node.client()
    for queue in ('merged', 'unmerged'):
        nearly_full(client, queue)
        requests = [numbered(queue, n, 100 if n == 2 else 1, **({'Idempotency-Key': n} if queue == 'unmerged' else {}))
                    for n in range(1, 81)]
        with connect(node) as line:
            first = statuses(line, [*requests, numbered(queue, 1, producer='other')])
            client.call('DELETE', f'{SHOP}{queue}/filler')
            late = statuses(line, [numbered(queue, 81)])
            again = statuses(line, [*requests[1:5], numbered(queue, 82)]) + statuses(line, requests[5:])
            last = statuses(line, [numbered(queue, n) for n in (81, 82, 83)])
        checks.check(f'{where}, {queue}: pipelined requests do not overtake a refused one',
                     (first, late, again, last) == ([201] + [429] * 79 + [201], [429], [201] * 4 + [429] + [201] * 75, [201] * 3),
                     (first, late, again, last))
    nearly_full(client, 'abandoned')
    with connect(node) as line:
        statuses(line, [numbered('abandoned', 1, 100), numbered('abandoned', 2)])
        for first in range(3, 1000, 100):
            statuses(line, [numbered('abandoned', n) for n in range(first, min(first + 100, 1001))])
        checks.check(f'{where}: a producer that never retries gets a new connection', not line.receive(1))
    nearly_full(client, 'gaps')
    with connect(node) as line:
        got = statuses(line, [numbered('gaps', 1, 100)]) + statuses(line, [numbered('gaps', 2)])
    checks.check(f'{where}: a client that does not pipeline can skip a refused sequence', got == [429, 201], got)


def sequences_over_the_rate():
    """The last request of a pipeline arrives when the rate allows it again."""
    def single(sequence):
        return numbered('q', sequence)

    def batch(sequence):
        return request('POST', SHOP + 'q/~messages', {'messages': [entry(sequence, 1)]})

    for build in (single, batch):
        with Node(arguments=['--limits-requests', '5']) as node:
            node.start()
            with connect(node) as line:
                first = statuses(line, [build(n) for n in range(1, 41)])
                time.sleep(1)  # Retry-After
                late, retry = line.exchange([build(41), build(first.index(429) + 1)])
        checks.check(f'{build.__name__}: nothing overtakes a request that is over the rate',
                     set(first[first.index(429):]) == {429} and late.status == 429 and b'producer p' in late.body
                     and (retry.status == 201 or b'"status": 201' in retry.body), (first, late.body, retry.status))


def quota_of_copies(node, where):
    client, account = node.client(), '/v1.0/copies/'
    for n in range(64):
        client.call('POST', account + 'topic/~subscriptions', {'queue': f'target{n}'})
    message = {'body': 'x', 'meta': {'k': 'v' * 4000}}
    got = [client.call('POST', account + 'topic/~messages', {'messages': [message]}).json()['results'][0]['status']
           for _ in range(8)]
    checks.check(f'{where}: the metadata of copies count towards the quota', got[0] == 201 and got.count(201) <= 4, got)
    wait(lambda: client.call('GET', account + '~limits').json()['stored_bytes']['used'] == got.count(201) * 65 * 4026, 'the usage')


def quota_of_empty_bodies(node):
    """A shard on which a full account holds nothing must refuse them too."""
    client, account = node.client(), '/v1.0/full/'
    client.call('PUT', account + 'wide/~settings', {'partitions': 16})
    for size in (2**n for n in range(20, 5, -1)):
        client.call('POST', account + 'filler/~raw', b'x' * size)
    client.call('POST', account + 'filler/~raw', b'x' * (QUOTA - client.call('GET', account + '~limits').json()['stored_bytes']['used']))
    for _ in range(16):
        client.call('POST', account + 'wide/~messages', {'messages': [{'body': '', 'meta': {'k': 'v' * 3600}}] * 50})
    stats = client.call('GET', account + 'wide/~stats').json()
    checks.check('a full account stores no metadata with empty bodies', stats['visible'] == 0, stats)


def ttl_warning_behind_a_delay(node):
    client = node.client()
    client.call('PUT', SHOP + 'warned/later?hide=604800', b'x')
    client.call('PUT', SHOP + 'warned/soon?ttl=60', b'x')
    wait(lambda: client.call('GET', SHOP + 'warned/~stats').json()['oldest_ttl_used'], 'the ttl behind a delay')


def producers_of_deleted_queue(node, where):
    client = node.client()
    for partitions in (1, 4):
        queue = f'{SHOP}renewed{partitions}/'
        headers = [{'Burrow-Producer': f'p{n}', 'Burrow-Sequence': '1'} for n in range(8)]
        for turn in range(2):
            client.call('PUT', queue + '~settings', {'partitions': partitions})
            got = [client.call('PUT', f'{queue}m{n}', b'x', headers[n]).status for n in range(8)]
            checks.check(f'{where}, {partitions} partitions, queue {turn}: sequences begin at 1', got == [201] * 8, got)
            client.call('DELETE', queue + '~settings?purge=true')


def delete_with_marker(node):
    client, queue = node.client(), SHOP + 'grouped'
    client.call('PUT', queue + '/~settings', {'groups': 'fair'})
    client.call('POST', queue + '/~messages', {'messages': [{'id': f'm{n}', 'body': 'x'} for n in range(3)]})
    refused = client.call('DELETE', queue + '?marker=m1')
    checks.check('a DELETE that cannot skip to its marker deletes nothing',
                 refused.status == 400 and b'marker' in refused.body and len(client.call('GET', queue).json()) == 3, refused.body)
    first = client.call('DELETE', queue + '?limit=1&detail=id').json()[0]
    checks.check('the marker of a deleted message is accepted', client.call('DELETE', f'{queue}?marker={first}').status == 204)


def redrive_to_deleted_subscription(node):
    client = node.client()
    created = client.call('POST', SHOP + 'source/~subscriptions', {'queue': 'target'}).json()
    client.call('DELETE', f'{SHOP}source/~subscriptions/{created["id"]}')
    client.call('PUT', SHOP + 'dead/m', b'x')
    done = cli(node, 'queue', 'redrive', 'shop/dead', '--to', 'source@' + created['id'], '--wait')
    checks.check('a redrive to a deleted delivery queue is refused, and moves nothing',
                 done.returncode == 3 and client.call('GET', SHOP + 'dead/m').status == 200
                 and client.call('GET', f'{SHOP}source@{created["id"]}').status == 404, done.stdout + done.stderr)


def empty_sqs_parameters(port):
    def send(action, **members):
        return Client(port).call('POST', '/', json.dumps(members),
                                 {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action})
    url = send('CreateQueue', QueueName='plain').json()['QueueUrl']
    for name in ('MessageGroupId', 'MessageDeduplicationId'):
        single = send('SendMessage', QueueUrl=url, MessageBody='x', **{name: ''})
        form = Client(port).call('POST', '/', f'Action=SendMessage&QueueUrl={url}&MessageBody=x&{name}=',
                                 {'Content-Type': 'application/x-www-form-urlencoded'})
        batch = send('SendMessageBatch', QueueUrl=url, Entries=[{'Id': 'empty', 'MessageBody': 'x', name: ''},
                                                                {'Id': 'null', 'MessageBody': 'x', name: None}]).json()
        checks.check(f'an empty {name} is refused',
                     all(a.status == 400 and b'InvalidParameterValue' in a.body for a in (single, form))
                     and [(e['Id'], e['Code']) for e in batch['Failed']] == [('empty', 'InvalidParameterValue')],
                     (single.body, form.body, batch))


def on_any_node(node, where):
    for part in (long_inserts, sequences_in_batches, sequences_in_pipelines, quota_of_copies, producers_of_deleted_queue):
        part(node, where)


def main():
    sqs, = free_ports(1)
    limits = ['--limits-stored-bytes', str(QUOTA), '--limits-default-ttl', '4d']
    with Node(arguments=[*limits, '--sqs', f'127.0.0.1:{sqs}']) as node:
        node.start()
        redrive_to_deleted_subscription(node)
        empty_sqs_parameters(sqs)
        on_any_node(node, 'one node')
        long_delays(node)
        quota_of_empty_bodies(node)
        ttl_warning_behind_a_delay(node)
        delete_with_marker(node)
        used = node.client().call('GET', '/v1.0/copies/~limits').json()['stored_bytes']['used']
        node.kill()
        node.start()
        checks.check('the ttl and the usage survive kill -9', kept_after_delay(node.client(), 'later/single') == 4 * DAY
                     and node.client().call('GET', '/v1.0/copies/~limits').json()['stored_bytes']['used'] == used)
    sequences_over_the_rate()
    if '--full' in sys.argv:
        with Cluster(arguments=limits) as cluster:
            cluster.form()
            cluster.wait(cluster.settled, 180, 'three voters')
            on_any_node(cluster[1], 'three nodes')
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
