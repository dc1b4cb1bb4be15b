"""What a client hears at the bounds of its account (proto/api/sqs.md sections 5.5 and 7), on nodes that have low ones."""
import collections
import concurrent.futures
import contextlib
import json
import resource
import socket
import time

from support import burrow_node
from support.assertions import Failed
from support.matrix import Node
from conformance.sqs import large_values
from conformance.sqs.signed import World
from conformance.sqs.sqs_client import Refused, Sqs

TRIES = 200


def first_refusal(ask, *arguments, **members):
    for _ in range(TRIES):
        try:
            ask(*arguments, **members)
        except Refused as why:
            return why.status, why.name
    return None


def over_the_rate(checks):
    """A 403 to a receive ends a Celery worker."""
    with Node(['--limits-requests', '5'], sqs=True) as node:
        node.start()
        sqs = Sqs(node.sqs)
        got = first_refusal(sqs.json, 'SendMessage', QueueUrl=sqs.queue, MessageBody='x')
        checks.check('over the rate: a send is throttled', got == (403, 'RequestThrottled'), got)
        for ask in (sqs.json, sqs.form):
            got = first_refusal(ask, 'ReceiveMessage', QueueUrl=sqs.queue)
            checks.check(f'over the rate: a receive is to come again ({ask.__name__})',
                         got == (503, 'ServiceUnavailable'), got)


def over_the_rate_of_a_key(checks):
    with Node(['--auth', 'keys', '--limits-requests', '5'], sqs=True) as node:
        node.start()
        w = World(node, node.sqs)
        url = w.ask(w.keys['owner'], 'CreateQueue', QueueName='orders')[1]['QueueUrl']
        for action, wanted in {'ReceiveMessage': (503, 'ServiceUnavailable'),
                               'GetQueueAttributes': (403, 'RequestThrottled')}.items():
            path = w.presigned(w.keys['owner'], 60, Action=action, QueueUrl=url)
            got = next((a for a in (w.send({}, None, 'GET', path) for _ in range(TRIES)) if a[0] != 200), None)
            checks.check(f'over the rate: a signed {action}', got == wanted, got)


def over_the_quota(checks):
    with Node(['--limits-stored-bytes', '1MiB'], sqs=True) as node:
        node.start()
        sqs = Sqs(node.sqs)
        got = first_refusal(sqs.send, 'x' * 300000), sqs.counts()
        checks.check('over the quota: refused, and not stored', got == ((403, 'OverLimit'), (3, 0, 0)), got)


def trace_counts_once(checks):
    """0.5.0 counts a trace like any other attribute."""
    def capacity(name):
        attributes = {name: {'DataType': 'String', 'StringValue': '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'}}
        with Node(['--limits-stored-bytes', '4KiB'], sqs=True) as node:
            node.start()
            sqs = Sqs(node.sqs)
            return first_refusal(lambda: sqs.send('x', MessageAttributes=attributes)), sqs.counts()
    other = capacity('other-name-')
    checks.check('small messages fill the quota', other[0] == (403, 'OverLimit'), other)
    checks.equal('a trace uses no more of it than another attribute', capacity('traceparent'), other)


def large_values_at_the_quota(checks):
    with Node(['--limits-stored-bytes', '1MiB'], sqs=True) as node:
        node.start()
        sqs = Sqs(node.sqs)
        large_values.store(sqs, 'kept')
        entries = [{'Id': str(n), 'MessageBody': 'x', 'MessageAttributes': {'a': large_values.binary(size)}}
                   for n, size in enumerate((300000, 1))]
        got = first_refusal(sqs.send, MessageAttributes=entries[0]['MessageAttributes']), sqs.counts()
        checks.check('large attributes count against the quota', got == ((403, 'OverLimit'), (3, 0, 0)), got)
        got = sqs.json('SendMessageBatch', QueueUrl=sqs.queue, Entries=entries)
        checks.check('and only their entry of a batch fails', [e['Id'] for e in got['Failed']] == ['0'], got)
        node.kill()
        node.start()
        try:
            large_values.verify(Sqs(node.sqs), 'kept')
            why = ''
        except (Failed, Refused) as failed:
            why = str(failed)
        checks.check('large attributes, policies and tags survive kill -9', not why, why)


def a_fleet_of_long_polls(checks: burrow_node.Checks) -> None:
    """120 pods start ten polls each, all at once."""
    hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.CreateQueue'}
    body = json.dumps({'QueueUrl': 'jobs', 'WaitTimeSeconds': 2})
    request = ('POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-amz-json-1.0\r\n'
               f'X-Amz-Target: AmazonSQS.ReceiveMessage\r\nContent-Length: {len(body)}\r\n\r\n{body}').encode()
    with burrow_node.Node(arguments=['--sqs', '127.0.0.1:0']) as node, contextlib.ExitStack() as stack:
        node.start()
        node.client().call('POST', '/', '{"QueueName": "jobs"}', headers)
        polls = [stack.enter_context(socket.create_connection(('127.0.0.1', node.http), 30)) for _ in range(1200)]
        for poll in polls:
            poll.sendall(request)
        checks.equal('1200 long polls succeed', collections.Counter(poll.recv(12) for poll in polls), {b'HTTP/1.1 200': 1200})


def over_the_long_polls(checks: burrow_node.Checks) -> None:
    with Node(['--limits-waiters', '1'], sqs=True) as node, concurrent.futures.ThreadPoolExecutor() as pool:
        node.start()
        sqs = Sqs(node.sqs)
        held = pool.submit(Sqs(node.sqs).receive, sqs.queue, WaitTimeSeconds=20)
        sqs.until(lambda: sqs.client.call('GET', f'/v1.0/default/{sqs.name}/~stats').json()['waiters'], 10, 'it waits')
        start = time.monotonic()
        got = sqs.receive(WaitTimeSeconds=20), time.monotonic() - start >= 1
        checks.equal('over the long polls: a receive pauses, and returns empty', got, ([], True))
        sqs.send()
        checks.equal('and the first poll was still waiting', len(held.result()), 1)


def with_a_low_disk(checks: burrow_node.Checks) -> None:
    with Node(['--disk-low', '1000000GiB'], sqs=True) as node:
        node.start()
        sqs = Sqs(node.sqs)

        def refusal() -> str:
            try:
                sqs.send()
            except Refused as why:
                return str(why)
            return ''
        sqs.until(refusal, 20, 'a refusal')
        got = refusal()
        checks.check('a low disk is named', got.startswith('503 ServiceUnavailable') and 'low on disk space' in got, got)


def run(checks):
    a_fleet_of_long_polls(checks)
    over_the_long_polls(checks)
    with_a_low_disk(checks)
    over_the_rate(checks)
    over_the_rate_of_a_key(checks)
    over_the_quota(checks)
    trace_counts_once(checks)
    large_values_at_the_quota(checks)
