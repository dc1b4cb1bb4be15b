#!/usr/bin/env test/python
"""The packages of the server and the clients, installed without a network into new projects whose paths have a space.

usage: pip_npm_test.py [CASE...]      it packs the archive BURROW_ARCHIVE, or builds one around BURROW_BINARY"""
import contextlib
import functools
import json
import os
import platform
import shutil
import sys
import tarfile
import tempfile
import zipfile
from pathlib import Path

from deploy.archive_test import build
from support.burrow_node import ROOT, Node
from support.cases import run_cases
from support.manual_pages import run

REPACK = ROOT + '/deploy/archive/repack'
INSTALL = 'install --quiet --no-index --find-links "$PACKAGES" burrow-queue burrow-queue-server'
VENV = f'python3 -m venv --system-site-packages --without-pip venv; venv/bin/python -m pip {INSTALL}'
PYTHON_JOB = '''
from burrow import Queue
from burrow.testing import DevNode

with DevNode() as node:
    sums = Queue(node.url + '/sums')
    sums.configure(keep_finished=60)
    job_id = sums.send([2, 40])
    sums.work(lambda job: sum(job.json), exit_when_empty=True)
    print(sums.result(job_id, timeout=60))
'''
CELERY_TEST = '''
import pytest
from celery import Celery
from celery.contrib.testing.worker import start_worker

app = Celery('shop')

@app.task
def add(a, b):
    return a + b

@pytest.mark.parametrize('when', ['first', 'after a reset'])
def test_task(burrow_node, when):
    app.conf.broker_url = app.conf.result_backend = f'burrow{burrow_node.url.removeprefix("http")}'
    with start_worker(app, perform_ping_check=False, shutdown_timeout=60):
        assert add.delay(2, 40).get(timeout=60) == 42
'''
JAVASCRIPT_JOB = '''
import { Queue } from 'burrow-queue';
import { DevNode } from 'burrow-queue/testing';

const node = await DevNode.start();
const sums = new Queue(`${node.url}/sums`);
await sums.configure({ keep_finished: 60 });
const id = await sums.send([2, 40]);
await sums.work((job) => job.json[0] + job.json[1], { exitWhenEmpty: true });
console.log(await sums.result(id, { timeout: 60 }));
await node.stop();
'''


@functools.cache
def packages():
    directory = Path(ROOT, 'build/pip-npm')
    shutil.rmtree(directory, ignore_errors=True)
    run(REPACK, '--out', directory, os.environ.get('BURROW_ARCHIVE') or build(), timeout=600).check_returncode()
    run('env', f'BURROW_CLIENTS_OUT={directory}', ROOT + '/deploy/clients/build').check_returncode()
    return directory


@contextlib.contextmanager
def project(files, path='/usr/bin'):
    """Yields its directory, and a function that runs a script there and returns its output."""
    with tempfile.TemporaryDirectory(prefix='a project ') as home:
        for name, text in files.items():
            Path(home, name).write_text(text)
        env = {'HOME': home, 'PATH': path, 'PACKAGES': str(packages())}

        def shell(script):
            done = run('bash', '-euc', script, cwd=home, env=env, timeout=300)
            assert done.returncode == 0, f'{script}\n{done.stdout}{done.stderr}'
            return done.stdout

        yield Path(home), shell


def contents(checks):
    with zipfile.ZipFile(*packages().glob('burrow_queue_server-*')) as wheel, tarfile.open(*packages().glob('burrow-queue-server-*')) as package:
        for kind, names in ('wheel', wheel.namelist()), ('npm package', package.getnames()):
            for part, wanted in ('licenses/libc6/copyright', True), ('zoneinfo/Asia/Calcutta', True), ('share/manual', False):
                checks.equal(f'whether the {kind} has {part}', any(part in name for name in names), wanted)
        manifest = json.load(package.extractfile('package/package.json'))
    checks.equal('npm installs it only on its system', (manifest['os'], manifest['cpu']), (['linux'], run('node', '-p', 'process.arch').stdout.split()))
    checks.check('and runs and downloads nothing', not any(name == 'scripts' or 'ependencies' in name for name in manifest), manifest)
    with project({}) as (_, shell):
        shell('python3 -m wheel unpack "$PACKAGES"/burrow_queue_server-*')  # verifies the checksums
        printed = shell(f'! python3 -m pip {INSTALL} --target mac --only-binary :all: --platform macosx_11_0_{platform.machine()} 2>&1')
        checks.check('pip finds no server for macOS', 'No matching distribution found for burrow-queue-server' in printed, printed)


