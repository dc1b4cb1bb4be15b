"""RabbitMQ, NATS, Redis and PostgreSQL on loopback, each with its own directory, ports and configuration.

Nothing is shared with a server that is installed on the machine. Every process started here is a child of this one,
and is stopped. comparison.md lists the settings that differ from the defaults.
"""
import contextlib
import glob
import json
import os
import pwd
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

from bench.debian_tools import debian13_package
from support.conda_tools import conda_tools
from support.ports import free_ports

TICKS = os.sysconf('SC_CLK_TCK')
QUEUE = 'load'


def fields_of(pid):
    """Of /proc/PID/stat, from the state on; None if there is no such process any more."""
    try:
        with open(f'/proc/{pid}/stat') as f:
            return f.read().rsplit(')', 1)[1].split()
    except (FileNotFoundError, ProcessLookupError):
        return None


def descendants(pid):
    """A process and all living ones that descend from it."""
    children = {}
    for name in filter(str.isdigit, os.listdir('/proc')):
        fields = fields_of(name)
        if fields:
            children.setdefault(int(fields[1]), []).append(int(name))
    found, left = [], [pid]
    while left:
        found.append(left.pop())
        left += children.get(found[-1], [])
    return found


def cpu_of_tree(pid):
    """CPU seconds of a process and all its descendants, including those that have exited."""
    total = 0
    for one in descendants(pid):
        with contextlib.suppress(OSError):
            # The clock of clock_getcpuclockid(3). The ticks in /proc are too coarse for PostgreSQL's many processes.
            total += time.clock_gettime(~one << 3 | 2)
        if fields := fields_of(one):
            total += sum(map(int, fields[13:15])) / TICKS
    return total


def version_of(*command):
    """The first version number that a command prints."""
    output = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30, check=True).stdout
    found = re.search(r'\d+(\.\d+)+', output)
    if not found:
        raise RuntimeError(f'{command[0]} printed no version')
    return found[0]


class Servers:
    """Processes that live as long as the block. A subclass has `start`, and `version`, which also downloads the program
    if necessary."""
    sizes = (1,)
    backlog_workers = 64
    failed_starts = 0
    syncs_through_libc = True  # or else test/support/slow_sync.c cannot delay them
    stop_signal = signal.SIGKILL  # the data is discarded
    grouping = {'start_new_session': True}

    def __init__(self, size=3):
        self.size = size
        self.directory = tempfile.mkdtemp(prefix='burrow-rivals-')
        self.processes, self.ports, self.load_options = [], [], {}

    def spawn(self, name, command, environment=None, **user):
        self.spawn_again = lambda: self.spawn(name, command, environment, **user)
        with open(os.path.join(self.directory, name + '.log'), 'ab') as log:
            self.processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.directory,
                                                   env={**os.environ, **(environment or {})}, **self.grouping, **user))

    def crash_and_restart(self, seconds: float) -> None:
        """Kills the server that was started last, with its children."""
        server = self.processes.pop()
        family = descendants(server.pid)
        for pid in family:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        server.wait()
        self.wait(lambda: all((fields_of(pid) or 'Z')[0] == 'Z' for pid in family), 60, 'the server to exit')
        # RabbitMQ can fail to start with a deep queue. A service manager would try again, so this does too.
        for attempts_left in (2, 1, 0):
            self.spawn_again()
            try:
                self.wait(lambda: answers(self.ports[0]), seconds, 'the restart')
                return
            except RuntimeError as failure:
                if not attempts_left or self.processes[-1].poll() is None:
                    raise
                print(f'starting again: {failure}', file=sys.stderr)
                self.failed_starts += 1
                self.processes.pop()

    def queue(self, name):
        """Prepares a queue, and returns the load generator's name for it."""
        return name

    def cpu_seconds(self):
        return sum(cpu_of_tree(p.pid) for p in self.processes)

    def log_tail(self):
        names = sorted(n for n in os.listdir(self.directory) if n.endswith('.log'))
        return '\n'.join(f'--- {n}\n{open(os.path.join(self.directory, n), errors="replace").read()[-800:]}' for n in names)

    def wait(self, condition, seconds, what):
        until = time.monotonic() + seconds
        while not condition():
            if any(p.poll() is not None for p in self.processes) or time.monotonic() > until:
                raise RuntimeError(f'waited for {what}\n{self.log_tail()}')
            time.sleep(0.1)

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for number, seconds in ((self.stop_signal, 20), (signal.SIGKILL, 5)):
            for p in reversed(self.processes):
                if p.poll() is None:
                    os.killpg(p.pid, number)
            until = time.monotonic() + seconds
            for p in self.processes:
                try:
                    p.wait(max(0.1, until - time.monotonic()))
                except subprocess.TimeoutExpired:
                    pass
        shutil.rmtree(self.directory, ignore_errors=True)


