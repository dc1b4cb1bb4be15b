#!/usr/bin/env test/python
"""The upgrade drill: three nodes of 0.1.0 under load are upgraded as the manual says, go back, are upgraded
again, and finalize. A single node does the same. finalize_test.py has the cases that need no older program.

usage: upgrade_test.py [OLD_PROGRAM]     without it, the release is built from git"""
import os
import signal
import subprocess
import sys
import zlib

from support import releases
from support.burrow_cluster import Cluster, Member
from support.burrow_node import BINARY, Checks, Node
from support.cli_run import cli
from support.cluster_load import DirectWriters, names_stored, stored
from support.ports import free_ports
from conformance.sqs import large_values
from conformance.sqs.sqs_client import Refused, Sqs

ACCOUNTS, QUEUES = 160, 4  # an account has four shards of 64: enough for each to be written to
OLD_VERSION, NEW_VERSION = releases.MACHINE_VERSIONS['0.1.0'], releases.NEWEST_MACHINE_VERSION
SQS_QUEUES = [f'sqs{n}' for n in range(12)]  # on all four shards of their account
SMALL_POLICY, SMALL_TAGS = '{"Id": "' + 'é' * 1000 + '"}', {f'k{n}': 'v' * 255 for n in range(20)}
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
    set_retention(sqs, name, 600)
    call('PUT', 'held/m', 'x')
    return f'/v1.0/{name}/held/m?receipt=' + call('POST', 'held?hide=3600&detail=full').json()[0]['receipt']


def set_small_values(member):
    """What 0.1.0 can store for SQS."""
    sqs = Sqs(member.http)
    for name in SQS_QUEUES:
        sqs.json('CreateQueue', QueueName=name)
        sqs.json('SetQueueAttributes', QueueUrl=name, Attributes={'Policy': SMALL_POLICY})
        sqs.json('TagQueue', QueueUrl=name, Tags=SMALL_TAGS)
        sqs.json('SendMessage', QueueUrl=name, MessageBody='x', MessageAttributes={'a': large_values.binary(2000)})


def has_small_values(member):
    sqs = Sqs(member.http)
    return all(sqs.json('ListQueueTags', QueueUrl=name)['Tags'] == SMALL_TAGS and
               large_values.attributes_of(sqs, name, ['Policy']) == {'Policy': SMALL_POLICY} for name in SQS_QUEUES)


def set_large_values(member):
    """The distinct outcomes of SQS requests that need machine version 5."""
    sqs, outcomes = Sqs(member.http), set()
    for name in SQS_QUEUES:
        for action, fields in (('SendMessage', {'MessageBody': 'x', 'MessageAttributes': large_values.LARGE}),
                               ('SetQueueAttributes', {'Attributes': {'Policy': large_values.policy_of(8192)}})):
            try:
                sqs.json(action, QueueUrl=name, **fields)
                outcomes.add('200')
            except Refused as why:
                outcomes.add(f'{why.status} {why.text}')
    return outcomes


def set_retention(sqs, name, seconds):
    """Returns the remaining ttl of the queue's messages."""
    sqs.json('SetQueueAttributes', QueueUrl=name, Attributes={'MessageRetentionPeriod': str(seconds)})
    return [m['ttl'] for m in sqs.client.call('GET', f'/v1.0/default/{name}?detail=full&on_empty=200').json()]


def store_backlog(member):
    sqs = Sqs(member.http)
    sqs.json('CreateQueue', QueueName='backlog', Attributes={'MessageRetentionPeriod': '3600'})
    sqs.json('SendMessage', QueueUrl='backlog', MessageBody='x')
    sqs.client.call('PUT', '/v1.0/default/backlog/own?ttl=3600', 'x')


def backlog_is_saved(member):
    sqs = Sqs(member.http)
    ttls = set_retention(sqs, 'backlog', 60)
    checks.check('a lower retention shortens no message of the old program', [t > 60 for t in ttls] == [True, True], ttls)
    ttls = set_retention(sqs, 'backlog', 1209600)
    checks.check('a higher one extends what it sent through SQS', [t > 3600 for t in ttls] == [True, False], ttls)


def deletes_queues(member):
    sqs, left = Sqs(member.http), []
    for name in (f'deleted{n}' for n in range(8)):
        sqs.json('CreateQueue', QueueName=name)
        sqs.json('SendMessage', QueueUrl=name, MessageBody='x')
        set_retention(sqs, name, 600)
        sqs.json('DeleteQueue', QueueUrl=name)
        sqs.json('CreateQueue', QueueName=name)
        left += sqs.receive(name)
    return not left


def sqs_while_mixed(new, old):
    checks.check('the retention can be set, and queues can be deleted', deletes_queues(new))
    checks.check('SQS queues of the old program keep their tags and policies', has_small_values(new))
    outcomes = set_large_values(new)
    checks.check('large SQS values get 503 with the reason',
                 all(one.startswith('503') and 'burrow upgrade finalize' in one for one in outcomes), repr(outcomes))
    set_small_values(new)
    checks.check('small ones work, and the old program reads them', has_small_values(old))


