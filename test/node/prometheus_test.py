#!/usr/bin/env test/python
"""A real Prometheus scrapes three nodes with the shipped rules, whose "for" times are cut to a tenth. It is silent during a
rolling restart, and fires the right alerts when a queue has no consumer and when zones fail. usage: prometheus_test.py
"""
import signal
import sys
import threading
import time

from support.burrow_cluster import Cluster
from support.burrow_node import Checks
from support.cluster_load import AnyNode, Writers
from support.prometheus import Prometheus, dashboard_queries, rule_file, rules_of

checks = Checks()
PATIENCE = 240
# These describe the machine that runs the test. alerts_test.yml covers them.
OF_MACHINE = 'BurrowDisk.*|BurrowSlowSync|BurrowSlowInserts'
FIRING = f'ALERTS{{alertstate="firing", alertname!~"{OF_MACHINE}"}}'


def shortened_rules():
    document = rule_file()
    for rule in rules_of(document):
        if 'for' in rule:
            seconds = int(rule['for'][:-1]) * {'s': 1, 'm': 60, 'h': 3600, 'd': 86400}[rule['for'][-1]]
            rule['for'] = f'{max(10, seconds // 10)}s'
    return document


def consume(endpoints, stopping):
    node = AnyNode(endpoints)
    while not stopping.wait(0.2):
        try:
            node.call('DELETE', '/v1.0/load/jobs?limit=100')
        except OSError:
            pass  # that node is restarting, and AnyNode goes to the next one


def await_value(c, prometheus, expression, wanted):
    def has_value():
        time.sleep(0.5)  # Prometheus has nothing new more often
        return prometheus.value(expression) == wanted
    c.wait(has_value, PATIENCE, f'{expression} to be {wanted}')


def await_health(c, prometheus):
    await_value(c, prometheus, 'sum(burrow_cluster_can_lose{failure="zone"})', 3)


def await_alert(c, prometheus, name):
    await_value(c, prometheus, f'count(ALERTS{{alertstate="firing", alertname="{name}"}})', 1)
    return prometheus.query(f'ALERTS{{alertstate="firing", alertname="{name}"}}')[0][0]


def ever_fired(prometheus):
    return {labels['alertname'] for labels, _ in prometheus.query(f'count_over_time({FIRING}[1h])')}


def rolling_restart(c, prometheus):
    for m in c.members:
        m.kill(signal.SIGTERM)
        await_value(c, prometheus, f'member:burrow_member_up:majority{{member="{m.name}"}}', 0)
        m.start()
        c.wait(m.ready, PATIENCE, f'{m.name} to be ready')
        await_value(c, prometheus, f'member:burrow_member_up:majority{{member="{m.name}"}}', 1)
        await_health(c, prometheus)
    pending = prometheus.value('count(count_over_time(ALERTS{alertname="BurrowZoneDown", alertstate="pending"}[1h]))')
    checks.check('Prometheus saw each node go down', pending == 3, pending)
    checks.check('no alert fires during a rolling restart', not ever_fired(prometheus), ever_fired(prometheus))


def no_consumer(c, prometheus):
    writers = Writers([m.endpoint for m in c.members], 'shop', 'orders', threads=1, pause=0.5)
    labels = await_alert(c, prometheus, 'BurrowQueueHasNoConsumer')
    writers.stop()
    checks.check('the alert names the queue without a consumer', (labels['account'], labels['queue']) == ('shop', 'orders'))
    checks.check('no other alert fired', ever_fired(prometheus) == {'BurrowQueueHasNoConsumer'}, ever_fired(prometheus))
    await_value(c, prometheus, 'sum(burrow_queue_messages{queue="orders"})', writers.count())
    # No request has been rejected, so that one panel is empty.
    empty = [title for title, query in dashboard_queries() if not prometheus.query(query)]
    checks.check('the dashboard has data', empty == ['Rejected requests per second'], empty)
    slow = prometheus.value('cluster:burrow_slow_inserts:ratio_rate5m')
    checks.check('the latency rule finds its bucket', slow is not None and slow < 1, slow)
    c[0].client().call('DELETE', '/v1.0/shop/orders')
    await_value(c, prometheus, f'count({FIRING})', None)


def lost_zones(c, prometheus):
    c[2].kill()
    labels = await_alert(c, prometheus, 'BurrowZoneDown')
    checks.check('the alert names the killed zone', labels['member_zone'] == 'c', labels)
    checks.check('it is the only alert', prometheus.value(f'count({FIRING})') == 1, prometheus.query(FIRING))
    c[1].kill()
    await_alert(c, prometheus, 'BurrowShardWithoutLeader')
    await_value(c, prometheus, 'burrow_shards_without_leader == burrow_shards', 9)
    for m in c.members[1:]:
        m.start()
    await_health(c, prometheus)
    await_value(c, prometheus, f'count({FIRING})', None)
    checks.check('the alerts end when the zones are back', not prometheus.query(FIRING))


def total_outage(c, prometheus):
    for m in c.members:
        m.kill()
    await_alert(c, prometheus, 'BurrowClusterUnreachable')
    panels = {title: prometheus.value(query) for title, query in dashboard_queries()[:6]}
    checks.check('the top panels show the outage', list(panels.values()) == [0, 3, 9, 9, 0, None], panels)
    c[0].start()
    await_value(c, prometheus, 'min_over_time(burrow_node_starting[5s])', 1)
    alerts = 'ALERTS{alertname="BurrowClusterUnreachable", alertstate="firing"}'
    checks.check('the alert continues when one node returns', prometheus.query(alerts))
    c[1].start()
    await_value(c, prometheus, f'count({alerts})', None)


def main():
    with Cluster(3, ['--shards', '8']) as c:
        c.form()
        c.wait(c.settled, PATIENCE, 'the cluster to form')
        with Prometheus(c.directory, [m.admin for m in c.members], shortened_rules()) as prometheus:
            await_health(c, prometheus)
            endpoints, stopping = [m.endpoint for m in c.members], threading.Event()
            writers = Writers(endpoints, threads=1, pause=0.1)
            threading.Thread(target=consume, args=(endpoints, stopping), daemon=True).start()
            rolling_restart(c, prometheus)
            no_consumer(c, prometheus)
            writers.stop()
            stopping.set()
            c[0].client().call('DELETE', '/v1.0/load/jobs')
            lost_zones(c, prometheus)
            total_outage(c, prometheus)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
