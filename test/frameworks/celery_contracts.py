"""What applications rely on with Celery's own brokers and backends."""
import concurrent.futures
import contextlib
import pickle
import re
import signal
import sys
import threading
import time
import weakref
from unittest import mock

from celery import Celery

from frameworks.celery_app import run, throttled
from frameworks.celery_deployment import POOLS, TIMEOUT, CeleryDeployment, RecordingProxy
from frameworks.deployment import NODE_ARGUMENTS, error_of, logged_warnings
from support.burrow_cluster import Cluster
from support.cli_run import cli
from support.waiting import eventually, wait

ONE_AT_A_TIME = {'task_acks_late': True, 'worker_prefetch_multiplier': 1}


def in_new_thread(call):
    with concurrent.futures.ThreadPoolExecutor() as thread:
        return thread.submit(call).result()


def results_cross_processes(checks):
    def load_without_application():
        Celery('blank')
        return pickle.loads(pickled)

    def read_without_application():
        return load_without_application().state

    with CeleryDeployment() as site:
        app = site.configure()
        app.backend.mark_as_done('ended', 42)
        pickled = pickle.dumps(app.AsyncResult('ended'))
        checks.check('a pickle has no URL', b'127.0.0.1' not in pickled, pickled)
        checks.check('and names the class as 0.7.0 does', b'burrow.celery.backend\nBackend\n' in pickle.dumps(app.backend, 0))
        loaded = in_new_thread(load_without_application)
        checks.equal('a result takes the application of the thread that uses it', (loaded.state, loaded.get(TIMEOUT)), ('SUCCESS', 42))
        error = error_of(lambda: in_new_thread(read_without_application))
        checks.check('and says so if that has none', error.startswith('ImproperlyConfigured') and 'set_default' in error, error)


def limited_lookups(checks):
    with CeleryDeployment() as site:
        backend = site.configure().backend
        backend.mark_as_done('ended', 1)
        backend.mark_as_started('started')
        ids = ['unknown', 'started', 'ended']
        checks.equal('get_many returns after max_iterations', list(dict(backend.get_many(ids, TIMEOUT, max_iterations=1))), ['ended'])
        found = backend.get_many(ids, TIMEOUT, 0, on_interval=lambda: backend.mark_as_done('started', 2), max_iterations=2)
        checks.equal('each of which looks again', list(dict(found)), ['ended', 'started'])
        error = error_of(lambda: list(backend.get_many(ids, 0.05, max_iterations=1000)))
        checks.check('unless the timeout is earlier', error.startswith('TimeoutError'), error)


def lone_waiter(checks):
    with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
        app = site.configure(proxy.celery_url)
        for number in range(20):
            app.backend.mark_as_done(f'ended-{number}', number)
        app.backend.mark_as_failure('failed', KeyError('k'))
        app.backend.mark_as_started('started')
        proxy.requests.clear()
        checks.equal('get() returns each result', [app.AsyncResult(f'ended-{n}').get(TIMEOUT) for n in range(20)], list(range(20)))
        checks.equal('with one request', len(proxy.requests), 20)
        checks.check('it raises a failure', error_of(lambda: app.AsyncResult('failed').get(TIMEOUT)).startswith('KeyError'))
        for id in 'started', 'unknown':
            proxy.requests.clear()
            checks.check(f'it waits for a task that is {id}', error_of(lambda: app.AsyncResult(id).get(0.3)).startswith('TimeoutError'))
            checks.check('and reads its record at most twice', sum('~jobs' not in each for each in proxy.requests) <= 2, proxy.requests)


