"""One queue, two APIs: what is sent, held, deleted or dead-lettered through one is so for the other (proto/api/sqs.md
section 6, proto/api/native.md section 1.3)."""
import json
import time

from support.assertions import eq, that
from conformance.sqs.clients import dead_letters_of
from conformance.sqs.sqs_client import check


def native(sqs, method, path, body=None, status=200, **fields):
    """Of the native API, below the account; field names have underscores here."""
    answer = sqs.client.call(method, '/v1.0/default/' + path, body, {k.replace('_', '-'): v for k, v in fields.items()})
    eq(answer.status, status, f'{method} {path}: {answer.body[:300]}')
    return answer.json() if answer.body else None


def value(kind, text):
    return {'DataType': kind, 'StringValue': text}


@check
def sent_by_sqs_taken_natively(sqs):
    attributes = {'colour': value('String', 'red'), 'size': value('Number', '5'), 'Upper': value('String', 'x'),
                  'raw': {'DataType': 'Binary', 'BinaryValue': 'AAH/'}}
    sqs.send('{"a":  1}', MessageAttributes=attributes, MessageGroupId='g')
    sqs.send('late', DelaySeconds=60)
    got, = native(sqs, 'POST', f'{sqs.name}?limit=10&hide=60&detail=full')
    meta = got['meta']
    eq((got['body'], meta['colour'], meta['size'], got['group'], got['claims']), ('{"a":  1}', 'red', '5', 'g', 1))
    eq(json.loads(meta['sqs-attributes']), {'Upper': ['String', 'x'], 'raw': ['Binary', 'AAH/'], 'size': ['Number']})
    that(345500 <= got['ttl'] <= 345600, got['ttl'])
    eq((sqs.receive(), sqs.counts()), ([], (0, 1, 1)), 'held for both')
    native(sqs, 'POST', f'{sqs.name}/~ack', {'messages': [{'id': got['id'], 'receipt': got['receipt']}]})
    eq(sqs.counts(), (0, 0, 1))


@check
def sent_natively_taken_by_sqs(sqs):
    native(sqs, 'PUT', f'{sqs.name}/~settings', {'default_hide': 3, 'labels': {'team': 'blue'}}, 201)
    got = sqs.json('GetQueueAttributes', QueueUrl=sqs.name, AttributeNames=['DelaySeconds'])
    eq(got['Attributes'], {'DelaySeconds': '3'})
    eq(sqs.json('ListQueueTags', QueueUrl=sqs.name), {'Tags': {'team': 'blue'}})
    native(sqs, 'PUT', f'{sqs.name}/m1?hide=0', 'hello', 201, Burrow_Meta_colour='red', Burrow_Group='g')
    native(sqs, 'PUT', f'{sqs.name}/m2?hide=0', b'\0\xff', 201)
    native(sqs, 'PUT', f'{sqs.name}/m3', 'late', 201)
    first, second = sqs.receive(sqs.name, MaxNumberOfMessages=10, AttributeNames=['All'], MessageAttributeNames=['All'])
    eq((first['Body'], first['MessageAttributes']), ('hello', {'colour': value('String', 'red')}))
    eq(first['Attributes']['MessageGroupId'], 'g')
    eq((second['Body'], second['MessageAttributes']), ('AP8=', {'body-encoding': value('String', 'base64')}))
    eq(sqs.counts(sqs.name), (0, 2, 1))
    shown = native(sqs, 'GET', f'{sqs.name}/m1?detail=full')
    that(shown['claims'] == 1 and 0 < shown['hide'] <= 30, shown)
    sqs.json('DeleteMessage', QueueUrl=sqs.name, ReceiptHandle=first['ReceiptHandle'])
    native(sqs, 'GET', f'{sqs.name}/m1', status=404)
    # An older handle deletes its message, whichever API has claimed it since.
    sqs.json('ChangeMessageVisibility', QueueUrl=sqs.name, ReceiptHandle=second['ReceiptHandle'], VisibilityTimeout=0)
    sqs.until(lambda: sqs.counts(sqs.name)[0] == 1, 5, 'visible again')
    eq([m['claims'] for m in native(sqs, 'POST', f'{sqs.name}?hide=60&detail=full')], [2])
    sqs.json('DeleteMessage', QueueUrl=sqs.name, ReceiptHandle=second['ReceiptHandle'])
    eq(sqs.counts(sqs.name), (0, 0, 1))


@check
def dead_letters_by_either(sqs):
    """Received by both in turn: the counts go on, the rule of the next queue counts anew."""
    last = sqs.json('CreateQueue', QueueName=sqs.name + '-last')['QueueUrl']
    dead = dead_letters_of(sqs, sqs.name, receives=2)
    rule = json.dumps({'deadLetterTargetArn': sqs.arn(sqs.name + '-last'), 'maxReceiveCount': 1})
    sqs.json('SetQueueAttributes', QueueUrl=dead, Attributes={'RedrivePolicy': rule})
    sent = sqs.send('poison', MessageAttributes={'size': value('Number', '5')})
    sqs.receive(VisibilityTimeout=1)
    eq(len(native(sqs, 'POST', f'{sqs.name}?hide=1&wait=20&detail=full')), 1, 'the second receive')
    got, = sqs.dead_letter(sqs.name, dead, AttributeNames=['All'], MessageAttributeNames=['All'],
                           VisibilityTimeout=1)
    eq((got['MessageId'], got['MessageAttributes']), (sent['MessageId'], {'size': value('Number', '5')}))
    eq((got['Attributes']['ApproximateReceiveCount'], got['Attributes']['DeadLetterQueueSourceArn']),
       ('3', sqs.arn(sqs.name)))
    that(abs(int(got['Attributes']['SentTimestamp']) / 1000 - time.time()) < 30, got)
    again, = sqs.dead_letter(dead, last, AttributeNames=['All'])
    eq((again['MessageId'], again['Attributes']['ApproximateReceiveCount']), (sent['MessageId'], '4'))
    shown, = native(sqs, 'GET', f'{sqs.name}-last?detail=full&match_hidden=true&include_hidden=true')
    eq((shown['claims'], shown['claims_total'], shown['dead_letter']['queue']), (1, 4, sqs.name + '-dead'))


