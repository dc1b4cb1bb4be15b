#!/usr/bin/env test/python
"""What /admin/v1 says of queues and messages, and the commands that show it. Prints `N passed, N failed`."""
import functools
import json
import random
import sys
import time

from support import waiting
from support.burrow_node import Checks, Client, Node
from support.cli_run import remote

MERGE = {'Content-Type': 'application/merge-patch+json'}
checks = Checks()
check = checks.check
wait = functools.partial(waiting.wait, seconds=20, interval=0.05)


def put(client, queue, count, begin='m'):
    for at in range(0, count, 100):
        messages = [{'id': f'{begin}{i}', 'body': f'body {i}'} for i in range(at, min(count, at + 100))]
        client.call('POST', f'/v1.0/{queue}/~messages', {'messages': messages})


def queues(client, admin):
    put(client, 'shop/orders', 250)
    put(client, 'bank/audit', 3)
    client.call('POST', '/v1.0/shop/orders?limit=50&hide=600')
    client.call('PATCH', '/v1.0/bank/audit/~settings', json.dumps({'paused': {'take': True}}), MERGE)

    def seen(query=''):
        return admin.call('GET', '/admin/v1/queues' + query).json()

    page = wait(lambda: (p := seen('?sort=visible'))['counts']['paused'] == 1 and p['sum']['claimed'] == 50 and p,
                'a survey with all')
    first = page['queues'][0]
    check('queues of all accounts come with their counts and rates',
          (first['account'], first['queue'], first['visible'], first['claimed']) == ('shop', 'orders', 200, 50)
          and first['per_second']['insert'] > 4 and first['per_second']['claim'] >= 0.8 and first['growth'] > 4, repr(first))
    check('a paused one is found', [q['queue'] for q in seen('?where=paused')['queues']] == ['audit'])
    check('and a growing one', [q['queue'] for q in seen('?where=growing')['queues']] == ['orders'])
    client.call('DELETE', '/v1.0/shop/orders?match_hidden=true')
    wait(lambda: seen()['sum']['visible'] == 3, 'a change of it in the next survey')
    points = admin.call('GET', '/admin/v1/history?span=900').json()
    check('the history has what was seen', points['series']['visible'][-1] == 3, repr(points)[:300])
    return seen


def messages(client, admin):
    client.call('PUT', '/v1.0/shop/kinds/plain?ttl=0', ('ä' * 300).encode(), {'Content-Type': 'text/plain'})
    client.call('PUT', '/v1.0/shop/kinds/bytes?ttl=0', b'\xff\x00')
    client.call('PUT', '/v1.0/shop/kinds/large?ttl=0', b'x' * 500_000)
    client.call('PUT', '/v1.0/shop/kinds/later?ttl=0&hide=900', b'x')
    client.call('POST', '/v1.0/shop/kinds?limit=1&hide=900')
    got = admin.call('GET', '/admin/v1/messages?account=shop&queue=kinds').json()
    by_id = {m['id']: m for m in got['messages']}
    check('each has its state', {k: m['state'] for k, m in by_id.items()} ==
          {'plain': 'claimed', 'bytes': 'visible', 'large': 'visible', 'later': 'delayed'}, repr(by_id))
    check('and a preview that is whole text, coded bytes, or none',
          (by_id['plain']['preview'], by_id['bytes']['preview'], by_id['large']['preview'], by_id['large']['size'])
          == ('ä' * 128, '/wA=', None, 500_000), repr(by_id)[:600])
    put(client, 'shop/long', 450)
    ids, after = [], 0
    while after is not None:
        page = admin.call('GET', f'/admin/v1/messages?account=shop&queue=long&limit=200&after={after}').json()
        ids += [m['id'] for m in page['messages']]
        after = page['next']
    check('pages follow each other', ids == [f'm{i}' for i in range(450)], f'{len(ids)} {ids[-3:]}')
    ids, after = [], 0
    for _ in range(2):
        query = f'account=shop&queue=long&order=newest&limit=2&after={after}'
        page = admin.call('GET', '/admin/v1/messages?' + query).json()
        ids += [m['id'] for m in page['messages']]
        after = page['next']
    check('the newest come first if asked for', ids == ['m449', 'm448', 'm447', 'm446'], repr(ids))
    found = admin.call('GET', '/admin/v1/messages?account=shop&queue=long&id=m44').json()
    check('ids are searched by their begin', len(found['messages']) == 11 and found['next'] is None, repr(found)[:300])


