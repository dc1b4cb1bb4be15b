"""The part of sqs-import that moves messages. A message is deleted at the source only after Burrow has confirmed it,
so an interruption can duplicate the messages that were in flight, but loses none."""
import dataclasses
import hashlib
import sys
from collections.abc import Callable
from typing import Any

Message = dict[str, Any]
OriginFinder = Callable[[str, str], str | None]  # a queue and a DeadLetterQueueSourceArn: that ARN in Burrow
VISIBILITY_SECONDS = 120
BATCH_BYTES_MAX = 200_000  # larger messages are sent one by one, so that no batch exceeds the limit of SQS
REFUSED_MAX = 100
COUNTS = ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible', 'ApproximateNumberOfMessagesDelayed']


class SameQueue(Exception):
    """The source delivers what was just sent to the target."""


def entry_of(message: Message, is_fifo: bool, origin: str | None) -> Message:
    system = message.get('Attributes', {})
    entry: Message = {'Id': message['Id'], 'MessageBody': message['Body']}
    if attributes := message.get('MessageAttributes'):
        entry['MessageAttributes'] = {
            name: {k: v for k, v in value.items() if k in ('DataType', 'StringValue', 'BinaryValue')}
            for name, value in attributes.items()}
    for name, value in ('AWSTraceHeader', system.get('AWSTraceHeader')), ('DeadLetterQueueSourceArn', origin):
        if value:
            entry.setdefault('MessageSystemAttributes', {})[name] = {'DataType': 'String', 'StringValue': value}
    if group := system.get('MessageGroupId'):
        entry['MessageGroupId'] = group
    if is_fifo:
        # The original id can recur in a backlog of more than five minutes, and Burrow would then drop the later message.
        entry['MessageDeduplicationId'] = message['MessageId']
    else:
        entry['DelaySeconds'] = 0  # the delay has already passed at the source
    return entry


def size_of(message: Message) -> int:
    """An upper limit of what SQS counts."""
    return len(message['Body'].encode()) + len(repr(message.get('MessageAttributes', {})).encode())


