#!/usr/bin/env test/python
"""A queue without settings discards nothing, and its defaults do what their names say.

usage: defaults_test.py [--full] [CASE...]     --full uses three nodes, where the queues lie on different shards
"""
import json
import sys

from support import old_data
from support.backup_drills import metric
from support.burrow_cluster import Cluster
from support.burrow_node import Client, Node, operator_token
from support.cases import run_cases
from support.cli_run import cli
from support.waiting import eventually, wait
from support.webhook_receiver import Receiver

FLAGS = ['--shards=4', '--webhooks-allow=127.0.0.1']
FOUR_DAYS = 345_600
TRACES = [f'00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b{n}-01' for n in (1, 2)]


class Shop:
    def __init__(self, node):
        self.node = node

    def call(self, method, path, body=None, headers=None):
        return self.node.client().call(method, '/v1.0/shop/' + path, body, headers)

    def change(self, method, path, body=None, headers=None):
        response = self.call(method, path, body, headers)
        assert response.status < 300, (path, response.status, response.body)
        return response

    def messages(self, queue):
        return self.change('GET', queue + '?match_hidden=true&detail=full&on_empty=200').json()

    def arrivals(self, queue, count=1):
        return wait(lambda: len(found := self.messages(queue)) == count and found, f'{count} messages in {queue}')

    def claim(self, queue, query='hide=600', **headers):
        return self.change('POST', f'{queue}?{query}&limit=1&wait=20&detail=full', None, headers).json()[0]

    def settle(self, queue, job, outcome, path='~settle', **fields):
        entry = {'id': job['id'], 'receipt': job['receipt'], 'outcome': outcome, **fields}
        return self.change('POST', f'{queue}/{path}', {'messages': [entry]}).json()['results'][0]

    def subscribe(self, source, **options):
        return f"{source}@{self.change('POST', source + '/~subscriptions', options).json()['id']}"

    def setting(self, queue, name):
        return self.change('GET', queue + '/~settings').json()[name]

    def ttl_of_insert(self, path):
        return int(self.change('PUT', path, 'x').headers['burrow-ttl'])


def no_expiry(checks, shop):
    checks.equal('a message has no ttl', (shop.ttl_of_insert('plain/a'), shop.setting('plain', 'default_ttl')), (0, 0))
    checks.equal('unless it asks for one', shop.ttl_of_insert('plain/b?ttl=60'), 60)
    shop.change('PUT', 'ruled/~settings', {'dead_letter': {'queue': 'letters', 'max_claims': 1}})
    shop.change('PUT', 'ruled/a?ttl=60', 'x')
    shop.settle('ruled', shop.claim('ruled'), 'retry')
    checks.equal('nor has a dead letter', shop.arrivals('letters')[0]['expires'], None)
    shop.change('POST', 'letters/~redrive', {})
    checks.equal('nor a redriven one', shop.arrivals('ruled')[0]['expires'], None)
    shop.change('PUT', 'timed/~schedules/often', {'every': 3600, 'message': {'body': 'x'}})
    shop.change('POST', 'timed/~schedules/often/~run')
    checks.equal("nor a schedule's message", shop.messages('timed')[0]['expires'], None)


def originals(checks, shop):
    shop.subscribe('feed', queue='archive')
    checks.equal('an original that only feeds subscriptions has four days', shop.ttl_of_insert('feed/a'), FOUR_DAYS)
    checks.equal('its copy has no ttl', shop.arrivals('archive')[0]['expires'], None)
    checks.equal('nor has a message without copies', shop.ttl_of_insert('feed/alone?copies=false'), 0)
    shop.change('DELETE', 'feed/alone')
    checks.equal('a cancellation is no take', shop.ttl_of_insert('feed/b'), FOUR_DAYS)
    shop.change('PUT', 'feed/own?ttl=900', 'x')
    shop.settle('feed', shop.claim('feed'), 'done')
    checks.equal('the first take keeps the other originals', [one['expires'] is None for one in shop.messages('feed')], [True, False])
    shop.change('DELETE', 'feed?match_hidden=true')
    checks.equal('and later ones, also after a purge', shop.ttl_of_insert('feed/c'), 0)


