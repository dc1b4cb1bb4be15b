#!/usr/bin/env test/python
"""Every view shows the same verdict on a queue, and says when it could not look.
usage: queue_health_test.py [--full]     --full adds three nodes, a survey with a low limit, and a minute-old backlog
"""
import json
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Callable
from typing import Any

from support.backup_drills import call
from support.burrow_cluster import Cluster, Member
from support.burrow_node import Checks, Client, Node
from support.cli_run import burrow, cli, start_cli
from support.ports import free_ports
from support.waiting import eventually, wait
from support.webhook_receiver import ALLOW_RECEIVER

checks = Checks()
ERROR = 'card 4711 was declined'


def admin(node: Node | Member, path: str) -> Any:
    return Client(node.admin).call('GET', '/admin/v1/' + path).json()


def detail(node: Node | Member, queue: str, account: str = 'shop') -> Any:
    return admin(node, f'queue?account={account}&queue={queue}')


def metrics(node: Node | Member) -> str:
    return str(Client(node.admin).call('GET', '/metrics').body.decode())


def states(node: Node | Member, where: str = '') -> dict[str, str]:
    return {row['queue']: row['health']['state'] for row in admin(node, 'queues?account=shop' + where).get('queues', [])}


def claim_new_jobs(node: Node | Member, queue: str, hide: int) -> Any:
    call(node, 'POST', f'shop/{queue}/~messages', {'messages': [{'body': 'x'}] * 5})
    return call(node, 'POST', f'shop/{queue}?limit=5&hide={hide}&detail=full').json()


def fail_jobs(node: Node | Member, queue: str) -> None:
    reports = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'retry', 'error': ERROR, 'after': 600}
               for job in claim_new_jobs(node, queue, 600)]
    call(node, 'POST', f'shop/{queue}/~ack', {'messages': reports})


def attempts(worker: Node | Member, viewer: Node | Member) -> None:
    def expect(queue: str, finished: int, failed: int) -> None:
        checks.equal(f'the attempts of {queue}', detail(viewer, queue).get('attempts'), {'finished': finished, 'failed': failed})

    fail_jobs(worker, 'declined')
    expect('declined', 0, 5)
    for job in claim_new_jobs(worker, 'fine', 600)[1:]:
        call(worker, 'DELETE', f'shop/fine/{job["id"]}?receipt={job["receipt"]}')
    expect('fine', 4, 0)
    claim_new_jobs(worker, 'crashing', 1)
    wait(lambda: worker.client().call('POST', '/v1.0/shop/crashing?limit=5&hide=600&detail=full').status == 200, 'the claims to expire')
    expect('crashing', 0, 5)


def failing_jobs(nodes: list[Node | Member]) -> None:
    def check_while_failing(name: str, condition: Callable[[], bool]) -> None:
        def holds() -> bool:
            fail_jobs(nodes[0], 'declined')  # a failure counts for only a minute
            return condition()
        checks.check(name, eventually(holds, 60, 0.5))

    def prints(texts: list[str], *words: str) -> bool:
        printed = cli(node, *words).stdout
        return all(text in printed for text in texts)

    node = nodes[-1]
    attempts(nodes[0], node)
    check_while_failing('the list has the verdict', lambda: states(node, '&where=problem').get('declined') == 'failing')
    checks.check('and no healthy queue', states(node, '&where=problem').get('fine', 'unknown') == 'unknown')
    health = detail(node, 'declined')['health']
    advice = ['Jobs are failing.', health['next_step']]
    check_while_failing('doctor has the cause and the next step', lambda: prints(advice, 'doctor'))
    check_while_failing('so has queue show', lambda: prints(advice, 'queue', 'show', 'shop/declined'))
    check_while_failing('queue list has the label', lambda: prints([health['label']], 'queue', 'list', '--all'))
    check_while_failing('the history has the failures', lambda: any(admin(node, 'history?account=shop&queue=declined')['series']['fail']))
    series = 'burrow_queue_health{account="shop",queue="declined",state="failing",severity="bad"} 1'
    check_while_failing('one node has the metric', lambda: sum(series in metrics(one) for one in nodes) == 1)
    checks.check('no verdict, finding or metric has the error', ERROR not in str([health, admin(node, 'doctor'), *map(metrics, nodes)]))
    checks.equal('an unlisted queue is empty', detail(node, 'unused')['health']['state'], 'empty')


