#!/usr/bin/env test/python
"""`burrow queue import` with files of other programs, with subscriptions and dead letters, and as the manual moves a
cluster with it.

usage: import_test.py [--full]      --full moves to a cluster of three nodes, and measures memory
"""
import json
import os
import re
import subprocess
import sys
import textwrap

from support.burrow_cluster import Cluster
from support.burrow_node import ROOT, Checks, Client, Node
from support.cli_run import cli, command_line
from support.cluster_load import stored
from support.manual_pages import pasted, read
from support.waiting import wait
from conformance.sqs import large_values
from conformance.sqs.sqs_client import Sqs

FULL = '--full' in sys.argv
ORIGIN = {'queue': 'jobs', 'id': 'a', 'reason': 'max_claims', 'claims': 3, 'at': '2030-01-02T03:04:05.678Z'}
checks = Checks()


def import_file(node, queue, content, *flags):
    path = node.scratch + '/import'
    with open(path, 'wb') as file:
        file.write(content if isinstance(content, bytes) else content.encode())
    return cli(node, 'queue', 'import', queue, path, *flags)


def bodies(node, queue):
    return stored(node.http, 'shop', queue, 'body')


def as_lines(messages):
    return ''.join(json.dumps(message, ensure_ascii=False) + '\n' for message in messages)


def formats(node):
    messages = [{'body': f'Zürich 😀 {n}'} for n in range(150)]
    layouts = {'lines': as_lines(messages), 'array': json.dumps(messages), 'batch': json.dumps({'messages': messages}),
               'indented': json.dumps(messages, indent=2, ensure_ascii=False).replace('\n', '\r\n')}
    for layout, text in layouts.items():
        for encoding in 'utf-8-sig', 'utf-16', 'utf-32':
            runs = [import_file(node, f'shop/{layout}-{encoding}', text.encode(encoding)) for _ in range(2)]
            checks.check(f'{layout} in {encoding} is imported once', runs[0].stderr == '' and 'skipped 150' in runs[1].stdout and
                         bodies(node, f'{layout}-{encoding}') == [message['body'] for message in messages], runs)
    done = import_file(node, 'shop/bad', layouts['lines'].replace('😀', '').encode('cp1252'))
    checks.check('Windows-1252 is refused with its position', done.returncode == 2 and 'line 1, column 12' in done.stderr, done)
    done = import_file(node, 'shop/bad', layouts['array'][:-1])
    checks.check('nothing is imported from a truncated array', done.returncode == 2 and not bodies(node, 'bad'), done)


def fields(node):
    line = json.dumps({'body': 'x', 'delay': 900, 'MessageGroupId': 'g', 'ReceiptHandle': 'r'})
    done = import_file(node, 'shop/fields', as_lines([{'body': 'x'}, {'body': 'y', 'colour': 'red'}]))
    checks.check('an unknown field is refused', done.returncode == 2 and 'line 2: unknown field "colour"' in done.stderr, done)
    done = cli(node, 'queue', 'import', 'shop/fields', '-', '--quiet', stdin=line)
    message, = stored(node.http, 'shop', 'fields', 'full')
    checks.check('delay and MessageGroupId are used', message['hide'] > 0 and message['group'] == 'g', message)
    checks.check('a field of AWS is named', done.stderr == 'warning: these fields are not imported: ReceiptHandle (line 1)\n', done)
    late = [{'body': 'x', 'delay': '2h', 'ttl': ttl} for ttl in ('3h', '1h', 0)]
    done = import_file(node, 'shop/late', as_lines(late))
    checks.check('a ttl that ends before its delay is refused', done.returncode == 2 and 'exceeds ttl' in done.stderr, done)
    done = import_file(node, 'shop/late', as_lines({**line, 'created': '2026-01-01T00:00:00Z'} for line in late))
    checks.check('unless it comes from an export', done.returncode == 0 and done.stderr.count('will expire') == 1, done)


