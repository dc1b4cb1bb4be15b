"""~jobs, results and progress: jobs.md."""
import json
import uuid

from support.assertions import eq, that
from conformance.native.harness import JSON, check, want

HEADER = 'burrow-keep-finished'


def keep(t, **settings):
    want(t.call('PATCH', t.q + '/~settings', {'keep_finished': 3600, **settings}), 200)


def job(t, name):
    return want(t.get(f'{t.q}/~jobs/{name}'), 200).json()


def states(t, names):
    return [one['state'] for one in want(t.get(t.q + '/~jobs?' + '&'.join(f'id={name}' for name in names)), 200).json()['jobs']]


def entry(message, **fields):
    return {'id': message['id'], 'receipt': message['receipt'], **fields}


def settle(t, message, outcome='done', **fields):
    return t.post(t.q + '/~settle', {'messages': [entry(message, outcome=outcome, **fields)]})


def post_text(t, action, request, *values):
    """Each '?' in the request is replaced by the next of `values`, which need not be JSON. Returns the code of the warning."""
    body = json.dumps(request).encode()
    for value in values:
        body = body.replace(b'"?"', value, 1)
    response = want(t.post(f'{t.q}/{action}', body, JSON), 200)
    eq(response.json()['failed'], 0)
    return response.headers.get('burrow-warning', '').partition(' ')[0]


@check('without the setting, only live jobs are found, and results and progress are ignored')
def setting_off(t):
    t.put_all('ab')
    t.put(t.q + '/c?hide=600')
    claim = t.post(t.q + '?hide=600&limit=1&detail=full')
    eq(states(t, 'abcd'), ['claimed', 'visible', 'delayed', 'unknown'])
    eq(job(t, 'c')['due'], t.get(t.q + '/c?detail=full').json()['due'])
    post_text(t, '~extend', {'hide': 600, 'messages': [entry(claim.json()[0], progress=1)]})
    waited = t.get(t.q + '/~jobs/a?wait=120')
    eq((waited.json()['progress'], waited.headers['burrow-warning'].split()[0]), (None, 'ignored-parameter'))
    eq(settle(t, claim.json()[0], result=1).json()['failed'], 0)
    missing = want(t.get(t.q + '/~jobs/a'), 404, 'job-not-found')
    that('keep_finished is off' in missing.json()['detail'], missing.body)
    that(all(HEADER not in one.headers for one in (claim, waited, missing)), 'the header is present')
    that('finished' not in t.get(t.q + '/~stats').json(), 'the statistics have endings')


@check('a deletion that returns no messages finishes no job')
def deletions(t):
    keep(t)
    t.put_all('ab')
    t.put(t.q + '/c', headers={'Burrow-Meta-Customer': 'ann'})
    for query, name in (('?match_meta=customer:ann', 'c'), ('?limit=1', 'a'), ('', 'b')):
        want(t.delete(t.q + query), 204)
        eq(job(t, name)['state'], 'deleted')


@check('each way to end has its state')
def endings(t):
    keep(t, dead_letter={'queue': 'dead', 'max_claims': 3})
    t.put_all('abcdef')
    a, b, c, _ = t.claim('&limit=4')
    settle(t, a, result={'url': '/17.csv'})
    t.post(t.q + '/~ack', {'messages': [entry(b)]})
    settle(t, c, 'reject', error='no')
    for path in ('/d?', '?limit=1&', '?limit=1&match_hidden=true&'):
        want(t.delete(f'{t.q}{path}detail=all'), 200)
    keep(t, max_messages=1, overflow='drop_oldest')
    t.put(t.q + '/g')
    t.put(t.q + '/h?ttl=1')
    eq(t.get(t.q + '/~jobs/h?wait=120').json()['state'], 'expired')
    eq(states(t, 'abcdefg'), ['done', 'done', 'dead', 'deleted', 'done', 'deleted', 'dropped'])
    done, dead = job(t, 'a'), job(t, 'c')
    eq((done['result'], done['attempts'], done['created'] <= done['ended']), ({'url': '/17.csv'}, 1, True))
    eq((dead['dead_letter'], dead['last_error']['text']), ({'queue': 'dead', 'reason': 'rejected'}, 'no'))
    that('result' not in t.get(t.q + '/~jobs?id=a').json()['jobs'][0], 'the list has a result')
    missing = want(t.get(t.q + '/~jobs/never?wait=120'), 404, 'job-not-found').json()
    that(missing['kept_since'] in missing['detail'] and missing['keep_finished'] == 3600, missing)
    t.put(t.q + '/a')
    eq((job(t, 'a')['state'], job(t, 'a')['result']), ('visible', None))


