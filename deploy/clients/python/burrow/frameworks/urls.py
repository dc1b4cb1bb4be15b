"""The URL of an account. No error repeats a URL, which might contain a key."""
from __future__ import annotations

import ipaddress
import re
import urllib.parse
from collections.abc import Iterable

from ..credentials import KEY_START
from .advice import Terms, warn_once

CELERY_SCHEMES = {'burrow': 'http', 'burrows': 'https'}
ACCOUNT_URL = re.compile(r'https?://[^/?#@]+(/[^?#]*)?/v1\.0/[^/?#]+')
NODE = re.compile(r'(https?://)?[^/?#@\s]+')
USUAL_ACCOUNT = re.compile(r'[\w-]([^,;]*[\w-])?')


def http_scheme_of(url: object) -> str | None:
    """Returns `http` or `https` for a URL of Burrow in Celery's form, and None for anything else."""
    if not isinstance(url, str) or '://' not in url:
        return None
    return CELERY_SCHEMES.get(url.partition('://')[0].lower())


def without_passwords(url: str) -> str:
    return re.sub(r'(?<=://)[^/]*@', ':********@', url)


def account_urls(url: str, nodes: object, terms: Terms) -> tuple[str, ...]:
    """The account's URL at its own node, and at each of `nodes`."""
    url = url.rstrip('/')
    _refuse_several_urls_and_keys(url, terms)
    parts = urllib.parse.urlsplit(url)
    _warn_of_unusual_account(parts.path)
    if not ACCOUNT_URL.fullmatch(url):
        raise ValueError("Burrow's URL must have HOST[:PORT]/v1.0/ACCOUNT after its scheme, and nothing after that")
    urls = [url]
    for node in _listed(nodes, terms):
        node = node.strip().rstrip('/').removesuffix(parts.path)
        if not NODE.fullmatch(node) or KEY_START.search(node) or not _has_valid_port(node):
            raise ValueError(f'each of the `{terms.nodes}` must be HOST[:PORT]')
        urls.append((node if '://' in node else f'{parts.scheme}://{node}') + parts.path)
    return tuple(dict.fromkeys(urls))


def warn_of_unencrypted_key(urls: Iterable[str], proxy: str | None, terms: Terms) -> None:
    plain = [url for url in urls if url.startswith('http://')]
    if plain and proxy:
        plain.append(proxy)
    hosts = [urllib.parse.urlsplit(url).hostname or '' for url in plain]
    if remote := [host for host in hosts if not _is_loopback(host)]:
        warn_once(f'the key is sent to {remote[0]} without TLS; use {terms.url_form}')


def _refuse_several_urls_and_keys(url: str, terms: Terms) -> None:
    """Celery hides only the first password of a URL, and would print the rest in its banner."""
    text = urllib.parse.unquote(url)
    if text.count('://') > 1 or re.match(r'\w+://[^/]*[,;]', text):
        raise ValueError(f'Burrow takes one URL; list further nodes in the option `{terms.nodes}`')
    if KEY_START.search(text):
        raise ValueError(f'the URL has a key in the wrong place; pass it {terms.key}, or its file {terms.key_file}')


def _warn_of_unusual_account(path: str) -> None:
    """A quote, space or comment from a file of variables becomes part of the name. It could also be intended."""
    _, separator, segment = path.rpartition('/v1.0/')
    account = urllib.parse.unquote(segment)
    if separator and '/' not in segment and not USUAL_ACCOUNT.fullmatch(account):
        warn_once(f'the URL selects the account {account!r}; check its end for a space, quote or comment')


def _listed(nodes: object, terms: Terms) -> list[str]:
    if isinstance(nodes, str):
        return nodes.split(',') if nodes.strip() else []
    if isinstance(nodes, Iterable):
        return [str(node) for node in nodes]
    if nodes is None:
        return []
    raise TypeError(f'`{terms.nodes}` must be a list of HOST[:PORT], or text with commas between them')


def _has_valid_port(node: str) -> bool:
    try:
        return urllib.parse.urlsplit('//' + node.rpartition('://')[2]).port != 0
    except ValueError:
        return False


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host.rstrip('.').rpartition('.')[2] == 'localhost'
