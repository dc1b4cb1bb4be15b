#!/usr/bin/env test/python
"""Keys, roles and tenants as their users meet them: three nodes with identity on, and the command on each. All of it is
asked from outside. Prints `N passed, N failed`."""
import concurrent.futures
import glob
import json
import os
import re
import signal
import sys
import tempfile
import threading
import time

from support.burrow_cluster import Cluster
from support.burrow_node import TIMING, Checks, Client, Node, latency
from support.cli_run import burrow, cli

checks = Checks()
JSON = {'Content-Type': 'application/json'}
secrets = []  # every one that was shown or sent: none may be found anywhere afterwards


def made(member, *words):
    """What `key create` and its like say, as JSON."""
    done = cli(member, 'key', *words, '--output', 'json')
    if done.returncode not in (0, 8):
        raise RuntimeError(f'key {words}: {done.returncode} {done.stderr}')
    out = json.loads(done.stdout)
    if 'secret' in out:
        secrets.append(out['secret'])
    return out


def bearer(key):
    return {'Authorization': 'Bearer ' + key['token']}


def status(member, method, path, key=None, body=None, headers=None):
    fields = {**(bearer(key) if key else {}), **(headers or {})}
    return Client(member.http, 20, member.host).call(method, path, body, fields).status


def everywhere(cluster, *request):
    return [status(m, *request) for m in cluster.members if m.alive()]


# ---- one cluster -----------------------------------------------------------------------------------------------------

def first_steps(c):
    """All three began at once, on empty directories."""
    for m in c.members:
        done = cli(m, 'status', '--output', 'json')  # exits with 1 while a shard is changing its leader
        shown = done.returncode in (0, 1) and done.stdout and json.loads(done.stdout).get('node')
        checks.check(f'{m.name}: burrow is operator at once', shown == m.name, done.stdout + done.stderr)
        mode = os.stat(os.path.join(m.data, 'operator.key')).st_mode & 0o777
        checks.check(f'{m.name}: nobody else may read operator.key', mode == 0o600, oct(mode))
    with open(os.path.join(c[0].data, 'operator.key'), encoding='utf-8') as f:
        token = [line.split(' = ')[1].strip() for line in f if line.startswith('token')][0]
    secrets.append(token.rsplit('_', 1)[1])
    there, other = ({'token': token}, c[1])
    answers = [Client(c[0].admin).call('GET', '/admin/v1/status', headers=bearer(there)).status,
               Client(other.admin).call('GET', '/admin/v1/status', headers=bearer(there)).status,
               Client(c[0].http).call('GET', '/v1.0/shop', headers=bearer(there)).status,
               Client(c[0].admin).call('GET', '/admin/v1/status',
                                       headers={**bearer(there), 'X-Forwarded-For': '10.0.0.1'}).status]
    checks.check('operator.key counts at its own node, its admin port, and not through a proxy',
                 answers == [200, 401, 401, 401], repr(answers))
    checks.check('a stranger gets nothing', everywhere(c, 'GET', '/v1.0/shop/orders') == [401] * 3)
    paths = '/', '/openapi.json', '/healthz/live', '/problems/unauthorized'
    open_to_all = [Client(c[1].http).call('GET', p).status for p in paths]
    checks.check('but what is open to everybody', open_to_all == [200] * 4, repr(open_to_all))


