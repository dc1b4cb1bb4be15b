#!/usr/bin/env test/python
"""Webhooks to receivers that are slow, limited or partly broken. Every URL is on a server that this test has started.

usage: webhook_receivers_test.py [--full | CASE...]
  --full  the cases that wait for timeouts, restart a node, or need three nodes or release 0.2.0
"""
import datetime
import json
import os
import select
import signal
import socket
import socketserver
import sys
import tempfile
import threading
import time
import urllib.parse
from pathlib import Path

from support import releases
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Client, Node, latency
from support.cli_run import cli
from support.manual_pages import run
from support.ports import free_ports
from support.waiting import wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver
from webhooks_test import Hook, call, checks, metric, refusal_of, stored


def subscription_command(hook, verb, *flags):
    return cli(hook.node, 'subscription', verb, hook.source, hook.resource.rsplit('/', 1)[1], *flags)


def admin(node, path):
    return Client(node.admin).call('GET', '/admin/v1/' + path).json()


def delivery_stats(hook):
    return call(hook.node, 'GET', f'{hook.source.split("/")[0]}/{hook.show()["delivery_queue"]}/~stats')


def seconds_for_good_message(hook, **fields):
    sent = time.monotonic()
    call(hook.node, 'POST', hook.source + '/~messages', {'messages': [{'body': 'good', **fields}]})
    return wait(lambda: next((r for r in hook.requests() if b'good' in r.body), None), 'the good message').time - sent


def partly_broken(node, receiver):
    for status in 400, 500:
        hook = Hook(node, receiver, f'broken{status}', lambda r, status=status: 204 if b'good' in r.body else status)
        hook.send(300)
        seconds = seconds_for_good_message(hook)
        checks.check(f'a good message passes 300 that get {status}', seconds < latency(2, 20), seconds)
        call(node, 'DELETE', hook.resource)


def failing_and_repaired(node, receiver):
    hook = Hook(node, receiver, 'locked', (401, {}, [b'internal text']), account='locked')
    hook.send(3)
    shown = wait(lambda: len((now := hook.show())['recent_attempts']) >= 3 and now, 'three attempts')
    checks.check('recent attempts have their status, but no body', shown['recent_attempts'][0]['status'] == 401
                 and shown['failing_since'] and 'internal' not in json.dumps(shown), shown)
    checks.check('the CLI lists them', 'status 401' in subscription_command(hook, 'show').stdout)
    wait(lambda: 'with status 401' in cli(node, 'doctor').stdout, 'the finding')
    checks.check('there is an event', any('has been failing' in e['text'] for e in admin(node, 'events')['events']))
    checks.check('and a log line', 'is failing: the receiver responded with status 401' in node.log_tail(100000))
    checks.check('the dashboard can list it', admin(node, 'queues?where=failing&account=locked')['total'] == 1)
    tested = subscription_command(hook, 'test')
    checks.check('a test fails', tested.returncode == 1 and 'status 401' in tested.stdout, tested)
    hook.reply(204)
    tested = subscription_command(hook, 'test')
    sample = next(r for r in hook.requests() if 'webhook-test' in r.headers)
    checks.check('and succeeds after the repair, signed', tested.returncode == 0 and sample.is_signed_by(hook.secret), tested)
    call(node, 'DELETE', hook.resource)


def early_retries(node, receiver):
    repairs = {'retry': lambda hook: subscription_command(hook, 'retry'),
               'resume': lambda hook: [call(node, 'PATCH', hook.resource, {'paused': paused}) for paused in (True, False)],
               'url': lambda hook: call(node, 'PATCH', hook.resource, {'url': receiver.url('/corrected')})}
    for name, repair in repairs.items():
        hook = Hook(node, receiver, 'early-' + name, (503, {'Retry-After': '3000'}))
        hook.send()
        wait(lambda: delivery_stats(hook)['delayed'] == 1, 'the back-off')
        checks.check(f'{name}: a retry counts as claimed', hook.show()['backlog'] == {'visible': 0, 'delayed': 0, 'claimed': 1})
        last = hook.last_attempt()
        pause = datetime.datetime.fromisoformat(last['error'].rpartition(' until ')[2]) - datetime.datetime.fromisoformat(last['time'])
        checks.check(f'{name}: the last attempt says when the pause ends', 2940 < pause.total_seconds() <= 3000, last)
        hook.reply(204)
        repair(hook)
        hook.wait_until_empty()
        last = (receiver.requests('/corrected') if name == 'url' else hook.requests())[-1]
        checks.check(f'{name}: the backlog is sent at once', last.headers['webhook-attempt'] == '2', last.headers)


