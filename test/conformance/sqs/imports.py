"""deploy/sqs-import from an emulator that has queues which Burrow refuses: a dry run must predict the real run."""
import contextlib
import http.server
import json
import os
import subprocess
import threading
import urllib.parse
from xml.sax.saxutils import escape

from support.burrow_node import ROOT
from support.matrix import Node, corner
from conformance.sqs.clients import PYTHON
from conformance.sqs.signed import World
from conformance.sqs.sqs_client import Sqs


def rule(target, count=3):
    arn = f'arn:aws:sqs:elasticmq:123456789012:{target}'
    return {'RedrivePolicy': json.dumps({'deadLetterTargetArn': arn, 'maxReceiveCount': count})}


# name: attributes, tags, whether it is created, and a part of each error that is expected for it
QUEUES = {
    'a-orders': (rule('z-dead'), {'team': 'blue', 'k' * 129: '', 'long': 'x' * 257}, True, ['tag key', "tag 'long'"]),
    'z-dead': ({'RedriveAllowPolicy': '{"redrivePermission": "denyAll", "sourceQueueArns": null}'},
               {f'k{n}': '' for n in range(51)}, True, ['51 tags']),
    'marked': ({'RedrivePolicy': '\ufeff' + rule('z-dead')['RedrivePolicy'], 'Policy': '\ufeff{}'}, {}, True, []),
    'at-limits': ({'Policy': json.dumps({'Id': 'x' * 8182}), **rule('present', 1000)},
                  {f'sqs.{n}'.ljust(128, 'é'): 'é' * 256 for n in range(50)}, True, []),
    'outside': (rule('present'), {}, True, []),
    'shut-out': (rule('closed'), {}, False, ['does not allow']),
    'orphan': (rule('absent'), {}, False, ['import it first']),
    'ping': (rule('pong'), {}, False, ['ping -> pong -> ping']),
    'pong': (rule('ping'), {}, False, ['pong -> ping -> pong']),
    'dotted.name': ({}, {}, False, ['the name']),
    'mixed.fifo': ({'FifoQueue': 'true', **rule('z-dead')}, {}, False, ['other type']),
    'odd': ({'DelaySeconds': '901', 'Colour': 'red', 'Policy': '{\n"a" 1}', **rule('z-dead', 1001)}, {}, False,
            ['maxReceiveCount', 'DelaySeconds', 'Colour', 'line 2, column 5']),
    'large': ({'Policy': json.dumps({'Id': 'x' * 8192})}, {}, False, ['8192 bytes']),
    'dependent': (rule('large'), {}, False, ['large cannot be imported']),
}


def result_of(action, request):
    """The result of one of the three actions that the import reads with, as the JSON protocol has it."""
    if action == 'ListQueues':
        prefix = request.get('QueueNamePrefix', '')
        return {'QueueUrls': [f'http://emulator/queue/{name}' for name in QUEUES if name.startswith(prefix)]}
    attributes, tags, *_ = QUEUES[request['QueueUrl'].rpartition('/')[2]]
    return {'Tags': tags} if action == 'ListQueueTags' else {'Attributes': attributes}


def as_xml(action, result):
    (name, values), = result.items()
    item, key = name[:-1], 'Key' if name == 'Tags' else 'Name'
    items = [f'<QueueUrl>{url}</QueueUrl>' for url in values] if name == 'QueueUrls' else \
        [f'<{item}><{key}>{k}</{key}><Value>{escape(v)}</Value></{item}>' for k, v in values.items()]
    return f'<{action}Response><{action}Result>{"".join(items)}</{action}Result></{action}Response>'


