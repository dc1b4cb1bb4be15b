"""Compiles C++ files with clang's front end and warnings, runs clang-tidy on their changed lines, and remembers the files
that passed.

A file is checked again when it, a project header that it includes, its flags or the linter's settings change. The cache
lies outside the clone and holds no paths, so a new clone starts warm. A source is checked with its whole batch of the
build, because its neighbours can cause a warning, and because most of a run is spent on library headers.
"""
import collections
import functools
import hashlib
import json
import os
import re
import shlex
import subprocess

DROPPED = re.compile(r'-(fsanitize|fno-sanitize|Winvalid-pch|fpch|fno-pch|O\d|g1)')
Unit = collections.namedtuple('Unit', 'sources header flags')


def flags_of(command):
    words, flags = iter(shlex.split(command)[1:]), []
    for word in words:
        if word in ('-o', '-c', '-Xclang'):  # with their argument; -Xclang names the precompiled header
            next(words)
        elif not DROPPED.match(word):
            flags.append(word)
    return tuple(flags)


class ClangTidy:
    def __init__(self, root):
        self.root, self.tree = root, os.path.join(root, 'build/asan')
        self.cache = os.path.join(os.environ.get('XDG_CACHE_HOME') or os.path.expanduser('~/.cache'), 'burrow/clang-tidy')
        version = subprocess.run(['clang-tidy-22', '--version'], capture_output=True, text=True, check=True).stdout
        self.settings = re.search(r'version \S+', version)[0] + self.read('.clang-tidy')
        self.units = dict(self.read_units())

    def read_units(self):
        """(source, Unit) for every source of the clang build tree."""
        for entry in json.loads(self.read(os.path.join(self.tree, 'compile_commands.json'))):
            header = re.search(r'\S+/cmake_pch\.hxx', entry['command'])
            batch = '/Unity/' in entry['file']
            paths = re.findall(r'#include "(.*)"', self.read(entry['file'])) if batch else [entry['file']]
            sources = tuple(os.path.relpath(path, self.root) for path in paths)
            unit = Unit(sources, header[0] if header else '', flags_of(entry['command']))
            yield from ((source, unit) for source in sources if not source.startswith('build/'))

    @functools.cache
    def read(self, path):
        with open(os.path.join(self.root, path), errors='replace') as file:
            return file.read()

    @functools.cache
    def includes(self, path):
        """The file and all project headers that it includes, directly or not. They include no header in a cycle."""
        found = {path}
        for name in re.findall(r'^#include "(.*)"', self.read(path), re.M):
            for place in (name, os.path.join(os.path.dirname(path), name), 'build/asan/generated/' + name):
                if os.path.isfile(os.path.join(self.root, place)):
                    found |= self.includes(place)
                    break
        return frozenset(found)

    def source_for(self, path):
        """The source that a file is checked with: itself, or the nearest one that includes the header."""
        if path in self.units:
            return path
        users = [source for source in sorted(self.units) if path in self.includes(source)]
        return max(users, key=lambda source: len(os.path.commonprefix([source, path])), default=None)

    def mark(self, path, source, lines):
        """The file in the cache that exists once these lines have passed."""
        flags = ' '.join(self.units[source].flags).replace(self.root, '')
        inputs = [self.settings, flags, self.units[source].sources, path, lines,
                  [self.read(name) for name in sorted(self.includes(source))]]
        return os.path.join(self.cache, hashlib.sha256(json.dumps(inputs).encode()).hexdigest())

    def plan(self, lines_of):
        """{Unit: {path: mark}} of those files that are not known to pass. One without lines is only compiled."""
        work = collections.defaultdict(dict)
        for path, lines in sorted(lines_of.items()):
            source = self.source_for(path) if path.endswith(('.cpp', '.hpp')) else None
            if source and not os.path.exists(mark := self.mark(path, source, lines)):
                work[self.units[source]][path] = mark
        return work

    def check(self, unit, files, changed):
        """The findings in these files, each `path:line:column: text`."""
        name = hashlib.sha256(repr(unit).encode()).hexdigest()[:12]
        joined = os.path.join(self.root, 'build/lint', name + '.cpp')
        os.makedirs(os.path.dirname(joined), exist_ok=True)
        with open(joined, 'w') as file:
            # As -include, clang would look for the header as the build precompiled it, with other flags.
            file.writelines(f'#include "{path}"\n' for path in [unit.header, *unit.sources] if path)
        lines = json.dumps([{'name': path, 'lines': changed[path]} for path in files if path in changed])
        command = ['clang-tidy-22', '--quiet', '--header-filter=.*', '--line-filter=' + lines, joined, '--']
        if changed.keys().isdisjoint(files):
            command = ['clang++-22', '-fsyntax-only', joined]
        done = subprocess.run([*command, *unit.flags], cwd=self.root, capture_output=True, text=True, errors='replace')
        output = (done.stdout + done.stderr).replace(self.root + '/', '')
        if done.returncode != 0:
            return re.findall(r'^.*: error: .*$', output, re.M) or [f'{unit.sources[0]}: clang-tidy failed: {output[-1000:]}']
        findings = [line.removeprefix('./') for line in re.findall(r'^\S+:\d+:\d+: warning: .*$', output, re.M)]
        findings = [line for line in dict.fromkeys(findings) if line.split(':')[0] in files]
        os.makedirs(self.cache, exist_ok=True)
        for path, mark in files.items():
            if not any(line.startswith(path + ':') for line in findings):
                open(mark, 'w').close()
        return findings
