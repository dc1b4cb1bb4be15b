#!/usr/bin/env test/python
"""release_holds_group and group_rate, as workers and operators see them.
usage: group_limits_test.py [--full]
  --full    waits for a whole hold, measures the time that limited groups take, and adds three nodes that are killed"""
import collections
import contextlib
import itertools
import json
import os
import re
import subprocess
import sys
import time

from support.burrow_node import ROOT, Checks, Client, Node
from support.cli_run import cli, start_cli
from support.partitioned import EvenCluster, call_when_led, configure, stats_of
from support.waiting import eventually, wait
from support.webhook_receiver import Receiver

IS_FULL = '--full' in sys.argv
PYTHON_WORKER = '''
import os, sys, time, burrow
def run(job):
    os.write(1, f'{job.group}\\n'.encode())
    if job.group.startswith('refused'):
        raise burrow.Release(60)
burrow.Queue(sys.argv[1]).work(run, concurrency=16, exit_when_empty=True)
'''
DECLARED = {'groups': 'fifo', 'group_rate': 2, 'group_rate_period': 7200, 'release_holds_group': True}
checks = Checks()
check = checks.check


def send(node, queue, **counts):
    for group, count in counts.items():
        jobs = [{'id': f'{group}-{n}', 'group': group, 'body': group} for n in range(count)]
        for first in range(0, count, 100):
            assert node.client().call('POST', f'/v1.0/{queue}/~messages', {'messages': jobs[first:first + 100]}).json()['failed'] == 0


def set_up(node, queue, *settings):
    done = cli(node, 'queue', 'create', queue, *settings)
    assert done.returncode == 0, done


def stats(node, queue):
    return node.client().call('GET', f'/v1.0/{queue}/~stats').json()


@contextlib.contextmanager
def worker(node, queue, respond):
    """`burrow work` with 16 slots. Yields a function that returns the times of each group's calls."""
    def calls():
        times = collections.defaultdict(list)
        for request in receiver.requests('/job'):
            times[request.body.decode()].append(request.time)
        return times
    with Receiver() as receiver:
        receiver.replies['/job'] = respond
        process = start_cli(node, 'work', queue, '--concurrency', '16', '--quiet', '--url', receiver.url('/job'))
        try:
            yield calls
        finally:
            process.terminate()
            process.communicate(timeout=60)


def check_views(node, queue, job, reason):
    shown = cli(node, 'queue', 'show', queue).stdout
    check(f'queue show says that groups are {reason}, and until when', f'{reason}, the first until 2' in shown, shown)
    health = Client(node.admin).call('GET', '/admin/v1/queue?account={}&queue={}'.format(*queue.split('/'))).body.decode()
    check('so does the verdict', f'groups_{reason}' in health and re.search(f'(is|are) {reason}[^"]* until 2', health), health)
    problems = Client(node.admin).call('GET', '/admin/v1/queues?where=problem').json()['queues']
    checks.equal('that is no problem', problems, [])
    why = cli(node, 'queue', 'why', queue, job).stdout
    check('why says the same', f'its group is {reason} until 2' in why and 'no worker' not in why, why)
    series = rf'burrow_queue_waiting_groups{{.*queue="{queue.split("/")[1]}".*reason="{reason}"}} [1-9]'
    check('and so does a metric', eventually(lambda: re.search(series, Client(node.admin).call('GET', '/metrics').body.decode()), 40, 0.5))


def hold_by_release(node):
    set_up(node, 'shop/sync', 'groups=fair', 'release_holds_group=true')
    send(node, 'shop/sync', **{f'refused{n}': 500 for n in range(4)}, free=10)
    called = subprocess.run([sys.executable, '-c', PYTHON_WORKER, f'http://127.0.0.1:{node.http}/v1.0/shop/sync'], check=True,
                            env={**os.environ, 'PYTHONPATH': ROOT + '/deploy/clients/python'}, stdout=subprocess.PIPE, text=True,
                            timeout=120).stdout
    check(f'four refused customers cost {called.count("refused")} calls', 4 <= called.count('refused') <= 40)
    checks.equal('the jobs of the fifth have run', called.count('free'), 10)
    check_views(node, 'shop/sync', 'refused0-499', 'held')
    retried = cli(node, 'queue', 'retry', 'shop/sync').stdout
    check('queue retry ends the holds', 'hold of 4 groups' in retried and 'held_groups' not in stats(node, 'shop/sync'), retried)
    checks.equal('and their jobs can be claimed', node.client().call('POST', '/v1.0/shop/sync?hide=600&limit=1').status, 204)
    node.client().call('DELETE', '/v1.0/shop/sync/~settings?purge=true')


