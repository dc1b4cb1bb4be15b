#!/usr/bin/env test/python
"""Compares Burrow with RabbitMQ, Redis, PostgreSQL and NATS, using one load generator and interleaved rounds.

usage: test/bench/side_by_side.py --table [--write] [--rounds 3] [--seconds 10] [--system NAME]...
       test/bench/side_by_side.py --outage [MESSAGES] [--write] [--system NAME]...
       test/bench/side_by_side.py --render [--write]
       test/bench/side_by_side.py [--other PROGRAM...] [--only WORKLOAD...] [--rounds 3] [--seconds 10]

--table measures the short loads of test/bench/comparison.md, and saves all values in the file that --results names.
--outage does the same for its outage: it fills and drains five million messages.
--render prints the table from that file. --write also updates that page, the manual and the charts.
Without these options, each workload runs on a new server. --other replaces the other systems with further Burrow
programs; the workloads then also print each program's ratio to the first of those.

BURROW_BINARY replaces build/optimized/burrow. BURROW_BENCH_PUBLISH and BURROW_SLOW_SYNC replace files in build/release.
test/bench/README.md lists what else is needed, and describes the method.
"""
import argparse
import json
import os
import signal
import sys

import manual_table
import outage
import report
import workload_rounds
from cluster import LOAD
from run import note
from support.burrow_node import BINARY, ROOT, SHIM
from support.resource_usage import DETECTED
from systems import BATCH, RIVALS, Burrow, other_burrow


def publish(results, write):
    pages = outage if 'outage' in results else report
    print(pages.full_section(results))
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
    mode.add_argument('--only', action='extend', nargs='+', choices=list(workload_rounds.WORKLOADS), metavar='WORKLOAD',
                      help=f'any of %(choices)s; default: {", ".join(workload_rounds.DEFAULT_WORKLOADS)}')
    parser.add_argument('--write', action='store_true')
    parser.add_argument('--rounds', type=int, default=report.MIN_ROUNDS)
    parser.add_argument('--seconds', type=float, default=10)
    parser.add_argument('--stored', type=int, default=200_000, help='messages of the workloads take and fifo')
    parser.add_argument('--messages', type=int, default=1_000_000, help='messages of the workload backlog')
    parser.add_argument('--nodes', type=int, choices=(1, 3), help='for --table: only the rows with this many nodes')
    parser.add_argument('--results', default=os.path.join(ROOT, 'build/bench/side_by_side.json'), metavar='FILE')
    parser.add_argument('--system', action='append', choices=['Burrow', *RIVALS])
    parser.add_argument('--other', action='extend', nargs='+', default=[], metavar='PROGRAM')
    options = parser.parse_args()
    if options.outage is not None and (options.outage <= 0 or options.outage % 1000):
        parser.error('--outage needs a multiple of 1000')
    if any(count <= 0 or count % BATCH for count in (options.stored, options.messages)):
        parser.error(f'--stored and --messages need a multiple of {BATCH}')
    if options.write and not (options.table or options.outage or options.render):
        parser.error('--write needs --table, --outage or --render')
    if options.write and (options.system or options.other or options.nodes or options.rounds < report.MIN_ROUNDS):
        parser.error(f'--write needs the whole table, at least {report.MIN_ROUNDS} rounds, and no --other')
    needed = [options.results] if options.render else [BINARY, LOAD, *options.other, options.table and SHIM]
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
    chosen = options.system or (['Burrow'] if options.other else ['Burrow', *RIVALS])
    systems = {name: system for name, system in {'Burrow': Burrow, **RIVALS}.items() if name in chosen}
    systems.update({path: other_burrow(os.path.abspath(path)) for path in options.other})
    if options.outage:
        return publish(outage.measure(systems, options), options.write)
    if options.table:
        return publish(manual_table.measure(systems, options), options.write)
    return workload_rounds.compare(systems, options)


if __name__ == '__main__':
    sys.exit(main())
