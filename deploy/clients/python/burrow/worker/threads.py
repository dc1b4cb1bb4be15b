"""Runs blocking functions for the worker's thread."""
from __future__ import annotations

import collections
import contextlib
import functools
import threading
import time
from collections.abc import Callable
from typing import Any, Generic, TypeVar

from ..clock import real_time
from ..greenlets import locks_block_greenlets

MIN_PAUSE = 0.001

Item = TypeVar('Item')
Result = TypeVar('Result')


class _Mailbox(Generic[Item]):
    """gevent replaces the classes of `queue` even if it leaves threads alone, and its own cannot connect threads.

    No lock guards the items, because a hundred threads would spend much of their time waiting for it.
    """

    def __init__(self) -> None:
        self._items: collections.deque[Item] = collections.deque()
        self._wakeup = threading.Lock()  # a reader waits by acquiring it; any thread releases it

    def put(self, item: Item) -> None:
        self._items.append(item)
        self._wake_reader()

    def take(self) -> Item:
        while True:
            try:
                item = self._items.popleft()
            except IndexError:
                self._wakeup.acquire()
            else:
                if self._items:
                    self._wake_reader()  # several puts may have woken only this one
                return item

    def take_all(self, timeout: float) -> list[Item]:
        """For a mailbox with one reader."""
        self._wakeup.acquire(blocking=False)  # discards the wakeup for items that are already taken
        if locks_block_greenlets():
            self._poll(timeout)
        elif not self._items and timeout > 0:
            self._wakeup.acquire(timeout=timeout)
        return [self._items.popleft() for _ in range(len(self._items))]

    def _wake_reader(self) -> None:
        if self._wakeup.locked():
            with contextlib.suppress(RuntimeError):  # another thread was faster
                self._wakeup.release()

    def _poll(self, timeout: float) -> None:
        """Lets the other greenlets of this thread run."""
        started_at = real_time()
        while not self._items and (waited := real_time() - started_at) < timeout:
            time.sleep(max(waited / 4, MIN_PAUSE))


class ThreadPool:
    """Unlike a `ThreadPoolExecutor`, it never makes a task wait, and a hung task does not keep the process alive."""

    def __init__(self) -> None:
        self._tasks: _Mailbox[tuple[Callable[[], Any], Callable[[Any], None]] | None] = _Mailbox()
        self._callbacks: _Mailbox[Callable[[], None]] = _Mailbox()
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
        for callback in self._callbacks.take_all(timeout):
            callback()

    def close(self) -> None:
        for _ in range(self._size):
            self._tasks.put(None)

    def _finish(self, callback: Callable[[Result], None], result: Result) -> None:
        self._pending -= 1
        callback(result)

    def _serve(self) -> None:
        for function, callback in iter(self._tasks.take, None):
            try:
                self._callbacks.put(functools.partial(self._finish, callback, function()))
            except BaseException as error:
                self._callbacks.put(functools.partial(_raise, error))


def _raise(error: BaseException) -> None:
    raise error
