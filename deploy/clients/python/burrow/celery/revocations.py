"""Celery keeps revocations in the memory of running workers. Named messages keep them for workers that start later."""
from __future__ import annotations

import itertools
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from typing import Any

from celery.utils.functional import maybe_list
from celery.worker import state

from ..frameworks.account import AccountQueue
from ..frameworks.records import record_name
from ..messages import Message

TTL = 366 * 24 * 3600


def store(queue: AccountQueue, command: Mapping[str, Any]) -> None:
    """Ignores other control commands, and a revocation that is meant only for some workers."""
    if command['method'] in ('revoke', 'terminate') and not command.get('destination') and not command.get('pattern'):
        ids = maybe_list(command['arguments'].get('task_id')) or []
        queue.send_many(Message(str(id), id=record_name(id), ttl=TTL) for id in ids)


def find(queue: AccountQueue, sent_at: Mapping[str, datetime]) -> list[str]:
    """Returns the revoked ones among these tasks. An id can be used again once Celery would have forgotten it."""
    memory = timedelta(seconds=state.REVOKE_EXPIRES)
    return [id for id, revocation in zip(sent_at, queue.statuses(map(record_name, sent_at)))
            if revocation and revocation.created + memory > sent_at[id]]


def recent(queue: AccountQueue) -> list[str]:
    """Those that a running worker would still remember."""
    newest = itertools.islice(queue.scan(order='lifo'), state.REVOKES_MAX)
    remembered = itertools.takewhile(lambda message: TTL - message['ttl'] < state.REVOKE_EXPIRES, newest)
    return [message['body'] for message in remembered]


def tell_worker(ids: Iterable[str]) -> None:
    """Call it in Celery's thread."""
    state.revoked.update(ids)
