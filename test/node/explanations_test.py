#!/usr/bin/env test/python
"""What a node and the CLI say about limits, expiry and discards, and the exit codes that follow from error codes.
usage: explanations_test.py [--full], which adds three nodes"""
import gzip
import sys
import uuid

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.ports import free_ports
from support.waiting import wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

SHOP = '/v1.0/shop/'
checks = Checks()


def quota_without_authentication(node):
    client = node.client()
    created = cli(node, 'tenant', 'create', 'small', '--stored-bytes', '1MiB', '--queues', '2')
    statuses = [client.call('PUT', f'/v1.0/small/q/m{i}', b'x' * 200_000).status for i in range(8)]
    checks.check("a tenant's quota applies with auth = none",
                 not created.stderr and statuses[:4] == [201] * 4 and statuses[-1] == 429, (created.stderr, statuses))
    limits = client.call('GET', '/v1.0/small/~limits').json()
    checks.check('~limits shows it', (limits['stored_bytes']['limit'], limits['queues']['limit']) == (2**20, 2), limits)
    for words in (['set', 'small', '--requests', '5'], ['set', 'small', '--weight', '3'], ['suspend', 'small', '--yes']):
        changed = cli(node, 'tenant', *words)
        checks.check(f'tenant {" ".join(words)} warns that it has no effect',
                     changed.returncode == 0 and 'auth = none' in changed.stderr, changed.stderr)


def discards_of_a_subscription(node, receiver):
    client = node.client()
    receiver.replies['/fails'] = 500
    subscription = client.call('POST', SHOP + 'source/~subscriptions',
                               {'url': receiver.url('/fails'), 'max_attempts': 1, 'max_backlog': 10}).json()['id']
    client.call('PUT', SHOP + 'source/m', b'x')
    wait(lambda: client.call('GET', f'{SHOP}source@{subscription}/~stats').json()['discarded']['given_up'], 'a discard')
    note = f'subscription {subscription} has discarded 1'
    present = cli(node, 'queue', 'why', 'shop/source', 'm')
    client.call('DELETE', SHOP + 'source/m')
    gone = cli(node, 'queue', 'why', 'shop/source', 'm')
    checks.check('queue why names the subscription that gave a message up',
                 note in present.stdout and note in gone.stderr and gone.returncode == 3, (present.stdout, gone.stderr))
    shown = cli(node, 'subscription', 'show', 'shop/source', subscription).stdout
    checks.check('subscription show counts it', '1 given_up' in shown, shown)


def backlog_of_an_expired_subscription(node, receiver):
    client = node.client()
    names = [f'dead{i}' for i in range(4)]  # some are on another shard than the source
    paths = [SHOP + 'brief/~subscriptions/' + client.call('POST', SHOP + 'brief/~subscriptions', {
        'url': receiver.url('/' + name), 'dead_letter': name, 'paused': True}).json()['id'] for name in names]
    for _ in range(12):  # more than one log entry can move
        client.call('POST', SHOP + 'brief/~messages', {'messages': [{'body': 'x'}] * 99 + [{'body': 'x', 'hide': 600}]})
    for path in paths:
        client.call('PATCH', path, {'ttl': 1})
    wait(lambda: all(client.call('GET', path).status == 404 for path in paths), 'the subscriptions to expire')

    def stats(name):
        return client.call('GET', f'{SHOP}{name}/~stats').json()
    wait(lambda: any(stats('brief')['discarded'].values()) or all(stats(name).get('visible') == 1200 for name in names),
         'the backlogs to leave')
    checks.check('an expired subscription moves its backlog to its dead-letter queue',
                 not any(stats('brief')['discarded'].values()), stats('brief'))


def size_limits(node, sqs, zaqar):
    client = node.client()
    client.call('PUT', SHOP + 'parts/~settings', {'partitions': 4, 'max_bytes': 1000})
    client.call('PUT', SHOP + 'parts/m', b'x' * 600)
    full = client.call('POST', SHOP + 'parts/~messages', {'messages': [{'body': 'x' * 600}] * 2}).body
    checks.check('a full partitioned queue names its limit, and no upgrade', b'max_bytes' in full and b'upgrade' not in full, full)
    client.call('PUT', '/v1.0/default/z/~settings', {'max_messages': 10, 'max_bytes': 1000})
    native = client.call('PUT', '/v1.0/default/z/m', b'x' * 2000)
    checks.check('a body that can never fit names max_bytes', native.status == 413 and b'max_bytes' in native.body, native.body)
    sent = Client(sqs).call('POST', '/', 'Action=SendMessage&QueueUrl=/queue/z&MessageBody=' + 'x' * 2000,
                            {'Content-Type': 'application/x-www-form-urlencoded'})
    checks.check('also through SQS', sent.status == 400 and b'max_bytes' in sent.body, sent.body)
    for messages, limit in (([{'body': 1}] * 20, b'max_messages'), ([{'body': 'x' * 2000}], b'max_bytes')):
        posted = Client(zaqar).call('POST', '/v2/queues/z/messages', {'messages': messages},
                                    {'X-Project-Id': 'default', 'Client-ID': str(uuid.uuid4())})
        checks.check(f'Zaqar names {limit.decode()}', posted.status == 400 and limit in posted.body, posted.body)


