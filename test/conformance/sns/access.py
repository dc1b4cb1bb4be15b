"""Roles, queue patterns and tenants (proto/api/sns.md sections 3 and 7), on a node with auth = keys."""
import json
import urllib.parse

from support.assertions import eq, that
from support.matrix import Client, Node
from conformance.sns.sns_client import FORM, SNS_VERSION, STS_VERSION, Sns, flatten, result_of, tags
from conformance.sqs.sqs_client import Refused

ROLES = {'reader', 'producer', 'consumer', 'owner'}


class Signer(Sns):
    """Signs with one key of the world."""

    def __init__(self, world, key):
        self.world, self.key = world, key
        self.account = self.call('GetCallerIdentity', STS_VERSION)['Account']

    def post(self, members, headers=None):
        from botocore.auth import SigV4Auth
        from botocore.awsrequest import AWSRequest
        from botocore.credentials import Credentials
        body = urllib.parse.urlencode(list(flatten('', members)))
        request = AWSRequest('POST', f'http://{self.world.host}/', FORM, body)
        service = 'sts' if members['Version'] == STS_VERSION else 'sns'
        SigV4Auth(Credentials(self.key['id'], self.key['secret']), service, 'us-east-1').add_auth(request)
        return Client(self.world.port, anonymous=True).call('POST', '/', body, dict(request.headers.items()))

    def may(self, action, **members):
        try:
            self.call(action, **members)
        except Refused as why:
            eq((why.status, why.name), (403, 'AuthorizationError'), f'{action} ({why.text})')
            return False
        return True


def each_role_has_its_actions(world):
    signers = {role: Signer(world, world.keys[role]) for role in sorted(ROLES, key='owner'.__eq__)}
    owner = signers['owner']
    topic = owner.call('CreateTopic', Name='roles')['TopicArn']
    by_topic, by_resource = {'TopicArn': topic}, {'ResourceArn': topic}
    by_subscription = {'SubscriptionArn': owner.subscribe(topic, 'roles')}
    for action, members, allowed in (
            ('CreateTopic', {'Name': 'roles'}, ROLES), ('CreateTopic', {'Name': 'new'}, {'owner'}), ('ListTopics', {}, ROLES),
            ('GetTopicAttributes', by_topic, ROLES), ('ListTagsForResource', by_resource, ROLES - {'producer'}),
            ('Publish', {**by_topic, 'Message': 'x'}, {'producer', 'owner'}),
            ('PublishBatch', {**by_topic, 'PublishBatchRequestEntries': [{'Id': 'a', 'Message': 'x'}]}, {'producer', 'owner'}),
            *((action, members, {'owner'}) for action, members in {
                'SetTopicAttributes': {**by_topic, 'AttributeName': 'DisplayName'}, 'ListSubscriptions': {},
                'TagResource': {**by_resource, 'Tags': tags(a='')}, 'UntagResource': {**by_resource, 'TagKeys': ['a']},
                'AddPermission': {**by_topic, 'Label': 'a', 'AWSAccountId': ['1'], 'ActionName': ['Publish']},
                'RemovePermission': {**by_topic, 'Label': 'a'}, 'ListSubscriptionsByTopic': by_topic,
                'Subscribe': {**by_topic, 'Protocol': 'sqs', 'Endpoint': owner.arn('roles')},
                'SetSubscriptionAttributes': {**by_subscription, 'AttributeName': 'FilterPolicy'},
                'GetSubscriptionAttributes': by_subscription, 'Unsubscribe': by_subscription, 'DeleteTopic': by_topic}.items())):
        eq({role for role, signer in signers.items() if signer.may(action, **members)}, allowed, action)


def sts_names_the_key(world):
    key = world.keys['reader']
    account = Signer(world, key).account
    identity = {'Account': account, 'UserId': key['id'], 'Arn': f'arn:aws:iam::{account}:user/{key["id"]}'}
    path = world.presigned(key, 60, Action='GetCallerIdentity', Version=STS_VERSION)
    eq(result_of(Client(world.port, anonymous=True).call('GET', path), 'GetCallerIdentity', STS_VERSION), identity)
    that(len(account) == 12 and account != Signer(world, world.keys['bank']).account, account)


