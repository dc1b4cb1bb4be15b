"""Clocks that never stand still.

An application's tests may replace `time.monotonic`. With freezegun, its value even depends on the caller's stack.
"""
from __future__ import annotations

import time


def real_time() -> float:
    """Seconds since an arbitrary start, at the pace of the timeouts of locks and sockets, and alike in all threads."""
    if hasattr(time, 'clock_gettime'):
        return time.clock_gettime(time.CLOCK_MONOTONIC)
    return time.monotonic()


def sleep_or_skip(seconds: float) -> float:
    """Calls `time.sleep`. Returns by how much a test has meanwhile moved `time.monotonic` ahead of the real time."""
    started_at, reading = real_time(), time.monotonic()
    time.sleep(seconds)
    return max(time.monotonic() - reading - (real_time() - started_at), 0)


class RunningClock:
    """`time.monotonic` for one thread. A test can move it forward, but it runs on while the test has frozen it."""

    def __init__(self) -> None:
        self._reading: float | None = None
        self._read_at = 0.0
        self._frozen_for = 0.0

    def now(self) -> float:
        reading, read_at = time.monotonic(), real_time()
        if reading == self._reading:
            self._frozen_for += read_at - self._read_at
        self._reading, self._read_at = reading, read_at
        return reading + self._frozen_for
