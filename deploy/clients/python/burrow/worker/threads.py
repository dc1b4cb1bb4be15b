"""Runs blocking functions for the worker's thread."""
from __future__ import annotations

import functools
import queue
import threading
from collections.abc import Callable
from typing import Any, TypeVar

Result = TypeVar('Result')


class ThreadPool:
    """Unlike a `ThreadPoolExecutor`, it never makes a task wait, and a hung task does not keep the process alive."""

    def __init__(self) -> None:
        self._tasks: queue.SimpleQueue[tuple[Callable[[], Any], Callable[[Any], None]] | None] = queue.SimpleQueue()
        self._callbacks: queue.SimpleQueue[Callable[[], None]] = queue.SimpleQueue()
        self._size = 0
        self._pending = 0

    def grow_to(self, size: int) -> None:
        while self._size < size:
            threading.Thread(target=self._serve, name='burrow', daemon=True).start()
            self._size += 1

    def submit(self, function: Callable[[], Result], callback: Callable[[Result], None]) -> None:
        """Calls `function` on another thread. `run_callbacks` passes its result to `callback`, or raises its error."""
        self._pending += 1
        self.grow_to(self._pending)
        self._tasks.put((function, callback))

    def post(self, callback: Callable[[Result], None], result: Result) -> None:
        """Hands over the result of work that ran elsewhere. Any thread can call it."""
        self._callbacks.put(functools.partial(callback, result))

    def run_callbacks(self, timeout: float) -> None:
        """Runs the callbacks of all finished tasks. If there is none, it waits up to `timeout` seconds for one."""
        try:
            callbacks = [self._callbacks.get(timeout=timeout)]
        except queue.Empty:
            return
        while not self._callbacks.empty():
            callbacks.append(self._callbacks.get())
        for callback in callbacks:
            callback()

    def close(self) -> None:
        for _ in range(self._size):
            self._tasks.put(None)

    def _finish(self, callback: Callable[[Result], None], result: Result) -> None:
        self._pending -= 1
        callback(result)

    def _serve(self) -> None:
        for function, callback in iter(self._tasks.get, None):
            try:
                self._callbacks.put(functools.partial(self._finish, callback, function()))
            except BaseException as error:
                self._callbacks.put(functools.partial(_raise, error))


def _raise(error: BaseException) -> None:
    raise error
