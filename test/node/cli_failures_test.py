#!/usr/bin/env test/python
"""No command hides a failed request.

Each command of the table runs once against a cluster, through a stand-in that records the responses. It then runs again
for each of its requests and each fault. The stand-in replays the recording, so that a change can be repeated, but fails
that request and all its repetitions.

The commands that concern one account also run for an owner, on the client port and with bare names.

usage: cli_failures_test.py [--full | COMMAND]
By default the requests get the faults in rotation. With --full, or for one COMMAND such as `queue show`, each gets all.
"""
import concurrent.futures
import dataclasses
import http.server
import itertools
import json
import pathlib
import subprocess
import sys
import threading
import time

from support.burrow_cluster import Cluster, Member
from support.burrow_node import Checks, operator_token
from support.cli_help import commands
from support.cli_run import cli, command_line
from support.stand_in import StandIn
from support.waiting import eventually
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

Request = tuple[str, str]  # method and target
Response = tuple[int, dict[str, str], bytes]
WARNINGS = 8
FAULTS: dict[str, Response | None] = {
    '429': (429, {}, b'{"type": "/problems/rate-limited", "title": "Too many requests"}'),
    '503': (503, {}, b'{"type": "/problems/no-leader", "title": "No leader"}'),
    'a closed connection': None,
    'a login page': (200, {'Content-Type': 'text/html'}, b'<html>Please sign in</html>'),
}
WITHOUT_REQUESTS = ('serve', 'version', 'simulate', 'recover', 'config', 'context', 'cert', 'shard repair', 'backup list',
                    'backup verify', 'backup delete')


@dataclasses.dataclass
class Case:
    line: str  # {NAME} is a value of prepare(), or one that an earlier case has saved
    saves: tuple[str, str] | None = None  # a name, and the member of the last response that is its value
    stdin: str = ''
    codes: tuple[int, ...] = (0,)  # without a fault
    key: str = 'operator'
    node: int = 0


DEFINITIONS = json.dumps({'burrow_definitions': 1, 'tenants': [{'tenant': 'mill'}],
                          'queues': [{'queue': 'mill/logs', 'settings': {'max_messages': 5}}]})