def tasks(sqs, queue, most=10):
    return sqs.json('ListMessageMoveTasks', SourceArn=sqs.arn(queue), MaxResults=most)['Results']


@check
def move_tasks(sqs):
    """Started and cancelled by SQS or natively, and shown by both."""
    dead, name = dead_letters_of(sqs, sqs.name, receives=1), sqs.name + '-dead'
    arn = {'SourceArn': sqs.arn(name)}
    sqs.refused('StartMessageMoveTask', 400, 'InvalidParameterValue', 'Dead Letter Queue', SourceArn=sqs.arn(sqs.name),
                DestinationArn=arn['SourceArn'])
    for more in {'MaxNumberOfMessagesPerSecond': 0}, {'MaxNumberOfMessagesPerSecond': 501}:
        sqs.refused('StartMessageMoveTask', 400, 'InvalidParameterValue', **arn, **more)
    sqs.refused('StartMessageMoveTask', 404, 'ResourceNotFoundException', **arn, DestinationArn=sqs.arn('nowhere'))
    eq(tasks(sqs, name), [])
    for n in range(4):
        sqs.send(f'm{n}')
    sqs.receive(MaxNumberOfMessages=10, VisibilityTimeout=1)
    sqs.until(lambda: not sqs.receive() and sqs.counts(dead) == (4, 0, 0), 20, 'four dead letters')
    # One a second, so that it can be seen and cancelled.
    task = sqs.json('StartMessageMoveTask', **arn, DestinationArn=sqs.arn(sqs.name), MaxNumberOfMessagesPerSecond=1)
    sqs.refused('StartMessageMoveTask', 400, 'InvalidParameterValue', 'already', **arn)
    shown, = tasks(sqs, name)
    eq((shown['Status'], shown['TaskHandle'], shown['DestinationArn'], shown['MaxNumberOfMessagesPerSecond']),
       ('RUNNING', task['TaskHandle'], sqs.arn(sqs.name), 1))
    eq(shown['ApproximateNumberOfMessagesToMove'], 4)
    moved = sqs.json('CancelMessageMoveTask', **task)['ApproximateNumberOfMessagesMoved']
    that(moved < 4, f'{moved} moved')
    sqs.until(lambda: tasks(sqs, name)[0]['Status'] == 'CANCELLED', 10, 'cancelled')
    that('TaskHandle' not in tasks(sqs, name)[0], tasks(sqs, name))
    native(sqs, 'POST', f'{name}/~redrive', {'to': None, 'max_per_second': 100}, 202)
    sqs.until(lambda: tasks(sqs, name)[0]['Status'] == 'COMPLETED', 10, 'the native redrive')
    newest, before = tasks(sqs, name)
    eq((newest['ApproximateNumberOfMessagesMoved'] + before['ApproximateNumberOfMessagesMoved'], sqs.counts()),
       (4, (4, 0, 0)))
    that('DestinationArn' not in newest, newest)
    eq([t['state'] for t in native(sqs, 'GET', f'{name}/~tasks')], ['done', 'cancelled'])
    got = sqs.receive(MaxNumberOfMessages=10, AttributeNames=['All'])
    eq({m['Attributes']['ApproximateReceiveCount'] for m in got}, {'1'}, 'new arrivals')
    that(all('DeadLetterQueueSourceArn' not in m['Attributes'] for m in got), got)
    sqs.json('StartMessageMoveTask', **arn, DestinationArn=sqs.arn(sqs.name))
    that('MaxNumberOfMessagesPerSecond' not in tasks(sqs, name)[0], 'a rate that nobody gave is shown')
    sqs.refused('CancelMessageMoveTask', 400, 'InvalidParameterValue', TaskHandle='x')


@check
def a_trace_continues_in_the_other_api(sqs):
    def received(*names):
        return sqs.receive(MessageAttributeNames=names, VisibilityTimeout=0, WaitTimeSeconds=20)[0].get('MessageAttributes', {})
    trace = {'traceparent': '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01', 'tracestate': 'shop=1'}
    attributes = {name: value('String', text) for name, text in trace.items()}
    for sent, expected in (attributes, trace), ({'traceparent': value('String', 'invalid')}, None):
        sqs.send(MessageAttributes=sent)
        eq(received('All'), sent)
        eq(native(sqs, 'DELETE', f'{sqs.name}?limit=1&detail=full')[0]['trace'], expected)
    for others, added in (0, ['traceparent', 'tracestate']), (9, ['traceparent']), (10, []):
        meta = {f'z{n}': 'x' for n in range(others)}
        sqs.client.call('POST', f'/v1.0/default/{sqs.name}/~messages', {'messages': [{'id': 'a', 'body': 'x', 'meta': meta, **trace}]})
        eq(list(received('All', 'trace.*')), list(meta))
        eq(list(received('All', *trace)), added + list(meta))
        eq(received(*trace), {name: attributes[name] for name in added})
