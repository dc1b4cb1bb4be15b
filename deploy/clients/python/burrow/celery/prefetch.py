"""The tasks that a channel has claimed and Celery has not acknowledged. Its queues share the prefetch count."""
from __future__ import annotations

import collections
import functools
import threading
import time
from collections.abc import Callable

from ..errors import Outcome
from ..values import MAX_BATCH_ENTRIES
from .claims import Claim

POOL_CHECK_INTERVAL = 0.1  # a pool does not report that it has become idle
REFILL_WAIT = 0.02


class Prefetch:
    def __init__(self) -> None:
        self.is_shared = False  # between several queues
        self.count_idle: Callable[[], int] = lambda: 0  # the free processes or threads of a worker's pool
        self._changed = threading.Condition()
        self._limit = 0  # none
        self._claims: dict[str, Claim] = {}  # by delivery tag
        self._undelivered: set[str] = set()  # the tags of those that Celery has not seen yet
        self._reserved = 0  # for requests that are on their way
        self._turns: collections.deque[threading.Event] = collections.deque()

    def set_limit(self, limit: int) -> None:
        with self._changed:
            self._limit = limit
            self._changed.notify_all()

    def reserve(self, stopping: threading.Event) -> int:
        """Waits for free slots, and takes them. Readers take turns, so that a busy queue starves no other."""
        def may_proceed() -> bool:
            return stopping.is_set() or (self._turns[0] is stopping and self._free() > 0)

        with self._changed:
            self._turns.append(stopping)
            self._changed.wait_for(may_proceed)
            self._wait_for_more_slots(stopping)
            self._changed.wait_for(may_proceed)  # a poll of another queue may have taken them
            self._turns.remove(stopping)
            slots = 0 if stopping.is_set() else min(self._free(), MAX_BATCH_ENTRIES)
            self._reserved += slots
            self._changed.notify_all()
            return slots

    def reserve_first(self, wanted: int, stopping: threading.Event, timeout: float) -> int:
        """For tasks that a poll has found, which go before the other readers. Returns 0 after the timeout."""
        give_up_at = time.monotonic() + timeout
        with self._changed:
            self._turns.appendleft(stopping)
            while (room := self._room()) <= 0 and not stopping.is_set() and time.monotonic() < give_up_at:
                self._changed.wait(min(give_up_at - time.monotonic(), POOL_CHECK_INTERVAL))
            self._turns.remove(stopping)
            slots = 0 if stopping.is_set() else max(min(room, wanted), 0)
            self._reserved += slots
            self._changed.notify_all()
            return slots

    def unreserve(self, slots: int) -> None:
        with self._changed:
            self._reserved -= slots
            self._changed.notify_all()

    def wake_readers(self) -> None:
        with self._changed:
            self._changed.notify_all()

    def add(self, tag: str, claim: Claim) -> None:
        """The claim takes the place of one reserved slot."""
        with self._changed:
            self._reserved -= 1
            claim.on_dropped = functools.partial(self._forget, tag)
            self._claims[tag] = claim
            self._undelivered.add(tag)
            if claim.is_dropped:
                self._forget(tag)

    def mark_delivered(self, tag: str) -> None:
        with self._changed:
            self._undelivered.discard(tag)

    def claims(self) -> dict[str, Claim]:
        with self._changed:
            return dict(self._claims)

    def settle(self, tag: str, outcome: Outcome) -> None:
        """A broadcast has no claim, so an unknown tag is ignored."""
        with self._changed:
            if claim := self._claims.get(tag):
                claim.settle(outcome)
                self._forget(tag)

    def _wait_for_more_slots(self, stopping: threading.Event) -> None:
        """While the pool is busy and over half of the slots hold waiting tasks, one claim can fill several."""
        spare = sum(claim.started_at is None for claim in self._claims.values()) - (self._limit + 1) // 2
        if self._limit and spare > 0:
            wanted = min(self._free() + spare, MAX_BATCH_ENTRIES)
            self._changed.wait_for(lambda: stopping.is_set() or self._free() >= wanted or self.count_idle() > 0,
                                   REFILL_WAIT)

    def _forget(self, tag: str) -> None:
        with self._changed:
            self._claims.pop(tag, None)
            self._undelivered.discard(tag)
            self._changed.notify_all()

    def _room(self) -> int:
        """Tasks that wait for Celery's `rate_limit` can fill every slot while the pool is idle."""
        free = self._free()
        return free if free > 0 else self.count_idle() - len(self._undelivered) - self._reserved

    def _free(self) -> int:
        return self._limit - len(self._claims) - self._reserved if self._limit else MAX_BATCH_ENTRIES
