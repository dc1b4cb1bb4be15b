#!/usr/bin/env test/python
"""A key for orders* neither changes nor learns anything outside its patterns, although `wages` shares a dead-letter
queue with `orders`: over the native API, SQS and the tenants' dashboard. usage: key_patterns_test.py"""
import json
import socket
import sys

from support.burrow_node import Checks, Client, Node
from support.ports import free_ports
from support.waiting import wait
from conformance.sqs.signed import World

checks = Checks()
SHOP = '/v1.0/shop/'
DEAD = SHOP + 'orders-dead'
SOURCES = 'orders', 'wages', 'orders-eu'


def ids(w, queue):
    answer = w.owner.call('GET', f'{SHOP}{queue}?detail=id&match_hidden=true')
    return answer.json() if answer.status == 200 else []


def counts(w):
    return [len(ids(w, queue)) for queue in (*SOURCES, 'orders-dead')]


def dead_letter(w, queue, name=None):
    before = len(ids(w, 'orders-dead'))
    w.owner.call(*(('PUT', f'{SHOP}{queue}/{name}') if name else ('POST', f'{SHOP}{queue}/~messages')), b'x')
    claimed, = w.owner.call('POST', f'{SHOP}{queue}?limit=1&hide=600&order=lifo&detail=all').json()
    w.owner.call('POST', f'{SHOP}{queue}/{claimed["id"]}?hide=0')
    wait(lambda: len(ids(w, 'orders-dead')) > before, 'a dead letter')


def refill(w, named=True):
    """Two dead letters from each source, interleaved: m0 to m5, of which m1 and m4 are from wages."""
    for queue in (*SOURCES, 'orders-dead'):
        w.owner.call('DELETE', SHOP + queue)
    for i, queue in enumerate(SOURCES * 2):
        dead_letter(w, queue, f'm{i}' if named else None)


def finished(client, begun):
    task = wait(lambda: (t := client.call('GET', begun.headers['location']).json())['state'] != 'running' and t, 'a task')
    return task['state'], task['moved'], task['skipped'], task['failed']


def redrives(w):
    for body, named, task, left in (({}, True, (4, 2, 0), [2, 0, 2, 2]), ({}, False, (4, 2, 0), [2, 0, 2, 2]),
                                    ({'reason': 'max_claims'}, True, (4, 0, 0), [2, 0, 2, 2]),
                                    ({'limit': 2}, True, (2, 1, 0), [1, 0, 1, 4]),
                                    ({'ids': ['m1', 'm2', 'none']}, True, (1, 1, 1), [0, 0, 1, 5])):
        refill(w, named)
        got = finished(w.some, w.some.call('POST', DEAD + '/~redrive', body)), counts(w)
        checks.check(f'redrive {body} of {"named" if named else "unnamed"} messages leaves those of wages',
                     got == (('done', *task), left), got)
    refill(w)
    forecast = w.some.call('POST', DEAD + '/~redrive', {'dry_run': True}).json()
    checks.check('a dry run counts the same', forecast == {'messages': 4, 'skipped': 2, 'exact': True}, forecast)
    got = [w.some.call('POST', DEAD + '/~redrive', body).status
           for body in ({'to': 'wages'}, {'from': 'wages'}, {'from': 'nowhere', 'dry_run': True}, {'ids': ['m1']})]
    checks.check('naming wages is refused, and its letters have no origin', got == [403, 403, 403, 400], got)
    got = finished(w.owner, w.owner.call('POST', DEAD + '/~redrive', {})), counts(w)
    checks.check('a key without patterns moves them all', got == (('done', 6, 0, 0), [2, 2, 2, 0]), got)


def name_passes_on(w):
    """While a slow task runs, the name of a message that it selected passes to a dead letter from wages."""
    refill(w)
    for i in range(3):
        dead_letter(w, 'orders', f'n{i}')
    once = {'Idempotency-Key': 'once'}
    begun, again = (w.some.call('POST', DEAD + '/~redrive', {'max_per_second': 2}, once) for _ in range(2))
    checks.check('a retry gets the same task', again.json()['task'] == begun.json()['task'], again.body)
    w.some.call('DELETE', DEAD + '/n2')
    w.owner.call('PUT', SHOP + 'wages/n2', b'x')
    w.owner.call('POST', SHOP + 'wages?limit=1&hide=600')
    w.owner.call('POST', SHOP + 'wages/n2?hide=0')
    finished(w.some, begun)
    checks.check('a name that passes to a letter from wages moves nothing there', ids(w, 'wages') == [], counts(w))


