"""Shows viewers how their jobs change.

All viewers of one id share one waiter, which joins the rounds of results.py once a second. That takes one request per
hundred jobs, however many viewers they have and however often they report. Long polls would save nothing: a job can
report progress every second, and each report would end a poll and cost a request of its own.

Nothing is queued for a viewer. It reads the waiter's latest status when it is ready, so a slow one skips values.
"""
from __future__ import annotations

import asyncio
import contextlib
import copy
import math
import threading
import time
from collections.abc import AsyncGenerator, Callable, Generator, Iterator

from . import values
from .clock import real_time
from .errors import ResultTimeoutError, copy_of
from .greenlets import locks_block_greenlets
from .results import ROUND_INTERVAL, SLOW_INTERVAL, Results, Waiter, next_multiple
from .status import JobStatus
from .transport import MIN_ATTEMPT_TIME

FIRST_LOOK_INTERVAL = 0.125  # the new jobs of this time share a request


def _differs(status: JobStatus, earlier: JobStatus | None) -> bool:
    return earlier is None or vars(status) != vars(earlier)


async def _wait(event: asyncio.Event, timeout: float | None) -> None:
    """Before Python 3.12, `asyncio.wait_for` loses a cancellation that coincides with the event."""
    timer = None if timeout is None else asyncio.get_running_loop().call_later(timeout, event.set)
    try:
        await event.wait()
    finally:
        if timer:
            timer.cancel()


class WatchedJob(Waiter):
    wants_poll = False

    def __init__(self, id: str) -> None:
        super().__init__(id, None)
        self.check_at = next_multiple(self.called_at, FIRST_LOOK_INTERVAL)
        self.viewers: set[Callable[[], None]] = set()  # each function wakes one
        self.finished.add_done_callback(lambda _: self._wake_viewers())

    def on_status(self, status: JobStatus) -> None:
        has_changed = _differs(status, self.status)
        super().on_status(status)
        self.check_at = next_multiple(real_time(), SLOW_INTERVAL)
        if has_changed:
            self._wake_viewers()

    def _wake_viewers(self) -> None:
        for wake in self.viewers.copy():
            wake()


class Viewer:
    """One call of `watch`."""

    def __init__(self, id: values.Name, timeout: values.Duration | None) -> None:
        values.path_segment(id, 'id')  # so that the call fails, and not the first iteration
        self.id = values.text(id, 'id')
        self._timeout = math.inf if timeout is None else max(values.seconds(timeout, 'timeout'), 0)
        self._called_at = real_time()
        self._seen: JobStatus | None = None

    def has_seen_ending(self) -> bool:
        return self._seen is not None and self._seen.ended is not None

    def take_change(self, job: WatchedJob) -> JobStatus | None:
        """Returns a copy, which the application may change. Raises the error that ends the watch."""
        if job.error:
            raise copy_of(job.error)
        status = job.status
        is_overdue = self.patience() == 0
        if status and _differs(status, self._seen) and (status.ended or not self._seen or not is_overdue):
            self._seen = status
            return copy.deepcopy(status)
        if is_overdue:
            raise ResultTimeoutError(job.timeout_text(self._timeout), status)
        return None

    def patience(self) -> float | None:
        """How much longer it waits. However short the timeout, the first lookup gets its time."""
        timeout = self._timeout if self._seen else max(self._timeout, FIRST_LOOK_INTERVAL + MIN_ATTEMPT_TIME)
        return max(self._called_at + timeout - real_time(), 0) if timeout < threading.TIMEOUT_MAX else None


class Watches:
    def __init__(self, results: Results) -> None:
        self._results = results
        self._lock = threading.RLock()  # the garbage collector can close a generator at any point
        self._jobs: dict[str, WatchedJob] = {}

    def follow(self, viewer: Viewer) -> Generator[JobStatus, None, None]:
        woken = threading.Event()
        with self._viewing(viewer.id, woken.set) as job:
            while not viewer.has_seen_ending():
                woken.clear()
                if status := viewer.take_change(job):
                    yield status
                elif locks_block_greenlets():
                    time.sleep(ROUND_INTERVAL)
                else:
                    woken.wait(viewer.patience())

    async def follow_async(self, viewer: Viewer) -> AsyncGenerator[JobStatus, None]:
        loop, woken = asyncio.get_running_loop(), asyncio.Event()

        def wake() -> None:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(woken.set)

        with self._viewing(viewer.id, wake) as job:
            while not viewer.has_seen_ending():
                woken.clear()
                if status := viewer.take_change(job):
                    yield status
                else:
                    await _wait(woken, viewer.patience())

    @contextlib.contextmanager
    def _viewing(self, id: str, wake: Callable[[], None]) -> Iterator[WatchedJob]:
        with self._lock:
            job = self._jobs.get(id)
            is_new = job is None or job.is_finished  # the id may have been sent again
            if job is None or is_new:
                job = self._jobs[id] = WatchedJob(id)
            job.viewers.add(wake)
        try:
            if is_new:
                self._results.park(job)
            yield job
        finally:
            with self._lock:
                job.viewers.discard(wake)
                if not job.viewers:
                    job.close()
                    if self._jobs.get(id) is job:
                        del self._jobs[id]
