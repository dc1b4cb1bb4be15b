#!/usr/bin/env test/python
"""Emulates nodes with many cores on a small machine, and prints the rate of each load and the CPU time of each stage.

After each piece of work, a thread sleeps until --slowdown times as much time has passed, and the node's clocks and syncs
are slower by the same factor. So threads overlap, and batches grow, as if each thread had a core. All figures are in
the nodes' time.

Not modelled: contention for locks and cache lines, the network, and files that compete for the disk. Sleeping leaves
caches cold, which adds about a third to the CPU times. So compare programs with --other, and trust ratios above 1.3.
A run that is more than 5 % late lacked real cores; raise --slowdown.

A stage is a kind of actor, or a kind of thread without the actors that ran on it. Costs per batch shrink as batches grow,
so only a stage with a member that is nearly 100 % busy limits the rate. It needs x86-64.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import os
import shlex
import statistics
from collections.abc import Iterator
from typing import NamedTuple

from emulated_nodes import LIBRARY, EmulatedNodes, Machine, Usage
from report import number
from support.burrow_node import BINARY
from systems import Figures, insert_batches, load

BACKLOG_PER_SECOND = 400_000  # more than any take reaches
NEIGHBOUR = '/v1.0/neighbour/q'


class Workload(NamedTuple):
    kind: str
    connections: int
    queues: int = 1
    has_neighbour: bool = False  # another tenant, which inserts on one connection


WORKLOADS = {
    'insert': Workload('insert', 768),
    'neighbour': Workload('insert', 768, has_neighbour=True),
    'queues': Workload('insert', 768, queues=64),
    'batches': Workload('batches', 32),
    'take': Workload('take', 256),
}


class Result(NamedTuple):
    messages: int
    seconds: float
    neighbour_ms: float | None  # the mean time of its inserts
    usage: Usage

    @property
    def rate(self) -> float:
        return self.messages / self.seconds


def run_load(nodes: EmulatedNodes, workload: Workload, seconds: float, during: contextlib.AbstractContextManager[None]) -> Figures:
    if workload.kind == 'insert':
        return load(nodes, workload.connections, seconds, during=during, random=1, queues=workload.queues)
    if workload.kind == 'batches':
        return insert_batches(nodes, workload.connections, seconds, during=during)
    backlog = int(BACKLOG_PER_SECOND * seconds / nodes.machine.slowdown) // 100 * 100
    insert_batches(nodes, 8, 300, messages=backlog)
    return load(nodes, 0, seconds, during=during, workers=workload.connections, messages=backlog, partial=1)


def measure(program: str, workload: Workload, options: argparse.Namespace) -> Result:
    machine = Machine(options.cores, options.slowdown, options.sync, options.bandwidth)
    seconds = options.seconds * machine.slowdown
    usage, neighbours = Usage(), []
    with EmulatedNodes(program, options.nodes, machine, options.flags) as nodes, concurrent.futures.ThreadPoolExecutor(1) as pool:
        @contextlib.contextmanager
        def measuring() -> Iterator[None]:
            with nodes.slowed(usage):
                if workload.has_neighbour:
                    neighbours.append(pool.submit(load, nodes, 1, seconds, NEIGHBOUR))
                yield

        load(nodes, 8, 0.3, queues=workload.queues)  # creates the queues, and wakes their shards
        if workload.has_neighbour:
            load(nodes, 1, 0.1, NEIGHBOUR)
        if workload.kind == 'take':  # those messages lack the stamp by which workers count them
            nodes.nodes[0].client().call('DELETE', nodes.targets[0])
        figures = run_load(nodes, workload, seconds, measuring())
        neighbour_ms = 1000 / neighbours[0].result()['rate'] / machine.slowdown if neighbours else None
    return Result(figures['messages'], figures['seconds'] / machine.slowdown, neighbour_ms, usage)


def summary(result: Result, nodes: int) -> str:
    usage = result.usage
    cpu, syncs = usage.cpu.total(), max(usage.log_syncs, 1)
    text = (f'{number(result.rate)}/s on {cpu / result.seconds / 1e9:.1f} cores; {result.messages * nodes / syncs:.0f} per sync of '
            f'{usage.in_log_syncs / syncs / 1e6:.1f} ms; {100 * usage.late / cpu:.0f} % late')
    return text if result.neighbour_ms is None else f'{text}; the neighbour waits {result.neighbour_ms:.1f} ms'


def stage_table(result: Result) -> str:
    stages = collections.defaultdict(list)
    for member, cpu in result.usage.cpu.items():
        stages[member.stage].append(cpu)
    lines = [f'  {"stage":26}{"µs per message":>16}{"its busiest member":>20}']
    for stage, members in sorted(stages.items(), key=lambda item: -max(item[1])):
        if sum(members) > result.usage.cpu.total() / 100:
            lines.append(f'  {stage:26}{sum(members) / result.messages / 1e3:16.1f}{max(members) / result.seconds / 1e7:18.0f} %')
    return '\n'.join(lines)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('workloads', nargs='*', choices=[[], *WORKLOADS])
    parser.add_argument('--other', type=os.path.abspath, help='also measures this program, in alternating runs')
    parser.add_argument('--rounds', type=int, default=3)
    parser.add_argument('--nodes', type=int, default=1, help='the connections are spread over them')
    parser.add_argument('--cores', type=int, default=16, help='resources.cores')
    parser.add_argument('--slowdown', type=int, help='default: 16 for one node, and 25 for several')
    parser.add_argument('--sync', type=float, default=1, help='in milliseconds')
    parser.add_argument('--bandwidth', type=int, default=500, help='the MB/s at which a sync writes, on top of that')
    parser.add_argument('--seconds', type=float, default=0.4, help="of a load, in the nodes' time")
    parser.add_argument('--flags', type=shlex.split, default=[], help='for burrow serve')
    parser.add_argument('--stages', action='store_true', help='prints the stages of each run')
    options = parser.parse_args()
    options.slowdown = options.slowdown or (16 if options.nodes == 1 else 25)
    if min(options.rounds, options.nodes, options.slowdown, options.bandwidth, options.seconds) <= 0 or options.sync < 0:
        parser.error('numbers must be positive')
    if not os.path.exists(LIBRARY):
        parser.error(f'{LIBRARY} is missing; on x86-64, run deploy/build release burrow_bench')
    return options


def main() -> None:
    options = parse_options()
    programs = [BINARY, options.other] if options.other else [BINARY]
    for name in options.workloads or WORKLOADS:
        rates: list[list[float]] = [[] for _ in programs]
        for turn in range(options.rounds):
            for program, samples in list(zip(programs, rates))[::-1 if turn % 2 else 1]:
                result = measure(program, WORKLOADS[name], options)
                samples.append(result.rate)
                print(f'{name}, {program}: {summary(result, options.nodes)}', flush=True)
                if options.stages:
                    print(stage_table(result))
        ours, *others = map(statistics.median, rates)
        comparison = ''.join(f", {ours / other:.2f} times the other program's {number(other)}/s" for other in others)
        print(f'{name}: a median of {number(ours)}/s{comparison}\n', flush=True)


if __name__ == '__main__':
    main()
