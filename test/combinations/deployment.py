"""The three nodes that scenarios share, and the ways in which a scenario talks to them: requests and commands."""
import contextlib
import dataclasses
import http.client
import json
import os
import random
import signal
import subprocess
import threading
import time
import types

from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Client
from support.cli_run import cli, command_line
from support.ports import free_ports
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

SHARDS = 6
SCAN_LIMIT = 16  # so that the views of a small backlog have several pages
PATIENCE = 150  # seconds; a Zaqar claim whose response was lost holds its messages for 60
BROKEN_CONNECTION = (OSError, http.client.HTTPException)
EXIT_DONE, EXIT_USAGE, EXIT_WARNINGS = 0, 2, 8


class Violation(Exception):
    """Burrow did not keep one of the properties."""


class Refusal(Violation):
    """A request that had to succeed was refused permanently."""

    def __init__(self, request, response):
        super().__init__(f'{request} was refused with {response.status} {response.body[:400].decode(errors="replace")}')
        self.response = response


@dataclasses.dataclass
class Key:
    """`token` authenticates requests and commands. SQS signs with `id` and `secret`."""
    token: str
    id: str
    secret: str


@dataclasses.dataclass
class Printed:
    """The result of a command. If `is_repeated`, a failed run may have done a part of the work."""
    stdout: str
    stderr: str
    is_repeated: bool

    def json(self):
        return json.loads(self.stdout)


def attempts(seconds=PATIENCE):
    """Yields 0, 1, 2, ... with growing pauses, until the time has passed."""
    deadline, number = time.monotonic() + seconds, 0
    while number < 3 or time.monotonic() < deadline:
        yield number
        time.sleep(min(1, 0.03 * 1.5 ** min(number, 10)))
        number += 1


def eventually(find_problem, seconds=PATIENCE):
    """Waits until the function returns nothing, and otherwise reports the last problem that it returned."""
    for _ in attempts(seconds):
        if not (problem := find_problem()):
            return
    raise Violation(problem)


def is_retryable(response):
    """In the native API the problem says so. The other APIs use the status, and SQS also one error code."""
    if 'problem+json' in response.headers.get('content-type', ''):
        return response.json()['retryable']
    return response.status >= 500 or b'RequestThrottled' in response.body


