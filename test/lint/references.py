#!/usr/bin/env python3
"""References that lead nowhere, in comments and documents: pages, their sections and rules, files, links, identifiers.

usage: references.py [--root DIR]     prints `file:line: what is wrong`; exit 1 if anything is

A page is cited as `native.md section 7.2`, `cluster/README.md rule 4` or `cluster/storage/README.md, "Scans"`: a numbered
heading, an item of the list under "Rules", a heading or bold words. README.md alone is the nearest one, upwards.
The numbered sections of NAME.md can continue on pages whose names begin with NAME and a hyphen.
"""
import fnmatch
import os
import re
import sys

sys.dont_write_bytecode = True
from source_tree import files_of, root_of  # noqa: E402

NUMBERS = r'(\d+(?:\.\d+)*(?:(?:,\s+and|,|\s+and|\s+to|\s+or)\s+\d+(?:\.\d+)*)*)'
PAGE = re.compile(r'(?<![\w/.~-])([\w./-]*\w\.md)\b(?:\s+(section|rule)s?\s+' + NUMBERS + r'|,\s+"([^"]+)")?')
SECTION = re.compile(r'(\S+)\s+\(?sections?\s+' + NUMBERS)
OTHERS = re.compile(r'(\d{4}|SWIM|Raft|thesis|\.md)$')  # RFC 9110 section 5, SWIM section 4.2
FILE = re.compile(r'(?<![\w/.$<~:*}-])([\w.{},*/-]*[\w}*]\.(?:[ch]pp|py|proto|txt|cmake|\{hpp,cpp\}|\*(?=`)))(?![\w/*-])')
LINK = re.compile(r'\]\(([^)\s]+)\)')
QUOTED = re.compile(r'`([^`\n]+)`')
NAME = re.compile(r'(~?\w+(?:::~?\w+)+|[a-z]\w*_\w*)(?:\(\))?$')
PLACEHOLDER = re.compile(r'NAME|DIR|FILE|^(conftest|manage|tasks)\.py$')  # the reader's files
COMMENTS = {  # how a comment looks, by the end of a file's name
    ('.cpp', '.hpp', '.c', '.proto'): re.compile(r'(?<!:)//[^\n]*|/\*.*?\*/', re.S),
    ('.py',): re.compile(r'^\s*#[^\n]*|"""(?:.*?)"""', re.S | re.M),
    ('.sh', '.cmake', '.yaml', '.service', 'CMakeLists.txt', 'script.txt'): re.compile(r'^\s*#[^\n]*', re.M),
}


def comments_of(path, text):
    """The text with all but its comments turned into spaces, and their marks as well; a document is all comment."""
    if path.endswith('.md'):
        return text
    if path.startswith('test/script/') or text.startswith('#!') and '.' not in os.path.basename(path):
        path = 'script.txt' if 'python' not in text[:40] else 'script.py'
    for ends, pattern in COMMENTS.items():
        if path.endswith(ends):
            out, last = [], 0
            for m in pattern.finditer(text):
                out += [re.sub(r'[^\n]', ' ', text[last:m.start()]), re.sub(r'^(\s*)(///?<?|#+)', r'\1  ', m[0])]
                last = m.end()
            return ''.join(out)
    return ''


class tree:
    def __init__(self, root):
        self.root, self.paths = root, files_of(root)
        self.texts = {}
        for path in self.paths:
            with open(os.path.join(root, path), errors='replace') as f:
                self.texts[path] = f.read() if os.path.getsize(f.name) < 1 << 20 else ''
        self.folders = {os.path.dirname(p) for p in self.paths}
        self.folders |= {f[:i] for f in self.folders for i, c in enumerate(f) if c == '/'}
        self.words = {w for p, t in self.texts.items() if not p.endswith('.md') for w in re.findall(r'\w+', t)}
        self.words |= {part for p in self.paths for part in re.findall(r'\w+', p)}
        self.words |= {'_'.join(p.split('.')[0].split('/')[-2:]) for p in self.paths}  # bench/moves.cpp makes bench_moves

    def page(self, name, path):
        """The document that `name` means in the file `path`."""
        folder = os.path.dirname(path)
        while True:
            found = os.path.normpath(os.path.join(folder, name))
            if found in self.texts:
                return found
            if not folder:
                break
            folder = os.path.dirname(folder)
        same = [p for p in self.paths if p.endswith('/' + name)] if '/' not in name and name != 'README.md' else []
        return same[0] if len(same) == 1 else None

    def with_parts(self, page: str) -> str:
        """The text of a page, and of those on which its sections continue."""
        parts = [p for p in self.paths if p.startswith(page.removesuffix('.md') + '-') and p.endswith('.md')]
        return '\n'.join(self.texts[p] for p in [page, *parts])

    def has_file(self, name):
        """Whether some path ends in `name`, in which * and {a,b} stand for what they do in a shell."""
        m = re.match(r'(.*?)\{([^{}]*)\}(.*)', name)
        if m:
            return all(self.has_file(m[1] + part + m[3]) for part in m[2].split(','))
        if '*' not in name:
            return any(p == name or p.endswith('/' + name) for p in self.paths)
        return any(fnmatch.fnmatchcase(p, name) or fnmatch.fnmatchcase(p, '*/' + name) for p in self.paths)

    def has_path(self, name, path):
        """Of folder/part in a document: false if the folder is there, and the part, with any ending, is not."""
        name = name.rstrip('/')
        for base in {os.path.dirname(path), ''}:
            full = os.path.join(base, name) if base else name
            if full in self.folders or any(p == full or p.startswith(full + '.') for p in self.paths):
                return True
        first = name.split('/')[0]
        return not any(os.path.join(base, first) in self.folders for base in (os.path.dirname(path), ''))


