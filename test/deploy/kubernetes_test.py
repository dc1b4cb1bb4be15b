#!/usr/bin/env test/python
"""The Helm chart, installed and operated with the commands of deploy/manual/kubernetes*.md.

The control plane is real. No container runs: kubelet.py starts each pod's command line as a process. Everything runs in
namespaces that the test creates. Needs root and micromamba. The network policy is validated but not enforced.

usage: kubernetes_test.py [templates|routine|upgrades|old_release|procedures...]     prints `N passed, N failed`
"""
import sys
import tempfile

from support import releases
from support.burrow_node import BINARY, ROOT
from support.conda_tools import conda_tools
from support.manual_pages import run
from chaos import net
from chart_procedures import procedures
from chart_routine import routine
from chart_templates import templates
from chart_upgrades import old_release, upgrades
from release import FIRST_CHART, checks, empty_cluster

LOWER_CASE, UPPER_CASE = ('east-1a', 'east-1b', 'east-1c'), ('US-ASHBURN-AD-1', 'US-ASHBURN-AD-2', 'US-ASHBURN-AD-3')
# Each with its version of Kubernetes and its zones. 1.33 ignores minReadySeconds.
SCENARIOS = {'templates': (templates, '1.34', LOWER_CASE), 'routine': (routine, '1.34', UPPER_CASE),
             'upgrades': (upgrades, '1.33', LOWER_CASE), 'old_release': (old_release, '1.34', LOWER_CASE),
             'procedures': (procedures, '1.34', LOWER_CASE)}
PODS_PER_SCENARIO = 45


def main():
    names = sys.argv[1:] or list(SCENARIOS)
    if not set(names) <= set(SCENARIOS):
        sys.exit(__doc__)
    # These may download or build, which the test's own network would not allow.
    tools = {name: conda_tools('kubernetes-helm=4.2', 'kubernetes-client=1.34', f'kubernetes-server={SCENARIOS[name][1]}',
                               'etcd=3.4') for name in names}
    if 'upgrades' in names:
        releases.program(releases.PREVIOUS, [])
    if 'old_release' in names:
        releases.program(FIRST_CHART, [])
    if reason := net.enter():
        checks.check('the test has namespaces of its own', False, reason)
        return checks.finish()
    network = net.Network([f'pod{i}' for i in range(PODS_PER_SCENARIO * len(names))])
    spaces = list(network.hosts)
    with tempfile.TemporaryDirectory(prefix='burrow-kubernetes-') as scratch:
        run(ROOT + '/deploy/container/image', BINARY, scratch + '/image').check_returncode()
        images = {run(BINARY, '--version').stdout.split()[1]: scratch + '/image/root'}
        for name in names:
            scenario, _, zones = SCENARIOS[name]
            with empty_cluster(tools[name], f'{scratch}/{name}', network, spaces, images, zones) as release:
                try:
                    scenario(release)
                except RuntimeError as failure:
                    checks.check(f'{name} runs to its end', False, str(failure))
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
