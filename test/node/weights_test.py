#!/usr/bin/env test/python
"""Two tenants send more than a shard can write: with the same weight as many messages of each are taken, and of one
that weighs three times as much clearly more. Prints the shares, then `N passed, N failed`. usage: weights_test.py"""
import json
import os
import sys

from support.burrow_node import SHIM, Checks, Node
from support.cli_run import cli, start_cli

# A shard has 32 MiB of messages under way and as many waiting for their turn: both tenants together keep it full, each
# of them with more than its share, which is 96 of 128 for a weight of 3. Slow syncs do that with few messages.
SECONDS, SIZE, DELAY_MS, TENANTS = 6, 262144, 50, {'light': 90, 'heavy': 160}
checks = Checks()


def order(node, *words):
    done = cli(node, *words, timeout=30)
    if done.returncode != 0:
        raise RuntimeError(f'{words}: {done.stdout}{done.stderr}')


def taken(node):
    """How many messages of each tenant, while both send as fast as they are answered."""
    floods = [start_cli(node, 'bench', '--mode', 'insert', '--connections',
                        str(connections), '--size', str(SIZE), '--seconds', str(SECONDS), '--account', tenant, '--yes',
                        '--no-verify', '--output', 'json', endpoint=f'http://127.0.0.1:{node.http}',
                        key=os.path.join(node.scratch, tenant + '.key'))
              for tenant, connections in TENANTS.items()]
    done = [json.loads(f.communicate(timeout=60)[0]) for f in floods]
    # Each connection's last message is answered after the time is over, whatever its tenant weighs.
    return [d['messages'] - connections for d, connections in zip(done, TENANTS.values())]


def main():
    if not os.path.exists(SHIM):
        sys.exit(f'{SHIM} is missing: deploy/build dev burrow_shims')
    with Node(arguments=['--auth', 'keys', '--shards', '1', '--limits-requests', '0', '--limits-bytes', '0']) as node:
        node.environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_DIR': os.path.realpath(node.scratch),
                            'BURROW_SYNC_DELAY_MS': str(DELAY_MS)}
        node.start()
        for tenant in TENANTS:
            order(node, 'tenant', 'create', tenant)
            order(node, 'key', 'create', tenant, '--out', os.path.join(node.scratch, tenant + '.key'))
        shares = {}
        for weight in (3, 1):
            order(node, 'tenant', 'set', 'heavy', '--weight', str(weight))
            light, heavy = taken(node)
            shares[weight] = heavy / light
            print(f'weights 1 and {weight}: {light} and {heavy} messages, {shares[weight]:.2f} times as many')
        checks.check('with the same weight both have as much', 0.7 < shares[1] < 1.4, shares)
        checks.check('who weighs more has more', shares[3] > 1.6 * shares[1], shares)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
