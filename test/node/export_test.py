#!/usr/bin/env test/python
"""`burrow export` and `burrow apply`: from a cluster of three to a single node, both with keys."""
import json
import os
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_run import cli
from support.manual_pages import blocks
from conformance.sqs import large_values
from conformance.sqs.sqs_client import Sqs

KEYS, SQS = ['--auth', 'keys'], ['--sqs', '127.0.0.1:0']
ORDERS = {'max_body': 2048, 'groups': 'fifo', 'paused': {'take': True}, 'labels': {'a/b~c': 'é'},
          'dead_letter': {'queue': 'orders dead', 'max_claims': 3}}
checks = Checks()


def operator(node):
    return Client(node.admin, token=operator_token(node.data))


def run(node, *words):
    done = cli(node, *words)
    assert done.returncode == 0, done
    return done.stdout


def exported(node):
    return json.loads(run(node, 'export'))


def apply(node, definitions, *flags):
    return cli(node, 'apply', '-f', '-', *flags, stdin=definitions if isinstance(definitions, str) else json.dumps(definitions))


def without_ids(definitions):
    keys = [{**key, 'id': None, 'expires': bool(key['expires'])} for key in definitions['keys']]
    tenants = [{**tenant, 'numbers': tenant['numbers'][:1]} for tenant in definitions['tenants']]  # a copy adds its own
    return {**definitions, 'tenants': tenants, 'keys': sorted(keys, key=lambda key: key['label'])}


def definitions_of_a_cluster():
    with Cluster(3, arguments=[*KEYS, '--shards', '8']) as c:
        c.form()
        for m in c.members:
            c.wait(m.ready, 60, f'{m.name} to be ready')
        run(c[0], 'tenant', 'create', 'shop', '--stored-bytes', '1GiB', '--weight', '3', '--label', 'The shop')
        run(c[0], 'tenant', 'create', 'idle')
        run(c[0], 'tenant', 'suspend', 'idle')
        key = json.loads(run(c[0], 'key', 'create', 'shop', '--role', 'producer', '--queue', 'orders*', '--label', 'till',
                             '--expires', '30d', '--output', 'json'))
        run(c[0], 'key', 'create', 'shop', '--certificate', 'CN=scale', '--label', 'scale')
        client = operator(c[0])
        for name, settings in ('orders', ORDERS), *((f'q{n}', {}) for n in range(8)):
            assert client.call('PUT', f'/v1.0/shop/{name}/~settings', settings).status == 201
        text = run(c[1], 'export')
        checks.check('the export has no secret', key['id'] in text and key['secret'] not in text)
        checks.check('every node exports the same text', text == run(c[2], 'export'))
        checks.check('the cluster matches its own export', apply(c[2], json.loads(text)).stdout == 'no changes\n')
        return json.loads(text)


def copy(node, wanted):
    checks.check('queues without messages are exported', len(wanted['queues']) == 9, wanted['queues'])
    empty = exported(node)
    dry, unasked = apply(node, wanted, '--dry-run'), apply(node, wanted)
    checks.check('a dry run shows the plan', 'shop/orders' in dry.stdout and '--keys-to' in dry.stderr, dry)
    checks.check('nothing changes without a confirmation', unasked.returncode == 5 and exported(node) == empty, unasked)
    checks.check('a key that was not created is a warning', apply(node, wanted, '--yes').returncode == 8)
    keys = os.path.join(node.scratch, 'keys')
    os.mkdir(keys)
    first, second = (apply(node, wanted, '--yes', '--keys-to', keys) for _ in range(2))
    checks.check('the copy matches', first.returncode == 0 and without_ids(exported(node)) == without_ids(wanted), first)
    checks.check('a second run changes nothing', (second.returncode, second.stdout) == (0, 'no changes\n'), second)
    name, = os.listdir(keys)
    with open(os.path.join(keys, name), encoding='utf-8') as file:
        client = Client(node.http, token=file.read().split()[-1])
    statuses = [client.call('PUT', f'/v1.0/shop/{queue}/m', 'x').status for queue in ('orders', 'q1')]
    checks.check('the new key has the same rights', statuses == [201, 403], statuses)


