#!/usr/bin/env test/python
"""`burrow queue export` and `burrow queue import`."""
import base64
import json
import os
import random
import subprocess
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Node
from support.cli_run import cli, command_line
from support.cluster_load import stored
from support.waiting import wait
from conformance.sqs import large_values
from conformance.sqs.sqs_client import Sqs

TRACE = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'
KEPT = 'id', 'body', 'body_encoding', 'content_type', 'priority', 'group', 'persistent', 'meta', 'trace'
LINES = 2500
checks = Checks()


def messages(node, queue):
    return stored(node.http, 'shop', queue, 'full')


def bodies(node, queue):
    return stored(node.http, 'shop', queue, 'body')


def write(path, data):
    with open(path, 'wb') as file:
        file.write(data)


def read(path):
    with open(path, 'rb') as file:
        return file.read()


def numbered(first, end):
    return ''.join(json.dumps({'body': str(n)}) + '\n' for n in range(first, end))


def attributes(node):
    client, path = node.client(), node.scratch + '/all.jsonl'
    for queue in 'from', 'to':
        client.call('PUT', f'/v1.0/shop/{queue}/~settings', {'max_body': 16 << 20})
    client.call('POST', '/v1.0/shop/from/~messages', {'messages': [
        {'id': 'claimed', 'body': 'line\nbreak \0 \x1b \x7f \x9b \u2028 😀', 'ttl': 0, 'priority': 9},
        {'id': 'é ?#', 'body_base64': base64.b64encode(bytes(range(256))).decode(), 'ttl': 5000, 'hide': 900},
        {'body': '', 'priority': 7, 'group': 'g', 'persistent': False, 'meta': {'colour': 'röd'}, 'traceparent': TRACE,
         'tracestate': 'a=b', 'content_type': 'x/y'}]})
    client.call('PUT', '/v1.0/shop/from/large?priority=2&persistent=true', random.Random(1).randbytes(9 << 20),
                {'Content-Type': 'image/png', 'Burrow-Meta-size': 'large', 'Burrow-Group': 'g', 'traceparent': TRACE})
    client.call('POST', '/v1.0/shop/from/~raw', b'{ "n": 1.10 }', {'Content-Type': 'application/json'})
    client.call('POST', '/v1.0/shop/from?hide=600&limit=1')
    done = cli(node, 'queue', 'export', 'shop/from', '--out', path), cli(node, 'queue', 'import', 'shop/to', path)
    originals, copies = messages(node, 'from'), messages(node, 'to')
    checks.check('bodies and attributes are copied exactly, in order', len(copies) == 5 and
                 [[m.get(k) for k in KEPT] for m in originals] == [[m.get(k) for k in KEPT] for m in copies], done)
    times = [(m['ttl'], m['hide']) for m in copies[:2]]
    checks.check('ttl and delay are kept, but not the claim',
                 times[0] == (0, 0) and 4000 < times[1][0] <= 5000 and 0 < times[1][1] <= 900 and originals[0]['hide'], times)
    client.call('DELETE', '/v1.0/shop/to?match_hidden=true')
    again = json.loads(cli(node, 'queue', 'import', 'shop/to', path, '--output', 'json').stdout)
    checks.check('a second import inserts nothing', (again['imported'], again['skipped']) == (0, 5), again)
    cli(node, 'queue', 'import', 'shop/to', path, '--id', 'second')
    checks.check('unless it has another id', len(messages(node, 'to')) == 5)
    checks.check('an export replaces no file', cli(node, 'queue', 'export', 'shop/from', '--out', path).returncode == 5)


def sqs_attributes(node):
    sqs = Sqs(node.http)
    for name in 'from', 'to':
        sqs.json('CreateQueue', QueueName=name)
    sqs.json('SendMessage', QueueUrl='from', MessageBody='x', MessageAttributes=large_values.LARGE)
    done = cli(node, 'queue', 'import', 'default/to', '-', stdin=cli(node, 'queue', 'export', 'default/from').stdout)
    got = sqs.receive('to', MessageAttributeNames=['All'])
    checks.check('large SQS attributes pass through a pipe',
                 [(m['Body'], m['MessageAttributes']) for m in got] == [('x', large_values.LARGE)], done)


