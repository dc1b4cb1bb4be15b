#!/usr/bin/env -S test/python --debian
"""A node's CPU time per insert with a cached OpenID Connect token of about 1 kB, against a key. The two alternate.
usage: tokens.py [ROUNDS]"""
import statistics
import sys

from oidc.setting import Setting, admin, new_setting
from support.cli_run import cli
from workloads import cpu_seconds

MESSAGES = 30_000


def microseconds_per_insert(site: Setting, credential: str) -> float:
    before = cpu_seconds(site.node.process)
    cli(site.node, 'bench', '--account=shop', f'--messages={MESSAGES}', '--nameless', '--no-verify', '--keep',
        endpoint=f'http://127.0.0.1:{site.node.http}', key=site.write('credential', credential)).check_returncode()
    return float(cpu_seconds(site.node.process) - before) / MESSAGES * 1e6


def main() -> None:
    times: dict[str, list[float]] = {'key': [], 'token': []}
    for _ in range(int(sys.argv[1]) if sys.argv[1:] else 9):
        for kind, results in times.items():
            with new_setting('--limits-requests=0', '--limits-bytes=0') as site:
                key = admin(site.node, 'keys', action='create', tenant='shop', role='owner').json()['token']
                results.append(microseconds_per_insert(site, key if kind == 'key' else site.issuer.token('anna', pad='x' * 540)))
    for kind, results in times.items():
        print(f'{kind:6}{statistics.median(results):.1f} µs ({min(results):.1f} to {max(results):.1f})')


if __name__ == '__main__':
    main()
