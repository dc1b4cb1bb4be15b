#!/usr/bin/env test/python
"""Event streams and long polls end with their key, and streams keep to the account's byte rate."""
import contextlib
import re
import socket
import sys
import time

from support import matrix
from support.burrow_node import Checks
from support.cli_run import cli
from support.waiting import eventually

RATE = 100000


def request(node, line, token, accept='text/event-stream'):
    connection = matrix.connect(node.http, anonymous=True)
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    connection.sendall(f'{line} HTTP/1.1\r\nHost: localhost\r\nAccept: {accept}\r\n'
                       f'Authorization: Bearer {token}\r\n\r\n'.encode())
    return connection


def read_rest(connection):
    data = b''
    with connection, contextlib.suppress(ConnectionError):
        while part := connection.recv(1 << 20):
            data += part
    return data


def open_streams(node):
    page = matrix.Client(node.admin).call('GET', '/metrics').body.decode()
    return float(re.search(r'^burrow_http_streams\S* (\S+)', page, re.M)[1])


def slow_readers(check, node):
    """The readers go on reading, so no timeout ends them, and would need minutes for the backlog."""
    client = node.client()
    for n in range(12):
        client.call('PUT', f'/v1.0/shop/backlog/m{n}', b'x' * 1000000)
    for action in ('disable', 'delete', 'expire'):
        words = ['--expires', '3s'] if action == 'expire' else []
        made = cli(node, 'key', 'create', 'shop', *words, '--output', 'json').stdout
        key_id, token = (re.search(rf'"{name}": *"([^"]+)"', made)[1] for name in ('id', 'token'))
        connection = request(node, 'GET /v1.0/shop/backlog', token)
        begun = connection.recv(12)
        if action != 'expire':
            node.keys.order('keys', action=action, id=key_id)
        deadline = time.monotonic() + 20
        with contextlib.suppress(ConnectionError):
            while open_streams(node) and time.monotonic() < deadline:
                connection.recv(4096)
                time.sleep(0.1)
        ended, rest = open_streams(node) == 0, len(read_rest(connection)) if open_streams(node) == 0 else None
        check(f'{action}: the stream ends, and what the node had queued is dropped',
              begun == b'HTTP/1.1 200' and ended and rest < 400000, (begun, ended, rest))


def long_polls(check, node):
    client = node.client()
    for method in ('GET', 'POST'):
        queue, key = f'/v1.0/shop/{method}', node.keys.order('keys', action='create', tenant='shop', role='owner').json()
        client.call('PUT', queue + '/~settings', {'max_messages': 10})
        hide = '&hide=600' if method == 'POST' else ''
        connection = request(node, f'{method} {queue}?wait=30{hide}', key['token'], '*/*')
        eventually(lambda: client.call('GET', queue + '/~stats').json()['waiters'], 20, interval=0.02)
        node.keys.order('keys', action='disable', id=key['id'])
        client.call('PUT', queue + '/m', b'secret')
        connection.settimeout(5)
        try:
            got = connection.recv(4096)
        except ConnectionError:
            got = b''
        visible = client.call('GET', queue + '?wait=20&detail=id').json()
        check(f'a long poll by {method} gets nothing after its key is disabled', (got, visible) == (b'', ['m']),
              (got, visible))


def byte_rate(check, node):
    """A slow machine only makes the stream slower. The account may use one second of its rate at once."""
    client = node.client()
    for n in range(3):
        client.call('PUT', f'/v1.0/rated/q/m{n}', b'x' * RATE)
    limited = node.keys.order('tenants', action='set', tenant='rated', bytes=RATE)
    begin = time.monotonic()
    with request(node, 'GET /v1.0/rated/q?limit=3', node.keys.token('/v1.0/rated')) as connection:
        data, statuses, ahead = b'', set(), 0
        while not data.endswith(b'\r\n0\r\n\r\n') and (part := connection.recv(1 << 20)):
            data += part
            ahead = max(ahead, len(data) - RATE * (time.monotonic() - begin + 1))
            statuses.add(client.call('GET', '/v1.0/rated/q/m0?detail=id').status)
            time.sleep(0.05)
    check('a stream keeps to the byte rate', limited.status == 200 and ahead < 2000, (limited.body, ahead))
    check('and brings all events', data.count(b'x' * RATE) == 3, len(data))
    check('and leaves room for other requests of the account', statuses == {200}, statuses)


def main():
    checks = Checks()

    def check(name, ok, why):
        checks.check(f'{matrix.corner}: {name}', ok, why)
    for corner in ('keys', 'tls,keys'):
        matrix.choose(corner)
        with matrix.Node() as node:
            node.start()
            slow_readers(check, node)
            long_polls(check, node)
            byte_rate(check, node)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
