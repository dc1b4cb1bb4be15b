#!/usr/bin/env test/python
"""Undoing a mistake: restores of one queue, interrupted restores, and restores with a new ttl.

usage: restore_test.py [--full] [DRILL...]
"""
import contextlib
import os
import sys

from support import releases
from support.backup_drills import (RESTORE_PAGE, as_json, backup_ids, call, contents, fails, fill, follow_manual,
                                   job_after_running, metric, offline, run_drills)
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Checks
from support.cli_run import burrow, remote
from support.cluster_load import names_stored, stored

checks = Checks()
BRIEF_TTL = 10  # long enough for a backup, and for a restored node to start
SLOW = ('--backup-rate', '1MiB')


@contextlib.contextmanager
def cluster_with_target(size, *arguments, programs=()):
    with Cluster(size, ['--shards', '4', *arguments]) as c:
        for member, program in zip(c.members, programs):
            member.program = program
        for member in c.members:
            member.arguments += ['--backup-to', c.directory + '/backups']
        c.grow() if size == 1 else c.form()
        c.wait(lambda: c.settled(size), 90, 'the cluster')
        yield c


def names(first, end):
    return [f'm{n}' for n in range(first, end)]


def consume(member, account, queue):
    """Removes every message, as workers would, and returns their ids."""
    taken = names_stored(member.endpoint, account, queue)
    for name in taken:
        call(member, 'DELETE', f'{account}/{queue}/{name}')
    return taken


def undo_a_purge(size=1):
    with cluster_with_target(size) as c:
        node = c[-1]
        as_json(node, 'subscription', 'create', 'shop/orders', '--queue', 'billing')
        fill(node, 'shop/orders', 300)
        fill(node, 'shop/other', 5)
        orders = contents(node, 'shop', 'orders')
        as_json(node, 'backup', 'create')
        as_json(node, 'queue', 'purge', 'shop/orders', '--yes')
        call(node, 'PUT', 'shop/orders/~settings', {'max_messages': 10, 'overflow': 'drop_oldest'})
        fill(node, 'shop/orders', 2, first=299)
        newer = contents(node, 'shop', 'orders')
        c.wait(lambda: len(names_stored(node.endpoint, 'shop', 'billing')) == 302, 30, 'the copies')

        preview = as_json(node, 'restore', '--queue', 'shop/orders', '--dry-run')
        checks.check('a dry run counts, and changes nothing',
                     (preview['messages'], preview['present']) == (299, 1) and contents(node, 'shop', 'orders') == newer, preview)
        done = follow_manual(checks, c, node, '--queue shop/orders', 'a purge is undone', RESTORE_PAGE, target=c.directory + '/backups')
        checks.check('the command says what it did', 'restored  299 messages into shop/orders' in done.stdout, done.stdout)
        checks.check('newer messages stay, also under an old id', contents(node, 'shop', 'orders') == newer + orders[:299])
        checks.check('and so do the settings', call(node, 'GET', 'shop/orders/~settings').json()['max_messages'] == 10)
        checks.check('a metric counts the messages', metric(node, 'burrow_restored_messages_total') == 299)
        checks.check('a second restore adds nothing', as_json(c[0], 'restore', '--queue', 'shop/orders')['messages'] == 0)
        for name, place in (('old', ('shop', 'old')), ('mall/orders', ('mall', 'orders'))):
            as_json(node, 'restore', '--queue', 'shop/orders', '--as', name)
            checks.check(f'--as {name} gets every message', contents(node, *place) == orders)
        call(node, 'DELETE', 'shop/orders/~settings')
        call(node, 'PUT', 'shop/orders/last', 'last')
        c.wait(lambda: contents(node, 'shop', 'billing')[-1][1] == '"last"', 30, 'a later copy')
        checks.check('the subscriber got no restored message', len(contents(node, 'shop', 'billing')) == 303)
        checks.check('other queues are untouched', len(names_stored(node.endpoint, 'shop', 'other')) == 5)

        call(node, 'PUT', 'shop/other/~settings', {'dead_letter': {'queue': 'dead', 'max_claims': 1}})
        as_json(node, 'backup', 'create')
        fails(checks, 'a dead-letter rule that cannot stay is named', remote(node, 'restore', '--queue', 'shop/other', '--as', 'mall/dead'),
              0, 'dead_letter is left out')
        if size == 1:
            as_json(node, 'backup', 'create', c.directory + '/copy')
            fails(checks, 'a copy of a store is read too', remote(node, 'restore', '--from', c.directory + '/copy', '--queue', 'shop/other'),
                  0, 'restored  0 messages')

        for words, code, text in ((['--queue', 'orders'], 2, 'ACCOUNT/QUEUE'),
                                  (['--queue', 'shop/orders', '--tenant', 'shop'], 2, '--tenant'),
                                  (['--queue', 'shop/orders', '--data', c.directory], 2, '--data'),
                                  (['--queue', 'shop/'], 2, 'ACCOUNT/QUEUE'),
                                  (['--queue', 'shop/orders', '--as', 'a/b/c'], 2, 'valid queue names'),
                                  (['--queue', 'shop/unknown'], 1, 'no message or setting of this queue'),
                                  (['--tenant', 'shop'], 1, '--queue')):
            fails(checks, f'restore {" ".join(words[:3])} is refused', remote(node, 'restore', *words), code, text)


