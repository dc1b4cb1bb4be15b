"""Lets concurrent calls of `send` share requests.

A request needs one of a few places. The calls that find none wait together for the next one, so batches grow with the
load, and no call waits for a timer. A request that is slow or is being retried gives up its place. A batch
that has reached its limit in bytes cannot grow, and needs no place.

A thread that finds a place sends its own message. Batches are sent in the background, so that an interrupted caller
harms no other. While calls wait, one background thread, the collector, waits for their place.
"""
from __future__ import annotations

import asyncio
import collections
import contextlib
import itertools
import math
import threading
from concurrent.futures import Future

from .clock import real_time
from .encoding import Entry
from .executor import DaemonExecutor
from .greenlets import locks_block_greenlets
from .sending import IfClaimed, send_alone
from .shared_batch import Call, SharedBatch
from .transport import MAX_CONNECTIONS, Transport
from .values import MAX_BATCH_ENTRIES

PLACES = 4
PLACE_TIME = 1  # after which a request without a response gives up its place
MAX_REQUESTS = 64  # with or without a place
MAX_BYTES = 256 << 10  # proxies usually accept 1 MiB
MAX_SPREAD = 0.25  # between the calls of a batch, which has the deadline of the last one

Owner = int | Call  # of a request: a thread that sends its own message, or the first call of a batch


def _is_large(entry: Entry) -> bool:
    """Such a message would gain nothing from waiting for a place."""
    return len(entry.json) > MAX_BYTES // 4


def can_share(idempotency_key: object, if_absent: bool, if_claimed: IfClaimed) -> bool:
    """These options apply to a whole request."""
    return idempotency_key is None and not if_absent and if_claimed is None


class Batcher:
    """Threads and event loops can share it, but processes cannot."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._collectors = DaemonExecutor(MAX_REQUESTS + 1)
        self._large_sends = DaemonExecutor(MAX_CONNECTIONS)
        self._changed = threading.Condition()
        self._waiting: collections.deque[Call] = collections.deque()
        self._requests: dict[Owner, float] = {}  # when each gives up its place
        self._has_collector = False
        self._sending_threads: set[int] = set()

    def send(self, entry: Entry) -> str:
        thread = threading.get_ident()
        # A signal handler cannot wait for the call that it has interrupted.
        if _is_large(entry) or thread in self._sending_threads or locks_block_greenlets():
            return send_alone(self._transport, entry)
        future = None
        try:
            self._sending_threads.add(thread)
            if future := self._take_place_or_enqueue(thread, entry):
                return future.result()
            return send_alone(self._transport, entry, lambda: self._give_up_place(thread))
        finally:
            if future:
                future.cancel()
            else:
                self._end_request(thread)
            self._sending_threads.discard(thread)

    def send_async(self, entry: Entry) -> asyncio.Future[str]:
        future: asyncio.Future[str] = asyncio.get_running_loop().create_future()
        call = Call(entry, future)
        if _is_large(entry):
            self._large_sends.submit(lambda: self._send_batch([call]))
        else:
            self._enqueue(call)
        return future

    def _take_place_or_enqueue(self, thread: int, entry: Entry) -> Future[str] | None:
        with self._changed:
            if self._waiting or self._time_until_place() > 0:
                future: Future[str] = Future()
                with contextlib.suppress(RuntimeError):  # Python 3.12 starts no thread once the main thread has ended
                    self._enqueue(Call(entry, future))
                    return future
            self._take_place(thread)
            return None

    def _enqueue(self, call: Call) -> None:
        with self._changed:
            self._ensure_collector()
            self._waiting.append(call)
            if len(call.entry.json) > MAX_BYTES // MAX_BATCH_ENTRIES:  # it may have filled a batch
                self._changed.notify()

    def _ensure_collector(self) -> None:
        if not self._has_collector:
            self._collectors.submit(self._collect)
            self._has_collector = True

    def _collect(self) -> None:
        with self._changed:
            while not (is_full := self._can_send_full_batch()) and (delay := self._time_until_place()) > 0:
                self._changed.wait(delay)
            if calls := self._next_batch():
                self._take_place(calls[0])
                if is_full:
                    self._give_up_place(calls[0])
            self._has_collector = False
            if self._waiting:
                self._ensure_collector()
        if calls:
            self._send_batch(calls)

    def _can_send_full_batch(self) -> bool:
        size = sum(len(call.entry.json) for call in itertools.islice(self._waiting, MAX_BATCH_ENTRIES))
        return size > MAX_BYTES and len(self._requests) < MAX_REQUESTS

    def _next_batch(self) -> list[Call]:
        calls: list[Call] = []
        size = 0
        while self._waiting and len(calls) < MAX_BATCH_ENTRIES:
            call = self._waiting[0]
            if calls and (size + len(call.entry.json) > MAX_BYTES or call.called_at > calls[0].called_at + MAX_SPREAD):
                break
            self._waiting.popleft()
            if not call.future.cancelled():
                calls.append(call)
                size += len(call.entry.json)
        return calls

    def _send_batch(self, calls: list[Call]) -> None:
        first = calls[0]
        try:
            first.context.run(SharedBatch(self._transport, calls, lambda: self._give_up_place(first)).send)
        finally:
            self._end_request(first)

    def _time_until_place(self) -> float:
        """If no request ends before."""
        if len(self._requests) < PLACES:
            return 0
        if len(self._requests) >= MAX_REQUESTS:
            return threading.TIMEOUT_MAX
        return sorted(self._requests.values())[-PLACES] - real_time()

    def _take_place(self, owner: Owner) -> None:
        self._requests[owner] = real_time() + PLACE_TIME

    def _give_up_place(self, owner: Owner) -> None:
        with self._changed:
            if owner in self._requests:
                self._requests[owner] = -math.inf
                self._changed.notify()

    def _end_request(self, owner: Owner) -> None:
        with self._changed:
            self._requests.pop(owner, None)
            self._changed.notify()
