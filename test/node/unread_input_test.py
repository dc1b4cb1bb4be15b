#!/usr/bin/env test/python
"""Input that would have no effect is refused by the CLI, the admin API, SQS and SNS, and corrected by `apply`.
test/conformance/native/refusals.py covers the native API.
usage: unread_input_test.py [CASE...]"""
import json
import shlex
import sys
from typing import Any

from support.burrow_node import Checks, Client, Node, operator_token
from support.cases import run_cases
from support.cli_run import cli
from support.ports import free_ports
from conformance.sqs.signed import World

DENY = {'Effect': 'Deny', 'Principal': '*', 'Action': '*'}
REQUIRE_TLS = {**DENY, 'Condition': {'Bool': {'aws:SecureTransport': 'false'}}}


def apply(node: Node, *queues: dict[str, Any]) -> Any:
    return cli(node, 'apply', '-f', '-', '--yes', stdin=json.dumps({'burrow_definitions': 1, 'queues': queues}))


def flags(checks: Checks) -> None:
    with Node(arguments=['--shards=1']) as node:
        node.start()
        batch = json.dumps({'messages': [{'body': 'a'}]})
        checks.equal('put sends a batch as one message', cli(node, 'queue', 'put', 'shop/jobs', batch).returncode, 0)
        for line, words in (("subscription create shop/jobs --queue copy --filter ''", '--filter must not be empty'),
                            ("queue put shop/jobs x --id ''", '--id must not be empty'),
                            ("queue purge shop/jobs --yes --context ''", '--context must not be empty'),
                            ('queue purge shop/jobs --yes --text b --text a', '--text takes one value'),
                            ('apply -f a.yaml --file b.yaml', '--file takes one value')):
            done = cli(node, *shlex.split(line))
            checks.check(line, done.returncode == 2 and words in done.stderr, done)
        done = cli(node, *shlex.split("queue peek shop/jobs --body --body --proxy '' --timeout 5 --timeout 9"))
        checks.equal('nothing has changed, and shared flags may be overridden', done.stdout, batch + '\n')
        checks.equal('a page marker may be empty', cli(node, 'queue', 'messages', 'shop/jobs', '--after', '').returncode, 0)
        harmless = {'messages': [{'id': 'none', 'outcome': 'done', 'error': '', 'result': None}]}
        taken = node.client().call('POST', '/v1.0/shop/jobs/~ack?take=true&hide=60', harmless)
        checks.equal('empty fields of ~ack say nothing', taken.json()['results'][0]['status'], 404)
        checks.equal('its response can be imported', cli(node, 'queue', 'import', 'shop/again', '-', stdin=taken.body.decode()).returncode, 0)
        traced = node.client().call('POST', '/v1.0/shop/again/~messages', json.loads(batch), {'Burrow-Meta-Traceparent': 'x'})
        checks.equal('a batch may have a trace header', traced.status, 200)
        checks.equal('nor is there a subscription', node.client().call('GET', '/v1.0/shop/jobs/~subscriptions').json(), [])


def admin_api(checks: Checks) -> None:
    with Node(arguments=['--shards=1']) as node:
        node.start()
        key = {'Authorization': 'Bearer ' + operator_token(node.data)}
        jobs = 'account=shop&queue=jobs'
        for status, method, target, body in ((400, 'GET', f'selection?{jobs}&text=', None),
                                             (400, 'GET', f'selection?{jobs}&colour=red', None),
                                             (400, 'GET', f'selection?{jobs}&text=a&text=b', None),
                                             (200, 'GET', f'selection?{jobs}&_=1&after=', None),
                                             (400, 'GET', f'messages?{jobs}&txet=a', None),
                                             (200, 'GET', f'messages?{jobs}&colour=red', None),
                                             (400, 'DELETE', 'backup', {'id': 'b1'})):
            response = Client(node.admin).call(method, '/admin/v1/' + target, body, key)
            checks.check(f'{method} {target}: {status}', response.status == status, response.body)


def definitions(checks: Checks) -> None:
    with Node(arguments=['--shards=1']) as node:
        node.start()
        idle = {'max_group_claimed': 1, 'retry_delay': 7200}
        for change in ({**idle, 'groups': 'fair', 'retry_delay_max': 7200}, {'groups': None, 'retry_delay_max': None}):
            node.client().call('PATCH', '/v1.0/shop/old/~settings', change)
        done = apply(node, *({'queue': f'shop/{name}', 'settings': {**idle, 'max_claimed': 5}} for name in ('old', 'new')))
        checks.check('apply warns of each value that it corrects', done.returncode == 8 and 'queue shop/old:' not in done.stderr
                     and 'shop/new: max_group_claimed is left out' in done.stderr and 'shop/new: retry_delay is lowered' in done.stderr, done)
        for name, expected in (('old', [5, 1, 7200]), ('new', [5, 0, 3600])):
            stored = node.client().call('GET', f'/v1.0/shop/{name}/~settings').json()
            checks.equal(f'the settings of the {name} queue', [stored[setting] for setting in ('max_claimed', *idle)], expected)


def policies(checks: Checks) -> None:
    port, = free_ports(1)
    with Node(arguments=['--shards=1', '--sqs', f'127.0.0.1:{port}', '--auth', 'keys']) as node:
        node.start()
        world = World(node, port)
        owner = world.keys['owner']

        def policy(*statements: dict[str, Any]) -> str:
            return json.dumps({'Statement': statements})

        def sqs(action: str, *statements: dict[str, Any]) -> Any:
            return world.ask(owner, action, QueueName='jobs', QueueUrl='jobs', Attributes={'Policy': policy(*statements)})

        def create_topic(*statements: dict[str, Any]) -> Any:
            attribute = {'Attributes.entry.1.key': 'Policy', 'Attributes.entry.1.value': policy(*statements)}
            query = world.presigned(owner, 60, Action='CreateTopic', Version='2010-03-31', Name='news', **attribute)
            return world.send({}, None, 'GET', query)

        refused = (400, 'InvalidAttributeValue')
        checks.equal('SQS refuses a Deny', sqs('CreateQueue', REQUIRE_TLS, DENY), refused)
        checks.equal('and creates no queue', world.ask(owner, 'GetQueueUrl', QueueName='jobs')[0], 400)
        checks.equal("but accepts CDK's condition", sqs('CreateQueue', REQUIRE_TLS)[0], 200)
        checks.equal('SNS refuses a Deny', create_topic(DENY), (400, 'InvalidParameter'))
        checks.equal("and accepts CDK's condition", create_topic(REQUIRE_TLS)[0], 200)
        checks.equal('definitions may have a Deny', apply(node, {'queue': 'shop/jobs', 'sqs': {'Policy': policy(DENY)}}).returncode, 0)
        checks.equal('a stored one may be sent again', sqs('SetQueueAttributes', dict(reversed(DENY.items())))[0], 200)
        checks.equal('but no other', sqs('SetQueueAttributes', DENY, {**DENY, 'Sid': 'more'}), refused)


if __name__ == '__main__':
    sys.exit(run_cases([flags, admin_api, definitions, policies]))