def why(client, admin):
    """Why a message is with no worker: all that keeps it back, and what comes first."""
    put(client, 'shop/why', 30)
    client.call('PUT', '/v1.0/shop/why/later?hide=900', b'x')

    def reasons(name):
        answer = admin.call('GET', f'/admin/v1/why?account=shop&queue=why&id={name}')
        return {r['reason']: r for r in answer.json()['reasons']}

    check('those that come first are counted', reasons('m12').get('others_first', {}).get('count') == 12
          and 'others_first' not in reasons('m0'), repr(reasons('m12')))
    check('and so is that nobody takes', 'nobody_takes' in reasons('m0'))
    client.call('POST', '/v1.0/shop/why?limit=10&hide=600')
    held = reasons('m3')
    check('a worker holds it', list(held) == ['claimed'] and held['claimed']['count'] == 1
          and held['claimed']['until'], repr(held))
    check('its time has not come', 'delayed' in reasons('later'))
    check('those that are held do not come first', reasons('m12')['others_first']['count'] == 2)
    client.call('PATCH', '/v1.0/shop/why/~settings',
                json.dumps({'paused': {'take': True}, 'max_claimed': 10, 'order': 'lifo'}), MERGE)
    check('taking is paused, and workers hold all that they may',
          {'taking_paused', 'claimed_max'} <= set(reasons('m12')))
    check('the newest comes first if the queue says so', reasons('m12')['others_first']['count'] == 17,
          repr(reasons('m12')))
    for name, status in (('', 400), ('none', 404)):
        got = admin.call('GET', f'/admin/v1/why?account=shop&queue=why&id={name}')
        check(f'id {name!r} is {status}', got.status == status, got.body)


def groups(client, admin):
    """In line behind others of its group: which one, and until when."""
    for mode in ({'groups': 'fifo'}, {'groups': 'fair', 'max_group_claimed': 1}):
        queue = 'steps-' + mode['groups']
        client.call('PATCH', f'/v1.0/shop/{queue}/~settings', json.dumps(mode), MERGE)
        messages = [{'id': f'{g}{i}', 'body': 'x', 'group': g} for i in range(3) for g in 'ab']
        client.call('POST', f'/v1.0/shop/{queue}/~messages', {'messages': messages})
        taken = client.call('POST', f'/v1.0/shop/{queue}?limit=1&hide=600&detail=full').json()[0]['id']

        def reasons(name, queue=queue):
            answer = admin.call('GET', f'/admin/v1/why?account=shop&queue={queue}&id={name}')
            return answer.json()['reasons']

        first = reasons('a2')[0]
        check(f'{queue}: a message waits for the one of its group that is claimed',
              (taken, first['reason'], first.get('message')) == ('a0', 'group_claimed', 'a0') and first['until'],
              repr((taken, reasons('a2'))))
        check(f'{queue}: another group waits for nobody', not [r for r in reasons('b0') if r['reason'] == 'group_claimed'],
              repr(reasons('b0')))
    held = admin.call('GET', '/admin/v1/takers?account=shop&queue=steps-fifo').json()
    check('what workers hold is known by claim, and from where they took it', held['total'] == 1
          and [(c['messages'], c['client']) for c in held['claims']] == [(1, '127.0.0.1')]
          and [(t['messages'], t['client']) for t in held['takers']] == [(1, '127.0.0.1')], repr(held))


