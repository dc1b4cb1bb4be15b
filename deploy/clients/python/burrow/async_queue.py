"""The asyncio interface: `AsyncQueue`, and `work_async` for several queues.

The standard library has no asynchronous HTTP client, so requests run on threads. That also keeps a worker's claims
alive while a handler blocks the event loop.
"""
from __future__ import annotations

import asyncio
import contextlib
import contextvars
import functools
import os
import ssl
import threading
import weakref
from collections.abc import AsyncGenerator, AsyncIterable, Callable, Coroutine, Iterable, Iterator, Mapping, Sequence
from typing import Any, MutableMapping, Self, TypeVar

from .batching import can_share
from .encoding import encode_body, has_large_body, single_entry
from .executor import DaemonExecutor
from .forks import PerProcess
from .messages import Job, StoredMessage, with_defaults
from .part_reader import Parent, PartFilter, PartReader
from .part_sender import begin_split, part_sender
from .queue import Queue
from .results import Waiter
from .sending import IfClaimed
from .split import Split
from .status import JobStatus, Part
from .transport import call_cancelled
from .values import Duration, Meta, Name, Time, is_beside_event_loop, is_large, snapshot
from .watching import Viewer
from .worker import Handler, Options, SignalWatch, Worker, event_loop_handler

MAX_CONCURRENT_CALLS = 256

SendLimits = MutableMapping[asyncio.AbstractEventLoop, asyncio.Semaphore]
Result = TypeVar('Result')


class AsyncQueue:
    """A `Queue` whose methods are coroutines. It is not bound to one event loop.

    Cancelling a call ends its retries. A request that is already on its way can still take effect, and so can one
    that has to be retried for the other calls that share it.
    """

    def __init__(self, url: str | Sequence[str], key: str | None = None, *,
                 key_file: str | os.PathLike[str] | None = None, deadline: Duration = 60, ca_file: str | None = None,
                 context: ssl.SSLContext | None = None, proxy: str | None = None, share_sends: bool = True) -> None:
        self._queue = Queue(url, key, key_file=key_file, deadline=deadline, ca_file=ca_file, context=context,
                            proxy=proxy, share_sends=share_sends)
        self._call_executor = PerProcess(functools.partial(DaemonExecutor, MAX_CONCURRENT_CALLS))
        self._encoder = PerProcess(functools.partial(DaemonExecutor, 1))  # more would only compete with the loop
        self._send_limits: PerProcess[SendLimits] = PerProcess(weakref.WeakValueDictionary)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    async def send(self, body: Any, *, id: Name | None = None, delay: Duration | None = None, at: Time | None = None,
                   ttl: Duration | None = None, group: Name | None = None, priority: int | None = None,
                   meta: Meta | None = None, traceparent: str | None = None, content_type: str | None = None,
                   kind: Name | None = None, if_absent: bool = False, if_claimed: IfClaimed = None,
                   idempotency_key: Name | None = None) -> str:
        message = with_defaults(body, dict(id=id, delay=delay, at=at, ttl=ttl, group=group, priority=priority,
                                           meta=meta, traceparent=traceparent, content_type=content_type, kind=kind))
        # Other tasks can change these before they are encoded.
        message.body, message.meta = snapshot(message.body), message.meta and dict(message.meta)
        if self._queue._shares_sends and can_share(idempotency_key, if_absent, if_claimed):
            async with self._send_limit():
                if is_large(message.body):
                    await self._call(functools.partial(encode_body, message), self._encoder.get())
                else:
                    encode_body(message)
                if has_large_body(message):
                    return await self._call(lambda: self._queue.send(message))
                return await self._queue._send_batcher.get().send_async(single_entry(message))
        return await self._call(lambda: self._queue.send(message, if_absent=if_absent, if_claimed=if_claimed,
                                                         idempotency_key=idempotency_key))

    async def send_many(self, messages: Iterable[Any], **options: Any) -> list[str]:
        return await self._call(lambda: self._queue.send_many(messages, **options))

    def send_parts(self, job: Job, bodies: Iterable[Any] | AsyncIterable[Any],
                   **options: Any) -> Coroutine[Any, Any, None]:
        """It is no coroutine function, so that the worker notices a call that is never awaited."""
        return self._send_parts(job, begin_split(job), bodies, options)

    def part_results(self, job: Parent) -> AsyncGenerator[Any, None]:
        return self._items_of(PartReader(self._queue._transport, job).result_pages())

    def parts(self, job: Parent, *, state: PartFilter = None) -> AsyncGenerator[Part, None]:
        return self._items_of(PartReader(self._queue._transport, job).part_pages(state))

    async def get(self, id: Name) -> StoredMessage | None:
        return await self._call(lambda: self._queue.get(id))

    async def status(self, id: Name) -> JobStatus | None:
        return await self._call(lambda: self._queue.status(id))

    async def statuses(self, ids: Iterable[Name]) -> list[JobStatus | None]:
        return await self._call(lambda: self._queue.statuses(ids))

    async def result(self, id: Name, timeout: Duration | None = None) -> Any:
        with contextlib.closing(Waiter(id, timeout)) as waiter, self._queue._result_waiters.get().serving(waiter):
            await asyncio.wait([asyncio.wrap_future(waiter.finished)], timeout=waiter.patience)
            return waiter.result()

    def watch(self, id: Name, timeout: Duration | None = None) -> AsyncGenerator[JobStatus, None]:
        return self._queue._job_watches.get().follow_async(Viewer(id, timeout))

    async def cancel(self, id: Name) -> bool:
        return await self._call(lambda: self._queue.cancel(id))

    async def reschedule(self, id: Name, *, delay: Duration | None = None, at: Time | None = None) -> bool:
        return await self._call(lambda: self._queue.reschedule(id, delay=delay, at=at))

    async def configure(self, settings: Mapping[str, Any] | None = None, **more: Any) -> Any:
        return await self._call(lambda: self._queue.configure(settings, **more))

    async def schedule(self, name: str, definition: Mapping[str, Any] | None = None, **more: Any) -> Any:
        return await self._call(lambda: self._queue.schedule(name, definition, **more))

    async def delete_schedule(self, name: str) -> bool:
        return await self._call(lambda: self._queue.delete_schedule(name))

    async def stats(self) -> Any:
        return await self._call(self._queue.stats)

    async def work(self, handler: Handler, *, concurrency: int = 1, hide: Duration = 30, grace: Duration = 25,
                   job_timeout: Duration | None = None, exit_when_empty: bool = False,
                   stop: asyncio.Event | threading.Event | None = None, signals: bool = True,
                   worker_name: str | bool | None = None, processes: bool = False,
                   initializer: Callable[[], object] | None = None) -> None:
        await work_async({self: handler}, concurrency=concurrency, hide=hide, grace=grace, job_timeout=job_timeout,
                         exit_when_empty=exit_when_empty, stop=stop, signals=signals, worker_name=worker_name,
                         processes=processes, initializer=initializer)

    async def close(self) -> None:
        self._queue.close()

    async def _send_parts(self, job: Job, split: Split, bodies: Iterable[Any] | AsyncIterable[Any],
                          options: Mapping[str, Any]) -> None:
        with part_sender(self._queue._transport, job, split, bodies, options) as sender:
            if isinstance(bodies, AsyncIterable):
                async for body in bodies:
                    if batch := sender.add(body):
                        await self._call(functools.partial(sender.submit, batch))
                await self._call(sender.finish)
            else:
                await self._call(functools.partial(sender.send_all, bodies))

    async def _items_of(self, pages: Iterator[list[Result]]) -> AsyncGenerator[Result, None]:
        while (page := await self._call(lambda: next(pages, None))) is not None:
            for item in page:
                yield item

    def _send_limit(self) -> asyncio.Semaphore:
        """As in the executor, the later calls of a large `gather` are not encoded yet, and have no deadline yet."""
        limits, loop = self._send_limits.get(), asyncio.get_running_loop()
        return limits.get(loop) or limits.setdefault(loop, asyncio.Semaphore(MAX_CONCURRENT_CALLS))

    async def _call(self, function: Callable[[], Result], executor: DaemonExecutor | None = None) -> Result:
        # In the loop's default executor, retries during an outage would hold up the rest of the application.
        cancelled = threading.Event()
        context = contextvars.copy_context()
        context.run(call_cancelled.set, cancelled)
        context.run(is_beside_event_loop.set, True)
        executor = executor or self._call_executor.get()
        try:
            return await asyncio.wrap_future(executor.submit(lambda: context.run(function)))
        finally:
            cancelled.set()