def expiry_before_the_delay_ends(node):
    client = node.client()
    client.call('PUT', SHOP + 'hides/~settings', {'default_hide': 7200})
    client.call('PUT', SHOP + 'short/~settings', {'default_ttl': 60})
    client.call('PUT', SHOP + 'both/~settings', {'default_ttl': 60, 'default_hide': 600})
    for warns, *words in ((True, 'hides', '--ttl', '1h'), (False, 'hides', '--ttl', '3h'), (False, 'hides', '--ttl', '0'),
                          (False, 'hides'), (True, 'short', '--hide', '600'), (False, 'short', '--hide', '30'),
                          (False, 'short', '--hide', '2h'), (True, 'short', '--hide', '600', '--type', 'application/json'),
                          (True, 'both'), (False, 'both', '--hide', '0')):
        put = cli(node, 'queue', 'put', 'shop/' + words[0], '1', *words[1:])
        checks.check(f'queue put {" ".join(words)} {"warns" if warns else "does not warn"}',
                     put.returncode == 0 and ('before it is due' in put.stderr) == warns, put.stderr)


def discards_of_a_paused_queue(node):
    client = node.client()
    client.call('PUT', SHOP + 'drops/~settings', {'max_messages': 2, 'overflow': 'drop_oldest', 'paused': {'take': True}})
    for i in range(9):
        client.call('PUT', f'{SHOP}drops/m{i}', b'x')
    listed = wait(lambda: [line for line in cli(node, 'queue', 'list', '--all', '--where', 'discarded').stdout.splitlines()
                           if 'shop/drops' in line], 'the queue to be listed')
    checks.check('queue list shows the discards beside another state', 'takes paused, 7 discarded' in listed[0], listed)


def compressed_bodies(node, receiver):
    client, body = node.client(), gzip.compress(b'{"n": 1}')
    client.call('POST', SHOP + 'packed/~subscriptions', {'url': receiver.url('/packed')})
    headers = {'Content-Type': 'application/json', 'Content-Encoding': 'gzip'}
    client.call('POST', SHOP + 'packed/~raw', body, headers)
    client.call('PUT', SHOP + 'packed/named', body, headers)
    client.call('PUT', SHOP + 'packed/plain', b'x', {'Content-Encoding': 'identity'})
    metas = [message['meta'] for message in client.call('GET', SHOP + 'packed?detail=full').json()]
    checks.check('Content-Encoding is kept as metadata', metas == [{'content-encoding': 'gzip'}] * 2 + [{}], metas)
    received = {(request.body, request.headers.get('content-encoding')) for request in receiver.wait(3, '/packed')}
    checks.check('a webhook gets it as a header', received == {(body, 'gzip'), (b'x', None)}, received)


def reader_of_hidden_messages(node):
    client = node.client()
    client.call('PUT', SHOP + 'feed/late?hide=600', b'x')
    client.call('PUT', SHOP + 'feed/now', b'x')
    pages = [client.call('GET', SHOP + 'feed?detail=id' + query).json() for query in ('', '&match_hidden=true')]
    checks.check('only match_hidden shows a reader every message', pages == [['now'], ['late', 'now']], pages)


def exit_codes():
    with Node() as node:
        node.start()
        repair = ['shard', 'repair', '1', '--accept-loss', 'a test of exit codes', '--data']
        locked = cli(node, *repair, node.data, '--yes')
        checks.check('a data directory in use exits with 5', locked.returncode == 5 and 'Stop the node' in locked.stderr,
                     locked.stderr)
        missing = cli(node, *repair, node.data + '/has open; each node', '--yes')
        checks.check('a path that resembles that error does not', missing.returncode == 2, missing.stderr)


def main():
    sqs, zaqar = free_ports(2)
    dialects = ['--sqs', f'127.0.0.1:{sqs}', '--zaqar', f'127.0.0.1:{zaqar}']
    with Receiver() as receiver, Node(arguments=[*ALLOW_RECEIVER, *dialects, '--shards', '4']) as node:
        node.start()
        quota_without_authentication(node)
        discards_of_a_subscription(node, receiver)
        backlog_of_an_expired_subscription(node, receiver)
        size_limits(node, sqs, zaqar)
        expiry_before_the_delay_ends(node)
        discards_of_a_paused_queue(node)
        compressed_bodies(node, receiver)
        reader_of_hidden_messages(node)
    exit_codes()
    if '--full' in sys.argv:
        with Receiver() as receiver, Cluster(arguments=ALLOW_RECEIVER) as cluster:
            cluster.form()
            cluster.wait(cluster.settled, 180, 'three voters')
            for case in (discards_of_a_subscription, backlog_of_an_expired_subscription):
                case(cluster[1], receiver)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
