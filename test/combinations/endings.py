"""Compares job lookups with what an audit has found, and with what the native workers have finished."""
import urllib.parse
from typing import Any

from .deployment import Violation, eventually
from .ledger import QUEUE, describe
from .load import chunks

LIVE = ('visible', 'delayed', 'claimed')


def _look_up(scenario: Any, ids: list[str]) -> list[dict]:
    queries = [urllib.parse.urlencode({'id': part}, doseq=True) for part in chunks(ids, 100)]
    token = scenario.keys['consumer'].token
    return [job for query in queries
            for job in scenario.deployment.call('GET', scenario.path(f'/~jobs?{query}'), token=token).json()['jobs']]


def _find_wrong_live_job(scenario: Any) -> str | None:
    """A message can expire or move after the audit, so only a difference that lasts is a failure."""
    for job in _look_up(scenario, [item['id'] for item in scenario.stored[QUEUE]]):
        if job['state'] not in LIVE:
            scenario.audit()
            return f'WRONG STATE: a stored message is looked up as {job}'
    return None


def _find_wrong_ending(scenario: Any) -> str | None:
    """Leaves out the names that may belong to several messages."""
    names = [message.name for message in scenario.ledger.messages]
    finished = {job_id: message for job_id, message in scenario.ledger.finished_jobs.items()
                if not message.name or (names.count(message.name) == 1 and not message.unknown_attempts)}
    for job in _look_up(scenario, list(finished)):
        if job['state'] != 'done':
            return f'WRONG STATE: a finished job is looked up as {job}:{describe([finished[job["id"]]])}'
    for job_id, message in list(finished.items())[-5:]:
        job = scenario.deployment.read(scenario.path(f'/~jobs/{job_id}'))
        if job['result'] != message.number and not (scenario.has('quota') and job.get('result_omitted') == 'quota'):
            return f'WRONG RESULT: {job}:{describe([message])}'
    return None


def check_lookups(scenario: Any) -> None:
    if scenario.steps_begun[-1] == 'recreate':
        scenario.ledger.finished_jobs.clear()
    eventually(lambda: _find_wrong_live_job(scenario))
    if problem := _find_wrong_ending(scenario):
        raise Violation(problem)
