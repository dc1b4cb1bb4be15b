#!/usr/bin/env test/python
"""How the clients of a suite reach their nodes: a corner, chosen with `--matrix`.

  tls    HTTPS on every hop
  close  one connection per request on every hop; our clients reset it as soon as they have the response
  nginx  through nginx
  keys   auth = keys

`--matrix plain` is none of them, and the default; `--matrix tls,close,nginx,keys` is the opposite corner. As a program
this prints the corners that test/check.sh runs, in which any two of these axes occur in every combination. A suite takes
Node, Cluster, Client and connect() from here, and need not know the corner.

The corner `forwarded` is for the conformance suites. Their shared node is then a drained member of three, so every
request and result crosses the wire between nodes. Checks that start their own node still get a single one.

Behind nginx, and so in the corner closest to production, a node runs four threads of each kind on any machine.
"""
import argparse
import atexit
import copy
import dataclasses
import functools
import http.client
import re
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading

from support import burrow_cluster, burrow_node
from support.cli_run import cli
from support.nginx import Nginx
from support.ports import free_ports

CLIENT_AXES = ('tls', 'close', 'nginx', 'keys')
AXES = (*CLIENT_AXES, 'forwarded')
HOST = '127.0.0.1'


@dataclasses.dataclass
class Corner:
    tls: bool = False
    close: bool = False
    nginx: bool = False
    keys: bool = False
    forwarded: bool = False

    def __str__(self):
        return ','.join(axis for axis in AXES if getattr(self, axis)) or 'plain'

    @property
    def scheme(self):
        return 'https' if self.tls else 'http'

    @property
    def thread_flags(self):
        """Sixteen cores give four readers and four store jobs."""
        return {'--resources-cores': '16', '--http-threads': '4', '--actors-threads': '4'} if self.nginx else {}


corner = Corner()


def choose(text):
    """Sets the corner of this process."""
    words = set(text.split(',')) - {'plain'}
    if not words <= set(AXES):
        raise argparse.ArgumentTypeError(f'expected plain, or some of {",".join(AXES)}')
    for axis in AXES:
        setattr(corner, axis, axis in words)
    if corner.tls:
        tls_context()  # before there are threads, each of which would make its own
    return corner


def add_flag(parser):
    parser.add_argument('--matrix', type=choose, default=corner, help=f'plain, or some of {",".join(AXES)}')


@functools.cache
def certificates():
    """A directory with a certificate for loopback and its CA, made once per process."""
    directory = tempfile.mkdtemp(prefix='burrow-certificates-')
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    for words in (('ca',), ('server', HOST, 'localhost')):
        subprocess.run([burrow_node.BINARY, 'cert', *words, '--out', directory], check=True, capture_output=True)
    return directory


class _Authenticating:
    """A socket that adds Authorization to each request in what it sends."""
    keys = None

    def sendall(self, data, *flags):
        def add(line):
            return line[0] + f'Authorization: Bearer {self.keys.token(line[1].decode("latin-1"))}\r\n'.encode()
        return super().sendall(re.sub(rb' (\S+) HTTP/1\.[01]\r\n', add, data) if self.keys else data, *flags)


class _PlainSocket(_Authenticating, socket.socket):
    pass


class _TlsSocket(_Authenticating, ssl.SSLSocket):
    peer = None

    def read(self, *arguments):
        data = super().read(*arguments)
        if self.peer:  # a TLS 1.3 ticket arrives with the first response
            self.context.sessions[self.peer], self.peer = self.session, None
        return data


class _TlsContext(ssl.SSLContext):
    """Resumes sessions. A full handshake per request would be most of a suite's time."""
    sslsocket_class = _TlsSocket

    def wrap_socket(self, sock, **options):
        peer = sock.getpeername()
        wrapped = super().wrap_socket(sock, session=self.sessions.get(peer), **options)
        wrapped.peer = None if wrapped.session_reused else peer
        return wrapped


@functools.cache
def tls_context():
    context = _TlsContext(ssl.PROTOCOL_TLS_CLIENT)
    context.sessions = {}
    context.load_verify_locations(certificates() + '/http-ca.pem')
    return context


