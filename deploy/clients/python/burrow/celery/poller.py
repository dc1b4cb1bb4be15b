"""Waits for results. One thread looks up a hundred per request, so that waiters do not use up the tenant's rate.

While the process waits for only one result, its first two lookups read the record itself, which saves the read that
would follow. They also come earlier if recent results were ready in time.
"""
from __future__ import annotations

import contextlib
import logging
import queue
import threading
from collections.abc import Collection, Iterable, Iterator, Mapping

from ..clock import real_time
from ..errors import BurrowError, copy_of
from ..forks import PerProcess
from ..frameworks.account import AccountQueue
from ..frameworks.records import Record, Records
from ..status import JobStatus
from ..values import MAX_BATCH_ENTRIES

MIN_PAUSE = 0.005
MAX_PAUSE = 2
PAUSE_PER_REQUEST = 0.05  # for a waiter whose results need more than one
DIRECT_READS = 2
MIN_DIRECT_PAUSE = 0.0005
# The pause before a direct read settles where one in seven is too early, so these save more requests than they waste.
FACTOR_IF_READY, FACTOR_IF_EARLY = 0.97, 1.2

log = logging.getLogger('burrow')


class Watch:
    """The results that one call waits for. The pause between its lookups is a fifth of the time that it has waited."""

    def __init__(self, names: Iterable[str], reports_progress: bool = False, min_pause: float = MIN_PAUSE) -> None:
        self.unfinished: dict[str, object] = dict.fromkeys(names)  # with the time of the last version
        self.records: dict[str, Record] = {}  # the results that were read directly
        self.has_looked = False
        self.lookups = 0
        self.pause = self._min_pause = min_pause
        self._started_at = real_time()
        self.due_at = self._started_at + self.pause
        self._reports_progress = reports_progress
        self._changes: queue.Queue[list[str] | Exception] = queue.Queue()

    def allows_direct_read(self) -> bool:
        return (len(self.unfinished) == 1 and self.lookups < DIRECT_READS and self._min_pause == MIN_PAUSE
                and not self._reports_progress)

    def next_changes(self, timeout: float) -> list[str]:
        """The names of the results that should be read now."""
        try:
            changes = self._changes.get(timeout=max(timeout, 0))
        except queue.Empty:
            return []
        if isinstance(changes, Exception):
            raise changes
        self.has_looked = True
        return changes

    def fail(self, error: Exception) -> None:
        self._changes.put(copy_of(error))

    def update(self, statuses: Mapping[str, JobStatus | None]) -> None:
        changes = []
        for name, version in list(self.unfinished.items()):
            status = statuses.get(name)
            if name in self.records or (status and status.state == 'visible'):
                del self.unfinished[name]
                changes.append(name)
            elif status and self._reports_progress and status.created != version:
                self.unfinished[name] = status.created
                changes.append(name)
        if changes or not self.has_looked:
            self._changes.put(changes)
        self.lookups += 1
        now = real_time()
        self.pause = max(min((now - self._started_at) / 5, MAX_PAUSE), self._min_pause,
                         len(self.unfinished) // MAX_BATCH_ENTRIES * PAUSE_PER_REQUEST)
        self.due_at = now + self.pause


class Poller:
    def __init__(self, results: AccountQueue) -> None:
        self._results = results
        self._changed = threading.Condition()
        self._watches: set[Watch] = set()
        self._thread: threading.Thread | None = None
        self._direct_pause = MIN_PAUSE

    @contextlib.contextmanager
    def serving(self, watch: Watch) -> Iterator[Watch]:
        try:
            with self._changed:
                if not self._thread:
                    self._thread = threading.Thread(target=self._run, name='burrow-results', daemon=True)
                    self._thread.start()
                if watch.unfinished:
                    self._watches.add(watch)
                    self._changed.notify()
            yield watch
        finally:
            with self._changed:
                self._watches.discard(watch)

    def _run(self) -> None:
        while True:  # for the life of the process
            watches = self._wait_until_due()
            statuses = self._look_up(watches)
            for watch in watches:
                watch.update(statuses)

    def _wait_until_due(self) -> list[Watch]:
        """Those that are halfway through their pause come along, so that waiters fall into step."""
        with self._changed:
            while True:
                lead = MIN_PAUSE - self._direct_pause if _reads_directly(self._watches) else 0
                now = real_time() + lead
                delay = min((watch.due_at - now for watch in self._watches), default=None)
                if delay is not None and delay <= 0:
                    return [watch for watch in self._watches if watch.due_at - watch.pause / 2 <= now]
                self._changed.wait(delay)

    def _look_up(self, watches: list[Watch]) -> dict[str, JobStatus | None]:
        names = list({name for watch in watches for name in watch.unfinished})
        try:
            if _reads_directly(watches):
                self._read(watches[0], names[0])
                return {}
            return dict(zip(names, self._results.statuses(names)))
        except Exception as error:
            if isinstance(error, BurrowError) and error.retryable:
                log.warning('%s: %s; retrying', self._results.name, error)
            else:
                for watch in watches:
                    watch.fail(error)
            return {}

    def _read(self, watch: Watch, name: str) -> None:
        record = Records(self._results).read(name)
        if record and not record.is_hidden:
            watch.records[name] = record
        if watch.lookups == 0:
            pause = self._direct_pause * (FACTOR_IF_READY if watch.records else FACTOR_IF_EARLY)
            self._direct_pause = min(max(pause, MIN_DIRECT_PAUSE), MIN_PAUSE)


def _reads_directly(watches: Collection[Watch]) -> bool:
    return len(watches) == 1 and all(watch.allows_direct_read() for watch in watches)


_pollers: PerProcess[dict[AccountQueue, Poller]] = PerProcess(dict)


def poller_of(results: AccountQueue) -> Poller:
    return _pollers.get().setdefault(results, Poller(results))