def answers(port):
    try:
        socket.create_connection(('127.0.0.1', port), timeout=1).close()
        return True
    except OSError:
        return False


class Rabbit(Servers):
    """Nodes and a quorum queue, which the load declares: its leader is where the first connection goes."""
    dialect, targets = 'amqp', (QUEUE, QUEUE + '-one')
    sizes = (1, 3)

    @staticmethod
    def programs():
        return conda_tools('rabbitmq-server=4.2')

    @classmethod
    def version(cls):
        return glob.glob(cls.programs() + '/../lib/rabbitmq/plugins/rabbit-[0-9]*')[0].rpartition('-')[2]

    def environment(self, i):
        home = os.path.join(self.directory, f'rabbit{i}')
        loopback = '-kernel inet_dist_use_interface {127,0,0,1}'
        return {'HOME': self.directory, 'RABBITMQ_NODENAME': f'rabbit{i}@localhost', 'RABBITMQ_NODE_IP_ADDRESS': '127.0.0.1',
                'RABBITMQ_NODE_PORT': str(self.ports[i]), 'RABBITMQ_DIST_PORT': str(self.dist[i]),
                'RABBITMQ_MNESIA_BASE': home, 'RABBITMQ_LOG_BASE': home, 'RABBITMQ_PID_FILE': home + '/pid',
                'RABBITMQ_CONFIG_FILE': self.directory + '/rabbitmq', 'RABBITMQ_CONF_ENV_FILE': '/dev/null',
                'RABBITMQ_ENABLED_PLUGINS_FILE': self.directory + '/plugins', 'ERL_EPMD_PORT': str(self.epmd),
                'ERL_EPMD_ADDRESS': '127.0.0.1', 'RUNNING_UNDER_SYSTEMD': 'true',
                'RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS': loopback, 'RABBITMQ_CTL_ERL_ARGS': loopback,
                'PATH': self.programs() + os.pathsep + os.environ['PATH']}

    def control(self, *words, i=0, timeout=60):
        done = subprocess.run(['rabbitmqctl', '--quiet', *words], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=timeout, cwd=self.directory, env={**os.environ, **self.environment(i)})
        return done.stdout if done.returncode == 0 else ''

    def start(self):
        ports = free_ports(7)
        self.ports, self.dist, self.epmd = ports[:self.size], ports[3:6], ports[6]
        cookie = self.directory + '/.erlang.cookie'
        with open(cookie, 'w') as f:
            f.write('burrowbench')
        os.chmod(cookie, 0o400)
        with open(self.directory + '/plugins', 'w') as f:
            f.write('[].\n')
        with open(self.directory + '/rabbitmq.conf', 'w') as f:
            f.write('cluster_formation.peer_discovery_backend = classic_config\n')
            for i in range(self.size):
                f.write(f'cluster_formation.classic_config.nodes.{i + 1} = rabbit{i}@localhost\n')
        # As a child in the foreground: the one that a node would start by itself outlives it.
        self.spawn('epmd', [self.programs() + '/epmd', '-port', str(self.epmd), '-address', '127.0.0.1'])
        self.wait(lambda: answers(self.epmd), 10, 'epmd')
        for i in range(self.size):
            os.mkdir(os.path.join(self.directory, f'rabbit{i}'))
            self.spawn(f'rabbit{i}', ['rabbitmq-server'], self.environment(i))
        self.wait(lambda: all(map(answers, self.ports)), 300, 'RabbitMQ')
        if self.size > 1:
            self.wait(lambda: self.running() == self.size, 30, 'all nodes in one cluster')

    def running(self):
        said = self.control('cluster_status', '--formatter', 'json')
        return len(json.loads(said)['running_nodes']) if said else 0

    def stored(self, expected):
        """Messages that its quorum queues say they have. They count every few seconds, so what is expected has 30 s."""
        until = time.monotonic() + 30
        while True:
            rows = [r.split('\t') for r in self.control('list_queues', 'name', 'messages', 'type').splitlines()]
            now = sum(int(r[1]) for r in rows if r[0] in self.targets and r[2] == 'quorum')
            if now == expected or time.monotonic() > until:
                return now
            time.sleep(1)


