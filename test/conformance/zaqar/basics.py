"""Headers, names, discovery, pre-signed URLs, and what has no counterpart (proto/api/zaqar.md sections 1, 2, 6, 8)."""
import datetime
import re

from support.assertions import eq, that
from conformance.zaqar.zaqar_client import Zaqar, bodies, check

Q = Zaqar.queue


@check
def discovery(z):
    versions = z.call(300, 'GET', '/', X_Project_ID=None, Client_ID=None, X_Auth_Token=None).json()['versions']
    eq([(v['id'], v['status'], v['links']) for v in versions], [('2', 'CURRENT', [{'rel': 'self', 'href': '/v2/'}])])
    eq(z.call(404, 'GET', '/v2').json(), {'title': '404 Not Found'})
    for method in ('GET', 'HEAD'):
        z.call(204, method, '/v2/ping')
    eq(z.get('/v2/health'), {'storage_reachable': True, 'operation_status': {}})


@check
def every_template_of_the_home_document_leads_somewhere(z):
    home = z.call(200, 'GET', '/v2/')
    eq((home.headers['content-type'], home.headers['cache-control']), ('application/json-home', 'max-age=86400'))
    resources = home.json()['resources']
    eq(len(resources), 19)
    for name, resource in resources.items():
        template = resource['href-template']
        variables = re.findall(r'\w+', ' '.join(re.findall(r'\{(.*?)\}', template)))
        eq(resource['href-vars'], {v: 'param/' + v for v in variables}, name)
        path = re.sub(r'\{.*?\}', 'x', re.sub(r'\{\?.*\}', '', template))
        allowed = z.call(405, 'OPTIONS', path).headers['allow'].split(', ')
        that(set(resource['hints']['allow']) <= set(allowed), f'{name} allows only {allowed}')


@check
def headers(z):
    z.refused('Missing header value', 'GET', Q, Client_ID=None)
    for wrong in ('nonsense', z.client_id[:-1], z.client_id + '0', z.client_id[:-1] + 'g'):
        z.refused('Wrong UUID value', 'GET', Q, Client_ID=wrong)
    if z.keys:
        z.create()
        eq([q['name'] for q in z.get('/v2/queues', X_Project_ID=None)['queues']], ['q'])
    else:
        z.refused('Project-Id Missing', 'GET', Q, X_Project_ID=None)
    for wrong in ('p' * 257, 'a/b'):
        z.call(400, 'GET', Q, X_Project_ID=wrong)
    for accept in ('*/*', 'application/json', 'text/html, application/*;q=0.2'):
        z.get(Q, Accept=accept, EXTRA_SPEC='a:b')
    for accept in ('text/html', 'application/json;q=0'):
        z.call(406, 'GET', Q, Accept=accept)
    z.refused('Invalid Content-Type', 'PUT', Q, '', Content_Type='application/x-www-form-urlencoded')
    z.call(201, 'POST', Q + '/messages', '{"messages": [{"body": 1}]}', Content_Type='text/plain')
    z.call(200, 'GET', Q, 'a body on a GET is ignored')


@check
def order_of_the_checks(z):
    wrong = {'URL_Signature': '0', 'Content_Type': 'application/x-www-form-urlencoded', 'Accept': 'text/html',
             'Client_ID': 'x', 'X_Project_ID': 'a/b'}
    z.call(404, 'GET', '/v2/nothing', Client_ID=None)
    titles = []
    for corrected in [*wrong, None]:
        titles.append(z.send('POST', '/v2/queues/bad!', '', **wrong).json()['title'])
        wrong.pop(corrected, None)
    eq(titles, ['404 Not Found', 'Invalid Content-Type', '406 Not Acceptable', 'Wrong UUID value', 'Invalid project',
                'Invalid queue identification'])
    eq(z.call(405, 'POST', Q).headers['allow'], 'GET, PUT, PATCH, DELETE')
    z.call(405, 'HEAD', Q)


@check
def queue_names(z):
    for name in ('', 'a' * 65, 'a%20b', 'caf%C3%A9', '%ff', 'a@b', '~settings'):
        for method in ('PUT', 'GET', 'DELETE'):
            z.refused('Invalid queue identification', method, '/v2/queues/' + name)
    z.create(queue='/v2/queues/' + 'aZ0_-' * 12 + 'last')


