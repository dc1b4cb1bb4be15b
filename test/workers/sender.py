"""Sends with the Python client, and prints what client_cases.py expects. usage: sender.py URL LOSSY_URL CLOSED_URL"""
import datetime
import json
import os
import sys

from burrow import BurrowError, Message, Queue, Retry


def failure(call):
    try:
        call()
    except BurrowError as error:
        return {**vars(error), 'text': str(error)}
    except (TypeError, ValueError):
        return 'refused'


async def asynchronous(job):
    pass


url, lossy, closed = sys.argv[1:]
with open(os.environ['BURROW_KEY_FILE']) as file:
    key = file.read()
queue, bulk, full = Queue([closed, url], key), Queue(url + '-bulk', key), Queue(url + '-full', key, deadline=2)
queue.send({'to': 'änn'}, id='json', delay=600, ttl=9000, group='acme', priority=3, meta={'note': 'ü'},
           traceparent=os.environ['TRACE'])
queue.send(b'\xff\x00', id='bytes ?', at=datetime.datetime(2001, 1, 1, tzinfo=datetime.timezone.utc))
queue.send_many(['text', Message(None, id='null', group='own')], group='all')
full.configure(max_messages=1)
print(json.dumps({
    'bulk': bulk.send_many([*range(250), *[bytes(1 << 20)] * 9]),
    'once': Queue(lossy + '-once', key).send('x'),
    'settings': queue.configure({'retry_delay': 7})['retry_delay'],
    'schedule': queue.schedule('every-day', {'cron': '0 0 29 2 *', 'message': {'body': 'x'}})['name'],
    'delayed': queue.stats()['delayed'],
    'invalid': failure(lambda: queue.configure(retry_dely=1)),
    'full': failure(lambda: full.send_many([Message('x', id='a'), 'y'])),
    'unreachable': failure(lambda: Queue(closed, deadline=0.2).send('x')),
    'misuse': [failure(call) for call in (
        lambda: Queue('localhost/shop/mail'), lambda: Queue(url, 'two words'), lambda: queue.send_many('text'),
        lambda: queue.send_many(['x'], dely=1), lambda: queue.send(print), lambda: queue.work(print, concurrency=101),
        lambda: queue.work(print, concurrency=2.5), lambda: queue.work(asynchronous), lambda: queue.work(lambda job: (yield)),
        lambda: Retry('text'), lambda: queue.send({1, 2}), lambda: queue.send('\ud800'))],
}))
