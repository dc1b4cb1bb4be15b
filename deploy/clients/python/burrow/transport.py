"""Requests to a queue: which node gets them, with which key, and how they are retried."""
from __future__ import annotations

import collections
import contextvars
import copy
import dataclasses
import logging
import random
import re
import ssl
import threading
import time
from collections.abc import Callable, Sequence

from .connections import Endpoint, Interrupter, Request, Response
from .credentials import Credentials
from .errors import BurrowError
from .forks import PerProcess
from .greenlets import locks_block_greenlets
from .proxy import Proxy

MAX_CONNECTIONS = 128
MIN_ATTEMPT_TIME = 1  # even with a deadline of 0
MAX_ATTEMPT_TIME = 15
MAX_RETRY_AFTER = 60
MAX_WARNINGS = 1000

# `AsyncQueue` sets this event when the calling task is cancelled. No further attempt starts then.
call_cancelled = contextvars.ContextVar('call_cancelled', default=threading.Event())

log = logging.getLogger('burrow')
_logged_warnings: set[tuple[str, str]] = set()  # with the queue's name


def back_off(failures: int) -> float:
    """The seconds to wait after a failure that follows `failures` others."""
    return min(0.1 * 2.0 ** min(failures, 7), 10) * random.uniform(0.5, 1)


class ConnectionLimit:
    """Limits the connections of the application's calls. A worker's own requests do not count, and never wait.

    Calls are served in order. Otherwise a thread that calls in a loop would take its connection back every time.
    """

    def __init__(self) -> None:
        self._lock = threading.RLock()  # a signal handler may send too
        self._users: set[object] = set()
        self._waiting: collections.OrderedDict[object, threading.Condition] = collections.OrderedDict()

    def acquire(self, user: object, timeout: float) -> bool:
        with self._lock:
            if len(self._users) < MAX_CONNECTIONS or locks_block_greenlets():
                self._users.add(user)
                return True
            admitted = self._waiting[user] = threading.Condition(self._lock)
            return admitted.wait_for(lambda: user in self._users, min(timeout, threading.TIMEOUT_MAX))

    def release(self, user: object) -> None:
        """Must also be called after `acquire` has failed or was interrupted."""
        with self._lock:
            self._waiting.pop(user, None)
            self._users.discard(user)
            if self._waiting and len(self._users) < MAX_CONNECTIONS:
                successor, admitted = self._waiting.popitem(last=False)
                self._users.add(successor)
                admitted.notify()


@dataclasses.dataclass
class CurrentNode:
    index: int = 0


class Transport:
    """Uses one node until it fails, and then the next."""

    def __init__(self, urls: str | Sequence[str], credentials: Credentials, deadline: float, ca_file: str | None,
                 context: ssl.SSLContext | None, proxy: Proxy | None) -> None:
        urls = re.split(r',\s*(?=https?://)', urls) if isinstance(urls, str) else list(urls)
        if not urls:
            raise ValueError('a queue needs at least one URL')
        if context is None and any('https://' in url.lower() for url in urls):
            context = ssl.create_default_context(cafile=ca_file)
        self.endpoints = [Endpoint(url, context, proxy) for url in urls]
        self.queue_name = self.endpoints[0].queue_name
        self._current = CurrentNode()
        self.credentials = credentials
        self.deadline = max(deadline, 0)
        self.connection_limit = PerProcess(ConnectionLimit)

    def sibling(self, queue: str | None, deadline: float) -> Transport:
        """Another queue of the account, or with None the account itself. It shares connections and the current node."""
        sibling = copy.copy(self)
        sibling.endpoints = [endpoint.sibling(queue) for endpoint in self.endpoints]
        sibling.queue_name = sibling.endpoints[0].queue_name
        sibling.deadline = deadline
        return sibling

    def call(self, request: Request, check: Callable[[Response], None] | None = None,
             never_retry: Sequence[str] = (), on_retry: Callable[[], None] | None = None) -> Response:
        """Retries `request` until the deadline, except after the problem types in `never_retry`.

        `check` can raise a `BurrowError` to make a response a failure. `on_retry` is called before each back-off.
        """
        attempts = Attempts(self)
        cancelled = call_cancelled.get()
        while True:  # until the deadline
            try:
                response = attempts.send(request, cancelled.is_set)
                if check:
                    check(response)
                return response
            except BurrowError as error:
                if error.type in never_retry or not attempts.wait_for_retry(error, on_retry):
                    raise

    def attempt(self, request: Request, timeout: float, interrupter: Interrupter) -> Response:
        """Sends `request` to the current node, and raises a `BurrowError` unless it succeeds."""
        index = self._current.index
        try:
            token = self.credentials.token()
            response = self.endpoints[index].send(request, token, timeout, interrupter)
            if response.status == 401 and (new_token := self.credentials.token(reread=True)) != token:
                response = self.endpoints[index].send(request, new_token, timeout, interrupter)
            self._log_warnings(request, response)
            _raise_unless_successful(request, response)
            return response
        except BurrowError as error:
            if _leaves_node(request, error) and index == self._current.index and not interrupter.is_interrupted:
                self._current.index = (index + 1) % len(self.endpoints)
            raise

    def close(self) -> None:
        for endpoint in self.endpoints:
            endpoint.close()

    def _log_warnings(self, request: Request, response: Response) -> None:
        for warning in response.headers.get_all('Burrow-Warning', []):
            code, _, sentence = warning.partition(' ')
            if code == request.expected_warning:
                continue
            if (self.queue_name, warning) not in _logged_warnings and len(_logged_warnings) < MAX_WARNINGS:
                _logged_warnings.add((self.queue_name, warning))
                log.warning('%s: %s (%s)', self.queue_name, sentence, code)