async def work_async(handlers: Mapping[AsyncQueue, Handler], *, concurrency: int = 1, hide: Duration = 30,
                     grace: Duration = 25, job_timeout: Duration | None = None, exit_when_empty: bool = False,
                     stop: asyncio.Event | threading.Event | None = None, signals: bool = True,
                     worker_name: str | bool | None = None, processes: bool = False,
                     initializer: Callable[[], object] | None = None) -> None:
    """Like `burrow.work`. `async def` handlers run as tasks of the current event loop, and others on threads.

    Cancelling the call starts the grace period, and cancelling it again ends that period.
    """
    if not (isinstance(handlers, Mapping) and handlers and all(isinstance(queue, AsyncQueue) for queue in handlers)):
        raise TypeError('work_async() takes a dict with a handler for each AsyncQueue; for a Queue, use work()')
    loop = asyncio.get_running_loop()
    options = Options(concurrency, hide, grace, job_timeout, exit_when_empty, worker_name, processes, initializer)
    sources = {queue._queue._transport: handler if processes else event_loop_handler(handler, loop)
               for queue, handler in handlers.items()}
    worker = Worker(sources, options)
    cancellation: asyncio.CancelledError | None = None

    def should_stop() -> bool:
        return cancellation is not None or loop.is_closed() or (stop is not None and stop.is_set())

    with SignalWatch(signals) as watch:
        finished = asyncio.wrap_future(DaemonExecutor(1).submit(functools.partial(worker.run, watch, should_stop)))
        while not finished.done():
            try:
                await asyncio.wait([finished])
            except asyncio.CancelledError as error:
                if cancellation:
                    worker.end_grace_period()
                cancellation = error
    finished.result()
    if cancellation:
        raise cancellation
