#!/usr/bin/env test/python
"""A declaration changes only what it owns, and a move keeps what clients rely on.

usage: declarations_test.py [--full] [DRILL...]     --full also runs on three nodes, and moves a tenant in each way"""
import datetime
import json
import os
import random
import sys
import time
from typing import Any

import boto3
from botocore.exceptions import ClientError

from support.backup_drills import as_operator, call, fails, fill, run_drills
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Checks, Client, Node
from support.cli_run import burrow, cli
from support.cluster_load import stored
from support.manual_pages import blocks
from support.ports import free_ports
from support.waiting import wait

HEAD = 'burrow_definitions: 1\n'
AWS = ['--shards', '4', '--sqs', '127.0.0.1:0', '--sqs-account', 'shop']
EXAMPLE = blocks('deploy/manual/apply.md#Declare SQS queues and SNS topics', 'yaml')[0]
MOVED = 'dead.fifo', 'steps.fifo', 'large-orders', 'events:topic', 'ranked-dead', 'ranked', 'wide', 'stack', 'hooks', 'timed'
ZAQAR = {'Client-ID': '00000000-0000-4000-8000-000000000001', 'X-Project-Id': 'shop'}
checks = Checks()


def aws(node: Any, service: str, key_id: str = 'any', secret: str = 'any') -> Any:
    return boto3.client(service, endpoint_url=f'http://127.0.0.1:{node.http}', region_name='us-east-1',
                        aws_access_key_id=key_id, aws_secret_access_key=secret)


def applies(node: Any, what: str, text: str, code: int = 0, *flags: str) -> None:
    first, second = (cli(node, 'apply', '-f', '-', '--yes', *flags, stdin=text) for _ in range(2))
    checks.check(f'{what} is applied once', (first.returncode, second.stdout) == (code, 'no changes\n'), (first, second))


def settings(node: Any, queue: str) -> Any:
    return call(node, 'GET', f'shop/{queue}/~settings').json()


def attributes(sqs: Any, queue: str) -> Any:
    return sqs.get_queue_attributes(QueueUrl=queue, AttributeNames=['All'])['Attributes']


def other_apis(node: Node, zaqar: Client) -> None:
    sqs, sns = aws(node, 'sqs'), aws(node, 'sns')
    sqs.create_queue(QueueName='failed.fifo', Attributes={'FifoQueue': 'true'})
    sqs.create_queue(QueueName='app.fifo', tags={'team': 'blue'}, Attributes={
        'FifoQueue': 'true', 'VisibilityTimeout': '99', 'DelaySeconds': '3', 'MessageRetentionPeriod': '600',
        'Policy': json.dumps({'Id': 'x' * 3000}),
        'RedrivePolicy': json.dumps({'deadLetterTargetArn': attributes(sqs, 'failed.fifo')['QueueArn']})})
    sqs.create_queue(QueueName='inbox')
    topic = sns.create_topic(Name='news')['TopicArn']
    subscription = sns.subscribe(TopicArn=topic, Protocol='sqs', Endpoint=attributes(sqs, 'inbox')['QueueArn'],
                                 Attributes={'FilterPolicy': '{"a":[1]}'})['SubscriptionArn']
    zaqar.call('PUT', '/v2/queues/stack', {'_default_message_ttl': 120}, ZAQAR)
    call(node, 'PATCH', 'shop/app.fifo/~settings', {'max_messages': 7})

    def seen() -> list[Any]:
        return [attributes(sqs, 'app.fifo'), sqs.list_queue_tags(QueueUrl='app.fifo').get('Tags'),
                sns.get_topic_attributes(TopicArn=topic)['Attributes'],
                sns.get_subscription_attributes(SubscriptionArn=subscription)['Attributes'],
                zaqar.call('GET', '/v2/queues/stack', None, ZAQAR).json()]
    before = seen()
    applies(node, 'a file with native settings', HEAD + """queues:
      - {queue: shop/app.fifo, settings: {retry_delay: 5}}
      - {queue: shop/stack, settings: {retry_delay: 5}}
      - {queue: "shop/news:topic", settings: {dedupe_window: 1m30s}}
      \nsubscriptions: [{source: "shop/news:topic", queue: inbox, max_backlog: 100_000}]""")
    checks.equal('SQS, SNS and Zaqar see no change', seen(), before)
    now = settings(node, 'app.fifo')
    checks.equal('other settings follow the file', (now['retry_delay'], now['max_messages']), (5, 0))
    applies(node, 'a file that names attributes', HEAD + """queues: [{queue: shop/app.fifo,
        sqs: {Policy: null, RedrivePolicy: null}, settings: {default_hide: null, labels: {team: null}}}]""")
    rest = {name: value for name, value in before[0].items() if 'Policy' not in name}
    checks.equal('and only those change', (seen()[0], seen()[1] or {}), ({**rest, 'DelaySeconds': '0'}, {}))


