#!/usr/bin/env test/python
"""Writes test/golden/releases/NAME.tar.xz with the program of that release.

usage: record_release.py NAME..."""
import collections
import contextlib
import glob
import http.client
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from typing import Any

from support import old_data, releases
from support.burrow_cluster import Member
from support.burrow_node import Client, Node
from support.cli_run import burrow, operator_variables
from support.waiting import wait

SETTINGS = ('--shards', '2')
CLOCK = old_data.clock_at(old_data.RECORDED_AT)
DAY = 86400
QUEUES = ('plain', 'groups', 'jobs', 'dead', 'wide', 'copies', 'red', 'results')


def batch(prefix: str, count: int, **fields: Any) -> dict[str, Any]:
    return {'messages': [{'body': f'{prefix} {n}', 'group': f'g{n % 3}', **fields} for n in range(count)]}


# The first machine version that has each request.
REQUESTS: tuple[tuple[int, str, str, Any], ...] = (
    (4, 'PUT', 'plain/named', 'a named message'),
    (4, 'PUT', 'plain/large', 'a body in a blob file ' * 100),
    (4, 'PUT', f'plain/later?hide={DAY}', 'a delayed message'),
    (4, 'PUT', 'groups/~settings', {'groups': 'fifo', 'labels': {'team': 'blue'}}),
    (4, 'POST', 'groups/~messages', batch('in order', 6)),
    (4, 'POST', f'groups?hide={DAY}', None),
    (4, 'PUT', 'jobs/~settings', {'dead_letter': {'queue': 'dead', 'max_claims': 1}}),
    (4, 'POST', 'jobs/~messages', batch('job', 3)),
    (4, 'POST', 'jobs?hide=1&limit=2', None),
    (5, 'PUT', 'wide/~settings', {'partitions': 2}),
    (5, 'POST', 'wide/~messages', batch('spread', 6)),
    (5, 'POST', 'plain/~subscriptions', {'queue': 'copies'}),
    (5, 'POST', 'plain/~messages', batch('copied', 6)),
    (6, 'PATCH', 'events/~settings', {'topic': True}),
    (6, 'POST', 'events/~subscriptions', {'queue': 'red', 'filter': {'colour': ['red']}}),
    (6, 'POST', 'events/~messages', batch('event', 2, meta={'colour': 'red'})),
    (6, 'PUT', 'reports/~schedules/monthly', {'cron': '0 9 20 * *', 'message': {'body': 'report'}}),
    (9, 'PATCH', 'results/~settings', {'keep_finished': DAY}),
    (9, 'PUT', 'results/sum', '1 + 41'),
)


def call(client: Client, method: str, path: str, body: Any = None) -> Any:
    response = client.call(method, '/v1.0/' + path, body)
    if response.status >= 300:
        raise RuntimeError(f'{method} {path}: {response.status} {response.body!r}')
    return response.json() if response.body else None


def run(server: Node | Member, *words: str) -> None:
    done = burrow(*words, program=server.program, env={**operator_variables(server), **CLOCK,
                                                       'BURROW_ENDPOINT': f'http://127.0.0.1:{server.admin}'})
    if done.returncode != 0:
        raise RuntimeError(f'{words}: {done.stdout}{done.stderr}')


class Recording:
    """What the release has confirmed."""

    def __init__(self, version: int) -> None:
        self.version = version
        self.stored: dict[str, dict[str, str]] = collections.defaultdict(dict)
        self.deleted: dict[str, list[str]] = collections.defaultdict(list)
        self.numbers = itertools.count()

    def use_features(self, server: Node | Member) -> None:
        client = server.client()
        run(server, 'tenant', 'create', 'shop')
        run(server, 'key', 'create', 'shop', '--role', 'producer', '--label', 'till')
        for account in old_data.ACCOUNTS:
            for since, method, path, body in REQUESTS:
                if since <= self.version:
                    call(client, method, f'{account}/{path}', body)
            if self.version >= 9:
                job, = call(client, 'POST', f'{account}/results?hide=60&detail=full')
                call(client, 'POST', f'{account}/results/~settle',
                     {'messages': [{'id': 'sum', 'receipt': job['receipt'], 'outcome': 'done', 'result': 42}]})
        arrivals = {'dead': 2, 'copies': 6 * (self.version >= 5), 'red': 2 * (self.version >= 6)}
        for account, (queue, count) in itertools.product(old_data.ACCOUNTS, arrivals.items()):
            wait(lambda: len(old_data.messages_in(server.http, f'{account}/{queue}')) == count, f'{account}/{queue}')
        for account, queue in itertools.product(old_data.ACCOUNTS, QUEUES):
            self.stored[f'{account}/{queue}'] = old_data.messages_in(server.http, f'{account}/{queue}')

    def load(self, client: Client, queue: str) -> None:
        """Sends two messages and deletes one, until the node dies. The node chooses the ids."""
        stored, deleted = self.stored[queue], self.deleted[queue]
        with contextlib.suppress(OSError, http.client.HTTPException, RuntimeError):
            for _ in range(10_000):
                messages = batch(f'load {next(self.numbers)}', 2)['messages']
                replies = call(client, 'POST', queue + '/~messages', {'messages': messages})['results']
                stored.update({reply['id']: message['body'] for reply, message in zip(replies, messages)})
                job, = call(client, 'POST', f'{queue}?hide={DAY}&limit=1&detail=full')
                del stored[job['id']]
                call(client, 'DELETE', f'{queue}/{job["id"]}?receipt={job["receipt"]}')
                deleted.append(job['id'])

    @contextlib.contextmanager
    def under_load(self, server: Node | Member) -> Iterator[Callable[[], None]]:
        """Yields a function that waits for some more requests. The caller ends the load by killing the node."""
        queues = [f'{account}/load' for account in old_data.ACCOUNTS]
        threads = [threading.Thread(target=self.load, args=(server.client(), queue)) for queue in queues]

        def go_on() -> None:
            targets = [len(self.deleted[queue]) + 10 for queue in queues]
            wait(lambda: all(len(self.deleted[queue]) >= n for queue, n in zip(queues, targets)), 'the load', interval=0.001)
        for thread in threads:
            thread.start()
        yield go_on
        for thread in threads:
            thread.join(60)

    def save(self, path: str) -> None:
        with open(path, 'w', encoding='utf-8') as file:
            json.dump({'stored': self.stored, 'deleted': self.deleted}, file, indent=1)


