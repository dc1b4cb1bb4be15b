#!/usr/bin/env test/python
"""The CLI's HTTP client: what it sends, proxies, redirects, reuse, timeouts, TLS, and the exit status of each failure.

usage: cli_http_test.py [--full]     --full also waits for connections to age, which takes 70 s
"""
import contextlib
import json
import os
import select
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time

from support.burrow_node import BINARY, Checks, Node
from support.cli_run import burrow
from support.nginx import Nginx
from support.ports import free_ports

FAILED, USAGE, LIMITED, UNREACHABLE, WARNINGS, INTERRUPTED = 1, 2, 6, 7, 8, 130
TAKE = ('queue', 'take', 'demo/jobs', '--body')
MESSAGES = json.dumps([{'id': 'a', 'receipt': 'r', 'body': 'hello'}]).encode()
NO_JOBS = b'{"results": [], "messages": []}'
CLOSE, SILENCE = 'close', 'silence'


def response(body=MESSAGES, status='200 OK', headers=''):
    return f'HTTP/1.1 {status}\r\n{headers}Content-Length: {len(body)}\r\n\r\n'.encode() + body


class Server:
    """Runs one script per request. A step is bytes to send, seconds to sleep, CLOSE or SILENCE. The last script
    repeats. `requests` lists (connection number, header lines, body)."""

    def __init__(self, *scripts, tls=None):
        self.scripts, self.tls, self.requests, self.connections = scripts, tls, [], 0
        (port,) = free_ports(1)
        self.url = f'{"https" if tls else "http"}://127.0.0.1:{port}'
        self.listener = socket.create_server(('127.0.0.1', port))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            connection, _ = self.listener.accept()
            self.connections += 1
            threading.Thread(target=self.serve, args=(connection, self.connections), daemon=True).start()

    def serve(self, plain, number):
        with contextlib.suppress(OSError), self.tls.wrap_socket(plain, server_side=True) if self.tls else plain as peer:
            with peer.makefile('rb') as reader:
                while lines := list(iter(lambda: reader.readline().decode().strip(), '')):
                    size = sum(int(line.split()[1]) for line in lines if line.startswith('Content-Length:'))
                    self.requests.append((number, lines, reader.read(size)))
                    for step in self.scripts[min(len(self.requests), len(self.scripts)) - 1]:
                        if step is CLOSE:
                            return
                        if isinstance(step, bytes):
                            peer.sendall(step)
                        elif step is not SILENCE:
                            time.sleep(step)


