"""Runs one case of the worker suite: its queue, its worker processes, and the events that their jobs log."""
import base64
import collections
import concurrent.futures
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile

from support import matrix
from support.burrow_node import BINARY, ROOT, Client, Node, operator_token
from support.partitioned import call_when_led, configure, stats_of
from support.ports import free_ports
from support.waiting import wait

HERE = os.path.dirname(os.path.abspath(__file__))
FRONT_ENDS = ('command', 'python', 'javascript')
DEBIAN_PYTHON = '/usr/bin/python3'  # the oldest that the client supports, and the only one with Debian's libraries
PYTHON = shutil.which(os.environ.get('WORKER_PYTHON', DEBIAN_PYTHON))
NODE = shutil.which(os.environ.get('WORKER_NODE', 'node'))
TRACE = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'
LONGEST_NAME = 255  # of a queue. It leaves no room for the suffix -dead
Event = collections.namedtuple('Event', 'kind id attempt worker detail')


def closed_url():
    return f'http://127.0.0.1:{free_ports(1)[0]}'


def is_alive(pid):
    try:
        with open(f'/proc/{pid}/stat') as file:
            return file.read().rpartition(') ')[2][0] != 'Z'
    except OSError:
        return False


class Service:
    """Nodes with keys and the tenant `shop`. Workers use `urls`, and the test itself the nodes' plain listeners."""

    def __init__(self, nodes, urls, ca=None):
        self.nodes, self.urls, self.ca = nodes, urls, ca
        admin = Client(nodes[0].admin, token=operator_token(nodes[0].data))
        admin.call('POST', '/admin/v1/tenants', {'action': 'create', 'tenant': 'shop'})
        self.tokens = {role: admin.call('POST', '/admin/v1/keys', {'action': 'create', 'tenant': 'shop', 'role': role}).json()['token']
                       for role in ('owner', 'worker', 'consumer', 'producer')}
        self.endpoints = [('127.0.0.1', node.http, None, self.tokens['owner']) for node in nodes]


@contextlib.contextmanager
def one_node():
    with Node(arguments=['--auth', 'keys', '--limits-requests', '0', '--limits-bytes', '0']) as node:
        node.start()
        yield Service([node], [f'http://127.0.0.1:{node.http}'])


@contextlib.contextmanager
def three_nodes():
    matrix.choose('tls,nginx,keys')
    with matrix.Cluster(['--shards', '4']) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        yield Service(cluster.members, [f'https://127.0.0.1:{member.front}' for member in cluster.members],
                      matrix.certificates() + '/http-ca.pem')


class Worker:
    def __init__(self, command, environment, directory, **options):
        descriptor, self.path = tempfile.mkstemp(dir=directory)
        self.process = subprocess.Popen(command, env=environment, cwd=directory, stdin=subprocess.DEVNULL,
                                        **{'stdout': descriptor, 'stderr': descriptor, **options})
        os.close(descriptor)

    def output(self):
        with open(self.path, errors='replace') as file:
            return file.read()

    def wait_for_output(self, text):
        wait(lambda: text in self.output(), f'the worker to print {text!r}')

    def exit_code(self):
        return self.process.wait(120)

    def stop(self, number=signal.SIGTERM):
        self.process.send_signal(number)
        return self.exit_code()

    def memory(self):
        with open(f'/proc/{self.process.pid}/status') as file:
            return int(re.search(r'VmRSS:\s+(\d+)', file.read())[1]) << 10


