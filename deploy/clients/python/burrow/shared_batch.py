"""One request for several calls of `send`. Each call gets the result that a request of its own would have had.

A queue can stay full for longer than it remembers a key, and would then store the confirmed calls again. Calls that
have ended therefore leave the request. That needs a new key, so it must wait while the old key can store an open call:

- After an error other than 429, the call may be stored already. The next response with results settles that.
- An attempt without a known outcome can still arrive, even after another node has refused the same entries. The key
  is kept for half of the queue's `dedupe_window`, so that no retry arrives after it has expired. Only an owner may read
  that setting. Other roles keep the key until a response shows that it has expired, which can store a call twice.
"""
from __future__ import annotations

import asyncio
import collections
import contextlib
import contextvars
import math
from collections.abc import Callable, Mapping
from concurrent.futures import Future, InvalidStateError
from typing import Any

from .clock import real_time
from .connections import Interrupter, Request, Response
from .encoding import Entry, batch_request
from .errors import BurrowError, copy_of
from .sending import INVALID_STATUSES
from .transport import Attempts, Transport
from .values import new_idempotency_key

Result = str | Exception  # an id or an error

UNKNOWN_OUTCOME_STATUSES = (502, 504)
SETTINGS_TIMEOUT = 3


class Call:
    """A call of `send`. Its thread or task waits for `future`, and cancels it if it stops waiting."""

    def __init__(self, entry: Entry, future: Future[str] | asyncio.Future[str]) -> None:
        self.entry = entry
        self.future = future
        self.called_at = real_time()
        self.context = contextvars.copy_context()


class SharedBatch:
    def __init__(self, transport: Transport, calls: list[Call], on_retry: Callable[[], None]) -> None:
        self._transport = transport
        self._on_retry = on_retry
        self._attempts = Attempts(transport, real_time() - calls[-1].called_at)
        self._open = calls  # those without a result
        self._dedupe_window: float | None = None  # infinite if it cannot be read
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
            self._finish({call: copy_of(error) for call in self._open})

    def _create_request(self) -> None:
        self._calls = self._open  # one for each entry of the request
        self._request = batch_request([call.entry for call in self._calls], new_idempotency_key())
        self._request.checks_connection = len(self._calls) > 1
        self._confirmed: dict[Call, Mapping[str, Any]] = {}  # with the result of its entry
        self._may_be_stored = False  # an open call
        self._may_arrive_late = False  # an attempt that was in doubt before the last results
        self._key_created_at = real_time()

    def _attempt(self) -> dict[Call, BurrowError]:
        """Returns the error of each call that is still open."""
        try:
            response = self._attempts.send(self._request, lambda: all(call.future.cancelled() for call in self._open))
        except BurrowError as error:
            if not self._should_split(error):
                self._record_failure(error)
                return {call: copy_of(error) for call in self._open}
        else:
            return self._record_results(response)
        self._send_halves()
        return {}

    def _record_results(self, response: Response) -> dict[Call, BurrowError]:
        results = dict(zip(self._calls, response.document['results']))
        self._may_be_stored = False  # the node would have replayed such an entry
        self._may_arrive_late |= self._request.is_in_doubt
        self._request.is_in_doubt = False
        if any(_is_forgotten(first, results[call]) for call, first in self._confirmed.items()):
            self._may_arrive_late = False
        final: dict[Call, Result] = {}
        temporary = {}
        for call in self._open:
            if results[call]['status'] < 300:
                final[call] = results[call]['id']
                self._confirmed[call] = results[call]
            elif (error := response.error_of(results[call])).retryable:
                temporary[call] = error
                self._record_failure(error)
            else:
                final[call] = error
        self._finish(final)
        return temporary

    def _record_failure(self, error: BurrowError) -> None:
        self._may_be_stored |= error.status not in (0, 429)  # the endpoint has decided about 0
        self._request.is_in_doubt |= error.status in UNKNOWN_OUTCOME_STATUSES

    def _needs_key(self) -> bool:
        return self._may_be_stored or self._request.is_in_doubt or self._may_arrive_late

    def _is_key_expiring(self) -> bool:
        if self._dedupe_window is None:
            request = Request('GET', '/~settings', keeps_node=True)
            try:
                response = self._transport.attempt(request, SETTINGS_TIMEOUT, Interrupter())
                self._dedupe_window = float(response.document.get('dedupe_window', math.inf))
            except BurrowError as error:
                if error.retryable:
                    return False
                self._dedupe_window = math.inf
        return real_time() - self._key_created_at >= self._dedupe_window / 2

    def _should_split(self, error: BurrowError) -> bool:
        """No attempt can have stored an invalid request, but a firewall may refuse what it has let through before."""
        is_from_firewall = error.status == 403 and not str(error.type).startswith('/problems/')
        is_refused = error.status in INVALID_STATUSES or (is_from_firewall and not self._needs_key())
        return is_refused and len(self._calls) > 1

    def _send_halves(self) -> None:
        middle = len(self._open) // 2
        for half in (self._open[:middle], self._open[middle:]):
            if wanted := [call for call in half if not call.future.cancelled()]:
                SharedBatch(self._transport, wanted, self._on_retry).send()

    def _drop_ended_calls(self) -> None:
        if self._may_arrive_late and self._confirmed and self._is_key_expiring():
            self._may_arrive_late = False
        wanted = [call for call in self._open if not call.future.cancelled()]
        if len(wanted) < len(self._calls) and not self._needs_key():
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


def _is_forgotten(first: Mapping[str, Any], latest: Mapping[str, Any]) -> bool:
    """Whether the node has stored a confirmed entry again, or has tried to.

    `Idempotency-Replayed` does not tell, because it is absent while one partition refuses all of its entries.
    """
    if latest['status'] < 300:
        return (latest['status'], latest['id']) != (first['status'], first['id'])
    return bool(latest['status'] == 429 and latest['problem']['type'] != '/problems/rate-limited')


def _set_results(results: Mapping[Call, Result]) -> None:
    for call, result in results.items():
        with contextlib.suppress(InvalidStateError, asyncio.InvalidStateError):  # it was cancelled
            if isinstance(result, Exception):
                call.future.set_exception(result)
            else:
                call.future.set_result(result)
