"""The pictures of README.md: a cluster at work, with producers, workers, failing jobs and a queue that nobody serves."""
import contextlib
import http.client
import json
import os
import random
import threading
import time

from support.burrow_cluster import Cluster
from support.scheduled import define
from support.webhook_receiver import ALLOW_RECEIVER, Receiver
from small_png import shrink

WARM_S, SPAN_S = 115, 60  # rates are those of a minute: the chart shows none of the first
# Messages a second that come in and that workers finish.
FLOWS = {'shop/orders': (48, 47), 'shop/mail': (0, 31), 'shop/events': (31, 0), 'billing/invoices': (22, 22)}
NAMES = ('Lena Brandt', 'Tomas Novak', 'Aiko Mori', 'Sam Okafor', 'Ines Duarte')
ERRORS = ('tax service: timed out after 5000 ms',) * 5 + ("KeyError: 'vat_id'",) * 2 + (None,) * 3
FAILING = {'dead_letter': {'queue': 'mail-dead', 'max_claims': 1, 'expired': False}}


def order(number):
    return {'id': f'order-{number}', 'body': {'order': number, 'customer': random.choice(NAMES),
                                              'items': random.randint(1, 6), 'total': round(random.uniform(9, 480), 2)}}


class Traffic:
    """One thread does for all queues what is due each second."""

    def __init__(self, client, hook):
        self.hook = hook
        self.client, self.number, self.ended = client, 48_200, threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def put(self, queue, count):
        if not count:
            return
        self.number += count
        messages = [order(n) for n in range(self.number - count, self.number)]
        if queue == 'billing/invoices':
            messages = [{**one, 'meta': {'kind': random.choice(('invoice.send', 'invoice.remind'))}} for one in messages]
        self.client.call('POST', f'/v1.0/{queue}/~messages', {'messages': messages})

    def take(self, queue, count):
        if not count:
            return
        held = self.client.call('POST', f'/v1.0/{queue}?limit={count}&hide=30&detail=full&on_empty=200').json()
        done = [{'id': m['id'], 'receipt': m['receipt']} for m in held]
        for job in done:
            error = random.choice(ERRORS) if queue == 'billing/invoices' else None
            job.update({'outcome': 'retry', 'error': error} if error else {'outcome': 'done'})
        self.client.call('POST', f'/v1.0/{queue}/~settle', {'messages': done})

    def run(self):
        begin = time.monotonic()
        while not self.ended.wait(1):
            wave = 1 + 0.25 * abs((time.monotonic() - begin) % 120 / 60 - 1)
            for queue, (come, go) in FLOWS.items():
                with contextlib.suppress(OSError, http.client.HTTPException):
                    self.put(queue, round(come * wave * random.uniform(.9, 1.1)))
                    self.take(queue, round(go * wave * random.uniform(.9, 1.1)))

    def __enter__(self):
        for queue, count in (('shop/orders', 90), ('billing/invoices', 60)):
            self.put(queue, count)
        self.client.call('PATCH', '/v1.0/shop/mail/~settings', json.dumps(FAILING),
                         {'Content-Type': 'application/merge-patch+json'})
        self.client.call('PUT', '/v1.0/billing/invoices/~settings', {'retry_delay': 600})
        self.put('shop/mail', 12)
        for m in self.client.call('POST', '/v1.0/shop/mail?limit=12&hide=600&detail=full').json():
            self.client.call('POST', f'/v1.0/shop/mail/{m["id"]}?hide=0')
        self.client.call('PUT', '/v1.0/shop/events/~settings', {'topic': True})
        large = {'filter_scope': 'body', 'filter': {'total': [{'numeric': ['>', 400]}]}}
        for target in ({'queue': 'mail'}, {'queue': 'reviews', **large}, {'url': self.hook, 'dead_letter': 'erp-failed', **large}):
            self.client.call('POST', '/v1.0/shop/events/~subscriptions', target)
        define(self.client, 'shop/events/daily-digest', '0 7 * * *')
        define(self.client, 'shop/orders/renewals', '@hourly')
        self.thread.start()

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()


def readme(b):
    """Takes two minutes, so it runs only when it is named."""
    with Cluster(3, ['--shards', '16', *ALLOW_RECEIVER], zones=('berlin', 'madrid', 'paris')) as c, Receiver() as receiver:
        c.grow()
        c.wait(lambda: c.settled(3), 60, 'three voters')
        b.url = f'http://127.0.0.1:{c[0].admin}'
        b.scheme('light')
        with Traffic(c[0].client(), receiver.url('/erp')):
            time.sleep(WARM_S)
            b.size(1180, 1100)
            b.open(f'#queue/billing/invoices?span={SPAN_S}')
            b.shows('KeyError', '.errors')
            b.picture('failing')
            b.size(1180, 800)
            b.open('#queue/shop/orders/messages?order=newest')
            b.find('tbody button.link').click()
            b.shows('Delivery status', '.detail')
            b.js('scrollTo(0, 0)')
            b.picture('messages')
            b.size(1180, 640)
            b.open('#flow/shop')
            b.picture('flow')
    for name in ('failing', 'messages', 'flow') if b.pictures else ():
        shrink(os.path.join(b.pictures, name + '.png'))
