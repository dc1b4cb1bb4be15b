#!/usr/bin/env test/python
"""The archive, unpacked by a plain user in minimal Debian roots that have none of Burrow's packages, and then
installed and upgraded as a systemd service with the manual's commands. Needs root.

usage: archive_test.py [--archive FILE] [SUITE...]      by default bookworm and trixie; the roots are kept in build/minimal
       --archive: by default deploy/package builds it around BURROW_BINARY
"""
import argparse
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable

from support.booted_debian import boot, minimal_root
from support.burrow_node import BINARY, ROOT, Checks, Client, Node
from support.cli_run import burrow
from support.manual_pages import block_with, blocks, read, replaced, run
from support.ports import free_ports
from support.waiting import eventually, wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

HOME = '/home/a user'
BUNDLES = {'Debian': '/etc/ssl/certs/ca-certificates.crt', 'Red Hat': '/etc/pki/tls/certs/ca-bundle.crt'}
FOREGROUND = 'burrow/bin/burrow serve'
checks = Checks()


def inside(root, script, *variables):
    """The command that runs a script in the root, as a user without a name. The mounts end with it."""
    enter = 'mount -t proc proc "$0/proc" && exec chroot --userspec=4711:4711 "$0" "$@"'
    return ['unshare', '--mount', 'sh', '-c', enter, root, 'env', '-i', '-C', HOME, f'HOME={HOME}',
            f'PATH={HOME}/bin:/usr/bin', *variables, 'bash', '-euc', script]


def unpack(root, archive):
    for directory in (HOME, '/usr/share/zoneinfo'):
        shutil.rmtree(root + directory, ignore_errors=True)
    os.makedirs(root + HOME)
    os.chown(root + HOME, 4711, 4711)
    for file in (archive, archive + '.sha256'):
        shutil.copy(file, root + HOME)
    with open(root + '/etc/hosts', 'w') as hosts:
        hosts.write('127.0.0.1 localhost receiver.test\n')
    with open(root + '/etc/nsswitch.conf', 'w') as services:
        services.write('hosts: mdns4_minimal [NOTFOUND=return] resolve [!UNAVAIL=return] files\n')
    script = 'sha256sum -c *.sha256; mkdir bin a:b; tar -xf *.tar.gz -C a:b; ln -s "$PWD"/a:b/*/bin/burrow bin; burrow --version'
    done = run(*inside(root, script))
    checks.check('the checksum matches, and the program runs through a link', done.returncode == 0, done.stderr)


def readme_examples(shell, http, sqs):
    addresses = {':8080': f':{http}', ':9324': f':{sqs}'}
    *_, send, work = block_with('README.md', 'first job').splitlines()
    checks.check("the README's curl example", 'HTTP/1.1 201' in run('sh', '-ec', replaced(send, addresses)).stdout)
    done = shell(work)
    checks.check('its worker', done.returncode == 0 and 'FIRST JOB' in done.stdout, done)
    checks.check('its boto3 example', 'hello' in run(sys.executable, '-c', replaced(blocks('README.md', 'python')[-1], addresses)).stdout)


def jobs_and_zones(shell, http):
    done = shell("burrow queue put a/b x; burrow work a/b --exit-when-empty -- sh -c 'env; cat /proc/$$/maps'")
    checks.check("a job has the system's libraries", 'libc.so' in done.stdout and 'LD_' not in done.stdout
                 and not any('a:b' in line for line in done.stdout.splitlines() if '.so' in line), done)
    response = Client(http).call('PUT', '/v1.0/a/b/~schedules/daily', {'cron': '0 9 * * * Asia/Kolkata', 'message': {'body': 'x'}})
    checks.check('time zones work without tzdata', b'T03:30:00' in response.body, response.body)


def environment_is_unchanged(shell: Callable[[str], subprocess.CompletedProcess[str]]) -> None:
    variables = {'spring.profiles.active=a b', 'log-level=debug', 'IFS=:', 'home=mine', 'EMPTY='}
    done = shell(f'burrow queue put a/env x >&2; env -i {shlex.join(variables)} bin/burrow work a/env '
                 '--endpoint "$BURROW_ENDPOINT" --exit-when-empty -- /usr/bin/env')
    checks.equal("a job has exactly the worker's environment",
                 {line for line in done.stdout.splitlines() if '=' in line and not line.startswith(('BURROW_', 'TRACEPARENT='))},
                 variables)


