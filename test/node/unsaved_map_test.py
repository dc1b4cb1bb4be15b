#!/usr/bin/env test/python
"""A node that cannot save the shard map confirms no change to the cluster, and recovers when it can save it again.

usage: unsaved_map_test.py     prints `N passed, N failed`"""
import os
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client

checks = Checks()
PATIENCE = 60


def change(member, **request):
    return Client(member.admin).call('POST', '/admin/v1/cluster', request)


def main():
    with Cluster(3, ('--shards', '2')) as c:
        c.form()
        c.wait(lambda: c.settled() and all(m.leaders_at_rest() for m in c.members), PATIENCE,
               'the leaders to come to rest')
        name = c[0].ask('/admin/v1/shards')['shards'][0]['leader']
        leader, follower, drained = sorted(c.members, key=lambda m: m.name != name)
        c.wait(lambda: follower.plan(action='drain', node=drained.name).get('allowed'), PATIENCE, 'a safe drain')
        # The node writes the map to this path and then renames it, so a directory makes the write fail.
        obstacles = [os.path.join(m.data, 'CLUSTER.new') for m in (leader, follower)]
        for path in obstacles:
            os.mkdir(path)

        response = change(follower, action='drain', node=drained.name)
        checks.check('an unconfirmed change has an unknown outcome',
                     response.status == 504 and response.json()['type'] == '/problems/commit-unknown', response.body)
        for role, member in (('a follower', follower), ('the leader of shard 0', leader)):
            response = change(member, action='drain', node=drained.name, dry_run=True)
            checks.check(f'{role} refuses to plan with an outdated map',
                         response.status == 503 and 'outdated' in response.json()['detail'], response.body)

        for path in obstacles:
            os.rmdir(path)
        for member in (leader, follower):
            c.wait(lambda: member.plan(action='undo', node=drained.name).get('allowed'), PATIENCE,
                   f'{member.name} to save the map')
        response = change(leader, action='undo', node=drained.name)
        checks.check('the drain took effect and can be undone', response.status == 200 and response.json()['begun'],
                     response.body)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
