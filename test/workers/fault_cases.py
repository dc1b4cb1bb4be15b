"""A seeded script of sends, cancellations and faults obeys the same rules with shared requests and without.

The script has one wave of concurrent calls for each fault. A message's body names its wave and its call.
"""
import collections
import contextlib
import json
import random
import re
import socket
import threading
import time

from support.ports import free_ports
from support.stand_in import Server
from support.waiting import wait
from workers.sharing_cases import InsertProxy, start

FIREWALL_BYTES = 8192
FORBIDDEN = 'drop table'
ROOM = 7  # of the full queue


class ClosingProxy(InsertProxy):
    """It can refuse connections for a while, as a node does during a restart."""

    def __init__(self, case):
        super().__init__(case, None)
        self.address, self.connections = ('127.0.0.1', *free_ports(1)), set()
        self.url = 'http://%s:%d' % self.address
        self.close()
        self.open()

    def answer(self, request):
        self.connections.add(request.connection)
        time.sleep(0.02)  # so that the calls of threads pile up
        super().answer(request)

    def open(self):
        self.server = Server(self.address, self.server.RequestHandlerClass)
        self.server.socket.listen(256)
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def close(self):
        super().close()
        while self.connections:
            with contextlib.suppress(OSError):
                self.connections.pop().shutdown(socket.SHUT_RDWR)

    def fail_first_attempts(self, actions, rule=lambda insert: None):
        """Each message meets `actions` in turn, and then `rule`."""
        def act(insert):
            bodies = [entry['body'] for entry in json.loads(insert.body)['messages']]
            attempt = min(attempts[body] for body in bodies)
            attempts.update(bodies)
            return actions[attempt] if attempt < len(actions) else rule(insert)

        attempts = collections.Counter()
        self.rule = act


def firewall(insert):
    return 403 if len(insert.body) > FIREWALL_BYTES or FORBIDDEN.encode() in insert.body else None


# Each fault calls `begin`, which returns once the calls have started and the impatient ones are cancelled.

def lost_responses(case, proxy, chance, begin):
    proxy.fail_first_attempts(chance.choices(('lose', 503, 429), k=2))
    begin()


def throttled_after_loss(case, proxy, chance, begin):
    proxy.fail_first_attempts(['lose', 429, 429])
    begin()


def filtered(case, proxy, chance, begin):
    proxy.fail_first_attempts(chance.choice(([], [429])), firewall)
    begin()


def filtered_after_loss(case, proxy, chance, begin):
    proxy.fail_first_attempts(['lose'], firewall)
    begin()


def refused_connections(case, proxy, chance, begin):
    proxy.close()
    proxy.rule = firewall
    begin()
    proxy.open()


def full_without_keys(case, proxy, chance, begin):
    case.configure(dedupe_window=0, max_messages=ROOM)
    proxy.fail_first_attempts([503])
    begin()
    wait(lambda: case.stats()['visible'] == ROOM, 'a full queue')
    case.configure(max_messages=None)


FAULTS = (lost_responses, throttled_after_loss, filtered, filtered_after_loss, refused_connections, full_without_keys)


def random_call(chance, name):
    kind = chance.choices(('plain', 'impatient', 'keyed', 'forbidden', 'invalid'), (14, 4, 1, 1, 1))[0]
    options = {'keyed': {'idempotency_key': name}, 'invalid': {'ttl': -1}}.get(kind, {})
    body = f'{name} {FORBIDDEN if kind == "forbidden" else ""}'.ljust(1000)
    return {'name': name, 'kind': kind, 'message': {'body': body, **options}}


def obeys_rules(fault, call, result, stored_ids):
    """`result` is an id, an error, or None for a cancelled call."""
    if result is None:
        return len(stored_ids) <= (0 if fault is refused_connections else 1)
    if isinstance(result, str):
        return stored_ids == [result]
    if fault is filtered_after_loss and result['status'] == 403:  # the client cannot know what the first attempt stored
        return len(stored_ids) <= 1
    return not stored_ids and result['status'] == {'forbidden': 403, 'invalid': 400}.get(call['kind'])


def take_all(case, stored):
    for message in case.call('DELETE', '?detail=all&limit=100&on_empty=200').json():
        stored[message['body'].split()[0]].append(message['id'])


def run_script(case, seed, shares):
    chance, run = random.Random(seed), f'{seed}-{"shared" if shares else "alone"}'
    faults = {f'{run}-{fault.__name__}': fault for fault in chance.sample(FAULTS, len(FAULTS))}
    waves = {wave: [random_call(chance, f'{wave}-{index}') for index in range(chance.randint(20, 30))] for wave in faults}
    plan = case.write('plan', json.dumps({'waves': waves, 'deadline': 60, 'share_sends': shares}))
    stored, results = collections.defaultdict(list), {}

    def begin():
        case.write(wave, '')
        program.wait_for_output(f'began {wave}\n')

    with contextlib.closing(ClosingProxy(case)) as proxy:
        program = start(case, 'waves', plan, proxy=proxy)
        for wave, fault in faults.items():
            case.configure(dedupe_window=600)
            fault(case, proxy, chance, begin)
            results[wave] = json.loads(wait(lambda: re.search(f'ended {wave} (.*)\n', program.output()), wave)[1])
            take_all(case, stored)
    broken = [(call['name'], call['kind'], result, stored[call['name']]) for wave, fault in faults.items()
              for call, result in zip(waves[wave], results[wave]) if not obeys_rules(fault, call, result, stored[call['name']])]
    case.check(f'script {run}: a confirmed send is stored once, and a send fails only if it would fail alone', not broken,
               (collections.Counter(name.rpartition('-')[0] for name, *_ in broken), broken))
    case.check(f'script {run}: the option decides whether requests are shared', any(insert.entries > 1 for insert in proxy.inserts) == shares)


def fault_script(case):
    run_script(case, 0, shares=True)


def fault_scripts(case):
    for seed in range(1, 4):
        for shares in (True, False):
            run_script(case, seed, shares)
