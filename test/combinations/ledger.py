"""What a scenario has sent and what became of it, as its clients saw it. This module sends no request."""
import collections
import dataclasses
import json
import threading
import typing

from .deployment import Violation

QUEUE, DEAD_LETTERS, SPARE = 'jobs', 'jobs-dead', 'jobs-spare'
LONG_DELAY = 7 * 86400  # longer than the default ttl


@dataclasses.dataclass
class Message:
    number: int
    sender: str
    padding: int
    name: str = None
    group: str = None
    priority: int = 0
    delay: int = 0
    ttl: int = 0  # 0: the default, which outlasts the test
    meta: str = None
    sequence: int = 0
    is_faulty: bool = False  # the first worker releases it
    is_released: bool = False
    is_copy: bool = False  # it reaches the queue through a subscription
    outcome: str = None  # 'confirmed' or 'refused'
    unknown_attempts: int = 0  # each may have stored one more instance
    is_deleted: bool = False  # the node confirmed an acknowledgement
    history: list = dataclasses.field(default_factory=list)

    @property
    def body(self):
        return json.dumps({'n': self.number, 'padding': 'x' * self.padding})

    def note(self, event):
        if self.history[-1:] != [event]:
            self.history.append(event)

    def __str__(self):
        fields = [f'{name}={value}' for name in ('name', 'group', 'priority', 'delay', 'ttl', 'sequence')
                  if (value := getattr(self, name))]
        return (f'message {self.number} ({", ".join([f"{len(self.body)} bytes", *fields])}) of the {self.sender} '
                f'sender: {"; ".join(self.history)}')


@dataclasses.dataclass
class Route:
    """A way on which each confirmed message must arrive: through the queue to a worker, or through a subscription."""
    name: str
    passing: list  # queues that must be empty in the end, except for long delays
    resting: list  # queues in which messages may stay
    covers: typing.Callable = lambda message: True
    reasons: typing.Callable = lambda message: set()  # the reasons for discarding it that the settings justify
    finished: set = dataclasses.field(default_factory=set)  # by a worker or a receiver
    removed: set = dataclasses.field(default_factory=set)  # on request: purged, deleted or replaced
    discarded: list = dataclasses.field(default_factory=list)  # missing at the last audit, for a justified reason

    @property
    def queues(self):
        return self.passing + self.resting


Hold = collections.namedtuple('Hold', 'begin end worker numbers')


def describe(messages):
    lines = [f'\n      {message}' for message in messages[:3]]
    return ''.join(lines) + (f'\n      and {len(messages) - 3} more' if len(messages) > 3 else '')


class Ledger:
    def __init__(self):
        self.lock = threading.Lock()
        self.messages = []
        self.main = Route('the queue', [QUEUE], [DEAD_LETTERS, SPARE], reasons=self._reasons_in_queue)
        self.subscriptions = {}  # routes, by the name of the feature
        self.holds = collections.defaultdict(list)  # by group
        self.finished_jobs = {}  # by id: messages for which the node confirmed a native acknowledgement
        self.drop_limit = None  # max_messages with drop_oldest, while no step lowers it
        self.step_drops_max = 0  # what the steps that lowered it can have dropped

    @property
    def routes(self):
        return [self.main, *self.subscriptions.values()]

    def offered(self):
        """An upper limit of the messages that the queue has ever held."""
        return sum(1 + message.unknown_attempts for message in self.messages)

    def drops_max(self):
        """Limits of partitioned queues are approximate, so a queue counts as full from 90 %."""
        return self.step_drops_max + (max(0, self.offered() - int(0.9 * self.drop_limit)) if self.drop_limit else 0)

    def _reasons_in_queue(self, message):
        return ({'expired'} if message.ttl else set()) | ({'dropped'} if self.drops_max() else set())

    def identify(self, body):
        """The message with this body, which is text or parsed JSON."""
        try:
            content = json.loads(body) if isinstance(body, (str, bytes)) else body
            message = self.messages[content['n']]
            if content == json.loads(message.body):
                return message
        except (ValueError, LookupError, TypeError):
            pass
        raise Violation(f'Burrow returned a body that was never sent: {str(body)[:200]}')

    def find_loss(self, route, stored):
        """Describes the confirmed messages that have disappeared without a reason. `stored` has message numbers."""
        known = stored | route.finished | route.removed
        missing = [m for m in self.messages if m.outcome == 'confirmed' and route.covers(m) and m.number not in known]
        if lost := [message for message in missing if not route.reasons(message)]:
            return (f'LOST: {len(lost)} confirmed messages of {route.name} were not processed, are not in '
                    f'{", ".join(route.queues)}, and no setting allows Burrow to discard them:{describe(lost)}')
        dropped = [message for message in missing if route.reasons(message) == {'dropped'}]
        if len(dropped) > self.drops_max():
            return (f'LOST: {len(dropped)} confirmed messages are missing, but drop_oldest had to drop at most '
                    f'{self.drops_max()}:{describe(dropped)}')
        route.discarded = missing
        return None

    def find_wrong_report(self, route, reported):
        """Compares the messages that were missing at the last audit with the node's counts, which are by reason."""
        needed = collections.Counter(frozenset(route.reasons(message)) for message in route.discarded)
        for reasons in needed:
            count = sum(number for subset, number in needed.items() if subset <= reasons)
            if count > sum(reported[reason] for reason in reasons):
                examples = [message for message in route.discarded if route.reasons(message) <= reasons]
                return (f'NOT REPORTED: {count} messages of {route.name} were {" or ".join(sorted(reasons))}, but '
                        f'~stats of {", ".join(route.queues)} counts {dict(+reported)}:{describe(examples)}')
        for reason, count in reported.items():
            most = sum(1 + m.unknown_attempts for m in self.messages if reason in route.reasons(m))
            most = min(most, self.drops_max()) if reason == 'dropped' else most
            if count > most:
                return f'NOT JUSTIFIED: {route.name} reports {count} messages as {reason}; the settings allow {most}'
        return None

    def check_due_times(self, queue, items):
        for item in items:
            message = self.identify(item['body'])
            if message.delay == LONG_DELAY and 0 < item['ttl'] <= item['hide']:
                raise Violation(f'LOST: a confirmed message in {queue} will expire in {item["ttl"]} s, but is due only '
                                f'in {item["hide"]} s:{describe([message])}')

    def check_stored(self, queue, items):
        """Checks the listed messages of a queue against what was sent."""
        self.check_due_times(queue, items)
        for item in items:
            message = self.identify(item['body'])
            if (item['group'], item['meta'].get('note')) != (message.group, message.meta):
                raise Violation(f'a message in {queue} has the group {item["group"]} and the metadata '
                                f'{item["meta"]}, which it was not sent with:{describe([message])}')
            if not message.unknown_attempts and message.outcome == 'refused':
                raise Violation(f'a refused message is stored in {queue}:{describe([message])}')
            if not message.unknown_attempts and message.is_deleted and queue in self.main.queues:
                raise Violation(f'FALSE SUCCESS: an acknowledged message is still in {queue}:{describe([message])}')

    def check_holds(self):
        for group, holds in self.holds.items():
            holds.sort()
            for first, second in zip(holds, holds[1:]):
                if second.begin < first.end:
                    raise Violation(
                        f'TWO WORKERS held the group {group} for {min(first.end, second.end) - second.begin:.3f} s: '
                        f'{first.worker} with the messages {first.numbers}, and {second.worker} with {second.numbers}')
