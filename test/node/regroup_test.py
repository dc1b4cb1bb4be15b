#!/usr/bin/env test/python
"""A queue is deleted while it waits to be regrouped behind another one. Its shard must keep working.

usage: regroup_test.py [OLD_PROGRAM]

With the program of 0.1.0, also checks that the shard recovers from the states that 0.1.0 leaves: stuck, and
quarantined. Prints `N passed, N failed`."""
import functools
import http.client
import os
import sys
import time

from support import waiting
from support.burrow_node import BINARY, Checks, Client, Node
from support.cli_run import burrow, cli, operator_variables

ARGUMENTS = ['--shards', '1']
BACKLOG = 20_000
A, B, C = '/v1.0/one/a', '/v1.0/one/b', '/v1.0/two/c'
checks = Checks()
eventually = functools.partial(waiting.eventually, seconds=30, interval=0.1)


def succeed(client, method, path, body=None):
    response = client.call(method, path, body)
    assert response.status < 300, (method, path, response.status, response.body)


def delivers(client, queue):
    return client.call('POST', f'{queue}?hide=1&limit=1').status == 204


def delete_while_regrouping(node):
    client = node.client()
    for _ in range(BACKLOG // 100):
        succeed(client, 'POST', f'{A}/~messages', {'messages': [{'body': 'x'}] * 100})
    succeed(client, 'PUT', f'{B}/~settings', {'groups': 'fifo'})
    succeed(client, 'PUT', f'{B}/m', 'x')
    succeed(client, 'PUT', f'{A}/~settings', {'groups': 'fair'})
    succeed(client, 'DELETE', f'{B}/~settings')
    succeed(client, 'DELETE', f'{B}/m')
    assert eventually(lambda: delivers(client, A))
    succeed(client, 'PUT', f'{C}/m', 'x')
    succeed(client, 'PUT', f'{C}/~settings', {'groups': 'fifo'})


def purge(node, timeout=30):
    """False if there is no response."""
    try:
        return node.client(timeout).call('DELETE', '/v1.0/two').status == 204
    except (OSError, http.client.HTTPException):
        return False


def backup_verifies(node):
    """Verification compares the state of each shard with its hash."""
    directory = os.path.join(node.scratch, f'backup-{time.monotonic_ns()}')
    return (cli(node, 'backup', 'create', directory, timeout=120).returncode == 0
            and burrow('backup', 'verify', directory, env=operator_variables(node), timeout=120).returncode == 0)


def check_working(name, node):
    client = node.client()
    stats = client.call('GET', f'{A}/~stats').json()
    checks.check(f'{name}: no message is lost', sum(stats[state] for state in ('visible', 'claimed')) == BACKLOG, stats)
    succeed(client, 'PUT', f'{C}/n', 'x')
    succeed(client, 'PUT', f'{C}/~settings', {'groups': 'fair'})
    checks.check(f'{name}: another change of groups completes', eventually(lambda: delivers(client, C)))
    checks.check(f'{name}: a purge returns', purge(node))
    checks.check(f'{name}: the state matches its hash', eventually(lambda: backup_verifies(node)))


def start(node, program):
    node.program = program
    node.start(60)


def unaffected():
    with Node(arguments=ARGUMENTS) as node:
        start(node, BINARY)
        delete_while_regrouping(node)
        checks.check('the third queue delivers', eventually(lambda: delivers(node.client(), C)))
        check_working('after the deletion', node)


def stuck(old):
    with Node(arguments=ARGUMENTS) as node:
        start(node, old)
        delete_while_regrouping(node)
        checks.check('the old program does not deliver', not eventually(lambda: delivers(node.client(), C), seconds=3))
        checks.check('the old program has a wrong hash', not backup_verifies(node))
        node.kill()
        start(node, BINARY)
        checks.check('stuck: it delivers without a write first', eventually(lambda: delivers(node.client(), C)))
        check_working('stuck', node)


def quarantined(old):
    with Node(arguments=ARGUMENTS) as node:
        start(node, old)
        delete_while_regrouping(node)
        checks.check('the old program does not return from the purge', not purge(node, 3))
        node.kill()
        try:
            node.start(5)
        except RuntimeError:
            pass  # it spins in the same entry again
        node.kill()
        start(node, old)
        shards = Client(node.admin).call('GET', '/admin/v1/status').json()['shards']
        checks.check('the old program quarantines the shard', shards['quarantined'] == 1, shards)
        node.kill()
        start(node, BINARY)
        checks.check('quarantined: the purge in the log is applied',
                     eventually(lambda: node.client().call('GET', f'{C}/m').status == 404))
        check_working('quarantined', node)


if __name__ == '__main__':
    unaffected()
    for old_program in sys.argv[1:]:
        stuck(old_program)
        quarantined(old_program)
    sys.exit(checks.finish())
