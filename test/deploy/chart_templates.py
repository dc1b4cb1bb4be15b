"""What the chart renders, and where Kubernetes schedules it. No node runs."""
import collections
import json

import yaml

from support.burrow_node import BINARY, ROOT
from support.manual_pages import read, run
from chart_values import IMAGE, helm, single_values, write_parent
from control_plane import ZONE
from release import FIRST_CHART, CHART, checks, released_chart

TAGS = {'labels': {'a': 'b'}, 'annotations': {'c': 'd'}}
EVERY_OPTION = {
    'enabled': True, 'nameOverride': 'mq', 'namespaceOverride': 'default', 'commonLabels': {'team': 'x'},
    'commonAnnotations': {'owner': 'shop'}, 'replicas': 6, 'zone': {'source': 'none'}, 'secrets': {'tls': 'web', 'nodes': 'peers'},
    'image': {'tag': '1', 'digest': 'sha256:' + '0' * 64, 'pullSecrets': [{'name': 'registry'}]},
    'certManager': {'issuerRef': {'name': 'ca'}, 'dnsNames': ['q.example.org'], 'nodeIssuerRef': {'name': 'nodes'}},
    'settings': {'limits.queues': 2000000, 'log.access': True, 'dashboard.name': 'a "b": $(POD_IP)'},
    'oidc': {'kubernetes': {'enabled': True}, 'secret': 'sso', 'issuers': [{'name': 'a', 'url': 'https://a.invalid', 'audience': 'q'}]},
    'zaqar': {'enabled': True, 'port': 80}, 'storage': {'className': 'fast', **TAGS}, 'headlessService': TAGS, 'statefulSet': TAGS,
    'service': {'type': 'LoadBalancer', 'port': 443, 'nodePort': 30443, 'loadBalancerClass': 'example.org/lb',
                'loadBalancerSourceRanges': ['10.0.0.0/8'], 'externalTrafficPolicy': 'Local', **TAGS},
    'ingress': {'enabled': True, 'className': 'web', 'hosts': ['q.example.org'], 'tls': [{'secretName': 'web'}], **TAGS,
                'pathType': 'ImplementationSpecific'},
    'networkPolicy': {'clients': [{'podSelector': {}}], 'operators': [{'ipBlock': {'cidr': '10.0.0.0/8'}}],
                      'extraIngress': [{'ports': [{'port': 9000}]}], 'extraEgress': [{'ports': [{'port': 443}]}]},
    'serviceMonitor': {'enabled': True, 'privateCa': False, 'scrapeTimeout': '5s', **TAGS},
    'prometheusRule': {'rules': 'groups: [{name: a, rules: []}]'}, 'podLabels': {'a': '1'}, 'podAnnotations': {'a': 'b'},
    'serviceAccount': {'name': 'mq', **TAGS}, 'podDisruptionBudget': {'enabled': False},
    'podSecurityContext': {'runAsUser': '', 'fsGroup': 2000}, 'securityContext': {'readOnlyRootFilesystem': False},
    'probes': {'liveness': {'failureThreshold': 12}}, 'extraEnv': [{'name': 'A', 'value': 'b'}],
    'extraEnvFrom': [{'secretRef': {'name': 'aws'}}], 'extraContainers': [{'name': 'beside', 'image': 'a'}],
    'extraVolumes': [{'name': 'more', 'emptyDir': {}}], 'extraVolumeMounts': [{'name': 'more', 'mountPath': '/more'}],
    'extraObjects': [{'apiVersion': 'v1', 'kind': 'ConfigMap', 'metadata': {'name': 'of-{{ .Chart.Name }}'}}]}
# These values are fields of the pod's spec.
POD_FIELDS = {
    'nodeSelector': {'a': 'b'}, 'tolerations': [{'operator': 'Exists'}], 'priorityClassName': 'high', 'schedulerName': 'own',
    'runtimeClassName': 'own', 'dnsPolicy': 'ClusterFirst', 'dnsConfig': {'searches': ['example.org']},
    'hostAliases': [{'ip': '10.0.0.1', 'hostnames': ['a']}], 'initContainers': [{'name': 'before', 'image': 'a'}],
    'topologySpreadConstraints': [{'topologyKey': 'rack', 'maxSkew': 2, 'whenUnsatisfiable': 'ScheduleAnyway', 'labelSelector': {}}],
    'affinity': {'nodeAffinity': {'preferredDuringSchedulingIgnoredDuringExecution': [
        {'weight': 1, 'preference': {'matchExpressions': [{'key': 'a', 'operator': 'Exists'}]}}]}}}
