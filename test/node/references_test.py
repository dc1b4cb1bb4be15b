#!/usr/bin/env test/python
"""Every kind of reference, at every entrance, to a name in every state: a message arrives, or the user was told.

usage: references_test.py [--full]     --full runs the table on three nodes instead of one
"""
import contextlib
import dataclasses
import itertools
import json
import os
import re
import shlex
import signal
import socket
import sys
import tempfile
import threading
import time
import urllib.parse
from typing import Any

from conformance.sqs.sqs_client import Sqs
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_run import cli
from support.ports import free_ports
from support.stand_in import StandIn
from support.waiting import eventually, wait

checks = Checks()
check, equal = checks.check, checks.equal

ARN = 'arn:aws:sqs:eu-west-1:123456789012:'
ROLES = {'source': 'source', 'schedule': 'source', 'target': 'target', 'arn': 'target', 'url': 'target', 'sns': 'target',
         'dead': 'dead_letter', 'redrive': 'dead_letter', 'webhook': 'dead_letter'}
ONLY_IN_FILES = ('sns', 'redrive')
STATES = ('exists', 'empty', 'misspelt', 'deleted', 'topic')
ARGUMENTS = ['--shards', '2', '--webhooks-allow', '127.0.0.1/32', '--actors-passivate', '3600']
PATIENT = '--timeout=3000'  # the search for a topic with a queue's name gets a hundredth of it
# It never listens, so every attempt of a webhook fails.
receiver = socket.socket()
receiver.bind(('127.0.0.1', 0))


def call(client: Client, method: str, path: str, body: Any = None) -> Any:
    response = client.call(method, '/v1.0/' + path, None if body is None else json.dumps(body),
                           {'Content-Type': 'application/json'})
    assert response.status < 300, (method, path, response.body)
    return response.json() if response.body else None


def has_message(client: Client, queue: str) -> bool:
    return bool(call(client, 'GET', queue + '/~stats')['visible'])


def run(node: Any, *words: str, **options: Any) -> str:
    """Returns the standard error of a command that has to succeed."""
    done = cli(node, *words, **options)
    assert done.returncode == 0, done
    return str(done.stderr)


