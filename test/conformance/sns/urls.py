"""Subscriptions to URLs (proto/api/sns.md section 8). Every URL is on a receiver that its rule has started."""
import base64
import contextlib
import json
import re
import subprocess
import tempfile
import urllib.parse

from support.assertions import eq, that
from support.matrix import Client
from support.webhook_receiver import Receiver
from conformance.sns.sns_client import FORM, long_rule, result_of, rule, text
from conformance.sqs.sqs_client import UUID_4, Refused

SIGNED_FIELDS = ('Message', 'MessageId', 'Subject', 'SubscribeURL', 'Timestamp', 'Token', 'TopicArn', 'Type')
NON_ASCII = 'Zoë said "\\ 你好 🐇"\n'


def fetch(sns, url, port=None, method='GET', body=None, headers=None):
    """Requests a URL of a message without credentials, from its own node or from the one at `port`."""
    parts = urllib.parse.urlsplit(url)
    that(parts.hostname == '127.0.0.1' and (port or parts.port in sns.ports), f'{url} is not on a node')
    return Client(port or parts.port, anonymous=True).call(method, f'{parts.path}?{parts.query}'.rstrip('?'), body, headers)


def is_authentic(sns, envelope, port=None):
    """Verifies the signature with the openssl command."""
    certificate = fetch(sns, envelope['SigningCertURL'], port)
    eq(certificate.status, 200, certificate.body)
    key = subprocess.run(['openssl', 'x509', '-pubkey', '-noout'], input=certificate.body, capture_output=True, check=True)
    signed = ''.join(f'{name}\n{envelope[name]}\n' for name in SIGNED_FIELDS if name in envelope)
    with tempfile.TemporaryDirectory() as scratch:
        for name, content in ('key', key.stdout), ('signature', base64.b64decode(envelope['Signature'])):
            with open(f'{scratch}/{name}', 'wb') as file:
                file.write(content)
        digest = {'1': '-sha1', '2': '-sha256'}[envelope['SignatureVersion']]
        return subprocess.run(['openssl', 'dgst', digest, '-verify', 'key', '-signature', 'signature'], cwd=scratch,
                              input=signed.encode(), capture_output=True).returncode == 0


def is_bad_token(response):
    try:
        result_of(response, 'ConfirmSubscription')
    except Refused as why:
        return (why.status, why.name, why.text) == (400, 'InvalidParameter', 'Invalid parameter: Token')
    return False


class Endpoint:
    """A path of a receiver. The constructor subscribes it and waits for the request to confirm."""

    def __init__(self, sns, receiver, topic, path='/hook', **attributes):
        self.sns, self.receiver, self.topic, self.path = sns, receiver, topic, path
        self.seen = len(receiver.requests(path))
        self.arn = self.subscribe(ReturnSubscriptionArn='true', Attributes=attributes)
        self.first = self.next()
        self.confirmation = json.loads(self.first.body)

    def subscribe(self, **more):
        return self.sns.call('Subscribe', TopicArn=self.topic, Protocol='http', Endpoint=self.receiver.url(self.path),
                             **more)['SubscriptionArn']

    def next(self):
        self.seen += 1
        return self.receiver.wait(self.seen, self.path)[self.seen - 1]

    def confirm(self, port=None, headers=None):
        response = fetch(self.sns, self.confirmation['SubscribeURL'], port, headers=headers)
        eq(result_of(response, 'ConfirmSubscription'), {'SubscriptionArn': self.arn})
        return self

    def attributes(self):
        return self.sns.call('GetSubscriptionAttributes', SubscriptionArn=self.arn)['Attributes']

    def native(self):
        shown, = self.sns.native('GET', self.topic.rpartition(':')[2] + ':topic/~subscriptions').json()
        return shown


@contextlib.contextmanager
def endpoint_of(sns, topic=None, **attributes):
    """Deletes the topic before the receiver gives up its port."""
    topic = topic or sns.topic()
    with Receiver() as receiver:
        try:
            yield Endpoint(sns, receiver, topic, **attributes)
        finally:
            sns.call('DeleteTopic', TopicArn=topic)


def sns_headers(request):
    return {name.removeprefix('x-amz-sns-'): value for name, value in request.headers.items() if name.startswith('x-amz-sns-')}


