"""A client for the Burrow message queue. It sends messages and runs workers, using only the standard library."""
from __future__ import annotations

import base64
import contextlib
import dataclasses
import datetime
import http.client
import inspect
import itertools
import json
import logging
import math
import os
import queue
import random
import re
import signal
import socket
import ssl
import threading
import time
import traceback
import urllib.parse
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

__all__ = ['BurrowError', 'Job', 'Message', 'Queue', 'Reject', 'Release', 'Retry']
_log = logging.getLogger('burrow')
_SECONDS_MAX, _BATCH_MAX, _BATCH_BYTES = 1209600, 100, 7 << 20
_TICK, _POLL_OPEN_TIME, _POLL_CLOSE_TIME, _DUPLICATE_TIME, _CANCEL_TIME, _FINAL_TIME = 0.05, 0.5, 0.25, 0.25, 3, 5
_FATAL = (400, 401, 403, 414, 421)  # not 404, which comes from a node that is not upgraded yet
_DEFERRED: Any = (inspect.iscoroutinefunction, inspect.isgeneratorfunction, inspect.isasyncgenfunction)
_ORDINARY = 'the handler must be an ordinary function, not async and not a generator'


class BurrowError(Exception):
    """A failed request. `status` is 0 without a response. After `send_many`, `sent` has the id of each message that
    was tried, or None if it is not known to be stored."""
    def __init__(self, status: int, problem: Mapping[str, Any], retry_after: float = 0) -> None:
        super().__init__(status, problem)
        self.status, self.retry_after = status, retry_after
        self.type: str | None = problem.get('type')
        self.detail: str = problem.get('detail') or problem.get('title') or 'unexpected response'
        self.request_id: str | None = problem.get('request_id')
        self.retryable: bool = problem.get('retryable', status in (0, 408, 429) or status >= 500)
        self.sent: list[str | None] = []

    def __str__(self) -> str:
        fields = ''.join(f'; {one.get("pointer")}: {one.get("detail")}' for one in self.args[1].get('errors', ()))
        return self.detail + fields + (f' ({self.status} {self.type or "from a proxy"})' if self.status else '')


class _Outcome(Exception):
    def __init__(self, outcome: str, after: float | None = None, error: object = '') -> None:
        super().__init__(error)
        self.fields: dict[str, Any] = {'outcome': outcome}
        if isinstance(after, (int, float)):
            self.fields['after'] = math.ceil(min(max(after, 0), _SECONDS_MAX))
        elif after is not None:
            raise TypeError('`after` must be a number of seconds')
        if text := str(error)[:1024].encode(errors='replace').decode():
            self.fields['error'] = text


class Retry(_Outcome):
    """Raise it to try the job again after `after` seconds, or else after the queue's back-off."""
    def __init__(self, after: float | None = None, error: object = '') -> None:
        super().__init__('retry', after, error)


class Reject(_Outcome):
    """Raise it to make the job a dead letter now."""
    def __init__(self, error: object = '') -> None:
        super().__init__('reject', None, error)


class Release(_Outcome):
    """Raise it to return the job for `after` seconds without using up an attempt."""
    def __init__(self, after: float = 0) -> None:
        super().__init__('release', after)


@dataclasses.dataclass
class Message:
    """A body with its options. Bytes and text are sent as they are, and anything else as JSON. Times are seconds."""
    body: Any
    id: str | None = None
    delay: float | None = None
    at: datetime.datetime | str | None = None
    ttl: int | None = None
    group: str | None = None
    priority: int | None = None
    meta: Mapping[str, str] | None = None
    traceparent: str | None = None
    content_type: str | None = None

    def _entry(self) -> dict[str, Any]:
        if isinstance(self.at, datetime.datetime) and self.at.utcoffset() is None:
            raise ValueError('`at` needs a time zone')
        entry = {**vars(self), 'delay': None, 'hide': None if self.delay is None else math.ceil(self.delay),
                 'at': self.at.isoformat() if isinstance(self.at, datetime.datetime) else self.at,
                 'meta': dict(self.meta) if self.meta else None}
        if isinstance(self.body, (bytes, bytearray, memoryview)):
            entry.update(body=None, body_base64=base64.b64encode(self.body).decode())
        elif not isinstance(self.body, str):
            entry.update(body=json.dumps(self.body, allow_nan=False, separators=(',', ':')),
                         content_type=self.content_type or 'application/json')
        return {name: value for name, value in entry.items() if value is not None}


