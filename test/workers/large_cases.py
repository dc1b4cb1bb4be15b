"""`send` with large bodies, which travel without JSON if headers can carry their options."""
import contextlib
import json
import urllib.parse

from support.stand_in import StandIn
from workers.harness import TRACE

LARGE, ABOVE_JSON_LIMIT = 100_000, 7 << 20


class PathProxy(StandIn):
    """Records the last segment of each path, and loses the first `losses` responses."""

    def __init__(self, case, losses=0):
        super().__init__(case.service.nodes[0].http, '')
        self.targets, self.losses = [], losses

    def pass_on(self, request, status, fields, body):
        self.targets.append(urllib.parse.unquote(request.path.partition('?')[0].rpartition('/')[2]))
        if len(self.targets) <= self.losses:
            request.close_connection = True
        else:
            super().pass_on(request, status, fields, body)


def send(case, messages, urls=None):
    command = [*case.program('large_bodies'), case.queue_urls(urls), json.dumps(messages)]
    program = case.launch(command, case.service.tokens['producer'])
    program.exit_code()
    return program.output().splitlines()


def send_through_proxy(case, messages, losses=0):
    with contextlib.closing(PathProxy(case, losses)) as proxy:
        return send(case, messages, [proxy.url]), proxy.targets


def stored_body(case, id):
    return case.call('GET', f'/{urllib.parse.quote(id)}?detail=body').body


def large_body_options(case):
    options = {'delay': 600, 'ttl': 9000, 'group': 'ü ü', 'kind': 'scan', 'meta': {'note': 'ä, b'}, 'traceparent': TRACE}
    messages = [(kind, length, options) for length in (1, LARGE) for kind in ('bytes', 'text', 'json')]
    ids, targets = send_through_proxy(case, [*messages, ('bytes', LARGE, {'id': 'a ?ü', 'if_claimed': 'wait', 'priority': 3})])
    case.check('large bodies are sent raw', targets == ['~messages'] * 3 + ['~raw'] * 3 + ['a ?ü'], targets)
    stored = case.messages()
    fields = [[stored[id][name] for name in ('content_type', 'group', 'meta', 'trace')] + [stored[id]['ttl'] > 8000 > stored[id]['hide'] > 0]
              for id in ids[:6]]
    case.check('with the options that small ones get', fields[:3] == fields[3:] and stored['a ?ü']['priority'] == 3, fields)
    case.check('and unchanged', [stored_body(case, id) for id in ids[3:6]] == [b'\xff' * LARGE, 'ü'.encode() * LARGE, b'["%b"]' % (b'x' * LARGE)])


def large_body_in_json(case):
    unfit = [{'meta': {'note': 'padded '}}, {'meta': {'note': ' padded'}}, {'meta': {'note': ''}}, {'group': 'a/b'}]
    ids, targets = send_through_proxy(case, [('text', LARGE, options) for options in (*unfit, {'idempotency_key': 'mine'})])
    case.check("an option that no header can carry, or the caller's key, keeps a body in JSON", targets == ['~messages'] * 5, targets)
    stored = case.messages()
    case.check('and is stored', all(options.items() <= stored[id].items() for id, options in zip(ids, unfit)))


def large_body_once(case):
    ids, targets = send_through_proxy(case, [('bytes', LARGE, {})], losses=1)
    case.check('a raw body is stored once after a lost response', targets == ['~raw'] * 2 and list(case.messages()) == ids, (targets, ids))


def largest_bodies(case):
    refusals = send(case, [('bytes', 2 << 20, {}), ('bytes', 15 << 20, {})])
    case.check("a body above the queue's limit is refused", refusals == ['/problems/body-too-large [null]'] * 2)
    case.configure(max_body=16 << 20)
    key = {'idempotency_key': 'mine'}
    first, repeated, other, largest = send(case, [('bytes', ABOVE_JSON_LIMIT + extra, key) for extra in (0, 0, 1)] + [('bytes', 16 << 20, {})])
    case.check('a body that is too large for JSON is stored once with a key',
               first == repeated and 'key-reused' in other and len(stored_body(case, first)) == ABOVE_JSON_LIMIT)
    case.check('a body can have 16 MiB', len(stored_body(case, largest)) == 16 << 20)


CLIENTS = (large_body_options, large_body_in_json, large_body_once, largest_bodies)
