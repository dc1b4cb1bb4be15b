#!/usr/bin/env python3
"""The Helm chart, installed and operated with the commands of deploy/manual/kubernetes.md.

The control plane is real. No container runs: kubelet.py starts each pod's command line as a process. Everything runs in
namespaces that the test creates. Needs root and micromamba. The network policy is validated but not enforced.

usage: kubernetes_test.py     prints `N passed, N failed`
"""
import base64
import http.client
import json
import os
import re
import socket
import ssl
import sys
import tempfile
import threading

import yaml

sys.dont_write_bytecode = True
sys.path[1:1] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', folder) for folder in ('support', 'chaos')]
import net  # noqa: E402
from burrow_node import BINARY, ROOT, Checks, Client  # noqa: E402
from conda_tools import conda_tools  # noqa: E402
from control_plane import ZONE, ControlPlane  # noqa: E402
from kubelet import Kubelet  # noqa: E402
from manual_pages import block_with, blocks, pasted, read, run  # noqa: E402

PACKAGES = ('kubernetes-helm=4.2', 'kubernetes-client=1.34', 'kubernetes-server=1.34', 'etcd=3.4')
PAGE, CHART = 'deploy/manual/kubernetes.md', ROOT + '/deploy/kubernetes/burrow'
SERVICE, QUEUE = 'burrow.queues.svc', '/v1.0/shop/orders'
UPGRADE = 'helm upgrade burrow deploy/kubernetes/burrow -n queues --reuse-values '
IMAGE = ('--set', 'image.repository=registry.example.org/burrow')
EVERY_OPTION = {
    'image': {'tag': '1', 'pullSecrets': [{'name': 'registry'}]}, 'replicas': 6, 'zone': {'source': 'none'},
    'secrets': {'tls': 'web', 'nodes': 'peers'}, 'certManager': {'issuerRef': {'name': 'ca'}, 'dnsNames': ['q.example.org']},
    'settings': {'limits.queues': 2000000, 'log.access': True, 'dashboard.name': 'a "b": $(POD_IP)'},
    'storage': {'className': 'fast'}, 'service': {'type': 'LoadBalancer', 'port': 443, 'annotations': {'a': 'b'}},
    'networkPolicy': {'clients': [{'podSelector': {}}], 'operators': [{'ipBlock': {'cidr': '10.0.0.0/8'}}]},
    'serviceMonitor': {'enabled': True, 'privateCa': False, 'labels': {'a': 'b'}}, 'podLabels': {'a': '1'}, 'podAnnotations': {'a': 'b'},
    'prometheusRule': {'rules': 'groups: [{name: a, rules: []}]'}, 'nodeSelector': {'a': 'b'},
    'tolerations': [{'operator': 'Exists'}], 'priorityClassName': 'high', 'extraEnv': [{'name': 'A', 'value': 'b'}],
    'extraVolumes': [{'name': 'more', 'emptyDir': {}}], 'extraVolumeMounts': [{'name': 'more', 'mountPath': '/more'}]}
# `kubectl exec` would go through a kubelet.
KUBECTL = '''kubectl() {
  if [ "${3:-}" = exec ]; then "$PODS/exec-$4" "${@:6}"; else command kubectl "$@"; fi
}
'''
checks = Checks()


