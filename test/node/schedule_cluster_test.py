#!/usr/bin/env test/python
"""Schedules on three nodes, and their times against other libraries.
usage: schedule_cluster_test.py [--timing] DRILL...
  failover     boto3 receives each due time once while leaders are killed
  midnight     10 000 schedules are due at once; --timing checks the time that they take, and the cost of waiting
  all_zones    the next times in every zone are those of Python's zoneinfo
  cron_parser  the next times of random expressions are those of cron-parser from npm"""
import concurrent.futures
import datetime
import json
import os
import random
import sys
import time
import zoneinfo

import boto3
import botocore.config
import botocore.exceptions

from support.backup_drills import run_drills
from support.burrow_node import ROOT, TIMING, Checks, Node, latency
from support.manual_pages import run
from support.partitioned import EvenCluster, call_when_led, stats_of
from support.resource_usage import series
from support.scheduled import define, restart_at, schedule_path, set_clock

os.environ.update(AWS_ACCESS_KEY_ID='any', AWS_SECRET_ACCESS_KEY='thing', AWS_DEFAULT_REGION='us-east-1',
                  AWS_EC2_METADATA_DISABLED='true', AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull)
checks = Checks()
check = checks.check


def seconds_of(text):
    return datetime.datetime.fromisoformat(text).timestamp()


def failover():
    with EvenCluster(3, 4, ['--sqs', '127.0.0.1:0']) as cluster:  # the native listener then serves SQS too
        cluster.start()
        config = botocore.config.Config(retries={'total_max_attempts': 1})
        clients = {m: boto3.client('sqs', endpoint_url=f'http://127.0.0.1:{m.http}', config=config) for m in cluster.members}
        url = clients[cluster[0]].create_queue(QueueName='ticks.fifo', Attributes={'FifoQueue': 'true'})['QueueUrl']
        created = define(cluster[1].client(), 'default/ticks.fifo/tick', every=10, message={'body': 'tick', 'group': 'g'})['created']
        path, received = schedule_path('default/ticks.fifo/tick').removeprefix('/v1.0/'), {}

        def receive():
            """A message whose deletion fails comes again with the same id."""
            sqs = next(client for member, client in clients.items() if member.alive())
            try:
                for message in sqs.receive_message(QueueUrl=url, WaitTimeSeconds=1, VisibilityTimeout=3, AttributeNames=['All'],
                                                   MessageAttributeNames=['All']).get('Messages', ()):
                    due = seconds_of(message['MessageAttributes']['scheduled-at']['StringValue'])
                    received[message['MessageId']] = due, int(message['Attributes']['SentTimestamp']) / 1000 - due
                    sqs.delete_message(QueueUrl=url, ReceiptHandle=message['ReceiptHandle'])
            except (botocore.exceptions.ClientError, botocore.exceptions.BotoCoreError):
                time.sleep(0.2)
            return len(received)

        def await_message():
            count = len(received)
            cluster.wait(lambda: receive() > count, 120, 'the next message')

        for seconds_before_due in (0.5, -0.005):
            await_message()
            zone = stats_of(cluster.endpoints, 'default/ticks.fifo')['leader_zone']
            leader = next(member for member in cluster.members if member.zone == zone)
            time.sleep((seconds_of(created) - seconds_before_due - time.time()) % 10)
            leader.kill()
            await_message()
            leader.start()
            cluster.wait(cluster.settled, 120, 'the node to return')
        await_message()
        item = call_when_led(cluster.endpoints, 'PATCH', path, {'paused': True}).json()
        last = seconds_of(item['last']['due'])
        cluster.wait(lambda: receive() and max(received.values())[0] == last, 120, 'the last message')
        numbers = sorted(round((due - seconds_of(created)) / 10, 4) for due, _ in received.values())
        print(f'     due times {numbers}, late by {[round(late, 3) for _, late in received.values()]} s')
        check('no due time has two messages, and none drifts', numbers == sorted({round(number) for number in numbers}))
        check('none is early', all(late > -0.0005 for _, late in received.values()))
        check('messages and misses add up', len(numbers) + item['missed'] == numbers[-1], item)
        check('a new leader is in time for the next run', item['missed'] <= latency(0, len(numbers)), item)
        clients[cluster[2]].delete_queue(QueueUrl=url)
        check('DeleteQueue deletes the schedule', call_when_led(cluster.endpoints, 'GET', path).status == 404)


def midnight():
    accounts, queues, per_queue, due = 100, 10, 10, '2031-01-02T00:00:00Z'
    total = accounts * queues * per_queue
    with EvenCluster(3, 8) as cluster:
        set_clock(cluster.members, '2031-01-01T12:00:00Z')
        cluster.start()

        def fill(account):
            client = cluster[account % 3].client(60)
            for number in range(queues * per_queue):
                define(client, f'a{account}/q{number % queues}/s{number}', '@daily')

        def metric(name, label=''):
            return sum(series(member, name).get(label, 0) for member in cluster.members)

        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(fill, range(accounts)))
        if TIMING:
            time.sleep(70)  # until the shards have forgotten the requests of the gateways
            writes = metric('burrow_log_writes_total')
            time.sleep(15)
            check('idle schedules cost no log entry', 0 < writes == metric('burrow_log_writes_total'))
        for member in cluster.members:
            member.kill()
        due_at = seconds_of(due) - set_clock(cluster.members, '2031-01-01T23:59:35Z')
        for member in cluster.members:
            member.start()
        cluster.wait_until_even()
        time.sleep(max(0, due_at - time.time()))
        begin, client, requests = time.time(), cluster[0].client(60), []

        def all_sent():
            for _ in range(10):
                start = time.monotonic()
                requests.append((client.call('POST', f'/v1.0/other/q{len(requests) % 8}/~raw', b'x').status, time.monotonic() - start))
            return metric('burrow_schedule_runs_total', 'sent') >= total

        cluster.wait(all_sent, 300, 'all runs')
        seconds, slowest = time.time() - min(begin, due_at), max(seconds for _, seconds in requests)
        check(f'{total} schedules run in {seconds:.1f} s', seconds < latency(10, 300))
        check(f'{len(requests)} other requests are served, the slowest in {slowest:.2f} s',
              {status for status, _ in requests} == {201} and slowest < latency(1, 60))
        counts = [queue['visible'] for n in range(accounts) for queue in client.call('GET', f'/v1.0/a{n}?detail=full').json()]
        check('each has sent one message', counts == [per_queue] * (accounts * queues))


