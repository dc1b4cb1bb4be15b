"""Builds the site for deploy/site.

The pages are written for GitHub, and link to files elsewhere in the repository. This script copies everything that the
manual's index leads to into one directory, runs MkDocs there, and checks the links of the resulting HTML.
"""
import html
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.parse import unquote, urlsplit

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
MANUAL = ROOT / 'deploy/manual'
INDEX = MANUAL / 'README.md'
SEARCH_SCRIPT = 'search/search_index.js'
LINK_PATH = re.compile(r'(?<=\]\()(?!\w+:)[^)#\s]+(?=[)#])')
LIST_ITEM = re.compile(r'([-*]|\d+\.) ')
FENCED_BLOCK = re.compile(r'(^ *```.*?^ *```$)', re.M | re.S)


def site_path(source: Path) -> Path:
    """Browsers would download most source files, but they show text files."""
    path = source.relative_to(MANUAL if MANUAL in source.parents else ROOT)
    if source == ROOT / 'README.md':
        return path.with_stem('overview')
    return path if path.suffix in ('.md', '.png', '.svg') else path.with_name(path.name + '.txt')


def navigation() -> list[dict[str, object]]:
    """Each heading of the index is a section. Its pages are the links that begin the items of its list."""
    sections: list[dict[str, object]] = [{'Contents': INDEX.name}]
    unlisted = set(MANUAL.rglob('*.md')) - {INDEX}
    for section in INDEX.read_text().split('\n## ')[1:]:
        pages = {title: (MANUAL / path).resolve() for title, path in re.findall(r'^- \[(.*?)\]\((.*?)\)', section, re.M)}
        unlisted -= set(pages.values())
        sections.append({section.partition('\n')[0]: [{title: str(site_path(page))} for title, page in pages.items()]})
    if unlisted:
        sys.exit(f'site: list these pages in {INDEX.relative_to(ROOT)}: ' + ', '.join(sorted(page.name for page in unlisted)))
    return sections


def to_python_markdown(text: str) -> str:
    """Unlike GitHub, Python-Markdown needs an empty line before a list, four spaces for each level of a list, and no
    backslash before a bar in a code span."""
    lines: list[str] = []
    item_columns: list[int] = []  # where the text of each open list item starts
    in_fence = False
    for line in text.splitlines():
        content = line.lstrip(' ')
        column = len(line) - len(content)
        if content and not in_fence:
            item_columns = [start for start in item_columns if start <= column]
        if item_columns:
            line = '    ' * len(item_columns) + line[item_columns[-1]:]
        if content.startswith('```'):
            in_fence = not in_fence
        elif not in_fence and (marker := LIST_ITEM.match(content)) and len(marker[0]) <= len('99. '):
            lines.append('')
            item_columns.append(column + marker.end())
        elif not in_fence and content.startswith('|'):
            line = re.sub(r'`[^`]*`', lambda code: code[0].replace('\\|', '|'), line)
        lines.append(line)
    return '\n'.join(lines) + '\n'


def stage(source: Path, docs: Path) -> None:
    """Copies a file, and those that it links to."""
    copy = docs / site_path(source)
    if copy.exists():
        return
    copy.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, copy)

    def follow(link: re.Match[str]) -> str:
        target = (source.parent / link[0]).resolve()
        if not target.is_file() or ROOT not in target.parents:
            sys.exit(f'site: {source.relative_to(ROOT)}: broken link to {link[0]}')
        stage(target, docs)
        return os.path.relpath(docs / site_path(target), copy.parent)

    if source.suffix == '.md':
        parts = FENCED_BLOCK.split(source.read_text())
        parts[::2] = [LINK_PATH.sub(follow, prose) for prose in parts[::2]]
        copy.write_text(to_python_markdown(''.join(parts)))


def tune_search(site: Path) -> None:
    """Searches only the manual and the specifications, and ranks the manual first.

    A match in a title outweighs any match in a text, and Material 8 has no weights for pages. The headings of the
    specifications therefore become part of their text.
    """
    path = site / 'search/search_index.json'
    index = json.loads(path.read_text())
    entries = []
    for entry in index['docs']:
        page = Path(entry['location'].partition('#')[0]).with_suffix('.md')
        if page.is_relative_to('proto/api'):
            entries.append({**entry, 'title': 'Specification', 'text': f'{entry["title"]}: {entry["text"]}'})
        elif (MANUAL / page).is_file():
            entries.append(entry)
    path.write_text(json.dumps({**index, 'docs': entries}))


def make_offline(site: Path) -> None:
    """Writes the script that theme/main.html loads, and removes what only web servers, debuggers and other languages need."""
    index = (site / 'search/search_index.json').read_text()
    worker, = site.glob('assets/javascripts/workers/search*.js')
    (site / SEARCH_SCRIPT).write_text(f'var __index = {index};\nvar searchWorkerSource = {json.dumps(worker.read_text())};\n')
    shutil.rmtree(site / 'assets/javascripts/lunr', ignore_errors=True)
    for unused in [site / '404.html', *site.glob('sitemap.*'), *site.rglob('*.map')]:
        unused.unlink()


def broken_links(site: Path) -> list[str]:
    pages = {str(page): page.read_text() for page in site.rglob('*.html')}
    anchors = {page: set(re.findall(r' id="([^"]*)"', text)) for page, text in pages.items()}
    findings = []
    for page, text in pages.items():
        for link in set(re.findall(r'<\w[^<>]* (?:href|src)="([^"]*)"', text)):
            url = urlsplit(html.unescape(link))
            if url.scheme:
                continue
            target = os.path.normpath(os.path.join(os.path.dirname(page), unquote(url.path))) if url.path else page
            if not os.path.isfile(target) or (url.fragment and unquote(url.fragment) not in anchors.get(target, ())):
                findings.append(f'site: {os.path.relpath(page, site)}: broken link to {link}')
    return sorted(findings)


def build(scratch: Path) -> Path:
    stage(INDEX, scratch / 'docs')
    shutil.copy(ROOT / 'node/dashboard/icon.svg', scratch / 'docs')
    shutil.copytree(HERE / 'theme', scratch / 'theme')
    (scratch / 'mkdocs.yml').write_text((HERE / 'mkdocs.yml').read_text() + f'nav: {json.dumps(navigation())}\n')
    result = subprocess.run([sys.executable, '-m', 'mkdocs', 'build', '--strict'], cwd=scratch, capture_output=True, text=True)
    if result.returncode != 0:
        sys.exit(f'site: MkDocs failed:\n{result.stdout}{result.stderr}')
    site = scratch / 'site'
    tune_search(site)
    make_offline(site)
    if findings := broken_links(site):
        sys.exit('\n'.join(findings))
    return site


def main(destination: Path) -> None:
    is_earlier_site = (destination / SEARCH_SCRIPT).is_file()
    if destination.exists() and not is_earlier_site and (not destination.is_dir() or any(destination.iterdir())):
        sys.exit(f'site: {destination} is neither an empty directory nor an earlier site; choose another directory')
    with tempfile.TemporaryDirectory(prefix='burrow-site-') as scratch:
        site = build(Path(scratch))
        if is_earlier_site:
            shutil.rmtree(destination)
        shutil.copytree(site, destination, dirs_exist_ok=True)
    print(destination / 'index.html')


if __name__ == '__main__':
    main(Path(sys.argv[1]).resolve())
