"""kombu's channel. Exchanges and bindings exist only in the process; a node stores queues and messages."""
from __future__ import annotations

import atexit
import functools
import operator
import os
import time
import weakref
from collections.abc import Callable, Mapping
from typing import Any, NoReturn

from celery.worker import state as worker_state
from kombu import serialization
from kombu.common import Broadcast
from kombu.exceptions import OperationalError
from kombu.transport import virtual

from ..claim_protocol import DONE, FATAL_STATUSES, POLL_CLOSE_TIME, RELEASE
from ..errors import BurrowError, Outcome, Reject, Retry
from ..frameworks.account import AccountQueue
from ..frameworks.advice import warn_once
from ..frameworks.records import record_name
from ..sending import KEY_REUSED
from ..worker_names import chosen_name
from . import context, envelopes, failures, retries, revocations
from .broadcasts import Binding, Follower, broadcast_message, newest_id, send_in_background
from .claims import Claim, Claims, Unreadable
from .envelopes import Envelope
from .options import warn_of_ignored
from .prefetch import Prefetch
from .reader import Reader
from .service import ConnectionLost, Service, celery_errors
from .task_reader import TaskReader


class Delivery(virtual.Message):  # type: ignore[misc]
    """Celery discards a message that it cannot read. This one is set aside before that happens."""

    claim: Claim | None = None  # a broadcast has none

    def decode(self) -> Any:
        try:
            return super().decode()
        except Exception as error:
            self.channel.settle(self.delivery_tag, Unreadable(f'its body cannot be decoded: {error}'))
            raise

    def reject(self, requeue: bool = False) -> None:
        # Version 1 of Celery's protocol names the task in the body.
        if not requeue and 'task' not in self.headers and b'task' not in (self.body or b''):
            self.channel.settle(self.delivery_tag, Unreadable('it is not a task'))
        elif not requeue and self._is_unregistered():
            self.channel.settle(self.delivery_tag, Reject(f'task {self.headers["task"]} is not registered'))
        super().reject(requeue)

    def _is_unregistered(self) -> bool:
        """Celery rejects such a task before it sends the signal `task_unknown`."""
        name, apps = self.headers.get('task'), self.channel.connection.applications
        return isinstance(name, str) and bool(apps) and all(name not in app.tasks for app in apps)


