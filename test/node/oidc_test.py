#!/usr/bin/env -S test/python --debian
"""OpenID Connect against a small local issuer. The cases are in test/oidc.
usage: oidc_test.py [--full [CASE...]]      --full runs the cases that wait for rotations, outages and reloads"""
import sys

from oidc import bearer, changes, review, sign_in, sts, traces, variants
from oidc.setting import checks, new_setting
from support.ports import free_ports


def main() -> int:
    if '--full' in sys.argv:
        for slow in (changes.rotation, changes.outage, changes.long_polls, changes.configuration, changes.beside_keystone,
                     changes.other_features, changes.recovery, changes.stopped_node, changes.previous_release,
                     traces.secret_files, variants.recipes):
            if slow.__name__ in sys.argv or len(sys.argv) == 2:
                slow()
        return int(checks.finish())
    with new_setting('--oidc-refresh=1', '--log-access=true') as site:
        for case in (bearer.signatures, bearer.claim_rules, bearer.matching, bearer.roles, bearer.commands, bearer.definitions,
                     sts.credentials, sts.expiring_keys, sts.refusals, sign_in.sessions, sign_in.refusals, bearer.logs,
                     changes.revocation):
            case(site)
    zaqar, = free_ports(1)
    with new_setting('--oidc-refresh=1', f'--zaqar=127.0.0.1:{zaqar}') as site:
        variants.two_groups(site, zaqar)
        for case in (traces.people, traces.private_values,
                     traces.client_secret, review.conditions, review.twins, review.commands, variants.user_info,
                     variants.spiffe, variants.audiences, variants.discovery, variants.hanging_discovery, traces.refused_requests):
            case(site)
    return int(checks.finish())


if __name__ == '__main__':
    sys.exit(main())