def bad_credentials_are_refused_in_the_format_of_the_service(world):
    signer = Signer(world, world.keys['owner'])
    for key, code in (({**signer.key, 'secret': 'x'}, 'SignatureDoesNotMatch'),
                      ({'id': 'AKIAIOSFODNN7EXAMPLE', 'secret': 'x'}, 'InvalidClientTokenId')):
        signer.key = key
        for action, version in (('ListTopics', SNS_VERSION), ('GetCallerIdentity', STS_VERSION)):
            signer.fails(action, 403, code, version=version)


def tenants_do_not_see_each_other(world):
    shop, bank = Signer(world, world.keys['owner']), Signer(world, world.keys['bank'])
    topic = shop.call('CreateTopic', Name='private')['TopicArn']
    subscription = shop.subscribe(topic, 'private')
    own = bank.call('CreateTopic', Name='private')['TopicArn']
    eq((bank.call('ListTopics')['Topics'], bank.call('ListSubscriptions')['Subscriptions']), ([{'TopicArn': own}], []))
    for action in ('Publish', 'GetTopicAttributes', 'DeleteTopic', 'ListSubscriptionsByTopic'):
        bank.fails(action, 404, 'NotFound', 'Topic does not exist', TopicArn=topic, Message='x')
    bank.fails('Unsubscribe', 404, 'NotFound', SubscriptionArn=subscription)
    bank.fails('ListTagsForResource', 404, 'ResourceNotFound', ResourceArn=topic)
    bank.fails('Subscribe', 403, 'AuthorizationError', TopicArn=own, Protocol='sqs', Endpoint=shop.arn('private'))
    bank.invalid('Subscribe', 'RedrivePolicy', TopicArn=own, Protocol='sqs', Endpoint=bank.arn('q'),
                 Attributes={'RedrivePolicy': json.dumps({'deadLetterTargetArn': shop.arn('dead')})})
    eq(len(shop.call('ListSubscriptionsByTopic', TopicArn=topic)['Subscriptions']), 1)


def patterns_cover_the_topic_and_each_target(world):
    owner, some = Signer(world, world.keys['owner']), Signer(world, world.keys['some'])
    topic, other = some.call('CreateTopic', Name='orders')['TopicArn'], owner.call('CreateTopic', Name='wages')['TopicArn']
    eq(some.call('ListTopics')['Topics'], [{'TopicArn': topic}])
    some.subscribe(topic, 'orders-mail')
    to_secret = json.dumps({'deadLetterTargetArn': some.arn('secret')})
    hidden = owner.subscribe(topic, 'secret', RedrivePolicy=to_secret.replace('secret', 'secret-dead'))
    subscribe = {'TopicArn': topic, 'Protocol': 'sqs', 'Endpoint': some.arn('orders-new')}
    for action, members in (('CreateTopic', {'Name': 'wages'}), ('Publish', {'TopicArn': other, 'Message': 'x'}),
                            ('Subscribe', {**subscribe, 'TopicArn': other}), ('Subscribe', {**subscribe, 'Endpoint': some.arn('wages')}),
                            ('Subscribe', {**subscribe, 'Attributes': {'RedrivePolicy': to_secret}}),
                            ('SetSubscriptionAttributes', {'SubscriptionArn': hidden, 'AttributeName': 'FilterPolicy'})):
        that(not some.may(action, **members), f'{action} {members}')
    shown = some.call('ListSubscriptions')['Subscriptions'], some.call('GetSubscriptionAttributes', SubscriptionArn=hidden)
    that(len(shown[0]) == 2 and 'secret' not in str(shown), shown)


def run(check):
    from conformance.sqs.signed import World  # it imports `clients`, which reads the corner
    with Node(['--auth', 'keys', '--limits-requests', '0'], sqs=True) as node:
        node.start()
        world = World(node, node.sqs)
        for function in (each_role_has_its_actions, sts_names_the_key, bad_credentials_are_refused_in_the_format_of_the_service,
                         tenants_do_not_see_each_other, patterns_cover_the_topic_and_each_target):
            check(function, world)