def amazon_names(node: Node) -> None:
    sqs, sns = aws(node, 'sqs'), aws(node, 'sns')
    applies(node, "the manual's file", EXAMPLE)
    steps = attributes(sqs, 'steps.fifo')
    checks.equal('SQS shows its attributes', (steps['VisibilityTimeout'], json.loads(steps['RedrivePolicy'])),
                 ('120', {'deadLetterTargetArn': attributes(sqs, 'dead.fifo')['QueueArn'], 'maxReceiveCount': 5}))
    for body in 'aab':
        sqs.send_message(QueueUrl='steps.fifo', MessageBody=body, MessageGroupId='g')
    received = [m['Body'] for _ in range(2) for m in sqs.receive_message(QueueUrl='steps.fifo').get('Messages', [])]
    checks.equal('the queue is ordered, and drops duplicates',
                 (received, attributes(sqs, 'steps.fifo')['ApproximateNumberOfMessages']), (['a'], '1'))
    for total in 5, 500:
        sns.publish(TopicArn=sns.create_topic(Name='events')['TopicArn'], Message=json.dumps({'total': total}))
    copy, = sqs.receive_message(QueueUrl='large-orders', WaitTimeSeconds=20, MaxNumberOfMessages=10)['Messages']
    checks.equal('the subscription filters, and has an envelope', json.loads(copy['Body'])['Message'], '{"total": 500}')
    applies(node, 'a declaration without the filter', HEAD + 'subscriptions: [{source: shop/events, queue: large-orders, sns: {}}]')
    checks.equal('removes it', call(node, 'GET', 'shop/events:topic/~subscriptions').json()[0].get('filter'), None)
    applies(node, 'envelope: true', HEAD + 'subscriptions: [{source: "shop/events:topic", queue: all, envelope: true}]')
    checks.equal('its export changes nothing', cli(node, 'apply', '-f', '-', stdin=cli(node, 'export').stdout).stdout, 'no changes\n')
    for fields, error in (('sqs: {Visibility: 1}', 'Unknown Attribute'), ('sqs: {DelaySeconds: 1h}', 'between 0 and 900'),
                          ('x-cron: 0 9 * * ?', 'with ? in quotes'), ('sqs: {}, sns: {}', 'either sqs or sns'), ('sns: {FifoTopic: true}', 'suffix'),
                          ('sqs: {DelaySeconds: 1}, settings: {default_hide: 2}', 'already sets default_hide')):
        fails(checks, fields, cli(node, 'apply', '-f', '-', stdin=HEAD + f'queues: [{{queue: a/b, {fields}}}]'), 2, error)


def yaml_forms(node: Node) -> None:
    applies(node, 'an empty label, and 5.0', HEAD + """tenants: [{tenant: blank, label: }]
queues: [{queue: shop/five, sqs: {RedrivePolicy: {deadLetterTargetArn: inbox, maxReceiveCount: 5.0}}}]""")
    applies(node, 'a file of two documents', HEAD + """x-daily: &daily {queue: shop/reports, cron: "0 9 L * ? Europe/Berlin"}
schedules: [{<<: *daily, name: a, message: {body: {n: 1, ok: true, id: "2"}}}, {<<: *daily, name: b, message: {body: 1.10}}]
---
schedules:
  - message:
      body:
    name: c
    queue: shop/reports
    every: 1h30m
""", 0, '--prune')
    shown = [(item['message'].get('body'), item['time_zone']) for item in call(node, 'GET', 'shop/reports/~schedules').json()]
    checks.equal('bodies keep their types', shown, [({'n': 1, 'ok': True, 'id': '2'}, 'Europe/Berlin'), ('1.10', 'Europe/Berlin'), ('', None)])
    warnings = [call(node, 'PUT', 'shop/reports/~schedules/d', {'cron': '0 9 ? * ' + day, 'message': {}}).headers.get('burrow-warning', '')
                for day in ('2#1', 'mon#1')]
    checks.equal("Quartz's weekday numbers get a warning", [text.split(' ')[0] for text in warnings], ['weekday-number', ''])
    for zone, advice in ('GMT+2', 'Etc/GMT-2'), ('UTC-05:00', 'Etc/GMT+5'), ('PST', 'Los_Angeles'), ('IST', 'IANA'), ('GMT+5:30', 'IANA'):
        refusal = node.client().call('PUT', '/v1.0/shop/reports/~schedules/d', {'cron': '@daily ' + zone, 'message': {}})
        checks.check(f'the advice for {zone}', advice in refusal.json()['detail'], refusal.body)


