#!/usr/bin/env test/python
"""Both clients store the application's frames of an exception, also if it comes from deep within a library."""
import pathlib
import subprocess
import sys
import tempfile

from support.burrow_node import ROOT, Client, Node
from support.cases import run_cases
from support.cli_run import clean_environment
from workers.harness import NODE, PYTHON

PYTHON_FILES = {
    'site-packages/orm.py': """
def execute(depth, callback):
    return execute(depth - 1, callback) if depth else callback()
def connect():
    raise ValueError('declined')
""",
    '{place}/shop.py': """
import orm
def validate():
    orm.execute(15, orm.connect)
def charge(job):
    orm.execute(15, validate)
""",
    'main.py': """
import sys, burrow, shop
queue = burrow.Queue(sys.argv[1])
queue.send('', id='job')
queue.work(shop.charge, exit_when_empty=True)
"""}
JAVASCRIPT_FILES = {
    'node_modules/orm.js': """
exports.execute = function execute(depth, callback) { return depth ? execute(depth - 1, callback) : callback(); };
exports.connect = function connect() { throw new Error('declined'); };
""",
    '{place}/shop.js': """
const orm = require('orm');
function validate() { orm.execute(15, orm.connect); }
exports.charge = function charge() { orm.execute(15, validate); };
""",
    'main.js': """
const queue = new (require(process.env.PACKAGE).Queue)(process.argv[2]);
queue.send('', { id: 'job' }).then(() => queue.work(require('shop').charge, { exitWhenEmpty: true }));
"""}


def stored_stack(node, queue, command, files, place):
    node.client().call('PUT', f'/v1.0/shop/{queue}/~settings', {'retry_delay': 3000})
    with tempfile.TemporaryDirectory(prefix='é' * 20) as directory:  # a node counts bytes
        for name, text in files.items():
            path = pathlib.Path(directory, name.format(place=place))
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)
        environment = clean_environment(PYTHONPATH=f'{ROOT}/deploy/clients/python:{directory}/site-packages:{directory}/app',
                                        NODE_PATH=f'{directory}/app', PACKAGE=f'{ROOT}/deploy/clients/javascript', PYTHONDONTWRITEBYTECODE='1')
        subprocess.run([*command, f'http://127.0.0.1:{node.http}/v1.0/shop/{queue}'], cwd=directory, env=environment, capture_output=True,
                       timeout=120, check=True)
    return Client(node.admin).call('GET', f'/admin/v1/why?account=shop&queue={queue}&id=job').json()['stack']


def application_frames(checks):
    with Node() as node:
        node.start()
        for client, command, files, installed in (('python', [PYTHON, 'main.py'], PYTHON_FILES, 'site-packages'),
                                                  ('javascript', [NODE, 'main.js'], JAVASCRIPT_FILES, 'node_modules')):
            for place in ('app', installed):
                stack = stored_stack(node, f'{client}-{place}', command, files, place)
                names = [name for line in stack.splitlines() for name in ('connect', 'execute', 'validate', 'charge') if name in line]
                checks.check(f"{client}, in {place}: the innermost frame and the application's are kept, in their order",
                             names[:2] == ['connect', 'execute'] and [name for name in names if name != 'execute'] == ['connect', 'validate', 'charge'], stack)


def long_line(checks):
    """V8 puts the message into the stack, and a line of it can look like a frame."""
    files = {**JAVASCRIPT_FILES, '{place}/shop.js': "exports.charge = () => { throw new Error('upstream:\\n  at ' + 'x'.repeat(1e6)); };"}
    with Node() as node:
        node.start()
        stack = stored_stack(node, 'long', [NODE, 'main.js'], files, 'app')
        checks.check('a line of a megabyte does not block the worker', stack.startswith('at xxx'), stack[:100])


if __name__ == '__main__':
    sys.exit(run_cases([application_frames, long_line]))
