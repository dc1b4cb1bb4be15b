"""Runs handlers in child processes, one for each slot, so that a job that hangs or crashes costs only its own child.

    Processes  the slots of a worker
      Slot     starts its child, gives it jobs, and replaces it
        Child  one process, with its group and its pipes; child.py is what it runs

The worker keeps the claims. Its thread starts, kills and reaps the children, and leaves the pipe for jobs, which can
block, to the threads of its pool. A `ProcessPoolExecutor` would not do, because one death breaks all of its jobs.
"""
from __future__ import annotations

import contextlib
import functools
import inspect
import io
import logging
import math
import multiprocessing
import multiprocessing.util
import os
import pickle
import signal
import socket
import sys
import threading
import time
import weakref
from collections.abc import Callable, Sequence
from multiprocessing.connection import Connection
from typing import Any

from ..claim_protocol import RELEASE
from ..clock import real_time
from ..errors import Outcome, Retry
from ..frames import error_text
from ..greenlets import locks_block_greenlets, threads_are_greenlets
from ..messages import Job
from . import child
from .handlers import Handler, Starting
from .options import Options
from .threads import ThreadPool

STOP_TIME = 2  # before a child is killed; below CANCEL_TIME, so that its job is retried only when it is gone
CHECK_INTERVAL = 0.04  # a busy worker advances far more often
GATHER_TIME = 0.002  # after the start of a job
RESTART_PAUSE = 1  # after a child has ended without a job
MAX_FAILED_STARTS = 3  # in a row

MAIN_GUARD = "Each process imports the main module, which must call work() only under `if __name__ == '__main__':`"

log = logging.getLogger('burrow')

_worker_ends: weakref.WeakSet[Connection] = weakref.WeakSet()  # of the pipes that tell a child of the worker's death


class Child:
    """`load` and `run` block, and are for one thread of the pool at a time."""

    def __init__(self, slot: int) -> None:
        context = multiprocessing.get_context('spawn')  # neither the worker's threads nor CUDA survive a fork
        self._jobs, jobs = context.Pipe()
        cancellations, self._cancellations = context.Pipe(duplex=False)
        lifeline, self._lifeline = context.Pipe(duplex=False)
        _worker_ends.update((self._cancellations, self._lifeline))
        # A daemonic process could not start processes of its own.
        self._process = context.Process(target=child.main, args=(slot, jobs, cancellations, lifeline),
                                        name=f'burrow-slot-{slot}', daemon=False)
        with jobs, cancellations, lifeline:
            self._process.start()
            self._pid = self._process.pid or 0
            child.kill_when_closed(lifeline, self._pid)  # it has no group while it imports the main module
        self.has_imported_main = False
        self.load_error = ''
        self.is_killed = False

    def load(self, setup: bytes) -> bool:
        """Returns whether the child is ready for jobs."""
        with contextlib.suppress(EOFError, OSError):
            self._jobs.send_bytes(setup)
            self.has_imported_main = isinstance(self._jobs.recv(), child.Loading)
            reply = self._jobs.recv()
            if isinstance(reply, child.Ready):
                return True
            self.load_error = reply.text
        return False

    def run(self, handler_index: int, job: Job) -> Outcome | None:
        """Returns None if the pipe has closed first."""
        with contextlib.suppress(EOFError, OSError):
            self._jobs.send((handler_index, job, job._split and job._split.receipt))
            while isinstance(reply := self._jobs.recv(), child.Progress):
                job.progress(reply.value)
            return child.Ending.outcome(reply)
        return None

    def cancel(self, job_number: int) -> None:
        with contextlib.suppress(OSError):  # it has died
            self._cancellations.send(job_number)

    def has_exited(self) -> bool:
        """Reaps it. Neither the pipe nor the process's sentinel would tell, because its forks keep them open."""
        return self._process.exitcode is not None

    def exit_text(self) -> str:
        code = self._process.exitcode or 0
        return f'was killed by signal {-code}' if code < 0 else f'exited with code {code}'

    def disconnect(self) -> None:
        """Ends `load` and `run`, and makes an idle child exit."""
        with contextlib.suppress(OSError):
            pipe = socket.socket(fileno=self._jobs.fileno())
            try:
                pipe.shutdown(socket.SHUT_RDWR)
            finally:
                pipe.detach()

    def kill(self) -> None:
        """Kills its group too, also if the child itself has exited."""
        if self.is_killed:
            return
        self.is_killed = True
        self._process.kill()
        with contextlib.suppress(ProcessLookupError, PermissionError):  # macOS refuses a group of zombies
            os.killpg(self._pid, signal.SIGKILL)
        self.disconnect()

    def close(self) -> None:
        for pipe in (self._jobs, self._cancellations, self._lifeline):
            pipe.close()


