"""Retention, dead letters and deleted queues (proto/api/sqs.md sections 4.1, 4.5 and 6).

Each case runs on a node with one shard, and on a node with many, where most moves cross shards."""
import concurrent.futures
import json
import os

from support.assertions import Failed, eq
from support.burrow_node import SHIM
from support.matrix import Node
from conformance.sqs.sqs_client import Refused, Sqs

CLOCK_SHIM = os.path.join(os.path.dirname(SHIM), 'clock_offset.so')
DAYS_14 = '1209600'


def create(sqs, name, dead=None, **attributes):
    if name.endswith('.fifo'):
        attributes.update(FifoQueue='true', ContentBasedDeduplication='true')
    if dead:
        attributes['RedrivePolicy'] = json.dumps({'deadLetterTargetArn': sqs.arn(dead), 'maxReceiveCount': 1})
    sqs.json('CreateQueue', QueueName=name, Attributes=attributes)


def send(sqs, name, body='x'):
    group = {'MessageGroupId': 'g'} if name.endswith('.fifo') else {}
    sqs.json('SendMessage', QueueUrl=name, MessageBody=body, **group)


def fail_one(sqs, name):
    """Receives a message, and waits until its visibility timeout has passed."""
    got = sqs.receive(name, VisibilityTimeout=0, AttributeNames=['All'])
    eq(len(got), 1, f'received from {name}')
    sqs.until(lambda: sqs.counts(name)[1] == 0, 30, 'the visibility timeout')
    return got[0]


def set_retention(sqs, name, seconds):
    sqs.json('SetQueueAttributes', QueueUrl=name, Attributes={'MessageRetentionPeriod': seconds})


def native(sqs, method, path, body=None):
    answer = sqs.client.call(method, '/v1.0/default/' + path, body)
    eq(answer.status < 300, True, f'{method} {path}: {answer.body!r}')
    return answer


def first_receive_timestamp_stays(sqs):
    send(sqs, sqs.queue)
    first, second = (fail_one(sqs, sqs.queue)['Attributes']['ApproximateFirstReceiveTimestamp'] for _ in range(2))
    eq(second, first)


def a_late_delete_prevents_the_dead_letter(sqs):
    create(sqs, 'late-dead')
    create(sqs, 'late', 'late-dead')
    send(sqs, 'late')
    handle = fail_one(sqs, 'late')['ReceiptHandle']
    eq(sqs.counts('late'), (1, 0, 0), 'after the timeout')
    sqs.json('DeleteMessage', QueueUrl='late', ReceiptHandle=handle)
    eq((sqs.receive('late'), sqs.counts('late'), sqs.counts('late-dead')), ([], (0, 0, 0), (0, 0, 0)))


def messages_stay_without_their_dead_letter_queue(sqs):
    for name in 'kept', 'kept2', 'kept.fifo', 'kept2.fifo':
        dead = 'dead-' + name
        create(sqs, dead)
        create(sqs, name, dead)
        sqs.json('DeleteQueue', QueueUrl=dead)
        send(sqs, name, 'first')
        if name.endswith('.fifo'):
            send(sqs, name, 'second')
        got = [fail_one(sqs, name) for _ in range(3)]
        eq([(m['Body'], m['Attributes']['ApproximateReceiveCount']) for m in got], [('first', n) for n in '123'], name)
        create(sqs, dead)
        eq(sqs.counts(dead), (0, 0, 0), 'the new queue')
        sqs.receive(name)
        eq([m['Body'] for m in sqs.receive(dead, WaitTimeSeconds=20)], ['first'])


def a_redrive_to_a_deleted_source_fails(sqs):
    for name in 'gone', 'gone2':
        dead, source = 'dead-' + name, {'SourceArn': sqs.arn('dead-' + name)}
        create(sqs, dead)
        create(sqs, name, dead)
        create(sqs, 'other-' + name, dead)
        send(sqs, name)
        fail_one(sqs, name)
        sqs.receive(name)
        sqs.until(lambda: sqs.counts(dead) == (1, 0, 0), 30, 'the dead letter')
        sqs.json('DeleteQueue', QueueUrl=name)
        sqs.json('StartMessageMoveTask', **source)
        sqs.until(lambda: sqs.json('ListMessageMoveTasks', **source)['Results'][0]['Status'] != 'RUNNING', 30, 'the task')
        task, = sqs.json('ListMessageMoveTasks', **source)['Results']
        eq((task['Status'], task['ApproximateNumberOfMessagesMoved'], task['FailureReason']),
           ('FAILED', 0, 'AWS.SimpleQueueService.NonExistentQueue'))
        create(sqs, name)
        eq((sqs.counts(name), sqs.counts(dead)), ((0, 0, 0), (1, 0, 0)))
        sqs.json('DeleteQueue', QueueUrl=dead)
        create(sqs, dead)
        eq(sqs.json('ListMessageMoveTasks', **source).get('Results', []), [], 'tasks of the new queue')


