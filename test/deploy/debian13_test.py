#!/usr/bin/env test/python
"""Burrow on Debian 13, in a root that debootstrap creates and systemd-nspawn enters. It tests the commit HEAD.
Needs root and micromamba.

usage: debian13_test.py [--root DIR] [STEP...]     prints `N passed, N failed`
  run       deploy/run installs, builds and serves
  check     test/check.sh passes
  package   deploy/package builds a package, which passes package_test.py on a bare Debian 13
  image     the Dockerfile's commands lay out an image from its build context, and the program in it runs; likewise with
            BUILD=quick, which uses the build of `run`
  data      a data directory moves between that program and this machine's, in both directions
The default is all steps. The root is kept with its packages, build trees and compiler cache, so a later run compiles
only what changed. It is BURROW_DEBIAN13_ROOT, or else build/debian13. Delete it to start from a bare system again.
"""
import argparse
import glob
import hashlib
import os
import re
import shutil
import signal
import subprocess
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, ROOT, Checks, Client
from support.manual_pages import read, run
from support.ports import free_ports
from support.waiting import eventually

LOGS = ROOT + '/build/check'
TOOLS = '/opt/burrow-tools'
STEP_SECONDS = 3 * 3600
checks = Checks()


def logged(name, what, command):
    """Runs a long command with its output in a log, and checks that it succeeds."""
    path = f'{LOGS}/debian13-{name}.log'
    with open(path, 'wb') as log:
        code = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, timeout=STEP_SECONDS).returncode
    return checks.check(what, code == 0, f'exit status {code}; see {path}\n' + run('tail', '-n', '40', path, errors='replace').stdout)


def debootstrap(root):
    shutil.rmtree(root + '.new', ignore_errors=True)
    command = ['debootstrap', '--variant=minbase', '--include=systemd-sysv', 'trixie', root + '.new']
    if logged('debootstrap', 'debootstrap creates Debian 13', command):
        os.rename(root + '.new', root)


def inside(root, script, directory='/src'):
    """The command that runs a script in the root. It shares this machine's network, and may create namespaces."""
    return ['systemd-nspawn', '--quiet', '--register=no', '--keep-unit', '--as-pid2', '--console=pipe', '--capability=all',
            '--setenv=LANG=C.UTF-8', f'--directory={root}', f'--chdir={directory}', 'bash', '-ec',
            f'PATH={TOOLS}/bin:$PATH; {script}']


def clone(root):
    """Git rewrites only the files that changed, so the build trees in the clone stay valid."""
    for words in (('init', '--quiet'), ('fetch', '--quiet', '--force', '--tags', '--update-shallow', ROOT, 'HEAD'),
                  ('checkout', '--quiet', '--force', '--detach', 'FETCH_HEAD')):
        os.makedirs(root + '/src', exist_ok=True)
        subprocess.run(['git', '-C', root + '/src', *words], check=True)


def install_tools(root: str) -> None:
    """micromamba runs on this machine, and sees the root's directory at the path that it has inside the root."""
    os.makedirs(root + '/opt', exist_ok=True)
    script = 'mount --bind "$0/opt" /opt && exec "$0/src/deploy/toolchain" "$1"'
    logged('toolchain', 'deploy/toolchain installs the tools', ['unshare', '--mount', 'sh', '-c', script, root, TOOLS])


