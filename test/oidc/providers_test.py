#!/usr/bin/env -S test/python --debian
"""Real providers and clients, against three nodes behind TLS and nginx, in a namespace that has only loopback.
An hour passes when a shim steps the clocks of the nodes and the SDKs. Needs npm and micromamba."""
import contextlib
import json
import os
import re
import select
import struct
import subprocess
import sys
from typing import Any

from chaos.net import compiled
from deploy.control_plane import HOST, PORT, ControlPlane
from oidc.setting import admin, checks, create_key, findings, oidc_flags
from support.browser import Browser
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, ROOT, Client
from support.conda_tools import conda_tools
from support.isolation import enter_loopback_namespace
from support.manual_pages import read
from support.matrix import certificates, tls_context
from support.nginx import Nginx
from support.npm import npm_package
from support.oidc_issuer import CLIENT_ID, CLIENT_SECRET, replace_file
from support.ports import free_ports
from support.waiting import eventually

HERE = os.path.dirname(os.path.abspath(__file__))
ACCOUNTS = '/api/v1/namespaces/shop/serviceaccounts'


def install() -> dict[str, str]:
    return {'provider': npm_package('oidc-provider', '9.16.1'), 'sdk': npm_package('@aws-sdk/client-sqs', '3.1197.0'),
            'boto3': conda_tools('boto3=1.43'),
            'kubernetes': conda_tools('kubernetes-helm=4.2', 'kubernetes-client=1.34', 'kubernetes-server=1.34', 'etcd=3.4')}


