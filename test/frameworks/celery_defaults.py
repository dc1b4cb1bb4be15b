"""With only the URL, no task is deleted, stuck or repeated beyond what Celery's own contract says."""
import contextlib
import json
import re
import time

import celery

from frameworks import celery_app as tasks
from frameworks.celery_deployment import ALL_POOLS, TIMEOUT, CeleryDeployment, RecordingProxy
from frameworks.celery_incidents import KEEP
from frameworks.deployment import NODE_ARGUMENTS
from support.burrow_cluster import Cluster
from support.burrow_node import Client
from support.cli_run import cli
from support.ports import free_ports
from support.waiting import eventually, wait
from workers.harness import LONGEST_NAME


def dead_letters(site, queue='celery-dead'):
    return {message['meta']['task-id']: message for message in site.messages(queue)}


def check_rejected_tasks(checks, queue, dead_queue):
    with CeleryDeployment() as site:
        site.configure(task_acks_late=True, task_default_queue=queue)
        old = site.worker('threads', without_tasks=['add'])
        unknown = tasks.add.apply_async([2, 40], task_id='unknown', priority=7)
        tasks.ends.apply_async(['reject'], task_id='rejected')
        tasks.ends.apply_async(['raise'], task_id='failed')
        site.wait_until_empty(queue)
        letters = eventually(lambda: len(found := dead_letters(site, dead_queue)) == 2 and found) or {}
        checks.equal(f'an unknown and a rejected task are in {dead_queue} and never expire, and a failed one is acknowledged',
                     {name: (each['dead_letter']['queue'], each['ttl']) for name, each in letters.items()},
                     dict.fromkeys(['unknown', 'rejected'], (queue, 0)))
        checks.equal('with the reason and the priority', (letters['unknown']['last_error']['text'], letters['unknown']['priority']),
                     ('task add is not registered', 7))
        old.stop()
        cli(site.node, 'queue', 'redrive', f'shop/{dead_queue}', '--wait').check_returncode()
        checks.equal('nor do they expire after a redrive', [each['ttl'] for each in site.messages(queue)], [0, 0])
        site.worker('solo')
        checks.check('a redrive runs the task', eventually(lambda: unknown.backend.get_task_meta('unknown', cache=False)['result'] == 42, TIMEOUT))
        site.wait_for_run('reject', 2)
        checks.check('and one that is rejected again is kept again', eventually(lambda: list(dead_letters(site, dead_queue)) == ['rejected'], TIMEOUT))


def rejected_tasks(checks):
    check_rejected_tasks(checks, 'celery', 'celery-dead')


def refused_rejections(checks):
    check_rejected_tasks(checks, 'q' * LONGEST_NAME, 'celery.dead')


def refused_copies(checks):
    """With `keep_failed` and no rule, the worker makes the copy whatever a node would do with a rejection."""
    def is_delayed_for_an_hour(messages):
        return [3500 < each['hide'] <= 3600 and 'due' in each for each in messages] == [True]

    with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
        site.configure(options={**KEEP, 'hide': 3}, task_acks_late=True)
        site.call('PUT', 'celery/~settings', {'priorities': 10})
        worker = site.worker('threads', broker_url=proxy.celery_url)
        proxy.rules['/celery.dead/'] = 503
        tasks.ends.apply_async(['reject'], task_id='rejected')
        wait(lambda: any('/celery.dead/' in each for each in proxy.requests), 'the copy')
        seen = len(proxy.requests)
        wait(lambda: sum('~extend' in each for each in proxy.requests[seen:]) > 3, 'more than `hide` to pass')
        checks.equal('a task stays claimed until its copy is stored', [each['claims'] for each in site.messages('celery')], [1])
        proxy.rules.clear()
        site.wait_until_empty('celery')
        checks.equal('and then leaves its queue', (len(site.messages('celery.dead')), site.runs()), (1, ['reject']))
        worker.stop()
        site.worker('threads', '-Q', 'celery.dead')
        checks.check('a task that is rejected in the dead-letter queue is not deleted',
                     eventually(lambda: is_delayed_for_an_hour(site.messages('celery.dead')), TIMEOUT))
    with CeleryDeployment(Cluster(1, [*NODE_ARGUMENTS, '--auth=keys'])) as site:
        key = site.worker_key('celery*')
        site.configure(f'burrow://:{key}@127.0.0.1:{site.node.http}/v1.0/shop', {'keep_failed': 'forbidden'}, task_acks_late=True)
        worker = site.worker('threads')
        tasks.ends.delay('reject')
        worker.wait_for_output('is retried in an hour')
        checks.check('the log names the refusal and the remedy', re.search('not kept in shop/forbidden.*403.*dead_letter.queue=', worker.output(), re.DOTALL), worker.output())
        with contextlib.closing(Client(site.node.http, token=key)) as client:
            checks.check('a task whose copy is refused stays', eventually(
                lambda: is_delayed_for_an_hour(client.call('GET', '/v1.0/shop/celery?match_hidden=true&detail=full').json()), TIMEOUT))


