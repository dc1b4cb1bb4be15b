#!/usr/bin/env test/python
"""Backups in an object store: its rules, its failures, and the sources of credentials. Every address is on loopback.

usage: backup_s3_test.py [--full] [DRILL...]
"""
import contextlib
import json
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
from unittest import mock

from support.backup_drills import as_json, contents, fails, fill, job_after_running, metric, offline, run_drills
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Checks
from support.cli_run import remote
from support.object_store import ObjectStore, failure

checks = Checks()
TARGET = 's3://backups/burrow'
KEY = 'aws_access_key_id = EXAMPLEKEY\naws_secret_access_key = example-secret\n'


def write(path, text, encoding='utf-8'):
    with open(path, 'w', encoding=encoding, newline='') as f:
        f.write(text)
    return path


@contextlib.contextmanager
def cluster_with_store(size, options='', arguments=()):
    with ObjectStore() as store, Cluster(size) as c:
        config = write(c.directory + '/s3.conf', f'endpoint_url = {store.url}\n{KEY}{options}')
        for member in c.members:
            member.arguments += ['--shards', '2', '--backup-s3-config', config, '--backup-to', TARGET, '--backup-keep', '1', *arguments]
        c.grow() if size == 1 else c.form()
        c.wait(lambda: c.settled(size), 90, 'the cluster')
        fill(c[0], 'shop/orders', 100)
        yield c, store, config


def in_turn(method, *responses):
    """A fault that gives these responses to the next requests with this method."""
    left = list(responses)
    return lambda sent, key: left.pop(0) if left and sent == method and key else None


def rules_and_retries():
    with cluster_with_store(1, 'server_side_encryption = aws:kms\nsse_kms_key_id = alias/backups\n') as (c, store, config):
        node = c[0]
        store.fault = in_turn('PUT', failure(400, 'RequestTimeout'), 'cut', failure(503, 'SlowDown'))
        as_json(node, 'backup', 'create')
        checks.check('uploads survive a timeout, a cut and a 503, and ask for encryption',
                     {(one['x-amz-server-side-encryption'], one['x-amz-server-side-encryption-aws-kms-key-id']) for one in store.uploads}
                     == {('aws:kms', 'alias/backups')})
        until = time.monotonic() + 3
        store.fault = lambda method, key: time.monotonic() < until and failure(503, 'ServiceUnavailable')
        as_json(node, 'restore', '--tenant', 'shop', '--as', 'shop2')
        checks.check('a restore survives three seconds of 503', contents(node, 'shop2', 'orders') == contents(node, 'shop', 'orders'))
        as_json(node, 'restore', '--queue', 'shop/orders', '--as', 'copy')
        checks.check('a queue is restored', contents(node, 'shop', 'copy') == contents(node, 'shop', 'orders'))

        checks.equal('S3:// is a bucket too', as_json(node, 'backup', 'create', 'S' + TARGET[1:])['directory'], TARGET)
        for url in 'gs://b/p', 's3:/b/p':
            for words in ('backup', 'create'), ('backup', 'list'), ('backup', 'verify'), ('restore', '--tenant', 'shop', '--from'):
                done = remote(node, *words, url, cwd=c.directory)
                checks.check(f'{words}: {url} is no path', done.returncode != 0 and 's3://BUCKET' in done.stderr, done)

        store.fault = lambda method, key: failure(503, 'ServiceUnavailable')
        as_json(node, 'backup', 'create', '--no-wait')
        remote(node, 'backup', 'cancel')
        checks.check('a cancellation ends the retries', job_after_running(c, node)['state'] == 'cancelled')
        before = set(store.objects)
        store.fault = lambda method, key: not key and (200, b'<ListBucketResult></ListBucketResult>')
        fails(checks, 'an incomplete listing is an error', remote(node, 'backup', 'create'), 1, 'not a complete')
        checks.check('and deletes nothing', set(store.objects) == before)


def proxy_responses(responses=((404, b'404 page not found'), (200, b'<html>Back soon</html>'))):
    """A proxy responds in place of the store, to the first request that matches."""
    def interrupt(response, method, part):
        left = [response]
        store.fault = lambda sent, key: left.pop() if left and sent == method and (part in key if part else not key) else None
        return left

    with cluster_with_store(1) as (c, store, config):
        node = c[0]
        fill(node, 'shop/orders', 100, size=8000)  # large enough to be shared between backups
        as_json(node, 'backup', 'create')
        for status, body in responses:
            left = interrupt((status, body), 'GET', 'bodies/')
            done = remote(node, 'restore', '--tenant', 'shop', '--as', f'shop{status}', '--accept-loss')
            checks.check(f'a restore loses nothing to a {status}', done.returncode == 0 and not left
                         and contents(node, f'shop{status}', 'orders') == contents(node, 'shop', 'orders'), done)
            for method, part in ('GET', 'bodies/'), ('GET', ''), ('PUT', 'manifest'), ('DELETE', 'manifest'):
                left = interrupt((status, body), method, part)
                done = remote(node, 'backup', 'create', '--output', 'json')
                created = json.loads(done.stdout or '{}')
                checks.check(f'a backup survives a {status} to {method} {part or "of the listing"}',
                             done.returncode == 0 and not left and not created.get('damaged_objects') and
                             [key for key in store.objects if key.endswith(('.json', '.corrupt'))] == [f'burrow/{created["id"]}/manifest.json'], done)

        interrupt((413, b'<html>Too large</html>'), 'PUT', 'manifest')
        fails(checks, "a proxy's limit is not retried", remote(node, 'backup', 'create'), 1, 'HTTP 413')

        store.fault = lambda method, key: 'bodies/' in key and (404, b'')
        impatient = write(c.directory + '/impatient.conf', f'endpoint_url = {store.url}\n{KEY}retry_for = 1\n')
        restore = 'restore', '--from', TARGET, '--s3-config', impatient, '--data'
        fails(checks, 'a lasting 404 is a failure, and no loss', offline(*restore, c.directory + '/a', '--accept-loss'), 1, 'not an S3 response')
        store.fault = lambda method, key: None
        del store.objects[max(store.objects, key=lambda key: len(store.objects[key]))]
        fails(checks, "the store's own 404 is a missing object", offline(*restore, c.directory + '/b'), 5, 'is missing')


