#!/usr/bin/env test/python
"""Nodes that change their addresses, host names in settings, and what a node serves while it waits.

A node that uses names runs in a private mount namespace, where a hosts file of the test's is the only source of names.
usage: addresses_test.py [--full]     prints `N passed, N failed`"""
import http.client
import os
import signal
import ssl
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client
from support.cli_run import burrow
from support.ports import free_ports

checks = Checks()
PATIENCE = 90
SMALL = ('--shards', '2')
MESSAGE = '/v1.0/shop/orders/m1'
OWN_NAMES = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/nsswitch.conf && shift 2 && exec "$@"'


def use_cluster_tls(c):
    at = c.directory + '/certs'
    burrow('cert', 'ca', '--out', at).check_returncode()
    burrow('cert', 'node', *(m.name for m in c.members), '--ca', at, '--out', at).check_returncode()
    for m in c.members:
        m.arguments += ['--cluster-certificate', f'{at}/{m.name}.pem', '--cluster-key', f'{at}/{m.name}.key',
                        '--cluster-ca', at + '/ca.pem']


def set_names(m, records):
    """Gives the node these names. The file is rewritten in place, because it is mounted. With None it is a FIFO
    that has no writer, so every lookup blocks."""
    hosts, order = m.data + '.hosts', m.data + '.nsswitch'
    if not m.prefix:
        with open(order, 'w', encoding='ascii') as f:
            f.write('hosts: files\n')
        m.prefix = ['unshare', '--map-root-user', '--mount', '--propagation', 'private', 'sh', '-c', OWN_NAMES, 'sh',
                    hosts, order]
    if records is None:
        os.mkfifo(hosts)
        return
    with open(hosts, 'w', encoding='ascii') as f:
        f.writelines(f'{address} {name}\n' for name, address in records)


def call(m, port, path, method='GET', body=None, **more):
    """The response, or None if there is none."""
    client = Client(port, 10, m.host, **more)
    try:
        return client.call(method, path, body)
    except (OSError, http.client.HTTPException):
        return None
    finally:
        client.close()


def status(*arguments, **more):
    response = call(*arguments, **more)
    return response and response.status


def await_ready(c):
    c.wait(lambda: all(m.ready() for m in c.members), PATIENCE, 'all nodes to be ready')


def await_log(c, m, text):
    c.wait(lambda: text in m.log_tail(1 << 20), PATIENCE, f'"{text}" in the log of {m.name}')


def put_message(c):
    await_ready(c)
    c.wait(lambda: status(c[0], c[0].http, MESSAGE + '?ttl=0', 'PUT', b'kept') in (200, 201, 204), PATIENCE, 'a put')


def check_serves(c, what):
    await_ready(c)
    for m in c.members:
        c.wait(lambda m=m: status(m, m.http, MESSAGE) == 200, PATIENCE, f'the message at {m.name}')
    checks.equal(what, [call(m, m.http, MESSAGE).json()['body'] for m in c.members], ['kept'] * 3)


def await_members(c, addresses):
    def shown(m):
        page = m.ask('/admin/v1/members')
        return page and page['complete'] and [(n['cluster'], n['answers']) for n in page['members']]
    c.wait(lambda: all(shown(m) == [(a, 'ok') for a in addresses] for m in c.members), PATIENCE,
           f'every node to list {addresses}')


def await_stored_addresses(c):
    """`burrow members` shows a new address before the map that contains it has been stored."""
    def stored(m):
        with open(os.path.join(m.data, 'CLUSTER'), 'rb') as file:
            return file.read()
    c.wait(lambda: all(other.address.encode() in stored(m) for m in c.members for other in c.members), PATIENCE,
           'every node to store the new addresses')


def kill_all(c, number=signal.SIGKILL):
    for m in c.members:
        m.send(number)
    for m in c.members:
        m.process.wait(PATIENCE)


def check_waiting(c, m, what):
    c.wait(lambda: status(m, m.http, '/healthz/live') == 200, PATIENCE, f'liveness of {m.name}')
    checks.equal(f'{what}: live, not ready, no service',
                 [status(m, m.admin, '/healthz/live'), status(m, m.http, '/healthz/live', 'HEAD'),
                  status(m, m.http, '/healthz/ready'), status(m, m.http, MESSAGE, 'PUT', b'x' * 300_000),
                  status(m, m.admin, '/admin/v1/status'), status(m, m.http, '/metrics')],
                 [200, 200, 503, 503, 503, 404])
    checks.check(f'{what}: metrics', b'\nburrow_node_starting 1' in call(m, m.admin, '/metrics').body)


