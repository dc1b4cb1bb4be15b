"""Runs the programs in scenarios.py and scenarios.cjs. Most of them check their own results."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import threading
import time

from support.burrow_node import ROOT, Client, operator_token
from support.pypi import python_with
from support.stand_in import StandIn
from support.waiting import eventually, wait
from workers.harness import HERE, NODE, PYTHON
from workers.shared_cases import HIDE, FaultyProxy


def start(case, name, *words, **options):
    program = [PYTHON, HERE + '/scenarios.py'] if case.front_end == 'python' else [NODE, HERE + '/scenarios.cjs']
    return case.launch([*program, name, f'{case.service.urls[0]}/v1.0/{case.queue}', *words], case.service.tokens['owner'], **options)


def self_checking(name, claim, front_ends=('python', 'javascript')):
    def run(case):
        if case.front_end in front_ends:
            case.check(claim, start(case, name).exit_code() == 0)
    run.__name__ = name
    return run


def send_to_second_queue(case):
    case.call('POST', '-second/~messages', {'messages': [case.entry('second')]})


def silent_node(case):
    ended = threading.Event()
    silent = FaultyProxy(case, lambda path, entries: ended.wait(120) and (503, {}))
    code = start(case, 'silent_node', f'{silent.url}/v1.0/{case.queue}').exit_code()
    ended.set()
    silent.close()
    case.check('a silent node leaves time for the next one', code == 0 and len(silent.paths) == 1, silent.paths)


def foreign_server(case):
    with contextlib.closing(StandIn(case.service.nodes[0].http, '')) as server:
        server.rules[''] = lambda path: ('application/json', '[]')
        case.check("another server's JSON array is no success", start(case, 'foreign_server', f'{server.url}/v1.0/{case.queue}').exit_code() == 0)


class WarningProxy(StandIn):
    def send(self, request, status, fields, body):
        super().send(request, status, {**fields, 'Burrow-Warning': 'one First, with a comma.', 'burrow-warning': 'two Second.'}, body)


def warnings(case):
    proxy = WarningProxy(case.service.nodes[0].http)
    sender = start(case, 'warnings', f'{proxy.url}/v1.0/{case.queue}')
    code, lines = sender.exit_code(), [line.rpartition(': ')[2] for line in sender.output().splitlines() if case.queue in line]
    proxy.close()
    case.check('each warning is logged once', code == 0 and lines == ['First, with a comma. (one)', 'Second. (two)'])


def surplus_job(case):
    worker = start(case, 'one_slot')
    wait(lambda: case.stats()['waiters'] == 1 == case.call('GET', '-second/~stats').json()['waiters'], 'both polls')
    case.send('first')
    worker.wait_for_output('started first')
    send_to_second_queue(case)
    wait(lambda: (job := case.messages('-second')['second'])['claims_total'] and not job['claims'], 'the release')
    case.check('a job that finds no slot is left to other workers', 'started second' not in worker.output())
    case.write('first.go', '')
    worker.wait_for_output('started second')
    case.write('second.go', '')
    case.check('or runs when a slot is free', worker.stop() == 0 and not case.messages('-second'))


def two_workers(case):
    case.send('first')
    send_to_second_queue(case)
    worker = start(case, 'two_workers')
    wait(lambda: worker.output().count('started') == 2, 'both jobs')
    worker.process.terminate()
    case.write('first.go', '')
    case.wait_until_empty()
    has_returned_early = 'returned' in worker.output()
    case.write('second.go', '')
    worker.wait_for_output('returned')
    case.check('one signal drains every worker', not has_returned_early and not case.messages('-second'))
    worker.wait_for_output('still running')
    case.check('a process that lives on logs the remedy once, and the next signal ends it',
               worker.stop() == -signal.SIGTERM and worker.output().count('still running') == 1)


def own_signals(case):
    worker = start(case, 'own_signals')
    wait(lambda: case.stats()['waiters'] == 1, 'the poll')
    worker.process.terminate()
    worker.wait_for_output('handled')
    for name in ('first', 'second'):
        case.send(name)
        case.wait_until_empty()
    case.check('signals can be left to the application', worker.stop(signal.SIGINT) == 0)


def replaced_key(case):
    node = case.service.nodes[0]
    admin = Client(node.admin, token=operator_token(node.data))
    keys = [admin.call('POST', '/admin/v1/keys', {'action': 'create', 'tenant': 'shop', 'role': 'consumer'}).json() for _ in range(3)]
    variables = {'BURROW_KEY_FILE': case.write('rotated', keys[0]['token'])}
    worker = case.start(variables=variables) if case.front_end == 'command' else start(case, 'own_signals', variables=variables)
    for old, new in zip(keys, keys[1:]):
        wait(lambda: case.stats()['waiters'] == 1, 'the poll')
        case.write('rotated', new['token'])
        admin.call('POST', '/admin/v1/keys', {'action': 'disable', 'id': old['id']})
        wait(lambda: Client(node.http, token=old['token']).call('GET', f'/v1.0/{case.queue}').status == 401, 'the key to be refused')
        case.send('job')
        case.wait_until_empty()
    case.check('a worker continues when its key file is replaced', worker.stop(signal.SIGINT) == 0)


def edited_key(case):
    """The secret has every character that an imported one may have."""
    node, key_id, secret = case.service.nodes[0], 'EDITEDKEYFOR' + case.front_end.upper(), 'a-._~+/' * 5 + '='
    imported = Client(node.admin, token=operator_token(node.data)).call(
        'POST', '/admin/v1/keys', {'action': 'import', 'tenant': 'shop', 'role': 'consumer', 'id': key_id, 'secret': secret})
    assert imported.status == 200, imported.body
    token, path = f'brw_{key_id}_{secret}', pathlib.Path(case.directory, 'edited')
    for port in (member.http for member in case.service.nodes):
        wait(lambda: Client(port, token=token).call('GET', f'/v1.0/{case.queue}').status != 401, 'the key to spread')

    def worker_with(content):
        path.write_bytes(content)
        return case.start(variables={'BURROW_KEY_FILE': str(path)}, exit_when_empty=True)
    for form, encoding in (('{}', 'utf-8'), ('token = "{}"  # ttl = 30d\r\n', 'utf-8-sig'), ("# Zürich\n\ttoken\t=\t'{}'\n", 'cp1252'),
                           ('"{}"\n', 'utf-8'), ('{}\xa0# role=consumer\n', 'utf-8'), ('production # do not share\ntoken = {}\n', 'utf-8'),
                           ('production\n{}\n', 'utf-8')):
        case.check(f'a key file can be {form!r} in {encoding}', worker_with(form.format(token).encode(encoding)).exit_code() == 0)
    worker = worker_with(f'token = {token} # old\ntoken = {case.service.tokens["consumer"]}\n'.encode())
    case.check('a key file cannot have two keys', worker.exit_code() > 0 and 'one key' in worker.output() and secret not in worker.output())
    if case.front_end != 'command':
        worker = worker_with(f'token = {token}\n'.encode('utf-16'))
        case.check('a key file must be UTF-8', worker.exit_code() == 1 and 'or is not UTF-8' in worker.output())


def start_and_disable_key(case, is_ready, **options):
    node = case.service.nodes[0]
    admin = Client(node.admin, token=operator_token(node.data))
    key = admin.call('POST', '/admin/v1/keys', {'action': 'create', 'tenant': 'shop', 'role': 'consumer'}).json()
    worker = case.start(variables={'BURROW_KEY_FILE': case.write('rotated', key['token'])}, **options)
    wait(is_ready, 'the worker')
    admin.call('POST', '/admin/v1/keys', {'action': 'disable', 'id': key['id']})
    wait(lambda: re.search('(401|valid key).*retrying', worker.output()) or worker.process.poll() is not None, 'the refusal')
    return worker


def late_key(case):
    case.send('job', 'hold')
    worker = start_and_disable_key(case, lambda: case.events('start'), concurrency=2)
    case.proceed()
    case.wait_for('end')
    case.write('rotated', case.service.tokens['consumer'])
    case.send('next')
    case.check('a key file that is replaced late costs no job and no outcome',
               eventually(lambda: not case.messages()) and case.attempts() == [1, 1] and worker.stop() == 0, case.attempts())


def key_never_replaced(case):
    worker = start_and_disable_key(case, lambda: case.stats()['waiters'] == 1, hide=HIDE)
    case.check('an idle worker also waits for a new key, and gives up in the end',
               worker.exit_code() == (4 if case.front_end == 'command' else 1) and re.search('(401|valid key).*retrying', worker.output()))


def blocked_worker(case):
    case.send('job')
    worker = start(case, 'blocked_worker')
    cause = 'interpreter lock was held' if case.front_end == 'python' else 'event loop was blocked'
    code, stalls = worker.exit_code(), re.findall(cause + r' for ([\d.]+) s.*raise `hide` from 2 to', worker.output())
    case.check('a blocked worker logs the cause, the time and the remedy', code == 0 and any(float(seconds) >= 1.1 for seconds in stalls))


def pydantic_models(case):
    if case.front_end == 'python':
        command = [python_with('pydantic'), HERE + '/scenarios.py', 'pydantic_models', f'{case.service.urls[0]}/v1.0/{case.queue}']
        case.check('a Pydantic model can be a body and a result', case.launch(command, case.service.tokens['owner']).exit_code() == 0)


def lingering_handlers(case):
    """The limit is shared by the worker's queues."""
    def check_slot_is_kept(name):
        case.send('next')
        time.sleep(4)  # longer than a handler has to return
        case.check(name, 'next' not in [event.id for event in case.events('start')], case.events('start'))
        case.proceed()
        case.wait_until_empty()
        case.check('until a handler returns', worker.stop() == 0)

    worker = case.start(hide=HIDE, more_queues=[case.queue + '-second'])
    for count, suffix in enumerate(('-second', ''), 1):
        case.call('POST', suffix + '/~messages', {'messages': [case.entry('hung', 'hang')]})
        case.wait_for('start', count)
        case.call('DELETE', suffix + '/hung')
    worker.wait_for_output('keeps its slot')
    case.check('the log says that a slot is used again', worker.output().count('its slot is used again') == 1)
    check_slot_is_kept('no more handlers linger than the worker has slots')

    os.remove(case.events_path + '.go')
    case.write('events', '')
    worker = case.start(hide=HIDE)
    case.send('hung', 'hang')
    case.wait_for('start')
    case.call('POST', '/~messages?if_claimed=replace', {'messages': [case.entry('hung')]})
    worker.wait_for_output('lost the claim')
    check_slot_is_kept('a job that was replaced keeps its slot')


