#!/usr/bin/env test/python
"""`burrow cert`: a CA, what it signs, what it refuses, and what is on the disk afterwards. usage: cert_test.py"""
import json
import os
import shutil
import socket
import ssl
import stat
import subprocess
import sys
import tempfile

from support.burrow_node import Checks, Node
from support.cli_run import burrow
from support.ports import free_ports

PLACE = tempfile.mkdtemp(prefix='burrow-cert-')
AT = os.path.join(PLACE, 'certs')


def shown(done):
    return f'exit {done.returncode}, out {done.stdout[-500:]!r}, err {done.stderr[-300:]!r}'


def read(*name):
    with open(os.path.join(AT, *name), 'rb') as f:
        return f.read()


def facts(name):
    return json.loads(burrow('cert', 'show', os.path.join(AT, name), '--output', 'json').stdout)


def mode(name):
    return stat.S_IMODE(os.stat(os.path.join(AT, name)).st_mode)


def making(checks):
    done = burrow('cert', 'ca', '--out', AT)
    checks.check('a CA is made in a directory that was not there', done.returncode == 0 and 'ca.pem' in done.stdout,
                 shown(done))
    done = burrow('cert', 'node', 'node-1.a', '--ca', AT, '--out', AT)
    checks.check('it signs for a node', done.returncode == 0 and 'node-1.a.key  (a secret)' in done.stdout, shown(done))
    checks.check('keys are for their owner alone', mode('ca.key') == 0o600 and mode('node-1.a.key') == 0o600,
                 f"{mode('ca.key'):o} {mode('node-1.a.key'):o}")
    done = burrow('cert', 'node', 'b', '--ca', AT, '--out', os.path.join(AT, 'b'))
    checks.check('elsewhere it lays the CA beside the node\'s files', done.returncode == 0
                 and read('b', 'ca.pem') == read('ca.pem') and not os.path.exists(os.path.join(AT, 'b', 'ca.key')),
                 shown(done))
    left = [n for n in os.listdir(AT) if n.endswith('.new')]
    checks.check('nothing half is left', not left, left)


def showing(checks):
    ca, node = facts('ca.pem')[0], facts('node-1.a.pem')[0]
    checks.check('a node\'s certificate says whose it is', node['names'] == ['node-1.a'] and not node['ca']
                 and node['issuer'] == ca['subject'] and node['within_dates'], node)
    checks.check('the CA is one, for ten years', ca['ca'] and ca['issuer'] == ca['subject']
                 and int(ca['until'][:4]) - int(ca['from'][:4]) in (9, 10), ca)
    done = burrow('cert', 'show', os.path.join(AT, 'node-1.a.pem'))
    checks.check('and in words', 'for       node-1.a' in done.stdout and 'kind      node' in done.stdout, shown(done))
    if shutil.which('openssl'):
        done = subprocess.run(['openssl', 'verify', '-x509_strict', '-purpose', 'sslclient', '-CAfile',
                               os.path.join(AT, 'ca.pem'), os.path.join(AT, 'node-1.a.pem')], capture_output=True,
                              text=True, timeout=30)
        checks.check('openssl verifies it strictly', done.returncode == 0, shown(done))
    for name, path, code in [('a key is not shown', 'node-1.a.key', 1), ('a file that is not there', 'nothing.pem', 3)]:
        done = burrow('cert', 'show', os.path.join(AT, path))
        checks.check(name, done.returncode == code and 'PRIVATE' not in done.stdout + done.stderr, shown(done))


def several(checks):
    """Nodes, servers and clients, each with the files that they need; --keep is for starts that come again."""
    nodes, http = os.path.join(PLACE, 'nodes'), os.path.join(PLACE, 'http')
    done = burrow('cert', 'node', 'n1', 'n2', '--ca', AT, '--out', nodes)
    checks.check('several nodes at once', done.returncode == 0
                 and sorted(os.listdir(nodes)) == ['ca.pem', 'n1.key', 'n1.pem', 'n2.key', 'n2.pem', 'secret-keys'],
                 shown(done))
    done = burrow('cert', 'server', 'localhost', '127.0.0.1', '::1', '--ca', http, '--out', nodes)
    again = burrow('cert', 'client', 'till-7', 'anna@shop', '--ca', http, '--out', nodes)
    checks.check('servers and clients have one CA, whose key stays apart', done.returncode == again.returncode == 0
                 and 'http-ca.key' in os.listdir(http) and 'http-ca.key' not in os.listdir(nodes), shown(again))
    kinds = [json.loads(burrow('cert', 'show', os.path.join(nodes, n + '.pem'), '--output', 'json').stdout)[0]
             for n in ('ca', 'n1', 'http', 'till-7')]
    checks.check('each says what it is for', [k['kind'] for k in kinds] == ['CA', 'node', 'server', 'client']
                 and kinds[3]['subject'] == 'CN=till-7', kinds)
    checks.equal('a server shows its addresses', kinds[2]['names'], ['localhost', '127.0.0.1', '::1'])
    before = {n: open(os.path.join(nodes, n), 'rb').read() for n in os.listdir(nodes)}
    kept = [burrow('cert', *words, '--out', nodes, '--keep') for words in (
        ('node', 'n1', 'n2', '--ca', AT), ('server', 'localhost', '--ca', http), ('client', 'till-7', '--ca', http))]
    checks.check('--keep leaves what is there', [k.returncode for k in kept] == [0] * 3
                 and before == {n: open(os.path.join(nodes, n), 'rb').read() for n in os.listdir(nodes)})
    for name in ('../x', 'http', '', 'a b', '-x'):
        done = burrow('cert', 'client', '--out', nodes, '--', name)
        checks.check(f'"{name}" is no client\'s name', done.returncode == 2 and 'name' in done.stderr, shown(done))


