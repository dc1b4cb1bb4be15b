#!/usr/bin/env test/python
"""What 100 000 keys cost a node: its start and its memory, without them and with them. usage: identity.py [KEYS]"""
import re
import signal
import statistics
import subprocess
import sys
import time

from support.burrow_node import ROOT, Node

STARTS, IDLE_S = 5, 8


def resident(node):
    with open(f'/proc/{node.process.pid}/status', encoding='ascii') as f:
        return int(re.search(r'VmRSS:\s+(\d+) kB', f.read())[1]) / 1024


def started(node, count):
    """The seconds of its last start, as it says itself a moment after it is ready."""
    until = time.monotonic() + 10
    while time.monotonic() < until:
        said = re.findall(r'ready in ([0-9.]+) s', node.log_tail(100_000))
        if len(said) == count:
            return float(said[-1])
        time.sleep(0.01)
    raise RuntimeError(node.log_tail())


def measured(node, before=0):
    """Medians of the seconds that a start takes and of the MiB right after it, and the MiB of a node that was idle for
    a while."""
    seconds, at_first = [], []
    for n in range(STARTS):
        if node.process:
            node.kill(signal.SIGTERM)
        node.start()
        at_first.append(resident(node))
        seconds.append(started(node, before + n + 1))
    time.sleep(IDLE_S)
    idle = resident(node)
    node.kill(signal.SIGTERM)
    node.process = None
    return statistics.median(seconds), statistics.median(at_first), idle


def main():
    keys = sys.argv[1] if len(sys.argv) > 1 else '100000'
    with Node(arguments=['--auth', 'keys']) as node:
        before = measured(node)
        subprocess.run([ROOT + '/build/release/test/bench_identity', keys, node.data], check=True)
        after = measured(node, STARTS)
    for name, (seconds, at_first, idle) in (('without keys', before), (f'with {keys}', after)):
        print(f'{name}: a start takes {seconds:.2f} s, {at_first:.0f} MiB right after it, {idle:.0f} MiB when idle')
    return 0


if __name__ == '__main__':
    sys.exit(main())
