"""The protocol, STS, and topics with their attributes, tags and permissions (proto/api/sns.md sections 1 to 3)."""
import json

from support.assertions import eq, that
from support.matrix import corner
from conformance.sns.sns_client import FORM, STS_VERSION, long_rule, result_of, rule, tags
from conformance.sqs.sqs_client import KEY_ID, Refused


def attributes_of(sns, topic):
    return sns.call('GetTopicAttributes', TopicArn=topic)['Attributes']


@rule
def sts_names_the_caller(sns):
    user = KEY_ID if corner.keys else 'anonymous'
    eq(sns.call('GetCallerIdentity', STS_VERSION),
       {'Account': sns.account, 'UserId': user, 'Arn': f'arn:aws:iam::{sns.account}:user/{user}'})
    sns.fails('AssumeRole', 400, 'InvalidAction', 'Burrow does not offer', version=STS_VERSION)


@rule
def without_a_version_the_action_decides(sns):
    topic = result_of(sns.post({'Action': 'CreateTopic', 'Name': sns.name}), 'CreateTopic')['TopicArn']
    eq(result_of(sns.post({'Action': 'GetCallerIdentity'}), 'GetCallerIdentity', STS_VERSION)['Account'], sns.account)
    eq(result_of(sns.post({'Action': 'RemovePermission', 'TopicArn': topic, 'Label': 'a'}), 'RemovePermission'), None)
    that(b'queue.amazonaws.com' in sns.post({'Action': 'RemovePermission', 'Label': 'a'}).body, 'SQS has it too')
    by_get = sns.client.call('GET', '/?Action=CreateTopic&Name=' + sns.name)
    eq(result_of(by_get, 'CreateTopic')['TopicArn'], topic)


@rule
def bad_requests_are_refused_in_the_format_of_sns(sns):
    sns.fails('CreatePlatformApplication', 400, 'InvalidAction', 'Burrow does not offer')
    sns.fails('No\x01thing', 400, 'InvalidAction')
    sns.fails('', 400, 'MissingAction')
    try:
        result_of(sns.client.call('POST', '/', 'Action=Publish&Version=2010-03-31&Message=%C3', FORM), 'Publish')
    except Refused as why:
        return eq(why.name, 'MalformedQueryString')
    that(False, 'invalid UTF-8 is accepted')


@rule
def topic_names_and_arns_are_checked(sns):
    longest = sns.name.ljust(222, '_')
    eq(sns.call('CreateTopic', Name=longest)['TopicArn'], sns.topic_arn(longest))
    sns.subscribe(sns.topic_arn(longest), 'anywhere')
    for name in ('', 'a b', 'a.b', 'a:b', 'é', longest + '_', 'a.fifo'):
        sns.invalid('CreateTopic', 'Topic Name', Name=name)
    for name in ('a', '.fifo'):
        sns.invalid('CreateTopic', 'Topic Name', Name=name, Attributes={'FifoTopic': 'true'})
    sns.invalid('GetTopicAttributes', 'TopicArn Reason: An ARN must have at least 6 elements, not 3', TopicArn='a:b:c')
    sns.invalid('GetTopicAttributes', 'TopicArn', TopicArn=sns.arn('queue'))
    sns.invalid('GetTopicAttributes', 'no value for required parameter')
    elsewhere = sns.topic_arn(longest).replace('us-east-1', 'eu-west-3')
    eq(attributes_of(sns, elsewhere)['TopicArn'], sns.topic_arn(longest))


@rule
def a_topic_and_a_queue_can_share_a_name(sns):
    topic, queue = sns.topic(), sns.new_queue()
    eq([url.rpartition('/')[2] for url in sns.json('ListQueues', QueueNamePrefix=sns.name)['QueueUrls']], [queue])
    that({'TopicArn': topic} in sum(sns.pages('ListTopics', 'Topics'), []), 'the topic is listed')
    eq(sns.call('DeleteTopic', TopicArn=topic), None)
    eq(sns.counts(queue), (0, 0, 0))


