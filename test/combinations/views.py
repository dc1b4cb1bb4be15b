"""Compares the views of /admin/v1 with the messages that an audit has found and checked against the ledger."""
import urllib.parse
from typing import Any

from .deployment import SCAN_LIMIT
from .ledger import DEAD_LETTERS, QUEUE


def _read_view(scenario: Any, view: str, **parameters: str) -> dict:
    query = urllib.parse.urlencode(parameters, quote_via=urllib.parse.quote)
    return scenario.deployment.call('GET', f'/admin/v1/{view}?{query}', token=scenario.keys['owner'].token).json()


def _select(scenario: Any, queue: str, text: str) -> list[str]:
    ids: list[str] = []
    after = ''
    for _ in range(scenario.ledger.offered() + 1):
        page = _read_view(scenario, 'selection', queue=queue, after=after, **({'text': text} if text else {}))
        ids += page['ids']
        if not (after := page['next']):
            break
    return sorted(ids)


def _find_wrong_search(scenario: Any, queue: str) -> str | None:
    items = scenario.stored[queue]
    for text in ('', '"n": 1'):
        expected = sorted(item['id'] for item in items if text in scenario.ledger.identify(item['body']).body)
        if (found := _select(scenario, queue, text)) != expected:
            return f'WRONG VIEW: a search of {queue} for {text!r} finds {found}, not {expected}'
    return None


def _find_wrong_dead_letters(scenario: Any) -> str | None:
    stored = len(scenario.stored[DEAD_LETTERS])
    if not stored or not scenario.deployment.read(scenario.path('/~settings'))['dead_letter']:
        return None
    view = _read_view(scenario, 'dead', queue=DEAD_LETTERS)
    counted = sum(group['count'] for group in view['groups'])
    if counted != min(stored, SCAN_LIMIT) or (view['complete'] and counted < stored):
        return f'WRONG VIEW: {counted} of {stored} dead letters are counted, and complete is {view["complete"]}'
    return None


def find_wrong_view(scenario: Any) -> str | None:
    """A message can expire or move after the audit, so only a difference that lasts is a failure."""
    scenario.audit()
    return (_find_wrong_search(scenario, QUEUE) or _find_wrong_search(scenario, DEAD_LETTERS)
            or _find_wrong_dead_letters(scenario))
