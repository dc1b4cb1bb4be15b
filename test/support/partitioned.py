"""Partitioned queues, and a cluster with evenly placed leaders to put them on. A queue is named `ACCOUNT/QUEUE`."""
import contextlib
import http.client
import time

from support.burrow_cluster import Cluster
from support.burrow_node import Client
from support.cluster_load import AnyNode
from support.zone_cluster import PATIENCE


def call_when_led(endpoints, method, path, body=None):
    """Waits until the shards that a request needs have leaders. The request must be safe to repeat."""
    node, deadline = AnyNode(endpoints), time.monotonic() + PATIENCE
    with contextlib.closing(node):
        while time.monotonic() < deadline:
            try:
                response = node.call(method, f'/v1.0/{path}', body)
                if response.status not in (503, 504):
                    return response
                problem = response.body[:300]
            except (OSError, http.client.HTTPException) as error:
                problem = error
            time.sleep(0.1)
    raise RuntimeError(f'{method} {path} still fails after {PATIENCE} s: {problem!r}')


def configure(endpoints, queue, **settings):
    response = call_when_led(endpoints, 'PATCH', f'{queue}/~settings', settings)
    if response.status not in (200, 201):
        raise RuntimeError(f'{queue}: setting {settings} failed: {response.status} {response.body[:300]!r}')


def stats_of(endpoints, queue):
    return call_when_led(endpoints, 'GET', f'{queue}/~stats').json()


class EvenCluster(Cluster):
    """Nodes in three zones. After start(), leaders and replicas are spread evenly and none is about to move."""

    def __init__(self, size, shards, arguments=()):
        super().__init__(size, ['--shards', str(shards), *arguments])
        self.endpoints = [m.endpoint for m in self.members]

    def start(self):
        self.form()
        self.wait_until_even()

    def wait_until_even(self):
        def nothing_planned():
            plan = Client(self[0].admin).call('POST', '/admin/v1/cluster', {'action': 'rebalance', 'dry_run': True})
            return plan.status == 200 and not plan.json()['leaders'] and not plan.json()['replicas']

        def even():
            time.sleep(0.2)  # these requests are too expensive to repeat 20 times per second
            return self.settled() and nothing_planned() and all(self.terms(m) == self.terms(self[0]) for m in self.members)
        self.wait(lambda: all(m.ready() for m in self.members), PATIENCE, 'all nodes to be ready')
        self.wait(even, PATIENCE, 'evenly placed leaders')

    def terms(self, member):
        """The leader and term of each shard, as this node knows them."""
        def known():
            page = member.ask('/admin/v1/shards')
            return page and page['complete'] and all(s['leader'] for s in page['shards']) and page['shards']
        return [(s['leader'], s['term']) for s in self.wait(known, PATIENCE, f'{member.name} to know all leaders')]
