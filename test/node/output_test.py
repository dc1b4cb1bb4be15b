#!/usr/bin/env test/python
"""The command and the node when nobody takes what they print: readers that go or stand still, full disks.

usage: output_test.py
"""
import json
import os
import signal
import subprocess
import sys
import time

from support.burrow_node import BINARY, Checks, Client, Node
from support.cli_run import clean_environment

CLEAN = clean_environment()
NO_READER = 141
COMMANDS = [tuple(words.split()) for words in (
    '--help', 'version', 'cert --help', 'queue put --help', 'serve --help', 'status', 'members', 'shards',
    'events --output json', 'doctor', 'top --once --interval 1', 'queue list', 'queue peek a/q', 'queue show a/q',
    'queue settings a/q', 'queue put a/b x', 'tenant usage', 'backup status', 'config show', 'config check',
    'config metrics', 'context show', 'completion bash', 'simulate --seed 4711')]


def closed_pipe():
    """The writing end of a pipe that nobody reads."""
    reads, writes = os.pipe()
    os.close(reads)
    return os.fdopen(writes, 'wb')


def run(words, out, err=subprocess.PIPE, **environment):
    return subprocess.run([BINARY, *words], stdin=subprocess.DEVNULL, stdout=out, stderr=err, timeout=60,
                          env={**CLEAN, **environment})


def commands(checks, node):
    there = {'BURROW_ENDPOINT': f'http://127.0.0.1:{node.admin}'}
    for words in COMMANDS:
        with closed_pipe() as out:
            done = run(words, out, **there)
        gone = (done.returncode, done.stderr.decode())
        with open('/dev/full', 'wb') as out:
            done = run(words, out, **there)
        full = (done.returncode, done.stderr.decode())
        checks.check(f'{" ".join(words)}: a reader that is gone is a quiet end, a full disk a failure',
                     gone == (NO_READER, '') and full[0] == 1 and 'standard output: No space left' in full[1],
                     f'{gone} {full}')


def streams(checks, node):
    at = ('--endpoint', f'http://127.0.0.1:{node.admin}')
    client = node.client()
    for n in range(5):
        client.call('PUT', f'/v1.0/t/q/m{n}?ttl=0', b'x')
    # Without pipefail of the shell: the status of the command itself.
    shell = f'{BINARY} queue tail t/q {" ".join(at)} | head -1; echo ${{PIPESTATUS[0]}}'
    done = subprocess.run(['bash', '-c', shell], capture_output=True, text=True, env=CLEAN, timeout=20)
    checks.check('queue tail | head -1 ends at once, without another message', done.stdout.split()[0] == 'm0'
                 and done.stdout.split()[-1] == str(NO_READER) and not done.stderr, repr(done))
    with open('/dev/full', 'wb') as out:
        done = run(('queue', 'take', 't/q', '--ack', '--limit', '5', *at), out)
    stats = client.call('GET', '/v1.0/t/q/~stats').json()
    checks.check('what could not be printed is not acknowledged', done.returncode == 1 and stats['claimed'] == 5,
                 f'{done} {stats}')
    client.call('PUT', '/v1.0/t/one/m?ttl=0', b'x')
    with open('/dev/full', 'wb') as full:
        done = run(('queue', 'take', 't/one', *at), subprocess.PIPE, full)
    checks.check('a hint that standard error does not take is no success, and the work is done', done.returncode == 1
                 and b'm ' in done.stdout, repr(done))
    done = subprocess.run(f'{BINARY} version >&-', shell=True, capture_output=True, env=CLEAN, timeout=20)
    checks.check('nor is output that was closed', done.returncode == 1 and b'Bad file' in done.stderr, repr(done))
    done = subprocess.run(f'{BINARY} version 2>&-', shell=True, capture_output=True, env=CLEAN, timeout=20)
    checks.check('errors may be unwanted', done.returncode == 0 and done.stdout, repr(done))
    client.call('PUT', '/v1.0/t/two/m?ttl=0', b'x')
    with open(os.path.join(node.scratch, 'both'), 'w+b') as both:
        run(('queue', 'take', 't/two', *at), both, subprocess.STDOUT)
        both.seek(0)
        text = both.read().decode()
    checks.check('both in one file are in order', 0 <= text.find('m ') < text.find('claimed for'), repr(text))


def serve(node, out):
    """A node whose output goes there; Node.start() wants a file."""
    words = ['--data', node.data, '--http', f'127.0.0.1:{node.http}', '--admin', f'127.0.0.1:{node.admin}']
    node.process = subprocess.Popen([BINARY, 'serve', *words, *node.arguments], stdin=subprocess.DEVNULL, stdout=out,
                                    stderr=out, env=CLEAN)
    end = time.monotonic() + 30
    while not node.ready():
        if node.process.poll() is not None or time.monotonic() > end:
            raise RuntimeError(f'the node does not serve: {node.process.returncode}')
        time.sleep(0.02)


def nodes(checks):
    with Node() as node:
        node.start()
        node.kill()
        for name, number in (('Ctrl-C', signal.SIGINT), ('SIGTERM', signal.SIGTERM)):
            reads, writes = os.pipe()
            serve(node, writes)
            os.close(writes)
            os.close(reads)  # as tee goes, which gets the same signal
            node.client().call('PUT', f'/v1.0/t/q/{name}?ttl=0', b'x')
            code = node.kill(number)
            checks.check(f'{name} drains a node whose log nobody reads', code == 0, f'exit {code}')
        with open('/dev/full', 'wb') as full:
            serve(node, full)
        checks.check('a full disk under the log does not keep a node from serving', sorted(
            node.client().call('GET', '/v1.0/t/q?limit=10&detail=id').json()) == ['Ctrl-C', 'SIGTERM'])
        checks.check('nor from draining', node.kill(signal.SIGTERM) == 0)


def stuck_reader(checks):
    """A pager, a stopped tee, Ctrl-S: the pipe is full, and the log has more to say."""
    with Node(arguments=['--log-access']) as node:
        node.start()
        node.kill()
        reads, writes = os.pipe()
        serve(node, writes)
        os.close(writes)
        client, long = Client(node.http), 'x' * 200
        for _ in range(600):
            client.call('GET', f'/v1.0/t/{long}/~stats')
        client.call('PUT', '/v1.0/t/q/m?ttl=0', b'x')
        node.process.send_signal(signal.SIGTERM)
        try:
            code = node.process.wait(30)
        except subprocess.TimeoutExpired:
            code = None
        checks.check('a reader that stands still stops neither serving nor draining', code == 0, f'exit {code}')
        os.close(reads)


def main():
    checks = Checks()
    with Node() as node:
        node.start()
        node.client().call('PUT', '/v1.0/a/q/m?ttl=0', json.dumps({'a': 1}))
        for part in (lambda c: commands(c, node), lambda c: streams(c, node), nodes, stuck_reader):
            try:
                part(checks)
            except Exception as e:  # a part that cannot go on is one failure; the others still run
                checks.check('a part runs to its end', False, f'{type(e).__name__}: {e}')
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
