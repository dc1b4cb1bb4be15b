"""The tasks of the Django tests."""
import os
import signal
import time

from django.db import connection
from django.dispatch import receiver
from django.tasks import signals, task

from burrow import Reject, Retry
from frameworks.runs import Unformattable, charge_card, connect_to_mail_server, record_run


@task
def run(label='scheduled', gate=None):
    return record_run(label, gate)


@task(queue_name='mail')
async def multiply(a, b):
    return a * b


@task(takes_context=True)
def fails_once(context, wants_retry):
    if context.attempt == 1:
        raise Retry(0) if wants_retry else KeyError('first')
    return context.task_result.id


@task
def query(number):
    with connection.cursor() as cursor:
        cursor.execute('SELECT %s, pg_sleep(0.05)', [number])
        return cursor.fetchone()[0]


@task
def fatal():
    os.kill(os.getpid(), signal.SIGKILL)


class Unprintable(Exception):
    def __str__(self):
        return self.missing

    def __getattr__(self, name):
        raise KeyError(name)


@task
def fails_unprintably(way):
    record_run(way)
    if way == 'rejected':
        raise Reject(Unprintable())
    raise SyntaxError(Unformattable()) if way == 'syntax' else Unprintable()


@task
def sync(customer_id):
    return customer_id


@task
def send_mail(to):
    return connect_to_mail_server()


@task
def resize(seconds):
    time.sleep(seconds)


@task
def charge(order):
    try:
        return charge_card()
    except ConnectionError as error:
        raise Retry(error=error) from error


@receiver([signals.task_started, signals.task_finished])
def record_signal(task_result, **_):
    if task_result.task.func is fails_once.func:
        record_run(task_result.status)


if 'IS_NEW_RELEASE' in os.environ:
    @task
    def added():
        record_run('added')
