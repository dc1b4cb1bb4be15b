"""The cases that `burrow work` and both clients must pass."""
import collections
import hashlib
import io
import json
import random
import re
import signal
import time

from support.burrow_node import Client, Node
from support.stand_in import StandIn
from support.waiting import eventually, wait
from workers.harness import LONGEST_NAME, TRACE, Service, closed_url, is_alive

HIDE = 4  # short, but with room for heartbeats on a busy machine


class LossyProxy(StandIn):
    """Drops the first response that contains `text`, after the node has carried out the request."""

    def __init__(self, port, text, prefix='/burrow'):
        super().__init__(port, prefix)
        self.text, self.dropped, self.retry_after = text, 0, None

    def send(self, request, status, fields, body):
        if self.dropped or self.text not in body:
            return super().send(request, status, fields, body)
        self.dropped += 1
        if self.retry_after:
            return super().send(request, 502, {'Retry-After': self.retry_after}, b'')
        request.close_connection = True


class FaultyProxy(StandIn):
    """`fault` gets the path and the entries of a request, and returns a status and a document, or None to forward it."""

    def __init__(self, case, fault):
        super().__init__(case.service.nodes[0].http, '')
        self.fault, self.paths = fault, []

    def answer(self, request):
        body = request.rfile.read(int(request.headers['Content-Length']))
        self.paths.append(request.path)
        if response := self.fault(request.path, json.loads(body)['messages']):
            return self.send(request, response[0], {'Content-Type': 'application/json'}, json.dumps(response[1]).encode())
        socket_file, request.rfile = request.rfile, io.BytesIO(body)
        super().answer(request)
        request.rfile = socket_file


def outcomes(case):
    case.keep_dead_letters(2, retry_delay=1, retry_delay_max=1)
    case.send_all([case.entry(action, action) for action in ('done', 'broken', 'reject', 'release')])
    worker = case.start(concurrency=4)
    wait(lambda: case.events('end') and 'release' in (held := case.messages()) and 'due' in held['release'], 'the release')
    released = case.call('DELETE', '/release?detail=full').json()
    case.check('a release delays the job and uses no attempt', released['claims'] == 0 and released['hide'] <= 10, released)
    dead = wait(lambda: len(found := case.messages('-dead')) == 2 and found, 'two dead letters')
    reasons = {name: message['dead_letter']['reason'] for name, message in dead.items()}
    case.check('failing and rejected jobs become dead letters', reasons == {'broken': 'max_claims', 'reject': 'rejected'}, reasons)
    case.check('with their errors', all('no price for cocoa' in m['last_error']['text'] for m in dead.values()), dead)
    runs = collections.Counter(event.id for event in case.events('start') if event.id != 'release')
    case.check('after the allowed attempts', runs == {'done': 1, 'broken': 2, 'reject': 1}, runs)
    case.proceed()
    case.call('POST', '-dead/~redrive', {})
    wait(lambda: {e.id for e in case.events('end') if e.detail} == {'done', 'broken', 'reject'}, 'the redriven jobs')
    case.check('they finish after a redrive, and the worker stops cleanly', worker.stop() == 0 and not case.messages())


def bodies(case):
    sent = {'binary ?a=1&b#c': bytes(range(256)), ' empty ': b'', '$(touch x) `id` "ü" %41': random.Random(1).randbytes(1 << 20),
            '-n': '\ufefftext\0€\r\n'.encode()}
    for name, body in sent.items():
        case.send(name, 'show', body, 'north', content_type='image/png', group='acme', traceparent=TRACE)
    code = case.start(concurrency=2, exit_when_empty=True).exit_code()
    shown = {event.id: event.detail for event in case.events('shown')}
    wanted = {name: f'{hashlib.sha256(body).hexdigest()} image/png acme north {TRACE}' for name, body in sent.items()}
    case.check('bodies, ids and attributes arrive unchanged', shown == wanted, shown)
    case.check('the worker exits when the queue is empty', code == 0 and not case.messages(), code)


def stopping(case):
    case.send('first', 'hold')
    worker = case.start(concurrency=2, grace=600, hide=60)
    case.wait_for('start')
    wait(lambda: case.stats()['waiters'] == 1, 'the poll')
    worker.process.send_signal(signal.SIGTERM)
    wait(lambda: case.stats()['waiters'] == 0, 'the poll to close')
    case.send('second', 'hold')
    case.proceed()
    code, left = worker.exit_code(), {name: m['claims_total'] for name, m in case.messages().items()}
    case.check('SIGTERM lets the running job finish and claims no other', code == 0 and left == {'second': 0}, (code, left))


