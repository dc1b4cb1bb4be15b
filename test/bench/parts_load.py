"""One measurement of parts.py with the Python client, as in parts_load.cjs. usage: parts_load.py PORT run PARENTS PARTS"""
import sys
import threading
import time

from burrow import Job, Queue

CONCURRENCY, WARM_UP_PARTS = 100, 1000

port, _, parents, parts = sys.argv[1:]
uploads, pages = (Queue(f'http://127.0.0.1:{port}/v1.0/bench/{name}') for name in ('uploads', 'pages'))


def handle(job: Job) -> int | None:
    if job.parts is None:
        return pages.send_parts(job, [{}] * job.json)
    return len(list(pages.part_results(job)))


def run(count: int) -> None:
    if uploads.result(uploads.send(count)) != count:
        raise RuntimeError('results are missing')


uploads.configure(keep_finished=600)
threading.Thread(target=uploads.work, args=(handle,), daemon=True).start()
threading.Thread(target=pages.work, args=(lambda job: 1,), kwargs={'concurrency': CONCURRENCY}, daemon=True).start()
run(WARM_UP_PARTS)
print(time.monotonic(), flush=True)
for _ in range(int(parents)):
    run(int(parts))
print(time.monotonic(), flush=True)
