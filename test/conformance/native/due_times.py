"""`at` and long delays: native.md section 5.4."""
import datetime
import urllib.parse

from support.assertions import eq
from conformance.native.harness import check, near, want

DAY = 86400


def ahead(seconds, offset_hours=0):
    zone = datetime.timezone(datetime.timedelta(hours=offset_hours))
    return (datetime.datetime.now(zone) + datetime.timedelta(seconds=seconds)).isoformat(timespec='seconds')


def at(text):
    return 'at=' + urllib.parse.quote(text)


def times(t, name):
    """The message's due time, and how long it lives after that."""
    message = want(t.get(f'{t.q}/{name}?detail=full'), 200).json()
    due, expires = (datetime.datetime.fromisoformat(message[field]) for field in ('due', 'expires'))
    return due, (expires - due).total_seconds()


@check('a message is due at its time in any offset, and its ttl starts then')
def inserts(t):
    want(t.call('PATCH', t.q + '/~settings', {'default_ttl': 4 * DAY}), 200)
    for name, due, ttl in (('a', ahead(30 * DAY), None), ('b', ahead(600, 5.5), 60), ('c', ahead(365 * DAY, -8), 60)):
        want(t.call('PUT', f'{t.q}/{name}?{at(due)}' + (f'&ttl={ttl}' if ttl else ''), b''), 201)
        eq(times(t, name), (datetime.datetime.fromisoformat(due), ttl or 4 * DAY))
    due = ahead(DAY, 2)
    t.put(f'{t.q}/plus?ttl=5&at={due}')
    eq(times(t, 'plus')[0], datetime.datetime.fromisoformat(due))
    want(t.call('PUT', f'{t.q}/year?hide={366 * DAY}', b''), 201)
    near(t.get(t.q + '/year').json()['hide'], 366 * DAY)
    eq((times(t, 'year')[1], t.ids()), (4 * DAY, []))


@check('a time in the past means now, even if the queue has a delay')
def past(t):
    want(t.call('PATCH', t.q + '/~settings', {'default_hide': 600}), 200)
    for name, due in zip('abcd', (ahead(-DAY), '0001-01-01T00:00:00Z', '1970-01-01t00:00:00.5z', '2016-12-31T23:59:60Z')):
        t.put(f'{t.q}/{name}?ttl=100&{at(due)}')
        near(t.get(f'{t.q}/{name}').json()['ttl'], 100)
    eq(t.ids(), list('abcd'))


@check('a waiting worker gets the message when it is due')
def delivery(t):
    due = ahead(2)
    t.put(f'{t.q}/a?{at(due)}')
    eq([m['id'] for m in t.claim('&wait=30')], ['a'])
    eq(datetime.datetime.fromisoformat(ahead(0.1)) >= datetime.datetime.fromisoformat(due), True, 'not early')


@check('an invalid time changes nothing')
def invalid(t):
    t.put_all('a')
    for text in ('', 'tomorrow', '1900000000', '2030-01-01', '2020-01-01T00:00:00', '2020-01-01T00:00Z',
                 '2020-02-30T00:00:00Z', '2020-01-01T24:00:00Z', '2020-01-01T00:00:00.Z', '2020-01-01T00:00:00+01',
                 ahead(367 * DAY), '9999-12-31T23:59:59Z'):
        for method in ('PUT', 'POST'):
            eq(want(t.call(method, f'{t.q}/a?{at(text)}', b''), 400, 'invalid-parameter').json()['parameter'], 'at')
        eq(t.batch([{'id': 'a', 'body': '', 'at': text}]).json()['results'][0]['status'], 400)
    for method, rest in (('PUT', '/a?hide=0&'), ('POST', '/a?hide=5&'), ('POST', '?'), ('POST', '?hide=5&'),
                         ('DELETE', '?'), ('DELETE', '/a?')):
        want(t.call(method, t.q + rest + at(ahead(60)), b''), 400, 'invalid-parameter')
    want(t.delete(t.q + '/a?if_claimed=wait'), 400, 'invalid-parameter')
    eq(t.batch([{'id': 'a', 'at': ahead(60), 'hide': 1}, {'id': 'a', 'at': 5}]).json()['failed'], 2)
    eq(t.get(t.q).json(), [{'id': 'a', 'ttl': 0, 'hide': 0, 'body': 'a'}])


@check('an entry with its own delay ignores that of the query')
def batches(t):
    want(t.call('PATCH', t.q + '/~settings', {'default_ttl': 4 * DAY}), 200)
    own, shared = ahead(DAY), ahead(2 * DAY)
    entries = [{'id': 'a', 'at': own}, {'id': 'b', 'hide': 0}, {'id': 'c'}]
    eq(t.post(f'{t.q}/~messages?{at(shared)}', {'messages': entries}).json()['failed'], 0)
    eq(([times(t, name)[0].isoformat() for name in 'ac'], t.ids()), ([own, shared], ['b']))
    eq(t.post(f'{t.q}/~messages?hide=0', {'messages': entries}).json()['failed'], 0)
    eq(t.ids(), ['b', 'c'])


@check('a POST reschedules a message, unless it is claimed')
def rescheduling(t):
    t.put(t.q + '/a?ttl=100')
    for due, query, ttl in ((ahead(200 * DAY), '', 100), (ahead(DAY), '', 100), (ahead(2 * DAY), '&ttl=50', 50)):
        want(t.post(f'{t.q}/a?{at(due)}{query}'), 204)
        eq(times(t, 'a'), (datetime.datetime.fromisoformat(due), ttl))
    want(t.post(f'{t.q}/a?{at(ahead(-5))}'), 204)
    near(t.claim()[0]['ttl'], 50)
    want(t.post(f'{t.q}/a?{at(ahead(DAY))}'), 409, 'message-claimed')
    want(t.post(f'{t.q}/none?{at(ahead(DAY))}'), 404, 'message-not-found')


@check('a copy is due with its original')
def copies(t):
    want(t.call('PATCH', t.q + '/~settings', {'default_ttl': 4 * DAY}), 200)
    want(t.post(t.a + '/source/~subscriptions', {'queue': 'q'}), 201)
    due = ahead(100 * DAY)
    t.put(f'{t.a}/source/a?{at(due)}')
    t.until(lambda: t.ids('&match_hidden=true'), 30, 'the copy')
    eq(times(t, t.ids('&match_hidden=true')[0]), (datetime.datetime.fromisoformat(due), 4 * DAY))
