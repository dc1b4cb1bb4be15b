#!/usr/bin/env -S test/python --debian
"""The dashboard shows the current state, and says what it could not load or leaves out."""
import json
import os
import sys
import time

from selenium.webdriver.common.keys import Keys

from support.burrow_node import Checks
from owner_pages import submit
from slow_link import Site, run_on_site

TASK_ID = '4f2c9a1e-7b3d-4c58-9e06-2d1f8a5b7c34'


def celery_task(name: str, task_id: str, **arguments: str) -> dict[str, object]:
    envelope = {'body': json.dumps([[], arguments, {}]), 'headers': {'task': name, 'id': task_id}, 'properties': {'delivery_info': {}}}
    return {'body': envelope, 'meta': {'task': name, 'task-id': task_id}}


def open_message(checks: Checks, site: Site) -> None:
    b = site.browser
    site.send('panel', id='a', hide=3600)
    site.send('panel', id='b')
    b.open('#queue/shop/panel/messages?open=a')
    b.shows('is delayed', '.detail')
    b.find('.live').click()
    b.click('Make visible')
    b.until(lambda: 'is delayed' not in b.text('.detail') and 'delayed' not in b.text('table'), 'the panel and the list to follow')
    b.click('Delete', '.detail')
    submit(b, 'Delete message')
    checks.equal('a message that was made visible can be deleted, also while updates are paused', site.visible('panel'), 1)
    b.open('#queue/shop/panel/messages?text=job&open=b')
    b.shows('Found 1 in all')
    b.shows('Delivery status', '.detail')
    b.click('Purge')
    b.type('dialog [aria-label^=Type]', 'shop/panel')
    submit(b, 'Delete 1 message')
    checks.check('a purge updates the search', b.shows('Found 0 in all') and b.shows('Deleted 1 message', '#said'))
    checks.check('and the open message', b.until(lambda: 'Delivery status' not in b.text('.detail'), 'the panel to follow'))


def failed_update(checks: Checks, site: Site) -> None:
    b = site.browser
    site.call('PUT', 'partly/~schedules/hourly', {'every': 3600, 'message': {'body': 'job'}})
    b.open('#queue/shop/partly/schedules')
    site.link.rules['~schedules'] = 503
    b.again()
    checks.check('a part that fails is marked, although others load', b.shows('Not updated since') and 'hourly' in b.text('.old'))
    site.link.rules.clear()
    b.again()
    checks.check('until it loads again', b.until(lambda: 'Not updated' not in b.text('main'), 'the update'))


def deleted_queue(checks: Checks, site: Site) -> None:
    b = site.browser
    site.call('PUT', 'doomed/~settings', {})
    site.send('doomed', 3)
    b.open('#queue/shop/doomed')
    b.click('Delete queue')
    b.type('dialog [aria-label^=Type]', 'doomed')
    submit(b, 'Delete queue')
    b.shows('Queues', 'h1')
    b.driver.back()
    checks.check('a deleted queue is gone', b.shows('This queue does not exist') and 'Pause takes' not in b.text('main'), b.text('main'))


def drained_queues(checks: Checks, site: Site) -> None:
    b, names = site.browser, ['drained-1', 'drained-2']
    for name in names:
        site.send(name)
    b.open('#queues?text=drained')
    for name in names:
        b.tick(name)
    site.settle(names[0], 'done')
    b.click('Pause', '.bar')
    b.until(lambda: b.text('#said'), 'the result')
    checks.equal('a drained queue is paused too', [site.call('GET', f'{name}/~settings')['paused']['take'] for name in names], [True, True])
    site.send('polled')
    site.settle('polled', 'done')
    site.owner.call('POST', '/v1.0/shop/polled?hide=60')
    b.open('#queue/shop/polled')
    checks.check('a queue that a worker keeps empty exists', 'Pause takes' in b.text('main'), b.text('main'))


def purge_count(checks: Checks, site: Site) -> None:
    b = site.browser
    site.send('filling', 12)
    b.open('#queues?text=filling')
    b.tick('shop/filling')
    b.click('Purge', '.bar')
    b.type('dialog [aria-label^=Type]', 'shop/filling')
    site.send('filling', 13)
    submit(b, 'Delete 12 messages')
    checks.check('a purge reports what it has deleted', b.shows('Deleted 25 messages', '#said'))


def finished_tasks(checks: Checks, site: Site) -> None:
    b = site.browser
    site.call('PUT', 'tasks/~settings', {'keep_finished': 3600})
    site.send('tasks', meta={'task': 'celery.add', 'task-id': TASK_ID})
    site.send('tasks', id='call-1', meta={'task': 'django.add'})
    site.settle('tasks', 'done', running_ms=1500)
    site.send('celery.results', id=TASK_ID, body='forty-two', meta={'state': 'SUCCESS'})
    site.send('django.results', id='call-1', body='forty-three', meta={'state': 'SUCCESSFUL'})
    b.open('#queue/shop/tasks/finished')
    for name, result in (TASK_ID, 'forty-two'), ('call-1', 'forty-three'), ('…' + TASK_ID[-8:], 'forty-two'), \
            ('call-1', 'forty-three'), (TASK_ID[-8:], 'forty-two'):
        b.type('.finder input', name + Keys.ENTER)
        checks.check(f'{name} leads to its ending, time and result',
                     b.shows(result, '.detail') and all(text in b.text('.detail') for text in ('Ended as done', '1.5 s')), b.text('.detail'))
    b.click('call-1', 'table')
    checks.check('so does a row', b.shows('forty-three', '.detail'))


