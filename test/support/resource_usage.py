"""What a node uses of its machine, and cgroups to limit it."""
import contextlib
import os
import re
from pathlib import Path

from support.burrow_node import Client

MIB = 1 << 20
TICKS = os.sysconf('SC_CLK_TCK')
# For a node's environment: it detects its cores and memory, as it does in production.
DETECTED = {'BURROW_RESOURCES_CORES': 'auto', 'BURROW_RESOURCES_MEMORY': 'auto'}


def series(node, name):
    """The values of a metric, by the value of its only label ('' if it has none)."""
    page = Client(node.admin).call('GET', '/metrics').body.decode()
    return {label: float(value) for label, value in re.findall(rf'^{name}(?:{{\w+="(.*)"}})? (\S+)$', page, re.M)}


def cpu_seconds(process):
    """utime + stime of all its threads."""
    with open(f'/proc/{process.pid}/stat') as f:
        fields = f.read().rsplit(')', 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / TICKS


def cpu_of(node, action):
    """The node's CPU seconds during the action. Unlike the ticks of cpu_seconds(), this is precise enough for short rounds."""
    def used():
        return sum(int(path.read_text().split()[0]) for path in Path(f'/proc/{node.process.pid}/task').glob('*/schedstat'))
    before = used()
    action()
    return (used() - before) / 1e9


def process_figure(node, file, name):
    """A number from /proc/PID/FILE."""
    with open(f'/proc/{node.process.pid}/{file}', encoding='ascii') as lines:
        return next(int(line.split()[1]) for line in lines if line.startswith(name + ':'))


def _own_cgroup(controller):
    """The directory of this process's cgroup for a v1 controller, or else its v2 directory."""
    with open('/proc/self/cgroup', encoding='utf-8') as lines:
        paths = {controllers: path for _, controllers, path in (line.rstrip('\n').split(':', 2) for line in lines)}
    if controller in paths:
        return f'/sys/fs/cgroup/{controller}{paths[controller]}'
    return '/sys/fs/cgroup' + paths.get('', '')


@contextlib.contextmanager
def _cgroup(controller, name, limits, further=()):
    """Yields a command prefix that runs a program in a new cgroup, or None if this process may not create one. The
    cgroup is a child of the test's own, so the limits of that still apply. Stop the program before leaving.

    `limits` has the file and value for v1 and for v2. The `further` files are written where they exist."""
    path = os.path.join(_own_cgroup(controller), f'burrow-test-{os.getpid()}-{name}')
    try:
        os.mkdir(path)
    except OSError:
        yield None
        return
    try:
        if not set(limits) & set(os.listdir(path)):  # v2, and the controller is not delegated
            yield None
            return
        for file, value in *limits.items(), *further:
            if os.path.exists(os.path.join(path, file)):
                with open(os.path.join(path, file), 'w', encoding='ascii') as setting:
                    setting.write(str(value))
        yield ['sh', '-c', 'echo $$ > "$0" && exec "$@"', os.path.join(path, 'cgroup.procs')]
    finally:
        os.rmdir(path)


def memory_cgroup(name, limit):
    return _cgroup('memory', name, {'memory.limit_in_bytes': limit, 'memory.max': limit},
                   [('memory.swappiness', 0), ('memory.swap.max', 0)])


def disk_cgroup(name, directory, bytes_per_second):
    """Limits writes to the disk that holds `directory`."""
    number = os.stat(directory).st_dev
    device = os.path.realpath(f'/sys/dev/block/{os.major(number)}:{os.minor(number)}')
    with open(device + ('/../dev' if os.path.exists(device + '/partition') else '/dev'), encoding='ascii') as file:
        disk = file.read().strip()
    return _cgroup('blkio', name, {'blkio.throttle.write_bps_device': f'{disk} {bytes_per_second}',
                                   'io.max': f'{disk} wbps={bytes_per_second}'})
