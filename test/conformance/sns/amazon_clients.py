"""What programs that were written for Amazon rely on: regions, traces, and copies that outlive their subscription."""
import concurrent.futures
import json
from typing import Any

from support.assertions import eq, that
from support.burrow_node import Node
from conformance.sns.sns_client import Sns, long_rule, rule, text
from conformance.sns.subscriptions import attributes_of, set_attribute


def in_europe(arn: str) -> str:
    return arn.replace('us-east-1', 'eu-west-1')


@rule
def a_redrive_policy_reads_back_as_written(sns: Sns) -> None:
    def policy(arn: str) -> dict[str, str]:
        return {'RedrivePolicy': json.dumps({'deadLetterTargetArn': arn, 'maxReceiveCount': 3}, separators=(',', ':'))}
    dead = sns.arn(sns.new_queue('-dead'))
    queue = sns.new_queue('', **policy(in_europe(dead)))
    sns.new_queue('', **policy(dead))  # it is the same queue
    for written in (in_europe(dead), dead.replace(':aws:', ':aws-cn:'), dead):
        sns.json('SetQueueAttributes', QueueUrl=queue, Attributes=policy(written))
        eq(sns.json('GetQueueAttributes', QueueUrl=queue, AttributeNames=['RedrivePolicy'])['Attributes'], policy(written))
        eq(sns.json('ListQueueTags', QueueUrl=queue).get('Tags', {}), {})


@rule
def the_arns_of_a_subscription_read_back_as_written(sns: Sns) -> None:
    topic, queue = sns.topic(), sns.new_queue()
    redrive = '{"deadLetterTargetArn":"%s"}' % sns.arn(sns.new_queue('-dead'))
    written = {'TopicArn': in_europe(topic), 'Endpoint': in_europe(sns.arn(queue)), 'Protocol': 'sqs'}
    subscription = sns.call('Subscribe', **written, Attributes={'RedrivePolicy': in_europe(redrive)})['SubscriptionArn']
    eq(sns.subscribe(topic, queue, RedrivePolicy=redrive), subscription)
    for shown in (attributes_of(sns, subscription), sns.call('ListSubscriptionsByTopic', TopicArn=topic)['Subscriptions'][0]):
        eq({name: shown[name] for name in written}, written)
    eq(attributes_of(sns, subscription)['RedrivePolicy'], in_europe(redrive))
    set_attribute(sns, subscription, 'RedrivePolicy', redrive)
    eq(attributes_of(sns, subscription)['RedrivePolicy'], redrive)


def arns_can_have_the_region_of_the_client(_: None) -> None:
    with Node(arguments=['--sqs-region', 'client', '--sqs', '127.0.0.1:0']) as node:
        node.start()
        for signed, shown in (('key/20300101/eu-west-1/sns', 'eu-west-1'), ('key/20300101/<a:b>/sns', 'us-east-1'), ('', 'us-east-1')):
            response = node.client().call('POST', '/?Action=CreateTopic&Name=news', b'',
                                          {'Authorization': f'AWS4-HMAC-SHA256 Credential={signed}'})
            that(f'arn:aws:sns:{shown}:000000000000:news'.encode() in response.body, response.body)


@rule
def a_repeated_subscribe_may_reorder_its_filter(sns: Sns) -> None:
    def subscribe(policy: Any) -> str:
        return sns.subscribe(topic, sns.name, FilterPolicyScope='MessageBody', FilterPolicy=json.dumps(policy))
    topic = sns.topic()
    eq(subscribe({'a': ['1'], 'b': {'c': ['2'], 'd': ['3']}}), subscribe({'b': {'d': ['3'], 'c': ['2']}, 'a': ['1']}))
    sns.invalid('Subscribe', 'different attributes', TopicArn=topic, Protocol='sqs', Endpoint=sns.arn(sns.name),
                Attributes={'FilterPolicyScope': 'MessageBody', 'FilterPolicy': '{"a": ["1"], "b": {"c": ["3"], "d": ["2"]}}'})


@rule
def a_repeated_creation_may_reorder_its_policy(sns: Sns) -> None:
    for policy in ('{"Version": "2012-10-17", "Statement": []}', '{"Statement":[],"Version":"2012-10-17"}'):
        eq((sns.new_queue(Policy=policy), sns.topic(Policy=policy)), (sns.name, sns.topic_arn(sns.name)))


