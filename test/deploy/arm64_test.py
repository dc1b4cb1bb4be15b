#!/usr/bin/env test/python
"""The arm64 program under emulation, from its archive and beside the amd64 program BURROW_BINARY.

usage: arm64_test.py ARM64_PROGRAM [CASE...]"""
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile

from archive_test import checks, readme_examples
from support.backup_drills import as_operator, call, contents, fill
from support.burrow_cluster import Cluster, Member
from support.burrow_node import BINARY, ROOT, Node
from support.cli_run import burrow, clean_environment
from support.manual_pages import run
from support.ports import free_ports
from support.waiting import eventually

SHARDS = 4
QUEUES = [f'q{n}' for n in range(8)]
# Bytes above 127 sort differently if `char` has another sign.
TEXTS = ['plain', 'élan', '日本', '~']


def write_wrapper(path: pathlib.Path, *command: str) -> str:
    path.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    path.chmod(0o755)
    return str(path)


def succeeds(what: str, done: subprocess.CompletedProcess[str]) -> None:
    checks.check(what, done.returncode == 0, done)


def emulated(program: str, scratch: pathlib.Path) -> str:
    return write_wrapper(scratch / 'burrow', ROOT + '/deploy/arm64/emulate', program)


def archive(program: str, scratch: pathlib.Path) -> None:
    file = subprocess.check_output([ROOT + '/deploy/package', '--archive', '--arch', 'arm64'], text=True,
                                   env={**os.environ, 'BURROW_BINARY': program}).splitlines()[-1]
    checks.check('the archive is named for its processor', file.endswith('-linux-aarch64.tar.gz'), file)
    run('tar', '-xf', file, '-C', scratch).check_returncode()
    home, = scratch.iterdir()
    checks.check('it lists the packages of its libraries', 'Package: libc6\n' in (home / 'share/licenses/packages.txt').read_text())
    binaries = [path for directory in ('bin', 'lib', 'libexec') for path in (home / directory).iterdir() if path.stat().st_size]
    segments = [line.split() for line in run('readelf', '--segments', '--wide', *binaries).stdout.splitlines()]
    checks.equal('its files are aligned for pages of 64 KiB', min(int(words[-1], 16) for words in segments if 'LOAD' in words), 65536)

    # The kernel cannot start the launcher or the loader by itself. Without a sysroot, only the archive has libraries.
    for path in (home / 'bin/burrow', home / 'lib/burrow'):
        write_wrapper(path, 'qemu-aarch64', '-cpu', 'neoverse-n1', str(path.rename(path.with_suffix('.arm64'))))
    sqs, = free_ports(1)
    with Node(arguments=['--sqs', f'127.0.0.1:{sqs}']) as node:
        node.program = str(home / 'bin/burrow')
        node.start(120)
        variables = clean_environment(PATH=f'{home}/bin:/usr/bin', HOME=str(scratch), BURROW_ENDPOINT=f'http://127.0.0.1:{node.admin}')
        readme_examples(lambda script: run('bash', '-euc', script, cwd=scratch, env=variables), node.http, sqs)
        checks.equal('the node stops', node.kill(signal.SIGTERM), 0)


def use_queues(member: Member, account: str) -> None:
    """Leaves groups, claims, retries, schedules and filtered copies in the state, but nothing that is due soon."""
    for n, queue in enumerate(QUEUES):
        path = f'{account}/{queue}'
        call(member, 'PUT', path + '/~settings', {'groups': ('none', 'fair', 'fifo')[n % 3], 'rate': 1000, 'retry_delay': 3600})
        call(member, 'POST', path + '/~messages', {'messages': [
            {'body': text * size, 'group': f'g{size}', 'meta': {'text': text}} for text in TEXTS for size in (1, 50, 5000)]})
        failed, finished, _ = call(member, 'POST', path + '?hide=7200&limit=3&detail=full').json()
        call(member, 'POST', path + '/~settle', {'messages': [{'id': failed['id'], 'receipt': failed['receipt'], 'outcome': 'retry'}]})
        call(member, 'DELETE', f'{path}/{finished["id"]}?receipt={finished["receipt"]}')
        call(member, 'PUT', path + '/~schedules/rare', {'cron': '0 9 29 2 *', 'time_zone': 'Europe/Paris', 'message': {}})
    call(member, 'PATCH', f'{account}/events/~settings', {'topic': True})
    call(member, 'POST', f'{account}/events/~subscriptions', {'queue': 'copies', 'filter': {'text': [{'prefix': 'é'}]}})
    call(member, 'POST', f'{account}/events/~messages', {'messages': [{'body': text, 'meta': {'text': text}} for text in TEXTS]})