class Site:
    """nginx sends each request to the next node. It serves the admin listeners under the prefix /operators."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack, self.tools, self.ca, self.hours = stack, install(), certificates() + '/http-ca.pem', 0
        self.cluster: Any = stack.enter_context(Cluster(arguments=['--shards=2']))
        self.provider_port, *ports = free_ports(7)
        self.clock = {'LD_PRELOAD': compiled(ROOT + '/test/chaos/clock_jump.c'), 'BURROW_CLOCK_FILE': self.write('clock', '\0' * 16)}
        self.port = stack.enter_context(Nginx({
            '': 'https://' + ','.join(f'127.0.0.1:{port}' for port in ports[:3]),
            '/operators': 'http://' + ','.join(f'127.0.0.1:{node.admin}' for node in self.cluster.members)},
            certificates(), environment=self.clock)).port  # SDKs adjust their clocks to its Date header
        self.url = f'https://127.0.0.1:{self.port}'
        self.issuers = [self._start_provider(), self._start_kubernetes()]
        for node, https, sqs in zip(self.cluster.members, ports, ports[3:]):
            node.more_listeners, node.environment = f',https://127.0.0.1:{https}', self.clock
            node.arguments += [*oidc_flags(self.write(node.name + '.issuers', json.dumps(self.issuers))), f'--sqs=127.0.0.1:{sqs}',
                               f'--tls-certificate={certificates()}/http.pem', f'--tls-key={certificates()}/http.key',
                               '--proxy-trusted=127.0.0.1', '--http-dashboard=true', '--log-access=true']
        self.cluster.form()
        self.cluster.wait(self.cluster.settled, 120, 'the cluster')
        self.node = self.cluster[0]
        for tenant in ('shop', 'lab'):
            admin(self.node, 'tenants', action='create', tenant=tenant)
            create_key(self.node, f'groups={tenant}', tenant=tenant)
        create_key(self.node, 'sub=system:serviceaccount:shop:mailer', '/kubernetes.io/namespace=shop', issuer='k8s', label='mailer')

    def _start_provider(self) -> dict[str, Any]:
        self.spawn('node', HERE + '/provider.mjs', self.tools['provider'], str(self.provider_port), certificates(), CLIENT_SECRET,
                   self.url + '/ui/', self.url + '/operators/ui/', **self.clock)
        return {'name': 'corp', 'url': f'https://localhost:{self.provider_port}', 'audience': 'burrow', 'ca': self.ca,
                'sign_in': {'client_id': CLIENT_ID, 'secret_file': self.write('secret', CLIENT_SECRET), 'scopes': ['openid', 'groups']}}

    def _start_kubernetes(self) -> dict[str, Any]:
        subprocess.run(['ip', 'address', 'add', HOST + '/32', 'dev', 'lo'], check=True)
        self.kubernetes: Any = self.stack.enter_context(ControlPlane(self.tools['kubernetes'], self.cluster.directory + '/kubernetes'))
        self.kubernetes.start_api_server()
        self.kubernetes.call('POST', '/api/v1/namespaces', {'metadata': {'name': 'shop'}})
        for name in ('burrow', 'mailer'):
            self.kubernetes.call('POST', ACCOUNTS, {'metadata': {'name': name}})
        return {'name': 'k8s', 'kubernetes': f'https://{HOST}:{PORT}', 'audience': 'burrow', 'ca': self.kubernetes.ca,
                'token_file': self.write('api-token', self.pod_token('burrow', audiences=[]))}

    def pod_token(self, account: str = 'mailer', hours: int = 1, **spec: Any) -> str:
        request = {'spec': {'audiences': ['burrow'], 'expirationSeconds': 3600 * hours, **spec}}
        return str(self.kubernetes.call('POST', f'{ACCOUNTS}/{account}/token', request)['status']['token'])

    def write(self, name: str, text: str) -> str:
        return replace_file(f'{self.cluster.directory}/{name}', text)

    def spawn(self, *command: str, **environment: str) -> subprocess.Popen[str]:
        process = self.stack.enter_context(subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            env={'PATH': os.environ['PATH'], 'HOME': self.cluster.directory, 'NODE_EXTRA_CA_CERTS': self.ca, **environment}))
        self.stack.callback(process.kill)
        return process

    def send(self, token: str, queue: str = 'other', body: str = 'x') -> int:
        return int(Client(self.port, context=tls_context(), token=token).call('PUT', f'/v1.0/shop/{queue}/{body}', body).status)

    def skip_an_hour(self) -> None:
        self.hours += 1
        with open(self.clock['BURROW_CLOCK_FILE'], 'r+b') as file:
            file.write(struct.pack('<q', self.hours * 3700 * 10**9))


def next_line(process: Any) -> list[str]:
    return list(process.stdout.readline().split()) if select.select([process.stdout], [], [], 120)[0] else []


def bearer_tokens(site: Site) -> None:
    checks.equal('Kubernetes: the right account, another one, the default audience, and ten years', [site.send(token) for token in (
        site.pod_token(), site.pod_token('burrow'), site.pod_token(audiences=[]), site.pod_token(hours=87600))], [201, 403, 401, 401])
    create_key(site.node, 'client_id=batch', 'scope=send', role='producer')
    granted = Client(site.provider_port, host='localhost', context=tls_context()).call(
        'POST', '/token', 'grant_type=client_credentials&client_id=batch&client_secret=batch&scope=send&resource=urn:burrow',
        {'Content-Type': 'application/x-www-form-urlencoded'}).json()
    checks.equal('an access token of oidc-provider', site.send(granted['access_token'], body='y'), 201)
    checks.check('doctor finds both issuers on all nodes', eventually(lambda: str(findings(site.node, 'oidc')).count('signing keys of') == 6))
    checks.check('and no difference', 'different issuers' not in str(findings(site.node, 'issuers')))


def start_workers(site: Site, token_file: str) -> dict[str, Any]:
    """Each prints the jobs of the queue with its name."""
    queues, clients = site.url + '/v1.0/shop/', ROOT + '/deploy/clients/'
    return {
        'burrow-work': site.spawn(BINARY, 'work', 'shop/burrow-work', '--endpoint', site.url, '--tls-ca', site.ca, '--quiet', '--',
                                  'xargs', 'echo', BURROW_KEY_FILE=token_file),
        'python-client': site.spawn(sys.executable, '-Buc', f'import burrow; burrow.Queue("{queues}python-client", key_file="{token_file}", '
                                    f'ca_file="{site.ca}").work(lambda job: print(job.id))', PYTHONPATH=clients + 'python'),
        'javascript-client': site.spawn('node', '-e', f'new (require("{clients}javascript/burrow.js").Queue)("{queues}javascript-client", '
                                        f'{{keyFile: "{token_file}"}}).work(job => console.log(job.id))')}


def start_applications(site: Site, token_file: str) -> dict[str, Any]:
    """They are configured by the manual's examples."""
    page = read(ROOT + '/deploy/manual/workload-identity.md').replace('https://queue.example.org', site.url).replace('/run/burrow/token', token_file)
    common = {'AWS_EC2_METADATA_DISABLED': 'true', 'AWS_CA_BUNDLE': site.ca, **site.clock}
    variables = dict(re.findall(r'^(AWS_\w+)=(.*)', page, re.M))
    profile = site.write('aws-config', re.findall('```ini\n(.*?)```', page, re.S)[0])
    assert variables['AWS_ENDPOINT_URL_STS'] == variables['AWS_ENDPOINT_URL_SQS'] == site.url and f'endpoint_url = {site.url}' in read(profile)
    python = site.tools['boto3'] + '/python', '-I', HERE + '/application.py'
    return {'boto3': site.spawn(*python, 'boto3', **common, **variables),
            'boto3 with a profile': site.spawn(*python, 'profile', 'burrow', **common, AWS_CONFIG_FILE=profile),
            'the SDK for JavaScript': site.spawn('node', HERE + '/application.mjs', site.tools['sdk'], **common, **variables)}


