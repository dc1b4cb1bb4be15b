"""The one source of ports for tests that start processes.

Ports lie below the kernel's ephemeral range, so no outgoing connection takes one between its allocation and its use.
A process locks whole blocks of ports until it exits, so suites that run side by side never get the same port. A lock
is an abstract socket, whose scope is the network namespace: containers may share the ports without sharing any file.
"""
import contextlib
import socket
import subprocess
import sys
import threading

FIRST, END, BLOCK = 10100, 32000, 100  # browsers and fetch() refuse port 10080

_mutex, _locks = threading.Lock(), []


def _is_free(port):
    with contextlib.ExitStack() as stack:
        try:
            for number in (port, port + 1):
                stack.enter_context(socket.socket()).bind(('127.0.0.1', number))
        except OSError:
            return False
    return True


def _free_in_block(first: int) -> list[int]:
    """Probes in another process. Here, a child that another thread starts would inherit the probing socket, and keep
    its port bound until the child calls exec."""
    output = subprocess.check_output([sys.executable, '-I', '-S', __file__, str(first)])
    return [int(port) for port in output.split()]


def _unused():
    for first in range(FIRST, END, BLOCK):
        lock = socket.socket(socket.AF_UNIX)
        try:
            lock.bind(f'\0burrow-test-ports-{first}')
        except OSError:
            lock.close()
            continue
        _locks.append(lock)
        yield from _free_in_block(first)
    raise RuntimeError(f'no free port is left between {FIRST} and {END}')


_ports = _unused()


def free_ports(count):
    """Ports that this process has not handed out before. The port after each is free too: a node's peer transport
    listens one above its control transport."""
    with _mutex:
        return [next(_ports) for _ in range(count)]


if __name__ == '__main__':
    start = int(sys.argv[1])
    print(*filter(_is_free, range(start, start + BLOCK, 2)))