def large_files() -> None:
    aliases = 'x-a: &a [' + '[],' * 1000 + ']\nx-b:\n' + '- *a\n' * 80_000
    for text in aliases, '[' * 4_000_000, 'a:\n- ' + '{' * 4_000_000, '[' + '[],' * 1_400_000, '{"a": ' + '[' * 4_000_000:
        done = burrow(f'--data={512 << 20}', BINARY, 'apply', '-f', '-', stdin=text, program='prlimit')
        fails(checks, f'{text[:9]!r} and so on is refused within 512 MiB', done, 2, 'line ')


def imports(node: Node) -> None:
    call(node, 'PUT', 'shop/ring/~settings', {'max_messages': 3, 'overflow': 'drop_oldest'})
    done = cli(node, 'queue', 'import', 'shop/ring', '-', stdin=''.join(f'{{"body": "{n}"}}\n' for n in range(500)))
    fails(checks, 'an import says how many messages were dropped', done, 6, 'dropped 497')
    checks.equal('and keeps the last lines', stored(node.http, 'shop', 'ring', 'body'), ['497', '498', '499'])
    due = time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(time.time() + 3600))
    call(node, 'PUT', f'shop/later/a?at={due}', 'x')
    line = json.loads(cli(node, 'queue', 'export', 'shop/later').stdout)
    line['hide'] += 86400  # as if it had been exported yesterday
    cli(node, 'queue', 'import', 'shop/moved', '-', stdin=json.dumps(line))
    moved, = call(node, 'GET', 'shop/moved?match_hidden=true&detail=full').json()
    shift = datetime.datetime.fromisoformat(moved['due']) - datetime.datetime.fromisoformat(due)
    checks.check('a message keeps its due time', 0 <= shift.total_seconds() < 60, shift)


def restored_topic(node: Node) -> None:
    target = node.scratch + '/backups'
    call(node, 'PUT', 'shop/alerts/~settings', {'topic': True})
    call(node, 'POST', 'shop/alerts/~subscriptions', {'queue': 'pager', 'rate': 50, 'filter': {'a': [{'exists': False}]}})
    as_operator(node, 'backup', 'create', target, '--incremental')
    call(node, 'DELETE', 'shop/alerts/~settings?purge=true')
    restore = ('restore', '--from', target, '--queue', 'shop/alerts')
    fails(checks, 'a topic is restored with its subscriptions', cli(node, *restore), 0, 'subscription resume shop/alerts --all')
    restored, = call(node, 'GET', 'shop/alerts/~subscriptions').json()
    checks.equal('which are paused', (restored['paused'], restored['rate'], list(restored['filter'])), (True, 50, ['a']))
    wait(lambda: 'as after a restore: 1' in cli(node, 'doctor').stdout, 'the doctor to list it', interval=0.5)
    call(node, 'POST', 'shop/alerts/~messages', {'messages': [{'body': 'fire', 'meta': {'b': 'c'}}]})
    as_operator(node, 'subscription', 'resume', 'shop/alerts', '--all', '--yes')
    wait(lambda: stored(node.http, 'shop', 'pager', 'body') == ['fire'], 'the copy')
    call(node, 'DELETE', 'shop/alerts/~subscriptions/' + restored['id'])
    fails(checks, 'for an existing topic they are named', cli(node, *restore), 0, 'queue pager')


