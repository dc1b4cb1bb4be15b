"""Runs a job alone if it may have killed its earlier workers, so that it cannot use up the attempts of other jobs."""
from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

from .claims import RELEASE, Claim, Claims


def may_kill_worker(message: Mapping[str, Any], max_claims: int | None) -> bool:
    """One lost worker is usually a crash of its machine, so it counts only before the last attempt."""
    expired_claims: int = message.get('expired_claims', 0)
    return expired_claims >= (1 if max_claims and message['claims'] >= max_claims else 2)


class Isolation:
    def __init__(self, queues: Sequence[Claims], hide: int) -> None:
        self.suspect: Claim | None = None  # until it has an outcome
        self._queues = queues
        self._hide = hide
        self._drains_until = -math.inf

    def advance(self, now: float) -> None:
        """Chooses a suspect, and releases the other waiting jobs. Call it before jobs are started."""
        if not self._is_busy():
            self._drains_until = -math.inf
        if not self.suspect or self.suspect.outcome:
            startable = (claim for claims in self._queues for claim in claims.startable(now))
            self.suspect = next((claim for claim in startable if claim.is_suspect), None)
            if not self.suspect:
                return
        # Another job could kill the worker, which must not cost a last attempt. And another worker may be idle.
        must_not_wait = self.suspect.job.is_last_attempt or now >= self.suspect.received_at + self._hide
        if must_not_wait and any(claims.running - {self.suspect} for claims in self._queues):
            self.suspect = None
            self._drains_until = now + self._hide
        for claims in self._queues:
            for claim in claims.unfinished():
                if claim is not self.suspect and claim not in claims.running:
                    claims.finish(claim, RELEASE)

    def is_alone(self) -> bool:
        return not self._is_busy() and sum(len(claims.held) for claims in self._queues) == 1

    def pauses_claims(self, now: float) -> bool:
        return self.suspect is not None or now < self._drains_until

    def _is_busy(self) -> bool:
        return any(claims.running for claims in self._queues)
