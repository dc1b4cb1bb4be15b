"""The option `keep_failed`, and the incidents of incidents.py and on_call.py with Celery."""
import json
import types

from frameworks import celery_app as tasks
from frameworks.celery_deployment import TIMEOUT, CeleryDeployment
from frameworks.deployment import NODE_ARGUMENTS
from support.burrow_cluster import Cluster
from support.burrow_node import ROOT
from support.cli_run import cli
from support.waiting import eventually, wait

KEEP = {'keep_failed': 'true'}  # as from the environment


def apply_definitions(site):
    cli(site.node, 'apply', '-f', ROOT + '/deploy/clients/python/burrow/celery/definitions.yaml', '--yes').check_returncode()


def dead_errors(site):
    """The type of exception of each dead letter, with its task's id."""
    return sorted((message['meta']['task-id'], message['last_error']['text'].split(':')[0].rpartition('.')[2])
                  for message in site.messages('celery.dead'))


def check_final_failures(checks, pool, acks_late, has_rule=True):
    expected = {'raise': 'ValueError', 'retry': 'KeyError', 'reject': 'Reject'}
    if pool == 'prefork':
        expected.update(soft='SoftTimeLimitExceeded', lost='WorkerLostError')
    if pool in ('prefork', 'gevent'):
        expected.update(hard='TimeLimitExceeded')
    with CeleryDeployment() as site:
        app = site.configure(options=KEEP, task_acks_late=acks_late)
        if has_rule:
            apply_definitions(site)
        else:
            site.call('PUT', 'celery/~settings', {'priorities': 10})
        worker = site.worker(pool)
        limits = {'soft': {'soft_time_limit': 0.3}, 'hard': {'time_limit': 1}}
        for way in ('ignore', 'succeed', *expected):
            tasks.ends.apply_async([way], task_id=way, **limits.get(way, {}))
        if pool == 'prefork':
            tasks.ends.apply_async(['revoked'], task_id='revoked')
            site.wait_for_run('revoked')
            app.control.revoke('revoked', terminate=True)
            wait(lambda: app.AsyncResult('revoked').state == 'REVOKED', 'the revocation')
        wait(lambda: len(dead_errors(site)) >= len(expected), 'the dead letters', TIMEOUT)
        site.wait_until_empty('celery')
        worker.process.terminate()
        worker.exit_code()
        name = f'{pool}, acks_late={acks_late}' + ('' if has_rule else ', without a rule')
        checks.equal(f'{name}: each final failure is one dead letter', dead_errors(site), sorted(expected.items()))
        checks.equal(f'{name}: tasks run as without the option', sorted(run for run in site.runs() if run != 'revoked'),
                     sorted(['ignore', 'succeed', 'retry', *expected]))
        checks.equal(f'{name}: and have their results', [app.AsyncResult(way).state for way in ('raise', 'succeed')], ['FAILURE', 'SUCCESS'])
        checks.check(f'{name}: queue dead shows them', eventually(lambda: 'ValueError' in cli(site.node, 'queue', 'dead').stdout, TIMEOUT))


def kept_failures(checks):
    check_final_failures(checks, 'prefork', False)


def kept_failures_elsewhere(checks):
    for pool, acks_late in ('prefork', True), ('threads', False), ('solo', True), ('gevent', False):
        check_final_failures(checks, pool, acks_late)
    check_final_failures(checks, 'threads', True, has_rule=False)


def rerun_with_worker_key(checks):
    with CeleryDeployment(Cluster(1, [*NODE_ARGUMENTS, '--auth=keys'])) as site:
        key = site.worker_key('celery*')
        apply_definitions(site)
        site.configure(f'burrow://:{key}@127.0.0.1:{site.node.http}/v1.0/shop', KEEP)
        site.worker('threads')
        result = (tasks.send_mail.s(to='änn@example.org').set(priority=7) | tasks.collect.s()).delay()
        letter, = wait(lambda: json.loads(cli(site.node, 'queue', 'messages', 'shop/celery.dead', '--output', 'json').stdout), 'the copy')
        checks.equal('the copy has its origin and priority', (letter['dead_letter']['queue'], letter['priority']), ('celery', 7))
        site.open_gate('mail-server')
        cli(site.node, 'queue', 'redrive', 'shop/celery.dead', '--wait').check_returncode()
        checks.check('after a redrive the result is a success, and the chain continues',
                     eventually(lambda: (result.parent.backend.get_task_meta(result.parent.id, cache=False)['status'], 'callback' in site.runs()) == ('SUCCESS', True), TIMEOUT))


def incidents(checks):
    from frameworks.incidents import walk_through  # only these cases need a browser
    with CeleryDeployment() as site:
        app = site.configure(options=KEEP)
        apply_definitions(site)
        walk_through(checks, site, types.SimpleNamespace(
            name='celery', queue='celery', dead_queue='celery.dead', sync='shop.sync', mail='shop.send_mail', start_worker=site.worker,
            send=lambda task, **kwargs: app.send_task(task, kwargs=kwargs).id, send_renamed=lambda: app.send_task('shop.old_name', [17]),
            renamed_text='task shop.old_name is not registered', renamed_page='#dead'))


def on_call(checks):
    from frameworks.on_call import cluster_with_keys, create_owner, walk_through
    with CeleryDeployment(cluster_with_keys()) as site:
        app = site.configure(f'burrow://:{create_owner(site)}@127.0.0.1:{site.node.http}/v1.0/shop', task_acks_late=True)
        apply_definitions(site)

        def start_worker(concurrency, hide):
            """It holds two tasks."""
            return site.worker('prefork', '-c', str(concurrency), '--prefetch-multiplier', str(2 // concurrency), '--without-mingle',
                               broker_transport_options={'hide': hide})

        walk_through(checks, site, types.SimpleNamespace(
            name='celery', queue='celery', export='shop.export', sync='shop.sync', resize='shop.resize', charge='shop.charge',
            send=lambda task, **kwargs: app.send_task(task, kwargs=kwargs).id, start_worker=start_worker,
            send_deferred=lambda: ('shop.poll', app.send_task('shop.poll').id)))