def dead_letters(client, admin):
    rule = {'dead_letter': {'queue': 'mail-dead', 'max_claims': 1, 'expired': True}}
    client.call('PATCH', '/v1.0/shop/mail/~settings', json.dumps(rule), MERGE)
    put(client, 'shop/mail', 20)
    for m in client.call('POST', '/v1.0/shop/mail?limit=12&hide=600&detail=full').json():
        client.call('POST', f'/v1.0/shop/mail/{m["id"]}?hide=0')
    client.call('POST', '/v1.0/shop/mail?ttl=1')

    def groups(query='?account=shop'):
        return {(g['from'], g['reason']): g for g in admin.call('GET', '/admin/v1/dead' + query).json()['groups']}

    expected = {('mail', 'max_claims'): 12, ('mail', 'expired'): 8}
    wait(lambda: {k: g['count'] for k, g in groups().items()} == expected, 'both groups')
    check('dead letters come by source and reason', True)
    ids = groups('?account=shop&reason=expired&ids=true')[('mail', 'expired')]['ids']
    client.call('POST', '/v1.0/shop/mail-dead/~redrive', {'ids': ids})
    wait(lambda: ('mail', 'expired') not in groups(), 'one group to be moved back')
    check('a group is brought back by its ids', client.call('GET', '/v1.0/shop/mail/~stats').json()['visible'] == 8)
    # Most of these queues are alone on their shard, and empty once their message is dead.
    accounts = [f'post{i}' for i in range(8)]
    rule['dead_letter']['expired'] = False
    for account in accounts:
        client.call('PATCH', f'/v1.0/{account}/mail/~settings', json.dumps(rule), MERGE)
        client.call('PUT', f'/v1.0/{account}/mail/1', b'x')
        client.call('POST', f'/v1.0/{account}/mail?hide=600')
        client.call('POST', f'/v1.0/{account}/mail/1?hide=0')
    wait(lambda: set(accounts) <= {g['account'] for g in admin.call('GET', '/admin/v1/dead').json()['groups']},
         'dead letters of queues that hold nothing else')
    check('dead letters are found when nothing else is left', True)


def redrives(client, admin):
    """A group of dead letters goes back by itself, however many they are."""
    rule = {'dead_letter': {'queue': 'dead', 'max_claims': 1, 'expired': False}}
    for queue, count in (('far', 2300), ('near', 40)):
        client.call('PATCH', f'/v1.0/group/{queue}/~settings', json.dumps(rule), MERGE)
        put(client, f'group/{queue}', count, queue)
        for _ in range(0, count, 100):
            held = client.call('POST', f'/v1.0/group/{queue}?limit=100&hide=600&detail=full').json()
            client.call('POST', f'/v1.0/group/{queue}/~extend',
                        {'hide': 0, 'messages': [{'id': m['id'], 'receipt': m['receipt']} for m in held]})

    def visible(queue):
        return client.call('GET', f'/v1.0/group/{queue}/~stats').json()['visible']

    wait(lambda: visible('dead') == 2340, 'all to be dead')
    client.call('PUT', '/v1.0/group/dead/by-hand', b'x')

    def order(body, key=None):
        return client.call('POST', '/v1.0/group/dead/~redrive', body, {'Idempotency-Key': key} if key else None)

    told = order({'from': 'far', 'dry_run': True})
    check('a dry run counts a group', (told.status, told.json()) == (200, {'messages': 2300, 'skipped': 0, 'exact': True}),
          told.body)
    check('and changes nothing', visible('dead') == 2341)
    begun = order({'from': 'far', 'reason': 'max_claims', 'max_per_second': 100000}, 'k-1')
    place = begun.headers['location']
    again = order({'from': 'far', 'reason': 'max_claims', 'max_per_second': 100000}, 'k-1')
    check('its repeat is the same task', again.headers['location'] == place
          and again.headers.get('idempotency-replayed') == 'true', repr(again.headers))
    done = wait(lambda: (t := client.call('GET', place).json())['state'] != 'running' and t, 'the group to be moved', seconds=60)
    check('a group of thousands is moved by one order', (done['state'], done['moved'], visible('far'), visible('dead'))
          == ('done', 2300, 2300, 41), repr(done))
    tasks = client.call('GET', '/v1.0/group/dead/~tasks').json()
    check('which is one task', [t['task'] for t in tasks] == [done['task']], repr(tasks)[:500])
    place = order({'reason': 'max_claims', 'max_per_second': 1}).headers['location']
    wait(lambda: client.call('GET', place).json()['moved'], 'the first to be moved')
    ended = client.call('DELETE', place)
    check('it can be stopped', ended.status == 202 and ended.json()['state'] == 'cancelled', ended.body)
    wait(lambda: client.call('GET', place).json()['remaining'] > 0 and order({'to': 'else'}).status == 202, 'the rest to go on')
    wait(lambda: visible('dead') == 0, 'all to leave')
    wait(lambda: all(t['state'] != 'running' for t in client.call('GET', '/v1.0/group/dead/~tasks').json()), 'all to arrive')
    check('what was put there goes elsewhere', client.call('GET', '/v1.0/group/else/by-hand').status == 200)


