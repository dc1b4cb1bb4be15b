"""Celery while nodes, workers and responses are lost."""
import contextlib
import signal
import time

from celery import chord

from frameworks.celery_app import add, collect, fatal, run
from frameworks.celery_deployment import POOLS, TIMEOUT, CeleryDeployment
from frameworks.deployment import NODE_ARGUMENTS, error_of
from support.burrow_cluster import Cluster
from support.stand_in import StandIn
from support.waiting import eventually, wait

HIDE = 3


class FaultyProxy(StandIn):
    """Loses the response to one step of a task's end, and then calls `on_fault`."""

    steps_left = -1
    on_fault = None

    def settings(self):
        return dict.fromkeys(['broker_url', 'result_backend'], f'burrow{self.url.removeprefix("http")}/v1.0/shop')

    def pass_on(self, request, status, fields, body):
        if '~settings' not in request.path and any(queue in request.path for queue in ('.chords', '.results', '/callbacks')):
            self.steps_left -= 1
            if self.steps_left == 0:
                request.close_connection = True
                self.on_fault()
                return
        super().pass_on(request, status, fields, body)


def longer_than_hide(checks):
    with CeleryDeployment() as site:
        site.configure(options={'hide': HIDE}, task_acks_late=True)
        for pool in POOLS:
            site.worker(pool, '-Q', pool)
            run.apply_async([pool, 'long'], queue=pool)
            site.wait_for_run(pool)
        revoked = run.apply_async(['revoked'], countdown=3 * HIDE)
        revoked.revoke()
        # Too old for a starting worker to load it.
        site.call('POST', f'celery.revoked/{revoked.id}?ttl=86400')
        site.worker('threads', '-Q', ','.join(['celery', *POOLS]))
        run.apply_async(['delayed'], countdown=3 * HIDE).get(TIMEOUT)
        site.open_gate('long')
        for queue in ('celery', *POOLS):
            site.wait_until_empty(queue)
        checks.equal('long and delayed tasks run once, and a revoked one never', site.runs(), [*POOLS, 'delayed'])


def sigterm(checks):
    for pool in POOLS:
        with CeleryDeployment() as site:
            site.configure(options={'hide': HIDE}, task_acks_late=True)
            results = [run.delay(index, 'stop') for index in range(4)]
            worker = site.worker(pool, '-c', '1')
            site.wait_for_run('0')
            if pool == 'prefork':  # a worker that stops forgets a task until its child has confirmed the start
                wait(lambda: site.app.control.inspect(timeout=TIMEOUT, limit=1).active()['w0@test'], 'the task to be active')
            worker.process.send_signal(signal.SIGTERM)
            time.sleep(2 * HIDE)
            checks.equal(f'{pool}: claims are extended during the shutdown', site.messages('celery')[0]['hide'] > 0, True)
            site.open_gate('stop')
            checks.equal('the running task finishes', (worker.exit_code(), results[0].state, site.runs()), (0, 'SUCCESS', ['0']))
            checks.equal('the others have returned without an attempt',
                         [(each['claims'], each['hide']) for each in site.messages('celery')], [(0, 0)] * 3)


def body_without_callbacks(checks):
    with CeleryDeployment() as site:
        app = site.configure(task_acks_late=True, worker_deduplicate_successful_tasks=True)
        with app.producer_or_acquire() as producer:
            producer.publish([['null'], {}, None], routing_key='celery', headers={'task': run.name, 'id': 'a'}, serializer='json')
        site.call('POST', 'celery?hide=1')  # so that the worker gets it as a second delivery
        worker = site.worker('solo')
        site.wait_for_run('null')
        site.wait_until_empty('celery')
        checks.check('a body with null for the callbacks causes no error', 'Traceback' not in worker.output(), worker.output())


def node_killed(checks):
    with CeleryDeployment(Cluster(3, NODE_ARGUMENTS)) as site:
        victim = site.leader('celery.chords')
        site.configure(f'burrow://127.0.0.1:{victim.http}/v1.0/shop',
                       {'nodes': [f'127.0.0.1:{member.http}' for member in site.cluster.members]}, task_acks_late=True)
        workers = [site.worker('prefork'), site.worker('gevent')]
        result = chord(run.s(index, 'start') for index in range(200))(collect.s())
        site.open_gate('start')
        site.wait_for_run('40')
        victim.kill()
        checks.equal('the chord ends', result.get(2 * TIMEOUT), list(range(200)))
        site.wait_until_empty('celery')
        checks.equal('each part and the callback ran once', sorted(site.runs()), sorted([*map(str, range(200)), 'callback']))
        checks.equal('the workers still reply', len(site.app.control.ping(timeout=TIMEOUT, limit=2)), len(workers))