class Release:
    """The installed chart, as its operator and its clients see it."""

    def __init__(self, tools, scratch, kubelet):
        self.scratch, self.kubelet, self.api, self.token = scratch, kubelet, kubelet.api, None
        self.environment = {'PATH': f'{tools}:{os.environ["PATH"]}', 'KUBECONFIG': self.api.kubeconfig,
                            'PODS': kubelet.directory, 'HOME': scratch}
        os.symlink(ROOT + '/deploy', scratch + '/deploy')

    def shell(self, script, what):
        done = pasted(checks, KUBECTL + script, self.scratch, what, seconds=900, **self.environment)
        if done.returncode != 0:
            raise self.kubelet.failure or RuntimeError('\n'.join(pod.log_tail() for pod in self.kubelet.pods.values()))
        return done.stdout

    def manual(self, text, what):
        """Runs the block of the manual that contains this text."""
        return self.shell(block_with(PAGE, text), what)

    def cli(self, *words):
        return run(self.kubelet.directory + '/exec-burrow-0', 'burrow', *words)

    def await_healthy(self, size=3):
        def healthy():
            pods = self.kubelet.pods.values()
            return len(pods) == size and all(pod.ready and not pod.deleted_at for pod in pods) and \
                len(self.backends()) == size and re.search('can lose +1 zone', self.cli('status').stdout)
        self.kubelet.wait(healthy, f'{size} ready pods that can lose a zone')

    def backends(self):
        return [e['addresses'][0] for service, e in self.kubelet.ready_endpoints() if service == 'burrow']

    def call(self, address, method, path, body=None):
        """One request to a pod, verified with the name of the service."""
        client = Client(8443, 60, SERVICE, token=self.token)
        client.connection.sock = self.connect(address, 8443, SERVICE, read(self.scratch + '/certs/http-ca.pem'))
        try:
            return client.call(method, path, body)
        finally:
            client.close()

    @staticmethod
    def connect(address, port, name, ca):
        plain = socket.create_connection((address, port), 60)
        return ssl.create_default_context(cadata=ca).wrap_socket(plain, server_hostname=name)

    def check_messages(self, what, sent):
        for pod in self.kubelet.pods.values():
            def listed(pod=pod):
                response = self.call(pod.address, 'GET', QUEUE + '?detail=id&limit=1000')
                return response.status == 200 and response.json()
            missing = sent - set(self.kubelet.wait(listed, f'the messages at {pod.name}'))
            checks.check(f'{what}: {pod.name} returns every confirmed message', not missing, sorted(missing))


def templates(tools, scratch):
    """Returns the rendered variants of the chart."""
    values = scratch + '/every-option.json'
    with open(values, 'w') as f:
        json.dump(EVERY_OPTION, f)

    def helm(*words):
        return run(tools + '/helm', *words, env={'HOME': scratch})
    rendered = {}
    for name, words in (('1.31', ('--kube-version', '1.31.0')), ('1.35', ('--kube-version', '1.35.0')),
                        ('every option', ('--values', values))):
        done = helm('lint', '--strict', CHART, *IMAGE, *words)
        checks.check(f'helm lint: {name}', done.returncode == 0, done.stdout + done.stderr)
        rendered[name] = helm('template', 'a-release.with-a-name-as-long-as-helm-allows-it-to-be', CHART, *IMAGE, *words).stdout
    checks.check('only versions before 1.35 get a ClusterRole', ['ClusterRole' in text for text in rendered.values()] ==
                 [True, False, False])
    flags = ('"--limits-queues=2000000"', '"--log-access=true"', r'"--dashboard-name=a \"b\": $$(POD_IP)"')
    checks.check('settings reach the node unchanged', all(flag in rendered['every option'] for flag in flags))
    for value, message in (('image.repository=', 'set image.repository'), ('replicas=2', 'replicas'), ('replica=3', 'replica'),
                           ('settings.join=n1:7700', 'sets join itself'), ('prometheusRule.rules=a', 'a rule file')):
        done = helm('template', CHART, *IMAGE, '--set', value)
        checks.check(f'refused: {value}', done.returncode != 0 and message in done.stderr, done.stderr)
    version = run(BINARY, '--version').stdout.split()[1]
    checks.check("the chart has the program's version", yaml.safe_load(read(CHART + '/Chart.yaml'))['appVersion'] == version)
    return rendered


def dry_runs(release, rendered):
    for name, text in {**rendered, 'keda.yaml': read(ROOT + '/deploy/kubernetes/keda.yaml')}.items():
        with open(release.scratch + '/objects.yaml', 'w') as f:
            f.write(text)
        release.shell('kubectl apply --dry-run=server --validate=strict -f objects.yaml', f'server-side dry run: {name}')


def install(release):
    kubelet = release.kubelet
    release.manual('create namespace', 'certificates and secrets are created')
    release.shell('kubectl label namespace queues pod-security.kubernetes.io/enforce=restricted', 'only restricted pods may run')
    release.manual('helm install', 'the chart is installed')
    release.await_healthy()
    release.token = re.search(r'brw_\w+', release.manual('tenant create', 'a tenant and a key are created'))[0]
    check_zones(release, 'from the init container')
    checks.check('the probes pass', all(pod.passes(probe) for pod in kubelet.pods.values()
                                        for probe in ('startupProbe', 'livenessProbe', 'readinessProbe')))
    address = release.backends()[0]
    checks.check('a message is sent', release.call(address, 'PUT', QUEUE + '/first', b'x').status == 201)
    token, release.token = release.token, None
    checks.check('a key is required', release.call(address, 'GET', QUEUE).status == 401)
    release.token = token
    return {'first'}


