"""Several nodes of our own that form a cluster, for the tests that need real processes: on loopback, or each at an
address of its own (test/chaos gives every node a network namespace).

Every cluster has its own temporary directory and free ports; nothing else is ever signalled.
"""
import http.client
import json
import os
import shutil
import signal
import subprocess
import tempfile

from support.burrow_node import BINARY, FIXED_RESOURCES, Client, operator_token
from support.node_logs import keep_log
from support.ports import free_ports
from support.waiting import eventually, freeze


class Member:
    """One node; its directory and ports stay the same however often it is started."""

    def __init__(self, directory, name, zone, ports, arguments=()):
        self.name, self.zone, self.data = name, zone, os.path.join(directory, name)
        self.log_path = os.path.join(directory, name + '.log')
        self.host, self.prefix, self.environment = '127.0.0.1', [], {}
        self.program = BINARY
        self.context, self.token = None, None  # as Client takes them
        self.scheme = ''  # https:// for both listeners
        self.more_listeners = ''  # appended to --http
        self.admin_context, self.operator = None, None  # likewise, and an operator's token
        self.http, self.admin, self.cluster = ports
        self.arguments, self.process, self.may_end = list(arguments), None, False

    @property
    def address(self):
        return f'{self.host}:{self.cluster}'

    @property
    def endpoint(self):
        """Where clients go, and with what, as cluster_load takes it."""
        return self.host, self.http, self.context, self.token

    def start(self, *arguments):
        self.may_end = False
        with open(self.log_path, 'ab') as log:
            self.process = subprocess.Popen(
                [*self.prefix, self.program, 'serve', '--node', self.name, '--zone', self.zone, '--data', self.data,
                 '--http', f'{self.scheme}{self.host}:{self.http}{self.more_listeners}',
                 '--admin', f'{self.scheme}{self.host}:{self.admin}',
                 '--cluster', self.address, *self.arguments, *arguments],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env={**FIXED_RESOURCES, **os.environ, **self.environment})

    def client(self, timeout=20):
        return Client(self.http, timeout, self.host, self.context, self.token)

    def admin_client(self, timeout=60):
        return Client(self.admin, timeout, self.host, self.admin_context, self.operator or operator_token(self.data))

    def ask(self, path, timeout=5):
        """JSON of the admin listener; None if there is no answer."""
        try:
            answer = self.admin_client(timeout).call('GET', path)
            return answer.json() if answer.status == 200 else None
        except (OSError, http.client.HTTPException, json.JSONDecodeError):
            return None

    def plan(self, **request):
        """The plan for a change of the cluster, without carrying it out; empty if there is no answer."""
        response = self.admin_client().call('POST', '/admin/v1/cluster', {**request, 'dry_run': True})
        return response.json() if response.status == 200 else {}

    def leaders_at_rest(self):
        """Whether the planner wants to move no leader."""
        return self.plan(action='rebalance').get('leaders') == []

    def ready(self):
        try:
            return self.client(timeout=2).call('GET', '/healthz/ready').status == 200
        except (OSError, http.client.HTTPException):
            return False

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def send(self, number):
        self.may_end = self.may_end or number in (signal.SIGKILL, signal.SIGTERM)
        if number == signal.SIGSTOP:
            freeze(self.process)
        else:
            self.process.send_signal(number)

    def kill(self, number=signal.SIGKILL, wait_seconds=40):
        if self.alive():
            self.send(number)
        return self.process.wait(wait_seconds)

    def log_tail(self, size=3000):
        with open(self.log_path, 'rb') as f:
            return f.read()[-size:].decode(errors='replace')


class Cluster:
    """n1, n2, ... in zones a, b, c in turn. Use as a context manager."""

    def __init__(self, size=3, arguments=(), zones=('a', 'b', 'c')):
        self.directory = tempfile.mkdtemp(prefix='burrow-cluster-')
        ports = free_ports(3 * size)
        self.members = [
            Member(self.directory, f'n{i + 1}', zones[i % len(zones)],
                   tuple(ports[3 * i:3 * i + 3]), arguments)
            for i in range(size)]

    def __getitem__(self, i):
        return self.members[i]

    def grow(self, first=0, last=None):
        """Starts members one after the other: the first one makes the cluster, the others join it."""
        for m in self.members[first:last]:
            if m is self.members[0]:
                m.start()
                self.wait(m.ready, 30, f'{m.name} to be ready')
            else:
                m.start('--join', self.members[0].address)

    def form(self):
        """All at once, with --bootstrap-expect."""
        addresses = ','.join(m.address for m in self.members)
        for m in self.members:
            m.start('--join', addresses, '--bootstrap-expect', str(len(self.members)))

    def wait(self, condition, seconds, what):
        """Like waiting.wait, but it fails at once if a node ends by itself, and its error has the nodes' logs."""
        if value := eventually(lambda: condition() or self._raise_if_a_node_ended(), seconds):
            return value
        logs = '\n'.join(f'--- {m.name}\n{m.log_tail(1500)}' for m in self.members if m.process)
        raise RuntimeError(f'waited {seconds} s for {what}\n{logs}')

    def _raise_if_a_node_ended(self):
        for m in self.members:
            if m.process is not None and not m.may_end and m.process.poll() is not None:
                raise RuntimeError(f'{m.name} ended with {m.process.returncode}\n{m.log_tail()}')

    def voters(self):
        """How many voters each shard has, as some node knows it; None while nobody answers."""
        for m in self.members:
            if not m.alive():
                continue
            shards = m.ask('/admin/v1/shards')
            if shards and shards.get('complete'):
                return [len(s['voters']) for s in shards['shards']]
        return None

    def has_voters(self, voters=3):
        return set(self.voters() or ()) == {voters}

    def settled(self, voters=3):
        """Whether every shard has this many voters, and every node that should be running is ready."""
        return self.has_voters(voters) and all(m.ready() for m in self.members if m.process and not m.may_end)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for m in self.members:
            if m.alive():
                m.send(signal.SIGCONT)
                m.kill()
            keep_log(m.log_path)
        shutil.rmtree(self.directory, ignore_errors=True)
