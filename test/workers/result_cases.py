"""Results and progress, from all three workers. results.py and results.cjs are the programs that ask for them."""
import contextlib
import glob
import http.server
import json
import os
import re
import shlex
import signal
import time

from support.burrow_node import BINARY, Client, Node
from support.manual_pages import blocks
from support.ports import free_ports
from support.stand_in import StandIn
from support.waiting import eventually, wait
from workers.command_cases import serving
from workers.harness import HERE, NODE, PYTHON, closed_url
from workers.shared_cases import FaultyProxy

PAGE = 'deploy/manual/results.md'


def status(case, name):
    return case.call('GET', f'/~jobs/{name}').json()


def answers(case, names):
    return {name: ((job := status(case, name))['state'], job['attempts'], job.get('result_omitted', job['result'])) for name in names}


def results(case):
    case.configure(keep_finished=600)
    largest = 'ü' * 32767
    jobs = {'object': ('{"a": [1, "<ü>\\n"]}', {'a': [1, '<ü>\n']}), 'false': ('false', False), 'none': ('null', None),
            'largest': (f'"{largest}"', largest), 'large': (f'"{largest}x"', 'too_large'), 'nan': ('NaN', 'invalid'),
            'surrogate': ('"\\ud800"', 'invalid'), 'deep': ('[' * 200 + ']' * 200, 'invalid')}
    case.send_all([case.entry(name, 'result', text.encode()) for name, (text, _) in jobs.items()])
    worker = case.start(concurrency=8, exit_when_empty=True)
    code, found = worker.exit_code(), answers(case, jobs)
    wrong = {name: answer for name, answer in found.items() if answer != ('done', 1, jobs[name][1])}
    case.check('a result is kept or left out, and its job runs once', code == 0 and not wrong and 'left out' in worker.output(), wrong)


def results_not_kept(case):
    fields = set()
    proxy = FaultyProxy(case, lambda path, entries: fields.update(*entries))
    case.send_all([case.entry('valid', 'result', b'1'), case.entry('nan', 'result', b'NaN'), case.entry('step', 'step', b'1')])
    worker = case.start(urls=[proxy.url], exit_when_empty=True)
    case.check('without keep_finished, a worker sends neither results nor progress', worker.exit_code() == 0
               and fields - {'stack'} == {'id', 'receipt', 'outcome', 'error'} and 'left out' not in worker.output(), fields)
    proxy.close()


def results_behind_proxy(case):
    limit, text, names = 1 << 20, 'x' * 60_000, [f'job-{index}' for index in range(30)]

    def refuse_large(path, entries):
        if entries:
            case.wait_for('end', len(names))
        return len(json.dumps(entries)) > limit and (413, {})

    case.configure(keep_finished=600)
    case.send_all([case.entry(name, 'result', json.dumps(text).encode()) for name in names])
    proxy = FaultyProxy(case, refuse_large)
    case.start(urls=[proxy.url], concurrency=30, exit_when_empty=True).exit_code()
    case.check('many large results pass a limit of 1 MiB', set(answers(case, names).values()) == {('done', 1, text)})
    limit = 10_000
    mixed = {f'mixed-{index}': text if index % 4 == 1 else 'x' * 3000 for index in range(12)}
    names += mixed
    case.send_all([case.entry(name, 'result', json.dumps(value).encode()) for name, value in mixed.items()])
    case.start(urls=[proxy.url], concurrency=30, exit_when_empty=True).exit_code()
    case.check('a lower limit costs only the results that exceed it',
               answers(case, mixed) == {name: ('done', 1, 'too_large' if value == text else value) for name, value in mixed.items()})
    proxy.close()


def progress_and_cancel(case):
    """The regular heartbeat would come too late for either."""
    case.configure(keep_finished=600)
    case.send('job', 'progress', b'{"percent": 40}')
    worker = case.start(hide=3600)
    case.check('a running job shows its progress', eventually(lambda: status(case, 'job')['progress'] == {'percent': 40}))
    case.call('DELETE', '/job')
    case.check('and learns of a cancel', eventually(lambda: case.events('cancelled')) and status(case, 'job')['state'] == 'deleted')
    worker.wait_for_output('lost' if case.front_end == 'command' else 'unless it was deleted')


