#!/usr/bin/env test/python
"""Responses warn of the parts of a request that had no effect (deploy/manual/warnings.md).

usage: warnings_test.py [--full]      --full: through each of three nodes
"""
import json
import sys
import urllib.parse
from typing import Any

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client
from support.cli_run import cli
from support.matrix import Node
from support.waiting import eventually, wait

checks = Checks()
URGENT_SCHEDULE = {'every': 3600, 'message': {'body': 'x', 'priority': 2}}
# (code or None, method, path, body, headers), in this order
REQUESTS: list[tuple[Any, ...]] = [
    (None, 'PUT', 'plain/~settings', {'priorities': 1}),
    (None, 'POST', 'plain/~messages', {'messages': [{'body': 1, 'hide': 5, 'claims': 3, 'priority': 0}]}),
    ('ignored-parameter', 'PUT', 'plain/b?wait=5', b'x'),
    ('ignored-parameter', 'GET', 'plain?' + '%0D%0AX:%FF' * 99 + '=1'),
    ('ignored-parameter', 'GET', 'plain/~schedules?colour=1'),
    (None, 'POST', 'plain/~ack', {'messages': [{'id': 'b'}]}),
    (None, 'POST', 'plain/~ack?take=true&hide=5&limit=1', {'messages': []}),
    ('priority-lowered', 'PUT', 'plain/urgent?priority=1', b'x'),
    (None, 'PUT', 'ranked/~settings', {'priorities': 3}),
    (None, 'PUT', 'ranked/a?priority=2', b'x'),
    ('priority-lowered', 'PUT', 'ranked/a?priority=3', b'x'),
    ('priority-lowered', 'PUT', 'plain/~schedules/hourly', URGENT_SCHEDULE),
    (None, 'PUT', 'ranked/~schedules/hourly', URGENT_SCHEDULE),
    (None, 'PUT', 'news/~settings', {'topic': True}),
    (None, 'PUT', 'news/~schedules/hourly', URGENT_SCHEDULE),
    (None, 'PUT', 'split/~settings', {'partitions': 3}),
    ('priority-lowered', 'POST', 'split/~messages', {'messages': [{'id': f'm{n}', 'priority': n // 9} for n in range(10)]}),
    ('expires-before-due', 'PUT', 'plain/late?hide=600&ttl=600', b'x'),
    (None, 'PUT', 'plain/late?hide=600&ttl=601', b'x'),
    ('expires-before-due', 'POST', 'plain/late?hide=900'),
    (None, 'DELETE', 'plain/late'),
    (None, 'POST', 'source/~subscriptions', {'queue': 'target'}),
    (None, 'PUT', 'source/a?hide=600', b'x'),
    ('copies-remain', 'PUT', 'source/a?hide=700', b'y'),
    ('copies-remain', 'POST', 'source/a?hide=800'),
    ('copies-remain', 'DELETE', 'source/a'),
    (None, 'PUT', 'source/due', b'x'),
    (None, 'POST', 'source?hide=600'),
    (None, 'DELETE', 'source/due'),
    (None, 'PUT', 'plain/packed', b'x', {'Content-Encoding': 'gzip'}),
    (None, 'PUT', 'tuned/~settings', {'max_group_claimed': 1, 'groups': 'fair'}),
    ('setting-without-effect', 'PATCH', 'tuned/~settings', {'groups': 'none'}),
    (None, 'PATCH', 'tuned/~settings', {'default_ttl': 60}),
    (None, 'PATCH', 'tuned/~settings', {'groups': 'fair'}),
    ('setting-without-effect', 'PATCH', 'tuned/~settings', {'rate_burst': 5}),
    ('setting-without-effect', 'PATCH', 'tuned/~settings', {'rate_period': 60}),
    ('setting-without-effect', 'PATCH', 'tuned/~settings', {'keep_finished_bytes': 10**6}),
    ('setting-without-effect', 'PATCH', 'ungrouped/~settings', {'group_rate_period': 60}),
    ('setting-without-effect', 'PATCH', 'ungrouped/~settings', {'group_rate_burst': 5}),
    (None, 'PATCH', 'ungrouped/~settings', {'groups': 'fifo', 'group_rate': 5, 'release_holds_group': True}),
    ('setting-without-effect', 'PATCH', 'ungrouped/~settings', {'topic': True}),
]


def expect(code: str | None, name: str, response: Any) -> None:
    warning = response.headers.get('burrow-warning')
    checks.check(f'{name}: {code or "no warning"}', response.status < 300 and (warning and warning.split()[0]) == code
                 and len(warning or '') < 300 and 'x' not in response.headers, (response.status, warning, response.body))


def native(node: Node, account: str) -> None:
    for code, method, path, *rest in REQUESTS:
        expect(code, f'{method} {path}', node.client().call(method, f'/v1.0/{account}/{path}', *rest))
    page = Client(node.admin).call('GET', '/metrics').body.decode()
    checks.check('the metric counts them', 'burrow_http_warnings_total{code="copies-remain"} 3\n' in page)
    done = cli(node, 'queue', 'settings', f'{account}/other', 'rate_period=60', 'rate_burst=5')
    checks.check('the CLI prints each', done.returncode == 0 and done.stderr.count('warning: ') == 2, done)


def definitions(node: Node) -> None:
    document = {'burrow_definitions': 1,
                'queues': [{'queue': f'shop/{name}', 'settings': {'rate_burst': 5, 'priorities': 1}} for name in 'ab'],
                'schedules': [{'queue': 'shop/a', 'name': 'hourly', **URGENT_SCHEDULE}]}
    done = cli(node, 'apply', '-f', '-', '--yes', stdin=json.dumps(document))
    subjects = [line.split(': ')[1] for line in done.stderr.splitlines() if line.startswith('warning: ')]
    checks.check('apply names the subject of each warning',
                 done.returncode == 0 and subjects == ['shop/a', 'shop/b', 'shop/a, schedule hourly'], done)


def policies(node: Node) -> None:
    def send(code: str | None, action: str, form: dict[str, str]) -> None:
        body = urllib.parse.urlencode({'Action': action, **form}).encode()
        expect(code, action, Client(node.sqs).call('POST', '/', body, {'Content-Type': 'application/x-www-form-urlencoded'}))

    def set_policies(code: str | None, policy: str) -> None:
        send(code, 'SetQueueAttributes', {'QueueUrl': 'locked', 'Attribute.1.Name': 'Policy', 'Attribute.1.Value': policy})
        send(code, 'SetTopicAttributes', {'TopicArn': 'arn:aws:sns:us-east-1:000000000000:news', 'AttributeName': 'Policy',
                                          'AttributeValue': policy})

    code, deny = 'policy-not-enforced', json.dumps({'Statement': [1, {'Effect': 'Allow'}, {'Effect': 'Deny'}]})
    send(code, 'CreateQueue', {'QueueName': 'locked', 'Attribute.1.Name': 'Policy', 'Attribute.1.Value': deny,
                               'Attribute.2.Name': 'MessageRetentionPeriod', 'Attribute.2.Value': '600'})
    send(code, 'CreateTopic', {'Name': 'news', 'Attributes.entry.1.key': 'Policy', 'Attributes.entry.1.value': deny})
    set_policies(code, json.dumps({'Statement': {'Effect': 'Deny'}}))
    checks.check('doctor reports both, without any message', eventually(lambda: 'applies to 1 more' in cli(node, 'doctor').stdout, 60))
    send('expires-before-due', 'SendMessage', {'QueueUrl': 'locked', 'MessageBody': 'x', 'DelaySeconds': '900'})
    set_policies(None, json.dumps({'Statement': [{'Sid': 'Deny', 'Effect': 'Allow'}]}))
    checks.check('until they are corrected', eventually(lambda: 'Deny' not in cli(node, 'doctor').stdout, 60))


def one_node() -> None:
    with Node(sqs=True) as node:
        node.start()
        native(node, 'shop')
        definitions(node)
        policies(node)


def three_nodes() -> None:
    with Cluster(3, ['--shards', '4']) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        for member in cluster.members:
            wait(lambda: member.client().call('PUT', '/v1.0/shop/probe/~settings', {'rate': 1}).status < 300, 'the machine version')
            native(member, member.name)


if __name__ == '__main__':
    (three_nodes if '--full' in sys.argv else one_node)()
    sys.exit(checks.finish())
