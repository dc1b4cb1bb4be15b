"""Partitioned queues (proto/api/sqs.md section 5.6)."""
import concurrent.futures
import json

from support.assertions import eq, that
from conformance.sqs.dialects import native
from conformance.sqs.fifo import fifo
from conformance.sqs.sqs_client import Sqs, check

COUNT = 4


def partition(sqs, status=200):
    that(sqs.queue, 'the queue is created first')
    return native(sqs, 'PATCH', f'{sqs.name}/~settings', {'partitions': COUNT}, status)


def spread(sqs):
    return [one['visible'] for one in native(sqs, 'GET', f'{sqs.name}/~stats')['by_partition']]


def batch(sqs, action, entries):
    """The successful entries; none may fail."""
    out = []
    for at in range(0, len(entries), 10):
        numbered = [{'Id': str(n), **entry} for n, entry in enumerate(entries[at:at + 10])]
        got = sqs.json(action, QueueUrl=sqs.queue, Entries=numbered)
        eq((got.get('Failed', []), [one['Id'] for one in got['Successful']]), ([], [one['Id'] for one in numbered]), action)
        out += got['Successful']
    return out


def fill(sqs):
    """Twenty groups of one message, some in every partition."""
    bodies = [f'm{n:02d}' for n in range(20)]
    batch(sqs, 'SendMessageBatch', [{'MessageBody': body, 'MessageGroupId': body} for body in bodies])
    that(all(spread(sqs)), f'a partition is empty: {spread(sqs)}')
    return bodies


def receive_all(sqs, most=10, url=None):
    out = []
    while len(out) < 200 and (got := sqs.receive(url, MaxNumberOfMessages=most, AttributeNames=['All'])):
        out += got
    return out


def handles(messages, **more):
    return [{'ReceiptHandle': m['ReceiptHandle'], **more} for m in messages]


def bodies_of(messages):
    return sorted(m['Body'] for m in messages)


@check
def partitions_send_receive_and_delete(sqs):
    partition(sqs)
    bodies = fill(sqs)
    sqs.send('late', DelaySeconds=600)
    eq(sqs.counts(), (20, 0, 1))
    got = sorted(receive_all(sqs), key=lambda m: m['Body'])
    eq((bodies_of(got), sqs.counts()), (bodies, (0, 20, 1)))
    batch(sqs, 'ChangeMessageVisibilityBatch', handles(got[:10], VisibilityTimeout=0))
    batch(sqs, 'DeleteMessageBatch', handles(got[10:]))
    again = receive_all(sqs)
    eq((bodies_of(again), {m['Attributes']['ApproximateReceiveCount'] for m in again}), (bodies[:10], {'2'}))
    for one in handles(again):
        sqs.json('DeleteMessage', QueueUrl=sqs.queue, **one)
    eq(sqs.counts(), (0, 0, 1))
    eq(sqs.json('ListQueues', QueueNamePrefix=sqs.name)['QueueUrls'], [sqs.queue])


@check
def partitions_wake_a_long_poll(sqs):
    partition(sqs)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        for n in range(COUNT):
            poll = pool.submit(Sqs(sqs.port).receive, sqs.queue, WaitTimeSeconds=20)
            sqs.until(lambda: native(sqs, 'GET', f'{sqs.name}/~stats')['waiters'] == 1, 20, 'a waiter')
            sqs.send(str(n))
            eq(bodies_of(poll.result()), [str(n)])


@check
def partitions_follow_changed_attributes(sqs):
    partition(sqs)
    fill(sqs)
    sqs.json('SetQueueAttributes', QueueUrl=sqs.queue, Attributes={'DelaySeconds': '600'})
    batch(sqs, 'SendMessageBatch', [{'MessageBody': 'x', 'MessageGroupId': str(n)} for n in range(20)])
    eq((sqs.counts(), len(spread(sqs))), ((20, 0, 20), COUNT))


