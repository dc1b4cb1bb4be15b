#!/usr/bin/env test/python
"""What a message costs at each depth of one queue: fills it beside four quiet tenants, kills the node, and drains it.

Prints a row for each step. Exits with 1 if a quiet tenant was refused, or a message did not come out exactly once.
Bytes written are those that the node passed to write(), so other processes do not affect them."""
import argparse
import contextlib
import glob
import os
import sys
import time
from collections.abc import Callable

from support.backlog import Backlog, FifoBacklog, QuietTenants, event_bodies, json_bodies, random_bodies
from support.burrow_node import Node
from support.resource_usage import MIB, process_figure, series
from workloads import cpu_seconds


def store_files(node: Node) -> list[str]:
    return glob.glob(node.data + '/rocks/*')


def stored_mib(node: Node) -> int:
    total = 0
    for path in store_files(node):
        with contextlib.suppress(FileNotFoundError):
            total += os.path.getsize(path)
    return total // MIB


def evict_from_page_cache(node: Node) -> None:
    for path in store_files(node):
        with contextlib.suppress(FileNotFoundError), open(path, 'rb') as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def wait_for_deferred_work(node: Node) -> None:
    """Until the node has written almost nothing for longer than the period of its reclaimer."""
    for _ in range(50):
        before = process_figure(node, 'io', 'wchar')
        time.sleep(12)
        if process_figure(node, 'io', 'wchar') - before < MIB:
            return
    raise RuntimeError('the idle node keeps writing')


def report_step(node: Node, label: str, count: int, size: int, action: Callable[[int], None]) -> None:
    def counters() -> tuple[float, ...]:
        threads = series(node, 'burrow_thread_cpu_seconds_total')
        background = sum(seconds for name, seconds in threads.items() if name.startswith(('rocksdb', 'reclaimer')))
        return time.monotonic(), process_figure(node, 'io', 'wchar'), cpu_seconds(node.process), background
    before = counters()
    action(count)
    seconds, written, cpu, background = ((new - old) / count for new, old in zip(counters(), before))
    print(f'| {label} | {1 / seconds:.0f} | {written / size:.2f} | {cpu * 1e6:.1f} | {background * 1e6:.1f} | {stored_mib(node)} '
          f'| {len(store_files(node))} | {process_figure(node, "status", "VmHWM") // 1024} |', flush=True)


def report_neighbour(node: Node, label: str, count: int) -> None:
    """Another tenant sends and takes messages of 1 KiB, with up to 2000 waiting."""
    neighbour = Backlog(node.client, '/v1.0/neighbour/q', random_bodies(1024))

    def in_and_out(total: int) -> None:
        for _ in range(total // 2000):
            neighbour.fill(2000)
            neighbour.drain(2000)
        wait_for_deferred_work(node)
    report_step(node, label, count, 1024, in_and_out)


def measure(node: Node, options: argparse.Namespace) -> bool:
    bodies = options.bodies(options.size)
    backlog = FifoBacklog(node.client, '/v1.0/default/q.fifo', bodies) if options.fifo else Backlog(node.client, '/v1.0/deep/q', bodies)
    depths, quiet = range(options.step, options.messages + 1, options.step), QuietTenants(node.client)
    if options.neighbour:
        report_neighbour(node, 'another tenant, on the empty node', options.neighbour)
    with quiet:
        for depth in depths:
            report_step(node, f'fill to {depth}', options.step, options.size, backlog.fill)
    report_step(node, 'deferred work of the whole fill', depths[-1], options.size, lambda _: wait_for_deferred_work(node))
    if options.neighbour:
        report_neighbour(node, 'another tenant, beside the backlog', options.neighbour)
    if options.fill_only:
        print(f'\nRefused: {quiet.refused} of {quiet.sent} quiet inserts, and {backlog.refusals} batches.')
        return quiet.refused == 0
    node.kill()
    if options.cold:
        evict_from_page_cache(node)
    restart_seconds = node.start(300)
    with quiet:
        for depth in reversed(depths):
            report_step(node, f'drain from {depth}', options.step, options.size, backlog.drain)
    report_step(node, 'deferred work of the whole drain', depths[-1], options.size, lambda _: wait_for_deferred_work(node))
    once = backlog.came_out_once()
    print(f'\nRefused: {quiet.refused} of {quiet.sent} quiet inserts, and {backlog.refusals} batches. '
          f'Restart: {restart_seconds:.1f} s. Each message came out once: {"yes" if once else "NO"}.')
    return once and quiet.refused == 0


def report_space(bodies: Callable[[int], list[bytes]]) -> None:
    """Stores 400 MiB of each size on a new node. Leaves out the write-ahead log, which does not grow with the backlog."""
    print('| Body, bytes | Disk per message, bytes | Bytes written per byte | CPU per message, µs |\n' + '|--:' * 4 + '|')
    for size in (300, 740, 1024, 2048, 4096):
        count = 400 * MIB // size // Backlog.batch * Backlog.batch
        with Node(arguments=['--limits-stored-bytes', '0']) as node:
            node.start()
            Backlog(node.client, '/v1.0/deep/q', bodies(size)).fill(count)
            wait_for_deferred_work(node)
            stored = sum(os.path.getsize(path) for path in store_files(node) if path.endswith(('.sst', '.blob')))
            print(f'| {size} | {stored / count:.0f} | {process_figure(node, "io", "wchar") / count / size:.2f} '
                  f'| {cpu_seconds(node.process) * 1e6 / count:.1f} |', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--messages', type=int, default=10_000_000)
    parser.add_argument('--step', type=int, default=1_000_000, help='messages per row; a multiple of 100')
    parser.add_argument('--size', type=int, default=1024)
    parser.add_argument('--json', dest='bodies', action='store_const', const=json_bodies, default=event_bodies,
                        help='bodies are JSON lists instead of JSON events')
    parser.add_argument('--random', dest='bodies', action='store_const', const=random_bodies, help='bodies do not compress')
    parser.add_argument('--space', action='store_true', help='only measure the disk space for bodies of 300 bytes to 4 KiB')
    parser.add_argument('--fifo', action='store_true', help='use an SQS FIFO queue')
    parser.add_argument('--fill-only', action='store_true')
    parser.add_argument('--cold', action='store_true', help='drain with a cold page cache')
    parser.add_argument('--neighbour', type=int, metavar='MESSAGES', help='also measure a busy tenant, before and after the fill')
    parser.add_argument('--shards', default='64', help='with 1, all tenants share a shard')
    options = parser.parse_args()
    if options.space:
        report_space(options.bodies)
        return 0
    if not 0 < options.step <= options.messages or options.step % Backlog.batch:
        parser.error('--step must be a multiple of 100, and at most --messages')
    print('| Step | Messages/s | Bytes written per byte | CPU per message, µs | Of that, flush and compaction | Disk, MiB | Files '
          '| Peak memory, MiB |\n|---' + '|--:' * 7 + '|')
    with Node(arguments=['--shards', options.shards, '--limits-stored-bytes', '0', '--sqs', '127.0.0.1:0']) as node:
        node.start()
        return 0 if measure(node, options) else 1


if __name__ == '__main__':
    sys.exit(main())
