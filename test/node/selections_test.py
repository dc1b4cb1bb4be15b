#!/usr/bin/env test/python
"""Celery's tasks are selected as lists show them, and a command that finds nothing says why.
WORKER_PYTHON names an interpreter with another Celery."""
import json
import subprocess
import sys
import uuid

from kinds_test import TASK_ID, Shop, celery_task, jobs
from support.burrow_node import ROOT, Client, Node, operator_token
from support.cases import run_cases
from support.cli_run import clean_environment, cli
from support.ports import free_ports
from support.waiting import wait
from workers.harness import PYTHON

FLAGS = ['--shards=4', '--auth=keys', '--dashboard-bodies=false', '--limits-requests=0', '--limits-scan-messages=10']
CUSTOMER = uuid.UUID('0b9f6a52-3c1d-4e7f-8a25-6d4c1e9b7f30')
OTHER_ID = '9d1c7e44-52aa-4b0e-b1f3-70c2a8e6d915'

SENDER = """
import datetime, decimal, sys, uuid, celery
burrow_url, sqs_url, customer, task_id = sys.argv[1:]
for queue, url in ('app.jobs', burrow_url), ('sqs', sqs_url):
    options = {'region': 'us-east-1', 'is_secure': False} if queue == 'sqs' else {'prefix': 'app.'}
    for protocol, serializer in (2, 'json'), (1, 'json'), (2, 'pickle'):
        app = celery.Celery(broker=url)
        app.conf.update(broker_transport_options=options, task_protocol=protocol, task_default_queue=queue.removeprefix('app.'))
        app.send_task('shop.bill', [decimal.Decimal('1.50')], {'customer': uuid.UUID(customer), 'at': datetime.datetime(2027, 1, 4, 8)},
                      serializer=serializer)
    app.send_task('shop.mail')
app = celery.Celery(broker=burrow_url, backend=burrow_url)
app.conf.broker_transport_options = app.conf.result_backend_transport_options = {'prefix': 'app.'}
app.backend.mark_as_done(task_id, 42)
"""


def wrapped(kind, value):
    return {'__type__': kind, '__value__': value}


def wrappers(checks, node):
    """The forms are those of kombu's JSON encoder. Version 5.3.0 adds the UUID's version, and 5.2 has no wrappers."""
    shop = Shop(node, 'wrappers')
    shop.configure('jobs', partitions=3)
    customer = wrapped('uuid', {'hex': CUSTOMER.hex})
    tasks = {
        'new': celery_task('bill', 'a', customer=customer),
        'early': celery_task('bill', 'b', customer=wrapped('uuid', {'hex': CUSTOMER.hex, 'version': 4})),
        'text': celery_task('bill', 'c', customer=str(CUSTOMER)),
        'nested': celery_task('bill', 'd', order={'ids': [1, customer], 'n': 2}),
        'values': celery_task('bill', 'e', wrapped('decimal', '1.50'), wrapped('datetime', '2027-01-04T08:00:00+00:00'),
                              wrapped('date', '2027-01-04'), wrapped('time', '08:00:00'), wrapped('bytes', 'é'), wrapped('base64', '/w==')),
        'no-wrapper': celery_task('bill', 'f', customer={**customer, 'more': 1}),
        'foreign': {'body': {'args': [], 'kwargs': {'customer': customer}}},
    }
    shop.send('jobs', [{'id': name, **task} for name, task in tasks.items()])
    whole = json.dumps(customer, separators=(',', ':'))
    for condition, wanted in (
            (f'kwargs.customer={CUSTOMER}', 'early new text'), (f'kwargs.customer={whole}', 'foreign new'), (f'kwargs.customer={CUSTOMER.hex}', ''),
            (f'kwargs.customer.__value__.hex={CUSTOMER.hex}', 'early foreign new no-wrapper'), (f'kwargs.order.ids.1={CUSTOMER}', 'nested'),
            (f'kwargs.order.ids=[1,"{CUSTOMER}"]', 'nested'), ('args.0=1.50', 'values'), ('args.0=1.5', ''), ('args.1=2027-01-04', ''),
            ('args.1=2027-01-04T08:00:00+00:00', 'values'), ('args.1=2027-01-04T08:00:00Z', ''), ('args.2=2027-01-04', 'values'),
            ('args.3=08:00:00', 'values'), ('args.4=é', 'values'), ('args.5=/w==', '')):
        checks.equal(f'--where {condition}', shop.found(f"jobs --where '{condition}'"), wanted.split())
    shown = {message['id']: message['arguments'] for message in shop.output('messages jobs')}
    checks.equal('a list shows the same text', [shown['new'], shown['nested'], shown['values'][:13]],
                 [f'customer="{CUSTOMER}"', f'order={{"ids":[1,"{CUSTOMER}"],"n":2}}', '"1.50", "2027'])
    checks.equal('a purge removes every form', shop.output(f'purge jobs --where kwargs.customer={CUSTOMER} --yes')['removed'], 3)