class Deployment(contextlib.ExitStack):
    """Use as a context manager. The `prepare` hook of a feature may change the attributes before the nodes start."""

    def __init__(self, features):
        super().__init__()
        self.features = features
        self.arguments = ['--auth=keys']
        self.first_program = BINARY  # forms the cluster; BINARY then replaces it
        self.new_account = lambda name: (name, None)  # the account, and a token that replaces its owner's key
        self.zaqar_ports = free_ports(3)
        self.backup_lock = threading.Lock()  # a cluster runs one backup or restore at a time
        self.cluster, self.receiver, self.operator = None, None, None

    def start(self):
        for feature in self.features:
            feature.prepare(self)
        self.receiver = self.enter_context(Receiver())
        self.cluster = self.enter_context(Cluster(3, [
            f'--shards={SHARDS}', '--sqs=127.0.0.1:0', '--http-dashboard=true',
            '--limits-requests=0', '--upgrade-finalize=manual', f'--limits-scan-messages={SCAN_LIMIT}',
            *ALLOW_RECEIVER, *self.arguments]))
        for member, port in zip(self.cluster.members, self.zaqar_ports):
            member.program = self.first_program
            member.arguments.append(f'--zaqar=127.0.0.1:{port}')
        self.cluster.form()
        self.wait_until_settled()
        eventually(self._create_operator)
        if self.first_program != BINARY:
            for member in self.cluster.members:
                member.program = BINARY
                self.restart(member, signal.SIGTERM)

    def _create_operator(self):
        """The key in a data directory is valid only on its node, and only until a restart."""
        result = cli(self.cluster[0], 'key', 'create', '--role', 'operator', '--output', 'json')
        if result.returncode != EXIT_DONE:
            return f'cannot create an operator key: {result.stderr}'
        self.operator = json.loads(result.stdout)['token']
        for member in self.cluster.members:
            member.operator = self.operator
        return None

    def wait_until_settled(self):
        self.cluster.wait(self.cluster.settled, PATIENCE, 'three voters for every shard, and all nodes to be ready')

    def restart(self, member, signal_number, seconds_down=0):
        member.kill(signal_number)
        time.sleep(seconds_down)
        member.start()
        self.wait_until_settled()

    def any_port(self):
        return random.choice(self.cluster.members).http

    def request(self, method, path, body=None, headers=None, token=None, port=None):
        """One attempt, by default at any node. Raises one of BROKEN_CONNECTION if there is no response."""
        with contextlib.closing(Client(port or self.any_port(), token=token)) as client:
            return client.call(method, path, body, headers)

    def until_final(self, description, send):
        """Repeats `send` for as long as its response is marked as retryable, and returns the last one."""
        for _ in attempts():
            try:
                response = send()
            except BROKEN_CONNECTION as error:
                problem = repr(error)
                continue
            if response.status < 400 or not is_retryable(response):
                return response
            problem = f'{response.status} {response.body[:400].decode(errors="replace")}'
        raise Violation(f'{description} is marked as retryable, but still fails after {PATIENCE} s: {problem}')

    def call(self, method, path, body=None, token=None):
        """A request that is safe to repeat and must succeed, by default as an operator."""
        response = self.until_final(f'{method} {path}',
                                    lambda: self.request(method, path, body, token=token or self.operator))
        if response.status >= 300:
            raise Refusal(f'{method} {path} {body or ""}', response)
        return response

    def read(self, path):
        return self.call('GET', path).json()

    def queues(self, account):
        return self.read(f'/v1.0/{account}?on_empty=200')

    def messages(self, account, queue):
        """All stored messages, including hidden ones."""
        found, path = [], f'/v1.0/{account}/{queue}?match_hidden=true&detail=full&on_empty=200'
        while path:
            response = self.call('GET', path)
            found += response.json()
            path = response.headers.get('link', '<>').partition('>')[0][1:]
        return found

    def run(self, words, token=None):
        """Runs the CLI once: with a tenant's token at the address for clients, and otherwise as an operator."""
        member = random.choice([m for m in self.cluster.members if m.alive()])
        endpoint = types.SimpleNamespace(data=member.data, admin=member.http if token else member.admin)
        arguments, environment = command_line(endpoint, [*words, '--yes', '--output', 'json'])
        key_file = os.path.join(self.cluster.directory, f'key-{threading.get_ident()}')
        with open(key_file, 'w', encoding='utf-8', opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write(token or self.operator)
        return subprocess.run(arguments, env={**environment, 'BURROW_KEY_FILE': key_file}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=2 * PATIENCE, check=False)

    def command(self, *words, token=None):
        """Runs the CLI until it succeeds, because its node can die. A callable word is called with the attempt."""
        for attempt in attempts():
            line = [str(word(attempt) if callable(word) else word) for word in words]
            result = self.run(line, token)
            if result.returncode in (EXIT_DONE, EXIT_WARNINGS):
                return Printed(result.stdout, result.stderr, attempt > 0)
            if result.returncode == EXIT_USAGE:
                break
        raise Violation(f'burrow {" ".join(line)} failed {attempt + 1} times, the last time with exit code '
                        f'{result.returncode}: {result.stderr.strip()[-600:]}')

    def create_tenant(self, account):
        request = ['tenant', 'create', account]
        eventually(lambda: self.run(request).returncode not in (EXIT_DONE, EXIT_WARNINGS)
                   and self.run(['tenant', 'set', account, '--weight', '1']).returncode != EXIT_DONE
                   and f'cannot create the tenant {account}')

    def create_key(self, account, role='owner', patterns=()):
        key = self.command('key', 'create', account, '--role', role, *(f'--queue={p}' for p in patterns)).json()
        return Key(key['token'], key['id'], key['secret'])
