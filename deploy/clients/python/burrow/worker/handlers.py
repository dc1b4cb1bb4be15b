"""Calls the application's handlers, and turns what they do into outcomes."""
from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import contextvars
import functools
import inspect
import logging
from collections.abc import Awaitable, Callable, Mapping
from typing import cast

from ..claim_protocol import DONE
from ..errors import Outcome, Release, Retry
from ..frames import error_text
from ..messages import Job
from .exits import TaskExit, create_handler_task
from .threads import ThreadPool

Handler = Callable[[Job], object]
Starting = Mapping[Job, Callable[[Outcome], None]]  # each job with the receiver of its outcome

# Calling such a function runs none of its code, so the job would count as done.
IS_GENERATOR = 'the handler must be a function, and not a generator'
IS_ASYNC = 'an async handler needs an event loop; write asyncio.run(AsyncQueue(url).work(handler))'

log = logging.getLogger('burrow')


class LoopHandler:
    """An `async def` handler. Its jobs need no threads, and those that start together wake the event loop once."""

    def __init__(self, function: Callable[[Job], Awaitable[object]], loop: asyncio.AbstractEventLoop) -> None:
        self._function = function
        self._loop = loop
        self._context = contextvars.copy_context()
        self._supervisors: set[asyncio.Task[asyncio.Task[object]]] = set()  # the loop has only weak references

    def start(self, jobs: Starting) -> None:
        try:
            self._loop.call_soon_threadsafe(self._create_tasks, jobs, context=self._context)
        except RuntimeError:  # the loop is closed
            for report in jobs.values():
                report(Release())

    def _create_tasks(self, jobs: Starting) -> None:
        for job, report in jobs.items():
            supervisor = self._loop.create_task(_supervise(self._call(job), job))
            self._supervisors.add(supervisor)
            supervisor.add_done_callback(functools.partial(self._on_ended, job, report))

    async def _call(self, job: Job) -> object:
        """Within the task, a function with the wrong parameters fails like any other."""
        return await self._function(job)

    def _on_ended(self, job: Job, report: Callable[[Outcome], None],
                  supervisor: asyncio.Task[asyncio.Task[object]]) -> None:
        self._supervisors.discard(supervisor)
        report(Release() if supervisor.cancelled() else run_handler(lambda _: supervisor.result().result(), job))


def blocking_handler(handler: Handler) -> Handler:
    """Checks a handler for a worker that has no event loop."""
    _check_function(handler)
    if inspect.iscoroutinefunction(handler):
        raise TypeError(IS_ASYNC)
    return handler


def event_loop_handler(handler: Handler, loop: asyncio.AbstractEventLoop) -> Handler | LoopHandler:
    """A plain function may block, so it runs on a thread. If its result is awaitable, that is awaited in `loop`."""
    _check_function(handler)
    if inspect.iscoroutinefunction(handler):
        return LoopHandler(handler, loop)
    context = contextvars.copy_context()

    def call(job: Job) -> object:
        result = handler(job)
        return _await_in_loop(result, job, loop) if inspect.isawaitable(result) else result

    return lambda job: context.copy().run(call, job)


def start_handlers(handler: Handler | LoopHandler, jobs: Starting, pool: ThreadPool) -> None:
    """The outcomes arrive through the pool's callbacks."""
    if isinstance(handler, LoopHandler):
        handler.start({job: functools.partial(pool.post, report) for job, report in jobs.items()})
    else:
        for job, report in jobs.items():
            pool.submit(functools.partial(run_handler, handler, job), report)


def run_handler(handler: Handler, job: Job) -> Outcome:
    try:
        try:
            result = handler(job)
        finally:
            split_outcome = job._split.close() if job._split else None
        if split_outcome:
            if 'error' in split_outcome.fields:
                log.error('attempt %d of %r failed: %s', job.attempt, job.id, split_outcome)
            return split_outcome
        if inspect.isgenerator(result) or inspect.isasyncgen(result):
            raise TypeError(IS_GENERATOR)
        if inspect.isawaitable(result):
            raise TypeError(IS_ASYNC)
        return job._reports.done(result) if job._reports and result is not None else DONE
    except BaseException as error:
        causes = _causes(error)
        failures = [cause for cause in causes if not isinstance(cause, Outcome)]
        if not failures:
            return cast(Outcome, causes[0])
        if not (job.cancelled.is_set() and isinstance(error, asyncio.CancelledError)):
            with contextlib.suppress(Exception):  # as in error_text()
                log.exception('attempt %d of %r failed', job.attempt, job.id)
        return Retry(error='; '.join(map(error_text, failures)))._with_frames(failures[0].__traceback__)


def _causes(error: BaseException) -> list[BaseException]:
    """The exceptions in a group, such as that of a `TaskGroup`, or else the exception itself."""
    if isinstance(error, BaseExceptionGroup):
        return [cause for member in error.exceptions for cause in _causes(member)]
    if isinstance(error, TaskExit) and error.__cause__:
        return [error.__cause__]
    return [error]


def _check_function(handler: Handler) -> None:
    if not callable(handler) or inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        raise TypeError(IS_GENERATOR)


def _await_in_loop(awaitable: Awaitable[object], job: Job, loop: asyncio.AbstractEventLoop) -> object:
    try:
        task = asyncio.run_coroutine_threadsafe(_supervise(awaitable, job), loop).result()
    except (concurrent.futures.CancelledError, RuntimeError):  # the loop is closing, or closed
        raise Release() from None
    return task.result()


async def _supervise(awaitable: Awaitable[object], job: Job) -> asyncio.Task[object]:
    """Returns the handler's task when it has ended. Only a closing loop cancels this task as well as that one."""
    task = create_handler_task(awaitable)
    ended = task.get_loop().create_future()  # much cheaper than asyncio.wait()

    def cancel_task() -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            task.get_loop().call_soon_threadsafe(task.cancel)

    def wake(_: object) -> None:
        if not ended.cancelled():
            ended.set_result(None)

    task.add_done_callback(wake)
    job._on_cancel = cancel_task
    if job.cancelled.is_set():
        task.cancel()
    try:
        await ended
    except asyncio.CancelledError:
        await asyncio.wait([task])
        if task.cancelled() or isinstance(task.exception(), KeyboardInterrupt):
            raise
    return task
