#!/usr/bin/env test/python
"""A key that is revoked between a request's headers and its body no longer counts, on any listener and in any form;
a rotated key gets a lifetime of its own. usage: key_lifetime_test.py"""
import base64
import datetime
import http.client
import json
import socket
import ssl
import sys

from support.burrow_node import Answer, Checks, Client, Node, operator_token
from support.cli_run import burrow
from support.ports import free_ports
from support.waiting import wait
from conformance.sqs.signed import World

checks = Checks()
JSON = {'Content-Type': 'application/json'}
DAY = 86400


class Pending:
    """A request whose headers the node has accepted, as its 100 Continue shows, and whose body is still to be sent."""

    def __init__(self, port, method, path, headers, body='{}', context=None):
        self.socket = socket.create_connection(('127.0.0.1', port), 60)
        if context:
            self.socket = context.wrap_socket(self.socket, server_hostname='127.0.0.1')
        self.body = body.encode()
        length = {} if 'Transfer-Encoding' in headers else {'Content-Length': len(self.body)}
        fields = {'Host': f'127.0.0.1:{port}', **JSON, **headers, **length, 'Expect': '100-continue'}
        self.socket.sendall((f'{method} {path} HTTP/1.1\r\n' + ''.join(f'{k}: {v}\r\n' for k, v in fields.items())
                             + '\r\n').encode())
        interim = self.socket.recv(4096)
        if not interim.startswith(b'HTTP/1.1 100'):
            raise RuntimeError(f'{method} {path}: {interim!r}')

    def finish(self):
        with self.socket:
            self.socket.sendall(self.body)
            response = http.client.HTTPResponse(self.socket)
            response.begin()
            return Answer(response)


def admin(w, path, **command):
    client = Client(w.node.admin, token=operator_token(w.node.data))
    answer = client.call('POST' if command else 'GET', '/admin/v1/' + path, command or None)
    if answer.status != 200:
        raise RuntimeError(f'{path} {command}: {answer.status} {answer.body!r}')
    return answer.json()


def bearer(key):
    return {'Authorization': 'Bearer ' + key['token']}


def cookie(port, key):
    answer = Client(port).call('POST', '/admin/v1/session', {}, bearer(key))
    return {'Cookie': answer.headers['set-cookie'].partition(';')[0]}


def requests_of(w, tenant, key, context):
    """Every kind of credential on the public listeners; those that write name the queue `late`."""
    port, queue = w.node.http, f'/v1.0/{tenant}/late'
    return {
        'bearer': Pending(port, 'PUT', queue + '/a', bearer(key)),
        'empty chunked body': Pending(port, 'PUT', queue + '/b', {**bearer(key), 'Transfer-Encoding': 'chunked'},
                                      '0\r\n\r\n'),
        'cookie': Pending(port, 'PUT', queue + '/c', cookie(port, key)),
        'certificate': Pending(w.node.https, 'PUT', queue + '/d', {}, context=context),
        'dashboard': Pending(port, 'GET', '/admin/v1/accounts', bearer(key)),
        'dashboard with a cookie': Pending(port, 'GET', '/admin/v1/queues', cookie(port, key)),
        'signature': Pending(w.port, 'POST', '/', *w.signed(key, 'CreateQueue', {'QueueName': 'late'}))}


def tenant_keys(w, at):
    def each_key(**command):
        return lambda tenant, keys: [admin(w, 'keys', id=key['id'], **command) for key in keys]

    def of_tenant(action):
        return lambda tenant, keys: admin(w, 'tenants', action=action, tenant=tenant)

    changes = {'unchanged': lambda tenant, keys: None, 'deleted': each_key(action='delete'),
               'disabled': each_key(action='disable'), 'suspended': of_tenant('suspend'),
               'removed': of_tenant('delete')}
    burrow('cert', 'client', *changes, '--out', at).check_returncode()
    for tenant, change in changes.items():
        admin(w, 'tenants', action='create', tenant=tenant)
        keys = [admin(w, 'keys', action='create', tenant=tenant, role='owner', **more)
                for more in ({}, {'certificate': 'CN=' + tenant})]
        context = ssl.create_default_context(cafile=at + '/http-ca.pem')
        context.load_cert_chain(f'{at}/{tenant}.pem', f'{at}/{tenant}.key')
        pending = requests_of(w, tenant, keys[0], context)
        change(tenant, keys)
        if tenant == 'removed':
            wait(lambda: 'removed' not in [one['tenant'] for one in admin(w, 'tenants')['tenants']], 'the removal')
        answers = {name: one.finish() for name, one in pending.items()}
        statuses = {name: one.status for name, one in answers.items()}
        wanted = (200, 201) if tenant == 'unchanged' else (401, 403)
        checks.check(f'{tenant}: all {len(pending)} requests get one of {wanted}',
                     all(status in wanted for status in statuses.values()), statuses)
        checks.check(f'{tenant}: no response names another account', all(b'bank' not in a.body for a in answers.values()))
    stored = [one['account'] for one in admin(w, 'usage')['accounts']]
    checks.check('only the unchanged keys stored anything', stored == ['unchanged'], stored)


