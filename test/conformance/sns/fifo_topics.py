"""FIFO topics (proto/api/sns.md section 6)."""
import hashlib
import json

from support.assertions import eq, that
from conformance.sns.publishing import entries
from conformance.sns.sns_client import rule
from conformance.sns.subscriptions import redrive_policy


def ids(group, deduplication):
    return {'MessageGroupId': group, 'MessageDeduplicationId': deduplication}


@rule
def a_fifo_topic_keeps_the_order_of_each_group(sns):
    topic = sns.topic('.fifo')
    queue = sns.raw_subscriber(topic, '.fifo')
    bodies = [f'{group}{n:02}' for n in range(7) for group in 'ab']
    batch = entries(*({'Message': body, **ids(body[0], body)} for body in bodies[:10]))
    published = sns.call('PublishBatch', TopicArn=topic, PublishBatchRequestEntries=batch)['Successful']
    published += [sns.publish(topic, body, **ids(body[0], body)) for body in bodies[10:]]
    numbers = [int(one['SequenceNumber']) for one in published]
    eq(numbers, sorted(set(numbers)))
    eq(sorted(sns.bodies(queue, len(bodies)), key=lambda body: body[0]), sorted(bodies))


@rule
def a_fifo_envelope_has_a_sequence_number_and_no_signature(sns):
    topic = sns.topic('.fifo')
    fifo, standard = sns.subscriber(topic, '.fifo'), sns.subscriber(topic)
    published = sns.publish(topic, 'x', **ids('g', 'd'))
    for queue, shown in ((fifo, ids('g', 'd')), (standard, {})):
        message, = sns.take(queue)
        envelope = json.loads(message['Body'])
        eq(set(envelope), {'Type', 'MessageId', 'SequenceNumber', 'TopicArn', 'Message', 'Timestamp', 'UnsubscribeURL'})
        eq({name: envelope[name] for name in published}, published)
        eq({name: value for name, value in message['Attributes'].items() if name in ids('', '')}, shown)


@rule
def a_fifo_topic_deduplicates_within_its_scope(sns):
    for scope, expected in (('Topic', ['first']), ('MessageGroup', ['first', 'other group'])):
        topic = sns.topic(f'-{scope}.fifo', FifoThroughputScope=scope)
        queue = sns.raw_subscriber(topic, f'-{scope}.fifo')
        first = sns.publish(topic, 'first', **ids('a', 'd'))
        eq(sns.publish(topic, 'duplicate', **ids('a', 'd')), first)
        eq(sns.publish(topic, 'other group', **ids('b', 'd')) == first, scope == 'Topic')
        eq(sorted(sns.bodies(queue, len(expected))), expected)


@rule
def a_fifo_topic_can_deduplicate_by_content(sns):
    topic = sns.topic('.fifo')
    queue = sns.raw_subscriber(topic, '.fifo')
    for _ in sns.ports:
        sns.invalid('Publish', 'ContentBasedDeduplication', TopicArn=topic, Message='x', MessageGroupId='g')
    sns.call('SetTopicAttributes', TopicArn=topic, AttributeName='ContentBasedDeduplication', AttributeValue='True')
    eq(len({sns.publish(topic, 'x', MessageGroupId='g')['MessageId'] for _ in range(3)}), 1)
    eq(sns.take(queue)[0]['Attributes']['MessageDeduplicationId'], hashlib.sha256(b'x').hexdigest())


@rule
def a_fifo_queue_does_not_deduplicate_copies(sns):
    queue = sns.new_queue('.fifo')
    for suffix in ('-a.fifo', '-b.fifo'):
        topic = sns.topic(suffix)
        sns.subscribe(topic, queue, RawMessageDelivery='true')
        sns.publish(topic, suffix, **ids('g', 'same'))
    eq(sorted(sns.bodies(queue, 2)), ['-a.fifo', '-b.fifo'])


@rule
def dead_letters_of_a_fifo_topic_keep_their_ids_and_order(sns):
    topic, dead = sns.topic('.fifo'), sns.new_queue('-dead.fifo')
    sns.subscribe(topic, sns.name + '-missing.fifo', RawMessageDelivery='true', RedrivePolicy=redrive_policy(sns, dead))
    sns.call('PublishBatch', TopicArn=topic, PublishBatchRequestEntries=entries(*({'Message': n, **ids('g', n)} for n in 'abcde')))
    eq([(one['Body'], *map(one['Attributes'].get, ids('', ''))) for one in sns.take(dead, 5)], [(n, 'g', n) for n in 'abcde'])


@rule
def fifo_rules_refuse_the_whole_request(sns):
    topic = sns.topic('.fifo')
    queue = sns.raw_subscriber(topic, '.fifo')
    good = {'Message': 'good', **ids('g', 'd')}
    for bad, reason in (({'MessageDeduplicationId': 'e'}, 'The MessageGroupId parameter is required for FIFO topics'),
                        ({'MessageGroupId': 'g'}, 'MessageDeduplicationId provided explicitly')):
        sns.invalid('Publish', reason, TopicArn=topic, Message='bad', **bad)
        sns.invalid('PublishBatch', reason, TopicArn=topic, PublishBatchRequestEntries=entries(good, {'Message': 'bad', **bad}))
    sns.invalid('Publish', 'MessageDeduplicationId', TopicArn=topic, Message='bad', **ids('g', 'd' * 129))
    that('SequenceNumber' in sns.publish(topic, 'last', **ids('g', 'd')), 'a sequence number')
    eq(sns.bodies(queue, 1), ['last'])
    sns.invalid('Subscribe', 'FIFO SQS Queues can not be subscribed', TopicArn=sns.topic(), Protocol='sqs', Endpoint=sns.arn(queue))
    sns.invalid('Subscribe', 'Invalid protocol type', TopicArn=topic, Protocol='http', Endpoint=sns.endpoint)
    sns.invalid('Subscribe', 'must use a FIFO queue as DLQ', TopicArn=topic, Protocol='sqs', Endpoint=sns.arn('other.fifo'),
                Attributes={'RedrivePolicy': redrive_policy(sns, 'dead')})
