#!/usr/bin/env test/python
"""Pipelined requests and ~ack?take=true on real nodes: how many syncs they need, that each request is checked by itself,
and that their order survives a change of leader. Prints `N passed, N failed`."""
import re
import socket
import sys
import time

from support import matrix
from support.burrow_cluster import Cluster
from support.burrow_node import SHIM, Checks, Client, Node, operator_token
from support.pipelined import Pipeline, request
from support.ports import free_ports
from support.waiting import wait

QUEUE = '/v1.0/shop/q'
SLOW = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_DELAY_MS': '20'}


def connect(node):
    return Pipeline(socket.create_connection(('127.0.0.1', node.http), 60))


def metric(node, name):
    page = Client(node.admin, token=operator_token(node.data)).call('GET', '/metrics').body.decode()
    return float(re.search(rf'^{re.escape(name)} (\S+)', page, re.M)[1])


def syncs(node):
    return metric(node, 'burrow_log_sync_seconds_count')


def inserts(first, count):
    return [request('PUT', f'{QUEUE}/m{n:05}', b'x' * 1024) for n in range(first, first + count)]


def shared_syncs(checks):
    with Node(environment=SLOW, https=matrix.certificates()) as node:
        node.start()
        node.client().call('PUT', QUEUE + '/first')
        plain = socket.create_connection(('127.0.0.1', node.http), 60)
        secure = matrix.tls_context().wrap_socket(socket.create_connection(('127.0.0.1', node.https), 60),
                                                  server_hostname='127.0.0.1')
        for name, connection, first in (('HTTP', plain, 0), ('HTTPS', secure, 64)):
            with Pipeline(connection) as line:
                before = syncs(node)
                for one in inserts(first, 64):  # a TLS record each
                    line.send([one])
                statuses = [answer.status for answer in line.receive(64)]
                used = syncs(node) - before
            checks.check(f'64 pipelined inserts share syncs over {name}', statuses == [201] * 64 and used <= 16,
                         f'{used} syncs, {statuses}')
        checks.check('the metric counts them', metric(node, 'burrow_http_pipelined_requests_total') >= 96)
        node.kill()
        node.start()
        stored = node.client().call('GET', QUEUE + '?detail=id').json()
        checks.check('they survive kill -9, in order', stored == ['first'] + [f'm{n:05}' for n in range(128)], stored)
        worker_rounds(checks, node)


def worker_rounds(checks, node):
    """With one message of a group at a time, the queue looks empty until the acknowledgement is applied."""
    client, queue = node.client(), '/v1.0/shop/groups'
    client.call('PATCH', queue + '/~settings', {'groups': 'fifo', 'max_group_claimed': 1})
    client.call('POST', queue + '/~messages', {'messages': [{'body': str(n), 'group': 'g'} for n in range(20)]})
    before, finished, bodies = syncs(node), [], []
    for _ in range(21):
        finished = client.call('POST', queue + '/~ack?take=true&hide=600', {'messages': finished}).json()['messages']
        bodies += [m['body'] for m in finished]
        finished = [{'id': m['id'], 'receipt': m['receipt']} for m in finished]
    used = syncs(node) - before
    checks.check('a worker needs one sync per round', bodies == [str(n) for n in range(20)] and used < 30,
                 f'{used} syncs, {bodies}')