def hold_by_retry_after(node, seconds, jobs):
    set_up(node, 'shop/api', 'groups=fair', 'release_holds_group=true')
    send(node, 'shop/api', **{f'refused{n}': jobs for n in range(4)})
    first_calls, refused = {}, []

    def respond(request):
        if request.time >= first_calls.setdefault(request.body, request.time) + seconds:
            return 204
        refused.append(request)
        return 429, {'Retry-After': str(seconds)}
    with worker(node, 'shop/api', respond) as calls:
        check('every group runs again after its Retry-After',
              eventually(lambda: sum(map(len, calls().values())) - len(refused) == 4 * jobs, seconds + 90, 0.2))
    check(f'until then, {len(refused)} calls were refused', 4 <= len(refused) <= 40)


def limit_sqs_groups(node):
    def sqs(action, **fields):
        headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': f'AmazonSQS.{action}'}
        return node.client().call('POST', '/', json.dumps(fields), headers).json()
    for name, attributes in (('plain', {}), ('ordered.fifo', {'FifoQueue': 'true', 'ContentBasedDeduplication': 'true'})):
        url = sqs('CreateQueue', QueueName=name, Attributes=attributes)['QueueUrl']
        cli(node, 'queue', 'settings', f'default/{name}', 'group_rate=1', 'group_rate_period=3600')
        sqs('SetQueueAttributes', QueueUrl=url, Attributes={'VisibilityTimeout': '600'})
        for body in ('a1', 'a2', 'b1', 'b2'):
            sqs('SendMessage', QueueUrl=url, MessageBody=body, MessageGroupId=body[0])
        received = [one['Body'] for _ in range(2) for one in sqs('ReceiveMessage', QueueUrl=url, MaxNumberOfMessages=10).get('Messages', [])]
        checks.equal(f'SQS receives one message of each group of {name}', received, ['a1', 'b1'])


def declare_limits(node):
    def take():
        return node.client().call('DELETE', '/v1.0/shop/declared?detail=id&on_empty=200&limit=9').json()

    def apply(settings):
        with open(path := os.path.join(node.scratch, 'queues.json'), 'w', encoding='utf-8') as file:
            json.dump({'burrow_definitions': 1, 'queues': [{'queue': 'shop/declared', 'settings': settings}]}, file)
        done = cli(node, 'apply', '-f', path, '--yes')
        assert done.returncode == 0, done
        return done.stdout
    apply(DECLARED)
    send(node, 'shop/declared', a=3)
    checks.equal('apply sets the rate', take(), ['a-0'])
    apply(DECLARED)
    checks.equal('a second apply does not reset it', take(), [])
    exported = json.loads(cli(node, 'export').stdout)['queues']
    check('an export has the settings', any(DECLARED.items() <= one['settings'].items() for one in exported), exported)
    check_views(node, 'shop/declared', 'a-1', 'limited')
    defaults = {'groups': 'fifo', 'group_rate': 0, 'group_rate_period': 1, 'release_holds_group': False,
                'rate': 0, 'rate_period': 1, 'retry_delay': 0}
    apply(defaults)
    checks.equal('without the setting, the group continues in order', take(), ['a-1', 'a-2'])
    check('declared defaults are no change', 'shop/declared' not in apply(defaults))
    set_up(node, 'shop/declared', 'group_rate=0', 'group_rate_period=1s')


