"""Checks a job's result or progress before it joins a request, which it must not be able to break."""
from __future__ import annotations

import collections
import json
import logging
from typing import Any, Literal

from .errors import Outcome
from .values import with_json_types

MAX_RESULT_BYTES = 65536
MAX_PROGRESS_BYTES = 1024
MAX_LEVELS = 24

_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(',', ':'))

log = logging.getLogger('burrow')


class Done(Outcome):
    def __init__(self, **fields: object) -> None:
        super().__init__('done')
        self.fields.update(fields)


class Reports:
    """What one attempt reports. The handler sets its progress, and the worker's thread takes it."""

    def __init__(self, id: str) -> None:
        self._id = id
        self._progress: collections.deque[object] = collections.deque(maxlen=1)
        self._has_warned = False

    def set_progress(self, value: object) -> None:
        try:
            if value is not None:
                self._progress.append(_snapshot(value, MAX_PROGRESS_BYTES))
        except UnfitValue as error:
            if not self._has_warned:
                log.warning('the progress of %r is ignored, because %s', self._id, error)
            self._has_warned = True

    def take_progress(self, otherwise: object) -> object:
        return self._progress.pop() if self._progress else otherwise

    def done(self, result: object) -> Done:
        try:
            return Done(result=_snapshot(result, MAX_RESULT_BYTES))
        except UnfitValue as error:
            log.warning('%r is done, but its result is left out, because %s', self._id, error)
            return Done(result_omitted=error.reason)


class UnfitValue(Exception):
    def __init__(self, reason: Literal['too_large', 'invalid'], text: str) -> None:
        super().__init__(text)
        self.reason = reason


def compact_json(document: object) -> bytes:
    return _ENCODER.encode(document).encode()


def _report_json(value: object) -> bytes:
    try:
        return compact_json(value)
    except TypeError:  # the encoder's hook `default` would miss the keys of dictionaries
        return compact_json(with_json_types(value))


def _snapshot(value: object, max_bytes: int) -> Any:
    """Returns a copy that the application cannot change any more, or raises `UnfitValue`."""
    try:
        encoded = _report_json(value)
        copy = json.loads(encoded) if len(encoded) <= max_bytes else None
    except Exception as error:  # subclasses of dict and list can raise anything
        raise UnfitValue('invalid', f'it is not JSON: {error}') from None
    if len(encoded) > max_bytes:
        raise UnfitValue('too_large', f'it has {len(encoded)} bytes, and the limit is {max_bytes}')
    if _is_deeper(copy, MAX_LEVELS):
        raise UnfitValue('invalid', f'it has more than {MAX_LEVELS} levels')
    return copy


def _is_deeper(value: object, levels: int) -> bool:
    if not isinstance(value, (dict, list)):
        return False
    members = value.values() if isinstance(value, dict) else value
    return levels == 0 or any(_is_deeper(member, levels - 1) for member in members)
