"""Turns a chord's header into a list if it is a generator, because its roster needs the ids of all parts.

The backend cannot do that itself. Celery 5.2 has begun to iterate by then, and would send only the first two parts.
"""
from __future__ import annotations

import functools
from typing import Any

from celery import group
from celery.utils.functional import _regen

from .backend import Backend


def expand_generator_headers() -> None:
    freeze = group._freeze_group_tasks

    @functools.wraps(freeze)
    def freeze_as_list(header: Any, *args: Any, **kwargs: Any) -> Any:
        if isinstance(header.tasks, _regen) and kwargs.get('chord') and isinstance(header.app.backend, Backend):
            header.tasks = header.tasks.data
        return freeze(header, *args, **kwargs)

    group._freeze_group_tasks = freeze_as_list