def rejected_jobs(node: Node) -> None:
    cli(node, 'queue', 'create', 'shop/mail', 'default_ttl=30d', '--dead-letter', 'mail-dead').check_returncode()
    reports = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'reject'} for job in claim_new_jobs(node, 'mail', 600)]
    call(node, 'POST', 'shop/mail/~ack', {'messages': reports})
    health = detail(node, 'mail')['health']
    checks.check('rejections lead to the dead letters', health['next_step'].endswith('queue dead shop/mail-dead'), health)
    cli(node, 'queue', 'settings', 'shop/mail-dead', 'default_ttl=4d').check_returncode()
    checks.check('whose ttl is explained', eventually(lambda: 'longer ttl' in cli(node, 'queue', 'show', 'shop/mail-dead').stdout))
    done = cli(node, 'queue', 'redrive', 'shop/mail-dead', '--id', 'nope', '--yes')
    checks.check('a redrive of an unknown id names that cause', 'No such message' in done.stderr, done)
    checks.check('the list has the time of its figures', 'as of 2' in cli(node, 'queue', 'list', '--all').stderr)


def sqs_queue(node: Node, port: int) -> None:
    def sqs(action: str, **request: object) -> Any:
        headers = {'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': 'AmazonSQS.' + action}
        return json.loads(Client(port).call('POST', '/', json.dumps(request), headers).body or '{}')

    url = sqs('CreateQueue', QueueName='mail', Attributes={'VisibilityTimeout': '45'}, tags={'workers': 'none'})['QueueUrl']
    arn = sqs('GetQueueAttributes', QueueUrl=url, AttributeNames=['QueueArn'])['Attributes']['QueueArn']
    shown = cli(node, 'queue', 'show', 'default/mail').stdout
    checks.check('queue show has what SQS reports', all(text in shown for text in (url, arn, 'visibility timeout is 45')), shown)
    sqs('SendMessage', QueueUrl=url, MessageBody='x')
    checks.equal('a tag marks the queue', detail(node, 'mail', 'default')['health']['state'], 'unattended')
    for action, more in (('ChangeMessageVisibility', {'VisibilityTimeout': 0}), ('DeleteMessage', {})):
        received, = sqs('ReceiveMessage', QueueUrl=url, WaitTimeSeconds=20)['Messages']
        sqs(action, QueueUrl=url, ReceiptHandle=received['ReceiptHandle'], **more)
    checks.equal('SQS attempts count', detail(node, 'mail', 'default')['attempts'], {'finished': 1, 'failed': 1})


def views_agree(nodes: list[Node | Member], queue: str, state: str, text: str, act: Callable[[], object] = lambda: None) -> None:
    def agree() -> bool:
        act()
        series = f'burrow_queue_health{{account="shop",queue="{queue}",state="{state}"'
        return (states(nodes[-1]).get(queue) == state and sum(series in metrics(one) for one in nodes) == 1
                and text in cli(nodes[-1], 'queue', 'show', 'shop/' + queue).stdout)
    checks.check(f'the list, the metric and queue show call {queue} {state}', eventually(agree, 180, 0.5), detail(nodes[-1], queue))


def refused_inserts(nodes: list[Node | Member]) -> None:
    call(nodes[0], 'PUT', 'shop/small/~settings', {'max_bytes': 1000, 'max_messages': 50, 'expected_wait': 3600})
    views_agree(nodes, 'small', 'full', 'max_bytes has refused',
                lambda: nodes[0].client().call('POST', '/v1.0/shop/small/~messages', {'messages': [{'body': 'x' * 600}]}))
    checks.check('doctor prints a note', re.search(r'^note +queues +shop/small', cli(nodes[-1], 'doctor').stdout, re.M))
    checks.check('its JSON keeps the severity', ('shop/small', 'ok') in queue_findings(nodes[-1]))


def exceeded_quota() -> None:
    with Node(arguments=['--limits-stored-bytes', '2000']) as node:
        node.start()
        call(node, 'POST', 'shop/big/~messages', {'messages': [{'body': 'x', 'hide': 600}]})
        wait(lambda: states(node) == {'big': 'delayed'}, 'the list')
        heads, row = (line.split() for line in cli(node, 'queue', 'list', '--all').stdout.splitlines())
        checks.equal('the list shows delayed jobs', row[heads.index('DELAYED')], '1')
        views_agree([node], 'big', 'full', "account's limit of stored bytes",
                    lambda: node.client().call('POST', '/v1.0/shop/big/~messages', {'messages': [{'body': 'x' * 3000}]}))


