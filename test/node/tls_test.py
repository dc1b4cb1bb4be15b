#!/usr/bin/env test/python
"""HTTPS as its clients see it: whole messages, long polls, clients that go, files that change. usage: tls_test.py"""
import os
import shutil
import socket
import ssl
import sys
import tempfile
import threading
import time

from support.burrow_node import Checks, Client, Node
from support.cli_run import burrow
from support.waiting import eventually

QUEUE = '/v1.0/acme/jobs'
MIB = 1 << 20


def issue(directory, *names, force=False):
    done = burrow('cert', 'server', *names, '--out', directory, *(['--force'] if force else []))
    return done.returncode == 0


def trusting(directory):
    return ssl.create_default_context(cafile=directory + '/http-ca.pem')


def safe_client(node, context, timeout=20):
    return Client(node.https, timeout, context=context)


def stream_of(node, context):
    return context.wrap_socket(socket.create_connection(('127.0.0.1', node.https), 20), server_hostname='127.0.0.1')


def messages(checks, node, context):
    client = safe_client(node, context)
    large = os.urandom(MIB)
    checks.check('a large body goes in', client.call('PUT', QUEUE + '/large', large).status == 201)
    got = client.call('GET', QUEUE + '/large?detail=body')
    checks.check('and comes out whole', got.body == large, (got.status, len(got.body)))
    small = [client.call('PUT', f'{QUEUE}/m{n}', b'x').status for n in range(200)]
    checks.check('one connection serves many requests', set(small) == {201}, set(small))
    with stream_of(node, context) as raw:
        raw.sendall(b'GET /healthz/live HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n' * 3)
        got = b''
        while got.count(b'live\n') < 3:
            got += raw.recv(4096)
        checks.check('requests that came together are all answered', got.count(b'HTTP/1.1 200') == 3)
        checks.check('it speaks TLS 1.3 and HTTP/1.1', raw.version() == 'TLSv1.3', raw.version())


def waiting(checks, node, context):
    """A long poll is answered at once, and one whose client went claims nothing."""
    answers = []

    def poll():
        answers.append(safe_client(node, context, 40).call('POST', '/v1.0/acme/poll?wait=30&hide=600&detail=all'))

    waiter = threading.Thread(target=poll)
    waiter.start()
    while b'burrow_waiters 1' not in Client(node.admin).call('GET', '/metrics').body:
        time.sleep(0.05)
    began = time.monotonic()
    node.client().call('PUT', '/v1.0/acme/poll/a', b'x')
    waiter.join(20)
    checks.check('a waiting claim is answered at once', answers and answers[0].status == 200
                 and time.monotonic() - began < 10, (time.monotonic() - began, [(a.status, a.body) for a in answers]))
    gone = stream_of(node, context)
    gone.sendall(b'POST /v1.0/acme/poll?wait=30&hide=600 HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 0\r\n\r\n')
    while b'burrow_waiters 1' not in Client(node.admin).call('GET', '/metrics').body:
        time.sleep(0.05)
    gone.close()
    eventually(lambda: b'burrow_waiters 0' in Client(node.admin).call('GET', '/metrics').body, 10)
    node.client().call('PUT', '/v1.0/acme/poll/b', b'x')
    checks.check('whose client went claims nothing',
                 node.client().call('GET', '/v1.0/acme/poll/~stats').json()['visible'] == 1)


def strangers(checks, node, context):
    with socket.create_connection(('127.0.0.1', node.https), 20) as plain:
        plain.sendall(b'GET / HTTP/1.1\r\nHost: x\r\n\r\n')
        try:
            got = plain.recv(100)
        except ConnectionResetError:
            got = b''
        checks.check('plain HTTP gets no answer there', not got.startswith(b'HTTP'))
    old = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    old.load_verify_locations(cafile=node.certificates + '/http-ca.pem')
    old.set_ciphers('ALL:@SECLEVEL=0')
    old.minimum_version, old.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1
    try:
        stream_of(node, old).close()
        checks.check('TLS 1.1 is refused', False)
    except OSError:
        checks.check('TLS 1.1 is refused', True)
    silent = [socket.create_connection(('127.0.0.1', node.https), 20) for _ in range(50)]
    live = safe_client(node, context).call('GET', '/healthz/live').status
    checks.check('others are served beside silent ones', live == 200, live)
    checks.check('who says nothing is cut off', silent[0].recv(1) == b'')
    for one in silent:
        one.close()
    counted = Client(node.admin).call('GET', '/metrics').body
    checks.check('refused handshakes are counted', b'burrow_http_refused_total{reason="handshake"} 0' not in counted)


