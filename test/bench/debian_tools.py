"""Programs from Debian 13, unpacked under build/tools and not installed, so that Debian 12 can run them too."""
import glob
import os
import subprocess
import tempfile

from support.burrow_node import ROOT

KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg'


def _run(*command, directory=None):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, cwd=directory, timeout=600)
    if done.returncode != 0:
        raise RuntimeError(f'{command[0]} failed: {done.stderr[-400:]}')
    return done.stdout


def debian13_package(name):
    """Returns the package's root directory. The first call downloads it, without its dependencies, from the mirror that
    apt is configured with. The machine's own package lists do not change."""
    root = os.path.join(ROOT, 'build/tools', f'{name}-debian13')
    if os.path.exists(root):
        return root
    mirrors = _run('apt-get', 'indextargets', '--format', '$(REPO_URI)', 'Label: Debian').split()
    if not mirrors:
        raise RuntimeError(f'apt knows no Debian mirror to download {name} from; run apt-get update')
    os.makedirs(os.path.dirname(root), exist_ok=True)
    with tempfile.TemporaryDirectory(dir=os.path.dirname(root)) as scratch:
        os.makedirs(scratch + '/lists/partial')
        with open(scratch + '/sources.list', 'w') as f:
            f.write(f'deb [signed-by={KEYRING}] {mirrors[0]} trixie main\n')
        settings = {'Dir::Etc::SourceList': scratch + '/sources.list', 'Dir::Etc::SourceParts': os.devnull,
                    'Dir::State::Lists': scratch + '/lists', 'Dir::State::status': os.devnull, 'Dir::Cache': scratch,
                    'Acquire::Languages': 'none'}
        apt = ['apt-get', *(f'--option={key}={value}' for key, value in settings.items())]
        _run(*apt, 'update', '--error-on=any')
        _run(*apt, 'download', name, directory=scratch)
        _run('dpkg-deb', '--extract', *glob.glob(scratch + '/*.deb'), scratch + '/root')
        os.rename(scratch + '/root', root)
    return root
