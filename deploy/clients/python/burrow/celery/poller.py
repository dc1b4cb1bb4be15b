"""Waits for results. One thread looks up a hundred per request, so that waiters do not use up the tenant's rate."""
from __future__ import annotations

import contextlib
import logging
import queue
import threading
from collections.abc import Iterable, Iterator, Mapping

from ..clock import real_time
from ..errors import BurrowError
from ..forks import PerProcess
from ..frameworks.account import AccountQueue
from ..status import JobStatus
from ..values import MAX_BATCH_ENTRIES

MIN_PAUSE = 0.005
MAX_PAUSE = 2
PAUSE_PER_REQUEST = 0.05  # for a waiter whose results need more than one

log = logging.getLogger('burrow')


class Watch:
    """The results that one call waits for. The pause between its lookups is a fifth of the time that it has waited."""

    def __init__(self, names: Iterable[str], reports_progress: bool = False, min_pause: float = MIN_PAUSE) -> None:
        self.unfinished: dict[str, object] = dict.fromkeys(names)  # with the time of the last version
        self.has_looked = False
        self.pause = self._min_pause = min_pause
        self._started_at = real_time()
        self.due_at = self._started_at + self.pause
        self._reports_progress = reports_progress
        self._changes: queue.Queue[list[str] | Exception] = queue.Queue()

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
        self._changes.put(error)

    def update(self, statuses: Mapping[str, JobStatus | None]) -> None:
        changes = []
        for name, version in list(self.unfinished.items()):
            status = statuses.get(name)
            if status and status.state == 'visible':
                del self.unfinished[name]
                changes.append(name)
            elif status and self._reports_progress and status.created != version:
                self.unfinished[name] = status.created
                changes.append(name)
        if changes or not self.has_looked:
            self._changes.put(changes)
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
                now = real_time()
                delay = min((watch.due_at - now for watch in self._watches), default=None)
                if delay is not None and delay <= 0:
                    return [watch for watch in self._watches if watch.due_at - watch.pause / 2 <= now]
                self._changed.wait(delay)

    def _look_up(self, watches: list[Watch]) -> dict[str, JobStatus | None]:
        names = list({name for watch in watches for name in watch.unfinished})
        try:
            return dict(zip(names, self._results.statuses(names)))
        except Exception as error:
            if isinstance(error, BurrowError) and error.retryable:
                log.warning('%s: %s; retrying', self._results.name, error)
            else:
                for watch in watches:
                    watch.fail(error)
            return {}


_pollers: PerProcess[dict[AccountQueue, Poller]] = PerProcess(dict)


def poller_of(results: AccountQueue) -> Poller:
    return _pollers.get().setdefault(results, Poller(results))
