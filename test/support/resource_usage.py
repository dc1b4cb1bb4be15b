"""What a node uses of its machine, and a cgroup to limit it."""
import contextlib
import os
import re

from burrow_node import Client

MIB = 1 << 20
# For a node's environment: it detects its cores and memory, as it does in production.
DETECTED = {'BURROW_RESOURCES_CORES': 'auto', 'BURROW_RESOURCES_MEMORY': 'auto'}


def series(node, name):
    """The values of a metric, by the value of its only label ('' if it has none)."""
    page = Client(node.admin).call('GET', '/metrics').body.decode()
    return {label: float(value) for label, value in re.findall(rf'^{name}(?:{{\w+="(.*)"}})? (\S+)$', page, re.M)}


def process_figure(node, file, name):
    """A number from /proc/PID/FILE."""
    with open(f'/proc/{node.process.pid}/{file}', encoding='ascii') as lines:
        return next(int(line.split()[1]) for line in lines if line.startswith(name + ':'))


def _own_memory_cgroup():
    """The directory of this process's memory cgroup, and the name of the file with its limit."""
    with open('/proc/self/cgroup', encoding='utf-8') as lines:
        paths = {controllers: path for _, controllers, path in (line.rstrip('\n').split(':', 2) for line in lines)}
    if 'memory' in paths:
        return '/sys/fs/cgroup/memory' + paths['memory'], 'memory.limit_in_bytes'
    return '/sys/fs/cgroup' + paths.get('', ''), 'memory.max'


@contextlib.contextmanager
def memory_cgroup(name, limit):
    """Yields a command prefix that runs a program in a new cgroup, or None if this process may not create one. The
    cgroup is a child of the test's own, so the limits of that still apply. Stop the program before leaving."""
    parent, limit_file = _own_memory_cgroup()
    path = os.path.join(parent, f'burrow-test-{os.getpid()}-{name}')
    try:
        os.mkdir(path)
    except OSError:
        yield None
        return
    try:
        if not os.path.exists(os.path.join(path, limit_file)):  # v2, and the controller is not delegated
            yield None
            return
        for file, value in (limit_file, limit), ('memory.swappiness', 0), ('memory.swap.max', 0):
            if os.path.exists(os.path.join(path, file)):
                with open(os.path.join(path, file), 'w', encoding='ascii') as setting:
                    setting.write(str(value))
        yield ['sh', '-c', 'echo $$ > "$0" && exec "$@"', os.path.join(path, 'cgroup.procs')]
    finally:
        os.rmdir(path)
