#!/usr/bin/env test/python
"""An owner sees workers and their jobs, frees a dead worker's, reads running times, and runs Celery's retries now.
test/frameworks/on_call.py does the same with real workers.
usage: takers_test.py [--full] [CASE...]
  --full    three nodes that are killed"""
import json
import re
import sys

from kinds_test import FLAGS, SCAN_LIMIT, Shop, jobs
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node, operator_token
from support.cases import run_cases
from support.cli_run import cli
from support.manual_pages import block_with, pasted
from support.waiting import eventually, wait


class Workshop(Shop):
    def request_as(self, worker, queue, limit=1, hide=600):
        return self.client.call('POST', f'/v1.0/{self.account}/{queue}?hide={hide}&limit={limit}&detail=full&on_empty=200',
                                headers={'Burrow-Worker': worker} if worker else {})

    def claim_as(self, worker, queue, count=1, hide=600):
        held = []
        for _ in range(count):
            if len(held) < count:
                held += self.request_as(worker, queue, min(count - len(held), 100), hide).json()
        assert len(held) == count, held
        return held

    def report(self, queue, verb, held, **fields):
        body = {'messages': [{'id': one['id'], 'receipt': one['receipt'], **fields} for one in held]}
        assert not self.call('POST', f'{queue}/~{verb}', {**body, 'hide': 600} if verb == 'extend' else body)['failed']

    def workers(self, scope):
        return [(one['name'], one['claimed'], one['running']) for one in self.output('takers ' + scope)['workers']]

    def holders(self, queue):
        return {one['id']: one.get('worker') for one in self.output(f'messages {queue} --state claimed')}


def warning_of(response):
    return response.headers.get('burrow-warning', ' ').split(' ')[0]


def retries(count, prefix='retry'):
    return [{'id': f'{prefix}-{n}', 'body': 'x', 'hide': 3600,
             'meta': {'task': 'shop.charge', 'task-id': f't{n}', 'retry-error': f'Declined: card {n}', 'retry-attempt': '2'}}
            for n in range(count)]


def table(checks, node):
    shop = Workshop(node, 'table')
    shop.configure('jobs', partitions=3)
    shop.send('jobs', jobs('sync', 15))
    shop.claim_as('web1:1:aa', 'jobs', 12)
    hung = shop.claim_as('web2:1:<b>', 'jobs')
    shop.claim_as(None, 'jobs', 2)
    shop.request_as('idle:1:cc', 'jobs')
    shop.report('jobs', 'extend', hung, running_ms=0)
    found = shop.workers('jobs')
    checks.equal('a running job is first, and an idle worker last', (found[0], sorted(found[1:3], key=str), found[3:]),
                 (('web2:1:<b>', 1, 1), [('web1:1:aa', 12, 0), (None, 2, 0)], [('idle:1:cc', 0, 0)]))
    page = shop.output('takers jobs')
    checks.equal('it has found every claim', (page['claimed'], page['found'], page['complete']), (15, 15, True))
    checks.equal('a job has its id and kind', [page['workers'][0]['jobs'][0][name] for name in ('id', 'kind')], [hung[0]['id'], 'sync'])
    checks.equal('each worker has its address', {one['client'] for one in page['workers']}, {'127.0.0.1'})
    lines = shop.queue('takers jobs').stdout.splitlines()
    checks.check('the table shows them', lines[1].startswith('web2:1:<b>') and any('(2 more)' in line for line in lines), lines)
    checks.check('scripts keep their tables', 'web1' not in shop.queue('takers jobs --no-headers').stdout)
    checks.check('a misspelt queue is named', 'no queue table/job is known' in shop.queue('takers job').stderr)
    checks.check('a queue without its account is no idle account', 'write ACCOUNT/jobs' in cli(node, 'queue', 'takers', 'jobs').stderr)
    shop.send('mail', jobs('mail', 1))
    shop.claim_as('web1:1:aa', 'mail')
    checks.check('an account adds up its queues', eventually(lambda: ('web1:1:aa', 13, 0) in shop.workers('table')))
    shop.send('table', jobs('own', 1))
    shop.claim_as('own:1:dd', 'table')
    checks.equal("a queue with its account's name is meant first", shop.workers('table'), [('own:1:dd', 1, 0)])
    limited = Workshop(node, 'table', 'mail')
    checks.equal("a key's patterns limit the account", [one['queues'] for one in limited.view('takers', '').json()['workers']], [['mail']])
    hidden = cli(node, 'queue', 'takers', 'table/jobs', '--output', 'json').stdout
    checks.check('operators see no names without dashboard.bodies', json.loads(hidden)['names_hidden'] and 'web1' not in hidden and
                 'idle' not in hidden and '"kind"' not in hidden, hidden)
    checks.check('nor can they select by them', cli(node, 'queue', 'retry', 'table/jobs', '--worker', 'web1:*', '--yes').returncode != 0)


