#!/usr/bin/env test/python
"""Publishes messages of 1 KiB to topics of several sizes, as fast as the node accepts them. Meanwhile a quiet tenant on the
same shard inserts a message every 10 ms. Each row has a new node with one shard.

usage: test/bench/large_topics.py [--subscribers 8 64 500] [--batches 1 10] [--publishers 8] [--seconds 10]
BURROW_BINARY names the program."""
import argparse
import itertools
import os
import time
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from conformance.sns.sns_client import Sns
from support.assertions import eq
from support.burrow_node import Node
from support.ports import free_ports
from support.zone_cluster import timed
from bodies import json_body


def cpu_seconds(node: Node) -> float:
    user, system = Path(f'/proc/{node.process.pid}/stat').read_text().rpartition(')')[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf('SC_CLK_TCK')


def publish_until(end: float, port: int, topic: str, batch: int) -> int:
    """Returns the number of messages."""
    sns, published = Sns([port]), 0
    entries = [{'Id': str(number), 'Message': json_body(1024, number)} for number in range(batch)]
    while time.monotonic() < end:
        eq(sns.call('PublishBatch', TopicArn=topic, PublishBatchRequestEntries=entries)['Failed'], [])
        published += batch
    return published


def quiet_latencies(end: float, node: Node) -> list[float]:
    """In milliseconds, ascending."""
    client, latencies = node.client(), []
    while time.monotonic() < end:
        latencies.append(1000 * timed(client, 'POST', '/v1.0/quiet/jobs/~raw', b'x')[1])
        time.sleep(0.01)
    return sorted(latencies)


def measure(subscribers: int, batch: int, publishers: int, seconds: float) -> str:
    port, = free_ports(1)
    with Node(arguments=['--sqs', f'127.0.0.1:{port}', '--shards', '1']) as node, ProcessPoolExecutor(publishers) as pool:
        node.start()
        sns = Sns([port])
        topic = sns.topic()
        queues = [sns.subscriber(topic, f'-{number}') for number in range(subscribers)]
        start, cpu_before = time.monotonic(), cpu_seconds(node)
        loads = [pool.submit(publish_until, start + seconds, port, topic, batch) for _ in range(publishers)]
        latencies = quiet_latencies(start + seconds, node)
        published = sum(load.result() for load in loads)
        elapsed, cpu = time.monotonic() - start, cpu_seconds(node) - cpu_before
        eq(Sns([port]).counts(queues[-1])[0], published, 'the copies in the last queue')
    copies = published * subscribers
    median, p99 = (latencies[len(latencies) * percent // 100] for percent in (50, 99))
    return f'| {subscribers} | {batch} | {copies / elapsed:,.0f} | {1e6 * cpu / copies:.1f} us | {median:.1f} ms | {p99:.1f} ms |'


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('--subscribers', type=int, nargs='+', default=[8, 64, 500])
    parser.add_argument('--batches', type=int, nargs='+', default=[1, 10])
    parser.add_argument('--publishers', type=int, default=8)
    parser.add_argument('--seconds', type=float, default=10)
    options = parser.parse_args()
    print('| Subscribers | Batch | Copies per second | CPU per copy | Quiet median | Quiet p99 |\n|--:|--:|--:|--:|--:|--:|')
    for batch, subscribers in itertools.product(options.batches, options.subscribers):
        print(measure(subscribers, batch, options.publishers, options.seconds), flush=True)


if __name__ == '__main__':
    main()
