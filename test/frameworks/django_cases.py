"""The test's own process enqueues tasks, and `burrow_worker` runs them."""
import asyncio
import contextlib
import datetime
import json
import os
import re
import types
from unittest import mock

import psycopg
from django.tasks import signals
from django.test import override_settings
from django.utils import timezone

from bench.rivals import Postgres
from frameworks import on_call as five_incidents
from frameworks.deployment import (NODE_ARGUMENTS, Deployment, ForwardProxy, check_rule_returns, check_settings_return, cluster_with_tls_and_keys,
                                   dev_node, error_of, logged_warnings, variables_of)
from frameworks.django_tasks import charge, fails_once, fails_unprintably, fatal, multiply, query, resize, run, send_mail, sync
from frameworks.incidents import walk_through
from support import matrix
from support.cli_run import cli
from support.manual_pages import block_with, pasted
from support.ports import free_ports
from support.scheduled import set_clock
from support.stand_in import StandIn
from support.waiting import eventually, wait
from workers.name_cases import NameProxy


def use_backend(options):
    override_settings(TASKS={'default': {'BACKEND': 'burrow.django.Backend', 'QUEUES': [], 'OPTIONS': options}}).enable()


class Project(Deployment):
    def configure(self, **options):
        self.options = {'URL': f'http://127.0.0.1:{self.node.http}/v1.0/shop', **options}
        use_backend(self.options)

    def manage(self, *arguments, **variables):
        return self.python('-m', 'django', *arguments, '--settings=frameworks.django_settings',
                           TASK_OPTIONS=json.dumps(self.options), **variables)

    def work_until_empty(self, *arguments, **variables):
        worker = self.manage('burrow_worker', '--exit-when-empty', *arguments, **variables)
        worker.exit_code()
        return worker.output()

    def paste(self, checks, script):
        pasted(checks, script, str(self.directory), "the manual's commands run",
               BURROW_ENDPOINT=f'http://127.0.0.1:{self.node.admin}', BURROW_DATA=self.node.data)

    def edit_record(self, id, **fields):
        path = f'django.results/{id}'
        self.call('PUT', path, {**self.call('GET', path + '?detail=body').json(), **fields})


def reaches(result, status):
    wait(lambda: result.refresh() or result.status == status, f'{result.task.name} to be {status}')
    return result


def features(checks):
    with Project() as site:
        site.configure()
        enqueued = []
        signals.task_enqueued.connect(lambda task_result, **_: enqueued.append(task_result.id), weak=False)
        ids = [run.using(priority=priority).enqueue(priority).id for priority in (-100, -1, 0, 1, 100)]
        checks.equal('task_enqueued is sent', enqueued, ids)
        large = asyncio.run(multiply.aenqueue('ü' * 1_000_000, b=2))
        checks.equal('a worker without set-up is silent', site.work_until_empty('--queue', 'default'), '')
        checks.equal('priorities order the tasks', site.runs(), ['100', '1', '0', '-1', '-100'])
        checks.equal('another queue waits', multiply.get_result(large.id).status, 'READY')
        site.manage('burrow_worker')
        found = multiply.get_result(reaches(large, 'SUCCESSFUL').id)
        checks.equal('an async task has its arguments and result', (len(found.args[0]), found.kwargs, len(found.return_value)),
                     (1_000_000, {'b': 2}, 2_000_000))
        due = timezone.now() + datetime.timedelta(seconds=2)
        delayed = reaches(run.using(run_after=due).enqueue(), 'SUCCESSFUL')
        checks.check('run_after delays a task', due - datetime.timedelta(milliseconds=50) <= delayed.started_at <= delayed.finished_at)
        retried = reaches(fails_once.enqueue(True), 'SUCCESSFUL')
        checks.equal('Retry runs it again', (retried.attempts, len(retried.errors), retried.return_value), (2, 1, retried.id))
        checks.check('the signals are sent', eventually(lambda: site.runs()[-3:] == ['RUNNING', 'RUNNING', 'SUCCESSFUL']), site.runs())
        failed = reaches(fails_once.enqueue(False), 'FAILED')
        checks.equal('an exception fails a task', [error.exception_class for error in failed.errors], [KeyError])
        wait(lambda: site.messages('default-dead'), 'the dead letter')
        cli(site.node, 'queue', 'redrive', 'shop/default-dead', '--yes')
        checks.equal('which can be redriven', reaches(failed, 'SUCCESSFUL').attempts, 2)
        oversized = reaches(multiply.enqueue('x' * (2 << 20), 9), 'FAILED')
        checks.check('so does a result that is too large', 'too-large' in oversized.errors[0].traceback and eventually(lambda: site.messages('mail-dead')))
        for id in ('unknown', '~settings', ''):
            checks.check(f'the result {id!r} does not exist', error_of(lambda: run.get_result(id)).startswith('TaskResultDoesNotExist'))