class Redis(Servers):
    """One server that syncs its log before it answers."""
    dialect, targets = 'redis', (QUEUE,)

    @staticmethod
    def version():
        return version_of('redis-server', '--version')

    def start(self):
        self.ports = free_ports(1)
        self.spawn('redis', ['redis-server', '--port', str(self.ports[0]), '--bind', '127.0.0.1', '--save', '',
                             '--appendonly', 'yes', '--appendfsync', 'always'])
        self.wait(lambda: answers(self.ports[0]), 10, 'Redis')


class Nats(Servers):
    """A work-queue stream in files, with a replica on each server. By default JetStream confirms before it syncs."""
    dialect, targets = 'nats', (QUEUE, QUEUE)
    sizes = (1, 3)
    syncs_through_libc = False  # Go makes its own system calls
    sync_setting = ''

    @staticmethod
    def program():
        return debian13_package('nats-server') + '/usr/sbin/nats-server'

    @classmethod
    def version(cls):
        return version_of(cls.program(), '--version')

    def start(self):
        ports = free_ports(6)
        self.ports, routes = ports[:self.size], ports[3:]
        every = ', '.join(f'nats://127.0.0.1:{p}' for p in routes)
        for i in range(self.size):
            path = os.path.join(self.directory, f'nats{i}.conf')
            with open(path, 'w') as f:
                f.write(f'server_name: n{i}\nlisten: 127.0.0.1:{self.ports[i]}\n'
                        f'jetstream {{ store_dir: "{self.directory}/nats{i}", max_file_store: 20G{self.sync_setting} }}\n')
                if self.size > 1:
                    f.write(f'cluster {{ name: bench, listen: 127.0.0.1:{routes[i]}, routes: [{every}] }}\n')
            self.spawn(f'nats{i}', [self.program(), '-c', path])
        self.wait(lambda: all(map(answers, self.ports)), 20, 'NATS')
        self.queue(QUEUE)
        if self.size > 1:  # the leader of the stream first, as with RabbitMQ
            self.wait(self.leader, 30, 'a leader')
            self.ports.insert(0, self.ports.pop(int(self.leader()[1:])))

    def leader(self):
        return self.request(f'STREAM.INFO.{QUEUE}').get('cluster', {}).get('leader', '')

    def queue(self, name):
        stream = {'name': name, 'subjects': [name], 'storage': 'file', 'retention': 'workqueue', 'num_replicas': self.size}
        self.wait(lambda: 'config' in self.request(f'STREAM.CREATE.{name}', stream), 60, 'the stream')
        if self.size == 1:  # no workload has workers in a cluster
            consumer = {'stream_name': name, 'config': {'durable_name': 'workers', 'ack_policy': 'explicit', 'ack_wait': 60 * 10**9}}
            self.wait(lambda: 'config' in self.request(f'CONSUMER.DURABLE.CREATE.{name}.workers', consumer), 10, 'the consumer')
        return name

    def request(self, what, body=None):
        """One request to JetStream's API: its JSON, or {} while nobody answers."""
        payload = json.dumps(body).encode() if body else b''
        try:
            with socket.create_connection(('127.0.0.1', self.ports[0]), timeout=1) as s, s.makefile('rb') as lines:
                lines.readline()
                s.sendall(b'CONNECT {"verbose":false}\r\nSUB _INBOX.q 1\r\n'
                          + f'PUB $JS.API.{what} _INBOX.q {len(payload)}\r\n'.encode() + payload + b'\r\n')
                while line := lines.readline():
                    if line.startswith(b'MSG '):
                        return json.loads(lines.read(int(line.split()[-1])))
        except (OSError, ValueError):
            pass
        return {}

    def stored(self, expected):
        return self.request(f'STREAM.INFO.{QUEUE}').get('state', {}).get('messages', -1)


