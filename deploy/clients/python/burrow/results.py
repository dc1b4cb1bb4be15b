"""Waits for the ends of jobs, with a limited number of threads and connections that no other call needs.

The first waiters get a long poll each. The others are parked, and checked in rounds with one request per hundred jobs.
Rounds count towards the account's rate, so a waiter takes part in fewer of them as it gets older.
A round that answers all of its new waiters has cost no more than their own lookups, so the next ones need not wait.

In a crowd, every new waiter is parked: polls that end quickly would take the processor from the far cheaper rounds.
"""
from __future__ import annotations

import concurrent.futures
import contextlib
import functools
import math
import re
import threading
import time
from collections.abc import Iterator
from concurrent.futures import Future, InvalidStateError
from typing import Any

from . import values
from .clock import real_time, sleep_or_skip
from .connections import Interrupter, Request, Response
from .errors import BurrowError, JobFailedError, ResultOmittedError, ResultTimeoutError, UnknownJobError, copy_of
from .executor import DaemonExecutor
from .greenlets import locks_block_greenlets
from .lookups import JOB_NOT_FOUND, read_results, request_jobs
from .status import JobStatus
from .transport import MIN_ATTEMPT_TIME, Transport, back_off

MAX_POLLS = 64
CROWD_SIZE = 2 * MAX_POLLS
MAX_LOOKUPS = 8  # beside the polls
MAX_POLL_TIME = 10
RESPONSE_TIME = 5  # after which the next node is tried
POLL_INTERVAL = 0.1  # at least, because a node that is shutting down ends its polls at once
ROUND_INTERVAL = 0.05  # at least
SLOW_INTERVAL = 1
WATCH_INTERVAL = 0.2  # between slow rounds, to notice a waiter that needs its first look
MAX_THROTTLED_INTERVAL = 4
RESERVED_REQUESTS = 20  # of the account's allowance, which fast rounds would take from its producers
INTERVALS_BY_AGE = ((0.5, ROUND_INTERVAL), (1, 0.1), (3, 0.25), (math.inf, SLOW_INTERVAL))
LAST_LOOK_TIME = 0.15  # before a timeout, in addition to the time from one round to the next