class Slot:
    def __init__(self, number: int, setup: bytes, pool: ThreadPool) -> None:
        self.child: Child | None = None
        self.is_ready = False  # its child has loaded, and is not known to be ending
        self.job: Job | None = None  # until it has an outcome, which for a killed child is after the reaping
        self.error: RuntimeError | None = None  # the slot has given up
        self.start_at = -math.inf
        self._number = number
        self._setup = setup
        self._pool = pool
        self._report: Callable[[Outcome], None] = lambda _: None  # receives the outcome of `job`
        self._job_number = 0  # counted for each child
        self._is_pipe_in_use = False
        self._has_loaded = False
        self._starts_left = 1  # a failure of the first start is most likely a mistake in the program
        self._kill_at = math.inf

    def start_child(self) -> None:
        self._job_number, self._has_loaded, self._kill_at = 0, False, math.inf
        try:
            self.child = Child(self._number)
        except OSError as error:
            self._on_start_failed(error_text(error))
            return
        self._is_pipe_in_use = True
        self._pool.submit(functools.partial(self.child.load, self._setup), self._on_loaded)

    def start_job(self, handler_index: int, job: Job, report: Callable[[Outcome], None]) -> None:
        assert self.child and self.is_ready and not self.job
        if self.child.has_exited():  # since the last check, so the job is not to blame
            self.is_ready = False
            self._pool.post(report, RELEASE)
            return
        self.job, self._report, self._is_pipe_in_use = job, report, True
        self._job_number += 1
        self._pool.submit(functools.partial(self.child.run, handler_index, job), self._on_returned)

    def check(self, now: float) -> None:
        if not self.child:
            return
        if self.job and self.job.cancelled.is_set() and self._kill_at == math.inf:
            self.child.cancel(self._job_number)
            self._kill_at = now + STOP_TIME
        has_exited = self.child.has_exited()
        if has_exited or now >= self._kill_at:
            self.is_ready = False
            self.child.kill()
        if has_exited and not self._is_pipe_in_use:
            self._on_exited(self.child)

    def stop_child(self) -> None:
        if not self.child:
            return
        if self.job:  # whose claim is lost
            self.child.cancel(self._job_number)
        if self.is_ready:
            self.child.disconnect()
        else:
            self.child.kill()

    def forget_exited_child(self) -> None:
        """Replaces `check` once the worker has stopped."""
        if self.child and self.child.has_exited():
            self.child.kill()
            if not self._is_pipe_in_use:  # otherwise the pipes close when the pool's thread lets go of them
                self.child.close()
            self.child = None

    def _on_loaded(self, is_ready: bool) -> None:
        self._on_pipe_free(is_ready)
        if is_ready:
            self._has_loaded, self._starts_left = True, MAX_FAILED_STARTS

    def _on_returned(self, outcome: Outcome | None) -> None:
        self._on_pipe_free(outcome is not None)
        if outcome:
            self._end_job(outcome)

    def _on_pipe_free(self, has_succeeded: bool) -> None:
        """A child that has failed gets time to exit by itself, because its exit code explains the failure."""
        assert self.child
        self._is_pipe_in_use = False
        self.is_ready = has_succeeded and not self.child.is_killed
        self._kill_at = math.inf if self.is_ready else min(self._kill_at, real_time() + STOP_TIME)

    def _on_exited(self, ended: Child) -> None:
        ended.close()
        self.child = None
        if self.job:
            log.warning('the process of %r %s%s, and is replaced', self.job.id, ended.exit_text(),
                        ' after its job was cancelled' if self.job.cancelled.is_set() else '')
            self._end_job(Retry(error=f"the handler's process {ended.exit_text()}"))
        elif self._has_loaded:
            log.warning('the idle process of slot %d %s, and is replaced', self._number, ended.exit_text())
            self.start_at = real_time() + RESTART_PAUSE
        elif ended.has_imported_main:
            self._on_start_failed(ended.load_error or f'it {ended.exit_text()}')
        else:
            self._on_start_failed(f'it {ended.exit_text()}. {MAIN_GUARD}')

    def _end_job(self, outcome: Outcome) -> None:
        report, self._report, self.job = self._report, lambda _: None, None
        report(outcome)

    def _on_start_failed(self, reason: str) -> None:
        text = f'the process of slot {self._number} could not start: {reason}'
        self._starts_left -= 1
        if self._starts_left:
            log.warning('%s; retrying', text)
            self.start_at = real_time() + RESTART_PAUSE
        else:
            self.error = RuntimeError(text)
            self.start_at = math.inf


