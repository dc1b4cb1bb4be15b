"""No healthy job is blocked, killed or given up, in `burrow work` and in both clients."""
import time
from collections.abc import Callable
from typing import Any

from support.burrow_node import Node
from support.cli_run import cli
from support.waiting import wait
from workers.harness import Case, Service
from workers.shared_cases import HIDE


def restarting(case: Case, condition: Callable[[], object], **options: Any) -> None:
    """Keeps one worker running, as a service manager does, until the condition holds."""
    def is_met() -> object:
        if not case.workers or case.workers[-1].process.poll() is not None:
            case.start(**options)
        return condition()
    wait(is_met, 'the jobs to end', 120, 0.1)


def finished(case: Case) -> list[str]:
    return [event.id for event in case.events('end') if event.detail == 'ok']


def parallel_groups(case: Case) -> None:
    case.configure(groups='fifo')
    case.send_all([case.entry(f'{group}-{index}', 'hold', group=group) for group in 'abcd' for index in range(4)])
    case.start(concurrency=4)
    started = sorted(event.id for event in case.wait_for('start', 4))
    case.check('groups that were sent one after another run side by side', started == ['a-0', 'b-0', 'c-0', 'd-0'], started)


def run_beside_killer(case: Case, healthy: list[str], **fields: str) -> None:
    case.send_all([case.entry('killer', 'kill', **fields), *(case.entry(name, 'slow', **fields) for name in healthy)])
    restarting(case, lambda: not case.messages() and case.messages('-dead'), concurrency=8, hide=HIDE)
    dead = list(case.messages('-dead'))
    case.check(f'only the job that kills its worker becomes a dead letter ({case.name})',
               dead == ['killer'] and sorted(set(finished(case))) == healthy, (dead, finished(case)))


def killer_in_group(case: Case) -> None:
    case.keep_dead_letters(1, groups='fifo')
    run_beside_killer(case, list('abc'), group='one')


def killer_with_neighbours(case: Case) -> None:
    case.keep_dead_letters(2)
    run_beside_killer(case, list('abcdefg'))


def killer_without_rule(case: Case) -> None:
    case.send_all([case.entry('killer', 'kill'), *(case.entry(name, 'slow') for name in 'abc')])
    restarting(case, lambda: list(case.messages()) == ['killer'], concurrency=4, hide=HIDE)
    case.check('without a dead-letter rule its neighbours finish too', set(finished(case)) == set('abc'), finished(case))


def ttl_ends_during_job(case: Case) -> None:
    worker = case.start(hide=HIDE)
    wait(lambda: case.stats()['waiters'] == 1, 'the poll')
    case.send('job', 'hold', ttl=3)
    case.wait_for('start')
    time.sleep(2 * HIDE)
    case.proceed()
    case.wait_until_empty()
    case.check('a job runs on past its ttl', worker.stop() == 0 and finished(case) == ['job'] and 'lost' not in worker.output()
               and case.stats()['discarded']['expired'] == 0)


def over_the_byte_rate(case: Case) -> None:
    with Node(arguments=['--auth', 'keys']) as node:
        node.start()
        case.service = Service([node], [f'http://127.0.0.1:{node.http}'])
        case.keep_dead_letters(1)
        case.send_all([case.entry(f'job-{index}', 'hold', b'x' * 500_000) for index in range(4)])
        cli(node, 'tenant', 'set', 'shop', '--bytes', '128KiB').check_returncode()
        worker = case.start(concurrency=4, hide=HIDE)
        case.wait_for('start', 4)
        time.sleep(2 * HIDE)
        case.proceed()
        wait(lambda: len(case.events('end', 'cancelled')) == 4, 'the jobs to end')
        code, left = worker.stop(), cli(node, 'queue', 'peek', f'{case.queue}-dead').stdout
        case.check('large jobs leave room for their heartbeats and outcomes',
                   code == 0 and len(finished(case)) == 4 and 'lost' not in worker.output() and 'job-' not in left, (code, left))


QUICK = (parallel_groups,)
FULL = (*QUICK, killer_in_group, killer_with_neighbours, killer_without_rule, ttl_ends_during_job, over_the_byte_rate)
