"""Named messages as records, such as the results of tasks. No worker takes them; they are replaced, or expire."""
from __future__ import annotations

import hashlib
import logging
import re
import time
from collections.abc import Callable, Mapping
from typing import Any

from ..connections import Request, Response
from ..encoding import raw_request
from ..errors import BurrowError
from ..messages import Message, ReceivedMessage
from ..transport import back_off
from ..values import path_segment
from .account import AccountQueue

log = logging.getLogger('burrow')


def record_name(id: object) -> str:
    """Applications choose ids freely. The name is valid in a path and a header, and two fit into a message's id."""
    text = str(id)
    if re.fullmatch(r'\w[\w.:@-]{0,99}', text, re.ASCII):
        return text
    return hashlib.sha256(text.encode(errors='backslashreplace')).hexdigest()


class Record(ReceivedMessage):
    def __init__(self, message: Mapping[str, Any]) -> None:
        super().__init__(message)
        self.etag: str = message['etag']
        self.is_hidden = bool(message['hide'])


class Records:
    def __init__(self, queue: AccountQueue) -> None:
        self._queue = queue

    def read(self, name: str) -> Record | None:
        try:
            return Record(self._queue.call(Request('GET', f'/{path_segment(name, "id")}?detail=full')).document)
        except BurrowError as error:
            if error.type == '/problems/message-not-found':
                return None
            raise

    def write(self, record: Message) -> None:
        self._put(record, {})

    def create(self, record: Message) -> bool:
        """Returns False if it exists, which may be the effect of an attempt whose response was lost."""
        return self.create_with_etag(record) is not None

    def create_with_etag(self, record: Message) -> str | None:
        """Returns None if it exists, and empty text if a proxy has removed the ETag."""
        response = self._put(record, {'If-None-Match': '*'})
        return response.headers.get('ETag', '') if response else None

    def replace(self, record: Message, etag: str = '*') -> bool:
        """Returns False if it is missing, or has another version."""
        return self._put(record, {'If-Match': etag}) is not None

    def replace_unless(self, record: Message, is_final: Callable[[Record], bool]) -> bool:
        """Returns False if it is missing."""
        while stored := self.read(str(record.id)):  # each repetition follows another write
            if is_final(stored) or self.replace(record, stored.etag):
                return True
        return False

    def write_unless(self, record: Message, is_final: Callable[[Record], bool]) -> None:
        while not self.replace_unless(record, is_final):  # each repetition follows another write
            if self.create(record):
                return

    def _put(self, record: Message, condition: Mapping[str, str]) -> Response | None:
        """Returns None if the condition does not hold."""
        request = raw_request(record)
        request.headers.update(condition)
        request.expected_warning = 'expires-before-due'  # a record can be hidden for all of its ttl
        give_up_at = time.monotonic() + self._queue.deadline
        failures = 0
        while True:  # until the deadline
            try:
                return self._queue.store(request)
            except BurrowError as error:
                if error.status == 412:
                    return None
                if error.type != '/problems/quota-exceeded' or time.monotonic() >= give_up_at:
                    raise
                if not failures:
                    log.warning('%s: cannot store %r: %s; retrying', self._queue.name, record.id, error)
            time.sleep(min(back_off(failures), max(give_up_at - time.monotonic(), 0)))
            failures += 1