class Cli(Checks):
    def __init__(self, home):
        super().__init__()
        self.environment = {'HOME': home, 'BURROW_DATA': home}
        self.environment.update({k: v for k, v in os.environ.items() if k.endswith(('SAN_OPTIONS', 'MALLOC_CONF'))})

    def start(self, *words, **environment):
        return subprocess.Popen([BINARY, *words], env={**self.environment, **environment}, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def expect(self, name, status, text, url, *words, **environment):
        process = self.start(*(words or TAKE), '--endpoint', url, **environment)
        output = process.communicate(timeout=60)[0]
        self.check(name, process.returncode == status and text in output, f'exit {process.returncode}: {output}')


def requests(cli, home):
    server, other = Server([response()]), Server([response()])
    proxies = dict.fromkeys(('http_proxy', 'HTTP_PROXY', 'all_proxy', 'ALL_PROXY'), other.url)
    cli.expect('proxy variables are ignored', 0, 'hello', server.url, **proxies)
    names = sorted(line.split(':')[0] for line in server.requests[0][1][1:])
    cli.check('libcurl adds no headers', names == ['Content-Length', 'Host'], names)

    moved = Server([response(b'moved', '307 Temporary Redirect', f'Location: {other.url}/\r\n')])
    cli.expect('a redirect is not followed', FAILED, '', moved.url)
    with_user = other.url.replace('://', '://user:password@')
    cli.expect('a user name is not split off the host', UNREACHABLE, 'must not contain a user name', with_user)
    cli.check('the proxy and the redirect target are not contacted', other.connections == 0)

    body = bytes(range(256)) * 8192
    with open(home + '/body', 'wb') as file:
        file.write(body)
    server = Server([response(b'{"id":".."}', '201 Created')])
    cli.expect('a large body is sent', 0, '', server.url, 'queue', 'put', 'demo/.', '--id', '..', '--file', file.name,
               '--type', 'image/png')
    _, lines, received = server.requests[0]
    cli.check('dot segments are kept', lines[0] == 'PUT /v1.0/demo/./.. HTTP/1.1', lines)
    cli.check('the body arrives unchanged, with its type and without Expect', received == body and
              [line for line in lines if line.startswith(('Content-Type', 'Expect'))] == ['Content-Type: image/png'], lines)


def reuse(cli):
    acknowledged = [response(b'{"failed":0}')]
    server = Server([response()], acknowledged)
    cli.expect('a command sends two requests', 0, 'hello', server.url, *TAKE, '--ack')
    cli.check('both use one connection', [number for number, _, _ in server.requests] == [1, 1], server.requests)
    server = Server([response(headers='Connection: close\r\n'), CLOSE], acknowledged)
    cli.expect('Connection: close leads to a new connection', 0, 'hello', server.url, *TAKE, '--ack')
    server = Server([response()], [CLOSE], acknowledged)
    cli.expect('a reused connection that closes is an error', UNREACHABLE, 'was lost', server.url, *TAKE, '--ack')
    cli.check('the request is not sent again', len(server.requests) == 2, server.requests)


def responses(cli):
    start = b'HTTP/1.1 200 OK\r\n'
    chunked = start + b'Transfer-Encoding: chunked\r\n\r\n'
    for name, status, text, script in (
        ('chunks with a trailer', 0, 'hello', [chunked + b'%x\r\n%s\r\n0\r\nA: b\r\n\r\n' % (len(MESSAGES), MESSAGES)]),
        ('a body that ends with the connection', 0, 'hello', [start + b'\r\n' + MESSAGES, CLOSE]),
        ('an interim response', 0, 'hello', [b'HTTP/1.1 103 Early Hints\r\n\r\n' + response()]),
        ('a response header', LIMITED, ' 17 s', [response(b'{}', '429 Too Many Requests', 'RETRY-AFTER:  17\r\n')]),
        ('no response', UNREACHABLE, 'was lost', [CLOSE]),
        ('truncated headers', UNREACHABLE, 'was lost', [start + b'Server: x\r\n', CLOSE]),
        ('a truncated body', UNREACHABLE, 'was lost', [response()[:-1], CLOSE]),
        ('another protocol', FAILED, 'not valid HTTP', [b'SSH-2.0-test\r\n']),
        ('a large announced body', FAILED, '64 MiB', [start + b'Content-Length: 67108865\r\n\r\n']),
        ('a large unannounced body', FAILED, '64 MiB', [start + b'\r\n', *[bytes(1 << 20)] * 65]),
    ):
        cli.expect(f'{name}: exit {status}', status, text, Server(script).url)
    cli.expect('a closed port', UNREACHABLE, 'Connection refused', f'http://127.0.0.1:{free_ports(1)[0]}')
    cli.expect('another scheme', USAGE, 'invalid endpoint', f'ftp://127.0.0.1:{free_ports(1)[0]}')


def waiting(cli):
    signal.signal(signal.SIGINT, signal.default_int_handler)  # the CLI would inherit an ignored SIGINT
    cli.expect('a silent server times out', UNREACHABLE, 'timed out', Server([SILENCE]).url, *TAKE, '--timeout', '1')
    slow = Server([step for byte in response() for step in (bytes([byte]), 2.5 / len(response()))])
    cli.expect('a response that makes progress does not', 0, 'hello', slow.url, *TAKE, '--timeout', '2')
    for words, status in ((TAKE, -signal.SIGINT), (('queue', 'tail', 'demo/jobs'), INTERRUPTED)):
        server = Server([SILENCE])
        process = cli.start(*words, '--endpoint', server.url)
        while not server.requests and process.poll() is None:
            time.sleep(0.01)
        process.send_signal(signal.SIGINT)
        output = process.communicate(timeout=20)[0]
        cli.check(f'Ctrl-C stops a waiting {words[1]}', process.returncode == status, f'{process.returncode}: {output}')


def server_context(directory, version, client_ca=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(directory + '/http.pem', directory + '/http.key')
    context.maximum_version = version
    if client_ca:
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(client_ca)
    return context


def through_nginx(cli, ours, foreign):
    ca, proxy = ours + '/http-ca.pem', Server([CLOSE])
    with Node() as node:
        node.start()
        with Nginx({'': f'http://127.0.0.1:{node.http}'}, certificates=ours) as nginx:
            with ssl.create_default_context(cafile=ca).wrap_socket(socket.create_connection(('127.0.0.1', nginx.port)),
                                                                   server_hostname='127.0.0.1') as probe:
                cli.check('nginx offers at most TLS 1.2', probe.version() == 'TLSv1.2', probe.version())
            url = f'https://127.0.0.1:{nginx.port}'
            cli.expect('put through nginx', 0, '', url, 'queue', 'put', 'demo/jobs', 'hello', '--tls-ca', ca,
                       https_proxy=proxy.url, HTTPS_PROXY=proxy.url)
            cli.expect('take and acknowledge, with the CA in SSL_CERT_FILE', 0, 'hello', url, *TAKE, '--ack',
                       SSL_CERT_FILE=ca)
            cli.expect('an unknown CA', FAILED, '--tls-ca', url)
            cli.expect('--tls-ca replaces the default CAs', FAILED, 'not trusted', url, SSL_CERT_FILE=ca,
                       BURROW_TLS_CA=foreign + '/http-ca.pem')
            cli.expect('a CA file without a certificate', USAGE, 'PEM', url, BURROW_TLS_CA=ours + '/http.key')
        cli.expect('https:// to a plain port', UNREACHABLE, 'use http://', f'https://127.0.0.1:{node.http}',
                   BURROW_TLS_CA=ca)


def certificates(cli, ours, foreign):
    ca, old = ours + '/http-ca.pem', ssl.TLSVersion.TLSv1_2
    server = Server([response()], tls=server_context(foreign, old))
    for host in ('127.0.0.1', 'localhost'):
        cli.expect(f'a certificate that is not for {host}', FAILED, f'does not have the name {host}.',
                   server.url.replace('127.0.0.1', host), BURROW_TLS_CA=foreign + '/http-ca.pem')
    cli.check('no request is sent to an untrusted server', not server.requests, server.requests)
    server = Server([response()], tls=server_context(ours, old, client_ca=ca))
    cli.expect('a client certificate in TLS 1.2', 0, 'hello', server.url, *TAKE, '--client-certificate',
               ours + '/worker.pem', BURROW_TLS_CA=ca)
    cli.expect('a missing one', UNREACHABLE, 'rejected the TLS handshake', server.url, BURROW_TLS_CA=ca)
    cli.expect('http:// to a TLS port', UNREACHABLE, 'was lost', server.url.replace('https', 'http'))


def contexts(cli, ours, foreign):
    """A context keeps the TLS files that it was added with."""
    ca, worker = ours + '/http-ca.pem', ours + '/worker.pem'
    server, other = (Server([response()], tls=server_context(ours, ssl.TLSVersion.TLSv1_2, client_ca=ca)) for _ in range(2))

    def expect(name, code, text, *words, cwd='/', **variables):
        done = subprocess.run([os.path.abspath(BINARY), *words], cwd=cwd, env={'HOME': ours, **variables}, input='',
                              capture_output=True, text=True, timeout=60)
        cli.check(name, done.returncode == code and text in done.stdout + done.stderr, done)
    add = ('context', 'add', 'prod', server.url)
    expect('context add with relative paths', 0, 'in use', *add, '--tls-ca', 'http-ca.pem', '--client-certificate',
           'worker.pem', cwd=ours)
    expect('the context supplies the CA and the certificate', 0, 'hello', *TAKE)
    expect('context list shows them', 0, worker, 'context', 'list', '--output', 'json')
    expect('--tls-ca overrides the context', FAILED, 'not trusted', *TAKE, '--tls-ca', foreign + '/http-ca.pem')
    expect('another endpoint does not get its CA', FAILED, 'not trusted', *TAKE, '--endpoint', other.url)
    expect('nor its certificate', UNREACHABLE, 'handshake', *TAKE, '--endpoint', other.url, BURROW_TLS_CA=ca)
    for name, text, *flags in (('a missing CA', 'regular file', '--tls-ca', ours + '/none.pem'),
                               ('a CA from a pipe', 'regular file', '--tls-ca', '/dev/stdin'),
                               ('a CA file without a certificate', 'PEM', '--tls-ca', ours + '/http.key'),
                               ('two credentials', 'one credential', '--client-certificate', worker, '--key-file', ca)):
        expect(f'context add refuses {name}', USAGE, text, *add, *flags)
    expect('a refused change keeps the context', 0, 'hello', *TAKE)
    expect('a CA without https:// gets a warning', 0, 'not saved', 'context', 'add', 'plain', 'http://127.0.0.1:1', '--tls-ca', ca)


def tunnel(listener: socket.socket, port: int, seen: list[bytes]) -> None:
    """Serves one CONNECT, always to `port`."""
    with contextlib.suppress(OSError), listener.accept()[0] as client, socket.create_connection(('127.0.0.1', port)) as server:
        seen.append(client.recv(65536))
        client.sendall(b'HTTP/1.1 200 OK\r\n\r\n')
        while (ready := select.select([client, server], [], [], 60)[0]) and (data := ready[0].recv(65536)):
            (server if ready[0] is client else client).sendall(data)


def explicit_proxy(cli: Cli, home: str) -> None:
    proxy, node = Server([response()]), Server([response(MESSAGES.replace(b'hello', b'direct'))])
    closed = f'http://127.0.0.1:{free_ports(1)[0]}'
    with_password = proxy.url.replace('://', '://anna:secret@')
    cli.expect('--proxy overrides BURROW_PROXY and no_proxy', 0, 'hello', node.url + '/mq', *TAKE, '--proxy', with_password,
               BURROW_PROXY=closed, no_proxy='*')
    lines = proxy.requests[0][1]
    cli.check('the proxy gets the whole URL and its password', lines[0].startswith(f'POST {node.url}/mq/v1.0/demo/jobs?')
              and 'Proxy-Authorization: Basic YW5uYTpzZWNyZXQ=' in lines, lines)
    far = 'http://node.invalid:8081'  # only the proxy sees this name
    cli.expect('BURROW_PROXY', 0, 'hello', far, BURROW_PROXY=proxy.url)
    cli.expect('work uses it', 0, '', far, 'work', 'demo/jobs', 'true', '--exit-when-empty',
               BURROW_PROXY=Server([response(NO_JOBS)]).url)
    cli.expect('bench refuses it', USAGE, 'cannot use a proxy', node.url, 'bench', '--proxy', proxy.url)
    cli.equal('nothing has bypassed the proxy', node.connections, 0)
    for url in (node.url, node.url.replace('127.0.0.1', 'localhost'), node.url[7:] + '/mq'):
        cli.expect(f'BURROW_PROXY does not apply to {url}', 0, 'direct', url, BURROW_PROXY=proxy.url)
    cli.expect('a proxy that is down is named without its password', UNREACHABLE, f'the proxy {closed[7:]}:', node.url,
               *TAKE, '--proxy', closed.replace('://', '://anna:secret@'))
    for url in (node.url, node.url.replace('http', 'https')):
        for status, code, text in ((407, FAILED, 'password (status 407)\n'), (502, UNREACHABLE, 'through the proxy')):
            cli.expect(f"a proxy's {status}", code, text, url, *TAKE, '--proxy', Server([response(b'', f'{status} No')]).url)
    for url in (proxy.url[7:], proxy.url.replace('http', 'socks5'), proxy.url + '/proxy.pac', 'http://'):
        cli.expect(f'the proxy {url} is invalid', USAGE, 'invalid proxy', node.url, *TAKE, '--proxy', url)
    cli.expect('a connection error names an ignored variable', UNREACHABLE, 'HTTP_PROXY is ignored', closed, HTTP_PROXY=proxy.url)

    saved = {'XDG_CONFIG_HOME': home + '/proxied'}
    burrow('context', 'add', 'far', node.url, '--proxy', with_password, env=saved).check_returncode()
    cli.expect('a context keeps its proxy', 0, 'hello', node.url, **saved)
    cli.expect("--proxy '' uses none", 0, 'direct', node.url, *TAKE, '--proxy', '', **saved)
    cli.expect('another endpoint does not get it', UNREACHABLE, 'refused', closed, **saved)
    cli.expect('context list omits the password', 0, f'"{proxy.url[7:]}"', node.url, 'context', 'list', '--output', 'json', **saved)


def tls_through_proxy(cli: Cli, ours: str, foreign: str) -> None:
    server = Server([response()], tls=server_context(ours, ssl.TLSVersion.TLSv1_3))
    seen: list[bytes] = []
    with socket.create_server(('127.0.0.1', free_ports(1)[0])) as listener:
        for certificates, status, text in ((ours, 0, 'hello'), (foreign, FAILED, 'not trusted')):
            threading.Thread(target=tunnel, args=(listener, server.listener.getsockname()[1], seen), daemon=True).start()
            cli.expect(f'TLS through a proxy: {text}', status, text, server.url, *TAKE, '--tls-ca', certificates + '/http-ca.pem',
                       '--proxy', f'http://127.0.0.1:{listener.getsockname()[1]}')
    cli.equal('both use a tunnel', [head.decode().split()[:2] for head in seen], [['CONNECT', server.url[8:]]] * 2)
    cli.check('the node gets a path', server.requests[0][1][0].startswith('POST /v1.0/'), server.requests)


def connection_age(cli: Cli) -> None:
    """The 14th request is running when its connection becomes a minute old."""
    commands = [('work', 'demo/jobs', 'true'), ('queue', 'tail', 'demo/jobs')]
    servers = [Server(*[[4.4, response(empty)]] * 14, [response(b'{}', '400 Bad Request')]) for empty in (NO_JOBS, b'[]')]
    processes = [cli.start(*words, '--endpoint', server.url) for words, server in zip(commands, servers)]
    for words, server, process in zip(commands, servers, processes):
        output = process.communicate(timeout=120)[0]
        cli.equal(f'{words[0]} replaces an old connection', [number for number, _, _ in server.requests][:15], [1] * 14 + [2])
        cli.check('and interrupts no request', server.url not in output.partition('error:')[0], output)


def local_key(cli: Cli) -> None:
    proxy = Server([response()])
    with Node(arguments=['--shards', '2', '--auth', 'keys']) as node:
        node.start()
        url = f'http://127.0.0.1:{node.admin}'
        cli.expect('a tenant for bench is created', 0, '', url, 'tenant', 'create', 'bench-local', BURROW_DATA=node.data)
        cli.expect('bench reaches the local node despite BURROW_PROXY', 0, '', url, 'bench', '--messages', '1',
                   '--account', 'bench-local', '--connections', '1', BURROW_DATA=node.data, BURROW_PROXY=proxy.url)
        cli.expect('--proxy applies to it', 0, 'hello', url, *TAKE, '--proxy', proxy.url, BURROW_DATA=node.data)
    cli.check('the proxy does not get operator.key', 'Authorization' not in str(proxy.requests))


def scripted(*replies: object) -> str:
    """The URL of a server that sends these responses or JSON bodies, and repeats the last."""
    return str(Server(*([one if isinstance(one, bytes) else response(json.dumps(one).encode())] for one in replies)).url)


def schemes(cli: Cli, home: str) -> None:
    """The name is only sent to the proxy, and never resolved."""
    server, proxy = Server([response()]), Server([response(status='403 Forbidden')])
    cli.expect('loopback needs no scheme', 0, 'hello', server.url.removeprefix('http://'))
    for host in 'LOCALHOST', '0.0.0.0':
        local = Server([response()])
        cli.expect(f'nor does {host}', 0, 'hello', local.url.replace('http://127.0.0.1', host))
    cli.expect('another host gets https://', FAILED, 'https://queue.example.test:8081', 'queue.example.test:8081', *TAKE, '--proxy', proxy.url)
    cli.check('so the proxy sees only a tunnel', 'CONNECT queue.example.test:8081' in str(proxy.requests), proxy.requests)
    with open(home + '/named.key', 'w', encoding='utf-8') as file:
        file.write('endpoint = https://queue.example.test\ntoken = brw_ID_SECRET\n')
    done = burrow('context', 'add', 'named', 'https://queue.example.test', '--key-file', file.name, env={'HOME': home + '/named'})
    cli.check('an endpoint with two dots is no token', done.returncode == 0, done)


def gateway_errors(cli: Cli) -> None:
    stats = {'visible': 1, 'delayed': 0, 'claimed': 0}
    pages = {status: response(b'<html>No</html>', f'{status} No') for status in (400, 403, 404)}
    odd = response(b'{"type": 1, "title": 2, "detail": null, "errors": [{"detail": 3}]}', '503 No')
    for status, page in {**pages, 503: odd}.items():
        cli.expect(f"queue show reports a gateway's {status}", WARNINGS, 'unknown', scripted(stats, page), 'queue', 'show', 'a/b')
    cli.expect('an error with members of other types', UNREACHABLE, 'status 503', scripted(odd))
    tail = ('queue', 'tail', 'a/b', '--limit', '2')
    for prefix in ('', '/mq'):
        cli.expect("tail outlasts a gateway's 404", 0, 'reconnected', scripted(response(), pages[404], response()) + prefix, *tail)
    cli.expect('but not a wrong path', USAGE, "endpoint's path", scripted(pages[404]) + '/mq', *tail)


def waits_after_changes(cli: Cli) -> None:
    outage = response(b'{}', '503 No')
    upgrade = {'finalized': True, 'complete': False, 'obstacle': None, 'version': 9, 'supported': 9}
    cli.expect('finalize warns if it cannot follow the progress', 0, 'unknown whether', scripted(upgrade, upgrade, outage),
               'upgrade', 'finalize', '--wait', '2')
    deletion: list[object] = [{'keys': []}, {'accounts': [{'messages': 1}]}, {'missing': []}]
    delete = ('tenant', 'delete', 'shop', '--yes')
    cli.expect('tenant delete outlasts a short outage', 0, 'all its data is deleted',
               scripted(*deletion, outage, {'accounts': [{}]}, {'tenants': []}), *delete)
    cli.expect("a gateway's 404 does not confirm it", FAILED, 'deletion continues', scripted(*deletion, response(b'No', '404 No')), *delete)
    cli.expect('a missing argument is named as in the usage', USAGE, 'TENANT is missing', scripted(outage), 'tenant', 'create')


def replaced_jobs(cli: Cli) -> None:
    copy = {'state': 'running', 'directory': '/mine', 'created': '1970-01-01T00:01:40Z'}
    job = {**copy, 'kind': 'backup', 'node': 'n1'}
    own = {'id': 'own', 'directory': '/mine', 'created': '1970-01-01T00:01:45Z', 'unix': 110, 'seconds': 9.5}
    later = {**own, 'id': 'later', 'created': '1970-01-01T00:02:00Z', 'unix': 130}
    following = {**job, 'state': 'failed', 'created': later['created']}
    for name, status, text, begun, latest in (
        ('its own end', 0, ' own', job, {**job, **own, 'state': 'done', 'last': own}),
        ('a later success', FAILED, 'is unknown', job, {**job, **later, 'state': 'done', 'last': later}),
        ('a later failure', 0, ' own', job, {**following, 'last': own}),
        ('a job after its copy', 0, 'into /mine', copy, {**following, 'directory': '/other', 'last': copy}),
        ('another target', FAILED, 'is unknown', copy, {**job, 'state': 'done', 'directory': '/other'}),
        ('a restart', FAILED, 'is unknown', copy, {'state': 'none', 'last': None}),
    ):
        cli.expect(f'backup create sees {name}', status, text, scripted(begun, latest), 'backup', 'create', '/mine')


def main():
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as home:
        cli, ours, foreign = Cli(home), home + '/ours', home + '/foreign'
        for words in (('server', '127.0.0.1', '--out', ours), ('client', 'worker', '--out', ours),
                      ('server', 'other.example', '--out', foreign)):
            burrow('cert', *words).check_returncode()
        requests(cli, home)
        reuse(cli)
        responses(cli)
        waiting(cli)
        through_nginx(cli, ours, foreign)
        certificates(cli, ours, foreign)
        contexts(cli, ours, foreign)
        explicit_proxy(cli, home)
        tls_through_proxy(cli, ours, foreign)
        local_key(cli)
        schemes(cli, home)
        gateway_errors(cli)
        waits_after_changes(cli)
        replaced_jobs(cli)
        if '--full' in sys.argv:
            connection_age(cli)
    return cli.finish()


if __name__ == '__main__':
    sys.exit(main())
