"""The features that the test combines, and the combinations that it leaves out. Add a new feature to FEATURES."""
import dataclasses
import functools
import signal
import threading
import time
import typing

from support import releases
from support.openstack_cloud import Cloud

from . import endings, operations
from .deployment import SHARDS, Refusal
from .dialects import Native, Sqs, Zaqar
from .ledger import DEAD_LETTERS, LONG_DELAY, QUEUE, SPARE, Route
from .load import Sender

GROUPS, LARGE_BODY = 5, 40000
OUTAGE_SECONDS = 3  # shorter than the first delay between two attempts of a webhook


@dataclasses.dataclass(eq=False)
class Feature:
    """Every field but the name is optional. A hook takes the Scenario, unless its comment says otherwise."""
    name: str
    needs: tuple = ()  # other features
    options: dict = dataclasses.field(default_factory=dict)  # for scenario.Options
    refusals: tuple = ()  # permanent errors that it may cause for senders and workers
    set_up: typing.Callable = None  # before the first message
    shape: typing.Callable = None  # (scenario, message): changes each new message,
    shapes: str = None  # if the sender's API has this attribute
    settings: dict = dataclasses.field(default_factory=dict)  # of the queue
    enable: typing.Callable = None  # by default, it applies the settings
    when: str = None  # `enable` runs 'first', or 'later' under load with a backlog; by default the seed decides
    step: typing.Callable = None  # runs once, with a backlog; it starts its own load
    check: typing.Callable | None = None  # after the audit of each step
    finish: typing.Callable = None  # after the last audit, in the order of FEATURES
    disturb: typing.Callable = None  # (deployment, scenarios): affects the cluster while the steps run
    prepare: typing.Callable = None  # (deployment): before the nodes start

    def __post_init__(self):
        if self.settings and not self.enable:
            self.enable = lambda scenario: scenario.configure(**self.settings)


def sometimes(probability, **attributes):
    def shape(scenario, message):
        if scenario.random.random() < probability:
            for name, value in attributes.items():
                setattr(message, name, value(scenario, message) if callable(value) else value)
    return shape


def any_group(scenario, _):
    return f'group-{scenario.random.randrange(GROUPS)}'


def delay_long(_, message):
    """Few and small, and without a group, so that they neither fill the queue nor block other messages."""
    if message.number in (3, 40, 90):
        message.delay, message.ttl, message.group, message.padding = LONG_DELAY, 0, None, 0


def enlarge(_, message):
    if message.number % 12 == 5:
        message.padding = LARGE_BODY


def name_or_replace(scenario, message):
    """A name stays in its group, because it is unique only within a partition."""
    if message.is_copy or message.delay == LONG_DELAY or scenario.random.random() < 0.3:
        return
    message.name = f'job-{message.number}'
    ledger = scenario.ledger
    earlier = [m for m in ledger.messages
               if m.name and m.outcome == 'confirmed' and m.number not in ledger.main.removed
               and m.group == message.group and not m.ttl and not m.is_faulty]
    if earlier and scenario.random.random() < 0.3:
        replaced = scenario.random.choice(earlier)
        ledger.main.removed.add(replaced.number)
        message.name, message.ttl, message.is_faulty = replaced.name, 0, False


def limit_amply(overflow):
    def enable(scenario):
        if overflow == 'drop_oldest':
            scenario.ledger.drop_limit = scenario.ample_limit
        scenario.configure(overflow=overflow, max_messages=scenario.ample_limit)
    return enable


def limit_groups(**settings: int) -> typing.Callable:
    """The groups are fair, unless another feature decides. A queue with priorities has none, and must refuse the limit."""
    def enable(scenario: typing.Any) -> None:
        if not scenario.has('priorities'):
            return scenario.configure(**settings, groups='fifo' if scenario.has('fifo_groups') else 'fair')
        try:
            scenario.configure(**settings)
        except Refusal as refusal:
            if 'has no effect while groups is none' in str(refusal):
                return None
            raise
        raise AssertionError(f'a queue without groups has accepted {settings}')
    return enable


def subscribe(scenario, source, **fields):
    """Returns the name of the delivery queue."""
    path = scenario.path('/~subscriptions', source)
    try:
        return scenario.deployment.call('POST', path, fields, scenario.keys['owner'].token).json()['delivery_queue']
    except Refusal as refusal:
        if refusal.response.status != 409:
            raise
        return f'{source}@{refusal.response.json()["id"]}'  # an attempt without a response has created it


def later_originals(scenario):
    first = len(scenario.ledger.messages)
    return lambda message: message.number >= first and not message.is_copy


def subscribe_queue(scenario):
    delivery = subscribe(scenario, QUEUE, queue='jobs-copies')
    scenario.ledger.subscriptions['queue_subscription'] = Route(
        'the subscription to a queue', [delivery], ['jobs-copies'], later_originals(scenario))


