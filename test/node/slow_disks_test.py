#!/usr/bin/env test/python
"""Slow disks slow a cluster down, and do not stop it. The nodes run with test/support/slow_sync.c.

usage: slow_disks_test.py [--full] [CASE...]     prints `N passed, N failed`
"""
import concurrent.futures
import contextlib
import itertools
import os
import signal
import sys
import time

from support import releases
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, SHIM
from support.cases import run_cases
from support.cli_run import cli
from support.waiting import eventually

PATIENCE = 120
QUEUES = [f'/v1.0/tenant{n}/jobs' for n in range(24)]
HUNG = ''
message_numbers = itertools.count()


@contextlib.contextmanager
def formed(size, shards, *arguments, program=BINARY):
    """A cluster with healthy disks, whose leaders are where they belong."""
    with Cluster(size, ['--shards', str(shards), *arguments]) as cluster:
        for member in cluster.members:
            member.program = program
            member.environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_STALL_FILE': member.data + '.delay'}
        cluster.form()
        cluster.wait(lambda: cluster.settled(3 if size >= 3 else 1) and cluster[0].leaders_at_rest(), PATIENCE, 'the cluster')
        yield cluster


def delay_syncs(milliseconds, members):
    for member in members:
        with open(member.data + '.next', 'w', encoding='ascii') as file:
            file.write(str(milliseconds))
        os.replace(member.data + '.next', member.data + '.delay')


def leaders(member):
    """The leader and term of each shard, or None while a shard has no leader."""
    page = member.ask('/admin/v1/shards')
    found = [(shard['leader'], shard.get('term')) for shard in page['shards']] if page and page['complete'] else []
    return found if found and all(name for name, _ in found) else None


def has_no_shards(member, asked):
    found = leaders(asked)
    return found and all(name != member.name for name, _ in found)


def failures(members, rounds=1):
    """Stores and reads messages in all queues at once, and returns the requests that failed."""
    def use(queue, member):
        client, failed = member.client(timeout=60), []
        for _ in range(rounds):
            path = f'{queue}/m{next(message_numbers)}'
            put, get = client.call('PUT', path, 'body'), client.call('GET', path)
            if (put.status, get.status) != (201, 200):
                failed.append((member.name, path, put.status, get.status))
        return failed
    with concurrent.futures.ThreadPoolExecutor(len(QUEUES)) as pool:
        return [one for failed in pool.map(use, QUEUES, itertools.cycle(members)) for one in failed]


@contextlib.contextmanager
def staying_ready(checks, members, title):
    is_over = False

    def first_unready():
        return eventually(lambda: is_over or [member.name for member in members if not member.ready()], 10 * PATIENCE, 0.2)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        unready = pool.submit(first_unready)
        try:
            yield
        finally:
            is_over = True
    checks.equal(f'{title}: the nodes stay ready', unready.result(), True)


def serves(checks, cluster, milliseconds, rounds):
    title = f'{len(cluster.members)} nodes at {milliseconds} ms'
    before = cluster.wait(lambda: leaders(cluster[0]), PATIENCE, 'the leaders')
    delay_syncs(milliseconds, cluster.members)
    with staying_ready(checks, cluster.members, title):
        checks.equal(f'{title}: writes and reads succeed', failures(cluster.members, rounds), [])
    checks.equal(f'{title}: no shard has an election', leaders(cluster[0]), before)


def survives_kill(checks, cluster, title):
    survivors = cluster.members[1:]
    with staying_ready(checks, survivors, f'{title}, after a kill'):
        cluster[0].kill()
        cluster.wait(lambda: has_no_shards(cluster[0], survivors[0]), PATIENCE, 'new leaders')
        checks.equal(f'{title}: the new leaders serve', failures(survivors), [])


def all_slow(checks):
    with formed(3, 4) as cluster:
        serves(checks, cluster, 550, 1)
        survives_kill(checks, cluster, '550 ms')


def three_nodes(checks):
    for milliseconds in 550, 1200, 3000:
        with formed(3, 64) as cluster:
            serves(checks, cluster, milliseconds, 4)
            survives_kill(checks, cluster, f'{milliseconds} ms')


