#!/usr/bin/env test/python
"""After `deploy/build clangd`, every source has a compile command of its own, and clangd can use it."""
import json
import os
import subprocess
import sys

from support.burrow_node import ROOT, Checks

ONLY_FOR_TSAN = {'test/support/caf_under_tsan.cpp'}
# One needs a generated header, and the other belongs to a target with a precompiled header.
SAMPLES = ('cluster/codec/rates_codec.cpp', 'test/cluster/base/bytes_test.cpp')


def run(*command):
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=200)


def main():
    checks = Checks()
    built = run('deploy/build', 'clangd')
    if not checks.check('deploy/build clangd succeeds', built.returncode == 0, built.stdout[-2000:]):
        return checks.finish()
    with open(ROOT + '/build/compile_commands.json') as file:
        commands = {os.path.relpath(entry['file'], ROOT): entry['command'] for entry in json.load(file)}
    sources = {path for path in run('git', 'ls-files', '*.cpp').stdout.split() if os.path.exists(f'{ROOT}/{path}')}
    missing = sources - set(commands) - ONLY_FOR_TSAN
    checks.check('every source has a command', sources and not missing, missing)
    checks.check('no command needs a precompiled header', not any('-include-pch' in line for line in commands.values()))
    for path in SAMPLES:
        done = run('clangd-22', f'--check={path}', '--check-lines=1', '--clang-tidy=false')
        checks.check(f'clangd parses {path}', done.returncode == 0 and 'Compile command from CDB' in done.stdout,
                     done.stdout[-2000:])
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
