"""The rows of user_loads.py. Each prepares its node, and yields two functions that measure: the plain path, and the load."""
import contextlib
import dataclasses
import functools
import itertools
import json
import os
import re
import resource
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from conformance.sns.sns_client import Sns, text
from conformance.sns.urls import Endpoint
from support.assertions import eq
from support.burrow_node import ROOT, Client, Node
from support.cli_run import cli
from support.resource_usage import cpu_of, series
from support.waiting import wait
from support.webhook_receiver import Receiver
from support.zone_cluster import timed
from bodies import json_body

HERE = Path(__file__).parent
KIB = 1024
CLIENTS = 8
Sides = Iterator[list[Callable[[], float]]]


@dataclasses.dataclass
class Site:
    node: Node
    sqs_port: int
    scale: float

    def count(self, usual: int) -> int:
        return max(round(usual * self.scale), 1)

    def url(self, path: str) -> str:
        return f'http://127.0.0.1:{self.node.http}/v1.0/{path}'


@dataclasses.dataclass
class Row:
    name: str
    unit: str
    target: float | None
    prepare: Callable[[Site], contextlib.AbstractContextManager[list[Callable[[], float]]]]


def call(client: Client, *request: Any) -> Any:
    """Fails unless the node accepts the request."""
    return timed(client, *request)[0]


def native_cycle(site: Site) -> Callable[[list[str]], None]:
    client, queue = site.node.client(), f'/v1.0/bench/{os.urandom(4).hex()}'

    def cycle(bodies: list[str]) -> None:
        call(client, 'POST', queue + '/~messages', {'messages': [{'body': body} for body in bodies]})
        jobs = call(client, 'POST', f'{queue}?limit={len(bodies)}&hide=60&detail=full').json()
        eq([job['body'] for job in jobs], bodies)
        call(client, 'POST', queue + '/~ack', {'messages': [{'id': job['id'], 'receipt': job['receipt']} for job in jobs]})
    return cycle


def delete_received(sns: Sns, queue: str, messages: list[dict[str, str]]) -> None:
    entries = [{'Id': str(number), 'ReceiptHandle': message['ReceiptHandle']} for number, message in enumerate(messages)]
    sns.json('DeleteMessageBatch', QueueUrl=queue, Entries=entries)


def sqs_cycle(site: Site) -> Callable[[list[str]], None]:
    sns = Sns([site.sqs_port])
    queue = sns.new_queue()

    def cycle(bodies: list[str]) -> None:
        sns.json('SendMessageBatch', QueueUrl=queue, Entries=[{'Id': str(n), 'MessageBody': body} for n, body in enumerate(bodies)])
        messages = sns.json('ReceiveMessage', QueueUrl=queue, MaxNumberOfMessages=10)['Messages']
        eq([message['Body'] for message in messages], bodies)
        delete_received(sns, queue, messages)
    return cycle


def sns_cycle(site: Site) -> Callable[[list[str]], None]:
    """The form's encoding, the envelope, and the XML of a receive in the Query protocol all escape a quote."""
    sns = Sns([site.sqs_port])
    topic = sns.topic()
    queue = sns.subscriber(topic)

    def cycle(bodies: list[str]) -> None:
        for body in bodies:
            sns.publish(topic, body)
            received = sns.post({'Action': 'ReceiveMessage', 'Version': '2012-11-05', 'QueueUrl': queue, 'WaitTimeSeconds': '10'})
            handle, = re.findall('<ReceiptHandle>(.*?)<', received.body.decode())
            delete_received(sns, queue, [{'ReceiptHandle': handle}])
    return cycle


