#!/usr/bin/env test/python
"""A queue for each process: a topic with many subscriptions, its batches, and how a full topic makes room.

usage: large_topics_test.py [--full]     --full fills a topic on three nodes; otherwise it has 70 subscriptions on one"""
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from conformance.sns.sns_client import Sns, text
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Node
from support.cli_run import cli
from support.ports import free_ports
from support.waiting import eventually

LIMIT, SHARDS = 500, ['--shards', '4']
checks = Checks()


def start_pods(sns: Sns, topic: str, names: list[str]) -> list[str]:
    """Eight at a time create a queue and subscribe it. Returns the ARNs of the subscriptions."""
    def start(name: str) -> str:
        own = Sns(sns.ports)
        own.json('CreateQueue', QueueName=name)
        return str(own.subscribe(topic, name, RawMessageDelivery='true'))
    with ThreadPoolExecutor(8) as pool:
        subscriptions = list(pool.map(start, names))
    for _ in sns.ports:
        next(sns.clients).close()  # the node may have closed these idle connections
    return subscriptions


def subscribed_queues(sns: Sns, topic: str) -> list[str]:
    pages = sns.pages('ListSubscriptionsByTopic', 'Subscriptions', TopicArn=topic)
    return sorted(one['Endpoint'].rpartition(':')[2] for page in pages for one in page)


def subscribe_without_queues(sns: Sns, topic: str, node: Any) -> list[str]:
    """Three subscriptions that must never make room."""
    sns.subscribe(topic, 'not-created-yet')
    guarded = sns.subscriber(topic, '-guarded', RedrivePolicy=json.dumps({'deadLetterTargetArn': sns.arn('dead')}))
    waiting = sns.subscriber(topic, '-waiting')
    path = f'/v1.0/default/{sns.name}:topic/~subscriptions'
    paused, = (one['id'] for one in node.client().call('GET', path).json() if one['queue'] == waiting)
    checks.equal('a subscription is paused', node.client().call('PATCH', f'{path}/{paused}', {'paused': True}).status, 200)
    sns.publish(topic)
    for queue in (guarded, waiting):
        sns.json('DeleteQueue', QueueUrl=queue)
    return ['not-created-yet', guarded, waiting]


def batches(sns: Sns, topic: str, node: Any, pods: list[str], last: str) -> None:
    sns.call('SetSubscriptionAttributes', SubscriptionArn=last, AttributeName='FilterPolicy', AttributeValue='{"to": ["b"]}')
    entries = [{'Id': name, 'Message': name, 'MessageAttributes': {'to': text(name)}} for name in 'abc']
    result = sns.call('PublishBatch', TopicArn=topic, PublishBatchRequestEntries=entries)
    checks.equal('PublishBatch stores every entry', [one['Id'] for one in result['Successful']], list('abc'))
    request = (f'/v1.0/default/{sns.name}:topic/~messages', {'messages': [{'body': name} for name in 'de']}, {'Idempotency-Key': 'k'})
    first, again = ([one['id'] for one in node.client().call('POST', *request).json()['results']] for _ in range(2))
    checks.equal('a repeated batch has the same ids', again, first)
    checks.check('every queue gets each message once', eventually(lambda: all(sns.counts(pod)[0] == 5 for pod in pods[:-1]), 120))
    checks.equal('with its body', sorted(sns.bodies(pods[-2], 5)), list('abcde'))
    checks.equal('the filter of the last subscription applies', sns.bodies(pods[-1], 1), ['b'])


def large_topic(node: Node, port: int) -> None:
    sns = Sns([port])
    topic, pods = sns.topic(), [f'pod-{number}' for number in range(70)]
    batches(sns, topic, node, pods, start_pods(sns, topic, pods)[-1])


def full_topic(nodes: list[Any], ports: list[int]) -> None:
    sns = Sns(ports)
    topic = sns.topic()
    kept = subscribe_without_queues(sns, topic, nodes[0])
    pods = [f'pod-{number}' for number in range(LIMIT - len(kept))]
    last = start_pods(sns, topic, pods)[-1]
    sns.fails('Subscribe', 403, 'SubscriptionLimitExceeded', str(LIMIT), TopicArn=topic, Protocol='sqs', Endpoint=sns.arn('more'))
    checks.equal('the pages list all subscriptions', subscribed_queues(sns, topic), sorted(kept + pods))
    checks.check('doctor warns', eventually(lambda: f'of at most {LIMIT} subscriptions' in cli(nodes[0], 'doctor').stdout, 120))
    batches(sns, topic, nodes[0], pods, last)

    stopped, started = pods[:20], [f'new-{number}' for number in range(20)]
    for pod in stopped:
        sns.json('DeleteQueue', QueueUrl=pod)
    start_pods(sns, topic, started)
    checks.equal('only abandoned subscriptions make room', subscribed_queues(sns, topic), sorted(kept + pods[20:] + started))
    checks.check('each is logged', eventually(lambda: sum(node.log_tail(10**6).count('to make room') for node in nodes) == 20))
    sns.call('DeleteTopic', TopicArn=topic)


def full_account() -> None:
    ports = free_ports(1)
    with Node(arguments=[*SHARDS, '--sqs', f'127.0.0.1:{ports[0]}', '--limits-subscriptions', '2']) as node:
        node.start()
        sns = Sns(ports)
        topic = sns.topic()
        running, stopped = sns.subscriber(topic, '-a'), sns.subscriber(topic, '-b')
        sns.fails('Subscribe', 403, 'SubscriptionLimitExceeded', 'account', TopicArn=topic, Protocol='sqs', Endpoint=sns.arn('more'))
        sns.json('DeleteQueue', QueueUrl=stopped)
        started = sns.subscriber(topic, '-c')
        checks.equal('a full account makes room too', subscribed_queues(sns, topic), [running, started])


def main() -> None:
    full_account()
    ports = free_ports(3)
    if '--full' not in sys.argv:
        with Node(arguments=[*SHARDS, '--sqs', f'127.0.0.1:{ports[0]}']) as node:
            node.start()
            return large_topic(node, ports[0])
    with Cluster(arguments=SHARDS) as cluster:
        for member, port in zip(cluster.members, ports):
            member.arguments += ['--sqs', f'127.0.0.1:{port}']
        cluster.form()
        cluster.wait(cluster.settled, 180, 'three voters')
        full_topic(cluster.members, ports)


if __name__ == '__main__':
    main()
    sys.exit(checks.finish())
