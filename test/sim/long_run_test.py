#!/usr/bin/env test/python
"""long_run.py continues after a seed that fails or crashes, and resumes its range."""
import json
import subprocess
import sys
import tempfile
from pathlib import Path

from support.burrow_node import ROOT, TREE
from support.cases import run_cases

# The real simulator, except that a range with seed 5 is killed.
CRASHING = '#!/bin/sh\nif [ "$4" -le 5 ] && [ $(($4 + $6)) -gt 5 ]; then kill -KILL $$; fi\nexec "%s" "$@"\n'
CRASHING_IN_BATCHES = '#!/bin/sh\nif [ "$6" -gt 1 ]; then kill -SEGV $$; fi\nexec "%s" "$@"\n'


def continues_and_resumes(checks):
    with tempfile.TemporaryDirectory() as scratch:
        file, crashing, real = Path(scratch, 'runs.json'), Path(scratch, 'crashing'), f'{TREE}/test/burrow_sim'
        crashing.write_text(CRASHING % real)
        crashing.chmod(0o755)

        def long_run(program, *words):
            return subprocess.run([f'{ROOT}/test/sim/long_run.py', *words, '--file', file, '--program', program],
                                  capture_output=True, text=True)

        first = long_run(crashing, 'raft', '--from', '1', '--seeds', '8')
        checks.check('a crash fails only its seed', first.returncode == 1 and 'SIGKILL\nreplay: burrow_sim --world raft --seed 5\n' in first.stdout
                     and first.stdout.endswith('7 passed, 1 failed\n'), first)
        checks.equal('another world passes', long_run(real, 'partitions', '--from', '11000000000', '--seeds', '1').returncode, 0)
        checks.check('another program cannot resume', 'by this program' in long_run(real, 'raft', '--resume', '--seeds', '9').stderr)
        long_run(crashing, 'raft', '--resume', '--seeds', '10')
        runs = json.loads(file.read_text())
        checks.equal('the file has both ranges', [(run['world'], run['last_seed'], run['failed']) for run in runs],
                     [('raft', 10, [5]), ('partitions', 11000000000, [])])
        checks.check('with their counters', runs[0]['counters']['elections'] > 0 and runs[1]['counters']['steps'] > 0, runs)
        crashing.write_text(CRASHING_IN_BATCHES % real)
        batch = long_run(crashing, 'raft', '--from', '1', '--seeds', '2')
        checks.check('a failure that needs a batch counts', batch.returncode == 1 and '--from 1 --count 2\n' in batch.stdout, batch)
        checks.check('a new run names the failures that it replaces', 'failed: [5]' in batch.stdout, batch)
        for words in ('--minutes nan', '--seeds 0', '--seeds 1 --from 0', f'--seeds 1 --from {2**64}'):
            checks.equal(f'{words} is refused', long_run(real, 'raft', *words.split()).returncode, 2)


if __name__ == '__main__':
    sys.exit(run_cases([continues_and_resumes]))