@contextlib.contextmanager
def quoted_bodies(cycle_of: Callable[[Site], Callable[[list[str]], None]], size: int, batch: int, site: Site) -> Sides:
    """Several clients share the node's syncs and wake-ups, which would otherwise hide the cost of the bodies."""
    cycles, batches = [cycle_of(site) for _ in range(CLIENTS)], site.count(max(500 // batch, 10))
    bodies = [json_body(size, seed) for seed in range(batch * 20)]

    def run(cycle: Callable[[list[str]], None], texts: list[str]) -> None:
        for start in itertools.islice(itertools.cycle(range(0, len(texts), batch)), batches):
            cycle(texts[start:start + batch])

    def cpu_per_message(texts: list[str]) -> float:
        with ThreadPoolExecutor(CLIENTS) as pool:
            seconds = cpu_of(site.node, lambda: list(pool.map(run, cycles, [texts] * CLIENTS)))
        return 1e6 * seconds / (CLIENTS * batches * batch)
    yield [functools.partial(cpu_per_message, texts) for texts in ([body.replace('"', '_') for body in bodies], bodies)]


def children_cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def output_of(*command: str, **variables: str) -> str:
    """The last line."""
    done = subprocess.run(command, env={**os.environ, **variables}, stdout=subprocess.PIPE, text=True, check=True, timeout=1200)
    return done.stdout.splitlines()[-1]


@contextlib.contextmanager
def python_send(site: Site) -> Sides:
    count = site.count(100)

    def cpu_per_send(how: str) -> float:
        client_cpu = []
        node_cpu = cpu_of(site.node, lambda: client_cpu.append(float(output_of(
            sys.executable, str(HERE / 'large_sends.py'), how, site.url('bench/large'), str(count),
            PYTHONPATH=ROOT + '/deploy/clients/python'))))
        return 1e6 * (node_cpu + client_cpu[0]) / count
    yield [functools.partial(cpu_per_send, how) for how in ('raw', 'send')]


@contextlib.contextmanager
def queue_import(site: Site) -> Sides:
    client, batches, names = site.node.client(), site.count(200), map(str, itertools.count())
    lines = [json.dumps({'body': json_body(KIB, seed)}) for seed in range(100)]
    file = Path(site.node.scratch, 'messages.jsonl')
    file.write_text(''.join(line + '\n' for line in lines) * batches)

    def send_batches() -> None:
        queue = f'/v1.0/bench/{next(names)}/~messages'
        for first in range(1, 100 * batches, 100):
            entries = ','.join(f'{{"producer":"import","sequence":{first + n},{line[1:]}' for n, line in enumerate(lines))
            call(client, 'POST', queue, f'{{"atomic":true,"messages":[{entries}]}}', {'Content-Type': 'application/json'})

    def cpu_per_message(action: Callable[[], Any]) -> float:
        before = children_cpu()
        return 1e6 * (cpu_of(site.node, action) + children_cpu() - before) / (100 * batches)
    yield [functools.partial(cpu_per_message, action) for action in (
        send_batches, lambda: cli(site.node, 'queue', 'import', f'bench/{next(names)}', str(file)).check_returncode())]


@contextlib.contextmanager
def signed_deliveries(site: Site) -> Sides:
    sns, count, body = Sns([site.sqs_port]), site.count(200), json_body(KIB)

    def cpu_per_delivery(topic: str, paths: list[str]) -> float:
        def publish() -> None:
            for path in paths:
                receiver.forget(path)
            for _ in range(count):
                sns.publish(topic, body)
            for path in paths:
                receiver.wait(count, path, 600)
        return 1e6 * cpu_of(site.node, publish) / (count * len(paths))

    with Receiver() as receiver:
        sides = []
        for is_raw in 'true', 'false':
            topic, paths = sns.topic(is_raw), [f'/{is_raw}/{number}' for number in range(10)]
            for path in paths:
                Endpoint(sns, receiver, topic, path, RawMessageDelivery=is_raw).confirm()
            sides.append(functools.partial(cpu_per_delivery, topic, paths))
        yield sides


@contextlib.contextmanager
def filtered_publishes(site: Site) -> Sides:
    sns, count, body = Sns([site.sqs_port]), site.count(200), json_body(KIB)

    def written() -> float:
        return float(series(site.node, 'burrow_log_written_bytes_total')[''])

    def bytes_per_publish(topic: str, queue: str) -> float:
        before, copies = written(), sns.counts(queue)[0]
        for _ in range(count):
            sns.publish(topic, body, MessageAttributes={'customer': text('0')})
        wait(lambda: sns.counts(queue)[0] == copies + count, 'the copies')
        return (written() - before) / count

    sides = []
    for subscriptions in 20, 400:
        topic = sns.topic(f'-{subscriptions}')
        queues = [sns.raw_subscriber(topic, f'-{subscriptions}-{number}', FilterPolicy=json.dumps({'customer': [str(number)]}))
                  for number in range(subscriptions)]
        sides.append(functools.partial(bytes_per_publish, topic, queues[0]))
    yield sides


@contextlib.contextmanager
def django_tasks(site: Site) -> Sides:
    count = site.count(200)

    def requests() -> float:
        page = Client(site.node.admin).call('GET', '/metrics').body.decode()
        return sum(map(float, re.findall(r'^burrow_http_requests_total{.*} (\S+)$', page, re.M)))

    def requests_per_task(how: str) -> float:
        before = requests()
        eq(int(output_of(python, str(HERE / 'django_load.py'), how, site.url('bench'), str(count))), count)
        return (requests() - before) / count

    python = output_of(sys.executable, str(HERE / 'django_load.py'), 'install')
    yield [functools.partial(requests_per_task, how) for how in ('queue', 'django')]


def seconds_of(action: Callable[[], Any]) -> float:
    began = time.monotonic()
    action()
    return time.monotonic() - began


def apply_queues(site: Site, settings: dict[str, int], count: int) -> None:
    queues = [{'queue': f'bench/q{number}', 'settings': settings} for number in range(count)]
    definitions = json.dumps({'burrow_definitions': 1, 'queues': queues})
    cli(site.node, 'apply', '-f', '-', '--yes', stdin=definitions, timeout=1200).check_returncode()


def settings_requests(site: Site, count: int, method: str, query: str, settings: dict[str, int] | None = None) -> None:
    client = site.node.client()
    for number in range(count):
        call(client, method, f'/v1.0/bench/q{number}/~settings{query}', settings)


@contextlib.contextmanager
def applied_queues(site: Site) -> Sides:
    count, changes = site.count(10_000), ({'default_hide': seconds} for seconds in itertools.count(60))

    def read_and_write() -> None:
        settings_requests(site, count, 'GET', '?detail=full')
        settings_requests(site, count, 'PUT', '', next(changes))

    apply_queues(site, next(changes), count)
    yield [lambda: seconds_of(read_and_write), lambda: seconds_of(lambda: apply_queues(site, next(changes), count))]


@contextlib.contextmanager
def exported_queues(site: Site) -> Sides:
    count = site.count(10_000)
    apply_queues(site, {'default_hide': 60}, count)
    yield [lambda: seconds_of(lambda: settings_requests(site, count, 'GET', '?detail=full')),
           lambda: seconds_of(lambda: eq(len(json.loads(cli(site.node, 'export', timeout=1200).stdout)['queues']), count))]


NODE_CPU, ALL_CPU = "us of the node's CPU per message", 'us of both processes per message'
ROWS = [
    *(Row(f'{name} of JSON through {interface}, against the text without quotes', NODE_CPU, target,
          functools.partial(quoted_bodies, cycle_of, size, batch))
      for name, interface, cycle_of, size, batch, target in (
          ('Batches of 10 x 16 KiB', 'the native API', native_cycle, 16 * KIB, 10, 1.4),
          ('Batches of 10 x 16 KiB', 'SQS', sqs_cycle, 16 * KIB, 10, 1.4),
          ('16 KiB', 'SNS and the Query protocol', sns_cycle, 16 * KIB, 10, None),
          ('Batches of 100 x 1 KiB', 'the native API', native_cycle, KIB, 100, 1.25),
          ('Batches of 10 x 1 KiB', 'SQS', sqs_cycle, KIB, 10, 1.25))),
    Row("Python's send of 900 KiB, against ~raw", ALL_CPU, 1.5, python_send),
    Row('queue import, against its own batches', ALL_CPU, 3, queue_import),
    Row('A signed SNS delivery to ten URLs, against a raw one', NODE_CPU, 2, signed_deliveries),
    Row('A publish with one match among 400 subscriptions, against 20', 'bytes written', 1.5, filtered_publishes),
    Row('A Django task, against a job of the client', 'requests (the target is 5)', None, django_tasks),
    Row('apply of 10 000 queues, against its requests in sequence', 'seconds', None, applied_queues),
    Row('export of 10 000 queues, against its requests in sequence', 'seconds', None, exported_queues),
]
