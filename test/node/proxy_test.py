#!/usr/bin/env test/python
"""nginx ends TLS and serves two clusters under /test/ and /live/. Sign-outs hold on every node."""
import base64
import http.cookiejar
import json
import os
import socket
import sys
import time
import urllib.error
import urllib.request

import boto3

from support import matrix
from support.burrow_node import Checks, Client
from support.nginx import Nginx

SESSION = '/admin/v1/session'


class Browser:
    """Keeps cookies by the usual rules."""

    def __init__(self, port):
        self.origin, self.jar = f'https://127.0.0.1:{port}', http.cookiejar.CookieJar()
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=matrix.tls_context()),
            urllib.request.HTTPCookieProcessor(self.jar))

    def open(self, method, path, body=None, token=None, **headers):
        headers.update({'Origin': self.origin, 'Content-Type': 'application/json'})
        if token:
            headers['Authorization'] = 'Bearer ' + token
        try:
            return self.opener.open(urllib.request.Request(self.origin + path, body, headers, method=method), timeout=20)
        except urllib.error.HTTPError as error:
            return error


def sessions(check, browser, tokens):
    def signed_in():
        return [browser.open('GET', prefix + SESSION).status for prefix in tokens]
    for prefix, token in tokens.items():
        browser.open('POST', prefix + SESSION, b'{}', token)
    cookies = sorted((c.name, c.path, c.secure) for c in browser.jar)
    check('each cluster has a secure cookie for its own path',
          cookies == [('__Secure-burrow-account', path, True) for path in ('/live/', '/test/')], cookies)
    check('one is signed in at both', signed_in() == [200, 200], signed_in())
    copies = [f'{c.name}={c.value}' for c in browser.jar if c.path == '/test/']
    browser.open('DELETE', '/test' + SESSION)
    check('signing out of one leaves the other', signed_in() == [401, 200] and len(browser.jar) == 1, signed_in())
    replayed = [browser.open('GET', '/test' + SESSION, Cookie=copy).status for copy in copies]
    check('a copy of the cookie is signed out too', replayed == [401], replayed)


def urls(check, browser, token):
    def ask(method, path, body=None):
        return browser.open(method, '/live' + path, body, token)
    queue = '/v1.0/shop/q' + browser.origin.rpartition(':')[2]  # the task of an earlier round may still run
    got = ask('PUT', queue + '/m', b'x').headers['Location']
    check('Location of a PUT', got == f'/live{queue}/m', got)
    got = ask('POST', queue + '/~redrive', b'{"to": "other", "max_per_second": 1}')
    check('Location of a task', got.headers.get('Location', '').startswith(f'/live{queue}/~tasks/'), got.read())
    for name in 'ab':
        ask('PUT', f'/v1.0/shop/list/{name}', b'x')
    ask('PUT', '/v1.0/shop/second/a', b'x')  # the redriven message may be between its two queues
    for path in ('/v1.0/shop/list', '/v1.0/shop'):
        link = ask('GET', path + '?limit=1').headers.get('Link', '<>')
        target = link[1:link.index('>')]
        check(f'Link of {path}', target.startswith('/live/') and browser.open('GET', target, None, token).status == 200,
              link)
    for path in (queue + '/none', '/admin/v1/messages'):
        got = json.load(ask('GET', path))
        check(f'instance of a problem at {path}', got.get('instance') == '/live' + path, got)
    got = json.load(ask('GET', '/openapi.json')).get('servers')
    check('servers of the OpenAPI document', got == [{'url': '/live'}], got)
    got = browser.open('GET', '/live/', Accept='text/html')
    check('the dashboard', (got.status, got.url) == (200, browser.origin + '/live/ui/'), got.url)


def streams(check, browser, token):
    with browser.open('GET', '/live/v1.0/shop/events?detail=id', None, token, Accept='text/event-stream') as stream:
        browser.open('PUT', '/live/v1.0/shop/events/m', b'x', token)
        line = next((line for line in stream if line.startswith(b'data: ')), None)
    check('an event passes nginx at once', line == b'data: "m"\n', line)


def sqs(check, browser, node):
    key = node.keys.order('keys', action='create', tenant='shop', role='owner').json()
    client = boto3.client('sqs', 'us-east-1', endpoint_url=browser.origin + '/live/', aws_access_key_id=key['id'],
                          aws_secret_access_key=key['secret'], verify=matrix.certificates() + '/http-ca.pem')
    url = client.create_queue(QueueName='jobs')['QueueUrl']
    check('a queue URL', url.startswith(browser.origin + '/live/') and url.endswith('/jobs'), url)
    client.send_message(QueueUrl=url, MessageBody='x')
    got = client.receive_message(QueueUrl=url).get('Messages', [])
    check('signed requests pass', [m['Body'] for m in got] == ['x'], got)


