"""Requests of applications that were configured for Amazon SQS, ElasticMQ or LocalStack."""
import json

from support.assertions import eq
from conformance.sqs.clients import boto3_client
from conformance.sqs.sqs_client import check

NO_QUEUE = 'AWS.SimpleQueueService.NonExistentQueue'


@check
def urls_of_other_endpoints(sqs):
    """Without keys they name this account's queue. With keys they name another account's."""
    sqs.json('CreateQueue', QueueName=sqs.name)
    paths = [f'/queue/{sqs.name}', f'/123456789012/{sqs.name}/', f'/queue/eu-west-1/000000000000/{sqs.name}']
    owner = {'QueueName': sqs.name, 'QueueOwnerAWSAccountId': '123456789012'}
    if sqs.client.keys:
        for path in paths:
            sqs.refused('SendMessage', 400, NO_QUEUE, QueueUrl='http://localhost:4566' + path, MessageBody='x')
        sqs.refused('GetQueueUrl', 400, NO_QUEUE, **owner)
        return
    for path in paths:
        sqs.json('SendMessage', QueueUrl='http://localhost:4566' + path, MessageBody='x')
        sqs.form('SendMessage', path, MessageBody='x')
    eq(sqs.json('GetQueueUrl', **owner), {'QueueUrl': sqs.queue})
    # A receipt handle is valid under every URL of its queue.
    sqs.json('DeleteMessage', QueueUrl=paths[0], ReceiptHandle=sqs.receive(paths[1])[0]['ReceiptHandle'])
    eq(sqs.counts(), (5, 0, 0))


@check
def arns_of_other_endpoints(sqs):
    def arn(name):
        return f'arn:aws:sqs:elasticmq:{sqs.account if sqs.client.keys else 123456789012}:{name}'
    dead = sqs.name + '-dead'
    allowed = json.dumps({'redrivePermission': 'byQueue', 'sourceQueueArns': [arn(sqs.name)]})
    sqs.json('CreateQueue', QueueName=dead, Attributes={'RedriveAllowPolicy': allowed})
    rule = {'RedrivePolicy': json.dumps({'deadLetterTargetArn': arn(dead), 'maxReceiveCount': 1})}
    for _ in range(2):
        sqs.json('CreateQueue', QueueName=sqs.name, Attributes=rule)
    eq(sqs.json('ListDeadLetterSourceQueues', QueueUrl=dead), {'queueUrls': [sqs.queue]})
    sqs.json('StartMessageMoveTask', SourceArn=arn(dead), DestinationArn=arn(sqs.name))
    sqs.refused('CreateQueue', 400, 'InvalidParameterValue', QueueName=sqs.name + '-other', Attributes=rule)


@check
def a_batch_entry_without_a_timeout_releases_its_message(sqs):
    sqs.send('again')
    entry = {'Id': 'a', 'ReceiptHandle': sqs.receive(VisibilityTimeout=3600)[0]['ReceiptHandle']}
    changed = boto3_client(sqs.port).change_message_visibility_batch(QueueUrl=sqs.queue, Entries=[entry])
    eq(changed.get('Successful'), [{'Id': 'a'}])
    eq([m['Body'] for m in sqs.receive(WaitTimeSeconds=20)], ['again'])


@check
def permissions_are_statements_of_the_policy(sqs):
    def policy():
        return sqs.json('GetQueueAttributes', QueueUrl=sqs.queue, AttributeNames=['Policy']).get('Attributes', {})
    client = boto3_client(sqs.port)
    client.add_permission(QueueUrl=sqs.queue, Label='form', AWSAccountIds=['111122223333'], Actions=['SendMessage'])
    sqs.json('AddPermission', QueueUrl=sqs.queue, Label='json', AWSAccountIds=['111122223333'], Actions=['*'])
    eq([(s['Sid'], s['Action'], s['Resource']) for s in json.loads(policy()['Policy'])['Statement']],
       [('form', 'SQS:SendMessage', sqs.arn(sqs.name)), ('json', 'SQS:*', sqs.arn(sqs.name))])
    for label in 'form', 'json':
        client.remove_permission(QueueUrl=sqs.queue, Label=label)
    eq(policy(), {})
