"""Celery's result backend.

A result is a message that is named after its task. It is hidden until the task has ended, so that a lookup without
bodies shows which results are worth reading.
"""
from __future__ import annotations

import contextlib
import contextvars
import functools
import logging
import math
import time
from collections.abc import Callable, Container, Iterable, Iterator
from typing import Any

from celery import current_app, exceptions, states
from celery.backends.base import BaseBackend
from celery.canvas import maybe_signature
from celery.result import ResultSet, result_from_tuple
from kombu import serialization
from kombu.utils.encoding import ensure_bytes

from ..clock import real_time
from ..frameworks.account import MAX_DELAY, AccountQueue
from ..frameworks.records import Record, Records, record_name
from ..frameworks.urls import http_scheme_of
from ..greenlets import call_before_exit, is_in_hub
from ..messages import Message
from ..transport import MIN_ATTEMPT_TIME
from . import context
from .chords import Layout, Roster, leaves
from .options import backend_options, hiding_variables, result_cache_size, result_ttls
from .poller import Watch, poller_of
from .service import celery_errors, is_outage, service_for

DEFAULT_INTERVAL = 0.5
TIMED_OUT = 'The operation timed out.'

Meta = dict[str, Any]

_unfinished_parents: contextvars.ContextVar[Container[str]] = contextvars.ContextVar('unfinished_parents', default=())
_known_record: contextvars.ContextVar[Record | None] = contextvars.ContextVar('known_record', default=None)
_may_skip = contextvars.ContextVar('may_skip', default=False)

log = logging.getLogger('burrow')


