#!/usr/bin/env python3
"""Adds up CTest's JUnit reports. Prints the slowest suites, the failures, and `N passed, N failed` as the last line.

usage: summary.py [--failed STEP]... [REPORT...]
A suite counts with the cases that it reports (doctest's totals, or a line `N passed, N failed`), or else as one case.
With CI=true, a line `skipped: ...` in a suite's output is a failure. The node logs of suites that passed are removed.
"""
import argparse
import os
import pathlib
import re
import shutil
import sys
import xml.etree.ElementTree as ElementTree

sys.dont_write_bytecode = True
from node_logs import LOGS  # noqa: E402

TOTALS = re.compile(r'^(?:\[doctest\] test cases:.*?(\d+) passed \|\s*(\d+) failed|(\d+) passed, (\d+) failed)', re.M)
FAILURE = re.compile(r'^(?:FAIL |TEST CASE: |SUMMARY: |\S+: (?:error|ERROR|FATAL ERROR): |[\w./-]+:\d+:).*', re.M)


def count(case):
    """(passed, failed, skipped lines) of one suite. Its exit status outweighs what it printed."""
    output, succeeded = case.findtext('system-out') or '', case.get('status') == 'run'
    totals = [[int(number) for number in match if number] for match in TOTALS.findall(output)]
    passed, failed = totals[-1] if totals else (int(succeeded), 0)
    if not succeeded or passed == 0:
        failed = max(failed, 1)
    return passed, failed, re.findall(r'^skipped: .*', output, re.M)


def failed_cases(case):
    """The lines that name a suite's first failures. CI keeps the end of the output, but may cut the middle."""
    return [line[:300] for line in FAILURE.findall(case.findtext('system-out') or '')[:10]]


def how_to_repeat(name, report):
    """check.sh writes the part's tree and program beside its report."""
    path = pathlib.Path(report).with_suffix('.ctest')
    ctest = path.read_text().strip() if path.exists() else 'ctest --test-dir build/dev/test'
    return f"log: build/check/{path.stem}.log; repeat: {ctest} -C full --output-on-failure -R '^{name}$'"


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('--failed', action='append', default=[])
    parser.add_argument('reports', nargs='*')
    options = parser.parse_args()
    cases = {case: report for report in options.reports for case in ElementTree.parse(report).iter('testcase')}
    print('slowest suites:')
    for case in sorted(cases, key=lambda case: -float(case.get('time')))[:10]:
        print(f'{float(case.get("time")):7.0f} s  {case.get("name")}')
    passed, failed, failures = 0, len(options.failed), options.failed
    for case, report in cases.items():
        good, bad, skipped = count(case)
        for line in skipped:
            print(f'{case.get("name")}: {line}')
        if os.environ.get('CI') == 'true':
            bad += len(skipped)
        passed, failed = passed + good, failed + bad
        if bad:
            failures.append('\n  '.join([case.get('name'), *failed_cases(case), how_to_repeat(case.get('name'), report)]))
            if (LOGS / case.get('name')).is_dir():
                failures[-1] += f'\n  logs of its nodes: build/check/logs/{case.get("name")}/'
        else:
            shutil.rmtree(LOGS / case.get('name'), ignore_errors=True)
    for name in failures:
        print(f'failed: {name}')
    print(f'{passed} passed, {failed} failed')
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
