#!/usr/bin/env test/python
"""The upgrade drill of upgrade_test.py from 0.2.0 or a later release. All that the release offers must work at every stage.

usage: upgrade_from_test.py RELEASE [OLD_PROGRAM]     without the program, the release is built from git"""
import concurrent.futures
import json
import os
import sys
import threading

from support import releases
from support.burrow_cluster import Cluster, Member
from support.burrow_node import BINARY
from support.cli_run import cli
from support.cluster_load import stored
from upgrade_test import (NEW_VERSION, SpreadWriters, check_undamaged, checks, comes_back, lost, machines, replace,
                          succeeds, use_features, whole)

DAY = 86400
REPAIRS_ACCEPTED = {(200, False), (202, False), (404, False)}
TRACE = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'


def use_version_5(c, name):
    """Through every node, so that both programs send and serve each kind of request."""
    client = c[0].client()
    responses = [client.call('PUT', f'/v1.0/{name}/wide/~settings', {'partitions': 3, 'max_messages': 900}),
                 client.call('POST', f'/v1.0/{name}/source/~subscriptions', {'queue': 'copies'})]
    for member in c.members:
        client = member.client()
        responses += [client.call('POST', f'/v1.0/{name}/{queue}/~raw', member.name) for queue in ('wide', 'source')]
        responses += [client.call('PUT', f'/v1.0/{name}/brief/{member.name}?ttl=1', 'x'),
                      client.call('PUT', f'/v1.0/{name}/later/{member.name}?hide={7 * DAY}', 'x'),
                      client.call('GET', f'/v1.0/{name}/wide/~stats')]
        succeeds(f'{name}: {member.name} shows a queue', cli(member, 'queue', 'show', f'{name}/wide'))
    failed = [(r.status, r.body) for r in responses if r.status >= 300]
    checks.check(f'{name}: the features of 0.2.0 work', not failed, failed)
    for queue in ('wide', 'copies'):
        c.wait(lambda: len(stored(c[1].http, name, queue, 'body')) == 3, 60, f'three messages in {name}/{queue}')
    use_features(c[0], name)


def use_version_6(c: Cluster, name: str) -> None:
    for member in c.members:
        client, account = member.client(), f'{name}-{member.name}'
        responses = [client.call(method, f'/v1.0/{account}/{path}', body) for method, path, body in (
            ('PATCH', 'jobs/~settings', {'rate': 1000, 'retry_delay': 600}),
            ('PUT', 'jobs/due?at=2020-01-01T00:00:00Z&if_claimed=wait', b'x'),
            ('PUT', f'jobs/late?hide={15 * DAY}', b'x'),
            ('PUT', 'reports/~schedules/often', {'every': 10, 'message': {'body': 'x'}}),
            ('PUT', 'reports/~schedules/daily', {'cron': '0 9 * * *', 'time_zone': 'Europe/Paris', 'message': {},
                                                 'paused': False}),
            ('PATCH', 'events/~settings', {'topic': True}),
            ('POST', 'events/~subscriptions', {'queue': 'red', 'filter': {'colour': ['red']}}),
            ('POST', 'events/~messages', {'messages': [{'body': one, 'meta': {'colour': one}} for one in ('blue', 'red')]}),
            ('POST', 'jobs?hide=600&detail=full', None))]
        retries = [{'id': m['id'], 'receipt': m['receipt'], 'outcome': 'retry'} for m in responses[-1].json()]
        responses += [client.call('POST', f'/v1.0/{account}/jobs/~settle', {'messages': retries}), sns_call(member, 'CreateTopic')]
        failed = [(r.status, r.body) for r in responses if r.status >= 300]
        checks.check(f'{account}: the features of 0.3.0 work', not failed, failed)
        succeeds('a schedule is paused', cli(member, 'schedule', 'pause', f'{account}/reports', 'daily'))
        checks.equal('a failed job waits for its retry', client.call('GET', f'/v1.0/{account}/jobs/~stats').json()['delayed'], 2)
        c.wait(lambda: stored(member.http, account, 'red', 'body') == ['red'], 60, f'the copy in {account}/red')


