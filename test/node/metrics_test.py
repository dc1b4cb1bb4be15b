#!/usr/bin/env test/python
"""The metrics of queues, accounts, the cluster and the process. With --timing it also measures a scrape of 100 000 queues.
usage: metrics_test.py [--timing]
"""
import re
import subprocess
import sys
import time

from support.backup_drills import call
from support.burrow_cluster import Cluster
from support.burrow_node import TIMING, Checks, Client, Node
from support.cli_run import remote
from support.waiting import eventually, wait
from support.zone_cluster import metric

checks = Checks()
MERGE = {'Content-Type': 'application/merge-patch+json'}


def page(port):
    return Client(port).call('GET', '/metrics').body.decode()


def becomes(name, measure, wanted):
    wait(lambda: measure() == wanted, f'{name}: {wanted}')
    checks.check(name, True)


def queues(node):
    client = node.client()
    for i in range(3):
        client.call('PUT', f'/v1.0/shop/orders/m{i}', b'12345')
    client.call('PUT', '/v1.0/shop/orders/later?hide=600', b'x')
    client.call('POST', '/v1.0/shop/orders?limit=1&hide=600')
    becomes('depth by state', lambda: [metric(node, 'burrow_queue_messages', queue='orders', state=state)
                                       for state in ('visible', 'delayed', 'claimed')], [2, 1, 1])
    checks.check('age, rates and the account', 0 < metric(node, 'burrow_queue_oldest_visible_age_seconds') < 600
                 and metric(node, 'burrow_queue_last_minute_messages', event='inserted') == 4
                 and metric(node, 'burrow_account_messages', account='shop') == 4
                 and metric(node, 'burrow_http_insert_seconds_count') == 4)
    client.call('DELETE', '/v1.0/shop/orders?match_hidden=true')
    becomes('an emptied queue reports 0', lambda: 'queue="orders",state="visible"} 0' in page(node.admin), True)

    client.call('PATCH', '/v1.0/shop/jobs/~settings', '{"dead_letter": {"queue": "dead", "max_claims": 1}}', MERGE)
    client.call('PUT', '/v1.0/shop/jobs/poison', b'x')
    client.call('POST', '/v1.0/shop/jobs?hide=1')
    becomes('dead letters', lambda: metric(node, 'burrow_queue_dead_letters', queue='dead'), 1)

    client.call('PUT', '/v1.0/a%22b/c%5C%C3%A9/1', b'x')
    becomes('names are escaped', lambda: r'account="a\"b",queue="c\\é"' in page(node.admin), True)
    lint = subprocess.run(['promtool', 'check', 'metrics'], input=page(node.admin), capture_output=True, text=True)
    checks.check('promtool accepts the page', lint.returncode == 0, lint.stdout + lint.stderr)
    public = page(node.http)
    checks.check('an anonymous client sees no names', 'account="' not in public and '\nburrow_shards_led ' in public)


def limits(node):
    client = node.client()
    for i in range(8):
        client.call('PUT', f'/v1.0/many/q{i}/1', b'x')
    becomes('queues beyond metrics.queues are counted', lambda: metric(node, 'burrow_queues_omitted'), 6)
    names = re.findall(r'^burrow_queue_bytes\{account="(.*?)",queue', page(node.admin), re.M)
    checks.check('every account keeps a queue', len(names) == 4 and len(set(names)) == 3, names)
    checks.check('accounts beyond metrics.accounts are summed up', metric(node, 'burrow_account_messages') == 10
                 and metric(node, 'burrow_account_messages', account='~other') == 1)
    client.call('PATCH', '/v1.0/many/q0/~settings', '{"max_messages": 1}', MERGE)
    checks.check('rejected requests are counted by account', client.call('PUT', '/v1.0/many/q0/2', b'x').status == 429
                 and metric(node, 'burrow_account_refused_total', account='many', reason='limit') == 1)


def rejected_jobs(worker, nodes):
    """No scrape runs while the queue has a message."""
    def is_reported():
        call(worker, 'POST', 'shop/mail/~messages', {'messages': [{'body': 'x'}] * 3})
        jobs = call(worker, 'POST', 'shop/mail?limit=10&hide=600&detail=full').json()
        call(worker, 'POST', 'shop/mail/~ack',
             {'messages': [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'reject'} for job in jobs]})
        return sum(metric(node, 'burrow_queue_health', queue='mail', state='failing') for node in nodes) == 1

    for queue in ('idle', 'mail'):
        call(worker, 'PUT', f'shop/{queue}/~settings', {'dead_letter': {'queue': 'mail-dead', 'max_claims': 5}})
    checks.check('an empty queue whose jobs are all rejected is failing', eventually(is_reported, 30, 0.5))
    checks.check('an idle empty queue has no series', all('queue="idle"' not in page(node.admin) for node in nodes))


