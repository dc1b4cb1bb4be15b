"""Test tools from the npm registry."""
import os
import subprocess

from support.burrow_node import ROOT


def npm_package(name, version, *companions):
    """Returns the folder in which it is installed, together with `companions`, which are given as NAME@VERSION."""
    folder = os.path.join(ROOT, 'build/tools', name.rpartition('/')[2])
    if not os.path.isdir(f'{folder}/node_modules/{name}'):
        os.makedirs(folder, exist_ok=True)
        subprocess.run(['npm', 'install', '--prefix', folder, '--no-audit', '--no-fund', f'{name}@{version}', *companions],
                       capture_output=True, timeout=240, check=True)
    return folder
