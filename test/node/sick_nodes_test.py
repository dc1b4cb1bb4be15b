#!/usr/bin/env test/python
"""Nodes that are alive but sick, and the health routes. --full adds clusters: hung and low disks, a wiped node, and a frozen
file system (needs root).

usage: sick_nodes_test.py [--full]     prints `N passed, N failed`
"""
import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

from support.burrow_cluster import Cluster
from support.burrow_node import SHIM, Checks, Client, Node
from support.waiting import wait
from support.zone_cluster import metric

checks = Checks()
PATIENCE = 120
SHARDS = 8
ARGUMENTS = ['--shards', str(SHARDS), '--disk-timeout', '3']
ALWAYS_LOW = ['--disk-low', '1000TiB']


def health(node, route):
    """(status, reasons)"""
    response = node.client().call('GET', '/healthz/' + route)
    return response.status, '; '.join(response.json().get('reasons', ())) if response.status != 200 else ''


def stalling(directory):
    """The environment of a node whose syncs hang during hung(directory)."""
    return {'LD_PRELOAD': SHIM, 'BURROW_SYNC_STALL_FILE': directory + '/stall'}


@contextlib.contextmanager
def hung(directory):
    with open(directory + '/stall', 'w', encoding='ascii'):
        pass
    try:
        yield
    finally:
        os.remove(directory + '/stall')


def single_node():
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as scratch, \
            Node(arguments=['--shards', '2', '--disk-timeout', '1'], environment=stalling(scratch)) as node:
        node.start()
        admin = Client(node.admin)
        wait(lambda: health(node, 'caught-up')[0] == 200, 'a single node to have caught up')
        checks.check('the only node is not safe to stop', health(node, 'safe-to-stop') == (503, 'this is the only node'))
        checks.check('the checks are read-only', node.client().call('POST', '/healthz/caught-up').status == 405)
        with hung(scratch):
            wait(lambda: not node.ready(), 'an idle node to notice its disk')
            checks.check('it says why it is not ready', 'the disk is hung' in health(node, 'ready')[1], health(node, 'ready'))
            checks.check('it is live, but has not caught up', [health(node, r)[0] for r in ('live', 'caught-up')] == [200, 503])
            status = admin.call('GET', '/admin/v1/status').json()
            checks.check('the status says so', status['disk']['hung'] and status['state'] == 'failing', status)
            findings = admin.call('GET', '/admin/v1/doctor').json()['findings']
            checks.check('so does the doctor', any(f['severity'] == 'bad' and 'hung' in f['evidence'] for f in findings))
            wait(lambda: b'burrow_member_disk{member="n1",condition="hung"} 1' in admin.call('GET', '/metrics').body,
                 'the metric of the alert')
            checks.check('and the log', wait(lambda: 'the disk is hung' in node.log_tail(), 'the log'))
        wait(node.ready, 'the node to recover')
        checks.check('it serves again', node.client().call('PUT', '/v1.0/a/q/m', 'x').status == 201)


def busy_node():
    with Node(arguments=['--shards', '2', '--http-connections', '16']) as node, contextlib.ExitStack() as polls:
        node.start()

        def is_full_after_another_poll(port):
            poll = polls.enter_context(socket.create_connection(('127.0.0.1', port)))
            poll.sendall(b'GET /v1.0/a/q?wait=60 HTTP/1.1\r\nHost: localhost\r\n\r\n')
            return Client(port, close=True).call('GET', '/v1.0/a/q').status == 503
        for name, port in (('client', node.http), ('admin', node.admin)):
            wait(lambda: all([is_full_after_another_poll(port) for _ in range(20)]), f'the {name} listener to be full')
            statuses = [Client(port).call('GET', '/healthz/' + route).status for route in ('live', 'ready', 'caught-up')]
            checks.check(f'probes pass on the {name} listener', statuses == [200] * 3, statuses)