class Case:
    def __init__(self, service, checks, front_end, name):
        self.service, self.checks, self.front_end, self.name = service, checks, front_end, f'{name}-{front_end}'
        self.queue, self.workers = f'shop/{self.name}', []
        self.scratch = tempfile.TemporaryDirectory(prefix='burrow-workers-')
        self.directory = self.scratch.name
        self.events_path = self.write('events', '')

    def write(self, name, text, mode=0o600):
        path = os.path.join(self.directory, name)
        with open(path + '.new', 'w') as file:
            file.write(text)
        os.chmod(file.name, mode)
        os.rename(file.name, path)
        return path

    def check(self, name, ok, why=''):
        outputs = '' if ok else ''.join(f'\n--- worker\n{worker.output()[-800:]}' for worker in self.workers[-2:])
        self.checks.check(f'{self.front_end}: {name}', ok, f'{str(why)[:1500]}{outputs}')

    def environment(self, token):
        variables = {name: value for name, value in os.environ.items() if not name.startswith('BURROW_')}
        variables.update(HOME=self.directory, EVENTS=self.events_path, PYTHONPATH=ROOT + '/deploy/clients/python', TRACE=TRACE,
                         PYTHONDONTWRITEBYTECODE='1', BURROW_KEY_FILE=self.write(f'key{len(self.workers)}', f'# a key\ntoken = {token}\n'))
        if self.service.ca:
            variables.update(BURROW_TLS_CA=self.service.ca, NODE_EXTRA_CA_CERTS=self.service.ca)
        return variables

    def launch(self, command, token=None, variables=None, **options):
        environment = {**self.environment(token or self.service.tokens['consumer']), **(variables or {})}
        environment = {name: value for name, value in environment.items() if value is not None}
        self.workers.append(Worker(command, environment, self.directory, **options))
        return self.workers[-1]

    def burrow_work(self, *words, urls=None, **options):
        return self.launch([BINARY, 'work', self.queue, '--endpoint', ','.join(urls or self.service.urls), *words], **options)

    def start(self, urls=None, token=None, variables=None, more_queues=(), **options):
        """Starts a worker of this case's front end. Only a client can serve `more_queues`."""
        if self.front_end == 'command':
            flags = [f'--{name.replace("_", "-")}' + ('' if value is True else f'={value}') for name, value in options.items()]
            job = 'true' if 'EMPTY_HANDLER' in (variables or {}) else HERE + '/job.sh'
            return self.burrow_work(*flags, '--', job, urls=urls, token=token, variables=variables)
        queue_urls = ' '.join(','.join(f'{url}/v1.0/{queue}' for url in urls or self.service.urls) for queue in (self.queue, *more_queues))
        return self.launch([*self.program('worker'), queue_urls, json.dumps(options)], token, variables)

    def program(self, name):
        return [PYTHON, f'{HERE}/{name}.py'] if self.front_end == 'python' else [NODE, f'{HERE}/{name}.mjs']

    def call(self, method, path, body=None):
        return call_when_led(self.service.endpoints, method, self.queue + path, body)

    def configure(self, **settings):
        configure(self.service.endpoints, self.queue, **settings)

    def keep_dead_letters(self, max_claims, **settings):
        self.configure(dead_letter={'queue': self.name + '-dead', 'max_claims': max_claims}, **settings)

    @staticmethod
    def entry(name, action='done', body=b'', note='', **fields):
        return {'id': name, 'body_base64': base64.b64encode(body).decode(), 'meta': {'do': action, 'note': note or '-'}, **fields}

    def send_all(self, entries):
        for start in range(0, len(entries), 100):
            response = self.call('POST', '/~messages', {'messages': entries[start:start + 100]})
            assert response.status == 200 and response.json()['failed'] == 0, response.body[:500]

    def send(self, *arguments, **fields):
        self.send_all([self.entry(*arguments, **fields)])

    def messages(self, suffix=''):
        return {m['id']: m for m in self.call('GET', suffix + '?detail=full&match_hidden=true&on_empty=200').json()}

    def stats(self):
        return stats_of(self.service.endpoints, self.queue)

    def leader(self):
        """The node that leads the queue, and the queue's URLs, beginning with that node's."""
        zone = wait(lambda: self.stats()['leader_zone'], 'a leader')
        first, leader = next((index, node) for index, node in enumerate(self.service.nodes) if node.zone == zone)
        return leader, self.queue_urls(self.service.urls[first:] + self.service.urls[:first])

    def queue_urls(self, urls=None):
        return ','.join(f'{url}/v1.0/{self.queue}' for url in urls or self.service.urls)

    def wait_until_empty(self):
        wait(lambda: self.call('GET', '?detail=id&match_hidden=true&limit=1').status == 404, 'an empty queue')

    def events(self, *kinds):
        with open(self.events_path, encoding='utf-8', errors='replace') as file:
            rows = [Event(*line[:-1].split('\t')) for line in file if line.endswith('\n')]
        return [row for row in rows if row.kind in kinds]

    def wait_for(self, kind, count=1):
        return wait(lambda: len(found := self.events(kind)) >= count and found, f'{count} events "{kind}"')

    def attempts(self):
        return [int(event.attempt) for event in self.events('start')]

    def proceed(self):
        """Ends the jobs that hold, and repairs those that are broken."""
        self.write('events.go', '')

    def run(self, function):
        try:
            function(self)
        except (RuntimeError, subprocess.TimeoutExpired) as error:
            self.check(function.__name__, False, error)
        finally:
            self.close()

    def close(self):
        for worker in self.workers:
            worker.process.kill()
            worker.process.wait()
        self.scratch.cleanup()


def run_selected(service, checks, plan, at_once):
    """Runs each function of the plan with each of its front ends. Words on the command line select cases by a part of their names."""
    words = [word for word in sys.argv[1:] if not word.startswith('--')]
    cases = [(function, front_end) for function, front_ends in plan for front_end in front_ends
             if not words or any(word in f'{function.__name__}-{front_end}' for word in words)]
    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        list(pool.map(lambda item: Case(service, checks, item[1], item[0].__name__).run(item[0]), cases))