def figures(client, admin):
    """What happened to messages, as counters; and what an account was refused."""
    load = admin.call('GET', '/admin/v1/load').json()['nodes'][0]['load']
    check('messages are counted by what happened to them', load['inserted'] > 5000 and load['taken'] > 2300
          and load['dead'] > 2340 and load['deleted'] > 0 and load['crossed_zones'] == 0, repr(load)[:700])
    client.call('PATCH', '/v1.0/tight/box/~settings', json.dumps({'max_messages': 1}), MERGE)
    refused = [client.call('PUT', f'/v1.0/tight/box/{i}?ttl=0', b'x').status for i in range(4)]
    seen = admin.call('GET', '/admin/v1/accounts?account=tight').json()['accounts'][0]
    check('an account has its refusals of the last hour', refused == [201, 429, 429, 429]
          and seen['refused'] == {'rights': 0, 'rate': 0, 'limit': 3} and not seen['suspended'], repr((refused, seen)))
    points = wait(lambda: [v for v in admin.call('GET', '/admin/v1/history?of=node:n1').json()['series']['memory'] if v],
                  'a point of the node')
    check('a node has a history', points[-1] > 1e6, repr(points))


def purge(client, admin):
    put(client, 'shop/old', 1200, 'old')
    client.call('PATCH', '/v1.0/shop/old/~settings', json.dumps({'require_receipt': True}), MERGE)
    time.sleep(5.2)
    put(client, 'shop/old', 30, 'new')
    order = {'account': 'shop', 'queue': 'old', 'older_than_s': 5}
    told = admin.call('POST', '/admin/v1/purge', {**order, 'dry_run': True}).json()
    check('a dry run counts', told['messages'] == 1200 and not told['begun'], repr(told))
    task = admin.call('POST', '/admin/v1/purge', order).json()['task']['task']

    def shown():
        return next(t for t in admin.call('GET', '/admin/v1/purge').json()['tasks'] if t['task'] == task)

    done = wait(lambda: shown()['state'] != 'running' and shown(), 'the purge to end')
    left = client.call('GET', '/v1.0/shop/old?detail=id').json()
    check('and the order removes what is old and nothing else', done['state'] == 'done' and done['removed'] == 1200
          and left == [f'new{i}' for i in range(30)], f'{done} {len(left)}')


def many_purges(client, admin):
    def tasks():
        return admin.call('GET', '/admin/v1/purge').json()['tasks']

    started = {}
    for batch in range(3):
        queues = [f'many{batch}-{i}' for i in range(20)]
        for queue in queues:
            put(client, f'purged/{queue}', 2, 'm')
        for queue in queues:
            task = admin.call('POST', '/admin/v1/purge', {'account': 'purged', 'queue': queue}).json()['task']
            started[task['task']] = task['started']
        wait(lambda: all(t['state'] != 'running' for t in tasks()), 'the purges to finish')
    # Purges that start on different shards within one millisecond can be listed in either order.
    listed = {t['task']: started.get(t['task']) for t in tasks()}
    check('the node lists its last 50 purges',
          len(started) == 60 and list(listed.values()) == sorted(started.values(), reverse=True)[:50],
          f'{listed} of {started}')
    check('each purge emptied its queue', {(t['state'], t['removed']) for t in tasks()} == {('done', 2)}, repr(tasks()))