def hints(checks, node):
    shop = Shop(node, 'hints')
    shop.configure('jobs', partitions=2)
    shop.send('jobs', jobs('other', 12))  # the tasks are neither on the first page nor on the last
    shop.send('jobs', [celery_task('shop.tasks.sync', 'a', 7, customer_id=42, who='Ann', urgent=True, note=None, order={'sku': 'secret'},
                                   user=wrapped('uuid', {'hex': CUSTOMER.hex}))])
    shop.send('jobs', jobs('other', 22, 'last'))
    for flags, note in (
            ('--where customer_id=42', 'No examined job has the path customer_id. Did you mean kwargs.customer_id=42?'),
            ('--where args[0]=7', 'mean args.0=7?'), ('--where kwargs.customer_id==42', 'mean kwargs.customer_id=42?'),
            ('--where "kwargs[\'who\'] == \'Ann\'"', 'mean kwargs.who=Ann?'), ('--where \'who="Ann"\'', 'mean kwargs.who=Ann?'),
            ('--where kwargs.urgent=True', 'mean kwargs.urgent=true?'), ('--where kwargs.note=None', 'mean kwargs.note=null?'),
            (f'--where kwargs.user={CUSTOMER.hex.upper()}', f'mean kwargs.user={CUSTOMER}?'),
            ('--where kwargs.custmer_id=42', 'nearest is kwargs.customer_id.'), ('--where sku=1', 'nearest is kwargs.order.sku.'),
            ('--where kwargs.order.sku=1', 'no value matched 1.'), ('--where nothing.alike=1', 'has the path nothing.alike.\n'),
            ('--kind sync', 'No examined job has the kind sync. Did you mean shop.tasks.sync?'), ('--kind shop.task.sync', 'nearest is shop.tasks.sync.'),
            ('--meta task_id=a', 'nearest is task-id.'), ('--meta task-id==a', 'mean task-id=a?'), ('--meta task-id=b', 'no value matched b.'),
            ('--kind other --where args.0=7', 'no examined message meets all conditions')):
        done = shop.queue(f'purge jobs {flags} --yes')
        checks.check(f'{flags} has a note', (done.returncode, done.stdout) == (0, '0 removed\n') and note in done.stderr
                     and done.stderr.count('note:') == 1 and 'secret' not in done.stderr, done)
    for verb in 'messages', 'redrive', 'retry', 'purge':
        checks.check(f'{verb} has it', 'Did you mean' in shop.queue(f'{verb} jobs --kind sync --yes').stderr)
        done = shop.queue(f'{verb} jbos --kind sync --yes')
        checks.check(f'{verb} names an unknown queue', done.returncode == 0 and 'jobs' in done.stderr.partition('note:')[2], done)
    checks.equal('a match and --quiet have none',
                 ['note:' in shop.queue('messages jobs ' + flags).stderr for flags in ('--where args.0=7', '--kind sync --quiet')], [False, False])
    checks.equal('the API has the hints', [hint['text'] for hint in shop.view('selection', 'jobs', 'kind=othr').json().get('hints', [])],
                 ['No examined job has the kind othr. The nearest is other.'])