MAINTENANCE = ('--set-json', 'maintenance={"stop": "all", "pods": [2, 5], "args": ["recover"]}')


def write_yaml(path, content):
    with open(path, 'w') as f:
        yaml.safe_dump(content, f)
    return path


def pod_spec(rendered):
    return next(one for one in yaml.safe_load_all(rendered) if one and one['kind'] == 'StatefulSet')['spec']['template']['spec']


def variants(release):
    """Returns the rendered variants of the chart."""
    every = ('--values', write_yaml(release.scratch + '/every-option.yaml', {**EVERY_OPTION, **POD_FIELDS}))
    rendered = {}
    for name, words in (('1.31', ('--kube-version', '1.31.0')), ('1.35', ('--kube-version', '1.35.0')),
                        ('every option', every), ('maintenance', every + MAINTENANCE)):
        done = helm(release, 'lint', '--strict', CHART, *IMAGE, *words)
        checks.check(f'helm lint: {name}', done.returncode == 0, done.stdout + done.stderr)
        rendered[name] = helm(release, 'template', 'a-release.with-a-name-as-long-as-helm-allows-it-to-be', CHART, *IMAGE,
                              *words).stdout
    return rendered


def values(release, rendered):
    checks.check('only versions before 1.35 get a ClusterRole', ['ClusterRole' in text for text in rendered.values()] ==
                 [True, False, False, False])
    flags = ('"--limits-queues=2000000"', '"--log-access=true"', r'"--dashboard-name=a \"b\": $$(POD_IP)"')
    checks.check('settings reach the node unchanged', all(flag in rendered['every option'] for flag in flags))
    spec = pod_spec(rendered['every option'])
    checks.check("the pod's fields arrive unchanged", {key: spec.get(key) for key in POD_FIELDS} == POD_FIELDS, spec)
    security, (container, sidecar) = spec['securityContext'], spec['containers']
    checks.check('an override replaces or removes only its own entry', (
        security['fsGroup'], 'runAsUser' in security, security['runAsNonRoot'], container['livenessProbe']['periodSeconds'],
        container['livenessProbe']['failureThreshold'], container['securityContext']['readOnlyRootFilesystem'],
        sidecar['name']) == (2000, False, True, 10, 12, False, 'beside'), spec)
    probe = pod_spec(helm(release, 'template', CHART, *IMAGE, '--set', 'skipCatchUp=true').stdout)['containers'][0]['startupProbe']
    checks.check('with skipCatchUp a pod does not wait to catch up', probe['httpGet']['path'] == '/healthz/live', probe)
    version = run(BINARY, '--version').stdout.split()[1]
    checks.check("the chart has the program's version", yaml.safe_load(read(CHART + '/Chart.yaml'))['appVersion'] == version)


def dry_runs(release, rendered):
    for name, text in {**rendered, 'keda.yaml': read(ROOT + '/deploy/kubernetes/keda.yaml')}.items():
        with open(release.scratch + '/objects.yaml', 'w') as f:
            f.write(text)
        release.shell('kubectl apply --dry-run=server --validate=strict -f objects.yaml', f'server-side dry run: {name}')


def install_as_subchart(release):
    write_parent(release.scratch + '/parent', ['queue'], {'global': {'a': 'b'}, 'queue': {
        'enabled': True, 'fullnameOverride': 'mq', 'replicas': 6, 'image': {'repository': 'a'}}})
    release.shell('helm install shop parent -n shop --create-namespace', 'six pods are installed as a subchart')


