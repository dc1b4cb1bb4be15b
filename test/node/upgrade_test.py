#!/usr/bin/env test/python
"""The upgrade drill: three nodes of the previous release are upgraded under load as the manual says, go back, are
upgraded again, and finalize. All that the release offers must work at every stage. A single node does the same.
finalize_test.py has the cases that need no older program, and upgrade_window_test.py those of earlier releases.

usage: upgrade_test.py [OLD_PROGRAM]     without it, the release is built from git"""
import concurrent.futures
import json
import os
import signal
import subprocess
import sys
import threading
import zlib

from support import releases
from support.burrow_cluster import Cluster, Member
from support.burrow_node import BINARY, Checks, Node
from support.cli_run import cli
from support.cluster_load import DirectWriters, names_stored, stored
from support.ports import free_ports
from conformance.sqs.sqs_client import Sqs

DAY = 86400
ACCOUNTS, QUEUES = 32, 4  # enough for each shard to be written to
OLD_VERSION, NEW_VERSION = releases.MACHINE_VERSIONS[releases.PREVIOUS], releases.NEWEST_MACHINE_VERSION
checks = Checks()


def home_of(name):
    """Account and queue of a message."""
    n = zlib.crc32(name.encode())
    return f'upgrade{n % ACCOUNTS}', f'jobs{n // ACCOUNTS % QUEUES}'


class SpreadWriters(DirectWriters):
    def request(self, name):
        account, queue = home_of(name)
        return 'PUT', f'/v1.0/{account}/{queue}/{name}', f'body of {name}'


def succeeds(what, done):
    return checks.check(what, done.returncode == 0, done.stdout[-500:] + done.stderr[-500:])


def whole(member):
    """Each shard is led, and every copy of it answers and has what is committed."""
    page = member.ask('/admin/v1/shards')
    return page and page['complete'] and all(
        s['leader'] and len(s['members']) == 3 and all(m['answers'] and m['caught_up'] for m in s['members'])
        for s in page['shards'])


def machines(member):
    """Which versions of the queue machine the shards of a node run; None: it does not answer."""
    page = member.ask('/admin/v1/status')
    return {m['version']: m['shards'] for m in page['shards']['machine_versions']} if page else None


def use_features(node, name):
    """Leaves claims, groups, dead letters, idempotency keys and a task in the state. Returns a receipt and its path."""
    client, sqs = node.client(), Sqs(node.http)

    def call(method, path, body=None, headers=None):
        response = client.call(method, f'/v1.0/{name}/{path}', body, headers)
        assert response.status < 300, (method, path, response.status, response.body)
        return response
    for n in range(6):
        call('PUT', f'q{n}/~settings', {'groups': ('none', 'fair', 'fifo')[n % 3], 'labels': {'team': 'blue'},
                                        'dead_letter': {'queue': f'dead{n}', 'max_claims': 1}})
        messages = [{'body': 'x', 'group': f'g{i % 4}', 'hide': 600 * (i > 15), 'producer': 'p', 'sequence': i + 1}
                    for i in range(20)]
        call('POST', f'q{n}/~messages', {'messages': messages}, {'Idempotency-Key': 'once'})
        for message in call('POST', f'q{n}?hide=600&limit=2&detail=full').json():
            call('POST', f'q{n}/{message["id"]}?hide=0&receipt={message["receipt"]}')
        call('POST', f'q{n}/~redrive', {'to': f'other{n}', 'limit': 2})
    sqs.json('CreateQueue', QueueName=f'{name}-dead')
    policy = f'{{"deadLetterTargetArn": "{sqs.arn(name + "-dead")}", "maxReceiveCount": 1}}'
    sqs.json('CreateQueue', QueueName=name, Attributes={'RedrivePolicy': policy})
    for _ in range(3):
        sqs.json('SendMessage', QueueUrl=name, MessageBody='x')
        sqs.receive(name, VisibilityTimeout=0)
    sqs.json('SetQueueAttributes', QueueUrl=name, Attributes={'MessageRetentionPeriod': '600'})
    call('PUT', 'held/m', 'x')
    return f'/v1.0/{name}/held/m?receipt=' + call('POST', 'held?hide=3600&detail=full').json()[0]['receipt']


