"""Clients that people use, with any credentials and the one line that deploy/manual/sqs.md gives for each: boto3, the AWS
command line, kombu and Celery, and the SDK for JavaScript."""
import base64
import json
import os
import subprocess
import tempfile
import threading

from support.assertions import Failed, eq, that
from support.burrow_node import ROOT
from support.matrix import Node, certificates, corner
from conformance.sqs.sqs_client import KEY_ID, SECRET, Sqs, check

# Whatever a machine has of its own settings is left out, and no client looks for credentials elsewhere.
SIGNED = {'AWS_ACCESS_KEY_ID': 'any', 'AWS_SECRET_ACCESS_KEY': 'thing', 'AWS_DEFAULT_REGION': 'us-east-1',
          'AWS_EC2_METADATA_DISABLED': 'true', 'AWS_CONFIG_FILE': os.devnull, 'AWS_SHARED_CREDENTIALS_FILE': os.devnull}
if corner.keys:
    SIGNED.update(AWS_ACCESS_KEY_ID=KEY_ID, AWS_SECRET_ACCESS_KEY=SECRET)
if corner.tls:  # kombu has no scheme in its URL: our scripts for it look at SQS_IS_SECURE
    SIGNED.update(AWS_CA_BUNDLE=certificates() + '/http-ca.pem', NODE_EXTRA_CA_CERTS=certificates() + '/http-ca.pem',
                  SQS_IS_SECURE='1')
os.environ.update(SIGNED)
ONE_AT_A_TIME = threading.Lock()
# Debian's, whatever else comes first in PATH: it has the packages of test/packages.txt.
PYTHON, AWS = '/usr/bin/python3', '/usr/bin/aws'
HERE = os.path.dirname(os.path.abspath(__file__))


def shown(client, port):
    """What deploy/manual/sqs.md says to write for a client, with our port."""
    with open(os.path.join(ROOT, 'deploy/manual/sqs.md'), encoding='utf-8') as page:
        row = next(line for line in page if line.startswith(f'| {client} |'))
    text = row.split('`')[1].replace(':9324', f':{port}').replace('http://', corner.scheme + '://')
    return text.replace('any:thing', f'{KEY_ID}:{SECRET}') if corner.keys else text


def boto3_client(port):
    import boto3
    with ONE_AT_A_TIME:  # boto3 makes its first session without a lock
        return eval(shown('boto3', port), {'boto3': boto3})


@check
def boto3_sends_receives_deletes(sqs):
    client = boto3_client(sqs.port)
    url = client.create_queue(QueueName=sqs.name, Attributes={'VisibilityTimeout': '30'}, tags={'a': 'b'})['QueueUrl']
    eq(client.get_queue_url(QueueName=sqs.name)['QueueUrl'], url)
    body = 'a\r\n<é>'
    attributes = {'Colour': {'DataType': 'String', 'StringValue': 'red'},
                  'raw': {'DataType': 'Binary', 'BinaryValue': b'\0\1\xff'}}
    sent = client.send_message(QueueUrl=url, MessageBody=body, MessageAttributes=attributes)
    got, = client.receive_message(QueueUrl=url, MessageAttributeNames=['All'], AttributeNames=['All'])['Messages']
    eq((got['Body'], got['MessageId'], got['MessageAttributes']), (body, sent['MessageId'], attributes))
    eq(got['Attributes']['SenderId'], SIGNED['AWS_ACCESS_KEY_ID'])
    eq(got['MD5OfMessageAttributes'], sent['MD5OfMessageAttributes'])
    client.change_message_visibility(QueueUrl=url, ReceiptHandle=got['ReceiptHandle'], VisibilityTimeout=0)
    again, = client.receive_message(QueueUrl=url, WaitTimeSeconds=5)['Messages']
    client.delete_message(QueueUrl=url, ReceiptHandle=again['ReceiptHandle'])
    eq(client.receive_message(QueueUrl=url).get('Messages'), None)
    try:
        client.send_message(QueueUrl=url + 'x', MessageBody='x')
    except client.exceptions.QueueDoesNotExist as why:
        eq(why.response['Error']['Code'], 'AWS.SimpleQueueService.NonExistentQueue')
    else:
        that(False, 'an unknown queue is no error')
    client.delete_queue(QueueUrl=url)


