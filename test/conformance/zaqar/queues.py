"""Queues and their metadata (proto/api/zaqar.md section 3)."""
import concurrent.futures
import json
import re

from support.assertions import eq, that
from conformance.zaqar.zaqar_client import DEFAULTS, PATCH_TYPE, Zaqar, check

Q = Zaqar.queue
WRONG_METADATA = [
    ('_max_messages_post_size', 0), ('_max_messages_post_size', 262145), ('_default_message_ttl', 59),
    ('_default_message_ttl', 1209601), ('_default_message_ttl', 60.5), ('_default_message_ttl', 'long'),
    ('_default_message_delay', -1), ('_default_message_delay', 901), ('_dead_letter_queue', 5),
    ('_dead_letter_queue', 'a b'), ('_dead_letter_queue_messages_ttl', 59), ('_max_claim_count', 1001),
    ('_max_claim_count', True), ('_enable_encrypt_messages', True), ('_flavor', 'gold'), ('_retry_policy', []),
    ('_retry_policy', {'minimum_delay': 'x'}), ('_retry_policy', {'minimum_delay': 25}),
    ('_retry_policy', {'retry_backoff_function': 'random'}), ('_retry_policy', {'ignore_subscription_override': 1})]


@check
def a_queue_is_created_once(z):
    eq((z.get(Q), z.names()), (DEFAULTS, []))
    metadata = {'colour': 'grün', '_own': [1, {'a': None}], '_default_message_ttl': 60, '_default_message_delay': 900,
                '_max_messages_post_size': 1, '_max_claim_count': 3, '_retry_policy': {'maximum_delay': 60}}
    for status, body in ((201, metadata), (204, {'colour': 'red'})):
        response = z.call(status, 'PUT', Q, body)
        eq((response.headers['location'], response.body), (Q, b''))
    z.call(400, 'PUT', Q, {'_default_message_ttl': 1})
    eq((z.get(Q), z.names()), ({**DEFAULTS, **metadata}, ['q']))


@check
def wrong_metadata_create_nothing(z):
    for key, value in WRONG_METADATA + [('_default_message_ttl', '60')]:
        z.refused('Invalid API request', 'PUT', Q, {key: value})
    for body in ('[]', '{', '{} x', '"text"', '{"n": 9223372036854775808}', b'{"a": "\xff"}'):
        z.refused('Invalid request body', 'PUT', Q, body)
    z.call(400, 'PUT', Q, {'_dead_letter_queue': 'q', '_max_claim_count': 1})
    z.other_client().call(400, 'PUT', Q, {'a': 'x' * 65528})
    eq(z.names(), [])


@check
def metadata_of_the_largest_size(z):
    z.create({'a': 'x' * 65527})
    z.patch(400, ('add', 'b', 1))
    z.post(1)
    eq(z.get(Q), {**DEFAULTS, 'a': 'x' * 65527})


@check
def a_patch_runs_in_order_or_not_at_all(z):
    z.patch(404, ('add', 'a', 1))
    z.create({'a': 1, 'b': 2, '_default_message_ttl': 100})
    expected = {**DEFAULTS, 'a': None, 'x/~y': [3], '_default_message_delay': 5}
    eq(z.patch(200, ('replace', 'a', None), ('remove', 'b'), ('add', 'x~1~0y', 2), ('replace', 'x~1~0y', [3]),
               ('remove', '_default_message_ttl'), ('remove', '_max_claim_count'), ('replace', '_default_message_delay', 5)),
       expected)
    z.patch(409, ('add', 'c', 1), ('replace', 'missing', 1))
    z.patch(409, ('remove', 'a'), ('remove', 'a'))
    for key, value in WRONG_METADATA:
        z.patch(400, ('add', 'c', 1), ('add', key, value))
    eq(z.get(Q), expected)


@check
def a_malformed_patch(z):
    z.create()
    z.call(415, 'PATCH', Q, [])
    good = {'op': 'add', 'path': '/metadata/a', 'value': 1}
    paths = ('metadata/a', '/metadata', '/metadata/', '/metadata/a/b', '/metadata/a/', '//a', '/metadata/a~2', '/other/a', 5)
    for document in [good, [1], [{**good, 'op': 'move'}], *([{**good, 'path': path}] for path in paths),
                     *([{k: v for k, v in good.items() if k != missing}] for missing in good)]:
        z.call(400, 'PATCH', Q, json.dumps(document), Content_Type=PATCH_TYPE)
    for body in ('', '[', '[{},]'):
        z.call(400, 'PATCH', Q, body, Content_Type=PATCH_TYPE)
    eq(z.get(Q), DEFAULTS)


