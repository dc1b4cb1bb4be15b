"""State that a forked process must not inherit: connections, locks, and whatever relies on other threads."""
from __future__ import annotations

import os
from collections.abc import Callable
from typing import Generic, TypeVar

Value = TypeVar('Value')


class PerProcess(Generic[Value]):
    """Creates its value when a process first uses it."""

    def __init__(self, create: Callable[[], Value]) -> None:
        self._create = create
        self._values: dict[int, Value] = {}

    def get(self) -> Value:
        process = os.getpid()
        if process in self._values:
            return self._values[process]
        return self._values.setdefault(process, self._create())
