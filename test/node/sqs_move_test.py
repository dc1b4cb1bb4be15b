#!/usr/bin/env test/python
"""deploy/sqs-import --move-messages, from one Burrow to another."""
import os
import subprocess
import sys

from support.burrow_node import ROOT, Checks, Node
from support.cluster_load import stored
from conformance.sqs import large_values
from conformance.sqs.sqs_client import Sqs

ENVIRONMENT = {'PATH': os.environ['PATH'], 'AWS_ACCESS_KEY_ID': 'any', 'AWS_SECRET_ACCESS_KEY': 'thing',
               'AWS_DEFAULT_REGION': 'us-east-1', 'AWS_EC2_METADATA_DISABLED': 'true', 'AWS_CONFIG_FILE': os.devnull,
               'AWS_SHARED_CREDENTIALS_FILE': os.devnull}
TRACE = {'AWSTraceHeader': {'DataType': 'String', 'StringValue': 'Root=1-5759e988-bd862e3fe1be46a994272793'}}
checks = Checks()


def move(source, target, *arguments):
    return subprocess.run(['/usr/bin/python3', ROOT + '/deploy/sqs-import', '--from', source, '--to', target,
                           '--move-messages', *arguments], env=ENVIRONMENT, capture_output=True, text=True, timeout=180)


def held(node, queue):
    return stored(node.http, 'default', queue, 'full')


def bodies(node, queue):
    return [m['body'] for m in held(node, queue)]


def everything_moves(source, target):
    old, new = Sqs(source.http), Sqs(target.http)
    old.json('CreateQueue', QueueName='all-plain', Attributes={'DelaySeconds': '900'})
    old.json('CreateQueue', QueueName='all.fifo', Attributes={'FifoQueue': 'true', 'ContentBasedDeduplication': 'true'})
    old.json('SendMessage', QueueUrl='all-plain', MessageBody='first <é>\r\n', MessageAttributes=large_values.LARGE,
             MessageSystemAttributes=TRACE, DelaySeconds=0)
    for n in range(25):
        old.json('SendMessage', QueueUrl='all-plain', MessageBody=str(n).ljust(300_000 * (n < 5)), DelaySeconds=0)
        old.json('SendMessage', QueueUrl='all.fifo', MessageBody=str(n // 6), MessageGroupId=f'g{n % 3}',
                 MessageDeduplicationId=str(n))

    def contents(node):
        groups = [(m['group'], m['body']) for m in held(node, 'all.fifo')]
        return bodies(node, 'all-plain'), sorted(groups, key=lambda pair: pair[0])
    before = contents(source)
    dry = move(old.endpoint, new.endpoint, '--prefix', 'all', '--dry-run')
    checks.check('a dry run only counts', 'would move about 26' in dry.stdout and contents(source) == before, dry)
    done = move(old.endpoint, new.endpoint, '--prefix', 'all')
    checks.check('all messages move, each group in order',
                 done.returncode == 0 and contents(target) == before and contents(source) == ([], []), done)
    first, = new.receive('all-plain', MaxNumberOfMessages=1, MessageAttributeNames=['All'], AttributeNames=['All'])
    checks.check('with their attributes, and without a second delay', first['MessageAttributes'] == large_values.LARGE and
                 first['Attributes']['AWSTraceHeader'] == TRACE['AWSTraceHeader']['StringValue'])


def refused_messages_stay(source, target):
    old, new = Sqs(source.http), Sqs(target.http)
    large = 'x' * 2000
    old.json('CreateQueue', QueueName='some.fifo', Attributes={'FifoQueue': 'true', 'ContentBasedDeduplication': 'true'})
    for group, body in ('a', 'before'), ('a', large), ('a', 'after'), ('b', 'other'):
        old.json('SendMessage', QueueUrl='some.fifo', MessageBody=body, MessageGroupId=group)
    old.json('SetQueueAttributes', QueueUrl='some.fifo', Attributes={'MaximumMessageSize': '1024'})
    done = move(old.endpoint, new.endpoint, '--prefix', 'some')
    checks.check('a refused message stays at the source, with the rest of its group',
                 done.returncode == 1 and 'stays at the source' in done.stderr and
                 (bodies(source, 'some.fifo'), sorted(bodies(target, 'some.fifo'))) == ([large, 'after'], ['before', 'other']), done)


def same_queue(source):
    sqs = Sqs(source.http)
    sqs.json('CreateQueue', QueueName='same')
    sqs.json('SendMessage', QueueUrl='same', MessageBody='x')
    for name, alias in ('URL', sqs.endpoint), ('node', f'http://localhost:{source.http}'):
        done = move(sqs.endpoint, alias, '--prefix', 'same')
        checks.check(f'a move to the same {name} stops and loses nothing',
                     done.returncode == 1 and 'the same' in done.stderr and bodies(source, 'same') == ['x'], done)


if __name__ == '__main__':
    with Node(arguments=['--sqs', '127.0.0.1:0']) as first_node, Node(arguments=['--sqs', '127.0.0.1:0']) as second_node:
        first_node.start()
        second_node.start()
        everything_moves(first_node, second_node)
        refused_messages_stay(first_node, second_node)
        same_queue(first_node)
    sys.exit(checks.finish())
