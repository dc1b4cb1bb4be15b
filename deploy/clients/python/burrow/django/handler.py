"""Runs a job as a Django task. The record is written before the job's outcome, so a crash in between loses nothing."""
from __future__ import annotations

import contextvars
import dataclasses
import hashlib
import logging
import re
import time
import uuid
from typing import Any, NoReturn

from django import db
from django.db.backends.signals import connection_created
from django.tasks.base import TaskContext
from django.tasks.exceptions import InvalidTask
from django.tasks.signals import task_finished, task_started
from django.utils.json import normalize_json

from ..errors import BurrowError, JobFailedError, Reject, RejectOrFinish, Release, Retry
from ..frames import message_text
from ..frameworks.account import WORKER_DEADLINE
from ..frameworks.records import record_name
from ..messages import Job
from .backend import MAX_ATTEMPTS, RECORD_ETAG, Backend
from .calls import JOB_FIELDS, Call

MAX_ID_LENGTH = 63
UNKNOWN_TASK_DELAY = 10
UNKNOWN_TASK_PATIENCE = 3600
WORKER_ID = uuid.uuid4().hex

log = logging.getLogger('burrow')
_is_reconnecting = contextvars.ContextVar('is_reconnecting', default=False)


class TaskHandler:
    """For the jobs of one queue."""

    def __init__(self, backend: Backend, queue: str) -> None:
        self._backend = backend
        self._queue = queue
        self._records = backend.records(max(backend.config.deadline, WORKER_DEADLINE))
        connection_created.connect(_replace_broken_pooled)

    def __call__(self, job: Job) -> None:
        if not job.max_attempts:
            self._backend.task_queue(self._queue).restore_settings()
        call, is_started = self._start_or_load(job)
        if call.status == 'SUCCESSFUL':
            return
        try:
            task = call.find_task(self._backend.alias)
        except InvalidTask as error:
            self._postpone_unknown(call, error)
        _close_broken_connections()
        try:
            if not is_started:
                self._start(job, call, task)
            self._attempt(job, call, task)
        finally:
            db.reset_queries()
            db.close_old_connections()

    def _start_or_load(self, job: Job) -> tuple[Call, bool]:
        """A record that has not changed since `enqueue` need not be read. Also returns whether the call is started."""
        etag = job.meta.get(RECORD_ETAG, '')
        if job.attempt > 1 or not re.fullmatch('"[!#-~]+"', etag):
            return self._load(job), False
        call = _parse(job, self._queue)
        try:
            call.find_task(self._backend.alias)
        except InvalidTask:
            return self._load(job), False
        call.start(WORKER_ID)
        if self._records.replace(self._backend.record_of(call), etag):
            return call, True
        stored = self._load(job)
        return stored, stored == call  # they are equal after a write whose response was lost

    def _load(self, job: Job) -> Call:
        call = _parse(job, self._queue)
        record = self._records.read(record_name(call.id))
        if not record:
            return call
        stored = Call.from_record(record)
        if stored.finished_at and job.attempt == 1 and not _has_own_id(job):  # another program has reused a name
            self._records.write(self._backend.record_of(call))
            return call
        return dataclasses.replace(stored, queue=self._queue, job_id=job.id)  # a redrive can change both

    def _save(self, call: Call) -> None:
        """A success is final, even if another attempt is still running."""
        record = self._backend.record_of(call)
        if call.status == 'SUCCESSFUL':
            self._records.write(record)
        else:
            self._records.write_unless(record, lambda stored: stored.meta.get('state') == 'SUCCESSFUL')

    def _postpone_unknown(self, call: Call, error: Exception) -> NoReturn:
        """During a deployment, a newer worker will know the task."""
        if not call.unknown_since or call.status == 'FAILED':
            log.warning('%s; task %s waits up to an hour for a worker that knows it', error, call.id)
            call.status, call.finished_at, call.unknown_since = 'READY', None, time.time()
            self._save(call)
        if time.time() < call.unknown_since + UNKNOWN_TASK_PATIENCE:
            raise Release(UNKNOWN_TASK_DELAY, f'InvalidTask: {error}')
        self._fail(call, None, error)

    def _start(self, job: Job, call: Call, task: Any) -> None:
        call.interruptions = call.interruptions + 1 if call.status == 'RUNNING' else 0
        if not job.max_attempts and call.interruptions >= MAX_ATTEMPTS:
            self._fail(call, task, JobFailedError(f'{MAX_ATTEMPTS} attempts have timed out or lost their workers'))
        call.start(WORKER_ID)
        self._save(call)

    def _attempt(self, job: Job, call: Call, task: Any) -> None:
        result = call.result(task)
        task_started.send_robust(type(self._backend), task_result=result)
        context = [TaskContext(task_result=result)] if task.takes_context else []
        try:
            call.succeed(normalize_json(task.call(*context, *result.args, **result.kwargs)))
            call.record_body()  # normalize_json() accepts keys that JSON does not
        except BaseException as error:
            self._on_error(job, call, task, error)
        else:
            self._on_success(call, task)

    def _on_success(self, call: Call, task: Any) -> None:
        try:
            self._finish(call, task)
        except BurrowError as error:
            if error.status != 413:
                raise
            self._fail(call, task, error)

    def _on_error(self, job: Job, call: Call, task: Any, error: BaseException) -> None:
        if job.cancelled:  # the record belongs to the next attempt
            raise error
        if isinstance(error, Release) or (isinstance(error, Retry) and not job.is_last_attempt):
            call.status = 'READY'
            if isinstance(error, Retry):
                call.add_error(error)
            self._save(call)
            raise error
        self._fail(call, task, error)

    def _fail(self, call: Call, task: Any, error: BaseException) -> NoReturn:
        log.warning('task %s (%s) has failed: %r', call.id, call.task, error)
        call.fail(error)
        self._finish(call, task)
        raise RejectOrFinish(f'{type(error).__name__}: {message_text(error)}')._with_frames(error.__traceback__)

    def _finish(self, call: Call, task: Any) -> None:
        self._save(call)
        if task:
            task_finished.send_robust(type(self._backend), task_result=call.result(task))


