"""Looks up what has become of jobs."""
from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from .connections import Request, Response
from .errors import BurrowError
from .status import JobStatus
from .values import MAX_BATCH_ENTRIES

MAX_QUERY_BYTES = 6000  # nodes and proxies allow 8 KiB for the whole URL
JOB_NOT_FOUND = '/problems/job-not-found'

Send = Callable[[Request], Response]


def request_jobs(send: Send, suffix: str) -> Response:
    return send(Request('GET', '/~jobs' + suffix))


def read_status(send: Send, encoded_id: str) -> JobStatus | None:
    try:
        return JobStatus(request_jobs(send, '/' + encoded_id).document)
    except BurrowError as error:
        if error.type == JOB_NOT_FOUND:
            return None
        raise


def read_statuses(send: Send, encoded_ids: Sequence[str]) -> Iterator[JobStatus | None]:
    for query in _queries(encoded_ids):
        for job in request_jobs(send, '?' + query).document['jobs']:
            yield None if job['state'] == 'unknown' else JobStatus(job)


def read_results(send: Send, encoded_ids: Sequence[str]) -> Iterator[JobStatus | None]:
    """Yields None where only a lookup of that job has the result, or the reason why there will be none."""
    for query in _queries(encoded_ids):
        document = request_jobs(send, f'?{query}&detail=full').document
        for job in document['jobs']:
            is_known = job['state'] != 'unknown' and document['keep_finished']
            yield JobStatus(job) if is_known and (not job['ended'] or job.get('result_included')) else None


def _queries(encoded_ids: Sequence[str]) -> Iterator[str]:
    parameters: list[str] = []
    size = 0
    for encoded_id in encoded_ids:
        parameters.append('id=' + encoded_id)
        size += len(parameters[-1]) + 1
        if len(parameters) == MAX_BATCH_ENTRIES or size >= MAX_QUERY_BYTES:
            yield '&'.join(parameters)
            parameters, size = [], 0
    if parameters:
        yield '&'.join(parameters)
