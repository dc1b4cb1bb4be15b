"""Concurrent sends share requests, in JavaScript, Python's threads and asyncio. The programs are sharing.py and sharing.cjs."""
import collections
import contextlib
import io
import json
import threading
import time

from support.npm import npm_package
from support.pypi import python_with
from support.stand_in import StandIn
from support.waiting import eventually, wait
from workers.connection_cases import ForwardProxy
from workers.harness import DEBIAN_PYTHON, HERE, NODE, PYTHON

PLACES, MAX_REQUESTS, MAX_CONNECTIONS = 4, 64, 128
Insert = collections.namedtuple('Insert', 'key body entries')


class InsertProxy(StandIn):
    """Records inserts. `rule` can delay one, and returns a status, 'drop' for a lost request, 'lose' for a lost response,
    or None to forward it."""

    def __init__(self, case, rule):
        super().__init__(case.service.nodes[0].http, '')
        self.server.socket.listen(2 * MAX_CONNECTIONS)
        self.rule, self.inserts, self.lookups = rule, [], 0

    def answer(self, request):
        body, request.action = request.rfile.read(int(request.headers.get('Content-Length', 0))), None
        self.lookups += '~settings' in request.path
        if '~messages' in request.path:
            insert = Insert(request.headers['Idempotency-Key'], body, len(json.loads(body)['messages']))
            self.inserts.append(insert)
            request.action = self.rule(insert)
        if request.action == 'drop':
            request.close_connection = True
            return
        if isinstance(request.action, int):
            return self.send(request, request.action, {}, b'')
        socket_file, request.rfile = request.rfile, io.BytesIO(body)
        super().answer(request)
        request.rfile = socket_file

    def pass_on(self, request, *response):
        if request.action == 'lose':
            request.close_connection = True
        else:
            super().pass_on(request, *response)


def after_stalled_places(case, rule=lambda insert: None):
    """The first requests get no response until a batch or a fifth one arrives, so the remaining calls have to wait together."""
    overtaken = threading.Event()

    def stall(insert):
        if insert.entries > 1 or sum(len(each.body) < 50_000 for each in proxy.inserts) > PLACES:  # a large one needs no place
            overtaken.set()
        return rule(insert) if overtaken.wait(60) else 403

    proxy = InsertProxy(case, stall)
    return contextlib.closing(proxy)


def start(case, scenario, *words, proxy=None, role='owner', more_urls=()):
    program = [NODE, HERE + '/sharing.cjs'] if case.front_end == 'javascript' else [PYTHON, HERE + '/sharing.py', case.front_end]
    url = ','.join(f'{each}/v1.0/{case.queue}' for each in (proxy.url if proxy else case.service.urls[0], *more_urls))
    return case.launch([*program, scenario, url, *words], case.service.tokens[role])


def start_sending(case, messages, proxy=None, scenario='together', deadline=60, role='owner'):
    return start(case, scenario, case.write('plan', json.dumps({'messages': messages, 'deadline': deadline})), proxy=proxy, role=role)


def report_of(program):
    if program.exit_code() != 0:
        raise RuntimeError('the sender has failed')
    return json.loads(program.output().splitlines()[-1])


def send(*arguments, **options):
    """Returns an id or an error for each message."""
    return report_of(start_sending(*arguments, **options))['results']


def numbered(count, size=0):
    return [{'body': str(index).ljust(size)} for index in range(count)]


def are_stored_once(case, messages, results):
    confirmed = {result: message['body'] for message, result in zip(messages, results) if isinstance(result, str)}
    return confirmed == {name: message['body'] for name, message in case.messages().items()}


def failures(results):
    return [result for result in results if not isinstance(result, str)]


