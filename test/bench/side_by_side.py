#!/usr/bin/env test/python
"""Compares Burrow with RabbitMQ, Redis, PostgreSQL and NATS, using one load generator and interleaved rounds.

usage: test/bench/side_by_side.py --table [--write] [--rounds 3] [--seconds 10] [--system NAME]...
       test/bench/side_by_side.py --outage [MESSAGES] [--write] [--system NAME]...
       test/bench/side_by_side.py --render [--write]
       test/bench/side_by_side.py [--rounds 3] [--seconds 10] [--only WORKLOAD]... [--system NAME]...

--table measures the table of deploy/manual/performance.md, and saves all values in the file that --results names.
--outage does the same for deploy/manual/backlogs.md: it fills and drains five million messages.
--render prints the table from that file. --write also updates the page, its chart, and the figures in README.md.
Without these options, each workload runs on a new server. --other adds a second Burrow program to either kind of run.

BURROW_BINARY, BURROW_BENCH_PUBLISH and BURROW_SLOW_SYNC replace the programs in build/release.
test/bench/README.md lists what else is needed, and describes the method.
"""
import argparse
import concurrent.futures
import json
import os
import signal
import sys

import manual_table
import outage
import report
from cluster import LOAD
from run import Series, note, try_one
from support.burrow_node import BINARY, ROOT, SHIM
from support.resource_usage import DETECTED
from systems import RIVALS, Burrow, load, other_burrow

STORED = 200000


def warm(senders, **more):
    """A workload that is measured after some of the same: in a new cluster unused shards fall asleep after 5 s."""
    def run(servers, seconds):
        # RabbitMQ has a queue for this: it loses the last acknowledgements of a connection that closes.
        load(servers, senders, 1 if servers.size == 1 else 6, servers.targets[-1], **more)
        return load(servers, senders, seconds, **more)
    return run


def take(servers, _):
    stored = load(servers, 64, 30, messages=STORED)['messages']
    return load(servers, 0, 120, workers=servers.backlog_workers, messages=stored)


def quiet(servers, seconds):
    return load(servers, 1, seconds, '/v1.0/quiet/q', rate=200)


def flooded(servers, seconds):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        flood = pool.submit(load, servers, 64, seconds)
        return {**quiet(servers, seconds), **{k: flood.result()[k] for k in ('rate', 'cpu_us')}}


IN_THREES = [name for name, system in RIVALS.items() if 3 in system.sizes]
# What it is called in the table, servers, rivals, how it runs.
WORKLOADS = {
    'insert': ('insert, 64 in flight', 1, RIVALS, warm(64)),
    'take': (f'take ten and acknowledge, from {STORED}', 1, RIVALS, take),
    'flow': ('in and out, 256 undelivered', 1, RIVALS, warm(64, workers=16, undelivered=256)),
    'paced': ('in and out, 1000 a second', 1, RIVALS, warm(8, workers=8, rate=1000)),
    'queues': ('1000 queues, 64 in flight', 1, (), warm(64, queues=1000)),
    'three': ('three nodes, 64 in flight', 3, IN_THREES, warm(64)),
    'single': ('three nodes, one in flight', 3, IN_THREES, warm(1)),
    'quiet': ('a quiet tenant alone', 1, (), quiet),
    'flooded': ('- beside a flood; rate and CPU of the flood', 1, (), flooded),
}


def turn(system, size, workload, seconds):
    with system(size) as servers:
        return workload(servers, seconds)


def run_workloads(systems, options):
    series = Series()
    for number in range(options.rounds):
        note(f'round {number + 1}')
        for label, size, rivals, workload in map(WORKLOADS.get, options.only or WORKLOADS):
            names = [name for name in systems if name in rivals or name not in RIVALS]
            for name in names[::-1 if number % 2 else 1]:
                try_one(series, f'{label} | {name}', turn, systems[name], size, workload, options.seconds or 10)
    print('| Workload | System | messages/s | CPU us a message | p50 us | p99 us |\n|---|---|---|---|---|---|')
    for row in series.rounds:
        times = ['-' if row.startswith('take') else series.shown(row, quantile) for quantile in ('p50', 'p99')]
        print('|', ' | '.join([row, series.shown(row, 'rate'), series.shown(row, 'cpu_us', 1, 1), *times]), '|')
    for row, why in series.failures.items():
        print(f'\n{row} failed: {why}')
    return 1 if series.failures else 0


def publish(results, write):
    pages = outage if 'outage' in results else report
    print(pages.manual_section(results))
    for failure in results['failures']:
        print(f'\nfailed: {failure}')
    if write:
        try:
            note('wrote ' + ', '.join(pages.write(results, ROOT)))
        except ValueError as error:
            sys.exit(f'nothing was written: {error}')
    return 1 if results['failures'] else 0


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     usage=argparse.SUPPRESS)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument('--table', action='store_true')
    mode.add_argument('--outage', type=int, nargs='?', const=5_000_000, metavar='MESSAGES')
    mode.add_argument('--render', action='store_true')
    mode.add_argument('--only', action='append', choices=list(WORKLOADS))
    parser.add_argument('--write', action='store_true')
    parser.add_argument('--rounds', type=int, default=report.MIN_ROUNDS)
    parser.add_argument('--seconds', type=float)
    parser.add_argument('--nodes', type=int, choices=(1, 3), help='for --table: only the rows with this many nodes')
    parser.add_argument('--results', default=os.path.join(ROOT, 'build/bench/side_by_side.json'), metavar='FILE')
    parser.add_argument('--system', action='append', choices=['Burrow', *RIVALS])
    parser.add_argument('--other', metavar='PROGRAM', help='also with nodes of this program')
    options = parser.parse_args()
    if options.outage is not None and (options.outage <= 0 or options.outage % 1000):
        parser.error('--outage needs a multiple of 1000')
    if options.write and not (options.table or options.outage or options.render):
        parser.error('--write needs --table, --outage or --render')
    if options.write and (options.system or options.other or options.nodes or options.rounds < report.MIN_ROUNDS):
        parser.error(f'--write needs the whole table, at least {report.MIN_ROUNDS} rounds, and no --other')
    needed = [options.results] if options.render else [BINARY, LOAD, options.other, options.table and SHIM]
    for path in filter(None, needed):
        if not os.path.exists(path):
            parser.error(f'{path} is missing; see test/bench/README.md')
    return options


def main():
    options = parse_options()
    if options.render:
        with open(options.results) as f:
            return publish(json.load(f), options.write)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that what was started is ended
    os.environ.update({**DETECTED, **os.environ})  # the rivals use the whole machine too
    os.environ['BURROW_LIMITS_STORED_BYTES'] = '0'  # and have no quota
    systems = {name: system for name, system in {'Burrow': Burrow, **RIVALS}.items() if name in (options.system or [name])}
    if options.other:
        systems['other'] = other_burrow(os.path.abspath(options.other))
    if options.outage:
        return publish(outage.measure(systems, options), options.write)
    if options.table:
        return publish(manual_table.measure(systems, options), options.write)
    return run_workloads(systems, options)


if __name__ == '__main__':
    sys.exit(main())
