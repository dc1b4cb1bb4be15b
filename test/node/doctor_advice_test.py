#!/usr/bin/env test/python
"""Runs the commands that `burrow doctor` advises, in the state that caused the advice. With --full it covers clusters too,
and fails if the doctor's source names a command that it has not run.

usage: doctor_advice_test.py [--full [PREVIOUS_RELEASE]]     prints `N passed, N failed`
"""
import glob
import json
import os
import re
import shlex
import shutil
import signal
import sys
import tempfile

from support import releases
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, ROOT, Checks, Node
from support.cli_run import burrow, operator_variables
from support.manual_pages import read
from support.waiting import wait
import damage_test

checks = Checks()
PATIENCE = 120
SOURCES = [*glob.glob(ROOT + '/node/admin/doctor/*.cpp'), *(f'{ROOT}/node/admin/{name}.cpp' for name in (
    'api/admin_doctor', 'identity/key_secrets', 'health/health_findings'))]
LAST_SETTINGS = 'SETTINGS'
followed = set()


def run_cli(node, *words):
    """The advice has no --endpoint, and its paths may be relative."""
    env = {**operator_variables(node), 'BURROW_ENDPOINT': f'http://127.0.0.1:{node.admin}'}
    return burrow(*words, env=env, cwd=os.path.dirname(node.data), timeout=PATIENCE)


def all_advice(node, *flags):
    printed = run_cli(node, 'doctor', '--output', 'json', *flags).stdout
    return [one['advice'] for one in json.loads(printed)['findings']] if printed else []


def advised(node, pattern, *flags):
    """Waits until the doctor advises a command that matches, and returns its words."""
    def found():
        return next(filter(None, (re.search('burrow ' + pattern, advice) for advice in all_advice(node, *flags))), None)
    command = wait(found, 'the advice burrow ' + pattern)[0]
    followed.add(command)
    return shlex.split(command)[1:]


def run(node, words, *more, status=(0,)):
    done = run_cli(node, *words, *more)
    checks.check('burrow ' + ' '.join(words), done.returncode in status, f'exit {done.returncode}: {done.stdout}{done.stderr}')


def follow(node, pattern, *more, status=(0,), **placeholders):
    """`more` is what a terminal would ask for. Lists exit with 8 if they show a problem."""
    run(node, [placeholders.get(word, word) for word in advised(node, pattern)], *more, status=status)


def restart(node, *arguments):
    node.kill(signal.SIGTERM)
    node.arguments += arguments
    node.start()


def single_node():
    with Node(arguments=['--shards', '4']) as node:
        node.start()
        follow(node, 'backup create DIRECTORY', DIRECTORY=node.scratch + '/backup')
        client = node.client()
        client.call('PUT', '/v1.0/shop/grown/m', 'x')
        client.call('PUT', '/v1.0/shop/grown/~settings', {'partitions': 2})
        words = advised(node, r'queue settings \S+ partitions=\d+')
        client.call('DELETE', '/v1.0/shop/grown/m')
        run(node, words)
        run_cli(node, 'tenant', 'create', 'first').check_returncode()
        client.call('PUT', '/v1.0/shop/q/m', 'x')
        follow(node, 'tenant create NAME', NAME='shop')
        follow(node, 'key create', 'shop')
        follow(node, 'cert secrets', '--out', node.scratch)
        words = advised(node, 'key reseal')
        restart(node, '--secret-key-file', node.scratch + '/secret-keys')
        run(node, words)


def unknown_issuer():
    with Node(arguments=['--shards', '4']) as node:
        node.start()
        run_cli(node, 'cert', 'secrets', '--out', node.scratch).check_returncode()
        with open(node.scratch + '/issuers', 'w') as issuers:
            issuers.write('[]')
        restart(node, '--auth', 'keys,oidc', '--oidc-issuers', issuers.name, '--secret-key-file', node.scratch + '/secret-keys')
        run_cli(node, 'tenant', 'create', 'shop').check_returncode()
        run_cli(node, 'key', 'create', 'shop', '--issuer', 'gone', '--claim', 'sub=mailer').check_returncode()
        follow(node, 'key list')


def many_queues():
    with Node(arguments=['--shards', '4']) as node:
        node.start()
        client = node.client()
        for n in range(30):
            client.call('PUT', f'/v1.0/a/expired{n}/m?ttl=1', 'x')
            client.call('PUT', f'/v1.0/a/grown{n}/m', 'x')
            client.call('PUT', f'/v1.0/a/grown{n}/~settings', {'partitions': 2})
        follow(node, r'queue list --all --where \w+')
        follow(node, 'queue show', 'a/grown29')


