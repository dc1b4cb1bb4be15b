#!/usr/bin/env python3
"""Burrow beside Redis, RabbitMQ and NATS, with one load generator for all: rounds in turn, each on a fresh server.

usage: test/bench/side_by_side.py [--rounds 3] [--seconds 4] [--only WORKLOAD]... [--system NAME]... [--other PROGRAM]
Needs build/release/burrow, bench_publish_load, and the packages of `test/check.sh --full packages`.
"""
import argparse
import concurrent.futures
import contextlib
import json
import os
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../support'))
import burrow_cluster  # noqa: E402
import burrow_node  # noqa: E402
from cluster import LOAD, SIZE, settled  # noqa: E402
from rivals import Nats, Rabbit, Redis  # noqa: E402
from run import Series, note, try_one  # noqa: E402
from workloads import cpu_seconds  # noqa: E402

STORED = 200000


class Burrow(contextlib.ExitStack):
    """One node or three, with what the load needs to know of a rival, too."""
    dialect, targets = 'http', ('/v1.0/bench/q',)

    def __init__(self, size, program=burrow_node.BINARY):
        super().__init__()
        self.size, self.program = size, program

    def __enter__(self):
        burrow_node.BINARY = burrow_cluster.BINARY = self.program
        with contextlib.ExitStack() as started:
            if self.size == 1:
                self.nodes = [started.enter_context(burrow_node.Node())]
                self.nodes[0].start()
            else:  # the leader of the queue first, as with RabbitMQ
                self.nodes = list(started.enter_context(settled()).members)
                zone = self.nodes[0].client().call('GET', self.targets[0] + '?limit=1').headers['burrow-zone']
                self.nodes.sort(key=lambda node: node.zone != zone)
            self.push(started.pop_all())
        self.ports = [node.http for node in self.nodes]
        return self

    def cpu_seconds(self):
        return sum(cpu_seconds(node.process) for node in self.nodes)


def load(servers, senders, seconds, target=None, **more):
    """What the generator says of one run, with the CPU of the servers for each message."""
    before = servers.cpu_seconds()
    done = subprocess.run([LOAD, servers.dialect, target or servers.targets[0], ','.join(map(str, servers.ports)),
                           str(senders), '1', str(seconds), str(SIZE), *(f'{k}={v}' for k, v in more.items())],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=seconds + 60)
    if done.returncode != 0:
        raise RuntimeError(f'{done.stderr[-300:]} {done.stdout[-200:]}')
    result = json.loads(done.stdout)
    return {**result, 'cpu_us': (servers.cpu_seconds() - before) * 1e6 / result['messages']}


def warm(senders, **more):
    """A workload that is measured after some of the same: in a new cluster unused shards fall asleep after 5 s."""
    def run(servers, seconds):
        # RabbitMQ has a queue for this: it loses the last acknowledgements of a connection that closes.
        load(servers, senders, 1 if servers.size == 1 else 6, servers.targets[-1], **more)
        return load(servers, senders, seconds, **more)
    return run


def take(servers, _):
    load(servers, 64, 120, messages=STORED)
    return load(servers, 0, 120, workers=64, messages=STORED)


def quiet(servers, seconds):
    return load(servers, 1, seconds, '/v1.0/quiet/q', rate=200)


def flooded(servers, seconds):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        flood = pool.submit(load, servers, 64, seconds)
        return {**quiet(servers, seconds), **{k: flood.result()[k] for k in ('rate', 'cpu_us')}}


RIVALS = {'Redis': Redis, 'RabbitMQ': Rabbit, 'NATS': Nats}
WITH_WORKERS, IN_THREES = ('Redis', 'RabbitMQ'), ('RabbitMQ', 'NATS')
# What it is called in the table, servers, rivals, how it runs.
WORKLOADS = {
    'insert': ('insert, 64 in flight', 1, RIVALS, warm(64)),
    'take': (f'take ten and acknowledge, from {STORED}', 1, WITH_WORKERS, take),
    'flow': ('in and out, 256 undelivered', 1, WITH_WORKERS, warm(64, workers=16, undelivered=256)),
    'paced': ('in and out, 1000 a second', 1, WITH_WORKERS, warm(8, workers=8, rate=1000)),
    'queues': ('1000 queues, 64 in flight', 1, (), warm(64, queues=1000)),
    'three': ('three nodes, 64 in flight', 3, IN_THREES, warm(64)),
    'single': ('three nodes, one in flight', 3, IN_THREES, warm(1)),
    'quiet': ('a quiet tenant alone', 1, (), quiet),
    'flooded': ('- beside a flood; rate and CPU of the flood', 1, (), flooded),
}


def turn(system, size, workload, seconds):
    with system(size) as servers:
        return workload(servers, seconds)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--rounds', type=int, default=3)
    parser.add_argument('--seconds', type=float, default=4)
    parser.add_argument('--only', action='append', choices=list(WORKLOADS))
    parser.add_argument('--system', action='append', choices=['Burrow', *RIVALS])
    parser.add_argument('--other', metavar='PROGRAM', help='also with nodes of this program')
    options, series = parser.parse_args(), Series()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that what was started is ended
    for number in range(options.rounds):
        note(f'round {number + 1}')
        for label, size, rivals, workload in map(WORKLOADS.get, options.only or WORKLOADS):
            systems = {'Burrow': Burrow, **{name: RIVALS[name] for name in rivals}}
            systems = {name: kind for name, kind in systems.items() if name in (options.system or systems)}
            if options.other:
                systems['other'] = lambda size: Burrow(size, options.other)
            for name in list(systems)[::-1 if number % 2 else 1]:
                try_one(series, f'{label} | {name}', turn, systems[name], size, workload, options.seconds)
    print('| Workload | System | messages/s | CPU us a message | p50 us | p99 us |\n|---|---|---|---|---|---|')
    for row in series.rounds:
        times = ['-' if row.startswith('take') else series.shown(row, quantile) for quantile in ('p50', 'p99')]
        print('|', ' | '.join([row, series.shown(row, 'rate'), series.shown(row, 'cpu_us', 1, 1), *times]), '|')
    for row, why in series.failures.items():
        print(f'\n{row} failed: {why}')
    return 1 if series.failures else 0


if __name__ == '__main__':
    sys.exit(main())