@dataclasses.dataclass
class Cell:
    """Has an account of its own, in which the user means `orders`. The other end of the route is `peer`."""
    entrance: str
    kind: str
    state: str

    def __post_init__(self) -> None:
        self.account = f'{self.entrance}-{self.kind}-{self.state}'
        self.name = 'ordres' if self.state == 'misspelt' else 'orders'
        self.written = {'arn': ARN, 'url': 'http://sqs.example/123456789012/'}.get(self.kind, '') + self.name
        self.meant = self.account + ('/orders:topic' if self.state == 'topic' else '/orders')
        self.peer = self.account + ('/peer:topic' if self.kind == 'sns' else '/peer')
        self.is_source = ROLES[self.kind] == 'source'

    def prepare(self, client: Client) -> None:
        call(client, 'PUT', self.peer + '/~settings', {'topic': self.kind == 'sns'})
        if self.kind == 'webhook' and self.entrance in ('apply', 'startup'):  # so that the file needs no secret
            call(client, 'POST', self.peer + '/~subscriptions', {'url': self.definition()[1]['url']})
        if self.state == 'empty':
            call(client, 'POST', self.meant + '?hide=30&on_empty=200')
            return
        call(client, 'PUT', self.meant + '/~settings', {'topic': self.state == 'topic'})
        if self.state == 'deleted':
            call(client, 'DELETE', self.meant + '/~settings?purge=true')
        if (self.kind, self.state) == ('schedule', 'topic'):
            call(client, 'POST', self.meant + '/~subscriptions', {'queue': 'peer'})

    def definition(self) -> tuple[str, dict[str, Any]]:
        """The section of a file, and the item."""
        named = f'{self.account}/{self.written}'
        if self.kind == 'schedule':
            return 'schedules', {'queue': named, 'name': 'daily', 'every': 86400, 'message': {'body': 'x'}}
        if self.kind == 'dead':
            return 'queues', {'queue': self.peer, 'settings': {'dead_letter': {'queue': self.written, 'max_claims': 1}}}
        if self.kind == 'redrive':
            policy = {'deadLetterTargetArn': ARN + self.written, 'maxReceiveCount': 1}
            return 'queues', {'queue': self.peer, 'sqs': {'RedrivePolicy': policy}}
        if self.kind == 'webhook':
            return 'subscriptions', {'source': self.peer, 'url': f'http://127.0.0.1:{receiver.getsockname()[1]}/',
                                     'max_attempts': 1, 'dead_letter': self.written}
        if self.kind == 'source':
            return 'subscriptions', {'source': named, 'queue': 'peer'}
        return 'subscriptions', {'source': self.peer, 'queue': self.written, **({'sns': {}} if self.kind == 'sns' else {})}

    def define_by_command(self, node: Any) -> str:
        section, item = self.definition()
        if section == 'schedules':
            return run(node, 'schedule', 'set', item['queue'], 'daily', '--every', '1d', 'x')
        if section == 'queues':
            return run(node, 'queue', 'settings', self.peer, f'dead_letter.queue={self.written}', 'dead_letter.max_claims=1')
        source = item.pop('source')
        return run(node, 'subscription', 'create', source, *(f'--{key.replace("_", "-")}={item[key]}' for key in item))

    def define_by_form(self, node: Any) -> str:
        """Sends the requests of the dashboard."""
        client, (section, item) = node.client(), self.definition()
        query = urllib.parse.urlencode({'name': self.written, 'role': ROLES[self.kind]})
        found = call(client, 'GET', f'{self.account}/~resolve?{query}')
        path = f'{self.account}/{found["name"]}' if self.is_source else self.peer
        if section == 'schedules':
            call(client, 'PUT', path + '/~schedules/daily', {'every': item['every'], 'message': item['message']})
        elif section == 'queues':
            call(client, 'PATCH', path + '/~settings', item['settings'])
        else:
            call(client, 'POST', path + '/~subscriptions', {key: item[key] for key in item if key != 'source'})
        return f'{found["note"]}\n{found["warning"]}\n'

    def check_output(self, output: str) -> None:
        unknown = f'no queue {self.account}/{self.name} is known'
        expected = {'misspelt': f'{unknown}; did you mean {self.account}/orders?', 'deleted': f'{self.meant} will be created',
                    'topic': f'{self.account}/orders is the SNS topic' if self.is_source else unknown + '; an SNS topic'}
        lines = [line for line in output.splitlines() if self.account in line or 'cannot read' in line]
        if self.state in expected:
            check(f'{self.account}: the user is told', expected[self.state] in output, lines)
        elif (self.entrance, self.state) != ('startup', 'empty'):  # no worker has polled a node that is starting
            check(f'{self.account}: no warning', expected['deleted'] not in output and unknown not in output, lines)

    def send(self, client: Client) -> str:
        """Returns the queue that must get the message. Even a misspelt one keeps it."""
        named = f'{self.account}/{self.name}'
        source = self.peer if not self.is_source else self.meant if self.state == 'topic' else named
        if self.kind == 'schedule':
            call(client, 'POST', source + '/~schedules/daily/~run')
            return self.peer if self.state == 'topic' else source
        call(client, 'POST', source + '/~raw', 'x')
        if self.kind in ('dead', 'redrive'):
            call(client, 'POST', source + '?hide=1')
        return self.peer if self.is_source else named

    def check_arrival(self, client: Client, queue: str) -> None:
        def has_arrived() -> bool:
            if self.kind == 'redrive':  # it moves a message at the next claim
                call(client, 'POST', self.peer + '?hide=1&on_empty=200')
            return has_message(client, queue)
        check(f'{self.account}: the message arrives', eventually(has_arrived))
        if self.kind == 'arn':
            stored = call(client, 'GET', self.peer + '/~subscriptions')[0]
            equal(f'{self.account}: the ARN reads back', stored.get('queue_arn'), self.written)