def backlog_limit(node, receiver):
    kept = Hook(node, receiver, 'kept', paused=True, max_backlog=5, dead_letter='overflow')
    dropped = Hook(node, receiver, 'dropped', paused=True)
    for hook in kept, dropped:
        hook.send(50)
    subscription_command(dropped, 'set', '--max-backlog', '5')
    wait(lambda: stored(node, 'shop/overflow') == 45 and dropped.show()['backlog']['visible'] == 5, 'the limits')
    counts = delivery_stats(dropped)['discarded']
    checks.check('copies beyond the limit are reported', counts['dropped'] == 45, counts)
    call(node, 'PATCH', kept.resource, {'paused': False})
    checks.check('the newest stay', sorted(int(r.body) for r in kept.wait(5)) == list(range(45, 50)))


def backlog_limit_in_flight(node, receiver):
    released = threading.Event()
    hook = Hook(node, receiver, 'busy', lambda _: released.wait(120) * 0 + 204, max_backlog=2, concurrency=2, timeout=120)
    hook.send(2)
    hook.wait(2)
    hook.send(3)
    released.set()
    hook.wait_until_empty()
    counts = len(hook.requests()), delivery_stats(hook)['discarded']['dropped']
    checks.check('a copy is delivered or dropped, but not both', counts == (4, 1), counts)


def redrive_to_full_backlog(node, receiver):
    """The six dead-letter queues lie on several shards, so that both local and remote moves occur."""
    for n in range(6):
        dead = f'refill/dead{n}'
        hook = Hook(node, receiver, f'refill{n}', account='refill', source='refill', paused=True, max_backlog=3, dead_letter=f'dead{n}')
        hook.send(5)
        wait(lambda: stored(node, dead) == 2, 'the dead letters')
        kept = [message['id'] for message in call(node, 'GET', f'refill/{hook.show()["delivery_queue"]}?detail=all')]
        done = cli(node, 'queue', 'redrive', dead, '--wait', *(['--to', hook.show()['delivery_queue']] if n % 2 else []))
        checks.check('a redrive to a full backlog fails', done.returncode == 1 and 'max_backlog' in done.stderr, done)
        call(node, 'PATCH', hook.resource, {'max_backlog': 5})
        cli(node, 'queue', 'redrive', dead, '--wait').check_returncode()
        after = [message['id'] for message in call(node, 'GET', f'refill/{hook.show()["delivery_queue"]}?detail=all')]
        checks.check('and has displaced nothing', after[:3] == kept and len(after) == 5, after)
        call(node, 'DELETE', hook.resource)


def moved_receiver(node, receiver):
    for name, fields in ('moved', {}), ('held', {'paused': True}):
        hook = Hook(node, receiver, name, 410)
        hook.send()
        wait(lambda: hook.show()['paused'], 'the pause')
        checks.check('other changes keep the pause of a 410', call(node, 'PATCH', hook.resource, {'headers': {'A': 'b'}})['paused'])
        shown = call(node, 'PATCH', hook.resource, {'url': receiver.url(f'/{name}-here'), **fields})
        checks.check(f'{name}: a new URL ends it, unless the request asks for a pause', shown['paused'] == bool(fields), shown)
    receiver.wait(1, '/moved-here')
    checks.check('a new URL does not end the pause of a user', call(node, 'PATCH', hook.resource, {'url': receiver.url('/other')})['paused'])


def newest_after_failure(node, receiver):
    for name, fields in ('single', {'concurrency': 1}), ('metered', {'rate': 20}):
        hook = Hook(node, receiver, name, lambda r: 204 if b'good' in r.body else 400, paused=True, **fields)
        hook.send(100)
        call(node, 'POST', hook.source + '/~messages', {'messages': [{'body': 'good'}]})
        call(node, 'PATCH', hook.resource, {'paused': False})
        wait(lambda: any(b'good' in r.body for r in hook.requests()), 'the good message')
        position = [b'good' in r.body for r in hook.requests()].index(True)
        checks.check(f'{name}: the newest message does not wait for 100 that fail', position < 50, position)
        call(node, 'DELETE', hook.resource)


