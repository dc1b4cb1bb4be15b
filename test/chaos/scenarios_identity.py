"""Scenarios of keys: what a node that was away knows of those that have ended."""
import http.client

from support.burrow_node import Client
from chaos import faults
from chaos.scenario_registry import scenario


def status(run, member, token):
    client = Client(member.http, 5, member.host, member.context, token)
    try:
        return client.call('GET', f'/v1.0/{run.account}/keep?limit=1').status
    except (OSError, http.client.HTTPException) as e:
        return repr(e)
    finally:
        client.close()


def disable(run, at, key):
    """Its exit status and what it says."""
    return run.world.command(at, 'key', 'disable', key)


@scenario(identity=True, short=True)
def key_and_kill(run):
    """The leader is killed, a key is disabled, and the leader comes back."""
    key, token = run.world.key(run.account)
    leader = run.leader()
    run.check('the key is good', status(run, leader, token) == 200)
    with faults.killed(run.world, leader):
        run.wait_for_writes(4)
        code, said = disable(run, run.world.others(leader)[0], key)
        run.check('it is disabled', code in (0, 8), f'{code} {said}')
        run.last(1)
    run.world.wait(leader.ready, 30, f'{leader.name} to be ready')
    got = [status(run, m, token) for m in run.world.members]
    run.check('every node refuses it, as soon as it is ready', got == [401] * 3, got)
