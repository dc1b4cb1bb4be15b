"""One request for several calls of `send`. Each call gets the result that a request of its own would have had."""
from __future__ import annotations

import asyncio
import collections
import contextlib
import contextvars
import copy
import os
import time
from collections.abc import Callable, Mapping
from concurrent.futures import Future, InvalidStateError
from typing import Union

from .connections import Response
from .encoding import Entry, batch_request
from .errors import BurrowError
from .sending import INVALID_STATUSES
from .transport import Attempts, Transport

Result = Union[str, Exception]  # an id or an error


class Call:
    """A call of `send`. Its thread or task waits for `future`, and cancels it if it stops waiting."""

    def __init__(self, entry: Entry, future: Future[str] | asyncio.Future[str]) -> None:
        self.entry = entry
        self.future = future
        self.called_at = time.monotonic()
        self.context = contextvars.copy_context()


class SharedBatch:
    def __init__(self, transport: Transport, calls: list[Call], on_retry: Callable[[], None]) -> None:
        self._transport = transport
        self._on_retry = on_retry
        self._attempts = Attempts(transport, calls[-1].called_at)
        self._open = calls  # those without a result
        self._may_be_stored = False  # an open call, by an attempt that did not refuse its entry
        self._create_request()

    def send(self) -> None:
        """Returns when every call has its result, or is cancelled."""
        open_calls = len(self._open)
        try:
            while errors := self._attempt():
                if len(errors) < open_calls:  # the queue is moving
                    self._attempts.reset_back_off()
                open_calls = len(errors)
                if not self._attempts.wait_for_retry(errors[self._open[0]], self._on_retry):
                    self._finish(errors)
                    return
                self._drop_ended_calls()
        except Exception as error:  # such as a response that is not a node's
            self._finish(dict.fromkeys(self._open, error))

    def _create_request(self) -> None:
        self._calls = self._open  # one for each entry of the request
        self._request = batch_request([call.entry for call in self._calls], os.urandom(16).hex())

    def _attempt(self) -> dict[Call, BurrowError]:
        """Returns the error of each call that is still open."""
        try:
            response = self._attempts.send(self._request, lambda: all(call.future.cancelled() for call in self._open))
        except BurrowError as error:
            if error.status not in INVALID_STATUSES or len(self._calls) == 1:
                self._may_be_stored |= error.status != 429
                return {call: _copy_of(error) for call in self._open}
        else:
            return self._record_results(response)
        self._send_halves()
        return {}

    def _record_results(self, response: Response) -> dict[Call, BurrowError]:
        results = dict(zip(self._calls, response.document['results']))
        final: dict[Call, Result] = {}
        temporary = {}
        for call in self._open:
            if results[call]['status'] < 300:
                final[call] = results[call]['id']
            elif (error := response.error_of(results[call])).retryable:
                temporary[call] = error
                self._may_be_stored |= error.status != 429
            else:
                final[call] = error
        self._finish(final)
        return temporary

    def _send_halves(self) -> None:
        """One entry has made the request invalid, or a proxy finds it too large. No attempt can have stored it."""
        middle = len(self._open) // 2
        for half in (self._open[:middle], self._open[middle:]):
            if half:
                SharedBatch(self._transport, half, self._on_retry).send()

    def _drop_ended_calls(self) -> None:
        """A queue can stay full for longer than it remembers a key, and would then store the finished calls again.

        A changed request needs a new key, which is safe only if the node has refused the open calls every time.
        """
        wanted = [call for call in self._open if not call.future.cancelled()]
        if len(wanted) < len(self._calls) and not self._may_be_stored:
            self._open = wanted
            self._create_request()

    def _finish(self, results: Mapping[Call, Result]) -> None:
        """Wakes each event loop only once, because that costs more than the rest of a call."""
        self._open = [call for call in self._open if call not in results]
        by_loop: dict[asyncio.AbstractEventLoop, dict[Call, Result]] = collections.defaultdict(dict)
        for call, result in results.items():
            if isinstance(result, BurrowError):
                result.sent = [None]
            if isinstance(call.future, Future):
                _set_results({call: result})
            else:
                by_loop[call.future.get_loop()][call] = result
        for loop, loop_results in by_loop.items():
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(_set_results, loop_results)


def _set_results(results: Mapping[Call, Result]) -> None:
    for call, result in results.items():
        with contextlib.suppress(InvalidStateError, asyncio.InvalidStateError):  # it was cancelled
            if isinstance(result, Exception):
                call.future.set_exception(result)
            else:
                call.future.set_result(result)


def _copy_of(error: BurrowError) -> BurrowError:
    """Callers cannot share an exception, because each adds its traceback."""
    own = copy.copy(error)
    own.__cause__ = error.__cause__
    return own