@rule
def a_send_keeps_its_trace_header(sns: Sns) -> None:
    queue = sns.new_queue()
    entries = [{'Id': 'a', 'MessageBody': 'plain'},
               {'Id': 'b', 'MessageBody': 'own', 'MessageSystemAttributes': {'AWSTraceHeader': text('Root=own')}}]
    sent = sns.send_raw('AmazonSQS.SendMessageBatch', json.dumps({'QueueUrl': queue, 'Entries': entries}).encode(),
                        {'X-Amzn-Trace-Id': 'Root=header'}).json()
    eq(['MD5OfMessageSystemAttributes' in one for one in sent['Successful']], [False, True])
    eq({one['Body']: one['Attributes'].get('AWSTraceHeader') for one in sns.take(queue, 2)},
       {'plain': 'Root=header', 'own': 'Root=own'})


@rule
def native_queues_without_settings_get_copies(sns: Sns) -> None:
    topic, drained = sns.topic(), f'{sns.name}-drained'
    sns.native('PUT', f'{drained}/first', b'x')
    sns.subscribe(topic, drained)
    sns.native('DELETE', f'{drained}/first')
    filled_later = [f'{sns.name}-{number}' for number in range(8)]
    for queue in filled_later:
        sns.subscribe(topic, queue)
        sns.native('PUT', f'{queue}/first?hide=600', b'x')
    sns.publish(topic)
    for queue in (drained, *filled_later):
        sns.until(lambda: sns.native('GET', queue).status == 200, 30, f'the copy in {queue}')


@rule
def an_unsubscribe_reports_what_it_drops(sns: Sns) -> None:
    topic, path = sns.topic(), f'{sns.name}:topic'
    subscription = sns.subscribe(topic, sns.new_queue())
    native_id = sns.native('GET', f'{path}/~subscriptions').json()[0]['id']
    sns.native('PATCH', f'{path}/~subscriptions/{native_id}', {'paused': True})
    sns.publish(topic)
    sns.call('Unsubscribe', SubscriptionArn=subscription)
    eq(sns.native('GET', f'{path}/~stats').json()['discarded'].get('subscription_deleted'), 1)


def publish_and_delete(sns: Sns, senders: int = 32, batches: int = 8) -> dict[str, int]:
    """Returns how many copies each queue must get."""
    topic = sns.topic('.fifo', ContentBasedDeduplication='true')
    queues = [sns.new_queue(f'-{number}.fifo') for number in range(20)]
    subscriptions = [sns.subscribe(topic, queue) for queue in queues]

    def publish(sender: int) -> None:
        client = Sns(sns.ports)
        for batch in range(batches):
            entries = [{'Id': str(n), 'Message': f'{sender} {batch} {n}', 'MessageGroupId': str(sender)} for n in range(10)]
            eq(client.call('PublishBatch', TopicArn=topic, PublishBatchRequestEntries=entries)['Failed'], [])
    with concurrent.futures.ThreadPoolExecutor(senders) as pool:
        list(pool.map(publish, range(senders)))
    for subscription in subscriptions[:10]:
        sns.call('Unsubscribe', SubscriptionArn=subscription)
    sns.call('DeleteTopic', TopicArn=topic)
    eq(sns.call('ListSubscriptionsByTopic', TopicArn=sns.topic('.fifo'))['Subscriptions'], [])
    return dict.fromkeys(queues, senders * batches * 10)


def await_copies(sns: Sns, expected: dict[str, int]) -> None:
    for queue, count in expected.items():
        sns.until(lambda: sns.counts(queue)[0] == count, 60, f'all copies in {queue}')


@long_rule
def confirmed_copies_outlive_their_subscription_and_topic(sns: Sns) -> None:
    await_copies(sns, publish_and_delete(sns))


def confirmed_copies_outlive_a_deletion_and_a_crash(node: Any) -> None:
    expected = publish_and_delete(Sns([node.sqs]))
    node.kill()
    node.start()
    await_copies(Sns([node.sqs]), expected)


def the_log_reports_what_a_deleted_topic_drops(node: Any) -> None:
    sns = Sns([node.sqs])
    topic = sns.topic()
    sns.native('POST', f'{sns.name}:topic/~subscriptions', {'queue': sns.name, 'paused': True})
    for _ in range(3):
        sns.publish(topic)
    sns.call('DeleteTopic', TopicArn=topic)
    sns.until(lambda: '3 left in a subscription that was deleted' in node.log_tail(), 30, 'the line in the log')
