#!/usr/bin/env -S test/python --debian
"""commands.txt has the same exit codes, JSON output and resulting queues with the previous release and today's program.

New fields pass. Any other difference needs an entry in corrections.toml."""
import json
import os
import re
import sys
from collections.abc import Iterator
from typing import Any

from compatibility.command_script import run_script
from compatibility.corrections import check_corrections
from support import releases
from support.burrow_node import BINARY, Checks

# What differs between two runs of one program. Of these fields, only the type counts.
VARYING_FIELDS = re.compile(r'receipt|cursor|etag|token|secret|number|meaning|per_second|(.*_)?age(_s)?')
VARYING_TEXT = re.compile(r'\d{4}-\d\d-\d\dT[\d:.]+Z|127\.0\.0\.1:\d+|'
                          r'\b([0-9a-z]{26}|[0-9a-f]{16,32}|BK[0-9A-Z]{18}|\d{12}|t-[0-9a-f]+)\b')
COUNTDOWNS = {'ttl', 'oldest_ttl', 'hide'}
# The steps that show what 0.5.0 broke. They prove that the comparison can fail.
BROKEN_IN_0_5 = ('[two groups] ann: queue delete shop/orders-old', '[pauses] elsewhere: queue take',
                 '[abandoned subscriptions] operator: apply -f abandoned.json', '[dead letters] operator: queue dead',
                 '[old messages] reader: queue peek')


def normalized(value: Any, field: str = '') -> Any:
    if VARYING_FIELDS.fullmatch(field):
        return 'number' if isinstance(value, (int, float)) else type(value).__name__
    if isinstance(value, dict):
        return {name: normalized(member, name) for name, member in value.items() if name != 'stderr'}
    if isinstance(value, list):
        return [normalized(item) for item in (sorted(value, key=lambda key: key['label']) if field == 'keys' else value)]
    if isinstance(value, str):
        return VARYING_TEXT.sub('*', value)
    return f'{round(value / 3600)} h' if field in COUNTDOWNS and value else value


def differences(old: Any, new: Any, path: str = '') -> Iterator[str]:
    if isinstance(old, dict) and isinstance(new, dict):
        for name, value in old.items():
            yield from differences(value, new[name], f'{path}/{name}') if name in new else [f'{path}/{name} is missing']
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new)):
            yield from differences(*pair, f'{path}/{index}')
    elif old != new or isinstance(old, bool) != isinstance(new, bool):
        yield f'{path} was {json.dumps(old):.300}, and is {json.dumps(new):.300}'


def results_of(program: str) -> dict[str, Any]:
    results = run_script(program)
    for command, key in ('show', 'key'), ('metrics', 'name'):  # a new setting or metric is an addition
        result = results[f'[settings] pipeline: config {command}']
        result['output'] = {row[key]: row for row in result['output']}
    return results


def compare(old: dict[str, Any], new: dict[str, Any]) -> dict[str, list[str]]:
    return {step: [f'{step}  {text}  {new[step].get("stderr", "").strip():.300}'
                   for text in differences(normalized(old[step]), normalized(new[step]))] for step in old}


def main() -> int:
    checks = Checks()
    released = {version: results_of(releases.program(version, [])) for version in {'0.4.0', '0.5.0', releases.PREVIOUS}}
    found = sum(compare(released['0.4.0'], released['0.5.0']).values(), [])
    for step in BROKEN_IN_0_5:
        checks.check(f'0.5.0 differs from 0.4.0 in {step}', any(text.startswith(step) for text in found))
    by_step = compare(released[releases.PREVIOUS], results_of(os.path.abspath(BINARY)))
    for step, texts in by_step.items():
        if not texts:
            checks.check(step, released[releases.PREVIOUS][step].get('reached', True), 'the wait fails with both programs')
    check_corrections(checks, ['test/compatibility/commands_test.py'], sum(by_step.values(), []))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