@check
def boto3_batches_and_dead_letters(sqs):
    client = boto3_client(sqs.port)
    dead = client.create_queue(QueueName=sqs.name + '-dead')['QueueUrl']
    arn = client.get_queue_attributes(QueueUrl=dead, AttributeNames=['QueueArn'])['Attributes']['QueueArn']
    rule = json.dumps({'deadLetterTargetArn': arn, 'maxReceiveCount': '1'})
    url = client.create_queue(QueueName=sqs.name, Attributes={'RedrivePolicy': rule})['QueueUrl']
    entries = [{'Id': str(n), 'MessageBody': f'm{n}', 'DelaySeconds': n % 2} for n in range(10)]
    eq(len(client.send_message_batch(QueueUrl=url, Entries=entries)['Successful']), 10)
    got = {}
    while len(got) < 10:
        more = client.receive_message(QueueUrl=url, MaxNumberOfMessages=10, WaitTimeSeconds=5, VisibilityTimeout=2)
        that('Messages' in more, f'only {sorted(got)}')
        got.update({m['Body']: m['ReceiptHandle'] for m in more['Messages']})
    handles = [{'Id': body, 'ReceiptHandle': handle} for body, handle in got.items() if body != 'm3']
    eq(len(client.delete_message_batch(QueueUrl=url, Entries=handles)['Successful']), 9)
    lost, = sqs.dead_letter(url, dead)
    eq(lost['Body'], 'm3')
    pages = client.get_paginator('list_queues').paginate(QueueNamePrefix=sqs.name, PaginationConfig={'PageSize': 1})
    eq([u for page in pages for u in page.get('QueueUrls', [])], [url, dead])


@check
def boto3_keeps_groups_in_order(sqs):
    client = boto3_client(sqs.port)
    url = client.create_queue(QueueName=sqs.name + '.fifo', Attributes={
        'FifoQueue': 'true', 'ContentBasedDeduplication': 'true'})['QueueUrl']
    sent = [client.send_message(QueueUrl=url, MessageBody=body, MessageGroupId=body[0]) for body in ('a1', 'b1', 'a1')]
    eq([m['MessageId'] for m in sent], [sent[0]['MessageId'], sent[1]['MessageId'], sent[0]['MessageId']])
    entries = [{'Id': body, 'MessageBody': body, 'MessageGroupId': body[0]} for body in ('a2', 'b2')]
    numbers = [e['SequenceNumber'] for e in client.send_message_batch(QueueUrl=url, Entries=entries)['Successful']]
    eq(sorted([sent[1]['SequenceNumber'], *numbers]), [sent[1]['SequenceNumber'], *numbers])

    def receive(most):
        got = client.receive_message(QueueUrl=url, MaxNumberOfMessages=most, AttributeNames=['MessageGroupId'])
        return [(m['Body'], m['Attributes']['MessageGroupId'], m['ReceiptHandle']) for m in got.get('Messages', [])]
    first, = receive(1)
    eq(first[:2], ('a1', 'a'))
    eq([m[:2] for m in receive(10)], [('b1', 'b'), ('b2', 'b')])
    client.delete_message(QueueUrl=url, ReceiptHandle=first[2])
    eq([m[:2] for m in receive(10)], [('a2', 'a')])


def command_line(sqs, *arguments):
    command = [*shown('AWS CLI', sqs.port).replace('aws ', AWS + ' ', 1).removesuffix(' ...').split(), *arguments]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    eq(done.returncode, 0, done.stderr)
    return json.loads(done.stdout or '{}')


@check
def the_command_line_keeps_groups_in_order(sqs):
    url = command_line(sqs, 'create-queue', '--queue-name', sqs.name + '.fifo',
                       '--attributes', 'FifoQueue=true,ContentBasedDeduplication=true')['QueueUrl']
    for body in 'first', 'second', 'first':
        command_line(sqs, 'send-message', '--queue-url', url, '--message-body', body, '--message-group-id', 'g')
    for body in 'first', 'second':
        got, = command_line(sqs, 'receive-message', '--queue-url', url)['Messages']
        eq(got['Body'], body)
        eq(sqs.receive(url), [], 'the group waits')
        command_line(sqs, 'delete-message', '--queue-url', url, '--receipt-handle', got['ReceiptHandle'])
    eq(sqs.counts(url), (0, 0, 0))