def undo_a_purge_in_cluster():
    undo_a_purge(3)


def partitions_and_dead_letters():
    with cluster_with_target(3) as c:
        node = c[0]
        call(node, 'PUT', 'shop/orders/~settings', {'partitions': 3, 'groups': 'fifo', 'dead_letter': {'queue': 'dead', 'max_claims': 1}})
        for start in range(0, 200, 50):
            batch = [{'body': str(n), 'group': f'g{n % 10}'} for n in range(start, start + 50)]
            call(node, 'POST', 'shop/orders/~messages', {'messages': batch})
        call(node, 'POST', 'shop/orders/~messages', {'messages': [{'body': '200', 'group': 'late', 'hide': 600}]})
        as_json(node, 'backup', 'create')

        def numbers(queue):
            return [int(body) for _, body in contents(node, 'shop', queue)]

        def is_complete(found):
            return sorted(found) == list(range(201))
        call(node, 'POST', 'shop/orders?hide=1&limit=1')
        dead = c.wait(lambda: numbers('dead'), 30, 'a dead letter')
        checks.check('no partition lacks a message', as_json(c[1], 'restore', '--queue', 'shop/orders')['messages'] == 0)
        as_json(node, 'queue', 'purge', 'shop/orders', '--yes')
        as_json(c[1], 'restore', '--queue', 'shop/orders')
        checks.check('a dead letter is not missing', is_complete(numbers('orders') + dead), numbers('orders'))
        checks.check('a delay remains', call(node, 'GET', 'shop/orders/~stats').json()['delayed'] == 1)

        as_json(node, 'backup', 'create')
        as_json(node, 'queue', 'purge', 'shop/dead', '--yes')
        checks.check('the dead letter is restored', as_json(c[2], 'restore', '--queue', 'shop/dead')['messages'] == 1)
        call(node, 'POST', 'shop/dead/~redrive', {'max_per_second': 100})
        c.wait(lambda: is_complete(numbers('orders')), 30, 'the redrive')
        checks.check('and is not missing after its redrive', as_json(c[2], 'restore', '--queue', 'shop/dead')['messages'] == 0)

        call(node, 'DELETE', 'shop/orders/~settings?purge=true')
        as_json(c[1], 'restore', '--queue', 'shop/orders')
        found = numbers('orders')
        checks.check('a deleted queue gets its partitions back', call(node, 'GET', 'shop/orders/~settings').json()['partitions'] == 3)
        checks.check('and its groups in order', is_complete(found + dead) and all(
            (group := [n for n in found if n % 10 == rest and n < 200]) == sorted(group) for rest in range(10)), found)


def rejected_job():
    with cluster_with_target(1) as c:
        node = c[0]
        call(node, 'PUT', 'shop/orders/job', 'x')
        as_json(node, 'backup', 'create')
        receipt = call(node, 'POST', 'shop/orders?hide=600&limit=1&detail=full').json()[0]['receipt']
        call(node, 'POST', 'shop/orders/~settle', {'messages': [{'id': 'job', 'receipt': receipt, 'outcome': 'reject'}]})
        c.wait(lambda: contents(node, 'shop', 'orders-dead'), 30, 'the dead letter')
        checks.equal('a job that was rejected without a rule is not missing', as_json(node, 'restore', '--queue', 'shop/orders')['messages'], 0)
        as_json(node, 'backup', 'create')
        checks.equal('but can be restored into its origin', as_json(node, 'restore', '--queue', 'shop/orders-dead', '--as', 'orders')['messages'], 1)


