"""Senders and workers that run while a scenario changes something, and record in the ledger what they were told."""
import collections
import concurrent.futures
import dataclasses
import threading
import time

from .deployment import BROKEN_CONNECTION, PATIENCE, Refusal, Violation, attempts, is_retryable
from .ledger import Hold, describe

TAKE_LIMIT, WORK_SECONDS = 3, 0.02


def chunks(items, size):
    return [items[start:start + size] for start in range(0, len(items), size)]


@dataclasses.dataclass
class Sender:
    client: object
    share: float  # of the messages of a load
    pipeline: int = 1  # requests in flight
    is_upstream: bool = False  # it sends to the source of a subscription, whose target is the queue


class Load:
    """A context manager. Each sender sends a third of its messages at once, a third a moment later, and the rest when
    the block has ended. The workers take `takes` messages, and more while a sender has to retry."""

    def __init__(self, scenario, messages, takes):
        self.scenario, self.ledger, self.takes_left = scenario, scenario.ledger, takes
        self.workers = scenario.workers if takes else []
        self.plans = [(sender, scenario.new_messages(sender, max(3, round(messages * sender.share))))
                      for sender in scenario.senders if messages]
        self.block_ended, self.all_sent, self.aborted = threading.Event(), threading.Event(), threading.Event()
        self.retrying = set()
        self.pool = concurrent.futures.ThreadPoolExecutor(len(self.plans) + len(self.workers))
        self.sending, self.working = [], []

    def __enter__(self):
        self.sending = [self.pool.submit(self._guarded, self._send_all, *plan) for plan in self.plans]
        self.working = [self.pool.submit(self._guarded, self._work, f'{client.name} worker {number}', client)
                        for number, client in enumerate(self.workers)]
        return self

    def __exit__(self, error_type, *_):
        if error_type:
            self.aborted.set()
        self.block_ended.set()
        concurrent.futures.wait(self.sending)
        self.all_sent.set()
        self.pool.shutdown()
        for future in self.sending + self.working if not error_type else ():
            future.result()

    def _guarded(self, function, *arguments):
        try:
            function(*arguments)
        except BaseException:
            self.aborted.set()
            raise

    def _send_all(self, sender, messages):
        for number, wave in enumerate(chunks(messages, -(-len(messages) // 3))):
            if number:
                self.block_ended.wait(0.05 if number == 1 else None)
            for requests in chunks(chunks(wave, self.scenario.options.batch), sender.pipeline):
                self._send(sender, requests)

    def _send(self, sender, requests):
        """Retries, in order, until each message is confirmed or permanently refused."""
        for _ in attempts():
            if self.aborted.is_set():
                return
            messages = [message for request in requests for message in request]
            for message, result in zip(messages, sender.client.send(requests), strict=True):
                self._record(message, result)
            requests = [request if sender.client.resends_whole_request else pending for request in requests
                        if (pending := [message for message in request if not message.outcome])]
            if not requests:
                self.retrying.discard(id(sender))
                return
            self.retrying.add(id(sender))
        raise Violation(f'NEVER SUCCEEDS: a send is marked as retryable, but still fails after {PATIENCE} s:'
                        + describe([message for message in messages if not message.outcome]))

    def _record(self, message, result):
        if message.outcome:  # its batch was sent again with the same key, which repeats the entries that got 429
            message.unknown_attempts += message.outcome == 'refused'
            return
        message.note(f'{result.kind} ({result.code}) during "{self.scenario.steps_begun[-1]}"')
        message.unknown_attempts += result.kind == 'unknown'
        if result.kind in ('confirmed', 'refused'):
            message.outcome = result.kind
        if result.kind == 'refused' and result.code not in self.scenario.refusals:
            raise Violation(f'a send was refused, and no feature explains that:{describe([message])}')
        if result.code == 'queue-full' and not self.scenario.may_be_full():
            raise Violation(f'FULL BELOW ITS LIMIT: the queue refuses a message with a retryable queue-full, but has '
                            f'been offered only {self.ledger.offered()} in all:{describe([message])}')

    def _work(self, worker, client):
        while not self.aborted.is_set():
            is_last_look = self.all_sent.is_set()
            claimed = (self.takes_left > 0 or self.retrying) and self._take_and_process(worker, client)
            if not claimed and is_last_look:
                return
            if not claimed:
                self.all_sent.wait(0.05)

    def _take_and_process(self, worker, client):
        is_exclusive = self.scenario.settings.get('groups') == 'fifo'  # only a confirmed setting counts
        try:
            claimed = client.take(TAKE_LIMIT)
        except BROKEN_CONNECTION:
            return False
        begin = time.monotonic()
        if not isinstance(claimed, list):
            error = Refusal(f'a take of the {worker}', claimed)
            if not is_retryable(claimed) and not any(code.encode() in claimed.body for code in self.scenario.refusals):
                raise error
            self.scenario.last_take_error = error
            return False
        if claimed:
            self.takes_left -= len(claimed)
            if is_exclusive:
                self._hold(worker, client, claimed, begin)
            self._settle(client, claimed)
        return bool(claimed)

    def _hold(self, worker, client, claimed, begin):
        """A message that expires, or is dropped or replaced, frees its group. So a hold counts only if the node
        confirms afterwards that the worker has kept every message."""
        time.sleep(WORK_SECONDS)
        end, groups = time.monotonic(), collections.defaultdict(list)
        for claim in claimed:
            if claim.message.group:
                groups[claim.message.group].append(claim.message.number)
        if groups and client.still_holds(claimed):
            with self.ledger.lock:
                for group, numbers in groups.items():
                    self.ledger.holds[group].append(Hold(begin, end, worker, numbers))

    def _settle(self, client, claimed):
        failed = [claim for claim in claimed if claim.message.is_faulty and not claim.message.is_released]
        done = [claim for claim in claimed if claim not in failed]
        for claim in failed:
            claim.message.is_released = True
            claim.message.note('released by a worker')
        for claim in done:
            self.ledger.main.finished.add(claim.message.number)
            claim.message.note('acknowledged by a worker')
        client.settle(done, failed)
