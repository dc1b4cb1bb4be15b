#!/usr/bin/env test/python
"""Three nodes with TLS on every port restart and reload their certificates, while clients write and connect.

usage: tls_restarts_test.py [RESTARTS]     by default 3; the part `tsan` runs this under ThreadSanitizer"""
import concurrent.futures
import contextlib
import http.client
import os
import re
import signal
import ssl
import sys
import threading

from support.burrow_cluster import Cluster
from support.burrow_node import Checks
from support.cli_run import burrow
from support.cluster_load import Writers, names_stored
from support.large_cluster import use_certificates

checks = Checks()
PATIENCE = 120
EXPIRY_METRICS = ('burrow_certificate_expiry_seconds', 'burrow_http_certificate_expiry_seconds')


def gauge(member, name):
    page = member.admin_client().call('GET', '/metrics').body.decode()
    return float(re.search(rf'^{name} (\S+)$', page, re.M)[1])


def use_tls(cluster):
    """Returns the directory of all certificates."""
    directory = cluster.directory + '/certificates'
    use_certificates(cluster)
    burrow('cert', 'server', '127.0.0.1', '--out', directory).check_returncode()
    for member in cluster.members:
        member.scheme = 'https://'
        member.context = member.admin_context = ssl.create_default_context(cafile=directory + '/http-ca.pem')
        member.arguments += ['--tls-certificate', directory + '/http.pem', '--tls-key', directory + '/http.key']
    return directory


def renew(cluster, directory, days):
    """Replaces every certificate and key, but not the CAs."""
    staging = f'{cluster.directory}/renewed-{days}'
    flags = ('--ca', directory, '--out', staging, '--days', str(days))
    burrow('cert', 'node', *(member.name for member in cluster.members), *flags).check_returncode()
    burrow('cert', 'server', '127.0.0.1', *flags).check_returncode()
    for name in ('http', *(member.name for member in cluster.members)):
        for file in (name + '.pem', name + '.key'):
            os.replace(f'{staging}/{file}', f'{directory}/{file}')


def connect_and_reload(member, lock, stop):
    """Keeps handshakes and reloads running at the same time. Returns the number of handshakes."""
    handshakes = 0
    for _ in range(100_000):
        if stop.wait(0.1):
            break
        with lock, contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(member.client()) as client:
            if client.call('GET', '/healthz/ready').status == 200:  # so it already handles the signal
                handshakes += 1
                member.send(signal.SIGHUP)
    return handshakes


def is_healthy(cluster):
    return cluster.settled() and all(gauge(member, 'burrow_control_links') == 2 for member in cluster.members)


def expiries(cluster):
    return [gauge(member, name) for member in cluster.members for name in EXPIRY_METRICS]


def renew_and_restart(cluster, directory, number, lock):
    member, before = cluster[number % 3], expiries(cluster)
    renew(cluster, directory, 300 - number)
    with lock:
        status = member.kill(signal.SIGKILL if number % 2 else signal.SIGTERM, PATIENCE)
        member.start()
    checks.equal(f'restart {number + 1}: the exit status', status, -signal.SIGKILL if number % 2 else 0)
    cluster.wait(lambda: is_healthy(cluster), PATIENCE, f'restart {number + 1}')
    checks.check(f'restart {number + 1}: all nodes use the new certificates',
                 cluster.wait(lambda: all(new < old for new, old in zip(expiries(cluster), before)), PATIENCE, 'the reloads'))


def main(restarts):
    stop, locks = threading.Event(), [threading.Lock() for _ in range(3)]
    with Cluster(3, ['--shards', '2']) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        directory = use_tls(cluster)
        cluster.form()
        cluster.wait(lambda: is_healthy(cluster), PATIENCE, 'three voters')
        writers = Writers([member.endpoint for member in cluster.members], threads=3, pause=0.01)
        reloaders = [pool.submit(connect_and_reload, member, lock, stop) for member, lock in zip(cluster.members, locks)]
        try:
            for number in range(restarts):
                written = writers.count()
                cluster.wait(lambda: writers.count() >= written + 50, PATIENCE, 'more messages')
                renew_and_restart(cluster, directory, number, locks[number % 3])
        finally:
            stop.set()
            writers.stop()
        checks.check('every node had new connections and reloads', all(one.result() > 0 for one in reloaders))
        checks.equal(f'all {writers.count()} confirmed messages are stored', writers.acknowledged - set(names_stored(cluster[0].endpoint)), set())
        checks.equal('all nodes stop in order', [member.kill(signal.SIGTERM, PATIENCE) for member in cluster.members], [0] * 3)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main(int(sys.argv[1]) if sys.argv[1:] else 3))
