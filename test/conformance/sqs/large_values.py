"""Message attributes, policies and tags have the limits of SQS, not those of native meta and labels."""
import base64
import hashlib
import json
import random
import struct

from support.assertions import eq, that
from conformance.sqs.dialects import native, value
from conformance.sqs.sqs_client import check

MIB = 1048576
BAD = 400, 'InvalidParameterValue'
STACK_TRACE = ''.join(f'#{n} /srv/app/src/Handler.php({n}): App\\Handler->__invoke("é")\n' for n in range(60))


def binary(size):
    return {'DataType': 'Binary', 'BinaryValue': base64.b64encode(random.Random(size).randbytes(size)).decode()}


def bytes_of(attribute):
    return attribute['StringValue'].encode() if 'StringValue' in attribute else base64.b64decode(attribute['BinaryValue'])


def digest(attributes):
    def sized(data):
        return struct.pack('>I', len(data)) + data
    return hashlib.md5(b''.join(
        sized(name.encode()) + sized(a['DataType'].encode()) + (b'\1' if 'StringValue' in a else b'\2') + sized(bytes_of(a))
        for name, a in sorted(attributes.items()))).hexdigest()


LARGE = {'colour': value('String', 'red'), 'Stack': value('String', STACK_TRACE * 2), 'dump': binary(20000)}
TAGS = {f'{n:02}' + '鍵' * 126: '😀' * 256 for n in range(50)}


def expect(sqs, url, body, attributes, **more):
    """Receives one message, which must be this one."""
    got, = sqs.receive(url, MessageAttributeNames=['All'], AttributeNames=['All'], WaitTimeSeconds=20, **more)
    eq((got['Body'], got['MD5OfBody']), (body, hashlib.md5(body.encode()).hexdigest()))
    that(got['MessageAttributes'] == attributes, f'the attributes differ: {sorted(got["MessageAttributes"])}')
    eq(got['MD5OfMessageAttributes'], digest(attributes))
    return got


def policy_of(size):
    """A policy for 8 topics, padded to this many bytes."""
    statements = [{'Effect': 'Allow', 'Principal': {'Service': 'sns.amazonaws.com'}, 'Action': 'sqs:SendMessage',
                   'Resource': 'arn:aws:sqs:us-east-1:000000000000:orders',
                   'Condition': {'ArnEquals': {'aws:SourceArn': f'arn:aws:sns:us-east-1:000000000000:order-events-{n}'}}}
                  for n in range(8)]
    text = json.dumps({'Version': '2012-10-17', 'Statement': statements, 'Id': ''})
    return text[:-2] + 'x' * (size - len(text)) + text[-2:]


def attributes_of(sqs, url, names):
    return sqs.json('GetQueueAttributes', QueueUrl=url, AttributeNames=list(names)).get('Attributes', {})


@check
def large_attributes_count_only_against_the_message_size(sqs):
    attributes = {f'{n}' + 'N' * 255: binary(50000 + n) if n % 2 else value('String.' + 't' * 249, '"é' * 30000)
                  for n in range(10)}
    body = 'x' * (MIB - sum(len(name) + len(a['DataType']) + len(bytes_of(a)) for name, a in attributes.items()))
    trace = 'Root=1-5759e988;' + 'a=b;' * 2000
    sent = sqs.send(body, MessageAttributes=attributes, MessageSystemAttributes={'AWSTraceHeader': value('String', trace)})
    eq((sent['MD5OfMessageBody'], sent['MD5OfMessageAttributes']), (hashlib.md5(body.encode()).hexdigest(), digest(attributes)))
    eq(expect(sqs, sqs.queue, body, attributes)['Attributes']['AWSTraceHeader'], trace)
    sqs.refused('SendMessage', *BAD, str(MIB), QueueUrl=sqs.queue, MessageBody=body + 'x', MessageAttributes=attributes)
    sqs.refused('SendMessage', *BAD, 'AWSTraceHeader', QueueUrl=sqs.queue, MessageBody='x',
                MessageSystemAttributes={'AWSTraceHeader': value('String', 'x' * 32769)})


