"""Stands in for the kubelet, the container engine and the cluster's DNS, for the pods of one namespace.

Each pod gets a network namespace with an address that no pod had before. Its container is a process whose root is a
read-only copy of the image's files, with the volumes, user, variables and arguments that the API server reports.
"""
import base64
import http.client
import os
import re
import shlex
import shutil
import signal
import ssl
import subprocess
import tempfile
import threading
import time

from support.burrow_node import Client
from control_plane import HOST, PORT

DNS_LAG_SECONDS = 3
BACK_OFF_SECONDS = 5
UNVERIFIED = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # the kubelet does not verify the certificate in a probe
UNVERIFIED.check_hostname, UNVERIFIED.verify_mode = False, ssl.CERT_NONE


def expanded(text, variables):
    return re.sub(r'\$\$|\$\((\w+)\)', lambda m: variables.get(m[1], m[0]) if m[1] else '$', text)


def write(path, text):
    with open(path, 'w') as f:
        f.write(text)


def project(directory, files, mode, group):
    """Replaces all files of a volume at once through the link ..data, as the kubelet does."""
    version = tempfile.mkdtemp(prefix='..', dir=directory)
    os.chmod(version, 0o755)
    for name, content in files.items():
        with open(f'{version}/{name}', 'wb') as f:
            f.write(content)
        os.chown(f.name, 0, group)
        os.chmod(f.name, mode)
    os.symlink(os.path.basename(version), directory + '/..new')
    os.replace(directory + '/..new', directory + '/..data')
    for name in set(files) - set(os.listdir(directory)):
        os.symlink('..data/' + name, f'{directory}/{name}')


