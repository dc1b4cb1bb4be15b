"""Each method that `burrow.celery.patches` replaces has a case that fails if Celery bypasses the replacement.

Producer.publish, _maybe_reraise_parent_error     sender_in_outage
Queue.declare                                     declarations
_freeze_group_tasks                               the generated chords of celery_features.py
filter_hidden_settings                            hidden_keys
parse_url                                         wrong_settings of celery_settings.py
call_soon, call_soon_ack                          prompt_acknowledgements, acknowledged_in_outage
submit, _process_task, on_task_request            removed_tasks, many_removed_tasks
add_task_queue                                    forbidden_consumer
cancel, on_success                                celery_cancellations.py
on_failure, on_timeout, send_event                kept_failures of celery_incidents.py, and celery_kept.py
"""
import contextlib
import re
import types

from celery import Celery, chord
from kombu import Exchange, Queue
from kombu.exceptions import OperationalError

from frameworks.celery_app import add, collect, run
from frameworks.celery_deployment import POOLS, TIMEOUT, CeleryDeployment, RecordingProxy
from frameworks.deployment import cluster_with_tls_and_keys, error_of, logged_warnings
from support import matrix
from support.cli_run import cli
from support.stand_in import StandIn
from support.waiting import eventually, wait

HIDE = 3


class RefusingProxy(StandIn):
    refused_path = None
    refusals = 0  # without the lookups, which a thread makes

    def pass_on(self, request, status, fields, body):
        if self.refused_path and self.refused_path in request.path:
            self.refusals += '~jobs' not in request.path
            request.send_response(503)
            request.send_header('Retry-After', '30')
            request.send_header('Content-Length', '0')
            request.end_headers()
        else:
            super().pass_on(request, status, fields, body)


def sender_in_outage(checks):
    """The proxy's Retry-After exceeds the deadline, so that each use of the deadline is one request."""
    with CeleryDeployment() as site, contextlib.closing(RefusingProxy(site.node.http)) as proxy:
        url, options = f'burrow{proxy.url.removeprefix("http")}/v1.0/shop', {'deadline': 20}
        site.configure(url, options)

        def check_send(name, **route):
            proxy.refusals = 0
            error = error_of(lambda: add.apply_async([1, 1], **route))
            checks.equal(f'{name} uses its deadline once', (error.partition(':')[0], proxy.refusals), ('OperationalError', 1))

        results = {'chain': (add.s(1, 1) | add.s(1)).delay(), 'chord': chord([add.s(1, 1), add.s(2, 2)])(collect.s())}
        site.app.backend.mark_as_done('ended', 1)
        proxy.refused_path = '/ended'
        error = error_of(lambda: site.app.AsyncResult('ended').get(0.2))
        checks.check('get() times out if an outage follows its lookup', error.startswith('TimeoutError'), error)
        proxy.refused_path = '/'
        for name, result in results.items():
            error = error_of(lambda: result.get(0.1))
            checks.check(f'get() of a {name} waits for its timeout', error.startswith('TimeoutError'), error)
        check_send('a send that binds a queue', queue=Queue('all', Exchange('all', 'fanout'), auto_delete=True))
        check_send('the next send')
        site.configure(url, {**options, 'prefix': 'new.'})
        check_send('a first send')
        proxy.refused_path = None
        results['chain'].backend.mark_as_failure(results['chain'].parent.id, OperationalError('its own'))
        checks.equal("a parent's error is not taken for an outage", error_of(lambda: results['chain'].get(TIMEOUT)), 'OperationalError: its own')


def declarations(checks):
    with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
        app = site.configure(proxy.celery_url, {'deadline': 0.2})
        for countdown in (0, 0, 100):
            add.apply_async([1, 1], countdown=countdown)
        checks.equal("kombu's declarations count nothing", [each for each in proxy.requests if '~stats' in each], [])
        with app.connection() as connection, logged_warnings() as logged:
            channel = connection.default_channel

            def counts():
                return [channel.queue_declare(queue='celery', durable=True, auto_delete=False).message_count,
                        Queue('celery')(channel).queue_declare().message_count]

            checks.equal("an application's declaration has the visible count", counts(), [2, 2])
            for status in (403, 503):
                proxy.rules['~stats'] = status
                checks.equal(f'or 0 after a {status}, with a warning', (counts(), str(status) in str(logged)), ([0, 0], True))
                error = error_of(lambda: channel.queue_declare('celery', passive=True))
                checks.check('unless it is passive', error.startswith('OperationalError'), error)


def hidden_keys(checks):
    url = 'burrows://:a_secret@localhost/v1.0/shop'
    app = Celery(set_as_current=False)
    app.config_from_object(types.SimpleNamespace(CELERY_BROKER_URL=url, CELERY_RESULT_BACKEND=f'{url},{url}', OTHER={'URL': url},
                                                 TASKS={'OPTIONS': {'PROXY': 'http://ann:a_secret@proxy'}}), namespace='CELERY')
    table = str(app.conf.table())
    checks.check("`inspect conf` shows no key of a Django project's settings", 'localhost' in table and 'a_secret' not in table, table)


