"""One SIGTERM or SIGINT drains every worker of the process. A second one ends their grace period.

Python lets only the main thread install signal handlers. They are installed while that thread runs a worker, and the
workers of other threads follow them.
"""
from __future__ import annotations

import logging
import os
import signal
import threading
import time
from typing import Any

DUPLICATE_TIME = 0.25  # `timeout` and other wrappers deliver one signal twice
EXIT_TIME = 3  # a process that lives longer after a drain probably does not know of the signal

log = logging.getLogger('burrow')


class _ProcessState:
    def __init__(self) -> None:
        self.watches: set[SignalWatch] = set()
        self.first_signal: signal.Signals | None = None
        self.is_repeated = False
        self._signalled_at = 0.0
        self._installations = 0
        self._previous_handlers: dict[signal.Signals, Any] = {}
        self._reminder: threading.Timer | None = None

    def install(self) -> None:
        self._installations += 1
        if self._installations == 1:
            for number in (signal.SIGTERM, signal.SIGINT):
                self._previous_handlers[number] = signal.signal(number, self._on_signal) or signal.SIG_DFL

    def uninstall(self) -> None:
        self._installations -= 1
        if self._installations > 0:
            return
        for number, handler in self._previous_handlers.items():
            if signal.getsignal(number) == self._on_signal:
                signal.signal(number, handler)
        if self.first_signal and not self._reminder:
            self._reminder = threading.Timer(EXIT_TIME, _log_remedy, [self.first_signal])
            self._reminder.daemon = True
            self._reminder.start()
        self.first_signal = None
        self.is_repeated = False

    def leave_to_parent(self) -> None:
        for number in self._previous_handlers:
            if signal.getsignal(number) == self._on_signal:
                signal.signal(number, signal.SIG_DFL)

    def _on_signal(self, number: int, _frame: object) -> None:
        if not self.first_signal:
            self._signalled_at = time.monotonic()
            self.first_signal = signal.Signals(number)
        elif number != self.first_signal or time.monotonic() > self._signalled_at + DUPLICATE_TIME:
            self.is_repeated = True


_process = _ProcessState()


class SignalWatch:
    """A context in which one worker sees the signals, if `is_enabled`."""

    def __init__(self, is_enabled: bool) -> None:
        self._state = _process if is_enabled else _ProcessState()
        self._installs = is_enabled and threading.current_thread() is threading.main_thread()
        self._drained = threading.Event()

    def __enter__(self) -> SignalWatch:
        self._state.watches.add(self)
        if self._installs:
            self._state.install()
        return self

    def __exit__(self, *_exception: object) -> None:
        self._drained.set()
        self._state.watches.discard(self)
        if self._installs:
            self._state.uninstall()

    @property
    def is_signalled(self) -> bool:
        return self._state.first_signal is not None

    @property
    def is_repeated(self) -> bool:
        return self._state.is_repeated

    def wait_for_other_workers(self) -> None:
        """After a signal, the main thread's worker returns last, because the process may end when it does."""
        self._drained.set()
        if self._installs and self.is_signalled:
            for watch in self._state.watches.copy():
                watch._drained.wait()


def _log_remedy(number: signal.Signals) -> None:
    log.warning('the workers have stopped after %s, but the process is still running. Exit when work() returns, or '
                'pass signals=False and `stop`, and handle the signal in the application', number.name)


def _reset_after_fork() -> None:
    """A child process has none of its parent's workers, so a signal terminates it."""
    global _process
    _process.leave_to_parent()
    _process = _ProcessState()


if hasattr(os, 'register_at_fork'):
    os.register_at_fork(after_in_child=_reset_after_fork)
