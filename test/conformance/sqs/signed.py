"""Signatures and roles (proto/api/sqs.md section 3), on a node with auth = keys: signed by botocore, then changed."""
import contextlib
import json
import subprocess
import time
import urllib.parse

from support.cli_run import cli
from support.matrix import Client, Node, connect, direct, http_connection
from conformance.sqs.clients import HERE, PYTHON

ROLES = 'reader', 'producer', 'consumer', 'owner'
ACTIONS = {  # what each role may do
    'GetQueueAttributes': set(ROLES), 'ListQueues': set(ROLES), 'SendMessage': {'producer', 'owner'},
    'ReceiveMessage': {'consumer', 'owner'}, 'PurgeQueue': {'owner'}, 'TagQueue': {'owner'},
    'GetQueueUrl': set(ROLES), 'CreateQueue': set(ROLES)}


class World:
    def __init__(self, node, port):
        self.node, self.port, self.host = node, port, f'127.0.0.1:{port}'
        for name in ('shop', 'bank'):
            self.burrow('tenant', 'create', name)
        self.keys = {role: self.burrow('key', 'create', 'shop', '--role', role)
                     for role in ROLES}
        self.keys['some'] = self.burrow('key', 'create', 'shop', '--queue', 'orders*')
        self.keys['bank'] = self.burrow('key', 'create', 'bank')

    def burrow(self, *words):
        done = cli(self.node, *words, '--output', 'json', timeout=60)
        if done.returncode != 0:
            raise RuntimeError(f'{words}: {done.stderr}')
        return json.loads(done.stdout or '{}')

    def signed(self, key, action, members, secret=None, unsigned=(), ahead=0, date_header=False):
        """Header fields and body of a JSON request, by a clock that is so many seconds `ahead`."""
        from botocore.auth import SigV4Auth
        from botocore.awsrequest import AWSRequest
        from botocore.credentials import Credentials

        class Signer(SigV4Auth):
            def _modify_request_before_signing(self, request):
                request.context['timestamp'] = time.strftime('%Y%m%dT%H%M%SZ', time.gmtime(time.time() + ahead))
                super()._modify_request_before_signing(request)
        body = json.dumps(members)
        headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action,
                   'Host': self.host}
        if date_header:  # botocore then fills it in, and sends no X-Amz-Date
            headers['Date'] = ''
        request = AWSRequest('POST', f'http://{self.host}/', data=body,
                             headers={k: v for k, v in headers.items() if k not in unsigned})
        Signer(Credentials(key['id'], secret or key['secret']), 'sqs', 'us-east-1').add_auth(request)
        return {**headers, **dict(request.headers.items())}, body

    def ask(self, key, action, **members):
        return self.send(*self.signed(key, action, members))

    def send(self, headers, body, method='POST', path='/'):
        """The status, and the error's name or what came."""
        answer = Client(self.port, anonymous=True).call(method, path, body, headers)
        error = answer.headers.get('x-amzn-query-error', '').partition(';')[0]
        if answer.status != 200 and not error:
            error = answer.body.decode().partition('<Code>')[2].partition('<')[0]
        return answer.status, error or (answer.json() if answer.body.startswith(b'{') else answer.body)

    def presigned(self, key, seconds, **parameters):
        from botocore.auth import SigV4QueryAuth
        from botocore.awsrequest import AWSRequest
        from botocore.credentials import Credentials
        url = f'http://{self.host}/?' + urllib.parse.urlencode({'Version': '2012-11-05', **parameters})
        request = AWSRequest('GET', url)
        SigV4QueryAuth(Credentials(key['id'], key['secret']), 'sqs', 'us-east-1', expires=seconds).add_auth(request)
        return request.url.partition(self.host)[2]