def between_failures(node, receiver, status=404):
    hook = Hook(node, receiver, f'between{status}', lambda r: 204 if b'good' in r.body else status, paused=True)
    hook.send(300)
    call(node, 'POST', hook.source + '/~messages', {'messages': [{'body': 'good'}]})
    hook.send(300)
    began = time.monotonic()
    call(node, 'PATCH', hook.resource, {'paused': False})
    seconds = wait(lambda: next((r for r in hook.requests() if b'good' in r.body), None), 'the good message').time - began
    checks.check(f'a good message between 600 that get {status} is tried', seconds < latency(25, 55), seconds)
    call(node, 'DELETE', hook.resource)


def redrive_from_source(node, receiver):
    hook = Hook(node, receiver, 'origin', 500, max_attempts=1, dead_letter='origin-dead')
    Hook(node, receiver, 'unrelated', source='origin', dead_letter='other-dead')
    hook.send()
    wait(lambda: stored(node, 'shop/origin-dead') == 1, 'the dead letter')
    delivery = call(node, 'PATCH', hook.resource, {'paused': True})['delivery_queue']
    for flag in '--dry-run', '--wait':
        done = cli(node, 'queue', 'redrive', 'shop/origin-dead', '--from', 'origin', flag)
        checks.check(f'{flag}: --from SOURCE names the delivery queue that it leaves out',
                     done.returncode == 0 and f'--from {delivery}' in done.stderr and done.stderr.count('origin@') == 1, done)
    done = cli(node, 'queue', 'redrive', 'shop/origin-dead', '--from', delivery, '--wait')
    checks.check('which selects the dead letter', '1 moved' in done.stdout and not done.stderr, done)


def command_mistakes(node, _receiver):
    done = cli(node, 'subscription', 'create', 'shop/idle', '--queue', 'b', '--rate-period', '1m')
    checks.check('a period needs a rate', done.returncode == 2 and 'needs --rate' in done.stderr, done)
    call(node, 'POST', 'shop/idle/~subscriptions', {'queue': 'unused'})
    done = cli(node, 'subscription', 'resume', 'shop/idle', '--all')
    checks.check('resume --all says why it did nothing', 'no subscription is paused' in done.stderr, done)
    result, = call(node, 'POST', 'shop/idle/~messages', {'messages': [{'body': 1, 'meta': {'a': 'b\r\nC: d'}}]})['results']
    checks.check('a line break in metadata is named', 'line break' in result['problem']['detail'], result)


def follows_settings(node, receiver):
    hook = Hook(node, receiver, 'follows', paused=True)
    delivery = 'shop/' + hook.show()['delivery_queue']
    call(node, 'PATCH', delivery + '/~settings', {'default_ttl': 86400})
    hook.send(20, group='g')
    call(node, 'PATCH', delivery + '/~settings', {'default_ttl': 30 * 86400})
    ttl = call(node, 'GET', delivery + '?detail=full')[0]['ttl']
    checks.check('a raised ttl keeps the waiting copies', ttl > 29 * 86400, ttl)
    call(node, 'PATCH', hook.source + '/~settings', {'groups': 'fifo'})
    checks.check('the subscription shows the order of its source', call(node, 'PATCH', hook.resource, {'paused': False})['ordered'])
    checks.check('and follows it', [int(r.body) for r in hook.wait(20)] == list(range(20)))


def dead_letter_hook(node, receiver):
    created = cli(node, 'subscription', 'create', 'shop/lost', '--queue', 'unused')
    checks.check('the CLI says what is not copied', 'not dead letters' in created.stdout, created)
    alarm = Hook(node, receiver, 'alarm', source='lost', copy_arrivals=True)
    hook = Hook(node, receiver, 'losing', 500, max_attempts=1, dead_letter='lost')
    hook.send()
    checks.check('a dead letter calls a webhook', alarm.wait(1)[0].headers['webhook-dead-letter'] == 'max_claims')
    letter, = call(node, 'GET', 'shop/lost?detail=full')
    checks.check('and carries its last error', '500' in letter['last_error']['text'], letter)
    call(node, 'POST', 'shop/a/~subscriptions', {'queue': 'b', 'copy_arrivals': True})
    for method, path, body in [('POST', 'b/~subscriptions', {'queue': 'a', 'copy_arrivals': True}),
                               ('POST', 'b/~subscriptions', {'url': receiver.url('/b'), 'dead_letter': 'a', 'copy_arrivals': True}),
                               ('PATCH', 'b/~settings', {'dead_letter': {'queue': 'a', 'max_claims': 1}})]:
        response = node.client().call(method, '/v1.0/shop/' + path, body)
        checks.check(f'a loop is refused: {body}', b'b -> a -> b' in response.body, response.body)


