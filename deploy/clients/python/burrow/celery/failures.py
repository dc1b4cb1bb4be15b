"""Turns a task into a dead letter if Celery cannot handle its failure, and with `keep_failed` after any final one.

A task that is acknowledged late is rejected. Any other has left its queue by then, so with `keep_failed` the worker
inserts a copy. Keeping its claim instead would run it again after a crash, which Celery's users do not expect.
"""
from __future__ import annotations

import atexit
import collections
import contextlib
import contextvars
import dataclasses
import functools
import hashlib
import json
import logging
import threading
import weakref
from collections.abc import Callable, Iterator, Mapping
from datetime import datetime, timezone
from types import TracebackType
from typing import Any

from celery import signals
from celery.worker import state

from ..claim_protocol import DONE
from ..connections import Request
from ..encoding import raw_request
from ..errors import MAX_ERROR_LENGTH, BurrowError, Outcome, Retry
from ..forks import PerProcess
from ..frameworks.account import AccountQueue
from ..messages import Message, ReceivedMessage
from ..sending import KEY_REUSED
from ..values import timestamp
from .attempts import Report, Reporter, rejection, sent_task_id
from .backend import count_stored_part
from .claims import Claim, OnCopied
from .retries import without_failure_labels

MAX_UNSENT_BYTES = 64 << 20
FLUSH_TIME = 15

log = logging.getLogger('burrow')


@dataclasses.dataclass
class Handling:
    """What Celery does while it handles an error. It acknowledges the task before it says that the error is final."""

    request: Any
    is_final: bool
    has_succeeded: bool = False  # its child was lost only after it had stored the result
    outcome: Outcome | None = None


_handling: contextvars.ContextVar[Handling | None] = contextvars.ContextVar('handling', default=None)
_requests: weakref.WeakValueDictionary[str, Any] = weakref.WeakValueDictionary()  # by delivery tag
_reporter: Reporter | None = None


def listen_to_tasks() -> None:
    """Call it before the pool forks."""
    global _reporter
    _reporter = _reporter or Reporter(_on_report)
    signals.after_task_publish.connect(_on_sent)


def expect_reports(request: Any) -> None:
    _requests[request.message.delivery_tag] = request
    _read_reports()


@contextlib.contextmanager
def handling(request: Any, error: BaseException, frames: TracebackType | None, is_final: bool) -> Iterator[None]:
    """Surrounds one of Celery's handlers, and settles the task after it. If the handler raises, the error is final."""
    delivery = request.message
    claim = getattr(delivery, 'claim', None)
    if not claim or _handling.get():
        yield
        return
    current = Handling(request, is_final)
    previous = _handling.set(current)
    has_raised = False
    try:
        yield
    except Exception:
        has_raised = True
        raise
    finally:
        _handling.reset(previous)
        _read_reports()
        if current.has_succeeded:
            if not count_stored_part(request):
                current.outcome = Retry(error='its chord could not count it')
        elif has_raised or claim.failure or (current.is_final and claim.keeps_failed):
            claim.failure = claim.failure or rejection(error, frames)
            current.outcome = _final_outcome(request, current.outcome)
        if current.outcome:
            delivery.channel.settle(delivery.delivery_tag, current.outcome)


def handled_request() -> Any:
    current = _handling.get()
    return current and current.request


def note_event(name: str) -> None:
    """Celery announces a final failure, but no retry, revocation or `Ignore`, even if events are turned off."""
    if current := _handling.get():
        current.is_final |= name == 'task-failed'
        current.has_succeeded |= name == 'task-succeeded'


def _final_outcome(request: Any, chosen: Outcome | None) -> Outcome:
    """`chosen` is Celery's. A task that was acknowledged early cannot be requeued or rejected, so it is copied."""
    claim: Claim = request.message.claim
    if isinstance(chosen, Retry) and claim.outcome is not DONE:
        return chosen
    if claim.is_retried or request.id in state.revoked or not claim.failure:
        return DONE
    if claim.outcome is DONE and claim.keeps_failed:
        claim.copy_once(claim.failure)
    return claim.failure


def _read_reports() -> None:
    if _reporter:
        _reporter.read_from_children()


def _on_report(report: Report, has_run_here: bool) -> None:
    request = _requests.get(report.delivery_tag)
    if not request:
        return
    delivery = request.message
    delivery.claim.is_retried |= report.is_retried
    delivery.claim.failure = delivery.claim.failure or report.failure
    if has_run_here and report.failure:  # such a pool may never call Celery's handlers
        requeue = Retry(error='requeued by Celery') if report.wants_requeue else None
        delivery.channel.settle(delivery.delivery_tag, _final_outcome(request, requeue))


