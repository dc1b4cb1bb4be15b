"""Checks the URL and the settings when a connection or backend is created, because a task must not fail on them.

Celery publishes all of these but the password, so only that is a key.
"""
from __future__ import annotations

import contextlib
import dataclasses
import math
import sys
import urllib.parse
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from celery.exceptions import ImproperlyConfigured

from ..frameworks import settings
from ..frameworks.advice import Terms, warn_once
from ..frameworks.urls import account_urls, http_scheme_of, without_passwords
from ..values import MAX_HIDE, path_segment
from ..worker_names import checked_name_option

URL_FORM = 'burrows://:KEY@HOST[:PORT]/v1.0/ACCOUNT'
TERMS = Terms(URL_FORM, key='as the password in the URL', key_file='in the transport option `key_file`',
              ca_file='in the transport option `ca_file`', queues='the task queues and celery*', nodes='nodes',
              proxy='proxy_url', plain_scheme='burrow://', tls_scheme='burrows://')
DEFAULTS = {'nodes': (), 'key_file': None, 'ca_file': None, 'proxy_url': None, 'hide': 300, 'deadline': 15,
            'prefix': '', 'keep_failed': False, 'worker_name': True}
DEAD_QUEUE = 'celery.dead'
KOMBU_DURATIONS = ('interval_start', 'interval_step', 'interval_max', 'connect_retries_timeout')
KOMBU_OPTIONS = (*KOMBU_DURATIONS, 'max_retries', 'retry_errors')
# Ignoring these options of other brokers would run tasks in another order, or from another queue.
REMEDIES = {
    'priority_steps': 'remove it, and note that priority 9 runs first and 0 last, which is the reverse of Redis',
    'queue_order_strategy': 'queues take turns, so remove it, and give urgent tasks a priority or their own workers',
    'predefined_queues': "remove it, and use the names of Burrow's queues in `task_routes` and `task_default_queue`",
}
MAX_RESULT_TTL = 10 * 365 * 24 * 3600
DEFAULT_RESULT_TTL = 24 * 3600  # as in Celery

hiding_variables = settings.without_inner_frames(ImproperlyConfigured)


@dataclasses.dataclass(frozen=True)
class Options:
    urls: tuple[str, ...]
    key: str | None = dataclasses.field(repr=False)
    key_file: str | None
    ca_file: str | None
    proxy: str | None = dataclasses.field(repr=False)
    hide: int
    deadline: float
    prefix: str
    keep_failed: str | None  # the name of a queue, without the prefix
    worker_name: str | bool


def parse_broker_url(parse: Callable[[str], dict[str, Any]], url: str) -> dict[str, Any]:
    """Without `@HOST`, kombu takes the key for a port, and repeats it in its error."""
    try:
        parts = parse(url)
    except ValueError:
        raise ImproperlyConfigured(f"Burrow's URL has no valid HOST[:PORT]; its form is {URL_FORM}") from None
    if parts.get('ssl'):  # later, it looks like `broker_use_ssl`
        raise ImproperlyConfigured("Burrow's URL takes no `ssl` parameters; use burrows:// and the option `ca_file`")
    return parts


def broker_options(scheme: str, connection: Any) -> Options:
    if connection.alt:
        raise ImproperlyConfigured('Burrow takes one URL; list further nodes in the option `nodes`')
    if connection.ssl:
        raise ImproperlyConfigured('Burrow does not use `broker_use_ssl`; use burrows:// and the option `ca_file`')
    _refuse_foreign_options(connection.transport_options)
    host = connection.hostname or ''
    if '://' in host:  # kombu has split the scheme at a plus sign
        raise ImproperlyConfigured("Burrow's URL must start with burrows://, or with burrow:// for a port without TLS")
    address = (f'[{host}]' if ':' in host else host) + (f':{connection.port}' if connection.port else '')
    url = f'{scheme}://{address}/{urllib.parse.quote(connection.virtual_host)}'
    options = _checked(url, connection.userid, connection.password, connection.transport_options)
    _convert_kombu_options(connection.transport_options)
    return options


def connect_timeout(connection: Any) -> float:
    with _configuration_errors():
        return settings.duration(connection.connect_timeout or math.inf, 'broker_connection_timeout')


def backend_options(url: str, conf: Any) -> Options:
    own = conf.result_backend_transport_options or {}
    if not isinstance(own, Mapping):
        raise ImproperlyConfigured('`result_backend_transport_options` must be a dict')
    inherited = {}
    if http_scheme_of(conf.broker_write_url):
        inherited = dict(conf.broker_transport_options)
        if _address(conf.broker_write_url) != _address(url):  # it may be another cluster
            inherited.pop('nodes', None)
    parts = urllib.parse.urlsplit(url)
    account_url = parts._replace(scheme=http_scheme_of(url) or parts.scheme, netloc=_address(url)).geturl()
    return _checked(account_url, parts.username, urllib.parse.unquote(parts.password or ''), {**inherited, **own})


def result_ttls(expires: object, conf: Any) -> tuple[float, float]:
    """The seconds for which results and failures are kept. 0 means no limit."""
    ttl: float = DEFAULT_RESULT_TTL
    with _warning_of_errors('results are kept for one day'):  # tasks that ignore their results run with any value
        ttl = _result_ttl(expires, 'result_expires')
    failure_ttl = ttl
    if conf.get('result_failure_expires') is not None:
        with _warning_of_errors():
            failure_ttl = _result_ttl(conf.get('result_failure_expires'), 'result_failure_expires')
    if conf.get('result_chord_expires') is not None:
        warn_of_ignored('`result_chord_expires`', 'a chord can take 30 days')
    return ttl, failure_ttl