def keys_and_roles(c):
    for name in ('shop', 'bank'):
        done = cli(c[0], 'tenant', 'create', name)
        checks.check(f'tenant create {name}', done.returncode == 0, done.stderr)
    keys = {role: made(c[i % 3], 'create', 'shop', '--role', role, '--label', role)
            for i, role in enumerate(('reader', 'producer', 'consumer', 'owner'))}
    keys['bank'] = made(c[1], 'create', 'bank')
    keys['some'] = made(c[2], 'create', 'shop', '--queue', 'orders*')
    checks.check('a key works on every node when the command answers',
                 everywhere(c, 'PUT', '/v1.0/shop/orders/1', keys['owner'], b'x') == [201, 204, 204])
    table = {'reader': (200, 403, 403, 403), 'producer': (403, 204, 403, 403), 'consumer': (200, 403, 204, 403),
             'owner': (200, 204, 204, 200), 'bank': (403,) * 4, 'some': (200, 204, 204, 200)}
    for role, wanted in table.items():
        got = tuple(status(c[1], method, '/v1.0/shop/orders' + rest, keys[role], body)
                    for method, rest, body in (('GET', '', None), ('PUT', '/1', b'x'), ('POST', '?hide=0', None),
                                               ('GET', '/~settings', None)))
        checks.check(f'{role} may what its role says', got == wanted, repr(got))
    answers = [status(c[0], 'GET', '/v1.0/shop/bills', keys['some']),
               status(c[0], 'PATCH', '/v1.0/shop/orders/~settings', keys['some'],
                      json.dumps({'dead_letter': {'queue': 'bills', 'max_claims': 2}}), JSON),
               status(c[0], 'DELETE', '/v1.0/shop', keys['some']),
               Client(c[0].admin).call('POST', '/admin/v1/keys', {'action': 'create', 'tenant': 'shop'},
                                       bearer(keys['owner'])).status]
    checks.check('a pattern bounds what is named; an owner makes no keys', answers == [403] * 4, repr(answers))
    boss = made(c[0], 'create', '--role', 'operator')
    begun = Client(c[0].admin).call('POST', '/admin/v1/session', '{}', {**JSON, **bearer(boss)}).headers['set-cookie']
    there = Client(c[2].admin).call('GET', '/admin/v1/session', headers={'Cookie': begun.split(';')[0]})
    checks.check('who signed in at one node is signed in at another, and has a name without a label',
                 there.status == 200 and there.json()['name'] == boss['id'], there.body)
    far = made(c[0], 'create', 'shop')
    status(c[2], 'GET', '/v1.0/shop/orders', far)
    listed = {k['id']: k['last_used'] for k in json.loads(cli(c[0], 'key', 'list', '--output', 'json').stdout)}
    checks.check('a list says when a key was last used, at whatever node', listed[far['id']], repr(listed))
    done = cli(c[1], 'key', 'reseal')
    said = cli(c[1], 'doctor', '--output', 'json').stdout
    checks.check('all nodes seal secrets by the same file', done.returncode == 0 and done.stdout.startswith('0 ') and
                 '"secrets"' not in said, done.stderr + said)
    return keys


