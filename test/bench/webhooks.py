#!/usr/bin/env test/python
"""Webhook deliveries per second: one node works off a backlog of 1 KiB messages, and nginx on loopback receives them.

usage: test/bench/webhooks.py [--messages 150000] [--subscriptions 1] [--rounds 3] [--concurrency 8] [--delay-ms 0]

With --delay-ms, a receiver in this process responds after that time.
"""
import argparse
import asyncio
import contextlib
import os
import re
import statistics
import tempfile
import threading
import time

from support.burrow_node import Node
from support.ports import free_ports
from support.resource_usage import series
from support.waiting import wait
from support.webhook_receiver import ALLOW_RECEIVER
from bodies import json_body
from floors import NGINX, NGINX_CONFIG, server
from workloads import cpu_seconds

SOURCE = '/v1.0/bench/orders'


@contextlib.contextmanager
def slow_receiver(port, seconds):
    async def serve(reader, writer):
        with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError), contextlib.closing(writer):
            while True:
                head = await reader.readuntil(b'\r\n\r\n')
                await reader.readexactly(int(re.search(rb'Content-Length: (\d+)', head)[1]))
                await asyncio.sleep(seconds)
                writer.write(b'HTTP/1.1 204 No Content\r\n\r\n')
    loop = asyncio.new_event_loop()
    listener = loop.run_until_complete(asyncio.start_server(serve, '127.0.0.1', port, backlog=1024))
    threading.Thread(target=loop.run_forever, daemon=True).start()
    yield
    loop.call_soon_threadsafe(listener.close)


@contextlib.contextmanager
def nginx(port):
    with tempfile.TemporaryDirectory(prefix='burrow-nginx-') as scratch:
        os.chmod(scratch, 0o755)
        with open(scratch + '/conf', 'w') as f:
            f.write(NGINX_CONFIG.format(scratch=scratch, port=port, status=200))
        with server([NGINX, '-c', scratch + '/conf', '-e', scratch + '/log'], port, scratch + '/out'):
            yield


def measure(port, messages, subscriptions, concurrency):
    """Deliveries per second, and the node's CPU for each in microseconds."""
    with Node(arguments=ALLOW_RECEIVER) as node:
        node.start()
        client = node.client()
        fields = {'paused': True, 'concurrency': concurrency}
        ids = [client.call('POST', SOURCE + '/~subscriptions', {'url': f'http://127.0.0.1:{port}/{n}', **fields}).json()['id']
               for n in range(subscriptions)]
        batch = min(100, 500 // (1 + subscriptions))
        entries = [{'body': json_body(1024, seed)} for seed in range(batch)]
        for _ in range(messages // subscriptions // batch):
            client.call('POST', SOURCE + '/~messages', {'messages': entries})

        def backlog():
            return sum(sum(one['backlog'].values()) for one in client.call('GET', SOURCE + '/~subscriptions').json())
        total, began, cpu = backlog(), time.monotonic(), cpu_seconds(node.process)
        for one in ids:
            client.call('PATCH', f'{SOURCE}/~subscriptions/{one}', {'paused': False})
        wait(lambda: backlog() == 0, 'the deliveries')
        figures = total / (time.monotonic() - began), (cpu_seconds(node.process) - cpu) * 1e6 / total
        results = series(node, 'burrow_webhook_requests_total')
        if not results['delivered'] == sum(results.values()) == total:
            raise RuntimeError(f'{total} messages, but these requests: {results}')
        return figures


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name, default in ('--messages', 150000), ('--subscriptions', 1), ('--rounds', 3), ('--concurrency', 8), ('--delay-ms', 0):
        parser.add_argument(name, type=int, default=default)
    arguments = parser.parse_args()
    port, = free_ports(1)
    with slow_receiver(port, arguments.delay_ms / 1000) if arguments.delay_ms else nginx(port):
        rounds = [measure(port, arguments.messages, arguments.subscriptions, arguments.concurrency) for _ in range(arguments.rounds)]
    rate, cpu = map(statistics.median, zip(*rounds))
    print(f'{rate:.0f} deliveries per second, {cpu:.0f} us of the node\'s CPU each (median of {arguments.rounds})')


if __name__ == '__main__':
    main()
