#!/usr/bin/env -S test/python --debian
"""The site of deploy/site can be searched in a browser without a web server, and a broken link fails its build."""
import shutil
import sys
import tempfile
from pathlib import Path

from support.browser import Browser
from support.burrow_node import ROOT, Checks
from support.manual_pages import run

FIRST_RESULTS = {'migrate': 'migrate', 'disaster': 'recovery', 'shrink': 'resize', 'checklist': 'checklist',
                 'nack': 'retries', 'delete queue': 'queues', 'retention': 'queues', 'dead letter': 'retries',
                 'api key': 'security', 'how long dead letters': 'retries', 'macos': 'install', 'processors': 'install',
                 'java go': 'worker-loop', 'tracing': 'http-api', 'transaction': 'http-api', 'dashboard': 'monitoring',
                 'search messages': 'troubleshooting', 'cron': 'schedules', 'backup': 'backup', 'webhook': 'webhooks',
                 'send job every minute': 'schedules', 'copy message': 'subscriptions',
                 'keep messages 30 days': 'queues', 'cluster on one machine': 'cluster', 'publish subscribe': 'subscriptions'}
RESULTS = 'return [...document.querySelectorAll(".md-search-result__item > a:first-child")].map(link => link.pathname)'
REMOTE_RESOURCES = 'return performance.getEntriesByType("resource").map(entry => entry.name).filter(url => /^http/.test(url))'
checks = Checks()


def search(site: Path) -> None:
    with Browser(site.as_uri()) as browser:
        for query, page in FIRST_RESULTS.items():
            browser.driver.get(f'{browser.url}/reference/exit-codes.html')
            browser.until(lambda: 'Type to start' in browser.find('.md-search-result__meta').get_attribute('textContent'),
                          'the search index', 60)
            field = browser.find('.md-search__input')
            field.click()
            # Typing letter by letter would first show the results for a part of the query.
            browser.js('arguments[0].value = arguments[1]', field, query[:-1])
            field.send_keys(query[-1])
            results = browser.until(lambda: browser.js(RESULTS), f'results for "{query}"', 60)
            checks.check(f'"{query}" finds {page} first', results[0] == f'{site}/{page}.html', results[:5])
            checks.equal('and no notes for developers', [path for path in results if path.startswith(f'{site}/test/')], [])
        browser.picture('site-search')
        checks.equal('nothing is loaded from the network', browser.js(REMOTE_RESOURCES), [])
        checks.equal('the browser reports no error', browser.complaints(), [])


def rendering(site: Path) -> None:
    unrendered = [page.name for page in site.rglob('*.html') if any(mark in page.read_text() for mark in ('```', '|---', '| ---'))]
    checks.equal('all code blocks and tables are rendered', unrendered, [])


def refusals(tree: Path) -> None:
    for folder in ('deploy', 'node/dashboard'):
        shutil.copytree(f'{ROOT}/{folder}', tree / folder, ignore=shutil.ignore_patterns('manual'))
    manual = tree / 'deploy/manual'
    manual.mkdir()
    (manual / 'page.md').write_text('# Page\n')
    listed = '# Manual\n\n## Section\n\n- [Page](page.md)\n\n'
    for index, error in ((listed + '[a](missing.md)', 'broken link to missing.md'), ('# Manual\n', 'list these pages'),
                         (listed + '[a](page.md#missing)', 'broken link to page.html#missing')):
        (manual / 'README.md').write_text(index)
        result = run(tree / 'deploy/site')
        checks.check(f'the build fails with "{error}"', result.returncode == 1 and error in result.stderr, result)
    result = run(ROOT + '/deploy/site', manual)
    checks.check('a directory with other files is left alone', result.returncode == 1 and (manual / 'page.md').exists(), result)


def main() -> int:
    with tempfile.TemporaryDirectory(prefix='burrow-site-') as scratch:
        result = run(ROOT + '/deploy/site', 'site', cwd=scratch)
        checks.check('the site is built', result.returncode == 0, result.stderr)
        rendering(Path(scratch, 'site'))
        search(Path(scratch, 'site'))
        refusals(Path(scratch, 'tree'))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
