from __future__ import annotations

import argparse
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.management.base import BaseCommand, CommandError
from django.tasks import DEFAULT_TASK_BACKEND_ALIAS, task_backends

from burrow import BurrowError, Queue, work
from burrow.django.backend import Backend
from burrow.django.handler import TaskHandler
from burrow.values import path_segment

WORK_OPTIONS = ('concurrency', 'hide', 'grace', 'job_timeout', 'exit_when_empty', 'worker_name')


class Command(BaseCommand):  # type: ignore[misc]
    help = 'Runs tasks from Burrow until SIGTERM or SIGINT.'

    def add_arguments(self, parser: argparse.ArgumentParser) -> None:
        parser.add_argument('--backend', default=DEFAULT_TASK_BACKEND_ALIAS, help='An alias in TASKS.')
        parser.add_argument('--queue', action='append', help="Can be repeated. Default: the backend's QUEUES.")
        parser.add_argument('--concurrency', type=int, help='Tasks that run at a time, on threads. Default: 1.')
        parser.add_argument('--hide', type=float, help="Seconds until a dead worker's tasks run again. Default: 30.")
        parser.add_argument('--grace', type=float, help='Seconds for tasks to finish at shutdown. Default: 25.')
        parser.add_argument('--job-timeout', type=float, help='Seconds after which a running task is retried.')
        parser.add_argument('--exit-when-empty', action='store_true', help='Exit when no task runs or is due.')
        parser.add_argument('--worker-name', help="For Burrow's views; '' sends none. Default: HOST:PID:RANDOM.")

    def handle(self, *args: Any, **options: Any) -> None:
        try:
            backend = task_backends[options['backend']]
            if not isinstance(backend, Backend):
                raise CommandError(f'the BACKEND of TASKS[{backend.alias!r}] is not burrow.django.Backend')
            names = _queue_names(backend, options['queue'])
            work({_open_queue(backend, name): TaskHandler(backend, name) for name in names},
                 **{name: options[name] for name in WORK_OPTIONS if options[name] is not None})
        except (BurrowError, ImproperlyConfigured, ValueError) as error:
            raise CommandError(error) from error


def _queue_names(backend: Backend, chosen: list[str] | None) -> list[str]:
    names = set(chosen or backend.queues)
    if not names:
        raise CommandError('the QUEUES of the backend are empty; name a queue with --queue')
    if backend.queues and (unknown := names - backend.queues):
        raise CommandError(f'{min(unknown)!r} is not in the QUEUES of the backend')
    return sorted(names)


def _open_queue(backend: Backend, name: str) -> Queue:
    """Also checks that the key covers it and the results, without which every task would use up its attempts."""
    config = backend.config
    try:
        backend.records(config.deadline).read('none')
        backend.task_queue(name).statuses(['none'])
        backend.task_queue(name).set_up()
    except BurrowError as error:
        if not error.retryable:  # otherwise the worker waits for a node
            raise
    urls = [f'{url}/{path_segment(name, "queue")}' for url in config.urls]
    return Queue(urls, config.key, key_file=config.key_file, ca_file=config.ca_file, proxy=config.proxy)
