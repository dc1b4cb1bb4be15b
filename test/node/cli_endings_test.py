#!/usr/bin/env test/python
"""An owner lists and erases endings and ends a group's hold, and no command erases endings without saying so.
usage: cli_endings_test.py [--full | CASE...]     --full uses a cluster"""
import contextlib
import functools
import json
import pathlib
import re
import sys
import tempfile

from support.burrow_cluster import Cluster
from support.burrow_node import Client, Node, operator_token
from support.cases import run_cases
from support.cli_jobs import RESULT, Claim, expect_output, prepare, run
from support.stand_in import StandIn
from support.waiting import eventually

DECLARATION = 'burrow_definitions: 1\nqueues: [{queue: shop/jobs, settings: {%s}}]'


def claim_new(client, name, queue='shop/jobs', group='none'):
    assert client.call('PUT', f'/v1.0/{queue}/{name}', b'x', {'Burrow-Group': group}).status == 201
    return Claim(client, queue)


def omitted_limits(checks):
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as directory:
        file = pathlib.Path(directory, 'queues.yaml')
        file.write_text(DECLARATION % 'max_messages: 9', encoding='ascii')
        with Node(arguments=['--shards=1', f'--definitions={file}']) as node:
            node.start()
            expect = functools.partial(expect_output, checks, node)
            prepare(node, 'queue settings shop/jobs keep_finished=1h keep_finished_bytes=1MiB')
            claim_new(node.client(), 'first').finish()
            unchanged = expect(f'apply -f {file} --prune --yes', 0, 'keep_finished=3600 and keep_finished_bytes=1048576')
            checks.check('that is no difference', unchanged.stdout == 'no changes\n' and 'write null' in unchanged.stderr, unchanged)
            expect('apply -f - --yes', 0, 'max_messages: 9 -> 8\n', stdin=DECLARATION % 'max_messages: 8')
            node.kill()
            node.start()
            expect('queue result shop/jobs first', 0, RESULT)

            expect('apply -f - --prune --dry-run', 0, 'erases the 1 ending', stdin='burrow_definitions: 1\nqueues: []')
            expect('apply -f -', 5, 'erases the 1 ending', stdin=DECLARATION % 'keep_finished: null')
            file.write_text(DECLARATION % 'keep_finished: null', encoding='ascii')
            node.kill()
            node.start()
            checks.check('null resets it, and the log says so', eventually(lambda: 'erases the 1 ending' in node.log_tail()))
            expect('queue job shop/jobs first', 3, 'keep_finished is off')
            prepare(node, 'queue settings shop/jobs keep_finished=1h')
            expect('apply -f - --yes', 0, 'applied 1 change', stdin=DECLARATION % 'topic: true')


def erasing_changes(checks):
    with Node(arguments=['--shards=2']) as node:
        node.start()
        changes = {'keep_finished=2h': '', 'keep_finished_bytes=0': '', 'keep_finished_bytes=14000': '', 'keep_finished=soon': '',
                   'keep_finished=1m': 'older than 1m', 'keep_finished_bytes=1KiB': 'beyond 1.0 KiB', 'partitions=2': 'in each partition',
                   'keep_finished=0 --quiet': 'the 1 ending', 'keep_finished=': 'the 1 ending', '--defaults': 'the 1 ending'}
        for number, (change, text) in enumerate(changes.items()):
            prepare(node, f'queue settings shop/{number} keep_finished=1h keep_finished_bytes=15000')
            claim_new(node.client(), 'first', f'shop/{number}').finish(json.dumps('x' * 10_000))
            warning = run(node, f'queue settings shop/{number} {change}').stderr
            checks.check(f'{change} erases {text or "nothing"}', text in warning and ('erases' in warning) == bool(text), warning)
            if text and 'older' not in text:
                checks.check('which is true', eventually(lambda: run(node, f'queue job shop/{number} first').returncode == 3))
        for flags in '', '--id first', '--older-than 1h':
            expect_output(checks, node, f'queue purge shop/0 {flags} --yes', 0, 'a purge keeps the 1 ending')
        expect_output(checks, node, 'queue delete shop/0', 5, '1 ending of finished jobs')


