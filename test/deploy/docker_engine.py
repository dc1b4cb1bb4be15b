"""Debian's Docker engine, with a socket and data of its own, and a clone in which it builds the image.
It changes firewall rules and mounts, so it must run in the test's own namespaces."""
import contextlib
import ctypes
import glob
import json
import os
import shutil
import subprocess
from pathlib import Path

from support.burrow_node import BINARY, ROOT
from support.manual_pages import read, run
from support.waiting import wait

CLONE_NEWCGROUP = 0x02000000


def enter_cgroup_namespace():
    """The engine creates its cgroups below the root. With this process's cgroups as the root, its limits still apply."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWCGROUP) != 0:
        raise OSError(ctypes.get_errno(), 'unshare')
    for _, path, kind, options, *_ in map(str.split, read('/proc/mounts').splitlines()):
        if kind in ('cgroup', 'cgroup2'):
            subprocess.run(['umount', path], check=True)
            subprocess.run(['mount', '-t', kind, '-o', options, kind, path], check=True)


def create_clone(directory):
    """The shipped Dockerfile and Compose files. Compiling takes too long, so the build unpacks the tested program."""
    container = Path(directory, 'deploy/container')
    shutil.copytree(ROOT + '/deploy/container', container, ignore=shutil.ignore_patterns('credentials', '.env'))
    run(ROOT + '/deploy/container/image', BINARY, directory + '/layout').check_returncode()
    run('tar', '-cf', container / 'layout.tar', '-C', directory + '/layout', '.').check_returncode()
    (container / 'compile').write_text('#!/bin/sh\nmkdir "$2" && tar -xf deploy/container/layout.tar -C "$2"\n')
    shutil.copy(ROOT + '/deploy/packages.txt', container.parent)
    for script in ('deploy/install', 'deploy/toolchain'):
        Path(directory, script).write_text('#!/bin/sh\n')
        Path(directory, script).chmod(0o755)


class Engine:
    """Use as a context manager. With `environment`, the command `docker` reaches this engine and no other."""

    def __init__(self, directory, compose):
        self.directory, self.process = Path(directory), None
        self.address, self.cgroup = f'unix://{directory}/socket', self.directory.parent.name
        (self.directory / 'client/cli-plugins').mkdir(parents=True)
        (self.directory / 'client/cli-plugins/docker-compose').symlink_to(compose)
        self.client = self.directory / 'client/docker'
        self.client.write_text(f'#!/bin/sh\nexec /usr/bin/docker --host {self.address} "$@"\n')
        self.client.chmod(0o755)
        self.environment = {'PATH': f'{self.client.parent}:{os.environ["PATH"]}', 'DOCKER_HOST': self.address,
                            'DOCKER_CONFIG': str(self.client.parent), 'DOCKER_BUILDKIT': '1'}
        # Docker 20.10 would write this key to /etc/docker.
        (self.directory / 'daemon.json').write_text(json.dumps({'deprecated-key-path': f'{directory}/key.json'}))

    def start(self):
        with open(self.directory / 'log', 'ab') as log:
            self.process = subprocess.Popen(
                ['/usr/sbin/dockerd', '--host', self.address, '--config-file', self.directory / 'daemon.json',
                 '--data-root', self.directory / 'data', '--cgroup-parent', '/' + self.cgroup, '--oom-score-adjust', '0'],
                env={'PATH': '/usr/sbin:/usr/bin:/sbin:/bin'}, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait(lambda: self.process.poll() is not None or self.docker('version').returncode == 0, 'the engine', 120, 0.3)
        if self.process.poll() is not None:
            raise RuntimeError('the engine does not start: ' + read(self.directory / 'log')[-2000:])

    def stop(self):
        self.process.terminate()
        self.process.wait(180)

    def docker(self, *words, **options):
        return run(self.client, *words, env=self.environment, timeout=300, **options)

    def import_image(self, root, name):
        archive = self.directory / 'root.tar'
        run('tar', '-cf', archive, '-C', root, '.').check_returncode()
        self.docker('import', archive, name).check_returncode()
        archive.unlink()

    def inspect(self, container):
        return json.loads(self.docker('container', 'inspect', container).stdout)[0]

    def logs(self, container):
        done = self.docker('logs', container)
        return done.stdout + done.stderr

    def containers(self):
        return self.docker('ps', '--all', '--format', '{{.Names}}').stdout.split()

    def clear(self):
        """Keeps the images."""
        self.docker('rm', '--force', *self.containers())
        for kind in ('network', 'volume'):
            self.docker(kind, 'prune', '--force').check_returncode()

    def __enter__(self):
        enter_cgroup_namespace()
        self.start()
        return self

    def __exit__(self, *_):
        self.clear()
        self.stop()
        for top in glob.glob(f'/sys/fs/cgroup/{self.cgroup}') + glob.glob(f'/sys/fs/cgroup/*/{self.cgroup}'):
            for path, _, _ in os.walk(top, topdown=False):
                with contextlib.suppress(FileNotFoundError):
                    os.rmdir(path)