def chord_faults(checks):
    with CeleryDeployment() as site, contextlib.closing(FaultyProxy(site.node.http)) as proxy:
        site.configure(options={'hide': 2}, task_acks_late=True)
        site.worker('solo', **proxy.settings())

        def replace_worker():
            site.kill(site.processes[-1])
            site.worker('solo', **proxy.settings())

        for name, proxy.on_fault in (('a lost response', lambda: None), ('a killed worker', replace_worker)):
            callbacks = []
            for step in range(1, 30):
                proxy.steps_left = step
                chord([add.s(1, 1), add.s(2, 2)])(collect.s().set(queue='callbacks'))
                site.wait_until_empty('celery')
                callbacks.append(len(site.call('DELETE', 'callbacks?detail=id&on_empty=200').json()))
                if proxy.steps_left > 0:
                    break
            checks.check(f'one callback after {name} at any step', 10 < len(callbacks) < 29 and set(callbacks) == {1}, callbacks)
        checks.equal('no roster remains', site.messages('celery.chords'), [])


def outage(checks):
    """The claims of half of the workers expire meanwhile."""
    with CeleryDeployment() as site:
        site.configure(options={'deadline': 2}, task_acks_late=True)
        results = {}
        for pool in POOLS:
            for hide in (HIDE, 300):
                queue = f'{pool}-{hide}'
                site.worker(pool, '-Q', queue, broker_transport_options={'hide': hide, 'deadline': 2})
                results[queue] = (run.s(queue, 'down').set(queue=queue) | add.s('!').set(queue=queue)).delay()
                site.wait_for_run(queue)
        site.node.kill()
        site.open_gate('down')
        error = error_of(lambda: add.delay(1, 1))
        checks.check('delay() gives up', error.startswith('OperationalError'), error)
        time.sleep(60)
        site.cluster.grow()
        for queue, result in results.items():
            checks.equal(f'{queue}: the chain continues', (result.get(TIMEOUT), result.parent.get(TIMEOUT)), (queue + '!', queue))
            site.wait_until_empty(queue)
        checks.equal('no task ran twice', sorted(site.runs()), sorted(results))
        checks.equal('all workers reply', len(site.app.control.ping(timeout=TIMEOUT, limit=len(results))), len(results))


def worker_cut_off(checks):
    for pool in POOLS:
        with CeleryDeployment() as site, contextlib.closing(FaultyProxy(site.node.http)) as proxy:
            site.configure(options={'hide': HIDE, 'deadline': 2}, task_ignore_result=True)
            run.delay('running', 'cut')
            run.delay('prefetched')
            isolated = site.worker(pool, '-c', '1', **proxy.settings())
            wait(lambda: [each['claims'] for each in site.messages('celery')] == [1], 'the prefetch')
            proxy.rules['/'] = 'cut'
            other = site.worker('solo')
            site.wait_for_run('prefetched')
            other.stop()
            site.open_gate('cut')
            isolated.wait_for_output('were not extended')
            proxy.rules.clear()
            run.delay('later')
            site.wait_for_run('later')
            checks.equal(f'{pool}: a worker drops the tasks that it has lost', site.runs(), ['running', 'prefetched', 'later'])


def children_replaced(checks):
    with CeleryDeployment() as site:
        site.configure(task_acks_late=True, task_reject_on_worker_lost=True, task_time_limit=10, worker_max_tasks_per_child=2)
        site.worker()
        result = chord([fatal.s(only_once=True), *map(run.s, range(8))])(collect.s())
        checks.equal('a chord survives the death of a child', result.get(TIMEOUT), [None, *range(8)])
        checks.equal('new children release no task of their parent', sorted(site.runs()), [*'01234567', 'callback'])
        hung, terminated = run.delay('hung', 'never'), run.delay('terminated', 'never')
        site.wait_for_run('terminated')
        terminated.revoke(terminate=True)
        checks.equal('a time limit and a revocation end running tasks', [type(each.get(TIMEOUT, propagate=False)).__name__ for each in (hung, terminated)],
                     ['TimeLimitExceeded', 'TaskRevokedError'])
        site.wait_until_empty('celery')


def quota_exceeded(checks):
    with CeleryDeployment(Cluster(1, [*NODE_ARGUMENTS, '--limits-stored-bytes', '1MiB'])) as site:
        site.configure()
        site.call('PUT', 'other/ballast', 'x' * 700_000)
        worker = site.worker(task_acks_late=True)
        result = add.delay('x' * 250_000, '')
        worker.wait_for_output('quota-exceeded')
        site.call('DELETE', 'other/ballast')
        checks.equal('a result is stored once there is room', len(result.get(TIMEOUT)), 250_000)


def task_kills_workers(checks):
    with CeleryDeployment() as site:
        site.configure(options={'hide': 2}, task_acks_late=True)
        site.call('PUT', 'celery/~settings', {'dead_letter': {'queue': 'celery.dead', 'max_claims': 6}})
        fatal.delay()
        results = [run.delay(index) for index in range(3)]

        def has_finished_others():
            if not site.processes or site.processes[-1].process.poll() is not None:
                site.celery('worker', '-P', 'solo')
            return all(result.successful() for result in results)

        checks.check('the tasks that were prefetched with it succeed', eventually(has_finished_others, 240, 0.5))