def numbers_in(text):
    return re.findall(r'\d+(?:\.\d+)*', text)


def lacks(page, kind, number):
    if kind == 'section':  # 7.2 is a heading or the second item of section 7
        own = re.search(rf'^#+ {re.escape(number)}\.? ', page, re.M)
        head, _, item = number.rpartition('.')
        return not own and not (head and re.search(rf'^## {re.escape(head)}\. (?:(?!^## ).)*?^{item}\. ', page, re.M | re.S))
    rules = re.search(r'^#+ Rules\b.*?(?=^#|\Z)', page, re.M | re.S)
    return not rules or not re.search(rf'^{re.escape(number)}\. ', rules[0], re.M)


def page_findings(t, path, text):
    for m in PAGE.finditer(text) if '.md' in text else ():
        if m[1].startswith(('/', '../')) and not path.endswith('.md') or PLACEHOLDER.search(m[1]):
            continue
        page = t.page(m[1], path)
        if page is None:
            yield m.start(1), f'{m[1]} is no page of this repository'
            continue
        for number in numbers_in(m[3] or ''):
            if lacks(t.with_parts(page), m[2], number):
                yield m.start(1), f'{page} has no {m[2]} {number}'
        title = re.sub(r'\s+', ' ', m[4] or '')
        bold = re.findall(r'^#+ .*|\*\*.*?\*\*', t.texts[page], re.M | re.S)
        if title and not any(title in re.sub(r'\s+', ' ', b) for b in bold):
            yield m.start(4), f'{page} has no "{title}"'
    for m in SECTION.finditer(text) if 'section' in text else ():
        if OTHERS.search(m[1].rstrip(',')) or path == 'LICENSE':
            continue
        for number in numbers_in(m[2]):
            if not path.endswith('.md') or lacks(text, 'section', number):
                yield m.start(2), f'section {number} of what? Name the page: native.md section {number}'


def file_findings(t, path, text):
    for m in FILE.finditer(text):
        name = re.sub(r'^(\.\.?/)+', '', m[1])
        if not PLACEHOLDER.search(m[1]) and re.search(r'\w', m[1].rsplit('.', 1)[0]) and not t.has_file(name):
            yield m.start(1), f'{m[1]} is no file of this repository'


def anchor(heading):
    return re.sub(r'[^\w -]', '', heading.lower()).replace(' ', '-')


def anchors_of(page: str) -> list[str]:
    return [*map(anchor, re.findall(r'^#+ (.*)', page, re.M)), *re.findall(r'<a id="([^"]+)">', page)]


def document_findings(t, path, text):
    for m in LINK.finditer(text):
        target, _, part = m[1].partition('#')
        if re.match(r'\w+:', m[1]):
            continue
        full = os.path.normpath(os.path.join(os.path.dirname(path), target)) if target else path
        if full not in t.texts and full not in t.folders:
            yield m.start(1), f'the link to {m[1]} leads nowhere'
        elif part and part not in anchors_of(t.texts.get(full, '')):
            yield m.start(1), f'{full} has no heading #{part}'
    prose = re.sub(r'^(```|~~~).*?^\1', lambda m: re.sub(r'[^\n]', ' ', m[0]), text, flags=re.M | re.S)
    for m in QUOTED.finditer(prose):
        name = NAME.match(m[1])
        if name and not PLACEHOLDER.search(m[1]) and not all(word in t.words for word in re.findall(r'\w+', name[1])):
            yield m.start(1), f'`{m[1]}` is not in the code'
        if re.match(r'[a-z_]+(/[\w-]+)+/?$', m[1]) and not t.has_path(m[1], path) and not m[1].startswith('build/'):
            yield m.start(1), f'{m[1]} is not there'


def main():
    t, found = tree(root_of(sys.argv)), []
    for path in t.paths:
        text = comments_of(path, t.texts[path])
        if not text.strip() or path == 'deploy/manual/reference/cli.md':  # its examples name the user's files
            continue
        checks = [page_findings, file_findings] + ([document_findings] if path.endswith('.md') else [])
        places = sorted({finding for check in checks for finding in check(t, path, text)})
        found += [f'{path}:{text.count(chr(10), 0, at) + 1}: {what}' for at, what in places]
    print('\n'.join(found) if found else f'references: {len(t.paths)} files in order')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
