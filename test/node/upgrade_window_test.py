#!/usr/bin/env test/python
"""A cluster from before the previous release starts with this program, in any order. old_data_test.py starts all nodes
at once.

usage: upgrade_window_test.py [--full] [CASE...]
  --full    the cases in which the old programs run"""
import glob
import hashlib
import os
import shutil
import signal
import sys

from support import old_data, releases
from support.burrow_cluster import Cluster, Member
from support.burrow_node import BINARY
from support.cases import run_cases
from support.cli_run import burrow, cli
from support.large_cluster import use_certificates
from support.ports import free_ports

OLD, NEWEST = '0.5.0', releases.NEWEST_MACHINE_VERSION
RAISED = f'raised this directory from version {old_data.version_of(OLD)} to {NEWEST}'


def start(c, program, *members):
    for member in members:
        member.program = program
        member.start('--join', ','.join(m.address for m in c.members), '--bootstrap-expect', '3')


def stop(*members):
    for member in members:
        member.kill(signal.SIGTERM)


def await_log(c, member, text):
    c.wait(lambda: text in member.log_tail(1 << 20), 60, f'{member.name} to log "{text}"')


def await_ready(c, *members):
    c.wait(lambda: all(member.ready() for member in members), 60, 'the nodes')


def send(c, member, name):
    """To both shards."""
    for account in old_data.ACCOUNTS:
        c.wait(lambda: member.client().call('PUT', f'/v1.0/{account}/added/{name}', name).status < 300, 60, f'the message {name}')


def check_whole(checks, c, what, *added):
    running = [member for member in c.members if member.alive()]
    await_ready(c, *running)
    checks.equal(f'{what}: nothing is missing', list(old_data.differences(running[-1].http, c.directory + '/expected.json')), [])
    for account in old_data.ACCOUNTS if added else ():
        checks.equal('nor what was sent meanwhile', set(old_data.messages_in(running[-1].http, account + '/added')), set(added))
    c.wait(lambda: old_data.replicas_agree(c, NEWEST), 60, 'equal state hashes')


def files_of(member):
    def digest(path):
        with open(path, 'rb') as file:
            return hashlib.sha256(file.read()).hexdigest()
    return {path: (os.stat(path).st_mtime_ns, digest(path)) for path in glob.glob(member.data + '/**', recursive=True) if os.path.isfile(path)}


def one_never_returns(checks):
    with old_data.old_cluster(OLD) as c:
        start(c, BINARY, c[0], c[1])
        check_whole(checks, c, 'two of three')
        shutil.rmtree(c[2].data)
        start(c, BINARY, c[2])
        c.wait(lambda: c.settled() and c[2].ask('/admin/v1/upgrade')['complete'], 120, 'the replacement')
        check_whole(checks, c, 'with a replacement')


def one_returns_later(checks):
    with old_data.old_cluster(OLD) as c:
        start(c, BINARY, c[0], c[1])
        await_ready(c, c[0], c[1])
        send(c, c[0], 'early')
        start(c, BINARY, c[2])
        check_whole(checks, c, 'after the last node has caught up', 'early')


def crash_during_the_switch(checks):
    """First with the new format and the old map, and then while the shards switch."""
    with old_data.old_cluster(OLD) as c:
        start(c, BINARY, c[0])
        await_log(c, c[0], RAISED)
        c[0].kill()
        checks.equal('a node alone has switched no shard', {p.version for p in old_data.positions(c[0].data)}, {old_data.version_of(OLD)})
        start(c, BINARY, c[0], c[1])
        c.wait(lambda: any(p.version == NEWEST for p in old_data.positions(c[0].data)), 60, 'the first shard')
        for member in c[0], c[1]:
            member.kill()
        start(c, BINARY, *c.members)
        check_whole(checks, c, 'after two crashes')
        checks.equal('each node has raised its format once', [m.log_tail(1 << 20).count(RAISED) for m in c.members], [1, 1, 1])


def lost_majority(checks):
    with old_data.old_cluster(OLD) as c:
        burrow('recover', c[0].data, '--reason', 'a test', '--yes', env=old_data.CLOCK).check_returncode()
        report = burrow('doctor', '--data', c[0].data, '--output', 'json').stdout
        checks.check('a recovery keeps the format', f'"format {old_data.version_of(OLD)}"' in report, report)
        c[0].start()
        check_whole(checks, c, 'after a recovery')


def wrong_setting(checks):
    with old_data.old_node(OLD) as node:
        refused = burrow('serve', '--data', node.data, '--shards', '5', '--http', '127.0.0.1:0', '--admin', '127.0.0.1:0')
        report = burrow('doctor', '--data', node.data, '--output', 'json').stdout
        checks.check('a refused start keeps the format', refused.returncode == 2 and f'"format {old_data.version_of(OLD)}"' in report, (refused, report))


