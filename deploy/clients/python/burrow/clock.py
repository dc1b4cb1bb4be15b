"""A clock for times that one thread passes to another.

An application's tests may replace `time.monotonic`. With freezegun, its value even depends on the caller's stack.
"""
from __future__ import annotations

import time


def real_time() -> float:
    """Seconds since an arbitrary start, at the pace of the timeouts of locks and sockets."""
    if hasattr(time, 'clock_gettime'):
        return time.clock_gettime(time.CLOCK_MONOTONIC)
    return time.monotonic()
