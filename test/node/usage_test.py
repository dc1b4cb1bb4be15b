#!/usr/bin/env test/python
"""The `burrow` command as people type it: help, misspelt words, and what a message may be made of. usage: usage_test.py
"""
import json
import re
import sys

from support.burrow_node import Checks, Node
from support.cli_help import commands, help_of, nouns
from support.cli_run import burrow
from support.ports import free_ports


class Done:
    def __init__(self, process):
        self.code, self.raw = process.returncode, process.stdout
        self.out, self.err = process.stdout.decode(errors='replace'), process.stderr.decode(errors='replace')

    def __repr__(self):
        return f'exit {self.code}, out {self.out[-300:]!r}, err {self.err[-300:]!r}'


def run(*arguments, stdin=b'', **environment):
    return Done(burrow(*arguments, stdin=stdin, env=environment))


def usage(checks):
    def want(name, code, text, *arguments, **environment):
        done = run(*arguments, **environment)
        checks.check(name, done.code == code and text in done.out + done.err, repr(done))

    want('no command prints the overview', 2, 'queue put')
    want('serve takes no words', 2, 'did you mean --data?', 'serve', 'data=x')
    want('--help says how to start', 0, 'burrow serve', '--help')
    want('a command has help', 0, 'usage: burrow queue put', 'queue', 'put', '--help')
    want('serve has help', 0, '--insecure-http', 'serve', '--help')
    want('a typo gets the nearest command', 2, 'did you mean status?', 'statsu')
    want('a typo gets the nearest verb', 2, 'did you mean queue peek?', 'queue', 'pek', 'a/b')
    want('a typo gets the nearest flag', 2, 'did you mean --limit?', 'queue', 'take', 'a/b', '--limt', '3')
    want('a noun alone lists its verbs', 2, 'burrow queue purge', 'queue')
    want('a verb that there is not lists those there are', 2, 'expected one of put, take, ', 'queue', 'frobnicate', 'a/b')
    want('a verb without its noun', 2, 'did you mean queue put?', 'put', 'a/b', 'x')
    want('a noun in need of help with its verb', 2, 'did you mean queue put?', 'qeue', 'put', 'a/b', 'x')
    want('a verb of other queues', 2, 'did you mean queue delete?', 'queue', 'rm', 'a/b')
    want('a missing word is named', 2, 'ACCOUNT/QUEUE is missing\nusage: burrow queue show', 'queue', 'show')
    want('the second one too', 2, 'URL is missing', 'context', 'add', 'blue')
    want('a word too many', 2, 'unexpected argument "world"; quote', 'queue', 'put', 'a/b', 'hello', 'world')
    want('a queue without an account', 2, 'ACCOUNT/QUEUE', 'queue', 'peek', 'jobs')
    want('a number out of range', 2, '--limit must be 1 to 100', 'queue', 'take', 'a/b', '--limit', '0')
    want('an unknown format', 2, '--output must be', 'status', '--output', 'xml')
    want('a bad endpoint', 2, '--endpoint', 'status', '--endpoint', 'ftp:/x')
    want('an unknown bench mode', 2, 'did you mean insert?', 'bench', '--mode', 'insrt')
    want('nobody listens', 7, 'burrow serve', 'status', '--endpoint', f'http://127.0.0.1:{free_ports(1)[0]}')
    want('a simulated world', 0, 'truncations', 'simulate', '--seed', '4711')
    want('a world of replicas', 0, 'histories', 'simulate', '--world', 'replicas', '--seed', '4711')
    want('a world that there is not', 2, 'raft or replicas', 'simulate', '--world', 'flat', '--seed', '4711')
    twice = [json.loads(run('simulate', '--seed', '4711', '--output', 'json').out) for _ in range(2)]
    checks.check('the same world each time', all(t['violation'] is None and t['steps'] > 1000 for t in twice) and
                 twice[0]['steps'] == twice[1]['steps'] and twice[0]['messages'] == twice[1]['messages'], repr(twice))
    want('version', 0, 'burrow 0.', 'version')
    want('--version', 0, 'burrow 0.', '--version')


def completions(*words):
    """What the command table accepts after these words, independently of the help."""
    return set(run('completion', 'candidates', '--', *words).out.split())


def width(text):
    return max(map(len, text.splitlines()))


def help_levels(checks):
    overview = help_of()
    checks.check('the overview fits one screen', len(overview.splitlines()) <= 40 and width(overview) <= 100, overview)
    checks.check('it lists each noun once', sorted(nouns()) == sorted(completions('')), nouns())
    checks.check('the help leads to all commands', len(commands()) > 60 and 'backup create' in commands(), commands())
    for noun in sorted({name.split()[0] for name in commands() if ' ' in name}):
        verbs = {name.split()[1] for name in commands() if name.startswith(noun + ' ')}
        text = help_of(noun)
        checks.check(f'{noun} --help lists its verbs', verbs == completions(noun, '') and width(text) <= 100, text)
        checks.check(f'{noun} -h and help {noun} print the same', run(noun, '-h').out == run('help', noun).out == text)


def described_flags(text):
    """Maps each flag in a command's help to the placeholder of its value and its description."""
    rows = re.findall(r'^  (--[\w-]+)(?: (\S+))?  +(\S.*(?:\n {6,}\S.*)*)', text, re.M)
    return {flag: (value, ' '.join(description.split())) for flag, value, description in rows}


def command_helps(checks):
    for name in commands():
        if name == 'serve':  # its flags are the node settings
            missing = completions('serve', '--') - {'--help'} - set(re.findall(r'--[\w-]+', help_of(name)))
            checks.check('serve --help lists every setting', not missing, missing)
            continue
        text = help_of(name)
        flags = described_flags(text)
        checks.check(f'{name} --help has an example and fits 100 columns', width(text) <= 100
                     and re.search(rf'\bburrow {name}\b', text.partition('\n\n')[0]) is not None, text)
        checks.check(f'{name} --help describes every flag', set(flags) == completions(*name.split(), '--') - {'--help'}, text)
        vague = [flag for flag, (value, about) in flags.items() if value and not re.search('Default|Required', about)]
        checks.check(f'{name} --help gives the default of each flag with a value', not vague, vague)


def messages(checks, node):
    def call(*arguments, stdin=b''):
        return run('queue', *arguments, '--endpoint', f'http://127.0.0.1:{node.admin}', stdin=stdin)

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
    line = [x for x in run('status', '--endpoint', f'http://127.0.0.1:{node.admin}').out.splitlines()
            if x.startswith('backlog')]
    checks.check('one queue is no queues', line[0].split('  ')[-1].strip().startswith('2 messages in 1 queue, '), line)


def unknown_account(checks, node):
    done = run('tenant', 'usage', 'nobody', '--endpoint', f'http://127.0.0.1:{node.admin}')
    checks.check('an account that there is not', done.code == 3 and 'no queue' in done.err, repr(done))


def main():
    checks = Checks()
    usage(checks)
    help_levels(checks)
    command_helps(checks)
    with Node() as node:
        node.start()
        messages(checks, node)
        unknown_account(checks, node)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
