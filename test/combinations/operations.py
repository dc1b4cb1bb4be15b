"""Steps that run a command or lower a limit under load, and check that a command did what it printed."""
import datetime
import json
import os
import re
import time

from .deployment import EXIT_DONE, SHARDS, Violation, attempts, eventually
from .ledger import DEAD_LETTERS, QUEUE, SPARE, Message, describe

OWN_QUEUES = (QUEUE, DEAD_LETTERS, SPARE)
SETTLING_SECONDS = 20  # for results that are due when a command returns, apart from moves in progress
RESTORE_WATCH_SECONDS = 7  # the deletion of a tenant sweeps its account about every five seconds


def messages_of(scenario, numbers):
    return [scenario.ledger.messages[number] for number in sorted(numbers)]


def numbers_of(scenario, items):
    return {scenario.ledger.identify(item['body']).number for item in items}


def lasting(scenario, numbers):
    """Leaves out the messages that may expire during the test."""
    return {message.number for message in messages_of(scenario, numbers) if not message.ttl}


def expiring_count(scenario):
    return sum(1 + message.unknown_attempts for message in scenario.ledger.messages if message.ttl)


def require_gone(scenario, numbers, action):
    """Messages with several instances are exempt, because one of them can still be on its way to the queue."""
    remaining = numbers & numbers_of(scenario, scenario.deployment.messages(scenario.account, QUEUE))
    if remaining := [message for message in messages_of(scenario, remaining) if not message.unknown_attempts]:
        raise Violation(f'FALSE SUCCESS: {action}, but {len(remaining)} earlier messages remain:{describe(remaining)}')


def purge(scenario, *flags):
    ledger, before = scenario.ledger, scenario.numbers_in(QUEUE)
    unclaimed = numbers_of(scenario, [item for item in scenario.stored[QUEUE] if not (item['hide'] and item['claims'])])
    # An expired message can still be stored, and is then purged instead of being counted.
    elsewhere = scenario.numbers_in(DEAD_LETTERS, SPARE) | {m.number for m in ledger.main.discarded if not m.ttl}
    with scenario.load(takes=0):
        printed = scenario.command('queue', 'purge', f'{scenario.account}/{QUEUE}', *flags)
    removed = printed.json()['removed']
    most = ledger.offered() - sum(message.is_deleted for message in ledger.messages)
    require_gone(scenario, before, f'queue purge {" ".join(flags)} printed that it removed {removed}')
    least = 0 if printed.is_repeated or ledger.drops_max() else len(lasting(scenario, unclaimed) - ledger.main.removed)
    if not least <= removed <= most:
        raise Violation(f'FALSE SUCCESS: queue purge printed that it removed {removed}; it removed {least} to {most}')
    ledger.main.removed |= set(range(len(ledger.messages))) - elsewhere


def purge_by_age(scenario):
    time.sleep(2)  # so that every message of the last audit is older than the limit
    purge(scenario, '--older-than', '1')


def delete_and_recreate(scenario):
    ledger, before = scenario.ledger, scenario.numbers_in(QUEUE)
    elsewhere = scenario.numbers_in(DEAD_LETTERS, SPARE) - before
    with scenario.load(takes=0):
        scenario.deployment.call('DELETE', scenario.path('/~settings?purge=true'), token=scenario.keys['owner'].token)
        scenario.configure(**scenario.settings)
    require_gone(scenario, before, 'DELETE ~settings?purge=true succeeded')
    ledger.main.removed |= set(range(len(ledger.messages))) - elsewhere
    for feature in scenario.enabled:
        if feature.name in ledger.subscriptions:  # they were deleted with the queue
            feature.enable(scenario)


def redrive(scenario, dead_letters, destination=None):
    scenario.enable(dead_letters)
    for _ in attempts():
        if scenario.stored[DEAD_LETTERS]:
            break
        scenario.run_load(takes=20)
        scenario.audit()
    else:
        raise Violation('no message became a dead letter, although the workers released some on their last claim')

    def arrivals(items):
        return {(item['id'], item['dead_letter']['at']) for item in items}

    before = arrivals(scenario.stored[DEAD_LETTERS])
    with scenario.load():
        task = scenario.command('queue', 'redrive', f'{scenario.account}/{DEAD_LETTERS}', '--wait', '--idempotency-key',
                                f'redrive-{len(scenario.steps_begun)}', *(['--to', destination] if destination else []))
    task = task.json()
    stayed = before & arrivals(scenario.deployment.messages(scenario.account, DEAD_LETTERS))
    if task['state'] != 'done' or len(stayed) > task['skipped'] or task['moved'] < len(before - stayed):
        raise Violation(f'FALSE SUCCESS: queue redrive printed {task}, but {len(stayed)} of the {len(before)} earlier '
                        'dead letters stayed')


