"""No healthy job is blocked, killed or given up, in `burrow work` and in both clients."""
import re
import time
from collections.abc import Callable
from typing import Any

from support.burrow_node import Node
from support.cli_run import cli
from support.waiting import eventually, wait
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


def killer_with_three_attempts(case: Case) -> None:
    case.keep_dead_letters(3)
    run_beside_killer(case, list('abcdefghijklmnop'))


def killer_without_rule(case: Case) -> None:
    case.send_all([case.entry('killer', 'kill'), *(case.entry(name, 'slow') for name in 'abc')])
    restarting(case, lambda: list(case.messages()) == ['killer'], concurrency=4, hide=HIDE)
    case.check('without a dead-letter rule its neighbours finish too', set(finished(case)) == set('abc'), finished(case))


def prepare_suspects(case: Case, entries: list[dict[str, Any]]) -> Callable[[], object]:
    """Lets two claims of each job expire, in a queue without workers. Returns a function that makes the jobs visible."""
    case.send_all(entries)
    for hide in (1, 1, 600):
        wait(lambda: case.stats()['visible'] == len(entries), 'the claims to expire')
        claimed = case.call('POST', f'?hide={hide}&limit=100&detail=full').json()
    releases = [{'id': message['id'], 'receipt': message['receipt'], 'outcome': 'release'} for message in claimed]
    return lambda: case.call('POST', '/~settle', {'messages': releases})


def suspect_beside_long_job(case: Case) -> None:
    case.keep_dead_letters(5)
    show_suspect = prepare_suspects(case, [case.entry('suspect', 'hold')])
    case.send('long', 'hold')
    case.start(concurrency=8)
    case.wait_for('start')
    show_suspect()
    case.send_all([case.entry(f'short-{index}') for index in range(20)])
    case.check('a long job, a suspect and short jobs run side by side',
               eventually(lambda: len(finished(case)) == 20 and len(case.events('start')) == 22), case.events('start'))


def jobs_behind_suspects(case: Case) -> None:
    prepare_suspects(case, [case.entry(f'suspect-{index}', 'hold') for index in range(6)])()
    case.send_all([case.entry(f'short-{index}') for index in range(20)])
    case.start(concurrency=4)
    case.check('suspects that wait for each other hold up no other job',
               eventually(lambda: len(finished(case)) == 20 and len(case.events('start')) == 21), case.events('start'))
    if case.front_end != 'command':
        logged = re.findall(r'(suspect-\d). is postponed', case.workers[0].output())
        case.check('each postponed job is logged once', sorted(logged) == [f'suspect-{index}' for index in range(1, 6)], logged)


def suspects_after_probation(case: Case) -> None:
    prepare_suspects(case, [case.entry('long', 'hold'), case.entry('short')])()
    case.start(concurrency=2, hide=HIDE)
    case.check('a long suspect does not keep out the next one',
               eventually(lambda: finished(case) == ['short'], 30) and not case.events('cancelled'), case.events('start'))


def last_attempt_beside_suspect(case: Case) -> None:
    case.keep_dead_letters(4, retry_delay=0)
    prepare_suspects(case, [case.entry('suspect', 'hold')])()
    case.start(concurrency=2, hide=600)
    case.wait_for('start')
    case.send('last', 'flaky 3')
    wait(lambda: len(case.events('start')) == 4 and case.stats()['delayed'] == 1, 'the last attempt to be put off')
    case.send_all([case.entry(f'short-{index}') for index in range(20)])
    case.check('a last attempt that waits for a suspect holds up no other job',
               eventually(lambda: len(finished(case)) == 20) and 'last' not in finished(case), case.events('start'))
    case.check('it keeps its attempt', case.stats()['delayed'] == 1 and case.messages()['last']['claims'] == 3, case.messages())


def killer_behind_last_attempt(case: Case) -> None:
    case.keep_dead_letters(3)
    prepare_suspects(case, [case.entry('suspect', 'slow')])()
    case.send('killer', 'kill')
    case.start(concurrency=8).exit_code()
    case.check('a new job cannot kill the last attempt of a suspect',
               finished(case) == ['suspect'] and case.attempts() == [3, 1], case.events('start', 'end'))
    case.check('the worker logs why it pauses, and the remedy',
               len(re.findall('claims are paused so that .suspect.*higher .?max_claims', case.workers[0].output())) == 1)


def last_attempt_beside_young_job(case: Case) -> None:
    """The other job is young for four seconds, however long `hide` is."""
    case.keep_dead_letters(3)
    show_suspect = prepare_suspects(case, [case.entry('suspect', 'hold')])
    case.send('young', 'hold')
    sent_at = time.monotonic()
    case.start(concurrency=8, hide=600)
    case.wait_for('start')
    show_suspect()
    case.check('the last attempt of a suspect does not wait for the end of a long job',
               eventually(lambda: case.attempts() == [1, 3], 30), case.events('start'))
    case.check('but it does not start while that job is young', time.monotonic() >= sent_at + 4)


