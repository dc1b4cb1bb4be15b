"""Reads corrections.toml, and judges failures by it."""
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path

from support.burrow_node import ROOT, Checks
from support.releases import PREVIOUS


@dataclass
class Correction:
    command: str
    check: str
    output: str
    reason: str
    changelog: str

    def __post_init__(self) -> None:
        if self.explains(self.check):
            raise ValueError(f'the correction of "{self.check}" matches every failure; set `output` to a part of the expected one')

    def explains(self, failure: str) -> bool:
        return failure.removeprefix('three nodes: ').startswith(self.check) and self.output in failure


def entries(table: str) -> list[dict[str, str]]:
    return list(tomllib.loads(Path(__file__).with_name('corrections.toml').read_text()).get(table, []))


def release_changes() -> str:
    return ' '.join(Path(ROOT, 'deploy/CHANGELOG.md').read_text().partition(f'\n## {PREVIOUS}\n')[0].split())


def skip_cases(tree: str) -> None:
    """Makes each skipped case in the previous release's source tree return at once."""
    for case in entries('skipped_case'):
        path = Path(tree, case['file'])
        source, count = re.subn(rf'^def {case["function"]}\(.*:\n', r'\g<0>    return\n', path.read_text(), flags=re.M)
        if count != 1 or case['changelog'] not in release_changes():
            raise ValueError(f'the skipped case {case["function"]} is missing from its file or from the changelog')
        path.write_text(source)


def check_corrections(checks: Checks, command: list[str], failures: list[str]) -> None:
    """Each failure of the command needs a correction, and each correction a failure and a line in the changelog."""
    corrections = [Correction(**entry) for entry in entries('correction') if entry['command'].split() == command]
    for failure in failures:
        if not any(correction.explains(failure) for correction in corrections):
            checks.check(failure, False)

    changes = release_changes()
    for correction in corrections:
        checks.check(f'differs as listed: {correction.check}', any(map(correction.explains, failures)),
                     'it no longer fails in this way; update corrections.toml')
        checks.check('the changelog says so', correction.changelog in changes, correction.changelog)
