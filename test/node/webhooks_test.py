#!/usr/bin/env test/python
"""Delivery of subscriptions to URLs, on one node and on three. Every URL is on a server that this test has started.

usage: webhooks_test.py [--full | --library | CASE...]
  --full     the cases that wait for a timeout, a back-off or a claim's expiry, and those with many large bodies
  --library  the npm package standardwebhooks verifies deliveries
"""
import email.utils
import itertools
import json
import os
import signal
import sys
import tempfile
import threading
import time

from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, ROOT, Checks, Client, Node, latency
from support.manual_pages import run
from support.ports import free_ports
from support.resource_usage import MIB, process_figure
from support.waiting import wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

checks = Checks()
RETRY_SOON = 503, {'Retry-After': '1'}


def call(node, method, path, body=None, headers=None):
    response = node.client().call(method, '/v1.0/' + path, body, headers)
    if response.status >= 300:
        raise RuntimeError(f'{method} {path}: {response.status} {response.body}')
    return response.json() if response.body else None


def send_large(node, source, count):
    call(node, 'PATCH', source + '/~settings', {'max_body': 16 * MIB})
    for n in range(count):
        call(node, 'PUT', f'{source}/m{n}', bytes([n]) * (16 * MIB))


def stored(node, queue):
    response = node.client().call('GET', f'/v1.0/{queue}/~stats')
    return 0 if response.status == 404 else response.json()['visible']


class Hook:
    """A subscription of the queue ACCOUNT/NAME, or ACCOUNT/SOURCE, to the receiver's path /NAME."""

    def __init__(self, node, receiver, name, reply=204, account='shop', host='127.0.0.1', source=None, **fields):
        self.node, self.receiver, self.path, self.source = node, receiver, '/' + name, f'{account}/{source or name}'
        self.reply(reply)
        created = call(node, 'POST', self.source + '/~subscriptions', {'url': receiver.url(self.path, host), **fields})
        self.secret, self.resource = created['secret'], f'{self.source}/~subscriptions/{created["id"]}'

    def reply(self, reply):
        self.receiver.replies[self.path] = reply

    def send(self, count=1, **fields):
        for first in range(0, count, 100):
            messages = [{'body': n, **fields} for n in range(first, min(count, first + 100))]
            results = call(self.node, 'POST', self.source + '/~messages', {'messages': messages})
            assert results['failed'] == 0, results

    def send_large(self, count):
        send_large(self.node, self.source, count)

    def wait(self, count):
        return self.receiver.wait(count, self.path)

    def requests(self):
        return self.receiver.requests(self.path)

    def show(self):
        return call(self.node, 'GET', self.resource)

    def wait_until_empty(self):
        wait(lambda: not any(self.show()['backlog'].values()), f'the backlog of {self.source} to drain')

    def last_attempt(self, matches=bool):
        return wait(lambda: (last := self.show()['last_attempt']) and matches(last) and last, f'an attempt of {self.source}')


def metric(node, series):
    page = Client(node.admin).call('GET', '/metrics').body.decode()
    return sum(float(line.split()[-1]) for line in page.splitlines() if line.startswith(series))


def request_format(node, receiver):
    hook = Hook(node, receiver, 'format', headers={'Authorization': 'Bearer abc'})
    call(node, 'PUT', hook.source + '/named', bytes(range(256)), {'Content-Type': 'image/png'})
    request, = hook.wait(1)
    checks.check('the body and its type arrive unchanged', (request.body, request.headers['content-type']) ==
                 (bytes(range(256)), 'image/png'), request.headers)
    checks.check('with the subscription\'s headers', request.headers['authorization'] == 'Bearer abc')
    checks.check('and a current signature', request.is_signed_by(hook.secret)
                 and abs(int(request.headers['webhook-timestamp']) - time.time()) < 120)
    checks.check('the subscription shows the status', hook.last_attempt()['status'] == 204)
    rotated = call(node, 'POST', hook.resource + '/~rotate')['secret']

    def signed_by_new_secret():
        count = len(hook.requests())
        call(node, 'PUT', hook.source + '/empty', b'')
        latest = hook.wait(count + 1)[-1]
        return latest.is_signed_by(rotated) and latest
    request = wait(signed_by_new_secret, 'the new secret')
    checks.check('after a rotation both secrets sign', request.is_signed_by(hook.secret) and rotated != hook.secret)
    checks.check('an empty body is delivered', request.body == b'' and request.headers['content-length'] == '0')