def sqs_output(node):
    sqs, wanted = Sqs(node.http), {'AttributeNames': ['All'], 'MessageAttributeNames': ['All'], 'MaxNumberOfMessages': 10}
    for name in 'from.fifo', 'to.fifo':
        sqs.json('CreateQueue', QueueName=name, Attributes={'FifoQueue': 'true', 'ContentBasedDeduplication': 'true'})
    small = {'Key': {'DataType': 'Binary', 'BinaryValue': 'AP8='}, 'n': {'DataType': 'Number', 'StringValue': '1.10'}}
    sqs.json('SendMessage', QueueUrl='from.fifo', MessageBody='a', MessageGroupId='shop/7', MessageAttributes=small,
             MessageSystemAttributes={'AWSTraceHeader': {'DataType': 'String', 'StringValue': 'Root=1-a'}})
    sqs.json('SendMessage', QueueUrl='from.fifo', MessageBody='b', MessageGroupId='g', MessageAttributes=large_values.LARGE)
    originals = sqs.receive('from.fifo', **wanted)
    done = import_file(node, 'default/to.fifo', ''.join(json.dumps({'Messages': [m]}, indent=4) + '\n' for m in originals))
    views = [[(m['Body'], m['MessageAttributes'], m['Attributes']['MessageGroupId'], m['Attributes'].get('AWSTraceHeader'))
              for m in messages] for messages in (originals, sqs.receive('to.fifo', **wanted))]
    checks.check('the output of aws sqs receive-message is imported with its attributes',
                 done.returncode == 0 and len(originals) == 2 and views[0] == views[1] and 'ReceiptHandle' in done.stderr, done)


def subscriptions(node):
    for n in range(8):
        node.client().call('POST', '/v1.0/shop/news/~subscriptions', {'queue': f'reader{n}'})
    text = as_lines({'body': str(n)} for n in range(230))
    skipping = import_file(node, 'shop/news', as_lines([{'body': 'no copy'}] * 100), '--skip-copies')
    done = import_file(node, 'shop/news', text)
    checks.check('an import into a queue with 8 subscriptions succeeds, and warns of the copies',
                 done.stdout == 'imported 230 messages\n' and '8 subscriptions' in done.stderr, done)
    wait(lambda: all(len(bodies(node, f'reader{n}')) >= 230 for n in range(8)), 'the copies')
    checks.check('--skip-copies makes none', (skipping.returncode, skipping.stderr) == (0, '') and len(bodies(node, 'news')) == 330
                 and all(bodies(node, f'reader{n}') == [str(i) for i in range(230)] for n in range(8)), skipping)


def origins(node):
    client = node.client()
    client.call('PUT', '/v1.0/shop/dead/~settings', {'max_body': 16 << 20})
    done = import_file(node, 'shop/dead', as_lines({'id': name, 'body': 'x' * size, 'dead_letter': ORIGIN}
                                                   for name, size in (('small', 1), ('large', 9 << 20))))
    node.kill()
    node.start()
    client = node.client()
    kept = [message['dead_letter'] for message in stored(node.http, 'shop', 'dead', 'full')]
    checks.check('origins survive kill -9, also that of a message too large for a batch', kept == [ORIGIN] * 2, (done, kept))
    for query, origin in ('', None), ('?keep_origin=true', ORIGIN):
        client.call('POST', '/v1.0/shop/dead/~messages' + query, {'messages': [{'id': 'small', 'dead_letter': ORIGIN}]})
        now = client.call('GET', '/v1.0/shop/dead/small?detail=full').json()['dead_letter']
        checks.check(f'a replacement with "{query}" has the origin {origin}', now == origin, now)
    bad = client.call('POST', '/v1.0/shop/dead/~messages?keep_origin=true', {'messages': [{'dead_letter': {'queue': 'a/b'}}]})
    checks.check('a malformed origin is refused', bad.json()['results'][0]['status'] == 400, bad.body)