def use_partitions(c, name):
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
    checks.check(f'{name}: partitions and subscriptions work', not failed, failed)
    for queue in ('wide', 'copies'):
        c.wait(lambda: len(stored(c[1].http, name, queue, 'body')) == 3, 60, f'three messages in {name}/{queue}')
    use_features(c[0], name)


def use_jobs_and_topics(c: Cluster, name: str) -> None:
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
        responses += [client.call('POST', f'/v1.0/{account}/jobs/~settle', {'messages': retries}), client.call('GET', '/?Action=CreateTopic&Name=events')]
        failed = [(r.status, r.body) for r in responses if r.status >= 300]
        checks.check(f'{account}: jobs, schedules and topics work', not failed, failed)
        succeeds('a schedule is paused', cli(member, 'schedule', 'pause', f'{account}/reports', 'daily'))
        checks.equal('a failed job waits for its retry', client.call('GET', f'/v1.0/{account}/jobs/~stats').json()['delayed'], 2)
        c.wait(lambda: stored(member.http, account, 'red', 'body') == ['red'], 60, f'the copy in {account}/red')


def run_early(c: Cluster, name: str) -> None:
    """On the queues of use_jobs_and_topics."""
    for member in c.members:
        account = f'{name}-{member.name}'
        succeeds('a failed job is retried now', cli(member, 'queue', 'retry', f'{account}/jobs'))
        c.wait(lambda: member.client().call('GET', f'/v1.0/{account}/jobs/~stats').json()['visible'] == 1, 60, 'the retry')
        worked = cli(member, 'work', f'{account}/red', '--exit-when-empty', '--', 'cat')
        checks.check('a worker runs a job', worked.returncode == 0 and 'red' in worked.stdout, worked)
        succeeds('a schedule is run now', cli(member, 'schedule', 'run', f'{account}/reports', 'often'))


def use_imports(c: Cluster, name: str) -> None:
    line = json.dumps({'id': 'a', 'body': 'needle', 'ttl': DAY, 'default_ttl': 2 * DAY, 'original_deduplication_id': 'd'})
    for member in c.members:
        queue = f'{name}-{member.name}/imported'
        succeeds('a message is imported', cli(member, 'queue', 'import', queue, '-', stdin=line))
        member.client().call('PATCH', f'/v1.0/{queue}/~settings', {'default_ttl': 9 * DAY, 'require_receipt': True})
        message = member.client().call('GET', f'/v1.0/{queue}/a?detail=full').json()
        checks.equal('it keeps its history', (round(message['ttl'] / DAY), message['producer']), (8, 'd'))
        succeeds('matches are deleted', cli(member, 'queue', 'purge', queue, '--text', 'needle', '--yes', program=member.program))
        checks.equal('without their receipts', member.client().call('GET', f'/v1.0/{queue}/a').status, 404)


def use_results(c: Cluster, name: str) -> None:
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
        checks.equal('and lists it', listed.get('result'), 42)


def use_repairs(c: Cluster, name: str) -> None:
    """On the queues of use_results."""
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


def use_kinds(c: Cluster, name: str) -> None:
    for member in c.members:
        client, queue = member.client(), f'{name}-{member.name}/diagnosed'
        client.call('POST', f'/v1.0/{queue}/~messages', {'messages': [{'id': 'a', 'meta': {'kind': 'invoice'}}]})
        job, = client.call('POST', f'/v1.0/{queue}?hide=600&detail=full&wait=15').json()
        failure = {'id': 'a', 'receipt': job['receipt'], 'outcome': 'retry', 'after': DAY, 'error': 'no', 'stack': 'bill.py:7'}
        client.call('POST', f'/v1.0/{queue}/~settle', {'messages': [failure]})
        checks.check('every node shows a stack', all('bill.py:7' in cli(m, 'queue', 'why', queue, 'a').stdout for m in c.members))
        succeeds('a kind is retried', cli(member, 'queue', 'retry', queue, '--kind', 'invoice', '--yes'))
        checks.equal('its job runs again', client.call('DELETE', f'/v1.0/{queue}?detail=id&wait=15').json(), ['a'])