def set_partitions(member):
    return member.client().call('PATCH', '/v1.0/partitioned/jobs/~settings', {'partitions': 3})


def partitions_are_refused(member, when):
    response = set_partitions(member)
    checks.check(f'{when}, partitions get 503 with the reason',
                 response.status == 503 and b'burrow upgrade finalize' in response.body, (response.status, response.body))


def partitions_work(c):
    """The queue has a message from the old program."""
    response = set_partitions(c[0])
    checks.check('a queue of the old program gets partitions', response.status == 200, response.body)
    for m in c.members:
        m.client().call('POST', '/v1.0/partitioned/jobs/~raw', m.name)
    bodies = sorted(stored(c[1].http, 'partitioned', 'jobs', 'body'))
    checks.check('and lists its old and new messages', bodies == ['n1', 'n2', 'n3', 'old'], bodies)
    checks.check('and finds the old one by name', c[2].client().call('GET', '/v1.0/partitioned/jobs/old').status == 200)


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


def upgrade(c):
    replace(c, c[0], BINARY)
    refused = cli(c[0], 'upgrade', 'finalize', '--yes')
    checks.check('finalize names a node that runs the old program',
                 refused.returncode == 5 and 'n2 runs 0.1.0' in refused.stderr, refused.stderr)
    old = cli(c[1], 'upgrade', 'status', program=BINARY)
    checks.check('status recognizes an old node', old.returncode == 3 and 'this node runs 0.1.0' in old.stderr, old)
    sqs_while_mixed(c[0], c[1])
    partitions_are_refused(c[0], 'beside the old program')
    replace(c, c[1], BINARY)
    replace(c, c[2], BINARY)
    status = cli(c[2], 'upgrade', 'status').stdout
    checks.check('with all nodes upgraded, the cluster can still go back', 'can go back to   0.1.0' in status, status)
    seen = [machines(m) for m in c.members]
    checks.check('and no shard has switched', all(max(s) == OLD_VERSION for s in seen), repr(seen))
    partitions_are_refused(c[2], 'before finalizing')


def go_back(c, old_program):
    receipt = use_features(c[0], 'before-going-back')
    outcomes = set_large_values(c[1])
    checks.check('new features are still refused', all(one.startswith('503') for one in outcomes), repr(outcomes))
    for m in c.members:
        replace(c, m, old_program)
    c.wait(lambda: whole(c[0]), 120, 'all replicas under the old program')
    checks.check('the old program accepts a receipt of the new one', c[1].client().call('DELETE', receipt).status == 204)
    checks.check('and reads its SQS queues', has_small_values(c[2]))
    use_features(c[0], 'after-going-back')
    check_undamaged(c, 'after going back')


def check_undamaged(c, when):
    """Replicas compare their state hashes, so one that diverged is reported as damaged."""
    off = [m.ask('/admin/v1/status')['shards']['out_of_service'] for m in c.members]
    lines = [line for m in c.members for line in m.log_tail(1 << 30).splitlines() if 'damaged' in line]
    checks.check(f'no replica is damaged {when}', not any(off) and not lines, repr((off, lines[:3])))


def finalize(c):
    succeeds('the upgrade is finalized', cli(c[1], 'upgrade', 'finalize', '--yes'))
    seen = [machines(m) for m in c.members]
    checks.check('no shard runs the old version', all(OLD_VERSION not in s for s in seen), repr(seen))
    checks.check('SQS queues still have their tags and policies', has_small_values(c[1]))
    outcomes = set_large_values(c[0])
    checks.check('and accept large values', outcomes == {'200'}, repr(outcomes))
    backlog_is_saved(c[0])
    partitions_work(c)
    check_undamaged(c, 'after finalizing')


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


def cluster(old_program):
    with Cluster(3, arguments=['--sqs', '127.0.0.1:0']) as c:
        for m in c.members:
            m.program = old_program
        c.form()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} of the old program to be ready')
        c.wait(lambda: c.settled(3), 60, 'three voters in every shard')
        set_small_values(c[0])
        store_backlog(c[0])
        c[0].client().call('PUT', '/v1.0/partitioned/jobs/old', 'old')
        writers = SpreadWriters([m.http for m in c.members], threads=6, pause=0.02, timeout=60)
        c.wait(lambda: writers.count() > 1000, 120, 'load')
        upgrade(c)
        go_back(c, old_program)
        upgrade(c)
        finalize(c)
        writers.stop()
        checks.check(f'none of {writers.count()} requests failed', not writers.failures,
                     f'{len(writers.failures)}: {writers.failures[:5]}')
        missing = lost(c, writers)
        checks.check('no acknowledged message is lost', not missing, repr(missing[:5]))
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
    old = releases.program('0.1.0', sys.argv[1:])
    cluster(old)
    single_node(old)
    sys.exit(checks.finish())
