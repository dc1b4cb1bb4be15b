#!/usr/bin/env test/python
"""A claim is given back only if its response certainly did not reach the client, with and without TLS and nginx."""
import contextlib
import functools
import http.client
import json
import socket
import struct
import sys

from support import matrix, waiting
from support.burrow_node import Checks
from conformance.sqs.sqs_client import Sqs

COUNT = 40
eventually = functools.partial(waiting.eventually, seconds=30, interval=0.02)


def fill(client, queue, count, size=1):
    client.call('POST', queue + '/~messages', {'messages': [{'body': 'x' * size} for _ in range(count)]})


def stats(client, queue):
    return client.call('GET', queue + '/~stats').json()


def send_claim(connection, queue, query, close=False):
    connection.sendall((f'POST {queue}?hide=600&{query} HTTP/1.1\r\nHost: localhost\r\n'
                        + 'Connection: close\r\n' * close + '\r\n').encode())


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
    connection.close()


def claim_and_reset(port, queue, query, close=False, then=b''):
    """Reads the whole response and resets the connection while the kernel still delays its acknowledgement."""
    connection = matrix.connect(port)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
    send_claim(connection, queue, 'limit=1&detail=id&' + query, close)
    connection.sendall(then)
    with http.client.HTTPResponse(connection) as response:
        response.begin()
        ids = json.loads(response.read()) if response.status == 200 else []
    reset(connection)
    return ids


def claims_hold(check, port):
    client = matrix.Client(port, bulk=True)
    ways = {'close': {'query': '', 'close': True}, 'keep-alive': {'query': ''}, 'long-poll': {'query': 'wait=20'},
            'malformed-next-request': {'query': '', 'then': b'nonsense\r\n\r\n'}}
    for way, options in ways.items():
        queue = f'/v1.0/a/{way}'
        fill(client, queue, COUNT)
        got = {one for _ in range(COUNT) for one in claim_and_reset(port, queue, **options)}
        claimed = stats(client, queue)['claimed']
        check(f'{way}: every claim gets another message', (len(got), claimed) == (COUNT, COUNT), (len(got), claimed))


def receives_hold(check, port):
    sqs = Sqs(port)
    url = sqs.json('CreateQueue', QueueName='jobs.fifo', Attributes={
        'FifoQueue': 'true', 'ContentBasedDeduplication': 'true', 'VisibilityTimeout': '600'})['QueueUrl']
    for n in range(COUNT):
        sqs.json('SendMessage', QueueUrl=url, MessageBody=str(n), MessageGroupId=str(n))
    got = {m['Body'] for _ in range(COUNT) for m in sqs.receive(url)}
    check('every SQS receive gets another message', len(got) == COUNT, len(got))


def unsent_responses(check, port):
    """The client's window is small, so most of the response never leaves the node: in its kernel, or before that."""
    client = matrix.Client(port, bulk=True)
    for count in (1, 8):
        queue = f'/v1.0/a/unsent{count}'
        fill(client, queue, count, 1000000)
        connection = matrix.connect(port)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        send_claim(connection, queue, 'detail=body', close=True)
        begun = connection.recv(12)
        reset(connection)
        check(f'a reset in the middle of {count} MB gives the claim back',
              begun == b'HTTP/1.1 200' and eventually(lambda q=queue, n=count: stats(client, q)['visible'] == n), begun)


def closed_long_polls(check, port):
    """With TLS the client says close_notify, which looks like another request on the socket."""
    client = matrix.Client(port, bulk=True)
    for method in ('POST', 'DELETE'):
        queue = f'/v1.0/a/closed-{method}'
        client.call('PUT', queue + '/~settings', {'max_messages': 10})
        with matrix.connect(port) as connection:
            connection.sendall(f'{method} {queue}?wait=60&hide=600 HTTP/1.1\r\nHost: localhost\r\n\r\n'.encode())
            eventually(lambda q=queue: stats(client, q)['waiters'] == 1)
            if matrix.corner.tls:
                connection.setblocking(False)
                with contextlib.suppress(OSError):
                    connection.unwrap()
        stats(client, queue)  # by its response the node has seen the close
        fill(client, queue, 1)
        kept = eventually(lambda q=queue: stats(client, q)['waiters'] == 0 and stats(client, q)['visible'] == 1)
        check(f'a closed long poll by {method} takes nothing', kept, stats(client, queue))


def main():
    checks = Checks()

    def check(name, ok, why):
        checks.check(f'{matrix.corner}: {name}', ok, why)
    for corner in ('close', 'tls,close', 'tls,close,nginx'):
        matrix.choose(corner)
        with matrix.Node(sqs=True) as node:
            node.start()
            claims_hold(check, node.http)
            receives_hold(check, node.sqs)
            if not matrix.corner.nginx:
                unsent_responses(check, node.http)
                closed_long_polls(check, node.http)
    matrix.choose('tls,close')
    with matrix.Cluster() as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 90, 'three voters')
        for member in cluster.members:  # the same names, so that two of the nodes forward
            claims_hold(lambda name, *more, m=member: check(f'at {m.name}: {name}', *more), member.front)
            matrix.Client(member.front).call('DELETE', '/v1.0/a')
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