def use_workers(c: Cluster, name: str) -> None:
    for member in c.members:
        client, queue = member.client(), f'{name}-{member.name}/named'
        client.call('POST', f'/v1.0/{queue}/~messages', {'messages': [{'id': 'a'}, {'id': 'b', 'hide': DAY}]})
        client.call('POST', f'/v1.0/{queue}?hide=600&detail=full&wait=15', headers={'Burrow-Worker': 'web1:1:aa'})
        checks.check('every node names a worker', all('web1:1:aa' in cli(m, 'queue', 'takers', queue).stdout for m in c.members))
        succeeds('its jobs are freed', cli(member, 'queue', 'retry', queue, '--worker', 'web1:1:aa', '--yes'))
        checks.equal('its job runs again', client.call('DELETE', f'/v1.0/{queue}?detail=id&wait=15').json(), ['a'])


def use_everything(c: Cluster, name: str) -> None:
    for use in use_partitions, use_jobs_and_topics, run_early, use_imports, use_results, use_repairs, use_kinds, use_workers:
        use(c, name)


def backs_up(c, name, verifier):
    target = os.path.join(c.directory, name)
    succeeds(f'{name} is created', cli(c[0], 'backup', 'create', target))
    succeeds('and verified', cli(c[0], 'backup', 'verify', target, program=verifier))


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


def replace(c, member, program):
    """One node, by the steps of the manual."""
    other = next(o for o in c.members if o is not member)
    c.wait(lambda: whole(other), 120, f'all replicas, before {member.name} is stopped')
    succeeds(f'{member.name} is drained', cli(other, 'node', 'drain', member.name, '--timeout', '120'))
    checks.check('and stops', member.kill(signal.SIGTERM) == 0)
    member.program = program
    member.start()
    c.wait(member.ready, 120, f'{member.name} to be ready with {program}')
    if program == BINARY:
        own = next(m for m in member.ask('/admin/v1/members')['members'] if m['node'] == member.name)
        checks.check('it reports its new release at once', own['version'] not in releases.COMMITS, own)
    succeeds('and the drain is undone', cli(other, 'node', 'drain', member.name, '--undo'))


def check_undamaged(c, when):
    """Replicas compare their state hashes, so one that diverged is reported as damaged."""
    off = [m.ask('/admin/v1/status')['shards']['out_of_service'] for m in c.members]
    lines = [line for m in c.members for line in m.log_tail(1 << 30).splitlines() if 'damaged' in line]
    checks.check(f'no replica is damaged {when}', not any(off) and not lines, repr((off, lines[:3])))


def comes_back(c, old_program):
    """The old program, over a directory of the new one and over an empty one."""
    back = c[2]
    back.kill(signal.SIGTERM)
    back.program = old_program
    back.start()
    back.may_end = True
    ended = back.process.wait(60)
    checks.check('the old program refuses the directory', ended == 2 and f'has format {NEW_VERSION}' in back.log_tail(600),
                 f'exit {ended}: {back.log_tail(600)}')
    checks.check('and sets nothing aside', not os.path.exists(back.data + '/lost'))
    back.program = BINARY
    back.start()
    c.wait(back.ready, 60, 'n3 to be ready again')

    stranger = Member(c.directory, 'n4', 'a', free_ports(3))
    stranger.program = old_program
    stranger.start('--join', c[0].address)
    try:
        ended = stranger.process.wait(60)
    except subprocess.TimeoutExpired:
        ended = None
    finally:
        stranger.kill()
    checks.check('an old program is not let in', ended == 2 and 'later version' in stranger.log_tail(600),
                 f'exit {ended}: {stranger.log_tail(600)}')