def refusing(checks):
    before = read('node-1.a.key')
    done = burrow('cert', 'node', 'node-1.a', '--ca', AT, '--out', AT)
    checks.check('nothing is written over', done.returncode == 5 and '--force' in done.stderr
                 and read('node-1.a.key') == before, shown(done))
    done = burrow('cert', 'node', 'node-1.a', '--ca', AT, '--out', AT, '--force', '--days', '1')
    checks.check('unless it is meant', done.returncode == 0 and read('node-1.a.key') != before, shown(done))
    before = read('ca.key')
    done = burrow('cert', 'ca', '--out', AT)
    checks.check('least of all a CA', done.returncode == 5 and read('ca.key') == before, shown(done))
    for name, code, text, *arguments in [
            ('no place to put it', 2, '--out', 'ca'),
            ('no CA named', 2, '--ca', 'node', 'c', '--out', AT),
            ('a name that is none', 2, 'a node name must be', 'node', 'Big Name', '--ca', AT, '--out', AT),
            ('a path for a name', 2, 'a node name must be', 'node', '../x', '--ca', AT, '--out', AT),
            ('the name of the CA\'s files', 2, 'another name', 'node', 'ca', '--ca', AT, '--out', AT),
            ('days that are none', 2, '--days', 'node', 'c', '--ca', AT, '--out', AT, '--days', '0'),
            ('longer than the CA', 5, 'expires before', 'node', 'c', '--ca', os.path.join(PLACE, 'short'), '--out', AT),
            ('no CA there', 3, 'burrow cert ca', 'node', 'c', '--ca', PLACE, '--out', AT),
            ('a key of another CA', 5, 'does not match its certificate', 'node', 'c', '--ca',
             os.path.join(PLACE, 'mixed'), '--out', AT)]:
        if name == 'longer than the CA':
            burrow('cert', 'ca', '--out', os.path.join(PLACE, 'short'), '--days', '3')
        if name.startswith('a key of another'):
            shutil.copytree(AT, os.path.join(PLACE, 'mixed'))
            shutil.copy(os.path.join(PLACE, 'short', 'ca.key'), os.path.join(PLACE, 'mixed', 'ca.key'))
        done = burrow('cert', *arguments)
        checks.check(f'refused: {name}', done.returncode == code and text in done.stderr, shown(done))
    checks.check('and none of them left a file', not [n for n in os.listdir(AT) if n.startswith('c.')], os.listdir(AT))
    nowhere = os.path.join(PLACE, 'file')
    open(nowhere, 'w').close()
    done = burrow('cert', 'ca', '--out', nowhere)
    checks.check('a file in the place of the directory', done.returncode == 1 and 'error:' in done.stderr, shown(done))


def helping(checks):
    for verb in ('ca', 'client', 'node', 'server', 'show'):
        done = burrow('cert', verb, '--help')
        checks.check(f'cert {verb} --help begins with an example', done.returncode == 0
                     and done.stdout.startswith(f'  burrow cert {verb} '), shown(done))
    done = burrow('completion', 'candidates', '--', 'cert', '')
    checks.check('the shell completes them',
                 done.stdout.split() == ['ca', 'client', 'node', 'secrets', 'server', 'show'], shown(done))
    for words in (['cert', 'show', ''], ['cert', 'node', 'a', '--ca', ''], ['cert', 'ca', '--out', '']):
        done = burrow('completion', 'candidates', '--', *words)
        checks.check(f'files after {" ".join(words)}', done.stdout.split() == [':files'], shown(done))


def version_taken(port, highest):
    """Which version of TLS the port speaks with a node of the cluster that knows none above `highest`."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.maximum_version = False, highest
    context.load_verify_locations(os.path.join(AT, 'ca.pem'))
    context.load_cert_chain(os.path.join(AT, 'node-1.a.pem'), os.path.join(AT, 'node-1.a.key'))
    try:
        with socket.create_connection(('127.0.0.1', port), 10) as plain, context.wrap_socket(plain) as secure:
            return secure.version()
    except OSError:
        return None


def serving(checks):
    burrow('cert', 'node', 'n1', '--ca', AT, '--out', AT)
    port = free_ports(1)[0]
    files = [f'--cluster-{flag}={os.path.join(AT, name)}' for flag, name in (
        ('certificate', 'n1.pem'), ('key', 'n1.key'), ('ca', 'ca.pem'))]
    with Node(arguments=['--cluster', f'127.0.0.1:{port}', *files]) as node:
        node.start()
        for name, at in (('control', port), ('peer', port + 1)):
            taken = [version_taken(at, highest) for highest in (ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2)]
            checks.check(f'the {name} port speaks TLS 1.3 and nothing older', taken == ['TLSv1.3', None], taken)


def main():
    checks = Checks()
    try:
        making(checks)
        showing(checks)
        several(checks)
        refusing(checks)
        helping(checks)
        serving(checks)
    finally:
        shutil.rmtree(PLACE, ignore_errors=True)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
