"""A client for the Burrow message queue. It sends messages and runs workers, using only the standard library.

The names below are the public interface. The modules that define them are not.
"""
import typing

from .async_queue import AsyncQueue, work_async
from .errors import (BurrowError, DuplicateError, JobFailedError, Reject, Release, ResultError, ResultOmittedError,
                     ResultTimeoutError, Retry, UnknownJobError)
from .messages import Job, Message, StoredMessage
from .queue import Queue, work
from .status import JobStatus

__all__ = [
    'AsyncQueue',
    'BurrowError',
    'DuplicateError',
    'Job',
    'JobFailedError',
    'JobStatus',
    'Message',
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

if not typing.TYPE_CHECKING:  # a type checker would accept every misspelt name
    def __getattr__(name):
        """Celery imports the schemes of `burrow.http://` and `burrow.https://` as attributes of this package."""
        if name not in ('http', 'https'):
            raise AttributeError(f'module {__name__!r} has no attribute {name!r}')
        try:
            from .celery import HttpScheme, HttpsScheme
        except ModuleNotFoundError as error:  # `hasattr` must not raise
            raise AttributeError(f'{__name__}.{name} needs Celery: {error}') from error
        return HttpScheme if name == 'http' else HttpsScheme
