#!/usr/bin/env test/python
"""Failed and delayed jobs in the CLI, the admin API, exports, backups and the manual's recipes; the role worker.
The HTTP API is in conformance/native, and other clients are in job_clients_test.py."""
import json
import sys
import tempfile

from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_run import cli
from support.manual_pages import blocks, pasted
from support.waiting import wait

DAY = 86400
TRACE = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'
ESCAPES = 'bad \x1b[2J\x9b\x7f\ninput'
checks = Checks()
check = checks.check


def output(node, *words, **more):
    done = cli(node, *words, '--output', 'json', **more)
    assert done.returncode == 0, (words, done.stderr)
    return json.loads(done.stdout)


def message(node, path):
    response = node.client().call('GET', f'/v1.0/{path}?detail=full')
    return response.json() if response.status == 200 else None


def fail_jobs(client, queue, outcome, errors):
    """Inserts one job for each error, named by its position."""
    client.call('PATCH', f'/v1.0/{queue}/~settings',
                {'retry_delay': 3000, 'dead_letter': {'queue': 'dead', 'max_claims': 5}})
    client.call('POST', f'/v1.0/{queue}/~messages', {'messages': [{'id': str(n), 'body': 'x'} for n in range(len(errors))]})
    entries = [{'id': m['id'], 'receipt': m['receipt'], 'outcome': outcome, 'error': errors[int(m['id'])]}
               for m in client.call('POST', f'/v1.0/{queue}?hide=60&detail=full').json()]
    assert client.call('POST', f'/v1.0/{queue}/~settle', {'messages': entries}).json()['failed'] == 0


def dead_groups(node, total):
    def complete():
        groups = output(node, 'queue', 'dead', 'shop')
        return sum(group['count'] for group in groups) == total and groups
    return wait(complete, 'the dead letters')


def putting(node):
    flags = ['--group', 'acme', '--priority', '2', '--meta', 'Kind=a=b', '--meta', 'empty=', '--persistent', 'true',
             '--traceparent', TRACE, '--tracestate', 'a=1', '--hide', '30d']
    wanted = {'group': 'acme', 'priority': 2, 'meta': {'kind': 'a=b', 'empty': ''}, 'persistent': True,
              'trace': {'traceparent': TRACE, 'tracestate': 'a=1'}}
    output(node, 'queue', 'settings', 'put/q', 'priorities=3')
    for form in ([], ['--id', 'a'], ['--type', 'application/json']):
        stored = message(node, 'put/q/' + output(node, 'queue', 'put', 'put/q', '{}', *flags, *form)['id'])
        check(f'queue put {form} stores every field', wanted.items() <= stored.items() and stored['hide'] > 29 * DAY, stored)
    due = stored['due']
    output(node, 'queue', 'put', 'put/q', 'x', '--id', 'a', '--at', due, '--ttl', '60')
    check('--at sets the due time', message(node, 'put/q/a')['due'] == due)
    check('--if-absent replaces nothing', cli(node, 'queue', 'put', 'put/q', 'y', '--id', 'a', '--if-absent').returncode == 5)
    wrong = (['--meta', 'kind'], ['--meta', 'a b=c'], ['--group', 'a\r\nBurrow-Meta-x: y'], ['--traceparent', 'x'],
             ['--at', 'noon'], ['--at', ''], ['--at', due, '--hide', '1'], ['--priority', '10'], ['--if-claimed', 'wait'])
    codes = [cli(node, 'queue', 'put', 'put/wrong', 'x', *words).returncode for words in wrong]
    check('a wrong field is a usage error', set(codes) == {2} and not message(node, 'put/wrong'), codes)


def settling(node):
    def settle(*words):
        return cli(node, 'queue', 'settle', 'cli/q', 'a', *words, f'--receipt={receipt}')

    output(node, 'queue', 'put', 'cli/q', 'old', '--id', 'a')
    receipt = output(node, 'queue', 'take', 'cli/q')[0]['receipt']
    refused = [settle('finish'), settle('done', '--after', '5')]
    check('queue settle explains a refusal', [r.returncode for r in refused] == [2, 2]
          and 'applies only to' in refused[1].stderr, [r.stderr for r in refused])
    output(node, 'queue', 'put', 'cli/q', 'new', '--id', 'a', '--if-claimed', 'wait')
    why = cli(node, 'queue', 'why', 'cli/q', 'a').stdout
    check('queue why explains a waiting replacement', 'taken 1 time\n' in why and 'was replaced' in why, why)
    check('it finishes a claim that a replacement has kept', settle('done').stdout == 'visible\n')
    receipt = output(node, 'queue', 'take', 'cli/q')[0]['receipt']
    done = settle('retry', '--after', '15m', '--error', ESCAPES)
    check('it prints the delay', done.stdout.startswith('delayed for 15m'), done)
    check('and refuses a stale receipt', settle('done').returncode == 5)
    why = cli(node, 'queue', 'why', 'cli/q', 'a').stdout
    check('queue why explains the back-off', 'in back-off until' in why and 'after 1 attempt' in why, why)
    check('and prints the error as text', 'input' in why and why.replace('\n', '').isprintable(), repr(why))


