#!/usr/bin/env test/python
"""Back-off, rates and long delays as unchanged SQS and Zaqar clients see them.
usage: job_clients_test.py [--full | --timing]
  --full    adds sqs-consumer from npm, and Celery on three nodes
  --timing  measures the share of its rate that a queue reaches, and the cost of a million delayed messages"""
import concurrent.futures
import contextlib
import itertools
import json
import os
import statistics
import subprocess
import sys
import time
import uuid

import boto3
import botocore.exceptions

from support.burrow_node import ROOT, Checks, Client, Node
from support.partitioned import EvenCluster, configure, stats_of
from support.ports import free_ports
from support.resource_usage import process_figure, series

CLIENTS, DAY = ROOT + '/test/conformance/sqs', 86400
os.environ.update(AWS_ACCESS_KEY_ID='any', AWS_SECRET_ACCESS_KEY='thing', AWS_DEFAULT_REGION='us-east-1',
                  AWS_EC2_METADATA_DISABLED='true', AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull,
                  PYTHONDONTWRITEBYTECODE='1')
checks = Checks()
check = checks.check


def queue_with_back_off(node, sqs, name):
    url = sqs.create_queue(QueueName=name)['QueueUrl']
    node.client().call('PATCH', f'/v1.0/default/{name}/~settings', {'retry_delay': 1})
    sqs.send_message(QueueUrl=url, MessageBody='fails')
    return url


def check_gaps(client, times):
    """Only lower limits hold on a busy machine. The times are taken before each failure is reported."""
    gaps = [later - earlier for earlier, later in itertools.pairwise(times)]
    check(f'{client} sees growing gaps between receives', len(gaps) > 1 and all(gap >= 0.99 * 2 ** n for n, gap in enumerate(gaps)),
          gaps)


def boto3_backs_off(node, sqs):
    url, times = queue_with_back_off(node, sqs, 'boto3'), []
    for _ in range(3):
        received, = sqs.receive_message(QueueUrl=url, WaitTimeSeconds=20)['Messages']
        times.append(time.time())
        sqs.change_message_visibility(QueueUrl=url, ReceiptHandle=received['ReceiptHandle'], VisibilityTimeout=0)
    check_gaps('boto3', times)


def redrive_policy(node, sqs):
    def settle(outcome):
        claimed, = node.client().call('POST', '/v1.0/default/work?hide=60&limit=1&detail=full').json()
        entry = {'id': claimed['id'], 'receipt': claimed['receipt'], 'outcome': outcome}
        return node.client().call('POST', '/v1.0/default/work/~settle', {'messages': [entry]}).json()['results'][0]

    dead = sqs.create_queue(QueueName='work-dead')['QueueUrl']
    policy = {'deadLetterTargetArn': 'arn:aws:sqs:us-east-1:000000000000:work-dead', 'maxReceiveCount': 1}
    url = sqs.create_queue(QueueName='work', Attributes={'RedrivePolicy': json.dumps(policy)})['QueueUrl']
    for outcome in ('retry', 'reject', 'no target'):
        sqs.send_message(QueueUrl=url, MessageBody=outcome)
    for outcome in ('retry', 'reject'):
        state = settle(outcome).get('state')
        moved = sqs.receive_message(QueueUrl=dead, WaitTimeSeconds=20, VisibilityTimeout=600).get('Messages', [])
        check(f'under a RedrivePolicy, {outcome} moves a job at once', (state, [m['Body'] for m in moved]) == ('dead', [outcome]))
    sqs.delete_queue(QueueUrl=dead)
    check('but only if the target exists', settle('reject')['status'] == 409)


def zaqar_rate(node, zaqar):
    def call(path, body):
        return zaqar.call('POST', '/v2/queues/paced/' + path, body, {'Client-ID': str(uuid.uuid4()), 'X-Project-Id': 'cloud'})

    node.client().call('PATCH', '/v1.0/cloud/paced/~settings', {'rate': 1, 'rate_period': 3600, 'rate_burst': 2})
    call('messages', {'messages': [{'body': n} for n in range(5)]})
    first, second = (call('claims', {'ttl': 60, 'grace': 60}) for _ in range(2))
    check('a Zaqar client gets only what the rate allows', (len(first.json()['messages']), second.status) == (2, 204))


