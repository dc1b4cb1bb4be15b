#!/usr/bin/env test/python
"""`burrow upgrade` on one node and on three, with the stored data of the previous release. upgrade_test.py runs that
release itself."""
import json
import os
import signal
import sys

from support import old_data, releases
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.releases import NEWEST_MACHINE_VERSION as NEWEST
from support.waiting import wait

OLD = releases.MACHINE_VERSIONS[releases.PREVIOUS]
MANUAL, SOON = ['--upgrade-finalize', 'manual'], ['--upgrade-finalize-after', '1']
checks = Checks()


def admin(node, path):
    return Client(node.admin).call('GET', path)


def state(node):
    return admin(node, '/admin/v1/upgrade').json()


def gauges(node):
    lines = dict(line.rsplit(' ', 1) for line in admin(node, '/metrics').body.decode().splitlines() if line)
    return int(lines['burrow_cluster_version']), int(lines['burrow_upgrade_pending'])


def machines(node):
    return {m['version'] for m in admin(node, '/admin/v1/status').json()['shards']['machine_versions']}


def audited(node):
    with open(node.data + '/audit.log', encoding='utf-8') as file:
        return [line for line in file if 'upgrade-finalize' in line]


def write_everywhere(node):
    statuses = {node.client().call('PUT', f'/v1.0/account{n}/jobs/m', 'x').status for n in range(16)}
    checks.check('ordinary requests work', statuses <= {201, 204}, statuses)


def check_pending(name, node):
    now = state(node)
    checks.check(f'{name} can go back', (now['finalized'], now['version'], now['can_go_back_to']) == (False, OLD, releases.PREVIOUS), now)
    checks.check('its shards stay at the old version', max(machines(node)) == OLD and gauges(node) == (OLD, 1), machines(node))


def check_schedule_guards(node: Node) -> None:
    path, definition = '/v1.0/shop/jobs/~schedules/s', {'every': 3600, 'message': {'body': 'x'}}
    created = node.client().call('PUT', path, definition)
    checks.check('a schedule has no ETag yet', created.status == 201 and 'etag' not in created.headers, created)
    refused = node.client().call('PUT', path, definition, {'If-None-Match': '*'})
    checks.check('its conditions need the finalization', refused.status == 503 and refused.json()['upgrade_pending'], refused)
    runs = [node.client().call('POST', path + '/~run', None, {'Idempotency-Key': key}) for key in ('k', 'k', 'not valid')]
    checks.check('a run ignores its key', all(run.status == 201 for run in runs) and len({run.body for run in runs}) == 3, runs)


def check_finalized(name, node):
    write_everywhere(node)
    checks.check(f'{name} reports the newest version', state(node)['finalized'] and gauges(node) == (NEWEST, 0), state(node))


def new_node():
    with Node() as node:
        node.start()
        check_finalized('a new node', node)
        checks.check('it has nothing left to do', state(node)['complete'], state(node))
        statuses = [Client(node.admin).call('POST', '/admin/v1/upgrade', {'version': n}).status
                    for n in (NEWEST - 1, NEWEST, NEWEST + 1)]
        checks.check('an earlier finalization can be repeated', statuses == [200, 200, 400], statuses)


def single_node():
    with old_data.old_node(arguments=(*MANUAL, *SOON)) as node:
        os.remove(node.data + '/BACKUP')  # the record of its last backup
        node.start()
        write_everywhere(node)
        node.kill()
        node.start()
        wait(lambda: state(node)['nodes'][0]['uptime_s'] >= 2, 'the time after which auto would finalize')
        check_pending('a single node with upgrade.finalize = manual', node)
        check_schedule_guards(node)
        checks.check('status says so', f'can go back to   {releases.PREVIOUS}' in cli(node, 'upgrade', 'status').stdout)
        checks.check('doctor mentions it', 'not finalized' in cli(node, 'doctor', '--output', 'json').stdout)
        unasked = cli(node, 'upgrade', 'finalize')
        checks.check('finalize warns of the missing backup and needs a confirmation',
                     unasked.returncode == 5 and 'no backup' in unasked.stderr and not state(node)['finalized'], unasked)
        for run in 'the first', 'a second':
            done = cli(node, 'upgrade', 'finalize', '--yes', '--output', 'json')
            checks.check(f'{run} finalize succeeds', done.returncode == 0 and json.loads(done.stdout)['complete'], done)
        checks.check('idle shards have switched', OLD not in machines(node), machines(node))
        checks.check('the audit log has it', audited(node))
        backup = os.path.join(node.scratch, 'backup')
        outcomes = [cli(node, 'backup', verb, backup) for verb in ('create', 'verify')]
        checks.check('a backup without a restart verifies', all(done.returncode == 0 for done in outcomes), outcomes)
        node.kill()
        node.start()
        check_finalized('after kill -9 the node', node)


def automatic():
    with old_data.old_node(arguments=tuple(SOON)) as node:
        node.start()
        wait(lambda: state(node)['complete'], 'the automatic finalization')
        check_finalized('a node with upgrade.finalize = auto', node)
        checks.check('the audit log names the setting', 'upgrade.finalize = auto' in audited(node)[0], audited(node))


def new_cluster():
    with Cluster(3, arguments=['--shards', '4']) as c:
        c.form()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} to be ready')
            check_finalized(f'{m.name} of a new cluster', m)


def upgraded_cluster():
    """n3 alone is manual, which holds the whole cluster back."""
    with Cluster(4, arguments=SOON) as c:
        old_data.extract(releases.PREVIOUS, c.directory, '--strip-components=1', 'single/data')
        os.rename(c.directory + '/data', c[0].data)
        for member in c.members:
            member.environment = old_data.CLOCK
        c[0].start(*MANUAL)
        c.wait(c[0].ready, 60, 'n1 to be ready')
        c[1].start('--join', c[0].address)
        c[2].start('--join', c[0].address, *MANUAL)
        c.wait(lambda: c.settled(3), 60, 'three voters')
        c[0].kill(signal.SIGTERM)
        c[0].start()
        c.wait(lambda: all(m.ready() for m in c.members[:3]) and not state(c[1])['obstacle'], 60, 'all nodes')
        write_everywhere(c[1])
        c.wait(lambda: all((n['uptime_s'] or 0) >= 3 for n in state(c[1])['nodes']), 60, 'the time for auto')
        check_pending('a cluster with one manual node', c[1])
        c[2].kill(signal.SIGTERM)
        c.wait(lambda: 'down' in (state(c[1])['obstacle'] or ''), 60, 'n3 to be seen as down')
        refused = cli(c[1], 'upgrade', 'finalize', '--yes')
        direct = Client(c[0].admin).call('POST', '/admin/v1/upgrade', {'version': NEWEST})
        checks.check('finalize is refused while a node is down',
                     (refused.returncode, direct.status) == (5, 409) and 'n3 is down' in refused.stderr, (refused, direct.body))
        c[2].start(*MANUAL)
        c.wait(lambda: c[2].ready() and not state(c[2])['obstacle'] and not state(c[1])['obstacle'], 60, 'n3')
        done = cli(c[1], 'upgrade', 'finalize', '--yes')
        checks.check('finalize waits for every node and shard', done.returncode == 0 and
                     all(gauges(m) == (NEWEST, 0) and OLD not in machines(m) for m in c.members[:3]), done)
        c[3].start('--join', c[0].address)
        c.wait(c[3].ready, 60, 'n4 to be ready')
        check_finalized('a node that joins later', c[3])


if __name__ == '__main__':
    for case in new_node, single_node, automatic, new_cluster, upgraded_cluster:
        case()
    sys.exit(checks.finish())
