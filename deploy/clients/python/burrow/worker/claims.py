"""The jobs that a worker holds in one queue. This module sends no request and reads no clock."""
from __future__ import annotations

import logging
import math
from collections.abc import Mapping
from typing import Any, Literal

from ..claim_protocol import DONE, GONE_STATUSES, MAX_SILENCE, REJECT_RETRY_TIME, RELEASE, Timing, milliseconds
from ..errors import Outcome, RejectOrFinish, Retry
from ..messages import Job
from ..reports import Done, compact_json
from ..values import MAX_BATCH_ENTRIES
from .options import Options

CANCEL_TIME = 3  # for a cancelled handler to return
REPORT_RETRY_TIME = 0.25
PROGRESS_INTERVAL = 1
MAX_RESULTS_BYTES = 256 * 1024  # in one request, which must stay below the 1 MiB that proxies allow

log = logging.getLogger('burrow')


class Claim:
    """A job waits, runs and gets an outcome. The claim ends when a node confirms that outcome, or when it is lost."""

    def __init__(self, job: Job, receipt: str, now: float, expired_claims: int, timing: Timing) -> None:
        self.job = job
        self.timing = timing
        self.is_last = job.is_last_attempt and job.attempt > 1  # nothing can protect a job's only attempt
        # One lost worker is usually a crash of its machine, so it counts only on the last attempt.
        self.is_suspect = expired_claims >= (1 if self.is_last else 2)
        self.has_lost_worker = expired_claims > 0
        self.expired_claims = expired_claims
        self.admission: Literal['new', 'accepted', 'declined'] = 'new'
        self.entry: dict[str, object] = {'id': job.id, 'receipt': receipt}
        self.fifo_group = job._fifo_group
        self.confirmed_at = job._claimed_at  # when the last request that claimed or extended it was sent
        self.received_at = now
        self.started_at = math.inf
        self.ran_for = 0.0  # once its handler has returned
        self.times_out_at = math.inf
        self.gives_up_slot_at = math.inf  # once its job is deleted
        self.is_refused_to_linger = False
        self.forced_outcome: Outcome | None = None  # replaces the handler's result once the job is cancelled
        self.outcome: Outcome | None = None
        self.report_at = 0.0
        self.ends_batch = False  # its outcome was in a request that was too large
        self.progress: object = None  # until a node has confirmed it

    def extension_entry(self, now: float) -> dict[str, object]:
        entry = dict(self.entry)
        if self.progress is not None:
            entry['progress'] = self.progress
        if self.timing.in_extensions and self.started_at != math.inf and not self.outcome:
            entry['running_ms'] = milliseconds(now - self.started_at)
        return entry

    def outcome_entry(self, outcome: Outcome) -> dict[str, object]:
        entry = self.entry | outcome.fields
        if self.timing.in_outcome and isinstance(outcome, Done):
            entry['running_ms'] = milliseconds(self.ran_for)
        return entry

    def collect_progress(self) -> None:
        if self.job._reports and not self.outcome:
            self.progress = self.job._reports.take_progress(self.progress)

    def cancel(self, outcome: Outcome) -> None:
        if not self.forced_outcome:
            self.forced_outcome = outcome
            self.job._cancel()