def store_copy(node: Node) -> None:
    copy = node.scratch + '/copy'
    call(node, 'PUT', 'shop/purged/~schedules/tick', {'every': 3600, 'message': {}})
    fill(node, 'shop/purged', 150, 5000)
    call(node, 'DELETE', 'shop/purged?limit=20')
    before = stored(node.http, 'shop', 'purged', 'body')
    as_operator(node, 'backup', 'create', copy)
    call(node, 'DELETE', 'shop/purged/~settings?purge=true')
    restore = ('restore', '--from', copy, '--queue', 'shop/purged')
    fails(checks, 'a dry run reads a copy of the store', cli(node, *restore, '--dry-run'), 0, 'would restore 130 messages')
    fails(checks, 'a restore names the missing schedules', cli(node, *restore), 0, '1 schedule of the backup: tick')
    checks.check('and undoes the purge', stored(node.http, 'shop', 'purged', 'body') == before)
    checks.check('the copy is unchanged', as_operator(node, 'backup', 'verify', copy)['good'])
    fails(checks, 'a copy of the store is listed', cli(node, 'backup', 'list', copy), 0, 'copy of a store')
    checks.check('a second one gets advice', '--incremental' in cli(node, 'backup', 'create', copy).stderr)
    with open(copy + '/rocks/CURRENT', 'a') as file:
        file.write('x')
    fails(checks, 'a damaged one is refused', cli(node, *restore), 1, 'does not match the manifest')
    checks.check('and nothing stays behind', not os.path.exists(node.data + '/restore-staging'))


def names_and_defaults(node: Node) -> None:
    call(node, 'PUT', 'shop/old.fifo/~settings', {'max_body': 9, 'groups': None})
    applies(node, 'a file with the suffix .fifo', HEAD + """queues: [{queue: shop/new.fifo}, {queue: shop/old.fifo},
        {queue: shop/plain.fifo, settings: {groups: null}}, {queue: shop/ranked.fifo, settings: {priorities: 2}}]""")
    exported = {one['queue']: one['settings'] for one in as_operator(node, 'export')['queues']}
    checks.equal('it orders only a new queue that allows it',
                 [exported[f'shop/{name}.fifo']['groups'] for name in ('new', 'old', 'plain', 'ranked')], ['fifo', None, None, None])
    call(node, 'PUT', 'shop/used.fifo/a', 'x')
    later = HEAD + 'queues: [{queue: shop/new.fifo, settings: {partitions: 2}}, {queue: shop/used.fifo}]'
    fails(checks, 'partitions never cost the order', cli(node, 'apply', '-f', '-', '--yes', stdin=later), 2, 'DeduplicationScope')
    applies(node, 'a later file', later.replace('new.fifo', 'wide.fifo'))
    checks.equal('changes no mode', [settings(node, queue)['groups'] == 'fifo' for queue in ('new.fifo', 'used.fifo')], [True, False])
    checks.equal('for SQS too', attributes(aws(node, 'sqs'), 'new.fifo')['FifoQueue'], 'true')
    call(node, 'PUT', 'shop/unmarked/~settings', {'default_ttl': 120})  # all that Zaqar stored in 0.3.0
    fails(checks, 'the plan points out a default that may be from Zaqar',
          cli(node, 'apply', '-f', '-', '--dry-run', stdin=HEAD + 'queues: [{queue: shop/unmarked}]'), 0, 'add default_ttl: 120')


def one_node() -> None:
    port, = free_ports(1)
    with Node(arguments=[*AWS, '--zaqar', f'127.0.0.1:{port}']) as node:
        node.start()
        other_apis(node, Client(port))
        for case in amazon_names, yaml_forms, imports, restored_topic, store_copy, names_and_defaults:
            case(node)


def declarations_keep_pauses(node: Any, queue: str, partitions: int) -> None:
    schedule, hourly = f'shop/{queue}/~schedules/s', {'every': 3600, 'message': {}}
    file = HEAD + f'queues:\n- queue: shop/{queue}\n  settings:\n    partitions: {partitions}\n    retry_delay: 5\n'
    responses = [call(node, 'PUT', schedule, hourly), call(node, 'PUT', f'shop/{queue}/~settings', {'max_body': 9})]
    checks.equal("a PUT keeps an operator's pause, and warns",
                 [(r.json()['paused'], r.headers.get('burrow-warning', '').split(' ')[0]) for r in responses],
                 [(True, 'still-paused'), ({'insert': False, 'take': True}, 'still-paused')])
    applies(node, 'a file without paused', file, 8)
    checks.check('takes are still refused', b'queue-paused' in node.client().call('POST', f'/v1.0/shop/{queue}?hide=1').body)
    applies(node, 'a file with paused: false', file + '    paused: false')
    call(node, 'PUT', schedule, {**hourly, 'paused': False})
    for what in 'paused: false ends it', "a declaration ends an application's pause":
        checks.equal(what, (settings(node, queue)['paused']['take'], call(node, 'GET', schedule).json()['paused']), (False, False))
        call(node, 'PATCH', schedule, {'paused': True})
        call(node, 'PATCH', f'shop/{queue}/~settings', {'paused': {'take': True}})
        call(node, 'PUT', schedule, hourly)
        applies(node, 'the first file', file)


