#!/usr/bin/env test/python
"""An owner finds failed jobs by id, content and error, and redrives or deletes them, on the client port.
usage: find_jobs_test.py [--full]    --full uses three nodes, and adds 20 000 dead letters"""
import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Callable
from typing import Any

from support.burrow_cluster import Cluster
from support.burrow_node import ROOT, Checks, Client, Node
from support.cli_run import cli
from support.ports import free_ports
from support.waiting import eventually, wait

SCAN_LIMIT = 30
FLAGS = ['--shards=4', '--auth=keys', '--dashboard-bodies=false', '--limits-requests=0']
LOW_LIMIT = f'--limits-scan-messages={SCAN_LIMIT}'
checks = Checks()


class Owner:
    """A new key of an account. Without `pattern`, the account is created too."""

    def __init__(self, node: Any, account: str, pattern: str = '') -> None:
        self.node, self.account = node, account
        self.key = os.path.join(os.path.dirname(node.data), f'{account}-{len(pattern)}.key')
        if not pattern:
            cli(node, 'tenant', 'create', account).check_returncode()
        cli(node, 'key', 'create', account, '--out', self.key, *(['--queue', pattern] if pattern else [])).check_returncode()
        with open(self.key, encoding='utf-8') as file:
            self.client = Client(node.http, token=file.read().split()[-1])

    def call(self, method: str, path: str, body: Any = None) -> Any:
        response = self.client.call(method, path if path.startswith('/') else f'/v1.0/{self.account}/{path}', body)
        assert response.status < 300, (method, path, response.body)
        return response.json() if response.body else None

    def queue(self, line: str) -> subprocess.CompletedProcess:
        return cli(self.node, 'queue', *shlex.split(line), endpoint=f'http://127.0.0.1:{self.node.http}', key=self.key)

    def output(self, line: str) -> Any:
        done = self.queue(line + ' --output json')
        assert done.stdout, (line, done.stderr)
        return json.loads(done.stdout)

    def found(self, line: str) -> list[str]:
        return sorted(message['id'] for message in self.output('messages ' + line))

    def size(self, queue: str) -> int:
        return self.call('GET', queue + '/~stats')['visible']

    def dead_view(self, is_current: Callable[[Any], Any]) -> Any:
        """Waits until the survey of the queues has caught up."""
        def read() -> Any:
            response = self.client.call('GET', '/admin/v1/dead')
            return response.status == 200 and is_current(response.json()) and response.json()

        return wait(read, 'a current view of the dead letters')

    def fail(self, queue: str, errors: dict[str, str], dead: str = '', outcome: str = 'reject') -> None:
        """Sends a job for each id, and lets it fail with that error."""
        dead = dead or queue + '-dead'
        expected = self.size(dead) + (len(errors) if outcome == 'reject' else 0)
        self.call('PUT', queue + '/~settings', {'retry_delay': 3000, 'dead_letter': {'queue': dead, 'max_claims': 5}})
        jobs = [{'id': name, 'body': f'Body of <{name}>', 'meta': {'customer': f'c-{name}.'}} for name in errors]
        for first in range(0, len(jobs), 100):
            self.call('POST', queue + '/~messages', {'messages': jobs[first:first + 100]})
            self.call('POST', queue + '/~settle', {'messages': [
                {'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome, 'error': errors[job['id']]}
                for job in self.call('POST', queue + '?hide=600&limit=100&detail=full')]})
        wait(lambda: self.size(dead) == expected, 'the dead letters')


def manual(node: Any) -> None:
    owner = Owner(node, 'shop')
    owner.fail('mail', {'m1': 'ann@example.org bounced', 'm2': 'bob@example.org bounced', 'm3': 'no template'})
    owner.dead_view(lambda page: page['complete'] and page['groups'])
    with open(os.path.join(ROOT, 'deploy/manual/troubleshooting.md'), encoding='utf-8') as page:
        for line in re.findall(r'^burrow queue ([^#\n]*)', page.read(), re.M):
            done = owner.queue(line)
            checks.check(f'the manual: queue {line}', done.returncode == 0, done.stderr)
    checks.equal('it has redriven one job and deleted one', (owner.found('mail'), owner.found('mail-dead')), (['m1'], ['m3']))
    codes = [owner.queue(verb + ' empty').returncode for verb in ('messages', 'takers', 'errors', 'history')]
    checks.equal('an empty queue is no error', codes, [0] * 4)
    for words in (['messages'], ['purge', '--yes']):
        done = cli(node, 'queue', *words, 'shop/mail-dead', '--text', 'template')
        checks.check(f'{words[0]} does not search what is hidden', done.returncode and 'dashboard.bodies' in done.stderr, done)
    key = os.path.join(os.path.dirname(node.data), 'second-operator.key')
    cli(node, 'key', 'create', '--role', 'operator', '--out', key).check_returncode()
    done = cli(node, 'queue', 'dead', endpoint=f'http://127.0.0.1:{node.http}', key=key)
    checks.check('an operator on the client port is sent to the admin port', f'port {node.admin}' in done.stderr, done)


def lookups(node: Any) -> None:
    owner = Owner(node, 'lookup')
    owner.fail('wages', {'same': 'of wages', 'other': 'of wages'}, 'dead')
    owner.fail('mail', {'same': 'of mail'}, 'dead')
    why = owner.output('why mail same')
    checks.equal('a dead letter is found although it lost its name', (why['queue'], why['last_error']['text']), ('dead', 'of mail'))
    checks.equal('the job of another source is not taken for it', owner.queue('why mail other').returncode, 3)
    limited = Owner(node, 'lookup', 'mail*')
    done = limited.queue('why mail same')
    checks.check('a lookup stays within the patterns', done.returncode == 3 and 'patterns' in done.stderr
                 and 'dead' not in done.stderr, done)
    checks.check('queue dead says what it has not seen', eventually(lambda: 'patterns' in limited.queue('dead').stderr))
    statuses = [limited.client.call('POST', '/admin/v1/messages/delete', {'ids': ['other'], **target}).status
                for target in ({'queue': 'dead'}, {'account': 'shop', 'queue': 'mail'})]
    checks.equal('a deletion stays within the account and the patterns', (statuses, owner.size('dead')), ([403, 403], 3))


def searches(node: Any) -> None:
    owner = Owner(node, 'search')
    owner.call('PUT', 'a-dead/~settings', {'partitions': 2})
    errors = {f'j{n}': f'refused by 10.0.0.{n}' if n % 2 else f'no customer {n}' for n in range(80)}
    owner.fail('a', errors)
    owner.fail('z', {'today': 'disk full'})
    view = owner.dead_view(lambda page: [one['total'] for one in page['partial']] == [80]
                           and any(one['from'] == 'z' for one in page['groups']))
    checks.equal('the view names the queue that exceeds its share', [(one['queue'], one['looked_at']) for one in view['partial']],
                 [('a-dead', SCAN_LIMIT - 1)])
    checks.equal('similar errors form one group', [one.get('error_varies') for one in view['groups']], [True, True, None])
    checks.equal('a name is found beyond the share', owner.output('why a j0')['queue'], 'a-dead')
    for text in ('BODY of <j77>', 'customer=c-j77.', '10.0.0.77'):
        checks.equal(f'a search for {text}', owner.found(f'a-dead --text "{text}"'), ['j77'])
    first = owner.queue('messages a-dead --text body --limit 45 --output json')
    rest = owner.found('a-dead --text body --after ' + first.stderr.split()[-1])
    checks.equal('a search continues', sorted([one['id'] for one in json.loads(first.stdout)] + rest), sorted(errors))

    unconfirmed, empty = owner.queue('purge a-dead --text refused'), owner.queue('purge a-dead --text "" --yes')
    checks.check('a preview has the number', 'Selected 40 of 80' in unconfirmed.stderr, unconfirmed.stderr)
    checks.equal('nothing is deleted by mistake', (unconfirmed.returncode, empty.returncode, owner.size('a-dead')), (5, 2, 80))
    group = next(one['error_group'] for one in view['groups'] if one['error'].startswith('refused'))
    checks.equal('a whole group is redriven', (owner.output(f'redrive a-dead --error-group {group} --yes')['moved'], owner.found('a')),
                 (40, sorted(name for name, error in errors.items() if error.startswith('refused'))))
    checks.equal('matches are deleted', (owner.output('purge a-dead --text "customer 7" --yes')['removed'], owner.size('a-dead')), (5, 35))
    preview = owner.call('GET', '/admin/v1/selection?queue=z-dead&text=disk+full')
    owner.call('PUT', 'z-dead/today', b'new')
    counts = owner.call('POST', '/admin/v1/messages/delete', {'queue': 'z-dead', 'ids': preview['ids'], 'newest': preview['newest']})
    checks.equal('a message that was replaced after the preview stays', counts, {'removed': 0, 'skipped': 1})


def retries(node: Any) -> None:
    owner = Owner(node, 'retry')
    owner.fail('jobs', {'a': 'no template', 'b': 'timeout after 5 s', 'c': 'timeout after 12 s'}, outcome='retry')
    owner.call('PUT', 'jobs/later?hide=600', b'x')
    groups = owner.output('errors jobs')
    checks.equal('the commonest error is first', [(one['count'], one['error']) for one in groups],
                 [(2, 'timeout after 5 s'), (1, 'no template')])
    checks.equal('its jobs can be listed', owner.found('jobs --error-group ' + groups[0]['error_group']), ['b', 'c'])
    checks.check('queue show has it', 'timeout after * s' in owner.queue('show jobs').stdout)
    hidden = cli(node, 'queue', 'errors', 'retry/jobs').stdout
    checks.check('dashboard.bodies hides it', 'dashboard.bodies' in hidden and 'timeout' not in hidden, hidden)


def strict_queues(node: Any) -> None:
    owner = Owner(node, 'strict')
    owner.call('PUT', 'fifo/~settings', {'groups': 'fifo', 'require_receipt': True})
    bodies = {'e': 'bad', 'd': 'first', 'c': 'bad', 'b': 'good', 'a': 'good'}
    owner.call('POST', 'fifo/~messages', {'messages': [{'id': name, 'body': body, 'group': 'g'} for name, body in bodies.items()]})
    owner.call('POST', 'fifo?hide=600&limit=1')
    owner.call('PATCH', 'fifo/~settings', {'paused': {'take': True}})
    checks.equal('a purge needs no receipt, and passes a pause', owner.output('purge fifo --text bad --yes')['removed'], 2)
    checks.equal('a worker still needs one', owner.client.call('DELETE', '/v1.0/strict/fifo/a').status, 428)

    def redrive(text: str) -> tuple[int, int]:
        line = f'redrive fifo --to next --text {text}'
        return owner.output(line + ' --dry-run')['messages'], owner.output(line + ' --yes')['moved']

    checks.equal('matches do not overtake their group, as the dry run says', redrive('good'), (0, 0))
    checks.equal('they move once they are first', (redrive('first'), redrive('good')), ((1, 1), (2, 2)))
    checks.equal('in their order', [one['id'] for one in owner.output('messages next')], ['d', 'b', 'a'])


def byte_rate(node: Any) -> None:
    owner = Owner(node, 'rate')
    owner.call('PUT', 'large/a', b'x' * 250_000)
    cli(node, 'tenant', 'set', 'rate', '--bytes', '4096').check_returncode()
    statuses = [owner.client.call('GET', '/admin/v1/selection?queue=large' + query).status for query in ('', '&text=y', '')]
    checks.equal('searched bodies count against the rate', statuses, [200, 200, 429])


def aws_ids() -> None:
    port, = free_ports(1)
    with Node(arguments=['--shards=2', f'--sqs=127.0.0.1:{port}', '--sqs-account=shop']) as node:
        node.start()

        def aws(form: str, element: str) -> str:
            response = Client(port).call('POST', '/', form, {'Content-Type': 'application/x-www-form-urlencoded'})
            return re.findall(f'<{element}>(.*?)<', response.body.decode())[0]

        url = aws('Action=CreateQueue&Version=2012-11-05&QueueName=jobs', 'QueueUrl')
        topic = aws('Action=CreateTopic&Version=2010-03-31&Name=news', 'TopicArn')
        aws(f'Action=Subscribe&Version=2010-03-31&TopicArn={topic}&Protocol=sqs&Endpoint='
            + topic.replace('sns', 'sqs').replace('news', 'jobs'), 'SubscriptionArn')
        sent = aws(f'Action=SendMessage&Version=2012-11-05&QueueUrl={url}&MessageBody=x', 'MessageId')
        published = aws(f'Action=Publish&Version=2010-03-31&TopicArn={topic}&Message=y', 'MessageId')
        client = node.client()
        client.call('PATCH', '/v1.0/shop/jobs/~settings', {'dead_letter': {'queue': 'dead', 'max_claims': 1}})
        wait(lambda: client.call('GET', '/v1.0/shop/jobs/~stats').json()['visible'] == 2, 'the copy')
        for job in client.call('POST', '/v1.0/shop/jobs?hide=600&detail=full').json():
            client.call('POST', f'/v1.0/shop/jobs/{job["id"]}?hide=0')
        wait(lambda: client.call('GET', '/v1.0/shop/dead/~stats').json()['visible'] == 2, 'the dead letters')
        for queue, message_id in (('jobs', sent), ('jobs', published), ('news:topic', published)):
            done = cli(node, 'queue', 'why', 'shop/' + queue, message_id)
            checks.check(f'a MessageId leads from {queue} to its dead letter', 'dead letter in shop/dead' in done.stdout, done)


def deep_queue() -> None:
    with Node(arguments=FLAGS) as node:
        node.start()
        owner = Owner(node, 'deep')
        owner.fail('jobs', {f'j{n}': f'no customer {n}' for n in range(20_000)})
        checks.equal('one job among 20 000', owner.found('jobs-dead --text "<j19990>"'), ['j19990'])
        checks.equal('a redrive of many', owner.output('redrive jobs-dead --text "<j1" --rate 10000 --yes')['moved'], 11_111)
        checks.equal('a deletion of many', owner.output('purge jobs-dead --text body --yes')['removed'], 8889)


def main() -> int:
    cases = (manual, lookups, searches, retries, strict_queues)
    if '--full' in sys.argv:
        with Cluster(3, [*FLAGS, LOW_LIMIT]) as cluster:
            cluster.form()
            cluster.wait(cluster.settled, 150, 'three voters for every shard')
            for number, case in enumerate(cases):
                case(cluster[number % 3])
        deep_queue()
    else:
        with Node(arguments=[*FLAGS, LOW_LIMIT]) as node:
            node.start()
            for case in (*cases, byte_rate):
                case(node)
        aws_ids()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
