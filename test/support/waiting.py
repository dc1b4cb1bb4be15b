"""Waits for a condition by polling it every `interval` seconds. An exception from the condition ends the wait."""
import time


def eventually(condition, seconds=20, interval=0.05):
    """The first true value of `condition`, or its last false value once the time is over."""
    deadline = time.monotonic() + seconds
    while not (value := condition()) and time.monotonic() <= deadline:
        time.sleep(interval)
    return value


def wait(condition, what, seconds=60, interval=0.02):
    """The first true value of `condition`. Raises RuntimeError once the time is over."""
    if value := eventually(condition, seconds, interval):
        return value
    raise RuntimeError(f'waited {seconds} s for {what}')
