"""Finds out what gevent or eventlet has patched. An application can do that at any time."""
from __future__ import annotations

import socket
import ssl
import sys
import threading
import types
from collections.abc import Callable

PATCHING_PACKAGES = ('gevent.', 'eventlet.')


def threads_are_greenlets() -> bool:
    return not isinstance(threading.get_ident, types.BuiltinFunctionType)


def locks_block_greenlets() -> bool:
    """With patched sockets but real threads, a call that waits for another one stops that one too."""
    return socket.socket.__module__.startswith(PATCHING_PACKAGES) and not threads_are_greenlets()


def call_outside_hub(function: Callable[[], object]) -> None:
    """gevent runs signal handlers in its hub, which must not wait. There, the function runs just afterwards."""
    gevent = sys.modules.get('gevent')
    if gevent and threads_are_greenlets() and gevent.getcurrent() is gevent.get_hub():
        gevent.spawn(function)
    else:
        function()


def socket_owner() -> threading.Thread | None:
    """The only thread that can use a socket that is opened now, or None if all can."""
    return threading.current_thread() if locks_block_greenlets() else None


def adapt_to_patches(context: ssl.SSLContext) -> None:
    """A context from before the patch can wrap no socket. The patched class is a subclass without further state."""
    if ssl.SSLContext.__module__.startswith(PATCHING_PACKAGES) and type(context) is ssl.SSLContext.__base__:
        context.__class__ = ssl.SSLContext
