#!/usr/bin/env test/python
"""The Zaqar dialect beside the native API and beside Debian's Zaqar on Redis: 64 connections, messages of 1 KiB.
The three alternate in each round, each on a new server, and the table has their medians.

Zaqar runs under gunicorn with two worker processes per core. Redis syncs each write (appendfsync always), as Burrow does.

usage: test/bench/zaqar.py [--rounds 3] [--seconds 10] [--only post|batch|work]
Needs build/optimized/burrow and Debian's wrk, python3-zaqar, python3-redis, gunicorn and redis-server.
Debian 12's package lacks the two Lua scripts of Zaqar's Redis driver. Set ZAQAR_REDIS_SCRIPTS to the directory
zaqar/storage/redis/scripts of Zaqar's source.
"""
import argparse
import contextlib
import http.client
import os
import statistics
import subprocess
import tempfile
import time

from support.burrow_node import Client, Node
from support.ports import free_ports
from bodies import json_body

HERE = os.path.dirname(os.path.abspath(__file__))
WORKLOADS = {'post': 'posted, one per request', 'batch': 'posted, ten per request',
             'work': 'claimed by ten and deleted together'}
HEADERS = {'X-Project-ID': 'bench', 'Client-ID': '3381af92-2b9e-11e3-b191-71861300734c'}
ZAQAR_CONFIGURATION = """[DEFAULT]
auth_strategy =
unreliable = true
[drivers]
message_store = redis
management_store = redis
[drivers:message_store:redis]
uri = redis://127.0.0.1:{port}
[drivers:management_store:redis]
uri = redis://127.0.0.1:{port}
"""
# Zaqar's own WSGI module reads the command line, which is gunicorn's here.
ZAQAR_APPLICATION = """import os
import pathlib
from oslo_config import cfg
from oslo_log import log
from zaqar import bootstrap
from zaqar.storage.redis import scripting
if scripts := os.environ.get('ZAQAR_REDIS_SCRIPTS'):
    scripting._read_script = lambda name: pathlib.Path(scripts, name + '.lua').read_text()
log.register_options(cfg.CONF)
cfg.CONF(args=[], project='zaqar', default_config_files=['zaqar.conf'])
application = bootstrap.Bootstrap(cfg.CONF).transport.app
"""


@contextlib.contextmanager
def burrow(api):
    """Yields the API to speak, its port, and the processes that serve it."""
    port, = free_ports(1)
    with Node(arguments=['--zaqar', f'127.0.0.1:{port}', '--limits-max-claimed', '0']) as node:
        node.start()
        yield api, port if api == 'zaqar' else node.http, [node.process.pid]


@contextlib.contextmanager
def process(directory, *command):
    with open(os.path.join(directory, 'log'), 'ab') as log, \
            subprocess.Popen(command, cwd=directory, stdout=log, stderr=log) as started:
        try:
            yield started
        finally:
            started.terminate()


def wait_for_zaqar(port, directory):
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, http.client.HTTPException):
            if Client(port).call('POST', '/v2/queues/q/messages', {'messages': [{'body': 1}]}, HEADERS).status == 201:
                return
            break
        time.sleep(0.2)
    with open(os.path.join(directory, 'log'), encoding='utf-8') as log:
        raise RuntimeError('Zaqar does not accept messages\n' + log.read()[-2000:])


@contextlib.contextmanager
def zaqar_on_redis():
    port, redis_port = free_ports(2)
    with tempfile.TemporaryDirectory(prefix='burrow-zaqar-') as directory:
        for name, text in (('zaqar.conf', ZAQAR_CONFIGURATION.format(port=redis_port)), ('served.py', ZAQAR_APPLICATION)):
            with open(os.path.join(directory, name), 'w', encoding='utf-8') as f:
                f.write(text)
        with process(directory, 'redis-server', '--bind', '127.0.0.1', '--port', str(redis_port), '--save', '',
                     '--appendonly', 'yes', '--appendfsync', 'always') as redis, \
                process(directory, 'gunicorn', '--preload', '--bind', f'127.0.0.1:{port}', '--workers',
                        str(2 * os.cpu_count()), 'served') as server:
            wait_for_zaqar(port, directory)
            with open(f'/proc/{server.pid}/task/{server.pid}/children', encoding='ascii') as children:
                workers = [int(pid) for pid in children.read().split()]
            yield 'zaqar', port, [redis.pid, *workers]


SERVERS = {'native': lambda: burrow('native'), 'dialect': lambda: burrow('zaqar'), 'rival': zaqar_on_redis}


def cpu_seconds(pids):
    ticks = 0
    for pid in pids:
        with open(f'/proc/{pid}/stat', encoding='ascii') as stat:
            ticks += sum(map(int, stat.read().rpartition(')')[2].split()[11:13]))
    return ticks / os.sysconf('SC_CLK_TCK')


def load(api, port, workload, seconds, may_fail):
    """Confirmed messages, and the seconds that they took."""
    output = subprocess.run(['wrk', '-t1', '-c64', f'-d{seconds}s', '--timeout', '60s', '-s', os.path.join(HERE, 'zaqar.lua'),
                             f'http://127.0.0.1:{port}', '--', api, workload, json_body(1024)],
                            capture_output=True, text=True, check=True).stdout
    confirmed, failed, elapsed = map(float, output.splitlines()[-1].split())
    if (failed and not may_fail) or not confirmed:
        raise RuntimeError(f'{api} {workload}: {failed:.0f} requests failed\n{output}')
    return confirmed, elapsed


def measure(server, workload, seconds):
    """Messages per second, and the server's CPU microseconds per message."""
    may_fail = server == 'rival'  # Zaqar responds to a few concurrent posts with 503; they do not count
    with SERVERS[server]() as (api, port, pids):
        stored = load(api, port, 'batch', 3 * seconds, may_fail)[0] if workload == 'work' else float('inf')
        before = cpu_seconds(pids)
        confirmed, elapsed = load(api, port, workload, seconds, may_fail)
        if confirmed >= stored:
            raise RuntimeError(f'{server}: the queue ran empty')
        return confirmed / elapsed, (cpu_seconds(pids) - before) * 1e6 / confirmed


def ratio(rounds, other):
    ratios = sorted(one['dialect'][0] / one[other][0] for one in rounds)
    return f'{statistics.median(ratios):.2f} ({ratios[0]:.2f}..{ratios[-1]:.2f})'


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--rounds', type=int, default=3)
    parser.add_argument('--seconds', type=int, default=10)
    parser.add_argument('--only', action='append', choices=list(WORKLOADS))
    options, order = parser.parse_args(), list(SERVERS)
    print('| Messages | native API | Zaqar dialect | Zaqar on Redis | dialect / native | dialect / Zaqar | load average |')
    print('|---' * 7 + '|')
    for workload in options.only or WORKLOADS:
        rounds = [{server: measure(server, workload, options.seconds) for server in order[n % 3:] + order[:n % 3]}
                  for n in range(options.rounds)]
        cells = ['{:,.0f} /s, {:.1f} us CPU'.format(*map(statistics.median, zip(*(one[server] for one in rounds))))
                 for server in SERVERS]
        cells += [ratio(rounds, 'native'), ratio(rounds, 'rival'), f'{os.getloadavg()[0]:.1f}']
        print(f'| {WORKLOADS[workload]} | {" | ".join(cells)} |', flush=True)


if __name__ == '__main__':
    main()
