"""~settle, back-off, rates and if_claimed: native.md sections 5.4, 9.5 and 11.6."""
import time

from support.assertions import eq, that
from support.matrix import connect
from support.pipelined import Pipeline, request
from conformance.native.harness import SEEN, check, near, want

RULE = {'queue': 'dead', 'max_claims': 3}


def use(t, **settings):
    want(t.call('PATCH', t.q + '/~settings', settings), 200)


def entry(message, outcome, **fields):
    return {'id': message['id'], 'receipt': message['receipt'], 'outcome': outcome, **fields}


def settle(t, *entries):
    return want(t.post(t.q + '/~settle', {'messages': list(entries)}), 200).json()['results']


def full(t, path):
    return want(t.get(f'{t.a}/{path}?detail=full'), 200).json()


def dead_letter(t, name):
    t.until(lambda: t.get(f'{t.a}/dead/{name}').status == 200, 30, 'the dead letter')
    return full(t, f'dead/{name}')


@check('each outcome has its state, and makes the receipt stale')
def four_outcomes(t):
    use(t, dead_letter=RULE)
    t.put_all('abcde')
    a, b, c, d, e = t.claim()
    entries = [entry(a, 'done'), entry(b, 'retry', after=300, error='503'), entry(c, 'reject', error='no'),
               entry(d, 'release', after=200), entry(e, 'release', after=None)]
    eq([(r['id'], r['status'], r['state'], r['hide']) for r in settle(t, *entries)],
       [('a', 204, 'deleted', 0), ('b', 204, 'delayed', 300), ('c', 204, 'dead', 0), ('d', 204, 'delayed', 200),
        ('e', 204, 'visible', 0)])
    eq(dead_letter(t, 'c')['dead_letter']['reason'], 'rejected')
    eq([r['status'] for r in settle(t, *entries)], [404, 412, 404, 412, 412])
    want(t.post(f'{t.q}/b?hide=1&receipt={b["receipt"]}'), 412, 'receipt-stale')
    retried, released = full(t, 'q/b'), full(t, 'q/d')
    eq((retried['claims'], retried['last_error']['text'], released['claims'], released['claims_total']), (1, '503', 0, 1))
    that('due' in retried and 'last_error' not in released, f'{retried} {released}')
    stats = t.get(t.q + '/~stats').json()
    eq((stats['delayed'], stats['claimed'], [round(60 * stats['per_second'][k]) for k in ('retry', 'reject')]),
       (2, 0, [1, 1]))


@check('a request with any mistake changes nothing')
def mistakes(t):
    t.put_all('ab')
    a, b = t.claim()
    wrong = [entry(b, 'fail'), entry(b, None), entry(b, 'DONE'), entry(b, 'done', after=1), entry(b, 'reject', after=1),
             entry(b, 'done', error='x'), entry(b, 'release', error='x'), entry(b, 'retry', error=5),
             entry(b, 'retry', delay=5), entry(b, 'retry', body='x'), {'id': 'b', 'outcome': 'done'},
             {'receipt': b['receipt'], 'outcome': 'done'},
             *(entry(b, 'retry', after=after) for after in (-1, 1.5, '5', True, 1209601))]
    for one in wrong:
        problem = want(t.post(t.q + '/~settle', {'messages': [entry(a, 'done'), one]}), 400, 'invalid-parameter').json()
        eq(problem['errors'][0]['pointer'], '/messages/1')
    for body in ({}, {'messages': []}, {'messages': [5]}, {'messages': [entry(a, 'done')], 'hide': 5}, b'{', b'[]'):
        want(t.post(t.q + '/~settle', body), 400, 'invalid-json')
    want(t.post(t.q + '/~settle', {'messages': [entry(a, 'done')] * 101}), 413, 'batch-too-large')
    eq(t.get(t.q + '/~stats').json()['claimed'], 2)


@check('~ack refuses an outcome in other words, and keeps the job')
def foreign_outcomes(t):
    words = ('nack', 'nak', 'requeue', 'fail', 'failed', 'failure', 'error', 'NACK', 'retyr', 'dead', 'success')
    t.fill(len(words) + 1)
    *failed, finished = t.claim()
    entries = [*map(entry, failed, words), entry(finished, 'done')]
    results = want(t.post(t.q + '/~ack', {'messages': entries}), 200).json()['results']
    eq([result['status'] for result in results], [400] * len(words) + [204])
    eq({result['problem']['detail'] for result in results[:-1]}, {'Field outcome must be done, retry, reject or release.'})
    eq([result['state'] for result in settle(t, *(entry(job, 'release') for job in failed))], ['visible'] * len(words))


@check('if a rejected job has no queue to go to, its claim continues')
def no_rule(t):
    t.q = f"{t.a}/{'q' * 255}"  # no suffix fits
    t.put_all('a')
    a, = t.claim()
    result, = settle(t, entry(a, 'reject', error='no'))
    eq((result['status'], result['problem']['type']), (409, '/problems/no-dead-letter'))
    SEEN.add('no-dead-letter')
    that('last_error' not in full(t, 'q' * 255 + '/a'), 'the error was stored')
    eq(settle(t, entry(a, 'done'))[0]['state'], 'deleted')


@check('jobs in back-off do not count towards max_claimed')
def free_slots(t):
    use(t, max_claimed=2, retry_delay=600)
    names = t.fill(12)
    for result in settle(t, *(entry(m, 'retry') for m in t.claim())):
        that(600 <= result['hide'] <= 720, f'{result}')
    finished = []
    while claimed := t.claim():
        finished += [r['id'] for r in settle(t, *(entry(m, 'done') for m in claimed))]
    eq(finished, names[2:])


