#!/usr/bin/env test/python
"""A quiet tenant beside 64 connections of others that are refused: wrong keys, a tenant over its rate, large bodies of
strangers, handshakes that are never finished. The quiet tenant is served, the flood is refused, and memory is bounded.
usage: floods_test.py [--timing]
--timing also checks the flood's rate and that the quiet tenant's p99 does not double; it needs an idle machine."""
import json
import multiprocessing
import os
import re
import socket
import statistics
import sys
import tempfile
import threading
import time

from support.burrow_node import TIMING, Checks, Node
from support.cli_run import burrow, cli, start_cli

SECONDS, ROUNDS = (3, 3) if TIMING else (0, 1)
CONNECTIONS, MIB = 64, 1 << 20
# ms. Alone a p99 is 4 to 8 ms on a virtual machine of 2 cores, where only the double counts. On one that is quiet
# enough for less than 1 ms, a single slice of another process would double it.
NOTICED = 1
checks = Checks()


def give_way(pid=0):
    """Strangers have machines of their own: what plays them here runs only while nobody else wants the processor."""
    if TIMING:  # on a busy machine it would never run
        os.sched_setscheduler(pid, os.SCHED_IDLE, os.sched_param(0))


class Bench:
    """Inserts with a key that is refused, as fast as they are answered."""

    def __init__(self, node, key, size=1024):
        self.process = start_cli(node, 'bench', '--mode', 'insert',
                                 '--connections', str(CONNECTIONS), '--size', str(size), '--seconds', str(SECONDS + 1),
                                 '--account', 'loud', '--yes', '--no-verify', '--keep', '--output', 'json',
                                 endpoint=f'http://127.0.0.1:{node.http}', key=key)
        give_way(self.process.pid)

    def runs(self):
        return self.process.poll() is None

    def end(self):
        """How many a second were refused, and how many were let in."""
        done = json.loads(self.process.communicate(timeout=120)[0])
        return done['errors'] / done['seconds'], done['messages']


def repeat(port, sent, answered, count, accepted, until):
    """Connects, sends the file `sent` and waits for an answer, or for the end, again and again."""
    while time.time() < until:
        try:
            with socket.create_connection(('127.0.0.1', port), 10) as s:
                s.settimeout(0.2 if not answered else 10)
                s.sendfile(sent)
                if s.recv(4096).startswith(b'HTTP/1.1 2'):
                    accepted.value += 1
        except OSError:
            pass
        with count.get_lock():
            count.value += 1


def many(port, sent, answered, count, accepted):
    give_way()
    # send() would copy each body to new pages. A virtual machine may have to get those from its host, which takes
    # milliseconds in the kernel, where the sender does not give way. sendfile() uses the pages of the file.
    with tempfile.TemporaryFile() as file:
        file.write(sent)
        file.flush()
        arguments = (port, file, answered, count, accepted, time.time() + SECONDS + 1)
        threads = [threading.Thread(target=repeat, args=arguments) for _ in range(CONNECTIONS)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()


class Strangers:
    """The same bytes on each connection, from a process of its own."""

    def __init__(self, port, sent, answered=True):
        self.count, self.accepted = multiprocessing.Value('Q', 0), multiprocessing.Value('Q', 0)
        self.process = multiprocessing.Process(target=many, args=(port, sent, answered, self.count, self.accepted))
        self.process.start()

    def runs(self):
        return self.process.is_alive()

    def end(self):
        self.process.join(120)
        return self.count.value / (SECONDS + 1), self.accepted.value


def quiet_times(node, token, seconds, goes_on=lambda: False):
    """Sorted milliseconds of puts and takes, one at a time with pauses, as a quiet tenant works."""
    client, times, until, n = node.client(), [], time.monotonic() + seconds, 0
    fields = {'Authorization': 'Bearer ' + token}
    while time.monotonic() < until or goes_on():
        n += 1
        for method, path, body in (('PUT', f'm{n}', b'x' * 100), ('DELETE', f'm{n}', None)):
            begin = time.monotonic()
            answer = client.call(method, '/v1.0/quiet/q/' + path, body, fields)
            times.append((time.monotonic() - begin) * 1000)
            if answer.status not in (201, 204):
                raise RuntimeError(f'{method}: status {answer.status} {answer.body[:200]!r}')
        time.sleep(0.002)
    client.close()
    return sorted(times)


def signed(key_id):
    """1 MiB with a signature that is wrong. Where there is such a key, that shows only when the body has been read."""
    now = time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())
    return ('POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-amz-json-1.0\r\n'
            f'X-Amz-Target: AmazonSQS.SendMessage\r\nX-Amz-Date: {now}\r\nAuthorization: AWS4-HMAC-SHA256 '
            f'Credential={key_id}/{now[:8]}/us-east-1/sqs/aws4_request, SignedHeaders=host;x-amz-date;x-amz-target, '
            f'Signature={"0" * 64}\r\nContent-Length: {MIB}\r\n\r\n').encode() + b' ' * MIB


