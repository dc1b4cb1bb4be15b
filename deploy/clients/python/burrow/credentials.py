"""The key that requests carry."""
from __future__ import annotations

import contextlib
import dataclasses
import errno
import os
import pathlib
import re
import time
from typing import Any

REREAD_INTERVAL = 1
# An imported secret can have more characters than a token, but a path must not pass for one.
TOKEN_LINE = re.compile(r'''^ *(token *= *)?(["']?)(brw_[\w.~+/=-]+|[\w.=-]+)\2 *(?:#.*)?$''', re.M | re.ASCII)
CREDENTIAL_STARTS = ('brw_', 'eyJ', 'gAAAA')  # of a key, a JWT and a Fernet token
KEY_START = re.compile(r'brw_[A-Za-z0-9]{16,}_')


@dataclasses.dataclass(frozen=True)
class Token:
    """Error trackers record the variables of each frame, so a key is not passed around as plain text."""

    secret: str = dataclasses.field(repr=False)


class Credentials:
    """No key, a fixed key, or the key in a file that may be replaced at any time."""

    def __init__(self, key: str | None, key_file: str | os.PathLike[str] | None) -> None:
        if key and key_file:
            raise ValueError('pass either `key` or `key_file`, not both')
        if key_file and KEY_START.search(os.fspath(key_file)) and not os.path.exists(key_file):
            # The usual error would put the key into a log.
            raise FileNotFoundError(errno.ENOENT, '`key_file` must be a path; for the key itself, use `key`')
        self._file = pathlib.Path(key_file).absolute() if key_file else None
        self.is_replaceable = self._file is not None
        self._read_at = time.monotonic()
        self._token = _read_token(self._file) if self._file else None
        if key:
            tokens = _find_tokens(key) if isinstance(key, str) else []
            if not tokens:
                raise ValueError('the key must be brw_ID_SECRET, or the text of a key file; for a path, use `key_file`')
            self._token = _only_token(tokens, '`key`')

    def __getstate__(self) -> dict[str, Any]:
        """A pickle has the key as text, which is what 0.7.0 writes and reads."""
        return {**vars(self), '_token': self._token.secret if self._token else None}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state, _token=Token(state['_token']) if state['_token'] else None)

    def token(self, *, reread: bool = False) -> Token | None:
        if self._file and (reread or time.monotonic() >= self._read_at + REREAD_INTERVAL):
            self._read_at = time.monotonic()
            with contextlib.suppress(OSError, ValueError):  # it can be missing or empty while it is being replaced
                self._token = _read_token(self._file)
        return self._token


def _read_token(file: pathlib.Path) -> Token:
    tokens = _find_tokens(file.read_text(encoding='utf-8-sig', errors='replace'))
    if not tokens:
        raise ValueError(f'{file} contains no key, or is not UTF-8; write one with `burrow key create --out`')
    return _only_token(tokens, file)


def _only_token(tokens: list[Token], source: object) -> Token:
    if len(tokens) > 1:
        raise ValueError(f'{source} must contain exactly one key; remove the others')
    return tokens[0]


def _find_tokens(text: str) -> list[Token]:
    """Any other word, such as a title, counts only if no line is clearly a token."""
    lines = TOKEN_LINE.findall(re.sub(r'[^\S\n]', ' ', text))
    clear = [Token(value) for name, _, value in lines if name or value.startswith(CREDENTIAL_STARTS)]
    return clear or [Token(value) for _, _, value in lines[:1]]
