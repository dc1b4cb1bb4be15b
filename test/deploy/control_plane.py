"""A Kubernetes control plane of real processes: etcd, the API server, the controller manager and the scheduler.
It uses fixed ports, so it must run in the test's own network namespace. Its machines exist only as objects."""
import json
import os
import ssl
import subprocess

from support.burrow_node import Client
from support.waiting import wait

HOST, PORT = '10.77.0.254', 6443
TOKEN = 'administrator-of-this-test'
ZONE = 'topology.kubernetes.io/zone'
CONTROLLERS = ('statefulset', 'endpointslice', 'disruption', 'serviceaccount', 'root-ca-cert-publisher',
               'persistentvolume-binder', 'pvc-protection', 'garbagecollector', 'job')


class ControlPlane:
    """Use as a context manager. `kubeconfig` is the file for kubectl and helm."""

    def __init__(self, tools, directory):
        self.tools, self.directory, self.processes = tools, directory, {}
        self.kubeconfig, self.ca = directory + '/kubeconfig', directory + '/apiserver.crt'
        os.makedirs(directory)

    def start_api_server(self):
        at = self.directory
        subprocess.run(['openssl', 'genrsa', '-out', at + '/accounts.key', '2048'], check=True, capture_output=True)
        with open(at + '/tokens', 'w') as f:
            f.write(f'{TOKEN},admin,1,system:masters\n')
        with open(self.kubeconfig, 'w') as f:
            json.dump({'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'test',
                       'clusters': [{'name': 'test', 'cluster': {'server': f'https://{HOST}:{PORT}',
                                                                 'certificate-authority': self.ca}}],
                       'users': [{'name': 'test', 'user': {'token': TOKEN}}],
                       'contexts': [{'name': 'test', 'context': {'cluster': 'test', 'user': 'test'}}]}, f)
        os.chmod(self.kubeconfig, 0o600)
        self.spawn('etcd', '--data-dir', at + '/etcd')
        self.spawn('kube-apiserver', '--etcd-servers=http://127.0.0.1:2379', f'--cert-dir={at}', f'--bind-address={HOST}',
                   f'--advertise-address={HOST}', f'--secure-port={PORT}', f'--token-auth-file={at}/tokens',
                   '--authorization-mode=RBAC', '--service-cluster-ip-range=10.78.0.0/24',
                   f'--service-account-issuer=https://{HOST}:{PORT}', f'--service-account-key-file={at}/accounts.key',
                   f'--service-account-signing-key-file={at}/accounts.key',
                   '--disable-admission-plugins=TaintNodesByCondition',  # no kubelet reports on the machines
                   '--feature-gates=PodTopologyLabelsAdmission=true')  # the default from 1.35 on
        self.wait(self.is_ready, 'the API server')

    def start(self):
        self.start_api_server()
        common = (f'--kubeconfig={self.kubeconfig}', '--leader-elect=false', '--secure-port=0')
        self.spawn('kube-controller-manager', *common, f'--root-ca-file={self.ca}', '--controllers=' + ','.join(CONTROLLERS))
        self.spawn('kube-scheduler', *common)

    def spawn(self, program, *arguments):
        with open(f'{self.directory}/{program}.log', 'wb') as log:
            self.processes[program] = subprocess.Popen([f'{self.tools}/{program}', *arguments], env={},
                                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def request(self, method, path, body=None):
        client = Client(PORT, 60, HOST, ssl.create_default_context(cafile=self.ca), TOKEN)
        headers = {'Content-Type': 'application/strategic-merge-patch+json'} if method == 'PATCH' else {}
        try:
            return client.call(method, path, body, headers)
        finally:
            client.close()

    def call(self, method, path, body=None):
        response = self.request(method, path, body)
        if response.status >= 300:
            raise RuntimeError(f'{method} {path}: {response.status} {response.body.decode()[:500]}')
        return response.json()

    def is_ready(self):
        try:
            return self.request('GET', '/readyz').status == 200
        except OSError:
            return False

    def wait(self, condition, what, seconds=300):
        return wait(lambda: condition() or self._raise_if_a_program_exited(), what, seconds, interval=0.5)

    def _raise_if_a_program_exited(self):
        for program, process in self.processes.items():
            if process.poll() is not None:
                with open(f'{self.directory}/{program}.log', errors='replace') as log:
                    raise RuntimeError(f'{program} exited with {process.returncode}\n{log.read()[-2000:]}')

    def add_zone(self, zone, machines, volumes):
        """Adds machines, and volumes of the default storage class that any machine of the zone can mount."""
        room = {'cpu': '8', 'memory': '32Gi', 'pods': '100'}
        for name in (f'machine-{zone.lower()}-{i}' for i in range(machines)):
            self.call('POST', '/api/v1/nodes', {
                'metadata': {'name': name, 'labels': {ZONE: zone, 'kubernetes.io/hostname': name}},
                'status': {'capacity': room, 'allocatable': room}})
        for name in (f'volume-{zone.lower()}-{i}' for i in range(volumes)):
            os.makedirs(f'{self.directory}/{name}/lost+found', 0o700)
            self.call('POST', '/api/v1/persistentvolumes', {'metadata': {'name': name}, 'spec': {
                'storageClassName': 'zonal', 'capacity': {'storage': '20Gi'}, 'accessModes': ['ReadWriteOnce'],
                'local': {'path': f'{self.directory}/{name}'}, 'nodeAffinity': {'required': {'nodeSelectorTerms': [
                    {'matchExpressions': [{'key': ZONE, 'operator': 'In', 'values': [zone]}]}]}}}})

    def add_storage_class(self):
        self.call('POST', '/apis/storage.k8s.io/v1/storageclasses', {
            'metadata': {'name': 'zonal', 'annotations': {'storageclass.kubernetes.io/is-default-class': 'true'}},
            'provisioner': 'kubernetes.io/no-provisioner', 'volumeBindingMode': 'WaitForFirstConsumer',
            'allowVolumeExpansion': True})

    def add_kind(self, group, version, kind):
        """Makes the API server accept another project's kind of object, without that project's schema."""
        plural = kind.lower() + 's'
        self.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
            'metadata': {'name': f'{plural}.{group}'},
            'spec': {'group': group, 'scope': 'Namespaced', 'names': {'kind': kind, 'plural': plural}, 'versions': [
                {'name': version, 'served': True, 'storage': True,
                 'schema': {'openAPIV3Schema': {'type': 'object', 'x-kubernetes-preserve-unknown-fields': True}}}]}})
        self.wait(lambda: self.request('GET', f'/apis/{group}/{version}/{plural}').status == 200, plural)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes.values():
            process.kill()
            process.wait()