def interrupt(c, member, account, *words, kills=True):
    before = len(names_stored(member.endpoint, account, 'orders'))
    as_json(member, 'restore', *words, '--no-wait')
    c.wait(lambda: len(names_stored(member.endpoint, account, 'orders')) > before, 60, 'the first messages')
    if kills:
        member.kill()
    else:
        remote(member, 'backup', 'cancel').check_returncode()
    if len(c.members) == 1 and kills:
        member.start()
        c.wait(member.ready, 60, member.name)
    job = job_after_running(c, next(one for one in c.members if one.alive()))
    checks.check('the restore is interrupted', job['state'] != 'done', job)


def interrupted(size=1):
    with cluster_with_target(size, *SLOW) as c:
        first, last = c[0], c[-1]
        fill(first, 'shop/orders', 1200, size=4000)
        backup = as_json(first, 'backup', 'create')['id']
        for account, words, kept in (('shop2', ('--tenant', 'shop', '--as', 'shop2'), 0), ('shop', ('--queue', 'shop/orders'), 100)):
            if kept:
                call(last, 'DELETE', f'shop/orders?limit={1000 - kept}')
                call(last, 'DELETE', 'shop/orders?limit=200')
                words += ('--id', backup)
            interrupt(c, first, account, *words)
            processed = consume(last, account, 'orders')
            if not kept:
                as_json(last, 'backup', 'create')
            as_json(last, 'restore', '--queue', 'shop/orders', '--as', f'between/{account}', '--id', backup)
            fails(checks, 'it does not continue with another ttl', remote(last, 'restore', *words, '--ttl', 'restart'), 1, '--start-over')
            job = as_json(last, 'restore', *words)
            checks.check(f'restore {words[0]} continues with its backup',
                         job['id'] == backup and job['restored_earlier'] == len(processed) - kept, job)
            processed += names_stored(last.endpoint, account, 'orders')
            checks.check('and every message is processed once', sorted(processed) == sorted(names(0, 1200)), len(processed))
            if not first.alive():
                first.start()
                c.wait(first.ready, 60, first.name)

        words = ('--tenant', 'shop', '--as', 'shop3', '--id', backup)
        interrupt(c, first, 'shop3', *words, kills=False)
        as_json(last, 'queue', 'purge', 'shop3/orders', '--yes')
        as_json(last, 'restore', *words, '--start-over')
        checks.check('--start-over restores everything', names_stored(last.endpoint, 'shop3', 'orders') == names(0, 1200))


def retention_after_interruption():
    with cluster_with_target(1, *SLOW, '--backup-keep', '1') as c:
        node, target, words = c[0], c.directory + '/backups', ('--queue', 'shop/orders')
        fill(node, 'shop/orders', 1200, size=4000)
        needed = as_json(node, 'backup', 'create')['id']
        as_json(node, 'queue', 'purge', 'shop/orders', '--yes')
        interrupt(c, node, 'shop', *words)
        restored = len(consume(node, 'shop', 'orders'))
        later = [as_json(node, 'backup', 'create') for _ in range(2)][-1]
        checks.check('retention keeps the backup of an interrupted restore, and says so',
                     backup_ids(target) == {needed, later['id']} and needed in later.get('warning', ''), later)
        fails(checks, 'a dry run counts what is left', remote(node, 'restore', *words, '--dry-run'), 0, f'would restore {1200 - restored:,} messages')
        as_json(node, 'restore', *words)
        checks.check('the restore continues', names_stored(node.endpoint, 'shop', 'orders') == names(restored, 1200))
        latest = as_json(node, 'backup', 'create')
        checks.check('and its backup is then deleted', backup_ids(target) == {latest['id']} and 'warning' not in latest, latest)


def interrupted_in_cluster():
    interrupted(3)


