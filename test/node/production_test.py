#!/usr/bin/env test/python
"""The commands of cluster.md and production.md, as printed: three zones with keys and TLS behind nginx, used by curl and
boto3, and administered from another machine. --full adds HAProxy, Prometheus and the renewal of certificates.

usage: production_test.py [--full]     prints `N passed, N failed`
"""
import contextlib
import http.server
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import threading
import urllib.parse

import yaml

from support.burrow_node import ROOT, SHIM, Checks, Client
from support.manual_pages import ThreeZones, block_with, cluster_of, pasted, read, replaced, scratch_directory
from support.ports import free_ports

PAGE, ZAQAR_PAGE = 'deploy/manual/production.md', 'deploy/manual/openstack.md#A load balancer for Zaqar'
TLS_PAGE = 'deploy/manual/tls.md'
PATIENCE = 120
# What Debian's nginx.conf provides around the file that the manual adds.
NGINX = '''daemon off; master_process off; pid nginx.pid; events {}
http { access_log off; client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp;
       scgi_temp_path tmp; include conf.d/*.conf; }'''
checks = Checks()


class Site:
    """The machines of the manual."""

    def __init__(self, zones, cluster):
        self.zones, self.cluster, self.scratch = zones, cluster, zones.scratch
        self.zaqar, self.zaqar_balancer = free_ports(2)

    def paste(self, text, what, page=PAGE, **environment):
        """Runs the block that contains this text, and returns its output."""
        return pasted(checks, self.zones.local(block_with(page, text)), self.scratch, what, **environment).stdout

    def paste_for_zaqar(self, text, what):
        listener = f'127.0.0.1:{self.zaqar_balancer}'
        script = replaced(block_with(ZAQAR_PAGE, text), {
            'listen 8888': 'listen ' + listener, 'bind :8888': 'bind ' + listener, ':8888': f':{self.zaqar}',
            'queue.example.org:8888': f'localhost:{self.zaqar_balancer}'})
        return pasted(checks, self.zones.local(script), self.scratch, what).stdout

    def paste_on_nodes(self, text, what, page=PAGE):
        for i, member in enumerate(self.zones.members, 1):
            own = block_with(page, text).replace('address=10.0.1.1', f'address=10.0.{i}.1').replace('node=n1', f'node=n{i}')
            pasted(checks, self.zones.local(own, member.name), self.scratch, f'{member.name} {what}')

    def on_first_node(self):
        first = self.zones.members[0]
        return {'BURROW_DATA': first.data, 'BURROW_ENDPOINT': f'http://{first.host}:{first.admin}'}

    def await_healthy(self):
        self.cluster.wait(self.cluster.settled, PATIENCE, 'three ready nodes')

    @contextlib.contextmanager
    def serving(self, port, *command):
        """Runs a server until the block ends."""
        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(('127.0.0.1', port)) == 0
        with open(self.scratch + '/server.log', 'wb') as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            self.cluster.wait(lambda: listens() or process.poll() is not None, PATIENCE, command[0])
            if process.poll() is not None:
                raise RuntimeError(f'{command[0]} exited: {read(log.name)}')
            yield
        finally:
            process.kill()
            process.wait()


def clients(site, balancer):
    printed = site.paste('curl -sS', f'curl reaches the cluster through {balancer}')
    checks.check('and reads the message', printed.strip() == '["hello"]', printed)
    printed = site.paste('import boto3', f'boto3 reaches the cluster through {balancer}')
    checks.check('and receives what it sent', printed == 'hello from boto3\n', printed)
    printed = site.paste_for_zaqar('curl -sS', f'a Zaqar client reaches the cluster through {balancer}')
    checks.check('and counts the message', re.search(r'"total": ?1\b', printed), printed)


