"""Keys, rates and quotas, on nodes of their own (proto/api/zaqar.md sections 1 and 6)."""
from support.assertions import eq, that
from support.matrix import Keys, Node
from conformance.zaqar.zaqar_client import Zaqar, bodies, until

Q = Zaqar.queue
ONE_MESSAGE = {'messages': [{'body': 1}]}
REQUESTS = {
    'read': [('GET', '/v2/queues'), ('GET', Q), ('GET', Q + '/stats'), ('GET', Q + '/messages'), ('GET', Q + '/messages/m'),
             ('GET', Q + '/claims/c')],
    'insert': [('POST', Q + '/messages')],
    'take': [('POST', Q + '/claims'), ('PATCH', Q + '/claims/c'), ('DELETE', Q + '/claims/c'), ('DELETE', Q + '/messages/m'),
             ('DELETE', Q + '/messages?pop=1'), ('DELETE', '/v1.1/queues/q/messages?pop=1')],
    'manage': [('PUT', '/v2/queues/new'), ('PATCH', Q), ('POST', Q + '/purge'), ('POST', Q + '/share'), ('DELETE', Q),
               ('GET', Q + '/subscriptions'), ('POST', Q + '/subscriptions'), ('PUT', Q + '/subscriptions/s/confirm'),
               *((method, Q + '/subscriptions/s') for method in ('GET', 'PATCH', 'DELETE'))]}


def with_key(z, **fields):
    client = z.other_client()
    client.token = z.keys.order('keys', action='create', **fields).json()['token']
    return client


def each_role_has_its_rights(z):
    for role, rights in {'reader': ['read'], 'producer': ['insert'], 'consumer': ['read', 'take'], 'owner': REQUESTS}.items():
        client = with_key(z, tenant=z.project, role=role)
        for right, requests in REQUESTS.items():
            for method, path in requests:
                eq(client.send(method, path).status == 403, right not in rights, f'{role}: {method} {path}')
        z.send('PUT', Q)
        client.call(204, 'PUT', Q)


def strangers_are_refused(z):
    for token in (None, 'nonsense', z.token[:-1] + ('a' if z.token[-1] != 'a' else 'b')):
        for method, path in (('POST', Q + '/messages'), ('GET', '/v2/'), ('GET', '/v2/nothing')):
            that('www-authenticate' in z.call(401, method, path, ONE_MESSAGE, X_Auth_Token=token).headers, path)
    z.call(403, 'POST', Q + '/messages', ONE_MESSAGE, X_Auth_Token=Zaqar(z.ports).token)
    eq(z.names(), [])


def a_key_is_confined_to_its_patterns(z):
    for name in ('mine-1', 'mine-2', 'q'):
        z.create(queue='/v2/queues/' + name)
    client = with_key(z, tenant=z.project, role='owner', queues=['mine-*'])
    page = client.get('/v2/queues?with_count=true&detailed=true')
    eq(([q['name'] for q in page['queues']], page['count']), (['mine-1', 'mine-2'], 2))
    for method, path in (('GET', Q), ('POST', Q + '/share'), ('GET', '/v2/queues/%71')):
        client.call(403, method, path, {}, X_Project_ID=None)
    client.patch(403, ('add', '_dead_letter_queue', 'q'), ('add', '_max_claim_count', 1), queue='/v2/queues/mine-1')


def subscriptions_are_confined_to_the_patterns(z):
    mine, client = '/v2/queues/mine-1', with_key(z, tenant=z.project, role='owner', queues=['mine-*'])
    inside, outside = client.subscribe('queue:mine-2', queue=mine), z.subscribe('queue:q', queue=mine)
    native = 'mine-1/~subscriptions'
    client.call(403, 'POST', mine + '/subscriptions', {'subscriber': 'queue:other'})
    client.call(403, 'PATCH', inside, {'subscriber': 'queue:other'})
    client.native(403, 'POST', native, {'queue': 'other'})
    client.native(403, 'POST', 'q/~subscriptions', {'queue': 'mine-2'})
    eq([one['queue'] for one in client.native(200, 'GET', native).json()], ['mine-2', '~hidden'])
    eq(client.get(outside)['subscriber'], 'queue:~hidden')
    client.call(403, 'PATCH', outside, {'options': {}})
    eq(client.native(200, 'PATCH', f'{native}/{outside.rsplit("/", 1)[1]}', {'paused': True}).json()['queue'], '~hidden')
    eq(z.get(outside)['subscriber'], 'queue:q')


def an_operator_names_the_project_and_cannot_share(z):
    z.create()
    operator = with_key(z, role='operator')
    eq(operator.names(), ['q'])
    operator.refused('Project-Id Missing', 'GET', '/v2/queues', X_Project_ID=None)
    operator.call(403, 'POST', Q + '/share', {})


def a_presigned_url_follows_its_tenant(z):
    signed = z.share(methods=['POST'])
    z.call(201, 'POST', Q + '/messages', ONE_MESSAGE, **signed)
    eq(z.keys.order('tenants', action='set', tenant=z.project, stored_bytes=1000).status, 200)
    z.call(503, 'POST', Q + '/messages', {'messages': [{'body': 'x' * 2000}]}, **signed)
    eq(z.keys.order('tenants', action='suspend', tenant=z.project).status, 200)
    z.call(403, 'POST', Q + '/messages', ONE_MESSAGE, **signed)


def quotas_are_503(z):
    z.call(503, 'POST', Q + '/messages', {'messages': [{'body': 'x' * 60000}] * 2})
    z.call(400, 'POST', '/v2/queues/new/messages', {'messages': [{'body': 'x' * 70000}]})
    that('new' not in z.names(), 'a refused post created its queue')
    z.post(1, 2, 3)
    first, _ = z.claim(1)
    z.claim(1)
    that('Release' in z.call(503, 'POST', Q + '/claims').json()['description'], 'the error says what to do')
    z.call(204, 'DELETE', first)
    eq(bodies(z.claim()[1]), [1, 3])


def a_rate_limit_is_503(z):
    eq(z.keys.order('tenants', action='set', tenant=z.project, requests=1).status, 200)
    until(lambda: (status := z.send('GET', Q).status) != 200 and not eq(status, 503), 'a refusal')


def run(report):
    arguments = ['--auth', 'keys', '--limits-requests', '0', '--limits-stored-bytes', '100KiB',
                 '--limits-idempotency-keys', '2', '--limits-max-body', '64KiB']
    with Node(arguments, zaqar=True) as node:
        node.keys = Keys(node)
        node.start()
        for function in (each_role_has_its_rights, strangers_are_refused, a_key_is_confined_to_its_patterns,
                         subscriptions_are_confined_to_the_patterns,
                         an_operator_names_the_project_and_cannot_share, a_presigned_url_follows_its_tenant,
                         quotas_are_503, a_rate_limit_is_503):
            report(function, Zaqar([node.zaqar]))