def expected_wait(node: Node) -> None:
    text = 'burrow_definitions: 1\nqueues: [{queue: shop/cron, settings: {expected_wait: 90m}}]'
    cli(node, 'apply', '-f', '-', '--yes', stdin=text).check_returncode()
    checks.equal('apply sets expected_wait', call(node, 'GET', 'shop/cron/~settings').json().get('expected_wait'), 5400)
    checks.equal('and then finds no difference', cli(node, 'apply', '-f', '-', '--dry-run', stdin=text).returncode, 0)
    cli(node, 'queue', 'settings', 'shop/cron', 'expected_wait=1s', 'labels.workers=none').check_returncode()
    claim_new_jobs(node, 'cron', 600)
    call(node, 'POST', 'shop/cron/~messages', {'messages': [{'body': 'x'}]})
    views_agree([node], 'cron', 'behind', 'has waited')
    checks.check('the alerts get the setting', 'burrow_queue_expected_wait_seconds{account="shop",queue="cron"} 1' in metrics(node))


def subscriptions(node: Node) -> None:
    def subscribe(topic: str, **options: object) -> str:
        call(node, 'PUT', f'shop/{topic}/~settings', {'topic': True})
        return str(call(node, 'POST', f'shop/{topic}/~subscriptions', options).json()['id'])

    def publish(topic: str) -> None:
        call(node, 'POST', f'shop/{topic}/~messages', {'messages': [{'body': 'x'}] * 3})

    cli(node, 'subscription', 'pause', 'shop/news', subscribe('news', queue='inbox')).check_returncode()
    checks.equal('a paused subscription shows in its topic', detail(node, 'news')['health']['state'], 'subscription_paused')
    publish('news')
    shown = cli(node, 'queue', 'show', 'shop/news')
    checks.check('with its backlog', shown.returncode == 0 and 'is paused, with a backlog of 3' in shown.stdout, shown)
    cli(node, *detail(node, 'news')['health']['next_step'].partition(': burrow ')[2].split())
    checks.equal('the advised command resumes it', detail(node, 'news')['problems'], [])
    subscribe('hooks', url=f'http://127.0.0.1:{free_ports(1)[0]}/')
    publish('hooks')
    checks.check('a failing one has one cause', eventually(
        lambda: detail(node, 'hooks')['health']['cause'].endswith('because its URL did not respond.'), 60), detail(node, 'hooks'))


def other_causes(secrets: str) -> None:
    def send(queue: str, key: str = '') -> int:
        return int(node.client().call('POST', f'/v1.0/shop/{queue}/~raw', b'x', {'Idempotency-Key': key} if key else {}).status)

    def expect(queue: str, state: str, cause: str, act: Callable[[str], object] = send) -> None:
        def is_reported() -> bool:
            act(queue)
            health = detail(node, queue)['health']
            return health['state'] == state and cause in health['cause']
        checks.check(f'{queue} is {state}: {cause}', eventually(is_reported, 90, 0.2), detail(node, queue))

    def restart(*arguments: str) -> None:
        node.kill()
        node.arguments = [*common, *arguments]
        node.start()

    def subscribe(topic: str, **options: object) -> None:
        call(node, 'PUT', f'shop/{topic}/~settings', {'topic': True})
        call(node, 'POST', f'shop/{topic}/~subscriptions', options)

    url = f'http://127.0.0.1:{free_ports(1)[0]}/'
    burrow('cert', 'secrets', '--out', secrets).check_returncode()
    common = ['--shards=1', f'--secret-key-file={secrets}/secret-keys', '--limits-idempotency-keys=2']
    with Node(arguments=[*common, *ALLOW_RECEIVER]) as node:
        node.start()
        expect('keyed', 'full', 'limit of idempotency keys', lambda queue: [send(queue, key) for key in 'abc'])
        subscribe('orphan', queue='gone', dialect_data='{}')  # as SNS subscribes
        call(node, 'DELETE', 'shop/gone/~settings')
        expect('orphan', 'subscription_failing', 'its queue was missing')
        for topic in 'forbidden', 'sealed':
            subscribe(topic, url=url)
        restart()
        expect('forbidden', 'subscription_failing', 'did not allow its URL')
        os.remove(secrets + '/secret-keys')
        burrow('cert', 'secrets', '--out', secrets).check_returncode()
        restart(*ALLOW_RECEIVER)
        expect('sealed', 'subscription_failing', 'secrets could not be decrypted')
        restart(f'--disk-low={shutil.disk_usage(node.scratch).free + 2**36}')
        expect('keyed', 'full', 'a disk is nearly full')