def second_signal(case):
    case.send('job', 'hold')
    worker = case.start(concurrency=2, grace=600, hide=60)
    case.wait_for('start')
    worker.process.send_signal(signal.SIGINT)
    code, job = worker.stop(), case.messages()['job']
    case.check('a second signal cancels and releases the job',
               code == 0 and case.events('cancelled') and (job['claims'], job['hide']) == (0, 0), (code, job))
    case.check('one log line names the job and the grace period', len(re.findall(r'.job. is cancelled.*grace.? is 600 s', worker.output())) == 1)


def refusals(case):
    case.send('job')
    wrong = case.service.tokens['consumer'][:-8] + 'a' * 8
    tries = {'a wrong key': case.start(token=wrong),
             'a producer key': case.start(token=case.service.tokens['producer']),
             'an unreachable node': case.start(urls=[url := closed_url()], exit_when_empty=True)}
    for (name, worker), text in zip(tries.items(), ('key', 'consumer', url)):
        case.check(f'{name} is a clear error', worker.exit_code() > 0 and text in worker.output(), worker.output())
    case.check('and none of these uses an attempt', case.messages()['job']['claims_total'] == 0)


def default_dead_letter(case):
    case.send('job', 'reject')
    code = case.start(exit_when_empty=True).exit_code()
    letter = wait(lambda: case.messages('-dead'), 'the dead letter')['job']
    case.check('without a rule a rejected job moves to NAME-dead, and does not expire',
               code == 0 and not case.messages() and letter['ttl'] == 0 and 'cocoa' in letter['last_error']['text'], letter)


def no_dead_letter(case):
    case.queue = 'shop/' + case.name.ljust(LONGEST_NAME, 'x')
    case.send('job', 'reject')
    worker = case.start(exit_when_empty=True)
    code, job = worker.exit_code(), case.messages()['job']
    case.check('if no queue accepts it a rejected job waits an hour, and the log says what to do',
               code == 0 and 3400 < job['hide'] <= 3600 and 'cocoa' in job['last_error']['text']
               and 'max_claims' in worker.output(), job)


def lost_response(case):
    proxy = LossyProxy(case.service.nodes[0].http, b'"receipt"', '')
    case.send('job')
    case.start(urls=[proxy.url], hide=600)
    case.wait_until_empty()
    proxy.close()
    case.check('a claim whose response is lost costs no attempt', proxy.dropped == 1 and case.attempts() == [1], case.attempts())


def stopped_after_lost_response(case):
    proxy = LossyProxy(case.service.nodes[0].http, b'"receipt"', '')
    proxy.retry_after = '60'
    case.send('job')
    worker = case.start(urls=[proxy.url], hide=600)
    worker.wait_for_output('retrying')
    code = worker.stop()
    proxy.close()
    case.check('a stopping worker leaves no claim whose response was lost', code == 0 and case.stats()['claimed'] == 0, code)


def slow_outcome(case):
    proxy = FaultyProxy(case, lambda path, entries: '~settle' in path and entries and (503, {}))
    case.send('job')
    case.start(urls=[proxy.url], hide=HIDE)
    case.wait_for('end')
    wait(lambda: sum('~extend' in path for path in proxy.paths) >= 4, 'extensions for longer than `hide`')
    proxy.fault = lambda path, entries: None
    case.wait_until_empty()
    proxy.close()
    case.check('a finished job stays claimed until its outcome is confirmed', case.attempts() == [1], case.attempts())


def refused_claim(case):
    case.send('job', 'hold')
    proxy = FaultyProxy(case, lambda path, entries: 'take=true' in path and len(proxy.paths) > 1 and (400, {'detail': 'no more'}))
    worker = case.start(urls=[proxy.url], concurrency=2, grace=600, hide=600)
    case.wait_for('start')
    wait(lambda: len(proxy.paths) > 1, 'the second claim')
    case.proceed()
    code = worker.exit_code()
    proxy.close()
    case.check('a refused claim is an error, but the running job finishes',
               code > 0 and 'no more' in worker.output() and not case.messages() and not case.events('cancelled'), code)


def refused_outcome(case):
    refusal = {'results': [{'status': 428}], 'messages': []}
    proxy = FaultyProxy(case, lambda path, entries: '~settle' in path and entries and (200, refusal))
    case.send('job')
    worker = case.start(urls=[proxy.url], hide=600, exit_when_empty=True)
    case.check('an outcome that can never be accepted is given up', worker.exit_code() == 0 and 'lost' in worker.output())
    proxy.close()


def early_polls(case):
    proxy = FaultyProxy(case, lambda path, entries: (200, {'results': [], 'messages': []}))
    begin = time.monotonic()
    case.start(urls=[proxy.url])
    wait(lambda: len(proxy.paths) > 30, 'many polls')
    case.check('polls that end at once are not repeated at once', time.monotonic() - begin > 1.4)
    proxy.close()


