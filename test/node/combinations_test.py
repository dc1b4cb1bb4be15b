#!/usr/bin/env test/python
"""Combines features on three nodes and changes them under load. See test/combinations/README.md.

Prints `N passed, N failed`, and for each failure the command that replays it."""
import argparse
import sys

from support.burrow_node import Checks
from combinations import progress, runner, selection
from combinations.features import BY_NAME

# Seeds with the features that they drew, so that a new feature changes none of them. All but 3 fail on 0.2.0.
QUICK = {
    1: 'pipelining idempotency_keys delays large_bodies dead_letters redrive webhook long_delays purge recreate '
       'tenant_delete',
    2: 'fifo_groups back_off take_rate outcomes dead_letters due_times if_claimed sqs zaqar worker_role topic',
    3: 'batches group_rate group_holds endings partitions purge sqs',
    65: 'batches large_bodies metadata priorities max_claimed queue_subscription webhook named_ids quota '
        'purge_by_age sqs',
    162: 'sequences ttl metadata drop_oldest max_claimed dead_letters partition_growth quota purge_by_age '
         'tenant_delete export',
    207: 'idempotency_keys fifo_groups reject pause dead_letters partition_growth quota tenant_delete neighbour '
         'zaqar roles',
    241: 'large_bodies metadata fifo_groups max_claimed pause dead_letters redrive subscription_target named_ids '
         'tenant_delete backup queue_patterns',
    1337: 'batches pipelining sequences delays metadata fifo_groups drop_oldest partition_growth purge_by_age '
          'neighbour sqs',
    2286: 'pipelining sequences reject pause dead_letters recreate tenant_delete neighbour backup sqs '
          'queue_patterns',
}


def feature_names(text):
    names = text.replace(',', ' ').split()
    if unknown := [name for name in names if name not in BY_NAME]:
        raise argparse.ArgumentTypeError(f'unknown feature {unknown[0]}; the features are {", ".join(BY_NAME)}')
    return names


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--full', action='store_true', help='run enough seeds to cover every pair of features')
    parser.add_argument('--seed', type=int, nargs='+', default=[], help='run only these seeds')
    parser.add_argument('--progress', type=int, nargs='+', default=[], metavar='SEED', help='run the progress check instead')
    parser.add_argument('--features', type=feature_names, help='use these features instead of those that a seed draws')
    parser.add_argument('--without', type=feature_names, default=[], help='never draw these features')
    arguments = parser.parse_args()
    if arguments.features and not arguments.seed:
        parser.error('--features needs --seed')
    return arguments


def main():
    arguments, checks = parse_arguments(), Checks()
    if arguments.progress:
        for seed in arguments.progress:
            progress.check_progress(checks, seed)
        return checks.finish()
    if arguments.seed:
        cases = {seed: selection.with_needs(arguments.features or selection.draw(seed, arguments.without))
                 for seed in arguments.seed}
    elif arguments.full:
        cases, pairs = selection.covering_seeds(arguments.without), selection.allowed_pairs(arguments.without)
        uncovered = pairs.difference(*map(selection.pairs_of, cases.values()))
        checks.check(f'{len(cases)} seeds cover all {len(pairs)} allowed pairs', not uncovered, sorted(uncovered))
    else:
        cases = {seed: selection.with_needs(feature_names(names)) for seed, names in QUICK.items()}
    runner.run_cases(checks, list(cases.items()), with_refusals=arguments.full)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
