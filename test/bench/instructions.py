#!/usr/bin/env test/python
"""Instructions per request of two programs, counted by callgrind in all threads of one node. Needs valgrind.

usage: instructions.py --other OLD_BURROW [--requests 100] [--rounds 8] [--worker NAME | --topics]     prints a Markdown table
  --worker  the name that the native claims send
  --topics  counts Publish to topics with 1, 8 and 64 queues on their shard instead

Timers and idle threads add several per cent to a round, depending on its duration. The result is therefore the sum of
each function's lowest count in any round. Use an idle machine, and compare a program with itself to see the noise."""
import argparse
import collections
import functools
import json
import os
import re
import subprocess
import urllib.parse
from collections.abc import Sequence

from conformance.sns.sns_client import FORM, Sns
from support import burrow_node
from support.ports import free_ports
from support.zone_cluster import timed
from bodies import json_body

QUEUE, BODY = '/v1.0/bench/jobs', json_body(1024).encode()
STEPS = ('insert', 'take', 'acknowledge', 'SendMessage', 'ReceiveMessage', 'DeleteMessage')
TOPIC_SIZES = (1, 8, 64)


def read_profile(path):
    """Each function's own instructions. The line after `calls=` has the cost of the callee."""
    counts, function, previous = collections.Counter(), None, ''
    with open(path, encoding='utf-8') as lines:
        for line in lines:
            if line.startswith('fn='):
                function = line[3:]
            elif (cost := re.match(r'[-+*\d]+ (\d+)', line)) and not previous.startswith('calls='):
                counts[function] += int(cost[1])
            previous = line
    return counts


class CountedNode(burrow_node.Node):
    def __init__(self, *arguments):
        self.sqs, = free_ports(1)
        super().__init__(arguments=['--sqs', f'127.0.0.1:{self.sqs}', *arguments])
        self.profile, self.dumps = os.path.join(self.scratch, 'callgrind'), 0
        self.by = ['valgrind', '--tool=callgrind', '--instr-atstart=no', '--compress-strings=no',
                   f'--callgrind-out-file={self.profile}']

    def control(self, option):
        subprocess.run(['callgrind_control', option, str(self.process.pid)], check=True, capture_output=True)

    def count(self, requests, port=None):
        """The responses, and the profile of these requests."""
        client = burrow_node.Client(port or self.http)
        self.control('--zero')
        responses = [timed(client, *request)[0] for request in requests]
        self.control('--dump')
        client.close()
        self.dumps += 1
        return responses, read_profile(f'{self.profile}.{self.dumps}')


def sqs_request(action: str, **fields: str) -> tuple[str, str, bytes, dict[str, str]]:
    headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action}
    return 'POST', '/', json.dumps({'QueueUrl': 'jobs', **fields}).encode(), headers


def one_round(node, requests, worker):
    """The profile of each step."""
    _, insert = node.count([('POST', f'{QUEUE}/~raw', BODY)] * requests)
    named = {'Burrow-Worker': worker} if worker else {}
    claims, take = node.count([('POST', f'{QUEUE}?limit=1&hide=3600&detail=full', None, named)] * requests)
    messages = [claim.json()[0] for claim in claims]
    _, acknowledge = node.count([('DELETE', f'{QUEUE}/{m["id"]}?receipt={m["receipt"]}') for m in messages])
    _, send = node.count([sqs_request('SendMessage', MessageBody=BODY.decode())] * requests, node.sqs)
    responses, receive = node.count([sqs_request('ReceiveMessage')] * requests, node.sqs)
    handles = [response.json()['Messages'][0]['ReceiptHandle'] for response in responses]
    _, delete = node.count([sqs_request('DeleteMessage', ReceiptHandle=handle) for handle in handles], node.sqs)
    return insert, take, acknowledge, send, receive, delete


def lowest_total(profiles: Sequence[collections.Counter[str]]) -> int:
    return sum(min(profile[function] for profile in profiles) for function in profiles[0])


def measure(program, requests, rounds, worker):
    """The instructions per request of each step."""
    burrow_node.BINARY = program
    with CountedNode() as node:
        node.start(300)
        timed(burrow_node.Client(node.sqs), *sqs_request('CreateQueue', QueueName='jobs'))
        node.control('--instr=on')
        one_round(node, 10, worker)  # opens the queue and resolves symbols
        steps = zip(*[one_round(node, requests, worker) for _ in range(rounds)])
    return [lowest_total(profiles) / requests for profiles in steps]


def measure_topics(program: str, requests: int, rounds: int) -> list[float]:
    """The instructions per Publish for each of TOPIC_SIZES."""
    burrow_node.BINARY = program
    with CountedNode('--shards', '1') as node:
        node.start(300)
        sns, publishes = Sns([node.sqs]), []
        for size in TOPIC_SIZES:
            topic = sns.topic(f'-{size}')
            for number in range(size):
                sns.subscriber(topic, f'-{size}-{number}')
            publishes.append(('POST', '/', f'Action=Publish&TopicArn={topic}&Message={urllib.parse.quote_plus(BODY)}'.encode(), FORM))
        node.control('--instr=on')
        node.count(publishes * 3, node.sqs)
        return [lowest_total([node.count([publish] * requests, node.sqs)[1] for _ in range(rounds)]) / requests
                for publish in publishes]


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('--other', required=True)
    parser.add_argument('--requests', type=int, default=100)
    parser.add_argument('--rounds', type=int, default=8)
    parser.add_argument('--worker')
    parser.add_argument('--topics', action='store_true')
    options = parser.parse_args()
    count = measure_topics if options.topics else functools.partial(measure, worker=options.worker)
    steps = [f'Publish to {size}' for size in TOPIC_SIZES] if options.topics else STEPS
    columns = [count(program, options.requests, options.rounds) for program in (options.other, burrow_node.BINARY)]
    print('| Instructions per request | Other program | This program | Ratio |\n|---|---|---|---|')
    for step, other, ours in zip(steps, *columns):
        print(f'| {step} | {other:.0f} | {ours:.0f} | {ours / other:.3f} |')


if __name__ == '__main__':
    main()
