#!/usr/bin/env -S test/python --debian
"""The dashboard in a real browser, against real nodes: every page and state, the ways that people take through it, and
what must not happen. Prints `N passed, N failed`.

usage: browser_test.py [--timing] [--full] [NAME...]     parts by name; BURROW_PICTURES=DIR keeps pictures of the pages
The parts owner_day, large_flow and readme run only if they are named.
--full gives the part repair 20 000 dead letters, and checks the appearance of the pages of incident.
--timing also checks response times. Selenium is Debian's, and so is known to Debian's Python.
"""
import contextlib
import json
import re
import sys
import time

from support.browser import Browser
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node, operator_token
from support.stand_in import StandIn
from support.webhook_receiver import ALLOW_RECEIVER
from cluster_pages import cluster
from incident_pages import incident
from job_pages import job_kinds, job_results
from large_pages import TIMING, first_look, foreign, keyboard, large, many_messages, many_tabs
from owner_pages import FEW_SHARDS, fill_in, large_flow, owner_day, submit
from partition_pages import partitions
from repair_pages import repair
from schedule_pages import schedules
from subscription_pages import subscriptions
from typed_input import typed_input
from worker_pages import limited_views, workers
from working_day import readme

MERGE = {'Content-Type': 'application/merge-patch+json'}
SCRIPT = '<img src=x onerror=document.title=1>'
PAGES = {'overview': '', 'queues': '#queues', 'queue': '#queue/shop/orders', 'messages': '#queue/shop/orders/messages',
         'queue-settings': '#queue/shop/orders/settings', 'dead': '#dead', 'accounts': '#accounts',
         'account': '#account/shop', 'cluster': '#cluster', 'node': '#node/n1', 'events': '#events', 'settings': '#settings',
         'flow': '#flow/shop'}
checks = Checks()
check = checks.check


def batch(client, queue, messages):
    for at in range(0, len(messages), 100):
        answer = client.call('POST', f'/v1.0/{queue}/~messages', {'messages': messages[at:at + 100]})
        assert answer.status == 200 and answer.json()['failed'] == 0, answer.body[:300]


def fill(client):
    """Two accounts, a queue that nobody takes from, one with dead letters, and names that are script."""
    anna = {'name': 'Anna', 'tags': ['a', 'b']}
    batch(client, 'shop/orders', [{'id': f'inv-{i}', 'body': {'total': i, 'customer': anna}} for i in range(260)])
    client.call('POST', '/v1.0/shop/orders?limit=3&hide=900')
    batch(client, 'shop/orders', [{'id': 'later', 'body': 'remind me', 'hide': 3600}])
    rule = {'dead_letter': {'queue': 'mail-dead', 'max_claims': 1, 'expired': False}}
    client.call('PATCH', '/v1.0/shop/mail/~settings', json.dumps(rule), MERGE)
    batch(client, 'shop/mail', [{'id': f'm{i}', 'body': f'letter {i}'} for i in range(300)])
    for message in client.call('POST', '/v1.0/shop/mail?limit=300&hide=600&detail=full').json():
        client.call('POST', f'/v1.0/shop/mail/{message["id"]}?hide=0')
    client.call('PUT', '/v1.0/bank/audit/1?ttl=0', SCRIPT, {'Content-Type': 'text/html', 'Burrow-Meta-note': SCRIPT})
    client.call('PUT', '/v1.0/bank/%3Cimg%20src=x%20onerror=document.title=1%3E/1?ttl=0', b'x')


def first_steps(b):
    """A node on which nothing has happened yet."""
    b.open()
    check('a fresh node says how to begin', b.shows("burrow queue put demo/jobs 'first message'"))
    for name, place in (('queues', '#queues'), ('dead', '#dead'), ('accounts', '#accounts')):
        b.open(place)
        check(f'no {name}: the page says so, and what would change it', 'burrow queue' in b.text('.empty:not([hidden])'),
              b.text('main'))
        b.picture(f'empty-{name}')
    check('the console is silent', not (said := b.complaints()), repr(said))


