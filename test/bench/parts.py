#!/usr/bin/env test/python
"""Jobs with parts: their rate beside a BullMQ flow and a Celery chord, both on Redis with appendfsync always; the node's
CPU per part in small and large jobs; and the cost of parents that wait.

A rate covers the time from sending the parent to its result, after a warm-up. Needs what jobs.py needs.
"""
import argparse
import statistics
import time
from collections.abc import Callable

from celery_jobs import load_command
from jobs import BULLMQ_VERSION, CLIENTS, HERE, REDIS_DRIVER, PeerRedis, running
from run import note
from support.npm import npm_package
from systems import Burrow

PARTS, FEW_PARTS, MANY_PARTS, WAITING_PARENTS = 10_000, 1000, 100_000, 10_000
IDLE_SECONDS = 30  # three of the intervals at which a tally reports
UNLIMITED = ['--limits-requests', '0']
JAVASCRIPT = ['node', HERE + '/parts_load.cjs', 'burrow', CLIENTS + '/javascript']
PYTHON = ['env', f'PYTHONPATH={CLIENTS}/python', '/usr/bin/python3', HERE + '/parts_load.py']


def measure(server: Burrow | PeerRedis, command: list[str], parents: int, parts: int) -> tuple[float, float]:
    """Parts per second, and the server's seconds of CPU per part. The program prints the time before and after."""
    with server, running(command, server.ports[0], 'run', parents, parts) as read:
        (start, cpu_before), (end, cpu_after) = ((*read(), server.cpu_seconds()) for _ in range(2))
    return parents * parts / (end - start), (cpu_after - cpu_before) / (parents * parts)


def burrow_rate(command: list[str]) -> float:
    return measure(Burrow(1, UNLIMITED), command, 1, PARTS)[0]


def flow_rate() -> float:
    package = npm_package('bullmq', BULLMQ_VERSION, REDIS_DRIVER) + '/node_modules/bullmq'
    return measure(PeerRedis(1), ['node', HERE + '/parts_load.cjs', 'bullmq', package], 1, PARTS)[0]


def chord_rate() -> float:
    with PeerRedis(1) as server, running(load_command(server), 'one_chord', PARTS) as read:
        return 1 / read()[0]


def cpu_us_per_part(parts: int) -> float:
    """Both sizes have the same number of parts in all."""
    return measure(Burrow(1, UNLIMITED), JAVASCRIPT, MANY_PARTS // parts, parts)[1] * 1e6


def idle_percent() -> float:
    with Burrow(1, UNLIMITED) as server:
        with running(JAVASCRIPT, server.ports[0], 'wait', WAITING_PARENTS, 1) as read:
            read()
        time.sleep(5)
        before = server.cpu_seconds()
        time.sleep(IDLE_SECONDS)
        return (server.cpu_seconds() - before) / IDLE_SECONDS * 100


# Each has its target, and a figure or the two sides of a ratio.
ROWS: dict[str, tuple[str, list[Callable[[], float]]]] = {
    'JavaScript / a BullMQ flow, parts per second': ('at least 2', [lambda: burrow_rate(JAVASCRIPT), flow_rate]),
    "Python / Celery's chord, parts per second": ('at least 10', [lambda: burrow_rate(PYTHON), chord_rate]),
    "The node's CPU per part, µs, with 100 000 / 1000 parts":
        ('at most 1.2', [lambda: cpu_us_per_part(MANY_PARTS), lambda: cpu_us_per_part(FEW_PARTS)]),
    '10 000 waiting parents, % of a core': ('under 5', [idle_percent]),
}


def table_row(label: str, rounds: int) -> str:
    target, sides = ROWS[label]
    samples = [[side() for side in sides] for _ in range(rounds)]
    note(f'{label}: {samples}')
    medians = [statistics.median(figures) for figures in zip(*samples)]
    ratio = f'{medians[0] / medians[1]:.2f}' if len(medians) == 2 else '–'
    return f'| {label} | {" / ".join(f"{median:.1f}" for median in medians)} | {ratio} | {target} |'


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--rounds', type=int, default=3)
    parser.add_argument('--only', default='', help='a part of the labels of the rows to measure')
    options = parser.parse_args()
    labels = [label for label in ROWS if options.only in label]
    if not labels or options.rounds < 1:
        parser.error('there is nothing to measure')
    rows = [table_row(label, options.rounds) for label in labels]
    print('| Load | Median | Ratio | Target |', '|---|--:|--:|--:|', *rows, sep='\n')


if __name__ == '__main__':
    main()