def settings_with_units(node):
    done = cli(node, 'queue', 'settings', 'units/q', 'retry_delay=2h')
    check('a retry_delay above its maximum is refused', done.returncode == 2 and 'every back-off to 3600 s' in done.stderr, done)
    done = cli(node, 'queue', 'settings', 'units/q', 'retry_delay=2h', 'retry_delay_max=2h', 'default_ttl=7d', 'max_bytes=2GiB', 'zone=5m')
    stored = node.client().call('GET', '/v1.0/units/q/~settings').json()
    check('queue settings reads units only in durations and sizes',
          [stored[name] for name in ('retry_delay', 'default_ttl', 'max_bytes', 'zone')] == [7200, 7 * DAY, 2 << 30, '5m'], done)
    done = cli(node, 'queue', 'settings', 'units/q', 'retry_delay_max=1h')
    check('it warns if retry_delay_max cuts the first delay', 'limits every back-off to 3600 s' in done.stderr, done)
    done = cli(node, 'queue', 'settings', 'units/q', 'retry_delay_max=2h')
    check('and not otherwise', (done.returncode, done.stderr) == (0, ''), done)
    codes = [cli(node, 'queue', 'settings', 'units/q', word).returncode for word in ('rate=5m', 'retry_delay=2d', 'max_body=1h')]
    check('a wrong unit or range is a usage error', codes == [2, 2, 2], codes)


def rates(node):
    output(node, 'queue', 'settings', 'rate/q', 'rate=2', 'rate_period=7200')
    node.client().call('POST', '/v1.0/rate/q/~messages', {'messages': [{'id': name, 'body': 'x'} for name in 'ab']})
    output(node, 'queue', 'take', 'rate/q', '--limit', '2')
    why = cli(node, 'queue', 'why', 'rate/q', 'b').stdout
    check('queue why explains a rate', 'rate of 2 per 7200 s is used up; the next message is due at 2' in why, why)
    check('queue show has its due time', 'at its rate limit until' in cli(node, 'queue', 'show', 'rate/q').stdout)
    wait(lambda: 'burrow_queue_rate_wait_seconds{account="rate",queue="q"} 3'
         in Client(node.admin).call('GET', '/metrics').body.decode(), 'the metric of the rate')
    definitions = cli(node, 'export').stdout
    output(node, 'queue', 'settings', 'rate/q', '--defaults')
    applied = cli(node, 'apply', '-f', '-', '--yes', stdin=definitions)
    settings = node.client().call('GET', '/v1.0/rate/q/~settings').json()
    check('export and apply keep the rate', [settings[name] for name in ('rate', 'rate_period', 'rate_burst')]
          == [2, 7200, None], (definitions, applied.stderr))


def dead_letters(node):
    fail_jobs(node.client(), 'shop/mail', 'reject', [ESCAPES] * 3 + [f'no customer {"x" * (n + 1)}' for n in range(30)])
    groups = dead_groups(node, 33)
    check('queue dead groups by error, and merges the rare ones',
          [(g['count'], g.get('error'), g.get('other_errors')) for g in (groups[0], groups[-1])]
          == [(3, ESCAPES, None), (12, None, True)] and len(groups) == 20, groups)
    table = cli(node, 'queue', 'dead', 'shop').stdout
    check('and prints errors as text', 'no customer x' in table and table.replace('\n', '').isprintable(), repr(table))
    metrics = Client(node.admin).call('GET', '/metrics').body.decode()
    check('a metric counts the rejections', 'burrow_messages_total{event="rejected"} 33' in metrics)
    task = output(node, 'queue', 'redrive', 'shop/dead', '--reason', 'rejected', '--limit', '1', '--rate', '999', '--wait')
    check('a redrive returns a rejected job with its error',
          task['moved'] == 1 and message(node, 'shop/mail/0')['last_error']['text'] == ESCAPES, task)


