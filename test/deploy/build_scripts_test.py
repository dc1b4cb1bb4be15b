#!/usr/bin/env test/python
"""The scripts around the build and the check, on small trees of their own: jobs, progress, packages, services, and a
full check that continues."""
import fcntl
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from support.burrow_node import ROOT, TREE, Checks

GIB = 2 ** 30
checks = Checks()


def create_files(root, files):
    for name, text in files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(str(text))
        path.chmod(0o755)


def output_of(*command, stdin='', **variables):
    return subprocess.run(command, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120,
                          env={**os.environ, **variables}).stdout


def jobs_follow_memory(scratch):
    for name, gib, group, limits, expected in [
        ('the cores', 64, '0::/', {'memory.max': 'max'}, '8'),
        ("the machine's memory", 4, '0::/', {}, '2'),
        ('a container', 64, '0::/', {'memory.max': 4 * GIB}, '2'),
        ('a parent group', 64, '0::/a/b', {'a/b/memory.max': 'max', 'a/memory.high': 6 * GIB}, '3'),
        ('a container with cgroup v1', 64, '4:memory:/docker/1', {'memory/memory.limit_in_bytes': 4 * GIB}, '2'),
        ('a minimum of one', 1, '0::/', {}, '1'),
    ]:
        root = scratch / name
        create_files(root, {'proc/meminfo': f'MemAvailable: {gib * 2 ** 20} kB\n', 'proc/self/cgroup': group + '\n'})
        create_files(root / 'sys/fs/cgroup', limits)
        # nproc obeys this variable.
        printed = output_of(ROOT + '/deploy/build_jobs', '2000', root, OMP_NUM_THREADS='8')
        checks.equal(f'jobs are limited by {name}', printed.split()[-1], expected)


def progress_follows_cost(scratch):
    steps = ''.join(f'[{number}/2] Building CXX object Unity/unity_{name}_cxx.cxx.o\n'
                    for number, name in enumerate(('small', 'large'), 1))
    create_files(scratch, {'presets/batches.txt': '# comment\n\nsmall 10 a\nlarge 90 b c\n', 'plan': steps})
    script = shutil.copy(ROOT + '/deploy/build_progress', scratch)
    checks.equal('progress is by cost, and errors pass through',
                 output_of(script, scratch / 'plan', '2', '0', stdin=steps + 'a.cpp: error\n'),
                 'build: 10 %, about 1 min left\na.cpp: error\n')


def plan_omits_current_batches(_):
    """A dry run assumes that a step which always runs changes its files, and lists every batch that includes one."""
    files = re.findall(r'generated/\S+', output_of('ninja', '-C', TREE, '-t', 'query', 'node/burrow_version'))
    checks.equal('the step that records the commit writes no header', files, ['generated/node/version.cpp'])


def parts_select_packages(scratch):
    """Without apt on the path, the script only names the packages."""
    for program in ('bash', 'dirname', 'grep'):
        (scratch / program).symlink_to(shutil.which(program))

    def selected(*options):
        return set(output_of(ROOT + '/deploy/install', *options, 'test/packages.txt', PATH=str(scratch)).split())

    heavy = {'nginx-light', 'prometheus', 'chromium', 'python3-keystone', 'haproxy'}
    default = selected('--for', 'build suites')
    checks.check('the default check installs no server or browser', 'python3-boto3' in default and not default & heavy, default)
    checks.equal('a part installs its own', selected('--for', 'chaos') & heavy, {'nginx-light'})
    checks.equal('--full installs all', selected('--full') & heavy, heavy)


def check_refuses_old_tools(scratch: pathlib.Path) -> None:
    scripts = ('test/check.sh', 'deploy/check_tools', 'CMakeLists.txt')
    create_files(scratch, {name: pathlib.Path(ROOT, name).read_text() for name in scripts})
    create_files(scratch, {'bin/python3': '#!/bin/sh\necho Python 3.9.2\n', 'bin/node': '#!/bin/sh\necho v18.19.0\n'})
    printed = output_of(scratch / 'test/check.sh', PATH=f'{scratch}/bin:{os.environ["PATH"]}')
    checks.equal('the check names the tools that are too old', re.findall(r'(\S+) \S+ or later, but the PATH has (\S+)', printed),
                 [('Python', '3.9.2'), ('Node.js', '18.19.0')])
    checks.check('and stops with the remedy', 'deploy/toolchain' in printed and not (scratch / 'build').exists(), printed)