def jobs_behind_last_attempts(case: Case) -> None:
    case.keep_dead_letters(3)
    prepare_suspects(case, [case.entry(f'suspect-{index}', 'hold') for index in range(2)])()
    case.send_all([case.entry(f'short-{index}') for index in range(100)])
    case.start(concurrency=4, hide=HIDE)
    case.check('two long suspects on their last attempt hold up other jobs only once',
               eventually(lambda: len(finished(case)) == 100, 15 * HIDE), len(finished(case)))


def suspects_after_outage(case: Case) -> None:
    case.keep_dead_letters(5)
    prepare_suspects(case, [case.entry(f'job-{index}', 'done' if index < 3 else 'hold') for index in range(24)])()
    case.start(concurrency=24)
    case.check('after three suspects have succeeded, eight run at once', eventually(lambda: len(case.events('start')) == 11), case.events('start'))


def rate_beside_busy_queue(case: Case, setting: str = 'rate') -> None:
    """The other queue's first jobs fill all slots for a while, and its later ones never end."""
    case.configure(groups='fair', **{setting: 1})
    case.call('POST', '-busy/~messages', {'messages': [case.entry(f'busy-{index}', 'sleep 4000' if index < 2 else 'hold') for index in range(9)]})
    case.start(concurrency=2, more_queues=[case.queue + '-busy'])
    case.wait_for('start', 2)
    case.send_all([case.entry(f'job-{index}', group='acme') for index in range(5)])
    case.check(f'a queue with a {setting} keeps a slot beside a busy queue', eventually(lambda: not case.messages(), 30), finished(case))


def group_rate_beside_busy_queue(case: Case) -> None:
    rate_beside_busy_queue(case, 'group_rate')


def group_rate_beside_changing_jobs(case: Case) -> None:
    """The other queue's jobs are first shorter than the wait for the group, then longer, and at last they never end."""
    def add_other_jobs(kind: str, action: str, count: int) -> None:
        case.call('POST', '-busy/~messages', {'messages': [case.entry(f'{kind}-{index}', action) for index in range(count)]})

    def running(prefix: str) -> int:
        return sum(1 if event.kind == 'start' else -1 for event in case.events('start', 'end') if event.id.startswith(prefix))

    case.configure(groups='fair', group_rate=1, group_rate_period=5)
    add_other_jobs('short', 'sleep 3000', 6)
    case.start(concurrency=2, more_queues=[case.queue + '-busy'])
    case.wait_for('start', 2)
    case.send_all([case.entry(f'job-{index}', group='acme') for index in range(100)])
    wait(lambda: 'job-0' in finished(case), 'a job that has waited for a slot')
    case.check('a group_rate keeps no slot beside short jobs', eventually(lambda: running('short') == 2, 15), case.events('start', 'end'))
    add_other_jobs('long', 'sleep 16000', 4)
    add_other_jobs('endless', 'hold', 4)
    wait(lambda: running('endless'), 'an endless job', 120)
    done = len(finished(case))
    case.check('but it keeps one beside long jobs', eventually(lambda: len(finished(case)) >= done + 5, 45) and running('endless') == 1,
               case.events('start', 'end')[-12:])


def idle_group_rate(case: Case, jobs: int = 1) -> None:
    """The first job waits for a slot, and uses up the rate for an hour."""
    case.configure(groups='fair', group_rate=1, group_rate_period=3600)
    case.call('POST', '-busy/~messages', {'messages': [case.entry(f'busy-{index}', 'sleep 4000' if index < 2 else 'hold') for index in range(4)]})
    case.start(concurrency=2, more_queues=[case.queue + '-busy'])
    case.wait_for('start', 2)
    case.send_all([case.entry(f'job-{index}', group='acme') for index in range(jobs)])
    case.check(f'a group_rate keeps no slot for an hour ({jobs - 1} jobs wait), but its claimed job gets one',
               eventually(lambda: len(case.events('start')) == 5 and 'job-0' in finished(case), 30), case.events('start'))


def distant_group_rate(case: Case) -> None:
    idle_group_rate(case, 3)


def low_rate_beside_busy_queue(case: Case) -> None:
    """Each poll ends before the rate allows the next job."""
    case.configure(rate=1, rate_period=5)
    case.send_all([case.entry(f'job-{index}') for index in range(4)])
    case.call('POST', '-busy/~messages', {'messages': [case.entry(f'busy-{index}', 'sleep 8000' if index < 2 else 'hold') for index in range(9)]})
    case.start(concurrency=2, hide=HIDE, more_queues=[case.queue + '-busy'])
    case.check('a queue with a low rate keeps a slot too', eventually(lambda: not case.messages(), 45), finished(case))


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


QUICK = (parallel_groups, suspect_beside_long_job, jobs_behind_suspects, suspects_after_outage, killer_behind_last_attempt,
         last_attempt_beside_young_job)
FULL = (*QUICK, suspects_after_probation, killer_in_group, killer_with_neighbours, killer_with_three_attempts, killer_without_rule,
        last_attempt_beside_suspect, jobs_behind_last_attempts, ttl_ends_during_job, over_the_byte_rate)
