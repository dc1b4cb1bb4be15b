#!/usr/bin/env test/python
"""Tests changed.py and the check's summary on small projects of their own: both must be able to fail."""
import json
import os
import shutil
import subprocess
import sys
import tempfile

from support.burrow_node import ROOT, Checks

HERE = os.path.dirname(os.path.abspath(__file__))
HEADER = '#pragma once\nusing number = double;\n'
SOURCE = '#include "a.hpp"\ndouble half(number x) { return 1.0 * (x / 2); }\n'
checks = Checks()


class Project:
    """A repository with one empty commit, so that every file is new."""

    def __init__(self, root, cache):
        self.root, self.cache = root, cache
        commands = [{'file': f'{root}/{name}', 'command': f'c++ -Wshadow -Werror -I{root} -o lib.dir/{name}.o -c {name}'}
                    for name in ('a.cpp', 'b.cpp')]
        self.write({'build/asan/compile_commands.json': json.dumps(commands), '.gitignore': 'build\n',
                    'a.hpp': HEADER, 'a.cpp': SOURCE, 'b.cpp': 'int one() { return 1; }\n'})
        shutil.copy(os.path.join(ROOT, '.clang-tidy'), root)
        for words in (['init'], ['-c', 'user.name=test', '-c', 'user.email=', 'commit', '--allow-empty', '-m', 'empty']):
            subprocess.run(['git', *words], cwd=root, check=True, capture_output=True)

    def write(self, files):
        for path, text in files.items():
            os.makedirs(os.path.dirname(os.path.join(self.root, path)), exist_ok=True)
            with open(os.path.join(self.root, path), 'w') as file:
                file.write(text)

    def expect(self, name, linter, status, *texts):
        done = subprocess.run([sys.executable, os.path.join(HERE, 'changed.py'), '--root', self.root, '--since', 'HEAD',
                               *linter.split()],
                              env={**os.environ, 'XDG_CACHE_HOME': self.cache}, capture_output=True, text=True)
        checks.check(name, done.returncode == status and all(text in done.stdout for text in texts), done)


def linters(scratch):
    project = Project(scratch + '/first', scratch + '/cache')
    project.expect('a cold run checks every new file', 'tidy', 0, ' 3 files are not in the cache')
    project.expect('a warm run checks none', 'tidy', 0, ' 0 files are not')
    Project(scratch + '/second', scratch + '/cache').expect('another clone starts warm', 'tidy', 0, ' 0 files are not')
    project.write({'a.hpp': HEADER.replace('double', 'int')})
    project.expect('a changed header rechecks its users only', 'tidy', 1, ' 2 files are not', 'a.cpp:2:', 'integer-division')
    project.expect('a finding is not cached', 'tidy', 1, 'a.cpp:2:')
    project.write({'a.hpp': HEADER, 'b.cpp': 'int one() { return missing; }\n'})
    project.expect('a source that does not compile fails', 'tidy', 1, 'b.cpp:1:')
    project.write({'a.cpp': SOURCE + 'static int shared;\n',
                   'b.cpp': 'static int shared;\ndouble third(int x) { return 1.0 * (x / 3); }\n'})
    project.expect('sources whose names clash are checked separately', 'tidy', 1, 'b.cpp:2:', 'integer-division')
    batch = project.root + '/build/asan/Unity/unity_all_cxx.cxx'
    commands = [{'file': batch, 'command': f'c++ -Wshadow -Werror -I{project.root} -c {batch}'}]
    project.write({batch: ''.join(f'#include "{project.root}/{name}"\n' for name in ('a.cpp', 'b.cpp')),
                   'build/asan/compile_commands.json': json.dumps(commands), 'b.cpp': 'int one() { return 1; }\n'})
    project.expect('a batch passes', 'tidy', 0)
    project.write({'b.cpp': 'int same(int shared) { return shared; }\n'})
    project.expect("clang's warning about an unchanged neighbour fails", 'tidy', 1, ' 1 files are not', 'b.cpp:1:', 'shadows')
    released = Project(scratch + '/third', scratch + '/other-cache')
    released.write({'b.cpp': 'int one() { return missing; }\n'})
    for words in (['add', '.'], ['-c', 'user.name=test', '-c', 'user.email=', 'commit', '-m', 'release']):
        subprocess.run(['git', *words], cwd=released.root, check=True, capture_output=True)
    released.write({'a.cpp': SOURCE + '\n'})
    released.expect('CI skips a file that is as in the last release', '--tidy-since HEAD tidy', 0, ' 1 files are not')
    released.expect('the full run does not', 'tidy', 1, 'b.cpp:1:')
    project.write({'test/tool.py': 'def f(x):\n    return x\n'})
    project.expect('tests need no type annotations', 'types', 0)
    project.write({'deploy/tool': '#!/usr/bin/env python3\nimport os\n\n\ndef f(x):\n    return x\n'})
    project.expect('other new Python does', 'types', 1, 'deploy/tool:5:')
    project.write({'deploy/kit/__init__.py': 'A = 1\n', 'deploy/kit/a.py': 'B: int = "b"\n', 'deploy/kit/b.py': 'C: str = 1\n'})
    project.expect('so does each module of a package', 'types', 1, 'deploy/kit/a.py:1:', 'deploy/kit/b.py:1:')
    project.expect('flake8 checks scripts without a suffix', 'python', 1, 'deploy/tool:2:')


def summary(scratch):
    for name, status, output, ci, expected in [
        ('doctest totals count', 'run', '[doctest] test cases:  7 |  7 passed | 0 failed | 9 skipped', '', '7 passed, 0 failed'),
        ('a failed exit outweighs the totals', 'fail', '3 passed, 0 failed', '', '3 passed, 1 failed'),
        ('a suite without cases fails', 'run', '0 passed, 0 failed', '', '0 passed, 1 failed'),
        ('a suite that did not run fails', 'notrun', '', '', '0 passed, 1 failed'),
        ('a skip passes outside CI', 'run', 'skipped: x\n2 passed, 0 failed', '', '2 passed, 0 failed'),
        ('a skip fails in CI', 'run', 'skipped: x\n2 passed, 0 failed', 'true', '2 passed, 1 failed'),
    ]:
        with open(scratch + '/report.xml', 'w') as file:
            file.write(f'<testsuite><testcase name="a" time="1" status="{status}"><system-out>{output}</system-out>'
                       '</testcase></testsuite>')
        done = subprocess.run([sys.executable, os.path.join(HERE, '../support/summary.py'), file.name],
                              env={**os.environ, 'CI': ci}, capture_output=True, text=True)
        checks.check(name, done.stdout.endswith(f'\n{expected}\n') and done.returncode == int(expected[-8]), done)


if __name__ == '__main__':
    with tempfile.TemporaryDirectory() as directory:
        linters(directory)
        summary(directory)
    sys.exit(checks.finish())