def move_tasks(w):
    some, source = w.keys['some'], w.arn('orders-dead')

    def newest(key=some):
        return w.ask(key, 'ListMessageMoveTasks', SourceArn=source)[1]['Results'][0]

    refill(w, named=False)
    w.ask(some, 'StartMessageMoveTask', SourceArn=source, MaxNumberOfMessagesPerSecond=500)
    task = wait(lambda: (t := newest())['Status'] != 'RUNNING' and t, 'a move task')
    got = task['Status'], task['ApproximateNumberOfMessagesMoved'], task.get('MaxNumberOfMessagesPerSecond'), counts(w)
    checks.check('StartMessageMoveTask leaves the letters of wages', got == ('COMPLETED', 4, 500, [2, 0, 2, 2]), got)
    for _ in range(30):
        dead_letter(w, 'orders')
    handle = w.ask(some, 'StartMessageMoveTask', SourceArn=source, MaxNumberOfMessagesPerSecond=1)[1]['TaskHandle']
    got = (w.ask(some, 'StartMessageMoveTask', SourceArn=source)[0], w.some.call('POST', DEAD + '/~redrive', {}).status,
           newest().get('TaskHandle') == handle, w.ask(some, 'CancelMessageMoveTask', TaskHandle=handle)[0],
           newest()['Status'])
    checks.check('it excludes a second task, is listed, and can be cancelled', got == (400, 409, True, 200, 'CANCELLED'), got)
    got = [w.ask(some, 'StartMessageMoveTask', SourceArn=source, DestinationArn=w.arn(name)) for name in ('wages', 'none')]
    got += [w.ask(some, 'SetQueueAttributes', QueueUrl='orders', Attributes={
        'RedrivePolicy': json.dumps({'deadLetterTargetArn': w.arn(name), 'maxReceiveCount': 1})})
        for name in ('wages', 'none')]
    checks.check('a target outside is refused, whether it exists or not', got == [(403, 'AccessDenied')] * 4, got)
    finished(w.owner, wait(lambda: (a := w.owner.call('POST', DEAD + '/~redrive', {'to': 'wages', 'limit': 1})).status
                           == 202 and a, 'the cancelled task to end'))
    checks.check('the destination of another key\'s task is not shown',
                 'wages' in repr(newest(w.keys['owner'])) and 'wages' not in repr(newest()), newest())


def stream(w, key):
    with socket.create_connection(('127.0.0.1', w.node.http), 60) as s:
        s.sendall(f'GET {DEAD}?detail=full&limit=6 HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n'
                  f'Authorization: Bearer {key["token"]}\r\n\r\n'.encode())
        return s.makefile('rb').read()


def responses(w, who):
    """Everything that may name another queue."""
    key, client = w.keys[who], getattr(w, who)
    out = {f'{method} {path}': client.call(method, path, body).body for method, path, body in (
        ('GET', DEAD + '?detail=full', None), ('GET', DEAD + '/m1?detail=full', None),
        ('POST', DEAD + '/m1?ttl=600&detail=full', None), ('POST', DEAD + '?ttl=600&detail=full', None),
        ('GET', DEAD + '/~settings', None), ('GET', SHOP + 'orders-out/~settings?detail=full', None),
        ('PATCH', SHOP + 'orders-out/~settings', {'max_messages': 99}),
        ('PATCH', DEAD + '/~settings', {'dead_letter': {'queue': 'orders-out', 'max_claims': 1}}),
        ('GET', '/admin/v1/messages?queue=orders-dead', None), ('GET', '/admin/v1/dead', None),
        ('GET', '/admin/v1/dead?from=wages', None), ('GET', '/admin/v1/queues', None))}
    out['stream'] = stream(w, key)
    for action, members in (('GetQueueAttributes', {'QueueUrl': 'orders-out', 'AttributeNames': ['All']}),
                            ('GetQueueAttributes', {'QueueUrl': 'orders-dead', 'AttributeNames': ['All']}),
                            ('ListDeadLetterSourceQueues', {'QueueUrl': 'orders-dead'}),
                            ('ReceiveMessage', {'QueueUrl': 'orders-dead', 'AttributeNames': ['All'],
                                                'MaxNumberOfMessages': 10, 'VisibilityTimeout': 0})):
        out[f'{action} {members["QueueUrl"]}'] = repr(w.ask(key, action, **members)).encode()
    wait(lambda: client.call('GET', DEAD).status == 200, 'the claim of 1 ms to end')
    return out