def check_lists(checks, node, client, owner):
    expect = functools.partial(expect_output, checks, node, **owner)

    def listed(flags):
        done = run(node, f'queue finished jobs --output json {flags}', **owner)
        return [job['id'] for job in json.loads(done.stdout)], re.findall(r'--after \S+', done.stderr)
    expect('queue finished jobs', 5, 'keep_finished=1d')
    prepare(node, 'queue create jobs keep_finished=1h partitions=2 --dead-letter dead', **owner)
    expect('queue finished jobs', 0, 'no jobs found')
    claim_new(client, 'bad').settle('reject', error='no such report')
    claim_new(client, 'large').finish(json.dumps('x' * 70_000))
    for depth in range(1, 131):
        claim_new(client, f'nested-{depth}').finish('[' * depth + ']' * depth)
    claim_new(client, 'good').finish()
    jobs = [json.loads(line) for line in expect('queue finished jobs --limit 999 --output jsonl', 0, RESULT).stdout.splitlines()]
    times = [job['ended'] for job in jobs]
    checks.equal('the list is complete, and newest first', (len({job['id'] for job in jobs}), times), (133, sorted(times, reverse=True)))
    first, (position,) = listed('--limit 101')
    checks.equal('--after continues it', (len(first), first + listed(position)[0]), (101, [job['id'] for job in jobs]))
    checks.equal('--state selects', listed('--state dead'), (['bad'], []))
    for text in RESULT, 'no such report', 'because it was too large':
        expect('queue finished jobs --limit 999', 0, text)
    for flags in '--state running', '--state=', '--after nonsense', '--limit 0':
        expect('queue finished jobs ' + flags, 2, 'error:')
    expect_output(checks, node, 'queue finished shop/jobs', 0, RESULT)


def check_erasure(checks, node, client, owner, worker):
    expect = functools.partial(expect_output, checks, node, **owner)
    expect('queue erase jobs good', 5, 'pass --yes')
    expect('queue erase jobs good --yes', 4, 'error:', **worker)
    expect('queue finished jobs', 0, RESULT, **worker)
    expect('queue erase jobs good --yes', 0, 'erased')
    for line in 'job jobs good', 'erase jobs good --yes':
        expect('queue ' + line, 3, 'error:')
    claim_new(client, 'live')
    expect('queue job jobs live', 0, 'first claim 2')
    cancel = 'queue purge shop/jobs --id live'
    expect('queue erase jobs live --yes', 5, cancel)
    expect('queue cancel jobs live', 3, cancel)
    expect(cancel + ' --yes', 0, '1 removed')
    expect_output(checks, node, 'queue erase shop/jobs live --yes --output json', 0, '"erased": true')


def check_groups(checks, node, client, owner):
    expect = functools.partial(expect_output, checks, node, **owner)
    declaration = DECLARATION.replace('jobs', 'mail') % 'groups: fifo, release_holds_group: yes, group_rate: 100, group_rate_burst: 5'
    for text in 'group_rate_burst: 5', 'no changes':
        expect('apply -f - --yes', 0, text, stdin=declaration)
    expect('export', 0, '"group_rate_burst": 5')
    for number in range(12):
        claim_new(client, f'job-{number}', 'shop/mail', f'a&b-{number}').settle('release', after=3600 + number)
    for text in 'a&b-0 until 2', 'and 2 more', 'in bursts of up to 5':
        expect('queue show mail', 0, text)
    client.call('PUT', '/v1.0/shop/mail/next', b'x', {'Burrow-Group': 'a&b-3'})
    expect('queue why mail next', 0, 'the group is a&b-3')
    expect('queue retry mail --group=', 2, 'must not be empty')
    expect('queue retry mail --group unknown', 0, 'was not held')
    expect('queue retry mial --group acme', 0, 'note: ')
    expect('queue retry mail --group one --group two', 2, '--group takes one value')
    expect('queue retry mail --group a&b-3', 0, 'no longer held')
    checks.equal('its released job runs', Claim(client, 'shop/mail').id, 'job-3')
    expect('queue show mail', 0, '11 groups held')
    expect_output(checks, node, 'queue retry shop/mail --group a&b-4 --output json', 0, '"was_held": true')


def check_repairs(checks, node, directory, endpoint):
    prepare(node, 'tenant create shop', *(f'key create shop --role {role} --out {directory}/{role}' for role in ('owner', 'worker')))
    owner, worker = ({'key': f'{directory}/{role}', 'endpoint': endpoint} for role in ('owner', 'worker'))
    client = Client(node.admin, token=operator_token(node.data))
    check_lists(checks, node, client, owner)
    check_erasure(checks, node, client, owner, worker)
    check_groups(checks, node, client, owner)


def one_node(checks):
    with Node(arguments=['--shards=2', '--auth=keys']) as node:
        node.start()
        check_repairs(checks, node, node.scratch, f'http://127.0.0.1:{node.http}')


def three_nodes(checks):
    with Cluster(3, ['--shards=3', '--auth=keys', '--leaders-follow=false']) as cluster:
        cluster.form()
        cluster.wait(lambda: all(member.ready() for member in cluster.members) and cluster.settled() and cluster[0].leaders_at_rest(),
                     90, 'the cluster')
        with contextlib.closing(StandIn(cluster[1].http)) as proxy:
            check_repairs(checks, cluster[0], cluster.directory, proxy.url)


if __name__ == '__main__':
    sys.exit(run_cases([omitted_limits, erasing_changes, one_node], [three_nodes]))
