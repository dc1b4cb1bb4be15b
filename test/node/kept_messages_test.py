#!/usr/bin/env test/python
"""What a node keeps is seen: stuck jobs, evicted results, full quotas, dead letters without a rule, and what still expires.
usage: kept_messages_test.py [CASE...]"""
import contextlib
import json
import sys
from collections.abc import Iterator
from typing import Any

from support.backup_drills import call
from support.burrow_node import Checks, Client, Node
from support.cases import run_cases
from support.cli_run import cli
from support.ports import free_ports
from support.waiting import eventually
from support.zone_cluster import metric


@contextlib.contextmanager
def started(*arguments: str) -> Iterator[Node]:
    with Node(arguments=list(arguments)) as node:
        node.host = '127.0.0.1'  # for metric()
        node.start()
        yield node


def admin(node: Node, path: str) -> Any:
    return Client(node.admin).call('GET', '/admin/v1/' + path).json()


def problems(node: Node, queue: str) -> list[str]:
    return [one['state'] for one in admin(node, f'queue?account=shop&queue={queue}')['problems']]


def warnings(node: Node, subject: str) -> list[str]:
    return [one['evidence'] for one in admin(node, 'doctor')['findings'] if one['object'] == subject and one['severity'] == 'warn']


def send(node: Node, queue: str, *names: str, **fields: object) -> None:
    assert not call(node, 'POST', f'shop/{queue}/~messages', {'messages': [{'id': name, 'body': 'x', **fields} for name in names]}).json()['failed']


