#!/usr/bin/env test/python
"""`burrow serve --dev` and `--definitions`, and the examples of deploy/manual/testing.md.

usage: dev_mode_test.py [--full] [DRILL...]     --full also runs the example for Node, which needs npm, and many resets"""
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import boto3

from support.backup_drills import fails, run_drills
from support.burrow_node import BINARY, ROOT, Checks, Client, Node, operator_token
from support.cli_run import burrow, clean_environment
from support.cluster_load import stored
from support.manual_pages import blocks, section
from support.ports import free_ports
from support.waiting import wait

PAGE, RESET = 'deploy/manual/testing.md', '/admin/v1/reset'
QUEUES = blocks(PAGE, 'yaml')[0]
MORE = """---
queues:
  - {queue: default/steps.fifo}
  - {queue: default/wide, settings: {partitions: 4}}
"""
checks = Checks()


@contextlib.contextmanager
def project(definitions: str = QUEUES) -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as name:
        (Path(name) / 'queues.yaml').write_text(definitions)
        yield Path(name)


class DevNode:
    """Runs in `home`, which also gets its temporary data."""

    def __init__(self, home: Path, *flags: str, name: str = 'node', **variables: str) -> None:
        self.file, self.log = home / f'{name}.json', home / f'{name}.log'
        self.file.unlink(missing_ok=True)
        with self.log.open('w') as log:
            self.process = subprocess.Popen(
                [os.path.abspath(BINARY), 'serve', '--dev', '--definitions', 'queues.yaml', '--ports-file', self.file, *flags],
                cwd=home, env=clean_environment(TMPDIR=str(home), **variables), stdout=log, stderr=log)

    def __enter__(self) -> 'DevNode':
        try:
            wait(lambda: 'ready in' in self.log.read_text() or self.process.poll() is not None, 'the start', interval=0.01)
            self.facts = json.loads(self.file.read_text())
        except Exception as error:
            self.__exit__(type(error))
            raise
        self.ports, self.data = self.facts['ports'], Path(self.facts['data'])
        return self

    def __exit__(self, error: object, *_: object) -> None:
        self.stop(signal.SIGKILL)
        if error:
            print(self.log.read_text())

    def stop(self, number: int = signal.SIGTERM) -> int:
        self.process.send_signal(number)
        return self.process.wait(60)

    def call(self, listener: str, method: str, path: str, body: Any = None, token: str | None = None) -> Any:
        return Client(self.ports[listener], token=token).call(method, path, body)

    def aws(self, service: str, region: str = 'eu-west-1') -> Any:
        return boto3.client(service, endpoint_url=self.facts['urls']['sqs'], region_name=region,
                            aws_access_key_id='test', aws_secret_access_key='test')

    def bodies(self, queue: str) -> Any:
        return stored(self.ports['http'], 'default', queue, 'body')


def publishing(node: DevNode) -> None:
    sqs, sns = node.aws('sqs'), node.aws('sns')
    topic = sns.create_topic(Name='events')['TopicArn']
    arn = node.aws('sqs', 'ap-south-1').get_queue_attributes(QueueUrl='orders', AttributeNames=['QueueArn'])['Attributes']['QueueArn']
    checks.equal("ARNs have the client's region", [topic.split(':')[3], arn.split(':')[3]], ['eu-west-1', 'ap-south-1'])
    for n in range(30):
        sqs.create_queue(QueueName=f'q{n}')
        sns.subscribe(TopicArn=topic, Protocol='sqs', Endpoint=arn.replace('orders', f'q{n}'))
    counts = []
    for n in range(30):
        sns.publish(TopicArn=topic, Message='x')
        counts.append(len(node.bodies(f'q{n}')))
    checks.equal('the queues have a message when Publish returns', counts, list(range(1, 31)))


def resetting(node: DevNode) -> None:
    sqs = node.aws('sqs')

    def send_twice() -> list[Any]:
        for body in 'ab':
            sqs.send_message(QueueUrl='steps.fifo', MessageBody=body, MessageGroupId='g', MessageDeduplicationId='same')
            Client(node.ports['http']).call('PUT', '/v1.0/default/wide/m', body, {'Idempotency-Key': 'same'})
        return [node.bodies('steps.fifo'), node.bodies('wide')]
    checks.equal('duplicates are dropped', send_twice(), [['a'], ['a']])
    sqs.delete_queue(QueueUrl='orders')
    refused = [node.call('http', 'POST', RESET), node.call('admin', 'GET', RESET),
               Client(node.ports['admin']).call('POST', RESET, None, {'Origin': 'https://example.org'})]
    checks.equal('other ports, methods and web pages cannot reset', [response.status for response in refused], [404, 404, 403])
    waiting = Client(node.ports['http'])
    waiting.connection.request('POST', '/v1.0/default/idle?hide=1&wait=60')
    checks.equal('a reset succeeds during a long poll', node.call('admin', 'POST', RESET).status, 204)
    checks.equal('it leaves the definitions', [url.rpartition('/')[2] for url in sqs.list_queues()['QueueUrls']], ['orders', 'steps.fifo', 'wide'])
    checks.equal('and no messages or deduplication ids', [node.bodies('steps.fifo'), *send_twice()], [[], ['a'], ['a']])


