#!/usr/bin/env -S test/python --debian
"""The workflows pass actionlint and run every part, and their scripts turn a tag into a release. Needs root and micromamba.

The real gh and Buildah publish to a stand-in for GitHub and to a registry on loopback. The files of this machine's
processor and Debian release are built; those of the workflow's other jobs are placeholders.
"""
import base64
import contextlib
import hashlib
import io
import json
import os
import platform
import shutil
import ssl
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterator
from pathlib import Path

import yaml

from deploy.github_stand_in import HOST, GitHub
from lint.source_tree import files_of
from support.burrow_node import BINARY, ROOT, Answer, Checks, Client
from support.cli_run import burrow
from support.conda_tools import conda_tools
from support.ports import free_ports
from support.waiting import wait

REPOSITORY, USER, TOKEN = 'Example/Burrow', 'ann', 'test-token'
TOKEN_BCRYPT = '$2b$04$WImN7eN5d9nZ2eGq33qwVuUdg2prV1Varg5ihvBWN.J//lgs/gcPy'
VERSION = burrow('version').stdout.split()[1]
PROCESSORS = {'x86_64': 'amd64', 'aarch64': 'arm64'}
NATIVE = PROCESSORS[platform.machine()]
FOREIGN, = set(PROCESSORS.values()) - {NATIVE}
ARCHIVES = {processor: f'burrow-{VERSION}-linux-{machine}.tar.gz' for machine, processor in PROCESSORS.items()}
PACKED = [f'burrow_queue-{VERSION}-py3-none-any.whl', f'burrow-queue-{VERSION}.tgz', f'burrow-queue-server-{VERSION}.tgz'] + [
    f'burrow_queue_server-{VERSION}-py3-none-manylinux2014_{machine}.musllinux_1_1_{machine}.whl' for machine in PROCESSORS]
FILES = [*ARCHIVES.values(), *PACKED] + [
    f'{package}_{VERSION}+deb{debian}_{processor}.deb'
    for package in ('burrow-queue', 'burrow-queue-dbgsym') for debian in (12, 13) for processor in PROCESSORS.values()]
checks = Checks()


