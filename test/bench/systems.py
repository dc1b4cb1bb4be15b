"""The systems that side_by_side.py compares, behind one interface, and the load generator that talks to all of them."""
import contextlib
import json
import subprocess

import burrow_cluster
import burrow_node
from cluster import LOAD, SIZE, settled
from rivals import Nats, Rabbit, Redis
from workloads import cpu_seconds

RIVALS = {'RabbitMQ': Rabbit, 'Redis': Redis, 'NATS': Nats}


class Burrow(contextlib.ExitStack):
    """One node or three, with what the load needs to know of a rival, too."""
    dialect, targets = 'http', ('/v1.0/bench/q',)

    def __init__(self, size, program=burrow_node.BINARY):
        super().__init__()
        self.size, self.program = size, program

    def __enter__(self):
        burrow_node.BINARY = burrow_cluster.BINARY = self.program
        with contextlib.ExitStack() as started:
            if self.size == 1:
                self.nodes = [started.enter_context(burrow_node.Node())]
                self.nodes[0].start()
            else:  # the leader of the queue first, as with RabbitMQ
                self.nodes = list(started.enter_context(settled()).members)
                zone = self.nodes[0].client().call('GET', self.targets[0] + '?limit=1').headers['burrow-zone']
                self.nodes.sort(key=lambda node: node.zone != zone)
            probe = self.nodes[0].client().call('POST', self.targets[0] + '/~ack?take=true&hide=1', {'messages': []})
            self.load_options = {} if probe.status == 200 else {'separate': 1}
            self.push(started.pop_all())
        self.ports, self.processes = [node.http for node in self.nodes], [node.process for node in self.nodes]
        return self

    def cpu_seconds(self):
        return sum(map(cpu_seconds, self.processes))


def load(servers, senders, seconds, target=None, window=1, size=SIZE, **more):
    """What the generator says of one run, with the CPU of the servers for each message. Each of `senders` connections
    has `window` requests in flight."""
    before = servers.cpu_seconds()
    done = subprocess.run([LOAD, servers.dialect, target or servers.targets[0], ','.join(map(str, servers.ports)),
                           str(senders), str(window), str(seconds), str(size),
                           *(f'{name}={value}' for name, value in {**servers.load_options, **more}.items())],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=seconds + 60)
    if done.returncode != 0:
        raise RuntimeError(f'{done.stderr[-300:]} {done.stdout[-200:]}')
    result = json.loads(done.stdout)
    return {**result, 'cpu_us': (servers.cpu_seconds() - before) * 1e6 / result['messages']}
