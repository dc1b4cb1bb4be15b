"""Programs for the Python client, which scenario_cases.py runs. usage: scenarios.py NAME URL [ARGUMENT...]"""
import asyncio
import atexit
import concurrent.futures
import contextlib
import contextvars
import ctypes
import dataclasses
import enum
import gc
import json
import os
import pickle
import signal
import socket
import sys
import threading
import time
import unittest
import uuid
from datetime import datetime, timedelta, timezone
from unittest import mock

from burrow import AsyncQueue, BurrowError, DuplicateError, Message, Queue, Reject, Release, Retry, executor, work, work_async

equal, raises = unittest.TestCase().assertEqual, unittest.TestCase().assertRaisesRegex


def connect(suffix='', kind=Queue, urls=None, **options):
    return kind(urls or sys.argv[2] + suffix, key_file=os.environ['BURROW_KEY_FILE'], ca_file=os.environ.get('BURROW_TLS_CA'), **options)


def say(text):
    os.write(1, f'{text}\n'.encode())


def drained(queue):
    jobs = []
    queue.work(jobs.append, exit_when_empty=True)
    return jobs


def hold(job):
    say(f'started {job.id}')
    while not os.path.exists(job.id + '.go') and not job.cancelled.wait(0.02):
        pass


def arguments():
    queue, name = connect(deadline=timedelta(minutes=1)), uuid.UUID(int=7)
    equal(queue.configure(retry_delay=timedelta(minutes=2))['retry_delay'], 120)
    queue.send('x', id=name, group=5, delay=timedelta(hours=1), ttl=timedelta(days=1), meta={'user-id': 17, 'new': True})
    found = queue.get(name)
    equal((found.id, found.group, found.meta, found.state), (str(name), '5', {'user-id': '17', 'new': 'true'}, 'delayed'))
    equal(queue.get(queue.send(Message('own', id=8), delay=-1, ttl=600.5)).text, 'own')
    equal(Retry(timedelta(minutes=1)).fields['after'], 60)
    raises(BurrowError, "write 'user-id'.*400 /problems/invalid-parameter", queue.send, 'x', meta={'user_id': '1'})
    for remedy, call in ((r"Retry\(error='text'", lambda: Retry('text')),
                         ('use `delay`', lambda: queue.send('x', at=timedelta(1))), ('convert it', lambda: queue.send([datetime.now()])),
                         ('needs an `id`', lambda: queue.send('x', if_absent=True)), ('AsyncQueue', lambda: queue.work(asyncio.sleep)),
                         ('for each message', lambda: queue.send_many(['x'], if_absent=True)), ('cannot be', lambda: queue.cancel('~settings')),
                         ('cannot be', lambda: queue.cancel('..')), ('key_file', lambda: Queue(sys.argv[2], '/etc/mail.key')),
                         ('its own', lambda: queue.send_many(['x', 'y'], id='a')),
                         ('either', lambda: queue.reschedule('x')), ('for each Queue', lambda: work({}))):
        raises((TypeError, ValueError), remedy, call)
    raises(FileNotFoundError, '^(?!.*sesame).*use `key`', Queue, sys.argv[2], key_file=f'brw_{"K" * 20}_sesame')


def foreign_server(url):
    queue = Queue(url, deadline=0)
    for call in (queue.stats, lambda: queue.cancel('a'), lambda: queue.send('x', id='a', if_absent=True)):
        raises(BurrowError, '200 from a proxy', call)


def managing():
    queue, name, due = connect(), 'a ?ü#%41', datetime.now(timezone.utc).replace(microsecond=0) + timedelta(days=2)
    equal((queue.get(name), queue.cancel(name), queue.reschedule(name, delay=1)), (None, False, False))
    queue.send([1], id=name)
    equal((queue.reschedule(name, at=due), queue.get(name).due), (True, due))
    equal((queue.reschedule(name, delay=-1), queue.get(name).state, queue.get(name).json), (True, 'visible', [1]))

    def handle(job):
        equal(queue.get(name).state, 'claimed')
        raises(BurrowError, 'message-claimed', queue.reschedule, name, delay=5)
        raise Retry(600, 'checked')

    queue.work(handle, exit_when_empty=True)
    equal((queue.get(name).last_error, queue.get(name).attempts), ('checked', 1))
    equal((queue.cancel(name), queue.get(name)), (True, None))
    queue.schedule('daily', every=timedelta(days=1), message={'body': 'x'})
    equal([queue.delete_schedule('daily'), queue.delete_schedule('daily')], [True, False])


