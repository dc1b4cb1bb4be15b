#!/usr/bin/env test/python
"""A node that starts while some of its shards cannot elect a leader must not report readiness, however briefly.
A running node stays ready while leaders move and while it gets its first replicas, but not without a majority.

usage: readiness_test.py     prints `N passed, N failed`"""
import concurrent.futures
import http.client
import sys
import time

from support.burrow_cluster import Cluster
from support.burrow_node import SHIM, Checks

PATIENCE = 90
DRAINS = 3


def probe_until_leaderless(member):
    """Probes every few milliseconds until the node reports shards without a leader. Returns the statuses seen."""
    client, statuses, deadline = member.client(), set(), time.monotonic() + PATIENCE
    while time.monotonic() < deadline:
        time.sleep(0.002)
        try:
            response = client.call('GET', '/healthz/ready')
        except (OSError, http.client.HTTPException):
            continue
        statuses.add(response.status)
        if b'no known leader' in response.body:
            return statuses
    raise RuntimeError(f'{member.name} did not report shards without a leader: {statuses}\n{member.log_tail()}')


def shards_led(member):
    return member.admin_client().call('GET', '/admin/v1/status').json()['shards']['leads']


def move_leaders(c):
    for action in ('drain', 'undo') * DRAINS:
        c.wait(lambda: c[0].admin_client().call('POST', '/admin/v1/cluster', {'action': action, 'node': 'n3'}).status == 200,
               PATIENCE, action)
        c.wait(lambda: (shards_led(c[2]) == 0) == (action == 'drain'), PATIENCE, 'the leaders')


def moving_leaders(checks):
    with Cluster(3, ['--shards', '32']) as c, concurrent.futures.ThreadPoolExecutor(1) as pool:
        for member in c.members:  # slow syncs make a transfer long enough for a status sample to fall into it
            member.environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_DELAY_MS': '40'}
        c.form()
        c.wait(lambda: c.settled() and all(member.ready() for member in c.members), PATIENCE, 'the cluster')
        clients, failures = [member.client() for member in c.members[:2]], set()
        moving = pool.submit(move_leaders, c)
        while not moving.done():
            responses = [client.call('GET', '/healthz/ready') for client in clients]
            failures.update(str(response.json()['reasons']) for response in responses if response.status != 200)
            for member in c.members[:2]:
                member.ask('/admin/v1/shards')  # makes a node sample its status, unless it leads shard 0
            time.sleep(0.01)
        moving.result()
        checks.equal('nodes stay ready while leaders move', failures, set())
        c[1].kill()
        c[2].kill()
        checks.check('a node without a majority stops being ready', 503 in probe_until_leaderless(c[0]))


def first_replicas(checks):
    with Cluster(3, ['--shards', '32']) as c, concurrent.futures.ThreadPoolExecutor(1) as pool:
        for member in c.members:
            member.environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_DELAY_MS': '40'}
        c.grow(0, 2)
        c.wait(c[1].ready, PATIENCE, 'the second node')
        c.grow(2)
        c.wait(c[2].ready, PATIENCE, 'the third node')
        client, failures = c[2].client(), set()
        copying = pool.submit(c.wait, c.settled, PATIENCE, 'the replicas')
        while not copying.done():
            if (response := client.call('GET', '/healthz/ready')).status != 200:
                failures.add(str(response.json()['reasons']))
            c[2].ask('/admin/v1/shards')
            time.sleep(0.01)
        copying.result()
        checks.equal('a new node stays ready while it gets its first replicas', failures, set())


def start_without_leaders(checks):
    # n1 and n2 hold every shard. n3 and n4 hold half of them each.
    with Cluster(4, ['--shards', '8'], zones='abcc') as c:
        c.form()
        c.wait(lambda: c.settled() and c[0].plan(action='rebalance').get('replicas') == [], PATIENCE, 'the cluster')
        metadata_voters = c.wait(lambda: c[0].ask('/admin/v1/shards'), PATIENCE, 'the shard list')['shards'][0]['voters']
        restarted, spare = c[0], next(m for m in c.members if m.name not in metadata_voters)
        for member in restarted, c[1], spare:
            member.kill()
        restarted.start()  # shard 0 gets a majority, so the start completes, but the shards of `spare` do not
        statuses = probe_until_leaderless(restarted)
        checks.check('a node with leaderless shards is not ready after its start', statuses == {503}, statuses)
        spare.start()
        checks.check('it is ready once they have a majority', c.wait(restarted.ready, PATIENCE, 'readiness'))


def main():
    checks = Checks()
    moving_leaders(checks)
    first_replicas(checks)
    start_without_leaders(checks)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