def limits(node, receiver):
    hook = Hook(node, receiver, 'wide', receiver.hang, account='wide', concurrency=20, timeout=1, max_attempts=1)
    hook.send(20)
    checks.check('the timeout applies', 'within 1000 ms' in hook.last_attempt()['error'])
    together = threading.Barrier(20)
    hook = Hook(node, receiver, 'together', lambda _: together.wait(60) * 0 + 204, concurrency=20, timeout=90)
    hook.send(20)
    hook.wait_until_empty()
    checks.check('20 requests can be in flight', len(hook.requests()) == 20)
    hook = Hook(node, receiver, 'rate', rate=20)
    began = time.monotonic()
    hook.send(22)
    checks.check('the rate applies', hook.wait(22)[-1].time - began > 0.95)
    for body in {'concurrency': 257}, {'timeout': 0}, {'rate': -1}, {'max_backlog': '5'}, {'copy_arrivals': 1}:
        response = node.client().call('PATCH', '/v1.0/' + hook.resource, body)
        checks.check(f'{body} is refused', response.status == 400 and response.json()['parameter'] in body, response.body)


def definitions(node, receiver):
    hook = Hook(node, receiver, 'defined', account='defined', concurrency=3, rate=7, headers={'Authorization': 'x'})
    exported = json.loads(cli(node, 'export').stdout)
    item, = (one for one in exported['subscriptions'] if one['source'] == hook.source)
    checks.check('an export has the fields that are set', (item['concurrency'], item['rate'], 'timeout' in item) == (3, 7, False), item)
    del item['rate']
    wanted = {'burrow_definitions': 1, 'subscriptions': [{**item, 'timeout': '1m'}]}
    done, shown = cli(node, 'apply', '-f', '-', '--yes', stdin=json.dumps(wanted)), hook.show()
    checks.check('apply changes them', (shown['rate'], shown['timeout'], shown['headers']) == (0, 60, {'Authorization': 'x'}), done)


def message_headers(node, receiver, sqs_port):
    hook = Hook(node, receiver, 'described', source='described', send_attributes=True)
    plain = Hook(node, receiver, 'plain', source='described')
    call(node, 'POST', hook.source + '/~messages', {'messages': [{'id': 'é 1', 'body': 1, 'group': 'a b', 'meta': {'color': 'r&d'}}]})
    headers = hook.wait(1)[0].headers
    checks.check('a request describes its message', [headers['webhook-' + name] for name in ('source', 'original-id', 'attempt', 'group', 'metadata')]
                 == ['described', '%C3%A9%201', '1', 'a%20b', 'color=r%26d'], headers)
    checks.check('attributes are sent only on request', 'webhook-metadata' not in plain.wait(1)[0].headers)
    call(node, 'PATCH', hook.source + '/~settings', {'default_ttl': 600})
    attributes = {'Note': {'DataType': 'String', 'StringValue': 'a\r\nX-Other: 1'}, 'Price': {'DataType': 'Number', 'StringValue': '9.5'},
                  'Large': {'DataType': 'String', 'StringValue': 'x' * 20000}}
    request = {'QueueUrl': 'described', 'MessageBody': 'x', 'MessageAttributes': attributes}
    sent = Client(sqs_port).call('POST', '/', json.dumps(request), {'X-Amz-Target': 'AmazonSQS.SendMessage',
                                                                    'Content-Type': 'application/x-amz-json-1.0'})
    assert sent.status == 200, sent.body
    headers = hook.wait(2)[1].headers
    checks.check('SQS attributes arrive as text', dict(urllib.parse.parse_qsl(headers['webhook-metadata'])) ==
                 {'Note': 'a\r\nX-Other: 1', 'Price': '9.5'} and 'x-other' not in headers, headers)
    checks.check('with their types and omissions', (headers['webhook-metadata-types'], headers['webhook-omitted']) == ('Price=Number', 'Large'))


