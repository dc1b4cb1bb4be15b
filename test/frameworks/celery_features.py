"""What Celery can do with its own brokers, and what a user can get wrong."""
import base64
import concurrent.futures
import datetime
import gc
import json
import re
import time

from celery import chord, group
from celery.app.task import Context

from bench.rivals import Redis
from frameworks.celery_app import add, collect, create, grow, progress, rejected, replaced, retried, run
from frameworks.celery_deployment import POOLS, TIMEOUT, CeleryDeployment
from frameworks.deployment import IS_INSTALLED, NODE_ARGUMENTS, check_settings_return, dev_node, error_of
from support import matrix
from support.burrow_node import ROOT
from support.cli_run import cli
from support.manual_pages import blocks, section
from support.waiting import eventually, wait


def check_results(checks, site):
    checks.equal('a result arrives', add.delay(1, 2).get(TIMEOUT), 3)
    checks.check('an error is raised again', error_of(lambda: add.delay(1, 'a').get(TIMEOUT)).startswith('TypeError'))
    checks.equal('a task is retried', retried.delay().get(TIMEOUT), 2)
    checks.equal('an argument and a result can be large', len(add.delay('ü' * 2_000_000, '').get(TIMEOUT)), 2_000_000)
    result = progress.apply_async(['progress'], task_id='~any/id ü')
    checks.check('update_state is visible', eventually(lambda: result.info == {'percent': 50}, TIMEOUT))
    checks.check('a wait times out', error_of(lambda: result.get(0.05)).startswith('TimeoutError'))
    states = []
    result.get(TIMEOUT, on_message=lambda meta: (states.append(meta['status']), site.open_gate('progress')))
    checks.equal('on_message gets each state', states, ['PROGRESS', 'SUCCESS'])
    site.app.backend.mark_as_failure(result.id, RuntimeError())
    checks.equal('a success is final', site.app.backend.get_task_meta(result.id, cache=False)['status'], 'SUCCESS')
    result.forget()
    checks.equal('until it is forgotten', result.state, 'PENDING')


def check_canvas(checks, site):
    pair = [add.si(1, 1), add.si(2, 2)]
    for name, canvas, expected in (
            ('chain', add.s(1, 1) | add.s(2) | add.s(3), 7),
            ('group', group(pair), [2, 4]),
            ('chord', chord(pair, collect.s()), [2, 4]),
            ('generated chord', chord((add.s(n, 0) for n in range(5)), collect.s()), [0, 1, 2, 3, 4]),
            ('chain with one', add.s(0, 1) | group(add.s(n) for n in range(5)) | collect.s(), [1, 2, 3, 4, 5]),
            ('nested chord', chord([add.s(0, 0), chord(pair, collect.s())], collect.s()), [0, [2, 4]]),
            ('chord that grows', chord([grow.s(), add.s(1, 1)], collect.s()), [0, 2, 7]),
            ('replacement', replaced.s(group(pair)), [2, 4]),
            ('replaced part', chord([replaced.s(add.s(1, 2).set(task_id='own')), add.s(1, 1)], collect.s()), [3, 2])):
        checks.equal(f'a {name} has its result', canvas.delay().get(TIMEOUT), expected)
    failed = chord([add.s(1, 'a'), add.s(1, 1)], collect.s()).delay()
    checks.check('a failed part fails its chord', 'Dependency' in str(failed.get(TIMEOUT, propagate=False)))
    checks.check("get() raises that part's error", error_of(lambda: chord([add.s(1, 'a')])(collect.s()).get(TIMEOUT)).startswith('TypeError'))
    broken = (add.s(1, 'a') | add.s(1)).delay()
    checks.check('and a failed step its chain', error_of(lambda: broken.get(TIMEOUT)).startswith('TypeError'))
    saved = group(pair).delay().save()
    checks.equal('a group is restored', site.app.GroupResult.restore(saved.id, app=site.app).get(TIMEOUT), [2, 4])
    site.wait_until_empty('celery.chords')


def events_of_a_task(app):
    events = []
    with app.connection() as connection:
        receiver = app.events.Receiver(connection, {'*': events.append})
        with receiver.consumer_context(wakeup=False) as (listening, _, _):
            id = add.delay(1, 1).id

            def has_succeeded():
                listening.drain_events(timeout=TIMEOUT)
                return any(event.get('uuid') == id and event['type'] == 'task-succeeded' for event in events)

            wait(has_succeeded, 'the last event')
    return [event for event in events if event.get('uuid') == id]


