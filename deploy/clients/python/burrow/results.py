"""Waits for the ends of jobs, with a limited number of threads and connections that no other call needs.

The first waiters get a long poll each. The others are parked: they share one lookup per hundred jobs every second, and
continue when their job has ended or a poll is free.
"""
from __future__ import annotations

import contextlib
import functools
import math
import threading
import time
from concurrent.futures import Future, InvalidStateError
from typing import Any

from . import values
from .connections import Interrupter, Request, Response
from .errors import BurrowError, JobFailedError, ResultOmittedError, ResultTimeoutError, UnknownJobError
from .executor import DaemonExecutor
from .lookups import JOB_NOT_FOUND, read_statuses, request_jobs
from .status import JobStatus
from .transport import MIN_ATTEMPT_TIME, Transport, back_off

MAX_POLLS = 64
MAX_LOOKUPS = 8  # beside the polls
MAX_POLL_TIME = 10
RESPONSE_TIME = 5  # after which the next node is tried
POLL_INTERVAL = 0.1  # at least, because a node that is shutting down ends its polls at once
PARKED_INTERVAL = 1


class Waiter:
    """One call of `result`. The caller waits for `finished` for `patience` seconds, and then calls `close`."""

    def __init__(self, id: values.Name, timeout: values.Duration | None) -> None:
        self.id = values.text(id, 'id')
        self.encoded_id = values.path_segment(id, 'id')
        self._timeout = math.inf if timeout is None else max(values.seconds(timeout, 'timeout'), 0)
        self.patience = max(self._timeout, MIN_ATTEMPT_TIME) if self._timeout < threading.TIMEOUT_MAX else None
        self.called_at = time.monotonic()
        self.ends_at = self.called_at + self._timeout
        self.finished: Future[None] = Future()
        self.interrupter = Interrupter()
        self.status: JobStatus | None = None
        self.last_failure: BurrowError | None = None
        self._error: Exception | None = None

    def finish(self, error: Exception | None = None) -> None:
        with contextlib.suppress(InvalidStateError):  # the caller has left
            if not self.finished.done():
                self._error = error
            self.finished.set_result(None)

    def close(self) -> None:
        self.finished.cancel()
        if time.monotonic() < self.ends_at:  # an overdue request has to time out, so that a silent node is left
            self.interrupter.interrupt()

    def result(self) -> Any:
        status = self.status
        if self._error:
            raise self._error
        if not status or not status.ended:
            reason = self.last_failure or (f'it is {status.state}' if status else 'no node has responded')
            raise ResultTimeoutError(f'job {self.id!r} has no result after {self._timeout:g} s: {reason}', status)
        if status.state != 'done':
            cause = f': {status.last_error}' if status.last_error else ''
            rule = f' ({status.dead_letter["reason"]})' if status.dead_letter else ''
            raise JobFailedError(f'job {self.id!r} is {status.state}{rule}{cause}', status)
        if status.result_omitted:
            raise ResultOmittedError(f'job {self.id!r} is done, but its result was left out: {status.result_omitted}',
                                     status)
        return status.result


class Results:
    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._executor = DaemonExecutor(MAX_POLLS + MAX_LOOKUPS)
        self._watcher = DaemonExecutor(1)
        self._lock = threading.Lock()
        self._polling: set[Waiter] = set()
        self._parked: list[Waiter] = []
        self._failing_since = math.inf  # the first failure after the last success

    def add(self, waiter: Waiter) -> None:
        self._executor.submit(functools.partial(self._serve, waiter))

    def _serve(self, waiter: Waiter) -> None:
        with self._lock:
            if may_poll := len(self._polling) < MAX_POLLS:
                self._polling.add(waiter)
        try:
            self._follow(waiter, may_poll)
        except Exception as error:
            waiter.finish(error)
        with self._lock:
            self._polling.discard(waiter)
        self._park(waiter)

    def _follow(self, waiter: Waiter, may_poll: bool) -> None:
        """Returns when the waiter has finished, or should be parked."""
        failures = 0
        while not waiter.finished.done():
            sent_at = time.monotonic()
            try:
                # A poll ends before the timeout, so that the error can tell the job's state.
                self._look_up(waiter, int(min(max(waiter.ends_at - sent_at, 0), MAX_POLL_TIME)) if may_poll else 0)
                if not may_poll or waiter.finished.done():
                    return
                failures = 0
                time.sleep(max(sent_at + POLL_INTERVAL - time.monotonic(), 0))
            except BurrowError as error:
                if waiter.finished.done() or error.type == '/problems/too-many-waiters':
                    return
                self._on_failure(waiter, error)
                if not waiter.finished.done():
                    time.sleep(max(min(back_off(failures), PARKED_INTERVAL), error.retry_after))
                failures += 1

    def _look_up(self, waiter: Waiter, wait: int) -> None:
        response = request_jobs(functools.partial(self._send, waiter.interrupter, wait),
                                f'/{waiter.encoded_id}?wait={wait}')
        waiter.status = JobStatus(response.document)
        waiter.last_failure = None
        if not waiter.status.ended and 'Burrow-Keep-Finished' not in response.headers:
            raise UnknownJobError(f'{self._transport.queue_name} keeps no results; set its `keep_finished`',
                                  waiter.status)
        if waiter.status.ended or time.monotonic() >= waiter.ends_at:
            waiter.finish()

    def _send(self, interrupter: Interrupter, wait: int, request: Request) -> Response:
        response = self._transport.attempt(request, wait + RESPONSE_TIME, interrupter)
        self._failing_since = math.inf
        return response

    def _on_failure(self, waiter: Waiter, error: BurrowError) -> None:
        if not error.retryable:
            waiter.finish(UnknownJobError(error.detail) if error.type == JOB_NOT_FOUND else error)
            return
        now = time.monotonic()
        waiter.last_failure = error
        self._failing_since = min(self._failing_since, now)
        if now >= max(self._failing_since, waiter.called_at) + self._transport.deadline:
            waiter.finish(error)

    def _park(self, waiter: Waiter) -> None:
        if waiter.finished.done():
            return
        with self._lock:
            if not self._parked:
                self._watcher.submit(self._check_parked)
            self._parked.append(waiter)

    def _check_parked(self) -> None:
        time.sleep(PARKED_INTERVAL)
        with self._lock:
            waiters = [waiter for waiter in self._parked if not waiter.finished.done()]
            self._parked = []
            free_polls = MAX_POLLS - len(self._polling)
        statuses = read_statuses(functools.partial(self._send, Interrupter(), 0), [each.encoded_id for each in waiters])
        checked = 0
        try:
            for waiter, status in zip(waiters, statuses):
                if status and not status.ended:
                    waiter.status, waiter.last_failure = status, None
                if not status or status.ended or checked < free_polls:
                    self.add(waiter)
                else:
                    self._park(waiter)
                checked += 1
        except Exception as error:
            for waiter in waiters[checked:]:
                if isinstance(error, BurrowError) and error.retryable:
                    self._on_failure(waiter, error)
                    self._park(waiter)
                else:
                    self.add(waiter)  # its own lookup shows whether the error concerns it
