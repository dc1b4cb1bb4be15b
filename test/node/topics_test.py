#!/usr/bin/env test/python
"""Topics in the manual, the CLI, definitions, exports, backups and metrics. The HTTP API is in conformance/native.
usage: topics_test.py [--full] [--timing]. --full adds three nodes, crashes and a schedule; --timing adds expensive filters"""
import concurrent.futures
import json
import re
import sys
import tempfile
import threading
import time

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.manual_pages import blocks, pasted
from support.waiting import wait

SHARDS = ['--shards', '4']
checks = Checks()
check = checks.check


def call(node, method, path, body=None, headers=None):
    response = node.client().call(method, '/v1.0/' + path, body, headers)
    assert response.status < 300, (method, path, response.body)
    return response.json() if response.body else None


def run(node, *words, **more):
    done = cli(node, *words, **more)
    assert done.returncode == 0, (words, done.stderr)
    return done.stdout


def messages(node, queue):
    return call(node, 'GET', f'{queue}?detail=full&on_empty=200&limit=1000')


def filters(node, topic):
    fields = ('filter', 'filter_scope', 'format', 'dead_letter', 'envelope')
    return {one['queue']: [one.get(field) for field in fields] for one in call(node, 'GET', topic + '/~subscriptions')}


def manual(node, scratch):
    pasted(checks, ''.join(blocks('deploy/manual/subscriptions.md#Topics', 'sh')), scratch, 'the commands of the manual run',
           BURROW_ENDPOINT=f'http://127.0.0.1:{node.admin}', BURROW_DATA=node.data)
    wait(lambda: len(messages(node, 'shop/audit')) == 2, 'the unfiltered copies')
    check('queue show has the totals', re.search(r'totals +2 published', run(node, 'queue', 'show', 'shop/events')))
    red = run(node, 'subscription', 'create', 'shop/events', '--queue', 'red', '--filter', '@-', stdin='{"c": ["red"]}')
    check('subscription create shows the filter', '{"c":["red"]} on the attributes' in red, red)
    wrong = cli(node, 'subscription', 'create', 'shop/events', '--queue', 'x', '--filter', '{"c": []}')
    check('and explains a wrong one', wrong.returncode == 2 and 'Empty arrays' in wrong.stderr, wrong)


def missing_targets(node):
    """`dialect_data` creates a subscription as the SNS API does."""
    call(node, 'PATCH', 'shop/dead/~settings', {'max_ttl': 0})
    for n in range(4):  # some are on the topic's shard, and some are not
        call(node, 'POST', 'shop/events/~subscriptions', {'queue': f'gone{n}', 'dialect_data': '{}'})
        call(node, 'POST', 'shop/events/~subscriptions',
             {'queue': f'kept{n}', 'dialect_data': '{}', 'envelope': True, 'dead_letter': 'dead'})
        for name in f'gone{n}', f'kept{n}':  # subscribing has registered them
            call(node, 'DELETE', f'shop/{name}/~settings')
    call(node, 'POST', 'shop/events/~raw', b'lost')
    letters = wait(lambda: len(found := messages(node, 'shop/dead')) == 4 and found, 'the dead letters')
    check('copies for a missing queue become dead letters',
          {one['dead_letter']['reason'] for one in letters} == {'queue_missing'}, letters)
    wanted = [f'burrow_topic_{name}_total{{account="shop",topic="events"}} {count}'
              for name, count in (('published_messages', 3), ('filtered_copies', 5), ('dropped_copies', 4))]
    wait(lambda: set(wanted) <= set(Client(node.admin).call('GET', '/metrics').body.decode().splitlines()), 'the metrics')
    check('and create no queue', not any(messages(node, f'shop/gone{n}') for n in range(4)))
    wait(lambda: 'create the target queue' in cli(node, 'doctor').stdout, 'the advice of doctor')
    check('queue why names the topic', 'is a topic' in cli(node, 'queue', 'why', 'shop/events', 'm').stderr)
    call(node, 'PATCH', 'shop/kept0/~settings', {'max_ttl': 0})
    run(node, 'queue', 'redrive', 'shop/dead', '--reason', 'queue_missing', '--wait')
    redriven = wait(lambda: messages(node, 'shop/kept0'), 'the redriven copy')
    check('a redrive delivers one, with its origin', redriven[0]['topic']['id'] == letters[0]['topic']['id'], redriven)
    wait(lambda: len(messages(node, 'shop/dead')) == 3, 'the others to return')


