"""Reads the states and results of a job's parts, a page at a time."""
from __future__ import annotations

import urllib.parse
from collections.abc import Iterator
from typing import Any, Literal

from . import values
from .connections import Request
from .errors import BurrowError, Reject, Release
from .messages import Job
from .status import JobStatus, Part
from .transport import Transport

Parent = Job | JobStatus | str  # text is the key of its parts
PartFilter = Literal['live', 'done', 'failed', None]

PARTS_NOT_FOUND = '/problems/parts-not-found'
LIVE_PART_DELAY = 5


class PartReader:
    def __init__(self, transport: Transport, parent: Parent) -> None:
        self._transport = transport
        self._path = '/~parts/' + values.path_segment(_key_of(parent, transport.queue_name), 'key')

    def part_pages(self, state: PartFilter) -> Iterator[list[Part]]:
        if state not in ('live', 'done', 'failed', None):
            raise ValueError(f"`state` must be 'live', 'done' or 'failed', not {state!r}")
        return ([Part(part) for part in page['parts']] for page in self._pages(state))

    def result_pages(self) -> Iterator[list[Any]]:
        """Every page has the counters of all parts, so a failure shows before the first result."""
        try:
            for page in self._pages(None):
                if page['live'] or page['total'] is None:
                    raise Release(LIVE_PART_DELAY, 'a part is running again')
                if page['failed']:
                    raise self._outcome_of_failure(page['failed'], page['total'])
                yield [part.get('result') for part in page['parts']]
        except BurrowError as error:
            if error.type == PARTS_NOT_FOUND:
                raise Reject(f'its parts in {self._transport.queue_name} are gone') from error
            raise

    def _outcome_of_failure(self, failed: int, total: int) -> Reject | Release:
        first = next((part for page in self.part_pages('failed') for part in page), None)
        if first is None:
            return Release(LIVE_PART_DELAY, 'a part is running again')
        state = f'has no result ({first.result_omitted})' if first.result_omitted else f'is {first.state}'
        error = f': {first.last_error}' if first.last_error and not first.result_omitted else ''
        return Reject(f'{failed} of {total} parts failed; part {first.part} {state}{error}')

    def _pages(self, state: PartFilter) -> Iterator[dict[str, Any]]:
        parameters: dict[str, str] = {'state': state} if state else {}
        while True:  # until the last page
            page = self._transport.call(Request('GET', f'{self._path}?{urllib.parse.urlencode(parameters)}')).document
            yield page
            if page['next'] is None:
                return
            parameters['cursor'] = page['next']


def _key_of(parent: Parent, queue_name: str) -> str:
    if isinstance(parent, str):
        return parent
    if not isinstance(parent, (Job, JobStatus)):
        raise TypeError(f'expected a job, its status or the key of its parts, not {type(parent).__name__}')
    if parent.parts is None:
        raise ValueError(f'the job {parent.id!r} has no `parts`; a handler gets them once all have ended')
    if parent.parts.queue != queue_name.partition('/')[2]:
        raise ValueError(f'the parts of {parent.id!r} are in the queue {parent.parts.queue}, not in {queue_name}')
    return parent.parts.key
