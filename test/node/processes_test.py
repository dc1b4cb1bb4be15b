#!/usr/bin/env test/python
"""The Python client's handlers in processes; see test/workers/README.md.
usage: processes_test.py [--full | --timing] [NAME...]"""
import concurrent.futures
import hashlib
import json
import os
import signal
import sys
import time
from datetime import datetime

from support.burrow_node import ROOT, TIMING, Checks
from support.manual_pages import blocks
from support.waiting import eventually, wait
from workers.harness import DEBIAN_PYTHON, HERE, PYTHON, Case, Worker, is_alive, one_node, three_nodes
from workers.result_cases import answers, status
from workers.shared_cases import FaultyProxy

SELECTED = [word for word in sys.argv[1:] if not word.startswith('--')]
MAIN_MODULE = '''
import functools, os, sys
import burrow
sys.path.append(os.getcwd())
from shop.handlers import moved

def handle(job=None):
    return 'main'

class Model:
    def handle(self, job):
        pass

if __name__ == '__main__':
    functions = {'handler': {'handler': handle}, 'initializer': {'handler': moved, 'initializer': handle}, 'moved': {'handler': moved},
                 'partial': {'handler': functools.partial(handle)}, 'method': {'handler': Model().handle}}[sys.argv[1]]
    queue = burrow.Queue(os.environ['QUEUE'], key_file=os.environ['BURROW_KEY_FILE'])
    queue.work(**functions, processes=True, exit_when_empty=True)
'''
checks = Checks()


def start(case: Case, program: str = 'work', urls: str = '', **options: object) -> Worker:
    return case.launch([PYTHON, HERE + '/children.py', program, urls or case.queue_urls(), json.dumps(options)])


def living(case: Case) -> list[int]:
    """The children and their helpers."""
    pids = {event.worker for event in case.events('importing', 'loading', 'start')} | {event.detail for event in case.events('helper')}
    return [int(pid) for pid in pids if is_alive(pid)]


def ending(case: Case, name: str) -> dict:
    return wait(lambda: (job := status(case, name))['ended'] and job, f'the end of {name}')


def outcomes(case: Case) -> None:
    case.keep_dead_letters(2, keep_finished=600, retry_delay=0, max_body=8 << 20)
    body = os.urandom(5_000_000)
    case.send('digest', 'digest', body)
    case.send_all([case.entry(action, action) for action in ('done', 'step', 'fail', 'reject', 'terminate')])
    stacks: dict[str, str] = {}
    proxy = FaultyProxy(case, lambda path, entries: stacks.update((entry['id'], entry['stack']) for entry in entries if 'stack' in entry))
    worker = start(case, urls=case.queue_urls([proxy.url]))
    case.wait_until_empty()
    case.check('a worker with processes stops on SIGTERM', worker.stop() == 0)
    proxy.close()
    expected = {'done': ('done', 1, ['done', '0']), 'digest': ('done', 1, hashlib.sha256(body).hexdigest()), 'step': ('done', 2, {'row': 7}),
                'fail': ('dead', 2, None), 'reject': ('dead', 1, None), 'terminate': ('done', 1, [-15, -15])}
    case.check('bodies, progress, results and outcomes cross the pipe', (found := answers(case, expected)) == expected, found)
    error = wait(lambda: case.messages('-dead').get('fail'), 'the dead letter')['last_error']
    case.check('an error keeps its frames', error['text'] == 'ValueError: no cocoa' and 'in fail' in stacks['fail'], (error, stacks))
    case.check('one child loads once, and runs its exit handlers', [event.kind for event in case.events('loading', 'exit')] == ['loading', 'exit'])