class RequestProxy(StandIn):
    """Records the requests for records, and can lose the response to the first conditional write."""

    def __init__(self, port):
        super().__init__(port, '')
        self.methods, self.loses_response = [], False

    def pass_on(self, request, status, fields, body):
        if re.search('/django.results/[0-9a-f]{32}', request.path):
            self.methods.append(request.command)
        if self.loses_response and 'If-Match' in request.headers:
            self.loses_response, request.close_connection = False, True
        else:
            super().pass_on(request, status, fields, body)


def unread_record(checks):
    with Project() as site, contextlib.closing(RequestProxy(site.node.http)) as proxy:
        site.configure(URL=proxy.url + '/v1.0/shop')
        plain = run.enqueue('plain')
        site.work_until_empty('--queue', 'default')
        checks.equal('a task writes its record three times, and never reads it', proxy.methods, ['PUT'] * 3)
        checks.equal('and has one attempt', reaches(plain, 'SUCCESSFUL').attempts, 1)
        site.edit_record(run.enqueue('finished').id, status='SUCCESSFUL', finished_at=1)
        site.call('DELETE', 'django.results/' + run.enqueue('deleted').id)
        site.work_until_empty('--queue', 'default')
        checks.equal('a record that has changed or is gone is noticed', site.runs(), ['plain', 'deleted'])
        unconfirmed, proxy.loses_response = run.enqueue('unconfirmed'), True
        site.work_until_empty('--queue', 'default')
        checks.equal('a lost response adds no attempt', (reaches(unconfirmed, 'SUCCESSFUL').attempts, proxy.loses_response), (1, False))


def named_worker(checks):
    with Project() as site, contextlib.closing(NameProxy(site.node.http)) as proxy:
        site.configure(URL=proxy.url + '/v1.0/shop')
        result = run.using(run_after=timezone.now() + datetime.timedelta(days=1)).enqueue()
        site.call('PUT', 'default/~settings', {'keep_finished': 600})
        site.call('POST', f'default/{result.id}?hide=0&run_now=true')
        site.work_until_empty('--queue', 'default', '--worker-name', 'billing')
        ending = site.call('GET', f'default/~jobs/{result.id}').json()
        checks.equal('run_now overrides run_after, and the ending has a kind and a time', (ending['state'], ending.get('kind'), 'running_ms' in ending),
                     ('done', 'frameworks.django_tasks.run', True))
        checks.equal('--worker-name names the worker', proxy.echoes, {'billing'})


def other_senders(checks):
    with Project() as site:
        site.configure()
        site.paste(checks, block_with('deploy/manual/django.md', 'schedule set').replace('shop.tasks.clean_up', run.module_path))
        for _ in range(2):
            site.call('POST', 'default/~schedules/nightly/~run')
            site.call('PUT', 'default/reused', {'task': run.module_path, 'args': ['named']})
            checks.equal('the worker is silent', site.work_until_empty(), '')
        checks.equal('a schedule and a reused name run each time', site.runs(), ['scheduled', 'named'] * 2)
        site.call('PUT', 'default/foreign', 'hello')
        site.call('PUT', 'default/plain', {'task': 'frameworks.runs.record_run', 'args': ['plain']})
        site.call('PUT', 'default/new', {'task': 'frameworks.django_tasks.added'})
        site.work_until_empty()
        checks.equal('unknown tasks wait', [(each['id'], each['claims']) for each in site.messages('default')], [('plain', 0), ('new', 0)])
        site.edit_record('plain', unknown_since=timezone.now().timestamp() - 3600)
        site.manage('burrow_worker', IS_NEW_RELEASE='1')
        site.wait_until_empty('default')
        checks.equal('a new worker runs its task, but no plain function', site.runs()[4:], ['added'])
        checks.check('which fails after an hour', eventually(lambda: [each['id'] for each in site.messages('default-dead')] == ['foreign', 'plain']))


