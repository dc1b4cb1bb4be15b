#!/usr/bin/env test/python
"""The audit log of a cluster with keys: what is recorded, merging all nodes, and rotation. usage: audit_test.py"""
import json
import os
import sys
import time

import boto3

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_run import burrow, cli
from support.ports import free_ports
from support.waiting import eventually, wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

checks = Checks()
MERGE = {'Content-Type': 'application/merge-patch+json'}


def admin(member):
    return Client(member.admin, token=operator_token(member.data))


def succeeds(client, *request):
    """Repeats a request that fails while leaders move."""
    return wait(lambda: (response := client.call(*request)).status < 500 and response, request[1])


def recorded(c, name, count=1, **wanted):
    """Waits until n1 finds entries with these fields or facts in the logs of all nodes, and returns the newest."""
    def matching():
        entries = (c[0].ask('/admin/v1/audit?all_nodes=true&limit=1000', 30) or {}).get('entries', ())
        flat = [{**entry['facts'], **entry} for entry in entries]
        found = [entry for entry in flat if wanted.items() <= entry.items()]
        return len(found) >= count and found
    found = wait(matching, f'{name}: {wanted}')
    checks.check(name, len(found) == count, found)
    return found[0]


def keys(c):
    succeeds(admin(c[0]), 'POST', '/admin/v1/tenants', {'action': 'create', 'tenant': 'shop', 'queues': 50})
    recorded(c, 'a new tenant, with its limits', event='tenant-create', outcome='done', tenant='shop', queues='50')
    owner, reader = (succeeds(admin(c[0]), 'POST', '/admin/v1/keys',
                              {'action': 'create', 'tenant': 'shop', 'role': role, 'label': role}).json()
                     for role in ('owner', 'reader'))
    recorded(c, 'a new key, with tenant, role and outcome', event='key-create', outcome='done', made=owner['id'],
             tenant='shop', role='owner')
    succeeds(admin(c[1]), 'POST', '/admin/v1/keys', {'action': 'delete', 'id': reader['id']})
    recorded(c, 'a deleted key', event='key-delete', outcome='done', node='n2', tenant='shop', role='reader')
    succeeds(admin(c[1]), 'POST', '/admin/v1/keys', {'action': 'disable', 'id': reader['id']})
    recorded(c, 'a command that is refused', node='n2', error='key-not-found')
    admin(c[1]).call('POST', '/admin/v1/keys', {'action': 'create', 'role': 'king'})
    recorded(c, 'an invalid command', event='request', outcome='400', path='/admin/v1/keys', action='create')
    return owner


def native(c, owner):
    client = Client(c[1].http, token=owner['token'])
    succeeds(client, 'PATCH', '/v1.0/shop/orders/~settings', '{"max_messages": 9, "labels": {"a": "private"}}', MERGE)
    entry = recorded(c, 'a settings change on the public port', event='queue-settings', outcome='done', node='n2',
                     queue='shop/orders', changes='max_messages=9 labels', role='owner')
    checks.check('it names the key and the address', entry['who'] == f'owner ({owner["id"]}) at 127.0.0.1', entry)
    for query in ('?limit=1', '', '?match_hidden=true'):
        succeeds(client, 'PUT', '/v1.0/shop/orders/1', b'x')
        succeeds(client, 'DELETE', '/v1.0/shop/orders' + query)
    recorded(c, 'purges, but not a take', 2, event='queue-purge', outcome='done', queue='shop/orders', messages='1')
    succeeds(client, 'PUT', '/v1.0/shop/orders/1', b'x')
    succeeds(client, 'DELETE', '/v1.0/shop')
    recorded(c, 'the purge of an account', event='account-purge', outcome='done', tenant='shop')


def subscriptions(c, owner):
    client = Client(c[1].http, token=owner['token'])
    with Receiver() as receiver:
        url = receiver.url('/private')
        created = succeeds(client, 'POST', '/v1.0/shop/events/~subscriptions', {'url': url, 'headers': {'X-Key': 'private'}})
        for method, end, body in (('PATCH', '', {'paused': True}), ('POST', '/~rotate', {}), ('DELETE', '', None)):
            succeeds(client, method, created.headers['location'] + end, body)
    for verb, more in (('create', {'url': url.removesuffix('/private')}), ('change', {'paused': 'true'}), ('rotate', {}),
                       ('delete', {})):
        recorded(c, f'subscription-{verb}', event=f'subscription-{verb}', outcome='done', queue='shop/events',
                 subscription=created.json()['id'], **more)