@check('every kind of claim says that the queue keeps results')
def claim_header(t):
    for partitions in (1, 3):
        keep(t, partitions=partitions)
        t.fill(5, prefix=f'p{partitions}', meta={'kind': 'x'})
        key = {'Idempotency-Key': f'key-{partitions}'}
        claims = [t.post(t.q + '?hide=600&limit=1&detail=full', headers=key) for _ in range(2)]
        claims += [t.post(t.q + '?hide=600&limit=1&detail=full&match_meta=kind:x')]
        claims += [t.post(f'{t.q}/{action}?take=true&hide=600&limit=1', {'messages': []}) for action in ('~ack', '~settle')]
        eq([claim.headers.get(HEADER) for claim in claims], ['3600'] * 5)


@check('a result that cannot be stored fails neither its job nor its batch')
def omitted_results(t):
    keep(t)
    exact = b'[12345678901234567890123,1.10,1e999,"<b>\\u00e9"]'
    reasons = {b'"%s"' % (b'x' * 65535): 'too_large', b'{"mean": NaN}': 'invalid', b'"\\ud800"': 'invalid', b'"\xff"': 'invalid',
               b'[' * 25 + b']' * 25: 'invalid', b'[' * 5000 + b']' * 5000: 'invalid'}
    for value, reason in reasons.items():
        t.put_all('ab')
        entries = [entry(message, result='?', outcome='done') for message in t.claim()]
        eq(post_text(t, '~settle', {'messages': entries}, value, exact), 'result-omitted')
        eq([job(t, 'a')[name] for name in ('state', 'result', 'result_omitted')], ['done', None, reason])
        that(exact in t.get(t.q + '/~jobs/b').body, 'the other result has changed')
    t.put_all('c')
    claimed, = t.claim()
    want(settle(t, claimed, 'retry', result=1), 400, 'invalid-parameter')
    want(settle(t, claimed, result_omitted='quota'), 400, 'invalid-parameter')
    settle(t, claimed, result_omitted='too_large')
    eq(job(t, 'c')['result_omitted'], 'too_large')


@check('a full batch of the largest results is stored', heavy=True, direct=True)
def largest_results(t):
    keep(t)
    names = t.fill(100)
    eq(post_text(t, '~settle', {'messages': [entry(message, outcome='done', result='x' * 65534) for message in t.claim()]}), '')
    eq((states(t, names), len(job(t, names[-1])['result'])), (['done'] * 100, 65534))
    finished = t.get(t.q + '/~stats').json()['finished']
    that(finished['count'] == 100 and finished['bytes'] > 100 * 65536, finished)


@check('progress is shown, reaches the next attempt, and never costs the claim')
def progress(t):
    keep(t)
    t.put_all('a')
    first, = t.claim()
    request = {'hide': 600, 'messages': [entry(first, progress='?')]}
    eq([post_text(t, '~extend', request, value) for value in (b'{"row": 40}', b'null')], ['', ''])
    for value in (b'"%s"' % (b'x' * 1023), b'[NaN]', b'1e999'):
        eq(post_text(t, '~extend', request, value), 'progress-ignored')
    eq(post_text(t, '~extend', {'hide': 600, 'messages': [{'id': 'a', 'progress': 1}]}), 'progress-ignored')
    listed, = t.get(t.q + '?match_hidden=true&detail=full').json()
    settle(t, first, 'retry', after=0)
    second, = t.claim()
    eq(t.post(t.q + '/~extend', request).json()['results'][0]['status'], 412)
    eq([one['progress'] for one in (listed, second, job(t, 'a'))], [{'row': 40}] * 3)


@check('jobs are found in any partition, also if their names look like a MessageId')
def partitions(t):
    keep(t, partitions=4, groups='fair')
    names = [str(uuid.UUID(int=n, version=4)) for n in range(8)]
    sent = t.batch([{'id': name, 'group': f'g{n}'} for n, name in enumerate(names)] + [{'body': 'unnamed'}])
    ids = [one['id'] for one in sent.json()['results']]
    eq(t.get(f'{t.q}/~jobs/{ids[0]}?wait=1').json()['state'], 'visible')
    for _ in ids:
        claimed, = t.claim('&limit=1&wait=30')
        settle(t, claimed, result=claimed['id'])
    eq([job(t, name)['result'] for name in ids], ids)
    eq(states(t, [uuid.UUID(int=99, version=4), *ids]), ['unknown'] + ['done'] * 9)
    eq(t.get(t.q + '/~stats').json()['finished']['count'], 9)


