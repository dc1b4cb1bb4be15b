#!/usr/bin/env python3
"""A rolling upgrade: three nodes of the last release under load, each replaced by the new one over its own directory.

usage: upgrade_test.py OLD_PROGRAM     the new one is build/release/burrow, or what BURROW_BINARY names

No part of CI, which has no older program. Prints `N passed, N failed`."""
import os
import signal
import subprocess
import sys
import zlib

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../support'))
from burrow_cluster import Cluster, Member  # noqa: E402
from burrow_node import BINARY, Checks  # noqa: E402
from ports import free_ports  # noqa: E402
from cluster_load import Writers, names_stored  # noqa: E402
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../conformance/sqs'))
import large_values  # noqa: E402
from sqs_client import Refused, Sqs  # noqa: E402

ACCOUNTS, QUEUES = 160, 4  # an account has four shards of 64: enough for each to be written to
ELECTION_SECONDS = 3       # as cluster_test.py asks of a killed leader
OLD_VERSION, NEW_VERSION = 4, 5  # of the queue machine, in the last release and now
SQS_QUEUES = [f'sqs{n}' for n in range(12)]  # on all four shards of their account
SMALL_POLICY, SMALL_TAGS = '{"Id": "' + 'é' * 1000 + '"}', {f'k{n}': 'v' * 255 for n in range(20)}
checks = Checks()


def home_of(name):
    """Account and queue of a message."""
    n = zlib.crc32(name.encode())
    return f'upgrade{n % ACCOUNTS}', f'jobs{n // ACCOUNTS % QUEUES}'


class SpreadWriters(Writers):
    def request(self, name):
        account, queue = home_of(name)
        return 'PUT', f'/v1.0/{account}/{queue}/{name}', f'body of {name}'


def burrow(member, *words):
    return subprocess.run([BINARY, *words, '--endpoint', f'http://127.0.0.1:{member.admin}'], capture_output=True,
                          text=True, timeout=60, stdin=subprocess.DEVNULL, check=False)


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


def set_groups(member):
    """What several shards answer to a change of a setting that needs machine version 3."""
    return sorted({member.client().call('PATCH', f'/v1.0/groups{n}/jobs/~settings', {'groups': 'fifo'}).status
                   for n in range(16)})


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
    return [m['ttl'] for m in sqs.client.call('GET', f'/v1.0/default/{name}?detail=full').json()]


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
                 all(one.startswith('503') and 'Upgrade all nodes' in one for one in outcomes), repr(outcomes))
    set_small_values(new)
    checks.check('small ones work, and the old program reads them', has_small_values(old))


def upgrade(c, writers):
    for m in c.members:
        others = [o for o in c.members if o is not m]
        c.wait(lambda: whole(others[0]), 60, f'all copies, before {m.name} is stopped')
        if m is not c[0]:
            sqs_while_mixed(c[0], m)
        if m is c[2]:
            seen = [machines(o) for o in others]
            checks.check('while an old program is there, no shard goes over', all(list(s) == [OLD_VERSION] for s in seen),
                         repr(seen))
            told = set_groups(others[0])
            checks.check('its settings keep working', told == [200], repr(told))
        seen = writers.count()
        checks.check(f'{m.name} of the old program stops', m.kill(signal.SIGTERM) == 0)
        m.program = BINARY
        m.start()
        c.wait(m.ready, 60, f'{m.name} to be ready with the new program')
        checks.check(f'meanwhile the others take messages ({writers.count() - seen})', writers.count() > seen)


def goes_over(c):
    """With the next write to a shard; the metadata shard is written to when a node is drained."""
    drained = burrow(c[0], 'node', 'drain', 'n1', '--timeout', '40')
    checks.check('a node is drained', drained.returncode == 0, drained.stdout[-500:] + drained.stderr[-500:])
    checks.check('and undone', burrow(c[0], 'node', 'drain', 'n1', '--undo').returncode == 0)
    try:
        c.wait(lambda: all(machines(m) == {NEW_VERSION: 65} for m in c.members), 60, 'the new version in every shard')
    except RuntimeError:
        pass
    seen = [machines(m) for m in c.members]
    checks.check('all shards run the new version, without another restart', all(s == {NEW_VERSION: 65} for s in seen),
                 repr(seen))
    told = set_groups(c[0])
    checks.check('and take that setting', told == [200], repr(told))
    checks.check('SQS queues still have their tags and policies', has_small_values(c[1]))
    outcomes = set_large_values(c[0])
    checks.check('and accept large values', outcomes == {'200'}, repr(outcomes))
    backlog_is_saved(c[0])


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
    stored = set()
    for account in range(ACCOUNTS):
        for queue in range(QUEUES):
            stored.update(names_stored(c[1].http, f'upgrade{account}', f'jobs{queue}'))
    return sorted(writers.acknowledged - stored)


def main(old_program):
    with Cluster(3, arguments=['--sqs', '127.0.0.1:0']) as c:
        for m in c.members:
            m.program = old_program
        c.form()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} of the old program to be ready')
        c.wait(lambda: c.settled(3), 60, 'three voters in every shard')
        set_small_values(c[0])
        store_backlog(c[0])
        writers = SpreadWriters([m.http for m in c.members], threads=6, pause=0.002)
        c.wait(lambda: writers.count() > 1000, 60, 'load')
        upgrade(c, writers)
        goes_over(c)
        comes_back(c, old_program)
        writers.stop()
        longest = max(writers.latencies)
        checks.check(f'no request failed for longer than an election: at most {longest:.2f} s, {len(writers.failures)} '
                     'attempts without success', longest < ELECTION_SECONDS, repr(writers.failures[:5]))
        missing = lost(c, writers)
        checks.check(f'none of {writers.count()} acknowledged messages is lost', not missing, repr(missing[:5]))
    return checks.finish()


if __name__ == '__main__':
    if len(sys.argv) != 2 or not os.access(sys.argv[1], os.X_OK):
        sys.exit(__doc__)
    sys.exit(main(os.path.abspath(sys.argv[1])))
