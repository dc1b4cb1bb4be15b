"""FIFO queues (proto/api/sqs.md section 5.5), over plain HTTP."""
import hashlib
import threading
import time

from support.assertions import eq, that
from conformance.sqs.sqs_client import Refused, Sqs, check

ON = {'FifoQueue': 'true'}


def fifo(sqs, **attributes):
    """Makes the queue of this check one that keeps messages in order."""
    sqs.name += '.fifo'
    sqs.url = sqs.json('CreateQueue', QueueName=sqs.name, Attributes={**ON, **attributes})['QueueUrl']


def send(sqs, body, group='g', **more):
    if 'MessageDeduplicationId' not in more:
        more['MessageDeduplicationId'] = f'{body}-{time.monotonic_ns()}'
    return sqs.json('SendMessage', QueueUrl=sqs.url, MessageBody=body, MessageGroupId=group,
                    **{k: v for k, v in more.items() if v is not None})


def get(sqs, most=10, **more):
    got = sqs.receive(MaxNumberOfMessages=most, **more)
    return [m['Body'] for m in got], [m['ReceiptHandle'] for m in got]


def delete(sqs, handle):
    sqs.json('DeleteMessage', QueueUrl=sqs.url, ReceiptHandle=handle)


@check
def fifo_names_and_attributes(sqs):
    for name, attributes in (('a.fifo', {}), ('a', ON), ('.fifo', ON), ('a.fifo.fifo', ON), ('x' * 76 + '.fifo', ON)):
        sqs.refused('CreateQueue', 400, 'InvalidParameterValue', QueueName=name, Attributes=attributes)
    sqs.json('CreateQueue', QueueName=sqs.name, Attributes={'FifoQueue': 'false'})
    sqs.refused('SetQueueAttributes', 400, 'InvalidAttributeName', QueueUrl=sqs.queue,
                Attributes={'ContentBasedDeduplication': 'true'})
    names = ['FifoQueue', 'ContentBasedDeduplication', 'DeduplicationScope', 'FifoThroughputLimit']
    eq(sqs.json('GetQueueAttributes', QueueUrl=sqs.queue, AttributeNames=names), {})
    standard = sqs.queue
    fifo(sqs)
    eq(sqs.json('GetQueueAttributes', QueueUrl=sqs.url, AttributeNames=names)['Attributes'],
       dict(zip(names, ('true', 'false', 'queue', 'perQueue'))))
    eq(sqs.json('CreateQueue', QueueName=sqs.name, Attributes=ON), {'QueueUrl': sqs.url})
    that(sqs.url in sqs.json('ListQueues', QueueNamePrefix=sqs.name)['QueueUrls'], 'not listed')
    change = {'QueueUrl': sqs.url}
    for bad in ({'FifoQueue': 'false'}, {'FifoThroughputLimit': 'perMessageGroupId'}, {'DeduplicationScope': 'x'}):
        sqs.refused('SetQueueAttributes', 400, 'InvalidAttributeValue', Attributes=bad, **change)
    more = {'DeduplicationScope': 'messageGroup', 'FifoThroughputLimit': 'perMessageGroupId'}
    sqs.json('SetQueueAttributes', Attributes=more, **change)
    eq(sqs.json('GetQueueAttributes', QueueUrl=sqs.url, AttributeNames=list(more))['Attributes'], more)
    policy = '{"deadLetterTargetArn":"%s","maxReceiveCount":1}' % sqs.arn(standard.rsplit('/', 1)[1])
    sqs.refused('SetQueueAttributes', 400, 'InvalidParameterValue', 'FIFO', Attributes={'RedrivePolicy': policy},
                **change)


@check
def fifo_sends_need_a_group_and_an_id(sqs):
    fifo(sqs)
    message = {'QueueUrl': sqs.url, 'MessageBody': 'x'}
    sqs.refused('SendMessage', 400, 'MissingParameter', 'MessageGroupId', **message)
    sqs.refused('SendMessage', 400, 'InvalidParameterValue', 'ContentBasedDeduplication', MessageGroupId='g', **message)
    for bad in ({'MessageGroupId': 'a b'}, {'MessageDeduplicationId': 'x' * 129}, {'DelaySeconds': 1}):
        sqs.refused('SendMessage', 400, 'InvalidParameterValue',
                    **{'MessageGroupId': 'g', 'MessageDeduplicationId': '1', **message, **bad})
    entries = [{'Id': 'a', 'MessageBody': 'a', 'MessageGroupId': 'g', 'MessageDeduplicationId': '1'},
               {'Id': 'b', 'MessageBody': 'b', 'MessageDeduplicationId': '2'}]
    sqs.refused('SendMessageBatch', 400, 'MissingParameter', QueueUrl=sqs.url, Entries=entries)
    eq(sqs.counts(), (0, 0, 0), 'nothing is stored')
    sent = send(sqs, 'x', MessageDeduplicationId='x' * 128, DelaySeconds=0)
    that(len(sent['SequenceNumber']) == 20 and sent['SequenceNumber'].isdigit(), sent)


