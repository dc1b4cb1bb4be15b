"""Turns a `Message` into an entry of a batch, or into a request of its own."""
from __future__ import annotations

import base64
import json
import math
import re
import urllib.parse
from typing import Any, NamedTuple

from . import values
from .connections import Request
from .errors import BurrowError
from .messages import Message


class Entry(NamedTuple):
    position: int  # among all messages of the call
    group: str | None
    chooses_partition: bool  # it has a group or an id
    json: bytes
    fault: str | None  # why the node will refuse it


# A node refuses this in place of any invalid metadata, which JSON may be unable to represent.
INVALID_META = {'': None}
LARGE_BODY_LENGTH = 64 << 10  # a longer body shares no request, so it needs no JSON around it
MAX_META_BYTES = 4096
NOT_IN_HEADERS = re.compile(r'[\x00-\x1f\x7f]|^ | $')

_ENTRY_ENCODER = json.JSONEncoder(ensure_ascii=False)


def checked_metadata(message: Message) -> dict[str, str]:
    """An invalid name raises the error that a node would respond with, because callers catch that one."""
    converted = values.metadata(message.meta or {})
    if message.kind is not None:
        converted['kind'] = values.text(message.kind, 'kind')
    for name in converted:
        if not re.fullmatch('[a-z0-9-]{1,64}', name):
            suggestion = re.sub('[^a-zA-Z0-9]+|(?<=[a-z])(?=[A-Z])', '-', name).lower()[:64] or 'name'
            detail = ('a name in `meta` must have 1 to 64 lower-case letters, digits and hyphens; '
                      f'write {suggestion!r} instead of {name!r}')
            raise BurrowError(400, {'type': '/problems/invalid-parameter', 'detail': detail})
    return converted


def encode_body(message: Message) -> None:
    """Replaces the body with the text or bytes that are stored, so that it is encoded only once."""
    message.body, message.content_type = _stored_content(message)


def has_large_body(message: Message) -> bool:
    """For a message that has passed `encode_body`."""
    return len(message.body) > LARGE_BODY_LENGTH


def fits_raw_request(message: Message) -> bool:
    """Whether a node reads all options from a path, parameters and headers as it would from an entry."""
    _, fields = _encode(message)
    meta = checked_metadata(message)
    names = [fields[name] for name in ('id', 'group') if name in fields]
    headers = [*meta.values(), *(fields[name] for name in ('group', 'content_type', 'traceparent') if name in fields)]
    return (all(map(values.is_path_segment, names))
            and all(isinstance(value, str) and value and not NOT_IN_HEADERS.search(value) for value in headers)
            and sum(len(name) + len(value.encode()) for name, value in meta.items()) <= MAX_META_BYTES
            and isinstance(fields.get('priority', 0), int))


def batch_entry(message: Message, position: int) -> Entry:
    """An entry with invalid metadata is sent too, so that its batch has the same key once it is corrected."""
    body, fields = _encode(message)
    fault = None
    try:
        if message.meta or message.kind is not None:
            fields['meta'] = checked_metadata(message)
    except (BurrowError, TypeError) as error:
        fields['meta'] = INVALID_META
        fault = error.detail if isinstance(error, BurrowError) else str(error)
    if isinstance(body, str):
        fields['body'] = body
    else:
        fields['body_base64'] = base64.b64encode(body).decode()
    chooses_partition = 'group' in fields or 'id' in fields
    document = _ENTRY_ENCODER.encode(fields).encode()
    return Entry(position, fields.get('group'), chooses_partition, document, fault)


def single_entry(message: Message) -> Entry:
    """Unlike `batch_entry`, it raises the error for invalid metadata."""
    if message.meta or message.kind is not None:
        checked_metadata(message)
    return batch_entry(message, 0)


def batch_request(batch: list[Entry], key: str, is_atomic: bool = False, query: str = '') -> Request:
    entries = b','.join(entry.json for entry in batch)
    body = b'{"atomic":%b,"messages":[%b]}' % (b'true' if is_atomic else b'false', entries)
    return Request('POST', '/~messages' + query, body, {'Idempotency-Key': key})


def put_if_absent(message: Message) -> Request:
    """A batch has no conditions, so this is a PUT."""
    if message.id is None:
        raise ValueError('`if_absent` needs an `id`')
    request = raw_request(message)
    request.headers['If-None-Match'] = '*'
    return request


def raw_request(message: Message, if_claimed: str | None = None) -> Request:
    """A request that has the message's body as its own, and its options as parameters and headers."""
    body, fields = _encode(message)
    default_type = 'text/plain; charset=utf-8' if isinstance(body, str) else 'application/octet-stream'
    parameters = {name: fields[name] for name in ('hide', 'at', 'ttl', 'priority') if name in fields}
    if if_claimed:
        parameters['if_claimed'] = if_claimed
    query = urllib.parse.urlencode({name: values.text(value, name) for name, value in parameters.items()})
    headers = {
        'Content-Type': fields.get('content_type', default_type),
        'Burrow-Group': fields.get('group'),
        'traceparent': fields.get('traceparent'),
        **{f'Burrow-Meta-{name}': value for name, value in checked_metadata(message).items()},
    }
    method, target = ('POST', '~raw') if message.id is None else ('PUT', values.path_segment(message.id, 'id'))
    return Request(method, f'/{target}?{query}', body.encode() if isinstance(body, str) else body,
                   {name: _header_value(value) for name, value in headers.items() if value is not None})


def _stored_content(message: Message) -> tuple[str | bytes, str | None]:
    if isinstance(message.body, (bytes, bytearray, memoryview)):
        return bytes(message.body), message.content_type
    if isinstance(message.body, str):
        return message.body, message.content_type
    return values.body_json(message.body), message.content_type or 'application/json'


def _encode(message: Message) -> tuple[str | bytes, dict[str, Any]]:
    """Returns the body, and the options that are set except `kind` and `meta`, under their names in the API."""
    body, content_type = _stored_content(message)
    fields = {
        'id': None if message.id is None else values.text(message.id, 'id'),
        'hide': None if message.delay is None else math.ceil(max(values.seconds(message.delay, 'delay'), 0)),
        'at': None if message.at is None else values.timestamp(message.at),
        'ttl': None if message.ttl is None else _ttl(message.ttl),
        'group': None if message.group is None else values.text(message.group, 'group'),
        'priority': message.priority,
        'traceparent': message.traceparent,
        'content_type': content_type,
    }
    return body, {name: value for name, value in fields.items() if value is not None}


def _ttl(value: values.Duration) -> int:
    """Rounds away from 0, which means that the message never expires."""
    ttl = values.seconds(value, 'ttl')
    return math.ceil(ttl) if ttl > 0 else math.floor(ttl)


def _header_value(value: str) -> str:
    if NOT_IN_HEADERS.search(value):
        raise ValueError(f'with `if_absent`, an option cannot have control characters or surrounding spaces: {value!r}')
    return value.encode().decode('latin-1')  # so that http.client writes UTF-8
