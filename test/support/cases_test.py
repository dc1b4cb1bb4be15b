#!/usr/bin/env test/python
"""A script runs the cases that its command line names, and a failed suite keeps the logs of its nodes."""
import os
import subprocess
import sys
import tempfile

from support.cases import run_cases
from support.node_logs import LOGS

SCRIPT = """
import sys
from support.burrow_node import Node
from support.cases import run_cases

def good(checks):
    checks.check('good', True)

def bad(checks):
    with Node(arguments=['--shards=1']) as node:
        node.start()
        raise RuntimeError('planned')

sys.exit(run_cases([bad, good]))
"""
SUITE = 'suites/planned-failure'


def python(*arguments):
    return subprocess.run([sys.executable, *arguments], capture_output=True, text=True, timeout=120,
                          env={**os.environ, 'TEST_SUITE': SUITE})


def summarize(status):
    with tempfile.NamedTemporaryFile('w') as report:
        print(f'<testsuite><testcase name="{SUITE}" time="1" status="{status}"/></testsuite>', file=report, flush=True)
        return python('test/support/summary.py', report.name).stdout


def names(checks):
    checks.equal('a name selects its case', python('-c', SCRIPT, 'good').stdout, 'ok   good\n1 passed, 0 failed\n')
    wrong = python('-c', SCRIPT, 'good', 'god')
    checks.check('a name that matches nothing fails', wrong.returncode == 2 and 'bad good' in wrong.stderr, wrong)


def logs(checks):
    checks.equal('an exception fails only its case', python('-c', SCRIPT).stdout.splitlines()[-1], '1 passed, 1 failed')
    checks.check('the summary names the logs', f'build/check/logs/{SUITE}/' in summarize('fail'))
    checks.equal('which are kept', [log.stat().st_size > 0 for log in (LOGS / SUITE).iterdir()], [True])
    summarize('run')
    checks.check('unless the suite passes', not (LOGS / SUITE).exists())


if __name__ == '__main__':
    sys.exit(run_cases([names, logs]))
