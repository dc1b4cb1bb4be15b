"""AssumeRoleWithWebIdentity, and the use of its credentials. Every client gets the node's address explicitly."""
import os
import time
import urllib.parse
from collections.abc import Callable
from typing import Any

import boto3
import botocore.config
import botocore.exceptions

from oidc.setting import Setting, admin, checks, create_key
from support.burrow_node import Client
from support.oidc_issuer import Json
from support.waiting import eventually

os.environ.update(AWS_EC2_METADATA_DISABLED='true', AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull)
CONFIG = botocore.config.Config(retries={'max_attempts': 0}, proxies={}, parameter_validation=False)


def aws(node: Any, service: str, keys: Json) -> Any:
    return boto3.client(service, 'us-east-1', endpoint_url=f'http://127.0.0.1:{node.http}', config=CONFIG,
                        aws_access_key_id=keys['AccessKeyId'], aws_secret_access_key=keys['SecretAccessKey'],
                        aws_session_token=keys['SessionToken'])


def assume(node: Any, token: str, role: str = 'shop:role/app', **more: Any) -> Any:
    unused = {'AccessKeyId': 'unused', 'SecretAccessKey': 'unused', 'SessionToken': None}
    return aws(node, 'sts', unused).assume_role_with_web_identity(
        **{'RoleArn': 'arn:aws:iam::' + role, 'RoleSessionName': 'test', 'WebIdentityToken': token, **more})


def outcome(call: Callable[..., object], *arguments: Any, **named: Any) -> str:
    try:
        call(*arguments, **named)
    except botocore.exceptions.ClientError as error:
        return f'{error.response["ResponseMetadata"]["HTTPStatusCode"]} {error.response["Error"]["Code"]}'
    return 'ok'


def use(node: Any, keys: Json) -> str:
    return outcome(aws(node, 'sqs', keys).list_queues)


def credentials(site: Setting) -> None:
    node, now = site.node, time.time()
    assumed = assume(node, site.issuer.token('anna', exp=now + 5) + '\n')
    keys, user = assumed['Credentials'], assumed['AssumedRoleUser']
    checks.check('credentials last an hour, even beyond the token', 3599 < keys['Expiration'].timestamp() - now < 3700, keys['Expiration'])
    caller = aws(node, 'sts', keys).get_caller_identity()
    checks.equal('the response names the subject and the role', (assumed['SubjectFromWebIdentityToken'], user['Arn']),
                 ('anna', f'arn:aws:sts::{caller["Account"]}:assumed-role/app/test'))
    checks.equal('GetCallerIdentity agrees', (caller['Arn'], caller['UserId']), (user['Arn'], user['AssumedRoleId']))
    sqs = aws(node, 'sqs', keys)
    url = sqs.create_queue(QueueName='jobs')['QueueUrl']
    sqs.send_message(QueueUrl=url, MessageBody='x')
    message, = sqs.receive_message(QueueUrl=url, AttributeNames=['SenderId'], WaitTimeSeconds=5)['Messages']
    checks.equal('the sender is the key and the subject', message['Attributes']['SenderId'], site.anna_key + ':anna')
    sns = aws(node, 'sns', keys)
    checks.equal('SNS accepts them', outcome(sns.publish, TopicArn=sns.create_topic(Name='news')['TopicArn'], Message='x'), 'ok')
    presigned = urllib.parse.urlsplit(sqs.generate_presigned_url('list_queues', HttpMethod='GET'))
    checks.equal('so does a presigned URL', Client(node.http).call('GET', '/?' + presigned.query).status, 200)

    limited = create_key(node, 'sub=pod', role='producer', queues=['jobs'])
    other = assume(node, site.issuer.token('pod'), f'{caller["Account"]}:role/{limited}', DurationSeconds=900)['Credentials']
    checks.check('a number and an id name a role too, for DurationSeconds', 899 < other['Expiration'].timestamp() - now < 1000)
    sqs = aws(node, 'sqs', other)
    checks.equal("the key's role and patterns apply", [outcome(sqs.receive_message, QueueUrl=url), *(
        outcome(sqs.send_message, QueueUrl=to, MessageBody='x') for to in (url + '2', url))], ['403 AccessDenied'] * 2 + ['ok'])
    for field, error in (('AccessKeyId', 'InvalidClientTokenId'), ('SessionToken', 'InvalidClientTokenId'),
                         ('SecretAccessKey', 'SignatureDoesNotMatch')):
        checks.equal(f'the {field} of other credentials is refused', use(node, {**other, field: keys[field]}), '403 ' + error)
    admin(node, 'keys', action='delete', id=limited)
    admin(node, 'keys', action='import', id=limited, tenant='shop', role='owner', secret='s' * 32)
    checks.equal('another key with the same id does not revive them', use(node, other), '403 InvalidClientTokenId')
    checks.equal('a session token beside an ordinary key is ignored',
                 use(node, {'AccessKeyId': limited, 'SecretAccessKey': 's' * 32, 'SessionToken': 'anything'}), 'ok')


def expiring_keys(site: Setting) -> None:
    def seconds_left() -> float:
        return float(assume(site.node, site.issuer.token('short'))['Credentials']['Expiration'].timestamp() - time.time())
    create_key(site.node, 'sub=short', label='app', expires_s=1000)
    checks.check('credentials do not outlast their key', seconds_left() <= 1000)
    create_key(site.node, 'sub=short', label='app', role='worker')
    checks.check('its replacement is preferred', seconds_left() > 3000)
    checks.check('the audit log has them', eventually(lambda: 'short with app (BK' in site.audit_log()))


def refusals(site: Setting) -> None:
    node, token = site.node, site.issuer.token
    operator = create_key(node, 'sub=root', role='operator')
    cases: list[tuple[str, Json]] = [
        ('400 InvalidIdentityToken', {'token': 'opaque'}), ('400 InvalidIdentityToken', {'token': token('anna', aud='x')}),
        ('400 ExpiredTokenException', {'token': token('anna', exp=1)}), ('403 AccessDenied', {'token': token('nobody')}),
        ('403 AccessDenied', {'role': 'lab:role/app'}), ('403 AccessDenied', {'role': 'shop:role/other'}),
        ('403 AccessDenied', {'token': token('root'), 'role': 'shop:role/' + operator}), ('400 ValidationError', {'role': 'shop:role/'}),
        ('400 ValidationError', {'Policy': '{}'}), ('400 ValidationError', {'PolicyArns': [{'arn': 'x'}]}), ('ok', {'PolicyArns': []}),
        ('400 ValidationError', {'DurationSeconds': 899}), ('400 ValidationError', {'DurationSeconds': 3601}),
        ('400 ValidationError', {'RoleSessionName': 'a/b'})]
    for expected, change in cases:
        checks.equal(f'{list(change)}: {expected}', outcome(assume, node, **{'token': token('anna'), **change}), expected)
    form = {'Content-Type': 'application/x-www-form-urlencoded'}
    for path, body in (('/', 'Action=ListQueues'), ('/', 'Action=GetCallerIdentity'), ('/', 'Action=ListTopics'),
                       ('/', 'Action=AssumeRoleWithWebIdentity&Action=ListQueues'),
                       ('/?Action=ListQueues', 'Action=AssumeRoleWithWebIdentity')):
        response = Client(node.http).call('POST', path, body, form)
        checks.check(f'{body} still needs a signature', response.status == 403 and b'MissingAuthenticationToken' in response.body)
    checks.check('an unsigned body is limited', b'32768 bytes' in Client(node.http).call('POST', '/', 'x' * 32769, form).body)
