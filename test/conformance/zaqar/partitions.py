"""Partitioned queues (proto/api/zaqar.md section 5)."""
from support.assertions import eq, that
from conformance.zaqar.zaqar_client import Zaqar, bodies, check, until

Q = Zaqar.queue
COUNT = 4


def fill(z):
    """Partitions the queue and stores the numbers 0 to 19, some in every partition. Returns their paths."""
    z.configure(partitions=COUNT)
    z.native(200, 'POST', 'q/~messages', {'messages': [{'id': f'm{n}', 'body': n} for n in range(20)]})
    spread = [one['visible'] for one in z.native(200, 'GET', 'q/~stats').json()['by_partition']]
    that(all(spread), f'a partition is empty: {spread}')
    return [f'{Q}/messages/m{n}' for n in range(20)]


def claim_all(z):
    """One claim for each partition."""
    claims = [z.claim(20) for _ in range(COUNT)]
    z.call(204, 'POST', Q + '/claims')
    return claims


@check
def partitions_store_and_pop_posts(z):
    z.create()
    z.configure(partitions=COUNT)
    paths = [path for n in range(0, 24, 3) for path in z.post(n, n + 1, n + 2)]
    eq([z.get(path)['body'] for path in paths[::3]], list(range(0, 24, 3)))
    eq((z.counts(), z.names()), ((24, 0, 24), ['q']))
    popped = []
    while len(popped) < 30 and (messages := z.pop()):
        popped += bodies(messages)
    eq(sorted(popped), list(range(24)))


@check
def partitions_are_listed_after_a_deleted_marker(z):
    z.configure(partitions=COUNT)
    z.native(200, 'POST', 'q/~messages', {'messages': [{'body': n, 'group': f'g{n}'} for n in range(45)]})
    spread = [one['visible'] for one in z.native(200, 'GET', 'q/~stats').json()['by_partition']]
    that(all(spread), f'a partition is empty: {spread}')
    eq(sorted(z.list_and_delete(lambda page: page[-1:])), list(range(45)))
    z.list_and_delete(lambda page: page)
    eq(z.counts(), (0, 0, 0))


@check
def partitions_are_listed_page_by_page(z):
    fill(z)
    seen, page = [], z.get(Q + '/messages?limit=3')
    while len(seen) < 30 and page['messages']:
        seen += bodies(page['messages'])
        page = z.get(page['links'][0]['href'])
    eq(sorted(seen), list(range(20)))
    seen = z.messages('limit=3')
    while len(seen) < 30 and (messages := z.messages(f'limit=3&marker={seen[-1]["id"]}')):
        seen += messages
    eq(sorted(bodies(seen)), list(range(20)))
    wanted = [17, 2, 9, 4, 11, 0]
    ids = 'ids=' + ','.join(f'm{n}' for n in wanted)
    eq(bodies(z.messages(ids)), wanted)
    z.call(204, 'DELETE', f'{Q}/messages?{ids}')
    eq(z.counts(), (14, 0, 14))


@check
def partitions_show_the_oldest_and_newest_message(z):
    z.configure(partitions=COUNT)
    for n in range(6):
        z.native(201, 'PUT', f'q/m{n}', b'1')
        stats = z.get(Q + '/stats')['messages']
        created = {m['id']: m['created'] for m in z.native(200, 'GET', 'q?detail=full').json()}
        eq([created[stats[end]['href'].rsplit('/', 1)[1]] for end in ('oldest', 'newest')],
           [min(created.values()), max(created.values())])


@check
def partitions_have_claims_of_their_own(z):
    fill(z)
    claims = claim_all(z)
    eq(sorted(n for _, messages in claims for n in bodies(messages)), list(range(20)))
    for ttl, (claim, messages) in enumerate(claims, 100):
        z.call(204, 'PATCH', claim, {'ttl': ttl})
        shown = z.get(claim)
        eq((shown['href'], shown['ttl'], [m['href'] for m in shown['messages']]), (claim, ttl, [m['href'] for m in messages]))
        eq(z.get(messages[0]['href'].partition('?')[0])['href'], messages[0]['href'])
    (first, held), (second, others) = claims[:2]
    path = others[0]['href'].partition('?')[0]
    z.call(403, 'DELETE', path)
    z.call(403, 'DELETE', f'{path}?claim_id={first.rsplit("/", 1)[1]}')
    z.call(404, 'GET', second[:-3] + ('A' if second[-3] != 'A' else 'B') + second[-2:])
    z.call(204, 'DELETE', first)
    z.call(404, 'GET', first)
    for message in others:
        z.call(204, 'DELETE', message['href'])
    eq(z.counts(), (len(held), 20 - len(held) - len(others), 20 - len(others)))


@check
def partitions_keep_older_claims_and_markers(z):
    z.post(1, 2, 3)
    claim, (message,) = z.claim(1)
    link = z.get(Q + '/messages?echo=true&limit=1')['links'][0]['href']
    z.configure(partitions=COUNT)
    eq((bodies(z.get(claim)['messages']), bodies(z.get(link)['messages'])), ([1], [3]))
    z.call(204, 'PATCH', claim, {})
    z.call(204, 'DELETE', message['href'])
    eq(z.counts(), (2, 0, 2))


@check
def partitions_send_dead_letters(z):
    z.create({'_dead_letter_queue': 'dead', '_max_claim_count': 1})
    fill(z)
    for claim, _ in claim_all(z):
        z.call(204, 'DELETE', claim)
    until(lambda: z.counts('/v2/queues/dead') == (20, 0, 20), 'all dead letters')


@check
def partitions_refuse_subscriptions_and_end_with_their_queue(z):
    fill(z)
    refusal = z.call(400, 'POST', Q + '/subscriptions', {'subscriber': 'queue:copy'}).json()
    that('partition' in refusal['description'], refusal)
    z.patch(200, ('add', 'colour', 'red'))
    z.call(204, 'POST', Q + '/purge', {'resource_types': ['messages']})
    eq(z.counts(), (0, 0, 0))
    fill(z)
    z.call(204, 'DELETE', Q)
    eq((z.counts(), z.names()), ((0, 0, 0), []))
    z.post(1)
    eq((bodies(z.pop()), z.native(200, 'GET', 'q/~stats').json()['partitions']), ([1], 1))
