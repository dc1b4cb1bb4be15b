#!/usr/bin/env python3
"""Burrow beside Redis, RabbitMQ and NATS, with one load generator for all: rounds in turn, each on a fresh server.

usage: test/bench/side_by_side.py [--rounds 3] [--seconds 4] [--only WORKLOAD]... [--system NAME]... [--other PROGRAM]
       test/bench/side_by_side.py --table [--write] [--rounds 1] [--seconds 2] [--system NAME]...
--table prints the table of deploy/manual/performance.md, in about five minutes. --write also puts it into that page.
Needs build/release/burrow, bench_publish_load, burrow_shims, and the packages of `test/check.sh --full packages`.
"""
import argparse
import concurrent.futures
import os
import signal
import sys

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../support'))
import manual_table  # noqa: E402
from run import Series, note, try_one  # noqa: E402
from systems import RIVALS, Burrow, load  # noqa: E402

STORED = 200000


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
    parser.add_argument('--rounds', type=int)
    parser.add_argument('--seconds', type=float)
    parser.add_argument('--table', action='store_true')
    parser.add_argument('--write', action='store_true')
    parser.add_argument('--only', action='append', choices=list(WORKLOADS))
    parser.add_argument('--system', action='append', choices=['Burrow', *RIVALS])
    parser.add_argument('--other', metavar='PROGRAM', help='also with nodes of this program')
    options, series = parser.parse_args(), Series()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that what was started is ended
    if options.write and (not options.table or options.system):
        parser.error('--write needs --table, and all systems')
    if options.table and (options.only or options.other):
        parser.error('--table cannot be combined with --only or --other')
    if options.table:
        return manual_table.run(options.system, options.rounds or 1, options.seconds or 2, options.write)
    for number in range(options.rounds or 3):
        note(f'round {number + 1}')
        for label, size, rivals, workload in map(WORKLOADS.get, options.only or WORKLOADS):
            systems = {'Burrow': Burrow, **{name: RIVALS[name] for name in rivals}}
            systems = {name: kind for name, kind in systems.items() if name in (options.system or systems)}
            if options.other:
                systems['other'] = lambda size: Burrow(size, options.other)
            for name in list(systems)[::-1 if number % 2 else 1]:
                try_one(series, f'{label} | {name}', turn, systems[name], size, workload, options.seconds or 4)
    print('| Workload | System | messages/s | CPU us a message | p50 us | p99 us |\n|---|---|---|---|---|---|')
    for row in series.rounds:
        times = ['-' if row.startswith('take') else series.shown(row, quantile) for quantile in ('p50', 'p99')]
        print('|', ' | '.join([row, series.shown(row, 'rate'), series.shown(row, 'cpu_us', 1, 1), *times]), '|')
    for row, why in series.failures.items():
        print(f'\n{row} failed: {why}')
    return 1 if series.failures else 0


if __name__ == '__main__':
    sys.exit(main())