def many_waiters(checks):
    """The limits are those of 0.8.0. Quick results come first, because they shorten the pause of a lone waiter."""
    waiters, seconds = 200, 2
    with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
        direct, app = site.configure().backend, site.configure(proxy.celery_url)
        direct.mark_as_done('quick', 0)
        for _ in range(100):
            dict(app.backend.get_many(['quick'], TIMEOUT))
        proxy.requests.clear()
        with concurrent.futures.ThreadPoolExecutor(waiters) as threads:
            results = threads.map(lambda number: app.AsyncResult(f'w{number}').get(TIMEOUT), range(waiters))
            wait(lambda: len(set(re.findall(r'id=(w\d+)', ' '.join(proxy.requests)))) == waiters, 'a lookup for each waiter')
            time.sleep(seconds)
            started, before = time.monotonic(), len(proxy.requests)
            time.sleep(seconds)
            count, elapsed = len(proxy.requests) - before, time.monotonic() - started
            # Each pause is now over a fifth of `seconds`, and a waiter comes along after half of it. A round has two requests.
            checks.check('waiters share their lookups', count <= 2 * (elapsed / (seconds / 10) + 1), proxy.requests[before:])
            before = len(proxy.requests)
            for number in range(waiters):
                direct.mark_as_done(f'w{number}', number)
            checks.equal('each gets its result', list(results), list(range(waiters)))
        checks.equal('and reads it once', sum('~jobs' not in each for each in proxy.requests[before:]), waiters)


def refused_waiters(checks):
    waiters = 20
    with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
        app = site.configure(proxy.celery_url)
        with concurrent.futures.ThreadPoolExecutor(waiters) as threads:
            calls = [threads.submit(lambda id: app.AsyncResult(id).get(TIMEOUT), f'w{number}') for number in range(waiters)]
            wait(lambda: len(set(re.findall(r'id=(w\d+)', ' '.join(proxy.requests)))) == waiters, 'a lookup for each waiter')
            proxy.rules['~jobs'] = (403, {})
        errors = [call.exception().__cause__ for call in calls]
        checks.equal('a refused lookup fails its waiters', {error.status for error in errors}, {403})
        checks.equal('each with an exception of its own', len(set(map(id, errors))), waiters)


