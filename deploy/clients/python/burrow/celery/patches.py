"""Every method of Celery and kombu that the transport replaces, where they have no hook.

Other brokers and backends behave as before. test/frameworks/celery_patches.py has a case for each replacement, which
fails if Celery no longer calls that method.
"""
from __future__ import annotations

import contextvars
import functools
import logging
import weakref
from collections.abc import Callable, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

import celery
import kombu.connection
from celery.app import utils as app_utils
from celery.concurrency import solo
from celery.exceptions import Ignore, Reject, Retry, TaskPredicate, TimeLimitExceeded, WorkerTerminate
from celery.platforms import EX_FAILURE
from celery.result import AsyncResult
from celery.utils import functional
from celery.worker import state
from kombu import Producer, Queue
from kombu.exceptions import OperationalError

from ..claim_protocol import RELEASE
from ..frameworks.advice import warn_once
from ..frameworks.urls import http_scheme_of
from ..greenlets import wait_for_slot
from . import context, failures
from .backend import Backend, skipped_in_outage
from .channel import Delivery
from .claims import Claim
from .options import hiding_variables, parse_broker_url, without_secrets
from .service import ConnectionLost

Method = Callable[..., Any]

log = logging.getLogger('burrow')

_watched_classes: weakref.WeakSet[type] = weakref.WeakSet()


def patch_libraries() -> None:
    _replace(Producer, 'publish', _publish, 'a send can take several times its deadline')
    _replace(Queue, 'declare', _declare, 'each declaration of a queue sends a request')
    _replace(AsyncResult, '_maybe_reraise_parent_error', _check_parents, 'get() can exceed its timeout in an outage')
    _replace(celery.group, '_freeze_group_tasks', _freeze_header, "a chord's header must not be a generator")
    _replace(app_utils, 'filter_hidden_settings', _hide_keys, '`inspect conf` may publish a password in a URL')
    if _replace(kombu.connection, 'parse_url', _parse_url, 'the error for a URL without a host may show its key'):
        kombu.connection.parse_url = hiding_variables(kombu.connection.parse_url)


def watch_failures(request: Any, **kwargs: Any) -> None:
    """Celery derives a class from each task's own `Request`. Its signal `task_failure` is sent in another process."""
    claim, request_class = _claim_of(request), type(request)
    if claim:
        failures.expect_reports(request)
    if claim and request_class not in _watched_classes:
        _watched_classes.add(request_class)
        effect = 'a cold shutdown can delete running tasks'
        if _replace(request_class, 'on_success', _on_success, effect):
            _replace(request_class, 'cancel', _cancel, effect)
        effect = 'a failed task can be missing from the dead letters, and a chord the part of a lost child'
        _replace(request_class, 'on_failure', _on_failure, effect)
        _replace(request_class, 'on_timeout', _on_timeout, effect)
        _replace(request_class, 'send_event', _send_event, effect)


