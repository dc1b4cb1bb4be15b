"""Starts, kills and talks to a node of our own, for the tests that need a real process. Standard library only.

The program is that of the build tree BURROW_TREE (by default build/dev), or what BURROW_BINARY names.
Every node has its own temporary directory and free ports on loopback; nothing else is ever signalled.
"""
import http.client
import json
import os
import resource
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time

from support.call_site import call_site
from support.node_logs import keep_log
from support.ports import free_ports

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
_IS_BENCHMARK = os.path.dirname(os.path.abspath(sys.argv[0])) == os.path.join(ROOT, 'test/bench') and not sys.argv[0].endswith('_test.py')
TREE = os.environ.get('BURROW_TREE', os.path.join(ROOT, 'build/release' if _IS_BENCHMARK else 'build/dev'))
_MEASURES_SHIPPED_PROGRAM = _IS_BENCHMARK and not {'BURROW_TREE', 'BURROW_BINARY'} & set(os.environ)
BINARY = os.environ.get('BURROW_BINARY', os.path.join(ROOT + '/build/optimized' if _MEASURES_SHIPPED_PROGRAM else TREE, 'burrow'))
if _MEASURES_SHIPPED_PROGRAM and '--help' not in sys.argv:
    _PLAIN = os.path.join(TREE, 'burrow')
    if not os.path.exists(BINARY) or (os.path.exists(_PLAIN) and os.path.getmtime(BINARY) < os.path.getmtime(_PLAIN)):
        sys.exit(f'{BINARY} is missing or older than the release build; run deploy/optimize, or set BURROW_BINARY')
TIMING = '--timing' in sys.argv
SHIM = os.environ.get('BURROW_SLOW_SYNC', os.path.join(TREE, 'test/slow_sync.so'))
# A node sizes itself for the machine. Tests expect the same threads and buffers everywhere, unless they choose others.
FIXED_RESOURCES = {'BURROW_RESOURCES_CORES': '2', 'BURROW_RESOURCES_MEMORY': '8GiB'}
# Some tests hold thousands of connections, and the usual soft limit is 1024 files.
_HARD_FILE_LIMIT = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (min(_HARD_FILE_LIMIT, 65536), _HARD_FILE_LIMIT))


class Answer:
    def __init__(self, response):
        self.status, self.body = response.status, response.read()
        self.headers = {k.lower(): v for k, v in response.getheaders()}
        self.cookies = [v for k, v in response.getheaders() if k.lower() == 'set-cookie']

    def json(self):
        return json.loads(self.body)


class Client:
    """One keep-alive connection. A broken one raises OSError or HTTPException and connects anew next time.

    The timeout finds answers that never come; what an answer may take is for the test to measure. `context` is one of
    ssl: then it speaks HTTPS. `token` is the key that each request brings. With `close` each request has a connection
    of its own, which is reset as soon as the response is read."""

    def __init__(self, port, timeout=60, host='127.0.0.1', context=None, token=None, close=False):
        self.connection = http.client.HTTPSConnection(host, port, timeout=timeout, context=context) if context else \
            http.client.HTTPConnection(host, port, timeout=timeout)
        self.fields = {'Authorization': 'Bearer ' + token} if token else {}
        self.closes = close
        if close:
            self.fields['Connection'] = 'close'

    def call(self, method, path, body=None, headers=None):
        headers = {**self.fields, **(headers or {})}
        try:
            if isinstance(body, (dict, list)):
                body, headers = json.dumps(body), {'Content-Type': 'application/json', **headers}
            self.connection.request(method, path, body, headers)
            if self.closes:
                self.connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
            return Answer(self.connection.getresponse())
        except (OSError, http.client.HTTPException):
            self.connection.close()
            raise

    def close(self):
        self.connection.close()


def operator_token(data):
    """The key of whoever sits at the node's machine; nothing while there is none."""
    try:
        with open(os.path.join(data, 'operator.key'), encoding='utf-8') as f:
            return [line.split(' = ')[1].strip() for line in f if line.startswith('token')][0]
    except OSError:
        return None


