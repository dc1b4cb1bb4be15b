"""Uses the client while a tool has patched the standard library. usage: patched.py TOOL URL"""
import asyncio
import os
import sys
from concurrent.futures import ThreadPoolExecutor

import freezegun
import gevent
from gevent import monkey

TOOL, URL = sys.argv[1:]
NUMBERS = list(range(150))  # more than a queue object has connections and polls


def connect(kind='Queue'):
    import burrow  # some tools come first
    return getattr(burrow, kind)(URL, key_file=os.environ['BURROW_KEY_FILE'])


def with_gevent(is_late, **options):
    if not is_late:
        monkey.patch_all(**options)
    queue = connect()
    assert queue.result(queue.send(-1)) == -1
    if is_late:
        monkey.patch_all(**options)
    calls = [gevent.spawn(lambda number: queue.result(queue.send(number)), number) for number in NUMBERS]
    assert [call.get() for call in calls] == NUMBERS


async def with_asyncio():
    queue = connect('AsyncQueue')
    ids = await asyncio.gather(*map(queue.send, NUMBERS))
    assert await asyncio.gather(*map(queue.result, ids)) == NUMBERS
    later = await queue.send(0, delay=600, idempotency_key=TOOL)
    timeout, = await asyncio.gather(queue.result(later, 0.2), return_exceptions=True)
    assert isinstance(timeout, TimeoutError) and (await queue.stats())['delayed'] and await queue.cancel(later)
    await queue.work(lambda job: job.json, exit_when_empty=True)


def with_freezegun(is_late, **options):
    if is_late:
        connect().stats()
    with freezegun.freeze_time('2020-01-01', **options):
        queue = connect()
        with ThreadPoolExecutor(len(NUMBERS)) as pool:
            assert list(pool.map(queue.result, pool.map(queue.send, NUMBERS))) == NUMBERS
        asyncio.run(with_asyncio())


{'gevent': lambda: with_gevent(False),
 'late-gevent': lambda: with_gevent(True),
 'gevent-with-threads': lambda: with_gevent(False, thread=False),
 'late-gevent-with-threads': lambda: with_gevent(True, thread=False),
 'freezegun': lambda: with_freezegun(False),
 'late-freezegun': lambda: with_freezegun(True, tick=True)}[TOOL]()