def shared_errors(case):
    case.configure(max_body=100, priorities=1)
    invalid = [{'body': 'x' * 101}, {'body': 'x' * 100_000}, {'body': '', 'id': 'a/b'}, {'body': '', 'ttl': -1}, {'body': '', 'priority': 'top'}]
    if case.front_end == 'javascript':
        invalid.append({'body': '', 'id': '\ud800'})  # the node refuses the whole request
    messages = [*numbered(20), *invalid, {'body': 'urgent', 'priority': 5}]
    with after_stalled_places(case) as proxy:
        results = send(case, messages, proxy)
    case.check('concurrent sends share a request, and get their own ids',
               any(insert.entries > 1 for insert in proxy.inserts) and are_stored_once(case, messages, results), results)
    case.check('a warning about one of them is logged', 'priority-lowered' in case.workers[-1].output())
    alone = send(case, [{**message, 'idempotency_key': str(index)} for index, message in enumerate(invalid)])
    case.check('an invalid message fails alone, with the error of a request of its own', failures(results) == alone, (failures(results), alone))


def shared_foreign_response(case):
    if case.front_end != 'asyncio':
        return
    with contextlib.closing(StandIn(case.service.nodes[0].http, '')) as proxy:
        proxy.rules['~messages'] = (200, {'message': 'welcome'})
        case.check('each call of a batch gets an exception of its own', start(case, 'own_errors', proxy=proxy).exit_code() == 0)


def shared_retries(case):
    messages = numbered(40)
    with after_stalled_places(case, lambda insert: 'lose' if proxy.inserts.count(insert) <= 2 else None) as proxy:
        results = send(case, messages, proxy)
    case.check('a batch whose response is lost is retried unchanged', not failures(results) and are_stored_once(case, messages, results)
               and sum(insert.entries for insert in set(proxy.inserts)) == 40, results)


def shared_size(case):
    messages = numbered(40, 40_000)
    with after_stalled_places(case, lambda insert: 413 if len(insert.body) > 100_000 else None) as proxy:
        results = send(case, messages, proxy)
    case.check('a batch is limited in bytes', 100_000 < max(len(insert.body) for insert in proxy.inserts) < 300_000)
    case.check('and is split for a proxy with a lower limit', not failures(results) and case.stats()['visible'] == 40, results)


def shared_full_queue(case):
    case.configure(max_messages=10)
    messages = numbered(30)
    with after_stalled_places(case) as proxy:
        results = send(case, messages, proxy, deadline=4)
    case.check('only the calls that find the queue full fail at their deadline', are_stored_once(case, messages, results)
               and [error['type'] for error in failures(results)] == ['/problems/queue-full'] * 20, results)


def shared_outage(case):
    """Four of these messages fill a batch."""
    has_ended = threading.Event()
    with contextlib.closing(InsertProxy(case, lambda insert: None if has_ended.is_set() else 503)) as proxy:
        program = start_sending(case, numbered(300, 60_000), proxy)
        wait(lambda: sum(count > 2 for count in collections.Counter(list(proxy.inserts)).values()) >= MAX_REQUESTS, 'the retries')
        case.check('requests that are retried free their places, up to a limit', len(set(proxy.inserts)) == MAX_REQUESTS)
        has_ended.set()
        case.check('all are stored after the outage', not failures(report_of(program)['results']) and case.stats()['visible'] == 300)


def shared_deadline(case):
    if case.front_end == 'asyncio':  # see shared_backlog
        return
    has_ended = threading.Event()
    with contextlib.closing(InsertProxy(case, lambda insert: has_ended.wait(120) and 503)) as proxy:
        results = send(case, numbered(1000), proxy, deadline=0)
        has_ended.set()
    case.check('a call that waits for a place beyond its deadline is not sent', {error['status'] for error in results} == {0}
               and any('waited for earlier requests' in error['text'] for error in results), results[-1])


