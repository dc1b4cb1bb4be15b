#!/usr/bin/env test/python
"""The `burrow` command from outside: each command against a real node, its output, and its exit codes.

usage: cli_test.py
"""
import json
import os
import pty
import signal
import socket
import subprocess
import sys
import tempfile
import time

from support.burrow_node import BINARY, Checks, Client, Node, latency
from support.cli_run import burrow, cli
from support.manual_pages import pasted, section
from support.ports import free_ports
from support.waiting import eventually, wait


class Done:
    def __init__(self, process):
        self.code, self.out, self.err = process.returncode, process.stdout, process.stderr

    def __repr__(self):
        return f'exit {self.code}, out {self.out[-300:]!r}, err {self.err[-300:]!r}'


def run(*arguments, stdin='', **environment):
    return Done(burrow(*arguments, stdin=stdin, env=environment))


def on_terminal(*arguments):
    """What a command writes to standard error if that is a terminal."""
    ours, theirs = pty.openpty()
    with os.fdopen(ours, 'rb', buffering=0) as terminal:
        process = subprocess.Popen([BINARY, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=theirs)
        os.close(theirs)
        text = b''
        try:
            while part := terminal.read(4096):
                text += part
        except OSError:  # how Linux says that the other side is closed
            pass
        process.wait(60)
    return text.decode(errors='replace')


def settings(checks):
    with tempfile.TemporaryDirectory() as scratch:
        path = os.path.join(scratch, 'burrow.conf')

        def file_is(name, text, code, *expected):
            with open(path, 'w') as f:
                f.write(text)
            done = run('config', 'check', path)
            checks.check(name, done.code == code and all(e in done.out + done.err for e in expected), repr(done))

        file_is('a good file', 'node = n7\n[limits]\nmax_body = 2 MiB\n', 0, ': valid')
        file_is('an unknown key: file, line, key, nearest', 'node = n1\n\n[limits]\nmax_bodi = 5\n', 2, f'{path}:4',
                'limits.max_bodi', 'did you mean limits.max_body?')
        file_is('a value out of range', '[limits]\nmax_body = 17 MiB\n', 2, f'{path}:2', 'limits.max_body', '16 MiB')
        file_is('no number', 'drain = soon\n', 2, 'drain')
        file_is('a line that is none', 'node n1\n', 2, path)
        file_is('an address', 'http = nowhere\n', 2, 'HOST:PORT')
        done = run('config', 'check', path + '.gone')
        checks.check('a file that is not there', done.code == 2 and path in done.err, repr(done))
        with open(path, 'w') as f:
            f.write('node = file\nzone = file\n[limits]\nwaiters = 5\n')
        done = run('config', 'show', path, '--output', 'json', BURROW_ZONE='env', BURROW_LIMITS_WAITERS='7')
        shown = {s['key']: (s['value'], s['source']) for s in json.loads(done.out)}
        checks.check('the environment wins over the file', shown['zone'] == ('env', 'BURROW_ZONE')
                     and shown['node'] == ('file', f'{path}:1') and shown['limits.waiters'][0] == '7'
                     and shown['limits.queues'] == ('10000', 'default'), repr(shown)[:300])
        example = run('config', 'show', '--example').out
        with open(path, 'w') as f:
            f.write(''.join(line.lstrip('#') if line.startswith('#') and ' = ' in line and line[1] != ' ' else line
                            for line in example.splitlines(True)))
        done = run('config', 'check', path)
        checks.check('the example, all lines in force, is in order', done.code == 0, repr(done))


def directories_for_files(checks):
    for words in (('config', 'check', '.'), ('config', 'show', '.'), ('serve', '--config', '.'),
                  ('cert', 'show', '.'), ('serve', '--secret-key-file', '.', '--data', '/proc/no/such'),
                  ('queue', 'put', 'a/b', '--file', '.'), ('context', 'add', 'x', 'http://127.0.0.1:1', '--key-file', '.')):
        done = run(*words, HOME='/proc/no/such')
        good = 0 < done.code < 10 and ' directory' in done.err
        checks.check(f'{" ".join(words)}: a directory is no file', good, done)
    with tempfile.TemporaryDirectory() as scratch:
        os.mkfifo(scratch + '/pipe')
        for name in ('secret-key-file', 'tls-certificate', 'tls-key', 'tls-client-ca', 'cluster-ca'):
            done = run('serve', '--data', '/proc/no/such', '--' + name, scratch + '/pipe')
            checks.check(f'{name}: nor is a pipe', done.code == 2 and 'pipe is a pipe' in done.err, done)
    done = run('status', BURROW_KEY_FILE='.')
    checks.check('nor is it a key', 0 < done.code < 10 and ' directory' in done.err, done)


def refused_starts(checks):
    def refuse(name, code, text, *arguments):
        with tempfile.TemporaryDirectory() as scratch:
            http, admin = free_ports(2)
            done = run('serve', '--data', scratch + '/d', '--http', f'127.0.0.1:{http}', '--admin',
                       f'127.0.0.1:{admin}', *arguments)
            checks.check(name, done.code == code and text in done.err, repr(done))

    refuse('HTTP off loopback needs --insecure-http', 2, '--insecure-http', '--http', '0.0.0.0:0')
    refuse('so does administration', 2, '--insecure-http', '--admin', '0.0.0.0:0')
    refuse('an unknown flag', 2, 'did you mean --data?', '--dota', 'x')
    refuse('a directory that cannot be', 2, 'data:', '--data', '/proc/no/such')
    refuse('shards out of range', 2, 'shards', '--shards', '0')
    with socket.socket() as taken:
        taken.bind(('127.0.0.1', 0))
        taken.listen()
        refuse('a port in use names the address', 2, str(taken.getsockname()[1]), '--http',
               f'127.0.0.1:{taken.getsockname()[1]}')
    with Node() as node:
        node.start()
        refuse('a directory in use', 2, 'another node', '--data', node.data)


def off_loopback(checks):
    """With its flag a node serves every address, and says so."""
    with Node(arguments=['--insecure-http']) as node:
        node.start()
        port = free_ports(1)[0]
        node.kill()
        node.arguments = ['--insecure-http', '--http', f'0.0.0.0:{port}']
        with open(node.log_path, 'ab') as log:
            node.process = subprocess.Popen([BINARY, 'serve', '--data', node.data, '--admin', f'127.0.0.1:{node.admin}',
                                             *node.arguments], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        node.http = port
        eventually(lambda: node.ready() or node.process.poll() is not None, 20, interval=0.02)
        checks.check('--insecure-http serves off loopback', node.ready(), node.log_tail())
        wait(lambda: 'ready in' in node.log_tail().partition(f':{port}')[2], 'the banner')
        checks.check('and the banner says INSECURE', 'INSECURE' in node.log_tail(), node.log_tail())
        done = run('status', '--endpoint', f'http://127.0.0.1:{node.admin}')
        checks.check('so does status', 'INSECURE' in done.out, repr(done))


def retries(checks, call):
    def want(name, code, text, *arguments):
        done = call(*arguments)
        checks.check(name, done.code == code and text in done.out, repr(done))
        return done

    def says(name, code, text, *arguments):
        done = call(*arguments)
        checks.check(name, done.code == code and text in done.err, repr(done))

    once = ['queue', 'put', 'demo/once', 'x', '--idempotency-key', 'k1', '--output', 'json']
    first, again = (json.loads(want('put with a key', 0, '', *once).out) for _ in range(2))
    checks.check('put with a key, twice, is one message', first['id'] == again['id'] and again.get('replayed') and
                 first['created'], repr((first, again)))
    says('a key for something else', 2, 'key was used', *once[:3], 'y', *once[4:])
    for queue, more in (('a', []), ('b', ['--id', 'm']), ('c', ['--type', 'application/json'])):
        producer = ['queue', 'put', f'by/{queue}', '1', '--producer', 'p', '--sequence', '7', *more]
        want('put with a sequence', 0, '', *producer)
        says('put with it again', 0, 'already stored', *producer)
    says('a producer without a sequence', 2, 'used together', 'queue', 'put', 'demo/once', 'x', '--producer', 'p')
    says('a sequence that is none', 2, '--sequence:', 'queue', 'put', 'demo/once', 'x', '--producer', 'p', '--sequence',
         'a')


def queues(checks, call):
    def want(name, code, text, *arguments, **more):
        done = call(*arguments, **more)
        checks.check(name, done.code == code and text in done.out, repr(done))
        return done

    want('list of an empty service', 0, '', 'queue', 'list')
    want('put with an id', 0, 'first', 'queue', 'put', 'demo/jobs', 'hello', '--id', 'first')
    unnamed = want('put without one prints it', 0, '', 'queue', 'put', 'demo/jobs', 'second').out.strip()
    checks.check('it has 26 characters', len(unnamed) == 26, unnamed)
    want('put from standard input', 0, '', 'queue', 'put', 'demo/jobs', '-', stdin='third')
    want('put JSON', 0, 'doc', 'queue', 'put', 'demo/jobs', '{"a": 1}', '--type', 'application/json', '--id', 'doc')
    want('put JSON without an id', 0, '', 'queue', 'put', 'demo/other', '{"a": 1}', '--type', 'application/json')
    done = want('peek shows them', 0, 'hello', 'queue', 'peek', 'demo/jobs')
    checks.check('a table has heads', done.out.startswith('ID'), done.out)
    want('--no-headers', 0, '', 'queue', 'peek', 'demo/jobs', '--no-headers')
    rows = json.loads(call('queue', 'peek', 'demo/jobs', '--output', 'json').out)
    checks.check('peek as JSON', [r['body'] for r in rows] == ['hello', 'second', 'third', '{"a": 1}']
                 and all(r['claims'] == 0 for r in rows), repr(rows)[:300])
    lines = call('queue', 'peek', 'demo/jobs', '--output', 'jsonl', '--limit', '2').out.splitlines()
    checks.check('peek as JSON lines', [json.loads(x)['body'] for x in lines] == ['hello', 'second'], repr(lines))
    want('list the queues', 0, 'jobs', 'queue', 'list', 'demo')
    want('list the accounts', 0, 'demo', 'queue', 'list')
    want('show', 0, 'visible', 'queue', 'show', 'demo/jobs')
    shown = call('queue', 'show', 'demo/jobs').out.split()
    checks.check('show says how fast', ' '.join(shown).find('/s sent (last minute)') > 0, shown)
    stats = json.loads(call('queue', 'show', 'demo/jobs', '--output', 'json').out)
    checks.check('show as JSON', stats['visible'] == 4, repr(stats))
    taken = json.loads(call('queue', 'take', 'demo/jobs', '--output', 'json', '--hide', '600').out)
    checks.check('take claims the first', taken[0]['body'] == 'hello' and taken[0]['receipt'], repr(taken))
    want('take --ack --body prints the body alone', 0, 'second\n', 'queue', 'take', 'demo/jobs', '--ack', '--body')
    left = json.loads(call('queue', 'peek', 'demo/jobs', '--hidden', '--output', 'json').out)
    checks.check('and it is gone', [r['body'] for r in left] == ['hello', 'third', '{"a": 1}'], repr(left)[:300])
    want('take from nothing', 3, '', 'queue', 'take', 'demo/none')
    begin = time.monotonic()
    want('take waits', 3, '', 'queue', 'take', 'demo/none', '--wait', '1')
    checks.check('as long as asked', 0.9 < time.monotonic() - begin < latency(3, 10),
                 f'{time.monotonic() - begin:.2f} s')
    done = want('purge asks', 5, '', 'queue', 'purge', 'demo/jobs')
    checks.check('and says how many, and --yes', '3 messages' in done.err and '--yes' in done.err, done.err)
    want('purge --yes', 0, '3 removed', 'queue', 'purge', 'demo/jobs', '--yes')
    want('peek at nothing', 3, '', 'queue', 'peek', 'demo/jobs')
    done = call('queue', 'put', 'demo/jobs', 'x', '--ttl', '999999999999')
    checks.check('what the node refuses is exit 2, with its words', done.code == 2 and 'ttl' in done.err, repr(done))


def queue_settings(checks, call):
    def want(name, code, text, *arguments):
        done = call(*arguments)
        return checks.check(name, done.code == code and text in done.out + done.err, repr(done)) and done

    want('default settings', 0, ' default\n', 'queue', 'settings', 'demo/set')
    done = want('settings are changed by name', 0, 'max_messages', 'queue', 'settings', 'demo/set', 'max_messages=10',
                'overflow=drop_oldest', 'require_receipt=true', 'zone=b', 'labels.team=7', 'labels.x=y', 'default_ttl=60')
    rows = {line.split()[0]: line.split()[1:] for line in done.out.splitlines()} if done else {}
    checks.check('and shown with where they come from', rows.get('max_messages') == ['10', 'queue']
                 and rows.get('overflow') == ['drop_oldest', 'queue'] and rows.get('order') == ['fifo', 'default']
                 and rows.get('labels') == ['team=7', 'x=y', 'queue'], repr(rows))
    shown = json.loads(call('queue', 'settings', 'demo/set', 'labels.x=', 'zone=', '--output', 'json').out)
    checks.check('NAME= takes one back', shown['labels'] == {'value': {'team': '7'}, 'from': 'queue'}
                 and shown['zone'] == {'value': None, 'from': 'shipped'}, repr(shown))
    want('what the node refuses is exit 2, with the place', 2, '/max_ttl', 'queue', 'settings', 'demo/set', 'max_ttl=-1')
    want('an unknown setting', 2, '/colour', 'queue', 'settings', 'demo/set', 'colour=red')
    want('a change without a value', 2, 'NAME=VALUE', 'queue', 'settings', 'demo/set', 'max_ttl')
    want('--defaults takes no changes', 2, '--defaults', 'queue', 'settings', 'demo/set', 'max_ttl=1', '--defaults')
    want('pause', 0, 'inserts paused, takes paused', 'queue', 'pause', 'demo/set')
    done = want('a paused queue refuses with exit 5', 5, 'paused', 'queue', 'put', 'demo/set', '--id', 'a', 'x')
    checks.check('and says why once', done.err.count('paused') == 1, repr(done))
    want('resume one half', 0, 'inserts allowed, takes paused', 'queue', 'resume', 'demo/set', '--insert')
    want('inserts go on', 0, 'a', 'queue', 'put', 'demo/set', '--id', 'a', 'x')
    want('takes do not', 5, 'paused', 'queue', 'take', 'demo/set')
    want('resume the rest', 0, 'inserts allowed, takes allowed', 'queue', 'resume', 'demo/set')
    want('takes go on', 0, 'x', 'queue', 'take', 'demo/set', '--body', '--ack')
    done = want('pause one half, as JSON', 0, '', 'queue', 'pause', 'demo/set', '--take', '--output', 'json')
    checks.check('JSON says what is paused', json.loads(done.out) == {'insert': False, 'take': True}, repr(done))
    want('--defaults takes all back', 0, ' default\n', 'queue', 'settings', 'demo/set', '--defaults')
    shown = json.loads(call('queue', 'settings', 'demo/set', '--output', 'json').out)
    checks.check('nothing is set then', {one['from'] for one in shown.values()} == {'shipped'}, repr(shown))


def redrives(checks, node, call):
    def want(name, code, text, *arguments):
        done = call(*arguments)
        return checks.check(name, done.code == code and text in done.out + done.err, repr(done)) and done

    done = want('a dead-letter rule', 0, 'queue=41 max_claims=2 expired=false', 'queue', 'settings', 'dl/jobs',
                'dead_letter.queue=41', 'dead_letter.max_claims=2')
    want('a part of it', 0, 'queue=41 max_claims=1 expired=false', 'queue', 'settings', 'dl/jobs', 'dead_letter.max_claims=1')
    want('one that leads back is exit 5', 5, '41 -> jobs -> 41', 'queue', 'settings', 'dl/41', 'dead_letter.queue=jobs',
         'dead_letter.max_claims=2')
    want('a part of a rule that is not there', 2, '/dead_letter/queue', 'queue', 'settings', 'dl/x', 'dead_letter.max_claims=2')
    client = Client(node.http)
    for n in range(30):
        client.call('PUT', f'/v1.0/dl/jobs/m{n}?ttl=0', b'x')
    client.call('PUT', '/v1.0/dl/41/direct?ttl=0', b'x')
    client.call('POST', '/v1.0/dl/jobs?hide=60')
    client.call('POST', '/v1.0/dl/jobs?match_hidden=true&hide=0')
    want('no task yet', 0, 'no tasks', 'queue', 'tasks', 'dl/41')
    def arrived():
        return client.call('GET', '/v1.0/dl/41/~stats').json()['visible'] == 31
    eventually(arrived, 10)
    checks.check('dead letters arrived', arrived(), repr(client.call('GET', '/v1.0/dl/41/~stats').json()))
    want('peek says where dead letters are from', 0, 'REASON', 'queue', 'peek', 'dl/41', '--limit', '31')
    want('and why', 0, 'jobs  max_claims', 'queue', 'peek', 'dl/41', '--limit', '31')
    done = want('redrive prints the task', 0, 't-', 'queue', 'redrive', 'dl/41', '--id', 'm0', '--id', 'm1', '--to', 'again')
    task = done.out.strip() if done else ''
    eventually(lambda: '"running"' not in call('queue', 'tasks', 'dl/41', '--output', 'json').out, 10)
    shown = json.loads(call('queue', 'tasks', 'dl/41', '--output', 'json').out)
    checks.check('tasks as JSON', [(t['task'], t['state'], t['moved']) for t in shown] == [(task, 'done', 2)], repr(shown))
    keyed = ('queue', 'redrive', 'dl/41', '--limit', '1', '--idempotency-key', 'once')
    done = want('redrive with a key', 0, 't-', *keyed)
    want('again: the same task, to its end', 8, done.out.strip() if done else '?', *keyed, '--wait', '--output', 'json')
    want('tasks as a table', 0, 'REMAINING', 'queue', 'tasks', 'dl/41')
    want('redrive --wait says what came of it', 8, 'done: 2 moved', 'queue', 'redrive', 'dl/41', '--limit', '2', '--wait')
    shown = on_terminal('queue', 'redrive', 'dl/41', '--limit', '4', '--rate', '8', '--wait', '--endpoint',
                        f'http://127.0.0.1:{node.admin}')
    checks.check('on a terminal --wait draws a bar', '\r[' in shown and '########] 4 moved' in shown, repr(shown)[-300:])
    done = want('redrive as JSON', 0, '"running"', 'queue', 'redrive', 'dl/41', '--rate', '1', '--output', 'json')
    want('one at a time', 5, 'is running', 'queue', 'redrive', 'dl/41')
    task = json.loads(done.out)['task'] if done else 'none'
    want('cancel', 0, 'cancelled: ', 'queue', 'cancel', 'dl/41', task)
    want('cancel of what is not there', 3, 'No such task', 'queue', 'cancel', 'dl/41', 't-ffffff')
    done = want('--wait as JSON lines', 8, '', 'queue', 'redrive', 'dl/41', '--rate', '1000', '--wait', '--output', 'jsonl')
    result = json.loads(done.out) if done else {}
    checks.check('what was put in directly is skipped', result.get('state') == 'done' and result.get('skipped') == 1,
                 repr(result))
    want('nothing there came from another queue', 2, 'Specify a target', 'queue', 'redrive', 'dl/41')
    want('a rate out of range', 2, '--rate must be 1', 'queue', 'redrive', 'dl/41', '--rate', '0')
    want('to the queue itself', 2, 'a different queue', 'queue', 'redrive', 'dl/41', '--to', '41')


def looking(checks, node, call):
    done = call('status')
    checks.check('status', done.code == 0 and 'can lose  no node may fail: ' in done.out and 'backlog' in done.out, repr(done))
    status = json.loads(call('status', '--output', 'json').out)
    checks.check('status as JSON', status['node'] == 'n1' and status['zone'] == 'a' and status['ready'] is True
                 and status['shards']['damaged'] == 0 and status['disk']['total'] > 0, repr(status)[:400])
    admin = Client(node.admin)
    config = {s['key']: s for s in admin.call('GET', '/admin/v1/config').json()}
    checks.check('/admin/v1/config says where a value is from', config['node']['source'] == '--node', repr(config['node']))
    checks.check('unknown admin paths are 404', admin.call('GET', '/admin/v1/none').status == 404)
    checks.check('admin paths are 405 for other methods', admin.call('DELETE', '/admin/v1/status').status == 405)
    checks.check('the public listener has no admin paths',
                 Client(node.http).call('GET', '/admin/v1/status').status == 404)
    metrics = admin.call('GET', '/metrics').body.decode()
    listed = [m['name'] for m in json.loads(call('config', 'metrics', '--output', 'json').out)]
    of_members = ('burrow_plane_', 'burrow_control_', 'burrow_certificate_', 'burrow_leader_', 'burrow_zone_bytes')  # only in a cluster
    missing = [name for name in listed if name not in metrics and not name.startswith((*of_members, 'burrow_keystone_', 'burrow_oidc_'))]
    checks.check('every listed metric is shown', len(listed) > 20 and not missing, repr(missing))
    shown = {line.split()[2] for line in metrics.splitlines() if line.startswith('# TYPE ')}
    checks.check('every metric shown is listed', shown <= set(listed), repr(shown - set(listed)))


def bench(checks, node, call):
    for mode, more in [('insert', ()), ('batch', ()), ('latency', ()), ('queues', ('--queues', '20')),
                       ('take', ('--prefill', '2000')), ('longpoll', ('--messages', '10')), ('tenants', ()),
                       ('insert', ('--nameless', '--keep'))]:
        done = call('bench', '--mode', mode, '--seconds', '1', '--connections', '8', *more, '--output', 'json')
        try:
            result = json.loads(done.out)
            main = result if mode != 'tenants' else result['quiet']
            good = main['messages'] > 0 and main['latency_us']['p50'] > 0 and result['lost'] == result['duplicates'] == 0
        except (ValueError, KeyError):
            good = False
        checks.check(f'bench {mode} {" ".join(more)}'.rstrip(), done.code == 0 and good and not main['errors'], repr(done))
    left = Client(node.http).call('GET', '/v1.0')
    left = [a for a in left.json() if a.startswith('bench-')] if left.status == 200 else []
    checks.check('the bench removes what it made, but for --keep', len(left) == 1, repr(left))


def bench_with_keys(checks):
    with Node(arguments=['--auth=keys']) as node:
        node.start()
        for mode in ('insert', 'batch', 'take', 'longpoll', 'tenants', 'deliver'):
            done = Done(cli(node, 'bench', '--mode', mode, '--messages', '1000', '--output', 'json', timeout=60))
            checks.check(f'bench {mode} ends early and fails if its key is refused, and says why', done.code == 4
                         and 'This account has no tenant' in done.err and 'create a tenant' in done.err and json.loads(done.out), repr(done))
        script = section('deploy/manual/performance.md#Measure your own hardware').split('```')[3]
        script = script.replace('--seconds 5', f'--messages 100 --endpoint http://127.0.0.1:{node.http}')
        done = pasted(checks, script, node.scratch, "the manual's scratch tenant works", BURROW_DATA=node.data,
                      BURROW_ENDPOINT=f'http://127.0.0.1:{node.admin}')
        checks.check('and its messages are stored', '100 acknowledged' in done.stdout, done)

        flags, key = ('--mode', 'tenants', '--account', 'bench-2', '--seconds', '1', '--connections', '1'), node.scratch + '/tenant.key'
        cli(node, 'tenant', 'create', 'bench-2')
        cli(node, 'key', 'create', 'bench-2', '--role', 'owner', '--out', key)
        done = Done(burrow('bench', *flags, '--endpoint', f'http://127.0.0.1:{node.http}', env={'BURROW_KEY_FILE': key}))
        checks.check('bench tenants names the second tenant that it needs', done.code == 4 and 'bench-2 and bench-2-flood' in done.err, repr(done))
        cli(node, 'tenant', 'create', 'bench-2-flood')
        done = Done(cli(node, 'bench', *flags, timeout=60))
        checks.check('and its advice works', done.code == 0, repr(done))


def bench_with_refusals(checks, call):
    flags = ('--account', 'bench-full', '--messages', '20', '--connections', '1', '--no-verify', '--keep')
    call('queue', 'create', 'bench-full/q', 'max_messages=10')
    for mode, code in (('insert', 0), ('batch', 6)):
        done = call('bench', '--mode', mode, *flags)
        checks.check(f'bench {mode} names a full queue, and fails only if nothing succeeded', done.code == code and 'Queue is full' in done.err, repr(done))


def stopping(checks):
    with Node() as node:
        notified = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        path = os.path.join(node.scratch, 'notify')
        notified.bind(path)
        notified.settimeout(5)
        node.environment = {'NOTIFY_SOCKET': path}
        seconds = node.start()
        checks.check('the service manager hears READY', notified.recv(100) == b'READY=1')
        checks.check('ready within 2 s', seconds < latency(2, 20), f'{seconds:.2f} s')
        node.client().call('PUT', '/v1.0/a/q/m', b'x')
        begin = time.monotonic()
        code = node.kill(signal.SIGTERM)
        checks.check('SIGTERM drains and exits with 0', code == 0 and time.monotonic() - begin < latency(5, 15),
                     f'exit {code}')
        checks.check('and STOPPING', notified.recv(100) == b'STOPPING=1')
        node.start()
        checks.check('what was put is there', node.client().call('GET', '/v1.0/a/q/m?detail=body').body == b'x')
        log = node.log_tail()
        checks.check('the banner says what to try', 'try:' in log and 'ready in' in log and '(new cluster)' in log, log)
        code = node.kill(signal.SIGINT)
        checks.check('SIGINT drains too', code == 0, f'exit {code}')


def main():
    checks = Checks()
    parts = [settings, directories_for_files, refused_starts, off_loopback, stopping, bench_with_keys]
    with Node() as node:
        try:
            node.start()
        except RuntimeError as e:
            sys.exit(str(e))

        def call(*arguments, **more):
            return run(*arguments, '--endpoint', f'http://127.0.0.1:{node.admin}', **more)
        parts += [lambda c: queues(c, call), lambda c: retries(c, call), lambda c: queue_settings(c, call),
                  lambda c: redrives(c, node, call), lambda c: looking(c, node, call), lambda c: bench(c, node, call),
                  lambda c: bench_with_refusals(c, call)]
        for part in parts:
            try:
                part(checks)
            except Exception as e:  # a part that cannot go on is one failure; the others still run
                checks.check('a part runs to its end', False, f'{type(e).__name__}: {e}')
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