def features(checks, pool='prefork'):
    with CeleryDeployment() as site:
        app = site.configure()
        run.delay('purged')
        run.apply_async(['purged'], countdown=100)
        checks.equal('purge deletes waiting and delayed tasks', app.control.purge(), 2)
        revoked = [run.apply_async(['revoked'], countdown=1), run.delay('revoked')]
        app.control.revoke([result.id for result in revoked])
        distant = run.apply_async(['Zürich'], countdown=500 * 86400)
        for text in ('Zürich', distant.id, 'run'):
            found = cli(site.node, 'queue', 'messages', 'shop/celery', '--text', text).stdout
            checks.check(f'a search for {text} finds the task', site.messages('celery')[-1]['id'] in found, found)
        worker = site.worker(pool, '-E')
        check_results(checks, site)
        check_canvas(checks, site)
        if pool != 'threads':  # Celery drops an event that a thread adds while its buffer is being sent
            checks.equal('events arrive', [event['type'] for event in events_of_a_task(app)],
                         ['task-received', 'task-started', 'task-succeeded'])
        checks.equal('the worker replies, and holds no delayed task',
                     app.control.inspect(timeout=TIMEOUT, limit=1).scheduled(), {'w0@test': []})
        wait(lambda: all(result.state == 'REVOKED' for result in revoked), 'the revocations')
        checks.equal('tasks that were revoked without a worker do not run', {'revoked', 'purged'} & set(site.runs()), set())
        checks.equal(f'the pool {pool} stops', worker.stop(), 0)
        checks.equal('and leaves the delayed task', [each['meta']['task-id'] for each in site.messages('celery')], [distant.id])


def other_pools(checks):
    for pool in POOLS[1:]:
        features(checks, pool)


def routes_and_beat(checks):
    with CeleryDeployment() as site:
        app = site.configure(has_exchanges=True, task_routes={'add': {'queue': 'sport'}})
        for priority in (0, 9, 4):
            run.apply_async([priority], priority=priority)
        routed = add.delay(1, 1)
        checks.equal('a route selects the queue', len(site.messages('sport')), 1)
        site.worker('solo')
        site.wait_for_run('0')
        checks.equal('priority 9 is first', (site.runs(), routed.get(TIMEOUT)), (['9', '4', '0'], 2))
        site.worker('solo')
        with concurrent.futures.ThreadPoolExecutor() as thread:
            thread.submit(app.send_task, 'run', ['topic'], exchange='news', routing_key='sport.local').result()
        site.wait_for_run('topic', 2)
        run.apply_async(['broadcast'], queue='everyone')
        site.wait_for_run('broadcast', 2)
        replies = [app.control.ping(timeout=TIMEOUT, limit=1, callback=lambda _: time.sleep(2)) for _ in range(2)]
        checks.equal('a surplus reply does not count for the next command', list(map(len, replies)), [1, 1])
        error = error_of(lambda: run.apply_async(['lost'], exchange='news', routing_key='weather'))
        checks.check('a route that leads nowhere fails', 'no queue is bound' in error, error)
        app.control.add_consumer('later')
        checks.equal('a worker takes on another queue', run.apply_async(['later'], queue='later').get(TIMEOUT), 'later')
        site.celery('beat', beat_schedule={'tick': {'task': 'run', 'schedule': 0.5, 'args': ['tick']}})
        site.wait_for_run('tick', 2)


def shared_account(checks):
    with CeleryDeployment() as site, Redis(1) as redis:
        first = site.configure(options={'prefix': 'first.'}, task_serializer='pickle', result_serializer='pickle',
                               accept_content=['pickle'], task_compression='gzip')
        site.worker()
        checks.equal('binary formats work', (group(add.s(b'\xff', b''), add.s(1, 1)) | collect.s())().get(TIMEOUT), [b'\xff', 2])
        second = site.configure(options={'prefix': 'second.'}, result_backend=f'redis://127.0.0.1:{redis.ports[0]}')
        site.worker()
        checks.equal('results can stay in Redis', chord([add.s(1, 1), add.s(2, 2)])(collect.s()).get(TIMEOUT), [2, 4])
        checks.equal('each application sees its own worker', [list(app.control.inspect(timeout=3).ping()) for app in (first, second)],
                     [['w0@test'], ['w1@test']])
        gc.collect()  # the results unsubscribe, for which Redis has to run


def settings_return(checks):
    with dev_node() as node:
        app = create({'broker_url': f'burrow{node.url.removeprefix("http")}'})
        check_settings_return(checks, node, 'celery', lambda text: app.send_task('run', [text], priority=9))


