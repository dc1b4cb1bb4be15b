#!/usr/bin/env test/python
"""The changelog's command lists the queues that rely on expiry, with 0.9.0 and before the upgrade is finalized."""
import shlex
import sys

from support import releases
from support.burrow_node import BINARY, Node
from support.cases import run_cases
from support.cli_run import clean_environment, cli, operator_variables
from support.manual_pages import block_with, run
from support.waiting import wait

COMMAND = block_with('deploy/CHANGELOG.md', '--where discarded')
RULE = ['dead_letter.queue=dead', 'dead_letter.max_claims=3']
SETTINGS = {
    'expired-own-ttl': ['default_ttl=1'],
    'moves-expired': [*RULE, 'dead_letter.expired=true'],
    'moves-expired-own-ttl': [*RULE, 'dead_letter.expired=true', 'default_ttl=1d'],
    'moves-failed': RULE,
}


def candidates(node):
    program = f'burrow() {{ {shlex.quote(node.program)} "$@" --endpoint http://127.0.0.1:{node.admin}; }}\n'
    done = run('bash', '-euo', 'pipefail', '-c', program + COMMAND, env=clean_environment(**operator_variables(node)))
    return done.returncode, done.stdout.split()


def count_of_discarding(node):
    listed = cli(node, 'queue', 'list', '--all', '--where', 'discarded', '--output', 'jsonl', program=node.program)
    return len(listed.stdout.splitlines())


def lists_candidates(checks):
    node = Node()
    node.program = releases.program('0.9.0', [])
    with node:
        node.start()
        for queue, settings in SETTINGS.items():
            cli(node, 'queue', 'settings', f'shop/{queue}', *settings, program=node.program).check_returncode()
        for path in 'expired/job?ttl=1', 'expired-own-ttl/job', 'recent/job':
            checks.equal(f'{path} is stored', node.client().call('PUT', f'/v1.0/shop/{path}', 'body').status, 201)
        wait(lambda: count_of_discarding(node) == 2, 'the expiries', interval=0.5)
        wanted = (0, ['shop/expired', 'shop/moves-expired'])
        checks.equal('with 0.9.0', candidates(node), wanted)
        node.kill()
        node.program = BINARY
        node.start()
        wait(lambda: count_of_discarding(node) == 2, 'the first survey', interval=0.5)
        checks.equal('before finalization', candidates(node), wanted)


if __name__ == '__main__':
    sys.exit(run_cases([lists_candidates]))
