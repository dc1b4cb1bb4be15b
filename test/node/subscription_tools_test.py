#!/usr/bin/env test/python
"""`burrow subscription`, subscriptions in `export` and `apply`, and that every kind of restore pauses them.

Every URL is that of a receiver which this test has started on loopback.
"""
import json
import os
import stat
import sys

from support.backup_drills import call
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, Checks, Node
from support.cli_run import cli
from support.manual_pages import read, run as run_program
from support.waiting import wait
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

ARGUMENTS = ['--shards', '4', *ALLOW_RECEIVER]
CREDENTIAL = 'Bearer do-not-show'
checks = Checks()


def run(node, *words, stdin=''):
    done = cli(node, *words, stdin=stdin)
    assert done.returncode == 0, done
    return done.stdout


def subscription(node, *words, stdin=''):
    return json.loads(run(node, 'subscription', *words, '--output', 'json', stdin=stdin))


def shown(node, one):
    return subscription(node, 'show', f'{one["account"]}/{one["source"]}', one['id'])


def exported(node):
    return json.loads(run(node, 'export'))


def apply(node, definitions, *flags):
    return cli(node, 'apply', '-f', '-', '--yes', *flags, stdin=json.dumps(definitions))


def create_and_list(node, receiver):
    """Returns the webhook."""
    checks.check('an empty list is no error', subscription(node, 'list') == subscription(node, 'list', 'shop/orders') == [])
    text = run(node, 'subscription', 'create', 'shop/orders', '--url', receiver.url('/erp'), '--dead-letter', 'failed',
               '--header', f'Authorization: {CREDENTIAL}', '--max-attempts', '5')
    checks.check("create shows the secret, but no header's value", 'whsec_' in text and CREDENTIAL not in text, text)
    hook, = subscription(node, 'list', 'shop/orders')
    checks.check('the flags arrive, and the secret is not shown again', 'secret' not in hook and
                 (hook['dead_letter'], hook['max_attempts'], hook['headers']) == ('failed', 5, {'Authorization': CREDENTIAL}), hook)
    subscription(node, 'create', 'shop/orders', '--queue', 'audit', '--ttl', '2h')
    subscription(node, 'create', 'bank/a@b ü?', '--queue', 'c&d', '--paused')
    run(node, 'queue', 'settings', 'shop/orders@' + 'a' * 26, 'max_body=9')
    sizes = [len(subscription(node, 'list', *scope)) for scope in ([], ['shop'], ['bank'], ['bank/a@b ü?'], ['shop/audit'])]
    checks.check('list finds the subscriptions of empty queues in each scope', sizes == [3, 2, 1, 1, 0], sizes)
    ids = run_program(BINARY, 'completion', 'candidates', '--', '--endpoint', f'http://127.0.0.1:{node.admin}',
                      'subscription', 'show', 'shop/orders', '').stdout.split()
    checks.check('the shell completes their ids', len(ids) == 2 and hook['id'] in ids, ids)
    return hook


def operate(node, receiver, hook):
    name = ('shop/orders', hook['id'])
    checks.check('pause reports the new state', subscription(node, 'pause', *name)['paused'])
    run(node, 'queue', 'put', 'shop/orders', 'first')
    line, = (line.split() for line in run(node, 'subscription', 'list', 'shop').splitlines() if hook['id'] in line)
    checks.check('the list shows the state and the backlog', line == [*name, 'paused', '1', '-', receiver.url('/erp')], line)
    subscription(node, 'resume', *name)
    request, = receiver.wait(1, '/erp')
    checks.check('resume delivers the backlog', (request.body, request.headers['authorization']) == (b'first', CREDENTIAL))
    wait(lambda: shown(node, hook)['last_attempt'], 'the last attempt')
    checks.check('show has the last status', 'Z: 204\n' in run(node, 'subscription', 'show', *name))

    path = node.scratch + '/hook.secret'
    rotated = subscription(node, 'rotate', *name, '--out', path)
    checks.check('rotate --out writes the secret only to a private file', 'secret' not in rotated and
                 read(path).startswith('whsec_') and stat.S_IMODE(os.stat(path).st_mode) == 0o600, rotated)
    own = 'whsec_' + 'QUJD' * 8
    checks.check('--secret-file sets a secret', subscription(node, 'rotate', *name, '--secret-file', '-', stdin=own + '\n')['secret'] == own)

    other = subscription(node, 'create', 'shop/mail', '--url', receiver.url('/old'), '--dead-letter', 'x', '--header', 'A: b', '--ttl', '1h')
    changed = subscription(node, 'set', 'shop/mail', other['id'], '--url', receiver.url('/new'), '--dead-letter', '', '--header', '', '--ttl', '0')
    checks.check('set changes and removes values',
                 [changed[field] for field in ('url', 'dead_letter', 'headers', 'expires')] == [receiver.url('/new'), None, {}, None], changed)
    unasked = cli(node, 'subscription', 'delete', 'shop/mail', other['id'])
    checks.check('delete needs a confirmation', unasked.returncode == 5 and shown(node, other), unasked)
    run(node, 'subscription', 'delete', 'shop/mail', other['id'], '--yes')
    checks.check('and then deletes', subscription(node, 'list', 'shop/mail') == [])


