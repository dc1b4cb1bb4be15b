#!/usr/bin/env python3
"""Runs consecutive seeds of one world at low priority, continues after a failure, and records the run in a file.

usage: long_run.py WORLD (--seeds N | --minutes N) [--from SEED] [--resume] [--file FILE] [--program PROGRAM]
  --from SEED   by default, fresh seeds from the clock on
  --resume      continue the world's range in the file until it has that size; it must be from the same program
  --file FILE   by default test/sim/last_run.json. Runs of different worlds may share it at the same time
It runs a copy of the program, so the tree can be rebuilt meanwhile. Each failure prints its finding and a replay command.
"""
import argparse
import fcntl
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
WORLDS = ('raft', 'replicas', 'partitions')
BATCH_SEEDS, BATCH_SECONDS_MAX = 20, 1800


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
        return False, f'no result after {BATCH_SECONDS_MAX} s\n'
    return done.returncode == 0, done.stdout + done.stderr


def add_seeds(run, program, count):
    first = run['first_seed'] + run['seeds']
    cpu_before = os.times()
    passed, output = simulate(program, run['world'], first, count)
    if not passed and count > 1:
        for _ in range(count):
            add_seeds(run, program, 1)
        return
    if not passed:
        run['failed'].append(first)
        finding = re.sub(r'^(  \w+ \d+|replay: .*|\d+ passed, \d+ failed)\n', '', output, flags=re.M)
        print(f'{finding}replay: burrow_sim --world {run["world"]} --seed {first}', flush=True)
    cpu = os.times()
    spent = cpu.children_user + cpu.children_system - cpu_before.children_user - cpu_before.children_system
    run.update(seeds=run['seeds'] + count, last_seed=first + count - 1, cpu_seconds=round(run['cpu_seconds'] + spent, 2))
    counters = [*re.findall(r'^  (\w+) (\d+)$', output, re.M), *(('steps', n) for n in re.findall(r'\), (\d+) steps in', output))]
    for name, number in counters:
        run['counters'][name] = run['counters'].get(name, 0) + int(number)


def new_run(options, program_hash):
    commit = subprocess.run(['git', 'describe', '--always', '--dirty', '--exclude=*'], cwd=ROOT, capture_output=True, text=True)
    first = options.first or time.time_ns() // 1000
    return {'world': options.world, 'commit': commit.stdout.strip() or 'unknown', 'program': program_hash, 'first_seed': first,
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
    parser.add_argument('--file', type=Path, default=ROOT / 'test/sim/last_run.json')
    parser.add_argument('--program', type=Path, default=ROOT / 'build/dev/test/burrow_sim')
    options = parser.parse_args()
    if (options.seeds or options.minutes or 0) <= 0:
        parser.error('the size of the run must be positive')
    if not options.program.is_file():
        parser.error(f'{options.program} does not exist; run deploy/build dev burrow_sim')
    return options


def main():
    options = parse_arguments()
    os.nice(19)
    with tempfile.TemporaryDirectory() as scratch:
        program = shutil.copy(options.program, scratch)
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
