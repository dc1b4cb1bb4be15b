#!/usr/bin/env test/python
"""A request that visits several partitions says so if one of them fails, and repeats nothing that the others did.

usage: failed_partitions_test.py [CASE...]
"""
import concurrent.futures
import contextlib
import json
import os
import signal
import sys
import threading
import time

from support.burrow_node import SHIM, Client, Node
from support.cases import run_cases
from support.cli_run import cli
from support.partitioned import EvenCluster, call_when_led, configure, stats_of
from support.waiting import eventually, wait

WARNING = 'partition-outcome-unknown'
SYNC_MS = 400  # longer syncs would cause elections
ROUNDS_MAX = 8


def warning_code(response):
    return response.headers.get('burrow-warning', '').partition(' ')[0]


class Stage:
    """Three nodes whose syncs can be slowed, so that a fault can hit a request between two partitions."""

    def __init__(self, cluster):
        self.cluster, self.stall = cluster, os.path.join(cluster.directory, 'stall')
        for member in cluster.members:
            member.environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_STALL_FILE': self.stall}
        cluster.start()

    def fill(self, queue):
        """Stores 40 messages in two partitions. Returns the leader of the second, and another node."""
        endpoints = self.cluster.endpoints
        configure(endpoints, queue, partitions=2)
        messages = [{'id': f'm{n}', 'body': 'x', 'meta': {'customer': 'ann'}} for n in range(40)]
        call_when_led(endpoints, 'POST', f'{queue}/~messages', {'messages': messages})
        zone = stats_of(endpoints, queue)['by_partition'][1]['leader_zone']
        leader, = (member for member in self.cluster.members if member.zone == zone)
        return leader, next(member for member in self.cluster.members if member is not leader)

    def interrupt(self, gateway, queue, request, fault):
        """Calls `fault` while the second partition syncs its part of the request. Returns the response."""
        with open(self.stall, 'w') as file:
            file.write(str(SYNC_MS))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            response = pool.submit(gateway.client(60).call, *request)
            wait(lambda: stats_of([gateway.endpoint], queue)['by_partition'][0]['visible'] == 0, 'the first partition')
            time.sleep(SYNC_MS / 8000)  # nothing shows that the followers have the entry; a miss costs another round
            os.remove(self.stall)
            fault()
            return response.result()

    def recover(self):
        for member in self.cluster.members:
            if member.alive():
                member.send(signal.SIGCONT)
            else:
                member.start()
        self.cluster.wait(self.cluster.settled, 120, 'all nodes')


def lose_a_delete(checks, stage, name, selection):
    for attempt in range(ROUNDS_MAX):
        queue = f'shop/{name}{attempt}'
        leader, gateway = stage.fill(queue)
        response = stage.interrupt(gateway, queue, ('DELETE', f'/v1.0/{queue}?detail=id&{selection}'), leader.kill)
        stage.recover()
        if response.status == 200 and len(response.json()) + stats_of(stage.cluster.endpoints, queue)['visible'] < 40:
            return checks.equal(f'{name}: a response that lacks deleted messages warns', warning_code(response), WARNING)
    checks.check(f'{name}: the reply of a partition is lost', False, response.body)


def lose_a_claim(checks, stage):
    for attempt in range(ROUNDS_MAX):
        queue = f'shop/claimed{attempt}'
        _, gateway = stage.fill(queue)
        others = [member for member in stage.cluster.members if member is not gateway]
        request = 'POST', f'/v1.0/{queue}/~ack?take=true&hide=600&match_hidden=true', {'messages': []}
        response = stage.interrupt(gateway, queue, request, lambda: [one.send(signal.SIGSTOP) for one in others])
        stage.recover()
        delivered = {message['id'] for message in response.json()['messages']}
        if 0 < len(delivered) < 40:
            break
    checks.equal('~ack?take warns of a claim that it lacks', (response.status, warning_code(response)), (200, WARNING))

    def undelivered():
        listed = call_when_led(stage.cluster.endpoints, 'GET', f'{queue}?detail=full&on_empty=200').json()
        return [message['claims'] for message in listed if message['id'] not in delivered]
    checks.check('that claim is undone, and uses no attempt', eventually(lambda: undelivered() == [0] * (40 - len(delivered)), 30),
                 undelivered())


def lost_replies(checks):
    with EvenCluster(3, 4) as cluster:
        stage = Stage(cluster)
        _, gateway = stage.fill('shop/healthy')
        whole = gateway.client().call('DELETE', '/v1.0/shop/healthy?detail=id&match_meta=customer:ann')
        checks.equal('a healthy queue is emptied by one request', (len(whole.json()), warning_code(whole)), (40, ''))
        lose_a_delete(checks, stage, 'by_meta', 'match_meta=customer:ann')
        lose_a_claim(checks, stage)


def partition_of_group(node, queue, group):
    client = node.client()
    client.call('POST', f'/v1.0/{queue}/~messages', {'messages': [{'body': 'x', 'group': group}]})
    counts = [one['visible'] for one in client.call('GET', f'/v1.0/{queue}/~stats').json()['by_partition']]
    client.call('DELETE', f'/v1.0/{queue}')
    return counts.index(1)


@contextlib.contextmanager
def full_passes(node, queue, group):
    """Retries more groups than a pass can hold, over a backlog in the partition of `group`."""
    batch = json.dumps({'messages': [{'body': 'x', 'group': group, 'hide': 3600}] * 100})
    stop, refused = threading.Event(), threading.Event()

    def send(_):
        node.client().call('POST', f'/v1.0/{queue}/~messages', batch, {'Content-Type': 'application/json'})

    def retry_others(thread):
        client = Client(node.http)
        for n in range(100_000):
            started = time.monotonic()
            status = client.call('POST', f'/v1.0/{queue}/~retry-group?group=other-{thread}-{n}').status
            if status == 503 or time.monotonic() - started > 0.2:
                refused.set()
            if stop.is_set():
                return

    with concurrent.futures.ThreadPoolExecutor(24) as pool:
        list(pool.map(send, range(1500)))
        for thread in range(24):
            pool.submit(retry_others, thread)
        try:
            wait(refused.is_set, 'a full pass')
            yield
        finally:
            stop.set()


def retried_group(checks):
    with Node(arguments=['--shards', '2']) as node:
        node.start()
        queue, client = 'shop/jobs', node.client()
        configure([('127.0.0.1', node.http, None, None)], queue, partitions=2, groups='fair')
        groups = {partition_of_group(node, queue, f'g{n}'): f'g{n}' for n in range(12)}
        client.call('POST', f'/v1.0/{queue}/~messages', {'messages': [{'id': 'job', 'body': 'x', 'group': groups[0]}]})

        def run_job(seconds):
            jobs = client.call('POST', f'/v1.0/{queue}?hide=600&detail=full&on_empty=200&wait={seconds}').json()
            outcomes = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'release', 'after': 3600} for job in jobs]
            client.call('POST', f'/v1.0/{queue}/~settle', {'messages': outcomes})
            return len(jobs)

        run_job(10)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with full_passes(node, queue, groups[1]):
                commands = pool.submit(lambda: [cli(node, 'queue', 'retry', queue, '--group', groups[0])])
                runs = run_job(20) + sum(run_job(1) for _ in range(2))
            done, = commands.result()
        checks.equal('one command frees a job once, beside a full pass', (done.returncode, runs + run_job(1)), (0, 1))


if __name__ == '__main__':
    sys.exit(run_cases([lost_replies, retried_group]))