def every_page(b):
    b.open('#queues')
    b.shows('shop/orders')
    for name, place in PAGES.items():
        b.open(place)
        if name == 'overview':
            b.shows('/s', '.tiles')
        nameless = b.nameless()
        check(f'{name}: all that can be used has a name', not nameless, repr(nameless))
        for scheme in ('dark', 'light'):
            b.scheme(scheme)
            least = b.contrast()
            check(f'{name}: contrast in {scheme}', least[0] >= 4.5, repr(least))
            b.picture(f'{name}-{scheme}')
        for width, height in ((360, 740), (2560, 1300)):
            b.size(width, height)
            check(f'{name}: nothing sticks out at {width}', not b.sticks_out(width))
            b.picture(f'{name}-{width}')
        b.size(1280)
    check('the console is silent under the policy', not (said := b.complaints()), repr(said))
    check('no name or body was taken for markup',
          b.js('return document.title !== "1" && !document.querySelector("main img")'))


def queues(b, client):
    b.open('#queues')
    check('queues of all accounts are listed',
          all(q in b.text('table') for q in ('shop/orders', 'shop/mail-dead', 'bank/audit')), b.text('table'))
    b.type('input[type=search]', 'orders')
    b.until(lambda: b.js('return document.querySelectorAll("tbody tr:not([hidden]):not(.gap)").length') == 1, 'a row')
    check('what one looks for is in the address', 'text=orders' in b.driver.current_url, b.driver.current_url)
    b.js('const i = document.querySelector("input[type=search]"); i.focus(); i.setSelectionRange(2, 4)')
    before = b.text('.title .soft')
    b.until(lambda: b.again() or b.text('.title .soft') != before, 'an update')
    check('an update leaves focus, text and selection', b.js('''
        const i = document.querySelector("input[type=search]");
        return document.activeElement === i && i.value === "orders" && i.selectionStart === 2 && i.selectionEnd === 4'''))
    b.driver.refresh()
    b.settle()
    check('a reload keeps the filter', b.js('return document.querySelector("input[type=search]").value') == 'orders')
    b.js('document.querySelector("tbody a").click()')
    b.shows('Waiting workers')
    b.driver.back()
    check('and so does "back"', b.until(
        lambda: b.js('return document.querySelector("main input[type=search]")?.value') == 'orders', 'the filter'))
    b.tick()
    b.click('Pause takes', '.bar')
    b.until(lambda: b.again() or 'takes paused' in b.text('table'), 'it to be paused')
    check('a queue is paused from the list', client.call('GET', '/v1.0/shop/orders/~settings').json()['paused']['take'])
    own = {name: one['value'] for name, one in client.call('GET', '/v1.0/shop/orders/~settings?detail=full').json().items()
           if one['from'] == 'queue' and name not in ('paused', 'dialect_data')}
    check('and a declaration does not resume it', client.call('PUT', '/v1.0/shop/orders/~settings', own).json()['paused']['take'])
    b.tick()
    b.click('Resume', '.bar')
    b.until(lambda: not client.call('GET', '/v1.0/shop/orders/~settings').json()['paused']['take'], 'it to be resumed')


def messages(b, client):
    b.open('#queue/bank/audit')
    client.call('PATCH', '/v1.0/bank/audit/~settings', {'labels': {'workers': 'none'}})
    verdict = b.json('admin/v1/queue?account=bank&queue=audit')['health']
    check('the page shows the verdict of the node', verdict['state'] == 'unattended' and b.shows(verdict['cause'], '.verdicts'), verdict)
    b.click('Expect workers')
    check('and can remove the mark for no worker',
          b.until(lambda: not client.call('GET', '/v1.0/bank/audit/~settings').json()['labels'], 'the mark to be removed'))
    b.open('#queue/shop/mail-dead')
    check('a dead-letter queue leads to its groups', b.shows('Show dead letters', '.verdicts [data-state=dead_letters]'))
    b.open('#queue/shop/orders/messages')
    claims = client.call('GET', '/v1.0/shop/orders/inv-9?detail=full').json()['claims']
    b.click('inv-9', 'table')
    check('a message is shown with its parts', b.shows('"Anna"', '.detail'), b.text('.detail'))
    check('and with what keeps it back', b.shows('6 messages are ahead of this one', '.detail'))
    b.picture('message')
    now = client.call('GET', '/v1.0/shop/orders/inv-9?detail=full').json()['claims']
    check('looking claims nothing', now == claims)
    b.js('document.querySelector(".detail [aria-label=Close]").click()')
    b.click('Next', '.pages')
    check('pages follow each other', b.shows('inv-110', 'table') and 'inv-20' not in b.text('table'))
    b.click('Previous', '.pages')
    b.shows('inv-20', 'table')
    b.click('Newest first', '.filters')
    client.call('PUT', '/v1.0/shop/orders/just-now', b'x')
    check('what comes is seen at once, newest first', b.until(
        lambda: b.text('tbody').lstrip().startswith('just-now'), 'the newest'))
    client.call('DELETE', '/v1.0/shop/orders/just-now')
    b.click('Oldest first', '.filters')
    b.click('delayed', '.filters')
    check('states are told apart',
          b.until(lambda: 'later' in b.text('table') and 'inv-1' not in b.text('table'), 'the delayed one'))
    b.open('#queue/bank/audit/messages?open=1')
    check('a body that is script is text', b.shows(SCRIPT, '.detail') and b.js('return document.title') != '1')
    b.click('Delete…', '.detail')
    b.click('Delete message', 'dialog')
    b.until(lambda: client.call('GET', '/v1.0/bank/audit/1').status == 404, 'it to be removed')
    check('one message is removed, after a question', True)


