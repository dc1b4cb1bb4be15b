#!/usr/bin/env test/python
"""An owner sees and repairs jobs by kind, on the client port: the table, exact selections, stacks and reasons.
usage: kinds_test.py [--full] [CASE...]
  --full    three nodes that lose one"""
import base64
import json
import subprocess
import sys
import time
import urllib.parse

from find_jobs_test import Owner
from support.burrow_cluster import Cluster
from support.burrow_node import ROOT, Client, Node, operator_token
from support.cases import run_cases
from support.cli_run import clean_environment, cli
from support.manual_pages import block_with, pasted
from support.waiting import eventually, wait
from workers.harness import NODE, PYTHON

SCAN_LIMIT = 200
FLAGS = ['--shards=4', '--auth=keys', '--dashboard-bodies=false', '--limits-requests=0', f'--limits-scan-messages={SCAN_LIMIT}']
PHASES = ('waiting', 'delayed', 'running', 'retrying', 'dead')
TASK_ID = '4f2c9a1e-7b3d-4c58-9e06-2d1f8a5b7c34'
STACK = 'app.py:7 in charge\napp.py:3 in bill'

PYTHON_CLIENT = """
import sys, burrow
def charge(job):
    raise burrow.Release(900, 'too early') if job.text == 'release' else ValueError('declined')
queue = burrow.Queue(sys.argv[1], key_file=sys.argv[2])
assert 'reason' not in burrow.Release(5, None).fields
queue.send('release', kind='one')
queue.send_many(['fail'], kind='many', meta={'a': 'b'})
queue.work(charge, exit_when_empty=True)
"""
JAVASCRIPT_CLIENT = """
const burrow = require(process.env.PACKAGE);
function charge(job) {
  throw job.text === 'release' ? new burrow.Release(900, 'too early') : new Error('declined');
}
require('assert').ok(!('reason' in new burrow.Release(600, null).fields));
const queue = new burrow.Queue(process.argv[1], { keyFile: process.argv[2] });
queue.send('release', { kind: 'one' })
  .then(() => queue.sendMany(['fail'], { kind: 'many', meta: { a: 'b' } }))
  .then(() => queue.work(charge, { exitWhenEmpty: true }));
"""


class Shop(Owner):
    def configure(self, queue, **settings):
        self.call('PUT', queue + '/~settings', {'retry_delay': 3000, 'dead_letter': {'queue': 'dead', 'max_claims': 5}, **settings})

    def send(self, queue, messages):
        for first in range(0, len(messages), 100):
            assert not self.call('POST', queue + '/~messages', {'messages': messages[first:first + 100]})['failed']

    def claim(self, queue, count):
        jobs = []
        while len(jobs) < count:
            jobs += self.call('POST', f'{queue}?hide=600&limit={min(count - len(jobs), 100)}&detail=full&wait=20')
        return jobs

    def settle(self, queue, count, outcome, **fields):
        entries = [{'id': one['id'], 'receipt': one['receipt'], 'outcome': outcome, **fields} for one in self.claim(queue, count)]
        response = self.client.call('POST', f'/v1.0/{self.account}/{queue}/~settle', {'messages': entries})
        assert response.status == 400 or not response.json()['failed'], response.body
        return response

    def table(self, line):
        return {row['kind'] or row.get('other_kinds'): [row[phase] for phase in PHASES] for row in self.output('kinds ' + line)}

    def view(self, name, queue, query=''):
        return self.client.call('GET', f'/admin/v1/{name}?account={self.account}&queue={queue}&{query}')


def jobs(kind, count, prefix=None, **fields):
    return [{'id': f'{prefix or kind}-{n}', 'body': {'n': n}, 'meta': {'kind': kind}, **fields} for n in range(count)]


def celery_task(name, task_id, *args, **kwargs):
    envelope = {'body': json.dumps([args, kwargs, {}]), 'headers': {'task': name, 'id': task_id}, 'properties': {'delivery_info': {}}}
    return {'body': envelope, 'meta': {'task': name, 'task-id': task_id}}