def _on_sent(body: Any = None, headers: Mapping[str, Any] | None = None, **_: object) -> None:
    """Since Celery 5.7, the handler of a lost child can send its retry."""
    if (current := _handling.get()) and current.request.id == sent_task_id(body, headers):
        current.request.message.claim.is_retried = True


def defer_settlement(delivery_tag: str, outcome: Outcome) -> bool:
    """Returns False unless Celery is handling an error of this task."""
    current = _handling.get()
    if not current or current.request.message.delivery_tag != delivery_tag:
        return False
    current.outcome = current.outcome or outcome
    return True


def keep_copy(target: AccountQueue, source: AccountQueue, message: Mapping[str, Any], failure: Outcome,
              on_copied: OnCopied) -> None:
    """Any thread can call it, and it does not wait."""
    task_id = (message['meta'] or {}).get('task-id', message['id'])
    copy = Copy(target, task_id, len(message['body']),
                functools.partial(_dead_letter_request, source.name, message, failure), on_copied)
    if target.name == source.name:  # its worker would run the copy, for ever
        copy.fail('it has failed in that queue')
    else:
        _copiers.get().send(copy)


def _dead_letter_request(source: str, message: Mapping[str, Any], failure: Outcome) -> Request:
    """It has no `ttl` or `at`, so it follows the dead-letter queue, and runs at once after a redrive."""
    task = ReceivedMessage(message)
    request = raw_request(Message(task.body, group=task.group, priority=message.get('priority') or None,
                                  meta=without_failure_labels(task.meta), traceparent=task.traceparent,
                                  content_type=task.content_type))
    now = timestamp(datetime.now(timezone.utc))
    origin = {'queue': source.partition('/')[2], 'id': task.id, 'reason': 'rejected', 'claims': message['claims']}
    texts = {'text': failure.fields.get('error', 'failed'), 'stack': failure.fields.get('stack', '')}
    # A proxy limits the bytes of a header, and a node would cut these texts anyway.
    error = {name: text.encode()[:MAX_ERROR_LENGTH].decode(errors='ignore') for name, text in texts.items()}
    headers = {
        'Burrow-Dead-Letter': json.dumps({**origin, 'at': now}),
        'Burrow-Last-Error': json.dumps({**error, 'at': now}),
        'Idempotency-Key': hashlib.sha224(repr((source, task.id, message['created'])).encode()).hexdigest(),
    }
    return Request(request.method, f'{request.path}&keep_origin=true'.replace('?&', '?'), request.body,
                   {**request.headers, **headers})


@dataclasses.dataclass
class Copy:
    target: AccountQueue
    task_id: str
    size: int
    create_request: Callable[[], Request]  # which can refuse the metadata of a foreign message
    on_copied: OnCopied

    def store(self) -> None:
        try:
            self.target.store(self.create_request())
        except Exception as error:  # no response, however strange, may end the thread
            if not isinstance(error, BurrowError) or error.type != KEY_REUSED:  # otherwise it has failed twice
                self.fail(error)
                return
        self.on_copied(True)

    def fail(self, cause: object) -> None:
        self.log_loss(cause)
        self.on_copied(False)

    def log_loss(self, cause: object) -> None:
        log.error('the failed task %s is not kept in %s: %s', self.task_id, self.target.name, cause)


class Copier:
    """Sends copies from a thread, because Celery handles errors in its loop."""

    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._unsent: collections.deque[Copy] = collections.deque()  # including the one that is on its way
        self._unsent_bytes = 0
        self._thread: threading.Thread | None = None

    def send(self, copy: Copy) -> None:
        if self._unsent_bytes > MAX_UNSENT_BYTES:
            copy.fail('too many others wait for a node')  # without the lock, because `Claims` takes its own first
            return
        with self._changed:
            if not self._thread:
                self._thread = threading.Thread(target=self._run, name='burrow-failures', daemon=True)
                self._thread.start()
            self._unsent.append(copy)
            self._unsent_bytes += copy.size
            self._changed.notify_all()

    def flush(self) -> None:
        with self._changed:
            self._changed.wait_for(lambda: not self._unsent, FLUSH_TIME)
            for copy in self._unsent:
                copy.log_loss('no node has confirmed it before the worker stopped')

    def _run(self) -> None:
        while True:  # for the life of the process
            with self._changed:
                self._changed.wait_for(lambda: self._unsent)
                copy = self._unsent[0]
            copy.store()
            with self._changed:
                self._unsent_bytes -= self._unsent.popleft().size
                self._changed.notify_all()


_copiers = PerProcess(Copier)


@atexit.register
def _flush_copier() -> None:
    _copiers.get().flush()
