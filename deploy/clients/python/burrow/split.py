"""Whether an attempt has sent parts. A parent that counted as done would lose them, and would never merge them."""
from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator

from .errors import Outcome, Retry
from .frames import error_text

NOT_RUNNING = ('send_parts() needs the job that a worker has passed to a handler, while that handler runs; '
               'a copy in another process will not do')
SECOND_CALL = 'an attempt can call send_parts() only once; let its parts send parts of their own'
UNFINISHED = 'the handler has returned before send_parts() had finished; await it'


class Split:
    """Each claim has one, in the process that runs its handler."""

    def __init__(self, receipt: str) -> None:
        self.receipt = receipt
        self.key: str | None = None  # of the tally, once it has all parts
        self.is_closed = False  # the handler has returned
        self._process = os.getpid()
        self._calls = 0
        self._failure: str | None = None

    def begin(self) -> None:
        self._calls += 1
        with self.recording_failure():
            if self.is_closed or self._process != os.getpid():
                raise RuntimeError(NOT_RUNNING)
            if self._calls > 1:
                raise RuntimeError(SECOND_CALL)

    @contextlib.contextmanager
    def recording_failure(self) -> Iterator[None]:
        try:
            yield
        except BaseException as error:
            self._failure = self._failure or f'send_parts() has failed: {error_text(error)}'
            raise

    def close(self) -> Outcome | None:
        """The outcome of a handler that has returned, or None if it has not called `send_parts`."""
        self.is_closed = True
        if not self._calls:
            return None
        if self._failure or self.key is None:
            return Retry(error=self._failure or UNFINISHED)
        wait = Outcome('wait')
        wait.fields['parts'] = self.key
        return wait
