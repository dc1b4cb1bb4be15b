#!/usr/bin/env test/python
"""Schedules on one node: runs across crashes and clock changes, refusals, rights, the CLI, exports and backups.
Their definition is in conformance/native, and clusters are in schedule_cluster_test.py.
usage: schedules_test.py [--full] [DRILL...]"""
import json
import os
import shutil
import sys
import tempfile

from support.backup_drills import as_json, fails, offline, run_drills
from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_run import cli, remote
from support.manual_pages import blocks, pasted, read, replaced
from support.ports import free_ports
from support.resource_usage import series
from support.scheduled import define, due_times, restart_at, schedule_path
from support.waiting import wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

checks = Checks()
check = checks.check


def output(node, *words, **more):
    done = cli(node, *words, '--output', 'json', **more)
    assert done.returncode == 0, (words, done.stdout, done.stderr)
    return json.loads(done.stdout)


def shown(node, name):
    return Client(node.admin, token=operator_token(node.data)).call('GET', schedule_path(name)).json()


def after_run(node, name, due, result='sent'):
    """The schedule, once its last attempt is this one."""
    def find():
        item = shown(node, name)
        return item['last'] and (item['last']['due'], item['last']['result']) == (due, result) and item
    return wait(find, f'{name} to show {result} for {due}')


def runs():
    """Berlin skips from 02:00 to 03:00 on 30 March 2031."""
    gap, later = '2031-03-30T01:00:00.000Z', '2031-04-02T00:30:00.000Z'
    port, = free_ports(1)
    with Receiver() as receiver, Node(arguments=[*ALLOW_RECEIVER, '--zaqar', f'127.0.0.1:{port}']) as node:
        restart_at(node, '2031-03-29T12:00:00Z')
        client = node.client()
        for target in ({'queue': 'copies'}, {'url': receiver.url('/hook')}):
            client.call('POST', '/v1.0/shop/reports/~subscriptions', target)
        client.call('PATCH', '/v1.0/shop/wide/~settings', {'partitions': 4})
        nightly = {'cron': '30 2 * * *', 'time_zone': 'Europe/Berlin'}
        message = {'body': {'kind': 'sales'}, 'ttl': 864000, 'meta': {'region': 'north'}}
        first = define(client, 'shop/reports/nightly', **nightly, message=message)
        check('a skipped time is due at the end of the gap', first['next'][:2] == [gap, '2031-03-31T00:30:00.000Z'], first)
        for name, fields in (('wide', {}), ('skips', {'overlap': 'skip'}), ('paused', {'paused': True})):
            define(client, f'shop/{name}/s', **nightly, **fields)

        restart_at(node, '2031-03-30T00:59:58.5Z')
        client = node.client()
        sent, = client.call('GET', '/v1.0/shop/reports?wait=60&detail=full').json()
        check('after a crash, a waiting worker gets the message, and not early',
              (sent['body'], sent['meta']) == ('{"kind":"sales"}', {'region': 'north', 'schedule': 'nightly', 'scheduled-at': gap})
              and sent['created'] >= gap and sent['ttl'] > 863000, sent)
        check('subscriptions copy it', json.loads(receiver.wait(1, '/hook')[0].body) == message['body']
              and wait(lambda: due_times(client, 'shop/copies'), 'the copy') == [gap])
        headers = {'Client-ID': '00000000-0000-4000-8000-000000000001', 'X-Project-Id': 'shop'}
        listed = Client(port).call('GET', '/v2/queues/reports/messages', None, headers).json()
        check('Zaqar lists it', [item['body'] for item in listed['messages']] == [message['body']], listed)
        for name in ('shop/wide/s', 'shop/skips/s'):
            after_run(node, name, gap)

        restart_at(node, '2031-04-02T12:00:00Z')
        client = node.client()
        item = after_run(node, 'shop/reports/nightly', later)
        check('after an outage the latest time runs, and the others are missed',
              item['missed'] == 2 and due_times(client, 'shop/reports') == [gap, later], item)
        after_run(node, 'shop/wide/s', later)
        check('a partitioned queue gets each message once', due_times(client, 'shop/wide') == [gap, later])
        after_run(node, 'shop/skips/s', later, 'skipped')
        check('skip sends nothing while the last message is there', due_times(client, 'shop/skips') == [gap])
        resumed = client.call('PATCH', schedule_path('shop/paused/s'), {'paused': False}).json()
        check('a pause misses nothing', (resumed['missed'], resumed['last'], resumed['next'][0]) == (0, None, item['next'][0]), resumed)
        wanted = {'sent': 2, 'skipped': 1, 'refused': 0, 'unknown_time_zone': 0}
        check('the metrics count runs and misses', wait(lambda: series(node, 'burrow_schedule_runs_total') == wanted, 'the metrics')
              and series(node, 'burrow_schedule_missed_total') == {'': 6})


