"""The requests that claim, extend and settle messages, and the rules that every worker follows.

`burrow.worker` and Celery's transport share this module. It sends no request and reads no clock.
"""
from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from .connections import Request, Response
from .errors import BurrowError, Release
from .reports import Done, compact_json

MAX_POLL_TIME = 20
POLL_INTERVAL = 0.1  # at least, because a node that is shutting down ends its polls at once
POLL_OPEN_TIME = 0.5  # a younger poll is not closed, because its response may be on its way
POLL_CLOSE_TIME = 0.25  # for a proxy to pass the close on; until then the poll could claim what is released
SLOT_WAIT_TIME = 1  # a message that gets no slot in this time is released for other workers
MAX_SILENCE = 30  # between the extensions of a named claim, which show that its worker is alive
REJECT_RETRY_TIME = 3600
GONE_STATUSES = (404, 412)  # the receipt is no longer valid
FATAL_STATUSES = (400, 401, 403, 414, 421)  # not 404, which comes from a node that is not upgraded yet

DONE = Done()
RELEASE = Release()


class Timing(NamedTuple):
    """Which entries of a claim may have `running_ms`. A node keeps it only with the worker's name."""

    in_extensions: bool
    in_outcome: bool

    @classmethod
    def of(cls, response: Response) -> Timing:
        is_named = 'Burrow-Worker' in response.headers
        return cls(is_named, is_named and 'Burrow-Keep-Finished' in response.headers)


def milliseconds(seconds: float) -> int:
    """For `running_ms`. A clock can go back, at least in an application's tests."""
    return max(round(seconds * 1000), 0)


def settle_request(entries: Sequence[object]) -> Request:
    return Request('POST', '/~settle', compact_json({'messages': entries}))


def claim_request(settlement: Request, hide: int, limit: int, wait: int, idempotency_key: str | None,
                  worker_name: str | None) -> Request:
    """A claim is a settlement that also takes messages. With the same key, a retry gets the same ones."""
    headers = {'Idempotency-Key': idempotency_key} if idempotency_key else {}
    if worker_name:
        headers['Burrow-Worker'] = worker_name
    return Request(settlement.method, f'{settlement.path}?take=true&hide={hide}&limit={limit}&wait={wait}',
                   settlement.body, {**headers, 'Prefer': 'one-per-group, outlive-ttl'},
                   expected_warning='worker-ignored')


def extend_request(entries: Sequence[object], hide: int) -> Request:
    return Request('POST', '/~extend', compact_json({'hide': hide, 'messages': entries}))


def claimed_messages(response: Response) -> list[Any]:
    """A claim can fail although the settlement in the same request has succeeded."""
    if 'take_error' in response.document:
        raise response.error_of(response.document['take_error'])
    return list(response.document['messages'])


def poll_time(hide: int) -> int:
    """A claim is counted from the start of its poll, so most of it should remain at the end."""
    return min(max(hide // 3, 1), MAX_POLL_TIME)


def rate_limit_end(stats: Mapping[str, Any]) -> str | None:
    """The time at which a queue's `rate` or `group_rate` allows the next message, or None if neither is used up."""
    return stats.get('rate_due') or stats.get('limited_groups', {}).get('first_until') or None


class ErrorPolicy:
    """Decides which errors end a worker. A replaceable key gets `hide` seconds, since the new one may be late."""

    def __init__(self, hide: float) -> None:
        self._hide = hide
        self._unauthorized_since = math.inf  # the first 401 after the last success

    def on_success(self) -> None:
        self._unauthorized_since = math.inf

    def on_error(self, error: BurrowError, now: float) -> None:
        if error.status == 401:
            self._unauthorized_since = min(self._unauthorized_since, now)

    def is_fatal(self, error: BurrowError, now: float, may_get_new_key: bool) -> bool:
        if error.status == 401 and may_get_new_key:
            return now >= self._unauthorized_since + self._hide
        return error.status in FATAL_STATUSES