@rule
def a_new_topic_has_default_attributes(sns):
    topic = sns.topic(FifoTopic='False')
    got = attributes_of(sns, topic)
    policy = json.loads(got.pop('Policy'))
    statement, = policy['Statement']
    eq((policy['Version'], policy['Id'], statement['Sid'], statement['Resource']),
       ('2008-10-17', '__default_policy_ID', '__default_statement_ID', topic))
    that('defaultHealthyRetryPolicy' in json.loads(got.pop('EffectiveDeliveryPolicy'))['http'], 'a retry policy')
    eq(got, {'TopicArn': topic, 'Owner': sns.account, 'DisplayName': '', 'SubscriptionsConfirmed': '0',
             'SubscriptionsPending': '0', 'SubscriptionsDeleted': '0'})
    sns.subscribe(topic, 'anywhere')
    eq(attributes_of(sns, topic)['SubscriptionsConfirmed'], '1')
    fifo = attributes_of(sns, sns.topic('.fifo'))
    eq((fifo['FifoTopic'], fifo['ContentBasedDeduplication']), ('true', 'false'))


@rule
def topic_attributes_read_back_unchanged(sns):
    topic = sns.topic(DisplayName='<é> & co')
    values = {'DisplayName': 'é' * 100, 'Policy': json.dumps({'Id': 'p' * 9000, 'Statement': []}, indent=1),
              'DeliveryPolicy': '{"http": {"disableSubscriptionOverrides": true}}', 'SignatureVersion': '2',
              'KmsMasterKeyId': 'alias/aws/sns', 'TracingConfig': 'Active', 'MaximumMessageSize': '2048',
              'SQSSuccessFeedbackSampleRate': '50', 'HTTPFailureFeedbackRoleArn': 'arn:aws:iam::1:role/r'}
    eq(attributes_of(sns, topic)['DisplayName'], '<é> & co')
    for name, value in values.items():
        eq(sns.call('SetTopicAttributes', TopicArn=topic, AttributeName=name, AttributeValue=value), None)
    got = attributes_of(sns, topic)
    eq({name: got[name] for name in values}, values)
    eq(json.loads(got['EffectiveDeliveryPolicy'])['http']['disableSubscriptionOverrides'], True)
    eq(sns.call('ListTagsForResource', ResourceArn=topic), {'Tags': []})
    sns.call('SetTopicAttributes', TopicArn=topic, AttributeName='KmsMasterKeyId')
    that('KmsMasterKeyId' not in attributes_of(sns, topic), 'an empty value removes it')


@rule
def bad_topic_attributes_store_nothing(sns):
    topic = sns.topic()
    before = attributes_of(sns, topic)
    for name, value, reason in (
            ('Colour', 'red', 'AttributeName'), ('Policy', '[]', 'Policy'), ('DeliveryPolicy', '{', 'DeliveryPolicy'),
            ('MaximumMessageSize', '1023', '1024'), ('MaximumMessageSize', '1048577', '1024'),
            ('SignatureVersion', '3', 'SignatureVersion'), ('DisplayName', 'a' * 101, '100'),
            ('DisplayName', 'a\x01', 'characters'), ('SQSSuccessFeedbackSampleRate', '101', '100'),
            ('ContentBasedDeduplication', 'true', 'FIFO'), ('FifoThroughputScope', 'Topic', 'FIFO'),
            ('ArchivePolicy', '{"MessageRetentionPeriod": 1}', 'Burrow does not offer ArchivePolicy')):
        sns.invalid('SetTopicAttributes', reason, TopicArn=topic, AttributeName=name, AttributeValue=value)
        sns.invalid('CreateTopic', reason, Name=sns.name + '-not', Attributes={name: value})
    sns.invalid('SetTopicAttributes', 'AttributeName', TopicArn=topic, AttributeName='FifoTopic', AttributeValue='true')
    sns.invalid('CreateTopic', 'Burrow does not offer', Name=sns.name + '-not', DataProtectionPolicy='{"Name": "p"}')
    eq(attributes_of(sns, topic), before)
    sns.fails('GetTopicAttributes', 404, 'NotFound', 'Topic does not exist', TopicArn=topic + '-not')