class Channel(virtual.Channel):  # type: ignore[misc]
    Message = Delivery
    do_restore = False  # kombu would send copies of unacknowledged tasks
    from_transport_options = ()

    def __init__(self, connection: Any, **kwargs: Any) -> None:
        super().__init__(connection, **kwargs)
        self.is_told_of_starts = False  # otherwise a task counts as started once its consumer has it
        self.node_name: str | None = None  # of Celery's worker
        self._service: Service = connection.service
        self._bindings: dict[str, list[Binding]] = connection.broadcast_bindings
        self._prefetch = Prefetch()
        self._readers: dict[str, list[Reader]] = {}  # by consumer tag
        self._task_readers: weakref.WeakSet[TaskReader] = weakref.WeakSet()  # also those that are stopping
        self._claims: set[Claims] = set()
        self._routed_exchanges: set[str] = set()
        self._durable_queues: set[str] = set()
        self._process = os.getpid()

    def exchange_declare(self, exchange: str | None = None, type: str = 'direct', *args: Any, **kwargs: Any) -> None:
        if type and type not in self.exchange_types:
            raise NotImplementedError(f'Burrow has no exchanges of the type {type!r}; use direct, topic or fanout')
        super().exchange_declare(exchange, type, *args, **kwargs)

    @celery_errors()
    def queue_declare(self, queue: str | None = None, passive: bool = False, **kwargs: Any) -> Any:
        for name in set(kwargs.get('arguments') or ()) - {'x-max-priority', 'x-queue-type'}:
            warn_of_ignored(f'`{name}` in queue_arguments', 'use `burrow queue settings`')
        declared = super().queue_declare(queue, passive, **kwargs)
        if queue and _is_durable(kwargs, context.declared_queue.get()):
            self._durable_queues.add(queue)
        if not queue or queue in self._bindings or context.declared_queue.get() is not None:
            return declared
        count = self._service.tasks(queue).visible_count() if passive else self._count_if_possible(queue)
        return declared._replace(message_count=count)

    @celery_errors(ConnectionLost)
    def queue_bind(self, queue: str, exchange: str = '', routing_key: str = '', *args: Any, **kwargs: Any) -> None:
        if queue in self._durable_queues:
            self._refuse_fanout(queue, exchange)
        super().queue_bind(queue, exchange, routing_key, *args, **kwargs)
        if self._is_broadcast(exchange) and all(each.exchange != exchange for each in self._bindings.get(queue, ())):
            router, table = self.typeof(exchange), self.get_table(exchange)
            # A gevent worker would continue without commands after an error.
            last_id = newest_id(self._service.broadcasts(exchange, patient=_carries_commands(exchange)))
            binding = Binding(exchange, lambda key: queue in router.lookup(table, exchange, key, None), last_id)
            self._bindings.setdefault(queue, []).append(binding)

    def queue_delete(self, queue: str, if_unused: bool = False, if_empty: bool = False, **kwargs: Any) -> None:
        if not if_empty:
            self.queue_purge(queue)
        for binding in list(self.state.queue_bindings(queue)):
            self.queue_unbind(queue, *binding)
        self.state.queue_bindings_delete(queue)
        self._bindings.pop(queue, None)

    @celery_errors()
    def queue_purge(self, queue: str, **kwargs: Any) -> int:
        return 0 if queue in self._bindings else self._service.tasks(queue).purge()

    def encode_body(self, body: str | bytes, encoding: str | None = None) -> Any:
        return super().encode_body(body, None if isinstance(body, str) else encoding)

    @celery_errors()
    def basic_publish(self, message: Envelope, exchange: str, routing_key: str, **kwargs: Any) -> None:
        patient = context.is_in_worker()
        if exchange and _carries_commands(exchange):
            revocations.store(self._service.revocations(patient), _own_payload(message))
        self._inplace_augment_message(message, exchange, routing_key)
        if not exchange:
            self._send_task(routing_key, message, patient)
            return
        self._learn_routes(exchange)
        if self._is_expendable(exchange):
            send_in_background(self._service.broadcasts(exchange), broadcast_message(message))
        elif self._is_broadcast(exchange):
            self._service.broadcasts(exchange, patient).send(broadcast_message(message))
        elif queues := self._lookup(exchange, routing_key):
            for queue in sorted(queues):
                self._send_task(queue, message, patient)
        else:
            raise OperationalError(f'Burrow: no queue is bound to the exchange {exchange!r} with the routing key '
                                   f"{routing_key!r}; add one to the sender's `task_queues`")

    def basic_qos(self, prefetch_size: int = 0, prefetch_count: int = 0, apply_global: bool = False) -> None:
        self._prefetch.set_limit(prefetch_count)

    def watch_pool(self, count_idle: Callable[[], int]) -> None:
        self._prefetch.count_idle = count_idle

    def basic_consume(self, queue: str, no_ack: bool, callback: Callable[[Delivery], None], consumer_tag: str,
                      **kwargs: Any) -> None:
        receive = functools.partial(self._receive, callback, no_ack)
        inbox = self.connection.inbox
        readers: list[Reader] = [Follower(self._service, binding, inbox, receive)
                                 for binding in self._bindings.get(queue, ())]
        if not readers or not all(self._is_broadcast(each.exchange) for each in self.state.queue_bindings(queue)):
            if context.is_adding_queue.get():
                self._check_access(queue)
            worker_name = chosen_name(self._service.options.worker_name, self.node_name)
            task_reader = TaskReader(self._service, queue, inbox, self._prefetch, worker_name, receive)
            self._claims.add(task_reader.claims)
            self._prefetch.is_shared = len(self._claims) > 1
            self._task_readers.add(task_reader)
            readers.append(task_reader)
        self._readers[consumer_tag] = readers
        for reader in readers:
            reader.start()

    def basic_cancel(self, consumer_tag: str) -> None:
        for reader in self._readers.pop(consumer_tag, ()):
            reader.stop()

    def basic_get(self, queue: str, no_ack: bool = False, **kwargs: Any) -> NoReturn:
        raise NotImplementedError('Burrow does not support basic_get; use a kombu Consumer')

    def basic_recover(self, requeue: bool = False) -> NoReturn:
        raise NotImplementedError('Burrow does not support basic_recover; close the channel')

    def basic_ack(self, delivery_tag: str, multiple: bool = False) -> None:
        if multiple:
            raise NotImplementedError('Burrow does not support `multiple`; acknowledge each message')
        self.settle(delivery_tag, DONE)

    def basic_reject(self, delivery_tag: str, requeue: bool = False) -> None:
        self.settle(delivery_tag, Retry(error='requeued by Celery') if requeue else Reject('rejected by Celery'))

    def settle(self, delivery_tag: str, outcome: Outcome) -> None:
        """Any thread can call it, also after the channel is closed."""
        if not failures.defer_settlement(delivery_tag, outcome):
            self._prefetch.settle(delivery_tag, outcome)

    def close(self) -> None:
        if not self.closed and self._process == os.getpid():  # a forked child must not release its parent's tasks
            for consumer_tag in list(self._readers):
                self.basic_cancel(consumer_tag)
            for reader in context.members(self._task_readers):
                reader.end_request()
            if self.connection.is_reconnecting:
                self._release_all_but_running()
            else:
                self._release_all()
        super().close()

    def _count_if_possible(self, queue: str) -> int:
        """Such a declaration must succeed with a producer's key, and in an outage."""
        try:
            return self._service.count_tasks_briefly(queue)
        except (BurrowError, ValueError) as error:
            warn_once(f'the declaration of {queue!r} reports 0 messages, because they cannot be counted: {error}')
            return 0

    @celery_errors()
    def _check_access(self, queue: str) -> None:
        """The reader would find out too, but its errors end the worker."""
        try:
            self._service.count_tasks_briefly(queue)
        except BurrowError as error:
            if error.status in FATAL_STATUSES:
                raise

    def _release_all(self) -> None:
        if self._prefetch.claims():
            time.sleep(POLL_CLOSE_TIME)
        for tag, claim in self._prefetch.claims().items():
            if not claim.is_in_thread:
                self.settle(tag, RELEASE)
        if self._prefetch.claims():  # a cold shutdown does not wait for the pool `threads`
            atexit.register(self._release_all)
        give_up_at = time.monotonic() + self._service.options.deadline
        for claims in self._claims:
            claims.flush(give_up_at - time.monotonic())

    def _release_all_but_running(self) -> None:
        running = {request.message.delivery_tag: request for request in context.members(worker_state.active_requests)}
        for tag, claim in self._prefetch.claims().items():
            if tag in running:  # Celery may yet cancel it, and then acknowledges nothing
                claim.is_needed = functools.partial(operator.contains, worker_state.active_requests, running[tag])
            else:
                self.settle(tag, RELEASE)

    def _receive(self, callback: Callable[[Delivery], None], no_ack: bool, envelope: Envelope,
                 claim: Claim | None = None) -> None:
        tag = envelope['properties']['delivery_tag']
        if claim and not self.is_told_of_starts:
            claim.start()
        try:
            delivery = Delivery(envelope, channel=self)
            delivery.claim = claim
            if delivery.errors:
                self.settle(tag, Unreadable(f'its body cannot be decoded: {delivery.errors[0][1]}'))
            callback(delivery)
        except (AttributeError, LookupError, TypeError, ValueError) as error:
            if not claim or claim.outcome:
                raise
            # Celery does not check the fields of a task, so this message would end one worker after another.
            self.settle(tag, Unreadable(f'Celery cannot handle it: {error!r}'))
        if no_ack:
            self.settle(tag, DONE)

    def _send_task(self, queue: str, envelope: Envelope, patient: bool) -> None:
        deduplication_id = envelope['properties'].get('MessageDeduplicationId')
        key = context.next_idempotency_key() or (record_name(deduplication_id) if deduplication_id else None)
        labels = retries.failure_labels(envelope['headers'])
        self._store_task(self._service.tasks(queue, patient), envelope, key, labels)

    def _store_task(self, queue: AccountQueue, envelope: Envelope, key: str | None, labels: Mapping[str, str]) -> None:
        try:
            queue.send(envelopes.task_message(envelope, self._get_message_priority(envelope), labels), key)
        except BurrowError as error:
            if error.type == KEY_REUSED:  # it was sent before, in a slightly different envelope
                return
            if error.retryable or not labels:
                raise
            self._store_task(queue, envelope, key, {})  # a firewall may refuse the text of an exception

    def _learn_routes(self, exchange: str) -> None:
        """A sender declares at most one queue, and expects the broker to know the bindings of the others."""
        if exchange in self._routed_exchanges:
            return
        for queue in (queue for app in self.connection.applications for queue in list(app.amqp.queues.values())):
            for route in (queue, *queue.bindings):
                if route.exchange and route.exchange.name == exchange:
                    route.exchange.declare(channel=self)
                    if _is_durable(queue.as_dict(), queue):
                        self._refuse_fanout(queue.name, exchange)
                    super().queue_bind(queue.name, exchange, route.routing_key)
        self._routed_exchanges.add(exchange)

    def _refuse_fanout(self, queue: str, exchange: str) -> None:
        """Each running worker would get every task of this durable queue, and none would wait for a worker."""
        if self._is_broadcast(exchange) and not _carries_commands(exchange) and not self._is_expendable(exchange):
            raise NotImplementedError(
                f'Burrow cannot bind the durable queue {queue!r} to the fanout exchange {exchange!r}. To run each task '
                "once, use a topic exchange with the binding key '#'. To reach every running worker, use `Broadcast`")

    def _is_expendable(self, exchange: str) -> bool:
        """Whether it carries replies or events."""
        return _carries_replies(exchange) or exchange in self.connection.event_exchanges

    def _is_broadcast(self, exchange: str) -> bool:
        return self._is_expendable(exchange) or self.typeof(exchange).type == 'fanout'


def _is_durable(declaration: Mapping[str, Any], queue: object) -> bool:
    """Whether another broker would keep the queue's messages for a later worker."""
    is_temporary = declaration.get('auto_delete') or declaration.get('exclusive') or not declaration.get('durable')
    return not is_temporary and not isinstance(queue, Broadcast)


def _carries_replies(exchange: str) -> bool:
    return exchange.startswith('reply.') and exchange.endswith('.pidbox')


def _carries_commands(exchange: str) -> bool:
    return exchange.endswith('.pidbox') and not _carries_replies(exchange)


def _own_payload(envelope: Envelope) -> Any:
    """This process has serialized it, so any format is safe to read."""
    content_type = envelope['content-type']
    return serialization.loads(envelope['body'], content_type, envelope['content-encoding'], accept=[content_type])
