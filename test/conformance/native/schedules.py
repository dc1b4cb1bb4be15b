"""Defining schedules: native.md section 12.2. test/node/schedules_test.py lets them run."""
import base64
import datetime

from support.assertions import eq, that
from conformance.native.harness import check, next_of, want

YEARLY = {'cron': '0 0 29 2 *', 'message': {'body': 'x'}}
MERGE_PATCH = {'Content-Type': 'application/merge-patch+json'}


def put(t, name='s', queue=None, **fields):
    return t.call('PUT', f'{queue or t.q}/~schedules/{name}', {**YEARLY, **fields})


def names(t):
    return [item['name'] for item in want(t.get(t.q + '/~schedules'), 200).json()]


def refused(response, text, slug='invalid-parameter'):
    detail = want(response, 400, slug).json()['detail']
    that(text in detail, f'{text!r} is not in {detail!r}')


@check('a schedule is created, replaced, paused and deleted')
def lifecycle(t):
    path = t.q + '/~schedules/s'
    eq(names(t), [])
    created = want(put(t, cron=None, every=86400), 201)
    first = created.json()
    eq((created.headers['location'], want(t.get(path), 200).json()), (path, first))
    start = datetime.datetime.fromisoformat(first['created'])
    eq([datetime.datetime.fromisoformat(due) - start for due in first['next']], [datetime.timedelta(n) for n in (1, 2, 3)])
    eq([first[field] for field in ('cron', 'time_zone', 'overlap', 'paused', 'last', 'missed')], [None, None, 'allow', False, None, 0])
    replaced = want(put(t, cron=None, every=86400, overlap='skip', message={'body': 'y'}), 200).json()
    eq((replaced['next'], replaced['overlap'], replaced['message']['body']), (first['next'], 'skip', 'y'))
    eq(want(t.call('PATCH', path, b'{"paused": true}', MERGE_PATCH), 200).json()['next'], [])
    eq(want(t.call('PATCH', path, {'paused': False}), 200).json()['next'], first['next'])
    eq([due[4:] for due in want(put(t, time_zone='Asia/Kolkata'), 200).json()['next']], ['-02-28T18:30:00.000Z'] * 3)
    want(t.delete(path), 204)
    for response in (t.get(path), t.delete(path), t.call('PATCH', path, {'paused': True})):
        want(response, 404, 'schedule-not-found')


@check('a conditional change neither overwrites another change nor brings a schedule back')
def conditions(t):
    path = t.q + '/~schedules/s'
    first = want(t.call('PUT', path, YEARLY, {'If-None-Match': '*'}), 201).headers['etag']
    want(t.call('POST', path + '/~run'), 201)
    eq(want(t.get(path), 200).headers['etag'], first)
    for tags in '*', first:
        want(t.call('PUT', path, YEARLY, {'If-None-Match': tags}), 412, 'already-exists')
    second = want(t.call('PUT', path, {**YEARLY, 'overlap': 'skip'}, {'If-Match': f'"0", {first}'}), 200).headers['etag']
    for method, body in ('PUT', YEARLY), ('PATCH', {'paused': True}), ('DELETE', None):
        for tags in first, 'W/' + second:
            want(t.call(method, path, body, {'If-Match': tags}), 412, 'etag-mismatch')
    third = want(t.call('PATCH', path, {'paused': True}, {'If-Match': '*'}), 200).headers['etag']
    want(t.call('DELETE', path, None, {'If-Match': third}), 204)
    for tags in '*', third:
        want(t.call('PUT', path, YEARLY, {'If-Match': tags}), 412, 'etag-mismatch')
    eq(names(t), [])


