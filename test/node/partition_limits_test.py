#!/usr/bin/env test/python
"""Size limits apply to a partitioned queue as a whole, and idle workers on many partitions get empty responses.

usage: partition_limits_test.py [--full]     --full repeats the limits on three nodes"""
import concurrent.futures
import itertools
import json
import signal
import sys
import threading
import uuid

from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.partitioned import EvenCluster
from support.ports import free_ports

checks = Checks()
check = checks.check
WORKERS, SQS_ACCOUNT = 20, 'default'


class Queue:
    """A queue of the account `shop`. Its requests go to the nodes in turn."""

    def __init__(self, nodes, name, **settings):
        self.nodes, self.path = nodes, f'/v1.0/shop/{name}'
        self.clients, self.numbers = itertools.cycle([node.client(60) for node in nodes]), itertools.count()
        self.configure(**settings)

    def call(self, method, suffix, body=None, headers=None):
        return next(self.clients).call(method, self.path + suffix, body, headers)

    def configure(self, **settings):
        response = self.call('PATCH', '/~settings', settings)
        assert response.status in (200, 201), response.body

    def send(self, count, atomic=False, headers=None, **fields):
        messages = [{'body': f'{next(self.numbers):05}', **fields} for _ in range(count)]
        return self.call('POST', '/~messages', {'messages': messages, 'atomic': atomic}, headers)

    def fill(self, count):
        for _ in range(count // 100):
            self.send(100)

    def stored(self):
        stats = self.call('GET', '/~stats').json()
        return stats['visible'] + stats['delayed'] + stats['claimed']


def statuses(response):
    return [result['status'] for result in response.json()['results']] if response.status == 200 else response.status


def drop_oldest(nodes):
    queue = Queue(nodes, 'grown', max_messages=1000, overflow='drop_oldest')
    queue.fill(600)
    queue.configure(partitions=6)
    for n in range(6):
        queue.call('PUT', f'/m{n}', b'named')
    check('partitioning a queue below its limit drops nothing', queue.stored() == 606, queue.stored())
    queue.fill(500)
    oldest = queue.call('GET', '?limit=1&detail=body').body
    check('the full queue drops its oldest messages', queue.stored() == 1000 and b'00106' in oldest, (queue.stored(), oldest))
    discarded = queue.call('GET', '/~stats').json().get('discarded', {})
    check('and reports them', discarded.get('dropped') == 106, discarded)
    for name, limit in ('count', {'max_messages': 100}), ('bytes', {'max_bytes': 500}):
        queue = Queue(nodes, name, partitions=4, overflow='drop_oldest', **limit)
        queue.send(60)
        check(f'{name}: a batch above one share is kept', queue.stored() == 60, queue.stored())
        queue.send(60, group='g')
        check(f'{name}: and the next one makes room', queue.stored() == 100, queue.stored())


def reject(nodes):
    queue = Queue(nodes, 'keyed', max_messages=1000)
    queue.fill(300)
    queue.configure(partitions=6)
    results = [statuses(queue.send(69, atomic=True, headers={'Idempotency-Key': f'key-{n}'})) for n in range(10)]
    check('keyed inserts can use the whole limit', results == [[201] * 69] * 10, queue.stored())
    check('and the limit holds', statuses(queue.send(12)) == [201] * 10 + [429] * 2, queue.stored())
    for partitions in 1, 4:
        queue = Queue(nodes, f'never{partitions}', partitions=partitions, max_messages=10, max_bytes=100)
        refusals = [queue.call('PUT', '/large', b'x' * 101), queue.send(11, atomic=True)]
        check(f'{partitions} partitions: what can never fit is not retryable',
              [(r.status, r.json()['retryable']) for r in refusals] == [(413, False), (422, False)], [r.body for r in refusals])
        check(f'{partitions} partitions: one body can have all of max_bytes', queue.call('PUT', '/fits', b'x' * 100).status == 201)
    queue = Queue(nodes, 'claims', partitions=4, max_claimed=8)
    queue.send(20)
    claimed = len(queue.call('POST', '?hide=60&limit=20&detail=body').json())
    check('one partition can use all of max_claimed, and no more', claimed == 8 and queue.call('POST', '?hide=60').status == 404, claimed)


def concurrent_inserts(nodes):
    def produce(path, number):
        client = nodes[number % len(nodes)].client(60)
        return sum(statuses(client.call('POST', path + '/~messages', {'messages': [{'body': 'x'}] * 5})).count(201) for _ in range(12))
    for overflow in 'reject', 'drop_oldest':
        queue = Queue(nodes, overflow, partitions=4, max_messages=300, overflow=overflow)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            confirmed = sum(pool.map(produce, [queue.path] * 8, range(8)))
        stored = queue.stored()
        check(f'{overflow}: concurrent producers fill the queue to about its limit',
              300 <= stored <= 340 and confirmed == (stored if overflow == 'reject' else 480), (stored, confirmed))


def imports(node):
    def run(name, lines):
        path = f'{node.scratch}/{name}.jsonl'
        with open(path, 'w') as file:
            file.writelines(json.dumps(line) + '\n' for line in lines)
        done = cli(node, 'queue', 'import', f'shop/{name}', path)
        return done.stdout, done.stderr, done.returncode
    lines = [{'body': str(n)} for n in range(500)]
    for overflow in 'reject', 'drop_oldest':
        queue = Queue([node], f'import-{overflow}', partitions=6, max_messages=1000, overflow=overflow)
        result = run(f'import-{overflow}', lines)
        check(f'{overflow}: an import keeps all its messages', result[2] == 0 and queue.stored() == 500, (result, queue.stored()))
    for partitions in 1, 4:
        Queue([node], f'small{partitions}', partitions=partitions, max_messages=300, overflow='drop_oldest')
        out, errors, code = run(f'small{partitions}', [{**line, 'id': line['body']} for line in lines])
        check(f'{partitions} partitions: an import that drops messages says so',
              code == 6 and 'imported 500' in out and 'dropped 200' in errors, (out, errors, code))
    out, errors, code = run('merged', [{'id': 'same', 'group': group, 'body': group} for group in 'abc'])
    check('an import whose lines replace each other says so', code == 8 and 'imported 1 message' in out, (out, errors, code))
    node.client().call('DELETE', '/v1.0/shop/import-reject?match_hidden=true')
    results = [run(f'import-{overflow}', lines)[2] for overflow in ('reject', 'drop_oldest')]
    check('a repeated import warns only if the skipped messages are gone', results == [8, 0], results)


def idle_workers(node, sqs_port, zaqar_port):
    for name in 'idle', 'plain':
        Client(sqs_port).call('POST', '/', json.dumps({'QueueName': name}).encode(), sqs_headers('CreateQueue'))
    assert node.client().call('PATCH', f'/v1.0/{SQS_ACCOUNT}/idle/~settings', {'partitions': 64}).status == 200
    url, native = f'http://127.0.0.1:{sqs_port}/{SQS_ACCOUNT}/', f'/v1.0/{SQS_ACCOUNT}/idle'

    def sqs(action, name, **fields):
        return lambda: ('POST', '/', json.dumps({'QueueUrl': url + name, **fields}).encode(), sqs_headers(action))

    def zaqar(method, path, body=None):
        return lambda: (method, '/v2/queues/idle/' + path, body, {'Client-ID': str(uuid.uuid4()), 'X-Project-Id': SQS_ACCOUNT})
    polls = {'SQS': sqs('ReceiveMessage', 'idle'), 'long SQS': sqs('ReceiveMessage', 'idle', WaitTimeSeconds=1),
             'keyed native': lambda: ('POST', native + '?hide=30', None, {'Idempotency-Key': str(uuid.uuid4())}),
             'long native list': lambda: ('GET', native + '?wait=1'),
             'Zaqar claim': zaqar('POST', 'claims', {'ttl': 60, 'grace': 60}), 'Zaqar list': zaqar('GET', 'messages')}

    def pause_node():
        """So that it finds all requests at once."""
        node.process.send_signal(signal.SIGSTOP)
        threading.Timer(0.2, node.process.send_signal, [signal.SIGCONT]).start()
    together = threading.Barrier(WORKERS + 1, pause_node)

    def call(request):
        method, path, *rest = request()
        client = Client(sqs_port if path == '/' else zaqar_port if path.startswith('/v2/') else node.http)
        client.call('GET', '/healthz/ready')
        together.wait(60)
        response = client.call(method, path, *rest)
        return None if response.status < 300 or b'queue-not-found' in response.body else response.status
    with concurrent.futures.ThreadPoolExecutor(WORKERS + 1) as pool:
        for name, poll in polls.items():
            errors = [e for e in pool.map(call, [poll] * WORKERS + [sqs('SendMessage', 'plain', MessageBody='x')]) if e]
            check(f'{WORKERS} {name} polls on 64 partitions are empty, and another queue accepts a message', not errors, errors)


def sqs_headers(action):
    return {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action}


def main():
    sqs_port, zaqar_port = free_ports(2)
    with Node(arguments=['--shards', '64', '--sqs', f'127.0.0.1:{sqs_port}', '--zaqar', f'127.0.0.1:{zaqar_port}']) as node:
        node.start(120)
        for case in drop_oldest, reject, concurrent_inserts:
            case([node])
        imports(node)
        idle_workers(node, sqs_port, zaqar_port)
    if '--full' in sys.argv:
        with EvenCluster(3, 8) as cluster:
            cluster.start()
            for case in drop_oldest, reject, concurrent_inserts:
                case(cluster.members)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
