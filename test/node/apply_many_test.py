#!/usr/bin/env test/python
"""`burrow apply` and `burrow export` use several connections for many queues, with the same results as one.
usage: apply_many_test.py [CASE...]"""
import json
import re
import sys
import threading
from pathlib import Path

from conformance.sqs.sqs_client import Sqs
from support.burrow_node import Node, operator_token
from support.cases import run_cases
from support.cli_run import cli
from support.stand_in import StandIn
from support.waiting import wait

COUNT = 150


class Overlaps(StandIn):
    """Holds the first requests for settings until a second one arrives, or for ten seconds."""

    def __init__(self, port):
        super().__init__(port)
        self.waiting, self.has_overlapped, self.has_waited = threading.Lock(), threading.Event(), threading.Event()

    def answer(self, request):
        if '/~settings' in request.path and not self.has_waited.is_set():
            if self.waiting.acquire(blocking=False):
                self.has_overlapped.wait(10)
                self.has_waited.set()
            else:
                self.has_overlapped.set()
        super().answer(request)


def through(node, proxy):
    """The options of cli(). The file operator.key is valid only for the node's own address."""
    key = Path(node.scratch, 'proxy.key')
    key.write_text(operator_token(node.data))
    return {'endpoint': proxy.url, 'key': str(key)}


def apply(node, queues, *flags, **options):
    listed = [{'queue': 'shop/' + name, 'settings': settings} for name, settings in queues.items()]
    return cli(node, 'apply', '-f', '-', '--yes', *flags, stdin=json.dumps({'burrow_definitions': 1, 'queues': listed}), **options)


def exported(node, **options):
    queues = json.loads(cli(node, 'export', **options).stdout)['queues']
    return {queue['queue'].removeprefix('shop/'): queue['settings'] for queue in queues}


def numbered(count=COUNT):
    return {f'q{number:03}': {'default_hide': 100 + number} for number in range(count)}


def overlapping(checks):
    with Node(arguments=['--shards=4', f'--limits-queues={COUNT}']) as node:
        node.start()
        writes, reads = Overlaps(node.admin), Overlaps(node.admin)
        done = apply(node, numbered(), **through(node, writes))
        checks.check('a file that just fits the quota is applied', done.returncode == 0, done.stderr)
        checks.equal('each queue has its own settings in the export', exported(node, **through(node, reads)), numbered())
        checks.equal('both commands overlap their requests', [one.has_overlapped.is_set() for one in (writes, reads)], [True, True])
        wait(lambda: f'showing 100 of {COUNT}' in cli(node, 'queue', 'list', '--all', '--output', 'json').stderr,
             'a JSON list to say that it is cut')
        done = apply(node, numbered(1), '--prune')
        checks.equal('--prune deletes the others', (done.returncode, exported(node)), (0, numbered(1)))


def reversed_rules(checks):
    def chains(*order):
        rules = dict(zip(order, order[1:]))
        return {f'{number}{name}': {'dead_letter': {'queue': f'{number}{rules[name]}', 'max_claims': 3}} if name in rules
                else {'default_hide': 5} for number in range(50) for name in order}

    with Node(arguments=['--shards=4']) as node:
        node.start()
        slow = StandIn(node.admin)
        slow.rules['9a/~settings'] = 0.3  # among the last of those that must precede the new rules
        for queues, options in (chains(*'abc'), {}), (chains(*'cba'), through(node, slow)):
            done = apply(node, queues, **options)
            checks.check('old and new dead-letter rules never form a loop', done.returncode == 0, done.stderr)
            checks.equal('and all are applied', apply(node, queues).stdout, 'no changes\n')


def rules_outside_the_file(checks):
    def rules(count, **targets):
        return {f'{number}{name}': {'dead_letter': {'queue': f'{number}{target}', 'max_claims': 3}}
                for number in range(count) for name, target in targets.items()}

    for count, first, second in (1, 'b', 'a'), (50, 'a', 'b'):
        with Node(arguments=['--shards=4']) as node:
            node.start()
            apply(node, rules(count, **{first: second, 'kept': first})).check_returncode()
            slow = StandIn(node.admin)
            slow.rules['0a/~settings'] = 0.3
            done = apply(node, rules(count, **{first: 'dead', second: 'kept'}), **through(node, slow))
            checks.check(f'{count} chains through a queue that is not in the file form no loop', done.returncode == 0, done.stderr)


def rule_kept_for_sqs(checks):
    with Node(arguments=['--sqs=127.0.0.1:0', '--sqs-account=shop']) as node:
        node.start()
        sqs = Sqs(node.http)
        sqs.json('CreateQueue', QueueName='a')
        for name, target in ('b', 'a'), ('kept', 'b'):
            policy = {'deadLetterTargetArn': f'arn:aws:sqs:us-east-1:shop:{target}', 'maxReceiveCount': 3}
            sqs.json('CreateQueue', QueueName=name, Attributes={'RedrivePolicy': json.dumps(policy)})
        rules = {name: {'dead_letter': {'queue': target, 'max_claims': 3}} for name, target in (('a', 'kept'), ('b', 'dead'))}
        done = apply(node, rules | {'kept': {'default_ttl': 1000}})
        checks.check('a chain through a rule that the file omits forms no loop', done.returncode == 0, done.stderr)


def failure(checks):
    with Node(arguments=['--shards=4']) as node:
        node.start()
        failing = StandIn(node.admin)
        failing.rules = {'q020/~settings': 400, 'q021/~settings': 400, '/~settings': 0.05}
        done = apply(node, numbered(600), **through(node, failing))
        applied = re.search(r'cannot create queue shop/q020; (\d+) of 600 changes were applied', done.stderr)
        checks.check('the first failed step is named, and stops the command', done.returncode != 0 and applied and int(applied[1]) < 598, done.stderr)
        checks.equal('the count includes the requests that were under way', applied and int(applied[1]), len(exported(node)))


def limited(checks):
    with Node(arguments=['--shards=2', '--auth=keys']) as node:
        node.start()
        key = node.scratch + '/owner.key'
        cli(node, 'tenant', 'create', 'shop', '--requests', '110').check_returncode()
        cli(node, 'key', 'create', 'shop', '--role', 'owner', '--out', key).check_returncode()
        options = {'key': key, 'endpoint': f'http://127.0.0.1:{node.http}'}
        done = apply(node, numbered(300), **options)
        checks.check('an owner applies more queues than its rate allows at once', done.returncode == 0, done.stderr)
        checks.equal('and exports them', exported(node, **options), numbered(300))


if __name__ == '__main__':
    sys.exit(run_cases([overlapping, reversed_rules, rules_outside_the_file, rule_kept_for_sqs, failure, limited]))