def failing_backups():
    with Node() as node:
        target = node.scratch + '/file'
        with open(target, 'w', encoding='ascii'):
            node.arguments = ['--shards', '2', '--backup-every', '3600', '--backup-to', target + '/backups']
        node.start()
        follow(node, 'backup status', status=(0, 1))
        node.kill(signal.SIGTERM)
        settings = shutil.move(f'{node.data}/{LAST_SETTINGS}', node.scratch)
        run(node, advised(node, 'doctor --config', '--data', node.data), settings, status=(8,))  # warns that no backup exists


def damaged_store():
    with Node(arguments=damage_test.SMALL) as node:
        node.start()
        client = node.client()
        for needle in ('needle-one', 'needle-two'):
            damage_test.put_alone(node, client, damage_test.VICTIM, needle)
        damage_test.mark(node, client)
        node.kill()
        damage_test.flip_last(node, '.log', 'needle-one')
        node.arguments += advised(node, 'serve --accept-loss "reason"', '--data', node.data)[1:]
        node.start(PATIENCE)
        words = advised(node, r'shard repair \d+ --accept-loss "reason" --data \S+')
        node.kill()
        run(node, words, '--yes')


def certificates():
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as directory, Cluster(1, ['--shards', '2']) as c:
        node = c[0]
        run_cli(node, 'cert', 'ca', '--out', directory).check_returncode()
        run_cli(node, 'cert', 'node', 'n1', '--ca', directory, '--out', directory, '--days', '5').check_returncode()
        node.start('--cluster-ca', directory + '/ca.pem', '--cluster-certificate', directory + '/n1.pem', '--cluster-key',
                   directory + '/n1.key')
        c.wait(node.ready, PATIENCE, 'the node')
        follow(node, 'cert node', 'n1', '--ca', directory, '--out', directory, '--force')
        node.kill(signal.SIGTERM)
        with open(directory + '/n1.key', 'w', encoding='ascii') as key:
            key.write('half of a renewal')
        run(node, advised(node, 'cert show', '--data', node.data), directory + '/n1.pem')
        with open(directory + '/open.conf', 'w', encoding='utf-8') as settings:  # read by the doctor, and never served
            settings.write(f'data = {node.data}\ncluster = 0.0.0.0:{node.cluster}\ninsecure_cluster = true\nauth = keys\n'
                           f'http = 127.0.0.1:{node.http}\nadmin = 127.0.0.1:{node.admin}\n')
        run(node, advised(node, 'cert ca', '--config', settings.name), '--out', directory + '/new')
        run(node, advised(node, 'cert --help', '--config', settings.name))


def unfinalized_upgrade():
    with Cluster(1, ['--shards', '2']) as c:
        node = c[0]
        node.program = releases.program(releases.PREVIOUS, sys.argv[1:])
        c.grow()
        node.kill(signal.SIGTERM)
        node.program = BINARY
        node.start('--upgrade-finalize', 'manual')
        c.wait(lambda: node.ready() and c.has_voters(1), PATIENCE, 'the upgraded node to lead shard 0')
        followed.update(('burrow upgrade status', 'burrow upgrade finalize'))  # advised in this state after a week
        run(node, ['upgrade', 'status'])
        run(node, ['upgrade', 'finalize'], '--yes')


def start_as_advised(c, member, words):
    """The member's own flags add a data directory and ports."""
    placeholders = {'NAME': member.name, 'ZONE': member.zone}
    flags = dict(zip(words[1::2], (placeholders.get(word, word) for word in words[2::2])))
    checks.check('burrow ' + ' '.join(words), (flags['--node'], flags['--zone']) == (member.name, member.zone))
    member.start('--join', flags['--join'])
    c.wait(lambda: member.ready() and member.client().call('GET', '/healthz/caught-up').status == 200, PATIENCE,
           member.name + ' to catch up')


