"""Messages (proto/api/zaqar.md section 4)."""
import json

from support.assertions import eq, that
from conformance.zaqar.zaqar_client import Zaqar, bodies, check, until

Q = Zaqar.queue
M = Q + '/messages'


def ids(paths):
    return [path.rsplit('/', 1)[1] for path in paths]


@check
def a_post_creates_the_queue_and_keeps_any_body(z):
    values = [None, False, -2 ** 63, 1e300, '', 'é\n\U0001F600', '9' * 30, [[]], {'body': {'ttl': 1}}]
    response = z.call(201, 'POST', M, {'messages': [{'body': v, 'unknown': 1} for v in values], 'unknown': 1})
    paths = response.json()['resources']
    eq(response.headers['location'], M + '?ids=' + ','.join(ids(paths)))
    found = z.get(response.headers['location'])
    eq((set(found), bodies(found['messages']), z.names()), ({'messages'}, values, ['q']))
    message = z.get(paths[0])
    that(0 <= message.pop('age') < 600, 'age')
    eq(message, {'id': ids(paths)[0], 'href': paths[0], 'ttl': 3600, 'body': None})


@check
def a_wrong_post_stores_nothing(z):
    good = {'body': 1}
    for wrong in (1, {}, {'ttl': 60}, *({'body': 1, 'ttl': ttl} for ttl in (59, 1209601, '60', 60.0, None, True)),
                  {'body': 2 ** 63}, {'body': [-2 ** 63 - 1]}):
        z.call(400, 'POST', M, {'messages': [good, wrong]})
    for body in (None, [good], {}, {'messages': []}, {'messages': good}, {'messages': [good] * 501}, '{"messages": [',
                 b'{"messages": [{"body": "\xff"}]}', '{"messages": [{"body": ' + '[' * 5000 + ']' * 5000 + '}]}'):
        z.call(400, 'POST', M, body)
    eq(z.names(), [])


@check
def limits_of_a_post(z):
    def of_size(size):
        return json.dumps({'messages': [{'body': 'x' * (size - len('{"messages": [{"body": ""}]}'))}]})
    z.other_client().call(400, 'POST', M, of_size(262145))
    z.call(201, 'POST', M, of_size(262144))
    eq(len(z.post(*range(500))), 500)
    z.patch(200, ('add', '_max_messages_post_size', 100))
    for _ in z.ports:  # each node has cached the earlier limit
        z.call(400, 'POST', M, of_size(101))
    z.call(201, 'POST', M, of_size(100))
    z.patch(200, ('remove', '_max_messages_post_size'))
    z.call(201, 'POST', M, of_size(101))
    eq(z.counts(), (503, 0, 503))


@check
def the_ttl_comes_from_the_message_or_its_queue(z):
    z.create({'_default_message_ttl': 600})
    z.post(1)
    z.post(2, ttl=60)
    z.post(3, ttl=1209600)
    eq([m['ttl'] for m in z.messages()], [600, 60, 1209600])


@check
def a_delay_counts_only_in_a_queue_with_a_default_delay(z):
    z.post('at once', delay=10 ** 6)
    eq(bodies(z.pop()), ['at once'])
    slow = '/v2/queues/slow'
    z.create({'_default_message_delay': 900}, slow)
    for delay in (-1, 901, '5'):
        z.call(400, 'POST', slow + '/messages', {'messages': [{'body': 1, 'delay': delay}]})
    z.post('late', queue=slow)
    z.post('soon', queue=slow, delay=1)
    until(lambda: bodies(z.messages(queue=slow)) == ['soon'], 'the delay ends')
    eq(bodies(z.messages('echo=true&include_delayed=true', slow)), ['late', 'soon'])
    eq(bodies(z.claim(queue=slow)[1]), ['soon'])
    eq(bodies(z.messages('echo=true&include_claimed=true', slow)), ['soon'])
    eq(z.pop(queue=slow), [])


@check
def a_list_leaves_out_own_and_claimed_messages(z):
    eq(z.get(M), {'messages': [], 'links': []})
    z.post('claimed', 'mine')
    z.other_client().post('theirs')
    claim, _ = z.claim(1)
    eq(bodies(z.messages('')), ['theirs'])
    eq(bodies(z.get(M, Client_ID=z.client_id.replace('-', '').upper())['messages']), ['theirs'])
    eq(bodies(z.messages()), ['mine', 'theirs'])
    everything = z.messages('echo=true&include_claimed=true')
    eq([m['href'].partition('?')[2] for m in everything], ['claim_id=' + ids([claim])[0], '', ''])