def imported_attributes(node):
    """The stored form of SQS attributes differs for a plain name, another name, and a large value."""
    filtered = {'size': [7], 'Event.Type': ['paid'], 'Note': [{'prefix': 'x'}], 'tags': ['b']}
    attributes = {name: {'DataType': data_type, 'StringValue': value} for name, data_type, value in (
        ('size', 'Number', '7'), ('Event.Type', 'String', 'paid'), ('Note', 'String', 'x' * 9000),
        ('tags', 'String.Array', '["a", "b"]'))}
    call(node, 'PATCH', 'replay/t/~settings', {'topic': True})
    for n, (name, conditions) in enumerate(filtered.items()):
        call(node, 'POST', 'replay/t/~subscriptions', {'queue': f'q{n}', 'filter': {name: conditions}})
    lines = json.dumps([{'Body': 'typed', 'MessageAttributes': attributes}, {'Body': 'plain'}])
    done = cli(node, 'queue', 'import', 'replay/t', '-', stdin=lines)
    check('an import into a topic does not advise --skip-copies', done.returncode == 0 and 'skip' not in done.stderr, done)
    totals = call(node, 'GET', 'replay/t/~stats')['topic']
    check('and filters see its typed attributes', (totals['published'], totals['filtered']) == (2, len(filtered)), totals)


def late_topics(node):
    """Queues become topics after they were chosen as the origin or the target of dead letters."""
    def dead_letter(source):
        call(node, 'POST', f'late/{source}/~raw', b'x')
        [taken] = call(node, 'POST', f'late/{source}?hide=60&detail=full')
        rejection = {'id': taken['id'], 'receipt': taken['receipt'], 'outcome': 'reject'}
        call(node, 'POST', f'late/{source}/~settle', {'messages': [rejection]})

    origins = [f'origin{n}' for n in range(4)]  # on several shards
    for origin in origins:
        call(node, 'PATCH', f'late/{origin}/~settings', {'dead_letter': {'queue': 'dead', 'max_claims': 1}})
        dead_letter(origin)
        wait(lambda: not call(node, 'GET', f'late/{origin}/~stats')['moving'], 'the move')
        call(node, 'PUT', f'late/{origin}/~settings', {'topic': True})
    for flag in ('--dry-run', '--wait'):
        done = cli(node, 'queue', 'redrive', 'late/dead', flag)
        check(f'redrive {flag} fails if the origin is a topic', done.returncode == 1 and 'a topic' in done.stderr, done)
    check('and the dead letters stay', [one['dead_letter']['queue'] for one in messages(node, 'late/dead')] == origins)

    call(node, 'PATCH', 'late/source/~settings', {'dead_letter': {'queue': 'target', 'max_claims': 1}})
    call(node, 'PATCH', 'late/target/~settings', {'topic': True})
    dead_letter('source')
    wait(lambda: 'holds dead letters' in cli(node, 'queue', 'show', 'late/target').stdout, 'the warning of queue show')
    wait(lambda: 'redrive late/target' in cli(node, 'doctor').stdout, 'the finding of doctor')
    run(node, 'queue', 'redrive', 'late/target', '--wait')
    check('dead letters in a topic are reported, and can be redriven', len(messages(node, 'late/source')) == 1)


def begin_schedule(node):
    call(node, 'PATCH', 'timer/t/~settings', {'topic': True})
    for name in ('tick', 'tock'):
        call(node, 'POST', 'timer/t/~subscriptions', {'queue': name, 'filter': {'schedule': [name]}})
    call(node, 'PUT', 'timer/t/~schedules/tick', {'every': 10, 'message': {'body': 'now'}})


def check_schedule(node):
    copy = wait(lambda: messages(node, 'timer/tick'), 'the scheduled message')[0]
    check('a schedule publishes through the filters', copy['body'] == 'now' and not messages(node, 'timer/tock'), copy)


