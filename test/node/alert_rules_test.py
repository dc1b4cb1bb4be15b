#!/usr/bin/env test/python
"""deploy/prometheus: the rules pass their promtool tests and are in the manual, and all queries parse and use metrics and
labels that exist. usage: alert_rules_test.py
"""
import json
import re
import sys
import tempfile

import yaml

from support.burrow_node import BINARY, ROOT, Checks
from support.manual_pages import read, run
from support.prometheus import SHIPPED, dashboard_queries, rule_file, rules_of

checks = Checks()
# Alerts that take days have their own file, with a longer evaluation interval.
RULE_TESTS = [SHIPPED + 'alerts_test.yml', SHIPPED + 'slow_alerts_test.yml']
TARGET_LABELS = {'job', 'instance', 'cluster'}


def promtool(name, *words):
    done = run('promtool', *words)
    checks.check(name, done.returncode == 0, done.stdout + done.stderr)


def run_query_tests(name, tests):
    with tempfile.NamedTemporaryFile('w', suffix='.yml') as f:
        yaml.safe_dump({'tests': tests}, f)
        f.flush()
        promtool(name, 'test', 'rules', f.name)


def known_metrics(rules):
    """The labels of each metric, by name."""
    known = {rule['record']: set() for rule in rules if 'record' in rule}
    for metric in json.loads(run(BINARY, 'config', 'metrics', '--output', 'json').stdout):
        labels = set(re.findall(r'\w+', metric['labels']))
        suffixes = ('_bucket', '_count', '_sum') if metric['kind'] == 'histogram' else ('',)
        known.update({metric['name'] + suffix: labels | ({'le'} if suffix == '_bucket' else set()) for suffix in suffixes})
    return known


def unknown_names(expression, known):
    for name, selector in re.findall(r'((?:\w+:)?\b(?:burrow|process)_[\w:]+)(\{[^}]*\})?', expression):
        if name not in known:
            yield name
        else:
            yield from set(re.findall(r'(\w+)(?:=|!=|=~|!~)"', selector)) - known[name] - TARGET_LABELS


def alerts(rules):
    promtool('the rules are valid', 'check', 'rules', SHIPPED + 'alerts.yml')
    promtool('the rules pass their tests', 'test', 'rules', *RULE_TESTS)
    links = {rule['alert']: rule['annotations']['runbook_url'] for rule in rules if 'alert' in rule}
    tested = set(re.findall(r'alertname="(\w+)"', ''.join(map(read, RULE_TESTS))))
    checks.check('every alert fires in a test', tested == set(links), tested ^ set(links))
    entry = r'^### (\w+)\n\w'
    explained = set(re.findall(entry, read(ROOT + '/deploy/manual/alerts.md'), re.M))
    checks.check('the manual explains every alert', explained == set(links), explained ^ set(links))
    checks.check('every alert links to its entry', all(url == 'alerts.md#' + name.lower() for name, url in links.items()))


def keda(known):
    """Each case gives the shards that n1 and n2 lead, or None if the scrape fails, and the series of the queue.
    Some also give the jobs that can run at once."""
    trigger = yaml.safe_load(read(ROOT + '/deploy/kubernetes/keda.yaml'))['spec']['triggers'][0]['metadata']
    query, per_worker = trigger['query'], int(trigger['threshold'])
    checks.check("KEDA's query uses metrics and labels that exist", not list(unknown_names(query, known)))
    partitions, tests = {'0': 200, '1': 300}, []
    for name, led, omitted, queue, wanted, *runnable in (
            ('a backlog', (5, 4), 0, {'': 500}, 500), ('an empty queue', (5, 4), 0, {}, 0),
            ('its leader is not scraped', (5, None), 0, {}, None), ('another node is not scraped', (5, None), 0, {'': 500}, 500),
            ('its shard has no leader', (5, 3), 0, {}, None), ('it may be omitted', (5, 4), 1, {}, None),
            ('no node is scraped', (None, None), 0, {}, None), ('partitions', (5, 4), 0, partitions, 500),
            ('a partition is not scraped', (5, None), 0, {'0': 0}, None),
            ('two jobs can run', (5, 4), 0, {'': 2400}, 2 * per_worker, ('', 2)), ('none can', (5, 4), 0, {'': 2400}, per_worker, ('', 0)),
            ('all can', (5, 4), 0, {'': 500}, 500, ('', 500)), ('no job is left', (5, 4), 0, {'': 0}, 0, ('', 0)),
            ('each partition can run one', (5, 4), 0, partitions, 2 * per_worker, ('0', 1), ('1', 1)),
            ('one partition lacks the gauge', (5, 4), 0, partitions, 500, ('0', 1))):
        series = {f'burrow_queue_messages{{instance="n1",account="shop",queue="orders",state="visible",partition="{number}"}}': count
                  for number, count in queue.items()}
        for number, count in runnable:
            series[f'burrow_queue_runnable_messages{{instance="n1",account="shop",queue="orders",partition="{number}"}}'] = count
        for node, shards in zip(('n1', 'n2'), led):
            scraped = {'up': 1, 'burrow_shards': 9, 'burrow_shards_led': shards, 'burrow_queues_omitted': omitted}
            for metric, value in (scraped if shards else {'up': 0}).items():
                series[f'{metric}{{job="burrow",instance="{node}"}}'] = value
        samples = [] if wanted is None else [{'labels': '{}', 'value': wanted}]
        tests.append({'name': name, 'interval': '1m', 'promql_expr_test': [{'expr': query, 'exp_samples': samples}],
                      'input_series': [{'series': one.replace(',partition=""', ''), 'values': str(value)}
                                       for one, value in series.items()]})
    run_query_tests('has a result only if the backlog is known, and asks for no worker without a job', tests)


