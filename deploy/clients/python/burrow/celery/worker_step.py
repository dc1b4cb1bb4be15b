"""The parts of the transport that need the worker itself."""
from __future__ import annotations

import functools
import weakref
from typing import Any

import celery
from celery import bootsteps, signals
from celery.worker import state

from ..frameworks.advice import warn_once
from . import failures, revocations
from .backend import count_stored_part
from .masks import keep_masks
from .options import refuse_published_keys, without_secrets
from .patches import WorkerPatches
from .service import ConnectionLost, celery_errors
from .transport import Transport

NEWEST_TESTED = (5, 7)


class WorkerStep(bootsteps.StartStopStep):  # type: ignore[misc]
    """It starts after the worker has begun to listen for revocations, and before the first task arrives."""

    requires = ('celery.worker.consumer.control:Control',)

    def __init__(self, consumer: Any, **kwargs: Any) -> None:
        super().__init__(consumer, **kwargs)
        refuse_published_keys(consumer.app.conf)
        if any(map(_rejects_failures, consumer.app.tasks.values())):
            warn_once('with `task_acks_on_failure_or_timeout=False`, Burrow does not deliver a failed task again. It '
                      "becomes a dead letter. Use Celery's `autoretry_for`, or redrive it")
        if tuple(celery.VERSION[:2]) > NEWEST_TESTED:
            warn_once(f'Celery {celery.__version__} is newer than {NEWEST_TESTED[0]}.{NEWEST_TESTED[1]}, the last that '
                      "was tested with this burrow-queue, which replaces some of Celery's methods; look for an upgrade")
        failures.listen_to_tasks()
        signals.before_task_publish.connect(keep_masks)
        self._patches = WorkerPatches(consumer)

    @celery_errors(ConnectionLost)
    def start(self, consumer: Any) -> None:
        consumer.task_consumer.channel.is_told_of_starts = self._patches.reports_starts
        consumer.task_consumer.channel.node_name = consumer.hostname
        consumer.task_consumer.channel.watch_pool(functools.partial(_count_idle, consumer.pool))
        revocations.tell_worker(revocations.recent(consumer.connection.transport.service.revocations()))

    def info(self, consumer: Any) -> dict[str, Any]:
        """For `inspect stats`. It replaces the entry of Celery's earlier step, which has the proxy's password."""
        if not consumer.connection:
            return {}
        broker = {name: value for name, value in consumer.connection.info().items() if name != 'password'}
        return {'broker': {**broker, 'transport_options': without_secrets(broker['transport_options'])}}

    def stop(self, consumer: Any) -> None:
        self._patches.cancel_waiting_tasks()


def _count_idle(pool: Any) -> int:
    """A request is reserved from its `rate_limit` or countdown to its end, unless Celery reconnects meanwhile."""
    size: int = pool.limit if pool.is_green else pool.num_processes  # in Celery 5.2, that counts running greenlets
    return size - max(len(state.reserved_requests), len(state.active_requests))


def _rejects_failures(task: Any) -> bool:
    """Celery 5.7 has divided the setting in two."""
    return not getattr(task, 'acks_on_failure', getattr(task, 'acks_on_failure_or_timeout', True))


def watch_running_time(request: Any, **kwargs: Any) -> None:
    """A task that is acknowledged early leaves its queue as it starts, so its claim has no running time."""
    claim = getattr(request.message, 'claim', None)
    if claim and request.task.acks_late:
        claim.request = weakref.ref(request)


def count_skipped_part(request: Any, **kwargs: Any) -> None:
    """With this setting, Celery acknowledges a task that is delivered again if it has a result."""
    is_repeated = getattr(request.message, 'claim', None) and request.delivery_info.get('redelivered')
    if is_repeated and request.app.conf.worker_deduplicate_successful_tasks and not count_stored_part(request):
        request.reject(requeue=True)


def add_worker_step(sender: Any, **kwargs: Any) -> None:
    if issubclass(sender.app.connection_for_read().get_transport_cls(), Transport):
        sender.app.steps['consumer'].add(WorkerStep)
