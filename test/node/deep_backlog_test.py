#!/usr/bin/env test/python
"""Backlogs of several tables, with a cache that holds next to nothing of them: every message comes out, in order and
once, taken or claimed, from either end, by 1, 3, 10 and 100, with a crash on the way; on one node and on three.

The border of two tables is where a scan has lost the rest of a queue. It did so only where all before the border was in
the cache, which small pages bring about: so the test finds the borders in the files, and goes over them in small steps.
What scans of all families bring, in both tiers: test/cluster/storage/deep_scan_test.cpp.
usage: deep_backlog_test.py
"""
import base64
import glob
import itertools
import os
import random
import re
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Node

draw = random.Random(5)
# The smallest WAL makes tables of 8 MiB.
SMALL = ('--store-wal', str(8 << 20), '--store-block-cache', str(1 << 20), '--store-write-buffer', str(8 << 20))
COUNT, BATCH, META_BYTES = 16000, 100, 1000
PAGE, NEAR, STEPS = 100, 20, (1, 3, 1, 3, 10)


def fill(client, queue):
    """Numbered messages, whose meta says the queue and the number, for borders()."""
    for first in range(0, COUNT, BATCH):
        messages = [{'id': f'm{n}', 'body': 'x', 'meta': {
            'm': f'{queue}{n:06d}-' + base64.b64encode(draw.randbytes(META_BYTES * 3 // 4)).decode()}}
            for n in range(first, first + BATCH)]
        answer = client.call('POST', f'/v1.0/deep/{queue}/~messages', {'messages': messages})
        if answer.status != 200 or answer.json()['failed']:
            raise RuntimeError(f'insert: {answer.status} {answer.body[:300]}')


def tables(nodes, family):
    """What stands in the tables of a family; its name is among a table's properties, near the end."""
    for path in itertools.chain(*(glob.glob(os.path.join(n.data, 'rocks', '*.sst')) for n in nodes)):
        try:
            with open(path, 'rb') as f:
                found = f.read()
        except FileNotFoundError:  # compacted meanwhile
            continue
        if re.search(b'name' + family.encode(), found[-8192:]):
            yield found


def borders(nodes, queue):
    """The numbers of the messages that a table begins or ends with."""
    out = set()
    for table in tables(nodes, 'queue'):
        numbers = [int(n) for n in re.findall(queue.encode() + rb'(\d{6})-', table)]
        out |= {min(numbers), max(numbers)} if numbers else set()
    return out


class Walk:
    """Takes a queue from one end or the other; what came is checked at once."""

    def __init__(self, nodes, queue, claims):
        self.nodes, self.queue, self.claims = nodes, queue, claims
        self.first, self.last, self.steps = 0, COUNT - 1, itertools.cycle(STEPS)

    def request(self, order, limit):
        at = f'/v1.0/deep/{self.queue}?limit={limit}&order={order}'
        return ('POST', at + '&hide=600&detail=full') if self.claims else ('DELETE', at + '&detail=id')

    def acknowledge(self, client, messages):
        held = [{'id': m['id'], 'receipt': m['receipt']} for m in messages]
        done = client.call('POST', f'/v1.0/deep/{self.queue}/~ack', {'messages': held})
        if done.status != 200 or done.json()['failed']:
            raise RuntimeError(f'ack: {done.status} {done.body[:300]}')
        return [m['id'] for m in messages]

    def take(self, client, order, count):
        """What is wrong with the next `count` from that end, or None."""
        up, border = order == 'fifo', None
        end = min(self.first + count, self.last + 1) if up else max(self.last - count, self.first - 1)
        while (at := self.first if up else self.last) != end:
            if border is None or (at > border + NEAR if up else at < border - NEAR):
                ahead = [b for b in borders(self.nodes, self.queue) if (b >= at if up else b <= at)]
                border = (min if up else max)(ahead, default=end)
            away = abs(border - at)
            limit = min(next(self.steps) if away <= NEAR else min(PAGE, away - NEAR), abs(end - at))
            answer = client.call(*self.request(order, limit))
            wanted = [f'm{at + n if up else at - n}' for n in range(limit)]
            if answer.status != 200:
                return f'{answer.status} at {wanted[0]}, {limit} wanted, {self.last - self.first + 1} left'
            came = self.acknowledge(client, answer.json()) if self.claims else answer.json()
            if came != wanted[:len(came)] or not came:
                return f'{came[:5]} came instead of {wanted[:5]}'
            self.first, self.last = (at + len(came), self.last) if up else (self.first, at - len(came))
        return None


def one_node(checks):
    with Node(arguments=SMALL) as node:
        node.start()
        walks = [Walk([node], queue, claims) for queue, claims in (('taken', False), ('claimed', True))]
        for walk in walks:
            fill(node.client(60), walk.queue)
        count = {f: len(list(tables([node], f))) for f in ('queue', 'raft_log')}
        checks.check('the backlog lies in several tables', min(count.values()) >= 3, count)
        for crash, orders in ((False, ('fifo', 'lifo')), (True, ('fifo', 'lifo'))):
            if crash:
                node.kill()
                node.start()
            for walk, order in itertools.product(walks, orders):
                wrong = walk.take(node.client(60), order, COUNT // 4)
                checks.check(f'{walk.queue}, {order}{", after a crash" if crash else ""}', wrong is None, wrong)
        for walk in walks:
            left = node.client().call('GET', f'/v1.0/deep/{walk.queue}?match_hidden=true&limit=1').status
            checks.check(f'{walk.queue}: nothing is left', left == 404, left)


def three_nodes(checks):
    with Cluster(3, arguments=SMALL) as c:
        c.form()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} to be ready')
        c.wait(c.settled, 60, 'three voters in every shard')
        fill(c[0].client(60), 'taken')
        walk = Walk(c.members, 'taken', False)
        wrong = walk.take(c[1].client(60), 'fifo', COUNT // 2)
        checks.check('three nodes', wrong is None, wrong)
        for m in c.members:
            m.kill()
        for m in c.members:
            m.start()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} to be ready again')
        wrong = walk.take(c[2].client(60), 'fifo', COUNT)
        checks.check('three nodes, after a crash of all', wrong is None, wrong)


def main():
    checks = Checks()
    for part in (one_node, three_nodes):
        try:
            part(checks)
        except Exception as e:  # a part that cannot go on is one failure; the other still runs
            checks.check(part.__name__, False, f'{type(e).__name__}: {e}')
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
