#!/usr/bin/env python3
"""Plants each mistake of this folder and sees that it is caught: the test of the tests.

usage: run.py [NAME...]                  replays what caught.txt says
       run.py --dry-run [NAME...]        only checks that each applies and is in caught.txt
       run.py --search [NAME...]         looks for a seed, or a unit test, that catches it, and writes caught.txt
Needs the release build of burrow_sim and burrow_unit. Only the patched sources are compiled, into build/mutations/; if
nothing catches the mistake, what is compiled together with them, too (test/mutations/patched_build.py).

caught.txt says `seed N` (of the raft world), `replicas N` or `partitions N` (of those worlds), or `unit NAME`.
Mistakes whose name starts with `partition_` are searched for in the world of partitions.

A mistake is a file: a sentence, then one or more blocks of `file PATH`, lines to find (-) and what to put there (+). A
block that is not found exactly once is an error: the code has changed, so must the mistake.
"""
import concurrent.futures
import os
import re
import subprocess
import sys
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, '..', '..', 'mutations'))
from patched_build import ROOT, WHOLE, WORK, PatchedBuild  # noqa: E402

LOCK = threading.Lock()
CAUGHT = os.path.join(HERE, 'caught.txt')
SEARCH_SEEDS = [(1, 1500), (1501, 2500)]  # before and after the unit tests are asked
# Few at a time: a mistake may keep a world busy for ever, and the next seeds catch it in a moment.
REPLICA_SEEDS = [(first, 20) for first in range(1, 1500, 20)]
REPLICA_LIMIT_S, REPLICA_SEARCH_S = 30, 600
PARTITION_SEEDS = (11_000_000_000, 3000)
LIMIT_S = 120


def read_mistake(name):
    blocks, block = [], None
    with open(os.path.join(HERE, name + '.txt')) as f:
        for line in f.read().split('\n')[1:]:
            if line.startswith('file '):
                block = [line[5:], [], []]
                blocks.append(block)
            elif block and line[:1] in '-+' and line:
                block[1 if line[0] == '-' else 2].append(line[1:])
    return blocks


def patched_sources(name):
    sources = {}
    for path, old, new in read_mistake(name):
        if path not in sources:
            with open(os.path.join(ROOT, path)) as f:
                sources[path] = f.read()
        text, wanted = sources[path], '\n'.join(old) + '\n'
        found = ('\n' + text).count('\n' + wanted)  # whole lines
        if found != 1:
            raise SystemExit(f'{name}: found {found} times in {path}:\n{wanted}')
        sources[path] = ('\n' + text).replace('\n' + wanted, '\n' + ('\n'.join(new) + '\n' if new else ''))[1:]
    return sources


def is_of_replicas(name):
    """Whether it lies in what only the world of whole replicas runs."""
    return all(not path.startswith('cluster/raft/') and not re.match(r'cluster/sim/(disk|turn)', path)
               for path, _, _ in read_mistake(name))


def sim_fails(program, arguments, limit_s=LIMIT_S):
    """The seed that failed, or None."""
    try:
        done = subprocess.run([program, *arguments], capture_output=True, text=True, timeout=limit_s)
    except subprocess.TimeoutExpired:
        return None
    found = re.search(r'replay: burrow_sim --world \w+ --seed (\d+)', done.stdout)
    return int(found[1]) if done.returncode != 0 and found else None


def unit_fails(program, name, pattern='*'):
    """The name of a test that failed, or None. Without a pattern it runs those of raft or of whole replicas."""
    sources = '*replica/group_test*' if is_of_replicas(name) else '*cluster/raft/*,*raft_script_test*'
    if pattern != '*':
        sources = '*'
    command = [program, '--no-colors=1', f'-sf={sources}', f'-tc={pattern}']
    done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT_S)
    found = re.search(r'^TEST CASE:\s+(.*)$', done.stdout, re.M)
    return found[1].strip() if done.returncode != 0 and found else None