class Pod:
    """A pod of the StatefulSet."""

    def __init__(self, kubelet, record, space):
        self.kubelet, self.api, self.space, self.address = kubelet, kubelet.api, space, kubelet.network.hosts[space]
        self.metadata, self.spec, self.name = record['metadata'], record['spec'], record['metadata']['name']
        self.container, self.security = self.spec['containers'][0], self.spec['securityContext']
        self.directory = tempfile.mkdtemp(prefix=self.name + '-', dir=kubelet.directory)
        self.volumes, self.contents = {}, {}
        self.process, self.restarts, self.ready, self.deleted_at, self.terminated = None, 0, None, None, False
        self.started, self.next_start, self.is_reported = False, 0, True
        self.last_passed = 0
        for volume in self.spec['volumes']:
            self.create_volume(volume)
        self.update_volumes()
        write(self.directory + '/hosts', '')
        for init in self.spec.get('initContainers', []):
            done = subprocess.run([self.entrance(init), *self.words(init)],
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
            if done.returncode != 0:
                raise RuntimeError(f'the init container of {self.name} failed: {done.stderr}')
        self.enter = self.entrance(self.container)
        shutil.copy(self.enter, f'{kubelet.directory}/exec-{self.name}')

    def create_volume(self, volume):
        path = f'{self.directory}/{volume["name"]}'
        if claim := volume.get('persistentVolumeClaim'):
            bound = self.kubelet.get('persistentvolumeclaims/' + claim['claimName'])['spec']['volumeName']
            spec = self.api.call('GET', '/api/v1/persistentvolumes/' + bound)['spec']
            path = (spec.get('local') or spec['hostPath'])['path']
        os.makedirs(path, exist_ok=True)
        os.chown(path, 0, self.security['fsGroup'])
        os.chmod(path, 0o2775)
        self.volumes[volume['name']] = path

    def files_of(self, source):
        if secret := source.get('secret'):
            return {k: base64.b64decode(v) for k, v in self.kubelet.get('secrets/' + secret['secretName'])['data'].items()}
        if config := source.get('configMap'):
            return {k: v.encode() for k, v in self.kubelet.get('configmaps/' + config['name'])['data'].items()}
        if token := source.get('serviceAccountToken'):
            path = f'{self.kubelet.base}/serviceaccounts/{self.spec["serviceAccountName"]}/token'
            return {token['path']: self.api.call('POST', path, {'spec': {}})['status']['token'].encode()}
        return {k: v for part in source['projected']['sources'] for k, v in self.files_of(part).items()}

    def update_volumes(self):
        for volume in self.spec['volumes']:
            source = volume.get('secret') or volume.get('configMap') or volume.get('projected')
            if source and (files := self.files_of(volume)) != self.contents.get(volume['name']):
                self.contents[volume['name']] = files
                project(self.volumes[volume['name']], files, source['defaultMode'], self.security['fsGroup'])

    def variables(self, container):
        fields = {'metadata.name': self.name, 'spec.nodeName': self.spec['nodeName'], 'status.podIP': self.address,
                  **{f"metadata.labels['{k}']": v for k, v in self.metadata['labels'].items()}}
        own = {}
        for variable in container.get('env', []):
            source = variable.get('valueFrom', {})
            if 'resourceFieldRef' in source:
                kind, resource = source['resourceFieldRef']['resource'].split('.')
                own[variable['name']] = container['resources'][kind][resource]
            elif entry := source.get('configMapKeyRef'):
                if value := self.kubelet.get('configmaps/' + entry['name'])['data'].get(entry['key']):
                    own[variable['name']] = value
            else:
                own[variable['name']] = fields.get(source['fieldRef']['fieldPath'], '') if source else variable['value']
        return {'PATH': '/usr/bin', 'KUBERNETES_SERVICE_HOST': HOST, 'KUBERNETES_SERVICE_PORT': str(PORT), **own}

    def words(self, container):
        words = container.get('command', ['/usr/bin/burrow']) + container.get('args', [])
        return [expanded(word, self.variables(container)) for word in words]

    def entrance(self, container):
        """Writes a script that runs its arguments inside the container, and returns its path."""
        root = f'{self.directory}/{container["name"]}-root'
        # The machine's own sh and curl take the place of the image that has them.
        is_shell = container['image'].startswith('curlimages/curl:')
        image = self.kubelet.shell_image if is_shell else self.kubelet.images[container['image'].rpartition(':')[2]]
        subprocess.run(['cp', '-al', image, root], check=True)
        mounts = [('/usr', '/usr', 'ro') if is_shell else (self.directory + '/hosts', '/etc/hosts', 'ro')]
        mounts += [('/dev', '/dev', 'rw'), ('/proc', '/proc', 'rw')]
        mounts += [(self.volumes[m['name']], m['mountPath'], 'ro' if m.get('readOnly') else 'rw')
                   for m in container['volumeMounts']]
        steps = [['mount', '--bind', '-o', 'ro', root, root]]
        for source, target, access in mounts:
            if os.path.isdir(source):
                os.makedirs(root + target, exist_ok=True)
            else:
                write(root + target, '')
            steps.append(['mount', '--bind', '-o', access, source, root + target])
        steps.append(['exec', 'env', '-i', *(f'{k}={v}' for k, v in self.variables(container).items()), '/usr/sbin/chroot',
                      '--userspec={runAsUser}:{runAsGroup}'.format(**self.security), f'--groups={self.security["fsGroup"]}', root])
        command = [*self.kubelet.network.prefix(self.space), 'unshare', '--mount', '--propagation', 'private',
                   'sh', '-ec', '\n'.join(map(shlex.join, steps)) + ' "$@"', 'sh']
        write(root + '.sh', f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
        os.chmod(root + '.sh', 0o755)
        return root + '.sh'

    def set_names(self, records):
        """The kubelet puts the pod's own name into its hosts file. Here the file also holds the DNS records."""
        own = self.kubelet.dns_name(self.spec['hostname'], self.spec['subdomain'])
        text = ''.join(f'{address} {name}\n' for name, address in {**records, own: self.address}.items())
        with open(self.directory + '/hosts', 'r+') as f:  # in place and padded, so that a reader never finds it empty
            f.write(text.ljust(4000) + '\n')

    def port(self, name):
        return next(port['containerPort'] for port in self.container['ports'] if port['name'] == name)

    def passes(self, probe):
        return self.responds(self.container[probe]['httpGet'])

    def is_caught_up(self):
        return self.responds({'path': '/healthz/caught-up', 'port': 'https', 'scheme': 'HTTPS'})

    def responds(self, request):
        client = Client(self.port(request['port']), 10, self.address, UNVERIFIED if request['scheme'] == 'HTTPS' else None)
        try:
            return client.call('GET', request['path']).status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            client.close()

    def start(self):
        with open(self.directory + '/log', 'ab') as log, open(self.directory + '/output', 'ab') as output:
            self.process = subprocess.Popen([self.enter, *self.words(self.container)], stdin=subprocess.DEVNULL,
                                            stdout=output, stderr=log)

    def keep_running(self):
        if self.process and self.name in self.kubelet.broken:
            self.process.kill()
        elif (not self.process or self.process.poll() is not None) and time.monotonic() > self.next_start:
            self.restarts += bool(self.process)
            self.started, self.next_start = False, time.monotonic() + BACK_OFF_SECONDS
            self.start()

    def is_ready(self):
        """As in Kubernetes, a container that runs stays ready until failureThreshold probes in a row have failed."""
        if self.passes('readinessProbe'):
            self.last_passed = time.monotonic()
            return True
        probe = self.container['readinessProbe']
        tolerated = probe['periodSeconds'] * (probe['failureThreshold'] - 1)
        return bool(self.ready) and self.process.poll() is None and time.monotonic() - self.last_passed < tolerated

    def report(self):
        self.started = self.started or self.passes('startupProbe')
        ready = self.started and self.is_ready()
        if ready == self.ready or not self.is_reported:
            return
        self.ready = ready
        condition = {'type': 'Ready', 'status': str(ready), 'lastTransitionTime': time.strftime('%FT%TZ', time.gmtime())}
        self.api.request('PATCH', f'{self.kubelet.base}/pods/{self.name}/status', {
            'metadata': {'uid': self.metadata['uid']},
            'status': {'phase': 'Running', 'podIP': self.address, 'podIPs': [{'ip': self.address}], 'conditions': [condition]}})

    def terminate(self):
        """One step of preStop, SIGTERM and, after the grace period, SIGKILL. Returns whether the process has exited."""
        self.deleted_at = self.deleted_at or time.monotonic()
        seconds = time.monotonic() - self.deleted_at
        if seconds > self.spec['terminationGracePeriodSeconds']:
            self.process.kill()
        elif seconds > self.container['lifecycle']['preStop']['sleep']['seconds'] and not self.terminated:
            self.terminated = True
            self.process.send_signal(signal.SIGTERM)
        return self.process.poll() is not None

    def remove(self):
        self.process.kill()
        self.process.wait()
        subprocess.run(['ip', '-n', self.space, 'link', 'set', 'eth0', 'down'], check=True)

    def log_tail(self):
        with open(self.directory + '/log', errors='replace') as f:
            return f'--- {self.name} at {self.address}\n{f.read()[-1500:]}'


class JobPod(Pod):
    """Runs once, and resolves no names."""

    def set_names(self, records):
        pass

    def keep_running(self):
        if not self.process:
            self.start()

    def report(self):
        phase = {None: 'Running', 0: 'Succeeded'}.get(self.process.poll(), 'Failed')
        if phase != self.ready:
            self.ready = phase
            with open(f'{self.kubelet.directory}/log-{self.metadata["labels"]["job-name"]}', 'w') as log:
                subprocess.run(['cat', 'output', 'log'], cwd=self.directory, stdout=log, check=True)
            self.api.request('PATCH', f'{self.kubelet.base}/pods/{self.name}/status', {'status': {'phase': phase}})

    def terminate(self):
        return True


class Kubelet:
    """Use as a context manager. `pods` has the current pods of the StatefulSet by name, and `removed` lists the earlier
    ones. `images` has the root directory for each tag. The pods named in `broken` are killed and not restarted.
    `on_deletion` is called with each pod when Kubernetes asks to stop it, and `on_removal` when it has stopped."""

    def __init__(self, api, network, spaces, namespace, images, directory):
        self.api, self.network, self.namespace, self.images, self.directory = api, network, namespace, images, directory
        self.base, self.spaces = f'/api/v1/namespaces/{namespace}', spaces
        self.pods, self.jobs, self.removed, self.dns_history, self.failure = {}, {}, [], [], None
        self.broken, self.on_deletion, self.on_removal = set(), None, None
        self.stopping, self.thread = threading.Event(), threading.Thread(target=self.run)
        self.shell_image = directory + '/shell-image'
        os.makedirs(self.shell_image)
        for name in ('bin', 'lib', 'lib64'):
            os.symlink('usr/' + name, f'{self.shell_image}/{name}')

    def get(self, path):
        return self.api.call('GET', f'{self.base}/{path}')

    def dns_name(self, host, service):
        return f'{host}.{service}.{self.namespace}.svc.cluster.local'

    def ready_endpoints(self):
        """(service, endpoint) for all that DNS and kube-proxy would use."""
        slices = self.api.call('GET', f'/apis/discovery.k8s.io/v1/namespaces/{self.namespace}/endpointslices')['items']
        return [(s['metadata']['labels']['kubernetes.io/service-name'], endpoint)
                for s in slices for endpoint in s['endpoints'] or [] if endpoint['conditions']['ready']]

    def dns_records(self):
        """The records of some seconds ago, as a caching name server returns them."""
        now = time.monotonic()
        self.dns_history.append((now, {self.dns_name(e['hostname'], service): e['addresses'][0]
                                       for service, e in self.ready_endpoints() if 'hostname' in e}))
        return next((records for when, records in reversed(self.dns_history) if when < now - DNS_LAG_SECONDS), {})

    def has_secrets(self, record):
        return all(self.api.request('GET', f'{self.base}/secrets/{volume["secret"]["secretName"]}').status == 200
                   for volume in record['spec']['volumes'] if 'secret' in volume)

    def synchronize(self, kind, current, records):
        """Stops and starts pods of one kind. Returns those that exist afterwards, by name."""
        pods = dict(current)
        for pod in current.values():
            record = records.get(pod.metadata['uid'])
            if record and 'deletionTimestamp' not in record['metadata']:
                continue
            if kind is Pod and not pod.deleted_at and self.on_deletion:
                self.on_deletion(pod)
            if record is None or pod.terminate():
                pods.pop(pod.name).remove()
                if kind is Pod:
                    if self.on_removal:
                        self.on_removal(pod)
                    self.removed.append(pod)
        for uid, record in records.items():
            name = record['metadata']['name']
            if name in pods:
                continue
            if 'deletionTimestamp' in record['metadata']:
                self.api.request('DELETE', f'{self.base}/pods/{name}', {'gracePeriodSeconds': 0, 'preconditions': {'uid': uid}})
            elif self.has_secrets(record):
                pods[name] = kind(self, record, self.spaces.pop(0))
        return pods

    def step(self):
        records = {Pod: {}, JobPod: {}}
        for record in self.get('pods')['items']:
            if record['spec'].get('nodeName'):
                records[JobPod if 'job-name' in record['metadata']['labels'] else Pod][record['metadata']['uid']] = record
        pods, self.jobs = self.synchronize(Pod, self.pods, records[Pod]), self.synchronize(JobPod, self.jobs, records[JobPod])
        names = self.dns_records()
        for pod in [*pods.values(), *self.jobs.values()]:
            pod.set_names(names)
            if not pod.deleted_at:
                pod.keep_running()
                pod.report()
        self.pods = pods

    def log_tails(self):
        return '\n'.join(pod.log_tail() for pod in [*self.pods.values(), *self.jobs.values()])

    def run(self):
        try:
            while not self.stopping.wait(0.5):
                self.step()
        except Exception as failure:  # wait() reports it
            self.failure = failure

    def wait(self, condition, what):
        try:
            value = self.api.wait(lambda: self.failure or condition(), what)
        except RuntimeError as failure:
            raise RuntimeError(f'{failure}\n{self.log_tails()}') from None
        if self.failure:
            raise self.failure
        return value

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join()
        for pod in [*self.pods.values(), *self.jobs.values()]:
            pod.remove()