def put_and_purge(b, client):
    b.open('#queue/demo/jobs')
    b.click('Send a message')
    b.click('Send message', 'dialog')
    b.until(lambda: client.call('GET', '/v1.0/demo/jobs?on_empty=200').json(), 'the message')
    check('a test message is put as it was written',
          client.call('GET', '/v1.0/demo/jobs').json()[0]['body'] == '{"hello": "world"}')
    b.click('Purge')
    b.shows('Delete all messages from demo/jobs (1 message)', 'dialog')
    b.picture('purge')
    locked = b.js('return document.querySelector("dialog .danger").disabled')
    b.find('dialog label:last-of-type input').send_keys('demo/jobs')
    check('a purge wants the name', locked and not b.js('return document.querySelector("dialog .danger").disabled'))
    b.click('Delete 1 message', 'dialog')
    b.until(lambda: client.call('GET', '/v1.0/demo/jobs?match_hidden=true').status == 404, 'the queue to be empty')
    check('and removes what was there', True)


def settings(b, client):
    b.open('#queue/shop/orders/settings')
    b.type('input[name=max_messages]', '5000')
    client.call('PATCH', '/v1.0/shop/orders/~settings', json.dumps({'priorities': 3}), MERGE)
    b.click('Save 1 change')
    b.picture('difference')
    b.click('Save 1 change', 'dialog')
    check('who was slower with a change is told', b.shows('changed while you were editing', '.save'))
    b.click('Undo')
    b.until(lambda: b.js('return document.querySelector("input[name=priorities]").value') == '3', 'the other one\'s change')
    b.type('input[name=max_messages]', '5000')
    b.click('Save 1 change')
    b.click('Save 1 change', 'dialog')
    b.until(lambda: client.call('GET', '/v1.0/shop/orders/~settings').json()['max_messages'] == 5000, 'the change')
    check('and can look again and save', client.call('GET', '/v1.0/shop/orders/~settings').json()['priorities'] == 3)
    b.until(lambda: b.js('return !document.querySelector("dialog[open]")'), 'the end of the dialog')
    client.call('PUT', '/v1.0/shop/warned/~settings', {'default_ttl': 60})
    b.open('#queue/shop/warned/settings')
    b.until(lambda: b.js('return document.querySelector("input[name=default_ttl]")?.value') == '1 minute', 'the form')
    b.type('input[name=rate_burst]', '5')
    b.click('Save 1 change')
    b.click('Save 1 change', 'dialog')
    check('a warning of the node is shown', b.shows('Warning: rate_burst has no effect', '#warned'))
    client.call('DELETE', '/v1.0/shop/warned/~settings')