def traces_in_meta(node):
    sqs = Sqs(node.http)

    def imported_bytes(name):
        sqs.json('CreateQueue', QueueName=name)
        sqs.json('SendMessage', QueueUrl=name, MessageBody='x', MessageAttributes={name: {'DataType': 'String', 'StringValue': TRACE}})
        cli(node, 'queue', 'import', f'{name}/copy', '-', stdin=cli(node, 'queue', 'export', f'default/{name}').stdout)
        return wait(lambda: node.client().call('GET', f'/v1.0/{name}/~limits').json()['stored_bytes']['used'], 'the usage of the account')
    checks.equal('an imported trace of SQS uses as much quota as another attribute',
                 imported_bytes('traceparent'), imported_bytes('other-name-'))
    checks.equal('and is kept', [m['trace'] for m in stored(node.http, 'traceparent', 'copy', 'full')], [{'traceparent': TRACE}])

    meta = {'traceparent': TRACE, 'tracestate': 'a=1'}
    traces = [meta, {'traceparent': TRACE}, {**meta, 'tracestate': 'a=2'}, {**meta, 'traceparent': TRACE[:-1] + '0'}]
    lines = [json.dumps({'body': '', 'meta': meta, **trace}) for trace in traces]
    cli(node, 'queue', 'import', 'shop/traces', '-', stdin='\n'.join(lines))
    checks.equal('so is one that differs from meta', [m['trace'] for m in messages(node, 'traces')], traces)


def resumed_import(node):
    client, path = node.client(), node.scratch + '/numbers.jsonl'
    write(path, b'\xef\xbb\xbf' + numbered(0, LINES).replace('\n', '\r\n').encode() + b'\n')
    client.call('PUT', '/v1.0/shop/numbers/~settings', {'max_messages': 1050})
    full = cli(node, 'queue', 'import', 'shop/numbers', path)
    checks.check('a full queue stops the import at a batch',
                 full.returncode != 0 and 'lines 1001 to 1100' in full.stderr and len(bodies(node, 'numbers')) == 1000, full)
    client.call('DELETE', '/v1.0/shop/numbers/~settings')
    node.kill()
    node.start()
    done = cli(node, 'queue', 'import', 'shop/numbers', path)
    checks.check('the same command completes it after kill -9',
                 done.returncode == 0 and bodies(node, 'numbers') == [str(n) for n in range(LINES)], done)


def killed_import(node):
    words = 'queue', 'import', 'shop/piped', '-', '--id', 'piped'
    arguments, env = command_line(node, words)
    with subprocess.Popen(arguments, env=env, stdin=subprocess.PIPE, text=True) as process:
        process.stdin.write(numbered(0, 1000))
        process.stdin.flush()
        wait(lambda: bodies(node, 'piped'), 'the first batch, before the input ends')
        process.kill()
    done = cli(node, *words, stdin=numbered(0, LINES))
    checks.check('a killed import of a pipe resumes by its id', bodies(node, 'piped') == [str(n) for n in range(LINES)], done)


def restarted_node():
    """The node keeps its ports, and the import waits for it."""
    with Cluster(1, arguments=['--shards', '4']) as c:
        c.grow()
        arguments, env = command_line(c[0], ['queue', 'import', 'shop/restarted', '-', '--quiet'])
        with subprocess.Popen(arguments, env=env, stdin=subprocess.PIPE, text=True) as process:
            process.stdin.write(numbered(0, 1000))
            process.stdin.flush()
            wait(lambda: bodies(c[0], 'restarted'), 'the first batch')
            c[0].kill()
            process.stdin.write(numbered(1000, LINES))
            process.stdin.close()
            c[0].start()
        checks.check('an import outlasts kill -9 of its node',
                     process.returncode == 0 and bodies(c[0], 'restarted') == [str(n) for n in range(LINES)])


