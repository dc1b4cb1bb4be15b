#!/usr/bin/env -S test/python --debian
"""The dashboard counts deliveries correctly, cuts no text that matters, and leaves every key a way out."""
import sys

from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from support.burrow_node import Checks
from support.webhook_receiver import Receiver
from slow_link import Site, run_on_site, sign_in

ROWS = 'return [...document.querySelectorAll("tbody tr:not(.gap)")].map(row => row.innerText)'
CUT = """return [...document.querySelectorAll('main td:not(.excerpt), main td:not(.excerpt) > *')]
    .filter(cell => cell.scrollWidth > cell.clientWidth + 1 && cell.clientWidth).map(cell => cell.textContent)"""
ERROR = 'ConnectionError: the tax service at tax.internal.example.org did not respond within five seconds, so the invoice was not sent'


def deliveries(checks: Checks, site: Site) -> None:
    b = site.browser
    with Receiver() as receiver:
        receiver.replies.update({'/broken': 500, '/busy': (429, {'Retry-After': '3600'})})
        for topic in 'wide', 'lossy', 'throttled':
            site.call('PUT', f'{topic}/~settings', {'topic': True})
        for n in range(4):
            site.call('POST', 'wide/~subscriptions', {'queue': f'copy-{n}'})
        site.call('POST', 'wide/~subscriptions', {'url': receiver.url('/broken')})
        site.call('POST', 'lossy/~subscriptions', {'url': receiver.url('/broken'), 'max_attempts': 1, 'max_backlog': 100})
        site.call('POST', 'lossy/~subscriptions', {'url': receiver.url('/broken?kept'), 'max_attempts': 1})
        receiver.replies['/broken?kept'] = 500
        site.call('POST', 'throttled/~subscriptions', {'url': receiver.url('/busy')})
        for topic, count in ('wide', 5), ('lossy', 3), ('throttled', 5):
            site.send(topic, count)

        b.open('#queue/shop/throttled')
        checks.check('a pause that the receiver asked for has its end', b.shows('asked for a pause until', '.subscriptions'))
        receiver.replies['/busy'] = 204
        b.click('Retry now', '.subscriptions')
        checks.check('and can be ended', b.until(lambda: b.again() or '0 messages' in b.text('.subscriptions'), 'the deliveries'))

        b.open('#flow/shop?view=table&queue=wide')
        failing = b.until(lambda: b.again() or [row for row in b.js(ROWS) if 'failing' in row], 'a failing path')
        checks.check('of five subscriptions, only the failing one is marked', len(failing) == 1 and len(b.js(ROWS)) == 5, b.js(ROWS))

        b.open('#queue/shop/lossy')
        b.until(lambda: b.again() or 'Copies dropped 3 Dead letters 3 in lossy-dead' in ' '.join(b.text('.tiles').split()), 'the totals')
        b.shows('lossy-dead holds 3 messages', '.subscriptions')
        table = b.text('.subscriptions')
        checks.check('copies that were given up are no deliveries', '3 dropped' in table and table.count(' 0/s delivered') == 2, table)


def whole_texts(checks: Checks, site: Site) -> None:
    b = site.browser
    site.send('invoices-for-european-customers', 3, meta={'task': 'billing.invoices.tasks.send_reminder_to_customer'})
    site.settle('invoices-for-european-customers', 'reject', error=ERROR)
    site.key(role='worker', label='the billing workers', queues=['invoices-*'])
    for place, texts in (('#dead', [ERROR]), ('#queues', ['invoices-for-european-customers-dead']), ('#events', ['key-create']),
                         ('#account/shop', ['the billing workers', 'invoices-*'])):
        b.open(place)
        for width in 1366, 360:
            b.size(width, 768)
            b.until(lambda: b.again() or all(text in b.text('main') for text in texts), f'{texts} at {width}')
            checks.check(f'{place}: nothing is cut at {width}', b.until(lambda: not b.js(CUT), 'whole texts') and not b.sticks_out(width))
    b.size(1280)


