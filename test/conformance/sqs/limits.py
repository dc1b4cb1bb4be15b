"""What a client hears at the bounds of its account (proto/api/sqs.md sections 5.5 and 7), on nodes that have low ones."""
from matrix import Node
from signed import World
from sqs_client import Refused, Sqs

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


def run(checks):
    over_the_rate(checks)
    over_the_rate_of_a_key(checks)
    over_the_quota(checks)