def commands(node):
    burrow = functools.partial(remote, node, timeout=60)
    done = burrow('queue', 'list', '--all', '--sort', 'visible')
    check('queue list --all', done.returncode == 0 and 'GROWTH' in done.stdout and 'shop/long' in done.stdout,
          done.stdout + done.stderr)
    check('a flag without --all is refused', burrow('queue', 'list', '--sort', 'visible').returncode == 2)
    done = burrow('queue', 'dead', 'shop')
    check('queue dead', done.returncode == 0 and 'max_claims' in done.stdout, done.stdout + done.stderr)
    done = burrow('queue', 'redrive', 'shop/mail-dead', '--from', 'mail', '--reason', 'max_claims', '--dry-run')
    check('queue redrive --dry-run', done.returncode == 0 and '12 would move' in done.stdout, done.stdout + done.stderr)
    done = burrow('queue', 'redrive', 'shop/mail-dead', '--from', 'mail', '--reason', 'max_claims', '--wait')
    check('queue redrive --from', done.returncode == 0 and 'done: 12 moved' in done.stdout, done.stdout + done.stderr)
    done = burrow('tenant', 'usage', 'tight')
    check('tenant usage shows refusals', '3 limit' in done.stdout, done.stdout + done.stderr)
    done = burrow('queue', 'why', 'shop/why', 'm3')
    check('queue why', done.returncode == 0 and 'a worker has claimed it until' in done.stdout, done.stdout + done.stderr)
    done = burrow('queue', 'why', 'shop/steps-fifo', 'a1')
    check('queue why names the one before', 'it waits for a0 of its group, which is claimed until' in done.stdout, done.stdout)
    done = burrow('queue', 'takers', 'shop/steps-fifo')
    check('queue takers', done.returncode == 0 and done.stdout.count('127.0.0.1') == 2, done.stdout + done.stderr)
    done = burrow('queue', 'messages', 'shop/kinds', '--state', 'delayed')
    check('queue messages', done.returncode == 0 and 'later' in done.stdout and 'plain' not in done.stdout,
          done.stdout + done.stderr)
    for words in (('shop/orders',), ()):
        done = burrow('queue', 'history', *words, '--span', '5m')
        check(f'queue history {words}', done.returncode == 0 and '/s' in done.stdout.splitlines()[1],
              done.stdout + done.stderr)
    done = burrow('queue', 'purge', 'shop/long', '--older-than', '1h', '--dry-run')
    check('queue purge --older-than --dry-run', done.returncode == 0 and '0 messages' in done.stderr, done.stderr)
    check('without --yes it asks', burrow('queue', 'purge', 'shop/long', '--older-than', '0').returncode == 5)
    done = burrow('queue', 'purge', 'shop/long', '--older-than', '0', '--yes')
    check('queue purge --older-than', done.returncode == 0 and '450 removed' in done.stdout, done.stdout + done.stderr)
    done = burrow('audit', '--about', 'queue-purge')
    check('audit shows who ordered it', done.returncode == 0 and 'shop/long' in done.stdout, done.stdout + done.stderr)


def many(node):
    """A node that has just been started knows all of its queues, though nothing happens in them."""
    client = node.client()
    for i in range(4200):
        client.call('PUT', f'/v1.0/wide/q{i:04}/1?ttl=0', b'x')
    client.call('PATCH', '/v1.0/wide/q4199/~settings', json.dumps({'paused': {'take': True}}), MERGE)
    node.kill()
    node.start()
    admin = Client(node.admin)
    wait(lambda: admin.call('GET', '/admin/v1/queues?account=wide&where=paused').json().get('total') == 1,
         'the last of many queues to be known as paused')
    check('of many queues those with settings are looked into first', True)


def shard_sizes():
    """RocksDB's estimate for a memtable is random, so this writes enough to flush at least one WAL's worth to tables."""
    with Node(arguments=['--store-wal', '8MiB']) as node:
        node.start()
        client, admin, draw = node.client(), Client(node.admin), random.Random(1)
        for n in range(40):
            client.call('PUT', f'/v1.0/shop/large/{n}?ttl=0', draw.randbytes(500_000))

        def total():
            return sum(s['bytes'] for s in admin.call('GET', '/admin/v1/shards').json()['shards'])
        wait(lambda: total() > 7_000_000, 'the shards to report their size')
        check('shards report their approximate size', total() < 40_000_000, total())


shard_sizes()
with Node() as one:
    one.start()
    public, operator = one.client(), Client(one.admin)
    for step in (queues, messages, why, groups, dead_letters, redrives, figures, purge, many_purges):
        step(public, operator)
    commands(one)
    many(one)
sys.exit(checks.finish())
