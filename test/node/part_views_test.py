#!/usr/bin/env test/python
"""Jobs with parts in the admin API, the CLI, verdicts and metrics."""
import functools
import json
import sys

from conformance.native.document import Document
from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_jobs import expect_output, prepare, run
from support.cli_run import cli
from support.waiting import eventually, wait

checks = Checks()
expect = functools.partial(expect_output, checks)


class Shop:
    """The account's owner, and an operator from whom bodies are hidden."""

    def __init__(self, node):
        self.node, self.operator = node, Client(node.admin, token=operator_token(node.data))
        self.document = Document(self.operator.call('GET', '/admin/v1/openapi.json').json())
        prepare(node, 'tenant create shop')
        self.as_owner, self.owner = self.key('owner', '--role owner')

    def key(self, name, flags):
        """Returns the CLI's options and a client."""
        token = json.loads(run(self.node, f'key create shop {flags} --output json').stdout)['token']
        path = f'{self.node.scratch}/{name}.key'
        with open(path, 'w', encoding='ascii') as file:
            file.write(token)
        return {'key': path, 'endpoint': f'http://127.0.0.1:{self.node.http}'}, Client(self.node.http, token=token)

    def call(self, method, path, body=None):
        response = self.owner.call(method, '/v1.0/shop/' + path, body)
        assert response.status < 300, (method, path, response.body)
        return response.json() if response.body else None

    def view(self, target, client=None):
        path = f'/admin/v1/{target}&account=shop'
        response = (client or self.owner).call('GET', path)
        fault = self.document.fault('GET', path, response)
        assert not fault, fault
        return response

    def expect(self, line, code, text):
        return expect(self.node, line, code, text, **self.as_owner)

    def take(self, queue, limit=1):
        return self.call('POST', f'{queue}?hide=600&limit={limit}&detail=full&wait=20')

    def settle(self, queue, jobs, outcome, **fields):
        entries = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome, **fields} for job in jobs]
        assert self.call('POST', f'{queue}/~settle', {'messages': entries})['failed'] == 0

    def split(self, queue, name, parts_queue, total, **fields):
        self.call('POST', f'{queue}/~messages', {'messages': [{'id': name, 'body': 'document', **fields}]})
        job, = self.take(queue)
        parent = {'queue': queue, 'id': name, 'receipt': job['receipt']}
        for first in range(0, total, 100):
            parts = [{'part': number, 'body': number} for number in range(first, min(first + 100, total))]
            self.call('POST', f'{parts_queue}/~parts', {'parent': parent, 'messages': parts})
        self.settle(queue, [job], 'wait', parts=self.call('POST', f'{parts_queue}/~parts', {'parent': parent, 'total': total})['key'])

    def has_series(self, *texts):
        return eventually(lambda: all(text.encode() in self.operator.call('GET', '/metrics').body for text in texts), 30)


def a_waiting_parent(shop):
    prepare(shop.node, 'queue create shop/pages partitions=4', 'queue create shop/uploads keep_finished=1h')
    shop.split('uploads', 'u17', 'pages', 250)
    shop.settle('pages', shop.take('pages', 100), 'done')
    shop.settle('pages', shop.take('pages', 20), 'done')
    shop.settle('pages', shop.take('pages', 2), 'reject', error='secret page')
    summary = '122 of 250 parts ended, 2 failed'
    wait(lambda: shop.view('why?queue=uploads&id=u17').json()['parts']['summary'] == summary, 'the report')
    checks.equal('its only reason has no time', shop.view('why?queue=uploads&id=u17').json()['reasons'],
                 [{'reason': 'parts', 'until': None, 'count': None}])
    for line in 'why uploads u17', 'job uploads u17', 'messages uploads', 'result uploads u17 --max-wait 0':
        printed = shop.expect('queue ' + line, 11 if line.startswith('result') else 0, summary).stdout
        checks.check('it is not shown as due', 'until' not in printed and 'DUE' not in printed, printed)
    for state in 'failed', 'live':
        shop.expect('queue why uploads u17', 0, f'burrow queue parts shop/uploads --state {state} u17')
    shop.expect('queue peek uploads --hidden', 0, ' parts ')
    shop.expect('queue show uploads', 0, '1 delayed job waiting for parts')
    shop.expect('queue show pages', 0, 'the parts of 1 job')
    checks.equal('the queue has no problem', shop.view('queue?queue=uploads').json()['problems'], [])
    checks.check('the gauges count it', shop.has_series('burrow_queue_waiting_parents{account="shop",queue="uploads"} 1',
                                                        'burrow_queue_tallies{account="shop",queue="pages"', 'burrow_queue_tally_bytes{'))


def lists_of_parts(shop):
    def numbers(flags):
        return [part['part'] for part in json.loads(run(shop.node, f'queue parts uploads u17 --output json {flags}', **shop.as_owner).stdout)]
    checks.equal('the command follows the pages', numbers('--limit 999'), list(range(250)))
    checks.equal('and selects by state', (numbers('--state failed'), numbers('--state live --limit 2 --after 200')), ([120, 121], [200, 201]))
    shop.expect('queue parts uploads u17 --state live --limit 3', 0, '--after 125')
    for text in 'dead (rejected), sent to pages-dead', 'secret page':
        shop.expect('queue parts uploads u17 --state failed', 0, text)
    shop.expect('queue parts uploads u17 --state lost', 2, 'live, done, failed')
    shop.expect('queue parts uploads none', 3, 'not found')
    live, = shop.view('parts?queue=uploads&id=u17&state=live&limit=1').json()['parts']
    shop.expect(f'queue why pages {live["id"]}', 0, 'it is part 122 of another job')
    shop.expect(f'queue parts pages {live["id"]}', 3, 'has sent no parts')
    for index in range(6):  # their tallies are in several partitions
        shop.split('spread', f'job-{index}', 'pages', index + 1)
    checks.equal('each tally is found', [shop.view(f'parts?queue=spread&id=job-{index}').json()['live'] for index in range(6)], [1, 2, 3, 4, 5, 6])