def result_cache_size(conf: Any) -> int:
    """-1 turns the cache off. Celery takes 0 for no limit, and would then read the setting itself."""
    with _warning_of_errors():
        return settings.whole_number(conf.result_cache_max or 0, 'result_cache_max') or sys.maxsize
    return -1


@hiding_variables
def refuse_published_keys(conf: Any) -> None:
    for name in ('broker_read_url', 'broker_write_url'):
        if http_scheme_of(url := conf.get(name)) and urllib.parse.urlsplit(url).password:
            raise ImproperlyConfigured(f'`inspect conf` would publish the key in `{name}`; use the option `key_file`')


def without_secrets(conf: Mapping[Any, Any]) -> dict[Any, Any]:
    """Masks Burrow's URLs and proxies, also the `PROXY` of a Django project. It does not descend into values."""
    def has_secret(name: object, value: object) -> bool:
        return bool(http_scheme_of(value)) or (str(name).lower() in ('proxy', 'proxy_url') and '@' in str(value))

    return {name: without_passwords(str(value)) if has_secret(name, value) else value for name, value in conf.items()}


def warn_of_ignored(setting: str, advice: str) -> None:
    warn_once(f'{setting} has no effect with Burrow; {advice}')


@contextlib.contextmanager
def _configuration_errors() -> Iterator[None]:
    try:
        yield
    except (TypeError, ValueError) as error:
        raise ImproperlyConfigured(str(error)) from None


@contextlib.contextmanager
def _warning_of_errors(effect: str = 'it is ignored') -> Iterator[None]:
    """For a setting that does not keep tasks from running. Applications that have it wrong must still start."""
    try:
        yield
    except (TypeError, ValueError) as error:
        warn_once(f'{error}; {effect}')


def _address(url: str) -> str:
    return urllib.parse.urlsplit(url).netloc.rpartition('@')[2].lower()


def _result_ttl(value: object, setting: str) -> float:
    ttl = settings.duration(value or 0, setting)
    if ttl < 0:
        raise ValueError(f'`{setting}` cannot be negative')
    return min(ttl, MAX_RESULT_TTL)


def _refuse_foreign_options(transport_options: Mapping[str, Any]) -> None:
    """Only for the broker. A backend can share its options with another broker."""
    for name, remedy in REMEDIES.items():
        if transport_options.get(name) and not _is_in_effect(name, transport_options[name]):
            raise ImproperlyConfigured(f'Burrow does not use the transport option `{name}`; {remedy}')


def _is_in_effect(name: str, value: object) -> bool:
    return name == 'queue_order_strategy' and value == 'round_robin'


def _convert_kombu_options(transport_options: dict[str, Any]) -> None:
    """kombu would first use them in an outage."""
    for name in (*KOMBU_DURATIONS, 'max_retries'):
        if isinstance(transport_options.get(name), str):
            convert = settings.duration if name in KOMBU_DURATIONS else settings.whole_number
            with _warning_of_errors():
                transport_options[name] = convert(transport_options.pop(name), name)


def _queue_of_failures(value: object) -> str | None:
    """From the environment, True and False are text."""
    word = str(value).lower()
    if word in ('', 'false', '0', 'no', 'off'):
        return None
    if word in ('true', '1', 'yes', 'on'):
        return DEAD_QUEUE
    if not isinstance(value, str):
        raise TypeError('`keep_failed` must be True, False or the name of a queue')
    path_segment(value, 'keep_failed')
    return value


def _worker_name(value: object) -> str | bool:
    """From the environment, True and False are text."""
    return checked_name_option({'true': True, 'false': False}.get(str(value).lower(), value))


@_configuration_errors()
def _checked(url: str, user: str | None, key: str | None, transport_options: Mapping[str, Any]) -> Options:
    if user or 'key' in transport_options:
        raise ValueError(f'pass the key as the password, as in {URL_FORM}, or in a `key_file`. '
                         'Celery would publish a user name or a transport option')
    for name in ('global_keyprefix', 'queue_name_prefix', 'queue_prefix'):  # ignoring them would mix two applications
        if transport_options.get(name) and transport_options.get('prefix') is None:
            raise ValueError(f'Burrow does not use the transport option `{name}`; rename it to `prefix`')
    for name in transport_options.keys() - {*DEFAULTS, *KOMBU_OPTIONS}:
        if not _is_in_effect(name, transport_options[name]):
            warn_of_ignored(f'the transport option `{name}`', f'its options are {", ".join(DEFAULTS)}')
    settings.refuse_misplaced_keys(transport_options, TERMS)
    chosen: dict[str, Any] = settings.with_defaults(transport_options, DEFAULTS)
    hide, deadline = settings.duration(chosen['hide'], 'hide'), settings.duration(chosen['deadline'], 'deadline')
    if not 1 <= hide <= MAX_HIDE:
        raise ValueError(f'`hide` must be at least 1 and at most {MAX_HIDE} seconds')
    if not 0 < deadline <= MAX_HIDE:
        raise ValueError(f'`deadline` must be above 0 and at most {MAX_HIDE} seconds')
    if chosen['prefix'] != '':
        path_segment(chosen['prefix'], 'prefix')
    key_file = settings.key_file_or_default(bool(key), settings.file_path(chosen['key_file'], 'key_file'), TERMS)
    return Options(account_urls(url, chosen['nodes'], TERMS), key or None, key_file,
                   settings.ca_path(chosen['ca_file'], 'ca_file'), settings.proxy_url(chosen['proxy_url'], 'proxy_url'),
                   math.ceil(hide), deadline, str(chosen['prefix']), _queue_of_failures(chosen['keep_failed']),
                   _worker_name(chosen['worker_name']))
