#!/usr/bin/env test/python
"""Latency and traffic between zones, with the queue's leader in the client's zone and in another one.

usage: zones.py [--round-trip-ms 30] [--rounds 50]     needs root; prints a Markdown table

Six nodes in three zones, each in a network namespace of this run. Only packets between zones are delayed."""
import argparse
import os
import statistics
import sys

from support.zone_cluster import ZoneCluster, cycle, timed
from chaos import net

ROWS = ('put, take, acknowledge (1 KiB)', 'take of the only message', 'bytes across zones per 64 KiB message')


def medians(client, queue, rounds):
    """Milliseconds of put, take and acknowledge."""
    times = [cycle(client, queue, os.urandom(512).hex()) for _ in range(rounds)]
    return [f'{statistics.median(step) * 1000:.0f}' for step in zip(*times)]


def with_backlog(client, queue, rounds):
    """As medians(), but each take leaves a message behind."""
    timed(client, 'PUT', f'{queue}/~settings', {'order': 'lifo'})
    timed(client, 'PUT', f'{queue}/backlog', 'stays')
    return medians(client, queue, rounds)


def measure(c, leader_zone, rounds):
    """One column of the table. The client is in zone a, on the node without a replica."""
    c.pin_leader(leader_zone)
    client, account = c.neighbour['a'].client(), f'/v1.0/leader-{leader_zone}'
    steps = with_backlog(client, f'{account}/backlog', rounds)
    only = medians(client, f'{account}/only', rounds)[1]
    before = c.bytes_across_zones()
    for _ in range(rounds):
        cycle(client, f'{account}/large', os.urandom(32 * 1024).hex())
    per_message = (c.bytes_across_zones() - before) / rounds
    return ', '.join(steps) + ' ms', f'{only} ms', f'{per_message / 1000:.0f} kB'


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('--round-trip-ms', type=int, default=30)
    parser.add_argument('--rounds', type=int, default=50)
    options = parser.parse_args()
    if problem := net.enter():
        sys.exit(f'zones.py: {problem}')
    with ZoneCluster(net.Network([f'n{i}' for i in range(1, 7)])) as c:
        c.start()
        c.delay_between_zones(options.round_trip_ms)
        columns = [measure(c, zone, options.rounds) for zone in 'ab']
    print("| | Leader in the client's zone | Leader in another zone |\n|---|---|---|")
    for row in zip(ROWS, *columns):
        print('| ' + ' | '.join(row) + ' |')


if __name__ == '__main__':
    main()
