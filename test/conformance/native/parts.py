"""~parts and the outcome wait: parts.md."""
from support.assertions import eq, that
from conformance.native.harness import check, want


def take(t, queue, limit=100):
    return want(t.post(f'{t.a}/{queue}?hide=600&limit={limit}&detail=full&wait=20'), 200).json()


def start(t, name='u'):
    t.put(f'{t.q}/{name}')
    return take(t, 'q', 1)[0]


def send(t, job, numbers=(), to='pages', source='q', **fields):
    body = {'parent': {'queue': source, 'id': job['id'], 'receipt': job['receipt']}, **fields}
    if numbers:
        body['messages'] = [{'part': number, 'body': {'page': number}} for number in numbers]
    return t.post(f'{t.a}/{to}/~parts', body)


def statuses(response):
    return [one['status'] for one in want(response, 200).json()['results']]


def settle(t, queue, jobs, outcome='done', **fields):
    entries = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome, **fields} for job in jobs]
    return t.post(f'{t.a}/{queue}/~settle', {'messages': entries})


def split(t, parent, total, to='pages', source='q'):
    for first in range(0, total, 100):
        eq(want(send(t, parent, range(first, min(first + 100, total)), to, source), 200).json()['failed'], 0)
    key = want(send(t, parent, (), to, source, total=total), 200).json()['key']
    eq(statuses(settle(t, source, [parent], 'wait', parts=key)), [204])
    return key


def page(t, key, query=''):
    return want(t.get(f'{t.a}/pages/~parts/{key}{query}'), 200).json()


@check('a parent waits for its parts without any setting, and reads their results')
def whole_run(t):
    key = split(t, start(t), 3)
    counts = {'queue': 'pages', 'key': key, 'total': 3, 'done': 0, 'failed': 0}
    waiting = t.get(t.q + '/~jobs/u').json()
    eq((waiting['state'], waiting['attempts'], waiting['parts'], 'due' in waiting), ('delayed', 0, counts, False))
    eq(t.get(t.q + '/~stats').json()['parts']['waiting'], 1)
    claim = t.post(t.a + '/pages?hide=600&limit=3&detail=full')
    parts = claim.json()
    eq((claim.headers['burrow-keep-finished'], [(one['part'], one['group']) for one in parts]), ('0', [(0, 'u'), (1, 'u'), (2, 'u')]))
    settle(t, 'pages', parts[:1], result={'text': 'a'})
    settle(t, 'pages', parts[1:2], result_omitted='too_large')
    t.until(lambda: t.get(t.q + '/~jobs/u').json()['parts'] == {**counts, 'done': 1, 'failed': 1}, 20, 'the counters')
    eq(t.ids(), [])
    eq([one['state'] for one in page(t, key, '?state=live')['parts']], ['claimed'])
    t.delete(f'{t.a}/pages/{parts[2]["id"]}')
    parent, = take(t, 'q')
    eq((parent['claims'], parent['parts']), (1, {**counts, 'done': 1, 'failed': 2}))
    eq([(one['part'], one['state'], one['result']) for one in page(t, key)['parts']],
       [(0, 'done', {'text': 'a'}), (1, 'done', None), (2, 'deleted', None)])
    eq(statuses(send(t, parent, range(3))), [208, 201, 201])


@check('a job can have no parts, or send them with their total')
def few_parts(t):
    split(t, start(t), 0)
    parent, = take(t, 'q')
    eq(parent['parts']['total'], 0)
    that('have ended' in want(send(t, parent, range(1)), 409, 'parts-mismatch').json()['detail'], 'a second stage')
    sent = want(send(t, start(t, 'v'), range(2), total=2, group='customer'), 200).json()
    eq((sent['failed'], page(t, sent['key'])['live']), (0, 2))
    eq({one['group'] for one in take(t, 'pages')}, {'customer'})


@check('parts are listed in pages, also from partitions')
def pages_of_parts(t):
    for queue in ('q', 'pages'):
        want(t.call('PATCH', f'{t.a}/{queue}/~settings', {'partitions': 3}), 200)
    for name in 'abc':
        key = split(t, start(t, name), 150)
        first = page(t, key)
        rest = page(t, key, '?cursor=' + first['next'])
        eq(([one['part'] for one in first['parts'] + rest['parts']], rest['next']), (list(range(150)), None))
    for _ in range(450):
        if not t.get(t.a + '/pages/~stats').json()['visible']:
            break
        settle(t, 'pages', take(t, 'pages'), result=1)
    t.until(lambda: sorted(t.ids()) == list('abc'), 20, 'the parents resume')


