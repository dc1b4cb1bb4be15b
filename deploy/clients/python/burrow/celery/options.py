"""Checks the URL and the transport options. Celery publishes all of these but the password, so only that is a key."""
from __future__ import annotations

import dataclasses
import functools
import logging
import math
import urllib.parse
from collections.abc import Mapping
from typing import Any

from celery.exceptions import ImproperlyConfigured

from ..frameworks.account import account_urls, key_file_or_default
from ..frameworks.advice import Terms, refuse_misplaced_keys
from ..values import MAX_HIDE, path_segment, seconds

URL_FORM = 'burrow.https://:KEY@HOST[:PORT]/v1.0/ACCOUNT'
TERMS = Terms(URL_FORM, key='as the password in the URL', key_file='in the transport option `key_file`',
              ca_file='in the transport option `ca_file`', queues='the task queues and celery*')
DEFAULTS = {'nodes': (), 'key_file': None, 'ca_file': None, 'hide': 300, 'deadline': 15, 'prefix': ''}
KOMBU_OPTIONS = ('max_retries', 'interval_start', 'interval_step', 'interval_max', 'connect_retries_timeout')

log = logging.getLogger('burrow')


@dataclasses.dataclass(frozen=True)
class Options:
    urls: tuple[str, ...]
    key: str | None = dataclasses.field(repr=False)
    key_file: str | None
    ca_file: str | None
    hide: int
    deadline: float
    prefix: str


def is_burrow_url(url: object) -> bool:
    return isinstance(url, str) and url.startswith(('burrow.http://', 'burrow.https://'))


def broker_options(scheme: str, connection: Any) -> Options:
    if connection.alt:
        raise ImproperlyConfigured('Burrow takes one URL; list further nodes in the transport option `nodes`')
    if connection.ssl:
        raise ImproperlyConfigured('Burrow does not use `broker_use_ssl`; use burrow.https:// and the option `ca_file`')
    host = connection.hostname or ''
    address = (f'[{host}]' if ':' in host else host) + (f':{connection.port}' if connection.port else '')
    url = f'{scheme}://{address}/{urllib.parse.quote(connection.virtual_host)}'
    return _checked(url, connection.userid, connection.password, connection.transport_options)


def backend_options(url: str, conf: Any) -> Options:
    parts = urllib.parse.urlsplit(url.removeprefix('burrow.'))
    inherited = {}
    if is_burrow_url(conf.broker_write_url):
        inherited = dict(conf.broker_transport_options)
        if _address(conf.broker_write_url) != _address(url):  # it may be another cluster
            inherited.pop('nodes', None)
    return _checked(parts._replace(netloc=_address(url)).geturl(), parts.username,
                    urllib.parse.unquote(parts.password or ''), {**inherited, **conf.result_backend_transport_options})


def refuse_published_keys(conf: Any) -> None:
    for name in ('broker_read_url', 'broker_write_url'):
        if is_burrow_url(url := conf.get(name)) and urllib.parse.urlsplit(url).password:
            raise ImproperlyConfigured(f'`inspect conf` would publish the key in `{name}`; use the option `key_file`')


@functools.cache
def warn_of_ignored(setting: str, advice: str) -> None:
    log.warning('%s has no effect with Burrow; %s', setting, advice)


def _address(url: str) -> str:
    return urllib.parse.urlsplit(url).netloc.rpartition('@')[2].lower()


def _checked(url: str, user: str | None, key: str | None, transport_options: Mapping[str, Any]) -> Options:
    if user or 'key' in transport_options:
        raise ImproperlyConfigured(f'pass the key as the password, as in {URL_FORM}, or in a `key_file`. '
                                   'Celery would publish a user name or a transport option')
    for name in ('global_keyprefix', 'queue_name_prefix'):  # ignoring these would mix the tasks of two applications
        if transport_options.get(name) and 'prefix' not in transport_options:
            raise ImproperlyConfigured(f'Burrow does not use the transport option `{name}`; rename it to `prefix`')
    for name in transport_options.keys() - {*DEFAULTS, *KOMBU_OPTIONS}:
        warn_of_ignored(f'the transport option `{name}`', f'its options are {", ".join(DEFAULTS)}')
    given: dict[str, Any] = {**DEFAULTS, **transport_options}
    try:
        refuse_misplaced_keys(transport_options, TERMS)
        hide, deadline = seconds(given['hide'], 'hide'), seconds(given['deadline'], 'deadline')
        if not 1 <= hide <= MAX_HIDE or not 0 < deadline <= MAX_HIDE:
            raise ValueError(f'`hide` must be at least 1, `deadline` above 0, and both at most {MAX_HIDE} seconds')
        if given['prefix'] != '':
            path_segment(given['prefix'], 'prefix')
        key_file = key_file_or_default(key, given['key_file'], TERMS)
        return Options(account_urls(url, given['nodes']), key or None, key_file, given['ca_file'], math.ceil(hide),
                       deadline, str(given['prefix']))
    except (TypeError, ValueError) as error:
        raise ImproperlyConfigured(str(error)) from None
