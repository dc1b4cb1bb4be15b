#!/usr/bin/env test/python
"""Queue work on running nodes: polls behind hidden messages, shares of an entry, idle shards, deleted SQS queues."""
import sys
import threading
import time

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from conformance.sqs.sqs_client import Refused, Sqs

A = '/v1.0/default'
SQS = ['--sqs', '127.0.0.1:0']
MISSING = 'AWS.SimpleQueueService.NonExistentQueue'
INSERTED = 'burrow_messages_total{event="inserted"'
DELAYED = 200_000 if '--full' in sys.argv else 20_000


def fill(client, path, count, query='', named=False):
    for first in range(0, count, 100):
        messages = [{'body': 'x', **({'id': f'm{n}'} if named else {})} for n in range(first, first + 100)]
        response = client.call('POST', f'{path}/~messages{query}', {'messages': messages})
        assert response.status < 300, response.body


def hide_in_place(client, path, count):
    """Messages that are hidden after their insert, so that a take has to step over each of them."""
    fill(client, path, count, named=True)
    fill(client, path, count, '?hide=3600', named=True)


def first_poll(checks, node):
    client, sqs = node.client(), Sqs(node.http)
    url = sqs.queue
    fill(client, f'{A}/{sqs.name}', DELAYED, '?hide=900')
    sqs.send('visible')
    checks.check('the first SQS poll finds a message behind delayed ones',
                 [m['Body'] for m in sqs.receive(url)] == ['visible'])
    takes = (('fair', 'POST', '?hide=60&limit=1&detail=id'), ('fifo', 'DELETE', '?limit=1&detail=id'),
             ('fifo', 'POST', '?hide=60&detail=none'), (None, 'POST', '?hide=60&limit=1&detail=id'))
    for n, (mode, method, query) in enumerate(takes):
        path = f'{A}/wall{n}'
        if mode:
            assert client.call('PUT', path + '/~settings', {'groups': mode}).status < 300
        hide_in_place(client, path, 2500)
        client.call('PUT', path + '/visible', b'x')
        response = client.call(method, path + query)
        checks.check(f'the first {method} {query} finds one behind hidden ones, groups={mode}',
                     response.headers.get('burrow-count') == '1', response.status)


def shares(checks, node):
    client, statuses, done = node.client(), [], threading.Event()
    hide_in_place(client, '/v1.0/ann/wall', 20_000)
    client.call('PUT', '/v1.0/ann/wall/visible', b'x')

    def send():
        own = node.client()
        while not done.is_set():
            response = own.call('POST', '/v1.0/bob/jobs/~messages', {'messages': [{'body': 'x'}] * 20})
            statuses.extend(result['status'] for result in response.json()['results'])

    senders = [threading.Thread(target=send) for _ in range(4)]
    for sender in senders:
        sender.start()
    claim = client.call('POST', '/v1.0/ann/wall?hide=60&limit=1&detail=id')
    done.set()
    for sender in senders:
        sender.join()
    checks.check("a claim behind hidden messages fails none of another account's inserts",
                 claim.status == 200 and set(statuses) == {201}, f'{claim.status}, {set(statuses)}')


def idle_redrive(checks, node):
    """The test watches the metrics: a request to the shard would wake it."""
    client = node.client()

    def inserted():
        lines = Client(node.admin).call('GET', '/metrics').body.decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(INSERTED))

    fill(client, A + '/source', 100)
    for rate in (1, 5, 10):
        wanted, deadline = inserted() + 3 * rate, time.monotonic() + 20
        client.call('POST', A + '/source/~redrive', {'to': 'target', 'max_per_second': rate, 'limit': 3 * rate})
        while inserted() < wanted and time.monotonic() < deadline:
            time.sleep(0.1)
        checks.check(f'a redrive at {rate} per second finishes on an idle shard', inserted() == wanted)


def error_of(sqs, action, **members):
    try:
        sqs.json(action, **members)
    except Refused as why:
        return why.name
    return None


def deleted_queue(checks, cluster):
    first, second = (Sqs(member.http) for member in cluster.members[:2])
    for name, attributes, more in (('plain', {}, {}), ('ordered.fifo', {'FifoQueue': 'true'},
                                                       {'MessageGroupId': 'g', 'MessageDeduplicationId': 'same'})):
        url = first.json('CreateQueue', QueueName=name, Attributes=attributes)['QueueUrl']
        message = {'MessageBody': 'old', **more}
        for action, members in (('SendMessage', message), ('SendMessageBatch', {'Entries': [{'Id': 'a', **message}]}),
                                ('ReceiveMessage', {})):
            second.json('SendMessage', QueueUrl=url, **message)
            first.json('DeleteQueue', QueueUrl=url)
            error = error_of(second, action, QueueUrl=url, **members)
            first.json('CreateQueue', QueueName=name, Attributes=attributes)
            checks.check(f'{name}: {action} at another node fails after DeleteQueue, and the new queue is empty',
                         (error, first.counts(url)) == (MISSING, (0, 0, 0)), f'{error}, {first.counts(url)}')


def recreated_queue(checks, cluster):
    first, second = (Sqs(member.http) for member in cluster.members[:2])

    def recreate(name, old, new):
        url = first.json('CreateQueue', QueueName=name, Attributes=old)['QueueUrl']
        second.json('SendMessage', QueueUrl=url, MessageBody='old')
        first.json('DeleteQueue', QueueUrl=url)
        return first.json('CreateQueue', QueueName=name, Attributes=new)['QueueUrl']

    url = recreate('same', {}, {})
    second.json('SendMessage', QueueUrl=url, MessageBody='new')
    checks.check('a send reaches the new queue of that name', [m['Body'] for m in first.receive(url)] == ['new'])
    url = recreate('size', {'MaximumMessageSize': '1024'}, {})
    checks.check("the old queue's size limit does not apply",
                 error_of(second, 'SendMessage', QueueUrl=url, MessageBody='x' * 2000) is None)
    url = recreate('timeout', {'VisibilityTimeout': '600'}, {'VisibilityTimeout': '0'})
    first.json('SendMessage', QueueUrl=url, MessageBody='new')
    checks.check('nor does its visibility timeout',
                 len(second.receive(url) + first.receive(url, WaitTimeSeconds=10)) == 2)


def main():
    checks = Checks()
    with Node(arguments=[*SQS, '--shards', '1']) as node:
        node.start()
        for case in (idle_redrive, first_poll, shares):
            case(checks, node)
    with Cluster(arguments=[*SQS, '--shards', '2']) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 60, 'three voters')
        deleted_queue(checks, cluster)
        recreated_queue(checks, cluster)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
