"""The requests of a worker to one queue.

At any time, at most one request claims jobs, one reports outcomes and one extends claims. The first two are the same
request unless a long poll is open, so a busy worker needs one round trip per batch of jobs.
"""
from __future__ import annotations

import dataclasses
import logging
import math
from collections.abc import Sequence

from ..claim_protocol import (GONE_STATUSES, POLL_CLOSE_TIME, POLL_INTERVAL, POLL_OPEN_TIME, RELEASE, ErrorPolicy,
                              Timing, claim_request, claimed_messages, extend_request, settle_request)
from ..clock import RunningClock
from ..connections import Interrupter, Request, Response
from ..errors import BurrowError
from ..messages import Job
from ..reports import Reports
from ..split import Split
from ..transport import Transport, back_off
from ..values import MAX_BATCH_ENTRIES, new_idempotency_key
from .claims import Claim, Claims
from .options import Options
from .rate import RateWatch
from .threads import ThreadPool

RESERVATION_TIME = 1  # a slower claim no longer keeps its slots from other queues
FINAL_TIME = 5  # for the last outcomes to be confirmed
MAX_HELD = 2 * MAX_BATCH_ENTRIES

log = logging.getLogger('burrow')


@dataclasses.dataclass(eq=False)
class Exchange:
    """A request and its retries. A claim is retried unchanged, so it gets the same jobs after a lost response."""

    request: Request
    claims: list[Claim]  # one for each entry of the request
    created_at: float
    limit: int = 0  # how many jobs it may claim
    wait: int = 0  # above 0 for a long poll
    reports_all: bool = False  # no other job was held, which could have blocked its group
    progress: Sequence[object] = ()  # of an extension: what each entry reports
    failures: int = 0
    retry_at: float = 0
    sent_at: float = 0
    in_flight: Interrupter | None = None

    def is_due(self, now: float) -> bool:
        return not self.in_flight and now >= self.retry_at


