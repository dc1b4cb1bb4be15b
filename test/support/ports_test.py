#!/usr/bin/env test/python
"""The ports of free_ports() can be bound at once, whatever other threads and suites do."""
import concurrent.futures
import socket
import subprocess
import sys

from support.burrow_node import Checks
from support.ports import BLOCK, free_ports

checks = Checks()


def can_bind(port):
    with socket.socket() as server:
        try:
            server.bind(('127.0.0.1', port))
        except OSError:
            return False
    return True


def beside_new_processes():
    def attempt(_):
        subprocess.run(['true'], check=True)
        return can_bind(free_ports(1)[0])

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        failures = list(pool.map(attempt, range(500))).count(False)
    checks.equal('a port is free while other threads start processes', failures, 0)


def beside_another_suite():
    ours = free_ports(BLOCK)
    script = f'from support.ports import free_ports; print(*free_ports({BLOCK}))'
    theirs = map(int, subprocess.check_output([sys.executable, '-c', script]).split())
    checks.equal('two processes get different ports', len({*ours, *theirs}), 2 * BLOCK)


if __name__ == '__main__':
    beside_another_suite()
    beside_new_processes()
    sys.exit(checks.finish())
