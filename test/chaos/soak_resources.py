"""What the nodes of a soak test use over time, and whether that levels off."""
import collections
import contextlib
import csv
import os
import time

from support.resource_usage import MIB, process_figure

Sample = collections.namedtuple('Sample', 'seconds memory_mib files threads disk_mib')
# By how much the minimum of the last third may exceed that of the first.
ALLOWANCES = {'memory_mib': 48, 'files': 24, 'threads': 2}
DISK_MIB_MAX = 512
WARM_UP = 0.25


def disk_mib(directory):
    total = 0
    for folder, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # the store deletes files meanwhile
                total += os.stat(os.path.join(folder, name)).st_blocks * 512
    return total // MIB


class Samples:
    """Of the process of one node, and of the fullest disk."""

    def __init__(self, world, member):
        self.world, self.member, self.started, self.all = world, member, time.monotonic(), []

    def take(self):
        """At most once per second."""
        seconds = int(time.monotonic() - self.started)
        if not self.all or self.all[-1].seconds < seconds:
            self.all.append(Sample(seconds, process_figure(self.member, 'status', 'RssAnon') // 1024,
                                   len(os.listdir(f'/proc/{self.member.process.pid}/fd')),
                                   process_figure(self.member, 'status', 'Threads'),
                                   max(disk_mib(member.data) for member in self.world.members)))

    def latest(self):
        last = self.all[-1]
        return f'{last.memory_mib} MiB of memory, {last.files} files, {last.threads} threads, {last.disk_mib} MiB on disk'

    def check(self, checks):
        """Load and faults cause peaks, but only a leak raises the minimum."""
        warm = self.all[int(len(self.all) * WARM_UP):]
        third = len(warm) // 3
        for name, allowance in ALLOWANCES.items():
            first, last = (min(getattr(sample, name) for sample in part) for part in (warm[:third], warm[-third:]))
            checks.check(f'{name} of {self.member.name} grows by at most {allowance}: {first}, then {last}', last - first <= allowance)
        fullest = max(sample.disk_mib for sample in self.all)
        checks.check(f'no data directory exceeds {DISK_MIB_MAX} MiB: {fullest}', fullest <= DISK_MIB_MAX)

    def save(self, path):
        with open(path, 'w', encoding='ascii', newline='') as file:
            csv.writer(file).writerows([Sample._fields, *self.all])