def settings_form(b, client):
    path = '/v1.0/shop/formed/~settings'
    client.call('PUT', path, {'priorities': 2, 'max_messages': 9, 'labels': {'old': 'x', 'note': 'two\nlines'}})
    b.open('#queue/shop/formed/settings')
    fill_in(b, groups='fifo')
    b.click('Save 1 change')
    submit(b, 'Save 1 change')
    check('a refusal of the node is beside its field', b.shows('Groups require', '[name=groups] ~ .wrong'))
    b.click('Undo')
    fill_in(b, max_messages='', labels='note=two lines\nteam=a=b', **{'dead_letter.queue': 'mail-daed'})
    check('a misspelt queue gets the nearest name', b.shows('mail-dead', '[name="dead_letter.queue"] ~ .warning'))
    b.picture('settings-warning')
    b.js('document.querySelector("[name=require_receipt]").click()')
    b.click('Save 4 changes')
    submit(b, 'Save 4 changes')
    b.shows('Saved settings of shop/formed', '#said')
    saved = client.call('GET', path).json()
    checks.equal('a default, a switch, a rule and labels are saved',
                 [saved[name] for name in ('max_messages', 'require_receipt', 'dead_letter', 'labels')],
                 [0, True, {'queue': 'mail-daed', 'max_claims': 5, 'expired': False}, {'note': 'two\nlines', 'team': 'a=b'}])
    client.call('DELETE', path)


def sqs_settings(b, client):
    path = '/v1.0/amazon/jobs/~settings'
    client.call('PUT', path, {'dead_letter': {'queue': 'failed', 'max_claims': 3}, 'labels': {'sqs.VisibilityTimeout': '60'},
                              'dialect_data': {'dead_letter': {'resets_ttl': False}}})
    expected = client.call('GET', path + '?detail=full').json()
    b.open('#queue/amazon/jobs/settings')
    b.until(lambda: b.js('return document.querySelector("[name=VisibilityTimeout]")?.value') == '1 minute', 'the timeout')
    fill_in(b, VisibilityTimeout='5 min', **{'dead_letter.max_claims': '7'})
    b.click('Save 2 changes')
    submit(b, 'Save 2 changes')
    b.shows('Saved settings of amazon/jobs', '#said')
    expected['dead_letter']['value']['max_claims'] = 7
    expected['labels']['value']['sqs.VisibilityTimeout'] = '300'
    checks.equal('the form changes only the edited fields of an SQS queue', client.call('GET', path + '?detail=full').json(), expected)
    for name in 'jobs', 'failed':
        client.call('DELETE', f'/v1.0/amazon/{name}/~settings')


def dead_letters(b, client):
    """One of two groups that lie in one queue."""
    client.call('PUT', '/v1.0/shop/mail-dead/by-hand?ttl=0', b'x')
    b.open('#dead')
    check('dead letters are in groups', b.shows('too many claims', 'table') and '300' in b.text('table'), b.text('table'))
    b.tick('too many claims')
    b.click('Redrive all from this source', '.bar')
    check('a redrive has a preview', b.shows('300 messages now. New arrivals are included', 'dialog'))
    b.picture('redrive')
    submit(b, 'Move all messages', max_per_second='20')
    b.shows('Moving', '.tasks')
    b.until(lambda: client.call('GET', '/v1.0/shop/mail/~stats').json()['visible'], 'the first message to be back')
    b.click('Stop', '.tasks')
    b.shows('Move cancelled', '.tasks')
    check('the notice of a finished move has its time', re.search(r'\d\d:\d\d.* ago', b.text('.tasks')), b.text('.tasks'))
    left = client.call('GET', '/v1.0/shop/mail-dead/~stats').json()['visible'] - 1
    check('a redrive is stopped', 0 < left < 300, left)
    b.until(lambda: f'{left}' in b.text('tbody'), 'what is left')
    b.tick('too many claims')
    b.click('Redrive', '.bar')
    submit(b, f'Move {left} messages', max_per_second='100000')
    b.until(lambda: client.call('GET', '/v1.0/shop/mail/~stats').json()['visible'] == 300, 'all to be back')
    check('and goes on until all are back where they came from', True)
    check('the other group stays', client.call('GET', '/v1.0/shop/mail-dead/by-hand').status == 200)