def checkpoint(case):
    case.configure(keep_finished=600, retry_delay=0)
    number = 10 ** 30 + 1 if case.front_end != 'javascript' else 7
    jobs = {'row': {'row': number}, 'zero': 0, 'large': 'x' * 1023}
    case.send_all([case.entry(name, 'step', json.dumps(value).encode()) for name, value in jobs.items()])
    case.start(concurrency=3, hide=3600)
    case.wait_until_empty()
    found = answers(case, jobs)
    case.check('the next attempt gets the progress from just before a failure',
               found == {name: ('done', 2, value) for name, value in {**jobs, 'large': None}.items()}, found)


def report_files(case):
    case.configure(keep_finished=600)
    scripts = {'renamed': 'echo 1 > "$R.new"; mv "$R.new" "$R"', 'silent': 'echo 2', 'pipe': 'mkfifo "$R" "$BURROW_PROGRESS_FILE"',
               'huge': 'truncate -s 1G "$R"', 'hold': 'echo 3 > "$R"; echo holding; sleep 600'}
    case.send_all([case.entry(name, body=f'R=$BURROW_RESULT_FILE; {script}'.encode()) for name, script in scripts.items()])
    worker = case.burrow_work('--', 'sh', variables={'TMPDIR': case.directory})
    worker.wait_for_output('holding')
    found = [answer[2] for answer in answers(case, scripts).values()]
    case.check('a result comes only from the regular file of its own job', found == [1, None, 'invalid', 'too_large', None], found)
    left = glob.glob(case.directory + '/burrow-job-*')
    worker.stop(signal.SIGKILL)
    case.check('the files are removed, even after kill -9', len(left) == 1 and eventually(lambda: not os.path.exists(left[0])), left)


def unread_report_files(case):
    case.send_all([case.entry(f'job-{index}') for index in range(10)])
    script = 'R=$BURROW_RESULT_FILE; echo 1 > "$R.new" && mv "$R.new" "$R" && echo "$R"'
    worker = case.burrow_work('--exit-when-empty', '--', 'sh', '-c', script, variables={'TMPDIR': case.directory})
    code, used = worker.exit_code(), re.findall(r'burrow-job-\w+', worker.output())
    case.check('without keep_finished, jobs share a directory, which is removed in the end', code == 0 and not case.messages()
               and len(set(used)) < len(used) and not glob.glob(case.directory + '/burrow-job-*'), used)


def no_temporary_directory(case):
    read_only = ['unshare', '--map-root-user', '--mount', 'sh', '-ec',
                 'for path in /tmp /dev/shm; do mount --rbind $path $path; mount -o remount,bind,ro $path; done; exec "$@"', 'sh']
    if case.launch([*read_only, 'true']).exit_code() != 0:
        return case.checks.skip(case.name, 'mount namespaces are not available')
    for seconds, warnings in ((0, 0), (600, 1)):
        case.configure(keep_finished=seconds)
        case.send_all([case.entry(f'job-{index}') for index in range(3)])
        worker = case.launch([*read_only, BINARY, 'work', case.queue, '--endpoint', case.service.urls[0], '--exit-when-empty', '--', 'true'],
                             variables={'TMPDIR': None})
        case.check(f'without a temporary directory, jobs run, and keep_finished={seconds} gives {warnings} warnings',
                   worker.exit_code() == 0 and not case.messages() and worker.output().count('TMPDIR') == warnings, worker.output())


class Echo(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers['Content-Length']))
        self.send_response_only(200)
        self.send_header('Content-Type', self.headers['Content-Type'])
        self.end_headers()
        self.wfile.write(body)


def url_results(case):
    case.configure(keep_finished=600)
    jobs = {'json': ('Application/JSON; charset=utf-8', b'[1]', [1]), 'text': ('text/plain', b'1', None), 'empty': ('application/json', b'', None),
            'broken': ('application/ld+json', b'{', 'invalid'), 'large': ('application/json', b'1' * 500_000, 'too_large')}
    case.send_all([case.entry(name, body=body, content_type=kind) for name, (kind, body, _) in jobs.items()])
    with serving(address := closed_url(), Echo):
        case.burrow_work('--url', address, '--exit-when-empty').exit_code()
    found = answers(case, jobs)
    case.check('a JSON response is the result', found == {name: ('done', 1, job[2]) for name, job in jobs.items()}, found)


