"""~ack?take=true: native.md section 9.2 (check 62)."""
from support.assertions import eq, that
from support.matrix import connect
from support.pipelined import request
from conformance.native.harness import check, near, want


def entries(messages):
    return {'messages': [{'id': m['id'], 'receipt': m['receipt']} for m in messages]}


def round_of(t, finished, query='', headers=None):
    return want(t.post(f'{t.q}/~ack?take=true&hide=60{query}', entries(finished), headers), 200)


def summary(answer):
    """The statuses of the entries, and the ids of the claim."""
    return [r['status'] for r in answer.json()['results']], [m['id'] for m in answer.json()['messages']]


@check('a worker runs on ~ack?take=true alone')
def loop(t):
    t.put_all('abc')
    first = round_of(t, [], '&limit=2')
    eq((summary(first), first.headers['burrow-count']), (([], ['a', 'b']), '2'))
    eq(first.json()['messages'][0]['body'], 'a')
    near(first.json()['messages'][0]['hide'], 60)
    that('link' not in first.headers and 'no-store' in first.headers['cache-control'], f'{first.headers}')
    second = round_of(t, first.json()['messages'], '&limit=2')
    eq(summary(second), ([204, 204], ['c']))
    last = round_of(t, second.json()['messages'])
    eq(last.json(), {'failed': 0, 'results': [{'id': 'c', 'status': 204}], 'messages': []})
    eq(t.ids('&match_hidden=true'), [])


@check('by default it claims as many messages as the next request can acknowledge')
def default_limit(t):
    names = t.fill(101)
    first = round_of(t, []).json()['messages']
    eq(summary(round_of(t, first)), ([204] * 100, names[100:]))


@check('without take the parameters of a claim are refused')
def without_take(t):
    t.put_all('abc')
    want(t.post(f'{t.q}/~ack?hide=60&wait=20', {'messages': [{'id': 'c'}]}), 400, 'invalid-parameter')
    for name, query in (('a', ''), ('b', '?take=false&hide=60&limit=10')):
        eq(want(t.post(f'{t.q}/~ack{query}', {'messages': [{'id': name}]}), 200).json().keys(), {'failed', 'results'})
    eq(t.ids(), ['c'])
    want(t.post(t.q + '/~ack', {'messages': []}), 400, 'invalid-json')
    eq(want(t.post(t.q + '/~ack?take=false', {'messages': []}), 200).json()['results'], [])


@check('an invalid claim is 400 and acknowledges nothing')
def invalid(t):
    t.put_all('a')
    for query in ('take=yes&hide=60', 'take=true', 'take=true&hide=0', 'take=true&hide=60&detail=none',
                  'take=true&hide=60&limit=0', 'take=true&hide=60&limt=1'):
        want(t.post(f'{t.q}/~ack?{query}', {'messages': [{'id': 'a'}]}), 400, 'invalid-parameter')
    want(t.post(t.q + '/~ack?take=true&hide=60&cursor=x', {'messages': [{'id': 'a'}]}), 400, 'invalid-cursor')
    want(t.post(t.q + '/~ack?take=true&hide=60', {'messages': [{}]}), 400, 'invalid-json')
    eq(t.ids(), ['a'])


@check('a stale receipt does not stop the claim')
def stale(t):
    t.put_all('abc')
    held = t.claim('&limit=1')
    want(t.post(t.q + '/a?hide=0'), 204)
    t.claim('&limit=1')
    eq(summary(round_of(t, held, '&limit=1')), ([412], ['b']))
    eq(summary(round_of(t, [{'id': 'a', 'receipt': 'forged'}], '&limit=1')), ([412], ['c']))


@check('a refused claim does not hide the results')
def refused(t):
    t.put_all('ab')
    held = t.claim('&limit=1')
    want(t.call('PATCH', t.q + '/~settings', {'paused': {'take': True}}), 200)
    answer = round_of(t, held)
    eq(summary(answer), ([204], []))
    eq((answer.json()['take_error']['status'], answer.json()['take_error']['problem']['type']), (409, '/problems/queue-paused'))
    eq(t.ids('&match_hidden=true'), ['b'])


@check('the claim gets the message that the acknowledgement has unblocked')
def unblocked(t):
    want(t.call('PATCH', t.q + '/~settings', {'groups': 'fifo', 'max_group_claimed': 1}), 200)
    for name in 'abc':
        t.put(f'{t.q}/{name}', headers={'Burrow-Group': 'g'})
    held = t.claim()
    for name in 'bc':
        answer = round_of(t, held)
        eq(summary(answer), ([204], [name]))
        held = answer.json()['messages']


@check('the acknowledgement takes effect while the claim waits')
def waits(t):
    t.put_all('a')
    response = t.later('POST', t.q + '/~ack?take=true&hide=60&wait=60', entries(t.claim()))
    t.await_waiters(1)
    t.until(lambda: t.ids('&match_hidden=true') == [], 10, 'the acknowledgement')
    t.put_all('b')
    eq(summary(response()[0]), ([204], ['b']))


@check('a client that disconnects loses only the claim', direct=True)
def disconnects(t):
    t.put_all('a')
    with connect(t.node.http, 30) as connection:
        connection.sendall(request('POST', t.q + '/~ack?take=true&hide=60&wait=60', entries(t.claim())))
        t.await_waiters(1)
    t.await_waiters(0)
    t.put_all('b')
    eq([(m['id'], m['claims']) for m in t.get(t.q + '?match_hidden=true&detail=full').json()], [('b', 0)])


@check('a retry with the Idempotency-Key gets the same claim')
def retried(t):
    t.put_all('abc')
    held, key = t.claim('&limit=1'), {'Idempotency-Key': 'round-2'}
    first, again = (round_of(t, held, '&limit=1', key) for _ in range(2))
    eq((summary(first), summary(again)), (([204], ['b']), ([404], ['b'])))
    eq(again.json()['messages'][0]['receipt'], first.json()['messages'][0]['receipt'])
    eq(again.headers['idempotency-replayed'], 'true')
    eq(t.ids(), ['c'])