def interrupted_by_previous_release():
    """0.2.0 begins a restore, and this release continues it."""
    previous = releases.program('0.2.0', [])
    with cluster_with_target(3, *SLOW, programs=[previous] * 3) as c:
        fill(c[0], 'shop/orders', 1200, size=4000)
        as_json(c[0], 'backup', 'create')
        words = ('--tenant', 'shop', '--as', 'shop2')
        interrupt(c, c[0], 'shop2', *words, kills=False)
        processed = consume(c[1], 'shop2', 'orders')
        for member in c.members:
            member.kill()
        for member in c.members:
            member.program = BINARY
            member.start()
        c.wait(c.settled, 90, 'the cluster')
        as_json(c[0], 'restore', *words)
        checks.check('every message is processed once', processed + names_stored(c[1].endpoint, 'shop2', 'orders') == names(0, 1200))


def new_volume_and_new_ttl():
    with cluster_with_target(1) as c:
        node, copy = c[0], c.directory + '/copy'
        os.makedirs(copy + '/lost+found', 0)
        for start in range(0, 600, 100):
            call(node, 'POST', 'shop/orders/~messages', {'messages': [{'id': name, 'body': 'x', 'ttl': 3600} for name in names(start, start + 100)]})
        call(node, 'POST', 'shop/brief/~messages', {'messages': [{'id': 'm0', 'body': 'x', 'ttl': BRIEF_TTL}]})
        as_json(node, 'backup', 'create')
        as_json(node, 'backup', 'create', copy)
        checks.check('a copy in a new volume verifies', as_json(None, 'backup', 'verify', copy)['good'])
        c.wait(lambda: not stored(node.endpoint, 'shop', 'brief', 'id'), 60, 'the message to expire')
        for kind, source in (('cluster backup', c.directory + '/backups'), ('copy of a store', copy)):
            with Cluster(1) as new:
                os.makedirs(new[0].data + '/lost+found')
                with open(new[0].data + '/notes', 'w') as f:
                    f.write('a new volume')
                restore = ('restore', '--from', source, '--data', new[0].data)
                fails(checks, 'an unknown ttl mode is refused', offline(*restore, '--ttl', 'again'), 2, 'keep or restart')
                preview = as_json(None, 'restore', '--from', source, '--dry-run')
                checks.equal(f'a dry run counts the messages of a {kind}', (preview['expired'], preview['tenants']),
                             (1, [{'tenant': 'shop', 'queues': 2, 'messages': 601, 'bytes': 601, 'expired': 1}]))
                fails(checks, 'also as a table', offline('restore', '--from', source, '--tenant', 'shop', '--dry-run'), 0, 'EXPIRED')
                fails(checks, 'but not for another tenant', offline('restore', '--from', source, '--tenant', 'mall', '--dry-run'), 3, 'no queue')
                fails(checks, 'expired messages need a confirmation', burrow(*restore), 5, '1 of 601 messages have expired')
                checks.equal('without which nothing is written', sorted(os.listdir(new[0].data)), ['lost+found', 'notes'])
                checks.equal('with it they are counted', as_json(None, *restore[:-1], new.directory + '/kept', '--yes')['expired'], 1)
                as_json(None, *restore, '--ttl', 'restart')
                new.grow()
                checks.check(f'a {kind} brings back an expired message', names_stored(new[0].endpoint, 'shop', 'brief') == ['m0'])
                checks.check('and all others', names_stored(new[0].endpoint, 'shop', 'orders') == names(0, 600))
                as_json(new[0], 'backup', 'create', new.directory + '/next', '--incremental')
                checks.check('its state matches its hash', as_json(None, 'backup', 'verify', new.directory + '/next')['good'])
                fails(checks, "a node's directory is refused", offline(*restore), 5, 'files of a node')
        checks.check('counting has not changed the copy', as_json(None, 'backup', 'verify', copy)['good'])
        os.rmdir(copy + '/lost+found')


if __name__ == '__main__':
    sys.exit(run_drills(checks, [undo_a_purge, rejected_job],
                        [new_volume_and_new_ttl, undo_a_purge_in_cluster, partitions_and_dead_letters, interrupted,
                         retention_after_interruption, interrupted_in_cluster, interrupted_by_previous_release]))