def toolchain_keeps_other_files(scratch: pathlib.Path) -> None:
    create_files(scratch, {'bin/micromamba': '#!/bin/sh\n'})
    printed = output_of(ROOT + '/deploy/toolchain', scratch, PATH=f'{scratch}/bin:{os.environ["PATH"]}')
    checks.check('the toolchain refuses a directory in use', 'has other files' in printed and os.listdir(scratch) == ['bin'], printed)


def copy_brings_its_runtime(scratch: pathlib.Path) -> None:
    """The compiler's directory is deleted, and the copy is moved."""
    create_files(scratch, {'main.cpp': '#include <print>\nint main() { std::println("hello"); }\n', 'gcc/keep': '', 'old/bin/keep': ''})
    shutil.copy(output_of('g++', '-print-file-name=libstdc++.so.6').strip(), scratch / 'gcc')
    output_of('g++', '-std=c++23', f'-Wl,-rpath,{scratch}/gcc', scratch / 'main.cpp', '-o', scratch / 'built')
    copy = shutil.copy(scratch / 'built', scratch / 'old/bin')
    output_of(ROOT + '/deploy/runtime/bundle', scratch / 'built', copy, scratch / 'old/lib', scratch / 'notice')
    shutil.rmtree(scratch / 'gcc')
    program = (scratch / 'old').rename(scratch / 'new') / 'bin/built'
    checks.equal('a bundled program runs', output_of(program), 'hello\n')
    checks.check('with its own libstdc++', f'{scratch}/new/bin/../lib/libstdc++.so.6' in output_of('ldd', program))
    checks.equal('and searches no other directory', re.findall(r'PATH.*\[(.*)]', output_of('readelf', '-d', program)), ['$ORIGIN/../lib'])
    checks.check('the notice has the licence', 'RUNTIME LIBRARY EXCEPTION' in (scratch / 'notice').read_text())


def install_waits_for_apt(scratch):
    """The real apt, with its own directories and repository, and a dpkg that only records its arguments."""
    if os.geteuid() != 0:
        return checks.skip("waiting for apt's locks", 'needs root')
    locks = ('var/lib/apt/lists/lock', 'var/lib/dpkg/lock-frontend', 'var/cache/apt/archives/lock')
    create_files(scratch, {
        **dict.fromkeys((*locks, 'var/lib/dpkg/status', 'var/log/apt/history.log'), ''),
        'apt.conf': f'Dir "{scratch}"; Dir::Bin::dpkg "{scratch}/dpkg"; APT::Sandbox::User root;\n',
        'dpkg': f'#!/bin/sh\necho "$@" >>{scratch}/calls\n',
        'etc/apt/sources.list': f'deb [trusted=yes] file:{scratch}/repository ./\n',
        'repository/Packages': 'Package: burrow-demo\nVersion: 1\nArchitecture: all\nFilename: demo.deb\nSize: 1\n'
                               f'SHA256: {hashlib.sha256(b"x").hexdigest()}\n',
        'repository/demo.deb': 'x', 'list': 'burrow-demo\n'})
    command = ['env', f'APT_CONFIG={scratch}/apt.conf', ROOT + '/deploy/install', scratch / 'list']
    for name in locks:
        create_files(scratch, {'calls': ''})
        with open(scratch / name, 'w') as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            printed = output_of(*command, BURROW_APT_WAIT='0')
            checks.check(f'the wait for {name} is limited', 'still running after 0 seconds' in printed, printed)
            install = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            checks.check('the script says that it waits', any('waiting for up to 600' in line for line in install.stdout))
        printed, _ = install.communicate(timeout=60)
        checks.check('and then installs', install.returncode == 0 and 'demo.deb' in (scratch / 'calls').read_text(), printed)


