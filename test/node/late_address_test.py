#!/usr/bin/env test/python
"""A node starts before its machine has the address of a listener, as at boot. systemd would not restart it after status 2.

It runs in a network namespace of its own. usage: late_address_test.py"""
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from support.burrow_node import Checks, Client, Node
from support.isolation import enter_loopback_namespace
from support.ports import free_ports
from support.waiting import wait

ADDRESS = '192.0.2.1'
checks = Checks()


def main():
    enter_loopback_namespace(lambda: None)
    port, = free_ports(1)
    with Node(arguments=['--sqs', f'{ADDRESS}:{port}', '--insecure-http']) as node, ThreadPoolExecutor(1) as pool:
        started = pool.submit(node.start)
        wait(lambda: node.process and ADDRESS in node.log_tail(), 'the node to try the address')
        checks.check('the node says what it waits for', f'sqs: {ADDRESS} is not an address of this machine; retrying' in node.log_tail(),
                     node.log_tail())
        subprocess.run(['ip', 'address', 'add', ADDRESS, 'dev', 'lo'], check=True)
        if checks.equal('it starts when the address appears', started.exception(), None):
            checks.equal('and serves there', Client(port, host=ADDRESS).call('GET', '/healthz/live').status, 200)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