def task_ids(checks, node):
    shop = Shop(node, 'ids')
    shop.configure('jobs')
    shop.configure('dead', partitions=2, dead_letter=None)
    shop.send('jobs', [*jobs('other', 3), celery_task('bill', TASK_ID), celery_task('bill', OTHER_ID)])
    shop.settle('jobs', 5, 'reject', error='declined')
    wait(lambda: shop.size('dead') == 5, 'the dead letters')
    for verb, flags, code in (('messages', '', 0), ('redrive', '', 2), ('redrive', '--wait', 2), ('redrive', '--dry-run', 0),
                              ('redrive', '--to moved', 0), ('purge', '--yes', 0)):
        done = shop.queue(f'{verb} dead --id {TASK_ID} {flags}')
        checks.check(f'{verb} --id {flags} prints the command', done.returncode == code and 'Specify' not in done.stderr
                     and f'{verb} ids/dead --meta task-id={TASK_ID}' in done.stderr, done)
        wait(lambda: all(task['state'] != 'running' for task in shop.call('GET', 'dead/~tasks')), 'the end of the redrive')
    command = shop.queue(f'redrive dead --id {TASK_ID} --to moved --wait').stderr.rpartition('run: burrow queue ')[2]
    checks.equal('which keeps the destination', (shop.queue(command + ' --yes').returncode, shop.size('moved')), (0, 1))

    why = shop.queue(f'why jobs {OTHER_ID}').stdout
    checks.check('why explains a dead letter, and not its place in line',
                 all(text in why for text in ('it left jobs', 'because a worker reported', 'declined')) and 'ahead' not in why and 'no worker' not in why
                 and 'next worker' not in why, why)
    command = why.partition('run: burrow queue ')[2].partition('\n')[0]
    checks.equal('and its command returns it', (shop.queue(command + ' --wait').returncode, shop.size('jobs')), (0, 1))
    shop.claim('dead', 1)
    said = ''.join(shop.queue(f'why jobs other-{n}').stdout for n in range(3))
    checks.check('in a queue with workers, its place matters', 'ahead' in said or 'next worker' in said, said)

    shop.configure('celery.results', partitions=2)
    for queue, name, state in ('celery.results', TASK_ID, 'SUCCESS'), ('django.results', 'call-1', 'FAILED'):
        shop.send(queue, [{'id': name, 'body': 'x', 'meta': {'state': state}}])
        done = shop.queue(f'why jobs {name}')
        checks.check(f'why has the state in {queue}', done.returncode == 3 and f'{queue} has the state {state}' in done.stderr, done)
    checks.equal('so has the API', shop.view('why', 'jobs', f'id={TASK_ID}').json().get('task_result'), {'queue': 'celery.results', 'state': 'SUCCESS'})
    checks.check('without a result it says where to look', 'AsyncResult' in shop.queue(f'why jobs {CUSTOMER}').stderr)
    for reader in Shop(node, 'ids', 'jobs').client, Client(node.admin, token=operator_token(node.data)):
        page = reader.call('GET', f'/admin/v1/why?account=ids&queue=jobs&id={TASK_ID}')
        checks.check('patterns and dashboard.bodies hide the state', page.status == 404 and b'SUCCESS' not in page.body and b'hide' in page.body, page.body)


def finished_tasks(checks, node):
    shop = Shop(node, 'finished')
    shop.configure('jobs', partitions=2, keep_finished=3600)
    for tasks in [celery_task('bill', TASK_ID), {'id': 'call-1', 'body': 'x'}], [celery_task('mail', f't{n}') for n in range(300)]:
        shop.send('jobs', tasks)
        for first in range(0, len(tasks), 100):
            shop.settle('jobs', len(tasks[first:first + 100]), 'done')
    shop.send('celery.results', [{'id': TASK_ID, 'body': 'x', 'meta': {'state': 'SUCCESS'}}])
    shop.send('django.results', [{'id': 'call-1', 'body': 'x', 'meta': {'state': 'FAILED'}}])
    by_task = shop.view('why', 'jobs', f'id={TASK_ID}').json()
    checks.equal("Celery's id leads to an ending behind newer ones", (by_task['ending']['kind'], by_task['ending']['state']), ('bill', 'done'))
    found = [shop.view('why', 'jobs', f'id={name}').json().get('task_result') for name in (TASK_ID, by_task['ending']['id'], 'call-1')]
    checks.equal('every ending leads to its result', [one and one['state'] for one in found], ['SUCCESS', 'SUCCESS', 'FAILED'])
    checks.check('another id has none', 'no job with this id has ended' in shop.view('why', 'jobs', f'id={OTHER_ID}').json()['detail'])