def workloads(site: Site) -> None:
    first = token = site.pod_token()
    token_file = site.write('token', token)
    workers, applications = start_workers(site, token_file), start_applications(site, token_file)
    access_ids = set()
    for moment in ('before', 'after'):
        if moment == 'after':
            token = site.pod_token(hours=9)
            site.write('token', token)
            site.skip_an_hour()
            checks.equal('an hour later, the first token has expired', site.send(first), 401)
        for name, process in applications.items():
            print(moment, file=process.stdin, flush=True)
            line = next_line(process)
            checks.equal(f'{name} sends and receives {moment} a renewal', line[:1], [moment])
            access_ids.update(line[1:])
        for name, process in workers.items():
            site.send(token, name, moment)
            checks.equal(f'{name} runs a job {moment} its token is replaced', next_line(process), [moment])
            site.cluster.wait(lambda: Client(site.node.http, token=token).call('GET', f'/v1.0/shop/{name}/{moment}').status == 404, 60, 'the job to end')
    checks.equal('each application has renewed its credentials', len(access_ids), 2 * len(applications))
    for process in workers.values():
        process.kill()


def log_in(page: Any, login: str) -> None:
    page.click('Continue with corp')
    page.until(lambda: page.type('[name=login]', login), "the provider's page")
    page.type('[name=password]', 'any')
    page.click('Sign-in')
    page.click('Continue')


def dashboard(site: Site) -> None:
    with Browser(site.url, '--ignore-certificate-errors') as page:
        page.driver.get(site.url + '/ui/#dead')
        page.button('Continue with corp')
        page.picture('sign-in')
        page.click('Continue with corp')
        page.until(lambda: page.js('const cancel = document.querySelector("a[href$=abort]"); cancel?.click(); return !!cancel'), "the provider's page")
        page.shows('access_denied', 'dialog', 60)
        checks.check("the provider's refusal is recorded", eventually(lambda: b'access_denied' in admin(site.node, 'audit?all_nodes=true').body))
        log_in(page, 'ann+shop+lab+admins')
        page.shows('ann', '.who', 60)
        checks.equal('Chromium signs in, and is back at its page', page.driver.current_url, site.url + '/ui/#dead')
        page.js('const select = document.querySelector(".who select"); select.value = "shop"; select.dispatchEvent(new Event("change"))')
        checks.check('a member of two accounts chooses one', page.shows('other', seconds=60))
        page.picture('signed-in')
        page.open('#account')
        page.js('sessionStorage.clear(); window.isOldPage = true')  # as if the last sign-in were long ago
        site.skip_an_hour()
        page.until(lambda: not page.js('return window.isOldPage') and 'ann' in page.text('.who'), 'a new sign-in', 60)
        checks.equal('after an hour it signs in again, and keeps page and account',
                     (page.driver.current_url, page.json('admin/v1/session')['account']), (site.url + '/ui/#account', 'shop'))
        page.js('sessionStorage.clear()')
        page.click('Sign out')
        page.button('Continue with corp')
        checks.equal('signing out ends the session', page.json('admin/v1/session')['status'], 401)
        log_in(page, 'bob+shop')
        checks.check('then another person can sign in', page.shows('bob', '.who', 60))
        page.driver.get(site.url + '/operators/ui/')
        page.click('Continue with corp')
        checks.check("the operators' dashboard explains a refusal", page.shows('no enabled operator key', 'dialog', 60))
        create_key(site.node, 'groups=admins', role='operator')
        log_in(page, 'ann+admins')
        checks.check('then an operator signs in, behind a path prefix', page.shows('ann', '.who', 60))


def differences(site: Site) -> None:
    site.write('n2.issuers', json.dumps(site.issuers[:1]))
    checks.check('doctor compares the issuers of the nodes', eventually(lambda: 'different issuers' in str(findings(site.node, 'issuers'))))
    logs = ''.join(node.log_tail(10**9) for node in site.cluster.members)
    checks.check('no log has a token or an authorization code', 'session/finish' in logs and 'eyJ' not in logs and 'code=' not in logs)


def main() -> int:
    enter_loopback_namespace(install)
    with contextlib.ExitStack() as stack:
        site = Site(stack)
        for case in (bearer_tokens, workloads, dashboard, differences):
            case(site)
    return int(checks.finish())


if __name__ == '__main__':
    sys.exit(main())