@check
def parameters(z):
    z.post(1)
    for words, expected in (('true True t yes y 1 on', [1]), ('false False f no n 0 off ', [])):
        for word in words.split(' '):
            eq(bodies(z.messages('echo=' + word)), expected, word)
    z.refused('Invalid parameter', 'GET', Q + '/messages?echo=maybe')
    for method, path in (('GET', '/v2/queues'), ('GET', Q + '/messages'), ('POST', Q + '/claims'),
                         ('GET', Q + '/subscriptions')):
        z.refused('Invalid parameter', method, path + '?limit=x')
        for limit in (0, -1, 21, 2 ** 70):
            z.call(400, method, f'{path}?limit={limit}')


@check
def projects_share_nothing(z):
    message, = z.post('secret')
    claim, _ = z.claim()
    other = Zaqar(z.ports)
    eq((other.names(), other.counts()), ([], (0, 0, 0)))
    for path in (message, claim):
        other.call(404, 'GET', path)
        other.call(204, 'DELETE', path)
    eq(bodies(z.get(claim)['messages']), ['secret'])


@check
def what_has_no_counterpart(z):
    for name in ('pools', 'flavors'):
        eq(z.get('/v2/' + name), {name: [], 'links': []})
        for status, method in ((404, 'GET'), (403, 'PUT'), (403, 'PATCH'), (403, 'DELETE')):
            z.call(status, method, f'/v2/{name}/gold')
    for path in ('/v2/topics', '/v1/queues', '/v1.1/queues', '/v1.1/queues/q/messages'):
        z.call(404, 'GET', path)
    eq(z.names(), [])
    z.post(1)
    z.call(404, 'DELETE', '/v1.1/queues/q/messages?ids=a')
    eq(bodies(z.pop(queue='/v1.1/queues/q')), [1])


@check
def a_presigned_url_is_described(z):
    url = z.call(200, 'POST', Q + '/share', {}).json()
    eq((url['paths'], url['methods'], url['project']), ([Q + '/messages'], ['GET'], z.project))
    that(re.fullmatch('[0-9a-f]{64}', url['signature']), url)
    left = datetime.datetime.fromisoformat(url['expires'] + '+00:00') - datetime.datetime.now(datetime.timezone.utc)
    that(23 < left.total_seconds() / 3600 <= 24, url)
    fields = {'paths': ['messages', 'claims'], 'methods': ['POST', 'GET'], 'expires': '2999-01-01T02:00:00.5+02:00'}
    url = z.call(200, 'POST', Q + '/share', fields).json()
    eq((url['paths'], url['methods'], url['expires']),
       ([Q + '/claims', Q + '/messages'], ['GET', 'POST'], '2999-01-01T00:00:00'))
    for body in (None, [], {'more': 1}, {'paths': ['stats']}, {'paths': 'messages'}, {'methods': 'GET'},
                 {'methods': ['GET,PUT']}, {'expires': 4102444800}, {'expires': 'soon'}, {'expires': '2001-01-01'}):
        z.call(400, 'POST', Q + '/share', body)


@check
def a_presigned_url_allows_only_what_it_names(z):
    signed = z.share(methods=['GET', 'POST'])
    message, = z.call(201, 'POST', Q + '/messages', {'messages': [{'body': 1}]}, **signed).json()['resources']
    eq(z.get(message, **{**signed, 'URL_Methods': 'POST, GET'})['body'], 1)
    for method, path in (('DELETE', message), ('POST', Q + '/claims'), ('GET', Q), ('GET', Q + '2/messages'),
                         ('POST', Q + '/share'), ('GET', '/v2/queues')):
        z.call(404, method, path, **signed)
    for changed in ({'URL_Signature': '0' * 64}, {'URL_Signature': signed['URL_Signature'][:32]}, {'URL_Methods': 'GET'},
                    {'URL_Expires': '2999-01-01T00:00:00'}, {'URL_Expires': 'soon'}, {'URL_Expires': None},
                    {'URL_Paths': Q}, {'X_Project_ID': Zaqar(z.ports).project}, {'X_Project_ID': None},
                    {'URL_Signature': '0' * 64, 'X_Auth_Token': z.token}):
        z.call(404, 'GET', message, **{**signed, **changed})
    eq(z.counts(), (1, 0, 1))