def change(node):
    """Uses the example of the manual."""
    example = blocks('deploy/manual/apply.md', 'yaml')[0]
    before = exported(node)
    done, again = (apply(node, example, '--yes', '--keys-to', node.scratch + '/keys') for _ in range(2))
    now = exported(node)
    checks.check('a file that was written by hand is applied once',
                 (done.returncode, again.stdout) == (0, 'no changes\n') and 'max_body: 2048 -> unset' in done.stdout, (done, again))
    checks.check('omitted values are reset', (now['tenants'][1]['label'], now['tenants'][1]['weight']) == ('', 1), now)
    checks.check('nothing is deleted', len(now['queues']) == len(before['queues']) and len(now['keys']) == 3, now)
    pruned = apply(node, example, '--yes', '--prune')
    now = exported(node)
    checks.check('--prune deletes settings and keys, but no tenant and no message',
                 [len(now[part]) for part in ('queues', 'keys', 'tenants')] == [1, 1, 2] and 'tenant idle' in pruned.stderr
                 and operator(node).call('GET', '/v1.0/shop/orders/m').status == 200, (pruned, now))


def bad_files(node):
    before = exported(node)
    good = {'burrow_definitions': 1, 'tenants': [{'tenant': 'first'}]}
    for text, error in (('{"a" 1}', 'line 1'), ('{}', 'burrow_definitions'),
                        (json.dumps({**good, 'queues': [{'queue': 'a/b', 'settings': {'max_bdy': 1}}]}), 'did you mean max_body?')):
        done = cli(node, 'apply', '-f', '-', '--yes', stdin=text)
        checks.check(f'a bad file changes nothing: {error}',
                     done.returncode == 2 and error in done.stderr and exported(node) == before, done)
    done = cli(node, 'apply', '-f', node.scratch + '/missing.json')
    checks.check('a missing file is named once', done.returncode == 2 and done.stderr.count('missing.json') == 1, done)
    loop = [{'queue': f'shop/{a}', 'settings': {'dead_letter': {'queue': b, 'max_claims': 1}}} for a, b in ('xy', 'yx')]
    done = apply(node, {'burrow_definitions': 1, 'queues': loop}, '--yes')
    checks.check('a refused step is named', done.returncode == 5 and 'y -> x -> y' in done.stderr and exported(node) == before, done)


def sqs_queues():
    with Node(arguments=SQS) as source, Node(arguments=SQS) as target:
        source.start()
        target.start()
        sqs, other = Sqs(source.http), Sqs(target.http)
        sqs.json('CreateQueue', QueueName='dead.fifo', Attributes={'FifoQueue': 'true'})
        rule = json.dumps({'deadLetterTargetArn': sqs.arn('dead.fifo'), 'maxReceiveCount': 2})
        sqs.json('CreateQueue', QueueName='jobs.fifo', tags=large_values.TAGS,
                 Attributes={'FifoQueue': 'true', 'RedrivePolicy': rule, 'Policy': large_values.policy_of(8192)})
        wanted = exported(source)
        done = apply(target, wanted, '--yes')
        views = [[at.json('GetQueueAttributes', QueueUrl='jobs.fifo', AttributeNames=['All']),
                  at.json('ListQueueTags', QueueUrl='jobs.fifo')] for at in (sqs, other)]
        checks.check('SQS sees the same queue, with values too large for labels',
                     done.returncode == 0 and views[0] == views[1] and views[1][1]['Tags'] == large_values.TAGS, done)
        data = exported(target)['queues'][1]['settings']['dialect_data']
        checks.check('its dead-letter rule is still that of SQS', data['dead_letter']['resets_ttl'] is False)
        del wanted['queues'][1]['settings']['dialect_data']
        checks.equal('data that the file omits is kept', apply(target, wanted, '--yes').stdout, 'no changes\n')
        wanted['queues'][1]['settings']['dialect_data'] = {}
        apply(target, wanted, '--yes')
        del wanted['queues'][1]['settings']['dialect_data']
        checks.check('data that the file empties is removed', exported(target) == wanted)
        wrong = target.client().call('PUT', '/v1.0/a/b/~settings', {'dialect_data': {'properties': {'name': 1}}})
        checks.check('malformed dialect_data is 400', wrong.status == 400 and b'/dialect_data' in wrong.body, wrong.body)


if __name__ == '__main__':
    with Node(arguments=KEYS) as single:
        single.start()
        copy(single, definitions_of_a_cluster())
        change(single)
        bad_files(single)
    sqs_queues()
    sys.exit(checks.finish())