def failures_outlast_a_crash(node: Node) -> None:
    call(node, 'POST', 'shop/timeouts/~messages', {'messages': [{'body': 'x'}] * 8})
    for hide in (1, 1, 600):
        wait(lambda: node.client().call('POST', f'/v1.0/shop/timeouts?limit=8&hide={hide}&detail=full').status == 200, 'the claims to expire')
    node.kill()
    node.start()
    views_agree([node], 'timeouts', 'failing', 'At least 8 jobs failed')


def application_down(nodes: list[Node | Member]) -> None:
    call(nodes[0], 'POST', 'shop/web/~messages', {'messages': [{'body': 'x'}] * 20})
    worker = start_cli(nodes[0], 'work', 'shop/web', '--url', f'http://127.0.0.1:{free_ports(1)[0]}/')
    try:
        views_agree(nodes, 'web', 'handed_back', 'only hand jobs back')
    finally:
        worker.kill()
        worker.communicate()


def low_limit() -> None:
    with Node(arguments=['--limits-scan-queues', '2']) as node:
        node.start()
        for i in range(8):
            fail_jobs(node, f'q{i}')
        checks.equal('the queues beyond the limit are unknown', set(wait(lambda: states(node), 'a list').values()), {'failing', 'unknown'})
        wait(lambda: 'unknown' not in states(node).values(), 'every queue to get its turn')


def queue_findings(node: Node | Member) -> set[tuple[str, str]]:
    return {(one['object'], one['severity']) for one in admin(node, 'doctor')['findings'] if one['check'] == 'queues'}


def periodic_worker() -> None:
    with Node(arguments=['--limits-scan-queues', '2']) as node:
        node.start()
        queues = [f'shop/q{i}' for i in range(5)]
        for queue in queues:
            call(node, 'POST', f'{queue}/~messages', {'messages': [{'body': 'x'}]})
        checks.equal('doctor examines all queues, and accepts a new backlog', queue_findings(node), set())
        wait(lambda: set(states(node).values()) == {'no_workers'}, 'the backlog to be a minute old', 120, 1)
        checks.equal('doctor names an old one without a warning', queue_findings(node), {(queue, 'ok') for queue in queues})
        advice = detail(node, 'q0')['health']['next_step'].partition(': burrow ')[2]
        cli(node, *advice.split())
        checks.equal('the advised command marks the queue', detail(node, 'q0')['health']['state'], 'unattended')
        node.kill()
        node.start()
        checks.equal('a restarted node gives workers time to return', queue_findings(node), set())


def three_nodes() -> None:
    with Cluster() as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 180, 'three voters')
        wait(cluster[0].leaders_at_rest, 'the leaders to stay')
        members = [cluster[i] for i in range(3)]
        failing_jobs([*members])
        refused_inserts([*members])
        application_down([*members])
        for member in members:
            member.kill()
        members[0].start()
        wait(lambda: f'cannot reach {members[1].name}, {members[2].name}.' in cli(members[0], 'doctor').stderr, 'the missing nodes')


def main() -> int:
    port = free_ports(1)[0]
    with Node(arguments=['--sqs', f'127.0.0.1:{port}', *ALLOW_RECEIVER]) as node:
        node.start()
        failing_jobs([node])
        rejected_jobs(node)
        sqs_queue(node, port)
        refused_inserts([node])
        expected_wait(node)
        subscriptions(node)
        failures_outlast_a_crash(node)
    with tempfile.TemporaryDirectory() as secrets:
        other_causes(secrets)
    if '--full' in sys.argv:
        exceeded_quota()
        low_limit()
        periodic_worker()
        three_nodes()
    return int(checks.finish())


if __name__ == '__main__':
    sys.exit(main())
