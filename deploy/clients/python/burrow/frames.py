"""The text and the frames of an exception that are stored with its job. An ORM can have dozens of frames."""
from __future__ import annotations

import os
import re
import traceback
from types import TracebackType

OWN_DIRECTORY = os.path.dirname(__file__) + os.sep
STANDARD_LIBRARY = os.path.dirname(getattr(os, '__file__', '<frozen>')) + os.sep
INSTALLED_OR_GENERATED = re.compile(r'[/\\](site|dist)-packages[/\\]|^<')


def stack_text(frames: TracebackType | None, max_bytes: int) -> str:
    """One line for each, from the innermost, without this package's own. Source lines and variables may be secret.

    The innermost is always kept. The application's come next, then those that call another package, because the
    application may be installed like a library, and then the rest.
    """
    lines: list[str] = []
    ranks: list[int] = []
    called_package = None
    for frame, line_number in reversed(list(traceback.walk_tb(frames))):
        path = frame.f_code.co_filename
        if path.startswith(OWN_DIRECTORY):
            continue
        package = str(frame.f_globals.get('__name__')).partition('.')[0]
        is_library = INSTALLED_OR_GENERATED.search(path) or path.startswith(STANDARD_LIBRARY)
        ranks.append(0 if not lines or not is_library else 1 if package != called_package else 2)
        lines.append(f'{path}:{line_number} in {frame.f_code.co_name}')
        called_package = package
    kept: list[int] = []
    room = max_bytes + 1  # the last line has no line break
    for index in sorted(range(len(lines)), key=ranks.__getitem__):
        room -= len(lines[index].encode(errors='replace')) + 1
        if kept and room < 0:
            break
        kept.append(index)
    return '\n'.join(lines[index] for index in sorted(kept))


def error_text(error: BaseException) -> str:
    """Formatting runs the application's code, such as `__getattr__`. If that raised, the job would get no outcome."""
    try:
        return ''.join(traceback.format_exception_only(type(error), error)).strip()
    except Exception:
        return type(error).__name__


def message_text(error: object) -> str:
    """Likewise for `str()`."""
    try:
        return str(error)
    except Exception:
        return f'<unprintable {type(error).__name__}>'


def traceback_text(error: BaseException) -> str:
    """Likewise for the whole traceback."""
    try:
        return ''.join(traceback.format_exception(type(error), error, error.__traceback__))
    except Exception:
        return ''.join(traceback.format_tb(error.__traceback__)) + error_text(error)
