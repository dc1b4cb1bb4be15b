"""The worker. It follows the rules of the manual's page "The worker loop".

    Worker      shares the slots between queues, starts handlers, and decides when to stop
      Consumer  one per queue: the requests that claim jobs, extend claims and report outcomes
        Claims  the jobs that it holds: their order, time limits and outcomes
      Processes with `processes`, the children that run the handlers

One thread owns all of this state, so it needs no locks. Requests and handlers run on the threads of a `ThreadPool`,
in the application's event loop, or in those children. The pool hands their results back to that thread.
"""
from .handlers import Handler, blocking_handler, event_loop_handler
from .loop import Worker
from .options import Options
from .signals import SignalWatch

__all__ = ['Handler', 'Options', 'SignalWatch', 'Worker', 'blocking_handler', 'event_loop_handler']
