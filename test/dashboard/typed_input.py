"""Forms read durations, sizes and counts as the CLI does, and refuse what they cannot read."""
QUEUE = '/v1.0/typed/jobs'


def closed(b):
    b.until(lambda: b.js('return !document.querySelector("dialog[open]")'), 'the end of the dialog')


def purge(b, check, client):
    b.open('#queue/typed/jobs')
    b.click('Purge')
    b.shows('Delete all messages', 'dialog')
    b.type('dialog label:last-of-type input', 'typed/jobs')
    b.type('input[aria-label="Older than"]', '2 dys')
    b.js('document.querySelector("dialog .danger").click()')
    check('a purge refuses an age that it cannot read', b.shows('Enter a duration', 'dialog .wrong'))
    check('and does not offer to delete everything', 'Delete all' not in b.text('dialog'), b.text('dialog'))
    b.type('input[aria-label="Older than"]', '2 days')
    check('a purge reads "2 days"', b.shows('Delete 0 messages older than 2 d', 'dialog'))
    b.click('Delete 0 messages', 'dialog')
    closed(b)
    check('and keeps a newer message', b.shows('Deleted 0 messages', '#said') and client.call('GET', QUEUE + '/a').status == 200)


def settings(b, check, client):
    b.open('#queue/typed/jobs/settings')
    b.until(lambda: b.js('return document.querySelector("input[name=max_messages]")?.value') == '7', 'the form')
    for text in ('1e999', '1.000'):  # JSON would turn them into null and 1
        b.type('input[name=max_messages]', text)
        b.click('Save 1 change')
        check(f'a setting refuses {text}', b.shows('Enter a whole number', '[name=max_messages] ~ .wrong'))
    for name, text in (('max_messages', '10_000'), ('default_ttl', '1 day 12h'), ('max_bytes', '1.5 GiB')):
        b.type(f'input[name={name}]', text)
    b.click('Save 3 changes')
    b.click('Save 3 changes', 'dialog')
    b.shows('Saved settings of typed/jobs', '#said')
    saved = client.call('GET', QUEUE + '/~settings').json()
    check('settings take units', (saved['max_messages'], saved['default_ttl'], saved['max_bytes']) == (10000, 129600, 3 << 29), saved)


def redrive(b, check, client):
    client.call('PATCH', QUEUE + '/~settings', {'dead_letter': {'queue': 'typed-dead', 'max_claims': 1}})
    client.call('POST', QUEUE + '?hide=1')
    b.open('#dead')
    b.until(lambda: b.again() or 'typed-dead' in b.text('main'), 'the dead letter', 60)
    b.tick('typed-dead')
    b.click('Redrive', '.bar')
    b.shows('1 message selected', 'dialog')
    b.type('[name=max_per_second]', 'few')
    b.click('Move 1 message')
    check('a redrive refuses a rate that it cannot read', b.shows('Enter a whole number', '[name=max_per_second] ~ .wrong'))
    b.click('Cancel', 'dialog')
    closed(b)


def typed_input(b, check, client):
    client.call('PUT', QUEUE + '/~settings', {'max_messages': 7})
    client.call('PUT', QUEUE + '/a', b'x')
    for form in (purge, settings, redrive):
        form(b, check, client)
    for queue in (QUEUE, '/v1.0/typed/typed-dead'):
        client.call('DELETE', queue + '/~settings?purge=true')
