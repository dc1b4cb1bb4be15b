#!/usr/bin/env python3
"""Each thread's share of a node's CPU with the defaults for many cores, and the bytes written for a backlog.

The shares can be measured on fewer cores than the node is sized for; the rate that it would reach cannot.
usage: resources.py [threads] [cluster] [backlog] [--cores N] [--seconds S] [--mib N]
"""
import argparse
import os
import random
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../support'))
from burrow_cluster import Cluster  # noqa: E402
from burrow_node import BINARY, Node  # noqa: E402
from resource_usage import MIB, process_figure, series  # noqa: E402
from waiting import wait  # noqa: E402

CPU = 'burrow_thread_cpu_seconds_total'


def print_shares(nodes, seconds):
    """Each node gets inserts into 1000 queues of an account of its own."""
    before = [series(node, CPU) for node in nodes]
    loads = [subprocess.Popen([BINARY, 'bench', '--mode', 'queues', '--seconds', str(seconds), '--no-verify', '--keep',
                               '--quiet', '--endpoint', f'http://127.0.0.1:{node.admin}'], stdout=subprocess.DEVNULL)
             for node in nodes]
    if any([load.wait() for load in loads]):
        sys.exit('burrow bench failed')
    for number, (node, earlier) in enumerate(zip(nodes, before), 1):
        used = {thread: total - earlier.get(thread, 0) for thread, total in series(node, CPU).items()}
        busiest = sorted(used, key=used.get, reverse=True)[:6]
        shares = ', '.join(f'{thread} {100 * used[thread] / sum(used.values()):.0f} %' for thread in busiest)
        print(f'node {number} of {len(nodes)}: {shares}', flush=True)


def threads(options):
    with Node(arguments=['--resources-cores', str(options.cores)]) as node:
        node.start()
        print_shares([node], options.seconds)


def cluster(options):
    with Cluster(3, ['--resources-cores', str(options.cores)]) as nodes:
        nodes.form()
        nodes.wait(lambda: nodes.settled() and all(m.ready() for m in nodes.members), 120, 'three voters')
        print_shares(nodes.members, options.seconds)


def backlog(options):
    """Bodies of 64 KiB that do not compress, in 16 queues. Counts until flushes and compactions have ended."""
    with Node() as node:
        node.start()
        client, chance = node.client(), random.Random(1)

        def written():
            return process_figure(node, 'io', 'write_bytes') - process_figure(node, 'io', 'cancelled_write_bytes')

        before, last = written(), None
        for n in range(options.mib * 16):
            body = chance.randbytes(64 * 1024)
            wait(lambda: client.call('PUT', f'/v1.0/bench/q{n % 16}/m{n}', body).status == 201, 'an insert')
        while last != (last := written()):
            time.sleep(12)  # an idle node flushes after 10 s
        print(f'backlog of {options.mib} MiB: {(last - before) / options.mib / MIB:.2f} bytes written per byte')


def main():
    parts = {part.__name__: part for part in (threads, cluster, backlog)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument('parts', nargs='*', choices=[[], *parts])
    parser.add_argument('--cores', type=int, default=16)
    parser.add_argument('--seconds', type=int, default=10)
    parser.add_argument('--mib', type=int, default=1024)
    options = parser.parse_args()
    for name in options.parts or parts:
        parts[name](options)


if __name__ == '__main__':
    main()