class Job:
    """A claimed message. `cancelled` is set when the handler should stop; its result is then ignored."""
    def __init__(self, message: Mapping[str, Any], is_fifo: bool = False, confirmed: float = 0) -> None:
        self.id: str = message['id']
        self.body: bytes = base64.b64decode(message['body']) if 'body_encoding' in message else message['body'].encode()
        self.content_type: str = message['content_type']
        self.attempt: int = message['claims']
        self.group: str | None = message['group']
        self.meta: dict[str, str] = message['meta'] or {}
        self.traceparent: str | None = (message['trace'] or {}).get('traceparent')
        self.cancelled, self._entry = threading.Event(), {'id': self.id, 'receipt': message['receipt']}
        self._fifo_group, self._outcome, self._report_at = self.group if is_fifo else None, dict[str, Any](), 0.0
        self._confirmed = confirmed  # when the last request that claimed or extended it was sent

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    def _run(self, handler: Callable[[Job], object]) -> _Outcome:
        try:
            if inspect.isawaitable(value := handler(self)) or inspect.isgenerator(value) or inspect.isasyncgen(value):
                raise TypeError(_ORDINARY)
            return _Outcome('done')
        except _Outcome as outcome:
            return outcome
        except BaseException as error:
            _log.exception('attempt %d of %r failed', self.attempt, self.id)
            return Retry(None, ''.join(traceback.format_exception_only(type(error), error)).strip())


def _back_off() -> Iterator[float]:
    return (min(0.1 * 2 ** min(failures, 7), 10) * random.uniform(0.5, 1) for failures in itertools.count())


def _problem_of(result: Mapping[str, Any], request_id: str | None = None) -> BurrowError:
    return BurrowError(result['status'], {'request_id': request_id, **result.get('problem', {})})


