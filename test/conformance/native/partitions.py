"""Partitioned queues: settings, inserts, takes and receipts (native.md section 11.5; checks 67 to 70)."""
import random

from support.assertions import eq, that
from support.matrix import Node
from support.pipelined import request
from conformance.native.harness import Case, check, flipped, want
from conformance.native.pipelining import essence, pipeline, random_request

COUNT = 4
PATIENCE = 30


def change(t, queue=None, **settings):
    return t.call('PATCH', (queue or t.q) + '/~settings', settings)


def partition(t, queue=None, **settings):
    return want(change(t, queue, partitions=COUNT, **settings), 200)


def stats(t, queue=None):
    return want(t.get((queue or t.q) + '/~stats'), 200).json()


def spread(t, queue=None):
    """The number of visible messages in each partition."""
    return [one['visible'] for one in stats(t, queue)['by_partition']]


def fill(t, count=40, queue=None):
    """Named messages, some in every partition."""
    names = t.fill(count, queue)
    that(all(spread(t, queue)), f'a partition is empty: {spread(t, queue)}')
    return names


def claim_all(t, more=''):
    """One list for each take, until the queue has nothing more."""
    takes = []
    while items := t.claim(more):
        takes.append(items)
        that(len(takes) < 500, 'the takes do not end')
    return takes


def claim_each(t):
    return [item for items in claim_all(t) for item in items]


def receipts(items):
    return [{'id': item['id'], 'receipt': item['receipt']} for item in items]


def statuses(answer):
    return [one['status'] for one in want(answer, 200).json()['results']]


def refused(answer, slug, word):
    that(word in want(answer, 400, slug).body.decode(), f'{answer.request}: no {word!r} in {answer.body}')


@check('the number is stored, and ~stats sums the partitions and lists them (67)')
def counted(t):
    eq(partition(t).json()['partitions'], COUNT)
    eq(t.get(t.q + '/~settings?detail=full').json()['partitions'], {'value': COUNT, 'from': 'queue'})
    fill(t)
    t.put(t.q + '/late?hide=600', b'xy')
    claimed = len(t.claim('&limit=2'))
    got = stats(t)
    eq([got[name] for name in ('partitions', 'keyed_partitions', 'visible', 'delayed', 'claimed')],
       [COUNT, COUNT, 40 - claimed, 1, claimed])
    parts = got['by_partition']
    eq((len({one['shard'] for one in parts}), {one['leader_zone'] for one in parts} - t.node.leader_zones), (COUNT, set()))
    for name in ('visible', 'delayed', 'claimed', 'bytes'):
        eq(sum(one[name] for one in parts), got[name], name)
    row, = want(t.get(t.a + '?detail=full'), 200).json()
    eq((row['id'], row['visible'], row['hidden']), ('q', 40 - claimed, 1 + claimed))
    eq(t.get(t.a + '/~limits').json()['queues']['used'], 1)


@check('settings that do not work with partitions are refused, whichever comes first (67)')
def excluded_settings(t):
    partition(t)
    for name, value in (('priorities', 2), ('order', 'lifo')):
        refused(change(t, **{name: value}), 'invalid-settings', 'partition')
        want(change(t, f'{t.a}/{name}', **{name: value}), 200)
        refused(change(t, f'{t.a}/{name}', partitions=2), 'invalid-settings', 'partition')
    for fewer in (COUNT - 1, 1, None):
        refused(change(t, partitions=fewer), 'invalid-settings', 'partition')
    eq(want(t.call('PUT', t.q + '/~settings', {}), 200).json()['partitions'], COUNT, 'a PUT that omits it')
    refused(t.delete(t.q + '/~settings'), 'invalid-settings', 'partition')
    eq(stats(t)['partitions'], COUNT)


@check('a queue has partitions or subscriptions, not both (67)')
def subscriptions(t):
    partition(t)
    refused(t.post(t.q + '/~subscriptions', {'queue': 'copy'}), 'invalid-parameter', 'partition')
    want(t.post(t.a + '/source/~subscriptions', {'queue': 'q'}), 201)
    refused(change(t, t.a + '/source', partitions=2), 'invalid-settings', 'subscription')
    t.put(t.a + '/source/m', b'copied')
    eq([item['body'] for item in t.claim(f'&wait={PATIENCE}')], ['copied'], 'a partitioned queue can be a target')