def who_signs(checks, w):
    owner = w.keys['owner']
    plain = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.ListQueues'}
    stranger = {'id': 'AKIAIOSFODNN7EXAMPLE', 'secret': 'x'}
    cases = {
        'nothing signed': (w.send(plain, '{}'), (403, 'MissingAuthenticationToken')),
        'an unknown key': (w.ask(stranger, 'ListQueues'), (403, 'InvalidClientTokenId')),
        'a wrong secret': (w.send(*w.signed(owner, 'ListQueues', {}, 'x')), (403, 'SignatureDoesNotMatch')),
        'a token of the native API': (w.send({**plain, 'Authorization': 'Bearer ' + owner['token']}, '{}'),
                                      (400, 'IncompleteSignature')),
        'the action is not signed': (w.send(*w.signed(owner, 'ListQueues', {}, unsigned=('X-Amz-Target',))),
                                     (400, 'IncompleteSignature'))}
    headers, body = w.signed(owner, 'GetQueueAttributes', {'QueueUrl': 'orders'})
    changed = {'another action': {'X-Amz-Target': 'AmazonSQS.PurgeQueue'}, 'another host': {'Host': '127.0.0.1:1'},
               'another date': {'X-Amz-Date': '20200101T000000Z'}}
    for name, field in changed.items():
        cases[name] = w.send({**headers, **field}, body), (403, 'SignatureDoesNotMatch')
    cases['another body'] = w.send(headers, body.replace('orders', 'bills!')), (403, 'SignatureDoesNotMatch')
    for minutes in (-16, -14, 14, 16):
        got = w.send(*w.signed(owner, 'GetQueueAttributes', {'QueueUrl': 'orders'}, ahead=60 * minutes))
        wanted = (403, 'SignatureDoesNotMatch') if abs(minutes) > 15 else (200, {})
        cases[f'a clock {minutes} minutes off'] = got, wanted
        dated = w.signed(owner, 'GetQueueAttributes', {'QueueUrl': 'orders'}, ahead=60 * minutes, date_header=True)
        cases[f'with Date, {minutes} minutes off'] = ('X-Amz-Date' in dated[0], w.send(*dated)), (False, wanted)
    cases['as it was signed'] = w.send(headers, body), (200, {})
    for size in (32768, 32769, 65536, 1000000):  # hashed in slices of 32 KiB
        members = {'QueueUrl': 'orders', 'Padding': ''}
        members['Padding'] = 'x' * (size - len(json.dumps(members)))
        headers, body = w.signed(owner, 'GetQueueAttributes', members)
        cases[f'{size} bytes'] = w.send(headers, body), (200, {})
        cases[f'{size} bytes, the last one changed'] = w.send(headers, body[:-1] + ' '), (403, 'SignatureDoesNotMatch')
    for name, (got, wanted) in cases.items():
        checks.check(f'signed: {name}', got == wanted, f'{got}, not {wanted}')


def heads(checks, w):
    """What cannot be good by its head is refused before the body is sent."""
    def hears(key, action='SendMessage', **changed):
        headers, _ = w.signed(key, action, {})
        headers.update({'Content-Length': '1000000', 'Expect': '100-continue', **changed})
        if 'region' in headers:
            headers['Authorization'] = headers['Authorization'].replace('us-east-1', headers.pop('region'))
        with connect(direct(w.port), 20, anonymous=True) as s:
            s.sendall(('POST / HTTP/1.1\r\n' + ''.join(f'{k}: {v}\r\n' for k, v in headers.items()) + '\r\n').encode())
            return s.recv(4096).decode().split()[1]
    owner = w.keys['owner']
    got = {'good': hears(owner), 'unknown': hears({'id': 'AKIAIOSFODNN7EXAMPLE', 'secret': 'x'}),
           'old': hears(owner, **{'X-Amz-Date': '20200101T000000Z'}), 'region': hears(owner, region='us east')}
    checks.check('a body is read only for a signature that may be good',
                 got == {'good': '100', 'unknown': '403', 'old': '403', 'region': '403'}, got)


def held_bodies(checks, w):
    """An id is no secret: with one alone a stranger can have bodies read, but fills no room of other addresses."""
    body = b' ' * 1000000
    headers, _ = w.signed(w.keys['bank'], 'SendMessage', {}, 'x')
    head = 'POST / HTTP/1.1\r\n' + ''.join(f'{k}: {v}\r\n' for k, v in headers.items()
                                           if k.lower() != 'content-length') + f'Content-Length: {len(body)}\r\n\r\n'
    with contextlib.ExitStack() as stack:
        for _ in range(200):
            s = stack.enter_context(connect(direct(w.port), 20, anonymous=True))
            with contextlib.suppress(OSError):  # it is full
                s.sendall(head.encode() + body[:-1])
        other = http_connection(direct(w.port), 20, anonymous=True, source='127.0.0.5')
        headers, body = w.signed(w.keys['owner'], 'SendMessage', {'QueueUrl': 'orders', 'MessageBody': 'x' * 200000})
        other.request('POST', '/', body, headers)
        got = other.getresponse().status
        other.close()
    checks.check('bodies of strangers take room from their own address', got == 200, got)


