"""What has become of a job."""
from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Literal, NamedTuple

from .values import parse_time

State = Literal['visible', 'delayed', 'claimed', 'done', 'dead', 'deleted', 'expired', 'dropped']


class PartCounts(NamedTuple):
    """The parts of a job. `queue` is the name of their queue, and `key` identifies them there."""

    queue: str
    key: str
    total: int
    done: int
    failed: int


def part_counts(job: Mapping[str, Any]) -> PartCounts | None:
    parts = job.get('parts')
    return PartCounts(*(parts[name] for name in PartCounts._fields)) if parts else None


class Part:
    """One part of a job, with its number. It has failed if it has ended other than 'done', or has `result_omitted`."""

    def __init__(self, part: Mapping[str, Any]) -> None:
        self.part: int = part['part']
        self.id: str = part['id']
        self.state: State = part['state']
        self.result: Any = part.get('result')
        self.result_omitted: str | None = part.get('result_omitted')
        self.last_error: str | None = (part.get('last_error') or {}).get('text')

    def __repr__(self) -> str:
        return f'<Part {self.part} {self.state}>'


class JobStatus:
    """A job in its queue, or its ending.

    Attributes:
        attempts: Includes a running one.
        ended: None until the job has ended.
        due: The end of a delay or back-off.
        result: Always None after `statuses`.
        result_omitted: Why the result of a job that is done was not kept, such as 'too_large' or 'invalid'.
        dead_letter: The `queue` and the `reason`, if the state is 'dead'.
        parts: None unless the job has sent all of its parts, and has not ended.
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
        self.parts = part_counts(job)

    def __repr__(self) -> str:
        return f'<JobStatus {self.id!r} {self.state}>'
