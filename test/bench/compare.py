#!/usr/bin/env test/python
"""Two builds of the node beside each other, or one with and without settings on its queue: rounds in turn, since a machine
that others share tells nothing by itself. Each round starts a fresh node; the client is always this tree's `burrow bench`.

usage: test/bench/compare.py --other /path/to/older/burrow [--rounds 5] [--seconds 10] [--only take]
       test/bench/compare.py --settings
       test/bench/compare.py --groups fifo  # messages of 10 000 groups, by turns (fair) or in order, against none
       test/bench/compare.py --tls          # one node, asked over HTTP and HTTPS in turns, on connections that are kept

Prints CPU of the node a message and messages a second of both, as medians (min..max), and the median of the rounds' ratios.
"""
import argparse
import socket
import ssl
import statistics
import subprocess
import tempfile
import time

from support import burrow_node
from support.burrow_node import Client, Node
from bodies import json_body
from floors import bench
from workloads import cpu_seconds, sound

COMMON = {'connections': 64, 'size': 1024}
MODES = {
    'insert': ('insert', {'keep': True, 'no_verify': True}),
    'batch': ('batch', {'batch': 10, 'keep': True, 'no_verify': True}),
    'take': ('take', {'batch': 10, 'keep': True, 'no_verify': True}),
}
# Every setting that a message meets on its way; none that refuses or drops one here.
SETTINGS = {'default_ttl': 3600, 'default_hide': 0, 'max_body': 65536, 'max_messages': 100000000,
            'max_bytes': 1 << 40, 'max_claimed': 100000, 'overflow': 'reject', 'durability': 'quorum', 'require_receipt': True,
            'dedupe_window': 60, 'labels': {'team': 'bench'},
            'dead_letter': {'queue': 'dead', 'max_claims': 1000}}


def one(binary, name, seconds, stored, settings, groups):
    """CPU microseconds of a fresh node for each message, and messages a second."""
    mode, flags = MODES[name]
    ours, burrow_node.BINARY = burrow_node.BINARY, binary
    try:
        with Node() as node:
            node.start()
            burrow_node.BINARY = ours
            if settings:
                shown = Client(node.http).call('PUT', '/v1.0/compare/q/~settings', settings)
                if shown.status != 201:
                    raise RuntimeError(f'settings: {shown.status} {shown.body!r}')
            if mode == 'take':
                flags = {**flags, 'prefill': stored, 'messages': stored}
            if settings and 'groups' in settings:
                flags = {**flags, 'groups': groups}
            before = cpu_seconds(node.process)
            result = sound(bench(node.http, mode, seconds, account='compare', **COMMON, **flags))
            return (cpu_seconds(node.process) - before) * 1e6 / max(1, result['messages']), result['rate']
    finally:
        burrow_node.BINARY = ours


def kept(port, context):
    """Connections that stay open, as many as the other comparisons have."""
    plain = [socket.create_connection(('127.0.0.1', port), 60) for _ in range(COMMON['connections'])]
    return [context.wrap_socket(s, server_hostname='127.0.0.1') if context else s for s in plain]


def over(connections, node, seconds):
    """CPU microseconds of the node for each message, and messages a second: one in flight on each connection."""
    body = json_body(COMMON['size']).encode()
    requests = [b'PUT /v1.0/compare/q/m%d HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n%s' % (i, len(body), body)
                for i in range(len(connections))]
    before, begun, messages = cpu_seconds(node.process), time.monotonic(), 0
    while time.monotonic() < begun + seconds:
        for connection, request in zip(connections, requests):
            connection.sendall(request)
        for connection in connections:
            answer = connection.recv(4096)
            if not answer.startswith(b'HTTP/1.1 20') or not answer.endswith(b'\r\n\r\n'):
                raise RuntimeError(f'no whole answer: {answer[:200]!r}')
        messages += len(connections)
    return (cpu_seconds(node.process) - before) * 1e6 / messages, messages / (time.monotonic() - begun)


def with_tls(flags):
    with tempfile.TemporaryDirectory() as at:
        subprocess.run([burrow_node.BINARY, 'cert', 'server', '127.0.0.1', '--out', at, '--quiet'], check=True,
                       stdout=subprocess.DEVNULL)
        with Node(https=at) as node:
            node.start()
            sides = {'http': kept(node.http, None),
                     'https': kept(node.https, ssl.create_default_context(cafile=at + '/http-ca.pem'))}
            compare('put', sides, flags.rounds, lambda connections: over(connections, node, flags.seconds))


def compare(name, sides, rounds, measure):
    """Measures two sides in turns and prints both and their ratio."""
    cpu, rate = ({side: [] for side in sides} for _ in range(2))
    for turn in range(rounds):
        for side in list(sides)[::1 if turn % 2 == 0 else -1]:
            c, r = measure(sides[side])
            cpu[side].append(c)
            rate[side].append(r)
    first, second = sides
    ratios = [b / a for a, b in zip(cpu[first], cpu[second])]
    for side in sides:
        print(f'{name:7} {side:8} CPU us a message {spread(cpu[side]):26} messages/s {spread(rate[side])}')
    print(f'{name:7} CPU {second} / {first}: {statistics.median(ratios):.3f} '
          f'({min(ratios):.3f}..{max(ratios):.3f}), {statistics.median(cpu[second]) - statistics.median(cpu[first]):+.1f} us; '
          f'rate {statistics.median(rate[second]) / statistics.median(rate[first]):.3f}', flush=True)


def spread(values):
    return f'{statistics.median(values):.1f} ({min(values):.1f}..{max(values):.1f})'


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--other', help='the program to compare with')
    parser.add_argument('--settings', action='store_true', help='with settings on the queue against none, one program')
    parser.add_argument('--groups', choices=('fair', 'fifo'), help='messages with groups against none, one program')
    parser.add_argument('--group-count', type=int, default=10000, help='how many groups take turns with --groups')
    parser.add_argument('--tls', action='store_true', help='requests over HTTPS against HTTP, one program')
    parser.add_argument('--rounds', type=int, default=5)
    parser.add_argument('--seconds', type=float, default=10)
    parser.add_argument('--stored', type=int, default=500000, help='messages that a round of takes begins with')
    parser.add_argument('--only', action='append', default=[], choices=sorted(MODES))
    flags = parser.parse_args()
    if bool(flags.other) + flags.settings + bool(flags.groups) + flags.tls != 1:
        parser.error('one of --other PROGRAM, --settings, --groups and --tls')
    if flags.groups == 'fifo' and flags.group_count < 10 * COMMON['connections']:
        parser.error('with fifo, workers could hold every group, and a round ends at its first empty take: more groups')
    if flags.tls:
        return with_tls(flags)
    ours = burrow_node.BINARY
    settings = {'groups': flags.groups} if flags.groups else SETTINGS
    sides = {'other': (flags.other, None), 'ours': (ours, None)} if flags.other else {
        'without': (ours, None), 'with': (ours, settings)}
    for name in flags.only or MODES:
        compare(name, sides, flags.rounds,
                lambda side, name=name: one(side[0], name, flags.seconds, flags.stored, side[1], flags.group_count))


if __name__ == '__main__':
    main()