def passes(case, scenario, *words, urls=None):
    program = [PYTHON, HERE + '/results.py'] if case.front_end == 'python' else [NODE, HERE + '/results.cjs']
    return case.launch([*program, scenario, case.queue_urls(urls or case.service.urls), *words], case.service.tokens['owner']).exit_code() == 0


def job_lookups(case):
    case.check('status, statuses and result tell the endings apart', passes(case, 'lookups'))


def own_members(case):
    case.check('an application can have its own status and result', passes(case, 'own_members'))


def long_integer(case):
    if case.front_end != 'python':
        return
    case.configure(keep_finished=600)
    case.send('job', 'result', b'1' + b'0' * 5000)
    case.start(exit_when_empty=True, variables={'PYTHONINTMAXSTRDIGITS': '0'}).exit_code()
    case.check("a result can have more digits than Python's int() reads", passes(case, 'long_integer'))


def many_waiters(case, count=300):
    case.check(f'{count} calls of result block neither each other, nor sends, nor a worker', passes(case, 'waiters', str(count)))


def thousands_of_waiters(case):
    many_waiters(case, 3000)


def common_types(case):
    if case.front_end == 'python':
        case.check('dates, UUIDs and decimals become text in results and progress', passes(case, 'common_types'))


class ListProxy(StandIn):
    """Counts the lookups of results.py's parked waiters. `rule` gets the seconds since the first list, and can return a status."""

    def __init__(self, case, rule, headers):
        super().__init__(case.service.nodes[0].http, '')
        self.server.socket.listen(128)
        self.rule, self.headers, self.lists, self.singles = rule, headers, [], []

    def answer(self, request):
        if '~jobs?' in request.path:
            self.lists.append(time.monotonic())
            if refusal := self.rule(self.lists[-1] - self.lists[0]):
                return self.send(request, refusal, self.headers, b'')
        elif '~jobs/job-' in request.path:
            self.singles.append(request.path)
        super().answer(request)

    def pass_on(self, request, status, fields, body):
        super().pass_on(request, status, {**fields, **self.headers}, body)


def claim_numbered_jobs(case, count, result_bytes=0):
    """Returns a function that finishes them."""
    case.configure(keep_finished=600)
    case.send_all([case.entry('stuck', hide=600), *(case.entry(f'job-{index}') for index in range(count))])
    outcomes = [{'id': job['id'], 'receipt': job['receipt'], 'outcome': 'done', 'result': job['id'].removeprefix('job-').ljust(result_bytes)}
                for job in case.call('POST', '?hide=600&limit=100&detail=full').json()]

    def finish():
        case.call('POST', '/~settle', {'messages': outcomes})

    return finish


def wait_parked(case, count, rule=lambda seconds: None, timeout=60, **headers):
    """Returns the proxy, or None if a waiter has not got its result."""
    with contextlib.closing(ListProxy(case, rule, headers)) as proxy:
        return proxy if passes(case, 'parked', str(count), str(timeout), urls=[proxy.url]) else None


def listed_results(case):
    claim_numbered_jobs(case, 100)()
    proxy = wait_parked(case, 100)
    case.check('waiters without a poll get their results from lists', proxy and not proxy.singles and not case.workers[-1].output())


def unlisted_results(case):
    claim_numbered_jobs(case, 30, 60_000)()
    case.check('results that do not fit into a list are fetched singly', wait_parked(case, 30) and not case.workers[-1].output())
    case.check('so are all, if a firewall refuses lists', wait_parked(case, 30, lambda seconds: 403))


def paced_rounds(case):
    finish = claim_numbered_jobs(case, 50)
    proxy = wait_parked(case, 50, lambda seconds: seconds > 7 and finish())
    times = [each - proxy.lists[0] for each in proxy.lists] if proxy else []
    case.check('rounds are limited, and become rare for old waiters', 0 < len(times) <= 35 and sum(each > 4 for each in times) <= 5, times)
    proxy = wait_parked(case, 50, lambda seconds: seconds < 2 and 429)
    case.check('and after a 429', proxy and len(proxy.lists) <= 3)