def long_delay(node, sqs):
    url = sqs.create_queue(QueueName='later')['QueueUrl']
    sqs.send_message(QueueUrl=url, MessageBody='x', DelaySeconds=30 * DAY)
    stored, = node.client().call('GET', '/v1.0/default/later?match_hidden=true').json()
    check('sqs.max_delay allows a long delay, which the retention follows',
          stored['hide'] > 29 * DAY and stored['ttl'] - stored['hide'] == 4 * DAY, stored)
    try:
        refusal = sqs.send_message(QueueUrl=url, MessageBody='x', DelaySeconds=30 * DAY + 1)
    except botocore.exceptions.ClientError as error:
        refusal = error
    check('the error for a longer one names the setting', 'sqs.max_delay' in str(refusal), refusal)


def sqs_consumer_backs_off(node, sqs):
    folder = ROOT + '/build/sqs-consumer'
    if not os.path.isdir(folder + '/node_modules/sqs-consumer'):
        try:
            subprocess.run(['npm', 'install', '--prefix', folder, '--no-audit', '--no-fund', 'sqs-consumer@15.0.5'],
                           capture_output=True, timeout=300, check=True)
        except (OSError, subprocess.SubprocessError) as error:
            return checks.skip('sqs-consumer', f'npm: {error}')
    url = queue_with_back_off(node, sqs, 'consumer')
    done = subprocess.run(['node', CLIENTS + '/failing_consumer.mjs', folder, sqs.meta.endpoint_url, url],
                          capture_output=True, text=True, timeout=120, check=False)
    check('sqs-consumer fails a job four times', done.returncode == 0, done.stderr[-2000:])
    return check_gaps('sqs-consumer', [float(line) for line in done.stdout.split()])


