"""Calls the application's handlers, and turns what they do into outcomes."""
from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import contextvars
import inspect
import logging
import traceback
from collections.abc import Awaitable, Callable

from ..errors import Outcome, Retry
from ..messages import Job
from .claims import DONE

Handler = Callable[[Job], object]

# Calling such a function runs none of its code, so the job would count as done.
IS_GENERATOR = 'the handler must be a function, and not a generator'
IS_ASYNC = 'an async handler needs an event loop; write asyncio.run(AsyncQueue(url).work(handler))'

log = logging.getLogger('burrow')


def blocking_handler(handler: Handler) -> Handler:
    """Checks a handler for a worker that has no event loop."""
    _check_function(handler)
    if inspect.iscoroutinefunction(handler):
        raise TypeError(IS_ASYNC)
    return handler


def event_loop_handler(handler: Handler, loop: asyncio.AbstractEventLoop) -> Handler:
    """Returns a blocking handler that calls `handler`, and awaits its result in `loop` if that is awaitable."""
    _check_function(handler)
    context = contextvars.copy_context()

    def call(job: Job) -> object:
        result = handler(job)
        if inspect.isawaitable(result):
            return asyncio.run_coroutine_threadsafe(_await_until_cancelled(result, job), loop).result()
        return result

    return lambda job: context.copy().run(call, job)


def run_handler(handler: Handler, job: Job) -> Outcome:
    try:
        result = handler(job)
        if inspect.isgenerator(result) or inspect.isasyncgen(result):
            raise TypeError(IS_GENERATOR)
        if inspect.isawaitable(result):
            raise TypeError(IS_ASYNC)
        return DONE
    except Outcome as outcome:
        return outcome
    except BaseException as error:
        if not (job.cancelled.is_set() and isinstance(error, concurrent.futures.CancelledError)):
            log.exception('attempt %d of %r failed', job.attempt, job.id)
        return Retry(error=''.join(traceback.format_exception_only(type(error), error)).strip())


def _check_function(handler: Handler) -> None:
    if not callable(handler) or inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        raise TypeError(IS_GENERATOR)


async def _await_until_cancelled(awaitable: Awaitable[object], job: Job) -> object:
    task = asyncio.ensure_future(awaitable)

    def cancel_task() -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            task.get_loop().call_soon_threadsafe(task.cancel)

    job._on_cancel = cancel_task
    if job.cancelled.is_set():
        task.cancel()
    return await task