class Attempts:
    """The attempts of one request. The time that it waits for other requests counts towards its deadline."""

    def __init__(self, transport: Transport, waited: float = 0) -> None:
        self._transport = transport
        self._end = time.monotonic() + transport.deadline - waited
        self._is_overdue = waited > transport.deadline + MIN_ATTEMPT_TIME
        self._failures = 0

    def send(self, request: Request, is_cancelled: Callable[[], bool]) -> Response:
        limit = self._transport.connection_limit.get()
        patience = self._end + MIN_ATTEMPT_TIME - time.monotonic()
        try:
            if self._is_overdue or not limit.acquire(self, patience):
                raise BurrowError(0, {'detail': 'the deadline passed while the call waited for earlier requests to '
                                                + self._transport.queue_name})
            if is_cancelled():
                raise BurrowError(0, {'detail': 'the call was cancelled', 'retryable': False})
            return self._transport.attempt(request, self._timeout(), Interrupter())
        finally:
            limit.release(self)

    def wait_for_retry(self, error: BurrowError, on_retry: Callable[[], None] | None) -> bool:
        """Returns False at once if the error is final."""
        remaining = self._end - time.monotonic()
        if not error.retryable or error.retry_after >= remaining:
            return False
        if on_retry:
            on_retry()
        time.sleep(min(max(back_off(self._failures), error.retry_after), remaining))
        self._failures += 1
        return True

    def reset_back_off(self) -> None:
        self._failures = 0

    def _timeout(self) -> float:
        """Leaves time for up to two more nodes, in case this one accepts the connection and stays silent."""
        remaining = self._end - time.monotonic()
        untried = min(len(self._transport.endpoints) - self._failures, 3)
        share = remaining / untried if untried > 1 and remaining > 0.5 else max(remaining, MIN_ATTEMPT_TIME)
        return min(share, MAX_ATTEMPT_TIME)


def _raise_unless_successful(request: Request, response: Response) -> None:
    has_json = bool(response.document) or (request.expects_array and response.items is not None)
    is_from_node = has_json or 'Burrow-Durability' in response.headers  # not a proxy's login page
    if response.status >= 300 or not is_from_node:
        header = response.headers.get('Retry-After', '')
        retry_after = min(int(header), MAX_RETRY_AFTER) if header.isdecimal() else 0
        raise BurrowError(response.status, response.document, retry_after)


def _leaves_node(request: Request, error: BurrowError) -> bool:
    is_expected = request.may_be_forbidden and error.type == '/problems/forbidden'
    return _may_depend_on_node(error) and not is_expected and not request.keeps_node


def _may_depend_on_node(error: BurrowError) -> bool:
    """An error without a type is from the network or a proxy, and `not-found` from a node that is not upgraded yet."""
    return error.type in (None, '/problems/not-found') or error.status in (401, 403, 408, 421) or error.status >= 500
