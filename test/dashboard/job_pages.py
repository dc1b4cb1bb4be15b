"""A job's progress in the list of messages, its ending in the lookup, and the settings for both."""
import json

from selenium.webdriver.common.keys import Keys

from owner_pages import check_appearance

QUEUE = '/v1.0/reports/exports'
MARKUP = '<img src=x>'


def job_results(b, check, client):
    def claim(name):
        client.call('PUT', f'{QUEUE}/{name}', b'x')
        return {'id': name, 'receipt': client.call('POST', f'{QUEUE}?limit=1&hide=600&detail=full').json()[0]['receipt']}

    def look_up(name, text):
        b.type('[name=id]', name + Keys.ENTER)
        return b.shows(text, '.detail') and not b.js('return document.querySelector("main img")')

    client.call('PUT', f'{QUEUE}/~settings', {'dead_letter': {'queue': 'failed', 'max_claims': 5}})
    b.open('#queue/reports/exports/settings')
    b.find('[name=keep_finished]')
    b.js('document.querySelectorAll("main details").forEach(section => section.open = true)')
    b.type('[name=keep_finished]', '2h')
    b.type('[name=keep_finished_bytes]', '1 MiB' + Keys.ENTER)
    b.click('Save', 'dialog')
    wanted = {'keep_finished': 7200, 'keep_finished_bytes': 2**20}
    check('the form turns endings on', b.until(lambda: wanted.items() <= client.call('GET', f'{QUEUE}/~settings').json().items(), 'the settings'))

    job = claim('first')
    client.call('POST', f'{QUEUE}/~extend', {'hide': 600, 'messages': [{**job, 'progress': MARKUP}]})
    b.open('#queue/reports/exports/messages')
    check('the list and the lookup show progress as text', b.shows(MARKUP, 'tbody') and look_up('first', MARKUP))
    b.picture('job-progress')
    client.call('POST', f'{QUEUE}/~settle', {'messages': [{**job, 'outcome': 'done', 'result': [MARKUP, 10**30 + 1]}]})
    check('the lookup shows a result as it was written', look_up('first', f'["{MARKUP}",{10**30 + 1}]'))
    check_appearance(b, check, 'job-ending')

    client.call('POST', f'{QUEUE}/~settle', {'messages': [{**claim('second'), 'outcome': 'reject'}]})
    b.until(lambda: client.call('GET', '/v1.0/reports/failed/second').status == 200, 'the dead letter')
    claim('second')
    look_up('second', 'has claimed')
    b.click('Delete', '.detail')
    b.click('Delete message', 'dialog')
    b.shows('Deleted', '#said')
    check('a deleted job is neither done, nor the dead letter that had its id', look_up('second', 'Ended as deleted'))
    b.open('#queue/reports/exports/finished?state=deleted')
    check('an operator lists finished jobs', b.shows('second', 'tbody') and 'first' not in b.text('tbody'))
    b.open('#queue/reports/exports')
    check('the queue says what it keeps', b.shows('2 endings kept', '.facts') and 'reach back to' in b.text('.facts'))
    errors = [line for line in b.complaints() if 'Failed to load resource' not in line]
    check('no script failed', not errors, errors)
    b.open('#queues')
    for name in 'exports', 'failed':
        client.call('DELETE', f'/v1.0/reports/{name}/~settings?purge=true')