@check('the number is limited by limits.partitions and by the number of shards (67)', where='own')
def limited(_):
    for flags, most in ((['--limits-partitions', '2'], 2), (['--shards', '4'], 4)):
        with Node(flags) as node:
            node.start()
            t = Case(node)
            refused(change(t, partitions=most + 1), 'invalid-settings', str(most))
            want(change(t, partitions=most), 200)
            t.close()


@check('a change of settings holds in every partition when it is answered (67)')
def settings_everywhere(t):
    before = partition(t).headers['etag']
    want(t.call('PATCH', t.q + '/~settings', {'max_body': 2}, {'If-Match': before}), 200)
    want(t.call('PATCH', t.q + '/~settings', {'max_body': 9}, {'If-Match': before}), 412, 'etag-mismatch')
    eq(set(statuses(t.batch([{'id': f'm{n}', 'body': 'xyz'} for n in range(40)]))), {413})
    fill(t)
    want(change(t, paused={'take': True}), 200)
    want(t.post(t.q + '?hide=60'), 409, 'queue-paused')


@check('growth keeps keys where they are until the queue is paused and empty (67)')
def growth(t):
    names = t.fill(20)
    partition(t)
    eq((stats(t)['keyed_partitions'], spread(t)), (1, [20, 0, 0, 0]))
    for name in names:
        t.put(f'{t.q}/{name}', status=204)
    want(t.delete(t.q + '?match_hidden=true'), 204)
    want(change(t, paused={'insert': True}), 200)
    t.until(lambda: partition(t) and stats(t)['keyed_partitions'] == COUNT, PATIENCE, 'all partitions are keyed')
    want(change(t, paused={'insert': False}), 200)
    fill(t)


@check('deleting the queue removes all its partitions, and the name has one again (67)')
def deleted(t):
    partition(t)
    fill(t)
    want(t.delete(t.q + '/~settings?purge=true'), 204)
    eq((stats(t)['partitions'], t.ids('&match_hidden=true')), (1, []))
    want(t.get(t.a + '?include_empty=true'), 404)
    t.put_all('ab')
    eq(t.ids(), ['a', 'b'])
    want(t.delete(t.q + '/~settings?purge=true'), 204)
    partition(t)
    eq(fill(t), sorted(t.ids()), 'nothing of the deleted queue returns')


@check('messages without a key are spread, and each is taken once (68)')
def free(t):
    partition(t)
    ids = [want(t.post(t.q + '/~raw', b'x'), 201).json()['id'] for _ in range(24)]
    that(all(spread(t)), f'a partition is empty: {spread(t)}')
    for one in ids[:COUNT]:
        eq(want(t.get(f'{t.q}/{one}?detail=body'), 200).body, b'x')
    eq(sorted(item['id'] for item in claim_each(t)), sorted(ids))
    want(t.post(t.q + '?hide=60'), 404, 'message-not-found')


@check('a name is one message of the whole queue, with its ETag and conditions (68)')
def named(t):
    partition(t)
    for name in fill(t)[:12]:
        path = f'{t.q}/{name}'
        want(t.call('PUT', path, b'no', {'If-None-Match': '*'}), 412, 'already-exists')
        old = t.get(path).headers['etag']
        new = t.put(path, b'new', 204, {'If-Match': old}).headers['etag']
        eq(want(t.get(path + '?detail=body'), 200).body, b'new')
        want(t.get(path, {'If-None-Match': new}), 304)
        want(t.delete(path, {'If-Match': old}), 412, 'etag-mismatch')
        want(t.post(path + '?hide=60', headers={'If-None-Match': new}), 412, 'already-exists')
        want(t.delete(path, {'If-Match': new}), 204)
        want(t.get(path), 404, 'message-not-found')
    eq(stats(t)['visible'], 28)


@check('a group stays in order and excludes other workers; its named messages can be found (68)')
def groups(t):
    partition(t, groups='fifo')
    for n in range(3):
        eq(set(statuses(t.batch([{'id': f'g{g}-{n}', 'body': '', 'group': f'g{g}'} for g in range(16)]))), {201})
    that(all(spread(t)), f'a partition is empty: {spread(t)}')
    for g in range(16):
        want(t.get(f'{t.q}/g{g}-2'), 200)
    for n in range(3):
        items = [item for items in claim_all(t, '&limit=1') for item in items]
        eq(sorted(item['id'] for item in items), sorted(f'g{g}-{n}' for g in range(16)))
        eq(set(statuses(t.post(t.q + '/~ack', {'messages': receipts(items)}))), {204})


