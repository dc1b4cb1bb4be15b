#!/usr/bin/env test/python
"""Redrives and purges by age through restarts, on plain and partitioned queues; dry runs, and why a task fails.

usage: tasks_test.py [--full] [DRILL...]
"""
import signal
import sys
import time

from support import releases
from support.backup_drills import as_json, offline, run_drills
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Checks
from support.cli_run import cli
from support.partitioned import call_when_led
from support.ports import free_ports
from support.waiting import wait

checks = Checks()
SHARDS = ['--shards', '6']


class Shop:
    """The account `shop`, through any node of a cluster."""

    def __init__(self, cluster):
        self.cluster, self.endpoints = cluster, [m.endpoint for m in cluster.members]

    def call(self, method, path, body=None):
        return call_when_led(self.endpoints, method, 'shop/' + path, body)

    def fill(self, queue, count, partitions=1):
        self.call('PATCH', f'{queue}/~settings', {'partitions': partitions})
        for first in range(0, count, 100):
            batch = [{'id': f'{queue}{n}', 'body': 'x'} for n in range(first, min(count, first + 100))]
            self.call('POST', f'{queue}/~messages', {'messages': batch})

    def dead_letters(self, source, count, dead):
        self.fill(source, count)
        self.call('PATCH', f'{source}/~settings', {'dead_letter': {'queue': dead, 'max_claims': 1}})
        expected = self.visible(dead) + count
        for _ in range(0, count, 100):
            held = self.call('POST', f'{source}?limit=100&hide=600&detail=full').json()
            self.call('POST', f'{source}/~extend',
                      {'hide': 0, 'messages': [{'id': m['id'], 'receipt': m['receipt']} for m in held]})
        wait(lambda: self.visible(dead) == expected, 'the dead letters')

    def visible(self, queue):
        return self.call('GET', f'{queue}/~stats').json()['visible']

    def redrive(self, queue, **body):
        response = self.call('POST', f'{queue}/~redrive', body)
        assert response.status == 202, response.body
        return f'{queue}/~tasks/{response.json()["task"]}'

    def task(self, path):
        return self.call('GET', path).json()

    def ended(self, path):
        return wait(lambda: (task := self.task(path)).get('state') != 'running' and task, f'{path} to end')

    def restart(self, member, number=signal.SIGKILL):
        member.kill(number)
        member.start()
        self.cluster.wait(member.ready, 60, f'{member.name} to be ready')


def outcome(task):
    return task.get('state'), task.get('moved'), task.get('skipped'), task.get('failed')


def restarts(shop):
    shop.fill('wide', 300, partitions=4)
    shop.dead_letters('mail', 100, 'dead')
    shop.dead_letters('sms', 20, 'dead')
    began = time.monotonic()
    wide = shop.redrive('wide', to='narrow', max_per_second=150)
    mail = shop.redrive('dead', **{'from': 'mail'}, max_per_second=50)
    sms = shop.redrive('dead', **{'from': 'sms'}, max_per_second=1000)
    wait(lambda: shop.task(wide)['moved'] > 0, 'the first move')
    waiting, before = shop.task(sms), shop.task(mail)
    checks.check('a second selective redrive waits', before['state'] == 'done' or waiting['moved'] == 0, waiting)
    for member in shop.cluster.members:
        shop.restart(member)
    checks.check('a redrive from partitions survives kill -9', outcome(shop.ended(wide)) == ('done', 300, 0, 0)
                 and (shop.visible('wide'), shop.visible('narrow')) == (0, 300), shop.task(wide))
    checks.check('and keeps its rate', time.monotonic() - began > 1.9)
    checks.check('so do selective ones', [shop.ended(one).get('moved') for one in (mail, sms)] == [100, 20]
                 and [shop.visible(queue) for queue in ('dead', 'mail', 'sms')] == [0, 100, 20], shop.task(mail))
    checks.check('each is listed once', [len(shop.task(f'{queue}/~tasks')) for queue in ('wide', 'dead')] == [1, 2])


def purge(shop):
    first, last = shop.cluster[0], shop.cluster[-1]
    shop.fill('old', 3000, partitions=3)
    order = {'account': 'shop', 'queue': 'old'}
    task = first.admin_client().call('POST', '/admin/v1/purge', order).json()['task']['task']
    first.kill()
    shop.restart(first)
    shop.call('PUT', 'old/new', b'x')

    def ended():
        listed = last.ask('/admin/v1/purge')
        return listed and all(one['state'] != 'running' for one in listed['tasks']) and listed
    found = [(one['task'], one['state'], one['removed']) for one in wait(ended, 'the purge')['tasks']]
    checks.check('a purge survives its node, and spares newer messages',
                 found == [(task, 'done', 3000)] and shop.visible('old') == 1, found)
    cancelled = last.admin_client().call('POST', '/admin/v1/purge', {'cancel': task})
    checks.check('any node finds it by its name', cancelled.status == 200, cancelled.body)


