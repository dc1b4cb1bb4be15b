"""Schedules, and nodes whose clock shows a chosen time. A schedule is named `ACCOUNT/QUEUE/NAME`."""
import datetime
import time

from support.burrow_node import TREE


def set_clock(nodes, when):
    """From their next start, the nodes' clocks continue from this time in RFC 3339."""
    offset = datetime.datetime.fromisoformat(when).timestamp() - time.time()
    for node in nodes:
        node.environment.update(LD_PRELOAD=TREE + '/test/clock_offset.so',
                                BURROW_CLOCK_OFFSET_MS=str(int(offset * 1000)))
    return offset


def restart_at(node, when):
    """Kills a single node, if it runs, and starts it at that time."""
    if node.process:
        node.kill()
    set_clock([node], when)
    node.start()


def schedule_path(name):
    return '/v1.0/{}/{}/~schedules/{}'.format(*name.split('/'))


def define(client, name, cron=None, **fields):
    response = client.call('PUT', schedule_path(name), {'cron': cron, 'message': {'body': 'job'}, **fields})
    if response.status >= 300:
        raise RuntimeError(f'PUT of the schedule {name}: {response.status} {response.body[:300]!r}')
    return response.json()


def due_times(client, queue):
    """The `scheduled-at` of each message in the queue."""
    items = client.call('GET', f'/v1.0/{queue}?detail=full&match_hidden=true&on_empty=200').json()
    return [item['meta']['scheduled-at'] for item in items]
