"""A worker whose handlers run in processes. usage: children.py PROGRAM URLS OPTIONS

A job's metadata `do` names its action. Events are as in worker.py, with the process of the handler as the worker.
"""
import asyncio
import atexit
import ctypes
import hashlib
import importlib
import json
import multiprocessing
import os
import signal
import subprocess
import sys
import threading
import time
import unittest

import burrow

EVENTS = os.environ['EVENTS']


def note(kind, job=None, detail='-'):
    with open(EVENTS, 'a') as file:
        file.write(f'{kind}\t{job.id if job else "-"}\t{job.attempt if job else 0}\t{os.getpid()}\t{detail}\n')


def wait_for_file(suffix):
    deadline = time.monotonic() + 120
    while not os.path.exists(EVENTS + suffix) and time.monotonic() < deadline:
        time.sleep(0.02)


def hold_interpreter_lock():
    ctypes.PyDLL(None).sleep(120)


def fork_helper(job):
    """The fork keeps all pipes of the child open."""
    if not (pid := os.fork()):
        time.sleep(120)
        os._exit(0)
    note('helper', job, pid)


def load():
    note('loading', detail=os.environ['BURROW_SLOT'])
    if os.path.exists(EVENTS + '.broken'):
        raise OSError('no model')
    if os.path.exists(EVENTS + '.slow'):
        wait_for_file('.go')
    atexit.register(note, 'exit')
    note('ready')


class Actions:
    def done(job):
        return [job.id, os.environ.get('BURROW_SLOT')]

    def digest(job):
        return hashlib.sha256(job.body).hexdigest()

    def hold(job):
        wait_for_file('.go')

    def polite(job):
        job.progress('waiting')
        job.cancelled.wait(120)
        note('cancelled', job)

    def hang(job):
        fork_helper(job)
        for _ in range(2):  # a signal ends a sleep
            hold_interpreter_lock()

    def crash(job):
        fork_helper(job)
        os.kill(os.getpid(), signal.SIGKILL)

    def exit(job):
        os._exit(3)

    def fail(job):
        raise ValueError('no cocoa')

    def reject(job):
        class Local(burrow.Reject):
            pass
        raise Local('no milk')

    def step(job):
        if job.last_progress is None:
            job.progress({'row': 7})
            raise burrow.Retry(0)
        return job.last_progress

    def terminate(job):
        fork = multiprocessing.get_context('fork').Process(target=time.sleep, args=(120,))
        fork.start()
        fork.terminate()
        program = subprocess.Popen(['sleep', '120'])
        program.terminate()
        fork.join()
        return [fork.exitcode, program.wait()]


def handle(job):
    note('start', job)
    return getattr(Actions, job.meta['do'])(job)


def handle_other(job):
    return 'other'


def handle_nothing(job):
    pass


async def handle_async(job):
    pass


def generate(job):
    yield


def connect(kind=burrow.Queue, suffix=''):
    urls = [url + suffix for url in sys.argv[2].split(',')]
    return kind(urls, key_file=os.environ['BURROW_KEY_FILE'], ca_file=os.environ.get('BURROW_TLS_CA'))


def work(**options):
    connect().work(handle, processes=True, initializer=load, **options)


def work_on_two_queues(**options):
    handlers = {connect(burrow.AsyncQueue): handle, connect(burrow.AsyncQueue, '-other'): handle_other}
    asyncio.run(burrow.work_async(handlers, processes=True, **options))


def set_up():
    os.environ['IS_SET_UP'] = '1'


def work_after_setup(**options):
    set_up()
    handler = importlib.import_module('models').handle
    del os.environ['IS_SET_UP']
    connect().work(handler, processes=True, initializer=set_up, **options)


class Model:
    def load(self):
        self.state = 'loaded'

    def handle(self, job):
        return self.state


def work_with_methods(**options):
    model = Model()
    connect().work(model.handle, processes=True, initializer=model.load, **options)


def work_on_daemon_thread(**options):
    threading.Thread(target=work, kwargs=options, daemon=True).start()
    wait_for_file('.go')


def work_beside_fork(**options):
    threading.Thread(target=work, kwargs=options, daemon=True).start()
    wait_for_file('.fork')
    fork_helper(None)
    time.sleep(120)


def refusals():
    def refused(kind, text, handler=handle, **options):
        options = {'processes': True, 'exit_when_empty': True, **options}
        with unittest.TestCase().assertRaisesRegex(kind, text):
            connect().work(handler, **options)
        with unittest.TestCase().assertRaisesRegex(kind, text):
            asyncio.run(connect(burrow.AsyncQueue).work(handler, **options))

    refused(TypeError, 'top level of a module', lambda job: None)
    refused(TypeError, 'top level of a module', initializer=lambda: None)
    refused(TypeError, 'cannot be async', handle_async)
    refused(TypeError, 'cannot be async', initializer=handle_async)
    refused(TypeError, 'generator', generate)
    refused(TypeError, 'must be a function', None)
    refused(TypeError, '`concurrency` sets their number', processes=4)
    refused(TypeError, '`initializer` must be a function', initializer='load')
    refused(ValueError, 'needs processes=True', processes=False, initializer=load)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    refused(ValueError, 'SIGCHLD')


def work_on_nothing(**options):
    connect().work(handle_nothing, **options)


if __name__ == '__main__' or os.path.exists(EVENTS + '.unguarded'):
    globals()[sys.argv[1]](**json.loads(sys.argv[3]))
elif os.path.exists(EVENTS + '.importing'):
    note('importing')
    hold_interpreter_lock()
