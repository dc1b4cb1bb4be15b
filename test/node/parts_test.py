#!/usr/bin/env test/python
"""Jobs with parts on real nodes: keys, a crash, backups, an export and a deleted tenant."""
import json
import os
import sys

from support.burrow_node import Checks, Client, Node
from support.cli_run import burrow, cli
from support.waiting import eventually

checks = Checks()


def call(client, method, path, body=None):
    response = client.call(method, '/v1.0/shop/' + path, body)
    assert response.status < 300, (method, path, response.body)
    return response.json() if response.body else None


def take(client, queue, limit=1):
    return call(client, 'POST', f'{queue}?hide=600&limit={limit}&detail=full&wait=20')


def settle(client, queue, jobs, outcome='done', **fields):
    entries = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome, **fields} for job in jobs]
    assert call(client, 'POST', f'{queue}/~settle', {'messages': entries})['failed'] == 0


def parts_request(parent, total):
    return {'parent': {'queue': 'uploads', 'id': parent['id'], 'receipt': parent['receipt']},
            'messages': [{'part': number, 'body': number} for number in range(total)], 'total': total}


def split(client, parent, total):
    sent = call(client, 'POST', 'pages/~parts', parts_request(parent, total))
    settle(client, 'uploads', [parent], 'wait', parts=sent['key'])
    return sent['key']


def half_done(client):
    """Leaves a waiting parent with two of four parts done."""
    call(client, 'PUT', 'uploads/u', b'document')
    key = split(client, take(client, 'uploads')[0], 4)
    settle(client, 'pages', take(client, 'pages', 2), result='early')
    return key


def finishes(client, key):
    settle(client, 'pages', take(client, 'pages', 2), result='late')
    return (take(client, 'uploads')[0]['parts']['done'],
            [part['result'] for part in call(client, 'GET', f'pages/~parts/{key}')['parts']])


def key_of(node, *flags):
    return Client(node.http, token=json.loads(cli(node, 'key', 'create', 'shop', *flags, '--output', 'json').stdout)['token'])


def keys_cover_both_queues(node):
    owner = key_of(node, '--role=owner')
    call(owner, 'PUT', 'uploads/u', b'document')
    parent, = take(owner, 'uploads')
    for flags in (['--role=consumer'], ['--role=worker', '--queue=uploads'], ['--role=worker', '--queue=pages']):
        refused = key_of(node, *flags).call('POST', '/v1.0/shop/pages/~parts', parts_request(parent, 1))
        checks.equal(f'a key with {flags} sends no parts', (refused.status, call(owner, 'GET', 'pages/~stats')['visible']), (403, 0))
    key = split(key_of(node, '--role=worker', '--queue=uploads', '--queue=pages'), parent, 2)
    narrow = key_of(node, '--role=worker', '--queue=uploads')
    shown = [call(narrow, 'GET', 'uploads/~jobs/u'), call(narrow, 'GET', 'uploads?match_hidden=true&detail=full')[0]]
    checks.equal("patterns hide the parts' queue", [one['parts']['queue'] for one in shown], ['~hidden'] * 2)
    checks.equal('and its parts', narrow.call('GET', f'/v1.0/shop/pages/~parts/{key}').status, 403)
    settle(owner, 'pages', take(owner, 'pages'), result='secret')
    return key


def a_deleted_tenant_leaves_no_tally(node, key):
    cli(node, 'tenant', 'delete', 'shop', '--yes').check_returncode()
    checks.check('the name becomes free', eventually(lambda: cli(node, 'tenant', 'create', 'shop').returncode == 0, 30))
    owner = key_of(node, '--role=owner')
    checks.check("the earlier tenant's tally goes", eventually(
        lambda: owner.call('GET', f'/v1.0/shop/pages/~parts/{key}').status == 404 and
        call(owner, 'GET', '~limits')['stored_bytes']['used'] == 0, 30))


def parts_survive(node):
    expected = (4, ['early', 'early', 'late', 'late'])
    key = half_done(node.client())
    backup, export = os.path.join(node.scratch, 'backup'), os.path.join(node.scratch, 'export')
    cli(node, 'backup', 'create', backup, '--incremental').check_returncode()
    for queue in ('uploads', 'pages'):
        cli(node, 'queue', 'export', f'shop/{queue}', '--out', export + queue).check_returncode()
        cli(node, 'queue', 'import', f'shop/copied-{queue}', export + queue).check_returncode()
    copies = [one for queue in ('uploads', 'pages') for one in call(node.client(), 'GET', f'copied-{queue}?match_hidden=true&detail=full')]
    checks.equal('an import has ordinary jobs', [('part' in one, 'parts' in one) for one in copies], [(False, False)] * 3)
    node.kill()
    node.start()
    checks.equal('a parent resumes after kill -9', finishes(node.client(), key), expected)
    with Node() as restored:
        burrow('restore', '--from', backup, '--data', restored.data, '--yes').check_returncode()
        restored.start()
        checks.equal('and after a restore', finishes(restored.client(), key), expected)


def main():
    with Node(arguments=['--shards=4', '--auth=keys']) as guarded, Node(arguments=['--shards=4']) as node:
        guarded.start()
        node.start()
        cli(guarded, 'tenant', 'create', 'shop').check_returncode()
        key = keys_cover_both_queues(guarded)
        parts_survive(node)
        a_deleted_tenant_leaves_no_tally(guarded, key)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
