#!/usr/bin/env test/python
"""What users really send, each against the plain path that does the same work. Each row has a new node, on which the two
alternate; the table has the medians. A ratio above its target is reported, and is no failure.

usage: test/bench/user_loads.py [--rounds 3] [--scale 1] [NAME...]
  NAME     runs only the rows whose name contains it
  --scale  multiplies the number of messages and queues in a round

The row for Django installs it from PyPI."""
import argparse
import statistics
import sys
import traceback

from support.burrow_node import Node
from support.ports import free_ports
from support.webhook_receiver import ALLOW_RECEIVER
from user_load_rows import ROWS, Row, Site


def measure(row: Row, rounds: int, scale: float) -> str:
    port, = free_ports(1)
    # Names are random, and a copy for another shard is written twice. With one shard, both sides are alike.
    with Node(arguments=['--sqs', f'127.0.0.1:{port}', '--limits-queues', '0', '--shards-per-account', '1', *ALLOW_RECEIVER]) as node:
        node.start()
        with row.prepare(Site(node, port, scale)) as sides:
            results = [[side() for side in sides] for _ in range(rounds)]
    plain, load = map(statistics.median, zip(*results))
    target = f'{row.target:g}' if row.target else '-'
    return f'| {row.name} | {row.unit} | {load:,.1f} | {plain:,.1f} | {load / plain:.2f} | {target} |'


def main() -> int:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('names', nargs='*')
    parser.add_argument('--rounds', type=int, default=3)
    parser.add_argument('--scale', type=float, default=1)
    options = parser.parse_args()
    rows = [row for row in ROWS if not options.names or any(name in row.name for name in options.names)]
    if not rows:
        parser.error('no row has such a name')
    print('| Load, against the plain path | Unit | Load | Plain | Ratio | Target |\n|---|---|--:|--:|--:|--:|')
    has_failed = False
    for row in rows:
        try:
            print(measure(row, options.rounds, options.scale), flush=True)
        except Exception:
            traceback.print_exc()
            print(f'| {row.name} | failed | | | | |', flush=True)
            has_failed = True
    return int(has_failed)


if __name__ == '__main__':
    sys.exit(main())