def work(node: Node, queue: str, outcome: str, **fields: object) -> None:
    """Reports this outcome for the next job."""
    job, = call(node, 'POST', f'shop/{queue}?limit=1&hide=600&detail=full&wait=20').json()
    report = {'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome, **fields}
    response = call(node, 'POST', f'shop/{queue}/~settle', {'messages': [report]})
    assert not response.json()['failed'], response.body


def expect_warning(checks: Checks, node: Node, subject: str, text: str) -> None:
    checks.check(f'doctor warns of {subject}: {text}', eventually(lambda: any(text in one for one in warnings(node, subject))), warnings(node, subject))


def stuck_job(checks: Checks) -> None:
    with started('--shards=2') as node:
        send(node, 'jobs', 'poison')
        for _ in range(19):
            work(node, 'jobs', 'retry', after=0)
        checks.check('19 attempts are not stuck', 'stuck' not in problems(node, 'jobs'))
        work(node, 'jobs', 'retry', after=600)
        checks.check('20 are', 'stuck' in problems(node, 'jobs'))
        expect_warning(checks, node, 'shop/jobs', 'has had 20 attempts')
        checks.check('a worse verdict does not hide the series', eventually(lambda: metric(node, 'burrow_queue_stuck', queue='jobs') == 1))
        call(node, 'DELETE', 'shop/jobs/poison')
        checks.check('deleting the job ends it', eventually(lambda: metric(node, 'burrow_queue_stuck') == 0))


def evicted_results(checks: Checks) -> None:
    with started('--shards=2') as node:
        call(node, 'PUT', 'shop/jobs/~settings', {'keep_finished': 3600, 'keep_finished_bytes': 5000})
        send(node, 'jobs', *(f'job-{number}' for number in range(10)))
        work(node, 'jobs', 'done', result='x' * 1000)
        checks.equal('a new setting is no eviction', problems(node, 'jobs'), [])
        for _ in range(9):
            work(node, 'jobs', 'done', result='x' * 1000)
        expect_warning(checks, node, 'shop/jobs', 'evicted')
        checks.equal('it is the verdict', problems(node, 'jobs'), ['results_evicted'])
        checks.check('with a series', eventually(lambda: metric(node, 'burrow_queue_results_evicted', queue='jobs') == 1))
        missing = node.client().call('GET', '/v1.0/shop/jobs/~jobs/job-0')
        checks.check('the lookup names the cause', missing.status == 404 and 'keep_finished_bytes' in missing.json()['detail'], missing.body)
        cli(node, 'queue', 'settings', 'shop/jobs', 'keep_finished_bytes=1MiB').check_returncode()
        checks.equal('a higher limit ends it', problems(node, 'jobs'), [])


def quotas(checks: Checks) -> None:
    def has_used(quota: str, low: float, high: float) -> bool:
        return bool(eventually(lambda: low <= metric(node, 'burrow_account_quota_used_ratio', account='shop', quota=quota) <= high))

    with started('--shards=4', '--limits-stored-bytes=100000', '--limits-queues=5') as node:
        call(node, 'PUT', 'shop/archive/~settings', {'labels': {'workers': 'none'}})
        send(node, 'archive', 'a', body='x' * 70_000)
        checks.equal('70 % is no warning', warnings(node, 'shop'), [])
        send(node, 'jobs', 'a', body='x' * 11_000)
        expect_warning(checks, node, 'shop', 'of stored bytes; its largest queues: archive (68.4 KiB), jobs (')
        checks.check('the series adds up the shards', has_used('stored_bytes', 0.81, 0.82))
        call(node, 'DELETE', 'shop/jobs/a')
        for name in 'bcd':
            call(node, 'PUT', f'shop/{name}/~settings', {'retry_delay': 1})
        expect_warning(checks, node, 'shop', 'uses 4 of its 5 queues')
        checks.check('empty queues count', has_used('queues', 0.8, 0.8))


def dead_letters(checks: Checks) -> None:
    def holders() -> dict[str, int]:
        return {group['queue']: group['count'] for group in admin(node, 'dead').get('groups', [])}

    def listed_as_dead() -> dict[str, str | None]:
        return {row['queue']: row['dead_letter_queue'] for row in admin(node, 'queues?where=dead')['queues']}

    with started('--shards=4') as node:
        call(node, 'PUT', 'shop/ruled/~settings', {'dead_letter': {'queue': 'graveyard', 'max_claims': 5}})
        call(node, 'PUT', 'shop/jobs/~settings', {'retry_delay': 1})
        send(node, 'mixed-dead', 'ordinary')
        checks.equal('a queue has no dead letters at first', admin(node, 'kinds?account=shop&queue=jobs')['dead_letters'], None)
        for queue in 'ruled', 'jobs', 'plain', 'mixed':
            send(node, queue, 'bad', meta={'kind': 'mail'})
            work(node, queue, 'reject')
        call(node, 'DELETE', 'shop/ruled/~settings')
        wanted = {'graveyard': 1, 'jobs-dead': 1, 'plain-dead': 1, 'mixed-dead': 1}
        checks.check('the view needs no rule and no source', eventually(lambda: holders() == wanted), holders())
        checks.check('nor does the list', eventually(lambda: listed_as_dead() == {'graveyard': None, 'jobs': 'jobs-dead', 'plain-dead': None}), listed_as_dead())
        checks.check('the source has the verdict', 'has_dead_letters' in problems(node, 'jobs'))
        checks.equal('kinds counts them', [(row['kind'], row['dead']) for row in admin(node, 'kinds?account=shop&queue=jobs')['kinds']], [('mail', 1)])
        checks.equal('why finds one', admin(node, 'why?account=shop&queue=jobs&id=bad').get('queue'), 'jobs-dead')
        work(node, 'jobs-dead', 'reject')
        checks.check('also after another rejection', eventually(lambda: admin(node, 'why?account=shop&queue=jobs&id=bad').get('queue') == 'jobs-dead-dead'))
        missing = cli(node, 'queue', 'why', 'shop/unused', 'bad')
        checks.check('why names no target that does not exist', missing.returncode != 0 and 'unused-dead' not in missing.stderr, missing)


def runnable_jobs(checks: Checks) -> None:
    with started('--shards=1') as node:
        for queue, settings, blocked, runnable in (('free', {'groups': 'fair'}, 0, 20), ('fifo', {'groups': 'fifo'}, 18, 2),
                                                   ('fair', {'groups': 'fair', 'max_group_claimed': 3}, 14, 6), ('few', {'max_claimed': 4}, 0, 4)):
            call(node, 'PUT', f'shop/{queue}/~settings', settings)
            for group in 'ab':
                send(node, queue, *(f'{group}{number}' for number in range(10)), group=group)
            call(node, 'POST', f'shop/{queue}?limit=1&hide=600')
            checks.equal(f'blocked jobs in {queue}', call(node, 'GET', f'shop/{queue}/~stats').json()['blocked'], blocked)
            checks.check(f'{runnable} can run at once', eventually(lambda: metric(node, 'burrow_queue_runnable_messages', queue=queue) == runnable))


def expiry(checks: Checks) -> None:
    def expiry_lines(queue: str) -> list[str]:
        return [line[10:].partition(',')[0] for line in cli(node, 'queue', 'show', queue).stdout.splitlines() if 'expire' in line and 'oldest' not in line]

    port = free_ports(1)[0]
    with started('--shards=1', f'--sqs=127.0.0.1:{port}') as node:
        call(node, 'POST', 'shop/orders/~subscriptions', {'queue': 'audit'})
        send(node, 'orders', 'a', 'b')
        checks.equal('originals expire', expiry_lines('shop/orders'), ['originals expire after 4 days'])
        work(node, 'orders', 'done')
        checks.equal('until a client takes one', expiry_lines('shop/orders'), ['messages do not expire'])
        headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.CreateQueue'}
        Client(port).call('POST', '/', json.dumps({'QueueName': 'mail'}), headers)
        checks.equal('SQS keeps its default', expiry_lines('default/mail'), ['messages do not expire', 'SQS messages expire after 4 days'])
        cli(node, 'queue', 'settings', 'default/mail', 'default_ttl=0').check_returncode()
        checks.equal('unless the queue has its own', expiry_lines('default/mail'), ['messages do not expire'])


if __name__ == '__main__':
    sys.exit(run_cases([stuck_job, evicted_results, quotas, dead_letters, runnable_jobs, expiry]))
