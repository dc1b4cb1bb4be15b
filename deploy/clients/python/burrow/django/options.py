"""The `OPTIONS` of a backend. Checking them needs neither a node nor the files that they name."""
from __future__ import annotations

import functools
from collections.abc import Mapping
from typing import Any

from django.core.exceptions import ImproperlyConfigured

from ..frameworks.account import MAX_DELAY, Account, account_urls, key_file_or_default
from ..frameworks.advice import Terms, refuse_misplaced_keys
from ..values import seconds

TERMS = Terms('https://HOST[:PORT]/v1.0/ACCOUNT', key='in `KEY`', key_file='in `KEY_FILE`', ca_file='in `CA_FILE`',
              queues='the QUEUES and django.results')
DEFAULTS = {'URL': '', 'NODES': (), 'KEY': None, 'KEY_FILE': None, 'CA_FILE': None, 'DEADLINE': 15,
            'RESULT_TTL': 7 * 24 * 3600}

_shared_account = functools.cache(Account)  # Django creates a backend for each thread


def _refuse_celery_form(url: str) -> None:
    changes = []
    if url.startswith('burrow.http'):
        changes.append('remove `burrow.` from its start')
    if '@' in url.partition('/v1.0/')[0]:
        changes.append('move the key from `:KEY@` into the option `KEY`')
    if changes:
        raise ValueError(f'`URL` must be {TERMS.url_form}; {", and ".join(changes)}')


class Options:
    def __init__(self, alias: str, options: Mapping[str, Any]) -> None:
        self._setting = f"TASKS[{alias!r}]['OPTIONS']"
        if unknown := options.keys() - DEFAULTS.keys():
            raise ImproperlyConfigured(f'{self._setting}: {min(unknown)!r} is not one of {", ".join(DEFAULTS)}')
        chosen: dict[str, Any] = {**DEFAULTS, **options}
        try:
            refuse_misplaced_keys({**chosen, 'KEY': None}, TERMS)
            _refuse_celery_form(str(chosen['URL']))
            self.urls = account_urls(str(chosen['URL']), chosen['NODES'])
            self.key: str | None = chosen['KEY']
            self.key_file = key_file_or_default(self.key, chosen['KEY_FILE'], TERMS)
            self.ca_file: str | None = chosen['CA_FILE']
            self.deadline = seconds(chosen['DEADLINE'], 'DEADLINE')
            self.result_ttl = seconds(chosen['RESULT_TTL'], 'RESULT_TTL')
            if self.deadline < 0 or not 0 < self.result_ttl <= MAX_DELAY:
                raise ValueError('`DEADLINE` cannot be negative, and `RESULT_TTL` must be above 0 and at most 365 days')
        except (TypeError, ValueError) as error:
            raise ImproperlyConfigured(f'{self._setting}: {error}') from None

    def account(self) -> Account:
        try:
            return _shared_account(self.urls, self.key, self.key_file, self.ca_file, TERMS)
        except ValueError as error:
            raise ImproperlyConfigured(f'{self._setting}: {error}') from None
