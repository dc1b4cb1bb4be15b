"""The worker's main loop, which shares the slots between its queues."""
from __future__ import annotations

import functools
import logging
import math
from collections.abc import Callable, Mapping
from typing import cast

from ..claim_protocol import RELEASE, SLOT_WAIT_TIME, poll_time
from ..clock import RunningClock
from ..errors import BurrowError, Outcome
from ..transport import Transport
from .claims import Claim
from .consumer import Consumer
from .handlers import Handler, LoopHandler, start_handlers
from .isolation import Isolation
from .options import Options
from .processes import Processes
from .signals import SignalWatch
from .threads import ThreadPool

TICK = 0.05  # the precision of all timers

log = logging.getLogger('burrow')


class Worker:
    def __init__(self, handlers: Mapping[Transport, Handler | LoopHandler], options: Options) -> None:
        self._options = options
        self._grace = options.grace
        self._pool = ThreadPool()
        self._clock = RunningClock()
        self._handlers = {Consumer(transport, options, self._pool, self._clock): handler
                          for transport, handler in handlers.items()}
        self._consumers = list(self._handlers)  # the one whose turn is next comes first
        self._isolation = Isolation([consumer.claims for consumer in self._consumers], options.hide)
        functions = cast('list[Handler]', list(handlers.values()))  # only threads use a LoopHandler
        self._processes = Processes(functions, options, self._pool) if options.processes else None
        self._is_stopping = False
        self._busy_at = -math.inf  # the last time at which a job was unfinished

    def run(self, signals: SignalWatch, should_stop: Callable[[], bool]) -> None:
        try:
            # Python 3.12 cannot start threads once the main thread has ended.
            self._pool.grow_to(self._options.concurrency + 4 * len(self._consumers))
            while True:
                if signals.is_signalled or should_stop():
                    self._is_stopping = True
                if signals.is_repeated:
                    self.end_grace_period()
                now = self._clock.now()
                self._advance(now)
                if all(consumer.has_stopped(now) for consumer in self._consumers):
                    break
                self._pool.run_callbacks(TICK)
                self._report_stall(self._clock.now() - now)
        finally:
            for consumer in self._consumers:
                consumer.close()
            self._pool.close()
            if self._processes:
                self._processes.close()
        signals.wait_for_other_workers()
        if self._processes and self._processes.error:
            raise self._processes.error
        for consumer in self._consumers:
            if consumer.error:
                raise consumer.error
        if self._holds_jobs():
            raise BurrowError(0, {'detail': 'no node confirmed the last outcomes'})

    def end_grace_period(self) -> None:
        """Makes a stopping worker cancel its jobs now. Any thread can call it."""
        self._grace = 0

    def _report_stall(self, seconds: float) -> None:
        """A claim can be lost after a stall of two thirds of `hide`, so the warning comes a little earlier."""
        if seconds >= self._options.hide / 2:
            log.warning('the interpreter lock was held for %.1f s, or the process was suspended. No claim was '
                        'extended, so jobs may run again. Pass processes=True, use `burrow work`, '
                        'or raise `hide` from %d to %d', seconds, self._options.hide, math.ceil(3 * seconds))

    def _advance(self, now: float) -> None:
        if self._processes:
            self._processes.advance(self._is_stopping)
            self._is_stopping |= self._processes.error is not None
        room = self._options.concurrency - sum(len(consumer.claims.lingering) for consumer in self._consumers)
        for consumer in self._consumers:
            consumer.claims.enforce_time_limits(now)
            room = consumer.claims.free_slots_of_deleted(now, room)
            if consumer.claims.unfinished():
                self._busy_at = now
        if any(consumer.error for consumer in self._consumers) or all(map(self._is_exhausted, self._consumers)):
            self._is_stopping = True
        if self._is_stopping:
            for consumer in self._consumers:
                consumer.drain(now, self._grace)
        else:
            for consumer in self._consumers:
                consumer.rate.advance(now)
            self._isolation.advance(now)
            self._start_jobs(now)
            if self._processes:
                self._processes.gather_outcomes()
            self._claim_jobs(now)
        for consumer in self._consumers:
            consumer.send_requests(now)

    def _start_jobs(self, now: float) -> None:
        free = self._options.concurrency - sum(len(consumer.claims.running) for consumer in self._consumers)
        if self._processes:
            free = min(free, self._processes.idle_slots())
        for consumer in self._consumers:
            starting = {}
            for claim in consumer.claims.startable(now):
                if free <= 0:
                    self._wait_for_slot(consumer, claim, now)
                elif self._isolation.may_start(claim, now):
                    free -= 1
                    consumer.claims.start(claim, now)
                    starting[claim.job] = functools.partial(self._on_handler_returned, consumer, claim)
            if starting and self._processes:
                self._processes.start_jobs(self._handlers[consumer], starting)
            elif starting:
                start_handlers(self._handlers[consumer], starting, self._pool)

    def _on_handler_returned(self, consumer: Consumer, claim: Claim, outcome: Outcome) -> None:
        claim.ran_for = self._clock.now() - claim.started_at
        consumer.claims.on_handler_returned(claim, outcome)
        self._isolation.on_job_ended(claim)
        for other in self._consumers:
            if other is not consumer:
                other.rate.on_other_job_ended(claim.ran_for)

    def _wait_for_slot(self, consumer: Consumer, claim: Claim, now: float) -> None:
        """A release would spend a queue's rate, so the job of such a queue waits longer."""
        consumer.rate.on_waiting(claim.received_at, now)
        if now >= claim.received_at + (self._options.hide if consumer.rate.is_limited else SLOT_WAIT_TIME):
            consumer.claims.finish(claim, RELEASE)

    def _claim_jobs(self, now: float) -> None:
        ready = [each for each in self._consumers if each.can_claim(now) and not self._is_exhausted(each)
                 and self._isolation.may_claim(each.claims, now)]
        if not ready:
            return
        slots = self._processes.ready_slots() if self._processes else self._options.concurrency
        free = slots - sum(consumer.claims.slots_needed() for consumer in self._consumers)
        if free <= 0:
            for consumer in ready:
                if not consumer.has_backlog:
                    consumer.rate.on_waiting(consumer.claim_ended_at, now)
            return
        if len(self._consumers) == 1:
            self._claim(ready[0], now, free, self._poll_time())
            return
        # An empty queue must not keep slots from the others, so it polls for one job without reserving a slot.
        for consumer in ready:
            if not consumer.has_backlog:
                self._claim(consumer, now, 1, self._poll_time())
        reserved = self._reserved_slots(now)
        self._share_slots(now, free - reserved, [consumer for consumer in ready if consumer.has_backlog])

    def _share_slots(self, now: float, free: int, consumers: list[Consumer]) -> None:
        """The queue with the fewest jobs goes first, so that slow jobs cannot take over all slots."""
        waiting = sorted(consumers, key=lambda consumer: consumer.claims.slots_needed())
        kept = self._slots_kept_for_rates()
        for index, consumer in enumerate(waiting):
            available = free if consumer.rate.needs_slot else free - kept
            if available <= 0:
                continue
            share = math.ceil(available / (len(waiting) - index))
            free -= share
            self._claim(consumer, now, share, 0)
            self._consumers.remove(consumer)
            self._consumers.append(consumer)

    def _claim(self, consumer: Consumer, now: float, slots: int, wait: int) -> None:
        consumer.claim(now, slots + self._isolation.begin_claim(consumer.claims), wait)

    def _slots_kept_for_rates(self) -> int:
        """One for each queue that needs it, until these queues have half of all slots."""
        used = [consumer.claims.slots_needed() for consumer in self._consumers if consumer.rate.needs_slot]
        return min(len(used), max(self._options.concurrency // 2 - sum(used), 0))

    def _reserved_slots(self, now: float) -> int:
        return sum(consumer.reserved_slots(now) for consumer in self._consumers)

    def _poll_time(self) -> int:
        if self._options.exit_when_empty:
            return 1 if self._holds_jobs() else 0
        return poll_time(self._options.hide)

    def _holds_jobs(self) -> bool:
        return any(consumer.claims.held for consumer in self._consumers)

    def _is_exhausted(self, consumer: Consumer) -> bool:
        """A job can send to any queue, so only a claim that began after the last job shows that a queue is empty."""
        return self._options.exit_when_empty and not consumer.claims.held and consumer.found_empty_at > self._busy_at