def table(checks, node):
    shop = Shop(node, 'table')
    for queue in 'jobs', 'other':
        shop.configure(queue, partitions=3)
    shop.send('other', jobs('mail', 2, 'foreign'))
    shop.settle('other', 2, 'reject')
    for count, outcome in (1, 'reject'), (2, 'retry'):
        shop.send('jobs', jobs('mail', count, outcome))
        shop.settle('jobs', count, outcome, error='refused')
    shop.send('jobs', jobs('mail', 3, 'running'))
    shop.claim('jobs', 3)
    shop.send('jobs', [*jobs('mail', 4, 'later', hide=900), *jobs('mail', 5, 'waiting'), {'body': 'plain'},
                       {'body': 'x', 'meta': {'task': 'first', 'kind': 'second'}}, {'body': 'x', 'meta': {'type': 'é' * 100}}])
    wait(lambda: shop.size('dead') == 3, 'the dead letters')
    one = [1, 0, 0, 0, 0]
    wanted = {'mail': [5, 4, 3, 2, 1], None: one, 'first': one, 'é' * 64: one}
    checks.equal('each job is in one count, and only this source has dead letters', shop.table('jobs'), wanted)
    checks.equal('pages add up to the same', shop.table('jobs --all'), wanted)
    lists = [f'jobs --state {state}' for state in ('waiting', 'deferred', 'claimed', 'retrying')] + ['dead --from jobs']
    checks.equal('each count has its list', [len(shop.found(f'{line} --kind mail')) for line in lists], wanted['mail'])
    checks.equal('a long kind is selected as shown and as sent', [len(shop.found('jobs --kind ' + 'é' * n)) for n in (64, 100, 63)], [1, 1, 0])
    heads = shop.queue('messages jobs').stdout.split('\n')[0].split()
    checks.equal('new columns come last', heads[-4:], ['BODY', 'KIND', 'DUE', 'ARGUMENTS'])
    for line, last in ('messages jobs --id waiting-0', '{"n":0}'), ('errors jobs', 'refused'):
        row = shop.queue(line + ' --no-headers').stdout
        checks.check(f'{line} --no-headers has no new columns', row.replace(' ', '').endswith(last + '\n') and 'mail' not in row, row)
    checks.check('a group of errors names its kinds', 'mail (2)' in shop.queue('errors jobs').stdout)
    limited = Shop(node, 'table', 'jobs')
    checks.equal('patterns hide the dead letters', (limited.table('jobs')['mail'][4], limited.view('kinds', 'jobs').json()['restricted']), (0, True))
    checks.equal('and other queues', limited.view('kinds', 'other').status, 403)
    checks.equal('a wrong cursor is refused', [shop.view('kinds', 'jobs', query).status for query in ('after=1', 'all=true&after=x')], [400, 400])


def long_queue(checks, node):
    shop = Shop(node, 'long')
    shop.configure('jobs', partitions=2)
    shop.send('jobs', [celery_task('old', 'first-task')])
    shop.settle('jobs', 1, 'release', after=900)
    shop.send('jobs', [{'body': 'x', 'meta': {'kind': f'rare-{n}'}} for n in range(300)])
    shop.send('jobs', [celery_task('flood', TASK_ID if n == 7 else f'task-{n}') for n in range(600)])
    partial = shop.queue('kinds jobs')
    checks.check('a partial table says so', partial.returncode == 8 and f'of {SCAN_LIMIT} messages examined, among 901' in partial.stderr, partial)
    counts = shop.table('jobs')
    checks.equal('it sees both ends, and does not extrapolate', (counts['flood'][0], counts['old'][1], sum(map(sum, counts.values()))), (100, 1, SCAN_LIMIT))
    counts = shop.table('jobs --all')
    checks.equal('--all counts everything, in 50 rows and one more', (counts['flood'][0], len(counts), counts[252][0]), (600, 51, 252))
    checks.check("why finds Celery's id behind the newest messages", 'kind: old' in shop.queue('why jobs first-task').stdout)
    checks.equal('and does not find another', shop.queue('why jobs no-task').returncode, 3)
    for line, code, advice in (('job jobs {}', 3, 'messages'), ('purge jobs --id {} --yes', 0, 'purge')):
        checks.check(f'{line} does not mention Celery for another form of id', 'Celery' not in shop.queue(line.format('order-7')).stderr)
        done = shop.queue(line.format(TASK_ID))
        command = f'{advice} long/jobs --meta task-id={TASK_ID}'
        checks.check(f'{line} prints the command that finds it', done.returncode == code and command in done.stderr, done)
    checks.equal('which removes one task', shop.output(command + ' --yes')['removed'], 1)
    shop.send('mixed', [celery_task('old', TASK_ID), *jobs('other', SCAN_LIMIT), {'body': 'x', 'meta': {'task-id': 'own'}}])
    checks.check('why finds a task behind a flood of other messages', 'kind: old' in shop.queue(f'why mixed {TASK_ID}').stdout)
    checks.equal("another program's task-id is no id", shop.queue('why mixed own').returncode, 3)
    checks.equal('an operator cannot confirm an id', cli(node, 'queue', 'why', 'long/mixed', TASK_ID).returncode, 3)