def crashes(case: Case) -> None:
    case.keep_dead_letters(2, keep_finished=600, retry_delay=0)
    case.send('healthy', 'hold')
    worker = start(case, concurrency=2)
    case.wait_for('start')
    case.send_all([case.entry('crash', 'crash'), case.entry('exit', 'exit')])
    errors = [ending(case, name)['last_error']['text'] for name in ('crash', 'exit')]
    case.check('the error says how a child died', 'killed by signal 9' in errors[0] and 'exited with code 3' in errors[1], errors)
    case.check('its group dies with it', eventually(lambda: not any(is_alive(event.detail) for event in case.events('helper'))))
    case.proceed()
    case.check('the job beside it runs once', ending(case, 'healthy')['attempts'] == 1)
    case.check('a replacement has the same slot', {event.detail for event in case.events('loading')} == {'0', '1'})
    case.check('nothing is left after a stop', worker.stop() == 0 and not living(case), living(case))


def time_limit(case: Case) -> None:
    case.keep_dead_letters(2, keep_finished=600, retry_delay=0)
    case.send('hang', 'hang')
    start(case, job_timeout=0.3)
    first, _ = case.wait_for('start', 2)
    case.check('a hung job is gone before its next attempt', not is_alive(first.worker) and not is_alive(case.events('helper')[0].detail))
    case.check('it fails by its time limit', ending(case, 'hang')['last_error']['text'] == 'timed out after 0.3 s')


def cancellation(case: Case) -> None:
    case.configure(keep_finished=600)
    case.send_all([case.entry(action, action) for action in ('polite', 'hang', 'done')])
    start(case, hide=6)
    case.check('a running job shows its progress', eventually(lambda: status(case, 'polite')['progress'] == 'waiting'))
    case.call('DELETE', '/polite')
    polite, hang = case.wait_for('start', 2)
    case.check('a handler that obeys its cancellation keeps its child', case.events('cancelled') and polite.worker == hang.worker)
    case.call('DELETE', '/hang')
    case.check('one that does not is killed', ending(case, 'done')['state'] == 'done' and not is_alive(hang.worker))


def grace_period(case: Case) -> None:
    case.configure(keep_finished=600)
    case.send_all([case.entry(action, action) for action in ('hold', 'hang')])
    worker = start(case, concurrency=2, grace=600)
    case.wait_for('helper')
    for pid in (worker.process.pid, *(int(event.worker) for event in case.wait_for('start', 2))):
        os.kill(pid, signal.SIGTERM)
    case.proceed()
    case.check('a job survives a SIGTERM to all processes', ending(case, 'hold')['attempts'] == 1)
    time.sleep(0.5)  # the worker has seen the signal by now, and an earlier second one would be a duplicate
    case.check('the end of the grace period kills a hung job, and releases it',
               worker.stop() == 0 and answers(case, ['hang']) == {'hang': ('visible', 0, None)} and eventually(lambda: not living(case)),
               living(case))


def killed_worker(case: Case) -> None:
    case.send('hang', 'hang')
    worker = start(case, 'work_beside_fork', concurrency=2)
    case.wait_for('ready', 2)
    case.wait_for('helper')
    case.write('events.fork', '')
    fork = int(case.wait_for('helper', 2)[1].detail)
    worker.stop(signal.SIGKILL)
    case.check('kill -9 of the worker ends all groups, despite a held interpreter lock and a fork of the worker',
               eventually(lambda: living(case) == [fork]), living(case))
    os.kill(fork, signal.SIGKILL)


def killed_during_import(case: Case) -> None:
    case.write('events.importing', '')
    worker = start(case)
    case.wait_for('importing')
    worker.stop(signal.SIGKILL)
    case.check('kill -9 of the worker ends a child that still imports', eventually(lambda: not living(case)))


def daemon_thread(case: Case) -> None:
    case.send('hang', 'hang')
    worker = start(case, 'work_on_daemon_thread')
    case.wait_for('helper')
    case.proceed()
    case.check('a program can end while its worker runs', worker.exit_code() == 0 and eventually(lambda: not living(case)))


def slow_initializer(case: Case) -> None:
    case.configure(keep_finished=600)
    case.write('events.slow', '')
    case.send('job')
    worker = start(case)
    case.wait_for('loading')
    case.check('a slot that loads claims nothing', not eventually(lambda: status(case, 'job')['attempts'], 1))
    case.check('and does not delay a stop', worker.stop() == 0 and not living(case))


