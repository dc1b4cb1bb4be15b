"""A partitioned queue: raising the number, its table of partitions, and its one row in the list."""
import json

QUEUE = '/v1.0/parted/spread'
TABLE = 'table[aria-label=Partitions]'


def partitions(b, check, client):
    client.call('PUT', f'{QUEUE}/first', 'x')
    b.open('#queue/parted/spread/settings')
    b.type('input[name=partitions]', '3')
    b.click('Save 1 change')
    check('the dialog says that partitions are permanent', b.shows('cannot be removed', 'dialog'))
    b.click('Save 1 change', 'dialog')
    b.until(lambda: client.call('GET', f'{QUEUE}/~stats').json().get('partitions') == 3, 'three partitions')
    for _ in range(5):
        client.call('POST', f'{QUEUE}/~messages', json.dumps({'messages': [{'body': 'x'}]}), {'Content-Type': 'application/json'})
    b.open('#queue/parted/spread')
    check('the page lists the partitions',
          b.shows('3 partitions') and b.js(f'return document.querySelectorAll("{TABLE} tbody tr:not(.gap)").length') == 3)
    check('and says that keys use only one of them', b.shows('use 1 of the 3 partitions'))
    b.picture('partitions')
    b.until(lambda: [q['visible'] for q in b.json('admin/v1/queues?account=parted')['queues']] == [6], 'one row with the sum')
    client.call('DELETE', f'{QUEUE}/~settings?purge=true')