def use_version_7(c: Cluster, name: str) -> None:
    """On the queues of use_version_6."""
    checks.equal(f'{name}: relative days in cron work', put_monthly_schedules(c, name), {(201, False)})
    for member in c.members:
        account = f'{name}-{member.name}'
        succeeds('a failed job is retried now', cli(member, 'queue', 'retry', f'{account}/jobs'))
        c.wait(lambda: member.client().call('GET', f'/v1.0/{account}/jobs/~stats').json()['visible'] == 1, 60, 'the retry')
        worked = cli(member, 'work', f'{account}/red', '--exit-when-empty', '--', 'cat')
        checks.check('a worker runs a job', worked.returncode == 0 and 'red' in worked.stdout, worked)
        succeeds('a schedule is run now', cli(member, 'schedule', 'run', f'{account}/reports', 'often'))


def use_version_8(c: Cluster, name: str) -> None:
    line = json.dumps({'id': 'a', 'body': 'needle', 'ttl': DAY, 'default_ttl': 2 * DAY, 'original_deduplication_id': 'd'})
    for member in c.members:
        queue = f'{name}-{member.name}/imported'
        succeeds('a message is imported', cli(member, 'queue', 'import', queue, '-', stdin=line))
        member.client().call('PATCH', f'/v1.0/{queue}/~settings', {'default_ttl': 9 * DAY, 'require_receipt': True})
        message = member.client().call('GET', f'/v1.0/{queue}/a?detail=full').json()
        checks.equal('it keeps its history', (round(message['ttl'] / DAY), message['producer']), (8, 'd'))
        succeeds('matches are deleted', cli(member, 'queue', 'purge', queue, '--text', 'needle', '--yes', program=member.program))
        checks.equal('without their receipts', member.client().call('GET', f'/v1.0/{queue}/a').status, 404)


def use_version_9(c: Cluster, name: str) -> None:
    """A named job dies and is redriven, because version 10 sends more with such a move."""
    def settle(**fields):
        job, = client.call('POST', f'{queue}?hide=600&detail=full&wait=15').json()
        client.call('POST', f'{queue}/~settle', {'messages': [{'id': 'a', 'receipt': job['receipt'], **fields}]})

    for member in c.members:
        client, queue = member.client(), f'/v1.0/{name}-{member.name}/results'
        client.call('PATCH', f'{queue}/~settings', {'keep_finished': DAY, 'expected_wait': DAY, 'partitions': 3,
                                                    'dead_letter': {'queue': 'results-dead', 'max_claims': 3}})
        client.call('PUT', f'{queue}/a', b'x')
        settle(outcome='reject')
        c.wait(lambda: client.call('POST', f'{queue}-dead/~redrive', {}).status == 202, 60, 'the dead letter')
        settle(outcome='done', result=42)
        checks.equal('every node has the result', [m.client().call('GET', f'{queue}/~jobs/a').json()['result'] for m in c.members], [42] * 3)
        listed, = client.call('GET', f'{queue}/~jobs?id=a&detail=full').json()['jobs']
        lists_results = member.program == BINARY or releases.MACHINE_VERSIONS[sys.argv[1]] >= 10
        checks.equal('a program from 0.7.0 on lists it', listed.get('result'), 42 if lists_results else None)


def repair_jobs(c: Cluster, name: str) -> set[tuple[int, bool]]:
    """The distinct outcomes of requests that need version 10."""
    requests = (('PATCH', '~settings', {'group_rate_burst': 5}), ('GET', '~finished', None), ('DELETE', '~jobs/a', None),
                ('POST', '~retry-group?group=a', None))
    responses = [c[0].client().call(method, f'/v1.0/repaired{n}/{name}/{path}', body)
                 for n in range(8) for method, path, body in requests]
    return {(response.status, 'upgrade_pending' in response.json()) for response in responses}