def define_by_file(node: Any, cells: list[Cell], path: str) -> str:
    sections: dict[str, Any] = {'burrow_definitions': 1}
    for section, item in (cell.definition() for cell in cells):
        sections.setdefault(section, []).append(item)
    with open(path, 'w') as file:
        json.dump(sections, file, indent=1)
    if cells[0].entrance == 'apply':
        planned = cli(node, 'apply', '-f', path, '--dry-run').stderr
        for cell in cells:
            cell.check_output(planned)
        return run(node, 'apply', '-f', path, '--yes')
    node.kill(signal.SIGTERM)
    node.arguments += ['--definitions', path]
    node.start()
    return str(node.log_tail(1_000_000))


def table(node: Any, entrances: list[str], directory: str) -> None:
    for entrance in entrances:
        is_file = entrance in ('apply', 'startup')
        cells = [Cell(entrance, kind, state) for kind, state in itertools.product(ROLES, STATES)
                 if is_file or kind not in ONLY_IN_FILES]
        output = ''
        for cell in cells:
            cell.prepare(node.client())
            if not is_file:
                output += cell.define_by_command(node) if entrance == 'command' else cell.define_by_form(node)
        if is_file:
            output = define_by_file(node, cells, os.path.join(directory, entrance + '.json'))
        client = node.client()
        for cell, queue in [(cell, cell.send(client)) for cell in cells]:
            cell.check_output(output)
            cell.check_arrival(client, queue)


def recreated_topic(node: Any, directory: str) -> None:
    for line in ('topic create again/events', 'topic delete again/events --yes', 'queue put again/events between',
                 'queue put again/plain x'):
        run(node, *line.split())
    equal('a queue that was never a topic is refused', cli(node, 'topic', 'create', 'again/plain').returncode, 5)
    advice = re.findall('`(.*)`', run(node, 'topic', 'create', 'again/events'))[0]
    check('the verdict asks for subscriptions first', 'Once it has' in cli(node, 'topic', 'show', 'again/events').stdout)
    check('an import warns without them', 'no subscriptions' in run(node, 'queue', 'import', 'again/events', '-', stdin='{"body": "x"}'))
    run(node, 'subscription', 'create', 'again/events', '--queue', 'audit')
    for command in advice.split(' && '):
        run(node, *shlex.split(command)[1:], '--yes', cwd=directory)
    check('the advice publishes the message', eventually(lambda: has_message(node.client(), 'again/audit')))
    check('and empties the topic', not has_message(node.client(), 'again/events'))
    check('a misspelt pause warns', 'did you mean again/plain?' in run(node, 'queue', 'pause', 'again/plian', '--quiet'))


def mistaken_names(node: Node) -> None:
    for line in 'topic create twin/news --sns', 'topic create twin/alerts --sns', 'queue put twin/news x':
        run(node, *line.split())
    equal('settings create a queue without a warning', run(node, 'queue', 'settings', 'twin/mail', 'labels.a=b'), '')
    equal('--quiet omits that a queue will be created',
          run(node, 'subscription', 'create', 'twin/mail', '--queue', 'bookkeeping', '--quiet'), '')
    for verb in 'put', 'import':
        check(f'queue {verb} names the topic', 'write twin/news:topic' in run(node, 'queue', verb, 'twin/news', '-', PATIENT, stdin='{"body": "x"}'))
    for line, text in (('queue pause twin/news', 'write twin/news:topic'),
                       ('subscription list twin/news', 'write twin/news:topic'),
                       ('queue settings twin/alerts labels.a=b', 'an SNS topic has that name'),
                       ('subscription create twin/alerts --queue mail', 'write twin/alerts:topic'),
                       ('queue settings twin/maill labels.a=b', 'did you mean twin/mail?'),
                       ('subscription create twin/mail --queue arn:aws:lambda:r:1:function:x', 'not an ARN of SQS')):
        printed = run(node, *line.split())
        check(f'{line} warns', text in printed, printed)
    equal('a twin with settings is intended', run(node, 'queue', 'put', 'twin/alerts', 'x'), '')