@check('a batch is answered in order; an atomic one must stay in one partition (68)')
def batches(t):
    partition(t)
    entries = [{'id': f'm{n}', 'body': str(n)} for n in range(30)]
    results = want(t.batch([*entries, {'id': '~bad', 'body': ''}, entries[0]]), 200).json()['results']
    eq([(one.get('id'), one['status']) for one in results], [*((f'm{n}', 201) for n in range(30)), (None, 400), ('m0', 204)])
    eq({m['id']: m['body'] for m in t.get(t.q).json()}, {one['id']: one['body'] for one in entries})
    refused(t.batch([{'id': f'n{n}', 'body': ''} for n in range(30)], atomic=True), 'invalid-parameter', 'partition')
    eq(statuses(t.batch([{'body': '', 'group': 'g'}] * 5, atomic=True)), [201] * 5)
    eq(statuses(t.batch([{'body': ''}] * 5, atomic=True)), [201] * 5)
    eq(stats(t)['visible'], 40)


@check('idempotency keys and sequences store a message once (68)')
def repeats(t):
    partition(t)
    batch = {'messages': [{'body': 'free'}, *({'id': f'm{n}', 'body': ''} for n in range(9))]}
    for n in range(8):
        key, producer = {'Idempotency-Key': f'k{n}'}, {'Burrow-Producer': f'p{n}', 'Burrow-Sequence': '1'}
        first, again = (want(t.post(t.q + '/~raw', b'x', key), 201) for _ in range(2))
        eq((again.json(), again.headers.get('idempotency-replayed')), (first.json(), 'true'))
        want(t.post(t.q + '/~raw', b'other', key), 422, 'idempotency-key-reused')
        want(t.post(t.q + '/~raw', b'x', producer), 201)
        eq(want(t.post(t.q + '/~raw', b'x', producer), 204).headers['burrow-duplicate'], 'true')
    first, again = (want(t.post(t.q + '/~messages', batch, {'Idempotency-Key': 'batch'}), 200) for _ in range(2))
    eq((again.json(), again.headers.get('idempotency-replayed')), (first.json(), 'true'))
    eq(stats(t)['visible'], 26)


@check('pipelined requests get the responses that they would get one at a time (68)', direct=True)
def pipelined(t):
    def requests(queue):
        chance = random.Random(2)
        partition(t, queue)
        return [request(*random_request(chance, queue, number)) for number in range(100)]
    with pipeline(t) as line:
        serial = [line.exchange([one])[0] for one in requests(t.a + '/serial')]
        together = line.exchange(requests(t.q))
    eq(len(together), len(serial))
    for number, (got, expected) in enumerate(zip(together, serial)):
        eq(essence(got), essence(expected), f'request {number}')


@check('max_messages and max_claimed limit the whole queue (68)')
def limits(t):
    partition(t, max_messages=2 * COUNT, max_claimed=COUNT)
    for n in range(2 * COUNT):
        want(t.call('PUT', f'{t.q}/m{n}', b'', {'Burrow-Group': 'g'}), 201)
    want(t.post(t.q + '/~raw', b''), 429, 'queue-full')
    want(t.call('PUT', t.q + '/named', b''), 429, 'queue-full')
    eq(want(t.batch([{'body': ''}] * 3, atomic=True), 422, 'batch-rejected').json()['retryable'], True)
    eq([len(items) for items in claim_all(t)], [COUNT])


@check('drop_oldest drops only at the limit of the whole queue (68)')
def drops(t):
    partition(t, max_messages=2 * COUNT, overflow='drop_oldest')
    names = [f'm{n}' for n in range(2 * COUNT + 2)]
    want(t.batch([{'id': name, 'body': '', 'group': 'g'} for name in names]), 200)
    eq(t.ids(), names[2:])