def failed_tasks(checks):
    with Project() as site:
        site.configure()
        site.call('PUT', 'default/~settings', {'priorities': 10})
        site.call('PUT', 'mail/~settings', {'priorities': 10, 'dead_letter': {'queue': 'dead', 'max_claims': 1}})
        failed = fails_once.enqueue(False)
        last = fails_once.using(queue_name='mail').enqueue(True)
        site.work_until_empty()
        letters = wait(lambda: site.messages('default-dead'), 'the dead letter')
        checks.equal('without a rule, a failed job moves to NAME-dead and does not expire',
                     (reaches(failed, 'FAILED').attempts, site.messages('default'), [each['ttl'] for each in letters]), (1, [], [0]))
        cli(site.node, 'queue', 'redrive', 'shop/default-dead', '--wait').check_returncode()
        checks.equal('nor after a redrive', [each['ttl'] for each in site.messages('default')], [0])
        site.work_until_empty()
        checks.equal('which runs it', reaches(failed, 'SUCCESSFUL').attempts, 2)
        checks.equal('Retry fails a last attempt', reaches(last, 'FAILED').errors[0].exception_class.__name__, 'Retry')
        for queue, attempts in (('mail', 1), ('default', 10)):
            result = fatal.using(queue_name=queue).enqueue()
            wait(lambda: (site.work_until_empty('--hide', '1'), result.refresh()) and result.is_finished, 'the failure', 180)
            checks.equal(f'a task that kills its workers fails in {queue}', (result.status, result.attempts), ('FAILED', attempts))


def refused_rejection(checks):
    with Project() as site:
        site.configure()
        queue, failed = 'default', fails_once.enqueue(False)
        for _ in range(8):  # the most moves that a message can make
            job, = site.call('POST', queue + '?hide=60&wait=20&detail=full').json()
            site.call('POST', queue + '/~settle', {'messages': [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'reject'}]})
            queue += '-dead'
        wait(lambda: site.messages(queue), 'the last move')
        output = site.work_until_empty(MORE_QUEUES=queue)
        checks.equal('a failed job that cannot move is finished', (reaches(failed, 'FAILED').attempts, site.messages(queue)), (1, []))
        checks.check('with a warning', 'no dead-letter queue accepts it' in output, output)


def deleted_rule(checks):
    with Project() as site:
        site.configure()
        site.manage('burrow_worker')
        check_rule_returns(checks, site, 'default', run.enqueue)


def after_a_year(checks):
    """Django's part of test/node/defaults_year_test.py."""
    with Project() as site:
        site.configure()
        site.call('PUT', 'mail/~settings', {'priorities': 10})  # which has no rule
        failed = [fails_once.using(queue_name=queue).enqueue(False).id for queue in ('default', 'mail')]
        site.work_until_empty()
        waiting = run.enqueue('waiting').id
        site.call('PUT', 'control/expiring?ttl=1209600', 'x')
        site.node.kill()
        set_clock([site.node], (timezone.now() + datetime.timedelta(days=365)).isoformat())
        site.cluster.grow()
        site.wait_until_empty('control')
        checks.equal('waiting and failed tasks are kept', [each['id'] for queue in ('default', 'default-dead', 'mail-dead') for each in site.messages(queue)],
                     [waiting, *failed])
        site.work_until_empty()
        checks.equal('a task runs although its record has expired', run.get_result(waiting).return_value, 'waiting')


