"""Finds the one task that sends a chord's callback, although parts can repeat and responses can be lost.

All chords share a queue. The roster of one is a head, an entry for each part, and an end marker, in this order. An
entry is empty and visible until its part ends. It is then replaced by a hidden one with the outcome, which keeps its
position. Lists skip hidden messages, so the chord is complete when a list from its head finds no entry.

The tasks that see this compete to write their id into the head. The winner sends the callback, also if it has to run
again. The head's token makes that send idempotent.
"""
from __future__ import annotations

import dataclasses
import itertools
from collections.abc import Iterator
from typing import Any, Union

from ..frameworks.account import MAX_PAGE, AccountQueue
from ..frameworks.records import Record, Records, record_name
from ..messages import Message
from ..values import new_idempotency_key

TTL = 30 * 24 * 3600

Layout = list[Union[str, 'Layout']]  # the ids of the parts, nested as the callback's argument is


def leaves(layout: Layout) -> Iterator[str]:
    for item in layout:
        yield from leaves(item) if isinstance(item, list) else [item]


@dataclasses.dataclass
class Completion:
    token: str
    outcomes: list[Any]  # bytes, nested like the layout
    entries: list[str]


class Roster:
    def __init__(self, queue: AccountQueue, group_id: str) -> None:
        self._queue = queue
        self._records = Records(queue)
        self._chord = record_name(group_id)
        self._head = f'{self._chord}.head'
        self._end = f'{self._chord}.end'

    def create(self, layout: Layout) -> None:
        """A task that starts a chord can run again. With the first token, it resets no entry."""
        token = new_idempotency_key()
        head = self._message(self._head, {'token': token, 'layout': layout, 'closer': None})
        if not self._records.create(head):
            if earlier := self._records.read(self._head):
                token = earlier.json['token']
            else:
                self._records.write(head)
        names = [*map(self._entry, leaves(layout)), self._end]
        self._queue.send_many(map(self._message, names), idempotency_key=token)

    def add(self, task_id: str) -> None:
        self._records.create(self._message(self._entry(task_id)))
        self._queue.delete([self._end])

    def finish_part(self, task_id: str, index: int | None, outcome: bytes, has_failed: bool) -> Completion | None:
        """Returns a completion if this task has to send the callback, and then to call `delete`."""
        entry: str | None = self._entry(task_id)
        if not self._store(self._entry(task_id), outcome, has_failed):
            entry = self._entry_at(index)  # a task can be replaced by one that has an id of its own
            if not entry or not self._store(entry, outcome, has_failed):
                return None
        # Parts end roughly in order, so a search from the head would pass over all finished ones each time.
        if self._has_unfinished(after=entry) or self._has_unfinished(after=self._head):
            return None
        head = self._records.read(self._head)
        if not head or head.json['closer'] not in (None, task_id):
            return None
        completion = self._read_completion(head)
        return completion if completion and self._become_closer(head, task_id) else None

    def delete(self, completion: Completion) -> None:
        self._queue.delete([self._head, self._end, *completion.entries])

    def _store(self, entry: str, outcome: bytes, has_failed: bool) -> bool:
        """Returns False if there is no such entry. A failure overwrites no earlier outcome."""
        message = dataclasses.replace(self._message(entry, outcome), delay=TTL)
        if has_failed:
            return self._records.replace_unless(message, lambda stored: bool(stored.body))
        return self._records.replace(message)

    def _entry_at(self, index: int | None) -> str | None:
        head = self._records.read(self._head)
        part = dict(enumerate(head.json['layout'])).get(index) if head and index is not None else None
        return self._entry(part) if isinstance(part, str) else None

    def _has_unfinished(self, after: str | None) -> bool:
        return bool(next(self._scan(after, limit=1, detail='id'), self._end) != self._end)

    def _read_completion(self, head: Record) -> Completion | None:
        document = head.json
        expected = set(map(self._entry, leaves(document['layout'])))
        messages = self._scan(self._head, limit=min(len(expected) + 1, MAX_PAGE), detail='full', match_hidden='true')
        entries = itertools.takewhile(lambda record: record.id != self._end, map(Record, messages))
        outcomes = {entry.id: entry.body for entry in entries}
        if not expected <= outcomes.keys() or not all(outcomes.values()):
            return None

        def arrange(layout: Layout) -> list[Any]:
            return [arrange(item) if isinstance(item, list) else outcomes[self._entry(item)] for item in layout]

        added = [outcome for name, outcome in outcomes.items() if name not in expected]
        return Completion(document['token'], arrange(document['layout']) + added, list(outcomes))

    def _become_closer(self, head: Record, task_id: str) -> bool:
        if self._records.replace(self._message(self._head, {**head.json, 'closer': task_id}), head.etag):
            return True
        current = self._records.read(self._head)  # the response to a successful attempt may have been lost
        return current is not None and current.json['closer'] == task_id

    def _scan(self, after: str | None, **parameters: object) -> Iterator[Any]:
        return self._queue.scan(marker=after, match_meta=f'chord:{self._chord}', **parameters)

    def _entry(self, task_id: str) -> str:
        return f'{self._chord}.part.{record_name(task_id)}'

    def _message(self, name: str, body: object = '') -> Message:
        return Message(body, id=name, ttl=TTL, meta={'chord': self._chord})
