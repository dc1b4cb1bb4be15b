"""A task that is acknowledged late returns to its queue if Celery cancels it, and leaves it if it finishes."""
import contextlib
import os
import re
import signal
import time
from unittest import mock

import celery

from frameworks.celery_app import finish, run
from frameworks.celery_deployment import ALL_POOLS, TIMEOUT, CeleryDeployment
from frameworks.celery_incidents import KEEP
from support.stand_in import StandIn
from support.waiting import wait

SIGNALS = {'SIGQUIT': [signal.SIGQUIT], 'two Ctrl-C': [signal.SIGINT] * 2, 'REMAP_SIGTERM': [signal.SIGTERM]}
CANCEL_TIME = 1  # after which a task that still runs may finish


def start_tasks(site, pool, reactions):
    """One task runs for each reaction, and another one is prefetched. Returns the worker."""
    for name in reactions:
        finish.apply_async([name, 'stop'], task_id=name)
    worker = site.worker(pool, '-c', str(len(reactions)))
    for name in reactions:
        site.wait_for_run(name)
    finish.apply_async(['waiting', 'stop'], task_id='waiting')
    wait(lambda: all(each['claims'] for each in site.messages('celery')), 'the prefetch')
    # A child must have confirmed its start. With threads, Celery's signal handler raises an error, which logging would ignore.
    if pool in ('prefork', 'threads'):
        worker.wait_for_output('[waiting] received')
        wait(lambda: len(site.app.control.inspect(timeout=TIMEOUT, limit=1).active()['w0@test']) == len(reactions), 'the tasks to be active')
    return worker


def check_cold_shutdown(checks, pool, way, reactions, options):
    with CeleryDeployment() as site, mock.patch.dict(os.environ, REMAP_SIGTERM='SIGQUIT' if way == 'REMAP_SIGTERM' else ''):
        site.configure(options=options, task_acks_late=True)
        worker = start_tasks(site, pool, reactions)
        for number in SIGNALS[way]:
            seen = len(worker.output())
            worker.process.send_signal(number)
            wait(lambda: 'worker: ' in worker.output()[seen:] or worker.process.poll() is not None, 'the signal to be handled')
            time.sleep(CANCEL_TIME)
        if pool != 'prefork' or celery.VERSION >= (5, 5):
            site.open_gate('stop')
        worker.exit_code()
        unfinished = [name for name in (*reactions, 'waiting') if f'{name}-finished' not in site.runs()]
        name = f'{pool}, {way}, {"+".join(reactions)}'
        checks.check(f'{name}: exactly the unfinished tasks have returned, without an attempt',
                     sorted((each['meta']['task-id'], each['claims'], each['hide']) for each in site.messages('celery'))
                     == [(each, 0, 0) for each in sorted(unfinished)] and not site.messages('celery.dead') + site.messages('celery-dead'),
                     ([(each['meta'], each['claims'], each['hide']) for queue in ('celery', 'celery.dead', 'celery-dead') for each in site.messages(queue)],
                      site.runs(), worker.output()[-3000:]))
        checks.check('the transport raises nothing', not re.search('in (basic_cancel|end_request)', worker.output()), worker.output())


def cold_shutdown(checks):
    """Celery 5.2 lets most pools finish. Later releases kill greenlets, and raise an error in a task of the pool solo."""
    for pool in ALL_POOLS:
        reactions = ['plain'] if pool == 'solo' else ['plain', 'raises', 'ignores']
        if pool == 'prefork' and celery.VERSION < (5, 5):  # which reads no result once it ends its children
            reactions.remove('ignores')
        for way, options in zip(SIGNALS, (None, KEEP, None)):
            check_cold_shutdown(checks, pool, way, reactions, options)


def cold_shutdown_with_early_acknowledgement(checks):
    """With Burrow as the result backend, a cancelled task's state is stored from the signal handler."""
    for pool in ('eventlet', 'gevent'):
        for settings in ({}, {'result_backend': 'cache+memory://'}):
            with CeleryDeployment() as site:
                site.configure(**settings)
                names = ['first', 'second', 'third', 'fourth']
                for name in names:
                    finish.apply_async([name, 'stop'], task_id=name)
                worker = site.worker(pool)
                worker.wait_for_output('[third] received')
                wait(lambda: len(site.messages('celery')) == 2, 'two acknowledgements')
                worker.process.send_signal(signal.SIGQUIT)
                time.sleep(CANCEL_TIME)
                site.open_gate('stop')
                worker.exit_code()
                checks.equal(f'{pool}, {settings}: the prefetched tasks return without having started',
                             ([each['meta']['task-id'] for each in site.messages('celery')], set(names[2:]) & set(site.runs())), (names[2:], set()))
                checks.check('the backend does not fail', 'burrow/celery/backend.py' not in worker.output(), worker.output())
                if not settings:
                    checks.equal('each running task has finished or is marked as cancelled', [site.app.AsyncResult(name).state for name in names[:2]],
                                 ['SUCCESS' if f'{name}-finished' in site.runs() else 'RETRY' for name in names[:2]])


def killing_pools():
    return ('prefork', 'eventlet', 'gevent') if celery.VERSION >= (5, 3) else ('prefork', 'eventlet')


def cancelled_at_connection_loss(checks):
    for pool in killing_pools():
        with CeleryDeployment() as site, contextlib.closing(StandIn(site.node.http)) as proxy:
            site.configure(options={'hide': 3, 'deadline': 1}, task_acks_late=True, task_ignore_result=True,
                           worker_cancel_long_running_tasks_on_connection_loss=True)
            finish.delay('plain', 'stop')
            worker = site.worker(pool, broker_url=f'burrow{proxy.url.removeprefix("http")}/v1.0/shop')
            site.wait_for_run('plain')
            proxy.rules['/'] = 'cut'
            worker.wait_for_output('Cannot connect')
            proxy.rules.clear()
            site.open_gate('stop')
            site.wait_until_empty('celery')
            checks.equal(f'{pool}: a task that is cancelled with its connection runs again', site.runs(), ['plain', 'plain', 'plain-finished'])


def terminated_tasks(checks):
    for pool in killing_pools():
        with CeleryDeployment() as site:
            site.configure(task_acks_late=True)
            result = run.delay('running', 'never')
            worker = site.worker(pool)
            site.wait_for_run('running')
            result.revoke(terminate=True)
            site.wait_until_empty('celery')
            checks.equal(f'{pool}: a task that is revoked does not return', (worker.output().count('] received'), site.messages('celery-dead')), (1, []))