@check
def large_attributes_in_batches_and_forms(sqs):
    url = sqs.json('CreateQueue', QueueName=sqs.name + '.fifo',
                   Attributes={'FifoQueue': 'true', 'ContentBasedDeduplication': 'true'})['QueueUrl']
    small = {'colour': value('String', 'red')}
    entries = [{'Id': str(n), 'MessageBody': body, 'MessageGroupId': body, 'MessageAttributes': attributes}
               for n, (body, attributes) in enumerate([('a', LARGE), ('b', small), ('b', LARGE)])]
    eq(len(sqs.json('SendMessageBatch', QueueUrl=url, Entries=entries)['Successful']), 3)
    expect(sqs, url, 'a', LARGE)
    expect(sqs, url, 'b', small)
    eq(sqs.counts(url), (0, 2, 0), 'only the body identifies a duplicate')
    sqs.form('SendMessage', QueueUrl=sqs.queue, MessageBody='retry', MessageAttribute__1__Name='Stack',
             MessageAttribute__1__Value__DataType='String', MessageAttribute__1__Value__StringValue=STACK_TRACE * 2)
    got = sqs.form('ReceiveMessage', QueueUrl=sqs.queue, MessageAttributeName__1='All')
    eq((got.findtext('.//Body'), got.findtext('.//StringValue')), ('retry', STACK_TRACE * 2))


@check
def large_attributes_leave_the_native_body_unchanged(sqs):
    sqs.send('the body', MessageAttributes=LARGE)
    got, = native(sqs, 'GET', f'{sqs.name}?detail=full&match_meta=colour:red')
    eq((got['body'], got['meta']), ('the body', {'colour': 'red'}))
    eq(native(sqs, 'GET', f'{sqs.name}?detail=body'), ['the body'])
    eq(sqs.client.call('GET', f'/v1.0/default/{sqs.name}/{got["id"]}?detail=body').body, b'the body')
    eq(native(sqs, 'GET', f'{sqs.name}/{got["id"]}?detail=all')['body'], 'the body')
    native(sqs, 'PUT', f'{sqs.name}/{got["id"]}', 'replaced', 204, Burrow_Meta_colour='blue')
    expect(sqs, sqs.queue, 'replaced', {'colour': value('String', 'blue')})


@check
def large_attributes_survive_dead_letters_and_redrive(sqs):
    """An account has four shards, so some of these moves cross shards."""
    dead = sqs.json('CreateQueue', QueueName=sqs.name + '-dead')['QueueUrl']
    rule = json.dumps({'deadLetterTargetArn': sqs.arn(sqs.name + '-dead'), 'maxReceiveCount': 1})
    sources = [sqs.json('CreateQueue', QueueName=f'{sqs.name}-{n}', Attributes={'RedrivePolicy': rule})['QueueUrl']
               for n in range(6)]
    for url in sources:
        sqs.json('SendMessage', QueueUrl=url, MessageBody='poison', MessageAttributes=LARGE)
        expect(sqs, url, 'poison', LARGE, VisibilityTimeout=0)
        sqs.until(lambda: not sqs.receive(url) and sqs.counts(url) == (0, 0, 0), 20, 'the receive that moves it')
    for got in [expect(sqs, dead, 'poison', LARGE, VisibilityTimeout=600) for _ in sources]:
        sqs.json('ChangeMessageVisibility', QueueUrl=dead, ReceiptHandle=got['ReceiptHandle'], VisibilityTimeout=0)
    sqs.json('StartMessageMoveTask', SourceArn=sqs.arn(sqs.name + '-dead'))
    for url in sources:
        expect(sqs, url, 'poison', LARGE)


