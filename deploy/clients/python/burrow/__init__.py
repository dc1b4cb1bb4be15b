"""A client for the Burrow message queue. It sends messages and runs workers, using only the standard library.

The names below are the public interface. The modules that define them are not.
"""
from .async_queue import AsyncQueue, work_async
from .errors import (BurrowError, DuplicateError, JobFailedError, Reject, Release, ResultError, ResultOmittedError,
                     ResultTimeoutError, Retry, UnknownJobError)
from .messages import Job, Message, StoredMessage
from .queue import Queue, work
from .status import JobStatus, Part, PartCounts

__all__ = [
    'AsyncQueue',
    'BurrowError',
    'DuplicateError',
    'Job',
    'JobFailedError',
    'JobStatus',
    'Message',
    'Part',
    'PartCounts',
    'Queue',
    'Reject',
    'Release',
    'ResultError',
    'ResultOmittedError',
    'ResultTimeoutError',
    'Retry',
    'StoredMessage',
    'UnknownJobError',
    'work',
    'work_async',
]