def limit_busy_groups(node, large, small):
    set_up(node, 'shop/paced', 'groups=fair', 'group_rate=10')
    send(node, 'shop/paced', large=large, **{f'small{n}': small for n in range(10)})
    why, shown = (cli(node, 'queue', *line.split()).stdout for line in ('why shop/paced large-9', 'show shop/paced'))
    check('why names the rate even while the group may deliver', 'limited by the group_rate of 10' in why, why)
    check('and show does not blame earlier messages', 'earlier messages' not in shown, shown)
    start = time.monotonic()
    with worker(node, 'shop/paced', lambda _: time.sleep(0.3) or 204) as calls:
        wait(lambda: sum(map(len, calls().values())) == large + 10 * small, 'all jobs', 120, 0.2)
        times = calls()
    # A call can be late, but never earlier than its claim.
    check('no group is ahead of its rate', all(at - start >= n / 10 for one in times.values() for n, at in enumerate(sorted(one))))
    first = min(map(min, times.values()))
    ends = {group: max(one) + 0.3 - first for group, one in times.items()}
    print(f'the large group took {ends.pop("large"):.1f} s, and the small ones {max(ends.values()):.1f} s')


def survive_failures(cluster):
    def call(method, path, body=None):
        return call_when_led(cluster.endpoints, method, 'shop/' + path, body)

    def send_and_take(queue, groups, query=''):
        call('POST', f'{queue}/~messages', {'messages': [{'id': f'job-{next(ids)}', 'group': g, 'body': g} for g in groups]})
        return sorted(body for _ in range(5) for body in call('DELETE', f'{queue}?detail=body&on_empty=200&limit=50{query}').json())
    ids, groups = itertools.count(), list('abcdefgh')
    configure(cluster.endpoints, 'shop/wide', partitions=4, groups='fair', group_rate=1, group_rate_period=3600)
    checks.equal('each group of a partitioned queue delivers one job', send_and_take('wide', groups), groups)
    configure(cluster.endpoints, 'shop/held', groups='fair', release_holds_group=True)
    send(cluster[0], 'shop/held', a=2)
    job = call('POST', 'held?hide=600&limit=1&detail=full').json()[0]
    call('POST', 'held/~settle', {'messages': [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'release', 'after': 3600}]})
    for member in cluster.members:
        checks.equal(f'{member.name} counts the limited groups', stats(member, 'shop/wide')['limited_groups']['count'], 8)
        check('and explains a hold', 'its group is held until' in cli(member, 'queue', 'why', 'shop/held', 'a-1').stdout)

    configure(cluster.endpoints, 'shop/paced', partitions=4, groups='fifo', group_rate=5)
    start = time.monotonic()
    for member in cluster.members * 3:
        send(member, 'shop/paced', a=1)
        assert member.client().call('DELETE', '/v1.0/shop/paced?limit=1&wait=30').status == 204
    check('jobs that arrive one at a time reach waiting workers at the rate', time.monotonic() - start >= 8 / 5)

    zone = stats_of(cluster.endpoints, 'shop/wide')['leader_zone']
    next(member for member in cluster.members if member.zone == zone).kill()
    stats_of(cluster.endpoints, 'shop/wide')
    checks.equal('a new leader keeps the rate of empty groups', send_and_take('wide', [*groups, 'new']), ['new'])
    for member in cluster.members:
        member.kill()
    cluster.form()
    checks.equal('so does a cluster that was killed as a whole', send_and_take('wide', ['new', 'newer']), ['newer'])
    checks.equal('which also keeps a hold', send_and_take('held', 'ab'), ['b'])
    configure(cluster.endpoints, 'shop/wide', group_rate=0)
    checks.equal('without the rate, all partitions deliver', send_and_take('wide', 'z', '&wait=1'), [*groups, 'new', 'z'])


def main():
    with Node(arguments=['--sqs', '127.0.0.1:0']) as node:
        node.start()
        hold_by_release(node)
        declare_limits(node)
        limit_sqs_groups(node)
        hold_by_retry_after(node, *((60, 500) if IS_FULL else (2, 20)))
        limit_busy_groups(node, *((200, 10) if IS_FULL else (20, 2)))
    if IS_FULL:
        with EvenCluster(3, 4) as cluster:
            cluster.start()
            survive_failures(cluster)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
