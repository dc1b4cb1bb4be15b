"""The queues of one Celery application, and how long requests to them are retried."""
from __future__ import annotations

import contextlib
import functools
from collections.abc import Iterator, Mapping

from celery.exceptions import ImproperlyConfigured
from kombu.exceptions import OperationalError

from ..errors import BurrowError
from ..frameworks.account import STORAGE_SETTINGS, TASK_SETTINGS, WORKER_DEADLINE, Account, AccountQueue
from . import context
from .options import DEAD_QUEUE, TERMS, Options

RESULTS_QUEUE = 'celery.results'
MAX_CLAIMS = 1000  # the most that a rule allows, so that it hardly limits requeued tasks
BRIEF_DEADLINE = 3  # enough to try three nodes
FIFO_SETTINGS = {'priorities': 1, 'groups': 'fifo'}
DEAD_SETTINGS = TASK_SETTINGS | {'default_ttl': 0}
CHORD_SETTINGS = STORAGE_SETTINGS | {'overflow': 'reject'}  # an expired chord deserves a warning
BUILT_IN_EXCHANGES = {'celery.pidbox': 'control', 'reply.celery.pidbox': 'replies', 'celeryev': 'events'}


class ConnectionLost(OperationalError):  # type: ignore[misc]
    """The only error after which Celery connects again. A send never raises it, because kombu would repeat the send."""


def explained(error: BurrowError, if_retryable: type[Exception] = OperationalError) -> Exception:
    kind: type[Exception] = if_retryable if error.retryable and not context.is_publishing.get() else OperationalError
    return kind(f'Burrow: {error}')


def is_outage(error: Exception) -> bool:
    """False for the stored error of a task, even if that is an `OperationalError`."""
    return isinstance(error.__cause__, BurrowError) and error.__cause__.retryable


@contextlib.contextmanager
def celery_errors(if_retryable: type[Exception] = OperationalError) -> Iterator[None]:
    try:
        yield
    except BurrowError as error:
        raise explained(error, if_retryable) from error


class Service:
    """A worker's requests are `patient`: they are retried for longer than a sender's."""

    def __init__(self, options: Options) -> None:
        self.options = options
        self.account = Account(options.urls, options.key, options.key_file, options.ca_file, options.proxy, TERMS)

    def tasks(self, name: str, patient: bool = False) -> AccountQueue:
        """The views find failed tasks through the rule of their queue, so `keep_failed` sets one."""
        dead = self.options.keep_failed
        target = self.options.prefix + (dead or DEAD_QUEUE)
        rule: dict[str, object] = {'dead_letter': {'queue': target, 'max_claims': MAX_CLAIMS if dead else 10}}
        order = FIFO_SETTINGS if name.endswith('.fifo') else {}
        if not dead:
            return self._queue(name, TASK_SETTINGS | order, patient, rule | order)
        if name == dead:
            return self._queue(name, DEAD_SETTINGS, patient)
        return self._queue(name, TASK_SETTINGS | rule | order, patient, rule | order, self.tasks(dead, patient))

    def failed_tasks(self) -> AccountQueue:
        return self._queue(self.options.keep_failed or DEAD_QUEUE, DEAD_SETTINGS, patient=True)

    def count_tasks_briefly(self, name: str) -> int:
        """For a caller that continues without the number, and must not wait out an outage."""
        # Queues are cached by their deadline, so this one must differ from the deadline of sends.
        deadline = min(self.options.deadline / 2, BRIEF_DEADLINE)
        return self.account.queue(self.options.prefix + name, {}, deadline).visible_count()

    def broadcasts(self, exchange: str, patient: bool = False) -> AccountQueue:
        name = BUILT_IN_EXCHANGES.get(exchange, f'broadcast.{exchange}')
        return self._queue(f'celery.{name}', STORAGE_SETTINGS, patient)

    def results(self, patient: bool = False) -> AccountQueue:
        return self._queue(RESULTS_QUEUE, STORAGE_SETTINGS, patient)

    def results_without_retries(self) -> AccountQueue:
        return self.account.queue(self.options.prefix + RESULTS_QUEUE, STORAGE_SETTINGS, 0)

    def revocations(self, patient: bool = False) -> AccountQueue:
        return self._queue('celery.revoked', STORAGE_SETTINGS, patient)

    def chords(self, patient: bool = False) -> AccountQueue:
        return self._queue('celery.chords', CHORD_SETTINGS, patient)

    def _queue(self, name: str, settings: Mapping[str, object], patient: bool,
               advised: Mapping[str, object] | None = None, dead_letters: AccountQueue | None = None) -> AccountQueue:
        options = self.options
        deadline = max(options.deadline, options.hide, WORKER_DEADLINE) if patient else options.deadline
        return self.account.queue(options.prefix + name, settings, deadline, advised, dead_letters)


@functools.cache
def service_for(options: Options) -> Service:
    """Celery creates many connections and backends, which all share one service."""
    try:
        return Service(options)
    except ValueError as error:
        raise ImproperlyConfigured(f'Burrow: {error}') from None
