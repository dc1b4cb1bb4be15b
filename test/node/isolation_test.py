#!/usr/bin/env test/python
"""What one account can learn of another: nothing. Every operation that a node describes, as a stranger, as each role,
as another account and with a pattern of queues; then all answers searched for what is another's.
usage: isolation_test.py [--timing]    --timing also compares refusal times, and needs an otherwise idle machine"""
import json
import random
import re
import sys
import time
from collections.abc import Callable

from support.burrow_node import TIMING, Checks, Client, Node
from support.cli_run import cli
from support.waiting import wait

checks = Checks()
JSON = {'Content-Type': 'application/json'}
ROLES = 'reader', 'producer', 'consumer', 'worker', 'owner', 'operator', 'monitor'
READ, TAKE = {'reader', 'consumer', 'worker', 'owner', 'operator'}, {'consumer', 'worker', 'owner', 'operator'}
INSERT, MANAGE = {'producer', 'worker', 'owner', 'operator'}, {'owner', 'operator'}
MARK = 'zqxwv'  # stands in every name and text of the other account, and in the name of the node
OF_ACCOUNT = {'accounts': READ, 'queues': READ, 'history': READ, 'messages': READ, 'why': READ, 'takers': READ,
              'selection': READ, 'errors': READ, 'messages/delete': TAKE, 'kinds': READ, 'messages/retry': MANAGE,
              'dead': READ, 'traffic': READ, 'purge': TAKE, 'session': READ | INSERT, 'signed-urls/revoke': MANAGE,
              'endpoints': READ | INSERT, 'match': MANAGE, 'queue': READ, 'cron': READ, 'parts': READ}
VIEWED = '?account={account}&queue={queue}&id={message}'  # what views are about stands in their query
SCHEDULES = '/~schedules', '/~schedules/{schedule}'
draw = random.Random(1)


def allowed(method, path, of_account=False):
    """The table of roles of native.md section 13, written down once more; None: nobody is asked. `of_account`: a view on
    the public listener, for an account's own people."""
    method = 'get' if method == 'head' else method
    if (method, path) == ('delete', '/admin/v1/session'):  # a browser gives its cookie back, whatever that is worth
        return None
    if path.startswith(('/admin/v1/brand', '/admin/v1/session/')):  # the page on which one signs in needs them
        return None
    if of_account:
        return OF_ACCOUNT[path.removeprefix('/admin/v1/').partition('?')[0]] - {'operator'}
    if path in ('/', '/openapi.json', '/problems/{slug}') or path.startswith('/healthz/'):
        return None
    if path in ('/metrics', '/admin/v1/status'):
        return {'monitor', 'operator'}
    if path == '/v1.0' or path.startswith('/admin/'):
        return {'operator'}
    rest = path.removeprefix('/v1.0/{account}').removeprefix('/{queue}')
    if rest in ('/~messages', '/~raw', '/~parts') or (rest, method) == ('/{message}', 'put'):
        return INSERT
    if rest in ('/~ack', '/~extend', '/~settle'):
        return TAKE
    if (rest, method) == ('/~jobs/{message}', 'delete'):
        return MANAGE
    if method in ('post', 'delete') and path.endswith(('{queue}', '{message}')):
        return TAKE
    if rest in ('/~stats', '/~limits', '/~resolve', '/~finished', '/~jobs', '/~jobs/{message}', '/~parts/{key}') or (method == 'get' and rest in ('', '/{message}', *SCHEDULES)):
        return READ
    return MANAGE


class World:
    """A node with two accounts: `shop`, which asks, and one whose every name has the mark."""

    def __init__(self, node, is_open: Callable[[str, str], bool]):
        self.is_open = is_open  # whether the public listener serves this method and path of an account's route
        self.node, self.public, self.admin = node, node.client(), Client(node.admin)
        for name in ('shop', MARK + '-bank'):
            self.burrow('tenant', 'create', name, '--label', name)
        self.keys = {role: self.made('--role', role, *(['shop'] if role not in ('operator', 'monitor') else []))
                     for role in ROLES}
        self.keys['other'] = self.made(MARK + '-bank', '--label', MARK)
        self.keys['some'] = self.made('shop', '--queue', 'orders*')
        self.documents = [(self.public, self.public.call('GET', '/openapi.json').json()),
                          (self.admin, self.call('GET', '/admin/v1/openapi.json', 'operator', self.admin).json())]

    def burrow(self, *words):
        done = cli(self.node, *words, timeout=60)
        done.check_returncode()
        return done.stdout

    def made(self, *words):
        return json.loads(self.burrow('key', 'create', *words, '--output', 'json'))['token']

    def call(self, method, path, who=None, client=None, body=None, headers=None):
        fields = {'X-Request-Id': 'same', **({'Authorization': 'Bearer ' + self.keys[who]} if who else {})}
        return (client or self.public).call(method.upper(), path, body, {**fields, **(headers or {})})

    def operations(self):
        for client, document in self.documents:
            for path, item in document['paths'].items():
                for method, operation in item.items():
                    yield client, method, path, operation
                    if 'x-burrow-account-roles' in operation and self.is_open(method, path):
                        query = VIEWED.partition('&id=')[0] if path.endswith('/dead') else VIEWED  # there, `id` is a misspelt `ids`
                        yield self.public, method, path + (query if method in ('get', 'head') else ''), {'of_account': operation}

    def unserved(self):
        """Operations of administration that the public listener does not have."""
        return [(m, p) for c, m, p, o in self.operations()
                if c is self.admin and not ('x-burrow-account-roles' in o and self.is_open(m, p))]


