"""SQS requests that botocore signs, for tests that need one or two of them."""
import json

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from support.burrow_node import Client


def send(port, action, key_id=None, secret=None):
    """The status; without an id the request is not signed."""
    fields = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action,
              'Host': f'127.0.0.1:{port}'}
    if key_id:
        request = AWSRequest('POST', f'http://127.0.0.1:{port}/', data=json.dumps({}), headers=fields)
        SigV4Auth(Credentials(key_id, secret), 'sqs', 'us-east-1').add_auth(request)
        fields.update(request.headers.items())
    return Client(port).call('POST', '/', json.dumps({}), fields).status