def backlog(node, receiver):
    hook = Hook(node, receiver, 'many', paused=True)
    hook.send(600)
    checks.check('a paused subscription collects copies', hook.show()['backlog']['visible'] == 600 and not hook.requests())
    call(node, 'PATCH', hook.resource, {'paused': False})
    hook.wait_until_empty()
    checks.check('and then delivers each once', sorted(json.loads(r.body) for r in hook.requests()) == list(range(600)))
    hook = Hook(node, receiver, 'delayed')
    sent = time.monotonic()
    hook.send(hide=1)
    checks.check('a delayed message is delivered when it is due', hook.wait(1)[0].time - sent > 0.9)


def failures(node, receiver):
    statuses = iter([RETRY_SOON])
    flaky = Hook(node, receiver, 'flaky', lambda _: next(statuses, 200))
    dead = Hook(node, receiver, 'dead', RETRY_SOON, dead_letter='failed', max_attempts=2)
    moved = Hook(node, receiver, 'moved', (307, {'Location': receiver.url('/elsewhere')}), max_attempts=1, max_backlog=10)
    endless = Hook(node, receiver, 'endless', (200, {}, itertools.repeat(b'x' * 4096)))
    for hook in flaky, dead, moved, endless:
        hook.send()
    for hook in flaky, dead, moved, endless:
        hook.wait_until_empty()
    first, second = flaky.requests()
    checks.check('a retry keeps the id', first.id == second.id)
    checks.check('Retry-After does not shorten the back-off', second.time - first.time > 4.9, second.time - first.time)
    letters = wait(lambda: node.client().call('GET', '/v1.0/shop/failed?detail=full').status == 200
                   and call(node, 'GET', 'shop/failed?detail=full'), 'the dead letter')
    checks.check('after the last attempt a message is a dead letter', len(letters) == 1 and len(dead.requests()) == 2, letters)
    checks.check('a redirect is not followed', moved.last_attempt()['status'] == 307 and not receiver.requests('/elsewhere'))
    checks.check('an endless response is cut off', endless.last_attempt()['status'] == 200 and len(endless.requests()) == 1)
    counts = [metric(node, f'burrow_webhook_given_up_total{{action="{action}"}}') for action in ('dead_letter', 'dropped')]
    checks.check('dead letters and dropped messages are counted', counts == [1, 1], counts)
    dead.reply(204)
    call(node, 'POST', 'shop/failed/~redrive', {})
    checks.check('a redrive delivers it with the same id', len({request.id for request in dead.wait(3)}) == 1)


class OnePerSecond:
    """A reply that accepts one request per second."""

    def __init__(self):
        self.lock, self.accepted = threading.Lock(), []

    def __call__(self, request):
        with self.lock:
            if self.accepted and request.time < self.accepted[-1].time + 1:
                return 429, {'Retry-After': '1'}
            self.accepted.append(request)
            return 204


def rate_limit(node, receiver, count=3):
    limit = OnePerSecond()
    hook = Hook(node, receiver, 'limited', limit, max_attempts=1)
    hook.send(count)
    for left in range(count - 1, -1, -1):
        wait(lambda: sum(hook.show()['backlog'].values()) <= left, 'a delivery')
    checks.check('a receiver with a rate limit gets every message', len({r.body for r in limit.accepted}) == count, len(limit.accepted))
    checks.check('and few requests that it must refuse', len(hook.requests()) <= 2 * count + 8, len(hook.requests()))
    checks.check('which are counted', metric(node, 'burrow_webhook_throttled_total') > 0)


def gone(node, receiver):
    hook = Hook(node, receiver, 'gone', 410, max_attempts=1)
    hook.send()
    shown = wait(lambda: (now := hook.show())['paused'] and now['backlog']['visible'] == 1 and now, 'the pause')
    checks.check('410 pauses the subscription and keeps the message', shown['last_attempt']['status'] == 410)
    count = len(hook.requests())
    hook.reply(204)
    call(node, 'PATCH', hook.resource, {'paused': False})
    checks.check('which is delivered after a resume', len({request.id for request in hook.wait(count + 1)}) == 1)


