"""HTTP requests to one node, over connections that are kept open."""
from __future__ import annotations

import contextlib
import dataclasses
import http.client
import json
import os
import re
import socket
import ssl
import threading
import urllib.parse
from collections.abc import Iterator, Mapping
from typing import Any

from .errors import BurrowError

QUEUE_URL = re.compile(r'https?://[^/?#@]+(/[^?#]*)?/v1\.0/[^/?#]+/(?!~)[^/?#]+')


@dataclasses.dataclass
class Request:
    method: str
    path: str  # relative to the queue's URL
    body: bytes | None = None
    headers: dict[str, str] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    document: dict[str, Any]  # empty unless the body is a JSON object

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
                # SSLSocket.shutdown() would discard the TLS state, which the other thread is using.
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)

    @contextlib.contextmanager
    def watching(self, connection: socket.socket) -> Iterator[None]:
        with self._lock:
            if self.is_interrupted:
                raise ConnectionAbortedError('the request was interrupted')
            self._socket = connection
        try:
            yield
        finally:
            with self._lock:
                self._socket = None


class Endpoint:
    """A queue's URL at one node. Threads can share it."""

    def __init__(self, url: str, context: ssl.SSLContext | None) -> None:
        self._url = urllib.parse.urlsplit(url.rstrip('/'))
        if not QUEUE_URL.fullmatch(self._url.geturl()) or self._url.port == 0:
            raise ValueError('the URL of a queue must be http[s]://HOST[:PORT]/v1.0/ACCOUNT/QUEUE')
        self.queue_name = urllib.parse.unquote('/'.join(self._url.path.split('/')[-2:]))
        self._path = urllib.parse.quote(self._url.path, safe='/%')
        self._context = context
        self._idle: dict[int, list[http.client.HTTPConnection]] = {}  # by process id, so that a fork shares none

    def send(self, request: Request, token: str | None, timeout: float, interrupter: Interrupter) -> Response:
        """Returns a response of any status, or raises a `BurrowError` with status 0."""
        idle = self._idle.setdefault(os.getpid(), [])
        while True:  # each repetition discards an idle connection
            try:
                connection = idle.pop()
            except IndexError:
                connection = self._new_connection(timeout)
            is_reused = connection.sock is not None
            try:
                if not is_reused:
                    connection.connect()
                connection.sock.settimeout(timeout)
                with interrupter.watching(connection.sock):
                    response = self._exchange(connection, request, token)
            except (OSError, http.client.HTTPException) as error:
                connection.close()
                if is_reused and not isinstance(error, socket.timeout) and not interrupter.is_interrupted:
                    continue  # the node may have closed it while it was idle
                raise BurrowError(0, {
                    'detail': f'no response from {self._url.scheme}://{self._url.netloc}: {error}',
                    'retryable': not isinstance(error, ssl.SSLCertVerificationError),
                }) from error
            if connection.sock is not None:
                idle.append(connection)
            return response

    def close(self) -> None:
        idle, self._idle = self._idle, {}
        for connections in idle.values():
            for connection in connections:
                connection.close()

    def _new_connection(self, timeout: float) -> http.client.HTTPConnection:
        if self._url.scheme == 'https':
            return http.client.HTTPSConnection(self._url.netloc, timeout=timeout, context=self._context)
        return http.client.HTTPConnection(self._url.netloc, timeout=timeout)

    def _exchange(self, connection: http.client.HTTPConnection, request: Request, token: str | None) -> Response:
        headers = {'Content-Type': 'application/json', **request.headers}
        if token:
            headers['Authorization'] = f'Bearer {token}'
        # A node can refuse a request before it has read the body. Its response then says why.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
            connection.request(request.method, self._path + request.path, request.body, headers)
        response = connection.getresponse()
        return Response(response.status, response.headers, _parse_object(response.read()))


def _parse_object(body: bytes) -> dict[str, Any]:
    try:
        document = json.loads(body)
    except ValueError:
        return {}
    return document if isinstance(document, dict) else {}
