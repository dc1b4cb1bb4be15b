"""Publishing, and what a queue receives (proto/api/sns.md sections 4 and 5)."""
import datetime
import hashlib
import json
import time

from support.assertions import eq, that
from conformance.sns.sns_client import result_of, rule, text
from conformance.sqs.sqs_client import UUID
from conformance.sns.subscriptions import redrive_policy

ATTRIBUTES = {'colour': text('red'), 'Size': text('1.50', 'Number'), 'kinds': text('["a", 2]', 'String.Array'),
              'raw': {'DataType': 'Binary', 'BinaryValue': b'\0\1\xff'}}


def entries(*messages):
    return [{'Id': f'e{n}', **(one if isinstance(one, dict) else {'Message': one})} for n, one in enumerate(messages)]


@rule
def a_queue_receives_an_envelope(sns):
    topic, queue, body = sns.topic(), sns.new_queue(), 'a "b"\r\n<é>\\ \x01 \uffff'
    subscription = sns.subscribe(topic, queue)
    published = sns.publish(topic, body, Subject='é' * 100, MessageAttributes=ATTRIBUTES)
    that(list(published) == ['MessageId'] and UUID.match(published['MessageId']), published)
    message, = sns.take(queue)
    that('MessageAttributes' not in message, 'the attributes are in the envelope')
    eq(message['MD5OfBody'], hashlib.md5(message['Body'].encode()).hexdigest())
    envelope = json.loads(message['Body'])
    stamp = datetime.datetime.strptime(envelope.pop('Timestamp'), '%Y-%m-%dT%H:%M:%S.%f%z').timestamp()
    that(abs(stamp - time.time()) < 300, 'the time of the publish')
    base, _, path = envelope.pop('UnsubscribeURL').partition('/?')
    that(base in [sns.endpoint.replace(str(sns.port), str(port)) for port in sns.ports], base)
    eq(path, 'Action=Unsubscribe&SubscriptionArn=' + subscription)
    that(envelope.pop('SigningCertURL').startswith(base + '/SimpleNotificationService-'), 'the certificate')
    eq(envelope, {'Type': 'Notification', 'MessageId': published['MessageId'], 'TopicArn': topic, 'Subject': 'é' * 100,
                  'Message': body, 'SignatureVersion': '1', 'Signature': 'dW5zaWduZWQ=', 'MessageAttributes': {
                      'colour': {'Type': 'String', 'Value': 'red'}, 'Size': {'Type': 'Number', 'Value': '1.50'},
                      'kinds': {'Type': 'String.Array', 'Value': '["a", 2]'}, 'raw': {'Type': 'Binary', 'Value': 'AAH/'}}})
    sns.call('Publish', TargetArn=topic, Message='plain \ufffe')
    sns.until(lambda: sns.counts(queue)[0] == 1, 30, 'the second copy')
    plain = json.loads(sns.form('ReceiveMessage', QueueUrl=queue).findtext('.//Body'))
    eq((plain['Message'], {'Subject', 'MessageAttributes'} & set(plain)), ('plain \ufffe', set()))
    eq(result_of(sns.client.call('GET', '/?' + path.replace(':', '%3A')), 'Unsubscribe'), None)
    sns.fails('GetSubscriptionAttributes', 404, 'NotFound', SubscriptionArn=subscription)


@rule
def a_trace_reaches_an_enveloped_copy(sns):
    topic, trace = sns.topic(), {'traceparent': text('00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01')}
    wrapped = sns.subscriber(topic, '-wrapped')
    sns.publish(topic, 'x', MessageAttributes=trace)
    eq(sns.receive(wrapped, MessageAttributeNames=['traceparent'], WaitTimeSeconds=20)[0]['MessageAttributes'], trace)


@rule
def raw_delivery_keeps_the_body_and_a_hundred_attributes(sns):
    topic = sns.topic()
    raw, wrapped = sns.raw_subscriber(topic), sns.subscriber(topic, '-wrapped')
    for size in (1, 300):  # all in the metadata, and most behind the body
        attributes = {f'a{n}': text('v' * size) for n in range(100)}
        sns.publish(topic, 'é', Subject='s', MessageAttributes=attributes, headers={'X-Amzn-Trace-Id': 'Root=1-a'})
        (message,), (other,) = sns.take(raw), sns.take(wrapped)
        eq((message['Body'], message['MessageAttributes']), ('é', attributes))
        eq([one['Attributes']['AWSTraceHeader'] for one in (message, other)], ['Root=1-a'] * 2)
        eq(len(json.loads(other['Body'])['MessageAttributes']), 100)
    sns.fails('Publish', 400, 'ParameterValueInvalid', '100', TopicArn=topic, Message='x',
              MessageAttributes={f'a{n}': text('v') for n in range(101)})


