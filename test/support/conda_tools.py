"""Programs from conda-forge that Debian does not package. Only tests outside the quick check may use them."""
import os
import shutil
import subprocess

from support.burrow_node import ROOT


def conda_tools(*packages):
    """Installs the packages, such as `etcd=3.4`, under build/tools unless they are there. Returns their bin directory."""
    prefix = os.path.join(ROOT, 'build/tools', '+'.join(packages).replace('=', '-'))
    if not os.path.exists(prefix + '/installed'):
        if not shutil.which('micromamba'):
            raise RuntimeError(f'micromamba is not installed; this test needs it for {", ".join(packages)}')
        shutil.rmtree(prefix, ignore_errors=True)
        subprocess.run(['micromamba', 'create', '--quiet', '--yes', '--prefix', prefix, '--override-channels',
                        '--channel', 'conda-forge', *packages], stdin=subprocess.DEVNULL, check=True)
        open(prefix + '/installed', 'w').close()
    return prefix + '/bin'
