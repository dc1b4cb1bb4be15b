"""Five incidents about workers, as the owner of an account meets them in the CLI and in the browser.

The queue has three partitions on three nodes. Workers, the CLI and the browser each use another node.
`app` has the names `name` and `queue`, the kinds `export`, `sync`, `resize` and `charge`, and the functions
`send(kind, **kwargs)`, which returns an id, `send_deferred()` and `start_worker(concurrency, hide)`.
BURROW_PICTURES=DIR keeps pictures.
"""
import json
import shlex

from frameworks.deployment import NODE_ARGUMENTS
from support.browser import Browser
from support.burrow_cluster import Cluster
from support.cli_run import cli
from support.waiting import eventually, wait

SCREEN = 1366, 768
PAYMENTS = 12
CUT_CELLS = '''return [...document.querySelectorAll("td > *")].filter(e => e.scrollWidth > e.clientWidth).map(e => e.textContent)'''


def cluster_with_keys():
    return Cluster(3, [*NODE_ARGUMENTS, '--auth=keys', '--http-dashboard=true'])


def create_owner(site):
    """Returns the token."""
    cli(site.node, 'tenant', 'create', 'shop').check_returncode()
    cli(site.node, 'key', 'create', 'shop', '--role', 'owner', '--out', str(site.directory / 'owner.key')).check_returncode()
    return (site.directory / 'owner.key').read_text().split()[-1]


