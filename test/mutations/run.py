#!/usr/bin/env python3
"""Applies each mutation of planted.txt and checks that its test fails. The test must pass without the mutation.

usage: run.py [--tree dev] [--jobs N] [--list | --dry-run | --search] [NAME...]      default: all mutations
A mutation that is not caught, or no longer applies, counts as failed. The source tree is not changed: the patched copies
are built in build/mutations/ (patched_build.py). The programs of the tree must be up to date (deploy/build dev).
"""
import argparse
import concurrent.futures
import functools
import os
import re
import subprocess
import sys
import threading
import time

from mutation_list import read_mutations, write_test
from patched_build import PRODUCT, ROOT, WHOLE, WORK, Failed, PatchedBuild, run

SIMULATOR = 'burrow_sim'
TEST_SECONDS = 120
# A mutation can keep one seed busy for ever, so a search tries a few seeds at a time, and gives up on those that hang.
SEARCH_SEEDS, SEARCH_STEP, STEP_SECONDS, SEARCH_SECONDS = 4000, 20, 30, 600
SEED_RANGE = 500_000  # features are enabled from multiples of this on (cluster/sim/README.md)
LIST_LOCK = threading.Lock()


def outcome(program, test):
    """(passed, failed) test cases. A program that aborts has failed one."""
    if os.path.basename(program) == PRODUCT:
        done = run(test.split(), TEST_SECONDS, env={**os.environ, 'BURROW_BINARY': program})
        return (0, 1) if done.returncode else (1, 0)
    # A comma would end the pattern.
    done = run([program, '--no-colors=1', '-tc=' + test.replace(',', '?')], TEST_SECONDS)
    counts = re.search(r'^\[doctest\] test cases:\s*(\d+) \|\s*(\d+) passed \|\s*(\d+) failed', done.stdout, re.M)
    if counts is None:
        if done.returncode == 0:
            raise Failed(f'{program} prints no totals')
        return 0, 1
    return int(counts[2]), max(int(counts[3]), int(done.returncode != 0))


def failing_seed(program, world, seeds, seconds=TEST_SECONDS):
    """The seed for which the simulator reports a failure, or None. `seeds` are its options."""
    try:
        done = run([program, '--world', world, *map(str, seeds)], seconds)
    except subprocess.TimeoutExpired:
        return None
    found = re.search(r'replay: burrow_sim --world \w+ --seed (\d+)', done.stdout)
    return int(found[1]) if done.returncode != 0 and found else None


def fails(mutation, program):
    if mutation.program != SIMULATOR:
        return outcome(program, mutation.test)[1] > 0
    world, seed = mutation.test.split()
    return failing_seed(program, world, ['--seed', seed]) is not None


@functools.cache
def passes(program, test):
    if os.path.basename(program) != SIMULATOR:
        return outcome(program, test) == (1, 0)
    world, seed = test.split()
    return run([program, '--world', world, '--seed', seed], TEST_SECONDS).returncode == 0


@functools.cache
def test_names(program):
    return run([program, '--no-colors=1', '-ltc'], TEST_SECONDS).stdout


def validate(builder, mutation):
    """Checks that the mutation applies to sources of the build, and that its test exists."""
    for path in mutation.patched_sources():
        builder.unit_of(path)
    if mutation.program == PRODUCT:
        if not os.path.isfile(os.path.join(ROOT, mutation.test.split()[0])):
            raise Failed(f'"{mutation.test}" is not a script')
        return
    if mutation.program == SIMULATOR:
        if not re.fullmatch(r'(raft|replicas|partitions) \d+', mutation.test):
            raise Failed(f'"{mutation.test}" is not a world and a seed')
        return
    pattern = '^' + re.escape(mutation.test).replace(r'\*', '.*') + '$'
    count = len(re.findall(pattern, test_names(builder.path_of(mutation.program)), re.M))
    if count != 1:
        raise Failed(f'{mutation.program} has {count} tests "{mutation.test}", not one')


def check(builder, mutation):
    if not passes(builder.path_of(mutation.program), mutation.test):
        raise Failed(f'"{mutation.test}" does not pass without the mutation')
    if not builder.catches(mutation.program, mutation.patched_sources(), os.path.join(WORK, mutation.name),
                           functools.partial(fails, mutation)):
        raise Failed(f'not caught by "{mutation.test}"')


def search(builder, mutation):
    """Finds the first seed that catches the mutation, in the world and range of its present seed, and records it."""
    if mutation.program != SIMULATOR:
        raise Failed(f'its test is not a seed of {SIMULATOR}')
    world, seed = mutation.test.split()
    start, deadline = max(1, int(seed) // SEED_RANGE * SEED_RANGE), time.monotonic() + SEARCH_SECONDS
    program = builder.program(SIMULATOR, mutation.patched_sources(), os.path.join(WORK, mutation.name), WHOLE)
    for first in range(start, start + SEARCH_SEEDS, SEARCH_STEP):
        found = failing_seed(program, world, ['--from', first, '--count', SEARCH_STEP], STEP_SECONDS)
        if found is not None or time.monotonic() > deadline:
            break
    os.remove(program)
    if found is None:
        raise Failed('no seed catches it; name a unit test instead')
    mutation.test = f'{world} {found}'
    if not passes(builder.path_of(SIMULATOR), mutation.test):
        raise Failed(f'"{mutation.test}" also fails without the mutation; fix that first')
    with LIST_LOCK:
        write_test(mutation, mutation.test)


def count_failures(step, builder, mutations, jobs):
    """Runs the step for each mutation, and prints the results."""
    def error_of(mutation):
        try:
            return step(builder, mutation)
        except subprocess.TimeoutExpired as late:
            return f'not done after {late.timeout} s'
        except Failed as error:
            return str(error)

    failures = 0
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for mutation, error in zip(mutations, pool.map(error_of, mutations)):
            if error:
                failures += 1
                print(f'FAIL {mutation.name}: {error}', flush=True)
            elif step is not validate:
                print(f'caught {mutation.name} by "{mutation.test}"', flush=True)
    return failures


def main():
    parser = argparse.ArgumentParser(usage=__doc__.split('\n')[2][7:])
    parser.add_argument('--tree', default='dev')
    parser.add_argument('--jobs', type=int, default=int(subprocess.check_output([ROOT + '/deploy/build_jobs', '1800'])))
    parser.add_argument('--list', action='store_true')
    parser.add_argument('--dry-run', action='store_true', help='only check that each applies and that its test exists')
    parser.add_argument('--search', action='store_true', help='find new seeds, and write them to planted.txt')
    parser.add_argument('names', nargs='*')
    options = parser.parse_args()
    known = read_mutations()
    if unknown := set(options.names) - set(known):
        raise SystemExit(f'no such mutation: {", ".join(sorted(unknown))}')
    mutations = [known[name] for name in options.names] or [
        mutation for mutation in known.values() if mutation.program == SIMULATOR or not options.search]
    if options.list:
        for mutation in mutations:
            print(f'{mutation.name}: {mutation.description}')
        return 0
    builder = PatchedBuild(options.tree)
    failures = count_failures(validate, builder, mutations, 1)
    if not failures and not options.dry_run:
        failures = count_failures(search if options.search else check, builder, mutations, options.jobs)
    print(f'{len(mutations) - failures} passed, {failures} failed')
    return 1 if failures else 0


if __name__ == '__main__':
    sys.exit(main())