def one_node():
    port, = free_ports(1)
    with Receiver() as receiver, Node(arguments=[*ALLOW_RECEIVER, '--sqs', f'127.0.0.1:{port}', '--sqs-account', 'shop']) as node:
        node.start()
        for case in partly_broken, failing_and_repaired, early_retries, backlog_limit, follows_settings, dead_letter_hook, limits, definitions:
            case(node, receiver)
        for case in backlog_limit_in_flight, redrive_to_full_backlog, moved_receiver, newest_after_failure, command_mistakes:
            case(node, receiver)
        between_failures(node, receiver)
        redrive_from_source(node, receiver)
        message_headers(node, receiver, port)


class Tunnel(socketserver.StreamRequestHandler):
    """A proxy for CONNECT. Whatever the request names, it connects to the test's receiver."""
    rbufsize = 0

    def handle(self):
        self.server.requests.append(self.rfile.readline().decode())
        while self.rfile.readline().strip():
            pass
        with socket.create_connection(('127.0.0.1', self.server.receiver_port)) as upstream:
            self.wfile.write(b'HTTP/1.1 200 OK\r\n\r\n')
            other = {self.connection: upstream, upstream: self.connection}
            while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                other[ready].sendall(data)


def proxy_and_ca():
    port, = free_ports(1)
    with tempfile.TemporaryDirectory() as scratch, socketserver.ThreadingTCPServer(('127.0.0.1', port), Tunnel) as proxy:
        for name in 'first', 'second':
            run(BINARY, 'cert', 'server', '127.0.0.1', '--out', f'{scratch}/{name}', check=True)
        bundle = Path(scratch, 'first/http-ca.pem')
        arguments = [*ALLOW_RECEIVER, '--webhooks-ca', str(bundle), '--webhooks-proxy', f'http://127.0.0.1:{port}']
        with Receiver(scratch + '/second') as receiver, Node(arguments=arguments, environment={'no_proxy': '*'}) as node:
            proxy.daemon_threads, proxy.requests, proxy.receiver_port = True, [], receiver.port
            threading.Thread(target=proxy.serve_forever, args=(0.05,), daemon=True).start()
            node.start()
            hook, original = Hook(node, receiver, 'proxied'), bundle.read_text()

            def test():
                return call(node, 'POST', hook.resource + '/~test')
            checks.check('an unknown CA is refused through the proxy', 'SSL' in test()['error'])
            checks.check('which got a CONNECT', proxy.requests[0].startswith(f'CONNECT 127.0.0.1:{receiver.port} '), proxy.requests)
            for text, status in (original + Path(scratch, 'second/http-ca.pem').read_text(), 204), (original, None):
                bundle.write_text(text)
                node.process.send_signal(signal.SIGHUP)
                checks.check(f'after SIGHUP the new CAs apply: {status}', wait(lambda: test()['status'] == status, 'the reload'))
            for host in '127.0.0.1', 'localhost':
                checks.check(f'the guard still judges {host}', 'listener' in refusal_of(node, f'http://{host}:{node.admin}/'))
            proxy.shutdown()
    done = run(BINARY, 'config', 'show', env={'BURROW_WEBHOOKS_PROXY': 'proxy:3128'})
    checks.check('a wrong webhooks.proxy is named', done.returncode != 0 and 'webhooks.proxy' in done.stderr, done.stderr)


def damaged_ca():
    with tempfile.TemporaryDirectory() as scratch:
        run(BINARY, 'cert', 'server', '127.0.0.1', '--out', scratch, check=True)
        bundle = Path(scratch, 'http-ca.pem')
        valid = bundle.read_text()
        bundle.write_text('junk')
        with Receiver(scratch) as receiver, Node(arguments=[*ALLOW_RECEIVER, '--webhooks-ca', str(bundle)]) as node:
            node.start()
            hook = Hook(node, receiver, 'trusted', (204, {'Connection': 'close'}))

            def test():
                return call(node, 'POST', hook.resource + '/~test')
            error = test()['error']
            checks.check('a tenant does not see the path of the CAs', 'trusted CAs' in error and scratch not in error, error)
            checks.check('the operator does', f'{bundle} contains no PEM certificate' in node.log_tail(100000))
            bundle.write_text(valid)
            node.process.send_signal(signal.SIGHUP)
            wait(lambda: test()['status'] == 204, 'the reload')
            damages = {'empty': lambda: bundle.write_text(''), 'cut off': lambda: bundle.write_text(valid + valid[:200]), 'missing': bundle.unlink}
            for count, (name, damage) in enumerate(damages.items(), 1):
                damage()
                node.process.send_signal(signal.SIGHUP)
                wait(lambda: test() and node.log_tail(100000).count('the previous ones stay in use') >= count, 'the log line')
                checks.check(f'the previous CAs stay in use if the file is {name}', test()['status'] == 204)


