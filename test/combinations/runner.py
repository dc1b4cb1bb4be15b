"""Runs scenarios, several at a time on one cluster, and reports each as one check."""
import concurrent.futures
import itertools
import threading
import time
import traceback

from .deployment import Deployment, Refusal, Violation
from .features import BY_NAME, FEATURES, REFUSED
from .scenario import Scenario
from .selection import expand

SCENARIOS_AT_ONCE = 7


def features_of(names):
    return [feature for feature in FEATURES if feature.name in names]


def grouped(cases, hook):
    """Groups (seed, names) by the features that have this hook, because those affect all scenarios beside them."""
    def shared(case):
        return [feature.name for feature in features_of(case[1]) if getattr(feature, hook)]
    for names, group in itertools.groupby(sorted(cases, key=shared), shared):
        yield features_of(names), list(group)


def explain(scenario, error):
    names = ','.join(feature.name for feature in scenario.features)
    steps = [name for name, _ in itertools.groupby(scenario.steps_begun)]
    problem = str(error) if isinstance(error, Violation) else ''.join(traceback.format_exception(error))
    return (f'\n    {problem}\n    steps so far: {", ".join(steps)}\n    settings: {scenario.settings}'
            f'\n    replay: test/node/combinations_test.py --seed {scenario.seed} --features {names}')


def run_round(checks, deployment, disturbances, scenarios):
    """The disturbances begin when every scenario has its backlog."""
    filled, ended = threading.Barrier(len(scenarios) + 1), threading.Event()

    def run(scenario):
        begin = time.monotonic()
        try:
            steps = scenario.begin()
        finally:
            filled.wait()
        scenario.complete(steps, ended)
        return time.monotonic() - begin

    with concurrent.futures.ThreadPoolExecutor(len(scenarios)) as pool:
        futures = [pool.submit(run, scenario) for scenario in scenarios]
        try:
            filled.wait()
            for feature in disturbances:
                feature.disturb(deployment, [scenario for scenario in scenarios if scenario.account])
        finally:
            ended.set()
        for scenario, future in zip(scenarios, futures):
            title = f'seed {scenario.seed}: {" ".join(feature.name for feature in scenario.features)}'
            if error := future.exception():
                checks.check(title, False, explain(scenario, error))
            else:
                checks.check(f'{title} ({len(scenario.ledger.messages)} messages, {future.result():.1f} s)', True)
    deployment.wait_until_settled()  # fails with the log of a node that has crashed


def check_refusals(checks, deployment):
    pairs = [pair for names in expand(REFUSED) for pair in (names, names[::-1])]
    for number, (first, second) in enumerate(pairs):
        scenario = Scenario(deployment, f'refused-{number}', 0, features_of((first, second)))
        scenario.create_account()
        scenario.enable(BY_NAME[first])
        try:
            scenario.enable(BY_NAME[second])
            is_refused, problem = False, 'it was accepted'
        except Refusal as refusal:
            is_refused, problem = refusal.response.status == 400, str(refusal)
        checks.check(f'{second} is refused after {first}', is_refused, problem)


def run_cases(checks, cases, with_refusals=False):
    """`cases` are pairs of a seed and names of features."""
    for preparations, on_cluster in grouped(cases, 'prepare'):
        with Deployment(preparations) as deployment:
            deployment.start()
            if with_refusals and not preparations:
                check_refusals(checks, deployment)
            for disturbances, together in grouped(on_cluster, 'disturb'):
                for start in range(0, len(together), SCENARIOS_AT_ONCE):
                    run_round(checks, deployment, disturbances,
                              [Scenario(deployment, f'seed-{seed}', seed, features_of(names))
                               for seed, names in together[start:start + SCENARIOS_AT_ONCE]])
