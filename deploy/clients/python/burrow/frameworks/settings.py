"""Converts the settings of a framework, which are text if they come from the environment. Errors name the setting."""
from __future__ import annotations

import contextlib
import functools
import os
import re
from collections.abc import Callable, Mapping
from typing import Any, TypeVar, cast

from ..proxy import Proxy
from ..values import seconds
from .advice import Terms

Function = TypeVar('Function', bound=Callable[..., Any])


def without_inner_frames(kind: type[Exception]) -> Callable[[Function], Function]:
    """An error of this kind loses its traceback and causes. Error trackers record their variables, such as the key."""
    def decorate(function: Function) -> Function:
        @functools.wraps(function)
        def call(*args: Any, **kwargs: Any) -> Any:
            try:
                return function(*args, **kwargs)
            except kind as error:
                del args, kwargs
                error.__cause__ = error.__context__ = None
                raise error.with_traceback(None)

        return cast(Function, call)

    return decorate


def refuse_misplaced_keys(options: Mapping[str, object], terms: Terms) -> None:
    """Other errors repeat these options, and Celery publishes them."""
    for name, value in options.items():
        if re.search(r'(^|[\s=])brw_', str(value)):
            raise ValueError(f'`{name}` contains a key; pass it {terms.key}, or the path of its file {terms.key_file}')


def with_defaults(options: Mapping[str, object], defaults: Mapping[str, object]) -> dict[str, object]:
    """None stands for a variable that is not set."""
    return {name: default if options.get(name) is None else options[name] for name, default in defaults.items()}


def duration(value: object, setting: str) -> float:
    """In seconds."""
    if isinstance(value, str):
        with contextlib.suppress(ValueError):
            value = float(value)
    return seconds(value, setting)


def whole_number(value: object, setting: str) -> int:
    try:
        return int(value if isinstance(value, (int, float)) else str(value))
    except (OverflowError, ValueError):
        raise ValueError(f'`{setting}` must be a whole number, not {value!r}') from None


def file_path(value: object, setting: str) -> str | None:
    if not value:
        return None
    if not isinstance(value, (str, bytes, os.PathLike)):
        raise TypeError(f'`{setting}` must be the path of a file')
    return os.fsdecode(value)


def ca_path(value: object, setting: str) -> str | None:
    """True selects the system's CAs, as it does in other HTTP clients."""
    return None if value is True else file_path(value, setting)


def proxy_url(value: object, setting: str) -> str | None:
    if not value:
        return None
    try:
        Proxy(str(value))
    except ValueError:
        raise ValueError(f'`{setting}` must be http://[USER:PASSWORD@]HOST[:PORT]') from None
    return str(value)


def key_file_or_default(has_key: bool, key_file: str | None, terms: Terms) -> str | None:
    if has_key and key_file:
        raise ValueError(f'pass either the key {terms.key}, or its file {terms.key_file}, not both')
    if has_key or key_file:
        return key_file
    default = os.environ.get('BURROW_KEY_FILE')
    refuse_misplaced_keys({'BURROW_KEY_FILE': default}, terms)
    return default
