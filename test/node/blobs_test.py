#!/usr/bin/env test/python
"""Large bodies on a real node: their space returns, they are backed up and repaired, and a stalled store refuses only
inserts."""
import concurrent.futures
import glob
import os
import random
import subprocess
import sys

from support.burrow_node import BINARY, SHIM, Checks, Node
from support.resource_usage import MIB, series
from support.waiting import wait
from damage_test import count, flip_last, status

QUEUE = '/v1.0/acme/q'
SMALL = ['--shards', '4', '--store-write-buffer', '8MiB', '--store-wal', '8MiB']
checks = Checks()


def body(n):
    return f'<body {n}>'.encode() + random.Random(n).randbytes(256 * 1024)


def fill(node, total):
    """Retries when the disk is behind."""
    client = node.client()
    for n in range(total):
        wait(lambda: client.call('PUT', f'{QUEUE}/m{n}?ttl=0', body(n)).status == 201, 'an insert to be accepted')


def has(node, numbers):
    client = node.client()
    return all(client.call('GET', f'{QUEUE}/m{n}?detail=body').body == body(n) for n in numbers)


def blob_mib(directory):
    total = 0
    for path in glob.glob(directory + '/**/*.blob', recursive=True):
        try:
            total += os.path.getsize(path)
        except FileNotFoundError:  # freed meanwhile
            continue
    return total / MIB


def deleted_files_open(node):
    links = (os.path.realpath(link) for link in glob.glob(f'/proc/{node.process.pid}/fd/*'))
    return [link for link in links if link.endswith('.blob (deleted)')]


def command(program, *words):
    done = subprocess.run([program, *map(str, words)], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    if done.returncode != 0:
        raise RuntimeError(f'{words}: exit {done.returncode}: {done.stdout} {done.stderr}')
    return done.stdout


def back_up_and_restore(node, program):
    backup, restored = os.path.join(node.scratch, 'backup'), os.path.join(node.scratch, 'restored')
    command(program, 'backup', 'create', backup, '--endpoint', f'http://127.0.0.1:{node.admin}')
    command(program, 'backup', 'verify', backup)
    node.kill()
    command(program, 'restore', '--from', backup, '--data', restored)
    node.data = restored
    node.start()


def space_returns():
    with Node(arguments=SMALL) as node:
        node.start()
        total, kept = 256, range(0, 256, 32)
        fill(node, total)
        wait(lambda: series(node, 'burrow_store_blob_bytes')[''] > 48 * MIB, 'the backlog to reach blob files')
        checks.check('the backlog is readable', has(node, range(total)))
        client = node.client()
        for n in set(range(total)) - set(kept):
            client.call('DELETE', f'{QUEUE}/m{n}')
        wait(lambda: blob_mib(node.data) < 8 and not deleted_files_open(node), 'the space to return')
        checks.check('the space returns although old messages remain, and they are intact', has(node, kept))


def backup_and_repair():
    with Node(arguments=SMALL) as node:
        node.start()
        fill(node, 48)
        wait(lambda: count(node, '.blob', '<body 7>') and not count(node, '.log', '<body 7>'), 'a flush')
        node.kill()
        flip_last(node, '.blob', '<body 7>')
        node.start()
        response = node.client().call('GET', f'{QUEUE}/m7?detail=body')
        checks.check('a damaged blob is an error', response.status in (503, 504), response.status)
        shard = wait(lambda: status(node)['shards']['out_of_service'], 'a damaged shard')[0]['shard']
        node.kill()
        report = command(BINARY, 'shard', 'repair', shard, '--data', node.data, '--accept-loss', 'a test', '--yes')
        node.start(60)
        others = set(range(48)) - {7}
        checks.check('a repair loses only that message', 'acme/q/m7' in report and has(node, others), report)
        back_up_and_restore(node, BINARY)
        checks.check('a restored backup has all other bodies', has(node, others))


def stall():
    with Node(arguments=SMALL) as node:
        hang = os.path.join(node.scratch, 'hang')
        node.environment = {'LD_PRELOAD': SHIM, 'BURROW_SYNC_STALL_FILE': hang, 'BURROW_SYNC_SUFFIX': '.blob',
                            'BURROW_SYNC_DIR': os.path.realpath(node.data)}
        node.start()
        client = node.client()
        with open(hang, 'w', encoding='ascii'):
            pass
        responses = (client.call('PUT', f'{QUEUE}/m{n}', body(n)) for n in range(400))
        refusal = next((response for response in responses if response.status != 201), None)
        checks.check('while flushes hang, a flood gets 503 overloaded',
                     refusal and refusal.status == 503 and b'overloaded' in refusal.body, refusal and refusal.body)
        checks.check('the metric and the log say why', series(node, 'burrow_inserts_paused')['store'] == 1
                     and 'the disk cannot keep up' in node.log_tail(), node.log_tail())
        checks.equal('a quiet tenant still inserts', {client.call('PUT', f'/v1.0/quiet/q/m{n}', 'x' * 1024).status
                                                      for n in range(20)}, {201})
        taken = client.call('POST', f'{QUEUE}?limit=10&hide=60&detail=full').json()
        acknowledged = client.call('POST', f'{QUEUE}/~ack',
                                   {'messages': [{'id': m['id'], 'receipt': m['receipt']} for m in taken]}).json()
        checks.check('takes and acknowledgements go on', len(taken) == 10 and acknowledged['failed'] == 0, acknowledged)
        os.remove(hang)
        wait(lambda: series(node, 'burrow_inserts_paused')['store'] == 0, 'the stall to end')
        wait(lambda: client.call('PUT', f'{QUEUE}/again', 'x').status == 201, 'inserts to resume')


if __name__ == '__main__':
    with concurrent.futures.ThreadPoolExecutor() as pool:  # most of the time is spent waiting for the store
        cases = [pool.submit(case) for case in (space_returns, backup_and_repair, stall)]
    for case in cases:
        case.result()
    sys.exit(checks.finish())
