#!/usr/bin/env test/python
"""`burrow apply` with files as people write and save them, and a dry run that fails wherever the real run would."""
import json
import subprocess
import sys
import time

from support.burrow_node import Checks, Node
from support.cli_run import cli, command_line

HEAD = 'burrow_definitions: 1\n'
YAML = HEAD + '''tenants:
  - {tenant: 123456789012, stored_bytes: 50GiB, label: Zürich}  # an AWS account number
queues:
  - queue: 123456789012/orders
    settings: &common
      default_ttl: 4d
      max_body: 64 KiB
      labels: {version: 1.10, country: no}
  - queue: 123456789012/mail
    settings: {<<: *common, paused: {take: yes}}
'''
checks = Checks()


def apply(node, content, *flags):
    path = node.scratch + '/definitions'
    with open(path, 'wb') as file:
        file.write(content if isinstance(content, bytes) else content.encode())
    return cli(node, 'apply', '-f', path, '--keys-to', node.scratch, *(flags or ['--yes']))


def exported(node):
    return json.loads(cli(node, 'export').stdout)


def formats(node):
    done, now = apply(node, YAML), exported(node)
    settings = {'default_ttl': 4 * 86400, 'max_body': 65536, 'labels': {'country': 'no', 'version': '1.10'}}
    checks.check('YAML is applied with its units, and text stays as it was written', done.returncode == 0 and
                 [queue['settings'] for queue in now['queues']] == [{**settings, 'paused': {'take': True}}, settings]
                 and (now['tenants'][0]['stored_bytes'], now['tenants'][0]['label']) == (50 << 30, 'Zürich'), (done, now))
    commented = '// reviewed\n' + json.dumps(now, indent=2, ensure_ascii=False).replace('"Zürich",', '"Zürich", /* HQ */')
    for text, name in (YAML, 'YAML'), (commented, 'JSON with comments'):
        for encoding in 'utf-8-sig', 'utf-16', 'utf-32':
            done = apply(node, text.replace('\n', '\r\n').encode(encoding))
            checks.check(f'{name} means the same in {encoding}', (done.returncode, done.stdout) == (0, 'no changes\n'), done)
    for content, error in ((YAML.encode('cp1252'), 'line 3, column 57: the text is not UTF-8'),
                           (YAML.encode('utf-16-be'), 'no byte-order mark; save it as UTF-8'),
                           (YAML + 'queues: []\n', 'line 12, column 1: "queues" occurs twice; the first is in line 4'),
                           ('{"burrow_definitions": 1, "queues": [], "queues": []}', '"queues" occurs twice'),
                           (YAML.replace('max_body', 'default_ttl'), 'line 8, column 7: "default_ttl" occurs twice'),
                           (YAML.replace('50GiB', '50GX'), 'line 3: item 1 of tenants: stored_bytes must be'),
                           (HEAD + 'queues:\n', 'write [] for an empty one'), ('# nothing\n', 'the file is empty')):
        done = apply(node, content, '--yes', '--prune')
        checks.check(f'refused: {error}', done.returncode == 2 and error in done.stderr and exported(node) == now, done)


def expiry(node):
    def in_days(days):
        return time.strftime('%Y-%m-%dT12:00:00Z', time.gmtime(time.time() + days * 86400))

    def definitions(expires):
        return (HEAD + f'tenants: [{{tenant: shop}}]\nkeys: [{{tenant: shop, expires: {expires}}}]\n'
                f'subscriptions: [{{source: shop/news, queue: copies, expires: {expires}}}]')
    first, later = in_days(10), in_days(20)
    runs = [apply(node, definitions(first)) for _ in range(2)]
    checks.check('an unchanged expiry is no difference', (runs[1].returncode, runs[1].stdout) == (0, 'no changes\n'), runs)
    done, now = apply(node, definitions(later)), exported(node)
    checks.check('a changed one is applied to a subscription', now['subscriptions'][0]['expires'][:10] == later[:10], done)
    checks.check('and reported for a key', done.returncode == 8 and f'-> {later}' in done.stderr and len(now['keys']) == 1, done)
    apply(node, definitions('null'))
    checks.check('it can be removed', exported(node)['subscriptions'][0]['expires'] is None)
    done = apply(node, HEAD + 'keys: [{tenant: shop, label: past, expires: 2020-04-02}]\n'
                 'subscriptions: [{source: shop/news, queue: past, expires: 2020-04-02}]')
    checks.check('what has expired is skipped with a note', done.returncode == 0 and done.stderr.count('because it has expired') == 2, done)


