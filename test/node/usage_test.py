#!/usr/bin/env python3
"""The `burrow` command as people type it: help, misspelt words, and what a message may be made of. usage: usage_test.py
"""
import json
import os
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../support'))
from burrow_node import BINARY, Checks, Node  # noqa: E402
from ports import free_ports  # noqa: E402
from stand_in import StandIn  # noqa: E402

CLEAN = {k: v for k, v in os.environ.items() if not k.startswith('BURROW_')}


class Done:
    def __init__(self, process):
        self.code, self.raw = process.returncode, process.stdout
        self.out, self.err = process.stdout.decode(errors='replace'), process.stderr.decode(errors='replace')

    def __repr__(self):
        return f'exit {self.code}, out {self.out[-300:]!r}, err {self.err[-300:]!r}'


def burrow(*arguments, stdin=b'', **environment):
    return Done(subprocess.run([BINARY, *arguments], input=stdin, capture_output=True, timeout=60,
                               env={**CLEAN, **environment}))


def usage(checks):
    def want(name, code, text, *arguments, **environment):
        done = burrow(*arguments, **environment)
        checks.check(name, done.code == code and text in done.out + done.err, repr(done))

    want('no command prints the overview', 2, 'queue put')
    want('serve takes no words', 2, 'did you mean --data?', 'serve', 'data=x')
    want('--help begins with two examples', 0, 'burrow serve', '--help')
    want('a command has help', 0, 'usage: burrow queue put', 'queue', 'put', '--help')
    want('serve has help', 0, '--insecure-http', 'serve', '--help')
    want('a typo gets the nearest command', 2, 'did you mean status?', 'statsu')
    want('a typo gets the nearest verb', 2, 'did you mean queue peek?', 'queue', 'pek', 'a/b')
    want('a typo gets the nearest flag', 2, 'did you mean --limit?', 'queue', 'take', 'a/b', '--limt', '3')
    want('a noun alone lists its verbs', 2, 'burrow queue purge', 'queue')
    want('a verb that there is not lists those there are', 2, 'there are put, take, ', 'queue', 'frobnicate', 'a/b')
    want('a verb without its noun', 2, 'did you mean queue put?', 'put', 'a/b', 'x')
    want('a noun in need of help with its verb', 2, 'did you mean queue put?', 'qeue', 'put', 'a/b', 'x')
    want('a verb of other queues', 2, 'did you mean queue purge?', 'queue', 'delete', 'a/b')
    want('a missing word is named', 2, 'ACCOUNT/QUEUE is missing\nusage: burrow queue show', 'queue', 'show')
    want('the second one too', 2, 'URL is missing', 'context', 'add', 'blue')
    want('a word too many', 2, '"world" is too much; what has spaces', 'queue', 'put', 'a/b', 'hello', 'world')
    overview = burrow('--help').out
    checks.check('the overview fits a terminal', max(map(len, overview.splitlines())) <= 100, overview)
    want('a queue without an account', 2, 'ACCOUNT/QUEUE', 'queue', 'peek', 'jobs')
    want('a number out of range', 2, '--limit is 1 to 100', 'queue', 'take', 'a/b', '--limit', '0')
    want('an unknown format', 2, '--output is', 'status', '--output', 'xml')
    want('a bad endpoint', 2, '--endpoint', 'status', '--endpoint', 'ftp:/x')
    want('an unknown bench mode', 2, 'did you mean insert?', 'bench', '--mode', 'insrt')
    want('nobody listens', 7, 'burrow serve', 'status', '--endpoint', f'http://127.0.0.1:{free_ports(1)[0]}')
    want('a simulated world', 0, 'truncations', 'simulate', '--seed', '4711')
    want('a world of replicas', 0, 'histories', 'simulate', '--world', 'replicas', '--seed', '4711')
    want('a world that there is not', 2, 'raft or replicas', 'simulate', '--world', 'flat', '--seed', '4711')
    twice = [json.loads(burrow('simulate', '--seed', '4711', '--output', 'json').out) for _ in range(2)]
    checks.check('the same world each time', all(t['violation'] is None and t['steps'] > 1000 for t in twice) and
                 twice[0]['steps'] == twice[1]['steps'] and twice[0]['messages'] == twice[1]['messages'], repr(twice))
    want('version', 0, 'burrow 0.', 'version')
    want('--version', 0, 'burrow 0.', '--version')


def messages(checks, node):
    def call(*arguments, stdin=b''):
        return burrow('queue', *arguments, '--endpoint', f'http://127.0.0.1:{node.admin}', stdin=stdin)

    for name, body in (('bytes that are no text', b'\xff\x00\n\xfe'), ('text', 'gr\u00fc\u00dfe'.encode())):
        call('put', 'demo/bytes', '-', stdin=body)
        shown = call('peek', 'demo/bytes').out
        checks.check(f'a table has room for {name}', ('(4 B, no text)' in shown) == (b'\xff' in body), shown)
        done = call('take', 'demo/bytes', '--ack', '--body')
        checks.check(f'--body prints {name} as they were put', done.raw == body + b'\n', repr(done.raw))
    done = call('put', 'demo/times', 'x', '--id', 'long', '--ttl', '2h')
    rows = json.loads(call('take', 'demo/times', '--hide', '10m', '--output', 'json').out)
    checks.check('times may be hours and minutes', 7190 <= rows[0]['ttl'] <= 7200 and 595 <= rows[0]['hide'] <= 600,
                 f'{done} {rows}')
    done = call('put', 'demo/times', 'x', '--ttl', 'soon')
    checks.check('one that is none is told the range', done.code == 2 and 'from 0 to 315360000' in done.err, repr(done))
    done = call('settings', 'demo/times', 'max_mesages=3')
    checks.check('so is a setting that there is not, the nearest', done.code == 2
                 and ': /max_mesages: There is no such setting; did you mean max_messages?' in done.err, repr(done))
    call('put', 'demo/times', 'x')
    line = [x for x in burrow('status', '--endpoint', f'http://127.0.0.1:{node.admin}').out.splitlines()
            if x.startswith('backlog')]
    checks.check('one queue is no queues', line[0].split('  ')[-1].strip().startswith('2 messages in 1 queue, '), line)


def older_node(checks, node):
    """One that is yet to be upgraded has not all routes."""
    older = StandIn(node.admin, prefix='')
    older.rules['/admin/v1/accounts'] = 404
    done = burrow('tenant', 'usage', '--endpoint', older.url)
    older.close()
    checks.check('an older node tells what accounts hold', done.code == 0 and 'demo' in done.out, repr(done))
    done = burrow('tenant', 'usage', 'nobody', '--endpoint', f'http://127.0.0.1:{node.admin}')
    checks.check('an account that there is not', done.code == 3 and 'no queue' in done.err, repr(done))


def main():
    checks = Checks()
    usage(checks)
    with Node() as node:
        node.start()
        messages(checks, node)
        older_node(checks, node)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