@check
def fifo_groups_stay_in_order(sqs):
    fifo(sqs)
    numbers = [send(sqs, f'{g}{n}', g)['SequenceNumber'] for n in range(3) for g in 'ab']
    eq(sorted(numbers), numbers, 'sequence numbers rise')
    first, handles = get(sqs, 1)
    eq(first, ['a0'])
    others, theirs = get(sqs)
    eq(others, ['b0', 'b1', 'b2'], 'what follows in the group waits')
    delete(sqs, theirs[0])
    send(sqs, 'b3', 'b')
    eq(get(sqs)[0], [], 'two of the group are in flight')
    delete(sqs, handles[0])
    got, = sqs.receive(AttributeNames=['All'])
    eq((got['Body'], got['Attributes']['MessageGroupId'], got['Attributes']['SequenceNumber']), ('a1', 'a', numbers[2]))
    that(got['Attributes']['MessageDeduplicationId'].startswith('a1-'), got)


@check
def fifo_holds_back_only_what_follows(sqs):
    fifo(sqs)
    for n in range(3):
        send(sqs, str(n))
    for held, again in ((2, ['0', '1']), (1, ['0']), (0, [])):
        got, handles = get(sqs, VisibilityTimeout=60)
        eq(got, ['0', '1', '2'])
        for handle in handles[:held] + handles[held + 1:]:
            sqs.json('ChangeMessageVisibility', QueueUrl=sqs.url, ReceiptHandle=handle, VisibilityTimeout=1)
        time.sleep(1.2)
        eq(get(sqs, VisibilityTimeout=1)[0], again, f'{held} is held')
        sqs.json('ChangeMessageVisibility', QueueUrl=sqs.url, ReceiptHandle=handles[held], VisibilityTimeout=1)
        sqs.until(lambda: sqs.counts() == (3, 0, 0), 8, 'all are visible again')


@check
def fifo_ids_are_stored_once(sqs):
    fifo(sqs)
    first = send(sqs, 'a', MessageDeduplicationId='1')
    _, handles = get(sqs)
    delete(sqs, handles[0])
    again = send(sqs, 'other', 'other', MessageDeduplicationId='1')
    eq([again[k] for k in ('MessageId', 'SequenceNumber')], [first[k] for k in ('MessageId', 'SequenceNumber')])
    eq(sqs.counts(), (0, 0, 0), 'stored again')
    sqs.json('PurgeQueue', QueueUrl=sqs.url)
    that(send(sqs, 'a', MessageDeduplicationId='1')['MessageId'] != first['MessageId'], 'a purge forgets ids')
    sqs.json('SetQueueAttributes', QueueUrl=sqs.url,
             Attributes={'ContentBasedDeduplication': 'true', 'DeduplicationScope': 'messageGroup'})
    made = [send(sqs, 'same', g, MessageDeduplicationId=None)['MessageId'] for g in 'aabb']
    that(made[0] == made[1] != made[2] == made[3], made)
    got = sqs.receive(AttributeNames=['MessageDeduplicationId'], MaxNumberOfMessages=10)
    eq({m['Attributes']['MessageDeduplicationId'] for m in got}, {'1', hashlib.sha256(b'same').hexdigest()})
    batch = sqs.json('SendMessageBatch', QueueUrl=sqs.url, Entries=[
        {'Id': i, 'MessageBody': 'twice', 'MessageGroupId': 'z'} for i in 'xy'])['Successful']
    eq(batch[0]['MessageId'], batch[1]['MessageId'])


@check
def fifo_handles_expire(sqs):
    fifo(sqs)
    send(sqs, 'a')
    _, handles = get(sqs, VisibilityTimeout=1)
    time.sleep(1.3)
    sqs.refused('DeleteMessage', 400, 'InvalidParameterValue', 'The receipt handle has expired.', QueueUrl=sqs.url,
                ReceiptHandle=handles[0])
    sqs.refused('ChangeMessageVisibility', 400, 'InvalidParameterValue', QueueUrl=sqs.url, ReceiptHandle=handles[0],
                VisibilityTimeout=9)
    body, handles = get(sqs)
    eq(body, ['a'])
    for _ in range(2):
        delete(sqs, handles[0])


