"""The queues of one account, which share their connections."""
from __future__ import annotations

import contextlib
import logging
import time
import urllib.parse
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from .. import values
from ..claim_protocol import Timing, claim_request, claimed_messages, extend_request, rate_limit_end, settle_request
from ..connections import Interrupter, Request, Response
from ..credentials import Credentials
from ..encoding import batch_entry, batch_request, raw_request
from ..errors import BurrowError
from ..lookups import read_statuses
from ..messages import Message
from ..reports import compact_json
from ..sending import Sender
from ..status import JobStatus
from ..transport import Transport
from .advice import MAX_BODY, AdvisingTransport, Terms, warn_once
from .urls import warn_of_unencrypted_key

MAX_DELAY = 365 * 24 * 3600  # a day less than a node accepts, in case the clocks differ
MAX_PAGE = 1000
SET_UP_INTERVAL = 10  # while a queue has its own settings, with too few priorities or no rule
PRIORITY_LOWERED = 'priority-lowered'
QUOTA_EXCEEDED = '/problems/quota-exceeded'
WORKER_DEADLINE = 300  # at least, so that an outage does not fail a task that has succeeded

TASK_SETTINGS = {'priorities': 10, 'max_body': MAX_BODY}
# The label and `overflow` only tell `burrow doctor` that these messages have no workers, and are meant to expire.
STORAGE_SETTINGS = {'labels': {'workers': 'none'}, 'overflow': 'drop_oldest', 'max_body': MAX_BODY}

log = logging.getLogger('burrow')

# The queues that this process has set up, each with the time before which it does not try to restore their settings.
_set_up: dict[AccountQueue, float] = {}


class Claimed(NamedTuple):
    messages: list[Any]
    timing: Timing
    lacks_rule: bool  # for dead letters


def forget_set_ups() -> None:
    """For tests that have reset their node."""
    _set_up.clear()


class Account:
    """Threads can share the object, and it survives a fork. Creating it or its queues sends no request."""

    def __init__(self, urls: Sequence[str], key: str | None, key_file: str | None, ca_file: str | None,
                 proxy: str | None, terms: Terms) -> None:
        try:
            self.credentials = Credentials(key, key_file)
            self._template = AdvisingTransport([url + '/-' for url in urls], self.credentials, ca_file, proxy, terms)
        except OSError as error:
            raise ValueError(f'cannot read {error.filename or ca_file}: {error.strerror}') from None
        if key or key_file:
            warn_of_unencrypted_key(urls, proxy, terms)
        self._queues: dict[tuple[str, float], AccountQueue] = {}

    def queue(self, name: str, settings: Mapping[str, object], deadline: float,
              advised: Mapping[str, object] | None = None, dead_letters: AccountQueue | None = None) -> AccountQueue:
        """The queue gets `settings` before its first message, unless it has any. Warnings also suggest `advised`.

        `dead_letters` is the queue that the rule in `settings` names. It is set up first, and the rule is optional.
        """
        if (name, deadline) not in self._queues:
            transport = self._template.sibling(name, deadline)
            self._queues[name, deadline] = AccountQueue(transport, settings, advised or {}, dead_letters)
        return self._queues[name, deadline]

    def check(self, deadline: float) -> None:
        """Raises a `BurrowError` unless a node responds and knows the key."""
        try:
            self._template.sibling(None, deadline).call(Request('GET', '/~limits', may_be_forbidden=True))
        except BurrowError as error:
            if error.type != '/problems/forbidden':  # a producer's key cannot read
                raise


