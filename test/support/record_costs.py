#!/usr/bin/env python3
"""Writes the durations of the suites that passed in CTest's JUnit reports to test/costs.txt.

usage: record_costs.py build/check/PART.xml...
"""
import math
import pathlib
import sys
import xml.etree.ElementTree as ElementTree

COSTS = pathlib.Path(__file__).resolve().parent.parent / 'costs.txt'


def main():
    if len(sys.argv) < 2 or sys.argv[1].startswith('-'):
        sys.exit(__doc__)
    lines = COSTS.read_text().splitlines()
    cases = {case.get('name'): case for report in sys.argv[1:] for case in ElementTree.parse(report).iter('testcase')}
    parts = {name.partition('/')[0] for name in cases}
    # A suite that its part no longer has is dropped.
    costs = {name: seconds for name, seconds in (line.split() for line in lines if not line.startswith('#'))
             if name in cases or name.partition('/')[0] not in parts}
    costs.update({name: max(1, math.ceil(float(case.get('time')))) for name, case in cases.items() if case.get('status') == 'run'})
    comments = [line for line in lines if line.startswith('#')]
    COSTS.write_text('\n'.join([*comments, *(f'{name} {seconds}' for name, seconds in sorted(costs.items()))]) + '\n')


if __name__ == '__main__':
    main()