def arguments(checks, node):
    shop = Shop(node, 'arguments')
    through_sqs = celery_task('bill', 'c', customer=42)['body']
    through_sqs['body'] = base64.b64encode(through_sqs['body'].encode()).decode()
    bodies = {
        'celery': celery_task('bill', 'a', 7, 'Müller', customer=42)['body'],
        'text': celery_task('bill', 'b', customer='42')['body'],
        'sqs': base64.b64encode(json.dumps(through_sqs).encode()).decode(),
        'django': {'id': 'django', 'task': 'bill', 'args': [7], 'kwargs': {'customer': 42}},
        'longer': celery_task('bill', 'd', customer=421)['body'],
        'positional': celery_task('bill', 'e', {'customer': 42})['body'],
        'own': {'id': 'own', 'type': 'bill', 'order': {'lines': [{'sku': 10**30 + 1}]}},
        'pickle': {**through_sqs, 'body': 'gASVBgAAAAAAAAApfZSGlC4='},
        'plain': 'customer 42',
    }
    shop.send('jobs', [{'id': name, 'body': body, 'meta': {'kind': 'bill'}} for name, body in bodies.items()])
    for condition, wanted in (('kwargs.customer=42', 'celery django sqs text'), ('args.0=7', 'celery django'), ('args.1=Müller', 'celery'),
                              ('args.0.customer=42', 'positional'), (f'order.lines.0.sku={10**30 + 1}', 'own'), (f'order.lines.0.sku={10**30}', ''),
                              ('kwargs.customer=42 --where args.0=7', 'celery django'), ('kwargs.customer=42 --where kwargs.customer=421', '')):
        checks.equal(f'--where {condition}', shop.found('jobs --where ' + condition), wanted.split())
    summaries = {message['id']: message.get('arguments') for message in shop.output('messages jobs')}
    checks.equal('rows summarize the arguments', [summaries[name] for name in ('celery', 'django', 'own', 'pickle')],
                 ['7, "Müller", customer=42', '7, customer=42', f'order={{"lines":[{{"sku":{10**30 + 1}}}]}}', None])
    unconfirmed = shop.queue('purge jobs --where kwargs.customer=42')
    shown = ('Selected 4 of 9', 'Kinds: bill (4)', 'celery  bill  7, "Müller", customer=42', 'left out 2 messages')
    checks.check('a confirmation has kinds, samples and unreadable bodies', all(text in unconfirmed.stderr for text in shown) and shop.size('jobs') == 9, unconfirmed)
    for verb, has_samples in (('purge jobs --dry-run --yes', True), ('retry jobs --yes', False), ('redrive jobs --to moved --yes', False),
                              ('purge moved --yes', False)):
        done = shop.queue(verb + ' --text Müller')
        checks.check(f'{verb}: samples only if they are asked for', done.returncode == 0 and ('Müller' in done.stderr) == has_samples, done)
    for verb in 'purge jobs --dry-run', 'redrive jobs --to moved --dry-run', 'redrive jobs --to moved --limit 9', 'purge jobs':
        done = shop.queue(verb + ' --where args.0=8 --yes --output json')
        checks.equal(f'{verb} reports unreadable bodies to a script', (done.returncode, json.loads(done.stdout).get('unreadable')), (8, 2))