def shared_connections(case):
    may_pass = threading.Event()
    messages = [{**message, 'idempotency_key': message['body']} for message in numbered(MAX_CONNECTIONS + 20)]
    with contextlib.closing(InsertProxy(case, lambda insert: None if may_pass.wait(120) else 503)) as proxy:
        program = start_sending(case, messages, proxy, 'beside_worker')
        wait(lambda: len(proxy.inserts) >= MAX_CONNECTIONS, 'the requests')
        case.send('job')
        case.check('a worker does not wait behind sends', eventually(lambda: not case.messages()))
        case.check('sends with a key go alone, on a limited number of connections', [insert.entries for insert in proxy.inserts] == [1] * MAX_CONNECTIONS)
        may_pass.set()
        case.check('the others follow', not failures(report_of(program)['results']))


def shared_burst(case):
    count = 500 if case.front_end == 'python' else 10_000  # one thread for each
    report = report_of(start_sending(case, numbered(count, 200)))
    case.check(f'{count} sends at once are stored, within 300 MiB', not failures(report['results']) and len(set(report['results'])) == count
               and eventually(lambda: case.stats()['visible'] == count) and report['peak_kib'] < 300 << 10, report['peak_kib'])


def shared_after_fork(case):
    if case.front_end != 'javascript':
        with after_stalled_places(case) as proxy:
            code = start(case, 'forked', proxy=proxy).exit_code()
        case.check("a forked process sends its own messages, and none of its parent's", code == 0 and case.stats()['visible'] == 40)


def shared_cancellation(case):
    if case.front_end != 'asyncio':
        return
    case.configure(max_messages=1)
    with contextlib.closing(InsertProxy(case, lambda insert: None)) as proxy:
        program = start(case, 'cancelled', proxy=proxy)
        wait(lambda: sum(b'"cancelled"' in insert.body for insert in proxy.inserts) > 1, 'a retry')
        case.write('cancel', '')
        wait(lambda: b'"cancelled"' not in proxy.inserts[-1].body, 'a retry without the cancelled call')
        case.configure(max_messages=10)
        case.check('a cancelled call is not retried in a full queue, and harms no other',
                   program.exit_code() == 0 and [message['body'] for message in case.messages().values()] == ['first', 'last'])


def shared_refusals(case):
    """The queue may have forgotten the key of a batch by the time it has room for the rest."""
    case.configure(max_messages=10)
    messages = numbered(30)
    with after_stalled_places(case) as proxy:
        program = start_sending(case, messages, proxy)
        wait(lambda: case.stats()['visible'] == 10, 'a full queue')
        stored = {message['body'] for message in case.messages().values()}
        case.configure(max_messages=30)
        results = report_of(program)['results']
    sent = collections.Counter(entry['body'] for insert in proxy.inserts for entry in json.loads(insert.body)['messages'])
    case.check('only the refused messages of a batch are sent again', all(sent[body] == 1 for body in stored)
               and not failures(results) and are_stored_once(case, messages, results), sent)


def send_past_stuck_attempt(case, action, is_forgotten, role='owner'):
    """The first attempt of a batch gets `action` and no further. Its retry finds room for all messages but one.

    Unless the queue soon forgets the key, that attempt arrives at the end. Returns whether each message is stored once.
    """
    def stop_first_batch(insert):
        if insert.entries == 1 or stuck.setdefault('insert', insert) is not insert:
            return None
        wait(lambda: case.stats()['visible'] == len(messages) - insert.entries, 'the other requests')
        return action

    def retries():
        batch = {entry['body'] for entry in json.loads(stuck['insert'].body)['messages']} if stuck else ()
        return [insert for insert in proxy.inserts if json.loads(insert.body)['messages'][0]['body'] in batch][1:]

    messages, stuck = numbered(30), {}
    case.call('DELETE', '?on_empty=200')
    case.configure(max_messages=len(messages) - 1, dedupe_window=1 if is_forgotten else 600)
    with after_stalled_places(case, stop_first_batch) as proxy:
        program = start_sending(case, messages, proxy, role=role)
        wait(lambda: any(insert.entries == 1 for insert in retries()) or (not is_forgotten and len(retries()) > 1), 'the retries')
        case.configure(max_messages=None)
        results = report_of(program)['results']
    if not is_forgotten:
        late = case.service.nodes[0].client().call('POST', f'/v1.0/{case.queue}/~messages', stuck['insert'].body, {
            'Idempotency-Key': stuck['insert'].key, 'Content-Type': 'application/json', 'Authorization': 'Bearer ' + case.service.tokens['owner']})
        assert late.status == 200, late.body
    return not failures(results) and are_stored_once(case, messages, results)


