"""Keeps the jobs that may have killed their workers apart from each other, and from jobs on their last attempt.

This is rule 8 of worker-rules.md. A job loses an attempt if its worker dies while it is held, even if it has not
started, so a job that cannot run here is released. If it has lost a worker, it is then first in line again: a delay
would clear its `expired_claims`.

A suspect may be healthy, and any young (newly received) job may still kill the worker. So when the last attempt of
a suspect arrives, the worker suspends its claims until it has no young job. If it has one already, the suspect waits in
its queue, where a crash costs it nothing.
"""
from __future__ import annotations

import collections
import dataclasses
import logging
import math
from collections.abc import Sequence

from ..errors import Release
from ..values import MAX_BATCH_ENTRIES
from ..claim_protocol import RELEASE
from .claims import Claim, Claims

PAUSE_TIME = 1  # for other workers to take the declined jobs
ARRIVAL_TIME = 0.25  # for the jobs that were lost together with a suspect to arrive and be declined
YOUNG_TIME = 4  # of a job that has lost no worker; short, because a released suspect suspends every busy worker
MAX_DEFERRALS = 3  # priorities, groups and partitions can put other jobs ahead of a released suspect every time
MAX_LOGGED = 1000  # postponed attempts that are remembered, because each can come back every second

log = logging.getLogger('burrow')


def _endangers(claim: Claim, other: Claim) -> bool:
    return other.is_last and (claim.is_suspect or (other.is_suspect and claim.has_lost_worker))


def _conflict(claim: Claim, other: Claim) -> bool:
    return claim is not other and (_endangers(claim, other) or _endangers(other, claim))


def _probation_time(suspect: Claim, hide: int) -> int:
    """It doubles with each lost worker, so that even a long job finishes in the end before the culprit joins it."""
    doublings = min(max(suspect.expired_claims, 2), 20) - 2
    return hide << doublings


@dataclasses.dataclass
class Declined:
    """The jobs of one queue that were released since its last claim."""

    count: int = 0
    pause_ends: float = -math.inf


