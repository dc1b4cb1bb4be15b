"""Stores messages once each, and those of a group in order.

Every request has an idempotency key. When a batch is retried, the node tries only the entries that it has refused.

A nearly full queue can refuse a large entry and accept a smaller one behind it. A batch with several messages of one
group is therefore atomic. If the node cannot store it as a whole, it is sent in parts.

A batch shares its key and its partition with its first part, and no other part is stored before that one. A repeated
call or a delayed attempt therefore cannot store the batch as well as its parts.
"""
from __future__ import annotations

import collections
import hashlib
import itertools
import re
from collections.abc import Callable, Iterable, Iterator
from typing import Literal, cast

from . import values
from .connections import Request, Response
from .encoding import (Entry, batch_entry, batch_request, checked_metadata, fits_raw_request, has_large_body,
                       put_if_absent, raw_request)
from .errors import BurrowError, DuplicateError
from .messages import Message
from .transport import Transport

IfClaimed = Literal['replace', 'wait', None]

MAX_JSON_BYTES = 8 << 20  # that a node accepts
MAX_BATCH_BYTES = 7 << 20
INVALID_STATUSES = (400, 413)
KEY_REUSED = '/problems/idempotency-key-reused'
SPANS_PARTITIONS = '/problems/invalid-parameter'
DOES_NOT_FIT = ('/problems/batch-rejected', '/problems/batch-too-large')
REASONS_TO_SPLIT = (*DOES_NOT_FIT, SPANS_PARTITIONS, KEY_REUSED)  # an earlier call may have split it