def plain_proxy():
    """A receiver stands in for the proxy, which gets the whole URL as the path of the request."""
    with Receiver() as receiver, Receiver() as proxy, Node(arguments=[*ALLOW_RECEIVER, '--webhooks-proxy', proxy.url('')]) as node:
        node.start()
        hook = Hook(node, receiver, 'plain')
        hook.send()
        checks.check('http:// goes to the proxy', proxy.wait(1, receiver.url('/plain'))[0].is_signed_by(hook.secret) and not hook.requests())


def account_owner():
    with Receiver() as receiver, Node(arguments=[*ALLOW_RECEIVER, '--auth', 'keys', '--http-dashboard', 'true']) as node:
        node.start()
        cli(node, 'tenant', 'create', 'shop').check_returncode()
        owner, consumer = (Client(node.http, token=json.loads(cli(node, 'key', 'create', 'shop', '--role', role, '--output', 'json').stdout)['token'])
                           for role in ('owner', 'consumer'))
        receiver.replies['/locked'] = 401
        created = owner.call('POST', '/v1.0/shop/locked/~subscriptions', {'url': receiver.url('/locked')}).json()
        resource = '/v1.0/shop/locked/~subscriptions/' + created['id']
        owner.call('POST', '/v1.0/shop/locked/~messages', {'messages': [{'body': 1}] * 3})
        failing = wait(lambda: owner.call('GET', '/admin/v1/queues?where=failing').json()['queues'], 'the failing subscription')
        checks.check('the operator gets an event', 'has been failing' in cli(node, 'events').stdout)
        checks.check('the owner sees the failing subscription', 'status 401' in failing[0]['notes'][0], failing)
        checks.check('a consumer can neither test nor retry', {consumer.call('POST', f'{resource}/~{verb}').status for verb in ('test', 'retry')} == {403})
        cli(node, 'tenant', 'set', 'shop', '--requests', '1').check_returncode()
        checks.check("tests obey the account's rate", wait(lambda: owner.call('POST', resource + '/~test').status == 429, 'the limit'))
    with Receiver() as receiver, Node() as node:
        node.start()
        hook = Hook(node, receiver, 'guarded', host='localhost')
        checks.check('and the address guard', 'webhooks.allow' in call(node, 'POST', hook.resource + '/~test')['error'] and not hook.requests())


def sealed_headers():
    token, (port,) = 'Bearer ' + os.urandom(16).hex(), free_ports(1)
    with tempfile.TemporaryDirectory() as scratch, Receiver() as receiver:
        keys = Path(scratch, 'secret-keys')
        run(BINARY, 'cert', 'secrets', '--out', scratch, check=True)
        with Node(arguments=[*ALLOW_RECEIVER, '--secret-key-file', str(keys), '--zaqar', f'127.0.0.1:{port}']) as node:
            node.start()
            hook = Hook(node, receiver, 'sealed', headers={'Authorization': token})
            rotated = call(node, 'POST', hook.resource + '/~rotate')['secret']
            zaqar = {'X-Project-ID': 'shop', 'Client-ID': '3381af92-2b9e-11e3-b191-71861300734c'}
            options = {'post_headers': {'Authorization': token}}
            Client(port).call('POST', '/v2/queues/fish/subscriptions', {'subscriber': receiver.url('/fish'), 'options': options}, zaqar)
            shown, = Client(port).call('GET', '/v2/queues/fish/subscriptions', None, zaqar).json()['subscriptions']
            checks.check('Zaqar shows its headers', shown['options'] == options, shown)
            checks.check('a backup is created', cli(node, 'backup', 'create', scratch + '/backup').returncode == 0)
            node.kill()
            files = [path for folder in (node.data, scratch) for path in Path(folder).rglob('*') if path.is_file()]
            checks.check('no file has the value of a header', not any(token.encode() in path.read_bytes() for path in files))
            run(BINARY, 'cert', 'secrets', '--out', scratch, check=True)
            node.start()
            counts = [cli(node, 'key', 'reseal').stdout.split()[0] for _ in range(2)]
            checks.check('reseal covers all secrets and headers, once', counts == ['5', '0'], counts)
            node.kill()
            keys.write_text(keys.read_text().splitlines()[-1] + '\n')
            node.start()
            hook.send()
            request, = hook.wait(1)
            checks.check('the webhook works without the old key', request.headers['authorization'] == token
                         and request.is_signed_by(rotated) and request.is_signed_by(hook.secret))


