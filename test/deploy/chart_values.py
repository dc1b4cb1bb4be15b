"""What single values render to, and which are refused. This needs only helm."""
import json
import shutil

import yaml

from support.manual_pages import read, run
from release import CHART, checks

IMAGE = ('--set', 'image.repository=registry.example.org/burrow')
REFUSED = (('image.repository=', 'set image.repository'), ('replicas=2', 'replicas'), ('replica=3', 'replica'),
           ('settings.join=n1:7700', 'sets join itself'), ('prometheusRule.rules=a', 'a rule file'),
           ('zaqar.enabled=true,settings.zaqar=a:1', 'sets zaqar itself'), ('ingress.enabled=true', 'set ingress.hosts'),
           ('maintenance.args={recover}', 'needs maintenance.stop=all'),
           ('certManager.issuerRef.name=a,certManager.nodeIssuerRef.name=a', 'must differ'),
           ('settings.tls_key=a', 'sets tls-key itself'), ('settings.cluster.ca=a', 'sets cluster-ca itself'),
           (r'settings.log.level=info,settings.log\.level=warn', 'given twice'), ('settings.log.level={a}', 'settings'),
           ('image.repository=a:5000/b:1', 'set image.tag'), ('storage.size=20GB', 'size'), ('clusterDomain=', 'clusterDomain'),
           ('service.nodePort=30001', 'need service.type'), ('service.externalTrafficPolicy=Local', 'need service.type'),
           ('zaqar.enabled=true,service.port=8888', 'must differ'), ('fullnameOverride=My_Queue', 'not a valid name'),
           ('fullnameOverride=1st', 'not a valid name'), ('maintenance.stop=all,maintenance.pods={3}', 'no pod 3'),
           ('terminationGracePeriodSeconds=20', 'at least 25'), ('podDisruptionBudget.maxUnavailable=2', 'maxUnavailable'),
           ('updateStrategy.rollingUpdate.maxUnavailable=2', 'maxUnavailable'))
POD = 'StatefulSet/spec/template/spec/'
NODE, CLAIM = POD + 'containers/0/', 'StatefulSet/spec/volumeClaimTemplates/0/spec/'
CHECK = 'Job/spec/template/spec/containers/0/'
SELECTOR = {'app.kubernetes.io/name': 'burrow', 'app.kubernetes.io/instance': 'burrow'}
# The argument of --set, a path that starts with an object's kind, and what must be there.
RENDERED = (
    ('global.imageRegistry=mirror:5000', NODE + 'image', 'mirror:5000/burrow:1'),
    ('global.image.registry=mirror/', CHECK + 'image', 'mirror/curlimages/curl:8.16.0'),
    ('global.imageRegistry=mirror,image.registry=own', NODE + 'image', 'own/burrow:1'),
    ('global.image=other,global.labels=a,global.imagePullSecrets=b', NODE + 'image', 'registry.example.org/burrow:1'),
    ('image.tag=20261228', NODE + 'image', 'registry.example.org/burrow:20261228'),
    ('global.imagePullSecrets={a,b},image.pullSecrets[0].name=b', POD + 'imagePullSecrets', [{'name': 'b'}, {'name': 'a'}]),
    ('global.image.pullSecretNames={a},image.pullSecrets={b}', POD + 'imagePullSecrets', [{'name': 'b'}, {'name': 'a'}]),
    ('global.labels.team=a', 'StatefulSet/spec/template/metadata/labels/team', 'a'),
    ('global.labels.team=a,commonLabels.team=b', 'Service/metadata/labels/team', 'b'),
    ('global.storageClass=a', CLAIM + 'storageClassName', 'a'),
    ('global.defaultStorageClass=a,storage.className=-', CLAIM + 'storageClassName', ''),
    ('storage.accessModes={ReadWriteOncePod}', CLAIM + 'accessModes', ['ReadWriteOncePod']),
    ('resources=null', NODE + 'resources', {}),
    ('scriptResources.limits.cpu=1', CHECK + 'resources', {'limits': {'cpu': 1}}),
    ('terminationGracePeriodSeconds=300', POD + 'terminationGracePeriodSeconds', 300),
    ('podDisruptionBudget.maxUnavailable=0', 'PodDisruptionBudget/spec/maxUnavailable', 0),
    ('updateStrategy.rollingUpdate.partition=2', 'StatefulSet/spec/updateStrategy/rollingUpdate/partition', 2),
    ('updateStrategy.type=OnDelete', CHECK + 'env/3', {'name': 'PARTITION', 'value': '3'}),
    ('topologySpreadConstraints[0].topologyKey=rack', POD + 'topologySpreadConstraints/0/labelSelector/matchLabels', SELECTOR),
    ('probes.liveness.httpGet.path=/a', NODE + 'livenessProbe/httpGet', {'path': '/a', 'port': 'https', 'scheme': 'HTTPS'}),
    ('probes.liveness.tcpSocket.port=https', NODE + 'livenessProbe',
     {'tcpSocket': {'port': 'https'}, 'periodSeconds': 10, 'timeoutSeconds': 5, 'failureThreshold': 6}),
    ('serviceMonitor.enabled=true,serviceMonitor.namespace=a', 'ServiceMonitor/metadata/namespace', 'a'),
    ('serviceMonitor.enabled=true,serviceMonitor.namespace=a', 'ServiceMonitor/spec/namespaceSelector/matchNames', ['queues']),
    ('networkPolicy.extraEgress[0].ports[0].port=443', 'NetworkPolicy/spec/policyTypes', ['Ingress', 'Egress']),
    ('networkPolicy.extraEgress[0].ports[0].port=443', 'NetworkPolicy/spec/egress/0/to/0/podSelector/matchLabels', SELECTOR),
    ('certManager.nodeIssuerRef.name=a,certManager.duration=48h', 'Certificate/spec/duration', '48h'),
    (r'statefulSet.labels.app\.kubernetes\.io/name=a', 'StatefulSet/metadata/labels', {
        **SELECTOR, 'app.kubernetes.io/managed-by': 'Helm',
        'app.kubernetes.io/version': yaml.safe_load(read(CHART + '/Chart.yaml'))['appVersion']}),
    ('fullnameOverride=on', POD + 'volumes/0/configMap/name', 'on'))
