"""A Celery application that notes when it receives each task. As a program: sends that many tasks.

The environment has the broker (TASKS_BROKER) and the file for the notes (TASKS_DONE).
"""
import os
import sys
import time

from celery import Celery, signals

app = Celery('timed', broker=os.environ['TASKS_BROKER'])
app.conf.update(task_default_queue='timed', task_acks_late=True, worker_prefetch_multiplier=10,
                broker_connection_retry_on_startup=True,
                broker_transport_options={'visibility_timeout': 10, 'wait_time_seconds': 2, 'polling_interval': 0})


@app.task(name='job')
def job(number):
    return number


@signals.task_received.connect
def note(request, **_):
    with open(os.environ['TASKS_DONE'], 'a', encoding='utf-8') as file:
        file.write(f'{time.time()} {request.args[0]}\n')


if __name__ == '__main__':
    for n in range(int(sys.argv[1])):
        job.delay(n)
