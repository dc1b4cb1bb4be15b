"""What runs in a child of `work(processes=True)`. processes.py is the other end of its three pipes.

    jobs           the pickled handlers and then one job at a time; back go `Loading`, `Ready` or `LoadFailure`,
                   and for each job its `Progress` and its `Ending`
    cancellations  the number of a job that should stop, counted from 1
    lifeline       nothing. Only the worker has its other end, so it closes when the worker dies
"""
from __future__ import annotations

import contextlib
import io
import logging
import os
import pickle
import signal
import sys
import threading
from collections.abc import Sequence
from multiprocessing.connection import Connection
from typing import Any, NamedTuple

from ..errors import Outcome, RejectOrFinish, restore_outcome
from ..frames import error_text, message_text
from ..messages import Job
from ..reports import Done, Reports
from ..split import Split
from .handlers import Handler, run_handler

if sys.platform == 'linux':
    import fcntl

PROGRESS_INTERVAL = 0.1
STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT)

log = logging.getLogger('burrow')


class Loading:
    """The child has imported the main module."""


class Ready:
    """The initializer has returned."""


class LoadFailure(NamedTuple):
    text: str


class Progress(NamedTuple):
    value: object


class Ending(NamedTuple):
    """An outcome without the application's own subclass, which pickle may be unable to pass."""

    kind: type[Outcome]
    text: str
    fields: dict[str, Any]

    @classmethod
    def of(cls, outcome: Outcome) -> Ending:
        kind = next(kind for kind in (Done, RejectOrFinish, Outcome) if isinstance(outcome, kind))
        return cls(kind, message_text(outcome), outcome.fields)

    def outcome(self) -> Outcome:
        outcome = restore_outcome(self.kind, self.text)
        outcome.fields = self.fields
        return outcome


def kill_when_closed(lifeline: Connection, target: int) -> None:
    """Makes Linux kill a process, or a group if `target` is negative. A thread would need the interpreter lock."""
    if sys.platform == 'linux':
        fcntl.fcntl(lifeline, fcntl.F_SETOWN, target)
        fcntl.fcntl(lifeline, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(lifeline, fcntl.F_SETFL, fcntl.fcntl(lifeline, fcntl.F_GETFL) | os.O_ASYNC)


def main(slot: int, jobs: Connection, cancellations: Connection, lifeline: Connection) -> None:
    os.setsid()
    _leave_signals_to_worker()
    os.environ['BURROW_SLOT'] = str(slot)
    for pipe in (jobs, cancellations, lifeline):
        os.set_inheritable(pipe.fileno(), False)
    with contextlib.suppress(EOFError, ConnectionError):  # the worker has stopped
        setup = jobs.recv_bytes()  # which the worker sends after its own call of kill_when_closed()
        kill_when_closed(lifeline, -os.getpid())
        runner = Runner(jobs, cancellations)
        threading.Thread(target=runner.relay, name='burrow', daemon=True).start()
        jobs.send(Loading())
        try:
            handlers = _initialize(setup)
        except BaseException as error:
            with contextlib.suppress(Exception):  # as in error_text()
                log.exception('the process of slot %d could not start', slot)
            jobs.send(LoadFailure(error_text(error)))
            return
        _flush_output()
        jobs.send(Ready())
        runner.run_jobs(handlers)


def _initialize(setup: bytes) -> Sequence[Handler]:
    """Returns the handlers. Their modules are imported last, because they may need the initializer, as Django's do."""
    unpickler = pickle.Unpickler(io.BytesIO(setup))
    if initializer := unpickler.load():
        initializer()
    handlers: Sequence[Handler] = unpickler.load()
    return handlers


class Runner:
    """Handlers get the main thread, where they can use signals such as SIGALRM. A second thread runs `relay`."""

    def __init__(self, jobs: Connection, cancellations: Connection) -> None:
        self._jobs = jobs
        self._cancellations = cancellations
        self._lock = threading.Lock()  # for the fields below, and for sending while a job runs
        self._job: Job | None = None
        self._job_number = 0
        self._cancelled_number = 0  # a cancellation can overtake its job

    def run_jobs(self, handlers: Sequence[Handler]) -> None:
        while True:  # until the worker closes the pipe
            index, job, receipt = self._jobs.recv()
            job._split = Split(receipt)
            self._run(handlers[index], job)

    def relay(self) -> None:
        """Passes cancellations in and progress out. Without the lifeline of Linux, it also notices a dead worker."""
        try:
            while True:
                number = self._cancellations.recv() if self._cancellations.poll(PROGRESS_INTERVAL) else 0
                with self._lock, contextlib.suppress(ConnectionError):  # a stopping worker still allows time to return
                    self._cancelled_number = max(self._cancelled_number, number)
                    self._apply_cancellation()
                    self._send_progress()
        except EOFError:
            os.killpg(0, signal.SIGKILL)

    def _run(self, handler: Handler, job: Job) -> None:
        job._reports = Reports(job.id) if job.keeps_result else None
        with self._lock:
            self._job = job
            self._job_number += 1
            self._apply_cancellation()
        process = os.getpid()
        outcome = run_handler(handler, job)
        _flush_output()
        if os.getpid() != process:  # a fork has left the handler, and must not report for its parent
            os._exit(0 if isinstance(outcome, Done) else 1)
        with self._lock:
            self._send_progress()
            self._job = None
            self._jobs.send(Ending.of(outcome))

    def _apply_cancellation(self) -> None:
        if self._job and self._job_number == self._cancelled_number:
            self._job.cancelled.set()

    def _send_progress(self) -> None:
        if self._job and self._job._reports and (value := self._job._reports.take_progress(None)) is not None:
            self._jobs.send(Progress(value))


def _flush_output() -> None:
    """A later job may get the process killed."""
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(AttributeError, OSError, ValueError):  # it is None, broken or closed
            stream.flush()


def _leave_signals_to_worker() -> None:
    """systemd signals every process of a service, but jobs get their grace period.

    The signals are caught, because the handler's own programs would inherit SIG_IGN. They are blocked during a fork,
    which would otherwise lose one that arrives before it has restored the defaults.
    """
    masks = threading.local()

    def ignore(_number: int, _frame: object) -> None:
        pass

    def block() -> None:
        masks.previous = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)

    def unblock() -> None:
        signal.pthread_sigmask(signal.SIG_SETMASK, masks.previous)

    def restore_defaults() -> None:
        for number in STOP_SIGNALS:
            if signal.getsignal(number) is ignore:
                signal.signal(number, signal.default_int_handler if number == signal.SIGINT else signal.SIG_DFL)
        unblock()

    for number in STOP_SIGNALS:
        signal.signal(number, ignore)
        signal.siginterrupt(number, False)
    os.register_at_fork(before=block, after_in_parent=unblock, after_in_child=restore_defaults)