def scheduled_message():
    with Node(arguments=['--shards', '2']) as node:
        node.start()
        client = node.client()
        begun = time.monotonic()
        client.call('PUT', '/v1.0/a/q/m?hide=2', 'x')
        stats = wait(lambda: (found := client.call('GET', '/v1.0/a/q/~stats').json())['visible'] and found, 'the delay')
        checks.check('the wait does not include the delay', stats['oldest_age'] - stats['oldest_visible_age'] == 2, stats)
        name = b'\nburrow_queue_oldest_visible_age_seconds{'
        page = wait(lambda: name in (body := Client(node.admin).call('GET', '/metrics').body) and body, 'the series')
        age = float(page.split(name)[1].split()[1])
        checks.check('nor does the metric', age <= time.monotonic() - begun - 1.9, age)


def status_of(member):
    return member.ask('/admin/v1/status', 15) or {}


def row_of(asked, member):
    return next((m for m in (asked.ask('/admin/v1/members') or {'members': ()})['members'] if m['node'] == member.name), {})


def all_inserts_succeed(member):
    client = member.client()
    return all(client.call('POST', f'/v1.0/t{n}/q/~raw', 'x').status == 201 for n in range(40))


def await_health(c):
    c.wait(lambda: c.settled() and all(health(m, 'safe-to-stop')[0] == 200 for m in c.members), PATIENCE, 'health')


def hung_member(c, sick, fault, name):
    await_health(c)
    healthy = [m for m in c.members if m is not sick]
    with fault:
        begun = time.monotonic()
        c.wait(lambda: 'the disk is hung' in health(sick, 'ready')[1], PATIENCE, f'{sick.name} to be unready')
        c.wait(lambda: all(status_of(m).get('can_lose') == 'nothing' for m in healthy), PATIENCE, 'can lose')
        # The leader can miss its replica before the node's own report has spread.
        reason = f'no node may fail: the disk of {sick.name} is hung'
        c.wait(lambda: status_of(healthy[0]).get('can_lose_text') == reason, PATIENCE, 'the status to name the disk')
        checks.check(f'{name}: it is noticed and named within 30 s', time.monotonic() - begun < 30)
        checks.check('no healthy node is safe to stop', all(health(m, 'safe-to-stop')[0] == 503 for m in healthy))
        c.wait(lambda: row_of(healthy[0], sick).get('leads') == 0, PATIENCE, 'its leaders to move')
        checks.check('inserts succeed', all_inserts_succeed(healthy[0]))
        c.wait(lambda: metric(healthy[1], 'burrow_member_disk', member=sick.name, condition='hung') == 1, PATIENCE, 'the metric')
    await_health(c)
    c.wait(lambda: row_of(healthy[0], sick).get('leads'), PATIENCE, 'its leaders to return')
    checks.check('all of it clears', status_of(sick)['can_lose'].startswith('1 zone') and
                 not metric(healthy[1], 'burrow_member_disk'))


def wiped_member(c):
    wiped = c[2]
    wiped.kill()
    c.wait(lambda: health(c[0], 'safe-to-stop')[0] == 503, PATIENCE, 'the loss to be noticed')
    shutil.rmtree(wiped.data)
    wiped.start('--join', c[0].address)
    c.wait(wiped.ready, PATIENCE, 'the wiped node to be ready')
    c.wait(lambda: health(wiped, 'caught-up')[0] == 200, PATIENCE, 'it to catch up')
    c[1].kill()
    checks.check('once a wiped node has caught up, another may fail', c.wait(
        lambda: all_inserts_succeed(c[0]), 30, 'inserts without n2'))
    c[1].start()


def replaced_member_on_old_disk():
    with Cluster(3, ['--shards', '2']) as c:
        c.form()
        await_health(c)
        node, old = c[2], c[2].data
        node.kill()
        node.data += '-new'
        node.start('--join', c[0].address)
        c.wait(lambda: node.ready() and health(node, 'caught-up')[0] == 200, PATIENCE, 'the replacement to catch up')
        node.kill()
        node.data = old
        node.start()
        c.wait(lambda: status_of(node).get('shards', {}).get('count') == 0, PATIENCE, 'the old node to drop its replicas')
        found = health(node, 'caught-up')
        checks.check('a replaced node has not caught up, and says why', found[0] == 503 and 'replaced' in found[1], found)
        status = status_of(node)
        checks.check('its status is failing', status['state'] == 'failing' and 'replaced' in status['problems'][0], status)
        for asked in node, c[0]:
            checks.check(f'the doctor of {asked.name} names the cause', c.wait(lambda: any(
                'before it was replaced' in f['evidence'] for f in (asked.ask('/admin/v1/doctor', 30) or {'findings': ()})['findings']),
                30, 'the finding'))


