"""One measurement of user_loads.py. It enqueues tasks, runs them one at a time, and prints how many have run.
usage: django_load.py install                           prints the interpreter of a new environment with Django
       django_load.py django|queue ACCOUNT_URL COUNT    as Django's tasks, or as jobs of the plain client"""
import sys

from support.pypi_environment import continue_with_newest
from bodies import json_body

runs = []


def record(order: object) -> None:
    runs.append(order)


def run_as_tasks(url: str, count: int) -> None:
    import django
    from django.conf import settings
    from django.core.management import call_command
    from django.tasks import task
    settings.configure(INSTALLED_APPS=['burrow.django'], TASKS={'default': {'BACKEND': 'burrow.django.Backend', 'OPTIONS': {'URL': url}}})
    django.setup()
    globals()['record'] = declared = task(record)  # the worker finds a task by its path
    for _ in range(count):
        declared.enqueue(json_body(200))
    call_command('burrow_worker', '--exit-when-empty', '--concurrency', '1')


def run_as_jobs(url: str, count: int) -> None:
    from burrow import Queue
    queue = Queue(url + '/plain')
    for _ in range(count):
        queue.send(json_body(200))
    queue.work(record, exit_when_empty=True)


if sys.argv[1] == 'install':
    continue_with_newest('django')
    print(sys.executable)
else:
    (run_as_tasks if sys.argv[1] == 'django' else run_as_jobs)(sys.argv[2], int(sys.argv[3]))
    print(len(runs))