class Keys:
    """The keys of one node or cluster. An account gets a tenant and an owner key when it is first used."""

    def __init__(self, node):
        self.node, self.tokens, self.lock = node, {}, threading.Lock()

    def order(self, what, **fields):
        client = burrow_node.Client(self.node.admin, token=burrow_node.operator_token(self.node.data))
        try:
            return client.call('POST', '/admin/v1/' + what, fields)
        finally:
            client.close()

    def token(self, target):
        """The owner's token for the account in a request target; an operator's if it names no valid account."""
        found = re.match(r'(?:\w+://[^/]*)?/v1\.0/([\w.-]+)(?:[/?]|$)', target, re.ASCII)
        return self._token_of(found[1] if found else '')

    def _token_of(self, account):
        if account not in self.tokens:
            with self.lock:
                if account not in self.tokens:
                    owned = account and self.order('tenants', action='create', tenant=account).status != 400
                    fields = {'tenant': account, 'role': 'owner'} if owned else {'role': 'operator'}
                    created = self.order('keys', action='create', **fields)
                    if 'token' not in created.json():
                        raise RuntimeError(f'no key for {fields}: {created.body!r}\n{self.node.log_tail()}')
                    self.tokens[account] = created.json()['token']
        return self.tokens[account]


@dataclasses.dataclass
class Listener:
    """What is behind a port that clients connect to."""
    direct: int | None  # the node's own port; None for the admin listener
    keys: Keys | None


listeners = {}


def _listener(port):
    """A port that this module did not hand out is a node's own, without keys."""
    return listeners.get(port) or Listener(port, None)


def start_proxy(host, port, tls=None):
    """nginx in front of one listener of a node, which has TLS if the corner has, or if `tls` says so."""
    scheme = 'https' if corner.tls or tls else 'http'
    return Nginx({'': f'{scheme}://{host}:{port}'}, certificates() if corner.tls else None, not corner.close)


def _publish(port, keys, proxies):
    """The port that clients use for a node's listener."""
    listeners[port] = Listener(port, keys)
    if not corner.nginx:
        return port
    proxies.append(start_proxy(HOST, port))
    listeners[proxies[-1].port] = listeners[port]
    return proxies[-1].port


def direct(port):
    """The node's own port behind `port`, for what nginx would answer or change itself."""
    return _listener(port).direct


def connect(port, timeout=60, anonymous=False, source=HOST):
    """A socket for requests that a test writes itself."""
    connection = _PlainSocket()
    connection.settimeout(timeout)
    if source != HOST:
        connection.bind((source, 0))
    connection.connect((HOST, port))
    if corner.tls:
        connection = tls_context().wrap_socket(connection, server_hostname=HOST)
    connection.keys = None if anonymous else _listener(port).keys
    return connection


def http_connection(port, timeout=60, **options):
    """An http.client connection over connect()."""
    connection = http.client.HTTPConnection(HOST, port, timeout)
    connection.sock = connect(port, timeout, **options)
    return connection


class Client(burrow_node.Client):
    """A client of a port of a Node or Cluster of this module. A `bulk` client only prepares data or load: it keeps one
    connection to the node itself, since a handshake per request would take minutes."""

    def __init__(self, port, timeout=60, anonymous=False, bulk=False):
        self.keys = None if anonymous else _listener(port).keys
        self.is_admin = _listener(port).direct is None
        secure = corner.tls and not self.is_admin
        super().__init__(direct(port) if bulk else port, timeout, HOST, tls_context() if secure else None,
                         close=corner.close and not bulk)

    def credentials(self, method, path, body, headers):
        """The headers that authenticate a request."""
        return {'Authorization': 'Bearer ' + self.keys.token('' if self.is_admin else path)} if self.keys else {}

    def call(self, method, path, body=None, headers=None):
        return super().call(method, path, body, {**self.credentials(method, path, body, headers), **(headers or {})})


def _with_corner(arguments):
    """Keys turn the default rate limits on, which would refuse the suites' bursts."""
    wanted = {'--auth': 'keys', '--limits-requests': '0', '--limits-bytes': '0'} if corner.keys else {}
    wanted.update(corner.thread_flags)
    if corner.nginx:
        wanted['--proxy-trusted'] = HOST
    return [*arguments, *(f'{flag}={value}' for flag, value in wanted.items() if flag not in arguments)]


