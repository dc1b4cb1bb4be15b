"""Nodes that run with emulator/slow_threads.cpp, and what that library records about their threads and actors."""
import collections
import contextlib
import os
import pathlib
import re
import struct
import tempfile
import time
from collections.abc import Iterator
from typing import NamedTuple

from support.burrow_node import TREE, Node
from support.partitioned import EvenCluster
from systems import Burrow

LIBRARY = os.environ.get('BURROW_SLOW_THREADS', os.path.join(TREE, 'test/slow_threads.so'))
USAGE_RECORD, THREAD_BITS = struct.Struct('Q4q24s'), 24
SHARDS = 64
ACTORS_WITH_THREADS = ('log_writer', 'reader')


class Machine(NamedTuple):
    cores: int
    slowdown: int
    sync_ms: float
    disk_mb_per_s: int


class Member(NamedTuple):
    """An actor, or a thread without the actors that ran on it. Its stage is its kind."""
    stage: str
    process: int
    number: int


class Usage:
    """The times are nanoseconds on the nodes' clocks."""

    def __init__(self) -> None:
        self.cpu: collections.Counter[Member] = collections.Counter()
        self.late = 0
        self.log_syncs = 0
        self.in_log_syncs = 0


class EmulatedNodes(Burrow):
    """They run at the machine's own pace until `slowed` begins, and never return to it."""

    def __init__(self, program: str, size: int, machine: Machine, arguments: list[str]) -> None:
        super().__init__(size, ['--resources-cores', str(machine.cores), '--limits-stored-bytes', '0', *arguments])
        self.program, self.machine = program, machine
        self.load_options = {'unnamed': 1}

    def __enter__(self) -> 'EmulatedNodes':
        with contextlib.ExitStack() as started:
            self._directory = pathlib.Path(started.enter_context(tempfile.TemporaryDirectory(prefix='burrow-emulator-')))
            if self.size == 1:
                self.nodes = [started.enter_context(Node(arguments=self.arguments))]
                start = self.nodes[0].start
            else:
                cluster = started.enter_context(EvenCluster(self.size, SHARDS, [*self.arguments, '--leaders-follow', 'false']))
                self.nodes, start = cluster.members, cluster.start
            for node in self.nodes:
                node.program = self.program
                node.environment = {'LD_PRELOAD': LIBRARY, 'BURROW_EMULATOR_DIR': str(self._directory)}
            start()
            self.push(started.pop_all())
        self.ports, self.processes = [node.http for node in self.nodes], [node.process for node in self.nodes]
        return self

    @contextlib.contextmanager
    def slowed(self, usage: Usage) -> Iterator[None]:
        """Adds to `usage` what the nodes use during the block."""
        machine, notice = self.machine, 0.02
        with open(self._directory / 'pace', 'r+b') as pace:
            os.pwrite(pace.fileno(), struct.pack('3q', machine.slowdown, int(machine.sync_ms * 1e6), 10**6 // machine.disk_mb_per_s), 8)
            os.pwrite(pace.fileno(), struct.pack('q', time.monotonic_ns() + int(notice * 1e9)), 0)
        time.sleep(notice)
        before = self._read_tables()
        yield
        for process, table in self._read_tables().items():
            _add_difference(usage, process, before[process], table)

    def _read_tables(self) -> dict[int, bytes]:
        return {process.pid: (self._directory / f'usage-{process.pid}').read_bytes() for process in self.processes}


def _add_difference(usage: Usage, process: int, before: bytes, after: bytes) -> None:
    """RocksDB's threads are left out, because they work in bursts that are longer than a load."""
    records = [(old, new) for old, new in zip(USAGE_RECORD.iter_unpack(before), USAGE_RECORD.iter_unpack(after)) if old != new]
    actor_names = {key >> THREAD_BITS: name.rstrip(b'\0').decode() for _, (key, *_, name) in records if name[0]}
    for old, new in records:
        actor, thread = divmod(new[0], 1 << THREAD_BITS)
        cpu, late, syncs, in_syncs = (end - start for start, end in zip(old[1:5], new[1:5]))
        thread_kind = _kind_of_thread(process, thread)
        if thread_kind.startswith('rocksdb'):
            continue
        name = actor_names.get(actor, '').replace('scheduled_actor', 'dispatcher')
        is_actor = name and name not in ACTORS_WITH_THREADS
        usage.cpu[Member(f'{name} (actor)', process, actor) if is_actor else Member(thread_kind, process, thread)] += cpu
        if re.match('log-|http|peer|actors|reader', thread_kind):  # the others wait in calls that the library does not see
            usage.late += late
        if thread_kind == 'log-writer':
            usage.log_syncs += syncs
            usage.in_log_syncs += in_syncs


def _kind_of_thread(process: int, thread: int) -> str:
    try:
        return re.sub(r'-?\d*$', '', pathlib.Path(f'/proc/{process}/task/{thread}/comm').read_text().strip())
    except FileNotFoundError:
        return 'ended threads'
