"""Runs commands.txt with one program, as both the CLI and its nodes."""
import json
import re
import shlex
import string
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from oidc.setting import oidc_flags
from support.burrow_node import Client, Node, operator_token
from support.cli_run import burrow, cli
from support.oidc_issuer import Issuer, replace_file
from support.waiting import eventually


@dataclass
class Step:
    who: str
    command: str
    stdin: str = ''


def read_script() -> dict[str, list[Step]]:
    sections: dict[str, list[Step]] = {}
    for line in Path(__file__).with_name('commands.txt').read_text().splitlines():
        if line.startswith('['):
            steps = sections[line] = []
        elif line.startswith('    '):
            steps[-1].stdin += line[4:] + '\n'
        elif line and not line.startswith('#'):
            steps.append(Step(*line.split(': ', 1)))
    return sections


def read_native(node: Node, path: str) -> Any:
    response = Client(node.admin, token=operator_token(node.data)).call('GET', '/v1.0/' + path)
    assert response.status == 200, (path, response.body)
    return response.json()


def queues_of(node: Node) -> list[Any]:
    """A list, so that a further queue does not count as an addition. Delivery queues drain by themselves."""
    names = [one['id'] for one in read_native(node, 'shop?include_empty=true&detail=full&on_empty=200') if '@' not in one['id']]
    return [{'queue': name, 'settings': read_native(node, f'shop/{name}/~settings'),
             'messages': sorted(read_native(node, f'shop/{name}?detail=full&match_hidden=true&on_empty=200'),
                                key=lambda message: (message['body'], message['id']))} for name in names]


class Session:
    def __init__(self, node: Node, second: Node) -> None:
        self.node, self.second = node, second
        self.fields: dict[str, str] = {}

    def depth(self, queue: str) -> int:
        stats = read_native(self.node, queue + '/~stats')
        return int(stats['visible'] + stats['delayed'] + stats['claimed'])

    def execute(self, step: Step, words: list[str]) -> Any:
        options = {'stdin': step.stdin, 'cwd': self.node.scratch, 'program': self.node.program}
        if step.who == 'pipeline':
            return burrow(*words, **options)
        if step.who in ('operator', 'elsewhere'):
            return cli(self.node if step.who == 'operator' else self.second, *words, **options)
        return cli(self.node, *words, key=step.who + '.key', endpoint=f'http://127.0.0.1:{self.node.http}', **options)

    def run(self, step: Step) -> dict[str, Any]:
        words = shlex.split(string.Template(step.command).safe_substitute(self.fields))
        if words[0] == 'wait':
            return {'reached': eventually(lambda: self.depth(words[1]) == int(words[2]))}
        done = self.execute(step, words if '--' in words else [*words, '--output', 'json'])
        result = {'exit': done.returncode, 'stderr': done.stderr}
        is_export = words[:2] == ['export', '--out'] and done.returncode == 0
        text = Path(self.node.scratch, words[2]).read_text() if is_export else done.stdout
        if text.startswith(('{', '[')):
            result['output'] = json.loads(text)
            self.fields.update(reversed(re.findall(r'"(\w+)": ?"([\w.-]+)"', text)))
        return result


def run_script(program: str) -> dict[str, dict[str, Any]]:
    """The results by the name of their step."""
    results = {}
    with Issuer() as issuer, Node() as node, Node() as second:
        issuers = replace_file(node.scratch + '/issuers', json.dumps([issuer.entry()]))
        for one in node, second:
            one.program, one.arguments = program, ['--shards=2', '--sqs=127.0.0.1:0', *oidc_flags(issuers)]
            one.start()
        session = Session(node, second)
        for section, steps in read_script().items():
            replace_file(node.scratch + '/ann.key', issuer.token('ann', groups=['sales', 'finance']))
            for step in steps:
                name = f'{section} {step.who}: {step.command}'
                while name in results:
                    name += ' (again)'
                results[name] = session.run(step)
            results[f'{section} the queues'] = {'first': queues_of(node), 'second': queues_of(second)}
    return results