def one_node() -> None:
    with project(QUEUES + MORE) as home, DevNode(home, BURROW_DATA='real', BURROW_CONFIG='real.conf', BURROW_BACKUP_TO=f'{home}/real') as node:
        checks.check('every API is on, on loopback', sorted(node.facts['urls']) == ['admin', 'http', 'sqs', 'zaqar'] and
                     node.call('zaqar', 'GET', '/').status < 400 and '0.0.0.0' not in node.log.read_text())
        checks.check('the variables are printed', f'export AWS_ENDPOINT_URL_SNS={node.facts["urls"]["sqs"]}\n' in node.log.read_text())
        checks.check("it has no real node's backups", 'schedule' not in node.call('admin', 'GET', '/admin/v1/backup').json())
        publishing(node)
        resetting(node)
        fails(checks, 'the CLI works with those variables', burrow('export', env=node.facts['env']), 0, 'steps.fifo')
        checks.equal('it leaves nothing behind', (node.stop(), sorted(os.listdir(home))), (0, ['node.log', 'queues.yaml']))


def refuses(home: Path, text: str, *flags: str) -> None:
    done = burrow('serve', '--http=127.0.0.1:0', '--admin=127.0.0.1:0', '--ports-file=refused.json', *flags,
                  cwd=home, env={'TMPDIR': str(home)}, program=os.path.abspath(BINARY))
    fails(checks, ' '.join(flags) + ' is refused', done, 2, text)


def directories() -> None:
    with project() as home:
        with DevNode(home) as living, DevNode(home, name='killed') as killed:
            killed.stop(signal.SIGKILL)
            with DevNode(home, name='next'):
                checks.equal("a start removes only a killed node's data", (killed.data.exists(), living.data.exists()), (False, True))
        with DevNode(home, '--data', 'kept') as node:
            node.call('http', 'PUT', '/v1.0/default/orders/a', 'x')
            refuses(home, 'another node', '--dev', '--data', 'kept')
            refuses(home, 'another node', '--data', 'kept')
        (home / 'kept/notes').touch()
        with DevNode(home, '--data', 'kept') as node:
            checks.equal('--data keeps messages after a kill', node.bodies('orders'), ['x'])
            node.call('admin', 'POST', RESET)
            checks.check("a reset leaves the user's files", node.bodies('orders') == [] and (home / 'kept/notes').exists())
        (home / 'kept/DEV').write_text('resetting\n')
        (home / 'kept/rocks/CURRENT').unlink()
        refuses(home, 'did not finish', '--data', 'kept')
        with DevNode(home, '--data', 'kept') as node:
            checks.equal('an interrupted reset is completed', node.bodies('orders'), [])
        with Node(str(home / 'kept')) as real:
            real.start()
        for directory in 'kept', '.':
            refuses(home, 'did not create', '--dev', '--data', directory)


def bad_input() -> None:
    with project(QUEUES + '---\nqueues: [{queue: a/b, settings: {dead_letter: {queue: b, max_claims: 1}}}]') as home:
        address = f'127.0.0.1:{free_ports(1)[0]}'
        (home / 'wrong.yaml').write_text(QUEUES.replace('sqs:', 'sq:'))
        refuses(home, 'cannot join', '--dev', '--cluster', address)
        refuses(home, 'burrow apply', '--definitions', 'queues.yaml', '--cluster', address)
        refuses(home, 'needs a path', '--definitions', '--dev')
        refuses(home, 'absent.yaml', '--definitions=absent.yaml')
        refuses(home, 'wrong.yaml: line 3', '--definitions', 'wrong.yaml')
        refuses(home, 'nothing was changed', '--dev', '--definitions', 'queues.yaml')
        checks.equal('no refusal leaves a file', sorted(os.listdir(home)), ['queues.yaml', 'wrong.yaml'])