def commands():
    with Node() as node, tempfile.TemporaryDirectory() as scratch:
        node.start()
        script = replaced(''.join(blocks('deploy/manual/schedules.md#Schedules', 'sh')), {'127.0.0.1:8080': f'127.0.0.1:{node.http}'})
        done = pasted(checks, script, scratch, 'the examples of the manual run', BURROW_ENDPOINT=f'http://127.0.0.1:{node.admin}')
        check('and list their schedules', '30 2 * * * (Europe/Berlin)' in done.stdout and 'every 300 s' in done.stdout, done.stdout)
        item = output(node, 'schedule', 'set', 'cli/q', 'a b', '--every', '2h', '--type', 'text/csv', 'a,b')
        check('--type is as for queue put', item['message']['content_type'] == 'text/csv', item)
        item = output(node, 'schedule', 'set', 'cli/q', 'a b', '--every', '2h', '--ttl', '1d', '--group', 'g', '--meta', 'k=v=w',
                      '--file', '-', stdin='{"n": 1.10}')
        check('set stores every field, and the exact body', (item['every'], item['message']) == (7200, {
            'body': '{"n": 1.10}', 'content_type': 'application/json', 'ttl': 86400, 'group': 'g', 'meta': {'k': 'v=w'}}), item)
        for words, code, text in ((['set', 'cli/q', 's', 'x'], 2, '--cron'), (['set', 'cli/q', 's', '--every', '9', 'x'], 2, '--every'),
                                  (['set', 'cli/q', 's', '--cron', '* * * * * *', 'x'], 2, 'seconds'),
                                  (['set', 'cli/q', 's', '--cron', '@daily', '--time-zone', 'berlin', 'x'], 2, 'Europe/Berlin'),
                                  (['set', 'cli/q', 's', '--cron', '@daily', '--time-zone', 'utc', 'x'], 2, '`UTC`'),
                                  (['show', 'cli/q', 's'], 3, 'schedule'), (['pause', 'cli/q'], 2, '--all')):
            fails(checks, f'schedule {" ".join(words)} is refused', remote(node, 'schedule', *words), code, text)
        output(node, 'schedule', 'pause', 'cli', '--all', '--yes')
        paused = {item['account']: item['paused'] for item in output(node, 'schedule', 'list')}
        check('--all pauses the schedules of one account', paused == {'cli': True, 'shop': False}, paused)
        check('changes are in the audit log', 'schedule-set' in cli(node, 'audit').stdout)
        definitions(node)


def definitions(source):
    def apply(node, document, *flags):
        return cli(node, 'apply', '-f', '-', '--yes', *flags, stdin=document if isinstance(document, str) else json.dumps(document))

    define(source.client(), 'cli/q/exact', '@weekly', message={'body': {'large': 10 ** 30, 'b': [], 'a': 0.5}})
    define(source.client(), 'cli/q/binary', '@weekly', message={'body_base64': '/wA='})
    exported = output(source, 'export')
    with Node() as target:
        target.start()
        empty, done = output(target, 'export'), apply(target, exported)
        check('apply creates the exported schedules', done.returncode == 0 and len(exported['schedules']) == 5
              and output(target, 'export') == exported, done)
        check('with the same bodies', all(shown(source, name)['message'] == shown(target, name)['message']
                                          for name in ('cli/q/exact', 'cli/q/binary', 'cli/q/a%20b')))
        check('and then finds no changes', 'no changes' in apply(target, exported).stdout)
        page, = blocks('deploy/manual/schedules.md', 'yaml')
        done = apply(target, page)
        check('the YAML of the manual is applied', done.returncode == 0 and shown(target, 'shop/reports/weekly')['next'], done)
        fails(checks, 'a wrong expression is refused', apply(target, page.replace('0 6', '0 66')), 2, 'position 3')
        never_runs = {'burrow_definitions': 1, 'queues': [{'queue': 'new/q', 'settings': {'durability': 'memory'}}],
                      'schedules': [{'queue': 'new/q', 'name': 's', 'every': 60, 'message': {'persistent': True}}]}
        fails(checks, 'so is a message that the queue would refuse', apply(target, never_runs, '--dry-run'), 5, 'persistent')
        done = apply(target, empty, '--prune')
        check('--prune deletes them', done.returncode == 0 and output(target, 'schedule', 'list') == [], done)