def transfers(node, scratch):
    """Needs the dead letters of the previous test."""
    def summary(account):
        waiting, far, dead = (message(node, f'{account}/{path}') for path in ('q/0', 'q/far', 'dead/1'))
        return (waiting['last_error'], waiting['hide'] > 2000, far['hide'] > 299 * DAY, round((far['ttl'] - far['hide']) / DAY),
                dead['last_error'], dead['dead_letter'])

    fail_jobs(node.client(), 'shop/q', 'retry', [ESCAPES])
    node.client().call('PATCH', '/v1.0/shop/q/~settings', {'default_ttl': 4 * DAY})
    node.client().call('PUT', f'/v1.0/shop/q/far?hide={300 * DAY}', b'x')
    before = summary('shop')
    for queue in ('q', 'dead'):
        output(node, 'queue', 'import', f'copy/{queue}', '-', stdin=cli(node, 'queue', 'export', f'shop/{queue}').stdout)
    check('an export keeps errors, back-offs and long delays', summary('copy') == before and before[1:4] == (True, True, 4),
          (before, summary('copy')))
    for account in ('bounded', 'bounded-copy'):
        output(node, 'queue', 'settings', f'{account}/q', 'max_ttl=600')
    output(node, 'queue', 'put', 'bounded/q', 'x', '--id', 'a')
    output(node, 'queue', 'take', 'bounded/q')
    output(node, 'queue', 'put', 'bounded/q', 'x', '--id', 'a', '--hide', '2d', '--if-claimed', 'wait')
    check('queue why shows the delay of a replacement', 'delayed until' in cli(node, 'queue', 'why', 'bounded/q', 'a').stdout)
    output(node, 'queue', 'import', 'bounded-copy/q', '-', stdin=cli(node, 'queue', 'export', 'bounded/q').stdout)
    stored = message(node, 'bounded-copy/q/a')
    check('an export keeps that delay, although it is longer than max_ttl', stored['hide'] > DAY and stored['ttl'] - stored['hide'] == 600, stored)
    large = {'id': 'large', 'body': 'x' * (9 << 20), 'at': message(node, 'shop/q/far')['due'], 'last_error': before[0]}
    output(node, 'queue', 'settings', 'copy/q', f'max_body={10 << 20}')
    output(node, 'queue', 'import', 'copy/q', '-', stdin=json.dumps(large))
    stored = message(node, 'copy/q/large')
    check('and all this for a message that is too large for a batch', (stored['due'], stored['last_error']) == (large['at'], before[0]))
    output(node, 'backup', 'create', scratch + '/backups', '--incremental')
    output(node, 'restore', '--from', scratch + '/backups', '--tenant', 'shop', '--as', 'restored', '--yes')
    check('so does a backup', summary('restored')[:5] == before[:5], summary('restored'))
    node.kill()
    node.start()
    check('and a crash', summary('shop') == before, summary('shop'))


def recipes(node, scratch):
    script = ''.join(blocks('deploy/manual/retries.md', 'sh')).replace('127.0.0.1:8080', f'127.0.0.1:{node.http}')
    pasted(checks, script, scratch, 'the recipes of the manual run')

    def bodies(queue):
        listed = node.client().call('GET', f'/v1.0/jobs/{queue}?detail=full&match_hidden=true&on_empty=200').json()
        return [(m['body'], m['claims']) for m in listed]
    check('a follow-up job is sent once', bodies('ship') == [('ship 17, first attempt', 0)], bodies('ship'))
    check('a finished job is replayed', bodies('index') == [('page 5', 0)], bodies('index'))
    check('a job that was replaced while it ran is delivered again', bodies('render') == [('version 2', 0)], bodies('render'))


def access():
    with Node(arguments=['--auth', 'keys', '--dashboard-bodies=false']) as node:
        node.start()
        output(node, 'tenant', 'create', 'shop')
        owner, worker = (Client(node.http, token=output(node, 'key', 'create', 'shop', '--role', role)['token'])
                         for role in ('owner', 'worker'))
        fail_jobs(owner, 'shop/mail', 'reject', ['secret one', 'secret two'])
        forged = {'messages': [{'body': 'x'}]}
        statuses = [worker.call(method, '/v1.0/shop/' + path, body).status for method, path, body in (
            ('PUT', 'next/a', b'x'), ('POST', 'next/~settle?take=true&hide=5', {'messages': []}),
            ('PATCH', 'next/~settings', {}), ('POST', 'next/~subscriptions', {'queue': 'q'}),
            ('POST', 'next/~messages?copies=false', forged))]
        check('a worker can send and take, but not manage', statuses == [201, 200, 403, 403, 403], statuses)
        groups = dead_groups(node, 2)
        seen = [groups, output(node, 'queue', 'messages', 'shop/dead'), output(node, 'queue', 'why', 'shop/dead', '0'),
                Client(node.admin, token=operator_token(node.data)).call('GET', '/v1.0/shop/dead/0?detail=full').body]
        check('dashboard.bodies = false hides errors from operators', 'secret' not in repr(seen) and len(groups) == 1, seen)
        check('but not from the account', b'secret one' in worker.call('GET', '/v1.0/shop/dead/0?detail=full').body)


def main():
    with Node() as node, tempfile.TemporaryDirectory() as scratch:
        node.start()
        for test in (putting, settling, settings_with_units, rates, dead_letters):
            test(node)
        recipes(node, scratch)
        transfers(node, scratch)
    access()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