def await_tables(server: Node | Member) -> None:
    """An idle node moves its data into tables and blob files."""
    wait(lambda: len(glob.glob(server.data + '/rocks/*.sst')) >= 4, 'the tables', 200, interval=1)


def keep_directory(data: str, to: str) -> None:
    shutil.copytree(data, to, ignore=shutil.ignore_patterns('LOG*', 'OPTIONS-*', 'SETTINGS', 'operator.key'))


def record_single_node(programs: list[str], version: int, out: str) -> None:
    recording = Recording(version)
    with Node(arguments=SETTINGS, environment=CLOCK) as node:
        node.program = programs[0]
        node.start()
        recording.use_features(node)
        await_tables(node)
        node.kill(signal.SIGTERM)
        node.program = programs[-1]
        node.start()
        run(node, 'backup', 'create', out + '/copy')
        recording.save(out + '/copy.json')
        with recording.under_load(node) as go_on:
            go_on()
            node.kill()
        keep_directory(node.data, out + '/single/data')
        recording.save(out + '/single/expected.json')


def record_backups(member: Member, recording: Recording, out: str) -> None:
    """The second backup shares the objects of the first."""
    for _ in range(2):
        run(member, 'backup', 'create', out + '/backups')
    run(member, 'export', '--out', out + '/definitions.json')
    os.mkdir(out + '/exports')
    for queue in ('plain', 'groups', 'dead'):
        run(member, 'queue', 'export', 'shop/' + queue, '--out', f'{out}/exports/{queue}.jsonl')
    recording.save(out + '/backups.json')


def record_encrypted_backup(program: str, version: int, out: str) -> None:
    recording = Recording(version)
    burrow('cert', 'secrets', '--out', out, program=program).check_returncode()
    with Node(arguments=[*SETTINGS, '--backup-key-file', out + '/secret-keys'], environment=CLOCK) as node:
        node.program = program
        node.start()
        recording.use_features(node)
        run(node, 'backup', 'create', out + '/encrypted')
        recording.save(out + '/encrypted.json')


def record_cluster(name: str, programs: list[str], version: int, out: str) -> None:
    recording = Recording(version)
    with old_data.new_cluster(name, SETTINGS) as cluster:
        for program in programs[0], programs[-1]:
            is_new = cluster[0].process is None
            for member in cluster.members:
                if not is_new:
                    member.kill(signal.SIGTERM)
                member.program, member.environment = program, CLOCK
            cluster.form()
            cluster.wait(lambda: cluster.settled() and cluster[0].leaders_at_rest(), 60, 'the cluster')
            if is_new:
                recording.use_features(cluster[0])
                for member in cluster.members:
                    await_tables(member)
        if version >= 5:
            record_backups(cluster[0], recording, out)
        run(cluster[0], 'node', 'drain', 'n3')
        with recording.under_load(cluster[0]) as go_on:
            go_on()
            cluster[2].kill()
            go_on()
            for member in cluster.members[:2]:
                member.send(signal.SIGKILL)
        for member in cluster.members:
            member.kill()
            keep_directory(member.data, f'{out}/cluster/{member.name}')
        recording.save(out + '/cluster/expected.json')


def record(name: str) -> None:
    archive = f'{old_data.DIRECTORY}/{name}.tar.xz'
    if os.path.exists(archive):
        sys.exit(f'{archive} exists, and golden data is never written again')
    programs = [releases.program(release, []) for release in (('0.8.0', '0.9.0') if name == old_data.UNFINALIZED else (name,))]
    version = old_data.version_of(name)
    with tempfile.TemporaryDirectory(prefix='burrow-') as out:
        record_single_node(programs, version, out)
        record_cluster(name, programs, version, out)
        if version >= 6:
            record_encrypted_backup(programs[-1], version, out)
        subprocess.run(['tar', '-cJf', archive, '--sort=name', '--owner=0', '--group=0', '--numeric-owner',
                        *sorted(glob.glob('*', root_dir=out))], cwd=out, check=True)


if __name__ == '__main__':
    if len(sys.argv) < 2 or not set(sys.argv[1:]) <= set(old_data.NAMES):
        sys.exit(__doc__)
    old_data.enter_own_network()
    for named in sys.argv[1:]:
        record(named)
