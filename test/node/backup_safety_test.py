#!/usr/bin/env test/python
"""Backups and restores next to a tenant's deletion, a failing file system and a copy of the node.

usage: backup_safety_test.py [--full] [DRILL...]
"""
import glob
import os
import shutil
import sys

from support import releases
from support.backup_drills import as_json, as_operator, backup_ids, contents, fails, fill, offline, run_drills
from support.burrow_cluster import Cluster
from support.burrow_node import TREE, Checks
from support.cli_run import remote
from support.manual_pages import run

checks = Checks()
SMALL = ['--shards', '2']


def start(cluster, member):
    member.start()
    cluster.wait(member.ready, 60, member.name)


def deleted_tenant():
    with Cluster(1, SMALL) as c:
        node, target = c[0], c.directory + '/backups'
        start(c, node)
        as_operator(node, 'tenant', 'create', 'shop')
        fill(node, 'shop/orders', 100)
        fill(node, 'other/orders', 10)
        node.client().call('PUT', '/v1.0/shop/orders/keyed', 'x', {'Idempotency-Key': 'keeps-the-name-in-use'})
        as_json(node, 'backup', 'create', target, '--incremental')
        as_operator(node, 'tenant', 'delete', 'shop', '--yes')
        for words in (('--tenant', 'shop'), ('--tenant', 'other', '--as', 'shop')):
            done = remote(node, 'restore', '--from', target, *words)
            checks.check(f'restore {" ".join(words)} is refused with the time to wait',
                         done.returncode != 0 and '10 minutes' in done.stderr, done.stdout + done.stderr)
        sent = node.client().call('PUT', '/v1.0/shop/orders/late', 'x')
        checks.check('so is a message', sent.status == 403 and b'being deleted' in sent.body, (sent.status, sent.body))
        with open(c.directory + '/export.jsonl', 'w') as f:
            f.write(remote(node, 'queue', 'export', 'other/orders').stdout)
        done = remote(node, 'queue', 'import', 'shop/orders', f.name)
        checks.check('and an import', done.returncode != 0 and 'being deleted' in done.stderr, done.stdout + done.stderr)
        as_json(node, 'restore', '--from', target, '--tenant', 'shop', '--as', 'shop2')
        checks.check('another account receives the tenant', len(contents(node, 'shop2', 'orders')) == 101)


def failing_stat():
    with Cluster(1, SMALL) as c:
        node, target, control = c[0], c.directory + '/backups', c.directory + '/failing'
        node.arguments += ['--backup-to', target, '--backup-keep', '3']
        node.environment = {'LD_PRELOAD': TREE + '/test/failing_stat.so', 'BURROW_FAILING_STAT': control}
        start(c, node)
        fill(node, 'shop/orders', 100)
        kept = as_json(node, 'backup', 'create')['id']
        before = set(glob.glob(target + '/*/*'))
        with open(control, 'w') as f:
            f.write(f'{target}/{kept}/manifest.json')
        fails(checks, 'a failed stat is reported', remote(node, 'backup', 'create'), 1, 'Stale file handle')
        checks.check('and nothing is deleted', before <= set(glob.glob(target + '/*/*')))
        os.remove(control)
        checks.check('the kept backup verifies', offline('backup', 'verify', target, '--id', kept).returncode == 0)


def copied_directories(size=1, first_program=None):
    with Cluster(size, SMALL) as c:
        target = c.directory + '/backups'
        program, originals = c[0].program, [member.data for member in c.members]
        for member in c.members:
            member.arguments += ['--backup-to', target, '--backup-keep', '2']
            member.program = first_program or program

        def run_on(directories):
            for member, data, original in zip(c.members, directories, originals):
                member.kill()
                if not os.path.exists(data):
                    shutil.copytree(original, data)
                member.data, member.program = data, program
            c.grow() if size == 1 else c.form()
            c.wait(lambda: all(member.ready() for member in c.members), 90, 'the nodes')

        def back_up(count):
            return [as_json(c[n % size], 'backup', 'create')['id'] for n in range(count)]
        c.grow() if size == 1 else c.form()
        c.wait(lambda: c.settled(size), 90, 'the cluster')
        fill(c[0], 'shop/orders', 100)
        first = back_up(2)
        run_on([data + '-copy' for data in originals])
        fill(c[0], 'shop/orders', 100, first=100)
        copied = back_up(3)
        checks.check('a copy deletes only its own backups', backup_ids(target) == {*first, *copied[1:]}, backup_ids(target))
        run_on(originals)
        later = back_up(1)
        checks.check('and so does the original', backup_ids(target) == {first[1], *later, *copied[1:]}, backup_ids(target))
        checks.check('all of them verify',
                     all(run(program, 'backup', 'verify', target, '--id', one).returncode == 0 for one in backup_ids(target)))


def renamed_directory() -> None:
    with Cluster(1, SMALL) as c:
        node, target = c[0], c.directory + '/backups'
        node.arguments += ['--backup-to', target, '--backup-keep', '1']
        for _ in range(3):
            start(c, node)
            latest = as_json(node, 'backup', 'create')['id']
            node.kill()
            node.data = shutil.move(node.data, node.data + '-renamed')
        checks.equal('a renamed directory continues its series', backup_ids(target), {latest})
        checks.equal('and needs no --id', offline('backup', 'verify', target).returncode, 0)


def copied_cluster():
    copied_directories(3)


def copy_of_an_old_directory():
    copied_directories(1, releases.program('0.2.0', []))


if __name__ == '__main__':
    sys.exit(run_drills(checks, [deleted_tenant, failing_stat, copied_directories, renamed_directory],
                        [copied_cluster, copy_of_an_old_directory]))
