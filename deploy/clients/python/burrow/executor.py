"""Runs blocking calls in the background."""
from __future__ import annotations

import collections
import os
import threading
import weakref
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, TypeVar

IDLE_TIME = 5  # after which a thread ends

Result = TypeVar('Result')


class DaemonExecutor:
    """Unlike with a `ThreadPoolExecutor`, the process can exit while a cancelled call still waits for a node.

    Once the object is no longer referenced, its threads finish the remaining calls and end.
    """

    def __init__(self, max_threads: int) -> None:
        self._threads = _Threads(max_threads)
        weakref.finalize(self, self._threads.close).atexit = False

    def submit(self, function: Callable[[], Result]) -> Future[Result]:
        future: Future[Result] = Future()
        self._threads.add_call(function, future)
        return future


class _Threads:
    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._process = os.getpid()
        self._changed = threading.Condition()
        self._calls: collections.deque[tuple[Callable[[], Any], Future[Any]]] = collections.deque()
        self._count = 0
        self._idle = 0
        self._is_closed = False

    def add_call(self, function: Callable[[], Result], future: Future[Result]) -> None:
        with self._changed:
            if len(self._calls) >= self._idle and self._count < self._limit:
                self._start_thread()
            self._calls.append((function, future))
            self._changed.notify()

    def close(self) -> None:
        if os.getpid() == self._process:  # after a fork, the lock may never be released
            with self._changed:
                self._is_closed = True
                self._changed.notify_all()

    def _start_thread(self) -> None:
        """If the system refuses another thread, the call waits for an existing one."""
        try:
            threading.Thread(target=self._serve, name='burrow', daemon=True).start()
            self._count += 1
        except RuntimeError:
            if not self._count:
                raise

    def _next_call(self) -> tuple[Callable[[], Any], Future[Any]] | None:
        with self._changed:
            self._idle += 1
            self._changed.wait_for(lambda: self._calls or self._is_closed, IDLE_TIME)
            self._idle -= 1
            if self._calls:
                return self._calls.popleft()
            self._count -= 1
            return None

    def _serve(self) -> None:
        for function, future in iter(self._next_call, None):
            if future.set_running_or_notify_cancel():
                try:
                    future.set_result(function())
                except BaseException as error:
                    future.set_exception(error)
            del function, future  # they refer to the executor's owner
