"""Turns the results of manual_table.py into tables: the main rows for the manual, and the others for comparison.md."""
import collections
import math
import os
import re
import statistics
import textwrap

import chart

MANUAL, CHART = 'deploy/manual/performance.md', 'deploy/manual/performance.svg'
COMPARISON = 'test/bench/comparison.md'
BEGIN, END = '<!-- Written by test/bench/side_by_side.py --{mode} -->', '<!-- End of the generated part -->'
MIN_ROUNDS, SLOW_SYNC_MS = 3, 2
TITLES = {'NATS': 'NATS, synced', 'NATS-unsynced': 'NATS, no sync'}

Row = collections.namedtuple('Row', 'workload figure label')
ROWS = (
    Row('insert', 'rate', 'Insert, 64 × 1'),
    Row('insert', 'cpu_us', 'CPU per insert, µs'),
    Row('named', 'rate', 'Insert with a name, 64 × 1'),
    Row('pipelined', 'rate', 'Insert, 8 × 8'),
    Row('single', 'p50', 'Insert, 1 × 1: median latency, µs'),
    Row('large', 'rate', 'Insert 64 KiB, 8 × 8'),
    Row('take', 'rate', 'Take ten and acknowledge'),
    Row('take', 'cpu_us', 'CPU per message taken, µs'),
    Row('take', 'backlog', 'Messages stored before those takes'),
    Row('batch_insert', 'rate', 'Insert in batches of 100'),
    Row('batch_take', 'rate', 'Take in batches of 100'),
    Row('flow', 'rate', 'In and out'),
    Row('slow_insert', 'rate', 'Slow disk: insert, 64 × 1'),
    Row('slow_take', 'rate', 'Slow disk: one worker, one message at a time'),
    Row('three_insert', 'rate', 'Three nodes: insert, 64 × 1'),
    Row('three_insert', 'cpu_us', 'Three nodes: CPU per insert, µs'),
    Row('three_pipelined', 'rate', 'Three nodes: insert, 8 × 8'),
    Row('three_single', 'p50', 'Three nodes: insert, 1 × 1: median latency, µs'),
)
MAIN_ROWS = {row.workload: row for row in ROWS if row.figure in ('rate', 'p50')}
HEADLINES = {'insert': 'Insert, 64 connections', 'named': 'The same, with names', 'take': 'Take ten and acknowledge',
             'batch_insert': 'Insert in batches of 100', 'batch_take': 'Take in batches of 100',
             'three_insert': 'Insert on three nodes', 'single': 'Latency of a lone insert, µs'}
CHARTED = ('insert', 'take', 'batch_insert', 'batch_take')


def number(value):
    """Three significant digits, with a space between thousands."""
    if value == 0:
        return '0'
    rounded = float(f'{value:.3g}')
    return f'{rounded:,.{max(0, 2 - math.floor(math.log10(rounded)))}f}'.replace(',', ' ')


def spread(values):
    """The largest distance of a value from the median, in per cent of the median."""
    middle = statistics.median(values)
    return round(100 * max(abs(value - middle) for value in values) / middle) if middle else 0


def title(name):
    return TITLES.get(name, name)


def values_of(results, row, name):
    """One value for each round that succeeded, or None if the system cannot run the workload."""
    rounds = results['values'].get(row.workload, {}).get(name)
    return None if rounds is None else [one[row.figure] for one in rounds]


def cell(values, rounds):
    if not values:
        return '–' if values is None else 'failed'
    text = number(statistics.median(values))
    if len(values) > 1:
        text += f' ±{spread(values)}%'
    return text if len(values) == rounds else f'{text} ({len(values)} of {rounds} rounds)'


def table(results, rows):
    names = list(results['versions'])
    lines = [f'| Workload | {" | ".join(map(title, names))} |', '|---' + '|--:' * len(names) + '|']
    for row in rows:
        if row.workload in results['values']:
            cells = [cell(values_of(results, row, name), results['rounds']) for name in names]
            lines.append(f'| {row.label} | {" | ".join(cells)} |')
    return '\n'.join(lines)


def paragraph(text, indent=''):
    """Wraps the text without breaking a number or a command."""
    text = re.sub(r'`[^`]*`|\d( \d{3})+\b', lambda m: m[0].replace(' ', '\0'), text)
    return textwrap.fill(text, 120, subsequent_indent=indent, break_on_hyphens=False).replace('\0', ' ')


