"""Queues that the Zaqar API shares with the native API and SQS."""
import base64

from support.assertions import eq
from conformance.sqs.sqs_client import Sqs
from conformance.zaqar.zaqar_client import DEFAULTS, Zaqar, bodies, check, until

Q = Zaqar.queue


@check
def a_posted_body_keeps_its_bytes(z):
    text = '{"b" : 1.50e+3,\n "a": "\\u00e9é"}'.encode()
    path, = z.call(201, 'POST', Q + '/messages', b'{"messages": [{"body": ' + text + b' }]}').json()['resources']
    stored = z.native(200, 'GET', 'q/' + path.rsplit('/', 1)[1] + '?detail=body')
    eq((stored.body, stored.headers['content-type']), (text, 'application/json'))
    eq(z.call(200, 'GET', path).body.count(text), 1)


@check
def native_bodies_and_names(z):
    for name, body in (('json', b'{"n": 1}'), ('text', b'plain "text"'), ('binary', b'\xff\x00'), ('a%2Cb%3D%3F', b'')):
        z.native(201, 'PUT', f'q/{name}?ttl=0', body)
    claim, messages = z.claim()
    eq(bodies(messages), [{'n': 1}, 'plain "text"', {'base64': base64.b64encode(b'\xff\x00').decode()}, ''])
    eq((messages[3]['id'], messages[3]['ttl']), ('a%2Cb%3D%3F', 1209600))
    eq(bodies(z.messages('ids=' + messages[3]['id'].replace('%', '%25'))), [''])
    z.call(204, 'DELETE', messages[3]['href'])
    eq((len(z.get(claim)['messages']), z.names()), (3, ['q']))
    z.call(204, 'DELETE', Q)
    eq(z.counts(), (0, 0, 0))


@check
def settings_are_shared(z):
    z.create({'a': 1, '_default_message_ttl': 100, '_default_message_delay': 7})
    settings = z.native(200, 'GET', 'q/~settings').json()
    eq((settings['default_ttl'], settings['default_hide'], settings['labels']), (100, 7, {}))
    z.native(200, 'PUT', 'q/~settings', {'default_ttl': 5, 'dead_letter': {'queue': 'dead', 'max_claims': 4}})
    eq(z.patch(200, ('add', 'b', 2)),
       {**DEFAULTS, 'a': 1, 'b': 2, '_default_message_ttl': 5, '_dead_letter_queue': 'dead', '_max_claim_count': 4})


@check
def full_and_paused_queues_are_503(z):
    z.configure(max_messages=2)
    z.post(1)
    z.call(503, 'POST', Q + '/messages', {'messages': [{'body': 2}, {'body': 3}]})
    z.configure(paused={'insert': True, 'take': True})
    z.call(503, 'POST', Q + '/messages', {'messages': [{'body': 2}]})
    z.call(503, 'POST', Q + '/claims')
    z.call(503, 'DELETE', Q + '/messages?pop=1')
    eq(bodies(z.messages()), [1])


@check
def other_native_limits_are_400_or_403(z):
    z.configure(max_body=5, max_ttl=100, require_receipt=True)
    for message in ({'body': 'too long'}, {'body': 1, 'ttl': 101}):
        z.call(400, 'POST', Q + '/messages', {'messages': [message]})
    path, = z.post(1)
    z.call(403, 'DELETE', path)
    z.call(204, 'DELETE', z.claim(ttl=60)[1][0]['href'])


def with_sqs(node):
    """The SQS client uses the account `default`."""
    z, sqs = Zaqar([node.zaqar], 'default'), Sqs(node.sqs).json
    z.create({'colour': 'green'})
    url = sqs('GetQueueUrl', QueueName='q')['QueueUrl']
    eq(sqs('ListQueueTags', QueueUrl=url).get('Tags', {}), {})
    z.post({'from': 'zaqar'})
    eq([m['Body'] for m in sqs('ReceiveMessage', QueueUrl=url)['Messages']], ['{"from": "zaqar"}'])
    fifo = sqs('CreateQueue', QueueName='a.fifo', Attributes={'FifoQueue': 'true'})['QueueUrl']
    sqs('SendMessage', QueueUrl=fifo, MessageBody='from sqs', MessageGroupId='g', MessageDeduplicationId='1',
        MessageAttributes={'large': {'DataType': 'String', 'StringValue': 'x' * 10000}})
    eq((z.names(), bodies(z.claim(queue='/v2/queues/a.fifo')[1])), (['q'], ['from sqs']))


def subscriptions_copy_sqs_sends(node):
    z, sqs = Zaqar([node.zaqar], 'default'), Sqs(node.sqs).json
    source, target = (sqs('CreateQueue', QueueName=name)['QueueUrl'] for name in ('fan', 'fan-out'))
    z.subscribe('queue:fan-out', queue='/v2/queues/fan')
    attributes = {'kind': {'DataType': 'String', 'StringValue': 'x' * 10000}}
    sqs('SendMessage', QueueUrl=source, MessageBody='one', MessageAttributes=attributes)
    sqs('SendMessageBatch', QueueUrl=source, Entries=[{'Id': body, 'MessageBody': body} for body in ('two', 'three')])
    until(lambda: z.counts('/v2/queues/fan-out')[2] == 3, 'the copies')
    copies = sqs('ReceiveMessage', QueueUrl=target, MaxNumberOfMessages=10, MessageAttributeNames=['All'])['Messages']
    eq(([m['Body'] for m in copies], copies[0]['MessageAttributes']), (['one', 'two', 'three'], attributes))
    eq((sqs('ListQueues', QueueNamePrefix='fan')['QueueUrls'], z.names('name=fan')), ([source, target], ['fan', 'fan-out']))
    sqs('DeleteQueue', QueueUrl=source)
    eq(z.native(200, 'GET', 'fan/~subscriptions').json(), [])
    sqs('DeleteQueue', QueueUrl=target)