def paused_schedules(node: Any, backup: str) -> None:
    def paused(account: str) -> list[str]:
        return [one['name'] for one in call(node, 'GET', f'{account}/q/~schedules').json() if one['paused']]
    file = HEAD + 'schedules:\n' + ''.join(f'- {{queue: mall/q, name: {name}, every: 1h}}\n' for name in ('broken', 'fine'))
    applies(node, 'a file with schedules', file)
    exported = cli(node, 'export').stdout
    as_operator(node, 'schedule', 'pause', 'mall/q', 'broken')
    as_operator(node, 'backup', 'create', backup)
    as_operator(node, 'restore', '--from', backup, '--tenant', 'mall', '--as', 'copy')
    wait(lambda: 'restore: 1 (copy/q fine)' in cli(node, 'doctor').stdout, 'the doctor to list the schedule', interval=0.5)
    as_operator(node, 'schedule', 'pause', 'mall', '--all', '--yes')
    applies(node, 'an earlier export', exported, 8)
    old = exported.replace('"revision": 1,', '')
    applies(node, 'an export of 0.3.0', old.replace('"overlap": "allow",', '"overlap": "allow", "paused": false,'), 8)
    checks.check('pause --all survives a PUT', call(node, 'PUT', 'mall/q/~schedules/fine', {'every': 3600, 'message': {}}).json()['paused'])
    fails(checks, 'resume --all warns', cli(node, 'schedule', 'resume', '--all', '--yes'), 0, 'copy/q broken stays paused')
    checks.equal('and leaves only what was paused by name', [paused('mall'), paused('copy')], [['broken'], ['broken']])
    applies(node, 'a schedule with paused: false', file.replace('1h', '1h, paused: false'))
    checks.equal('which resumes it', paused('mall'), [])


def pauses(size: int = 1) -> None:
    with Cluster(size, AWS) as c:
        start = c.grow if size == 1 else c.form
        start()
        c.wait(lambda: c.settled(size), 90, 'the cluster')
        for partitions in 1, 2:
            queue = f'shop/q{partitions}'
            call(c[0], 'PUT', queue + '/~settings', {'partitions': partitions})
            call(c[0], 'PUT', queue + '/~schedules/s', {'every': 60, 'message': {}})
            as_operator(c[0], 'queue', 'pause', queue, '--take')
            as_operator(c[-1], 'schedule', 'pause', queue, 's')
        for member in c.members:
            member.kill()
        start()
        c.wait(lambda: all(member.ready() for member in c.members), 90, 'the restart')
        applies(c[0], 'pruning', HEAD + 'queues: []', 8, '--prune')
        for partitions in 1, 2:
            declarations_keep_pauses(c[partitions % size], f'q{partitions}', partitions)
        paused_schedules(c[-1], c.directory + '/backup')


def pauses_in_cluster() -> None:
    pauses(3)


