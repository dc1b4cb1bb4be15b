"""A FIFO queue on three nodes while the one that leads it is killed: each group stays in order, each message is there
once, though its sender repeats what it got no answer to."""
import http.client
import threading
import time

from support.assertions import Failed, eq, that
from conformance.sqs.sqs_client import Refused, Sqs

GROUPS, EACH = 6, 40


def until_done(port, action, **members):
    """As an SDK does: again after a broken connection or a 5xx."""
    for _ in range(200):
        try:
            return Sqs(port).json(action, **members)
        except Refused as why:
            if why.status < 500:
                raise
        except (OSError, http.client.HTTPException):
            pass
        time.sleep(0.1)
    raise Failed(f'{action}: no answer for too long')


class Worker(threading.Thread):
    """Notes what it receives, by group, and deletes it."""
    lock, seen, stopped = threading.Lock(), {}, threading.Event()

    def __init__(self, port, url):
        super().__init__(daemon=True)
        self.port, self.url = port, url
        self.start()

    def run(self):
        while not self.stopped.is_set():
            got = until_done(self.port, 'ReceiveMessage', QueueUrl=self.url, MaxNumberOfMessages=5, WaitTimeSeconds=1,
                             AttributeNames=['MessageGroupId'])
            for m in got.get('Messages', []):
                with self.lock:
                    self.seen.setdefault(m['Attributes']['MessageGroupId'], []).append(int(m['Body']))
                try:
                    until_done(self.port, 'DeleteMessage', QueueUrl=self.url, ReceiptHandle=m['ReceiptHandle'])
                except Refused:
                    pass  # its time has run out meanwhile: it comes again


def send_all(port, url, group):
    for n in range(EACH):
        until_done(port, 'SendMessage', QueueUrl=url, MessageBody=str(n), MessageGroupId=group,
                   MessageDeduplicationId=f'{group}-{n}')


def keeps_order(c):
    url = until_done(c[0].front, 'CreateQueue', QueueName='ordered.fifo',
                     Attributes={'FifoQueue': 'true', 'VisibilityTimeout': '5'})['QueueUrl']
    zone = Sqs(c[0].front).client.call('GET', '/v1.0/default/ordered.fifo?limit=1').headers['burrow-zone']
    leader = next(m for m in c.members if m.zone == zone)
    ports = [m.front for m in c.members if m is not leader]
    Worker.seen.clear()
    workers = [Worker(ports[n % 2], url) for n in range(4)]
    senders = [threading.Thread(target=send_all, args=(ports[n % 2], url, f'g{n}'), daemon=True) for n in range(GROUPS)]
    for sender in senders:
        sender.start()
    c.wait(lambda: sum(map(len, Worker.seen.values())) > GROUPS, 30, 'the first messages')
    leader.kill()
    for sender in senders:
        sender.join(60)
        that(not sender.is_alive(), 'a sender hangs')
    c.wait(lambda: sum(len(set(s)) for s in Worker.seen.values()) == GROUPS * EACH, 60, 'all messages')
    Worker.stopped.set()
    for worker in workers:
        worker.join(30)
    for group, numbers in Worker.seen.items():
        eq(list(dict.fromkeys(numbers)), list(range(EACH)), f'first deliveries of {group}')
    eq(Sqs(ports[0]).counts(url), (0, 0, 0), 'nothing is left, and nothing was stored twice')
    leader.start()
    c.wait(c.settled, 60, 'three voters a shard again')