@check
def horizon_sends_reserved_values_as_strings(z):
    z.create()
    eq(z.patch(200, ('replace', '_default_message_ttl', '120'), ('replace', '_enable_encrypt_messages', 'false'),
               ('replace', '_dead_letter_queue', '7'), ('add', 'own', '7')),
       {**DEFAULTS, '_default_message_ttl': 120, '_dead_letter_queue': '7', 'own': '7'})


@check
def concurrent_patches_lose_nothing(z):
    z.create()
    clients = [z.other_client() for _ in range(4)]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda n: clients[n].patch(200, ('add', f'k{n}', n)), range(4)))
    eq(z.get(Q), {**DEFAULTS, **{f'k{n}': n for n in range(4)}})


@check
def queues_are_listed_in_pages(z):
    eq(z.get('/v2/queues?with_count=true'), {'queues': [], 'links': []})
    names = [f'n{n:02}' for n in range(12)]
    for name in ['a.fifo', *reversed(names)]:
        z.create(queue='/v2/queues/' + name)
    first = z.get('/v2/queues?with_count=true')
    eq(first, {'queues': [{'name': n, 'href': '/v2/queues/' + n} for n in names[:10]], 'count': 12,
               'links': [{'rel': 'next', 'href': '/v2/queues?with_count=true&marker=n09'}]})
    second = z.get(first['links'][0]['href'])
    eq([q['name'] for q in second['queues']], names[10:])
    eq(z.get(second['links'][0]['href']), {'queues': [], 'links': [], 'count': 12})
    eq(z.names('marker=n04x&limit=2'), ['n05', 'n06'])
    eq(z.names('marker=' + 'm' * 1000 + '&limit=1'), ['n00'])


@check
def queues_are_filtered(z):
    for name, metadata in {'ant': {'legs': 6, 'colour': 'red'}, 'bee': {'legs': 6}, 'cat': {'legs': '6', 'colour': 'red'}}.items():
        z.create(metadata, '/v2/queues/' + name)
    for query, names in {'name=t': ['ant', 'cat'], 'legs=6': ['ant', 'bee'], 'colour=red': ['ant', 'cat'],
                         'colour=red&legs=6': ['ant'], 'colour=red&limit=1&marker=ant': ['cat'], 'wings=2': []}.items():
        eq(z.names(query), names, query)
    page = z.get('/v2/queues?detailed=true&name=bee&with_count=true')
    eq((page['queues'][0]['metadata'], page['count']), ({**DEFAULTS, 'legs': 6}, 3))


@check
def stats(z):
    eq(z.get(Q + '/stats'), {'messages': {'claimed': 0, 'free': 0, 'total': 0}})
    z.create({'_default_message_delay': 900})
    oldest, _ = z.post(1, 2, delay=0)
    newest, = z.post(3)
    z.claim(1)
    shown = z.get(Q + '/stats')['messages']
    eq(z.counts(), (2, 1, 3))
    for end, path in (('oldest', oldest), ('newest', newest)):
        eq((set(shown[end]), shown[end]['href']), ({'age', 'created', 'href'}, path))
        that(re.fullmatch(r'\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ', shown[end]['created']), shown)


@check
def purge(z):
    z.call(204, 'POST', Q + '/purge')
    z.create({'a': 1})
    z.post(1)
    for body in ({}, [], {'resource_types': 'messages'}, {'resource_types': ['messages', 'claims']}):
        z.call(400, 'POST', Q + '/purge', body)
    z.call(204, 'POST', Q + '/purge', {'resource_types': ['subscriptions']})
    eq(z.counts(), (1, 0, 1))
    for body in (None, {'resource_types': ['messages']}):
        z.post(2)
        z.call(204, 'POST', Q + '/purge', body)
        eq((z.counts(), z.get(Q)['a']), ((0, 0, 0), 1))


@check
def a_deleted_queue_leaves_nothing(z):
    z.create({'a': 1, '_default_message_ttl': 100})
    for n in range(3):
        z.post(n)
    claim, _ = z.claim(1)
    for _ in range(2):
        z.call(204, 'DELETE', Q)
    eq((z.names(), z.get(Q), z.counts()), ([], DEFAULTS, (0, 0, 0)))
    z.post('new')
    eq([(m['body'], m['ttl']) for m in z.pop()], [('new', 3600)])
    eq(z.names(), ['q'])
    z.call(404, 'GET', claim)