def fifo(node, receiver):
    call(node, 'PATCH', 'shop/fifo/~settings', {'groups': 'fifo'})
    refusals = {b'3': RETRY_SOON}
    hook = Hook(node, receiver, 'fifo', lambda request: refusals.pop(request.body, 204))
    hook.send(20, group='order-17')
    order = [int(request.body) for request in hook.wait(21)]
    checks.check('a group keeps its order across a failure', order == [0, 1, 2, 3, *range(3, 20)], order)


def isolation(node, receiver):
    stuck = [Hook(node, receiver, f'stuck{n}', receiver.hang, account='slow') for n in range(9)]
    for hook in stuck:
        hook.send(20)
    wait(lambda: sum(len(hook.requests()) for hook in stuck) >= 48, 'the account\'s limit')
    checks.check('hanging receivers get fewer than 64 requests of an account, and 8 each',
                 metric(node, 'burrow_webhook_requests_in_flight') < 64 and max(len(hook.requests()) for hook in stuck) <= 8)
    for name, account in ('sibling', 'slow'), ('other', 'bank'):
        healthy = Hook(node, receiver, name, account=account)
        began = time.monotonic()
        healthy.send(100)
        seconds = healthy.wait(100)[-1].time - began
        checks.check(f'a healthy receiver of the account {account} keeps its pace', seconds < latency(1, 14), seconds)


def one_node():
    # A node that used the proxy would send its requests to this path of the receiver.
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER, environment={'http_proxy': receiver.url('')}) as node:
        node.start()
        for case in request_format, backlog, failures, rate_limit, gone, fifo, isolation:
            case(node, receiver)
        checks.check('the proxy in the environment is ignored', not any(path.startswith('http') for path in receiver.by_path))


def refusal_of(node, url):
    response = node.client().call('POST', '/v1.0/shop/refused/~subscriptions', {'url': url})
    return response.json()['detail'] if response.status == 400 else ''


def guard_and_restart():
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as node:
        node.start()
        for port in node.http, node.admin:
            checks.check('the node\'s own listener is refused', 'listener' in refusal_of(node, f'http://127.0.0.1:{port}/'))
        literal = Hook(node, receiver, 'literal')
        by_name = Hook(node, receiver, 'name', host='localhost')
        by_name.send()
        checks.check('a name works if its address is allowed', by_name.wait(1)[0].is_signed_by(by_name.secret))
        by_name.wait_until_empty()
        checks.check('a node with webhooks stops cleanly', node.kill(signal.SIGTERM) == 0, node.log_tail())
        node.arguments = []
        node.start()
        checks.check('by default loopback is refused', 'webhooks.allow' in refusal_of(node, receiver.url('/')))
        for hook in literal, by_name:
            hook.send()
            hook.last_attempt(lambda last: 'webhooks.allow' in (last['error'] or ''))
        checks.check('also for existing subscriptions, by address or name', (len(literal.requests()), len(by_name.requests())) == (0, 1))
        checks.check('the refused connection is counted', metric(node, 'burrow_webhook_requests_total{result="refused"}') >= 1)
        node.kill()
        node.arguments = ALLOW_RECEIVER
        node.start()
        checks.check('after kill -9 delivery resumes without a request', literal.wait(1)[0].is_signed_by(literal.secret))
    done = run(BINARY, 'config', 'show', env={'BURROW_WEBHOOKS_ALLOW': 'public,10.0.0.0/33'})
    checks.check('a wrong webhooks.allow is named', done.returncode != 0 and 'webhooks.allow' in done.stderr, done.stderr)


def https():
    with tempfile.TemporaryDirectory() as scratch:
        for name in 'trusted', 'unknown':
            run(BINARY, 'cert', 'server', '127.0.0.1', '--out', f'{scratch}/{name}', check=True)
        with Receiver(scratch + '/trusted') as trusted, Receiver(scratch + '/unknown') as unknown, \
                Node(arguments=[*ALLOW_RECEIVER, '--webhooks-ca', scratch + '/trusted/http-ca.pem']) as node:
            node.start()
            good, bad = Hook(node, trusted, 'good'), Hook(node, unknown, 'bad')
            good.send()
            bad.send()
            checks.check('HTTPS works with webhooks.ca', good.wait(1)[0].is_signed_by(good.secret))
            error = bad.last_attempt()['error']
            checks.check('an unknown certificate gets no request', 'SSL' in error and not bad.requests(), error)