def identities() -> None:
    def owner(node: Node, tenant: str, service: str) -> Any:
        key = as_operator(node, 'key', 'create', tenant)
        return aws(node, service, key['id'], key['secret'])

    with Node(arguments=[*AWS, '--auth', 'keys']) as old, Node(arguments=[*AWS, '--auth', 'keys']) as new:
        old.start()
        new.start()
        applies(old, 'a file with tenants', EXAMPLE + '\n---\ntenants: [{tenant: shop}, {tenant: other}]\n'
                'queues: [{queue: other/large-orders, sqs: {}}]')
        definitions = json.loads(cli(old, 'export').stdout)
        del definitions['keys']
        applies(new, 'its export', json.dumps(definitions))
        permanent = as_operator(new, 'key', 'create', 'shop')['id']
        as_operator(new, 'key', 'rotate', permanent, '--overlap', '1h')
        new.kill()
        new.start()
        as_operator(new, 'key', 'rotate', permanent, '--overlap', '1h')
        expiring = [key['id'] for key in json.loads(cli(new, 'export').stdout)['keys'] if key['expires']]
        checks.equal('both replacements of a permanent key are permanent', expiring, [permanent])
        url = owner(old, 'shop', 'sqs').get_queue_url(QueueName='large-orders')['QueueUrl']
        topic = owner(old, 'shop', 'sns').create_topic(Name='events')['TopicArn']
        owner(new, 'shop', 'sns').publish(TopicArn=topic, Message='{"total": 101}')
        checks.check('stored ARNs and URLs work after a move',
                     owner(new, 'shop', 'sqs').receive_message(QueueUrl=url, WaitTimeSeconds=20).get('Messages'))
        try:
            outcome = str(attributes(owner(new, 'other', 'sqs'), url))
        except ClientError as error:
            outcome = error.response['Error']['Code']
        checks.check('but not for another tenant', 'NonExistentQueue' in outcome, outcome)
        as_operator(old, 'backup', 'create', old.scratch + '/copy')
        restore = ('restore', '--from', old.scratch + '/copy', '--tenant', 'shop', '--as', 'restored')
        fails(checks, 'a restore without a tenant names the old number', cli(new, *restore), 0, f'numbers: [{topic.split(":")[4]}]')
        as_operator(new, 'tenant', 'create', 'restored')
        checks.equal('with a tenant it does not warn', as_operator(new, *restore).get('warning'), None)
        checks.equal('and stored URLs work', attributes(owner(new, 'restored', 'sqs'), url)['MessageRetentionPeriod'], '1209600')
        origin = {'DeadLetterQueueSourceArn': {'DataType': 'String', 'StringValue': topic.replace(':sns:', ':sqs:')}}
        for role, wanted in ('producer', 'AccessDenied'), ('worker', 'sent'):
            key = as_operator(new, 'key', 'create', 'shop', '--role', role)
            try:
                aws(new, 'sqs', key['id'], key['secret']).send_message(QueueUrl=url, MessageBody='x', MessageSystemAttributes=origin)
                outcome = 'sent'
            except ClientError as error:
                outcome = error.response['Error']['Code']
            checks.equal(f'a dead letter that a {role} imports', outcome, wanted)


def build_tenant(node: Node, chance: random.Random) -> None:
    sqs, sns = aws(node, 'sqs'), aws(node, 'sns')
    applies(node, 'a tenant', EXAMPLE + """
---
queues:
  - {queue: shop/ranked, settings: {priorities: 4, rate: 1000, dead_letter: {queue: ranked-dead, max_claims: 1}}}
  - {queue: shop/ranked-dead, settings: {priorities: 4}}
  - {queue: shop/wide, settings: {partitions: 3, groups: fifo}}
""")
    for n in range(chance.randint(10, 20)):
        group, body = f'g{chance.randrange(4)}', chance.randbytes(chance.choice((8, 5000))).hex()
        entry = {'id': f'm{n}', 'body': body, 'meta': {'n': str(n)}, 'hide': chance.choice((0, 0, 3600))}
        call(node, 'POST', 'shop/ranked/~messages', {'messages': [{**entry, 'priority': chance.randrange(4)}]})
        call(node, 'POST', 'shop/wide/~messages', {'messages': [{**entry, 'group': group}]})
        sqs.send_message(QueueUrl='steps.fifo', MessageBody=body, MessageGroupId=group,
                         MessageAttributes={'raw': {'DataType': 'Binary', 'BinaryValue': chance.randbytes(5000)}})
    for _ in range(3):
        sns.publish(TopicArn=sns.create_topic(Name='events')['TopicArn'], Subject='s', Message=f'{{"total": {chance.randint(101, 999)}}}')
    node.client().call('PUT', '/v1.0/shop/ranked/keyed?ttl=86400', b'x', {'Idempotency-Key': 'keyed'})
    failed = [{'id': m['id'], 'receipt': m['receipt'], 'outcome': 'reject', 'error': 'no'}
              for m in call(node, 'POST', 'shop/ranked?limit=3&hide=60&detail=full').json()]
    call(node, 'POST', 'shop/ranked/~settle', {'messages': failed})
    wait(lambda: all(len(stored(node.http, 'shop', queue, 'id')) == 3 for queue in ('ranked-dead', 'large-orders')), 'the moves')