def job_errors(b, client):
    """Dead letters with one reason and two errors, of which one looks like markup."""
    queue, errors = '/v1.0/failing/jobs', {'a': '<b>bold</b> claim', 'b': 'no such customer', 'c': '<b>bold</b> claim'}
    client.call('PATCH', queue + '/~settings', {'dead_letter': {'queue': 'dead', 'max_claims': 5}})
    client.call('POST', queue + '/~messages', {'messages': [{'id': name, 'body': 'x'} for name in errors]})
    client.call('POST', queue + '/~settle', {'messages': [
        {'id': m['id'], 'receipt': m['receipt'], 'outcome': 'reject', 'error': errors[m['id']]}
        for m in client.call('POST', queue + '?hide=60&detail=full').json()]})
    b.open('#dead?account=failing')
    check('dead letters are grouped by their error', b.shows(errors['a'], 'table') and b.shows(errors['b'], 'table'))
    b.tick(errors['a'])
    b.click('Redrive', '.bar')
    submit(b, 'Move 2 messages')
    b.until(lambda: client.call('GET', queue + '/~stats').json()['visible'] == 2, 'the group to be back')
    check('and a redrive moves only that group', client.call('GET', '/v1.0/failing/dead?detail=id').json() == ['b'])
    b.tick(errors['b'])
    b.click('Delete', '.bar')
    submit(b, 'Delete 1 message')
    check('a group is deleted', client.call('GET', '/v1.0/failing/dead/b').status == 404)
    b.open('#queue/failing/jobs/messages?open=a')
    check('a message shows its error as text', b.shows(errors['a'], '.detail') and b.shows(errors['a'], 'table'))
    limited = '/v1.0/failing/limited'
    client.call('PATCH', limited + '/~settings', {'rate': 1, 'rate_period': 3600})
    batch(client, 'failing/limited', [{'body': 'x'}] * 2)
    client.call('DELETE', limited + '?limit=1')
    b.open('#queue/failing/limited')
    check('a queue explains that its rate is used up', b.shows('rate', '.verdicts [data-state=rate_limited]'))


def search(b, client):
    for i in range(20):
        client.call('PUT', f'/v1.0/wide/queue-{i:04}/1?ttl=0', b'x')
    b.open('#queues?text=wide')
    b.shows('wide/queue-0007', 'table')
    b.find('body').send_keys('/')
    b.type('.palette input', 'queue-0007')
    b.shows('wide/queue-0007', '.palette')
    b.js('document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "ArrowDown", bubbles: true})); '
         'document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "Enter", bubbles: true}))')
    check('search leads there by the keyboard', b.shows('queue-0007', 'h1'))


def states(b, s):
    """What a page shows when its node is slow, refuses or is silent; all of it behind a prefix."""
    b.url, direct = s.url, b.url
    s.rules['/admin/v1/queues'] = 1.5
    b.driver.get(f'{s.url}/ui/#queues')
    check('a slow page says that it loads', b.shows('Loading'))
    b.settle()
    for status, text in ((503, 'Out of order'), (403, 'Access denied')):
        s.rules['/admin/v1/queues'] = status
        b.driver.refresh()
        check(f'{status} is told in words, with a way on', b.shows(text) and b.shows('Retry') and b.shows('r-1'))
        b.picture(f'state-{status}')
    s.rules.clear()
    b.click('Retry')
    check('"Retry" asks again', b.shows('shop/orders'))
    b.open('#queue/shop/orders')
    b.shows('Visible', '.tiles')
    visible = b.text('.tile b')
    s.rules[''] = 'cut'
    check('old values say how old they are', b.shows('old: n1 is not responding', '.live', 20))
    check('and stay', b.text('.tile b') == visible and visible > '0', visible)
    b.picture('state-silent')
    s.rules.clear()
    b.again()
    check('until the node answers again', b.shows('live', '.live', 40))
    b.complaints()  # of the requests that were refused
    b.url = direct


def headline(b, s, client):
    """The stand-in gives the findings about nodes. The verdict on the full queue is the node's."""
    client.call('PUT', '/v1.0/shop/tiny/~settings', {'max_messages': 1})
    client.call('PUT', '/v1.0/shop/tiny/1', b'x')
    b.url, direct = s.url, b.url
    for severity, kind, first in (('bad', 'disk', 'n1, disk'), ('warn', 'members', 'n1, members'),
                                  ('warn', 'backup', '/')):
        report = {'verdict': severity, 'findings': [
            {'severity': how, 'check': name, 'node': 'n1', 'object': 'x', 'evidence': 'something', 'advice': 'act'}
            for how, name in (('warn', 'config'), (severity, kind))]}
        s.rules['/admin/v1/doctor'] = lambda _, text=json.dumps(report): ('application/json', text)
        b.driver.get(f'{s.url}/ui/#')
        b.driver.refresh()
        b.until(lambda: re.search(r'Problem\s+\S+/', b.text('.found')), 'a queue with a problem')
        check(f'with a {kind} finding and a red queue, the worse comes first', b.shows(first, 'h1'), b.text('h1'))
    client.call('DELETE', '/v1.0/shop/tiny/~settings?purge=true')
    s.rules.clear()
    b.url = direct