def rights(shop):
    hidden = shop.view('parts?queue=uploads&id=u17&state=failed', shop.operator).json()
    checks.equal('operators see no errors', (hidden['content_hidden'], [part['last_error'] for part in hidden['parts']]), (True, [None, None]))
    _, narrow = shop.key('narrow', '--role worker --queue uploads --queue slow')
    shown = [shop.view('why?queue=uploads&id=u17', narrow).json(), shop.view('messages?queue=uploads', narrow).json()['messages'][0]]
    checks.equal("patterns hide the parts' queue", [one['parts']['queue'] for one in shown], ['~hidden'] * 2)
    checks.equal('and its parts', shop.view('parts?queue=uploads&id=u17', narrow).status, 403)
    _, wider = shop.key('wider', '--role worker --queue uploads --queue pages')
    checks.equal('and their dead-letter queue', shop.view('parts?queue=uploads&id=u17&state=failed', wider).json()['parts'][0]['dead_letter']['queue'], '~hidden')
    return narrow


def retries_and_copies(shop):
    shop.call('PUT', 'uploads/later?hide=3600', b'x')
    done = shop.expect('queue retry uploads --run-now --yes', 0, 'skips the 1 job waiting for parts')
    checks.check('the other job runs now', done.stdout == '1 retried\n' and 'warning: skipped' not in done.stderr, done)
    shop.expect('queue retry uploads', 0, 'no job of')
    for mode in {}, {'run_now': True}:
        counts = shop.owner.call('POST', '/admin/v1/messages/retry', {'queue': 'uploads', 'ids': ['u17'], **mode}).json()
        checks.equal(f'a retry with {mode} skips it', (counts['retried'], counts['skipped']), (0, 1))
    checks.check('it still waits', shop.view('why?queue=uploads&id=u17').json()['parts']['waiting'])
    listed = [shop.call('GET', f'{queue}?match_hidden=true&detail=full&limit=1')[0] for queue in ('uploads', 'pages')]
    sources = {'exported': run(shop.node, 'queue export uploads', **shop.as_owner).stdout, 'listed': ''.join(json.dumps(one) + '\n' for one in listed)}
    for name, lines in sources.items():
        done = run(shop.node, f'queue import {name} -', stdin=lines, **shop.as_owner)
        copies = shop.call('GET', f'{name}?detail=full&on_empty=200')
        checks.check(f'{name} jobs are imported as visible, ordinary ones', len(copies) == 2 and not any({'part', 'parts'} & set(one) for one in copies), (done, copies))


def commands_as_parts(shop):
    shop.split('sums', 'sum', 'terms', 2)
    cli(shop.node, 'work', 'terms', '--max-jobs', '2', '--', 'sh', '-c', 'cat >"$BURROW_RESULT_FILE"', **shop.as_owner).check_returncode()
    parent, = shop.take('sums')
    checks.equal('work sends their results without keep_finished', [part['result'] for part in shop.call('GET', f'terms/~parts/{parent["parts"]["key"]}')['parts']], [0, 1])
    shop.expect('queue job sums sum', 0, '2 of 2 parts ended')
    shop.settle('sums', [parent], 'reject')
    checks.check('a dead letter leads to its parts', eventually(
        lambda: 'burrow queue parts shop/sums-dead' in run(shop.node, 'queue why sums sum', **shop.as_owner).stdout))
    shop.expect('queue parts sums sum', 0, '2 of 2 parts ended')


def start_stall(shop):
    prepare(shop.node, 'queue create shop/slow expected_wait=1 groups=fifo')
    shop.split('slow', 'first', 'unattended', 3, group='g')


def a_stall(shop, narrow):
    def verdict(client=None):
        return shop.view('queue?queue=slow', client).json()['health']
    wait(lambda: verdict()['state'] == 'parts_stalled', 'the verdict', 60)
    checks.check('the verdict names the parent and its parts', all(text in verdict()['cause'] for text in ('job first', 'in unattended', '0 of 3 parts')), verdict())
    shop.expect(verdict()['next_step'].partition(': burrow ')[2], 0, 'visible')
    checks.check('patterns hide their queue', verdict(narrow)['state'] == 'parts_stalled' and 'unattended' not in str(verdict(narrow)), verdict(narrow))
    checks.check('it has a series', shop.has_series('burrow_queue_parts_stalled{account="shop",queue="slow"} 1'))
    checks.check('and a warning of doctor', eventually(lambda: any(
        one['severity'] == 'warn' and 'job first' in one['evidence'] for one in shop.operator.call('GET', '/admin/v1/doctor').json()['findings']), 30))
    shop.call('POST', 'slow/~messages', {'messages': [{'id': 'second', 'body': 'x', 'group': 'g'}]})
    shop.expect('queue why slow second', 0, 'it waits for first of its group, which waits for its parts')
    shop.settle('unattended', shop.take('unattended', 3), 'done')
    checks.check('the verdict ends with the wait', eventually(lambda: verdict()['state'] != 'parts_stalled'))


def main():
    with Node(arguments=['--shards=4', '--auth=keys', '--dashboard-bodies=false', '--limits-requests=0']) as node:
        node.start()
        shop = Shop(node)
        start_stall(shop)
        a_waiting_parent(shop)
        lists_of_parts(shop)
        narrow = rights(shop)
        retries_and_copies(shop)
        commands_as_parts(shop)
        a_stall(shop, narrow)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