def with_keys() -> None:
    with project(QUEUES + 'tenants: [{tenant: default}]\nkeys: [{role: monitor}]') as home, DevNode(home, '--auth', 'keys') as node:
        key, = (node.data / 'keys').iterdir()
        statuses = [node.call('admin', 'POST', RESET, token=token).status
                    for token in (None, key.read_text().split()[-1], operator_token(str(node.data)))]
        checks.equal('with keys, only an operator can reset', statuses, [401, 403, 204])
        checks.check('and the keys are new', not key.exists() and len(os.listdir(node.data / 'keys')) == 1)


def without_dev() -> None:
    many = '---\nqueues:\n' + ''.join(f'- {{queue: shop/q{n:03}, settings: {{max_body: 9}}}}\n' for n in range(100))
    with project(QUEUES + many) as home, Node(arguments=['--definitions', f'{home}/queues.yaml']) as node:
        for what in 'the file is applied before the node is ready', 'and never prunes':
            node.start()
            checks.check('a ready node has recorded its start', os.path.exists(f'{node.data}/SETTINGS'))
            checks.equal(what, node.client().call('GET', '/v1.0/shop/q099/~settings').json()['max_body'], 9)
            checks.equal('there is no reset', Client(node.admin).call('POST', RESET).status, 404)
            node.kill()
            (home / 'queues.yaml').write_text(QUEUES)
        (home / 'queues.yaml').write_text(QUEUES + 'schedules: [{queue: default/orders, name: s, every: 1h, message: {body: ' + 'x' * 5000 + '}}]')
        node.arguments += ['--limits-stored-bytes', '1024']
        node.start()
        checks.check('a step that fails does not keep an existing node down', 'then run burrow apply' in node.log_tail(), node.log_tail())


def run_example(home: Path, summary: str, *command: str) -> None:
    (home / 'burrow').symlink_to(os.path.abspath(BINARY))
    env = {'PATH': f'{home}:{os.environ["PATH"]}', 'HOME': str(home), 'TMPDIR': str(home), 'AWS_EC2_METADATA_DISABLED': 'true',
           'PYTHONPATH': ROOT + '/deploy/clients/python', 'PYTHONDONTWRITEBYTECODE': '1'}
    done = subprocess.run(command, cwd=home, env=env, capture_output=True, text=True, timeout=120)
    fails(checks, f"the manual's example passes with {' '.join(command)}", done, 0, summary)
    wait(lambda: not list(home.glob('burrow-dev-*')), 'its node to stop')


def pytest_example() -> None:
    with project() as home:
        (home / 'conftest.py').write_text(re.findall('`(pytest_plugins = .*?)`', section(PAGE))[0])
        (home / 'pytest.ini').write_text('[pytest]\n' + re.findall('`(burrow_definitions = .*?)`', section(PAGE))[0])
        for name in 'test_first.py', 'test_after_a_reset.py':
            (home / name).write_text(blocks(PAGE, 'python')[0])
        run_example(home, '2 passed', '/usr/bin/python3', '-m', 'pytest')


def node_example() -> None:
    packages = Path(ROOT, 'build/sqs-javascript/node_modules')
    if not (packages / '@aws-sdk/client-sqs').is_dir():
        subprocess.run(['npm', 'install', '--prefix', packages.parent, '--no-audit', '--no-fund', '@aws-sdk/client-sqs@3.1197.0'],
                       check=True, timeout=240)
    with project() as home:
        (home / 'node_modules').mkdir()
        (home / 'node_modules/@aws-sdk').symlink_to(packages / '@aws-sdk')
        (home / 'node_modules/burrow-queue').symlink_to(ROOT + '/deploy/clients/javascript')
        (home / 'orders.test.mjs').write_text(blocks(PAGE, 'js')[0])
        run_example(home, 'an order reaches the queue', 'node', '--test')


def many_resets() -> None:
    with project() as home, DevNode(home) as node:
        counts, memory_kb = [], []
        for _ in range(100):
            statuses = node.call('http', 'PUT', '/v1.0/default/orders/a', 'x').status, node.call('admin', 'POST', RESET).status
            counts.append([statuses, *(len(os.listdir(f'/proc/{node.process.pid}/{kind}')) for kind in ('fd', 'task'))])
            memory_kb.append(int(Path(f'/proc/{node.process.pid}/status').read_text().split('RssAnon:')[1].split()[0]))
        checks.equal('every reset succeeds', {one[0] for one in counts}, {(201, 204)})
        checks.check('and leaks no file or thread', all(counts[-1][n] < counts[0][n] + 20 for n in (1, 2)), counts)
        checks.check('nor memory', min(memory_kb[-10:]) < max(memory_kb[:30]) + 15_000, memory_kb)


if __name__ == '__main__':
    sys.exit(run_drills(checks, [one_node, directories, bad_input, with_keys, without_dev, pytest_example], [node_example, many_resets]))