def signed_in(b, data):
    token = operator_token(data)
    _, key, secret = token.split('_', 2)
    b.driver.get(f'{b.url}/ui/')
    b.shows('Sign in', 'dialog')
    b.picture('sign-in')
    b.type('dialog input[name=username]', key)
    b.type('dialog input[name=password]', 'wrong')
    b.click('Sign in', 'dialog')
    check('a wrong secret is told', b.shows('The key id or secret is incorrect', 'dialog'))
    b.type('dialog input[name=password]', secret)
    b.click('Sign in', 'dialog')
    b.settle()
    b.driver.refresh()
    b.settle()
    check('one stays signed in, by a cookie that no script reads', not b.js('return document.querySelector("dialog[open]")')
          and 'burrow' not in b.js('return document.cookie'))
    b.open('#accounts')
    b.click('New account')
    b.find('dialog label input').send_keys('shop')
    b.click('Create account', 'dialog')
    b.shows('shop', 'table')
    b.open('#account/shop')
    b.click('New key')
    b.click('Create key', 'dialog')
    b.shows('brw_', 'dialog')
    made = re.search(r'brw_\w+', b.text('dialog'))[0]
    b.click('I have saved the key', 'dialog')
    b.picture('keys')
    check('an account and a key are made', b.shows(made.split('_')[1], 'table.keys'))
    b.click('Rotate', 'table.keys')
    b.click('Rotate key', 'dialog')
    check('a key is rotated', b.shows('brw_', 'dialog') and made not in b.text('dialog'))
    b.click('I have saved the key', 'dialog')
    b.shows('expires in', 'table.keys')
    b.click('Change limits')
    b.type('dialog input[name=stored_bytes]', '50GiB')
    b.click('Change limits for shop', 'dialog')
    check('limits are changed', b.shows('of 50.0 GiB', '.limits'), b.text('.limits'))
    Client(int(b.url.rpartition(':')[2]), token=token).call('PUT', '/v1.0/shop/orders/m1', b'hush')
    b.open('#queue/shop/orders/messages?open=m1')
    check('an operator who is kept from bodies is told why', b.shows('hidden from operators', '.detail') and 'so are kinds' in b.text('.detail')
          and b.shows('(not shown)', 'table') and 'hush' not in b.text('body'), b.text('main'))
    b.click('Sign out')
    check('one signs out', b.shows('Sign in', 'dialog'))
    return made