@check('a run that is retried with its Idempotency-Key sends one message')
def keyed_runs(t):
    path, key = t.q + '/~schedules/s/~run', {'Idempotency-Key': 'click'}
    want(t.call('PUT', t.q + '/~settings', {'partitions': 2}), 201)
    for name in 's', 'other':
        want(put(t, name, overlap='skip'), 201)
    first, second = (want(t.call('POST', path, None, key), 201) for _ in range(2))
    eq((second.json(), first.headers.get('idempotency-replayed'), second.headers['idempotency-replayed']), (first.json(), None, 'true'))
    want(t.call('POST', t.q + '/~schedules/other/~run', None, key), 422, 'idempotency-key-reused')
    refused(t.call('POST', path, None, {'Idempotency-Key': 'two words'}), 'Idempotency-Key')
    eq(want(t.get(t.q + '/~stats'), 200).json()['visible'], 1)


@check('a step from a weekday ends on Saturday, unless its range includes Sunday')
def weekday_steps(t):
    for weekdays, wanted in ('fri/2', {'Fri'}), ('5-7/2', {'Fri', 'Sun'}):
        times = put(t, cron='0 0 * * ' + weekdays).json()['next']
        eq({datetime.datetime.fromisoformat(due).strftime('%a') for due in times}, wanted)


@check('the message of a schedule is shown as a PUT reads it')
def messages(t):
    largest = base64.b64encode(b'\xff' * 65536).decode()
    for message in ({'body': {'n': [1, None]}, 'content_type': 'application/json', 'ttl': 0},
                    {'body': '\x01' * 65536, 'content_type': 'text/plain', 'meta': {f'm{n}': 'v' for n in range(14)}},
                    {'body_base64': largest, 'content_type': 'image/png', 'priority': 2, 'group': 'g', 'persistent': True}):
        that(put(t, message=message).status < 300, 'a message was refused')
        eq(t.get(t.q + '/~schedules/s').json()['message'], message)
    that('message' not in t.get(t.q + '/~schedules/s?detail=attributes').json(), 'detail=attributes has the message')
    want(put(t, message={'body': 'x' * 65537}), 413, 'body-too-large')


@check('schedules are listed in pages, and count as a queue of the account')
def listing(t):
    wanted = [f's{n:02}' for n in range(20)]
    for name in reversed(wanted):
        want(put(t, name, message={'body': 'x' * 60000}), 201)
    for query, pages in (('?limit=7', 3), ('', 2), ('?detail=attributes', 1)):
        found, path = [], t.q + '/~schedules' + query
        while path:
            response = want(t.get(path), 200)
            found.append([item['name'] for item in response.json()])
            path = next_of(response)
        eq((sum(found, []), len(found)), (wanted, pages), query)

    def used():
        limits = t.get(t.a + '/~limits').json()
        return [limits[name]['used'] for name in ('schedules', 'queues', 'stored_bytes')]
    t.until(lambda: used() == [20, 1, 1200000], 30, 'the usage')
    want(t.delete(t.q + '/~settings?purge=true'), 204)
    t.until(lambda: used() == [0, 0, 0], 30, 'the usage after the deletion')


@check('a purge and a reset of the settings keep the schedules')
def purges(t):
    want(put(t), 201)
    t.put(t.q + '/m')
    want(t.call('PATCH', t.q + '/~settings', {'max_claimed': 1}), 200)
    for path in (t.q + '?match_hidden=true', t.q + '/~settings', t.a + '?match_hidden=true'):
        t.delete(path)
        eq((names(t), t.ids()), (['s'], []), path)


