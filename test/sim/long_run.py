#!/usr/bin/env python3
"""Runs consecutive seeds of one world at low priority, continues after a failure, and records the run in a file.

usage: long_run.py WORLD (--seeds N | --minutes N) [--from SEED] [--resume] [--file FILE] [--program PROGRAM]
  --from SEED   by default, fresh seeds from the clock on
  --resume      continue the world's range in the file until it has that size; it must be from the same program
  --file FILE   by default test/sim/last_run.json. Runs of different worlds may share it at the same time
  --program P   by default, it builds the simulator of `dev`. The file names today's commit, so P must be from that one
It runs a copy of the program, so the tree can be rebuilt meanwhile. Each failure prints its finding and a replay command.
"""
import argparse
import fcntl
import hashlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LAST_RUN = 'test/sim/last_run.json'
WORLDS = ('raft', 'replicas', 'partitions')
BATCH_SEEDS, BATCH_SECONDS_MAX = 20, 1800
NO_RESULT = f'no result after {BATCH_SECONDS_MAX} s\n'


def read_runs(path):
    return {run['world']: run for run in json.loads(path.read_text())} if path.exists() else {}


def record(path, run):
    folder = os.open(path.parent, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        runs = read_runs(path) | {run['world']: run}
        new = path.with_suffix('.new')
        new.write_text(json.dumps([runs[world] for world in WORLDS if world in runs], indent=2) + '\n')
        new.replace(path)
    finally:
        os.close(folder)


def simulate(program, world, first, count):
    """(whether all passed, the output). A crash or a hang is a failure."""
    command = [program, '--world', world, '--from', str(first), '--count', str(count)]
    try:
        done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, errors='replace', timeout=BATCH_SECONDS_MAX)
    except subprocess.TimeoutExpired:
        return False, NO_RESULT
    ending = f'ended by {signal.Signals(-done.returncode).name}\n' if done.returncode < 0 else ''
    return done.returncode == 0, done.stdout + done.stderr + ending


def add_failure(run, seed, output, replay):
    run['failed'].append(seed)
    finding = re.sub(r'^(  \w+ \d+|replay: .*|\d+ passed, \d+ failed)\n', '', output, flags=re.M)
    print(f'{finding}replay: burrow_sim --world {run["world"]} {replay}', flush=True)


def add_seeds(run, program, count):
    first = run['first_seed'] + run['seeds']
    cpu_before = os.times()
    passed, output = simulate(program, run['world'], first, count)
    if not passed and count > 1:
        failures = len(run['failed'])
        for _ in range(count):
            add_seeds(run, program, 1)
        if len(run['failed']) == failures and output != NO_RESULT:  # a batch that was paused is only late
            add_failure(run, first, output, f'--from {first} --count {count}')
        return
    if not passed:
        add_failure(run, first, output, f'--seed {first}')
    cpu = os.times()
    spent = cpu.children_user + cpu.children_system - cpu_before.children_user - cpu_before.children_system
    run.update(seeds=run['seeds'] + count, last_seed=first + count - 1, cpu_seconds=round(run['cpu_seconds'] + spent, 2))
    counters = [*re.findall(r'^  (\w+) (\d+)$', output, re.M), *(('steps', n) for n in re.findall(r'\), (\d+) steps in', output))]
    for name, number in counters:
        run['counters'][name] = run['counters'].get(name, 0) + int(number)


def current_commit():
    """The record of another run does not make the tree differ from it."""
    commit, changes = (subprocess.run(['git', *words], cwd=ROOT, capture_output=True, text=True).stdout.strip() for words in (
        ['rev-parse', '--short', 'HEAD'], ['diff', '--name-only', 'HEAD', '--', '.', f':!{LAST_RUN}']))
    return (commit or 'unknown') + ('-dirty' if changes else '')


def new_run(options, program_hash):
    if earlier := read_runs(options.file).get(options.world):
        print(f'this replaces the run of seeds {earlier["first_seed"]} to {earlier["last_seed"]}, '
              f'in which these failed: {earlier["failed"] or "none"}', flush=True)
    first = options.first or time.time_ns() // 1000
    return {'world': options.world, 'commit': current_commit(), 'program': program_hash, 'first_seed': first,
            'last_seed': first - 1, 'seeds': 0, 'cpu_seconds': 0, 'failed': [], 'counters': {}}


def parse_arguments():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('world', choices=WORLDS)
    size = parser.add_mutually_exclusive_group(required=True)
    size.add_argument('--seeds', type=int)
    size.add_argument('--minutes', type=float, help='of CPU time')
    start = parser.add_mutually_exclusive_group()
    start.add_argument('--from', dest='first', type=int)
    start.add_argument('--resume', action='store_true')
    parser.add_argument('--file', type=Path, default=ROOT / LAST_RUN)
    parser.add_argument('--program', type=Path)
    options = parser.parse_args()
    if not 0 < (options.seeds or options.minutes or 0) < 2**62:
        parser.error('the size of the run must be a positive number')
    if options.first is not None and not 0 < options.first < 2**63:
        parser.error(f'--from must be from 1 to {2**63 - 1}')
    if options.program and not (options.program.is_file() and os.access(options.program, os.X_OK)):
        parser.error(f'{options.program} is not a program')
    if not os.access(options.file.parent, os.W_OK):
        parser.error(f'cannot write into {options.file.parent}')
    try:
        read_runs(options.file)
    except (OSError, ValueError, TypeError, KeyError) as error:
        parser.error(f'{options.file} is not a record of runs: {error}')
    return options


def built_simulator():
    if subprocess.run([ROOT / 'deploy/build', 'dev', 'burrow_sim']).returncode != 0:
        sys.exit('the simulator was not built')
    return ROOT / 'build/dev/test/burrow_sim'


def main():
    options = parse_arguments()
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, lambda *_: sys.exit('interrupted; to continue, run it again with --resume'))
    os.nice(19)
    with tempfile.TemporaryDirectory() as scratch:
        program = shutil.copy(options.program or built_simulator(), scratch)
        program_hash = hashlib.sha256(Path(program).read_bytes()).hexdigest()[:16]
        run = read_runs(options.file).get(options.world) if options.resume else new_run(options, program_hash)
        if not run or run.get('program') != program_hash:
            sys.exit(f'{options.file} has no run of {options.world} by this program; start a new one without --resume')
        while run['seeds'] < options.seeds if options.seeds else run['cpu_seconds'] < options.minutes * 60:
            add_seeds(run, program, min(BATCH_SEEDS, options.seeds - run['seeds']) if options.seeds else BATCH_SEEDS)
            record(options.file, run)
    print(f'{options.world}: seeds {run["first_seed"]} to {run["last_seed"]} in {run["cpu_seconds"]:.0f} s of CPU')
    print(f'{run["seeds"] - len(run["failed"])} passed, {len(run["failed"])} failed')
    return 1 if run['failed'] else 0


if __name__ == '__main__':
    sys.exit(main())
