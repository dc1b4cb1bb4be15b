#!/usr/bin/env -S test/python --debian
"""What the dashboard costs with 100 000 queues: an answer, the page, and the node beside an open one.

usage: dashboard.py [QUEUES]     Selenium is Debian's, and so is known to Debian's Python
"""
import statistics
import sys
import time
from datetime import datetime, timezone

from support.browser import Browser
from support.burrow_node import Client, Node
from workloads import bench, cpu_seconds, resident, sound

MIB, WATCHED_S = 2**20, 20
QUIET_S = 65  # rates are those of the last minute
LISTS = ('sort=visible', 'sort=growth&where=growing', 'sort=oldest&after=5000', 'text=a3/q', 'account=a1&order=down')


def fill(node, queues):
    for account, left in enumerate(range(queues, 0, -10000)):
        each = min(left, 10000)
        sound(bench(node.http, 'queues', None, connections=64, size=16, queues=each, messages=each, keep=True,
                    no_verify=True, account=f'a{account}', timeout=300))


def lists(node):
    """Milliseconds until a page of a hundred queues is there, and how old what it says was at most."""
    admin, took, ages = Client(node.admin), [], []
    until = time.monotonic() + 60
    while admin.call('GET', '/admin/v1/queues').status != 200:
        assert time.monotonic() < until, 'no survey'
    for _ in range(6):
        for query in LISTS:
            begin = time.monotonic()
            page = admin.call('GET', '/admin/v1/queues?limit=100&' + query).json()
            took.append((time.monotonic() - begin) * 1000)
            ages.append((datetime.now(timezone.utc) - datetime.fromisoformat(page['as_of'])).total_seconds())
        time.sleep(1)
    return statistics.median(took), max(took), max(ages)


def spent(node, seconds=WATCHED_S):
    """CPU of the node in milliseconds a second."""
    before, begin = cpu_seconds(node.process), time.monotonic()
    time.sleep(seconds)
    return (cpu_seconds(node.process) - before) * 1000 / (time.monotonic() - begin)


def page(node):
    """With a tab open on all queues: CPU of the node, and of the page, in milliseconds a second; its heap in MiB."""
    with Browser(f'http://127.0.0.1:{node.admin}') as b:
        def figures():
            told = b.driver.execute_cdp_cmd('Performance.getMetrics', {})['metrics']
            return {one['name']: one['value'] for one in told}

        b.driver.execute_cdp_cmd('Performance.enable', {})
        b.open('#queues')
        time.sleep(5)
        before = figures()
        mine = spent(node)
        after = figures()
        return mine, (after['TaskDuration'] - before['TaskDuration']) * 1000 / WATCHED_S, after['JSHeapUsedSize'] / MIB


def main():
    queues = int(sys.argv[1]) if len(sys.argv) > 1 else 100_000
    with Node() as node:
        node.start()
        fill(node, queues)
        time.sleep(QUIET_S)
        alone, before = spent(node, 10), resident(node.process) / MIB
        median, worst, age = lists(node)
        print(f'{queues} queues: a list of 100 in {median:.0f} ms, {worst:.0f} ms at most; {age:.1f} s old at most')
        with_page, own, heap = page(node)
        print(f'node: {with_page:.1f} ms CPU a second with an open page, {alone:.1f} ms without; '
              f'{resident(node.process) / MIB:.0f} MiB, {before:.0f} MiB before')
        print(f'page: {own:.1f} ms CPU a second, {heap:.1f} MiB of heap')
    return 0


if __name__ == '__main__':
    sys.exit(main())