def failed_start(case: Case) -> None:
    case.send('job')
    case.write('events.broken', '')
    worker = start(case)
    case.check('a failing initializer stops the worker at once', worker.exit_code() == 1 and len(case.events('loading')) == 1
               and 'RuntimeError: the process of slot 0 could not start: OSError: no model' in worker.output())
    case.write('events.unguarded', '')
    worker = start(case)
    case.check('a missing guard is explained', worker.exit_code() == 1 and "only under `if __name__ == '__main__':`" in worker.output())
    os.remove(case.events_path + '.unguarded')
    case.check('wrong functions and options are refused', start(case, 'refusals').exit_code() == 0)
    patched = 'from gevent import monkey; monkey.patch_all(); import burrow, sys; burrow.Queue(sys.argv[1]).work(print, processes=True)'
    worker = case.launch([DEBIAN_PYTHON, '-c', patched, case.queue_urls()])
    case.check('so is gevent', worker.exit_code() == 1 and 'cannot be used with gevent' in worker.output())
    case.check('none of this uses an attempt', status(case, 'job')['attempts'] == 0)


def failed_restarts(case: Case) -> None:
    case.configure(keep_finished=600)
    case.send('first')
    worker = start(case)
    ending(case, 'first')  # the event `ready` comes before the worker knows of it
    os.kill(int(case.events('start')[0].worker), signal.SIGKILL)
    worker.wait_for_output('the idle process of slot 0 was killed by signal 9')
    case.send('job')
    case.check('an idle child that dies is replaced, and costs no attempt', ending(case, 'job')['attempts'] == 1)
    case.write('events.broken', '')
    case.send('crash', 'exit')
    case.check('three failed restarts stop the worker', worker.exit_code() == 1 and len(case.events('loading')) == 2 + 3, case.events('loading'))


def two_queues(case: Case) -> None:
    case.configure(keep_finished=600)
    case.call('PATCH', '-other/~settings', {'keep_finished': 600})
    case.send('job')
    case.call('PUT', '-other/job', b'x')
    code = start(case, 'work_on_two_queues', exit_when_empty=True).exit_code()
    results = [case.call('GET', f'{suffix}/~jobs/job').json()['result'] for suffix in ('', '-other')]
    case.check('with asyncio, one child serves two queues', code == 0 and results == [['job', '0'], 'other'], results)


def order_of_loading(case: Case) -> None:
    case.configure(keep_finished=600)
    case.send('job')
    case.write('models.py', 'import os\nos.environ["IS_SET_UP"]\ndef handle(job):\n    return "imported"\n')
    command = [PYTHON, HERE + '/children.py', 'work_after_setup', case.queue_urls(), json.dumps({'exit_when_empty': True})]
    worker = case.launch(command, variables={'PYTHONPATH': f'{ROOT}/deploy/clients/python:{case.directory}'})
    case.check("the initializer runs before the handler's module is imported, as django.setup must",
               worker.exit_code() == 0 and status(case, 'job')['result'] == 'imported')
    case.send('method')
    worker = start(case, 'work_with_methods', exit_when_empty=True)
    case.check('methods of one object share it', worker.exit_code() == 0 and status(case, 'method')['result'] == 'loaded')


def main_modules(case: Case) -> None:
    def run(*words: str) -> Worker:
        worker = case.launch([PYTHON, *words], variables={'QUEUE': case.queue_urls(), 'SSL_CERT_FILE': case.service.ca})
        worker.exit_code()
        return worker

    def is_refused(*words: str) -> bool:
        last_line = run(*words).output().splitlines()[-1]
        return last_line.startswith('TypeError') and 'move it to another module' in last_line

    case.configure(keep_finished=600)
    case.send('job')
    os.mkdir(case.directory + '/shop')
    case.write('shop/handlers.py', 'def moved(job):\n    return "moved"\n')
    case.write('shop/__main__.py', MAIN_MODULE)
    for function in ('handler', 'initializer', 'partial', 'method'):
        case.check(f"a package's main module cannot have the {function}", is_refused('-m', 'shop', function))
    case.check('nor can that of a directory, or of -c', is_refused('shop', 'handler') and is_refused('-c', MAIN_MODULE, 'handler'))
    case.check('the remedy works', run('-m', 'shop', 'moved').exit_code() == 0 and answers(case, ['job']) == {'job': ('done', 1, 'moved')})
    case.write('shop/worker.py', MAIN_MODULE)
    for index, words in enumerate((['-m', 'shop.worker'], ['shop/__main__.py'])):
        case.send(f'job-{index}')
        case.check(f'so does python {" ".join(words)}', run(*words, 'handler').exit_code() == 0 and status(case, f'job-{index}')['result'] == 'main')