def process(node):
    checks.check('process and version', abs(metric(node, 'process_start_time_seconds') - time.time()) < 600
                 and metric(node, 'process_resident_memory_bytes') > 1e6 and metric(node, 'burrow_build_info') == 1
                 and 0 < metric(node, 'process_open_fds') < metric(node, 'process_max_fds'))
    df = int(re.search(r'\d+', subprocess.check_output(['df', '--output=pcent', node.data], text=True))[0])
    admin = Client(node.admin)
    disk = next(f for f in admin.call('GET', '/admin/v1/doctor').json()['findings'] if f['check'] == 'disk')
    load = admin.call('GET', '/admin/v1/load').json()['nodes'][0]['load']
    shown = [100 * metric(node, 'burrow_disk_used_ratio'), int(re.search(r'(\d+) % used', disk['evidence'])[1]),
             100 * load['disk_used'] / (load['disk_used'] + load['disk_free'])]
    checks.check('disk use agrees with df', all(abs(one - df) <= 2 for one in shown), (df, shown))


def cluster():
    with Cluster(3, ['--shards', '8']) as c:
        def total(name, **labels):
            return sum(metric(m, name, **labels) for m in c.members if m.alive())

        c.form()
        c.wait(c.settled, 120, 'the cluster to form')
        for i in range(24):
            wait(lambda: c[i % 3].client().call('PUT', f'/v1.0/a{i % 4}/q{i}/1', b'x').status < 300, 'an insert')
        becomes('a sum over three nodes counts each message once',
                lambda: (total('burrow_queue_messages'), total('burrow_account_messages')), (24, 24))
        becomes('all nodes see a healthy cluster', lambda: total('burrow_cluster_can_lose', failure='zone'), 3)
        c[2].kill()
        becomes('the new leaders report the queues of a killed node',
                lambda: (total('burrow_queue_messages'), total('burrow_nodes', state='down'),
                         total('burrow_shards_under_replicated'), total('burrow_shards_without_leader')), (24, 2, 18, 0))
        counts = set()
        for shard in range(1, 9):
            for member in c[0], c[1]:
                remote(c[0], 'shard', 'transfer-leader', str(shard), '--to', member.name)
                counts.add(c[0].admin_client().call('GET', '/admin/v1/status').json()['cluster']['short_of_replicas'])
        checks.equal('the status has the same count while leaders change', counts - {None}, {9})
        rejected_jobs(c[0], [c[0], c[1]])
        c[1].kill()
        becomes('with two nodes dead, no shard has a leader',
                lambda: (total('burrow_shards_without_leader'), total('burrow_nodes', state='down')), (9, 2))


def many_queues(count=100_000):
    with Node(arguments=['--limits-queues', str(count)]) as node:
        node.host = '127.0.0.1'
        node.start()
        for account in range(10):
            urls = f'http://127.0.0.1:{node.http}/v1.0/a{account}/q[1-{count // 10}]/1'
            curl = subprocess.run(['curl', '-sS', '--parallel', '-X', 'PUT', '-d', 'x', '-w', '%{http_code}\\n', urls],
                                  capture_output=True, text=True)
            failures = [line for line in curl.stdout.splitlines() if line != '201']
            checks.check(f'account {account}: every insert succeeds', curl.returncode == 0 and not failures,
                         str(failures[:1])[:300] + curl.stderr[:300])
        seconds, begin = [], time.monotonic()

        def scrape():
            before = time.monotonic()
            text = page(node.admin)
            seconds.append(time.monotonic() - before)
            return text if f'\nburrow_queues_omitted {count - 1000}\n' in text else None

        text = wait(scrape, 'all queues to be listed')
        listed = time.monotonic() - begin
        for _ in range(20):
            scrape()
        print(f'{count} queues: listed in {listed:.2f} s; {len(text)} bytes; slowest of {len(seconds)} scrapes '
              f'{max(seconds):.3f} s, median {sorted(seconds)[len(seconds) // 2]:.3f} s')
        checks.check('a scrape takes less than a second', max(seconds) < 1, seconds)


def main():
    with Node(arguments=['--http-metrics', 'true', '--metrics-queues', '4', '--metrics-accounts', '2']) as node:
        node.host = '127.0.0.1'
        node.start()
        queues(node)
        limits(node)
        process(node)
    cluster()
    if TIMING:
        many_queues()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
