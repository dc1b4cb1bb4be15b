"""Which features a seed draws, and which seeds together cover every pair of features."""
import itertools
import random

from .features import ALTERNATIVES, BY_NAME, LEFT_OUT, NOT_RELEASED, REFUSED

FEATURES_PER_SEED, SEEDS_CONSIDERED = 11, 1500


def expand(rows):
    return [names for row in rows for names in itertools.product(*(word.split('|') for word in row.split()))]


EXCLUDED = [frozenset(names) for names in expand([*ALTERNATIVES, *REFUSED, *NOT_RELEASED, *LEFT_OUT])]


def with_needs(names):
    return frozenset(names).union(*(BY_NAME[name].needs for name in names))


def is_allowed(names):
    complete = with_needs(names)
    return not any(excluded <= complete for excluded in EXCLUDED)


def draw(seed, without=()):
    """Each feature is ranked by itself, so that a new one changes what a seed draws as little as possible."""
    names = frozenset()
    for name in sorted(BY_NAME, key=lambda name: random.Random(f'{seed} {name}').random()):
        extended = with_needs(names | {name})
        if len(names) < FEATURES_PER_SEED and extended.isdisjoint(without) and is_allowed(extended):
            names = extended
    return names


def pairs_of(names):
    return set(itertools.combinations(sorted(names), 2))


def allowed_pairs(without=()):
    return {pair for pair in pairs_of(BY_NAME) if is_allowed(pair) and with_needs(pair).isdisjoint(without)}


def covering_seeds(without=()):
    """Chooses greedily, and returns the features of each seed. The caller checks that no pair remains."""
    drawn = {seed: draw(seed, without) for seed in range(1, SEEDS_CONSIDERED + 1)}
    pairs, uncovered, chosen = {seed: pairs_of(names) for seed, names in drawn.items()}, allowed_pairs(without), {}
    while pairs[seed := max(pairs, key=lambda seed: len(pairs[seed] & uncovered))] & uncovered:
        chosen[seed] = drawn[seed]
        uncovered -= pairs[seed]
    return chosen
