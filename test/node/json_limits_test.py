#!/usr/bin/env test/python
"""Deep, wide and misshapen JSON on every route, in files, and in responses to the CLI. usage: json_limits_test.py"""
import http.server
import json
import os
import sys
import threading

from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_run import burrow, operator_variables
from support.ports import free_ports

checks = Checks()
JSON = {'Content-Type': 'application/json'}
DEEP = '[' * 60000 + ']' * 60000
FIELDS = ','.join(f'"f{n}":0' for n in range(60000))
BODIES = {
    'nested arrays': (f'{{"older_than_s":{DEEP}}}', 400),
    'nested objects': ('{"a":' * 60000 + '0' + '}' * 60000, 400),
    'unclosed arrays': ('[' * 1000000, 400),
    '60000 fields': (f'{{{FIELDS}}}', 413),
    '300 nested fields': (json.dumps({'reason': {str(n): 0 for n in range(300)}}), 413),
    '5000 elements': (json.dumps({'queues': [0] * 5000}), 413),
    'a long name': (json.dumps({'x' * 1000000: 0}), 413),
}


def run(node, *words):
    done = burrow(*words, env=operator_variables(node))
    return done.returncode, done.stderr


def admin_routes(node):
    admin = Client(node.admin, token=operator_token(node.data))
    admin.call('POST', '/admin/v1/tenants', {'action': 'create', 'tenant': 'shop'})
    key = admin.call('POST', '/admin/v1/keys', {'action': 'create', 'tenant': 'shop', 'role': 'consumer'}).json()
    tenant = Client(node.http, token=key['token'])
    paths = admin.call('GET', '/admin/v1/openapi.json').json()['paths']
    routes = [(admin, path) for path, item in paths.items() if 'post' in item] + [(tenant, '/admin/v1/purge')]
    for name, (body, status) in BODIES.items():
        got = [(path, client.call('POST', path, body, JSON).status) for client, path in routes]
        checks.check(f'{name}: {status} on every admin route', len(got) > 7 and {s for _, s in got} == {status}, got)
    brackets = {'action': 'set', 'tenant': 'shop', 'label': '\\"' + '[{:,' * 30}
    checks.check('brackets in a string do not count', admin.call('POST', '/admin/v1/tenants', brackets).status == 200)


def native_routes(node):
    def post(route, body):
        return node.client().call('POST', '/v1.0/a/q/' + route, body, JSON)

    for route in ('~messages', '~ack'):
        for name, body in (('envelope', f'{{{FIELDS}}}'), ('entry', f'{{"messages":[{{{FIELDS}}}]}}'),
                           ('repeated lists', '{' + ','.join(['"messages":[{"id":"a"}]'] * 20000) + '}')):
            checks.check(f'{route}, too many fields, {name}: 413', post(route, body).status == 413)
        checks.check(f'{route}, nested arrays: 400', post(route, f'{{"a":{DEEP}}}').status == 400)
    stored = post('~messages', f'{{"messages":[{{"body":{{{FIELDS}}}}}]}}')
    checks.check('a message body may have any number of fields', stored.json()['results'][0]['status'] == 201)
    own = {f'custom_{n}': n for n in range(50)}
    full = post('~messages', json.dumps({'messages': [{'body': 'x', **own}] * 100})).json()['results']
    checks.check('a full batch with unknown fields is within the limit, and each entry is refused',
                 [one['status'] for one in full] == [400] * 100)


def sqs_routes(port):
    def call(action, body):
        headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action}
        return Client(port).call('POST', '/', body, headers)

    url = call('CreateQueue', '{"QueueName":"q"}').json()['QueueUrl']
    for action, name, value in (('SendMessageBatch', 'Entries', [{}] * 60000),
                                ('UntagQueue', 'TagKeys', ['a'] * 60000),
                                ('TagQueue', 'Tags', {str(n): '' for n in range(60000)})):
        got = call(action, json.dumps({'QueueUrl': url, name: value}))
        checks.check(f'{action} with 60000 values is refused unread', got.status == 400 and b'JSON values' in got.body,
                     got.body[:200])
    got = call('UntagQueue', json.dumps({'QueueUrl': url, 'TagKeys': [str(n) for n in range(9000)]}))
    checks.check('UntagQueue just below the limit is no server error', got.status < 500, got.body[:200])
    checks.check('SQS, nested arrays: 400', call('SendMessage', f'{{"a":{DEEP}}}').status == 400)


def files(node):
    node.kill()
    with open(node.data + '/audit.log', 'a', encoding='ascii') as f:
        f.write(f'{{"time":"2030","deep":{DEEP}}}\n{{"time":"2030","event":7}}\n')
    with open(node.data + '/BACKUP', 'w', encoding='ascii') as f:
        f.write('{"unix":"yesterday"}')
    node.start()
    got = Client(node.admin).call('GET', '/admin/v1/audit')
    checks.check('a node survives misshapen JSON in its own files', got.status == 200 and got.json()['entries'])
    os.mkdir(node.scratch + '/backup')
    with open(node.scratch + '/backup/backup.json', 'w', encoding='ascii') as f:
        f.write(f'{{"burrow_backup":{DEEP}}}')
    code, errors = run(node, 'backup', 'verify', node.scratch + '/backup')
    checks.check('a deep backup manifest is an error', 0 < code < 128, (code, errors))


def responses(node):
    class Handler(http.server.BaseHTTPRequestHandler):
        body = ''

        def do_GET(self):
            self.send_response(200)
            self.send_header('Content-Length', str(len(self.body)))
            self.end_headers()
            self.wfile.write(self.body.encode())

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(('127.0.0.1', free_ports(1)[0]), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for name, Handler.body in (('deep', DEEP), ('misshapen', '[{"id":7}]')):
            code, errors = run(node, 'queue', 'list', '--endpoint', f'http://127.0.0.1:{server.server_port}')
            checks.check(f'the CLI reports a {name} response', code == 1 and 'JSON' in errors, (code, errors))
        server.shutdown()


def main():
    with Node(arguments=['--auth', 'keys', '--http-dashboard', '--shards', '2']) as node:
        node.start()
        admin_routes(node)
    port = free_ports(1)[0]
    with Node(arguments=['--sqs', f'127.0.0.1:{port}', '--shards', '2']) as node:
        node.start()
        native_routes(node)
        sqs_routes(port)
        files(node)
        responses(node)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