def use_version_10(c: Cluster, name: str) -> None:
    """On the queues of use_version_9."""
    for member in c.members:
        client, queue = member.client(), f'/v1.0/{name}-{member.name}/results'
        checks.equal('a finished job is listed', [job['id'] for job in client.call('GET', f'{queue}/~finished').json()['jobs']], ['a'])
        checks.equal('and erased', client.call('DELETE', f'{queue}/~jobs/a').status, 204)
        queue = f'/v1.0/{name}-{member.name}/held'
        client.call('PATCH', f'{queue}/~settings', {'groups': 'fifo', 'release_holds_group': True, 'partitions': 3})
        client.call('POST', f'{queue}/~messages', {'messages': [{'id': 'a', 'group': 'ann'}]})
        job, = client.call('POST', f'{queue}?hide=600&detail=full&wait=15').json()
        client.call('POST', f'{queue}/~settle', {'messages': [{'id': 'a', 'receipt': job['receipt'], 'outcome': 'release', 'after': DAY}]})
        checks.equal('a held group is named', client.call('GET', f'{queue}/~stats').json()['held_groups']['first'][0]['group'], 'ann')
        succeeds('and retried', cli(member, 'queue', 'retry', queue.removeprefix('/v1.0/'), '--group', 'ann'))
        checks.equal('its job runs again', client.call('DELETE', f'{queue}?detail=id&wait=15').json(), ['a'])


def use_version_11(c: Cluster, name: str) -> None:
    for member in c.members:
        client, queue = member.client(), f'{name}-{member.name}/diagnosed'
        client.call('POST', f'/v1.0/{queue}/~messages', {'messages': [{'id': 'a', 'meta': {'kind': 'invoice'}}]})
        job, = client.call('POST', f'/v1.0/{queue}?hide=600&detail=full&wait=15').json()
        failure = {'id': 'a', 'receipt': job['receipt'], 'outcome': 'retry', 'after': DAY, 'error': 'no', 'stack': 'bill.py:7'}
        client.call('POST', f'/v1.0/{queue}/~settle', {'messages': [failure]})
        checks.check('every node shows a stack', all('bill.py:7' in cli(m, 'queue', 'why', queue, 'a').stdout for m in c.members))
        succeeds('a kind is retried', cli(member, 'queue', 'retry', queue, '--kind', 'invoice', '--yes'))
        checks.equal('its job runs again', client.call('DELETE', f'/v1.0/{queue}?detail=id&wait=15').json(), ['a'])


def use_version_12(c: Cluster, name: str) -> None:
    for member in c.members:
        client, queue = member.client(), f'{name}-{member.name}/named'
        client.call('POST', f'/v1.0/{queue}/~messages', {'messages': [{'id': 'a'}, {'id': 'b', 'hide': DAY}]})
        client.call('POST', f'/v1.0/{queue}?hide=600&detail=full&wait=15', headers={'Burrow-Worker': 'web1:1:aa'})
        checks.check('every node names a worker', all('web1:1:aa' in cli(m, 'queue', 'takers', queue).stdout for m in c.members))
        succeeds('its jobs are freed', cli(member, 'queue', 'retry', queue, '--worker', 'web1:1:aa', '--yes'))
        checks.equal('its job runs again', client.call('DELETE', f'/v1.0/{queue}?detail=id&wait=15').json(), ['a'])


def exports_pauses(c: Cluster) -> bool:
    """Those of use_version_6. Releases before 0.6.0 cannot read such a file."""
    done = cli(c[0], 'export')
    succeeds('the definitions are exported', done)
    return 'create_paused' in done.stdout


def limit_groups(c: Cluster, name: str) -> set[tuple[int, bool]]:
    """The distinct outcomes of settings that need version 9. Some of the queues have their leader on each node."""
    responses = [c[0].client().call('PATCH', f'/v1.0/limited{n}/{name}/~settings', {'groups': 'fair', **setting})
                 for n in range(8) for setting in ({'group_rate': 5}, {'group_rate_period': 5}, {'release_holds_group': True})]
    return {(response.status, 'upgrade_pending' in response.json()) for response in responses}


