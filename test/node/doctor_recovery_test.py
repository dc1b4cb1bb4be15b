#!/usr/bin/env test/python
"""The warnings of `burrow doctor` about certificates and requests end when their cause does.
usage: doctor_recovery_test.py
"""
import json
import os
import shutil
import signal
import socket
import sys
import tempfile

from support.burrow_node import BINARY, Checks, Client, Node
from support.manual_pages import run
from support.ports import free_ports
from support.waiting import wait

checks = Checks()


def problems(findings, check):
    return [(os.path.basename(f['object']), f['evidence']) for f in findings
            if f['check'] == check and f['severity'] != 'ok']


def current(node, check):
    return problems(Client(node.admin).call('GET', '/admin/v1/doctor').json()['findings'], check)


def issue_https(directory, days):
    run(BINARY, 'cert', 'server', '127.0.0.1', '--out', directory, '--days', str(days), '--force').check_returncode()


def renewals(node, directory):
    found = current(node, 'certificates')
    checks.check('an HTTPS certificate with five days left is a warning',
                 len(found) == 1 and found[0][0] == 'http.pem' and 'expires in' in found[0][1], found)
    issue_https(directory, 90)
    node.process.send_signal(signal.SIGHUP)
    checks.check('it ends with the renewal', wait(lambda: not current(node, 'certificates'), 'the renewal'))
    for name in ('http', 'n1'):
        key = f'{directory}/{name}.key'
        shutil.copy(key, key + '.good')
        with open(key, 'w', encoding='ascii') as f:
            f.write('half of a renewal')
        node.process.send_signal(signal.SIGHUP)
        found = wait(lambda: current(node, 'certificates'), 'the failed reload')
        checks.check(f'a broken {name}.key is a warning', found == [(name + '.pem', 'the changed files could not be loaded')],
                     found)
        os.replace(key + '.good', key)
        node.process.send_signal(signal.SIGHUP)
        checks.check('it ends when the files are valid', wait(lambda: not current(node, 'certificates'), 'the reload'))


def malformed_request(node):
    with socket.create_connection(('127.0.0.1', node.http)) as stream:
        stream.sendall(b'not HTTP\r\n\r\n')
        status = stream.recv(12)
    checks.check('a malformed request is no warning', status == b'HTTP/1.1 400' and not current(node, 'refusals'),
                 (status, current(node, 'refusals')))


def main():
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as directory:
        issue_https(directory, 5)
        run(BINARY, 'cert', 'ca', '--out', directory).check_returncode()
        run(BINARY, 'cert', 'node', 'n1', '--ca', directory, '--out', directory).check_returncode()
        with Node(https=directory, arguments=[
                '--shards', '2', '--cluster', f'127.0.0.1:{free_ports(1)[0]}', '--cluster-ca', directory + '/ca.pem',
                '--cluster-certificate', directory + '/n1.pem', '--cluster-key', directory + '/n1.key']) as node:
            node.start()
            checks.check('a node that is ready knows its leaders', Client(node.admin).call('GET', '/admin/v1/shards').json()['complete'])
            malformed_request(node)
            renewals(node, directory)
            node.kill(signal.SIGTERM)
            issue_https(directory, 5)
            found = problems(json.loads(run(BINARY, 'doctor', '--data', node.data, '--output', 'json').stdout)['findings'],
                             'certificates')
            checks.check('the certificate of a stopped node is checked too', [name for name, _ in found] == ['http.pem'], found)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