def rejections(checks, shop):
    names = [(f'job{n}', f'job{n}-dead') for n in range(4)] + [('mail.fifo', 'mail-dead.fifo'), ('a-dead', 'a-dead-dead')]
    for (queue, target), path in zip(names, ['~settle', '~ack'] * 3):
        shop.change('PUT', queue + '/a?ttl=60', 'x')
        shop.settle(queue, shop.claim(queue), 'reject', path, error='invalid')
        letter = shop.arrivals(target)[0]
        checks.equal(f'{path} rejects from {queue} into {target}',
                     (letter['dead_letter']['reason'], letter['last_error']['text'], letter['expires'], shop.messages(queue)),
                     ('rejected', 'invalid', None, []))
    cli(shop.node, 'queue', 'dead', 'shop')
    shop.change('PUT', 'recent/a', 'x')
    shop.settle('recent', shop.claim('recent'), 'reject')
    shop.arrivals('recent-dead')
    checks.check('the view finds a new dead letter', 'recent-dead' in cli(shop.node, 'queue', 'dead', 'shop').stdout)
    checks.equal('no setting is stored', shop.call('PUT', 'job0/~settings', {}, {'If-None-Match': '*'}).status, 201)
    shop.change('POST', 'job0-dead/~redrive', {})
    checks.equal('a redrive returns the job', shop.arrivals('job0')[0]['id'], 'a')
    longest = 'q' * 255
    shop.change('PUT', longest + '/a', 'x')
    checks.equal('without a name for the target, the job stays', shop.settle(longest, shop.claim(longest), 'reject')['status'], 409)


def failing_webhooks(checks, shop, is_finalized=True):
    with Receiver() as receiver:
        receiver.replies['/down'] = 500
        for source, options, is_kept in ('hooks', {}, is_finalized), ('limited', {'max_backlog': 10}, False):
            delivery = shop.subscribe(source, url=receiver.url('/down'), max_attempts=1, **options)
            shop.change('PUT', source + '/a', 'x')
            wait(lambda: not shop.messages(delivery), 'the last attempt')
            letters = shop.arrivals(source + '-dead', int(is_kept)) if is_kept else shop.messages(source + '-dead')
            checks.equal(f'after the last attempt of {source}', [(one['body'], one['expires']) for one in letters], [('x', None)] * is_kept)
            receiver.replies['/down'] = 204
            receiver.forget('/down')
            if is_kept:
                shop.change('POST', source + '-dead/~redrive', {})
                checks.equal('a redrive delivers it', receiver.wait(1, '/down')[0].body, b'x')
            receiver.replies['/down'] = 500


def counts_of_failures(node):
    return [metric(node, f'burrow_webhook_given_up_total{{action="{action}"}}') for action in ('dead_letter', 'dropped')]


def repeated_ids(checks, shop):
    def is_visible_after(queue, claim, query='', **headers):
        shop.change('PUT', queue + '/a', 'old')
        shop.change('POST', f'{queue}?hide=600&{claim}')
        shop.change('PUT', f'{queue}/a?{query}', 'new', headers)
        return shop.call('GET', queue).status == 200

    shop.change('PUT', 'again/a', 'old')
    job = shop.claim('again')
    shop.change('POST', 'again/~messages', {'messages': [{'id': 'a', 'body': 'new'}]})
    checks.equal('a repeated id waits for the running job', shop.call('GET', 'again').status, 404)
    shop.settle('again', job, 'done')
    checks.equal('and runs after it', shop.claim('again')['body'], 'new')
    shop.change('PUT', 'steps/a', 'first')
    shop.change('PUT', 'steps/a', 'second', {'Burrow-Receipt': shop.claim('steps')['receipt']})
    checks.equal("a worker's own PUT does not wait", shop.call('GET', 'steps').status, 200)
    checks.check('a PUT waits too', not is_visible_after('put', 'detail=full'))
    checks.check('a claim without receipts is replaced', is_visible_after('classic', 'detail=all'))
    checks.check('so is any with if_claimed=replace', is_visible_after('forced', 'detail=full', 'if_claimed=replace'))
    checks.check('and one of another group', is_visible_after('moved', 'detail=full', **{'Burrow-Group': 'other'}))