def recipes():
    queue = connect()
    equal(queue.send('ship', idempotency_key='order ü'), queue.send('ship', idempotency_key='order ü'))
    raises(DuplicateError, 'reused', queue.send, 'other', idempotency_key='order ü')
    equal(len(drained(queue)), 1)
    equal(*[connect('-bulk').send_many(range(150), idempotency_key='all') for _ in range(2)])
    for body in ('ü', b'\xff', {'a': 1}):
        options = dict(id='ü ?', group='grün', meta={'note': '€'}, traceparent=os.environ['TRACE'], at=datetime.now(timezone.utc) + timedelta(1))
        unique = queue.get(queue.send(body, if_absent=True, **options))
        raises(DuplicateError, 'already-exists', queue.send, 'other', id=unique.id, if_absent=True)
        equal(vars(unique), vars(queue.get(queue.send(body, **options))))
        queue.cancel(unique.id)
    seen = []

    def render(job):
        if job.text == 'old':
            queue.send('new', id='page', if_claimed='wait')
        seen.append((job.text, queue.get('page').state))

    queue.send('old', id='page')
    queue.work(render, exit_when_empty=True)
    equal(seen, [('old', 'claimed'), ('new', 'claimed')])

    def resend(job):
        queue.send('new', id='page', delay=600, **options)
        seen.append(queue.get('page').state)
        queue.cancel('page')

    seen.clear()
    for options in ({}, {'idempotency_key': 'alone'}, {'if_claimed': 'replace'}):
        queue.send('old', id='page')
        queue.work(resend, exit_when_empty=True)
    equal(seen, ['claimed', 'claimed', 'delayed'])


def ordered_sending():
    queue, bodies = connect(), ['1' * 600, '2' * 600, '3']
    queue.configure(groups='fifo', max_bytes=1000)
    with raises(BurrowError, 'queue-full') as caught:
        connect(deadline=2).send_many(bodies, group='g', idempotency_key='three')
    equal(([bool(id) for id in caught.exception.sent], [job.text for job in drained(queue)]), ([True, False, False], bodies[:1]))
    queue.send_many(bodies, group='g', idempotency_key='three')
    equal([job.text for job in drained(queue)], bodies[1:])
    with raises(BurrowError, 'too-large') as caught:
        queue.send_many(['x' * 2000, 'a', 'b'], group='g')
    equal(caught.exception.sent, [None] + [job.id for job in drained(queue)])
    spread = connect('-spread')
    spread.configure(groups='fifo', partitions=3)
    for groups in (5, 15):
        ids = spread.send_many(Message(index, group=index % groups) for index in range(30))
        equal([job.id for job in sorted(drained(spread), key=lambda job: int(job.group))], [id for g in range(groups) for id in ids[g::groups]])
    for key in 'abcd':  # the first call has to split the batch, and its repetition does not
        for max_body in (1, 2):
            spread.configure(max_body=max_body)
            with contextlib.suppress(BurrowError):
                spread.send_many(['1', '2', Message('3', group='g'), Message('44', group='g')], idempotency_key=key)
        equal(sorted(job.text for job in drained(spread)), ['1', '2', '3', '44'])


def several_queues():
    first, second, idle, order, slots = connect(), connect('-second'), connect('-idle'), [], threading.Semaphore(2)

    def handle(job):
        order.append(job.text if slots.acquire(blocking=False) else 'too many')
        time.sleep(0.01)
        if job.text == 'last':
            idle.send('follow-up')
        slots.release()

    first.send_many(['first'] * 20 + ['last'])
    second.send_many(['second'] * 3)
    work({first: handle, second: handle, idle: handle}, concurrency=2, exit_when_empty=True)
    equal(sorted(order), ['first'] * 20 + ['follow-up', 'last'] + ['second'] * 3)
    assert order.index('second') < order.index('last'), order


def time_limit():
    queue = connect()
    queue.configure(retry_delay=600)
    queue.send_many(Message('', id=name) for name in ('hung', 'polite', 'quick'))
    actions = {'hung': lambda job: time.sleep(600), 'polite': hold, 'quick': lambda job: None}
    queue.work(lambda job: actions[job.id](job), job_timeout=1, exit_when_empty=True)
    equal([queue.get('hung').last_error, queue.get('polite').last_error, queue.get('quick')], ['timed out after 1 s'] * 2 + [None])