def sqs(c, owner, port):
    client = boto3.client('sqs', endpoint_url=f'http://127.0.0.1:{port}', region_name='us-east-1',
                          aws_access_key_id=owner['id'], aws_secret_access_key=owner['secret'])
    url = client.create_queue(QueueName='mail')['QueueUrl']
    client.send_message(QueueUrl=url, MessageBody='x')
    client.purge_queue(QueueUrl=url)
    client.delete_queue(QueueUrl=url)
    for event, more in (('queue-settings', {}), ('queue-purge', {'messages': '1'}), ('queue-delete', {})):
        recorded(c, f'SQS: {event}', event=event, outcome='done', node='n3', queue='shop/mail', role='owner', **more)


def sessions(c, owner):
    response = Client(c[2].http, token=owner['token']).call('POST', '/admin/v1/session', {})
    recorded(c, 'a sign-in', event='sign-in', node='n3', tenant='shop', role='owner')
    Client(c[2].http).call('DELETE', '/admin/v1/session', headers={'Cookie': response.headers['set-cookie'].split(';')[0]})
    entry = recorded(c, 'a sign-out', event='sign-out', tenant='shop')
    checks.check('it names the key', owner['id'] in entry['who'], entry)


def reading(c, owner):
    path = c[1].data + '/audit.log'
    os.rename(path, path + '.1')
    succeeds(Client(c[1].http, token=owner['token']), 'DELETE', '/v1.0/shop/rotated?match_hidden=true')
    recorded(c, 'entries continue after a rotation', queue='shop/rotated', outcome='done')
    recorded(c, 'the rotated file is still read', event='key-delete', outcome='done')
    everything = json.dumps(c[0].ask('/admin/v1/audit?all_nodes=true&limit=1000', 30))
    checks.check('no secret and no label is recorded', owner['secret'] not in everything and 'private' not in everything)
    for query in 'all_nodes=true', 'all_nodes=false':
        whole, paged = c[0].ask(f'/admin/v1/audit?{query}&about=shop&limit=1000', 30)['entries'], []
        page = {'next': ''}
        while 'next' in page and len(paged) <= len(whole):
            page = c[0].ask(f'/admin/v1/audit?{query}&about=shop&limit=2&after={page["next"]}', 30)
            paged += page['entries']
        checks.equal(f'with {query}, the pages add up to the log', paged, whole)
    for cursor in '5', '9999999999999999999Z,1:n1', '2026-13-31T12:00:00Z,1:n1':
        checks.equal(f'the cursor {cursor} is invalid', admin(c[0]).call('GET', f'/admin/v1/audit?after={cursor}').status, 400)
    own = c[0].ask('/admin/v1/audit')
    checks.check('without all_nodes the response is as before', list(own) == ['entries']
                 and all('node' not in e and e['event'] != 'sign-in' for e in own['entries']), own)
    checks.check('a bad all_nodes is 400', admin(c[0]).call('GET', '/admin/v1/audit?all_nodes=1').status == 400)

    command = ('audit', '--all-nodes', '--about', 'shop/')
    done = cli(c[0], *command)
    checks.check('burrow audit --all-nodes', done.returncode == 0 and ' n2 ' in done.stdout and ' n3 ' in done.stdout, done)
    c[2].kill()
    done = cli(c[0], *command)
    checks.check('it names a node that is down', done.returncode == 8 and ' n2 ' in done.stdout and 'n3' in done.stderr, done)


