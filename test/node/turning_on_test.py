#!/usr/bin/env test/python
"""Identity is turned on under load: three nodes with `auth = none`, clients that send keys already, tenants and keys
made meanwhile, then one rolling restart with `auth = keys`. usage: turning_on_test.py"""
import json
import os
import re
import signal
import sys

from support import signed_request
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client
from support.cli_run import cli
from support.cluster_load import DirectWriters

checks = Checks()
ID, SECRET = 'deployment0000000001', 'a-secret-of-a-deployment-of-thirty-two-or-more'
KEY = {'Authorization': f'Bearer brw_{ID}_{SECRET}'}


class KeyedWriters(DirectWriters):
    def request(self, name):
        return (*super().request(name), KEY)


class KeyedWorkers(DirectWriters):
    """Claim messages for a second."""

    def request(self, name):
        return 'POST', f'{self.path}?limit=1&hide=1&on_empty=200&detail=id', None, KEY


def warnings_of(member, check):
    """(object, evidence) of the doctor's warnings."""
    done = cli(member, 'doctor', '--all', '--output', 'json')
    return [(f['object'], f['evidence']) for f in json.loads(done.stdout)['findings']
            if f['check'] == check and f['severity'] != 'ok']


def refused_later(member):
    """What the metric counts of requests that would be refused, by reason."""
    page = Client(member.admin).call('GET', '/metrics').body.decode()
    found = re.findall(r'burrow_auth_would_refuse_total\{reason="(\w+)"\} (\d+)', page)
    return {reason: int(n) for reason, n in found if n != '0'}


def sqs_clients(member):
    """They count for the account that SQS has without identity."""
    def seen():
        return sum(int(e.split()[0]) for o, e in warnings_of(member, 'auth') if o == 'load')
    before, noted = refused_later(member), seen()
    got = [signed_request.send(member.http, 'ListQueues', *key)
           for key in ((), ('AKIAIOSFODNN7EXAMPLE', 'x'), (ID, 'wrong'), (ID, SECRET))]
    after = refused_later(member)
    counted = {k: n - before.get(k, 0) for k, n in after.items() if n != before.get(k, 0)}
    checks.check('of four clients of SQS one has a key', got == [200] * 4 and counted == {'missing': 1, 'unknown': 2},
                 f'{got} {counted}')
    checks.check('the doctor counts the others', seen() == noted + 3, (noted, seen()))


def prepared(c):
    """Nobody is asked for a key yet, and the doctor says who would be refused."""
    put = c[0].client().call('PUT', '/v1.0/late/jobs/1', b'x').status
    checks.check('nobody is asked yet', put == 201, put)
    checks.check('without tenants the doctor speaks of none', warnings_of(c[0], 'tenants') == [])
    made = cli(c[0], 'tenant', 'create', 'load', '--requests', '100000')  # the load can exceed the default
    key = cli(c[1], 'key', 'import', 'load', '--id', ID, '--role', 'owner', stdin=SECRET + '\n')
    checks.check('tenant and key are made meanwhile', made.returncode == 0 and key.returncode == 0,
                 made.stderr + key.stderr)
    for m in c.members:
        m.client().call('GET', '/v1.0/late/jobs')
        m.client().call('GET', '/v1.0/load/jobs?limit=1', headers={'Authorization': 'Bearer brw_nonsense'})
    seen = warnings_of(c[1], 'auth')
    late = [e for o, e in seen if o == 'late']
    checks.check('the doctor counts on every node who sends no key yet', len(late) == 3 and '1 request' in late[0],
                 seen)
    checks.check('and who sends a bad one', [o for o, _ in seen].count('load') == 3, seen)
    counted = refused_later(c[0])
    checks.check('a metric counts them by reason', counted.get('missing') == counted.get('malformed') == 1, counted)
    idle = c[0].client().call('PUT', '/v1.0/idle/jobs/~settings', {'max_messages': 5}).status
    named = [o for o, _ in warnings_of(c[2], 'tenants')]
    checks.check('the doctor names accounts without a tenant, even with only settings', named == ['idle, late'],
                 (idle, named))
    sqs_clients(c[1])


def restarted(c, loads):
    for i, m in enumerate(c.members):
        checks.check(f'{m.name} stops', m.kill(signal.SIGTERM) == 0)
        m.arguments += ['--auth', 'keys']
        m.start()
        c.wait(m.ready, 60, f'{m.name} to be ready')
        if i == 0:
            modes = [e for o, e in warnings_of(c[1], 'auth') if o == 'cluster']
            checks.check('the doctor names the nodes that differ', modes == ['keys on n1; none on n2, n3'], modes)
        seen = [load.count() for load in loads]
        c.wait(lambda: all(load.count() > n + 200 for load, n in zip(loads, seen)), 60, 'load to go on')


def mistaken(c):
    """A node that is started as it was before."""
    conf = os.path.join(c.directory, 'n2.conf')
    with open(conf, 'w', encoding='ascii') as f:
        f.write('# of n2\nzone = b\nauth = none\n')
    c[1].kill(signal.SIGTERM)
    before = list(c[1].arguments)
    c[1].arguments = ['--config', conf]
    c[1].start()
    c[1].may_end = True
    code = c[1].process.wait(60)
    said = c[1].log_tail(700)
    checks.check('a node with auth = none ends, and names the line to change', code == 2 and f'{conf}:3' in said
                 and 'auth = keys' in said, f'{code} {said}')
    c[1].arguments = before
    c[1].start()
    c.wait(c[1].ready, 60, 'n2 to be ready again')


def main():
    with Cluster(3, ['--shards', '8', '--sqs', '127.0.0.1:0', '--sqs-account', 'load']) as c:
        c.form()
        c.wait(lambda: all(m.ready() for m in c.members), 60, 'all to be ready')
        c.wait(lambda: c.settled(3), 60, 'three voters in every shard')
        ports = [m.http for m in c.members]
        loads = [KeyedWriters(ports, pause=0.002), KeyedWorkers(ports, threads=2, pause=0.002)]
        c.wait(lambda: all(load.count() > 200 for load in loads), 30, 'load')
        prepared(c)
        restarted(c, loads)
        for load in loads:
            load.stop()
        failures = [f for load in loads for f in load.failures]
        checks.check(f'not one of {sum(load.count() for load in loads)} requests failed', not failures, failures[:5])
        stored, path = set(), '/v1.0/load/jobs?limit=1000&detail=id&match_hidden=true'
        while path:
            answer = c[2].client().call('GET', path, headers=KEY)
            stored.update(answer.json())
            link = answer.headers.get('link', '')
            path = link[link.index('<') + 1:link.index('>')] if 'rel="next"' in link else None
        lost = loads[0].acknowledged - stored
        checks.check(f'none of {len(stored)} acknowledged messages is lost', stored and not lost, sorted(lost)[:5])
        asked = [m.client().call('GET', '/v1.0/load/jobs').status for m in c.members]
        checks.check('now every node asks for a key', asked == [401] * 3, asked)
        worse = warnings_of(c[0], 'auth')
        checks.check('and the doctor has nothing more to say of that', worse == [], worse)
        mistaken(c)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
