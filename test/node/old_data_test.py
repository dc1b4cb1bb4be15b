#!/usr/bin/env test/python
"""The directories, backups and exports that each release has stored open with all their messages.

usage: old_data_test.py [NAME...]     the names of archives in test/golden/releases"""
import concurrent.futures
import json
import os
import sys
import tempfile
import traceback

from support import old_data
from support.assertions import eq, that
from support.burrow_node import Checks, Node
from support.cli_run import burrow, cli
from support.releases import NEWEST_MACHINE_VERSION as NEWEST


def succeeds(done):
    that(done.returncode == 0, f'{done.args[1:]} exited with {done.returncode}: {done.stdout}{done.stderr}')


def has_everything(server, version, expected_file):
    eq(list(old_data.differences(server.http, expected_file)), [], 'the differences')
    client = server.client()
    eq(client.call('GET', '/v1.0/bank/groups/~settings').json()['labels'], {'team': 'blue'}, 'the labels')
    eq([m['dead_letter']['queue'] for m in client.call('GET', '/v1.0/bank/dead?detail=full').json()], ['jobs'] * 2, 'the origins')
    eq([key['label'] for key in json.loads(cli(server, 'key', 'list', 'shop', '--output=json').stdout)], ['till'], 'the keys')
    if version >= 5:
        eq([one['queue'] for one in client.call('GET', '/v1.0/bank/plain/~subscriptions').json()], ['copies'], 'the subscriptions')
    if version >= 6:
        eq([one['name'] for one in client.call('GET', '/v1.0/bank/reports/~schedules').json()], ['monthly'], 'the schedules')
    if version >= 9:
        eq(client.call('GET', '/v1.0/bank/results/~jobs/sum').json()['result'], 42, 'the result')


def goes_on(server):
    """Old messages are worked on, with the newest features."""
    succeeds(cli(server, 'upgrade', 'finalize', '--yes'))
    client = server.client()
    for account in old_data.ACCOUNTS:
        queue = f'/v1.0/{account}/jobs'
        eq(client.call('PATCH', queue + '/~settings', {'keep_finished': 60}).status, 200, 'the change of settings')
        job, = client.call('POST', queue + '?hide=60&detail=full').json()
        outcome = {'id': job['id'], 'receipt': job['receipt'], 'outcome': 'done', 'result': job['body']}
        client.call('POST', queue + '/~settle', {'messages': [outcome]})
        eq(client.call('GET', f'{queue}/~jobs/{job["id"]}').json()['result'], 'job 2', 'the result of an old job')


def single_node(name, _):
    with old_data.old_node(name) as node:
        that(any(p.applied < p.last for p in old_data.positions(node.data)), 'the log has entries that are not applied')
        node.start()
        has_everything(node, old_data.version_of(name), node.scratch + '/expected.json')
        goes_on(node)


def cluster(name, _):
    with old_data.old_cluster(name) as c:
        shards = list(zip(*(old_data.positions(member.data) for member in c.members)))
        that(any(max(p.applied for p in shard) < sorted(p.last for p in shard)[1] for shard in shards),
             'a majority has entries that no replica has applied')
        that(any(len({p.last for p in shard}) > 1 for shard in shards), 'the replicas are at different indices')
        c.form()
        c.wait(c.settled, 60, 'the cluster')
        has_everything(c[2], old_data.version_of(name), c.directory + '/expected.json')
        goes_on(c[1])
        c.wait(lambda: old_data.replicas_agree(c, NEWEST), 60, 'equal state hashes')


def restores(name, files, kind, *flags):
    succeeds(burrow('backup', 'verify', f'{files}/{kind}', *flags))
    with Node(environment=old_data.CLOCK) as node:
        succeeds(burrow('restore', '--from', f'{files}/{kind}', '--data', node.data, *flags, env=old_data.CLOCK))
        node.start()
        has_everything(node, old_data.version_of(name), f'{files}/{kind}.json')
        goes_on(node)


def copy_of_a_store(name, files):
    restores(name, files, 'copy')


def cluster_backup(name, files):
    restores(name, files, 'backups')


def encrypted_backup(name, files):
    restores(name, files, 'encrypted', '--key-file', files + '/secret-keys')


def tenants(name, files):
    """Into a running node, from both kinds of backup."""
    with Node(arguments=['--shards', '2'], environment=old_data.CLOCK) as node:
        node.start()
        for account, kind in [('shop', 'copy')] + [('mail', 'backups')] * (old_data.version_of(name) >= 5):
            succeeds(cli(node, 'restore', '--from', f'{files}/{kind}', '--tenant', account))
            differences = old_data.differences(node.http, f'{files}/{kind}.json')
            eq([line for line in differences if line.startswith(account)], [], f'the differences of {kind}')


def exports(_, files):
    with Node(arguments=['--shards', '2'], environment=old_data.CLOCK) as node, open(files + '/backups.json') as file:
        node.start()
        succeeds(cli(node, 'apply', '-f', files + '/definitions.json', '--keys-to', node.scratch, '--yes'))
        eq(node.client().call('GET', '/v1.0/shop/groups/~settings').json()['groups'], 'fifo', 'the applied setting')
        expected = json.load(file)['stored']
        for queue in 'plain', 'groups', 'dead':
            succeeds(cli(node, 'queue', 'import', 'shop/' + queue, f'{files}/exports/{queue}.jsonl'))
            eq(old_data.messages_in(node.http, 'shop/' + queue), expected['shop/' + queue], f'the imported queue {queue}')


# With the first machine version that could store it.
CASES = ((single_node, 4), (cluster, 4), (copy_of_a_store, 4), (tenants, 4), (cluster_backup, 5), (exports, 5),
         (encrypted_backup, 6))


def failure_of(case, name):
    try:
        with tempfile.TemporaryDirectory(prefix='burrow-') as files:
            old_data.extract(name, files, '--exclude=single', '--exclude=cluster')
            case(name, files)
    except Exception:
        return traceback.format_exc()
    return ''


def main():
    old_data.enter_own_network()
    checks = Checks()
    checks.equal('every release has its archive', sorted(os.listdir(old_data.DIRECTORY)), sorted(f'{n}.tar.xz' for n in old_data.NAMES))
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        runs = {f'{name}: {case.__name__}': pool.submit(failure_of, case, name)
                for case, since in CASES for name in sys.argv[1:] or old_data.NAMES if old_data.version_of(name) >= since}
        for title, run in runs.items():
            checks.check(title, not run.result(), run.result())
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
