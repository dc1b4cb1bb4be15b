"""Clients that wait for jobs to end. A queue is named `ACCOUNT/QUEUE`."""
import contextlib
import socket
from collections.abc import Iterator
from typing import Any

from support.pipelined import Pipeline, request
from support.resource_usage import series
from support.waiting import wait


def count_job_waiters(nodes: list[Any]) -> int:
    return int(sum(series(node, 'burrow_job_waiters')[''] for node in nodes))


@contextlib.contextmanager
def job_waiters(entry: Any, nodes: list[Any], queue: str, ids: list[str]) -> Iterator[list[Pipeline]]:
    """Yields a connection to the node `entry` for each id, once `nodes` hold exactly these waiters."""
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(Pipeline(socket.create_connection(('127.0.0.1', entry.http), 60))) for _ in ids]
        for connection, job_id in zip(connections, ids):
            connection.send([request('GET', f'/v1.0/{queue}/~jobs/{job_id}?wait=120')])
        wait(lambda: count_job_waiters(nodes) == len(ids), f'{len(ids)} waiters', interval=0.05)
        yield connections
