#!/usr/bin/env test/python
"""Measures a backup of three nodes: its speed, the latency of clients meanwhile, and the nodes' memory.

usage: backup_speed.py [MEBIBYTES]     needs an idle machine
"""
import re
import sys
import time

from support.backup_drills import as_json, fill
from support.burrow_cluster import Cluster
from support.burrow_node import Checks
from support.cluster_load import Writers

MIB = 1 << 20


def memory_mib(member):
    with open(f'/proc/{member.process.pid}/status') as f:
        return int(re.search(r'RssAnon:\s*(\d+)', f.read())[1]) // 1024


def p99_ms(writers, begin, end):
    latencies = sorted(latency for at, latency in zip(writers.times, writers.latencies) if begin <= at <= end)
    return 1000 * latencies[len(latencies) * 99 // 100]


def main():
    checks, mebibytes = Checks(), int(sys.argv[1]) if len(sys.argv) > 1 else 1024
    with Cluster(3) as c:
        c.form()
        c.wait(c.settled, 120, 'the cluster')
        for n in range(16):
            fill(c[n % 3], f'account{n}/jobs', mebibytes * 8, size=8192)
        writers = Writers([m.http for m in c.members], threads=3, pause=0.005)
        time.sleep(20)  # the last 10 s are the usual latency
        before, begin = [memory_mib(m) for m in c.members], time.monotonic()
        peak = before
        as_json(c[0], 'backup', 'create', c.directory + '/backups', '--no-wait')
        while (job := c[0].ask('/admin/v1/backup'))['state'] == 'running':
            peak = [max(most, memory_mib(m)) for most, m in zip(peak, c.members)]
            time.sleep(0.2)
        end = time.monotonic()
        writers.stop()
        speed = job['bytes'] / MIB / job['seconds']
        usual, during = p99_ms(writers, begin - 10, begin), p99_ms(writers, begin, end)
        growth = [most - usual_mib for most, usual_mib in zip(peak, before)]
        print(f'{job["bytes"] // MIB} MiB at {speed:.0f} MiB/s; p99 {usual:.1f} ms, then {during:.1f} ms; memory grew by {growth} MiB')
        checks.check('the backup copies 1 GiB per minute', job['state'] == 'done' and speed * 60 >= 1024, job)
        checks.check('no request fails', not writers.failures, writers.failures[:3])
        checks.check('no node needs more than its write-ahead log and 100 MiB of memory', max(growth) < 228, growth)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
