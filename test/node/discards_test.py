#!/usr/bin/env test/python
"""Discarded messages are counted and shown everywhere: on one node and on three.
usage: discards_test.py [--full]     --full adds the three nodes, and what takes a minute
"""
import sys

from support.backup_drills import as_json, call
from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Client, Node
from support.cli_run import cli
from support.waiting import wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver
from support.zone_cluster import metric

checks = Checks()
check = checks.check
FULL = '--full' in sys.argv
TOTAL, UNEXPECTED = 'burrow_queue_discarded_messages_total', 'burrow_queue_unexpected_discard_age_seconds'


def send(node, queue, count, ttl):
    messages = [{'body': 'x', 'ttl': ttl}] * count
    assert call(node, 'POST', queue + '/~messages', {'messages': messages}).json()['failed'] == 0


def discarded(node, queue):
    """The reasons with a count."""
    return {reason: n for reason, n in call(node, 'GET', queue + '/~stats').json()['discarded'].items() if n}


def becomes(name, measure, wanted):
    wait(lambda: measure() == wanted, f'{name}: {wanted}')
    check(name, True)


def listed(node, query=''):
    return [row['queue'] for row in Client(node.admin).call('GET', '/admin/v1/queues' + query).json()['queues']]


def warnings(node, kind):
    findings = Client(node.admin).call('GET', '/admin/v1/doctor').json()['findings']
    return sorted(one['object'] for one in findings if one['check'] == kind)


def log_lines(node, text):
    return [line for line in node.log_tail(1 << 20).splitlines() if text in line]


def discard_in_every_way(node, receiver):
    """Returns the id of the failing subscription."""
    send(node, 'shop/plain', 3, ttl=1)
    call(node, 'PUT', 'shop/ticks/~settings', {'max_messages': 2, 'overflow': 'drop_oldest'})
    for _ in range(6):
        send(node, 'shop/ticks', 1, ttl=0)
    call(node, 'PUT', 'shop/wide/~settings', {'partitions': 4})
    for _ in range(8):
        send(node, 'shop/wide', 5, ttl=1)
    call(node, 'PUT', 'shop/saved/~settings', {'dead_letter': {'queue': 'dead', 'max_claims': 5, 'expired': True}})
    send(node, 'shop/saved', 2, ttl=1)
    receiver.replies['/broken'] = 500
    hook = call(node, 'POST', 'shop/feed/~subscriptions', {'url': receiver.url('/broken'), 'max_attempts': 1, 'max_backlog': 10}).json()['id']
    call(node, 'POST', 'shop/feed/~subscriptions', {'url': receiver.url('/working'), 'max_attempts': 1})
    send(node, 'shop/feed', 2, ttl=1)
    return hook


def counts(node, hook):
    for queue, wanted in (('plain', {'expired': 3}), ('ticks', {'dropped': 4}), ('wide', {'expired': 40}),
                          ('feed', {'expired': 2}), (f'feed@{hook}', {'given_up': 2})):
        becomes(f'~stats of {queue}', lambda queue=queue: discarded(node, 'shop/' + queue), wanted)
    becomes('the metric has them all, and no dead letter or delivered copy', lambda: metric(node, TOTAL), 51)


def reports(node, hook):
    check('a delivery queue names its source', metric(node, TOTAL, source='feed', subscription=hook, reason='given_up') == 2)
    page = Client(node.admin).call('GET', '/metrics').body.decode()
    alerting = {line.split('queue="')[1].split('"')[0] for line in page.splitlines() if line.startswith(UNEXPECTED)}
    check('a feeding or dropping queue raises no alert', alerting == {'plain', 'wide', f'feed@{hook}'}, alerting)
    becomes('doctor names the same queues', lambda: warnings(node, 'discarded'),
            [f'shop/feed@{hook} (subscription {hook} of feed)', 'shop/plain', 'shop/wide'])
    check('a queue that is gone is listed only on request',
          'plain' not in listed(node) and 'plain' in listed(node, '?where=discarded'))
    becomes('the log names the queue', lambda: len(log_lines(node, 'queue shop/plain discarded 3 messages (3 expired)')), 1)
    done = cli(node, 'queue', 'why', 'shop/plain', 'lost')
    check('queue why explains a missing message', done.returncode != 0 and '3 expired' in done.stderr, done.stderr)
    done = cli(node, 'queue', 'history', 'shop/wide')
    check('queue history', 'DISCARDED' in done.stdout and '40 expired' in done.stdout, done.stdout)
    becomes('and its series', lambda: as_json(node, 'queue', 'history', 'shop/wide')['series']['discarded'][-1], 40)
    done = cli(node, 'queue', 'show', 'shop/plain')
    check('queue show', '3 messages expired' in done.stdout, done)


