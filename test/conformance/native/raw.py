"""~raw, and the encoding of JSON requests (native.md sections 2 and 9.3)."""
from support.assertions import eq, that
from conformance.native.harness import JSON, check, near, want

BOM = b'\xef\xbb\xbf'


@check('~raw stores any body as one message, byte for byte')
def any_body(t):
    bodies = [b'{"EventName": "s3:ObjectCreated:Put",\n "Records": []}', b'{"messages": [{"body": "a"}, {"body": "b"}]}',
              BOM + b'{}', '"Zürich"'.encode('cp1252'), '{}'.encode('utf-16'), b'{', b'']
    for body in bodies:
        stored = want(t.post(t.q + '/~raw', body, JSON), 201)
        path = f'{t.q}/{stored.json()["id"]}'
        that(stored.headers['location'].endswith(path), stored.headers['location'])
        got = want(t.get(path + '?detail=body'), 200)
        eq((got.body, got.headers['content-type']), (body, 'application/json'))
    want(t.post(t.q + '/~raw', b'Action=ListQueues', {'Content-Type': 'application/x-www-form-urlencoded'}), 201)
    eq(len(t.get(t.q).json()), len(bodies) + 1)


@check('~raw takes the parameters and headers of an insert')
def options(t):
    headers = {**JSON, 'Idempotency-Key': 'event-1', 'Burrow-Meta-source': 'minio'}
    first, retry = (want(t.post(t.q + '/~raw?ttl=100&hide=50', b'{}', headers), 201) for _ in range(2))
    eq((retry.json(), retry.headers['idempotency-replayed']), (first.json(), 'true'))
    message, = t.get(t.q + '?match_hidden=true&detail=full').json()
    near(message['ttl'], 100)
    near(message['hide'], 50)
    eq(message['meta'], {'source': 'minio'})
    for status in 201, 204:
        want(t.post(t.q + '/~raw', b'{}', {**JSON, 'Burrow-Producer': 'p', 'Burrow-Sequence': '1'}), status)
    want(t.post(t.q + '/~raw?ttl=x', b'{}', JSON), 400, 'invalid-parameter')
    want(t.post(t.q + '/~raw', b'{}', {**JSON, 'If-Match': '*'}), 412)
    eq(want(t.get(t.q + '/~raw'), 405).headers['allow'], 'POST')


@check("~raw is limited by the queue's max_body, not by the limit for JSON requests")
def size(t):
    body = b' ' * (1 << 20) + b'1'
    want(t.post(t.q + '/~raw', body, JSON), 413, 'body-too-large')
    want(t.call('PUT', t.q + '/~settings', {'max_body': 2 << 20}, JSON), 201)
    want(t.post(t.q + '/~raw', body, JSON), 201)


@check('a JSON request may start with a byte-order mark, and its syntax error has a position')
def json_requests(t):
    receipts = b'{"hide": 1, "messages": [{"id": "a"}]}'
    for method, path, body, status in (
            ('PUT', '/~settings', b'{"max_ttl": 900000}', 201), ('PATCH', '/~settings', b'{}', 200),
            ('POST', '/~messages', b'{"messages": [{"id": "a"}]}', 200), ('POST', '/~extend', receipts, 200),
            ('POST', '/~ack', receipts, 200), ('POST', '/~redrive', b'{"to": "other", "dry_run": true}', 200)):
        want(t.call(method, t.q + path, BOM + body, JSON), status)
        for wrong, text in ((b'{\n  "a" 1}', 'line 2, column 7'), ('"Zürich"'.encode('cp1252'), 'Windows-1252'),
                            (body.decode().encode('utf-16'), 'UTF-16')):
            detail = want(t.call(method, t.q + path, wrong, JSON), 400, 'invalid-json').json()['detail']
            that(text in detail, f'{path}: {detail}')
