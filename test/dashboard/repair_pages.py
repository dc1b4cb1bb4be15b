"""An owner without a terminal goes from a red queue to its error, finds one customer's job, and repairs a webhook."""
import base64
import json
import sys

from selenium.webdriver.common.keys import Keys

from support.browser import Browser
from support.burrow_node import Client
from support.waiting import wait
from support.webhook_receiver import Receiver
from owner_pages import Check, check_appearance, fill_in, signed_in_owner, submit

IS_FULL = '--full' in sys.argv
# The quick run lowers the limit of a scan too, so that a search and a preview still need several requests.
DEAD_LETTERS, LIMITS = (20_000, []) if IS_FULL else (600, ['--limits-scan-messages', '250'])
SHOP = '/v1.0/shop'
CUSTOMER = '1346889436626259969'  # a double would round it
ORDER = f'{{"customer": {CUSTOMER}, "total": 1.50}}'


def visible(owner: Client, queue: str) -> int:
    return owner.call('GET', f'{SHOP}/{queue}/~stats').json()['visible']


def send(owner: Client, queue: str, bodies: list[str]) -> list[str]:
    """Returns the ids."""
    response = owner.call('POST', f'{SHOP}/{queue}/~messages', {'messages': [{'body': body} for body in bodies]})
    assert response.status == 200 and not response.json()['failed'], response.body[:300]
    return [result.get('id') for result in response.json()['results']]