def add_deliveries(node: Node, zaqar: Client, receiver: str, chance: random.Random) -> None:
    """Adds a Zaqar queue, webhooks and schedules. One webhook is paused, and has a backlog."""
    zaqar.call('PUT', '/v2/queues/stack', {'_default_message_ttl': 7200, 'owner': {'n': chance.random()}}, ZAQAR)
    posted = [{'body': {'n': chance.random()}, 'ttl': chance.choice((3600, 86400))} for _ in range(5)]
    responses = [zaqar.call('POST', '/v2/queues/stack/messages', {'messages': posted}, ZAQAR),
                 zaqar.call('POST', '/v2/queues/stack/subscriptions', {'subscriber': receiver + '/zaqar', 'ttl': 86400}, ZAQAR)]
    checks.equal('Zaqar accepts its messages and its subscription', [response.status for response in responses], [201, 201])
    call(node, 'PUT', 'shop/hooks/~settings', {'max_body': 999})
    call(node, 'POST', 'shop/hooks/~subscriptions', {'url': receiver + '/native', 'max_attempts': 7, 'rate': 5, 'paused': True})
    fill(node, 'shop/hooks', 2)
    call(node, 'PUT', 'shop/timed/~settings', {'priorities': 3})
    call(node, 'PUT', 'shop/timed/~schedules/leap', {'cron': '0 0 29 2 * Asia/Tokyo', 'overlap': 'skip', 'message': {'body': {'n': 1}, 'priority': 2}})
    call(node, 'PUT', 'shop/timed/~schedules/daily', {'every': 86400, 'message': {'body_base64': '/wA=', 'meta': {'a': 'b'}}})


def delivery_view(node: Node, zaqar: Client) -> dict[str, Any]:
    def fields(items: list[Any], names: str) -> list[Any]:
        return [[item[name] for name in names.split()] for item in items]

    def from_zaqar(path: str) -> Any:
        return zaqar.call('GET', '/v2/queues/stack' + path, None, ZAQAR).json()
    webhooks, schedules = call(node, 'GET', 'shop/hooks/~subscriptions').json(), call(node, 'GET', 'shop/timed/~schedules').json()
    return {'Zaqar metadata': from_zaqar(''), 'Zaqar messages': fields(from_zaqar('/messages?echo=true')['messages'], 'id body'),
            'Zaqar senders': from_zaqar('/messages')['messages'],
            'Zaqar subscriptions': fields(from_zaqar('/subscriptions')['subscriptions'], 'subscriber options'),
            'webhooks': fields(webhooks, 'url max_attempts rate paused'),
            'backlogs': [stored(node.http, 'shop', 'hooks@' + one['id'], 'body') for one in webhooks],
            'schedules': fields(schedules, 'name cron every time_zone overlap message'), 'pauses': fields(schedules, 'paused')}


def client_view(node: Node) -> dict[str, Any]:
    """What the APIs show, without the ids, times and counts that the manual says are new. This claims the SQS messages."""
    sqs, sns = aws(node, 'sqs'), aws(node, 'sns')
    view = {}
    for queue in MOVED:
        messages = call(node, 'GET', f'shop/{queue}?match_hidden=true&detail=full&on_empty=200&limit=100').json() if queue != 'events:topic' else []
        fields = 'id body content_type meta priority group dialect_data dead_letter last_error'.split()
        view[queue] = [call(node, 'GET', f'shop/{queue}/~settings?detail=full').json(),
                       [[m['hide'] > 0, *map(m.get, fields)] for m in sorted(messages, key=lambda m: m.get('group') or '')]]
    for queue in 'steps.fifo', 'large-orders':
        view['attributes of ' + queue] = attributes(sqs, queue)
    view['received'] = [(m['Body'], m['MessageAttributes'], m['Attributes']['MessageDeduplicationId']) for m in
                        sqs.receive_message(QueueUrl='steps.fifo', MessageAttributeNames=['All'], AttributeNames=['All'])['Messages']]
    view['envelopes'] = [[json.loads(m['Body'])[name] for name in ('Message', 'Subject', 'TopicArn', 'MessageId')]
                         for m in sqs.receive_message(QueueUrl='large-orders', MaxNumberOfMessages=10)['Messages']]
    view['subscriptions'] = [{**sns.get_subscription_attributes(SubscriptionArn=one['SubscriptionArn'])['Attributes'],
                              'SubscriptionArn': ''} for one in sns.list_subscriptions()['Subscriptions']]
    return view


