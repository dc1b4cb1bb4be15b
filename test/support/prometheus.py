"""The shipped alert rules and Grafana dashboard, and a real Prometheus that scrapes a test's nodes."""
import json
import os
import re
import subprocess
import urllib.parse

import yaml

from support.burrow_node import ROOT, Client
from support.ports import free_ports
from support.waiting import wait

SHIPPED = ROOT + '/deploy/prometheus/'


def rule_file():
    with open(SHIPPED + 'alerts.yml', encoding='utf-8') as f:
        return yaml.safe_load(f)


def rules_of(document):
    return [rule for group in document['groups'] for rule in group['rules']]


def dashboard_queries():
    """(title, expression) for each query of a panel or a variable, with all variables set to "All"."""
    with open(SHIPPED + 'grafana.json', encoding='utf-8') as f:
        dashboard = json.load(f)
    queries = [(panel['title'], target['expr']) for panel in dashboard['panels'] for target in panel.get('targets', ())]
    values = {'__rate_interval': '1m'}
    for variable in dashboard['templating']['list']:
        if variable['type'] == 'query':
            values[variable['name']] = variable['allValue']
            queries.append((variable['name'], re.fullmatch(r'label_values\((.*), \w+\)', variable['query'])[1]))
    return [(title, re.sub(r'\$(\w+)', lambda match: values[match[1]], query)) for title, query in queries]


class Prometheus:
    """Scrapes the admin listeners on `ports`, and evaluates `rules`, every second. Use as a context manager."""

    def __init__(self, directory, ports, rules):
        self.port, = free_ports(1)
        config = {'global': {'scrape_interval': '1s', 'evaluation_interval': '1s'}, 'rule_files': ['rules.yml'],
                  'scrape_configs': [{'job_name': 'burrow',
                                      'static_configs': [{'targets': [f'127.0.0.1:{port}' for port in ports]}]}]}
        for name, content in (('prometheus.yml', config), ('rules.yml', rules)):
            with open(os.path.join(directory, name), 'w', encoding='utf-8') as f:
                yaml.safe_dump(content, f)
        with open(os.path.join(directory, 'prometheus.log'), 'wb') as log:
            self.process = subprocess.Popen(
                ['prometheus', f'--config.file={directory}/prometheus.yml', f'--storage.tsdb.path={directory}/tsdb',
                 f'--web.listen-address=127.0.0.1:{self.port}'], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def is_ready(self):
        try:
            return Client(self.port).call('GET', '/-/ready').status == 200
        except OSError:
            return False

    def query(self, expression):
        """(labels, value) for each series."""
        response = Client(self.port).call('GET', '/api/v1/query?' + urllib.parse.urlencode({'query': expression}))
        if response.status != 200:
            raise RuntimeError(f'{expression}: {response.body!r}')
        return [(one['metric'], float(one['value'][1])) for one in response.json()['data']['result']]

    def value(self, expression):
        """The value of the first series, or None."""
        return next((value for _, value in self.query(expression)), None)

    def __enter__(self):
        try:
            wait(self.is_ready, 'Prometheus to start')
        except RuntimeError:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
