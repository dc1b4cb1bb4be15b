"""A request is carried out as written, or refused. The error names the part and its remedy, and nothing changes."""
import json
from typing import Any

from support.assertions import eq, that
from conformance.native.harness import check, want

FORM = {'Content-Type': 'application/x-www-form-urlencoded'}


def refuses(t: Any, words: str, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None) -> None:
    detail = want(t.call(method, path, body, headers), 400).json()['detail']
    that(words in detail, f'{method} {path}: {detail}')


def refuses_entry(t: Any, words: str, tail: str, entry: dict[str, Any], **envelope: Any) -> None:
    result, = want(t.post(f'{t.q}/{tail}', {'messages': [entry], **envelope}), 200).json()['results']
    that(result['status'] == 400 and words in result['problem']['detail'], f'{tail} {entry}: {result}')


@check('a body that is not read is refused, but {} and null are not')
def bodies(t: Any) -> None:
    t.put(t.q + '/a?ttl=0')
    refuses(t, '~raw', 'POST', t.q, b'job', FORM)
    refuses(t, '~raw', 'POST', t.q + '?ttl=60', b'job', FORM)
    refuses(t, '~ack', 'DELETE', t.q, {'ids': ['b']})
    refuses(t, 'PUT', 'POST', t.q + '/a', {'hide': 60})
    refuses(t, 'messages/retry', 'POST', t.q + '/~retry', {'ids': ['a']})
    for method, path in (('GET', t.q), ('DELETE', t.a), ('DELETE', t.q + '/a'), ('DELETE', t.q + '/~settings?purge=true')):
        refuses(t, 'takes no body', method, path, {'limit': 1})
    eq(t.get(t.q).json(), [{'id': 'a', 'ttl': 0, 'hide': 0, 'body': ''}])
    for blank in (b'{}', b' { }\n', b'null'):
        want(t.call('POST', t.q + '/~retry', blank), 202)


@check('a change refuses the parameters of other requests, except those of 2011 on its routes')
def inapplicable_parameters(t: Any) -> None:
    t.put_all('ab')
    for method, tail, name in (('DELETE', '?priority=9', 'priority'), ('DELETE', '?group=g', 'group'),
                               ('DELETE', '?_limit=1', '_limit'), ('PUT', '/c?receipt=r1.x', 'receipt'),
                               ('POST', '?hide=60&priority=9', 'priority'), ('DELETE', '/~settings?limit=1', 'limit')):
        refuses(t, f'Parameter {name} ', method, t.q + tail)
    refuses(t, 'take=true', 'POST', t.q + '/~ack?hide=60', {'messages': [{'id': 'a'}]})
    refuses(t, 'prefix is empty', 'DELETE', t.a + '?prefix=')
    eq(t.ids('&prefix=&marker='), ['a', 'b'])
    want(t.delete(t.q + '/a?ttl=1&hide=1&limit=1&marker=&match_hidden=true&wait=0'), 204)
    want(t.post(t.q + '/~ack?take=true&hide=60&on_empty=200', {'messages': []}), 200)


@check('a read refuses a misspelt parameter, and no other')
def misspelt_parameters(t: Any) -> None:
    t.put_all('a')
    for name, meant in (('limt', 'limit'), ('Limit', 'limit'), ('matchHidden', 'match_hidden'), ('match_meta[]', 'match_meta')):
        refuses(t, f'did you mean {meant}?', 'GET', f'{t.q}?{name}=1')
    eq(t.ids('&_=1&_limit=1&t=2&utm_source=x&hide=60&priority=9'), ['a'])


@check('an empty receipt is refused, and so is one that would not be read')
def receipts(t: Any) -> None:
    t.put_all('a')
    refuses(t, 'is empty', 'DELETE', t.q + '/a?receipt=')
    refuses(t, 'is empty', 'DELETE', t.q + '/a', None, {'Burrow-Receipt': ''})
    refuses(t, 'every group', 'DELETE', t.q, None, {'Burrow-Group': 'g'})
    refuses(t, 'every group', 'POST', t.q + '/~retry', None, {'Burrow-Group': 'g'})
    refuses(t, 'one message', 'POST', t.q + '?hide=60', None, {'Burrow-Receipt': 'r1.x'})
    refuses_entry(t, 'is empty', '~ack', {'id': 'a', 'receipt': ''})
    eq(t.ids(), ['a'])


