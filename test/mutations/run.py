#!/usr/bin/env python3
"""Planted mistakes: each is put into one source, and the named test must fail.

usage: run.py [--tree release] [--jobs N] [--list] [--dry-run] [NAME...]      default: all of planted.txt
Ends with `N passed, N failed`: a mistake that its test does not catch counts as failed, as does one that no longer
applies. The source tree is never touched: the patched copy and what is built of it lie in build/mutations/. Only that
source is compiled, and what is compiled together with it only if the test passes all the same (patched_build.py).
"""
import argparse
import concurrent.futures
import os
import re
import subprocess
import sys

from patched_build import ROOT, WORK, Failed, PatchedBuild, run

LIST = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'planted.txt')
TEST_SECONDS = 120


class Mutation:
    def __init__(self, name):
        self.name, self.why, self.file, self.old, self.new, self.suite, self.test = name, [], None, [], [], None, None


def planted(path):
    """The mistakes of a list: `== name`, why, `file:`, lines with - and +, `caught: SUITE | TEST CASE`."""
    out = []
    with open(path, encoding='utf-8') as lines:
        for number, line in enumerate(lines, 1):
            line = line.rstrip('\n')
            if line.startswith('== '):
                out.append(Mutation(line[3:].strip()))
            elif not line.strip() or line.startswith('#'):
                continue
            elif not out:
                raise SystemExit(f'{path}:{number}: text before the first name')
            elif line.startswith('file: '):
                out[-1].file = line[6:].strip()
            elif line.startswith('caught: '):
                out[-1].suite, out[-1].test = (part.strip() for part in line[8:].split('|', 1))
            elif line[0] in '-+':
                (out[-1].old if line[0] == '-' else out[-1].new).append(line[1:])
            else:
                out[-1].why.append(line)
    for m in out:
        if not (m.why and m.file and m.old and m.suite and m.test):
            raise SystemExit(f'{path}: {m.name}: needs why, file, - lines and a test')
    return out


def patched_text(m):
    with open(os.path.join(ROOT, m.file), encoding='utf-8') as f:
        text = f.read()
    old = '\n'.join(m.old) + '\n'
    if text.count(old) != 1:
        raise Failed(f'{m.file} has its lines {text.count(old)} times: it no longer applies')
    return text.replace(old, ''.join(line + '\n' for line in m.new))


def outcome(program, test):
    """(passed, failed) test cases; a program that aborts in one has failed it."""
    # A comma would end the pattern.
    done = run([program, '--no-colors=1', '-tc=' + test.replace(',', '?')], TEST_SECONDS)
    counts = re.search(r'^\[doctest\] test cases:\s*(\d+) \|\s*(\d+) passed \|\s*(\d+) failed', done.stdout, re.M)
    if counts is None:
        if done.returncode == 0:
            raise Failed(f'{program} says nothing')
        return 0, 1  # it crashed; that it can run at all, the one without the mistake has shown
    passed, failed = int(counts[2]), int(counts[3])
    if done.returncode != 0 and failed == 0:
        failed = 1
    return passed, failed


def tests_of(program):
    """The names of its test cases, a line each."""
    return run([program, '--no-colors=1', '-ltc'], TEST_SECONDS).stdout


def count_tests(tests, name):
    """`name` may end with *."""
    return len(re.findall('^' + re.escape(name).replace(r'\*', '.*') + '$', tests, re.M))


def check(builder, m):
    """Nothing if the mistake is caught, else what is wrong."""
    try:
        if outcome(os.path.join(builder.dir, 'test', m.suite), m.test) != (1, 0):
            raise Failed(f'without it "{m.test}" is not one test that passes')
        if not builder.catches(m.suite, {m.file: patched_text(m)}, os.path.join(WORK, m.name),
                               lambda program: outcome(program, m.test)[1] > 0):
            raise Failed(f'not caught by "{m.test}"')
    except subprocess.TimeoutExpired as late:
        return f'not done after {late.timeout} s'
    except Failed as why:
        return str(why)
    return None


def main():
    options = argparse.ArgumentParser(usage=__doc__.split('\n')[2][7:])
    options.add_argument('--tree', default='release')
    options.add_argument('--jobs', type=int, default=os.cpu_count())
    options.add_argument('--list', action='store_true')
    options.add_argument('--dry-run', action='store_true', help='only check that each applies and that its test exists')
    options.add_argument('names', nargs='*')
    given = options.parse_args()
    wanted = planted(LIST)
    if given.names:
        unknown = set(given.names) - {m.name for m in wanted}
        if unknown:
            raise SystemExit(f'no such mistake: {", ".join(sorted(unknown))}')
        wanted = [m for m in wanted if m.name in given.names]
    if given.list:
        for m in wanted:
            print(f'{m.name}: {" ".join(m.why)}')
        return 0
    builder, wrong = PatchedBuild(given.tree), 0
    tests = {suite: tests_of(os.path.join(builder.dir, 'test', suite)) for suite in {m.suite for m in wanted}}
    for m in wanted:
        try:
            patched_text(m)
            if (count := count_tests(tests[m.suite], m.test)) != 1:
                raise Failed(f'{m.suite} has {count} tests "{m.test}", not one')
        except Failed as why:
            print(f'FAIL {m.name}: {why}', flush=True)
            wrong += 1
    if wrong or given.dry_run:
        print(f'{len(wanted) - wrong} passed, {wrong} failed')
        return 1 if wrong else 0
    with concurrent.futures.ThreadPoolExecutor(given.jobs) as pool:
        for m, why in zip(wanted, pool.map(lambda m: check(builder, m), wanted)):
            print(f'{"FAIL" if why else "caught"} {m.name}' + (f': {why}' if why else f' by "{m.test}"'), flush=True)
            wrong += why is not None
    print(f'{len(wanted) - wrong} passed, {wrong} failed')
    return 1 if wrong else 0


if __name__ == '__main__':
    sys.exit(main())
