"""Updates that could cost the majority, starting from the chart and the program of 0.2.0."""
import os
import shutil
import subprocess

import releases
from burrow_node import ROOT
from manual_pages import read, run
from release import NO_PAUSES, OPERATE, ROLLOUT, UPGRADE, checks

RESTART = UPGRADE + '--set-string podAnnotations.restart='


def install_previous(release):
    kubelet, directory = release.kubelet, release.scratch + '/previous'
    run(ROOT + '/deploy/container/image', releases.program('0.2.0', []), directory).check_returncode()
    kubelet.images['0.2.0'] = directory + '/root'
    chart = subprocess.check_output(['git', '-C', ROOT, 'archive', releases.COMMITS['0.2.0'], 'deploy/kubernetes/burrow'])
    subprocess.run(['tar', '-x', '-C', directory], input=chart, check=True)
    return release.install(NO_PAUSES, directory + '/deploy/kubernetes/burrow')


def break_pod(release, name):
    release.kubelet.broken.add(name)
    release.kubelet.wait(lambda: not release.kubelet.pods[name].ready, f'{name} to be unready')


def repair_pods(release):
    release.kubelet.broken.clear()
    release.await_healthy()


def check_refused(release, command, reason):
    before = release.kubelet.get('statefulsets/burrow')['metadata']['generation']
    printed = release.shell(f'if {command}; then exit 1; fi; kubectl -n queues logs job/burrow-check', f'refused: {reason}')
    checks.check('the job says why, and nothing has changed', reason in printed and
                 release.kubelet.get('statefulsets/burrow')['metadata']['generation'] == before, printed)


def from_previous(release, sent):
    break_pod(release, 'burrow-0')
    check_refused(release, UPGRADE, 'burrow-0 is not ready')
    repair_pods(release)
    release.shell(UPGRADE + ROLLOUT, 'a release of 0.2.0 upgrades with its own values')
    release.await_healthy()
    images = {pod.container['image'] for pod in release.kubelet.pods.values()}
    checks.check('to the new image', len(images) == 1 and not images.pop().endswith(':0.2.0'))
    release.check_messages('after the upgrade', sent)


def catch_up(release, sent):
    """Every pod returns with an empty volume, so it can serve long before it has caught up."""
    kubelet, behind = release.kubelet, []
    kubelet.on_deletion = lambda pod: behind.append([other.name for other in kubelet.pods.values()
                                                     if other is not pod and not other.is_caught_up()])
    kubelet.on_removal = lambda pod: shutil.rmtree(pod.volumes['data'] + '/data')
    release.shell(RESTART + 'wiped' + ROLLOUT, 'an update replaces all volumes')
    kubelet.on_deletion = kubelet.on_removal = None
    checks.check('no pod is stopped before the others have caught up', behind == [[]] * 3, behind)
    release.await_healthy()
    release.check_messages('on new volumes', sent)


def mistyped_setting(release):
    kubelet = release.kubelet
    others = [kubelet.pods['burrow-0'], kubelet.pods['burrow-1']]
    release.shell(UPGRADE + r"--set 'settings.log\.levl=debug'", 'a mistyped setting is applied')
    kubelet.wait(lambda: (pod := kubelet.pods.get('burrow-2')) and pod.restarts and 'log-levl' in read(pod.directory + '/log'),
                 'the last pod to report it')
    release.send('while-mistyped')
    release.manual(OPERATE, 'helm rollback', 'and rolled back')
    release.await_healthy()
    checks.check('the other pods kept running', all(pod is kubelet.pods[pod.name] for pod in others))


def full_disk(release):
    """The node stays ready, so only the nodes themselves know that the others are needed."""
    kubelet, old = release.kubelet, release.kubelet.pods['burrow-0']
    volume = old.volumes['data']
    kubelet.on_removal = lambda _: subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=1500m', 'tmpfs', volume], check=True)
    release.shell('kubectl -n queues delete pod burrow-0', 'the first pod gets a small disk')
    kubelet.on_removal = None
    try:
        release.await_healthy()
        subprocess.run(['mount', '-o', f'remount,size={shutil.disk_usage(volume).used + (100 << 20)}', volume], check=True)
        kubelet.wait(lambda: 'STOPPED' in release.cli('status').stdout, 'it to be full')
        check_refused(release, RESTART + 'full', 'no majority without burrow-2')
        subprocess.run(['mount', '-o', 'remount,size=4g', volume], check=True)
        release.await_healthy()
    finally:
        subprocess.run(['umount', '--lazy', volume], check=True)
    shutil.rmtree(os.path.join(volume, 'data'))


def one_pod_down(release, sent):
    kubelet = release.kubelet
    break_pod(release, 'burrow-0')
    check_refused(release, 'helm rollback burrow 3 -n queues', 'burrow-0 is not ready')
    old = kubelet.pods['burrow-1']
    release.shell(RESTART + 'forced --no-hooks', '--no-hooks overrides the check')
    kubelet.wait(lambda: old in kubelet.removed and (new := kubelet.pods.get('burrow-1')) and new.ready,
                 'restarted pods to become ready without the first')
    repair_pods(release)
    release.shell(ROLLOUT, 'and the update completes')
    release.await_healthy()
    release.check_messages('after the forced update', sent)


def upgrades(release):
    sent = install_previous(release)
    from_previous(release, sent)
    catch_up(release, sent)
    mistyped_setting(release)
    full_disk(release)
    one_pod_down(release, sent | {'while-mistyped'})
