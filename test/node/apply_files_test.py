#!/usr/bin/env test/python
"""What a file means: its numbers, pauses and references, who may apply it, and the files that settings name.

usage: apply_files_test.py [--full] [DRILL...]"""
import contextlib
import json
import pathlib
import sys
import tempfile
from typing import Any

from support.backup_drills import as_operator, call, fails, run_drills
from support.burrow_cluster import Cluster, Member
from support.burrow_node import Checks, Node
from support.cli_run import burrow, cli
from support.stand_in import StandIn
from support.waiting import eventually

HEAD = 'burrow_definitions: 1\n'
LARGE = 123456789012345678901234567890
checks = Checks()


def apply(node: Node | Member, text: str, *flags: str, **options: Any) -> Any:
    return cli(node, 'apply', '-f', '-', '--yes', *flags, stdin=text, **options)


def values(node: Node | Member) -> None:
    text = HEAD + f'''tenants:
- tenant: exact
  label: >
    two
    lines
queues: [{{queue: exact/news, settings: {{topic: true}}}}]
subscriptions: [{{source: exact/news, queue: copies, filter: {{id: [{LARGE}]}}}}]
schedules: [{{queue: exact/jobs, name: s, every: 1h, message: {{body: {{id: {LARGE}}}}}}}]
'''
    for number in LARGE, LARGE + 1:
        file = text.replace(str(LARGE), str(number))
        fails(checks, 'a file with large integers', apply(node, file), 0, 'applied')
        checks.equal('keeps their digits', (call(node, 'GET', 'exact/news/~subscriptions').json()[0]['filter'],
                                            call(node, 'GET', 'exact/jobs/~schedules').json()[0]['message']['body']),
                     ({'id': [number]}, {'id': number}))
        fails(checks, 'schedule show has them', cli(node, 'schedule', 'show', 'exact/jobs', 's'), 0, str(number))
        exported = cli(node, 'export').stdout
        checks.equal('and so does the export', exported.count(str(number)), 2)
        checks.equal('both match the node', [apply(node, one).stdout for one in (file, exported)], ['no changes\n'] * 2)
    checks.equal('a folded label', as_operator(node, 'export')['tenants'][0]['label'], 'two lines')
    done = cli(node, 'subscription', 'create', 'exact/news', '--queue', 'b', '--filter', '@-', stdin='{\n"a": [1],\n"b" [2]}')
    fails(checks, 'a syntax error in a filter', done, 2, 'line 3')
    for tool, file in (('ElasticMQ', 'include classpath("application.conf")\nqueues {\n  orders { }\n}\n'),
                       ('CloudFormation', 'Resources:\n  Q:\n    Type: AWS::SQS::Queue\n    Properties: {QueueName: !Ref N}\n'),
                       ('CloudFormation', '{"Resources": {"Q": {"Type": "AWS::SQS::Queue"}}}')):
        done = apply(node, file)
        fails(checks, f'a file of {tool}', done, 2, tool)
        fails(checks, 'gets an example that works', apply(node, done.stderr.split('\n', 1)[1], '--dry-run'), 0, 'create')


def pasted_templates() -> None:
    policy = '{RedrivePolicy: {deadLetterTargetArn: {"Fn::GetAtt": [Dead, Arn]}}}'
    topic = 'queues: [{queue: shop/news, sns: {}}]\n'
    subscription = 'subscriptions: [{source: shop/news, queue: jobs, sns: %s}]'
    with Node(arguments=['--shards=1']) as node:
        node.start()
        for file, code, advice in (
                ('queues: [{queue: shop/jobs, sqs: %s}]' % policy, 2, 'deadLetterTargetArn: orders-dead'),
                (topic + subscription % '{RedrivePolicy: {deadLetterTargetArn: !GetAtt Dead.Arn}}', 2, 'for a queue its name'),
                ('queues: [{queue: shop/jobs, sqs: {Tags: [{Key: a, Value: b}]}}]', 2, 'settings: {labels:'),
                ('queues: [{queue: shop/news, sns: {Tags: [{Key: a, Value: b}]}}]', 2, 'settings: {labels:'),
                ('queues: [{queue: shop/jobs, sqs: {FifoQueue: true}}]', 2, 'ends in .fifo'),
                (topic + subscription % '{Protocol: sqs}', 2, 'queue: NAME'),
                (subscription % '{}', 2, 'must be a topic. First declare'),
                (subscription % '{}', 2, '{queue: shop/news, sns: {}}')):
            fails(checks, f'{file!r} gets advice', apply(node, HEAD + file), code, advice)
        fails(checks, 'a function that 0.5.0 accepts only warns', apply(node, HEAD + topic + subscription % policy), 0, 'deadLetterTargetArn: orders-dead')


