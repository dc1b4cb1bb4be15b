#!/usr/bin/env test/python
"""deploy/sqs-import --move-messages --topics, from one Burrow to another."""
import json
import os
import subprocess
import sys

import boto3

from support.burrow_node import ROOT, Checks, Node
from support.cluster_load import stored
from support.waiting import wait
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


def dead_letters(source: Node, target: Node) -> None:
    old, new = Sqs(source.http), Sqs(target.http)
    for suffix, fifo in ('', {}), ('.fifo', {'FifoQueue': 'true', 'ContentBasedDeduplication': 'true'}):
        dead, queues = 'dl-dead' + suffix, ['dl-a' + suffix, 'dl-b' + suffix]
        old.json('CreateQueue', QueueName=dead, Attributes=fifo)
        for queue in queues:
            rule = json.dumps({'deadLetterTargetArn': old.arn(dead), 'maxReceiveCount': 1})
            old.json('CreateQueue', QueueName=queue, Attributes={**fifo, 'RedrivePolicy': rule})
            for n in '12':
                old.json('SendMessage', QueueUrl=queue, MessageBody=queue + n, MessageGroupId=n, MessageSystemAttributes=TRACE)
            wait(lambda: not old.receive(queue, VisibilityTimeout=0) and not held(source, queue), 'the dead letters')
        wait(lambda: len(held(source, dead)) == 4, 'their arrival')
        done = move(old.endpoint, new.endpoint, '--prefix', 'dl-')
        checks.check(f'{dead} is moved', done.returncode == 0 and len(held(target, dead)) == 4, done)
        new.json('StartMessageMoveTask', SourceArn=new.arn(dead))
        wait(lambda: all(sorted(bodies(target, queue)) == [queue + '1', queue + '2'] for queue in queues), 'the redrive')
        checks.equal('and redriven to its sources', new.receive(queues[0], AttributeNames=['All'])[0]['Attributes']['AWSTraceHeader'],
                     TRACE['AWSTraceHeader']['StringValue'])
    for arn in 'dl-a', new.arn('dl-dead'), new.arn('dl-a.fifo'):
        origin = {'DeadLetterQueueSourceArn': {'DataType': 'String', 'StringValue': arn}}
        sent = new.json('SendMessageBatch', QueueUrl='dl-dead', Entries=[{'Id': 'a', 'MessageBody': 'x', 'MessageSystemAttributes': origin}])
        checks.equal(f'{arn} is no source', [one['Code'] for one in sent['Failed']], ['InvalidParameterValue'])
    old.json('SendMessage', QueueUrl='dl-dead', MessageBody='sent directly')
    done = move(old.endpoint, new.endpoint, '--prefix', 'dl-dead')
    checks.check('a message without a source is counted', '1 messages have no DeadLetterQueueSourceArn' in done.stderr, done)


def topics(source: Node, target: Node) -> None:
    old, new = Sqs(source.http), Sqs(target.http)
    old_sns, new_sns = (boto3.client('sns', endpoint_url=sqs.endpoint, region_name='us-east-1', aws_access_key_id='any',
                                     aws_secret_access_key='any') for sqs in (old, new))
    tags = [{'Key': 'team', 'Value': 'blue'}]
    topic = old_sns.create_topic(Name='t-events', Attributes={'DisplayName': 'Events'}, Tags=tags)['TopicArn']
    ordered = old_sns.create_topic(Name='t.fifo', Attributes={'FifoTopic': 'true', 'ContentBasedDeduplication': 'true'})['TopicArn']
    for queue in 't-large', 't-dead':
        old.json('CreateQueue', QueueName=queue)
    subscription = old_sns.subscribe(TopicArn=topic, Protocol='sqs', Endpoint=old.arn('t-large'), Attributes={
        'RawMessageDelivery': 'true', 'FilterPolicyScope': 'MessageBody', 'FilterPolicy': '{"a": {"b": [1]}}',
        'RedrivePolicy': json.dumps({'deadLetterTargetArn': old.arn('t-dead')})})['SubscriptionArn']
    command = old.endpoint, new.endpoint, '--prefix', 't', '--topics'
    dry = move(*command, '--dry-run')
    checks.check('a dry run creates no topic', dry.returncode == 0 and '2 topics' in dry.stdout and not new_sns.list_topics()['Topics'], dry)
    for run in 'the first run', 'a second run':
        done = move(*command)
        checks.check(f'{run} succeeds', done.returncode == 0, done)
        before, after = ([*(sns.get_topic_attributes(TopicArn=arn)['Attributes'] for arn in (topic, ordered)),
                          *({**sns.get_subscription_attributes(SubscriptionArn=one['SubscriptionArn'])['Attributes'], 'SubscriptionArn': ''}
                            for one in sns.list_subscriptions()['Subscriptions']),
                          sns.list_tags_for_resource(ResourceArn=topic)['Tags']] for sns in (old_sns, new_sns))
        checks.equal('and reproduces the topics', after, before)
        for name, value in ('FilterPolicy', '{"a": [{"exists": false}]}'), ('FilterPolicyScope', 'MessageAttributes'):
            old_sns.set_subscription_attributes(SubscriptionArn=subscription, AttributeName=name, AttributeValue=value)
    old_sns.subscribe(TopicArn=topic, Protocol='sqs', Endpoint=old.arn('absent'))
    dry = move(*command, '--dry-run')
    checks.check('a subscription that is left out is named', dry.returncode == 1 and 'sqs absent is not imported' in dry.stderr, dry)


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
        dead_letters(first_node, second_node)
        topics(first_node, second_node)
        same_queue(first_node)
    sys.exit(checks.finish())
