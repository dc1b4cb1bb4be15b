"""A thread that reads one queue. It outlasts any outage. If it has to end, Celery's thread gets the error."""
from __future__ import annotations

import abc
import logging
import threading
import time
from collections.abc import Callable
from typing import TypeVar

from ..claim_protocol import ErrorPolicy
from ..connections import Interrupter
from ..errors import BurrowError
from ..frameworks.account import AccountQueue
from ..transport import back_off
from .inbox import Inbox
from .service import Service, explained

RESPONSE_TIME = 10  # after which the next node is tried
MAX_PAUSE = 2

Result = TypeVar('Result')

log = logging.getLogger('burrow')


class Stopped(Exception):
    pass


class Reader(abc.ABC):
    def __init__(self, service: Service, queue: AccountQueue, inbox: Inbox) -> None:
        self._service = service
        self._queue = queue
        self._inbox = inbox
        self._stopping = threading.Event()
        self._ended = threading.Event()  # with eventlet and Python 3.13, `Thread.join` raises an error at its timeout
        self._interrupter = Interrupter()
        self._thread = threading.Thread(target=self._run, name='burrow-reader', daemon=True)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        self._interrupter.interrupt()

    @abc.abstractmethod
    def _read(self) -> None:
        """Moves one batch of messages into the inbox."""

    def _run(self) -> None:
        try:
            while not self._stopping.is_set():
                self._read()
        except Stopped:
            pass
        except Exception as error:
            self._inbox.fail(explained(error) if isinstance(error, BurrowError) else error)
        finally:
            self._ended.set()

    def _retry(self, request: Callable[[], Result]) -> Result:
        failures = 0
        policy = ErrorPolicy(self._service.options.hide)
        reported: set[str] = set()
        while not self._stopping.is_set():
            try:
                return request()
            except BurrowError as error:
                if self._stopping.is_set():
                    break
                now = time.monotonic()
                policy.on_error(error, now)
                if policy.is_fatal(error, now, self._service.account.credentials.is_replaceable):
                    raise
                if str(error) not in reported:
                    reported.add(str(error))
                    log.warning('%s: %s; retrying', self._queue.name, error)
                self._stopping.wait(max(min(back_off(failures), MAX_PAUSE), error.retry_after))
                failures += 1
        raise Stopped