def subscribe_url(scenario):
    """The receiver first asks for a pause, and never accepts one message. Each message has two attempts."""
    ledger, receiver = scenario.ledger, scenario.deployment.receiver
    attempts, unwanted = 2, len(ledger.messages) + 20
    dead_letter = 'jobs-failed' if scenario.has('dead_letters') else None
    route = Route('the webhook', [], [dead_letter] if dead_letter else [], later_originals(scenario),
                  lambda message: {'given_up'} if message.number == unwanted and not dead_letter else set())
    path = f'/{scenario.name}/{len(scenario.steps_begun)}'

    def respond(request):
        message = ledger.identify(request.body)
        is_down = request.time < receiver.requests(path)[0].time + OUTAGE_SECONDS
        status = 503 if is_down else 500 if message.number == unwanted else 204
        message.history.append(f'the receiver responded {status}' + (' with Retry-After: 1' if is_down else ''))
        if status == 204:
            route.finished.add(message.number)
        return status, {'Retry-After': '1'} if is_down else {}

    receiver.replies[path] = respond
    # A webhook with max_backlog discards, instead of adding to the dead letters of the main route.
    failures = {'dead_letter': dead_letter} if dead_letter else {'max_backlog': 1_000_000}
    route.passing.append(subscribe(scenario, QUEUE, url=receiver.url(path), max_attempts=attempts, **failures))
    ledger.subscriptions['webhook'] = route


def feed_from_upstream(scenario, source='upstream', **fields):
    scenario.ledger.main.passing.append(subscribe(scenario, f'jobs-{source}', queue=QUEUE, **fields))
    client = Native(scenario, scenario.keys['producer'], f'jobs-{source}')
    client.name, client.attributes = source, ('group', 'delay', 'meta')
    scenario.senders.append(Sender(client, 0.3, is_upstream=True))


def feed_from_topic(scenario):
    scenario.deployment.call('PATCH', scenario.path('/~settings', 'jobs-topic'), {'topic': True},
                             scenario.keys['owner'].token)
    feed_from_upstream(scenario, 'topic', filter={'n': [{'exists': True}]}, filter_scope='body')


def filter_topic(scenario):
    """A new subscription invalidates the recipients of the sends that are on their way."""
    first = len(scenario.ledger.messages)
    delivery = subscribe(scenario, 'jobs-topic', queue='jobs-filtered', filter_scope='body',
                         filter={'padding': [{'prefix': 'x' * 450}]})
    scenario.ledger.subscriptions['topic'] = Route(
        'the filtered subscription', [delivery], ['jobs-filtered'],
        lambda message: message.sender == 'topic' and message.padding >= 450 and message.number >= first)


def add_clients(dialect):
    def set_up(scenario):
        scenario.senders.append(Sender(dialect(scenario, scenario.keys['producer']), 0.3))
        scenario.workers.append(dialect(scenario, scenario.keys['consumer']))
    return set_up


def restart_in_turn(deployment, _):
    for member in deployment.cluster.members:
        deployment.restart(member, signal.SIGTERM)


def kill_leaders(deployment, scenarios):
    """Kills the node that leads each scenario's queue, but each node only once."""
    killed = set()
    for scenario in scenarios:
        leader_zone = scenario.stats()['leader_zone']
        for member in deployment.cluster.members:
            if member.zone == leader_zone and member not in killed:
                killed.add(member)
                time.sleep(0.3)
                deployment.restart(member, signal.SIGKILL, seconds_down=1)


def form_with_last_release(deployment):
    deployment.first_program = releases.program(releases.PREVIOUS, [])


def use_keystone(deployment):
    cloud, lock = deployment.enter_context(Cloud()), threading.Lock()
    deployment.arguments = cloud.register('http://127.0.0.1')

    def new_account(name):
        with lock:
            cloud.add_user(name, name, 'member')
            return cloud.projects[name], cloud.token(name, name)
    deployment.new_account = new_account


DEAD_LETTER_RULE = Feature('dead_letters', settings={'dead_letter': {'queue': DEAD_LETTERS, 'max_claims': 1}},
                           shape=sometimes(0.2, is_faulty=True))

