#!/usr/bin/env test/python
"""What keep_finished costs. Each part compares with a queue without it, or without waiters, in the same run.

  cpu       CPU and syncs per job (send, claim, done), with a result of 100 bytes
  waiters   the CPU of idle waiters, and of inserts beside them
  latency   from `done` to its waiter, on three nodes
  depth     memory, disk space and lookups with many endings

BURROW_BINARY names the program."""
import argparse
import contextlib
import os
import random
import statistics
import time
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any

from support.assertions import eq
from support.burrow_node import Client, Node
from support.job_waiters import count_job_waiters, job_waiters
from support.partitioned import EvenCluster
from support.resource_usage import MIB, cpu_of, process_figure, series
from support.waiting import eventually, wait

BATCH, LOADERS = 100, 4
KEEP = {'keep_finished': 86400, 'keep_finished_bytes': 0}


def call(client: Client, method: str, path: str, body: Any = None) -> Any:
    response = client.call(method, '/v1.0/bench/' + path, body)
    for _ in range(600):  # a stalled store refuses inserts
        if response.status != 503:
            break
        time.sleep(0.1)
        response = client.call(method, '/v1.0/bench/' + path, body)
    if response.status >= 300:
        raise RuntimeError(f'{method} {path}: {response.status} {response.body!r}')
    return response.json() if response.body else None


@contextlib.contextmanager
def new_node() -> Iterator[Node]:
    with Node(arguments=['--shards=1', '--limits-job-waiters=100000']) as node:
        node.start()
        call(node.client(), 'PATCH', 'kept/~settings', KEEP)
        call(node.client(), 'PATCH', 'plain/~settings', {'default_ttl': 86400})
        yield node


def payload() -> str:
    """100 bytes as JSON."""
    return random.randbytes(49).hex()


def send(client: Client, queue: str, count: int) -> list[str]:
    sent = call(client, 'POST', f'{queue}/~messages', {'messages': [{'body': payload()} for _ in range(count)]})
    eq(sent['failed'], 0)
    return [entry['id'] for entry in sent['results']]


def claim(client: Client, queue: str, count: int) -> list[dict]:
    return call(client, 'POST', f'{queue}?hide=3600&detail=full&limit={count}')


def finish(client: Client, queue: str, jobs: list[dict]) -> None:
    entries = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'done'} for job in jobs]
    if queue == 'kept':
        for entry in entries:
            entry['result'] = payload()
    eq(call(client, 'POST', f'{queue}/~settle', {'messages': entries})['failed'], 0)


def run_batches(port: int, queue: str, batches: int, size: int, finishes: bool = True) -> list[str]:
    """Returns one id of each batch."""
    client, samples = Client(port), []
    for _ in range(batches):
        samples.append(send(client, queue, size)[0])
        if finishes:
            finish(client, queue, claim(client, queue, size))
    return samples