def all_zones():
    """Zone files list their transitions until 2037, and give a rule for the later ones."""
    zoneinfo.reset_tzpath(['/usr/share/zoneinfo'])  # the node's, because Python may bring another version
    zoneinfo.ZoneInfo.clear_cache()
    with Node() as node:
        for year in (2031, 2040):
            restart_at(node, f'{year}-01-01T00:00:00Z')
            client, wrong = node.client(), []
            zones = sorted(zoneinfo.available_timezones() - {'Factory', 'localtime'})
            for zone in zones:
                times = define(client, 'shop/q/s', '0 12 15 1,7 *', time_zone=zone)['next']
                local = [datetime.datetime.fromisoformat(due).astimezone(zoneinfo.ZoneInfo(zone)) for due in times]
                if [f'{at:%Y-%m-%d %H:%M}' for at in local] != [f'{year}-01-15 12:00', f'{year}-07-15 12:00', f'{year + 1}-01-15 12:00']:
                    wrong.append((zone, times))
            check(f'{len(zones)} zones have the right offsets in {year}', len(zones) > 300 and not wrong, wrong)


def random_field(chance, low, high, names):
    """cron-parser refuses items that overlap. It also adds Sunday to any range of weekdays that ends at 7, even if the
    step passes over it, as in 4-7/2 and 5/4. Neither is drawn."""
    def value(number):
        return chance.choice((str.lower, str.upper))(names[number - low]) if number - low < len(names) and chance.random() < 0.4 else number

    def item(first, last):
        step = 1 if last == high == 7 else chance.randint(1, 5)
        return chance.choice((f'{value(first)}', f'{value(first)}-{value(last)}', f'{first}-{last}/{step}'))

    if chance.random() < 0.5:
        start = 0 if high == 7 else chance.randint(low, high - 1)
        return chance.choice(('*', '*', f'*/{chance.randint(2, high)}', f'{start}/{chance.randint(2, high)}'))
    numbers = range(low, high + 1) if high != 7 else chance.choice((range(7), range(1, 8)))
    limits = sorted(chance.sample(numbers, 2 * chance.randint(1, 3)))
    return ','.join(item(*limits[n:n + 2]) for n in range(0, len(limits), 2))


def cron_parser():
    folder = ROOT + '/build/cron-parser'
    if not os.path.isdir(folder + '/node_modules/cron-parser'):
        run('npm', 'install', '--prefix', folder, '--no-audit', '--no-fund', 'cron-parser@5.4.0', timeout=240, check=True)
    fields = ((0, 59, ()), (0, 23, ()), (1, 31, ()), (1, 12, 'jan feb mar apr may jun jul aug sep oct nov dec'.split()),
              (0, 7, 'sun mon tue wed thu fri sat'.split()))
    script = '''const {CronExpressionParser} = require("cron-parser");
        console.log(JSON.stringify(JSON.parse(require("fs").readFileSync(process.argv[1])).map(([text, currentDate]) => {
          try { return CronExpressionParser.parse(text, {currentDate, tz: "UTC"}).take(3).map(time => time.toISOString()); }
          catch { return []; }
        })))'''
    chance, cases, found = random.Random(55), [], []
    with Node(arguments=['--limits-schedules', '0']) as node:
        for start in ('2031-12-31T23:58:00Z', '2032-02-28T11:17:00Z', '2033-08-31T07:44:00Z'):
            restart_at(node, start)
            client = node.client()
            for number in range(700):
                text = ' '.join(random_field(chance, *field) for field in fields)
                path = schedule_path(f'shop/q/{number}')
                response = client.call('PUT', path, {'cron': text, 'message': {}})
                item = response.json() if response.status != 400 else {'created': start, 'next': []}
                if not item.get('last'):
                    cases.append((text, item['created']))
                    found.append(item['next'])
                client.call('DELETE', path)
        with open(node.scratch + '/cases.json', 'w', encoding='ascii') as file:
            json.dump(cases, file)
        expected = json.loads(run('node', '-e', script, node.scratch + '/cases.json', cwd=folder, check=True, timeout=600).stdout)
    wrong = [(case, ours, theirs) for case, ours, theirs in zip(cases, found, expected, strict=True) if ours != theirs]
    check(f'{len(cases)} expressions have the times of cron-parser', sum(map(bool, found)) > 2000 and not wrong, (len(wrong), wrong[:8]))


if __name__ == '__main__':
    sys.argv = [word for word in sys.argv if word != '--timing']
    sys.exit(run_drills(checks, [failover, midnight, all_zones, cron_parser], []))
