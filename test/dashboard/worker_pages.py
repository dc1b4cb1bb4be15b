"""The table of workers with unusual names, and the columns of lists. test/frameworks/on_call.py has real workers."""
from owner_pages import check_appearance

QUEUE = '/v1.0/reports/renders'
MARKUP = '<img src=x>'


def workers(b, check, client):
    def claim(count, name=None):
        return client.call('POST', f'{QUEUE}?limit={count}&hide=600&detail=full', None, {'Burrow-Worker': name} if name else {}).json()

    task = {'body': {'customer_id': 1234567}, 'meta': {'task': 'shop.sync'}}
    client.call('POST', f'{QUEUE}/~messages', {'messages': [task] * 9})
    b.size(1366, 768)
    b.open('#queue/reports/renders/messages')
    b.shows('customer_id=1234567', 'tbody')
    b.js('arguments[0].click()', b.find('tbody button.link'))
    b.shows('Delivery status', '.detail')
    cut = 'return [...document.querySelectorAll("td > *")].filter(e => e.scrollWidth > e.clientWidth).map(e => e.textContent)'
    check('a list beside a panel cuts nothing that has room', b.until(lambda: not b.js(cut), 'whole texts'))
    b.until(lambda: b.again() or b.js('return document.querySelector("th.box").offsetWidth') < 40, 'narrow checkboxes', 10)
    check('and has no empty column', 'Progress or error' not in b.text('thead'), b.text('thead'))

    claim(4, MARKUP)
    claim(1, 'web1:7:aaaa')
    claim(1, 'web10:7:aaaa')
    claim(1, 'celery@web2:7:aaaa')
    claim(1)
    b.open('#queue/reports/renders')
    check('names are text', b.shows(MARKUP, '.workers') and not b.js('return document.querySelector("main img")'))
    text = b.text('.workers')
    check('a worker without a name has its address, and no action', '127.0.0.1' in text and text.count('Release…') == 4, text)
    check("Celery's early acknowledgement and the missing times are explained", 'task_acks_late' in text and b.shows('keep_finished=1h', '.kinds'), text)
    b.click('Show 2 more rows', '.workers')
    check('all jobs can be shown', b.text('.workers').count('shop.sync') == 8, b.text('.workers'))
    check_appearance(b, check, 'workers')

    b.open('#queue/reports/renders/messages?worker=web1:*')
    check("a host's jobs can be released, but not deleted or moved", b.shows('Found 1 ') and b.text('.bulk') == 'Release matching…', b.text('.bulk'))
    b.click('Release matching')
    b.button('Release 1 message', 'dialog')
    held, = (m for m in b.json('admin/v1/messages?account=reports&queue=renders')['messages'] if m.get('worker') == 'web1:7:aaaa')
    client.call('POST', f'{QUEUE}/{held["id"]}?hide=0')
    claim(2, 'web3:7:aaaa')
    b.click('Release 1 message', 'dialog')
    check('a job that another worker has claimed since the preview stays',
          b.shows('Released 0 messages; 1 skipped', '#said') and client.call('GET', f'{QUEUE}/~stats').json()['claimed'] == 9)
    b.open('#queues')
    client.call('DELETE', f'{QUEUE}/~settings?purge=true')


def limited_views(b, check, client, stand_in):
    """The node's responses, changed to those of an incomplete scan."""
    def change(route, **members):
        stand_in.rules[f'/admin/v1/{route}?'] = 200, {**b.json(f'admin/v1/{route}?account=reports&queue=renders'), **members}

    client.call('POST', f'{QUEUE}/~messages', {'messages': [{'body': 'x', 'meta': {'task': 'bill', 'task-id': name}, 'hide': hide}
                                                            for name, hide in (('task-1', 0), ('task-2', 600))]})
    client.call('POST', f'{QUEUE}?limit=1&hide=600', None, {'Burrow-Worker': 'web1:7:aaaa'})
    url, b.url = b.url, stand_in.url
    b.open('#queue/reports/renders/messages?state=delayed&open=task-2')
    check("Celery's delayed task can run now", b.shows('Run now', '.detail') and b.shows('Run matching now') and 'Make visible' not in b.text('.detail'))
    change('takers', claimed=16, workers_complete=False)
    b.open('#queue/reports/renders')
    check('an incomplete table says so, and links to the list', b.shows('1 of 16 claimed jobs', '.workers') and b.find('.workers a[href$="state=claimed"]').is_displayed())
    check('its counts are lower bounds', b.shows('At least ', '.workers') and b.shows('at least 1', '.workers'), b.text('.workers'))
    client.call('POST', f'{QUEUE}/~messages', {'messages': [{'body': 'x', 'meta': {'task': 'bill', 'task-id': 'task-3'}}]})
    failed, = client.call('POST', f'{QUEUE}?limit=1&hide=600&detail=full').json()
    client.call('POST', f'{QUEUE}/~settle', {'messages': [{'id': failed['id'], 'receipt': failed['receipt'], 'outcome': 'retry',
                                                           'after': 600, 'error': 'requeued by Celery'}]})
    stand_in.rules.clear()
    b.open('#queue/reports/renders/messages?state=delayed&open=task-3')
    check('a task in back-off can be made visible', b.shows('Make visible', '.detail'))
    change('messages', messages=[], next='more')
    b.open('#queue/reports/renders')
    b.shows('Retry now')
    b.click('Retry now')
    check("retries beyond the first page may be Celery's", b.shows('Run the retries of', 'dialog'))
    stand_in.rules.clear()
    b.click('Cancel', 'dialog')
    b.open('#queues')
    b.url = url
    client.call('DELETE', f'{QUEUE}/~settings?purge=true')
