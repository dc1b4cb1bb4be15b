#!/usr/bin/env test/python
"""What the long polls of a node get when it stops.
usage: orderly_stop_test.py [CASE...]"""
import signal
import sys
from concurrent.futures import ThreadPoolExecutor

from support.burrow_node import Client, Node
from support.busy_takers import BusyTakers
from support.cases import run_cases
from support.partitioned import EvenCluster, stats_of
from support.ports import free_ports
from support.waiting import wait

CLAIM = ('POST', '/v1.0/default/idle?wait=60&hide=60')
DELETE = ('DELETE', '/v1.0/default/idle?wait=60')
LIST = ('GET', '/v1.0/default/idle?wait=60')
SETTLE = ('POST', '/v1.0/default/idle/~ack?take=true&wait=60&hide=60', {'messages': []})
RECEIVE = ('POST', '/', {'QueueUrl': 'http://localhost/default/idle', 'WaitTimeSeconds': 20},
           {'X-Amz-Target': 'AmazonSQS.ReceiveMessage', 'Content-Type': 'application/x-amz-json-1.0'})


def stop_under_load(checks, node, endpoint, restart):
    for stop in range(2):
        with BusyTakers([endpoint()], f'busy{stop}', threads=6) as takers:
            wait(lambda: takers.count() > 200, 'busy workers')
            checks.equal('the node exits', node.kill(signal.SIGTERM), 0)
        restart()
        checks.equal('no request fails', takers.statuses(), {})
        checks.equal('every message that was taken is in a response', takers.violations(endpoint()), {})


def responses_at_stop(cluster, member, requests, before_stop=lambda: None):
    """Each request is a client and the arguments of its call."""
    with ThreadPoolExecutor(len(requests)) as pool:
        calls = [pool.submit(client.call, *arguments) for client, *arguments in requests]
        cluster.wait(lambda: stats_of([member.endpoint], 'default/idle')['waiters'] == len(requests), 30, 'the polls to wait')
        before_stop()
        member.kill(signal.SIGTERM)
        return [call.result() for call in calls]


def restart_member(cluster, member):
    member.start()
    cluster.wait(lambda: cluster.settled(3), 60, 'the node to return')


def follower_of(cluster):
    zone = stats_of([cluster[0].endpoint], 'default/idle')['leader_zone']
    return next(member for member in cluster.members if member.zone != zone)


def one_node(checks):
    with Node(arguments=['--shards=2']) as node:
        node.start()
        stop_under_load(checks, node, lambda: node.http, node.start)


def stop_beside_silent_leader(checks, cluster, sqs_ports):
    def freeze_others():
        for other in cluster.members:
            if other is not member:
                other.send(signal.SIGSTOP)

    cluster[0].client().call('PATCH', '/v1.0/default/idle/~settings', {'default_ttl': 600})
    cluster.wait_until_even()  # otherwise the follower could become the leader
    member = follower_of(cluster)
    requests = [(member.client(), *request) for request in (CLAIM, DELETE, SETTLE, LIST)]
    requests.append((Client(sqs_ports[member]), *RECEIVE))
    claim, delete, settle, page, receive = responses_at_stop(cluster, member, requests, freeze_others)
    checks.equal('the outcome is reported as unknown', (claim.status, delete.status, receive.status), (504, 504, 503))
    checks.equal('also beside acknowledgements', (settle.status, settle.json()['take_error']['status']), (200, 504))
    checks.equal('a list is not reported as empty', page.status, 503)


def three_nodes(checks):
    with EvenCluster(3, shards=3) as cluster:
        sqs_ports = dict(zip(cluster.members, free_ports(3)))
        for member, port in sqs_ports.items():
            member.arguments += ['--sqs', f'127.0.0.1:{port}']
        cluster.form()
        cluster.wait(lambda: cluster.settled(3), 60, 'three voters in every shard')
        member = cluster[0]
        stop_under_load(checks, member, lambda: member.endpoint, lambda: restart_member(cluster, member))
        requests = [(member.client(), *request) for request in (CLAIM, DELETE, LIST) * 10]
        responses = responses_at_stop(cluster, member, requests)
        checks.equal('idle polls get the response of a timeout', {response.status for response in responses}, {404})
        restart_member(cluster, member)
        stop_beside_silent_leader(checks, cluster, sqs_ports)


if __name__ == '__main__':
    sys.exit(run_cases([one_node, three_nodes]))
