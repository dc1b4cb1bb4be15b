"""Subscriptions to URLs through crashes, elections, restores, exports and changes of the secret key."""
import json
import os
import tempfile

from support.assertions import eq, that
from support.burrow_node import Client as PlainClient
from support.cli_run import cli
from support.matrix import Node, certificates, corner
from support.webhook_receiver import ALLOW_RECEIVER, Receiver
from conformance.sns.sns_client import Sns
from conformance.sqs.sqs_client import Refused
from conformance.sns.urls import Endpoint, endpoint_of, is_authentic


def certificate_of(envelope):
    return envelope['SigningCertURL'].rpartition('/')[2]


def notification(hook):
    """Publishes a message and returns its envelope. Earlier requests may be repeated after a crash."""
    published = hook.sns.publish(hook.topic)['MessageId']
    while (envelope := json.loads(hook.next().body))['MessageId'] != published:
        pass
    return envelope


def restart(node, hook, *arguments):
    node.kill()
    node.arguments += arguments
    node.start()
    hook.sns = Sns([node.sqs])


def the_default_guard_refuses_a_url_on_loopback(_):
    with Receiver() as receiver, Node(sqs=True) as node:
        node.start()
        sns = Sns([node.sqs])
        sns.invalid('Subscribe', 'webhooks.allow', TopicArn=sns.topic(), Protocol='http', Endpoint=receiver.url('/'))


def the_token_and_the_signing_key_survive_a_crash_and_a_new_secret_key(_):
    with Receiver() as receiver, Node([*ALLOW_RECEIVER, '--log-access'], sqs=True) as node:
        node.start()
        sns = Sns([node.sqs])
        hook = Endpoint(sns, receiver, sns.topic())
        restart(node, hook, '--secret-key-file', certificates() + '/secret-keys')
        that(is_authentic(hook.sns, hook.confirmation, node.sqs), 'a restarted node serves the certificate')
        hook.confirm(node.sqs)
        resealed = cli(node, 'key', 'reseal')
        eq(resealed.returncode, 0, resealed.stderr)
        that(corner.keys or resealed.stdout.startswith('2 secrets'), resealed)  # the other is that of the subscription
        that(hook.confirmation['Token'] not in node.log_tail(10**7), 'the log has the token')
        restart(node, hook)
        envelope = notification(hook)
        that(certificate_of(envelope) == certificate_of(hook.confirmation) and is_authentic(hook.sns, envelope, node.sqs), envelope)


def a_restored_url_stays_confirmed_and_names_its_new_account(_):
    with Receiver() as receiver, Node(ALLOW_RECEIVER, sqs=True) as node, tempfile.TemporaryDirectory() as scratch:
        node.start()
        sns = Sns([node.sqs])
        hook = Endpoint(sns, receiver, sns.topic()).confirm()
        path = f'{sns.name}:topic/~subscriptions'
        eq(sns.native('PATCH', f'{path}/{hook.native()["id"]}', {'paused': True}).status, 200)
        published = sns.publish(hook.topic)
        backup = os.path.join(scratch, 'backup')
        for words in (('backup', 'create', backup, '--incremental'),
                      ('restore', '--from', backup, '--tenant', 'default', '--as', 'copy', '--yes'), ('tenant', 'create', 'copy')):
            done = cli(node, *words)
            eq(done.returncode, 0, done.stderr)
        operator = PlainClient(node.admin, token=node.keys and node.keys.token(''))
        restored, = operator.call('GET', '/v1.0/copy/' + path).json()
        eq((restored['confirmed'], restored['expires']), (True, None))
        eq(operator.call('PATCH', f'/v1.0/copy/{path}/{restored["id"]}', {'paused': False}).status, 200)
        envelope = json.loads(hook.next().body)
        that(envelope['MessageId'] == published['MessageId'] and is_authentic(sns, envelope), envelope)
        eq(envelope['TopicArn'] != hook.topic, corner.keys, envelope['TopicArn'])
        eq(operator.call('POST', f'/v1.0/copy/{sns.name}:topic/~raw', b'native').status // 100, 2)
        eq(hook.next().body, b'native')


def export_and_apply_name_each_url_that_they_leave_alone(_):
    with Receiver() as receiver, Node(ALLOW_RECEIVER, sqs=True) as node:
        node.start()
        sns = Sns([node.sqs])
        hook = Endpoint(sns, receiver, sns.topic(), FilterPolicy='{"n": ["1"]}')

        def expect(code, reason, *words, file=''):
            done = cli(node, *words, stdin=file)
            that(done.returncode == code and (not reason or reason in done.stderr and receiver.url(hook.path) in done.stderr), done)
            return done.stdout

        def apply(code, reason, file, *more):
            return expect(code, reason, 'apply', '-f', '-', '--yes', *more, file=file)
        that('unconfirmed' in expect(0, '', 'subscription', 'list', f'default/{sns.name}:topic'), 'the state in a list')
        exported = expect(0, 'apply cannot create it; its receiver has to confirm it', 'export')
        eq(apply(0, 'until its receiver confirms it', exported), 'no changes\n')
        that(hook.native()['expires'], 'apply has removed the deadline of the confirmation')
        hook.confirm()
        eq((apply(0, '', exported), hook.native()['expires']), ('no changes\n', None))
        apply(0, 'is kept', json.dumps({**json.loads(exported), 'subscriptions': []}), '--prune')
        apply(0, 'is kept for its subscriptions', '{"burrow_definitions": 1, "queues": [], "subscriptions": []}', '--prune')
        sns.call('SetSubscriptionAttributes', SubscriptionArn=hook.arn, AttributeName='DeliveryPolicy',
                 AttributeValue='{"requestPolicy": {"headerContentType": "application/json"}}')
        apply(8, 'keeps its DeliveryPolicy', exported)
        sns.call('DeleteTopic', TopicArn=hook.topic)
        apply(8, 'does not exist; its receiver has to confirm it', exported)
        again = Endpoint(sns, receiver, hook.topic).confirm()
        apply(0, '', exported)
        eq(json.loads(again.attributes()['FilterPolicy']), {'n': ['1']})


def a_url_is_confirmed_after_its_leader_has_died(cluster):
    """Restarts the member afterwards."""
    sns = Sns([m.front for m in cluster.members])
    topic = sns.topic()
    zone = sns.native('GET', f'{sns.name}:topic/~settings').headers['burrow-zone']
    leader = next(m for m in cluster.members if m.zone == zone)
    ports = [m.front for m in cluster.members if m is not leader]
    with endpoint_of(Sns(ports), topic) as hook:
        leader.kill()

        def is_available():
            try:
                return hook.confirm(ports[0])
            except Refused as why:
                return eq(why.name, 'ServiceUnavailable')
        hook.sns.until(is_available, 60, 'the confirmation')
        envelope = notification(hook)
        that(certificate_of(envelope) == certificate_of(hook.confirmation), 'the new leader has another key')
        leader.start()
        cluster.wait(cluster.settled, 120, 'the restarted member')
        that(all(is_authentic(sns, envelope, m.front) for m in cluster.members), envelope)


ON_THEIR_OWN_NODES = (the_default_guard_refuses_a_url_on_loopback, a_restored_url_stays_confirmed_and_names_its_new_account,
                      the_token_and_the_signing_key_survive_a_crash_and_a_new_secret_key,
                      export_and_apply_name_each_url_that_they_leave_alone)