@check
def partitions_of_a_fifo_queue_need_deduplication_by_group(sqs):
    fifo(sqs)
    that('DeduplicationScope' in json.dumps(partition(sqs, 400)), 'the error names the attribute')
    sqs.json('SetQueueAttributes', QueueUrl=sqs.queue, Attributes={'DeduplicationScope': 'messageGroup'})
    partition(sqs)
    sqs.refused('SetQueueAttributes', 400, 'InvalidAttributeValue', 'partitions', QueueUrl=sqs.queue,
                Attributes={'DeduplicationScope': 'queue'})
    refusal = native(sqs, 'PATCH', f'{sqs.name}/~settings', {'labels': None}, 400)
    that('DeduplicationScope' in json.dumps(refusal), refusal)


@check
def partitions_keep_fifo_order_and_deduplication(sqs):
    fifo(sqs, DeduplicationScope='messageGroup')
    partition(sqs)
    entries = [{'MessageBody': f'{n}-{g:02d}', 'MessageGroupId': f'g{g}', 'MessageDeduplicationId': str(n)}
               for n in range(2) for g in range(16)]
    sent = batch(sqs, 'SendMessageBatch', entries)
    eq((batch(sqs, 'SendMessageBatch', entries), sqs.counts()), (sent, (32, 0, 0)))
    that(all(spread(sqs)), f'a partition is empty: {spread(sqs)}')
    numbers = {entry['MessageBody']: one['SequenceNumber'] for entry, one in zip(entries, sent)}
    that(all(numbers[f'0-{g:02d}'] < numbers[f'1-{g:02d}'] for g in range(16)), numbers)
    for n in range(2):
        first, again = (sqs.receive(ReceiveRequestAttemptId=f'a{n}', AttributeNames=['All']) for _ in range(2))
        eq(bodies_of(again), bodies_of(first), 'the same attempt')
        got = again + receive_all(sqs, 1)
        eq(bodies_of(got), [f'{n}-{g:02d}' for g in range(16)])
        that(all(m['Attributes']['SequenceNumber'] == numbers[m['Body']] for m in got), got)
        batch(sqs, 'DeleteMessageBatch', handles(got))


@check
def partitions_are_purged_and_deleted_with_their_queue(sqs):
    partition(sqs)
    fill(sqs)
    sqs.json('PurgeQueue', QueueUrl=sqs.queue)
    eq(spread(sqs), [0] * COUNT)
    fill(sqs)
    sqs.json('DeleteQueue', QueueUrl=sqs.queue)
    for action, more in (('SendMessage', {'MessageBody': 'x'}), ('ReceiveMessage', {})):
        sqs.refused(action, 400, 'AWS.SimpleQueueService.NonExistentQueue', QueueUrl=sqs.queue, **more)
    sqs.json('CreateQueue', QueueName=sqs.name)
    eq((sqs.counts(), native(sqs, 'GET', f'{sqs.name}/~stats')['partitions']), ((0, 0, 0), 1))
    partition(sqs)
    eq(fill(sqs), bodies_of(receive_all(sqs)))


@check
def partitions_send_dead_letters_and_move_them_back(sqs):
    dead = Sqs(sqs.port)
    partition(dead)
    partition(sqs)
    policy = {'deadLetterTargetArn': sqs.arn(dead.name), 'maxReceiveCount': 1}
    sqs.json('SetQueueAttributes', QueueUrl=sqs.queue, Attributes={'RedrivePolicy': json.dumps(policy)})
    bodies, before = fill(sqs), spread(sqs)
    batch(sqs, 'ChangeMessageVisibilityBatch', handles(receive_all(sqs), VisibilityTimeout=0))
    sqs.until(lambda: not sqs.receive() and dead.counts() == (20, 0, 0), 30, 'all dead letters')
    sqs.json('StartMessageMoveTask', SourceArn=sqs.arn(dead.name))

    def task():
        return sqs.json('ListMessageMoveTasks', SourceArn=sqs.arn(dead.name))['Results'][0]
    sqs.until(lambda: task()['Status'] != 'RUNNING', 30, 'the task')
    eq((task()['Status'], task()['ApproximateNumberOfMessagesMoved']), ('COMPLETED', 20))
    eq((spread(sqs), bodies_of(receive_all(sqs))), (before, bodies))
