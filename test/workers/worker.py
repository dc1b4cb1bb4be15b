"""The worker of the suite for the Python client. README.md lists the actions. usage: worker.py URLS OPTIONS"""
import hashlib
import json
import os
import signal
import sys
import time

from burrow import Queue, Reject, Release, work

EVENTS = os.environ['EVENTS']
events = os.open(EVENTS, os.O_WRONLY | os.O_APPEND)


def handle(job):
    def log(kind, detail=''):
        os.write(events, f'{kind}\t{job.id}\t{job.attempt}\t{os.getpid()}\t{detail}\n'.encode())

    def fail(error):
        log('end')
        raise error

    action, _, number = job.meta['do'].partition(' ')
    log('start')
    while action in ('hold', 'progress') and not os.path.exists(EVENTS + '.go'):
        if action == 'progress':
            job.progress(job.json)
        if job.cancelled.wait(0.05):
            return log('cancelled')
    while action == 'hang' and not os.path.exists(EVENTS + '.go'):
        time.sleep(0.05)
    if action == 'show':
        log('shown', f'{hashlib.sha256(job.body).hexdigest()} {job.content_type} {job.group} {job.meta["note"]} {job.traceparent}')
    if action == 'flaky':
        time.sleep(0.01)
        if job.attempt <= int(number):
            fail(LookupError('no price for cocoa'))
    if action in ('broken', 'reject') and not os.path.exists(EVENTS + '.go'):
        fail((Reject if action == 'reject' else LookupError)('no price for cocoa \ud800'))
    if action in ('slow', 'kill'):
        time.sleep(0.4 if action == 'slow' else 0.1)
    if action == 'sleep':
        time.sleep(int(number) / 1000)
    if action == 'kill':
        os.kill(os.getpid(), signal.SIGKILL)
    if action == 'release':
        fail(Release(10))
    if action == 'step' and job.attempt == 1:
        job.progress(job.json)
        fail(LookupError('no price for cocoa'))
    log('end', 'ok')
    return job.json if action == 'result' else job.last_progress


queues = [Queue(urls.split(','), key_file=os.environ['BURROW_KEY_FILE'], ca_file=os.environ.get('BURROW_TLS_CA')) for urls in sys.argv[1].split()]
work(dict.fromkeys(queues, (lambda job: None) if 'EMPTY_HANDLER' in os.environ else handle), **json.loads(sys.argv[2]))
