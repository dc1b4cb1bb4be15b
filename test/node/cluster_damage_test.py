#!/usr/bin/env test/python
"""Members that come back without what they had synced, or without their directory: they begin anew, in their own
cluster and in no other. A single voter keeps its store, and gets back what its learners have."""
import glob
import http.client
import os
import shutil
import signal
import subprocess
import sys
import time

from support.burrow_cluster import Cluster, Member
from support.burrow_node import Checks, Client
from support.cluster_load import Writers, names_stored
from support.ports import free_ports
from damage_test import VICTIM, flip_last, is_in_a_table, put_needle, write_until, written

checks = Checks()


def damage(member):
    """Takes half of what the node had noted as synced, and all that came later, as a disk that lies would."""
    for log, size in member.noted.items():
        if os.path.exists(log):
            os.truncate(log, size // 2)


def noted(member):
    """Whether the node has noted how far it had synced since the first call, in logs that are still there. To be waited
    for under load, since an idle node has nothing new to note; and the next log is not near, which would put all of
    this into tables."""
    before, since = {}, 0.0

    def look():
        nonlocal before, since
        try:
            sizes = {log: written(log) for log in sorted(glob.glob(member.data + '/rocks/*.log'))}
        except FileNotFoundError:  # a log that was just deleted
            return False
        newest = list(sizes.values())[-1] if sizes else 0
        if sizes.keys() != before.keys() or not 0 < newest < 4 << 20 or not list(before.values())[-1]:
            before, since = sizes, time.time()
        elif os.stat(member.data + '/SYNCED').st_mtime > since:
            member.noted = before
            return True
        return False
    return look


def entry(members, name):
    page = next((p for p in (m.ask('/admin/v1/members') for m in members) if p), None)
    return next((m for m in page['members'] if m['node'] == name), None) if page else None


def set_aside_at(member):
    page = Client(member.admin).call('GET', '/metrics').body.decode()
    return next((float(line.split()[1]) for line in page.splitlines()
                 if line.startswith('burrow_store_set_aside_timestamp_seconds ')), None)


def has_all_copies(c, member):
    """Three voters alone do not show this: the node's former self counts among them until it is replaced."""
    status, page = member.ask('/admin/v1/status'), member.ask('/admin/v1/shards')
    known = entry([m for m in c.members if m is not member], member.name)
    return (status and page and page['complete'] and known and known['answers'] == 'ok'
            and status['shards']['running'] == len(page['shards'])
            and all(s['leader'] and len(s['voters']) == 3 and not s['newcomers'] for s in page['shards']))


def comes_back(c, writers):
    victim, others = c[1], [c[0], c[2]]
    old = entry(others, victim.name)
    checks.check('no store was set aside before', set_aside_at(victim) == 0)
    c.wait(noted(victim), 30, 'a note of what is synced')
    victim.kill()
    damage(victim)
    victim.start()  # no --join: it knows whom to ask
    c.wait(victim.ready, 60, 'the damaged node to be ready')
    c.wait(lambda: has_all_copies(c, victim), 60, 'its copies')
    kept = glob.glob(victim.data + '/lost/store-*/rocks/*.log')
    checks.check('what is left of its store is kept', len(kept) > 0)
    checks.check('its log says so', 'restarts with a new id' in victim.log_tail(200000))
    with open(victim.data + '/audit.log', encoding='utf-8') as f:
        checks.check('and the audit log', 'set-aside' in f.read())
    checks.check('it is another node under its old name', entry(others, victim.name) != old)
    seen = [e['text'] for e in (victim.ask('/admin/v1/events') or {}).get('events', [])]
    checks.check('an event says where its store is', any('lost/store-' in text for text in seen), repr(seen[:3]))
    at = set_aside_at(victim)
    checks.check('a metric says when', 0 <= time.time() - at < 120, repr(at))
    victim.kill(signal.SIGTERM)
    victim.start()
    c.wait(victim.ready, 60, 'the node to be ready again')
    checks.check('a start later the metric still says so', set_aside_at(victim) == at, repr(set_aside_at(victim)))
    checks.check('a start later it is the same', len(glob.glob(victim.data + '/lost/store-*')) == 1)
    writers.stop()
    missing = writers.acknowledged - set(names_stored(victim.http, 'damage'))
    checks.check('nothing acknowledged is lost', not missing, repr(sorted(missing))[:200])


def heals(c):
    """A block of one node that cannot be read: the shard that had it there is copied anew from the other nodes."""
    victim, client = c[2], c[0].client()
    put_needle(client)
    write_until(lambda: is_in_a_table(victim), client, 'the message is in a table')

    def copies():
        return sum(m.log_tail(1 << 20).count(f'copy to {victim.name}') for m in c.members)

    def healed():
        found, page = victim.ask('/admin/v1/status'), c[0].ask('/admin/v1/shards')
        return (found and found['shards']['damaged'] == 0 and page and page['complete'] and c.settled(3)
                and not any(s['newcomers'] for s in page['shards']))

    before = copies()
    victim.kill()
    flip_last(victim, '.sst', 'needle-body needle-body')
    victim.start()
    c.wait(victim.ready, 60, f'{victim.name} to be ready')
    write_until(lambda: 'is damaged and out of service' in victim.log_tail(200000), client,
                'a compaction meets the block')
    checks.check('meanwhile the others serve it', client.call('GET', f'{VICTIM}/needle-one').status == 200)

    c.wait(lambda: copies() > before, 60, 'another copy to be ordered')
    c.wait(healed, 60, 'the damaged shard to be copied anew')
    checks.check('a damaged replica is replaced from the other nodes', True)
    others = [c[0], c[1]]
    others[0].kill()
    c.wait(lambda: c[1].client().call('GET', f'{VICTIM}/needle-one').status == 200, 30, 'the copy to count')
    others[0].start()
    c.wait(others[0].ready, 60, f'{others[0].name} to be ready')
    c.wait(lambda: c.settled(3), 60, 'three voters in every shard')


def all_damaged():
    """No majority remembers anything: the nodes wait, whatever they were told at first, and the stores are kept. With a
    log as long as it ships, or what a node noted would lie in tables before the last one has noted anything."""
    with Cluster(3) as c:
        c.form()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} to be ready')
        c.wait(lambda: c.settled(3), 60, 'three voters in every shard')
        known = {m.ask('/admin/v1/status')['cluster_id'] for m in c.members}
        writers = Writers([m.http for m in c.members], account='damage', pause=0.002)
        for m in c.members:
            c.wait(noted(m), 30, 'a note of what is synced')
        for m in c.members:
            m.kill()
        writers.stop()
        for m in c.members:
            damage(m)
        c.form()
        c.wait(lambda: all(b'not in a cluster yet' in m.log_tail(4000).encode() for m in c.members), 30, 'all to wait')
        checks.check('nobody makes another cluster', len(known) == 1 and not any(m.ready() for m in c.members))
        checks.check('all stores are kept', all(glob.glob(m.data + '/lost/store-*/rocks') for m in c.members))