@rule
def a_url_gets_only_what_is_published_after_its_confirmation(sns):
    with endpoint_of(sns, RawMessageDelivery='true', FilterPolicy='{"n": ["1"]}') as hook:
        topic, asked, wanted = hook.topic, hook.confirmation, {'n': text('1')}
        eq(set(asked), set(SIGNED_FIELDS) - {'Subject'} | {'SignatureVersion', 'Signature', 'SigningCertURL'})
        eq(sns_headers(hook.first), {'message-type': 'SubscriptionConfirmation', 'message-id': asked['MessageId'], 'topic-arn': topic})
        that(asked['SubscribeURL'].endswith(f'/?Action=ConfirmSubscription&TopicArn={topic}&Token={asked["Token"]}'), asked)
        that(topic in asked['Message'] and is_authentic(sns, asked, sns.ports[-1]), asked)
        eq([one['SubscriptionArn'] for one in sns.call('ListSubscriptionsByTopic', TopicArn=topic)['Subscriptions']],
           ['PendingConfirmation'])
        eq(sns.call('GetTopicAttributes', TopicArn=topic)['Attributes']['SubscriptionsPending'], '1')
        eq((hook.attributes()['PendingConfirmation'], hook.attributes()['SubscriptionArn']), ('true', hook.arn))
        sns.publish(topic, 'early', MessageAttributes=wanted)
        eq(hook.subscribe(), 'pending confirmation')
        eq(json.loads(hook.next().body)['Type'], 'SubscriptionConfirmation')
        that(hook.native()['expires'] and hook.native()['confirmed'] is False, 'an unconfirmed subscription expires')
        hook.confirm(headers={'Accept': 'text/html', 'Sec-Fetch-Site': 'cross-site'}).confirm()
        eq((hook.subscribe(), hook.native()['expires'], hook.native()['confirmed']), (hook.arn, None, True))
        eq([hook.attributes()[name] for name in ('PendingConfirmation', 'ConfirmationWasAuthenticated')], ['false', 'false'])
        published = sns.publish(topic, NON_ASCII, MessageAttributes=wanted)
        request = hook.next()
        eq((request.body.decode(), request.headers['content-type']), (NON_ASCII, 'text/plain; charset=UTF-8'))
        eq(request.headers['user-agent'], 'Amazon Simple Notification Service Agent')
        eq(sns_headers(request), {'message-type': 'Notification', 'message-id': published['MessageId'], 'topic-arn': topic,
                                  'subscription-arn': hook.arn, 'rawdelivery': 'true'})


@rule
def envelopes_to_a_url_are_signed_in_both_versions(sns):
    with endpoint_of(sns) as hook:
        eq(sns.call('ConfirmSubscription', TopicArn=hook.topic, Token=hook.confirmation['Token']), {'SubscriptionArn': hook.arn})
        for version, more in ('1', {}), ('2', {'Subject': 'é', 'MessageAttributes': {'a': text('b')}}):
            sns.call('SetTopicAttributes', TopicArn=hook.topic, AttributeName='SignatureVersion', AttributeValue=version)
            sns.publish(hook.topic, json.dumps({'default': 'd', 'http': NON_ASCII}), MessageStructure='json', **more)
            envelope = json.loads(hook.next().body)
            eq((envelope['Message'], envelope['SignatureVersion'], 'MessageAttributes' in envelope), (NON_ASCII, version, bool(more)))
            that(re.search(r'/SimpleNotificationService-[0-9a-f]{32}\.pem$', envelope['SigningCertURL']), envelope)
            that(all(is_authentic(sns, envelope, port) for port in sns.ports), envelope)
            that(not is_authentic(sns, {**envelope, 'Message': 'other'}), 'another message has the same signature')
        eq(fetch(sns, re.sub('[0-9a-f]{32}', '0' * 32, envelope['SigningCertURL'])).status, 404)


