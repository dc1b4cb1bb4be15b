"""Keeps the logs of nodes in build/check/logs/ before their directories are removed.

Under CTest, TEST_SUITE names the directory, which test/check.sh removes if the suite passes. A script that
is run by hand keeps the logs of its last run under its own name.
"""
import contextlib
import functools
import os
import shutil
import sys
from pathlib import Path

LOGS = Path(__file__).resolve().parents[2] / 'build/check/logs'
BYTES_MAX = 4 << 20


@functools.cache
def _directory():
    directory = LOGS / (os.environ.get('TEST_SUITE') or Path(sys.argv[0]).stem or 'python')
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True, exist_ok=True)
    return directory


def keep_log(path):
    """Copies its end. The node may never have started, and some tests run as a user who cannot write to build/."""
    path = Path(path)
    with contextlib.suppress(OSError), path.open('rb') as log:
        log.seek(max(path.stat().st_size - BYTES_MAX, 0))
        (_directory() / f'{path.parent.name}-{path.name}').write_bytes(log.read(BYTES_MAX))