def changes(shop):
    shop.fill('slow', 80, partitions=2)
    path = shop.redrive('slow', to='out', max_per_second=40)
    shop.call('PATCH', 'slow/~settings', {'partitions': 4})
    wait(lambda: shop.task(path)['moved'] > 45, 'the second partition')
    cancelled = shop.call('DELETE', path).json()
    rest = shop.ended(shop.redrive('slow', to='out', max_per_second=1000))
    checks.check('a cancelled task and the next one move each message once, after the queue grew',
                 cancelled['state'] in ('cancelled', 'done') and shop.task(path)['moved'] + rest['moved'] == 80
                 and shop.visible('out') == 80, (shop.task(path), rest))
    shop.fill('gone', 40, partitions=3)
    path = shop.redrive('gone', to='out', max_per_second=1)
    shop.call('DELETE', 'gone/~settings?purge=true')
    shop.fill('gone', 30, partitions=3)
    checks.check('deleting a queue deletes its task', shop.call('GET', path).status == 404)
    checks.check('and a new queue of its name has its own',
                 outcome(shop.ended(shop.redrive('gone', to='new', max_per_second=1000))) == ('done', 30, 0, 0))


def reports(shop):
    node = shop.cluster[0]
    shop.fill('some', 4)
    shop.call('PUT', 'taken/some0', b'x')
    shop.call('POST', 'some/some1?hide=600')
    words = ('queue', 'redrive', 'shop/some', '--to', 'taken')
    forecast, real = cli(node, *words, '--dry-run'), cli(node, *words, '--wait')
    checks.check('a dry run knows which ids are in use', '2 would move, 2 would stay' in forecast.stdout, forecast)
    checks.check('--wait exits with 8 if messages stay', (real.returncode, real.stdout) ==
                 (8, 'done: 2 moved, 2 skipped, 0 failed\n') and 'still in the queue' in real.stderr, real)
    checks.check('or an id is unknown', 'did not exist' in cli(node, *words, '--id', 'none', '--wait').stderr)

    rule = {'url': f'http://127.0.0.1:{free_ports(1)[0]}/closed', 'max_attempts': 1, 'dead_letter': 'failed'}
    subscription = shop.call('POST', 'hooks/~subscriptions', rule)
    assert subscription.status == 201, subscription.body
    name = subscription.json()['id']
    shop.call('PUT', 'hooks/m', b'x')
    wait(lambda: shop.visible('failed') == 1, 'a failed delivery')
    shop.call('DELETE', f'hooks/~subscriptions/{name}')
    words = ('queue', 'redrive', 'shop/failed')
    for more in (['--dry-run'], []):
        refused = cli(node, *words, '--to', f'hooks@{name}', *more)
        checks.check(f'a redrive {more} to a deleted subscription is refused',
                     refused.returncode == 3 and 'subscription' in refused.stderr, refused)
    for more in ('--dry-run', '--wait'):
        failed = cli(node, *words, more)
        checks.check(f'{more} says why messages cannot return', failed.returncode == 1 and 'deleted' in failed.stderr, failed)
    checks.check('and so does the list of tasks', 'deleted' in shop.task('failed/~tasks')[0].get('error', '')
                 and 'deleted' in cli(node, 'queue', 'tasks', 'shop/failed').stderr and shop.visible('failed') == 1)


def one_node():
    with Cluster(1, [*SHARDS, '--webhooks-allow', '127.0.0.1/32']) as cluster:
        cluster.grow()
        for case in (restarts, purge, changes, reports):
            case(Shop(cluster))


def three_nodes():
    with Cluster(3, SHARDS) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 90, 'the cluster')
        for case in (restarts, purge, changes):
            case(Shop(cluster))


def restored():
    with Cluster(1, SHARDS) as old, Cluster(1) as new:
        old.grow()
        shop, target = Shop(old), old.directory + '/backups'
        shop.fill('wide', 400, partitions=4)
        path = shop.redrive('wide', to='narrow', max_per_second=40)
        wait(lambda: shop.task(path)['moved'] > 130, 'a part to run')
        as_json(old[0], 'backup', 'create', target)
        old[0].kill()
        restore = offline('restore', '--from', target, '--data', new[0].data)
        assert restore.returncode == 0, restore.stderr
        new.grow()
        shop = Shop(new)
        checks.check('a task continues in a restored cluster', outcome(shop.ended(path)) == ('done', 400, 0, 0)
                     and (shop.visible('wide'), shop.visible('narrow')) == (0, 400), shop.task(path))


def from_old_release():
    """0.2.0 ran such a redrive from memory, and stored only its steps."""
    with Cluster(1, SHARDS) as cluster:
        node, shop = cluster[0], Shop(cluster)
        node.program = releases.program('0.2.0', [])
        cluster.grow()
        shop.fill('wide', 90, partitions=3)
        shop.redrive('wide', to='narrow', max_per_second=10)
        wait(lambda: shop.visible('narrow') > 0, 'the first move')
        node.program = BINARY
        shop.restart(node)
        wait(lambda: all(task['state'] != 'running' for task in shop.task('wide/~tasks')), 'the stored steps to end')
        checks.check('the redrive has stopped with its node', shop.visible('wide') > 0)
        shop.ended(shop.redrive('wide', to='narrow'))
        checks.equal('and another one moves the rest', (shop.visible('wide'), shop.visible('narrow')), (0, 90))


if __name__ == '__main__':
    sys.exit(run_drills(checks, [one_node], [three_nodes, restored, from_old_release]))