def keeps_trace(c: Cluster, name: str) -> None:
    path = f'/v1.0/{name}/traced/a'
    c[0].client().call('PUT', path, b'x', {'traceparent': TRACE, 'Burrow-Meta-traceparent': TRACE})
    traces = [member.client().call('GET', path + '?detail=full').json()['trace'] for member in c.members]
    checks.equal(f'{name}: every node shows a trace that is also in meta', traces, [{'traceparent': TRACE}] * 3)


def exports_trace_from_meta(c: Cluster, name: str) -> bool:
    """Releases before 0.6.0 would import it twice."""
    c[0].client().call('PUT', f'/v1.0/{name}/meta/a', b'x', {'Burrow-Meta-traceparent': TRACE})
    return 'traceparent' in json.loads(cli(c[0], 'queue', 'export', f'{name}/meta').stdout)


def use_version(c: Cluster, version: int, name: str) -> None:
    use_version_5(c, name)
    keeps_trace(c, name)
    checks.equal(f'{name}: a trace from meta is exported only after the finalization', exports_trace_from_meta(c, name), version >= 9)
    if version >= 6:
        use_version_6(c, name)
    if version >= 7:
        use_version_7(c, name)
    if version >= 8:
        use_version_8(c, name)
        checks.equal(f'{name}: pauses are exported only after the finalization', exports_pauses(c), version >= 9)
    if version >= 9:
        use_version_9(c, name)
    if version >= 10:
        use_version_10(c, name)
    if version >= 11:
        use_version_11(c, name)
    if version >= 12:
        use_version_12(c, name)


def backs_up(c, name, verifier):
    target = os.path.join(c.directory, name)
    succeeds(f'{name} is created', cli(c[0], 'backup', 'create', target))
    succeeds('and verified', cli(c[0], 'backup', 'verify', target, program=verifier))


def imports_without_version_6(member, account):
    """Eight queues, so that some have their leader on a node of 0.2.0, which must not ignore the options."""
    origin = {'queue': 'jobs', 'id': 'a', 'reason': 'expired', 'claims': 0, 'at': '2030-01-01T00:00:00Z'}
    line = json.dumps({'body': 'x', 'dead_letter': origin})
    refused = [cli(member, 'queue', 'import', f'{account}/q{n}', '-', '--skip-copies', stdin=line) for n in range(8)]
    checks.check(f'{account}: --skip-copies is refused with the reason',
                 all(done.returncode == 5 and 'upgrade finalize' in done.stderr for done in refused), refused)
    plain = [cli(member, 'queue', 'import', f'{account}/q{n}', '-', stdin=line) for n in range(8)]
    checks.check('dead letters are imported with a warning',
                 all(done.stdout == 'imported 1 message\n' and 'was not kept' in done.stderr for done in plain), plain)


def jobs_without_version_6(c, account):
    """The first node runs the new program. No other node may ignore what it does not know."""
    due, client = '2020-01-01T00:00:00Z', c[0].client()
    for n in range(8):
        client.call('PUT', f'/v1.0/{account}/q{n}/a', b'x')
    responses = [client.call(method, f'/v1.0/{account}/q{n}/{path}', body) for n in range(8) for method, path, body in (
        ('PUT', f'a?at={due}', b''), ('PUT', f'a?hide={15 * DAY}', b''), ('PUT', 'a?if_claimed=wait', b''),
        ('POST', f'a?at={due}', b''), ('POST', '~settle?take=true&hide=5', {'messages': []}),
        ('PATCH', '~settings', {'rate': 5}), ('PATCH', '~settings', {'retry_delay': 5}))]
    accepted = [(r.status, r.body) for r in responses if r.status != 503 or not r.json().get('upgrade_pending')]
    checks.check(f'{account}: outcomes, rates and due times are refused with the reason', not accepted, accepted)
    imported = cli(c[1], 'queue', 'import', f'{account}/q0', '-', stdin=json.dumps({'body': 'x', 'at': due}))
    checks.check('a node of 0.2.0 refuses an import with due times', imported.returncode == 2, imported)


