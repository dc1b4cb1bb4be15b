"""The table of deploy/manual/performance.md: the same shapes of load against each system, in one run."""
import contextlib
import os
import re
import tempfile
import textwrap
import time

from burrow_node import ROOT, SHIM
from rivals import written_by_tree
from run import Series, note, try_one
from systems import RIVALS, Burrow, load

PAGE = os.path.join(ROOT, 'deploy/manual/performance.md')
SYSTEMS = {'Burrow': Burrow, **RIVALS}
KIB, MIB = 1 << 10, 1 << 20
SLOW_MS = 2
SHAPES = ((64, 1), (8, 8))  # connections, and requests in flight on each
BYTES_PER_SECOND_MAX = 128 * MIB  # of a row's duration; Redis keeps all of it in memory


class Disk:
    """Switches the delay of test/support/slow_sync.c in all servers that are started from now on."""

    def __init__(self, directory):
        self.switch = os.path.join(directory, 'sync-delay')
        os.environ.update(LD_PRELOAD=SHIM, BURROW_SYNC_STALL_FILE=self.switch)

    @contextlib.contextmanager
    def slowed(self, milliseconds):
        if milliseconds:
            with open(self.switch + '.new', 'w') as f:
                f.write(str(milliseconds))
            os.rename(self.switch + '.new', self.switch)  # an empty file would block syncs
        try:
            yield
        finally:
            if milliseconds:
                os.remove(self.switch)


def written(servers, seconds):
    """Bytes written so far, once the servers have paused for a second, or after five times `seconds`."""
    until, before = time.monotonic() + 5 * seconds, None
    while True:
        now = sum(written_by_tree(process.pid) for process in servers.processes)
        if (before is not None and now - before < MIB) or time.monotonic() > until:
            return now
        before = now
        time.sleep(1)


class Turn:
    """All rows for one system, on servers that are started once."""

    def __init__(self, name, servers, disk, series, seconds):
        self.name, self.servers, self.disk, self.series, self.seconds = name, servers, disk, series, seconds
        self.stored = 0

    def row(self, workload, delay, measure):
        nodes = 'One node' if self.servers.size == 1 else 'Three nodes'
        syncs = '-' if delay is None else f'+ {delay} ms' if delay else 'local'
        try_one(self.series, (f'{nodes}: {workload} | {syncs}', self.name), measure)

    def inserts(self, size, connections, window, delay):
        def measure():
            with self.disk.slowed(delay):
                result = load(self.servers, connections, self.seconds, window=window, size=size, random=1,
                              messages=int(self.seconds * BYTES_PER_SECOND_MAX / size))
            self.stored += result['messages'] * size
            return {'value': result['rate']}
        self.row(f'insert {size // KIB} KiB, {connections} × {window}', delay, measure)

    def workers(self, count, limit, delay, per_second):
        """From a backlog in a queue of its own, which lasts for the row's duration at `per_second`."""
        def measure():
            queue, messages = f'{self.servers.targets[0]}-{count}-{delay}', int(per_second * self.seconds)
            load(self.servers, 8, 120, queue, window=8, random=1, messages=messages)
            with self.disk.slowed(delay):
                return {'value': load(self.servers, 0, 120, queue, workers=count, limit=limit, messages=messages)['rate']}
        self.row(f'take {limit} and acknowledge, {count} worker{"s" * (count > 1)}', delay, measure)

    def backlog(self, size, shapes):
        """Inserts in each shape and on each disk, then what all of them have written."""
        before, self.stored = written(self.servers, self.seconds), 0
        for shape in shapes:
            for delay in (0, SLOW_MS):
                self.inserts(size, *shape, delay)
        if self.stored:
            self.row(f'bytes written per byte of these {size // KIB} KiB messages', None,
                     lambda: {'ratio': (written(self.servers, self.seconds) - before) / self.stored})

    def run(self):
        # A warm-up. In a new Burrow cluster, unused shards fall asleep after 5 s.
        load(self.servers, 8, self.seconds * (0.5 if self.servers.size == 1 else 3), rate=2000)
        if self.servers.size > 1:
            return self.backlog(KIB, SHAPES)
        if self.name != 'NATS':
            self.workers(64, 10, 0, 25000)
            self.workers(1, 1, SLOW_MS, 200)
        self.backlog(KIB, (*SHAPES, (1, 64)))
        self.backlog(64 * KIB, SHAPES)


def sync_microseconds(directory):
    """The median time to append 4 KiB to a file and sync it."""
    times = []
    with tempfile.TemporaryFile(dir=directory, buffering=0) as f:
        for _ in range(201):
            f.write(b'x' * 4096)
            begin = time.perf_counter()
            os.fdatasync(f.fileno())
            times.append(time.perf_counter() - begin)
    return sorted(times)[100] * 1e6


def figures(series, names, command, sync_us):
    """The section of the manual."""
    with open('/proc/cpuinfo') as f:
        model = re.search(r'^model name\s*: (.*)', f.read(), re.M)
    text = (f'All figures come from one run of `{command}`, on one machine: {model[1] if model else "unknown processor"}, '
            f'{len(os.sched_getaffinity(0))} cores, shared by the client and all servers. A local sync takes {sync_us:.0f} µs; '
            f'"+ {SLOW_MS} ms" adds that much to each, like a cloud disk. Values are messages per second, unless the row says '
            'otherwise. "8 × 8" means 8 connections with 8 requests in flight on each. RabbitMQ has a quorum queue and Redis '
            'has `appendfsync always`, so both confirm after a sync, as Burrow does. NATS JetStream confirms without one.')
    lines = [f'| Workload | Syncs | {" | ".join(names)} |', '|---' * (2 + len(names)) + '|']
    for label in dict.fromkeys(label for label, _ in series.rounds):
        cells = [series.shown((label, name), 'ratio', 1, 1) if 'per byte' in label else series.shown((label, name), 'value')
                 for name in names]
        lines.append(f'| {label} | {" | ".join(cells)} |')
    return '## Figures\n\n' + textwrap.fill(text, 120) + '\n\n' + '\n'.join(lines) + '\n\n'


def run(names, rounds, seconds, write):
    """Returns the exit status."""
    names, series = names or list(SYSTEMS), Series()
    if not os.path.exists(SHIM):
        raise SystemExit(f'{SHIM} is missing; run deploy/build release burrow_shims')
    with tempfile.TemporaryDirectory(prefix='burrow-table-') as directory:
        sync_us, disk = sync_microseconds(directory), Disk(directory)
        for size, name in [(size, name) for size in (1, 3) for name in names if (size, name) != (3, 'Redis')] * rounds:
            note(f'{name}, {size} of them')
            with SYSTEMS[name](size) as servers:
                Turn(name, servers, disk, series, seconds).run()
    section = figures(series, names, f'test/bench/side_by_side.py --table --rounds {rounds} --seconds {seconds:g}', sync_us)
    print(section, end='')
    for (label, name), why in series.failures.items():
        print(f'{name}, {label} failed: {why}')
    if write and not series.failures:
        with open(PAGE) as f:
            page = f.read()
        with open(PAGE, 'w') as f:
            f.write(re.sub(r'## Figures\n.*?(?=^## )', lambda _: section, page, count=1, flags=re.S | re.M))
    return 1 if series.failures else 0