@rule
def a_token_confirms_one_subscription_and_allows_nothing_else(sns):
    with endpoint_of(sns) as hook:
        url, token, other = hook.confirmation['SubscribeURL'], hook.confirmation['Token'], sns.topic('-other')
        for bad in url.replace(hook.topic, other), url[:-1], url.replace(token, '0' * 26 + token[26:]), url.replace(token, 'x'):
            that(is_bad_token(fetch(sns, bad)), bad)
        sns.invalid('ConfirmSubscription', 'Token', TopicArn=other, Token=token)
        eq(sns.fails('ConfirmSubscription', 400, 'InvalidParameter', TopicArn='x', Token=token), 'Invalid parameter: Topic')
        eq(hook.attributes()['PendingConfirmation'], 'true')
        response = fetch(sns, url, method='POST', body='Action=DeleteTopic', headers=FORM)
        eq(result_of(response, 'ConfirmSubscription'), {'SubscriptionArn': hook.arn})
        if sns.client.keys:
            eq(fetch(sns, url + '&Action=DeleteTopic').status, 403)
        changed = sns.native('PATCH', f'{sns.name}:topic/~subscriptions/{hook.native()["id"]}', {'url': hook.receiver.url('/new')})
        that(changed.status == 400 and b'confirm' in changed.body, changed.body)
        sns.call('Unsubscribe', SubscriptionArn=hook.arn)
        that(is_bad_token(fetch(sns, url)), 'the token of a deleted subscription')


@rule
def credentials_in_a_url_are_sent_and_never_shown(sns):
    with endpoint_of(sns) as hook:
        def url(credentials):
            return hook.receiver.url('/basic').replace('//', f'//{credentials}@')

        def subscribe(credentials):
            return sns.call('Subscribe', TopicArn=hook.topic, Protocol='http', Endpoint=url(credentials),
                            ReturnSubscriptionArn='true')['SubscriptionArn']

        def is_sent(credentials):
            """The sender learns of a change a moment later."""
            sns.publish(hook.topic)
            return hook.next().headers['authorization'] == 'Basic ' + base64.b64encode(credentials).decode()

        sns.call('Unsubscribe', SubscriptionArn=hook.arn)
        hook.path, hook.seen, hook.arn = '/basic', 0, subscribe('ann:p%40ss:word')
        that(UUID_4.match(hook.arn.rpartition(':')[2]), hook.arn)
        asked = hook.next()
        eq(asked.headers['authorization'], 'Basic ' + base64.b64encode(b'ann:p@ss:word').decode())
        hook.confirmation = json.loads(asked.body)
        that(UUID_4.match(hook.confirmation['MessageId']), hook.confirmation)
        hook.confirm()
        listed, = sns.call('ListSubscriptionsByTopic', TopicArn=hook.topic)['Subscriptions']
        eq({listed['Endpoint'], hook.attributes()['Endpoint']}, {url('ann:****')})
        shown = hook.native()
        eq((shown['url'], shown['headers']), (hook.receiver.url('/basic'), {'Authorization': '****'}))

        eq({subscribe('ann:p%40ss:word'), subscribe('ann:****')}, {hook.arn})
        headers = json.dumps({'headers': {**shown['headers'], 'X-Team': 'a'}})
        eq(sns.native('PATCH', f'{shown["source"]}/~subscriptions/{shown["id"]}', headers).status, 200)
        sns.until(lambda: is_sent(b'ann:p@ss:word') and 'x-team' in hook.receiver.requests('/basic')[-1].headers, 20,
                  'the mask keeps the password')
        eq(subscribe('ann:new'), hook.arn)
        sns.until(lambda: is_sent(b'ann:new'), 20, 'the new password')
        sns.invalid('Subscribe', 'another user name', TopicArn=hook.topic, Protocol='http', Endpoint=url('bob:word'))


@rule
def urls_and_delivery_policies_are_checked(sns):
    topic = sns.topic()
    with Receiver() as receiver:
        url = receiver.url('/')
        for protocol, endpoint, reason in (('https', url, 'must match the specified protocol'), ('http', '', 'must match'),
                                           ('http', url.replace('//', '//us%3Aer:word@'), 'colon in the user name'),
                                           ('http', url.replace('//', '//user:100%@'), 'Percent-encode')):
            sns.invalid('Subscribe', reason, TopicArn=topic, Protocol=protocol, Endpoint=endpoint)
        for retry in ({'numRetries': 101}, {'numRetries': -1}, {'numRetries': '3'}, {'minDelayTarget': 0}, {'maxDelayTarget': 3601},
                      {'minDelayTarget': 5, 'maxDelayTarget': 4}, {'numRetries': 1, 'numNoDelayRetries': 2}, {'backoffFunction': 'x'}, 1):
            sns.invalid('Subscribe', 'DeliveryPolicy: ', TopicArn=topic, Protocol='http', Endpoint=url,
                        Attributes={'DeliveryPolicy': json.dumps({'healthyRetryPolicy': retry})})
            sns.invalid('SetTopicAttributes', 'DeliveryPolicy: ', TopicArn=topic, AttributeName='DeliveryPolicy',
                        AttributeValue=json.dumps({'http': {'defaultHealthyRetryPolicy': retry}}))
        sns.invalid('Subscribe', 'headerContentType', TopicArn=topic, Protocol='http', Endpoint=url,
                    Attributes={'DeliveryPolicy': json.dumps({'requestPolicy': {'headerContentType': 'a/b\r\nc: d'}})})
    eq(sns.call('ListSubscriptionsByTopic', TopicArn=topic)['Subscriptions'], [])


