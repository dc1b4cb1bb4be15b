#!/usr/bin/env test/python
"""Sends single messages with idempotency keys to one queue, while a worker drains it, and then waits until the keys have
expired. The node has keys and its default limits. A second tenant and a reader of the same queue measure stalls.

usage: test/bench/keyed_sends.py [--messages 5000000] [--rows 10] [--rate 9000] [--window SECONDS]
  --window  the queue's dedupe_window, to see the expiry in a short run; the default is the node's

Exits with 1 if a send is refused for another reason than the tenant's rate, or a message does not arrive."""
import argparse
import collections
import http.client
import json
import multiprocessing
import os
import socket
import time
from collections.abc import Callable, Iterator
from typing import Any

from support.burrow_node import Client, Node
from support.cli_run import cli
from support.resource_usage import MIB, cpu_seconds, process_figure
from support.waiting import wait
from bodies import json_body

QUEUE = '/v1.0/shop/jobs'
CONNECTIONS = 64
DEFAULT_WINDOW = 600
BODIES = [json_body(200, seed).encode() for seed in range(10_000)]


def new_key() -> str:
    """As the clients write it."""
    return f'{time.time_ns() // 1_000_000:012x}{os.urandom(10).hex()}'


def owner_token(node: Node, tenant: str) -> str:
    cli(node, 'tenant', 'create', tenant).check_returncode()
    return str(json.loads(cli(node, 'key', 'create', tenant, '--role', 'owner', '--output', 'json').stdout)['token'])


class Senders:
    """Has one request in flight on each connection. http.client would need more CPU than the node."""

    def __init__(self, port: int, token: str, rate: int) -> None:
        self.sockets = [socket.create_connection(('127.0.0.1', port), 60) for _ in range(CONNECTIONS)]
        self.readers = [one.makefile('rb') for one in self.sockets]
        self.head = (f'POST {QUEUE}/~raw HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {token}\r\n'
                     'Content-Type: application/json\r\nContent-Length: %d\r\nIdempotency-Key: %b\r\n\r\n%b').encode()
        self.rate, self.sent = rate, 0

    def send_up_to(self, total: int) -> None:
        refusals = 0
        while self.sent < total:
            count, began = min(CONNECTIONS, total - self.sent), time.monotonic()
            for number in range(count):
                body = BODIES[(self.sent + number) % len(BODIES)]
                self.sockets[number].sendall(self.head % (len(body), new_key().encode(), body))
            stored = sum(self.is_stored(reader) for reader in self.readers[:count])
            self.sent += stored
            refusals = 0 if stored else refusals + 1
            if refusals == 10_000:
                raise RuntimeError('the rate limit lets no send pass')
            time.sleep(max(began + count / self.rate - time.monotonic(), 0))

    @staticmethod
    def is_stored(reader: Any) -> bool:
        status, length = reader.readline(), 0
        while (line := reader.readline()) not in (b'\r\n', b''):
            if line[:15].lower() == b'content-length:':
                length = int(line[15:])
        body = reader.read(length)
        if b' 201 ' not in status and b'/problems/rate-limited' not in body:
            raise RuntimeError(f'a send was refused: {status!r} {body[:300]!r}')
        return b' 201 ' in status


def drain(port: int, token: str, total: int, done: Any, keyless: Any) -> None:
    """Like the clients' workers, it claims with a key, and without one if the node reserves the keys for senders."""
    client, jobs = Client(port, token=token), []
    target = QUEUE + '/~settle?take=true&limit=100&hide=60&wait=1&detail=full'
    while done.value < total:
        entries = {'messages': [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'done'} for job in jobs]}
        response = client.call('POST', target, entries, {'Idempotency-Key': new_key()})
        if b'/problems/dedupe-full' in response.body:
            keyless.value += 1
            response = client.call('POST', target, entries)
        if response.status == 429:
            time.sleep(0.1)
            continue
        if response.status != 200:
            raise RuntimeError(f'~settle: {response.status} {response.body[:300]!r}')
        done.value += len(jobs)
        jobs = response.json().get('messages', [])


def probe(port: int, token: str, request: tuple[str, ...], longest: Any) -> None:
    """Keeps the longest response time, until the node stops."""
    client = Client(port, token=token)
    while True:
        began = time.monotonic()
        try:
            client.call(*request)
        except (OSError, http.client.HTTPException):
            return
        longest.value = max(longest.value, time.monotonic() - began)
        time.sleep(0.02)


def stored_bytes(port: int, token: str) -> int:
    """Connects each time, because a phase outlasts an idle connection."""
    limits = wait(lambda: Client(port, token=token).call('GET', '/v1.0/shop/~limits').json().get('stored_bytes'), 'the limits')
    return int(limits['used'])


def phases(options: argparse.Namespace, senders: Senders, has_finished: Callable[[], bool]) -> Iterator[str]:
    """Runs each, and then yields its name."""
    for row in range(1, options.rows + 1):
        senders.send_up_to(options.messages * row // options.rows)
        yield f'{senders.sent:,} sent'
    wait(has_finished, 'the worker, and the expiry of the keys', (options.window or DEFAULT_WINDOW) + 120, interval=1)
    yield 'keys expired'


def measure(node: Node, options: argparse.Namespace) -> None:
    token = owner_token(node, 'shop')
    Client(node.http, token=token).call('PUT', QUEUE + '/~settings', {'dedupe_window': options.window})
    figures = collections.defaultdict(lambda: multiprocessing.Value('d', 0))
    tasks = [(drain, token, options.messages, figures['done'], figures['keyless']),
             (probe, owner_token(node, 'quiet'), ('PUT', '/v1.0/quiet/jobs/one', '{}'), figures['neighbour']),
             (probe, token, ('GET', QUEUE + '/~stats'), figures['reader'])]
    for function, *arguments in tasks:
        multiprocessing.Process(target=function, args=(node.http, *arguments), daemon=True).start()
    senders = Senders(node.http, token, options.rate)
    print('| Phase | Sends per second | CPU per send, us | Resident, MiB | Quota used, MiB | '
          'Longest wait of the neighbour, ms | Of the reader, ms |\n|---|--:|--:|--:|--:|--:|--:|')
    before = time.monotonic(), cpu_seconds(node.process), 0
    for name in phases(options, senders, lambda: figures['done'].value == options.messages and stored_bytes(node.http, token) == 0):
        now = time.monotonic(), cpu_seconds(node.process), senders.sent
        seconds, cpu, sent = (later - earlier for later, earlier in zip(now, before))
        waits = ' | '.join(f'{1000 * figures[who].value:.0f}' for who in ('neighbour', 'reader'))
        rates = f'{sent / seconds:.0f} | {1e6 * cpu / sent:.0f}' if sent else '- | -'
        print(f'| {name} | {rates} | {process_figure(node, "status", "VmRSS") / 1024:.0f} | '
              f'{stored_bytes(node.http, token) / MIB:.0f} | {waits} |', flush=True)
        before, figures['neighbour'].value, figures['reader'].value = now, 0, 0
    print(f'\nThe worker finished {figures["done"].value:,.0f} messages, and repeated {figures["keyless"].value:,.0f} claims without a key.')


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    for name, default in ('--messages', 5_000_000), ('--rows', 10), ('--rate', 9000), ('--window', None):
        parser.add_argument(name, type=int, default=default)
    options = parser.parse_args()
    with Node(arguments=['--auth', 'keys', '--shards', '1']) as node:  # so the neighbour shares the shard
        node.start()
        measure(node, options)


if __name__ == '__main__':
    main()