def pauses(node: Node | Member) -> None:
    def operator(verb: str) -> None:
        as_operator(node, 'queue', verb, 'held/q', '--take')
        as_operator(node, 'schedule', verb, 'held/q', 's')

    def paused() -> tuple[bool, bool]:
        return (call(node, 'GET', 'held/q/~settings').json()['paused']['take'],
                call(node, 'GET', 'held/q/~schedules/s').json()['paused'])
    apply(node, HEAD + 'queues: [{queue: held/q, settings: {paused: {insert: true}}}]\nschedules: [{queue: held/q, name: s, every: 1h}]')
    before = cli(node, 'export').stdout
    operator('pause')
    during = cli(node, 'export')
    exported = json.loads(during.stdout)
    fields = [item.pop('create_paused', None) for section in ('queues', 'schedules') for item in exported[section] if item['queue'] == 'held/q']
    checks.equal("an operator's pause adds only one field to an export", (fields, exported), (['take', True], json.loads(before)))
    fails(checks, 'which matches its own node', apply(node, during.stdout), 0, 'no changes')
    fails(checks, 'the pause is a difference', apply(node, before), 8, '--accept-pauses')
    fails(checks, 'which a flag accepts', apply(node, before, '--accept-pauses'), 0, 'stays paused')
    checks.equal('it stays', paused(), (True, True))
    fails(checks, 'the flag accepts nothing else', apply(node, HEAD + 'keys: [{role: monitor}]', '--accept-pauses'), 8, '--keys-to')
    operator('resume')
    checks.equal('the export does not pause again', (apply(node, during.stdout).returncode, paused()), (0, (False, False)))
    edited = json.loads(before)
    for schedule in edited['schedules']:
        schedule['paused'] = False
    for omitted, sort_keys in ('', False), ('', True), ('keys', True):
        as_operator(node, 'schedule', 'pause', 'held/q', 's')
        new = {name: value for name, value in edited.items() if name != omitted}
        old = {name: value for name, value in new.items() if name != 'revision'}
        fails(checks, 'an old export resumes nothing', apply(node, json.dumps(old, sort_keys=sort_keys)), 8, 'is ignored')
        done = apply(node, json.dumps(new, sort_keys=sort_keys))
        checks.equal('a new one does', (done.returncode, paused()[1]), (0, False))
    fails(checks, 'a later revision', apply(node, HEAD + 'revision: 2'), 2, 'line 2')


def moved_pauses(node: Node | Member) -> None:
    def definitions(of: Node | Member) -> list[Any]:
        exported = as_operator(of, 'export')
        return [item for section in ('queues', 'schedules') for item in exported[section] if item['queue'].startswith('moved/')]

    def paused_schedules() -> list[str]:
        return [one['name'] for one in as_operator(empty, 'schedule', 'list', 'moved') if one['paused']]
    apply(node, HEAD + """queues: [{queue: moved/half, settings: {paused: {insert: true}}}]
schedules: [{queue: moved/q, name: billing, every: 1h}, {queue: moved/q, name: reports, every: 1h}]""")
    for words in 'queue pause moved/q', 'queue pause moved/half --take', 'schedule pause moved/q billing', 'schedule pause moved --all --yes':
        as_operator(node, *words.split())
    file = cli(node, 'export').stdout
    with Node(arguments=['--shards', '2']) as empty:
        empty.start()
        fails(checks, 'an export is applied to an empty node', apply(empty, file), 0, 'paused for takes')
        checks.equal('its queue is paused', call(empty, 'GET', 'moved/q/~settings').json()['paused'], {'insert': True, 'take': True})
        checks.equal('and its schedules', paused_schedules(), ['billing', 'reports'])
        checks.equal("as an operator's pauses", definitions(empty), definitions(node))
        as_operator(empty, 'schedule', 'resume', '--all', '--yes')
        as_operator(empty, 'queue', 'resume', 'moved/q')
        fails(checks, 'the file does not pause again', apply(empty, file), 0, 'no changes')
        checks.equal('resume --all has left the pause by name', paused_schedules(), ['billing'])
        written = HEAD + 'queues: [{queue: moved/t, sns: {}}]\nschedules: [{queue: moved/t, name: typed, every: 1h, create_paused: yes}]'
        fails(checks, 'a wrong value', apply(empty, written.replace('yes', 'take')), 2, 'create_paused must be')
        apply(empty, written)
        checks.equal('the field can be written by hand', paused_schedules(), ['billing', 'typed'])
    for queue in 'q', 'half':
        cli(node, 'queue', 'delete', f'moved/{queue}', '--yes').check_returncode()