class AccountQueue:
    """A method with a `timeout` makes one attempt. The others retry until the deadline."""

    def __init__(self, transport: Transport, settings: Mapping[str, object], advised: Mapping[str, object],
                 dead_letters: AccountQueue | None) -> None:
        self.name = transport.queue_name
        self.deadline = transport.deadline
        self.advised = advised
        self._transport = transport
        self._settings = settings
        self._dead_letters = dead_letters
        self._is_forbidden_to_set_up = False

    def set_up(self) -> None:
        if self not in _set_up:
            is_new = self._create_settings()
            if 'groups' in self.advised or (self._dead_letters and not is_new):
                with contextlib.suppress(BurrowError):  # only an owner may read them; a worker learns less from a claim
                    self._review_settings(self.call(Request('GET', '/~settings', may_be_forbidden=True)).document)
            _set_up[self] = 0

    def _review_settings(self, settings: Mapping[str, Any]) -> None:
        if 'groups' in self.advised:
            self._warn_of_missing_groups(settings.get('groups'))
        target = (settings.get('dead_letter') or {}).get('queue')
        if self._dead_letters and target and target != (wanted := self._dead_letters.name.partition('/')[2]):
            warn_once(f'the dead-letter rule of {self.name} names {target}, but `keep_failed` names {wanted}. Tasks '
                      f'with `acks_late` follow the rule, and the views find no others. Set `keep_failed` to match it')

    def store(self, request: Request) -> Response:
        """Sends a message. The response can show that the settings are gone, because the queue was deleted."""
        self.set_up()
        request.expected_warning = request.expected_warning or PRIORITY_LOWERED
        try:
            response = self.call(request)
        except BurrowError as error:
            if error.type != '/problems/body-too-large' or len(request.body or b'') > MAX_BODY:
                raise
            self._create_settings()
            response = self.call(request)
        if any(PRIORITY_LOWERED in warning for warning in response.headers.get_all('Burrow-Warning', [])):
            self._warn_of_lowered_priority()
            self.restore_settings()
        return response

    def restore_settings(self) -> bool:
        """For a sign that the queue was deleted, such as a claim without its rule. Returns whether it had none."""
        if time.monotonic() >= _set_up.get(self, 0):
            with contextlib.suppress(BurrowError):  # the next sign repeats it
                if self._create_settings():
                    return True
                _set_up[self] = time.monotonic() + SET_UP_INTERVAL
        return False

    def note_missing_rule(self) -> None:
        if self._dead_letters and not self.restore_settings():
            command = settings_command(self.name, {'dead_letter': self._settings['dead_letter']})
            warn_once(f'{self.name} has no dead-letter rule, so `queue show`, `kinds` and `why` do not find its failed '
                      f'tasks in {self._dead_letters.name}. As its owner, run: {command}')

    def call(self, request: Request) -> Response:
        return self._transport.call(request)

    def send(self, message: Message, idempotency_key: str | None = None) -> None:
        """Unlike a batch, this takes a body of any size that the queue allows."""
        request = raw_request(message)
        request.headers['Idempotency-Key'] = idempotency_key or values.new_idempotency_key()
        self.store(request)

    def send_many(self, messages: Iterable[Message], idempotency_key: str | None = None) -> None:
        self.set_up()
        Sender(self._transport, idempotency_key, None).send_all(messages)

    def send_at_least_once(self, batch: Sequence[Message]) -> None:
        """Sends one request without an idempotency key, which would count towards the queue's limit."""
        if len(batch) == 1:
            self.store(raw_request(batch[0]))
            return
        self.set_up()
        request = batch_request([batch_entry(message, position) for position, message in enumerate(batch)], '')
        del request.headers['Idempotency-Key']
        for error in filter(None, _entry_errors(self.call(request))):
            raise error

    def statuses(self, ids: Iterable[str]) -> list[JobStatus | None]:
        return list(read_statuses(self.call, [values.path_segment(id, 'id') for id in ids]))

    def scan(self, **parameters: object) -> Iterator[Any]:
        """Lists messages. It requests each page of `limit` when it is needed; an empty page is not the end."""
        while True:
            response = self.call(_list_request(parameters))
            yield from response.items or ()
            if 'Link' not in response.headers:
                return
            parameters.update(marker=None, cursor=response.headers['Burrow-Cursor'])

    def poll(self, parameters: Mapping[str, object], timeout: float, interrupter: Interrupter) -> list[Any]:
        return self._transport.attempt(_list_request(parameters), timeout, interrupter).items or []

    def claim(self, hide: int, limit: int, wait: int, idempotency_key: str | None, worker_name: str | None,
              timeout: float, interrupter: Interrupter) -> Claimed:
        request = claim_request(settle_request([]), hide, limit, wait, idempotency_key, worker_name)
        response = self._transport.attempt(request, timeout, interrupter)
        if 'groups' in self.advised and 'Burrow-Groups' in response.headers:
            self._warn_of_missing_groups(response.headers['Burrow-Groups'])
        return Claimed(claimed_messages(response), Timing.of(response), response.headers['Burrow-Max-Claims'] == '0')

    def extend(self, entries: Sequence[object], hide: int, timeout: float) -> list[BurrowError | None]:
        return _entry_errors(self._transport.attempt(extend_request(entries, hide), timeout, Interrupter()))

    def settle(self, entries: Sequence[object], timeout: float) -> list[BurrowError | None]:
        return _entry_errors(self._transport.attempt(settle_request(entries), timeout, Interrupter()))

    def delete(self, ids: Sequence[str]) -> None:
        """Deletes in the given order."""
        def check(response: Response) -> None:
            for error in _entry_errors(response):
                if error and error.status != 404:
                    raise error

        for start in range(0, len(ids), values.MAX_BATCH_ENTRIES):
            entries = [{'id': id} for id in ids[start:start + values.MAX_BATCH_ENTRIES]]
            self._transport.call(Request('POST', '/~ack', compact_json({'messages': entries})), check)

    def purge(self) -> int:
        """Deletes the messages that no worker holds, and returns their number."""
        visible = int(self.call(Request('DELETE', '?on_empty=200', expects_array=True)).headers['Burrow-Count'] or 0)
        unclaimed = [message['id'] for message in self.scan(match_hidden='true', detail='full') if 'due' in message]
        self.delete(unclaimed)
        return visible + len(unclaimed)

    def visible_count(self) -> int:
        return int(self.call(Request('GET', '/~stats', may_be_forbidden=True)).document['visible'])

    def is_at_rate(self, timeout: float, interrupter: Interrupter) -> bool:
        """Whether its `rate` or a `group_rate` is used up."""
        return bool(rate_limit_end(self._transport.attempt(Request('GET', '/~stats'), timeout, interrupter).document))

    def _warn_of_lowered_priority(self) -> None:
        """The node's own warning advises more `priorities`, which a queue with groups cannot have."""
        warn_once(f'{self.name}: a priority was lowered to the highest that the queue has; unless it has `groups`, '
                  f'raise its setting `priorities` ({PRIORITY_LOWERED})')

    def _warn_of_missing_groups(self, actual: object) -> None:
        groups = self.advised['groups']
        if actual != groups:
            warn_once(f'{self.name} lacks the setting `groups`, so the tasks of a group can run in any order. As '
                      f'its owner, run: {settings_command(self.name, {"priorities": 1, "groups": groups})}')

    def _create_settings(self, never_retry: Sequence[str] = ()) -> bool:
        """Returns False if the queue has some, or the key cannot set them."""
        if self._is_forbidden_to_set_up:
            return False
        try:
            self._put_settings(never_retry)
            return True
        except BurrowError as error:
            if error.status not in (403, 412):
                raise
            self._is_forbidden_to_set_up = error.status == 403
        if self._is_forbidden_to_set_up and self._lacks_settings():
            log.warning('%s has no settings, and this key cannot set them. As its owner, run: %s',
                        self.name, settings_command(self.name, {**self._settings, **self.advised}))
        return False

    def _put_settings(self, never_retry: Sequence[str]) -> None:
        """A rule can close a loop, or name a queue beyond the key's patterns or the quota. The rest is still set."""
        def put() -> None:
            body = values.settings_json(settings)
            request = Request('PUT', '/~settings', body, {'If-None-Match': '*'}, may_be_forbidden=True)
            self._transport.call(request, never_retry=never_retry)

        settings = dict(self._settings)
        if self._dead_letters:
            try:
                self._dead_letters._create_settings(never_retry=[QUOTA_EXCEEDED])
                put()
                return
            except BurrowError as error:
                if error.status == 412 or (error.retryable and error.type != QUOTA_EXCEEDED):
                    raise
            del settings['dead_letter']
        put()

    def _lacks_settings(self) -> bool:
        """False if the key cannot tell."""
        name = self.name.partition('/')[2]
        request = _list_request({'prefix': name, 'include_empty': 'true', 'detail': 'full', 'limit': 1})
        try:  # the list omits a forbidden queue too
            self._transport.sibling(name, 0).call(Request('GET', '/~stats', may_be_forbidden=True))
            queues = self._transport.sibling(None, 0).call(request).items or []
        except BurrowError:
            return False
        return not any(queue['id'] == name and queue['has_settings'] for queue in queues)


def settings_command(queue: str, settings: Mapping[str, object]) -> str:
    words = ['burrow queue settings', queue]
    for name, value in settings.items():
        if isinstance(value, dict):
            words += [f'{name}.{field}={member}' for field, member in value.items()]
        else:
            words.append(f'{name}={value}')
    return ' '.join(words)


def _list_request(parameters: Mapping[str, object]) -> Request:
    present = {name: str(value) for name, value in parameters.items() if value is not None}
    query = urllib.parse.urlencode(present, quote_via=urllib.parse.quote)
    return Request('GET', '?on_empty=200&' + query, expects_array=True)


def _entry_errors(response: Response) -> list[BurrowError | None]:
    return [response.error_of(result) if result['status'] >= 300 else None for result in response.document['results']]
