"""Claims and dead letters (proto/api/zaqar.md section 5). Expiry takes a minute at least, so
test/cluster/queue/named_claims_test.cpp checks it."""
import concurrent.futures

from support.assertions import eq, that
from conformance.zaqar.zaqar_client import Zaqar, bodies, check, until

Q = Zaqar.queue
C = Q + '/claims'


@check
def a_claim_of_nothing(z):
    response = z.call(204, 'POST', C)
    eq(('location' in response.headers, z.names()), (False, []))
    for claim in ('x', 'f' * 16):
        z.call(404, 'GET', f'{C}/{claim}')
        z.call(404, 'PATCH', f'{C}/{claim}', {})
        z.call(204, 'DELETE', f'{C}/{claim}')


@check
def a_claim_takes_the_oldest_messages(z):
    paths = z.post(*range(13))
    response = z.call(201, 'POST', C)
    claim, messages = response.headers['location'], response.json()['messages']
    eq((set(response.json()), bodies(messages)), ({'messages'}, list(range(10))))
    eq([m['href'] for m in messages], [f'{path}?claim_id={claim.rsplit("/", 1)[1]}' for path in paths[:10]])
    shown = z.get(claim)
    eq((set(shown), shown['href'], shown['ttl']), ({'href', 'ttl', 'age', 'messages'}, claim, 300))
    eq([m['href'] for m in shown['messages']], [m['href'] for m in messages])
    eq(bodies(z.call(201, 'POST', C + '?limit=2', {'limit': 1, 'ttl': 43200}).json()['messages']), [10, 11])


@check
def wrong_terms_claim_nothing(z):
    z.post(1)
    for body in ([], '{', *({name: value} for name in ('ttl', 'grace') for value in (59, 43201, None, '60', 60.5))):
        z.call(400, 'POST', C, body)
    eq(z.counts(), (1, 0, 1))


@check
def a_claim_is_renewed(z):
    z.post(1)
    claim, _ = z.claim(ttl=100)
    for body in (None, [], {'ttl': 59}, {'ttl': 43201}, {'grace': 'x'}):
        z.call(400, 'PATCH', claim, body)
    eq(z.get(claim)['ttl'], 100)
    for body, ttl in (({'ttl': 900, 'grace': 0, 'id': 'x'}, 900), ({}, 300), ({'ttl': 61, 'grace': 10 ** 12}, 61)):
        z.call(204, 'PATCH', claim, body)
        shown = z.get(claim)
        eq((shown['ttl'], bodies(shown['messages'])), (ttl, [1]))


@check
def messages_outlive_their_claim(z):
    z.post('short', ttl=60)
    z.post('long', ttl=5000)
    claim, (short, long) = z.claim(ttl=1000, grace=100)
    eq((short['ttl'] - short['age'], long['ttl']), (1100, 5000))
    z.call(204, 'PATCH', claim, {'ttl': 6000, 'grace': 70})
    shown = z.get(claim)
    for message in shown['messages']:
        that(abs(message['ttl'] - message['age'] + shown['age'] - 6070) <= 1, shown)


@check
def a_released_claim_restores_the_order(z):
    z.post(1, 2, 3, 4)
    claim, messages = z.claim(3)
    z.call(204, 'DELETE', messages[1]['href'])
    for _ in range(2):
        z.call(204, 'DELETE', claim)
    z.call(404, 'GET', claim)
    z.call(404, 'PATCH', claim, {})
    eq([(m['body'], m['claim_count']) for m in z.pop()], [(1, 1), (3, 1), (4, 0)])


@check
def a_claim_outlives_its_last_message(z):
    z.post(1)
    claim, (message,) = z.claim()
    z.call(204, 'DELETE', message['href'])
    z.call(204, 'PATCH', claim, {'ttl': 600})
    shown = z.get(claim)
    eq((shown['ttl'], shown['messages']), (600, []))


@check
def concurrent_claims_share_no_message(z):
    z.post(*range(60))
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        claimed = pool.map(lambda client: bodies(client.claim(ttl=3000)[1]), [z.other_client() for _ in range(6)])
        eq(sorted(sum(claimed, [])), list(range(60)))


@check
def dead_letters(z):
    z.create({'_dead_letter_queue': 'dead', '_max_claim_count': 2, '_dead_letter_queue_messages_ttl': 777})
    z.post('poison')
    for _ in range(2):
        z.call(204, 'DELETE', z.claim()[0])
    z.call(204, 'POST', C)
    dead = until(lambda: z.messages(queue='/v2/queues/dead'), 'the dead letter')
    eq([(m['body'], m['ttl']) for m in dead], [('poison', 777)])
    eq(z.names(), ['dead', 'q'])
    z.patch(400, ('add', '_dead_letter_queue', 'q'), ('add', '_max_claim_count', 1), queue='/v2/queues/dead')
    eq(z.patch(200, ('add', 'a', 1), queue='/v2/queues/dead')['a'], 1)


@check
def dead_letters_are_claimed_and_deleted_in_a_queue_without_settings(z):
    dead = '/v2/queues/dead'
    z.create({'_dead_letter_queue': 'dead', '_max_claim_count': 1})
    z.post(1, 2, 3)
    z.call(204, 'DELETE', z.claim()[0])
    until(lambda: z.counts(dead) == (3, 0, 3), 'the dead letters')
    claim, (first, *others) = z.claim(queue=dead)
    z.call(204, 'DELETE', first['href'])
    z.call(204, 'DELETE', dead + '/messages?ids=' + ','.join(m['id'] for m in others))
    eq((z.counts(dead), z.get(claim)['messages']), ((0, 0, 0), []))
    z.call(204, 'PATCH', claim, {})


@check
def a_patch_keeps_what_the_metadata_do_not_show_of_a_rule(z):
    z.configure(dead_letter={'queue': 'dead', 'max_claims': 4, 'expired': True})
    z.patch(200, ('replace', '_max_claim_count', 5))
    eq(z.native(200, 'GET', 'q/~settings').json()['dead_letter'], {'queue': 'dead', 'max_claims': 5, 'expired': True})


@check
def writing_back_the_defaults_does_not_change_the_ttl_of_dead_letters(z):
    dead = '/v2/queues/dead'
    z.create({'_dead_letter_queue': 'dead', '_max_claim_count': 1, '_dead_letter_queue_messages_ttl': 86400})
    z.create(queue=dead)
    z.patch(200, *(('replace', key, value) for key, value in z.get(dead).items()), queue=dead)
    z.post(1)
    z.call(204, 'DELETE', z.claim()[0])
    eq(until(lambda: z.messages(queue=dead), 'the dead letter')[0]['ttl'], 86400)


@check
def half_of_a_dead_letter_rule_moves_nothing(z):
    z.create({'_dead_letter_queue': 'dead', '_max_claim_count': 1})
    eq(z.patch(200, ('remove', '_dead_letter_queue'))['_max_claim_count'], 1)
    z.post(1)
    for _ in range(2):
        z.call(204, 'DELETE', z.claim()[0])
    z.patch(200, ('add', '_dead_letter_queue', 'dead'))
    eq(z.native(200, 'GET', 'q/~settings').json()['dead_letter']['max_claims'], 1)
