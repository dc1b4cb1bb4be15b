"""Watches jobs with the Python client. usage: viewers.py SCENARIO URLS [JOBS VIEWERS]

With the variable ASYNC, `crowd` uses `AsyncQueue`. With GEVENT, sockets are patched and threads are not.
"""
import asyncio
import concurrent.futures
import json
import os
import sys
import threading
import time
import traceback
import unittest

import burrow

raises = unittest.TestCase().assertRaisesRegex


def connect(kind=burrow.Queue, **options):
    return kind(sys.argv[2], key_file=os.environ['BURROW_KEY_FILE'], ca_file=os.environ.get('BURROW_TLS_CA'), **options)


def one_job():
    def handle(job):
        job.progress({'page': 1})
        proceed.wait(60)
        return 'merged'

    queue, odd, proceed = connect(), 'a+b &ü?%41', threading.Event()
    queue.send('', id=odd)
    with raises(burrow.UnknownJobError, 'keep_finished'):
        next(queue.watch(odd))
    queue.configure(keep_finished=600)
    with raises(burrow.UnknownJobError, '.'):
        next(queue.watch('other'))
    with raises((TypeError, ValueError), '`id`'):
        queue.watch(None)
    with raises(TypeError, '`timeout`'):
        queue.watch(odd, 'soon')
    fast, slow, brief = queue.watch(odd), queue.watch(odd), queue.watch(odd, 0)
    assert next(fast).state == next(slow).state == next(brief).state == 'visible'
    with raises(burrow.ResultTimeoutError, 'it is visible'):
        next(brief)
    threading.Thread(target=queue.work, args=(handle,), kwargs={'exit_when_empty': True}, daemon=True).start()
    next(status for status in fast if status.progress == {'page': 1}).progress['page'] = 'changed by a viewer'
    assert next(queue.watch(odd)).progress == {'page': 1}
    time.sleep(1.2)  # a lookup without a change
    proceed.set()
    assert [(status.state, status.result) for status in fast] == [('done', 'merged')]
    assert [status.state for status in slow] == ['done']
    assert [status.result for status in queue.watch(odd)] == ['merged']
    queue.send('', id=odd, delay=600)
    again = queue.watch(odd)
    assert next(again).state == 'delayed'
    queue.cancel(odd)
    assert [status.state for status in again] == ['deleted']


async def leaving():
    async def drain(statuses):
        async for _ in statuses:
            pass

    async def cancel_others():
        async for _ in queue.watch('job-3', 600):
            for task in set(tasks) - {asyncio.current_task()}:
                task.cancel()
            break

    queue, blocking = connect(burrow.AsyncQueue), connect()
    for _ in blocking.watch('job-0'):
        break
    async for _ in queue.watch('job-0'):
        break
    async for _ in queue.watch('job-1'):  # so the status is known, however slow the node is
        with raises(burrow.ResultTimeoutError, 'it is visible'):
            await drain(queue.watch('job-1', 0.3))
        break
    with raises(asyncio.TimeoutError, ''):
        await asyncio.wait_for(drain(queue.watch('job-2')), 0.3)
    tasks = [asyncio.create_task(cancel_others()) for _ in range(3)]
    await asyncio.wait(tasks)
    assert sum(task.cancelled() for task in tasks) == 2, 'a cancellation was lost beside a change'
    print('left', flush=True)
    await asyncio.sleep(600)


def unknown_id():
    async def view(queue):
        async for _ in queue.watch('unknown'):
            pass

    async def view_all(queue):
        errors = await asyncio.gather(*(view(queue) for _ in range(200)), return_exceptions=True)
        assert {type(error) for error in errors} == {burrow.UnknownJobError}, errors
        depth = max(len(traceback.extract_tb(error.__traceback__)) for error in errors)
        assert depth < 10, depth

    return view_all(connect(burrow.AsyncQueue))


def result_beside_viewers(jobs):
    queue = connect()
    watches = [queue.watch(f'job-{index}') for index in range(1, int(jobs))]
    with concurrent.futures.ThreadPoolExecutor(len(watches)) as pool:
        list(pool.map(next, watches))
    assert queue.result('job-0', 600) == 'job-0'


def outage():
    with raises(burrow.BurrowError, 'no response'):
        next(connect(deadline=0.2).watch('job'))

    async def wait_for_all(queue):
        errors = await asyncio.gather(*(queue.result(f'job-{index}', 600) for index in range(200)), return_exceptions=True)
        assert {type(error) for error in errors} == {burrow.BurrowError}, errors
        assert len(set(map(id, errors))) == len(errors), 'calls share an exception'

    return wait_for_all(connect(burrow.AsyncQueue, deadline=0.2))


def crowd(jobs, viewers):
    """Prints a line when all viewers have seen a state, with the time and the number of correct statuses."""
    names, seen, lock = [f'job-{index % int(jobs)}' for index in range(int(viewers))], {}, threading.Lock()

    def on_status(name, status):
        with lock:
            seen.setdefault(status.state, []).append(status.id == name and status.result == (name if status.ended else None))
            if len(seen[status.state]) == len(names):
                print(json.dumps([status.state, time.time(), sum(seen[status.state])]), flush=True)

    def view(queue, index, name):
        time.sleep(index / len(names))
        for status in queue.watch(name):
            on_status(name, status)

    async def view_async(queue, index, name):
        await asyncio.sleep(index / len(names))
        async for status in queue.watch(name):
            on_status(name, status)

    async def view_all_async(queue):
        await asyncio.gather(*(view_async(queue, *viewer) for viewer in enumerate(names)))

    if 'ASYNC' in os.environ:
        return view_all_async(connect(burrow.AsyncQueue))
    if 'GEVENT' in os.environ:
        import gevent.monkey
        gevent.monkey.patch_all(thread=False, ssl=False)
        queue = connect()
        gevent.joinall([gevent.spawn(view, queue, *viewer) for viewer in enumerate(names)], raise_error=True)
        return None
    queue = connect()
    threads = [threading.Thread(target=view, args=(queue, *viewer)) for viewer in enumerate(names)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return None


if coroutine := globals()[sys.argv[1]](*sys.argv[3:]):
    asyncio.run(coroutine)
print('finished')
