"""Converts arguments to the forms that the HTTP API takes. A value that has no such form fails with the remedy."""
from __future__ import annotations

import json
import math
import os
import time
import urllib.parse
import uuid
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import SupportsFloat, Union

Duration = Union[float, timedelta]  # a number is in seconds
Time = Union[datetime, str]  # text is in RFC 3339
Name = Union[str, int, uuid.UUID]
Meta = Mapping[str, Union[Name, float]]

MAX_HIDE = 14 * 24 * 3600
MAX_BATCH_ENTRIES = 100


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
    return datetime.fromisoformat(value.replace('Z', '+00:00'))


def text(value: object, argument: str) -> str:
    if isinstance(value, str):
        return str.__str__(value)  # str() would return the name of an enum member instead of its value
    if isinstance(value, (int, float)):
        return json.dumps(value)
    if isinstance(value, uuid.UUID):
        return str(value)
    raise TypeError(f'`{argument}` must be text, a number or a UUID, not {type(value).__name__}')


def path_segment(value: Name, argument: str) -> str:
    """Refuses the names that would address something else, such as `~settings`."""
    name = text(value, argument)
    if name in ('', '.', '..') or name.startswith('~') or '/' in name:
        raise ValueError(f'`{argument}` cannot be empty, "." or "..", start with "~" or contain "/": {name!r}')
    return urllib.parse.quote(name, safe='')


def metadata(meta: Meta) -> dict[str, str]:
    converted = {}
    for key, value in dict(meta).items():
        name = text(key, 'a name in meta')
        converted[name] = text(value, f'meta[{name!r}]')
    return converted


def body_json(body: object) -> str:
    return _BODY_ENCODER.encode(body)


def settings_json(settings: Mapping[str, object]) -> bytes:
    """Every duration in settings and schedules is a whole number of seconds."""
    def convert(value: object) -> object:
        return math.ceil(value.total_seconds()) if isinstance(value, timedelta) else _refuse(value)

    return json.dumps(settings, default=convert).encode()


def _refuse(value: object) -> object:
    raise TypeError(f'JSON cannot represent a value of type {type(value).__name__}; '
                    'convert it to a dict, a list, text or a number')


_BODY_ENCODER = json.JSONEncoder(allow_nan=False, separators=(',', ':'), default=_refuse)


def new_idempotency_key() -> str:
    """The time, and 80 random bits. A node stores keys in order, and writes neighbouring ones with less work."""
    return f'{time.time_ns() // 1_000_000:012x}{os.urandom(10).hex()}'