class WorkerPatches:
    """The replacements in one worker. They affect only its own objects."""

    def __init__(self, consumer: Any) -> None:
        self._consumer = consumer
        self._submitted: set[Future[Any]] = set()
        self._unreleased = 0  # children of the pool prefork whose tasks were dropped
        _replace(consumer, 'call_soon', _call_soon, 'acknowledgements can be late, so that tasks run again')
        if hasattr(consumer, 'call_soon_ack'):  # since Celery 5.7
            _replace(consumer, 'call_soon_ack', _call_soon, 'acknowledgements can be late, so that tasks run again')
        _replace(consumer, 'add_task_queue', self._add_queue, '`add_consumer` of a forbidden queue ends the worker')
        self.reports_starts = self._intercept_starts()

    def cancel_waiting_tasks(self) -> None:
        """Prefetched tasks return to their queue, but the pool `threads` would still run them."""
        for future in self._submitted.copy():
            future.cancel()

    def _intercept_starts(self) -> bool:
        """Each pool keeps its prefetched tasks in another place. The check has to come after that."""
        consumer, effect = self._consumer, 'a prefetched task can start although it was deleted'
        executor = getattr(consumer.pool, 'executor', None)
        if isinstance(executor, ThreadPoolExecutor):
            return _replace(executor, 'submit', self._submit_to_thread, effect)
        if getattr(getattr(consumer, 'on_task_request', None), '__name__', None) == '_process_task_sem':
            return _replace(consumer.controller, '_process_task', self._start_in_child, effect)
        return _replace(consumer, 'on_task_request', self._start_greenlet if consumer.pool.is_green else _start, effect)

    def _submit_to_thread(self, submit: Callable[..., Future[Any]], *args: Any, **kwargs: Any) -> Future[Any]:
        owners = (getattr(argument, '__self__', None) for argument in args)  # the callbacks belong to the request
        request = next((owner for owner in owners if hasattr(owner, 'execute_using_pool')), None)
        future = submit(_run_in_thread, request, *args, **kwargs)
        self._submitted.add(future)
        future.add_done_callback(self._submitted.discard)
        return future

    def _start_in_child(self, start: Method, request: Any) -> None:
        if _begin(request):
            start(request)
        else:
            self._release_child()

    def _release_child(self) -> None:
        """A release starts the next task, which may be dropped too. Only the outermost call releases, in a loop."""
        self._unreleased += 1
        if self._unreleased > 1:
            return
        try:
            while self._unreleased:  # at most once for each prefetched task
                self._consumer.controller.semaphore.release()
                self._unreleased -= 1
        finally:
            self._unreleased = 0

    def _start_greenlet(self, start: Method, request: Any) -> None:
        """Celery's loop blocks while the pool is full. By then, the task may have to return to its queue."""
        consumer = self._consumer
        wait_for_slot(getattr(consumer.pool, '_pool', None))
        flags = (state.should_stop, state.should_terminate)  # which hold an exit code, possibly 0
        is_stopping = any(flag is not None and flag is not False for flag in flags)
        if not is_stopping and consumer.connection and not consumer.connection.transport.inbox.has_failed:
            _start(start, request)

    def _add_queue(self, add: Method, queue: str, *args: Any, **kwargs: Any) -> None:
        """`add_consumer` reaches all workers, so a wrong name must not end them."""
        try:
            _call_with(context.is_adding_queue, True, add, queue, *args, **kwargs)
        except ConnectionLost:
            raise
        except (NotImplementedError, OperationalError, ValueError) as error:
            log.error('cannot consume from %r: %s', queue, error)
            self._consumer.cancel_task_queue(queue)


def _replace(owner: Any, name: str, replacement: Method, effect: str) -> bool:
    """`replacement` gets the original before its other arguments. `effect` describes a Celery that lacks the method."""
    original = getattr(owner, name, None)
    if not callable(original):
        warn_once(f'Celery {celery.__version__} has no `{name}`, so {effect}; upgrade burrow-queue')
        return False

    @functools.wraps(original)
    def replaced(*args: Any, **kwargs: Any) -> Any:
        return replacement(original, *args, **kwargs)

    setattr(owner, name, replaced)
    return True


def _call_with(variable: contextvars.ContextVar[Any], value: object, method: Method, /, *args: Any,
               **kwargs: Any) -> Any:
    previous = variable.set(value)
    try:
        return method(*args, **kwargs)
    finally:
        variable.reset(previous)


def _publish(publish: Method, /, *args: Any, **kwargs: Any) -> Any:
    """After a connection error, kombu would repeat a send that has already used up its deadline."""
    return _call_with(context.is_publishing, True, publish, *args, **kwargs)


def _declare(declare: Method, queue: Any, *args: Any, **kwargs: Any) -> Any:
    """kombu declares each queue before it uses it, and discards the number of its messages."""
    return _call_with(context.declared_queue, queue, declare, queue, *args, **kwargs)


def _check_parents(check: Method, *args: Any, **kwargs: Any) -> None:
    """`get()` reads the parents of a result before its timeout starts. It reads them again while it waits."""
    with skipped_in_outage():
        check(*args, **kwargs)


def _freeze_header(freeze: Method, header: Any, *args: Any, **kwargs: Any) -> Any:
    """Turns a chord's header into a list if it is a generator, because its roster needs the ids of all parts.

    The backend cannot do that itself. Celery 5.2 has begun to iterate by then, and would send only the first two parts.
    """
    is_generator = isinstance(header.tasks, getattr(functional, '_regen', ()))
    if is_generator and kwargs.get('chord') and isinstance(header.app.backend, Backend):
        header.tasks = header.tasks.data
    return freeze(header, *args, **kwargs)


def _hide_keys(hide: Method, conf: Mapping[str, Any], *args: Any, **kwargs: Any) -> Any:
    """Celery 5.7 hides the password in `broker_url`, but not in a Django project's `CELERY_BROKER_URL`."""
    return without_secrets(hide(conf, *args, **kwargs))