def other_proxy_responses():
    proxy_responses([(403, b''), (302, b''), (400, b'{"error": "no route"}')])


def stale_marker():
    with cluster_with_store(1) as (c, store, config):
        as_json(c[0], 'backup', 'create')
        name = next(key for key in store.objects if 'bodies/' in key)
        intact, marker = store.objects[name], name + '.corrupt'
        verify, listing = (('backup', verb, TARGET, '--s3-config', config) for verb in ('verify', 'list'))
        store.objects.update({name: intact[:-1], marker: b'is missing'})
        fails(checks, 'a truncated object is damaged', offline(*verify), 5, 'bytes instead of')
        checks.check('and stays marked', marker in store.objects)
        store.objects[name] = intact
        store.fault = lambda method, key: method == 'DELETE' and failure(403, 'AccessDenied')
        fails(checks, 'a key that cannot delete the marker still verifies', offline(*verify), 0, 'AccessDenied')
        fails(checks, 'the backup is then listed as damaged', offline(*listing), 8, 'damaged')
        store.fault = lambda method, key: None
        fails(checks, 'verify clears the marker of an intact object', offline(*verify), 0, 'unmarked  bodies/')
        fails(checks, 'and the backup is complete again', offline(*listing), 0, 'complete')


def denied_deletes(size=1):
    with cluster_with_store(size) as (c, store, _):
        as_json(c[0], 'backup', 'create')
        store.fault = lambda method, key: method == 'DELETE' and failure(403, 'AccessDenied')
        fails(checks, 'a backup warns of denied deletes', remote(c[0], 'backup', 'create'), 0, 'AccessDenied')
        c.wait(lambda: all(metric(member, 'burrow_backup_failing') == 1 for member in c.members), 60, 'the metric')
        fails(checks, 'so does the status', remote(c[-1], 'backup', 'status'), 8, 'AccessDenied')
        c[-1].kill()
        c[-1].start()
        c.wait(lambda: c[-1].ready() and metric(c[-1], 'burrow_backup_failing') == 1, 60, 'the metric after a restart')
        checks.check('and the doctor, also after a restart', 'AccessDenied' in remote(c[-1], 'doctor').stdout)
        store.fault = lambda method, key: None
        as_json(c[0], 'backup', 'create')
        c.wait(lambda: all(metric(member, 'burrow_backup_failing') == 0 for member in c.members), 60, 'the metric to clear')
        checks.check('the next backup deletes them', sum(key.endswith('manifest.json') for key in store.objects) == 1)


def denied_deletes_in_cluster():
    denied_deletes(3)


def failing_schedule():
    with cluster_with_store(1, 'retry_for = 1\n', ['--backup-every', '2s']) as (c, store, _):
        store.fault = lambda method, key: failure(500, 'InternalError')
        c.wait(lambda: metric(c[0], 'burrow_backup_failing') == 1, 60, 'the metric')
        checks.check('the doctor reports a failed scheduled backup', 'InternalError' in remote(c[0], 'doctor').stdout)


