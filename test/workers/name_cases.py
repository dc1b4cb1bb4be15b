"""The names of workers and the running times of their jobs, in `burrow work` and in both clients."""
import contextlib
import hashlib
import io
import json
import re
import socket

from support import releases
from support.burrow_node import Node
from support.stand_in import StandIn
from support.waiting import wait
from workers.harness import Service


class NameProxy(StandIn):
    """Records the names that claims send, those that the node echoes, and the entries of extensions and outcomes."""

    def __init__(self, port):
        super().__init__(port, '')
        self.names, self.echoes, self.extensions, self.outcomes = set(), set(), [], []

    def answer(self, request):
        body = request.rfile.read(int(request.headers.get('Content-Length', 0)))
        if 'take=true' in request.path:
            self.names.add(request.headers['Burrow-Worker'])
        if '~extend' in request.path or '~settle' in request.path:
            (self.extensions if '~extend' in request.path else self.outcomes).extend(json.loads(body)['messages'])
        socket_file, request.rfile = request.rfile, io.BytesIO(body)
        super().answer(request)
        request.rfile = socket_file

    def pass_on(self, request, status, fields, body):
        self.echoes.update(value for name, value in fields.items() if name.lower() == 'burrow-worker')
        super().pass_on(request, status, fields, body)

    def times(self, name):
        return [entry.get('running_ms') for entry in self.extensions if entry['id'] == name]

    def has_times(self):
        return any('running_ms' in entry for entry in self.extensions + self.outcomes)


def proxy_of(case):
    return contextlib.closing(NameProxy(case.service.nodes[0].http))


def run_extended_job(case, proxy, **options):
    """Returns the worker once it has extended and finished one job."""
    case.configure(keep_finished=600)
    case.send('held', 'hold')
    worker = case.start(urls=[proxy.url], hide=3, exit_when_empty=True, **options)
    case.wait_for('start')
    seen = len(proxy.extensions)
    wait(lambda: len(proxy.extensions) >= seen + 2, 'two extensions')
    case.proceed()
    worker.exit_code()
    return worker


def running_times(case):
    with proxy_of(case) as proxy:
        worker = run_extended_job(case, proxy)
    pattern = rf'{re.escape(socket.gethostname()[:24])}[^:]*:{worker.process.pid}:[0-9a-f]{{4}}'
    case.check('all claims have one name, HOST:PID:RANDOM, which the node stores',
               len(proxy.names) == 1 and proxy.names == proxy.echoes and re.fullmatch(pattern, min(proxy.names)), (proxy.names, proxy.echoes))
    reported = [time for time in proxy.times('held') if time is not None]
    ending = case.call('GET', '/~jobs/held').json()
    case.check('extensions and the ending have the running time',
               len(reported) >= 2 and reported[0] < reported[-1] <= ending.get('running_ms', 0) < 120_000, (reported, ending))


def times_not_reported(case):
    case.configure(keep_finished=600)
    case.send('broken', 'broken')
    with proxy_of(case) as proxy:
        worker = case.start(urls=[proxy.url], exit_when_empty=True)
        case.check('a failed attempt has no running time', worker.exit_code() == 0 and proxy.outcomes and not proxy.has_times(), proxy.outcomes)


def chosen_names(case):
    def digest(text):
        return hashlib.sha256(text.encode()).hexdigest()[:6]

    long, odd = 'a' * 64 + '-1', ' büro\r\n'
    for chosen, expected in (('web 1', 'web 1'), (odd, f'_b_ro_~{digest(odd)}'), (long, f'{"a" * 40}~{long[-16:]}~{digest(long)}')):
        with proxy_of(case) as proxy:
            case.send('job')
            code = case.start(urls=[proxy.url], exit_when_empty=True, worker_name=chosen).exit_code()
            case.check(f'the node stores the name {chosen!r}', code == 0 and proxy.echoes == {expected}, proxy.echoes)


def no_name(case):
    with proxy_of(case) as proxy:
        worker = run_extended_job(case, proxy, worker_name='' if case.front_end == 'command' else False)
    case.check('a worker without a name reports no times', worker.exit_code() == 0 and proxy.names == {None} and not proxy.has_times(), proxy.names)


def wrong_name(case):
    worker = case.start(worker_name=17)
    case.check('a name must be text', worker.exit_code() == 1 and 'must be text, or' in worker.output())


def long_claim(case):
    case.send('held', 'hold')
    with proxy_of(case) as proxy:
        case.start(urls=[proxy.url], hide=3600)
        times = wait(lambda: proxy.times('held'), 'an extension', 90)
    case.check('a running job is reported long before its claim needs an extension', times[0] is not None, times)


def name_on_previous_release(case):
    with Node(arguments=['--auth', 'keys']) as node:
        node.program = releases.program('0.8.0', [])
        node.start()
        case.service = Service([node], [])
        with proxy_of(case) as proxy:
            worker = run_extended_job(case, proxy)
        state = case.call('GET', '/~jobs/held').json()['state']
    case.check(f'an ignored name costs no job, prints no warning, and stops the times ({case.name})',
               (worker.exit_code(), state, proxy.echoes) == (0, 'done', set()) and None not in proxy.names and not proxy.has_times()
               and 'ignored' not in worker.output(), (state, proxy.echoes, proxy.outcomes))


QUICK = (running_times, times_not_reported, chosen_names, no_name)
FULL = (*QUICK, long_claim, name_on_previous_release)