def roll(checks, name, has_certificates=False):
    old = releases.program(name.partition('-')[0], [])
    with old_data.old_cluster(name) as c:
        if has_certificates:
            use_certificates(c)
        start(c, old, *c.members)
        await_ready(c, *c.members)
        stop(c[0])
        before = files_of(c[0])
        start(c, BINARY, c[0])
        reason = f'This directory has version {old_data.version_of(name)}, and n2, n3 run an earlier release. Nothing was changed.'
        await_log(c, c[0], reason)
        send(c, c[1], 'meanwhile')
        c.wait(lambda: reason in cli(c[0], 'status', '--timeout', '1').stderr, 60, 'the reason in burrow status')
        checks.check(f'{name}: the first node waits', not c[0].ready())
        stop(c[0])
        checks.equal('and has changed no file', files_of(c[0]), before)
        start(c, old, c[0])
        await_ready(c, c[0])
        send(c, c[0], 'back')
        stop(c[0])
        start(c, BINARY, c[0])
        c.wait(lambda: c[0].log_tail(1 << 20).count(reason) > 1, 60, 'the node to wait again')
        stop(c[1], c[2])
        start(c, BINARY, c[1], c[2])
        check_whole(checks, c, 'once the others have stopped', 'meanwhile', 'back')


def rolling_upgrade(checks):
    for name in old_data.NAMES:
        if name != releases.PREVIOUS:
            roll(checks, name, has_certificates=name == OLD)


def switched_alone(checks):
    with old_data.old_cluster(OLD) as c:
        start(c, BINARY, c[0])
        await_log(c, c[0], RAISED)
        start(c, releases.program(OLD, []), c[1], c[2])
        await_ready(c, c[1], c[2])
        send(c, c[1], 'without-n1')
        await_log(c, c[0], 'earlier release')
        checks.check('a node that has switched keeps out of the old cluster', not c[0].ready())
        stop(c[0])
        start(c, BINARY, c[0])
        stop(c[1], c[2])
        start(c, BINARY, c[1], c[2])
        check_whole(checks, c, 'after the others were upgraded too', 'without-n1')


def old_program_returns(checks):
    for name in '0.1.0', OLD, old_data.UNFINALIZED:
        with old_data.old_cluster(name) as c:
            start(c, BINARY, c[0], c[1])
            await_ready(c, c[0], c[1])
            send(c, c[0], 'early')
            start(c, releases.program(name.partition('-')[0], []), c[2])
            await_log(c, c[2], 'other_version')
            await_log(c, c[0], 'earlier release')
            links = [line for line in c[0].admin_client().call('GET', '/metrics').body.decode().splitlines() if line.startswith('burrow_control_links ')]
            checks.equal(f'{name} is refused, and gets no control link', (c[2].ready(), links), (False, ['burrow_control_links 1']))
            c[2].kill()
            start(c, BINARY, c[2])
            check_whole(checks, c, 'with the new program', 'early')


def missed_finalization(checks):
    """n3 has its directory from before 0.9.0 was finalized."""
    previous = releases.program('0.9.0', [])
    with old_data.old_cluster(old_data.UNFINALIZED) as c:
        shutil.copytree(c[2].data, c[2].data + '-before')
        start(c, previous, *c.members)
        c.wait(lambda: cli(c[0], 'upgrade', 'finalize', '--yes').returncode == 0, 60, 'the finalization')
        stop(c[2], c[1])
        c[2].data += '-before'
        start(c, BINARY, c[1])
        await_ready(c, c[0], c[1])
        start(c, BINARY, c[2])
        await_log(c, c[2], 'raised this directory from version 11 to 12')
        await_ready(c, c[2])
        checks.equal('the cluster can still go back', c[2].ask('/admin/v1/upgrade')['can_go_back_to'], '0.9.0')


def empty_node(checks):
    with old_data.old_cluster(OLD) as c:
        old = releases.program(OLD, [])
        start(c, old, *c.members)
        await_ready(c, *c.members)
        new = Member(c.directory, 'n4', 'a', free_ports(3))
        new.environment = old_data.CLOCK
        c.members.append(new)
        new.start('--join', c[0].address)
        new.may_end = True
        advice = 'node decommission n4'
        checks.check('an empty node refuses the old cluster', new.process.wait(60) == 2 and advice in new.log_tail(), new.log_tail())
        c.wait(lambda: cli(c[0], *advice.split(), '--yes', program=old).returncode == 0, 120, 'the advice to work')
        c.wait(lambda: [node['name'] for node in c[0].ask('/admin/v1/upgrade')['nodes']] == ['n1', 'n2', 'n3'], 120, 'its removal')


def founders_of_two_releases(checks):
    """The node with the lowest address creates the cluster."""
    previous = releases.program(releases.PREVIOUS, [])
    for upgraded in 0, 2:
        with Cluster(3, ['--shards', '2']) as c:
            others = [member for member in c.members if member is not c[upgraded]]
            start(c, previous, *others)
            start(c, BINARY, c[upgraded])
            await_log(c, c[upgraded], 'runs another release')
            await_log(c, others[0], 'runs another release')
            checks.check('they create no cluster', not glob.glob(c.directory + '/*/CLUSTER'))
            stop(*others)
            start(c, BINARY, *others)
            await_ready(c, *c.members)
            checks.equal('until all have the same one', c[1].ask('/admin/v1/upgrade')['version'], NEWEST)


if __name__ == '__main__':
    old_data.enter_own_network()
    sys.exit(run_cases([one_never_returns, one_returns_later, crash_during_the_switch, lost_majority, wrong_setting],
                       [rolling_upgrade, switched_alone, old_program_returns, missed_finalization, empty_node, founders_of_two_releases]))
