"""Updates that could cost the majority, and upgrades from the charts and the programs of earlier releases."""
import json
import shutil

from support import releases
from support.burrow_node import ROOT
from support.manual_pages import read, run
from release import FIRST_CHART, NO_PAUSES, OPERATE, ROLLOUT, UPGRADE, checks, released_chart

RESTART = UPGRADE + '--set-string podAnnotations.restart='
SAFE_TO_STOP = {'path': '/healthz/safe-to-stop', 'port': 'https', 'scheme': 'HTTPS'}


def install_released(release, version):
    kubelet, directory = release.kubelet, release.scratch + '/previous'
    run(ROOT + '/deploy/container/image', releases.program(version, []), directory).check_returncode()
    kubelet.images[version] = directory + '/root'
    return release.install(NO_PAUSES, released_chart(directory, version))


def break_pod(release, name):
    release.kubelet.broken.add(name)
    release.kubelet.wait(lambda: not release.kubelet.pods[name].ready, f'{name} to be unready')


def repair_pods(release):
    release.kubelet.broken.clear()
    release.await_healthy()


def check_refused(release, command, reason):
    before = release.stateful_set()['metadata']['generation']
    printed = release.shell(f'if {command}; then exit 1; fi; kubectl -n queues logs job/burrow-check', f'refused: {reason}')
    checks.check('the job says why, and nothing has changed', reason in printed and
                 release.stateful_set()['metadata']['generation'] == before, printed)


def from_previous(release, sent):
    break_pod(release, 'burrow-0')
    check_refused(release, UPGRADE, 'burrow-0 is not ready')
    repair_pods(release)
    release.shell(UPGRADE + ROLLOUT, 'the previous release upgrades with its own values')
    release.await_healthy()
    images = {pod.container['image'] for pod in release.kubelet.pods.values()}
    checks.check('to the new image', len(images) == 1 and not images.pop().endswith(':' + releases.PREVIOUS))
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


def pod_not_created(release):
    kubelet = release.kubelet
    release.shell(UPGRADE + "--set 'initContainers[0].name=a,initContainers[0].image=a,settings.log.levl=debug'",
                  'a container that the Pod Security Standard forbids is applied')
    kubelet.wait(lambda: release.api.request('GET', kubelet.base + '/pods/burrow-2').status == 404, 'the last pod to be gone')
    kubelet.wait(lambda: not kubelet.pods['burrow-1'].responds(SAFE_TO_STOP), 'the others to notice')
    release.shell(UPGRADE + "--set-json 'initContainers=[]' --set settings.log.levl=,podAnnotations.restart=corrected" + ROLLOUT,
                  'and corrected by another upgrade')
    release.await_healthy()


def unreported_failure(release):
    """The pod of a lost machine stays ready for a while, so only the nodes know that the others are needed."""
    pod = release.kubelet.pods['burrow-0']
    pod.is_reported = False
    release.kubelet.broken.add(pod.name)
    release.kubelet.wait(lambda: not release.kubelet.pods['burrow-2'].responds(SAFE_TO_STOP), 'the others to notice')
    check_refused(release, RESTART + 'unreported', 'no majority without burrow-2')
    pod.is_reported = True


def one_pod_down(release, sent):
    kubelet = release.kubelet
    break_pod(release, 'burrow-0')
    old = kubelet.pods['burrow-1']
    release.shell(UPGRADE + '--set service.port=443', 'an upgrade that replaces no pod is allowed')
    running = json.loads(release.shell('helm status burrow -n queues -o json', 'and is a revision'))['version']
    check_refused(release, 'helm rollback burrow 3 -n queues', 'burrow-0 is not ready')
    release.shell(f'helm rollback burrow {running} -n queues', 'a rollback to the running revision is allowed')
    checks.check('no pod was stopped', not any(pod.deleted_at for pod in kubelet.pods.values()) and old not in kubelet.removed)
    release.shell(RESTART + 'none --set updateStrategy.rollingUpdate.partition=3', 'so is a partition that holds back all pods')
    release.shell(RESTART + 'forced --set updateStrategy.rollingUpdate.partition=0 --no-hooks', '--no-hooks overrides the check')
    kubelet.wait(lambda: old in kubelet.removed and (new := kubelet.pods.get('burrow-1')) and new.ready,
                 'restarted pods to become ready without the first')
    repair_pods(release)
    release.shell(ROLLOUT, 'and the update completes')
    release.await_healthy()
    release.check_messages('after the forced update', sent)


def upgrades(release):
    sent = install_released(release, releases.PREVIOUS)
    from_previous(release, sent)
    catch_up(release, sent)
    mistyped_setting(release)
    pod_not_created(release)
    unreported_failure(release)
    one_pod_down(release, sent | {'while-mistyped'})


def old_release(release):
    """Too old for a rolling upgrade."""
    kubelet, sent = release.kubelet, install_released(release, FIRST_CHART)
    others = [kubelet.pods['burrow-0'], kubelet.pods['burrow-1']]
    release.shell(UPGRADE, 'an ordinary upgrade begins')
    kubelet.wait(lambda: (pod := kubelet.pods.get('burrow-2')) and 'run an earlier release' in read(pod.directory + '/log'),
                 'the last pod to wait')
    sent.add(release.send('while-waiting'))
    checks.check('it stops at a pod that is not ready', not kubelet.pods['burrow-2'].ready)
    release.manual(OPERATE, 'helm rollback', 'and is rolled back')
    release.await_healthy()
    checks.check('the other pods kept running', all(pod is kubelet.pods[pod.name] for pod in others))
    release.check_messages('after the rollback', sent)
    release.manual(OPERATE, 'maintenance.stop=all', 'all pods are stopped, and started with the new release')
    release.await_healthy()
    state = json.loads(release.cli('upgrade', 'status', '--output', 'json').stdout)
    checks.check('that upgrade is finalized', state['finalized'], state)
    release.check_messages('after the upgrade', sent)
