#!/usr/bin/env test/python
"""Large bodies come from the client's own zone, and the bytes between zones are counted. Six nodes in three zones.

usage: zone_bodies_test.py [--full]     prints `N passed, N failed`
       --full adds a replica that lags or installs a snapshot, and round trips under a delay (needs root)."""
import concurrent.futures
import json
import os
import signal
import statistics
import sys
import time

from support.burrow_node import SHIM, Checks, latency
from support.ports import free_ports
from support.zone_cluster import PATIENCE, ZoneCluster, cycle, metric, timed
from chaos import net

checks = Checks()
SIZE = 64 * 1024


def new_body(size=SIZE):
    return os.urandom(size // 2).hex()


def fill(member, queue, count):
    """Returns the bodies, in order."""
    client, bodies = member.client(), [new_body() for _ in range(count)]
    for i, body in enumerate(bodies):
        timed(client, 'PUT', f'/v1.0/zones/{queue}/m{i}?if_claimed=replace', body)
    return bodies


def claim(member, queue, limit=1, wait=0):
    response, _ = timed(member.client(60), 'POST', f'/v1.0/zones/{queue}?limit={limit}&hide=600&wait={wait}&detail=full')
    return [message['body'] for message in response.json()]


def bodies_from(member, source):
    return metric(member, 'burrow_bodies_total', **{'from': source})


def sqs(member, action, **request):
    headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action}
    return timed(member.client(), 'POST', '/', json.dumps(request), headers)[0].json()


def crossings(c):
    """The producer is at the leader, and the workers are on all nodes of the other zones."""
    workers = [m for m in c.members if m.zone != 'a']
    before = c.bytes_across_zones()
    sent = fill(c.holder['a'], 'crossings', 120)
    got = [body for i in range(60) for body in claim(workers[i % 4], 'crossings', 2)]
    checks.check('workers in other zones get the right bodies', got == sent)
    per_body = (c.bytes_across_zones() - before) / (len(sent) * SIZE)
    checks.check(f'a large body crosses zones at most 2.3 times: {per_body:.2f}', 1.9 <= per_body <= 2.3)
    checks.check('holders and their neighbours count bodies from their zone', all(bodies_from(m, 'zone') for m in workers))
    checks.check('every forwarded body is counted once', sum(metric(m, 'burrow_bodies_total') for m in workers) == 120)


def other_requests(c):
    producer, worker = c.holder['a'], c.neighbour['b']
    sent = fill(producer, 'other', 2)
    client = worker.client()
    checks.check('a list has the right bodies', [m['body'] for m in client.call('GET', '/v1.0/zones/other').json()] == sent)
    checks.check('a get has the right body', client.call('GET', '/v1.0/zones/other/m1').json()['body'] == sent[1])
    deleted = client.call('DELETE', '/v1.0/zones/other?detail=full').json()
    checks.check('a take by DELETE has the right bodies', [m['body'] for m in deleted] == sent)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        poll = pool.submit(claim, worker, 'polled', wait=50)
        c.wait(lambda: metric(producer, 'burrow_waiters'), PATIENCE, 'the long poll')
        checks.check('a long poll has the right body', fill(producer, 'polled', 1) == poll.result())

    url = sqs(producer, 'CreateQueue', QueueName='jobs')['QueueUrl']
    sent, before = [new_body() for _ in range(20)], bodies_from(worker, 'zone')
    for body in sent:
        sqs(producer, 'SendMessage', QueueUrl=url, MessageBody=body)
    got = [m['Body'] for _ in sent for m in sqs(worker, 'ReceiveMessage', QueueUrl=url, VisibilityTimeout=600)['Messages']]
    checks.check('SQS gets the right bodies from its zone', got == sent and bodies_from(worker, 'zone') > before)


def no_read_round(c):
    leader = c.holder['a']
    client = leader.client()
    before = metric(leader, 'burrow_shard_questions_total')
    for _ in range(40):
        cycle(client, '/v1.0/zones/cycles', 'small')
    reads = metric(leader, 'burrow_shard_questions_total') - before
    checks.check('a take after an insert needs no read round', reads < 20, f'{reads} reads for 40 takes')


def check_claims(c, what, queue, sent, worker):
    begin = time.monotonic()
    got = [body for _ in sent for body in claim(worker, queue)]
    took = time.monotonic() - begin
    checks.check(f'{what}: five claims get the right bodies in {took:.2f} s', got == sent and took <= latency(2.5, 20))


