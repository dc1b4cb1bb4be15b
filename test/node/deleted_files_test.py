#!/usr/bin/env test/python
"""A running node whose write-ahead logs or whole data directory are deleted."""
import glob
import os
import shutil
import signal
import sys

from support.burrow_node import Checks, Node
from support.waiting import eventually

checks = Checks()
confirmed: list[str] = []


def send(timeout: float = 60) -> bool:
    name = f'm{len(confirmed)}'
    try:
        if node.client(timeout).call('PUT', f'/v1.0/shop/orders/{name}', 'body').status >= 300:
            return False
    except OSError:
        return False
    confirmed.append(name)
    return True


def delete_logs(count: int | None = None) -> None:
    for path in sorted(glob.glob(node.data + '/rocks/*.log'))[:count]:
        os.remove(path)


def check_restart(name: str, how: signal.Signals = signal.SIGKILL) -> None:
    node.kill(how)
    node.start()
    client = node.client()
    checks.equal(name, [m for m in confirmed if client.call('GET', f'/v1.0/shop/orders/{m}').status != 200], [])


def rescues() -> int:
    return node.log_tail(10**6).count('deleted a write-ahead log')


with Node() as node:
    node.start()
    send()
    delete_logs()
    checks.check('a busy node notices that its logs were deleted', eventually(lambda: send() and rescues() == 1, 20))
    send()
    check_restart('kill -9 then loses nothing')
    delete_logs(1)
    checks.check('it also notices the loss of an older log', eventually(lambda: send() and rescues() == 2, 20))
    check_restart('and loses nothing')
    send()
    delete_logs()
    check_restart('nor does a stop right after the deletion', signal.SIGTERM)

    os.rename(node.data, node.data + '.moved')
    checks.check('without its directory it is not ready', eventually(lambda: not send(0.3) and not node.ready(), 30))
    checks.check('it says why', b'directory is missing' in node.client().call('GET', '/healthz/ready').body)
    os.rename(node.data + '.moved', node.data)
    checks.check('it continues when the directory is back', eventually(lambda: send() and node.ready(), 30))
    check_restart('and has lost nothing')

    shutil.rmtree(node.data)
    checks.check('after rm -r it stops confirming', eventually(lambda: not send(0.3) and not node.ready(), 30))
    checks.equal('and can be stopped', node.kill(signal.SIGTERM), 1)
sys.exit(checks.finish())