class Runner:
    """A tagged copy of the working tree, and an environment that leads only to the test's servers."""

    def __init__(self, scratch: Path, registry_port: int) -> None:
        self.scratch, self.registry_port = scratch, registry_port
        self.tree = scratch / 'tree'
        self.downloads = self.tree / 'build/downloads'
        (scratch / 'config.yml').write_text(f'http_unix_socket: {scratch}/github\n')
        self.variables = {
            'PATH': os.environ['PATH'], 'HOME': str(scratch), 'BURROW_BINARY': BINARY,
            'GITHUB_SERVER_URL': f'http://{HOST}', 'GITHUB_REPOSITORY': REPOSITORY, 'GITHUB_ACTOR': USER,
            'GITHUB_REF_NAME': f'v{VERSION}', 'GH_TOKEN': TOKEN, 'GH_CONFIG_DIR': str(scratch), 'GH_NO_UPDATE_NOTIFIER': '1',
            'REGISTRY': f'127.0.0.1:{registry_port}', 'SSL_CERT_FILE': f'{scratch}/cert.pem'}
        for path in files_of(ROOT):
            (self.tree / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(f'{ROOT}/{path}', self.tree / path)
        # actions/checkout may replace an annotated tag with a lightweight one.
        self.shell('git init; git -c user.name=Ann -c user.email=ann@example.org commit --allow-empty -m Release; '
                   'git tag $GITHUB_REF_NAME').check_returncode()

    def shell(self, script: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(['bash', '-ec', script], cwd=self.tree, env=self.variables | variables, text=True, timeout=1500,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def succeeds(self, name: str, script: str) -> None:
        done = self.shell('.github/release/' + script)
        if not checks.check(name, done.returncode == 0, done.stdout[-3000:]):
            sys.exit(checks.finish())

    def fails(self, name: str, script: str, message: str, **variables: str) -> None:
        done = self.shell('.github/release/' + script, **variables)
        checks.check(name, done.returncode != 0 and message in done.stdout, done.stdout[-3000:])

    def pull(self, path: str) -> Answer:
        context = ssl.create_default_context(cafile=self.scratch / 'cert.pem')
        return Client(self.registry_port, context=context).call('GET', f'/v2/{REPOSITORY.lower()}/{path}', None, {
            'Authorization': 'Basic ' + base64.b64encode(f'{USER}:{TOKEN}'.encode()).decode(),
            'Accept': 'application/vnd.docker.distribution.manifest.list.v2+json, '
                      'application/vnd.docker.distribution.manifest.v2+json'})


@contextlib.contextmanager
def registry(scratch: Path) -> Iterator[int]:
    port, = free_ports(1)
    settings, log = scratch / 'registry.yml', scratch / 'registry.log'
    (scratch / 'htpasswd').write_text(f'{USER}:{TOKEN_BCRYPT}\n')
    subprocess.run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-noenc', '-keyout', 'key.pem', '-out', 'cert.pem',
                    '-subj', '/CN=registry', '-addext', 'subjectAltName=IP:127.0.0.1'], cwd=scratch, capture_output=True, check=True)
    settings.write_text(json.dumps({
        'version': '0.1',
        'http': {'addr': f'127.0.0.1:{port}', 'tls': {'certificate': f'{scratch}/cert.pem', 'key': f'{scratch}/key.pem'}},
        'storage': {'filesystem': {'rootdirectory': f'{scratch}/registry'}},
        'auth': {'htpasswd': {'realm': 'test', 'path': f'{scratch}/htpasswd'}}}))
    with log.open('w') as output, subprocess.Popen(['docker-registry', 'serve', settings], stdout=output, stderr=output) as server:
        try:
            wait(lambda: 'listening on' in log.read_text(), 'the registry')
            yield port
        finally:
            server.kill()


def lint_workflows() -> None:
    workflows = sorted(Path(ROOT, '.github/workflows').iterdir())
    done = subprocess.run([conda_tools('actionlint=1.7.12') + '/actionlint', *workflows], capture_output=True, text=True)
    checks.check('actionlint accepts the workflows', done.returncode == 0, done.stdout + done.stderr)


def check_coverage() -> None:
    ci, nightly, release = (yaml.safe_load(Path(ROOT, f'.github/workflows/{name}.yml').read_text())['jobs']
                            for name in ('ci', 'nightly', 'release'))
    parts = {selection: subprocess.check_output([f'{ROOT}/test/check.sh', '--list', selection], text=True).split()
             for selection in ('--ci', '--full')}
    nightly_parts = ' '.join(nightly['check']['strategy']['matrix']['parts']).split()
    checks.equal('CI or a nightly job runs each part but timing', sorted([*parts['--ci'], *nightly_parts, 'timing']),
                 sorted(parts['--full']))
    checks.equal('a release waits for both workflows', {release[job].get('uses') for job in release['publish']['needs']},
                 {None, './.github/workflows/ci.yml', './.github/workflows/nightly.yml'})
    for name, job in ('CI', ci['check']), ('a nightly job', nightly['check']):
        last = job['steps'][-1]
        checks.equal(f'{name} keeps its logs after a failure or a timeout', (last['if'], last['with']['path']),
                     ('failure() || cancelled()', 'build/check'))


def build(runner: Runner) -> None:
    runner.fails('a tag of another version is refused', 'build image', 'CMakeLists.txt has', GITHUB_REF_NAME='v0.0.1')
    runner.fails('an unknown product is refused', 'build image rpm', "unknown product 'rpm'")
    runner.fails('another program is refused', 'build image', 'is not Burrow', BURROW_BINARY='/bin/true')
    runner.succeeds('a tag is built', 'build package archive image')
    built = set(os.listdir(runner.downloads))
    checks.check('into files with the names of a release', len(built) == 4 and built - set(FILES) == {f'image-{NATIVE}.tar'}, built)


def pack(runner: Runner) -> None:
    runner.fails('the packages for pip and npm need both archives', 'pack', 'cannot read')
    shutil.copy(runner.downloads / ARCHIVES[NATIVE], runner.downloads / ARCHIVES[FOREIGN])
    runner.succeeds('they are packed', 'pack')
    checks.equal('into files with the names of a release', set(PACKED) - set(os.listdir(runner.downloads)), set())


def add_placeholders(runner: Runner) -> None:
    for name in set(FILES) - set(os.listdir(runner.downloads)):
        (runner.downloads / name).write_text(name)
    runner.shell(f'''. .github/release/common.sh
        container=$(buildah from scratch)
        buildah config --arch {FOREIGN} $container
        buildah commit --format docker $container docker-archive:$downloads/image-{FOREIGN}.tar''').check_returncode()


def publish(runner: Runner, github: GitHub) -> None:
    runner.fails('an incomplete release is refused', 'publish', 'is missing')
    add_placeholders(runner)
    runner.fails('a wrong token is an error', 'publish', 'Bad credentials', GH_TOKEN='wrong')
    runner.fails('so is a refusal by the registry', 'publish', 'invalid username/password', GITHUB_ACTOR='bob')
    checks.check('none of these publishes anything', not github.releases and runner.pull('tags/list').status == 404)

    newer = github.create(tag_name='v100.0.0', draft=False)
    github.refuses_uploads = True
    runner.fails('a failed upload is an error', 'publish', 'HTTP 422')
    checks.equal('and leaves no public release', github.published(), [newer])
    github.refuses_uploads = False
    runner.succeeds('the next attempt publishes the release', 'publish')
    checks.equal('an older version does not become the latest',
                 (runner.pull('tags/list').json()['tags'], github.latest), ([VERSION], 'v100.0.0'))
    github.latest = f'v{VERSION}'  # as if that run had ended early
    runner.fails('a published release is not replaced', 'publish', 'already published')
    checks.equal('but the attempt restores the latest one', github.latest, 'v100.0.0')

    github.releases.clear()
    runner.succeeds('the newest version is published', 'publish')
    checks.equal('and becomes the latest', github.latest, f'v{VERSION}')


def check_release(runner: Runner, github: GitHub) -> None:
    release, = github.published()
    checks.equal('the release has every file', (release['tag_name'], set(github.files)), (f'v{VERSION}', {*FILES, 'SHA256SUMS'}))
    checks.equal('with its checksum', set(github.files['SHA256SUMS'].decode().splitlines()),
                 {f'{hashlib.sha256(github.files[name]).hexdigest()}  {name}' for name in FILES})
    digests = {runner.pull(f'manifests/{tag}').headers['docker-content-digest'] for tag in (VERSION, 'latest')}
    checks.check('its notes name the image, which is the latest', all(digest in release['body'] for digest in digests), release)


def check_image(runner: Runner) -> None:
    digests = {entry['platform']['architecture']: entry['digest'] for entry in runner.pull(f'manifests/{VERSION}').json()['manifests']}
    checks.equal('the image is for both processors', set(digests), {NATIVE, FOREIGN})
    manifest = runner.pull(f'manifests/{digests[NATIVE]}').json()
    config = runner.pull(f'blobs/{manifest["config"]["digest"]}').json()['config']
    checks.check('it has its health check, and names the repository', 'status' in config['Healthcheck']['Test']
                 and config['Labels']['org.opencontainers.image.source'].endswith(REPOSITORY), config)
    root = runner.scratch / 'image'
    for layer in manifest['layers']:
        with tarfile.open(fileobj=io.BytesIO(runner.pull(f'blobs/{layer["digest"]}').body)) as archive:
            archive.extractall(root, numeric_owner=True)
    done = runner.shell(f'chroot --userspec={config["User"]} {root} {config["Entrypoint"][0]} cert server localhost --out /certs')
    checks.check('its program runs, and may write to a volume', done.returncode == 0 and os.listdir(root / 'certs'), done.stdout)


def main() -> int:
    lint_workflows()
    check_coverage()
    if os.geteuid() != 0:
        checks.skip('the release scripts', 'needs root')
        return checks.finish()
    with tempfile.TemporaryDirectory() as scratch, registry(Path(scratch)) as port:
        runner, github = Runner(Path(scratch), port), GitHub(f'{scratch}/github', REPOSITORY, TOKEN)
        build(runner)
        pack(runner)
        publish(runner, github)
        check_release(runner, github)
        check_image(runner)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