class Incidents:
    def __init__(self, checks, site, app, browser):
        self.checks, self.site, self.app, self.browser = checks, site, app, browser
        self.queue = f'shop/{app.queue}'
        self.is_celery = app.name == 'celery'

    def run(self, line):
        node = self.site.cluster[1]
        result = cli(node, 'queue', *shlex.split(line), endpoint=f'http://127.0.0.1:{node.http}', key=str(self.site.directory / 'owner.key'))
        assert result.returncode == 0, (line, result.stdout, result.stderr)
        return result.stdout

    def view(self, name):
        """The response of the admin API, as the owner's browser gets it."""
        return self.browser.json(f'admin/v1/{name}?account=shop&queue={self.app.queue}')

    def busy_workers(self):
        return [worker for worker in self.view('takers').get('workers', []) if worker['claimed']]

    def name_of(self, process):
        def named():
            return [worker['name'] for worker in self.busy_workers() if f':{process.process.pid}:' in worker['name']]
        return wait(named, 'a claim of the worker', interval=0.2)[0]

    def counts(self, kind):
        return next((row for row in self.view('kinds')['kinds'] if row['kind'] == kind), {})

    def line_with(self, text, command):
        return next((line for line in self.run(command).splitlines() if text in line), '')

    def follow(self, css):
        self.browser.js('arguments[0].click()', self.browser.find(css))

    def look_at(self, name):
        b, name = self.browser, f'{self.app.name}-{name}'
        self.checks.equal(f'{name}: every control has a name', b.nameless(), [])
        for scheme in 'dark', 'light':
            b.scheme(scheme)
            self.checks.check(f'{name}: contrast in {scheme}', (least := b.contrast())[0] >= 4.5, least)
            b.picture(f'{name}-{scheme}')
        b.size(360, 740)
        self.checks.check(f'{name}: it fits a phone', not b.sticks_out(360))
        b.size(*SCREEN)

    def sign_in(self):
        b = self.browser
        b.size(*SCREEN)
        b.driver.get(f'{b.url}/ui/')
        b.type('dialog input[name=password]', (self.site.directory / 'owner.key').read_text().replace('\n', ' '))
        b.picture('sign-in')
        b.click('Sign in', 'dialog')
        self.checks.check("the text of a key's file signs in", b.shows(self.queue, 'table'))

    def who_runs_what(self):
        app, b, site = self.app, self.browser, self.site
        self.hung_id = app.send(app.export, label='hung', gate='hang')
        self.stuck = self.name_of(app.start_worker(1, 6))
        site.wait_for_run('hung')
        wait(lambda: self.busy_workers()[0]['running'], 'the report of the start', interval=0.2)
        if self.is_celery:
            app.send(app.sync, customer_id=42)
            jobs = wait(lambda: (jobs := self.busy_workers()[0]['jobs'])[1:] and jobs, 'a prefetched task', interval=0.2)
            self.checks.equal('a prefetched task is not called running', [(job['kind'], job['running_s'] is None) for job in jobs],
                              [(app.export, False), (app.sync, True)])
        self.doomed = app.start_worker(2, 300)
        for label in 'first', 'second':
            app.send(app.export, label=label, gate='host')
            site.wait_for_run(label)
        names = self.stuck, self.name_of(self.doomed)
        for scope in self.queue, 'shop':
            text = self.run(f'takers {scope}')
            self.checks.check(f'queue takers {scope} has both workers and their kinds', all(part in text for part in (*names, app.export)), text)
        for name, place in ('account', '#account'), ('workers', f'#queue/{self.queue}'):
            b.open(place)
            self.checks.check(f'and so has {place}', all(b.shows(part, '.workers') for part in (*names, app.export)))
            self.look_at(name)

    def job_hangs(self):
        b = self.browser
        first = self.busy_workers()[0]
        job = first['jobs'][0]
        self.checks.equal('the hung job stands first', (first['name'], job.get('task_id', job['id'])), (self.stuck, self.hung_id))
        text = self.run(f'takers {self.queue}')
        self.checks.check('also in the CLI', text.index(self.stuck) < text.index(self.name_of(self.doomed)), text)
        row = b.text('.workers tbody tr:not(.gap)')
        self.checks.check('and in the dashboard', self.stuck in row and self.hung_id[-8:] in row, row)
        self.follow('.workers a[href*="open="]')
        b.shows('Running for', '.detail')
        start = b.text('.detail').partition('Delivery status')[0]
        self.checks.check('its panel starts with its kind, id, arguments and worker', start.startswith(self.app.export) and
                          all(part in start for part in (self.hung_id, 'gate="hang"', self.stuck)), start)
        self.look_at('panel')
        self.checks.equal('the list beside it cuts no state', [text for text in b.js(CUT_CELLS) if text == 'claimed'], [])

    def host_dies(self):
        app, b, site = self.app, self.browser, self.site

        def wait_for_runs(times):
            for label in 'first', 'second':
                site.wait_for_run(label, times)

        dead = self.name_of(self.doomed)
        site.kill(self.doomed)
        listed = json.loads(self.run(f'messages {self.queue} --worker {dead} --output json'))
        self.checks.equal("queue messages lists the dead worker's jobs", [message['worker'] for message in listed], [dead] * 2)
        self.run(f'retry {self.queue} --worker {dead} --yes')
        successor = app.start_worker(2, 300)
        wait_for_runs(2)
        name = self.name_of(successor)
        self.run(f'retry {self.queue} --worker {dead} --yes')
        self.checks.equal('queue retry --worker frees those, and none that another worker has claimed since',
                          [(worker['name'], worker['claimed']) for worker in self.busy_workers()],
                          [(self.stuck, 1 + self.is_celery), (name, 2)])

        site.kill(successor)
        b.open(f'#queue/{self.queue}')
        b.shows(name, '.workers')
        b.js('[...document.querySelectorAll(".workers tr")].find(row => row.innerText.includes(arguments[0])).querySelector("button").click()', name)
        self.checks.check('the confirmation says when the worker was heard', b.shows(f'{name} was last heard', 'dialog') and 'twice' in b.text('dialog'))
        self.look_at('release')
        b.click('Release 2 messages', 'dialog')
        b.shows('Released 2', '#said')
        self.checks.equal('the dashboard frees the same jobs', [worker['name'] for worker in self.busy_workers()], [self.stuck])
        site.open_gate('host')
        app.start_worker(2, 300)
        wait_for_runs(3)
        self.checks.equal('the hung job has not run again', site.runs().count('hung'), 1)
        site.open_gate('hang')

    def kind_gets_slow(self):
        app, b = self.app, self.browser
        slow_ids = [app.send(app.resize, seconds=seconds) for seconds in (0.5, 0.5, 1.5)]
        for customer in range(9 - self.is_celery):  # so that some wait behind the slow ones
            app.send(app.sync, customer_id=customer)

        def all_times():
            rows = {row['kind']: row for row in self.view('kinds')['finished']['kinds']}
            return [rows.get(kind, {}).get('timed') for kind in (app.resize, app.sync)] == [3, 9] and rows
        times = wait(all_times, 'the finished jobs', interval=0.2)
        slow, fast = times[app.resize], times[app.sync]
        self.checks.check('the slow kind stands out', fast['median_ms'] < 500 <= slow['median_ms'] <= slow['slowest_ms'] and slow['slowest_ms'] >= 1500, times)
        header = self.line_with('MEDIAN', f'kinds {self.queue}').split()
        self.checks.check('queue kinds has its count and times', header[-3:] == ['DONE', 'MEDIAN', 'SLOWEST'] and
                          '3' in self.line_with(app.resize, f'kinds {self.queue}').split(), self.run(f'kinds {self.queue}'))
        self.checks.check("queue finished has a job's id and kind", app.resize in self.line_with(slow_ids[2], f'finished {self.queue}'),
                          self.run(f'finished {self.queue}'))
        b.open('#queues')
        b.open(f'#queue/{self.queue}')
        slowest = b.js('return (arguments[0] / 1000).toFixed(1) + " s"', slow['slowest_ms'])
        self.checks.check('the dashboard has the times', b.shows(slowest, '.kinds') and 'Median' in b.text('.kinds'))
        self.look_at('times')
        self.follow(f'.kinds a[href$="finished?kind={app.resize}"]')
        self.checks.check("and that kind's finished jobs", b.shows('3 jobs') and all(part in b.text('tbody') for part in (slow_ids[2][-8:], slowest, app.resize)),
                          b.text('main'))
        self.look_at('finished')

    def payments_raise(self):
        app, b, site = self.app, self.browser, self.site
        deferred_kind, deferred_id = app.send_deferred()
        for order in range(PAYMENTS):
            app.send(app.charge, order=order)
        wait(lambda: self.counts(app.charge).get('retrying') == PAYMENTS and self.counts(deferred_kind).get('delayed') == 1,
             'the payments to be retrying, and the other task to be deferred', interval=0.2)
        errors = self.run(f'errors {self.queue}')
        self.checks.check('queue errors has their error', 'the bank is down' in errors and f'{app.charge} ({PAYMENTS})' in errors, errors)
        site.open_gate('bank')
        if self.is_celery:
            self.run(f'retry {self.queue} --kind {app.charge} --yes')
            self.checks.equal("a plain retry leaves Celery's retries alone", (self.counts(app.charge)['retrying'], site.runs().count('charged')), (PAYMENTS, 0))
        self.run(f'retry {self.queue} --run-now --where kwargs.order=0 --yes')
        self.checks.check('queue retry --run-now runs one', eventually(lambda: site.runs().count('charged') == 1, 60), site.runs())

        b.open(f'#queue/{self.queue}')
        self.checks.check('the dashboard has the others', b.shows(f'{PAYMENTS - 1} jobs waiting to retry', '.errors') and b.shows('the bank is down', '.errors'))
        self.look_at('errors')
        if self.is_celery:
            b.click('Retry now')
            self.checks.check('Retry now offers to run them', b.button(f'Run {PAYMENTS - 1} messages', 'dialog'))
            b.click('Cancel', 'dialog')
        self.follow('.errors a[href]')
        b.shows(f'Found {PAYMENTS - 1}')
        self.look_at('retries')
        self.checks.equal('their list cuts nothing', b.js(CUT_CELLS), [])
        b.click('Run matching now' if self.is_celery else 'Retry matching')
        b.shows(f'{PAYMENTS - 1} messages selected', 'dialog')
        self.look_at('run-now')
        b.click(f'{"Run" if self.is_celery else "Retry"} {PAYMENTS - 1} messages', 'dialog')
        self.checks.check('and runs them', eventually(lambda: site.runs().count('charged') == PAYMENTS, 60), site.runs())

        self.checks.equal('the deferred task still waits', (self.counts(deferred_kind)['delayed'], site.runs().count('deferred')), (1, 0))
        b.open(f'#queue/{self.queue}/messages?open={deferred_id}')
        if self.is_celery:
            b.click('Run now', '.detail')
            b.click('Run 1 message', 'dialog')
        else:
            b.click('Make visible', '.detail')
        self.checks.check('until its panel runs it', eventually(lambda: 'deferred' in site.runs(), 60))

    def own_queues(self):
        b = self.browser
        self.run('settings shop/audit labels.workers=none')
        b.open('#queues')
        self.checks.check("Celery's own queues are folded, but not the user's", b.shows('shop/audit', 'table') and
                          b.until(lambda: 'celery.results' not in b.text('table'), 'the folded list'))
        self.look_at('queues')
        b.click('Show them', '.folded')
        self.checks.check('one click shows them', b.shows('shop/celery.results', 'table'))
        b.click('Hide', '.folded')
        b.until(lambda: 'celery.results' not in b.text('table'), 'the folded list')
        b.type('input[type=search]', 'results')
        self.checks.check('and so does a search', b.shows('shop/celery.results', 'table'))


def walk_through(checks, site, app):
    with Browser(f'http://127.0.0.1:{site.cluster[2].http}') as browser:
        incidents = Incidents(checks, site, app, browser)
        incidents.run(f'settings {incidents.queue} partitions=3 priorities=1 keep_finished=1h retry_delay=1h retry_delay_max=1h')
        incidents.sign_in()
        incidents.who_runs_what()
        incidents.job_hangs()
        incidents.host_dies()
        incidents.kind_gets_slow()
        incidents.payments_raise()
        if incidents.is_celery:
            incidents.own_queues()
        checks.equal('no script failed', [line for line in browser.complaints() if 'Failed to load resource' not in line], [])