def check_recovery(c, what, zone):
    c.wait(c.caught_up, PATIENCE, 'the replica to catch up')
    worker = c.neighbour[zone]
    before = bodies_from(worker, 'zone')
    c.wait(lambda: cycle(worker.client(), '/v1.0/zones/recovery', new_body(1024)) and bodies_from(worker, 'zone') > before,
           PATIENCE, 'the replica to be used again')
    checks.check(f'{what}: no replica is damaged', not any(metric(m, 'burrow_shards_damaged') for m in c.members))


def frozen(c):
    sent, before = fill(c.holder['a'], 'frozen', 5), bodies_from(c.neighbour['c'], 'fallback')
    c.holder['c'].send(signal.SIGSTOP)
    check_claims(c, 'frozen replica', 'frozen', sent, c.neighbour['c'])
    c.holder['c'].send(signal.SIGCONT)
    checks.check('frozen replica: the fallback is counted', bodies_from(c.neighbour['c'], 'fallback') > before)
    check_recovery(c, 'frozen replica', 'c')


def lagging(c, stall):
    with open(stall, 'w') as f:
        f.write('1500')
    for worker in (c.neighbour['b'], c.holder['b']):
        before = bodies_from(worker, 'fallback')
        check_claims(c, f'lagging replica, {worker.name}', 'lagging', fill(c.holder['a'], 'lagging', 5), worker)
        checks.check(f'lagging replica, {worker.name}: the leader is asked', bodies_from(worker, 'fallback') > before)
    os.remove(stall)
    check_recovery(c, 'lagging replica', 'b')


def installing(c, stall):
    leader, replica, worker = c.holder['a'], c.holder['b'], c.neighbour['b']
    replica.kill()
    client = leader.client()
    for i in range(3000):  # the leader truncates its log
        timed(client, 'PUT', f'/v1.0/zones/filler/m{i}', 'x')
    sent = fill(leader, 'installing', 5)
    before = metric(leader, 'burrow_zone_bytes_total', zone='b', kind='snapshot')
    replica.start()
    c.wait(lambda: metric(leader, 'burrow_zone_bytes_total', zone='b', kind='snapshot') > before, PATIENCE, 'a snapshot')
    with open(stall, 'w') as f:
        f.write('1500')
    check_claims(c, 'replica that installs a snapshot', 'installing', sent, worker)
    os.remove(stall)
    check_recovery(c, 'replica that installs a snapshot', 'b')


def loopback(full):
    with ZoneCluster() as c:
        for m in c.members if full else ():
            m.environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_STALL_FILE': m.data + '.stall'}
        for m, port in zip(c.members, free_ports(len(c.members))):
            m.arguments += ['--sqs', f'127.0.0.1:{port}']
        c.start()
        c.pin_leader('a')
        for case in (crossings, other_requests, no_read_round, frozen):
            case(c)
        if full:
            lagging(c, c.holder['b'].data + '.stall')
            installing(c, c.holder['b'].data + '.stall')


def kernel_bytes(c):
    """What the counting rules of delayed() have seen."""
    tables = (net.run(*m.prefix, 'iptables', '-w', '-L', 'POSTROUTING', '-t', 'mangle', '-vnx') for m in c.members)
    return sum(int(row.split()[1]) for table in tables for row in table.splitlines()[2:])


def delayed():
    round_trip = 0.2
    with ZoneCluster(net.Network([f'n{i}' for i in range(1, 7)])) as c:
        c.start()
        leader = c.pin_leader('a')
        for m in c.members:
            for other in (o for o in c.members if o.zone != m.zone):
                c.network.rule(m.name, '-t', 'mangle', '-A', 'POSTROUTING', '-d', other.host)
        before = c.bytes_across_zones(), kernel_bytes(c)
        fill(c.neighbour['b'], 'counted', 200)
        ratio = (c.bytes_across_zones() - before[0]) / (kernel_bytes(c) - before[1])
        checks.check(f'the counters agree with the kernel: {ratio:.2f}', 0.85 <= ratio <= 1.1)

        c.delay_between_zones(int(round_trip * 1000))
        for where, m, trips in (('at the leader', leader, 1), ('beside the leader', c.neighbour['a'], 1),
                                ('in another zone', c.neighbour['b'], 2)):
            client = m.client()
            times = [cycle(client, '/v1.0/zones/timed', new_body(1024)) for _ in range(7)]
            counted = [int(statistics.median(step) / round_trip + 0.1) for step in zip(*times)]
            checks.check(f'{where}: put, take and acknowledge need {trips} round trip(s) each', counted == [trips] * 3, times)


def main():
    full = '--full' in sys.argv
    no_namespaces = net.enter() if full else None
    loopback(full)
    if no_namespaces:
        checks.skip('round trips under a delay', no_namespaces)
    elif full:
        delayed()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