def trusted_cas(shell, http, certificates):
    with Receiver(certificates) as receiver:
        url = f'https://receiver.test:{receiver.port}/hook'
        response = Client(http).call('POST', '/v1.0/a/events/~subscriptions', {'url': url})
        Client(http).call('PUT', '/v1.0/a/events/1', b'x')
        checks.check('a webhook resolves a host name and trusts the CA', eventually(lambda: receiver.requests('/hook'), 30), response.body)
        done = shell(f'burrow work a/events --exit-when-empty --url {url}-worker')
        checks.check('so does a worker', receiver.requests('/hook-worker'), done)
    port, = free_ports(1)
    tls = ['--tls-certificate', certificates + '/http.pem', '--tls-key', certificates + '/http.key']
    with Node(arguments=['--sqs', f'https://127.0.0.1:{port}', *tls]) as other:
        other.start()
        done = shell(f'burrow status --endpoint https://receiver.test:{port}')
        checks.check('and the command line', done.returncode != 7 and 'certificate' not in done.stderr, done)


def serve(root, bundle, certificates):
    for directory in ('/etc/ssl', '/etc/pki', HOME + '/data'):
        shutil.rmtree(root + directory, ignore_errors=True)
    os.makedirs(os.path.dirname(root + bundle))
    shutil.copyfile(certificates + '/http-ca.pem', root + bundle)
    http, admin, sqs = free_ports(3)

    def shell(script):
        return run(*inside(root, script, f'BURROW_ENDPOINT=http://localhost:{admin}'))

    listeners = f'--http 127.0.0.1:{http} --admin 127.0.0.1:{admin} --sqs 127.0.0.1:{sqs}'
    with tempfile.NamedTemporaryFile() as log:
        node = subprocess.Popen(inside(root, f'exec burrow serve --data data {listeners} {" ".join(ALLOW_RECEIVER)}'), stdout=log, stderr=log)
        try:
            wait(lambda: 'ready in' in read(log.name) or node.poll() is not None, 'the node')
            if checks.check('the node starts', node.poll() is None, read(log.name)):
                checks.equal('its process has its name', read(f'/proc/{node.pid}/comm'), 'burrow\n')
                readme_examples(shell, http, sqs)
                jobs_and_zones(shell, http)
                environment_is_unchanged(shell)
                trusted_cas(shell, http, certificates)
        finally:
            node.terminate()
            checks.equal('it stops', node.wait(60), 0)


def service(suite, archive):
    code = read(ROOT + '/deploy/manual/install.md').split('```')[1::2]
    with tempfile.TemporaryDirectory(prefix='burrow-debian-') as scratch:
        root = scratch + '/root'
        run('cp', '-a', minimal_root(suite, systemd=True), root).check_returncode()
        home = pathlib.Path(root, 'root')
        for name, text in (('unpack', FOREGROUND), ('service', 'systemd-sysusers'), ('upgrade', 'daemon-reload')):
            block, = (block for block in code if text in block)
            (home / f'{name}.manual').write_text(block.replace(FOREGROUND, ''))
        (home / 'worker.manual').write_text(block_with('deploy/manual/worker-service.md', 'system-generators'))
        for version in ('first', 'second'):
            directory, name = home / version, f'burrow-{version}.tar.gz'
            directory.mkdir()
            shutil.copy(archive, directory / name)
            (directory / f'{name}.sha256').write_text(run('sha256sum', name, cwd=directory).stdout)
        boot(checks, root, ROOT + '/test/deploy/archive_steps.sh')


def build():
    return subprocess.run([ROOT + '/deploy/package', '--archive'], env={**os.environ, 'BURROW_BINARY': BINARY}, check=True,
                          stdout=subprocess.PIPE, text=True).stdout.splitlines()[-1]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--archive')
    parser.add_argument('suites', nargs='*', default=['bookworm', 'trixie'])
    options = parser.parse_args()
    if not checks.check('the archive can be tested', os.geteuid() == 0, 'needs root'):
        return
    archive = options.archive or build()
    names = run('tar', '-tf', archive).stdout
    for name in ('manual/index.html', 'systemd/burrow.service', 'completions/burrow.bash', 'licenses/libc6/copyright',
                 'systemd/zone.conf.example', 'prometheus/alerts.yml', 'horizon/', 'sqs-import/sqs-import'):
        checks.check(f'it contains {name}', f'/share/{name}\n' in names)
    with tempfile.TemporaryDirectory() as certificates:
        burrow('cert', 'server', 'receiver.test', '--out', certificates).check_returncode()
        for suite in options.suites:
            root = minimal_root(suite)
            unpack(root, archive)
            for system, bundle in BUNDLES.items():
                print(f'-- {suite}, with the CAs where {system} has them')
                serve(root, bundle, certificates)
            print(f'-- {suite}, as a service')
            service(suite, archive)


if __name__ == '__main__':
    main()
    sys.exit(checks.finish())
