#!/usr/bin/env -S test/python --debian
"""OpenID Connect against a small local issuer. The cases are in test/oidc.
usage: oidc_test.py [--full [CASE...]]      --full runs the cases that wait for rotations, outages and reloads"""
import sys

from oidc import bearer, changes, sign_in, sts
from oidc.setting import checks, new_setting


def main() -> int:
    if '--full' in sys.argv:
        for slow in (changes.rotation, changes.outage, changes.long_polls, changes.configuration, changes.beside_keystone,
                     changes.other_features, changes.recovery, changes.upgrade):
            if slow.__name__ in sys.argv or len(sys.argv) == 2:
                slow()
        return int(checks.finish())
    with new_setting('--oidc-refresh=1', '--log-access=true') as site:
        for case in (bearer.signatures, bearer.claim_rules, bearer.matching, bearer.roles, bearer.commands, bearer.definitions,
                     sts.credentials, sts.expiring_keys, sts.refusals, sign_in.sessions, sign_in.refusals, bearer.logs,
                     changes.revocation):
            case(site)
    return int(checks.finish())


if __name__ == '__main__':
    sys.exit(main())