@check('receipts of all partitions work in one ~extend or ~ack, and act on their own message only (69)')
def acknowledged(t):
    partition(t, require_receipt=True)
    fill(t)
    items = claim_each(t)
    random.Random(3).shuffle(items)
    eq(set(statuses(t.post(t.q + '/~extend', {'hide': 0, 'messages': receipts(items[:10])}))), {204})
    eq(sorted(t.ids()), sorted(item['id'] for item in items[:10]))
    for item in items[10:14]:
        want(t.post(f'{t.q}/{item["id"]}?hide=90&receipt={item["receipt"]}'), 204)
        want(t.delete(f'{t.q}/{item["id"]}?receipt={item["receipt"]}'), 204)
    answer = t.post(t.q + '/~ack', {'messages': [{'id': items[-1]['id'], 'receipt': flipped(items[-1]['receipt'])}, *receipts(items)]})
    eq(statuses(answer), [412] * 11 + [404] * 4 + [204] * 26)
    eq([one['id'] for one in answer.json()['results'][15:]], [item['id'] for item in items[14:]])
    eq(sorted(t.ids('&match_hidden=true')), sorted(item['id'] for item in items[:10]))


@check('the receipt of one message does nothing to a message of another partition (69)')
def foreign_receipt(t):
    partition(t)
    fill(t)
    firsts = [items[0] for items in claim_all(t)]
    for other in firsts[1:]:
        path, receipt = f'{t.q}/{other["id"]}', {'Burrow-Receipt': firsts[0]['receipt']}
        for answer in (t.delete(path, receipt), t.call('PUT', path, b'', receipt)):
            that(answer.status in (404, 412), f'{answer.request} with the wrong receipt: {answer.status}')
    eq(stats(t)['claimed'], 40)


@check('a receipt that was issued before the queue had partitions stays valid (69)')
def old_receipt(t):
    t.put_all('ab')
    items = t.claim()
    partition(t)
    eq(statuses(t.post(t.q + '/~ack', {'messages': receipts(items)})), [204, 204])


@check('a worker that acknowledges and takes empties all partitions (69)')
def ack_and_take(t):
    partition(t)
    names, seen, items = fill(t), [], []
    for _ in range(50):
        got = want(t.post(t.q + '/~ack?take=true&hide=60&limit=7', {'messages': receipts(items)}), 200).json()
        eq((got['failed'], got.get('take_error')), (0, None))
        items = got['messages']
        seen += [item['id'] for item in items]
        if not items:
            break
    eq((sorted(seen), t.ids('&match_hidden=true')), (names, []))


@check('a claim that is retried with its key gets the same messages and receipts (69)')
def claim_key(t):
    partition(t)
    fill(t)
    for n in range(COUNT):
        first, again = (want(t.post(t.q + '?hide=60&limit=1&detail=full', headers={'Idempotency-Key': f'k{n}'}), 200)
                        for _ in range(2))
        eq((receipts(again.json()), again.headers.get('idempotency-replayed')), (receipts(first.json()), 'true'))
    eq(stats(t)['claimed'], COUNT)


@check('a long poll gets a message from whichever partition it arrives in (70)')
def long_polls(t):
    partition(t)
    for n in range(8):
        poll = t.later('POST', f'{t.q}?hide=60&detail=id&wait={PATIENCE}')
        t.await_waiters(1)
        t.put(f'{t.q}/m{n}')
        eq(want(poll()[0], 200).json(), [f'm{n}'])
    eq(t.claim('&wait=1'), [])
    t.put(t.q + '/late?hide=1')
    eq(want(t.delete(f'{t.q}?detail=id&wait={PATIENCE}'), 200).json(), ['late'])


@check('changes of many messages, match_meta and purge reach all partitions (70)')
def many(t):
    partition(t)
    fill(t)
    marked = t.fill(20, prefix='k', meta={'kind': 'k'})
    eq(sorted(t.ids('&match_meta=kind:k')), marked)
    eq(want(t.delete(t.q + '?match_meta=kind:k'), 204).headers['burrow-count'], '20')
    eq(want(t.post(t.q + '?hide=60&limit=25'), 204).headers['burrow-count'], '25')
    eq(want(t.post(t.q + '?hide=0&match_hidden=true'), 204).headers['burrow-count'], '40')
    eq(want(t.delete(t.q + '?limit=30'), 204).headers['burrow-count'], '30')
    eq(want(t.delete(t.q + '?match_hidden=true'), 204).headers['burrow-count'], '10')
    eq(spread(t), [0] * COUNT)
    fill(t)
    want(t.delete(t.a), 204)
    eq((spread(t), stats(t)['partitions']), ([0] * COUNT, COUNT))
