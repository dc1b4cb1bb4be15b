#!/usr/bin/env test/python
"""A test script of the previous release passes with today's program and clients, apart from corrections.toml.

usage: previous_release_test.py SCRIPT [ARGUMENT...]
The script, its helpers and the manual that it reads come from git. Only the skipped cases are changed.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from compatibility.corrections import check_corrections, skip_cases
from support.burrow_node import BINARY, ROOT, TREE, Checks
from support.releases import PREVIOUS, extract

TOTALS = re.compile(r'^\d+ passed, (\d+) failed$', re.M)
# The manual replaces `n1` in a template, into which the release's tests write a temporary path with a random name.
HEXADECIMAL_NAMES = "import tempfile\ntempfile._RandomNameSequence.characters = '0123456789abcdef'\n"


def run_released(command: list[str]) -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as tree:
        os.chmod(tree, 0o755)  # some tests run programs as another user
        extract(PREVIOUS, tree)
        skip_cases(tree)
        shutil.rmtree(f'{tree}/deploy/clients')
        shutil.copytree(f'{ROOT}/deploy/clients', f'{tree}/deploy/clients')
        shutil.copy(f'{ROOT}/CMakeLists.txt', tree)  # the tests read the expected version from it
        os.symlink(f'{ROOT}/build', f'{tree}/build')  # for downloaded tools
        Path(tree, 'test/sitecustomize.py').write_text(HEXADECIMAL_NAMES)
        variables = {'PYTHONPATH': '', 'BURROW_BINARY': os.path.abspath(BINARY), 'BURROW_TREE': os.path.abspath(TREE)}
        # The release's tests name Debian's Node.js, which is too old for today's client.
        variables['WORKER_NODE'] = shutil.which(os.environ.get('WORKER_NODE', 'node')) or 'node'
        return subprocess.run(command, cwd=tree, env=os.environ | variables, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors='replace')


def judge(done: subprocess.CompletedProcess[str], command: list[str]) -> int:
    checks, failures = Checks(), []
    # If threads report at the same time, a failure can start within another's line.
    for result in re.split(r'^(?=ok   |skipped: )|(?=FAIL )', TOTALS.sub('', done.stdout), flags=re.M):
        if result.startswith('FAIL '):
            failures.append(result.removeprefix('FAIL ').rstrip())
        elif result.startswith('ok   '):
            checks.check(result.removeprefix('ok   ').rstrip(), True)
        else:
            print(result, end='')
    if TOTALS.findall(done.stdout)[-1:] != [str(len(failures))] or done.returncode != (1 if failures else 0):
        failures.append(f'the script runs to its end  exit status {done.returncode}: {done.stdout[-2000:]}')
    check_corrections(checks, command, failures)
    return checks.finish()


if __name__ == '__main__':
    if len(sys.argv) < 2 or sys.argv[1].startswith('-'):
        sys.exit(__doc__)
    sys.exit(judge(run_released(sys.argv[1:]), sys.argv[1:]))