def last_attempt():
    queue, seen = connect(), []

    def handle(job):
        seen.append(job.is_last_attempt)
        raise Retry(0)

    queue.send('x')
    equal(drained(queue)[0].is_last_attempt, False)
    queue.configure(dead_letter={'queue': 'last-attempts', 'max_claims': 3}, partitions=3)
    queue.send('x')
    queue.work(handle, exit_when_empty=True)
    equal(seen, [False, False, True])


def retry_elsewhere(job):
    raise Retry(600, job.text)


def process_pool():
    for error in (Retry(5, OSError('why')), Retry(), Reject(threading.Lock()), Release(7), DuplicateError(412, {'detail': 'why'}, 3)):
        copy = pickle.loads(pickle.dumps(error))
        equal((type(copy), str(copy), vars(copy)), (type(error), str(error), vars(error)))
    queue = connect()
    ids = queue.send_many(['a', 'b'])
    with concurrent.futures.ProcessPoolExecutor(1) as pool:
        queue.work(lambda job: pool.submit(retry_elsewhere, job).result(), exit_when_empty=True)
    equal([queue.get(id).last_error for id in ids], ['a', 'b'])


async def asynchronous():
    queue, other, variable, seen = connect('', AsyncQueue), connect('-other', AsyncQueue), contextvars.ContextVar('variable'), []
    started, proceed = asyncio.Event(), asyncio.Event()

    async def handle(job):
        try:
            if job.id == 'retry':
                raise Retry(600, variable.get())
            started.set()
            await proceed.wait()
        finally:
            seen.append(job.id)

    variable.set('inherited')
    await queue.configure(retry_delay=600)
    await asyncio.gather(queue.send('', id='retry'), queue.send('', id='hung'), other.send_many(['blocking']))
    await work_async({queue: handle, other: lambda job: seen.append(job.text)}, concurrency=3, job_timeout=1, exit_when_empty=True)
    equal(sorted(seen), ['blocking', 'hung', 'retry'])
    equal([(await queue.get(id)).last_error for id in ('retry', 'hung')], ['inherited', 'timed out after 1 s'])
    await queue.send('', id='drained')
    for is_cancelled_twice in (True, False):
        started.clear()
        worker = asyncio.create_task(queue.work(handle, grace=600))
        await started.wait()
        worker.cancel()
        await asyncio.sleep(0.2)
        (worker.cancel if is_cancelled_twice else proceed.set)()
        await asyncio.wait([worker])
        left = await queue.get('drained')
        equal((worker.cancelled(), left and left.attempts), (True, 0 if is_cancelled_twice else None))
    await queue.configure(max_messages=1)
    with contextlib.suppress(asyncio.TimeoutError):  # if its retries continued, the process could not exit
        await asyncio.wait_for(connect('', AsyncQueue, deadline=600).send('no room'), 0.3)


def invalid_metadata():
    with connect() as queue:
        for meta, remedy, group in (({'user_id': 1}, "write 'user-id'", None), ({'user': None}, 'must be text', 'g')):
            with raises(BurrowError, remedy) as caught:
                queue.send_many([0, Message(1, meta=meta), *range(2, 120)], group=group)
            equal([bool(id) for id in caught.exception.sent], [index != 1 for index in range(120)])
        equal(queue.stats()['visible'], 2 * 119)


async def error_groups():
    async def fail(job):
        raise {'release': Release(600), 'retry': Retry(600, job.queue), 'broken': LookupError('no price')}[job.id]

    async def handle(job):
        async with asyncio.TaskGroup(), asyncio.TaskGroup() as inner:
            inner.create_task(fail(job))

    async with connect('', AsyncQueue) as queue:
        await queue.configure(retry_delay=600)
        ids = await queue.send_many(Message('', id=name) for name in ('release', 'retry', 'broken'))
        await queue.work(handle, exit_when_empty=True)
        equal([(found.attempts, found.last_error) for found in await asyncio.gather(*map(queue.get, ids))],
              [(0, None), (1, sys.argv[2].partition('/v1.0/')[2]), (1, 'LookupError: no price')])


