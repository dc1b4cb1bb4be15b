#!/usr/bin/env python3
"""Sizes, banned calls and small habits.

usage: tidy.py [--root DIR]     prints `file:line: what is wrong`; exit 1 if anything is
Exceptions to the sizes stand in size_allow.txt, each with its reason.
"""
import functools
import os
import re
import sys

sys.dont_write_bytecode = True
from source_tree import files_of, root_of  # noqa: E402
from support_rules import support_findings  # noqa: E402

FILE_LINES_MAX = 600
FUNCTION_LINES_MAX = 60
CLASS_FUNCTIONS_MAX = 40
CLASS_MEMBERS_MAX = 30
LINE_COLUMNS_MAX = 120
CODE = ('.cpp', '.hpp', '.c', '.py', '.proto', '.cmake')

# (where, where not, what, why)
BANNED = [(re.compile(a), re.compile(b), re.compile(c), d) for a, b, c, d in [
    (r'cluster/', r'$^', r'\bcaf::', 'CAF is for actors/ and node/'),
    (r'cluster/', r'cluster/storage/rocks/', r'\brocksdb::', 'RocksDB is for cluster/storage/rocks/'),
    (r'cluster/', r'cluster/storage/rocks/',
     r'\bstd::(jthread|thread|mutex|shared_mutex|condition_variable|async|future|promise)\b', 'no threads in cluster/'),
    (r'cluster/', r'$^',
     r'\b(system_clock|steady_clock|high_resolution_clock|clock_gettime|gettimeofday|std::time\s*\(|localtime|gmtime)',
     'time is an argument in cluster/'),
    (r'cluster/', r'$^', r'\b(random_device|mt19937\w*|default_random_engine|getrandom|s?rand\s*\()',
     'chance comes from cluster/base/random'),
    (r'cluster/', r'$^', r'((?<!\w)::(socket|connect|accept|listen|send|recv)\s*\(|\bgetaddrinfo\b|\bboost::asio|\bepoll_)',
     'no sockets in cluster/'),
    (r'cluster/', r'cluster/storage/rocks/|cluster/base/assert\.cpp',
     r'\b(fopen|fprintf|printf|std::ofstream|std::ifstream|std::fstream|std::filesystem|std::cout|std::cerr|getenv)\b',
     'no files, output or environment in cluster/'),
    (r'cluster/', r'$^', r'\b(sleep_for|sleep_until|usleep|nanosleep)\b', 'cluster/ waits for nothing'),
    (r'cluster/', r'$^', r'\bthrow\b(?!\s*\(\))', 'nothing throws across our functions: return a result'),
    (r'cluster/(queue|raft|replica)/', r'$^', r'\b(float|double)\b', 'no floating point where replicas must agree'),
    (r'(cluster|actors|node)/', r'$^', r'(?<![\w.])assert\s*\(', 'use BURROW_ASSERT, which is on in every build'),
    (r'(cluster|actors|node)/', r'$^', r'\b(strcpy|strcat|sprintf|gets|atoi|atol|strtok)\s*\(', 'unbounded or unchecked C call'),
    (r'(cluster|actors|node)/', r'$^', r'\batomic<std::(shared|weak)_ptr\b',
     'use a mutex: libstdc++ 12 unlocks this type with relaxed order after a load, which is a race on arm64'),
]]
TODO = re.compile(r'\b(TODO|FIXME|XXX|HACK)\b(?!\(#\d+\))')
UNORDERED = re.compile(r'\bstd::unordered_(?:map|set|multimap|multiset)<[^;{}()]*>\s+(\w+)\s*[;={]')
DEFINITION = re.compile(r'(?:enum\s+class|class|struct|union|enum)\s+([\w:]*\w)(?:\s+final)?(?:\s*:[^:].*)?', re.S)
WRITTEN = re.compile(r'//[^\n]*|/\*.*?\*/|R"\(.*?\)"|"(?:\\.|[^"\\\n])*"|(?<![0-9a-fA-F])\'(?:\\.|[^\'\\\n])+\'', re.S)


@functools.lru_cache(maxsize=1)
def blank(text):
    """The text with comments and literals turned into spaces, line by line in place."""
    return WRITTEN.sub(lambda m: re.sub(r'[^\n]', ' ', m[0]), text)


def without_directives(text):
    return re.sub(r'^[ \t]*#(?:[^\n\\]|\\\n|\\.)*', lambda m: re.sub(r'[^\n]', ' ', m[0]), text, flags=re.M)


