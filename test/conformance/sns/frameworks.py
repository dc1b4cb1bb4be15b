"""The requests of frameworks that Debian does not have, sent with boto3. Each sequence runs twice, in two processes at
once, as when two instances of an application start and then restart. It returns the ARNs that it has found.

usage: frameworks.py SEQUENCE ENDPOINT NAME     one of those processes
"""
import json
import os
import re
import subprocess
import sys

from support.assertions import eq, that
from support.burrow_node import ROOT
from conformance.sns.sns_client import long_rule, tags, text

RAW = {'RawMessageDelivery': 'true'}
RUNS = 4


class Application:
    def __init__(self, endpoint, name):
        import boto3
        self.sns, self.sqs, self.sts = (boto3.client(service, endpoint_url=endpoint) for service in ('sns', 'sqs', 'sts'))
        self.name = name

    def queue_arn(self, name):
        url = self.sqs.create_queue(QueueName=name)['QueueUrl']
        return self.sqs.get_queue_attributes(QueueUrl=url, AttributeNames=['QueueArn'])['Attributes']['QueueArn']

    def find_topic(self):
        pages = self.sns.get_paginator('list_topics').paginate()
        return next((t['TopicArn'] for page in pages for t in page['Topics'] if t['TopicArn'].endswith(':' + self.name)), None)

    def subscribe(self, topic, queue, **more):
        return self.sns.subscribe(TopicArn=topic, Protocol='sqs', Endpoint=queue, **more)['SubscriptionArn']

    def masstransit(self):
        topic = self.find_topic() or self.sns.create_topic(Name=self.name)['TopicArn']
        eq(self.sns.get_topic_attributes(TopicArn=topic)['Attributes']['TopicArn'], topic)
        queue = self.queue_arn(self.name)
        try:
            subscription = self.subscribe(topic, queue, Attributes=RAW)
        except self.sns.exceptions.InvalidParameterException as why:
            that('exists' in str(why), why)
            subscription, = (one['SubscriptionArn'] for one in self.sns.list_subscriptions_by_topic(TopicArn=topic)['Subscriptions']
                             if (one['Endpoint'], one['Protocol']) == (queue, 'sqs'))
            if self.sns.get_subscription_attributes(SubscriptionArn=subscription)['Attributes']['RawMessageDelivery'] != 'true':
                self.sns.set_subscription_attributes(SubscriptionArn=subscription, AttributeName='RawMessageDelivery',
                                                     AttributeValue='true')
        entry = {'Id': '0', 'Message': 'event', 'MessageAttributes': {'Content-Type': text('application/vnd.masstransit+json')}}
        eq(self.sns.publish_batch(TopicArn=topic, PublishBatchRequestEntries=[entry])['Failed'], [])
        return topic, subscription

    def nservicebus(self):
        if not self.find_topic():
            self.sns.create_topic(Name=self.name)
        topic = self.find_topic()
        subscription = self.subscribe(topic, self.queue_arn(self.name), Attributes=RAW, ReturnSubscriptionArn=True)
        self.sns.publish(TopicArn=topic, Message='event', MessageAttributes={'NServiceBus.AmazonSQS.Headers': text('{}')})
        return topic, subscription

    def dapr(self):
        account = self.sts.get_caller_identity()['Account']
        topic, queue = (f'arn:aws:{service}:us-east-1:{account}:{self.name}' for service in ('sns', 'sqs'))
        try:
            self.sns.get_topic_attributes(TopicArn=topic)
        except self.sns.exceptions.NotFoundException:
            eq(self.sns.create_topic(Name=self.name, Tags=tags(**{'dapr-topic-name': self.name}))['TopicArn'], topic)
        eq(self.queue_arn(self.name), queue)
        subscription = self.subscribe(topic, queue, ReturnSubscriptionArn=True)
        self.sns.publish(TopicArn=topic, Message='event')
        return topic, subscription

    def celery(self):
        topic = self.sns.create_topic(Name=self.name, Attributes={'FifoTopic': 'False'},
                                      Tags=tags(ManagedBy='Celery/Kombu', Description='Fanout'))['TopicArn']
        self.subscribe(topic, self.queue_arn(f'{self.name}-{os.getpid()}'), ReturnSubscriptionArn=True)
        for one in self.sns.list_subscriptions_by_topic(TopicArn=topic)['Subscriptions']:
            try:
                self.sqs.get_queue_url(QueueName=one['Endpoint'].rpartition(':')[2])
            except self.sqs.exceptions.QueueDoesNotExist:
                self.sns.unsubscribe(SubscriptionArn=one['SubscriptionArn'])
        return (topic,)

    def watermill(self):
        topic = self.sns.create_topic(Name=self.name)['TopicArn']
        subscription = self.subscribe(topic, self.queue_arn(self.name), Attributes=RAW)
        self.sns.publish(TopicArn=topic, Message='event', MessageAttributes={'_watermill_message_uuid': text('1')})
        return topic, subscription


