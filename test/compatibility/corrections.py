"""Reads corrections.toml, and judges failures by it."""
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


def check_corrections(checks: Checks, command: list[str], failures: list[str]) -> None:
    """Each failure of the command needs a correction, and each correction a failure and a line in the changelog."""
    entries = tomllib.loads(Path(__file__).with_name('corrections.toml').read_text()).get('correction', [])
    corrections = [Correction(**entry) for entry in entries if entry['command'].split() == command]
    for failure in failures:
        if not any(correction.explains(failure) for correction in corrections):
            checks.check(failure, False)

    changes = ' '.join(Path(ROOT, 'deploy/CHANGELOG.md').read_text().partition(f'\n## {PREVIOUS}\n')[0].split())
    for correction in corrections:
        checks.check(f'differs as listed: {correction.check}', any(map(correction.explains, failures)),
                     'it no longer fails in this way; update corrections.toml')
        checks.check('the changelog says so', correction.changelog in changes, correction.changelog)
