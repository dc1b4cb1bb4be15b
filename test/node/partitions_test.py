#!/usr/bin/env test/python
"""Partitioned queues on six nodes in three zones: where the work goes, how soon it is found, and what survives faults.

usage: partitions_test.py [--full] [--timing] [CASE...]     prints the measured figures, and `N passed, N failed`
       --full adds the slow cases, and uses 64 shards instead of 12.
       --timing runs the cases that need an idle machine."""
import collections
import concurrent.futures
import contextlib
import itertools
import os
import signal
import statistics
import sys
import time

from support.burrow_node import Checks, latency
from support.partitioned import EvenCluster, call_when_led, configure, stats_of
from support.zone_cluster import PATIENCE, metric
from chaos import clients
from chaos import history

checks = Checks()
FULL = '--full' in sys.argv
PARTITIONS, LARGE, STORED_BYTES_MAX = 6, 64 * 1024, 8 << 20


class RequestFailed(RuntimeError):
    pass


class Queue:
    """A new partitioned queue in an account of its own, with one connection to each node."""

    def __init__(self, c, account, partitions=PARTITIONS):
        self.c, self.name, self.clients = c, f'{account}/jobs', {m: m.client(PATIENCE) for m in c.members}
        configure(c.endpoints, self.name, partitions=partitions)

    def call(self, member, method, suffix, body=None):
        response = self.clients[member].call(method, f'/v1.0/{self.name}{suffix}', body)
        if response.status >= 300:
            raise RequestFailed(f'{member.name}: {method} {self.name}{suffix}: {response.status} {response.body[:300]!r}')
        return response

    def send(self, member, *bodies):
        """Without a name or key, so that the node chooses the partition."""
        result = self.call(member, 'POST', '/~messages', {'messages': [{'body': body} for body in bodies]}).json()
        if result['failed']:
            raise RequestFailed(f'{member.name}: {result}')

    def take(self, member, wait=0):
        """The body of one message, or None."""
        messages = self.call(member, 'POST', f'?limit=1&hide=3600&wait={wait}&detail=full&on_empty=200').json()
        return messages[0]['body'] if messages else None

    def stats(self):
        return stats_of(self.c.endpoints, self.name)

    def visible_by_zone(self):
        counts = collections.Counter()
        for partition in self.stats()['by_partition']:
            counts[partition['leader_zone']] += partition['visible']
        return +counts


def with_even_leaders(c, account, measure):
    c.wait_until_even()
    return measure(Queue(c, account))


def per_node(c, name, **labels):
    return [metric(m, name, **labels) for m in c.members]


def empty_poll(c):
    def measure(queue):
        before = sum(per_node(c, 'burrow_shard_proposals_total'))
        found = [queue.take(m) for m in c.members * 10]
        with concurrent.futures.ThreadPoolExecutor(len(c.members)) as pool:
            found += pool.map(lambda m: queue.take(m, wait=1), c.members)
        return found, sum(per_node(c, 'burrow_shard_proposals_total')) - before

    found, entries = with_even_leaders(c, 'empty', measure)
    checks.check(f'{len(found)} empty polls cause no log entry: {entries:.0f}', not any(found) and entries == 0, found)


