#!/usr/bin/env test/python
"""Polls on a running node: what finds nothing is not written, and hidden messages are passed once."""
import re
import sys
import time

from support.burrow_node import Checks, Client, Node

A = '/v1.0/acme'
WALL = 3000  # hidden messages: three entries' worth


def syncs(node):
    """How often the log was synced, once nothing is left to write."""
    counts = [-1]
    while len(counts) < 3 or counts[-1] != counts[-3]:
        time.sleep(0.3)
        text = Client(node.admin).call('GET', '/metrics').body.decode()
        counts.append(int(re.search(r'^burrow_log_sync_seconds_count (\d+)', text, re.M)[1]))
    return counts[-1]


def fruitless(client):
    """Requests that change nothing, with what they are answered."""
    client.call('PUT', A + '/busy/~settings', {'max_claimed': 2})
    client.call('PUT', A + '/full/~settings', {'max_messages': 1})
    for n in range(4):
        client.call('PUT', f'{A}/busy/m{n}', b'')
    client.call('PUT', A + '/full/a', b'')
    client.call('PUT', A + '/full/b', b'')  # the first one is not known to be in vain
    client.call('POST', A + '/busy?hide=3600&limit=2')
    return {'a claim at max_claimed': (404, 'POST', A + '/busy?hide=60'),
            'deleting what is gone': (404, 'DELETE', A + '/busy/gone'),
            'acknowledging what is gone': (200, 'POST', A + '/busy/~ack', {'messages': [{'id': 'gone'}]}),
            'releasing what is gone': (404, 'POST', A + '/busy/gone?hide=0'),
            'a take from an empty queue': (404, 'DELETE', A + '/none?limit=1'),
            'emptying an empty queue': (404, 'DELETE', A + '/none?match_hidden=true'),
            'an insert into a full queue': (429, 'PUT', A + '/full/b', b''),
            'a guard that fails': (412, 'PUT', A + '/full/a', b'', {'If-None-Match': '*'})}


def behind_hidden(client):
    """How many syncs a take needs once another has passed the hidden ones in front."""
    for _ in range(WALL // 100):
        client.call('POST', A + '/wall/~messages?hide=3600', {'messages': [{'body': ''}] * 100})
    client.call('POST', A + '/wall/~messages', {'messages': [{'body': ''}] * 20})
    return client.call('DELETE', A + '/wall?limit=1').status == 204


def main():
    checks = Checks()
    with Node() as node:
        node.start()
        client = node.client()
        polls, before = fruitless(client), syncs(node)
        for name, (status, *request) in polls.items():
            answers = {client.call(*request).status for _ in range(20)}
            after = syncs(node)
            checks.check(f'{name} writes nothing', (answers, after - before) == ({status}, 0),
                         f'{answers}, {after - before} syncs')
            before = after
        checks.check('a take passes hidden messages', behind_hidden(client))
        before = syncs(node)
        taken = [client.call('DELETE', A + '/wall?limit=1').status for _ in range(10)]
        done = syncs(node) - before
        # One for each, and a few for what is written later.
        checks.check('the next ones need not', taken == [204] * 10 and done < 20, f'{taken}, {done} syncs')
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