def fifo_names(checks, shop):
    for n, (first, groups) in enumerate((({'retry_delay': 5}, 'fifo'), ({'groups': None}, 'none'), ({'priorities': 3}, 'none'))):
        shop.change('PUT', f'first{n}.fifo/~settings', first)
        shop.change('PUT', f'first{n}.fifo/~settings', {'retry_delay': 6})
        checks.equal(f'after the first settings {first}', shop.setting(f'first{n}.fifo', 'groups'), groups)
    refused = shop.call('PUT', 'first0.fifo/~settings', {'priorities': 3})
    checks.check('a PUT cannot lose the order silently', refused.status == 400 and b'/groups' in refused.body, refused.body)
    for name in 'a', 'b':
        shop.change('PUT', 'sent.fifo/' + name, 'x', {'Burrow-Group': 'one'})
    shop.claim('sent.fifo')
    checks.equal('a grouped message orders a new queue', shop.call('POST', 'sent.fifo?hide=60').status, 404)
    checks.equal('and counts as its first settings if others would lose the order',
                 shop.call('PUT', 'sent.fifo/~settings', {'priorities': 10}, {'If-None-Match': '*'}).status, 412)
    checks.equal('which can still be created', shop.call('PUT', 'sent.fifo/~settings', {}, {'If-None-Match': '*'}).status, 201)
    queues = [{'queue': 'shop/file.fifo', 'settings': {'groups': None}}, {'queue': 'shop/lifo.fifo', 'settings': {'order': 'lifo'}}]
    file = json.dumps({'burrow_definitions': 1, 'queues': queues})
    done = cli(shop.node, 'apply', '-f', '-', '--yes', stdin=file)
    checks.equal('apply keeps an unordered one', (done.returncode, shop.setting('file.fifo', 'groups')), (0, 'none'))


def priorities(checks, shop):
    for name in 'a', 'b':
        shop.change('PUT', 'urgent/' + name, 'x')
    cursor = shop.call('GET', 'urgent?limit=1').headers['burrow-cursor']
    checks.check('a priority is not lowered', 'burrow-warning' not in shop.change('PUT', 'urgent/c?priority=9', 'x').headers)
    checks.equal('a cursor stays valid', shop.call('GET', f'urgent?limit=1&cursor={cursor}').json()[0]['id'], 'b')
    checks.equal('it is taken first', shop.claim('urgent')['id'], 'c')
    shop.change('PUT', 'urgent/~settings', shop.change('GET', 'urgent/~settings').json())
    checks.equal('writing the settings back changes nothing', shop.setting('urgent', 'priorities'), None)
    shop.change('PATCH', 'urgent/~settings', {'priorities': 1})
    checks.check('one level lowers it', 'priority-lowered' in shop.change('PUT', 'urgent/d?priority=9', 'x').headers['burrow-warning'])


def delayed_copies(checks, shop):
    with Receiver() as receiver:
        deliveries = [shop.subscribe('later', url=receiver.url(path)) for path in ('/one', '/two')]
        for name in 'cancelled', 'replaced', 'early', 'kept':
            shop.change('PUT', f'later/{name}?hide=3600', name)
        changes = [shop.change('DELETE', 'later/cancelled'), shop.change('PUT', 'later/replaced?hide=3600', 'second'),
                   shop.change('PUT', 'later/replaced?hide=3600', 'third'), shop.change('POST', 'later/early?hide=0')]
        checks.check('nothing warns of copies', not any('burrow-warning' in one.headers for one in changes))
        for path, delivery in zip(('/one', '/two'), deliveries):
            checks.equal('a rescheduled message is delivered', receiver.wait(1, path)[0].body, b'early')
            checks.equal('a cancellation and a replacement reach the copies', [one['body'] for one in shop.arrivals(delivery, 2)], ['kept', 'third'])
        shop.change('PUT', 'later/chosen?hide=3600', 'x')
        done = cli(shop.node, 'queue', 'purge', 'shop/later', '--id', 'chosen', '--yes')
        checks.equal('the CLI cancels them too', (done.returncode, len(shop.messages(deliveries[0]))), (0, 2))
        shop.subscribe('later', queue='elsewhere')
        shop.change('PUT', 'later/both?hide=3600', 'x')
        checks.check('a copy for a queue remains', 'copies-remain' in shop.change('DELETE', 'later/both').headers['burrow-warning'])
        shop.change('PUT', 'later/both?hide=3600', 'x')
        checks.check('as the CLI says', 'still deliver' in cli(shop.node, 'queue', 'purge', 'shop/later', '--id', 'both', '--yes').stderr)
        shop.change('DELETE', 'later?match_hidden=true')
        checks.equal('a purge leaves the copies alone', len(shop.messages(deliveries[0])), 2)


