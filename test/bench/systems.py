"""The systems that side_by_side.py compares, behind one interface, and the load generator that talks to all of them."""
import contextlib
import json
import subprocess
import threading
from typing import Any

from support import burrow_cluster, burrow_node
from cluster import LOAD, SIZE, settled
from rivals import Nats, Postgres, Rabbit, Redis, SyncedNats, cpu_of_tree, version_of

RIVALS = {'RabbitMQ': Rabbit, 'Redis': Redis, 'PostgreSQL': Postgres, 'NATS': SyncedNats, 'NATS-unsynced': Nats}
BATCH = 100  # the most that Burrow accepts in one request

Figures = dict[str, Any]


class Burrow(contextlib.ExitStack):
    """One node or three, with what the load needs to know of a rival, too."""
    dialect, targets = 'http', ('/v1.0/bench/q',)
    sizes = (1, 3)
    backlog_workers = 64
    failed_starts = 0
    syncs_through_libc = True
    program = burrow_node.BINARY

    def __init__(self, size, arguments=()):
        super().__init__()
        self.size, self.arguments = size, arguments

    @classmethod
    def version(cls):
        return version_of(cls.program, 'version')

    def __enter__(self):
        burrow_node.BINARY = burrow_cluster.BINARY = self.program
        with contextlib.ExitStack() as started:
            if self.size == 1:
                self.nodes = [started.enter_context(burrow_node.Node(arguments=self.arguments))]
                self.nodes[0].start()
            else:  # the leader of the queue first, as with RabbitMQ
                self.nodes = list(started.enter_context(settled(arguments=self.arguments)).members)
                zone = self.nodes[0].client().call('GET', self.targets[0] + '?limit=1').headers['burrow-zone']
                self.nodes.sort(key=lambda node: node.zone != zone)
            probe = self.nodes[0].client().call('POST', self.targets[0] + '/~ack?take=true&hide=1', {'messages': []})
            self.load_options = {'unnamed': 1, 'separate': int(probe.status != 200)}
            self.push(started.pop_all())
        self.ports, self.processes = [node.http for node in self.nodes], [node.process for node in self.nodes]
        return self

    def queue(self, name):
        return '/v1.0/bench/' + name

    def crash_and_restart(self, seconds: float) -> None:
        node, = self.nodes
        node.kill()
        node.start(seconds)
        self.ports, self.processes = [node.http], [node.process]

    def cpu_seconds(self):
        return sum(cpu_of_tree(process.pid) for process in self.processes)


def other_burrow(path):
    """A system like Burrow, with another program."""
    return type('OtherBurrow', (Burrow,), {'program': path})


def load(servers, senders, seconds, target=None, window=1, size=SIZE, allow_refusals=False, during=contextlib.nullcontext(), **more):
    """The generator's result for one run, with the servers' CPU time per message. Each of `senders` connections has
    `window` requests in flight. A refused request is an error unless `allow_refusals`; it never counts as a message.
    The context manager `during` covers the run without the opening and closing of connections."""
    command = [LOAD, servers.dialect, target or servers.targets[0], ','.join(map(str, servers.ports)), str(senders),
               str(window), str(seconds), str(size), 'handshake=1',
               *(f'{name}={value}' for name, value in {**servers.load_options, **more}.items())]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as generator:
        watchdog = threading.Timer(seconds + 40, generator.kill)
        watchdog.start()
        try:
            output = generator.stdout.readline()
            if output:
                before = servers.cpu_seconds()
                with during:
                    print(file=generator.stdin, flush=True)
                    output = generator.stdout.readline()
                cpu_seconds = servers.cpu_seconds() - before
            errors = generator.communicate()[1]
        finally:
            watchdog.cancel()
            generator.kill()
    if not output or output.startswith('{"messages": 0,') or (generator.returncode != 0 and not allow_refusals):
        raise RuntimeError(f'the load generator exited with {generator.returncode}: {errors[-300:]} {output}')
    result = json.loads(output)
    return {**result, 'cpu_us': cpu_seconds * 1e6 / result['messages']}


def insert_batches(servers: Any, senders: int, seconds: float, target: str | None = None, window: int = BATCH, **more: Any) -> Figures:
    """Each sender has `window` messages in flight. AMQP, Redis and NATS have no batches, so their senders pipeline."""
    batch = {'http': BATCH, 'postgres': window}.get(servers.dialect, 1)
    return load(servers, senders, seconds, target, window, batch=batch, random=1, **more)


def warm_up(servers: Any) -> None:
    if servers.size == 1:
        load(servers, 8, 0.3, servers.queue('warm'))
    else:  # in a new Burrow cluster, unused shards fall asleep after 5 s
        load(servers, 8, 6 if servers.dialect == 'http' else 1, rate=1000)