def masks(checks, node):
    shop = Shop(node, 'masks')
    for name, shown in ('masked', "{'password': '***'}"), ('plain', "{'password': 'hunter2', 'tags': [None, True]}"):
        task = celery_task('log_in', name, 7, password='hunter2', tags=[None, True])
        task['body']['headers'].update(argsrepr='(7,)', kwargsrepr=shown)
        shop.send('jobs', [{'id': name, **task}])
    masked, plain = shop.output('messages jobs')
    checks.equal('a masked task shows its headers', (masked['arguments'], masked['preview'], masked['masked']), ("(7,) {'password': '***'}",) * 2 + (True,))
    checks.equal('another one shows its summary', (plain['arguments'], 'masked' in plain), ('7, password="hunter2", tags=[null,true]', False))
    checks.equal('--where still selects by the body', shop.found('jobs --where kwargs.password=hunter2'), ['masked', 'plain'])
    table = shop.queue('peek jobs --limit 1').stdout
    checks.check('so does the table of peek', "(7,) {'password': '***'}" in table, table)
    asked = shop.queue('purge jobs --where headers.id=masked --dry-run')
    checks.check('a confirmation hides it too', '***' in asked.stderr and 'hunter2' not in asked.stderr + asked.stdout, asked)


def hidden_from_operators(checks, node):
    shop = Shop(node, 'hidden')
    shop.configure('jobs')
    for outcome, fields in ('reject', {'error': 'secret', 'stack': 'secret'}), ('retry', {'error': 'secret', 'stack': 'secret'}), ('release', {'reason': 'secret', 'after': 900}):
        shop.send('jobs', [{'id': outcome, **celery_task('secret', 'task', 'secret')}])
        shop.settle('jobs', 1, outcome, **fields)
    shop.dead_view(lambda view: view['groups'])
    operator = Client(node.admin, token=operator_token(node.data))

    def read(view, query='', queue='jobs'):
        return operator.call('GET', f'/admin/v1/{view}?account=hidden&queue={queue}&{query}')

    pages = [read('messages'), read('selection', 'samples=3'), read('errors'), read('dead', queue='dead'),
             *(read('why', f'id={name}') for name in ('reject', 'retry', 'release'))]
    checks.equal('no view has kinds, arguments, stacks or reasons', {(page.status, b'secret' in page.body) for page in pages}, {(200, False)})
    refused = [read(view, query) for view in ('messages', 'selection') for query in ('kind=secret', 'meta=task%3Dsecret', 'where=args.0%3D7')]
    checks.equal('nor can a criterion confirm them', ({page.status for page in [*refused, read('kinds')]}, read('why', 'id=task').status), ({403}, 404))
    for verb, queue in ('messages', 'jobs'), ('errors', 'jobs'), ('dead', 'dead'), ('kinds', 'jobs'):
        said = cli(node, 'queue', verb, f'hidden/{queue}').stderr
        checks.check(f'queue {verb} says that kinds are hidden', 'kinds' in said and 'dashboard.bodies' in said, said)


def no_wider_selection(checks, node):
    shop = Shop(node, 'exact')
    for number, flag in enumerate(('--kind a', '--group a', '--meta customer=a', '--where customer=a')):
        queue = f'jobs{number}'
        shop.configure(queue, partitions=2, groups='fair')
        shop.send(queue, [{'id': name, 'body': {'customer': name}, 'group': name, 'meta': {'kind': name, 'customer': name}} for name in ('a', 'ab', 'b')])
        shop.settle(queue, 3, 'retry', error='down')
        name = flag.split()[0]
        for verb in 'purge', 'redrive', 'retry', 'messages':
            for value in ("''", 'customer=', '=a') if '=' in flag else ("''",):
                checks.equal(f'{verb} refuses {name} {value}', shop.queue(f'{verb} {queue} {name} {value} --yes').returncode, 2)
        shop.queue(f'retry {queue} {flag} --yes').check_returncode()
        checks.equal(f'retry {flag}', wait(lambda: shop.found(queue + ' --state visible'), 'the retry'), ['a'])
        shop.queue(f'retry {queue}').check_returncode()
        wait(lambda: shop.size(queue) == 3, 'the other retries')
        checks.equal(f'redrive {flag}', (shop.output(f'redrive {queue} {flag} --to moved{number} --yes')['moved'], shop.found(queue)), (1, ['ab', 'b']))
        checks.equal(f'purge {flag}', (shop.output(f'purge {queue} {flag[:-1]}b --yes')['removed'], shop.found(queue)), (1, ['ab']))
    checks.equal('repeated kinds must all hold', shop.view('selection', 'jobs0', 'kind=ab&kind=b').json()['ids'], [])
    checks.check('so the CLI takes one', 'takes one value' in shop.queue('messages jobs0 --kind ab --kind b').stderr)
    wider = ('kind=', 'kind', 'kind=ab&kind=', 'meta=a', 'where=a%3D', 'where=', 'knd=ab', 'text=a&knd=b', 'text=a&kind=', 'kind=ab&group=',
             'kind=ab&text=', 'kind=ab&customer=a', 'customer=a&kind=ab', 'where%5B%5D=a%3Db', 'meta%5Bx%5D=1', 'kind[0]=ab', 'kidn=ab',
             'emta=a%3Db', 'wheres=a%3Db', 'Kind=ab', '%6Bnd=ab', 'data=1&kind=ab')
    checks.equal('the API refuses empty and unknown criteria', [query for query in wider if shop.view('selection', 'jobs0', query).status != 400], [])
    for query in '', '_=1', 'order=oldest&limit=5000', 'after=':
        checks.equal(f'but serves ?{query}', shop.view('selection', 'jobs0', query).json().get('ids'), ['ab'])
    named = {'text=&after=': 'text must', 'id=': 'id must', 'group=': 'group must', 'customer=a': 'customer',
             'state=&from=&reason=&error_group=': 'must not be empty', 'group=ab&ts=1': 'parameter ts', 'grop=ab': 'did you mean group?',
             'data=1': 'parameter data', 'mode=1': 'parameter mode', 'when=1': 'parameter when', 'ids%5B%5D=1': 'parameter ids'}
    for query, words in named.items():
        response = shop.view('selection', 'jobs0', query)
        checks.check(f'the error names the mistake in ?{query}', response.status == 400 and words in response.json()['detail'], response.body)
    checks.equal('an encoded name selects', shop.view('selection', 'jobs0', '%6Bind=other').json()['ids'], [])
    checks.equal('a list ignores an empty group', shop.view('messages', 'jobs0', 'group=').status, 200)
    criteria = {'kind': ['a b'], 'meta': ['x=1', 'y=2'], 'group': ['g']}
    checks.equal('and echoes the others', shop.view('selection', 'jobs0', urllib.parse.urlencode(criteria, True)).json()['criteria'], criteria)