def machine(results):
    facts = results['machine']
    return f'{re.sub(r"[(](R|TM)[)]| Processor| CPU", "", facts["processor"])} with {facts["cores"]} cores'


def versions(results):
    found = {name.removesuffix('-unsynced'): version for name, version in results['versions'].items() if version}
    return ', '.join(f'{name} {version}' for name, version in found.items())


def caveats(results):
    """Sentences on the ways in which a system's load differed from that of the others."""
    for row in MAIN_ROWS.values():
        for name, rounds in results['values'].get(row.workload, {}).items():
            if any(one.get('errors') for one in rounds):
                yield f'{title(name)} refused some requests in "{row.label}"; only confirmed messages count.'
            shortest = min((one['seconds'] for one in rounds if 'seconds' in one), default=math.inf)
            if shortest < 0.95 * results['seconds']:
                yield f'{title(name)} ran out of messages in "{row.label}" after {shortest:.1f} s.'


def full_section(results, rows=ROWS):
    facts = results['machine']
    command = f'test/bench/side_by_side.py --table --rounds {results["rounds"]} --seconds {results["seconds"]:g}'
    source = (f'The table comes from one run of `{command}`. Machine: {machine(results)} and '
              f'{facts["memory_gib"]} GiB, shared by the client and all servers; a sync takes {number(facts["sync_us"])} µs. '
              f'Versions: {versions(results)}.')
    legend = ('Values are messages per second, unless the row says otherwise. Each is the median of the rounds, followed by '
              'the largest distance of a round from it.')
    notes = '\n'.join('- ' + sentence for sentence in caveats(results))
    return '\n\n'.join([paragraph(source), paragraph(legend), table(results, rows), notes]).rstrip()


def summary(results: dict) -> str:
    rows = [MAIN_ROWS[workload]._replace(label=label) for workload, label in HEADLINES.items()]
    source = (f'The table shows messages of 1 KiB per second, as medians of {results["rounds"]} rounds of up to '
              f'{results["seconds"]:g} seconds, with the largest distance of a round from the median. Messages have no names '
              f'unless stated. Machine: {machine(results)}, shared by the client and all servers. Versions: {versions(results)}.')
    return paragraph(source) + '\n\n' + table(results, rows)


def manual_section(results: dict) -> str:
    return f'{summary(results)}\n\n![Messages per second for each system]({os.path.basename(CHART)})'


def picture(results):
    panels = []
    for row in map(MAIN_ROWS.get, CHARTED):
        measured = {name: values for name in results['versions'] if (values := values_of(results, row, name))}
        panels.append((HEADLINES[row.workload], [
            chart.Bar(title(name), statistics.median(values), min(values), max(values), number(statistics.median(values)),
                      'own' if name == 'Burrow' else 'outline' if name == 'NATS-unsynced' else 'rival')
            for name, values in measured.items()]))
    return chart.draw('Messages per second: median, with the lowest and highest round. Each panel has its own scale.', panels)


def replace_section(page: str, mode: str, section: str, marker: str = BEGIN) -> str:
    begin = marker.format(mode=mode)
    before, _, rest = page.partition(begin)
    _, end, after = rest.partition(END)
    if not end:
        raise ValueError(f'a page lacks the lines {begin} and {END}')
    return f'{before}{begin}\n\n{section}\n\n{END}{after}'


def update_pages(root: str, mode: str, sections: dict[str, str], charts: dict[str, str]) -> list[str]:
    """Both dictionaries are keyed by path. Writes nothing if a page lacks its markers."""
    contents = dict(charts)
    for path, section in sections.items():
        with open(os.path.join(root, path), encoding='utf-8') as f:
            contents[path] = replace_section(f.read(), mode, section)
    for path, text in contents.items():
        with open(os.path.join(root, path), 'w', encoding='utf-8') as f:
            f.write(text)
    return list(contents)


def write(results, root):
    """Updates the pages under `root`, and returns their paths. A rival that failed is shown as such."""
    if max((len(by_name.get('Burrow', ())) for by_name in results['values'].values()), default=0) < MIN_ROUNDS:
        raise ValueError(f'Burrow completed fewer than {MIN_ROUNDS} rounds')
    others = [row for row in ROWS if row.workload not in HEADLINES or row != MAIN_ROWS[row.workload]]
    sections = {COMPARISON: full_section(results, others), MANUAL: manual_section(results)}
    return update_pages(root, 'table', sections, {CHART: picture(results)})
