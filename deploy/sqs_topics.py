"""The part of sqs-import that creates SNS topics, and their subscriptions to queues."""
import dataclasses
import json
import re
import sys
import urllib.parse
from collections.abc import Callable
from typing import Any

from botocore.exceptions import ClientError

# proto/api/sns.md, sections 2 and 3.
NAME_MAX = 222
READ_ONLY = {'TopicArn', 'Owner', 'EffectiveDeliveryPolicy', 'SubscriptionsConfirmed', 'SubscriptionsPending',
             'SubscriptionsDeleted', 'BeginningArchiveTime'}
SUPPORTED = re.compile('FifoTopic|ContentBasedDeduplication|FifoThroughputScope|MaximumMessageSize|DisplayName|'
                       'SignatureVersion|DeliveryPolicy|Policy|KmsMasterKeyId|TracingConfig|.+Feedback(RoleArn|SampleRate)')
SUBSCRIPTION_DEFAULTS = {'RawMessageDelivery': 'false', 'FilterPolicyScope': 'MessageAttributes', 'FilterPolicy': '',
                         'RedrivePolicy': ''}


class Skipped(Exception):
    """The argument says why a topic or subscription is not imported."""


def name_in(arn: str) -> str:
    return arn.rpartition(':')[2]


def subscriptions_of(sns: Any, topic: str) -> list[dict[str, str]]:
    pages = sns.get_paginator('list_subscriptions_by_topic').paginate(TopicArn=topic)
    return [subscription for page in pages for subscription in page.get('Subscriptions', [])]


def subscription_attributes(sns: Any, arn: str) -> dict[str, str]:
    stored = sns.get_subscription_attributes(SubscriptionArn=arn)['Attributes']
    return {name: stored.get(name) or default for name, default in SUBSCRIPTION_DEFAULTS.items()}


def describe(subscription: dict[str, str]) -> str:
    """Only the host of a URL, because the rest can hold credentials."""
    protocol, endpoint = subscription['Protocol'], subscription['Endpoint']
    return f'{protocol} {urllib.parse.urlsplit(endpoint).hostname if protocol in ("http", "https") else name_in(endpoint)}'


@dataclasses.dataclass
class TopicImport:
    """`source` and `target` are SNS clients of boto3. `find_queue` returns the Queue of a name in Burrow, or None."""
    source: Any
    target: Any
    find_queue: Callable[[str], Any]
    dry_run: bool
    failed: set[str] = dataclasses.field(default_factory=set)

    def run(self, prefix: str) -> bool:
        """Returns whether every topic was reproduced exactly."""
        topics = [topic['TopicArn'] for page in self.source.get_paginator('list_topics').paginate()
                  for topic in page.get('Topics', []) if name_in(topic['TopicArn']).startswith(prefix)]
        for topic in topics:
            try:
                self.import_topic(topic)
            except (Skipped, ClientError) as why:
                self.report(topic, str(why))
        print(f'{len(topics)} topics' + (f', {len(self.failed)} with errors' if self.failed else ''))
        return not self.failed

    def report(self, topic: str, reason: str) -> None:
        self.failed.add(topic)
        print(f'sqs-import: topic {name_in(topic)}: {reason}', file=sys.stderr)

    def import_topic(self, topic: str) -> None:
        created = self.create_topic(topic)
        existing = {name_in(one['Endpoint']): one['SubscriptionArn']
                    for one in (subscriptions_of(self.target, created) if created else []) if one['Protocol'] == 'sqs'}
        for subscription in subscriptions_of(self.source, topic):
            try:
                queue, attributes = self.read_subscription(topic, subscription)
                if name_in(queue) in existing:
                    self.update_subscription(existing[name_in(queue)], attributes)
                elif created:
                    self.target.subscribe(TopicArn=created, Protocol='sqs', Endpoint=queue,
                                          Attributes={name: value for name, value in attributes.items() if value})
                print(f'topic {name_in(topic)} -> queue {name_in(queue)}')
            except (Skipped, ClientError) as why:
                self.report(topic, f'the subscription of {describe(subscription)} is not imported: {why}')
        tags = self.source.list_tags_for_resource(ResourceArn=topic).get('Tags')
        if tags and created:
            self.target.tag_resource(ResourceArn=created, Tags=tags)

    def create_topic(self, topic: str) -> str | None:
        """Creates or updates it, and returns its ARN in Burrow. A dry run returns None."""
        name = name_in(topic)
        if len(name) > NAME_MAX:
            raise Skipped(f'the name has more than {NAME_MAX} characters')
        stored = self.source.get_topic_attributes(TopicArn=topic)['Attributes']
        attributes = {key: value for key, value in stored.items() if value and key not in READ_ONLY | {'FifoTopic'}}
        for key in [key for key in attributes if not SUPPORTED.fullmatch(key)]:
            self.report(topic, f'the attribute {key} is not supported')
            del attributes[key]
        if self.dry_run:
            return None
        created: str = self.target.create_topic(
            Name=name, Attributes={'FifoTopic': 'true'} if name.endswith('.fifo') else {})['TopicArn']
        for key, value in attributes.items():
            try:
                self.target.set_topic_attributes(TopicArn=created, AttributeName=key, AttributeValue=value.replace(topic, created))
            except ClientError as why:  # without its subscriptions, the topic would drop messages
                self.report(topic, f'{key}: {why}')
        return created

    def queue_arn(self, topic: str, arn: str) -> str:
        """The ARN in Burrow of a queue that the topic uses."""
        if arn.split(':')[3:5] != topic.split(':')[3:5]:
            raise Skipped(f'{arn} is in another region or account')
        if not (queue := self.find_queue(name_in(arn))):
            raise Skipped(f'the queue {name_in(arn)} does not exist in Burrow; import it first')
        return str(queue.attributes['QueueArn'])

    def read_subscription(self, topic: str, subscription: dict[str, str]) -> tuple[str, dict[str, str]]:
        """Returns its queue's ARN and its attributes, as Burrow needs them."""
        if subscription['Protocol'] in ('http', 'https'):
            raise Skipped('its receiver has to trust Burrow and confirm it, so call Subscribe once it can')
        if subscription['Protocol'] != 'sqs':
            raise Skipped('Burrow does not have this protocol')
        if not subscription['SubscriptionArn'].startswith('arn:'):
            raise Skipped('it is not confirmed')
        attributes = subscription_attributes(self.source, subscription['SubscriptionArn'])
        if attributes['RedrivePolicy']:
            try:
                dead = str(json.loads(attributes['RedrivePolicy'])['deadLetterTargetArn'])
            except (ValueError, KeyError, TypeError) as why:
                raise Skipped('RedrivePolicy must be a JSON object with deadLetterTargetArn') from why
            attributes['RedrivePolicy'] = json.dumps({'deadLetterTargetArn': self.queue_arn(topic, dead)})
        return self.queue_arn(topic, subscription['Endpoint']), attributes

    def update_subscription(self, arn: str, wanted: dict[str, str]) -> None:
        current = subscription_attributes(self.target, arn)
        changes = [(name, value) for name, value in wanted.items() if value != current[name]]
        # Only the scope MessageBody allows a nested policy, so it is set before the policy, and reset after it.
        for name, value in changes if wanted['FilterPolicyScope'] == 'MessageBody' else reversed(changes):
            self.target.set_subscription_attributes(SubscriptionArn=arn, AttributeName=name, AttributeValue=value)
