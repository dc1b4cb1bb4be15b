#!/usr/bin/env python3
"""Prints how long suites will take, by their COST in suites.cmake.

usage: ctest --show-only=json-v1 ... | expected_time.py JOBS
"""
import json
import math
import sys


def seconds_of(suite, jobs):
    properties = {item['name']: item['value'] for item in suite['properties']}
    share = 1 if properties.get('RUN_SERIAL') else min(properties.get('PROCESSORS', 1) / jobs, 1)
    return properties['COST'] * share


if __name__ == '__main__':
    suites = json.load(sys.stdin)['tests']
    minutes = math.ceil(sum(seconds_of(suite, int(sys.argv[1])) for suite in suites) / 60)
    print(f'{len(suites)} suites, about {minutes} min')