class Backend(BaseBackend):  # type: ignore[misc]
    supports_autoexpire = True
    supports_failure_expires = True
    supports_native_join = True
    expires: float

    @hiding_variables
    def __init__(self, app: Any, url: str | None = None, **kwargs: Any) -> None:
        """A pickle has no URL, and so no key. If the thread that loads it has no application, `__getattr__` follows."""
        if not url and not http_scheme_of(app.conf.result_backend):
            return
        if (kwargs.get('serializer') or app.conf.result_serializer) not in serialization.registry.name_to_type:
            raise exceptions.ImproperlyConfigured(f'`result_serializer` is unknown: {app.conf.result_serializer!r}')
        kwargs.setdefault('max_cached_results', result_cache_size(app.conf))
        super().__init__(app, url=url or app.conf.result_backend, **kwargs)
        self.thread_safe = True
        self.expires, self.failure_expires = result_ttls(self.expires, app.conf)
        self._service = service_for(backend_options(self.url, app.conf))

    def __getattr__(self, name: str) -> Any:
        """A backend without an application takes that of the thread that first uses it."""
        if name.startswith('__') or 'app' in vars(self):
            return object.__getattribute__(self, name)
        app = current_app._get_current_object()
        if not http_scheme_of(app.conf.result_backend):
            raise exceptions.ImproperlyConfigured("this result is stored in Burrow, but the current application's "
                                                  '`result_backend` is not a URL of Burrow; call `app.set_default()`')
        self.__dict__.update(Backend(app).__dict__)
        return getattr(self, name)

    def wait_for_pending(self, result: Any, timeout: float | None = None, interval: float = DEFAULT_INTERVAL,
                         on_message: Callable[[Meta], None] | None = None,
                         on_interval: Callable[[], None] | None = None, callback: Any = None, propagate: bool = True,
                         **kwargs: Any) -> Any:
        self._ensure_not_eager()
        parents = Watch(map(record_name, _parent_ids(result)) if propagate else (), min_pause=DEFAULT_INTERVAL)
        while_waiting = functools.partial(_call_without_polling, on_interval, parents) if on_interval else None
        with poller_of(self._service.results()).serving(parents):
            for _, meta in self.get_many([result.id], timeout, interval, on_message, while_waiting):
                result._maybe_set_cache(meta)
        if on_interval and not result.successful():
            on_interval()  # raises the error of a parent instead of a ChordError, as with Redis
        return result.maybe_throw(propagate=propagate, callback=callback)

    def get_many(self, task_ids: Iterable[str], timeout: float | None = None, interval: float | None = None,
                 on_message: Callable[[Meta], None] | None = None, on_interval: Callable[[], None] | None = None,
                 max_iterations: int | None = None, **kwargs: Any) -> Iterator[tuple[str, Meta]]:
        waiting = {record_name(task_id): task_id for task_id in task_ids}
        give_up_at = real_time() + (math.inf if timeout is None else timeout)
        if max_iterations:
            yield from self._poll(waiting, max_iterations, give_up_at, interval, on_message, on_interval)
            return
        while waiting:  # again only if a result has changed, or the nodes have failed, since its lookup
            watch = Watch(waiting, reports_progress=on_message is not None)
            with celery_errors(), poller_of(self._service.results()).serving(watch):
                for name in _changes(watch, give_up_at, interval or DEFAULT_INTERVAL, on_interval):
                    if name not in waiting:
                        continue
                    has_ended = name not in watch.unfinished
                    meta = self._read_while_waiting(waiting[name], watch.records.get(name), give_up_at)
                    if not meta:
                        break
                    if on_message:
                        on_message(meta)
                    if meta['status'] in states.READY_STATES:
                        yield waiting.pop(name), meta
                    if not waiting or (has_ended and name in waiting):
                        break

    def mark_as_retry(self, *args: Any, **kwargs: Any) -> Any:
        """A cold shutdown calls this from its signal handler, for each task that it cancels."""
        store = functools.partial(super().mark_as_retry, *args, **kwargs)
        return call_before_exit(store, self._service.options.deadline) if is_in_hub() else store()

    @celery_errors()
    def apply_chord(self, header_result_args: tuple[str, Iterable[Any]], body: Any, **kwargs: Any) -> None:
        group_id, results = header_result_args
        Roster(self._service.chords(context.is_in_worker()), group_id).create(_layout(results))

    @celery_errors()
    def add_to_chord(self, chord_id: str, result: Any) -> None:
        for task_id in leaves(_layout([result])):
            Roster(self._service.chords(patient=True), chord_id).add(task_id)

    @celery_errors()
    def on_chord_part_return(self, request: Any, state: str, result: Any, **kwargs: Any) -> None:
        if not request.id or not request.group:
            return
        roster = Roster(self._service.chords(patient=True), request.group)
        outcome = ensure_bytes(self.encode([request.id, state, self.encode_result(result, state)]))
        if completion := roster.finish_part(str(request.id), request.group_index, outcome, state != states.SUCCESS):
            with context.sending_once(completion.token):
                self._send_callback(request, completion.outcomes)
            roster.delete(completion)

    def _poll(self, waiting: dict[str, str], iterations: int, give_up_at: float, interval: float | None,
              on_message: Callable[[Meta], None] | None,
              on_interval: Callable[[], None] | None) -> Iterator[tuple[str, Meta]]:
        """Does without the poller, because the caller decides how many lookups there are."""
        for remaining in reversed(range(iterations)):
            with celery_errors():
                statuses = self._results().statuses(waiting)
            for name in [name for name, status in zip(waiting, statuses) if status and status.state == 'visible']:
                meta = self.get_task_meta(waiting[name])
                if meta['status'] in states.READY_STATES:
                    if on_message:
                        on_message(meta)
                    yield waiting.pop(name), meta
            if not waiting or not remaining:
                return
            if real_time() >= give_up_at:
                raise exceptions.TimeoutError(TIMED_OUT)
            if on_interval:
                on_interval()
            time.sleep(max(min(DEFAULT_INTERVAL if interval is None else interval, give_up_at - real_time()), 0))

    def _read_while_waiting(self, task_id: str, known_record: Record | None, give_up_at: float) -> Any:
        """Returns None during an outage."""
        previous = _known_record.set(known_record)
        try:
            return self.get_task_meta(task_id)
        except exceptions.OperationalError as error:
            if not is_outage(error):
                raise
            if real_time() >= give_up_at:
                raise exceptions.TimeoutError(TIMED_OUT) from error
            return None
        finally:
            _known_record.reset(previous)

    def _send_callback(self, request: Any, outcomes: list[Any]) -> None:
        callback = maybe_signature(request.chord, app=self.app)
        try:
            callback.delay(self._chord_value(outcomes))
        except Exception as error:
            log.exception('chord %r has failed', request.group)
            if not isinstance(error, exceptions.ChordError):
                error = exceptions.ChordError(f'Callback error: {error!r}')
            self.chord_error_from_stack(callback, error)

    def _chord_value(self, outcome: bytes | list[Any]) -> Any:
        if isinstance(outcome, list):
            return [self._chord_value(member) for member in outcome]
        task_id, state, value = self.decode(outcome)
        if state in states.PROPAGATE_STATES:
            cause = self.exception_to_python(value)
            raise exceptions.ChordError(f'Dependency {task_id} raised {cause!r}') from cause
        return value

    @celery_errors()
    def _store_result(self, task_id: str, result: Any, state: str, traceback: str | None = None, request: Any = None,
                      **kwargs: Any) -> Any:
        meta = {**self._get_result_meta(result, state, traceback, request), 'task_id': task_id}
        record = self._record(record_name(task_id), meta, has_failed=state == states.FAILURE)
        record.meta = {'state': record_name(state)}
        if state not in states.READY_STATES:
            record.delay = MAX_DELAY
        records = Records(self._service.results(patient=request is not None or context.is_in_worker()))
        if state == states.REVOKED and request is None:  # every worker stores this, and one is enough
            records.write_unless(record, functools.partial(_has_state, (states.SUCCESS, states.REVOKED)))
        elif not records.create(record):
            records.write_unless(record, functools.partial(_has_state, (states.SUCCESS,)))
        return result

    @celery_errors()
    def _get_task_meta_for(self, task_id: str) -> Any:
        name = record_name(task_id)
        record = _known_record.get()
        if not record or record.id != name:
            record = None if name in _unfinished_parents.get() else Records(self._results()).read(name)
        return self.decode_result(record.body) if record else {'status': states.PENDING, 'result': None}

    @celery_errors()
    def _forget(self, task_id: str) -> None:
        self._results().delete([record_name(task_id)])

    @celery_errors()
    def _save_group(self, group_id: str, result: Any) -> Any:
        Records(self._results()).write(self._record(_group_name(group_id), result.as_tuple()))
        return result

    @celery_errors()
    def _restore_group(self, group_id: str) -> Meta | None:
        record = Records(self._results()).read(_group_name(group_id))
        return {'result': result_from_tuple(self.decode(record.body), self.app)} if record else None

    @celery_errors()
    def _delete_group(self, group_id: str) -> None:
        self._results().delete([_group_name(group_id)])

    def _results(self) -> AccountQueue:
        if _may_skip.get():
            return self._service.results_without_retries()
        return self._service.results(context.is_in_worker())

    def _record(self, name: str, value: object, has_failed: bool = False) -> Message:
        ttl = self.failure_expires if has_failed else self.expires
        return Message(self.encode(value), id=name, ttl=ttl or 0, content_type=self.content_type)


