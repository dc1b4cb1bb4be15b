"""What the tasks of both frameworks do."""
import os

from support.waiting import wait


def connect_to_mail_server():
    """Fails until the test has opened the gate mail-server."""
    if not os.path.exists('mail-server.gate'):
        raise ConnectionError('the mail server is down')
    return record_run('mailed')


def charge_card():
    """Fails until the test has opened the gate bank."""
    if not os.path.exists('bank.gate'):
        raise ConnectionError('the bank is down')
    return record_run('charged')


def record_run(label, gate=None):
    """Returns the label once the test has opened the gate."""
    with open(os.environ['RUNS_FILE'], 'a') as file:
        file.write(f'{label}\n')
    if gate:
        wait(lambda: os.path.exists(f'{gate}.gate'), f'the gate {gate}', 200)
    return label


class Unformattable:
    """As the message of a SyntaxError, it makes `traceback` fail, also in Python 3.13."""

    def __format__(self, specification):
        raise ValueError('no text')