def resumed_export(node):
    path = node.scratch + '/resumed.jsonl'
    whole = cli(node, 'queue', 'export', 'shop/numbers').stdout.encode()
    write(path + '.partial', whole[:len(whole) // 2] + b'\0' * 100)
    refused = cli(node, 'queue', 'export', 'shop/numbers', '--out', path)
    checks.check('an unfinished export is not overwritten', refused.returncode == 5 and '--resume' in refused.stderr, refused)
    for other in 'shop/piped', 'shop/none':
        wrong = cli(node, 'queue', 'export', other, '--out', path, '--resume')
        checks.check(f'it cannot be resumed from {other}',
                     wrong.returncode == 2 and 'another queue' in wrong.stderr and not os.path.exists(path), wrong)
    node.client().call('DELETE', '/v1.0/shop/numbers?limit=10')
    done = cli(node, 'queue', 'export', 'shop/numbers', '--out', path, '--resume')
    checks.check('it resumes after its last whole line', done.returncode == 0 and not os.path.exists(path + '.partial') and
                 [json.loads(line)['body'] for line in read(path).splitlines()] == [str(n) for n in range(LINES)], done)
    empty = cli(node, 'queue', 'export', 'shop/none')
    checks.check('an empty queue has an empty export', (empty.returncode, empty.stdout) == (0, ''), empty)
    checks.check('with a warning', 'shop/none is empty or does not exist' in empty.stderr, empty)


def bad_files(node):
    path = node.scratch + '/bad.jsonl'
    syntax = b'{"body": "cut', b'[7]', b'{}', b'{"body": "\xff"}', b'{"body": "x"}\0}', b'{"body": "x"}, {"body": "y"}'
    fields = b'"ttl": "soon"', b'"hide": -1', b'"priority": 10', b'"id": 7.5', b'"persistent": 1', b'"meta": {"a": 1}'
    for line in *syntax, b'{"body_base64": "!!"}', *(b'{"body": "x", %s}' % field for field in fields):
        write(path, numbered(0, 200).encode() + line)
        done = cli(node, 'queue', 'import', 'shop/bad', path)
        checks.check(f'nothing is imported from a file that ends with {line}',
                     done.returncode == 2 and 'line 201' in done.stderr and not bodies(node, 'bad'), done)
    done = cli(node, 'queue', 'import', 'shop/bad', '-', stdin='{"body": "x", "meta": {"no spaces": "x"}}')
    checks.check('the node explains a bad value', done.returncode == 2 and 'meta' in done.stderr, done)
    cli(node, 'queue', 'import', 'shop/bad', '-', stdin='{"body": "x"}')
    done = cli(node, 'queue', 'purge', 'shop/bad', '--yes')
    checks.check('a purge counts one message in the singular', 'holds 1 message,' in done.stderr, done)


def rate_limited():
    with Node(arguments=['--limits-requests', '2']) as node:
        node.start()
        arguments, env = command_line(node, ['queue', 'import', 'shop/slow', '-', '--output', 'json'])
        arguments[-1] = f'http://127.0.0.1:{node.http}'
        done = subprocess.run(arguments, env=env, input=numbered(0, 700), capture_output=True, text=True, timeout=120)
        checks.check('an import waits for the rate limit', done.returncode == 0 and json.loads(done.stdout)['imported'] == 700, done)


if __name__ == '__main__':
    with Node(arguments=['--sqs', '127.0.0.1:0']) as single:
        single.start()
        for case in attributes, sqs_attributes, traces_in_meta, resumed_import, killed_import, resumed_export, bad_files:
            case(single)
    restarted_node()
    rate_limited()
    sys.exit(checks.finish())
