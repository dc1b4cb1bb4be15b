"""A message as a sender describes it, as a queue stores it, and as a handler receives it."""
from __future__ import annotations

import base64
import dataclasses
import json
import threading
from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Any, Literal

from .reports import Reports
from .split import Split
from .status import part_counts
from .values import Duration, Meta, Name, Time, parse_time


@dataclasses.dataclass
class Message:
    """A body with its own options, for `send_many`. `Queue.send` describes them."""

    body: Any
    id: Name | None = None
    delay: Duration | None = None
    at: Time | None = None
    ttl: Duration | None = None
    group: Name | None = None
    priority: int | None = None
    meta: Meta | None = None
    traceparent: str | None = None
    content_type: str | None = None
    kind: Name | None = None

    _has_send_options = True  # so it is not encoded like other dataclasses


def with_defaults(item: Any, defaults: Mapping[str, Any]) -> Message:
    if not isinstance(item, Message):
        return Message(item, **defaults)
    own = {name: value for name, value in vars(item).items() if value is not None}
    return Message(**{**defaults, **own, 'body': item.body})


class ReceivedMessage:
    """The content of a message that a node has returned with `detail=full`."""

    def __init__(self, message: Mapping[str, Any]) -> None:
        body = message['body']
        self.id: str = message['id']
        self.body: bytes = base64.b64decode(body) if 'body_encoding' in message else body.encode()
        self.content_type: str = message['content_type']
        self.group: str | None = message['group']
        self.meta: dict[str, str] = message['meta'] or {}
        self.traceparent: str | None = (message['trace'] or {}).get('traceparent')
        self.last_error: str | None = message.get('last_error', {}).get('text')

    @property
    def text(self) -> str:
        return self.body.decode()

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    def __repr__(self) -> str:
        return f'<{type(self).__name__} {self.id!r}>'


class StoredMessage(ReceivedMessage):
    """The result of `Queue.get`. `attempts` includes a running one, and `due` is the end of a delay or back-off."""

    def __init__(self, message: Mapping[str, Any]) -> None:
        super().__init__(message)
        self.attempts: int = message['claims']
        self.state: Literal['visible', 'delayed', 'claimed'] = 'claimed' if message['hide'] else 'visible'
        self.due: datetime | None = None
        if 'due' in message:
            self.state = 'delayed'
            self.due = parse_time(message['due'])


class Cancellation(threading.Event):
    """A plain `Event` is always true, so `if job.cancelled: return` would finish every job without doing it."""

    def __bool__(self) -> bool:
        return self.is_set()


class Job(ReceivedMessage):
    """A claimed message.

    Attributes:
        queue: The queue that it came from, as `ACCOUNT/QUEUE`.
        attempt: 1 for the first attempt.
        is_last_attempt: Whether a failure makes the job a dead letter.
        max_attempts: The queue's `max_claims`, or 0 without a dead-letter rule.
        keeps_result: Whether the queue has `keep_finished`, or the job was claimed with a part.
        last_progress: What an earlier attempt has last reported, or None.
        part: Its number, if it is a part of another job.
        parts: None until the parts that it has sent have all ended.
        cancelled: An event that is set, and true, when the handler should stop. Its result is then ignored.
    """

    def __init__(self, message: Mapping[str, Any], is_fifo: bool = False, confirmed: float = 0, *,
                 max_claims: int = 0, queue: str = '', reports: Reports | None = None,
                 split: Split | None = None) -> None:
        super().__init__(message)
        self.queue = queue
        self.attempt: int = message['claims']
        self.is_last_attempt = 0 < max_claims <= self.attempt
        self.max_attempts = max_claims
        self.keeps_result = reports is not None
        self.cancelled: threading.Event = Cancellation()
        self.last_progress: Any = message.get('progress')
        self.part: int | None = message.get('part')
        self.parts = part_counts(message)
        self._split = split  # None unless a worker runs this very object
        self._reports = reports  # None unless the queue keeps them
        self._fifo_group = self.group if is_fifo else None
        self._claimed_at = confirmed
        self._on_cancel: Callable[[], None] | None = None

    def progress(self, value: object) -> None:
        """Reports up to 1 KiB of JSON, if the queue has `keep_finished`. It neither blocks nor raises an error."""
        if self._reports:
            self._reports.set_progress(value)

    def _cancel(self) -> None:
        self.cancelled.set()
        if self._on_cancel:
            self._on_cancel()

    def __getstate__(self) -> dict[str, Any]:
        """A job can be passed to a process pool. The copy is never cancelled, and sends neither progress nor parts."""
        return {**vars(self), 'cancelled': None, '_on_cancel': None, '_reports': None, '_split': None}

    def __setstate__(self, state: Mapping[str, Any]) -> None:
        vars(self).update(state, cancelled=Cancellation())
