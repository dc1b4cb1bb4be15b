"""A failed task is kept although Celery's handling fails too, the views find it, and a lost child ends no chord."""
import json

import celery
from celery import chord

from frameworks import celery_app as tasks
from frameworks.celery_deployment import POOLS, TIMEOUT, CeleryDeployment
from frameworks.celery_incidents import KEEP, dead_errors
from frameworks.deployment import NODE_ARGUMENTS, check_rule_returns, logged_warnings
from support.burrow_cluster import Cluster
from support.cli_run import cli
from support.ports import free_ports
from support.waiting import eventually, wait

SET_UPS = [(pool, acks_late) for pool in POOLS for acks_late in (False, True)]


def check_kept(checks, site, name, expected, retries=()):
    """Afterwards, only `retries` may wait in the queue, and no claim may be left."""
    def waiting():
        return sorted((message['meta']['task-id'], message['claims']) for message in site.messages('celery'))

    eventually(lambda: len(dead_errors(site)) >= len(expected) and waiting() == [(id, 0) for id in sorted(retries)], TIMEOUT)
    worker = site.processes[-1]
    worker.process.terminate()
    worker.exit_code()
    checks.equal(f'{name}: each task leaves one dead letter with its own error, or its retry',
                 (dead_errors(site), waiting()), (sorted(expected.items()), [(id, 0) for id in sorted(retries)]))


def check_failing_hooks(checks, pool, acks_late):
    with CeleryDeployment() as site:
        site.configure(options=KEEP, task_acks_late=acks_late)
        site.worker(pool)
        expected = dict.fromkeys(('on_failure', 'first_on_failure', 'after_return', 'link_error'), 'ValueError')
        tasks.FRAGILE_HOOKS['on_retry'].apply_async(['later'], task_id='on_retry')
        tasks.fragile.apply_async(['raise'], task_id='link_error', link_error=tasks.alarm.s())
        for hook in ('on_failure', 'first_on_failure', 'after_return'):
            tasks.FRAGILE_HOOKS[hook].apply_async(['raise'], task_id=hook)
        if pool != 'prefork':
            expected.update(exit='SystemExit', cancelled='CancelledError')
            for way in ('exit', 'cancelled'):
                tasks.fragile.apply_async([way], task_id=way)
        check_kept(checks, site, f'{pool}, acks_late={acks_late}', expected, ['on_retry'])


def failing_hooks(checks):
    check_failing_hooks(checks, 'prefork', True)
    check_failing_hooks(checks, 'threads', False)


def failing_hooks_elsewhere(checks):
    for pool, acks_late in SET_UPS:
        if (pool, acks_late) not in (('prefork', True), ('threads', False)):
            check_failing_hooks(checks, pool, acks_late)


def eventlet_pool(checks):
    with CeleryDeployment() as site:
        site.configure(options=KEEP)
        site.worker('eventlet')
        tasks.fragile.apply_async(['raise'], task_id='failed')
        check_kept(checks, site, 'eventlet', {'failed': 'ValueError'})


def memory_errors(checks):
    """Celery ends the worker in some pools, so each task gets its own."""
    for pool, acks_late in SET_UPS:
        with CeleryDeployment() as site:
            site.configure(options=KEEP, task_acks_late=acks_late)
            expected = {}
            for task, way, error in ((tasks.fragile, 'memory', 'MemoryError'), (tasks.FRAGILE_HOOKS['memory_in_hook'], 'raise', 'ValueError')):
                site.worker(pool)
                expected[task.apply_async([way], task_id=way).id] = error
                check_kept(checks, site, f'{pool}, acks_late={acks_late}, {task.name}', expected)


def result_backend_down(checks):
    """Only the worker has the other backend. With gevent, Celery cannot even send a retry without it."""
    for pool, acks_late in SET_UPS:
        with CeleryDeployment() as site:
            site.configure(options=KEEP, task_acks_late=acks_late)
            site.worker(pool, result_backend=f'redis://127.0.0.1:{free_ports(1)[0]}', result_backend_always_retry=False,
                        result_backend_transport_options={'retry_policy': {'max_retries': 0}})
            expected, retries = {'raise': 'ValueError', 'succeed': 'ConnectionError', 'autoretry': 'TimeoutError'}, ['later']
            if pool == 'prefork':
                expected.update(lost='WorkerLostError')
            if pool == 'gevent':
                expected.update(autoretry='Reject', later='Reject')
                retries = []
            for way in (*retries, *expected):
                tasks.fragile.apply_async([way], task_id=way)
            if pool == 'prefork' and celery.VERSION >= (5, 7):
                retries.append(tasks.lost_retried.apply_async(['lost'], task_id='lost_retried').id)
                site.wait_for_run('lost', 2)
            check_kept(checks, site, f'{pool}, acks_late={acks_late}', expected, retries)
            checks.equal('autoretry_for runs it as usual', site.runs().count('autoretry'), 1 if pool == 'gevent' else 2)


def uncounted_parts(checks):
    """Before 5.7, Celery runs the part again. With its deduplication, every version skips it."""
    for name, kills_worker, settings in (
            ('its child dies', False, {'task_reject_on_worker_lost': celery.VERSION < (5, 7)}),
            ('its worker dies', True, {'worker_deduplicate_successful_tasks': True})):
        with CeleryDeployment() as site:
            site.configure(options={'hide': 3}, task_acks_late=True, **settings)
            worker = site.worker()
            result = chord([tasks.add.s(1, 1), tasks.uncounted.s(3, kills_worker)])(tasks.collect.s())
            if kills_worker:
                worker.exit_code()
                site.worker()
            values = result.get(TIMEOUT)
            site.wait_until_empty('celery')
            checks.equal(f'the callback runs once if a part has a result when {name}', (values, site.runs().count('callback')), ([2, 3], 1))