class Queue:
    """One queue, at the URL `https://HOST/v1.0/ACCOUNT/QUEUE` or at a list of them, one for each node. Requests are
    retried for `deadline` seconds. Threads can share the object, and it survives a fork."""
    def __init__(self, url: str | Sequence[str], key: str | None = None, *, deadline: float = 60,
                 ca_file: str | None = None, context: ssl.SSLContext | None = None) -> None:
        self._urls = [urllib.parse.urlsplit(one.rstrip('/')) for one in ([url] if isinstance(url, str) else url)]
        pattern = r'https?://[^/?#@]+(/[^?#]*)?/v1\.0/[^/?#]+/(?!~)[^/?#]+'
        if not self._urls or not all(re.fullmatch(pattern, one.geturl()) and one.port != 0 for one in self._urls):
            raise ValueError('the URL of a queue must be http[s]://HOST[:PORT]/v1.0/ACCOUNT/QUEUE')
        token = re.search(r'^ *(?:token *= *)?([\w.=-]+)\s*$', key or '', re.MULTILINE | re.ASCII)
        if key and not token:
            raise ValueError('the key must be brw_ID_SECRET, or the text of a key file')
        self._headers = {'Authorization': 'Bearer ' + token[1]} if token else {}
        if context is None and any(one.scheme == 'https' for one in self._urls):
            context = ssl.create_default_context(cafile=ca_file)
        self._context, self._deadline, self._endpoint = context, deadline, 0
        self._idle: dict[tuple[int, int], list[http.client.HTTPConnection]] = {}  # by process and endpoint

    def send(self, body: Any, *, id: str | None = None, delay: float | None = None,
             at: datetime.datetime | str | None = None, ttl: int | None = None, group: str | None = None,
             priority: int | None = None, meta: Mapping[str, str] | None = None, traceparent: str | None = None,
             content_type: str | None = None) -> str:
        """Stores one message, once however often the request is retried, and returns its id."""
        return self.send_many([Message(body, id, delay, at, ttl, group, priority, meta, traceparent, content_type)])[0]

    def send_many(self, messages: Iterable[Any], **options: Any) -> list[str]:
        """Sends bodies or `Message` objects in batches, and returns their ids. `options` are defaults for all."""
        if isinstance(messages, (str, bytes, Mapping)):
            raise TypeError('send_many() takes a list of messages; use send() for one')
        sent, batch, size = list[Any](), list[str](), 0
        try:
            for item in messages:
                own = vars(item) if isinstance(item, Message) else {'body': item}
                fields = {**options, **{name: value for name, value in own.items() if value is not None}}
                entry = json.dumps(Message(**{**fields, 'body': own['body']})._entry(), ensure_ascii=False)
                size += (length := len(entry.encode()))
                if batch and (len(batch) == _BATCH_MAX or size > _BATCH_BYTES):
                    self._send_batch(batch, sent)
                    batch, size = [], length
                batch.append(entry)
            if batch:
                self._send_batch(batch, sent)
        except BurrowError as error:
            error.sent = sent
            raise
        return sent

    def configure(self, settings: Mapping[str, Any] | None = None, **more: Any) -> Any:
        """Changes the given queue settings, and returns all of them."""
        return self._call('PATCH', '/~settings', {**(settings or {}), **more})

    def schedule(self, name: str, definition: Mapping[str, Any] | None = None, **more: Any) -> Any:
        """Creates or replaces a schedule, and returns it."""
        return self._call('PUT', '/~schedules/' + urllib.parse.quote(name, safe=''), {**(definition or {}), **more})

    def stats(self) -> Any:
        return self._call('GET', '/~stats', None)

    def work(self, handler: Callable[[Job], object], *, concurrency: int = 1, hide: int = 30, grace: float = 25,
             exit_when_empty: bool = False, stop: threading.Event | None = None) -> None:
        """Calls `handler` for each job, on `concurrency` threads, until SIGTERM, SIGINT or `stop`."""
        if not callable(handler) or any(is_deferred(handler) for is_deferred in _DEFERRED):
            raise TypeError(_ORDINARY)
        if not (isinstance(concurrency, int) and 1 <= concurrency <= 100 and 1 <= hide <= _SECONDS_MAX and grace >= 0):
            raise ValueError('work() needs a whole concurrency from 1 to 100, hide 1 to 1209600 and grace from 0')
        worker = _Worker(self, concurrency, math.ceil(hide), grace, exit_when_empty)
        numbers = (signal.SIGTERM, signal.SIGINT) if threading.current_thread() is threading.main_thread() else ()
        with contextlib.ExitStack() as restore:
            for number in numbers:
                restore.callback(signal.signal, number, signal.signal(number, worker.on_signal) or signal.SIG_DFL)
            worker.run(handler, stop or threading.Event())

    def close(self) -> None:
        """Closes the idle connections. The object remains usable."""
        idle, self._idle = self._idle, {}
        for connection in itertools.chain(*idle.values()):
            connection.close()

    def _send_batch(self, entries: list[str], sent: list[Any]) -> None:
        body, key, start = f'{{"messages":[{",".join(entries)}]}}'.encode(), os.urandom(16).hex(), len(sent)
        sent += [None] * len(entries)

        def attempt(timeout: float) -> None:  # with the same key, a node tries only the entries that it has refused
            reply, headers = self._request('POST', '/~messages', body, key, timeout)
            sent[start:] = [one['id'] if one['status'] < 300 else None for one in reply['results']]
            if errors := [_problem_of(r, headers['X-Request-Id']) for r in reply['results'] if r['status'] >= 300]:
                raise min(errors, key=lambda error: error.retryable)
        self._retry(attempt)

    def _call(self, method: str, path: str, document: Any) -> Any:
        body = None if document is None else json.dumps(document).encode()
        return self._retry(lambda timeout: self._request(method, path, body, None, timeout)[0])

    def _retry(self, attempt: Callable[[float], Any]) -> Any:
        end = time.monotonic() + self._deadline
        for delay in _back_off():
            try:
                return attempt(min(max(end - time.monotonic(), 1), 15))
            except BurrowError as error:
                if error.retry_after >= (left := end - time.monotonic()) or not error.retryable:
                    raise
                time.sleep(min(max(delay, error.retry_after), left))

    def _request(self, method: str, path: str, body: bytes | None, key: str | None, timeout: float,
                 watch: Callable[[socket.socket | None], None] = lambda _: None) -> tuple[Any, http.client.HTTPMessage]:
        """One attempt; a failure selects the next endpoint. `watch` is told the socket while it is in use."""
        endpoint = self._endpoint
        url, idle = self._urls[endpoint], self._idle.setdefault((os.getpid(), endpoint), [])
        headers = {**self._headers, 'Content-Type': 'application/json', **({'Idempotency-Key': key} if key else {})}
        try:
            connection, is_reused = idle.pop(), True
        except IndexError:
            connection, is_reused = (http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self._context)
                                     if url.scheme == 'https' else
                                     http.client.HTTPConnection(url.netloc, timeout=timeout)), False
        try:
            if not is_reused:
                connection.connect()
            connection.sock.settimeout(timeout)
            watch(connection.sock)
            with contextlib.suppress(BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):  # an early refusal
                connection.request(method, urllib.parse.quote(url.path, safe='/%') + path, body, headers)
            response = connection.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            if is_reused and not isinstance(error, socket.timeout):  # the node may have closed it while it was idle
                return self._request(method, path, body, key, timeout, watch)
            self._endpoint = (endpoint + 1) % len(self._urls)
            raise BurrowError(0, {'detail': f'no response from {url.scheme}://{url.netloc}: {error}',
                                  'retryable': not isinstance(error, ssl.SSLCertVerificationError)}) from error
        finally:
            watch(None)
        if connection.sock is not None:
            idle.append(connection)
        document: dict[str, Any] = {}
        with contextlib.suppress(ValueError, TypeError):
            document = {**json.loads(text)}
        if response.status < 300 and document:
            return document, response.headers
        self._endpoint = (endpoint + 1) % len(self._urls)
        after = response.headers.get('Retry-After', '')
        raise BurrowError(response.status, document, min(int(after), 60) if after.isdecimal() else 0)