def hanging_messages():
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as node:
        node.start()
        call(node, 'PATCH', 'shop/ordered/~settings', {'groups': 'fifo'})
        for name, limit in ('unordered', 3), ('ordered', 10):
            hook = Hook(node, receiver, name, lambda r: 204 if b'good' in r.body else receiver.hang(r), timeout=1)
            for n in range(20):
                hook.send(group=str(n))
            seconds = seconds_for_good_message(hook, group='good')
            checks.check(f'{name}: a good message passes 20 that time out', seconds < latency(limit, 50), seconds)


def other_failures():
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as node:
        node.start()
        for status in 400, 403, 500:
            between_failures(node, receiver, status)


def retries_compete():
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as node:
        node.start()
        paced = Hook(node, receiver, 'paced', lambda r: 204 if b'good' in r.body else 400)
        old = Hook(node, receiver, 'old', 400, timeout=1)
        for hook in paced, old:
            hook.send(500)
            wait(lambda: len({r.id for r in hook.requests()}) == 500 and delivery_stats(hook)['claimed'] == 0, 'the first attempts')
            call(node, 'PATCH', hook.resource, {'paused': True})
        call(node, 'PATCH', paced.resource, {'paused': False, 'rate': 4})
        paced.wait(len(paced.requests()) + 3)
        seconds = seconds_for_good_message(paced)
        checks.check('retries do not use up the rate', seconds < latency(2, 30), seconds)
        call(node, 'DELETE', paced.resource)
        node.kill()
        node.start()
        old.reply(lambda r: 204 if b'good' in r.body else receiver.hang(r))
        before = len(old.requests())
        call(node, 'PATCH', old.resource, {'paused': False})
        for n in range(5):
            call(node, 'POST', old.source + '/~messages', {'messages': [{'body': 'good'}] * 20})
            wait(lambda: sum(b'good' in r.body for r in old.requests()) >= 20 * (n + 1), 'the good messages')
        retried = len(old.requests()) - before - 100
        checks.check('after kill -9, new messages pass 500 retries that time out', retried < 250, retried)


def from_old_release():
    """0.2.0 stored headers in clear, and kept a copy claimed until its retry."""
    with Receiver() as receiver, Cluster(1, [*ALLOW_RECEIVER, '--shards', '4']) as cluster:
        node = cluster[0]
        node.program = releases.program('0.2.0', [])
        cluster.grow()
        hook = Hook(node, receiver, 'released', (503, {'Retry-After': '3000'}), headers={'Authorization': 'x'})
        hook.send()
        hook.last_attempt()
        call(node, 'PATCH', hook.source + '/~settings', {'groups': 'fifo'})
        node.kill()
        node.program = BINARY
        cluster.grow()
        resealed = cli(node, 'key', 'reseal')
        checks.check('reseal encrypts the older headers', resealed.stdout.split()[0] == '1', resealed)
        hook.reply(204)
        call(node, 'PATCH', hook.resource, {'concurrency': 9})
        call(node, 'POST', hook.resource + '/~retry')
        hook.wait_until_empty()
        checks.equal('an older retry is sent at once', hook.requests()[-1].headers['authorization'], 'x')
        checks.check('a subscription follows an earlier change of its source', hook.show()['ordered'])