def services_stay_disabled(scratch):
    """Runs the commands that debhelper puts into a postinst, against a directory."""
    postinst = ('if deb-systemd-helper --quiet was-enabled demo.service; then deb-systemd-helper enable demo.service; fi;'
                'update-rc.d demo defaults')

    def enabling_links(root, path):
        create_files(root, {
            'lib/systemd/system/demo.service': '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n',
            'etc/init.d/demo': '### BEGIN INIT INFO\n# Provides: demo\n# Default-Start: 2\n# Default-Stop: 0\n### END INIT INFO\n'})
        output_of('sh', '-c', postinst, PATH=path, DPKG_ROOT=str(root), DPKG_MAINTSCRIPT_PACKAGE='demo')
        return len([*root.glob('etc/systemd/system/*.wants/*'), *root.glob('etc/rc?.d/S*')])

    system = '/usr/sbin:/usr/bin:/sbin:/bin'
    checks.equal('Debian enables a service', enabling_links(scratch / 'plain', system), 2)
    checks.equal('our installation does not', enabling_links(scratch / 'ours', f'{ROOT}/deploy/no_services:{system}'), 0)
    checks.equal('nor does a later upgrade', enabling_links(scratch / 'ours', system), 0)


def full_check_continues(scratch):
    """A project whose build is empty, with one suite in each part. A suite fails while build/fail-PART exists."""
    parts = ('suites lint node chaos tidy slow asan tsan fuzz sim mutations soak timing scenarios matrix clients package '
             'compatibility containers kubernetes').split()
    if os.uname().machine == 'x86_64':
        parts += ['optimized', 'arm64']
    suites = ''.join(f'add_test({part}/one test ! -e {scratch}/build/fail-{part})\n'
                     f'set_tests_properties({part}/one PROPERTIES LABELS {part} COST 1)\n' for part in parts)
    scripts = ('test/check.sh', 'test/support/summary.py', 'test/support/node_logs.py', 'test/support/expected_time.py', 'deploy/install')
    create_files(scratch, {
        **{name: pathlib.Path(ROOT, name).read_text() for name in scripts},
        **{f'build/{tree}/test/CTestTestfile.cmake': suites for tree in ('dev', 'asan', 'tsan', 'release', 'arm64-dev')},
        'deploy/build': '#!/bin/sh\n', 'test/python': '#!/bin/sh\n', 'deploy/check_tools': '#!/bin/sh\n',
        'deploy/packages.txt': '', 'test/packages.txt': '', '.gitignore': 'build\n',
        'deploy/optimize': '#!/bin/sh\ninstall -D /bin/true build/optimized/burrow\n', 'build/fail-sim': ''})
    total = len(parts) + 2 * ('optimized' in parts)  # `optimized` repeats `node` and `chaos`

    def commit():
        for words in (['init'], ['add', '.'], ['-c', 'user.name=test', '-c', 'user.email=', 'commit', '-m', 'change']):
            subprocess.run(['git', *words], cwd=scratch, check=True, capture_output=True)

    def run_check(argument):
        printed = output_of(scratch / 'test/check.sh', argument)
        return [part for part in re.findall(r'^== (\w+)$', printed, re.M) if part in parts], printed.splitlines()[-1]

    commit()
    run_check('suites')
    checks.equal('--full skips a part that passed by name', run_check('--full'), (parts[1:], f'{total - 1} passed, 1 failed'))
    (scratch / 'build/fail-sim').unlink()
    checks.equal('it repeats the failed part, and counts all', run_check('--full'), (['sim'], f'{total} passed, 0 failed'))
    checks.equal('a named part always runs', run_check('sim')[0], ['sim'])
    create_files(scratch, {'source': ''})
    checks.equal('a changed tree runs everything', run_check('--full')[0], parts)
    commit()
    checks.equal('and so does a new commit', run_check('--full')[0], parts)
    create_files(scratch, {'test/sim/last_run.json': '[]', 'build/fail-timing': ''})
    checks.equal("a long run's record changes nothing", run_check('--full')[0], [])
    repeat = f'BURROW_BINARY={scratch}/build/optimized/stripped/burrow ctest --test-dir build/release/test'
    checks.check('the command to repeat a suite has its tree and program', repeat in output_of(scratch / 'test/check.sh', 'timing'))


if __name__ == '__main__':
    for case in (jobs_follow_memory, progress_follows_cost, plan_omits_current_batches, parts_select_packages,
                 check_refuses_old_tools, toolchain_keeps_other_files, copy_brings_its_runtime,
                 install_waits_for_apt, services_stay_disabled, full_check_continues):
        with tempfile.TemporaryDirectory() as directory:
            case(pathlib.Path(directory))
    sys.exit(checks.finish())
