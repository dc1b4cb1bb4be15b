#!/usr/bin/env test/python
"""The CPU time of one scrape and of one list of many queues, for two programs. Every shard changes before each request,
so each includes a whole listing. The programs alternate, and the figures are medians. It takes a few minutes.
"""
import argparse
import contextlib
import ctypes
import re
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from support.burrow_node import BINARY, Client, Node
from support.waiting import wait

ACCOUNTS = 10
BUSY_QUEUES = 300  # enough to reach every shard
LISTING_PAUSE_FACTOR = 20  # a node spends a twentieth of the time on listings for scrapes


class Subject:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.messages = 0
        self.scrape_due = 0.0
        self.series: set[str] = set()
        self.cpu_clock = ctypes.c_int()  # /proc counts only in steps of 10 ms
        if ctypes.CDLL(None).clock_getcpuclockid(node.process.pid, ctypes.byref(self.cpu_clock)) != 0:
            raise RuntimeError('cannot read the CPU time of the node')

    def cpu(self) -> float:
        return time.clock_gettime(self.cpu_clock.value)

    def is_idle(self) -> bool:
        before = self.cpu()
        time.sleep(0.2)
        return self.cpu() - before < 0.003

    def write(self, queues: int, path: str, body: bytes) -> None:
        def write_account(account: int) -> None:
            client = self.node.client()
            for i in range(account, queues, ACCOUNTS):
                response = client.call('PUT', f'/v1.0/a{account}/q{i}/{path}', body, {'Content-Type': 'application/json'})
                if response.status >= 300:
                    raise RuntimeError(f'a PUT failed with {response.status}: {response.body!r}')

        with ThreadPoolExecutor(ACCOUNTS) as pool:
            list(pool.map(write_account, range(ACCOUNTS)))

    def insert(self, queues: int) -> None:
        self.write(queues, f'm{self.messages}', b'{}')
        self.messages += queues

    def scrape_cost(self) -> float:
        time.sleep(max(0, self.scrape_due - time.monotonic()))
        self.insert(BUSY_QUEUES)
        wait(self.is_idle, 'an idle node')
        before, began = self.cpu(), time.monotonic()
        Client(self.node.admin).call('GET', '/metrics')
        wait(self.is_idle, 'the end of the listing')
        cost = self.cpu() - before
        self.scrape_due = began + LISTING_PAUSE_FACTOR * (time.monotonic() - began)
        page = Client(self.node.admin).call('GET', '/metrics').body.decode()
        if sum(map(int, re.findall(r'^burrow_account_messages\{.* (\d+)$', page, re.M))) != self.messages:
            raise RuntimeError('the scrape did not list the queues')
        self.series = set(re.findall(r'^(burrow_(?:queue|account)\S+) ', page, re.M))
        return cost

    def is_list_current(self) -> bool:
        page = Client(self.node.admin).call('GET', '/admin/v1/queues').json()
        return bool(page.get('sum', {}).get('visible') == self.messages)

    def list_cost(self) -> float:
        cost = 0.0
        for _ in range(2):  # the first ends with a survey, so that the second has exactly one
            self.insert(BUSY_QUEUES)
            before = self.cpu()
            wait(self.is_list_current, 'a new survey', 120, 0.5)
            cost = self.cpu() - before
        return cost


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--other', required=True, help='the earlier program; BURROW_BINARY selects the current one')
    parser.add_argument('--queues', type=int, default=10_000)
    parser.add_argument('--rounds', type=int, default=5)
    parser.add_argument('--empty', action='store_true', help='the idle queues have settings instead of a message')
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        subjects = []
        for program in (options.other, BINARY):
            node = stack.enter_context(Node(arguments=['--limits-queues', str(options.queues)]))
            node.program = program
            node.start()
            subjects.append(Subject(node))
            if options.empty:
                subjects[-1].write(options.queues, '~settings', b'{"max_messages": 1000}')
            else:
                subjects[-1].insert(options.queues)
        time.sleep(60)  # until the queues have no recent activity
        for name, measure in (('scrape', Subject.scrape_cost), ('list', Subject.list_cost)):
            rounds = [[1000 * measure(subject) for subject in subjects] for _ in range(options.rounds)]
            print(name, [[round(cost) for cost in pair] for pair in rounds], file=sys.stderr)
            old, new = map(statistics.median, zip(*rounds))
            print(f'{name}: {old:.0f} ms before, {new:.0f} ms now, ratio {new / old:.2f}', flush=True)
        missing = subjects[0].series - subjects[1].series
        print(f'series of queues and accounts: {len(subjects[0].series)} before, of which {len(missing)} are missing now')
        return 1 if missing else 0


if __name__ == '__main__':
    sys.exit(main())
