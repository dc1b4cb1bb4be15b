#!/usr/bin/env test/python
"""The rules that keep healthy jobs moving, through each API and the CLI. With --full, on three nodes, one of which is killed."""
import json
import subprocess
import sys
import urllib.parse
from collections.abc import Callable
from typing import Any

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.ports import free_ports
from support.scheduled import define, schedule_path
from support.waiting import eventually, wait

DAY = 86400
FLAGS = ['--sqs=127.0.0.1:0', '--sqs-account=shop', '--limits-default-ttl=4d']
checks = Checks()


class Shop:
    """The account `shop` at one node."""

    def __init__(self, node: Any) -> None:
        self.node, self.client = node, Client(node.http)

    def call(self, method: str, path: str, body: Any = None) -> Any:
        return self.client.call(method, f'/v1.0/shop/{path}', body)

    def send(self, queue: str, names: str, **fields: Any) -> None:
        response = self.call('POST', f'{queue}/~messages', {'messages': [{'id': name, 'body': 'x', **fields} for name in names]})
        assert response.json()['failed'] == 0, response.body

    def claim(self, queue: str) -> dict[str, str]:
        job, = self.call('POST', f'{queue}?limit=1&hide=600&wait=20&detail=full').json()
        return {'id': job['id'], 'receipt': job['receipt']}

    def report(self, queue: str, outcome: str, route: str = '~settle', **fields: Any) -> Any:
        entry = {**self.claim(queue), 'outcome': outcome, **fields}
        return self.call('POST', f'{queue}/{route}', {'messages': [entry]}).json()['results'][0]

    def messages(self, queue: str) -> dict[str, Any]:
        return {item['id']: item for item in self.call('GET', f'{queue}?detail=full&match_hidden=true&on_empty=200').json()}

    def sqs(self, action: str, queue: str, **fields: Any) -> Any:
        body = json.dumps({'QueueName' if action == 'CreateQueue' else 'QueueUrl': queue, **fields})
        return self.client.call('POST', '/', body, {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': f'AmazonSQS.{action}'})

    def receive(self, queue: str, **fields: Any) -> Any:
        return self.sqs('ReceiveMessage', queue, WaitTimeSeconds=20, **fields).json()['Messages']


def sqs_groups(shop: Shop) -> None:
    queue = 'groups.fifo'
    shop.sqs('CreateQueue', queue, Attributes={'FifoQueue': 'true', 'ContentBasedDeduplication': 'true'})
    for body in ('a1', 'b1', 'c1', 'a2', 'b2', 'c2', 'a3', 'b3', 'c3'):
        shop.sqs('SendMessage', queue, MessageBody=body, MessageGroupId=body[0])
    served = []
    for _ in range(3):
        message, = shop.receive(queue)
        served.append(message['Body'])
        shop.sqs('ChangeMessageVisibility', queue, ReceiptHandle=message['ReceiptHandle'], VisibilityTimeout=0)
        wait(lambda: shop.call('GET', f'{queue}/~stats').json()['claimed'] == 0, 'the message to return')
    checks.equal('a returned FIFO message waits for the other groups', served, ['a1', 'b1', 'c1'])
    batch = [message['Body'] for message in shop.receive(queue, MaxNumberOfMessages=4)]
    checks.equal('a batch is filled from one group before the next', batch, ['a1', 'a2', 'a3', 'b1'])


def older_handles(shop: Shop) -> None:
    shop.sqs('CreateQueue', 'slow')
    handles = []
    for _ in range(2):
        shop.send('slow', 'a')
        handles += [shop.receive('slow', VisibilityTimeout=0)[0]['ReceiptHandle'] for _ in range(2)]
    checks.equal('a message counts its expired claims', shop.messages('slow')['a'].get('expired_claims'), 1)
    receipt = bytes.fromhex(handles[2]).decode().rpartition('.')[0]
    checks.equal('an older native receipt is stale', shop.call('DELETE', f'slow/a?receipt={receipt}').status, 412)
    shop.sqs('DeleteMessage', 'slow', ReceiptHandle=handles[0])
    checks.check('an older handle spares a replacement', shop.messages('slow'))
    shop.sqs('DeleteMessage', 'slow', ReceiptHandle=handles[2])
    checks.check('and deletes its own message', not shop.messages('slow'))


def outcomes(shop: Shop) -> None:
    shop.call('PATCH', 'mail/~settings', {'dead_letter': {'queue': 'mail-dead', 'max_claims': 5}})
    shop.send('mail', 'abcd')
    checks.equal('~ack obeys an outcome', shop.report('mail', 'retry', '~ack', after=600).get('hide'), 600)
    checks.equal('and refuses an invalid delay', shop.report('mail', 'retry', '~ack', after='soon')['status'], 400)
    checks.equal('done stays an acknowledgement', shop.report('mail', 'done', '~ack'), {'id': 'c', 'status': 204})
    checks.equal('a release outlasts the default ttl', shop.report('mail', 'release', after=7 * DAY)['hide'], 7 * DAY)
    checks.equal('only that job is deleted', list(shop.messages('mail')), ['a', 'b', 'd'])
    shop.send('mail', 'ef', ttl=600)
    for program in ('{}["price"]', 'try: 1 / 0\nfinally: {}["price"]'):
        error = subprocess.run([sys.executable, '-c', program], capture_output=True, text=True, check=False).stderr
        checks.equal('a retry beyond the ttl is a dead letter', shop.report('mail', 'retry', after=600, error=error)['state'], 'dead')
    checks.equal('with a new ttl', [item['ttl'] > DAY for item in shop.messages('mail-dead').values()], [True, True])
    checks.check('queue dead names the exception, once',
                 eventually(lambda: cli(shop.node, 'queue', 'dead').stdout.count("KeyError: 'price'") == 1, interval=0.3))


def raised_ttl(shop: Shop) -> None:
    shop.call('PATCH', 'backlog/~settings', {'partitions': 3})
    shop.send('backlog', 'abcdefgh')
    shop.send('backlog', 'z', ttl=DAY)
    for change in ('14d', '1d', 'null'):
        result = cli(shop.node, 'queue', 'settings', 'shop/backlog', f'default_ttl={change}')
        checks.check(f'the CLI says whether {change} extends the backlog',
                     result.returncode == 0 and ('extends' in result.stderr) == (change == '14d'), result.stderr)
        check_extended_backlog(shop)


def check_extended_backlog(shop: Shop) -> None:
    days = {name: round(item['ttl'] / DAY) for name, item in shop.messages('backlog').items()}
    checks.equal('each partition keeps the raised ttl', days, {**dict.fromkeys('abcdefgh', 14), 'z': 1})


def retry_now(shop: Shop) -> None:
    shop.call('PATCH', 'sync/~settings', {'partitions': 3, 'retry_delay': 600})
    shop.send('sync', 'abcdefgh')
    shop.send('sync', 'z', hide=600)
    running, _ = shop.claim('sync'), shop.report('sync', 'release', after=600)
    failed = {shop.report('sync', 'retry')['id'] for _ in range(6)}
    checks.equal('queue retry succeeds', cli(shop.node, 'queue', 'retry', 'shop/sync').returncode, 0)
    checks.check('exactly the failed jobs become visible',
                 eventually(lambda: {name for name, item in shop.messages('sync').items() if not item['hide']} == failed))
    entries = [{**running, 'outcome': 'Retry'}, {**running, 'outcome': 'retry'}, *({'id': name} for name in failed)]
    checks.equal('a running job keeps its claim, and ~ack can mix outcomes with deletions',
                 [result['status'] for result in shop.call('POST', 'sync/~ack', {'messages': entries}).json()['results']], [400] + [204] * 7)
    checks.check('an unused queue has nothing to retry', 'no job' in cli(shop.node, 'queue', 'retry', 'shop/unused').stdout)


def run_now(shop: Shop) -> None:
    shop.call('PATCH', 'reports/~settings', {'partitions': 2})
    before = define(shop.client, 'shop/reports/leap', '0 0 29 2 *', overlap='skip')
    first, second, missing = (cli(shop.node, 'schedule', 'run', 'shop/reports', name) for name in ('leap', 'leap', 'none'))
    sent = [(f'sent {name}\n', item['body'], item['meta']['schedule']) for name, item in shop.messages('reports').items()]
    checks.equal('schedule run sends the message', sent, [(first.stdout, 'job', 'leap')])
    checks.check('but obeys overlap, and needs the schedule', second.returncode and 'overlap' in second.stderr and missing.returncode)
    checks.equal('the schedule is unchanged', shop.client.call('GET', schedule_path('shop/reports/leap')).json(), before)
    shop.call('PATCH', 'news/~settings', {'topic': True})
    shop.call('POST', 'news/~subscriptions', {'queue': 'inbox'})
    define(shop.client, 'shop/news/daily', '@daily', paused=True)
    checks.equal('a paused schedule of a topic runs too', shop.call('POST', 'news/~schedules/daily/~run').status, 201)
    checks.check('and reaches the subscriber', eventually(lambda: shop.messages('inbox')))


def settling_over_the_rate() -> None:
    port, = free_ports(1)
    with Node(arguments=[*FLAGS, f'--zaqar=127.0.0.1:{port}', '--limits-bytes=16KiB']) as node:
        node.start()
        shop, zaqar = Shop(node), Client(port)
        project = {'X-Project-Id': 'shop', 'Client-ID': '3381af92-2b9e-11e3-b191-71861300734c'}
        shop.sqs('CreateQueue', 'q')
        shop.send('q', 'abcd')
        job, handle = shop.claim('q'), shop.receive('q', VisibilityTimeout=600)[0]['ReceiptHandle']
        claim = urllib.parse.urlsplit(zaqar.call('POST', '/v2/queues/q/claims?limit=1', {'ttl': 600}, project).headers['location']).path
        shop.call('PUT', 'large/a', b'x' * 1_000_000)

        def form(action: str) -> Any:
            body = urllib.parse.urlencode({'Action': action, 'QueueUrl': 'q', 'ReceiptHandle': handle})
            return shop.client.call('POST', '/', body, {'Content-Type': 'application/x-www-form-urlencoded'})

        def extend() -> Any:
            return shop.call('POST', 'q/~extend', {'hide': 600, 'messages': [job]})

        refused = [shop.call('PUT', 'q/e'), shop.call('POST', 'q/~settle?take=true&hide=9', {'messages': []}),
                   shop.call('POST', 'large/a?detail=body'), form('ReceiveMessage'),
                   zaqar.call('DELETE', '/v2/queues/q/messages?pop=1', None, project)]
        checks.equal('over the rate, sends and takes are refused', [response.status for response in refused], [429, 429, 429, 503, 503])
        admitted = [extend(), shop.sqs('ChangeMessageVisibility', 'q', ReceiptHandle=handle, VisibilityTimeout=600), form('DeleteMessage'),
                    zaqar.call('PATCH', claim, {'ttl': 600}, project), zaqar.call('DELETE', claim, None, project)]
        checks.equal('but each API still extends and settles', [response.status for response in admitted], [200, 200, 200, 204, 204])
        both = shop.call('POST', 'q/~settle?take=true&hide=9', {'messages': [{**job, 'outcome': 'done'}]}).json()
        checks.equal('take=true settles and claims nothing',
                     (both.get('failed'), both.get('messages'), both.get('take_error', {}).get('status')), (0, [], 429))
        checks.check('a flood of heartbeats gets 429', any(extend().status == 429 for _ in range(2000)))


CASES: tuple[Callable[[Shop], None], ...] = (sqs_groups, older_handles, outcomes, raised_ttl, retry_now, run_now)


def on_one_node() -> None:
    with Node(arguments=FLAGS) as node:
        node.start()
        for case in CASES:
            case(Shop(node))
        node.kill()
        node.start()
        check_extended_backlog(Shop(node))
    settling_over_the_rate()


def on_three_nodes() -> None:
    with Cluster(3, [*FLAGS, '--shards=4']) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        for index, case in enumerate(CASES):
            case(Shop(cluster[index % 3]))
        cluster[0].kill()
        cluster[0].start()
        cluster.wait(cluster.settled, 120, 'the cluster')
        check_extended_backlog(Shop(cluster[0]))


if __name__ == '__main__':
    (on_three_nodes if '--full' in sys.argv else on_one_node)()
    sys.exit(checks.finish())
