"""A sender hides secret arguments with `argsrepr` and `kwargsrepr`. Celery forgets both when it retries the task."""
from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from celery._state import get_current_worker_task

from . import failures


def keep_masks(body: Any, headers: dict[str, Any], **_: object) -> None:
    """Receives the signal `before_task_publish`. A retry can have new arguments, or a mask of its own."""
    task = get_current_worker_task()
    if task:
        original, args, kwargs = vars(task.request), task.request.args, task.request.kwargs
    elif request := failures.handled_request():  # since Celery 5.7, the handler of a lost child can send its retry
        task, original, args, kwargs = request.task, request.request_dict, request.args, request.kwargs
    else:
        return
    if headers.get('task') != task.name or headers.get('id') != original.get('id'):
        return
    unmasked, default = _default_headers(task, args or (), kwargs), _default_headers(task, body[0], body[1])
    for name in ('argsrepr', 'kwargsrepr'):
        mask = original.get(name)
        if mask is not None and _bare(mask) != _bare(unmasked[name]) and headers.get(name) == default[name]:
            headers[name] = mask


def _bare(text: object) -> str:
    """Without what JSON changes when it turns a tuple into a list, or a key into text."""
    return re.sub(r"""[][()'", ]""", '', str(text))


def _default_headers(task: Any, args: Any, kwargs: Any) -> Mapping[str, Any]:
    headers: Mapping[str, Any] = task.app.amqp.as_task_v2('', task.name, args, kwargs).headers
    return headers