def many_delayed_copies(checks, shop):
    deliveries = [shop.subscribe('many', url=f'http://127.0.0.1:1/{n}', paused=True) for n in range(20)]
    for _ in range(20):
        shop.change('POST', 'many/~messages?hide=3600', {'messages': [{'body': 'remind'}] * 10})
    done = cli(shop.node, 'queue', 'purge', 'shop/many', '--text', 'remind', '--yes')
    checks.equal('a selection cancels more copies than one log entry can', (done.returncode, shop.messages(deliveries[-1])), (0, []))


def topic_ttl(checks, shop):
    shop.change('PUT', 'news/~settings', {'topic': True})
    shop.change('PUT', 'store/~settings', {'default_ttl': 7200})
    readers = [f'reader{n}' for n in range(4)]
    for queue in *readers, 'store':
        shop.subscribe('news', queue=queue)
    webhook = shop.subscribe('news', url='http://127.0.0.1:1/paused', paused=True)
    shop.change('POST', 'news/~raw?ttl=900&hide=600', 'x')
    for queue, wanted in *((name, 1500) for name in (*readers, webhook)), ('store', 7800):
        left = shop.arrivals(queue)[0]['ttl']
        checks.check(f'the ttl of the copy in {queue[:7]} starts after its delay', wanted - 60 < left <= wanted, left)
    batch = {'messages': [{'body': 'x', 'hide': 600, 'ttl': 60}]}
    cli(shop.node, 'queue', 'import', 'shop/news', '-', stdin=json.dumps(batch))
    checks.check('an import keeps the delay', shop.arrivals('store', 2)[1]['hide'] > 500)
    checks.equal('the ttl may be shorter than the delay',
                 (shop.call('POST', 'news/~raw?ttl=60&hide=600', 'x').status, shop.change('POST', 'news/~messages', batch).json()['failed']), (201, 0))


def traces(checks, shop):
    def batch(key, **fields):
        return shop.call('POST', 'traced/~messages', {'messages': [{**fields, 'body': 'x'}, {'body': 'y', **fields}]}, {'Idempotency-Key': key})

    for key, form in ('field', lambda trace: {'traceparent': trace, 'tracestate': 'a=' + trace[-5:]}), ('meta', lambda trace: {'meta': {'traceparent': trace}}):
        statuses = [batch(key, **fields).status for fields in (form(TRACES[0]), form(TRACES[1]), {}, {'ttl': 60})]
        checks.equal(f'a trace as {key} is no part of a request', statuses, [200, 200, 200, 422])
    statuses = [shop.call('POST', 'traced/~raw', 'z', {'Idempotency-Key': 'raw', 'Burrow-Meta-Traceparent': trace}).status for trace in TRACES]
    checks.equal('nor in a header', statuses, [201, 201])
    checks.equal('the first trace is kept', [one['trace']['traceparent'] for one in shop.messages('traced')], [TRACES[0]] * 5)


def expired_claims(checks, shop):
    shop.change('PUT', 'crash/~settings', {'dead_letter': {'queue': 'crashed', 'max_claims': 2}})
    shop.change('PUT', 'crash/a', 'x')
    shop.settle('crash', shop.claim('crash'), 'retry', error='HTTP 503')
    shop.claim('crash', 'hide=1', **{'Burrow-Worker': 'host:7:abc'})
    error = shop.arrivals('crashed')[0]['last_error']['text']
    checks.check('a claim that runs out is the last error, with its worker', 'ran out' in error and 'host:7:abc' in error, error)
    shown = cli(shop.node, 'queue', 'dead', 'shop/crashed')
    checks.check('the views say so', 'ran out' in shown.stdout and '503' not in shown.stdout, shown)


CASES = (no_expiry, originals, rejections, failing_webhooks, repeated_ids, fifo_names, priorities, delayed_copies, many_delayed_copies,
         topic_ttl, traces, expired_claims)