@rule
def a_structured_message_has_a_text_for_each_protocol(sns):
    topic = sns.topic()
    raw, wrapped = sns.raw_subscriber(topic), sns.subscriber(topic, '-wrapped')
    for message, expected in ((json.dumps({'default': 'd', 'sqs': 'q "é"', 'http': 'h'}), 'q "é"'),
                              ('{"default": "d", "sqs": 1}', 'd'), ('{"default": "a", "default": "b"}', 'b')):
        sns.publish(topic, message, MessageStructure='json')
        eq((sns.bodies(raw, 1), sns.envelope(wrapped)['Message']), ([expected], expected))
    for message, reason in (('text', 'failed to parse'), ('["default"]', 'failed to parse'), ('{"default": 1}', 'No default'),
                            ('{"default": "a"} 1', 'failed to parse')):
        sns.invalid('Publish', reason, TopicArn=topic, Message=message, MessageStructure='json')


@rule
def filters_see_types_and_bodies(sns):
    topic = sns.topic()
    policies = {'-number': {'Size': [1.5]}, '-array': {'kinds': [2]}, '-binary': {'raw': [{'exists': False}]}}
    queues = [sns.raw_subscriber(topic, suffix, FilterPolicy=json.dumps(policy)) for suffix, policy in policies.items()]
    queues.append(sns.raw_subscriber(topic, '-body', FilterPolicy='{"a": {"b": [1]}}', FilterPolicyScope='MessageBody'))
    sns.publish(topic, '{"a": {"b": 2}}', MessageAttributes={'Size': text('1.5'), 'kinds': text('[2]'), 'raw': text('r')})
    sns.publish(topic, '{"a": {"b": 1}}', MessageAttributes={**ATTRIBUTES, 'large': text('v' * 9000)})
    for queue in queues:
        eq(sns.bodies(queue, 1), ['{"a": {"b": 1}}'], queue)


@rule
def bad_messages_are_refused_and_store_nothing(sns):
    topic = sns.topic()
    queue = sns.raw_subscriber(topic)
    sns.invalid('Publish', 'Empty message', TopicArn=topic, Message='')
    sns.invalid('Publish', 'TopicArn or TargetArn', Message='x')
    sns.invalid('Publish', 'Burrow does not offer SMS', PhoneNumber='+15550100', Message='x')
    sns.invalid('Publish', 'Burrow does not offer mobile push', TargetArn=sns.topic_arn('endpoint/GCM/a/b'), Message='x')
    for subject in ('', 'a' * 101, 'a\nb', 'a\x7f', 'a\x85'):
        sns.invalid('Publish', 'Subject', TopicArn=topic, Message='x', Subject=subject)
    sns.invalid('Publish', 'MessageDeduplicationId', TopicArn=topic, Message='x', MessageDeduplicationId='d')
    sns.invalid('Publish', 'MessageGroupId', TopicArn=topic, Message='x', MessageGroupId='a b')
    for name, value, reason in (
            ('.a', text('v'), "starting with character '.'"), ('a b', text('v'), "'#x20'"), ('a..b', text('v'), 'successive'),
            ('AWS.a', text('v'), 'not allowed'), ('a', text(''), 'non-empty'), ('a', text('v', 'Text'), 'invalid message'),
            ('a', text('v', 'Binary'), "must use field 'Binary'"), ('a', text('one', 'Number'), 'Could not cast'),
            ('a', text('v', 'String.'), 'invalid message'),
            ('a', {'DataType': 'Binary', 'BinaryValue': '*'}, 'Base64'), ('é' * 200, text('v'), '256 bytes')):
        sns.fails('Publish', 400, 'ParameterValueInvalid', reason, TopicArn=topic, Message='x', MessageAttributes={name: value})
    untyped = {'Message': 'x', 'MessageAttributes': {'a': {'StringValue': 'v'}}}
    sns.fails('Publish', 400, 'ValidationError', "at 'messageAttributes.a.member.dataType'", TopicArn=topic, **untyped)
    sns.fails('PublishBatch', 400, 'ValidationError', "at 'publishBatchRequestEntries.2.member.messageAttributes.a.",
              TopicArn=topic, PublishBatchRequestEntries=entries('x', untyped))
    not_in_sqs = {'AWS.SNS.SMS.SMSType': text('Promotional'), 'a': text('v', 'String. b.')}
    sns.publish(topic, 'good', MessageAttributes=not_in_sqs)
    eq([(one['Body'], one['MessageAttributes']) for one in sns.take(queue)], [('good', not_in_sqs)])


