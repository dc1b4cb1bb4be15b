"""Changes to Celery and kombu where they have no hook. Other brokers and backends behave as before."""
from __future__ import annotations

import functools
from typing import Any

from celery import group
from celery.result import AsyncResult
from celery.utils.functional import _regen
from kombu import Producer

from . import context
from .backend import Backend, skipped_in_outage


def mark_publishing() -> None:
    """After a connection error, kombu would repeat a send that has already used up its deadline."""
    publish = Producer.publish

    @functools.wraps(publish)
    def marked_publish(*args: Any, **kwargs: Any) -> Any:
        previous = context.is_publishing.set(True)
        try:
            return publish(*args, **kwargs)
        finally:
            context.is_publishing.reset(previous)

    Producer.publish = marked_publish


def skip_parents_in_outage() -> None:
    """`get()` reads the parents of a result before its timeout starts. It reads them again while it waits."""
    check = AsyncResult._maybe_reraise_parent_error

    @functools.wraps(check)
    def check_if_reachable(result: Any) -> None:
        with skipped_in_outage():
            check(result)

    AsyncResult._maybe_reraise_parent_error = check_if_reachable


def expand_generator_headers() -> None:
    """Turns a chord's header into a list if it is a generator, because its roster needs the ids of all parts.

    The backend cannot do that itself. Celery 5.2 has begun to iterate by then, and would send only the first two parts.
    """
    freeze = group._freeze_group_tasks

    @functools.wraps(freeze)
    def freeze_as_list(header: Any, *args: Any, **kwargs: Any) -> Any:
        if isinstance(header.tasks, _regen) and kwargs.get('chord') and isinstance(header.app.backend, Backend):
            header.tasks = header.tasks.data
        return freeze(header, *args, **kwargs)

    group._freeze_group_tasks = freeze_as_list
