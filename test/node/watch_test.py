#!/usr/bin/env test/python
"""`watch` in the Python and JavaScript clients; see test/workers/README.md.
usage: watch_test.py [--full | --timing] [NAME...]"""
import json
import os
import sys
import time

from support.burrow_node import ROOT, TIMING, Checks, latency
from support.manual_pages import blocks
from support.stand_in import StandIn
from support.waiting import eventually, wait
from workers.harness import DEBIAN_PYTHON, HERE, NODE, PYTHON, Case, Worker, closed_url, one_node, run_selected, three_nodes

CLIENTS = ('python', 'javascript')
JOBS, VIEWERS = 200, 1000
checks = Checks()


class CountingProxy(StandIn):
    def __init__(self, case: Case) -> None:
        super().__init__(case.service.nodes[0].http, '')
        self.times: list[float] = []
        self.paths: list[str] = []

    def answer(self, request) -> None:
        self.times.append(time.monotonic())
        self.paths.append(request.path)
        super().answer(request)


def start(case: Case, scenario: str, urls: str = '', *arguments: object) -> Worker:
    python = DEBIAN_PYTHON if case.front_end == 'gevent' else PYTHON
    program = [NODE, HERE + '/viewers.cjs'] if case.front_end == 'javascript' else [python, HERE + '/viewers.py']
    variables = {'asyncio': {'ASYNC': '1'}, 'gevent': {'GEVENT': '1'}}.get(case.front_end)
    return case.launch([*program, scenario, urls or case.queue_urls(), *map(str, arguments)], case.service.tokens['owner'], variables)


def succeeds(program: Worker) -> bool:
    return program.exit_code() == 0 and 'finished' in program.output()


def send_jobs(case: Case, count: int) -> None:
    case.configure(keep_finished=600)
    case.send_all([case.entry(f'job-{index}') for index in range(count)])


def claim(case: Case, count: int) -> list[dict]:
    claimed = []
    for _ in range(0, count, 100):
        claimed += case.call('POST', '?hide=600&limit=100&detail=full').json()
    return [{'id': job['id'], 'receipt': job['receipt']} for job in claimed]


def finish(case: Case, claims: list[dict]) -> None:
    for first in range(0, len(claims), 100):
        case.call('POST', '/~settle', {'messages': [{**each, 'outcome': 'done', 'result': each['id']} for each in claims[first:first + 100]]})


def seen_by_all(program: Worker, state: str) -> float:
    """When the last viewer saw it. The line has the number of viewers that got their own job's status."""
    program.wait_for_output(f'["{state}"')
    line, = (line for line in program.output().splitlines() if line.startswith(f'["{state}"'))
    _, at, correct = json.loads(line)
    if correct != VIEWERS:
        raise RuntimeError(f'only {correct} viewers saw the right status')
    return at


def one_job(case: Case) -> None:
    case.check('a viewer sees changes and the ending, or a clear error', succeeds(start(case, 'one_job')))
    case.check('an outage ends a watch at the deadline', succeeds(start(case, 'outage', case.queue_urls([closed_url()]))))


def leaving(case: Case) -> None:
    send_jobs(case, 4)
    proxy = CountingProxy(case)
    program = start(case, 'leaving', case.queue_urls([proxy.url]))
    wait(lambda: 'left' in program.output() or program.process.poll() is not None, 'the viewers to leave')
    left_at = time.monotonic()
    is_quiet = eventually(lambda: time.monotonic() > max(left_at, proxy.times[-1]) + 2.5)  # a request may be on its way
    case.check('a job whose viewers have left is not looked up', is_quiet and program.process.poll() is None)
    proxy.close()


def unknown_id(case: Case) -> None:
    send_jobs(case, 1)
    case.check("a viewer's error has only its own frames", succeeds(start(case, 'unknown_id')))


def result_beside_viewers(case: Case) -> None:
    send_jobs(case, JOBS)
    finish(case, [each for each in claim(case, JOBS) if each['id'] == 'job-0'])
    proxy = CountingProxy(case)
    has_result = succeeds(start(case, 'result_beside_viewers', case.queue_urls([proxy.url]), JOBS))
    case.check('watched jobs do not cost `result` its long poll', has_result and any('/job-0?wait=10' in path for path in proxy.paths))
    proxy.close()


def crowd(case: Case) -> None:
    send_jobs(case, JOBS)
    proxy = CountingProxy(case)
    program = start(case, 'crowd', case.queue_urls([proxy.url]), JOBS, VIEWERS)
    seen_by_all(program, 'visible')
    claims, changed_at = claim(case, JOBS), time.time()
    delays = [seen_by_all(program, 'claimed') - changed_at]
    finish(case, claims)
    changed_at = time.time()
    delays.append(seen_by_all(program, 'done') - changed_at)
    peak = max(sum(first <= at < first + 1 for at in proxy.times) for first in proxy.times)
    print(f'     {case.front_end}: {len(proxy.times)} requests, at most {peak} in a second; a change took up to {max(delays):.2f} s')
    case.check('1000 viewers of 200 jobs see each change', succeeds(program) and max(delays) < latency(2, 30), delays)
    case.check('with at most 20 requests a second', peak <= 20, peak)
    proxy.close()


def manual_example(case: Case) -> None:
    send_jobs(case, 1)
    os.mkdir(case.directory + '/node_modules')
    os.symlink(ROOT + '/deploy/clients/javascript', case.directory + '/node_modules/burrow-queue')
    interpreter, name, language = (PYTHON, 'view.py', 'python') if case.front_end == 'python' else (NODE, 'view.mjs', 'js')
    claims = claim(case, 1)
    case.call('POST', '/~extend', {'hide': 600, 'messages': [{**claims[0], 'progress': 40}]})
    program = case.launch([interpreter, case.write(name, blocks('deploy/manual/results.md#Watch a job', language)[0]), 'job-0'],
                          case.service.tokens['worker'], {'QUEUE': case.queue_urls(), 'SSL_CERT_FILE': case.service.ca})
    program.wait_for_output('claimed 40')
    finish(case, claims)
    case.check('the example of the manual works', program.exit_code() == 0 and program.output().splitlines()[1:] == ['done 40 job-0'])


def leader_killed(case: Case) -> None:
    send_jobs(case, JOBS)
    leader, urls = case.leader()
    program = start(case, 'crowd', urls, JOBS, VIEWERS)
    seen_by_all(program, 'visible')
    claims = claim(case, JOBS)
    leader.kill()
    finish(case, claims)
    case.check('all viewers see their results after kill -9 of their node', seen_by_all(program, 'done') and succeeds(program))
    leader.start()
    case.check('and the node returns', eventually(leader.ready, 60))


def run(service, functions, front_ends, at_once: int) -> None:
    run_selected(service, checks, [(function, front_ends) for function in functions], at_once)


def main() -> int:
    if '--full' in sys.argv:
        with three_nodes() as service:
            run(service, [one_job, manual_example], CLIENTS, 4)
            run(service, [leader_killed], (*CLIENTS, 'asyncio'), 1)
    else:
        with one_node() as service:
            run(service, [] if TIMING else [one_job, leaving, manual_example, result_beside_viewers], CLIENTS, 6)
            run(service, [] if TIMING else [unknown_id], ['asyncio'], 1)
            run(service, [crowd], (*CLIENTS, 'asyncio', 'gevent'), 1 if TIMING else 2)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