def shared_claims(checks):
    """The time limit of a refill is raised, so that only the number of free slots decides."""
    tasks, received = 40, []
    with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
        app = site.configure(proxy.celery_url)
        sent = [app.send_task('add', [number, 1]).id for number in range(tasks)]
        with mock.patch('burrow.celery.prefetch.REFILL_WAIT', TIMEOUT), app.connection() as connection:
            def on_message(message):
                received.append(message.headers['id'])
                message.ack()
                time.sleep(0.005)  # the task

            with connection.Consumer([app.amqp.queues['celery']], on_message=on_message, prefetch_count=8):
                for _ in range(tasks):
                    if len(received) < tasks:
                        connection.drain_events(timeout=TIMEOUT)
        checks.equal('a consumer gets a backlog in order', received, sent)
        limits = [int(re.search(r'limit=(\d+)', each)[1]) for each in proxy.requests if 'take=true' in each]
        checks.check('and each claim fills at least half of its slots', all(4 <= limit <= 8 for limit in limits[:tasks // 8]), limits)


def shared_sets(checks):
    """The threads of a pool change Celery's set of running tasks while a worker that reconnects reads it."""
    from burrow.celery.context import members  # at the top, it would register the schemes in place of the entry points

    class Request:
        pass

    running = [Request() for _ in range(1000)]
    shared, is_done = weakref.WeakSet(running), threading.Event()

    def start_and_end_tasks():
        while not is_done.is_set():
            shared.add(request := Request())
            time.sleep(0)
            shared.discard(request)

    interval = sys.getswitchinterval()
    with concurrent.futures.ThreadPoolExecutor() as thread:
        thread.submit(start_and_end_tasks)
        sys.setswitchinterval(1e-6)
        outcome = error_of(lambda: all(set(running) <= set(members(shared)) for _ in range(500)))
        sys.setswitchinterval(interval)
        is_done.set()
    checks.equal('the set can be read while it changes', outcome, 'no error, but True')


def wait_for_polls(proxy, count):
    wait(lambda: sum('wait=20' in each and 'take=true' in each for each in proxy.requests) == count, 'the poll of each queue')


def busy_worker(checks):
    with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
        site.configure(**ONE_AT_A_TIME)
        site.worker('prefork', '-c', '1', '-Q', 'a,b', broker_url=proxy.celery_url)
        wait_for_polls(proxy, 2)
        run.apply_async(['long', 'never'], queue='a')
        site.wait_for_run('long')
        short = run.apply_async(['short'], queue='b')
        checks.check('a busy worker releases a task', eventually(lambda: any(each.endswith('/b/~settle') for each in proxy.requests), TIMEOUT))
        checks.check('without using an attempt', eventually(lambda: [(each['claims'], each['hide']) for each in site.messages('b')] == [(0, 0)], TIMEOUT))
        site.worker('prefork', '-c', '1', '-Q', 'a,b')
        checks.equal('an idle worker runs it', short.get(TIMEOUT), 'short')


def released_task_is_next(checks):
    with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
        site.configure(**ONE_AT_A_TIME)
        site.worker('threads', '-c', '1', '-Q', 'quiet,bulk', broker_url=proxy.celery_url)
        wait_for_polls(proxy, 2)
        for index in range(3):
            run.apply_async([index, 'slow'], queue='bulk')
        site.wait_for_run('0')
        run.apply_async(['urgent'], queue='quiet')
        wait(lambda: any(each.endswith('/quiet/~settle') for each in proxy.requests), 'the release')
        site.open_gate('slow')
        wait(lambda: len(site.runs()) == 4, 'all tasks')
        checks.equal('a released task gets the next slot', site.runs(), ['0', 'urgent', '1', '2'])


def simultaneous_tasks(checks):
    """The pool still looks idle when the later polls return."""
    queues = 'abcdef'
    for pool in POOLS:
        with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
            def count_claimed():
                return sum(each['claims'] for queue in queues for each in site.messages(queue))

            site.configure(**ONE_AT_A_TIME)
            worker = site.worker(pool, '-c', '1', '-Q', ','.join(queues), broker_url=proxy.celery_url)
            wait_for_polls(proxy, len(queues))
            worker.process.send_signal(signal.SIGSTOP)
            for queue in queues:
                run.apply_async([queue, 'never'], queue=queue)
            wait(lambda: count_claimed() == len(queues), 'the claims')
            worker.process.send_signal(signal.SIGCONT)
            checks.check(f'{pool}: a worker with one slot keeps one task', eventually(lambda: count_claimed() == 1, TIMEOUT))


def idle_pool(checks):
    """Tasks that wait for Celery's own `rate_limit` fill every slot."""
    for pool in POOLS:
        with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
            site.configure(worker_prefetch_multiplier=2)
            worker = site.worker(pool, '-c', '1', '-Q', 'a,b,c', broker_url=proxy.celery_url)
            wait_for_polls(proxy, 3)
            for _ in range(4):
                throttled.apply_async(queue='a')
            wait(lambda: worker.output().count('] received') == 3 and 'succeeded in' in worker.output(), 'one run and two waiting tasks')
            run.apply_async(['first', 'slow'], queue='b')
            site.wait_for_run('first')
            run.apply_async(['second'], queue='c')
            wait(lambda: any(each.endswith('/c/~settle') for each in proxy.requests), 'the release')
            site.open_gate('slow')
            site.wait_for_run('second')
            checks.equal(f'{pool}: an idle pool runs the tasks of other queues, and claims no more of the backlog',
                         (site.runs(), worker.output().count('] received')), (['throttled', 'first', 'second'], 5))


def rate_beside_backlog(checks):
    for setting, options in (('rate', {}), ('group_rate', {'MessageGroupId': 'customer'})):
        with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
            site.configure(**ONE_AT_A_TIME)
            site.call('PUT', 'limited/~settings', {setting: 1, f'{setting}_period': 600, **({'groups': 'fair'} if options else {})})
            site.worker('threads', '-c', '1', '-Q', 'limited,bulk', broker_url=proxy.celery_url)
            wait_for_polls(proxy, 2)
            for index in range(3):
                run.apply_async([index, 'slow'], queue='bulk')
            site.wait_for_run('0')
            run.apply_async(['limited'], queue='limited', **options)
            wait(lambda: any('limited/~stats' in each for each in proxy.requests), 'the check of the rate')
            time.sleep(2)  # longer than another task would be kept
            site.open_gate('slow')
            site.wait_for_run('2')
            checks.equal(f'a queue at its {setting} keeps its task, which gets the next slot', site.runs(), ['0', 'limited', '1', '2'])


def revoke_cost(checks):
    """Since Celery 5.3, every worker that receives the command makes this call."""
    workers = 20
    with CeleryDeployment() as site, contextlib.closing(RecordingProxy(site.node.http)) as proxy:
        backend = site.configure(proxy.celery_url).backend
        backend.mark_as_retry('retried', KeyError())
        backend.mark_as_done('ended', 1)
        together = threading.Barrier(workers)
        for id, state in (('waiting', 'REVOKED'), ('retried', 'REVOKED'), ('ended', 'SUCCESS')):
            proxy.requests.clear()
            with concurrent.futures.ThreadPoolExecutor(workers) as threads:
                list(threads.map(lambda _: (together.wait(TIMEOUT), backend.mark_as_revoked(id, reason='revoked')), range(workers)))
            # Reading the command and the task's state are two more.
            checks.check(f'revoking the task {id!r} takes at most 3 requests for each worker', len(proxy.requests) <= 3 * workers, len(proxy.requests))
            checks.equal('and its state', backend.get_state(id), state)


def expected_refusals(checks):
    """A producer's key may neither set up nor count a queue. Both URLs lead to one node."""
    with CeleryDeployment(Cluster(1, [*NODE_ARGUMENTS, '--auth=keys'])) as site, contextlib.closing(RecordingProxy(site.node.http)) as failed:
        failed.rules['/'] = 503
        key = site.worker_key('celery*', role='producer')
        app = site.configure(f'burrow://:{key}@127.0.0.1:{failed.server.server_port}/v1.0/shop', {'nodes': [f'127.0.0.1:{site.node.http}']})
        with app.connection() as connection:
            connection.default_channel.queue_declare(queue='celery', durable=True, auto_delete=False)
        app.send_task('add', [1, 1])
        checks.equal('an expected 403 does not lead back to a node that has failed', len(failed.requests), 1)


def fifo_queue(checks):
    with CeleryDeployment() as site, logged_warnings() as logged:
        site.configure(task_acks_late=True)
        site.call('PUT', 'ranked.fifo/~settings', {'priorities': 10})
        run.apply_async(['urgent'], queue='ranked.fifo', priority=9)
        checks.equal('an existing *.fifo keeps its priorities', [each['priority'] for each in site.messages('ranked.fifo')], [9])
        command = 'queue settings shop/ranked.fifo priorities=1 groups=fifo'
        checks.check('and a warning says how to order its groups', len(logged) == 1 and command in logged[0], logged)
        cli(site.node, *command.split()).check_returncode()
        for label, gate, group in (('a1', 'first', 'a'), ('a2', None, 'a'), ('b1', None, 'b')):
            run.apply_async([label, gate], queue='orders.fifo', MessageGroupId=group)
        site.worker('threads', '-Q', 'orders.fifo')
        site.wait_for_run('b1')
        site.wait_for_run('a1')
        checks.equal("in a new one, a task waits for its group's earlier one", (sorted(site.runs()), logged[1:]), (['a1', 'b1'], []))
        site.open_gate('first')
        site.wait_for_run('a2')


def lowered_priorities(checks):
    with CeleryDeployment() as site:
        site.configure()
        site.call('PUT', 'few/~settings', {'priorities': 2})
        with logged_warnings() as logged:
            for _ in range(2):
                run.apply_async(['urgent'], queue='few', priority=9)
        checks.check('a lowered priority gets one warning', len(logged) == 1 and 'unless it has `groups`, raise' in logged[0], logged)
