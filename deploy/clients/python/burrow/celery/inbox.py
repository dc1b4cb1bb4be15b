"""Hands deliveries and errors from the readers' threads to Celery's thread."""
from __future__ import annotations

import collections
import socket
import threading
import time
from collections.abc import Callable

Handover = Callable[[], bool]  # returns whether a consumer got a message


class Inbox:
    def __init__(self) -> None:
        self.has_failed = False
        self._changed = threading.Condition()
        self._urgent: collections.deque[Handover] = collections.deque()
        self._ordinary: collections.deque[Handover] = collections.deque()
        self._sockets: tuple[socket.socket, socket.socket] | None = None  # hold one byte while anything waits

    def open_socket(self) -> socket.socket:
        """Returns a socket for an event loop, which is readable while the inbox is not empty."""
        with self._changed:
            if not self._sockets:
                self._sockets = socket.socketpair()
                if self._has_deliveries():
                    self._sockets[1].send(b'.')
            return self._sockets[0]

    def put(self, delivery: Handover, is_urgent: bool = False) -> None:
        with self._changed:
            if self._sockets and not self._has_deliveries():
                self._sockets[1].send(b'.')
            (self._urgent if is_urgent else self._ordinary).append(delivery)
            self._changed.notify()

    def fail(self, error: Exception) -> None:
        def raise_error() -> bool:
            raise error

        self.has_failed = True
        self.put(raise_error, is_urgent=True)

    def deliver_one(self, timeout: float | None) -> bool:
        """kombu counts replies by these calls, so the messages of a cancelled consumer must not end one."""
        started_at = time.monotonic()
        while delivery := self._take(None if timeout is None else started_at + timeout - time.monotonic()):
            if delivery():
                return True
        return False

    def close(self) -> None:
        with self._changed:
            for end in self._sockets or ():
                end.close()
            self._sockets = None
            self._urgent.clear()
            self._ordinary.clear()

    def _take(self, timeout: float | None) -> Handover | None:
        with self._changed:
            if not self._changed.wait_for(self._has_deliveries, timeout):
                return None
            delivery = (self._urgent or self._ordinary).popleft()
            if self._sockets and not self._has_deliveries():
                self._sockets[0].recv(1)
            return delivery

    def _has_deliveries(self) -> bool:
        return bool(self._urgent or self._ordinary)