class Node:
    """A node over `data`, which outlives it: kill() and start() again for a crash. Use as a context manager.

    `by` is a command that becomes the node, such as prlimit with its flags. `https` is a directory of
    `burrow cert server`: then it serves the API there too."""

    def __init__(self, data=None, arguments=(), environment=None, by=(), https=None):
        self.scratch = None if data else tempfile.mkdtemp(prefix='burrow-test-')
        self.data = data or os.path.join(self.scratch, 'data')
        self.log_path = os.path.join(self.scratch or os.path.dirname(data), 'node.log')
        self.arguments, self.environment = list(arguments), environment or {}
        self.by, self.process, self.ended, self.certificates = list(by), None, False, https
        self.program = BINARY

    def start(self, ready_seconds=30, admin_port=None):
        """Starts it and waits until it is ready; returns the seconds that took."""
        self.http, self.admin, self.https = free_ports(3)
        self.admin = admin_port or self.admin
        safe = [f'--http=127.0.0.1:{self.http},https://127.0.0.1:{self.https}',
                f'--tls-certificate={self.certificates}/http.pem', f'--tls-key={self.certificates}/http.key']
        self.ended = False
        begin = time.monotonic()
        with open(self.log_path, 'ab') as log:
            self.process = subprocess.Popen(
                [*self.by, self.program, 'serve', '--node', 'n1', '--zone', 'a', '--data', self.data,
                 *(safe if self.certificates else ['--http', f'127.0.0.1:{self.http}']),
                 '--admin', f'127.0.0.1:{self.admin}', *self.arguments],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env={**FIXED_RESOURCES, **os.environ, **self.environment})
        while not self.ready():
            if self.process.poll() is not None:
                raise RuntimeError(f'the node ended with {self.process.returncode} at its start\n{self.log_tail()}')
            if time.monotonic() - begin > ready_seconds:
                raise RuntimeError(f'the node is not ready after {ready_seconds} s\n{self.log_tail()}')
            time.sleep(0.01)
        return time.monotonic() - begin

    def ready(self):
        try:
            return Client(self.http, timeout=2).call('GET', '/healthz/ready').status == 200
        except (OSError, http.client.HTTPException):
            return False

    def client(self, timeout=60):
        return Client(self.http, timeout)

    def kill(self, number=signal.SIGKILL, wait_seconds=30):
        """Sends the signal and returns the exit status."""
        if self.process and self.process.poll() is None:
            self.ended = True
            self.process.send_signal(number)
        return self.process.wait(wait_seconds)

    def log_tail(self, size=3000):
        with open(self.log_path, 'rb') as f:
            return f.read()[-size:].decode(errors='replace')

    def __enter__(self):
        return self

    def __exit__(self, kind=None, error=None, _=None):
        """What fails because the node has ended by itself says so."""
        alone = kind and self.process and self.process.poll() is not None and not self.ended
        why = f'{error}; the node ended with {self.process.returncode}\n{self.log_tail()}' if alone else None
        if self.process and self.process.poll() is None:
            self.kill()
        keep_log(self.log_path)
        if self.scratch:
            shutil.rmtree(self.scratch, ignore_errors=True)
        if why:
            raise RuntimeError(why) from error


def latency(idle, busy):
    """A time limit: `idle` with --timing, which needs an idle machine; otherwise `busy`, which only has to tell two
    outcomes apart."""
    return idle if TIMING else busy


class Checks:
    """Counts named checks and prints the closing line that test/check.sh adds up."""

    def __init__(self):
        self.passed, self.failed, self.skipped = 0, 0, 0

    def check(self, name, ok, why=''):
        self.passed, self.failed = self.passed + bool(ok), self.failed + (not ok)
        print(f'ok   {name}' if ok else f'FAIL {name}' + (f'  {why}' if why else '') + call_site(), flush=True)
        return bool(ok)

    def equal(self, name, got, wanted):
        return self.check(name, got == wanted, f'{got!r:.600}, not {wanted!r:.600}')

    def skip(self, name, why):
        self.skipped += 1
        print(f'skipped: {name}: {why}', flush=True)

    def finish(self):
        """The exit status."""
        print(f'{self.passed} passed, {self.failed} failed')
        return 1 if self.failed or not self.passed else 0