# Messages are shaped in this order.
FEATURES = [
    Feature('batches', options={'batch': 10}),
    Feature('pipelining', options={'pipeline': 8}),
    Feature('idempotency_keys', options={'idempotency_keys': True}),
    Feature('sequences', shapes='sequence', shape=sometimes(1, sequence=lambda _, message: message.number + 1)),
    Feature('delays', shapes='delay', shape=sometimes(0.2, delay=1)),
    Feature('ttl', shapes='ttl', shape=sometimes(0.15, ttl=1)),
    Feature('large_bodies', shape=enlarge),
    Feature('metadata', shapes='meta', shape=sometimes(0.7, meta=lambda _, message: f'{message.number}-' * 50)),

    Feature('fifo_groups', settings={'groups': 'fifo'}, shapes='group', shape=sometimes(0.9, group=any_group)),
    Feature('fair_groups', settings={'groups': 'fair'}, shapes='group', shape=sometimes(1, group=any_group)),
    Feature('priorities', settings={'priorities': 3}, shapes='priority',
            shape=sometimes(1, priority=lambda scenario, _: scenario.random.randrange(3))),
    Feature('reject', settings={'overflow': 'reject'}, enable=limit_amply('reject'),
            step=operations.reach_limit_with_reject, refusals=('OverLimit',)),
    Feature('drop_oldest', settings={'overflow': 'drop_oldest'}, enable=limit_amply('drop_oldest'),
            step=operations.reach_limit_with_drop_oldest),
    Feature('max_claimed', settings={'max_claimed': 4}),
    Feature('back_off', settings={'retry_delay': 1, 'retry_delay_max': 1}, shape=sometimes(0.1, is_faulty=True)),
    Feature('take_rate', settings={'rate': 400, 'rate_period': 2, 'rate_burst': 8}),
    Feature('outcomes', options={'settles': True}, shape=sometimes(0.1, is_faulty=True)),
    Feature('group_rate', enable=limit_groups(group_rate=120, group_rate_period=2, group_rate_burst=8), shapes='group',
            shape=sometimes(0.9, group=any_group)),
    Feature('group_holds', needs=('outcomes',), options={'postpones': True}, enable=limit_groups(release_holds_group=True),
            shapes='group', shape=sometimes(0.9, group=any_group)),
    Feature('endings', needs=('outcomes',), options={'reports_results': True}, settings={'keep_finished': 86400}, when='first',
            check=endings.check_lookups),
    Feature('pause', step=operations.pause),

    DEAD_LETTER_RULE,
    Feature('redrive', needs=('dead_letters',),
            step=functools.partial(operations.redrive, dead_letters=DEAD_LETTER_RULE)),
    Feature('redrive_to', needs=('dead_letters',), step=lambda scenario: operations.redrive(
        scenario, DEAD_LETTER_RULE, scenario.random.choice((QUEUE, SPARE)))),
    Feature('queue_subscription', enable=subscribe_queue),
    Feature('webhook', enable=subscribe_url),
    Feature('subscription_target', set_up=feed_from_upstream),
    Feature('topic', set_up=feed_from_topic, enable=filter_topic),

    Feature('schedules', set_up=operations.create_idle_schedule, step=operations.run_schedule,
            finish=operations.check_idle_schedule),

    Feature('long_delays', shapes='delay', shape=delay_long),
    Feature('named_ids', shapes='name', shape=name_or_replace),
    Feature('due_times', needs=('delays',), options={'due_times': True}),
    Feature('if_claimed', needs=('named_ids',), options={'if_claimed': 'wait'}),

    Feature('partitions', settings={'partitions': 4}, when='first'),
    Feature('partition_growth', settings={'partitions': SHARDS}, when='later'),
    Feature('zone', settings={'zone': 'b'}),
    Feature('quota', step=operations.reach_quota, refusals=('quota-exceeded', 'OverLimit')),
    Feature('rate', step=lambda scenario: operations.limit_tenant(scenario, '--requests', 5)),

    Feature('purge', step=operations.purge),
    Feature('purge_by_age', step=operations.purge_by_age),
    Feature('recreate', step=operations.delete_and_recreate,
            refusals=('QueueDoesNotExist', 'AWS.SimpleQueueService.NonExistentQueue')),
    Feature('tenant_delete', finish=operations.delete_tenant),
    Feature('neighbour', set_up=operations.create_neighbour, finish=operations.check_neighbour),

    Feature('export', step=operations.export_and_import),
    Feature('backup', step=operations.back_up_and_restore),
    Feature('rolling_restart', disturb=restart_in_turn),
    Feature('leader_death', disturb=kill_leaders),
    Feature('unfinalized_upgrade', prepare=form_with_last_release),

    Feature('sqs', set_up=add_clients(Sqs)),
    Feature('zaqar', set_up=add_clients(Zaqar)),
    Feature('roles', options={'separate_roles': True}),
    Feature('worker_role', options={'worker_role': True}),
    Feature('queue_patterns', options={'queue_patterns': (f'{QUEUE}*',)}),
    Feature('keystone', prepare=use_keystone),
]
BY_NAME = {feature.name: feature for feature in FEATURES}

# In the tables below, a combination has one feature of each word. `a|b` means either.
PARTITIONED = 'partitions|partition_growth'

# Values of one setting.
ALTERNATIVES = ['fifo_groups fair_groups', 'reject drop_oldest', 'roles worker_role']

# Burrow refuses whichever of the two is enabled second. The test checks that.
REFUSED = [f'{PARTITIONED} priorities|queue_subscription|webhook', 'fifo_groups|fair_groups priorities']

# These get 503 until the upgrade is finalized, which test/node/upgrade_test.py checks.
NOT_RELEASED: list[str] = []

# Known to be broken. Delete a row when its fault is fixed.
LEFT_OUT: dict[str, str] = {}