class Consumer:
    def __init__(self, transport: Transport, options: Options, pool: ThreadPool, clock: RunningClock) -> None:
        self.claims = Claims(options)
        self.rate = RateWatch(transport, pool)
        self.has_backlog = True  # the last claim found jobs
        self.claim_ended_at = -math.inf
        self.found_empty_at = -math.inf
        self.error: BurrowError | None = None
        self._transport = transport
        self._options = options
        self._pool = pool
        self._clock = clock
        self._claiming: Exchange | None = None
        self._reporting: Exchange | None = None
        self._extending: Exchange | None = None
        self._next_claim_at = 0.0
        self._next_report_at = 0.0
        self._is_stopping = False
        self._grace_ends = math.inf
        self._give_up_at = math.inf
        self._expects_progress = False
        self._has_reached_node = False
        self._has_succeeded = False
        self._error_policy = ErrorPolicy(options.hide)
        self._last_warning = ''

    def can_claim(self, now: float) -> bool:
        is_occupied = self._claiming or self._reporting or len(self.claims.held) > MAX_HELD
        return not is_occupied and not self._is_stopping and now >= self._next_claim_at

    def reserved_slots(self, now: float) -> int:
        exchange = self._claiming
        return exchange.limit if exchange and self.has_backlog and now < exchange.created_at + RESERVATION_TIME else 0

    def has_stopped(self, now: float) -> bool:
        if not self._is_stopping or self.claims.unfinished():
            return False
        return now >= self._give_up_at or not (self.claims.held or self._claiming)

    def claim(self, now: float, limit: int, wait: int) -> None:
        """Prepares a claim. If there are outcomes, it carries them and does not wait."""
        exchange = self._claiming = self._settlement(self.claims.reportable(now), now)
        exchange.limit = limit = min(limit, MAX_BATCH_ENTRIES)
        # The first response shows that the key is valid, so it should come at once.
        exchange.wait = wait if self._has_succeeded and not exchange.claims else 0
        exchange.reports_all = len(exchange.claims) == len(self.claims.held)
        exchange.request = claim_request(exchange.request, self._options.hide, limit, exchange.wait,
                                         new_idempotency_key(), self._options.worker_name)
        if exchange.claims:
            self._reporting = exchange

    def send_requests(self, now: float) -> None:
        if now >= self._give_up_at:
            return
        if not self._reporting and now >= self._next_report_at and (claims := self.claims.reportable(now)):
            self._reporting = self._settlement(claims, now)
        if not self._extending or self._extending.is_due(now):
            self._extending = self._extension(now)
        for exchange in self._exchanges():
            if exchange.is_due(now):
                self._send(exchange, now)

    def drain(self, now: float, grace: float) -> None:
        """Advances the shutdown. Call it until `has_stopped`."""
        if not self._is_stopping:
            self._is_stopping = True
            for exchange in self._exchanges():
                exchange.retry_at = now  # a failed claim may have taken jobs, which must be released
        poll = self._claiming
        if poll and poll.wait:
            self._next_report_at = now + POLL_CLOSE_TIME
            if poll.in_flight and now >= poll.sent_at + POLL_OPEN_TIME:
                poll.in_flight.interrupt()
        self._grace_ends = min(self._grace_ends, now + grace)
        self.claims.drain(now, self._grace_ends)
        if not self.claims.unfinished():
            self._give_up_at = min(self._give_up_at, now + FINAL_TIME)

    def close(self) -> None:
        for claim in self.claims.running:
            claim.cancel(RELEASE)
        for exchange in self._exchanges():
            if exchange.in_flight:
                exchange.in_flight.interrupt()

    def _exchanges(self) -> list[Exchange]:
        return [exchange for exchange in (self._claiming, self._reporting, self._extending) if exchange]

    def _settlement(self, claims: list[Claim], now: float) -> Exchange:
        entries = [claim.outcome_entry(claim.outcome) for claim in claims if claim.outcome]
        return Exchange(settle_request(entries), claims, now)

    def _extension(self, now: float) -> Exchange | None:
        """Each retry is a new request, so that it covers the jobs that were claimed in the meantime."""
        if self._expects_progress:
            self.claims.collect_progress()
        claims = self.claims.extendable(now)
        if not claims:
            return None
        entries = [claim.extension_entry(now) for claim in claims]
        return Exchange(extend_request(entries, self._options.hide), claims, now,
                        progress=[claim.progress for claim in claims],
                        failures=self._extending.failures if self._extending else 0)

    def _send(self, exchange: Exchange, now: float) -> None:
        interrupter = exchange.in_flight = Interrupter()
        exchange.sent_at = now
        timeout = exchange.wait + min(max(self._options.hide / 3, 1), 30)  # leaves time to try another node

        def attempt() -> Response | BurrowError:
            try:
                return self._transport.attempt(exchange.request, timeout, interrupter)
            except BurrowError as error:
                return error

        self._pool.submit(attempt, lambda result: self._on_result(exchange, result, self._clock.now()))

    def _end(self, exchange: Exchange) -> None:
        if exchange is self._claiming:
            self._claiming = None
        if exchange is self._reporting:
            self._reporting = None
        if exchange is self._extending:
            self._extending = None

    def _on_result(self, exchange: Exchange, result: Response | BurrowError, now: float) -> None:
        exchange.in_flight = None
        try:
            if isinstance(result, BurrowError):
                raise result
            self._has_reached_node = self._has_succeeded = True
            self._error_policy.on_success()
            if exchange is self._extending:
                self._on_extended(exchange, result, now)
            if exchange is self._reporting:
                self._on_reported(exchange, result, now)
            if exchange is self._claiming:
                self._on_claimed(exchange, result, now)
            self._end(exchange)
        except BurrowError as error:
            self._error_policy.on_error(error, now)
            if exchange is self._reporting and error.status == 413 and self.claims.shrink_report(exchange.claims):
                self._end(exchange)
            elif exchange is self._claiming:
                self._on_claim_failed(exchange, error, now)
            else:
                self._retry_or_give_up(exchange, error, now)

    def _on_extended(self, exchange: Exchange, response: Response, now: float) -> None:
        results = response.document['results']
        for claim, result, progress in zip(exchange.claims, results, exchange.progress):
            self.claims.on_extended(claim, result['status'], exchange.sent_at, progress, now)
        for result in results:
            if result['status'] >= 300 and result['status'] not in GONE_STATUSES:
                raise response.error_of(result)

    def _on_reported(self, exchange: Exchange, response: Response, now: float) -> None:
        self._reporting = None  # even if the claim in the same request has failed
        for claim, result in zip(exchange.claims, response.document['results']):
            self.claims.on_reported(claim, result, now)

    def _on_claimed(self, exchange: Exchange, response: Response, now: float) -> None:
        messages = claimed_messages(response)
        self._last_warning = ''
        is_fifo = response.headers['Burrow-Groups'] == 'fifo'
        max_claims = int(response.headers['Burrow-Max-Claims'] or 0)
        keeps_reports = 'Burrow-Keep-Finished' in response.headers
        self._expects_progress |= keeps_reports
        timing = Timing.of(response)
        for message in messages:
            job = Job(message, is_fifo, exchange.created_at, max_claims=max_claims, queue=self._transport.queue_name,
                      reports=Reports(message['id']) if keeps_reports else None, split=Split(message['receipt']))
            self.claims.held.append(Claim(job, message['receipt'], now, message.get('expired_claims', 0), timing))
        self.has_backlog = bool(messages)
        self.claim_ended_at = now
        self.rate.on_jobs_claimed(len(messages))
        if not messages and exchange.reports_all:
            self.found_empty_at = exchange.created_at
        if not messages and exchange.wait:
            self._next_claim_at = exchange.sent_at + POLL_INTERVAL
            self.rate.on_empty_poll()

    def _is_fatal(self, error: BurrowError, now: float) -> bool:
        may_get_new_key = self._has_succeeded and self._transport.credentials.is_replaceable
        return self._error_policy.is_fatal(error, now, may_get_new_key)

    def _on_claim_failed(self, exchange: Exchange, error: BurrowError, now: float) -> None:
        self.has_backlog = False
        self.rate.reset()
        if self._is_fatal(error, now):  # running jobs may still be able to finish
            self._warn(f'{error}; stopping')
            self.error = self.error or error
            self._end(exchange)
        elif self._is_stopping and exchange is not self._reporting:
            self._end(exchange)
        elif error.type == '/problems/queue-paused' and self._options.exit_when_empty and not self.claims.held:
            self._warn(f'{error}; treating the queue as empty')
            self.found_empty_at = now
            self._next_claim_at = now + 1
            self._end(exchange)
        elif error.type == '/problems/rate-limited' and exchange.claims and not exchange.failures:
            self._next_claim_at = now + 1  # a retry would repeat the outcomes, which uses the allowance of heartbeats
            self._end(exchange)
        elif error.type == '/problems/dedupe-full' and 'Idempotency-Key' in exchange.request.headers:
            del exchange.request.headers['Idempotency-Key']
        else:
            self._retry_or_give_up(exchange, error, now)

    def _retry_or_give_up(self, exchange: Exchange, error: BurrowError, now: float) -> None:
        if error.type and error.status not in (404, 405):  # not from a proxy or a redirect
            self._has_reached_node = True
        is_unreachable = not self._has_reached_node and exchange.failures + 1 >= len(self._transport.endpoints)
        is_untrusted = error.status == 0 and not error.retryable
        if self._is_fatal(error, now) or (is_unreachable and (is_untrusted or self._options.exit_when_empty)):
            self.error = self.error or error
            self._grace_ends = self._give_up_at = now
            return
        self._warn(f'{error}; retrying')
        exchange.retry_at = now + min(max(back_off(exchange.failures), error.retry_after), self._options.hide / 6)
        exchange.failures += 1

    def _warn(self, text: str) -> None:
        if text != self._last_warning:
            log.warning('%s: %s', self._transport.queue_name, text)
        self._last_warning = text
