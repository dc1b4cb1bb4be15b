#!/usr/bin/env -S test/python --debian
"""An action of the dashboard runs once and overwrites nothing, even if its response is late or lost."""
import re
import sys

from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from support.browser import Browser
from support.burrow_node import Checks
from support.old_data import old_node
from support.webhook_receiver import Receiver
from owner_pages import fill_in, submit
from slow_link import Site, run_on_site

MAY_LEAVE = 'return dispatchEvent(new Event("beforeunload", {cancelable: true}))'
HOURLY = {'every': 3600, 'message': {'body': 'job'}}


def press_escape_repeatedly(b: Browser) -> None:
    for _ in range(4):
        ActionChains(b.driver, duration=0).send_keys(Keys.ESCAPE).perform()


def run_now(checks: Checks, site: Site) -> None:
    b = site.browser
    site.call('PUT', 'runs/~schedules/hourly', HOURLY)
    b.open('#queue/shop/runs/schedules')
    with site.link.delayed():
        button = b.button('Run now')
        button.click()
        b.until(lambda: site.link.changes, 'the request')
        button.click()
    b.shows('Sent the message', '#said')
    checks.equal('a pending action is not started again', (site.visible('runs'), len(site.link.changes)), (1, 1))
    ActionChains(b.driver, duration=0).click(b.button('Run now')).pause(0.2).click().perform()
    b.button('Run now')
    checks.equal('a double click sends one message, even if the response comes between its clicks', site.visible('runs'), 2)
    with site.link.dropped():
        b.click('Run now')
        b.shows('may have been carried out', '#said')
    b.js('location.hash = "#queue/shop/runs/messages"')
    b.shows('job', 'table')
    b.driver.back()
    b.click('Run now')
    b.shows('Nothing new was sent', '#said')
    checks.equal('a retry after a lost response sends nothing more', site.visible('runs'), 3)
    with site.link.dropped():
        b.click('Run now')
        b.shows('A retry is safe', '#said')
    b.click('Pause', '.schedules')
    b.shows('Paused', '#said')
    b.click('Run now')
    b.shows('Sent the message', '#said')
    checks.equal('after another action, it is a new run', site.visible('runs'), 5)


def send_and_redrive(checks: Checks, site: Site) -> None:
    b = site.browser
    b.open('#queue/shop/sent')
    b.click('Send a message')
    with site.link.dropped():
        b.click('Send message', 'dialog')
        b.shows('A retry is safe', 'dialog')
    submit(b, 'Send message')
    checks.equal('a message whose response was lost is sent once', site.visible('sent'), 1)
    b.click('Send a message')
    submit(b, 'Send message')
    checks.equal('the same message can then be sent again', site.visible('sent'), 2)
    b.open('#queue/shop/sent/messages')
    b.click('Redrive all')
    fill_in(b, to='moved')
    with site.link.dropped():
        b.click('Move all', 'dialog')
        b.shows('A retry is safe', 'dialog')
    submit(b, 'Move all')
    checks.equal('a redrive whose response was lost starts once', len(site.call('GET', 'sent/~tasks')), 1)


def ended_keys(checks: Checks, site: Site) -> None:
    b = site.browser

    def lose_response(window: int) -> str:
        site.call('PUT', 'lost/~settings', {'dedupe_window': window})
        b.click('Send a message')
        with site.link.dropped():
            b.click('Send message', 'dialog')
            b.shows('may have been carried out', 'dialog')
        return b.text('dialog')

    b.open('#queue/shop/lost')
    lose_response(600)
    submit(b, 'Cancel')
    b.click('Send a message')
    submit(b, 'Send message')
    checks.equal('after Cancel, the same message is a new one', site.visible('lost'), 2)
    checks.check('without a dedupe_window, no retry is safe', 'Check that first' in lose_response(0))
    submit(b, 'Close')
    lose_response(600)
    b.js('const now = Date.now; Date.now = () => now() + 601e3')
    b.click('Send message', 'dialog')
    checks.check('nor after it', b.shows('too late', 'dialog') and site.visible('lost') == 4)


def schedule_conflicts(checks: Checks, site: Site) -> None:
    b, path = site.browser, 'edited/~schedules/hourly'
    site.call('PUT', path, HOURLY)
    b.open('#queue/shop/edited/schedules')
    for method, body, left in ('PUT', {**HOURLY, 'every': 60}, [60]), ('DELETE', None, []):
        b.click('Edit')
        fill_in(b, every='2h')
        site.call(method, path, body)
        b.click('Save schedule', 'dialog')
        b.shows('changed or deleted while you were editing', 'dialog')
        checks.equal(f'an edit does not undo a {method}', [one['every'] for one in site.call('GET', 'edited/~schedules')], left)
        b.click('Cancel', 'dialog')
        b.until(lambda: not b.text('dialog'), 'the dialog to close')