def sns_targets(node: Node, port: int) -> None:
    def sns(action: str, **fields: str) -> Any:
        form = urllib.parse.urlencode({'Action': action, 'Version': '2010-03-31', **fields,
                                       'TopicArn': 'arn:aws:sns:us-east-1:000000000000:events'})
        return Client(port).call('POST', '/', form, {'Content-Type': 'application/x-www-form-urlencoded'})
    client, sqs = node.client(), Sqs(port)
    run(node, 'topic', 'create', 'default/events', '--sns')
    call(client, 'POST', 'default/polled?hide=30&on_empty=200')
    warnings = [sns('Subscribe', Protocol='sqs', Endpoint=sqs.arn(name)).headers.get('burrow-warning', '').split(' ')[0]
                for name in ('polled', 'poled')]
    equal('Subscribe warns only of the missing queue', warnings, ['', 'target-missing'])
    created = call(client, 'POST', 'default/events:topic/~subscriptions',
                   {'queue': ARN + 'named', 'dead_letter': ARN + 'failed', 'dialect_data': '{}'})
    equal('an ARN reads back', (created['queue'], created['queue_arn']), ('named', ARN + 'named'))
    check('also through SNS', ARN + 'named' in sns('ListSubscriptionsByTopic').body.decode())
    shown = cli(node, 'subscription', 'show', 'default/events', created['id']).stdout
    check('and in the CLI', ARN + 'named' in shown and ARN + 'failed' in shown, shown)
    sns('Publish', Message='x')
    for name in ('polled', 'named'):
        wait(lambda: has_message(client, 'default/' + name), f'the copy for {name}')
    url = sqs.json('CreateQueue', QueueName='polled', Attributes={'VisibilityTimeout': '77'})['QueueUrl']
    equal('a later CreateQueue sets its attributes',
          sqs.json('GetQueueAttributes', QueueUrl=url, AttributeNames=['VisibilityTimeout']),
          {'Attributes': {'VisibilityTimeout': '77'}})
    equal('queue create does so once',
          [cli(node, 'queue', 'create', 'default/named', f'default_ttl={ttl}').returncode for ttl in ('1d', '2d')], [0, 5])
    call(client, 'POST', 'default/events/~subscriptions', {'queue': 'named'})
    for text in ('did you mean default/polled?', 'for the SNS topic, write default/events:topic'):
        check(f'doctor: {text}', eventually(lambda: text in cli(node, 'doctor', '--output', 'json').stdout, interval=0.5))
    equal('a text that is no name is refused', client.call('GET', '/v1.0/default/~resolve?name=a/b').status, 400)


def new_owner(node: Node, tenant: str, *limits: str) -> dict[str, str]:
    """Returns the options with which the CLI acts as the owner of a new tenant."""
    path = os.path.join(os.path.dirname(node.data), tenant + '.key')
    run(node, 'tenant', 'create', tenant, *limits)
    run(node, 'key', 'create', tenant, '--role', 'owner', '--out', path)
    return {'key': path, 'endpoint': f'http://127.0.0.1:{node.http}'}


def other_accounts(node: Node) -> None:
    owner = new_owner(node, 'farm')
    for line in 'queue dead shop', 'schedule pause shop --all --yes', 'subscription pause shop --all --yes':
        equal(f"{line} is denied with another account's key", cli(node, *line.split(), **owner).returncode, 4)
    run(node, 'topic', 'create', 'farm/news', '--sns')
    equal('a bare name can mean an SNS topic', cli(node, 'subscription', 'list', 'news', **owner).returncode, 0)


def low_rate(node: Node) -> None:
    for tenant, rate, warns in ('slow', '50', False), ('fast', '1000', True):
        owner = new_owner(node, tenant, '--requests', rate)
        run(node, 'topic', 'create', tenant + '/news', '--sns')
        sent = cli(node, 'queue', 'put', tenant + '/news', 'x', PATIENT, **owner)
        equal(f'put looks for a topic only with requests to spare: {rate} per second',
              (sent.returncode, 'SNS topic' in sent.stderr), (0, warns))
    for n, line in enumerate(('settings {} keep_finished=1m', 'settings {} --defaults', 'purge {} --id a --yes')):
        owner = new_owner(node, f'slowest{n}', '--requests', '1')
        run(node, 'queue', 'create', queue := f'slowest{n}/jobs', 'keep_finished=1h')
        done = cli(node, 'queue', *line.format(queue).split(), **owner)
        check(f'reads for a warning displace neither queue {line} nor its output', done.returncode == 0 and done.stdout, done)