def files_and_credentials():
    with ObjectStore() as store, tempfile.TemporaryDirectory() as home:
        store.objects['burrow/bodies/x'] = b''

        def listing(text=None, encoding='utf-8', **variables):
            config = ['--s3-config', write(home + '/s3.conf', text, encoding)] if text is not None else []
            with mock.patch.dict(os.environ, {'HOME': home, **variables}):
                return offline('backup', 'list', TARGET, *config)

        def works(what, done):
            checks.check(what, done.returncode == 0, done.stderr)
        address = f'endpoint_url = {store.url}\n'
        quoted = f'; saved\r\n[default]\r\nENDPOINT_URL="{store.url}/" # ours\r\noutput = json\r\n' + \
            KEY.replace('= ', "= '").replace('\n', "'\r\n")
        for encoding in ('utf-8', 'utf-8-sig', 'utf-16'):
            works(f'a file with a section, quotes and CRLF in {encoding}', listing(quoted, encoding))
        works('a file for a shell', listing(f'export AWS_ENDPOINT_URL={store.url}\n' + KEY.replace(' = ', '=').replace('aws_', 'export AWS_')))
        fails(checks, 'a misspelt option', listing(address + KEY + 'regoin = x\n'), 3, 'line 4')
        fails(checks, 'an open quote', listing(address + 'region = "x\n'), 3, 'line 2')
        fails(checks, 'no credentials', listing(address), 3, 'no credentials')
        fails(checks, 'a wrong secret', listing(address + KEY.replace('example', 'wrong')), 1, 'SignatureDoesNotMatch')
        in_environment = {'AWS_ENDPOINT_URL': store.url, 'AWS_ACCESS_KEY_ID': 'EXAMPLEKEY', 'AWS_SECRET_ACCESS_KEY': 'example-secret'}
        works('the environment', listing(**in_environment))
        works("a file's key is not mixed with it", listing(KEY, **in_environment, AWS_SESSION_TOKEN='other'))
        works('a virtual host', listing(address.replace('127.0.0.1', 'localhost') + KEY + 's3 =\n  addressing_style = virtual\n'))
        checks.check('has the bucket in its name', 'backups.localhost' in store.hosts, store.hosts)

        token = write(home + '/token', store.web_token + '\n')
        role = {'AWS_ENDPOINT_URL': store.url, 'AWS_ENDPOINT_URL_STS': store.url, 'AWS_WEB_IDENTITY_TOKEN_FILE': token,
                'AWS_ROLE_ARN': 'arn:aws:iam::1:role/backup'}
        store.expired.add('ROLEKEY1')
        works('a web identity', listing(**role))
        checks.check('whose expired credentials are renewed', store.roles_assumed == 2, store.roles_assumed)
        write(token, 'revoked')
        refused = listing(**role)
        fails(checks, 'a refused token', refused, 1, 'InvalidIdentityToken')
        checks.check('is retried first', 'retrying' in refused.stderr, refused.stderr)

        os.mkdir(home + '/.aws')
        write(home + '/.aws/credentials', f'[default]\n{KEY.replace("example", "wrong")}[ops]\n{KEY}')
        write(home + '/.aws/config', f'[profile ops]\nregion = eu-west-1\nsso_region = x\n{address}')
        works('a profile in the files of the AWS CLI', listing(AWS_PROFILE='ops'))
        works('a profile that the file names', listing('profile = ops\n'))
        fails(checks, 'an unknown profile', listing(address, AWS_PROFILE='typo'), 3, 'no profile typo')
        write(home + '/.aws/config', '[default]\nrole_arn = arn:aws:iam::1:role/admin\nsource_profile = ops\n'
              f'[profile broken]\nregion = "x\n[profile ops]\ncredential_process = "/opt/my tools/login" --json\n{address}')
        works('an unused profile with a role', listing(**in_environment))
        works('a command with quotes, and a mistake in another profile', listing(AWS_PROFILE='ops'))
        fails(checks, 'that role when it is needed', listing(address), 3, 'has a role_arn')
        fails(checks, 'that mistake when it is needed', listing(address, AWS_PROFILE='broken'), 3, 'line 5')


def ca_bundle() -> None:
    """In a private mount namespace, the store's CA takes the place of the system's."""
    private = ['--map-root-user', '--mount', '--propagation', 'private']
    if subprocess.run(['unshare', *private, 'true'], capture_output=True).returncode != 0:
        checks.skip("ca_bundle excludes the system's CAs", 'needs a mount namespace')
        return
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as scratch:
        for name in 'store', 'other':
            offline('cert', 'server', '127.0.0.1', '--out', f'{scratch}/{name}').check_returncode()
        os.mkdir(system := scratch + '/system')
        shutil.copy(scratch + '/store/http-ca.pem', system + '/ca-certificates.crt')
        subprocess.run(['openssl', 'rehash', system], check=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(scratch + '/store/http.pem', scratch + '/store/http.key')
        with ObjectStore(tls) as store:
            for bundle, code, text in ('', 0, 'ID'), ('store/http-ca.pem', 0, 'ID'), ('other/http.pem', 1, 'certificate'):
                config = write(scratch + '/s3.conf', f'endpoint_url = {store.url}\n{KEY}' + (bundle and f'ca_bundle = {scratch}/{bundle}\n'))
                done = offline(*private, 'sh', '-c', 'mount --bind "$0" /etc/ssl/certs && exec "$@"', system,
                               BINARY, 'backup', 'list', TARGET, '--s3-config', config, program='unshare')
                fails(checks, f"a store that the system trusts, with ca_bundle = {bundle or 'unset'}", done, code, text)


if __name__ == '__main__':
    for name in [name for name in os.environ if name.startswith('AWS_') or name.lower().endswith('_proxy')]:
        del os.environ[name]
    sys.exit(run_drills(checks, [rules_and_retries, proxy_responses, stale_marker, denied_deletes, files_and_credentials, ca_bundle],
                        [other_proxy_responses, denied_deletes_in_cluster, failing_schedule]))
