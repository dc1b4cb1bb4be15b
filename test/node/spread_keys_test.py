#!/usr/bin/env test/python
"""Sends whose only key is an Idempotency-Key use added partitions, and their retries are stored once.

usage: spread_keys_test.py [--full]      --full: through three nodes, of which one is killed
"""
import sys
from collections.abc import Callable
from typing import Any

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Node
from support.waiting import wait

checks = Checks()
QUEUE = '/v1.0/shop/orders'


def succeed(node: Node, method: str, path: str, *more: Any) -> Any:
    """Repeats the request during an election."""
    def attempt() -> Any:
        response = node.client().call(method, QUEUE + path, *more)
        return response.status < 300 and response.json()
    return wait(attempt, f'{method} {path}')


def grow_in_use(nodes: list[Node], crash: Callable[[], None]) -> None:
    ids: list[str] = []
    for turn, partitions in enumerate((1, 2, 4, 4)):
        succeed(nodes[0], 'PATCH', '/~settings', {'partitions': partitions})
        if turn == 2:
            crash()
        sent = [succeed(nodes[(key + turn) % len(nodes)], 'POST', '/~raw', b'x', {'Idempotency-Key': str(key)})['id']
                for key in range(len(ids) + 20)]
        checks.equal(f'{partitions} partitions: retries get their first ids', sent[:len(ids)], ids)
        ids = sent
    stats = succeed(nodes[0], 'GET', '/~stats')
    checks.equal('each is stored once, and other keys stay', (stats['visible'], stats['keyed_partitions']), (len(ids), 1))
    checks.check('all partitions are used', all(one['visible'] for one in stats['by_partition']), stats)
    statuses = {nodes[0].client().call('POST', QUEUE + '/~raw', b'other', {'Idempotency-Key': str(key)}).status for key in range(20)}
    checks.equal('an old key with another body is refused', statuses, {422})


def one_node() -> None:
    with Node() as node:
        def restart() -> None:
            node.kill()
            node.start()
        node.start()
        grow_in_use([node], restart)


def three_nodes() -> None:
    with Cluster(3, ['--shards', '4']) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        members = list(cluster.members)
        grow_in_use(members, lambda: members.pop(0).kill())


if __name__ == '__main__':
    (three_nodes if '--full' in sys.argv else one_node)()
    sys.exit(checks.finish())
