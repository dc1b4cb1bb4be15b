#!/usr/bin/env test/python
"""The disk space of a backlog, and one that reaches the limit of open files. With --full: what status says while a node
copies a backlog, and backlogs that move between this program and the previous release."""
import functools
import glob
import json
import os
import random
import shutil
import signal
import sys
from typing import Any

from support import releases
from support.backlog import Backlog, event_bodies, random_bodies
from support.burrow_cluster import Cluster, Member
from support.burrow_node import BINARY, TREE, Checks, Node
from support.cli_run import cli
from support.resource_usage import MIB, series
from support.waiting import eventually

QUEUE = '/v1.0/deep/q'
checks = Checks()


def store_finding(node: Node) -> str:
    findings = json.loads(cli(node, 'doctor', '--output', 'json').stdout)['findings']
    return next((f['severity'] for f in findings if (f['check'], f['object']) == ('files', 'store')), '')


def file_limit() -> None:
    with Node(arguments=['--shards', '1', '--store-wal', '8MiB'], by=['prlimit', '--nofile=128']) as node:
        node.start()
        backlog, client, early = Backlog(node.client, QUEUE, random_bodies(8192)), node.client(), None
        for _ in range(2000):
            if backlog.send(client, len(backlog.deliveries)):
                backlog.deliveries += bytes(backlog.batch)
            elif series(node, 'burrow_inserts_paused')['files'] and series(node, 'burrow_store_files')[''] >= 32:
                break
            if early is None and series(node, 'burrow_store_files')[''] > 22:
                early = store_finding(node)
        checks.equal('doctor warns before the limit', early, 'warn')
        checks.check('inserts are refused, and the log says why', 'limit of open files' in node.log_tail(), node.log_tail())
        checks.equal('a metric has the limit', series(node, 'burrow_store_files_max')[''], 32)
        node.kill()
        node.start()
        backlog.drain(len(backlog.deliveries))
        checks.check('the node restarts and drains', backlog.came_out_once())
        checks.check('inserts resume', eventually(lambda: node.client().call('PUT', QUEUE + '/again', 'x').status == 201, 60))


def small_events(reader: str) -> None:
    with Node(arguments=['--shards', '1', '--store-wal', '8MiB']) as node:
        node.program = reader  # so that the directory has its format
        node.start()
        node.kill(signal.SIGTERM)
        node.program = BINARY
        node.start()
        backlog = Backlog(node.client, QUEUE, event_bodies(740))
        first_wal = max(glob.glob(node.data + '/rocks/*.log'))
        backlog.fill(12_000)  # enough for one flush
        checks.check('the first write-ahead log is flushed', eventually(lambda: not os.path.exists(first_wal), 60))
        node.kill()
        stored = sum(os.path.getsize(path) for path in glob.glob(node.data + '/rocks/*') if path.endswith(('.sst', '.blob')))
        checks.check('small JSON events are compressed together', MIB < stored < 5.5 * MIB, stored)
        node.program = reader
        node.start()
        backlog.drain(12_000)
        checks.check('they come out after a restart', backlog.came_out_once())


def followers_lack_files() -> None:
    with Cluster(3, ['--shards', '1', '--store-wal', '8MiB']) as cluster:
        cluster[1].prefix = cluster[2].prefix = ['prlimit', '--nofile=160']
        cluster.grow()
        cluster.wait(cluster.settled, 120, 'the cluster')
        for name in 'n2', 'n1':  # the second transfer pins the leader, wherever it was
            cluster.wait(functools.partial(transfer, cluster[0], name), 60, f'{name} to lead')
        client, body = cluster[0].client(), random.Random(1).randbytes(MIB)
        cluster.wait(lambda: any(b'no-space' in client.call('POST', QUEUE + '/~raw', body).body for _ in range(8)), 300, 'a refusal')
        checks.check('a leader refuses inserts before its followers run out of files', all(m.alive() for m in cluster.members))


