"""A claim keeps its id, messages and ttl when its node is killed (proto/api/zaqar.md section 5)."""
from support.assertions import eq
from conformance.zaqar.zaqar_client import Zaqar, bodies, until

Q = Zaqar.queue


def shown(z, claim):
    """Reads are 503 until there is a leader."""
    response = until(lambda: (r := z.send('GET', claim)).status != 503 and r, 'a leader')
    eq(response.status, 200, response.body)
    return response.json()['ttl'], [m['href'] for m in response.json()['messages']]


def a_claim_and_a_url_survive_a_restart(node):
    z = Zaqar([node.zaqar])
    z.create({'a': 1})
    z.post(1, 2)
    claim, (message,) = z.claim(1, ttl=777)
    signed = z.share()
    node.kill()
    node.start()
    z = Zaqar([node.zaqar], z.project)
    eq((shown(z, claim), z.get(Q)['a']), ((777, [message['href']]), 1))
    eq(bodies(z.get(Q + '/messages', **signed)['messages']), [2])


def kill_leader(cluster, z):
    """Returns the member that led the queue, and a client of the other two."""
    zone = z.native(200, 'GET', 'q?limit=1&match_hidden=true').headers['burrow-zone']
    leader = next(m for m in cluster.members if m.zone == zone)
    others = Zaqar([m.zaqar for m in cluster.members if m is not leader], z.project)
    leader.kill()
    return leader, others


def a_claim_survives_its_leader_before_and_after_a_renewal(cluster):
    z = Zaqar([m.zaqar for m in cluster.members])
    z.post(1, 2, 3)
    claim, messages = z.claim(2, ttl=777)
    hrefs = [m['href'] for m in messages]
    killed, z = kill_leader(cluster, z)
    for _ in z.ports:
        eq(shown(z, claim), (777, hrefs))
    z.call(204, 'PATCH', claim, {'ttl': 888})
    killed.start()
    cluster.wait(cluster.settled, 60, 'the killed node to return')
    _, z = kill_leader(cluster, z)
    for _ in z.ports:
        eq(shown(z, claim), (888, hrefs))
    z.call(204, 'DELETE', hrefs[0])
    eq(shown(z, claim), (888, hrefs[1:]))
    z.call(204, 'DELETE', claim)
    eq(bodies(z.pop()), [2, 3])
