"""Enqueues tasks and reads their results. A call is a job in its task's queue, and a record with the same name."""
from __future__ import annotations

import math
import time
import uuid
from collections.abc import Mapping, Sequence
from typing import Any

from django.tasks.backends.base import BaseTaskBackend
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist
from django.tasks.signals import task_enqueued
from django.utils.json import normalize_json

from ..errors import JobFailedError
from ..frameworks.account import MAX_DELAY, STORAGE_SETTINGS, TASK_SETTINGS, AccountQueue
from ..frameworks.advice import warn_once
from ..frameworks.records import Records, record_name
from ..messages import Message
from .calls import Call
from .options import Options, hiding_variables

RESULTS_QUEUE = 'django.results'
RECORD_ETAG = 'record-etag'  # in a job's metadata: the version of the record that has the same call as its body
MAX_ATTEMPTS = 10
MAX_WAIT = 30 * 24 * 3600  # for a worker. After that, a task has no result until it starts
DEFAULT_LEVEL = 4


def priority_level(priority: int) -> int:
    """Maps -100..100 to 0..9. The default has a level of its own, so that 1 and -1 have an effect."""
    return DEFAULT_LEVEL + (math.ceil(priority / 20) if priority > 0 else math.floor(priority / 25))


def dead_letter_rule(queue: str) -> dict[str, object]:
    return {'dead_letter': {'queue': f'{queue}-dead', 'max_claims': MAX_ATTEMPTS}}


class Backend(BaseTaskBackend):  # type: ignore[misc]
    supports_async_task = True
    supports_defer = True
    supports_get_result = True
    supports_priority = True

    @hiding_variables
    def __init__(self, alias: str, params: Mapping[str, Any]) -> None:
        super().__init__(alias, params)
        self.config = Options(alias, self.options)
        if isinstance(params.get('QUEUES'), str) and len(params['QUEUES']) > 1:
            warn_once(f"TASKS[{alias!r}]['QUEUES'] must be a list; as text, each of its letters names a queue")

    def enqueue(self, task: Any, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Any:
        self.validate_task(task)
        due = task.run_after.astimezone() if task.run_after else None
        if due and due.timestamp() > time.time() + MAX_DELAY:
            raise InvalidTask('run_after can be at most 365 days ahead.')
        id = uuid.uuid4().hex
        call = Call(id=id, queue=task.queue_name, job_id=id, task=task.module_path, args=normalize_json(args),
                    kwargs=normalize_json(kwargs), priority=task.priority, run_after=due.timestamp() if due else None)
        meta = {'task': call.task}
        if etag := self.records(self.config.deadline).create_with_etag(self.record_of(call)):
            meta[RECORD_ETAG] = etag
        self.task_queue(call.queue).send(Message(
            call.job_body(), id=id, at=due, ttl=0, priority=priority_level(call.priority), meta=meta,
            content_type='application/json'))
        result = call.result(task)
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> Any:
        call = self._read(result_id)
        if not call.finished_at:
            call = self._checked_against_job(call)
        return call.result(call.find_task(self.alias))

    def task_queue(self, name: str) -> AccountQueue:
        return self.config.account().queue(name, TASK_SETTINGS | dead_letter_rule(name), self.config.deadline)

    def records(self, deadline: float) -> Records:
        return Records(self.config.account().queue(RESULTS_QUEUE, STORAGE_SETTINGS, deadline))

    def record_of(self, call: Call) -> Message:
        wait = 0 if call.finished_at else max((call.run_after or 0) - time.time(), 0) + MAX_WAIT
        return Message(call.record_body(), id=record_name(call.id), ttl=wait + self.config.result_ttl,
                       meta={'state': call.status}, content_type='application/json')

    def _read(self, result_id: str) -> Call:
        record = self.records(self.config.deadline).read(record_name(result_id))
        if not record:
            raise TaskResultDoesNotExist(result_id)
        return Call.from_record(record)

    def _checked_against_job(self, call: Call) -> Call:
        """No worker updates the record if a task kills its workers, or if its job is deleted or moved."""
        job, = self.task_queue(call.queue).statuses([call.job_id])
        if job and not job.ended:
            if job.state != 'claimed':
                call.status = 'READY'
            return call
        call = self._read(call.id)  # it may have finished just now
        if not call.finished_at:
            state = job.state.replace('deleted', 'deleted or moved') if job else 'dead, deleted or moved'
            call.fail(JobFailedError(f'the job is {state}, and no worker has recorded an outcome'))
            last_seen_at = call.last_attempted_at or call.enqueued_at
            call.finished_at = job.ended.timestamp() if job and job.ended else last_seen_at
        return call
