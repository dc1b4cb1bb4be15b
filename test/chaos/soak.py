#!/usr/bin/env -S PYTHONPATH=deploy/clients/python test/python --debian
"""Runs one cluster with TLS and keys for a long time, under mixed load and faults. README.md, "The soak test".

usage: soak.py [--minutes N] [--seed N] [--loopback]
Prints `N passed, N failed`. After a failure, the logs, histories and samples are in build/check/chaos/soak-SEED.
"""
import argparse
import contextlib
import os
import random
import shutil
import signal
import sys
import time
import traceback

from support.burrow_node import ROOT, Checks
from support.webhook_receiver import Receiver
from chaos import faults, net
from chaos.soak_resources import Samples
from chaos.soak_tenants import tenants_of
from chaos.world import World

ROUND_SECONDS_MAX, FAULT_SECONDS = 75, 6
# With small buffers and few shards, the memory and disk of a healthy node level off early.
SETTINGS = ['--shards', '4', '--store-write-buffer', '8MiB', '--store-wal', '8MiB', '--store-block-cache', '4MiB',
            '--log-audit-size', '1MiB', '--log-audit-keep', '60', '--sqs', '127.0.0.1:0']


@contextlib.contextmanager
def restarted(world, member):
    faults.must(member.kill(signal.SIGTERM) == 0, f'{member.name} did not stop cleanly')
    yield
    world.start(member)


@contextlib.contextmanager
def backed_up(world, member):
    target = os.path.join(world.directory, 'backup')
    for action in ('create', 'verify'):
        status, output = world.command(member, 'backup', action, target)
        faults.must(status == 0, f'backup {action}: {output}')
    shutil.rmtree(target)
    yield


def events_of(world):
    """(name, context manager for a member, whether it ends the process)"""
    events = [('kill -9', faults.killed, True), ('restart', restarted, True), ('backup', backed_up, False),
              ('freeze', faults.frozen, False),
              ('slow disk', lambda world, member: faults.stalled_sync(world, member, 300), False)]
    if world.network:
        events += [('cut', lambda world, member: faults.parted(world, [member], world.others(member)), False),
                   ('packet loss', lambda world, member: faults.lossy(world, 0.1, member), False)]
    return events


class Soak:
    def __init__(self, world, receiver, seed):
        self.world, self.seed, self.rng, self.checks = world, seed, random.Random(seed), Checks()
        self.spared = world.members[0]
        self.tenants = tenants_of(world, receiver, seed)
        self.samples = Samples(world, self.spared)
        self.upcoming = []

    def last(self, seconds):
        end = time.monotonic() + seconds
        self.world.wait(lambda: self.samples.take() or time.monotonic() > end, seconds + 60, 'time to pass')

    def next_event(self):
        """Each kind once, in a random order, and then again."""
        self.upcoming = self.upcoming or self.rng.sample(events_of(self.world), len(events_of(self.world)))
        name, event, ends_process = self.upcoming.pop()
        member = self.rng.choice(self.world.others(self.spared) if ends_process else self.world.members)
        return f'{name} of {member.name}', event(self.world, member)

    def run_round(self, number, seconds):
        name, event = self.next_event()
        for tenant in self.tenants:
            tenant.begin(number)
        self.last(seconds * 0.4)
        with event:
            self.last(min(FAULT_SECONDS, seconds * 0.2))
        self.world.come_back(90)
        self.last(seconds * 0.4)
        for tenant in self.tenants:
            tenant.stop_sending()
        wrong = [f'{tenant.account}: {what}: {len(found)}, such as {found[:3]}'
                 for tenant in self.tenants for what, found in tenant.finish() if found]
        sent = sum(tenant.sent() for tenant in self.tenants)
        self.checks.check(f'round {number}, {name}: {sent} messages are accounted for; {self.samples.latest()}', not wrong,
                          '\n'.join(wrong))

    def run(self, seconds):
        end = time.monotonic() + seconds
        for number in range(1, int(seconds) + 2):
            self.run_round(number, min(ROUND_SECONDS_MAX, seconds / 6))
            if self.checks.failed:
                return
            if time.monotonic() >= end:
                break
        self.samples.check(self.checks)

    def save(self):
        place = os.path.join(ROOT, f'build/check/chaos/soak-{self.seed}')
        shutil.rmtree(place, ignore_errors=True)
        os.makedirs(place)
        for member in self.world.members:
            shutil.copy(member.log_path, place)
        for tenant in self.tenants:
            tenant.history.save(os.path.join(place, tenant.account + '.jsonl'))
        self.samples.save(os.path.join(place, 'samples.csv'))
        return place


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('--minutes', type=float, default=30)
    parser.add_argument('--seed', type=int, default=int.from_bytes(os.urandom(3), 'big'))
    parser.add_argument('--loopback', action='store_true')
    options = parser.parse_args()
    if not 0.5 <= options.minutes <= 100_000:
        parser.error('--minutes must be from 0.5 to 100000')
    why = 'as requested' if options.loopback else net.enter()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit('ended by a signal'))
    print(f'seed {options.seed}' + (f'; on loopback, without network faults: {why}' if why else ''), flush=True)
    host = '127.0.0.1' if why else net.CLIENT_HOST
    settings = [*SETTINGS, '--webhooks-allow', host + '/32']
    with World(3, not why, arguments=settings, identity=True, power_cuts=False) as world, Receiver(host=host) as receiver:
        world.begin()
        soak = Soak(world, receiver, options.seed)
        if why and not options.loopback:
            soak.checks.skip('network faults', why)
        try:
            soak.run(options.minutes * 60)
        except BaseException:  # also an interruption, so that the samples are saved
            soak.checks.check('the soak runs to its end', False, traceback.format_exc())
        if soak.checks.failed:
            print(f'logs, histories and samples: {soak.save()}\n'
                  f'repeat: test/chaos/soak.py --minutes {options.minutes:g} --seed {options.seed}')
        return soak.checks.finish()


if __name__ == '__main__':
    sys.exit(main())