def step_run(root):
    http, admin = free_ports(2)
    script = f'rm -rf burrow-data; exec deploy/run --http 127.0.0.1:{http} --admin 127.0.0.1:{admin}'
    with open(LOGS + '/debian13-run.log', 'wb') as log:
        process = subprocess.Popen(inside(root, script), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        eventually(lambda: 'ready in ' in read(log.name) or process.poll() is not None, STEP_SECONDS, interval=1)
        if checks.check('deploy/run starts a node', 'ready in ' in read(log.name), read(log.name)[-3000:]):
            Client(http).call('PUT', '/v1.0/demo/jobs/first', b'hello')
            taken = Client(http).call('POST', '/v1.0/demo/jobs?limit=1&hide=60&detail=body')
            checks.check('which delivers a message', taken.json() == ['hello'], taken.body)
    finally:
        process.terminate()
        process.wait(120)


def step_check(root):
    logged('check', 'test/check.sh passes', inside(root, 'test/check.sh && test/check.sh node chaos'))


def step_package(root):
    if logged('package', 'deploy/package builds the package', inside(root, 'deploy/package')):
        logged('optimized', 'with the optimized program', inside(root, '! cmp build/optimized/burrow build/release/burrow'))
        package, = glob.glob(root + '/src/build/package/burrow-queue_*.deb')
        logged('install', 'which installs, upgrades and purges',
               [sys.executable, ROOT + '/test/node/package_test.py', '--suite', 'trixie', '--package', package])


def copy_build_context(source, target):
    """Applies Dockerfile.dockerignore, which admits top-level names and then excludes patterns at any depth."""
    rules = [line for line in read(source + '/deploy/container/Dockerfile.dockerignore').splitlines() if line[:1] != '#']
    admitted = {rule[1:] for rule in rules if rule.startswith('!')}
    excluded = shutil.ignore_patterns(*(rule[3:] for rule in rules if rule.startswith('**/')))
    shutil.copytree(source, target, symlinks=True,
                    ignore=lambda at, names: set(names) - admitted if at == source else excluded(at, names))


def check_image_runs(what, image):
    done = run('chroot', '--userspec=10001:10001', image + '/root', '/usr/bin/burrow', '--version')
    checks.check(f"{what} runs on the image's files alone", done.returncode == 0, done.stderr)


def step_image(root):
    for old in ('/context', '/image', '/quick-image'):
        shutil.rmtree(root + old, ignore_errors=True)
    copy_build_context(root + '/src', root + '/context')
    dockerfile = read(root + '/src/deploy/container/Dockerfile')
    checks.check('the image is based on Debian 13', '-debian13 AS build' in dockerfile)
    commands = ' && '.join(re.findall(r'^(?:RUN|ARG|ENV(?= PATH=)) (.*)', dockerfile, re.M))
    if logged('image', "the Dockerfile's commands succeed", inside(root, commands, '/context')):
        check_image_runs('the program', root + '/image')
    if logged('quick-image', 'BUILD=quick succeeds', inside(root, 'deploy/container/compile quick /quick-image')):
        check_image_runs('the quick program', root + '/quick-image')


def body_of(number):
    """Incompressible, so that a round exceeds the write buffer. Sizes alternate, because large bodies are stored apart."""
    return hashlib.shake_128(str(number).encode()).digest(100_000 if number % 2 else 500)


def move_data(what, programs):
    """Each program in turn reads everything, adds table files and a write-ahead log, and is stopped or killed."""
    with Cluster(1, ('--shards', '4', '--store-write-buffer', '8MiB')) as cluster:
        node, stored = cluster[0], 0
        for (system, *node.prefix, node.program), stop in zip(programs, (signal.SIGKILL, signal.SIGTERM, signal.SIGKILL)):
            node.start()
            cluster.wait(node.ready, 120, f'the node of {system}')
            client, tables = node.client(), set(glob.glob(node.data + '/rocks/*.sst'))
            wrong = [n for n in range(stored) if client.call('GET', f'/v1.0/shop/q{n % 7}/m{n}?detail=body').body != body_of(n)]
            puts = {client.call('PUT', f'/v1.0/shop/q{n % 7}/m{n}', body_of(n)).status for n in range(stored, stored + 400)}
            cluster.wait(lambda: set(glob.glob(node.data + '/rocks/*.sst')) - tables, 120, 'a new table file')
            checks.check(f'{what}: {system} reads {stored} messages and adds 400', not wrong and puts == {201}, (wrong, puts))
            stored += 400
            node.kill(stop)


def step_data(root):
    image = root + '/image/root'
    if not checks.check('the step `image` has run', os.path.isdir(image)):
        return
    # The image's loader and libraries run its program outside the root, where the data directory is.
    loader, = glob.glob(image + '/lib*/ld-linux*')
    libraries = ':'.join({os.path.dirname(path) for path in glob.glob(image + '/**/lib*.so*', recursive=True)})
    here, there = ('this machine', BINARY), ('Debian 13', loader, '--library-path', libraries, image + '/usr/bin/burrow')
    move_data('created here', (here, there, here))
    move_data('created on Debian 13', (there, here, there))


STEPS = {'run': step_run, 'check': step_check, 'package': step_package, 'image': step_image, 'data': step_data}


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('--root', type=os.path.abspath, default=os.environ.get('BURROW_DEBIAN13_ROOT', ROOT + '/build/debian13'))
    parser.add_argument('steps', nargs='*', default=list(STEPS))
    options = parser.parse_args()
    if unknown := set(options.steps) - set(STEPS):
        parser.error('unknown step: ' + ', '.join(unknown))
    if os.geteuid() != 0:
        checks.check('Debian 13 can be tested', False, 'needs root')
        return checks.finish()
    os.makedirs(LOGS, exist_ok=True)
    if not os.path.exists(options.root):
        debootstrap(options.root)
    release = options.root + '/usr/lib/os-release'
    if checks.check('the root is Debian 13', os.path.exists(release) and 'VERSION_CODENAME=trixie' in read(release)):
        clone(options.root)
        install_tools(options.root)
        for step in options.steps:
            try:
                STEPS[step](options.root)
            except (RuntimeError, OSError, subprocess.SubprocessError) as failure:
                checks.check(f'the step `{step}` runs to its end', False, str(failure))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