def command(checks, node):
    url = f'https://127.0.0.1:{node.https}'
    ca = node.certificates + '/http-ca.pem'
    done = burrow('queue', 'put', 'acme/cli', 'hello', '--endpoint', url)
    checks.check('the command trusts no private CA by itself', done.returncode != 0 and '--tls-ca' in done.stderr,
                 done.stderr)
    done = burrow('queue', 'put', 'acme/cli', 'hello', '--endpoint', url, '--tls-ca', ca)
    checks.check('it does when the CA is named', done.returncode == 0, done.stderr)
    done = burrow('queue', 'take', 'acme/cli', '--endpoint', url, env={'BURROW_TLS_CA': ca})
    checks.check('or stands in BURROW_TLS_CA', done.returncode == 0 and 'hello' in done.stdout,
                 done.stdout + done.stderr)


def shown_to(node):
    with socket.create_connection(('127.0.0.1', node.https), 20) as plain:
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with context.wrap_socket(plain) as safe:
            return safe.getpeercert(binary_form=True)


def changing(checks, node, directory):
    """Files are read anew when they change; a pair that is wrong is not used."""
    before = shown_to(node)
    with open(directory + '/http.pem', 'a', encoding='ascii') as f:
        f.write('-----BEGIN CERTIFICATE-----\nbroken\n-----END CERTIFICATE-----\n')
    eventually(lambda: 'cannot reload the certificate' in node.log_tail(), 30, interval=0.1)
    checks.check('a broken certificate is not used, and the log says so', shown_to(node) == before
                 and 'cannot reload the certificate' in node.log_tail())
    issue(directory, '127.0.0.1', force=True)
    eventually(lambda: shown_to(node) != before, 30, interval=0.1)
    after = safe_client(node, trusting(directory)).call('GET', '/healthz/live').status
    checks.check('a new one is used without a restart', after == 200 and shown_to(node) != before)


def starts(checks, directory):
    """What a start refuses, and what it says."""
    for name, arguments, says in (
            ('without a certificate', ['--http', 'https://127.0.0.1:0'], 'tls.certificate'),
            ('a certificate without its key', ['--tls-certificate', directory + '/http.pem'], 'tls.key'),
            ('a key of another', ['--http', 'https://127.0.0.1:0', '--tls-certificate', directory + '/http.pem',
                                  '--tls-key', directory + '/http-ca.key'], 'http-ca.key'),
            ('https between nodes', ['--cluster', 'https://127.0.0.1:7700'], 'cluster_certificate')):
        done = burrow('serve', '--data', directory + '/data', '--admin', '127.0.0.1:0', *arguments)
        checks.check('a start is refused: ' + name, done.returncode == 2 and says in done.stderr + done.stdout,
                     (done.returncode, done.stderr[-300:]))


def main():
    checks, directory = Checks(), tempfile.mkdtemp(prefix='burrow-tls-')
    try:
        checks.check('a certificate and its CA are made', issue(directory, '127.0.0.1', 'localhost'))
        checks.check('and not written over', not issue(directory, '127.0.0.1'))
        context = trusting(directory)
        with Node(https=directory) as node:
            node.start()
            messages(checks, node, context)
            waiting(checks, node, context)
            strangers(checks, node, context)
            command(checks, node)
            changing(checks, node, directory)
            checks.check('it stops as told', node.kill(15) == 0)
        starts(checks, directory)
    finally:
        shutil.rmtree(directory, ignore_errors=True)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