@contextlib.contextmanager
def refusing_stand_in(member, certificates):
    """Yields the list of the paths that were requested."""
    seen = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def refuse(self):
            self.rfile.read(int(self.headers.get('Content-Length', 0)))
            seen.append(self.path)
            self.send_error(503)
        do_GET = do_POST = do_DELETE = refuse

        def log_message(self, *_):
            pass
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificates + '/http.pem', certificates + '/http.key')
    with http.server.ThreadingHTTPServer((member.host, member.http), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield seen
        finally:
            server.shutdown()


def balancer_client(site):
    token = re.search(r'brw_\w+', read(site.scratch + '/shop.key'))[0]
    return Client(site.zones.balancer, host='localhost', context=site.zones.members[0].context, token=token)


def nginx_skips_a_node(site):
    """In place of n2, a server responds to everything with 503, like a node that is cut off."""
    member, client = site.zones.members[1], balancer_client(site)
    member.kill(signal.SIGTERM)
    with refusing_stand_in(member, site.scratch + '/certs') as seen:
        path = '/v1.0/shop/a%20b'
        statuses = [client.call(*request).status for n in range(9) for request in (
            ('POST', f'{path}/~raw', f'body {n}'), ('GET', f'{path}/~stats'))]
        checks.check('nginx skips a node that responds with 503', set(statuses) == {200, 201} and seen, statuses)
        bodies = client.call('DELETE', f'{path}?detail=body').json()
        checks.check('and stores each message once', bodies == [f'body {n}' for n in range(9)], bodies)
        before = len(seen)
        statuses = [client.call('DELETE', f'{path}?limit=5000').status for _ in range(6)]
        checks.check('a 503 does not mark it as down, and a deletion in steps is not repeated',
                     len(seen) == before + 2 and statuses.count(503) == 2, statuses)
    member.start()
    site.await_healthy()


def nginx(site):
    directory = site.scratch + '/nginx'
    os.makedirs(directory + '/conf.d')
    with open(directory + '/nginx.conf', 'w') as f:
        f.write(NGINX)
    site.paste('reload nginx', 'nginx is configured')
    site.paste_for_zaqar('reload nginx', 'also for Zaqar')
    with site.serving(site.zones.balancer, '/usr/sbin/nginx', '-p', directory, '-c', 'nginx.conf', '-e', 'stderr'):
        clients(site, 'nginx')
        if '--full' in sys.argv:
            nginx_skips_a_node(site)


def remote_administration(site):
    site.paste('--role operator', 'an operator key is created', **site.on_first_node())
    printed = site.paste('context add', 'a context is added')
    checks.check('and shows the status', 'can lose' in printed, printed)
    pasted(checks, 'cd /; burrow tenant list', site.scratch, 'it works from any directory')


def haproxy_hides_a_slow_start(site):
    """n3 restarts before HAProxy has noticed that it stopped, and then waits for the disk."""
    member, client, statuses = site.zones.members[2], balancer_client(site), []
    stall = pathlib.Path(site.scratch, 'stall')

    def insert_until_marked_down():
        statuses.append(client.call('POST', '/v1.0/shop/restart/~raw', 'body').status)
        return 'burrow/n3 is DOWN' in read(site.scratch + '/server.log')
    member.kill(signal.SIGTERM)
    stall.touch()
    member.environment.update(LD_PRELOAD=SHIM, BURROW_SYNC_STALL_FILE=str(stall), BURROW_SYNC_DIR=member.data + '/rocks')
    member.start()
    site.cluster.wait(insert_until_marked_down, PATIENCE, 'failed health checks of n3')
    stall.unlink()
    checks.check('no insert through HAProxy fails while a node starts slowly', set(statuses) == {201}, statuses)


def haproxy(site):
    os.makedirs(site.scratch + '/haproxy')
    site.paste('reload haproxy', 'HAProxy is configured')
    site.paste_for_zaqar('reload haproxy', 'also for Zaqar')
    with site.serving(site.zones.balancer, '/usr/sbin/haproxy', '-db', '-f', site.scratch + '/haproxy/haproxy.cfg'):
        clients(site, 'HAProxy')
        stopped = site.zones.members[1]
        stopped.kill(signal.SIGTERM)
        site.cluster.wait(lambda: 'burrow/n2 is DOWN' in read(site.scratch + '/server.log'), PATIENCE, 'a failed health check')
        clients(site, 'HAProxy, without n2')
        stopped.start()
        site.cluster.wait(lambda: 'burrow/n2 is UP' in read(site.scratch + '/server.log'), PATIENCE, 'n2 to return')
        site.await_healthy()
        haproxy_hides_a_slow_start(site)
    site.await_healthy()


def prometheus(site):
    directory, (port,) = site.scratch + '/prometheus', free_ports(1)
    os.makedirs(directory)
    shutil.copy(ROOT + '/deploy/prometheus/alerts.yml', site.scratch)
    site.paste('reload prometheus', 'Prometheus is configured')

    def value(query):
        response = Client(port).call('GET', '/api/v1/query?' + urllib.parse.urlencode({'query': query}))
        return response.status == 200 and [series['value'][1] for series in response.json()['data']['result']]
    with site.serving(port, 'prometheus', f'--config.file={directory}/prometheus.yml', f'--storage.tsdb.path={directory}/data',
                      f'--web.listen-address=127.0.0.1:{port}'):
        site.cluster.wait(lambda: value('sum(up{job="burrow"})') == ['3'], PATIENCE, 'Prometheus to scrape three nodes')
        checks.check('it loads the alert rules', Client(port).call('GET', '/api/v1/rules').json()['data']['groups'])
        backlog = yaml.safe_load(read(ROOT + '/deploy/kubernetes/keda.yaml'))['spec']['triggers'][0]['metadata']['query']
        site.cluster.wait(lambda: value(backlog) == ['1'], PATIENCE, "KEDA's query to count the message in shop/orders")
        site.cluster.wait(lambda: value(backlog.replace('orders', 'none')) == ['0'], PATIENCE, '0 for a queue without series')


def renewal(site):
    def served(member):
        return ssl.get_server_certificate((member.host, member.http))

    def node_expiry(member):
        token = re.search(r'brw_\w+', read(site.scratch + '/monitor.key'))[0]
        page = Client(member.admin, host=member.host, token=token).call('GET', '/metrics').body.decode()
        return min(map(float, re.findall(r'^burrow_certificate_expiry_seconds\S* (\S+)', page, re.M)))
    members = site.zones.members
    before = [(served(member), node_expiry(member)) for member in members]
    site.paste('cert node', 'new certificates are created', TLS_PAGE)
    site.paste_on_nodes('reload burrow', 'gets them', TLS_PAGE)
    for member, (certificate, expiry) in zip(members, before):
        member.send(signal.SIGHUP)
        site.cluster.wait(lambda: served(member) != certificate and node_expiry(member) > expiry, PATIENCE,
                          f'{member.name} to load both certificates')
    members[2].kill(signal.SIGTERM)
    members[2].start()
    site.await_healthy()
    pasted(checks, 'burrow tenant create renewed', site.scratch, 'nodes and clients accept them with the same CAs')


def main():
    with scratch_directory() as scratch:
        zones = ThreeZones(checks, scratch)
        with cluster_of(zones.members, scratch) as cluster:
            site = Site(zones, cluster)
            site.paste_on_nodes('proxy.trusted', 'is configured for production')
            for member in zones.members:
                member.environment['BURROW_ZAQAR'] = f'https://{member.host}:{site.zaqar}'
                member.start()
            site.await_healthy()
            pasted(checks, zones.first_message, scratch, 'a tenant, a key and a message are created', **site.on_first_node())
            for step in (nginx, remote_administration, *((haproxy, prometheus, renewal) if '--full' in sys.argv else ())):
                step(site)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
