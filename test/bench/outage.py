"""An outage of the workers: each system stores a backlog beside a quiet tenant, is killed, restarts and is drained."""
import argparse
import concurrent.futures
import contextlib
import os
import time
from collections.abc import Callable, Collection
from typing import Any

import chart
import disk
import manual_table
import report
from cluster import SIZE
from rivals import descendants
from run import note
from systems import BATCH, Figures, insert_batches, load

CHART = 'test/bench/outage.svg'
STEPS, SECONDS_MAX = 10, 1800
# Connections, and messages in flight on each. Every system uses the shape that is fastest for it in a short trial.
SHAPES = ((4, 100), (16, 100), (2, 1000))

Shape = tuple[int, int]

RESTART = 'Restart after `kill -9`, s'
ROWS: dict[str, Callable[[Figures], str]] = {
    'Messages stored per second': lambda r: report.number(r['fill']['rate']),
    'Messages drained per second': lambda r: report.number(r['drain']['rate']),
    'Peak memory, MiB': lambda r: report.number(max(r['fill']['memory_kib'], r['drain']['memory_kib']) / 1024),
    'Bytes written per byte, filling': lambda r: f'{r["fill"]["written"]:.1f}',
    'Bytes written per byte, draining': lambda r: f'{r["drain"]["written"]:.1f}',
    RESTART: lambda r: f'{r["restart_seconds"]:.1f}',
    'Refused messages of the backlog': lambda r: str(r['fill']['errors']),
    'Quiet tenant: refused inserts': lambda r: str(r['fill']['quiet_errors'] + r['drain']['quiet_errors']),
    'Quiet tenant: slowest insert, ms': lambda r: report.number(max(r['fill']['quiet_max'], r['drain']['quiet_max']) / 1000),
    'Senders × messages in flight': lambda r: '{} × {}'.format(*r['fill']['shape']),
    'Workers × messages in flight': lambda r: '{} × {}'.format(*r['drain']['shape']),
}
HEADLINES = ('Messages stored per second', 'Messages drained per second', 'Peak memory, MiB', RESTART)


