#!/usr/bin/env -S test/python --debian
"""A node's certificate expires. Its data links stay open, but after a pause its control links cannot return.

usage: control_expiry_test.py"""
import datetime
import signal
import sys
import time
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from support.burrow_cluster import Cluster
from support.burrow_node import Checks
from support.control_links import PATIENCE, await_links, doctor, freeze, link_warnings, missing_links
from support.large_cluster import use_certificates
from support.waiting import eventually
from support.zone_cluster import metric

checks = Checks()


def shorten_certificate(member, path):
    """Lets the node's certificate expire in a few seconds. Returns that time, or None if the node was too slow to load it."""
    old, expiry = x509.load_pem_x509_certificate(path.read_bytes()), int(time.time()) + 4
    builder = x509.CertificateBuilder(old.issuer, old.subject, old.public_key(), old.serial_number, old.not_valid_before,
                                      datetime.datetime.utcfromtimestamp(expiry), list(old.extensions))
    ca_key = serialization.load_pem_private_key(path.with_name('ca.key').read_bytes(), None)
    path.write_bytes(builder.sign(ca_key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))
    member.send(signal.SIGHUP)
    return expiry if eventually(lambda: metric(member, 'burrow_certificate_expiry_seconds') == expiry, 4) else None


def main():
    with Cluster(3, ['--shards', '2', '--auth-stale', '5']) as cluster:
        use_certificates(cluster)
        cluster.form()
        await_links(cluster, 'the cluster to form')
        expired, path = cluster[2], Path(cluster.directory, 'certificates/n3.pem')
        valid = path.read_bytes()
        expiry = cluster.wait(lambda: shorten_certificate(expired, path), PATIENCE, 'n3 to load the certificate')
        freeze(cluster, expired)
        cluster.wait(lambda: time.time() > expiry + 1, PATIENCE, 'the certificate to expire')
        expired.send(signal.SIGCONT)

        rejected, own = ('n3', 'its certificate was rejected: certificate has expired'), "this node's certificate has expired"
        expected = [[rejected], [rejected], [('n1', own), ('n2', own)]]
        eventually(lambda: [link_warnings(one) for one in cluster.members] == expected, 30)
        checks.equal('both ends warn, with the peer and the reason', [link_warnings(one) for one in cluster.members], expected)
        checks.equal('the metric counts the missing links', missing_links(cluster), [1, 1, 2])
        checks.equal('with auth = none every node stays ready', [one.ready() for one in cluster.members], [True] * 3)
        checks.equal('and none reports stale keys', [metric(one, 'burrow_auth_stale') for one in cluster.members], [0] * 3)
        found = {(one['severity'], one.get('node'), one['object']) for one in doctor(cluster[0]) if one['check'] == 'links'}
        checks.check('doctor also reports the link of two other nodes',
                     {('bad', name, f'n3 ({expired.address})') for name in ('n1', 'n2')} <= found, found)

        path.write_bytes(valid)
        expired.send(signal.SIGHUP)
        await_links(cluster, 'the links to return with a valid certificate')
        checks.check('the metric returns to 0', eventually(lambda: missing_links(cluster) == [0, 0, 0]))
        checks.equal('doctor finds the links in order', [one['severity'] for one in doctor(cluster[0]) if one['check'] == 'links'], ['ok'])
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
