#!/usr/bin/env test/python
"""Our JavaScript client beside BullMQ, and our Python client beside Celery, both on Redis with appendfsync always.

It prints the tables of the manual's performance page. Each measurement has a new server and a new client process, and
its first quarter is a warm-up. Needs build/optimized/burrow, npm, and Debian's redis-server, python3-celery and
python3-redis.
"""
import argparse
import collections
import contextlib
import os
import pathlib
import re
import statistics
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from typing import NamedTuple

from celery_jobs import celery_table
from report import MANUAL, machine, number, paragraph, replace_section
from rivals import Redis, version_of
from run import note
from support.burrow_node import ROOT, Client
from support.npm import npm_package
from systems import Burrow

HERE = os.path.dirname(os.path.abspath(__file__))
CLIENTS = ROOT + '/deploy/clients'
PYTHON = '/usr/bin/python3'
BULLMQ_VERSION, REDIS_DRIVER = '6.9.14', 'ioredis@6.2.0'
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
    job_ms: int = 0


class Figures(NamedTuple):
    rate: float
    client_cpu_us: float
    server_cpu_us: float
    requests: float  # per job; this and the next are measured only for results
    p99_ms: float


Medians = dict[str, Figures]  # by side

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
    Row('JavaScript, 100 callers', 'burrow', 'bullmq', 'result', 100, 8000),
    Row('JavaScript, 200 callers, jobs of 0.2 s', 'burrow', 'bullmq', 'result', 200, 4000, job_ms=200),
    Row('JavaScript, 1000 callers', 'burrow', 'bullmq', 'result', 1000, 16_000),
    Row('asyncio, 1000 callers', 'asyncio', None, 'result', 1000, 12_000),
)


def program(library: str, clients: str) -> list[str]:
    if library == 'burrow':
        return ['node', HERE + '/jobs_load.cjs', library, clients + '/javascript']
    if library == 'bullmq':
        return ['node', HERE + '/jobs_load.cjs', library, npm_package('bullmq', BULLMQ_VERSION, REDIS_DRIVER) + '/node_modules/bullmq']
    return ['env', f'PYTHONPATH={clients}/python', PYTHON, HERE + '/jobs_load.py', library]


@contextlib.contextmanager
def running(command: list[str], *arguments: object) -> Iterator[Callable[[], list[float]]]:
    """Yields a function that reads the program's next line of numbers."""
    def read() -> list[float]:
        if line := load.stdout.readline():
            return [*map(float, line.split())]
        errors.seek(0)
        raise RuntimeError(f'{load.args} did not finish: {errors.read()[-1000:]}')

    with tempfile.TemporaryFile('w+') as errors:
        with subprocess.Popen([*command, *map(str, arguments)], stdout=subprocess.PIPE, stderr=errors, text=True) as load:
            watchdog = threading.Timer(MAX_SECONDS, load.kill)
            watchdog.start()
            try:
                yield read
            finally:
                watchdog.cancel()
                load.kill()


def requests_served(server: Burrow | Redis) -> float:
    """Redis counts its reads, each of which can have several pipelined commands."""
    if isinstance(server, Redis):
        text = subprocess.check_output(['redis-cli', '-p', str(server.ports[0]), 'info', 'stats'], text=True)
        return float(re.findall(r'total_reads_processed:(\d+)', text)[0])
    text = Client(server.nodes[0].admin).call('GET', '/metrics').body.decode()
    return sum(map(float, re.findall(r'^burrow_http_requests_total.* (\S+)$', text, re.M)))


def measure(row: Row, library: str, clients: str, scale: int) -> Figures:
    is_peer, has_results = library == row.peer, row.workload == 'result'
    with (PeerRedis if is_peer else Burrow)(1) as server, contextlib.ExitStack() as programs:
        port = server.ports[0]
        if has_results:
            if not is_peer:
                Client(port).call('PATCH', '/v1.0/bench/jobs/~settings', {'keep_finished': 600})
            programs.enter_context(running(program(library if is_peer else 'burrow', clients), port, 'serve', 100, row.job_ms))
        read = programs.enter_context(running(program(library, clients), port, row.workload, row.concurrency, row.count * scale))
        first, last = ([*read(), server.cpu_seconds(), requests_served(server) if has_results else 0] for _ in range(2))
        p99 = statistics.quantiles(read(), n=100)[-1] if has_results else 0
    messages, seconds, client_cpu, server_cpu, requests = (end - start for start, end in zip(first, last))
    return Figures(messages / seconds, client_cpu * 1e6 / messages, server_cpu * 1e6 / messages, requests / messages, p99 * 1e3)