class SyncedNats(Nats):
    sync_setting = ', sync_interval: always'


class Postgres(Servers):
    """A table for each queue. postgres_dialects.hpp has the statements."""
    dialect, targets = 'postgres', (QUEUE,)
    stop_signal = signal.SIGQUIT  # an immediate shutdown; the backends are not in the server's process group
    backlog_workers = 8  # as behind a pool; each further worker has to skip the rows that the others have locked
    SETTINGS = {
        'shared_buffers': '1GB', 'max_wal_size': '4GB', 'jit': 'off',
        # A statement that was prepared while the table was small would keep a plan that scans all of it.
        'enable_seqscan': 'off',
        # Deleted rows slow every take until they are vacuumed. Inserts alone need no vacuum.
        'autovacuum_naptime': '1s', 'autovacuum_vacuum_cost_delay': 0, 'autovacuum_vacuum_scale_factor': 0,
        'autovacuum_vacuum_threshold': 10000, 'autovacuum_vacuum_insert_threshold': -1, 'autovacuum_analyze_threshold': 10**9}

    @staticmethod
    def program(name):
        return os.path.join(conda_tools('postgresql=18'), name)

    @classmethod
    def version(cls):
        return version_of(cls.program('postgres'), '--version')

    def command(self, name, *arguments, **user):
        done = subprocess.run([self.program(name), *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=60, cwd=self.directory, env={**os.environ, 'HOME': self.directory}, **user)
        if done.returncode != 0:
            raise RuntimeError(f'{name} failed: {done.stderr[-400:]}')

    def start(self):
        self.ports, user = free_ports(1), {}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root
            nobody = pwd.getpwnam('nobody')
            user = {'user': nobody.pw_uid, 'group': nobody.pw_gid, 'extra_groups': []}
            os.chown(self.directory, nobody.pw_uid, nobody.pw_gid)
        self.command('initdb', '--pgdata=data', '--username=postgres', '--auth=trust', '--no-locale', '--no-sync', **user)
        settings = {**self.SETTINGS, 'listen_addresses': '127.0.0.1', 'port': self.ports[0], 'unix_socket_directories': ''}
        self.spawn('postgres', [self.program('postgres'), '-D', 'data', *(f'--{k}={v}' for k, v in settings.items())], **user)
        self.wait(lambda: 'ready to accept connections' in self.log_tail(), 30, 'PostgreSQL')
        self.queue(QUEUE)

    def queue(self, name):
        self.command('psql', '--no-psqlrc', f'postgresql://postgres@127.0.0.1:{self.ports[0]}/postgres', '--command',
                     f'CREATE TABLE IF NOT EXISTS {name} (id bigserial PRIMARY KEY, body bytea STORAGE EXTERNAL NOT NULL)')
        return name