def kept_archive():
    for flags, is_kept in ([], True), (['--log-audit-keep=365'], True), (['--log-audit-keep=365s'], False), (['--log-audit-keep=86400'], False):
        with Node(arguments=['--shards=1', '--log-audit-size=1KiB', *flags]) as node:
            node.start()
            before = cli(node, 'doctor')
            archive = node.data + '/audit-archive/'
            os.mkdir(archive)
            with open(archive + '20200101T000000.000000Z.log', 'wb') as old:
                old.truncate(2 << 30)
            found = [one['severity'] for one in admin(node).call('GET', '/admin/v1/doctor').json()['findings'] if one['check'] == 'audit']
            checks.equal('doctor mentions only a large archive, and not as a fault', ('audit log' in before.stdout, found), (False, ['ok']))
            for number in range(10):
                succeeds(admin(node), 'POST', '/admin/v1/tenants', {'action': 'create', 'tenant': f't{number}'})
            checks.equal(f'an old file after rotations with {flags}', (len(os.listdir(archive)) > 1, os.path.exists(old.name)), (True, is_kept))
            checks.equal('only an ignored value warns', 'write 365d for days' in node.log_tail(10**9), is_kept and bool(flags))


def rotation():
    with Node(arguments=['--log-audit-size=2KiB', '--log-audit-keep=90d']) as node:
        node.start()
        archive = node.data + '/audit-archive/'
        os.mkdir(archive)
        young, old = (archive + time.strftime('%Y%m%dT%H%M%S.000000Z.log', time.gmtime(time.time() - days * 86400)) for days in (89, 91))
        kept = [young, old + '.gz']
        for path in (old, *kept):
            with open(path, 'w', encoding='utf-8') as file:
                file.write('{"time":"2020-01-01T00:00:00Z","event":"old"}\n')
            os.utime(path, (0, 0))
        names = [f't{number}' for number in range(30)]
        for name in names:
            succeeds(admin(node), 'POST', '/admin/v1/tenants', {'action': 'create', 'tenant': name})
        checks.check('the log is rotated by size', os.path.getsize(node.data + '/audit.log') < 3000 and len(os.listdir(archive)) > 4)
        checks.equal('only its own files are deleted, after 90 days', [path for path in (old, *kept) if os.path.exists(path)], kept)
        entries = admin(node).call('GET', '/admin/v1/audit').json()['entries']
        checks.equal('all entries are read, in order', [entry['facts'].get('tenant') for entry in entries if entry['outcome'] != 'begins'],
                     [*reversed(names), None])
        checks.check('rotations and deletions are logged',
                     eventually(lambda: all(text in node.log_tail(10**9) for text in ('rotated to ' + archive, 'deleted ' + old)), 10))
        archived = set(os.listdir(archive)) - {os.path.basename(old) + '.gz'}
        cli(node, 'backup', 'create', node.scratch + '/backup').check_returncode()
        burrow('restore', '--from', node.scratch + '/backup', '--data', node.scratch + '/restored').check_returncode()
        checks.equal('a backup restores the archive',
                     [name for name in archived if not os.path.exists(f'{node.scratch}/restored/audit-archive/{name}')], [])
        os.rename(archive, node.data + '/moved')
        os.rename(node.data + '/moved/' + os.path.basename(young), archive[:-1])
        statuses = {admin(node).call('POST', '/admin/v1/tenants', {'action': 'suspend', 'tenant': name}).status for name in names}
        checks.equal('a failed rotation is reported once, and stops nothing', (statuses, node.log_tail(10**9).count('cannot move')), ({200}, 1))


def beside_logrotate() -> None:
    for suffix in ('.1', '-20200101.gz'):
        with Node(arguments=['--log-audit-size=2KiB']) as node:
            node.start()
            for number in range(30):
                succeeds(admin(node), 'POST', '/admin/v1/tenants', {'action': 'create', 'tenant': f't{number}'})
                if number == 0:
                    os.rename(node.data + '/audit.log', node.data + '/audit.log' + suffix)
            checks.equal(f'audit.log{suffix} leaves the log to logrotate, which is reported once',
                         (os.path.exists(node.data + '/audit-archive'), node.log_tail(10**9).count('is not rotated')), (False, 1))


def main():
    rotation()
    kept_archive()
    beside_logrotate()
    with Cluster(3, ['--shards', '4', '--auth', 'keys', '--http-dashboard', 'true', *ALLOW_RECEIVER]) as c:
        port, = free_ports(1)
        c[2].arguments += ['--sqs', f'127.0.0.1:{port}']
        c.form()
        c.wait(c.settled, 120, 'the cluster to form')
        owner = keys(c)
        native(c, owner)
        subscriptions(c, owner)
        sqs(c, owner, port)
        sessions(c, owner)
        reading(c, owner)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
