"""HTTP requests to one node, over connections that are kept open."""
from __future__ import annotations

import contextlib
import copy
import dataclasses
import decimal
import http.client
import json
import math
import re
import select
import socket
import ssl
import threading
import time
import traceback
import urllib.parse
from collections.abc import Callable, Mapping
from typing import Any

from .credentials import Token
from .errors import BurrowError
from .forks import PerProcess
from .greenlets import adapt_to_patches, shut_down, socket_owner
from .proxy import Proxy, proxy_note
from .values import path_segment

QUEUE_URL = re.compile(r'https?://[^/?#@]+(/[^?#]*)?/v1\.0/[^/?#]+/(?!~)[^/?#]+')
MAX_CONNECTION_AGE = 60  # so that requests follow a host name to its new address


@dataclasses.dataclass
class Request:
    method: str
    path: str  # relative to the queue's URL
    body: bytes | None = None
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    expected_warning: str | None = None  # a code that is not logged
    is_in_doubt: bool = False  # set when an attempt may take effect unnoticed, even if a resend gets a response
    checks_connection: bool = False  # before reusing it, so that a connection that was already closed causes no doubt
    expects_array: bool = False
    may_be_forbidden: bool = False  # for some roles, so a 403 is no reason to change the node
    keeps_node: bool = False  # after any error


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    document: dict[str, Any]  # empty unless the body is a JSON object
    items: list[Any] | None = None  # the body, if it is a JSON array

    def error_of(self, result: Mapping[str, Any]) -> BurrowError:
        """The error of one entry of a batch."""
        return BurrowError(result['status'], {'request_id': self.headers['X-Request-Id'], **result.get('problem', {})})


class Interrupter:
    """Lets another thread end a request."""

    def __init__(self) -> None:
        self.is_interrupted = False
        self._lock = threading.Lock()
        self._socket: socket.socket | None = None

    def interrupt(self) -> None:
        with self._lock, contextlib.suppress(OSError):
            self.is_interrupted = True
            if self._socket:
                shut_down(self._socket)

    def watch(self, connection: socket.socket | None) -> None:
        with self._lock:
            if connection and self.is_interrupted:
                raise ConnectionAbortedError('the request was interrupted')
            self._socket = connection


class IdleConnections:
    """Each is stored with the time at which it was opened, and its socket's owner. Threads can share the object."""

    def __init__(self) -> None:
        self._lock = threading.RLock()  # a signal handler may send too
        self._origins: dict[http.client.HTTPConnection, tuple[float, threading.Thread | None]] = {}

    def __del__(self) -> None:
        for connection in self._origins:  # without the lock, which may have been held during a fork
            connection.close()

    def put(self, connection: http.client.HTTPConnection, opened_at: float, owner: threading.Thread | None) -> None:
        with self._lock:
            self._origins[connection] = opened_at, owner

    def take(self, wanted_owner: threading.Thread | None) -> tuple[http.client.HTTPConnection, float] | None:
        with self._lock:
            self.close(opened_before=time.monotonic() - MAX_CONNECTION_AGE)
            for connection, (opened_at, owner) in reversed(list(self._origins.items())):
                if owner is wanted_owner and self._origins.pop(connection, None) is not None:
                    return connection, opened_at
            return None

    def close(self, opened_before: float = math.inf) -> None:
        with self._lock:
            for connection, (opened_at, owner) in list(self._origins.items()):
                if opened_at < opened_before or (owner and not owner.is_alive()):
                    self._origins.pop(connection, None)
                    connection.close()


