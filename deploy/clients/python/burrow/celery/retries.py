"""Celery retries a task by sending it again. Metadata tells the views that such a message follows a failure."""
from __future__ import annotations

import inspect
import sys
import traceback
from collections.abc import Mapping
from typing import Any

from celery._state import get_current_worker_task
from celery.exceptions import Retry

from ..frames import error_text
from .envelopes import MAX_META_LENGTH

ERROR_LABEL, ATTEMPT_LABEL = 'retry-error', 'retry-attempt'


def failure_labels(headers: Mapping[str, Any]) -> dict[str, str]:
    """Empty unless the running task retries itself because of an exception. A task that polls has none."""
    error = _retried_error() if _is_own_retry(headers) else None
    if error is None or isinstance(error, Retry):
        return {}
    text = error_text(error)[:MAX_META_LENGTH]
    line = ''.join(character if character.isprintable() else ' ' for character in text).strip()
    return {ERROR_LABEL: line, ATTEMPT_LABEL: str(headers['retries'])}


def without_failure_labels(meta: Mapping[str, str]) -> dict[str, str]:
    return {name: value for name, value in meta.items() if name not in (ERROR_LABEL, ATTEMPT_LABEL)}


def _is_own_retry(headers: Mapping[str, Any]) -> bool:
    """`Task.replace` keeps the id too, but does not count a retry."""
    task = get_current_worker_task()
    return bool(task and headers.get('id') == task.request.id and headers.get('retries') == task.request.retries + 1)


def _retried_error() -> BaseException | None:
    """The `exc` of `Task.retry`, or else the exception that is being handled.

    `exc` need not have been raised, and Celery announces it only after the send. Replacing that method would add frames
    to the traceback of every final failure.
    """
    for frame, _ in traceback.walk_stack(inspect.currentframe()):
        if frame.f_code.co_name == 'retry' and frame.f_globals.get('__name__') == 'celery.app.task':
            if isinstance(given := frame.f_locals.get('exc'), BaseException):
                return given
            break
    return sys.exc_info()[1]