def job_kinds(b, check, client):
    """test/frameworks/incidents.py has the longer ways, with real workers."""
    path = '/v1.0/reports/kinds'
    client.call('PUT', f'{path}/~settings', {'retry_delay': 3000})
    client.call('POST', f'{path}/~messages', {'messages': [{'body': 'x', 'meta': meta} for meta in ({'kind': MARKUP}, {'kind': 'mail'}, {})]})
    jobs = client.call('POST', f'{path}?limit=3&hide=600&detail=full').json()
    client.call('POST', f'{path}/~settle', {'messages': [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'retry'} for job in jobs]})
    b.open('#queue/reports/kinds')
    check('kinds are text', b.shows(MARKUP, '.kinds') and not b.js('return document.querySelector("main img")'))
    check('the columns are named after their states', all(name in b.text('.kinds').lower() for name in ('deferred', 'claimed')))
    check('jobs without a kind have no link', 'no kind' in b.text('.kinds') and b.js('return document.querySelectorAll(".kinds a[href]").length') == 4)
    b.js('arguments[0].click()', b.find('.kinds a[href*="kind=mail&state=retrying"]'))
    b.shows('Found 1')
    b.click('Retry matching')
    b.click('Retry 1 message', 'dialog')
    b.shows('Retried 1', '#said')
    check('only that kind is retried', [job['meta'] for job in client.call('GET', f'{path}?detail=full').json()] == [{'kind': 'mail'}])
    client.call('POST', f'{path}/{jobs[0]["id"]}?hide=900')
    b.open('#queue/reports/kinds/messages?state=deferred')
    check('a list of postponed jobs offers no retry', b.shows('<img', 'tbody') and 'Retry matching' not in b.text('main'))
    b.open('#queue/reports/kinds/messages?kind=mail')
    b.shows('Found 1')
    b.type('[name=value]', 'n=1')
    b.click('Delete matching')
    check('a criterion that was only typed stops a deletion', b.shows('Apply or clear', '#said'))
    b.open('#queue/reports/kinds/messages?state=visible&knd=mail')
    b.click('Delete matching')
    check('and so does an unknown one in the address', b.shows('criterion knd', '#said'))
    client.call('POST', f'{path}/~messages', {'messages': [{'body': 'x', 'meta': {'task': 'bill', 'task-id': 'task-1'}}]})
    b.open('#queue/reports/kinds/messages')
    b.type('[name=id]', 'task-1' + Keys.ENTER)
    check("a task that is looked up by Celery's id is in the list", b.shows('Found 1') and b.shows('bill', 'tbody'))
    b.open('#queues')
    client.call('DELETE', f'{path}/~settings?purge=true')
    celery_through_sqs(b, check, client)


def celery_through_sqs(b, check, client):
    path = '/v1.0/reports/tasks'
    client.call('PUT', f'{path}/~settings', {'dead_letter': {'queue': 'lost', 'max_claims': 5}})
    call = json.dumps([[], {'price': {'__type__': 'decimal', '__value__': '1.50'}}, {}])
    envelope = {'body': call, 'headers': {'task': 'shop.bill'}, 'properties': {'delivery_info': {}}}
    client.call('POST', f'{path}/~messages', {'messages': [{'id': name, 'body': envelope} for name in 'ab']})
    b.open('#queue/reports/tasks')
    check('a queue without kinds says how to select tasks', b.shows('headers.task=NAME', '.kinds'))
    b.open('#queue/reports/tasks/messages?where=headers.task%3Dshop.bill')
    check('the list has their names and plain arguments', b.shows('Found 2') and b.shows('shop.bill', 'tbody') and b.shows('price="1.50"', 'tbody'))
    b.open('#queue/reports/tasks/messages?where=price%3D1.50')
    check('an empty search has a hint', b.shows('Did you mean kwargs.price=1.50?'))
    client.call('POST', '/v1.0/reports/celery.results/~messages', {'messages': [{'id': 'ended', 'body': 'x', 'meta': {'state': 'SUCCESS'}}]})
    b.type('[name=id]', 'ended' + Keys.ENTER)
    check("Look up has the state of a task's result", b.shows('the state SUCCESS', '.detail'))
    claimed = client.call('POST', f'{path}?limit=2&hide=600&detail=full').json()
    client.call('POST', f'{path}/~settle', {'messages': [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'reject'} for job in claimed]})
    b.until(lambda: client.call('GET', '/v1.0/reports/lost/b').status == 200, 'the dead letters')
    b.open('#queue/reports/lost/messages?open=b')
    check('a dead letter says why it died', b.shows('because a worker reported', '.detail .why') and 'ahead' not in b.text('.detail .why'))
    b.click('Redrive', '.detail')
    b.click('Move 1 message', 'dialog')
    check('and can be redriven', b.shows('Moved 1', '#said') and client.call('GET', f'{path}/b').status == 200)
    b.open('#queues')
    for name in 'tasks', 'lost', 'celery.results':
        client.call('DELETE', f'/v1.0/reports/{name}/~settings?purge=true')