def kind_of_block(outer, statement):
    """What an opening brace begins, from the text before it: ns, type, fn, init (part of a statement) or other."""
    if outer in ('fn', 'other'):
        return 'other'
    s = statement.strip()
    if re.search(r'\bnamespace\b', s) or s.startswith('extern'):
        return 'ns'
    if s.count('(') != s.count(')') or s.endswith(('=', ',', 'return')):
        return 'init'
    if re.search(r'\)\s*(noexcept)?\s*:[^:]', s) and re.search(r'[\w>]$', s) and not s.endswith(')'):
        return 'init'
    if re.match(r'(template\s*<.*>\s*)?(typedef\s+)?(class|struct|union|enum)\b', s, re.S) and not s.endswith(')'):
        return 'type'
    return 'fn' if ')' in s else 'init'


def blocks(text):
    """(kind, head, first line, number of lines, statements directly in it) of each block that is not part of a statement.

    Of a block in a block the head alone is a statement of the outer one.
    """
    stack, start, line = [], 0, 1
    code = without_directives(blank(text))
    for mark in re.finditer(r'[\n{};]', code):
        at, c = mark.start(), mark[0]
        if c == '\n':
            line += 1
        elif c == '{':
            head = code[start:at]
            kind = kind_of_block(stack[-1][0] if stack else 'ns', head)
            if stack and kind != 'init':
                stack[-1][3].append(head)
            stack.append((kind, line - head.strip().count('\n'), head, []))
            if kind != 'init':
                start = at + 1
        elif c == '}' and stack:
            kind, first, head, inside = stack.pop()
            if kind != 'init':
                yield kind, head, first, line - first + 1, inside
                start = at + 1
        elif c == ';' and (not stack or stack[-1][0] != 'init'):
            if stack:
                stack[-1][3].append(code[start:at])
            start = at + 1


def functions(text):
    """(name, first line, number of lines) of each function body; lambdas count to the function around them."""
    for kind, head, first, lines, _ in blocks(text):
        if kind == 'fn':
            name = re.findall(r'([~\w:]+)\s*\(', head)
            yield (name[0] if name else '?'), first, lines


def declared(statement):
    """What a statement of a class declares: (functions, members that each object has)."""
    s = re.sub(r'\b(public|private|protected)\s*:(?!:)|\[\[.*?\]\]', '', statement, flags=re.S).strip()
    if not s or re.match(r'(using|typedef|friend|static_assert|enum|class|struct|union)\b', s) or re.search(r'=\s*(delete|default)$', s):
        return 0, 0
    if re.match(r'template\s*<.*>\s*(class|struct|using)\b', s, re.S):
        return 0, 0
    while re.search(r'<[^<>]*>', s):  # arguments of templates, innermost first
        s = re.sub(r'<[^<>]*>', '', s)
    if '(' in re.split(r'(?<!operator)[={]', s)[0]:
        return 1, 0
    if re.match(r'(inline\s+)?(static|constexpr)\b', s):
        return 0, 0
    while re.search(r'[({][^(){}]*[)}]', s):  # initial values
        s = re.sub(r'[({][^(){}]*[)}]', '', s)
    return 0, s.count(',') + 1


def classes(text):
    """(name, first line, functions, members) of each class; what is declared in a class within it counts to that one."""
    for kind, head, first, _, inside in blocks(text):
        name = re.search(r'\b(?:class|struct|union)\s+(?:alignas\([^)]*\)\s*)?([\w:]+)', head)
        if kind == 'type' and name and not re.search(r'\benum\b', head):
            counts = [declared(s) for s in inside]
            yield name[1], first, sum(c[0] for c in counts), sum(c[1] for c in counts)


def is_large(functions, members):
    """A struct without functions is a list of values, such as settings: any length will do."""
    return functions > CLASS_FUNCTIONS_MAX or (functions > 0 and members > CLASS_MEMBERS_MAX)


def linked_types(text):
    """(qualified name, line) of each class or enum that is defined directly in a named namespace."""
    code, scopes, start = without_directives(blank(text)), [], 0
    for mark in re.finditer(r'[{};]', code):
        head, start = code[start:mark.start()].strip(), mark.end()
        if mark[0] == '}':
            del scopes[-1:]
        elif mark[0] == '{':
            defined = DEFINITION.fullmatch(head)
            if defined and all(scopes):
                yield '::'.join([*scopes, defined[1]]), code.count('\n', 0, mark.start()) + 1
            namespace = re.fullmatch(r'namespace\s+([\w:]+)', head)
            scopes.append(namespace and namespace[1])


def duplicate_types(paths, root):
    """The linker merges the inline functions of two types with one name, without an error."""
    first = {}
    for path in paths:
        if path.endswith(('.cpp', '.hpp')) and not path.startswith('test/'):
            with open(os.path.join(root, path), errors='replace') as f:
                for name, line in linked_types(f.read()):
                    if first.setdefault(name, path) != path:
                        yield f'{path}:{line}: {name} is also defined in {first[name]}'


