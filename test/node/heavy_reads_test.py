#!/usr/bin/env test/python
"""One tenant's reads stay within the node's memory, cause no election, and do not hold up another tenant.

usage: heavy_reads_test.py [--full] [--timing] [CASE...]     --full uses three nodes, and more clients
"""
import collections
import concurrent.futures
import contextlib
import json
import os
import random
import sys
import threading
import time

from support.burrow_cluster import Cluster
from support.burrow_node import SHIM, Node, latency, operator_token
from support.cases import run_cases
from support.cli_run import cli
from support.crowd import Crowd
from support.ports import free_ports
from support.resource_usage import MIB, cpu_seconds, process_figure, series
from support.waiting import wait

MEMORY = 512 * MIB
ZAQAR = {'Client-ID': '00000000-0000-4000-8000-000000000001', 'X-Project-Id': 'heavy'}


@contextlib.contextmanager
def one_node(*arguments, listeners=()):
    with Node(arguments=['--shards', '4', *arguments, *listeners]) as node:
        node.start()
        yield [node]


@contextlib.contextmanager
def three_nodes(*arguments, listeners=()):
    # A leader that follows its clients would look like an election.
    with Cluster(3, ['--shards', '4', '--leaders-follow', 'false', *arguments]) as cluster:
        cluster[0].arguments += listeners
        cluster.form()
        cluster.wait(lambda: cluster.settled() and cluster[0].leaders_at_rest(), 120, 'three voters')
        yield cluster.members


def spread(nodes, count):
    return [nodes[n % len(nodes)].http for n in range(count)]


def total(nodes, metric):
    return sum(sum(series(node, metric).values()) for node in nodes)