class Endpoint:
    """A queue's URL at one node. Threads can share it."""

    def __init__(self, url: str, context: ssl.SSLContext | None, proxy: Proxy | None) -> None:
        self._url = urllib.parse.urlsplit(url.rstrip('/'))
        if not QUEUE_URL.fullmatch(self._url.geturl()) or self._url.port == 0:
            raise ValueError('the URL of a queue must be http[s]://HOST[:PORT]/v1.0/ACCOUNT/QUEUE')
        self.queue_name = urllib.parse.unquote('/'.join(self._url.path.split('/')[-2:]))
        self._path = urllib.parse.quote(self._url.path, safe='/%')
        self._context = context
        self._proxy = proxy
        self._headers = {'Content-Type': 'application/json'}
        if proxy and self._url.scheme == 'http':
            self._path = f'http://{self._url.netloc}{self._path}'
            self._headers.update(proxy.headers)
        self._idle = PerProcess(IdleConnections)

    def sibling(self, queue: str | None) -> Endpoint:
        """Another queue of the account, or with None the account itself. It shares the connections."""
        suffix = '' if queue is None else '/' + path_segment(queue, 'queue')
        sibling = copy.copy(self)
        sibling.queue_name = self.queue_name.rpartition('/')[0] + urllib.parse.unquote(suffix)
        sibling._path = self._path.rpartition('/')[0] + suffix
        return sibling

    def send(self, request: Request, token: Token | None, timeout: float, interrupter: Interrupter) -> Response:
        """Returns a response of any status, or raises a `BurrowError` with status 0."""
        idle, owner = self._idle.get(), socket_owner()
        while True:  # each repetition discards an idle connection
            connection, opened_at = idle.take(owner) or (self._new_connection(timeout), time.monotonic())
            is_reused = connection.sock is not None
            is_sent = False
            try:
                if not is_reused:
                    _call_discreetly(connection.connect)
                elif request.checks_connection and _is_readable(connection.sock):
                    raise ConnectionResetError('the idle connection was closed')
                elif connection.timeout != timeout:
                    connection.timeout = timeout
                    connection.sock.settimeout(timeout)
                interrupter.watch(connection.sock)
                is_sent = True
                try:
                    response = self._exchange(connection, request, token)
                finally:
                    interrupter.watch(None)
            except (OSError, http.client.HTTPException) as error:
                connection.close()
                request.is_in_doubt |= is_sent
                if isinstance(error, TimeoutError):
                    idle.close()  # after a failover, they are all silent
                elif is_reused and not interrupter.is_interrupted:
                    continue  # the node may have closed it while it was idle
                raise BurrowError(0, {
                    'detail': f'no response from {self._url.scheme}://{self._url.netloc}: {error}'
                              + proxy_note(self._proxy),
                    'retryable': not isinstance(error, ssl.SSLCertVerificationError),
                }) from error
            if connection.sock is not None:
                idle.put(connection, opened_at, owner)
            return response

    def close(self) -> None:
        self._idle.get().close()

    def _new_connection(self, timeout: float) -> http.client.HTTPConnection:
        address = self._proxy.address if self._proxy else self._url.netloc
        if self._url.scheme == 'http':
            return http.client.HTTPConnection(address, timeout=timeout)
        if self._context:
            adapt_to_patches(self._context)
        connection = http.client.HTTPSConnection(address, timeout=timeout, context=self._context)
        if self._proxy:
            connection.set_tunnel(self._url.netloc, headers=self._proxy.headers)
        return connection

    def _exchange(self, connection: http.client.HTTPConnection, request: Request, token: Token | None) -> Response:
        # A node can refuse a request before it has read the body. Its response then says why.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
            _call_discreetly(lambda: self._write(connection, request, token))
        response = connection.getresponse()
        return Response(response.status, response.headers, *_parse_body(response.read()))

    def _write(self, connection: http.client.HTTPConnection, request: Request, token: Token | None) -> None:
        headers = {**self._headers, **request.headers}
        if token:
            headers['Authorization'] = f'Bearer {token.secret}'
        connection.request(request.method, self._path + request.path, request.body, headers)


def _call_discreetly(function: Callable[[], None]) -> None:
    """If it fails, its frames lose their variables, which hold the key or the proxy's password."""
    try:
        function()
    except BaseException as error:
        traceback.clear_frames(error.__traceback__)
        raise


def _is_readable(connection: socket.socket) -> bool:
    if not hasattr(select, 'poll'):
        return bool(select.select([connection], [], [], 0)[0])
    poll = select.poll()  # select() refuses high descriptors
    poll.register(connection, select.POLLIN)
    return bool(poll.poll(0))


def _parse_json(body: bytes) -> Any:
    try:
        return json.loads(body)
    except ValueError:  # int() refuses text with more than 4300 digits, which a job's result can have
        return json.loads(body, parse_int=lambda digits: int(decimal.Decimal(digits)))


def _parse_body(body: bytes) -> tuple[dict[str, Any], list[Any] | None]:
    try:
        document = _parse_json(body) if body else None
    except ValueError:
        return {}, None
    return document if isinstance(document, dict) else {}, document if isinstance(document, list) else None
