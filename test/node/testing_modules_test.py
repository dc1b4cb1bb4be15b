#!/usr/bin/env test/python
"""The `testing` module of each client. dev_mode_test.py runs the manual's examples, with the fixture for pytest.

usage: testing_modules_test.py [--full] [CASE...]"""
import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from support.burrow_node import BINARY, ROOT, Client, Node
from support.cases import run_cases
from support.ports import free_ports
from support.waiting import eventually

# Each program starts a node with the options in its argument, and then calls the methods that its input names.
PYTHON = '''
import json, os, platform, sys
from burrow.testing import DevNode
if 'ON_MACOS' in os.environ:
    platform.system = lambda: 'Darwin'
node = DevNode(**json.loads(sys.argv[1]))
if 'FORKS' in os.environ and os.fork() == 0:
    os._exit(len(sys.stdin.read()))
print(json.dumps({'url': node.url, 'urls': node.urls, 'env': node.env}), flush=True)
for method in sys.stdin:
    getattr(node, method.strip())()
    print('done', flush=True)
'''
JAVASCRIPT = '''
import { createInterface } from 'node:readline';
import { DevNode } from 'burrow-queue/testing';
if (process.env.ON_MACOS) Object.defineProperty(process, 'platform', { value: 'darwin' });
const node = await DevNode.start(JSON.parse(process.argv[1]));
console.log(JSON.stringify(node));
for await (const method of createInterface(process.stdin)) {
  await node[method]();
  console.log('done');
}
'''
COMMANDS = {'Python': [sys.executable, '-Bc', PYTHON], 'JavaScript': [shutil.which('node'), '--input-type=module', '-e', JAVASCRIPT]}
ORDERS = '/v1.0/default/orders'


class Application:
    def __init__(self, process, temporary):
        self.process, self.temporary = process, temporary
        self.node = json.loads(process.stdout.readline() or 'null')

    def call(self, method):
        print(method, file=self.process.stdin, flush=True)
        return self.process.stdout.readline() == 'done\n'

    def request(self, method, path, body=None):
        return Client(int(self.node['urls']['http'].rpartition(':')[2])).call(method, ORDERS + path, body)

    def remains(self):
        """Its temporary files, and the processes that name them."""
        found = list(self.temporary.iterdir())
        for command in Path('/proc').glob('[0-9]*/cmdline'):
            with contextlib.suppress(OSError):
                if bytes(self.temporary) in command.read_bytes():
                    found.append(command)
        return found


@contextlib.contextmanager
def application(language, options, **variables):
    with tempfile.TemporaryDirectory(prefix='an application ') as name:
        home = Path(name)
        for directory in 'bin', 'node_modules', 'tmp':
            (home / directory).mkdir()
        (home / 'bin/burrow').symlink_to(os.path.abspath(BINARY))
        (home / 'node_modules/burrow-queue').symlink_to(ROOT + '/deploy/clients/javascript')
        (home / 'queues.yaml').write_text('burrow_definitions: 1\nqueues: [{queue: default/orders, settings: {retry_delay: 7}}]')
        env = {'PATH': f'{home}/bin:/usr/bin', 'TMPDIR': f'{home}/tmp', 'PYTHONPATH': ROOT + '/deploy/clients/python', **variables}
        with subprocess.Popen([*COMMANDS[language], json.dumps(options)], cwd=home, env=env, text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            try:
                yield Application(process, home / 'tmp')
            finally:
                process.kill()
                eventually(lambda: not os.listdir(home / 'tmp'), 30)


def start_reset_stop(checks):
    for language in COMMANDS:
        with application(language, {'definitions': 'queues.yaml'}, BURROW_AUTH='of the application') as app:
            checks.equal(f'{language}: the node stores a message', app.request('PUT', '/a', 'x').status, 201)
            checks.check('a reset deletes it', app.call('reset') and app.request('GET', '/a').status == 404)
            checks.equal('and keeps the definitions', app.request('GET', '/~settings').json()['retry_delay'], 7)
            checks.check('it stops, also twice', app.call('stop') and app.call('stop'))
            checks.check('nothing remains', eventually(lambda: not app.remains(), 30), app.remains())


def crash(checks):
    for language in COMMANDS:
        with application(language, {}, FORKS='1') as app:
            checks.check(f'{language}: a node runs', app.remains())
            app.process.kill()
            checks.check('nothing remains after kill -9', eventually(lambda: not app.remains(), 30), app.remains())


def exit_without_stop(checks):
    for language in COMMANDS:
        with application(language, {'flags': ['--auth', 'keys']}) as app:
            checks.check(f'{language}: a node with keys is reset', app.request('GET', '').status == 401 and app.call('reset'))
            checks.equal('the program ends quietly', (app.process.communicate(timeout=60), app.process.returncode), (('', ''), 0))
            checks.check('nothing remains', eventually(lambda: not app.remains(), 30), app.remains())


def running_node(checks):
    with application('Python', {}) as owner:
        del owner.node['env']['BURROW_KEY_FILE']
        for language in COMMANDS:
            owner.request('PUT', '/a', 'x')
            with application(language, {}, ON_MACOS='1', BURROW_TEST_ENDPOINT=owner.node['urls']['admin'] + '/') as app:
                checks.equal(f'{language}: a running node has the same addresses and variables', app.node, owner.node)
                checks.check('it is reset, and not stopped', app.call('stop') and owner.request('GET', '/a').status == 404)


def refusals(checks):
    with Node() as real, application('Python', {}) as dev:
        real.start()
        for options, variables, message in (
                ({}, {'ON_MACOS': '1'}, 'docker run'),
                ({}, {'PATH': '/nowhere'}, 'install burrow-queue-server'),
                ({'definitions': 'missing.yaml'}, {}, 'missing.yaml'),
                ({'definition': 'queues.yaml'}, {}, 'TypeError'),
                ({'endpoint': f'127.0.0.1:{real.admin}'}, {}, 'http://HOST:PORT'),
                ({'endpoint': f'http://127.0.0.1:{real.admin}'}, {}, 'was not started with --dev'),
                ({'endpoint': f'http://127.0.0.1:{free_ports(1)[0]}'}, {}, 'a running --dev node'),
                ({'endpoint': dev.node['urls']['http']}, {}, 'must be the admin listener'),
                ({'endpoint': dev.node['urls']['admin'], 'definitions': 'queues.yaml'}, {}, 'has no definitions')):
            for language in COMMANDS:
                with application(language, options, **variables) as app:
                    _, errors = app.process.communicate(timeout=60)
                    checks.check(f'{language}: {message}', message in errors and eventually(lambda: not app.remains(), 30), errors)


if __name__ == '__main__':
    sys.exit(run_cases([start_reset_stop, crash], [exit_without_stop, running_node, refusals]))
