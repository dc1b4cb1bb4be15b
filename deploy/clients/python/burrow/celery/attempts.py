"""What only the process that runs a task knows: that its retry was sent, or its error if handling that fails too.

Celery then passes on only the last exception from a child of the pool prefork, and nothing at all in the other pools.
Its signals show more. A child sends each report through a socket, so it arrives before Celery's own result.
"""
from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import pickle
import socket
import sys
from collections.abc import Callable, Mapping
from types import TracebackType
from typing import Any, NamedTuple

from celery import exceptions, signals, states
from celery._state import get_current_worker_task

from ..errors import MAX_ERROR_LENGTH, Outcome, Reject
from ..frames import error_text

MAX_REPORT_BYTES = 64 << 10
MAX_REPORTS = 10_000  # more than the socket can hold
MAX_CHAINED_ERRORS = 100

log = logging.getLogger('burrow')


class Report(NamedTuple):
    delivery_tag: str
    is_retried: bool
    failure: Outcome | None = None
    wants_requeue: bool = False


def rejection(error: BaseException, frames: TracebackType | None) -> Outcome:
    return Reject(error_text(error)[:MAX_ERROR_LENGTH])._with_frames(frames)


class Reporter:
    """Create it before the pool forks. `receive` runs in this process, and is told whether the task ran here too."""

    def __init__(self, receive: Callable[[Report, bool], None]) -> None:
        self._receive = receive
        self._process = os.getpid()
        # The function that eventlet patches in takes no keywords.
        self._sockets = socket.socketpair(socket.AF_UNIX, socket.SOCK_DGRAM) if hasattr(os, 'fork') else ()
        for end in self._sockets:
            end.setblocking(False)
            for option in (socket.SO_SNDBUF, socket.SO_RCVBUF):  # macOS would refuse a datagram above 2 KiB
                end.setsockopt(socket.SOL_SOCKET, option, 4 * MAX_REPORT_BYTES)
        signals.after_task_publish.connect(self._on_sent)
        signals.task_postrun.connect(self._on_end)
        signals.task_internal_error.connect(self._on_internal_error)

    def read_from_children(self) -> None:
        with contextlib.suppress(BlockingIOError):
            for _ in range(MAX_REPORTS if self._sockets else 0):
                self._receive(pickle.loads(self._sockets[0].recv(MAX_REPORT_BYTES)), False)

    def _on_sent(self, body: Any = None, headers: Mapping[str, Any] | None = None, **_: object) -> None:
        task = get_current_worker_task()
        if task and task.request.id == sent_task_id(body, headers) and (tag := _delivery_tag(vars(task.request))):
            self._send(Report(tag, is_retried=True))

    def _on_end(self, task: Any, state: str | None = None, retval: Any = None, **_: object) -> None:
        """Celery sends this signal from a `finally`, so an exception that it has not handled is the current one."""
        error = sys.exc_info()[1]
        frame = error.__traceback__.tb_frame if error and error.__traceback__ else None
        if not error or not frame or frame.f_globals.get('__name__') != 'celery.app.trace':
            return
        # Other exceptions stand for a time limit or a shutdown. The worker notices by itself that a child exits.
        is_exit = type(error) is SystemExit and os.getpid() == self._process
        if isinstance(error, (Exception, asyncio.CancelledError)) or is_exit:
            self._report_error(vars(task.request), error, retval if state == states.FAILURE else _first_error(error))

    def _on_internal_error(self, request: Mapping[str, Any] | None, exception: BaseException, **_: object) -> None:
        """For an error before the task has started, or after its end."""
        self._report_error(request or {}, exception, _first_error(exception))

    def _report_error(self, request: Mapping[str, Any], last: BaseException, first: BaseException) -> None:
        if tag := _delivery_tag(request):
            wants_requeue = isinstance(last, exceptions.Reject) and bool(last.requeue)
            failure = rejection(first, first.__traceback__)
            self._send(Report(tag, isinstance(first, exceptions.Retry), failure, wants_requeue))

    def _send(self, report: Report) -> None:
        if os.getpid() == self._process:
            self._receive(report, True)
            return
        try:
            self._sockets[1].send(pickle.dumps(report))
        except OSError as error:
            log.warning('cannot tell the worker how a task has ended, so its dead letter may be wrong: %s', error)


def sent_task_id(body: Any, headers: Mapping[str, Any] | None) -> object:
    """Version 1 of Celery's protocol has it in the body."""
    return body.get('id') if isinstance(body, dict) else (headers or {}).get('id')


def _delivery_tag(request: Mapping[str, Any]) -> str | None:
    """A task that is called eagerly has none."""
    tag: str | None = (request.get('properties') or {}).get('delivery_tag')
    return tag


def _first_error(last: BaseException) -> BaseException:
    """The earliest exception that Celery's tracer has caught. Its own causes were caught in other frames."""
    first = last
    error: BaseException | None = last
    for _ in range(MAX_CHAINED_ERRORS):
        if error is None or last.__traceback__ is None:
            break
        if error.__traceback__ and error.__traceback__.tb_frame is last.__traceback__.tb_frame:
            first = error
        error = error.__context__
    return first
