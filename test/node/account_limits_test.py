#!/usr/bin/env test/python
"""An account's limits on six nodes, where no node holds all of its shards.

usage: account_limits_test.py [--full] [--all-shards]     --all-shards gives each account all of 64 shards
"""
import concurrent.futures
import sys
import time

from support.burrow_cluster import Cluster
from support.burrow_node import Checks

BYTES_MAX, QUEUES_MAX, BODY = 8 << 20, 50, b'x' * 65536
FITS = BYTES_MAX // len(BODY)
SHARDS = ['--shards-per-account', '64'] if '--all-shards' in sys.argv else ['--shards', '8']
ARGUMENTS = [*SHARDS, '--limits-stored-bytes', str(BYTES_MAX), '--limits-queues', str(QUEUES_MAX)]


class Account:
    def __init__(self, cluster, name):
        self.name, self.clients = name, [m.client() for m in cluster.members if m.alive()]

    def call(self, n, method, path, body=None):
        """Through the n-th node. Waits for a leader."""
        deadline = time.monotonic() + 60
        while True:
            response = self.clients[n % len(self.clients)].call(method, f'/v1.0/{self.name}/{path}', body)
            if response.status not in (503, 504):
                return response
            assert time.monotonic() < deadline, response.body
            time.sleep(0.1)

    def put(self, n, queue, body=BODY):
        """Whether the message was stored."""
        response = self.call(n, 'PUT', f'q{queue}/m{n}?ttl=0', body)
        assert response.status in (201, 204) or b'quota-exceeded' in response.body, response.body
        return response.status != 429

    def empty(self, queues):
        for n in range(queues):
            assert self.call(n, 'DELETE', f'q{n}?match_hidden=true').status < 500


def stored_bytes(checks, account, when):
    for round_ in ('filled', 'emptied and filled again'):
        stored = [account.put(n, n % 40) for n in range(FITS + 60)]
        checks.check(f'{when}, {round_}: nothing is refused below the limit', all(stored[:FITS]), stored)
        checks.check(f'{when}, {round_}: the byte limit holds within 5 %', sum(stored) <= FITS * 1.05, sum(stored))
        account.empty(40)


def queues(checks, account, when):
    for round_ in ('created', 'emptied and created again'):
        stored = [account.put(n, n, b'x') for n in range(2 * QUEUES_MAX)]
        checks.check(f'{when}, {round_}: no queue is refused below the limit', all(stored[:QUEUES_MAX]), stored)
        checks.check(f'{when}, {round_}: the queue limit holds within 5 %', sum(stored) <= QUEUES_MAX * 1.05,
                     sum(stored))
        account.empty(2 * QUEUES_MAX)
        time.sleep(1)  # the contract allows one second for a node to notice that its queues are gone


def parallel(checks, cluster):
    def write(first):
        account = Account(cluster, 'parallel')
        return sum(account.put(n, n % 40) for n in range(first, 2 * FITS, 8))
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        stored = sum(pool.map(write, range(8)))
    checks.check('8 clients: the byte limit holds within the requests in flight', FITS <= stored <= FITS + 8, stored)


def main():
    checks = Checks()
    with Cluster(6, ARGUMENTS) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 180, 'six nodes')
        stored_bytes(checks, Account(cluster, 'bytes'), 'six nodes')
        queues(checks, Account(cluster, 'queues'), 'six nodes')
        parallel(checks, cluster)
        for member in cluster.members[:2 if '--full' in sys.argv else 1]:
            member.kill()
            stored_bytes(checks, Account(cluster, 'bytes'), f'without {member.name}')
            member.start()
            cluster.wait(member.ready, 90, f'{member.name} to return')
        full = Account(cluster, 'parallel')
        checks.check('a full account is still full after restarts', not any(full.put(1000 + n, n) for n in range(40)))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