@check('a wrong schedule is refused with its position or a suggestion')
def mistakes(t):
    for fields, text in (({'cron': '30 25 * * *'}, 'position 4'), ({'cron': '0 0 31 2 *'}, 'never matches'),
                         ({'cron': '0 30 2 * * *'}, 'seconds'), ({'cron': '0 0 * * mon\x00'}, 'position 12'),
                         ({'cron': 5}, 'string'), ({'cron': '1,' * 300}, '512'), ({'cron': None}, 'either'), ({'every': 60}, 'either'),
                         ({'time_zone': 'europe/berlin'}, '`Europe/Berlin`?'), ({'time_zone': 'New York'}, '`America/New_York`?'),
                         ({'time_zone': 'Europe/Berln'}, '`Europe/Berlin`?'), ({'time_zone': 'Europe/../UTC'}, 'unknown'),
                         ({'time_zone': 'localtime'}, 'unknown'), ({'time_zone': 'Europe'}, 'unknown'), ({'time_zone': ''}, 'IANA'),
                         ({'cron': None, 'every': 60, 'time_zone': 'UTC'}, 'only with'), ({'overlap': 'wait'}, 'skip'),
                         ({'paused': 1}, 'true or false'), ({'message': None}, 'needs a `message`'),
                         ({'message': {'meta': {'schedule': 'x'}}}, 'Do not set them'),
                         ({'message': {'meta': {f'm{n}': 'v' for n in range(15)}}}, 'leave room'),
                         ({'message': {'meta': {'large': 'v' * 4080}}}, 'leave room'),
                         *(({'cron': None, 'every': every}, 'from 10') for every in (9, -10, 10.5, '60', 366 * 86400 + 1))):
        refused(put(t, **fields), text)
    refused(put(t, timezone='UTC'), '`time_zone`?', 'invalid-json')
    for field in ('id', 'hide', 'at', 'producer', 'sequence'):
        refused(put(t, message={'body': 'x', field: 1}), f'`{field}`', 'invalid-json')
    want(t.call('PUT', t.q + '/~schedules/s', []), 400, 'invalid-json')
    want(t.call('PUT', t.q + '/~schedules/s', b'{}', {'Content-Type': 'text/xml'}), 415)
    want(put(t, '~s'), 400, 'invalid-name')
    eq(names(t), [])
    want(put(t, cron=' 30\t2  * Jan-MAR 0,7\r\n'), 201)


@check('a queue refuses a schedule whose message it cannot take')
def queue_rules(t):
    grouped = {'body': 'x', 'group': 'g'}
    want(put(t, message=grouped), 201)
    refused(t.call('PATCH', t.q + '/~settings', {'partitions': 2}), 'schedules', 'invalid-settings')
    want(put(t), 200)
    want(t.call('PATCH', t.q + '/~settings', {'partitions': 2, 'max_body': 1024, 'max_ttl': 600}), 200)
    refused(put(t, message=grouped), 'partitioned')
    want(t.call('PATCH', t.q + '/~settings', {'durability': 'memory'}), 200)
    for message, status, slug, setting in (({'body': 'x' * 1025}, 413, 'body-too-large', 'max_body'),
                                           ({'ttl': 601}, 400, 'ttl-too-long', 'max_ttl'),
                                           ({'persistent': True}, 409, 'durability-unavailable', 'memory')):
        detail = want(put(t, message=message), status, slug).json()['detail']
        that(setting in detail, detail)
    want(t.delete(t.q + '/~settings?purge=true'), 204)
    eq(names(t), [])
    fifo = t.a + '/q.fifo'
    want(t.call('PATCH', fifo + '/~settings', {'groups': 'fifo'}), 200)
    refused(put(t, queue=fifo), 'needs a `group`')
    want(put(t, queue=fifo, message=grouped), 201)
    delivery = want(t.post(t.a + '/source/~subscriptions', {'queue': 'copies'}), 201).json()['delivery_queue']
    refused(put(t, queue=f'{t.a}/{delivery}'), 'delivery queue')


@check('a schedule runs on request, and its failed job is retried on request')
def run_and_retry(t):
    path = t.q + '/~schedules/s/~run'
    want(t.call('POST', path), 404, 'schedule-not-found')
    want(put(t, overlap='skip'), 201)
    sent = want(t.call('POST', path), 201).json()
    want(t.call('POST', path), 412, 'already-exists')
    job, = want(t.call('POST', t.q + '?hide=600&detail=full'), 200).json()
    failure = {'id': sent['id'], 'receipt': job['receipt'], 'outcome': 'retry', 'after': 600}
    eq(want(t.call('POST', t.q + '/~ack', {'messages': [failure]}), 200).json()['results'][0]['state'], 'delayed')
    want(t.call('POST', t.q + '/~retry'), 202)
    want(t.get(t.q + '?wait=30'), 200)