class Emulator(http.server.BaseHTTPRequestHandler):
    """Serves QUEUES. Debian 12's boto3 uses the Query protocol, and Debian 13's uses JSON."""

    def do_POST(self):
        text = self.rfile.read(int(self.headers['Content-Length'])).decode()
        if target := self.headers['X-Amz-Target']:
            body = json.dumps(result_of(target.rpartition('.')[2], json.loads(text))).encode()
        else:
            form = dict(urllib.parse.parse_qsl(text))
            body = as_xml(form['Action'], result_of(form['Action'], form)).encode()
        self.send_response(200)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def emulator():
    with http.server.HTTPServer(('127.0.0.1', 0), Emulator) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f'http://127.0.0.1:{server.server_port}'
        finally:
            server.shutdown()


def sqs_import(source, port, *arguments, env=None):
    return subprocess.run([PYTHON, ROOT + '/deploy/sqs-import', '--from', source, '--to',
                           f'{corner.scheme}://127.0.0.1:{port}', *arguments],
                          capture_output=True, text=True, timeout=120, env=env)


def refusals(checks, source):
    with Node(sqs=True) as node:
        node.start()
        sqs = Sqs(node.sqs)

        def names():
            return {url.rpartition('/')[2] for url in sqs.json('ListQueues')['QueueUrls']}
        sqs.json('CreateQueue', QueueName='present')
        sqs.json('CreateQueue', QueueName='closed', Attributes={'RedriveAllowPolicy': '{"redrivePermission":"denyAll"}'})
        dry = sqs_import(source, node.sqs, '--dry-run')
        checks.check('import: a dry run creates nothing', names() == {'present', 'closed'}, names())
        for name, (*_, errors) in QUEUES.items():
            lines = [line for line in dry.stderr.splitlines() if line.startswith(f'sqs-import: {name}: ')]
            checks.check(f'import: a dry run reports {errors} for {name}',
                         len(lines) == len(errors) and all(e in line for e, line in zip(errors, lines)), dry.stderr)
        for run_name in 'the real run', 'a second run':
            real = sqs_import(source, node.sqs)
            checks.check(f'import: {run_name} refuses what the dry run reported',
                         (dry.returncode, real.returncode, real.stderr) == (1, 1, dry.stderr), real.stderr)
        expected = {'present', 'closed', *(name for name, (_, _, created, _) in QUEUES.items() if created)}
        checks.check('import: no queue is created without its rule', names() == expected, names())
        sources = [url.rpartition('/')[2] for url in sqs.json('ListDeadLetterSourceQueues', QueueUrl='z-dead')['queueUrls']]
        got = sources, sqs.json('ListQueueTags', QueueUrl='a-orders')
        checks.check('import: invalid tags cost neither the rule nor the valid tags',
                     got == (['a-orders', 'marked'], {'Tags': {'team': 'blue'}}), got)


def rights_and_quota(checks, source):
    """The credentials come from a file that starts with a byte-order mark."""
    with Node(['--auth', 'keys', '--limits-queues', '1'], sqs=True) as node:
        node.start()
        w = World(node, node.sqs)
        w.ask(w.keys['owner'], 'CreateQueue', QueueName='present')
        path = os.path.join(os.path.dirname(node.data), 'credentials')
        env = {k: v for k, v in os.environ.items() if k not in ('AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY')}
        for role, error in ('consumer', 'role owner'), ('owner', 'limit of queues'):
            with open(path, 'w', encoding='utf-8-sig') as file:
                file.write('[default]\naws_access_key_id = {id}\naws_secret_access_key = {secret}\n'.format(**w.keys[role]))
            done = sqs_import(source, node.sqs, '--prefix', 'outside', '--account', 'shop', '--dry-run',
                              env={**env, 'AWS_SHARED_CREDENTIALS_FILE': path})
            checks.check(f'import: a dry run reports "{error}"', done.returncode == 1 and error in done.stderr, done.stderr)
        done = sqs_import(source, node.sqs, '--prefix', 'outside', '--dry-run', env={**env, 'AWS_SHARED_CREDENTIALS_FILE': path})
        checks.check('import: a dry run for the wrong account fails', done.returncode == 1 and '--account' in done.stderr, done.stderr)


def run(checks):
    with emulator() as source:
        refusals(checks, source)
        rights_and_quota(checks, source)
