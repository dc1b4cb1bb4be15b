"""~subscriptions (native.md section 12.1; checks 64 to 66). Every URL is that of the check's own receiver."""
import base64
import contextlib

from support.assertions import eq, that
from support.matrix import Node
from support.webhook_receiver import ALLOW_RECEIVER, Receiver
from conformance.native.harness import JSON, Case, check, want

PATIENCE = 60
NO_BACKLOG = {'visible': 0, 'delayed': 0, 'claimed': 0}


def subscribe(t, source=None, **fields):
    """The new subscription and its path."""
    answer = want(t.post((source or t.q) + '/~subscriptions', fields), 201)
    return answer.json(), answer.headers['location']


def listed(t):
    return want(t.get(t.q + '/~subscriptions'), 200).json()


def change(t, path, **fields):
    return want(t.call('PATCH', path, fields), 200).json()


def refused(t, method, path, fields, parameter, slug='invalid-parameter'):
    problem = want(t.call(method, path, fields), 400, slug).json()
    eq(problem['parameter'], parameter, str(fields)[:200])
    return problem['detail']


def messages(t, queue):
    return want(t.get(f'{t.a}/{queue}?detail=full&match_hidden=true&on_empty=200'), 200).json()


def arrived(t, queue, count):
    t.until(lambda: len(messages(t, queue)) >= count, PATIENCE, f'{count} messages in {queue}')
    return messages(t, queue)


@contextlib.contextmanager
def own_node(*arguments):
    with Receiver() as receiver, Node(arguments=arguments) as node:
        node.start()
        with contextlib.closing(Case(node)) as t:
            yield t, receiver


@check('a subscription is created, listed, shown and deleted')
def life(t):
    eq(listed(t), [])
    first, path = subscribe(t, queue='audit')
    eq(path, f'{t.q}/~subscriptions/{first["id"]}')
    eq(first, {'id': first['id'], 'source': 'q', 'url': None, 'queue': 'audit', 'headers': {}, 'dead_letter': None,
               'max_attempts': None, 'format': 'raw', 'paused': False, 'created': first['created'], 'expires': None,
               'delivery_queue': 'q@' + first['id'], 'backlog': NO_BACKLOG, 'last_attempt': None,
               'previous_secret_expires': None, 'concurrency': None, 'timeout': None, 'rate': 0, 'rate_period': 1,
               'send_attributes': None, 'ordered': None, 'max_backlog': 0, 'copy_arrivals': False,
               'failing_since': None, 'recent_attempts': [], 'filter': None, 'filter_scope': 'attributes'})
    eq(want(t.get(path), 200).json(), first)
    eq(want(t.post(t.q + '/~subscriptions', {'queue': 'audit'}), 409, 'subscription-exists').json()['id'], first['id'])
    later = [subscribe(t, queue=f'copy{n}')[0] for n in range(8)]
    eq(listed(t), [first, *later])
    eq(t.get(t.a + '/~limits').json()['subscriptions'], {'limit': 1000, 'used': 9})
    want(t.get(path.replace('/q/', '/other/')), 404, 'subscription-not-found')
    want(t.delete(path), 204)
    for gone in (path, t.q + '/~subscriptions/nonsense', t.q + '/~subscriptions/' + 'a' * 3000):
        for method, end, body in (('GET', '', None), ('DELETE', '', None), ('PATCH', '', {'paused': True}),
                                  ('PATCH', '', {'queue': 'b'}), ('POST', '/~rotate', None)):
            want(t.call(method, gone + end, body), 404, 'subscription-not-found')
    eq(listed(t), later)


@check('each target queue gets one copy of every later insert, with its attributes; the source keeps the message')
def fan_out(t):
    t.put(t.q + '/before', b'before')
    for target in ('left', 'right'):
        subscribe(t, queue=target)
    subscribe(t, t.a + '/left', queue='q')
    t.put(t.q + '/named', b'put', headers={'Content-Type': 'text/csv', 'Burrow-Meta-Kind': 'order'})
    t.put(t.q + '/named', b'replaced', 204)
    want(t.batch([{'body': 'one'}, {'body': 'two'}], atomic=True), 200)
    for _ in range(2):
        want(t.post(t.q + '/~raw', b'once', {'Idempotency-Key': 'k'}), 201)
    t.put(t.q + '/last', b'last')
    for target in ('left', 'right'):
        copies = arrived(t, target, 6)
        eq([m['body'] for m in copies], ['put', 'replaced', 'one', 'two', 'once', 'last'], target)
        eq((copies[0]['content_type'], copies[0]['meta'], copies[0]['dead_letter']), ('text/csv', {'kind': 'order'}, None))
    eq(sorted(m['body'] for m in messages(t, 'q')), ['before', 'last', 'once', 'one', 'replaced', 'two'])