def retries(checks, node):
    shop = Shop(node, 'retries')
    shop.configure('jobs')
    shop.send('jobs', jobs('mail', 3))
    shop.settle('jobs', 2, 'retry')
    shop.claim('jobs', 1)
    shop.send('jobs', jobs('mail', 1, 'later', hide=900))
    checks.equal('a dry run only counts', (shop.output('retry jobs --kind mail --dry-run'), shop.size('jobs')), ({'messages': 2}, 0))
    alone = shop.queue('retry jobs --group a --dry-run')
    checks.check('--group alone says why it has none', alone.returncode == 2 and "the group's hold" in alone.stderr, alone)
    for action in '~retry', '~retry-group?group=a':
        responses = [shop.client.call('POST', f'/v1.0/retries/other/{action}', body) for body in ({'kind': 'mail'}, {}, None)]
        checks.equal(f'{action} refuses a body that it would ignore', [(one.status, 'burrow-warning' in one.headers) for one in responses],
                     [(400, False), (202, False), (202, False)])
    request = {'queue': 'jobs', 'ids': ['mail-0', 'mail-2', 'later-0', 'none']}
    checks.equal('running and delayed jobs stay', shop.call('POST', '/admin/v1/messages/retry', request), {'retried': 1, 'refused': 0, 'skipped': 3})
    shop.configure('jobs', require_receipt=True)
    refused = shop.queue('retry jobs --kind mail --yes')
    checks.check('a job that cannot be changed is reported', refused.returncode == 5 and 'require_receipt' in refused.stderr, refused)


