"""A message's body is kombu's envelope in JSON. Text in it is not encoded further, so that a search finds arguments."""
from __future__ import annotations

import base64
import binascii
from collections.abc import Mapping
from datetime import datetime, timedelta, timezone
from json import JSONDecodeError
from typing import Any

from celery.utils.time import maybe_iso8601, maybe_make_aware
from kombu.utils import json

from ..frameworks.account import MAX_DELAY
from ..messages import Message

Envelope = dict[str, Any]

CONTENT_TYPE = 'application/json'
MAX_META_LENGTH = 255  # characters, so that three values of any text fit into a node's 4096 bytes


def encode(envelope: Envelope) -> bytes:
    text: str = json.dumps(envelope, ensure_ascii=False)
    return text.encode(errors='backslashreplace')  # which writes a lone surrogate as JSON does


def decode(body: bytes) -> Envelope:
    """Also accepts the Base64 of Celery's SQS transport. Raises `ValueError` for anything else."""
    try:
        envelope: Envelope = json.loads(body if body.lstrip().startswith(b'{') else base64.b64decode(body))
        envelope['headers'] = dict(envelope.get('headers') or {})
        envelope['properties']['delivery_info'] = dict(envelope['properties']['delivery_info'])
        due_time(envelope)
    except (binascii.Error, JSONDecodeError, UnicodeError):
        raise ValueError('it is not a message of Celery: its body is not JSON') from None
    except KeyError as error:
        raise ValueError(f'it is not a message of Celery: it has no field {error}') from None
    except Exception as error:  # kombu's decoder calls the constructors of several types
        raise ValueError(f'it is not a message of Celery: its JSON has the wrong form ({error})') from None
    return envelope


def due_time(envelope: Envelope) -> datetime | None:
    eta = envelope['headers'].get('eta')
    return maybe_make_aware(maybe_iso8601(eta)) if eta else None


def task_message(envelope: Envelope, priority: int, more_meta: Mapping[str, str]) -> Message:
    """It has no name, because a retry has the id of a task that is still running."""
    headers = envelope['headers']
    labels = {'task': headers.get('task'), 'task-id': headers.get('id')}
    meta = {name: str(value)[:MAX_META_LENGTH].strip() for name, value in labels.items()
            if value and str(value).isprintable()}
    due = due_time(envelope)
    if due:
        now = datetime.now(timezone.utc)
        due = min(due.astimezone(timezone.utc), now + timedelta(seconds=MAX_DELAY)) if due > now else None
    return Message(encode(envelope), at=due, ttl=0, group=envelope['properties'].get('MessageGroupId'),
                   priority=priority or None, meta={**meta, **more_meta}, content_type=CONTENT_TYPE)