def references(node: Node | Member) -> None:
    arn = 'arn:aws:sqs:eu-west-1:123456789012:audit'
    apply(node, HEAD + 'queues: [{queue: shop/events, sns: {}}]')
    file = HEAD + f'''queues:
- {{queue: shop/audit}}
- {{queue: shop/jobs, sqs: {{RedrivePolicy: {{deadLetterTargetArn: failed, maxReceiveCount: 1}}}}}}
subscriptions:
- {{source: shop/events, queue: "{arn}"}}
- {{source: shop/events, queue: "http://queue.example/123456789012/jobs"}}
- source: shop/events
  sns: {{RawMessageDelivery: true}}
  queue: audti
schedules: [{{queue: shop/events, name: s, every: 1h}}]
'''
    expected = 'line 4: the dead-letter queue', 'line 6: shop/events is the SNS topic', 'line 10: the target', 'did you mean shop/audit?'
    for flags in ['--dry-run'], []:
        done = apply(node, file, '--prune', *flags)
        checks.check(f'references are reported with {flags}', done.returncode == 0 and all(text in done.stderr for text in expected), done)
    fails(checks, '--prune keeps the queues that they need', apply(node, file, '--prune'), 0, 'no changes')
    call(node, 'DELETE', 'shop/audti/~settings')
    done = apply(node, cli(node, 'export').stdout)
    checks.check('an export only warns of a deleted target',
                 (done.returncode, done.stdout, done.stderr.count('shop/audti')) == (0, 'no changes\n', 1), done)
    call(node, 'DELETE', 'shop/failed/~settings')
    fails(checks, 'a file written by hand creates deleted ones again', apply(node, file), 0, 'applied 2 changes')
    exported = as_operator(node, 'export')
    checks.equal('an ARN reads back', {one['queue'] for one in exported['subscriptions']}, {arn, 'jobs', 'audti'})
    checks.equal('the schedule is on the topic', exported['schedules'][0]['queue'], 'shop/events:topic')
    fails(checks, 'the export matches', apply(node, json.dumps(exported), '--prune'), 0, 'no changes')
    as_operator(node, 'topic', 'publish', 'shop/events', 'hello')
    checks.check('a message reaches every target', eventually(
        lambda: all(call(node, 'GET', f'shop/{name}/~stats').json()['visible'] == 1 for name in ('audit', 'jobs', 'audti'))))
    for value in 'a/b', '""', 'https://example.org/hook', '[a]':
        fails(checks, f'{value} is no name', apply(node, file.replace('audti', value)), 2, 'line 8' if value == '[a]' else 'line 10')
    twice = file + '---\nsubscriptions: [{source: shop/events, queue: audit}]'
    fails(checks, 'a target by name and by ARN', apply(node, twice, '--dry-run'), 0, f'{arn} is ignored')
    twin = HEAD + 'queues: [{queue: shop/events}]\nsubscriptions: [{source: shop/events, queue: audit}]'
    fails(checks, 'a declared source keeps its meaning', apply(node, twin, '--dry-run'), 0, 'shop/events -> queue audit')
    path = pathlib.Path(node.data).with_name('definitions')
    path.write_text(file + '---\nqueues: [{queue: shop/events, sns: {}}]')
    with Node(arguments=['--shards', '2', '--definitions', str(path)]) as other:
        other.start()
        checks.equal('--definitions resolves too', len(call(other, 'GET', 'shop/events:topic/~subscriptions').json()), 3)
        checks.check('and logs the same', eventually(lambda: all(text in other.log_tail(100_000) for text in expected)), other.log_tail())