@check('a paused subscription keeps a backlog, which goes to the target that it has when it is resumed')
def pause(t):
    created, path = subscribe(t, queue='old', paused=True)
    t.put_all(['a', 'b'])
    eq(t.get(path).json()['backlog'], {**NO_BACKLOG, 'visible': 2})
    eq([m['body'] for m in messages(t, created['delivery_queue'])], ['a', 'b'])
    changed = change(t, path, queue='new')
    eq((changed['queue'], changed['paused']), ('new', True))
    eq(change(t, path, paused=False)['paused'], False)
    eq(([m['body'] for m in arrived(t, 'new', 2)], messages(t, 'old')), (['a', 'b'], []))
    change(t, path, paused=True)
    t.put(t.q + '/c', b'c')
    want(t.delete(path), 204)
    eq((messages(t, created['delivery_queue']), len(messages(t, 'new'))), ([], 2))


@check('a subscription expires after its ttl, which null removes')
def expiry(t):
    kept, path = subscribe(t, queue='kept', ttl=600)
    that(kept['expires'] > kept['created'], kept)
    eq(change(t, path, ttl=None)['expires'], None)
    subscribe(t, queue='brief', ttl=1)
    t.until(lambda: [one['queue'] for one in listed(t)] == ['kept'], PATIENCE, 'the expiry')


@check('bad subscriptions are refused with the field at fault, and store nothing')
def bad_input(t):
    collection = t.q + '/~subscriptions'
    created, path = subscribe(t, queue='audit')
    for body in (b'', b'[]', b'{"queue": "a"', b'{"queue": "\xff"}', b'{"queue": "a"} x'):
        want(t.post(collection, body, JSON), 400, 'invalid-json')
    that('`qeue`' in want(t.post(collection, {'qeue': 'a'}), 400, 'invalid-json').json()['detail'], 'the field is named')
    want(t.post(collection, b'{"queue": "a"}', {'Content-Type': 'text/plain'}), 415, 'unsupported-media-type')
    want(t.post(collection, {'queue': 'a' * 70000}), 413, 'request-too-large')
    want(t.post(collection + '?pausd=true', {'queue': 'a'}), 400, 'invalid-parameter')
    refused(t, 'POST', collection, {}, 'url')
    for name, values in {'queue': (1, '', 'q', created['delivery_queue']), 'ttl': (-1, 1.5, '5', 315360001),
                         'paused': ('yes', 1), 'headers': ([], {'a': 1}, {'a': 'b'}), 'dead_letter': ('dead',),
                         'max_attempts': (0, 5, 1001), 'secret': ('whsec_' + 'A' * 32,)}.items():
        for value in values:
            refused(t, 'POST', collection, {'queue': 'a', name: value}, name)
            refused(t, 'PATCH', path, {name: value}, name)
    for name in ('~a', 'a/b', 'a' * 256):
        refused(t, 'POST', collection, {'queue': name}, 'queue', 'invalid-name')
    refused(t, 'PATCH', path, {'queue': None}, 'url')
    refused(t, 'POST', path + '/~rotate', None, 'secret')
    delivery_queue = f'{t.a}/{created["delivery_queue"]}'
    want(t.post(delivery_queue + '/~subscriptions', {'queue': 'a'}), 400, 'invalid-parameter')
    that(b'delivery queue' in want(t.call('PATCH', delivery_queue + '/~settings', {'max_messages': 1}), 400).body, 'why')
    that('228' in want(t.post(f'{t.a}/{"n" * 229}/~subscriptions', {'queue': 'a'}), 400, 'invalid-name').json()['detail'],
         'the limit is named')
    for nowhere in (t.q + '/~rotate', path + '/', path + '/~rotat', path + '/~rotate/x', t.q + '/~tasks/t-1/~rotate'):
        want(t.post(nowhere), 404, 'not-found')
    eq(listed(t), [created])