@check('a job survives ten releases, and its last retry makes it a dead letter')
def attempts(t):
    use(t, dead_letter=RULE)
    t.put_all('a')
    states = [settle(t, entry(t.claim()[0], outcome, after=0))[0]['state'] for outcome in ['release'] * 10 + ['retry'] * 3]
    eq(states, ['visible'] * 12 + ['dead'])
    eq(dead_letter(t, 'a')['dead_letter']['reason'], 'max_claims')


@check('an error is cut between characters, survives a redrive, and is cleared by a replacement')
def last_error(t):
    use(t, dead_letter=RULE)
    t.put_all('a')
    settle(t, entry(t.claim()[0], 'reject', error='\n\0' + '€' * 400))
    error = dead_letter(t, 'a')['last_error']
    eq(error['text'], '\n\0' + '€' * 340)
    eq(want(t.post(t.a + '/dead/~redrive', {'reason': 'expired', 'dry_run': True}), 200).json()['messages'], 0)
    want(t.post(t.a + '/dead/~redrive', {'reason': 'rejected'}), 202)
    t.until(lambda: t.ids() == ['a'], 30, 'the redrive')
    listed = full(t, 'q/a')
    eq((listed['last_error'], listed['claims']), (error, 0))
    eq(t.batch([listed]).json()['results'], [{'id': 'a', 'status': 204}])
    that('last_error' not in full(t, 'q/a'), 'a replacement kept the error')


@check('take=true claims the next jobs, and names the mode of groups, also in a replay and with partitions')
def settle_and_take(t):
    use(t, groups='fifo', max_group_claimed=1, partitions=2)
    t.fill(2, group='g')
    path = t.q + '/~settle?take=true&hide=60&wait=20'
    first, replay = (want(t.post(path, {'messages': []}, {'Idempotency-Key': 'k'}), 200) for _ in range(2))
    second = want(t.post(path, {'messages': [entry(first.json()['messages'][0], 'done')]}), 200)
    eq([r.headers['burrow-groups'] for r in (first, replay, second)], ['fifo'] * 3)
    eq((second.json()['results'][0]['state'], [m['id'] for m in second.json()['messages']]), ('deleted', ['m000001']))
    t.put_all('a', t.a + '/plain')
    eq(t.post(t.a + '/plain?hide=60&detail=id').headers['burrow-groups'], 'none')


@check('an expired claim backs off, and its receipt stays valid')
def expiry(t):
    use(t, retry_delay=500)
    t.put_all('a')
    a, = t.claim('&hide=1')
    time.sleep(1.2)
    eq(t.claim(), [])
    that(full(t, 'q/a')['hide'] > 400, 'no back-off')
    want(t.post(f'{t.q}/a?hide=0&receipt={a["receipt"]}'), 204)
    eq(t.ids(), ['a'])


@check('a rate limits takes without an error')
def rate(t):
    use(t, rate=1, rate_period=3600, rate_burst=3)
    t.fill(9)
    that('rate_due' not in t.get(t.q + '/~stats').json(), 'the rate is used up')
    eq((len(t.claim('&limit=2')), len(t.claim()), t.claim()), (2, 1, []))
    want(t.delete(t.q + '?limit=1'), 404)
    that('rate_due' in t.get(t.q + '/~stats').json(), 'no rate_due')
    use(t, rate=0)
    eq(len(t.claim()), 6)


@check('with if_claimed=wait the new body is delivered when the claim has ended')
def replace_running(t):
    use(t, dead_letter=RULE)
    t.put_all('a')
    for outcome in ('done', 'retry', 'reject', 'release'):
        a, = t.claim()
        eq(t.post(t.q + '/~messages?if_claimed=wait', {'messages': [{'id': 'a', 'body': outcome}]}).json()['failed'], 0)
        eq(t.claim(), [])
        eq(settle(t, entry(a, outcome))[0]['state'], 'visible')
        eq([full(t, 'q/a')[name] for name in ('body', 'claims')], [outcome, 0])
    t.claim()
    problem = t.put(t.q + '/a?if_claimed=wait', b'', 400, {'Burrow-Group': 'other'}).json()
    that('group' in problem['detail'], f'{problem}')
    eq(t.put(t.q + '/a?if_claimed=later', b'', 400).json()['parameter'], 'if_claimed')
    near(full(t, 'q/a')['hide'], 60)


@check("a worker's ttl can lengthen the life of a waiting replacement, but not shorten it")
def replacement_keeps_its_ttl(t):
    t.put_all('abcd')
    receipts = {message['id']: message['receipt'] for message in t.claim()}
    for name, query in (('a', 'hide=2592000&ttl=2600000'), ('b', 'ttl=0'), ('c', 'ttl=600'), ('d', 'ttl=9000')):
        t.put(f'{t.q}/{name}?if_claimed=wait&{query}', b'new', 204)
    for name, hide in (('a', 60), ('b', 0), ('c', 60)):
        want(t.post(f'{t.q}/{name}?hide={hide}&ttl=3000&receipt={receipts[name]}'), 204)
    want(t.post(t.q + '/d?ttl=3000'), 204)
    eq([round(full(t, 'q/' + name)['ttl'] / 1000) for name in 'abcd'], [2600, 0, 3, 3])


@check('pipelined inserts keep their own if_claimed', direct=True)
def pipelined_replacements(t):
    t.put_all('abcd')
    t.claim()
    modes = {'a': 'wait', 'b': 'replace', 'c': 'replace', 'd': 'wait'}
    with Pipeline(connect(t.node.http, 30)) as pipeline:
        responses = pipeline.exchange([request('PUT', f'{t.q}/{name}?if_claimed={mode}', b'new')
                                       for name, mode in modes.items()])
    eq(([r.status for r in responses], t.ids()), ([204] * 4, ['b', 'c']))
