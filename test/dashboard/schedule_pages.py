"""The Schedules tab of a queue."""
from urllib.parse import quote

from support.scheduled import define, schedule_path
from subscription_pages import MARKUP

TABLE = 'table.schedules'


def schedules(b, check, client):
    name = f'news/digests/{quote(MARKUP)}'
    b.open('#queue/news/digests/schedules')
    check('a queue without schedules says so', b.shows('This queue has no schedules.'))
    define(client, name, '30 2 29 2 *', time_zone='Europe/Berlin', overlap='skip')
    b.again()
    check('a schedule shows its name as text, its timing and its next run',
          all(b.shows(text, TABLE) for text in (MARKUP, '30 2 29 2 * in Europe/Berlin · skips overlaps', '29 Feb, 01:30:00 UTC')))
    check('schedules: every control has a name', not (nameless := b.nameless()), nameless)
    b.picture('schedules')
    b.size(360, 740)
    check('schedules: the page fits a phone', not b.sticks_out(360))
    b.picture('schedules-360')
    b.size(1280)
    b.click('Run now', TABLE)
    jobs = client.call('POST', '/v1.0/news/digests?hide=60&detail=full&wait=20').json()
    check('its message is sent now', [job['meta']['schedule'] for job in jobs] == [MARKUP])
    failure = {'id': jobs[0]['id'], 'receipt': jobs[0]['receipt'], 'outcome': 'retry', 'after': 600}
    client.call('POST', '/v1.0/news/digests/~settle', {'messages': [failure]})
    b.again()
    check('a queue with a job in back-off offers a retry', b.shows('Retry now'))
    b.click('Retry now')
    check('which makes the job visible', client.call('DELETE', '/v1.0/news/digests?limit=1&wait=20').status == 204)
    b.click('Pause', TABLE)
    check('it is paused', b.shows('paused', TABLE) and client.call('GET', schedule_path(name)).json()['paused'])
    check('as by an operator', client.call('GET', schedule_path(name)).json().get('hold') == 'single')
    b.click('Resume', TABLE)
    check('and resumed', b.shows('29 Feb', TABLE))
    b.click('Delete', TABLE)
    b.click('Delete schedule', 'dialog')
    check('and deleted', b.shows('This queue has no schedules.') and client.call('GET', schedule_path(name)).status == 404)
    check('schedules: the console is silent', not (said := b.complaints()), said)
