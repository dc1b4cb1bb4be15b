#!/usr/bin/env test/python
"""A tenant's requests a second over three nodes: the same sum whether its load comes through all of them or through one.
All of it is asked from outside; the load comes from `burrow bench`. Prints `N passed, N failed`."""
import json
import os
import sys
import time

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client
from support.cli_run import cli, start_cli

RATE, SECONDS = 400, 6
checks = Checks()


def load(members, key):
    """Inserts through these nodes at once, far over the rate. Returns how many were taken in all, and in what time."""
    running = [start_cli(m, 'bench', '--mode', 'insert', '--connections', '4', '--size', '16', '--seconds', str(SECONDS),
                         '--account', 'shop', '--yes', '--no-verify', '--keep', '--output', 'json',
                         endpoint=f'http://127.0.0.1:{m.http}', key=key) for m in members]
    done = [json.loads(process.communicate(timeout=60)[0]) for process in running]
    return sum(d['messages'] for d in done), max(d['seconds'] for d in done)


def limits(member, token):
    return Client(member.http).call('GET', '/v1.0/shop/~limits', headers={'Authorization': 'Bearer ' + token})


def main():
    with Cluster(3, ['--auth', 'keys', '--shards', '8']) as c:
        c.form()
        c.wait(lambda: all(m.ready() for m in c.members), 40, 'all to be ready')
        key = os.path.join(c.directory, 'shop.key')
        for words in (('tenant', 'create', 'shop', '--requests', str(RATE)), ('key', 'create', 'shop', '--out', key)):
            done = cli(c[0], *words, timeout=60)
            checks.check(f'burrow {words[0]} {words[1]}', done.returncode == 0, done.stderr)
        with open(key, encoding='utf-8') as f:
            token = [line.split(' = ')[1].strip() for line in f if line.startswith('token')][0]
        for name, members in (('all nodes', c.members), ('one node', c.members[:1])):
            time.sleep(2)  # what was not used is saved for a second: each load begins with that
            taken, seconds = load(members, key)
            most = RATE * seconds
            print(f'{taken} requests in {seconds:.2f} s through {name}, {most:.0f} by the rate')
            checks.check(f'through {name} the sum is within a second of the rate', most * 0.95 <= taken <= most + RATE,
                         str(taken))
        # Its share is small at first, so the first answer that is none of over the rate is the one to look at.
        shown = c.wait(lambda: next((a for a in [limits(c[2], token)] if a.status == 200), None), 5,
                       'n3 to take requests again')
        said = shown.json().get('requests', {})
        checks.check('~limits tells of it on a node that got none of that', said.get('limit') == RATE, shown.body)
        checks.check('set is known on every node at once',
                     cli(c[1], 'tenant', 'set', 'shop', '--requests', '7', timeout=60).returncode == 0 and
                     all('q=7;' in limits(m, token).headers.get('ratelimit-policy', '') for m in c.members))
        done = cli(c[0], 'tenant', 'set', 'shop', '--bytes', 'many', timeout=60)
        checks.check('a rate that is none is refused', done.returncode == 2 and '--bytes' in done.stderr, done.stderr)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