def unprintable_errors(checks):
    with Project() as site:
        site.configure()
        expected = {'text': 'Unprintable', 'syntax': 'SyntaxError', 'rejected': 'Reject'}
        results = [fails_unprintably.enqueue(way) for way in expected]
        site.work_until_empty()
        for result, (way, name) in zip(results, expected.items()):
            result.refresh()
            errors = [(error.exception_class.__name__, 'in fails_unprintably' in error.traceback) for error in result.errors]
            checks.equal(f'{way}: the task fails with its own error', (result.status, errors), ('FAILED', [(name, True)]))
        checks.check('each becomes a dead letter', eventually(lambda: len(site.messages('default-dead')) == len(expected)))
        checks.equal('after one run', sorted(site.runs()), sorted(expected))


def scheduled_id(checks):
    with Project() as site:
        site.configure()
        site.call('PUT', 'default/~schedules/hourly', {'every': 3600, 'message': {'body': {'task': run.module_path, 'id': 'fixed'}}})
        for _ in range(2):
            site.call('POST', 'default/~schedules/hourly/~run')
            site.work_until_empty()
        checks.equal('a schedule with an id in its body runs each time', site.runs(), ['scheduled'] * 2)


def moved_task(checks):
    with Project() as site:
        site.configure()
        site.call('PUT', 'mail/~settings', {'keep_finished': 600})
        for queue in ('default', 'mail'):
            result = run.using(queue_name=queue).enqueue()
            cli(site.node, 'queue', 'redrive', f'shop/{queue}', '--to', 'elsewhere', '--yes').check_returncode()
            error = reaches(result, 'FAILED').errors[0].traceback
            checks.check(f'a task that has left {queue} may have been moved', 'deleted or moved' in error, error)


def settings_as_text(checks):
    origin = f'http://127.0.0.1:{free_ports(1)[0]}'
    with Project() as site, contextlib.closing(ForwardProxy(site.node.http, origin)) as proxy, logged_warnings() as logged:
        site.configure(URL=origin + '/v1.0/shop', DEADLINE='0')
        with mock.patch.dict(os.environ, https_proxy=proxy.url):
            error = error_of(run.enqueue)
        checks.check('the error advises the option', 'pass the option `PROXY`' in error, error)
        site.configure(URL=origin + '/v1.0/shop', PROXY=proxy.url, NODES=None, KEY='', DEADLINE='5', RESULT_TTL='60')
        result = run.enqueue()
        checks.equal('which senders and workers use', (site.work_until_empty(), reaches(result, 'SUCCESSFUL').return_value, logged), ('', 'scheduled', []))
        site.configure(URL=f'http://127.0.0.1:{site.node.http}/v1.0/shop"')
        run.get_backend()
        checks.check('a slip in the URL gets a warning', """'shop"'""" in ''.join(logged), logged)


def last_statements(database):
    with psycopg.connect(host='127.0.0.1', port=database.ports[0], user='postgres') as connection:
        return connection.execute("SELECT pid, query FROM pg_stat_activity WHERE query LIKE 'SELECT _, pg_sleep%' ORDER BY pid").fetchall()


def pooled_connections(checks):
    with Project() as site, Postgres(1) as database:
        site.configure()
        site.manage('burrow_worker', '--concurrency=4', DATABASE_PORT=str(database.ports[0]), HAS_POOL='1')
        for name in ('tasks use a pool', 'also after a restart of the database'):
            results = [query.enqueue(number) for number in range(8)]
            wait(lambda: all(result.refresh() or result.is_finished for result in results), 'the tasks')
            checks.equal(name, [result.status for result in results], ['SUCCESSFUL'] * 8)
            before, unrelated = last_statements(database), run.enqueue()
            wait(lambda: unrelated.refresh() or unrelated.is_finished, 'a task without a query')
            checks.check('a task without a query leaves the pool alone', before and last_statements(database) == before, before)
            database.crash_and_restart(60)
            wait(lambda: database.log_tail().rstrip().endswith('ready to accept connections'), 'PostgreSQL')


