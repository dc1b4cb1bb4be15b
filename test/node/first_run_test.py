#!/usr/bin/env test/python
"""deploy/run, the README's first command, with the built program: as root, through sudo and as a plain user.

It needs root. It runs in a mount namespace of its own, so its users, sudo rules and installed files disappear with it.
"""
import contextlib
import os
import pathlib
import pwd
import re
import shutil
import socket
import subprocess
import sys
import tempfile

from support.burrow_node import BINARY, FIXED_RESOURCES, ROOT, Checks, Client
from support.cli_run import burrow
from support.ports import free_ports
from support.waiting import eventually, wait

USER = 'burrow-test-user'
AS_ROOT = []
AS_USER = ['setpriv', f'--reuid={USER}', f'--regid={USER}', '--init-groups', '--']
WITH_SUDO = [*AS_USER, 'sudo', '--preserve-env']
checks = Checks()


def isolate(scratch):
    # In a container the temporary files are on an overlay, which cannot be the upper layer of another.
    layers = tempfile.mkdtemp(dir=scratch)
    subprocess.run(['mount', '-t', 'tmpfs', 'tmpfs', layers], check=True)
    for target in ('/etc', '/usr/local', '/var/log'):
        upper, work = tempfile.mkdtemp(dir=layers), tempfile.mkdtemp(dir=layers)
        os.chmod(upper, 0o755)
        subprocess.run(['mount', '-t', 'overlay', '-o', f'lowerdir={target},upperdir={upper},workdir={work}', 'overlay',
                        target], check=True)
    subprocess.run(['/usr/sbin/useradd', '--user-group', '--no-create-home', USER], check=True)
    with open('/etc/sudoers', 'w') as rules:
        rules.write(f'Defaults !fqdn, !use_pty, !syslog\n{USER} ALL=(ALL) NOPASSWD:SETENV: ALL\n')


def private_clone(scratch, owner):
    """The scripts and the program in a home directory, with the modes that umask 077 gives."""
    clone = tempfile.mkdtemp(dir=scratch) + '/my clone'
    shutil.copytree(ROOT + '/deploy', clone + '/deploy')
    shutil.copy(ROOT + '/CMakeLists.txt', clone)
    shutil.copy(BINARY, clone + '/burrow')
    subprocess.run(['chmod', '-R', 'go=', clone], check=True)
    subprocess.run(['chown', '-R', owner + ':', os.path.dirname(clone)], check=True)
    return clone


class Run:
    """deploy/run in a clone. Without `built` it would build, which fails, because the clone has no sources."""

    def __init__(self, clone, prefix, *options, umask=0o022, built=True, **variables):
        self.http, self.admin = free_ports(2)
        self.log = tempfile.TemporaryFile('w+')
        environment = {'PATH': os.environ['PATH'], **FIXED_RESOURCES, **variables}
        if built:
            environment['BURROW_BINARY'] = 'burrow'
        self.process = subprocess.Popen(
            [*prefix, 'deploy/run', '--http', f'127.0.0.1:{self.http}', f'--admin=127.0.0.1:{self.admin}', '--shards=4',
             *options], cwd=clone, env=environment, umask=umask, stdin=subprocess.DEVNULL, stdout=self.log,
            stderr=self.log)
        wait(lambda: self.process.poll() is not None or '\nready in ' in self.output(), 'deploy/run')

    def output(self):
        return os.pread(self.log.fileno(), 100000, 0).decode()

    def close(self):
        self.process.terminate()
        self.process.wait(60)


def serves_twice(name, clone, prefix, umask, user):
    for step in ('first', 'second'):
        with contextlib.closing(Run(clone, prefix, umask=umask)) as run:
            if not checks.check(f'{name}: the {step} run serves', run.process.poll() is None, run.output()):
                return
            client = Client(run.http)
            if step == 'first':
                client.call('PUT', '/v1.0/demo/jobs/first', b'hello')
            else:
                taken = client.call('DELETE', '/v1.0/demo/jobs?limit=1&detail=body')
                checks.check(f'{name}: it has the message of the first', taken.body == b'["hello"]', taken.body)
    owner = pwd.getpwuid(os.stat(clone + '/burrow-data/SYNCED').st_uid).pw_name
    checks.check(f'{name}: the node ran as {user}', owner == user, owner)
    checks.check(f'{name}: the home stays private', os.stat(os.path.dirname(clone)).st_mode & 0o77 == 0)


