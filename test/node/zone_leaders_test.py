#!/usr/bin/env test/python
"""Leaders follow their traffic and the queue setting `zone`, on six nodes in three zones.

usage: zone_leaders_test.py [--timing]     prints `N passed, N failed`

A vote takes half a minute, so the cases run side by side, each on a shard of its own."""
import contextlib
import functools
import http.client
import itertools
import json
import sys
import threading
import time

from support import cli_run
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, latency

checks = Checks()
PATIENCE = 150
ZONES = 'abc'
remote = functools.partial(cli_run.remote, timeout=PATIENCE)


def check_contains(name, text, *parts):
    checks.check(name, all(part in text for part in parts), text)


def running(c):
    return [m for m in c.members if m.alive()]


def shards(c, query=''):
    """Waits until every listed shard has a leader."""
    def known():
        page = running(c)[0].ask('/admin/v1/shards' + query)
        return page and page['complete'] and all(s['leader'] for s in page['shards']) and page['shards']
    return c.wait(known, PATIENCE, 'a leader of every shard')


def await_rest(c):
    def rests():
        plan = Client(running(c)[0].admin).call('POST', '/admin/v1/cluster', {'action': 'rebalance', 'dry_run': True})
        return plan.status == 200 and not plan.json()['leaders'] and not plan.json()['replicas']
    c.wait(lambda: all(m.ready() for m in running(c)), PATIENCE, 'all nodes to be ready')
    c.wait(lambda: shards(c) and rests(), PATIENCE, 'the leaders to come to rest')


class Case:
    """A shard that no other case uses, and two queues of different accounts on it."""

    def __init__(self, c, used):
        self.c, by_shard = c, {}
        for n in range(2000):
            shard = shards(c, f'?account=t{n}&queue=q')[0]
            queues = by_shard.setdefault(shard['shard'], [])
            queues.append(f't{n}/q')
            if len(queues) == 2 and shard['shard'] not in used:
                break
        self.queue, self.neighbour = queues
        self.shard, self.term, self.home = shard['shard'], shard['term'], shard['leader_zone']
        self.away, self.third = (zone for zone in ZONES if zone != self.home)
        used.add(self.shard)

    def now(self):
        return shards(self.c)[self.shard]

    def moves(self):
        return self.now()['term'] - self.term

    def set_zone(self, zone):
        response = self.c[0].client().call('PUT', f'/v1.0/{self.queue}/~settings', {'zone': zone})
        checks.check(f'the setting zone = {zone} is accepted', response.status in (200, 201), response.body)

    def await_leader(self, what):
        self.c.wait(lambda: self.now()['leader_zone'] == self.away, PATIENCE, f'the leader to follow {what}')


