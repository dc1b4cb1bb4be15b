"""What has become of a job."""
from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Literal

from .values import parse_time

State = Literal['visible', 'delayed', 'claimed', 'done', 'dead', 'deleted', 'expired', 'dropped']


class JobStatus:
    """A job in its queue, or its ending.

    Attributes:
        attempts: Includes a running one.
        ended: None until the job has ended.
        due: The end of a delay or back-off.
        result: Always None after `statuses`.
        result_omitted: Why the result of a job that is done was not kept, such as 'too_large' or 'invalid'.
        dead_letter: The `queue` and the `reason`, if the state is 'dead'.
    """

    def __init__(self, job: Mapping[str, Any]) -> None:
        self.id: str = job['id']
        self.state: State = job['state']
        self.attempts: int = job['attempts']
        self.created = parse_time(job['created'])
        self.ended = parse_time(job['ended']) if job['ended'] else None
        self.due = parse_time(job['due']) if 'due' in job else None
        self.progress: Any = job['progress']
        self.result: Any = job.get('result')
        self.result_omitted: str | None = job.get('result_omitted')
        self.last_error: str | None = (job['last_error'] or {}).get('text')
        self.dead_letter: dict[str, str] | None = job.get('dead_letter')

    def __repr__(self) -> str:
        return f'<JobStatus {self.id!r} {self.state}>'