def check_zones(release, how):
    members = {m['node']: m['zone'] for m in json.loads(release.cli('members', '--output', 'json').stdout)}
    placed = {name: release.api.call('GET', '/api/v1/nodes/' + pod.spec['nodeName'])['metadata']['labels'][ZONE]
              for name, pod in release.kubelet.pods.items()}
    checks.check(f'the nodes are in three zones, {how}', members == placed and len(set(placed.values())) == 3, (members, placed))


def rolling_update(release, sent):
    """A client without retries sends through the service while every pod is replaced."""
    done, failures, before = threading.Event(), [], len(release.kubelet.removed)

    def send():
        for number in range(900):
            try:
                backends = release.backends()
                status = release.call(backends[number % len(backends)], 'PUT', f'{QUEUE}/m{number}', b'x').status
            except (OSError, http.client.HTTPException, ZeroDivisionError) as failure:
                status = repr(failure)
            if status == 201:
                sent.add(f'm{number}')
            else:
                failures.append(status)
            if done.wait(0.2):
                return
    sender = threading.Thread(target=send)
    sender.start()
    try:
        with open(release.scratch + '/settings.yaml', 'w') as f:
            f.write(blocks(PAGE, 'yaml')[0])
        release.shell(UPGRADE + '--values settings.yaml --set zone.source=label\n'
                      'kubectl -n queues rollout status statefulset/burrow', 'a rolling update completes')
    finally:
        done.set()
        sender.join()
    release.await_healthy()
    exits = [pod.process.returncode for pod in release.kubelet.removed[before:]]
    checks.check('each pod exited with 0 within its grace period', exits == [0] * 3, exits)
    checks.check('no request failed meanwhile', len(sent) > 20 and not failures, failures)
    check_zones(release, "from the pod's label")
    release.check_messages('after the update', sent)


def eviction(release):
    def evict(name):
        return release.api.request('POST', f'{release.kubelet.base}/pods/{name}/eviction',
                                   {'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': name}}).status
    old = release.kubelet.pods['burrow-1']
    release.kubelet.wait(lambda: evict('burrow-1') == 201, 'the budget to allow an eviction')
    checks.check('the budget refuses a second eviction', evict('burrow-2') == 429)
    release.kubelet.wait(lambda: old in release.kubelet.removed, 'the evicted pod to exit')
    release.await_healthy()


def new_addresses(release, sent):
    old = list(release.kubelet.pods.values())
    release.shell('kubectl -n queues delete pods --all --force --wait=false', 'all pods are killed at once')
    release.kubelet.wait(lambda: all(pod in release.kubelet.removed for pod in old), 'the old pods to exit')
    release.await_healthy()
    checks.check('they return on new addresses', not {pod.address for pod in old} & set(release.backends()))
    release.check_messages('on new addresses', sent)


def lost_volume(release, sent):
    old = release.kubelet.pods['burrow-0']
    release.shell('kubectl -n queues delete persistentvolumeclaim/data-burrow-0 pod/burrow-0', 'the first pod loses its volume')
    release.kubelet.wait(lambda: old in release.kubelet.removed, 'the old pod to exit')
    release.await_healthy()
    checks.check('it starts on an empty one', release.kubelet.pods['burrow-0'].volumes['data'] != old.volumes['data'])
    release.check_messages('after a lost volume', sent)


def scaling(release, sent):
    before = dict(release.kubelet.pods)
    release.manual('replicas=4', 'a fourth node is added')
    release.await_healthy(4)
    release.check_messages('with four nodes', sent)
    release.manual('decommission', 'and removed')
    release.await_healthy()
    checks.check('the other pods did not restart', release.kubelet.pods == before)