def spread(c):
    """Producers and workers are on all nodes."""
    nodes = c.members * 16
    bodies = [os.urandom(LARGE // 2).hex() for _ in nodes]

    def bytes_across_zones():
        return sum(metric(m, 'burrow_zone_bytes_total', zone=zone) for m in c.members for zone in 'abc' if zone != m.zone)

    def measure(queue):
        inserts_before, bytes_before = per_node(c, 'burrow_messages_total', event='inserted'), bytes_across_zones()
        for m, body in zip(nodes, bodies):
            queue.send(m, body)
        stats = queue.stats()
        taken = [queue.take(m) for m in nodes]
        inserts = [now - then for now, then in zip(per_node(c, 'burrow_messages_total', event='inserted'), inserts_before)]
        return stats, taken, inserts, (bytes_across_zones() - bytes_before) / (len(bodies) * LARGE)

    stats, taken, inserts, crossings = with_even_leaders(c, 'spread', measure)
    checks.check('each message is taken once, and no take is empty before the last',
                 collections.Counter(taken) == collections.Counter(bodies), f'{taken.count(None)} empty takes')
    checks.check('the statistics add up', stats['visible'] == sum(p['visible'] for p in stats['by_partition']) == len(bodies),
                 stats)
    checks.check('each zone leads two partitions',
                 sorted(p['leader_zone'] for p in stats['by_partition']) == list('aabbcc'), stats)
    share = max(inserts) / len(bodies)
    checks.check(f'the busiest node leads at most 25 % of the inserts: {100 * share:.1f} %',
                 sum(inserts) == len(bodies) and share <= 0.25, inserts)
    checks.check(f'a large body crosses zones at most 2.3 times: {crossings:.2f}', 1.9 <= crossings <= 2.3)


def long_poll(c):
    """One worker at a time waits in each zone for a message from each zone. The time includes the insert."""
    def deliver(queue, pool, worker, producer):
        body = f'{producer.name} to {worker.name}'
        poll = pool.submit(queue.take, worker, wait=60)
        held = not concurrent.futures.wait([poll], timeout=0.2).done
        begin = time.monotonic()
        queue.send(producer, body)
        return poll.result() == body and held, time.monotonic() - begin

    def measure(queue):
        pairs = [(worker, producer) for worker in c.members[:3] for producer in c.members[3:]] * (3 if FULL else 1)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            return [deliver(queue, pool, *pair) for pair in pairs]

    delivered, seconds = zip(*with_even_leaders(c, 'poll', measure))
    checks.check('a long poll waits, and gets the message from any zone', all(delivered), delivered)
    checks.check(f'it is delivered within 1 s: {max(seconds):.3f} s', max(seconds) <= latency(1, 10), seconds)
    median = statistics.median(seconds)
    checks.check(f'the median is at most 0.3 s: {median:.3f} s', median <= latency(0.3, 3), seconds)


def starvation(c):
    """The only worker is in zone a, with a backlog of 300. A message arrives in zone b before its first take, and one in
    zone c while it works."""
    worker = c[0]

    def takes_until(queue, body):
        return next((count for count in range(1, 301) if queue.take(worker) == body), None)

    def measure(queue):
        for _ in range(30):
            queue.send(worker, *['backlog'] * 10)
        queue.send(c[1], 'from b')
        placed = queue.visible_by_zone()
        first = takes_until(queue, 'from b')
        for _ in range(20 + (first or 300)):
            queue.send(worker, 'backlog')
        for _ in range(20):
            queue.take(worker)
        queue.send(c[2], 'from c')
        return placed, first, takes_until(queue, 'from c')

    placed, *counts = with_even_leaders(c, 'starvation', measure)
    checks.check("messages stay in their producer's zone", placed == {'a': 300, 'b': 1}, placed)
    for kind, count in zip(('new', 'busy'), counts):
        checks.check(f'a {kind} worker finds a message of another zone within 100 takes: {count}', count and count <= 100)


def account_limit(c):
    """The queue has three times as many partitions as its account has shards, and gets an eighth of the limit per second."""
    queue, fits = Queue(c, 'limited', 12), STORED_BYTES_MAX // LARGE

    def put(n):
        member = c[n % len(c.members)]
        response = call_when_led([member.endpoint], 'PUT', f'{queue.name}/m{n}?ttl=0', b'x' * LARGE)
        if response.status not in (201, 204) and b'quota-exceeded' not in response.body:
            raise RequestFailed(f'{member.name}: {response.status} {response.body[:300]!r}')
        return response.status != 429

    def usage(member):
        limits = call_when_led([member.endpoint], 'GET', 'limited/~limits').json()
        return limits['queues']['used'], limits['stored_bytes']['used']

    stored, begin = [], time.monotonic()
    for n in range(fits * 7 // 4):
        time.sleep(max(0, begin + n * 8 / fits - time.monotonic()))
        stored.append(put(n))
    checks.check('the messages are on more than four shards', sum(p['visible'] > 0 for p in queue.stats()['by_partition']) > 4)
    checks.check('nothing is refused below the limit', all(stored[:fits]), stored)
    checks.check(f'the account stores at most 1.25 times its limit: {sum(stored) / fits:.2f}',
                 sum(stored) <= fits * latency(1.25, 1.5))
    seen = [usage(m) for m in c.members]
    checks.check('every node counts one queue and all its bytes', set(seen) == {(1, sum(stored) * LARGE)}, seen)
    listed = [call_when_led([m.endpoint], 'GET', 'limited?detail=id').json() for m in c.members]
    checks.check('every node lists the queue once', listed == [['jobs']] * len(c.members), listed)

    call_when_led(c.endpoints, 'DELETE', f'{queue.name}?match_hidden=true')
    begin = time.monotonic()
    for n in range(24):
        c.wait(lambda: put(n), PATIENCE, 'the emptied account to accept inserts')
    seconds = time.monotonic() - begin
    checks.check(f'the emptied account accepts inserts within 2.5 s: {seconds:.2f} s', seconds <= latency(2.5, 20))


@contextlib.contextmanager
def checked_load(c, account, partitions):
    """The clients of the chaos tests, with ordered groups. Afterwards the workers must empty their queue, and the history
    must pass the checkers."""
    events = history.History()
    load = clients.Load(events, c.endpoints, account, groups=True, partitions=partitions, forget=0, pause=0.1, timeout=20)

    def drained():
        stats = stats_of(c.endpoints, f'{account}/work')
        return stats['visible'] + stats['claimed'] == 0

    try:
        wait_for_progress(c, load)
        yield load
        wait_for_progress(c, load)
        load.stop_writers()
        c.wait(drained, PATIENCE, 'the workers to empty their queue')
    finally:
        load.stop()
    for queue in load.queues:
        clients.note_stored(events, c[-1].endpoint, account, queue)
    print(f'{account}: {len(history.acknowledged(events))} inserts, {load.workers.claimed} deliveries, '
          f'longest gap between inserts {history.gaps(events):.2f} s', flush=True)
    for name, violations in history.check(events, unordered=load.unordered):
        checks.check(f'{account}: {name}', not violations, violations[:5])
    checks.check(f'{account}: every response is allowed by the specification', not load.odd(), load.odd()[:3])


def wait_for_progress(c, load):
    wanted = [count + (200 if FULL else 40) for count in load.counts()]
    c.wait(lambda: all(count >= goal for count, goal in zip(load.counts(), wanted)), PATIENCE, 'inserts and deliveries')


def check_layout(c, account, keyed):
    c.wait(lambda: all(p['visible'] for p in stats_of(c.endpoints, f'{account}/keep')['by_partition']), PATIENCE,
           'inserts in every partition')
    seen = [stats_of([m.endpoint], f'{account}/work') for m in c.members]
    checks.check(f'{account}: every node reports {PARTITIONS} partitions, {keyed} of them for keys',
                 all((s['partitions'], s['keyed_partitions']) == (PARTITIONS, keyed) for s in seen), seen)


def grow_under_load(c, account, start, steps):
    with checked_load(c, account, start) as load:
        for member, partitions in zip(c.members, steps):
            for queue in load.queues:
                configure([member.endpoint], f'{account}/{queue}', partitions=partitions)
            wait_for_progress(c, load)
        check_layout(c, account, keyed=start)


def growth(c):
    grow_under_load(c, 'growth', 1, (3, PARTITIONS))


def keyed_growth(c):
    grow_under_load(c, 'keyed-growth', 2, range(3, PARTITIONS + 1))


def restart(c, members):
    for m in members:
        m.start('--join', ','.join(other.address for other in c.members))
    c.wait(lambda: all(m.ready() for m in c.members), PATIENCE, 'the nodes to return')


def kill_node(c):
    """First the leader of the home, which has the layout, and then the leader of the last partition."""
    c.wait_until_even()
    with checked_load(c, 'kill-node', PARTITIONS) as load:
        for partition in (0, -1):
            shard = stats_of(c.endpoints, 'kill-node/work')['by_partition'][partition]['shard']
            leader, _ = c.terms(c[0])[shard]
            victim = next(m for m in c.members if m.name == leader)
            victim.kill()
            wait_for_progress(c, load)
            restart(c, [victim])
        check_layout(c, 'kill-node', keyed=PARTITIONS)


def kill_all(c):
    c.wait_until_even()
    with checked_load(c, 'kill-all', PARTITIONS):
        for m in c.members:
            m.send(signal.SIGKILL)
        for m in c.members:
            m.process.wait(PATIENCE)
        restart(c, c.members)
        check_layout(c, 'kill-all', keyed=PARTITIONS)


def queue_with_one_weak_partition(c):
    """A queue of four partitions, and two nodes without which exactly one of them, not the home, has no majority."""
    voters = [set(shard['voters']) for shard in c[0].ask('/admin/v1/shards')['shards']]
    for n in range(50):
        queue = Queue(c, f'down-{n}', 4)
        shards = [partition['shard'] for partition in queue.stats()['by_partition']]
        for pair in itertools.combinations(c.members, 2):
            lost = [shard for shard in shards if {m.name for m in pair} <= voters[shard]]
            if len(lost) == 1 and lost[0] != shards[0]:
                return queue, pair, shards.index(lost[0])
    raise RuntimeError('no two nodes hold the majority of exactly one partition')


def partition_down(c):
    """The worker loop of the manual, which sends a new key with each request."""
    c.wait_until_even()
    queue, victims, lost = queue_with_one_weak_partition(c)
    node = next(m for m in c.members if m not in victims)

    def claim(key):
        path = f'/v1.0/{queue.name}/~ack?take=true&limit=1&hide=600&wait=1'
        result = queue.clients[node].call('POST', path, {'messages': []}, {'Idempotency-Key': key}).json()
        return [message['body'] for message in result.get('messages', ())]

    queue.call(node, 'POST', '/~messages', {'messages': [{'id': f'm{n}', 'body': f'm{n}'} for n in range(80)]})
    before = {}
    while len(before) < 4 or not queue.stats()['by_partition'][lost]['claimed']:
        before[f'before-{len(before)}'] = claim(f'before-{len(before)}')
    partitions = queue.stats()['by_partition']
    for m in victims:
        m.kill()
    reachable, served, keys = sum(p['visible'] for p in partitions) - partitions[lost]['visible'], [], itertools.count()
    try:
        c.wait(lambda: served.extend(claim(f'new-{next(keys)}')) or len(served) >= reachable - 1, 60, 'new keys to be served')
        retried = {key: claim(key) for key in before}
    finally:
        restart(c, victims)
    checks.check('new keys are served from the other partitions', len(set(served)) == len(served), served)
    checks.check('a retry gets its first claim, or nothing if that is in the missing partition',
                 all(bodies in ([], before[key]) for key, bodies in retried.items()) and
                 list(retried.values()).count([]) == partitions[lost]['claimed'], (before, retried))
    c.wait(lambda: all(claim(key) == bodies for key, bodies in before.items()), PATIENCE, 'all first claims to return')


QUICK = (growth, kill_node)
SLOW = (keyed_growth, account_limit, partition_down, kill_all)
# An election, which a loaded machine can cause, changes these figures.
TIMING = (empty_poll, spread, long_poll, starvation, account_limit)


def main():
    cases = {case.__name__: case for case in QUICK + SLOW + TIMING}
    names = [word for word in sys.argv[1:] if word not in ('--full', '--timing')]
    if not set(names) <= set(cases):
        sys.exit(f'{__doc__}\ncases: {" ".join(cases)}')
    with EvenCluster(6, 64 if FULL else 12, ['--limits-stored-bytes', str(STORED_BYTES_MAX)]) as c:
        c.start()
        default = TIMING if '--timing' in sys.argv else QUICK + SLOW if FULL else QUICK
        for name in names or [case.__name__ for case in default]:
            begin = time.monotonic()
            try:
                cases[name](c)
            except RuntimeError as error:
                checks.check(f'{name} runs to its end', False, error)
            print(f'-- {name}: {time.monotonic() - begin:.1f} s', flush=True)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