class Isolation:
    def __init__(self, queues: Sequence[Claims], hide: int) -> None:
        self._queues = {claims: Declined() for claims in queues}
        self._hide = hide
        self._max_suspects = 1
        self._watched: list[Claim] = []  # the waiting and running jobs that have lost a worker
        self._last_suspects: list[Claim] = []  # on their last attempt, and still held
        self._expected_until = -math.inf  # a suspect that last attempts have kept out may come back
        self._deferred_ids: collections.deque[str] = collections.deque(maxlen=MAX_DEFERRALS * MAX_BATCH_ENTRIES)
        self._logged: collections.deque[tuple[str, str, int]] = collections.deque(maxlen=MAX_LOGGED)
        self._is_suspended = False
        self._suspended_for: Claims | None = None  # this queue claims first afterwards
        self._resumed_at = -math.inf

    def advance(self, now: float) -> None:
        """Accepts or declines each new job. Call it before jobs are started."""
        self._watched = [claim for claim in self._watched
                         if not claim.outcome or any(claim in claims.running for claims in self._queues)]
        self._last_suspects = [claim for claim in self._last_suspects
                               if any(claim in claims.held for claims in self._queues)]
        for claims in self._queues:
            for claim in claims.unfinished():
                if claim.admission == 'new':
                    self._admit(claims, claim, now)
                elif claim.is_suspect and claim not in claims.running and not self._is_young(claim, now):
                    self._decline(claims, claim, now)
                    self._expected_until = now + self._hide
        if self._is_suspended:
            self._release_new_jobs()
            if not self._has_young_job(now):
                self._is_suspended = False
                self._resumed_at = now

    def may_start(self, claim: Claim, now: float) -> bool:
        if self._last_suspects and any(other.outcome and self._is_young(other, now) for other in self._last_suspects):
            return False
        if not claim.is_suspect:
            return True
        if claim.is_last and now < claim.received_at + ARRIVAL_TIME:
            return False
        held = (other for claims in self._queues for other in claims.held)
        return not any(other.admission == 'declined' or _conflict(claim, other) for other in held)

    def may_claim(self, claims: Claims, now: float) -> bool:
        if self._is_suspended or (claims is not self._suspended_for and now < self._resumed_at + ARRIVAL_TIME):
            return False
        declined = self._queues[claims]
        if not declined.count:
            return True
        return now >= declined.pause_ends and all(claim.admission != 'declined' for claim in claims.held)

    def begin_claim(self, claims: Claims) -> int:
        """Returns how many declined jobs the claim has to get past."""
        count = self._queues[claims].count
        self._queues[claims] = Declined()
        return count

    def on_job_ended(self, claim: Claim) -> None:
        if claim.is_suspect:
            self._max_suspects = min(2 * self._max_suspects, MAX_BATCH_ENTRIES)
        for declined in self._queues.values():
            declined.pause_ends = -math.inf

    def _is_young(self, claim: Claim, now: float) -> bool:
        return now < claim.received_at + (self._hide if claim.has_lost_worker else min(self._hide, YOUNG_TIME))

    def _active_jobs(self) -> set[Claim]:
        """The jobs that run, or that will start even if claims are suspended."""
        return set(self._watched).union(*(claims.running for claims in self._queues))

    def _has_young_job(self, now: float) -> bool:
        return any(self._is_young(claim, now) for claim in self._active_jobs())

    def _release_new_jobs(self) -> None:
        """They need no delay, because nothing is claimed until they can run."""
        for claims in self._queues:
            for claim in claims.unfinished():
                if not claim.has_lost_worker and claim not in claims.running:
                    self._postpone(claim)
                    claims.finish(claim, RELEASE)

    def _suspects_on_probation(self, now: float) -> int:
        return sum(claim.is_suspect and now < claim.started_at + _probation_time(claim, self._hide)
                   for claim in self._watched)

    def _has_room_for(self, claim: Claim, now: float) -> bool:
        if claim.is_suspect and self._suspects_on_probation(now) >= self._max_suspects:
            return False
        if claim.is_last and now < self._expected_until:
            return False
        return not any(_conflict(claim, other) for other in self._watched)

    def _make_room_for_last_suspect(self, claims: Claims, suspect: Claim, now: float) -> bool:
        """Returns whether it can stay."""
        self._last_suspects.append(suspect)
        conflicts = [other for other in self._active_jobs() if _conflict(suspect, other)]
        old_conflicts = [other for other in conflicts if not self._is_young(other, now)]
        if not old_conflicts:  # an old job may run for hours, so the queues do not wait for it
            if not self._is_suspended:
                log.warning('claims are paused so that %r can run alone, because it has lost a worker and is on its '
                            'last attempt. A higher `max_claims` for %s avoids this', suspect.job.id, suspect.job.queue)
            self._is_suspended = True
            self._suspended_for = claims
        elif any(other.is_last and not other.is_suspect for other in old_conflicts):
            self._expected_until = now + self._hide
        if conflicts:
            return False
        if self._has_young_job(now) and self._deferred_ids.count(suspect.job.id) < MAX_DEFERRALS:
            self._deferred_ids.append(suspect.job.id)
            return False
        return True

    def _admit(self, claims: Claims, claim: Claim, now: float) -> None:
        if claim.is_suspect and claim.is_last:
            has_room = self._make_room_for_last_suspect(claims, claim, now)
        else:
            has_room = self._has_room_for(claim, now)
        if not has_room:
            self._decline(claims, claim, now)
            return
        claim.admission = 'accepted'
        if claim.has_lost_worker:
            self._watched.append(claim)

    def _postpone(self, claim: Claim) -> None:
        claim.admission = 'declined'
        attempt = claim.job.queue, claim.job.id, claim.job.attempt
        if attempt in self._logged:
            return
        self._logged.append(attempt)
        if claim.is_suspect:
            reason = 'it has lost a worker, and such jobs restart gradually'
        else:
            reason = 'it must not run beside a job that has lost a worker'
        log.warning('%r is postponed without using an attempt, because %s', claim.job.id, reason)

    def _decline(self, claims: Claims, claim: Claim, now: float) -> None:
        self._postpone(claim)
        if not claim.has_lost_worker:
            claims.finish(claim, Release(self._hide))
            return
        claims.finish(claim, RELEASE)
        declined = self._queues[claims]
        declined.count += 1
        declined.pause_ends = now + PAUSE_TIME