@check('the 65th subscription, and an atomic batch with too many copies, are refused with the limit', heavy=True)
def bounds(t):
    for n in range(64):
        subscribe(t, queue=f'copy{n}', paused=True)
    that('64' in want(t.post(t.q + '/~subscriptions', {'queue': 'more'}), 429, 'quota-exceeded').json()['detail'], 'limit')
    that('800' in want(t.batch([{'body': 1}] * 13, atomic=True), 413, 'batch-too-large').json()['detail'], 'limit')
    eq(want(t.batch([{'body': 1}] * 12, atomic=True), 200).json()['failed'], 0)
    eq({one['backlog']['visible'] for one in listed(t)}, {12})


@check('a URL gets signed requests; its secret is shown once, and both sign after a rotation', where='own')
def webhook(_):
    with own_node(*ALLOW_RECEIVER) as (t, receiver):
        created, path = subscribe(t, url=receiver.url('/first'), headers={'X-Shop': 'eu'}, dead_letter='failed')
        secret = created.pop('secret')
        eq((listed(t), created['max_attempts'], created['dead_letter']), ([created], 30, 'failed'))
        t.put(t.q + '/m', b'a,b', headers={'Content-Type': 'text/csv'})
        request, = receiver.wait(1, '/first')
        eq((request.body, request.headers['content-type'], request.headers['x-shop']), (b'a,b', 'text/csv', 'eu'))
        that(request.is_signed_by(secret), request.headers)
        t.until(lambda: (shown := t.get(path).json())['last_attempt'] and shown['backlog'] == NO_BACKLOG, PATIENCE, 'status')
        eq(t.get(path).json()['last_attempt']['status'] // 100, 2)

        rotated = want(t.post(path + '/~rotate'), 200).json()
        that(rotated['secret'] != secret and rotated['previous_secret_expires'], rotated)
        changed = change(t, path, url=receiver.url('/second'), headers=None, dead_letter=None, max_attempts=3)
        eq([changed.get(name) for name in ('headers', 'dead_letter', 'max_attempts', 'secret')], [{}, None, 3, None])
        t.put(t.q + '/n', b'c')
        request, = receiver.wait(1, '/second')
        that(request.is_signed_by(secret) and request.is_signed_by(rotated['secret']), request.headers)
        that('x-shop' not in request.headers, request.headers)

        own = 'whsec_' + base64.b64encode(bytes(range(32))).decode()
        eq(subscribe(t, t.a + '/imported', url=receiver.url('/own'), secret=own)[0]['secret'], own)
        t.put(t.a + '/imported/m')
        that(receiver.wait(1, '/own')[0].is_signed_by(own), 'the given secret signs')
        for _ in range(2):
            eq(want(t.post(path + '/~rotate', {'secret': own}), 200).json()['secret'], own)
        t.put(t.q + '/o', b'd')
        request = receiver.wait(2, '/second')[1]
        that(request.is_signed_by(own) and request.is_signed_by(rotated['secret']), 'a repeated rotation keeps both secrets')
        bad_webhooks(t, receiver, path)


def bad_webhooks(t, receiver, path):
    url, before = receiver.url('/bad'), listed(t)
    for name, values in {'url': (url.replace('http', 'ftp'), url.replace('//', '//user@'), url + '\r\nX: 1', url + 'x' * 2048),
                         'headers': ({'X': 'a\r\nY: b'}, {'X Y': 'a'}, {'Host': 'a'}, {'webhook-id': 'a'}),
                         'dead_letter': ('q',), 'secret': ('short',)}.items():
        for value in values:
            refused(t, 'POST', t.q + '/~subscriptions', {'url': url, name: value}, name)
            refused(t, 'PATCH', path, {name: value}, name)
    refused(t, 'POST', t.q + '/~subscriptions', {'url': url, 'queue': 'a'}, 'url')
    refused(t, 'PATCH', path, {'url': None, 'queue': 'a'}, 'url')
    refused(t, 'POST', path + '/~rotate', {'secret': 'short'}, 'secret')
    want(t.post(path + '/~rotate', {'paused': True}), 400, 'invalid-json')
    eq([one['url'] for one in listed(t)], [one['url'] for one in before])


@check('the refusals of webhooks.allow and limits.subscriptions name the setting', where='own')
def settings(_):
    with own_node('--limits-subscriptions', '1') as (t, receiver):
        that('webhooks.allow' in refused(t, 'POST', t.q + '/~subscriptions', {'url': receiver.url('/')}, 'url'), 'setting')
        subscribe(t, queue='one')
        problem = want(t.post(t.q + '/~subscriptions', {'queue': 'two'}), 429, 'quota-exceeded').json()
        that('limits.subscriptions' in problem['detail'], problem)