@rule
def create_topic_can_be_repeated(sns):
    first = {'Name': sns.name, 'Attributes': {'DisplayName': 'd', 'DeliveryPolicy': '{"http":{}}'}, 'Tags': tags(a='1', b='')}
    topic = sns.call('CreateTopic', **first)['TopicArn']
    defaults = {'FifoTopic': 'false', 'SignatureVersion': '1', 'MaximumMessageSize': '262144',
                'Policy': attributes_of(sns, topic)['Policy'], 'DeliveryPolicy': '{ "http": {} }'}
    for repeat in (first, {'Name': sns.name}, {'Name': sns.name, 'Tags': tags(a='1')},
                   {'Name': sns.name, 'Attributes': defaults, 'Tags': tags(b='', a='1')}):
        eq(sns.call('CreateTopic', **repeat)['TopicArn'], topic)
    for other in ({'DisplayName': 'e'}, {'DisplayName': ''}, {'SignatureVersion': '2'}):
        sns.invalid('CreateTopic', 'Attributes Reason: Topic already exists with different attributes', Name=sns.name,
                    Attributes=other)
    for other in (tags(a='1', c=''), tags(a='2', b='')):
        sns.invalid('CreateTopic', 'Tags Reason: Topic already exists with different tags', Name=sns.name, Tags=other)


@rule
def deleting_a_topic_deletes_all_that_it_has(sns):
    topic = sns.call('CreateTopic', Name=sns.name, Attributes={'DisplayName': 'd'}, Tags=tags(a='1'))['TopicArn']
    subscription = sns.subscribe(topic, sns.new_queue())
    for _ in sns.ports:  # so that each node has its settings in the cache
        sns.publish(topic)
    for _ in range(2):
        eq(sns.call('DeleteTopic', TopicArn=topic), None)
    for _ in sns.ports:
        sns.fails('Publish', 404, 'NotFound', 'Topic does not exist', TopicArn=topic, Message='x')
    sns.fails('GetSubscriptionAttributes', 404, 'NotFound', 'Subscription does not exist', SubscriptionArn=subscription)
    sns.fails('ListSubscriptionsByTopic', 404, 'NotFound', TopicArn=topic)
    sns.fails('SetTopicAttributes', 404, 'NotFound', TopicArn=topic, AttributeName='DisplayName', AttributeValue='e')
    eq(sns.native('GET', f'{sns.name}:topic').status, 404)
    got = attributes_of(sns, sns.topic())
    eq((got['DisplayName'], got['SubscriptionsConfirmed']), ('', '0'))
    eq(sns.call('ListTagsForResource', ResourceArn=topic), {'Tags': []})


@rule
def a_native_insert_does_not_replace_a_deleted_topic(sns):
    path = f'{sns.name}:topic'
    sns.call('DeleteTopic', TopicArn=sns.topic())
    for method, place, body in ('POST', '/~raw', 'x'), ('PUT', '/m', 'x'), ('POST', '/~messages', {'messages': [{'body': 'x'}]}):
        refused = sns.native(method, path + place, body)
        that(refused.status == 400 and b'was deleted' in refused.body, refused.body)
    queue = sns.subscriber(sns.topic())
    eq(sns.native('POST', path + '/~raw', 'published').status, 201)
    eq(sns.bodies(queue, 1), ['published'])


