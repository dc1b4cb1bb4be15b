"""Conditional requests (native.md sections 10 and 15.1; check 28)."""
from support.assertions import eq, that
from conformance.native.harness import check, want
from conformance.native.surface import raw

ANY = {'If-None-Match': '*'}


@check('If-None-Match: * on PUT: 201, then 412, and nothing changes')
def once(t):
    t.put(t.q + '/m', b'1', headers=ANY)
    want(t.call('PUT', t.q + '/m?ttl=9&hide=9', b'2', ANY), 412, 'already-exists')
    eq(t.get(t.q + '/m').json(), {'id': 'm', 'ttl': 0, 'hide': 0, 'body': '1'})
    t.delete(t.q + '/m')
    t.put(t.q + '/m', b'3', headers=ANY)


@check('the ETag of a message changes by PUT, POST and claims, and answers 304 while it holds')
def etag(t):
    seen = [t.put(t.q + '/m', b'1').headers['etag']]
    for change in (lambda: t.put(t.q + '/m', b'2', 204), lambda: t.post(t.q + '/m?ttl=70'), t.claim):
        change()
        tag = t.get(t.q + '/m').headers['etag']
        that(tag not in seen and tag.startswith('"'), f'{tag} after {seen}')
        answer = want(t.get(t.q + '/m', {'If-None-Match': tag}), 304)
        eq(answer.headers.get('etag'), tag)
        want(t.get(t.q + '/m', {'If-None-Match': f'"other", {tag}'}), 304)
        want(t.get(t.q + '/m', {'If-None-Match': seen[-1]}), 200)
        seen.append(tag)
    want(t.get(t.q + '/m', ANY), 304)


@check('If-Match guards PUT, POST and DELETE of a message')
def if_match(t):
    want(t.call('PUT', t.q + '/m', b'', {'If-Match': '"1"'}), 412, 'etag-mismatch')
    want(t.call('PUT', t.q + '/m', b'', {'If-Match': '*'}), 412, 'etag-mismatch')
    want(t.get(t.a), 404)
    old = t.put(t.q + '/m', b'1').headers['etag']
    new = t.put(t.q + '/m', b'2', 204, {'If-Match': old}).headers['etag']
    for method in ('PUT', 'POST', 'DELETE'):
        want(t.call(method, t.q + '/m', b'3' if method == 'PUT' else None, {'If-Match': old}), 412, 'etag-mismatch')
    eq(t.get(t.q + '/m').json(), {'id': 'm', 'ttl': 0, 'hide': 0, 'body': '2'})
    want(t.call('POST', t.q + '/m?hide=9', None, {'If-Match': new}), 204)
    want(t.call('DELETE', t.q + '/m', None, {'If-Match': new}), 412, 'etag-mismatch')
    want(t.call('DELETE', t.q + '/m', None, {'If-Match': '*'}), 204)
    want(t.call('DELETE', t.q + '/m', None, {'If-Match': '*'}), 412, 'etag-mismatch')


@check('If-None-Match with an ETag keeps PUT, POST and DELETE from that version alone')
def unless(t):
    old = t.put(t.q + '/m', b'1').headers['etag']
    new = t.put(t.q + '/m', b'2', 204).headers['etag']
    for tags in (new, f'"x", {new}', 'W/' + new):
        for method in ('PUT', 'POST', 'DELETE'):
            want(t.call(method, t.q + '/m', b'3' if method == 'PUT' else None, {'If-None-Match': tags}), 412, 'already-exists')
    eq(t.get(t.q + '/m?detail=body').body, b'2')
    t.put(t.q + '/n', headers={'If-None-Match': new})
    t.put(t.q + '/m', b'4', 204, {'If-None-Match': old})
    want(t.delete(t.q + '/m', {'If-None-Match': f'{old}, {new}'}), 204)
    want(t.delete(t.q + '/m', {'If-None-Match': new}), 404, 'message-not-found')


@check('several lines of If-Match and If-None-Match are one list', direct=True)
def lines(t):
    tag = t.put(t.q + '/m', b'1').headers['etag']
    put = f'PUT {t.q}/m?ttl=0 HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n'
    for fields, status in ((('If-None-Match: "1"', f'If-None-Match: {tag}'), 412), (('If-Match: "1"', 'If-Match: "2"'), 412),
                           (('If-None-Match: "1"', 'If-None-Match: *'), 412), (('If-Match: "1"', f'if-match: {tag}'), 204)):
        eq(raw(t.node, (put + ''.join(f + '\r\n' for f in fields) + '\r\n2').encode())[0], status, ', '.join(fields))
    eq(t.get(t.q + '/m?detail=body').body, b'2')


@check('GET with If-Match is 412 where the ETag is another, before If-None-Match is looked at')
def read_if_match(t):
    tag = t.put(t.q + '/m', b'1').headers['etag']
    settings = want(t.get(t.q + '/~settings'), 200).headers['etag']
    document = want(t.get('/openapi.json'), 200).headers['etag']
    weak = want(t.get(t.q), 200).headers['etag']
    for path, good in ((t.q + '/m', tag), (t.q + '/~settings', settings), ('/openapi.json', document), (t.q, '*')):
        want(t.get(path, {'If-Match': good}), 200)
        want(t.get(path, {'If-Match': '"other"'}), 412, 'etag-mismatch')
        want(t.get(path, {'If-Match': '"other"', 'If-None-Match': '*'}), 412, 'etag-mismatch')
        want(t.get(path, {'If-Match': good, 'If-None-Match': '*'}), 304)
    want(t.get(t.q, {'If-Match': weak}), 412, 'etag-mismatch')  # a weak one never matches
    want(t.get(t.q + '/none', {'If-Match': '"other"'}), 404, 'message-not-found')


@check('conditions hold for settings and for what takes from a queue, too')
def everywhere(t):
    t.put(t.q + '/m')
    first = want(t.call('PUT', t.q + '/~settings', {}), 201).headers['etag']
    for method, body in (('PUT', {}), ('PATCH', {}), ('DELETE', None)):
        want(t.call(method, t.q + '/~settings', body, {'If-None-Match': first}), 412, 'already-exists')
    second = want(t.call('PUT', t.q + '/~settings', {}, {'If-None-Match': '"1"'}), 200).headers['etag']
    want(t.call('PUT', t.q + '/~settings', {}, {'If-None-Match': first}), 200)
    that(first != second, 'the ETag stays')
    weak = want(t.get(t.q), 200).headers['etag']
    for method, path in (('DELETE', t.q), ('POST', t.q + '?hide=9'), ('POST', t.q),
                         ('DELETE', t.q + '?match_hidden=true')):
        want(t.call(method, path, None, {'If-None-Match': weak}), 412, 'already-exists')
        want(t.call(method, path, None, ANY), 412, 'already-exists')
        want(t.call(method, path, None, {'If-Match': weak}), 412, 'etag-mismatch')
    want(t.call('DELETE', t.a, None, {'If-Match': '"1"'}), 412, 'etag-mismatch')
    eq(t.ids(), ['m'])
    t.put(t.q + '/n')
    want(t.delete(t.q, {'If-None-Match': weak}), 204)


@check('a list may have a weak ETag, which any change of the queue changes')
def lists(t):
    t.put(t.q + '/m')
    tag = t.get(t.q).headers.get('etag')
    that(tag is None or tag.startswith('W/"'), tag)
    if tag:
        want(t.get(t.q, {'If-None-Match': tag}), 304)
        want(t.get(t.q + '?wait=5', {'If-None-Match': tag}), 304)
        t.put(t.q + '/n')
        want(t.get(t.q, {'If-None-Match': tag}), 200)