def new_addresses(tls):
    label = 'TLS' if tls else 'plain'
    with Cluster(3, SMALL) as c:
        if tls:
            use_cluster_tls(c)
        c.form()
        put_message(c)
        kill_all(c)
        for i, m in enumerate(c.members):
            m.host = f'127.0.0.{11 + i}'
        # n1 only knows a name whose lookup never returns, and n3 only knows n2.
        set_names(c[0], None)
        c[0].start('--join', f'stuck.test:{c[1].cluster}')
        c.wait(lambda: status(c[0], c[0].admin, '/healthz/live') == 200, PATIENCE, 'the admin listener of n1')
        checks.check(f'{label}: the admin listener opens first', status(c[0], c[0].http, '/healthz/live') != 200)
        check_waiting(c, c[0], f'{label}, without a majority')
        c[1].start('--join', ','.join(m.address for m in c.members))
        c[2].start('--join', c[1].address)
        check_serves(c, f'{label}: the nodes find each other on new addresses')
        checks.check(f'{label}: the node no longer counts as starting',
                     b'\nburrow_node_starting 0' in call(c[0], c[0].admin, '/metrics').body)
        await_members(c, [m.address for m in c.members])
        await_stored_addresses(c)
        kill_all(c, signal.SIGTERM)
        checks.equal(f'{label}: a stuck lookup does not keep a node from stopping', c[0].process.returncode, 0)
        for m in c.members:
            m.start()
        check_serves(c, f'{label}: the new addresses are remembered without join')


def swapped_addresses():
    with Cluster(3, SMALL) as c:
        c.form()
        put_message(c)
        kill_all(c)
        c[0].cluster, c[1].cluster, c[2].cluster = c[1].cluster, c[2].cluster, c[0].cluster
        c.form()
        check_serves(c, 'each node restarts on the old address of another')
        await_members(c, [m.address for m in c.members])


def host_names(tls):
    label = 'TLS' if tls else 'plain'
    with Cluster(3, SMALL if tls else (*SMALL, '--insecure-cluster')) as c:
        if tls:
            use_cluster_tls(c)
        names = [f'{m.name}.test:{m.cluster}' for m in c.members]

        def records(first):
            return [(f'{m.name}.test', f'127.0.0.{first + i}') for i, m in enumerate(c.members)]
        for m, name in zip(c.members, names):
            set_names(m, [])
            m.start('--cluster', name, '--join', ','.join(names), '--bootstrap-expect', '3')
        await_log(c, c[0], 'cannot resolve n1.test')
        check_waiting(c, c[0], f'{label}, before its name exists')
        for m in c.members:
            set_names(m, records(21))
        put_message(c)
        await_members(c, names)

        # Everything moves. n1 first sees stale records of the others, and they cannot resolve n1 at all.
        kill_all(c)
        set_names(c[0], records(31)[:1] + records(21)[1:])
        for m in c.members[1:]:
            set_names(m, records(31)[1:])
        for m, name in zip(c.members, names):
            m.start('--cluster', name)
        check_waiting(c, c[0], f'{label}, with stale records')
        set_names(c[0], records(31))
        c.wait(c[0].ready, PATIENCE, 'n1 to resolve the others again')
        for m in c.members[1:]:
            set_names(m, records(31))
        check_serves(c, f'{label}: names are resolved again')
        await_members(c, names)


def names_in_join_only():
    """`cluster` has addresses. The cluster forms through one name per node and moves through one name for all."""
    with Cluster(3, SMALL) as c:
        for i, m in enumerate(c.members):
            m.host, m.cluster = f'127.0.0.{41 + i}', c[0].cluster
        for m in c.members:
            set_names(m, [(f'{n.name}.test', n.host) for n in c.members])
            m.start('--join', ','.join(f'{n.name}.test:{n.cluster}' for n in c.members), '--bootstrap-expect', '3')
        put_message(c)
        kill_all(c)
        for i, m in enumerate(c.members):
            m.host = f'127.0.0.{51 + i}'
        for m in c.members:
            set_names(m, [('all.test', n.host) for n in c.members])
            m.start('--join', f'all.test:{m.cluster}')
        check_serves(c, 'one name in join stands for all nodes')