def filled(path, account='shop', queue='orders', message='m1'):
    for name, value in (('account', account), ('queue', queue), ('message', message), ('task', 't-1'),
                        ('slug', 'forbidden')):
        path = path.replace('{' + name + '}', value)
    return path


def roles(w):
    """No key, then each role. An operation that is allowed may fail for what it is about, not for who asks."""
    wrong, count = [], 0
    for client, method, path, operation in w.operations():
        of_account = operation.get('of_account')
        may = allowed(method, path, bool(of_account))
        body = '' if method in ('put', 'post', 'patch') else None
        said = of_account['x-burrow-account-roles'] if of_account else operation['x-burrow-roles']
        said = said.replace('any role', ', '.join(ROLES[:5]))
        if (set(re.findall('|'.join(ROLES), said)) or None) != may:
            wrong.append((method, path, 'is described for', said))
        answer = w.call(method, filled(path), None, client, body)
        if (answer.status == 401) != (may is not None):
            wrong.append((method, path, 'nobody', answer.status))
        if path.startswith('/admin/') and not of_account and ('security' in operation) != (may is not None):
            wrong.append((method, path, 'is described with the keys', operation.get('security')))
        if b'"n1"' in answer.body or 'burrow-zone' in answer.headers:
            wrong.append((method, path, 'tells a stranger of the node', answer.headers, answer.body[:200]))
        for role in ROLES:
            got = w.call(method, filled(path), role, client, body).status
            count += 1
            if got == 401 or (got == 403) != (may is not None and role not in may):
                wrong.append((method, path, role, got))
    checks.check(f'{count} requests are allowed as the table of roles says', not wrong and count > 200, repr(wrong[:9]))
    served = [(m, p, r, got) for m, p in w.unserved() for r in (None, *ROLES)
              for got in [w.call(m, p, r, w.public, '' if m != 'get' else None).status] if got != 404]
    checks.check('the public listener has nothing else of administration', not served and len(w.unserved()) > 20,
                 repr(served[:5]))
    inside = [(m, p, r) for c, m, p, o in w.operations() if p.startswith('/v1.0/{account}') for r in ROLES[:5]
              if w.call(m, filled(p), r, w.admin, '' if m != 'get' else None).status != 403]
    checks.check('the listener of operators serves no account\'s own keys', not inside, repr(inside[:5]))


def furnish(w):
    """The other account gets all that there is, each with the mark; returns its secrets: a receipt and a cursor."""
    base = f'/v1.0/{MARK}-bank/{MARK}-vault'
    fields = {'Burrow-Meta-' + MARK: MARK}
    got = {w.call('put', f'{base}/{MARK}-{i}', 'other', body=f'{MARK} {i}', headers=fields).status for i in range(30)}
    got.add(w.call('patch', base + '/~settings', 'other', body=json.dumps({'labels': {MARK: MARK}}),
                   headers={'Content-Type': 'application/merge-patch+json'}).status)
    got.add(w.call('post', base + '/~redrive', 'other', body=json.dumps({'to': MARK + '-next', 'limit': 1}),
                   headers=JSON).status)
    wait(lambda: w.call('get', base + '/~tasks', 'other').json()[0]['state'] == 'done', 'the redrive')
    checks.check('the other account has messages, settings and a task', got <= {200, 201, 202}, got)
    claimed = w.call('post', base + '?limit=1&hide=600&detail=full', 'other').json()[0]
    page = w.call('get', base + '?limit=2&detail=id', 'other')
    cursor = re.search(r'[?&]cursor=([^&>]+)', page.headers.get('link', ''))
    return claimed['receipt'], cursor and cursor[1]