def operator_keys(w):
    command = json.dumps({'action': 'create', 'role': 'operator', 'label': 'left behind'})
    for action in ('delete', 'disable', 'rotate'):  # without an overlap, rotate lets the old key expire at once
        key = admin(w, 'keys', action='create', role='operator')
        pending = [Pending(w.node.admin, 'POST', '/admin/v1/keys', headers, command)
                   for headers in (bearer(key), cookie(w.node.admin, key))]
        admin(w, 'keys', action=action, id=key['id'])
        statuses = [one.finish().status for one in pending]
        checks.check(f'after {action}, an operator key creates no other', statuses == [401, 401], statuses)
    checks.check('and no such key exists', 'left behind' not in [key['label'] for key in admin(w, 'keys')['keys']])


def narrowed(w):
    """A key is deleted and imported again with the same secret, for fewer queues."""
    key = {'id': 'deployment0000000001', 'secret': 's' * 40}
    admin(w, 'keys', action='import', tenant='shop', role='owner', **key)
    w.ask(key, 'CreateQueue', QueueName='wages')
    basic = {'Authorization': 'Basic ' + base64.b64encode(f'{key["id"]}:{key["secret"]}'.encode()).decode()}
    put = Pending(w.node.http, 'PUT', '/v1.0/shop/wages/a', basic)
    lists = [Pending(w.node.http, 'GET', '/v1.0/shop?include_empty=true', basic),
             Pending(w.port, 'POST', '/', *w.signed(key, 'ListQueues', {}))]
    admin(w, 'keys', action='delete', id=key['id'])
    admin(w, 'keys', action='import', tenant='shop', role='owner', queues=['orders*'], **key)
    checks.check('a narrowed key cannot write outside its new patterns', put.finish().status == 403)
    got = [(a.status, a.body) for a in (one.finish() for one in lists)]
    checks.check('nor list what is outside them', all(s in (200, 204, 404) and b'wages' not in b for s, b in got), got)


def long_poll(w):
    """A message arrives right after the key of its only waiter was disabled."""
    key = admin(w, 'keys', action='create', tenant='shop', role='consumer')
    owner = Client(w.node.http, token=w.keys['owner']['token'])
    with socket.create_connection(('127.0.0.1', w.node.http), 60) as waiter:
        waiter.sendall(('POST /v1.0/shop/polled?hide=600&wait=60 HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n'
                        f'Authorization: Bearer {key["token"]}\r\n\r\n').encode())
        wait(lambda: owner.call('GET', '/v1.0/shop/polled/~stats').json()['waiters'] == 1, 'the waiter')
        admin(w, 'keys', action='disable', id=key['id'])
        owner.call('PUT', '/v1.0/shop/polled/m', b'confidential')
        received = waiter.makefile('rb').read()
    claimed = owner.call('POST', '/v1.0/shop/polled?hide=600&wait=10&detail=full')
    checks.check('a disabled waiter gets nothing, and the message goes to the next consumer',
                 b'confidential' not in received and b'confidential' in claimed.body, (received, claimed.body))


def rotation(w):
    def times(key):
        shown, = (one for one in admin(w, 'keys')['keys'] if one['id'] == key['id'])
        return [shown[name] and datetime.datetime.fromisoformat(shown[name].replace('Z', '+00:00'))
                for name in ('created', 'expires')]

    for flags, rotate_flags, seconds in ((['--expires', '7d'], [], 7 * DAY), ([], [], None),
                                         (['--expires', '7d'], ['--expires', '30d'], 30 * DAY),
                                         ([], ['--expires', '1h'], 3600)):
        old = w.burrow('key', 'create', 'shop', *flags)
        created, expires = times(w.burrow('key', 'rotate', old['id'], '--overlap', '1h', *rotate_flags))
        lifetime = expires and (expires - created).total_seconds()
        checks.check(f'create {flags}, rotate {rotate_flags}: the new key lives for {seconds} s',
                     lifetime == seconds and created > times(old)[0], lifetime)
    client = Client(w.node.admin, token=operator_token(w.node.data))
    before = admin(w, 'keys')
    got = [client.call('POST', '/admin/v1/keys', {'action': 'rotate', 'id': old['id'], 'expires_s': bad}).status
           for bad in (0, -1, '1d', 1 << 62)]
    checks.check('an invalid lifetime changes nothing', got == [400] * 4 and admin(w, 'keys') == before, got)


def main():
    port, = free_ports(1)
    with Node(arguments=['--sqs', f'127.0.0.1:{port}', '--auth', 'keys', '--http-dashboard', 'true',
                         '--shards', '2']) as node:
        at = node.certificates = node.scratch
        burrow('cert', 'server', '127.0.0.1', '--out', at).check_returncode()
        node.arguments += ['--tls-client-ca', at + '/http-ca.pem']
        node.start()
        w = World(node, port)
        tenant_keys(w, at)
        operator_keys(w)
        narrowed(w)
        long_poll(w)
        rotation(w)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
