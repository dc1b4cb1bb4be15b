"""Converts arguments to the forms that the HTTP API takes. A value that has no such form fails with the remedy."""
from __future__ import annotations

import collections
import contextvars
import dataclasses
import decimal
import enum
import json
import math
import os
import time
import urllib.parse
import uuid
from collections.abc import Collection, Iterator, Mapping
from datetime import date, datetime, timedelta
from datetime import time as time_of_day
from typing import Any, SupportsFloat

Duration = float | timedelta  # a number is in seconds
Time = datetime | str  # text is in RFC 3339
Name = str | int | uuid.UUID
Meta = Mapping[str, Name | float]

MAX_HIDE = 14 * 24 * 3600
MAX_BATCH_ENTRIES = 100
LARGE_BODY_BYTES = 256 << 10  # which take a few milliseconds to encode
MEMBER_BYTES = 16  # the estimate for a member of a list or dict, besides its text
SCALAR_TYPES = frozenset((str, int, float, bool, type(None)))

is_beside_event_loop = contextvars.ContextVar('is_beside_event_loop', default=False)  # in a call of `AsyncQueue`


def seconds(value: object, argument: str) -> float:
    if isinstance(value, timedelta):
        return value.total_seconds()
    if isinstance(value, (int, float, SupportsFloat)) and not math.isnan(value):
        return float(value)
    raise TypeError(f'`{argument}` must be a number of seconds or a timedelta, not {value!r}')


def timestamp(value: Time) -> str:
    if isinstance(value, str):
        return value
    if not isinstance(value, datetime):
        raise TypeError(f'`at` must be a datetime or RFC 3339 text, not {value!r}; for a duration, use `delay`')
    if value.utcoffset() is None:
        raise ValueError('`at` needs a time zone; for local time, call its astimezone()')
    return value.isoformat()


def parse_time(value: str) -> datetime:
    return datetime.fromisoformat(value)


def text(value: object, argument: str) -> str:
    if isinstance(value, str):
        return str.__str__(value)  # str() would return the name of an enum member instead of its value
    if isinstance(value, (int, float)):
        return json.dumps(value)
    if isinstance(value, uuid.UUID):
        return str(value)
    raise TypeError(f'`{argument}` must be text, a number or a UUID, not {type(value).__name__}')


def is_path_segment(name: str) -> bool:
    return name not in ('', '.', '..') and not name.startswith('~') and '/' not in name


def path_segment(value: Name, argument: str) -> str:
    """Refuses the names that would address something else, such as `~settings`."""
    name = text(value, argument)
    if not is_path_segment(name):
        raise ValueError(f'`{argument}` cannot be empty, "." or "..", start with "~" or contain "/": {name!r}')
    return urllib.parse.quote(name, safe='')


def metadata(meta: Meta) -> dict[str, str]:
    converted = {}
    for key, value in dict(meta).items():
        name = text(key, 'a name in meta')
        converted[name] = text(value, f'meta[{name!r}]')
    return converted


def body_json(body: object) -> str:
    """The fast encoder holds the interpreter lock until it has finished, even on another thread."""
    in_pieces = is_beside_event_loop.get() and is_large(body)
    document = ''.join(_BODY_ENCODER.iterencode(body)) if in_pieces else _BODY_ENCODER.encode(body)
    # This writes a lone surrogate as JSON does.
    return document if document.isascii() else document.encode(errors='backslashreplace').decode()


def snapshot(body: object) -> object:
    """A copy that is encoded like the body, and shares nothing that can change."""
    if isinstance(body, (bytes, bytearray, memoryview)):
        return bytes(body)
    try:
        copy = _copy(body)
    except RecursionError:  # the encoder reports a cycle
        return body
    return body if isinstance(copy, str) else copy  # a model that is text in JSON must not be sent as plain text


def _copy(value: object) -> object:
    if isinstance(value, dict):
        copy = value.copy() if type(value) is dict else dict(value.items())  # a subclass can have other items
        for key, member in copy.items():
            if type(member) not in SCALAR_TYPES:
                copy[key] = _copy(member)
        return copy
    if isinstance(value, (list, tuple)):
        return [member if type(member) in SCALAR_TYPES else _copy(member) for member in value]
    return value if value is None or isinstance(value, (str, int, float)) else _record_json(value)


