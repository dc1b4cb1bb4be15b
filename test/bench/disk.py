"""The disk that holds the servers' files: its sync time, the bytes written to it, and a switch that slows its syncs."""
import contextlib
import os
import shutil
import statistics
import tempfile
import time

from support.burrow_node import SHIM

MIB = 1 << 20


def sync_microseconds():
    """The median time to append 4 KiB to a file and sync it."""
    times = []
    with tempfile.TemporaryFile(buffering=0) as f:
        for _ in range(201):
            f.write(b'x' * 4096)
            begin = time.perf_counter()
            os.fdatasync(f.fileno())
            times.append(time.perf_counter() - begin)
    return statistics.median(times) * 1e6


def bytes_written():
    """The block device's counter, which includes all processes. `write_bytes` in /proc/PID/io overstates on kernels with
    large pages in the page cache, because it counts a whole page whenever one becomes dirty."""
    directory = tempfile.gettempdir()
    device = os.stat(directory).st_dev
    try:
        with open(f'/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat') as f:
            return int(f.read().split()[6]) * 512
    except FileNotFoundError:
        raise RuntimeError(f'{directory} is not on a block device; set TMPDIR to a directory that is') from None


def bytes_written_when_quiet(quiet_seconds, limit_seconds):
    """The same, with the page cache written out, once less than 1 MiB was written in `quiet_seconds`."""
    until = time.monotonic() + limit_seconds
    os.sync()
    now = bytes_written()
    while True:
        time.sleep(quiet_seconds)
        os.sync()
        before, now = now, bytes_written()
        if now - before < MIB:
            return now
        if time.monotonic() > until:
            raise RuntimeError(f'the disk is still busy after {limit_seconds} s')


class SyncDelay(contextlib.ExitStack):
    """Loads test/support/slow_sync.c into all processes that are started within the block."""

    def __enter__(self):
        directory = self.enter_context(tempfile.TemporaryDirectory(prefix='burrow-sync-'))
        self.switch = directory + '/switch/delay'
        os.mkdir(directory + '/switch')
        os.chmod(directory, 0o755)  # PostgreSQL may run as another user
        os.chmod(directory + '/switch', 0o1777)
        for name, value in (('LD_PRELOAD', shutil.copy(SHIM, directory)), ('BURROW_SYNC_STALL_FILE', self.switch)):
            os.environ[name] = value
            self.callback(os.environ.pop, name)
        return self

    @contextlib.contextmanager
    def slowed(self, milliseconds):
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.switch + '.seen')
        with open(self.switch + '.new', 'w') as f:
            f.write(str(milliseconds))
        os.chmod(self.switch + '.new', 0o644)
        os.rename(self.switch + '.new', self.switch)  # an empty file would block syncs
        try:
            yield
        finally:
            os.remove(self.switch)
        if not os.path.exists(self.switch + '.seen'):
            raise RuntimeError('no sync was delayed')
