"""One client for each API. All have the same methods:

send(requests)        one attempt to send lists of messages; returns a Result for each message, in order
take(limit)           one attempt to claim messages; returns a list of Claimed, or the response that refused it
still_holds(claimed)  whether the claims are still valid
settle(done, failed)  acknowledges the first list, and releases the second
"""
import collections
import datetime
import json
import random
import socket
import time
import urllib.parse
import uuid

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from support import pipelined

from .deployment import BROKEN_CONNECTION, is_retryable
from .ledger import QUEUE

CLAIM_SECONDS = 15
# `kind` is confirmed, refused (permanently), retry (nothing was stored) or unknown. `code` names the error.
Result = collections.namedtuple('Result', 'kind code')
Claimed = collections.namedtuple('Claimed', 'message id receipt')
NO_RESPONSE = Result('unknown', 'no response')


def without_none(fields):
    return {name: value for name, value in fields.items() if value is not None}


class Client:
    """`attributes` are those of a Message that the API can express."""
    name, attributes = '', ()

    def __init__(self, scenario, key, queue=QUEUE):
        self.deployment, self.ledger, self.options = scenario.deployment, scenario.ledger, scenario.options
        self.account, self.key, self.queue = scenario.account, key, queue
        self.resends_whole_request = False

    def send(self, requests):
        results = []
        for request in requests:
            try:
                results += self._send(request)
            except BROKEN_CONNECTION:
                results += [NO_RESPONSE] * len(request)
        return results

    def _until_final(self, *request):
        return self.deployment.until_final(f'a request of the {self.name} worker', lambda: self._request(*request))


class Native(Client):
    name, attributes = 'native', ('name', 'group', 'priority', 'delay', 'ttl', 'meta', 'sequence')

    def __init__(self, scenario, key, queue=QUEUE):
        super().__init__(scenario, key, queue)
        self.path = f'/v1.0/{self.account}/{queue}'
        self.resends_whole_request = self.options.idempotency_keys
        self.due_times = {}  # by the number of the message, because a retry must be the same request

    def _delay(self, message):
        if not message.delay or not self.options.due_times:
            return {'hide': message.delay or None}
        due = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=message.delay)
        return {'at': self.due_times.setdefault(message.number, due.isoformat())}

    def _request(self, method, path, body=None, headers=None):
        return self.deployment.request(method, path, body, headers, self.key.token)

    def _encode(self, messages):
        first = messages[0]
        headers = {'Idempotency-Key': f'key-{first.number}'} if self.options.idempotency_keys else {}
        query = without_none({'if_claimed': self.options.if_claimed})
        if self.options.batch > 1:
            path = f'{self.path}/~messages?{urllib.parse.urlencode(query)}'
            return 'POST', path, {'messages': [self._entry(m) for m in messages]}, headers
        query.update(without_none({**self._delay(first), 'ttl': first.ttl or None, 'priority': first.priority or None}))
        headers.update(without_none({
            'Content-Type': 'application/json', 'Burrow-Group': first.group, 'Burrow-Meta-note': first.meta,
            'Burrow-Producer': 'till' if first.sequence else None, 'Burrow-Sequence': first.sequence or None}))
        path = f'{self.path}/{first.name or "~raw"}?{urllib.parse.urlencode(query)}'
        return 'PUT' if first.name else 'POST', path, first.body.encode(), headers

    def _entry(self, message):
        return without_none({
            'id': message.name, 'body': message.body, 'content_type': 'application/json', 'group': message.group,
            **self._delay(message), 'ttl': message.ttl or None, 'priority': message.priority or None,
            'meta': message.meta and {'note': message.meta}, 'producer': 'till' if message.sequence else None,
            'sequence': message.sequence or None})

    @staticmethod
    def _result(status, problem):
        if status < 300:
            return Result('confirmed', f'{status} as a duplicate' if status == 208 else str(status))
        code = problem['type'].removeprefix('/problems/')
        # The problem of a batch entry has no field `retryable`.
        by_status = status in (503, 504) or code in ('queue-full', 'queue-paused', 'dedupe-full', 'rate-limited')
        kind = 'retry' if problem.get('retryable', by_status) else 'refused'
        return Result('unknown' if status == 504 else kind, code)

    def _decode(self, messages, response):
        if response.status >= 300:
            return [self._result(response.status, response.json())] * len(messages)
        if self.options.batch > 1:
            return [self._result(entry['status'], entry.get('problem')) for entry in response.json()['results']]
        return [self._result(208 if 'burrow-duplicate' in response.headers else response.status, None)]

    def _send(self, messages):
        return self._decode(messages, self._request(*self._encode(messages)))

    def send(self, requests):
        if len(requests) == 1:
            return super().send(requests)
        encoded = [pipelined.request(method, path, body, {**headers, 'Authorization': f'Bearer {self.key.token}'})
                   for method, path, body, headers in map(self._encode, requests)]
        results = []
        try:
            connection = socket.create_connection(('127.0.0.1', self.deployment.any_port()), 60)
            with pipelined.Pipeline(connection) as pipeline:
                for messages, response in zip(requests, pipeline.exchange(encoded)):
                    results += self._decode(messages, response)
        except BROKEN_CONNECTION:
            pass
        return results + [NO_RESPONSE] * (sum(map(len, requests)) - len(results))

    def take(self, limit):
        response = self._request('POST', f'{self.path}?limit={limit}&hide={CLAIM_SECONDS}&detail=full&on_empty=200')
        if response.status != 200:
            return response
        return [Claimed(self.ledger.identify(item['body']), item['id'], item['receipt']) for item in response.json()]

    def _statuses(self, action, claimed, outcome=None, **fields):
        entries = [{'id': claim.id, 'receipt': claim.receipt, **(outcome or {})} for claim in claimed]
        if self.options.reports_results and outcome == {'outcome': 'done'}:
            entries = [{**entry, 'result': claim.message.number} for entry, claim in zip(entries, claimed)]
        response = self._until_final('POST', f'{self.path}/{action}', {'messages': entries, **fields})
        return [entry['status'] for entry in response.json().get('results', [])]

    def still_holds(self, claimed):
        return self._statuses('~extend', claimed, hide=CLAIM_SECONDS) == [204] * len(claimed)

    def settle(self, done, failed):
        action, outcome = ('~settle', {'outcome': 'done'}) if self.options.settles else ('~ack', None)
        for claim, status in zip(done, self._statuses(action, done, outcome) if done else ()):
            if status == 204:
                claim.message.is_deleted = True
                self.ledger.finished_jobs[claim.id] = claim.message
        if failed and self.options.settles:
            self._report_failures(failed)
        elif failed:
            self._statuses('~extend', failed, hide=0)

    def _report_failures(self, failed):
        """Every other message is rejected, or released if the queue has no dead-letter rule."""
        for claim in failed:
            if self.options.postpones and claim.message.number % 3 == 0:
                self._statuses('~settle', [claim], {'outcome': 'release', 'after': 1})
                continue
            outcome = 'reject' if claim.message.number % 2 else 'retry'
            if self._statuses('~settle', [claim], {'outcome': outcome, 'error': 'it failed'}) == [409]:
                self._statuses('~settle', [claim], {'outcome': 'release'})


