"""The data that each release has stored, in test/golden/releases. test/golden/README.md describes an archive."""
import dataclasses
import json
import os
import subprocess
import sys
import time
from collections.abc import Iterator

from support import releases
from support.burrow_cluster import Cluster
from support.burrow_node import ROOT, TREE, Node
from support.cluster_load import stored
from support.isolation import enter_loopback_namespace

DIRECTORY = ROOT + '/test/golden/releases'
UNFINALIZED = '0.9.0-unfinalized'  # created by 0.8.0, and then used by 0.9.0
NAMES = [*releases.COMMITS, UNFINALIZED]
RECORDED_AT, OPENED_AT = 1_735_689_600, 1_735_693_200  # the clock of the nodes, so that no message ever expires
ACCOUNTS = ('shop', 'mail', 'bank')


def version_of(name: str) -> int:
    return releases.MACHINE_VERSIONS['0.8.0' if name == UNFINALIZED else name]


def clock_at(unix: int) -> dict[str, str]:
    """The environment of a process whose clock shows this time now."""
    return {'LD_PRELOAD': TREE + '/test/clock_offset.so', 'BURROW_CLOCK_OFFSET_MS': str(int((unix - time.time()) * 1000))}


CLOCK = clock_at(OPENED_AT)


def enter_own_network() -> None:
    """The members of a stored cluster call each other at the ports that they had, which may be in use elsewhere."""
    if subprocess.run(['unshare', '--map-root-user', '--net', 'true'], capture_output=True, check=False).returncode != 0:
        print('skipped: stored clusters need a network namespace')
        sys.exit(0)
    enter_loopback_namespace(lambda: None)


def extract(name: str, directory: str, *parts: str) -> None:
    subprocess.run(['tar', '-xf', f'{DIRECTORY}/{name}.tar.xz', '--no-same-owner', '-C', directory, *parts], check=True)


def new_cluster(name: str, arguments: tuple[str, ...] = ()) -> Cluster:
    """Each archive has its own cluster ports, below those of support/ports.py."""
    cluster = Cluster(3, arguments=arguments)
    for n, member in enumerate(cluster.members):
        member.cluster = 7000 + 10 * NAMES.index(name) + 2 * n
    return cluster


def old_cluster(name: str, arguments: tuple[str, ...] = ()) -> Cluster:
    """The stored cluster, not started yet. It needs enter_own_network()."""
    cluster = new_cluster(name, arguments)
    extract(name, cluster.directory, '--strip-components=1', 'cluster')
    for member in cluster.members:
        member.environment = dict(CLOCK)
    return cluster


def old_node(name: str = releases.PREVIOUS, arguments: tuple[str, ...] = ()) -> Node:
    """The stored single node, not started yet."""
    node = Node(arguments=arguments, environment=dict(CLOCK))
    extract(name, node.scratch, '--strip-components=1', 'single')
    return node


def messages_in(port: int, queue: str) -> dict[str, str]:
    return {message['id']: message['body'] for message in stored(port, *queue.split('/'), 'full')}


def differences(port: int, expected_file: str) -> Iterator[str]:
    """How the messages differ from those that the release confirmed. A request that it never answered may have either result."""
    with open(expected_file, encoding='utf-8') as file:
        expected = json.load(file)
    for queue, messages in expected['stored'].items():
        found = messages_in(port, queue)
        yield from (f'{queue} lacks {id_}' for id_, body in messages.items() if found.get(id_) != body)
        yield from (f'{queue} still has {id_}' for id_ in expected['deleted'].get(queue, ()) if id_ in found)
        if queue not in expected['deleted'] and len(found) != len(messages):
            yield f'{queue} has {len(found)} messages instead of {len(messages)}'
        if len(set(found.values())) != len(found):
            yield f'{queue} has a message twice'


@dataclasses.dataclass(frozen=True)
class Position:
    last: int
    applied: int
    version: int
    state_hash: str


def positions(data: str) -> list[Position]:
    """Of each shard in a data directory. Empty if it cannot be read, which can happen while its node runs."""
    done = subprocess.run([TREE + '/test/shard_positions', data], capture_output=True, text=True, check=False, timeout=60)
    lines = [line.split() for line in done.stdout.splitlines()] if done.returncode == 0 else []
    return [Position(int(last), int(applied), int(version), state_hash) for _, last, applied, version, state_hash in lines]


def replicas_agree(cluster: Cluster, version: int) -> bool:
    """Whether every replica has applied its whole log, with the same result, and runs this version."""
    first, *others = [positions(member.data) for member in cluster.members if os.path.exists(member.data) and member.alive()]
    return bool(first) and all(p.applied == p.last and p.version == version for p in first) and all(o == first for o in others)
