#!/usr/bin/env test/python
"""Client certificates in the place of keys, on three nodes with TLS: which ones count, what else came with the request,
and that none of them is good between nodes. usage: client_certificate_test.py"""
import functools
import http.client
import json
import os
import shutil
import socket
import ssl
import subprocess
import sys

from support import cli_run
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Checks, Client, operator_token
from support.cli_run import burrow
from support.ports import free_ports

checks = Checks()
ORDERS = '/v1.0/shop/orders'
cli = functools.partial(cli_run.cli, timeout=60)


def make(*commands):
    for command in commands:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
        if done.returncode:
            raise RuntimeError(f'{command}: {done.returncode} {done.stderr}')


def certificates(at):
    """Those of the nodes, those of burrow cert client, and two that are signed elsewhere or over."""
    cert = [BINARY, 'cert']
    others = ['openssl', 'req', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes']
    make([*cert, 'ca', '--out', at], *([*cert, 'node', n, '--ca', at, '--out', at] for n in ('n1', 'n2', 'n3')),
         [*cert, 'server', '127.0.0.1', '--out', at],
         [*cert, 'client', 'till-7', 'nobody', 'boss', '--out', at],
         [*cert, 'client', 'till-7', '--out', at + '/other'],
         [*others, '-keyout', at + '/old.key', '-out', at + '/old.csr', '-subj', '/CN=till-7'],
         ['openssl', 'x509', '-req', '-in', at + '/old.csr', '-CA', at + '/http-ca.pem', '-CAkey', at + '/http-ca.key',
          '-CAcreateserial', '-days', '0', '-out', at + '/old.pem'])


def context_of(at, name=None):
    made = ssl.create_default_context(cafile=at + '/http-ca.pem')
    if name:
        made.load_cert_chain(f'{at}/{name}.pem', f'{at}/{name}.key')
    return made


def safe_client(member, at, name=None):
    return Client(member.https, 20, context=context_of(at, name))


def ask(member, at, name, method='GET', path=ORDERS, headers=None, body=None):
    """Status and body; of a refused handshake the reason."""
    client = safe_client(member, at, name)
    try:
        answer = client.call(method, path, body, headers or {})
        return answer.status, answer.body.decode()
    except ssl.SSLError as e:
        return 'refused', e.reason or str(e)
    except (OSError, http.client.HTTPException) as e:
        return 'broken', repr(e)
    finally:
        client.close()


def keys(c, at):
    done = cli(c[0], 'tenant', 'create', 'shop')
    checks.check('a tenant', done.returncode == 0, done.stdout + done.stderr)
    done = cli(c[0], 'key', 'create', 'shop', '--role', 'consumer', '--certificate', 'CN=till-7')
    checks.check('a key with a certificate shows no secret', done.returncode == 0 and 'CN=till-7' in done.stdout
                 and 'secret' not in done.stdout and 'brw_' not in done.stdout, done.stdout + done.stderr)
    key = done.stdout.split()[1]
    again = cli(c[1], 'key', 'create', 'shop', '--certificate', 'CN=till-7')
    checks.check('a certificate belongs to one key', again.returncode == 5 and key in again.stderr, again.stderr)
    for wrong in ('till-7', 'CN = till-7', 'cn=till-7', 'CN=till-7, O=Shop', 'CN=', 'O=x,'):
        done = cli(c[0], 'key', 'create', 'shop', '--certificate', wrong)
        checks.check(f'"{wrong}" is no subject', done.returncode == 2 and 'cert show' in done.stderr, done.stderr)
    done = cli(c[0], 'key', 'rotate', key)
    checks.check('there is no secret to rotate', done.returncode == 5 and 'cert client' in done.stderr, done.stderr)
    listed = json.loads(cli(c[2], 'key', 'list', 'shop', '--output', 'json').stdout)
    checks.check('the list shows whose it is', [k['certificate'] for k in listed] == ['CN=till-7'], listed)
    short = cli(c[0], 'key', 'create', 'shop', '--certificate', 'CN=short', '--expires', '3d').stdout.split()[1]
    said = json.loads(cli(c[1], 'doctor', '--output', 'json').stdout)
    found = [f['advice'] for f in said['findings'] if f['check'] == 'keys' and short in f['object']]
    checks.check('the doctor says how to make it last', len(found) == 1 and 'key delete' in found[0], said)
    again = [cli(c[0], 'key', 'delete', short), cli(c[0], 'key', 'create', 'shop', '--certificate', 'CN=short')]
    checks.check('and that works', all(done.returncode == 0 for done in again), again)
    cli(c[0], 'key', 'delete', short)
    return key


def roles(c, at):
    got = [ask(m, at, 'till-7', method, path, body=body)[0] for m in c.members
           for method, path, body in (('GET', ORDERS + '?on_empty=200', None), ('PUT', ORDERS + '/1', b'x'))]
    checks.check('it may what its role says, on every node', got == [200, 403] * 3, got)
    for name, wanted in ((None, (401, 'no valid key')), ('nobody', (401, 'not registered as a key')),
                         ('other/till-7', ('refused', 'UNKNOWN_CA')), ('old', ('refused', 'EXPIRED')),
                         ('http', ('refused', 'CERTIFICATE'))):
        got = ask(c[1], at, name)
        checks.check(f'{name or "no certificate"}: {wanted[0]}', got[0] == wanted[0] and wanted[1] in got[1], got)
    counted = Client(c[1].admin, token=operator_token(c[1].data)).call('GET', '/metrics').body
    checks.check('refusals are counted', b'burrow_auth_refused_total{reason="certificate"} 1' in counted)


def beside(c, at):
    """The first credential there is decides alone, and a certificate is the last."""
    made = json.loads(cli(c[0], 'key', 'create', 'shop', '--role', 'producer', '--output', 'json').stdout)
    token = made['token']
    bad = token[:-6] + 'aaaaaa'
    for name, headers in (('a bad bearer', {'Authorization': 'Bearer ' + bad}), ('a bad token', {'X-Auth-Token': bad}),
                          ('no credential at all', {'Authorization': 'Digest x=y'}),
                          ('a page', {'Origin': f'https://127.0.0.1:{c[0].https}'}),
                          ('a browser', {'Sec-Fetch-Site': 'none'})):
        got = ask(c[0], at, 'till-7', headers=headers)
        checks.check(f'{name} beside a good certificate: 401', got[0] == 401, got)
    got = [ask(c[0], at, 'till-7', method, path, {'Authorization': 'Bearer ' + token}, body)[0]
           for method, path, body in (('PUT', ORDERS + '/1', b'x'), ('GET', ORDERS, None))]
    checks.check('a good bearer counts, not the certificate', got == [201, 403], got)


def command(c, at):
    url, ca = f'https://127.0.0.1:{c[2].https}', ['--tls-ca', at + '/http-ca.pem']
    done = cli(c[2], 'queue', 'take', 'shop/orders', '--client-certificate', at + '/till-7.pem', *ca, endpoint=url)
    checks.check('the command shows one', done.returncode == 0 and 'x' in done.stdout, done.stdout + done.stderr)
    done = cli(c[2], 'queue', 'take', 'shop/orders', '--client-certificate', at + '/old.pem', *ca, endpoint=url)
    checks.check('and says why it is refused', done.returncode == 1 and 'expired' in done.stderr, done.stderr)
    shutil.copy(at + '/till-7.pem', at + '/alone.pem')
    done = cli(c[2], 'queue', 'list', 'shop', '--client-certificate', at + '/alone.pem', *ca, endpoint=url)
    checks.check('without its key it is of no use', done.returncode == 2 and 'alone.key' in done.stderr,
                 done.stderr)
    done = cli(c[2], 'key', 'create', '--role', 'operator', '--certificate', 'CN=boss')
    listed = cli(c[2], 'key', 'list', '--client-certificate', at + '/boss.pem', *ca,
                 endpoint=f'https://127.0.0.1:{c[2].safe_admin}')
    checks.check('operators may have one, too', done.returncode == 0 and listed.returncode == 0, listed.stderr)


def ended(c, at, key):
    """Each request checks the key, on connections that are open too; and a renewed certificate needs no new key."""
    client = safe_client(c[1], at, 'till-7')
    before = client.call('GET', ORDERS + '?on_empty=200').status
    cli(c[0], 'key', 'disable', key)
    after = client.call('GET', ORDERS)
    checks.check('a disabled key is refused on an open connection', before == 200 and after.status == 401
                 and b'disabled' in after.body, after.body)
    cli(c[0], 'key', 'enable', key)
    make([BINARY, 'cert', 'client', 'till-7', '--out', at, '--force'])
    got = ask(c[1], at, 'till-7', path=ORDERS + '?on_empty=200')
    checks.check('a new certificate of the same subject is let in', got[0] == 200, got)


def between_nodes(c, at):
    """On the ports of the cluster a certificate of clients or servers is no node's."""
    for name, welcome in (('till-7', False), ('http', False), ('n2', True)):
        for port in (c[0].cluster, c[0].cluster + 1):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            context.load_cert_chain(f'{at}/{name}.pem', f'{at}/{name}.key')
            try:
                with context.wrap_socket(socket.create_connection(('127.0.0.1', port), 20)) as stream:
                    stream.settimeout(1)
                    got = stream.recv(1)
            except TimeoutError:
                got = 'waits'  # for what a node says first
            except OSError as e:
                got = repr(e)
            let_in = got == 'waits' or (isinstance(got, bytes) and got != b'')
            checks.check(f'{name} on port {port - c[0].cluster} of the cluster: {"let in" if welcome else "refused"}',
                         let_in == welcome, got)


def one_authority(at):
    """Files that a node must not start with."""
    base = ['serve', '--data', at + '/data', '--http', 'https://127.0.0.1:0', '--admin', '127.0.0.1:0',
            '--tls-certificate', at + '/http.pem', '--tls-key', at + '/http.key']
    nodes = ['--cluster', f'127.0.0.1:{free_ports(1)[0]}', '--cluster-certificate', at + '/n1.pem', '--cluster-key',
             at + '/n1.key', '--cluster-ca', at + '/ca.pem']
    plain = ['serve', '--data', at + '/data', '--http', '127.0.0.1:0', '--admin', '127.0.0.1:0']
    with open(at + '/both.pem', 'w', encoding='ascii') as f:
        for name in ('http-ca', 'ca'):
            with open(f'{at}/{name}.pem', encoding='ascii') as one:
                f.write(one.read())
    for name, arguments, says in (
            ('the CA of the nodes signs clients', [*base, *nodes, '--tls-client-ca', at + '/ca.pem'],
             'signs node certificates'),
            ('one of two CAs does', [*base, *nodes, '--tls-client-ca', at + '/both.pem'], 'signs node certificates'),
            ('a certificate for a CA', [*base, '--tls-client-ca', at + '/till-7.pem'], 'not a CA certificate'),
            ('a CA that is not there', [*base, '--tls-client-ca', at + '/none.pem'], 'none.pem'),
            ('no address that could ask', [*plain, '--tls-client-ca', at + '/http-ca.pem'], 'tls.certificate')):
        done = burrow(*arguments, timeout=30)
        checks.check(f'no start: {name}', done.returncode == 2 and says in done.stderr + done.stdout
                     and not os.path.exists(at + '/data/rocks'), done.stderr[-400:])


def main():
    with Cluster(3, ['--auth', 'keys', '--shards', '8']) as c:
        at = c.directory + '/certs'
        certificates(at)
        ports = free_ports(6)
        for i, m in enumerate(c.members):
            m.https, m.safe_admin = ports[i], ports[3 + i]
            m.arguments += [f'--http=127.0.0.1:{m.http},https://127.0.0.1:{m.https}',
                            f'--admin=127.0.0.1:{m.admin},https://127.0.0.1:{m.safe_admin}',
                            '--tls-certificate', at + '/http.pem', '--tls-key', at + '/http.key',
                            '--tls-client-ca', at + '/http-ca.pem', '--cluster-ca', at + '/ca.pem',
                            '--cluster-certificate', f'{at}/{m.name}.pem', '--cluster-key', f'{at}/{m.name}.key']
        c.form()
        c.wait(lambda: all(m.ready() for m in c.members), 60, 'all to be ready')
        c.wait(c.settled, 60, 'three voters in every shard')
        key = keys(c, at)
        roles(c, at)
        beside(c, at)
        command(c, at)
        ended(c, at, key)
        between_nodes(c, at)
        one_authority(at)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