def run_all(checks, nodes):
    shop = Shop(nodes[-1])
    for case in CASES:
        case(checks, shop)
    shop.change('PUT', 'later/durable?hide=3600', 'first')
    shop.change('PUT', 'later/durable?hide=3600', 'second')
    for node in nodes:
        node.kill()
    for node in nodes:
        node.start()
    wait(lambda: all(node.ready() for node in nodes), 'the restart')
    checks.check('dead letters survive kill -9', eventually(lambda: shop.call('GET', 'job1-dead/a').status == 200))
    checks.equal('so does the consumer of a queue', shop.ttl_of_insert('feed/d'), 0)
    shop.change('DELETE', 'later/durable')
    hook = next(one for one in shop.change('GET', 'later/~subscriptions').json() if one['url'])
    checks.equal("and the place of a replacement's copies", len(shop.messages('later@' + hook['id'])), 2)


def one_node(checks):
    with Node(arguments=FLAGS) as node:
        node.start()
        run_all(checks, [node])


def three_nodes(checks):
    with Cluster(3, FLAGS) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'three voters')
        run_all(checks, cluster.members)


def explicit_ttl(checks):
    for seconds in 0, 600:
        with Node(arguments=[*FLAGS, f'--limits-default-ttl={seconds}']) as node:
            node.start()
            shop = Shop(node)
            shop.subscribe('feed', queue='archive')
            checks.equal(f'limits.default_ttl = {seconds} keeps its meaning', shop.ttl_of_insert('feed/a'), seconds)


def upgrade(checks):
    with old_data.old_node(arguments=(FLAGS[1], '--upgrade-finalize=manual')) as node:
        node.start()
        shop = Shop(node)
        checks.equal('before finalization, the ttl is four days', (shop.ttl_of_insert('old/a'), shop.setting('old', 'priorities')), (FOUR_DAYS, 1))
        checks.equal('a rejection needs a rule', shop.settle('old', shop.claim('old'), 'reject')['status'], 409)
        failing_webhooks(checks, shop, is_finalized=False)
        checks.equal('a refused rejection counts as dropped', counts_of_failures(node), [0, 2])
        shop.change('PUT', 'ruled/~settings', {'dead_letter': {'queue': 'letters', 'max_claims': 1}})
        shop.change('PUT', 'old.fifo/~settings', {})
        traced = ('POST', 'traced/~messages', {'messages': [{'body': 'x', 'traceparent': TRACES[0]}]}, {'Idempotency-Key': 'old'})
        shop.change(*traced)
        assert cli(node, 'upgrade', 'finalize', '--yes').returncode == 0
        checks.equal('afterwards there is none', shop.ttl_of_insert('old/b'), 0)
        checks.equal('a stored message keeps its own', [one['expires'] is None for one in shop.messages('old')], [False, True])
        checks.check('an old rule is no dialect data', 'dialect_data' not in shop.change('GET', 'ruled/~settings?detail=full').json())
        shop.change('PUT', 'old.fifo/~settings', {'retry_delay': 5})
        checks.equal('an existing queue keeps its mode', shop.setting('old.fifo', 'groups'), 'none')
        shop.change(*traced)
        checks.equal('an old key still matches', len(shop.messages('traced')), 1)


def sustained_rate(checks):
    with Node(arguments=[*FLAGS, '--auth=keys']) as node:
        node.start()
        cli(node, 'tenant', 'create', 'shop').check_returncode()
        token = json.loads(cli(node, 'key', 'create', 'shop', '--role', 'owner', '--output', 'json').stdout)['token']
        owner = Client(node.http, token=token)
        limits = owner.call('GET', '/v1.0/shop/~limits').json()
        checks.equal("a tenant's rate", limits['requests']['limit'], 10_000)
        keys = limits['requests']['limit'] * owner.call('GET', '/v1.0/shop/jobs/~settings').json()['dedupe_window']
        settings = {one['key']: one['value'] for one in Client(node.admin, token=operator_token(node.data)).call('GET', '/admin/v1/config').json()}
        checks.check('a queue has room for the keys of that rate', keys <= int(settings['limits.idempotency_keys']), keys)
        checks.check('and they leave most of the quota', keys * 256 < limits['stored_bytes']['limit'] / 4, limits)


if __name__ == '__main__':
    sys.exit(run_cases([one_node, explicit_ttl, upgrade, sustained_rate], [three_nodes]))
