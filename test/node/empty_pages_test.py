#!/usr/bin/env test/python
"""Readers of a queue pass pages that are empty because all their messages have expired or are hidden.

Expired messages are removed soon after a start, so the commands run at once, side by side.
"""
import concurrent.futures
import json
import sys

from support.burrow_node import TREE, Checks, Node
from support.cli_run import cli
from support.waiting import wait

EXPIRED = 150000 if '--full' in sys.argv else 60000
checks = Checks()


def insert(client, queue, count, **fields):
    for first in range(0, count, 100):
        response = client.call('POST', f'/v1.0/shop/{queue}/~messages',
                               {'messages': [{'body': 'x', **fields}] * min(100, count - first)})
        assert response.status == 200, response.body


def listed(node, query):
    response = node.client().call('GET', f'/v1.0/shop/{query}')
    return len(response.json()) if response.status == 200 else response.status


def check_hidden(node):
    client = node.client()
    insert(client, 'hidden', 25000, hide=600)
    insert(client, 'hidden', 10)
    checks.check('a list passes hidden messages', listed(node, 'hidden?detail=id') == 10)
    shown = cli(node, 'queue', 'messages', 'shop/hidden', '--state', 'visible', '--output', 'json')
    checks.check('queue messages follows a filter to the end', len(json.loads(shown.stdout)) == 10, shown)


def check_expired(node):
    client = node.client()
    insert(client, 'jobs', EXPIRED, ttl=3600)
    insert(client, 'jobs', 10)
    node.kill()
    node.environment = {'LD_PRELOAD': TREE + '/test/clock_offset.so', 'BURROW_CLOCK_OFFSET_MS': '7200000'}
    node.start()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        count = pool.submit(listed, node, 'jobs?detail=id')
        shown = pool.submit(cli, node, 'queue', 'messages', 'shop/jobs', '--output', 'json')
        exported = pool.submit(cli, node, 'queue', 'export', 'shop/jobs')
        forecast = pool.submit(cli, node, 'queue', 'purge', 'shop/jobs', '--older-than', '30', '--dry-run')
    checks.check('a list passes expired messages', count.result() == 10, count.result())
    checks.check('queue messages shows the live ones', len(json.loads(shown.result().stdout)) == 10, shown.result())
    checks.check('queue export has them', exported.result().stdout.count('"body"') == 10, exported.result())
    output = forecast.result().stdout + forecast.result().stderr
    checks.check('a dry run of a purge counts them', '10 ' in output, output)
    purged = cli(node, 'queue', 'purge', 'shop/jobs', '--older-than', '30', '--yes')
    checks.check('a purge by age removes them', '10 removed' in purged.stdout + purged.stderr, purged)
    wait(lambda: listed(node, 'jobs?detail=id') == 404, 'an empty queue')


def main():
    with Node(arguments=['--shards', '4', '--limits-requests', '0']) as node:
        node.start()
        check_hidden(node)
        check_expired(node)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