class _Worker:
    """Two threads claim and report outcomes, so that one can wait in a poll. A third extends the claims, and the
    caller's watches deadlines and signals. Each holds `lock` except while it waits for a node or a handler."""
    def __init__(self, source: Queue, concurrency: int, hide: int, grace: float, exit_when_empty: bool) -> None:
        self.source, self.concurrency, self.hide, self.exit_when_empty = source, concurrency, hide, exit_when_empty
        self.lock, self.warning, self.grace, self.pid = threading.Condition(threading.Lock()), '', grace, os.getpid()
        self.jobs: list[Job] = []  # in order, until a node confirms the outcome or the claim is lost
        self.running, self.reporting = set[Job](), set[Job]()  # until the handler returns, or a node responds
        self.ready: queue.SimpleQueue[Job | None] = queue.SimpleQueue()
        self.is_claiming = self.is_stopping = self.is_poll_closed = self.has_reached = self.has_ended = False
        self.grace_ends, self.give_up_at, self.paused_until, self.poll_sent = math.inf, math.inf, 0.0, 0.0
        self.failures, self.signal, self.signalled_at = itertools.count(1), 0, 0.0
        self.poll: socket.socket | None = None
        self.error: Exception | None = None

    def on_signal(self, number: int, _: object) -> None:
        if os.getpid() != self.pid:  # a handler has forked
            signal.signal(number, signal.SIG_DFL)
            os.kill(os.getpid(), number)
        elif not self.signal:
            self.signal, self.signalled_at = number, time.monotonic()
        elif number != self.signal or time.monotonic() > self.signalled_at + _DUPLICATE_TIME:
            self.grace = 0

    def run(self, handler: Callable[[Job], object], stop: threading.Event) -> None:
        with self.lock:
            try:
                for task in (self.settle, self.settle, self.extend, *[lambda: self.work(handler)] * self.concurrency):
                    threading.Thread(target=self.repeat, args=(task,), name='burrow', daemon=True).start()
                while not self.is_stopping or self.unfinished() or (
                        (self.jobs or self.is_claiming) and time.monotonic() < self.give_up_at):
                    self.unlocked(time.sleep, _TICK)
                    if self.is_stopping or self.signal or stop.is_set():
                        self.stop(self.grace)
                    self.advance(time.monotonic())
            finally:
                self.has_ended = True
                self.stop(0)
                for _ in range(self.concurrency):
                    self.ready.put(None)
        if self.error or self.jobs:
            raise self.error or BurrowError(0, {'detail': 'no node confirmed the last outcomes'})

    def repeat(self, task: Callable[[], object]) -> None:
        with self.lock:
            try:
                while not self.has_ended:
                    task()
            except Exception as error:
                self.error, self.give_up_at = self.error or error, 0
                self.stop(0)

    def unlocked(self, function: Callable[..., Any], *arguments: Any) -> Any:
        self.lock.release()
        try:
            return function(*arguments)
        finally:
            self.lock.acquire()

    def unfinished(self) -> list[Job]:
        return [job for job in self.jobs if not job._outcome]

    def stop(self, grace: float) -> None:
        self.is_stopping, self.grace_ends = True, min(self.grace_ends, (now := time.monotonic()) + grace)
        if not self.unfinished():
            self.give_up_at = min(self.give_up_at, now + _FINAL_TIME)
        if self.poll:
            self.paused_until = now + _POLL_CLOSE_TIME  # or the poll could claim what is released
            if now >= self.poll_sent + _POLL_OPEN_TIME or self.has_ended:  # a younger one may be about to return
                self.is_poll_closed = True
                with contextlib.suppress(OSError):
                    socket.socket.shutdown(self.poll, socket.SHUT_RDWR)

    def watch_poll(self, connection: socket.socket | None) -> None:
        with self.lock:
            self.poll, self.poll_sent = connection, time.monotonic()
            if connection and (self.is_poll_closed or self.has_ended):
                raise ConnectionAbortedError('the worker is stopping')

    def advance(self, now: float) -> None:
        for job in self.unfinished():
            if job in self.running and now >= job._confirmed + self.hide:
                self.finish(job, Release(), is_lost=True)
            elif self.is_stopping and (job not in self.running or now >= self.grace_ends + _CANCEL_TIME):
                self.finish(job, Release())
            elif now >= self.grace_ends:
                job.cancelled.set()
        earlier = set[str]()  # a job waits for those with its id or fifo group, and for an extension of an old claim
        for job in [*self.running.difference(self.jobs), *self.jobs]:
            names = {job.id, '/' + job._fifo_group} if job._fifo_group else {job.id}  # no id has a slash
            if (not job._outcome and job not in self.running and earlier.isdisjoint(names) and not self.is_stopping
                    and now < job._confirmed + self.hide * 2 / 3):
                self.running.add(job)
                self.ready.put(job)
            earlier |= names
        self.lock.notify_all()

    def finish(self, job: Job, outcome: _Outcome, is_lost: bool = False) -> None:
        job._outcome = job._outcome or outcome.fields
        if job._fifo_group and outcome.fields['outcome'] != 'done' and job in self.jobs:
            for later in self.jobs[self.jobs.index(job):]:
                if later._fifo_group == job._fifo_group and later not in self.running:
                    later._outcome = later._outcome or Release().fields
        if is_lost:
            _log.warning('lost the claim on %r, which may run again', job.id)
            self.jobs.remove(job)
            job.cancelled.set()
        self.lock.notify_all()

    def work(self, handler: Callable[[Job], object]) -> None:
        if job := self.unlocked(self.ready.get):
            outcome = self.unlocked(job._run, handler)
            self.running.remove(job)
            self.finish(job, Release() if job.cancelled.is_set() else outcome)

    def post(self, path: str, document: Any, key: str | None = None, wait: int = 0) -> Any:
        return self.unlocked(self.source._request, 'POST', path, json.dumps(document).encode(), key,
                             wait + min(max(self.hide / 3, 1), 30), self.watch_poll if wait else lambda _: None)

    def back_off(self, error: BurrowError, delay: float) -> None:
        self.has_reached |= error.type is not None and error.status not in (404, 405)  # not a proxy or a redirect
        may_give_up = not self.has_reached and (self.exit_when_empty or not (error.status or error.retryable))
        if error.status in _FATAL or (next(self.failures) >= len(self.source._urls) and may_give_up):
            raise error
        if str(error) != self.warning:
            _log.warning('%s; retrying', error)
        self.warning, was_stopping = str(error), self.is_stopping
        self.lock.wait_for(lambda: self.is_stopping != was_stopping, min(max(delay, error.retry_after), self.hide / 6))

    def extend(self) -> None:
        self.unlocked(time.sleep, _TICK)
        for delay in _back_off():
            jobs, now = sorted(self.jobs, key=lambda job: job._confirmed)[:_BATCH_MAX], time.monotonic()
            if self.has_ended or not jobs or now < jobs[0]._confirmed + self.hide / 3:
                return
            try:  # finished jobs are included, because their outcomes may take long to be confirmed
                reply, _ = self.post('/~extend', {'hide': self.hide, 'messages': [job._entry for job in jobs]})
                for job, result in zip(jobs, reply['results']):
                    if result['status'] < 300 or (result['status'] in (404, 412) and job._outcome):
                        job._confirmed = now
                    elif result['status'] in (404, 412):
                        self.finish(job, Release(), is_lost=True)
                if (worst := max(reply['results'], key=lambda result: int(result['status'])))['status'] < 429:
                    return
                raise _problem_of(worst)
            except BurrowError as error:
                self.back_off(error, delay)

    def settle(self) -> None:
        now = time.monotonic()
        jobs = [job for job in self.jobs if job._outcome and job._report_at <= now and job not in self.reporting][:100]
        may_claim = not (self.is_claiming or self.is_stopping or len(self.jobs) > 2 * _BATCH_MAX)
        limit = self.concurrency - len(self.running.union(self.unfinished())) if may_claim else 0
        if not (jobs or limit) or now < self.paused_until:
            self.lock.wait(1)
            return
        # A claim is counted from the start of its poll, so most of it should remain at the end.
        wait = 0 if jobs else min(len(self.jobs), 1) if self.exit_when_empty else min(max(self.hide // 3, 1), 20)
        path = f'/~settle?take=true&hide={self.hide}&limit={limit}&wait={wait}' if limit else '/~settle'
        entries, key = [job._entry | job._outcome for job in jobs], os.urandom(16).hex() if limit else None
        was_idle, self.is_claiming = len(jobs) == len(self.jobs), self.is_claiming or limit > 0
        self.reporting.update(jobs)
        for delay in _back_off():  # each retry is identical, because of the key
            try:
                reply, headers = self.post(path, {'messages': entries}, key, wait)
                self.confirm(jobs, reply['results'])
                jobs, self.has_reached = [], True
                if 'take_error' in reply:
                    raise _problem_of(reply['take_error'])
                is_fifo, self.warning = headers['Burrow-Groups'] == 'fifo', ''
                self.jobs += [Job(message, is_fifo, now) for message in reply.get('messages', ())]
                if self.exit_when_empty and limit and was_idle and not self.jobs:
                    self.stop(0)
                elif wait and not reply['messages']:  # a node that is shutting down ends its polls early
                    self.paused_until = max(self.paused_until, now + 2 * _TICK)
                break
            except BurrowError as error:
                if is_refused := limit > 0 and error.status in _FATAL:  # running jobs may still be able to finish
                    self.error = self.error or error
                if is_refused or (self.exit_when_empty and not self.jobs and error.type == '/problems/queue-paused'):
                    _log.warning('%s; stopping', error)
                    self.stop(self.grace)
                if is_refused or self.has_ended or (self.is_stopping and not jobs):
                    break
                if key and error.type == '/problems/dedupe-full':
                    key = None
                else:
                    self.back_off(error, delay)
        self.reporting.difference_update(jobs)
        self.is_claiming = self.is_claiming and not limit
        self.advance(time.monotonic())

    def confirm(self, jobs: list[Job], results: list[Any]) -> None:
        for job, result in zip(jobs, results):
            self.reporting.remove(job)
            if result['status'] < 300 or result['status'] == 404:  # 404 also follows a lost response
                self.jobs.remove(job)
            elif _problem_of(result).type == '/problems/no-dead-letter':
                _log.warning('%r is retried in an hour, because no dead-letter queue accepts it. To set one, call '
                             "configure(dead_letter={'queue': NAME, 'max_claims': 5})", job.id)
                job._outcome = Retry(3600, job._outcome.get('error', '')).fields
            elif result['status'] >= 429 and time.monotonic() < job._confirmed + self.hide:
                job._report_at = time.monotonic() + _POLL_CLOSE_TIME
            else:
                self.finish(job, Release(), is_lost=True)
