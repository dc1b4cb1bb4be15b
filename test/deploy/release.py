"""A control plane with three zones, and the chart as the manual installs it there."""
import base64
import contextlib
import os
import re
import socket
import ssl
import subprocess

from support import releases
from support.burrow_node import ROOT, Checks, Client
from support.manual_pages import block_with, pasted, read, run
from control_plane import ControlPlane
from kubelet import Kubelet

INSTALL, OPERATE, RECOVER = (f'deploy/manual/kubernetes{part}.md' for part in ('', '-operation', '-recovery'))
WORKERS = 'deploy/manual/worker-service.md'
CHART = ROOT + '/deploy/kubernetes/burrow'
SERVICE, QUEUE = 'burrow.queues.svc', '/v1.0/shop/orders'
UPGRADE = 'helm upgrade burrow deploy/kubernetes/burrow -n queues --reuse-values '
ROLLOUT = '\nkubectl -n queues rollout status statefulset/burrow\n'
# For the scenarios that have no clients during updates.
NO_PAUSES = '--set minReadySeconds=0,shutdown.delay=1'
# `kubectl exec` and `kubectl logs` would go through a kubelet.
KUBECTL = '''kubectl() {
  case ${3:-} in
    exec) "$PODS/exec-$4" "${@:6}" ;;
    logs) cat "$PODS/log-${4#job/}" ;;
    *) command kubectl "$@" ;;
  esac
}
'''
FIRST_CHART = '0.2.0'
checks = Checks()


def released_chart(directory, version):
    """Unpacks the chart of that release and returns its path."""
    chart = subprocess.check_output(['git', '-C', ROOT, 'archive', releases.COMMITS[version] + ':deploy/kubernetes', 'burrow'])
    subprocess.run(['tar', '-x', '-C', directory], input=chart, check=True)
    return directory + '/burrow'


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
            raise self.kubelet.failure or RuntimeError(self.kubelet.log_tails())
        return done.stdout

    def manual(self, page, text, what):
        """Runs the block of the page that contains this text."""
        return self.shell(block_with(page, text), what)

    def install(self, flags='', chart='deploy/kubernetes/burrow'):
        """Returns the ids of the messages that it has sent."""
        self.manual(INSTALL, 'create namespace', 'certificates and secrets are created')
        self.shell('kubectl label namespace queues pod-security.kubernetes.io/enforce=restricted', 'only restricted pods may run')
        self.shell(block_with(INSTALL, 'helm install').replace('deploy/kubernetes/burrow', f'{chart} {flags}'),
                   'the chart is installed')
        self.await_healthy()
        self.token = re.search(r'brw_\w+', self.manual(INSTALL, 'tenant create', 'a tenant and a key are created'))[0]
        return {self.send('first')}

    def send(self, name):
        self.kubelet.wait(lambda: self.call(self.backends()[0], 'PUT', f'{QUEUE}/{name}', b'x').status in (201, 204),
                          f'the message {name} to be stored')
        return name

    def cli(self, *words):
        return run(self.kubelet.directory + '/exec-burrow-0', 'burrow', *words)

    def await_healthy(self, size=3):
        def healthy():
            pods = self.kubelet.pods.values()
            return len(pods) == size and all(pod.ready and not pod.deleted_at for pod in pods) and \
                len(self.backends()) == size and re.search('can lose +1 zone', self.cli('status').stdout)
        self.kubelet.wait(healthy, f'{size} ready pods that can lose a zone')

    def secret(self, name, namespace='queues'):
        data = self.api.call('GET', f'/api/v1/namespaces/{namespace}/secrets/{name}')['data']
        return {file: base64.b64decode(content).decode() for file, content in data.items()}

    def stateful_set(self):
        return self.api.call('GET', '/apis/apps/v1/namespaces/queues/statefulsets/burrow')

    def backends(self):
        return [e['addresses'][0] for service, e in self.kubelet.ready_endpoints() if service == 'burrow']

    def call(self, address, method, path, body=None, port=8443, headers=None):
        with contextlib.closing(self.client(address, port)) as client:
            return client.call(method, path, body, headers or {})

    def client(self, address, port=8443):
        """A connection to a pod, verified with the name of the service."""
        client = Client(port, 60, SERVICE, token=self.token)
        client.connection.sock = self.connect(address, port, SERVICE, read(self.scratch + '/certs/http-ca.pem'))
        return client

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


@contextlib.contextmanager
def empty_cluster(tools, scratch, network, spaces, images, zones):
    """Yields a Release that is not installed yet."""
    with ControlPlane(tools, scratch + '/plane') as api:
        api.start()
        api.add_storage_class()
        # Without the chart's constraint, the scheduler would prefer the zone with the most machines.
        for zone, machines in zip(zones, (4, 2, 2)):
            api.add_zone(zone, machines, volumes=6)
        for kind in (('monitoring.coreos.com', 'v1', 'ServiceMonitor'), ('monitoring.coreos.com', 'v1', 'PrometheusRule'),
                     ('cert-manager.io', 'v1', 'Certificate'), ('cert-manager.io', 'v1', 'Issuer'),
                     ('keda.sh', 'v1alpha1', 'ScaledObject')):
            api.add_kind(*kind)
        with Kubelet(api, network, spaces, 'queues', images, scratch + '/pods') as kubelet:
            yield Release(tools, scratch, kubelet)
