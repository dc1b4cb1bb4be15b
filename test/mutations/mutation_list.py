"""Reads planted.txt, whose opening comment describes the format, and applies its patches to the text of the sources."""
import dataclasses
import os
import re

from patched_build import ROOT, Failed

LIST = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'planted.txt')


@dataclasses.dataclass
class Patch:
    file: str
    old: str = ''
    new: str = ''


@dataclasses.dataclass
class Mutation:
    name: str
    description: str = ''
    patches: list = dataclasses.field(default_factory=list)
    program: str = ''
    test: str = ''

    def patched_sources(self):
        """{path: text} of the sources that it changes."""
        sources = {}
        for patch in self.patches:
            if patch.file not in sources:
                try:
                    with open(os.path.join(ROOT, patch.file), encoding='utf-8') as file:
                        sources[patch.file] = file.read()
                except FileNotFoundError:
                    raise Failed(f'{patch.file} does not exist') from None
            text = '\n' + sources[patch.file]  # only whole lines match
            if (count := text.count('\n' + patch.old)) != 1:
                raise Failed(f'{patch.file} has these lines {count} times, not once:\n{patch.old}')
            sources[patch.file] = text.replace('\n' + patch.old, '\n' + patch.new)[1:]
        return sources


def read_mutations():
    """{name: Mutation}, in the order of the list."""
    mutations, mutation = {}, None
    with open(LIST, encoding='utf-8') as lines:
        for number, line in enumerate(lines, 1):
            if not line.strip() or line.startswith('#'):
                continue
            if line.startswith('== '):
                mutation = Mutation(line[3:].strip())
                if mutations.setdefault(mutation.name, mutation) is not mutation:
                    raise SystemExit(f'{LIST}:{number}: the name {mutation.name} is used twice')
            elif mutation is None or (line[0] in '-+' and not mutation.patches):
                raise SystemExit(f'{LIST}:{number}: expected `== NAME` or `file: PATH` before this line')
            elif line.startswith('file: '):
                mutation.patches.append(Patch(line[6:].strip()))
            elif line.startswith('caught: '):
                mutation.program, _, mutation.test = line[8:].strip().partition(' | ')
            elif line[0] == '-':
                mutation.patches[-1].old += line[1:]
            elif line[0] == '+':
                mutation.patches[-1].new += line[1:]
            else:
                mutation.description = f'{mutation.description} {line}'.strip()
    for mutation in mutations.values():
        if not (mutation.description and mutation.test and mutation.patches and all(p.old for p in mutation.patches)):
            raise SystemExit(f'{LIST}: {mutation.name} needs a description, `file:` with - lines, and `caught:`')
    return mutations


def write_test(mutation, test):
    """Replaces the mutation's `caught:` line in the list."""
    with open(LIST, encoding='utf-8') as file:
        text = file.read()
    entry = re.compile(rf'^(== {re.escape(mutation.name)}\n.*?^caught: )[^\n]*', re.M | re.S)
    with open(LIST, 'w', encoding='utf-8') as file:
        file.write(entry.sub(lambda found: f'{found[1]}{mutation.program} | {test}', text))