def transfers(node, scratch):
    before, origins = filters(node, 'shop/events'), [one['topic'] for one in messages(node, 'shop/dead')]
    run(node, 'queue', 'import', 'moved/dead', '-', stdin=run(node, 'queue', 'export', 'shop/dead'))
    check('export and import keep the origin', [one['topic'] for one in messages(node, 'moved/dead')] == origins)
    run(node, 'backup', 'create', scratch + '/backups', '--incremental')
    run(node, 'restore', '--from', scratch + '/backups', '--tenant', 'shop', '--as', 'copy', '--yes')
    check('a restored tenant has the topic', filters(node, 'copy/events') == before, filters(node, 'copy/events'))
    refused = cli(node, 'restore', '--from', scratch + '/backups', '--queue', 'shop/dead', '--as', 'events', '--yes')
    check('messages cannot be restored into a topic', refused.returncode == 1 and 'a topic' in refused.stderr, refused)
    check('and the origins', [one['topic']['id'] for one in messages(node, 'copy/dead')] == [one['id'] for one in origins])

    exported = run(node, 'export')
    run(node, 'apply', '-f', '-', '--yes', stdin=exported)
    check('an export does not bring back deleted targets', run(node, 'export') == exported)
    call(node, 'DELETE', 'shop/events/~settings?purge=true')
    run(node, 'apply', '-f', '-', '--yes', stdin=exported)
    check('export and apply keep filters and SNS subscriptions', filters(node, 'shop/events') == before, exported)
    plain = json.loads(run(node, 'export'))
    added = [one for one in plain['queues'] if one not in json.loads(exported)['queues']]
    missing = [f'shop/{name}' for name in ('gone0', 'gone1', 'gone2', 'gone3', 'kept1', 'kept2', 'kept3')]
    check('new subscriptions create their missing targets', [one['queue'] for one in added] == missing, added)
    others = plain | {'queues': [one for one in plain['queues'] if one not in added]}
    check('and nothing else changes', others == json.loads(exported), others)
    plain['queues'] = [one for one in plain['queues'] if one['queue'] != 'shop/events']
    refused = cli(node, 'apply', '-f', '-', '--yes', '--prune', stdin=json.dumps(plain))
    check('apply refuses filters without a topic', refused.returncode == 2 and 'remain a topic' in refused.stderr, refused)
    plain['subscriptions'] = [one for one in plain['subscriptions'] if one['source'] != 'shop/events']
    run(node, 'apply', '-f', '-', '--yes', '--prune', stdin=json.dumps(plain))
    check('and removes both in the right order', not call(node, 'GET', 'shop/events/~settings')['topic'])
    yaml = 'burrow_definitions: 1\nsubscriptions:\n- source: copy/events\n  queue: q\n  filter: {n: [1]}\n'
    run(node, 'apply', '-f', '-', '--yes', stdin=yaml)
    check('a filter in YAML keeps its numbers', {'n': [1]} in [one.get('filter') for one in call(node, 'GET', 'copy/events/~subscriptions')])

    node.kill()
    node.start()
    call(node, 'POST', 'copy/events/~raw', b'{"total": 100}')
    backlogs = {one['queue']: one['backlog']['visible'] for one in call(node, 'GET', 'copy/events/~subscriptions')}
    check('filters apply after a crash', (backlogs['large'], backlogs['refunds']) == (1, 0), backlogs)


def three_nodes():
    with Cluster(arguments=SHARDS) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 180, 'three voters')
        nodes = cluster.members
        begin_schedule(nodes[0])
        call(nodes[0], 'PATCH', 'a/t/~settings', {'topic': True})
        ids = [call(nodes[0], 'POST', 'a/t/~subscriptions', {'queue': f'q{n}'})['id'] for n in range(4)]
        wanted = [[] for _ in ids]
        for turn in range(12):
            for n, subscription in enumerate(ids):
                call(nodes[turn % 3], 'PATCH', f'a/t/~subscriptions/{subscription}', {'filter': {'to': [str((n + turn) % 4)]}})
            for sender, node in enumerate(nodes):
                call(node, 'POST', 'a/t/~raw', f'{turn}.{sender}'.encode(), {'Burrow-Meta-To': str(sender), 'Burrow-Group': 'g'})
                wanted[(sender - turn) % 4].append(f'{turn}.{sender}')
            if turn % 4 == 3:
                nodes[turn // 4].kill()
                nodes[turn // 4].start()
                cluster.wait(cluster.settled, 180, 'the restart')
        for n, expected in enumerate(wanted):
            found = wait(lambda: len(listed := messages(nodes[0], f'a/q{n}')) >= len(expected) and listed, 'the copies')
            check(f'q{n}: a filter applies at once through every node', [one['body'] for one in found] == expected, found)
        check_schedule(nodes[0])


def expensive_filters(node):
    def seconds_for_inserts():
        client, start = node.client(), time.monotonic()
        for _ in range(300):
            assert client.call('POST', '/v1.0/quiet/q/~raw', b'x').status == 201
        return time.monotonic() - start

    def flood():
        client, statuses = node.client(), set()
        while not done.is_set():
            statuses.add(client.call('POST', '/v1.0/noisy/t/~raw', b'{"a": [' + b'[["y"]],' * 32000 + b'1]}').status)
        return statuses

    call(node, 'PATCH', 'noisy/t/~settings', {'topic': True})
    for n in range(64):
        call(node, 'POST', 'noisy/t/~subscriptions',
             {'queue': f'q{n}', 'filter_scope': 'body', 'filter': {'a': [str(m) for m in range(150)]}})
    alone, done = seconds_for_inserts(), threading.Event()
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        floods = [pool.submit(flood) for _ in range(16)]
        try:
            shared = seconds_for_inserts()
        finally:
            done.set()
    check('expensive filters are refused', set().union(*(one.result() for one in floods)) == {400})
    check('and another account keeps its pace', shared < 3 * alone + 0.2, (alone, shared))


def main():
    with Node(arguments=SHARDS) as node, tempfile.TemporaryDirectory() as scratch:
        node.start()
        manual(node, scratch)
        missing_targets(node)
        imported_attributes(node)
        late_topics(node)
        transfers(node, scratch)
        if '--timing' in sys.argv:
            expensive_filters(node)
    if '--full' in sys.argv:
        three_nodes()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
