"""The blocking interface: `Queue`, and `work` for several queues."""
from __future__ import annotations

import contextlib
import functools
import itertools
import os
import ssl
import threading
import urllib.parse
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta, timezone
from typing import Any, Self

from . import values
from .batching import Batcher, can_share
from .connections import Request, Response
from .credentials import Credentials
from .encoding import encode_body, has_large_body, single_entry
from .errors import BurrowError
from .forks import PerProcess
from .lookups import read_status, read_statuses
from .messages import Job, StoredMessage, with_defaults
from .part_reader import Parent, PartFilter, PartReader
from .part_sender import begin_split, part_sender
from .proxy import Proxy
from .results import Results, Waiter
from .sending import IfClaimed, Sender
from .status import JobStatus, Part
from .transport import Transport
from .values import Duration, Meta, Name, Time
from .watching import Viewer, Watches
from .worker import Handler, Options, SignalWatch, Worker, blocking_handler


class Queue:
    """One queue. Threads can share the object, and it survives a fork.

    Args:
        url: `https://HOST/v1.0/ACCOUNT/QUEUE`, or a list with such a URL for each node.
        key: A key, or the text of a key file.
        key_file: The path of a key file, which is read again when it changes.
        deadline: How long a request is retried.
        ca_file: The certificate of a private CA. For other TLS settings, pass a `context`.
        proxy: `http://[USER:PASSWORD@]HOST[:PORT]`. Variables such as `https_proxy` are ignored.
        share_sends: False gives each `send` a request of its own.
    """

    def __init__(self, url: str | Sequence[str], key: str | None = None, *,
                 key_file: str | os.PathLike[str] | None = None, deadline: Duration = 60, ca_file: str | None = None,
                 context: ssl.SSLContext | None = None, proxy: str | None = None, share_sends: bool = True) -> None:
        if not isinstance(share_sends, bool):
            raise TypeError(f'`share_sends` must be True or False, not {share_sends!r}')
        self._shares_sends = share_sends
        credentials = Credentials(key, key_file)
        self._transport = Transport(url, credentials, values.seconds(deadline, 'deadline'), ca_file, context,
                                    Proxy(proxy) if proxy else None)
        self._send_batcher = PerProcess(functools.partial(Batcher, self._transport))
        self._result_waiters = PerProcess(functools.partial(Results, self._transport))
        self._add_job_watches()

    def _add_job_watches(self) -> None:
        results = self._result_waiters
        self._job_watches = PerProcess(lambda: Watches(results.get()))

    def __getstate__(self) -> dict[str, Any]:
        """Watches belong to their viewers, so a copy has its own."""
        return {name: value for name, value in vars(self).items() if name != '_job_watches'}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        self._add_job_watches()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def send(self, body: Any, *, id: Name | None = None, delay: Duration | None = None, at: Time | None = None,
             ttl: Duration | None = None, group: Name | None = None, priority: int | None = None,
             meta: Meta | None = None, traceparent: str | None = None, content_type: str | None = None,
             kind: Name | None = None, if_absent: bool = False, if_claimed: IfClaimed = None,
             idempotency_key: Name | None = None) -> str:
        """Stores one message, once however often the request is retried, and returns its id.

        Args:
            body: Bytes and text are stored as they are, and anything else as JSON.
            id: Replaces the message that has this id.
            delay, at: When the message is due.
            ttl: How long it is kept.
            kind: What sort of job it is, for the dashboard and the CLI. It is stored as the metadata `kind`.
            if_absent: Raises `DuplicateError` instead of replacing a message.
            if_claimed: 'replace' ends a running job's claim. With 'wait', and usually by default, the job finishes
                first.
            idempotency_key: Calls with the same key store one message, within the queue's `dedupe_window`.
        """
        message = with_defaults(body, dict(id=id, delay=delay, at=at, ttl=ttl, group=group, priority=priority,
                                           meta=meta, traceparent=traceparent, content_type=content_type, kind=kind))
        encode_body(message)
        if self._shares_sends and can_share(idempotency_key, if_absent, if_claimed) and not has_large_body(message):
            return self._send_batcher.get().send(single_entry(message))
        return Sender(self._transport, idempotency_key, if_claimed).send_one(message, if_absent)

    def send_many(self, messages: Iterable[Any], *, if_claimed: IfClaimed = None,
                  idempotency_key: Name | None = None, **options: Any) -> list[str]:
        """Sends bodies or `Message` objects in batches, and returns their ids. `options` are defaults for all."""
        if isinstance(messages, (str, bytes, Mapping)):
            raise TypeError('send_many() takes a list of messages; use send() for one')
        if 'if_absent' in options:
            raise TypeError('a batch cannot have `if_absent`; call send() for each message')
        if options.get('id') is not None:
            raise TypeError('one `id` for a batch would keep only its last message; give each Message its own')
        sender = Sender(self._transport, idempotency_key, if_claimed)
        return sender.send_all(with_defaults(item, options) for item in messages)

    def send_parts(self, job: Job, bodies: Iterable[Any], **options: Any) -> None:
        """Sends bodies or `Message` objects to this queue as the parts of a running job, numbered from 0.

        When its handler returns, the job waits until all parts have ended, and then runs again with `job.parts`. Every
        attempt must send the same parts. `options` are as for `send_many`, but all parts have one `group` and no `id`.
        """
        with part_sender(self._transport, job, begin_split(job), bodies, options) as sender:
            sender.send_all(bodies)

    def part_results(self, job: Parent) -> Iterator[Any]:
        """Yields the results of a job's parts in order.

        It raises `Reject` if a part has failed or the parts are gone, and `Release` while a redriven part is live.
        """
        return itertools.chain.from_iterable(PartReader(self._transport, job).result_pages())

    def parts(self, job: Parent, *, state: PartFilter = None) -> Iterator[Part]:
        """Yields the parts of a job, a status or a key in order. `state` selects 'live', 'done' or 'failed' ones."""
        return itertools.chain.from_iterable(PartReader(self._transport, job).part_pages(state))

    def get(self, id: Name) -> StoredMessage | None:
        """Looks up a message without claiming it. Returns None if it is not in the queue."""
        response = self._call_if_found('GET', f'/{values.path_segment(id, "id")}?detail=full')
        return StoredMessage(response.document) if response else None

    def status(self, id: Name) -> JobStatus | None:
        """Returns None if the id is unknown. Without `keep_finished`, that includes every job that has ended."""
        return read_status(self._transport.call, values.path_segment(id, 'id'))

    def statuses(self, ids: Iterable[Name]) -> list[JobStatus | None]:
        """Like `status` for any number of ids, in their order, but without results."""
        if isinstance(ids, (str, bytes)):
            raise TypeError('statuses() takes a list of ids; use status() for one')
        return list(read_statuses(self._transport.call, [values.path_segment(id, 'id') for id in ids]))

    def result(self, id: Name, timeout: Duration | None = None) -> Any:
        """Waits for the job's end, and returns what its handler has returned. Otherwise it raises a `ResultError`."""
        with contextlib.closing(Waiter(id, timeout)) as waiter:
            self._result_waiters.get().wait(waiter)
            return waiter.result()

    def watch(self, id: Name, timeout: Duration | None = None) -> Generator[JobStatus, None, None]:
        """Yields the job's status, then its changes, and finally its ending. It can skip intermediate values.

        Like `result`, it raises `UnknownJobError` and `ResultTimeoutError`. A job that fails is no error.
        """
        return self._job_watches.get().follow(Viewer(id, timeout))

    def cancel(self, id: Name) -> bool:
        """Deletes a message, and returns whether it was found. A running job is cancelled at its next heartbeat."""
        return self._call_if_found('DELETE', f'/{values.path_segment(id, "id")}') is not None

    def reschedule(self, id: Name, *, delay: Duration | None = None, at: Time | None = None) -> bool:
        """Changes when a message is due, and returns whether it was found. It fails while the job runs."""
        if (delay is None) == (at is None):
            raise TypeError('reschedule() needs either `delay` or `at`')
        if at is None:  # the API's relative form, `hide`, would change the claim of a running job
            at = datetime.now(timezone.utc) + timedelta(seconds=values.seconds(delay, 'delay'))
        query = urllib.parse.urlencode({'at': values.timestamp(at)})
        return self._call_if_found('POST', f'/{values.path_segment(id, "id")}?{query}') is not None

    def configure(self, settings: Mapping[str, Any] | None = None, **more: Any) -> Any:
        """Changes the given queue settings, and returns all of them."""
        body = values.settings_json({**(settings or {}), **more})
        return self._transport.call(Request('PATCH', '/~settings', body)).document

    def schedule(self, name: str, definition: Mapping[str, Any] | None = None, **more: Any) -> Any:
        """Creates or replaces a schedule, and returns it."""
        body = values.settings_json({**(definition or {}), **more})
        return self._transport.call(Request('PUT', f'/~schedules/{values.path_segment(name, "name")}', body)).document

    def delete_schedule(self, name: str) -> bool:
        """Deletes a schedule, and returns whether it was found. The messages that it has sent stay."""
        return self._call_if_found('DELETE', f'/~schedules/{values.path_segment(name, "name")}') is not None

    def stats(self) -> Any:
        """Returns the queue's counts, ages and rates."""
        return self._transport.call(Request('GET', '/~stats')).document

    def work(self, handler: Handler, *, concurrency: int = 1, hide: Duration = 30, grace: Duration = 25,
             job_timeout: Duration | None = None, exit_when_empty: bool = False, stop: threading.Event | None = None,
             signals: bool = True, worker_name: str | bool | None = None, processes: bool = False,
             initializer: Callable[[], object] | None = None) -> None:
        """Calls `handler` for each job, until SIGTERM, SIGINT or `stop`. `burrow.work` describes the options."""
        work({self: handler}, concurrency=concurrency, hide=hide, grace=grace, job_timeout=job_timeout,
             exit_when_empty=exit_when_empty, stop=stop, signals=signals, worker_name=worker_name, processes=processes,
             initializer=initializer)

    def close(self) -> None:
        """Closes the idle connections. The object remains usable."""
        self._transport.close()

    def _call_if_found(self, method: str, path: str) -> Response | None:
        try:
            return self._transport.call(Request(method, path))
        except BurrowError as error:
            if error.type in ('/problems/message-not-found', '/problems/schedule-not-found'):
                return None
            raise


