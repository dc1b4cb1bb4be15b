#!/usr/bin/env test/python
"""A redrive, a deletion or an edit touches only what the user has seen and named.
usage: exact_repairs_test.py [--full]    --full uses three nodes and more seeds"""
import concurrent.futures
import contextlib
import itertools
import json
import os
import pty
import random
import re
import select
import shlex
import subprocess
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli, command_line
from support.ports import free_ports
from support.waiting import wait

FLAGS = ['--shards=4', '--limits-requests=0']
checks = Checks()


def native(node, method, path, body=None):
    with contextlib.closing(node.client()) as client:
        response = client.call(method, '/v1.0/shop/' + path, body)
    assert response.status < 300, (method, path, response.body)
    return response.json() if response.body else None


def queue(node, line):
    return cli(node, 'queue', *shlex.split(line))


def output(node, line):
    done = queue(node, line + ' --output json')
    assert done.stdout, done
    return json.loads(done.stdout)


def stored(node, name):
    return native(node, 'GET', name + '?limit=1000&detail=full&match_hidden=true&on_empty=200')


def bodies(node, name):
    return [message['body'] for message in stored(node, name)]


def add_dead_letters(node, name, letters):
    """Each has an id, a group, a body and an error."""
    at = '2026-01-01T00:00:00Z'
    for message_id, group, body, error in letters:
        result = native(node, 'POST', name + '/~messages?keep_origin=true', {'messages': [{
            'id': message_id, 'group': group, 'body': body, 'last_error': {'text': error, 'at': at},
            'dead_letter': {'queue': name + '-source', 'id': message_id, 'reason': 'rejected', 'claims': 1, 'at': at}}]})
        assert not result['failed'], result


def create_dead_letter_queue(node, name, **settings):
    native(node, 'PUT', name + '/~settings', settings)
    native(node, 'PUT', name + '-source/~settings', {**settings, 'dead_letter': {'queue': name, 'max_claims': 1}})


def dead_groups(node, name):
    return wait(lambda: output(node, 'dead shop/' + name), 'the survey of the queues')


