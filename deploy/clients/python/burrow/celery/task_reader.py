"""Claims the tasks of one queue, and decides which of them Celery gets now."""
from __future__ import annotations

import collections
import contextlib
import functools
import math
import os
import random
import time
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from ..claim_protocol import POLL_INTERVAL, POLL_OPEN_TIME, RELEASE, SLOT_WAIT_TIME, poll_time
from ..errors import BurrowError, Outcome, Release
from ..frameworks.account import Claimed
from ..greenlets import call_in_own_greenlet
from ..messages import ReceivedMessage
from ..values import MAX_BATCH_ENTRIES, new_idempotency_key, parse_time
from . import envelopes, failures, revocations
from .claims import Claim, Unreadable, claims_of
from .envelopes import Envelope
from .inbox import Inbox
from .prefetch import Prefetch
from .reader import RESPONSE_TIME, Reader
from .service import ConnectionLost, Service

MAX_WAIT_IN_WORKER = 2  # a task that is due later returns to the queue
MAX_SUSPECT_DELAY = 30
RATE_CHECK_INTERVAL = 1
RATE_CHECK_TIMEOUT = 1
RELEASE_TIMEOUT = 1


class Task(NamedTuple):
    message: Mapping[str, Any]
    envelope: Envelope
    claim: Claim