def others(w):
    """The account of another, there or not: the same answer to the byte."""
    different, count = [], 0
    for client, method, path, _ in w.operations():
        if '{account}' not in path or path.startswith(('/admin/v1/session', '/admin/v1/brand', '/admin/v1/purge', '/admin/v1/cron')):
            continue
        body = '' if method in ('put', 'post', 'patch') else None
        for who in ('owner', 'reader', 'some'):
            told = set()
            for account, queue in ((MARK + '-bank', MARK + '-vault'), (MARK + '-nobo', MARK + '-nothi')):
                answer = w.call(method, filled(path, account, queue, MARK + '-1'), who, client, body)
                text = answer.body.decode().replace(account, 'A').replace(queue, 'Q')
                fields = {k: v for k, v in answer.headers.items() if k not in ('date', 'ratelimit')}  # left of one's own
                told.add((answer.status, text, repr(sorted(fields.items()))))
                count += 1
            if len(told) != 1 or next(iter(told))[0] != 403:
                different.append((method, path, who, told))
    checks.check(f'{count} requests to another account are refused alike, there or not', not different and count > 90,
                 repr(different[:2])[:900])


def likelier_longer(a, b):
    """How often a request of `a` takes longer than one of `b`: half of the time, if nothing tells them apart."""
    return sum((x > y) + (x == y) / 2 for x in a for y in b) / (len(a) * len(b))


def told_apart(w, method, rest, body):
    """How far from a half the share of longer answers is, between a queue that is there and one that is not."""
    took = {MARK + '-bank/' + MARK + '-vault': [], MARK + '-nobo/' + MARK + '-nothi': []}
    for _ in range(900):
        for name in draw.sample(sorted(took), 2):
            begin = time.perf_counter()
            w.call(method, f'/v1.0/{name}{rest}', 'owner', body=body)
            took[name].append(time.perf_counter() - begin)
            time.sleep(0.001)  # over 1000 a second refusals wait for their turn, which hides what they took
    return abs(likelier_longer(*took.values()) - 0.5)


def in_like_time(w):
    """Requests alternate, so that other load on the machine affects both sides. With 900 of each, chance moves the
    share by about 0.015; a look-up of a queue moves it by 0.3 or more."""
    for method, rest, body in (('get', '', None), ('get', '/m1', None), ('put', '/m1', b'x'), ('get', '/~stats', None)):
        apart = told_apart(w, method, rest, body)
        checks.check(f'{method} {rest or "/"} of another is refused in like time', apart < 0.15, apart)


def fields_give_no_right(w):
    """What proxies and other services say of who somebody is: from a client it means nothing."""
    fields = {'X-Forwarded-For': '127.0.0.1', 'X-Forwarded-Host': 'localhost', 'X-Forwarded-Proto': 'https',
              'X-Real-IP': '127.0.0.1', 'Forwarded': 'for=127.0.0.1;host=localhost', 'X-Roles': 'admin,operator',
              'X-User-Id': 'operator', 'X-Project-ID': MARK + '-bank', 'X-Identity-Status': 'Confirmed'}
    wrong = []
    for client, method, path, _ in w.operations():
        body = '' if method in ('put', 'post', 'patch') else None
        for who in (None, 'reader'):
            for account in ('shop', MARK + '-bank'):
                got = [w.call(method, filled(path, account), who, client, body, headers).status
                       for headers in (None, fields)]
                if got[0] in (401, 403) and got[1] != got[0]:
                    wrong.append((method, path, who, account, got))
    checks.check('no field of a proxy or of Keystone gives a right', not wrong, repr(wrong[:5]))


def bodies_of_refused(w):
    """A small one is read and dropped: a client need not connect anew for its next request."""
    got = [(a.status, a.headers['connection']) for size in (1000, 100_000)
           for a in [w.call('put', '/v1.0/shop/orders/m1', 'reader', w.node.client(), b'x' * size)]]
    checks.check('a small body that is refused ends no connection, a large one does',
                 got == [(403, 'keep-alive'), (403, 'close')], got)


def patterns(w):
    """A key for orders* sees these queues, and no trace of others."""
    for queue in ('orders', 'orders-eu', 'bills'):
        w.call('put', f'/v1.0/shop/{queue}/m1', 'owner', body=b'x')
    listed = w.call('get', '/v1.0/shop?detail=id', 'some').json()
    checks.check('lists show what the pattern allows', sorted(listed) == ['orders', 'orders-eu'], repr(listed))
    wait(lambda: w.call('get', '/admin/v1/queues', 'owner').json().get('total') == 3, 'the survey of the queues')
    seen = w.call('get', '/admin/v1/queues', 'owner').json()['queues']
    few = w.call('get', '/admin/v1/queues', 'some').json()
    checks.check('and so does the dashboard\'s', [q['queue'] for q in few['queues']] == ['orders', 'orders-eu']
                 and few['counts']['all'] == 2 and len(seen) == 3, repr((few, seen)))
    wrong = []
    for _, method, path, _ in w.operations():
        if '{queue}' not in path or re.match('/admin/v1/(session|brand|purge|accounts|queues|dead|traffic|endpoints|cron)', path):
            continue
        body = '' if method in ('put', 'post', 'patch') else None
        inside, outside, nowhere = (w.call(method, filled(path, queue=q), 'some', body=body)
                                    for q in ('orders-eu', 'bills', 'bilge'))
        alike = outside.body.replace(b'bills', b'') == nowhere.body.replace(b'bilge', b'')
        if inside.status in (401, 403) or (outside.status, nowhere.status) != (403, 403) or not alike:
            wrong.append((method, path, inside.status, outside.status, nowhere.status))
    checks.check('queues outside of it are refused, there or not', not wrong, repr(wrong[:5]))