def zaqar_formats():
    port, = free_ports(1)
    with Receiver() as receiver, Receiver() as relay, \
            Node(arguments=[*ALLOW_RECEIVER, '--zaqar', f'127.0.0.1:{port}', '--webhooks-mail-url', relay.url('/mail')]) as node:
        node.start()
        client, headers = Client(port), {'X-Project-ID': 'shop', 'Client-ID': '3381af92-2b9e-11e3-b191-71861300734c'}
        receiver.replies['/policy'] = 500
        policy = {'retries_with_no_delay': 2, 'minimum_delay_retries': 1, 'minimum_delay': 600, 'maximum_delay': 700}
        receiver.replies['/busy'] = RETRY_SOON
        slow = {'retries_with_no_delay': 0, 'minimum_delay_retries': 1, 'minimum_delay': 600, 'maximum_delay': 700}
        for subscriber, options in [(receiver.url('/plain'), {}), (receiver.url('/policy'), {'_retry_policy': policy}),
                                    (receiver.url('/busy'), {'_retry_policy': slow}),
                                    (receiver.url('/data'), {'post_data': '{"alarm": "$zaqar_message$"}'}),
                                    ('mailto:ops@localhost?subject=Disk%20full', {})]:
            response = client.call('POST', '/v2/queues/fish/subscriptions', {'subscriber': subscriber, 'options': options}, headers)
            assert response.status == 201, response.body
        client.call('POST', '/v2/queues/fish/messages', {'messages': [{'body': {'n': 1}}]}, headers)
        plain, data = (json.loads(receiver.wait(1, path)[0].body) for path in ('/plain', '/data'))
        checks.check('Zaqar\'s notification wraps the body', {**plain, 'ttl': 0} ==
                     {'body': {'n': 1}, 'ttl': 0, 'queue_name': 'fish', 'Message_Type': 'Notification'}, plain)
        checks.check('post_data wraps the notification', data == {'alarm': plain}, data)
        mail = json.loads(relay.wait(1, '/mail')[0].body)
        checks.check('mail goes to the relay', (mail['to'], mail['subject'], json.loads(mail['text'])) ==
                     ('ops@localhost', 'Disk full', plain), mail)
        attempts = receiver.wait(3, '/policy')
        checks.check('_retry_policy sets the delays', len(attempts) == 3 and attempts[2].time - attempts[0].time < latency(1, 14))
        busy = next(one for one in call(node, 'GET', 'shop/fish/~subscriptions') if one['url'].endswith('/busy'))
        hidden = wait(lambda: (left := call(node, 'GET', f'shop/fish@{busy["id"]}?match_hidden=true&detail=full'))
                      and left[0]['hide'] > 30 and left[0]['hide'], 'the delay of the policy')
        checks.check('and Retry-After does not shorten them', hidden > 500 and len(receiver.requests('/busy')) == 1, hidden)


def busy_member(cluster):
    """The member that has a request in flight."""
    return wait(lambda: next((m for m in cluster.members if m.alive() and metric(m, 'burrow_webhook_requests_in_flight')), None),
                'a request in flight')


def three_nodes(ending):
    with Receiver() as receiver, Cluster(3, [*ALLOW_RECEIVER, '--shards', '2']) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        wait(lambda: cluster[0].client().call('DELETE', '/v1.0/shop/none/~subscriptions/' + '0' * 26).status == 404, 'version 5')
        checks.check('another node\'s listener is refused', 'listener' in refusal_of(cluster[0], f'http://127.0.0.1:{cluster[1].http}/'))
        released = threading.Event()
        hook = Hook(cluster[0], receiver, 'orders', lambda _: released.wait() and 204)
        hook.send(100)
        hook.wait(8)
        leader = busy_member(cluster)
        leader.send(ending)
        if ending == signal.SIGKILL:
            leader.kill()
        released.set()
        leader.process.wait(60)
        hook.node = next(m for m in cluster.members if m.alive())
        wait(lambda: len({request.body for request in hook.requests()}) == 100, 'the new leader\'s deliveries')
        checks.check(f'after {ending.name} of the leader every message arrives, signed',
                     all(request.is_signed_by(hook.secret) for request in hook.requests()))
        hook.wait_until_empty()
        checks.check('each with one webhook-id', len({request.id for request in hook.requests()}) == 100)
        if ending == signal.SIGKILL:
            checks.check('and those in flight arrive again', len(hook.requests()) > 100)
        for member in filter(lambda m: m.alive(), cluster.members):
            hook.node = member
            checks.check(f'{member.name} shows the last status', hook.last_attempt()['status'] == 204)


