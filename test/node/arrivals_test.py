#!/usr/bin/env test/python
"""What happens to dead letters, redriven messages and copies in the queue that they enter.
usage: arrivals_test.py [--full], which adds three nodes and a crash"""
import sys
import tempfile

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.ports import free_ports
from support.waiting import wait

SHARDS = ['--shards', '4']
TARGETS = range(4)  # some are on the source's shard, and some are not
checks = Checks()


class Account:
    """The account that SQS uses without authentication."""

    def __init__(self, node, sqs_port):
        self.node, self.sqs_port = node, sqs_port

    def call(self, method, path, body=None, headers=None):
        return self.node.client().call(method, '/v1.0/default/' + path, body, headers)

    def sqs(self, action, **fields):
        headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action}
        response = Client(self.sqs_port).call('POST', '/', fields, headers)
        assert response.status == 200, response.body
        return response.json() if response.body else {}

    def configure(self, queue, **settings):
        response = self.call('PATCH', f'{queue}/~settings', settings)
        assert response.status in (200, 201), response.body

    def send(self, queue, messages):
        response = self.call('POST', f'{queue}/~messages', {'messages': messages})
        assert response.status == 200 and not response.json()['failed'], response.body

    def subscribe(self, source, target):
        return self.call('POST', f'{source}/~subscriptions', {'queue': target}).json()['id']

    def stats(self, queue):
        return self.call('GET', f'{queue}/~stats').json()

    def count(self, queue):
        return sum(self.stats(queue).get(state, 0) for state in ('visible', 'delayed', 'claimed'))

    def messages(self, queue, method='GET', query='limit=1000'):
        response = self.call(method, f'{queue}?detail=full&{query}')
        return response.json() if response.status == 200 else []

    def redrive(self, source, target):
        self.call('POST', f'{source}/~redrive', {'to': target, 'max_per_second': 5000})
        return wait(lambda: (task := self.call('GET', f'{source}/~tasks').json()[0])['state'] == 'done' and task,
                    'the redrive')


def groups_of(count):
    return [{'body': str(n), 'group': f'g{n % 16}'} for n in range(count)]


def partitions(account):
    for way in ('redrive', 'copy', 'dead'):
        source, target = f'from-{way}', f'to-{way}'
        account.configure(target, partitions=4, groups='fifo', max_group_claimed=1)
        account.send(target, groups_of(16))
        if way == 'copy':
            account.subscribe(source, target)
        account.configure(source, dead_letter={'queue': target, 'max_claims': 1})
        account.send(source, groups_of(32))
        if way == 'redrive':
            account.redrive(source, target)
        if way == 'dead':
            account.messages(source, 'POST', 'limit=32&hide=1')
        wait(lambda: account.count(target) == 48, f'the messages of {source}')
        claimed = []
        while taken := account.messages(target, 'POST', 'limit=100&hide=600'):
            claimed += [message['group'] for message in taken]
        checks.check(f'{way}: no group is held twice', len(claimed) == len(set(claimed)) == 16, claimed)


def spreading_and_names(account):
    account.configure('wide', partitions=4)
    account.send('wide', [{'id': f'n{n}', 'body': 'old'} for n in range(8)])
    account.send('narrow', [{'id': f'n{n}', 'body': 'new'} for n in range(16)] + [{'body': 'x'}] * 80)
    task = account.redrive('narrow', 'wide')
    checks.check('a redrive skips ids that any partition has', (task['moved'], task['skipped']) == (88, 8), task)
    counts = [partition['visible'] for partition in account.stats('wide')['by_partition']]
    checks.check('messages without a key spread', min(counts) >= 8 and sum(counts) == 96, counts)
    statuses = {account.call('PUT', f'wide/n{n}', b'x').status for n in range(16)}
    checks.check('an insert replaces a redriven message', statuses == {204}, statuses)


def delays_and_limits(account):
    for n in TARGETS:
        account.sqs('CreateQueue', QueueName=f'late{n}', Attributes={'DelaySeconds': '60'})
        account.configure(f'small{n}', max_messages=10, overflow='drop_oldest')
        account.subscribe('busy', f'late{n}')
        account.subscribe('busy', f'small{n}')
    account.send('busy', [{'body': str(n)} for n in range(100)])
    for n in TARGETS:
        wait(lambda: account.count(f'late{n}') == 100, 'the copies')
        checks.check(f'late{n}: copies are delayed', account.stats(f'late{n}')['delayed'] == 100)
        wait(lambda: any(message['body'] == '99' for message in account.messages(f'small{n}')), 'the last copy')
        stats = account.stats(f'small{n}')
        checks.check(f'small{n}: copies drop the oldest', (stats['visible'], stats['discarded']['dropped']) == (10, 90),
                     stats)