def purges(w):
    """A purge of the other account's can neither be ordered nor ended, and looks like one that never was."""
    def order(who, **what):
        return w.call('post', '/admin/v1/purge', who, body=json.dumps(what), headers=JSON)

    begun = order('other', queue=MARK + '-vault', older_than_s=86400).json()
    checks.check('an account purges a queue of its own', begun['begun'] and begun['task']['account'] == MARK + '-bank', begun)
    task = begun['task']['task']
    told = [order('owner', cancel=name).body.replace(name.encode(), b'') for name in (task, 'p-999')]
    told += [order('owner', account=MARK + end[0], queue=MARK + end[1], dry_run=True).body
             for end in (('-bank', '-vault'), ('-nobo', '-nothi'))]
    checks.check('which another one can neither order nor end', told[0] == told[1] and told[2] == told[3]
                 and b'task-not-found' in told[0] and b'forbidden' in told[2], told)
    left = w.call('get', f'/v1.0/{MARK}-bank/{MARK}-vault/~stats', 'other').json()
    checks.check('and nothing young has gone', left['visible'] + left['claimed'] >= 29, left)


def nothing_shows(w, receipt, cursor):
    """All that shop's keys are answered has no mark of the other account."""
    found, asked = [], 0
    for client, method, path, _ in w.operations():
        for who in ROLES[:5] + ('some',):
            for query in ('', '?detail=full&limit=100', '?include_empty=true', '?marker=a'):
                body = '' if method in ('put', 'post', 'patch') else None
                answer = w.call(method, filled(path) + (query.replace('?', '&') if '?' in path else query), who, client, body)
                asked += 1
                if MARK.encode() in answer.body or MARK in repr(answer.headers):
                    found.append((method, path, query, who, answer.status))
    checks.check(f'{asked} answers to shop have nothing of another account', not found, repr(found[:5]))
    w.call('put', '/v1.0/shop/orders/m1', 'owner', body=b'x')
    told = [w.call('post', '/v1.0/shop/orders/~ack', 'owner', headers=JSON,
                   body=json.dumps({'messages': [{'id': 'm1', 'receipt': r}]})).json()
            for r in (receipt, 'r1.' + 'A' * (len(receipt) - 3))]
    checks.check('a receipt of another is one that was never made', told[0] == told[1] and told[0]['failed'] == 1,
                 repr(told))
    if checks.check('there is a cursor to try', cursor):
        got = [w.call('get', f'/v1.0/shop/orders?cursor={c}', 'owner').status for c in (cursor, 'c1.' + 'A' * 30)]
        checks.check('and so is a cursor', got == [400, 400], got)
    still = w.call('get', f'/v1.0/{MARK}-bank/{MARK}-vault/~stats', 'other').json()
    checks.check('what is the other\'s is as it was', still['claimed'] == 1, repr(still))


def is_open_by_default(method: str, path: str) -> bool:
    """All but the routes with which a browser signs in."""
    return method in ('get', 'head') if path.startswith('/admin/v1/session') else path != '/admin/v1/brand'


def is_always_open(_method: str, path: str) -> bool:
    return path in ('/admin/v1/endpoints', '/admin/v1/signed-urls/revoke')


def without_the_dashboard() -> None:
    for flags, is_open in (([], is_open_by_default), (['--http-dashboard', 'false'], is_always_open)):
        with Node(arguments=['--auth', 'keys', '--limits-requests', '0', '--shards', '2', *flags]) as node:
            node.start()
            w = World(node, is_open)
            roles(w)
            checks.equal(f'with the flags {flags} there are no pages', w.call('get', '/ui/', 'owner').status, 404)


def main():
    without_the_dashboard()
    with Node(arguments=['--auth', 'keys', '--limits-requests', '0', '--shards', '8', '--http-dashboard', 'true',
                         '--node', MARK + '-n1']) as node:
        node.start()
        w = World(node, lambda method, path: True)
        roles(w)
        receipt, cursor = furnish(w)
        others(w)
        if TIMING:
            in_like_time(w)
        fields_give_no_right(w)
        bodies_of_refused(w)
        patterns(w)
        purges(w)
        nothing_shows(w, receipt, cursor)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
