#!/usr/bin/env test/python
"""`burrow node leave` on a member that holds no shard. Prints `N passed, N failed`."""
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks
from support.cli_run import cli


def leave(member, *flags):
    done = cli(member, 'node', 'leave', *flags, timeout=120)
    return done.returncode, done.stderr


def names(member):
    return [m['node'] for m in (member.ask('/admin/v1/members') or {}).get('members', [])]


def main():
    checks = Checks()
    # With the metadata shard there are two shards, so one of the three nodes in zone a holds none.
    with Cluster(5, ['--shards', '1'], zones='abcaa') as c:
        c.form()
        c.wait(lambda: c.settled() and all(len(names(m)) == 5 for m in c.members), 90, 'five members')

        def empty_member():
            return next((m for m in c.members if (m.ask('/admin/v1/status') or {}).get('shards', {}).get('count') == 0), None)
        member = c.wait(empty_member, 60, 'a member without shards')
        code, errors = leave(member, '--dry-run')
        checks.check('a dry run changes nothing', code == 0 and member.alive() and len(names(c[1])) == 5, errors)
        member.may_end = True
        code, errors = leave(member, '--yes')
        if checks.check('a member without shards leaves', code == 0, errors):
            checks.check('its process exits with 0', member.process.wait(60) == 0, member.log_tail())
            c.wait(lambda: len(names(c[1])) == 4, 60, 'the cluster to remove it')
            checks.check('the other members remain', member.name not in names(c[1]), names(c[1]))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
