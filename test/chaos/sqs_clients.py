"""The writers and workers of clients.py for an SQS FIFO queue. Each writer's messages are a group."""
import json
import time

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from chaos.clients import PADDING, Numbered, Workers, outcome_of
from chaos.history import MOMENT, SLEW

HOST = 'sqs.example.org'  # only in the signed header, so that one signature is valid at every node


class SqsQueue:
    def __init__(self, account, name, key_id, secret):
        self.account, self.name, self.credentials = account, name, Credentials(key_id, secret)

    def request(self, action, **fields):
        """The arguments of Client.call."""
        target = {'QueueName': self.name} if action == 'CreateQueue' else {'QueueUrl': f'https://{HOST}/{self.account}/{self.name}'}
        body = json.dumps({**target, **fields})
        signed = AWSRequest('POST', f'https://{HOST}/', data=body, headers={
            'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action, 'Host': HOST})
        SigV4Auth(self.credentials, 'sqs', 'us-east-1').add_auth(signed)
        return 'POST', '/', body, dict(signed.headers.items())


class SqsWriters(Numbered):
    def __init__(self, history, endpoints, sqs, label, **more):
        self.sqs = sqs
        super().__init__(history, endpoints, sqs.account, sqs.name, label, **more)

    def request(self, name):
        return self.sqs.request('SendMessage', MessageBody=self.body(name) + PADDING, MessageDeduplicationId=self.body(name),
                                MessageGroupId=name.rsplit('-', 1)[0])

    def told(self, name, begin, end, status, answer):
        # SQS has no 504, so its 503 also stands for an unknown outcome.
        super().told(name, begin, end, 504 if status == 503 else status, answer)


class SqsWorkers(Workers):
    def __init__(self, history, endpoints, sqs, label, **more):
        self.sqs = sqs
        super().__init__(history, endpoints, sqs.account, sqs.name, label, **more)

    def claim(self, node, key):
        begin = time.monotonic()
        status, answer = self.ask(node, *self.sqs.request(
            'ReceiveMessage', MaxNumberOfMessages=5, WaitTimeSeconds=1, VisibilityTimeout=self.hide,
            AttributeNames=['ApproximateReceiveCount']))
        if status != 200:
            time.sleep(0.05)
        found = answer.json().get('Messages', []) if status == 200 else []
        self.odd += [f'{key}: wrong body {m["Body"][:40]!r}' for m in found if m['Body'] != m['Body'].split(' ')[0] + PADDING]
        end = time.monotonic()
        self.claimed += len(found)
        return self.history.add(
            op='claim', queue=self.queue, who=key, begin=begin, end=end, hide=self.hide, status=status,
            outcome='done' if status == 200 else 'unknown',
            messages=[{'body': m['Body'].split(' ')[0], 'id': m['MessageId'], 'claims': int(m['Attributes']['ApproximateReceiveCount'])}
                      for m in found]), found

    def finish(self, node, rng, claim, m):
        begin = time.monotonic()
        status, _ = self.ask(node, *self.sqs.request('DeleteMessage', ReceiptHandle=m['ReceiptHandle']))
        end = time.monotonic()
        # As on Amazon, a receipt handle that is out of date can succeed without deleting anything.
        is_in_time = end < self.history.events[claim]['begin'] + self.hide * SLEW - MOMENT
        outcome = 'no' if status == 'refused' else outcome_of(status) if status == 200 and is_in_time else 'unknown'
        self.history.add(op='ack', queue=self.queue, body=m['Body'].split(' ')[0], claim=claim, begin=begin, end=end,
                         status=status, outcome=outcome)
