"""Tasks for a Celery worker, each of which notes what it did. As a program: sends those that are named.

The environment has the settings as deploy/manual/sqs.md shows them (TASKS_SETTINGS), a queue and the file for the notes.
"""
import os
import sys
import time

from celery import Celery
from celery.exceptions import Reject
from kombu.asynchronous.aws import connection

QUEUE, DONE = os.environ['TASKS_QUEUE'], os.environ['TASKS_DONE']
settings = {}
exec(os.environ['TASKS_SETTINGS'], settings)
app = Celery('tasks')
app.conf.update({k: v for k, v in settings.items() if not k.startswith('_')}, task_default_queue=QUEUE,
                task_acks_late=True, worker_prefetch_multiplier=1, broker_connection_retry_on_startup=True)
# What a killed worker held comes back after so many seconds.
app.conf.broker_transport_options = {'visibility_timeout': 4, 'wait_time_seconds': 1,
                                     'is_secure': 'SQS_IS_SECURE' in os.environ}
# The worker of kombu 5.5 ignores AWS_CA_BUNDLE, and a test must not add its CA to the system's.
connection.get_cert_path = lambda _: os.environ.get('AWS_CA_BUNDLE')


def note(line):
    with open(DONE, 'a', encoding='utf-8') as file:
        file.write(line + '\n')


@app.task(name='hang')
def hang():
    """Ends only if it was begun before."""
    if not os.path.exists(DONE):
        note('hang-begun')
        time.sleep(600)
    note('hang-ended')


@app.task(name='plain')
def plain(line='plain'):
    note(line)


@app.task(name='again', bind=True, max_retries=1)
def again(self):
    note(f'again-{self.request.retries + 1}')
    if self.request.retries == 0:
        raise self.retry(countdown=1)


@app.task(name='poison')
def poison():
    note('poison')
    raise Reject('never', requeue=False)


SENDING = {'hang': hang.delay, 'plain': plain.delay, 'again': again.delay,
           'later': lambda: plain.apply_async(['later'], countdown=1),
           'poison': lambda: poison.apply_async(queue=QUEUE + '-poison')}

if __name__ == '__main__':
    for name in sys.argv[1:]:
        SENDING[name]()
