#!/usr/bin/env python3
"""Prints how long suites will take, by the costs that suites.cmake gives them.

usage: ctest --show-only=json-v1 ... | expected_time.py JOBS
"""
import json
import math
import sys


def expected_seconds(suites, jobs):
    """A suite's COST is its duration times its processors."""
    alone, shared, longest = 0, 0, 0
    for suite in suites:
        properties = {item['name']: item['value'] for item in suite['properties']}
        if properties.get('RUN_SERIAL'):
            alone += properties['COST']
        else:
            processors = properties.get('PROCESSORS', 1)
            shared += properties['COST'] / max(jobs, processors)
            longest = max(longest, properties['COST'] / processors)
    return alone + max(shared, longest)


if __name__ == '__main__':
    tests = json.load(sys.stdin)['tests']
    print(f'{len(tests)} suites, about {math.ceil(expected_seconds(tests, int(sys.argv[1])) / 60)} min')
