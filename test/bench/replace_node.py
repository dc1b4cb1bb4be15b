#!/usr/bin/env test/python
"""How long an empty node takes to copy a backlog, at several round-trip times. Needs root, for network namespaces."""
import argparse
import shutil
import sys
import time

from chaos import net
from support.backlog import Backlog, random_bodies
from support.burrow_cluster import Cluster, Member
from support.cli_run import cli
from support.resource_usage import process_figure
from workloads import cpu_seconds


def replica_on(leader: Member, name: str) -> dict[str, object]:
    page = leader.ask('/admin/v1/shards')
    return next((member for member in page['shards'][1]['members'] if member['node'] == name), {}) if page else {}


def report_copy(cluster: Cluster, newcomer: Member, round_trip_ms: int) -> None:
    leader = cluster[0]
    newcomer.start('--join', leader.address)
    cluster.wait(lambda: replica_on(leader, newcomer.name).get('installing'), 120, 'the copy to begin')
    begin, cpu_before = time.monotonic(), cpu_seconds(leader.process)
    cluster.wait(lambda: replica_on(leader, newcomer.name).get('caught_up'), 3600, 'the copy to end')
    print(f'| {round_trip_ms} | {time.monotonic() - begin:.1f} | {cpu_seconds(leader.process) - cpu_before:.1f} '
          f'| {cpu_seconds(newcomer.process):.1f} | {process_figure(newcomer, "status", "VmHWM") // 1024} |', flush=True)
    removal = cli(leader, 'node', 'decommission', newcomer.name, '--yes', endpoint=f'http://{leader.host}:{leader.admin}')
    if removal.returncode != 0:
        raise RuntimeError(removal.stderr)
    newcomer.kill()
    shutil.rmtree(newcomer.data)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--messages', type=int, default=2_000_000)
    parser.add_argument('--round-trip-ms', type=int, nargs='+', default=[2, 30])
    options = parser.parse_args()
    if problem := net.enter():
        sys.exit(f'replace_node.py: {problem}')
    arguments = ['--shards', '1', '--limits-stored-bytes', '0', '--insecure-http', '--insecure-cluster']
    with Cluster(1 + len(options.round_trip_ms), arguments) as cluster:
        network = net.Network([member.name for member in cluster.members])
        for member in cluster.members:
            member.host, member.prefix = network.hosts[member.name], network.prefix(member.name)
        cluster.grow(last=1)
        Backlog(cluster[0].client, '/v1.0/deep/q', random_bodies(1024)).fill(options.messages)
        print('| Round trip, ms | Seconds | CPU seconds of the leader | Of the new node | Its peak memory, MiB |\n' + '|--:' * 5 + '|')
        for newcomer, round_trip_ms in zip(cluster.members[1:], options.round_trip_ms):
            network.delay(newcomer.name, round_trip_ms)  # in the direction with few bytes, which costs little CPU
            report_copy(cluster, newcomer, round_trip_ms)
        network.remove()


if __name__ == '__main__':
    main()