def renewal(release):
    release.shell('burrow cert server burrow.queues.svc renewed.example.org --out certs --force\n'
                  'kubectl -n queues create secret generic burrow-tls --from-file=tls.crt=certs/http.pem --dry-run=client '
                  '--from-file=tls.key=certs/http.key --from-file=ca.crt=certs/http-ca.pem -o yaml | kubectl replace -f -',
                  'the HTTPS certificate is replaced')
    ca, pods = read(release.scratch + '/certs/http-ca.pem'), release.kubelet.pods.values()
    processes = [pod.process for pod in pods]

    def is_renewed(pod):
        with release.connect(pod.address, 8443, SERVICE, ca) as connection:
            return ('DNS', 'renewed.example.org') in connection.getpeercert()['subjectAltName']
    for pod in pods:
        pod.update_volumes()
    release.kubelet.wait(lambda: all(map(is_renewed, pods)), 'the new certificate')
    checks.check('the nodes load it without a restart', [pod.process for pod in pods] == processes)


def service_monitor(release):
    """Scrapes the targets that the ServiceMonitor selects, with the secrets that it names."""
    release.manual('serviceMonitor', 'monitoring is enabled')
    kubelet, base = release.kubelet, '/apis/monitoring.coreos.com/v1/namespaces/queues'
    rules = release.api.call('GET', base + '/prometheusrules/burrow')['spec']
    checks.check('the alert rules arrive unchanged', rules == yaml.safe_load(read(ROOT + '/deploy/prometheus/alerts.yml')))
    monitor = release.api.call('GET', base + '/servicemonitors/burrow')['spec']
    scrape, = monitor['endpoints']
    service, = (s for s in kubelet.get('services')['items']
                if monitor['selector']['matchLabels'].items() <= s['metadata']['labels'].items())
    port, = (p['targetPort'] for p in service['spec']['ports'] if p['name'] == scrape['port'])
    token, ca = (base64.b64decode(kubelet.get('secrets/' + source['name'])['data'][source['key']]).decode().strip()
                 for source in (scrape['authorization']['credentials'], scrape['tlsConfig']['ca']['secret']))
    pages = []
    for address in (e['addresses'][0] for name, e in kubelet.ready_endpoints() if name == service['metadata']['name']):
        client = Client(port, 60, address, token=token)
        client.connection.sock = release.connect(address, port, scrape['tlsConfig']['serverName'], ca)
        pages.append(client.call('GET', '/metrics'))
    checks.check('the ServiceMonitor reaches every node', [page.status for page in pages] == [200] * 3, [p.body[:200] for p in pages])


def main():
    tools = conda_tools(*PACKAGES)
    if reason := net.enter():
        checks.check('the test has namespaces of its own', False, reason)
        return checks.finish()
    network = net.Network([f'pod{i}' for i in range(16)])
    with tempfile.TemporaryDirectory(prefix='burrow-kubernetes-') as scratch, ControlPlane(tools, scratch + '/plane') as api:
        rendered = templates(tools, scratch)
        run(ROOT + '/deploy/container/image', BINARY, scratch + '/image').check_returncode()
        api.start()
        api.add_storage_class()
        # Without the chart's constraint, the scheduler would prefer the zone with the most machines.
        for zone, machines in (('east-1a', 4), ('east-1b', 1), ('east-1c', 1)):
            api.add_zone(zone, machines, volumes=3)
        for kind in (('monitoring.coreos.com', 'v1', 'ServiceMonitor'), ('monitoring.coreos.com', 'v1', 'PrometheusRule'),
                     ('cert-manager.io', 'v1', 'Certificate'), ('keda.sh', 'v1alpha1', 'ScaledObject')):
            api.add_kind(*kind)
        with Kubelet(api, network, 'queues', scratch + '/image/root', scratch + '/pods') as kubelet:
            release = Release(tools, scratch, kubelet)
            try:
                dry_runs(release, rendered)
                sent = install(release)
                rolling_update(release, sent)
                eviction(release)
                for step in (new_addresses, lost_volume, scaling):
                    step(release, sent)
                renewal(release)
                service_monitor(release)
                crashed = [pod.log_tail() for pod in [*kubelet.removed, *kubelet.pods.values()] if pod.restarts]
                checks.check('no container had to be restarted', not crashed, '\n'.join(crashed))
            except RuntimeError as failure:
                checks.check('the test runs to its end', False, str(failure))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