def a_native_rule_needs_no_created_queue(sqs):
    native(sqs, 'PUT', 'plain/~settings', '{"dead_letter": {"queue": "never-configured", "max_claims": 1}}')
    send(sqs, 'plain')
    sqs.receive('plain', VisibilityTimeout=0)
    eq(len(native(sqs, 'GET', 'never-configured?wait=20').json()), 1)


def a_long_poll_does_not_receive_from_a_new_queue(sqs):
    def poll(pool, count):
        waiting = pool.submit(Sqs(sqs.port).receive, 'polled', WaitTimeSeconds=20)
        sqs.until(lambda: native(sqs, 'GET', 'polled/~stats').json()['waiters'] == count, 15, 'the poll')
        return waiting
    create(sqs, 'polled')
    with concurrent.futures.ThreadPoolExecutor() as pool:
        old = poll(pool, 1)
        sqs.json('DeleteQueue', QueueUrl='polled')
        create(sqs, 'polled')
        new = poll(pool, 2)
        send(sqs, 'polled')
        eq((len(old.result()), len(new.result())), (0, 1))


def many_clients_list_move_tasks_at_once(sqs):
    source = sqs.arn(sqs.queue.rpartition('/')[2])

    def keep_listing(client):
        return [client.json('ListMessageMoveTasks', SourceArn=source) for _ in range(5)]
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        eq(len(list(pool.map(keep_listing, [Sqs(sqs.port) for _ in range(32)]))), 32)


def restart(node, seconds_ahead):
    node.kill()
    node.environment = {'LD_PRELOAD': CLOCK_SHIM, 'BURROW_CLOCK_OFFSET_MS': str(seconds_ahead * 1000),
                        'ASAN_OPTIONS': os.environ.get('ASAN_OPTIONS', '') + ':verify_asan_link_order=0'}
    node.start()
    return Sqs(node.sqs)


def expiry_follows_the_queue(node):
    """The node is killed twice, and its clock moves on by 70 and 70 seconds."""
    sqs = Sqs(node.sqs)
    for name in 'unpolled', 'standard', 'ordered.fifo':
        create(sqs, 'dead-' + name, MessageRetentionPeriod=DAYS_14 if name == 'unpolled' else '120')
        create(sqs, name, 'dead-' + name, MessageRetentionPeriod='60' if name == 'unpolled' else DAYS_14)
        send(sqs, name)
        fail_one(sqs, name)
    for name, before, after in ('raised', '60', DAYS_14), ('lowered', DAYS_14, '60'):
        create(sqs, name, MessageRetentionPeriod=before)
        send(sqs, name)
        native(sqs, 'PUT', f'{name}/own?ttl={before}', 'x')
        set_retention(sqs, name, after)
    create(sqs, 'patched', MessageRetentionPeriod='60')
    send(sqs, 'patched')
    native(sqs, 'PATCH', 'patched/~settings', '{"default_ttl": 1000}')
    sqs = restart(node, 70)
    eq([sqs.counts(name)[0] for name in ('raised', 'lowered', 'patched')], [1, 1, 1], 'after 70 s')
    eq([m['id'] for m in native(sqs, 'GET', 'lowered').json()], ['own'])
    for name in 'unpolled', 'standard', 'ordered.fifo':
        sqs.receive(name)
        sqs.until(lambda: sqs.counts('dead-' + name)[0] == 1, 30, f'the dead letter of {name}')
    sqs = restart(node, 140)
    eq([sqs.counts('dead-' + name)[0] for name in ('unpolled', 'standard', 'ordered.fifo')], [1, 0, 1], 'after 140 s')


CASES = (first_receive_timestamp_stays, a_late_delete_prevents_the_dead_letter,
         messages_stay_without_their_dead_letter_queue, a_redrive_to_a_deleted_source_fails,
         a_native_rule_needs_no_created_queue, a_long_poll_does_not_receive_from_a_new_queue,
         many_clients_list_move_tasks_at_once)


def attempt(checks, case, subject, shards):
    why = None
    try:
        case(subject)
    except (Failed, Refused, KeyError) as failure:
        why = repr(failure)
    checks.check(f'{case.__name__.replace("_", " ")} (shards: {shards})', why is None, why)


def run(checks):
    for shards in '1', '16':
        with Node(['--shards', shards], sqs=True) as node:
            node.start()
            for case in CASES:
                attempt(checks, case, Sqs(node.sqs), shards)
            attempt(checks, expiry_follows_the_queue, node, shards)