def during_flush(checks):
    """An idle node flushes its store after 10 s. The next writes then need more syncs."""
    with formed(3, 8) as cluster:
        serves(checks, cluster, 3000, 1)
        time.sleep(14)
        serves(checks, cluster, 3000, 4)


def two_nodes(checks):
    """The first node is the only voter, so its shards have a leader again when it has restarted."""
    for milliseconds in 550, 1200:
        with formed(2, 8) as cluster:
            serves(checks, cluster, milliseconds, 2)
            voter = next(member for member in cluster.members if member.name == leaders(cluster[0])[0][0])
            voter.kill()
            voter.start()
            cluster.wait(lambda: cluster.settled(1) and leaders(cluster[1]), PATIENCE, 'the restart')
            checks.equal(f'{milliseconds} ms: the restarted voter serves', failures(cluster.members), [])


def moving_leaders(checks):
    """A drain moves leaders between slow disks. Balancing waits until the disks have recovered."""
    with formed(3, 8) as cluster:
        serves(checks, cluster, 550, 1)
        drained = cluster[2]
        with staying_ready(checks, cluster.members, 'a drain'):
            checks.equal('the drain succeeds', cli(cluster[0], 'node', 'drain', drained.name).returncode, 0)
            cluster.wait(lambda: has_no_shards(drained, cluster[0]), PATIENCE, 'the leaders to leave')
        checks.equal('it can be undone', cli(cluster[0], 'node', 'drain', drained.name, '--undo').returncode, 0)
        serves(checks, cluster, 550, 6)
        delay_syncs(0, cluster.members)
        checks.check('the leaders return to healthy disks', cluster.wait(cluster[0].leaders_at_rest, PATIENCE, 'balance'))


def one_sick_node(checks):
    """It does not take disk.timeout to replace a leader whose followers are healthy."""
    for name, milliseconds in ('slow', 3000), ('hung', HUNG):
        with formed(3, 8, '--disk-timeout', '600') as cluster:
            before = leaders(cluster[0])
            delay_syncs(milliseconds, [cluster[2]])
            checks.check(f'one {name} disk: requests succeed', eventually(lambda: not failures(cluster.members[:2]), 60))
            checks.check('because leaders have moved', eventually(lambda: leaders(cluster[0]) not in (None, before), 30))


def hung_among_slow(checks):
    with formed(3, 8) as cluster:
        serves(checks, cluster, 550, 1)
        delay_syncs(HUNG, [cluster[0]])
        cluster.wait(lambda: not cluster[0].ready() and has_no_shards(cluster[0], cluster[1]), PATIENCE, 'disk.timeout')
        checks.equal('slow disks take over from a hung one', failures(cluster.members[1:]), [])


def slow_node_and_kill(checks):
    """Every election needs the vote of the slow node."""
    with formed(3, 8) as cluster:
        delay_syncs(1200, [cluster[2]])
        cluster[0].kill()
        cluster.wait(lambda: has_no_shards(cluster[0], cluster[1]), PATIENCE, 'new leaders')
        checks.check('a healthy and a slow node serve', eventually(lambda: not failures(cluster.members[1:]), 60))


def rolling_upgrade(checks):
    """Nodes of 0.9.0 take part in elections on healthy disks, and follow on slow ones."""
    with formed(3, 8, program=releases.program('0.9.0', [])) as cluster:
        for member in cluster.members[:2]:
            member.kill(signal.SIGTERM)
            member.program = BINARY
            member.start()
            cluster.wait(lambda: cluster.settled() and member.leaders_at_rest(), PATIENCE, f'the upgrade of {member.name}')
            checks.equal(f'after the upgrade of {member.name}, requests succeed', failures(cluster.members), [])
        delay_syncs(550, cluster.members)
        checks.check('two upgraded nodes serve on slow disks', eventually(lambda: not failures(cluster.members), PATIENCE))


if __name__ == '__main__':
    sys.exit(run_cases([all_slow], [three_nodes, during_flush, two_nodes, moving_leaders, one_sick_node,
                                    hung_among_slow, slow_node_and_kill, rolling_upgrade]))
