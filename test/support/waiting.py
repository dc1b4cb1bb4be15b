"""Waits for a condition, in tests of a single node."""
import time


def wait(condition, what):
    """The first true value of `condition`."""
    until = time.monotonic() + 60
    while not (value := condition()):
        if time.monotonic() > until:
            raise RuntimeError(f'waited 60 s for {what}')
        time.sleep(0.02)
    return value
