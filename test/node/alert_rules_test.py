#!/usr/bin/env python3
"""deploy/prometheus: the rules pass their promtool tests and are in the manual, and all queries parse and use metrics and
labels that exist. usage: alert_rules_test.py
"""
import json
import os
import re
import sys
import tempfile

import yaml

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../support'))
from burrow_node import BINARY, ROOT, Checks  # noqa: E402
from manual_pages import read, run  # noqa: E402
from prometheus import SHIPPED, dashboard_queries, rule_file, rules_of  # noqa: E402

checks = Checks()
# Alerts that take days have their own file, with a longer evaluation interval.
RULE_TESTS = [SHIPPED + 'alerts_test.yml', SHIPPED + 'slow_alerts_test.yml']
TARGET_LABELS = {'job', 'instance', 'cluster'}


def promtool(name, *words):
    done = run('promtool', *words)
    checks.check(name, done.returncode == 0, done.stdout + done.stderr)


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
    entry = r'^### (\w+)\n- \*\*Meaning:\*\* (?:[^#]|\.md#)+?\n- \*\*Diagnosis:\*\* [^#]+?\n- \*\*Action:\*\* '
    explained = set(re.findall(entry, read(ROOT + '/deploy/manual/alerts.md'), re.M))
    checks.check('the manual explains every alert', explained == set(links), explained ^ set(links))
    checks.check('every alert links to its entry', all(url == 'alerts.md#' + name.lower() for name, url in links.items()))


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
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