def nothing_to_claim(case):
    case.configure(paused={'take': True})
    case.send('job')
    paused = case.start(exit_when_empty=True)
    proxy = FaultyProxy(case, lambda path, entries: (308, {}))
    redirected = case.start(urls=[proxy.url], exit_when_empty=True)
    admin = case.start(urls=[f'http://127.0.0.1:{case.service.nodes[0].admin}'])
    case.check('exit_when_empty ends at a paused queue', paused.exit_code() == 0 and 'paused' in paused.output())
    case.check('and fails at an address that is not a node', redirected.exit_code() > 0 and '308' in redirected.output())
    case.check('the admin address is named as the mistake', admin.exit_code() > 0 and 'the admin address' in admin.output())
    proxy.close()


def waits_for_service(case):
    case.configure(paused={'take': True})
    case.send('job')
    worker = case.start(urls=[closed_url(), *case.service.urls])
    worker.wait_for_output('paused')
    case.configure(paused={'take': False})
    case.wait_until_empty()
    case.check('a worker outlasts a dead endpoint and a paused queue', case.attempts() == [1] and worker.stop() == 0)


def misconfigured(case):
    worker = case.start(variables={'BURROW_TLS_CA': None, 'NODE_EXTRA_CA_CERTS': None})
    case.check('a certificate that is not trusted is a clear error', worker.exit_code() > 0 and 'certificate' in worker.output())
    case.queue = 'shop/~reserved'
    case.check('and so is an invalid queue name', case.start().exit_code() > 0)


def full_of_keys(case):
    """Each claim of one job would store a key of 256 bytes."""
    for limit, partitions in ((['--limits-idempotency-keys', '8'], 1), (['--limits-idempotency-keys', '8'], 3),
                              (['--limits-stored-bytes', '8KiB'], 1)):
        with Node(arguments=['--auth', 'keys', *limit]) as node:
            node.start()
            case.service = Service([node], [f'http://127.0.0.1:{node.http}'])
            case.configure(partitions=partitions)
            case.write('events', '')
            case.send_all([case.entry(f'job-{index}') for index in range(40)])
            code = case.start(exit_when_empty=True).exit_code()
            sender = Client(node.http, token=case.service.tokens['producer'])
            sent = sender.call('PUT', f'/v1.0/{case.queue}/last', b'x', {'Idempotency-Key': 'sender'})
        case.check(f'with {limit} and {partitions} partitions, a worker finishes and leaves room for a sender',
                   code == 0 and case.attempts() == [1] * 40 and sent.status == 201, (code, sent.body))


def long_job(case):
    case.send('job', 'hold')
    workers = [case.start(concurrency=2, hide=HIDE) for _ in range(2)]
    case.wait_for('start')
    time.sleep(5 * HIDE)
    case.proceed()
    case.wait_until_empty()
    case.check('a job of five times `hide` runs once', case.attempts() == [1] and not case.events('cancelled')
               and [worker.stop() for worker in workers] == [0, 0], case.attempts())


def killed_worker(case):
    case.send('job', 'hold')
    worker = case.start(hide=HIDE)
    case.wait_for('start')
    children = case.wait_for('children')[0].detail.split() if case.front_end == 'command' else []
    worker.stop(signal.SIGKILL)
    wait(lambda: not any(map(is_alive, children)), 'the children to die')
    case.proceed()
    case.start()
    case.wait_until_empty()
    case.check('after kill -9 no child is left, and the job runs again', case.attempts() == [1, 2], case.attempts())


def restarts(case):
    case.keep_dead_letters(2)
    case.send('job', 'hold')
    codes = []
    for count in range(1, 11):
        worker = case.start(concurrency=2, grace=0)
        case.wait_for('start', count)
        codes.append(worker.stop())
    case.proceed()
    case.start()
    case.wait_until_empty()
    case.check('ten restarts during a job use no attempt', case.attempts() == [1] * 11 and codes == [0] * 10
               and not case.messages('-dead'), (case.attempts(), codes))


def frozen_worker(case):
    case.send('job', 'hold')
    worker = case.start(hide=HIDE)
    case.wait_for('start')
    worker.process.send_signal(signal.SIGSTOP)
    other = wait(lambda: case.call('POST', '?hide=600&wait=5&detail=full&on_empty=200').json(), 'the claim to expire')[0]
    worker.process.send_signal(signal.SIGCONT)
    case.wait_for('cancelled')
    case.check('a worker that was frozen for longer than `hide` cancels its job, and leaves it to the new holder',
               worker.stop() == 0 and case.call('DELETE', f'/job?receipt={other["receipt"]}').status == 204)


