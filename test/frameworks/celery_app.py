"""The application of the Celery tests. Its workers take their settings from the variable SETTINGS."""
import asyncio
import importlib.metadata
import json
import os
import signal
import time

from celery import Celery, shared_task
from celery.exceptions import Ignore, Reject
from kombu import Exchange, Queue
from kombu.common import Broadcast

from frameworks.runs import Unformattable, charge_card, connect_to_mail_server, record_run

if not any(entry.name == 'burrow' for entry in importlib.metadata.entry_points(group='celery.result_backends')):
    import burrow.celery  # noqa: F401 (as the manual says for a checkout)


def create(settings):
    created = Celery('shop', set_as_current=True)
    created.conf.update(settings)
    if settings.get('has_exchanges'):
        news = Exchange('news', 'topic')
        created.conf.task_queues = [Queue('celery'), Queue('sport', news, 'sport.#'), Queue('local', news, '*.local'),
                                    Broadcast('everyone')]
    if settings.get('has_durable_fanout'):
        created.conf.task_queues = [Queue('celery'), Queue('mail', Exchange('orders', 'fanout'))]
    for name in settings.get('without_tasks', ()):  # as before a deployment
        created.tasks.unregister(name)
    return created


run = shared_task(name='run')(record_run)


@shared_task(name='throttled', rate_limit='1/h')
def throttled():
    record_run('throttled')


@shared_task(name='finish')
def finish(reaction, gate):
    """If it is interrupted, it `raises` another error, or `ignores` that and finishes."""
    try:
        record_run(reaction, gate)
    except BaseException:
        if reaction == 'raises':
            raise ConnectionError('the rollback has failed')
        if reaction != 'ignores':
            raise
    record_run(f'{reaction}-finished')


@shared_task(name='add')
def add(a, b):
    return a + b


@shared_task(name='collect')
def collect(values):
    record_run('callback')
    return values


@shared_task(name='retried', bind=True)
def retried(self):
    if self.request.retries < 2:
        raise self.retry(countdown=0.1)
    return self.request.retries


@shared_task(name='progress', bind=True)
def progress(self, gate):
    self.update_state(state='PROGRESS', meta={'percent': 50})
    return record_run('progress', gate)


@shared_task(name='replaced', bind=True)
def replaced(self, replacement):
    return self.replace(self.app.signature(replacement))


@shared_task(name='grow', bind=True)
def grow(self):
    self.add_to_chord(add.s(3, 4))
    return 0


@shared_task(name='rejected', bind=True, acks_late=True)
def rejected(self):
    record_run('rejected')
    raise Reject(requeue=not self.request.delivery_info['redelivered'])


@shared_task(name='fatal', bind=True)
def fatal(self, only_once=False):
    if not (only_once and self.request.delivery_info['redelivered']):
        os.kill(os.getpid(), signal.SIGKILL)


@shared_task(name='shop.sync')
def sync(customer_id):
    return customer_id


@shared_task(name='shop.send_mail')
def send_mail(to):
    return connect_to_mail_server()


@shared_task(name='shop.export')
def export(label, gate):
    return record_run(label, gate)


@shared_task(name='shop.resize')
def resize(seconds):
    time.sleep(seconds)


@shared_task(name='shop.charge', autoretry_for=(ConnectionError,), default_retry_delay=3600)
def charge(order):
    return charge_card()


@shared_task(name='shop.poll', bind=True)
def poll(self):
    if not self.request.retries:
        raise self.retry(countdown=3600)
    record_run('deferred')


@shared_task(name='ends', bind=True, max_retries=1)
def ends(self, way):
    record_run(way, 'never' if way in ('soft', 'hard', 'revoked') else None)
    if way == 'retry':
        raise self.retry(exc=KeyError(way), countdown=0)
    if way == 'lost':
        os.kill(os.getpid(), signal.SIGKILL)
    if way != 'succeed':
        raise {'raise': ValueError('é' * 5000), 'ignore': Ignore(), 'reject': Reject('no', requeue=False)}[way]


@shared_task(name='retries', bind=True, autoretry_for=(TimeoutError,), default_retry_delay=3600)
def retries(self, way):
    """Ends up waiting for a retry in an hour. The second attempt of `given` fails."""
    record_run(way)
    is_first = not self.request.retries
    if way == 'autoretry':
        raise TimeoutError('the bank is slow')
    if way == 'unprintable':
        raise self.retry(exc=SyntaxError(Unformattable()))
    if way == 'given' and not is_first:
        raise ValueError(way)
    if text := {'given': 'first\nsecond', 'long': '🙂' * 5000, 'firewall': 'SELECT 1'}.get(way):
        raise self.retry(exc=ValueError(text))
    try:
        {}['cocoa']
    except KeyError:
        if way == 'parent':
            add.apply_async([1, 2], task_id='child', countdown=3600)
        if way == 'handled' or (way == 'recovered' and is_first):
            raise self.retry(countdown=0 if is_first else 3600)
    raise self.retry()


@shared_task(name='log_in', bind=True)
def log_in(self, retry, user, password):
    raise self.retry(countdown=3600, **retry or {})


def use_database(*_):
    raise ConnectionError('the database is down')


@shared_task(name='alarm')
def alarm(request, error, traceback):
    use_database()


def fail(self, way):
    record_run(way)
    if way == 'lost':
        os.kill(os.getpid(), signal.SIGKILL)
    if way == 'later':
        raise self.retry(countdown=3600)
    if way == 'succeed':
        return
    try:
        {}['cause']
    except KeyError:
        raise {'memory': MemoryError, 'autoretry': TimeoutError, 'exit': SystemExit, 'cancelled': asyncio.CancelledError}.get(way, ValueError)(way)


def fragile_with(name, **hooks):
    return shared_task(name=f'fragile.{name}', bind=True, **hooks)(fail)


def raising(error):
    def hook(*_):
        raise error()
    return hook


fragile = fragile_with('plain', autoretry_for=(TimeoutError,), max_retries=1, default_retry_delay=0)
FRAGILE_HOOKS = {
    'on_failure': fragile_with('on_failure', on_failure=use_database),
    'first_on_failure': fragile_with('first_on_failure', on_failure=lambda self, error, *_: isinstance(error, ValueError) and use_database()),
    'memory_in_hook': fragile_with('memory_in_hook', on_failure=raising(MemoryError)),
    'after_return': fragile_with('after_return', after_return=use_database),
    'on_retry': fragile_with('on_retry', on_retry=use_database)}
lost_retried = fragile_with('lost_retried', retry_on_worker_lost=True, default_retry_delay=3600)


@shared_task(name='uncounted', bind=True)
def uncounted(self, value, kills_worker=False):
    """Dies where Celery would count it as a part of its chord."""
    record_run('uncounted')
    self.backend.store_result(self.request.id, value, 'SUCCESS', request=self.request)
    if not self.request.delivery_info['redelivered']:
        os.kill(0 if kills_worker else os.getpid(), signal.SIGKILL)  # each worker leads its own process group
    return value


if 'SETTINGS' in os.environ:
    app = create(json.loads(os.environ['SETTINGS']))