Backend.__name__ = 'Burrow'  # for Celery's warnings. A pickle has `__qualname__`


def is_chord_part(request: Any) -> bool:
    """Only in this backend, where counting a part again does no harm."""
    with contextlib.suppress(AttributeError):  # another producer's body may have null in place of the callbacks
        return bool(request.chord) and isinstance(request.task.backend, Backend)
    return False


def count_stored_part(request: Any) -> bool:
    """For a task that Celery does not run again if it has a result. Its process may have died before it was counted.

    Returns False if that has failed.
    """
    try:
        if is_chord_part(request):
            meta = request.task.backend.get_task_meta(request.id, cache=False)
            if meta['status'] == states.SUCCESS:
                request.task.backend.on_chord_part_return(request, states.SUCCESS, meta['result'])
        return True
    except Exception:
        log.exception('cannot count task %s as a part of its chord', request.id)
        return False


@contextlib.contextmanager
def skipped_in_outage() -> Iterator[None]:
    """Ends the block as soon as an attempt to read a result has failed."""
    previous = _may_skip.set(True)
    try:
        yield
    except exceptions.OperationalError as error:
        if not is_outage(error):
            raise
    finally:
        _may_skip.reset(previous)


def _has_state(wanted: Container[str], record: Record) -> bool:
    return record.meta.get('state') in wanted


def _changes(watch: Watch, give_up_at: float, interval: float, on_interval: Callable[[], None] | None) -> Iterator[str]:
    """Yields until the timeout, which waits for the first lookup."""
    last_call = real_time()
    while True:
        ends_at = give_up_at if watch.has_looked else give_up_at + MIN_ATTEMPT_TIME
        changes = watch.next_changes(min(ends_at, last_call + interval) - real_time())
        yield from changes
        if not changes and real_time() >= ends_at:
            raise exceptions.TimeoutError(TIMED_OUT)
        if real_time() >= last_call + interval:
            if on_interval:
                on_interval()
            last_call = real_time()


def _call_without_polling(on_interval: Callable[[], None], parents: Watch) -> None:
    """Celery's callback reads every parent, in case one has failed. The poller knows which ones have not ended."""
    parents.next_changes(0)
    previous = _unfinished_parents.set(parents.unfinished)
    try:
        on_interval()
    finally:
        _unfinished_parents.reset(previous)


def _parent_ids(result: Any) -> Iterator[str]:
    while (result := result.parent) is not None:
        yield from leaves(_layout([result]))


def _layout(results: Iterable[Any]) -> Layout:
    return [_layout(result.results) if isinstance(result, ResultSet) else str(result.id) for result in results]


def _group_name(group_id: str) -> str:
    return f'group={record_name(group_id)}'
