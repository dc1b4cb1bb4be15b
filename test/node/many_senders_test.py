#!/usr/bin/env test/python
"""Thousands of senders on one queue of three nodes get no 503, nor do the other queues of its shard, also while the
leader changes. Syncs are slow, so that all requests are in progress at once. usage: many_senders_test.py
"""
import asyncio
import collections
import itertools
import signal
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import SHIM, Checks
from support.partitioned import stats_of

LOADS = {'large': (900, 100 * 1024), 'small': (3000, 100)}  # senders and bytes
NEIGHBOURS = ('acme/neighbour', 'other/neighbour')
PATIENCE = 120


class Senders:
    """Each has a connection of its own, and one request in progress. The messages have no ids, so that a second copy
    would be stored beside the first."""

    def __init__(self, queue, size):
        self.request = f'POST /v1.0/{queue}/~raw HTTP/1.1\r\nHost: localhost\r\nContent-Length: {size}\r\n\r\n'.encode() + bytes(size)
        self.statuses, self.refusal, self.is_stopping = collections.Counter(), b'', False

    async def start(self, members, count):
        connections = [await asyncio.open_connection(member.host, member.http) for member in itertools.islice(itertools.cycle(members), count)]
        self.tasks = [asyncio.create_task(self.send(*connection)) for connection in connections]

    async def send(self, reader, writer):
        while not self.is_stopping:
            writer.write(self.request)
            head = (await reader.readuntil(b'\r\n\r\n')).lower()
            body = await reader.readexactly(int(head.partition(b'content-length: ')[2].partition(b'\r')[0] or 0))
            self.statuses[status := int(head.split()[1])] += 1
            if status != 201:
                self.refusal = body
        writer.close()

    async def wait_for_more(self, count):
        wanted = self.statuses.total() + count
        while self.statuses.total() < wanted and not any(task.done() for task in self.tasks):
            await asyncio.sleep(0.01)

    async def stop(self):
        self.is_stopping = True
        await asyncio.gather(*self.tasks)


async def flood(members, queue, count, size, interrupt):
    neighbours = {name: Senders(name, 100) for name in NEIGHBOURS}
    for neighbour in neighbours.values():
        await neighbour.start(members, len(members))
    senders = Senders(queue, size)
    await senders.start(members, count)
    await senders.wait_for_more(count // 2)
    interrupt()
    await senders.wait_for_more(count)
    await asyncio.gather(senders.stop(), *(neighbour.stop() for neighbour in neighbours.values()))
    return senders, neighbours


def leader_of(cluster):
    """Waits for the followers too. If one were still far behind, losing the leader would stop all writes meanwhile."""
    def find():
        for shard in (cluster[0].ask('/admin/v1/shards') or {}).get('shards', []):
            if shard['shard'] == 1 and [one['answers'] and one['lag'] == 0 for one in shard['members']] == [True] * 3:
                return next((member for member in cluster.members if member.name == shard['leader']), None)
    return cluster.wait(find, PATIENCE, 'a leader whose followers are up to date')


def check_load(checks, cluster, load, signal_number):
    """Without a signal for the leader, it has senders too."""
    cluster.wait(cluster.settled, PATIENCE, 'three voters')
    count, size = LOADS[load]
    event = signal_number.name if signal_number else 'steady'
    label, queue, leader = f'{count} senders of {size} bytes, {event}', f'acme/{load}-{event}', leader_of(cluster)
    members = [member for member in cluster.members if member is not leader or not signal_number]
    work = flood(members, queue, count, size, lambda: signal_number and leader.send(signal_number))
    senders, neighbours = asyncio.run(asyncio.wait_for(work, PATIENCE))
    for name, each in {queue: senders, **neighbours}.items():
        checks.check(f'{label}: {name} accepts every insert', set(each.statuses) == {201}, f'{each.statuses} {each.refusal}')
    endpoints = [member.endpoint for member in members]
    checks.equal(f'{label}: each is stored once', stats_of(endpoints, queue)['visible'], senders.statuses[201])
    if signal_number:
        leader.process.wait(PATIENCE)
        leader.start()


def main():
    checks = Checks()
    with Cluster(3, ['--shards', '1', '--limits-inflight', '10000', '--limits-stored-bytes', '0', '--leaders-follow', 'false']) as cluster:
        for member in cluster.members:
            member.environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_DELAY_MS': '20'}
        cluster.form()
        for signal_number, load in itertools.product((None, signal.SIGKILL, signal.SIGTERM), LOADS):
            check_load(checks, cluster, load, signal_number)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
