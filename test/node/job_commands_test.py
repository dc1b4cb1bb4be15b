#!/usr/bin/env test/python
"""A job's state, progress and result in the CLI and the admin API.
usage: job_commands_test.py [--full]     --full kills each node of a cluster under a waiting command"""
import contextlib
import functools
import json
import signal
import sys

from conformance.sqs.sqs_client import Sqs
from support.burrow_node import Checks, Client, Node, operator_token
from support.cli_jobs import RESULT, Claim, expect_output, outcome, prepare, prints, run, running
from support.partitioned import EvenCluster, call_when_led, configure
from support.ports import free_ports
from support.stand_in import StandIn
from support.waiting import eventually, wait

CONTROLS = '\x1b[2J\x9b2J\u202e'
FAILED, UNFINISHED = 10, 11
checks = Checks()
check, equal = checks.check, checks.equal
expect = functools.partial(expect_output, checks)


def success(node):
    prepare(node, 'queue create shop/exports keep_finished=1d partitions=2 --dead-letter dead')
    with running(node, 'queue run shop/exports {"report":17} --type application/json') as command:
        job = Claim(node.client(), 'shop/exports')
        job.report({'percent': 40})
        check('run shows progress', prints(command, 'claimed, attempt 1: {"percent":40}'))
        for line in 'messages shop/exports', f'why shop/exports {job.id}', f'job shop/exports {job.id}':
            expect(node, 'queue ' + line, 0, '{"percent":40}')
        job.settle('retry', error='busy', after=600)
        check('and a failed attempt', prints(command, 'last error: busy'))
        due = json.loads(run(node, f'queue job shop/exports {job.id} --output json').stdout)['due']
        expect(node, f'queue result shop/exports {job.id} --max-wait 0 --quiet', UNFINISHED, f'next attempt at {due}; last error: busy')
        prepare(node, 'queue retry shop/exports')
        Claim(node.client(), 'shop/exports').finish()
        equal('and prints only the result, with all its digits', outcome(command), (RESULT + '\n', 0))
    document = node.client().call('GET', f'/v1.0/shop/exports/~jobs/{job.id}').body.decode()
    for verb in 'job', 'result':
        equal(f'the JSON of {verb} is that of the API', run(node, f'queue {verb} shop/exports {job.id} --output json').stdout.strip(), ''.join(document.split()))
        expect(node, f'queue {verb} shop/exports never-sent', 3, 'error:')
    why, shown = (run(node, f'queue {verb} shop/exports {job.id}') for verb in ('why', 'job'))
    check('why shows the same facts', (why.returncode, why.stdout) == (3, shown.stdout) and RESULT in why.stdout, why)
    expect(node, 'queue why shop/exports never-sent', 3, node.client().call('GET', '/v1.0/shop/exports/~jobs/x').json()['detail'][:20])
    expect(node, 'queue why shop/exports ' + 'x' * 300, 3, 'not in the queue')
    expect(node, 'queue show shop/exports', 0, '1 ending kept')
    expect(node, 'queue show shop/exports', 0, 'each is kept for 1 day; above 256')
    check('the metrics have the endings', eventually(
        lambda: b'burrow_queue_finished_bytes{account="shop",queue="exports"' in Client(node.admin).call('GET', '/metrics').body))


def other_endings(node):
    def claim(name):
        prepare(node, f'queue put shop/exports x --id {name}')
        return Claim(node.client(), 'shop/exports')
    claim('bad').settle('reject', error='no such report')
    expect(node, 'queue result shop/exports bad', FAILED, 'dead (rejected), sent to dead; last error: no such report')
    check('why still follows a dead letter', eventually(lambda: 'is a dead letter in shop/dead' in run(node, 'queue why shop/exports bad').stdout))
    claim('bad').finish()
    expect(node, 'queue why shop/exports bad', 0, RESULT + '\n\nanother message had this id')
    claim('plain').settle('done')
    expect(node, 'queue result shop/exports plain', 0, 'without a result')
    claim('large').finish(json.dumps('x' * 70_000))
    expect(node, 'queue result shop/exports large', 8, 'too large')
    claim('nan').finish('NaN')
    expect(node, 'queue result shop/exports nan', 8, 'not valid JSON')
    expect(node, 'queue run shop/exports x --ttl 1', FAILED, 'ended as expired')

    job = claim('controls')
    job.report(CONTROLS)
    lines = ['messages shop/exports', 'why shop/exports controls', 'job shop/exports controls', 'result shop/exports controls --max-wait 0']
    shown = [run(node, 'queue ' + line) for line in lines]
    job.finish(json.dumps(CONTROLS, ensure_ascii=False))
    shown += [run(node, 'queue ' + line) for line in ['finished shop/exports', *lines[1:]]]
    texts = [done.stdout + done.stderr for done in shown]
    check('progress and results cannot drive a terminal', all('2J' in text and not set(text) & set('\x1b\x9b\u202e') for text in texts), texts)
    equal('and keep their value', json.loads(shown[-1].stdout), CONTROLS)