def rate_limit(node):
    call(node, 'PUT', 'noisy/ticks/~settings', {'max_messages': 1, 'overflow': 'drop_oldest'})
    for _ in range(21):
        send(node, 'noisy/ticks', 1, ttl=0)
    check('20 discards cause few lines', 1 <= len(log_lines(node, 'noisy/ticks discarded')) <= 3, node.log_tail())


def rest_is_logged(node):
    lines = log_lines(node, 'noisy/ticks discarded')
    check('the rest follows within a minute', sum(int(line.split(' discarded ')[1].split()[0]) for line in lines) == 20, lines)


def warning(node):
    """A message with a ttl of 75 s is in danger for 15 s, which is longer than the survey of queues may take."""
    call(node, 'POST', 'late/feed/~subscriptions', {'queue': 'copies'})
    for queue in ('jobs', 'feed'):
        call(node, 'PUT', f'late/{queue}/first?ttl=75')
    check('a new message causes no warning', warnings(node, 'expiring') == [])
    becomes('the metric starts at half of the ttl', lambda: metric(node, 'burrow_queue_oldest_ttl_used_ratio') >= 0.5, True)
    becomes('doctor warns, but not of a feeding queue', lambda: warnings(node, 'expiring'), ['late/jobs'])
    done = cli(node, 'queue', 'why', 'late/jobs', 'first')
    check('so does queue why', '% of its ttl' in done.stdout, done)
    check('and the list', listed(node, '?where=expiring') == ['jobs'])


def removal(node):
    call(node, 'DELETE', 'shop/ticks?match_hidden=true')
    check('a purge keeps the counts', discarded(node, 'shop/ticks') == {'dropped': 4})
    for queue in ('plain', 'wide'):
        call(node, 'DELETE', f'shop/{queue}/~settings?purge=true')
        check(f'deleting {queue} erases them', discarded(node, 'shop/' + queue) == {})
    assert cli(node, 'tenant', 'create', 'leaving').returncode == 0
    send(node, 'leaving/jobs', 1, ttl=1)
    wait(lambda: metric(node, TOTAL, account='leaving') == 1, 'the expiry')
    check('counts use no quota', call(node, 'GET', 'leaving/~limits').json()['queues']['used'] == 0)
    done = cli(node, 'tenant', 'delete', 'leaving', '--yes')
    check('deleting a tenant erases them', done.returncode == 0 and discarded(node, 'leaving/jobs') == {}, done.stderr)


def one_node():
    with Receiver() as receiver, Node(arguments=ALLOW_RECEIVER) as node:
        node.host = '127.0.0.1'
        node.start()
        hook = discard_in_every_way(node, receiver)
        counts(node, hook)
        reports(node, hook)
        node.kill()
        node.start()
        counts(node, hook)
        removal(node)
        rate_limit(node)
        if FULL:
            warning(node)  # which takes a minute
            rest_is_logged(node)


def three_nodes():
    with Receiver() as receiver, Cluster(arguments=ALLOW_RECEIVER) as c:
        c.form()
        c.wait(c.settled, 120, 'three voters')
        hook = discard_in_every_way(c[0], receiver)
        becomes('the leaders report each discard once', lambda: sum(metric(c[i], TOTAL) for i in range(3)), 51)
        c[0].kill()
        becomes('and so do their successors', lambda: metric(c[1], TOTAL) + metric(c[2], TOTAL), 51)
        for member in (c[1], c[2]):
            check(f'~stats on {member.name}', discarded(member, 'shop/wide') == {'expired': 40}
                  and discarded(member, f'shop/feed@{hook}') == {'given_up': 2})
            becomes(f'the list on {member.name}', lambda member=member: len(listed(member, '?where=discarded')), 5)


def main():
    one_node()
    if FULL:
        three_nodes()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