class Processes:
    def __init__(self, handlers: Sequence[Handler], options: Options, pool: ThreadPool) -> None:
        _check_platform()
        setup = _pickled(handlers, options.initializer)
        self.error: RuntimeError | None = None
        self._handlers = handlers
        self._slots = [Slot(number, setup, pool) for number in range(options.concurrency)]
        self._pool = pool
        self._last_started: list[tuple[Slot, Job]] = []
        self._gather_until = -math.inf
        self._check_at = -math.inf
        self._lock = threading.Lock()  # against `_kill_all` on the main thread
        self._is_closed = False
        # If the worker has a daemon thread, multiprocessing would wait for the children for ever when the program ends.
        self._finalizer = multiprocessing.util.Finalize(None, self._kill_all, exitpriority=0)

    def ready_slots(self) -> int:
        """Only these may claim, or healthy jobs would time out while a child loads."""
        return sum(slot.is_ready for slot in self._slots)

    def idle_slots(self) -> int:
        return sum(slot.is_ready and not slot.job for slot in self._slots)

    def start_jobs(self, handler: object, jobs: Starting) -> None:
        """Takes at most `idle_slots` jobs. The outcomes arrive on the worker's thread."""
        index = next(index for index, each in enumerate(self._handlers) if each is handler)
        idle = (slot for slot in self._slots if slot.is_ready and not slot.job)
        self._last_started = list(zip(idle, jobs))
        for slot, job in self._last_started:
            slot.start_job(index, job, jobs[job])
        self._gather_until = real_time() + GATHER_TIME

    def gather_outcomes(self) -> None:
        """Lets short jobs join the next request. Otherwise slots that became ready apart would never share one."""
        while (left := self._gather_until - real_time()) > 0:
            if not any(slot.job is job for slot, job in self._last_started):
                break
            self._pool.run_callbacks(left)
        self._last_started = []

    def advance(self, is_stopping: bool) -> None:
        now = real_time()
        if now < self._check_at:
            return
        self._check_at = now + CHECK_INTERVAL
        with self._lock:
            if self._is_closed:
                return
            for slot in self._slots:
                slot.check(now)
            if is_stopping:  # perhaps by a signal that has also ended a starting child
                return
            # One at a time, because a hundred starts would delay the heartbeat.
            if empty := next((slot for slot in self._slots if not slot.child and now >= slot.start_at), None):
                empty.start_child()
            self.error = next((slot.error for slot in self._slots if slot.error), None)

    def close(self) -> None:
        """Gives the children time to run their exit handlers, and then kills what is left of their groups."""
        try:
            for slot in self._slots:
                slot.stop_child()
            self._wait_for_exits()
        finally:
            self._finalizer()
        self._wait_for_exits()

    def _wait_for_exits(self) -> None:
        deadline = real_time() + STOP_TIME
        while real_time() < deadline and any(slot.child for slot in self._slots):
            time.sleep(CHECK_INTERVAL / 4)
            for slot in self._slots:
                slot.forget_exited_child()

    def _kill_all(self) -> None:
        with self._lock:
            self._is_closed = True
            for slot in self._slots:
                if slot.child:
                    slot.child.kill()


class SetupPickler(pickle.Pickler):
    """Notices what the main module defines, also inside a `partial` or a method's object."""

    part_of_main: object = None

    def reducer_override(self, value: object) -> Any:
        if getattr(value, '__module__', None) == '__main__':
            self.part_of_main = value
        return NotImplemented


def _children_import_main() -> bool:
    """multiprocessing skips the `__main__` of a package, a directory or an archive. A prompt has no file."""
    main = sys.modules['__main__']
    if spec := getattr(main, '__spec__', None):
        return bool(spec.name.rpartition('.')[2] != '__main__')
    return os.path.isfile(getattr(main, '__file__', ''))


def _check_platform() -> None:
    if os.name != 'posix':
        raise ValueError(f'`processes` needs process groups, which {sys.platform} lacks; use threads')
    if threads_are_greenlets() or locks_block_greenlets():
        raise ValueError('`processes` cannot be used with gevent or eventlet; run the worker in a program without them')
    if signal.getsignal(signal.SIGCHLD) == signal.SIG_IGN:
        raise ValueError('`processes` needs the exit codes of its children, so SIGCHLD must not be ignored')


def _pickled(handlers: Sequence[Handler], initializer: Callable[[], object] | None) -> bytes:
    for function in (*handlers, initializer):
        if inspect.iscoroutinefunction(function):
            raise TypeError(f'with `processes`, {function!r} cannot be async; call asyncio.run() in a plain function')
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(f'{function!r} must be a function, and not a generator')
    if not all(map(callable, handlers)):
        raise TypeError('the handler must be a function')
    setup = io.BytesIO()
    pickler = SetupPickler(setup)  # one for both, so that methods of one object still share it
    try:
        pickler.dump(initializer)
        pickler.dump(list(handlers))
    except Exception as error:  # __reduce__ can raise anything
        raise TypeError('with `processes`, the handler and the initializer must be picklable, as functions at the top '
                        f'level of a module are: {error_text(error)}') from None
    if pickler.part_of_main is not None and not _children_import_main():
        raise TypeError(f'with `processes`, {pickler.part_of_main!r} cannot be in __main__.py or an interactive '
                        'session, which the children do not import; move it to another module')
    return setup.getvalue()


def _close_worker_ends() -> None:
    """A fork of the worker must not keep its children alive."""
    for pipe in _worker_ends:
        pipe.close()


if hasattr(os, 'register_at_fork'):
    os.register_at_fork(after_in_child=_close_worker_ends)