def stopped_leader():
    three_nodes(signal.SIGTERM)


def killed_leader():
    three_nodes(signal.SIGKILL)


def timeouts():
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as node:
        node.start()
        hanging = Hook(node, receiver, 'hanging', receiver.hang)
        failing = Hook(node, receiver, 'failing', 500)
        hanging.send(20)
        failing.send()
        first, second, third = (request.time for request in failing.wait(3)[:3])
        checks.check('the back-off starts at 5 s and doubles', second - first > 4.9 and third - second > 9.9)
        checks.check('a request times out', 'no response within' in hanging.last_attempt()['error'])
        wait(lambda: metric(node, 'burrow_webhook_requests_total{result="timeout"}') >= 9, 'a second timeout')
        checks.check('and then four new messages and one retry are sent at a time', metric(node, 'burrow_webhook_requests_in_flight') <= 5)


def throttling():
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as node:
        node.start()
        recovers = time.monotonic() + 25
        down = [Hook(node, receiver, f'down{seconds}', lambda r, seconds=seconds: 204 if r.time > recovers else (503, {'Retry-After': seconds}),
                     max_attempts=4) for seconds in ('0', '1')]
        dated = Hook(node, receiver, 'dated', lambda _: (429, {'Retry-After': email.utils.formatdate(time.time() + 9, usegmt=True)}))
        huge = Hook(node, receiver, 'huge', (503, {'Retry-After': '9' * 30}))
        for hook in *down, dated, huge:
            hook.send()
        for hook in dated, huge:
            hook.last_attempt()
            hook.send(5)
        rate_limit(node, receiver, 60)
        for hook in down:
            hook.wait_until_empty()
            checks.check(f'{hook.path}: a message outlasts an outage with Retry-After', hook.requests()[-1].time > recovers)
        times = [request.time for request in dated.requests()]
        checks.check('a date holds back the whole subscription', len(times) > 2 and all(b - a > 7 for a, b in zip(times, times[1:])), times)
        checks.check('so does a huge number', len(huge.requests()) == 1, len(huge.requests()))
        huge.reply(204)
        for paused in True, False:
            call(node, 'PATCH', huge.resource, {'paused': paused})
        huge.wait_until_empty()
        checks.check('until the subscription is changed', len(huge.requests()) == 1 + 6, len(huge.requests()))


def large_backlog():
    with Receiver(keeps_bodies=False) as receiver, Node(arguments=[*ALLOW_RECEIVER, '--resources-memory', '512MiB']) as node:
        node.start()
        hooks = [Hook(node, receiver, f'large{n}', source='large', paused=True, max_attempts=1, dead_letter='failed') for n in range(32)]
        hooks[0].send_large(2)
        for hook in hooks:
            call(node, 'PATCH', hook.resource, {'paused': False})
        for hook in hooks:
            hook.wait_until_empty()
        sent = [len(hook.requests()) for hook in hooks]
        checks.check('each large body is sent once', set(sent) == {2}, sent)
        checks.check('and none is a dead letter', stored(node, 'shop/failed') == 0)


def interrupted_claims():
    """The node ends while requests are in flight and further messages are claimed."""
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as killed, Node(arguments=ALLOW_RECEIVER) as stopped:
        cases = []
        for node, ending in (killed, signal.SIGKILL), (stopped, signal.SIGTERM):
            node.start()
            call(node, 'PATCH', f'shop/{ending.name}/~settings', {'groups': 'fifo'})
            once = Hook(node, receiver, ending.name, receiver.hang, max_attempts=1, dead_letter='failed')
            twice = Hook(node, receiver, ending.name + '-twice', receiver.hang, max_attempts=2)
            for hook in once, twice:
                hook.send(8, group='g')
            once.wait(1)
            twice.wait(8)
            node.kill(ending)
            once.reply(204)
            twice.reply(500)
            node.start()
            cases.append((ending.name, once, twice))
        for name, once, twice in cases:
            once.wait_until_empty()
            twice.wait_until_empty()
            order = [int(request.body) for request in once.requests()]
            checks.check(f'{name}: a claim that expires is no attempt', order == [0, *range(8)], order)
            checks.check(f'{name}: and makes no dead letter', stored(once.node, 'shop/failed') == 0)
            checks.check(f'{name}: a message is dropped only after all its failures', len(twice.requests()) == 8 * 3, len(twice.requests()))


