#!/usr/bin/env test/python
"""The commands of resize.md, as printed: a single node with data grows into three, and shrinks to one again."""
import os
import signal
import subprocess
import sys
from pathlib import Path

from support.burrow_cluster import Cluster, Member
from support.burrow_node import Checks
from support.manual_pages import ThreeZones, blocks, cluster_of, pasted, replaced, scratch_directory
from support.waiting import eventually

EMPTY, CONFIGURE, RESEAL, BACK_UP, RESTORE, RESUME = blocks('deploy/manual/resize.md', 'sh')
FILL = """burrow tenant create shop && burrow key create shop --out shop.key
burrow subscription create shop/orders --queue audit
burrow queue put shop/orders single
"""
checks = Checks()


def on(zones: ThreeZones, member: Member, script: str, purpose: str) -> subprocess.CompletedProcess[str]:
    script = replaced(script, {'sudo -u burrow ': '', '-o burrow ': '', '/mnt/backups': zones.scratch + '/backups'})
    return pasted(checks, zones.local(script, member.name), zones.scratch, f'{member.name}: {purpose}',
                  BURROW_DATA=member.data, BURROW_ENDPOINT=f'http://{member.host}:{member.admin}')


def check_data(member: Member, bodies: list[str]) -> None:
    """Sends the last body. The others were sent before."""
    def stored(queue: str) -> object:
        return member.client().call('GET', f'/v1.0/shop/{queue}?detail=body').json()

    checks.check(f'{bodies[-1]}: the old key works', eventually(lambda: member.client().call(
        'PUT', f'/v1.0/shop/orders/{bodies[-1]}', bodies[-1].encode(), {'Idempotency-Key': bodies[-1]}).status == 201, 30))
    for queue in ('orders', 'audit'):
        checks.check(f'{bodies[-1]}: {queue} has every message', eventually(lambda: stored(queue) == bodies, 30), stored(queue))


def start_single_node(zones: ThreeZones, cluster: Cluster) -> None:
    """Like the package's node, it has the default name and zone, and no cluster address."""
    node = cluster[0]
    Path(zones.scratch, 'n1/etc/burrow.conf').write_text(
        f'auth = keys\nhttp = {node.host}:{node.http}\nadmin = {node.host}:{node.admin}\n')
    node.start()
    cluster.wait(lambda: 'ready in' in node.log_tail(), 60, 'the single node')
    on(zones, node, FILL, 'the single node gets data')
    for member in cluster.members:
        member.token = Path(zones.scratch, 'shop.key').read_text().partition('token = ')[2].split()[0]


def grow(zones: ThreeZones, cluster: Cluster) -> None:
    for member in cluster[1:]:
        os.makedirs(member.data)
        on(zones, member, EMPTY, 'the data directory is removed')
    for member in cluster.members:
        values = f'node={member.name} zone={member.zone} address={member.host}'
        on(zones, member, CONFIGURE.replace('node=n1 zone=a address=10.0.1.1', values), 'it is configured')
        if member.alive():
            member.kill(signal.SIGTERM)
        member.start()
        cluster.wait(member.ready, 60, f'{member.name} to serve before the next node starts')
    cluster.wait(lambda: cluster.settled() and '1 zone' in (cluster[0].ask('/admin/v1/status') or {}).get('can_lose', ''),
                 120, 'a cluster that can lose a zone')
    states = set()

    def leaders_are_spread():
        states.update(cluster[0].ask('/admin/v1/status')['state'] for _ in range(50))
        return cluster[0].ask('/admin/v1/status')['shards']['leads'] < 30
    cluster.wait(leaders_are_spread, 120, 'the leaders to spread')
    checks.equal('the node is ok while its leaders move', states, {'ok'})
    printed = on(zones, cluster[0], RESEAL + 'burrow status', 'the secrets are resealed').stdout
    checks.check('the status is as the page shows it', 'can lose  1 zone, or any 1 node' in printed, printed)
    cluster[0].kill()
    check_data(cluster[1], ['single', 'grown'])
    cluster[0].start()
    cluster.wait(cluster.settled, 60, 'n1 to return')


def shrink(zones: ThreeZones, cluster: Cluster) -> None:
    node = cluster[0]
    on(zones, node, 'status=0; burrow node decommission n3 --force shrink --yes || status=$?; test $status = 5',
       'three nodes refuse a decommission, even with --force')
    on(zones, node, BACK_UP, 'the cluster is backed up')
    for member in cluster.members:
        member.kill()
    on(zones, node, RESTORE, 'the backup is restored')
    node.start()
    cluster.wait(lambda: cluster.settled(voters=1), 60, 'the restored node')
    on(zones, node, RESUME, 'subscriptions and schedules are resumed')
    check_data(node, ['single', 'grown', 'shrunk'])


def main() -> int:
    with scratch_directory() as scratch:
        zones = ThreeZones(checks, scratch)
        with cluster_of(zones.members, scratch) as cluster:
            for step in (start_single_node, grow, shrink):
                step(zones, cluster)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
