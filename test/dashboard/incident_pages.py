"""An owner on the client port repairs jobs and groups, and is told what an action erases or repeats."""
import sys

from support.waiting import wait
from owner_pages import check_appearance, fill_in, signed_in_owner, submit

SHOP = '/v1.0/shop'
IS_FULL = '--full' in sys.argv


def send(owner, queue, ids, **fields):
    for at in range(0, len(ids), 100):
        response = owner.call('POST', f'{SHOP}/{queue}/~messages', {'messages': [{'id': one, 'body': 'x', **fields} for one in ids[at:at + 100]]})
        assert response.status == 200 and not response.json()['failed'], response.body[:300]


def settle(owner, queue, outcome, limit=1, **fields):
    """Claims the next jobs, and reports this outcome."""
    jobs = owner.call('POST', f'{SHOP}/{queue}?limit={limit}&hide=600&wait=30&detail=full').json()
    response = owner.call('POST', f'{SHOP}/{queue}/~settle', {'messages': [
        {'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome, **fields} for job in jobs]})
    assert response.status == 200 and not response.json()['failed'], response.body[:300]


def stats(owner, queue):
    return owner.call('GET', f'{SHOP}/{queue}/~stats').json()


def ids_in(owner, queue):
    return [message['id'] for message in owner.call('GET', f'{SHOP}/{queue}?match_hidden=true&on_empty=200').json()]


def listed_ids(b):
    return b.js('return [...document.querySelectorAll("tbody button.link")].map(link => link.title)')


def redrive_errors_in_order(b, check, owner):
    def reject(steps):
        for step in steps:
            send(owner, 'steps', [str(step)], group='order')
            settle(owner, 'steps', 'reject', error='refused' if step % 2 else 'declined')
            wait(lambda: str(step) in ids_in(owner, 'failed'), 'the dead letter')

    owner.call('PUT', f'{SHOP}/steps/~settings', {'groups': 'fifo', 'dead_letter': {'queue': 'failed', 'max_claims': 5}})
    reject(range(1, 7))
    b.open('#dead')
    b.until(lambda: b.again() or '6 messages' in b.text('.title'), 'the dead letters', 60)
    b.tick('refused')
    b.tick('declined')
    b.click('Redrive', '.bar')
    b.shows('6 messages selected', 'dialog')
    reject([7])
    submit(b, 'Move 6 messages')
    found = ids_in(owner, 'steps'), ids_in(owner, 'failed')
    check("two errors return in the queue's order, and only what the preview showed", found == (list('123456'), ['7']), found)


def redrive_ticks_in_order(b, check, owner):
    def redrive(target, wanted):
        b.click('Redrive selected')
        submit(b, 'Move 3 messages', to=target)
        check(f"ticks on {target} return in the queue's order", ids_in(owner, target) == wanted, ids_in(owner, target))

    send(owner, 'parked', [f'p{n:03}' for n in range(110)])
    b.open('#queue/shop/parked/messages?order=newest')
    for name in 'p108', 'p109', 'p107':
        b.tick(name)
    redrive('one-page', ['p107', 'p108', 'p109'])
    b.tick('p106')
    b.click('Next', '.pages')
    b.tick('p002')
    b.tick('p001')
    redrive('two-pages', ['p001', 'p002', 'p106'])


def list_finished_jobs(b, check, owner):
    b.open('#queue/shop/exports/finished')
    check('a queue without endings says how to keep them', b.shows('keep_finished=1h', '.empty'))
    owner.call('PUT', f'{SHOP}/exports/~settings', {'keep_finished': 7200, 'dead_letter': {'queue': 'failed', 'max_claims': 5}})
    reports = [f'report-{n}' for n in range(60)]
    for ids, outcome, fields in ((['broken'], 'reject', {'error': 'no such \u202ecustomer'}), (reports, 'done', {'result': {'rows': 17}}),
                                 (['large'], 'done', {'result_omitted': 'too_large'}), (['ann?#1'], 'done', {'result': ['<i>\u202eann', 10**30 + 1]})):
        send(owner, 'exports', ids)
        settle(owner, 'exports', outcome, len(ids), **fields)
    b.click('all', '.filters')
    b.shows('ann?#1', 'tbody')
    first_page = listed_ids(b)
    check('a missing result is explained', b.shows('not stored: it was too large', 'tbody'))
    b.click('ann?#1', 'tbody')
    check('a result keeps its digits, and its direction marks are spelt out',
          b.shows(f'["<i>\\u202eann",{10**30 + 1}]', '.detail') and '\u202e' not in b.text('main'))
    if IS_FULL:
        check_appearance(b, check, 'finished')
    b.click('Next', '.pages')
    b.shows('broken', 'tbody')
    check('two pages have every job once, the newest on the first',
          sorted(first_page + listed_ids(b)) == sorted(['ann?#1', 'large', *reports, 'broken']), first_page + listed_ids(b))
    b.click('dead', '.filters')
    check('a state selects its jobs', b.until(lambda: listed_ids(b) == ['broken'], 'the dead job') and b.shows('no such \\u202ecustomer', 'tbody'))


def erase_one(b, check, owner):
    b.click('done', '.filters')
    b.click('ann?#1', 'tbody')
    b.click('Erase', '.detail')
    submit(b, 'Erase job')
    b.until(lambda: 'ann?#1' not in b.text('main'), 'the job to leave the page')
    check('one job is erased', (owner.call('GET', f'{SHOP}/exports/~jobs/ann%3F%231').status, stats(owner, 'exports')['finished']['count']) == (404, 62))
    b.click('large', 'tbody')
    b.click('Erase', '.detail')
    send(owner, 'exports', ['large'])
    b.click('Erase job', 'dialog')
    check('a job that was sent again is refused', b.until(lambda: b.text('dialog .wrong'), 'the refusal') and ids_in(owner, 'exports') == ['large'])
    submit(b, 'Cancel')


def erasure_warnings(b, check, owner):
    kept = f'the state and result of {stats(owner, "exports")["finished"]["count"]} finished jobs'
    for action, text in ('Purge', f'A purge keeps {kept}'), ('Delete queue', kept):
        b.click(action, '.title')
        check(f'{action} says what becomes of the endings', b.shows(text, 'dialog'))
        submit(b, 'Cancel')
    size = stats(owner, 'exports')['finished']['bytes']
    owner.call('PATCH', f'{SHOP}/exports/~settings', {'keep_finished_bytes': 2 * size})
    b.open('#queue/shop/exports/settings')
    for change, warning in (({'keep_finished': ''}, f'This erases {kept}'), ({'keep_finished': '1h'}, 'any older than 1 h'),
                            ({'keep_finished_bytes': '1 KiB'}, 'the oldest beyond 1.0 KiB'), ({'partitions': '4'}, 'in each partition'),
                            ({'keep_finished': '3h', 'keep_finished_bytes': '0'}, None), ({'partitions': '2'}, None)):
        fill_in(b, **change)
        b.click('Save', '.save')
        text = b.until(lambda: b.text('dialog'), 'the dialog')
        check(f'{change} warns: {warning}', warning in text if warning else 'erase' not in text, text)
        if warning:
            b.picture('erasure')
        submit(b, 'Cancel')
        b.click('Undo')


def make_visible(b, check, owner):
    send(owner, 'videos', ['running'])
    send(owner, 'videos', ['later'], hide=600)
    owner.call('POST', f'{SHOP}/videos?limit=1&hide=600')
    b.open('#queue/shop/videos/messages?open=later')
    b.click('Make visible', '.detail')
    check('a delayed job becomes visible at once', b.shows('later is now visible', '#said') and 'First claimed' not in b.text('.detail'))
    b.click('running', 'tbody')
    check('a running job shows its first claim', b.shows('First claimed', '.detail'))
    b.click('Make visible', '.detail')
    check('and needs a confirmation', b.shows('second copy', 'dialog') and stats(owner, 'videos')['claimed'] == 1)
    b.picture('make-visible')
    submit(b, 'Run it again')
    check('after which it is visible', stats(owner, 'videos')['visible'] == 2)


def retry_groups(b, check, owner):
    def held():
        return [hold['group'] for hold in stats(owner, 'calls')['held_groups']['first']]

    owner.call('PUT', f'{SHOP}/calls/~settings', {'groups': 'fifo', 'release_holds_group': True})
    for n, group in enumerate(('a&b+co', 'globex', 'initech')):
        send(owner, 'calls', [f'first-{n}', f'second-{n}'], group=group)
        settle(owner, 'calls', 'release', after=3600 * (n + 1))
    b.open('#queue/shop/calls')
    check('held groups are named, with their times', b.shows('initech', '.holds') and b.text('.holds').count('until') == 3, b.text('.holds'))
    if IS_FULL:
        check_appearance(b, check, 'held-groups')
    b.click('Retry group', '.holds')
    submit(b, 'Retry group')
    taken = owner.call('POST', f'{SHOP}/calls?limit=1&hide=600&wait=30&detail=full').json()
    check('one group runs again, and the others stay held', (taken[0]['id'], held()) == ('first-0', ['globex', 'initech']), held())
    b.open('#queue/shop/calls/messages?open=second-2')
    b.shows('group initech is held', '.detail')
    b.click('Retry group', '.detail')
    submit(b, 'Retry group')
    check("a job names its group, and can end that group's hold", held() == ['globex'], held())

    b.open('#queue/shop/calls/settings')
    fill_in(b, group_rate='100', group_rate_burst='5')
    b.click('Save', '.save')
    submit(b, 'Save')
    check("the form sets a group's burst", b.shows('Saved', '#said') and owner.call('GET', f'{SHOP}/calls/~settings').json()['group_rate_burst'] == 5)


def incident(b, check):
    with signed_in_owner(b) as owner:
        for step in (redrive_errors_in_order, redrive_ticks_in_order, list_finished_jobs, erase_one, erasure_warnings, make_visible, retry_groups):
            step(b, check, owner)
        errors = [line for line in b.complaints() if 'Failed to load resource' not in line]
        check('no script failed', not errors, errors)
