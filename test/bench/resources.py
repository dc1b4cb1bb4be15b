#!/usr/bin/env test/python
"""Each thread's share of a node's CPU with the defaults for many cores, and the cost of a backlog on a disk.

The shares can be measured on fewer cores than the node is sized for; the rate that it would reach cannot, so
many_cores.py emulates that.
The part slow_disk limits the node's writes with a cgroup, so it needs root.
usage: resources.py [threads] [cluster] [backlog] [slow_disk] [--cores N] [--seconds S] [--mib N]
"""
import argparse
import concurrent.futures
import json
import random
import subprocess
import sys
import tempfile
import time

from disk import bytes_written, bytes_written_when_quiet
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, SHIM, Node
from support.resource_usage import MIB, disk_cgroup, series
from support.waiting import wait

CPU = 'burrow_thread_cpu_seconds_total'


def print_shares(nodes, seconds):
    """Each node gets inserts into 1000 queues of an account of its own."""
    before = [series(node, CPU) for node in nodes]
    loads = [subprocess.Popen([BINARY, 'bench', '--mode', 'queues', '--seconds', str(seconds), '--no-verify', '--keep',
                               '--quiet', '--endpoint', f'http://127.0.0.1:{node.admin}'], stdout=subprocess.DEVNULL)
             for node in nodes]
    if any([process.wait() for process in loads]):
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
        nodes.wait(nodes.settled, 120, 'three voters')
        print_shares(nodes.members, options.seconds)


def backlog(options):
    """Bodies of 64 KiB that do not compress, in 16 queues. Counts until flushes and compactions have ended."""
    with Node() as node:
        node.start()
        client, chance = node.client(), random.Random(1)
        before = bytes_written_when_quiet(0, 10)
        for n in range(options.mib * 16):
            body = chance.randbytes(64 * 1024)
            wait(lambda: client.call('PUT', f'/v1.0/bench/q{n % 16}/m{n}', body).status == 201, 'an insert')
        last = bytes_written_when_quiet(12, 300)  # an idle node flushes after 10 s
        print(f'backlog of {options.mib} MiB: {(last - before) / options.mib / MIB:.2f} bytes written per byte')


def fill(node, number, until):
    """Inserts bodies of 64 KiB that do not compress, and returns the times of those that were accepted."""
    client, chance, accepted = node.client(), random.Random(number), []
    while time.monotonic() < until:
        path = f'/v1.0/bench/q{number % 16}/m{number}-{len(accepted)}'
        if client.call('PUT', path, chance.randbytes(64 * 1024)).status == 201:
            accepted.append(time.monotonic())
        else:
            time.sleep(0.01)
    return accepted


def slow_disk(options):
    """A backlog grows as fast as a disk of 125 MiB/s with 2 ms syncs allows, while a quiet tenant exchanges 20 messages
    per second. The first third of the time is not measured."""
    with disk_cgroup('disk', tempfile.gettempdir(), 125 * MIB) as prefix:
        if prefix is None:
            return print('slow disk: not measured, because no cgroup can be created here')
        environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_DELAY_MS': '2'}
        with Node(by=prefix, environment=environment) as node, concurrent.futures.ThreadPoolExecutor(64) as pool:
            node.start()
            seconds, begin = 4 * options.seconds, time.monotonic() + 2 * options.seconds
            writers = [pool.submit(fill, node, number, begin + seconds) for number in range(64)]
            time.sleep(2 * options.seconds)
            before = bytes_written()
            quiet = json.loads(subprocess.check_output(
                [BINARY, 'bench', '--mode', 'deliver', '--rate', '20', '--connections', '4', '--seconds', str(seconds),
                 '--output', 'json', '--quiet', '--endpoint', f'http://127.0.0.1:{node.admin}']))['latency_us']
            written = (bytes_written() - before) / MIB / seconds
            growth = sum(at >= begin for writer in writers for at in writer.result()) / 16 / seconds
    print(f'slow disk: the backlog grows by {growth:.0f} MiB/s and the disk writes {written:.0f} MiB/s; '
          f"a quiet tenant's median is {quiet['p50'] / 1000:.0f} ms and its p99 {quiet['p99'] / 1000:.0f} ms")


def main():
    parts = {part.__name__: part for part in (threads, cluster, backlog, slow_disk)}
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