@check('bad lookups, and the setting on a topic or a delivery queue, are refused')
def refusals(t):
    want(t.get(t.q + '/~jobs'), 400, 'invalid-parameter')
    want(t.get(t.q + '/~jobs/a?wait=soon'), 400, 'invalid-parameter')
    want(t.get(t.q + '/~jobs?' + 'id=a&' * 101), 413, 'batch-too-large')
    for rest in ('?id=', '?id=%ff', '/%01', '/~a', '/' + 'x' * 256):
        want(t.get(f'{t.q}/~jobs{rest}'), 400, 'invalid-name')
    want(t.delete(t.q + '?id=a'), 400, 'invalid-parameter')
    topic = want(t.call('PUT', t.q + '/~settings', {'topic': True, 'keep_finished': 60}), 400, 'invalid-settings')
    that('keep_finished' in topic.json()['detail'], topic.body)
    delivery = t.post(t.q + '/~subscriptions', {'queue': 'copies'}).json()['delivery_queue']
    want(t.call('PATCH', f'{t.a}/{delivery}/~settings', {'keep_finished': 60}), 400, 'invalid-settings')


@check('a lookup with detail=full has results up to 1 MiB, and says which')
def listed_results(t):
    keep(t)
    names = [f'j{n}' for n in range(19)]
    t.put_all(names)
    *large, small = t.claim('&limit=18')
    for message in large:
        settle(t, message, result='x' * 65000)
    settle(t, small, result=[1])
    path = t.q + '/~jobs?id=never&' + '&'.join(f'id={name}' for name in names)
    listed = want(t.get(path + '&detail=full'), 200).json()['jobs']
    eq([one['id'] for one in listed if not one['result_included']], ['j16'])
    that('result' not in listed[17], listed[17].keys())
    eq(listed[18], {**job(t, 'j17'), 'result_included': True})
    that(b'"result' not in t.get(path).body, 'a plain lookup has results')
    for value in '', 'results':
        ignored = want(t.get(f'{path}&detail={value}'), 200)
        eq((ignored.headers['burrow-warning'].split()[0], b'"result' in ignored.body), ('ignored-parameter', False))


@check('finished jobs are listed by state and in pages, and can be erased')
def finished(t):
    path = t.q + '/~finished'
    eq(want(t.get(path), 200).json(), {'jobs': [], 'next': None, 'keep_finished': 0, 'kept_since': None})
    keep(t)
    t.put_all('ab')
    t.delete(t.q + '/a')
    claimed, = t.claim()
    that(job(t, 'b')['first_claimed'] >= job(t, 'b')['created'], job(t, 'b'))
    want(t.delete(t.q + '/~jobs/b'), 409, 'job-not-finished')
    settle(t, claimed, result={'name': 'Ann'})
    first = want(t.get(path + '?limit=1'), 200).json()
    second = want(t.get(f'{path}?cursor={first["next"]}'), 200).json()
    eq((first['jobs'], second['jobs'], second['next']), ([job(t, 'b')], [job(t, 'a')], None))
    eq(t.get(path + '?state=deleted').json()['jobs'], second['jobs'])
    want(t.get(path + '?state=claimed'), 400, 'invalid-parameter')
    want(t.get(f'{t.q}-other/~finished?cursor={first["next"]}'), 400, 'invalid-cursor')
    want(t.delete(t.q + '/~jobs/b'), 204)
    want(t.delete(t.q + '/~jobs/b'), 404, 'job-not-found')
    eq(t.get(path).json()['jobs'], second['jobs'])


@check('a held group is named, and can be retried alone')
def group_retry(t):
    keep(t, groups='fifo', release_holds_group=True)
    for name in 'ab':
        t.put(f'{t.q}/{name}', headers={'Burrow-Group': name})
        settle(t, t.claim()[0], 'release', after=3600)
    eq([hold['group'] for hold in t.get(t.q + '/~stats').json()['held_groups']['first']], ['a', 'b'])
    want(t.post(t.q + '/~retry-group'), 400, 'invalid-parameter')
    eq([want(t.post(t.q + '/~retry-group?group=b'), 202).json()['was_held'] for _ in range(2)], [True, False])
    eq([message['id'] for message in t.claim('&wait=60')], ['b'])
    eq(job(t, 'a')['state'], 'delayed')