def shared_late_attempt(case):
    case.check('an attempt that arrives after its retry stores nothing twice', send_past_stuck_attempt(case, 'drop', False))
    case.check('nor does it if the sender may not read the settings', send_past_stuck_attempt(case, 'drop', False, 'producer'))
    case.check('once the queue has forgotten the key, such a sender resends only the refused messages',
               send_past_stuck_attempt(case, 'drop', True, 'producer'))


def shared_expiring_key(case):
    """A batch gets a 502, and its retries a full queue. The queue has room again only when their key has expired."""
    def fail_first_batch(insert):
        if insert.entries > 1 and first.setdefault('insert', insert) is insert:
            wait(lambda: case.stats()['visible'] == len(messages) - insert.entries, 'the other requests')
            return 502
        return None

    messages, first, window = numbered(30), {}, 4
    case.configure(max_messages=len(messages) - 1, dedupe_window=window)
    with after_stalled_places(case, fail_first_batch) as proxy:
        program = start_sending(case, messages, proxy)
        wait(lambda: case.stats()['visible'] == len(messages) - 1, 'a full queue')
        expiry = time.monotonic() + window

        def make_room_after_expiry(insert):
            if time.monotonic() > expiry:
                case.configure(max_messages=None)

        proxy.rule = make_room_after_expiry
        results = report_of(program)['results']
    case.check('confirmed messages leave a batch in doubt before its key expires', not failures(results) and are_stored_once(case, messages, results))


def shared_settings_lookup(case):
    """The first URL loses the first batch. The second finds room for all messages but one, so the sender reads the settings."""
    def lose_first_batch(insert):
        if insert.entries == 1 or seen.setdefault('batch', insert) != insert:
            return None
        wait(lambda: case.stats()['visible'] == len(messages) - insert.entries, 'the other requests')
        return 'drop'

    def note_change_of_node(insert):
        seen.setdefault('inserts at first', len(first.inserts))

    messages, seen = numbered(30), {}
    for role, lookup_status in (('producer', None), ('owner', 503), ('owner', None)):
        seen.clear()
        case.call('DELETE', '?on_empty=200')
        case.configure(max_messages=len(messages) - 1, dedupe_window=600)
        with after_stalled_places(case, lose_first_batch) as first, contextlib.closing(InsertProxy(case, note_change_of_node)) as second:
            second.rules['~settings'] = lookup_status
            plan = case.write('plan', json.dumps({'messages': messages, 'deadline': 60}))
            program = start(case, 'together', plan, proxy=first, role=role, more_urls=[second.url])
            wait(lambda: len(second.inserts) > 2, 'the retries')
            case.configure(max_messages=None)
            results = report_of(program)['results']
        returned = len(first.inserts) - seen['inserts at first']
        case.check(f'a lookup of the settings changes no node ({role}, {lookup_status})',
                   second.lookups and not returned and not failures(results) and are_stored_once(case, messages, results), (second.lookups, returned))


def shared_unknown_outcomes(case):
    for status in (502, 504):
        case.check(f'an attempt that arrives after its {status} stores nothing twice', send_past_stuck_attempt(case, status, False))


def shared_rate_limit(case):
    if case.front_end != 'asyncio':
        return
    case.configure(max_messages=1)
    with contextlib.closing(InsertProxy(case, lambda insert: 429 if len(proxy.inserts) == 1 else None)) as proxy:
        start(case, 'cancelled', proxy=proxy)
        case.write('cancel', '')
        case.check('a cancelled call is also dropped from a batch that has met a rate limit',
                   eventually(lambda: proxy.inserts and b'"cancelled"' not in proxy.inserts[-1].body))