@long_rule
def a_delivery_policy_decides_retries_rate_and_content_type(sns):
    defaults = {'defaultThrottlePolicy': {'maxReceivesPerSecond': 50}, 'defaultRequestPolicy': {'headerContentType': 'application/json'}}
    own = {'healthyRetryPolicy': {'numRetries': 3, 'numNoDelayRetries': 1, 'minDelayTarget': 1, 'maxDelayTarget': 2}}
    dead = sns.new_queue('-dead')
    with endpoint_of(sns, sns.topic(DeliveryPolicy=json.dumps({'http': defaults})), DeliveryPolicy=json.dumps(own),
                     RedrivePolicy=json.dumps({'deadLetterTargetArn': sns.arn(dead)})) as hook:
        eq(hook.confirm().first.headers['content-type'], 'application/json')
        effective = json.loads(hook.attributes()['EffectiveDeliveryPolicy'])
        that(own['healthyRetryPolicy'].items() <= effective['healthyRetryPolicy'].items(), effective)
        eq((effective['throttlePolicy'], hook.native()['rate']), ({'maxReceivesPerSecond': 50}, 50))
        hook.receiver.replies[hook.path] = 500
        published = sns.publish(hook.topic, 'lost')
        eq(sns.envelope(dead)['MessageId'], published['MessageId'])
        times = [request.time for request in hook.receiver.requests(hook.path)[1:]]
        that(len(times) == 4 and times[2] - times[1] > 0.9 and times[3] - times[2] > 1.9, times)
        sns.call('SetSubscriptionAttributes', SubscriptionArn=hook.arn, AttributeName='DeliveryPolicy', AttributeValue='')
        effective = json.loads(hook.attributes()['EffectiveDeliveryPolicy'])
        eq((effective['healthyRetryPolicy']['numRetries'], effective['throttlePolicy']), (29, {'maxReceivesPerSecond': 50}))


@long_rule
def an_expired_request_for_confirmation_is_no_dead_letter(sns):
    dead = sns.new_queue('-dead')
    with endpoint_of(sns, RedrivePolicy=json.dumps({'deadLetterTargetArn': sns.arn(dead)})) as hook:
        subscriptions = f'{sns.name}:topic/~subscriptions'
        hook.receiver.replies[hook.path] = 500
        hook.subscribe()
        hook.next()
        eq(sns.native('PATCH', f'{subscriptions}/{hook.native()["id"]}', {'ttl': 1}).status, 200)

        def is_discarded():
            return sns.native('GET', f'{sns.name}:topic/~stats').json()['discarded']['subscription_expired']
        sns.until(lambda: is_discarded() or any(sns.counts(dead)), 60, 'the expiry')
        eq(sns.counts(dead), (0, 0, 0))


@long_rule
def a_url_gets_the_largest_envelope(sns):
    with endpoint_of(sns, sns.topic(MaximumMessageSize='1048576')) as hook:
        hook.confirm()
        sns.publish(hook.topic, '\x01' * 1_000_000)
        envelope = json.loads(hook.next().body)
        that(envelope['Message'] == '\x01' * 1_000_000 and is_authentic(sns, envelope), 'the message or its signature differs')


@rule
def each_url_of_a_topic_gets_the_signature_of_its_message(sns):
    with endpoint_of(sns) as first:
        hooks = [first.confirm(), Endpoint(sns, first.receiver, first.topic, '/second').confirm()]
        for version, message in ('1', 'one'), ('1', 'two'), ('2', 'two'):
            sns.call('SetTopicAttributes', TopicArn=first.topic, AttributeName='SignatureVersion', AttributeValue=version)
            sns.publish(first.topic, message)
            for hook in hooks:
                envelope = json.loads(hook.next().body)
                that(envelope['Message'] == message and is_authentic(sns, envelope), envelope)
