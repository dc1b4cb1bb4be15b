#!/usr/bin/env test/python
"""Zeros in the WAL of a killed node have the same effect as any other damage: the node refuses to start, and after
--accept-loss and a repair it serves the messages outside the damaged block. usage: wal_zeros_test.py
"""
import glob
import os
import shutil
import struct
import sys
import tempfile
import time

from support.burrow_cluster import Cluster
from support.burrow_node import Checks, Node
from support.cli_run import burrow

ONE_SHARD = ['--shards', '1']
COUNT, BLOCK, DAMAGE = 200, 32 * 1024, 4096


def body(n):
    return f'{n:05}'.encode() * 600


def fill(node):
    """Returns when the node has recorded that all messages are synced."""
    client = node.client()
    for n in range(COUNT):
        response = client.call('PUT', f'/v1.0/acme/q/m{n:03}?ttl=0', body(n))
        assert response.status == 201, response.body
    last = time.time()
    while os.stat(os.path.join(node.data, 'SYNCED')).st_mtime <= last:
        assert time.time() < last + 30, 'SYNCED does not advance'
        time.sleep(0.05)


def records(wal):
    """(first block, last block, contents) of each record in RocksDB's log format."""
    for block in range(len(wal) // BLOCK):
        at = block * BLOCK
        while at + 7 <= (block + 1) * BLOCK:
            size, kind = struct.unpack_from('<HB', wal, at + 4)
            if kind in (1, 2):  # a whole record, or its first fragment
                first, contents = block, b''
            contents += wal[at + 7:at + 7 + size]
            if kind in (1, 4):  # a whole record, or its last fragment
                yield first, block, contents
            at += 7 + size


def overwrite(data, offset, filler):
    """Damages the WAL, and returns the messages that the damaged blocks mention. Their number depends on the speed of
    the disk, because one record holds the state of all messages from the previous 50 ms."""
    with open(max(glob.glob(os.path.join(data, 'rocks', '*.log')), key=os.path.getsize), 'r+b') as wal:
        damaged = b''.join(contents for first, last, contents in records(wal.read())
                           if first * BLOCK < offset + DAMAGE and offset < (last + 1) * BLOCK)
        wal.seek(offset)
        wal.write(filler * DAMAGE)
    return {n for n in range(COUNT) if f'm{n:03}'.encode() in damaged}


def read_all(node):
    """The status for each message, or 'wrong' for a wrong body."""
    client = node.client()
    responses = [client.call('GET', f'/v1.0/acme/q/m{n:03}?detail=body') for n in range(COUNT)]
    return ['wrong' if r.status == 200 and r.body != body(n) else r.status for n, r in enumerate(responses)]


def recover(checks, name, data, damaged):
    with Node(data, ONE_SHARD) as node:
        try:
            node.start()
            refusal = 'it started'
        except RuntimeError as error:
            refusal = str(error)
        checks.check(f'{name}: the node reports lost writes', '--accept-loss' in refusal, refusal)
    with Node(data, [*ONE_SHARD, '--accept-loss', 'test']) as node:
        node.start(60)
        statuses = read_all(node)
    if set(statuses) == {503}:
        repair = burrow('shard', 'repair', '1', '--data', data, '--yes', '--accept-loss', 'test')
        checks.check(f'{name}: the shard can be repaired', repair.returncode == 0, repair.stdout + repair.stderr)
        with Node(data, ONE_SHARD) as node:
            node.start(60)
            statuses = read_all(node)
    lost = {n for n, status in enumerate(statuses) if status != 200}
    checks.check(f'{name}: only messages of the damaged blocks are lost',
                 set(statuses) <= {200, 404} and lost <= damaged and len(lost) < COUNT / 2, (sorted(damaged), statuses))


def single_node(checks):
    with Node(arguments=ONE_SHARD) as original:
        original.start()
        fill(original)
        original.kill()
        for offset, filler in ((5 * BLOCK, b'\xff'), (5 * BLOCK, b'\0'), (8 * BLOCK, b'\0'), (9 * BLOCK - 2048, b'\0')):
            with tempfile.TemporaryDirectory(prefix='burrow-test-') as scratch:
                data = shutil.copytree(original.data, os.path.join(scratch, 'data'))
                damaged = overwrite(data, offset, filler)
                recover(checks, f'0x{filler.hex()} at {offset}', data, damaged)


def cluster_member(checks):
    with Cluster(3, ONE_SHARD) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 90, 'three voters')
        fill(cluster[2])
        cluster[2].kill()
        overwrite(cluster[2].data, 5 * BLOCK, b'\0')
        cluster[2].start()
        cluster.wait(cluster.settled, 90, 'the member to return')
        checks.check('a member sets its store aside', glob.glob(os.path.join(cluster[2].data, 'lost', '*', 'rocks')))
        checks.check('and serves every message', read_all(cluster[2]) == [200] * COUNT)


def main():
    checks = Checks()
    for part in (single_node, cluster_member):
        try:
            part(checks)
        except (RuntimeError, AssertionError) as error:
            checks.check(part.__name__, False, error)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