def work(handlers: Mapping[Queue, Handler], *, concurrency: int = 1, hide: Duration = 30, grace: Duration = 25,
         job_timeout: Duration | None = None, exit_when_empty: bool = False, stop: threading.Event | None = None,
         signals: bool = True, worker_name: str | bool | None = None, processes: bool = False,
         initializer: Callable[[], object] | None = None) -> None:
    """Calls each queue's handler for its jobs, on threads or in processes, until SIGTERM, SIGINT or `stop`.

    Args:
        concurrency: How many jobs run at a time, in all queues together.
        hide: The time after which the jobs of a crashed worker run again. Jobs may take longer.
        grace: How long running jobs may take to finish at shutdown.
        job_timeout: A job that takes longer is cancelled and retried.
        exit_when_empty: Returns when no job runs and none can be claimed.
        signals: False leaves SIGTERM and SIGINT to the application, which then sets `stop`.
        worker_name: Replaces `HOST:PID:RANDOM` in the CLI and the dashboard. False sends no name.
        processes: Runs the handlers in one child process per slot, which is killed if it ignores a cancellation.
        initializer: Each such process calls it before its first job.
    """
    if not (isinstance(handlers, Mapping) and handlers and all(isinstance(queue, Queue) for queue in handlers)):
        raise TypeError('work() takes a dict with a handler for each Queue; for an AsyncQueue, use work_async()')
    options = Options(concurrency, hide, grace, job_timeout, exit_when_empty, worker_name, processes, initializer)
    sources = {queue._transport: handler if processes else blocking_handler(handler)
               for queue, handler in handlers.items()}
    worker = Worker(sources, options)
    with SignalWatch(signals) as watch:
        worker.run(watch, lambda: stop is not None and stop.is_set())