def sends_without_refusals(node: Node) -> None:
    def refusals() -> list[str]:
        page = Client(node.admin, token=operator_token(node.data)).call('GET', '/metrics').body.decode()
        return re.findall(r'^burrow_(?:auth|account)_refused_total.*', page, re.M)
    run(node, 'topic', 'create', 'shop/news', '--sns')
    for n, (flags, verbs, warns) in enumerate((('shop --role producer', ['put'], False),
                                               ('shop --role owner --queue news', ['put', 'import'], False),
                                               ('shop --role worker --queue new*', ['put'], True),
                                               ('--role operator', ['put', 'import'], False))):
        run(node, 'key', 'create', *flags.split(), '--out', key := f'{node.scratch}/sender{n}.key')
        before = refusals()
        for verb in verbs:
            sent = cli(node, 'queue', verb, 'shop/news', '-', PATIENT, stdin='{"body": "x"}', key=key, endpoint=f'http://127.0.0.1:{node.http}')
            equal(f'{verb} causes no refusal for {flags}', (sent.returncode, 'SNS topic' in sent.stderr, refusals()), (0, warns, before))


def silent_topic(node: Node) -> None:
    has_exited = threading.Event()

    class SilentShard(StandIn):
        def answer(self, request: Any) -> None:
            if 'topic' in request.path:
                has_exited.wait(120)
            else:
                super().answer(request)
    with contextlib.closing(SilentShard(node.http, prefix='')) as proxy:
        started = time.monotonic()
        sent = cli(node, 'queue', 'put', 'twin/jobs', 'x', '--timeout=10', endpoint=proxy.url)
        check('a short timeout leaves the lookup at least 0.3 s', time.monotonic() >= started + 0.3)
        has_exited.set()
    equal("the outage of a topic's shard does not concern put", (sent.returncode, sent.stderr), (0, ''))


def key_patterns() -> None:
    with Node(arguments=['--shards', '2', '--auth', 'keys']) as node:
        node.start()
        run(node, 'tenant', 'create', 'shop')
        for name in ('a-orders', 'b-secret'):
            call(Client(node.admin, token=operator_token(node.data)), 'PUT', f'shop/{name}/~settings', {})
        path = os.path.join(os.path.dirname(node.data), 'owner.key')
        run(node, 'key', 'create', 'shop', '--role', 'owner', '--queue', 'a-*', '--out', path)
        with open(path) as file:
            owner = Client(node.http, token=re.findall(r'token = (\S+)', file.read())[0])
        equal('suggestions stay within the patterns of a key',
              [call(owner, 'GET', f'shop/~resolve?name={name}')['nearest'] for name in ('a-ordres', 'a-secret')],
              ['a-orders', None])
        other_accounts(node)
        low_rate(node)
        sends_without_refusals(node)


def main(directory: str) -> None:
    if '--full' in sys.argv:
        # Only a queue's leader knows that it is polled. With several zones, leaders would move to the client's.
        with Cluster(3, ARGUMENTS, zones=('a',)) as cluster:
            cluster.form()
            cluster.wait(lambda: cluster.settled() and cluster[0].leaders_at_rest(), 90, 'the cluster')
            recreated_topic(cluster[1], directory)
            table(cluster[2], ['command', 'form', 'apply'], directory)
        return
    port = free_ports(1)[0]
    with Node(arguments=[*ARGUMENTS, f'--sqs=127.0.0.1:{port}']) as node:
        node.start()
        sns_targets(node, port)
        mistaken_names(node)
        silent_topic(node)
        recreated_topic(node, directory)
        table(node, ['command', 'form', 'apply', 'startup'], directory)
    key_patterns()


if __name__ == '__main__':
    with tempfile.TemporaryDirectory() as scratch:
        main(scratch)
    sys.exit(checks.finish())
