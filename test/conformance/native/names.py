"""Names (native.md section 2.2), paths with `~` and parameters (native.md sections 2.1 and 3)."""
from support.assertions import eq, that
from support.matrix import Node
from conformance.native.harness import check, want

BAD = ('a%2Fb', '%2f', '%00', '%01', '%1F', '%7F', '%FF', '%C3', '%ED%A0%80', '%C0%AF', '.', '..', '%2E', '%2E%2E', '%2e.',
       'x' * 256, '%C3%A9' * 128, '%', '%4', '%zz')


@check('bad names are 400 in every place, and nothing is stored', direct=True)
def bad(t):
    for name in BAD:
        want(t.call('PUT', f'{t.q}/{name}', b'x'), 400, 'invalid-name')
        want(t.call('PUT', f'{t.a}/{name}/m', b'x'), 400, 'invalid-name')
        want(t.get(f'{t.a}/{name}'), 400, 'invalid-name')
        want(t.call('PUT', f'/v1.0/{name}/q/m', b'x'), 400, 'invalid-name')
        want(t.post(f'{t.a}/{name}/~messages', {'messages': [{'body': 'x'}]}), 400, 'invalid-name')
        want(t.get(f'{t.a}/{name}/~stats'), 400, 'invalid-name')
    want(t.call('PUT', f'/v1.0//{name}/m', b''), 400, 'invalid-name')
    want(t.call('PUT', t.a + '//m', b''), 400, 'invalid-name')
    want(t.get(t.a), 404, 'account-not-found')


@check('names with ~ are reserved: 404 below an account, 400 in place of one')
def reserved(t):
    want(t.call('PUT', t.q + '/~x', b''), 404, 'not-found')
    want(t.call('PUT', t.q + '/%7Ex', b''), 404, 'not-found')
    want(t.get(t.a + '/~queues'), 404, 'not-found')
    want(t.call('PUT', t.a + '/~q/m', b''), 404, 'not-found')
    want(t.call('PUT', t.a + '/~q/~settings', {}), 404, 'not-found')
    want(t.batch([{'body': ''}], t.a + '/~q'), 404, 'not-found')
    want(t.get('/v1.0/~a'), 400, 'invalid-name')
    want(t.call('PUT', '/v1.0/~a/q/m', b''), 400, 'invalid-name')
    want(t.get(t.a + '/~other'), 404, 'not-found')
    want(t.get(t.q + '/~limits'), 404, 'not-found')
    t.put(t.q + '/x~y')
    eq(t.ids(), ['x~y'])


@check('names are compared by bytes, and come back as they were')
def bytewise(t):
    names = ['x' * 255, 'A', 'a', '\u00e9', 'e\u0301', 'a b', 'a+b', '%', '"\\', 'a?b#c', '\U0001f600', '...', '{}', ';=&']
    for name in names:
        path = t.q + '/' + ''.join(f'%{b:02X}' for b in name.encode())
        t.put(path, name.encode())
        eq(t.get(path + '?detail=body').body, name.encode())
        eq(t.get(path + '?detail=id').body, name.encode())
    eq(t.ids(), names)
    t.put(t.q + '/p+q', b'')
    eq(t.ids()[-1], 'p+q')
    queue = f'{t.a}/{"%C3%A9" * 127}'
    t.put(queue + '/m', b'')
    that('\u00e9' * 127 in t.get(t.a).json(), 'the queue is not listed')


@check('escaped and plain spellings of a name are one name')
def spellings(t):
    t.put(t.q + '/abc', b'1')
    t.put(t.q + '/%61%62c', b'2', 204)
    eq(t.ids(), ['abc'])
    t.put(t.a + '/%71/abc', b'3', 204)


def refused(t, method, path, parameter):
    answer = want(t.call(method, path, b'' if method in ('PUT', 'POST') else None), 400, 'invalid-parameter')
    eq(answer.json().get('parameter'), parameter, answer.request)


@check('bad values of parameters are 400 and change nothing')
def bad_values(t):
    t.put(t.q + '/m', b'x')
    for value in ('x', '-1', '+1', '1.5', '', '1e3', '0x1', '%201', '1%20', '315360001', '99999999999999999999'):
        refused(t, 'PUT', f'{t.q}/n?ttl={value}', 'ttl')
        refused(t, 'POST', f'{t.q}/m?ttl={value}', 'ttl')
        refused(t, 'POST', f'{t.q}?ttl={value}', 'ttl')
    for value in ('x', '-1', '31622401', ''):
        refused(t, 'PUT', f'{t.q}/n?hide={value}', 'hide')
        refused(t, 'POST', f'{t.q}?hide={value}', 'hide')
        refused(t, 'POST', f'{t.q}/~messages?hide={value}', 'hide')
    for value in ('x', '-1', '0', '', '1.0'):
        for path in (t.q, t.a, '/v1.0'):
            refused(t, 'GET', f'{path}?limit={value}', 'limit')
        refused(t, 'DELETE', f'{t.q}?limit={value}', 'limit')
        refused(t, 'DELETE', f'{t.a}?limit={value}', 'limit')
    for more, name in (('wait=x', 'wait'), ('wait=-1', 'wait'), ('order=up', 'order'), ('on_empty=500', 'on_empty'),
                       ('detail=bad', 'detail'), ('match_meta=nocolon', 'match_meta')):
        refused(t, 'GET', f'{t.q}?{more}', name)
    for more, name in (('persistent=maybe', 'persistent'), ('priority=10', 'priority'), ('priority=x', 'priority')):
        refused(t, 'PUT', f'{t.q}/n?{more}', name)
    eq(t.get(t.q).json(), [{'id': 'm', 'ttl': 0, 'hide': 0, 'body': 'x'}])