@check('cancelling a parent cancels its parts at every level', slow=True)
def cancellation(t):
    key = split(t, start(t), 2)
    split(t, take(t, 'pages', 1)[0], 5, 'lines', 'pages')
    want(t.delete(t.q + '/u'), 204)
    t.until(lambda: not t.ids('&match_hidden=true', t.a + '/pages') and not t.ids('', t.a + '/lines'), 40, 'the parts go')
    want(t.get(f'{t.a}/pages/~parts/{key}'), 404, 'parts-not-found')
    t.until(lambda: t.get(t.a + '/~limits').json()['stored_bytes']['used'] == 0, 20, 'their bytes go')


@check('a request that cannot send parts says why, and sends none')
def refusals(t):
    parent = start(t)
    for fields in ({}, {'total': -1}, {'total': 100001}, {'total': '1'}, {'total': 1, 'group': 7}, {'total': 1, 'parent': {'id': 'u'}}):
        want(send(t, parent, **fields), 400, 'invalid-parameter')
    want(send(t, parent, range(1), atomic=True), 400, 'invalid-json')
    want(send(t, parent, range(101)), 413, 'batch-too-large')
    entries = [{}, {'part': 100000}, {'part': '0'}, {'part': 0, 'id': 'a'}, {'part': 0, 'group': 'g'}, {'part': 0, 'bdy': 1}]
    refused = send(t, parent, messages=entries, total=0)
    eq((statuses(refused), 'key' in refused.json()), ([400] * len(entries), False))
    want(t.call('PATCH', t.a + '/ordered/~settings', {'groups': 'fifo'}), 200)
    for queue in ('ordered', 'new.fifo'):
        that('fifo' in want(send(t, parent, range(1), queue), 400, 'invalid-parameter').json()['detail'], queue)
    want(send(t, {**parent, 'id': 'other'}, range(1)), 404, 'message-not-found')
    want(send(t, parent, range(1), source='pages'), 412, 'receipt-stale')
    eq(t.ids('', t.a + '/pages'), [])
    want(t.get(t.a + '/pages/~parts/nothing'), 404, 'parts-not-found')


@check('a total must match the parts, and a wait needs the total of its claim')
def totals(t):
    parent = start(t)
    eq(statuses(send(t, parent, [1])), [201])
    want(settle(t, 'q', [parent], 'wait'), 400, 'invalid-parameter')
    eq(statuses(settle(t, 'q', [parent], 'wait', parts='0' * 32)), [409])
    want(send(t, parent, total=2), 409, 'parts-mismatch')
    key = want(send(t, parent, [0], total=2), 200).json()['key']
    eq(statuses(send(t, parent, [2])), [409])
    want(t.get(f'{t.a}/pages/~parts/{key}?state=dead'), 400, 'invalid-parameter')
    want(t.get(f'{t.a}/pages/~parts/{key}?cursor=x'), 400, 'invalid-cursor')
    want(settle(t, 'q', [parent], parts=key), 400, 'invalid-parameter')
    eq(statuses(t.post(t.q + '/~ack', {'messages': [{'id': 'u', 'receipt': parent['receipt'], 'outcome': 'wait'}]})), [400])
    settle(t, 'q', [parent], 'retry', after=0)
    want(send(t, parent, [0]), 412, 'receipt-stale')
    again, = take(t, 'q')
    eq(('parts' in again, statuses(settle(t, 'q', [again], 'wait', parts=key))), (False, [409]))
    eq(statuses(send(t, again, range(2))), [208, 208])


@check('a job that is replaced while it splits starts again')
def replaced_parent(t):
    parent = start(t)
    key = want(send(t, parent, range(2), total=2), 200).json()['key']
    want(t.call('PUT', t.q + '/u', b'another body'), 204)
    want(send(t, parent, range(2)), 412, 'receipt-stale')
    eq(statuses(settle(t, 'q', [parent], 'wait', parts=key)), [204])
    again, = take(t, 'q')
    eq((again['body'], 'parts' in again, statuses(send(t, again, range(2)))), ('another body', False, [201, 201]))
