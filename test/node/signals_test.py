#!/usr/bin/env test/python
"""What signals do to a node, and the modes of the directories that Burrow creates. usage: signals_test.py"""
import os
import signal
import stat
import sys

from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_run import burrow, operator_variables
from support.waiting import wait

checks = Checks()


def rotation(node):
    def create_tenant(name):
        admin = Client(node.admin, token=operator_token(node.data))
        admin.call('POST', '/admin/v1/tenants', {'action': 'create', 'tenant': name})

    audit = node.data + '/audit.log'
    for number in (signal.SIGHUP, signal.SIGUSR1):
        create_tenant(f'before{number}')
        for path in (node.log_path, audit):
            os.rename(path, path + '.1')
        node.process.send_signal(number)
        wait(lambda: os.path.exists(node.log_path) and 'reload requested' in node.log_tail(), 'a new log file')
        node.client().call('GET', '/v1.0/after/rotation')
        checks.check(f'{number.name} reopens the log and the access log',
                     wait(lambda: '/after/rotation' in node.log_tail(), 'the request in the new file'))
        create_tenant(f'after{number}')
        checks.check('the audit log continues in a new file', os.path.exists(audit))


def ignored(node):
    for number in (signal.SIGUSR2, signal.SIGALRM, signal.SIGVTALRM, signal.SIGPROF, signal.SIGIO, signal.SIGPWR,
                   signal.SIGXFSZ, signal.SIGPIPE, signal.SIGRTMIN, signal.SIGRTMAX):
        node.process.send_signal(number)
        checks.check(f'{number.name} is ignored', node.ready() and node.process.poll() is None)


def modes(node):
    top = node.scratch
    commands = (('backup', 'create', top + '/backups/new/one', '--endpoint', f'http://127.0.0.1:{node.admin}'),
                ('restore', '--from', top + '/backups/new/one', '--data', top + '/restored/data', '--yes'),
                ('cert', 'ca', '--out', top + '/certificates/cluster'),
                ('cert', 'server', 'localhost', '--out', top + '/certificates/https'),
                ('context', 'add', 'here', f'http://127.0.0.1:{node.admin}'))
    for words in commands:
        done = burrow(*words, env=operator_variables(node))
        checks.check(f'burrow {words[0]} succeeds', done.returncode == 0, done.stderr)
    found = {path: oct(stat.S_IMODE(os.stat(path).st_mode)) for path, _, _ in os.walk(top)}
    checks.check('every directory has mode 0700', len(found) > 10 and set(found.values()) == {'0o700'}, found)
    checks.check('a certificate stays public', os.stat(top + '/certificates/cluster/ca.pem').st_mode & 0o777 == 0o644)


def main():
    os.umask(0o022)
    with Node(arguments=['--log-access', '--shards', '2']) as node:
        node.start()
        modes(node)
        rotation(node)
        ignored(node)
        for number in (signal.SIGQUIT, signal.SIGXCPU):
            if node.process.poll() is not None:
                node.start()
            code = node.kill(number)
            checks.check(f'{number.name} drains', code == 0 and node.log_tail().endswith('stopped\n'), code)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
