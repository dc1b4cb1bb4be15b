#!/usr/bin/env test/python
"""SIGTERM: a connection that was established before the node stopped listening gets a response, not a reset."""
import collections
import signal
import socket
import sys

from support.burrow_node import Checks, Node

CLIENTS, ROUNDS = 800, 3


def status_of(connection):
    with connection:
        try:
            return connection.recv(4096)[9:12].decode() or 'closed'
        except OSError as error:
            return type(error).__name__


def main():
    checks = Checks()
    with Node() as node:
        for round_ in range(ROUNDS):
            node.start()
            node.process.send_signal(signal.SIGSTOP)  # so that the connections wait in the listener's backlog
            connections = [socket.create_connection(('127.0.0.1', node.http), 60) for _ in range(CLIENTS)]
            for n, connection in enumerate(connections):
                connection.sendall(f'PUT /v1.0/a/q/{round_}-{n} HTTP/1.1\r\nHost: localhost\r\n'
                                   'Content-Length: 0\r\nConnection: close\r\n\r\n'.encode())
            node.process.send_signal(signal.SIGTERM)
            node.process.send_signal(signal.SIGCONT)
            statuses = collections.Counter(map(status_of, connections))
            checks.check('every waiting connection is served', statuses == {'201': CLIENTS}, dict(statuses))
            checks.check('the node exits with 0', node.process.wait(60) == 0)
        node.start()
        stored = node.client().call('GET', '/v1.0/a/q/~stats').json()['visible']
        checks.check('all messages are stored', stored == CLIENTS * ROUNDS, stored)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