def measure_cpu(options: argparse.Namespace) -> None:
    for size, batches in ((1, options.jobs // 50), (BATCH, options.jobs // BATCH)):
        costs = {}
        with new_node() as plain, new_node() as kept:
            nodes = {'plain': plain, 'kept': kept}
            rounds = [{queue: cpu_of(node, lambda: run_batches(node.http, queue, batches, size)) for queue, node in nodes.items()}
                      for _ in range(options.rounds)]
            for queue, node in nodes.items():
                costs[queue] = statistics.mean(one[queue] for one in rounds) / (batches * size)
                syncs = series(node, 'burrow_log_sync_seconds_count')[''] / (batches * options.rounds)
                print(f'batches of {size}, {queue}: {costs[queue] * 1e6:.1f} us per job, {syncs:.2f} syncs per batch')
        print(f'batches of {size}: {costs["kept"] / costs["plain"]:.2f} times the CPU')


def measure_waiters(options: argparse.Namespace) -> None:
    def insert_cost() -> float:
        inserts = options.jobs // 25
        seconds = cpu_of(node, lambda: run_batches(node.http, 'kept', inserts, 1, finishes=False))
        call(client, 'DELETE', 'kept')
        return seconds / inserts * 1e6

    with new_node() as node:
        client, alone, beside = node.client(), [], []
        run_batches(node.http, 'kept', options.waiters // BATCH, BATCH, finishes=False)
        ids = [job['id'] for _ in range(options.waiters // BATCH) for job in claim(client, 'kept', BATCH)]
        for _ in range(options.rounds):
            alone.append(insert_cost())
            with job_waiters(node, [node], 'bench/kept', ids):
                beside.append(insert_cost())
            wait(lambda: count_job_waiters([node]) == 0, 'the waiters to leave')
        with job_waiters(node, [node], 'bench/kept', ids):
            idle = cpu_of(node, lambda: eq(call(client, 'POST', 'kept?hide=60&wait=5&on_empty=200&detail=id'), [])) / 5
    print(f"{len(ids)} waiters: {idle:.1%} of a core, and a worker's poll is accepted; an insert costs "
          f'{statistics.median(beside):.1f} us, and {statistics.median(alone):.1f} us without them')


def measure_latency(options: argparse.Namespace) -> None:
    """The time starts before ~settle is sent. The worker and the waiter use every pair of nodes."""
    with EvenCluster(3, 3) as cluster:
        cluster.start()
        clients, times = [member.client() for member in cluster.members], []
        call(clients[0], 'PATCH', 'kept/~settings', KEEP)
        for number in range(18 * options.rounds):
            worker = clients[number % 3]
            ids, jobs = send(worker, 'kept', 1), claim(worker, 'kept', 1)
            with job_waiters(cluster[number // 3 % 3], cluster.members, 'bench/kept', ids) as (connection,):
                start = time.perf_counter()
                finish(worker, 'kept', jobs)
                eq(connection.receive(1)[0].json()['state'], 'done')
                times.append((time.perf_counter() - start) * 1000)
    print(f'from done to its waiter: median {statistics.median(times):.1f} ms, maximum {max(times):.1f} ms of {len(times)}')


def disk_mib(node: Node) -> float:
    """Of tables and blobs. The write-ahead log has a limit of its own."""
    total = 0
    for path in Path(node.data).rglob('*'):
        with contextlib.suppress(FileNotFoundError):
            total += os.path.getsize(path) if path.suffix in ('.sst', '.blob') else 0
    return total / MIB


def fill(node: Node, queue: str, count: int) -> list[str]:
    """Leaves endings in `kept`, and messages in any other queue. Returns some of their ids."""
    start = time.monotonic()
    with ProcessPoolExecutor(LOADERS) as pool:
        loads = [pool.submit(run_batches, node.http, queue, count // BATCH // LOADERS, BATCH, queue == 'kept') for _ in range(LOADERS)]
        samples = [job_id for load in loads for job_id in load.result()]
    resident, peak = (process_figure(node, 'status', name) / 1024 for name in ('VmRSS', 'VmHWM'))
    print(f'{len(samples) * BATCH} {"endings" if queue == "kept" else "messages"} in {time.monotonic() - start:.0f} s: '
          f'{resident:.0f} MiB resident (peak {peak:.0f}), {disk_mib(node):.0f} MiB of tables')
    return samples


def lookup_microseconds(node: Node, ids: list[str]) -> float:
    client, times = node.client(), []
    for job_id in random.choices(ids, k=1000):
        start = time.perf_counter()
        eq(call(client, 'GET', f'kept/~jobs/{job_id}')['state'], 'done')
        times.append(time.perf_counter() - start)
    return statistics.median(times) * 1e6


def measure_depth(options: argparse.Namespace) -> None:
    with new_node() as node:
        fill(node, 'plain', options.endings)
    with new_node() as node:
        shallow = lookup_microseconds(node, run_batches(node.http, 'kept', 100, 10))
        deep = lookup_microseconds(node, fill(node, 'kept', options.endings))
        print(f'a lookup takes {deep:.0f} us, and {shallow:.0f} us with 1000 endings')

        def remaining() -> int:
            return call(node.client(), 'GET', 'kept/~stats')['finished']['count']
        full, start = disk_mib(node), time.monotonic()
        call(node.client(), 'PATCH', 'kept/~settings', {'keep_finished': 1})
        eventually(lambda: remaining() == 0 and disk_mib(node) <= full / 10, options.reclaim_seconds, 1)
        print(f'{time.monotonic() - start:.0f} s after they expired: {remaining()} endings, {disk_mib(node):.0f} MiB of tables')


def main() -> None:
    parts = {'cpu': measure_cpu, 'waiters': measure_waiters, 'latency': measure_latency, 'depth': measure_depth}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--only', nargs='+', choices=parts, default=list(parts))
    parser.add_argument('--rounds', type=int, default=5)
    parser.add_argument('--jobs', type=int, default=30_000, help='per round in batches; rounds of single jobs are shorter')
    parser.add_argument('--waiters', type=int, default=2000)
    parser.add_argument('--endings', type=int, default=5_000_000)
    parser.add_argument('--reclaim-seconds', type=int, default=90, help='the longest wait for the disk space')
    options = parser.parse_args()
    for name in options.only:
        parts[name](options)


if __name__ == '__main__':
    main()
