"""A client for the Burrow message queue. It sends messages and runs workers, using only the standard library.

The names below are the public interface. The modules that define them are not.
"""
from .async_queue import AsyncQueue, work_async
from .errors import BurrowError, DuplicateError, Reject, Release, Retry
from .messages import Job, Message, StoredMessage
from .queue import Queue, work

__all__ = [
    'AsyncQueue',
    'BurrowError',
    'DuplicateError',
    'Job',
    'Message',
    'Queue',
    'Reject',
    'Release',
    'Retry',
    'StoredMessage',
    'work',
    'work_async',
]