def next_multiple(now: float, interval: float) -> float:
    """The same for all waiters with this interval, so that they share a round."""
    return (now // interval + 1) * interval


class Waiter:
    """One call of `result`. The caller waits for `finished` for `patience` seconds, and then calls `close`."""

    wants_poll = True

    def __init__(self, id: values.Name, timeout: values.Duration | None) -> None:
        self.id = values.text(id, 'id')
        self.encoded_id = values.path_segment(id, 'id')
        self._timeout = math.inf if timeout is None else max(values.seconds(timeout, 'timeout'), 0)
        self.patience = max(self._timeout, MIN_ATTEMPT_TIME) if self._timeout < threading.TIMEOUT_MAX else None
        self.called_at = real_time()
        self.ends_at = self.called_at + self._timeout
        self.check_at = self.called_at  # while it is parked
        self.first_look_by = self.called_at + (self.patience or math.inf) / 2  # however slow the rounds are
        self.poll_at = self.called_at + SLOW_INTERVAL  # from then on, it can leave the rounds for a free poll
        self.finished: Future[None] = Future()
        self.is_finished = False  # much cheaper to read than the future
        self.interrupter = Interrupter()
        self.status: JobStatus | None = None
        self.last_failure: BurrowError | None = None
        self.skipped_time = 0.0  # of the current outage, by a test's fake clock
        self.error: Exception | None = None

    def on_status(self, status: JobStatus) -> None:
        now = real_time()
        self.status, self.last_failure, self.skipped_time = status, None, 0
        if status.ended or now >= self.ends_at:
            self.finish()
        else:
            interval = next(interval for age, interval in INTERVALS_BY_AGE if now < self.called_at + age)
            self.check_at = next_multiple(now, interval)

    def needs_first_look(self, now: float) -> bool:
        return now >= self.first_look_by and not self.status and not self.last_failure

    def limit_blocking(self, seconds: float) -> float:
        """A greenlet makes its own requests and pauses, and cannot leave them behind when its patience is over."""
        if not self.patience or not locks_block_greenlets():
            return seconds
        return min(seconds, max(self.called_at + self.patience - real_time(), 0) + LAST_LOOK_TIME)

    def finish(self, error: Exception | None = None) -> None:
        self.is_finished = True
        with contextlib.suppress(InvalidStateError):  # the caller has left
            if not self.finished.done():
                self.error = error
            self.finished.set_result(None)

    def close(self) -> None:
        self.is_finished = True
        self.finished.cancel()
        if real_time() < self.ends_at:  # an overdue request has to time out, so that a silent node is left
            self.interrupter.interrupt()

    def timeout_text(self, timeout: float) -> str:
        status = self.status
        reason = self.last_failure or (f'it is {status.state}' if status else 'no node has responded')
        text = f'job {self.id!r} has no result after {timeout:g} s: {reason}'
        if status and status.due:
            text += f'; next attempt at {status.due:%Y-%m-%dT%H:%M:%SZ}'
        if status and status.last_error:
            text += f'; last error: {status.last_error}'
        return text

    def result(self) -> Any:
        status = self.status
        if self.error:
            raise copy_of(self.error)  # a failed round gives one error to all of its waiters
        if not status or not status.ended:
            raise ResultTimeoutError(self.timeout_text(self._timeout), status)
        if status.state != 'done':
            cause = f': {status.last_error}' if status.last_error else ''
            rule = f' ({status.dead_letter["reason"]})' if status.dead_letter else ''
            raise JobFailedError(f'job {self.id!r} is {status.state}{rule}{cause}', status)
        if status.result_omitted:
            raise ResultOmittedError(f'job {self.id!r} is done, but its result was left out: {status.result_omitted}',
                                     status)
        return status.result


class Pace:
    """When the next round may start. It slows down near the account's rate limit, and for a while after a failure."""

    def __init__(self) -> None:
        self.next_at = -math.inf
        self.admits_new = False  # new waiters can have a round before `next_at`
        self.period: float = ROUND_INTERVAL  # from the start of the last round to that of the next
        self._interval: float = ROUND_INTERVAL
        self._is_near_limit = False

    def on_response(self, response: Response) -> None:
        allowance = re.match(r'"requests";r=(\d+)', response.headers.get('RateLimit', ''))
        self._is_near_limit = allowance is not None and int(allowance[1]) < RESERVED_REQUESTS

    def on_success(self, started_at: float, new_waiters: list[Waiter]) -> None:
        if new_waiters:
            has_missed = any(waiter.status and not waiter.is_finished for waiter in new_waiters)
            self.admits_new = not has_missed and self._interval == ROUND_INTERVAL
        if self.admits_new and started_at < self.next_at:
            return  # the older waiters keep their turn
        self._interval = max(self._interval * 0.75, ROUND_INTERVAL)
        self.period = max(self._interval, real_time() - started_at, SLOW_INTERVAL if self._is_near_limit else 0)
        self.next_at = started_at + self.period

    def on_failure(self, error: BurrowError) -> None:
        self.admits_new = False
        if error.status == 429:
            self._interval = min(max(2 * self._interval, SLOW_INTERVAL), MAX_THROTTLED_INTERVAL)
        else:
            self._interval = min(2 * self._interval, SLOW_INTERVAL)
        self.period = max(self._interval, error.retry_after)
        self.next_at = real_time() + self.period


class Results:
    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._executor = DaemonExecutor(MAX_POLLS + MAX_LOOKUPS)
        self._watcher = DaemonExecutor(1)
        self._lock = threading.RLock()
        self._calls: set[Waiter] = set()
        self._crowded_until = -math.inf
        self._polls = 0
        self._parked: set[Waiter] = set()
        self._is_watching = False
        self._wake_watcher = threading.Event()
        self._pace = Pace()
        self._failing_since = math.inf  # the first failure after the last success

    @contextlib.contextmanager
    def serving(self, waiter: Waiter) -> Iterator[None]:
        """The caller waits within the block."""
        try:
            self._calls.add(waiter)
            if len(self._calls) > CROWD_SIZE:
                self._crowded_until = waiter.called_at + SLOW_INTERVAL
            if waiter.called_at < self._crowded_until or not self._start_poll(waiter):
                self.park(waiter)
            yield
        finally:
            self._calls.discard(waiter)

    def wait(self, waiter: Waiter) -> None:
        """Blocks until the waiter has finished, or its patience is over."""
        if not locks_block_greenlets():
            with self.serving(waiter):
                concurrent.futures.wait([waiter.finished], waiter.patience)
            return
        self._follow(waiter, may_poll=True)
        while not waiter.is_finished:  # the node has too many waiters
            time.sleep(waiter.limit_blocking(SLOW_INTERVAL))
            self._follow(waiter, may_poll=False)

    def _start_poll(self, waiter: Waiter) -> bool:
        """Returns False if none is free."""
        with self._lock:
            if self._polls >= MAX_POLLS:
                return False
            self._start_lookup(waiter, may_poll=True)
            self._polls += 1
            return True

    def _start_lookup(self, waiter: Waiter, may_poll: bool) -> None:
        with self._lock:
            self._parked.discard(waiter)
        self._executor.submit(functools.partial(self._serve, waiter, may_poll))

    def _serve(self, waiter: Waiter, may_poll: bool) -> None:
        try:
            self._follow(waiter, may_poll)
        except Exception as error:
            waiter.finish(error)
        if may_poll:
            with self._lock:
                self._polls -= 1
        # A poll or a list that was refused would be refused again.
        waiter.poll_at = real_time() + SLOW_INTERVAL
        if not may_poll:
            waiter.check_at = waiter.poll_at
        self.park(waiter)

    def _follow(self, waiter: Waiter, may_poll: bool) -> None:
        """Returns when the waiter has finished, or should be parked."""
        failures = 0
        while not waiter.is_finished:
            sent_at = real_time()
            try:
                # A poll ends before the timeout, so that the error can tell the job's state.
                self._look_up(waiter, int(min(max(waiter.ends_at - sent_at, 0), MAX_POLL_TIME)) if may_poll else 0)
                if not may_poll or waiter.is_finished:
                    return
                failures = 0
                time.sleep(max(sent_at + POLL_INTERVAL - real_time(), 0))
            except BurrowError as error:
                if waiter.is_finished or error.type == '/problems/too-many-waiters':
                    return
                self._on_failure(waiter, error)
                if not waiter.is_finished:
                    pause = max(min(back_off(failures), SLOW_INTERVAL), error.retry_after)
                    waiter.skipped_time += sleep_or_skip(waiter.limit_blocking(pause))
                failures += 1

    def _look_up(self, waiter: Waiter, wait: int) -> None:
        timeout = waiter.limit_blocking(wait + RESPONSE_TIME)
        response = request_jobs(functools.partial(self._send, waiter.interrupter, timeout),
                                f'/{waiter.encoded_id}?wait={wait}')
        status = JobStatus(response.document)
        if not status.ended and 'Burrow-Keep-Finished' not in response.headers:
            raise UnknownJobError(f'{self._transport.queue_name} keeps no results; set its `keep_finished`', status)
        waiter.on_status(status)

    def _send(self, interrupter: Interrupter, timeout: float, request: Request) -> Response:
        response = self._transport.attempt(request, timeout, interrupter)
        self._pace.on_response(response)
        self._failing_since = math.inf
        return response

    def _on_failure(self, waiter: Waiter, error: BurrowError) -> None:
        if not error.retryable:
            waiter.finish(UnknownJobError(error.detail) if error.type == JOB_NOT_FOUND else error)
            return
        now = real_time()
        waiter.last_failure = error
        self._failing_since = min(self._failing_since, now)
        if now + waiter.skipped_time >= max(self._failing_since, waiter.called_at) + self._transport.deadline:
            waiter.finish(error)
        elif waiter.patience and now >= waiter.called_at + waiter.patience:
            waiter.finish()

    def park(self, waiter: Waiter) -> None:
        """Adds it to the rounds, until it has finished."""
        with self._lock:
            if waiter.is_finished:
                return
            self._parked.add(waiter)
            if not self._is_watching:
                self._watcher.submit(self._watch_parked)
                self._is_watching = True
            elif self._pace.admits_new:
                self._wake_watcher.set()

    def _watch_parked(self) -> None:
        while True:  # until no waiter is parked
            with self._lock:
                self._wake_watcher.clear()
                self._parked = {waiter for waiter in self._parked if not waiter.is_finished}
                if not self._parked:
                    self._is_watching = False
                    return
                now = real_time()
                due = self._due_waiters(now)
            if due:
                self._run_round(due)
            else:
                pause = self._pace.next_at - now
                self._wake_watcher.wait(min(pause, WATCH_INTERVAL) if pause > 0 else ROUND_INTERVAL)

    def _due_waiters(self, now: float) -> list[Waiter]:
        """Those that a failed round has not reached come first."""
        if now < self._pace.next_at and not any(waiter.needs_first_look(now) for waiter in self._parked):
            admitted = self._parked if self._pace.admits_new else ()
            return [waiter for waiter in admitted if not waiter.status and waiter.check_at <= now]
        horizon = now + self._pace.period + LAST_LOOK_TIME
        due = [waiter for waiter in self._parked if waiter.check_at <= now or waiter.ends_at <= horizon]
        return sorted(due, key=lambda waiter: waiter.check_at)

    def _run_round(self, waiters: list[Waiter]) -> None:
        started_at = real_time()
        new_waiters = [waiter for waiter in waiters if not waiter.status]
        statuses = read_results(functools.partial(self._send, Interrupter(), RESPONSE_TIME),
                                [each.encoded_id for each in waiters])
        checked = 0
        try:
            for waiter, status in zip(waiters, statuses):
                self._on_checked(waiter, status)
                checked += 1
        except Exception as error:
            if isinstance(error, BurrowError) and error.retryable:
                self._pace.on_failure(error)
                for waiter in waiters[checked:]:
                    self._on_failure(waiter, error)
                return
            for waiter in waiters[checked:]:
                self._start_lookup(waiter, may_poll=False)  # which shows whether the error concerns it
        self._pace.on_success(started_at, new_waiters)

    def _on_checked(self, waiter: Waiter, status: JobStatus | None) -> None:
        if not status:
            self._start_lookup(waiter, may_poll=False)
            return
        waiter.on_status(status)
        is_poll_due = waiter.poll_at <= real_time() < waiter.ends_at - SLOW_INTERVAL
        if waiter.wants_poll and is_poll_due and not waiter.is_finished:
            self._start_poll(waiter)
