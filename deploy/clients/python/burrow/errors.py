"""The errors that requests raise, and the outcomes that handlers raise. All can be pickled, for process pools."""
from __future__ import annotations

import copy
import math
from collections.abc import Mapping
from types import TracebackType
from typing import Any, Self, TypeVar

from .frames import message_text, stack_text
from .status import JobStatus
from .values import MAX_HIDE, Duration, seconds

MAX_ERROR_LENGTH = 1024
MAX_STACK_LENGTH = 1024
MAX_REASON_LENGTH = 256

AnyError = TypeVar('AnyError', bound=Exception)


class BurrowError(Exception):
    """A failed request, with the fields of the node's problem document. `status` is 0 if no response came.

    After `send_many`, `sent` has the id of each message that was tried, or None if it is not known to be stored.
    """

    def __init__(self, status: int, problem: Mapping[str, Any], retry_after: float = 0) -> None:
        super().__init__(status, problem)
        self.status = status
        self.retry_after = retry_after
        self.type: str | None = problem.get('type')
        self.detail: str = problem.get('detail') or problem.get('title') or 'unexpected response'
        self.request_id: str | None = problem.get('request_id')
        self.retryable: bool = problem.get('retryable', status in (0, 408, 429) or status >= 500)
        self.sent: list[str | None] = []

    def __str__(self) -> str:
        _, problem = self.args
        text = self.detail
        for field in problem.get('errors', ()):
            text += f'; {field.get("pointer")}: {field.get("detail")}'
        if self.status:
            text += f' ({self.status} {self.type or "from a proxy"})'
        return text


class DuplicateError(BurrowError):
    """`send` stored nothing, because `if_absent` found the id, or another message has used the `idempotency_key`."""


class ResultError(Exception):
    """`result` has no value to return. `job` is the last status that it has seen, if any."""

    def __init__(self, text: str, job: JobStatus | None = None) -> None:
        super().__init__(text)
        self.job = job


class ResultTimeoutError(ResultError, TimeoutError):
    """The job has not ended in time. It is not cancelled."""


class UnknownJobError(ResultError):
    """The job was never sent or was purged, its ending is too old, or the queue keeps no endings."""


class JobFailedError(ResultError):
    """The job is dead, deleted, expired or dropped."""


class ResultOmittedError(ResultError):
    """The job has succeeded, but its result could not be kept."""


def copy_of(error: AnyError) -> AnyError:
    """Callers cannot share an exception, because each adds its frames to the traceback."""
    try:
        own = copy.copy(error)
    except Exception:  # a foreign class whose constructor does not take its `args`
        return error
    own.__cause__ = error.__cause__
    return own.with_traceback(error.__traceback__)


class Outcome(Exception):
    """How a job ended. `fields` go into its entry of a `~settle` request."""

    def __init__(self, outcome: str, after: Duration | None = None, error: object = '') -> None:
        super().__init__(error)
        self.fields: dict[str, Any] = {'outcome': outcome}
        if after is not None:
            self.fields['after'] = math.ceil(min(max(seconds(after, 'after'), 0), MAX_HIDE))
        if text := _cut(message_text(error), MAX_ERROR_LENGTH):
            self.fields['error'] = text
        if isinstance(error, Outcome):  # which this one replaces
            self.fields.update({name: value for name, value in error.fields.items() if name == 'stack'})
        elif isinstance(error, BaseException):
            self._with_frames(error.__traceback__)

    def _with_frames(self, frames: TracebackType | None) -> Self:
        """Adds the frames of its error."""
        if 'error' in self.fields and (stack := _cut(stack_text(frames, MAX_STACK_LENGTH), MAX_STACK_LENGTH)):
            self.fields['stack'] = stack
        return self

    def __reduce__(self) -> tuple[Any, ...]:
        # By default, pickle would pass `args` to the constructor, but each subclass has its own parameters.
        return restore_outcome, (type(self), str(self)), vars(self)


def _cut(text: str, length: int) -> str:
    return text[:length].encode(errors='replace').decode()  # a node refuses lone surrogates


def restore_outcome(kind: type[Outcome], text: str) -> Outcome:
    outcome = kind.__new__(kind)
    outcome.args = (text,)
    return outcome


class Retry(Outcome):
    """Raise it to try the job again after the time `after`, or else after the queue's back-off."""

    def __init__(self, after: Duration | None = None, error: object = '') -> None:
        if isinstance(after, (str, BaseException)):
            raise TypeError(f'the first argument of Retry is the delay; write Retry(error={after!r})')
        super().__init__('retry', after, error)


class Reject(Outcome):
    """Raise it to make the job a dead letter now."""

    def __init__(self, error: object = '') -> None:
        super().__init__('reject', None, error)


class RejectOrFinish(Reject):
    """For a job whose failure is recorded elsewhere. If no dead-letter queue accepts it, it is done."""


class Release(Outcome):
    """Raise it to return the job for the time `after` without using up an attempt. The admin views show `reason`."""

    def __init__(self, after: Duration = 0, reason: object = None) -> None:
        super().__init__('release', after)
        if reason is not None and (text := _cut(str(reason), MAX_REASON_LENGTH)):
            self.fields['reason'] = text