class Node(burrow_node.Node):
    """`http`, and `sqs` and `zaqar` if asked for, are the ports for clients. The admin listener is plain and direct."""
    leader_zones = {'a'}

    def __init__(self, arguments=(), sqs=False, zaqar=False):
        super().__init__(arguments=_with_corner(arguments), https=certificates() if corner.tls else None)
        self.keys, self.proxies = Keys(self) if corner.keys else None, []
        self.sqs = self.own_sqs = free_ports(1)[0] if sqs else None
        if sqs:
            self.arguments += ['--sqs', f'{corner.scheme}://{HOST}:{self.own_sqs}']
        self.zaqar = self.own_zaqar = free_ports(1)[0] if zaqar else None
        if zaqar:
            self.arguments += ['--zaqar', f'{corner.scheme}://{HOST}:{self.own_zaqar}']

    def start(self, ready_seconds=30):
        self._stop_proxies()
        seconds = super().start(ready_seconds)
        listeners[self.admin] = Listener(None, self.keys)
        self.http = _publish(self.https if corner.tls else self.http, self.keys, self.proxies)
        if self.own_sqs:
            self.sqs = _publish(self.own_sqs, self.keys, self.proxies)
        if self.own_zaqar:
            self.zaqar = _publish(self.own_zaqar, self.keys, self.proxies)
        return seconds

    def client(self, timeout=60):
        return Client(self.http, timeout)

    def without_proxy(self):
        view = copy.copy(self)
        view.http = direct(self.http)
        return view

    def _stop_proxies(self):
        while self.proxies:
            self.proxies.pop().stop()

    def __exit__(self, *error):
        self._stop_proxies()
        super().__exit__(*error)


class DrainedNode(Node):
    """The first of three nodes, which leads no shard."""
    leader_zones = {'b', 'c'}

    def __init__(self, arguments=(), **listeners_wanted):
        self.others = burrow_cluster.Cluster()
        self.address = self.others.members.pop(0).address
        common = [*arguments, '--secret-key-file', certificates() + '/secret-keys']
        for member in self.others.members:
            member.arguments = _with_corner(common)
        super().__init__([*common, '--cluster', self.address], **listeners_wanted)

    def start(self, ready_seconds=30):
        is_new = self.process is None
        seconds = super().start(ready_seconds)
        if is_new:
            for member in self.others.members:
                member.start('--join', self.address)
            self.others.wait(lambda: all(len(shard['voters']) == 3 for shard in self._shards()), 120, 'three voters')
            self.others.wait(lambda: cli(self, 'node', 'drain', 'n1').returncode == 0, 120, 'the drain')
            self.others.wait(lambda: self._admin('POST', 'cluster', {'action': 'rebalance', 'dry_run': True}).get('leaders') == [],
                             120, 'the leaders to stay')
        self.others.wait(lambda: {shard['leader'] for shard in self._shards()} == {'n2', 'n3'}, 60, 'the others to lead')
        return seconds

    def _admin(self, method, path, body=None):
        client = burrow_node.Client(self.admin, token=burrow_node.operator_token(self.data))
        return client.call(method, '/admin/v1/' + path, body).json()

    def _shards(self):
        return self._admin('GET', 'shards')['shards']

    def __exit__(self, *error):
        self.others.__exit__(*error)
        super().__exit__(*error)


def shared_node(*arguments, **options):
    """The node on which a conformance suite runs most of its checks."""
    return (DrainedNode if corner.forwarded else Node)(*arguments, **options)


class Cluster(burrow_cluster.Cluster):
    """Three nodes on loopback. Each member's `front` is its port for clients, and `zaqar` that of the Zaqar API."""

    def __init__(self, arguments=(), zaqar=False):
        super().__init__(arguments=_with_corner(arguments))
        self.keys, self.proxies = Keys(self.members[0]) if corner.keys else None, []
        listeners[self.members[0].admin] = Listener(None, self.keys)
        for member in self.members:
            port = member.http
            if corner.tls:  # beside the plain listener, by which the cluster is watched
                port, = free_ports(1)
                member.more_listeners = f',https://{HOST}:{port}'
                member.arguments += ['--tls-certificate', certificates() + '/http.pem',
                                     '--tls-key', certificates() + '/http.key']
            if corner.keys:
                member.arguments += ['--secret-key-file', certificates() + '/secret-keys']
            member.front = _publish(port, self.keys, self.proxies)
            if zaqar:
                port, = free_ports(1)
                member.arguments += ['--zaqar', f'{corner.scheme}://{HOST}:{port}']
                member.zaqar = _publish(port, self.keys, self.proxies)

    def __exit__(self, *error):
        for proxy in self.proxies:
            proxy.stop()
        super().__exit__(*error)


if __name__ == '__main__':
    for axes in ((), *zip(CLIENT_AXES, CLIENT_AXES[1:] + CLIENT_AXES[:1]), CLIENT_AXES, ('forwarded',)):
        print(Corner(**dict.fromkeys(axes, True)))