def tenant(b, node, token):
    """Somebody of an account, on the listener for everybody."""
    _, key, secret = token.split('_', 2)
    operator = Client(node.admin, token=operator_token(node.data))
    operator.call('POST', '/admin/v1/tenants', {'action': 'create', 'tenant': 'bank'})
    for queue in ('shop/orders', 'bank/vault'):
        operator.call('PUT', f'/v1.0/{queue}/m1', b'x')
    b.url = f'http://127.0.0.1:{node.http}'
    b.driver.get(f'{b.url}/ui/')
    b.type('dialog input[name=username]', key)
    b.type('dialog input[name=password]', secret)
    b.click('Sign in', 'dialog')
    check('a tenant signs in on the public port and finds its queue', b.shows('shop/orders', 'table'))
    check('and nothing of others', 'bank' not in b.text('body') and b.json('admin/v1/queues')['counts']['all'] == 1)
    pages = b.js('return [...document.querySelectorAll("#pages a")].map(a => a.textContent)')
    check('pages are those of an account, and what the settings add', pages == ['Queues', 'Dead letters', 'Flow', 'Account', 'Runbooks'],
          pages)
    check('under the name that they give', b.text('.brand') == 'Acme' and b.js('return document.title') == 'Queues · Acme')
    for scheme in ('dark', 'light'):
        b.scheme(scheme)
        least = b.contrast()
        check(f'the accent of the settings can be read in {scheme}', least[0] >= 4.5, repr(least))
        b.picture(f'tenant-queues-{scheme}')
    b.open('#queue/shop/orders')
    b.shows('Purge 1 message')
    buttons = b.js('return [...document.querySelectorAll(".title button")].map(b => b.textContent)')
    check('a consumer is offered what a consumer may do', buttons == ['Purge 1 message…'], buttons)
    b.picture('tenant-queue')
    b.complaints()
    b.open('#account')
    check('an account sees its limits', b.shows('of 50.0 GiB', '.limits'), b.text('main'))
    b.picture('tenant-account')
    check('the console is silent', not (said := b.complaints()), repr(said))
    for queue in ('shop/missed', 'bank/missed'):
        operator.call('PUT', f'/v1.0/{queue}/m1?ttl=1', b'x')
    b.open('#queues')
    check('a tenant learns of its own discarded messages',
          b.shows('shop/missed: The queue has discarded 1 message (1 expired)') and 'bank' not in b.text('body'), b.text('main'))
    b.picture('tenant-discards')
    b.open('#queue/shop/missed')
    check('also on the page of the empty queue', b.shows('1 expired', '.facts'), b.text('main'))
    b.open('#queue/shop/orders/settings')
    check('who may not do something is told which role may', b.shows('requires a key with the role owner'), b.text('main'))
    b.open('#queue/bank/vault')
    check('the address of another account shows nothing', b.shows('Access denied') and not b.text('.tiles'), b.text('main'))


def main():
    wanted, begin = [word for word in sys.argv[1:] if word not in ('--timing', '--full')], time.monotonic()

    def part(name, *arguments):
        if not wanted or name.__name__ in wanted:
            at, out = time.monotonic(), name(*arguments)
            print(f'     {name.__name__}: {time.monotonic() - at:.1f} s')
            return out

    with Node(arguments=[*FEW_SHARDS, *ALLOW_RECEIVER]) as node:
        node.start()
        client = Client(node.http, close=True)  # a connection would time out during a long part
        with Browser(f'http://127.0.0.1:{node.admin}') as b, contextlib.ExitStack() as stack:
            part(first_steps, b)
            fill(client)
            part(every_page, b)
            for way in (queues, messages, put_and_purge, settings, settings_form, sqs_settings, dead_letters, job_errors, search):
                part(way, b, client)
            for way in (typed_input, subscriptions, schedules, job_results, job_kinds, workers, partitions):
                part(way, b, check, client)
            if 'large_flow' in wanted:
                part(large_flow, b, check, client)
            three = stack.enter_context(Cluster(3, ['--shards', '4']))
            if not wanted or 'cluster' in wanted:
                three.grow()  # it settles while the next parts wait
            s = StandIn(node.admin)
            part(states, b, s)
            part(headline, b, s, client)
            part(large, b, check, s)
            part(limited_views, b, check, client, s)
            part(foreign, b, check, client, s)
            if TIMING:
                part(first_look, b, check)
            part(keyboard, b, check, client)
            part(many_messages, b, check, client, batch)
            part(many_tabs, b, check)
            s.close()
            if not wanted or 'signed_in' in wanted:
                brand = ('--dashboard-name=Acme', '--dashboard-bodies=false', '--dashboard-accent=8a3b12',
                         '--dashboard-links=Runbooks=https://wiki.example.org/queues')
                with Node(arguments=['--auth', 'keys', '--http-dashboard', 'true', *FEW_SHARDS, *brand]) as guarded:
                    guarded.start()
                    b.url = f'http://127.0.0.1:{guarded.admin}'
                    made = part(signed_in, b, guarded.data)
                    check('without a cookie nobody gets anything', Client(guarded.admin).call('GET', '/admin/v1/queues').status == 401)
                    part(tenant, b, guarded, made)
            part(cluster, b, check, three)
            part(repair, b, check)
            part(incident, b, check)
            if 'owner_day' in wanted:
                part(owner_day, b, check)
            if 'readme' in wanted:
                part(readme, b)
    print(f'{time.monotonic() - begin:.0f} s')
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
