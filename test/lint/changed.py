#!/usr/bin/env python3
"""Linters on what is new: on files that came after a commit, and on the lines of older ones that changed since. A file
that was moved is an older one. C++: clang-format, clang-tidy (.clang-tidy). Shell: shellcheck. Python: flake8,
and mypy outside test/.

usage: changed.py [--root DIR] [--since COMMIT] [--tidy-since COMMIT] [--fix] [format|shell|python|types|tidy...]
       by default, all linters run
       --tidy-since: clang and clang-tidy skip the files that have not changed since this commit
       --fix: formats the C++
Prints `file:line: what is wrong`; exit 1 if anything is. clang-tidy needs generated headers: deploy/build asan
burrow_generated
"""
import argparse
import collections
import concurrent.futures
import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
from clang_tidy import ClangTidy  # noqa: E402
from source_tree import root_of  # noqa: E402

SINCE = '5085720'
# Until this commit older files were moved and words were renamed in them, which changed lines but not their layout.
LAYOUT_SINCE = '2c8235d'
TYPES_SINCE = 'ed327ef'
ROOT = root_of(sys.argv)
BUILD_JOBS = os.path.join(root_of([]), 'deploy/build_jobs')
ALL = [(1, 10 ** 6)]


def run(*command):
    return subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          errors='replace')


def first_commit(since):
    """`since`, or the oldest commit of a clone that does not reach back to it."""
    if run('git', 'cat-file', '-e', since + '^{commit}').returncode == 0:
        return since
    oldest = run('git', 'rev-list', '--max-parents=0', 'HEAD').stdout.split()[-1]
    if oldest == run('git', 'rev-parse', 'HEAD').stdout.strip():
        sys.exit('changed: this clone has only one commit, so new code cannot be found; run git fetch --unshallow')
    print(f'changed: this clone has no {since}; what changed since {oldest[:7]} is looked at')
    return oldest


def changed_lines(since):
    """{path: [(first, last)...]} of what was added or changed, with what is not committed yet."""
    lines, path, new = collections.defaultdict(list), None, False
    options = ('-M40%', '-U0', '--no-color', '--no-ext-diff')
    diff = run('git', '-c', 'diff.renameLimit=5000', 'diff', *options, since).stdout
    for line in diff.split('\n'):
        if line.startswith('--- '):
            new = line == '--- /dev/null'
        elif line.startswith('+++ '):
            path = line[6:] if line.startswith('+++ b/') else None
            if new and path:
                lines[path] = ALL
        elif line.startswith('@@') and path and not new:
            first, _, count = re.search(r'\+(\d+)(,(\d+))?', line).groups()
            if int(count or 1):
                lines[path].append((int(first), int(first) + int(count or 1) - 1))
    for path in run('git', 'ls-files', '-o', '--exclude-standard').stdout.split('\n'):
        if path:
            lines[path] = ALL
    return {path: ranges for path, ranges in lines.items() if os.path.isfile(os.path.join(ROOT, path))}


def is_shell(path):
    with open(os.path.join(ROOT, path), 'rb') as f:
        return re.match(rb'#!.*\b(ba|da)?sh\b', f.readline()) is not None


def is_python(path):
    with open(os.path.join(ROOT, path), 'rb') as f:
        return path.endswith('.py') or re.match(rb'#!.*\bpython3?\b', f.readline()) is not None


def within(ranges, line):
    return any(first <= line <= last for first, last in ranges)


def reported(output, changed):
    """The findings `path:line:...` of a linter that lie in changed lines, each once."""
    for line in dict.fromkeys(output.split('\n')):
        found = re.match(r'([^:\s]+):(\d+):', line)
        if found:
            path = os.path.relpath(os.path.join(ROOT, found[1]), ROOT)
            if path in changed and within(changed[path], int(found[2])):
                yield path + line[len(found[1]):]


def findings(*command):
    """The output of a linter that exits with 1 if it finds something."""
    done = run(*command)
    if done.returncode != 0 and (done.returncode != 1 or not done.stdout):
        sys.exit(f'changed: {command[0]} failed: {done.stderr[-1000:]}')
    return done.stdout


def in_parallel(function, items, job_mib=100):
    jobs = int(subprocess.check_output([BUILD_JOBS, str(job_mib)]))
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        return list(pool.map(function, items))