def automatic_rule(checks):
    def settings(queue):
        return site.call('GET', queue + '/~settings').json()

    def output(*words):
        return cli(site.node, 'queue', *words).stdout

    with CeleryDeployment() as site:
        site.configure(options=KEEP)
        tasks.fragile.apply_async(['raise'], task_id='failed')
        rule, dead = settings('celery')['dead_letter'], settings('celery.dead')
        checks.equal('a new queue has a rule, and its dead-letter queue none',
                     (rule['queue'], rule['max_claims'], dead['dead_letter'], dead['default_ttl']), ('celery.dead', 1000, None, 0))
        site.call('PUT', 'old/~settings', {'priorities': 10})
        worker = site.worker('threads', '-Q', 'celery,old')
        wait(lambda: dead_errors(site), 'the dead letter')
        checks.check('kinds counts the task', eventually(lambda: 'fragile.plain' in output('kinds', 'shop/celery'), TIMEOUT), output('kinds', 'shop/celery'))
        checks.check('why finds it', 'ValueError' in output('why', 'shop/celery', 'failed'), output('why', 'shop/celery', 'failed'))
        checks.check('show names its queue', 'celery.dead' in output('show', 'shop/celery'), output('show', 'shop/celery'))
        for _ in range(2):
            tasks.add.apply_async([1, 1], queue='old').get(TIMEOUT)
        warnings = [line for line in worker.output().splitlines() if 'no dead-letter rule' in line]
        command = 'burrow queue settings shop/old dead_letter.queue=celery.dead dead_letter.max_claims=1000'
        checks.check('a worker warns once of a queue without a rule', len(warnings) == 1 and command in warnings[0], warnings)

        with logged_warnings() as logged:
            site.configure(options={'keep_failed': 'failed'}).send_task('add')
        checks.check('a rule for another queue causes a warning', 'names celery.dead, but `keep_failed` names failed' in str(logged), logged)

        site.configure(options={'keep_failed': 'graves', 'prefix': 'a.'})
        site.call('PUT', 'a.graves/~settings', {'dead_letter': {'queue': 'a.loop', 'max_claims': 5}})
        for queue in ('loop', 'mail'):
            site.app.send_task('add', queue=queue)
        checks.equal('a rule follows the options', settings('a.mail')['dead_letter']['queue'], 'a.graves')
        checks.equal('if it is refused, the rest is set', (settings('a.loop')['dead_letter'], settings('a.loop')['priorities']), (None, 10))
        site.configure(options={'keep_failed': 'graves'})
        site.app.send_task('add', queue='graves')
        checks.equal('the dead-letter queue gets no rule as a task queue', (settings('graves')['dead_letter'], settings('graves')['default_ttl']), (None, 0))
        site.configure().send_task('add', queue='plain')
        checks.equal('nor does a queue without keep_failed', settings('plain')['dead_letter'], None)


def deleted_rule(checks):
    with CeleryDeployment() as site:
        site.configure(options=KEEP)
        worker = site.worker('threads')
        check_rule_returns(checks, site, 'celery', lambda: tasks.add.delay(1, 1))
        checks.check('without a warning', 'no dead-letter rule' not in worker.output(), worker.output())


def rule_beyond_limits(checks):
    with CeleryDeployment(Cluster(1, [*NODE_ARGUMENTS, '--auth=keys', '--limits-queues=2'])) as site:
        for queue, patterns in (('mail', ['mail']), ('other', ['other']), ('mail', [])):
            key = site.worker_key(*patterns, role='owner')
            site.configure(f'burrow://:{key}@127.0.0.1:{site.node.http}/v1.0/shop', KEEP).send_task('add', queue=queue, priority=9)
        messages = json.loads(cli(site.node, 'queue', 'messages', 'shop/mail', '--output', 'json').stdout)
        checks.equal('a key or quota that excludes the dead-letter queue stops no task', [each['priority'] for each in messages], [9, 9])


def fifo_with_worker_key(checks):
    with CeleryDeployment(Cluster(1, [*NODE_ARGUMENTS, '--auth=keys'])) as site:
        key = site.worker_key()
        for queue, settings in (('plain', ['priorities=10']), ('ordered', ['priorities=1', 'groups=fifo'])):
            cli(site.node, 'queue', 'settings', f'shop/{queue}.fifo', *settings).check_returncode()
        site.configure(f'burrow://:{key}@127.0.0.1:{site.node.http}/v1.0/shop')
        worker = site.worker('threads', '-Q', 'plain.fifo,ordered.fifo')
        for queue in ('plain.fifo', 'ordered.fifo') * 2:
            tasks.add.apply_async([1, 1], queue=queue, MessageGroupId='a').get(TIMEOUT)
        warnings = [line for line in worker.output().splitlines() if 'lacks the setting `groups`' in line]
        checks.check("a worker's key gets the warning, once", len(warnings) == 1 and 'shop/plain.fifo priorities=1 groups=fifo' in warnings[0], warnings)