def made_key(node, tenant, *bounds):
    out = os.path.join(node.scratch, tenant + '.key')
    for words in (('tenant', 'create', tenant, *bounds), ('key', 'create', tenant, '--out', out)):
        done = cli(node, *words, timeout=30)
        if done.returncode != 0:
            raise RuntimeError(f'{words}: {done.stdout}{done.stderr}')
    with open(out, encoding='utf-8') as f:
        return out, [line.split(' = ')[1].strip() for line in f if line.startswith('token')][0]


def resident(node):
    with open(f'/proc/{node.process.pid}/status', encoding='ascii') as f:
        return int(re.search(r'VmRSS:\s+(\d+) kB', f.read())[1]) / 1024


def timed_round(node, token, name, begin):
    """The quiet tenant's p99 alone and beside the flood, and the flood."""
    alone = quiet_times(node, token, SECONDS)
    flood = begin()
    time.sleep(0.5)
    loaded = quiet_times(node, token, SECONDS)
    half, most = ([t[int(len(t) * part)] for t in (alone, loaded)] for part in (0.5, 0.99))
    print(f'{name}: a quiet tenant\'s median {half[0]:.2f} -> {half[1]:.2f} ms, p99 {most[0]:.2f} -> {most[1]:.2f} ms '
          f'({most[1] / most[0]:.1f} x)', flush=True)
    return most, flood


def beside(node, token, name, begin, least, rate=0):
    """`least`: refusals per second with --timing. `rate`: requests per second that the flood's tenant may make."""
    before, p99s, floods = resident(node), [], []
    for _ in range(ROUNDS):
        if TIMING:
            most, flood = timed_round(node, token, name, begin)
            p99s.append(most)
            seconds = SECONDS + 1
        else:
            began, flood = time.monotonic(), begin()
            quiet_times(node, token, 0, flood.runs)  # raises unless every request succeeds
            seconds = time.monotonic() - began
        refused, taken = flood.end()
        floods.append((refused, taken, rate * (seconds + 2)))
    checks.check(f'{name}: there is a flood, and it is refused',
                 all(refused > (least if TIMING else 0) and taken <= most for refused, taken, most in floods), floods)
    checks.check(f'{name}: memory stays in bounds', resident(node) - before < 100, resident(node))
    if TIMING:
        alone, loaded = statistics.median(p[0] for p in p99s), statistics.median(p[1] for p in p99s)
        checks.check(f'{name}: a quiet tenant\'s p99 does not double', loaded <= max(2 * alone, alone + NOTICED), p99s)


def main():
    with Node(arguments=['--auth', 'keys', '--sqs', '127.0.0.1:0']) as node:
        node.certificates = node.scratch
        burrow('cert', 'server', '127.0.0.1', '--out', node.scratch).check_returncode()
        node.start()
        _, quiet = made_key(node, 'quiet')
        loud, token = made_key(node, 'loud', '--requests', '100')
        wrong = os.path.join(node.scratch, 'wrong.key')
        with open(loud, encoding='utf-8') as f, open(wrong, 'w', encoding='utf-8') as out:
            out.write(f.read().replace(token, token[:25] + 'x' * 40))
        os.chmod(wrong, 0o600)
        quiet_times(node, quiet, 1)
        beside(node, quiet, 'with a wrong key', lambda: Bench(node, wrong), 300)
        beside(node, quiet, 'over the rate', lambda: Bench(node, loud), 300, rate=100)
        beside(node, quiet, 'with a wrong key and large bodies', lambda: Bench(node, wrong, 100_000), 100)
        beside(node, quiet, 'signed by nobody, 1 MiB each',
               lambda: Strangers(node.http, signed('AKIAIOSFODNN7EXAMPLE')), 30)
        beside(node, quiet, 'signed wrongly for a key, 1 MiB each',
               lambda: Strangers(node.http, signed(token.split('_')[1])), 30)
        # The first bytes of a TLS record whose rest never comes.
        beside(node, quiet, 'half handshakes', lambda: Strangers(node.https, b'\x16\x03\x01\x02\x00\x01', False), 100)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
