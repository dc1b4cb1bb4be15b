"""A new virtual environment with today's packages from PyPI, and the Python client installed as a user would."""
import glob
import os
import subprocess
import sys

from support.burrow_node import ROOT

ENVIRONMENTS = os.path.join(ROOT, 'build/tools/environments')


def continue_with_newest(extra, *packages):
    """Replaces this process with the same script in such an environment. With --pre, pip also takes pre-releases.

    Nothing is pinned or reused, so that a release which breaks the client fails the next run.
    """
    if sys.prefix.startswith(ENVIRONMENTS):
        return
    pre = ['--pre'] if '--pre' in sys.argv else []
    prefix = os.path.join(ENVIRONMENTS, ''.join([extra, *(flag for flag in ('--pre', '--previous') if flag in sys.argv)]))
    environment = {**os.environ, 'PYTHONPATH': ROOT + '/test'}

    def run(*command, **variables):
        subprocess.run(command, env={**environment, **variables}, stdin=subprocess.DEVNULL, check=True)

    run('python3', '-m', 'venv', '--clear', prefix)
    run(ROOT + '/deploy/clients/build', 'python', BURROW_CLIENTS_OUT=prefix)
    wheel, = glob.glob(prefix + '/*.whl')
    python = prefix + '/bin/python'
    run(python, '-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', *pre, f'{wheel}[{extra}]', *packages)
    run(python, '-m', 'pip', 'freeze')
    os.execve(python, [python, *sys.argv], environment)