def parts(checks: Checks, site: Site) -> None:
    b, error = site.browser, '<b>page 1 is damaged</b>'
    site.send('uploads', id='u17')
    parent = {'id': 'u17', 'receipt': site.call('POST', 'uploads?hide=60&detail=full')[0]['receipt']}
    sent = site.call('POST', 'pages/~parts', {'parent': {'queue': 'uploads', **parent}, 'total': 9,
                                              'messages': [{'part': number, 'body': number} for number in range(9)]})
    site.call('POST', 'uploads/~settle', {'messages': [{**parent, 'outcome': 'wait', 'parts': sent['key']}]})

    def end_part(**outcome: str) -> None:
        job, = site.call('POST', 'pages?hide=60&limit=1&detail=full')
        site.call('POST', 'pages/~settle', {'messages': [{'id': job['id'], 'receipt': job['receipt'], **outcome}]})

    end_part(outcome='done')
    b.open('#queue/shop/uploads/messages?state=delayed')
    b.until(lambda: b.again() or '1 of 9 parts ended' in b.text('tbody'), 'the counters')
    checks.check('a waiting parent is not due, and cannot be hurried',
                 'waits for parts' in b.text('tbody') and not any(word in b.text('main') for word in ('Due', 'Retry', 'Run ')), b.text('main'))
    b.open('#queue/shop/uploads/messages?open=u17')
    checks.check('its panel lists live parts', b.shows('8 live parts in pages, beginning with', '.detail'))
    end_part(outcome='reject', error=error)
    b.until(lambda: b.again() or '2 of 9 parts ended, 1 failed' in b.text('.detail'), 'the failure')
    panel = b.text('.detail')
    checks.check('and failed ones', f'Part 1: dead, sent to pages-dead. {error}' in panel, panel)
    checks.check('it offers no end of the delay', not any(text in panel for text in ('Make visible', 'Hidden for', 'until')), panel)
    b.picture('parts')
    b.find('.detail [data-state=failed] a').click()
    checks.check('a failed part leads to its dead letter', b.shows('This message is a dead letter', '.detail'))


def tenants(checks: Checks, site: Site) -> None:
    b = site.browser
    site.call('PUT', 'news/~settings', {'topic': True})
    for n in range(5):
        site.call('POST', 'news/~subscriptions', {'queue': f'reader-{n}'})
    b.url = f'http://127.0.0.1:{site.node.http}'
    key = site.key(role='reader', queues=['news'])
    sign_in(b, key['token'], '#flow?view=table')
    checks.check("Flow says what a key's patterns hide", b.shows('(5 hidden subscriptions)', 'table'))
    checks.check('and that their state is unknown', 'were not checked' in b.text('.stuck'), b.text('.stuck'))
    b.open('#queues')
    checks.check('so does the list', b.shows('unknown', 'tbody'))
    b.open('#queue/shop/news')
    checks.check('and the topic', b.shows('were not checked'))
    b.open('#flow?view=table')

    site.admin.call('POST', '/admin/v1/keys', {'action': 'delete', 'id': key['id']})
    b.again()
    b.shows('Sign in', 'dialog')
    for _ in range(4):
        ActionChains(b.driver, duration=0).send_keys(Keys.ESCAPE).perform()
    backdrop = b.js('return getComputedStyle(document.querySelector("dialog[open]"), "::backdrop").backgroundColor')
    checks.check('after a revocation, the sign-in stays and covers the page', backdrop.startswith('rgb('), backdrop)

    sign_in(b, site.key(role='owner', queues=['news'])['token'], '#queue/shop/news')
    checks.check('a hidden target is not shown as a name', b.shows('a hidden target', '.subscriptions'))
    sign_in(b, site.key(role='producer')['token'])
    checks.check('a producer can sign out', b.shows('No read access') and b.button('Sign out'))
    sign_in(b, site.key(role='owner')['token'])
    site.admin.call('POST', '/admin/v1/tenants', {'action': 'suspend', 'tenant': 'shop'})
    b.again()
    checks.check('a suspension replaces the data', b.shows('Access denied') and not b.text('main').count('news'), b.text('main'))
    checks.check('and another key would not help', 'for a key' not in b.text('main'), b.text('main'))
    b.driver.refresh()
    b.click('Sign out')
    checks.check('a suspended tenant can sign out', b.shows('Sign in', 'dialog'))


if __name__ == '__main__':
    sys.exit(run_on_site([deliveries, whole_texts, parts, tenants]))