def lead_all_shards(cluster: Cluster, leader: Member) -> None:
    def pin_remaining() -> bool:
        page = cluster[0].ask('/admin/v1/shards')
        if not page or not page['complete']:
            return False
        remaining = [shard for shard in page['shards'] if (shard['leader'], shard['pinned']) != (leader.name, leader.name)]
        for shard in remaining:
            # Only a transfer pins a leader, so a shard that is already there takes a detour.
            target = cluster[1] if shard['leader'] == leader.name else leader
            cluster[0].admin_client().call('POST', '/admin/v1/cluster', {'action': 'transfer', 'shard': shard['shard'], 'to': target.name})
        return not remaining

    cluster.wait(pin_remaining, 120, f'{leader.name} to lead every shard')


def applied_records(member: Member) -> dict[str, str]:
    """By shard, the stored record with the applied index and the state hash (cluster/storage/keys.hpp)."""
    pairs = run('ldb', f'--db={member.data}/rocks', '--try_load_options=false', '--column_family=queue', 'scan', '--hex').stdout
    return dict(re.findall(r'^0x(\w{4})\w{8}01 \S+ (\w+)$', pairs, re.M))


def have_same_state(cluster: Cluster) -> bool:
    first, *others = map(applied_records, cluster.members)
    return len(first) == SHARDS + 1 and all(other == first for other in others)


def all_messages(member: Member) -> list[list[tuple[str, str]]]:
    return [sorted(contents(member, account, queue)) for account in ('n1-n3', 'n3-n1', 'n3-n3') for queue in QUEUES]


def mixed_cluster(program: str, scratch: pathlib.Path) -> None:
    with Cluster(3, arguments=['--shards', str(SHARDS)]) as cluster:
        amd64, _, arm64 = cluster.members
        arm64.program = emulated(program, scratch)
        cluster.grow(0, 2)
        fill(amd64, 'early/jobs', 200)
        cluster.grow(2)
        cluster.wait(cluster.settled, 180, 'the arm64 node to vote in every shard')
        for leader, gateway in ((amd64, arm64), (arm64, amd64), (arm64, arm64)):
            lead_all_shards(cluster, leader)
            account = f'{leader.name}-{gateway.name}'
            use_queues(gateway, account)
            cluster.wait(lambda: [body for _, body in contents(gateway, account, 'copies')] == ['élan'], 60, 'the filtered copy')
        checks.equal('the arm64 node serves what was stored before it joined', len(contents(arm64, 'early', 'jobs')), 200)
        messages = all_messages(arm64)
        checks.equal('and what was stored since', {len(queue) for queue in messages}, {11})

        for member in (arm64, amd64):
            lead_all_shards(cluster, member)
            as_operator(member, 'backup', 'create', str(scratch / member.name))
        checks.check('all nodes end with the same state hashes', eventually(lambda: have_same_state(cluster), 60),
                     [applied_records(member) for member in cluster.members])
        checks.equal('no replica was damaged', [member.name for member in cluster.members if 'damaged' in member.log_tail(1 << 30)], [])

    for name, writer, reader in (('amd64', arm64, amd64), ('arm64', amd64, arm64)):
        with Cluster(1) as restored:
            member, backup = restored[0], str(scratch / writer.name)
            member.program = reader.program
            succeeds(f"{name} verifies the other's backup", burrow('backup', 'verify', backup, program=member.program))
            succeeds('and restores it', burrow('restore', '--from', backup, '--data', member.data, program=member.program))
            member.start()
            restored.wait(member.ready, 120, 'the restored node')
            checks.equal('with every message', all_messages(member), messages)


def data_directory(program: str, scratch: pathlib.Path) -> None:
    """Each program is killed, so the next one reads its write-ahead log as well as its tables."""
    programs = {'arm64': emulated(program, scratch), 'amd64': BINARY}
    with Cluster(1, arguments=['--shards', str(SHARDS)]) as cluster:
        member, messages = cluster[0], []
        for turn, name in enumerate([*programs] * 2):
            member.program = programs[name]
            member.start()
            cluster.wait(member.ready, 120, f'the {name} node')
            if turn:
                checks.equal(f"{name} reads the other's directory", contents(member, 'moved', 'jobs'), messages)
            for size, count in ((100, 100), (40_000, 5)):
                fill(member, 'moved/jobs', count, size, first=len(messages))
                messages = contents(member, 'moved', 'jobs')
            member.kill()
        checks.equal('all turns have added their messages', len(messages), 420)


if __name__ == '__main__':
    cases = {case.__name__: case for case in (archive, mixed_cluster, data_directory)}
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(cases):
        sys.exit(__doc__)
    for case in sys.argv[2:] or cases:
        with tempfile.TemporaryDirectory() as directory:
            cases[case](os.path.abspath(sys.argv[1]), pathlib.Path(directory))
    sys.exit(checks.finish())