def partitioned_limits(account):
    def wait_for(queue, count, dropped):
        wait(lambda: (account.count(queue), account.stats(queue)['discarded']['dropped']) == (count, dropped),
             f'{queue} to hold {count} messages and to have dropped {dropped}')

    def grouped(first, count):
        return [{'body': f'{n:04}', 'group': f'g{n}'} for n in range(first, first + count)]

    for queue, limit in (('ring', {'max_messages': 10}), ('byte-ring', {'max_bytes': 40})):
        account.configure(queue, overflow='drop_oldest', partitions=4, **limit)
        account.send(f'{queue}-dead', grouped(1000, 30))
        account.redrive(f'{queue}-dead', queue)
        checks.check(f'{queue}: a redrive drops nothing', account.count(queue) == 30, account.stats(queue))
        account.subscribe(f'{queue}-feed', queue)
        account.send(f'{queue}-feed', [{'body': 'none'}] * 5)
        wait_for(queue, 10, 25)
        account.send(f'{queue}-feed', grouped(0, 100))
        account.send(f'{queue}-feed', grouped(100, 17))
        wait_for(queue, 10, 142)


def deleted_targets(account, disturb):
    ids = []
    for n in TARGETS:
        url = account.sqs('CreateQueue', QueueName=f'gone{n}')['QueueUrl']
        ids.append(account.subscribe('news', f'gone{n}'))
        account.sqs('DeleteQueue', QueueUrl=url)
    account.subscribe('news', 'never-created')
    account.send('news', [{'body': str(n)} for n in range(5)])
    wait(lambda: account.count('never-created') == 5, 'a copy to create its target')
    wait(lambda: all(account.count(f'news@{ids[n]}') + account.count(f'gone{n}') == 5 for n in TARGETS), 'the copies')
    disturb()
    for n in TARGETS:
        shown = cli(account.node, 'subscription', 'show', 'default/news', ids[n]).stdout
        checks.check(f'gone{n}: the subscription is failing',
                     'failing' in shown and 'deleted' in shown and account.count(f'gone{n}') == 0, shown)
        account.sqs('CreateQueue', QueueName=f'gone{n}')
    for n in TARGETS:
        wait(lambda: account.count(f'gone{n}') == 5, 'the waiting copies')
        checks.check(f'gone{n}: each copy arrives once',
                     sorted(message['body'] for message in account.messages(f'gone{n}')) == list('01234'))
    wait(lambda: 'failing' not in cli(account.node, 'subscription', 'list', 'default/news').stdout, 'active subscriptions')


def deleted_delivery_queue(account):
    subscription = account.subscribe('orders', 'billing')
    account.call('DELETE', f'orders/~subscriptions/{subscription}')
    name = f'orders@{subscription}'
    for method, path, body in (('PUT', '/m', b'x'), ('POST', '/~messages', {'messages': [{'body': 'x'}]}),
                               ('PATCH', '/~settings', {'default_ttl': 5})):
        response = account.call(method, name + path, body)
        checks.check(f'{method} {path} of a deleted delivery queue is refused',
                     response.status == 404 and b'subscription that was deleted' in response.body, response.body)
    with tempfile.NamedTemporaryFile('w', suffix='.jsonl') as file:
        print('{"body": "x"}', file=file, flush=True)
        for words in (['put', f'default/{name}', 'x'], ['import', f'default/{name}', file.name]):
            result = cli(account.node, 'queue', *words)
            checks.check(f'queue {words[0]} says why', result.returncode != 0 and 'was deleted' in result.stderr, result)
    for ordinary in ('ann@example.org', 'replies@01jgfjjz00x8m3k5q7v9c2d4e6', f'other@{subscription}'):
        checks.check(f'{ordinary} is an ordinary queue', account.call('PUT', f'{ordinary}/m', b'x').status == 201)
    account.send('failed', [{'body': 'x'}])
    checks.check('a redrive to a deleted delivery queue is refused',
                 account.call('POST', 'failed/~redrive', {'to': name}).status == 404)
    checks.check('a redrive creates a queue whose name ends in a ULID',
                 account.redrive('failed', 'new@01jgfjjz00x8m3k5q7v9c2d4e6')['moved'] == 1)


def run_all(account, disturb):
    partitions(account)
    spreading_and_names(account)
    delays_and_limits(account)
    partitioned_limits(account)
    deleted_targets(account, disturb)
    deleted_delivery_queue(account)


def crash_all(cluster):
    for member in cluster.members:
        member.kill()
    for member in cluster.members:
        member.start()
    cluster.wait(cluster.settled, 180, 'the restart')


def main():
    sqs, = free_ports(1)
    listener = ['--sqs', f'127.0.0.1:{sqs}']
    with Node(arguments=[*SHARDS, *listener]) as node:
        node.start()
        run_all(Account(node, sqs), lambda: None)
    if '--full' in sys.argv:
        with Cluster(arguments=SHARDS) as cluster:
            cluster[1].arguments += listener
            cluster.form()
            cluster.wait(cluster.settled, 180, 'three voters')
            run_all(Account(cluster[1], sqs), lambda: crash_all(cluster))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
