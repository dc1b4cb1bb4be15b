#!/usr/bin/env python3
"""Names that two sources of a library or a test suite both declare in an unnamed namespace. Any two of them may be compiled
together (deploy/presets/batches.txt).

usage: batches.py TREE     TREE: a configured build tree; prints `file:line: what is wrong`; exit 1 if anything is
"""
import collections
import glob
import os
import re
import sys

sys.dont_write_bytecode = True
from source_tree import root_of  # noqa: E402
from tidy import blocks  # noqa: E402

ROOT = root_of([])


def declared(statement):
    """The name that a statement of a namespace takes for itself; functions with their types, since they may be overloaded."""
    s = re.sub(r'\[\[.*?\]\]|\balignas\([^)]*\)', '', statement, flags=re.S).strip()
    if re.match(r'(using|friend|static_assert|extern|namespace|TEST_CASE\w*|[A-Z_]+\()', s) or not s:
        return None
    is_template = s.startswith('template')
    s = re.sub(r'^template\s*<[^{;]*?>\s*(?=[\w\[])', '', s, flags=re.S)
    kind = re.match(r'(?:enum\s+)?(?:class|struct|union|enum)\s+(\w+)\s*(final\b|:|$)', s)
    if kind:
        return kind[1]
    function = re.match(r'[^(={]*?([\w:]+)\s*\((.*)\)', s, re.S)
    if function and '::' not in function[1]:
        types = re.sub(r'\s*=[^,]*|\s+\w+(?=\s*(,|$))|\s+', '', function[2])
        return f'{function[1]}({"..." if is_template else types})'
    value = re.match(r'[^(={]*?(\w+)\s*(\[[^\]]*\])?\s*([={]|$)', s)
    return value[1] if value and not function else None


def competes(name, other):
    """A neighbour's function can silently take the calls of a template that has its name."""
    return name == other or (name.partition('(')[0] == other.partition('(')[0] and '(...)' in name + other)


def main():
    if len(sys.argv) != 2 or sys.argv[1].startswith('-'):
        sys.exit(__doc__)
    found, sources = [], collections.defaultdict(set)
    for batch in glob.glob(sys.argv[1] + '/**/Unity/unity_*.cxx', recursive=True):
        sources[re.search(r'(\w+)\.dir/', batch)[1]].update(re.findall(r'#include "(.*)"', open(batch).read()))
    for target, paths in sorted(sources.items()):
        declarations = collections.defaultdict(list)
        for path in sorted(p for p in paths if os.path.isfile(p)):
            text = open(path, errors='replace').read()
            for kind, head, line, _, inside in blocks(text):
                if kind != 'ns' or not re.search(r'\bnamespace\s*$', head):
                    continue
                for name in filter(None, map(declared, inside)):
                    earlier = declarations[name.partition('(')[0]]
                    found += [f'{os.path.relpath(path, ROOT)}:{line}: {name} is in {os.path.relpath(other_path, ROOT)}, '
                              f'too, and {target} may compile them together'
                              for other, other_path in earlier if other_path != path and competes(name, other)]
                    earlier.append((name, path))
    print('\n'.join(found) if found else f'batches: {len(sources)} libraries in order')
    return 1 if found or not sources else 0


if __name__ == '__main__':
    sys.exit(main())
