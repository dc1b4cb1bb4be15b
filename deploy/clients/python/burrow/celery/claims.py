"""The tasks that this process holds in one queue.

A thread extends the claims and reports the outcomes, because Celery's own loop stops in the solo pool and during a
shutdown. Claims belong to the process, so that a running task keeps its claim while Celery replaces its connection.
"""
from __future__ import annotations

import functools
import logging
import threading
import time
import weakref
from collections.abc import Callable, Mapping
from typing import Any

from ..claim_protocol import DONE, GONE_STATUSES, MAX_SILENCE, REJECT_RETRY_TIME, RELEASE, Timing, milliseconds
from ..errors import BurrowError, Outcome, Reject, Retry
from ..forks import PerProcess
from ..frameworks.account import AccountQueue, settings_command
from ..transport import back_off
from ..values import MAX_BATCH_ENTRIES
from .reader import MAX_PAUSE, RESPONSE_TIME

REPORT_INTERVAL = 0.02  # so that the outcomes of a busy worker share requests

OnCopied = Callable[[bool], None]  # is told whether a node has stored the copy
KeepCopy = Callable[[Outcome, OnCopied], None]

log = logging.getLogger('burrow')


class Unreadable(Reject):
    """Celery does not log such a message, or does not say what has become of it."""


class Claim:
    def __init__(self, owner: Claims, message: Mapping[str, Any], claimed_at: float, timing: Timing,
                 on_expired: Callable[[], None]) -> None:
        self.owner = owner
        self.id: str = message['id']
        self.task_id: object = None  # Celery's, once the message is decoded
        self.identity = (self.id, message['created'])  # a replacement is another task
        self.receipt: str = message['receipt']
        self.expires_at: float = claimed_at + message['hide']
        self.outcome: Outcome | None = None
        self.is_lost = False  # a node has refused the receipt
        self.timing = timing
        self.request: weakref.ref[Any] | None = None  # Celery's, if it acknowledges the task late
        self.started_at: float | None = None  # when the pool got the task
        self.ran_ms: int | None = None  # if it is done
        self.is_dropped = False  # it was lost before its task started
        self.is_in_thread = False  # nothing can interrupt its task, and Python waits for it before it exits
        self.is_cancelled = False  # Celery has interrupted its task, and may yet report a success or failure
        self.on_dropped: Callable[[], None] | None = None
        self.is_needed: Callable[[], bool] = lambda: True
        self.on_expired: Callable[[], None] | None = on_expired  # until it has been called
        self.keep_copy: KeepCopy | None = None  # likewise
        self.keeps_failed = False  # the option `keep_failed`
        self.lacks_rule = False  # its queue had no dead-letter rule
        self.is_copying = False  # its outcome is a rejection, which waits for the copy
        self.failure: Outcome | None = None  # the first error that makes it a dead letter
        self.is_retried = False  # its next attempt was sent as another message

    def start(self) -> bool:
        """Returns False if the task must not start, because it was lost or has been released."""
        return self.owner.start(self)

    def settle(self, outcome: Outcome) -> None:
        self.owner.settle(self, RELEASE if self.is_cancelled else outcome)

    def running_ms(self) -> int | None:
        """None until the pool has accepted the task. Celery notes that on the wall clock, which can jump."""
        request = self.request() if self.request else None
        if not request or not request.time_start or self.started_at is None:
            return None
        return milliseconds(min(time.time() - request.time_start, time.monotonic() - self.started_at))

    def entry(self, running_ms: int | None) -> dict[str, object]:
        entry: dict[str, object] = {'id': self.id, 'receipt': self.receipt}
        if running_ms is not None:
            entry['running_ms'] = running_ms
        return entry

    def extension_entry(self) -> dict[str, object]:
        return self.entry(self.running_ms() if self.timing.in_extensions and not self.outcome else None)

    def copy_once(self, failure: Outcome, on_copied: OnCopied = lambda is_stored: None) -> None:
        """Celery can report one failure twice, as a timeout and as an exception."""
        keep_copy, self.keep_copy = self.keep_copy, None
        if keep_copy:
            keep_copy(failure, on_copied)