@check('bounds of parameters are inclusive')
def inclusive(t):
    t.put(t.q + '/m?ttl=315360000&hide=1209600')
    t.put(t.q + '/m?ttl=00000001209600&hide=0', b'', 204)
    eq(t.get(t.q + '/m').json()['ttl'], 1209600)
    eq(t.ids('&limit=1000000000&wait=120'), ['m'])
    want(t.get(t.q + '?wait=121'), 200)


@check('an unknown match_hidden is false, any case of true is true')
def match_hidden(t):
    t.put(t.q + '/h?hide=60')
    for value in ('yes', '1', 'false', 'FALSE', ''):
        eq(t.ids('&match_hidden=' + value), [])
    for value in ('true', 'True', 'TRUE', 'tRuE'):
        eq(t.ids('&match_hidden=' + value), ['h'])


@check('a name given twice: the last wins; reads ignore unknown names, unless handling is strict')
def twice(t):
    t.put_all('abc')
    eq(t.ids('&limit=3&limit=1'), ['a'])
    eq(t.ids('&limit=x&detail=bad&detail=id&limit=2'), ['a', 'b'])
    eq(t.ids('&limit=1&colour=red'), ['a'])
    strict = {'Prefer': 'handling=strict'}
    want(t.get(t.q + '?colour=red', strict), 400, 'invalid-parameter')
    want(t.call('PUT', t.q + '/d?colour=red', b'', strict), 400, 'invalid-parameter')
    want(t.get(t.q + '?limit=1', strict), 200)
    eq(t.ids(), ['a', 'b', 'c'])


@check('whatever changes something refuses names that no request has, and names the nearest that is read there')
def unknown(t):
    t.put_all('abc')
    for method, path, near in (('DELETE', t.q + '?limt=1', 'limit'), ('POST', t.q + '?limit=1&hid=60', 'hide'),
                               ('DELETE', t.a + '?limt=1', 'limit'), ('DELETE', t.q + '/a?reciept=x', 'receipt'),
                               ('PUT', t.q + '/a?tll=1', 'ttl'), ('POST', t.q + '/~messages?tll=1', 'ttl'),
                               ('DELETE', t.q + '?hid=60', 'limit'), ('PATCH', t.q + '/~settings?x', 'no parameters'),
                               ('DELETE', t.q + '/~settings?x', 'purge'), ('PUT', t.q + '/a?colour=red', 'ttl')):
        answer = want(t.call(method, path), 400, 'invalid-parameter')
        that(near in answer.json()['detail'], f'{answer.request}: {answer.body!r}')
    eq(t.ids(), ['a', 'b', 'c'])
    # What other requests have is ignored, so that a client may send one query to all of them.
    want(t.delete(t.q + '/a?match_hidden=true&wait=1&hide=x'), 204)
    eq(want(t.delete(t.q + '?limit=1&hide=60&detail=id'), 200).json(), ['b'])


@check('a DELETE of many messages refuses a selection that it would ignore')
def ignored_selection(t):
    t.put_all('ab')
    for path in (t.q + '?prefix=z', t.q + '?receipt=r1.x', t.a + '?match_meta=k:v'):
        want(t.delete(path), 400, 'invalid-parameter')
    want(t.call('DELETE', t.q, None, {'Burrow-Receipt': 'r1.x'}), 400, 'invalid-parameter')
    eq(t.ids(), ['a', 'b'])