def _parse_url(parse: Method, url: str, *args: Any, **kwargs: Any) -> Any:
    """kombu parses the URL after it has imported the transport, but before it creates one."""
    return parse_broker_url(parse, url) if http_scheme_of(url) else parse(url, *args, **kwargs)


def _call_soon(defer: Method, callback: Method, /, *args: Any, **kwargs: Any) -> Any:
    """Celery defers acknowledgements to its loop, which may sleep, run a task or have ended. Ours need no loop."""
    if isinstance(getattr(callback, '__self__', None), Delivery):
        return callback(*args, **kwargs)
    return defer(callback, *args, **kwargs)


def _cancel(cancel: Method, request: Any, /, pool: Any, *args: Any, **kwargs: Any) -> Any:
    """No signal announces this, and eventlet reports the task as a success before Celery notes its cancellation."""
    if not (claim := _claim_of(request)):
        return cancel(request, pool, *args, **kwargs)
    claim.is_cancelled = True
    try:
        return cancel(request, pool, *args, **kwargs)
    except NotImplementedError:
        if isinstance(pool, solo.TaskPool) and request.task.acks_late:  # the task would fail with that error
            raise WorkerTerminate(EX_FAILURE) from None
        claim.is_cancelled = False  # this pool lets it finish
        raise


def _on_success(handle: Method, request: Any, result: tuple[Any, Any, Any], /, **kwargs: Any) -> Any:
    """gevent and eventlet report a task that they have killed as a success without a running time."""
    has_failed, _, running_time = result
    if not has_failed and running_time is not None and (claim := _claim_of(request)):
        claim.is_cancelled = False
    return handle(request, result, **kwargs)


def _on_failure(handle: Method, request: Any, /, exc_info: Any, *args: Any, **kwargs: Any) -> Any:
    error = exc_info.exception
    if type(error).__name__ == 'ExceptionWithTraceback':  # of billiard 4, which has carried it from a child
        error = error.exc
    if isinstance(error, (Ignore, Retry)) and (claim := _claim_of(request)):
        claim.is_cancelled = False  # any other error may come from the cancellation
    is_rejected = isinstance(error, Reject) and not error.requeue  # which has no event before 5.7
    has_raised = kwargs.get('return_ok', False) and not isinstance(error, TaskPredicate)  # nor has this in a cold stop
    with failures.handling(request, error, exc_info.tb, is_final=is_rejected or has_raised):
        return handle(request, exc_info, *args, **kwargs)


def _on_timeout(handle: Method, request: Any, /, soft: bool, timeout: float) -> Any:
    """Before 5.7, Celery sends no event for a hard limit. A soft one raises an exception in the task."""
    with failures.handling(request, TimeLimitExceeded(timeout), None, is_final=not soft and not state.should_terminate):
        return handle(request, soft, timeout)


def _send_event(send: Method, request: Any, /, type: str, **fields: Any) -> Any:
    failures.note_event(type)
    return send(request, type, **fields)


def _start(start: Method, request: Any) -> None:
    """The pool solo runs the task here. It would end the worker with an exception that Celery has not handled."""
    try:
        if _begin(request):
            start(request)
    except Exception as error:
        claim = _claim_of(request)
        if not claim or not claim.failure or isinstance(error, MemoryError):
            raise
        log.exception('Celery could not handle the failure of task %s', request.id)


def _run_in_thread(request: Any, run: Method, /, *args: Any, **kwargs: Any) -> Any:
    if not (claim := _claim_of(request)):
        return run(*args, **kwargs)
    claim.is_in_thread = True
    try:
        return run(*args, **kwargs) if _begin(request) else None
    finally:
        claim.is_in_thread = False


def _claim_of(request: Any) -> Claim | None:
    """A broadcast has none, nor has a task of another broker."""
    return getattr(getattr(request, 'message', None), 'claim', None)


def _begin(request: Any) -> bool:
    """Returns False, and makes Celery forget the request, if its task no longer belongs to this worker."""
    claim = _claim_of(request)
    if claim and claim.owner.is_cut_off and not request.task.acks_late:  # once started, it must never run again
        request.message.channel.settle(request.message.delivery_tag, RELEASE)
    if not claim or claim.start():
        return True
    state.reserved_requests.discard(request)
    if state.requests.get(request.id) is request:  # otherwise it has been delivered again
        state.requests.pop(request.id, None)
    return False
