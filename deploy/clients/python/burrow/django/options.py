"""The `OPTIONS` of a backend. Checking them needs neither a node nor the files that they name."""
from __future__ import annotations

import functools
from collections.abc import Mapping
from typing import Any

from django.core.exceptions import ImproperlyConfigured

from ..frameworks import settings
from ..frameworks.account import MAX_DELAY, Account
from ..frameworks.advice import Terms
from ..frameworks.urls import account_urls, http_scheme_of

TERMS = Terms('https://HOST[:PORT]/v1.0/ACCOUNT', key='in `KEY`', key_file='in `KEY_FILE`', ca_file='in `CA_FILE`',
              queues='the QUEUES and django.results', nodes='NODES', proxy='PROXY', plain_scheme='http://',
              tls_scheme='https://')
DEFAULTS = {'URL': '', 'NODES': (), 'KEY': None, 'KEY_FILE': None, 'CA_FILE': None, 'PROXY': None, 'DEADLINE': 15,
            'RESULT_TTL': 7 * 24 * 3600}

_shared_account = functools.cache(Account)  # Django creates a backend for each thread
hiding_variables = settings.without_inner_frames(ImproperlyConfigured)


def _refuse_celery_form(url: str) -> None:
    changes = []
    if scheme := http_scheme_of(url):
        changes.append(f'start it with {scheme}://')
    if '@' in url.partition('/v1.0/')[0]:
        changes.append('move the key from `:KEY@` into the option `KEY`')
    if changes:
        raise ValueError(f'`URL` must be {TERMS.url_form}; {", and ".join(changes)}')


def _checked_key(key: object) -> str | None:
    if key and not isinstance(key, str):
        raise TypeError('`KEY` must be text; for a path, use `KEY_FILE`')
    return str(key) if key else None


class Options:
    def __init__(self, alias: str, options: Mapping[str, Any]) -> None:
        self._setting = f"TASKS[{alias!r}]['OPTIONS']"
        if not isinstance(options, Mapping):
            raise ImproperlyConfigured(f'{self._setting} must be a dict')
        if unknown := options.keys() - DEFAULTS.keys():
            raise ImproperlyConfigured(f'{self._setting}: {min(unknown)!r} is not one of {", ".join(DEFAULTS)}')
        chosen = settings.with_defaults(options, DEFAULTS)
        try:
            settings.refuse_misplaced_keys({**chosen, 'KEY': None}, TERMS)
            _refuse_celery_form(str(chosen['URL']))
            self.urls = account_urls(str(chosen['URL']), chosen['NODES'], TERMS)
            self.key = _checked_key(chosen['KEY'])
            key_file = settings.file_path(chosen['KEY_FILE'], 'KEY_FILE')
            self.key_file = settings.key_file_or_default(bool(self.key), key_file, TERMS)
            self.ca_file = settings.ca_path(chosen['CA_FILE'], 'CA_FILE')
            self.proxy = settings.proxy_url(chosen['PROXY'], 'PROXY')
            self.deadline = settings.duration(chosen['DEADLINE'], 'DEADLINE')
            self.result_ttl = settings.duration(chosen['RESULT_TTL'], 'RESULT_TTL')
            if self.deadline < 0:
                raise ValueError('`DEADLINE` cannot be negative')
            if not 0 < self.result_ttl <= MAX_DELAY:
                raise ValueError('`RESULT_TTL` must be above 0 and at most 365 days')
        except (TypeError, ValueError) as error:
            raise ImproperlyConfigured(f'{self._setting}: {error}') from None

    @hiding_variables
    def account(self) -> Account:
        try:
            return _shared_account(self.urls, self.key, self.key_file, self.ca_file, self.proxy, TERMS)
        except ValueError as error:
            raise ImproperlyConfigured(f'{self._setting}: {error}') from None
