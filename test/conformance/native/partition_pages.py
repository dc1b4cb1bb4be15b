"""Partitioned queues: lists, cursors, streams and moves (native.md section 11.5; checks 71 and 72)."""
from support.assertions import eq, that
from conformance.native.harness import check, flipped, next_of, token, want
from conformance.native.partitions import PATIENCE, claim_each, fill, partition, receipts, refused, spread, stats
from conformance.native.redrive import counts, ended, start
from conformance.native.streams import Stream


def follow(t, path):
    """The ids of all pages, and the last cursor."""
    ids = []
    for _ in range(100):
        answer = want(t.get(path), 200)
        ids += answer.json()
        if not (path := next_of(answer)):
            break
    return ids, token(answer)


@check('pages show each message once, by cursor and by marker, in either direction (71)')
def pages(t):
    partition(t)
    names = fill(t)
    eq(sorted(t.ids()), names)
    for order in ('fifo', 'lifo'):
        eq(sorted(follow(t, f'{t.q}?detail=id&limit=7&on_empty=200&order={order}')[0]), names, order)
    seen = t.ids('&limit=7')
    while len(seen) <= len(names) and (page := t.ids(f'&limit=7&marker={seen[-1]}')):
        seen += page
    eq(sorted(seen), names)


@check('the cursor of an item continues directly after it (71)')
def item_cursors(t):
    partition(t)
    names = fill(t)
    items = want(t.get(t.q + '?detail=full'), 200).json()
    for at in (0, 9, 20, 39):
        rest = t.ids('&cursor=' + items[at]['cursor'])
        eq(sorted(rest + [item['id'] for item in items[:at + 1]]), names, f'after item {at}')
    cursor = items[20]['cursor']
    want(t.get(f'{t.q}?cursor={flipped(cursor)}'), 400, 'invalid-cursor')
    want(t.get(f'{t.a}/other?cursor={cursor}'), 400, 'invalid-cursor')
    want(t.get(f'{t.q}?cursor={cursor}&order=lifo'), 400, 'invalid-cursor')
    taken = want(t.delete(f'{t.q}?cursor={cursor}'), 204).headers['burrow-count']
    eq((taken, sorted(t.ids())), ('19', sorted(item['id'] for item in items[:21])))


@check('a reader that follows with wait sees new messages of every partition, also with an older cursor (71)')
def following(t):
    t.put_all('ab')
    cursor = token(t.get(t.q))
    partition(t)
    for _ in range(8):
        poll = t.later('GET', f'{t.q}?detail=id&wait={PATIENCE}&cursor={cursor}')
        new = want(t.post(t.q + '/~raw', b''), 201).json()['id']
        answer = want(poll()[0], 200)
        eq(answer.json(), [new])
        cursor = token(answer)
    that(all(spread(t)), f'a partition is empty: {spread(t)}')
    eq(t.ids('&cursor=' + token(want(t.get(f'{t.q}?cursor={cursor}'), 404))), [])


@check('a list has no ETag, and a take cannot be conditional (71)')
def conditions(t):
    partition(t)
    fill(t)
    eq(want(t.get(t.q), 200).headers.get('etag'), None)
    want(t.get(t.q, {'If-None-Match': 'W/"1"'}), 200)
    want(t.get(t.q, {'If-None-Match': '*'}), 304)
    want(t.get(t.q, {'If-Match': '"1"'}), 412, 'etag-mismatch')
    for tag in ('W/"1"', '"x"', '*'):
        refused(t.post(t.q + '?hide=60', headers={'If-None-Match': tag}), 'invalid-parameter', 'partition')
        refused(t.delete(t.q + '?match_hidden=true', {'If-None-Match': tag}), 'invalid-parameter', 'partition')
    eq(stats(t)['visible'], 40)


@check('a stream shows each message once, and resumes after any event (71)')
def streams(t):
    partition(t)
    names = fill(t, 130)
    with Stream(t, t.q + '?detail=id') as stream:
        events = [stream.next(PATIENCE) for _ in names]
        eq(sorted(data for _, data in events), names)
        later = t.fill(12, prefix='n')
        eq(sorted(stream.data(len(later), PATIENCE)), later)
    with Stream(t, t.q + '?detail=id', {'Last-Event-ID': events[49][0]}) as stream:
        eq(sorted(stream.data(92, PATIENCE)), sorted([data for _, data in events[50:]] + later))
        stream.silent()


@check('an open stream continues when its queue gets partitions (71)')
def stream_through_growth(t):
    t.put_all('a')
    with Stream(t, t.q + '?detail=id') as stream:
        eq(stream.data(1, PATIENCE), ['a'])
        partition(t)
        ids = [want(t.post(t.q + '/~raw', b''), 201).json()['id'] for _ in range(8)]
        eq(sorted(stream.data(len(ids), PATIENCE)), sorted(ids))


@check('dead letters leave every partition, and a redrive returns each to its own (72)')
def dead_letters(t):
    partition(t, dead_letter={'queue': 'dead', 'max_claims': 1})
    names, before = fill(t), spread(t)
    want(t.post(t.q + '/~extend', {'hide': 0, 'messages': receipts(claim_each(t))}), 200)
    t.until(lambda: sorted(t.ids(path=t.a + '/dead')) == names, PATIENCE, 'all dead letters')
    eq(counts(ended(t, start(t), PATIENCE)), ['done', 40, 0, 0])
    eq(spread(t), before)
    t.put(f'{t.q}/{names[7]}', status=204)


@check('a redrive out of a partitioned queue is one task over all partitions (72)')
def redrive_out(t):
    partition(t)
    names = fill(t)
    chosen = start(t, 'q', to='out', ids=[*names[:10], 'missing'], max_per_second=10000)
    eq(counts(ended(t, chosen, PATIENCE)), ['done', 10, 0, 1])
    eq(sorted(t.ids(path=t.a + '/out')), names[:10])
    rest = start(t, 'q', to='out', max_per_second=10000)
    eq(counts(ended(t, rest, PATIENCE)), ['done', 30, 0, 0])
    eq((sorted(t.ids(path=t.a + '/out')), t.ids()), (names, []))
    eq([task['task'] for task in t.get(t.q + '/~tasks').json()], [rest.json()['task'], chosen.json()['task']])