def fill(node, queue, count, size=0, batch=100):
    client, generator = node.client(), random.Random(1)
    for _ in range(count // batch):
        messages = [{'body': generator.randbytes(size // 2).hex(), 'meta': {'colour': 'grey'}} for _ in range(batch)]
        wait(lambda: client.call('POST', f'/v1.0/heavy/{queue}/~messages', {'messages': messages}).status != 503, 'an insert')


def put(node, queue, colour):
    return node.client().call('POST', f'/v1.0/heavy/{queue}/~raw', colour, {'Burrow-Meta-colour': colour}).status


@contextlib.contextmanager
def quiet_tenant(checks, name, node):
    """Another tenant inserts and lists, on every shard."""
    statuses, durations, stop = set(), [], threading.Event()

    def run():
        client = node.client(60)
        while not stop.wait(0.05) or not durations:
            for method, suffix, body in ('POST', '/~raw', b'x'), ('GET', '?limit=10&detail=body', None):
                began = time.monotonic()
                statuses.add(client.call(method, f'/v1.0/quiet/q{len(durations) // 2 % 8}{suffix}', body).status)
                durations.append(time.monotonic() - began)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(run)
        try:
            yield
        finally:
            stop.set()
        running.result()
    checks.check(f'{name}: another tenant is served, within {max(durations):.2f} s',
                 statuses == {200, 201} and max(durations) < latency(1, 10), statuses)


def start_searches(crowd, nodes, count, method='GET', query=''):
    """Until their first search has ended they count towards limits.inflight, so they arrive in parts."""
    before = total(nodes, 'burrow_waiters')
    for started in range(0, count, 400):
        part = min(400, count - started)
        crowd.send(spread(nodes, part), method, f'/v1.0/heavy/deep?match_meta=colour:red&wait=120&detail=body{query}')
        wait(lambda: total(nodes, 'burrow_waiters') == before + started + part, 'the polls to wait', 100, 0.2)


def searches(checks, nodes, count):
    def terms():
        return [shard['term'] for shard in nodes[0].admin_client().call('GET', '/admin/v1/shards').json()['shards']]

    name = f'{count} searches'
    fill(nodes[0], 'deep', 9000)
    before = terms() if len(nodes) > 1 else None
    with Crowd() as crowd, quiet_tenant(checks, name, nodes[-1]):
        began = sum(cpu_seconds(node.process) for node in nodes)
        start_searches(crowd, nodes, count)
        searched = sum(cpu_seconds(node.process) for node in nodes)
        for colour in 'blue', 'green', 'red':
            put(nodes[0], 'deep', colour)
            time.sleep(0.2)
        found = collections.Counter((status, body) for status, _, body in crowd.responses())
        woken = sum(cpu_seconds(node.process) for node in nodes)
    checks.equal(f'{name}: each finds the one match', found, {(200, b'["red"]'): count})
    checks.check(f'{name}: three wakes ({woken - searched:.2f} s) cost less than the first search ({searched - began:.2f} s)',
                 woken - searched < searched - began)
    if before:
        checks.equal(f'{name}: there was no election', terms(), before)


def few_searches(checks):
    with one_node() as nodes:
        searches(checks, nodes, 100)
        checks.check('the pauses are counted', total(nodes, 'burrow_shard_read_pauses_total') > 0)


def many_searches(checks):
    with three_nodes() as nodes:
        searches(checks, nodes, 2000)


def takes_beside_searches(checks):
    def jobs_per_second(client):
        began = time.monotonic()
        for _ in range(1000):
            client.call('POST', '/v1.0/heavy/deep/~raw', b'x', {'Burrow-Meta-colour': 'grey'})
            assert client.call('DELETE', '/v1.0/heavy/deep?limit=1&detail=body').status == 200
        return 1000 / (time.monotonic() - began)

    with one_node() as nodes, Crowd() as crowd:
        fill(nodes[0], 'deep', 9000)
        alone = jobs_per_second(nodes[0].client())
        start_searches(crowd, nodes, 20, 'POST', '&hide=60')
        beside = jobs_per_second(nodes[0].client())
        checks.check(f'twenty searches do not halve the takes ({alone:.0f} and {beside:.0f} a second)',
                     beside > alone * latency(0.5, 0.2))


def takes_by_meta(checks):
    """The search once went on behind the matches for which the take had no room."""
    with one_node() as (node,):
        fill(node, 'large', 12, MIB, 1)
        client = node.client()
        first = client.call('POST', '/v1.0/heavy/large?match_meta=colour:grey&hide=60&detail=body')
        checks.check('a shortened take by metadata has a link', 'link' in first.headers, first.headers)
        rest = client.call('POST', f'/v1.0/heavy/large?match_meta=colour:grey&hide=60&detail=body&cursor={first.headers["burrow-cursor"]}')
        checks.equal('its cursor leads to the other matches', [one.headers['burrow-count'] for one in (first, rest)], ['8', '4'])


def flood(checks, nodes, name, ports, request, accepted=frozenset({200})):
    """The clients begin to read only when all have sent their request."""
    with Crowd(receive_buffer=65536) as crowd, quiet_tenant(checks, name, nodes[-1]):
        crowd.send(ports, *request)
        responses = crowd.responses()
    statuses = collections.Counter(status for status, _, _ in responses)
    checks.check(f'{name}: all are served', set(statuses) <= accepted,
                 (statuses, next((body for status, _, body in responses if status not in accepted), None)))
    peak = max(process_figure(node, 'status', 'VmHWM') for node in nodes) * 1024
    checks.check(f'{name}: the memory stays within its limit ({peak // MIB} MiB)', peak < MEMORY)
    return [headers for _, headers, _ in responses]


def large_lists(checks, nodes, count, queue='wide'):
    fill(nodes[0], queue, 1000, 8000)
    pages = flood(checks, nodes, f'{count} lists of {queue}', spread(nodes, count), ('GET', f'/v1.0/heavy/{queue}?limit=1000&detail=full'))
    checks.check('a shortened page has a link', all('link' in page or page.get('burrow-count') == '1000' for page in pages))


def other_large_responses(checks, nodes, count, zaqar, sqs):
    ports, client = spread(nodes, count), nodes[0].client()
    client.call('PUT', '/v1.0/heavy/one/large', os.urandom(MIB))
    flood(checks, nodes, 'single messages', ports, ('GET', '/v1.0/heavy/one/large?detail=body'))
    fill(nodes[0], 'claimed', count * 10, 8000)
    flood(checks, nodes, 'claims', ports, ('POST', '/v1.0/heavy/claimed?limit=1000&hide=600&detail=full&on_empty=200'))
    checks.equal('each message is claimed', client.call('GET', '/v1.0/heavy/claimed/~stats').json()['visible'], 0)
    fill(nodes[0], 'large', count, 250_000, 10)
    flood(checks, nodes, 'Zaqar lists', [zaqar] * count, ('GET', '/v2/queues/large/messages?limit=20&echo=true', b'', ZAQAR))
    headers = {'X-Amz-Target': 'AmazonSQS.ReceiveMessage', 'Content-Type': 'application/x-amz-json-1.0'}
    receive = {'QueueUrl': 'http://localhost/heavy/large', 'MaxNumberOfMessages': 10, 'VisibilityTimeout': 600}
    client.call('PUT', '/v1.0/heavy/large/~settings', {'default_ttl': 3600})
    flood(checks, nodes, 'SQS receives', [sqs] * count, ('POST', '/', json.dumps(receive).encode(), headers))

    client.call('PUT', '/v1.0/heavy/done/~settings', {'keep_finished': 3600})
    client.call('POST', '/v1.0/heavy/done/~messages', {'messages': [{'id': f'j{n}'} for n in range(50)]})
    jobs = client.call('POST', '/v1.0/heavy/done?hide=60&detail=full').json()
    outcomes = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'done', 'result': 'r' * 30_000} for job in jobs]
    client.call('POST', '/v1.0/heavy/done/~settle', {'messages': outcomes})
    flood(checks, nodes, 'lookups', ports, ('GET', '/v1.0/heavy/done/~jobs?detail=full&' + '&'.join(f'id={job["id"]}' for job in jobs)))
    operator = {'Authorization': 'Bearer ' + operator_token(nodes[0].data)}
    flood(checks, nodes, 'admin views', [nodes[0].admin] * count,
          ('GET', '/admin/v1/messages?account=heavy&queue=wide&limit=200', b'', operator), accepted={200, 503})


def large_responses(checks):
    with one_node('--resources-memory', str(MEMORY)) as nodes:
        large_lists(checks, nodes, 800)
        client = nodes[0].client()
        client.call('PUT', '/v1.0/heavy/one/large', os.urandom(MIB))
        flood(checks, nodes, 'single messages', spread(nodes, 800), ('GET', '/v1.0/heavy/one/large?detail=body'))


def bystanders(checks):
    """Requests that are small, or alone, do not suffer from the account's others."""
    with one_node('--resources-memory', str(MEMORY)) as (node,):
        client = node.client()
        fill(node, 'wide', 100, 100_000, 10)
        shown = cli(node, 'queue', 'peek', 'heavy/wide', '--limit', '95', '--output', 'json')
        checks.equal('peek follows a shortened page', len({one['id'] for one in json.loads(shown.stdout)}), 95)
        with Crowd() as crowd:
            crowd.send([node.http] * 200, 'DELETE', '/v1.0/heavy/empty?wait=60&detail=full&limit=1')
            wait(lambda: client.call('GET', '/v1.0/heavy/empty/~stats').json()['waiters'] == 200, 'the polls')
            checks.equal('idle removals shorten no list', len(client.call('GET', '/v1.0/heavy/wide?limit=10&detail=full').json()), 10)

        client.call('PUT', '/v1.0/heavy/one/~settings', {'max_body': 16 * MIB})
        client.call('PUT', '/v1.0/heavy/one/large', os.urandom(16 * MIB))
        put(node, 'jobs', 'grey')
        with Crowd(receive_buffer=65536) as crowd:
            crowd.send([node.http] * 2, 'GET', '/v1.0/heavy/one/large')
            wait(lambda: total([node], 'burrow_http_buffer_waits_total') > 0, 'a download to wait')
            waits = total([node], 'burrow_http_buffer_waits_total')
            checks.equal('a small claim does not wait behind a large download',
                         (client.call('POST', '/v1.0/heavy/jobs?hide=60&detail=full').status, total([node], 'burrow_http_buffer_waits_total')), (200, waits))


def reads_behind_a_sync(checks):
    """On one node a read waits for no sync, so this needs a leader that is slower than its followers."""
    with Cluster(3, ['--shards', '1', '--limits-inflight', '10000', '--limits-waiters', '10000']) as cluster:
        for member in cluster.members:
            member.environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_STALL_FILE': f'{cluster.directory}/{member.name}.stall'}
        cluster.form()
        cluster.wait(lambda: cluster.settled() and cluster[0].leaders_at_rest(), 120, 'three voters')
        name = cluster[0].ask('/admin/v1/shards')['shards'][-1]['leader']
        leader = next(member for member in cluster.members if member.name == name)
        put(leader, 'deep', 'grey')
        with Crowd() as crowd, Crowd() as others:
            text = 'GET /v1.0/{}?limit=1&on_empty=200 HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n'
            readers = [(crowd.connect(leader.http), text.format('heavy/deep')) for _ in range(7000)]
            readers += [(others.connect(leader.http), text.format('quiet/q')) for _ in range(70)]
            with open(f'{cluster.directory}/{name}.stall', 'w') as stall:
                stall.write('800')
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                pool.submit(put, leader, 'deep', 'grey')
                time.sleep(0.05)
                for connection, request in readers:
                    connection.sendall(request.encode())
                os.remove(stall.name)
            checks.equal("none of another tenant's reads is refused", collections.Counter(one[0] for one in others.responses()), {200: 70})
            checks.equal('nor any of the 7000', collections.Counter(one[0] for one in crowd.responses()), {200: 7000})


def every_large_response(checks):
    for start in one_node, three_nodes:
        zaqar, sqs = free_ports(2)
        listeners = ['--zaqar', f'127.0.0.1:{zaqar}', '--sqs', f'127.0.0.1:{sqs}', '--sqs-account', 'heavy']
        with start('--resources-memory', str(MEMORY), listeners=listeners) as nodes:
            large_lists(checks, nodes, 800)
            nodes[0].client().call('PUT', '/v1.0/heavy/split/~settings', {'partitions': 4})
            large_lists(checks, nodes, 800, 'split')
            other_large_responses(checks, nodes, 800, zaqar, sqs)


if __name__ == '__main__':
    sys.exit(run_cases([few_searches, takes_by_meta, large_responses, bystanders],
                       [many_searches, takes_beside_searches, reads_behind_a_sync, every_large_response]))