def schedules_without_version_6(c, account):
    paths, client = [f'/v1.0/{account}/q{n}/~schedules' for n in range(8)], c[0].client()
    responses = [client.call(method, path + '/s', body) for path in paths
                 for method, body in (('PUT', {'every': 10, 'message': {}}), ('DELETE', None))]
    accepted = [(r.status, r.body) for r in responses if r.status != 503 or not r.json().get('upgrade_pending')]
    checks.check(f'{account}: schedules are refused with the reason', not accepted, accepted)
    listed = [client.call('GET', path).body for path in paths]
    checks.check('and no queue has any', set(listed) == {b'[]'}, listed)


def topics_without_version_6(c, account):
    def responses(method, path, body):
        return [c[0].client().call(method, f'/v1.0/{account}/q{n}/{path}', body) for n in range(8)]

    filtered = {'queue': 'red', 'filter': {'colour': ['red']}}
    refused = responses('PATCH', '~settings', {'topic': True}) + responses('POST', '~subscriptions', filtered)
    wrong = [r.body for r in refused if b'upgrade finalize' not in r.body and b'subscription of a topic' not in r.body]
    checks.check(f'{account}: topics and filters are refused with the reason', not wrong, wrong)
    plain = responses('PATCH', '~settings', {'topic': False}) + responses('POST', '~subscriptions', {**filtered, 'filter': None})
    checks.check('and their defaults are accepted', all(r.status < 300 for r in plain), [r.body for r in plain])


def sns_call(member, action):
    return member.client().call('GET', f'/?Action={action}&Name=events')


def version_6_is_refused(c: Cluster, name: str) -> None:
    imports_without_version_6(c[0], name + '-imported')
    jobs_without_version_6(c, name + '-jobs')
    schedules_without_version_6(c, name + '-schedules')
    topics_without_version_6(c, name + '-topics')
    refusal = sns_call(c[0], 'CreateTopic')
    checks.check('SNS waits for the upgrade', refusal.status == 503 and b'upgrade finalize' in refusal.body, refusal.body)
    checks.check('STS does not', sns_call(c[0], 'GetCallerIdentity').status == 200)


def put_monthly_schedules(c: Cluster, name: str) -> set[tuple[int, bool]]:
    """The distinct outcomes of a request that needs version 7. Some of the queues have their leader on each node."""
    responses = [c[0].client().call('PUT', f'/v1.0/monthly{n}/q/~schedules/{name}', {'cron': '0 0 L * ?', 'message': {}})
                 for n in range(16)]
    return {(response.status, 'upgrade_pending' in response.json()) for response in responses}


def run_jobs(member: Member, finished: list[int], stop: threading.Event) -> None:
    """Each job must be claimed exactly once, also when its shard switches between two of its requests."""
    client = member.client()
    for n in range(1_000_000):
        if stop.is_set():
            return
        queue = f'/v1.0/load{n % 16}/{member.name}'
        assert client.call('PUT', f'{queue}/{n}', 'x').status == 201
        claimed = client.call('POST', f'{queue}?hide=600&limit=10&detail=full').json()
        assert [m['id'] for m in claimed] == [str(n)], claimed
        assert client.call('DELETE', f'{queue}/{n}?receipt={claimed[0]["receipt"]}').status == 204
        finished.append(n)


def finalize_under_load(c: Cluster) -> None:
    finished: list[int] = []
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        workers = [pool.submit(run_jobs, member, finished, stop) for member in c.members]
        try:
            c.wait(lambda: len(finished) > 100, 60, 'jobs before the finalization')
            succeeds('the upgrade is finalized', cli(c[1], 'upgrade', 'finalize', '--yes'))
            before = len(finished)
            c.wait(lambda: len(finished) > before + 100, 60, 'jobs after the finalization')
        finally:
            stop.set()
            checks.equal('no job failed meanwhile', [worker.exception() for worker in workers], [None] * 3)