def refuses(name, text, clone, prefix, *options, **variables):
    with contextlib.closing(Run(clone, prefix, *options, built=False, **variables)) as run:
        is_early = not os.path.exists(clone + '/build') and 'install:' not in run.output()
        checks.check(f'{name} is reported before the build',
                     run.process.poll() == 1 and text in run.output() and is_early, run.output())


def check_refusals(scratch, clone):
    with socket.create_server(('127.0.0.1', free_ports(1)[0])) as occupied:
        address = f'127.0.0.1:{occupied.getsockname()[1]}'
        refuses('a port in use', address, clone, AS_ROOT, '--sqs', address)
        refuses('a port in use from a variable', address, clone, AS_ROOT, BURROW_ZAQAR=address)
        with open(scratch + '/burrow.conf', 'w') as config:
            config.write(f'[limits]\r\nmax_body = 2MiB\r\nhttp.idle = 9\r\n[]\r\nSQS = {address}  # comment\r\n')
        refuses('a port in use from a file', address, clone, AS_ROOT, '--config', config.name)
    for option, text in ('--htpp=127.0.0.1:0', 'did you mean --http'), ('--sqs=9324', 'HOST:PORT'), ('--sqs=0.0.0.0:0', '--insecure-http'):
        with contextlib.closing(Run(clone, AS_ROOT, option)) as run:
            checks.check(f'the node itself refuses {option}', run.process.poll() == 2 and text in run.output(), run.output())
    refuses('a private file', 'cannot read', clone, AS_ROOT, '--config', 'deploy/burrow.conf.example')
    refuses('a ports file in a private directory', 'cannot create', clone, AS_ROOT, '--ports-file', 'ports.json')
    refuses('a directory with other files', 'cannot write', clone, AS_ROOT, '--data', 'deploy')
    checks.check('that directory keeps its owner', os.stat(clone + '/deploy').st_uid == 0)
    with contextlib.closing(Run(clone, AS_ROOT)) as run:
        refuses('a data directory in use', 'another node', clone, AS_ROOT)
        target = tempfile.mkdtemp(dir=scratch)
        shutil.chown(target, 'burrow')
        backup = burrow('backup', 'create', target + '/1', '--endpoint', f'http://127.0.0.1:{run.admin}')
        checks.check('a node below a private home makes a backup', backup.returncode == 0, backup.stderr)


def check_other_systems(scratch, clone):
    """Each system has only a few standard tools, and programs that print what its own would."""
    bare = {'uname': 'Linux', 'apt-get': 'install: called'}
    current = {**bare, 'g++': '16.2.0', 'cmake': 'cmake version 4.10.0'}
    for name, programs, reason in (('macOS', {'uname': 'Darwin'}, 'only on Linux'),
                                   ('a bare Debian', bare, 'deploy/toolchain'),
                                   ('an old g++', {**current, 'g++': '12.2.0'}, 'g++ 16 or later, but the PATH has 12.2.0\nNothing'),
                                   ('an old CMake', {**current, 'cmake': 'cmake version 3.25.1'}, 'needs:\n  CMake 4.4 or later'),
                                   ('a system without apt', {'uname': 'Linux'}, 'Ninja')):
        path = pathlib.Path(tempfile.mkdtemp(dir=scratch))
        for tool in ('bash', 'cat', 'dirname', 'grep', 'sed', 'sort'):
            (path / tool).symlink_to(shutil.which(tool))
        for tool, output in programs.items():
            (path / tool).write_text(f'#!/bin/sh\necho "{output}"\n')
            (path / tool).chmod(0o755)
        with contextlib.closing(Run(clone, AS_ROOT, built=False, PATH=str(path))) as run:
            checks.check(f'{name} gets the commands for the container, and no change', run.process.poll() == 1 and reason in run.output()
                         and 'BUILD=quick' in run.output() and not os.path.exists(clone + '/burrow-data'), run.output())