def retried_tasks(checks, node):
    shop = Shop(node, 'retried')
    shop.configure('jobs', keep_finished=3600)
    shop.send('jobs', [celery_task('bill', TASK_ID), celery_task('bill', OTHER_ID)])
    shop.settle('jobs', 2, 'done')
    others = [celery_task('mail', f't{n}') for n in range(100)]
    for tasks in others, [celery_task('bill', TASK_ID)], others:
        shop.send('jobs', tasks)
    problem = shop.view('why', 'jobs', f'id={TASK_ID}').json()
    checks.check('an attempt does not end a task that may be queued', problem.get('partial') == ['jobs'] and 'An attempt' in problem['detail'], problem)
    checks.equal('the CLI finds the retry', json.loads(shop.queue(f'why jobs {TASK_ID} --output json').stdout).get('state'), 'visible')
    checks.check('or else the ending', 'done' in shop.queue(f'why jobs {OTHER_ID}').stdout)


def with_keys(checks):
    with Node(arguments=FLAGS) as node:
        node.start()
        for part in wrappers, hints, task_ids, finished_tasks, retried_tasks:
            part(checks, node)


def real_celery(checks):
    port, = free_ports(1)
    with Node(arguments=['--shards=2', f'--sqs=127.0.0.1:{port}', '--sqs-account=shop']) as node:
        node.start()
        urls = f'burrow://127.0.0.1:{node.http}/v1.0/shop', f'sqs://any:thing@127.0.0.1:{port}'
        environment = clean_environment(PYTHONPATH=ROOT + '/deploy/clients/python', AWS_EC2_METADATA_DISABLED='true')
        subprocess.run([PYTHON, '-c', 'import burrow.celery' + SENDER, *urls, str(CUSTOMER), TASK_ID], env=environment, timeout=120, check=True)

        def run(line):
            return cli(node, 'queue', *line.split())

        for queue in 'app.jobs', 'sqs':
            conditions = f'kwargs.customer={CUSTOMER}', 'args.0=1.50', 'kwargs.at=2027-01-04T08:00:00', 'headers.task=shop.bill'
            counts = [len(json.loads(run(f'messages shop/{queue} --where {one} --output json').stdout)) for one in conditions]
            checks.equal(f'{queue}: both protocols are selected, and a pickle by its name', counts, [2, 2, 2, 3])
        listed = run('messages shop/sqs').stdout
        checks.check('through SQS, a list has the names', 'TASK' in listed and listed.count('shop.bill') == 3, listed)
        checks.check('a kind is not repeated', 'TASK' not in run('messages shop/app.jobs --kind shop.bill').stdout)
        for line in 'kinds shop/sqs', 'purge shop/sqs --kind shop.bill --yes':
            checks.check(f'{line} says how to select them', 'headers.task=NAME' in run(line).stderr, run(line))
        table = run('kinds shop/app.jobs')
        checks.equal('the columns are named after their states', (table.stdout.split()[1:5], table.stderr),
                     (['WAITING', 'DEFERRED', 'CLAIMED', 'RETRYING'],
                      'note: to see running times, run: burrow queue settings shop/app.jobs keep_finished=1h\n'))
        done = run('purge shop/sqs --where headers.task=shop.bill --yes')
        checks.equal('a purge by name leaves nothing out', (done.returncode, done.stdout), (0, '3 removed\n'))
        done = run(f'why shop/app.jobs {TASK_ID}')
        checks.check("why finds a result behind the application's prefix", 'app.celery.results has the state SUCCESS' in done.stderr, done)


if __name__ == '__main__':
    sys.exit(run_cases([with_keys, real_celery]))
