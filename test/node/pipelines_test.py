#!/usr/bin/env test/python
"""The example of deploy/manual/pipelines.md on three nodes, while a node, the splitter and a page's worker are killed."""
import ast
import random
import re
import shlex
import string
import sys

from support.burrow_node import Checks
from support.cli_run import cli
from support.manual_pages import blocks, section
from support.partitioned import configure, stats_of
from support.waiting import wait
from workers.harness import PYTHON, Case, Worker, three_nodes

PAGE = 'deploy/manual/pipelines.md'
PAGES, ROOM, WORDS = 500, 200, 3000


def write_book(case: Case) -> dict:
    """Each page has one misspelt word, whose search keeps a process busy. Returns what the merge must find."""
    chance = random.Random(1)
    words = [''.join(chance.choices(string.ascii_lowercase, k=12)) for _ in range(WORDS)]
    case.write('words', '\n'.join(words))
    pages, mistakes = [], {}
    for number in range(1, PAGES + 1):
        word = words[number % 40]
        pages.append(' '.join([*chance.sample(words, 20), word + 'x']))
        mistakes.setdefault(word + 'x', {'try': [word], 'pages': []})['pages'].append(number)
    case.write('book', '\f'.join(pages))
    return mistakes


def start(case: Case, argument: str) -> Worker:
    variables = {'ACCOUNT': ','.join(url + '/v1.0/shop' for url in case.service.urls), 'WORDS': 'words', 'SSL_CERT_FILE': case.service.ca}
    return case.launch([PYTHON, 'tasks.py', argument], case.service.tokens['worker'], variables)


def pipeline(case: Case) -> None:
    def pages() -> dict:
        return stats_of(case.service.endpoints, 'shop/pages')

    mistakes = write_book(case)
    case.write('tasks.py', blocks(PAGE, 'python')[0].replace('hide=10', 'hide=5'))
    for command in re.findall(r'^ +burrow (queue settings .*)', section(PAGE), re.M):
        cli(case.service.nodes[0], *shlex.split(command)).check_returncode()

    configure(case.service.endpoints, 'shop/pages', max_messages=ROOM)  # which stops the splitter halfway
    viewer, first_splitter = start(case, 'book'), start(case, 'uploads')
    wait(lambda: pages()['visible'] == ROOM, 'the first pages')
    first_splitter.process.kill()
    configure(case.service.endpoints, 'shop/pages', max_messages=2 * PAGES)
    splitter = start(case, 'uploads')
    viewer.wait_for_output(f'0 of {PAGES} pages')
    case.check('the second splitter adds only the missing pages', pages()['visible'] == PAGES, pages())

    leader = next(node for node in case.service.nodes if node.zone == pages()['leader_zone'])
    page_worker = start(case, 'pages')
    wait(lambda: (stats := pages())['visible'] < PAGES - 30 and stats['claimed'], 'running pages')
    leader.kill()
    page_worker.process.kill()
    case.check('a node and a worker are killed before the merge', 'merging' not in splitter.output() and pages()['visible'] > 0)
    start(case, 'pages')

    code, (*progress, last) = viewer.exit_code(), viewer.output().splitlines()
    state, _, result = last.partition(' ')
    case.check('the merge has the result of every page', (code, state) == (0, 'done') and ast.literal_eval(result) == mistakes, last)
    case.check('and has run once', (first_splitter.output() + splitter.output()).count('merging') == 1, splitter.output())
    counts = [int(match[1]) for line in progress if (match := re.fullmatch(f'(\\d+) of {PAGES} pages', line))]
    case.check('the sender has seen the progress', any(0 < count < PAGES for count in counts), progress)


if __name__ == '__main__':
    checks = Checks()
    with three_nodes() as service:
        Case(service, checks, 'python', 'pipeline').run(pipeline)
    sys.exit(checks.finish())
