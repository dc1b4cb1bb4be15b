#!/usr/bin/env test/python
"""Dead letters are kept long enough, and an imported or re-created queue behaves like its original.

usage: copies_test.py [--full] [DRILL...]     --full also runs on three nodes"""
import json
import re
import sys
from typing import Any

from conformance.sqs.sqs_client import Sqs
from support.backup_drills import as_operator, call, run_drills
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.cluster_load import stored
from support.ports import free_ports
from support.waiting import eventually, wait

DAY = 86400
FLAGS = ['--shards', '4', '--sqs', '127.0.0.1:0', '--sqs-account', 'shop', '--limits-default-ttl', '4d']
checks = Checks()


def configure(node: Any, queue: str, **settings: Any) -> None:
    call(node, 'PATCH', f'shop/{queue}/~settings', settings)


def days_left(node: Any, queue: str) -> dict[str, int]:
    return {message['id']: round(message['ttl'] / DAY) for message in stored(node.http, 'shop', queue, 'attributes')}


def import_lines(node: Any, queue: str, lines: str) -> Any:
    return cli(node, 'queue', 'import', f'shop/{queue}', '-', '--quiet', stdin=lines)


def copy(node: Any, source: str, target: str) -> None:
    done = import_lines(node, target, cli(node, 'queue', 'export', f'shop/{source}').stdout)
    checks.equal(f'{source} is copied without a warning', (done.returncode, done.stderr), (0, ''))


def dead_letter_days(node: Any, queue: str, query: str = '') -> int:
    call(node, 'PUT', f'shop/{queue}/job{query}', 'x')
    job, = call(node, 'POST', f'shop/{queue}?hide=60&detail=full').json()
    call(node, 'POST', f'shop/{queue}/~settle', {'messages': [{'id': 'job', 'receipt': job['receipt'], 'outcome': 'reject'}]})
    return int(wait(lambda: days_left(node, f'{queue}-dead'), 'the dead letter')['job'])


def dead_letters(node: Any) -> None:
    configure(node, 'chosen-dead', default_ttl=2 * DAY)
    for queue, default_ttl, query, days in (('long', '30d', '', 30), ('short', '1d', '', 4), ('endless', '0', '', 0),
                                            ('own', '1d', f'?ttl={9 * DAY}', 9), ('chosen', '30d', '', 2)):
        as_operator(node, 'queue', 'create', f'shop/{queue}', f'default_ttl={default_ttl}', '--dead-letter', f'{queue}-dead')
        checks.equal(f'the ttl of a dead letter of {queue}', dead_letter_days(node, queue, query), days)
        oldest = call(node, 'GET', f'shop/{queue}-dead/~stats').json().get('oldest_ttl')
        checks.equal('~stats says when it expires', oldest and round(oldest / DAY), days or None)
    shown = cli(node, 'queue', 'show', 'shop/long-dead').stdout
    checks.check('queue show says when it expires', re.search('the oldest message expires in (29d|30 days)', shown), shown)


def other_apis(node: Node, zaqar: Client) -> None:
    sqs = Sqs(node.http)
    sqs.json('CreateQueue', QueueName='amazon-dead')
    arn = sqs.json('GetQueueAttributes', QueueUrl='amazon-dead', AttributeNames=['QueueArn'])['Attributes']['QueueArn']
    sqs.json('CreateQueue', QueueName='amazon', Attributes={
        'MessageRetentionPeriod': str(14 * DAY), 'RedrivePolicy': json.dumps({'deadLetterTargetArn': arn, 'maxReceiveCount': 1})})
    checks.equal('a redrive policy uses the retention of its target', dead_letter_days(node, 'amazon'), 4)
    metadata = {'_dead_letter_queue': 'stack-dead', '_max_claim_count': 1, '_dead_letter_queue_messages_ttl': DAY}
    zaqar.call('PUT', '/v2/queues/stack', metadata, {'Client-ID': '00000000-0000-4000-8000-000000000001', 'X-Project-Id': 'shop'})
    checks.equal("Zaqar's ttl for dead letters holds", dead_letter_days(node, 'stack'), 1)


def raised_ttl(node: Any) -> None:
    configure(node, 'backlog', default_ttl=DAY)
    entries = [{'id': 'plain'}, {'id': 'own', 'ttl': DAY}, {'id': 'late', 'hide': 5 * DAY}]
    call(node, 'POST', 'shop/backlog/~messages', {'messages': entries})
    copy(node, 'backlog', 'backlog-copy')
    configure(node, 'backlog', default_ttl=None)
    for days in 2, 14:
        for queue in 'backlog', 'backlog-copy':
            configure(node, queue, default_ttl=days * DAY)
            checks.equal(f'{days} days extend {queue}', days_left(node, queue), {'plain': days, 'own': 1, 'late': 5 + days})