def replaced_job(case):
    case.send('job', 'hold')
    case.start(hide=HIDE, concurrency=2)
    case.wait_for('start')
    case.call('POST', '/~messages?if_claimed=replace', {'messages': [case.entry('job')]})
    case.wait_until_empty()
    kinds = [event.kind for event in case.events('start', 'cancelled', 'end')]
    case.check('with if_claimed=replace, a job is cancelled before its replacement starts', kinds == ['start', 'cancelled', 'start', 'end'], kinds)


def deleted_hung_job(case):
    case.send('hung', 'hang')
    case.start(hide=HIDE)
    case.wait_for('start')
    case.call('DELETE', '/hung')
    case.send('next')
    case.check('a deleted job that ignores its cancellation frees its slot', eventually(lambda: not case.messages(), 30))


def overlaps(events, key):
    """The events that start while another job with the same key runs."""
    running, found = set(), []
    for event in events:
        if event.kind == 'start' and key(event) in running:
            found.append(event)
        (running.add if event.kind == 'start' else running.discard)(key(event))
    return found


def group_order(case):
    case.configure(groups='fifo', retry_delay=1, retry_delay_max=1)
    chance = random.Random(7)
    groups = {f'g{group}': [f'g{group}-{index}' for index in range(25)] for group in range(6)}
    case.send_all([case.entry(groups[group][index], f'flaky {chance.choice([0] * 12 + [1, 1, 2])}', group=group)
                   for index in range(25) for group in groups])
    for _ in range(2):
        case.start(concurrency=8)
    case.wait_until_empty()
    events = case.events('start', 'end', 'cancelled')
    started = {group: [e.id for e in events if e.kind == 'start' and e.id in names] for group, names in groups.items()}
    finished = {group: [e.id for e in events if e.detail == 'ok' and e.id in names] for group, names in groups.items()}
    case.check('groups keep their order with concurrency 8 and failures', finished == groups and max(case.attempts()) == 3
               and all(ids == sorted(ids, key=groups[group].index) for group, ids in started.items())
               and not overlaps(events, lambda event: event.id.split('-')[0]), started)


def leader_killed(case):
    names = [f'job-{index}' for index in range(1000)]
    case.send_all([case.entry(name, 'flaky 0') for name in names])
    zone = wait(lambda: case.stats()['leader_zone'], 'a leader')
    leader, = (node for node in case.service.nodes if node.zone == zone)
    first = case.service.nodes.index(leader)
    workers = [case.start(urls=(case.service.urls * 2)[start:start + 3], concurrency=4, hide=15) for start in (first, (first + 1) % 3)]
    done_before = len(case.wait_for('end', 100))
    leader.kill()
    case.wait_for('end', 500)
    case.wait_until_empty()
    events = case.events('start', 'end', 'cancelled')
    case.check('1000 jobs finish while the leader is killed', done_before < 1000 and {e.id for e in events if e.detail == 'ok'} == set(names)
               and [worker.stop() for worker in workers] == [0, 0], done_before)
    case.check('and none runs in two workers at once', not (found := overlaps(events, lambda event: event.id)), found)
    leader.start()
    wait(leader.ready, 'the old leader to be ready')


def partitioned(case):
    case.configure(partitions=3)
    case.send_all([case.entry(f'job-{index}') for index in range(100)])
    case.start(concurrency=8)
    case.wait_until_empty()
    case.check('each job of a partitioned queue runs once', case.attempts() == [1] * 100, case.attempts())


def throughput(case):
    """Without a backlog of `count` jobs, the rate would be that of the sender."""
    count = 5000 if case.front_end == 'command' else 175000
    case.configure(paused={'take': True})
    case.send_all([{'body': 'x' * 100}] * (2 * count))
    worker = case.start(concurrency=100 if count > 5000 else 8, variables={'EMPTY_HANDLER': '1'})
    case.configure(paused={'take': False})
    samples = []
    for left in (2 * count * 0.9, count, 0):
        while (visible := case.stats()['visible']) > left and worker.process.poll() is None:
            time.sleep(0.1)
        samples.append((time.monotonic(), visible, worker.memory()))
    rate = (samples[0][1] - samples[2][1]) / (samples[2][0] - samples[0][0])
    memory = [sample[2] >> 20 for sample in samples]
    if case.front_end != 'command':  # command_cases.overhead has its target
        case.check(f'{rate:.0f} jobs per second with an empty handler', rate >= 2000)
    case.check(f'memory does not grow with the jobs: {memory} MiB', memory[2] <= memory[1] * 1.2 + 2)


QUICK = (outcomes, bodies, stopping, second_signal, refusals, default_dead_letter, no_dead_letter, refused_claim, nothing_to_claim)
FULL = (*QUICK, lost_response, waits_for_service, misconfigured, full_of_keys, long_job, killed_worker, restarts,
        frozen_worker, replaced_job, group_order, partitioned, stopped_after_lost_response, slow_outcome, refused_outcome,
        early_polls, deleted_hung_job)
