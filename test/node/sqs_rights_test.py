#!/usr/bin/env test/python
"""Who may do what over SQS: every action without a signature, by each role, by another account and by a key with a
pattern; and what was given out to a tenant that is gone. usage: sqs_rights_test.py"""
import json
import sys

from support.burrow_node import Checks, Node
from support.ports import free_ports
from support.waiting import eventually
from conformance.sqs.signed import ROLES, World

checks = Checks()
READ, TAKE, INSERT, MANAGE = {'reader', 'consumer', 'owner'}, {'consumer', 'owner'}, {'producer', 'owner'}, {'owner'}
ACTIONS = {
    'GetQueueUrl': set(ROLES), 'GetQueueAttributes': set(ROLES), 'ListQueues': set(ROLES),
    'ListDeadLetterSourceQueues': READ, 'AddPermission': MANAGE, 'RemovePermission': MANAGE,
    'ListMessageMoveTasks': READ, 'ListQueueTags': READ, 'SendMessage': INSERT, 'SendMessageBatch': INSERT,
    'ReceiveMessage': TAKE, 'ChangeMessageVisibility': TAKE, 'ChangeMessageVisibilityBatch': TAKE,
    'DeleteMessage': TAKE, 'DeleteMessageBatch': TAKE, 'SetQueueAttributes': MANAGE, 'TagQueue': MANAGE,
    'UntagQueue': MANAGE, 'StartMessageMoveTask': MANAGE, 'CancelMessageMoveTask': MANAGE, 'PurgeQueue': MANAGE,
    'DeleteQueue': MANAGE}
DENIED, NO_QUEUE = (403, 'AccessDenied'), (400, 'AWS.SimpleQueueService.NonExistentQueue')


def made(w, key, name):
    """Its URL and ARN."""
    url = w.ask(key, 'CreateQueue', QueueName=name)[1]['QueueUrl']
    return url, w.ask(key, 'GetQueueAttributes', QueueUrl=url, AttributeNames=['QueueArn'])[1]['Attributes']['QueueArn']


def received(w, key, url):
    w.ask(key, 'SendMessage', QueueUrl=url, MessageBody='x')
    return w.ask(key, 'ReceiveMessage', QueueUrl=url)[1]['Messages'][0]['ReceiptHandle']


def members_of(action, w, url):
    """A request that is right in itself, so that nothing but its sender can be refused."""
    entry = {'Id': 'a', 'MessageBody': 'x', 'ReceiptHandle': w.receipt, 'VisibilityTimeout': 1}
    return {'QueueUrl': url, 'QueueName': url.rpartition('/')[2], 'MessageBody': 'x', 'ReceiptHandle': w.receipt,
            'VisibilityTimeout': 1, 'Attributes': {'DelaySeconds': '0'} if action == 'SetQueueAttributes' else {},
            'Label': 'a', 'AWSAccountIds': ['1'], 'Actions': ['*'],
            'Tags': {'a': 'b'}, 'TagKeys': ['a'], 'SourceArn': w.dead, 'DestinationArn': w.arn, 'TaskHandle': w.task, 'Entries': [entry]}


def roles(w):
    wrong = []
    for action, allowed in ACTIONS.items():
        plain = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action}
        got = w.send(plain, json.dumps(members_of(action, w, w.url)))
        if got != (403, 'MissingAuthenticationToken'):
            wrong.append((action, 'nobody', got))
        for role in ROLES:  # the owner is the last: it may end the queue
            got = w.ask(w.keys[role], action, **members_of(action, w, w.url))
            if (got == DENIED) == (role in allowed) or got[0] == 403 and got != DENIED:
                wrong.append((action, role, got))
        made(w, w.keys['owner'], 'orders')
    checks.check(f'{len(ACTIONS)} actions are for whom the table of roles says', not wrong, wrong[:5])


