"""Repairs the panel's list of queues. Django finds this module by its name."""
import itertools
from typing import Any

from django.apps import AppConfig

PAGE_SIZE = 20  # the largest that the Zaqar API allows
QUEUES_MAX = 200  # the panel sends further requests for each queue


def queue_list(request: Any) -> list[Any]:
    """Replaces zaqar-ui's function, which mistakes the client's pair (queues, count) for the queues, and reads only the
    first ten."""
    from zaqar_ui.api import zaqar
    found = zaqar.zaqarclient(request).queues(limit=PAGE_SIZE)
    queues = found[0] if isinstance(found, tuple) else found
    return list(itertools.islice(queues.stream(), QUEUES_MAX))


class BurrowQueuesConfig(AppConfig):  # type: ignore[misc]
    name = 'openstack_dashboard.local.burrow_queues'

    def ready(self) -> None:
        from zaqar_ui.api import zaqar  # needs the other applications to be loaded
        zaqar.queue_list = queue_list