def names(checks, node):
    shop = Workshop(node, 'names')
    shop.send('jobs', jobs('sync', 4))
    for name, echo, warning in ('x' * 64, 'x' * 64, ''), ('x' * 65, None, 'worker-ignored'), ('é', None, 'worker-ignored'):
        response = shop.request_as(name, 'jobs')
        checks.equal(f'a claim by {name}', (len(response.json()), response.headers.get('burrow-worker'), warning_of(response)), (1, echo, warning))
    checks.check('the native API shows no names', b'xxxx' not in shop.client.call('GET', '/v1.0/names/jobs?match_hidden=true&detail=full').body)


def deep_queue(checks, node):
    shop = Workshop(node, 'deep')
    shop.send('jobs', jobs('sync', 3, 'front'))
    shop.claim_as('front:1:aa', 'jobs', 3)
    for name in 'middle', 'tail':
        shop.send('jobs', [*jobs('sync', SCAN_LIMIT, f'before-{name}', hide=900), *jobs('sync', 1, name)])
        shop.claim_as(f'{name}:1:aa', 'jobs')
    done = shop.queue('takers jobs')
    checks.check('it finds both ends, and says what it has missed', done.returncode == 0 and 'front-2' in done.stdout and
                 'tail-0' in done.stdout and 'found 4 of 5 claimed jobs' in done.stderr, done)
    checks.check('a worker whose claims were missed does not look idle', '(none found)' in done.stdout and '(no claims)' not in done.stdout, done)
    checks.equal('a retry also reaches the middle', shop.output('retry jobs --worker middle:* --yes')['retried'], 1)


def idle_workers(checks: Checks, node: Node) -> None:
    shop = Workshop(node, 'idle')

    def poll(queue: str, numbers: range) -> None:
        for number in numbers:
            shop.request_as(f'{queue}:{number}', queue)

    def totals(scope: str) -> list[object]:
        page = shop.output('takers ' + scope)
        return [len(page['workers']), page['workers_total'], page['workers_complete'], page['complete']]

    poll('jobs', range(90))
    poll('mail', range(9))
    checks.equal('a queue lists all its idle workers', totals('jobs'), [90, 90, True, True])
    checks.equal('and so does an account', totals('idle'), [99, 99, True, True])
    checks.equal("a key's patterns limit them", Workshop(node, 'idle', 'mail').view('takers', '').json()['workers_total'], 9)
    poll('jobs', range(90, 1001))
    checks.equal('beyond 1000, the list says that it is partial', totals('jobs'), [1000, 1000, False, False])
    checks.check('as does the command', 'showing 1,000 of at least 1,009 workers' in shop.queue('takers idle').stderr)


