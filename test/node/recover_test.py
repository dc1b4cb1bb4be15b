#!/usr/bin/env test/python
"""Two of three zones are lost for good. The third has two nodes, each with a part of the shards: `burrow recover` makes
a new cluster of them, with all that they hold, which a lost node that comes back has no part in."""
import glob
import hashlib
import json
import os
import shutil
import sys

from support.burrow_cluster import Cluster, Member
from support.burrow_node import Checks
from support.cli_run import burrow
from support.cluster_load import names_stored
from support.ports import free_ports

ACCOUNTS, EACH = 24, 12
REASON = 'zones a and b burnt down'
checks = Checks()


def recover(*arguments):
    return burrow('recover', *arguments)


def fill(member):
    client = member.client()
    for n in range(ACCOUNTS * EACH):
        answer = client.call('PUT', f'/v1.0/account{n % ACCOUNTS}/jobs/m{n}', f'body of m{n}')
        if answer.status not in (200, 201):
            raise RuntimeError(f'{answer.status} {answer.body[:200]}')


def level(member):
    """Every voter has all that is committed."""
    known = member.ask('/admin/v1/shards')
    return known and known['complete'] and all(m['lag'] == 0 for s in known['shards'] for m in s['members'])


def content_of(directory):
    """Names and bytes of what a look must not change; locks apart."""
    files = [p for p in sorted(glob.glob(directory + '/**', recursive=True)) if os.path.isfile(p)]
    return {p: hashlib.sha256(open(p, 'rb').read()).hexdigest() for p in files if not p.endswith('LOCK')}


def refuses(c, survivor):
    """What is no survivor of this cluster, or not stopped."""
    running = recover(survivor.data)
    checks.check('a running node is refused', running.returncode == 5 and 'Stop the node first' in running.stderr,
                 running.stderr)
    for name, text in (('nothing', None), ('noise', '{"survivors": [{"node": 1}]}'), ('empty', '')):
        path = os.path.join(c.directory, name + '.json')
        if text is not None:
            with open(path, 'w', encoding='utf-8') as f:
                f.write(text)
        got = recover(path)
        checks.check(f'{name} is refused', got.returncode == 2 and name in got.stderr, got.stderr)


def look(c, third, fourth):
    """Each survivor is looked at on its own machine; both come to the same plan."""
    before = content_of(third.data)
    alone = json.loads(recover(third.data, '--output', 'json').stdout)
    checks.check('a look changes nothing', content_of(third.data) == before)
    checks.check('one of two survivors lacks shards', 0 < len(alone['shards_lost']) < len(alone['shards']))
    checks.check('nobody is recovered without a reason', alone['recovered'] is False)
    theirs = os.path.join(c.directory, 'n4.json')
    with open(theirs, 'w', encoding='utf-8') as f:
        f.write(recover(fourth.data, '--output', 'json').stdout)
    ours = os.path.join(c.directory, 'n3.json')
    with open(ours, 'w', encoding='utf-8') as f:
        json.dump(alone, f)
    plans = [json.loads(recover(*where, '--output', 'json').stdout)
             for where in ((third.data, theirs), (fourth.data, ours), (third.data, fourth.data))]
    checks.check('all come to one plan', len({p['cluster_id'] for p in plans}) == 1 and
                 all(p['shards'] == plans[0]['shards'] for p in plans))
    checks.check('together they have every shard', plans[0]['shards_lost'] == [], repr(plans[0]['shards_lost']))
    checks.check('it says up to when', all(s['index'] > 0 and s['last_entry'] for s in plans[0]['shards']))
    checks.check('it names whom it gives up', [g['node'] for g in plans[0]['given_up']] == ['n1', 'n2'])
    shown = recover(third.data, theirs)
    said = 'given up  n1, zone a' in shown.stdout and '--reason' in shown.stderr
    checks.check('and says it to people', said, shown.stdout[-1000:])
    unasked = recover(third.data, theirs, '--reason', REASON)
    checks.check('it asks first', unasked.returncode == 5 and '--yes' in unasked.stderr, unasked.stderr)
    return plans[0]['cluster_id'], theirs, ours


def main():
    with Cluster(4, zones=('a', 'b', 'c', 'c')) as c:
        c.form()
        first = c.wait(c.voters, 60, 'the shards of the new cluster')
        checks.check('a new cluster begins with three voters a shard', set(first) == {3}, repr(first)[:200])
        c.wait(lambda: c.settled(3), 90, 'three voters a shard')
        fill(c[0])
        c.wait(lambda: level(c[0]), 60, 'all voters to have everything')
        third, fourth = c[2], c[3]
        refuses(c, third)
        for m in c.members:
            m.kill()
        shutil.rmtree(c[1].data)
        new_id, theirs, ours = look(c, third, fourth)
        for member, other in ((third, theirs), (fourth, ours)):
            done = recover(member.data, other, '--reason', REASON, '--yes', '--output', 'json')
            said = json.loads(done.stdout or '{}')
            checks.check(f'{member.name} is recovered', done.returncode == 0 and said.get('recovered') and
                         said['cluster_id'] == new_id, done.stderr)
            with open(member.data + '/audit.log', encoding='utf-8') as f:
                checks.check('the audit log says why', REASON in f.read())
        for member in (third, fourth):
            member.start()
        for member in (third, fourth):
            c.wait(member.ready, 60, f'{member.name} to be ready')
        checks.check('it is the new cluster', third.ask('/admin/v1/status')['cluster_id'] == new_id)
        checks.check('an event tells of it', any(REASON in e['text'] for e in third.ask('/admin/v1/events')['events']))

        # A lost node comes back with its disk, and knows where the others are.
        old = c[0]
        old.start()
        c.wait(lambda: 'recovered without it' in old.log_tail(100000), 60, 'the old node to hear why')
        checks.check('an old node is not ready', not old.ready())
        names = {m['node'] for m in third.ask('/admin/v1/members')['members']}
        checks.check('and has no part in it', names == {'n3', 'n4'}, repr(names))
        old.kill()

        for name, zone in (('n5', 'a'), ('n6', 'b')):
            new = Member(c.directory, name, zone, tuple(free_ports(3)))
            c.members.append(new)
            new.start('--join', third.address)
        c.wait(lambda: c.settled(3), 90, 'three voters a shard again')
        third.kill()
        found = {}
        for n in range(ACCOUNTS):
            found[n] = c.wait(lambda n=n: names_in(c[-1], n), 60, f'account{n} to answer')
        missing = [n for n in range(ACCOUNTS * EACH) if f'm{n}' not in found[n % ACCOUNTS]]
        checks.check('every message comes out again, with a node less', not missing, repr(missing)[:200])
    return checks.finish()


def names_in(member, account):
    try:
        return names_stored(member.http, f'account{account}', 'jobs')
    except (OSError, RuntimeError):
        return None


if __name__ == '__main__':
    sys.exit(main())