def renamed_package(case):
    if case.front_end == 'javascript':
        package = pathlib.Path(shutil.copytree(ROOT + '/deploy/clients/javascript', case.directory + '/node_modules/@acme/queue'), 'package.json')
        package.write_text(package.read_text().replace('"burrow-queue"', '"@acme/queue"'))
        case.check('the package loads under another name', case.launch([NODE, '-e', 'require("@acme/queue")']).exit_code() == 0)


KEY_FILES = (edited_key, replaced_key, late_key, key_never_replaced)
QUICK = (self_checking('arguments', 'natural arguments work, or fail with the remedy'),
         foreign_server,
         self_checking('managing', 'jobs are looked up, rescheduled and cancelled'),
         self_checking('recipes', 'follow-up, unique and debounced jobs need no raw HTTP'),
         self_checking('ordered_sending', 'a group stays in order in a full or partitioned queue'),
         self_checking('several_queues', 'several queues share the slots'),
         self_checking('last_attempt', 'a handler knows its last attempt'),
         self_checking('process_pool', 'jobs and exceptions can be pickled', ['python']),
         self_checking('asynchronous', 'async calls and handlers run, and can be cancelled', ['python']),
         self_checking('invalid_metadata', 'a message with invalid metadata does not stop the others'),
         self_checking('error_groups', 'outcomes and causes are found in a group of errors'),
         self_checking('exiting_handler', 'sys.exit() fails one job, and a closing event loop none', ['python']),
         self_checking('exiting_task', 'sys.exit() in a task of a handler fails only its job', ['python']),
         self_checking('invalid_and_refused', 'an invalid message does not let a group overtake its refused message'),
         self_checking('custom_fetch', 'a replaced fetch() and a global dispatcher are used', ['javascript']),
         self_checking('cancelled_send', 'a cancelled call does not keep the process alive', ['python']),
         self_checking('short_lived_queues', 'a queue that is no longer referenced holds no thread and no socket', ['python']),
         self_checking('cancelled_flag', 'job.cancelled is true only when it is set', ['python']),
         self_checking('data_classes', 'a dataclass can be a body and a result', ['python']),
         self_checking('unicode_bodies', 'JSON is sent as UTF-8, also with a lone surrogate', ['python']),
         self_checking('large_async_body', 'the event loop runs while a large body is encoded', ['python']),
         self_checking('changed_async_body', 'a body is sent as it was when the call started', ['python']),
         self_checking('odd_errors', 'any thrown value fails its job, and only its message is stored', ['javascript']),
         renamed_package, warnings, two_workers, own_signals, blocked_worker)
FULL = (*QUICK, self_checking('time_limit', 'a job that exceeds its time is retried, and frees its slot'), silent_node, surplus_job,
        pydantic_models, lingering_handlers)