def dead_worker(checks, node):
    shop = Workshop(node, 'dead')
    shop.configure('jobs', partitions=3)
    shop.send('jobs', jobs('sync', 5))
    lost = shop.claim_as('web1:1:aa', 'jobs', 3)
    for name in 'web10:1:bb', 'web1:2:cc':
        shop.claim_as(name, 'jobs')
    selection = shop.view('selection', 'jobs', 'worker=web1:1:aa').json()
    shop.call('POST', f'jobs/{lost[0]["id"]}?hide=0')
    shop.claim_as('web2:1:dd', 'jobs')
    request = {'queue': 'jobs', 'worker': 'web1:1:aa', 'ids': selection['ids'], 'stamps': selection['stamps']}
    checks.equal('a deletion refuses a worker', shop.client.call('POST', '/admin/v1/messages/delete', request).status, 400)
    checks.equal('a job that another worker has claimed since stays', shop.call('POST', '/admin/v1/messages/retry', request),
                 {'retried': 2, 'refused': 0, 'skipped': 1, 'worker': 'web1:1:aa', 'last_attempts': 0})
    checks.equal('a host without :* selects nothing', shop.output('retry jobs --worker web1 --yes')['retried'], 0)
    done = shop.queue('retry jobs --worker web1:* --yes')
    checks.check('the command says when the worker was heard', 'web1:2:cc holds 1, and was last heard' in done.stderr, done)
    checks.equal('web1 does not cover web10', sorted(shop.holders('jobs').values()), ['web10:1:bb', 'web2:1:dd'])
    for line in "retry jobs --worker ''", 'retry jobs --worker a --run-now', 'purge jobs --worker a', 'redrive jobs --worker a':
        checks.equal(f'{line} is refused', shop.queue(line + ' --yes').returncode, 2)
    shop.configure('once', dead_letter={'queue': 'dead', 'max_claims': 1})
    shop.configure('strict', require_receipt=True)
    for queue in 'once', 'strict':
        shop.send(queue, jobs('sync', 1))
        shop.claim_as('web1:1:aa', queue)
    done = shop.queue('retry once --worker web1:* --yes')
    checks.check('a last attempt is announced, and not called retried', 'no attempt is left for 1 job' in done.stderr and
                 done.stdout == '0 retried, 1 dead letter\n', done)
    checks.check('a last attempt becomes a dead letter', eventually(lambda: shop.size('dead') == 1))
    done = shop.queue('retry strict --worker web1:* --yes')
    checks.check('require_receipt refuses it', done.returncode != 0 and 'require_receipt' in done.stderr, done)


def durations(checks, node):
    shop = Workshop(node, 'times')
    shop.configure('jobs', partitions=3)
    checks.check('the table says how to get times', 'keep_finished=1h' in shop.queue('kinds jobs').stderr)
    shop.configure('jobs', partitions=3, keep_finished=3600)
    for kind, count, fields in ('slow', 3, {'running_ms': 2000}), ('slow', 1, {'running_ms': 9000}), ('early', 2, {}):
        shop.send('jobs', [{'body': 'x', 'meta': {'task': kind, 'task-id': f'{kind}-id'}}] * count)
        shop.report('jobs', 'settle', shop.claim_as('web1:1:aa', 'jobs', count), outcome='done', **fields)
    rows = [[one[name] for name in ('kind', 'done', 'timed', 'median_ms', 'slowest_ms')] for one in shop.view('kinds', 'jobs').json()['finished']['kinds']]
    checks.equal('times by kind', rows, [['slow', 4, 4, 2000, 9000], ['early', 2, 0, None, None]])
    for line in 'kinds jobs', 'kinds jobs --all':
        checks.equal(f'{line} shows them', shop.queue(line).stdout.splitlines()[1].split()[-5:], ['4', '2', 's', '9', 's'])
    checks.equal('scripts get no rows for an empty queue', shop.output('kinds jobs'), [])
    checks.check('a finished job has its kind, id and time', ['slow', 'slow-id', '9', 's'] in
                 [line.split()[-4:] for line in shop.queue('finished jobs').stdout.splitlines()])
    shop.send('jobs', jobs('flood', 1100))
    for _ in range(11):
        shop.report('jobs', 'ack', shop.claim_as('web1:1:aa', 'jobs', 100), running_ms=1)
    recent = shop.view('kinds', 'jobs').json()['finished']['kinds']
    checks.check('a flood shortens the period', len(recent) == 1 and 300 <= recent[0]['timed'] <= 1000, recent)


