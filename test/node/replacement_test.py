#!/usr/bin/env test/python
"""Replaced and copied nodes do not split or disturb their cluster. --full adds the cases that wait for timeouts."""
import os
import shutil
import signal
import sys
from pathlib import Path

from support.burrow_cluster import Cluster, Member
from support.burrow_node import Checks
from support.cli_run import cli, start_cli
from support.waiting import eventually

checks = Checks()
FEW_SHARDS = ['--shards', '2']
MESSAGE = '/v1.0/shop/orders/first'


def reasons(member: Member, check: str = 'ready') -> str:
    try:
        return member.client().call('GET', f'/healthz/{check}').body.decode()
    except OSError:
        return ''


def is_caught_up(member: Member) -> bool:
    return member.ready() and member.client().call('GET', '/healthz/caught-up').status == 200


def wipe(member: Member, how: signal.Signals = signal.SIGKILL) -> None:
    member.kill(how)
    shutil.rmtree(member.data)


def refusal(member: Member) -> str:
    """The end of the log of a node that refuses to start; empty if it runs."""
    member.start()
    member.may_end = True
    return member.log_tail(600) if eventually(lambda: not member.alive(), 20) else ''


def copied_node(c: Cluster) -> None:
    c[2].send(signal.SIGSTOP)
    shutil.copytree(c[2].data, c[3].data)
    c[2].send(signal.SIGCONT)
    checks.check('a copy of a running node is refused, with the remedy', 'empty the directory' in refusal(c[3]))
    checks.check('the original keeps running', eventually(c[2].ready))
    wipe(c[3])


def empty_cluster_file(c: Cluster) -> None:
    c[1].kill(signal.SIGTERM)
    os.truncate(c[1].data + '/CLUSTER', 0)
    checks.check('an empty CLUSTER file is refused, with the remedy', 'from a running node' in refusal(c[1]))
    shutil.copy(c[0].data + '/CLUSTER', c[1].data)
    c[1].start('--join', c[0].address)
    checks.check('the remedy works', eventually(lambda: is_caught_up(c[1]), 60))


def replaced_founder(c: Cluster, how: signal.Signals) -> None:
    wipe(c[0], how)
    c[0].start()
    checks.check(f'after {how.name}, an empty founder says why it is not ready',
                 eventually(lambda: 'restart it with join' in reasons(c[0]), 20), reasons(c[0]))
    c[0].kill(signal.SIGTERM)
    c[0].start('--join', c[1].address)
    c.wait(lambda: is_caught_up(c[0]), 90, 'n1 to catch up')
    checks.equal('with join it is a member again', c[0].client().call('GET', MESSAGE).status, 200)


def renamed_node(c: Cluster) -> None:
    c[2].kill(signal.SIGTERM)
    os.rename(c[2].data, c[3].data)
    c[3].start()
    checks.check('a stopped node can get another name and address', eventually(lambda: is_caught_up(c[3]), 60))
    c.wait(lambda: 'n4' in c[0].ask('/admin/v1/shards')['shards'][0]['voters'], 60, 'the new name')
    # That view shows what a live node announces. If the node dies, only what the map has recorded remains.
    c.wait(lambda: c[3].address.encode() in Path(c[0].data, 'CLUSTER').read_bytes(), 60, 'the map to record the change')


def replacement_with_new_name(c: Cluster) -> None:
    c[3].kill()
    c.wait(lambda: 'n4 is dead' in c[0].log_tail(), 60, 'n4 to be dead')
    c[4].start('--join', c[0].address)
    checks.check('a replacement with a new name is not caught up, and names the remedy',
                 eventually(lambda: 'decommission n4' in reasons(c[4], 'caught-up'), 30), reasons(c[4], 'caught-up'))
    checks.check('a complete node is', eventually(lambda: is_caught_up(c[0]), 30))
    cli(c[0], 'node', 'decommission', 'n4', '--yes').check_returncode()
    checks.check('the remedy works', eventually(lambda: is_caught_up(c[4]), 60))


def undo_while_starting(c: Cluster) -> None:
    cli(c[0], 'node', 'drain', 'n2').check_returncode()
    for member in (c[0], c[1], c[4]):
        member.kill()
    undo = start_cli(c[1], 'node', 'drain', 'n2', '--undo')
    eventually(lambda: undo.poll() is not None, 2)  # its first connections are refused
    c[1].start()
    c.wait(lambda: 'starting' in reasons(c[1]), 30, 'n2 to respond')
    c[0].start()
    c[4].start()
    output = undo.communicate(timeout=150)
    checks.check('drain --undo waits for a node that is starting', undo.returncode == 0, output)


def late_callers(c: Cluster) -> None:
    c[1].kill()
    c[4].kill()
    wipe(c[0])
    c[0].start()
    c.wait(c[0].ready, 30, 'n1 to found a cluster')
    c[0].client().call('PUT', '/v1.0/shop/orders/second', 'body')
    c[1].start()
    checks.check('doctor reports former peers that call later',
                 eventually(lambda: 'another cluster expects' in cli(c[0], 'doctor').stdout, 30))
    checks.equal('nothing is discarded', c[0].client().call('GET', '/v1.0/shop/orders/second').status, 200)


def lost_founders() -> None:
    with Cluster(4, FEW_SHARDS) as c:
        founders = c.members[:3]
        join = ['--join', ','.join(m.address for m in founders)]
        for member in founders:
            member.arguments += [*join, '--bootstrap-expect', '3', '--bootstrap-check', c[3].address]
            member.start()
        c[3].start(*join)
        checks.check('an empty node in bootstrap_check does not delay a new cluster', eventually(c.settled, 45))
        c[3].kill()
        for member in founders:
            wipe(member)
        for member in founders:
            member.start()
        c.wait(lambda: all('bootstrap_check: waiting' in m.log_tail(600) for m in founders), 30, 'the check')
        c[3].start(*join)
        checks.check('founders that have lost their disks form no second cluster',
                     eventually(lambda: all('second one' in reasons(m) for m in founders), 30))


with Cluster(5, FEW_SHARDS, zones='abccc') as cluster:
    cluster.grow(last=3)
    cluster.wait(cluster.settled, 60, 'three voters')
    cluster[0].client().call('PUT', MESSAGE, 'body')
    copied_node(cluster)
    replaced_founder(cluster, signal.SIGTERM)
    if '--full' in sys.argv:
        empty_cluster_file(cluster)
        replaced_founder(cluster, signal.SIGKILL)
        renamed_node(cluster)
        replacement_with_new_name(cluster)
        undo_while_starting(cluster)
        late_callers(cluster)
if '--full' in sys.argv:
    lost_founders()
sys.exit(checks.finish())
