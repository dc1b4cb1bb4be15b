"""A real Keystone with projects and users, for tests of OpenStack clients. It serves HTTP and HTTPS on loopback."""
import json
import os
import secrets
import shutil
import ssl
import subprocess
import tempfile
import time
import uuid

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from support.burrow_node import Client
from support.cli_run import burrow
from support.ports import free_ports

SUPPORT = os.path.dirname(os.path.abspath(__file__))
PAGE = 'deploy/manual/openstack.md'
# User, project and role. `admin` is also an admin of the project `admin`.
USERS = [('alice', 'alpha', 'member'), ('rita', 'alpha', 'reader'), ('nora', 'alpha', 'unmapped'),
         ('bob', 'beta', 'member'), ('ada', 'beta', 'admin')]
DOMAIN = {'domain': {'id': 'default'}}


def await_server(process, port, log_path):
    """Waits until the process serves HTTP."""
    until = time.monotonic() + 300
    while process.poll() is None and time.monotonic() < until:
        try:
            return Client(port, timeout=300).call('GET', '/')
        except OSError:
            time.sleep(0.1)
    with open(log_path) as log:
        raise RuntimeError(f'{process.args[1]} did not start\n{log.read()[-3000:]}')


def with_token(port, token, **more):
    """A client that sends what OpenStack clients send."""
    client = Client(port, **more)
    client.fields.update({'X-Auth-Token': token, 'Client-ID': str(uuid.uuid4())})
    return client


