"""Finds out what gevent or eventlet has patched. An application can do that at any time."""
from __future__ import annotations

import _thread
import atexit
import socket
import ssl
import sys
import threading
import types
from collections.abc import Callable
from typing import Any

PATCHING_PACKAGES = ('gevent.', 'eventlet.')


def threads_are_greenlets() -> bool:
    return not isinstance(threading.get_ident, types.BuiltinFunctionType)


def locks_block_greenlets() -> bool:
    """With patched sockets but real threads, a call that waits for another one stops that one too."""
    return socket.socket.__module__.startswith(PATCHING_PACKAGES) and not threads_are_greenlets()


def call_in_own_greenlet(function: Callable[[], object]) -> None:
    """A signal handler must not wait if it interrupts any greenlet, or the hub. With real threads, this is a call."""
    if threads_are_greenlets():
        _thread.start_new_thread(function, ())  # `Thread.start` would wait
    else:
        function()


def is_in_hub() -> bool:
    """A signal handler usually runs there, where waiting is an error."""
    if not threads_are_greenlets():
        return False
    hubs = sys.modules['eventlet.hubs' if socket.socket.__module__.startswith('eventlet.') else 'gevent']
    hub = hubs.get_hub()
    return sys.modules['greenlet'].getcurrent() is getattr(hub, 'greenlet', hub)


def call_before_exit(function: Callable[[], object], timeout: float) -> None:
    """Calls it in its own greenlet, for which the process waits when it exits."""
    def call() -> None:
        try:
            function()
        finally:
            ended.set()

    ended = threading.Event()
    atexit.register(ended.wait, timeout)
    call_in_own_greenlet(call)


def wait_for_slot(pool: Any) -> None:
    """Returns when a pool of gevent or eventlet can start a greenlet without waiting."""
    if hasattr(pool, 'wait_available'):
        pool.wait_available()
    elif hasattr(pool, 'sem'):
        pool.sem.acquire()
        pool.sem.release()


def shut_down(connection: socket.socket) -> None:
    """`SSLSocket.shutdown` would discard the TLS state, which another thread is using."""
    if socket.socket.__module__.startswith('eventlet.'):  # its class lacks the method, and wraps a plain socket
        socket.SocketType.shutdown(getattr(connection, 'fd', connection), socket.SHUT_RDWR)
    else:
        socket.socket.shutdown(connection, socket.SHUT_RDWR)


def socket_owner() -> threading.Thread | None:
    """The only thread that can use a socket that is opened now, or None if all can."""
    return threading.current_thread() if locks_block_greenlets() else None


def adapt_to_patches(context: ssl.SSLContext) -> None:
    """A context from before the patch can wrap no socket. The patched class is a subclass without further state."""
    if ssl.SSLContext.__module__.startswith(PATCHING_PACKAGES) and type(context) is ssl.SSLContext.__base__:
        context.__class__ = ssl.SSLContext
