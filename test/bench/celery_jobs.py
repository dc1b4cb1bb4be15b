"""The table of `jobs.py --celery`: one Celery application on Burrow and on Redis."""
import collections
import statistics

from report import number
from run import note
from support.burrow_node import ROOT
from systems import Burrow

ROWS = (
    ('Tasks without a result', 'plain', 3000),
    ('Tasks that store a result', 'results', 3000),
    ('`delay().get()`, one at a time', 'round_trips', 300),
    ('Parts of a chord of 1000', 'one_chord', 1000),
    ('Parts of a chord of 10 000', 'one_chord', 10_000),
)
WAITERS = 500


def load_command(server) -> list[str]:
    address = f'127.0.0.1:{server.ports[0]}'
    url = f'burrow://{address}/v1.0/bench' if isinstance(server, Burrow) else f'redis://{address}'
    return ['env', f'CELERY_URL={url}', f'PYTHONPATH={ROOT}/deploy/clients/python:{ROOT}/test', '/usr/bin/python3',
            f'{ROOT}/test/bench/celery_load.py', str(server.processes[0].pid)]


def celery_table(rounds: int, only: str, redis, running, requests_served) -> str:
    """The last three arguments are the server and the helpers of jobs.py."""
    lines = ['| Burrow / Redis | Per second | ms each | CPU of all processes, µs each | Ratio of CPU |', '|---|--:|--:|--:|--:|']
    for label, workload, count in (row for row in ROWS if only in row[0]):
        samples = collections.defaultdict(list)
        for turn in range(rounds):
            for system in (Burrow, redis)[::-1 if turn % 2 else 1]:
                with system(1) as server, running(load_command(server), workload, count) as read:
                    samples[system].append(read())
        ours, theirs = ([*map(statistics.median, zip(*samples[system]))] for system in (Burrow, redis))
        cells = zip(*((number(1 / seconds), f'{seconds * 1e3:.1f}', number(cpu * 1e6)) for seconds, cpu in (ours, theirs)))
        lines.append(f'| {label} | {" | ".join(map(" / ".join, cells))} | {ours[1] / theirs[1]:.1f} |')
        note(lines[-1])
    if only in 'waiting threads':
        with Burrow(1) as server, running(load_command(server), 'waiters', WAITERS) as read:
            (start, before), (end, after) = ((*read(), requests_served(server)) for _ in range(2))
        lines.append(f'\nAfter ten seconds, {WAITERS} waiting threads send {(after - before) / (end - start):.0f} requests a second.')
    return '\n'.join(lines)
