#!/usr/bin/env test/python
"""The newest openapi-python-client generates working clients from both OpenAPI documents. Prints `N passed, N failed`."""
import datetime
import json
import os
import re
import subprocess
import sys
from pathlib import Path

from support.burrow_node import Checks, Client, Node, operator_token
from support.pypi import python_with

HERE = Path(__file__).parent
DOCUMENTS = {'native': '/openapi.json', 'admin': '/admin/v1/openapi.json'}
# The generator warns of each request body that also accepts `*/*`, and keeps the other types.
ANY_BODY = ['PUT /v1.0/{account}/{queue}/{message}', 'POST /v1.0/{account}/{queue}/~messages', 'POST /v1.0/{account}/{queue}/~raw']
WORKED = "put 201\njob first hello claimed\nfailed 0\nresult done {'length': 5}\nproblem /problems/job-not-found\n"
# A single node is never safe to stop, and orphans need Keystone.
REFUSED = {'native': {'safe_to_stop', 'safe_to_stop_head'}, 'admin': {'orphans', 'orphans_head'}}
checks = Checks()


class Site:
    def __init__(self, node):
        self.python, self.directory = python_with('openapi-python-client'), node.scratch
        self.token = operator_token(node.data)
        self.operator = Client(node.admin, token=self.token)
        self.url, self.admin_url = (f'http://127.0.0.1:{port}' for port in (node.http, node.admin))

    def run(self, *words):
        path = os.path.dirname(self.python) + os.pathsep + os.environ['PATH']  # the generator runs ruff
        return subprocess.run([self.python, *words], cwd=self.directory, env={**os.environ, 'PYTHONPATH': self.directory, 'PATH': path},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=200)


def generate(site, package):
    """Returns the document."""
    document = site.operator.call('GET', DOCUMENTS[package])
    Path(site.directory, f'{package}.json').write_bytes(document.body)
    done = site.run('-m', 'openapi_python_client', 'generate', '--path', f'{package}.json', '--meta', 'none', '--output-path', package)
    checks.check(f'{package}: the client is generated', done.returncode == 0, done.stdout[-3000:])
    warnings = re.findall(r'^(?:WARNING parsing (.*) within default\.|.*(?:Unable to|ERROR|WARNING|failed).*)$', done.stdout, re.M)
    checks.check(f'{package}: nothing else is left out', warnings == (ANY_BODY if package == 'native' else []), done.stdout[-3000:])
    models = len(list(Path(site.directory, package, 'models').glob('*.py')))
    checks.check(f'{package}: errors share one model', 50 < models < 300, models)
    return document.json()


def add_what_is_read(site):
    """Returns the arguments that name it."""
    queue = '/v1.0/shop/mail'
    for method, path, body in (('PUT', '/m', b'text'), ('PUT', '/binary', b'\xff'), ('PUT', '/taken', b'x'),
                               ('POST', '?hide=600&limit=1&order=lifo', None),
                               ('PUT', '/~schedules/m', {'cron': '@yearly', 'message': {'body': 'x'}})):
        response = site.operator.call(method, queue + path, body)
        checks.check(f'{method} {path}', response.status < 300, response.body)
    subscription = site.operator.call('POST', queue + '/~subscriptions', {'queue': 'copies'}).json()['id']
    task = site.operator.call('POST', queue + '/~redrive', {'to': 'copies', 'ids': ['absent']}).json()['task']
    job = site.operator.call('POST', queue + '?hide=600&limit=1&detail=full').json()[0]
    parent = {'id': job['id'], 'receipt': job['receipt']}
    key = site.operator.call('POST', queue + '/~parts', {'parent': {'queue': 'mail', **parent}, 'total': 1,
                                                         'messages': [{'part': 0, 'body': 'x'}]}).json()['key']
    site.operator.call('POST', queue + '/~settle', {'messages': [{**parent, 'outcome': 'wait', 'parts': key}]})
    return {'account': 'shop', 'queue': 'mail', 'message': 'm', 'id': 'm', 'name': 'm', 'schedule': 'm', 'slug': 'forbidden',
            'subscription': subscription, 'task': task, 'cron': '@daily', 'key': key}


def comparable(value):
    """The models write a time in another way than the node does."""
    if isinstance(value, dict):
        return {name: comparable(item) for name, item in value.items()}
    if isinstance(value, list):
        return [comparable(item) for item in value]
    is_time = isinstance(value, str) and re.fullmatch(r'\d{4}-\d\d-\d\dT[\d:.]+(Z|\+00:00)', value)
    return datetime.datetime.fromisoformat(value) if is_time else value


def read_everything(site, package, document, arguments):
    done = site.run(HERE / 'generated_reads.py', package, site.admin_url, site.token, json.dumps(arguments))
    if not checks.check(f'{package}: every operation loads, and every response is parsed', done.returncode == 0, done.stdout[-3000:]):
        return
    calls = [comparable(json.loads(line)) for line in done.stdout.splitlines()]
    reads = sum(method in ('get', 'head') for item in document['paths'].values() for method in item)
    checks.equal(f'{package}: each read of the document was called', len({call['operation'] for call in calls}), reads)
    checks.equal(f'{package}: the models keep all that was sent', [call for call in calls if call['parsed'] != call['sent']], [])
    refused = {call['operation'] for call in calls if call['status'] >= 300}
    checks.equal(f'{package}: the required parameters suffice, with each `detail`', refused, REFUSED[package])


def main():
    with Node(arguments=['--auth=keys']) as node:
        node.start()
        site = Site(node)
        documents = {package: generate(site, package) for package in DOCUMENTS}
        worker = site.run(HERE / 'generated_worker.py', site.url, site.admin_url, site.token)
        checks.check('a job goes from its PUT to its result', (worker.returncode, worker.stdout) == (0, WORKED), worker.stdout)
        arguments = add_what_is_read(site)
        for package, document in documents.items():
            read_everything(site, package, document, arguments)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