@check
def the_command_line_delays_retries_and_dead_letters(sqs):
    def aws(*arguments):
        return command_line(sqs, *arguments)
    rule = json.dumps({'deadLetterTargetArn': sqs.arn(sqs.name + '-dead'), 'maxReceiveCount': 2})
    dead = aws('create-queue', '--queue-name', sqs.name + '-dead')['QueueUrl']
    url = aws('create-queue', '--queue-name', sqs.name, '--attributes',
              json.dumps({'RedrivePolicy': rule, 'VisibilityTimeout': '600'}))['QueueUrl']
    aws('send-message', '--queue-url', url, '--message-body', 'from a shell', '--delay-seconds', '1')
    for count in '1', '2':
        got, = aws('receive-message', '--queue-url', url, '--wait-time-seconds', '20',
                   '--attribute-names', 'All')['Messages']
        eq((got['Body'], got['Attributes']['ApproximateReceiveCount']), ('from a shell', count))
        aws('change-message-visibility', '--queue-url', url, '--receipt-handle', got['ReceiptHandle'],
            '--visibility-timeout', '0')
    eq(sqs.receive(url), [], 'the receive that moves it')
    lost, = aws('receive-message', '--queue-url', dead, '--wait-time-seconds', '20')['Messages']
    eq(lost['MessageId'], got['MessageId'])
    aws('delete-message', '--queue-url', dead, '--receipt-handle', lost['ReceiptHandle'])
    eq((sqs.counts(url), sqs.counts(dead)), ((0, 0, 0), (0, 0, 0)))


def dead_letters_of(sqs, queue, **attributes):
    """Makes the queue; what is received from it too often goes to the queue whose URL is returned."""
    dead = sqs.json('CreateQueue', QueueName=queue + '-dead')['QueueUrl']
    rule = json.dumps({'deadLetterTargetArn': sqs.arn(queue + '-dead'), 'maxReceiveCount': attributes.pop('receives')})
    sqs.json('CreateQueue', QueueName=queue, Attributes={**attributes, 'RedrivePolicy': rule})
    return dead


@check
def kombu(sqs):
    """Delayed by the queue, acknowledged, put back, and given up."""
    dead = dead_letters_of(sqs, sqs.name, receives=2, DelaySeconds='1', VisibilityTimeout='2')
    done = subprocess.run([PYTHON, HERE + '/kombu_client.py', shown('kombu', sqs.port).split("'")[1], sqs.name],
                          capture_output=True, text=True, timeout=60)
    eq(done.returncode, 0, done.stderr[-1000:])
    eq(done.stdout.split(), ['good', 'bad', 'bad'])
    lost, = sqs.dead_letter(sqs.name, dead)
    that('bad' in base64.b64decode(json.loads(base64.b64decode(lost['Body']))['body']).decode(), lost)
    eq(sqs.counts(sqs.name), (0, 0, 0))


@check
def kombu_keeps_order(sqs):
    name = sqs.name + '.fifo'
    done = subprocess.run([PYTHON, HERE + '/kombu_client.py', shown('kombu', sqs.port).split("'")[1], name],
                          capture_output=True, text=True, timeout=60)
    eq((done.returncode, done.stdout.split()), (0, ['good', 'bad', 'bad']), done.stderr[-1000:])
    made = sqs.json('GetQueueAttributes', QueueUrl=name, AttributeNames=['FifoQueue'])
    eq(made['Attributes'], {'FifoQueue': 'true'})