class Producers(contextlib.ExitStack):
    """Threads that insert at a fixed rate. Use as a context manager."""

    def __init__(self, c):
        super().__init__()
        self.c, self.failures, self.started, self.stopping = c, [], time.monotonic(), threading.Event()

    def add(self, queue, zones, per_second=12):
        """Sends through a node of each of `zones` in turn, for 7 seconds each."""
        thread = threading.Thread(target=self.produce, args=(queue, zones, per_second))
        thread.start()
        self.callback(thread.join)
        self.callback(self.stopping.set)

    def produce(self, queue, zones, per_second):
        clients = [next(m for m in running(self.c) if m.zone == zone).client() for zone in zones]
        for n in itertools.count():
            if self.stopping.wait(self.started + n / per_second - time.monotonic()):
                return
            client = clients[int(time.monotonic() - self.started) // 7 % len(clients)]
            try:
                status = client.call('POST', f'/v1.0/{queue}/~messages', 'x').status
            except (OSError, http.client.HTTPException) as error:
                status = repr(error)
            if status != 201:
                self.failures.append((queue, status))


def zone_findings(c, case):
    found = (running(c)[0].ask('/admin/v1/doctor', 30) or {'findings': []})['findings']
    return ' '.join(f'{f["severity"]}: {f["evidence"]}; {f["advice"]}' for f in found
                    if f['check'] == 'queue-zone' and f['object'] == case.queue)


def leader_moves(c, reason):
    prefix = f'burrow_leader_moves_total{{reason="{reason}"}} '
    pages = (Client(m.admin).call('GET', '/metrics').body.decode() for m in running(c))
    return sum(float(line[len(prefix):]) for page in pages for line in page.splitlines() if line.startswith(prefix))


def check_moved(c, case, reason, event):
    now = case.now()
    checks.equal(f'{reason}: the leader moved once', case.moves(), 1)
    checks.equal(f'{reason}: the API says why', (now['preferred_zone'], now['leader_reason']), (case.away, reason))
    checks.equal(f'{reason}: the move is counted', leader_moves(c, reason), 1)
    row = remote(c[1], 'shards', case.queue, '--no-headers').stdout.split()
    checks.check(f'{reason}: burrow shards finds the queue', row[:2] == [str(case.shard), now['leader']] and
                 row[-3:-1] == [case.away, reason], row)
    for m in c.members:
        events = json.dumps(m.ask('/admin/v1/events'))
        check_contains(f'{reason}: {m.name} has the event', events, f'preferred zone {case.away}, {event}')


def check_inputs(c):
    checks.equal('a queue without an account', Client(c[0].admin).call('GET', '/admin/v1/shards?queue=q').status, 400)
    checks.equal('burrow shards with half a name', remote(c[0], 'shards', 't1/').returncode, 2)
    checks.equal('burrow shards --zones with a shard', remote(c[0], 'shards', '1', '--zones').returncode, 2)
    zones = json.loads(remote(c[0], 'shards', '--zones', '--output', 'json').stdout)
    checks.equal('burrow shards --zones', ([z['zone'] for z in zones], sum(z['leads'] for z in zones)),
                 (list(ZONES), len(shards(c))))
    checks.equal('it shows bytes to both other zones',
                 [''.join(to for to, sent in z['zone_bytes'].items() if sent and to in ZONES) for z in zones],
                 ['bc', 'ac', 'ab'])


def check_planner_killed(c, cases):
    planner = next(m for m in c.members if m.name == shards(c)[0]['leader'])
    planner.kill()
    c.wait(lambda: shards(c)[0]['leader'] != planner.name, PATIENCE, 'another planner')
    checks.equal('preferred zones survive kill -9 of the planner', [case.now()['preferred_zone'] for case in cases],
                 [case.away for case in cases])
    for m in running(c):
        m.kill()
    c.form()
    await_rest(c)
    checks.equal('the leaders return after kill -9 of all nodes', [case.now()['leader_zone'] for case in cases],
                 [case.away for case in cases])


def six_nodes():
    with Cluster(6, ('--shards', '35')) as c:
        c.form()
        await_rest(c)
        check_inputs(c)
        used = set()
        traffic, setting, shifting, equal, unknown, outvoted = (Case(c, used) for _ in range(6))
        setting.set_zone(setting.away)
        unknown.set_zone('nowhere')
        outvoted.set_zone(outvoted.away)
        with Producers(c) as load:
            load.add(traffic.queue, traffic.away)
            load.add(setting.queue, setting.home, 1)
            load.add(shifting.queue, shifting.away + shifting.third)
            load.add(equal.queue, equal.away)
            load.add(equal.neighbour, equal.third)
            load.add(unknown.queue, unknown.home, 1)
            load.add(outvoted.queue, outvoted.away, 1)
            load.add(outvoted.neighbour, outvoted.home)
            traffic.await_leader('its traffic')
            setting.await_leader('the setting')
            took = time.monotonic() - load.started
            checks.check(f'both leaders arrived after {took:.0f} s', took < latency(60, PATIENCE))
            # The new leader's first window closes at least four windows after the load began.
            c.wait(lambda: traffic.now()['votes'] and setting.now()['votes'], PATIENCE, 'the new leaders to count')
            check_moved(c, traffic, 'traffic', 'where most requests come from')
            check_moved(c, setting, 'zone', 'set by a queue')
            check_contains('doctor names a zone without a node', zone_findings(c, unknown), 'warn', 'has no node')
            check_contains('doctor names an outvoted zone and the remedy', zone_findings(c, outvoted), 'warn',
                           'outvoted', f'burrow shard transfer-leader {outvoted.shard}')
            checks.equal('doctor does not warn of a zone in effect', zone_findings(c, setting), '')
            for name, case in (('traffic that changes zone', shifting), ('two equal accounts', equal)):
                now = case.now()
                checks.check(f'{name}: both zones get votes', now['votes'][case.away] and now['votes'][case.third], now)
                checks.equal(f'{name}: no move', (case.moves(), now['preferred_zone']), (0, None))
            unknown.set_zone(None)
            c.wait(lambda: not zone_findings(c, unknown), PATIENCE, 'doctor to see the changed setting')
        checks.equal('no request failed', load.failures[:5], [])
        check_planner_killed(c, [traffic, setting])


def without_follow():
    with Cluster(3, ('--shards', '11', '--leaders-follow=false')) as c:
        c.form()
        await_rest(c)
        used = set()
        traffic, setting = Case(c, used), Case(c, used)
        setting.set_zone(setting.away)
        with Producers(c) as load:
            load.add(traffic.queue, traffic.away)
            setting.await_leader('the setting of an idle queue')
            now = traffic.now()
            checks.equal('leaders.follow = false: traffic does not vote',
                         (sum(now['votes'].values()), now['preferred_zone']), (0, None))


def main():
    six_nodes()
    without_follow()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