def shorter_retention(node: Any) -> None:
    """The message is five days old, and comes from a queue that keeps 14."""
    def keep(queue: str, days: int) -> None:
        sqs.json('SetQueueAttributes', QueueUrl=queue, Attributes={'MessageRetentionPeriod': str(days * DAY)})

    sqs = Sqs(node.http)
    sqs.json('CreateQueue', QueueName='brief-dead')
    arn = sqs.json('GetQueueAttributes', QueueUrl='brief-dead', AttributeNames=['QueueArn'])['Attributes']['QueueArn']
    sqs.json('CreateQueue', QueueName='brief', Attributes={'RedrivePolicy': json.dumps({'deadLetterTargetArn': arn, 'maxReceiveCount': 1})})
    import_lines(node, 'brief', json.dumps({'id': 'job', 'body': 'x', 'ttl': 9 * DAY, 'default_ttl': 14 * DAY}))
    keep('brief', 4)
    checks.equal('an imported message outlasts the same retention', days_left(node, 'brief'), {'job': 9})
    for _ in range(2):
        sqs.receive('brief', VisibilityTimeout=0)
    checks.equal('and that of its dead-letter queue', eventually(lambda: days_left(node, 'brief-dead'), 20), {'job': 9})
    configure(node, 'brief-dead', default_ttl=30 * DAY)
    checks.equal('a longer one still extends it', days_left(node, 'brief-dead'), {'job': 25})


def exported_fields(node: Any, size: int = 1) -> None:
    configure(node, 'aged', max_body=16 << 20)
    line = {'id': 'job', 'body': 'x' * size, 'ttl': DAY, 'default_ttl': 4 * DAY, 'original_deduplication_id': 'first'}
    done = import_lines(node, 'aged', json.dumps(line))
    checks.equal('the message is imported', (done.returncode, done.stderr), (0, ''))
    checks.equal('it keeps its deduplication id', [m['producer'] for m in stored(node.http, 'shop', 'aged', 'full')], ['first'])
    configure(node, 'aged', default_ttl=14 * DAY)
    checks.equal('the time before the export counts', days_left(node, 'aged'), {'job': 11})
    invalid = [{'default_ttl': -1}, {'original_deduplication_id': 'a b'}]
    results = call(node, 'POST', 'shop/aged/~messages?from_export=true', {'messages': invalid}).json()['results']
    checks.equal('invalid fields are refused', [result['status'] for result in results], [400, 400])


def deduplication_ids(node: Any) -> None:
    def received_ids(queue: str) -> list[str]:
        return [m['Attributes']['MessageDeduplicationId'] for m in sqs.receive(queue, AttributeNames=['All'], MaxNumberOfMessages=10)]

    sqs, ids = Sqs(node.http), [f'order/"{n}"' for n in range(5)]
    for queue in 'steps.fifo', 'copy.fifo', 'table.fifo':
        sqs.json('CreateQueue', QueueName=queue, Attributes={'FifoQueue': 'true'})
    for one in ids:
        sqs.json('SendMessage', QueueUrl='steps.fifo', MessageBody='x', MessageGroupId='g', MessageDeduplicationId=one)
    copy(node, 'steps.fifo', 'copy.fifo')
    checks.equal('each message keeps its deduplication id', received_ids('copy.fifo'), ids)
    import_lines(node, 'table.fifo', json.dumps([{'id': n, 'body': 'x', 'group': 7, 'at': '2020-01-02T03:04:05+0000'} for n in range(5)]))
    checks.equal('lines without one get different ones', len(set(received_ids('table.fifo'))), 5)


def recreation(node: Any) -> None:
    def send_with_key(queue: str) -> None:
        response = node.client().call('POST', f'/v1.0/shop/{queue}/~raw', b'x', {'Idempotency-Key': 'first'})
        checks.equal('a send with a key is confirmed', response.status, 201)

    def spread(queue: str) -> list[int]:
        call(node, 'POST', f'shop/{queue}/~messages', {'messages': [{'group': f'g{n}'} for n in range(40)]})
        return [part['visible'] for part in call(node, 'GET', f'shop/{queue}/~stats').json()['by_partition']]

    configure(node, 'fresh', partitions=4)
    expected = spread('fresh')
    for queue, settings in ('implicit', {}), ('grouped', {'groups': 'fifo'}), ('halved', {'partitions': 2}):
        if settings:
            configure(node, queue, **settings)
        send_with_key(queue)
        as_operator(node, 'queue', 'delete', f'shop/{queue}', '--yes')
        as_operator(node, 'queue', 'create', f'shop/{queue}', 'partitions=4')
        if 'partitions' not in settings:
            send_with_key(queue)  # a late retry, which stores nothing
        checks.equal(f'{queue} spreads its groups like a new queue', spread(queue), expected)
    call(node, 'POST', 'shop/used/~messages', {'messages': [{'group': 'g0'}]})
    configure(node, 'used', partitions=4)
    checks.equal('a group that holds messages does not move', spread('used'), [41, 0, 0, 0])


CASES = dead_letters, raised_ttl, shorter_retention, exported_fields, deduplication_ids, recreation


def one_node() -> None:
    zaqar, = free_ports(1)
    with Node(arguments=[*FLAGS, '--zaqar', f'127.0.0.1:{zaqar}']) as node:
        node.start()
        other_apis(node, Client(zaqar))
        for case in CASES:
            case(node)


def three_nodes() -> None:
    with Cluster(3, arguments=FLAGS) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        for case in CASES:
            case(cluster[1])


def large_message() -> None:
    """It does not fit in a batch, so its fields travel as headers."""
    with Cluster(3, arguments=FLAGS) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        exported_fields(cluster[1], 9 << 20)


if __name__ == '__main__':
    sys.exit(run_drills(checks, [one_node], [three_nodes, large_message]))
