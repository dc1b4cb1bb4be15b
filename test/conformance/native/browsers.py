"""What a web page can make its reader's browser send, and what a browser makes of an answer (native.md section 13.1)."""
from support.assertions import eq, that
from support.matrix import Client, Node
from conformance.native.harness import check, want
from conformance.native.surface import raw

PAGES = ({'Sec-Fetch-Site': 'cross-site'}, {'Sec-Fetch-Site': 'same-site'}, {'Origin': 'https://evil.test'},
         {'Origin': 'null'})


@check('a page of another origin changes nothing, on no listener')
def other_pages(t):
    t.put(t.q + '/m')
    admin = Client(t.node.admin)
    for client in (None, admin):
        for page in PAGES:
            for method, path, body in (('POST', t.q + '?hide=60', None), ('DELETE', t.q, None), ('PUT', t.q + '/m', b'x'),
                                       ('DELETE', t.q + '/m', None), ('DELETE', t.a, None), ('POST', t.q + '/~ack', {}),
                                       ('PATCH', t.q + '/~settings', {})):
                want(t.call(method, path, body, page, client), 403, 'cross-origin')
            want(t.call('GET', t.q, None, page, client), 200)
        for site in ('same-origin', 'none'):
            want(t.call('POST', t.q + '/m?ttl=0', None, {'Sec-Fetch-Site': site}, client), 204)
    for method, path in (('POST', '/admin/v1/cluster'), ('POST', '/admin/v1/leave'), ('DELETE', '/admin/v1/backup')):
        answer = admin.call(method, path, b'{}', {'Content-Type': 'application/json', **PAGES[0]})
        eq((answer.status, answer.json()['type']), (403, '/problems/cross-origin'), path)
    own = {'Origin': f'http://127.0.0.1:{t.node.http}'}
    want(t.call('DELETE', t.q, None, own), 204)
    admin.close()


@check('on loopback a name that nobody has named is 421: an address and localhost are served', direct=True)
def names(t):
    for host in ('evil.test', f'evil.test:{t.node.http}', '127.0.0.1.evil.test'):
        want(t.get('/', {'Host': host}), 421, 'misdirected-request')
    for host in ('127.0.0.1', 'localhost', f'LocalHost:{t.node.http}', '[::1]:80'):
        want(t.get('/', {'Host': host}), 200)
    status, _, _ = raw(t.node, b'GET http://evil.test/ HTTP/1.1\r\nHost: localhost\r\n\r\n')
    eq(status, 421)


@check('http.names: a proxy may pass the name on that it is asked by, or not', where='own')
def behind_a_proxy(_):
    with Node(arguments=('--http-names', 'queue.example.org,other')) as node:
        node.start()
        client, page = node.client(), {'Origin': 'https://queue.example.org'}
        for host in ('queue.example.org', 'Queue.example.org:443', f'127.0.0.1:{node.http}'):
            eq(client.call('PUT', '/v1.0/a/q/m', b'', {**page, 'Host': host}).status // 100, 2, host)
        eq(client.call('PUT', '/v1.0/a/q/m', b'', {'Origin': 'https://third.example.org'}).status, 403)
        eq(client.call('GET', '/', None, {'Host': 'third.example.org'}).status, 421)


@check('a message of type text/html is inert in a browser')
def inert(t):
    t.put(t.q + '/m', b'<script>1</script>', headers={'Content-Type': 'text/html'})
    admin = Client(t.node.admin)
    for client in (None, admin):
        for path, status in ((t.q + '/m?detail=body', 200), (t.q, 200), (t.q + '/none', 404), ('/nothing', 404)):
            answer = want(t.call('GET', path, None, None, client), status)
            eq(answer.headers.get('x-content-type-options'), 'nosniff', path)
            eq(answer.headers.get('content-security-policy'), "sandbox; default-src 'none'", path)
    answer = admin.call('GET', '/admin/v1/status')
    that('sandbox' in answer.headers.get('content-security-policy', ''), 'the admin API lacks it')
    admin.close()