def rights():
    with Node(arguments=['--auth', 'keys']) as node:
        node.start()
        cli(node, 'tenant', 'create', 'shop')
        for flags, statuses in ((['--role', 'producer'], [403, 403]), (['--role', 'owner', '--queue', 'dead'], [200, 403]),
                                (['--role', 'owner'], [200, 200])):
            token = json.loads(cli(node, 'key', 'create', 'shop', *flags, '--output', 'json').stdout)['token']
            entry = {'body': 'x', 'dead_letter': ORIGIN}
            got = [Client(node.http, token=token).call('POST', f'/v1.0/shop/dead/~messages?{query}', {'messages': [entry]}).status
                   for query in ('copies=false', 'keep_origin=true')]
            checks.check(f'a key with {flags} gets {statuses}', got == statuses, got)
            with open(node.scratch + '/key', 'w', encoding='utf-16') as file:
                file.write(token)
            arguments, env = command_line(node, ['queue', 'import', 'shop/dead', '-'])
            arguments[-1], env['BURROW_KEY_FILE'] = f'http://127.0.0.1:{node.http}', node.scratch + '/key'
            done = subprocess.run(arguments, env=env, input=json.dumps(entry), capture_output=True, text=True, timeout=60)
            checks.check('its import succeeds, and warns if it drops the origin',
                         done.stdout == 'imported 1 message\n' and ('was not kept' in done.stderr) == (403 in statuses), done)


def move(old):
    client = old.client()
    client.call('PUT', '/v1.0/shop/orders/~settings', {'dead_letter': {'queue': 'orders-dead', 'max_claims': 1}})
    client.call('POST', '/v1.0/shop/orders/~subscriptions', {'queue': 'audit'})
    client.call('POST', '/v1.0/shop/orders/~messages', {'messages': [{'id': name, 'body': name} for name in 'abc']})
    client.call('POST', '/v1.0/shop/orders?limit=1&hide=1')
    wait(lambda: bodies(old, 'orders-dead') and len(bodies(old, 'audit')) == 3, 'a dead letter and the copies')
    with Cluster(3 if FULL else 1, arguments=['--shards', '7']) as cluster:
        cluster.form() if FULL else cluster.grow()
        cluster.wait(lambda: cluster.settled(len(cluster.members)), 120, 'the new cluster')
        new = cluster[0]
        script = ''.join(f'burrow context add {name} http://127.0.0.1:{node.admin} --key-file {node.data}/operator.key\n'
                         for name, node in (('old', old), ('new', new)))
        script += textwrap.dedent(''.join(re.findall(r'```sh\n(.*?) *```', read(ROOT + '/deploy/manual/export.md'), re.S)))
        pasted(checks, script, old.scratch, 'a cluster is moved as the manual says')
        redriven = cli(new, 'queue', 'redrive', 'shop/orders-dead', '--wait', '--yes')
        checks.check('its dead letter can be redriven', redriven.returncode == 0, redriven)
        wait(lambda: bodies(new, 'orders') == ['b', 'c', 'a'], 'the dead letter in its queue')
        new.client().call('POST', '/v1.0/shop/orders/~raw', 'd')
        wait(lambda: 'd' in bodies(new, 'audit'), 'the copy of a new message')
        checks.check('the subscriber has each message once', bodies(new, 'audit') == list('abcd'), bodies(new, 'audit'))


def memory(node):
    """The last message is wrong, so the command reads the whole file and sends nothing."""
    peaks, path = [], node.scratch + '/large'
    for count in 1000, 50_000:
        with open(path, 'w', encoding='utf-16') as file:
            file.writelines(['{"Messages": [', *['{"Body": "%s"},' % ('x' * 1000)] * count, '{}]}'])
        arguments, env = command_line(node, ['queue', 'import', 'shop/large', path])
        with subprocess.Popen(arguments, env=env, stderr=subprocess.PIPE) as process:
            checks.check(f'{count} messages are read', b'expected either body' in process.stderr.read())
            peaks.append(os.wait4(process.pid, 0)[2].ru_maxrss)
    checks.check('memory does not grow with an array on one line', peaks[1] < peaks[0] + 10_000, peaks)


if __name__ == '__main__':
    with Node(arguments=['--sqs', '127.0.0.1:0', '--shards', '4']) as single:
        single.start()
        for case in *([memory] if FULL else []), move, formats, fields, sqs_output, subscriptions, origins:
            case(single)
    rights()
    sys.exit(checks.finish())
