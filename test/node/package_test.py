#!/usr/bin/env test/python
"""The Debian package on a bare Debian, which debootstrap creates and systemd-nspawn boots without a network:
install, upgrade, remove and purge; on Debian 12 also the move from the package "burrow" of 0.1.0, and Debian's own
"burrow". Needs root and some minutes, so it belongs to the full check.

usage: package_test.py [--package FILE] [--released FILE] [--debian DIR] [--suite NAME]     prints `N passed, N failed`
       --package: the package; by default deploy/package builds it around BURROW_BINARY or the release build
       --released: the package of 0.1.0; by default that release's packaging is built around BURROW_RELEASED_BINARY,
                   or around the current program if that is not set
       --debian: a root that debootstrap created before; it is copied
       --suite: the code name of the Debian release; by default this machine's
"""
import argparse
import glob
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile

from support.booted_debian import WITH_SYSTEMD, boot, nspawn, succeeds
from support.burrow_node import BINARY, ROOT, Checks

HERE = os.path.dirname(os.path.abspath(__file__))
TOOLS = ['debootstrap', 'systemd-nspawn']
RELEASED_COMMIT = 'ed327ef'
STEPS = os.path.join(HERE, 'package_steps.sh')

# Fills apt's cache, because the machine that boots has no network.
PREPARE = '''cd /root && apt-get update && apt-get install -y --download-only ./new.deb &&
if [ -e old.deb ]; then apt-get install -y --download-only ./old.deb && apt-get install -y --download-only burrow; fi &&
dpkg-deb --raw-extract new.deb newer && sed -i '/^Version:/s/$/.1/' newer/DEBIAN/control &&
dpkg-deb -Znone --build newer newer.deb'''


def build(tree, name, binary):
    """Runs the deploy/package of that source tree and returns the package."""
    subprocess.run([tree + '/deploy/package'], stdin=subprocess.DEVNULL, check=True,
                   env={**os.environ, 'BURROW_BINARY': os.path.abspath(binary)})
    return glob.glob(f'{tree}/build/package/{name}_*.deb')[0]


def build_released(tree):
    os.mkdir(tree)
    files = subprocess.run(['git', '-C', ROOT, 'archive', RELEASED_COMMIT, 'deploy', 'CMakeLists.txt'],
                           stdout=subprocess.PIPE, check=True).stdout
    subprocess.run(['tar', '-x', '-C', tree], input=files, check=True)
    # The current program needs its compiler's runtime, which that release did not pack.
    with open(tree + '/deploy/debian/rules', 'a') as rules:
        rules.write(f'\noverride_dh_makeshlibs:\n\t"{ROOT}/deploy/runtime/bundle" burrow debian/burrow/usr/bin/burrow '
                    'debian/burrow/usr/lib/burrow\n')
    return build(tree, 'burrow', os.environ.get('BURROW_RELEASED_BINARY', BINARY))


def test(checks, root, package, released):
    shutil.copy(package, root + '/root/new.deb')
    if released:
        shutil.copy(released, root + '/root/old.deb')
    if checks.check('what it depends on is in Debian', nspawn(root, '/bin/sh', '-c', PREPARE)):
        boot(checks, root, STEPS)


def dead_links(package):
    """The relative links in the package's manual that lead to no file."""
    with tempfile.TemporaryDirectory() as root:
        subprocess.run(['dpkg-deb', '--extract', package, root], check=True)
        pages = list(pathlib.Path(root, 'usr/share/doc/burrow-queue/manual').rglob('*.md'))
        if not pages:
            return ['the package has no manual']
        return [f'{page.name}: {link}' for page in pages for link in re.findall(r'\]\(([^):#\s]+)[#)]', page.read_text())
                if not (page.parent / link).exists()]


def main():
    parser = argparse.ArgumentParser()
    for option in ('--package', '--released', '--debian'):
        parser.add_argument(option)
    parser.add_argument('--suite', default=platform.freedesktop_os_release().get('VERSION_CODENAME'))
    options = parser.parse_args()
    checks = Checks()
    missing = [tool for tool in TOOLS if not shutil.which(tool)]
    if os.getuid() != 0 or missing:
        checks.check('the package can be tested', False, f'not installed: {missing}' if missing else 'needs root')
        return checks.finish()
    package = options.package or build(ROOT, 'burrow-queue', BINARY)
    checks.equal('the links of the manual work', dead_links(package), [])
    with tempfile.TemporaryDirectory(prefix='burrow-debian-') as scratch:
        released = options.suite == 'bookworm' and (options.released or build_released(scratch + '/released'))
        root = scratch + '/root'
        if options.debian:
            made = succeeds('cp', '-a', options.debian, root)
        else:
            made = succeeds('debootstrap', '--variant=minbase', WITH_SYSTEMD, options.suite, root)
        if checks.check(f'there is a bare Debian {options.suite}', made):
            test(checks, root, package, released)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