def restored(node, receiver):
    fields = {'concurrency': 3, 'timeout': 7, 'rate': 50, 'rate_period': 2, 'max_backlog': 5, 'copy_arrivals': True,
              'send_attributes': True, 'headers': {'Authorization': 'x'}}
    with tempfile.TemporaryDirectory() as scratch:
        hook = Hook(node, receiver, 'saved', account='saved', paused=True, **fields)
        call(node, 'PUT', hook.source + '/first', b'x')
        cli(node, 'backup', 'create', scratch + '/backup').check_returncode()
        done = cli(node, 'restore', '--from', scratch + '/backup', '--tenant', 'saved', '--as', 'copy')
        assert done.returncode == 0, done
        shown, = call(node, 'GET', 'copy/saved/~subscriptions')
        checks.check('a restored subscription has its fields', {name: shown[name] for name in fields} == fields, shown)
        call(node, 'PATCH', 'copy/saved/~subscriptions/' + shown['id'], {'paused': False})
        checks.check('and its copies name their original', hook.wait(1)[0].headers['webhook-original-id'] == 'first')


def down_for_all():
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as node:
        node.start()
        down, gone = Hook(node, receiver, 'down', 503), Hook(node, receiver, 'gone', 410)
        down.send(500)
        gone.send()
        requests = down.wait(60)
        checks.check('a receiver that fails for all is slowed down', requests[59].time - requests[0].time > 2)
        for state in 'failing', 'gone':
            wait(lambda: f'state="{state}"' in Client(node.admin).call('GET', '/metrics').body.decode(), f'the metric for {state}')
        checks.check('the metric has the duration', metric(node, 'burrow_subscription_failing_seconds') > 2)
        wait(lambda: 'responded with 410' in cli(node, 'doctor').stdout, 'the finding for 410')


def three_nodes():
    with Receiver() as receiver, Cluster(3, [*ALLOW_RECEIVER, '--shards', '4']) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        wait(lambda: cluster[0].client().call('POST', '/v1.0/shop/probe/~subscriptions', {'queue': 'b', 'max_backlog': 1}).status == 201,
             'version 6')
        for case in (early_retries, backlog_limit, backlog_limit_in_flight, redrive_to_full_backlog, moved_receiver, dead_letter_hook,
                     follows_settings, limits, restored):
            case(cluster[0], receiver)
        hook = Hook(cluster[0], receiver, 'shared', 401, headers={'Authorization': 'x'})
        hook.send(3)
        wait(lambda: len(hook.show()['recent_attempts']) >= 3, 'three attempts')
        cluster[0].kill()
        for member in cluster.members[1:]:
            hook.node = member
            wait(lambda: member.client().call('GET', '/v1.0/' + hook.resource).status == 200, 'a leader')
            checks.check(f'{member.name} has the attempts after kill -9', len(hook.show()['recent_attempts']) >= 3)
            checks.check('and can test', call(member, 'POST', hook.resource + '/~test')['status'] == 401)
            wait(lambda: admin(member, 'queues?where=failing&text=shared')['total'] == 1, 'the failing subscription')
            report = wait(lambda: 'the node is down' in (text := cli(member, 'doctor').stdout) and text, 'the finding for the node')
            checks.check('doctor names it although a node is down', 'shop/shared' in report, report)


def moved_name():
    """The node has its own /etc/hosts, in a mount namespace."""
    with tempfile.NamedTemporaryFile() as hosts, Receiver() as old, Receiver(host='127.0.0.2', port=old.port) as new:
        Path(hosts.name).write_text('127.0.0.1 receiver.test\n')
        with_hosts = ['unshare', '--map-root-user', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', hosts.name]
        with Node(arguments=['--webhooks-allow', '127.0.0.0/30'], by=with_hosts) as node:
            node.start()
            hook = Hook(node, old, 'moved', lambda _: time.sleep(1) or 204, host='receiver.test')
            for sent in range(1, 130):
                hook.send()
                hook.wait_until_empty()
                Path(hosts.name).write_text('127.0.0.2 receiver.test\n')
                if new.requests(hook.path):
                    break
            checks.check('steady deliveries follow a name to its new address', new.requests(hook.path))
            checks.equal('and none is interrupted', len(old.requests(hook.path) + new.requests(hook.path)), sent)


def main():
    quick = [one_node, proxy_and_ca, damaged_ca]
    full = [plain_proxy, account_owner, sealed_headers, hanging_messages, other_failures, retries_compete, from_old_release,
            down_for_all, moved_name, three_nodes]
    named = [case for case in quick + full if case.__name__ in sys.argv]
    for case in named or (full if '--full' in sys.argv else quick):
        case()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