def look_alike(c, keys):
    """An account that is there and one that is not: the same answer, in like time."""
    status(c[0], 'PUT', '/v1.0/bank/vault/1', keys['bank'], b'x')
    client, times, bodies = Client(c[0].http), {'bank/vault': [], 'nobo/nothi': []}, set()
    for i in range(600):
        name = ('bank/vault', 'nobo/nothi')[i % 2]
        begin = time.perf_counter()
        answer = client.call('GET', f'/v1.0/{name}', headers={**bearer(keys['owner']), 'X-Request-Id': 'x'})
        times[name].append(time.perf_counter() - begin)
        time.sleep(0.001)  # over 1000 a second refusals wait for their turn, which hides what they took
        bodies.add((answer.status, answer.body.replace(name.encode(), b'')))
    here, nowhere = (sorted(t)[len(t) // 2] for t in times.values())
    checks.check('what exists and what does not are refused alike', len(bodies) == 1, repr(bodies)[:300])
    if TIMING:
        checks.check('in like time', abs(here - nowhere) < 0.25 * min(here, nowhere), f'{here:.6f} s, {nowhere:.6f} s')


def revoked(c, keys):
    """A key that ends takes its held requests and streams with it, on every node."""
    key = made(c[0], 'create', 'shop', '--role', 'consumer')
    ended = {}

    def hold(member, path, headers):
        begin = time.monotonic()
        try:
            Client(member.http, 30).call('POST' if 'hide' in path else 'GET', path, headers={**bearer(key), **headers})
        except Exception as e:  # the connection is closed: that is what is looked for
            ended[path] = (time.monotonic() - begin, type(e).__name__)
    waiting = [threading.Thread(target=hold, args=a) for a in (
        (c[1], '/v1.0/shop/empty?wait=25&hide=60&limit=1', {}),
        (c[2], '/v1.0/shop/empty?wait=25', {'Accept': 'text/event-stream'}))]
    for t in waiting:
        t.start()
    stats = '/v1.0/shop/empty/~stats'
    c.wait(lambda: Client(c[0].http).call('GET', stats, headers=bearer(keys['owner'])).json()['waiters'] >= 2, 10,
           'the requests to be held')
    begin = time.monotonic()
    done = cli(c[0], 'key', 'disable', key['id'])
    took = time.monotonic() - begin
    checks.check('disable names nobody, and answers within a second', done.returncode == 0 and took < latency(1.5, 8),
                 f'{took:.2f} s {done.stderr}')
    checks.check('the key is refused on every node then', everywhere(c, 'GET', '/v1.0/shop/orders', key) == [401] * 3)
    for t in waiting:
        t.join(15)
    late = time.monotonic() - begin
    checks.check('what it held is closed within a second or two', len(ended) == 2 and late < latency(3, 15), f'{ended} {late:.2f} s')
    status(c[1], 'PUT', '/v1.0/shop/empty/1', keys['owner'], b'x')
    seen = Client(c[1].http).call('GET', '/v1.0/shop/empty?detail=full', headers=bearer(keys['owner'])).json()
    checks.check('and has claimed nothing', seen[0]['claims'] == 0 and seen[0]['hide'] == 0, repr(seen))
    checks.check('enable lets it in again', cli(c[2], 'key', 'enable', key['id']).returncode == 0 and
                 everywhere(c, 'GET', '/v1.0/shop/orders', key) == [200] * 3)
    fresh = made(c[1], 'rotate', key['id'])
    both = [status(c[0], 'GET', '/v1.0/shop/orders', one) for one in (key, fresh)]
    checks.check('rotate ends the old one and begins a new one', both == [401, 200], repr(both))


def listed_tenants(member):
    return json.loads(cli(member, 'tenant', 'list', '--output', 'json').stdout)


def tenants(c, keys):
    checks.check('suspend', cli(c[0], 'tenant', 'suspend', 'bank').returncode == 0 and
                 everywhere(c, 'GET', '/v1.0/bank', keys['bank']) == [403] * 3)
    checks.check('resume', cli(c[1], 'tenant', 'resume', 'bank').returncode == 0 and
                 everywhere(c, 'GET', '/v1.0/bank', keys['bank']) == [200] * 3)
    vault, old = '/v1.0/bank/vault', Client(c[0].http)
    for i in range(3):
        status(c[1], 'PUT', f'{vault}/{i}', keys['bank'], b'x')
    claimed = old.call('POST', vault + '?limit=1&hide=600&detail=full', headers=bearer(keys['bank'])).json()[0]
    page = old.call('GET', vault + '?limit=1&detail=id&match_hidden=true', headers=bearer(keys['bank']))
    cursor = re.search(r'[?&]cursor=([^&>]+)', page.headers.get('link', ''))
    number = [t['number'] for t in listed_tenants(c[0]) if t['tenant'] == 'bank']
    done = cli(c[1], 'tenant', 'delete', 'bank')
    checks.check('delete asks first', done.returncode == 5 and '--yes' in done.stderr, done.stderr)
    done = cli(c[1], 'tenant', 'delete', 'bank', '--yes')
    checks.check('a tenant is deleted with its messages', done.returncode == 0, done.stderr)
    checks.check('its keys end everywhere', everywhere(c, 'GET', '/v1.0/bank', keys['bank']) == [401] * 3)
    c.wait(lambda: 'bank' not in [t['tenant'] for t in listed_tenants(c[2])], 30, 'the name to be free')
    checks.check('then its name is free', cli(c[2], 'tenant', 'create', 'bank').returncode == 0)
    again = [t['number'] for t in listed_tenants(c[0]) if t['tenant'] == 'bank']
    checks.check('for another number', len(number + again) == 2 and number != again, repr((number, again)))
    fresh = made(c[0], 'create', 'bank')
    checks.check('which has nothing of the old one', status(c[1], 'GET', vault, fresh) == 404 and
                 everywhere(c, 'GET', '/v1.0/bank', keys['bank']) == [401] * 3)
    for i in range(3):
        status(c[1], 'PUT', f'{vault}/{i}', fresh, b'x')
    entry = {'id': claimed['id'], 'receipt': claimed['receipt']}
    acked = old.call('POST', vault + '/~ack', {'messages': [entry]}, bearer(fresh)).json()
    checks.check('an old receipt is refused', acked['failed'] == 1 and acked['results'][0]['status'] == 412,
                 repr(acked))
    got = status(c[1], 'GET', f'{vault}?cursor={cursor and cursor[1]}', fresh)
    checks.check('and so is an old cursor', cursor and got == 400, f'{got} {page.headers}')


def cut_off(c, keys):
    """One node stands still, then goes on: it hears what was revoked meanwhile, before it lets anybody in for long."""
    key = made(c[0], 'create', 'shop', '--role', 'reader')
    c[2].send(signal.SIGSTOP)
    done = cli(c[0], 'key', 'delete', key['id'])
    checks.check('a node that does not answer is named', done.returncode == 8 and 'n3' in done.stderr, done.stderr)
    c[2].send(signal.SIGCONT)
    c.wait(lambda: status(c[2], 'GET', '/v1.0/shop/orders', key) == 401, 10, 'n3 to refuse the key')
    c.wait(c[2].ready, 20, 'n3 to be ready')
    checks.check('and refuses the key soon after', status(c[2], 'GET', '/v1.0/shop/orders', keys['owner']) == 200)


def removed_by_another(c):
    """The node that removes a tenant is killed at it: another one finishes."""
    cli(c[0], 'tenant', 'create', 'gone')
    key = made(c[0], 'create', 'gone')
    patched = status(c[0], 'PATCH', '/v1.0/gone/q/~settings', key, b'{"dedupe_window": 4}',
                     {'Content-Type': 'application/merge-patch+json'})
    for i in range(20):  # what is remembered of these keeps the removal busy for four seconds
        status(c[0], 'PUT', f'/v1.0/gone/q/{i}', key, b'x', {'Idempotency-Key': f'k{i}'})
    shards = json.loads(cli(c[0], 'shards', '--output', 'json').stdout)
    leader = next(m for m in c.members if m.name == next(s['leader'] for s in shards if s['shard'] == 0))
    done = cli(leader, 'tenant', 'delete', 'gone', '--yes', '--no-wait')
    leader.kill()
    other = next(m for m in c.members if m is not leader)
    c.wait(lambda: 'gone' not in [t['tenant'] for t in listed_tenants(other)], 40, 'another node to remove the tenant')
    checks.check('a tenant is removed though the node at it was killed', patched < 300 and done.returncode == 0,
                 f'{patched} {done.stderr}')
    leader.start()
    c.wait(leader.ready, 30, 'the killed node to be back')


def no_way_back(c):
    c[1].kill(signal.SIGTERM)
    c[1].start('--auth', 'none')
    c[1].may_end = True
    code = c[1].process.wait(30)
    checks.check('a node that starts with auth = none ends, and says why',
                 code == 2 and 'auth off' in c[1].log_tail(), f'{code} {c[1].log_tail(500)}')
    c[1].start()
    c.wait(c[1].ready, 30, 'n2 to be ready')
    checks.check('as it was it starts', cli(c[1], 'key', 'list').returncode == 0)


def nothing_leaks(c, keys):
    """Requests of all forms, good and bad, then every place where a secret could have gone."""
    key = keys['owner']
    for path, headers in (('/v1.0/shop/' + key['token'], bearer(key)), ('/v1.0/shop/q?key=' + key['token'], {}),
                          ('/v1.0/shop/q', {'Authorization': 'Bearer x' + key['token']}),
                          ('/v1.0/shop/q', {**bearer(key), 'X-Request-Id': 'mine'})):
        answer = Client(c[0].http).call('GET', path, headers=headers)
        told = answer.body + repr(answer.headers).encode()
        checks.check('an answer repeats no secret', key['secret'].encode() not in told)
    texts = {}
    for m in c.members:
        for path in [m.log_path, os.path.join(m.data, 'audit.log'), os.path.join(m.data, 'SETTINGS')]:
            with open(path, 'rb') as f:
                texts[path] = f.read()
        for name in ('cmdline', 'environ'):
            with open(f'/proc/{m.process.pid}/{name}', 'rb') as f:
                texts[f'{m.name} {name}'] = f.read()
        for path in glob.glob(os.path.join(m.data, 'rocks', '*')):
            with open(path, 'rb') as f:
                texts[path] = f.read()
    for words in (('events',), ('config', 'show'), ('key', 'list', '--output', 'json'), ('doctor',)):
        done = cli(c[0], *words)
        texts[words[0]] = (done.stdout + done.stderr).encode()
    found = [(where, i) for where, text in texts.items() for i, s in enumerate(secrets) if s.encode() in text]
    checks.check(f'{len(secrets)} secrets are in none of {len(texts)} places', not found and len(secrets) > 8,
                 repr(found[:5]))
    with open(os.path.join(c[0].data, 'audit.log'), encoding='utf-8') as f:
        audited = f.read()
    checks.check('the audit log says who made which key', 'key-create' in audited and 'operator.key (BK' in audited,
                 audited[-600:])


def in_a_cluster():
    with tempfile.TemporaryDirectory() as place, \
            Cluster(3, ['--auth', 'keys', '--limits-requests', '0', '--log-access', 'true', '--shards', '8',
                        '--secret-key-file', place + '/secret-keys']) as c:
        burrow('cert', 'secrets', '--out', place).check_returncode()
        c.form()
        c.wait(lambda: all(m.ready() for m in c.members), 40, 'all to be ready')
        first_steps(c)
        keys = keys_and_roles(c)
        look_alike(c, keys)
        revoked(c, keys)
        tenants(c, keys)
        cut_off(c, keys)
        removed_by_another(c)
        no_way_back(c)
        nothing_leaks(c, keys)


# ---- turning it on, and a node alone ---------------------------------------------------------------------------------

def turned_on():
    """Keys are made while nobody is asked for one, then the node is started with them; nothing stored changes."""
    with Node() as node:
        node.start()
        client = node.client()
        checks.check('auth = none asks nobody', client.call('PUT', '/v1.0/shop/q/1', b'x').status == 201)
        order = Client(node.admin).call('POST', '/admin/v1/keys', {'action': 'create'})
        checks.check('but for making keys', order.status == 401)
        refused = cli(node, 'tenant', 'revoke-urls', 'shop', '--yes')
        checks.check('revoking the URLs of an account without a tenant says what to do',
                     refused.returncode == 3 and 'then repeat this request' in refused.stderr, refused.stderr)
        checks.check('tenant create takes over an account with its messages',
                     cli(node, 'tenant', 'create', 'shop').returncode == 0)
        key = made(node, 'create', 'shop')
        given = 'a-secret-of-a-deployment-of-thirty-two-or-more'
        secrets.append(given)
        imported = cli(node, 'key', 'import', 'shop', '--id', 'deployment0000000001', stdin=given + '\n')
        checks.check('a secret of one\'s own comes from standard input', imported.returncode == 0, imported.stderr)
        early = client.call('GET', '/v1.0/shop/q', headers=bearer(key))
        checks.check('clients that send keys already go on', early.status == 200)
        node.kill(signal.SIGTERM)
        node.arguments += ['--auth', 'keys']
        node.start()
        client = node.client()
        answers = [client.call('GET', '/v1.0/shop/q', headers=fields).status
                   for fields in ({}, bearer(key), bearer({'token': f'brw_deployment0000000001_{given}'}))]
        checks.check('turned on, keys are asked for', answers == [401, 200, 200], repr(answers))
        out = os.path.join(os.path.dirname(node.data), 'anna.key')
        done = cli(node, 'key', 'create', '--role', 'operator', '--label', 'anna', '--out', out)
        checks.check('nobody else may read a key on a file',
                     done.returncode == 0 and os.stat(out).st_mode & 0o777 == 0o600)
        env = {'HOME': os.path.dirname(node.data), 'BURROW_DATA': '/nonexistent'}
        url = f'http://127.0.0.1:{node.admin}'
        commands = ('status', '--endpoint', url), ('context', 'add', 'prod', url, '--key-file', out), ('status',)
        run = [burrow(*words, env=env, timeout=20) for words in commands]
        checks.check('a context holds a key', [r.returncode for r in run] == [4, 0, 0], repr([r.stderr for r in run]))
        cli(node, 'queue', 'peek', 'shop/q')
        checks.check('auth off takes the note away', cli(node, 'auth', 'off', '--force', 'a test').returncode == 0)
        node.kill(signal.SIGTERM)
        with open(node.data + '/audit.log', encoding='utf-8') as f:
            read = [json.loads(line) for line in f if '"bodies-read"' in line]
        checks.check('the audit log says which operator read messages', [r['about'] for r in read] == ['shop/q']
                     and 'anna' in read[0]['who'], read)
        node.arguments.remove('keys')
        node.arguments.remove('--auth')
        node.start()
        checks.check('then nobody is asked again', node.client().call('GET', '/v1.0/shop/q').status == 200)


def kept_from_bodies():
    """dashboard.bodies = false: operators see everything of a message but what it says; its account's keys see that."""
    with Node(arguments=['--auth', 'keys', '--dashboard-bodies=false']) as node:
        node.start()
        cli(node, 'tenant', 'create', 'shop')
        owner, anna = made(node, 'create', 'shop', '--role', 'owner'), made(node, 'create', '--role', 'operator')
        client, admin = node.client(), Client(node.admin)
        client.call('PUT', '/v1.0/shop/q/1?ttl=0', b'hush', bearer(owner))
        tried = {(method, query): port.call(method, f'/v1.0/shop/q{query}', headers=bearer(anna))
                 for port in (client, admin) for method, query in (
                     ('GET', ''), ('GET', '?detail=full'), ('GET', '/1?detail=body'), ('GET', '/1'), ('POST', '?hide=9&detail=all'),
                     ('DELETE', '?detail=body'), ('DELETE', '/1?detail=full'))}
        tried['stream'] = admin.call('GET', '/v1.0/shop/q', headers={**bearer(anna), 'Accept': 'text/event-stream'})
        checks.check('operators are kept from bodies, on both ports',
                     all(a.status == 403 and b'dashboard.bodies' in a.body for a in tried.values()),
                     repr({k: a.status for k, a in tried.items()}))
        seen = admin.call('GET', '/admin/v1/messages?account=shop&queue=q', headers=bearer(anna))
        checks.check('a list shows them without', seen.json()['messages'][0]['size'] == 4 and b'hush' not in seen.body
                     and seen.json()['messages'][0]['preview'] is None, seen.body)
        rest = [admin.call('GET', f'/v1.0/shop/q{query}', headers=bearer(anna)).status
                for query in ('?detail=attributes', '/1?detail=attributes', '/~stats', '/~settings')]
        checks.check('all else is theirs', rest == [200] * 4 and
                     admin.call('GET', '/admin/v1/session', headers=bearer(anna)).json()['bodies'] is False, rest)
        checks.check('the account reads what it put', client.call('GET', '/v1.0/shop/q/1?detail=body',
                                                                  headers=bearer(owner)).body == b'hush')
        shown = cli(node, 'queue', 'messages', 'shop/q')
        checks.check('and the command shows the same', shown.returncode == 0 and '4 B' in shown.stdout, shown.stderr)


def main():
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        for done in [pool.submit(part) for part in (in_a_cluster, turned_on, kept_from_bodies)]:
            done.result()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