def fill(servers: Any, queue: str, shape: Shape, messages: int) -> Figures:
    return {'shape': shape, **insert_batches(servers, shape[0], SECONDS_MAX, queue, shape[1], allow_refusals=True,
                                             messages=messages, step=messages // STEPS)}


def drain(servers: Any, queue: str, shape: Shape, messages: int) -> Figures:
    limit = min(shape[1], BATCH) if servers.dialect == 'http' else shape[1]
    return {'shape': (shape[0], limit), **load(servers, 0, SECONDS_MAX, queue, workers=shape[0], limit=limit,
                                               messages=messages, step=messages // STEPS)}


def best_shapes(system: Any, messages: int) -> tuple[Shape, Shape]:
    fills, drains = {}, {}
    with system(1) as servers:
        for number, shape in enumerate(SHAPES):
            queue = servers.queue(f'trial{number}')
            filled = fill(servers, queue, shape, messages)
            fills[shape], drains[shape] = filled['rate'], drain(servers, queue, shape, filled['messages'])['rate']
    return max(SHAPES, key=fills.__getitem__), max(SHAPES, key=drains.__getitem__)


def memory_kib(servers: Any) -> int:
    """The proportional set size, which counts the memory that processes share only once."""
    total = 0
    for pid in (pid for process in servers.processes for pid in descendants(process.pid)):
        with contextlib.suppress(OSError), open(f'/proc/{pid}/smaps_rollup', encoding='ascii') as lines:
            total += sum(int(line.split()[1]) for line in lines if line.startswith('Pss:'))
    return total


def observe(servers: Any, phase: Callable[[], Figures]) -> Figures:
    """Runs the phase beside a quiet tenant, and samples the memory every two seconds."""
    queue = '/v1.0/quiet/q' if servers.dialect == 'http' else servers.queue('quiet')
    os.sync()
    before, memory = disk.bytes_written(), memory_kib(servers)
    quiet: list[Figures] = []
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(phase)
        while not quiet or not running.done():
            quiet.append(load(servers, 1, SECONDS_MAX, queue, allow_refusals=True, rate=20, messages=40))
            memory = max(memory, memory_kib(servers))
    result = running.result()
    os.sync()
    return {**result, 'memory_kib': memory, 'written': (disk.bytes_written() - before) / result['messages'] / SIZE,
            'quiet_errors': sum(one['errors'] for one in quiet), 'quiet_max': max(one['max'] for one in quiet)}


def restart_seconds(servers: Any, queue: str) -> float:
    """Until the deep queue has confirmed one more message."""
    begin = time.monotonic()
    servers.crash_and_restart(SECONDS_MAX)
    while time.monotonic() - begin < SECONDS_MAX:
        with contextlib.suppress(RuntimeError):  # Redis refuses commands while it loads
            load(servers, 1, SECONDS_MAX, queue, messages=1)
            return time.monotonic() - begin
        time.sleep(0.1)
    raise RuntimeError('the queue did not return after the restart')


def run_outage(system: Any, messages: int) -> Figures:
    senders, workers = best_shapes(system, min(messages, 50_000))
    with system(1) as servers:
        queue = servers.queue('backlog')
        filled = observe(servers, lambda: fill(servers, queue, senders, messages))
        seconds = restart_seconds(servers, queue)
        drained = observe(servers, lambda: drain(servers, queue, workers, filled['messages'] + 1))
    return {'fill': filled, 'restart_seconds': seconds, 'failed_starts': servers.failed_starts, 'drain': drained}


def measure(systems: dict[str, Any], options: argparse.Namespace) -> Figures:
    results: Figures = {'outage': options.outage, 'machine': manual_table.machine(), 'versions': {}, 'values': {}, 'failures': []}
    for name in (name for name, system in systems.items() if system.dialect != 'nats'):
        note(name)
        try:
            results['versions'][name] = systems[name].version()
            results['values'][name] = run_outage(systems[name], options.outage)
        except manual_table.FAILURES as error:
            manual_table.record_failure(results, name, 'outage', error)
        manual_table.save(results, options.results)
    return results


def table(results: Figures, labels: Collection[str]) -> str:
    values = results['values']
    caption = (f'One run per system, with {report.number(results["outage"])} unnamed messages of 1 KiB. Machine: {report.machine(results)}, '
               f'shared by the client and the server. Versions: {report.versions(results)}.')
    caption += ''.join(f' {name} did not complete the run.' for name in results['versions'] if name not in values)
    lines = ['| Figure | ' + ' | '.join(values) + ' |', '|---' + '|--:' * len(values) + '|']
    lines += ['| ' + ' | '.join([label, *map(ROWS[label], values.values())]) + ' |' for label in labels]
    notes = [f'{name} exited during a start after the kill, so its restart time includes another start.'
             for name, figures in values.items() if figures['failed_starts'] and RESTART in labels]
    return '\n\n'.join([report.paragraph(caption), '\n'.join(lines), *notes])


def full_section(results: Figures, labels: Collection[str] = ROWS) -> str:
    return f'{table(results, labels)}\n\n![Rates at each depth]({os.path.basename(CHART)})'


def rates_by_depth(figures: Figures, phase: str, planned: int) -> list[tuple[float, float]]:
    stored, times = figures['fill']['messages'], [0, *figures[phase]['steps']]
    step = (planned if phase == 'fill' else stored) // STEPS
    points = [((n + 0.5) * step, step / (end - begin)) for n, (begin, end) in enumerate(zip(times, times[1:])) if end > begin]
    return points if phase == 'fill' else [(stored - done, rate) for done, rate in points]


def write(results: Figures, root: str) -> list[str]:
    if 'Burrow' not in results['values']:
        raise ValueError('Burrow did not complete the run')
    panels = {heading: {name: rates_by_depth(figures, phase, results['outage']) for name, figures in results['values'].items()}
              for phase, heading in (('fill', 'Filling'), ('drain', 'Draining'))}
    picture = chart.draw_lines('Messages per second, by the number of waiting messages', panels, results['outage'])
    others = [label for label in ROWS if label not in HEADLINES]
    sections = {report.COMPARISON: full_section(results, others), report.MANUAL: table(results, HEADLINES)}
    return report.update_pages(root, 'outage', sections, {CHART: picture})