def names(w):
    refill(w)
    w.owner.call('PUT', SHOP + 'orders-out/~settings', {'dead_letter': {'queue': 'wages', 'max_claims': 5}})
    policy = {'redrivePermission': 'byQueue', 'sourceQueueArns': [w.arn(name) for name in SOURCES]}
    w.ask(w.keys['owner'], 'SetQueueAttributes', QueueUrl='orders-dead',
          Attributes={'RedriveAllowPolicy': json.dumps(policy)})
    wait(lambda: b'wages' in w.owner.call('GET', '/admin/v1/dead').body, 'the survey')
    limited, whole = responses(w, 'some'), responses(w, 'owner')
    for name, body in limited.items():
        checks.check(f'{name} names wages only to the key without patterns',
                     b'wages' in whole[name] and b'wages' not in body, (body[:300], whole[name][:300]))
    origins = [m['dead_letter'] and m['dead_letter']['queue'] for m in w.some.call('GET', DEAD + '?detail=full').json()]
    checks.check('origins inside the patterns are shown', origins == ['orders', None, 'orders-eu'] * 2, origins)
    shown = w.some.call('GET', SHOP + 'orders-out/~settings').json()
    got = [w.some.call(method, SHOP + 'orders-out/~settings', body).status
           for method, body in (('PATCH', {'dead_letter': {'max_claims': 1}}), ('PUT', shown))]
    rule = w.owner.call('GET', SHOP + 'orders-out/~settings').json()['dead_letter']
    checks.check('a rule that leads outside is neither changed in part nor written back',
                 all(s in (400, 422) for s in got) and (rule['queue'], rule['max_claims']) == ('wages', 5), (got, rule))


def zaqar_metadata(w):
    """Without _max_claim_count, _dead_letter_queue is stored as text and not as a rule."""
    path, fields = '/v2/queues/orders-out', {'Client-ID': '3381af92-2b9e-11e3-b191-71861300734c'}
    owner, some = (Client(w.zaqar, token=w.keys[who]['token']) for who in ('owner', 'some'))

    def patch(client, operation, key, value=None):
        return client.call('PATCH', path, [{'op': operation, 'path': '/metadata/' + key, 'value': value}],
                           {**fields, 'Content-Type': 'application/openstack-messaging-v2.0-json-patch'})
    patch(owner, 'remove', '_max_claim_count')
    answers = [some.call('GET', path, None, fields), some.call('GET', '/v2/queues?detailed=true', None, fields),
               w.some.call('GET', SHOP + 'orders-out/~settings?detail=full'), patch(some, 'add', '_default_message_ttl', 600)]
    checks.check("Zaqar's _dead_letter_queue hides another queue's name",
                 all(a.status == 200 and b'wages' not in a.body and b'~hidden' in a.body for a in answers), [a.body for a in answers])
    checks.check('and the placeholder is not written back', patch(some, 'add', 'note', 1).status == 403
                 and owner.call('GET', path, None, fields).json()['_dead_letter_queue'] == 'wages')


def usage(w):
    """Of a key whose patterns cover more queues than one page holds, the usage is that of these alone."""
    def used(client):
        limits = client.call('GET', SHOP + '~limits').json()
        return limits['queues']['used'], limits['stored_bytes']['used']

    def shown(client):
        account, = client.call('GET', '/admin/v1/accounts').json()['accounts']
        return account['queues'], account['bytes']

    before = used(w.some)
    w.owner.call('PUT', SHOP + 'wages-2/large', b'x' * 100_000)
    checks.check('~limits counts only the queues of the key',
                 used(w.some) == before and before[0] == 4 and 0 < before[1] < 100_000 < used(w.owner)[1], before)
    wait(lambda: b'wages-2' in w.owner.call('GET', '/admin/v1/queues').body, 'the survey')
    checks.check('and so does the dashboard', shown(w.some) == before and shown(w.owner)[1] > 100_000, shown(w.some))
    for i in range(1001):
        w.owner.call('PUT', f'{SHOP}orders-{i}/m', b'')
    checks.check('also beyond one page of queues', used(w.some)[0] == 1005, used(w.some))


def main():
    port, zaqar = free_ports(2)
    with Node(arguments=['--sqs', f'127.0.0.1:{port}', '--auth', 'keys', '--limits-requests', '0', '--shards', '4',
                         '--http-dashboard', 'true', '--zaqar', f'127.0.0.1:{zaqar}']) as node:
        node.start()
        w = World(node, port)
        w.zaqar = zaqar
        w.owner, w.some = (Client(node.http, token=w.keys[who]['token']) for who in ('owner', 'some'))
        w.owner.call('PUT', DEAD + '/~settings', {})
        for queue in SOURCES:
            w.owner.call('PUT', f'{SHOP}{queue}/~settings', {'dead_letter': {'queue': 'orders-dead', 'max_claims': 1}})
        number, = (one['number'] for one in w.burrow('tenant', 'list') if one['tenant'] == 'shop')
        w.arn = lambda name: f'arn:aws:sqs:us-east-1:{number}:{name}'
        for part in (redrives, name_passes_on, move_tasks, names, zaqar_metadata, usage):
            part(w)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