def new_pooled_connections_break(checks):
    def errors_after(broken, pool='HAS_POOL'):
        with Project() as site:
            site.configure()
            site.manage('burrow_worker', DATABASE_PORT=str(database.ports[0]), BROKEN_CONNECTIONS=str(broken), **{pool: '1'})
            result = query.enqueue(1)
            wait(lambda: result.refresh() or result.is_finished, 'the task')
            return [error.exception_class_path for error in result.errors]

    with Postgres(1) as database:
        checks.equal('a task waits for a connection that works', errors_after(4), [])
        checks.equal('if none does, it fails with the error of the database', errors_after(1000), ['django.db.utils.OperationalError'])
        checks.equal("another backend's pool is left alone", errors_after(0, 'HAS_GEVENT_POOL'), [])


def wrong_settings(checks):
    with Project() as site:
        site.node.kill()
        site.configure(KEY_FILE='missing')
        checks.equal('other commands need neither a node nor the key', site.manage('check', '--fail-level=DEBUG').exit_code(), 0)
        check = site.manage('check', '--deploy')
        checks.check('--deploy notes the file, without a warning', check.exit_code() == 0 and 'cannot read' in check.output().partition('INFOS:')[2], check.output())
        for options, arguments, advice in (({'KEY_FILE': 'missing'}, [], 'cannot read'), ({'URL': 'shop'}, [], '/v1.0/ACCOUNT'),
                                           ({'KEYFILE': 'x'}, [], 'KEY_FILE'), ({}, ['--queue', 'typo'], 'not in the QUEUES'),
                                           ({'DEADLINE': 0}, [], 'no response')):
            site.configure(**options)
            output = site.work_until_empty(*arguments)
            checks.check(f'the error mentions {advice}', advice in output, output)


def wrong_access(checks):
    with Project(cluster_with_tls_and_keys()) as site:
        key = site.worker_key('default', 'django.results')
        address = f'127.0.0.1:{site.node.front}/v1.0/shop'
        valid = {'URL': f'https://{address}', 'KEY': key + '\n', 'CA_FILE': matrix.certificates() + '/http-ca.pem'}
        for options, *advice in (({'KEY': None, 'KEY_FILE': key}, '`KEY_FILE` contains a key'),
                                 ({'KEY_FILE': 'file'}, '`KEY`', 'not both'),
                                 ({'URL': f'burrows://:{key}@{address}'}, 'start it with https://', 'option `KEY`'),
                                 ({'URL': f'burrow://{address}'}, 'start it with http://'),
                                 ({'URL': f'https://{address},https://{address}'}, '`NODES`'),
                                 ({'NODES': 5}, '`NODES` must be'), ({'CA_FILE': 5}, '`CA_FILE` must be'), ({'KEY': [key]}, '`KEY` must be'),
                                 ({'PROXY': 'localhost'}, '`PROXY` must be'), ({'RESULT_TTL': 'long'}, '`RESULT_TTL` must be'),
                                 ({'RESULT_TTL': 0}, ': `RESULT_TTL` must be above 0'), ({'DEADLINE': -1}, '`DEADLINE` cannot be negative'),
                                 ({'KEY': None}, 'shop/django.results', '`KEY_FILE`'),
                                 ({'CA_FILE': None}, 'shop/django.results', '`CA_FILE`'),
                                 ({'CA_FILE': 'missing'}, 'cannot read'),
                                 ({}, 'shop/mail', '`KEY`')):
            site.configure(**valid | options)
            error = error_of(lambda: multiply.enqueue(1, 1))
            checks.check(f'the error mentions {advice}, and no key', all(each in error for each in advice) and key not in error, error)
            frames = variables_of(lambda: multiply.enqueue(1, 1))
            checks.check('nor does a variable', frames and key not in str(frames), frames)
        output = site.work_until_empty()
        checks.check("so does a worker's", 'CommandError: shop/mail' in output and '`KEY`' in output, output)
        older = site.python('-c', 'import django; django.VERSION = (3, 2, 0, "final", 0); import burrow.django')
        checks.check('an older Django is refused', older.exit_code() and 'needs Django 6' in older.output(), older.output())


def settings_return(checks):
    with dev_node() as node:
        use_backend({'URL': node.url})
        check_settings_return(checks, node, 'default', run.using(priority=100).enqueue)