def deletions(node):
    prepare(node, 'queue create shop/strict keep_finished=1h require_receipt=true', 'queue create shop/other')
    for line in ('purge shop/strict --id job', 'purge shop/strict --text needle', 'purge shop/strict --older-than 1s',
                 'redrive shop/strict --to other --wait', 'purge shop/strict'):
        with running(node, 'queue run shop/strict needle --id job') as command:
            prints(command, 'visible')
            prepare(node, 'queue export shop/strict')
            if line.startswith('purge'):
                Claim(node.client(), 'shop/strict')
            wait(lambda: prepare(node, f'queue {line} --yes') or command.poll() is not None, 'the job to be removed', 60, 0.2)
            equal(f'{line} is not done', (command.wait(), prints(command, 'ended as deleted')),
                  (3, False) if line == 'purge shop/strict' else (FAILED, True))


def abandoned_waits(node):
    expect(node, 'queue run shop/exports x --max-wait soon', 2, '--max-wait')
    expect(node, 'queue run shop/exports x --id slow --max-wait 1 --output json', UNFINISHED, '"state":"visible"')
    expect(node, 'queue run shop/exports x --id slow --if-absent', 5, 'error:')
    with running(node, 'queue result shop/exports slow --timeout 30') as command:
        check('--timeout gets a note', '--max-wait' in command.stderr.readline())
        command.send_signal(signal.SIGINT)
        equal('Ctrl-C says how to wait again', (prints(command, 'burrow queue result shop/exports slow'), command.wait()), (True, 130))
    with running(node, 'queue result shop/exports slow') as command:
        check('and leaves the job alone', prints(command, 'visible'))
        node.kill()
        prints(command, 'retrying')
        expect(node, 'queue run shop/exports x', 7, 'nothing was sent')
        node.start(admin_port=node.admin)
        Claim(node.client(), 'shop/exports').finish()
        equal('a wait survives a crash', outcome(command), (RESULT + '\n', 0))


def lost_confirmation(node):
    inserts = []

    class LossyProxy(StandIn):
        def pass_on(self, request, *response):
            if request.command == 'POST':
                inserts.append(request.path)
            if len(inserts) == 1:
                request.close_connection = True
            else:
                super().pass_on(request, *response)
    with contextlib.closing(LossyProxy(node.http)) as proxy, running(node, 'queue run shop/exports x', endpoint=proxy.url) as command:
        prints(command, 'visible')
        proxy.rules['jobs'] = 404
        check("a proxy's 404 does not end a wait", prints(command, 'retrying'))
        proxy.rules.clear()
        Claim(node.client(), 'shop/exports').finish()
        equal('a repeated send stores one job', (outcome(command), len(inserts), run(node, 'queue peek shop/exports').returncode),
              ((RESULT + '\n', 0), 2, 3))


def settings(node):
    def apply(values):
        done = run(node, 'apply -f - --yes', stdin='burrow_definitions: 1\nqueues: [{queue: shop/declared, settings: {%s}}]' % values)
        assert done.returncode == 0, done
        return 'shop/declared' in done.stdout
    equal('apply sets both settings once', [apply('keep_finished: 2h, keep_finished_bytes: 1MiB') for _ in range(2)], [True, False])
    exported = {one['queue']: one['settings'] for one in json.loads(run(node, 'export').stdout)['queues']}
    equal('export has them', exported['shop/declared'], {'keep_finished': 7200, 'keep_finished_bytes': 2**20})
    equal('their defaults are no change', [apply('keep_finished: 0, keep_finished_bytes: 256MiB') for _ in range(2)], [True, False])
    expect(node, 'queue run shop/declared x', 5, 'keep_finished=1d')
    expect(node, 'queue peek shop/declared', 3, 'no messages')
    prepare(node, 'queue put shop/declared x --id live')
    expect(node, 'queue job shop/declared live', 0, 'visible')
    expect(node, 'queue result shop/declared live', 5, 'does not keep')
    check('a list without progress has no such column', 'PROGRESS' not in run(node, 'queue messages shop/declared').stdout)


