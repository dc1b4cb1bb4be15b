"""Crashes, elections and the limits of an account."""
import concurrent.futures
import http.client
import json
import threading

from support.assertions import Failed, eq, that
from support.matrix import Node
from conformance.sns.sns_client import Sns, text
from conformance.sqs.sqs_client import Refused


def topics_and_copies_survive_a_crash(node):
    sns = Sns([node.sqs])
    topic = sns.topic('.fifo')
    queue = sns.subscriber(topic, '.fifo', FilterPolicy='{"colour": ["red"]}')

    def publish(client, colour, deduplication):
        return client.publish(topic, colour, Subject='s', MessageGroupId='g', MessageDeduplicationId=deduplication,
                              MessageAttributes={'colour': text(colour)})
    first = publish(sns, 'red', '1')
    node.kill()
    node.start()
    sns = Sns([node.sqs])
    eq(publish(sns, 'red', '1'), first)
    publish(sns, 'blue', '2')
    second = publish(sns, 'red', '3')
    eq([(one['MessageId'], one['Subject']) for one in map(json.loads, sns.bodies(queue, 2))],
       [(first['MessageId'], 's'), (second['MessageId'], 's')])


def first_refusal(attempt):
    for number in range(300):
        try:
            attempt(number)
        except Refused as why:
            return why.status, why.name
    raise Failed('no request was refused')


def quotas_have_their_own_errors(_):
    with Node(['--limits-queues', '12', '--limits-subscriptions', '2', '--limits-stored-bytes', '1MiB'], sqs=True) as node:
        node.start()
        sns = Sns([node.sqs])
        topic = sns.topic()
        sns.subscriber(topic)
        eq(first_refusal(lambda n: sns.subscribe(topic, f'q{n}')), (403, 'SubscriptionLimitExceeded'))
        eq(first_refusal(lambda n: sns.topic(f'-{n}')), (403, 'TopicLimitExceeded'))
        eq(first_refusal(lambda _: sns.publish(topic, 'x' * 200_000)), (403, 'OverLimit'))


def the_rate_limit_is_throttling(_):
    with Node(['--limits-requests', '5'], sqs=True) as node:
        node.start()
        sns = Sns([node.sqs])
        eq(first_refusal(lambda _: sns.call('ListTopics')), (400, 'Throttling'))


def publish_until(stopped, sns, topic, confirmed):
    """One group. A publish with an unknown outcome is repeated with its deduplication id, as an SDK does."""
    while not stopped.is_set():
        body = f'{sns.name} {len(confirmed):05}'

        def is_confirmed():
            try:
                return sns.publish(topic, body, MessageGroupId=sns.name, MessageDeduplicationId=body.replace(' ', '-'))
            except (OSError, http.client.HTTPException):
                return False
            except Refused as why:
                return eq(why.name, 'ServiceUnavailable')
        sns.until(is_confirmed, 60, 'a publish')
        confirmed.append(body)
        stopped.wait(0.02)


def each_confirmed_publish_arrives_once_through_an_election(cluster):
    sns = Sns([m.front for m in cluster.members])
    topic = sns.topic('.fifo')
    queues = [sns.raw_subscriber(topic, f'-{n}.fifo') for n in range(3)]
    zone = sns.native('GET', f'{sns.name}.fifo:topic/~settings').headers['burrow-zone']
    leader = next(m for m in cluster.members if m.zone == zone)
    ports = [m.front for m in cluster.members if m is not leader]
    stopped, groups = threading.Event(), [[], []]
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        publishers = [pool.submit(publish_until, stopped, Sns(ports), topic, confirmed) for confirmed in groups]
        try:
            sns.until(lambda: min(map(len, groups)) >= 5, 60, 'publishes before the crash')
            leader.kill()
            before = max(map(len, groups))
            sns.until(lambda: min(map(len, groups)) >= before + 10, 90, 'publishes after the crash')
        finally:
            stopped.set()
            for publisher in publishers:
                publisher.result()
    for queue in queues:
        got = Sns(ports).bodies(queue, sum(map(len, groups)))
        that(sorted(got, key=lambda body: body.split()[0]) == sorted(sum(groups, [])), f'{queue} has {got}')