def rights_and_rates(checks):
    zaqar, = free_ports(1)
    with Node(arguments=['--auth', 'keys', '--zaqar', f'127.0.0.1:{zaqar}']) as node:
        node.start()
        keys = matrix.Keys(node)
        keys.order('tenants', action='create', tenant='shop')
        keys.order('tenants', action='create', tenant='other')

        def key(role, tenant='shop', **more):
            return {'Authorization': 'Bearer ' + keys.order('keys', action='create', tenant=tenant, role=role, **more).json()['token']}
        owner = key('owner')
        senders = [owner, key('reader'), owner, {}, owner, key('owner', 'other'), owner, key('producer', queues=['x*']),
                   key('producer'), owner]
        with connect(node) as line:
            got = [a.status for a in line.exchange([request('PUT', f'{QUEUE}/{n}', b'x', who) for n, who in enumerate(senders)])]
        stored = node.client().call('GET', QUEUE + '?detail=id', None, owner).json()
        checks.check('each pipelined request needs its own rights',
                     got == [201, 403, 201, 401, 201, 403, 201, 403, 201, 201] and stored == list('024689'), f'{got} {stored}')
        denied = node.client().call('POST', QUEUE + '/~ack?take=true&hide=60', {'messages': [{'id': '0'}]}, key('producer'))
        checks.check('a producer cannot acknowledge and take', denied.status == 403, denied.body)
        with Pipeline(socket.create_connection(('127.0.0.1', zaqar), 60)) as line:
            client_id = {'Client-ID': '3381af92-2b9e-11e3-b191-71861300734c'}
            got = [a.status for a in line.exchange([request('PUT', QUEUE + '/m', b'x', owner),
                                                    request('PUT', '/v2/queues/z', b'', {**owner, **client_id})])]
        checks.check("a request of another dialect that was read ahead acts on its key's account", got == [201, 201], got)
        keys.order('tenants', action='create', tenant='small', stored_bytes=1000)
        senders = [{'Authorization': 'Bearer ' + keys.token('/')}, key('owner', 'small')]
        with connect(node) as line:
            got = [a.status for a in line.exchange([request('PUT', f'/v1.0/small/q/{n}', b'x' * 2000, who)
                                                    for n, who in enumerate(senders)])]
        checks.check("a request behind an operator's keeps its tenant's quota", got == [201, 429], got)
    with Node(arguments=['--limits-requests', '5']) as node:
        node.start()
        with connect(node) as line:
            got = [answer.status for answer in line.exchange(inserts(0, 64))]
        inserted = metric(node, 'burrow_messages_total{event="inserted"}')
        checks.check('each pipelined request counts against the rate',
                     set(got) == {201, 429} and inserted == got.count(201) < 32, f'{inserted} of {got}')


def slow_producer(checks):
    """Each response arrives before the next request is written, so only the header says that none is read."""
    def stored_after_retries(node, account, headers):
        def send(n):
            fields = {'Burrow-Producer': 'p', 'Burrow-Sequence': str(n), **headers}
            return client.call('PUT', f'/v1.0/{account}/q/{n}', b'x', fields).status
        client, probe = node.client(), node.client()
        refused = next(n for n in range(1, 1000) if send(n) == 429)
        time.sleep(0.5)  # the rate would allow the next request
        send(refused + 1)
        for n in (refused, refused + 1):
            wait(lambda: send(n) < 300, 'the retry')
        listed = wait(lambda: (page := probe.call('GET', f'/v1.0/{account}/q?detail=id')).status == 200 and page.json(), 'the list')
        return [str(n) in listed for n in (refused, refused + 1)]
    with Node(arguments=['--limits-requests', '5']) as node:
        node.start()
        checks.equal('a producer that declares pipelining loses nothing',
                     stored_after_retries(node, 'declared', {'Prefer': 'pipelined'}), [True, True])
        checks.equal('another one may still skip a refused message', stored_after_retries(node, 'plain', {}), [False, True])


def through_a_follower(checks):
    with Cluster() as cluster:
        for member in cluster.members:
            member.environment = SLOW
        cluster.form()
        cluster.wait(cluster.settled, 90, 'three voters')
        zone = cluster[0].client().call('GET', QUEUE + '/~stats').json()['leader_zone']
        leader = next(m for m in cluster.members if m.zone == zone)
        entry = next(m for m in cluster.members if m is not leader)
        with connect(entry) as line:
            answers = line.exchange(inserts(0, 64))
            merged = metric(entry, 'burrow_http_pipelined_requests_total')
            checks.check('pipelined inserts are merged on a follower, too', merged >= 48, merged)
            line.send(inserts(64, 448))
            answers += line.receive(1)
            leader.kill()
            answers += line.receive(447)
        acknowledged = [f'm{n:05}' for n, answer in enumerate(answers) if answer.status == 201]
        stored = cluster.wait(lambda: next((a.json() for a in [entry.client().call('GET', QUEUE + '?detail=id')]
                                            if a.status == 200), None), 60, 'a new leader')
        checks.check('every request gets its response after the leader is killed',
                     len(answers) == 512 and {a.status for a in answers} <= {201, 503, 504}, {a.status for a in answers})
        checks.check('the acknowledged messages are stored, in order',
                     stored == sorted(stored) and set(acknowledged) <= set(stored) and len(acknowledged) > 64, stored)


def main():
    checks = Checks()
    for part in (shared_syncs, rights_and_rates, slow_producer, through_a_follower):
        part(checks)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
