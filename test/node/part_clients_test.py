#!/usr/bin/env test/python
"""Jobs with parts in the Python and JavaScript clients; see test/workers/README.md.
usage: part_clients_test.py [--full] [NAME...]"""
import collections
import json
import sys

from support.burrow_node import Checks
from support.waiting import eventually, wait
from workers.harness import DEBIAN_PYTHON, HERE, NODE, PYTHON, Case, Worker, one_node, run_selected, three_nodes
from workers.result_cases import status

CLIENTS = ('python', 'javascript')
FRONT_ENDS = (*CLIENTS, 'asyncio', 'processes', 'gevent', 'gevent_sockets')
FLAWS = {'generator': 'unreadable upload', 'twice': 'only once', 'text': 'one body for each part', 'group': 'its own `group`',
         'account': 'use its own account', 'invalid': 'invalid-parameter'}
checks = Checks()


def start(case: Case, command: str, *arguments: object) -> Worker:
    python = DEBIAN_PYTHON if case.front_end.startswith('gevent') else PYTHON
    program = [NODE, HERE + '/parents.mjs'] if case.front_end == 'javascript' else [python, HERE + '/parents.py']
    return case.launch([*program, command, case.queue_urls(), *map(str, arguments)], case.service.tokens['worker'], {'FRONT_END': case.front_end})


def work(case: Case, *levels: int, hide: int = 30) -> Worker:
    return start(case, 'work', hide, *levels)


def send(case: Case, name: str, *widths: int, **plan: object) -> None:
    case.configure(keep_finished=600, retry_delay=0)
    case.send_all([{'id': name, 'body': {'name': name, 'widths': widths, **plan}}])


def ending(case: Case, name: str, seconds: int = 60) -> dict:
    return wait(lambda: (job := status(case, name))['ended'] and job, f'the end of {name}', seconds, 0.1)


def error_of(job: dict) -> str:
    return (job['last_error'] or {}).get('text', '')


def tree(name: str, *widths: int) -> object:
    return [tree(f'{name}.{number}', *widths[1:]) for number in range(widths[0])] if widths else name


def runs(case: Case, kind: str) -> collections.Counter:
    return collections.Counter(event.id for event in case.events(kind))


def stored(case: Case, level: int) -> dict[str, dict]:
    """The messages of a level, by their names."""
    return {json.loads(message['body'])['name']: message for message in case.messages(f'-{level}').values()}


def results_in_order(case: Case) -> None:
    plans = {'none': (0,), 'one': (1,), 'full': (100,), 'wide': (530,), 'nested': (3, 4)}
    for name, widths in plans.items():
        send(case, name, *widths)
    worker = work(case, 0, 1, 2)
    for name, widths in plans.items():
        job = ending(case, name)
        case.check(f'a job with {widths} parts gets their results in order, in one attempt',
                   (job['state'], job['attempts'], job['result']) == ('done', 1, tree(name, *widths)), job)
    case.check('each handler runs once', all(set(runs(case, kind).values()) == {1} for kind in ('split', 'leaf', 'merge')))
    case.check('a part has its number', all(event.id.rpartition('.')[2] == event.detail for event in case.events('leaf')))
    case.check('the parent has the counters', ('wide', '530+0=530') in [(event.id, event.detail) for event in case.events('merge')])
    case.check('the worker is silent', worker.output() == '')


def never_acknowledged(case: Case) -> None:
    case.keep_dead_letters(1)
    expected = {f'{flaw}-{catches}': text for flaw, text in FLAWS.items() for catches in ('raises', 'catches')}
    expected['copy-raises'] = 'the job that a worker has passed'
    if case.front_end in ('asyncio', 'javascript'):
        expected['unawaited_failure-raises'] = 'await it' if case.front_end == 'asyncio' else 'unreadable upload'
    for name in expected:
        flaw, _, reaction = name.partition('-')
        send(case, name, 160, flaw=flaw, catches=reaction == 'catches', options={'ttl': -1} if flaw == 'invalid' else {})
    worker = work(case, 0)
    wrong = [job for name, text in expected.items() if (job := ending(case, name))['state'] != 'dead' or text not in error_of(job)]
    case.check('a failed call fails its job with the reason, even if the handler catches or ignores it', not wrong, wrong)
    case.check('and the worker continues', worker.process.poll() is None)


