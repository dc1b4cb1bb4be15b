#!/usr/bin/env test/python
"""Every webhook is delivered, or reported as stalled. Every URL is on a receiver that this test has started.

usage: webhook_progress_test.py [--full]
  --full  three nodes, kill -9, and the report of a stalled subscription, which takes over a minute
"""
import sys
from collections.abc import Callable, Iterator

from conformance.sns.sns_client import Sns
from conformance.sns.urls import Endpoint
from support.burrow_cluster import Cluster
from support.burrow_node import Client
from support.cli_run import cli
from support.matrix import Node
from support.ports import free_ports
from support.waiting import eventually, wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver, Request
from webhooks_test import Hook, call, checks, metric

LARGE_BODY = b'x' * 256 * 1024
# JSON may need six bytes for one, so this much is large in an envelope.
LARGE_TEXT = 'x' * 40_000


def fail_once() -> Callable[[Request], int]:
    statuses = iter([500])
    return lambda _: next(statuses, 204)


def is_retried(receiver: Receiver, path: str) -> bool:
    return bool(eventually(lambda: sum(r.size >= len(LARGE_TEXT) for r in receiver.requests(path)) >= 2, seconds=45))


def large_retries(node: Node, receiver: Receiver, zaqar: Client) -> None:
    for name, fields in ('native', {}), ('rated', {'rate': 1}):
        call(node, 'PUT', Hook(node, receiver, name, fail_once(), **fields).source + '/large', LARGE_BODY)

    sns = Sns([node.sqs])
    policy = '{"healthyRetryPolicy": {"minDelayTarget": 1, "maxDelayTarget": 1, "numRetries": 3}}'
    endpoint = Endpoint(sns, receiver, sns.topic(), '/sns', DeliveryPolicy=policy)
    endpoint.confirm()
    receiver.replies['/sns'] = fail_once()
    sns.publish(endpoint.topic, LARGE_TEXT)

    receiver.replies['/zaqar'] = fail_once()
    headers = {'X-Project-ID': 'shop', 'Client-ID': '3381af92-2b9e-11e3-b191-71861300734c'}
    zaqar.call('POST', '/v2/queues/fish/subscriptions', {'subscriber': receiver.url('/zaqar')}, headers)
    zaqar.call('POST', '/v2/queues/fish/messages', {'messages': [{'body': LARGE_TEXT}]}, headers)

    for path in '/native', '/rated', '/sns', '/zaqar':
        checks.check(f'{path}: a large message is sent again after a 500', is_retried(receiver, path))


def unfinished_responses(node: Node, receiver: Receiver) -> None:
    def hanging_body() -> Iterator[bytes]:
        yield b'accepted'
        receiver.closing.wait()

    replies = {'open': lambda _: (200, {}, hanging_body()), 'short': (200, {'Content-Length': '100'}, [b'accepted'])}
    for name, reply in replies.items():
        hook = Hook(node, receiver, name, reply, timeout=3)
        hook.send()
        checks.equal(f'{name}: a 200 counts although its body does not end', hook.last_attempt()['status'], 200)


def content_codings(node: Node, receiver: Receiver) -> None:
    hook = Hook(node, receiver, 'codings')
    expected = {'utf-8': None, 'binary': None, 'identity': None, 'gzip, utf-8': None, 'GZIP': 'GZIP', 'deflate, br': 'deflate, br'}
    for value in expected:
        call(node, 'POST', hook.source + '/~messages', {'messages': [{'body': value, 'meta': {'content-encoding': value}}]})
    received = {r.body.decode().strip('"'): r.headers.get('content-encoding') for r in hook.wait(len(expected))}
    checks.equal('only content codings become Content-Encoding', received, expected)


def hanging_up(node: Node) -> None:
    def with_idle_connections(receiver: Receiver, name: str) -> Hook:
        hook = Hook(node, receiver, name, lambda _: receiver.wait(8, '/' + name) and 204, max_attempts=1)
        hook.send(8)
        hook.wait(8)
        hook.wait_until_empty()
        receiver.forget(hook.path)
        return hook

    for name, fresh_reply, status in ('always', 'hang up', None), ('stale', 202, 202):
        with Receiver() as receiver:
            hook = with_idle_connections(receiver, name)
            hook.reply(lambda request, reply=fresh_reply: 'hang up' if request.is_on_reused_connection else reply)
            hook.send()
            hook.wait_until_empty()
            checks.equal(f'a receiver hangs up ({name}): one repetition, on a new connection',
                         [(one.is_on_reused_connection, one.body) for one in hook.requests()], [(True, b'0'), (False, b'0')])
            checks.equal('whose outcome is that of the attempt', hook.last_attempt(lambda last: last['status'] != 204)['status'], status)


def one_node() -> None:
    port, = free_ports(1)
    with Receiver() as receiver, Node([*ALLOW_RECEIVER, '--zaqar', f'127.0.0.1:{port}'], sqs=True) as node:
        node.start()
        large_retries(node, receiver, Client(port))
        unfinished_responses(node, receiver)
        content_codings(node, receiver)
        hanging_up(node)


def stalled(cluster: Cluster, receiver: Receiver) -> None:
    node = cluster[0]
    held = Hook(node, receiver, 'held', (503, {'Retry-After': '3000'}), concurrency=1)
    for name, reply, fields in [('paused', 204, {'paused': True}), ('rated', 204, {'rate': 1, 'rate_period': 3600}),
                                ('slow', receiver.hang, {'timeout': 300, 'concurrency': 1})]:
        Hook(node, receiver, name, reply, **fields).send(3)
    held.send(5)  # a new leader does not know of the pause, and sends one more

    def series() -> float:
        return sum(metric(member, 'burrow_subscription_stalled') for member in cluster.members)
    wait(series, 'the metric', seconds=180, interval=1)
    for member in cluster.members:
        report = wait(lambda: 'is stalled' in (text := cli(member, 'doctor').stdout) and text, 'the finding')
        checks.check(f'{member.name}: doctor names only that one', report.count('is stalled') == 1 and 'shop/held' in report, report)
    checks.equal('only that one has a series', series(), 1)
    held.reply(204)
    call(node, 'POST', held.resource + '/~retry')
    held.wait_until_empty()
    checks.check('both reports end', eventually(lambda: not series() and 'is stalled' not in cli(node, 'doctor').stdout, 90, 1))


def three_nodes() -> None:
    with Receiver() as receiver, Cluster(3, [*ALLOW_RECEIVER, '--shards', '4']) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        wait(lambda: cluster[0].client().call('POST', '/v1.0/shop/probe/~subscriptions', {'queue': 'b', 'max_backlog': 1}).status == 201,
             'the newest machine version')
        stalled(cluster, receiver)
        hooks = [Hook(cluster[0], receiver, f'large{n}', fail_once()) for n in range(6)]
        for hook in hooks:
            call(cluster[0], 'PUT', hook.source + '/large', LARGE_BODY)
            hook.wait(1)
        cluster[0].kill()
        checks.check('large messages are sent again after kill -9', all(is_retried(receiver, hook.path) for hook in hooks))


if __name__ == '__main__':
    (three_nodes if '--full' in sys.argv else one_node)()
    sys.exit(checks.finish())