def check_paths(of_root, of_user):
    def applies(name, clone, prefix, folder, *options):
        pathlib.Path(clone, folder, name).write_text(f'burrow_definitions: 1\ntenants: [{{tenant: {os.path.basename(name)}}}]')
        with contextlib.closing(Run(clone, prefix, '--definitions', name, *options)) as run:
            checks.check(f'definitions {name} are applied', eventually(lambda: 'applied 1 change' in run.output(), 5), run.output())
            return os.listdir(clone)
    applies('in-a-private-home', of_root, AS_ROOT, '.')
    pathlib.Path(of_root, 'burrow-data/in-both').write_text('not definitions')
    applies('in-both', of_root, AS_ROOT, '.')
    applies('deploy/beside-new-data', of_root, AS_ROOT, '.', '--data', 'new-data', '--disk-failure-marker', 'failed')
    os.symlink('deploy/manual', of_user + '/link')
    applies(of_user + '/link/../behind-a-link', of_user, AS_USER, '.')
    applies('for-tests', of_user, AS_USER, '.', '--dev', '--sqs=127.0.0.1:0', '--zaqar=127.0.0.1:0')
    subprocess.run([*AS_USER, 'sh', '-ec', './burrow cert secrets --out .; echo [] >issuers'], cwd=of_user, check=True, capture_output=True)
    files = applies('beside-the-caller', of_user, AS_USER, '.', '--auth', 'keys,oidc', '--oidc-issuers=issuers',
                    '--secret-key-file', 'secret-keys', '--keys-to', 'deploy', '--ports-file', 'ports.json')
    checks.check('the ports are written beside the caller', 'ports.json' in files, files)
    echo = subprocess.run([*AS_USER, 'env', 'BURROW_BINARY=/bin/echo', 'deploy/run', '--http=127.0.0.1:0', '--admin=127.0.0.1:0',
                           '--keys-to', '.'], cwd=of_user, capture_output=True, text=True)
    checks.check("--keys-to . is the caller's directory", echo.stdout.endswith(f'--keys-to {of_user}\n'), echo)


def check_test_node(clone):
    def data_of(*options, **variables):
        """The directory from which the node serves, or its error."""
        with contextlib.closing(Run(clone, AS_USER, '--sqs=127.0.0.1:0', '--zaqar=127.0.0.1:0', *options, **variables)) as run:
            named = re.search(f'as the user {USER}, with the data in {re.escape(clone)}/([a-z-]+)', run.output())
            return named[1] if named and run.process.poll() is None else run.output()

    def data_of_test_nodes():
        return {data_of('--dev'), data_of('--dev=true'), data_of('--dev', 'TRUE'), data_of(BURROW_DEV='1')}
    checks.equal('a first node for tests uses the usual directory', data_of_test_nodes(), {'burrow-data'})
    checks.equal('an ordinary node takes it over', data_of(), 'burrow-data')
    checks.equal('a node for tests then has its own', data_of_test_nodes(), {'burrow-data-dev'})
    checks.equal('--dev false is an ordinary node', data_of('--dev', 'false', BURROW_DEV='true'), 'burrow-data')
    for output in data_of('--dev', '--data', clone + '/burrow-data'), data_of('--dev', BURROW_DATA=clone + '/burrow-data'):
        checks.check('a directory that the user names is not replaced', 'real node' in output or 'did not create' in output, output)
    for name in 'burrow-data', 'burrow-data-dev':
        shutil.rmtree(f'{clone}/{name}', ignore_errors=True)


def main(scratch):
    isolate(scratch)
    of_root, of_user = private_clone(scratch, 'root'), private_clone(scratch, USER)
    check_other_systems(scratch, of_root)
    check_test_node(of_user)
    serves_twice('root', of_root, AS_ROOT, 0o077, 'burrow')
    serves_twice('root after sudo -i', of_root, ['env', 'SUDO_USER=' + USER], 0o022, 'burrow')
    serves_twice('a user', of_user, AS_USER, 0o277, USER)
    serves_twice("root in a user's clone", of_user, AS_ROOT, 0o027, 'burrow')
    refuses("another user's data", 'cannot write', of_user, AS_USER)
    serves_twice('sudo', of_user, WITH_SUDO, 0o077, USER)
    service_data = scratch + '/service'
    subprocess.run(['cp', '-a', of_root + '/burrow-data', service_data], check=True)
    refuses("a service's data", 'cannot write', of_user, WITH_SUDO, '--data', service_data)
    check_refusals(scratch, of_root)
    check_paths(of_root, of_user)
    return checks.finish()


if __name__ == '__main__':
    if len(sys.argv) > 1:
        sys.exit(main(sys.argv[1]))
    if subprocess.run(['unshare', '--mount', 'true'], capture_output=True).returncode != 0:
        checks.skip('deploy/run', 'needs root, to create a mount namespace')
        print('0 passed, 0 failed')
        sys.exit(0)
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as directory:
        os.chmod(directory, 0o755)
        sys.exit(subprocess.run(['unshare', '--mount', sys.executable, __file__, directory]).returncode)