def client_environment():
    """The import reads the corner, which is not chosen yet when this module is loaded."""
    from conformance.sqs import clients
    return {**os.environ, **clients.SIGNED}


def run_at_once(sns, sequence):
    """Returns the ARNs, which all runs must agree on."""
    endpoints = [sns.endpoint.replace(str(sns.port), str(port)) for port in (sns.ports[0], sns.ports[-1])]
    processes = [subprocess.Popen([sys.executable, __file__, sequence, endpoint, sns.name], env=client_environment(), text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
                 for endpoint in endpoints]
    try:
        eq([process.stdout.readline() for process in processes], ['ready\n'] * 2)
        for process in processes:
            print(file=process.stdin, flush=True)
        lines = [line for process in processes for line in process.communicate(timeout=120)[0].splitlines()]
    finally:
        for process in processes:
            process.kill()
    that(len(lines) == RUNS and len(set(lines)) == 1, '\n'.join(lines))
    return json.loads(lines[0])


@long_rule
def framework_masstransit_corrects_an_existing_subscription(sns):
    topic = sns.topic()
    subscription = sns.subscribe(topic, sns.new_queue())
    eq(run_at_once(sns, 'masstransit'), [topic, subscription])
    eq(sns.bodies(sns.name, RUNS), ['event'] * RUNS)


@long_rule
def framework_masstransit_starts_from_nothing(sns):
    run_at_once(sns, 'masstransit')
    eq(sns.bodies(sns.name, RUNS), ['event'] * RUNS)


@long_rule
def framework_nservicebus_pages_to_its_topic(sns):
    for n in range(101):
        sns.topic(f'-{n}')  # these come first in the list
    run_at_once(sns, 'nservicebus')
    eq(sns.bodies(sns.name, RUNS), ['event'] * RUNS)


@long_rule
def framework_dapr_builds_its_arns(sns):
    topic, _ = run_at_once(sns, 'dapr')
    eq({(one['TopicArn'], one['Message']) for one in map(json.loads, sns.bodies(sns.name, RUNS))}, {(topic, 'event')})


@long_rule
def framework_celery_unsubscribes_workers_that_are_gone(sns):
    topic = sns.call('CreateTopic', Name=sns.name, Tags=tags(ManagedBy='Celery/Kombu', Description='Fanout'))['TopicArn']
    gone = sns.subscriber(topic, '-gone')
    sns.json('DeleteQueue', QueueUrl=gone)
    run_at_once(sns, 'celery')
    workers = [one['Endpoint'].rpartition(':')[2] for one in sns.call('ListSubscriptionsByTopic', TopicArn=topic)['Subscriptions']]
    that(len(workers) == 2 and gone not in workers, workers)
    sns.publish(topic, 'ping')
    eq([sns.envelope(worker)['Message'] for worker in workers], ['ping'] * 2)


@long_rule
def framework_watermill_names_its_queue_after_its_topic(sns):
    run_at_once(sns, 'watermill')
    eq([one['MessageAttributes']['_watermill_message_uuid'] for one in sns.take(sns.name, RUNS)], [text('1')] * RUNS)


@long_rule
def the_example_of_the_manual_works(sns):
    with open(os.path.join(ROOT, 'deploy/manual/sns.md'), encoding='utf-8') as page:
        code, output = re.search(r'```python\n(.*?)```.*?```\n(.*?)```', page.read(), re.S).groups()
    done = subprocess.run([sys.executable, '-c', code.replace('http://127.0.0.1:9324', sns.endpoint)], env=client_environment(),
                          capture_output=True, text=True, timeout=120)
    eq(done.stdout, output, done.stderr)


if __name__ == '__main__':
    application = Application(*sys.argv[2:])
    print('ready', flush=True)
    sys.stdin.readline()
    for _ in range(RUNS // 2):
        print(json.dumps(getattr(application, sys.argv[1])()))
