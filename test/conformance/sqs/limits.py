"""What a client hears at the bounds of its account (proto/api/sqs.md sections 5.5 and 7), on nodes that have low ones."""
from support.assertions import Failed
from support.matrix import Node
from conformance.sqs import large_values
from conformance.sqs.signed import World
from conformance.sqs.sqs_client import Refused, Sqs

TRIES = 200


def first_refusal(ask, *arguments, **members):
    for _ in range(TRIES):
        try:
            ask(*arguments, **members)
        except Refused as why:
            return why.status, why.name
    return None


def over_the_rate(checks):
    """A 403 to a receive ends a Celery worker."""
    with Node(['--limits-requests', '5'], sqs=True) as node:
        node.start()
        sqs = Sqs(node.sqs)
        got = first_refusal(sqs.json, 'SendMessage', QueueUrl=sqs.queue, MessageBody='x')
        checks.check('over the rate: a send is throttled', got == (403, 'RequestThrottled'), got)
        for ask in (sqs.json, sqs.form):
            got = first_refusal(ask, 'ReceiveMessage', QueueUrl=sqs.queue)
            checks.check(f'over the rate: a receive is to come again ({ask.__name__})',
                         got == (503, 'ServiceUnavailable'), got)


def over_the_rate_of_a_key(checks):
    with Node(['--auth', 'keys', '--limits-requests', '5'], sqs=True) as node:
        node.start()
        w = World(node, node.sqs)
        url = w.ask(w.keys['owner'], 'CreateQueue', QueueName='orders')[1]['QueueUrl']
        for action, wanted in {'ReceiveMessage': (503, 'ServiceUnavailable'),
                               'GetQueueAttributes': (403, 'RequestThrottled')}.items():
            path = w.presigned(w.keys['owner'], 60, Action=action, QueueUrl=url)
            got = next((a for a in (w.send({}, None, 'GET', path) for _ in range(TRIES)) if a[0] != 200), None)
            checks.check(f'over the rate: a signed {action}', got == wanted, got)


def over_the_quota(checks):
    with Node(['--limits-stored-bytes', '1MiB'], sqs=True) as node:
        node.start()
        sqs = Sqs(node.sqs)
        got = first_refusal(sqs.send, 'x' * 300000), sqs.counts()
        checks.check('over the quota: refused, and not stored', got == ((403, 'OverLimit'), (3, 0, 0)), got)


def large_values_at_the_quota(checks):
    with Node(['--limits-stored-bytes', '1MiB'], sqs=True) as node:
        node.start()
        sqs = Sqs(node.sqs)
        large_values.store(sqs, 'kept')
        entries = [{'Id': str(n), 'MessageBody': 'x', 'MessageAttributes': {'a': large_values.binary(size)}}
                   for n, size in enumerate((300000, 1))]
        got = first_refusal(sqs.send, MessageAttributes=entries[0]['MessageAttributes']), sqs.counts()
        checks.check('large attributes count against the quota', got == ((403, 'OverLimit'), (3, 0, 0)), got)
        got = sqs.json('SendMessageBatch', QueueUrl=sqs.queue, Entries=entries)
        checks.check('and only their entry of a batch fails', [e['Id'] for e in got['Failed']] == ['0'], got)
        node.kill()
        node.start()
        try:
            large_values.verify(Sqs(node.sqs), 'kept')
            why = ''
        except (Failed, Refused) as failed:
            why = str(failed)
        checks.check('large attributes, policies and tags survive kill -9', not why, why)


def run(checks):
    over_the_rate(checks)
    over_the_rate_of_a_key(checks)
    over_the_quota(checks)
    large_values_at_the_quota(checks)