def lost(c, writers):
    names = set()
    for account in range(ACCOUNTS):
        for queue in range(QUEUES):
            names.update(names_stored(c[1].http, f'upgrade{account}', f'jobs{queue}'))
    return sorted(writers.acknowledged - names)


def upgrade(c: Cluster, name: str) -> None:
    replace(c, c[0], BINARY)
    refused = cli(c[0], 'upgrade', 'finalize', '--yes')
    checks.check('finalize names an old node', refused.returncode == 5 and f'n2 runs {releases.PREVIOUS}' in refused.stderr, refused)
    refused = cli(c[1], 'upgrade', 'finalize', '--yes', program=c[0].program)
    checks.check('and is refused through one', refused.returncode == 5 and 'upgrade the node at this endpoint' in refused.stderr, refused)
    use_everything(c, name + '-mixed')
    replace(c, c[1], BINARY)
    replace(c, c[2], BINARY)
    use_everything(c, name + '-pending')
    repeated = c[0].admin_client().call('POST', '/admin/v1/upgrade', {'version': OLD_VERSION})
    checks.check('repeating the last finalization succeeds', repeated.status == 200, repeated.body)
    state = c[0].ask('/admin/v1/upgrade')
    checks.equal('the cluster can still go back', (state['version'], state['can_go_back_to']), (OLD_VERSION, releases.PREVIOUS))
    checks.check('no shard has switched', all(max(machines(m)) == OLD_VERSION for m in c.members))


def cluster(old_program: str) -> None:
    with Cluster(3, arguments=['--sqs', '127.0.0.1:0', '--shards', '8']) as c:
        for member in c.members:
            member.program = old_program
        c.form()
        c.wait(lambda: c.settled(3), 60, 'three voters in every shard')
        use_everything(c, 'old')
        backs_up(c, 'old-backup', BINARY)
        writers = SpreadWriters([m.http for m in c.members], threads=3, pause=0.05, timeout=60)
        upgrade(c, 'first')
        backs_up(c, 'backup-before-finalizing', old_program)
        for member in c.members:
            replace(c, member, old_program)
        c.wait(lambda: whole(c[0]), 120, 'all replicas under the old program')
        use_everything(c, 'back')
        check_undamaged(c, 'after going back')
        upgrade(c, 'second')
        finalize_under_load(c)
        checks.check('every shard has switched', all(OLD_VERSION not in machines(m) and NEW_VERSION in machines(m)
                                                     for m in c.members))
        use_everything(c, 'new')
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


def single_node(old_program):
    def restart(node, program):
        if node.process:
            node.kill()
        node.program = program
        node.start(60)

    def old_program_verifies(node, name, creator):
        """Verification decodes every record and compares each shard with its hash."""
        directory = os.path.join(node.scratch, name)
        succeeds(f'{name} is created', cli(node, 'backup', 'create', directory, program=creator))
        return cli(node, 'backup', 'verify', directory, program=old_program)

    with Node(arguments=['--sqs', '127.0.0.1:0']) as node:
        restart(node, old_program)
        use_features(node, 'first')
        restart(node, BINARY)
        receipt = use_features(node, 'second')
        succeeds('the old program verifies it', old_program_verifies(node, 'a backup of the new program', BINARY))
        restart(node, old_program)
        checks.check('a single node goes back after kill -9', node.client().call('DELETE', receipt).status == 204)
        succeeds('the old program verifies it', old_program_verifies(node, 'a backup after going back', old_program))
        restart(node, BINARY)
        succeeds('a single node finalizes', cli(node, 'upgrade', 'finalize', '--yes'))
        try:
            restart(node, old_program)
        except RuntimeError:
            pass
        checks.check('and the old program then refuses the directory', node.process.poll() == 2, node.log_tail(600))


if __name__ == '__main__':
    old = releases.program(releases.PREVIOUS, sys.argv[1:])
    cluster(old)
    single_node(old)
    sys.exit(checks.finish())