def prompt_acknowledgements(checks):
    with CeleryDeployment() as site:
        site.configure()
        site.worker('solo')
        run.delay('running', 'never')
        site.wait_for_run('running')
        checks.check("a task is acknowledged while it blocks Celery's loop", eventually(lambda: not site.messages('celery'), TIMEOUT))


def acknowledged_in_outage(checks):
    with CeleryDeployment() as site:
        site.configure(options={'hide': HIDE, 'deadline': 1}, task_acks_late=True, task_ignore_result=True)
        worker = site.worker('threads', '-c', '3')
        for index in range(3):
            run.delay(index, 'down')
            site.wait_for_run(str(index))
        site.node.kill()
        worker.wait_for_output('Cannot connect')
        site.open_gate('down')
        wait(lambda: worker.output().count('succeeded in') == 3, 'the tasks to end')
        site.cluster.grow()
        run.delay('later')
        site.wait_for_run('later')
        site.wait_until_empty('celery')
        checks.equal('tasks that end while the worker has no connection run once', site.runs(), [*'012', 'later'])


def removed_tasks(checks):
    for pool in POOLS:
        with CeleryDeployment() as site:
            site.configure(options={'hide': HIDE}, task_acks_late=True)
            running = run.delay('running', 'purged')
            removed = [run.delay(label) for label in ('removed', 'removed', 'returned')]
            worker = site.worker(pool, '-c', '1')
            site.wait_for_run('running')
            body = site.messages('celery')[-1]['body']
            cli(site.node, 'queue', 'purge', 'shop/celery', '--yes').check_returncode()
            wait(lambda: worker.output().count('lost the claim') == 4, 'the loss of all claims')
            dropped = re.findall(r"task '(.*?)' .*will not start", worker.output())
            checks.equal('the log names the tasks that will not start', sorted(dropped), sorted(each.id for each in removed))
            site.call('PUT', 'celery/again', body)
            checks.check(f'{pool}: their slots are free at once', eventually(lambda: site.messages('celery')[0]['claims'], TIMEOUT))
            site.open_gate('purged')
            run.delay('later').get(TIMEOUT)
            checks.equal('removed tasks do not start, unless they are delivered again', site.runs(), ['running', 'returned', 'later'])
            checks.equal('they get no state', [each.state for each in (running, *removed)], ['SUCCESS', 'PENDING', 'PENDING', 'SUCCESS'])
            checks.equal('and Celery forgets them', site.app.control.inspect(timeout=TIMEOUT, limit=1).reserved(), {'w0@test': []})


def many_removed_tasks(checks):
    """More than Python could drop by recursion, and than a worker could at one for each turn of its loop."""
    count = 400
    with CeleryDeployment() as site:
        site.configure(options={'hide': 2 * HIDE}, task_acks_late=True, worker_prefetch_multiplier=count + 1)
        run.delay('running', 'purged')
        for _ in range(count):
            run.apply_async(['removed'], ignore_result=True)
        worker = site.worker('prefork', '-c', '1')
        wait(lambda: worker.output().count('] received') == count + 1, 'the prefetch')
        cli(site.node, 'queue', 'purge', 'shop/celery', '--yes').check_returncode()
        wait(lambda: worker.output().count('will not start') == count, 'the loss of all claims')
        site.open_gate('purged')
        run.delay('later')
        checks.check('a worker continues at once after a purge', eventually(lambda: site.runs() == ['running', 'later'], 20), site.runs())


def forbidden_consumer(checks):
    with CeleryDeployment(cluster_with_tls_and_keys()) as site:
        key = site.worker_key('celery*')
        app = site.configure(f'burrows://:{key}@127.0.0.1:{site.node.front}/v1.0/shop', {'ca_file': matrix.certificates() + '/http-ca.pem'})
        workers = [site.worker(pool) for pool in ('prefork', 'gevent')]
        for queue, exchange_type in (('mail', 'direct'), ('a/b', 'direct'), ('celery-headers', 'headers')):
            app.control.add_consumer(queue, exchange_type=exchange_type)
            for worker in workers:
                worker.wait_for_output(f'cannot consume from {queue!r}')
        app.control.add_consumer('celery-new')
        checks.equal('the workers go on', run.apply_async(['new'], queue='celery-new').get(TIMEOUT), 'new')

        def queues():
            replies = app.control.inspect(timeout=TIMEOUT, limit=2).active_queues()
            return [sorted(queue['name'] for queue in reply) for reply in replies.values()]

        checks.check('without the wrong queues', eventually(lambda: queues() == [['celery', 'celery-new']] * 2, TIMEOUT), queues())


def missing_methods(checks):
    script = """
from celery import Celery, group
del group._freeze_group_tasks
import burrow.celery
print(Celery(broker='%s').send_task('add', task_id='sent'))
"""
    with CeleryDeployment() as site:
        site.configure()
        sender = site.python('-c', script % site.url)
        checks.equal('without a method, tasks are still sent', (sender.exit_code(), len(site.messages('celery'))), (0, 1))
        checks.check('and a warning names it', 'has no `_freeze_group_tasks`' in sender.output(), sender.output())
