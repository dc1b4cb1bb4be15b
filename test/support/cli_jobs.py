"""For tests of the commands about jobs: a worker's claim, and commands that are written as one line."""
import contextlib
import json
import threading

from support.cli_run import cli, start_cli
from support.waiting import wait

RESULT = '{"rows":123456789012345678901234567890,"total":1.50}'
JSON = {'Content-Type': 'application/json'}


class Claim:
    """The next job of a queue, as its worker holds it."""

    def __init__(self, client, queue):
        self.client, self.path = client, '/v1.0/' + queue
        job, = wait(lambda: client.call('POST', f'{self.path}?limit=1&hide=600&detail=full&on_empty=200').json(), 'a job', 60)
        self.id, self.entry = job['id'], {'id': job['id'], 'receipt': job['receipt']}

    def post(self, route, text):
        response = self.client.call('POST', f'{self.path}/{route}', text.encode(), JSON)
        assert response.json().get('failed') == 0, response.body

    def report(self, progress):
        self.post('~extend', json.dumps({'hide': 600, 'messages': [{**self.entry, 'progress': progress}]}, ensure_ascii=False))

    def settle(self, outcome, **fields):
        self.post('~settle', json.dumps({'messages': [{**self.entry, 'outcome': outcome, **fields}]}))

    def finish(self, result=RESULT):
        self.post('~settle', json.dumps({'messages': [{**self.entry, 'outcome': 'done', 'result': None}]}).replace(': null', ': ' + result))


@contextlib.contextmanager
def running(node, line, **options):
    with start_cli(node, *line.split(), **options) as process:
        watchdog = threading.Timer(120, process.kill)
        watchdog.start()
        try:
            yield process
        finally:
            watchdog.cancel()
            process.kill()


def prints(process, text):
    return any(text in line for line in process.stderr)


def outcome(process):
    return process.stdout.read(), process.wait()


def run(node, line, **options):
    return cli(node, *line.split(), **options)


def prepare(node, *lines, **options):
    for line in lines:
        done = run(node, line, **options)
        assert done.returncode == 0, done


def expect_output(checks, node, line, code, text, **options):
    done = run(node, line, **options)
    checks.check(f'{line} exits with {code}, and prints {text!r}', done.returncode == code and text in done.stdout + done.stderr, done)
    return done