class CeleryWorker:
    """A worker process; what its tasks did stands in the file `done`."""

    def __init__(self, sqs, folder, queue=None):
        self.done, self.log = folder + '/done', folder + '/log'
        self.environment = {**os.environ, 'PYTHONDONTWRITEBYTECODE': '1', 'TASKS_DONE': self.done,
                            'TASKS_SETTINGS': shown('Celery', sqs.port), 'TASKS_QUEUE': queue or sqs.name}
        self.process = None

    def run(self, *arguments):
        return [PYTHON, '-m', 'celery', '--app', 'celery_tasks', *arguments]

    def start(self):
        with open(self.log, 'ab') as log:
            self.process = subprocess.Popen(
                self.run('worker', '--pool', 'solo', '--loglevel', 'info', '--queues',
                         f'{self.environment["TASKS_QUEUE"]},{self.environment["TASKS_QUEUE"]}-poison'),
                cwd=HERE, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def send(self, *tasks):
        done = subprocess.run([PYTHON, 'celery_tasks.py', *tasks], cwd=HERE, env=self.environment, capture_output=True,
                              text=True, timeout=60)
        eq(done.returncode, 0, done.stderr[-1000:])

    def has_done(self, *lines):
        if self.process.poll() is not None:
            raise Failed('the worker has ended: ' + self.tail())
        if not os.path.exists(self.done):
            return False
        with open(self.done, encoding='utf-8') as file:
            return set(lines) <= set(file.read().split())

    def tail(self):
        with open(self.log, encoding='utf-8') as log:
            return log.read()[-2000:]

    def kill(self):
        self.process.kill()
        self.process.wait(20)


@check
def celery_outlives_a_worker(sqs):
    """A task is begun again whose worker was killed in the middle of it; others are delayed, tried again, given up."""
    dead = dead_letters_of(sqs, sqs.name + '-poison', receives=1, VisibilityTimeout='1')
    with tempfile.TemporaryDirectory(prefix='burrow-celery-') as folder:
        worker = CeleryWorker(sqs, folder)
        try:
            worker.send('hang')
            worker.start()
            sqs.until(lambda: worker.has_done('hang-begun'), 60, 'the task begins')
            worker.kill()
            worker.send('plain', 'later', 'again', 'poison')
            worker.start()
            sqs.until(lambda: worker.has_done('hang-ended', 'plain', 'later', 'again-1', 'again-2', 'poison'), 60,
                      'the second worker does all tasks')
            lost = sqs.receive(dead, WaitTimeSeconds=20)
            eq(len(lost), 1, 'what a task rejects ends among the dead letters')
            sqs.until(lambda: sqs.counts(sqs.name) == (0, 0, 0), 20, 'done tasks are deleted')
        except Failed as why:
            raise Failed(f'{why}\n{worker.tail() if os.path.exists(worker.log) else ""}') from why
        finally:
            if worker.process:
                worker.kill()


@check
def celery_works_on_a_fifo_queue(sqs):
    with tempfile.TemporaryDirectory(prefix='burrow-celery-') as folder:
        worker = CeleryWorker(sqs, folder, sqs.name + '.fifo')
        try:
            worker.send('plain')
            worker.start()
            sqs.until(lambda: worker.has_done('plain'), 60, 'the task is done')
            sqs.until(lambda: sqs.counts(sqs.name + '.fifo') == (0, 0, 0), 20, 'and deleted')
        finally:
            if worker.process:
                worker.kill()


@check
def queues_are_imported(sqs):
    """By deploy/sqs-import, to another node; a second run finds them as they are to be."""
    def look(at, name):
        got = at.json('GetQueueAttributes', QueueUrl=name, AttributeNames=['All'])['Attributes']
        read = {k: json.loads(v) if v.startswith('{') else v for k, v in got.items() if 'Timestamp' not in k}
        return read, at.json('ListQueueTags', QueueUrl=name)

    dead_letters_of(sqs, sqs.name, receives=3, VisibilityTimeout='7', DelaySeconds='5', Policy='{"a": "b"}')
    allowed = json.dumps({'redrivePermission': 'byQueue', 'sourceQueueArns': [sqs.arn(sqs.name)]})
    sqs.json('SetQueueAttributes', QueueUrl=sqs.name + '-dead', Attributes={'RedriveAllowPolicy': allowed})
    sqs.json('TagQueue', QueueUrl=sqs.name, Tags={'team': 'blue'})
    sqs.json('CreateQueue', QueueName=sqs.name + '.fifo', Attributes={
        'FifoQueue': 'true', 'DeduplicationScope': 'messageGroup', 'FifoThroughputLimit': 'perMessageGroupId'})
    with Node(['--sqs-region', 'here'], sqs=True) as node:
        node.start()
        other = Sqs(node.sqs)
        for _ in range(2):
            done = subprocess.run(
                [PYTHON, ROOT + '/deploy/sqs-import', '--from', sqs.endpoint,
                 '--to', other.endpoint, '--prefix', sqs.name], capture_output=True, text=True, timeout=60)
            eq((done.returncode, done.stdout.splitlines()[-1:]), (0, ['imported 3 of 3 queues']), done.stderr)
        for name in sqs.name, sqs.name + '-dead', sqs.name + '.fifo':
            wanted = json.dumps(look(sqs, name)).replace(f':us-east-1:{sqs.account}:', f':here:{other.account}:')
            eq(json.dumps(look(other, name)), wanted)


def javascript(checks, port):
    """The SDK for JavaScript, version 3, from the npm registry. Without that or npm there is nothing to check."""
    folder = os.path.join(ROOT, 'build/sqs-javascript')
    os.makedirs(folder, exist_ok=True)
    if not os.path.isdir(folder + '/node_modules/@aws-sdk/client-sqs'):
        try:
            got = subprocess.run(['npm', 'install', '--prefix', folder, '--no-audit', '--no-fund',
                                  '@aws-sdk/client-sqs@3.1197.0'], capture_output=True, text=True, timeout=240)
        except (OSError, subprocess.TimeoutExpired) as why:
            return checks.skip('the SDK for JavaScript', f'npm: {why}')
        if got.returncode != 0:
            return checks.skip('the SDK for JavaScript', f'npm cannot install it: {got.stderr[-300:]}')
    done = subprocess.run(['node', HERE + '/javascript.mjs', folder, shown('JavaScript, v3', port)],
                          capture_output=True, text=True, timeout=60)
    return checks.check('the SDK for JavaScript', done.returncode == 0, done.stdout[-500:] + done.stderr[-2000:])
