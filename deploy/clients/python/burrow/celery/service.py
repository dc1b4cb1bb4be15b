"""The queues of one Celery application, and how long requests to them are retried."""
from __future__ import annotations

import contextlib
import functools
from collections.abc import Iterator, Mapping

from celery.exceptions import ImproperlyConfigured
from kombu.exceptions import OperationalError

from ..errors import BurrowError
from ..frameworks.account import STORAGE_SETTINGS, TASK_SETTINGS, WORKER_DEADLINE, Account, AccountQueue
from .options import URL_FORM, Options

CHORD_SETTINGS = STORAGE_SETTINGS | {'overflow': 'reject'}  # an expired chord deserves a warning
BUILT_IN_EXCHANGES = {'celery.pidbox': 'control', 'reply.celery.pidbox': 'replies', 'celeryev': 'events'}
ADVICE = {
    0: 'Check the URL, and that a node is running. A private CA needs the transport option `ca_file`',
    401: f'Pass a valid key, as in {URL_FORM}, or in the transport option `key_file`',
    403: 'Use a key of this account with the role `worker`, whose patterns cover the task queues and celery*',
    404: f'Check the URL, which must be {URL_FORM}',
    413: "Pass a reference to large data instead, or raise the queue's `max_body` and the limit of any proxy",
}


class ConnectionLost(OperationalError):  # type: ignore[misc]
    """The only error after which Celery connects again. A send never raises it, because kombu would repeat the send."""


def explained(error: BurrowError, if_retryable: type[Exception] = OperationalError) -> Exception:
    advice = f'. {ADVICE[error.status]}' if error.status in ADVICE else ''
    kind: type[Exception] = if_retryable if error.retryable else OperationalError
    return kind(f'Burrow: {error}{advice}')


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
        self.account = Account(options.urls, options.key, options.key_file, options.ca_file)

    def tasks(self, name: str, patient: bool = False) -> AccountQueue:
        return self._queue(name, TASK_SETTINGS, patient)

    def broadcasts(self, exchange: str, patient: bool = False) -> AccountQueue:
        name = BUILT_IN_EXCHANGES.get(exchange, f'broadcast.{exchange}')
        return self._queue(f'celery.{name}', STORAGE_SETTINGS, patient)

    def results(self, patient: bool = False) -> AccountQueue:
        return self._queue('celery.results', STORAGE_SETTINGS, patient)

    def revocations(self, patient: bool = False) -> AccountQueue:
        return self._queue('celery.revoked', STORAGE_SETTINGS, patient)

    def chords(self, patient: bool = False) -> AccountQueue:
        return self._queue('celery.chords', CHORD_SETTINGS, patient)

    def _queue(self, name: str, settings: Mapping[str, object], patient: bool) -> AccountQueue:
        options = self.options
        deadline = max(options.deadline, options.hide, WORKER_DEADLINE) if patient else options.deadline
        return self.account.queue(options.prefix + name, settings, deadline)


@functools.cache
def service_for(options: Options) -> Service:
    """Celery creates many connections and backends, which all share one service."""
    try:
        return Service(options)
    except ValueError as error:
        raise ImproperlyConfigured(f'Burrow: {error}') from None