def not_awaited(case: Case) -> None:
    send(case, 'job', 350, flaw='unawaited')
    work(case, 0, 1)
    case.check('the worker awaits a call that the handler has not', ending(case, 'job')['result'] == tree('job', 350))


def options_and_sizes(case: Case) -> None:
    send(case, 'job', 12, options={'group': 'acme', 'kind': 'page', 'meta': {'note': 'ü'}, 'delay': 600}, padding='x' * 300_000)
    work(case, 0)
    wait(lambda: status(case, 'job').get('parts'), 'the parts')
    parts = stored(case, 1)
    case.check('large parts arrive with their options', len(parts) == 12 and all(
        (part['group'], part['meta'], 'due' in part) == ('acme', {'kind': 'page', 'note': 'ü'}, True) for part in parts.values()), list(parts))


def full_queue(case: Case) -> None:
    case.call('PATCH', '-1/~settings', {'max_messages': 70})
    send(case, 'job', 330)
    work(case, 0)
    wait(lambda: len(stored(case, 1)) == 70, 'a full queue')
    work(case, 1)
    job = ending(case, 'job')
    case.check('parts that a full queue has refused are sent again', (job['attempts'], job['result']) == (1, tree('job', 330)), job)
    case.check('and no others', set(runs(case, 'leaf').values()) == {1})


def failed_part(case: Case) -> None:
    send(case, 'job', 130, broken='job.117')
    send(case, 'large', 3, oversized='large.1')
    work(case, 0, 1)
    job, large = ending(case, 'job'), ending(case, 'large')
    case.check('a failed part makes the parent a dead letter',
               job['state'] == 'dead' and error_of(job) == '1 of 130 parts failed; part 117 is dead: torn page', job)
    case.check('so does an omitted result', error_of(large) == '1 of 3 parts failed; part 1 has no result (too_large)', large)
    wait(lambda: len(case.messages('-dead')) == 2, 'the dead letters')
    case.call('DELETE', '-dead/large')
    case.proceed()
    case.call('POST', '-dead/~redrive', {})
    case.check('a redriven parent gets all results', eventually(lambda: status(case, 'job').get('result') == tree('job', 130), 60), status(case, 'job'))
    case.check('and repeats only the failed part', [name for name, count in runs(case, 'leaf').items() if count > 1] == ['job.117'])


def crash_in_split(case: Case) -> None:
    send(case, 'job', 420, flaw='crash')
    work(case, 1)
    splitter = work(case, 0, hide=3)
    case.wait_for('leaf', 200)  # so the generator is consumed lazily
    case.proceed()
    if case.front_end != 'processes':
        splitter.exit_code()
        work(case, 0)
    job = ending(case, 'job')
    case.check('a parent that crashed while it sent its parts gets all results', job['result'] == tree('job', 420) and runs(case, 'split')['job'] > 1, job)
    case.check('and repeats no part', set(runs(case, 'leaf').values()) == {1})


def settle_part(case: Case, **outcome: object) -> str:
    claim, = case.call('POST', '-1?hide=60&limit=1&detail=full').json()
    case.call('POST', '-1/~settle', {'messages': [{'id': claim['id'], 'receipt': claim['receipt'], **outcome}]})
    return claim['id']