def exiting_handler():
    queue, started = connect(), set()

    async def handle(job):
        started.add(job.id)
        if job.id == 'exits':
            sys.exit(3)
        if job.id == 'cancels':
            asyncio.current_task().cancel()
        await asyncio.sleep(600)

    async def leave_worker_running():
        worker = asyncio.create_task(connect('', AsyncQueue).work(handle, concurrency=3))
        while not worker.done() and (len(started) < 3 or queue.stats()['delayed'] < 2):
            await asyncio.sleep(0.02)

    queue.configure(retry_delay=600)
    ids = queue.send_many(Message('', id=name) for name in ('healthy', 'exits', 'cancels'))
    asyncio.run(leave_worker_running())
    equal([(found.state, found.attempts) for found in map(queue.get, ids)], [('visible', 0), ('delayed', 1), ('delayed', 1)])
    equal(queue.get('exits').last_error, 'SystemExit: 3')


async def exiting_task():
    async def leave():
        sys.exit(3)

    async def handle(job):
        await starters[job.id](leave())

    def own_factory(loop, coroutine, **options):
        created.append(coroutine)
        return asyncio.Task(coroutine, loop=loop, **options)

    starters = {'gather': asyncio.gather, 'task': asyncio.create_task, 'wait': lambda call: asyncio.wait_for(call, 60)}
    queue, created = connect(), []
    asyncio.get_running_loop().set_task_factory(own_factory)
    queue.configure(retry_delay=600)
    ids = queue.send_many(Message('', id=name) for name in starters)
    await connect('', AsyncQueue).work(handle, concurrency=3, exit_when_empty=True)
    equal([(found.attempts, found.last_error) for found in map(queue.get, ids)], [(1, 'SystemExit: 3')] * 3)
    await asyncio.create_task(outside := asyncio.sleep(0))
    equal(created[-1], outside)


def invalid_and_refused():
    queue = connect(deadline=3)
    queue.configure(max_bytes=100_000)
    queue.send('x' * 60_000)
    with raises(BurrowError, '') as caught:
        queue.send_many([Message(0, meta={'user_id': 1}), *range(98), Message('x' * 60_000, group='g'), Message('', group='g')])
    equal([bool(id) for id in caught.exception.sent], [False, *[True] * 98, False])


async def cancelled_send():
    with socket.create_server(('127.0.0.1', 0)) as silent:
        call = asyncio.create_task(AsyncQueue(f'http://127.0.0.1:{silent.getsockname()[1]}/v1.0/shop/mail').send('x'))
        connection, _ = await asyncio.to_thread(silent.accept)
    call.cancel()
    # Exit handlers run after the threads that Python waits for. The argument keeps the connection open until then.
    atexit.register(lambda _: os._exit(0 if threading.active_count() > 1 else 1), connection)


async def short_lived_queues():
    def resources():
        return threading.active_count(), len(os.listdir('/proc/self/fd'))

    executor.IDLE_TIME = 600
    gc.disable()
    before = resources()
    for _ in range(20):
        await connect('', AsyncQueue).get(await connect('', AsyncQueue).send('x'))
        await connect('', AsyncQueue).get('missing')
    for _ in range(3000):
        if resources() != before:
            await asyncio.sleep(0.01)
    equal(resources(), before)


def cancelled_flag():
    queue, seen = connect(), []

    def handle(job):
        seen.extend([bool(job.cancelled), bool(pickle.loads(pickle.dumps(job)).cancelled)])
        connect('-inner').work(print, stop=job.cancelled, signals=False)
        seen.append(bool(job.cancelled))

    queue.configure(retry_delay=600)
    queue.send('x')
    queue.work(handle, job_timeout=1, exit_when_empty=True)
    equal(seen, [False, False, True])


def check_round_trip(value, expected):
    queue = connect()
    queue.configure(keep_finished=600)
    id = queue.send([value])
    equal(queue.get(id).json, [expected])
    queue.work(lambda job: value, exit_when_empty=True)
    equal(queue.result(id, 60), expected)
    equal(queue.get(queue.send(value, delay=600)).json, expected)


def data_classes():
    @dataclasses.dataclass
    class Line:
        price: object

    @dataclasses.dataclass
    class Order:
        id: uuid.UUID
        state: enum.Enum
        at: datetime
        lines: list

    order = Order(uuid.UUID(int=7), enum.Enum('State', {'PAID': 'paid'}).PAID, datetime(2030, 1, 2), [Line(5)])
    check_round_trip(order, {'id': str(order.id), 'state': 'paid', 'at': '2030-01-02T00:00:00', 'lines': [{'price': 5}]})
    for body in (Line({1}), Line, [Message('for send_many')], mock.Mock()):
        raises(TypeError, 'cannot represent', connect().send, body)


