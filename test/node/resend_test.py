#!/usr/bin/env test/python
"""What a node does with outdated knowledge, on three nodes: a layout of a deleted queue, and a leader that has died.

usage: resend_test.py     prints `N passed, N failed`"""
import concurrent.futures
import itertools
import signal
import sys
import time

from support.burrow_node import Checks
from support.partitioned import EvenCluster, call_when_led, configure, stats_of
from support.zone_cluster import PATIENCE, metric

checks = Checks()
BATCH = {'messages': [{'body': 'first'}, {'body': 'second'}]}


def sqs(member, action, **fields):
    headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': f'AmazonSQS.{action}'}
    return member.client(PATIENCE).call('POST', '/', fields, headers).json()


def stale_layout(c):
    queue, stale = 'shop/reused', c[1].client(PATIENCE)
    configure(c.endpoints[:1], queue, partitions=2)
    lifo = f'/v1.0/{queue}?limit=1&hide=60&order=lifo&detail=full'
    checks.check('a partitioned queue refuses order=lifo', stale.call('POST', lifo).status == 400)
    call_when_led(c.endpoints[:1], 'DELETE', f'{queue}/~settings?purge=true')
    call_when_led(c.endpoints[:1], 'POST', f'{queue}/~messages', BATCH)
    response = stale.call('POST', lifo)
    checks.check('a new queue of that name accepts it at a node that knew the old one',
                 response.status == 200 and response.json()[0]['body'] == 'second', response.body)


def queues_led_by(c, leader):
    """Yields the name and URL of new SQS queues."""
    for n in itertools.count():
        url = sqs(leader, 'CreateQueue', QueueName=f'polled-{n}')['QueueUrl']
        name = f'default/polled-{n}'
        call_when_led(c.endpoints, 'PUT', f'{name}/warm', 'so that the next insert needs no read')
        if call_when_led(c.endpoints, 'DELETE', f'{name}/warm').headers['burrow-zone'] == leader.zone:
            yield name, url


def resent_polls(c):
    """The followers are stopped, so the leader cannot respond. They find its last entries in their sockets."""
    leader = next(m for m in c.members if m.name == c.terms(c[0])[1][0])
    gateway, other = [m for m in c.members if m is not leader]
    (native, _), (amazon, url) = itertools.islice(queues_led_by(c, leader), 2)

    def poll_native():
        response = gateway.client(PATIENCE).call('POST', f'/v1.0/{native}?limit=1&hide=600&wait=20&detail=full')
        return [message['body'] for message in response.json()] if response.status == 200 else response.body

    def poll_sqs():
        response = sqs(gateway, 'ReceiveMessage', QueueUrl=url, WaitTimeSeconds=20, VisibilityTimeout=600)
        return [message['Body'] for message in response['Messages']] if 'Messages' in response else response

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        polls = {native: pool.submit(poll_native), amazon: pool.submit(poll_sqs)}
        c.wait(lambda: metric(leader, 'burrow_waiters') == 2, PATIENCE, 'both polls to be held')
        proposals = metric(leader, 'burrow_shard_proposals_total')
        for follower in (gateway, other):
            follower.send(signal.SIGSTOP)
        for queue in polls:
            pool.submit(leader.client(PATIENCE).call, 'POST', f'/v1.0/{queue}/~messages', BATCH)
        c.wait(lambda: metric(leader, 'burrow_shard_proposals_total') >= proposals + 4, PATIENCE, 'inserts and claims')
        time.sleep(0.2)  # for the leader to write to its sockets
        leader.kill()
        for follower in (gateway, other):
            follower.send(signal.SIGCONT)
        for queue, poll in polls.items():
            bodies, stats = poll.result(), stats_of([gateway.endpoint], queue)
            checks.check(f'{queue}: the resent poll returns the first claim, and makes no other',
                         bodies == ['first'] and (stats['claimed'], stats['visible']) == (1, 1), (bodies, stats))


def main():
    with EvenCluster(3, 2, ['--sqs=127.0.0.1:0']) as c:
        c.start()
        stale_layout(c)
        resent_polls(c)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