def sqs(port, credential, action, query='', **fields):
    """The response to an SQS request that is signed with these EC2 credentials."""
    request = AWSRequest('POST', f'http://127.0.0.1:{port}/{query}', data=json.dumps(fields), headers={
        'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action, 'Host': f'127.0.0.1:{port}'})
    SigV4Auth(Credentials(credential['access'], credential['secret']), 'sqs', 'us-east-1').add_auth(request)
    return Client(port).call('POST', '/' + query, json.dumps(fields), dict(request.headers.items()))


class Cloud:
    """Use as a context manager. `directory` is also the test's scratch space; `certs` in it is valid for localhost."""

    def __init__(self):
        self.directory = tempfile.mkdtemp(prefix='burrow-cloud-')
        self.port, self.tls_port = free_ports(2)
        self.url, self.certs = f'https://localhost:{self.tls_port}/v3', f'{self.directory}/certs'
        self.ca, self.password = f'{self.certs}/http-ca.pem', secrets.token_hex(12)
        self.process, self.admin_token, self.users, self.projects, self.roles = None, None, {}, {}, {}
        self.tokens = []  # all that were issued to the test

    def __enter__(self):
        try:
            self.start()
            self.populate()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if self.process:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)

    def write(self, name, text):
        with open(f'{self.directory}/{name}', 'w') as file:
            file.write(text)
        return file.name

    def start(self):
        burrow('cert', 'server', 'localhost', '127.0.0.1', '--out', self.certs).check_returncode()
        self.write('admin.password', self.password)
        self.write('policy.yaml', '{}')
        with open(f'{self.directory}/server.log', 'w') as log:
            self.process = subprocess.Popen(
                ['/usr/bin/python3', f'{SUPPORT}/keystone_server.py', self.directory, str(self.port), str(self.tls_port)],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        await_server(self.process, self.port, log.name)

    def populate(self):
        self.admin_token = self.token('admin', 'admin')
        self.roles = {role['name']: role['id'] for role in self.call('GET', '/roles').json()['roles']}
        self.projects = {project['name']: project['id'] for project in self.call('GET', '/projects').json()['projects']}
        for user in USERS:
            self.add_user(*user)

    def call(self, method, path, body=None, token=None, headers=None):
        """Calls Keystone, by default as its admin."""
        fields = {'X-Auth-Token': token or self.admin_token or '', **(headers or {})}
        response = Client(self.port).call(method, '/v3' + path, body, fields)
        if response.status >= 300:
            raise RuntimeError(f'Keystone: {method} {path}: {response.status} {response.body}')
        return response

    def create(self, kind, **fields):
        return self.call('POST', f'/{kind}s', {kind: fields}).json()[kind]['id']

    def add_user(self, name, project, role):
        """All users have the same password."""
        if project not in self.projects:
            self.projects[project] = self.create('project', name=project, domain_id='default')
        if role not in self.roles:
            self.roles[role] = self.create('role', name=role)
        self.users[name] = self.create('user', name=name, password=self.password, domain_id='default')
        self.call('PUT', f'/projects/{self.projects[project]}/users/{self.users[name]}/roles/{self.roles[role]}')

    def register(self, url):
        """Creates the service user and the catalog entry, and returns the flags for a node."""
        self.add_user('burrow', 'service', 'service')
        self.create('endpoint', service_id=self.create('service', type='messaging', name='burrow'), interface='public',
                    region_id='RegionOne', url=url)
        return ['--auth=keys,keystone', f'--keystone-url={self.url}', f'--keystone-ca={self.ca}',
                '--keystone-password-file=' + self.write('burrow.password', self.password + '\n')]

    def sign_in(self, method, proof, scope=None):
        request = {'auth': {'identity': {'methods': [method], method: proof}, **({'scope': scope} if scope else {})}}
        self.tokens.append(self.call('POST', '/auth/tokens?nocatalog', request).headers['x-subject-token'])
        return self.tokens[-1]

    def token(self, user, project=None, scope=None):
        """A new token; unscoped without a project or scope."""
        proof = {'user': {'name': user, 'password': self.password, **DOMAIN}}
        return self.sign_in('password', proof, {'project': {'name': project, **DOMAIN}} if project else scope)

    def application_token(self, user, project, **fields):
        """The token of a new application credential."""
        created = self.call('POST', f'/users/{self.users[user]}/application_credentials',
                            {'application_credential': {'name': uuid.uuid4().hex, **fields}},
                            self.token(user, project)).json()['application_credential']
        return self.sign_in('application_credential', {'id': created['id'], 'secret': created['secret']})

    def new_project(self, domain='default'):
        """The id of a new project, and a token of a member."""
        project = self.create('project', name=uuid.uuid4().hex, domain_id=domain)
        self.call('PUT', f'/projects/{project}/users/{self.users["bob"]}/roles/{self.roles["member"]}')
        return project, self.token('bob', scope={'project': {'id': project}})

    def allow_reading_projects(self, allowed):
        """Gives the service user the role reader on the system, or takes it away."""
        path = f'/system/users/{self.users["burrow"]}/roles'
        if allowed != bool(self.call('GET', path).json()['roles']):
            self.call('PUT' if allowed else 'DELETE', f'{path}/{self.roles["reader"]}')

    def revoke(self, token):
        self.call('DELETE', '/auth/tokens', headers={'X-Subject-Token': token})

    def ec2_credential(self, user, project):
        """The admin creates it, because Debian 13's Keystone does not let a reader do so."""
        path = f'/users/{self.users[user]}/credentials/OS-EC2'
        return self.call('POST', path, {'tenant_id': self.projects[project]}).json()['credential']

    def chosen_ec2_credential(self, user, project, access, **more):
        """EC2 credentials with this access id, as `openstack credential create --type ec2` creates them."""
        blob = {'access': access, 'secret': secrets.token_hex(16), **more}
        self.create('credential', type='ec2', user_id=self.users[user], project_id=self.projects[project], blob=json.dumps(blob))
        return blob

    def requests(self, text):
        """The number of requests so far whose method, path or X-Subject-Token contains the text."""
        with open(f'{self.directory}/requests.log') as log:
            return sum(text in line for line in log)

    def last_validated_token(self):
        with open(f'{self.directory}/requests.log') as log:
            return [line.split()[2] for line in log if line.startswith('GET /v3/auth/tokens')][-1]

    def environment(self, user, project):
        """For the `openstack` command and other clients."""
        return {'OS_AUTH_URL': self.url, 'OS_USERNAME': user, 'OS_PASSWORD': self.password, 'OS_PROJECT_NAME': project,
                'OS_USER_DOMAIN_ID': 'default', 'OS_PROJECT_DOMAIN_ID': 'default', 'OS_IDENTITY_API_VERSION': '3',
                'OS_CACERT': self.ca, 'CURL_CA_BUNDLE': self.ca, 'AWS_CA_BUNDLE': self.ca, 'BURROW_TLS_CA': self.ca}

    def tls_context(self):
        return ssl.create_default_context(cafile=self.ca)