@rule
def filters_that_need_too_much_work_are_named_by_arn(sns):
    topic, queue = sns.topic(), sns.new_queue()
    policy = json.dumps({'a': [{'wildcard': f'*b{n}*'} for n in range(150)]})
    subscription = sns.subscribe(topic, queue, FilterPolicy=policy, FilterPolicyScope='MessageBody', RawMessageDelivery='true')
    sns.invalid('Publish', f'subscription {subscription}.', TopicArn=topic, Message=json.dumps({'a': 'b' * 200_000}))
    sns.publish(topic, '{"a": "b1"}')
    eq(sns.bodies(queue, 1), ['{"a": "b1"}'])


@rule
def the_size_limit_is_that_of_the_topic(sns):
    topic, queue = sns.topic(), sns.new_queue(MaximumMessageSize='1024')
    sns.subscribe(topic, queue)
    body, attributes = '"' * (262144 - 8), {'a': text('v')}
    sns.publish(topic, body, MessageAttributes=attributes)
    eq(sns.envelope(queue)['Message'], body)
    sns.invalid('Publish', 'Message too long', TopicArn=topic, Message=body + 'x', MessageAttributes=attributes)
    sns.fails('PublishBatch', 400, 'BatchRequestTooLong', TopicArn=topic, PublishBatchRequestEntries=entries(body, 'x' * 9))
    sns.call('SetTopicAttributes', TopicArn=topic, AttributeName='MaximumMessageSize', AttributeValue='1048576')
    sns.publish(topic, 'x' * 1048576)
    eq(len(sns.envelope(queue)['Message']), 1048576)


@rule
def a_batch_reports_each_entry(sns):
    topic = sns.topic()
    queue = sns.subscriber(topic)
    got = sns.call('PublishBatch', TopicArn=topic, PublishBatchRequestEntries=entries(
        *'abcd', '', {'Message': 'x', 'Subject': ''}, *'efg', {'Message': 'h', 'MessageAttributes': ATTRIBUTES}))
    eq([(one['Id'], one['Code'], one['SenderFault']) for one in got['Failed']],
       [('e4', 'InvalidParameter', 'true'), ('e5', 'InvalidParameter', 'true')])
    eq([one['Id'] for one in got['Successful']], ['e0', 'e1', 'e2', 'e3', 'e6', 'e7', 'e8', 'e9'])
    eq({(one['MessageId'], one['Message']) for one in map(json.loads, sns.bodies(queue, 8))},
       {(one['MessageId'], body) for one, body in zip(got['Successful'], 'abcdefgh')})
    eq(sns.call('PublishBatch', TopicArn=topic, PublishBatchRequestEntries=entries(''))['Successful'], [])
    for code, bad in (('EmptyBatchRequest', []), ('TooManyEntriesInBatchRequest', entries(*'abcdefghijk')),
                      ('InvalidBatchEntryId', [{'Id': 'a b', 'Message': 'x'}]), ('BatchEntryIdsNotDistinct', entries('a') * 2),
                      ('ParameterValueInvalid', entries('a', {'Message': 'b', 'MessageAttributes': {'a': text('')}}))):
        sns.fails('PublishBatch', 400, code, TopicArn=topic, PublishBatchRequestEntries=bad)
    eq(sns.call('PublishBatch', TopicArn=topic, PublishBatchRequestEntries=entries('last'))['Failed'], [])
    eq(sns.envelope(queue)['Message'], 'last')