@check('unknown fields and outcomes are refused, but what a list has returned is not')
def fields(t: Any) -> None:
    t.put_all('a')
    job, = t.claim()
    held = {'id': 'a', 'receipt': job['receipt']}
    refuses_entry(t, 'belongs in body', '~messages', {'payload': 'x'})
    refuses_entry(t, 'use hide or at', '~messages', {'body': 'x', 'delay': 60})
    refuses(t, 'Field hide is unknown', 'POST', t.q + '/~messages', {'messages': [{'body': 'x'}], 'hide': 60})
    for words, more in (('outcome', {'outcome': 'dead'}), ('outcome', {'outcome': 5}), ('outcome', {'error': 'down'}),
                        ('after', {'outcome': 'done', 'after': 5}), ('~settle', {'result': 1}), ('colour', {'colour': 1})):
        refuses_entry(t, words, '~ack', {**held, **more})
    refuses_entry(t, '~settle', '~extend', {**held, 'outcome': 'reject'}, hide=0)
    eq((t.ids(), t.ids('&match_hidden=true')), ([], ['a']))
    eq(t.post(t.q + '/~ack', {'messages': [job]}).json()['failed'], 0)
    eq(t.batch([job]).json()['failed'], 0)


@check('a batch refuses the headers of one message, unless every entry repeats them', direct=True)
def batch_headers(t: Any) -> None:
    entry = {'body': 'x', 'group': 'g', 'meta': {'kind': 'mail'}, 'producer': 'p', 'sequence': 1}
    headers = {'Burrow-Group': 'g', 'Burrow-Meta-Kind': 'mail', 'Burrow-Producer': 'p', 'Burrow-Sequence': '1'}
    for name, value in {**headers, 'If-None-Match': '*', 'Burrow-Receipt': 'r1.x'}.items():
        refuses(t, f'Header {name} ', 'POST', t.q + '/~messages', {'messages': [entry, {'body': 'y'}]}, {name: value})
    eq(t.ids(), [])
    trace = {'traceparent': '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01'}
    eq(want(t.post(t.q + '/~messages', {'messages': [entry]}, {**headers, **trace}), 200).json()['failed'], 0)


@check('a batch with another content type is refused, but a document that only resembles one is a message')
def batch_as_form(t: Any) -> None:
    batch = json.dumps({'messages': [{'body': 'x'}]}, indent=1).encode()
    refuses(t, 'application/json', 'POST', t.q + '/~messages', batch, FORM)
    eq(t.ids(), [])
    want(t.post(t.q + '/~raw', batch, FORM), 201)
    for entry in ({'id': 'a'}, {'body': 'x', 'role': 'user'}):
        want(t.post(t.q + '/~messages', json.dumps({'messages': [entry]}).encode(), FORM), 201)


@check('a delay cannot exceed the ttl of the same request, but can equal it')
def delay_within_ttl(t: Any) -> None:
    refuses(t, 'exceeds ttl', 'PUT', t.q + '/a?hide=61&ttl=60', b'x')
    refuses_entry(t, 'exceeds ttl', '~messages', {'body': 'x', 'hide': 61, 'ttl': 60})
    refuses_entry(t, 'exceeds ttl', '~messages?ttl=60', {'body': 'x', 'hide': 61})
    eq(t.ids('&match_hidden=true'), [])
    t.put(t.q + '/a?hide=60&ttl=60')
    t.put(t.q + '/state?hide=31536000&ttl=86400')  # as Celery stores the state of an unfinished task
    t.put(t.q + '/b?hide=60&ttl=0')
    refuses(t, 'exceeds ttl', 'POST', t.q + '/b?hide=61&ttl=60')
    eq(t.get(t.q + '/b').json()['ttl'], 0)


@check('a Content-Encoding that does not fit into the metadata is refused', direct=True)
def encoding(t: Any) -> None:
    full = {f'Burrow-Meta-m{n}': 'x' for n in range(16)}
    refuses(t, 'Header Content-Encoding', 'PUT', t.q + '/a', b'x', {'Content-Encoding': 'gzip', **full})
    eq(t.ids(), [])


@check('a new setting that could not take effect is refused, but a stored one is not')
def idle_settings(t: Any) -> None:
    path = t.q + '/~settings'
    before = t.get(path).json()
    for method in ('PUT', 'PATCH'):
        for name, value in (('max_group_claimed', 1), ('group_rate', 5), ('release_holds_group', True)):
            refuses(t, f'{name} has no effect', method, path, {name: value})
        refuses(t, 'retry_delay_max', method, path, {'retry_delay': 3601})
    eq(t.get(path).json(), before)
    want(t.call('PATCH', path, {'groups': 'fair', 'retry_delay_max': 7200}), 200)
    want(t.call('PATCH', path, {'max_group_claimed': 1, 'retry_delay': 7200}), 200)
    want(t.call('PATCH', path, {'groups': 'none', 'retry_delay_max': 60}), 200)
    want(t.call('PUT', path, {'max_group_claimed': 1, 'retry_delay': 7200}), 200)
    refuses(t, 'max_group_claimed', 'PATCH', path, {'max_group_claimed': 2})
