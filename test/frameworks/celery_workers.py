"""What Celery's transport tells a node: the worker's name, running times, and the errors of retries. Also "run now"."""
import contextlib
import re

from frameworks import celery_app as tasks
from frameworks.celery_deployment import POOLS, TIMEOUT, CeleryDeployment
from frameworks.celery_incidents import KEEP, apply_definitions
from frameworks.deployment import error_of
from support.waiting import eventually, wait
from workers.name_cases import NameProxy


class Firewall(NameProxy):
    def answer(self, request):
        if 'SELECT' not in request.headers.get('Burrow-Meta-retry-error', ''):
            return super().answer(request)
        request.rfile.read(int(request.headers['Content-Length']))
        self.send(request, 403, {}, b'')


@contextlib.contextmanager
def behind_proxy(options=None, **settings):
    with CeleryDeployment() as site, contextlib.closing(Firewall(site.node.http)) as proxy:
        site.configure(proxy.url.replace('http', 'burrow') + '/v1.0/shop', {'hide': 3, **(options or {})}, **settings)
        site.call('PUT', 'celery/~settings', {'keep_finished': 600, 'priorities': 10})
        yield site, proxy


def by_task_id(site, queue='celery'):
    return {message['meta']['task-id']: message for message in site.messages(queue)}


def endings(site):
    return {job.get('task_id'): job for job in site.call('GET', 'celery/~finished').json()['jobs']}


def hold_tasks(site, proxy, pool):
    """Runs one task with another prefetched behind it, for two extensions. Returns the worker and their messages' ids."""
    for name in 'running', 'prefetched':
        tasks.run.apply_async([name, 'go'], task_id=name)
    ids = {name: message['id'] for name, message in by_task_id(site).items()}
    worker = site.worker(pool, '-c', '1')
    site.wait_for_run('running')
    seen = len(proxy.times(ids['prefetched']))
    wait(lambda: len(proxy.times(ids['prefetched'])) >= seen + 2, 'two extensions')
    extended = {name: proxy.times(id)[-1:] for name, id in ids.items()}
    site.open_gate('go')
    site.wait_until_empty('celery')
    return worker, extended


def check_running_times(checks, pool):
    with behind_proxy(task_acks_late=True) as (site, proxy):
        worker, extended = hold_tasks(site, proxy, pool)
        checks.check(f'{pool}: the name has the node name and the main process', len(proxy.names) == 1 and proxy.names == proxy.echoes
                     and re.fullmatch(rf'w0@test:{worker.process.pid}:[0-9a-f]{{4}}', min(proxy.names)), (proxy.names, proxy.echoes))
        checks.check(f'{pool}: only the task that has started is reported', extended['running'][0] and extended['prefetched'] == [None], extended)
        ended = endings(site)
        checks.check(f'{pool}: a running time omits the wait in the worker', ended['running']['kind'] == 'run'
                     and ended['prefetched']['running_ms'] < ended['running']['running_ms'] >= extended['running'][0], ended)


def running_times(checks):
    check_running_times(checks, 'prefork')


def running_times_elsewhere(checks):
    for pool in POOLS[1:]:
        check_running_times(checks, pool)


def early_acknowledgement(checks):
    with behind_proxy(options={'worker_name': 'billing'}) as (site, proxy):
        hold_tasks(site, proxy, 'threads')
        checks.equal('the option replaces the name', proxy.echoes, {'billing'})
        checks.equal('a task that is acknowledged early has an ending, but no time', (sorted(endings(site)), proxy.has_times()),
                     (['prefetched', 'running'], False))


def unnamed_worker(checks):
    with behind_proxy(options={'worker_name': 'False'}, task_acks_late=True) as (site, proxy):
        hold_tasks(site, proxy, 'threads')
        checks.equal('the option turns the name and the times off', (proxy.names, proxy.has_times()), ({None}, False))
        app = site.configure(options={'worker_name': 17})
        checks.check('a name must be text', '`worker_name` must be text' in error_of(lambda: app.send_task('add')))


def check_retry_labels(checks, site):
    expected = {'autoretry': 'TimeoutError: the bank is slow', 'handled': "KeyError: 'cocoa'", 'given': 'ValueError: first second',
                'long': ('ValueError: ' + '🙂' * 255)[:255], 'unprintable': 'SyntaxError',
                'firewall': None, 'poll': None, 'recovered': None, 'parent': None}
    for way in expected:
        tasks.retries.apply_async([way], task_id=way)

    def waiting():
        found = by_task_id(site)
        return len(found) == len(expected) + 1 and all(message.get('due') for message in found.values()) and found

    labels = {name: (message['meta'].get('retry-error'), message['meta'].get('retry-attempt'), message.get('last_error'))
              for name, message in wait(waiting, 'the retries', TIMEOUT).items()}
    attempts = {way: error and ('2' if way == 'handled' else '1') for way, error in expected.items()}
    checks.equal('only a retry with an exception has its error and attempt', labels,
                 {'child': (None, None, None), **{way: (error, attempts[way], None) for way, error in expected.items()}})


def retries_and_run_now(checks):
    with behind_proxy(options=KEEP) as (site, _):
        apply_definitions(site)
        site.worker()
        check_retry_labels(checks, site)
        ids = {name: message['id'] for name, message in by_task_id(site).items()}
        site.call('POST', f'celery/{ids["given"]}?hide=0')
        postponed = wait(lambda: (message := by_task_id(site)['given']).get('due') and message, 'the postponement')
        checks.equal('after hide=0 a task waits again, with its error', (site.runs().count('given'), postponed['meta']['retry-attempt']), (1, '1'))
        site.app.control.revoke('poll')
        for name in 'poll', 'given':
            site.call('POST', f'celery/{ids[name]}?hide=0&run_now=true')
        site.wait_for_run('given', 2)
        wait(lambda: 'poll' not in by_task_id(site), 'the revoked task to be discarded')
        checks.equal('run_now runs a delayed task, unless it was revoked', [site.runs().count(name) for name in ('given', 'poll')], [2, 1])
        letter = wait(lambda: by_task_id(site, 'celery.dead').get('given'), 'the dead letter')
        checks.equal('a copy of a failed task is no retry', sorted(letter['meta']), ['task', 'task-id'])
        site.call('POST', 'celery.dead/~redrive', {})
        checks.check('after a redrive it does not wait for its old countdown', eventually(lambda: site.runs().count('given') == 3, TIMEOUT))
