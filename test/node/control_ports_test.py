#!/usr/bin/env test/python
"""A firewall closes the control ports of a cluster with keys, and leaves the data ports open.

It runs in a network namespace of its own. usage: control_ports_test.py"""
import subprocess
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client
from support.cli_run import cli
from support.control_links import PATIENCE, await_links, by_id, doctor, link_warnings, missing_links
from support.isolation import enter_loopback_namespace
from support.waiting import eventually
from support.zone_cluster import metric

checks = Checks()


def firewall(action, member):
    subprocess.run(['iptables', '-w', action, 'INPUT', '-p', 'tcp', '--dport', str(member.cluster),
                    '-j', 'REJECT', '--reject-with', 'tcp-reset'], check=True)


def key_status(member, token):
    return Client(member.http, token=token).call('GET', '/v1.0/shop/~limits').status


def create_key(cluster):
    admin = cluster[0].admin_client()
    cluster.wait(lambda: admin.call('POST', '/admin/v1/tenants', {'action': 'create', 'tenant': 'shop'}).status in (200, 409),
                 PATIENCE, 'a tenant')
    token = admin.call('POST', '/admin/v1/keys', {'action': 'create', 'tenant': 'shop', 'role': 'owner'}).json()['token']
    cluster.wait(lambda: all(key_status(one, token) == 200 for one in cluster.members), PATIENCE, 'the key to spread')
    return token


def check_warnings(cluster):
    eventually(lambda: all(len(link_warnings(one)) >= 2 for one in cluster.members), 30)
    for member in cluster.members:
        checks.equal(f'{member.name} warns of each peer, with the reason', link_warnings(member),
                     [(one.name, 'cannot connect: Connection refused') for one in cluster.members if one is not member])
    checks.equal('the metric counts the missing links', missing_links(cluster), [2, 2, 2])


def check_readiness(cluster, token):
    """Returns a node that refuses keys. The leader of shard 0 does not."""
    refusing = [one for one in cluster.members if key_status(one, token) == 503]
    checks.equal('two nodes refuse keys', len(refusing), 2)
    checks.equal('only the third is ready', [one.ready() for one in cluster.members], [one not in refusing for one in cluster.members])
    checks.equal('the metric names the two', [metric(one, 'burrow_auth_stale') for one in cluster.members],
                 [one in refusing for one in cluster.members])
    member = refusing[0]
    checks.check('an operator gets the reason', b'auth.stale' in member.admin_client().call('GET', '/healthz/ready').body)
    checks.equal('it is logged once', member.log_tail(1 << 20).count('refuses all keys and is not ready, because no other node'), 1)
    checks.equal('the node is live, so nothing restarts it', member.client().call('GET', '/healthz/live').status, 200)
    return member


def check_doctor(cluster, member):
    found = doctor(member)
    checks.equal('doctor names both links',
                 sorted((one['severity'], one['object'], one['evidence']) for one in found if one['check'] == 'links'),
                 [('bad', f'{one.name} ({one.address})', 'no control connection: cannot connect: Connection refused')
                  for one in cluster.members if one is not member])
    advice = [one['advice'] for one in found if one['check'] == 'metadata']
    checks.check('and does not ask for a majority', 'control connections' in advice[0], advice)


def check_doctor_at_leader(cluster):
    leader, = (one for one in cluster.members if one.ready())
    advice = [one['advice'] for one in doctor(leader) if one['check'] == 'replicas' and one['severity'] == 'bad']
    checks.check('the leader of shard 0 does not ask to repair nodes', all('control connections' in one for one in advice), advice)


def check_views(cluster):
    """Every shard has a leader, but only the leader of shard 0 has any report. The others wait 3 s for each view."""
    leader, = (one for one in cluster.members if one.ready())
    for member in leader, next(one for one in cluster.members if one is not leader):
        text = cli(member, 'status').stdout
        checks.check(f'the status of {member.name} does not count what it cannot see', '? without leader, ? short of replicas' in text, text)
        checks.check('it blames the links', 'can lose  unknown: control connections are missing' in text and '   ok   ' not in text
                     and text.count('no control connection: cannot connect') == 2 and 'no leader' not in text, text)
        shards = cli(member, 'shards')
        checks.check('shards are unknown', 'unknown' in shards.stdout and 'no leader' not in shards.stdout + shards.stderr, shards)
    load = leader.ask('/admin/v1/load', 30)
    checks.check('top and the dashboard blame the links', load['can_lose'] == 'unknown' and 'control connections' in load['hint'], load)
    checks.equal('the members have no count of leaders', [one['leads'] for one in leader.ask('/admin/v1/members', 30)['members']], [None] * 3)
    checks.equal('the metric counts no shard as leaderless', metric(leader, 'burrow_shards_without_leader'), 0)


def main():
    enter_loopback_namespace(lambda: None)
    with Cluster(3, ['--shards', '2', '--auth', 'keys', '--auth-stale', '5']) as cluster:
        cluster.form()
        await_links(cluster, 'the cluster to form')
        token, members = create_key(cluster), by_id(cluster)
        cluster.wait(lambda: all(one['leads'] for one in cluster[0].ask('/admin/v1/members', 30)['members']), PATIENCE, 'every node to lead')
        for member in cluster.members:
            firewall('-A', member)
        check_warnings(cluster)
        check_doctor(cluster, check_readiness(cluster, token))
        check_doctor_at_leader(cluster)
        check_views(cluster)
        for member in members[:2]:  # the third is the one that both others would dial
            firewall('-D', member)
        await_links(cluster, 'the links to return, with one open port for each pair')
        checks.equal('all nodes accept the key again', [key_status(one, token) for one in cluster.members], [200] * 3)
        checks.check('the metric returns to 0', eventually(lambda: missing_links(cluster) == [0, 0, 0]))
        checks.check('the status sees every shard again', eventually(lambda: '0 without leader' in cli(cluster[0], 'status').stdout))
        checks.equal('no warning was repeated', [len(link_warnings(one)) for one in cluster.members], [2, 2, 2])
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