class Sqs(Client):
    name, attributes = 'SQS', ('group', 'meta')

    def _request(self, action, fields):
        port, body = self.deployment.any_port(), json.dumps({'QueueUrl': self.queue, **fields})
        request = AWSRequest('POST', f'http://127.0.0.1:{port}/', data=body, headers={
            'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': f'AmazonSQS.{action}',
            'Host': f'127.0.0.1:{port}'})
        SigV4Auth(Credentials(self.key.id, self.key.secret), 'sqs', 'us-east-1').add_auth(request)
        return self.deployment.request('POST', '/', body, dict(request.headers.items()), port=port)

    @staticmethod
    def _entry(message):
        attributes = message.meta and {'note': {'DataType': 'String', 'StringValue': message.meta}}
        return without_none({'MessageBody': message.body, 'MessageGroupId': message.group,
                             'MessageAttributes': attributes})

    def _send(self, messages):
        if self.options.batch > 1:
            entries = [{'Id': str(message.number), **self._entry(message)} for message in messages]
            response = self._request('SendMessageBatch', {'Entries': entries})
        else:
            response = self._request('SendMessage', self._entry(messages[0]))
        if response.status != 200:
            code = response.json()['__type'].partition('#')[2]
            return [Result('unknown' if is_retryable(response) else 'refused', code)] * len(messages)
        failures = {int(entry['Id']): Result('refused' if entry['SenderFault'] else 'unknown', entry['Code'])
                    for entry in response.json().get('Failed', [])}
        return [failures.get(message.number, Result('confirmed', '200')) for message in messages]

    def take(self, limit):
        self.claims_end = time.monotonic() + CLAIM_SECONDS
        response = self._request('ReceiveMessage', {'MaxNumberOfMessages': limit, 'VisibilityTimeout': CLAIM_SECONDS})
        if response.status != 200:
            return response
        return [Claimed(self.ledger.identify(item['Body']), item['MessageId'], item['ReceiptHandle'])
                for item in response.json().get('Messages', [])]

    def _hide(self, claim, seconds):
        fields = {'ReceiptHandle': claim.receipt, 'VisibilityTimeout': seconds}
        return self._until_final('ChangeMessageVisibility', fields)

    def still_holds(self, claimed):
        """A standard queue also accepts the handle of a claim that has run out."""
        in_time = time.monotonic() < self.claims_end
        return in_time and all(self._hide(claim, CLAIM_SECONDS).status == 200 for claim in claimed)

    def settle(self, done, failed):
        for claim in done:
            self._until_final('DeleteMessage', {'ReceiptHandle': claim.receipt})
        for claim in failed:
            self._hide(claim, 0)


class Zaqar(Client):
    name, attributes = 'Zaqar', ()
    HEADERS = {'Client-ID': str(uuid.UUID(int=1, version=4))}

    def _request(self, method, path, body=None):
        return self.deployment.request(method, f'/v2/queues/{self.queue}/{path}', body, self.HEADERS, self.key.token,
                                       random.choice(self.deployment.zaqar_ports))

    def _send(self, messages):
        response = self._request('POST', 'messages', {'messages': [{'body': json.loads(m.body)} for m in messages]})
        if response.status == 201:
            return [Result('confirmed', '201')] * len(messages)
        return [Result('unknown' if is_retryable(response) else 'refused', response.json()['title'])] * len(messages)

    def take(self, limit):
        response = self._request('POST', f'claims?limit={limit}', {'ttl': 60, 'grace': 60})
        if response.status != 201:
            return [] if response.status == 204 else response
        claim_id = response.headers['location'].rpartition('/')[2]
        return [Claimed(self.ledger.identify(item['body']), item['id'], claim_id)
                for item in response.json()['messages']]

    def still_holds(self, claimed):
        response = self._until_final('GET', f'claims/{claimed[0].receipt}')
        return response.status == 200 and len(response.json()['messages']) == len(claimed)

    def settle(self, done, failed):
        for claim in done:
            self._until_final('DELETE', f'messages/{claim.id}?claim_id={claim.receipt}')
        self._until_final('DELETE', f'claims/{(done + failed)[0].receipt}')
