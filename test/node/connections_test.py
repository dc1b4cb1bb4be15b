#!/usr/bin/env test/python
"""Clients that hold many connections, or do not read what they asked for, on a real node: nobody else notices, the store
keeps the files that it needs, and what did not arrive was not claimed."""
import concurrent.futures
import contextlib
import os
import re
import select
import socket
import sys
import time

from support.burrow_node import Checks, Client, Node
from support.ports import free_ports
from support.waiting import eventually

MIB = 1048576
FILES = 320


def memory(node):
    """Resident bytes of the node."""
    with open(f'/proc/{node.process.pid}/status') as f:
        return next(int(line.split()[1]) * 1024 for line in f if line.startswith('VmRSS'))


def metric(node, name):
    client = Client(node.admin)
    page = client.call('GET', '/metrics').body.decode()
    client.close()
    return sum(float(line.rsplit(' ', 1)[1]) for line in page.splitlines() if re.match(name + r'[ {]', line))


def ask(node, line, buffer=None, close=False):
    """A connection that asked and has read nothing."""
    s = socket.socket()
    if buffer:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
    s.settimeout(20)
    s.connect(('127.0.0.1', node.http))
    s.sendall(f'{line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n'.encode())
    return s


def put(node, path, size):
    client = node.client()
    status = client.call('PUT', path, os.urandom(size)).status
    client.close()
    return status


def files(checks):
    """More idle connections than files, then more waiting ones, while the store writes table after table."""
    with Node(arguments=['--store-write-buffer', '8MiB'], by=['prlimit', f'--nofile={FILES}:{FILES}']) as node:
        node.start()
        most = metric(node, 'burrow_http_connections_max')
        checks.check('the open files bound the connections', 8 <= most < FILES - 64, most)
        with contextlib.ExitStack() as stack:
            idle = [stack.enter_context(socket.create_connection(('127.0.0.1', node.http))) for _ in range(2 * FILES)]
            statuses = {put(node, f'/v1.0/a/q/{n}', MIB - 1) for n in range(64)}
            checks.check('more idle connections than files: inserts are stored', statuses == {201}, statuses)
            checks.check('the oldest of them were closed', idle[0].recv(1) == b'' and
                         metric(node, 'burrow_http_closed_for_room_total') >= FILES)
        with contextlib.ExitStack() as stack:
            kept = node.client()
            kept.call('GET', '/')
            waiting = [stack.enter_context(ask(node, 'GET /v1.0/w/q?wait=60')) for _ in range(FILES)]
            refused = waiting[-1].recv(1000)
            checks.check('more waiting ones: those over the bound are 503', refused.startswith(b'HTTP/1.1 503 '), refused)
            checks.check('administration still answers', metric(node, 'burrow_http_connections') >= most)
            checks.check('nobody waits for nothing', waiting[0].send(b'') == 0 and node.process.poll() is None)
        checks.check('they went, and others come', eventually(lambda: put(node, '/v1.0/a/q/last', 10) == 201))
        checks.check('the node is up', node.process.poll() is None, node.log_tail())


def unread(checks):
    """Clients that do not read answers of 8 MB: by GET, by claims, and by DELETE, which cannot be taken back."""
    with Node() as node:
        node.start()
        for n in range(16):
            put(node, f'/v1.0/a/q/{n}', MIB - 1)
        before, most = memory(node), 0
        for line in ('GET /v1.0/a/q?detail=body', 'POST /v1.0/a/q?hide=60&detail=body'):
            with contextlib.ExitStack() as stack:
                answered = metric(node, 'burrow_http_requests_total')
                for _ in range(120):
                    stack.enter_context(ask(node, line, 4096))
                eventually(lambda: metric(node, 'burrow_http_requests_total') >= answered + 120, 60)
                good = [put(node, f'/v1.0/b/q/{n}', 200000) for n in range(20)]
                most = max(most, memory(node) - before)
                checks.check(f'{line}: 120 clients do not read, and another account stores', set(good) <= {201, 204}, good)
            checks.check('what did not arrive is there again', eventually(lambda: visible(node) == 16), visible(node))
        checks.check('memory is bounded', most < 450 * MIB, f'{most / MIB:.0f} MiB more')
        client = node.client()
        shown = client.call('GET', '/v1.0/a/q?detail=full').json()
        checks.check('and does not count as tried', {m.get('claims', 0) for m in shown} == {0}, shown)
        client.close()
        given_back = eventually(lambda: memory(node) - before < 64 * MIB)
        checks.check('and the idle node gives it back', given_back, f'{(memory(node) - before) / MIB:.0f} MiB more')


def removed(checks):
    """What DELETE has taken is gone, so it is kept for clients that do not read it; but there is a bound to it."""
    with Node() as node:
        node.start()
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            stored = set(pool.map(lambda n: put(node, f'/v1.0/a/q/{n}', MIB - 1), range(240)))
        before = memory(node)
        with contextlib.ExitStack() as stack:
            sleepers = [stack.enter_context(ask(node, 'DELETE /v1.0/a/q?detail=body', 4096)) for _ in range(30)]
            other, answered, more, end = node.client(), [0], 0, time.monotonic() + 60
            while answered[-1] < len(sleepers) and time.monotonic() < end:
                other.call('GET', '/healthz/live')
                answered.append(len(select.select(sleepers, [], [], 0)[0]))
                more = max(more, memory(node) - before)
            in_a_row = max(b - a for a, b in zip(answered, answered[1:]))
            checks.check('30 clients are sent 8 MiB each, and others are served in between',
                         stored == {201} and answered[-1] == 30 and in_a_row <= 12, f'{stored} {answered[-1]} {in_a_row}')
            checks.check('many at once bring less each', more < 300 * MIB, f'{more / MIB:.0f} MiB more')
            other.close()
        checks.check('the node is up', node.process.poll() is None, node.log_tail())


def visible(node):
    client = node.client()
    answer = client.call('GET', '/v1.0/a/q?detail=id')
    client.close()
    return len(answer.json()) if answer.status == 200 else 0


def both_families(checks):
    if not os.path.exists('/proc/net/if_inet6'):
        checks.skip('one port of IPv4 and IPv6', 'this machine has no IPv6')
        return
    port = free_ports(1)[0]
    with Node(arguments=['--insecure-http', '--admin', f'127.0.0.1:{port},[::]:{port}']) as node:
        node.start()
        answers = [Client(port, host=h).call('GET', '/').status for h in ('127.0.0.1', '::1')]
        checks.check('one port of IPv4 and IPv6', answers == [200, 200], answers)


def main():
    checks = Checks()
    for part in (files, unread, removed, both_families):
        try:
            part(checks)
        except Exception as e:  # a part that cannot go on is one failure; the others still run
            checks.check(f'{part.__name__} runs to its end', False, f'{type(e).__name__}: {e}')
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
