#!/usr/bin/env -S test/python --debian
"""The dashboard of a cluster that loses its nodes."""
import contextlib
import sys

from support.browser import Browser
from support.burrow_cluster import Cluster
from support.burrow_node import Checks
from support.cases import run_cases
from support.stand_in import StandIn
from cluster_pages import card
from slow_link import sign_in

IS_RED = 'return document.querySelector("h1").dataset.tone === "bad"'


def lost_nodes(checks: Checks) -> None:
    with Cluster(3, ['--shards=2', '--auth=keys']) as c:
        c.form()
        with contextlib.closing(StandIn(c[0].admin)) as proxy, Browser(proxy.url) as b:
            c.wait(lambda: c.settled(3), 60, 'three voters')
            admin = c[0].admin_client()
            sign_in(b, admin.call('POST', '/admin/v1/keys', {'action': 'create', 'role': 'operator'}).json()['token'], '#cluster')
            c.wait(lambda: admin.call('POST', '/admin/v1/cluster', {'action': 'drain', 'node': 'n3'}).status == 200, 30, 'the drain')
            b.until(lambda: b.again() or card(b, 'n3', '.state') == 'drained', 'n3 to be drained')
            c[2].kill()
            checks.check('a drained node that is gone says both', b.until(lambda: card(b, 'n3', '.state') == 'drained, down', 'n3 to be missed'))

            proxy.rules['/admin/v1/doctor'] = (200, {'verdict': 'ok', 'findings': []})  # as before the outage
            b.open('#')
            b.until(lambda: b.text('h1') != '…' and not b.js(IS_RED), 'a calm headline')
            c[1].kill()
            checks.check('the headline does not wait for the doctor', b.shows('2 of 3 nodes are not responding', 'h1') and b.js(IS_RED))
            proxy.rules.clear()
            proxy.rules['/admin/'] = 503  # as after auth.stale
            b.again()
            checks.check('nor does it outlive its data', b.shows('state is unknown', 'h1') and b.js(IS_RED))
            b.driver.refresh()
            checks.check('a reload leaves the way out', b.button('Sign out') and b.shows('old: ', '.live', 4))
            proxy.rules['/admin/'] = 12.0
            b.js('location.hash = "cluster"')
            checks.check('overdue responses are not live', b.shows('no response', '.live', 8))


if __name__ == '__main__':
    sys.exit(run_cases([lost_nodes]))