def manual_example(case: Case) -> None:
    case.configure(keep_finished=600)
    case.send('job', body=b'hello world')
    program = case.write('translate.py', blocks('deploy/manual/clients.md#Run handlers in processes', 'python')[0])
    worker = case.launch([PYTHON, program], variables={'QUEUE': case.queue_urls(), 'SSL_CERT_FILE': case.service.ca})
    case.check('the example of the manual works', ending(case, 'job')['result'] == 'hallo Welt' and worker.stop() == 0)


def everything_killed(case: Case) -> None:
    case.configure(keep_finished=600, retry_delay=0)
    names = [f'job-{index}' for index in range(300)]
    case.send_all([case.entry('held', 'hold'), *map(case.entry, names)])
    leader, urls = case.leader()
    worker = start(case, urls=urls, concurrency=2, hide=10)
    held = wait(lambda: [event for event in case.events('start') if event.id == 'held'], 'the held job')[0]
    leader.kill()
    os.kill(int(held.worker), signal.SIGKILL)
    wait(lambda: sum(event.id == 'held' for event in case.events('start')) == 2, 'its second attempt')
    worker.stop(signal.SIGKILL)
    case.check('the children die with their worker', eventually(lambda: not living(case)))
    case.proceed()
    worker = start(case, urls=urls, concurrency=2)
    case.check('all jobs finish after kill -9 of the leader, a child and the worker',
               all(ending(case, name)['result'][0] == name for name in names) and ending(case, 'held')['state'] == 'done' and worker.stop() == 0)
    leader.start()
    wait(leader.ready, 'the old leader to be ready')


def milliseconds_per_job(case: Case, size: int, count: int, processes: bool) -> float:
    """From the node's times of the later endings, which leave out the start of the worker."""
    names = [f'{size}-{processes}-{index}' for index in range(count)]
    if size > 10_000:
        for name in names:
            case.send(name, body=b'x' * size)
    else:
        case.send_all([case.entry(name, body=b'x' * size) for name in names])
    assert start(case, 'work_on_nothing', concurrency=4, processes=processes, exit_when_empty=True).exit_code() == 0
    first, last = (datetime.fromisoformat(status(case, names[index])['ended']) for index in (count // 2, -1))
    return 1000 * (last - first).total_seconds() / (count - 1 - count // 2)


def cost(case: Case) -> None:
    case.configure(keep_finished=600, max_body=8 << 20)
    for size, count in ((1000, 6000), (5_000_000, 60)):
        threads, processes = (milliseconds_per_job(case, size, count, choice) for choice in (False, True))
        case.check(f'a job of {size} bytes takes {processes:.2f} ms in a process, and {threads:.2f} ms on a thread', processes < 2 * threads)


QUICK = (main_modules, cancellation, time_limit, failed_restarts, crashes, grace_period, failed_start, outcomes, killed_worker,
         killed_during_import, daemon_thread, slow_initializer, two_queues, order_of_loading, manual_example)


def main() -> int:
    is_full = '--full' in sys.argv
    with (three_nodes if is_full else one_node)() as service:
        for functions in [[cost]] if TIMING else [QUICK, [everything_killed] if is_full else []]:
            chosen = [each for each in functions if not SELECTED or any(word in each.__name__ for word in SELECTED)]
            with concurrent.futures.ThreadPoolExecutor(4) as pool:
                list(pool.map(lambda function: Case(service, checks, 'python', function.__name__).run(function), chosen))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
