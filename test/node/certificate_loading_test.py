#!/usr/bin/env test/python
"""Certificates of HTTPS listeners and of the cluster: mismatched keys, SIGHUP, intermediate CAs, cipher suites.

usage: certificate_loading_test.py
"""
import os
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile

from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Checks, Client, Node
from support.ports import free_ports
from support.waiting import wait

checks = Checks()
STRONG, WEAK = 'ECDHE-RSA-AES128-GCM-SHA256', 'AES128-SHA'


def run(*words):
    return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)


def read(path):
    with open(path, encoding='ascii') as f:
        return f.read()


def issue(name, issuer=None, authority=False, rsa=False, usage='serverAuth,clientAuth'):
    """Writes NAME.key, NAME.pem, and NAME.chain with all certificates up to the root."""
    extensions = ['basicConstraints=critical,CA:TRUE'] if authority else \
        ['basicConstraints=CA:FALSE', 'subjectAltName=IP:127.0.0.1', 'extendedKeyUsage=' + usage]
    run('openssl', 'req', '-x509', '-config', '/dev/null', '-nodes', '-subj', '/CN=' + name, '-days', '2',
        '-keyout', name + '.key', '-out', name + '.pem', *(f'-addext={one}' for one in extensions),
        *(['-newkey', 'rsa:2048'] if rsa else ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256']),
        *(['-CA', issuer + '.pem', '-CAkey', issuer + '.key'] if issuer else [])).check_returncode()
    with open(name + '.chain', 'w', encoding='ascii') as f:
        f.write(read(name + '.pem') + (read(issuer + '.chain') if issuer else ''))


def certificates():
    for name, issuer in (('root', None), ('clients', 'root'), ('below', 'clients'), ('nodes', 'root')):
        issue(name, issuer, authority=True)
    for name, issuer in (('direct', 'clients'), ('deeper', 'below'), ('n1', 'nodes'), ('n2', 'nodes'), ('ec', 'nodes')):
        issue(name, issuer)
    issue('rsa', 'nodes', rsa=True)
    issue('client-only', 'nodes', usage='clientAuth')


def install(certificate, key):
    shutil.copy(certificate + '.pem', 'http.pem')
    shutil.copy(key + '.key', 'http.key')


def connect(port, name=None, ciphers=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if name:
        context.load_cert_chain(name + '.chain', name + '.key')
    if ciphers:
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(ciphers)
    return context.wrap_socket(socket.create_connection(('127.0.0.1', port), 20))


def presents(port, name, client=None):
    with connect(port, client) as stream:
        return stream.getpeercert(binary_form=True) == ssl.PEM_cert_to_DER_cert(read(name + '.pem'))


def cipher(port, offered):
    try:
        with connect(port, ciphers=offered) as stream:
            return stream.cipher()[0]
    except OSError:
        return None


def is_refused(port, name):
    """In TLS 1.3 the server's verdict on a client certificate arrives after the client's handshake."""
    try:
        with connect(port, name) as stream:
            stream.sendall(b'GET /healthz/live HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n')
            return not stream.recv(100).startswith(b'HTTP/1.1')
    except OSError:
        return True


def refused_starts():
    serve = [BINARY, 'serve', '--data', 'data', '--http', 'https://127.0.0.1:0', '--admin', '127.0.0.1:0']
    cluster = ['--node', 'n1', '--cluster', f'127.0.0.1:{free_ports(1)[0]}', '--cluster-certificate', 'n1.chain',
               '--cluster-key', 'n1.key']
    for certificate, key, more, error in (
            ('rsa', 'ec', [], 'does not match the certificate'), ('ec', 'rsa', [], 'does not match the certificate'),
            ('client-only', 'client-only', [], 'serverAuth'), ('ec', 'ec', ['--tls-ciphers', 'NONE'], 'tls.ciphers'),
            ('ec', 'ec', [*cluster, '--cluster-ca', 'root.pem', '--tls-client-ca', 'clients.pem'], 'act as nodes')):
        done = run(*serve, '--tls-certificate', certificate + '.pem', '--tls-key', key + '.key', *more)
        checks.check(f'no start with {certificate}.pem and {key}.key: {error}',
                     done.returncode == 2 and error in done.stderr, (done.returncode, done.stderr))


def listener(node):
    checks.check('an intermediate client CA is trusted with the chains below it',
                 not is_refused(node.https, 'direct') and not is_refused(node.https, 'deeper'))
    checks.check('its sibling is not', is_refused(node.https, 'n1'))
    cli = [BINARY, 'queue', 'list', '--endpoint', f'https://127.0.0.1:{node.https}', '--tls-ca', 'nodes.pem']
    checks.check('the CLI trusts an intermediate CA', run(*cli).returncode == 0)
    shutil.copy('direct.pem', 'mixed.pem')
    shutil.copy('rsa.key', 'mixed.key')
    checks.check('the CLI refuses a mismatched pair', run(*cli, '--client-certificate', 'mixed.pem').returncode == 2)
    got = [cipher(node.https, offered) for offered in
           (f'{WEAK}:ECDHE-RSA-AES256-SHA:AES256-GCM-SHA384:{STRONG}', WEAK)]
    checks.check('strong suites are preferred, others allowed', got == [STRONG, WEAK], got)


def renewal(node):
    install('rsa', 'ec')
    node.process.send_signal(signal.SIGHUP)
    checks.check('a mismatched renewal is logged, and the old pair stays',
                 wait(lambda: 'does not match the certificate' in node.log_tail(), 'the error')
                 and presents(node.https, 'rsa'))
    metrics = Client(node.admin).call('GET', '/metrics').body
    checks.check('it is counted', b'\nburrow_http_certificate_reload_failures_total 0' not in metrics
                 and b'\nburrow_http_certificate_reload_failures_total ' in metrics)
    install('ec', 'ec')
    node.process.send_signal(signal.SIGHUP)
    checks.check('a good renewal is used', wait(lambda: presents(node.https, 'ec'), 'the new certificate'))
    wait(lambda: 'certificate reloaded' in node.log_tail(), 'the log line')
    before = node.log_tail().count('certificate reloaded')
    node.process.send_signal(signal.SIGHUP)
    checks.check('SIGHUP reloads unchanged files too',
                 wait(lambda: node.log_tail().count('certificate reloaded') > before, 'another reload'))


def cluster_of_intermediate():
    with Cluster(2, ['--shards', '2', '--cluster-ca', 'nodes.pem']) as c:
        for m in c.members:
            m.arguments += ['--cluster-certificate', m.name + '.pem', '--cluster-key', m.name + '.key']
        c.grow()
        c.wait(lambda: c[1].ready() and all(n['load'] for n in c[1].ask('/admin/v1/load', 20)['nodes']), 60,
               'both nodes to report over the control transport')
        checks.check('nodes join with an intermediate CA alone', len(c[0].ask('/admin/v1/members')['members']) == 2)
        for port in (c[0].cluster, c[0].cluster + 1):
            try:
                with connect(port, 'direct') as stream:
                    got = stream.recv(1)
            except (ssl.SSLError, ConnectionError):
                got = b''
            checks.check(f'port +{port - c[0].cluster} refuses the certificate of a sibling CA', got == b'', got)
        c[0].send(signal.SIGHUP)
        checks.check('SIGHUP reloads the cluster certificates',
                     wait(lambda: 'certificates reloaded' in c[0].log_tail(100000), 'the reload'))


def main():
    with tempfile.TemporaryDirectory(prefix='burrow-certificates-') as directory:
        os.chdir(directory)
        certificates()
        refused_starts()
        install('rsa', 'rsa')
        with Node(https=directory, arguments=['--shards', '2', '--tls-client-ca', 'clients.pem']) as node:
            node.start()
            listener(node)
            renewal(node)
            node.kill()
            install('rsa', 'rsa')
            node.arguments += ['--tls-ciphers', 'ECDHE+AESGCM:ECDHE+CHACHA20']
            node.start()
            got = [cipher(node.https, WEAK), cipher(node.https, STRONG)]
            checks.check('tls.ciphers forbids other suites', got == [None, STRONG], got)
        cluster_of_intermediate()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