@rule
def a_copy_gets_the_delay_and_retention_of_its_queue_and_keeps_its_group(sns):
    topic, delayed = sns.topic(), sns.new_queue('-delayed', DelaySeconds='900')
    sns.subscribe(topic, delayed)
    fair = sns.new_queue(MessageRetentionPeriod='1209600')
    sns.subscribe(topic, fair)
    sns.publish(topic, MessageGroupId='customer')
    sns.until(lambda: sns.counts(fair)[0] == 1, 30, 'the copy')
    that(sns.native('GET', fair).json()[0]['ttl'] > 1_200_000, 'the retention of the queue')
    eq(sns.take(fair)[0]['Attributes']['MessageGroupId'], 'customer')
    sns.until(lambda: sns.counts(delayed) == (0, 0, 1), 30, 'a delayed copy')


@rule
def a_copy_for_a_missing_queue_is_a_dead_letter_or_is_dropped(sns):
    topic, dead, deleted = sns.topic(), sns.new_queue('-dead'), sns.new_queue('-deleted')
    sns.subscribe(topic, deleted, RedrivePolicy=redrive_policy(sns, dead))
    sns.subscribe(topic, sns.name + '-later', RawMessageDelivery='true')
    sns.json('DeleteQueue', QueueUrl=deleted)
    published = sns.publish(topic, 'early')
    letter, = sns.take(dead)
    eq(json.loads(letter['Body'])['MessageId'], published['MessageId'])
    eq((letter['Attributes']['ApproximateReceiveCount'], letter['Attributes'].get('DeadLetterQueueSourceArn')), ('1', None))
    sns.until(lambda: sns.native('GET', f'{sns.name}:topic/~stats').json()['topic']['dropped'] == 1, 30, 'a counted drop')
    for queue in (deleted, sns.name + '-later'):
        eq(sns.native('GET', queue).status, 404, queue)
    later = sns.new_queue('-later')
    sns.publish(topic, 'late')
    eq(sns.bodies(later, 1), ['late'])


@rule
def an_envelope_survives_dead_lettering_and_a_redrive(sns):
    topic, dead = sns.topic(), sns.new_queue('-dead')
    queue = sns.new_queue(RedrivePolicy=json.dumps({'deadLetterTargetArn': sns.arn(dead), 'maxReceiveCount': 1}))
    sns.subscribe(topic, queue)
    published = sns.publish(topic, 'job', Subject='s')
    eq(len(sns.receive(queue, VisibilityTimeout=0, WaitTimeSeconds=20)), 1)
    sns.call('DeleteTopic', TopicArn=topic)
    letter, = sns.dead_letter(queue, dead, VisibilityTimeout=0)
    sns.json('StartMessageMoveTask', SourceArn=sns.arn(dead))
    for envelope in (json.loads(letter['Body']), sns.envelope(queue)):
        eq([envelope[name] for name in ('MessageId', 'TopicArn', 'Subject', 'Message')], [published['MessageId'], topic, 's', 'job'])


@rule
def the_native_api_shows_no_envelope(sns):
    topic = sns.topic()
    queue = sns.subscriber(topic)
    sns.publish(topic, 'published', MessageAttributes={'large': text('v' * 9000)})
    sns.until(lambda: sns.counts(queue)[0] == 1, 30, 'the copy')
    eq(sns.native('DELETE', queue + '?detail=body&limit=10').json(), ['published'])
    that(sns.native('POST', f'{sns.name}:topic/~raw', 'native').status < 300, 'a native insert')
    eq(sns.bodies(queue, 1), ['native'])


@rule
def the_names_of_attributes_are_case_sensitive(sns):
    topic = sns.topic()
    queue = sns.raw_subscriber(topic, FilterPolicy='{"Kind": ["a"]}')
    for name in ('kind', 'Kind'):
        sns.publish(topic, name, MessageAttributes={name: text('a')})
    eq(sns.bodies(queue, 1), ['Kind'])


@rule
def sqs_can_send_to_a_native_topic_but_not_receive(sns):
    target = sns.new_queue('-target')
    that(sns.native('PUT', f'{sns.name}/~settings', {'topic': True}).status < 300, 'a native topic')
    eq(sns.native('POST', f'{sns.name}/~subscriptions', {'queue': target, 'filter': {'Size': [7]}}).status, 201)
    for data_type in ('String', 'Number'):
        sns.json('SendMessage', QueueUrl=sns.name, MessageBody=data_type, MessageAttributes={'Size': text('7', data_type)})
    eq(sns.bodies(target, 1), ['Number'])
    sns.refused('ReceiveMessage', 400, 'InvalidParameterValue', 'is a topic', QueueUrl=sns.name)
