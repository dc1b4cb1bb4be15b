"""Asks for jobs with the Python client, and checks the answers. usage: results.py SCENARIO URLS [COUNT [TIMEOUT]]"""
import asyncio
import datetime
import decimal
import os
import pickle
import resource
import sys
import threading
import time
import unittest
import uuid

import burrow


def connect(kind=burrow.Queue, **options):
    return kind(sys.argv[2], key_file=os.environ['BURROW_KEY_FILE'], ca_file=os.environ.get('BURROW_TLS_CA'), **options)


def fails(kind, text, function, *arguments):
    with unittest.TestCase().assertRaisesRegex(kind, text) as caught:
        function(*arguments)
    return pickle.loads(pickle.dumps(caught.exception))


def lookups():
    def handle(job):
        if job.id == 'dead':
            raise burrow.Reject('no cocoa')
        if job.id == 'retried':
            raise burrow.Retry(600, 'no milk')
        return {1} if job.id == 'omitted' else [job.id]

    queue, odd = connect(), 'a+b &ü?%41'
    queue.send('', id='later', delay=600)
    assert queue.status('later').due > queue.status('later').created
    fails(burrow.UnknownJobError, 'keep_finished', queue.result, 'later')
    queue.configure(keep_finished=600, dead_letter={'queue': 'lookups-dead', 'max_claims': 5})
    ids = queue.send_many(burrow.Message('', id=name) for name in (odd, 'dead', 'omitted', 'cancelled'))
    queue.cancel('cancelled')
    queue.work(handle, exit_when_empty=True)
    assert queue.result(odd) == queue.status(odd).result == [odd] and queue.status('other') is None
    assert fails(burrow.JobFailedError, r'\(rejected\): no cocoa', queue.result, 'dead').job.dead_letter['queue'] == 'lookups-dead'
    fails(burrow.JobFailedError, 'deleted', queue.result, 'cancelled')
    fails(burrow.ResultOmittedError, 'invalid', queue.result, 'omitted')
    fails(burrow.UnknownJobError, '.', queue.result, 'other')
    assert isinstance(fails(burrow.ResultTimeoutError, "^job 'later'", queue.result, 'later', 0.2), TimeoutError)
    states = [job and job.state for job in queue.statuses(['ü' * 120] * 50 + ids * 60)]
    assert states == [None] * 50 + ['done', 'dead', 'done', 'deleted'] * 60 and queue.statuses([]) == [], states
    fails(TypeError, 'list of ids', queue.statuses, 'dead')
    queue.send('', id='retried')
    queue.work(handle, exit_when_empty=True)
    fails(burrow.ResultTimeoutError, r'delayed; next attempt at [\d-]+T[\d:]+Z; last error: no milk', queue.result, 'retried', 0)


def common_types():
    def handle(job):
        job.progress(day)
        if not job.last_progress:
            raise burrow.Retry(0)
        return {'at': datetime.datetime(2027, 1, 2, 3, 4), key: [(decimal.Decimal('1.10'), key)], day: job.last_progress}

    queue, day, key = connect(), datetime.date(2027, 1, 2), uuid.UUID(int=1)
    queue.configure(keep_finished=600)
    fails(TypeError, 'date', queue.send, {'on': day})
    name = queue.send('')
    queue.work(handle, exit_when_empty=True)
    assert queue.result(name, 30) == {'at': '2027-01-02T03:04:00', str(key): [['1.10', str(key)]], '2027-01-02': '2027-01-02'}


async def parked(count, timeout):
    queue = connect(burrow.AsyncQueue)
    polls = [asyncio.create_task(queue.result('stuck')) for _ in range(64)]
    results = await asyncio.gather(*(queue.result(f'job-{index}', float(timeout)) for index in range(int(count))))
    assert [int(text) for text in map(str.strip, results)] == list(range(int(count))) and all([poll.cancel() for poll in polls])


async def first_look():
    queue = connect(burrow.AsyncQueue)
    polls = [asyncio.create_task(queue.result('stuck')) for _ in range(64)]
    refused, = await asyncio.gather(queue.result('stuck', 2), return_exceptions=True)
    assert isinstance(refused, burrow.ResultTimeoutError)
    assert await queue.result('job-0', 6) == '0' and all([poll.cancel() for poll in polls])


async def successive(count):
    time.clock_gettime = lambda _: 0
    queue = connect(burrow.AsyncQueue)
    polls = [asyncio.create_task(queue.result('stuck')) for _ in range(64)]
    await asyncio.sleep(0)
    for index in range(int(count)):
        assert await queue.result(f'job-{index}', 20) == str(index)
    assert all([poll.cancel() for poll in polls])


async def waiters(count):
    async def handle(job):
        job.progress(1)
        return job.json

    resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))
    queue, numbers, stop = connect(burrow.AsyncQueue), list(range(int(count))), asyncio.Event()
    await queue.configure(keep_finished=600)
    stuck = [asyncio.create_task(queue.result(name)) for name in await queue.send_many([''] * 100, delay=600)]
    calls = asyncio.gather(*map(queue.result, await queue.send_many(numbers)))
    unknown, = await asyncio.gather(queue.result('other'), return_exceptions=True)
    assert isinstance(unknown, burrow.UnknownJobError) and threading.active_count() < 100
    assert (await queue.status(await queue.send(0))).state == 'visible'
    worker = asyncio.create_task(queue.work(handle, concurrency=50, stop=stop))
    assert await calls == numbers and all([task.cancel() for task in stuck])
    stop.set()
    await worker


def own_members():
    class Mail(burrow.Queue):
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            self.status = self.statuses = self.result = self._results = self._batcher = 'own'

    queue = connect(Mail)
    queue.configure(keep_finished=600)
    name = queue.send('')
    queue.work(lambda job: 50, exit_when_empty=True)
    assert burrow.Queue.result(queue, name, 30) == 50


def long_integer():
    assert connect().result('job') == 10 ** 5000


def outage():
    fails(burrow.ResultTimeoutError, 'no response|no node', connect().result, 'job', 0)
    fails(burrow.BurrowError, 'no response', connect(deadline=0.2).result, 'job')


if coroutine := globals()[sys.argv[1]](*sys.argv[3:]):
    asyncio.run(coroutine)
