"""One measurement of celery_jobs.py. It starts a worker, sends tasks, and prints the seconds and the CPU seconds per task.
usage: CELERY_URL=URL celery_load.py SERVER_PID WORKLOAD COUNT"""
import importlib
import json
import os
import signal
import subprocess
import sys
import threading
import time

from celery import Celery, chord

from bodies import json_body
from rivals import cpu_of_tree

PAYLOAD = json.loads(json_body(200))
TIMEOUT = 120

if os.environ['CELERY_URL'].startswith('burrow'):  # Redis must run without the client's changes to Celery
    importlib.import_module('burrow.celery')
app = Celery('bench', broker=os.environ['CELERY_URL'], backend=os.environ['CELERY_URL'])


@app.task(name='with_result')
def with_result(payload):
    return len(payload)


@app.task(name='without_result', ignore_result=True)
def without_result(payload):
    pass


def plain(count, task=without_result):
    for _ in range(count - 1):
        task.delay(PAYLOAD)
    with_result.delay(PAYLOAD).get(TIMEOUT)


def results(count):
    plain(count, with_result)


def round_trips(count):
    for _ in range(count):
        with_result.delay(PAYLOAD).get(TIMEOUT)


def one_chord(count):
    callback = chord([with_result.s(PAYLOAD) for _ in range(count)])(with_result.s())
    assert app.AsyncResult(callback.id).get(TIMEOUT) == count


def wait_in_threads(count):
    for index in range(count):
        threading.Thread(target=app.AsyncResult(f'pending-{index}').get, daemon=True).start()
    for seconds in (10, 6):
        time.sleep(seconds)
        print(time.monotonic(), flush=True)


def measure(server, workload, count):
    def counters():
        return time.monotonic(), cpu_of_tree(os.getpid()) + cpu_of_tree(server)

    worker = subprocess.Popen(['setpriv', '--pdeathsig=QUIT',  # in case this process is killed
                               sys.executable, '-m', 'celery', '-A', 'celery_load', 'worker', '-c', '2', '--without-mingle'],
                              cwd=os.path.dirname(os.path.abspath(__file__)), stdout=sys.stderr, process_group=0)
    try:
        workload(50)
        before = counters()
        workload(count)
        figures = [(end - start) / count for start, end in zip(before, counters())]
    finally:
        os.killpg(worker.pid, signal.SIGKILL)
    print(*figures, flush=True)


if __name__ == '__main__':
    server, name, count = sys.argv[1:]
    if name == 'waiters':
        wait_in_threads(int(count))
    else:
        measure(int(server), {each.__name__: each for each in (plain, results, round_trips, one_chord)}[name], int(count))