def production(checks):
    matrix.choose('tls,nginx,keys')
    with Project(matrix.Cluster(NODE_ARGUMENTS)) as site, Postgres(1) as database:
        key_file = str(site.directory / 'worker.key')
        cli(site.node, 'tenant', 'create', 'shop')
        cli(site.node, 'key', 'create', 'shop', '--role', 'worker', '--queue', 'default', '--queue', 'django.results', '--out', key_file)
        site.paste(checks, block_with('deploy/manual/django.md', 'queue settings'))
        site.configure(URL=f'https://127.0.0.1:{site.node.front}/v1.0/shop', KEY_FILE=key_file, DEADLINE=60,
                       CA_FILE=matrix.certificates() + '/http-ca.pem', NODES=[f'127.0.0.1:{each.front}' for each in site.cluster.members])

        def start_worker():
            return site.manage('burrow_worker', '--queue=default', '--concurrency=4', '--hide=10', DATABASE_PORT=str(database.ports[0]))

        def check_queries(name, meanwhile=lambda: None):
            results = [query.enqueue(number) for number in range(24)]
            meanwhile()
            checks.equal(name, [reaches(result, 'SUCCESSFUL').return_value for result in results], list(range(24)))

        worker = start_worker()
        check_queries('tasks use the database')
        database.crash_and_restart(60)
        wait(lambda: database.log_tail().rstrip().endswith('ready to accept connections'), 'PostgreSQL')
        check_queries('also after its restart')
        checks.equal('a correct set-up is silent', worker.output(), '')
        check_queries('and while a node dies', site.node.kill)
        interrupted = reaches(run.enqueue('interrupted', 'kill'), 'RUNNING')
        site.kill(worker)
        reaches(interrupted, 'READY')
        site.open_gate('kill')
        worker = start_worker()
        checks.equal("a killed worker's task runs again", len(set(reaches(interrupted, 'SUCCESSFUL').worker_ids)), 2)
        checks.equal('SIGTERM stops the worker', worker.stop(), 0)


def incidents(checks):
    with Project() as site:
        site.configure()
        tasks = {task.module_path: task for task in (sync, send_mail)}
        renamed = {'messages': [{'body': {'task': 'shop.tasks.old_name', 'args': [17]}, 'meta': {'task': 'shop.tasks.old_name'}}]}
        walk_through(checks, site, types.SimpleNamespace(
            name='django', queue='default', dead_queue='default-dead', sync=sync.module_path, mail=send_mail.module_path,
            start_worker=lambda: site.manage('burrow_worker'), send=lambda task, **kwargs: tasks[task].enqueue(**kwargs).id,
            send_renamed=lambda: site.call('POST', 'default/~messages', renamed),
            renamed_text='InvalidTask: cannot import shop.tasks.old_name', renamed_page='#queue/shop/default'))


def on_call(checks):
    with Project(five_incidents.cluster_with_keys()) as site:
        site.configure(KEY=five_incidents.create_owner(site))
        site.paste(checks, block_with('deploy/manual/django.md', 'queue settings'))
        tasks = {task.module_path: task for task in (run, sync, resize, charge)}
        tomorrow = timezone.now() + datetime.timedelta(days=1)
        five_incidents.walk_through(checks, site, types.SimpleNamespace(
            name='django', queue='default', export=run.module_path, sync=sync.module_path, resize=resize.module_path,
            charge=charge.module_path, send=lambda task, **kwargs: tasks[task].enqueue(**kwargs).id,
            send_deferred=lambda: (run.module_path, run.using(run_after=tomorrow).enqueue('deferred').id),
            start_worker=lambda concurrency, hide: site.manage('burrow_worker', '--queue=default', f'--concurrency={concurrency}', f'--hide={hide}')))


CASES = (incidents, on_call, features, unread_record, named_worker, other_senders, failed_tasks, refused_rejection, deleted_rule, after_a_year,
         unprintable_errors, scheduled_id, moved_task, settings_as_text, pooled_connections,
         new_pooled_connections_break, wrong_settings, settings_return, wrong_access, production)
