"""Subscriptions (proto/api/zaqar.md section 7). Every URL is that of the check's own receiver."""
import json

from support.assertions import eq, that
from support.webhook_receiver import Receiver
from conformance.zaqar.zaqar_client import Zaqar, bodies, check, until

Q = Zaqar.queue
ALL = Q + '/subscriptions'


def ids(z, query=''):
    return [one['id'] for one in z.get(f'{ALL}?{query}')['subscriptions']]


def id_in(path):
    return path.rsplit('/', 1)[1]


def copies(z, name, count):
    return until(lambda: len(found := bodies(z.messages(queue='/v2/queues/' + name))) >= count and found, 'the copies')


@check
def a_subscription_is_created_changed_and_deleted(z):
    eq(z.get(ALL), {'subscriptions': [], 'links': []})
    path = z.subscribe('queue:a', options={'colour': ['grün']})
    shown = z.get(path)
    eq(shown, {'id': id_in(path), 'source': 'q', 'subscriber': 'queue:a', 'ttl': 3600, 'age': shown['age'],
               'options': {'colour': ['grün']}, 'confirmed': False})
    z.call(204, 'PUT', Q)
    eq((z.names(), z.get('/v2/queues?with_count=true')['count']), (['q'], 1))
    for body, expected in (({'ttl': 900}, ('queue:a', 900, {'colour': ['grün']})),
                           ({'subscriber': 'queue:b', 'ttl': None, 'options': None}, ('queue:b', 900, {'colour': ['grün']})),
                           ({'options': {}, 'ttl': 2 ** 36}, ('queue:b', 315360000, {}))):
        eq(z.call(204, 'PATCH', path, body).headers['location'], path)
        eq(tuple(z.get(path)[name] for name in ('subscriber', 'ttl', 'options')), expected)
    z.call(409, 'PATCH', z.subscribe('queue:c'), {'subscriber': 'queue:b'})
    Zaqar(z.ports).call(404, 'GET', path)
    z.call(204, 'DELETE', path)
    for gone in (path, ALL + '/nonsense'):
        for status, method, end, body in ((404, 'GET', '', None), (404, 'PATCH', '', {'ttl': 60}), (204, 'DELETE', '', None),
                                          (404, 'PATCH', '', {'options': {}}), (404, 'PUT', '/confirm', {'confirmed': True})):
            z.call(status, method, gone + end, body)


@check
def a_repeated_subscription_is_201_until_it_is_confirmed(z):
    path = z.subscribe('queue:a')
    eq(z.subscribe('queue:a'), path)
    eq(z.call(204, 'PUT', path + '/confirm', {'confirmed': True}).headers['location'], path + '/confirm')
    eq(z.get(path)['confirmed'], True)
    z.call(409, 'POST', ALL, {'subscriber': 'queue:a'})
    z.call(204, 'PUT', path + '/confirm', {'confirmed': False})
    eq(z.subscribe('queue:a'), path)
    for body in ({}, {'confirmed': 'true'}):
        that('should be boolean' in z.call(400, 'PUT', ALL + '/none/confirm', body).json()['description'], body)


@check
def subscriptions_are_listed_in_pages_and_limited(z):
    created = [id_in(z.subscribe(f'queue:copy{n}')) for n in range(64)]
    that('64' in z.call(400, 'POST', ALL, {'subscriber': 'queue:more'}).json()['description'], 'the limit is named')
    found, page = [], z.get(ALL + '?limit=20')
    while page['links']:
        found += [one['id'] for one in page['subscriptions']]
        page = z.get(page['links'][0]['href'])
    eq((found, sorted(found), ids(z, 'marker=' + created[3])), (created, created, created[4:14]))
    that('800' in z.call(400, 'POST', Q + '/messages', {'messages': [{'body': 1}] * 13}).json()['description'], 'limit')


@check
def bad_subscriptions_are_400(z):
    with Receiver() as receiver:
        url = receiver.url('/')
        for phrase, body in (
                ('Missing parameter', None), ('Missing parameter', {'ttl': 60}), ('could not be parsed', b'{"a": '),
                ('must be a dict', []), ('must be supported in the list', {'subscriber': 'trust+' + url}),
                ('must be supported in the list', {'subscriber': 5}), ('mail_url', {'subscriber': 'mailto:a@localhost'}),
                ('name of a queue', {'subscriber': 'queue:a b'}), ('must differ', {'subscriber': 'queue:q'}),
                ('must be a dict', {'subscriber': url, 'options': []}), ('must be an integer', {'subscriber': url, 'ttl': 'x'}),
                ('at least 60', {'subscriber': url, 'ttl': 59}), ('post_data', {'subscriber': url, 'options': {'post_data': 1}}),
                ('post_headers', {'subscriber': url, 'options': {'post_headers': {'a': 1}}}),
                ('header', {'subscriber': url, 'options': {'post_headers': {'a': 'b\r\nc: d'}}}),
                ('maximum_delay', {'subscriber': url, 'options': {'_retry_policy': {'maximum_delay': 6}}})):
            description = z.call(400, 'POST', ALL, body).json()['description']
            that(phrase in description, f'{body}: {description}')
        eq((z.names(), ids(z)), ([], []))
        path = z.subscribe('queue:a')
        for body in (None, [], {'ttl': 1}, {'subscriber': url}):
            z.call(400, 'PATCH', path, body)