def republished(checks, node):
    shop = Workshop(node, 'retries')
    shop.configure('jobs', partitions=3)
    shop.send('jobs', [*retries(12), *jobs('shop.poll', 1, hide=3600)])
    checks.equal('only retries with an error count as retrying', shop.table('jobs'), {'shop.charge': [0, 0, 0, 12, 0], 'shop.poll': [0, 1, 0, 0, 0]})
    group, = shop.output('errors jobs')
    checks.equal('they have their error', (group['count'], group['error_pattern'], group['sample']['failed_attempt']), (12, 'Declined: card *', 2))
    health = shop.view('queue', 'jobs').json()['health']
    checks.equal('they cause a warning, and no alert', (health['state'], 'run them now' in json.dumps(health)), ('retrying', True))
    checks.equal('why gives the delay', shop.output('why jobs retry-0')['reasons'][0]['reason'], 'delayed')
    shop.queue('retry jobs').check_returncode()
    checks.equal('a plain retry leaves them alone', (shop.output('retry jobs --kind shop.charge --yes')['retried'], shop.size('jobs')), (0, 0))
    shop.call('POST', 'jobs/retry-0?hide=0')
    checks.equal('a retry that is due is waiting', shop.table('jobs')['shop.charge'], [1, 0, 0, 11, 0])
    checks.check('hide=0 does not mean now', 'run_now' not in shop.claim_as('web1:1:aa', 'jobs')[0])
    statuses = [shop.client.call('POST', f'/v1.0/retries/jobs/{tail}run_now=true').status for tail in ('retry-0?hide=0&', 'retry-1?', 'retry-1?hide=5&')]
    checks.equal('run_now needs hide=0, and no claim', statuses, [409, 400, 400])
    checks.check('a selection warns of scheduled jobs', '1 job scheduled for later' in shop.queue('retry jobs --run-now --dry-run').stderr)
    checks.equal('an error group runs now', shop.output(f'retry jobs --run-now --error-group {group["error_group"]} --yes')['retried'], 11)
    checks.equal('the worker is told', [one.get('run_now') for one in shop.claim_as('web1:1:aa', 'jobs', 11)], [True] * 11)


def manual(checks, node):
    shop = Workshop(node, 'shop')
    shop.send('celery', [*jobs('shop.sync', 2), *retries(1)])
    shop.claim_as('celery@web2:7:aa', 'celery', 2)
    wait(lambda: shop.workers('shop'), 'the survey')
    script = '\n'.join(block_with('deploy/manual/kinds.md', text) for text in ('queue takers', '--worker', '--run-now'))
    script = script.replace('GROUP', shop.output('errors celery')[0]['error_group'])
    done = pasted(checks, re.sub(r'^burrow queue retry .*', r'\g<0> --yes', script, flags=re.M), node.data, "the manual's commands run",
                  BURROW_ENDPOINT=f'http://127.0.0.1:{node.http}', BURROW_KEY_FILE=shop.key)
    checks.check('and have their effect', 'celery@web2:7:aa' in done.stdout and shop.size('celery') == 3, done)


PARTS = table, names, deep_queue, idle_workers, dead_worker, durations, republished, manual


def one_node(checks):
    with Node(arguments=FLAGS) as node:
        node.start()
        for part in PARTS:
            part(checks, node)


def operators_name(checks):
    with Node(arguments=['--shards=1', '--auth=keys']) as node:
        node.start()
        shop = Workshop(node, 'shop')
        shop.send('jobs', jobs('sync', 1))
        operator = Client(node.admin, token=operator_token(node.data))
        response = operator.call('POST', '/v1.0/shop/jobs?hide=600', headers={'Burrow-Worker': 'secret'})
        checks.equal("an operator's name is dropped", (warning_of(response), shop.workers('jobs')), ('worker-ignored', [(None, 1, 0)]))


def three_nodes(checks):
    with Cluster(3, FLAGS) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 150, 'three voters for every shard')
        for number, part in enumerate(PARTS):
            part(checks, cluster[number % 3])
        shop = Workshop(cluster[0], 'crash')
        shop.send('jobs', jobs('bill', 1))
        shop.report('jobs', 'extend', shop.claim_as('web1:1:aa', 'jobs'), running_ms=0)
        shop.request_as('idle:1:bb', 'jobs')
        shop.node = cluster[1]
        checks.equal('another node knows the idle worker', shop.workers('jobs'), [('web1:1:aa', 1, 1), ('idle:1:bb', 0, 0)])
        checks.check('also for the account', ('idle:1:bb', 0, 0) in shop.workers('crash'))
        for member in cluster.members:
            member.kill()
        for member in cluster.members:
            member.start()
        wait(lambda: shop.queue('takers jobs').returncode == 0, 'a leader', 60)
        checks.equal('names and times survive kill -9', shop.workers('jobs'), [('web1:1:aa', 1, 1)])


if __name__ == '__main__':
    sys.exit(run_cases([one_node, operators_name], [three_nodes]))
