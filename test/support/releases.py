"""The programs of earlier releases, for tests that upgrade from them. Each is built from git once, under build/."""
import os
import shutil
import subprocess

from support.burrow_node import ROOT

COMMITS = {'0.1.0': 'ed327ef', '0.2.0': '85918ec6', '0.3.0': '12e3115b', '0.4.0': '07260429', '0.5.0': '40ff6441',
           '0.6.0': '1f7279d7', '0.7.0': '50d70f99', '0.8.0': '1ba5b3f7', '0.9.0': 'f9b1cce8'}
MACHINE_VERSIONS = {'0.1.0': 4, '0.2.0': 5, '0.3.0': 6, '0.4.0': 7, '0.5.0': 8, '0.6.0': 9, '0.7.0': 10,
                    '0.8.0': 11, '0.9.0': 12}
PREVIOUS = list(COMMITS)[-1]
NEWEST_MACHINE_VERSION = 13


def program(version, arguments):
    """The first argument that is not a flag, or burrow-VERSION in the directory BURROW_RELEASES, or a new build."""
    named = next((word for word in arguments if not word.startswith('--')), None)
    if not named and 'BURROW_RELEASES' in os.environ:
        named = os.path.join(os.environ['BURROW_RELEASES'], f'burrow-{version}')
    path = os.path.abspath(named) if named else built(version)
    printed = subprocess.run([path, 'version'], capture_output=True, text=True, check=True, timeout=60).stdout
    if not printed.startswith(f'burrow {version} '):
        raise RuntimeError(f'{path} is not Burrow {version}: {printed}')
    return path


def extract(version: str, source: str) -> None:
    """Writes the files of a release into the directory `source`."""
    archive = subprocess.run(['git', '-C', ROOT, 'archive', COMMITS[version]], capture_output=True, check=False)
    if archive.returncode != 0:
        raise RuntimeError(f'this clone lacks the commit of {version}; fetch its history, or name the program')
    os.makedirs(source, exist_ok=True)
    subprocess.run(['tar', '-x', '-C', source], input=archive.stdout, check=True)


def built(version):
    path, source = f'{ROOT}/build/burrow-{version}', f'{ROOT}/build/source-{version}'
    if os.path.exists(path):
        return path
    extract(version, source)
    preset = 'dev' if os.path.exists(f'{source}/deploy/presets/dev.cmake') else 'first'
    subprocess.run([f'{source}/deploy/build', preset, 'burrow'], check=True)
    shutil.copy(f'{source}/build/{preset}/burrow', path + '.new')
    os.replace(path + '.new', path)
    shutil.rmtree(source)
    return path


if __name__ == '__main__':
    for release in COMMITS:
        print(program(release, []))
