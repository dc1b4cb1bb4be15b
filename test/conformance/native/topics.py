"""Topics and filters (native.md section 12.3; check 73)."""
from support.assertions import eq, that
from conformance.native.harness import JSON, check, want
from conformance.native.subscriptions import arrived, change, messages, refused, subscribe


def make_topic(t, queue=None):
    want(t.call('PATCH', (queue or t.q) + '/~settings', {'topic': True}), 200)


def publish(t, *entries):
    answer = want(t.batch(list(entries)), 200).json()
    eq(answer['failed'], 0)
    return [result['id'] for result in answer['results']]


def bodies(t, queue, count):
    return [message['body'] for message in arrived(t, queue, count)]


def totals(t):
    return want(t.get(t.q + '/~stats'), 200).json()['topic']


@check('a topic stores nothing, and copies each message to the filters that match')
def routing(t):
    make_topic(t)
    publish(t, {'body': 'before any subscription'})
    subscribe(t, queue='all')
    red, _ = subscribe(t, queue='red', filter={'colour': ['red']})
    subscribe(t, queue='large', filter='{"n": [{"numeric": [">", 9]}]}', filter_scope='body')
    eq((red['filter'], red['filter_scope']), ({'colour': ['red']}, 'attributes'))
    ids = publish(t, {'body': 'a', 'meta': {'colour': 'red'}}, {'body': '{"n": 1}', 'meta': {'colour': 'blue'}})
    want(t.post(t.q + '/~raw', b'{"n": 10}'), 201)
    t.put(t.q + '/named', b'{"n": 11}', headers={'Burrow-Meta-Colour': 'red'})
    eq(bodies(t, 'all', 4), ['a', '{"n": 1}', '{"n": 10}', '{"n": 11}'])
    eq(bodies(t, 'red', 2), ['a', '{"n": 11}'])
    eq(bodies(t, 'large', 2), ['{"n": 10}', '{"n": 11}'])
    origin = messages(t, 'red')[0]['topic']
    eq((origin['name'], origin['subscription'], origin['id'], origin['envelope']), ('q', red['id'], ids[0], False))
    eq(messages(t, 'q'), [])
    eq(totals(t), {'published': 5, 'filtered': 4, 'dropped': 0})


@check('a key of a filter finds metadata, whose names are in lower case')
def case_of_names(t):
    make_topic(t)
    subscribe(t, queue='typed', filter={'Event-Type': ['Paid', '']})
    subscribe(t, queue='untyped', filter={'Event-Type': [{'exists': False}]})
    for name, value in ('Event-Type', 'Paid'), ('Event-Type', 'paid'), ('Other', 'x'):
        want(t.post(t.q + '/~raw', value.encode(), headers={'Burrow-Meta-' + name: value}), 201)
    publish(t, {'body': 'empty', 'meta': {'event-type': ''}})
    eq((bodies(t, 'typed', 2), bodies(t, 'untyped', 1)), (['Paid', 'empty'], ['x']))
    eq(totals(t)['filtered'], 5)


@check('a copy keeps its priority, and a delay that is longer than any ttl')
def attributes(t):
    make_topic(t)
    targets = [f'target{n}' for n in range(4)]  # on several shards
    for target in targets:
        want(t.call('PATCH', f'{t.a}/{target}/~settings', {'default_ttl': 86400}), 200)
        subscribe(t, queue=target)
    publish(t, {'body': 'late', 'hide': 30 * 86400}, {'body': 'urgent', 'priority': 2})
    for target in targets:
        late, urgent = arrived(t, target, 2)
        eq(urgent['priority'], 2)
        that(late['ttl'] > late['hide'] > 29 * 86400, late)


@check('a changed filter applies to the next insert')
def changes(t):
    make_topic(t)
    _, path = subscribe(t, queue='chosen')
    for n in range(10):
        change(t, path, filter={'n': [str(n)]})
        publish(t, *({'body': f'{n}:{m}', 'meta': {'n': str(m)}} for m in (n - 1, n)))
    eq(change(t, path, filter={})['filter'], None)
    publish(t, {'body': 'last'})
    eq(bodies(t, 'chosen', 11), [f'{n}:{n}' for n in range(10)] + ['last'])
    want(t.call('PATCH', t.q + '/~settings', {'topic': False}), 200)
    publish(t, {'body': 'kept'})
    eq(bodies(t, 'q', 1), ['kept'])


