#!/usr/bin/env test/python
"""What groups do to each other on one node: how long a message of a quiet group waits beside a deep one while all workers are
busy; what a take costs after most of its group was deleted by name, and behind a deep group that is held back.

usage: test/bench/groups.py [--messages 1000000] [--only quiet|deleted|blocked]
"""
import argparse
import statistics
import threading
import time

from support.burrow_node import Client, Node
from bodies import json_body

QUEUE = '/v1.0/bench/groups'
BODY = json_body(100)
BATCH = 100
CONNECTIONS = 8
WORKERS = 8
JOB = 0.05
QUIET_MESSAGES = 40
TAKES = 100


def good(answer, *wanted):
    if answer.status not in wanted:
        raise RuntimeError(f'{answer.status} {answer.body[:200]!r}')
    return answer


def all_at_once(count, work):
    """Runs work(n) for each n below `count` over a few connections, and says what went wrong."""
    wrong = []

    def some(first):
        client = Client(port)
        try:
            for n in range(first, count, CONNECTIONS):
                if good(work(client, n), 200).json()['failed']:
                    raise RuntimeError('some of a batch failed')
        except Exception as e:  # pylint: disable=broad-except
            wrong.append(e)

    port = all_at_once.port
    threads = [threading.Thread(target=some, args=(n,)) for n in range(CONNECTIONS)]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    if wrong:
        raise wrong[0]


def fill(group, count, queue=QUEUE):
    """With messages of one group, or, where its name ends with a dash, of a thousand."""
    def send(client, n):
        numbers = range(n * BATCH, (n + 1) * BATCH)
        messages = [{'id': f'{group}{k:08}', 'group': f'{group}{k % 1000}' if group.endswith('-') else group, 'ttl': 0,
                     'body': BODY} for k in numbers]
        return client.call('POST', queue + '/~messages', {'messages': messages})
    all_at_once(count // BATCH, send)


def quiet(node, count):
    """Milliseconds from sending a message of the quiet group to its delivery, beyond the length of one job."""
    client = Client(node.http)
    good(client.call('PUT', QUEUE + '/~settings', {'groups': 'fair'}), 201)
    fill('loud', count)
    done, delivered = threading.Event(), {}

    def worker():
        mine = Client(node.http)
        while not done.is_set():
            got = good(mine.call('POST', QUEUE + '?limit=1&hide=60&detail=full'), 200).json()[0]
            now = time.monotonic()
            if got['id'].startswith('quiet'):
                delivered[got['id']] = now
            time.sleep(JOB)
            good(mine.call('DELETE', f'{QUEUE}/{got["id"]}?receipt={got["receipt"]}'), 204)

    workers = [threading.Thread(target=worker) for _ in range(WORKERS)]
    for w in workers:
        w.start()
    sent = {}
    for n in range(QUIET_MESSAGES):
        time.sleep(JOB * 1.7)  # the last one is done by then
        name = f'quiet{n}'
        sent[name] = time.monotonic()
        good(client.call('PUT', f'{QUEUE}/{name}', b'x', {'Burrow-Group': 'quiet'}), 201)
    end = time.monotonic() + 10
    while len(delivered) < QUIET_MESSAGES and time.monotonic() < end:
        time.sleep(JOB)
    done.set()
    for w in workers:
        w.join()
    waits = [(delivered[name] - at - JOB) * 1000 for name, at in sent.items()]
    print(f'a message of a quiet group beside {count} of another, {WORKERS} workers busy: waits one job '
          f'{statistics.median(waits):+.1f} ms (median), {max(waits):+.1f} ms (longest)', flush=True)


def deleted(node, count):
    """Milliseconds of the first takes from a group of which nearly all was deleted by name, in each mode."""
    client = Client(node.http)
    for mode in ('fifo', 'fair'):
        good(client.call('PUT', QUEUE + '/~settings', {'groups': mode}), 201, 200)
        fill('one', count + BATCH)

        def remove(c, n):  # all but the first and the last hundred
            names = [{'id': f'one{n * BATCH + k:08}'} for k in range(BATCH)]
            return c.call('POST', QUEUE + '/~ack', {'messages': names[1:] if n == 0 else names})
        all_at_once(count // BATCH, remove)
        times = []
        for _ in range(3):
            began = time.monotonic()
            got = good(client.call('POST', QUEUE + '?limit=1&hide=60&detail=full'), 200).json()[0]
            taken = time.monotonic()
            good(client.call('DELETE', f'{QUEUE}/{got["id"]}?receipt={got["receipt"]}'), 204)
            times += [(taken - began) * 1000, (time.monotonic() - taken) * 1000]
        print(f'{mode}, after {count} of a group were deleted by name: longest take {max(times[::2]):.1f} ms, '
              f'longest acknowledgement {max(times[1::2]):.1f} ms', flush=True)
        good(client.call('DELETE', QUEUE + '?match_hidden=true'), 204)


def blocked(node, count):
    """What a take of ten costs behind so many messages whose group is held back, beside one behind a hundred."""
    client, times = Client(node.http), {count: [], BATCH: []}
    for deep in times:
        queue = f'{QUEUE}{deep}'
        good(client.call('PUT', queue + '/~settings', {'groups': 'fifo'}), 201)
        fill('stuck', deep, queue)
        good(client.call('POST', queue + '?limit=1&hide=3600'), 204)
        fill('free-', TAKES * 10, queue)
    for _ in range(TAKES):
        for deep, taken in times.items():
            began = time.monotonic()
            got = good(client.call('POST', f'{QUEUE}{deep}?limit=10&hide=3600&detail=full'), 200).json()
            taken.append((time.monotonic() - began) * 1000)
            if len(got) != 10 or any(m['group'] == 'stuck' for m in got):
                raise RuntimeError(f'took {got}')
    deep, shallow = (statistics.median(t) for t in times.values())
    print(f'take ten behind {count} messages that are held back: {deep:.2f} ms, {deep / shallow:.2f} x behind {BATCH}',
          flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--messages', type=int, default=1000000, help='that are deleted, or held back')
    parser.add_argument('--only', choices=('quiet', 'deleted', 'blocked'))
    flags = parser.parse_args()
    for name, measure, count in (('quiet', quiet, 100000), ('deleted', deleted, flags.messages),
                                 ('blocked', blocked, flags.messages)):
        if flags.only in (None, name):
            with Node() as node:
                node.start()
                all_at_once.port = node.http
                measure(node, count)


if __name__ == '__main__':
    main()
