#!/usr/bin/env test/python
"""Our JavaScript client beside BullMQ, and our Python client beside Celery, both on Redis with appendfsync always.

It prints the table of the manual's performance page. Each measurement has a new server and a new client process, and
its first quarter is a warm-up. Needs build/optimized/burrow, npm, and Debian's redis-server, python3-celery and
python3-redis.
"""
import argparse
import collections
import os
import pathlib
import re
import statistics
import subprocess
import tempfile
import threading
from typing import NamedTuple

from report import MANUAL, machine, number, paragraph, replace_section
from rivals import Redis, version_of
from run import note
from support.burrow_node import ROOT
from support.npm import npm_package
from systems import Burrow

HERE = os.path.dirname(os.path.abspath(__file__))
CLIENTS = ROOT + '/deploy/clients'
PYTHON = '/usr/bin/python3'
BULLMQ_VERSION, REDIS_DRIVER = '6.9.0', 'ioredis@6.2.0'
MAX_SECONDS = 300
MARKER = '<!-- Written by test/bench/jobs.py --{mode} -->'


class PeerRedis(Redis):
    """It stays in our session, as a node does, because Linux may share the CPU by session."""
    grouping = {'process_group': 0}


class Row(NamedTuple):
    label: str
    library: str
    peer: str | None
    workload: str
    concurrency: int
    count: int


class Figures(NamedTuple):
    rate: float
    client_cpu_us: float
    server_cpu_us: float


ROWS = (
    Row('JavaScript, awaited sends', 'burrow', 'bullmq', 'send', 1, 4000),
    Row('JavaScript, 100 concurrent sends', 'burrow', 'bullmq', 'send', 100, 40_000),
    Row('JavaScript, bulk sends', 'burrow', 'bullmq', 'bulk', 1, 24_000),
    Row('JavaScript, jobs, 1 slot', 'burrow', 'bullmq', 'work', 1, 3000),
    Row('JavaScript, jobs, 10 slots', 'burrow', 'bullmq', 'work', 10, 8000),
    Row('JavaScript, jobs, 100 slots', 'burrow', 'bullmq', 'work', 100, 16_000),
    Row('Python, awaited sends', 'threads', 'celery', 'send', 1, 1200),
    Row('Python, jobs, 1 slot', 'threads', 'celery', 'work', 1, 1000),
    Row('Python, 100 concurrent sends', 'threads', None, 'send', 100, 6000),
    Row('Python, jobs, 100 slots', 'threads', None, 'work', 100, 12_000),
    Row('asyncio, awaited sends', 'asyncio', None, 'send', 1, 1200),
    Row('asyncio, 100 concurrent sends', 'asyncio', None, 'send', 100, 6000),
    Row('asyncio, jobs, 100 slots', 'asyncio', None, 'work', 100, 12_000),
)


def program(library: str, clients: str) -> list[str]:
    if library == 'burrow':
        return ['node', HERE + '/jobs_load.cjs', library, clients + '/javascript']
    if library == 'bullmq':
        return ['node', HERE + '/jobs_load.cjs', library, npm_package('bullmq', BULLMQ_VERSION, REDIS_DRIVER) + '/node_modules/bullmq']
    return ['env', f'PYTHONPATH={clients}/python', PYTHON, HERE + '/jobs_load.py', library]


def measure(row: Row, library: str, clients: str, scale: int) -> Figures:
    with (PeerRedis if library == row.peer else Burrow)(1) as server, tempfile.TemporaryFile('w+') as errors:
        arguments = map(str, (server.ports[0], row.workload, row.concurrency, row.count * scale))
        with subprocess.Popen([*program(library, clients), *arguments], stdout=subprocess.PIPE, stderr=errors, text=True) as load:
            watchdog = threading.Timer(MAX_SECONDS, load.kill)
            watchdog.start()
            try:
                first, last = ([*map(float, load.stdout.readline().split()), server.cpu_seconds()] for _ in range(2))
            finally:
                watchdog.cancel()
                load.kill()
        if len(last) == 1:
            errors.seek(0)
            raise RuntimeError(f'"{row.label}" did not finish with {library}: {errors.read()[-1000:]}')
    messages, seconds, client_cpu, server_cpu = (end - start for start, end in zip(first, last))
    return Figures(messages / seconds, client_cpu * 1e6 / messages, server_cpu * 1e6 / messages)


def conditions(rounds: int) -> str:
    processor = re.search(r'model name\s*: (.*)', pathlib.Path('/proc/cpuinfo').read_text())
    facts = {'processor': processor[1] if processor else os.uname().machine, 'cores': os.cpu_count()}
    return paragraph(
        f'Messages per second, and µs of CPU per message as client+server, in medians of {rounds} short rounds. '
        f'Machine: {machine({"machine": facts})}. Versions: Burrow {Burrow.version()}, Redis {Redis.version()}, '
        f'BullMQ {BULLMQ_VERSION}, Node.js {version_of("node", "-v")}, '
        f'Celery {version_of(PYTHON, "-m", "celery", "--version")}, Python {version_of(PYTHON, "-V")}.')


def table(results: dict[Row, dict[str, list[Figures]]], other: str) -> str:
    lines = [f"| Workload | Burrow | {other} | Ratio | Burrow's CPU | {other}'s CPU |", '|---|--:|--:|--:|--:|--:|']
    for row, rounds in results.items():
        medians = {side: Figures(*map(statistics.median, zip(*figures))) for side, figures in rounds.items()}
        ours, theirs = pair = medians['Burrow'], medians.get(other)
        rates = [number(side.rate) if side else '–' for side in pair]
        costs = [f'{side.client_cpu_us:.0f}+{side.server_cpu_us:.0f}' if side else '–' for side in pair]
        ratio = f'{ours.rate / theirs.rate:.1f}' if theirs else '–'
        lines.append(f'| {" | ".join([row.label, *rates, ratio, *costs])} |')
    return '\n'.join(lines)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--rounds', type=int, default=3)
    parser.add_argument('--scale', type=int, default=1, help='multiplies the number of messages')
    parser.add_argument('--only', default='', help='a part of the labels of the rows to measure')
    parser.add_argument('--other', type=os.path.abspath, help='also measures this copy of deploy/clients')
    parser.add_argument('--write', action='store_true', help='updates the performance page; needs an idle machine')
    options = parser.parse_args()
    results = {row: collections.defaultdict(list) for row in ROWS if options.only in row.label}
    if not results or min(options.rounds, options.scale) < 1:
        parser.error('there is nothing to measure')
    preface = conditions(options.rounds)
    for turn in range(options.rounds):
        for row, rounds in results.items():
            sides = [('Burrow', row.library, CLIENTS), ('Peer', row.peer, CLIENTS), ('Other', row.library, options.other)]
            for side, library, clients in sides[::-1 if turn % 2 else 1]:
                if library and clients:
                    rounds[side].append(measure(row, library, clients, options.scale))
                    note(f'{row.label}, {side}: {number(rounds[side][-1].rate)}')
    section = f'{preface}\n\n{table(results, "Peer")}'
    print(section)
    if options.other:
        print('\n' + table(results, 'Other'))
    if options.write:
        page = pathlib.Path(ROOT, MANUAL)
        page.write_text(replace_section(page.read_text(), 'write', section, MARKER))


if __name__ == '__main__':
    main()
