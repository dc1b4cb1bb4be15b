"""For tests that run other projects' clients, which must not reach Amazon, a metadata service or any other host."""
import json
import os
import subprocess
import sys
from collections.abc import Callable

from support.assertions import eq

ISOLATED = 'BURROW_TEST_CLIENTS_ISOLATED'


def enter_loopback_namespace(install: Callable[[], object]) -> None:
    """Calls `install`, and then starts this program again in a network namespace that has only a loopback interface."""
    if not os.environ.get(ISOLATED):
        install()
        os.execvpe('unshare', ['unshare', '--map-root-user', '--net', sys.executable, *sys.argv], {**os.environ, ISOLATED: '1'})
    links = json.loads(subprocess.run(['ip', '-json', 'link', 'show', 'up'], capture_output=True, check=True).stdout)
    eq([link['ifname'] for link in links if link], [], 'interfaces in the namespace')
    subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