def pause(scenario):
    with scenario.load():
        scenario.command('queue', 'pause', f'{scenario.account}/{QUEUE}')
        paused = scenario.deployment.read(scenario.path('/~settings'))['paused']
        if paused != {'insert': True, 'take': True}:
            raise Violation(f'FALSE SUCCESS: queue pause succeeded, but the setting paused is {paused}')
        time.sleep(0.2)
        scenario.command('queue', 'resume', f'{scenario.account}/{QUEUE}')


def limit_tenant(scenario, flag, value):
    scenario.deployment.command('tenant', 'set', scenario.account, flag, value)
    with scenario.load():
        time.sleep(0.4)
        scenario.deployment.command('tenant', 'set', scenario.account, flag, 0)


def reach_quota(scenario):
    used = scenario.deployment.read(f'/v1.0/{scenario.account}/~limits')['stored_bytes']['used']
    limit_tenant(scenario, '--stored-bytes', used + 1000)


def reach_limit_with_reject(scenario):
    """Limits the bytes, so that a small message can fit where the previous one did not."""
    largest = max(len(message.body) for message in scenario.ledger.messages)
    scenario.is_limit_lowered = True
    scenario.configure(overflow='reject', max_bytes=max(scenario.stats()['bytes'] + 500, 3 * largest + 20000))
    scenario.run_load(messages=24, takes=1)
    scenario.configure(max_bytes=0)
    scenario.is_limit_lowered = False


def reach_limit_with_drop_oldest(scenario):
    ledger, previous = scenario.ledger, scenario.settings.get('max_messages', 0)
    stored, offered = sum(len(scenario.stored[queue]) for queue in ledger.main.passing), ledger.offered()
    limit = max(10, stored - 10)
    scenario.is_limit_lowered = True
    scenario.configure(overflow='drop_oldest', max_messages=limit)
    scenario.run_load()
    scenario.configure(max_messages=previous)
    scenario.is_limit_lowered = False
    # Lists leave out expired messages, which count towards the limit until they are removed.
    ledger.step_drops_max += max(0, stored + expiring_count(scenario) + ledger.offered() - offered - int(0.9 * limit))


def find_wrong_copy(scenario, account, queues, expected, count, action):
    """Compares an account with the messages and the count that a command claims to have put there."""
    deployment = scenario.deployment
    stored = {queue: deployment.messages(account, queue) for queue in deployment.queues(account)}
    total = sum(map(len, stored.values()))
    found = numbers_of(scenario, [item for queue in queues for item in stored.get(queue, ())])
    if missing := messages_of(scenario, lasting(scenario, expected) - found):
        return f'LOST: {action}, but {account} holds {total}, and lacks {len(missing)}:{describe(missing)}'
    if count is not None and not total <= count <= total + expiring_count(scenario):
        return f'FALSE SUCCESS: {action}, but {account} holds {total}'
    for queue, items in stored.items():
        scenario.ledger.check_due_times(queue, items)
    return None


def export_and_import(scenario):
    """Imports into a queue of the same name that has all settings of the scenario, and just enough room."""
    deployment, before = scenario.deployment, scenario.numbers_in(QUEUE)
    with scenario.load(takes=0):
        printed = scenario.command('queue', 'export', f'{scenario.account}/{QUEUE}')
    scenario.audit()
    lines = [json.loads(line) for line in printed.stdout.splitlines()]
    exported = numbers_of(scenario, lines)
    if missing := messages_of(scenario, (before & scenario.numbers_in(QUEUE)) - exported):
        raise Violation(f'FALSE SUCCESS: queue export left out {len(missing)} messages:{describe(missing)}')
    if not re.search(rf'exported {len(lines)} messages?\b', printed.stderr):
        raise Violation(f'FALSE SUCCESS: queue export wrote {len(lines)} lines, and printed "{printed.stderr.strip()}"')
    if not lines:
        return
    account, path = f'{scenario.name}-imported', os.path.join(deployment.cluster.directory, f'{scenario.name}.jsonl')
    with open(path, 'w', encoding='utf-8') as file:
        file.write(printed.stdout)
    settings = {name: value for feature in scenario.features for name, value in feature.settings.items()}
    if 'overflow' in settings:
        settings['max_messages'] = int(1.2 * len(lines)) + 2
    deployment.create_tenant(account)
    deployment.call('PATCH', f'/v1.0/{account}/{QUEUE}/~settings', settings)
    result = deployment.command('queue', 'import', f'{account}/{QUEUE}', path).json()
    action = f'queue import, with the settings {settings}, printed that it imported {result["imported"]}'
    count = result['imported'] + result['skipped']
    eventually(lambda: find_wrong_copy(scenario, account, [QUEUE], exported, count, action), SETTLING_SECONDS)


def backup_target(scenario):
    return os.path.join(scenario.deployment.cluster.directory, 'backups')