def stable_sources(node: Node | Member) -> None:
    file = HEAD + """queues: [{queue: mall/orders, sns: {}}, {queue: mall/audit}]
subscriptions:
- {source: mall/orders, queue: audit}
"""
    apply(node, file, '--prune').check_returncode()
    key = str(pathlib.Path(node.data).with_name('remote'))  # operator.key is sent only to its own node
    cli(node, 'key', 'create', '--role', 'operator', '--out', key).check_returncode()
    with contextlib.closing(StandIn(node.admin, '')) as proxy:
        for read, code in ('prefix=', 0), ('/~subscriptions', 1), ('/~settings', 1), ('/v1.0/mall?', 1):
            proxy.rules = {read: 500}
            done = apply(node, file, '--prune', endpoint=proxy.url, key=key)
            checks.check(f'nothing is pruned if {read} fails', done.returncode == code and 'delete' not in done.stdout, done)
    call(node, 'PUT', 'mall/orders/~settings', {'retry_delay': 5})
    fails(checks, 'a later queue does not replace the topic', apply(node, file), 0, 'no changes')
    both = file + '- {source: "mall/orders:topic", queue: audit}'
    fails(checks, 'a file can subscribe to both', apply(node, both), 0, 'mall/orders -> queue audit')


def owner_files(node: Node | Member) -> None:
    apply(node, HEAD + '''tenants: [{tenant: shop}, {tenant: bank}]
queues: [{queue: bank/mail}, {queue: shop/wages}, {queue: shop/mail-old}, {queue: shop/mail-news, settings: {topic: true}},
         {queue: shop/mail-ruled, settings: {dead_letter: {queue: wages, max_claims: 1}}}]
subscriptions: [{source: shop/mail-news, queue: wages}]''')

    def access(name: str, *flags: str) -> dict[str, Any]:
        path = str(pathlib.Path(node.data).with_name(name))
        cli(node, 'key', 'create', 'shop', '--out', path, *flags).check_returncode()
        return {'key': path, 'endpoint': f'http://127.0.0.1:{node.http}'}
    owner, team = access('owner'), access('team', '--queue', 'mail*', '--queue', 'exact')
    file = HEAD + '''queues: [{queue: shop/mail, settings: {retry_delay: 5}}]
subscriptions: [{source: shop/exact, queue: mail}]
schedules: [{queue: shop/mail, name: s, every: 1h}]
'''
    fails(checks, 'a worker cannot apply', apply(node, file, '--dry-run', **access('worker', '--role', 'worker')), 4, 'error')
    before = as_operator(node, 'export')
    for extra, reason in (('queues: [{queue: bank/mail}]', 'account'), ('queues: [{queue: shop/wages}]', 'cannot manage'),
                          ('subscriptions: [{source: shop/mail, queue: wages}]', 'cannot manage'),
                          ('queues: [{queue: shop/mail-ruled}]', 'patterns'), ('keys: [{tenant: shop}]', 'operator')):
        fails(checks, f'refused: {extra}', apply(node, f'{file}---\n{extra}', '--prune', **team), 4, reason)
    checks.equal('before any change', as_operator(node, 'export'), before)
    fails(checks, 'an owner applies its file', apply(node, file, '--prune', **team), 0, 'applied 4 changes')
    fails(checks, 'once', apply(node, file, '--prune', **team), 0, 'no changes')
    after = as_operator(node, 'export')
    checks.equal('--prune stays inside the patterns', ([one['queue'] for one in after['queues']], len(after['subscriptions'])),
                 (['bank/mail', 'shop/mail', 'shop/mail-news', 'shop/mail-ruled', 'shop/wages'], 2))
    for options, invisible in (owner, 'bank'), (team, 'wages'):
        exported = cli(node, 'export', **options).stdout
        checks.check('its export has only its own', 'shop/exact' in exported and invisible not in exported, exported)
        fails(checks, 'and matches', apply(node, exported, '--prune', **options), 0, 'no changes')
    cli(node, 'queue', 'pause', 'shop/mail', **team).check_returncode()
    fails(checks, "an owner's export has its pause", cli(node, 'export', **team), 0, '"create_paused": true')
    cli(node, 'queue', 'resume', 'shop/mail', **team).check_returncode()
    hidden = 'queues: [{queue: shop/hr, sns: {}}]\nsubscriptions: [{source: shop/hr, queue: mail-hr, sns: {}}]'
    apply(node, HEAD + hidden).check_returncode()
    fails(checks, 'the target of a hidden topic stays', apply(node, file, '--prune', **team), 0, 'shop/mail-hr is kept')