def rounds_near_rate_limit(case):
    finish = claim_numbered_jobs(case, 50)
    proxy = wait_parked(case, 50, lambda seconds: seconds > 2.5 and finish(), RateLimit='"requests";r=19;t=1')
    case.check("rounds leave the rest of the account's rate to others", proxy and len(proxy.lists) <= 5, proxy and proxy.lists)


def first_look(case):
    claim_numbered_jobs(case, 1)()
    with contextlib.closing(ListProxy(case, lambda seconds: seconds == 0 and 429, {'Retry-After': '60'})) as proxy:
        case.check('a call gets its result although its timeout is before the next round', passes(case, 'first_look', urls=[proxy.url]))


def successive_results(case):
    """The program's clock stands still, so a call that waited for the next regular round would never return."""
    claim_numbered_jobs(case, 30)()
    direct = f'http://127.0.0.1:{case.service.nodes[0].http}'
    case.check('beside many waiters, calls for finished jobs do not wait for a round', passes(case, 'successive', '30', urls=[direct]))


def last_look(case):
    """The jobs end so late that a regular round would seldom find them."""
    finish = claim_numbered_jobs(case, 39)
    case.check('a last round comes just before the timeout', wait_parked(case, 39, lambda seconds: seconds > 4.6 and finish(), timeout=5))


def failed_lookups(case):
    case.check('an outage ends a wait at its timeout or deadline', passes(case, 'outage', urls=[closed_url()]))


def result_in_shell(case):
    with Node() as node:
        node.start()
        configure, work, run = (shlex.split(line.removesuffix('&'))[1:] for line in blocks(PAGE, 'sh')[0].splitlines())
        variables = {'BURROW_ENDPOINT': f'http://127.0.0.1:{node.admin}', 'BURROW_KEY_FILE': None}
        case.launch([BINARY, *configure], variables=variables).exit_code()
        case.launch([BINARY, *work], variables=variables)
        sender = case.launch([BINARY, *run], variables=variables)
        case.check('the commands of the manual print the result', sender.exit_code() == 0 and '3' in sender.output().splitlines())
        case.launch([BINARY, *work[:-1], 'exit 65'], variables=variables)
        case.check('and exit with 10 for a rejected job', case.launch([BINARY, *run], variables=variables).exit_code() == 10)


def export_page(case, variables, leader):
    port, = free_ports(1)
    case.launch([PYTHON, case.write('export.py', blocks(PAGE, 'python')[0].replace('8000', str(port)))], case.service.tokens['worker'], variables)
    wait(lambda: case.stats()['waiters'], 'the worker')

    def shown(path):
        return Client(port, timeout=90).call('GET', path).body.decode()

    kept, cancelled = (Client(port).call('POST', '/').headers['location'] for _ in range(2))
    wait(lambda: re.search('value="[1-9]', shown(kept)), 'the progress bar')
    Client(port).call('POST', cancelled)
    leader.kill()
    page = wait(lambda: '<progress' not in (text := shown(kept)) and text, 'the end of the export', 120, 0.2)
    case.check('the export of the manual goes from its progress to its link while its node is killed', '"/files/17.csv"' in page, page)
    case.check('a cancelled export differs from an unknown one', 'is deleted' in shown(cancelled) and '>Export<' in shown('/other'))


def result_programs(case):
    if case.front_end != 'python':
        return
    settings = shlex.split(blocks(PAGE, 'sh')[0].splitlines()[0].replace('shop/words', case.queue))[1:]
    case.launch([BINARY, *settings, '--endpoint', case.service.urls[0]], case.service.tokens['owner']).exit_code()
    leader, urls = case.leader()
    variables = {'QUEUE': urls, 'SSL_CERT_FILE': case.service.ca}
    export_page(case, variables, leader)
    leader.start()
    wait(leader.ready, 'the old leader to be ready')


SHARED = (results, results_not_kept, results_behind_proxy, progress_and_cancel, checkpoint)
COMMAND = (report_files, unread_report_files, no_temporary_directory, url_results)
CLIENTS = (job_lookups, own_members, long_integer, common_types, many_waiters, listed_results, failed_lookups)
