"""Jobs with parts, for test/node/part_clients_test.py. usage: parents.py work|read|watch URLS ARGUMENT...

The jobs of level N are in the queue with the suffix -N. A job's body has its `name`, and in `widths` the number of its parts,
of their parts, and so on. The variable FRONT_END selects how the handlers run.
"""
import os

FRONT_END = os.environ['FRONT_END']
if FRONT_END.startswith('gevent'):
    from gevent import monkey
    monkey.patch_all(thread=FRONT_END == 'gevent')

import asyncio  # noqa: E402
import contextlib  # noqa: E402
import copy  # noqa: E402
import json  # noqa: E402
import signal  # noqa: E402
import sys  # noqa: E402
import time  # noqa: E402

import burrow  # noqa: E402

command, urls, *arguments = sys.argv[1:]
EVENTS = os.environ['EVENTS']


def connect(level, account='shop'):
    kind = burrow.AsyncQueue if FRONT_END == 'asyncio' else burrow.Queue
    return kind([url.replace('/shop/', f'/{account}/') + (f'-{level}' if level else '') for url in urls.split(',')],
                key_file=os.environ['BURROW_KEY_FILE'], ca_file=os.environ.get('BURROW_TLS_CA'))


QUEUES = [connect(level) for level in range(3)]


def log(kind, job, detail=''):
    with open(EVENTS, 'a') as file:
        file.write(f'{kind}\t{job.json["name"]}\t{job.attempt}\t{os.getpid()}\t{detail}\n')


def may_proceed():
    return os.path.exists(EVENTS + '.go')


def hold(job):
    deadline = time.monotonic() + 120
    while not (may_proceed() or job.cancelled) and time.monotonic() < deadline:
        time.sleep(0.05)


def leaf(job):
    log('leaf', job, job.part)
    name, plan = job.json['name'], job.json
    if name == plan.get('broken') and not may_proceed():
        raise burrow.Reject('torn page')
    return 'x' * 70_000 if name == plan.get('oversized') else name


def bodies(job):
    plan = job.json
    for number in range(plan['widths'][0]):
        if number == 250 and plan.get('flaw') == 'crash' and job.attempt == 1:
            hold(job)
            os.kill(os.getpid(), signal.SIGKILL)
        if number == 150 and plan.get('flaw') in ('generator', 'unawaited_failure'):
            raise OSError('unreadable upload')
        body = {**plan, 'name': f'{plan["name"]}.{number}', 'widths': plan['widths'][1:]}
        yield burrow.Message(body, group='own') if plan.get('flaw') == 'group' else body


async def async_bodies(job):
    for body in bodies(job):
        yield body


def queue_of_parts(job):
    return QUEUES[job.json['name'].count('.') + 1]


def calls(job, parts):
    """The calls of `send_parts` that the job's flaw asks for."""
    flaw = job.json.get('flaw')
    queue = connect(1, 'other') if flaw == 'account' else queue_of_parts(job)
    log('split', job)
    for _ in range(2 if flaw == 'twice' else 1):
        yield queue.send_parts(copy.copy(job) if flaw == 'copy' else job, 'text' if flaw == 'text' else parts, **job.json.get('options', {}))


def errors_caught(job):
    return contextlib.suppress(Exception) if job.json.get('catches') else contextlib.nullcontext()


def handle(job):
    if not job.json['widths']:
        return leaf(job)
    if job.parts is None:
        with errors_caught(job):
            list(calls(job, bodies(job)))
        return 'too early'
    log('merge', job, f'{job.parts.done}+{job.parts.failed}={job.parts.total}')
    results = list(queue_of_parts(job).part_results(job))
    return len(results) if job.json.get('counts') else results


async def handle_async(job):
    if not job.json['widths']:
        return leaf(job)
    if job.parts is None:
        with errors_caught(job):
            for call in calls(job, bodies(job) if job.json.get('flaw') == 'crash' else async_bodies(job)):
                if not job.json.get('flaw', '').startswith('unawaited'):
                    await call
        return 'too early'
    log('merge', job, f'{job.parts.done}+{job.parts.failed}={job.parts.total}')
    results = [result async for result in queue_of_parts(job).part_results(job)]
    return len(results) if job.json.get('counts') else results


def work(hide, *levels):
    queues = [QUEUES[int(level)] for level in levels]
    if FRONT_END == 'asyncio':
        asyncio.run(burrow.work_async(dict.fromkeys(queues, handle_async), concurrency=8, hide=int(hide)))
    else:
        in_processes = FRONT_END == 'processes'
        burrow.work(dict.fromkeys(queues, handle), concurrency=2 if in_processes else 8, hide=int(hide), processes=in_processes)


def read(id):
    def error_of(call):
        try:
            return list(call())
        except Exception as error:
            return f'{type(error).__name__}: {error}'

    status, queue = QUEUES[0].status(id), QUEUES[1]
    print(json.dumps({
        'counts': status.parts._asdict(),
        'all': [[part.part, part.state, part.last_error, part.result] for part in queue.parts(status)],
        'failed': [part.id for part in queue.parts(status.parts.key, state='failed')],
        'errors': [error_of(lambda: queue.part_results(status)), error_of(lambda: QUEUES[2].part_results(status.parts.key)),
                   error_of(lambda: QUEUES[2].parts(status)), error_of(lambda: queue.parts(status, state='dead')),
                   error_of(lambda: queue.parts(None))],
    }))


def watch(id):
    for status in QUEUES[0].watch(id, timeout=120):
        print(status.state, f'{status.parts.done}+{status.parts.failed}/{status.parts.total}' if status.parts else '-', flush=True)


if __name__ == '__main__':
    {'work': work, 'read': read, 'watch': watch}[command](*arguments)