def schedules_before_finalization(checks: Checks, site: Site) -> None:
    b, path = site.browser, '/v1.0/shop/early/~schedules/hourly'
    with old_node(arguments=('--upgrade-finalize', 'manual')) as node:
        node.start()
        b.url, client = f'http://127.0.0.1:{node.admin}', node.client()
        b.open('#queue/shop/early/schedules')
        b.click('New schedule')
        submit(b, 'Create schedule', name='hourly')
        b.click('Run now')
        checks.check('without ETags and keys, a schedule is still created and run', b.shows('Sent the message', '#said'))
        b.click('Edit')
        fill_in(b, cron='@daily')
        client.call('PUT', path, HOURLY)
        b.click('Save schedule', 'dialog')
        checks.check('and a conflict is noticed', b.shows('while you were editing', 'dialog') and client.call('GET', path).json()['every'])


def own_saves(checks: Checks, site: Site) -> None:
    b, path = site.browser, 'own/~schedules/daily'
    b.open('#queue/shop/own/schedules')
    b.click('New schedule')
    fill_in(b, name='daily')
    with site.link.dropped():
        b.click('Create schedule', 'dialog')
        b.shows('A retry is safe', 'dialog')
    submit(b, 'Create schedule')
    site.link.weakens_etags = True
    b.click('Edit')
    fill_in(b, cron='@daily')
    site.call('PATCH', path, {'paused': True})
    submit(b, 'Save schedule')
    site.link.weakens_etags = False
    stored = site.call('GET', path)
    checks.equal('an edit passes a weak ETag, and keeps a pause', (stored['cron'], stored['paused']), ('@daily', True))
    b.open('#queue/shop/own/settings')
    fill_in(b, max_messages='500')
    with site.link.dropped():
        b.click('Save 1 change')
        b.click('Save 1 change', 'dialog')
        b.shows('A retry is safe')
    b.click('Save 1 change')
    b.click('Save 1 change', 'dialog')
    checks.check("the user's own save is no conflict", b.shows('Saved settings', '#said'))


def settings_and_pause(checks: Checks, site: Site) -> None:
    b = site.browser
    site.send('tuned')
    b.open('#queue/shop/tuned/settings')
    fill_in(b, max_messages='500', max_claimed='5')
    b.click('Pause takes')
    b.button('Resume takes')
    b.click('Save 2 changes')
    b.click('Save 2 changes', 'dialog')
    b.shows('Saved settings', '#said')
    stored = site.call('GET', 'tuned/~settings')
    checks.equal('edits survive a pause, and keep it', (stored['max_messages'], stored['max_claimed'], stored['paused']['take']), (500, 5, True))


def webhook_secrets(checks: Checks, site: Site) -> None:
    b = site.browser
    b.open('#queue/shop/hooked/subscriptions')
    with Receiver() as receiver:
        b.click('New subscription')
        fill_in(b, kind='url', url=receiver.url('/hook'))
        with site.link.delayed():
            b.click('Create subscription', 'dialog')
            b.until(lambda: site.link.changes, 'the request')
            b.find('dialog footer button').click()
            press_escape_repeatedly(b)
        b.shows('whsec_', 'dialog')
        first = re.search(r'whsec_\S+', b.text('dialog'))[0]
        submit(b, 'I have saved')
        b.click('Rotate')
        with site.link.dropped():
            b.click('Rotate secret', 'dialog')
            b.shows('A retry is safe', 'dialog')
        b.click('Rotate secret', 'dialog')
        b.shows('whsec_', 'dialog')
        second = re.search(r'whsec_\S+', b.text('dialog'))[0]
        site.send('hooked')
        request, = b.until(lambda: receiver.requests('/hook'), 'the delivery')
    checks.check('a slow creation shows its secret, which still signs after a retried rotation',
                 first != second and request.is_signed_by(first) and request.is_signed_by(second))


def keys(checks: Checks, site: Site) -> None:
    b = site.browser
    b.open('#account/shop')
    b.click('New key')
    ActionChains(b.driver, duration=0).click(b.button('Create key', 'dialog')).pause(0.2).click().perform()
    b.shows('brw_', 'dialog')
    press_escape_repeatedly(b)
    checks.check('a new key stays until it is confirmed', 'brw_' in b.text('dialog[open]'), b.text('body'))
    checks.check('leaving the page needs a confirmation', not b.js(MAY_LEAVE))
    submit(b, 'I have saved')
    checks.check('but not afterwards', b.js(MAY_LEAVE))
    b.click('New key')
    with site.link.dropped():
        b.click('Create key', 'dialog')
        b.shows('Check that first', 'dialog')
    checks.check('what would have a second effect cannot be retried blindly', not b.find('dialog [type=submit]').is_enabled())


def account_names(checks: Checks, site: Site) -> None:
    b = site.browser
    b.open('#accounts')
    b.click('New account')
    fill_in(b, tenant='..')
    b.click('Create account', 'dialog')
    b.shows('A name cannot be', 'dialog')
    submit(b, 'Create account', tenant=' bank ')
    names = [one['tenant'] for one in site.admin.call('GET', '/admin/v1/tenants').json()['tenants']]
    checks.equal('an account is created only under a name that can be opened', names, ['bank', 'shop'])


if __name__ == '__main__':
    sys.exit(run_on_site([run_now, send_and_redrive, ended_keys, schedule_conflicts, own_saves, settings_and_pause, webhook_secrets,
                          keys, account_names, schedules_before_finalization]))