def postponed_jobs(checks, node):
    shop = Shop(node, 'postponed')
    shop.configure('jobs', partitions=3)
    shop.send('jobs', jobs('invoice', 1, 'released'))
    shop.settle('jobs', 1, 'retry', after=0)
    shop.settle('jobs', 1, 'release', after=900)
    shop.send('jobs', jobs('invoice', 6))
    shop.settle('jobs', 6, 'retry', error='down')
    next_week = time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(time.time() + 7 * 86400))
    for name, query in ('invoice-0', 'at=' + next_week), ('invoice-1', 'at=' + next_week), ('invoice-2', 'hide=900'):
        shop.call('POST', f'jobs/{name}?{query}')
    postponed = ['invoice-0', 'invoice-1', 'invoice-2', 'released-0']
    checks.equal('a postponed job counts as delayed', (shop.table('jobs')['invoice'], shop.found('jobs --state deferred')), ([0, 4, 0, 3, 0], postponed))
    checks.equal('a list marks it', sorted(one['id'] for one in shop.output('messages jobs') if one.get('postponed')), postponed)
    checks.equal('why does not call it back-off', [shop.output(f'why jobs invoice-{n}')['reasons'][0]['reason'] for n in (0, 3)], ['delayed', 'backoff'])
    checks.equal('its id does not retry it', shop.call('POST', '/admin/v1/messages/retry', {'queue': 'jobs', 'ids': postponed})['retried'], 0)
    checks.equal('nor does its kind', (shop.output('retry jobs --kind invoice --yes')['retried'], shop.found('jobs --state delayed')), (3, postponed))
    shop.settle('jobs', 3, 'retry')
    shop.queue('retry jobs').check_returncode()
    wait(lambda: shop.size('jobs') >= 3, 'the retries')
    checks.equal('a plain retry leaves the same jobs', shop.found('jobs --state delayed'), postponed)


def stacks_and_reasons(checks, node):
    shop = Shop(node, 'stacks')
    shop.configure('jobs', keep_finished=3600)
    shop.send('jobs', jobs('bill', 1))
    shop.settle('jobs', 1, 'release', reason='no such task')
    why = shop.output('why jobs bill-0')
    checks.equal('a reason is no error', (why['release_reason'], 'last_error' in why, shop.output('errors jobs')), ('no such task', False, []))
    checks.check('errors and show have it', all('no such task' in shop.queue(verb + ' jobs').stdout for verb in ('errors', 'show')))
    checks.equal('scripts get no released job as an error', (shop.queue('errors jobs --no-headers').stdout, shop.queue('errors jobs').stderr), ('', ''))
    group = shop.view('errors', 'jobs').json()['released'][0]['error_group']
    checks.equal('its group selects the job', shop.found(f'jobs --error-group {group}'), ['bill-0'])
    operator = Client(node.admin, token=operator_token(node.data))
    checks.check('an operator does not see it', b'no such task' not in operator.call('GET', '/admin/v1/errors?account=stacks&queue=jobs').body)
    shop.settle('jobs', 1, 'reject', error='declined', stack=STACK + 'é' * 2000)
    wait(lambda: shop.size('dead') == 1, 'the dead letter')
    why = shop.output('why jobs bill-0')
    checks.check('a claim clears the reason, and a dead letter keeps its stack',
                 'release_reason' not in why and why['stack'].startswith(STACK) and 1022 < len(why['stack'].encode()) <= 1024, why)
    public = [shop.call('GET', 'dead/bill-0?detail=full'), shop.call('GET', 'jobs/~jobs/bill-0'), why['last_error'], shop.found('dead --text charge'),
              operator.call('GET', '/admin/v1/why?account=stacks&queue=jobs&id=bill-0').json()]
    checks.check('which nothing else shows or searches', 'charge' not in str(public) and not public[3], public)
    shop.send('jobs', jobs('wrong', 4))
    wrong = (('retry', {'stack': 'x'}), ('retry', {'reason': 'x'}), ('release', {'reason': 7}), ('reject', {'error': 'x', 'stack': []}))
    checks.equal('wrong fields are refused', {shop.settle('jobs', 1, outcome, **fields).status for outcome, fields in wrong}, {400})


def inserted_dead_letters(checks, node):
    Shop(node, 'copies')

    def status(role, patterns, query='keep_origin=true'):
        request = {'action': 'create', 'tenant': 'copies', 'role': role, 'queues': patterns}
        token = Client(node.admin, token=operator_token(node.data)).call('POST', '/admin/v1/keys', request).json()['token']
        origin = {'queue': 'jobs', 'id': 'a', 'reason': 'rejected', 'claims': 1, 'at': '2027-01-01T00:00:00Z'}
        return Client(node.http, token=token).call('POST', '/v1.0/copies/dead/~raw?' + query, 'x', {'Burrow-Dead-Letter': json.dumps(origin)}).status

    checks.equal('only a worker whose patterns cover both queues may insert a dead letter',
                 [status('worker', ['jobs', 'dead']), status('worker', ['dead']), status('producer', []), status('worker', [], 'copies=false')],
                 [201, 403, 403, 403])