def backups():
    with Node() as node, tempfile.TemporaryDirectory() as scratch:
        restart_at(node, '2031-01-01T12:00:00Z')
        original = define(node.client(), 'shop/q/s', '@daily', message={'body': 'job', 'meta': {'a': 'b'}, 'ttl': 0})
        as_json(node, 'backup', 'create', scratch + '/cluster', '--incremental')
        done = cli(node, 'restore', '--from', scratch + '/cluster', '--tenant', 'shop', '--as', 'copy', '--yes')
        check('a restore says how to resume schedules', 'burrow schedule resume copy --all' in done.stderr, done)
        copy = shown(node, 'copy/q/s')
        check('the restore of a tenant brings its schedules, paused',
              copy['paused'] and all(copy[field] == original[field] for field in ('cron', 'time_zone', 'message')), copy)
        as_json(node, 'backup', 'create', scratch + '/local')
        node.kill()
        for kind in ('cluster', 'local'):
            with Node() as restored:
                done = offline('restore', '--from', f'{scratch}/{kind}', '--data', restored.data, '--yes')
                check(f'also that of a {kind} backup', 'burrow schedule resume --all' in done.stderr, done)
                check('it mentions the settings of the node', '--config' in done.stderr, done)
                restart_at(restored, '2031-01-03T12:00:00Z')
                check(f'so does the restore of a {kind} backup', shown(restored, 'shop/q/s') == {**original, 'paused': True, 'next': []}, done)
                output(restored, 'schedule', 'resume', '--all', '--yes')
                restart_at(restored, '2031-01-04T12:00:00Z')
                item = after_run(restored, 'shop/q/s', '2031-01-04T00:00:00.000Z')
                check('it continues after a resume', item['missed'] == 0 and len(due_times(restored.client(), 'shop/q')) == 1, item)


def rights_and_limits():
    with Node(arguments=['--auth', 'keys', '--limits-schedules', '3', '--dashboard-bodies', 'false']) as node:
        node.start()
        output(node, 'tenant', 'create', 'shop')

        def client(role, *flags):
            return Client(node.http, token=output(node, 'key', 'create', 'shop', '--role', role, *flags)['token'])
        owner, path, body = client('owner'), schedule_path('shop/q0/s'), {'cron': '@yearly', 'message': {'body': 'secret'}}
        statuses = [owner.call('PUT', schedule_path(f'shop/q{n % 4}/s'), {**body, 'paused': n > 3}).status for n in range(5)]
        check('at its limit, an account can only replace schedules', statuses == [201, 201, 201, 429, 200], statuses)
        for role, flags, reads in (('reader', [], 200), ('worker', [], 200), ('producer', [], 403), ('owner', ['--queue', 'other*'], 403)):
            key = client(role, *flags)
            statuses = [key.call(*request).status for request in (
                ('GET', path), ('GET', path[:-2]), ('PUT', path, body), ('PATCH', path, {'paused': True}), ('DELETE', path))]
            check(f'the rights of {role} {flags}', statuses == [reads, reads, 403, 403, 403], statuses)
        seen = [cli(node, 'schedule', *words) for words in (['list'], ['resume', 'shop/q0', 's'], ['show', 'shop/q0', 's'])]
        check('dashboard.bodies = false hides only the message from operators',
              all(done.returncode == 0 and '@yearly' in done.stdout and 'secret' not in done.stdout for done in seen), seen)
        fails(checks, 'and refuses an export', cli(node, 'export'), 4, 'bodies')
        output(node, 'tenant', 'delete', 'shop', '--yes')
        check('deleting a tenant deletes its schedules', wait(lambda: output(node, 'schedule', 'list', 'shop/q1') == [], 'the deletion'))