def cluster_series(cluster, nodes_up, messages=0):
    """Three nodes with nine shards, of which `nodes_up` remain after the first minute."""
    has_majority = nodes_up >= 2
    for node in range(3):
        values = {'burrow_nodes{state="up",': (3, nodes_up), 'burrow_nodes{state="down",': (0, 3 - nodes_up),
                  'burrow_shards{': (9, 9), 'burrow_shards_without_leader{': (0, 0 if has_majority else 9),
                  'burrow_shards_led{': (3, 9 if has_majority and node == 0 else 0)}
        if messages and node == 0:
            values['burrow_account_messages{'] = (messages, messages if has_majority else 'stale')
        for start, (before, after) in values.items():
            yield {'series': f'{start}cluster="{cluster}",instance="n{node}"}}',
                   'values': f'{before} {after if node < nodes_up else "stale"}'}


def panels():
    queries, tests = dict(dashboard_queries()), []

    def expect(name, series, wanted):
        tests.append({'name': name, 'interval': '1m', 'input_series': series, 'promql_expr_test': [
            {'expr': f'sum({queries[title]})', 'eval_time': '1m', 'exp_samples': [] if value is None else [{'labels': '{}', 'value': value}]}
            for title, value in wanted.items()]})

    for name, first, second, wanted in (
            ('two empty clusters', (3,), (3,), (0, 0, 0)), ('one loses a node', (3, 5), (2, 7), (1, 0, 12)),
            ('one loses its majority', (3,), (1, 7), (2, 9, None)), ('one dies', (3,), (0, 7), (3, 9, None)),
            ('both die', (0, 5), (0, 7), (6, 18, None))):
        expect(name, [*cluster_series('a', *first), *cluster_series('b', *second)],
               dict(zip(('Nodes down', 'Shards without a leader', 'Stored messages'), wanted)))
    expect('partitions', [{'series': f'burrow_queue_dead_letters{{instance="n{node}",queue="dead",partition="{partition}"}}', 'values': str(count)}
                          for node, partition, count in ((1, 0, 31), (2, 0, 31), (2, 1, 69))], {'Dead letters': 100})
    run_query_tests('the panels show an outage of one of two clusters, and add up partitions', tests)


def main():
    rules, queries = rules_of(rule_file()), [query for _, query in dashboard_queries()]
    alerts(rules)
    with tempfile.NamedTemporaryFile('w', suffix='.yml') as f:
        yaml.safe_dump({'groups': [{'name': 'grafana', 'rules': [{'record': f'query{i}', 'expr': query}
                                                                 for i, query in enumerate(queries)]}]}, f)
        f.flush()
        promtool(f'the {len(queries)} queries of the dashboard parse', 'check', 'rules', f.name)
    stats = [panel for panel in json.loads(read(SHIPPED + 'grafana.json'))['panels'] if panel['type'] == 'stat']
    checks.check('single values are current, and not the last ones of the time range',
                 stats and all(target.get('instant') for panel in stats for target in panel['targets']))
    known = known_metrics(rules)
    unknown = {name for query in queries + [rule['expr'] for rule in rules] for name in unknown_names(query, known)}
    checks.check('all queries use metrics and labels that exist', queries and not unknown, unknown)
    checks.check('a misspelt metric or label would be found',
                 list(unknown_names('burrow_nodez + burrow_nodes{stat="up"}', known)) == ['burrow_nodez', 'stat'])
    keda(known)
    panels()
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
