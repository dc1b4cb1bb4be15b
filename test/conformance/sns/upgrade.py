#!/usr/bin/env test/python
"""Handles, ids, sequence numbers and ARNs of SQS and SNS while one node, and then three, are upgraded from 0.4.0.
Each stage creates such values, and checks that those of all earlier stages are unchanged and accepted."""
import sys

from support import releases
from support.assertions import eq, that
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Checks
from conformance.sns.sns_client import Sns
from conformance.sqs import shapes
from conformance.sqs.clients import dead_letters_of
from conformance.sqs.dialects import native
from conformance.sqs.sqs_client import UUID_4

FLAGS = ['--sqs', '127.0.0.1:0', '--shards', '2', '--drain', '0', '--webhooks-allow', '127.0.0.0/8']


class Values:
    """What a client has stored during one stage."""

    def __init__(self, sns: Sns) -> None:
        self.name, self.topic = sns.name, sns.topic('.fifo')
        self.subscriber = sns.new_queue('.fifo')
        self.arn = sns.subscribe(self.topic, self.subscriber)
        self.responses = self.send(sns)
        dead_letters_of(sns, self.name, receives=1)
        sns.send()
        self.held, = sns.receive(VisibilityTimeout=3600, WaitTimeSeconds=20)

    def send(self, sns: Sns) -> tuple[dict, dict, dict]:
        """Only the first call stores messages. The others are retries."""
        once = {'MessageGroupId': 'g', 'MessageDeduplicationId': self.name}
        keyed = native(sns, 'POST', 'keyed/~messages', {'messages': [{'body': 'x'}]}, Idempotency_Key=self.name)
        return sns.json('SendMessage', QueueUrl='all.fifo', MessageBody='x', **once), sns.publish(self.topic, **once), keyed

    def check_forms(self, is_upgraded: bool) -> None:
        sent, published, _ = self.responses
        for text in sent['MessageId'], published['MessageId'], self.held['MessageId'], self.arn.rpartition(':')[2]:
            eq(bool(UUID_4.match(text)), is_upgraded, text)
        eq(self.held['ReceiptHandle'].isalnum(), is_upgraded, self.held['ReceiptHandle'])

    def check_unchanged(self, sns: Sns) -> None:
        eq(self.send(sns), self.responses, 'the responses to retries')
        listed, = sns.call('ListSubscriptionsByTopic', TopicArn=self.topic)['Subscriptions']
        shown = sns.call('GetSubscriptionAttributes', SubscriptionArn=self.arn)['Attributes']
        eq({listed['SubscriptionArn'], shown['SubscriptionArn'], sns.subscribe(self.topic, self.subscriber)}, {self.arn})
        sns.json('ChangeMessageVisibility', QueueUrl=self.name, ReceiptHandle=self.held['ReceiptHandle'], VisibilityTimeout=3600)

    def consume(self, sns: Sns) -> None:
        envelope, published = sns.envelope(self.subscriber), self.responses[1]
        eq({name: envelope[name] for name in published}, published)
        that(envelope['UnsubscribeURL'].endswith(self.arn), envelope)
        sns.name, dead = self.name, self.name + '-dead'
        sns.json('ChangeMessageVisibility', QueueUrl=self.name, ReceiptHandle=self.held['ReceiptHandle'], VisibilityTimeout=0)
        letter, = sns.dead_letter(self.name, dead, VisibilityTimeout=0)
        eq((letter['MessageId'], shapes.move_back(sns)), (self.held['MessageId'], 1))
        moved, = sns.take(self.name)
        that(UUID_4.match(moved['MessageId']) and moved['MessageId'] != letter['MessageId'], moved)


def check_order(sns: Sns, stored: list[Values]) -> None:
    sent = [(values.responses[0]['MessageId'], values.responses[0]['SequenceNumber']) for values in stored]
    eq([(got['MessageId'], got['Attributes']['SequenceNumber']) for got in sns.take('all.fifo', len(sent))], sent)
    numbers = [number for _, number in sent]
    that(numbers == sorted(numbers) == sorted(numbers, key=int) and int(numbers[-1]) < 2**53, numbers)


def upgrade(cluster: Cluster) -> None:
    stored: list[Values] = []

    def connect() -> Sns:
        return Sns([member.http for member in cluster.members])

    def check_stage(name: str, is_upgraded: bool = False) -> None:
        cluster.wait(lambda: cluster.settled(len(cluster.members)), 120, name)
        connect().json('CreateQueue', QueueName='all.fifo', Attributes={'FifoQueue': 'true'})
        stored.append(Values(connect()))
        stored[-1].check_forms(is_upgraded)
        for values in stored:
            for member in cluster.members:
                values.check_unchanged(Sns([member.http]))
        print(f'checked: {name}', flush=True)

    for member in cluster.members:
        member.program = releases.program('0.4.0', sys.argv[1:])
    cluster.grow()
    check_stage('0.4.0')
    for member in cluster.members:
        member.kill()
    for member in cluster.members:
        member.program = BINARY
        member.start()
    check_stage('upgraded', is_upgraded=True)
    shapes.an_older_handle_changes_the_visibility(connect())
    check_order(connect(), stored)
    for values in stored:
        values.consume(connect())


def main() -> int:
    checks = Checks()
    for size in 1, 3:
        with Cluster(size, FLAGS) as cluster:
            upgrade(cluster)
        checks.check(f'the values that {size} nodes of 0.4.0 have issued stay valid', True)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