def refusals():
    first, second = '2031-01-02T00:00:00.000Z', '2031-01-03T00:00:00.000Z'
    with Node() as node:
        restart_at(node, '2031-01-01T12:00:00Z')
        client = node.client()
        causes = {'paused': 'queue-paused', 'full': 'queue-full', 'quota': 'quota-exceeded', 'suspended': 'account-suspended'}
        for account in causes:
            output(node, 'tenant', 'create', account)
            define(client, f'{account}/q/s', '@daily', message={'body': 'x' * 1000})
        client.call('PATCH', '/v1.0/paused/q/~settings', {'paused': {'insert': True}})
        client.call('PATCH', '/v1.0/full/q/~settings', {'max_messages': 1})
        client.call('PUT', '/v1.0/full/q/blocker', b'x')
        output(node, 'tenant', 'set', 'quota', '--stored-bytes', '1500')
        output(node, 'tenant', 'suspend', 'suspended')
        for due, missed in ((first, 0), (second, 1)):
            restart_at(node, due)
            for account, cause in causes.items():
                check(f'a run is refused with {cause}, and {missed} are missed', after_run(node, f'{account}/q/s', due, cause)['missed'] == missed)
        client = node.client()
        client.call('PATCH', '/v1.0/paused/q/~settings', {'paused': {'insert': False}})
        client.call('DELETE', '/v1.0/full/q/blocker')
        output(node, 'tenant', 'set', 'quota', '--stored-bytes', '0')
        output(node, 'tenant', 'resume', 'suspended')
        for account in causes:
            after_run(node, f'{account}/q/s', second)
            check(f'{account}: the retry sends it', due_times(client, f'{account}/q') == [second])


def without_time_zones():
    due = '2031-01-01T23:00:00.000Z'
    with Node() as node, tempfile.TemporaryDirectory() as scratch:
        restart_at(node, '2031-01-01T12:00:00Z')
        define(node.client(), 'shop/q/berlin', '@daily', time_zone='Europe/Berlin')
        node.environment['TZDIR'] = scratch + '/zoneinfo'
        restart_at(node, '2031-01-01T13:00:00Z')
        define(node.client(), 'shop/utc/s', '0 23 * * *')
        refused = node.client().call('PUT', schedule_path('shop/q/new'), {'cron': '@daily', 'time_zone': 'Asia/Tokyo', 'message': {}})
        check('without tzdata, the error for a zone names the package', refused.status == 400 and b'tzdata' in refused.body, refused.body)
        restart_at(node, due)
        check('UTC still works', after_run(node, 'shop/utc/s', due))
        after_run(node, 'shop/q/berlin', due, 'unknown-time-zone')
        check('doctor reports the missing zone', wait(lambda: 'tzdata' in cli(node, 'doctor').stdout, 'the finding'))
        os.symlink('/usr/share/zoneinfo', scratch + '/zoneinfo')
        check('installing it needs no restart', after_run(node, 'shop/q/berlin', due)['missed'] == 0)
        check('and the log has no error', ' error ' not in read(node.log_path), node.log_tail())


def older_zone_names():
    """Without tzdata-legacy, Debian 13 has these names only in the index."""
    with Node() as node, tempfile.TemporaryDirectory() as zones:
        os.mkdir(zones + '/Asia')
        for name in ('Asia/Kolkata', 'tzdata.zi'):
            shutil.copy('/usr/share/zoneinfo/' + name, f'{zones}/{name}')
        node.environment['TZDIR'] = zones
        node.start()
        item = define(node.client(), 'shop/q/s', '@daily', time_zone='Asia/Calcutta')
        check('an older name of a zone needs no file', item['next'][0].endswith('T18:30:00.000Z'), item)
        refused = node.client().call('PUT', schedule_path('shop/q/s'), {'cron': '@daily', 'time_zone': 'US/Eastern', 'message': {}})
        check('but its target does', refused.status == 400, refused.body)


if __name__ == '__main__':
    sys.exit(run_drills(checks, [runs, commands, rights_and_limits, older_zone_names], [backups, refusals, without_time_zones]))