def dead_letters(node, receiver):
    receiver.replies['/down'] = 503
    hook = subscription(node, 'create', 'shop/mail', '--url', receiver.url('/down'), '--dead-letter', 'dead', '--max-attempts', '1')
    run(node, 'queue', 'put', 'shop/mail', 'letter')
    wait(lambda: shown(node, hook)['last_attempt'] and cli(node, 'queue', 'peek', 'shop/dead').returncode == 0, 'the dead letter')
    line = run(node, 'subscription', 'list', 'shop/mail', '--no-headers').split()
    checks.check('the list shows a failing webhook', (line[2], line[4]) == ('failing', '503'), line)
    receiver.replies['/down'] = 204
    run(node, 'queue', 'redrive', 'shop/dead', '--wait')
    checks.check('a redrive sends its dead letters again', receiver.wait(2, '/down')[1].body == b'letter')
    run(node, 'subscription', 'delete', 'shop/mail', hook['id'], '--yes')


def mistakes(node, receiver, hook):
    url, missing = receiver.url('/erp'), '0' * 26
    before = exported(node)
    for code, text, *words in (
            (2, 'either --url', 'create', 'shop/orders'),
            (2, 'either --url', 'create', 'shop/orders', '--url', url, '--queue', 'x'),
            (2, 'needs --url', 'create', 'shop/orders', '--queue', 'x', '--dead-letter', 'y'),
            (2, 'ACCOUNT/QUEUE', 'create', 'orders', '--queue', 'x'),
            (2, 'NAME: VALUE', 'create', 'shop/x', '--url', url, '--header', 'no colon'),
            (2, 'header', 'create', 'shop/x', '--url', url, '--header', 'A: b\r\nC: d'),
            (2, '--max-attempts must be 1 to 1000', 'create', 'shop/x', '--url', url, '--max-attempts', '0'),
            (2, 'cannot be read', 'create', 'shop/x', '--url', url, '--secret-file', node.scratch + '/missing'),
            (5, hook['id'], 'create', 'shop/orders', '--url', url),
            (5, 'exists; choose a new file', 'create', 'shop/x', '--url', url, '--out', node.scratch + '/hook.secret'),
            (2, 'without ACCOUNT/', 'create', 'shop/x', '--queue', 'shop/audit'),
            (2, '--out', 'create', 'shop/x', '--url', url, '--out', node.scratch + '/missing/secret'),
            (2, 'nothing to change', 'set', 'shop/orders', hook['id']),
            (2, 'ID is empty', 'delete', 'shop/orders', '', '--yes'),
            (2, 'or --all', 'pause', 'shop/orders'),
            (2, 'or --all', 'pause', 'shop/orders', hook['id'], '--all'),
            (2, 'ACCOUNT is empty', 'pause', '', '--all', '--yes'),
            (5, 'pass --yes', 'pause', '--all'),
            *((3, 'subscription', verb, 'shop/orders', missing, '--yes') for verb in ('show', 'pause', 'rotate', 'delete'))):
        done = cli(node, 'subscription', *words)
        checks.check(f'{words[0]} exits with {code}: {text}', done.returncode == code and text in done.stderr.replace('Header', 'header'), done)
    checks.check('none of these changed anything', exported(node) == before)


def without_expiry(definitions):
    return [{**one, 'expires': bool(one['expires'])} for one in definitions['subscriptions']]


