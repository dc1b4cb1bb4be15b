#!/usr/bin/env test/python
"""The image and both Compose files in a real Docker engine, with the commands of the README and the manual.

The engine runs in namespaces that the test creates, without a registry: debootstrap creates the base image, and the
build unpacks the tested program instead of compiling one. Needs root, and micromamba for Compose 2.

usage: container_test.py [CASE...]     prints `N passed, N failed`
"""
import contextlib
import json
import os
import re
import resource
import signal
import ssl
import sys
import traceback
from pathlib import Path

import yaml

from support.booted_debian import minimal_root
from support.burrow_node import ROOT, Checks, Client, Node
from support.cases import selected
from support.cli_run import burrow
from support.conda_tools import conda_tools
from support.manual_pages import block_with, blocks, pasted, run, scratch_directory, section
from support.waiting import eventually, wait
from chaos import net
from node import damage_test as damage
from docker_engine import Engine, create_clone

INSTALL, COMPOSE = 'deploy/manual/install.md#Run in a container', 'deploy/manual/compose.md'
README_BUILD, README_RUN = section('README.md#In a container').split('```')[1].strip().splitlines()
IMAGE_USER = '10001:10001'
CERTIFICATES = ('-v', 'certs:/certs')
OPEN_FILES = min(20000, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
checks = Checks()


class Host:
    """The machine of a user who has a clone and Docker."""

    def __init__(self, engine, clone):
        self.engine, self.docker, self.clone = engine, engine.docker, clone

    def shell(self, script, what, directory=''):
        done = pasted(checks, script, f'{self.clone}/{directory}', what, seconds=600, **self.engine.environment)
        done.check_returncode()
        return done.stdout

    def start(self, name, *words):
        """Starts a container whose health is checked every second."""
        self.docker('run', '--detach', '--name', name, '--health-interval=1s', *words).check_returncode()

    def banner(self, name):
        """All that the container has printed when it is ready, or has exited."""
        wait(lambda: 'ready in' in self.engine.logs(name) or not self.engine.inspect(name)['State']['Running'],
             f'the banner of {name}', 120, 0.3)
        return self.engine.logs(name)

    def is_healthy(self, name):
        return eventually(lambda: self.engine.inspect(name)['State']['Health']['Status'] == 'healthy', 120, 0.3)

    def check_health(self, name):
        """Runs the image's health check once."""
        return self.docker('exec', name, *self.engine.inspect(name)['Config']['Healthcheck']['Test'][1:])

    def certify(self, *names):
        self.docker('run', '--rm', *CERTIFICATES, 'burrow', 'cert', 'server', *names, '--out', '/certs').check_returncode()


def call(credentials, port, key, method, path, body=None, headers=None):
    """A request from the host, with the CA and a key from this directory."""
    context = ssl.create_default_context(cafile=credentials / 'http-ca.pem')
    token = (credentials / f'{key}.key').read_text().strip() if key else None
    with contextlib.closing(Client(port, context=context, token=token)) as client:
        return client.call(method, path, body, headers)


def has_first_message(credentials, port=8443):
    with contextlib.suppress(OSError):
        return b'hello' in call(credentials, port, 'shop', 'GET', '/v1.0/shop/orders?detail=body').body
    return False


def check_first_steps(host, credentials, container, port=8443):
    checks.check(f"port {port} has the application's message", has_first_message(credentials, port))
    checks.equal('and requires a key', call(credentials, port, None, 'GET', '/v1.0/shop/orders').status, 401)
    admin = port + 1
    checks.check(f'port {admin} has the dashboard', b'<script' in call(credentials, admin, None, 'GET', '/ui/').body)
    cookie = call(credentials, admin, 'operator', 'POST', '/admin/v1/session', {}).headers['set-cookie'].partition(';')[0]
    checks.equal('the operator signs in', call(credentials, admin, None, 'GET', '/admin/v1/queues', None, {'Cookie': cookie}).status, 200)
    checks.equal('only the operator reads the metrics',
                 [call(credentials, admin, key, 'GET', '/metrics').status for key in ('operator', 'shop', None)], [200, 403, 401])
    published = host.engine.inspect(container)['HostConfig']['PortBindings'].values()
    checks.equal('the ports are on loopback', {one['HostIp'] for port in published for one in port}, {'127.0.0.1'})


def check_backup(host, container):
    done = host.docker('exec', container, 'burrow', 'backup', 'create', '/mnt/backups', '--incremental')
    verified = host.docker('run', '--rm', '--volumes-from', container, 'burrow', 'backup', 'verify', '/mnt/backups')
    checks.check('a backup reaches its volume', re.search('verdict +good', verified.stdout), (done, verified))


def docker_run(host):
    start, keys, send = blocks(INSTALL, 'sh')
    host.shell(start, 'a node starts')
    checks.check('it becomes healthy', host.is_healthy('burrow'))
    host.shell('umask 022\n' + keys + send, 'keys are created, and a container sends a message')
    files = ['shop.key', 'operator.key']
    checks.equal('other users of the host cannot read the keys', {Path(host.clone, name).stat().st_mode & 0o77 for name in files}, {0})
    checks.equal('and Git ignores them', run('git', '-C', ROOT, 'check-ignore', *files).stdout.split(), files)
    check_first_steps(host, Path(host.clone), 'burrow')
    checks.check('the banner names the published dashboard', 'dashboard    https://127.0.0.1:8444/ui' in host.banner('burrow'))
    checks.check('and nothing is ignored', 'settings:' not in host.banner('burrow'), host.banner('burrow'))
    check_backup(host, 'burrow')
    address = host.engine.inspect('burrow')['NetworkSettings']['Networks']['burrow']['IPAddress']
    for name in (address, 'queue.test'):
        done = host.docker('run', '--rm', '--network=burrow', f'--add-host=queue.test:{address}', '--volumes-from=burrow', 'burrow',
                           'queue', 'peek', 'shop/orders', f'--endpoint=https://{name}:8443', '--tls-ca=/certs/http-ca.pem')
        checks.check(f'the error says that the certificate lacks {name}',
                     f'does not have the name {name}.' in done.stderr and '--tls-ca' not in done.stderr, done)


def earlier_certificate(host):
    def read_files():
        for name in 'http-ca.pem', 'http.pem':
            host.docker('cp', f'earlier:/certs/{name}', host.clone).check_returncode()
            yield Path(host.clone, name).read_text()
    host.docker('run', '--name=earlier', '-v', 'burrow-certs:/certs', 'burrow', 'cert', 'server', 'localhost', '--out=/certs')
    before = list(read_files())
    host.shell(re.search('.* cert server .*', blocks(INSTALL, 'sh')[0])[0] + ' --force', 'an existing certificate is replaced')
    checks.equal('and its CA stays', [old == new for old, new in zip(before, read_files())], [True, False])


def compose_up(host, directory, text):
    """Runs the manual's first commands for a Compose file. Returns the directory of the credentials."""
    def configuration():
        return json.loads(host.docker('compose', '--profile=example', 'config', '--format=json', cwd=home).stdout)['services']
    home = Path(host.clone, directory)
    checks.equal('a node asks for 65536 open files',
                 {service['ulimits']['nofile'] for service in configuration().values() if 'ulimits' in service}, {65536})
    (home / '.env').write_text(re.search(r'`(\w+)=20000`', section(COMPOSE))[1] + f'={OPEN_FILES}\n')
    host.shell(block_with(COMPOSE, text), 'three commands lead to a first message')
    application = configuration()['application']
    checks.equal('the application has only its key and the CA',
                 (application.get('volumes'), [one['source'] for one in application['secrets']]), (None, ['shop.key', 'http-ca.pem']))
    checks.equal('other users of the host cannot read the keys', (home / 'credentials').stat().st_mode & 0o77, 0)
    return home / 'credentials'


def crash(host, container):
    before = host.engine.inspect(container)
    os.kill(before['State']['Pid'], signal.SIGKILL)
    wait(lambda: host.engine.inspect(container)['RestartCount'] > before['RestartCount'], 'the restart', interval=0.3)


def fail_disk(host, directory, service, container):
    """Makes one sync fail, with a file that can be removed. Only the marker then keeps the node down."""
    faults = Path(host.clone, 'faults')
    faults.mkdir(exist_ok=True)
    override = {'environment': {'LD_PRELOAD': '/shim.so', 'BURROW_SYNC_FAIL_FILE': '/faults/sync'},
                'volumes': [f'{faults}:/faults:ro', net.compiled(ROOT + '/test/support/slow_sync.c') + ':/shim.so:ro']}
    (faults / 'compose.yaml').write_text(yaml.safe_dump({'services': {service: override}}))
    host.shell(f'docker compose -f compose.yaml -f {faults}/compose.yaml up --wait', 'a node gets a disk that can fail', directory)
    (faults / 'sync').touch()
    host.docker('exec', container, 'burrow', 'queue', 'put', 'shop/other', 'lost')
    wait(lambda: host.engine.inspect(container)['RestartCount'], 'the failure', interval=0.3)
    (faults / 'sync').unlink()

    def refusals():
        return host.engine.logs(container).count('disk-failed exists')
    before = refusals()
    checks.check('after a failed sync, every start is refused', eventually(lambda: refusals() >= before + 2, 120, 0.3))


def one_node(host):
    directory, node = 'deploy/container/one-node', 'one-node-burrow-1'
    credentials = compose_up(host, directory, 'create-keys burrow')
    check_first_steps(host, credentials, node)
    checks.check('it has no key of the CA', host.docker('cp', node + ':/certs/http-ca.key', '-').returncode != 0)
    keys = {path: path.read_text() for path in credentials.iterdir()}
    host.shell('../create-keys burrow shop; ! ../create-keys burrow "a b/c" || exit 1', 'keys are created once, for valid names', directory)
    checks.equal('and the files stay', {path: path.read_text() for path in credentials.iterdir()}, keys)
    checks.check('a backup is scheduled', eventually(
        lambda: 'backup    never' not in host.docker('exec', node, 'burrow', 'status').stdout, 120, 1))
    crash(host, node)
    checks.check('the node returns after a crash', eventually(lambda: has_first_message(credentials), 120, 0.3))
    host.engine.stop()
    host.engine.start()
    checks.check('and with the engine', eventually(lambda: has_first_message(credentials), 120, 0.3))
    fail_disk(host, directory, 'burrow', node)
    host.shell(block_with(COMPOSE, 'one-node_marker'), 'the marker is deleted', directory)
    checks.check('and the node serves again', has_first_message(credentials))
    for _ in range(2):  # the second time, the volume has the backups of two clusters
        created = host.shell(block_with(COMPOSE, 'backup create'), 'a backup is created', directory)
        backup_id = re.search(r'^id +([\w-]+)', created, re.M)[1]
        checks.check('and listed', backup_id in host.shell(block_with(COMPOSE, 'backup list'), 'backups are listed', directory))
        host.shell(block_with(COMPOSE, 'one-node_data').replace('BACKUP_ID', backup_id), 'it is restored', directory)
        host.shell('burrow() { docker compose exec burrow burrow "$@"; }\n' + block_with('deploy/manual/restore.md', 'key enable'),
                   'its keys are enabled', directory)
        checks.check('and it has the message', has_first_message(credentials))
    host.shell('docker compose down -v\ndocker compose up --wait\n../create-keys burrow shop\ndocker compose run --rm application',
               'after a fresh start, the old keys are replaced', directory)
    checks.check("also the operator's", (credentials / 'operator.key').read_text() != keys[credentials / 'operator.key'])


def three_nodes(host):
    directory = 'deploy/container'
    credentials = compose_up(host, directory, 'create-keys n1')
    for number, port in enumerate((8443, 8543, 8643), 1):
        check_first_steps(host, credentials, f'container-n{number}-1', port)
    check_backup(host, 'container-n2-1')
    crash(host, 'container-n1-1')
    checks.check('a node returns after a crash', eventually(lambda: has_first_message(credentials), 120, 0.3))
    fail_disk(host, directory, 'n1', 'container-n1-1')
    checks.check('the others still serve', eventually(lambda: has_first_message(credentials, 8543), 120, 0.3))
    host.shell('docker compose run --rm application', 'also to the application', directory)
    checks.equal("the marker's volume has the manual's name", host.docker('volume', 'inspect', 'container_n1-marker').returncode, 0)


def earlier_image(host):
    """An image without /mnt/backups, like that of 0.7.0, meets today's Compose file."""
    directory = 'deploy/container'
    Path(host.clone, directory, '.env').write_text(f'BURROW_OPEN_FILES={OPEN_FILES}\n')
    script = Path(host.clone, directory, 'compile')
    current = script.read_text()
    try:
        script.write_text(current + 'rm -r "$2/volume/mnt"\n')
        host.shell(README_BUILD, 'an earlier image is built')
    finally:
        script.write_text(current)
    host.shell('docker compose run --detach --no-deps --name other --user 12345 n1 serve --data /tmp/other --shards 1',
               'a node starts as another user', directory)
    checks.check('and can write its marker', 'ready in' in host.banner('other'), host.banner('other'))
    host.docker('rm', '--force', 'other')
    host.shell('docker compose up --wait', 'the nodes start without a build', directory)
    host.shell('docker compose up --build --wait', 'and after one', directory)
    check_backup(host, 'container-n2-1')


def key_for_tests(host):
    for auth in 'none', 'keys':
        host.start('dev', '-e', 'BURROW_DEV=true', '-e', 'BURROW_AUTH=' + auth, '-p', '127.0.0.1:8081:8081', 'burrow')
        banner = host.banner('dev')
        variables = re.findall('^export (.*)', banner, re.M)
        done = host.docker('exec', *(f'--env={one}' for one in variables), 'dev', 'burrow', 'tenant', 'create', 'shop')
        checks.check(f'with auth={auth}, the variables work in the container', done.returncode == 0, done)
        create = re.search('docker exec .*', banner)[0].replace('CONTAINER', 'dev')
        printed = host.shell(f'{create}\nexport {" ".join(variables)} BURROW_KEY_FILE=test.key\n'
                             'burrow queue put shop/orders hello\nburrow tenant list', "the banner's command creates a key")
        checks.check('which works on the host', 'shop' in printed, printed)
        host.docker('rm', '--force', 'dev')


def worker_health(host):
    host.start('dev', '-e', 'BURROW_DEV=true', 'burrow')
    host.banner('dev')
    endpoint = f'--env=BURROW_ENDPOINT=http://{host.engine.inspect("dev")["NetworkSettings"]["IPAddress"]}:8081'
    for name, flags in (('worker', []), ('with-init', ['--init'])):
        host.start(name, endpoint, *flags, 'burrow', 'work', 'me/idle', '--url=http://127.0.0.1:8080/')
        checks.check(f'the container {name} is healthy', host.is_healthy(name), host.engine.inspect(name)['State'])
    host.start('member', endpoint, 'burrow', 'serve', '--bootstrap-expect=3', '--join=127.0.0.1:7700,127.0.0.1:7800,127.0.0.1:7900')
    wait(lambda: 'not in a cluster yet' in host.engine.logs('member'), 'the member', 60, 0.3)
    done = host.check_health('member')
    checks.check('a starting node with the same variable is not', done.returncode == 7 and 'This node is starting' in done.stderr, done)
    host.docker('kill', 'dev')
    checks.equal('nor is a worker without its node', host.check_health('worker').returncode, 7)


def node_for_tests(host):
    host.shell(README_RUN.replace('run --rm', 'run --rm --detach --name dev'), "the README's node starts")
    banner = host.banner('dev')
    checks.check('its banner has no address of all interfaces', '0.0.0.0' not in banner and '[::]' not in banner, banner)
    checks.check('but warns that it is open', 'INSECURE: authentication is off' in banner, banner)
    checks.check('the dashboard is where it says', 'dashboard    http://127.0.0.1:8081/ui' in banner
                 and Client(8081).call('GET', '/ui/').status == 200, banner)
    variables = '\n'.join(re.findall('^export .*', banner, re.M))
    printed = host.shell(f'{variables}\nburrow queue put me/jobs pasted\nburrow queue take me/jobs\nburrow queue show me/jobs',
                         'its variables work on the host')
    checks.check('and lead to the node', 'pasted' in printed and '0.0.0.0' not in printed, printed)
    checks.check('it becomes healthy', host.is_healthy('dev'))
    take, work = ('queue', 'take', 'me/idle', '--wait=60'), ('work', 'me/idle', '--url=http://127.0.0.1:8080/health')
    for words, name, status in ((take, 'SIGINT', 130), (take, 'SIGTERM', 143), (work, 'SIGTERM', 0)):
        host.start('command', '--network=container:dev', 'burrow', *words)
        process = host.engine.inspect('command')['State']['Pid']
        wait(lambda: 'socket:' in run('ls', '-l', f'/proc/{process}/fd').stdout, 'its first request', interval=0.2)
        host.docker('kill', '--signal', name, 'command')
        checks.equal(f'{name} ends {words[0]} as process 1', host.docker('wait', 'command').stdout, f'{status}\n')
        host.docker('rm', 'command')


def mistakes(host):
    done = host.docker('run', '--rm', 'burrow')
    checks.check('without a certificate, the error names both ways to start',
                 done.returncode == 2 and 'cert server' in done.stderr and 'BURROW_DEV=true' in done.stderr, done)
    for name, flags in (('closed', []), ('open', ['--image-defaults'])):
        host.start(name, '-p', '127.0.0.1::8080', 'burrow', 'serve', *flags, '--dev')
        warns = 'serve --image-defaults' in host.banner(name)
        try:
            serves = Client(int(host.docker('port', name, '8080').stdout.split(':')[1])).call('GET', '/health').status == 200
        except OSError:
            serves = False
        checks.equal(f'with {flags}, the port serves or a warning names the flag', (serves, warns), (bool(flags), not flags))
    host.start('member', 'burrow', 'serve', '--bootstrap-expect=3', '--join=127.0.0.1:7700,127.0.0.1:7800,127.0.0.1:7900')
    checks.check('a member says why it waits',
                 eventually(lambda: 'not in a cluster yet: 127.0.0.1:7800 is not responding' in host.engine.logs('member'), 60, 0.3))

    host.certify('localhost')
    own = Path(host.clone, 'own')
    burrow('cert', 'server', '127.0.0.1', '--out', str(own)).check_returncode()
    run('chown', '-R', IMAGE_USER, own).check_returncode()
    variables = ('-v', f'{own}:/own:ro', '-e', 'BURROW_TLS_CERTIFICATE=/own/http.pem', '-e', 'BURROW_TLS_KEY=/own/http.key')
    host.start('ignoring', *CERTIFICATES, *variables, '-e', 'BURROW_HTTP=0.0.0.0:8080', '-e', 'BURROW_INSECURE_HTTP=true', 'burrow')
    banner = host.banner('ignoring')
    checks.equal('each ignored variable is named with its flag', re.findall(r'(BURROW_\w+): .* is ignored.* (--[\w-]+)$', banner, re.M),
                 [('BURROW_HTTP', '--http'), ('BURROW_TLS_CERTIFICATE', '--tls-certificate'), ('BURROW_TLS_KEY', '--tls-key')])
    checks.check('the banner names no listener without TLS', 'INSECURE' not in banner, banner)
    host.start('own', *variables, '-p', '127.0.0.1:8443:8443', 'burrow')
    checks.check('without /certs/http.pem, the variables choose the certificate',
                 'ignored' not in host.banner('own') and call(own, 8443, None, 'GET', '/healthz/live').status == 200)


def health_check(host):
    host.certify('queue.example.org')
    definitions = Path(host.clone, 'definitions.yaml')
    definitions.write_text('burrow_definitions: 1\ntenants: [{tenant: shop}]\n')
    definitions.chmod(0o644)
    for what, words in {
        'another port': ('-e', 'BURROW_ADMIN=127.0.0.1:9000', 'burrow'),
        'TLS for another name, and definitions': ('-e', 'BURROW_ADMIN=https://0.0.0.0:8444', '-v', f'{definitions}:/d.yaml',
                                                  '-e', 'BURROW_DEFINITIONS=/d.yaml', 'burrow'),
        'TLS on a host name': ('--hostname=queue', '-e', 'BURROW_ADMIN=https://queue:8444', 'burrow'),
        "clients' variables": ('-e', 'BURROW_ENDPOINT=https://127.0.0.1:1', '-e', 'BURROW_KEY_FILE=/missing', '-e', 'BURROW_CONTEXT=x',
                               '-e', 'BURROW_TLS_CA=/missing', 'burrow'),
        'flags, and an init process': ('--init', 'burrow', 'serve', '--image-defaults', '--admin=127.0.0.1:9000', '--data=/tmp/data'),
        'a read-only node for tests': ('--read-only', '-e', 'BURROW_DEV=true', '-e', 'BURROW_ADMIN=0.0.0.0:9000', 'burrow'),
    }.items():
        host.start('node', *CERTIFICATES, *words)
        checks.check(f'the node is healthy with {what}', host.is_healthy('node'), host.engine.inspect('node')['State'])
        host.docker('rm', '--force', '--volumes', 'node')


def foreign_address(host):
    """The check verifies no certificate, so the key must not leave the container."""
    host.start('other', '-e', 'BURROW_DEV=true', 'burrow')
    key = Path(host.clone, 'foreign.key')
    data = re.search(r'data=(\S+)', host.banner('other'))[1]
    host.docker('cp', f'other:{data}/operator.key', key).check_returncode()
    key.write_text(key.read_text().replace('127.0.0.1', host.engine.inspect('other')['NetworkSettings']['IPAddress']))
    key.chmod(0o644)
    statuses = [host.docker('run', '--rm', '--network', network, '-v', f'{key}:/var/lib/burrow/operator.key', 'burrow',
                            'status', '--container').returncode for network in ('container:other', 'bridge')]
    checks.equal("the check connects to its container's address, but not to that of another", statuses, [0, 7])


def damaged_node(node):
    """Leaves a hole in one shard of a stopped node."""
    node.start()
    client = node.client()
    for name in ('needle-one', 'needle-two'):
        damage.put_alone(node, client, damage.VICTIM, name)
    damage.mark(node, client)
    node.kill()
    damage.flip_last(node, '.log', 'needle-one')
    damage.accepted(checks, node, 'a byte flipped by a test')
    node.kill()


def failing_health_check(host):
    with Node(arguments=damage.SMALL) as node:
        damaged_node(node)
        run('chown', '-R', IMAGE_USER, node.data).check_returncode()
        host.start('node', '-v', node.data + ':/var/lib/burrow', 'burrow', 'serve', *damage.SMALL)
        host.banner('node')
        done = host.check_health('node')
        checks.check('the check fails for a damaged shard', done.returncode == 1 and 'damaged 1' in done.stdout, done)
        host.docker('kill', '--signal=STOP', 'node')
        checks.equal('for a node that hangs', host.check_health('node').returncode, 7)
        host.docker('kill', 'node')
        for what, flags in (('has stopped', ['--volumes-from=node', '--env=BURROW_CONTEXT=x']), ('has never run', [])):
            checks.equal(f'for one that {what}', host.docker('run', '--rm', *flags, 'burrow', 'status', '--container').returncode, 7)


def main():
    cases = selected([docker_run, earlier_certificate, one_node, three_nodes, earlier_image, node_for_tests, key_for_tests, mistakes,
                      health_check, worker_health, foreign_address, failing_health_check])
    # These may download, which the test's own network would not allow.
    compose, base = conda_tools('docker-compose=2.26') + '/docker-compose', minimal_root('trixie')
    if reason := net.enter():
        checks.check('the test has namespaces of its own', False, reason)
        return checks.finish()
    with scratch_directory() as scratch, Engine(scratch + '/engine', compose) as engine:
        engine.import_image(base, 'mambaorg/micromamba:2-debian13')
        create_clone(scratch + '/clone')
        host = Host(engine, scratch + '/clone')
        host.shell(README_BUILD, 'the image is built')
        for case in cases:
            try:
                case(host)
            except Exception:
                logs = [f'{name}: {engine.logs(name)[-2000:]}' for name in engine.containers()]
                checks.check(case.__name__, False, '\n'.join([traceback.format_exc(), *logs]))
            engine.clear()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