def next_operations(node: Node) -> dict[str, Any]:
    """Goes on working with the tenant, and returns the results."""
    def days_left(queue: str) -> list[tuple[str, int]]:
        return sorted((m['id'], round(m['ttl'] / 86400)) for m in stored(node.http, 'shop', queue, 'attributes'))

    def spread(queue: str) -> list[int]:
        call(node, 'POST', f'shop/{queue}/~messages', {'messages': [{'group': f'g{n}'} for n in range(20)]})
        return [part['visible'] for part in call(node, 'GET', f'shop/{queue}/~stats').json()['by_partition']]

    results: dict[str, Any] = {}
    for queue in 'ranked', 'wide', 'stack', 'steps.fifo':
        call(node, 'PATCH', f'shop/{queue}/~settings', {'default_ttl': 30 * 86400})
        results[f'the effect of a raised ttl on {queue}'] = days_left(queue)
    job, = call(node, 'POST', 'shop/ranked?limit=1&hide=60&detail=full').json()
    call(node, 'POST', 'shop/ranked/~settle', {'messages': [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'reject'}]})
    wait(lambda: len(days_left('ranked-dead')) == 4, 'another dead letter')
    results['the ttl of dead letters'] = days_left('ranked-dead')
    as_operator(node, 'queue', 'redrive', 'shop/ranked-dead', '--wait', '--yes')
    results['the effect of a redrive'] = days_left('ranked')
    results['the partitions of groups'] = spread('wide')
    for queue in 'ranked', 'wide':
        as_operator(node, 'queue', 'delete', f'shop/{queue}', '--yes')
        as_operator(node, 'queue', 'create', f'shop/{queue}', 'partitions=4')
        results[f'the partitions of a new {queue}'] = spread(queue)
    return results


def ways_to_move(old: Node) -> dict[str, tuple[list[list[str]], dict[str, str]]]:
    """For each way, its commands, and what they print about each part of the view that they do not keep."""
    backup, copy, file = (f'{old.scratch}/{name}' for name in ('backup', 'copy', 'definitions'))
    as_operator(old, 'backup', 'create', backup, '--incremental')
    as_operator(old, 'backup', 'create', copy)
    exported = {f'shop/{queue}': f'{old.scratch}/{queue}.jsonl' for queue in MOVED if queue != 'events:topic'}
    ways = {'an import': ([['export', '--out', file], *(['queue', 'export', queue, '--out', path] for queue, path in exported.items()),
                           ['apply', '-f', file, '--yes', '--keys-to', old.scratch],
                           *(['queue', 'import', *pair, '--skip-copies'] for pair in exported.items())],
                          {'Zaqar subscriptions': 'create it through the Zaqar API', 'backlogs': '2 undelivered messages',
                           'Zaqar senders': 'sender'})}
    for source in backup, copy:
        name = os.path.basename(source)
        ways[f'the tenant from a {name}'] = ([['restore', '--from', source, '--tenant', 'shop']], {'pauses': 'schedules are paused'})
        ways[f'each queue from a {name}'] = ([['restore', '--from', source, '--queue', f'shop/{queue}'] for queue in MOVED], {
            **dict.fromkeys(('Zaqar subscriptions', 'webhooks', 'backlogs'), 'lacks 1 subscription'),
            **dict.fromkeys(('schedules', 'pauses'), 'lacks 2 schedules')})
    return ways


def moves() -> None:
    old_port, new_port, receiver = free_ports(3)
    flags = [*AWS, '--webhooks-allow', '127.0.0.0/8', '--zaqar']
    with Node(arguments=[*flags, f'127.0.0.1:{old_port}']) as old:
        old.start()
        build_tenant(old, random.Random(1))
        add_deliveries(old, Client(old_port), f'http://127.0.0.1:{receiver}', random.Random(2))
        outcomes = []
        for way, (commands, explanations) in ways_to_move(old).items():
            with Node(arguments=[*flags, f'127.0.0.1:{new_port}']) as new:
                new.start()
                runs = [cli(old if 'export' in words else new, *words) for words in commands]
                checks.check(f'{way} succeeds', all(done.returncode in (0, 8) for done in runs), runs)
                printed = ''.join(done.stdout + done.stderr for done in runs)
                view = {**client_view(new), **delivery_view(new, Client(new_port)), **next_operations(new)}
                outcomes.append((way, view, explanations, printed))
        before = {**client_view(old), **delivery_view(old, Client(old_port)), **next_operations(old)}
        for way, view, explanations, printed in outcomes:
            for name, seen in view.items():
                if name in explanations:
                    checks.check(f'{way} says that it changes {name}', seen != before[name] and explanations[name] in printed, (seen, printed))
                else:
                    checks.equal(f'{way} keeps {name}', seen, before[name])


if __name__ == '__main__':
    sys.exit(run_drills(checks, [one_node, large_files, pauses, identities], [pauses_in_cluster, moves]))