def export_and_apply(source, target, receiver):
    text = run(source, 'export')
    wanted = json.loads(text)
    checks.check('the export has subscriptions, but no secret', len(wanted['subscriptions']) == 3 and
                 'whsec_' not in text and CREDENTIAL not in text, text)
    checks.check('it has no delivery queue, but a queue with a similar name',
                 [one['queue'] for one in wanted['queues']] == ['shop/orders@' + 'a' * 26], wanted['queues'])
    checks.check('a node matches its own export', apply(source, wanted, '--prune').stdout == 'no changes\n')

    dry = apply(target, wanted, '--dry-run')
    checks.check('a dry run only shows the plan', 'shop/orders -> queue audit' in dry.stdout and not subscription(target, 'list'), dry)
    first = apply(target, wanted, '--keys-to', target.scratch)
    checks.check("a webhook is not created without its header's value",
                 first.returncode == 8 and 'header Authorization' in first.stderr and len(subscription(target, 'list')) == 2, first)
    complete = json.loads(text.replace('"Authorization": null', f'"Authorization": "{CREDENTIAL}"'))
    checks.check('nor without a place for its secret', '--keys-to' in apply(target, complete).stderr)
    created, again = (apply(target, complete, '--keys-to', target.scratch) for _ in range(2))
    checks.check('the copy matches', created.returncode == 0 and without_expiry(exported(target)) == without_expiry(wanted), created)
    checks.check('a second run changes nothing', (again.returncode, again.stdout) == (0, 'no changes\n'), again)
    hook, = (one for one in subscription(target, 'list', 'shop') if one['url'])
    checks.check('its secret is in a file', read(f'{target.scratch}/{hook["id"]}.secret').startswith('whsec_'))

    item = {'source': 'shop/orders', 'url': receiver.url('/erp'), 'headers': {'Authorization': None, 'X-Site': 'b'}, 'paused': True}
    changed = apply(target, {'burrow_definitions': 1, 'subscriptions': [item]})
    now = shown(target, hook)
    checks.check('a change keeps the id and the omitted value, and resets omitted fields',
                 (now['headers'], now['dead_letter'], now['max_attempts'], now['paused']) ==
                 ({'Authorization': CREDENTIAL, 'X-Site': 'b'}, None, 30, True), (changed, now))
    checks.check('nothing is deleted', len(subscription(target, 'list')) == 3)
    moved = apply(target, {'burrow_definitions': 1, 'subscriptions': [{**item, 'url': receiver.url('/new')}]}, '--prune', '--dry-run')
    checks.check('--prune keeps a webhook whose replacement cannot be created', moved.returncode == 8 and '/erp' not in moved.stdout, moved)
    pruned = apply(target, {'burrow_definitions': 1, 'subscriptions': [{**item, 'paused': False}]}, '--prune')
    checks.check('--prune deletes the others, and apply resumes nothing', pruned.returncode == 8 and
                 [(one['id'], one['paused']) for one in subscription(target, 'list')] == [(hook['id'], True)], pruned)


def subscribe_both_kinds(node, receiver, path):
    subscription(node, 'create', 'mall/orders', '--url', receiver.url(path))
    subscription(node, 'create', 'mall/orders', '--queue', 'audit')


def check_restored(kind, node, receiver, path, account='mall'):
    """The restored subscriptions collect a message, and deliver it only once they are resumed."""
    run(node, 'queue', 'put', f'{account}/orders', kind)
    restored = subscription(node, 'list', account)
    checks.check(f'{kind}: subscriptions are paused and keep their copies',
                 [(one['paused'], one['backlog']['visible']) for one in restored] == [(True, 1)] * 2, restored)
    checks.check(f'{kind}: resume --all resumes them', len(subscription(node, 'resume', account, '--all', '--yes')) == 2)
    copied = run(node, 'queue', 'take', f'{account}/audit', '--wait', '30', '--ack', '--body')
    wait(lambda: any(request.body == kind.encode() for request in receiver.wait(1, path)), 'the webhook')
    checks.check(f'{kind}: both then deliver', copied == kind + '\n', copied)


def restore_single_node(node, receiver):
    subscribe_both_kinds(node, receiver, '/single')
    run(node, 'backup', 'create', node.scratch + '/backup')
    with Node(arguments=ARGUMENTS) as copy:
        done = cli(node, 'restore', '--from', node.scratch + '/backup', '--data', copy.data)
        checks.check('restore says how to resume', done.returncode == 0 and 'subscription resume --all' in done.stderr, done)
        copy.start()
        check_restored('single node', copy, receiver, '/single')
    checks.check('the original is not paused', not any(one['paused'] for one in subscription(node, 'list', 'mall')))


def restore_cluster_and_tenant(receiver):
    with Cluster(3, ARGUMENTS) as old, Cluster(1, ARGUMENTS) as new:
        old.form()
        old.wait(old.settled, 90, 'the cluster')
        call(old[0], 'PUT', 'mall/orders/~settings', {'default_ttl': 3600})
        subscribe_both_kinds(old[0], receiver, '/cluster')
        backups = old.directory + '/backups'
        run(old[1], 'backup', 'create', backups)
        run(old[2], 'restore', '--from', backups, '--tenant', 'mall', '--as', 'mall2')
        check_restored('one tenant', old[2], receiver, '/cluster', 'mall2')
        run(new[0], 'restore', '--from', backups, '--data', new[0].data)
        new.grow()
        check_restored('cluster', new[0], receiver, '/cluster')


def main():
    with Receiver() as receiver:
        with Node(arguments=ARGUMENTS) as node, Node(arguments=ARGUMENTS) as other:
            node.start()
            other.start()
            hook = create_and_list(node, receiver)
            operate(node, receiver, hook)
            dead_letters(node, receiver)
            mistakes(node, receiver, hook)
            export_and_apply(node, other, receiver)
            restore_single_node(node, receiver)
        restore_cluster_and_tenant(receiver)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