def looking_at_parts(case: Case) -> None:
    send(case, 'job', 120)
    work(case, 0)
    viewer = start(case, 'watch', 'job')
    viewer.wait_for_output('delayed 0+0/120')
    settle_part(case, outcome='done', result={'words': 7})
    viewer.wait_for_output('delayed 1+0/120')
    failed = settle_part(case, outcome='reject', error='torn page')
    viewer.wait_for_output('delayed 1+1/120')
    reader = start(case, 'read', 'job')
    reader.exit_code()
    seen = json.loads(reader.output())
    case.check('a status has the counters', seen['counts'] == status(case, 'job')['parts'], seen['counts'])
    live = [[number, 'visible', None, None] for number in range(2, 120)]
    case.check('`parts` yields every state, error and result',
               seen['all'] == [[0, 'done', None, {'words': 7}], [1, 'dead', 'torn page', None], *live], seen['all'][:4])
    case.check('and selects by state', seen['failed'] == [failed], seen['failed'])
    expected = ('Release', 'Reject: its parts in', 'are in the queue', '`state` must be', 'expected a job')
    case.check('live parts release a job, missing ones reject it, and misuse is explained',
               all(text in error for text, error in zip(expected, seen['errors'], strict=True)), seen['errors'])


def waiting_tree(case: Case) -> None:
    """Two parts wait for three of their own, which no worker serves."""
    send(case, 'job', 2, 3)
    work(case, 0, 1)
    wait(lambda: len(stored(case, 2)) == 6 and all('parts' in part for part in stored(case, 1).values()), 'both levels to wait')


def cancelled_leaf(case: Case) -> None:
    waiting_tree(case)
    case.call('DELETE', '-2/' + stored(case, 2)['job.1.2']['id'])
    work(case, 2)
    job = ending(case, 'job')
    case.check('a cancelled part fails each level above it',
               error_of(job) == '1 of 2 parts failed; part 1 is dead: 1 of 3 parts failed; part 2 is deleted', job)


def cancelled_middle(case: Case) -> None:
    waiting_tree(case)
    case.call('DELETE', '-1/' + stored(case, 1)['job.0']['id'])
    case.check('a cancelled part loses only its own parts', eventually(lambda: sorted(stored(case, 2)) == tree('job.1', 3), 60, 0.2), list(stored(case, 2)))
    work(case, 2)
    case.check('and fails its parent', error_of(job := ending(case, 'job')) == '1 of 2 parts failed; part 0 is deleted', job)


def cancelled_root(case: Case) -> None:
    waiting_tree(case)
    case.call('DELETE', '/job')
    case.check('a cancelled job loses its parts at every level', eventually(lambda: not stored(case, 1) and not stored(case, 2), 90, 0.2))
    case.check('and nothing is merged', not case.events('merge'))


def cancelled_in_split(case: Case) -> None:
    case.call('PATCH', '-1/~settings', {'max_messages': 70})
    send(case, 'job', 330)
    work(case, 0, hide=3)
    wait(lambda: len(stored(case, 1)) == 70, 'a full queue')
    case.call('DELETE', '/job')
    case.check('a job that is cancelled while it sends loses the parts that it has sent', eventually(lambda: not stored(case, 1), 60, 0.2))


def most_parts(case: Case) -> None:
    case.keep_dead_letters(1)
    send(case, 'job', 100_001)
    work(case, 0)
    case.check('a job cannot have more than 100 000 parts', 'at most 100000 parts' in error_of(job := ending(case, 'job', 300)), job)


QUICK = [(cancelled_middle, CLIENTS), (crash_in_split, (*CLIENTS, 'processes')), (looking_at_parts, CLIENTS),
         (results_in_order, FRONT_ENDS), (never_acknowledged, FRONT_ENDS[:4]), (not_awaited, ['javascript']),
         *((function, CLIENTS) for function in (full_queue, failed_part, cancelled_leaf, options_and_sizes))]
BUSY = [(function, FRONT_ENDS) for function in (results_in_order, never_acknowledged, failed_part, full_queue, crash_in_split)]
SLOW = [(function, CLIENTS) for function in (options_and_sizes, cancelled_root, cancelled_middle, cancelled_in_split)]


def main() -> int:
    if '--full' in sys.argv:
        with three_nodes() as service:
            run_selected(service, checks, BUSY, 3)
            run_selected(service, checks, SLOW, 8)
        with one_node() as service:
            run_selected(service, checks, [(most_parts, CLIENTS)], 1)
    else:
        with one_node() as service:
            run_selected(service, checks, QUICK, 8)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
