"""One combination of features in one account: its steps, and the audit that follows each of them."""
import collections
import dataclasses
import functools
import random
import time

from .deployment import PATIENCE, Violation, attempts, eventually
from .dialects import Native
from .ledger import LONG_DELAY, QUEUE, Ledger, Message, describe
from .load import Load, Sender
from .views import find_wrong_view

BACKLOG, STEP_MESSAGES, STEP_TAKES = 70, 9, 6
# A message can be in neither queue while it moves, and lists of several queues are not atomic.
ABSENCE_SECONDS = 12


@dataclasses.dataclass
class Options:
    """How the clients behave. Features override these."""
    batch: int = 1
    pipeline: int = 1
    idempotency_keys: bool = False
    separate_roles: bool = False
    worker_role: bool = False  # senders and workers have it
    settles: bool = False  # native workers report outcomes
    postpones: bool = False  # and release some failed jobs with a delay
    reports_results: bool = False
    due_times: bool = False  # native senders give a delay as `at`
    if_claimed: str = None
    queue_patterns: tuple = ()
    padding_max: int = 900


class Scenario:
    def __init__(self, deployment, name, seed, features):
        self.deployment, self.name, self.seed, self.features = deployment, name, seed, features
        self.random, self.ledger = random.Random(seed), Ledger()
        self.options = Options(**{name: value for feature in features for name, value in feature.options.items()})
        self.refusals = {code for feature in features for code in feature.refusals}
        self.account, self.keys, self.senders, self.workers = None, {}, [], []
        self.settings = {}  # of the queue, as far as they are confirmed
        self.enabled = []  # features whose `enable` hook has run
        self.is_limit_lowered = False
        self.stored = {}  # the messages of each queue at the last audit
        self.steps_begun, self.last_take_error = ['set up'], None

    def has(self, name):
        return any(feature.name == name for feature in self.features)

    def path(self, rest='', queue=QUEUE):
        return f'/v1.0/{self.account}/{queue}{rest}'

    @property
    def ample_limit(self):
        """A max_messages that the queue does not reach, although its backlog exceeds the share of one partition."""
        steps = sum(bool(feature.step) + bool(feature.enable) for feature in self.features)
        return int(1.2 * (BACKLOG + (steps + 1) * STEP_MESSAGES) * sum(sender.share for sender in self.senders))

    def may_be_full(self):
        return self.is_limit_lowered or self.ledger.offered() >= 0.9 * self.ample_limit

    def configure(self, **settings):
        self.deployment.call('PATCH', self.path('/~settings'), settings, self.keys['owner'].token)
        self.settings = {**self.settings, **settings}

    def command(self, *words):
        """Runs the CLI as the owner of the account."""
        return self.deployment.command(*words, token=self.keys['owner'].token)

    def enable(self, feature):
        if feature not in self.enabled:
            feature.enable(self)
            self.enabled.append(feature)

    def new_messages(self, sender, count):
        first = len(self.ledger.messages)
        for number in range(first, first + count):
            message = Message(number, sender.client.name, self.random.randrange(self.options.padding_max),
                              is_copy=sender.is_upstream)
            for feature in self.features:
                if feature.shape and feature.shapes in (None, *sender.client.attributes):
                    feature.shape(self, message)
            self.ledger.messages.append(message)
        return self.ledger.messages[first:]

    def load(self, messages=STEP_MESSAGES, takes=STEP_TAKES):
        return Load(self, messages, takes)

    def run_load(self, messages=STEP_MESSAGES, takes=STEP_TAKES):
        with self.load(messages, takes):
            pass

    def numbers_in(self, *queues):
        """The numbers of the messages that these queues held at the last audit."""
        return {self.ledger.identify(item['body']).number for queue in queues for item in self.stored.get(queue, ())}

    def audit(self):
        """Checks, while no load runs, that each confirmed message is accounted for and no group had two workers."""
        self.ledger.check_holds()
        absent_since = time.monotonic()
        for _ in attempts():
            queues = [queue for route in self.ledger.routes for queue in route.queues]
            self.stored = {queue: self.deployment.messages(self.account, queue) for queue in queues}
            for queue, items in self.stored.items():
                self.ledger.check_stored(queue, items)
            losses = [self.ledger.find_loss(route, self.numbers_in(*route.queues)) for route in self.ledger.routes]
            if not any(losses):
                return
            if any(self.stats(queue)['moving'] for queue in queues):
                absent_since = time.monotonic()
            if time.monotonic() - absent_since > ABSENCE_SECONDS:
                break
        raise Violation('\n    '.join(filter(None, losses)))

    def stats(self, queue=QUEUE):
        return self.deployment.read(self.path('/~stats', queue))

    def create_account(self):
        self.account, token = self.deployment.new_account(self.name)
        self.deployment.create_tenant(self.account)
        owner = self.deployment.create_key(self.account, 'owner', self.options.queue_patterns)
        self.keys = {'owner': dataclasses.replace(owner, token=token or owner.token)}
        for role in ('producer', 'consumer'):
            granted = 'worker' if self.options.worker_role else role if self.options.separate_roles else None
            self.keys[role] = (self.deployment.create_key(self.account, granted, self.options.queue_patterns)
                               if granted else self.keys['owner'])
        self.senders = [Sender(Native(self, self.keys['producer']), 1, self.options.pipeline)]
        self.workers = [Native(self, self.keys['consumer']) for _ in range(2)]
        self.configure(labels={'test': 'combinations'})  # SQS sees only queues with settings

    def begin(self):
        """Creates the account and a backlog, and returns the remaining steps in the order that the seed gives."""
        self.create_account()
        for feature in self.features:
            if feature.set_up:
                feature.set_up(self)
        steps = [(feature.name, functools.partial(feature.step, self)) for feature in self.features if feature.step]
        for feature in filter(lambda feature: feature.enable, self.features):
            if (feature.when or self.random.choice(('first', 'later'))) == 'first':
                self.enable(feature)
            else:
                steps.append((f'enable {feature.name}', functools.partial(self._enable_under_load, feature)))
        self.random.shuffle(steps)
        self.run_step('fill', lambda: self.run_load(BACKLOG, 0))
        return steps

    def _enable_under_load(self, feature):
        with self.load():
            self.enable(feature)

    def run_step(self, name, action):
        self.steps_begun.append(name)
        action()
        self.audit()
        for feature in self.features:
            if feature.check:
                feature.check(self)

    def complete(self, steps, disturbances_ended):
        for name, action in steps:
            self.run_step(name, action)
        self.run_step('load', self.run_load)
        while not disturbances_ended.wait(0.3):
            self.run_step('load', lambda: self.run_load(takes=2 * STEP_MESSAGES))
        self.steps_begun.append('compare the views')
        eventually(lambda: find_wrong_view(self))
        self.run_step('drain', self._drain)
        self.steps_begun.append('compare the counts of discarded messages')
        eventually(self._find_wrong_report, 60)  # expired messages are counted within about 10 s
        for feature in self.features:
            if feature.finish:
                self.steps_begun.append(f'finish {feature.name}')
                feature.finish(self)

    def _drain(self):
        """Being stored is not enough: each message that is due must also reach a worker or a subscriber."""
        for _ in attempts():
            if self._undelivered([self.ledger.main]):
                self.run_load(0, self.ledger.offered())
            self.audit()
            if not (undelivered := self._undelivered(self.ledger.routes)):
                return
        queues = sorted({queue for queue, _ in undelivered})
        raise Violation(f'STRANDED: {len(undelivered)} messages in {", ".join(queues)} are due, but were not delivered '
                        f'within {PATIENCE} s; the last error of a take: {self.last_take_error}'
                        + describe([message for _, message in undelivered]))

    def _undelivered(self, routes):
        found = [(queue, self.ledger.identify(item['body']))
                 for route in routes for queue in route.passing for item in self.stored[queue]]
        return [(queue, message) for queue, message in found if message.delay != LONG_DELAY]

    def _find_wrong_report(self):
        self.audit()
        for route in self.ledger.routes:
            reported = collections.Counter()
            for queue in route.queues:
                reported.update(self.stats(queue)['discarded'])
            if problem := self.ledger.find_wrong_report(route, reported):
                return problem
        return None