def fail_jobs(owner: Client, queue: str, count: int, outcome: str) -> list[str]:
    """Their errors differ only in an address. Returns their ids."""
    ids: list[str] = []
    for first in range(0, count, 100):
        ids += send(owner, queue, [json.dumps({'invoice': n}) for n in range(first, first + 100)])
        jobs = owner.call('POST', f'{SHOP}/{queue}?limit=100&hide=600&detail=full').json()
        settled = owner.call('POST', f'{SHOP}/{queue}/~settle', {'messages': [
            {'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome, 'error': f'no mailbox user{n}@example.org'}
            for n, job in enumerate(jobs)]})
        assert len(jobs) == 100 and not settled.json()['failed'], settled.body[:300]
    return ids


def cause_failures(owner: Client, receiver: Receiver) -> str:
    """The customer's order lies in the middle of the dead letters. Returns the id of a rejected invoice."""
    receiver.replies['/old'] = 404
    receiver.replies['/new'] = lambda request: 204 if request.headers.get('x-shop') == 'berlin' else 401
    owner.call('PUT', f'{SHOP}/invoices/~settings', {'dead_letter': {'queue': 'failed', 'max_claims': 5}})
    owner.call('PUT', f'{SHOP}/failed/~settings', {'default_ttl': 86_400})
    owner.call('PUT', f'{SHOP}/mail/~settings', {'retry_delay': 3000})
    owner.call('PUT', f'{SHOP}/orders/~settings', {'topic': True})
    webhook = owner.call('POST', f'{SHOP}/orders/~subscriptions',
                         {'url': receiver.url('/old'), 'dead_letter': 'failed', 'max_attempts': 1}).json()['id']
    invoice = fail_jobs(owner, 'invoices', DEAD_LETTERS // 2, 'reject')[0]
    send(owner, 'orders', [ORDER])
    wait(lambda: visible(owner, 'failed') == DEAD_LETTERS // 2 + 1, 'the order to become a dead letter', 120)
    owner.call('PATCH', f'{SHOP}/orders/~subscriptions/{webhook}', {'max_attempts': 1000})
    send(owner, 'orders', ['a later order'])
    fail_jobs(owner, 'invoices', DEAD_LETTERS // 2, 'reject')
    wait(lambda: visible(owner, 'failed') == DEAD_LETTERS + 1, 'all dead letters', 120)
    fail_jobs(owner, 'mail', 100, 'retry')
    return invoice


def follow(b: Browser, css: str, text: str) -> None:
    """Clicks the first link of this selector that begins with the text, once there is one."""
    b.until(lambda: b.again() or b.js("""const link = [...document.querySelectorAll(arguments[0])]
        .find(a => a.textContent.startsWith(arguments[1])); link?.click(); return !!link""", css, text), f'a link to {text}', 60)


def open_red_queue(b: Browser, name: str) -> None:
    follow(b, '#pages a', 'Queues')
    follow(b, 'table[aria-label=Queues] tr:has([data-tone=bad]) a', name)
    b.until(lambda: b.text('.verdicts [data-tone=bad]'), 'the verdict')


def search(b: Browser, text: str) -> None:
    b.until(lambda: b.type('[name=text]', text + Keys.ENTER), 'the search box')


def see_errors(b: Browser, check: Check) -> None:
    open_red_queue(b, 'shop/mail')
    check('a red queue shows its error, once for all addresses',
          b.shows('100 jobs waiting to retry', '.errors') and b.text('.errors').count('no mailbox') == 1, b.text('.errors'))
    check('it charts its attempts', b.shows('Finished', '.chart') and 'Failed' in b.text('.chart'))
    check('and has its URL and ARN', b.shows('/v1.0/shop/mail', '.facts') and 'arn:aws:sqs:' in b.text('.facts'), b.text('.facts'))
    check_appearance(b, check, 'failing-queue')
    follow(b, '.errors a', 'no mailbox')
    check('the error leads to its jobs', b.shows('Found 100 in', '.scan'))
    ids = b.js('return [...document.querySelectorAll("tbody button.link")].map(e => [e.textContent, e.scrollWidth <= e.clientWidth])')
    check('their ids differ, and fit their column', len(dict(ids)) == len(ids) > 1 and all(fits for _, fits in ids), ids)


def correct_webhook(b: Browser, check: Check, receiver: Receiver) -> None:
    open_red_queue(b, 'shop/orders')
    check('a red topic shows the error of its webhook', b.shows('HTTP 404', 'table.subscriptions'))
    b.click('Edit', 'table.subscriptions')
    fill_in(b, url='no url', headers='X-Shop: berlin')
    b.click('Save subscription', 'dialog')
    check('a refused URL is explained beside its field', b.until(lambda: b.text('[name=url] ~ .wrong'), 'the refusal'))
    check_appearance(b, check, 'edit-subscription')
    submit(b, 'Save subscription', url=receiver.url('/new'))
    check('the corrected webhook gets its backlog, with the header', receiver.wait(1, '/new')[0].headers.get('x-shop') == 'berlin')


def redrive_order(b: Browser, check: Check, owner: Client, receiver: Receiver) -> None:
    follow(b, '#pages a', 'Dead letters')
    check('dead letters say when they expire, and what was examined',
          b.shows('The oldest expires in', seconds=60) and b.shows(f'of {DEAD_LETTERS + 1:,} messages'))
    check_appearance(b, check, 'dead-letters')
    follow(b, 'tbody a', 'shop/failed')
    search(b, 'invoice')
    b.shows('Found 100 in', '.scan', 60)
    b.click('Continue search')
    check('a search can be continued', b.shows('Found 200 in', '.scan', 60))
    search(b, CUSTOMER)
    check('one customer is found', b.shows(f'Found 1 in all {DEAD_LETTERS + 1:,} messages', '.scan', 120))
    b.find('tbody button.link').click()
    check('the body is shown as it was sent', b.shows(CUSTOMER, '.body') and '1.50' in b.text('.body'), b.text('.body'))
    check_appearance(b, check, 'search')
    b.click('Redrive matching')
    b.shows('1 message selected', 'dialog', 120)
    submit(b, 'Move 1 message')
    check('only that order is redriven, and arrives',
          receiver.wait(2, '/new')[1].body == ORDER.encode() and visible(owner, 'failed') == DEAD_LETTERS)


def clean_up(b: Browser, check: Check, owner: Client, invoice: str) -> None:
    b.open('#queue/shop/invoices/messages')
    b.type('[name=id]', invoice + Keys.ENTER)
    check('a lookup follows a job to its dead-letter queue', b.shows('failed', 'h1', 60) and b.shows('from invoices', '.detail', 60))
    b.tick()
    b.click('Delete selected')
    submit(b, 'Delete 1 message')
    check('a chosen message is deleted', visible(owner, 'failed') == DEAD_LETTERS - 1)


def start_redrive(b: Browser, count: int, rate: int) -> None:
    b.open('#queues')
    b.open('#dead')
    b.tick('no mailbox')
    b.click('Redrive', '.bar')
    b.shows(f'{count:,} messages selected', 'dialog', 120)
    fill_in(b, max_per_second=str(rate))
    b.click('Move', 'dialog')


def redrive_group(b: Browser, check: Check, owner: Client) -> None:
    start_redrive(b, DEAD_LETTERS - 1, 1)
    b.shows('Keep this page open', 'dialog')
    b.click('Cancel', 'dialog')
    b.shows('then cancelled', '#said')
    states = [task['state'] for task in owner.call('GET', f'{SHOP}/failed/~tasks').json()]
    check('closing the dialog cancels a redrive', states == ['cancelled', 'done'], states)
    left = visible(owner, 'failed')
    start_redrive(b, left, 100_000)
    b.shows(f'Moved {left:,} messages', '#said', 300)
    wait(lambda: visible(owner, 'invoices') == DEAD_LETTERS - 1, 'the invoices to be back', 60)
    check('a group is redriven whole, although the page examined only a part', visible(owner, 'failed') == 0)


def redrive_only_preview(b: Browser, check: Check, owner: Client) -> None:
    owner.call('PUT', f'{SHOP}/bills/~settings', {'dead_letter': {'queue': 'failed', 'max_claims': 5}})
    fail_jobs(owner, 'bills', 100, 'reject')
    wait(lambda: visible(owner, 'failed') == 100, 'the dead letters')
    b.until(lambda: b.again() or 'bills' in b.text('tbody'), 'their group', 60)
    b.tick('no mailbox *@*')
    b.click('Redrive', '.bar')
    b.shows('100 messages selected', 'dialog')
    fail_jobs(owner, 'bills', 100, 'reject')
    wait(lambda: visible(owner, 'failed') == 200, 'more dead letters')
    submit(b, 'Move 100 messages', max_per_second='10000')
    check('dead letters that arrive after the preview stay', b.shows('Moved 100 messages', '#said') and visible(owner, 'failed') == 100)


def decode_body(b: Browser, check: Check, owner: Client) -> None:
    envelope = json.dumps({'body': base64.b64encode(rb'["<b>2027\/17"]').decode()})
    send(owner, 'celery', [base64.b64encode(envelope.encode()).decode()])
    b.open('#queue/shop/celery/messages')
    search(b, '2027/17')
    b.shows('Found 1 in', '.scan')
    b.find('tbody button.link').click()
    b.click('Decoded')
    check('an encoded body is found, and can be read', b.shows('<b>2027/17', '.body'))


def mark_unattended(b: Browser, check: Check) -> None:
    """A queue needs a minute to count as having no workers."""
    b.open('#queue/shop/archive')
    b.shows('No worker is expected', '.verdicts', 90)
    b.click('No worker is expected')
    check('a queue that is marked as having no worker is no problem', b.shows('marked', '.verdicts [data-tone=ok]'))


def repair(b: Browser, check: Check) -> None:
    with Receiver() as receiver, signed_in_owner(b, *LIMITS) as owner:
        send(owner, 'archive', ['kept'])
        invoice = cause_failures(owner, receiver)
        see_errors(b, check)
        correct_webhook(b, check, receiver)
        redrive_order(b, check, owner, receiver)
        clean_up(b, check, owner, invoice)
        redrive_group(b, check, owner)
        redrive_only_preview(b, check, owner)
        decode_body(b, check, owner)
        if IS_FULL:
            mark_unattended(b, check)
        errors = [line for line in b.complaints() if 'Failed to load resource' not in line]
        check('no script failed', not errors, errors)
