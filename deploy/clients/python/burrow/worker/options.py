"""The checked options of a worker, with times in seconds."""
from __future__ import annotations

import math
from collections.abc import Callable

from ..values import MAX_BATCH_ENTRIES, MAX_HIDE, Duration, seconds
from ..worker_names import checked_name_option, chosen_name


class Options:
    def __init__(self, concurrency: int, hide: Duration, grace: Duration, job_timeout: Duration | None,
                 exit_when_empty: bool, worker_name: str | bool | None = None, processes: bool = False,
                 initializer: Callable[[], object] | None = None) -> None:
        if not isinstance(concurrency, int) or not 1 <= concurrency <= MAX_BATCH_ENTRIES:
            raise ValueError(f'`concurrency` must be a whole number from 1 to {MAX_BATCH_ENTRIES}')
        if not 1 <= seconds(hide, 'hide') <= MAX_HIDE:
            raise ValueError(f'`hide` must be from 1 to {MAX_HIDE} seconds')
        if not isinstance(processes, bool):
            raise TypeError(f'`processes` must be True or False, not {processes!r}; `concurrency` sets their number')
        if initializer is not None and not callable(initializer):
            raise TypeError(f'`initializer` must be a function, not {initializer!r}')
        if initializer is not None and not processes:
            raise ValueError('`initializer` needs processes=True; with threads, call it before work()')
        self.processes = processes
        self.initializer = initializer
        self.concurrency = concurrency
        self.hide = math.ceil(seconds(hide, 'hide'))
        self.grace = seconds(grace, 'grace')
        self.job_timeout = math.inf if job_timeout is None else seconds(job_timeout, 'job_timeout')
        self.exit_when_empty = exit_when_empty
        self.worker_name = chosen_name(checked_name_option(worker_name))
        if self.grace < 0:
            raise ValueError('`grace` cannot be negative')
        if self.job_timeout <= 0:
            raise ValueError('`job_timeout` must be above 0, or None for no limit')