def python_functions(text):
    lines, open_at = text.split('\n') + ['end'], None
    for number, line in enumerate(lines, 1):
        if open_at and line.strip() and len(line) - len(line.lstrip()) <= open_at[1]:
            yield open_at[2], open_at[0], last - open_at[0] + 1
            open_at = None
        m = re.match(r'( *)def (\w+)', line)
        if m and not open_at:
            open_at = (number, len(m[1]), m[2])
        if line.strip():
            last = number


def unordered_loops(path, code, root):
    """Loops over an unordered container, whose order differs between replicas and runs."""
    text = code
    header = os.path.join(root, path[:-4] + '.hpp')
    if path.endswith('.cpp') and os.path.isfile(header):
        text += open(header, errors='replace').read()
    for name in set(UNORDERED.findall(text)):
        for m in re.finditer(r'\bfor\s*\([^;()]*:\s*(?:this->)?' + name + r'\s*\)', code):
            yield code.count('\n', 0, m.start()) + 1, f'iterates over unordered {name}: the order must be the same everywhere'


def line_findings(path, text, code):
    banned = [(what, why) for where, not_where, what, why in BANNED
              if path.endswith(('.cpp', '.hpp')) and where.match(path) and not not_where.match(path)]
    for number, (line, bare) in enumerate(zip(text.split('\n'), code.split('\n')), 1):
        if len(line) > LINE_COLUMNS_MAX and path.endswith(('.cpp', '.hpp', '.c')) and 'http' not in line:
            yield number, f'{len(line)} columns, at most {LINE_COLUMNS_MAX}'
        if line != line.rstrip() or '\t' in line:
            yield number, 'tab or trailing space'
        if TODO.search(line) and not path.startswith('test/lint/'):
            yield number, 'a note to self needs its issue: TODO(#123)'
        for what, why in banned:
            if what.search(bare):
                yield number, f'`{what.search(bare)[0].strip()}`: {why}'


def findings(path, root, allowed):
    with open(os.path.join(root, path), errors='replace') as f:
        text = f.read()
    code = blank(text) if not path.endswith('.py') else text
    count = text.count('\n')
    if count > FILE_LINES_MAX and not allowed(path):
        yield FILE_LINES_MAX, f'{count} lines, at most {FILE_LINES_MAX}'
    if text and not text.endswith('\n'):
        yield count + 1, 'no newline at the end'
    found = python_functions(text) if path.endswith('.py') else functions(text) if path.endswith(('pp', '.c')) else []
    for name, head, lines in found:
        if lines > FUNCTION_LINES_MAX and not allowed(f'{path}:{name}'):
            yield head, f'function {name} has {lines} lines, at most {FUNCTION_LINES_MAX}'
    for name, head, count_functions, members in classes(text) if path.endswith(('.cpp', '.hpp')) else []:
        if is_large(count_functions, members) and not allowed(f'{path}:{name}'):
            yield head, (f'class {name} has {count_functions} functions and {members} members, '
                         f'at most {CLASS_FUNCTIONS_MAX} and {CLASS_MEMBERS_MAX}')
    if path.endswith('.hpp') and '#pragma once' not in text:
        yield 1, 'no #pragma once'
    if path.endswith('.hpp') and re.search(r'^using namespace (?!std::\w*_?literals)', code, re.M):
        yield 1, 'using namespace in a header'
    if re.match(r'cluster/(queue|raft|replica|membership|placement)/', path):
        yield from unordered_loops(path, code, root)
    if path.startswith('test/') and path.endswith('.py'):
        yield from support_findings(path, text)
    yield from line_findings(path, text, code)


def main():
    root, found, used = root_of(sys.argv), [], set()
    allow, allow_path = {}, 'test/lint/size_allow.txt'
    if os.path.isfile(os.path.join(root, allow_path)):
        for number, line in enumerate(open(os.path.join(root, allow_path)), 1):
            if line.strip() and not line.startswith('#'):
                entry, _, reason = line.strip().partition(' ')
                allow[entry] = number
                if not reason.strip():
                    found.append(f'{allow_path}:{number}: {entry} has no reason')

    def allowed(entry):
        used.add(entry)
        return entry in allow

    paths = [p for p in files_of(root) if p.endswith(CODE) or p.endswith('CMakeLists.txt')]
    for path in paths:
        found += [f'{path}:{number}: {what}' for number, what in findings(path, root, allowed)]
    found += duplicate_types(paths, root)
    found += [f'{allow_path}:{allow[e]}: {e} no longer needs its exception' for e in sorted(set(allow) - used)]
    print('\n'.join(found) if found else f'tidy: {len(paths)} files in order')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