def sqs_job(node, sqs):
    url = sqs.json('CreateQueue', QueueName='mail')['QueueUrl']
    prepare(node, 'queue settings default/mail keep_finished=1h')
    sent = sqs.json('SendMessage', QueueUrl=url, MessageBody='x')['MessageId']
    sqs.json('DeleteMessage', QueueUrl=url, ReceiptHandle=sqs.json('ReceiveMessage', QueueUrl=url)['Messages'][0]['ReceiptHandle'])
    expect(node, f'queue job default/mail {sent}', 0, 'done')
    expect(node, f'queue why default/mail {sent}', 3, 'done')


def rights(node):
    def new_key(role):
        path = f'{node.scratch}/{role}.key'
        prepare(node, f'key create shop --role {role} --queue jobs --out {path}')
        return {'key': path, 'endpoint': f'http://127.0.0.1:{node.http}'}

    def hides_content(line, shown):
        printed = run(node, line + ' --output json').stdout
        check(f'{line} hides what the worker wrote from operators', shown in printed and 'secret' not in printed, printed)
        check('but not from the account', 'secret' in run(node, line, **worker).stdout)
    prepare(node, 'tenant create shop', 'queue create shop/jobs keep_finished=1h --dead-letter wages')
    operator, worker = Client(node.admin, token=operator_token(node.data)), new_key('worker')
    owner = Client(node.http, token=operator.call('POST', '/admin/v1/keys', {'action': 'create', 'tenant': 'shop', 'role': 'owner'}).json()['token'])
    expect(node, 'queue run jobs x', 4, 'the role worker', **new_key('producer'))
    expect(node, 'queue run shop/jobs x', 4, 'nothing was sent')
    expect(node, 'queue peek jobs', 3, 'no messages', **worker)
    with running(node, 'queue run jobs x --id first --quiet', **worker) as command:
        Claim(owner, 'shop/jobs').settle('retry', error='secret', after=0)
        job = Claim(owner, 'shop/jobs')
        job.report('secret')
        hides_content('queue messages shop/jobs', 'claimed')
        hides_content('queue why shop/jobs first', 'claimed')
        job.finish('"secret"')
        equal("a worker's key can run a job, also quietly", (outcome(command), command.stderr.read()), (('"secret"\n', 0), ''))
    hides_content('queue why shop/jobs first', 'done')
    expect(node, 'queue show jobs', 0, '1 ending kept', **worker)
    prepare(node, 'queue put shop/jobs x --id second')
    Claim(owner, 'shop/jobs').settle('reject')
    expect(node, 'queue why jobs second', 3, 'sent to ~hidden', **worker)


def node_deaths(cluster):
    configure(cluster.endpoints, 'shop/exports', keep_finished=3600, partitions=3)
    for victim in cluster.members:
        others = [member for member in cluster.members if member is not victim]
        endpoints = ','.join(f'http://127.0.0.1:{member.http}' for member in (victim, *others))
        with running(victim, 'queue run shop/exports x', endpoint=endpoints) as command:
            job = Claim(others[0].client(), 'shop/exports')
            prints(command, 'claimed')
            victim.kill()
            call_when_led(cluster.endpoints, 'GET', 'shop/exports/~stats')
            job.finish()
            equal(f'run survives the death of {victim.name}', outcome(command), (RESULT + '\n', 0))
        for member in others:
            expect(member, f'queue why shop/exports {job.id}', 3, RESULT)
        victim.start()
        cluster.wait_until_even()


def main():
    if '--full' in sys.argv:
        with EvenCluster(3, 3) as cluster:
            cluster.start()
            node_deaths(cluster)
        return checks.finish()
    port, = free_ports(1)
    with Node(arguments=['--shards=2', f'--sqs=127.0.0.1:{port}']) as node:
        node.start()
        for case in success, other_endings, deletions, abandoned_waits, lost_confirmation, settings:
            case(node)
        sqs_job(node, Sqs(port))
    with Node(arguments=['--shards=1', '--auth=keys', '--dashboard-bodies=false']) as node:
        node.start()
        rights(node)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
