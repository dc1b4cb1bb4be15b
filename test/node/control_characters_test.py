#!/usr/bin/env test/python
"""Control characters in names and bodies reach no terminal, table or log. usage: control_characters_test.py"""
import contextlib
import json
import os
import pty
import re
import socket
import subprocess
import sys
import tty
import urllib.parse

from support.burrow_node import BINARY, Checks, Client, Node
from support.cli_run import clean_environment
from support.waiting import wait

checks = Checks()
NAME = 'n\x85\x9b\u202e\u2066\u2028é'
BODY = 'b\x00\x07\x08\r\x1b[2J\x7f\x9b\u202e€'
BINARY_BODY = b'\x9b2J\xff\x1b'
CONTROLS = re.compile('[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\udc80-\udc9f]')
QUEUE = f'{NAME}/{NAME}'
PATH = '/v1.0/' + urllib.parse.quote(QUEUE)
COMMANDS = [('queue', 'list'), ('queue', 'list', NAME), ('queue', 'list', '--all'), ('queue', 'peek', QUEUE),
            ('queue', 'tail', QUEUE, '--limit', '2'), ('queue', 'settings', QUEUE), ('tenant', 'usage'),
            ('queue', 'put', NAME + '/other', 'x', '--id', NAME), ('queue', 'list', '--' + NAME + '\x07')]


def controls_in(data):
    return CONTROLS.findall(data.decode(errors='surrogateescape'))


def run(node, words, out):
    return subprocess.Popen([BINARY, *words, '--endpoint', f'http://127.0.0.1:{node.admin}'], env=clean_environment(),
                            stdin=subprocess.DEVNULL, stdout=out, stderr=out)


def to_pipe(node, *words):
    return b''.join(run(node, words, subprocess.PIPE).communicate(timeout=60))


def to_terminal(node, *words):
    ours, theirs = pty.openpty()
    tty.setraw(theirs)
    process, data = run(node, words, theirs), b''
    os.close(theirs)
    with contextlib.suppress(OSError):  # EIO once the command has exited
        while more := os.read(ours, 65536):
            data += more
    os.close(ours)
    process.wait(60)
    return data


def output(node):
    for words in COMMANDS:
        shown = [to_pipe(node, *words), to_terminal(node, *words), to_terminal(node, *words, '--output', 'json')]
        checks.check(ascii(' '.join(words)), all('é'.encode() in one and not controls_in(one) for one in shown), shown)
    peek = ('queue', 'peek', QUEUE)
    shown = to_terminal(node, *peek, '--body')
    checks.check('--body is escaped on a terminal', b'\\u001b[2J' in shown and not controls_in(shown), shown)
    checks.check('--body is exact in a pipe',
                 to_pipe(node, *peek, '--body') == BODY.encode() + b'\n' + BINARY_BODY + b'\n')
    piped, shown = to_pipe(node, *peek, '--output', 'json'), to_terminal(node, *peek, '--output', 'json')
    checks.check('JSON is exact in a pipe', NAME.encode() in piped, piped)
    checks.check('JSON on a terminal has the same values', json.loads(shown)[0]['body'] == BODY, shown)


def logs(node):
    for target in (b'/v1.0/a/c1\xc2\x9b\xe2\x80\xae', b'/v1.0/a/raw\x9b\x85'):
        with socket.create_connection(('127.0.0.1', node.http), 20) as raw:
            raw.sendall(b'GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Request-Id: id\xc2\x9b\r\n\r\n' % target)
            raw.recv(4096)
    directory = f'{node.scratch}/backup\n{NAME}\x1b\x7f'
    Client(node.admin).call('POST', '/admin/v1/backup', {'directory': directory})
    wait(lambda: all(text in node.log_tail(100000) for text in ('backed up', '/a/c1', '/a/raw')), 'the log lines')
    with open(node.log_path, 'rb') as f:
        log = f.read()
    checks.check('the log and the access log', not controls_in(log) and b'backup\\u000an' in log, log[-900:])
    with open(node.data + '/audit.log', 'rb') as f:
        audit = f.read()
    checks.check('the audit log keeps the value, escaped', not controls_in(audit)
                 and directory in [json.loads(line).get('directory') for line in audit.splitlines()], audit)


def main():
    with Node(arguments=['--log-access', '--shards', '2']) as node:
        node.start()
        client = node.client()
        client.call('PUT', f'{PATH}/{urllib.parse.quote(NAME)}', BODY.encode(), {'Content-Type': 'text/plain'})
        client.call('PUT', PATH + '/binary', BINARY_BODY)
        client.call('PUT', PATH + '/~settings', {'labels': {NAME: BODY}})
        output(node)
        logs(node)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