@check('so do batches: an entry with a misspelt member is refused, and a misspelt receipt finishes nothing')
def unknown_members(t):
    t.put_all('ab')
    results = want(t.batch([{'id': 'c', 'body': 'x', 'ttll': 60}, {'id': 'd', 'body': 'y'}]), 200).json()['results']
    eq([r['status'] for r in results], [400, 201])
    that('did you mean ttl?' in results[0]['problem']['detail'], results)
    for verb, more in (('~ack', {}), ('~extend', {'hide': 60})):
        entries = [{'id': 'a', 'receit': 'r1.x'}, {'id': 'b'}]
        answer = want(t.post(f'{t.q}/{verb}', {'messages': entries, **more}), 200).json()
        eq([(r['id'], r['status']) for r in answer['results']], [('a', 400), ('b', 204)], verb)
        that('did you mean receipt?' in answer['results'][0]['problem']['detail'], answer)
        if verb == '~ack':
            t.put(t.q + '/b')
    answer = want(t.batch([{'id': 'e'}], atomc=True), 400, 'invalid-json')
    that('did you mean atomic?' in answer.json()['detail'], answer.body)
    errors = want(t.batch([{'id': 'e', 'ttll': 1}, {'id': 'f'}], atomic=True), 422, 'batch-rejected').json()['errors']
    that('did you mean ttl?' in errors[0]['detail'], errors)
    eq(t.ids(), ['a', 'd'])


@check('compat.unknown_parameters: parameters are ignored everywhere, as in 2011, but fields are not', where='own')
def compat(_):
    with Node(arguments=('--compat-unknown-parameters', 'true')) as node:
        node.start()
        client = node.client()
        for name in 'ab':
            eq(client.call('PUT', f'/v1.0/a/q/{name}?colour=red', b'').status, 201)
        eq(client.call('POST', '/v1.0/a/q?limit=1&hid=60&detail=id').json(), ['a'])  # no claim: both are still visible
        eq(client.call('GET', '/v1.0/a/q?limt=1').status, 200)
        eq(client.call('DELETE', '/v1.0/a/q', {'ids': ['a']}).status, 400)
        eq(client.call('DELETE', '/v1.0/a/q?limt=1', None, {'Prefer': 'handling=strict'}).status, 400)
        eq(client.call('DELETE', '/v1.0/a/q?limt=1').headers['burrow-count'], '2')
        eq(client.call('POST', '/v1.0/a/q/~messages', {'messages': [{'id': 'c', 'colour': 1}]}).json()['failed'], 1)
        eq(client.call('POST', '/v1.0/a/q/~ack', {'messages': [{'id': 'c', 'colour': 1}]}).json()['failed'], 1)


@check('parameters are decoded')
def decoded(t):
    t.put(t.q + '/a%20b')
    t.put(t.q + '/c%26d')
    t.put(t.q + '/e%2Bf')
    eq(t.ids('&marker=a%20b'), ['c&d', 'e+f'])
    eq(t.ids('&marker=c%26d'), ['e+f'])
    eq(t.ids('&%6Cimit=1'), ['a b'])


@check('priorities are accepted; a queue with one level shows its highest')
def priority(t):
    want(t.call('PATCH', t.q + '/~settings', {'priorities': 1}), 200)
    t.put(t.q + '/m?priority=9')
    eq(t.get(t.q + '/m?detail=full').json()['priority'], 0)


@check('meta comes back, is matched, and is bounded', direct=True)
def meta(t):
    t.put(t.q + '/a', headers={'Burrow-Meta-Region': 'north', 'Burrow-Meta-n-1': 'x'})
    t.put(t.q + '/b', headers={'Burrow-Meta-Region': 'south'})
    t.put(t.q + '/c', headers={'Burrow-Meta-Region': 'north'})
    eq(t.get(t.q + '/a?detail=full').json()['meta'], {'region': 'north', 'n-1': 'x'})
    eq(t.ids('&match_meta=region:north'), ['a', 'c'])
    eq(t.ids('&match_meta=region:north&match_meta=n-1:x'), ['a'])
    eq(t.ids('&match_meta=region:west'), [])
    many = {f'Burrow-Meta-k{n}': 'v' for n in range(16)}
    t.put(t.q + '/d', headers=many)
    for bad in ({**many, 'Burrow-Meta-k16': 'v'}, {'Burrow-Meta-' + 'k' * 65: 'v'}, {'Burrow-Meta-a_b': 'v'}, {'Burrow-Meta-': 'v'},
                {'Burrow-Meta-a': 'v' * 4097}):
        want(t.call('PUT', t.q + '/e', b'', bad), 400)
    want(t.get(t.q + '/e'), 404)
    eq([m['id'] for m in t.claim('&match_meta=region:south')], ['b'])
    want(t.delete(t.q + '?match_meta=region:north'), 204)
    eq(t.ids(), ['d'])


@check('match_meta examines 10000 messages, then says where to go on', heavy=True, slow=True)
def meta_scan(t):
    t.fill(10500)
    want(t.batch([{'id': 'last', 'body': 'x', 'meta': {'k': 'v'}}]), 200)
    answer = want(t.get(t.q + '?detail=id&match_meta=k:v&wait=20'), 404)
    that('rel="next"' in answer.headers.get('link', ''), 'no Link')
    cursor = answer.headers['burrow-cursor']
    eq(t.ids('&match_meta=k:v&cursor=' + cursor), ['last'])