@check
def fifo_attempts_come_again(sqs):
    fifo(sqs)
    for n in range(3):
        send(sqs, str(n))
    attempt = {'ReceiveRequestAttemptId': 'try-1', 'VisibilityTimeout': 30}
    first = sqs.receive(MaxNumberOfMessages=2, AttributeNames=['ApproximateReceiveCount'], **attempt)
    again = sqs.receive(MaxNumberOfMessages=2, AttributeNames=['ApproximateReceiveCount'], **attempt)
    eq([m['Body'] for m in first], ['0', '1'])
    eq(again, first, 'the same messages, handles and counts')
    delete(sqs, first[0]['ReceiptHandle'])
    eq(sqs.receive(MaxNumberOfMessages=2, **attempt), [], 'one was deleted: a new attempt finds the group in flight')
    sqs.refused('ReceiveMessage', 400, 'InvalidParameterValue', QueueUrl=sqs.url, ReceiveRequestAttemptId='a b')


@check
def fifo_dead_letters_free_their_group(sqs):
    fifo(sqs)
    dead = sqs.name.replace('.fifo', '-dead.fifo')
    target = sqs.json('CreateQueue', QueueName=dead, Attributes=ON)['QueueUrl']
    sqs.json('SetQueueAttributes', QueueUrl=sqs.url, Attributes={
        'RedrivePolicy': '{"deadLetterTargetArn":"%s","maxReceiveCount":1}' % sqs.arn(dead)})
    for n in range(3):
        send(sqs, str(n))
    eq(get(sqs, 2, VisibilityTimeout=1)[0], ['0', '1'])
    eq(get(sqs, WaitTimeSeconds=5)[0], ['2'])
    got = sqs.receive(target, MaxNumberOfMessages=10, WaitTimeSeconds=5, AttributeNames=['All'])
    eq([(m['Body'], m['Attributes']['MessageGroupId']) for m in got], [('0', 'g'), ('1', 'g')])


@check
def fifo_long_polls_are_woken_by_a_delete(sqs):
    fifo(sqs)
    send(sqs, '0')
    send(sqs, '1')
    _, handles = get(sqs, 1)
    other, got = Sqs(sqs.port), []
    thread = threading.Thread(target=lambda: got.extend(other.receive(sqs.url, WaitTimeSeconds=10)))
    begin = time.monotonic()
    thread.start()
    time.sleep(0.5)
    that(not got, 'the group is in flight')
    delete(sqs, handles[0])
    thread.join(8)
    eq([m['Body'] for m in got], ['1'])
    that(time.monotonic() - begin < 3, 'at once')


@check
def fifo_many_workers_keep_the_order(sqs):
    """Six workers, twelve groups: each group comes out in order, and no two hold it at one time."""
    fifo(sqs)
    groups, per_group, lock, out, held = 12, 15, threading.Lock(), {}, set()
    for n in range(per_group):
        for at in range(0, groups, 6):
            sqs.json('SendMessageBatch', QueueUrl=sqs.url, Entries=[
                {'Id': f'e{g}', 'MessageBody': str(n), 'MessageGroupId': str(g), 'MessageDeduplicationId': f'{g}-{n}'}
                for g in range(at, at + 6)])
    wrong = []

    def work():
        mine = Sqs(sqs.port)
        while True:
            got = mine.receive(sqs.url, MaxNumberOfMessages=4, WaitTimeSeconds=1, AttributeNames=['All'])
            if not got:
                return
            names = {m['Attributes']['MessageGroupId'] for m in got}
            with lock:
                wrong.extend(names & held)
                held.update(names)
                for m in got:
                    out.setdefault(m['Attributes']['MessageGroupId'], []).append(int(m['Body']))
            with lock:
                held.difference_update(names)
            mine.json('DeleteMessageBatch', QueueUrl=sqs.url, Entries=[
                {'Id': str(i), 'ReceiptHandle': m['ReceiptHandle']} for i, m in enumerate(got)])
    threads = [threading.Thread(target=work) for _ in range(6)]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    eq(wrong, [], 'groups in two hands')
    eq(out, {str(g): list(range(per_group)) for g in range(groups)})


@check
def fifo_unknown_queue(sqs):
    try:
        sqs.json('SendMessage', QueueUrl='none.fifo', MessageBody='x', MessageGroupId='g', MessageDeduplicationId='1')
    except Refused as why:
        eq(why.text, 'The specified queue does not exist.')


@check
def groups_of_a_standard_queue_take_turns(sqs):
    for n in range(10):
        sqs.json('SendMessage', QueueUrl=sqs.queue, MessageBody=f'busy{n}', MessageGroupId='busy')
    sqs.json('SendMessage', QueueUrl=sqs.queue, MessageBody='quiet', MessageGroupId='quiet')
    sqs.json('SendMessage', QueueUrl=sqs.queue, MessageBody='alone')
    first = [m['Body'] for m in sqs.receive(MaxNumberOfMessages=3)]
    that('quiet' in first, f'{first}: waits behind the ten of another group')
    rest = [m['Body'] for m in sqs.receive(MaxNumberOfMessages=10)]
    eq(sorted(first + rest), sorted([*(f'busy{n}' for n in range(10)), 'quiet', 'alone']), 'each once, none is held back')