CASES = [
    Case('tenant create shop'),
    Case('tenant set shop --weight 2'),
    Case('tenant suspend shop'),
    Case('tenant resume shop'),
    Case('tenant revoke-urls shop'),
    Case('tenant list'),
    Case('tenant prune', codes=(5,)),  # there is no Keystone
    Case('key create shop --out {directory}/owner'),
    Case('key create shop --role worker --out {directory}/worker'),
    Case('key import shop --id deployment0000000001', stdin='s' * 32),
    Case('key disable deployment0000000001'),
    Case('key enable deployment0000000001'),
    Case('key enable --restored'),
    Case('key rotate deployment0000000001', saves=('key', 'id')),
    Case('key delete {key}'),
    Case('key list shop'),
    Case('key explain', stdin='a.b.c', codes=(5,)),
    Case('key reseal'),
    Case('queue create shop/jobs --dead-letter dead'),
    Case('queue settings shop/wide partitions=2'),
    Case('queue settings shop/jobs'),
    Case('queue pause shop/jobs'),
    Case('queue resume shop/jobs'),
    Case('queue put shop/jobs hello --id first --timeout 3000'),  # a hint that takes a hundredth of that is dropped silently
    Case('queue import shop/jobs - --id one --timeout 3000', stdin='{"body": "hello"}\n' * 4),
    Case('queue export shop/jobs'),
    Case('queue peek jobs', key='owner'),
    Case('queue tail shop/jobs --limit 1'),
    Case('queue messages shop/jobs --limit 2'),
    Case('queue why shop/jobs first'),
    Case('queue take shop/jobs --hide 1h', saves=('receipt', 'receipt')),
    Case('queue takers shop/jobs'),
    Case('queue settle shop/jobs first reject --receipt {receipt}'),
    Case('queue take shop/jobs --ack'),
    Case('work shop/jobs --max-jobs 1 true'),
    Case('queue settings shop/wide keep_finished=1h'),
    Case('queue run shop/wide hello --id slow --max-wait 0', codes=(11,)),
    Case('queue job shop/wide slow'),
    Case('queue parts shop/wide slow', codes=(3,)),  # it has none
    Case('queue take shop/wide --ack --wait 30'),
    Case('queue result shop/wide slow'),
    Case('queue finished shop/wide'),
    Case('queue settings shop/wide keep_finished=30m groups=fair'),
    Case('queue erase shop/wide slow'),
    Case('queue retry shop/wide --group acme'),
    Case('queue retry shop/jobs'),
    Case('queue history shop/jobs'),
    Case('queue dead'),
    Case('queue errors shop/jobs'),
    Case('queue kinds shop/jobs'),
    Case('queue messages shop/jobs --text hello'),
    Case('queue redrive shop/dead --text hello --dry-run'),
    Case('queue show shop/jobs'),
    Case('queue show shop/jobz'),
    Case('queue show jobs', key='worker'),
    Case('queue redrive shop/dead --from jobs --wait', saves=('task', 'task')),
    Case('queue tasks shop/dead'),
    Case('queue cancel shop/dead {task}'),
    Case('topic create shop/events'),
    Case('subscription create shop/events --url {receiver}', saves=('hook', 'id')),
    Case('subscription set shop/events {hook} --max-attempts 3'),
    *(Case(f'subscription {verb} shop/events {{hook}}') for verb in ('show', 'test', 'rotate', 'retry', 'pause')),
    Case('subscription resume --all'),
    Case('subscription list shop/events'),
    Case('topic publish shop/events hello'),
    Case('topic show shop/events'),
    Case('topic show shop/events --output json'),
    Case('topic list'),
    Case('schedule set shop/jobs daily --every 1d hello'),
    Case('schedule pause shop --all'),
    *(Case(f'schedule {verb} shop/jobs daily') for verb in ('resume', 'show', 'run')),
    Case('schedule list'),
    Case('queue list', key='owner'),
    Case('queue list --all'),
    Case('tenant usage'),
    Case('top --once --interval 1'),
    Case('export'),
    Case('backup create {directory}/backups'),
    Case('backup status'),
    Case('backup cancel'),
    Case('restore --from {directory}/backups --queue shop/jobs'),
    Case('schedule delete shop/jobs daily'),
    Case('subscription delete shop/events {hook}'),
    Case('topic delete shop/events'),
    Case('queue purge shop/jobs --older-than 1d'),
    Case('queue purge shop/jobs --text hello'),
    Case('queue purge shop/jobs'),
    Case('queue delete shop/jobs'),
    Case('tenant delete shop --no-wait'),
    Case('apply -f -', stdin=DEFINITIONS),
    Case('tenant delete mill'),
    Case('tenant create bench-1'),
    Case('bench --account bench-1 --messages 1 --connections 1'),
    *map(Case, ('status', 'members', 'shards', 'shards --zones', 'events', 'audit', 'rebalance', 'upgrade status',
                'upgrade finalize', 'auth off --force test', 'shard transfer-leader 1 --to {follower}', 'shard unpin 1')),
    Case('doctor', codes=(0, 5, WARNINGS)),  # it also judges the machine
    Case('shard move 1 --from {holder} --to {spare} --dry-run', codes=(0, 5)),  # 5 if balancing would undo it
    Case('node drain n4'),
    Case('node decommission n4'),
    Case('node leave', key='local', node=3),
]
ACCOUNT_COMMANDS = ('queue ', 'topic ', 'subscription ', 'schedule ', 'work ', 'export', 'tenant usage', 'tenant revoke-urls')
# The first argument of these is an account or a queue. Each has a queue for which it finds something.
SCOPED_COMMANDS = {'queue dead': 'dead', 'subscription list': 'events', 'schedule list': 'jobs'}