def low_member(c, low, asked):
    await_health(c)
    low.kill(signal.SIGTERM)
    low.start(*ALWAYS_LOW)
    c.wait(lambda: row_of(asked, low).get('disk') == 'low' and row_of(asked, low).get('leads') == 0, PATIENCE, 'the low disk')
    await_health(c)
    until = time.monotonic() + 12  # a healthy node would get its leaders back after 5 s
    succeeded = True
    while time.monotonic() < until:
        succeeded = succeeded and all_inserts_succeed(asked)
    checks.check('no leader moves to a low disk', succeeded and row_of(asked, low)['leads'] == 0)
    advice = [f['advice'] for f in low.ask('/admin/v1/doctor', 30)['findings'] if (f['check'], f['node']) == ('disk', low.name)]
    checks.check('the doctor does not say that they fail', 'where a majority' in advice[0], advice)


def leader_zone_under_load(member, queue):
    client = member.client()
    client.call('PUT', queue + '/m', 'x')
    return client.call('GET', queue + '/~stats').json().get('leader_zone')


def cluster():
    with Cluster(3, ARGUMENTS, zones=('US-ASHBURN-AD-1', 'US-ASHBURN-AD-2', 'c')) as c:
        for m in c.members:
            os.makedirs(m.data + '.faults')
            m.environment = stalling(m.data + '.faults')
        c.form()
        await_health(c)
        checks.check('a zone in upper case is accepted', row_of(c[2], c[0])['zone'] == 'us-ashburn-ad-1')
        c[0].client().call('PUT', '/v1.0/a/zoned/~settings', {'zone': 'US-ASHBURN-AD-2'})
        c.wait(lambda: leader_zone_under_load(c[0], '/v1.0/a/zoned') == 'us-ashburn-ad-2', PATIENCE, 'the queue to follow')
        planner = next(m for m in c.members if m.name == c[0].ask('/admin/v1/shards')['shards'][0]['leader'])
        for sick in (planner, next(m for m in c.members if m is not planner)):
            hung_member(c, sick, hung(sick.data + '.faults'), f'a hung disk at {sick.name}')
        wiped_member(c)
        low_member(c, c[1], c[0])


@contextlib.contextmanager
def loop_file_system():
    """Yields the mount point of a new file system, or None if this machine does not allow that."""
    with tempfile.TemporaryDirectory(prefix='burrow-loop-') as scratch:
        image, place = scratch + '/image', scratch + '/mounted'
        os.mkdir(place)
        steps = (['truncate', '-s', '4G', image], ['mkfs.ext4', '-q', image], ['mount', '-o', 'loop', image, place])
        if not all(shutil.which(step[0]) and subprocess.run(step, capture_output=True).returncode == 0 for step in steps):
            yield None
            return
        try:
            yield place
        finally:
            subprocess.run(['umount', place], check=True)


@contextlib.contextmanager
def frozen(place):
    assert os.path.ismount(place)
    subprocess.run(['fsfreeze', '--freeze', place], check=True)
    try:
        yield
    finally:
        subprocess.run(['fsfreeze', '--unfreeze', place], check=True)


def frozen_file_system():
    with loop_file_system() as place:
        if not place:
            return checks.skip('a frozen file system', 'no loop device may be mounted here')
        with Cluster(3, ['--shards', str(SHARDS)]) as c:
            c[1].data = place + '/data'
            c.form()
            await_health(c)
            all_inserts_succeed(c[0])
            return hung_member(c, c[1], frozen(place), 'fsfreeze')


def main():
    for case in (single_node, busy_node, scheduled_message,
                 *((cluster, replaced_member_on_old_disk, frozen_file_system) if '--full' in sys.argv else ())):
        case()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
