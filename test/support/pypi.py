"""The newest releases of libraries from PyPI. They change without a commit, so only tests outside CI may use them."""
import os
import subprocess
import sys

from support.burrow_node import ROOT


def python_with(*packages):
    """Returns the interpreter of a virtual environment under build/tools that has the newest releases of `packages`."""
    folder = os.path.join(ROOT, 'build/tools', 'pypi-' + '+'.join(packages))
    python = folder + '/bin/python'
    if not os.path.exists(folder + '/bin/pip'):
        subprocess.run([sys.executable, '-m', 'venv', folder], check=True)
    subprocess.run([python, '-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', '--upgrade', *packages],
                   stdin=subprocess.DEVNULL, timeout=240, check=True)
    return python