def celery_keeps_the_rate():
    rate, burst, tasks, prefetched = 20, 2, 400, 4 * 10
    with EvenCluster(3, 4) as cluster, contextlib.ExitStack() as stack:
        for member, port in zip(cluster.members, free_ports(3)):
            member.arguments += ['--sqs', f'127.0.0.1:{port}']  # the native listener then serves it too
        cluster.start()
        notes = cluster.directory + '/received'
        log = stack.enter_context(open(cluster.directory + '/celery.log', 'ab'))

        def run(member, *arguments):
            environment = {**os.environ, 'TASKS_BROKER': f'sqs://any:thing@127.0.0.1:{member.http}', 'TASKS_DONE': notes}
            process = subprocess.Popen(['/usr/bin/python3', *arguments], cwd=CLIENTS, env=environment,
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            stack.callback(process.wait)
            stack.callback(process.kill)
            return process

        def received():
            with open(notes, 'a+', encoding='utf-8') as file:
                file.seek(0)
                return sorted((float(line.split()[0]), line.split()[1]) for line in file if line.endswith('\n'))

        assert run(cluster[0], 'timed_tasks.py', str(tasks)).wait(300) == 0
        configure(cluster.endpoints, 'default/timed', rate=rate)
        for n in range(4):
            run(cluster[n % 3], '-m', 'celery', '--app', 'timed_tasks', 'worker', '--pool', 'solo', '-c', '1', '-n', f'w{n}')
        cluster.wait(lambda: len(received()) > tasks / 3, 300, 'a third of the tasks')
        zone = stats_of(cluster.endpoints, 'default/timed')['leader_zone']
        leader = next(member for member in cluster.members if member.zone == zone)
        leader.kill()
        cluster.wait(lambda: len(received()) > 2 * tasks / 3, 300, 'the new leader to deliver tasks')
        leader.start()
        cluster.wait(lambda: len({number for _, number in received()}) == tasks, 300, 'all tasks')
        times = [at for at, _ in received()]
        excess = max(j - i + 1 - rate * (times[j] - times[i]) for i, j in itertools.combinations(range(len(times)), 2))
        print(f'     {len(times) / (times[-1] - times[0]):.1f} tasks per second; at most {excess:.1f} ahead of the rate')
        # A worker notes a task some time after the node has delivered it.
        check('four Celery workers on three nodes stay within the rate while the leader is killed', excess <= burst + prefetched)


def reaches_its_rate(node):
    def work(path, until):
        client, finished, times = node.client(), [], []
        while time.monotonic() < until:
            claimed = client.call('POST', path + '/~settle?take=true&hide=60&wait=1&limit=10', {'messages': finished})
            finished = [{'id': m['id'], 'receipt': m['receipt'], 'outcome': 'done'} for m in claimed.json()['messages']]
            times += [time.monotonic()] * len(finished)
        return times

    for rate, partitions in ((5, 1), (20, 1), (20, 4), (1000, 1), (1000, 4)):
        path, seconds = f'/v1.0/rates/{rate}-{partitions}', 10
        node.client().call('PATCH', path + '/~settings', {'rate': rate, 'partitions': partitions})
        for _ in range(max(20, rate // 4)):
            node.client().call('POST', path + '/~messages', {'messages': [{'body': 'x'}] * min(100, rate)})
        until = time.monotonic() + seconds + 1
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            times = list(itertools.chain(*pool.map(work, [path] * 8, [until] * 8)))
        share = sum(until - seconds <= at < until for at in times) / (rate * seconds)
        check(f'a queue with {partitions} partitions reaches {share:.1%} of its rate of {rate}', 0.95 <= share <= 1.05)


def million_delayed(node):
    path = '/v1.0/month/q'

    def take_seconds(client):
        client.call('PUT', path + '/now', b'x')
        begin = time.monotonic()
        assert client.call('DELETE', path + '?limit=1&detail=id').json() == ['now']
        return time.monotonic() - begin

    def measure():
        """The time of a take and the resident MiB, after a restart that empties the caches."""
        node.kill(15)
        node.start()
        client = node.client()
        seconds = statistics.median(take_seconds(client) for _ in range(500))
        return seconds, process_figure(node, 'status', 'RssAnon') / 1024

    def fill(batches):
        sender = node.client()
        for _ in range(batches):
            assert sender.call('POST', f'{path}/~messages?hide={30 * DAY}', {'messages': [{'body': 'x'}] * 100}).json()['failed'] == 0

    fill(1)
    seconds_before, memory_before = measure()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(fill, [2500] * 4))
    seconds, _ = measure()
    print(f'     a take: {seconds_before * 1000:.2f} ms, then {seconds * 1000:.2f} ms')
    check('a million messages that are due in a month do not slow takes', seconds < 1.5 * seconds_before)
    time.sleep(70)  # until the shard has forgotten the requests of this gateway
    writes = series(node, 'burrow_log_writes_total')
    time.sleep(15)
    check('and cost no log entries', writes and series(node, 'burrow_log_writes_total') == writes)
    # Every restart fills the write buffers from the write-ahead log, until an idle node has flushed them, as it has by now.
    _, memory = measure()
    print(f'     memory: {memory_before:.0f} MiB, then {memory:.0f} MiB')
    check('and no memory', memory < memory_before + 16)


def main():
    port, zaqar_port = free_ports(2)
    with Node(arguments=['--sqs', f'127.0.0.1:{port}', '--zaqar', f'127.0.0.1:{zaqar_port}', '--sqs-max-delay', '30d']) as node:
        node.start()
        sqs = boto3.client('sqs', endpoint_url=f'http://127.0.0.1:{port}')
        long_delay(node, sqs)
        redrive_policy(node, sqs)
        zaqar_rate(node, Client(zaqar_port))
        boto3_backs_off(node, sqs)
        if '--full' in sys.argv:
            sqs_consumer_backs_off(node, sqs)
        if '--timing' in sys.argv:
            reaches_its_rate(node)
    if '--timing' in sys.argv:
        with Node() as node:
            node.start()
            million_delayed(node)
    if '--full' in sys.argv:
        celery_keeps_the_rate()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
