"""Programs for sharing_cases.py. usage: sharing.py python|asyncio NAME URL [PLAN]"""
import asyncio
import json
import os
import pathlib
import re
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from burrow import AsyncQueue, BurrowError, Queue
from burrow.transport import MAX_CONNECTIONS, ConnectionLimit

front_end, scenario, url = sys.argv[1:4]
plan = json.loads(pathlib.Path(sys.argv[4]).read_text()) if sys.argv[4:] else {'deadline': 60}
queue = (AsyncQueue if front_end == 'asyncio' else Queue)(url, key_file=os.environ['BURROW_KEY_FILE'], deadline=plan['deadline'],
                                                          ca_file=os.environ.get('BURROW_TLS_CA'), share_sends=plan.get('share_sends', True))


async def call(method, **arguments):
    if front_end == 'asyncio':
        return await method(**arguments)
    return await asyncio.wrap_future(ThreadPoolExecutor(1).submit(method, **arguments))


async def send(message, all_started):
    def send_with_others():
        if front_end == 'python':
            all_started.wait()
        return queue.send(**message)

    try:
        return await call(send_with_others)
    except BurrowError as error:
        return {'status': error.status, 'type': error.type, 'text': str(error), 'sent': error.sent, 'has_id': bool(error.request_id)}


async def together():
    all_started = threading.Barrier(len(plan['messages']))
    results = await asyncio.gather(*(send(message, all_started) for message in plan['messages']))
    peak = re.search(r'VmHWM:\s+(\d+)', pathlib.Path('/proc/self/status').read_text())[1]
    print(json.dumps({'results': results, 'peak_kib': int(peak)}))


async def waves():
    for wave, calls in plan['waves'].items():
        while not os.path.exists(wave):
            await asyncio.sleep(0.01)
        all_started = threading.Barrier(len(calls))
        tasks = [asyncio.create_task(send(each['message'], all_started)) for each in calls]
        await asyncio.sleep(0.15)
        for each, task in zip(calls, tasks):
            if each['kind'] == 'impatient' and front_end == 'asyncio':
                task.cancel()
        await asyncio.sleep(0.1)  # for the attempts that were already under way
        print('began', wave, flush=True)
        await asyncio.wait(tasks)
        print('ended', wave, json.dumps([None if task.cancelled() else task.result() for task in tasks]), flush=True)


async def beside_worker():
    stop = threading.Event()
    worker = asyncio.create_task(call(queue.work, handler=lambda job: stop.set(), stop=stop, signals=False))
    await together()
    await worker


async def forked():
    async def send_twenty(pause):
        calls = []
        for _ in range(20):
            calls.append(asyncio.create_task(call(queue.send, body='x')))
            await asyncio.sleep(pause)
        return asyncio.gather(*calls)

    async def in_child():
        await (await send_twenty(0))

    waiting = await send_twenty(0.01)
    if not os.fork():
        asyncio.run(in_child())
        os._exit(0)
    await waiting
    assert os.wait()[1] == 0


async def cancelled():
    sys.setswitchinterval(60)  # so that no thread starts a request between these calls
    first, second, last = (asyncio.create_task(queue.send(body)) for body in ('first', 'cancelled', 'last'))
    await first
    while not os.path.exists('cancel'):
        await asyncio.sleep(0.01)
    second.cancel()
    await last


async def own_errors():
    errors = await asyncio.gather(*(queue.send('x') for _ in range(200)), return_exceptions=True)
    assert {type(error) for error in errors} == {KeyError}, errors
    assert len(set(map(id, errors))) == len(errors)


async def in_turn():
    sys.setswitchinterval(60)  # as with gevent, a thread runs until it blocks
    limit = ConnectionLimit()
    assert all(limit.acquire(user, 0) for user in range(MAX_CONNECTIONS))
    waiter = ThreadPoolExecutor(1).submit(limit.acquire, 'waiter', 30)
    limit.release(0)
    assert not limit.acquire('newcomer', 0) and waiter.result()


asyncio.run(globals()[scenario]())