class Recorder(StandIn):
    """Forwards the requests that `recording` lacks. Request number `failing` of the recording gets `fault`."""

    def __init__(self, port: int, recording: list[tuple[Request, Response]], failing: int = 0, fault: str = '') -> None:
        self.recording, self.failing, self.fault = recording, failing, fault
        self.exchanges: list[tuple[Request, Response]] = []
        self.fault_times: list[float] = []
        super().__init__(port, prefix='')

    def answer(self, request: http.server.BaseHTTPRequestHandler) -> None:
        name = (request.command, request.path)
        positions = [index for index, (recorded, _) in enumerate(self.recording) if recorded == name]
        if not positions:
            super().answer(request)
            return
        request.rfile.read(int(request.headers.get('Content-Length', 0)))
        position = positions[min(sum(sent == name for sent, _ in self.exchanges), len(positions) - 1)]
        response: Response | None = self.recording[position][1]
        if self.fault and self.failing in positions and position >= self.failing:
            self.fault_times.append(time.monotonic())
            response = FAULTS[self.fault]
        if response:
            self.pass_on(request, *response)
        else:
            request.close_connection = True

    def pass_on(self, request: http.server.BaseHTTPRequestHandler, status: int, fields: dict[str, str], body: bytes) -> None:
        self.exchanges.append(((request.command, request.path), (status, fields, body)))
        self.send(request, status, fields, body)

    def is_retried(self) -> bool:
        return len(self.fault_times) > 2 and self.fault_times[-1] - self.fault_times[0] > 1


@dataclasses.dataclass
class Outcome:
    code: int | None  # None if the command was stopped because it kept retrying
    out: str
    err: str


