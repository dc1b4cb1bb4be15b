"""Waits for a condition by polling it every `interval` seconds. An exception from the condition ends the wait."""
import os
import signal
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


def freeze(process):
    """Stops a child process, and waits until all its threads have stopped. They can still reply after the signal is sent."""
    def is_still():
        return process.poll() is not None or os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WNOHANG | os.WNOWAIT | os.WEXITED)

    process.send_signal(signal.SIGSTOP)
    wait(is_still, 'the process to stop', interval=0.001)