def confirm_after(node, line, meanwhile):
    """Runs the command on a terminal, and calls `meanwhile` between its preview and the confirmation."""
    arguments, environment = command_line(node, ['queue', *shlex.split(line), '--output', 'json'])
    keyboard, terminal = pty.openpty()
    with subprocess.Popen(arguments, env=environment, stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        try:
            shown = b''
            while b'They will be' not in shown:
                assert select.select([process.stderr], [], [], 60)[0], shown
                part = os.read(process.stderr.fileno(), 4096)
                assert part, shown
                shown += part
            meanwhile()
            os.write(keyboard, b'yes\n')
            printed, warnings = process.communicate(timeout=120)
            assert printed, warnings
            return json.loads(printed)
        finally:
            process.kill()
            os.close(keyboard)
            os.close(terminal)


class Round:
    """Dead letters with few ids in many groups. Each body is unique, and has the status of its error."""

    def __init__(self, node, seed, verb, selector):
        self.node, self.verb, self.selector = node, verb, selector
        self.name = f'{verb}-{selector}-{seed}'
        self.random, self.serial = random.Random(self.name), itertools.count()
        create_dead_letter_queue(node, self.name, partitions=1 if seed % 3 == 1 else 3, groups='fair')
        add_dead_letters(node, self.name, [('only', 'g0', 'only status-503', 'HTTP 503 for order 0')])
        self.add(14, 6)

    def add(self, count, ids):
        draws = [(next(self.serial), self.random.choice((503, 503, 404))) for _ in range(count)]
        add_dead_letters(self.node, self.name, [
            (f'm{self.random.randrange(ids)}', f'g{self.random.randrange(8)}', f'{number} status-{status}',
             f'HTTP {status} for order {number}') for number, status in draws])

    def disturb(self):
        """New messages, of which some replace a previewed one, and some have its id in another partition."""
        self.add(6, 8)
        self.before = set(bodies(self.node, self.name))

    def act(self):
        """Returns the bodies of the preview, and the reported counts."""
        messages = stored(self.node, self.name)
        previewed = {message['body'] for message in messages if 'status-503' in message['body']}
        flags = '--text status-503'
        if self.selector == 'group':
            groups = dead_groups(self.node, self.name)
            flags = '--error-group ' + next(group['error_group'] for group in groups if '503' in group['error'])
        elif (self.selector, self.verb) == ('ids', 'purge'):
            named, ids = ['only', 'm0', 'm1', 'm6', 'm7'], [message['id'] for message in messages]
            previewed = {message['body'] for message in messages if message['id'] in named and ids.count(message['id']) == 1}
            flags = ' '.join('--id ' + one for one in named)
        elif self.selector == 'ids':  # as the dashboard redrives ticked rows
            rows = [row for row in output(self.node, 'messages shop/' + self.name) if row['preview'] in previewed]
            self.disturb()
            return previewed, finished_task(self.node, self.name, start_redrive(self.node, self.name, rows))
        return previewed, confirm_after(self.node, f'{self.verb} shop/{self.name} {flags}', self.disturb)

    def check(self):
        previewed, counts = self.act()
        touched = self.before - set(bodies(self.node, self.name))
        checks.equal(f'{self.name}: nothing outside the preview is touched', touched - previewed, set())
        if self.verb == 'purge':
            checks.equal(f'{self.name}: the rest is deleted', (touched, counts['removed']), (previewed & self.before, len(touched)))
            return
        checks.check(f'{self.name}: the messages arrive', touched and touched == set(bodies(self.node, self.name + '-source')))
        checks.equal(f'{self.name}: the others are reported', [counts[name] for name in ('moved', 'skipped', 'failed')],
                     [len(touched), len(previewed & self.before - touched), len(previewed - self.before)])


def start_redrive(node, name, rows, **fields):
    chosen = {'ids': [row['id'] for row in rows], 'stamps': [row['stamp'] for row in rows]}
    return native(node, 'POST', name + '/~redrive', {**chosen, **fields})['task']


def finished_task(node, name, task):
    wait(lambda: native(node, 'GET', f'{name}/~tasks/{task}')['state'] != 'running', 'the end of the task')
    return native(node, 'GET', f'{name}/~tasks/{task}')


def previews(node, seeds):
    rounds = [Round(node, *case) for case in itertools.product(range(seeds), ('redrive', 'purge'), ('text', 'ids', 'group'))]
    for one in rounds:
        one.check()
    checks.check('the preview of a whole queue mentions new arrivals',
                 'new arrivals' in queue(node, f'redrive shop/{rounds[0].name} --dry-run').stderr)


def running_task(node):
    add_dead_letters(node, 'slow', [(name, 'g', 'old', 'x') for name in 'abc'])
    task = start_redrive(node, 'slow', output(node, 'messages shop/slow'), max_per_second=1)
    add_dead_letters(node, 'slow', [('c', 'g', 'new', 'x')])
    node.kill()
    node.start()
    finished_task(node, 'slow', task)
    checks.equal('a message that is replaced during the task stays, also after a crash', bodies(node, 'slow'), ['new'])


def requests(node):
    for stamps in [], ['x'], [7], ['0' * 16] * 2, '0' * 16:
        body = {'ids': ['c'], 'stamps': stamps}
        responses = (node.client().call('POST', '/v1.0/shop/slow/~redrive', body),
                     Client(node.admin).call('POST', '/admin/v1/messages/delete', {'account': 'shop', 'queue': 'slow', **body}))
        checks.equal(f'the stamps {stamps} are refused', [(one.status, b'stamps' in one.body) for one in responses], [(400, True)] * 2)
    for first in range(0, 300, 100):
        native(node, 'POST', 'long/~messages', {'messages': [{'id': f'{first + n:0255}', 'body': 'x'} for n in range(100)]})
    checks.equal('the longest ids have room for their stamps',
                 (output(node, 'redrive shop/long --to longer --text x --rate 10000 --yes')['moved'],
                  output(node, 'purge shop/longer --text x --yes')['removed']), (300, 300))


def statuses(node):
    create_dead_letter_queue(node, 'hooks')
    add_dead_letters(node, 'hooks', [(f'm{n}', 'g', 'x', f'HTTP {404 if n < 2 else 503} for order {400 + n}') for n in range(100)])
    groups = dead_groups(node, 'hooks')
    checks.equal('statuses stay apart, and other numbers do not', [(group['count'], group.get('error_pattern')) for group in groups],
                 [(98, 'HTTP 503 for order *'), (2, 'HTTP 404 for order *')])
    checks.check('the table shows the pattern', 'HTTP 404 for order *' in queue(node, 'dead shop/hooks').stdout)
    checks.equal('one status is deleted', output(node, f'purge shop/hooks --error-group {groups[-1]["error_group"]} --yes')['removed'], 2)


def fifo_groups(node):
    create_dead_letter_queue(node, 'ordered', groups='fifo', partitions=2)
    add_dead_letters(node, 'ordered', [(name, 'other' if name == 'x' else 'a & b', 'body-' + name, 'e') for name in 'xabc'])
    for flags in '--id b --dry-run', '--text body-b --dry-run', '--id b --wait', '--text body-b --yes', '--id b':
        done = queue(node, 'redrive shop/ordered ' + flags)
        checks.check(f'redrive {flags} names the group that is in the way', "fifo group 'a & b'" in done.stderr, done)
    finished_task(node, 'ordered', done.stdout.strip())
    queue(node, re.findall('burrow queue (redrive .*)', done.stderr)[0] + ' --yes')
    checks.equal('the advice moves what it must, in order', bodies(node, 'ordered-source'), ['body-a', 'body-b'])


def sqs(port, action, **fields):
    headers = {'X-Amz-Target': 'AmazonSQS.' + action, 'Content-Type': 'application/x-amz-json-1.0'}
    return Client(port).call('POST', '/', json.dumps(fields), headers).json()


def message_ids(node, port):
    url = sqs(port, 'CreateQueue', QueueName='logged')['QueueUrl']

    def send(**entry):
        native(node, 'POST', 'logged/~messages', {'messages': [{'body': 'x', **entry}]})
        return sqs(port, 'ReceiveMessage', QueueUrl=url, VisibilityTimeout=0)['Messages'][0]['MessageId']

    for entry, line in itertools.product(({}, {'id': 'named'}), (
            'purge shop/logged --id {} --yes', 'redrive shop/logged --id {} --to elsewhere --wait', 'settle shop/logged {} done')):
        message_id = send(**entry)
        listed = output(node, 'messages shop/logged --id ' + message_id)
        receipt = ' --receipt=' + output(node, 'take shop/logged')[0]['receipt'] if 'settle' in line else ''
        done = queue(node, line.format(message_id) + receipt)
        checks.check(f'a MessageId works in {line}, for {entry}', (len(listed), bodies(node, 'logged')) == (1, []), done)
    message_id = send()
    native(node, 'PUT', 'logged/' + message_id, 'has that name')
    queue(node, f'purge shop/logged --id {message_id} --yes')
    checks.equal('the exact id comes first', bodies(node, 'logged'), ['x'])


def sqs_rule(node, port):
    sqs(port, 'CreateQueue', QueueName='failed')
    policy = json.dumps({'deadLetterTargetArn': 'arn:aws:sqs:us-east-1:000000000000:failed', 'maxReceiveCount': 3})
    sqs(port, 'CreateQueue', QueueName='edited', Attributes={'RedrivePolicy': policy})
    expected = native(node, 'GET', 'edited/~settings?detail=full')
    for edit in {'max_claims': 7}, {'queue': 'failed', 'max_claims': 8, 'expired': False}:
        queue(node, 'settings shop/edited ' + ' '.join(f'dead_letter.{name}={str(value).lower()}' for name, value in edit.items()))
        cli(node, 'apply', '-f', '-', '--yes', stdin='burrow_definitions: 1\nqueues: [{queue: shop/edited, sqs: {}}]').check_returncode()
        expected['dead_letter']['value'].update(edit)
        checks.equal(f'{edit} changes nothing else, nor does apply', native(node, 'GET', 'edited/~settings?detail=full'), expected)
    queue(node, 'settings shop/edited dead_letter.queue=fresh')
    changed = native(node, 'GET', 'edited/~settings?detail=full')
    checks.equal('another queue keeps the other fields', changed['dead_letter']['value'], {'queue': 'fresh', 'max_claims': 8, 'expired': False})
    checks.equal('but makes the rule a native one', ['resets_ttl' in json.dumps(one) for one in (expected, changed)], [True, False])


def concurrent_rules(node):
    def set_rule(_):
        rule = {'queue': 'failed', 'max_claims': 3, 'expired': False}
        with contextlib.closing(node.client()) as client:
            return client.call('PATCH', '/v1.0/shop/shared/~settings', {'dead_letter': rule}).status

    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        checks.equal('many clients can set a whole rule at once', set(pool.map(set_rule, range(128))), {200})


def main():
    if '--full' in sys.argv:
        with Cluster(3, FLAGS) as cluster:
            cluster.form()
            cluster.wait(cluster.settled, 150, 'three voters for every shard')
            previews(cluster[1], 9)
            statuses(cluster[2])
            fifo_groups(cluster[0])
        return checks.finish()
    port, = free_ports(1)
    with Node(arguments=[*FLAGS, f'--sqs=127.0.0.1:{port}', '--sqs-account=shop']) as node:
        node.start()
        statuses(node)
        sqs_rule(node, port)
        concurrent_rules(node)
        message_ids(node, port)
        running_task(node)
        previews(node, 3)
        requests(node)
        fifo_groups(node)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
