"""Runs the commands that the manual prints, with test addresses and directories in place of the real ones."""
import contextlib
import os
import re
import secrets
import shlex
import shutil
import ssl
import subprocess
import tempfile

from support.burrow_cluster import Cluster, Member
from support.burrow_node import BINARY, ROOT
from support.ports import free_ports

SYSTEMD = ROOT + '/deploy/systemd/'
# The tests have no service manager, and Debian's python3 is the one that has boto3.
PRELUDE = 'systemctl() { :; }; python3() { /usr/bin/python3 "$@"; }\n'


def read(path):
    with open(path) as f:
        return f.read()


def unit_values(name):
    return re.findall(rf'^{name}=(.*)$', read(SYSTEMD + 'burrow.service'), re.M)


def run(*command, timeout=120, **more):
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout, **more)


class Shipped(Member):
    """A member that runs a shipped command line."""

    def __init__(self, directory, name, zone, ports, command, environment=None):
        super().__init__(directory, name, zone, ports)
        self.command, self.environment = command, environment or {}

    def start(self, *_):
        self.may_end = False
        with open(self.log_path, 'ab') as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env={**os.environ, **self.environment})


def cluster_of(members, directory):
    """A Cluster of given members, for its way to wait."""
    cluster = Cluster(0)
    shutil.rmtree(cluster.directory)
    cluster.directory, cluster.members = directory, members
    return cluster


def section(page: str) -> str:
    """The text of a page. `PATH#Heading` selects one section, with its subsections."""
    path, _, heading = page.partition('#')
    text: str = read(f'{ROOT}/{path}')
    if not heading:
        return text
    _, marks, rest = re.split(rf'^(##+) {re.escape(heading)}\n', text, flags=re.M)
    return re.split(rf'^#{{2,{len(marks)}}} ', rest, flags=re.M)[0]


def blocks(page, language):
    """The code blocks of a page or section that are marked with this language."""
    return re.findall(rf'^```{language}\n(.*?)^```', section(page), re.M | re.S)


def block_with(page, text):
    """The one `sh` block of a page that contains this text."""
    block, = (block for block in blocks(page, 'sh') if text in block)
    return block


def replaced(text, replacements):
    """Replaces in one pass, so that no replacement is applied to the result of another."""
    return re.sub('|'.join(map(re.escape, replacements)), lambda match: replacements[match[0]], text)


def pasted(checks, script, scratch, what, seconds=120, **environment):
    """Checks that every command of the script succeeds; returns the finished process."""
    env = {k: v for k, v in os.environ.items() if not k.startswith(('BURROW_', 'AWS_')) and not k.lower().endswith('_proxy')}
    env.update({'HOME': scratch, 'XDG_CONFIG_HOME': scratch + '/.config', 'AWS_EC2_METADATA_DISABLED': 'true', **environment})
    program = f'burrow() {{ {shlex.quote(os.path.abspath(BINARY))} "$@"; }}\n'
    done = run('bash', '-euc', PRELUDE + program + script, cwd=scratch, env=env, timeout=seconds)
    checks.check(what, done.returncode == 0, f'{script}\n{done.stdout}{done.stderr}')
    return done


@contextlib.contextmanager
def scratch_directory():
    """The manual replaces `n1` in a template that contains this path, so the random part of the name is hexadecimal."""
    path = f'{tempfile.gettempdir()}/burrow-manual-{secrets.token_hex(8)}'
    os.mkdir(path, 0o700)
    try:
        yield path
    finally:
        shutil.rmtree(path, ignore_errors=True)  # a cluster removes its directory itself


class ThreeZones:
    """Three members, not yet started, configured as deploy/manual/cluster.md says. Each has its own loopback address:
    127.0.1.1 stands for 10.0.1.1. The load balancer is localhost."""

    def __init__(self, checks, scratch):
        certify, configure, first_message = blocks('deploy/manual/cluster.md', 'sh')[:3]
        self.scratch, self.members = scratch, []
        self.https, self.cluster, self.balancer, self.remote_admin, *ports = free_ports(10)
        self.sqs = dict(zip(('n1', 'n2', 'n3'), ports[3:]))
        self.first_message = self.local(first_message)
        pasted(checks, self.local(certify), scratch, 'certificates are created as the manual says')
        for i, (name, zone, admin) in enumerate(zip(self.sqs, 'abc', ports), 1):
            for directory in ('etc', 'data', 'doc'):
                os.makedirs(f'{scratch}/{name}/{directory}')
            example = self.local(read(SYSTEMD + 'zone.conf.example'), name)
            with open(f'{scratch}/{name}/doc/zone.conf.example', 'w') as f:
                f.write(example.replace('127.0.0.1:8081', f'127.0.1.1:{admin}'))
            own = configure.replace('node=n1 zone=a address=10.0.1.1', f'node={name} zone={zone} address=10.0.{i}.1')
            pasted(checks, self.local(own, name), scratch, f'and {name} is configured')
            command = [BINARY, *shlex.split(self.local(unit_values('ExecStart')[0], name))[1:]]
            member = Shipped(scratch, name, zone, (self.https, admin, self.cluster), command)
            member.host, member.data = f'127.0.{i}.1', f'{scratch}/{name}/data'
            member.context = ssl.create_default_context(cafile=scratch + '/certs/http-ca.pem')
            self.members.append(member)

    def local(self, text, name=''):
        """The text with the addresses of this test, and the directories of the member `name`."""
        home = f'{self.scratch}/{name}'
        return replaced(text, {
            '10.0.': '127.0.', ':8443': f':{self.https}', ':7700': f':{self.cluster}', ':9324': f':{self.sqs.get(name)}',
            'https://queue.example.org': f'https://localhost:{self.balancer}', 'queue.example.org': 'localhost',
            ':8444': f':{self.remote_admin}', 'bind :443': f'bind 127.0.0.1:{self.balancer}', '-g prometheus ': '',
            '/etc/haproxy': f'{self.scratch}/haproxy', '/etc/prometheus': f'{self.scratch}/prometheus',
            'listen 443': f'listen 127.0.0.1:{self.balancer}', '/etc/nginx': f'{self.scratch}/nginx', '-g burrow ': '',
            '/usr/share/doc/burrow-queue': f'{home}/doc', '/etc/burrow': f'{home}/etc', '/var/lib/burrow': f'{home}/data'})