@check
def large_policies_and_tags_fit_together(sqs):
    sources = [sqs.arn(f'{sqs.name}-{n}'.ljust(80, 'x')) for n in range(11)]
    wanted = {'Policy': policy_of(8192), 'KmsMasterKeyId': 'k' * 2048, 'VisibilityTimeout': '600',
              'RedriveAllowPolicy': json.dumps({'redrivePermission': 'byQueue', 'sourceQueueArns': sources[:10]}, indent=99)}
    url = sqs.json('CreateQueue', QueueName=sqs.name, Attributes=wanted, tags=TAGS)['QueueUrl']
    eq(sqs.json('CreateQueue', QueueName=sqs.name, Attributes=wanted, tags={'other': ''})['QueueUrl'], url)
    eq(attributes_of(sqs, url, wanted), wanted)
    eq(sqs.json('ListQueueTags', QueueUrl=url)['Tags'], TAGS)
    rule = {'RedrivePolicy': json.dumps({'deadLetterTargetArn': sqs.arn(sqs.name), 'maxReceiveCount': 1})}
    sqs.json('CreateQueue', QueueName=sources[9].rpartition(':')[2], Attributes=rule)
    sqs.refused('CreateQueue', *BAD, 'does not allow', QueueName=sources[10].rpartition(':')[2], Attributes=rule)
    sqs.refused('SetQueueAttributes', 400, 'InvalidAttributeValue', '8192', QueueUrl=url,
                Attributes={'Policy': policy_of(8193)})
    for tags, text in ({'one more': ''}, '50'), ({'鍵' * 129: ''}, '128'), ({min(TAGS): '鍵' * 257}, '256'):
        sqs.refused('TagQueue', *BAD, text, QueueUrl=url, Tags=tags)
    native(sqs, 'PUT', f'{sqs.name}/~settings', native(sqs, 'GET', f'{sqs.name}/~settings'))
    eq(attributes_of(sqs, url, wanted), wanted, 'after a native client wrote back what it read')
    sqs.json('UntagQueue', QueueUrl=url, TagKeys=list(TAGS)[1:])
    eq(list(sqs.json('ListQueueTags', QueueUrl=url)['Tags']), list(TAGS)[:1])
    sqs.json('DeleteQueue', QueueUrl=url)
    sqs.json('CreateQueue', QueueName=sqs.name)
    eq((sqs.json('ListQueueTags', QueueUrl=url), attributes_of(sqs, url, ['Policy'])), ({}, {}), 'a new queue')


@check
def large_numbers_of_tags_leave_room_for_attributes(sqs):
    tags = {f'k{n}': 'v' for n in range(49)} | {'sqs.VisibilityTimeout': 'a tag'}
    sqs.json('TagQueue', QueueUrl=sqs.queue, Tags=tags)
    eq(len(native(sqs, 'GET', f'{sqs.name}/~settings')['labels']), 32)
    native(sqs, 'PATCH', f'{sqs.name}/~settings', {'labels': {'one more': ''}}, 400)
    sqs.json('SetQueueAttributes', QueueUrl=sqs.queue, Attributes={'VisibilityTimeout': '0'})
    eq(sqs.json('ListQueueTags', QueueUrl=sqs.queue)['Tags'], tags)
    sqs.send()
    eq(len(sqs.receive()), 1)
    sqs.until(lambda: sqs.counts() == (1, 0, 0), 20, 'the visibility timeout of 0 applies')


@check
def large_or_null_lists_of_redrive_sources(sqs):
    for permission in 'allowAll', 'denyAll':
        wanted = {'RedriveAllowPolicy': json.dumps({'redrivePermission': permission, 'sourceQueueArns': None})}
        sqs.json('SetQueueAttributes', QueueUrl=sqs.queue, Attributes=wanted)
        answer = sqs.send_raw('AmazonSQS.GetQueueAttributes',
                              json.dumps({'QueueUrl': sqs.queue, 'AttributeNames': list(wanted)}))
        eq(answer.json()['Attributes'], wanted)
    rule = json.dumps({'deadLetterTargetArn': sqs.arn(sqs.name), 'maxReceiveCount': 1})
    sqs.refused('CreateQueue', *BAD, 'does not allow', QueueName=sqs.name + '-source', Attributes={'RedrivePolicy': rule})
    for sources in None, [sqs.arn(f'q{n}') for n in range(11)]:
        sqs.refused('SetQueueAttributes', *BAD, QueueUrl=sqs.queue, Attributes={
            'RedriveAllowPolicy': json.dumps({'redrivePermission': 'byQueue', 'sourceQueueArns': sources})})


def store(sqs, name):
    """Creates a queue with every kind of large value, and sends one message."""
    sqs.json('CreateQueue', QueueName=name, Attributes={'Policy': policy_of(8192)}, tags=TAGS)
    sqs.json('SendMessage', QueueUrl=name, MessageBody=name, MessageAttributes=LARGE)


def verify(sqs, name):
    """The queue is as store() left it."""
    eq(attributes_of(sqs, name, ['Policy']), {'Policy': policy_of(8192)})
    eq(sqs.json('ListQueueTags', QueueUrl=name)['Tags'], TAGS)
    expect(sqs, name, name, LARGE)
