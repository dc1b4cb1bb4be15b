"""Celery's broker and result backend, for URLs that start with `burrow://` or `burrows://`.

    Transport         one for each kombu connection. Its `Inbox` hands messages to Celery's thread
      Channel         routes and sends, and has a reader for each queue that it consumes
        TaskReader    a thread that claims tasks
        Follower      a thread that reads commands, replies or events
    Claims            one for each process and queue: a thread that extends claims and reports outcomes
    Copier            one for each process: a thread that stores the dead letters that no node moves
    Reporter          one for each worker: tells it what happened in a task's process
    Backend           results, which one `Poller` in each process waits for, and a `Roster` for each chord

The installed package registers the schemes through entry points. A checkout and plain kombu need to import this
module.
"""
from __future__ import annotations

from celery import signals
from celery.app.backends import BACKEND_ALIASES
from kombu.transport import TRANSPORT_ALIASES

from . import patches
from .transport import Transport
from .worker_step import add_worker_step, count_skipped_part, watch_running_time


class HttpScheme(Transport):
    scheme = 'http'


class HttpsScheme(Transport):
    scheme = 'https'


TRANSPORT_ALIASES.update(burrow='burrow.celery:HttpScheme', burrows='burrow.celery:HttpsScheme')
BACKEND_ALIASES.update(dict.fromkeys(('burrow', 'burrows'), 'burrow.celery.backend:Backend'))
patches.patch_libraries()
signals.worker_init.connect(add_worker_step)
signals.task_received.connect(patches.watch_failures)
signals.task_received.connect(watch_running_time)
signals.task_received.connect(count_skipped_part)