def one_node() -> None:
    with Node(arguments=['--shards', '2']) as node:
        node.start()
        for case in values, pauses, moved_pauses, references, stable_sources:
            case(node)


def owners() -> None:
    with Node(arguments=['--shards', '2', '--auth', 'keys']) as node:
        node.start()
        owner_files(node)


def three_nodes() -> None:
    with tempfile.TemporaryDirectory() as directory:
        burrow('cert', 'ca', '--out', directory).check_returncode()
        for auth, cases in ('none', [values, pauses, moved_pauses, references, stable_sources]), ('keys', [owner_files]):
            with Cluster(arguments=['--shards', '2', '--auth', auth, '--secret-key-file', f'{directory}/secret-keys']) as cluster:
                cluster.form()
                cluster.wait(cluster.settled, 120, 'three voters')
                for case in cases:
                    case(cluster[1])


def named_files() -> None:
    pipeline_code = 2 if pathlib.Path('/var/lib/burrow').exists() else 0
    with tempfile.TemporaryDirectory() as directory:
        def config_check(text: str, *flags: str) -> Any:
            pathlib.Path(directory, 'conf').write_text(text + '\n')
            return burrow('config', 'check', 'conf', *flags, cwd=directory)
        for words in ('server', 'localhost'), ('ca',), ('node', 'n1', '--ca', '.'):
            burrow('cert', *words, '--out', '.', cwd=directory).check_returncode()
        pathlib.Path(directory, 'broken').write_text('[{\n')
        pathlib.Path(directory, 'issuers').write_text('[]\n')
        pathlib.Path(directory, 'queues').write_text(HEAD)
        for text, valid in (('http = https://127.0.0.1:0\ntls.key = http.key\ntls.certificate = ', 'http.pem'),
                            ('cluster = 127.0.0.1:7700\ncluster_ca = ca.pem\ncluster_key = n1.key\ncluster_certificate = ', 'n1.pem'),
                            ('auth = keys,oidc\nsecret_key_file = secret-keys\noidc.issuers = ', 'issuers'),
                            ('secret_key_file = ', 'secret-keys'), ('webhooks.ca = ', 'ca.pem'), ('definitions = ', 'queues')):
            fails(checks, f'{valid} is valid', config_check(text + valid), 0, 'valid')
            for name in 'missing', 'broken':
                fails(checks, f'but not if it is {name}', config_check(text + name), 2, name)
            fails(checks, 'unless files are skipped', config_check(text + 'missing', '--skip-files'), 0, 'valid')
            fails(checks, 'a pipeline lacks its directory', config_check(text + 'absent/file'), pipeline_code, 'absent/file')
            fails(checks, 'a node must have it', config_check(f'data = .\n{text}absent/file'), 2, 'absent/file')
        fails(checks, 'another missing file stays an error', config_check('tls.key = absent/key\ntls.certificate = missing'), 2, 'missing')
        pathlib.Path(directory, 'issuers').write_text('[{name: corp, url: "https://id.example", audience: burrow, ca: absent/ca}]')
        fails(checks, 'the file of an issuer', config_check('auth = keys,oidc\nsecret_key_file = secret-keys\noidc.issuers = issuers'),
              pipeline_code, 'absent/ca')
        fails(checks, 'a file for backups', config_check(f'backup.key_file = {directory}/missing'), 0, 'warning: backup.key_file')


if __name__ == '__main__':
    sys.exit(run_drills(checks, [one_node, owners, named_files, pasted_templates], [three_nodes]))