def check_unhandled_failures(checks, pool):
    """Each kind has more tasks than the worker has slots."""
    def check(name, send, **settings):
        with CeleryDeployment() as site:
            site.configure(task_acks_late=True, worker_prefetch_multiplier=1)
            site.worker(pool, **settings)
            expected = send()
            tasks.run.apply_async(['later'], ignore_result=True)
            eventually(lambda: len(dead_letters(site)) == len(expected) and not site.messages('celery'), TIMEOUT)
            errors = {name: each['last_error']['text'].split(':')[0].rpartition('.')[2] for name, each in dead_letters(site).items()}
            checks.equal(f'{pool}: if {name}, the task is a dead letter and the worker continues',
                         (errors, site.messages('celery'), 'later' in site.runs()), (expected, [], True))

    def send_fragile():
        tasks.fragile.apply_async(['raise'], task_id='ordinary')
        return {tasks.FRAGILE_HOOKS['on_failure'].delay('raise').id: 'ValueError' for _ in range(3)}

    def send_with_results():
        expected = {tasks.fragile.delay(way).id: error for way, error in [('raise', 'ValueError'), ('succeed', 'ConnectionError')] * 2}
        if pool in ('prefork', 'gevent'):
            expected[tasks.ends.apply_async(['hard'], time_limit=1).id] = 'TimeLimitExceeded'
        return expected

    check('on_failure raises', send_fragile)
    check('the result backend is down', send_with_results, result_backend=f'redis://127.0.0.1:{free_ports(1)[0]}',
          result_backend_always_retry=False, result_backend_transport_options={'retry_policy': {'max_retries': 0}})


def unhandled_failures(checks):
    for pool in ALL_POOLS:
        check_unhandled_failures(checks, pool)


def early_acknowledgement_in_outage(checks):
    """No worker can know of an outage before a request has failed. So one task starts in it."""
    count = 8
    for pool in ALL_POOLS:
        with CeleryDeployment() as site:
            site.configure(options={'deadline': 1}, task_ignore_result=True, worker_prefetch_multiplier=count)
            for index in range(count):
                tasks.run.delay(index, 'first' if index == 0 else 'second')
            worker = site.worker(pool, '-c', '1')
            wait(lambda: [each['claims'] for each in site.messages('celery')] == [1] * (count - 1), 'the prefetch')
            site.node.kill()
            site.open_gate('first')
            worker.wait_for_output('cannot extend or acknowledge')
            site.open_gate('second')
            wait(lambda: worker.output().count('] received') == count and worker.output().count('succeeded in') >= 2, 'the handover')
            time.sleep(1)  # in which the others would run
            checks.check(f'{pool}: a task does not start while it cannot be acknowledged', len(site.runs()) <= 2, site.runs())
            site.cluster.grow()
            site.wait_until_empty('celery')
            eventually(lambda: len(site.runs()) >= count, TIMEOUT)
            checks.equal('afterwards, each has run once', sorted(site.runs()), [str(index) for index in range(count)])


def masked_retries(checks):
    masks = {'argsrepr': '(hidden)', 'kwargsrepr': '{hidden}'}
    with CeleryDeployment() as site:
        site.configure()
        site.worker()
        for name, retry, options in (('same', None, masks), ('changed', {'args': [None, 'other']}, masks), ('own', {'argsrepr': 'own'}, masks),
                                     ('plain', {'args': [None, 'other']}, {})):
            tasks.log_in.apply_async([retry, 'ann'], {'password': 'a_secret'}, task_id=name, **options)
        tasks.log_in.apply_async([{'args': (None, 'other')}, {5: "o'ann"}], {'password': 'a_secret'}, task_id='converted')
        expected = {'same': ['(hidden)', '{hidden}'], 'changed': ['(hidden)', '{hidden}'], 'own': ['own', '{hidden}'],
                    **dict.fromkeys(['plain', 'converted'], ["(None, 'other')", "{'password': 'a_secret'}"])}
        if celery.VERSION >= (5, 7):
            expected[tasks.lost_retried.apply_async(['lost'], **masks).id] = ['(hidden)', '{hidden}']
        retries = wait(lambda: len(found := [each for each in site.messages('celery') if 'due' in each]) == len(expected) and found, 'the retries')
        headers = [json.loads(each['body'])['headers'] for each in retries]
        checks.equal('a retry keeps the masks of its arguments, and otherwise shows its own',
                     {each['id']: [each['argsrepr'], each['kwargsrepr']] for each in headers}, expected)
