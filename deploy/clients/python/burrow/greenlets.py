"""Finds out what gevent or eventlet has patched. An application can do that at any time."""
from __future__ import annotations

import socket
import threading
import types


def threads_are_greenlets() -> bool:
    return not isinstance(threading.get_ident, types.BuiltinFunctionType)


def locks_block_greenlets() -> bool:
    """With patched sockets but real threads, a call that waits for another one stops that one too."""
    return socket.socket.__module__.startswith(('gevent.', 'eventlet.')) and not threads_are_greenlets()


def socket_owner() -> threading.Thread | None:
    """The only thread that can use a socket that is opened now, or None if all can."""
    return threading.current_thread() if locks_block_greenlets() else None