@rule
def a_native_queue_with_the_name_of_a_topic_is_left_alone(sns):
    topic, path = sns.topic_arn(sns.name), f'{sns.name}:topic'
    eq(sns.native('PUT', path + '/m', 'mine').status, 201)
    for _ in ('without settings', 'with settings'):
        sns.invalid('CreateTopic', 'is not a topic', Name=sns.name)
        sns.fails('Publish', 404, 'NotFound', TopicArn=topic, Message='x')
        sns.call('DeleteTopic', TopicArn=topic)
        that({'TopicArn': topic} not in sum(sns.pages('ListTopics', 'Topics'), []), 'it is not listed')
        that(sns.native('PUT', path + '/~settings', {'max_messages': 5}).status < 300, 'settings')
    eq(sns.native('GET', path + '/m').json()['body'], 'mine')


@rule
def topics_have_up_to_fifty_tags(sns):
    topic = sns.topic()
    many = {f'k{n:02}': 'é' * 256 for n in range(49)}
    eq(sns.call('TagResource', ResourceArn=topic, Tags=tags(**many, **{'sqs.Policy': ''})), {})
    eq(sns.call('ListTagsForResource', ResourceArn=topic)['Tags'], tags(**many, **{'sqs.Policy': ''}))
    sns.fails('TagResource', 400, 'TagLimitExceeded', ResourceArn=topic, Tags=tags(more='1'))
    sns.fails('CreateTopic', 400, 'TagLimitExceeded', Name=sns.name + '-not', Tags=tags(**many, a='', b=''))
    sns.call('TagResource', ResourceArn=topic, Tags=tags(k00='new'))
    eq(sns.call('UntagResource', ResourceArn=topic, TagKeys=[*list(many)[1:], 'sqs.Policy', 'unknown']), {})
    for bad in (tags(a='1') * 2, tags(a='v' * 257), [{'Key': '', 'Value': ''}], tags(a='\x00')):
        sns.invalid('TagResource', '', ResourceArn=topic, Tags=bad)
    eq(sns.call('ListTagsForResource', ResourceArn=topic)['Tags'], tags(k00='new'))
    for action, more in {'TagResource': {'Tags': tags(a='')}, 'UntagResource': {'TagKeys': ['a']},
                         'ListTagsForResource': {}}.items():
        sns.fails(action, 404, 'ResourceNotFound', ResourceArn=topic + '-not', **more)


@rule
def permissions_edit_the_policy(sns):
    topic = sns.topic()
    before = json.loads(attributes_of(sns, topic)['Policy'])
    permission = {'TopicArn': topic, 'Label': 'shop', 'AWSAccountId': ['111122223333'], 'ActionName': ['Publish', 'Subscribe']}
    eq(sns.call('AddPermission', **permission), None)
    eq(json.loads(attributes_of(sns, topic)['Policy'])['Statement'][1:],
       [{'Sid': 'shop', 'Effect': 'Allow', 'Principal': {'AWS': 'arn:aws:iam::111122223333:root'},
         'Action': ['SNS:Publish', 'SNS:Subscribe'], 'Resource': topic}])
    sns.invalid('AddPermission', 'Statement already exists', **permission)
    sns.invalid('AddPermission', 'out of service scope', **{**permission, 'Label': 'b', 'ActionName': ['SendMessage']})
    sns.fails('AddPermission', 404, 'NotFound', **{**permission, 'TopicArn': topic + '-not'})
    for _ in range(2):
        sns.call('RemovePermission', TopicArn=topic, Label='shop')
    eq(json.loads(attributes_of(sns, topic)['Policy']), before)


@long_rule
def topics_are_listed_in_pages_of_a_hundred(sns):
    created = [sns.topic(f'-{n}') for n in range(105)]
    pages = list(sns.pages('ListTopics', 'Topics'))
    eq({len(page) for page in pages[:-1]}, {100})
    eq(sorted(one['TopicArn'] for page in pages for one in page if f':{sns.name}-' in one['TopicArn']), sorted(created))
    for action in ('ListTopics', 'ListSubscriptions'):
        sns.invalid(action, 'NextToken', NextToken='made-up')