def wiped():
    """The node that made the cluster starts again on an empty directory before the others know that it is dead: it must
    not take its own echo for two empty nodes, and make another cluster, but ask on until its name is free. The name of
    one that lives is refused in the end."""
    with Cluster(3) as c:
        c.form()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} to be ready')
        c.wait(lambda: c.settled(3), 60, 'three voters in every shard')
        creator = min(c.members, key=lambda m: m.address)
        others = [m for m in c.members if m is not creator]
        before, old = creator.ask('/admin/v1/status')['cluster_id'], entry(others, creator.name)
        # It asks one that stays and one that will be gone for a moment.
        intruder = Member(c.directory + '/intruder', others[0].name, others[0].zone, free_ports(3))
        os.mkdir(c.directory + '/intruder')
        intruder.start('--join', f'{others[1].address},{creator.address}')
        begun = time.monotonic()
        try:
            c.wait(lambda: 'declared dead; retrying for' in intruder.log_tail(), 20, 'the intruder to ask')
            comes_back_by_itself(c, creator, others, before, old)
            status = intruder.process.wait(90)
        finally:
            intruder.kill()
        waited, log = time.monotonic() - begun, intruder.log_tail(100000)
        said = log.count(f'the name {intruder.name} is in use by a running node; if that node has just stopped')
        checks.check('the log says meanwhile what it waits for', said >= 5, log[-1000:])
        checks.check('the name of one that lives is refused in the end', status == 2, f'exit {status}')
        checks.check('and why', log.endswith(
            f'refused this node: the name {intruder.name} is in use by a running node\n'), log[-1000:])
        checks.check('not before its holder could be known to be dead', 60 <= waited < 75, f'{waited:.1f} s')
        checks.check('who has noticed nothing', others[0].ready())


