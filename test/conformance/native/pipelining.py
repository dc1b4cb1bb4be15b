"""Pipelined requests: native.md section 2 (check 63)."""
import random

from support.assertions import eq
from support.matrix import connect
from support.pipelined import Pipeline, request
from conformance.native.harness import check, want


def pipeline(t):
    return Pipeline(connect(t.node.http, 30))


def statuses(answers):
    return [answer.status for answer in answers]


def random_request(chance, queue, number):
    """Mostly what can be merged, on so few names that the order decides the response."""
    name, body = chance.choice('abc'), str(number).encode()
    sequence = {'Burrow-Producer': 'p', 'Burrow-Sequence': number + 4 - chance.randrange(4)}
    batch = {'messages': [{'id': name, 'body': f'x{number}'}, {'id': '~bad', 'body': ''}, {'id': 'd', 'body': str(number)}]}
    return chance.choice([
        *[('PUT', f'{queue}/{name}', body, {})] * 4,
        ('PUT', f'{queue}/{name}', body, {'If-None-Match': '*'}),
        ('PUT', f'{queue}/{name}', body, sequence),
        ('PUT', f'{queue}/{name}', b'same', {'Idempotency-Key': name}),
        ('PUT', f'{queue}/{name}?ttl=x', body, {}),
        ('PUT', f'{queue}-other/{name}', body, {}),
        ('POST', f'{queue}/~messages', batch, {}),
        ('POST', f'{queue}/~messages', {**batch, 'atomic': True}, {}),
        *[('DELETE', f'{queue}/{name}', b'', {})] * 2,
        ('DELETE', f'{queue}/{name}?detail=body', b'', {}),
        ('POST', f'{queue}/~ack', {'messages': [{'id': name}, {'id': 'd'}]}, {}),
        ('GET', f'{queue}/{name}?detail=body', b'', {}),
    ])


def essence(answer):
    """What does not depend on the queue's name or on the time."""
    return (answer.status, answer.json()['type'] if answer.status >= 400 else answer.body,
            answer.headers.get('burrow-duplicate'), answer.headers.get('idempotency-replayed'))


@check('pipelined requests get the responses that they would get one at a time', direct=True)
def like_serial(t):
    def requests(queue):
        chance = random.Random(1)
        return [request(*random_request(chance, queue, number)) for number in range(300)]
    with pipeline(t) as line:
        serial = [line.exchange([one])[0] for one in requests(t.a + '/serial')]
        pipelined = line.exchange(requests(t.q))
    eq(len(pipelined), len(serial))
    for number, (got, expected) in enumerate(zip(pipelined, serial)):
        eq(essence(got), essence(expected), f'request {number}')
    eq(t.get(t.q + '?detail=body').body, t.get(t.a + '/serial?detail=body').body)


@check('each pipelined insert keeps its own body, headers and request id', direct=True)
def own_parts(t):
    bodies = [bytes([number]) * size for number, size in enumerate([0, 1, 70000, 5, 600000, 600000, 17000] + [9] * 143)]
    with pipeline(t) as line:
        answers = line.exchange([request('PUT', f'{t.q}/m{n}', body, {'X-Request-Id': f'r{n}', 'Burrow-Meta-n': n})
                                 for n, body in enumerate(bodies)])
    eq([(a.status, a.headers['location'], a.headers['x-request-id']) for a in answers],
       [(201, f'{t.q}/m{n}', f'r{n}') for n in range(len(bodies))])
    eq([(m['meta']['n'], m['etag']) for m in t.get(t.q + '?detail=full').json()],
       [(str(n), a.headers['etag']) for n, a in enumerate(answers)])
    for n in range(8):
        eq(t.get(f'{t.q}/m{n}?detail=body').body, bodies[n], f'm{n}')


@check('a full or paused queue refuses each pipelined insert by itself', direct=True)
def refusals(t):
    want(t.call('PATCH', t.q + '/~settings', {'max_messages': 2, 'max_body': 1024}), 200)
    with pipeline(t) as line:
        sent = [request('PUT', f'{t.q}/{name}', b'x' * size) for name, size in zip('abcda', (1, 2000, 1, 1, 1))]
        eq(statuses(line.exchange(sent)), [201, 413, 201, 429, 204])
        want(t.call('PATCH', t.q + '/~settings', {'paused': {'insert': True}}), 200)
        eq(statuses(line.exchange(sent[2:])), [409] * 3)
    eq(t.ids(), ['a', 'c'])


@check('a pipelined request that arrives in pieces does not delay those before it', direct=True)
def pieces(t):
    last = request('PUT', t.q + '/c', b'whole')
    for cut in (1, len(last) - 30, len(last) - 7, len(last) - 2):
        with pipeline(t) as line:
            line.send([request('PUT', t.q + '/a'), request('PUT', t.q + '/b'), last[:cut]])
            eq([status // 100 for status in statuses(line.receive(2))], [2, 2])
            eq(statuses(line.exchange([last[cut:]])), [201])
        eq(want(t.delete(t.q + '/c?detail=body'), 200).body, b'whole')


@check('nothing is carried out after Connection: close or a malformed request', direct=True)
def ends(t):
    def put(name, **headers):
        return request('PUT', f'{t.q}/{name}', b'x', headers)
    with pipeline(t) as line:
        answers = line.exchange([put('a'), put('b'), put('c', Connection='close'), put('late')])
    eq([(a.status, a.headers['connection']) for a in answers], [(201, 'keep-alive')] * 2 + [(201, 'close')])
    with pipeline(t) as line:
        eq(statuses(line.exchange([put('d', Connection='close'), put('late')])), [201])
    with pipeline(t) as line:
        eq(statuses(line.exchange([put('e'), put('f'), put('bad', Host='twice'), put('late')])), [201, 201, 400])
    with pipeline(t) as line:
        last = request('GET', t.q + '/g', headers={'Connection': 'close'})
        eq(statuses(line.exchange([put('g'), last, put('late')])), [201, 200])
    eq(t.ids(), list('abcdefg'))
