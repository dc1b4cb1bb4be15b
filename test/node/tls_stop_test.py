#!/usr/bin/env test/python
"""TLS connections that have sent no request do not delay a stop, on any listener.

usage: tls_stop_test.py [CASE...]"""
import contextlib
import signal
import socket
import ssl
import sys
import time

from support.burrow_cluster import Cluster
from support.burrow_node import latency
from support.cases import run_cases
from support.cli_run import burrow
from support.large_cluster import use_certificates
from support.ports import free_ports


def use_https(cluster):
    """Returns the ports of all listeners of the first node."""
    member, directory = cluster[0], cluster.directory + '/https'
    sqs, zaqar = free_ports(2)
    use_certificates(cluster)
    burrow('cert', 'server', member.host, '--out', directory).check_returncode()
    member.scheme = 'https://'
    member.context = member.admin_context = ssl.create_default_context(cafile=directory + '/http-ca.pem')
    member.arguments += ['--tls-certificate', directory + '/http.pem', '--tls-key', directory + '/http.key',
                         '--sqs', f'https://127.0.0.1:{sqs}', '--zaqar', f'https://127.0.0.1:{zaqar}']
    return [member.http, member.admin, sqs, zaqar, member.cluster, member.cluster + 1]


def client_hello(context):
    output = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), output, server_hostname='127.0.0.1').do_handshake()
    return output.read()


def is_live(member):
    with contextlib.suppress(OSError):
        return member.admin_client().call('GET', '/healthz/live').status == 200
    return False


def check_stop(checks, member, ports, limit):
    """Each port gets a connection that sends nothing, one that stops within its first record, and one that stops after it."""
    hello = client_hello(member.context)
    with contextlib.ExitStack() as connections:
        for port in ports:
            for sent in (b'', hello[:20], hello):
                connection = connections.enter_context(socket.create_connection((member.host, port), 20))
                connection.sendall(sent)
            checks.check(f'port {port} has accepted them', connection.recv(1))
        connections.enter_context(member.context.wrap_socket(socket.create_connection((member.host, member.admin), 20),
                                                             server_hostname=member.host))
        began = time.monotonic()
        member.kill(signal.SIGTERM)
        seconds = time.monotonic() - began
    checks.check('the node stops before their deadlines', seconds < limit, f'{seconds:.1f} s')


def serving(checks):
    with Cluster(1, ['--shards', '2']) as cluster:
        ports = use_https(cluster)
        cluster.grow()
        check_stop(checks, cluster[0], ports, latency(2, 7))
        checks.equal('its exit status', cluster[0].process.returncode, 0)


def waiting_for_its_cluster(checks):
    with Cluster(2, ['--shards', '2']) as cluster:
        use_https(cluster)
        member = cluster[0]
        member.start('--join', cluster[1].address)
        cluster.wait(lambda: is_live(member), 60, 'the admin listener')
        check_stop(checks, member, [member.admin, member.cluster + 1], latency(2, 4))


if __name__ == '__main__':
    sys.exit(run_cases([serving, waiting_for_its_cluster]))
