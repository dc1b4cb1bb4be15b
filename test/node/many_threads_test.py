#!/usr/bin/env test/python
"""Three nodes with 48 HTTP threads each insert into one shard while its leader is killed. Every insert through the
other nodes succeeds and is stored once. usage: many_threads_test.py
"""
import collections
import concurrent.futures
import sys
import threading

from support.burrow_cluster import Cluster
from support.burrow_node import Checks

THREADS, QUEUE = 48, '/v1.0/acme/q'


def write(client, name, results, stop):
    """Messages without ids, so that a second copy would be stored beside the first."""
    for n in range(10_000):
        if stop.is_set():
            return
        text = f'{name}-{n}'
        response = client.call('POST', f'{QUEUE}/~messages', {'messages': [{'body': text}]})
        results[text] = response.json()['results'][0]['status'] if response.status == 200 else response.status


def take_all(client):
    bodies = []
    while (response := client.call('DELETE', f'{QUEUE}?limit=1000&detail=all')).status == 200 and response.json():
        bodies += [message['body'] for message in response.json()]
    return bodies


def is_upgraded(member):
    """A shard moves from version 1 to the latest with a write."""
    member.client().call('PUT', '/v1.0/acme/other/m', 'x')
    status = member.ask('/admin/v1/status')
    return status and any(one['version'] > 1 and one['shards'] for one in status['shards']['machine_versions'])


def leader_name(member):
    shards = (member.ask('/admin/v1/shards') or {}).get('shards', [])
    return next((shard['leader'] for shard in shards if shard['shard'] == 1), None)


def main():
    checks = Checks()
    with Cluster(3, ['--shards', '1', '--http-threads', str(THREADS)]) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 90, 'three voters')
        cluster.wait(lambda: is_upgraded(cluster[0]), 60, 'the shards to run the latest machine version')
        name = cluster.wait(lambda: leader_name(cluster[0]), 60, 'a leader')
        leader = next(m for m in cluster.members if m.name == name)
        others = [m for m in cluster.members if m is not leader]
        results, stop = {}, threading.Event()
        with concurrent.futures.ThreadPoolExecutor(2 * THREADS) as pool:
            try:
                writers = [pool.submit(write, m.client(60), f'{m.name}-{n}', results, stop)
                           for m in others for n in range(THREADS)]
                cluster.wait(lambda: len(results) >= 1000, 90, 'inserts before the kill')
                leader.kill()
                target = len(results) + 500
                cluster.wait(lambda: len(results) >= target, 90, 'inserts after the kill')
            finally:
                stop.set()
            for writer in writers:
                writer.result()
        statuses = collections.Counter(results.values())
        checks.check('no outcome is unknown', set(statuses) <= {201, 503}, statuses)
        checks.check('every accepted insert is stored exactly once',
                     sorted(take_all(others[0].client())) == sorted(t for t, s in results.items() if s == 201))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