class Claims:
    def __init__(self, queue: AccountQueue, hide: int) -> None:
        self._queue = queue
        self._hide = hide
        self._interval = min(hide / 3, MAX_SILENCE)
        self._timeout = min(max(hide / 3, 1), RESPONSE_TIME)
        self._changed = threading.Condition()
        self._held: dict[tuple[str, str], Claim] = {}  # until a node has confirmed the outcome
        self._thread: threading.Thread | None = None
        self.is_cut_off = False  # the last request has failed as a whole

    def add(self, message: Mapping[str, Any], claimed_at: float, timing: Timing,
            on_expired: Callable[[], None]) -> Claim | None:
        """Returns None if the process has this task already, as after an outage. Its claim then gets the receipt."""
        claim = Claim(self, message, claimed_at, timing, on_expired)
        with self._changed:
            earlier = self._held.get(claim.identity)
            if earlier and (earlier.outcome in (None, DONE) or earlier.is_copying):
                earlier.receipt, earlier.expires_at, earlier.is_lost = claim.receipt, claim.expires_at, False
                earlier.timing = timing
                return None
            self._held[claim.identity] = claim
            if not self._thread:
                self._thread = threading.Thread(target=self._run, name='burrow-claims', daemon=True)
                self._thread.start()
        return claim

    def start(self, claim: Claim) -> bool:
        with self._changed:
            may_start = not claim.is_dropped and claim.outcome is not RELEASE
            claim.started_at = time.monotonic() if may_start else None
            return may_start

    def settle(self, claim: Claim, outcome: Outcome) -> None:
        """Only the first outcome counts. Any thread can call this, and it does not wait."""
        with self._changed:
            if isinstance(outcome, Unreadable):
                log.error('%s: message %r is set aside, because %s', self._queue.name, claim.id, outcome)
            if claim.timing.in_outcome and outcome is DONE and not claim.outcome:
                claim.ran_ms = claim.running_ms()
            claim.outcome = claim.outcome or outcome
            self._changed.notify_all()

    def has_overdue(self) -> bool:
        """Whether no node has said yet if an expired claim is still valid, or a release cannot be reported."""
        now = time.monotonic()
        with self._changed:
            return any((now >= claim.expires_at and not claim.is_lost) or (self.is_cut_off and claim.outcome is RELEASE)
                       for claim in self._held.values())

    def wait_for_reports(self, timeout: float) -> bool:
        """Returns whether a node has confirmed every outcome."""
        with self._changed:
            return self._changed.wait_for(lambda: not self._settled(), timeout)

    def flush(self, timeout: float) -> None:
        with self._changed:
            if not self.wait_for_reports(timeout):
                log.warning('%s: no node confirmed the outcomes of %d tasks, which will be delivered again',
                            self._queue.name, len(self._settled()))

    def _settled(self) -> list[Claim]:
        return [claim for claim in self._held.values() if claim.outcome]

    def _reportable(self) -> list[Claim]:
        return [claim for claim in self._settled() if not claim.is_copying]

    def _run(self) -> None:
        failures = 0
        while True:  # for the life of the process
            with self._changed:
                self._changed.wait_for(self._reportable, 0 if failures else min(self._interval / 4, 1))
                held = list(self._held.values())
            self._review(held)
            errors = self._send(self._extend, self._due_for_extension(held))
            errors += self._send(self._report, self._prepare_report())
            if errors and not failures:
                log.warning('%s: cannot extend or acknowledge tasks: %s; retrying', self._queue.name, errors[0])
            time.sleep(min(back_off(failures), self._interval / 2, MAX_PAUSE) if errors else REPORT_INTERVAL)
            failures = failures + 1 if errors else 0

    def _review(self, held: list[Claim]) -> None:
        now = time.monotonic()
        for claim in held:
            if not claim.is_needed():
                claim.settle(RELEASE)
            if now >= claim.expires_at and claim.on_expired and not claim.outcome and not claim.is_lost:
                claim.on_expired()
                claim.on_expired = None

    def _due_for_extension(self, held: list[Claim]) -> list[Claim]:
        """All are extended when one is due."""
        valid = [claim for claim in held if not claim.is_lost]
        threshold = time.monotonic() + self._hide - self._interval
        return valid if any(claim.expires_at <= threshold for claim in valid) else []

    def _send(self, request: Callable[[list[Claim]], list[BurrowError]], claims: list[Claim]) -> list[Exception]:
        errors: list[Exception] = []
        try:
            for start in range(0, len(claims), MAX_BATCH_ENTRIES):
                errors += request(claims[start:start + MAX_BATCH_ENTRIES])
                self.is_cut_off = False
        except Exception as error:  # no response, however strange, may end the thread
            self.is_cut_off = True
            errors.append(error)
        return errors

    def _extend(self, claims: list[Claim]) -> list[BurrowError]:
        entries = [claim.extension_entry() for claim in claims]
        sent_at = time.monotonic()
        errors = self._queue.extend(entries, self._hide, self._timeout)
        with self._changed:
            for claim, entry, error in zip(claims, entries, errors):
                if not error:
                    claim.expires_at = sent_at + self._hide
                elif error.status in GONE_STATUSES and claim.receipt == entry['receipt']:
                    self._lose(claim)
        for claim in claims:  # without the lock, because `Prefetch` takes its own first
            if claim.is_dropped and claim.on_dropped:
                claim.on_dropped()
        return [error for error in errors if error and error.status not in GONE_STATUSES]

    def _lose(self, claim: Claim) -> None:
        """A running task continues. One that waits is forgotten, so that it runs if it is delivered again."""
        claim.is_lost = True
        if claim.outcome:
            return
        effect = 'may run again unless it was deleted'
        if claim.started_at is None:
            effect = 'will not start unless it is delivered again'
            claim.is_dropped = True
            if self._held.get(claim.identity) is claim:
                del self._held[claim.identity]
        log.warning('%s: lost the claim on task %r (message %r), which %s',
                    self._queue.name, claim.task_id, claim.id, effect)

    def _prepare_report(self) -> list[Claim]:
        """Without a rule, a node could move a rejected task elsewhere than to the queue of `keep_failed`."""
        with self._changed:
            for claim in self._reportable():
                if isinstance(claim.outcome, Reject) and claim.keeps_failed and claim.lacks_rule:
                    self._copy_rejected(claim)
            return self._reportable()

    def _report(self, claims: list[Claim]) -> list[BurrowError]:
        entries = [each.entry(each.ran_ms) | each.outcome.fields for each in claims if each.outcome]
        errors = self._queue.settle(entries, self._timeout)
        unresolved = []
        with self._changed:
            for claim, entry, error in zip(claims, entries, errors):
                if error and error.type == '/problems/no-dead-letter':
                    self._copy_rejected(claim)
                elif error and error.status not in GONE_STATUSES:
                    unresolved.append(error)
                elif claim.receipt == entry['receipt'] and self._held.get(claim.identity) is claim:
                    del self._held[claim.identity]
            self._changed.notify_all()
        return unresolved

    def _copy_rejected(self, claim: Claim) -> None:
        if claim.outcome and not claim.is_copying:
            claim.is_copying = True
            claim.copy_once(claim.outcome, functools.partial(self._on_copied, claim))

    def _on_copied(self, claim: Claim, is_stored: bool) -> None:
        if not is_stored:
            rule = {name: value for name, value in self._queue.advised.items() if name == 'dead_letter'}
            remedy = f'. To set a rule, run: {settings_command(self._queue.name, rule)}' if rule else ''
            log.warning('%r is retried in an hour, because no dead-letter queue accepts it%s', claim.id, remedy)
        with self._changed:
            claim.outcome = DONE if is_stored else Retry(REJECT_RETRY_TIME, claim.outcome)
            claim.is_copying = False
            self._changed.notify_all()


_claims: PerProcess[dict[AccountQueue, Claims]] = PerProcess(dict)


def claims_of(queue: AccountQueue, hide: int) -> Claims:
    return _claims.get().setdefault(queue, Claims(queue, hide))