def dry_runs(node):
    def queues(*settings):
        return 'queues: [%s]' % ', '.join(f'{{queue: shop/q{n}, settings: {{{one}}}}}' for n, one in enumerate(settings))

    def subscriptions(*fields):
        return 'subscriptions: [%s]' % ', '.join(f'{{source: shop/q0, {one}}}' for one in fields)
    before = exported(node)
    for code, error, text in (
            (2, 'dead_letter must be', queues('dead_letter: failed')),
            (2, 'dead_letter.max_claims', queues('dead_letter: {queue: failed}')),
            (2, 'dead_letter.queue', queues('dead_letter: {queue: shop/failed, max_claims: 1}')),
            (5, 'q0 -> q0', queues('dead_letter: {queue: q0, max_claims: 1}')),
            (5, 'too long', queues(*(f'dead_letter: {{queue: q{n + 1}, max_claims: 1}}' for n in range(12)))),
            (2, 'groups require', queues('groups: fifo, priorities: 2')),
            (2, 'order = fifo', queues('partitions: 2, order: lifo')),
            (2, 'at most 4 partitions', queues('partitions: 5')),
            (2, 'several partitions', queues('partitions: 2') + '\n' + subscriptions('queue: other')),
            (2, 'with subscriptions', 'queues: [{queue: shop/news, settings: {partitions: 2}}]'),
            (6, 'limits.queues', queues(*[''] * 19)),
            (6, 'limits.subscriptions', subscriptions('queue: a', 'queue: b', 'queue: c')),
            (2, 'must differ', subscriptions('queue: q0')),
            (2, 'webhooks.allow', subscriptions('url: "http://127.0.0.1:9/"')),
            (3, 'No tenant', 'keys: [{tenant: missing}]'),
            (2, 'cannot belong', 'keys: [{tenant: shop, role: operator}]'),
            (2, 'pattern', 'keys: [{tenant: shop, queues: [a/b]}]'),
            (5, 'already belongs', 'keys: [{tenant: shop, certificate: CN=a}, {tenant: shop, certificate: CN=a, label: b}]')):
        runs = [apply(node, HEAD + 'tenants: [{tenant: first}]\n' + text, flag) for flag in ('--dry-run', '--yes')]
        checks.check(f'both runs fail: {error}', all(done.returncode == code and error in done.stderr for done in runs), runs)
    checks.check('before anything is changed', exported(node) == before)
    done = apply(node, HEAD + queues('partitions: 4', *[''] * 17))
    checks.check('a plan that just fits is applied', done.returncode == 0, done)


def own_key(node):
    keys = [json.loads(cli(node, 'key', 'create', '--role', 'operator', '--label', label, '--output', 'json').stdout)
            for label in 'ab']
    with open(node.scratch + '/own.key', 'w', encoding='utf-8') as file:
        file.write(keys[0]['token'])
    arguments, env = command_line(node, ['apply', '-f', '-', '--prune', '--yes'])
    done = subprocess.run(arguments, env={**env, 'BURROW_KEY_FILE': file.name}, input=HEAD + 'keys: []', capture_output=True,
                          text=True, timeout=60)
    checks.check('--prune deletes the key that it uses last', done.returncode == 0 and not exported(node)['keys'], done)


if __name__ == '__main__':
    with Node(arguments=['--shards', '4', '--limits-queues', '20', '--limits-subscriptions', '3']) as single:
        single.start()
        for case in formats, expiry, dry_runs, own_key:
            case(single)
    sys.exit(checks.finish())