def roles(checks, w):
    for action, allowed in ACTIONS.items():
        members = {'QueueUrl': 'orders', 'QueueName': 'orders', 'MessageBody': 'x', 'Tags': {'a': 'b'}}
        got = {role for role in ROLES if w.ask(w.keys[role], action, **members)[0] == 200}
        checks.check(f'{action} is for {", ".join(sorted(allowed))}', got == allowed, got)
    denied = (403, 'AccessDenied')
    checks.check('a worker makes no new queue', w.ask(w.keys['consumer'], 'CreateQueue', QueueName='new') == denied)
    some, rule = w.keys['some'], {'deadLetterTargetArn': w.arn.replace('orders', 'bills'), 'maxReceiveCount': 2}
    for name, got in {'a queue': w.ask(some, 'ReceiveMessage', QueueUrl='bills'),
                      'a dead-letter target': w.ask(some, 'SetQueueAttributes', QueueUrl='orders',
                                                    Attributes={'RedrivePolicy': json.dumps(rule)})}.items():
        checks.check(f'{name} outside of a key\'s patterns is denied', got == denied, got)
    urls = [u.rpartition('/')[2] for u in w.ask(some, 'ListQueues')[1]['QueueUrls']]
    checks.check('and not listed', urls == ['orders'], urls)
    got = w.ask(w.keys['bank'], 'ReceiveMessage', QueueUrl=w.url)
    checks.check('another account\'s queue is none', got == (400, 'AWS.SimpleQueueService.NonExistentQueue'), got)


def least_rights(checks, w):
    """Real clients work with the smallest role, limited to their queue."""
    keys = {role: w.burrow('key', 'create', 'shop', '--role', role, '--queue', 'tasks*')
            for role in ('producer', 'consumer')}
    w.ask(w.keys['owner'], 'CreateQueue', QueueName='tasks')
    for role, verb in ('producer', 'put'), ('consumer', 'get'):
        url = f'sqs://{keys[role]["id"]}:{urllib.parse.quote(keys[role]["secret"], safe="")}@{w.host}'
        done = subprocess.run([PYTHON, HERE + '/kombu_role.py', url, 'tasks', verb], capture_output=True, text=True,
                              timeout=60)
        checks.check(f'kombu with a {role} key', (done.returncode, done.stdout) == (0, 'hello\n'), done.stderr[-500:])
    producer = keys['producer']
    url = w.ask(producer, 'GetQueueUrl', QueueName='tasks')[1]['QueueUrl']
    got = [w.ask(producer, 'GetQueueAttributes', QueueUrl=url, AttributeNames=['QueueArn', 'ContentBasedDeduplication']),
           w.ask(producer, 'SendMessage', QueueUrl=url, MessageBody='x')]
    checks.check("the requests of Spring's SqsTemplate with a producer key", [s for s, _ in got] == [200, 200], got)
    got = w.ask(producer, 'ListQueues'), w.ask(producer, 'GetQueueAttributes', QueueUrl='orders')
    checks.check('a producer sees only the queues of its patterns',
                 got == ((200, {'QueueUrls': [url]}), (403, 'AccessDenied')), got)


def presigned_urls(checks, w):
    url = w.presigned(w.keys['owner'], 60, Action='GetQueueUrl', QueueName='orders')
    got = w.send({}, None, 'GET', url)
    checks.check('a presigned URL', got[0] == 200 and w.url in got[1].decode(), got)
    other = w.send({}, None, 'GET', url.replace('orders', 'bills'))
    checks.check('with another parameter', other == (403, 'SignatureDoesNotMatch'), other)
    url = w.presigned(w.keys['owner'], 1, Action='GetQueueUrl', QueueName='orders')
    time.sleep(2.1)
    late = w.send({}, None, 'GET', url)
    checks.check('after its time', late == (403, 'RequestExpired'), late)


def run(checks):
    with Node(['--auth', 'keys'], sqs=True) as node:
        node.start()
        w = World(node, node.sqs)
        for name in ('orders', 'bills'):
            w.url = w.ask(w.keys['owner'], 'CreateQueue', QueueName=name)[1]['QueueUrl']
        w.url = w.url.replace('bills', 'orders')
        got = w.ask(w.keys['owner'], 'GetQueueAttributes', QueueUrl='orders', AttributeNames=['QueueArn'])
        w.arn = got[1]['Attributes']['QueueArn']
        number = w.url.split('/')[3]
        fine = number.isdigit() and len(number) == 12 and number in w.arn
        checks.check('the account is the tenant\'s number', fine, w.url)
        who_signs(checks, w)
        heads(checks, w)
        held_bodies(checks, w)
        roles(checks, w)
        least_rights(checks, w)
        presigned_urls(checks, w)
        w.burrow('key', 'disable', w.keys['owner']['id'])
        ended = w.ask(w.keys['owner'], 'ListQueues')
        checks.check('a disabled key', ended == (403, 'InvalidClientTokenId'), ended)