def _has_own_id(job: Job) -> bool:
    """All runs of a schedule have the same body, so an id in it would name the same call each time."""
    return 'id' in job.json and not {'schedule', 'scheduled-at'} <= job.meta.keys()


def _parse(job: Job, queue: str) -> Call:
    """A schedule or another program needs to name only the task."""
    id = job.id if len(job.id) <= MAX_ID_LENGTH else hashlib.sha224(job.id.encode()).hexdigest()
    try:
        fields: dict[str, Any] = {**job.json}
        if not _has_own_id(job):
            fields['id'] = id
        call = Call(queue=queue, job_id=job.id, **fields)
        if (fields.keys() <= set(JOB_FIELDS) and isinstance(call.task, str) and isinstance(call.args, list)
                and isinstance(call.kwargs, dict)):
            return call
    except (TypeError, ValueError):
        pass
    reason = 'it is not a Django task, such as {"task": "app.tasks.name", "args": [], "kwargs": {}}'
    log.error('%s: message %r is rejected, because %s', job.queue, job.id, reason)
    raise Reject(reason)


def _close_broken_connections() -> None:
    """Without CONN_HEALTH_CHECKS, Django notices a restart of the database only when a query has failed."""
    db.close_old_connections()
    for connection in db.connections.all(initialized_only=True):
        if connection.connection is not None and not connection.is_usable():
            connection.close()


def _replace_broken_pooled(connection: Any, **_: object) -> None:
    """Runs when a task takes a connection. The whole pool is checked only after one has failed, because that check
    waits for every idle connection, and adds one to the pool. Oracle's pool checks its own, and other
    backends, such as django-db-geventpool, have a `pool` that is not psycopg's."""
    has_pool = connection.vendor == 'postgresql' and connection.settings_dict['OPTIONS'].get('pool')
    if not has_pool or not connection.pool or _is_reconnecting.get():
        return
    token = _is_reconnecting.set(True)  # connect() sends this signal again
    try:
        for _attempt in range(connection.pool.max_size):  # running tasks can return broken ones after the check
            if connection.is_usable():
                return
            connection.close()
            connection.pool.check()
            connection.connect()
    finally:
        _is_reconnecting.reset(token)