class TaskReader(Reader):
    def __init__(self, service: Service, name: str, inbox: Inbox, prefetch: Prefetch, worker_name: str | None,
                 receive: Callable[[Envelope, Claim], None]) -> None:
        super().__init__(service, service.tasks(name), inbox)
        self._hide = service.options.hide
        self.claims = claims_of(self._queue, self._hide)
        self._prefetch = prefetch
        self._worker_name = worker_name
        self._receive = receive
        self._reserved = 0
        self._wait = 0  # above 0 while the queue is empty
        self._idempotency_key: str | None = None
        self._sent_at = 0.0
        self._has_released = False  # for lack of a slot
        self._is_at_rate = False
        self._rate_checked_at = -math.inf

    def stop(self) -> None:
        self._stopping.set()
        call_in_own_greenlet(self.end_request)  # a cold shutdown stops it from a signal handler

    def end_request(self) -> None:
        """Closing a request would lose a response that is on its way, so only an idle poll is closed at once."""
        self._prefetch.wake_readers()
        patience = POLL_OPEN_TIME if self._wait else RESPONSE_TIME
        self._ended.wait(max(self._sent_at + patience - time.monotonic(), 0))
        super().stop()
        self._ended.wait(POLL_OPEN_TIME)

    def _read(self) -> None:
        self._retry(self._queue.set_up)
        limit = self._reserved = self._reserve()
        if self._wait:  # an empty queue must not keep slots from the others, so its poll reserves none
            limit = 1 if self._prefetch.is_shared else limit
            self._unreserve()
        self._idempotency_key = new_idempotency_key()
        try:
            claimed = self._retry(functools.partial(self._claim, limit))
            messages = claimed.messages
            self._distribute(collections.deque(task for message in messages if (task := self._admit(message, claimed))))
        finally:
            self._unreserve()
        if claimed.lacks_rule:
            self._queue.note_missing_rule()
        if self._wait and not messages:
            self._stopping.wait(self._sent_at + POLL_INTERVAL - time.monotonic())
        self._wait = 0 if len(messages) == limit else poll_time(self._hide)

    def _reserve(self) -> int:
        """A released task has waited already, and must not wait again behind every busy queue."""
        if not self._has_released:
            return self._prefetch.reserve(self._stopping)
        self._has_released = False
        slots = self._prefetch.reserve_first(MAX_BATCH_ENTRIES, self._stopping, math.inf)
        self.claims.wait_for_reports(RELEASE_TIMEOUT)  # or the claim could overtake the release, and find nothing
        return slots

    def _unreserve(self) -> None:
        self._prefetch.unreserve(self._reserved)
        self._reserved = 0

    def _claim(self, limit: int) -> Claimed:
        try:
            if self.claims.has_overdue():  # a claim could return a task whose acknowledgement is on its way
                raise BurrowError(0, {'detail': 'no node has confirmed the earlier claims'})
            self._sent_at = time.monotonic()
            return self._queue.claim(self._hide, limit, self._wait, self._idempotency_key, self._worker_name,
                                     self._wait + RESPONSE_TIME, self._interrupter)
        except BurrowError as error:
            if error.type == '/problems/dedupe-full' and self._idempotency_key:
                self._idempotency_key = None
                return self._claim(limit)
            self._unreserve()  # for the other queues, while this one is paused or has no leader
            raise

    def _admit(self, message: Mapping[str, Any], claimed: Claimed) -> Task | None:
        claimed_at = min(time.monotonic(), self._sent_at + self._wait)
        claim = self.claims.add(message, claimed_at, claimed.timing, self._on_expired)
        if not claim:
            return None
        claim.keep_copy = functools.partial(failures.keep_copy, self._service.failed_tasks(), self._queue, message)
        claim.keeps_failed, claim.lacks_rule = bool(self._service.options.keep_failed), claimed.lacks_rule
        try:
            envelope = envelopes.decode(ReceivedMessage(message).body)
        except ValueError as error:
            claim.settle(Unreadable(error))
            return None
        claim.task_id = envelope['headers'].get('id') or envelope['properties'].get('correlation_id')
        if outcome := RELEASE if self._stopping.is_set() else _postponement(message, envelope):
            claim.settle(outcome)
            return None
        properties = envelope['properties']
        properties['delivery_tag'] = os.urandom(16).hex()
        properties['delivery_info']['redelivered'] = message['claims'] > 1
        return Task(message, envelope, claim)

    def _distribute(self, tasks: collections.deque[Task]) -> None:
        """Releases those that get no slot. A poll reserves none, so other queues may have taken them meanwhile."""
        received_at = time.monotonic()
        try:
            while tasks and self._wait_for_slots(len(tasks), received_at):
                batch = [tasks.popleft() for _ in range(min(self._reserved, len(tasks)))]
                for task in batch:
                    self._prefetch.add(task.envelope['properties']['delivery_tag'], task.claim)
                self._reserved -= len(batch)
                self._unreserve()
                self._hand_over(batch)
        finally:
            self._has_released = bool(tasks)
            for task in tasks:
                task.claim.settle(RELEASE)

    def _wait_for_slots(self, wanted: int, received_at: float) -> bool:
        """A release would spend a queue's rate, so the tasks of such a queue wait longer."""
        self._reserved = self._reserved or self._prefetch.reserve_first(wanted, self._stopping, 0)
        if not self._reserved:
            self._check_rate()
            give_up_at = received_at + (self._hide if self._is_at_rate else SLOT_WAIT_TIME)
            self._reserved = self._prefetch.reserve_first(wanted, self._stopping, give_up_at - time.monotonic())
        return self._reserved > 0

    def _check_rate(self) -> None:
        """A rate is used up only for a short time after a claim, so this cannot wait until the task is released."""
        if time.monotonic() >= self._rate_checked_at + RATE_CHECK_INTERVAL and not self._stopping.is_set():
            self._rate_checked_at = time.monotonic()
            with contextlib.suppress(BurrowError):  # the claims report an outage
                self._is_at_rate = self._queue.is_at_rate(RATE_CHECK_TIMEOUT, self._interrupter)

    def _hand_over(self, tasks: list[Task]) -> None:
        delayed = {str(envelope['headers'].get('id')): parse_time(message['created'])
                   for message, envelope, _ in tasks if envelope['headers'].get('eta')}
        try:
            revoked = self._retry(lambda: revocations.find(self._service.revocations(), delayed)) if delayed else []
        except Exception:
            for task in tasks:
                self._release(task)
            raise
        for task in tasks:
            self._inbox.put(functools.partial(self._deliver, task, str(task.envelope['headers'].get('id')) in revoked))

    def _deliver(self, task: Task, is_revoked: bool) -> bool:
        if self._stopping.is_set() or task.claim.is_dropped:
            self._release(task)
            return False
        if is_revoked:
            revocations.tell_worker([task.envelope['headers']['id']])
        # Not earlier, because only a task with an `eta` is checked for revocations.
        if _skips_countdown(task.message, task.envelope):
            task.envelope['headers']['eta'] = None
        tag = task.envelope['properties']['delivery_tag']
        self._receive(task.envelope, task.claim)
        self._prefetch.mark_delivered(tag)
        return True

    def _release(self, task: Task) -> None:
        self._prefetch.settle(task.envelope['properties']['delivery_tag'], RELEASE)

    def _on_expired(self) -> None:
        """Celery drops its prefetched tasks only after a connection error."""
        self._inbox.fail(ConnectionLost(
            f'Burrow: the claims on {self._queue.name} were not extended for {self._hide} s, so other workers may run '
            'those tasks. If the nodes were reachable, a task has blocked the worker; raise the option `hide`'))


def _countdown(envelope: Envelope) -> float:
    due = envelopes.due_time(envelope)
    return due.timestamp() - time.time() if due else 0


def _skips_countdown(message: Mapping[str, Any], envelope: Envelope) -> bool:
    """A requeue or a redrive clears `run_now`. But a task that has failed before it is due was started by it."""
    return bool(message.get('run_now') or (message.get('last_error') and _countdown(envelope) > MAX_WAIT_IN_WORKER))


def _postponement(message: Mapping[str, Any], envelope: Envelope) -> Outcome | None:
    if (remaining := _countdown(envelope)) > MAX_WAIT_IN_WORKER and not _skips_countdown(message, envelope):
        return Release(int(remaining))
    if message.get('expired_claims') and message['claims'] > 2:
        # One of the tasks that are prefetched together may be killing its workers. Random delays separate them.
        return Release(random.randint(1, MAX_SUSPECT_DELAY))
    return None