def foreign_messages(checks):
    with CeleryDeployment() as site:
        site.configure()
        run.apply_async(['sqs'], queue='template')
        task = json.loads(site.messages('template')[0]['body'])
        from_sqs = {**task, 'body': base64.b64encode(task['body'].encode()).decode(),
                    'properties': {**task['properties'], 'body_encoding': 'base64'}}
        tomorrow = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)
        foreign = ['hello', {'order': 1}, {**task, 'body': '{'}, {**task, 'body': '5'}, {**task, 'headers': {}},
                   {**task, 'content-type': 'application/x-python-serialize'}]
        bodies = [*foreign, {**task, 'headers': {**task['headers'], 'eta': tomorrow.isoformat()}},
                  base64.b64encode(json.dumps(from_sqs).encode()).decode()]
        site.call('POST', 'celery/~messages', {'messages': [{'body': body} for body in bodies]})
        worker = site.worker('solo')
        site.call('PUT', 'celery.control/foreign', 'hello')
        site.wait_for_run('sqs')
        checks.check('an early task stays, delayed', eventually(lambda: ['due' in each for each in site.messages('celery')] == [True]))
        checks.check('foreign messages are dead letters',
                     eventually(lambda: len(site.messages('celery-dead')) == len(foreign)))
        checks.check('the log says what is wrong', 'is not JSON' in worker.output() and "no field 'properties'" in worker.output(), worker.output())
        site.call('PATCH', 'celery/~settings', {'dead_letter': {'queue': 'ruled', 'max_claims': 10}})
        site.call('PUT', 'celery/foreign', 'hello')
        rejected.delay()
        checks.check('a rule receives them, and rejected tasks', eventually(lambda: len(site.messages('ruled')) == 2))
        checks.equal('a requeued task runs again', site.runs(), ['sqs', 'rejected', 'rejected'])
        checks.check('commands still arrive', site.app.control.ping(timeout=TIMEOUT, limit=1))


def production(checks):
    matrix.choose('tls,nginx,keys')
    with CeleryDeployment(matrix.Cluster(NODE_ARGUMENTS)) as site:
        key = site.worker_key('celery*')
        applied = cli(site.node, 'apply', '--yes', '-f', ROOT + '/deploy/clients/python/burrow/celery/definitions.yaml')
        checks.check('the definitions apply', applied.returncode == 0 and 'warning' not in applied.stdout + applied.stderr, applied)
        url, = re.findall(r"url = '(.*)'", section('deploy/manual/celery.md'))
        url = url.replace('KEY', key).replace('queue.example.com', f'127.0.0.1:{site.node.front}')
        options = {'ca_file': matrix.certificates() + '/http-ca.pem'}
        app = site.configure(url, options, result_expires=5)
        worker = site.worker('prefork', '-E', '-l', 'debug')
        checks.equal('a chord runs', chord([add.s(1, 1), add.s(2, 2)])(collect.s()).get(TIMEOUT), [2, 4])
        app.control.revoke('unknown')
        inspect = app.control.inspect(timeout=TIMEOUT, limit=1)
        published = [inspect.stats(), inspect.conf(), inspect.report(), events_of_a_task(app), worker.output()]
        checks.check('nothing shows the key', all(published) and key[-20:] not in str(published))
        checks.equal('the worker does not warn', [line for line in worker.output().splitlines() if 'WARNING/' in line], [])
        time.sleep(65)  # until results and broadcasts have expired
        checks.check('commands arrive after the last one has expired', inspect.ping())
        report = cli(site.node, 'doctor').stdout
        checks.check('nor does doctor warn', report and 'shop' not in report, report)
        site.worker('solo', '-Q', 'celery-new').wait_for_output('burrow queue settings shop/celery-new priorities=10')
        for arguments, settings, advice in ((['-Q', 'other'], {}, 'patterns'), ([], {'broker_url': url.replace(key, key[:-4] + 'aaaa')}, 'valid key'),
                                            ([], {'broker_transport_options': {}}, 'ca_file'), ([], {'broker_read_url': url}, 'would publish')):
            refused = site.celery('worker', '-P', 'solo', *arguments, **settings)
            refused.exit_code()  # which is 0 in Celery 5.2
            checks.check(f'a worker with wrong settings exits, and mentions {advice}', advice in refused.output(), refused.output())


def readme(checks):
    example, = blocks('README.md#With Celery or Django', 'py')
    first_line = '' if IS_INSTALLED else 'import burrow.celery\n'
    with CeleryDeployment() as site:
        (site.directory / 'tasks.py').write_text(first_line + example.replace('127.0.0.1:8080', f'127.0.0.1:{site.node.http}'))
        site.python('-m', 'celery', '-A', 'tasks', 'worker', C_FORCE_ROOT='1')
        sender = site.python('-c', re.search(r"python3? -c '(.*)'", section('README.md#With Celery or Django'))[1])
        checks.equal('the example runs', (sender.exit_code(), sender.output()), (0, '42\n'))


def large_chord(checks):
    """More parts than a filter examines in one request."""
    with CeleryDeployment() as site:
        backend = site.configure().backend
        ids = [f'part-{index}' for index in range(12_000)]
        backend.apply_chord(('large', map(site.app.AsyncResult, ids)), collect.s())
        for index, id in reversed(list(enumerate(ids))):
            backend.on_chord_part_return(Context(id=id, group='large', chord=collect.s()), 'SUCCESS', index)
        arguments = [json.loads(json.loads(message['body'])['body'])[0] for message in site.messages('celery')]
        checks.equal('parts that end in reverse order give one callback', arguments, [[list(range(len(ids)))]])
        checks.equal('and no roster remains', site.messages('celery.chords'), [])