def back_up(scenario):
    """Returns the backup's id, and the messages that were stored both before and after it."""
    before = scenario.numbers_in(*OWN_QUEUES)
    with scenario.deployment.backup_lock, scenario.load():
        backup = scenario.deployment.command('backup', 'create', backup_target(scenario)).json()
    scenario.audit()
    return backup['id'], before & scenario.numbers_in(*OWN_QUEUES)


def back_up_and_restore(scenario):
    """Each attempt restores into a new account, because the previous one may have finished without its client."""
    backup_id, expected = back_up(scenario)
    with scenario.deployment.backup_lock:
        result = scenario.deployment.command(
            'restore', '--from', backup_target(scenario), '--id', backup_id, '--tenant', scenario.account,
            '--as', lambda attempt: f'{scenario.name}-restored-{attempt}').json()
    action = f'restore --as printed that it restored {result["messages"]} messages'
    eventually(lambda: find_wrong_copy(scenario, result['as'], OWN_QUEUES, expected, result['messages'], action),
               SETTLING_SECONDS)


def delete_tenant(scenario):
    """With backups, it then tries to undo the deletion."""
    deployment, account = scenario.deployment, scenario.account
    scenario.run_step('fill again', lambda: scenario.run_load(takes=0))
    backup_id, expected = back_up(scenario) if scenario.has('backup') else (None, None)
    scenario.steps_begun.append('tenant delete')
    deployment.command('tenant', 'delete', account, '--no-wait')
    eventually(lambda: (queues := deployment.queues(account))
               and f'FALSE SUCCESS: tenant delete succeeded, but the queues {queues} still hold messages')
    if backup_id is None:
        return
    with deployment.backup_lock:
        result = deployment.run(['restore', '--from', backup_target(scenario), '--id', backup_id, '--tenant', account])
    if result.returncode != EXIT_DONE:
        if 'wait' not in result.stderr:
            raise Violation(f'the restore of a deleted tenant failed without the advice to wait: {result.stderr}')
        return
    action = f'restore --tenant after tenant delete printed that it restored {json.loads(result.stdout)["messages"]}'
    time.sleep(RESTORE_WATCH_SECONDS)
    eventually(lambda: find_wrong_copy(scenario, account, OWN_QUEUES, expected, None, action), SETTLING_SECONDS)


def call_schedule(scenario, method, name, body=None):
    path = scenario.path(f'/~schedules{name}')
    return scenario.deployment.call(method, path, body, scenario.keys['owner'].token).json()


def run_schedule(scenario):
    """Lets a schedule send under load. The audit then follows its message like any other."""
    message = Message(len(scenario.ledger.messages), 'schedule', padding=10)
    scenario.ledger.messages.append(message)
    call_schedule(scenario, 'PUT', '/tick', {'every': 10, 'message': {'body': message.body}})
    time.sleep(9.7)
    scenario.run_load()
    for _ in attempts():
        if (last := call_schedule(scenario, 'GET', '/tick')['last']) and last['result'] == 'sent':
            break
        scenario.run_load(0, 1)  # the queue may be full
    else:
        raise Violation(f'NEVER SUCCEEDS: a schedule has sent nothing; its last run is {last}')
    paused = call_schedule(scenario, 'PATCH', '/tick', {'paused': True})
    due, created = map(datetime.datetime.fromisoformat, (paused['last']['due'], paused['created']))
    message.unknown_attempts = (due - created) // datetime.timedelta(seconds=10) - paused['missed'] - 1
    message.outcome = 'confirmed'
    message.note(f'its schedule shows {paused["last"]}')


def create_idle_schedule(scenario):
    call_schedule(scenario, 'PUT', '/idle', {'every': 86400, 'message': {}})


def check_idle_schedule(scenario):
    is_kept = 'idle' in [item['name'] for item in call_schedule(scenario, 'GET', '')]
    if is_kept == scenario.has('recreate'):
        raise Violation('a schedule has outlived its queue' if is_kept else 'LOST: a schedule has disappeared')


NEIGHBOUR_BODIES = [f'neighbour {number:02}' for number in range(30)]


def create_neighbour(scenario):
    """Another tenant with the same queue name, and a partition on every shard."""
    deployment, account = scenario.deployment, f'{scenario.name}-neighbour'
    deployment.create_tenant(account)
    deployment.call('PATCH', f'/v1.0/{account}/{QUEUE}/~settings', {'partitions': SHARDS})
    for number, body in enumerate(NEIGHBOUR_BODIES):
        deployment.call('PUT', f'/v1.0/{account}/{QUEUE}/job-{number}', body)


def check_neighbour(scenario):
    bodies = sorted(item['body'] for item in scenario.deployment.messages(f'{scenario.name}-neighbour', QUEUE))
    if bodies != NEIGHBOUR_BODIES:
        raise Violation(f'LOST: another tenant stored {len(NEIGHBOUR_BODIES)} messages, and now has {bodies}')