def execute(case: Case, node: Member, values: dict[str, str], recorder: Recorder) -> Outcome:
    words = [word.format(**values) for word in case.line.split()]
    arguments, environment = command_line(node, [*words, '--yes'], endpoint=recorder.url, key=f'{values["directory"]}/{case.key}')
    with subprocess.Popen(arguments, env=environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as process:
        try:
            for attempt in range(600):
                try:
                    out, err = process.communicate(None if attempt else case.stdin, timeout=0.2)
                    return Outcome(process.returncode, out, err)
                except subprocess.TimeoutExpired:
                    if recorder.is_retried():
                        return Outcome(None, '', '')
            raise RuntimeError(f'{case.line} hangs after {recorder.fault or "no fault"}')
        finally:
            process.kill()
            threading.Thread(target=recorder.close, daemon=True).start()  # it waits for the server's next poll


def broken_rule(normal: Outcome, outcome: Outcome, recorder: Recorder) -> str:
    """Empty if the command has reported the fault."""
    if not recorder.fault_times:
        return 'the request was not sent'
    if outcome.code is None:
        return ''
    labels = {line.split(':')[0] for line in set(outcome.err.splitlines()) - set(normal.err.splitlines())}
    inspects = all(method == 'GET' for (method, _), _ in recorder.recording)
    lacks_hint = any(f'cannot read {subject}' in outcome.err for subject in ("the account's queues", "the queue's counters"))
    rules = {
        'it crashed': outcome.code < 0,
        'it is silent': not labels & {'error', 'warning'},
        'it exits with 0 after an error': outcome.code == 0 and 'error' in labels,
        'it fails without an error': outcome.code not in (normal.code, WARNINGS) and 'error' not in labels,
        'an incomplete view exits with 0': inspects and outcome.code == 0 and not lacks_hint,
        'a complete view exits with 8': lacks_hint and outcome.code == WARNINGS,
        'a change that only warns does not exit with 0': not inspects and 'error' not in labels and outcome.code != 0,
        'it does not show the part as unknown': 'cannot read its' in outcome.err and bool(outcome.out) and not any(
            word in outcome.out for word in ('unknown', '"subscriptions": null')),
    }
    return ', '.join(rule for rule, is_broken in rules.items() if is_broken)


def inject(case: Case, node: Member, values: dict[str, str], normal: Outcome, recording: list[tuple[Request, Response]],
           failing: int, fault: str) -> str:
    recorder = Recorder(node.admin, recording, failing, fault)
    outcome = execute(case, node, values, recorder)
    rule = broken_rule(normal, outcome, recorder)
    return rule and f'\n     {fault} for {" ".join(recording[failing][0])}: {rule}: {outcome}'


def prepare(cluster: Cluster, receiver: Receiver) -> dict[str, str]:
    secrets = cluster.directory + '/secrets'
    cli(cluster[0], 'cert', 'secrets', '--out', secrets).check_returncode()
    for member in cluster.members:
        member.arguments += ['--secret-key-file', secrets + '/secret-keys']
    cluster.form()
    cluster.wait(lambda: all(member.ready() for member in cluster.members) and cluster.settled(3)
                 and cluster[0].plan(action='rebalance').get('replicas') == [] and cluster[0].leaders_at_rest(), 90, 'the cluster')
    cli(cluster[0], 'key', 'create', '--role', 'operator', '--out', cluster.directory + '/operator').check_returncode()
    # A node that has been removed accepts only its own key.
    pathlib.Path(cluster.directory, 'local').write_text(operator_token(cluster[3].data), encoding='ascii')
    shard = cluster[0].ask('/admin/v1/shards')['shards'][1]
    holder, spare = ('n1', 'n4') if 'n1' in shard['voters'] else ('n4', 'n1')
    return {'directory': cluster.directory, 'receiver': receiver.url('/hook'), 'holder': holder, 'spare': spare,
            'follower': 'n3' if shard['leader'] == 'n2' else 'n2'}


def record(checks: Checks, case: Case, node: Member, values: dict[str, str]) -> tuple[Outcome, list[tuple[Request, Response]]]:
    recorder = Recorder(node.admin if case.key in ('operator', 'local') else node.http, [])
    normal = execute(case, node, values, recorder)
    checks.check(f'{case.line} works', normal.code in case.codes and recorder.exchanges and 'cannot read' not in normal.err, normal)
    if case.saves:
        body = json.loads(recorder.exchanges[-1][1][2])
        values[case.saves[0]] = (body[0] if isinstance(body, list) else body)[case.saves[1]]
    # Of a request that polls, the first and the last response are enough.
    names = [name for name, _ in recorder.exchanges]
    return normal, [exchange for index, exchange in enumerate(recorder.exchanges)
                    if names[max(index - 1, 0):index + 2] != [exchange[0]] * 3]


def sweep_as_owner(checks: Checks, node: Member, values: dict[str, str]) -> None:
    cli(node, 'tenant', 'create', 'farm').check_returncode()
    for role in 'owner', 'producer':
        cli(node, 'key', 'create', 'farm', '--role', role, '--out', f'{values["directory"]}/farm-{role}').check_returncode()

    def listed(line: str) -> int:
        outcome = execute(Case(line + ' --output json', key='farm-owner'), node, values, Recorder(node.http, []))
        return len(json.loads(outcome.out or '[]'))

    for case in CASES:
        if not case.line.startswith(ACCOUNT_COMMANDS):
            continue
        line = case.line.replace('shop/', '').replace('shop', 'farm')
        record(checks, dataclasses.replace(case, line=line, key='farm-owner'), node, values)
        command = ' '.join(line.split()[:2])
        for scope in ('', 'farm', SCOPED_COMMANDS[command]) if command in SCOPED_COMMANDS else ():
            checks.check(f"an owner's {command} {scope} has the item", eventually(lambda: listed(f'{command} {scope}') == 1))
    sent, _ = record(checks, Case('queue put jobs hello', key='farm-producer'), node, values)
    checks.equal('a key that may not look for a topic gets no warning', sent.err, '')


def main() -> int:
    checks, selected = Checks(), ' '.join(word for word in sys.argv[1:] if word != '--full')
    rotation, faults_per_request = itertools.cycle(FAULTS), len(FAULTS) if sys.argv[1:] else 1
    untested = [name for name in commands() if not name.startswith((*WITHOUT_REQUESTS, 'completion'))
                and not any(f'{case.line} '.startswith(name + ' ') for case in CASES)]
    checks.equal('every command that sends requests has a case', untested, [])
    last = max(index for index, case in enumerate(CASES) if case.line.startswith(selected))
    with Cluster(4, ['--shards', '2', '--auth', 'keys', '--leaders-follow=false', *ALLOW_RECEIVER]) as cluster, Receiver() as receiver:
        values = prepare(cluster, receiver)
        if not selected:
            sweep_as_owner(checks, cluster[0], dict(values))
        recorded = [(case, *record(checks, case, cluster[case.node], values)) for case in CASES[:last + 1]]
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            runs = [(case, [pool.submit(inject, case, cluster[0], values, normal, recording, failing, fault)
                            for failing in range(len(recording)) for fault in itertools.islice(rotation, faults_per_request)])
                    for case, normal, recording in recorded if case.line.startswith(selected)]
            for case, futures in runs:
                findings = ''.join(future.result() for future in futures)
                checks.check(f'{case.line} reports {len(futures)} faults', not findings, findings)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