def read_caught():
    caught = {}
    if os.path.exists(CAUGHT):
        for line in open(CAUGHT):
            name, _, how = line.strip().partition(' ')
            if name and not name.startswith('#'):
                caught[name] = how
    return caught


def applies(name, builder, caught):
    patched_sources(name)
    kind, _, test = caught.get(name, '').partition(' ')
    if kind == 'unit':
        command = [os.path.join(builder.dir, 'test', 'burrow_unit'), '--count', f'-tc={test}']
        if 'filters: 0\n' in subprocess.run(command, capture_output=True, text=True, timeout=LIMIT_S).stdout:
            return name, False, f'no test "{test}"'
    return name, name in caught, caught.get(name, 'not in caught.txt: run.py --search')


def replay(name, builder, caught):
    how = caught.get(name)
    if how is None:
        return name, False, 'not in caught.txt: run.py --search'
    kind, _, what = how.partition(' ')
    world = ['--world', kind] if kind in ('replicas', 'partitions') else []

    def fails(program):
        if kind == 'unit':
            return unit_fails(program, name, what) is not None
        return sim_fails(program, [*world, '--seed', what]) is not None

    target = 'burrow_unit' if kind == 'unit' else 'burrow_sim'
    return name, builder.catches(target, patched_sources(name), os.path.join(WORK, 'sim', name), fails), how


def search(name, builder, caught):
    texts, folder = patched_sources(name), os.path.join(WORK, 'sim', name)
    program, found = builder.program('burrow_sim', texts, folder, WHOLE), None
    if name.startswith('partition_'):
        first, count = PARTITION_SEEDS
        seed = sim_fails(program, ['--world', 'partitions', '--from', str(first), '--count', str(count)],
                         REPLICA_SEARCH_S)
        found = None if seed is None else f'partitions {seed}'
    elif is_of_replicas(name):
        seed, end = None, time.monotonic() + REPLICA_SEARCH_S
        for first, count in REPLICA_SEEDS:
            if seed is None and time.monotonic() < end:
                seed = sim_fails(program, ['--world', 'replicas', '--from', str(first), '--count', str(count)],
                                 REPLICA_LIMIT_S)
        found = None if seed is None else f'replicas {seed}'
    for at, (first, count) in enumerate([] if is_of_replicas(name) else SEARCH_SEEDS):
        seed = sim_fails(program, ['--from', str(first), '--count', str(count)])
        if seed is not None:
            found = f'seed {seed}'
            break
        if at > 0:
            continue
        test = unit_fails(builder.program('burrow_unit', texts, folder, WHOLE), name)
        if test is not None:
            # doctest takes commas and brackets for its own, so they are left open.
            found = 'unit ' + re.sub(r'[,\[\]\\]', '?', test)
            break
    if found is None:
        return name, False, 'nothing catches it'
    with LOCK:
        caught[name] = found
        write_caught(caught)
    return name, True, found


def write_caught(caught):
    with open(CAUGHT, 'w') as f:
        f.write('# What catches each mistake: a seed of the raft world, of replicas or of partitions, or a unit test.\n'
                '# Written by run.py --search.\n')
        f.writelines(f'{n} {caught[n]}\n' for n in sorted(caught))


def main():
    arguments = sys.argv[1:]
    looks = '--search' in arguments
    names = [a for a in arguments if not a.startswith('--')]
    every = sorted(x[:-4] for x in os.listdir(HERE) if x.endswith('.txt') and x != 'caught.txt')
    names = names or every
    builder, caught = PatchedBuild('release'), read_caught()
    work = search if looks else applies if '--dry-run' in arguments else replay
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = []
        for name, good, how in pool.map(lambda n: work(n, builder, caught), names):
            print(f'{"caught" if good else "MISSED"} {name}: {how}', flush=True)
            results.append((name, good))
    missed = [n for n, good in results if not good]
    print(f'{len(results) - len(missed)} passed, {len(missed)} failed')
    return 1 if missed else 0


if __name__ == '__main__':
    sys.exit(main())