def two_clusters(checks):
    # Unless it is told otherwise, nginx sends the name of its upstream as Host.
    arguments = ['--proxy-trusted', '127.0.0.1', '--http-dashboard', 'true', '--http-names', 'node0,node1,node2']
    with matrix.Node(arguments, sqs=True) as test, matrix.Node(arguments, sqs=True) as live:
        nodes = {'/test': test, '/live': live}
        for node in nodes.values():
            node.start()
        tokens = {prefix: node.keys.token('/v1.0/shop') for prefix, node in nodes.items()}
        routes = {prefix: f'http://127.0.0.1:{node.http}' for prefix, node in nodes.items()}
        routes['/operate'] = f'http://127.0.0.1:{live.admin}'
        for header in ('Host', 'X-Forwarded-Host'):
            def check(name, ok, why, header=header):
                checks.check(f'with {header}: {name}', ok, why)
            with Nginx(routes, matrix.certificates(), host_header=header) as proxy:
                browser = Browser(proxy.port)
                sessions(check, browser, tokens)
                urls(check, browser, tokens['/live'])
                streams(check, browser, tokens['/live'])
                sqs(check, browser, live)
                got = json.load(browser.open('GET', '/operate/admin/v1/openapi.json', None, live.keys.token('')))
                check('servers of the admin API', got.get('servers') == [{'url': '/operate'}], got.get('servers'))
            live.client().call('DELETE', '/v1.0/shop')


def untrusted(checks):
    with matrix.Node(['--proxy-trusted', '10.0.0.1']) as node:
        node.start()
        headers = {'X-Forwarded-Prefix': '/live', 'X-Forwarded-Proto': 'https'}
        got = node.client().call('PUT', '/v1.0/a/q/m', b'', headers).headers['location']
        checks.check('the headers of other clients are ignored', got == '/v1.0/a/q/m', got)


def stream_of_a_session(checks):
    with matrix.Node(['--http-dashboard', 'true']) as node:
        node.start()
        owner = Client(node.http, token=node.keys.token('/v1.0/shop'))
        cookie = owner.call('POST', SESSION, {}).headers['set-cookie'].split(';')[0]
        with socket.create_connection(('127.0.0.1', node.http), 20) as stream:
            stream.sendall(('GET /v1.0/shop/q HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n'
                            f'Cookie: {cookie}\r\n\r\n').encode())
            begun = stream.recv(4096)
            Client(node.http).call('DELETE', SESSION, None, {'Cookie': cookie})
            owner.call('PUT', '/v1.0/shop/q/m', b'private')
            deadline, got = time.monotonic() + 20, b''
            while (more := stream.recv(4096)) and b'data:' not in got + more and time.monotonic() < deadline:
                got += more
        checks.check('a sign-out ends the event streams of the session',
                     begun.startswith(b'HTTP/1.1 200') and not more, (begun, got + more))


def sign_out_of_an_imported_key(checks, cluster):
    def status(member, method='GET'):
        return Client(member.http).call(method, SESSION, None, {'Cookie': cookie}).status
    key = {'id': 'L' * 64, 'secret': 's' * 40}
    for response in (cluster.keys.order('tenants', action='create', tenant='shop'),
                     cluster.keys.order('keys', action='import', tenant='shop', role='owner', **key)):
        assert response.status == 200, response.body
    basic = {'Authorization': 'Basic ' + base64.b64encode(':'.join(key.values()).encode()).decode()}
    cookie = Client(cluster[0].http).call('POST', SESSION, {}, basic).headers['set-cookie'].split(';')[0]
    cluster.wait(lambda: all(status(m) == 200 for m in cluster.members), 60, 'the imported key')
    signed_out = status(cluster[0], 'DELETE')
    got = [status(m) for m in cluster.members]
    checks.check('a key with the longest id is signed out everywhere at once', signed_out == 200 and 200 not in got,
                 (signed_out, got))
    # Nodes that have just started fetch each other's lists so often that a lost message would not show above.
    with open(os.path.join(cluster[0].data, 'signed-out')) as entries:
        sizes = [len('sign-outs ' + entry) for entry in entries]
    checks.check('its entry fits into a question to another node', 0 < max(sizes, default=0) <= 64, sizes)


def sign_out_in_a_cluster(checks):
    with matrix.Cluster(arguments=['--http-dashboard', 'true']) as cluster:
        def wait_until_ready():
            cluster.wait(lambda: all(m.ready() for m in cluster.members), 90, 'all nodes')

        def status(member, cookie, method='GET'):
            return Client(member.admin).call(method, SESSION, None, {'Cookie': cookie}).status
        cluster.form()
        wait_until_ready()
        operator = Client(cluster[0].admin, token=cluster.keys.token(''))
        ended, kept = (operator.call('POST', SESSION, {}).headers['set-cookie'].split(';')[0] for _ in range(2))
        sign_out_of_an_imported_key(checks, cluster)
        cluster[2].kill()
        status(cluster[0], ended, 'DELETE')
        got = [status(m, ended) for m in cluster[:2]]
        checks.check('a sign-out holds at once on the nodes that are up', 200 not in got, got)
        for member in cluster[:2]:
            member.kill()
        cluster.form()
        wait_until_ready()
        cluster.wait(lambda: all(status(m, kept) == 200 and status(m, ended) == 401 for m in cluster.members), 60,
                     'the sign-out to hold everywhere, and the other session of the key to go on')
        checks.check('it survives kill -9, and reaches a node that was down', True)


def main():
    os.environ.update(AWS_EC2_METADATA_DISABLED='true', AWS_CONFIG_FILE=os.devnull)
    checks = Checks()
    matrix.choose('keys')
    two_clusters(checks)
    untrusted(checks)
    stream_of_a_session(checks)
    sign_out_in_a_cluster(checks)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