@check
def pages_of_messages(z):
    paths = z.post(*range(12))
    eq(bodies(z.messages()), list(range(10)))
    first = z.get(M + '?limit=7&echo=true')
    link = first['links'][0]['href']
    that(link.startswith(M + '?limit=7&echo=true&include_delayed=true&marker='), link)
    eq(bodies(z.messages('echo=true&marker=' + ids(paths)[9])), [10, 11])
    z.call(204, 'DELETE', paths[6])
    second = z.get(link)
    eq(bodies(second['messages']), list(range(7, 12)))
    eq(z.get(second['links'][0]['href']), {'messages': [], 'links': []})
    for marker in ('unknown', '%00', 'x' * 300):
        eq(z.get(f'{M}?echo=true&marker={marker}'), {'messages': [], 'links': []}, marker)


@check
def a_list_continues_after_a_deleted_marker(z):
    z.post(*range(25))
    eq(z.list_and_delete(lambda page: page[-1:]), list(range(25)))
    eq(len(z.list_and_delete(lambda page: page)), 22)
    eq(z.counts(), (0, 0, 0))
    z.native(200, 'POST', 'q/~messages', {'messages': [{'id': f'm{n}', 'body': n} for n in range(25)]})
    eq(z.list_and_delete(lambda page: page), list(range(25)), 'named messages')


@check
def a_list_of_dead_letters_skips_none_after_a_deleted_marker(z):
    dead = '/v2/queues/dead'
    z.create({'_dead_letter_queue': 'dead', '_max_claim_count': 1})
    z.post(*range(25))
    first, second = z.claim(15)[0], z.claim(15)[0]
    for claim, count in ((second, 10), (first, 25)):  # they arrive in another order than that of their ids
        z.call(204, 'DELETE', claim)
        until(lambda: z.counts(dead)[2] == count, 'the dead letters')
    eq(set(z.list_and_delete(lambda page: page[-1:], dead)), set(range(25)))


@check
def a_page_ends_after_10000_messages_that_are_left_out(z):
    for _ in range(21):
        z.post(*[0] * 500)
    z.other_client().post('theirs')
    page = z.get(M)
    eq(page['messages'], [])
    eq(bodies(z.get(page['links'][0]['href'])['messages']), ['theirs'])


@check
def messages_by_id(z):
    for path in (M + '?ids=a', M + '/a', M + '/' + 'x' * 300, M + '?ids=%00'):
        z.call(404, 'GET', path)
    a, b, c = ids(z.post('a', 'b', 'c'))
    z.claim(1)
    eq(bodies(z.messages(f'ids={a},missing,{c},{a}')), ['a', 'c'])
    eq(bodies(z.messages(f'ids={b}&ids={a}')), ['b', 'a'])
    eq(z.get(f'{M}/{a}')['body'], 'a')
    z.call(400, 'GET', M + '?ids=' + ','.join(map(str, range(21))))


@check
def the_table_of_deleting_one_message(z):
    first, second, free = z.post(1, 2, 3)
    mine, other, released = ids(z.claim(1)[0] for _ in range(3))
    z.call(204, 'DELETE', f'{Q}/claims/{released}')
    z.call(403, 'DELETE', first)
    for status, path, claim in ((400, free, mine), (400, free, released), (403, second, mine), (400, second, released),
                                (400, second, 'malformed'), (400, second, '0' * 16), (204, M + '/missing', mine)):
        z.call(status, 'DELETE', f'{path}?claim_id={claim}')
    eq(z.counts(), (1, 2, 3))
    for path in (f'{first}?claim_id={mine}', f'{second}?claim={other}', free) * 2:
        z.call(204, 'DELETE', path)
    eq(z.counts(), (0, 0, 0))


@check
def deleting_by_ids_ignores_claims(z):
    a, b, _ = ids(z.post(1, 2, 3))
    z.claim(1)
    for query in ('', f'ids={a}&pop=1', 'pop=0', 'pop=21', 'pop=x', 'ids=' + ','.join([a] * 21)):
        z.call(400, 'DELETE', f'{M}?{query}')
    z.call(204, 'DELETE', f'{M}?ids={a},missing,{b}')
    eq((z.counts(), bodies(z.messages())), ((1, 0, 1), [3]))


@check
def pop(z):
    eq((z.pop(), z.names()), ([], []))
    paths = z.post(1, 2, 3, 4, ttl=300)
    z.claim(1)
    popped = z.pop(2)
    eq(bodies(popped), [2, 3])
    del popped[0]['age']
    eq(popped[0], {'id': ids(paths)[1], 'ttl': 300, 'body': 2, 'claim_id': None, 'claim_count': 0})
    eq(z.counts(), (1, 1, 2))