class Claims:
    def __init__(self, options: Options) -> None:
        self._options = options
        self.held: list[Claim] = []  # in the order of delivery
        self.running: set[Claim] = set()  # until the handler returns or is abandoned, even if the claim is lost
        self.lingering: set[Claim] = set()  # deleted jobs, whose handlers run without a slot

    def unfinished(self) -> list[Claim]:
        return [claim for claim in self.held if not claim.outcome]

    def slots_needed(self) -> int:
        return len(self.running.union(self.unfinished()))

    def startable(self, now: float) -> list[Claim]:
        """A job waits for earlier ones with its id or fifo group, and for an extension if its claim is old."""
        ids: set[str] = set()
        groups: set[str] = set()
        startable = []
        for claim in [*self.running.difference(self.held), *self.held]:
            is_next = claim.job.id not in ids and claim.fifo_group not in groups
            is_waiting = not claim.outcome and claim not in self.running
            if is_next and is_waiting and now < claim.confirmed_at + self._options.hide * 2 / 3:
                startable.append(claim)
            ids.add(claim.job.id)
            if claim.fifo_group:
                groups.add(claim.fifo_group)
        return startable

    def reportable(self, now: float) -> list[Claim]:
        """An outcome waits for the job's last progress, which the next attempt may need."""
        claims = []
        size = 0
        for claim in self.held:
            is_saving = claim.progress is not None and now < claim.confirmed_at + self._options.hide
            if not claim.outcome or now < claim.report_at or is_saving:
                continue
            claims.append(claim)
            if claim.ends_batch:
                break
            if 'result' in claim.outcome.fields:
                size += len(compact_json(claim.outcome.fields))
                if size >= MAX_RESULTS_BYTES:
                    break
        return claims[:MAX_BATCH_ENTRIES]

    def shrink_report(self, claims: list[Claim]) -> bool:
        """Splits a request that was too large, or omits the result of its only job. Returns whether it had results."""
        affected = [claim for claim in claims if claim.outcome and 'result' in claim.outcome.fields]
        if affected and len(claims) > 1:
            for claim in claims:
                claim.ends_batch = True
            return True
        for claim in affected:
            log.warning('the result of %r is left out, because its request was refused as too large', claim.job.id)
            claim.outcome = Done(result_omitted='too_large')
        return bool(affected)

    def extendable(self, now: float) -> list[Claim]:
        """All are extended when one is due. So are finished jobs, whose outcomes may take long to be confirmed."""
        due = now - self._options.hide / 3
        for claim in self.held:
            has_news = claim.progress is not None and (claim.outcome or now >= claim.confirmed_at + PROGRESS_INTERVAL)
            is_silent = claim.timing.in_extensions and claim.confirmed_at <= now - MAX_SILENCE
            if has_news or is_silent or claim.confirmed_at <= due:
                return sorted(self.held, key=lambda each: each.confirmed_at)[:MAX_BATCH_ENTRIES]
        return []

    def collect_progress(self) -> None:
        for claim in self.running:
            claim.collect_progress()

    def start(self, claim: Claim, now: float) -> None:
        self.running.add(claim)
        claim.started_at = now
        claim.times_out_at = now + self._options.job_timeout

    def on_handler_returned(self, claim: Claim, outcome: Outcome) -> None:
        self.running.discard(claim)
        self.lingering.discard(claim)
        self.finish(claim, outcome)

    def finish(self, claim: Claim, outcome: Outcome) -> None:
        """Sets the outcome, unless the job has one. The rest of a fifo group can run only after a job that is done."""
        claim.collect_progress()
        claim.outcome = claim.outcome or claim.forced_outcome or outcome
        if isinstance(claim.outcome, Done):
            claim.progress = None
        else:
            self._release_rest_of_group(claim)

    def enforce_time_limits(self, now: float) -> None:
        for claim in list(self.running):
            if not claim.outcome and now >= claim.confirmed_at + self._options.hide:
                self._lose(claim)
            elif not claim.forced_outcome and now >= claim.times_out_at:
                reason = f'timed out after {self._options.job_timeout:g} s'
                log.warning('attempt %d of %r %s', claim.job.attempt, claim.job.id, reason)
                claim.cancel(Retry(error=reason))
            elif claim.forced_outcome and now >= claim.times_out_at + CANCEL_TIME:
                log.warning('the handler of %r ignores its cancellation, and is left running', claim.job.id)
                self.on_handler_returned(claim, claim.forced_outcome)

    def free_slots_of_deleted(self, now: float, room: int) -> int:
        """At most `room` more handlers may linger. Returns the room that is left."""
        for claim in [each for each in self.running if now >= each.gives_up_slot_at]:
            if room > 0:
                log.warning('%r was deleted, but its handler is left running; its slot is used again', claim.job.id)
                self.running.remove(claim)
                self.lingering.add(claim)
                room -= 1
            elif not claim.is_refused_to_linger:
                log.warning('%r was deleted, but its handler keeps its slot, because %d such handlers are left running '
                            'already; check `job.cancelled`', claim.job.id, self._options.concurrency)
                claim.is_refused_to_linger = True
        return room

    def drain(self, now: float, grace_ends: float) -> None:
        """Releases waiting jobs at once, and running jobs after the grace period."""
        for claim in self.unfinished():
            if now >= grace_ends and claim in self.running and not claim.forced_outcome:
                log.warning('the grace period has ended, so %r is cancelled and will run again; `grace` is %g s',
                            claim.job.id, self._options.grace)
                claim.cancel(RELEASE)
            if claim not in self.running or now >= grace_ends + CANCEL_TIME:
                self.finish(claim, RELEASE)

    def on_extended(self, claim: Claim, status: int, sent_at: float, sent_progress: object, now: float) -> None:
        is_gone = status in GONE_STATUSES
        if status < 300 or (is_gone and claim.outcome):  # its outcome may have overtaken the extension
            claim.confirmed_at = sent_at
            if claim.progress is sent_progress:
                claim.progress = None
        elif is_gone:
            self._lose(claim)
            if status == 404:  # a job that was lost otherwise can come back
                claim.gives_up_slot_at = now + CANCEL_TIME

    def on_reported(self, claim: Claim, result: Mapping[str, Any], now: float) -> None:
        status = result['status']
        if status < 300 or status == 404:  # 404 also follows a lost response
            self.held.remove(claim)
        elif result.get('problem', {}).get('type') == '/problems/no-dead-letter':
            is_done = isinstance(claim.outcome, RejectOrFinish)
            log.warning('%r is %s, because no dead-letter queue accepts it. To set one, call '
                        "configure(dead_letter={'queue': NAME, 'max_claims': 5})",
                        claim.job.id, 'acknowledged' if is_done else 'retried in an hour')
            claim.outcome = DONE if is_done else Retry(REJECT_RETRY_TIME, claim.outcome)
        elif status >= 429 and now < claim.confirmed_at + self._options.hide:
            claim.report_at = now + REPORT_RETRY_TIME
        else:
            self._lose(claim)

    def _lose(self, claim: Claim) -> None:
        log.warning('lost the claim on %r, which may run again unless it was deleted', claim.job.id)
        claim.cancel(RELEASE)
        claim.outcome = RELEASE
        self._release_rest_of_group(claim)
        self.held.remove(claim)

    def _release_rest_of_group(self, claim: Claim) -> None:
        if not claim.fifo_group or claim not in self.held:
            return
        for later in self.held[self.held.index(claim):]:
            if later.fifo_group == claim.fifo_group and later not in self.running:
                later.outcome = later.outcome or RELEASE
