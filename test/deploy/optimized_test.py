#!/usr/bin/env test/python
"""The program of deploy/optimize, stripped as in the package: its stores, its stack traces, and how it is built."""
import filecmp
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from support.burrow_node import ROOT, Checks, Node

OPTIMIZED, PLAIN = f'{ROOT}/build/optimized/burrow', f'{ROOT}/build/release/burrow'
checks = Checks()


def run(*command, **options):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True, timeout=900,
                          **options).stdout


def strip(scratch):
    program = f'{scratch}/burrow'
    run('objcopy', '--only-keep-debug', OPTIMIZED, f'{program}.debug')
    run('objcopy', '--strip-all', f'--add-gnu-debuglink={program}.debug', OPTIMIZED, program)
    return program


def linking(program):
    headers = run('readelf', '--wide', '--sections', '--segments', '--dynamic', program)
    checks.check('BOLT has arranged the code', '.text.cold' in headers, headers)
    checks.check('RocksDB is static, and uses ISA-L', 'librocksdb' not in headers and 'libisal' in headers, headers)
    checks.check('so are jemalloc and Protocol Buffers', 'libjemalloc' not in headers and 'libprotobuf' not in headers, headers)
    exported = run('nm', '--dynamic', '--defined-only', '--just-symbols', program).split()
    checks.equal('shared libraries allocate with that jemalloc', {'malloc', 'free', 'posix_memalign', '_Znwm', '_ZdlPv'} - set(exported), set())
    checks.check('no writable memory is executable', 'GNU_STACK' in headers and 'RWE' not in headers, headers)


def moving_stores(program):
    """After a kill, each program checks the other's checksums in the WAL and in the blob files."""
    rng, stored = random.Random(1), {}
    with Node(arguments=['--store-wal', '8MiB']) as node:
        for turn, node.program in enumerate([program, PLAIN, program, PLAIN, program]):
            node.start()
            client = node.client()
            wrong = [path for path, body in stored.items() if client.call('GET', path + '?detail=body').body != body]
            if stored:
                checks.equal(f'{node.program} reads all {len(stored)} messages', wrong, [])
            for size in [*range(1, 300), *rng.sample(range(300, 70000), 300)]:
                path = f'/v1.0/a/q/{turn}-{size}'
                stored[path] = rng.randbytes(size)
                assert client.call('PUT', path, stored[path]).status == 201
            node.kill()
        checks.check('some were in blob files', any(Path(node.data).rglob('*.blob')))


def stack_trace(program, scratch):
    """The core file is from the middle of a write, so that the stack has rearranged frames of RocksDB and of Burrow."""
    with Node() as node:
        node.program = program
        node.start()
        with subprocess.Popen([program, 'bench', '--endpoint', f'http://127.0.0.1:{node.admin}', '--mode', 'deliver',
                               '--rate', '10', '--seconds', '900'], stdout=subprocess.DEVNULL) as load:
            try:
                run('gdb', '-nx', '-batch', '-p', str(node.process.pid), '-ex', 'break rocksdb::WriteBatch::Iterate',
                    '-ex', 'continue', '-ex', f'generate-core-file {scratch}/core')
            finally:
                load.kill()
    trace = run('gdb', '-nx', '-batch', program, f'{scratch}/core', '-ex', 'backtrace')
    checks.check('a stack trace has functions and lines, down to the start of the thread',
                 re.search(r'rocksdb::DBImpl::.*rocks_store\.cpp:\d+.*log_writer_actor\.cpp:\d+.*clone', trace, re.S), trace)


def building(scratch):
    """Works on a copy of the script, with programs that are already built."""
    tree = Path(scratch, 'tree')
    shutil.copytree(f'{ROOT}/deploy/optimizer', tree / 'deploy/optimizer')
    shutil.copy(f'{ROOT}/deploy/optimize', tree / 'deploy')
    for script in 'build', 'check_tools', 'install':
        (tree / 'deploy' / script).symlink_to(shutil.which('true'))
    (tree / 'build/optimized').mkdir(parents=True)
    (tree / 'build/release').symlink_to(f'{ROOT}/build/release')
    shutil.copy(f'{ROOT}/build/optimized/profile.fdata', tree / 'build/optimized')
    result = tree / 'build/optimized/burrow'
    run(tree / 'deploy/optimize', 'compile')
    checks.check('the same profile gives the same program', filecmp.cmp(result, OPTIMIZED, shallow=False))
    output = run(tree / 'deploy/optimize', env={**os.environ, 'BURROW_BOLT': f'{scratch}/absent'})
    checks.check('without BOLT the program is the plain one', filecmp.cmp(result, PLAIN, shallow=False))
    checks.check('and the script says why', 'absent is missing' in output and 'plain release build' in output, output)


if __name__ == '__main__':
    with tempfile.TemporaryDirectory(prefix='burrow-test-') as directory:
        stripped = strip(directory)
        linking(stripped)
        moving_stores(stripped)
        stack_trace(stripped, directory)
        building(directory)
    sys.exit(checks.finish())