def transfer(member: Member, to: str) -> bool:
    member.admin_client().call('POST', '/admin/v1/cluster', {'action': 'transfer', 'shard': 1, 'to': to})
    page = member.ask('/admin/v1/shards')
    return bool(page and page['shards'][1]['leader'] == to)


def status_of(member: Member) -> Any:
    return member.ask('/admin/v1/status') or {'can_lose': 'unknown'}


def watch_catch_up(cluster: Cluster, figure: str) -> None:
    """Starts n3 on a slow disk, and follows one figure of its progress."""
    cluster[2].environment = {'LD_PRELOAD': os.path.join(TREE, 'test/slow_disk.so'), 'BURROW_DISK_BYTES_PER_SECOND': str(4 * MIB)}
    cluster[2].start('--join', cluster[0].address)
    verdicts: dict[int, str] = {}

    def has_advanced() -> bool:
        status = status_of(cluster[0])
        for node in status.get('cluster', {}).get('catching_up', ()):
            if node['node'] == 'n3' and node[figure] > 0:
                verdicts[node[figure]] = status['can_lose']
        return len(verdicts) >= 3
    cluster.wait(has_advanced, 120, f'{figure} to change')
    checks.equal(f'no node may fail while {figure} changes', set(verdicts.values()), {'nothing'})
    text = cli(cluster[0], 'status').stdout
    checks.check('the CLI shows the progress', 'copying   n3 is behind on' in text, text)
    cluster[2].kill()
    cluster[2].environment = {}
    cluster[2].start('--join', cluster[0].address)
    cluster.wait(lambda: 'any 1 node' in status_of(cluster[0])['can_lose'], 120, 'n3 to catch up after a crash')


def catching_up() -> None:
    with Cluster(3, ['--shards', '1']) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        cluster[2].kill(signal.SIGTERM)
        backlog = Backlog(cluster[1].client, QUEUE, random_bodies(1024))
        backlog.fill(80_000)  # in fewer than a thousand log entries
        watch_catch_up(cluster, 'entries')
        cut_log(cluster[0])
        cluster[2].kill()
        shutil.rmtree(cluster[2].data)
        watch_catch_up(cluster, 'copied_bytes')
        cluster[0].kill(signal.SIGTERM)
        backlog.drain(80_000)
        checks.check('another node can then be lost', backlog.came_out_once())


def cut_log(member: Member) -> None:
    """Writes so many entries that a new replica needs a snapshot."""
    client = member.client()
    for _ in range(2100):
        client.call('PUT', '/v1.0/other/q/m', 'x')


def with_previous_release(old: str) -> None:
    for name, sender, receiver in ('from the old one', old, BINARY), ('to the old one', BINARY, old):
        with Cluster(3, ['--shards', '1', '--store-wal', '8MiB']) as cluster:
            backlog = Backlog(cluster[0].client, QUEUE, random_bodies(1024))
            for program in old, BINARY, sender:
                if cluster[0].alive():
                    cluster[0].kill()
                cluster[0].program = program
                cluster.grow(last=1)
                backlog.fill(15_000)
                backlog.drain(5000)
            cut_log(cluster[0])
            cluster[1].program = cluster[2].program = receiver
            cluster.grow(first=1)
            cluster.wait(cluster.settled, 120, 'the copies')
            cluster[0].kill(signal.SIGTERM)
            backlog.connect = cluster[1].client
            backlog.drain(30_000)
            checks.check(f'a backlog that both releases wrote is copied {name}', backlog.came_out_once())


if __name__ == '__main__':
    if '--full' in sys.argv:
        followers_lack_files()
        catching_up()
        with_previous_release(releases.program(releases.PREVIOUS, sys.argv[1:]))
        small_events(releases.program(releases.PREVIOUS, []))
    else:
        small_events(BINARY)
        file_limit()
    sys.exit(checks.finish())
