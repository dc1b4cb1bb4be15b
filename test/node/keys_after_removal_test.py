#!/usr/bin/env test/python
"""Key and tenant commands warn of a node that is down, and not of one that was replaced, was decommissioned,
has left or was given up by a recovery. usage: keys_after_removal_test.py"""
import http.client
import json
import os
import shutil
import sys
import time

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, operator_token
from support.cli_run import burrow, cli

checks = Checks()


def run(member, *words):
    done = cli(member, *words)
    return done.returncode, done.stdout, done.stderr


def states(member):
    return {m['node']: m['answers'] for m in (member.ask('/admin/v1/members') or {}).get('members', [])}


def all_succeed(name, members):
    done = [run(member, *words) for member in members for tenant in [f'{name}-{member.name}']
            for words in (('tenant', 'create', tenant), ('key', 'create', tenant))]
    checks.check(f'{name}: tenant and key commands exit 0 at every node', all(code == 0 for code, _, _ in done),
                 [(code, errors) for code, _, errors in done])


def join(c, member):
    member.start('--join', c[0].address)
    c.wait(lambda: member.ready() and all(states(m).get(member.name) == 'ok' for m in c.members if m.alive())
           and c.settled(), 120, f'{member.name} to join')


def queued_command(member):
    """While a node is down each command takes a second. One that waits behind the deletion of its key is refused."""
    def send(token, **command):
        connection = http.client.HTTPConnection('127.0.0.1', member.admin, timeout=60)
        connection.request('POST', '/admin/v1/keys', json.dumps(command),
                           {'Authorization': 'Bearer ' + token, 'Content-Type': 'application/json'})
        time.sleep(0.2)
        return connection

    local = operator_token(member.data)
    key = json.load(send(local, action='create', role='operator').getresponse())
    sent = [send(local, action='create', role='monitor'), send(local, action='delete', id=key['id']),
            send(key['token'], action='create', role='operator')]
    statuses = [one.getresponse().status for one in sent]
    with open(os.path.join(member.data, 'audit.log'), encoding='utf-8') as log:
        after = log.read().partition('key-delete')[2]
    checks.check('a command that waited behind the deletion of its key is not carried out',
                 statuses[:2] == [200, 200] and after and 'key-create' not in after, statuses)


def redrive_through_others(c):
    """The task of a key with patterns runs at one node and is shown by another."""
    run(c[0], 'tenant', 'create', 'shop')
    owner, some = (json.loads(run(c[0], 'key', 'create', 'shop', *flags, '--output', 'json')[1])['token']
                   for flags in ((), ('--queue', 'orders*')))
    client = Client(c[0].http, token=owner)
    for queue in ('orders', 'wages'):
        client.call('PUT', f'/v1.0/shop/{queue}/~settings', {'dead_letter': {'queue': 'orders-dead', 'max_claims': 1}})
        client.call('PUT', f'/v1.0/shop/{queue}/of-{queue}', b'x')
        client.call('POST', f'/v1.0/shop/{queue}?hide=600')
        client.call('POST', f'/v1.0/shop/{queue}/of-{queue}?hide=0')
    c.wait(lambda: client.call('GET', '/v1.0/shop/orders-dead/~stats').json().get('visible') == 2, 60, 'dead letters')
    task = Client(c[0].http, token=some).call('POST', '/v1.0/shop/orders-dead/~redrive', {}).headers['location']
    other = Client(c[2].http, token=some)
    c.wait(lambda: other.call('GET', task).json().get('state') == 'done', 60, 'the redrive')
    answer = other.call('GET', '/v1.0/shop/orders-dead?detail=full')
    left = answer.json() if answer.status == 200 else []
    checks.check('a redrive by a key for orders* leaves the letter of wages',
                 [(m['id'], m['dead_letter']) for m in left] == [('of-wages', None)], left)


def main():
    with Cluster(5, arguments=['--auth', 'keys', '--shards', '2']) as c:
        c.grow(0, 3)
        c.wait(c.settled, 120, 'three voters')
        redrive_through_others(c)
        c[1].kill()
        c.wait(lambda: states(c[0]).get('n2') == 'dead', 60, 'n2 to be dead')
        code, _, errors = run(c[0], 'tenant', 'create', 'down')
        checks.check('a node that is down is named', code == 8 and 'n2' in errors, (code, errors))
        queued_command(c[0])
        shutil.rmtree(c[1].data)
        join(c, c[1])
        all_succeed('replaced', c.members[:3])
        join(c, c[3])
        c[3].kill()
        c.wait(lambda: states(c[0]).get('n4') == 'dead', 60, 'n4 to be dead')
        code, _, errors = run(c[0], 'node', 'decommission', 'n4', '--yes')
        checks.check('a dead node is decommissioned', code == 0, errors)
        all_succeed('decommissioned', c.members[:3])
        join(c, c[4])
        c[4].may_end = True
        code, _, errors = run(c[4], 'node', 'leave', '--yes')
        checks.check('a node leaves', code == 0 and c[4].process.wait(60) == 0, errors)
        all_succeed('left', c.members[:3])
        for member in c.members[:3]:
            member.kill()
        burrow('recover', c[0].data, '--reason', 'test', '--yes').check_returncode()
        c[0].start()
        c.wait(c[0].ready, 120, 'the recovered node')
        all_succeed('recovered', c.members[:1])
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
