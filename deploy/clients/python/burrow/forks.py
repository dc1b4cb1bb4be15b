"""State that a forked process must not inherit: connections, locks, and whatever relies on other threads."""
from __future__ import annotations

import os
from collections.abc import Callable
from typing import Generic, TypeVar

from .greenlets import threads_are_greenlets

Value = TypeVar('Value')


class PerProcess(Generic[Value]):
    """Creates its value when a process first uses it, and again once gevent has replaced its threads and locks."""

    def __init__(self, create: Callable[[], Value]) -> None:
        self._create = create
        self._values: dict[tuple[int, bool], Value] = {}

    def get(self) -> Value:
        process = os.getpid(), threads_are_greenlets()
        if process in self._values:
            return self._values[process]
        return self._values.setdefault(process, self._create())