def waiting_with_keys():
    """An empty node that waits to be let in, with keys and with HTTPS on listeners that are given by name."""
    with Cluster(2, SMALL) as c:
        m, at = c[0], c.directory + '/certs'
        m.host = '127.0.0.61'
        burrow('cert', 'server', m.host, '--out', at).check_returncode()
        tls = {'context': ssl.create_default_context(cafile=at + '/http-ca.pem')}
        set_names(m, [('web.test', m.host)])
        m.start('--join', c[1].address, '--auth', 'keys', '--http', f'https://web.test:{m.http}',
                '--admin', f'https://web.test:{m.admin}', '--tls-certificate', at + '/http.pem',
                '--tls-key', at + '/http.key')
        c.wait(lambda: status(m, m.http, '/healthz/live', **tls) == 200, PATIENCE, 'liveness over HTTPS')
        checks.equal('with keys, metrics need a credential', status(m, m.admin, '/metrics', **tls), 401)
        page = call(m, m.admin, '/metrics', token='unverified', **tls).body.decode()
        checks.equal('a key that cannot be verified yet is shown one gauge',
                     [line for line in page.splitlines() if not line.startswith('#')], ['burrow_node_starting 1'])
        c[1].start('--auth', 'keys')
        c.wait(lambda: status(m, m.http, '/healthz/ready', **tls) == 200, PATIENCE, 'n1 to be let in')
        checks.equal('once it is ready, keys are verified',
                     status(m, m.admin, '/metrics', token='unverified', **tls), 401)


def sqs_while_waiting():
    """The AWS SDKs retry a 503 only if they can parse it."""
    port, = free_ports(1)
    with Cluster(3, (*SMALL, '--sqs', f'127.0.0.1:{port}')) as c:
        m = c[0]
        m.start('--join', ','.join(other.address for other in c.members), '--bootstrap-expect', '3')
        c.wait(lambda: status(m, port, '/healthz/live') == 200, PATIENCE, 'liveness of n1')
        for listener, at in (('SQS', port), ('native', m.http)):
            for protocol, body, headers, expected in (
                    ('query', 'Action=ListQueues', {'Content-Type': 'application/x-www-form-urlencoded'}, b'<Code>ServiceUnavailable<'),
                    ('JSON', '{}', {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.ListQueues'}, b'"__type"')):
                response = Client(at).call('POST', '/', body, headers)
                checks.check(f'a waiting node gives a {protocol} request on the {listener} listener an SQS error',
                             response.status == 503 and expected in response.body, response.body)


def bad_settings():
    with Cluster(1) as c:
        for line, text in (('cluster = two words:7700', 'HOST:PORT'), ('join = n1/x:7700', 'HOST:PORT'),
                           ('cluster = 127.example.test:7700', 'not a loopback address'),
                           ('http = 127.example.test:8080', 'not a loopback address')):
            with open(c.directory + '/conf', 'w', encoding='ascii') as f:
                f.write(line + '\n')
            done = burrow('config', 'check', c.directory + '/conf')
            checks.check(f'refused: {line}', done.returncode == 2 and text in done.stderr, done.stderr)


def name_that_never_resolves():
    with Cluster(1, ('--insecure-cluster',)) as c:
        set_names(c[0], [])
        c[0].start('--cluster', f'typo.test:{c[0].cluster}')
        code = c[0].process.wait(PATIENCE)
        checks.check('a name that never resolves is a configuration error',
                     code == 2 and 'error: cluster: cannot resolve typo.test' in c[0].log_tail(), c[0].log_tail())


def main():
    cases = [(bad_settings,), (new_addresses, False), (host_names, True), (names_in_join_only,), (waiting_with_keys,),
             (sqs_while_waiting,)]
    if '--full' in sys.argv:
        cases += [(new_addresses, True), (host_names, False), (swapped_addresses,), (name_that_never_resolves,)]
    for case, *arguments in cases:
        try:
            case(*arguments)
        except RuntimeError as problem:
            checks.check(case.__name__, False, str(problem))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