def upgrade(c: Cluster, release: str, name: str) -> None:
    old_version = releases.MACHINE_VERSIONS[release]
    replace(c, c[0], BINARY)
    refused = cli(c[0], 'upgrade', 'finalize', '--yes')
    checks.check('finalize names an old node', refused.returncode == 5 and f'n2 runs {release}' in refused.stderr, refused)
    use_version(c, old_version, name + '-mixed')
    group_limits = {(200, False) if old_version >= 9 else (503, True)}
    checks.equal('limits of groups need version 9', limit_groups(c, name), group_limits)
    repairs = REPAIRS_ACCEPTED if old_version >= 10 else {(503, True)}
    checks.equal('repairs of jobs need version 10', repair_jobs(c, name), repairs)
    if old_version < 7:
        checks.equal('version 7 is refused with the reason', put_monthly_schedules(c, name), {(503, True)})
    if old_version < 6:
        version_6_is_refused(c, name)
    replace(c, c[1], BINARY)
    replace(c, c[2], BINARY)
    use_version(c, old_version, name + '-pending')
    checks.equal('limits of groups still need version 9', limit_groups(c, name), group_limits)
    checks.equal('repairs of jobs still need version 10', repair_jobs(c, name), repairs)
    repeated = c[0].admin_client().call('POST', '/admin/v1/upgrade', {'version': old_version})
    checks.check('repeating the last finalization succeeds', repeated.status == 200, repeated.body)
    state = c[0].ask('/admin/v1/upgrade')
    checks.check('the cluster can still go back', (state['version'], state['can_go_back_to']) == (old_version, release), state)
    checks.check('no shard has switched', all(max(machines(m)) == old_version for m in c.members))


def main(release: str, old_program: str) -> int:
    old_version = releases.MACHINE_VERSIONS[release]
    with Cluster(3, arguments=['--sqs', '127.0.0.1:0', '--shards', '8']) as c:
        for member in c.members:
            member.program = old_program
        c.form()
        c.wait(lambda: c.settled(3), 60, 'three voters in every shard')
        use_version(c, old_version, 'old')
        backs_up(c, f'backup-of-{release}', BINARY)
        writers = SpreadWriters([m.http for m in c.members], threads=3, pause=0.05, timeout=60)
        upgrade(c, release, 'first')
        backs_up(c, 'backup-before-finalizing', old_program)
        for member in c.members:
            replace(c, member, old_program)
        c.wait(lambda: whole(c[0]), 120, 'all replicas under the old program')
        use_version(c, old_version, 'back')
        check_undamaged(c, 'after going back')
        upgrade(c, release, 'second')
        finalize_under_load(c)
        checks.check('every shard has switched', all(old_version not in machines(m) and NEW_VERSION in machines(m)
                                                     for m in c.members))
        use_version(c, NEW_VERSION, 'new')
        checks.equal('limits of groups are accepted', limit_groups(c, 'new'), {(200, False)})
        checks.equal('version 10 is accepted', repair_jobs(c, 'new'), REPAIRS_ACCEPTED)
        if old_version >= 6:
            runs = len(stored(c[0].http, 'old-n1', 'reports', 'body'))
            c.wait(lambda: len(stored(c[0].http, 'old-n1', 'reports', 'body')) > runs, 60, 'a run of an old schedule')
        for name in ('old', 'first-mixed', 'first-pending', 'back'):
            for queue in ('wide', 'source', 'copies'):
                # One take gets the messages of only one partition.
                path = f'/v1.0/{name}/{queue}?detail=body&limit=10&on_empty=200'
                taken = [body for _ in range(3) for body in c[2].client().call('DELETE', path).json()]
                checks.check(f'{name}/{queue} still has its messages', sorted(taken) == ['n1', 'n2', 'n3'], taken)
        writers.stop()
        checks.check(f'none of {writers.count()} requests failed', not writers.failures, writers.failures[:5])
        checks.check('no acknowledged message is lost', not lost(c, writers))
        backs_up(c, 'backup-after-finalizing', BINARY)
        check_undamaged(c, 'after finalizing')
        comes_back(c, old_program)
    return checks.finish()


if __name__ == '__main__':
    if len(sys.argv) < 2 or releases.MACHINE_VERSIONS.get(sys.argv[1], 0) < 5:
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1], releases.program(sys.argv[1], sys.argv[2:])))
