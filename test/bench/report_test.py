#!/usr/bin/env test/python
"""The table, the chart and the pages that side_by_side.py writes, from invented results. Starts no server."""
import contextlib
import json
import os
import pathlib
import shutil
import sys
import tempfile
import types
import xml.etree.ElementTree as ElementTree
from unittest import mock

import chart
import manual_table
import outage
import report
from support.burrow_node import ROOT, Checks

checks = Checks()
SVG = '{http://www.w3.org/2000/svg}'


def equal(name, actual, expected):
    checks.check(name, actual == expected, f'{actual!r} is not {expected!r}')


def inserts(*rates):
    return [{'rate': rate, 'cpu_us': 1e6 / rate, 'errors': 0} for rate in rates]


def example():
    return {
        'rounds': 3, 'seconds': 1.5, 'failures': [],
        'machine': {'processor': 'Intel(R) Xeon(R) Processor @ 2.00GHz', 'cores': 2, 'memory_gib': 24, 'sync_us': 250.4},
        'versions': {'Burrow': '0.3.0', 'RabbitMQ': '4.2.5', 'Redis': '7.0.15', 'NATS': '2.10.27', 'NATS-unsynced': '2.10.27'},
        'values': {
            'insert': {'Burrow': inserts(22000, 20000, 19000), 'RabbitMQ': inserts(9000, 11000), 'Redis': inserts(40000, 40000, 40000),
                       'NATS': []},
            'single': {name: [{'p50': p50}] * 3 for name, p50 in (('Burrow', 400), ('RabbitMQ', 300), ('Redis', 500))}}}


def numbers():
    equal('numbers have three digits', [report.number(n) for n in (0, 0.08, 1.4, 9.996, 43.21, 999.7, 22441, 1096000)],
          ['0', '0.0800', '1.40', '10.0', '43.2', '1 000', '22 400', '1 100 000'])
    equal('the spread is that of the farthest round', [report.spread(v) for v in ([90, 100, 130], [50, 100, 101], [7, 7], [0, 0])],
          [30, 50, 0, 0])


def tables():
    results = example()
    manual = report.full_section(results)
    equal('a row tells medians, missing rounds, failures and unmeasured cells apart',
          [line for line in manual.splitlines() if line.startswith('| Insert, 64')],
          ['| Insert, 64 × 1 | 20 000 ±10% | 10 000 ±10% (2 of 3 rounds) | 40 000 ±0% | failed | – |'])
    prose = ' '.join(manual.split())
    for fact in ('Intel Xeon @ 2.00GHz with 2 cores', '250 µs', 'Burrow 0.3.0, RabbitMQ 4.2.5, Redis 7.0.15, NATS 2.10.27.',
                 '--rounds 3 --seconds 1.5'):
        checks.check(f'the comparison states "{fact}"', fact in prose, prose)
    results['values']['insert']['Burrow'][1]['errors'] = 5
    checks.check('refused requests are mentioned only if there were some',
                 'refused' not in manual and 'Burrow refused' in ' '.join(report.full_section(results).split()))
    results['values']['insert']['Redis'][0]['seconds'] = 0.7
    checks.check('so is a load that ended early', 'ran out' not in manual and
                 'Redis ran out of messages in "Insert, 64 × 1" after 0.7 s.' in ' '.join(report.full_section(results).split()))


def charts():
    bars = [chart.Bar('a & b', 50, 25, 100, '50', 'own'), chart.Bar('c', 100, 100, 100, '100', 'rival')]
    root = ElementTree.fromstring(chart.draw('<caption>', [('full', bars), ('empty', [])]))
    equal('bars are proportional and begin at zero', [float(r.get('width')) for r in root.findall(f'{SVG}g/{SVG}rect')],
          [chart.BAR_WIDTH / 2, chart.BAR_WIDTH])
    equal('labels are escaped', [t.text for t in root.iter(SVG + 'text')], ['full', 'a & b', '50', 'c', '100', 'empty', '<caption>'])
    equal('a system without values has no bar', len(ElementTree.fromstring(report.picture(example())).findall(f'{SVG}g/{SVG}rect')), 3)


def pages(directory):
    def contents():
        return {str(p.relative_to(directory)): p.read_text() for p in pathlib.Path(directory).rglob('*.*')}

    def refused(results):
        before = contents()
        try:
            report.write(results, directory)
        except ValueError:
            return contents() == before
        return False

    for path in (report.MANUAL, report.COMPARISON):
        os.makedirs(os.path.join(directory, os.path.dirname(path)), exist_ok=True)
        shutil.copy(os.path.join(ROOT, path), os.path.join(directory, path))
    original = contents()
    checks.check('too few rounds change no page', refused({**example(), 'values': {'insert': {'Burrow': inserts(1, 2)}}}))
    report.write(example(), directory)
    written = contents()
    for path, text in original.items():
        checks.check(f'{path} changes only between its markers', ('| 20 000 ' in written[path]) == (path == report.MANUAL)
                     and written[path] != text and report.replace_section(written[path], 'table', '') == report.replace_section(text, 'table', ''))
    report.write(json.loads(json.dumps(example())), directory)
    checks.check('saved results give the same pages and chart', contents() == written and report.CHART in written)
    pathlib.Path(directory, report.MANUAL).write_text(report.BEGIN.format(mode='table'))
    checks.check('a missing marker changes no page', refused({**example(), 'rounds': 4}))


class Working(contextlib.nullcontext):
    sizes = (3,)

    @staticmethod
    def version():
        return '1.0'


class Broken(Working):
    def __enter__(self):
        raise RuntimeError('does not start')


class Missing(Working):
    @staticmethod
    def version():
        raise FileNotFoundError('not installed')


def failures(directory):
    options = types.SimpleNamespace(rounds=2, seconds=1, nodes=None, results=directory + '/results.json')
    with mock.patch.object(manual_table, 'disk', **{'sync_microseconds.return_value': 1}), mock.patch('os.sync'), \
            mock.patch.object(manual_table, 'note'), \
            mock.patch.object(manual_table.Turn, 'three_nodes', lambda turn: turn.record('three_insert', dict, rate=5)):
        manual_table.measure({'broken': Broken, 'working': Working, 'missing': Missing}, options)
    saved = json.loads(pathlib.Path(options.results).read_text())
    equal('systems that fail do not lose the results of the others', saved['values']['three_insert'],
          {'broken': [], 'working': [{'rate': 5}] * 2, 'missing': []})
    equal('every failure is saved', [line.partition(',')[0] for line in saved['failures']], ['missing', 'broken', 'broken'])


def repeated_start():
    results = {'outage': 1000, 'machine': {'processor': 'P', 'cores': 2}, 'versions': {'Slow': '1'},
               'values': {'Slow': {'restart_seconds': 90, 'failed_starts': 1, 'fill': {'rate': 5}}}}
    equal('a repeated start is mentioned where the restart time is',
          ['another start' in outage.table(results, [label]) for label in ('Restart after `kill -9`, s', 'Messages stored per second')], [True, False])


if __name__ == '__main__':
    numbers()
    repeated_start()
    tables()
    charts()
    for case in (pages, failures):
        with tempfile.TemporaryDirectory() as scratch:
            case(scratch)
    sys.exit(checks.finish())
