"""What the nodes of a cluster say about their control links, and how to end those while the data links stay."""
import json
import re
import signal

from support.cli_run import cli
from support.large_cluster import are_linked
from support.zone_cluster import metric

PATIENCE = 60


def await_links(cluster, what):
    cluster.wait(lambda: cluster.settled() and are_linked(cluster.members), PATIENCE, what)


def freeze(cluster, member):
    """Stops the process, and returns when the others have ended their control links to it."""
    member.send(signal.SIGSTOP)
    cluster.wait(lambda: are_linked([one for one in cluster.members if one is not member]), PATIENCE,
                 f'the links to {member.name} to end')


def link_warnings(member):
    """The peer and the reason of each warning about a missing control link, sorted."""
    return sorted(re.findall(r'warning cluster: no control connection to node (\S+) .* is up: (.*)', member.log_tail(1 << 20)))


def missing_links(cluster):
    return [metric(member, 'burrow_control_links_missing') for member in cluster.members]


def doctor(member):
    return json.loads(cli(member, 'doctor', '--output', 'json').stdout)['findings']


def by_id(cluster):
    """The members in the order of their ids. Of two nodes, the one with the lower id dials first."""
    ids = {one['node']: int(one['id'], 16) for one in cluster[0].ask('/admin/v1/members', 30)['members']}
    return sorted(cluster.members, key=lambda member: ids[member.name])
