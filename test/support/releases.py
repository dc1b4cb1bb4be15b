"""The program of the last release, for tests that upgrade from it. It is built from git once, under build/."""
import os
import shutil
import subprocess

from burrow_node import ROOT

VERSION, COMMIT = '0.1.0', 'ed327ef'


def program(arguments):
    """The first argument that is not a flag, or BURROW_LAST_RELEASE, or a build of the release's commit."""
    named = next((word for word in arguments if not word.startswith('--')), os.environ.get('BURROW_LAST_RELEASE'))
    path = os.path.abspath(named) if named else built()
    version = subprocess.run([path, 'version'], capture_output=True, text=True, check=True, timeout=60).stdout
    if not version.startswith(f'burrow {VERSION} '):
        raise RuntimeError(f'{path} is not Burrow {VERSION}: {version}')
    return path


def built():
    path, source = f'{ROOT}/build/burrow-{VERSION}', f'{ROOT}/build/source-{VERSION}'
    if os.path.exists(path):
        return path
    archive = subprocess.run(['git', '-C', ROOT, 'archive', COMMIT], capture_output=True, check=False)
    if archive.returncode != 0:
        raise RuntimeError(f'this clone lacks the commit of {VERSION}; fetch its history, or name the program')
    os.makedirs(source, exist_ok=True)
    subprocess.run(['tar', '-x', '-C', source], input=archive.stdout, check=True)
    subprocess.run([f'{source}/deploy/build', 'first', 'burrow'], check=True)
    shutil.copy(f'{source}/build/first/burrow', path + '.new')
    os.replace(path + '.new', path)
    shutil.rmtree(source)
    return path