def comes_back_by_itself(c, creator, others, cluster, old):
    creator.kill()
    shutil.rmtree(creator.data)
    creator.start('--join', ','.join(m.address for m in c.members), '--bootstrap-expect', '3')
    c.wait(creator.ready, 40, f'{creator.name} to be ready')  # raises if it ends
    found = creator.ask('/admin/v1/status')['cluster_id']
    checks.check('a wiped creator comes back to its cluster', found == cluster, found)
    checks.check('by itself, as another node', entry(others, creator.name) != old)


def damaged():
    """Both faults on one cluster: the replica that replaced the damaged one must serve the second node's copy."""
    with Cluster(3, ['--store-wal', '8MiB']) as c:
        c.form()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} to be ready')
        c.wait(lambda: c.settled(3), 60, 'three voters in every shard')
        heals(c)
        writers = Writers([c[0].http, c[2].http], account='damage', pause=0.002)
        c.wait(lambda: writers.count() > 500, 20, 'load')
        comes_back(c, writers)


def level(member):
    """Every copy has all that is committed."""
    known = member.ask('/admin/v1/shards')
    return known and known['complete'] and all(
        len(s['members']) > 1 and all(m['caught_up'] and m['lag'] == 0 for m in s['members']) for s in known['shards'])


def single_voter():
    """Of two nodes the one that has the only voters loses synced writes. What the other one copied comes back."""
    with Cluster(2) as c:
        c.grow()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} to be ready')
        voter, learner = c.members
        c.wait(lambda: level(voter), 60, 'the copies on the second node')
        writers = Writers([voter.http], account='damage')
        c.wait(lambda: writers.count() > 2000, 60, 'load')
        c.wait(noted(voter), 30, 'a note of what is synced')
        writers.stop()
        c.wait(lambda: level(voter), 60, 'the second node to have everything')
        voter.kill()
        damage(voter)
        voter.start()
        voter.may_end = True
        checks.check('it does not start by itself', voter.process.wait(60) != 0)
        checks.check('and says what goes on', '--accept-loss' in voter.log_tail(), voter.log_tail(1000))
        checks.check('its store stays where it is', not glob.glob(voter.data + '/lost/store-*'))
        voter.start('--accept-loss', 'the only voters')
        for m in c.members:
            c.wait(m.ready, 90, f'{m.name} to be ready again')
        c.wait(lambda: not os.path.exists(voter.data + '/UNCHECKED'), 60, 'all shards to be found whole')
        missing = writers.acknowledged - set(names_stored(voter.http, 'damage'))
        checks.check('the learner gives all of it back', not missing, f'{len(missing)} of {writers.count()} missing')
        checks.check('the learner lives', learner.alive())


for part in (damaged, all_damaged, wiped, single_voter):
    try:
        part()
    except (RuntimeError, OSError, http.client.HTTPException, KeyError, TypeError, subprocess.TimeoutExpired) as e:
        checks.check(f'{part.__name__}: {e}', False)
sys.exit(checks.finish())
