#!/usr/bin/env test/python
"""Text that was saved on Windows, given to the CLI and the admin API: it is kept, understood or refused, never altered.

usage: encodings_test.py
"""
import functools
import json
import os
import sys

from support import cli_run
from support.burrow_node import Checks, Client, Node

checks = Checks()
DOCUMENT = '{"city": "Zürich"}\r\n'
JSON = {'Content-Type': 'application/json'}
cli = functools.partial(cli_run.cli, stdin=b'', timeout=60)


def bodies(node):
    cases = [(encoding, 'application/json') for encoding in ('utf-8', 'utf-8-sig', 'cp1252', 'utf-16', 'utf-16-be')]
    for encoding, content_type in [*cases, ('utf-8', 'Application/JSON')]:
        body = DOCUMENT.encode(encoding)
        done = cli(node, 'queue', 'put', 'demo/jobs', '--type', content_type, stdin=body)
        stored = node.client().call('GET', f'/v1.0/demo/jobs/{done.stdout.decode().strip() or "none"}?detail=body').body
        checks.check(f'queue put stores {content_type} in {encoding} unchanged', stored == body, (done, stored))
    node.client().call('POST', '/v1.0/demo/jobs/~raw', DOCUMENT.encode('cp1252'), JSON)
    lines = Client(node.admin).call('GET', '/metrics').body.decode().splitlines()
    counts = [float(line.split()[-1]) for line in lines if 'route="raw"' in line]
    checks.check('~raw has its own route in the metrics', sum(counts) == len(cases) + 2, counts)


def arguments(node):
    city = 'Zürich'.encode('cp1252')
    for words in (('queue', 'settings', 'demo/jobs', b'labels.city=' + city), ('tenant', 'create', 'x', '--label', city)):
        done = cli(node, *words)
        checks.check(f'{words[0]} {words[1]} refuses an argument in Windows-1252',
                     done.returncode == 2 and b'Windows-1252' in done.stderr, done)


def secrets(node):
    cli(node, 'tenant', 'create', 'shop')
    secret = 'a0secret0of0forty0characters000000000000'
    for n, encoding in enumerate(('utf-8-sig', 'utf-16')):
        key_id = f'imported000000000{n}'
        done = cli(node, 'key', 'import', 'shop', '--id', key_id, stdin=(secret + '\r\n').encode(encoding))
        # The right secret is recognised, but its role may not list keys. Any other secret is not recognised.
        headers = [{'Authorization': f'Bearer brw_{key_id}_{text}'} for text in (secret, secret + 'x')]
        statuses = [Client(node.admin).call('GET', '/admin/v1/keys', None, one).status for one in headers]
        checks.check(f'key import reads a secret in {encoding}', statuses == [403, 401], (done, statuses))


def documents(node):
    with open(os.path.join(node.data, 'operator.key'), encoding='utf-8') as file:
        token = next(word for word in file.read().split() if word.startswith('brw_'))

    def post(path, body):
        return Client(node.admin).call('POST', '/admin/v1/' + path, body, {**JSON, 'Authorization': 'Bearer ' + token})
    created = post('tenants', json.dumps({'action': 'create', 'tenant': 'marked'}).encode('utf-8-sig'))
    checks.check('the admin API accepts a byte-order mark', created.status == 200, created.body)
    for path in 'tenants', 'keys', 'cluster', 'purge', 'backup':
        refused = post(path, b'{\n"a": 1,}')
        checks.check(f'{path} names the position of a syntax error', b'line 2, column 8' in refused.body, refused.body)
    path = os.path.join(os.path.dirname(node.data), '.config/burrow/contexts.json')
    os.makedirs(os.path.dirname(path))
    with open(path, 'w', encoding='utf-8-sig') as file:
        file.write('{\n"contexts": {,}}')
    done = cli(node, 'context', 'list')
    checks.check('so does the file of contexts', b'line 2, column 14' in done.stderr, done)


def main():
    with Node() as node:
        node.start()
        for part in bodies, arguments, secrets, documents:
            part(node)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
