"""The name under which a node stores the claims of a worker. JavaScript and `burrow work` follow the same rules."""
from __future__ import annotations

import hashlib
import os
import re
import socket

from .forks import PerProcess

MAX_NAME_LENGTH = 64
MAX_HOST_LENGTH = 48  # beside any process id, so that `HOST:*` covers all workers of a host
TAIL_LENGTH = 16  # the names of a deployment's pods differ at the end
DIGEST_LENGTH = 6

# A restarted container has the same host name and process id.
_process_suffix = PerProcess(lambda: f'{os.getpid()}:{os.urandom(2).hex()}')


def checked_name_option(value: object) -> str | bool:
    """Returns a name, True for the default name, or False for none."""
    if value is None or isinstance(value, bool):
        return value is not False
    if not isinstance(value, str):
        raise TypeError('`worker_name` must be text, or False for no name')
    return value or False


def chosen_name(option: str | bool, host: str | None = None) -> str | None:
    """By default `HOST:PID:RANDOM`. Call it in the process that claims."""
    if isinstance(option, str):
        return _fitted(option, MAX_NAME_LENGTH)
    if not option:
        return None
    host = (host or socket.gethostname() or 'unknown').replace(':', '_')
    return f'{_fitted(host, MAX_HOST_LENGTH)}:{_process_suffix.get()}'


def _fitted(text: str, limit: int) -> str:
    """A node would ignore any other name. A text that has to change gets a digest, so that it stays distinct."""
    plain = re.sub(r'[^ -~]+|^ | \Z', '_', text)
    if plain == text and len(text) <= limit:
        return text
    room = limit - DIGEST_LENGTH - 1
    if len(plain) > room:
        plain = f'{plain[:room - TAIL_LENGTH - 1]}~{plain[-TAIL_LENGTH:]}'
    return f'{plain}~{hashlib.sha256(text.encode(errors="backslashreplace")).hexdigest()[:DIGEST_LENGTH]}'