def virtual_environment(checks):
    with project({'job.py': PYTHON_JOB}) as (home, shell), Node() as node:
        shell(VENV)
        checks.equal('a job runs in an environment that is not activated', shell('venv/bin/python job.py'), '42\n')
        checks.equal('libc is in a private directory', [path.parent for path in home.rglob('libc.so.6')],
                     [home / 'venv/libexec/burrow-queue-server/lib'])
        node.start()
        node.client().call('PUT', '/v1.0/a/b/c', 'x')
        printed = shell(f'env -i a.b=c venv/bin/burrow work a/b --endpoint http://127.0.0.1:{node.admin} --exit-when-empty -- /usr/bin/env')
        checks.equal("a job has exactly the worker's environment",
                     [line for line in printed.splitlines() if '=' in line and not line.startswith(('BURROW_', 'TRACEPARENT='))], ['a.b=c'])
        shell('venv/bin/python -m pip uninstall --yes burrow-queue burrow-queue-server')
        checks.equal('pip removes it again', [path for path in home.rglob('burrow') if path.is_file()], [])


def user_directory(checks):
    with project({'job.py': PYTHON_JOB}) as (home, shell):
        shell(f'python3 -m pip {INSTALL} --user --break-system-packages')
        checks.equal('a job runs after pip install --user', shell('python3 job.py'), '42\n')
        checks.equal("the user's lib has none of our libraries", list(home.glob('.local/lib/*.so*')), [])
        checks.check('the command works through a link', shell('ln -s .local/bin/burrow link; ./link version').startswith('burrow '))


def target_directory(checks):
    with project({'job.py': PYTHON_JOB}) as (_, shell):
        shell(f'python3 -m pip {INSTALL} --target vendor')
        checks.equal('a job runs after pip install --target', shell('PYTHONPATH=vendor python3 job.py'), '42\n')


def celery(checks):
    with project({'conftest.py': "pytest_plugins = ['burrow.pytest_plugin']", 'test_task.py': CELERY_TEST}) as (_, shell):
        printed = shell(f'{VENV}; venv/bin/python -m pytest test_task.py')
        checks.check("Debian's Celery runs a task, and gets its result", '2 passed' in printed, printed)
        checks.check('the fixture is opt-in', 'burrow_node' not in shell('venv/bin/python -m pytest --noconftest --fixtures test_task.py'))


def npm_project(checks):
    path = f'{Path(shutil.which("node")).parent}:/usr/bin'  # Debian's own Node.js is too old for the client
    with project({'package.json': '{}', 'job.mjs': JAVASCRIPT_JOB}, path) as (_, shell):
        shell('npm install --offline --ignore-scripts --no-audit "$PACKAGES"/*.tgz')
        checks.equal('a job runs in a new npm project', shell('node job.mjs'), '42\n')
        checks.check('npx finds the command', shell('npx --offline burrow version').startswith('burrow '))
        checks.check('it tries no other program if it cannot find its own',
                     '//bin/burrow' not in shell('! PATH=/none node_modules/.bin/burrow version 2>&1'))
        checks.equal('the types are found', shell('cp job.mjs job.mts; tsc --strict --noEmit --target es2022 --module node16 job.mts'), '')


def bad_archives(checks):
    with tempfile.TemporaryDirectory() as home:
        for name, message in ('burrow.tar.gz', 'is not named'), ('burrow-1.0.0-linux-x86_64.tar.gz', 'cannot read'):
            Path(home, name).write_text('not an archive')
            done = run(REPACK, '--out', home, f'{home}/{name}')
            checks.check(f'{name} is refused', done.returncode == 2 and message in done.stderr, done)


if __name__ == '__main__':
    sys.exit(run_cases([contents, virtual_environment, user_directory, target_directory, celery, npm_project, bad_archives]))
