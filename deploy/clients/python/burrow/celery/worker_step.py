"""The parts of the transport that need the worker itself."""
from __future__ import annotations

import functools
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from celery import bootsteps
from celery.worker import state

from . import revocations
from .channel import Delivery
from .options import refuse_published_keys
from .service import ConnectionLost, celery_errors
from .transport import Transport


class WorkerStep(bootsteps.StartStopStep):  # type: ignore[misc]
    """It starts after the worker has begun to listen for revocations, and before the first task arrives."""

    requires = ('celery.worker.consumer.control:Control',)

    def __init__(self, consumer: Any, **kwargs: Any) -> None:
        super().__init__(consumer, **kwargs)
        refuse_published_keys(consumer.app.conf)
        self._submitted: set[Future[Any]] = set()
        consumer.call_soon = functools.partial(_call_soon, consumer.call_soon)
        executor: Any = getattr(consumer.pool, 'executor', None)
        if isinstance(executor, ThreadPoolExecutor):
            consumer.pool.executor.submit = functools.partial(self._submit, executor.submit)
        if consumer.pool.is_green:
            consumer.on_task_request = functools.partial(_start_greenlet, consumer, consumer.on_task_request)

    @celery_errors(ConnectionLost)
    def start(self, consumer: Any) -> None:
        revocations.tell_worker(revocations.recent(consumer.connection.transport.service.revocations()))

    def stop(self, consumer: Any) -> None:
        """Prefetched tasks return to their queue, but the pool `threads` would still run them."""
        for future in self._submitted.copy():
            future.cancel()

    def _submit(self, submit: Callable[..., Future[Any]], *args: Any, **kwargs: Any) -> Future[Any]:
        future = submit(*args, **kwargs)
        self._submitted.add(future)
        future.add_done_callback(self._submitted.discard)
        return future


def _call_soon(defer: Callable[..., Any], callback: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
    """Celery defers acknowledgements to its loop, which may sleep, run a task or have ended. Ours need no loop."""
    if isinstance(getattr(callback, '__self__', None), Delivery):
        return callback(*args, **kwargs)
    return defer(callback, *args, **kwargs)


def _start_greenlet(consumer: Any, start: Callable[[Any], None], request: Any) -> None:
    """Celery's loop blocks while gevent's pool is full. By then, the task may have to return to its queue instead."""
    if wait_for_slot := getattr(consumer.pool._pool, 'wait_available', None):
        wait_for_slot()
    is_stopping = state.should_stop is not None and state.should_stop is not False  # otherwise it is an exit code
    if not is_stopping and consumer.connection and not consumer.connection.transport.inbox.has_failed:
        start(request)


def add_worker_step(sender: Any, **kwargs: Any) -> None:
    if issubclass(sender.app.connection_for_read().get_transport_cls(), Transport):
        sender.app.steps['consumer'].add(WorkerStep)