# The argument of --set, the start of a flag, and the flags that start so.
FLAGS = (('settings.log.level=debug', '--log', ['--log-level=debug']), (r'settings.log\.level=null', '--log', []),
         ('settings.limits.requests=0', '--limits', ['--limits-requests=0']), ('settings.auth=', '--auth', ['--auth=keys']),
         ('settings.auth=keystone', '--auth', ['--auth=keystone']), ('settings.sqs=', '--sqs', []),
         ('oidc.kubernetes.enabled=true', '--auth', ['--auth=keys,oidc']), ('oidc=null', '--oidc', []),
         (r'settings.log.level=warn,settings.log\.level=', '--log', ['--log-level=warn']))


def helm(release, *words):
    return run('helm', *words, env=release.environment)


def render(release, value):
    return helm(release, 'template', 'burrow', CHART, '-n', 'queues', *IMAGE, '--set', 'image.tag=1', '--set', value)


def objects(done, kind):
    return [one for one in yaml.safe_load_all(done.stdout) if one and one['kind'] == kind]


def field(done, path):
    """Returns Helm's error if the path leads nowhere."""
    kind, *steps = path.split('/')
    try:
        found = objects(done, kind)[0]
        for step in steps:
            found = found[int(step) if step.isdigit() else step]
    except LookupError:
        return f'no {path}: {done.stderr}'
    return found


def write_parent(directory, aliases, values):
    """Writes a chart that depends on ours once for each alias."""
    shutil.copytree(CHART, directory + '/charts/burrow')
    chart = {'apiVersion': 'v2', 'name': 'parent', 'version': '1.0.0', 'dependencies': [
        {'name': 'burrow', 'version': '*', 'alias': alias, 'condition': alias + '.enabled'} for alias in aliases]}
    for name, content in (('Chart.yaml', chart), ('values.yaml', values)):
        with open(f'{directory}/{name}', 'w') as f:
            json.dump(content, f)
    return directory


def two_aliases(release):
    aliases = ('orders', 'Mail_queue')
    parent = write_parent(release.scratch + '/aliases', aliases, {alias: {'image': {'repository': 'a'}} for alias in aliases})
    done = helm(release, 'template', 'shop', parent)
    names = {one['metadata']['name']: one['spec']['selector']['matchLabels']['app.kubernetes.io/name']
             for one in objects(done, 'StatefulSet')}
    checks.check('each alias has names and labels of its own',
                 names == {'shop-orders': 'orders', 'shop-mail-queue': 'mail-queue'}, (names, done.stderr))


def single_values(release):
    for value, path, expected in RENDERED:
        found = field(render(release, value), path)
        checks.check(f'{value} sets {path}', found == expected, found)
    for value, prefix, expected in FLAGS:
        flags = field(render(release, value), NODE + 'args')
        checks.check(f'{value} gives {expected}', 'serve' in flags and [f for f in flags if f.startswith(prefix)] == expected, flags)
    for value, message in REFUSED:
        done = render(release, value)
        checks.check(f'refused: {value}', done.returncode != 0 and message in done.stderr, done.stderr)
    two_aliases(release)
