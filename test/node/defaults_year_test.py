#!/usr/bin/env -S PYTHONPATH=deploy/clients/python test/python --debian
"""With default settings, every confirmed message is still there after a year, whether it waited, failed or was rejected.

Django needs a newer Python, so its part is the case `after_a_year` of test/frameworks/django_test.py.
"""
import datetime
import sys

import burrow
from frameworks import celery_app as tasks
from frameworks.celery_deployment import CeleryDeployment
from frameworks.deployment import NODE_ARGUMENTS
from support.burrow_cluster import Cluster
from support.burrow_node import ROOT, Checks
from support.cli_run import clean_environment, cli
from support.scheduled import define, set_clock
from support.waiting import eventually, wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver
from workers.harness import NODE, Worker

Expected = dict[str, list[str]]  # the bodies in each queue, or the ids of its Celery tasks

JAVASCRIPT = '''
const { Queue, Reject, Retry } = require(process.argv[1]);
const queue = new Queue(process.argv[2]);
queue.sendMany(['failed', 'rejected'])
  .then(() => queue.work((job) => { throw job.text === 'failed' ? new Retry(600) : new Reject(); }, { exitWhenEmpty: true }))
  .then(() => queue.send('waiting'));
'''

checks = Checks()


def each_fate(queue: str) -> Expected:
    return {queue: ['failed', 'waiting'], f'{queue}-dead': ['rejected']}


def url_of(site: CeleryDeployment, queue: str) -> str:
    return f'http://127.0.0.1:{site.node.http}/v1.0/shop/{queue}'


def contents(site: CeleryDeployment, queue: str) -> list[str]:
    return sorted((each['meta'] or {}).get('task-id', each['body']) for each in site.messages(queue))


def start_after(site: CeleryDeployment, days: int) -> None:
    """A step of a running node's clock would end no ttl, but the time for which it was stopped counts."""
    set_clock([site.node], (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days)).isoformat())
    site.cluster.grow()


def native_api(site: CeleryDeployment) -> Expected:
    site.call('PUT', 'native/named', 'failed')
    site.call('POST', 'native/~messages', {'messages': [{'body': 'rejected'}]})
    claimed = site.call('POST', 'native?hide=60&limit=2&detail=full').json()
    site.call('POST', 'native/~settle', {'messages': [{'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome}
                                                      for job, outcome in zip(claimed, ('retry', 'reject'))]})
    site.call('POST', 'native/~raw', 'waiting')
    site.call('PUT', 'abandoned/job', 'claimed')
    site.call('POST', 'abandoned?hide=60&limit=1')
    site.call('PUT', 'paused/job', 'waiting')
    site.call('PATCH', 'paused/~settings', {'paused': {'take': True}})
    return {**each_fate('native'), 'abandoned': ['claimed'], 'paused': ['waiting']}


def command_line(site: CeleryDeployment) -> Expected:
    for body in ('rejected', 'failed', 'waiting'):
        cli(site.node, 'queue', 'put', 'shop/cli', body).check_returncode()
    cli(site.node, 'work', 'shop/cli', '--max-jobs=2', '--', 'sh', '-c', 'grep -q rejected && exit 65').check_returncode()
    return each_fate('cli')


def python_client(site: CeleryDeployment) -> Expected:
    def handle(job: burrow.Job) -> None:
        raise burrow.Retry(600) if job.text == 'failed' else burrow.Reject()

    with burrow.Queue(url_of(site, 'python')) as queue:
        queue.send_many(['failed', 'rejected'])
        queue.work(handle, exit_when_empty=True)
        queue.send('waiting')
    return each_fate('python')


def javascript_client(site: CeleryDeployment) -> Expected:
    command = [NODE, '-e', JAVASCRIPT, ROOT + '/deploy/clients/javascript', url_of(site, 'javascript')]
    program = Worker(command, clean_environment(), site.directory)
    checks.check('the JavaScript program ends', program.exit_code() == 0, program.output())
    return each_fate('javascript')


def celery(site: CeleryDeployment) -> Expected:
    """An ordinary failure is acknowledged, as Celery's contract says, unless the worker has `keep_failed`."""
    site.configure()
    tasks.ends.apply_async(['raise'], task_id='acknowledged')
    tasks.retries.apply_async(['autoretry'], task_id='retried')
    site.app.send_task('missing', task_id='unknown')
    tasks.ends.apply_async(['raise'], task_id='kept', queue='keeping')
    workers = [site.worker('solo'), site.worker('solo', '-Q', 'keeping', broker_transport_options={'keep_failed': True})]
    wait(lambda: len(site.runs()) == 3 and site.messages('celery-dead') and site.messages('celery.dead'), 'the failures')
    for worker in workers:
        worker.process.terminate()
    for worker in workers:
        worker.exit_code()
    tasks.add.apply_async([1, 1], task_id='waiting')
    return {'celery': ['retried', 'waiting'], 'celery-dead': ['unknown'], 'celery.dead': ['kept']}


def schedule(site: CeleryDeployment) -> Expected:
    define(site.node.client(), 'shop/scheduled/daily', '0 0 * * *')
    site.node.kill()
    start_after(site, days=1)
    wait(lambda: site.messages('scheduled'), 'a run of the schedule')
    site.call('DELETE', 'scheduled/~schedules/daily')
    return {'scheduled': contents(site, 'scheduled')}


def subscriptions(site: CeleryDeployment, receiver: Receiver) -> Expected:
    """The originals expire in `feeding`, but not in `worked`, from which a client has taken a message."""
    receiver.replies.update({'/down': 503, '/broken': 500})
    site.call('PUT', 'topic/~settings', {'topic': True})
    for source in ('feeding', 'worked', 'topic'):
        site.call('POST', f'{source}/~subscriptions', {'queue': 'copies'})
    site.call('POST', 'feeding/~subscriptions', {'url': receiver.url('/down')})
    site.call('POST', 'feeding/~subscriptions', {'url': receiver.url('/broken'), 'max_attempts': 1})
    for source in ('feeding', 'worked', 'topic'):
        site.call('POST', f'{source}/~raw', source)
    site.call('POST', 'worked?hide=60&limit=1')
    receiver.wait(1, '/down')
    wait(lambda: site.messages('feeding-dead') and len(site.messages('copies')) == 3, 'the copies')
    return {'copies': ['feeding', 'topic', 'worked'], 'feeding': [], 'feeding-dead': ['feeding'], 'worked': ['worked']}


def main() -> None:
    with CeleryDeployment(Cluster(1, [*NODE_ARGUMENTS, *ALLOW_RECEIVER])) as site, Receiver() as receiver:
        expected = subscriptions(site, receiver)
        for send in (native_api, command_line, python_client, javascript_client, celery, schedule):
            expected.update(send(site))
        for queue in expected:
            site.call('PUT', f'{queue}/expiring?ttl=1209600&copies=false', 'expiring')
        checks.equal('no queue lacks a message with a ttl', [queue for queue in expected if 'expiring' not in contents(site, queue)], [])

        site.node.kill()
        receiver.forget('/down')
        del receiver.replies['/down']
        start_after(site, days=366)

        for queue, bodies in expected.items():
            eventually(lambda: 'expiring' not in contents(site, queue))
            checks.equal(f'after a year, {queue} has {bodies}, and nothing that had a ttl', contents(site, queue), bodies)
        checks.equal('the webhook that was down gets its message', receiver.wait(1, '/down')[0].body, b'feeding')


if __name__ == '__main__':
    main()
    sys.exit(checks.finish())
