#!/usr/bin/env test/python
"""One queue's insert rate on 3, 6 and 9 nodes, with one partition and with many, when each node's disk is the limit.

usage: scaling.py [--nodes 3,6,9] [--partitions 1,18] [--disk-kib 1024] [--seconds 12]     prints a Markdown table

The nodes share this machine's cores, so more of them cannot be faster by themselves. test/support/slow_disk.c therefore
limits the bytes that each node writes per second. Every message is written three times, so N nodes can reach N / 3
times the rate of three. The last columns show whether the disks were the limit, and not the cores."""
import argparse
import os
import sys
import time

from support.cluster_load import Writers
from support.partitioned import EvenCluster, configure, stats_of
from support.zone_cluster import metric
from chaos import net
from workloads import cpu_seconds

HERE = os.path.dirname(os.path.abspath(__file__))
SHARDS = 18  # each of 3, 6 and 9 nodes leads and stores an equal number
BODY_SIZE, CLIENTS, WARM_UP_SECONDS = 4000, 72, 3
COLUMNS = ('Nodes', 'Partitions', 'Inserts per second', 'Relative to the first row', 'Disk use: mean; busiest node',
           'Cores used by all nodes')


class RandomBodies(Writers):
    def request(self, name):
        return 'POST', f'{self.path}/~raw', os.urandom(BODY_SIZE)


def counters(c, writers):
    """The time, the confirmed inserts, the nodes' CPU seconds, and the bytes that each node has written."""
    return [time.monotonic(), writers.count(), sum(cpu_seconds(m.process) for m in c.members),
            *(metric(m, 'burrow_log_written_bytes_total') for m in c.members)]


def measure(c, partitions, seconds):
    """Inserts per second, cores used, and each node's bytes per second."""
    queue = f'jobs{partitions}'
    configure(c.endpoints, f'scaling/{queue}', partitions=partitions)
    writers = RandomBodies(c.endpoints, 'scaling', queue, threads=CLIENTS, timeout=30)
    try:
        time.sleep(WARM_UP_SECONDS)
        before = counters(c, writers)
        time.sleep(seconds)
        elapsed, *increases = (now - then for now, then in zip(counters(c, writers), before))
    finally:
        writers.stop()
    stored = stats_of(c.endpoints, f'scaling/{queue}')['visible']
    if writers.failures or stored != writers.count():
        sys.exit(f'scaling.py: {writers.count()} inserts were confirmed, {stored} are stored, and '
                 f'{len(writers.failures)} failed: {writers.failures[:3]}')
    rate, cores, *written = (increase / elapsed for increase in increases)
    return rate, cores, written


def numbers(text):
    return [int(number) for number in text.split(',')]


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('--nodes', type=numbers, default=[3, 6, 9])
    parser.add_argument('--partitions', type=numbers, default=[1, SHARDS])
    parser.add_argument('--disk-kib', type=int, default=1024)
    parser.add_argument('--seconds', type=float, default=12)
    options = parser.parse_args()
    limit, first_rate = options.disk_kib * 1024, None
    shim = net.compiled(os.path.join(HERE, '../support/slow_disk.c'))
    print('| ' + ' | '.join(COLUMNS) + ' |\n' + '|---' * len(COLUMNS) + '|', flush=True)
    for nodes in options.nodes:
        with EvenCluster(nodes, SHARDS) as c:
            for m in c.members:
                m.environment = {'LD_PRELOAD': shim, 'BURROW_DISK_BYTES_PER_SECOND': str(limit)}
            c.start()
            for partitions in options.partitions:
                c.wait_until_even()
                rate, cores, written = measure(c, partitions, options.seconds)
                first_rate = first_rate or rate
                disks = f'{100 * sum(written) / nodes / limit:.0f} %; {100 * max(written) / limit:.0f} %'
                print(f'| {nodes} | {partitions} | {rate:.0f} | {rate / first_rate:.2f} × | {disks} | {cores:.2f} |',
                      flush=True)


if __name__ == '__main__':
    main()