def followed_task(checks: Checks, site: Site) -> None:
    b, task = site.browser, celery_task('bill', TASK_ID, text='read-me')
    site.call('PUT', 'followed/~settings', {'keep_finished': 3600})
    site.owner.call('DELETE', f'/v1.0/shop/celery.results/{TASK_ID}')
    site.send('followed', **task)
    b.open(f'#queue/shop/followed/messages?open={TASK_ID}')
    b.shows('read-me', '.detail .body')
    site.link.rules[f'&id={TASK_ID}'] = 500
    site.link.rules['/why?'] = (503, {'detail': 'Asked by message id.'})
    b.again()
    checks.check('a task is followed by its message id', b.until(lambda: b.text('.detail .old'), 'the failure') and 'by message id' in b.text('.detail'))
    site.settle('followed', 'done')
    others = [celery_task('mail', f't{n}') for n in range(100)]
    for messages in others, others, [task], others, others:
        site.call('POST', 'followed/~messages', {'messages': messages})
    site.link.rules.clear()
    b.again()
    checks.check('an attempt does not end a task', b.shows('An attempt ended', '.detail') and 'Search all' in b.text('.detail'))
    checks.check('the body stays, without actions', 'read-me' in b.text('.detail .old') and 'Delete' not in b.text('.detail'))
    site.send('celery.results', id=TASK_ID, body='done', meta={'state': 'SUCCESS'})
    why = site.admin.call('GET', f'/admin/v1/why?account=shop&queue=followed&id={TASK_ID}').json()
    checks.check('a final result does end it', 'ending' in why and 'partial' not in why, why)


def masked_task(checks: Checks, site: Site) -> None:
    b, task = site.browser, celery_task('log_in', 'masked', password='hunter2')
    task['body']['headers'].update(argsrepr='()', kwargsrepr="{'password': '***'}")
    site.send('secret', id='masked', **task)
    b.open('#queue/shop/secret/messages')
    b.click('masked', 'table')
    b.shows('Show the body', '.detail')
    site.settle('secret', 'done')
    b.again()
    checks.check('the body of a masked task stays folded', b.shows('as last loaded', '.detail') and 'hunter2' not in b.text('.detail'))


def audit_export(checks: Checks, site: Site) -> None:
    b = site.browser
    now = time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(time.time() - 3600))
    with open(site.node.data + '/audit.log.1', 'w', encoding='utf-8') as log:
        log.writelines(json.dumps({'time': now, 'event': 'old', 'request_id': str(n)}, separators=(',', ':')) + '\n' for n in range(2211))
    b.driver.execute_cdp_cmd('Browser.setDownloadBehavior', {'behavior': 'allow', 'downloadPath': b.profile})
    b.open('#events')
    checks.check('the list says that it is a part', b.shows('The newest 200 entries'))
    b.click('Export audit log')
    path = b.profile + '/burrow-audit.json'
    b.until(lambda: os.path.exists(path) and os.path.getsize(path), 'the download')
    with open(path, encoding='utf-8') as export:
        numbers = [int(entry['request_id']) for entry in json.load(export)['entries'] if entry['event'] == 'old']
    checks.check('the export has every line once', numbers == list(range(2210, -1, -1)), len(numbers))


def deep_audit_page(checks: Checks, site: Site) -> None:
    line = {'time': '2021-01-01T00:00:00Z', 'event': 'queue-settings', 'who': 'ops', 'outcome': 'done', 'queue': 'shop/jobs'}
    with open(site.node.data + '/audit.log.1', 'w', encoding='utf-8') as log:
        log.write((json.dumps(line, separators=(',', ':')) + '\n') * 70000)

    def duration(query: str) -> float:
        start = time.monotonic()
        assert site.admin.call('GET', f'/admin/v1/audit?limit=1&{query}').status == 200
        return time.monotonic() - start

    deep, searched = (min(duration(query) for _ in range(3)) for query in ('after=2020-01-01T00:00:00Z,1:', 'about=nothing'))
    checks.check('a page skips newer lines as fast as a search does', deep < 2 * searched, (deep, searched))


def search(checks: Checks, site: Site) -> None:
    b = site.browser
    site.admin.call('POST', '/admin/v1/tenants', {'action': 'create', 'tenant': 'newcomer'})
    b.open('#accounts')
    b.click('Search')
    b.type('.palette input', 'newc')
    checks.check('the search finds an account without queues', b.shows('newcomer', '.palette'))


if __name__ == '__main__':
    sys.exit(run_on_site([open_message, failed_update, deleted_queue, drained_queues, purge_count, finished_tasks, followed_task,
                          masked_task, audit_export, deep_audit_page, search]))