def shared_fairness(case):
    if case.front_end == 'python':
        case.check('a free connection goes to the call that waits for it', start(case, 'in_turn').exit_code() == 0)


def shared_full_batches(case):
    """Four at a time, these batches would need twelve seconds to reach the proxy."""
    def hold(insert):
        if sum(each.entries for each in set(proxy.inserts)) == 200:
            have_arrived.set()
        return None if have_arrived.wait(60) else 403

    have_arrived = threading.Event()
    with contextlib.closing(InsertProxy(case, hold)) as proxy:
        results = send(case, numbered(200, 60_000), proxy, deadline=10)
        have_arrived.set()
    case.check('a full batch does not wait for a place', not failures(results), failures(results))


def shared_backlog(case):
    if case.front_end != 'asyncio':
        return
    with contextlib.closing(InsertProxy(case, lambda insert: time.sleep(0.8))) as proxy:
        results = send(case, numbered(3000), proxy, deadline=4)
    case.check('a gather can take longer than the deadline of one call', not failures(results), failures(results))


def shared_order(case):
    if case.front_end != 'javascript':
        return
    with contextlib.closing(InsertProxy(case, lambda insert: None)) as proxy:
        results = send(case, numbered(10), proxy)
    case.check('the sends of one Promise.all are one request, and keep their order', len(proxy.inserts) == 1 and results == list(case.messages()))
    order = report_of(start_sending(case, [], scenario='before_lone_calls'))
    case.check('a call that goes alone does not start before them', order == [True, False] * 6, order)


def shared_iterators(case):
    if case.front_end != 'javascript':
        return
    with contextlib.closing(InsertProxy(case, lambda insert: None)) as proxy:
        code = start_sending(case, numbered(320), proxy, 'from_iterators').exit_code()
    case.check('16 senders that read from a stream or an iterator stay together',
               code == 0 and case.stats()['visible'] == 640 and len(proxy.inserts) <= 100, len(proxy.inserts))


def patched_runtime(case):
    """The tools are in patched.py and patched.cjs."""
    if case.front_end == 'python':
        run_patched(case, [DEBIAN_PYTHON, HERE + '/patched.py'], ['gevent', 'gevent-with-threads', 'freezegun'])
    else:
        variables = {'NODE_PATH': npm_package('@sinonjs/fake-timers', '16.0.1') + '/node_modules'}
        run_patched(case, [NODE, HERE + '/patched.cjs'], ['sinon', 'node-test'], variables)


def current_gevent(case):
    if case.front_end == 'python':
        run_patched(case, [python_with('gevent', 'freezegun'), HERE + '/patched.py'], ['gevent', 'gevent-with-threads'])


def run_patched(case, program, tools, variables=None):
    case.configure(keep_finished=600)
    case.burrow_work('--concurrency', '4', '--quiet', '--', 'sh', '-c', 'cat > "$BURROW_RESULT_FILE"')
    with contextlib.closing(ForwardProxy(case)) as proxy:
        path = '/v1.0/' + case.queue
        urls = [f'http://127.0.0.1:{case.service.nodes[0].http}{path}', case.service.urls[0] + path,
                proxy.url.replace('//', '//ann:p%40ss@'), proxy.public + path]
        for tool in (*tools, *('late-' + tool for tool in tools)):
            case.check(f'sends, results and workers work with {tool} ({case.name})',
                       case.launch([*program, tool, *urls], case.service.tokens['owner'], variables).exit_code() == 0)


FRONT_ENDS = ('python', 'asyncio', 'javascript')
QUICK = (shared_errors, shared_retries, shared_after_fork, shared_cancellation, shared_refusals, shared_rate_limit, shared_fairness, shared_order,
         shared_late_attempt, shared_expiring_key, shared_settings_lookup, shared_foreign_response)
FULL = (*QUICK, shared_size, shared_full_queue, shared_outage, shared_deadline, shared_connections, shared_burst,
        shared_full_batches, shared_backlog, shared_iterators, shared_unknown_outcomes)
