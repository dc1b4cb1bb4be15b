"""Finds out whether a queue is limited by its `rate` or `group_rate`. To a claim, it looks nearly empty then."""
from __future__ import annotations

import math
import time

from ..connections import Interrupter, Request, Response
from ..errors import BurrowError
from ..transport import Transport
from ..values import parse_time
from .threads import ThreadPool

CHECK_INTERVAL = 1
CHECK_TIMEOUT = 3
BURST_TIME = 0.1  # by default, a queue saves up this much of its rate
MAX_HARMLESS_WAIT = 1  # which also limits the effect of a wrong clock


class RateWatch:
    def __init__(self, transport: Transport, pool: ThreadPool) -> None:
        self.is_limited = False
        self.needs_slot = False  # it is limited, and other queues free their slots too seldom
        self._transport = transport
        self._pool = pool
        self._checked_at = -math.inf
        self._harmless_wait = 0.0  # a job that waits longer for a slot delays the next one

    def on_waiting(self, since: float, now: float) -> None:
        """Call it while a job or a poll has no slot. A rate is used up only for a short time after a claim."""
        if self.is_limited:
            self.needs_slot |= now >= since + self._harmless_wait
        elif since >= self._checked_at + CHECK_INTERVAL:
            self._checked_at = since
            self._pool.submit(self._read_stats, self._on_stats)

    def on_empty_poll(self) -> None:
        """Either the queue is empty, or its rate is less than one job per poll."""
        if self.is_limited:
            self._pool.submit(self._read_stats, self._on_stats)

    def reset(self) -> None:
        self.is_limited = self.needs_slot = False

    def _read_stats(self) -> Response | None:
        try:
            return self._transport.attempt(Request('GET', '/~stats'), CHECK_TIMEOUT, Interrupter())
        except BurrowError:
            return None  # the claims report an outage, and the next job checks again

    def _on_stats(self, response: Response | None) -> None:
        stats = response.document if response else {}
        limited_until = stats.get('rate_due') or stats.get('limited_groups', {}).get('first_until')
        if not limited_until:
            self.reset()
        elif not self.is_limited:
            due = parse_time(limited_until).timestamp()
            self._harmless_wait = min(max(due - time.time(), BURST_TIME), MAX_HARMLESS_WAIT)
            self.is_limited = True