def others(w):
    """Of another account, or outside of a pattern: the same answer whether the queue is there or not."""
    wrong = []
    for action in ACTIONS:
        if action in ('ListQueues', 'ListMessageMoveTasks', 'StartMessageMoveTask', 'CancelMessageMoveTask'):
            continue  # they name no queue by URL
        for key, name, wanted in (('bank', 'orders', NO_QUEUE), ('some', 'bills', DENIED)):
            there = w.url.replace('orders', name)
            got = [w.ask(w.keys[key], action, **members_of(action, w, url)) for url in (there, there + 'x')]
            # GetQueueUrl goes by the name alone, in the account of who asks.
            if got != [wanted] * 2:
                wrong.append((action, key, got))
    checks.check('queues of others are refused alike, there or not', not wrong, wrong[:5])
    for action, members in (('StartMessageMoveTask', {'SourceArn': w.dead}),
                            ('ListMessageMoveTasks', {'SourceArn': w.dead}),
                            ('CancelMessageMoveTask', {'TaskHandle': w.task})):
        got = w.ask(w.keys['bank'], action, **members)
        checks.check(f'{action} of another account\'s queue', got[0] in (400, 403, 404), got)


def gone(w):
    """A tenant is deleted, and somebody else gets its name and a queue of the same name."""
    old = w.keys['bank']
    url, arn = made(w, old, 'vault')
    receipt, link = received(w, old, url), w.presigned(old, 600, Action='GetQueueUrl', QueueName='vault')
    good = w.send({}, None, 'GET', link)[0]
    beside = w.send({'Authorization': 'Bearer ' + old['token'] + 'x'}, None, 'GET', link)
    checks.check('a bad bearer beside a good signature in the query decides', beside[0] in (400, 401, 403), beside)
    w.burrow('tenant', 'delete', 'bank', '--yes')
    eventually(lambda: all(t['tenant'] != 'bank' for t in w.burrow('tenant', 'list')), 30, interval=0.1)
    w.burrow('tenant', 'create', 'bank')
    new = w.burrow('key', 'create', 'bank')
    fresh, _ = made(w, new, 'vault')
    w.ask(new, 'SendMessage', QueueUrl=fresh, MessageBody='new')
    rule = json.dumps({'deadLetterTargetArn': arn, 'maxReceiveCount': 2})
    got = {'the old key': w.ask(old, 'ListQueues'), 'its presigned URL': w.send({}, None, 'GET', link),
           'the old queue URL': w.ask(new, 'ReceiveMessage', QueueUrl=url),
           'the old ARN': w.ask(new, 'SetQueueAttributes', QueueUrl=fresh, Attributes={'RedrivePolicy': rule}),
           'an old receipt': w.ask(new, 'DeleteMessage', QueueUrl=fresh, ReceiptHandle=receipt)}
    for name, answer in got.items():
        checks.check(f'{name} is refused', good == 200 and answer[0] in (400, 403, 404), answer)
    checks.check('the new tenant\'s message is still there',
                 len(w.ask(new, 'ReceiveMessage', QueueUrl=fresh)[1].get('Messages', [])) == 1)


def main():
    port, = free_ports(1)
    with Node(arguments=['--sqs', f'127.0.0.1:{port}', '--auth', 'keys', '--limits-requests', '0']) as node:
        node.start()
        w = World(node, port)
        owner = w.keys['owner']
        made(w, owner, 'bills')
        _, w.dead = made(w, owner, 'orders-dead')
        w.url, w.arn = made(w, owner, 'orders')
        w.ask(owner, 'SetQueueAttributes', QueueUrl='orders', Attributes={
            'RedrivePolicy': json.dumps({'deadLetterTargetArn': w.dead, 'maxReceiveCount': 9})})
        w.receipt = received(w, owner, w.url)
        w.task = w.ask(owner, 'StartMessageMoveTask', SourceArn=w.dead, DestinationArn=w.arn)[1]['TaskHandle']
        others(w)
        roles(w)
        gone(w)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