def scheduling(release):
    """The kubelet does not serve this namespace."""
    api, base = release.api, '/api/v1/namespaces/shop/pods'
    zones = {node['metadata']['name']: node['metadata']['labels'][ZONE] for node in api.call('GET', '/api/v1/nodes')['items']}

    def placed():
        return {pod['metadata']['name']: zones[pod['spec']['nodeName']]
                for pod in api.call('GET', base)['items'] if 'nodeName' in pod['spec']}

    def delete(name):
        api.call('DELETE', f'{base}/{name}', {'gracePeriodSeconds': 0})
    api.wait(lambda: len(placed()) == 6, 'six scheduled pods')
    before = placed()
    checks.check('each zone gets two', list(collections.Counter(before.values()).values()) == [2] * 3, before)
    down = before['mq-0']
    lost = {name for name, zone in before.items() if zone == down}
    for machine in (name for name, zone in zones.items() if zone == down):
        api.call('PATCH', '/api/v1/nodes/' + machine,
                 {'spec': {'taints': [{'key': 'node.kubernetes.io/unreachable', 'effect': 'NoSchedule'}]}})
    for name in lost:
        delete(name)
    remaining = {name: zone for name, zone in before.items() if name not in lost}
    for name in remaining:
        delete(name)
        api.wait(lambda name=name: name in placed(), f'{name} to be scheduled while a zone is down', 60)
    checks.check('while a zone is down, the pods of the others are scheduled again', placed() == remaining, placed())
    helm(release, 'install', 'two', CHART, '-n', 'shop', *IMAGE).check_returncode()
    api.wait(lambda: json.dumps(api.call('GET', base + '?labelSelector=app.kubernetes.io/instance%3Dtwo')).count(
        'topology spread constraints') == 1 and len(placed()) == len(remaining) + 2, 'one pod of a new release to be refused')
    checks.check('the first pods of a new release do not share a zone',
                 len({zone for name, zone in placed().items() if name.startswith('two-')}) == 2, placed())


def shared_zone(release):
    """The chart of 0.2.0 allowed any of six pods to share a zone. Here the first three do."""
    previous, base = released_chart(release.scratch, FIRST_CHART), '/api/v1/namespaces/old/pods'
    zone = release.api.call('GET', '/api/v1/nodes')['items'][-1]['metadata']['labels'][ZONE]
    old_values = ('-n', 'old', '--values', previous + '/values.yaml', *IMAGE)
    helm(release, 'install', 'burrow', previous, '--create-namespace', *old_values, '--set', 'zone.source=none',
         '--set-json', 'nodeSelector=' + json.dumps({ZONE: zone})).check_returncode()
    release.api.wait(lambda: sum('nodeName' in pod['spec'] for pod in release.api.call('GET', base)['items']) == 3, 'three pods')
    for source in ('lookup', 'label'):
        done = helm(release, 'upgrade', 'burrow', CHART, *old_values, '--no-hooks', '--set', 'zone.source=' + source)
        checks.check(f'an upgrade after which a pod would stay pending is refused, with zone.source={source}',
                     done.returncode != 0 and 'set zone.minimum=1' in done.stderr, done.stderr)
    done = helm(release, 'upgrade', 'burrow', CHART, *old_values, '--no-hooks', '--set', 'zone.minimum=1')
    checks.check('with that advice it accepts the values file of 0.2.0', done.returncode == 0, done.stderr)


def update_strategy(release):
    """Kubernetes has filled in a partition for the release of 0.2.0, which OnDelete does not allow."""
    previous = release.scratch + '/burrow'
    helm(release, 'install', 'manual', previous, '-n', 'old', *IMAGE).check_returncode()
    for kind in ('RollingUpdate', 'OnDelete', 'RollingUpdate'):
        done = helm(release, 'upgrade', 'manual', CHART, '-n', 'old', '--reuse-values', '--no-hooks', '--set', 'updateStrategy.type=' + kind)
        strategy = release.api.call('GET', '/apis/apps/v1/namespaces/old/statefulsets/manual-burrow')['spec']['updateStrategy']
        checks.check(f'the update strategy changes to {kind}', strategy['type'] == kind, done.stderr)


def templates(release):
    single_values(release)
    rendered = variants(release)
    values(release, rendered)
    dry_runs(release, rendered)
    shared_zone(release)
    install_as_subchart(release)
    scheduling(release)
    update_strategy(release)