class Sender:
    """One call of `send_many`, or of a `send` that cannot share its request."""

    def __init__(self, transport: Transport, idempotency_key: values.Name | None, if_claimed: IfClaimed) -> None:
        if if_claimed not in ('replace', 'wait', None):
            raise ValueError(f"`if_claimed` must be 'replace' or 'wait', not {if_claimed!r}")
        if idempotency_key == '':
            raise ValueError('`idempotency_key` cannot be empty; pass None for a random key')
        self._transport = transport
        self._if_claimed = values.text(if_claimed, 'if_claimed') if if_claimed else None
        self._query = f'?if_claimed={self._if_claimed}' if if_claimed else ''
        self._has_random_key = idempotency_key is None
        self._key = (values.new_idempotency_key() if idempotency_key is None
                     else values.text(idempotency_key, 'idempotency_key'))
        self._ids: list[str | None] = []  # by position; None until the message is known to be stored

    def send_one(self, message: Message, if_absent: bool) -> str:
        """For a message that has passed `encode_body`."""
        try:
            if if_absent:
                return self._send_raw(message, put_if_absent(message))
            checked_metadata(message)
            if not self._prefers_raw(message):
                return self.send_all([message])[0]
            self._ids = [None]
            return self._send_raw(message, raw_request(message, self._if_claimed))
        except BurrowError as error:
            if error.type in ('/problems/already-exists', KEY_REUSED):
                raise DuplicateError(*error.args) from None
            error.sent = self._ids
            raise

    def send_all(self, messages: Iterable[Message]) -> list[str]:
        def tracked_batches() -> Iterator[list[Entry]]:
            for batch in _batches(messages):
                self._ids += [None] * len(batch)
                yield batch

        try:
            self._send_parts(tracked_batches(), force_atomic=False)
        except BurrowError as error:
            error.sent = self._ids
            raise
        return cast('list[str]', self._ids)

    def _prefers_raw(self, message: Message) -> bool:
        """A key covers the request's path, and an earlier release may have used the caller's key for a batch."""
        if not has_large_body(message) or not fits_raw_request(message):
            return False
        return self._has_random_key or len(batch_request([batch_entry(message, 0)], '').body or b'') > MAX_JSON_BYTES

    def _send_raw(self, message: Message, request: Request) -> str:
        request.headers['Idempotency-Key'] = self._key_at(0)
        response = self._transport.call(request)
        return values.text(response.document['id'] if message.id is None else message.id, 'id')

    def _send_in_order(self, batch: list[Entry], force_atomic: bool = False) -> None:
        groups = [entry.group for entry in batch if entry.group]
        is_atomic = len(batch) > 1 and (force_atomic or len(set(groups)) < len(groups))
        leader = next((index for index, entry in enumerate(batch) if entry.chooses_partition), 0)
        if is_atomic and leader > 0:  # the entries before it would follow it only while the batch is whole
            self._send_parts([batch[:leader], batch[leader:]], force_atomic)
            return
        try:
            self._post(batch, is_atomic)
            return
        except BurrowError as error:
            if not is_atomic or error.type not in REASONS_TO_SPLIT:
                raise
            reason = error.type
        if reason == SPANS_PARTITIONS and len({entry.group for entry in batch}) > 1:
            self._send_parts(_split_for_partitions(batch), force_atomic=False)
        else:
            middle = len(batch) // 2
            self._send_parts([batch[:middle], batch[middle:]], force_atomic=True)

    def _send_parts(self, parts: Iterable[list[Entry]], force_atomic: bool) -> None:
        """As in a batch that is not atomic, an invalid message does not stop the others."""
        invalid: BurrowError | None = None
        for part in parts:
            try:
                self._send_in_order(part, force_atomic)
            except BurrowError as error:
                if error.status not in INVALID_STATUSES:
                    raise
                invalid = invalid or error
        if invalid:
            raise invalid

    def _post(self, batch: list[Entry], is_atomic: bool) -> None:
        def record_results(response: Response) -> None:
            errors = []
            for entry, result in zip(batch, response.document['results']):
                if result['status'] < 300:
                    self._ids[entry.position] = result['id']
                else:
                    if entry.fault and result['status'] == 400:
                        result['problem']['detail'] = entry.fault
                    errors.append(response.error_of(result))
            if errors:  # an invalid message comes last, because the next batch follows it and would overtake the others
                raise min(errors, key=lambda error: (error.status in INVALID_STATUSES, error.retryable))

        request = batch_request(batch, self._key_at(batch[0].position), is_atomic, self._query)
        self._transport.call(request, record_results, never_retry=DOES_NOT_FIT)

    def _key_at(self, position: int) -> str:
        """The key of the request that starts with this message."""
        key = f'{self._key}#from-{position}' if position else self._key
        return key if re.fullmatch('[!-~]{1,255}', key) else hashlib.sha256(key.encode()).hexdigest()


def send_alone(transport: Transport, entry: Entry, on_retry: Callable[[], None] | None = None) -> str:
    """The short path for an ordinary `send` that has a request to itself."""
    def check(response: Response) -> None:
        result = response.document['results'][0]
        if result['status'] >= 300:
            raise response.error_of(result)

    try:
        response = transport.call(batch_request([entry], values.new_idempotency_key()), check, on_retry=on_retry)
    except BurrowError as error:
        error.sent = [None]
        raise
    return cast(str, response.document['results'][0]['id'])


def _batches(messages: Iterable[Message]) -> Iterator[list[Entry]]:
    batch: list[Entry] = []
    size = 0
    for position, message in enumerate(messages):
        entry = batch_entry(message, position)
        if batch and (len(batch) == values.MAX_BATCH_ENTRIES or size + len(entry.json) > MAX_BATCH_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(entry)
        size += len(entry.json)
    if batch:
        yield batch


def _split_for_partitions(batch: list[Entry]) -> list[list[Entry]]:
    """Returns one part per group, or rounds with one message of each group, whichever needs fewer requests."""
    groups = collections.defaultdict(list)
    for entry in batch:
        groups[entry.group].append(entry)
    rounds = [[entry for entry in row if entry] for row in itertools.zip_longest(*groups.values())]
    return rounds if len(rounds) < len(groups) else list(groups.values())