def is_large(body: object) -> bool:
    """An estimate, which examines only as much of the body as it needs."""
    size, unseen = 0, [body]
    while unseen and size < LARGE_BODY_BYTES:
        value = unseen.pop()
        if isinstance(value, (str, bytes, bytearray, memoryview)):
            size += len(value)
        elif value is not None and not isinstance(value, (int, float)):
            members = _members(value)
            size += MEMBER_BYTES * len(members)
            if size < LARGE_BODY_BYTES:
                unseen += members
    return size >= LARGE_BODY_BYTES


def _members(value: object) -> Collection[object]:
    if isinstance(value, (list, tuple, set)):
        return value
    if isinstance(value, dict):
        return value.values()
    if _is_dataclass(value):
        return _fields(value).values()
    return vars(value).values() if _is_model(value) else ()


def with_json_types(value: object) -> object:
    """Converts what has an obvious form in JSON, also in the keys of dictionaries."""
    if isinstance(value, enum.Enum):
        return with_json_types(value.value)
    if value is None or isinstance(value, (str, int, float)):
        return value
    if isinstance(value, dict):
        return {with_json_types(key): with_json_types(member) for key, member in value.items()}
    if isinstance(value, (list, tuple)):
        return tuple(map(with_json_types, value))
    if isinstance(value, (date, time_of_day)):
        return value.isoformat()
    return str(value) if isinstance(value, (uuid.UUID, decimal.Decimal)) else _record_json(value)


def _record_json(value: Any) -> object:
    """A model gets the aliases of its fields, with which it can be validated again."""
    if _is_dataclass(value):
        return with_json_types(_fields(value))
    if not _is_model(value):
        return _refuse(value)
    if hasattr(value, 'model_dump'):
        fields, document = value.model_dump(), value.model_dump(mode='json', by_alias=True)
    else:  # Pydantic 1
        fields, document = value.dict(), json.loads(value.json(by_alias=True))
    for secret in filter(_is_secret, _leaves(fields)):
        if str(secret) and str(secret) in _leaves(document):  # a field's own serializer can reveal it instead
            _refuse(secret)
    return document


def _leaves(value: object) -> Iterator[object]:
    if isinstance(value, (dict, list, tuple, set, frozenset, collections.deque)):
        for member in value.values() if isinstance(value, dict) else value:
            yield from _leaves(member)
    else:
        yield value


def _is_secret(value: object) -> bool:
    return hasattr(type(value), 'get_secret_value')


def _is_dataclass(value: object) -> bool:
    """A `Message` within a body is a mistake, which must not be stored."""
    return dataclasses.is_dataclass(type(value)) and not hasattr(value, '_has_send_options')


def _fields(value: Any) -> dict[str, object]:
    return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}


def _is_model(value: object) -> bool:
    return any(base.__name__ == 'BaseModel' and base.__module__.startswith('pydantic.') for base in type(value).__mro__)


def settings_json(settings: Mapping[str, object]) -> bytes:
    """Every duration in settings and schedules is a whole number of seconds."""
    def convert(value: object) -> object:
        return math.ceil(value.total_seconds()) if isinstance(value, timedelta) else _refuse(value)

    return json.dumps(settings, default=convert).encode()


def _refuse(value: object) -> object:
    if _is_secret(value):
        raise TypeError(f'a {type(value).__name__} would be sent as a mask; send its get_secret_value(), or exclude it')
    raise TypeError(f'JSON cannot represent a value of type {type(value).__name__}; '
                    'convert it to a dict, a list, text or a number')


_BODY_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(',', ':'), default=_record_json)


def new_idempotency_key() -> str:
    """The time, and 80 random bits. A node stores keys in order, and writes neighbouring ones with less work."""
    return f'{time.time_ns() // 1_000_000:012x}{os.urandom(10).hex()}'