@check
def purge_and_delete_remove_subscriptions(z):
    for method, end, body, left in (('POST', '/purge', {'resource_types': ['messages']}, 1), ('POST', '/purge', None, 0),
                                    ('POST', '/purge', {'resource_types': ['subscriptions']}, 0), ('DELETE', '', None, 0)):
        z.subscribe('queue:a')
        z.call(204, method, Q + end, body)
        eq(len(ids(z)), left, f'{method} {body}')
    eq(z.names(), [])


@check
def a_queue_gets_the_messages_of_both_apis(z):
    z.subscribe('queue:a')
    z.native(201, 'POST', 'q/~subscriptions', {'queue': 'b'})
    z.post({'n': 1}, 2)
    z.native(201, 'PUT', 'q/m', b'3')
    for name in ('a', 'b', 'q'):
        eq(copies(z, name, 3), [{'n': 1}, 2, 3], name)
    eq([(one['subscriber'], one['ttl']) for one in z.get(ALL)['subscriptions']], [('queue:a', 3600), ('queue:b', 315360000)])


@check
def a_url_gets_notifications(z):
    with Receiver() as receiver:
        options = {'post_headers': {'X-Shop': 'eu'}, 'post_data': '{"wrapped": "$zaqar_message$"}'}
        z.subscribe(receiver.url('/plain'))
        eq(z.get(z.subscribe(receiver.url('/wrapped'), options=options))['options'], options)
        z.post({'n': 1})
        plain, wrapped = receiver.wait(1, '/plain')[0], receiver.wait(1, '/wrapped')[0]
        for notification in (json.loads(plain.body), json.loads(wrapped.body)['wrapped']):
            eq(notification, {'body': {'n': 1}, 'ttl': notification['ttl'], 'queue_name': 'q', 'Message_Type': 'Notification'})
        eq((plain.headers['content-type'], wrapped.headers['x-shop']), ('application/json', 'eu'))
        that(plain.headers['webhook-signature'].startswith('v1,'), plain.headers)
        z.call(204, 'DELETE', Q)


@check
def a_presigned_url_reaches_no_other_queue(z):
    path = z.subscribe('queue:secret')
    signed = z.share(paths=['subscriptions'], methods=['GET', 'POST', 'PATCH'])
    eq(z.get(path, **signed)['subscriber'], 'queue:~hidden')
    z.call(403, 'POST', ALL, {'subscriber': 'queue:a'}, **signed)
    z.call(403, 'PATCH', path, {'subscriber': 'queue:a'}, **signed)
    z.call(204, 'PATCH', path, {'ttl': 60}, **signed)


@check
def a_presigned_url_gets_no_stored_credential(z):
    with Receiver() as receiver:
        headers = {'Authorization': 'Bearer private'}
        path = z.subscribe(receiver.url('/own'), options={'post_headers': headers, 'post_data': 'private'})
        native = z.native(201, 'POST', 'q/~subscriptions', {'url': receiver.url('/private'), 'headers': headers}).json()['id']
        signed = z.share(paths=['subscriptions'], methods=['GET', 'POST', 'PATCH', 'PUT', 'DELETE'])
        eq([(one['id'], one['options']) for one in z.get(ALL, **signed)['subscriptions']], [(id_in(path), {})])
        z.call(403, 'PATCH', path, {'subscriber': receiver.url('/other')}, **signed)
        for status, method, end, body in ((404, 'GET', '', None), (404, 'PATCH', '', {'ttl': 60}), (204, 'DELETE', '', None),
                                          (404, 'PATCH', '', {'options': {}}), (404, 'PUT', '/confirm', {'confirmed': True})):
            z.call(status, method, f'{ALL}/{native}{end}', body, **signed)
        z.call(204, 'DELETE', path, **signed)
        added = z.call(201, 'POST', ALL, {'subscriber': receiver.url('/new')}, **signed).json()['subscription_id']
        eq(ids(z), [native, added])
        z.call(204, 'DELETE', Q)