def unformatted(paths):
    """The files in which clang-format would change any line, or all of them if it fails."""
    done = run('clang-format-14', '--dry-run', '--ferror-limit=1', *paths)
    return [path for path in paths if done.returncode != 0 or f'{path}:' in done.stderr]


def format_cpp(changed, options):
    if options.since == SINCE:
        recent = changed_lines(first_commit(LAYOUT_SINCE))
        changed = {path: lines if lines == ALL else recent.get(path) for path, lines in changed.items()}

    def look(path):
        lines = [f'--lines={first}:{last}' for first, last in changed[path]] if changed[path] != ALL else []
        if options.fix:
            run('clang-format-14', '-i', *lines, path)
            return []
        made = run('clang-format-14', *lines, path).stdout.split('\n')
        now = open(os.path.join(ROOT, path), errors='replace').read().split('\n')
        differ = [i for i, (a, b) in enumerate(zip(now, made), 1) if a != b] or [len(now)]
        return [] if made == now else [f'{path}:{differ[0]}: not as clang-format-14 writes it: changed.py --fix format']

    paths = [path for path in changed if path.endswith(('.cpp', '.hpp')) and changed[path]]
    # Starting the program costs more than formatting a file, so most files are ruled out in large groups.
    groups = in_parallel(unformatted, [paths[first:first + 100] for first in range(0, len(paths), 100)])
    for found in in_parallel(look, [path for group in groups for path in group]):
        yield from found


def shell(changed, _):
    scripts = [path for path in changed if is_shell(path)]
    yield from reported(findings('shellcheck', '-f', 'gcc', *scripts) if scripts else '', changed)


def python(changed, _):
    scripts = [path for path in changed if is_python(path)]
    # Not the length of lines: the tests have long tables of cases.
    output = findings('flake8', '--extend-ignore=E501', *scripts) if scripts else ''
    yield from reported(output, changed)


def package_of(path):
    """The outermost Python package that contains the file, or else the file."""
    folder = os.path.dirname(path)
    return package_of(folder) if folder and os.path.isfile(os.path.join(ROOT, folder, '__init__.py')) else path


def types(changed, options):
    """mypy on the Python files outside test/ that were added after the rule on type annotations."""
    if options.since == SINCE:
        changed = changed_lines(first_commit(TYPES_SINCE))
    # A run takes seconds even with its cache, so the modules of a package share one. Scripts can have equal module names.
    runs = collections.defaultdict(list)
    for path, lines in changed.items():
        if lines == ALL and is_python(path) and not path.startswith('test/'):
            runs[package_of(path)].append(path)
    for paths in runs.values():
        done = run('mypy', '--strict', '--ignore-missing-imports', '--no-error-summary', '--cache-dir=build/mypy', *paths)
        if done.returncode != 0:
            yield from (done.stdout + done.stderr).splitlines()


def has_code(path, ranges):
    """Whether these lines hold more than #include lines, which change when another file moves."""
    with open(os.path.join(ROOT, path), errors='replace') as file:
        return any(within(ranges, number) and not line.startswith('#include') for number, line in enumerate(file, 1))


def tidy(changed, options):
    changed = {path: ranges for path, ranges in changed.items() if has_code(path, ranges)}
    linter = ClangTidy(ROOT)
    paths = changed_lines(first_commit(options.tidy_since)) if options.tidy_since else {*linter.units, *changed}
    work = sorted(linter.plan({path: changed.get(path, []) for path in paths}).items(), key=lambda item: -len(item[1]))
    print(f'clang-tidy: {sum(len(files) for _, files in work)} files are not in the cache', flush=True)
    for found in in_parallel(lambda item: linter.check(*item, changed), work, job_mib=1800):
        yield from found


LINTERS = {'format': format_cpp, 'shell': shell, 'python': python, 'types': types, 'tidy': tidy}


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--since', default=SINCE)
    parser.add_argument('--tidy-since')
    parser.add_argument('--fix', action='store_true')
    parser.add_argument('--root')
    parser.add_argument('linter', nargs='*')
    options = parser.parse_args()
    changed = changed_lines(first_commit(options.since))
    found = [line for name in options.linter or LINTERS for line in LINTERS[name](changed, options)]
    print('\n'.join(found) if found else f'changed: {len(changed)} files in order')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