def conditions(rounds: int) -> str:
    processor = re.search(r'model name\s*: (.*)', pathlib.Path('/proc/cpuinfo').read_text())
    facts = {'processor': processor[1] if processor else os.uname().machine, 'cores': os.cpu_count()}
    return paragraph(
        f'Messages per second, and µs of CPU per message as client+server, in medians of {rounds} short rounds. '
        f'Machine: {machine({"machine": facts})}. Versions: Burrow {Burrow.version()}, Redis {Redis.version()}, '
        f'BullMQ {BULLMQ_VERSION}, Node.js {version_of("node", "-v")}, '
        f'Celery {version_of(PYTHON, "-m", "celery", "--version")}, Python {version_of(PYTHON, "-V")}.')


def rates_table(rows: dict[Row, Medians], other: str) -> str:
    lines = [f"| Workload | Burrow | {other} | Ratio | Burrow's CPU | {other}'s CPU |", '|---|--:|--:|--:|--:|--:|']
    for row, medians in rows.items():
        ours, theirs = pair = medians['Burrow'], medians.get(other)
        rates = [number(side.rate) if side else '–' for side in pair]
        costs = [f'{side.client_cpu_us:.0f}+{side.server_cpu_us:.0f}' if side else '–' for side in pair]
        ratio = f'{ours.rate / theirs.rate:.1f}' if theirs else '–'
        lines.append(f'| {" | ".join([row.label, *rates, ratio, *costs])} |')
    return '\n'.join(lines)


def results_table(rows: dict[Row, Medians], other: str) -> str:
    lines = [f'| Send, run, get the result: Burrow / {other} | Per second | 99th percentile, ms | Requests per job |', '|---|--:|--:|--:|']
    for row, medians in rows.items():
        sides = [medians[side] for side in ('Burrow', other) if side in medians]
        cells = zip(*((number(side.rate), number(side.p99_ms), f'{side.requests:.2f}') for side in sides))
        lines.append(f'| {" | ".join([row.label, *map(" / ".join, cells)])} |')
    return '\n'.join(lines)


def tables(results: dict[Row, dict[str, list[Figures]]], other: str) -> str:
    rows_by_table = collections.defaultdict(dict)
    for row, rounds in results.items():
        medians = {side: Figures(*map(statistics.median, zip(*figures))) for side, figures in rounds.items()}
        rows_by_table[results_table if row.workload == 'result' else rates_table][row] = medians
    return '\n\n'.join(table(rows, other) for table, rows in rows_by_table.items())


def write_section(mode: str, section: str) -> None:
    page = pathlib.Path(ROOT, MANUAL)
    page.write_text(replace_section(page.read_text(), mode, section, MARKER))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--rounds', type=int, default=3)
    parser.add_argument('--scale', type=int, default=1, help='multiplies the number of messages')
    parser.add_argument('--only', default='', help='a part of the labels of the rows to measure')
    parser.add_argument('--other', type=os.path.abspath, help='also measures this copy of deploy/clients')
    parser.add_argument('--write', action='store_true', help='updates the performance page; needs an idle machine')
    parser.add_argument('--celery', action='store_true', help='instead measures Celery on Burrow and on Redis')
    options = parser.parse_args()
    if options.celery:
        section = celery_table(options.rounds, options.only, PeerRedis, running, requests_served)
        print(section)
        if options.write:
            write_section('celery --write', section)
        return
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
    section = f'{preface}\n\n{tables(results, "Peer")}'
    print(section)
    if options.other:
        print('\n' + tables(results, 'Other'))
    if options.write:
        write_section('write', section)


if __name__ == '__main__':
    main()
