"""One call of a task, and what has become of it. It is stored as a record, because a job's ending has no body."""
from __future__ import annotations

import dataclasses
import json
import time
from datetime import datetime, timezone
from typing import Any, Literal

from django.conf import settings
from django.tasks.base import Task, TaskError, TaskResult, TaskResultStatus
from django.tasks.exceptions import InvalidTask
from django.utils.module_loading import import_string

from ..frames import traceback_text
from ..messages import ReceivedMessage

JOB_FIELDS = ('id', 'task', 'args', 'kwargs', 'priority', 'run_after', 'enqueued_at')


@dataclasses.dataclass
class Call:
    """Times are seconds since the epoch."""

    id: str
    queue: str
    job_id: str
    task: str
    args: list[Any] = dataclasses.field(default_factory=list)
    kwargs: dict[str, Any] = dataclasses.field(default_factory=dict)
    priority: int = 0
    run_after: float | None = None
    enqueued_at: float = dataclasses.field(default_factory=time.time)
    status: Literal['READY', 'RUNNING', 'FAILED', 'SUCCESSFUL'] = 'READY'
    started_at: float | None = None
    last_attempted_at: float | None = None
    finished_at: float | None = None
    worker_ids: list[str] = dataclasses.field(default_factory=list)
    errors: list[dict[str, str]] = dataclasses.field(default_factory=list)
    return_value: Any = None
    interruptions: int = 0  # attempts in a row that have recorded no outcome
    unknown_since: float | None = None  # when a worker first failed to find the task

    @classmethod
    def from_record(cls, record: ReceivedMessage) -> Call:
        """Ignores the fields of later releases."""
        return cls(**{name: value for name, value in record.json.items() if name in cls.__dataclass_fields__})

    def record_body(self) -> bytes:
        return _encode(vars(self))

    def job_body(self) -> bytes:
        return _encode({name: getattr(self, name) for name in JOB_FIELDS})

    def start(self, worker_id: str) -> None:
        self.status = 'RUNNING'
        self.last_attempted_at = time.time()
        self.started_at = self.started_at or self.last_attempted_at
        self.finished_at = self.unknown_since = None
        self.worker_ids.append(worker_id)

    def succeed(self, value: object) -> None:
        self.status, self.finished_at, self.return_value = 'SUCCESSFUL', time.time(), value

    def fail(self, error: BaseException) -> None:
        self.status, self.finished_at, self.return_value = 'FAILED', time.time(), None
        self.add_error(error)

    def add_error(self, error: BaseException) -> None:
        kind = type(error)
        self.errors.append({'exception_class_path': f'{kind.__module__}.{kind.__qualname__}',
                            'traceback': traceback_text(error)})

    def find_task(self, backend: str) -> Any:
        """Raises `InvalidTask` unless the path names a Django task."""
        try:
            task = None if '.__main__.' in self.task else import_string(self.task)  # that import would run a program
        except Exception as error:
            raise InvalidTask(f'cannot import {self.task}: {error}') from error
        if not isinstance(task, Task):
            raise InvalidTask(f'{self.task} is not a Django task')
        return task.using(priority=self.priority, queue_name=self.queue, run_after=_datetime(self.run_after),
                          backend=backend)

    def result(self, task: Any) -> Any:
        result = TaskResult(
            task=task, id=self.id, status=TaskResultStatus(self.status), args=self.args, kwargs=self.kwargs,
            enqueued_at=_datetime(self.enqueued_at), started_at=_datetime(self.started_at),
            last_attempted_at=_datetime(self.last_attempted_at), finished_at=_datetime(self.finished_at),
            backend=task.backend, errors=[TaskError(**error) for error in self.errors], worker_ids=[*self.worker_ids])
        object.__setattr__(result, '_return_value', self.return_value)  # Django offers backends no other way
        return result


def _encode(document: object) -> bytes:
    return json.dumps(document, ensure_ascii=False).encode(errors='backslashreplace')


def _datetime(timestamp: float | None) -> datetime | None:
    return None if timestamp is None else datetime.fromtimestamp(timestamp, timezone.utc if settings.USE_TZ else None)
