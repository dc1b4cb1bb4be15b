#!/usr/bin/env test/python
"""`burrow shard transfer-leader` pins a leader, and `burrow shard unpin` releases it.

usage: pinned_leader_test.py [--full]     prints `N passed, N failed`
       --full adds a drain"""
import functools
import sys

from support import cli_run
from support.burrow_cluster import Cluster
from support.burrow_node import Checks

checks = Checks()
PATIENCE = 90
SHARDS = ('--shards', '5')
remote = functools.partial(cli_run.remote, timeout=PATIENCE)


def shards(c, field):
    """That field of every shard, once every shard has a leader."""
    def known():
        page = c[1].ask('/admin/v1/shards')
        return page and page['complete'] and all(s['leader'] for s in page['shards']) and page['shards']
    return [s.get(field) for s in c.wait(known, PATIENCE, 'a leader of every shard')]


def await_rest(c):
    """Returns the leaders once the planner wants to move none of them."""
    c.wait(lambda: all(m.ready() for m in c.members), PATIENCE, 'all nodes to be ready')
    c.wait(lambda: shards(c, 'leader') and c[1].leaders_at_rest(), PATIENCE,
           'the leaders to come to rest')
    return shards(c, 'leader')


def transfer(c, asked, shard, to):
    c.wait(lambda: asked.plan(action='transfer', shard=shard, to=to).get('allowed'), PATIENCE, f'{to} to catch up')
    done = remote(asked, 'shard', 'transfer-leader', str(shard), '--to', to)
    checks.equal(f'{asked.name} transfers shard {shard} to {to}', done.returncode, 0)
    c.wait(lambda: shards(c, 'leader')[shard] == to, PATIENCE, f'{to} to lead shard {shard}')
    return done.stdout


def pins(full):
    with Cluster(3, SHARDS) as c:
        c.form()
        leaders = await_rest(c)
        to = next(m.name for m in c.members if m.name != leaders[0])
        # More than its share, and last of all shard 0, whose leader coordinates placement.
        pinned = [n for n in range(5, -1, -1) if leaders[n] != to]
        for i, shard in enumerate(pinned):
            output = transfer(c, c[i % 3], shard, to)
        checks.check('the plan says how to undo it', 'burrow shard unpin 0' in output and '0.1.0' not in output, output)

        def check_pinned(what):
            now = await_rest(c)
            checks.equal(what, [now[n] for n in pinned], [to] * len(pinned))
        check_pinned('the leaders stay under a new coordinator')
        checks.equal('the API shows the pins', shards(c, 'pinned'), [to if n in pinned else None for n in range(6)])
        checks.check('the CLI shows the pin', f'pinned to {to}' in remote(c[0], 'shards', '0').stdout)

        for m in c.members:
            m.kill()
        c.form()
        check_pinned('the pins survive kill -9 of all nodes')
        if full:
            checks.equal('a pinned node is drained', remote(c[0], 'node', 'drain', to, '--timeout', '60').returncode, 0)
            checks.check('it leads nothing', to not in shards(c, 'leader'))
            remote(c[0], 'node', 'drain', to, '--undo').check_returncode()
            c.wait(lambda: all(shards(c, 'leader')[n] == to for n in pinned), PATIENCE, 'the leaders to return')

        checks.equal('unpin', [remote(c[n % 3], 'shard', 'unpin', str(n)).returncode for n in pinned], [0] * len(pinned))
        again = remote(c[0], 'shard', 'unpin', '0')
        checks.check('unpin without a pin is refused', again.returncode == 5 and 'not pinned' in again.stderr,
                     again.stderr)
        checks.equal('unpin of no shard is refused', remote(c[0], 'shard', 'unpin', '99').returncode, 2)
        checks.equal('the leaders spread again', sorted(await_rest(c)), ['n1', 'n1', 'n2', 'n2', 'n3', 'n3'])


def main():
    full = '--full' in sys.argv
    pins(full)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