def zone_advice(c):
    client, queue = c[0].client(), '/v1.0/a/zoned'

    def prefer(zone):
        client.call('PUT', queue + '/~settings', {'zone': zone})
        client.call('PUT', queue + '/m', 'x')

    def shard_of(name):
        shard, = c.wait(lambda: c[0].ask(f'/admin/v1/shards?account=a&queue={name}'), PATIENCE, 'a list of shards')['shards']
        return shard
    prefer('nowhere')
    follow(c[0], 'members')
    shard = shard_of('zoned')
    other = next(m for m in c.members[:3] if m.name != shard['leader'])
    c.wait(lambda: run_cli(c[0], 'shard', 'transfer-leader', str(shard['shard']), '--to', other.name).returncode == 0, PATIENCE, 'a pin')
    prefer(next(m.zone for m in c.members if m.zone != other.zone))
    c.wait(lambda: client.call('PUT', queue + '/m', 'x') and any('unpin' in one for one in all_advice(c[0])), PATIENCE, 'a conflict')
    follow(c[0], r'shard unpin \d+')
    rival = next(f'a/rival{n}' for n in range(100) if shard_of(f'rival{n}')['shard'] == shard['shard'])
    client.call('PUT', f'/v1.0/{rival}/~settings', {'zone': other.zone})

    def outvoted():
        for path in (queue, '/v1.0/' + rival):
            client.call('PUT', path + '/m', 'x')
        return next(filter(None, (re.search(r'zone (\w+): (burrow shard transfer-leader .*)', one) for one in all_advice(c[0]))), None)
    zone, command = c.wait(outvoted, PATIENCE, 'two queues to want different zones').groups()
    followed.add(command)
    run(c[0], command.replace('NODE', next(m.name for m in c.members if m.zone == zone)).split()[1:])


def cluster():
    with Cluster(4, ['--shards', '4'], zones=('a', 'b', 'c', 'c')) as c:
        c.grow(0, 2)
        c.wait(c[1].ready, PATIENCE, 'a second node')
        start_as_advised(c, c[2], advised(c[0], r'serve --node NAME --zone ZONE --join \S+'))
        c.wait(c.settled, PATIENCE, 'three voters')
        zone_advice(c)
        run_cli(c[0], 'node', 'drain', 'n2', '--yes').check_returncode()
        follow(c[0], r'node drain \S+ --undo')
        c[2].kill()
        follow(c[0], 'shards --problems', status=(8,))
        words = advised(c[0], r'serve --node \S+ --zone \S+ --join \S+')
        checks.check('decommission is not advised where it is refused', not any('decommission' in one for one in all_advice(c[0])))
        shutil.rmtree(c[2].data)
        start_as_advised(c, c[2], words)
        c[3].start('--join', c[0].address)
        c.wait(lambda: c[3].ready() and c[3].client().call('GET', '/healthz/caught-up').status == 200, PATIENCE, 'n4')
        c[2].kill()
        follow(c[0], r'node decommission \S+', '--yes')
        for member in (c[1], c[3]):
            member.kill()
        follow(c[0], 'recover --help')


def shared_zone():
    """Nothing moves to the new zone c, because zone a is down."""
    with Cluster(4, ['--shards', '2'], zones=('b', 'b', 'a', 'c')) as c:
        c.grow(0, 3)
        c.wait(c.settled, PATIENCE, 'three voters')
        c[2].kill(signal.SIGTERM)
        c.grow(3)
        follow(c[0], 'rebalance --dry-run')


def two_clusters():
    with Cluster(2, ['--shards', '2']) as c:
        for member in c.members:
            member.start()
        c.wait(lambda: all(member.ready() for member in c.members), PATIENCE, 'two single nodes')
        c[1].client().call('PUT', '/v1.0/a/q/m', 'x')
        c[1].kill(signal.SIGTERM)
        c[1].start('--join', c[0].address)
        follow(c[1], 'queue export', 'a/q')


def commands_in_source():
    """The subcommands that follow `burrow` in the doctor's strings."""
    text = re.sub(r'"\s*\n\s*"', '', ''.join(map(read, SOURCES)))
    strings = ' '.join(re.findall(r'"((?:[^"\\\n]|\\.)*)"', text))
    groups = 'backup|cert|key|node|queue|shard|tenant|upgrade'
    return set(re.findall(rf'\bburrow ((?:{groups}) [a-z][-a-z]*|doctor|members|rebalance|recover|serve|shards)\b', strings))


def main():
    advisable = commands_in_source()  # also without --full, so that CI notices a source that has moved
    single_node()
    if '--full' in sys.argv:
        for case in (many_queues, failing_backups, damaged_store, certificates, unfinalized_upgrade, cluster, shared_zone,
                     two_clusters, unknown_issuer):
            case()
        missed = {name for name in advisable if not any(one.startswith('burrow ' + name) for one in followed)}
        checks.check('every command that the doctor can advise was run', not missed, missed)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
