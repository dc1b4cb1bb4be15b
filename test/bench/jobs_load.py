"""One measurement of jobs.py, with our Python client or with Celery.
usage: jobs_load.py threads|asyncio|celery PORT send|work|result CONCURRENCY COUNT"""
import asyncio
import itertools
import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from burrow import AsyncQueue, Job, Queue

from bodies import json_body

LIBRARY, PORT, WORKLOAD = sys.argv[1:4]
CONCURRENCY, COUNT = map(int, sys.argv[4:])
URL = f'http://127.0.0.1:{PORT}/v1.0/bench/jobs'
BODY = json.loads(json_body(200))

counter = itertools.count(1)


def record(_: object) -> None:
    """Prints a reading after the warm-up, and one at the end. Celery replaces sys.stdout."""
    done = next(counter)
    if done in (COUNT // 4, COUNT):
        os.write(1, f'{done} {time.monotonic()} {time.process_time()}\n'.encode())


def with_threads() -> None:
    def send(count: int) -> None:
        for _ in range(count):
            record(queue.send(BODY))

    queue = Queue(URL)
    if WORKLOAD == 'work':
        queue.send_many([BODY] * COUNT)
        queue.work(lambda job: record(job.json), concurrency=CONCURRENCY)
    else:
        with ThreadPoolExecutor(CONCURRENCY) as pool:
            list(pool.map(send, [COUNT // CONCURRENCY] * CONCURRENCY))


async def with_asyncio() -> None:
    async def send(count: int) -> None:
        for _ in range(count):
            record(await queue.send(BODY))

    async def handle(job: Job) -> None:
        record(job.json)

    async def call() -> None:
        while len(latencies) < COUNT:
            called_at = time.monotonic()
            assert await queue.result(await queue.send(BODY)) == BODY
            latencies.append(time.monotonic() - called_at)
            record(None)

    queue = AsyncQueue(URL)
    latencies: list[float] = []
    if WORKLOAD == 'work':
        await queue.send_many([BODY] * COUNT)
        await queue.work(handle, concurrency=CONCURRENCY)
    elif WORKLOAD == 'result':
        await asyncio.gather(*(call() for _ in range(CONCURRENCY)))
        print(*latencies[COUNT // 4:], flush=True)
    else:
        await asyncio.gather(*map(send, [COUNT // CONCURRENCY] * CONCURRENCY))


def with_celery() -> None:
    """Like ours, its worker confirms a job after running it, and stores no result. It has one slot."""
    from celery import Celery

    app = Celery(broker=f'redis://127.0.0.1:{PORT}')
    task = app.task(record, name='job', acks_late=True, ignore_result=True)
    if WORKLOAD == 'work':
        for _ in range(COUNT):
            task.delay(BODY)
        app.Worker(pool='solo', quiet=True, without_gossip=True, without_mingle=True, without_heartbeat=True).start()
    else:
        for _ in range(COUNT):
            record(task.delay(BODY))


{'threads': with_threads, 'asyncio': lambda: asyncio.run(with_asyncio()), 'celery': with_celery}[LIBRARY]()
