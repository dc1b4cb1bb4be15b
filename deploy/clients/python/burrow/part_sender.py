"""Sends the parts of a job.

A node stores each number once, so these requests need no idempotency key and no order, and several are in flight. The
last batch waits for the others, because it carries the total.
"""
from __future__ import annotations

import collections
import contextlib
import contextvars
import threading
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import Future
from typing import Any

from . import values
from .connections import Request, Response
from .encoding import single_entry
from .errors import Release
from .executor import DaemonExecutor
from .greenlets import locks_block_greenlets
from .messages import Job, with_defaults
from .reports import compact_json
from .split import NOT_RUNNING, Split
from .transport import Transport, call_cancelled

MAX_PARTS = 100_000
MAX_IN_FLIGHT = 4
MAX_BYTES = 512 << 10  # proxies usually accept 1 MiB

Batch = list[bytes]  # entries in JSON


def begin_split(job: Job) -> Split:
    """From now on, the job cannot end as done."""
    if not isinstance(job, Job):
        raise TypeError(f'the first argument of send_parts() must be the running job, not {type(job).__name__}')
    if job._split is None:
        raise RuntimeError(NOT_RUNNING)
    job._split.begin()
    return job._split


@contextlib.contextmanager
def part_sender(transport: Transport, job: Job, split: Split, bodies: object,
                options: Mapping[str, Any]) -> Iterator[PartSender]:
    """Records any failure in `split`, and then ends the retries of the other batches."""
    with split.recording_failure():
        if isinstance(bodies, (str, bytes, Mapping)):
            raise TypeError('send_parts() takes a list or another iterable, with one body for each part')
        with contextlib.closing(PartSender(transport, job, split, options)) as sender:
            yield sender


class PartSender:
    """An event loop takes the steps of `send_all` itself. Of those, only `add` does not block."""

    def __init__(self, transport: Transport, job: Job, split: Split, options: Mapping[str, Any]) -> None:
        account, _, queue = job.queue.partition('/')
        if transport.queue_name.partition('/')[0] != account:
            raise ValueError(f'a job of {job.queue} cannot have parts in {transport.queue_name}; use its own account')
        self._options = dict(options)
        envelope: dict[str, object] = {'parent': {'queue': queue, 'id': job.id, 'receipt': split.receipt}}
        if (group := self._options.pop('group', None)) is not None:
            envelope['group'] = values.text(group, 'group')
        self._envelope = compact_json(envelope)[1:-1]
        self._transport = transport
        self._job = job
        self._split = split
        self._count = 0
        self._batch: Batch = []
        self._batch_bytes = 0
        self._executor = DaemonExecutor(MAX_IN_FLIGHT)
        self._in_flight: collections.deque[Future[Response]] = collections.deque()
        self._closed = threading.Event()

    def send_all(self, bodies: Iterable[object]) -> None:
        for body in bodies:
            if batch := self.add(body):
                self.submit(batch)
        self.finish()

    def add(self, body: object) -> Batch | None:
        """Returns the previous batch if this part begins a new one."""
        self._check_job()
        entry = self._entry(body)
        self._count += 1
        full = None
        if self._batch and (len(self._batch) == values.MAX_BATCH_ENTRIES or self._batch_bytes + len(entry) > MAX_BYTES):
            full, self._batch, self._batch_bytes = self._batch, [], 0
        self._batch.append(entry)
        self._batch_bytes += len(entry)
        return full

    def submit(self, batch: Batch) -> None:
        if locks_block_greenlets():
            self._post(batch)
            return
        while self._in_flight and (len(self._in_flight) == MAX_IN_FLIGHT or self._in_flight[0].done()):
            self._in_flight.popleft().result()
        context = contextvars.copy_context()
        context.run(call_cancelled.set, self._closed)
        self._in_flight.append(self._executor.submit(lambda: context.run(self._post, batch)))

    def finish(self) -> None:
        for future in self._in_flight:
            future.result()
        self._split.key = self._post(self._batch, self._count).document['key']

    def close(self) -> None:
        self._closed.set()

    def _check_job(self) -> None:
        if self._job.cancelled.is_set():
            raise Release(reason='it was cancelled while it sent its parts')
        if self._split.is_closed or self._closed.is_set():
            raise RuntimeError(NOT_RUNNING)

    def _entry(self, body: object) -> bytes:
        if self._count == MAX_PARTS:
            raise ValueError(f'a job can have at most {MAX_PARTS} parts; let its parts send parts of their own')
        message = with_defaults(body, self._options)
        if message.id is not None or message.group is not None:
            raise TypeError('a part cannot have an `id` or its own `group`; pass one `group` to send_parts()')
        return b'{"part":%d,%b' % (self._count, single_entry(message).json[1:])

    def _post(self, batch: Batch, total: int | None = None) -> Response:
        """Sends only the refused entries again. A queue that keeps accepting some renews the deadline."""
        def check(response: Response) -> None:
            results = response.document.get('results', [])
            errors = [response.error_of(result) for result in results if result['status'] >= 300]
            if final := next((error for error in errors if not error.retryable), None):
                raise final
            if errors and len(errors) == len(results):
                raise errors[0]

        while True:  # each repetition has fewer entries
            response = self._transport.call(self._request(batch, total), check, on_retry=self._check_job)
            results = response.document.get('results', [])
            batch = [entry for entry, result in zip(batch, results) if result['status'] >= 300]
            if not batch:
                return response

    def _request(self, batch: Batch, total: int | None) -> Request:
        members = [self._envelope]
        if batch:
            members.append(b'"messages":[%b]' % b','.join(batch))
        if total is not None:
            members.append(b'"total":%d' % total)
        return Request('POST', '/~parts', b'{%b}' % b','.join(members))
