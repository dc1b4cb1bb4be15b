"""Nodes, the processes of an application, and the file in which its tasks record their runs."""
import contextlib
import logging
import os
import pathlib
import signal
import sys
import tempfile
import traceback
import urllib.parse
from unittest import mock

import burrow
from burrow.testing import DevNode
from support import matrix
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, ROOT, Client
from support.cli_run import clean_environment, cli
from support.partitioned import call_when_led
from support.stand_in import StandIn
from support.waiting import eventually, wait
from workers.harness import Worker

NODE_ARGUMENTS = ['--shards', '4']
CHECKOUT = ROOT + '/deploy/clients/python'
IS_INSTALLED = not os.path.abspath(burrow.__file__).startswith(CHECKOUT)
MODULE_PATH = f'{ROOT}/test' if IS_INSTALLED else f'{ROOT}/test:{CHECKOUT}'


class ForwardProxy(StandIn):
    """Takes requests for the URL `origin`, and passes them to a node."""

    def __init__(self, port, origin):
        super().__init__(port, prefix=origin)
        self.url = self.url.removesuffix(origin)


def error_of(call):
    """The type and text of what it raises."""
    try:
        return f'no error, but {call()!r}'
    except Exception as error:
        return f'{type(error).__name__}: {error}'


@contextlib.contextmanager
def logged_warnings():
    """Yields a list of the client's warnings."""
    texts = []
    handler = logging.Handler()
    handler.emit = lambda record: texts.append(record.getMessage())
    logging.getLogger('burrow').addHandler(handler)
    try:
        yield texts
    finally:
        logging.getLogger('burrow').removeHandler(handler)


def variables_of(call):
    """What an error tracker would record of the exception that it raises, in the frames of the client and below."""
    try:
        call()
    except BaseException as error:
        frames = []
        while error:
            frames += [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
            error = error.__cause__ or error.__context__
    return [f'{frame.f_code.co_filename} {frame.f_code.co_name} {dict(frame.f_locals)!r}' for frame in frames
            if frame.f_globals['__name__'].partition('.')[0] in ('burrow', 'http', 'socket', 'ssl')]


def cluster_with_tls_and_keys():
    matrix.choose('tls,keys')
    return matrix.Cluster(NODE_ARGUMENTS)


def dev_node():
    """Of the program under test."""
    with tempfile.TemporaryDirectory() as directory, mock.patch.dict(os.environ, PATH=f'{directory}:{os.environ["PATH"]}'):
        os.symlink(os.path.abspath(BINARY), directory + '/burrow')
        return DevNode()


def check_settings_return(checks, node, queue, send):
    """`send(text)` sends a task with the highest priority."""
    def call(listener, method, path):
        with contextlib.closing(Client(urllib.parse.urlsplit(node.urls[listener]).port)) as client:
            return client.call(method, path)

    def priorities():
        return [message.get('priority') for message in call('http', 'GET', f'/v1.0/default/{queue}?detail=full').json()]

    def reset_from_outside():
        call('admin', 'POST', '/admin/v1/reset')

    send('first')
    node.reset()
    send('small')
    checks.equal('a task keeps its priority after reset()', priorities(), [9])
    reset_from_outside()
    send('small')
    checks.equal('also if the settings were deleted', priorities(), [9])
    reset_from_outside()
    send('x' * 2_000_000)
    checks.equal('a large task restores them', priorities(), [9])


def check_rule_returns(checks, site, queue, send):
    """A worker of the queue is running."""
    def rule():
        return site.call('GET', queue + '/~settings').json()['dead_letter']

    send()
    site.wait_until_empty(queue)
    before = rule()
    cli(site.node, 'queue', 'delete', f'shop/{queue}', '--yes').check_returncode()
    send()
    checks.check('a worker restores the settings of a deleted queue', before and eventually(lambda: rule() == before), rule())


class Deployment:
    def __init__(self, cluster=None):
        self.cluster = cluster or Cluster(1, NODE_ARGUMENTS)
        self.node = self.cluster[0]
        self.directory = pathlib.Path(self.cluster.directory)
        self.runs_file = self.directory / 'runs'
        self.runs_file.touch()
        self.processes = []

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            if len(self.cluster.members) == 1:
                self.cluster.grow()
            else:
                self.cluster.form()
                self.cluster.wait(self.cluster.settled, 120, 'the cluster')
            on_failure.pop_all()
        return self

    def __exit__(self, kind, *_):
        for worker in self.processes:
            self.kill(worker)
        for worker in self.processes[-2:] if kind else ():
            print(f'--- {worker.process.args}\n{worker.output()[-3000:]}')
        self.cluster.__exit__()

    def python(self, *arguments, **variables):
        environment = clean_environment(PYTHONPATH=MODULE_PATH, PYTHONUNBUFFERED='1', RUNS_FILE=str(self.runs_file), **variables)
        self.processes.append(Worker([sys.executable, *arguments], environment, self.directory, process_group=0))
        return self.processes[-1]

    @staticmethod
    def kill(worker):
        """With its children."""
        if worker.process.returncode is None:
            os.killpg(worker.process.pid, signal.SIGKILL)
            worker.process.wait()

    def worker_key(self, *queues, role='worker'):
        cli(self.node, 'tenant', 'create', 'shop')
        request = {'action': 'create', 'tenant': 'shop', 'role': role, 'queues': queues}
        return self.node.admin_client().call('POST', '/admin/v1/keys', request).json()['token']

    def runs(self):
        return self.runs_file.read_text().split()

    def wait_for_run(self, label, times=1):
        wait(lambda: self.runs().count(label) >= times, f'run {times} of {label}')

    def open_gate(self, name):
        (self.directory / f'{name}.gate').touch()

    def call(self, method, path, body=None):
        endpoints = [member.endpoint for member in self.cluster.members if member.alive()]
        return call_when_led(endpoints, method, 'shop/' + path, body)

    def messages(self, queue):
        return self.call('GET', queue + '?match_hidden=true&detail=full&on_empty=200').json()

    def wait_until_empty(self, queue):
        wait(lambda: not self.messages(queue), f'{queue} to be empty')

    def leader(self, queue):
        zone = self.call('GET', queue + '/~stats').json()['leader_zone']
        return next(member for member in self.cluster.members if member.zone == zone)
