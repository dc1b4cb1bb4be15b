#!/usr/bin/env test/python
"""The dashboard shows JSON, ids and quantities without losing what tells two of them apart."""
import json
import subprocess
import sys
from typing import Any

from support.burrow_node import ROOT, Checks


def evaluate(module: str, function: str, inputs: list[Any]) -> list[Any]:
    """Applies a JavaScript function, which can use the module, to each input."""
    code = subprocess.check_output(['esbuild', '--format=cjs', f'{ROOT}/node/dashboard/src/{module}'], text=True, timeout=60)
    code += f'console.log(JSON.stringify({json.dumps(inputs)}.map({function})))'
    return json.loads(subprocess.check_output(['node', '-'], input=code, text=True, timeout=60))


checks = Checks()
fields = {
    '{"id": 1346889436626259969, "x": 1.50, "y": 1e999}': [['id', '1346889436626259969'], ['x', '1.50'], ['y', '1e999']],
    '{"2": 1, "1": 2, "2": -0, "": null}': [['2', '1'], ['1', '2'], ['2', '-0'], ['', 'null']],
    r' [{"a": [ ]}, "]\",\\", true]': [['0', '{"a": [ ]}'], ['1', r'"]\",\\"'], ['2', 'true']],
    '{"a": 1,}': None,
}
checks.equal('JSON keeps its digits, order and repeated keys',
             evaluate('exact_json.ts', 'text => parseExactly(text)?.children.map(c => [c.name, c.text])', list(fields)),
             list(fields.values()))

lists = [['01jgfjjz00x8m3k5q7v9c2d4e6', '01jgfjjz00x8m3k5q7v9c2d4e7', 'a'], ['customer-1-welcome-mail', 'customer-2-welcome-mail']]
checks.equal('shortened ids differ', evaluate('short_ids.ts', 'ids => ids.map(idShortener(ids))', lists),
             [['…v9c2d4e6', '…v9c2d4e7', 'a'], ['…1-welcome-mail', '…2-welcome-mail']])

numbers = [0, 1, 59, 60, 90, 1024, 3600, 86_401, 345_600, 10 ** 6, 3 << 29]
checks.equal('a form reads back the durations and sizes that it shows',
             evaluate('quantities.ts', 'n => [parseSeconds(formatSeconds(n)), parseSize(formatSize(n))]', numbers),
             [[n, n] for n in numbers])

columns = [[[[50, 1], [50, 3]], 400], [[[150, 1], [50, 3]], 400], [[[70, 1], [900, 1], [900, 2]], 400]]
checks.equal('a column is cut only if no other has room to spare',
             evaluate('column_widths.ts', '([all, width]) => columnWidths(all.map(([needed, part]) => ({needed, part})), width)', columns),
             [[100, 300], [150, 250], [70, 110, 220]])

steps = {1: 1, 50: 20, 70: 60, 290: 120, 3000: 1200, 5000: 3600, 80_000: 28_800, 100_000: 86_400, 1_000_000: 432_000}
checks.equal('an axis of time has round steps', evaluate('axis.ts', 'most => axisStep(most, "seconds")', list(steps)), list(steps.values()))
sys.exit(checks.finish())