@check('a retry is not copied again, even after the filters have changed')
def retries(t):
    make_topic(t)
    subscribe(t, queue='first')
    request = (t.q + '/~messages', {'messages': [{'body': 'once'}]}, {**JSON, 'Idempotency-Key': 'k'})
    first = want(t.post(*request), 200).json()
    subscribe(t, queue='second')
    eq(want(t.post(*request), 200).json()['results'][0]['id'], first['results'][0]['id'])
    publish(t, {'body': 'end'})
    eq((bodies(t, 'first', 2), bodies(t, 'second', 1)), (['once', 'end'], ['end']))


@check('what a topic cannot do is refused with the reason')
def refusals(t):
    path, settings, other = t.q + '/~subscriptions', t.q + '/~settings', t.a + '/other'
    answer = want(t.post(path, {'queue': 'a', 'filter': {'a': [1]}}), 400, 'invalid-parameter')
    that('topic' in answer.json()['detail'], answer.body)
    t.put(t.q + '/m', b'x')
    want(t.call('PATCH', settings, {'topic': True}), 400, 'invalid-settings')
    want(t.delete(t.q + '/m'), 204)
    make_topic(t)
    for name, value, word in (('partitions', 2, 'partitions'), ('rate', 5, 'rate'), ('retry_delay', 5, 'retry_delay'),
                              ('dead_letter', {'queue': 'dead', 'max_claims': 1}, 'dead-letter')):
        answer = want(t.call('PATCH', settings, {name: value}), 400, 'invalid-settings')
        that(word in answer.json()['detail'], answer.body)
    skipping = {'every': 3600, 'overlap': 'skip', 'message': {'body': 'x'}}
    want(t.call('PUT', t.q + '/~schedules/s', skipping), 400, 'invalid-parameter')
    for query in ('hide=30', 'hide=30&wait=20'):
        want(t.post(f'{t.q}?{query}'), 400, 'invalid-parameter')
    answer = want(t.post(t.q + '/~settle?take=true&hide=30', {'messages': []}), 200)
    that('topic' in answer.json()['take_error']['problem']['detail'], answer.body)
    want(t.post(t.q + '/~raw?copies=false', b'x'), 400, 'invalid-parameter')
    for policy in ({'a': []}, {'a': [{'regex': 'x'}]}, {'a': {'b': [1]}}, {'a': list(range(151))}, '{', [1]):
        refused(t, 'POST', path, {'queue': 'a', 'filter': policy}, 'filter')
    refused(t, 'POST', path, {'queue': 'a', 'filter_scope': 'meta'}, 'filter_scope')
    refused(t, 'POST', path, {'queue': 'a', 'envelope': True}, 'envelope')
    _, nested = subscribe(t, queue='a', filter={'a': {'b': [1]}}, filter_scope='body')
    refused(t, 'PATCH', nested, {'filter_scope': 'attributes'}, 'filter')
    for method, body in (('PATCH', {'topic': False}), ('PUT', {}), ('DELETE', None)):
        want(t.call(method, settings, body), 400, 'invalid-settings')
    t.put(other + '/m', b'x')
    want(t.post(other + '/~subscriptions', {'queue': 'q'}), 400, 'invalid-parameter')
    want(t.post(other + '/~redrive', {'to': 'q'}), 400, 'invalid-parameter')
    want(t.call('PATCH', other + '/~settings', {'dead_letter': {'queue': 'q', 'max_claims': 1}}), 400)
    want(t.delete(settings + '?purge=true'), 204)
    eq(want(t.get(path), 200).json(), [])


@check('too much work for the filters is refused, and names the subscription')
def budget(t):
    make_topic(t)
    costly, _ = subscribe(t, queue='a', filter={'a': [str(n) for n in range(150)]}, filter_scope='body')
    answer = want(t.post(t.q + '/~raw', b'{"a": [' + b'[["y"]],' * 32000 + b'1]}'), 400, 'invalid-parameter')
    that(costly['id'] in answer.json()['detail'], answer.body)
    eq(totals(t)['published'], 0)