def dead_letters_without_rule(checks, node):
    shop = Shop(node, 'imports')
    origin = {'queue': 'jobs', 'id': 'a', 'reason': 'rejected', 'claims': 1, 'at': '2027-01-01T00:00:00Z'}
    for queue, letter in ('live', {'body': 'x'}), ('kept', celery_task('bill', TASK_ID)):
        messages = [{'id': 'letter', 'dead_letter': origin, **letter}, *jobs('ordinary', 2)]
        assert not shop.call('POST', queue + '/~messages?keep_origin=true', {'messages': messages})['failed']
    shop.dead_view(lambda view: {'kept', 'live'} <= {group['queue'] for group in view['groups']})
    groups = shop.call('GET', '/admin/v1/dead?ids=true')['groups']
    checks.equal("only messages with an origin are dead letters", [(group['queue'], group['ids']) for group in groups],
                 [('kept', ['letter']), ('live', ['letter'])])
    checks.equal('and their group selects no job', shop.found('kept --error-group ' + groups[0]['error_group']), ['letter'])


def run_clients(shop):
    """Yields each client's name, and its released and its failed job."""
    environment = clean_environment(PYTHONPATH=ROOT + '/deploy/clients/python', PACKAGE=ROOT + '/deploy/clients/javascript')
    for name, command in ('python', [PYTHON, '-c', PYTHON_CLIENT]), ('javascript', [NODE, '-e', JAVASCRIPT_CLIENT]):
        shop.configure(name)
        url = f'http://127.0.0.1:{shop.node.http}/v1.0/{shop.account}/{name}'
        done = subprocess.run([*command, url, shop.key], env=environment, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0, done.stderr
        yield name, *shop.output('messages ' + name)


def clients(checks, node):
    for name, released, failed in run_clients(Shop(node, 'clients')):
        checks.equal(f'{name} sends kinds and reasons', (released['kind'], failed['kind'], released['release_reason']), ('one', 'many', 'too early'))
        checks.check(f'{name} sends frames apart from the error',
                     'charge' in failed['stack'].split('\n')[0] and failed['last_error']['text'].endswith('Error: declined'), failed)


def manual(checks, node):
    shop = Shop(node, 'shop')
    shop.configure('celery', dead_letter={'queue': 'celery.dead', 'max_claims': 5})
    shop.send('celery', [celery_task('shop.send_mail', 'failed')])
    shop.settle('celery', 1, 'reject', error='refused')
    shop.send('celery', [celery_task('shop.sync', TASK_ID if n == 421 else str(n), customer_id=n) for n in (42, 42, 421)])
    script = '\n'.join(block_with('deploy/manual/kinds.md', text) for text in ('queue kinds', 'queue purge', 'queue why', 'queue redrive'))
    shop.dead_view(lambda view: view['groups'])
    pasted(checks, script.replace('\n', ' --yes\n').replace('\n --yes', ''), node.data, "the manual's commands run",
           BURROW_ENDPOINT=f'http://127.0.0.1:{node.http}', BURROW_KEY_FILE=shop.key)
    checks.equal('and have their effect', shop.table('celery'), {'shop.sync': [1, 0, 0, 0, 0], 'shop.send_mail': [1, 0, 0, 0, 0]})


PARTS = (table, long_queue, arguments, masks, hidden_from_operators, no_wider_selection, retries, postponed_jobs, stacks_and_reasons,
         inserted_dead_letters, dead_letters_without_rule, clients, manual)


def one_node(checks):
    with Node(arguments=FLAGS) as node:
        node.start()
        for part in PARTS:
            part(checks, node)


def three_nodes(checks):
    with Cluster(3, FLAGS) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 150, 'three voters for every shard')
        for number, part in enumerate(PARTS):
            part(checks, cluster[number % 3])
        shop = Shop(cluster[0], 'crash')
        shop.configure('jobs')
        shop.send('jobs', jobs('bill', 2))
        shop.settle('jobs', 1, 'retry', error='declined', stack=STACK)
        shop.settle('jobs', 1, 'release', after=900, reason='later')
        for member in cluster.members:
            member.kill()
        for member in cluster.members:
            member.start()

        def reports():
            done = shop.queue('messages jobs --output json')
            return done.returncode == 0 and [(one.get('stack'), one.get('release_reason')) for one in json.loads(done.stdout)]

        checks.equal('stacks and reasons survive kill -9', eventually(reports, 60), [(STACK, None), (None, 'later')])


if __name__ == '__main__':
    sys.exit(run_cases([one_node], [three_nodes]))