def pydantic_models():
    import pydantic.v1
    for library in (pydantic, pydantic.v1):
        class Order(library.BaseModel):
            order_id: uuid.UUID = library.Field(alias='orderId')
            at: datetime
            tags: set[str]

        fields = {'orderId': str(uuid.UUID(int=7)), 'at': '2030-01-02T00:00:00', 'tags': ['new']}
        check_round_trip(Order(**fields), fields)

        class Login(library.BaseModel):
            passwords: dict[str, list[library.SecretStr]]

        raises(TypeError, 'SecretStr.*get_secret_value', connect().send, [Login(passwords={'ann': ['a_secret']})])
        check_round_trip(Login(passwords={'**********': ['']}), {'passwords': {'**********': ['']}})

    class Revealing(pydantic.BaseModel):
        password: pydantic.SecretStr

        @pydantic.field_serializer('password', when_used='json')
        def reveal(self, secret):
            return secret.get_secret_value()

    check_round_trip(Revealing(password='a_secret'), {'password': 'a_secret'})


def unicode_bodies():
    queue = connect()
    for body in ({'text': 'ж' * 300_000}, {'\udc00': '\\\ud800 ж'}):
        for options in ({}, {'id': 'unique', 'if_absent': True}):
            found = queue.get(queue.send(body, **options))
            equal((found.json, 'ж' in found.text), (body, True))
            queue.cancel(found.id)


async def large_async_body():
    """The loop's turns are counted while another thread is within the encoder. A thread alone would not let it run."""
    queue, rows = connect('', AsyncQueue), [{'id': number, 'name': 'customer'} for number in range(160_000)]
    await queue.configure(max_body=8 << 20)
    for options in ({}, {'idempotency_key': 'once'}):
        call, turns = asyncio.create_task(queue.send({'rows': rows}, **options)), 0
        while not call.done():
            turns += any(frame.f_globals['__name__'] == 'json.encoder' for frame in sys._current_frames().values())
            await asyncio.sleep(0)
        assert (await queue.get(call.result())).json['rows'] == rows and turns >= 5, turns


async def changed_async_body():
    queue = connect('', AsyncQueue)
    for count in (1, 4000):
        for options in ({}, {'idempotency_key': count}):
            rows, data = [{'line': 'x' * 50, 'tags': [number]} for number in range(count)], bytearray(100 * count)
            expected = [json.dumps(rows, separators=(',', ':')).encode(), bytes(data)]
            calls = [asyncio.create_task(queue.send(rows, **options)), asyncio.create_task(queue.send(data))]
            await asyncio.sleep(0)
            for container in (rows[-1]['tags'], rows[-1], rows, data):
                container.clear()
            assert [(await queue.get(await call)).body for call in calls] == expected, (count, options)
    rows.append(rows)
    with raises(ValueError, 'Circular'):
        await queue.send(rows)


def through_proxy(url, proxy, deadline):
    queue = connect(urls=url, proxy=proxy or None, deadline=float(deadline))
    queue.send('ü')
    equal([job.text for job in drained(queue)], ['ü'])


def pooled_connections(url, seconds_later):
    queue, clock = connect(urls=url, deadline=3), time.monotonic
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(queue.send, range(4)))
    time.monotonic = lambda: clock() + int(seconds_later)
    with contextlib.suppress(BurrowError):
        queue.send('may time out')
    queue.send('last')


def silent_node(silent):
    queue = connect(urls=[silent, sys.argv[2], sys.argv[2]], deadline=10)
    equal((queue.get(queue.send('x')).text, queue.get('missing'), queue.get('missing'), queue.stats()['visible']), ('x', None, None, 1))


def warnings(url):
    for _ in range(3):
        connect(urls=url).send('x')


def blocked_worker():
    connect().work(lambda job: job.attempt > 1 or ctypes.PyDLL(None).usleep(1_200_000), hide=2, exit_when_empty=True)


def one_slot():
    work({connect(): hold, connect('-second'): hold})


def two_workers():
    threading.Thread(target=connect('-second').work, args=(hold,), daemon=True).start()
    connect().work(hold)
    say('returned')
    time.sleep(600)


def own_signals():
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: say('handled'))
    signal.signal(signal.SIGINT, lambda *_: stop.set())
    connect().work(lambda job: None, signals=False, stop=stop)


if __name__ == '__main__':
    if coroutine := globals()[sys.argv[1]](*sys.argv[3:]):
        asyncio.run(coroutine)