@dataclasses.dataclass
class Move:
    """Moves one queue. `source` and `target` are SQS clients of boto3."""
    source: Any
    target: Any
    name: str
    find_origin: OriginFinder
    moved: int = 0
    without_origin: int = 0  # of the moved ones
    refused: set[str] = dataclasses.field(default_factory=set)  # ids at the source
    first_sent: set[str] = dataclasses.field(default_factory=set)  # ids at the target

    def __post_init__(self) -> None:
        self.is_fifo = self.name.endswith('.fifo')
        self.url = self.source.get_queue_url(QueueName=self.name)['QueueUrl']

    def run(self) -> None:
        """Returns when the source has no visible message, or when too many are refused."""
        fruitless = 0
        while max(len(self.refused), fruitless) < REFUSED_MAX and (messages := self.receive()):
            if any(message['MessageId'] in self.first_sent for message in messages):
                raise SameQueue
            confirmed = self.send(messages)
            self.delete(confirmed)
            fruitless = 0 if confirmed else fruitless + 1
            if sys.stderr.isatty():
                print(f'{self.name}: {self.moved} messages\r', end='', file=sys.stderr, flush=True)

    def remaining(self) -> int:
        counts = self.source.get_queue_attributes(QueueUrl=self.url, AttributeNames=COUNTS)['Attributes']
        return sum(map(int, counts.values()))

    def receive(self) -> list[Message]:
        received = self.source.receive_message(
            QueueUrl=self.url, MaxNumberOfMessages=10, WaitTimeSeconds=1, VisibilityTimeout=VISIBILITY_SECONDS,
            AttributeNames=['All'], MessageAttributeNames=['All']).get('Messages', [])
        return [{**message, 'Id': str(number)} for number, message in enumerate(received)]

    def send(self, messages: list[Message]) -> list[Message]:
        """Returns the messages that Burrow confirmed. One that was refused before is not sent again."""
        all_new = self.refused.isdisjoint(message['MessageId'] for message in messages)
        if all_new and not self.is_fifo and sum(map(size_of, messages)) <= BATCH_BYTES_MAX:
            return self.send_batch(messages)
        confirmed, blocked = [], set()
        for message in messages:
            # In a FIFO queue, no message may overtake a refused one of its group.
            group = message.get('Attributes', {}).get('MessageGroupId') if self.is_fifo else message['Id']
            if group not in blocked and message['MessageId'] not in self.refused and self.send_batch([message]):
                confirmed.append(message)
            else:
                blocked.add(group)
                self.refused.add(message['MessageId'])
        return confirmed

    def origin_of(self, message: Message) -> str | None:
        return self.find_origin(self.name, message.get('Attributes', {}).get('DeadLetterQueueSourceArn', ''))

    def send_batch(self, messages: list[Message]) -> list[Message]:
        by_id = {message['Id']: message for message in messages}
        entries = [entry_of(message, self.is_fifo, self.origin_of(message)) for message in messages]
        outcome = self.target.send_message_batch(QueueUrl=self.name, Entries=entries)
        again = []
        for failure in outcome.get('Failed', []):
            if 'The only message system attribute' in failure.get('Message', '') and self.origin_of(by_id[failure['Id']]):
                again.append(by_id[failure['Id']])
            else:
                self.report(by_id[failure['Id']], failure.get('Message') or failure['Code'])
        if again:
            self.find_origin = lambda queue, arn: None  # the target is older than 0.4.0
        confirmed = self.send_batch(again) if again else []
        for success in outcome.get('Successful', []):
            message = by_id[success['Id']]
            if success['MD5OfMessageBody'] != hashlib.md5(message['Body'].encode(), usedforsecurity=False).hexdigest():
                self.report(message, 'the body changed in transit')
                continue
            confirmed.append(message)
            if not self.moved:
                self.first_sent.add(success['MessageId'])
        return confirmed

    def delete(self, messages: list[Message]) -> None:
        if not messages:
            return
        by_id = {message['Id']: message for message in messages}
        outcome = self.source.delete_message_batch(
            QueueUrl=self.url, Entries=[{'Id': m['Id'], 'ReceiptHandle': m['ReceiptHandle']} for m in messages])
        self.moved += len(messages)
        self.without_origin += sum(not self.origin_of(message) for message in messages)
        for failure in outcome.get('Failed', []):
            self.report(by_id[failure['Id']], f'it was copied, but not deleted: {failure.get("Message") or failure["Code"]}')

    def report(self, message: Message, reason: str) -> None:
        self.refused.add(message['MessageId'])
        print(f'sqs-import: {self.name}: message {message["MessageId"]} stays at the source: {reason}', file=sys.stderr)


def move_messages(source: Any, target: Any, names: list[str], dry_run: bool, find_origin: OriginFinder) -> bool:
    """Prints one line per queue. Returns whether every source queue is empty afterwards."""
    emptied = True
    for name in names:
        move = Move(source, target, name, find_origin)
        if dry_run:
            print(f'{name}: would move about {move.remaining()} messages')
            continue
        try:
            move.run()
        except SameQueue:
            sys.exit(f'sqs-import: {name}: --from and --to are the same queue')
        except target.exceptions.ClientError as why:
            print(f'sqs-import: {name}: {why}', file=sys.stderr)
            emptied = False
        remaining = move.remaining()
        emptied = emptied and not remaining and not move.refused
        left = f'; about {remaining} remain at the source (delayed, in flight or refused)' if remaining else ''
        print(f'{name}: moved {move.moved} messages{left}', flush=True)
        if move.without_origin and target.list_dead_letter_source_queues(QueueUrl=name).get('queueUrls'):
            print(f'note: {name}: {move.without_origin} messages have no DeadLetterQueueSourceArn, so their redrive needs a '
                  'destination', file=sys.stderr)
    return emptied