def check_memory_during(node, name, count_delivered):
    """Another account inserts until all 64 copies are delivered."""
    client, statuses = node.client(), set()

    def insert():
        statuses.add(client.call('PUT', '/v1.0/bank/other/m', b'x').status)
        return count_delivered()
    for count in range(8, 65, 8):
        wait(lambda: insert() >= count, name)
    peak = process_figure(node, 'status', 'VmHWM') // 1024
    checks.check(f'{name}: a node with 512 MiB stays well below that ({peak} MiB)', peak < 400)
    checks.check(f'{name}: another account is served', statuses <= {201, 204}, statuses)


def large_fanout():
    with Receiver(keeps_bodies=False) as receiver, Node(arguments=[*ALLOW_RECEIVER, '--resources-memory', '512MiB']) as node:
        node.start()
        released = threading.Event()
        hooks = [Hook(node, receiver, f'wide{n}', lambda _: released.wait() and 204, source='wide') for n in range(64)]

        def sent():
            return [request.size for hook in hooks for request in hook.requests()]
        hooks[0].send_large(1)
        wait(sent, 'the first request')
        small, large = Hook(node, receiver, 'small'), Hook(node, receiver, 'large', account='bank')
        small.send()
        large.send_large(1)
        checks.check('large bodies that hang hold back neither small ones nor another account', small.wait(1) and large.wait(1))
        checks.check('their memory is shown', 16 * MIB <= metric(node, 'burrow_webhook_reserved_bytes') < 40 * MIB)
        released.set()
        check_memory_during(node, '64 URLs', lambda: sum(bool(hook.requests()) for hook in hooks))
        checks.check('each gets the whole body', set(sent()) == {16 * MIB})


def large_copies():
    with Node(arguments=['--resources-memory', '512MiB', '--shards-per-account', '64']) as node:
        node.start()
        for n in range(64):
            call(node, 'POST', 'shop/wide/~subscriptions', {'queue': f'copy{n}'})
        send_large(node, 'shop/wide', 1)
        waiting = [f'shop/copy{n}' for n in range(64)]

        def count_arrived():
            waiting[:] = [queue for queue in waiting if not stored(node, queue)]
            return 64 - len(waiting)
        check_memory_during(node, '64 queues', count_arrived)


def library():
    folder = os.path.join(ROOT, 'build/standardwebhooks')
    os.makedirs(folder, exist_ok=True)
    if not os.path.isdir(folder + '/node_modules/standardwebhooks'):
        run('npm', 'install', '--prefix', folder, '--no-audit', '--no-fund', 'standardwebhooks@1.0.0', timeout=240, check=True)
    script = ('const [secret, body, headers] = JSON.parse(process.argv[1]);'
              'console.log(JSON.stringify(new (require("standardwebhooks").Webhook)(secret).verify(body, headers)))')
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as node:
        node.start()
        hook = Hook(node, receiver, 'npm', paused=True)
        rotated = call(node, 'POST', hook.resource + '/~rotate')['secret']
        call(node, 'PUT', hook.source + '/m', '{"name": "Zoë"}'.encode())
        call(node, 'PATCH', hook.resource, {'paused': False})
        request, = hook.wait(1)
        call(node, 'PUT', hook.source + '/text', b'plain text')
        text = hook.wait(2)[1]

    def verify(secret, body, headers=request.headers):
        return run('node', '-e', script, json.dumps([secret, body.decode(), headers]), cwd=folder)
    checks.check('as the manual says, it throws on a body that is not JSON', 'SyntaxError' in verify(rotated, text.body, text.headers).stderr)
    for name, secret in ('old', hook.secret), ('new', rotated):
        done = verify(secret, request.body)
        checks.check(f'standardwebhooks verifies with the {name} secret', done.stdout == '{"name":"Zoë"}\n', done.stderr)
    checks.check('and rejects another body', 'No matching signature' in verify(rotated, b'{}').stderr)


def main():
    quick = [one_node, guard_and_restart, https, zaqar_formats, stopped_leader]
    full = [killed_leader, timeouts, throttling, large_backlog, interrupted_claims, large_fanout, large_copies]
    named = [case for case in quick + full if case.__name__ in sys.argv]
    for case in named or (full if '--full' in sys.argv else [library] if '--library' in sys.argv else quick):
        case()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
