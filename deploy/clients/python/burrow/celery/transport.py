"""kombu's connection. It has no socket of its own, so it stays open while nodes fail."""
from __future__ import annotations

import functools
import os
from typing import Any

from celery.exceptions import ImproperlyConfigured
from kombu.transport import virtual

from . import context
from .broadcasts import Binding
from .channel import Channel
from .inbox import Inbox
from .options import broker_options, connect_timeout, hiding_variables
from .service import ConnectionLost, celery_errors, service_for


class Transport(virtual.Transport):  # type: ignore[misc]
    Channel = Channel
    scheme: str
    driver_type = driver_name = 'burrow'  # Celery leaves mingle and gossip off for a type that it does not know
    can_parse_url = False  # otherwise `inspect stats` would publish the whole URL
    connection_errors = (ConnectionLost,)
    implements = virtual.Transport.implements.extend(asynchronous=True,
                                                     exchange_type=frozenset(['direct', 'topic', 'fanout']))

    @hiding_variables
    def __init__(self, client: Any, **kwargs: Any) -> None:
        super().__init__(client, **kwargs)
        self.service = service_for(broker_options(self.scheme, client))
        self.inbox = Inbox()
        self.broadcast_bindings: dict[str, list[Binding]] = {}  # by the name of kombu's queue
        self.is_reconnecting = False
        self._event_loop: Any = None
        self._process = os.getpid()
        # For this time, kombu repeats a sender's attempt to connect.
        client.connect_timeout = min(connect_timeout(client), self.service.options.deadline)

    @functools.cached_property
    def applications(self) -> list[Any]:
        return context.applications_of(self.client)

    @functools.cached_property
    def event_exchanges(self) -> set[str]:
        return {'celeryev', *(app.conf.event_exchange for app in self.applications)}

    @celery_errors(ConnectionLost)
    def establish_connection(self) -> Any:
        if any(str(app.conf.result_backend).partition(':')[0] == 'rpc' for app in self.applications):
            raise ImproperlyConfigured("Burrow does not support rpc://; use the broker's URL as `result_backend`")
        # A send waits for a node itself, and a task outlasts an outage.
        if not context.is_publishing.get() and not context.is_in_worker():
            self.service.account.check(self.service.options.deadline)
        return super().establish_connection()

    def close_connection(self, connection: Any) -> None:
        super().close_connection(connection)
        if self._process == os.getpid():
            self.unregister_from_event_loop(connection, self._event_loop)
            self.inbox.close()

    def drain_events(self, connection: Any, timeout: float | None = None) -> None:
        if not self.inbox.deliver_one(timeout):
            raise TimeoutError()

    def register_with_event_loop(self, connection: Any, loop: Any) -> None:
        self._event_loop = loop
        loop.add_reader(self.inbox.open_socket(), self.inbox.deliver_one, 0)

    def unregister_from_event_loop(self, connection: Any, loop: Any) -> None:
        if self._event_loop:
            self._event_loop.remove(self.inbox.open_socket())
            self._event_loop = None

    def _collect(self, connection: Any) -> None:
        """kombu calls this instead of `close_connection` after a connection error."""
        self.is_reconnecting = True
        self.close_connection(connection)
