#!/usr/bin/env test/python
"""A request that needs several steps or pages skips no message, in particular in a queue with priorities.

usage: take_pages_test.py [CASE...]
"""
import itertools
import sys

from support.burrow_cluster import Cluster
from support.burrow_node import Node
from support.cases import run_cases

FLAGS = ['--shards=4']
STEP = 1000
SEARCHED = 10_000
PAGES_MAX = 20


class Queue:
    def __init__(self, node, name):
        self.client, self.path = node.client(), '/v1.0/shop/' + name

    def call(self, method, query='', body=None):
        return self.client.call(method, self.path + query, body)

    def change(self, method, query, body):
        response = self.call(method, query, body)
        assert response.status < 300, (self.path, response.status, response.body)

    def send(self, *runs, kind='mail'):
        """Each run is a list of ids. Those that begin with `urgent` get a priority."""
        messages = [{'id': name, 'body': 'x', 'meta': {'kind': kind}, 'priority': 9 if name.startswith('urgent') else 0}
                    for run in runs for name in run]
        for first in range(0, len(messages), 100):
            self.change('POST', '/~messages', {'messages': messages[first:first + 100]})

    def cursor(self, method, query):
        return self.call(method, query).headers['burrow-cursor']

    def take_all(self, method, query=''):
        """(status, count, the ids that are still visible)"""
        response = self.call(method, query)
        left = self.call('GET', '?detail=id&on_empty=200').json()
        return response.status, int(response.headers.get('burrow-count', 0)), left

    def follow(self, method, query, cursor=None):
        """The ids of all pages, and the status that ended them."""
        ids = []
        for _ in range(PAGES_MAX):
            response = self.call(method, query + (f'&cursor={cursor}' if cursor else ''))
            if response.status != 200:
                break
            ids += response.json()
            cursor = response.headers['burrow-cursor']
        return ids, response.status


def ids(prefix, count):
    return [f'{prefix}{number}' for number in range(count)]


def last_raised_message_ends_a_step(checks, node):
    for name, settings in ('unset', {}), ('one-level', {'priorities': 1}), ('ten-levels', {'priorities': 10}), ('split', {'partitions': 2}):
        for order in ('fifo',) if 'partitions' in settings else ('fifo', 'lifo'):
            queue = Queue(node, f'{name}-{order}')
            queue.send(ids('early', 5), ids('urgent', STEP), ids('late', 5))
            if settings:
                queue.change('PATCH', '/~settings', settings)
            checks.equal(f'{name}, {order}: DELETE leaves nothing', queue.take_all('DELETE', f'?order={order}'), (204, STEP + 10, []))


def steps_from_a_list(checks, node):
    for method, query in ('DELETE', ''), ('POST', '&hide=600'):
        queue = Queue(node, 'listed-' + method.lower())
        queue.send(ids('early', STEP + 10), ['urgent', 'late'])
        cursor = queue.cursor('GET', '?limit=1')
        checks.equal(f'{method} takes all after the cursor', queue.take_all(method, f'?cursor={cursor}{query}'), (204, STEP + 11, ['early0']))


def pages_from_a_list(checks, node):
    for name, query in ('plain', ''), ('searched', '&match_meta=kind:mail'):
        queue = Queue(node, name)
        queue.send(['a', 'b', 'urgent', 'c'])
        pages = queue.follow('POST', '?limit=1&hide=600&detail=id' + query, queue.cursor('GET', '?limit=1'))
        checks.equal(f"{name}: the pages keep the list's order", pages, (['b', 'urgent', 'c'], 404))


def search_ends_at_raised_message(checks, node):
    """A search examines a raised message twice, so one of the two queues reaches the limit in between."""
    for ordinary in 0, 1:
        queue = Queue(node, f'long{ordinary}')
        queue.send(ids('early', ordinary), ids('urgent-other', SEARCHED // 2 - 5), kind='other')
        queue.send(ids('urgent', 10))
        checks.equal(f'a search finds all after {ordinary} ordinary messages', queue.follow('GET', '?detail=id&match_meta=kind:mail'),
                     (ids('urgent', 10), 404))


def repeated_search(checks, node):
    queue = Queue(node, 'repeated')
    queue.send(['a', 'b', 'urgent', 'c'])
    query = '?limit=1&hide=600&detail=id&match_meta=kind:mail'
    path = f'{queue.path}{query}&cursor={queue.cursor("GET", "?limit=1")}'
    _, repeat = (queue.client.call('POST', path, None, {'Idempotency-Key': 'page'}) for _ in range(2))
    checks.equal("a repeat's cursor keeps the order too", (repeat.json(), queue.follow('POST', query, repeat.headers['burrow-cursor'])),
                 (['b'], (['urgent', 'c'], 404)))


def repeated_link(checks, node):
    queue = Queue(node, 'linked')
    queue.send('abcd')
    path = queue.path + '?limit=2&hide=600&detail=id&match_meta=kind:mail'
    pages = [queue.client.call('POST', path, None, {'Idempotency-Key': 'page'}) for _ in range(2)]
    checks.equal('a repeated search still has a next page', [(one.json(), 'link' in one.headers) for one in pages], [(['a', 'b'], True)] * 2)


def search_without_room(checks, node):
    for number, (partitions, ending) in enumerate(itertools.product((1, 2), ('DELETE', 'POST'))):
        queue = Queue(node, f'narrow{number}')
        queue.send('abcdefgh')
        queue.change('PATCH', '/~settings', {'max_claimed': 2, 'partitions': partitions})
        query = '?limit=5&hide=600&detail=id&match_meta=kind:mail'
        taken, cursor = [], ''
        for _ in range(PAGES_MAX):
            page = queue.call('POST', query + cursor)
            if 'link' in page.headers and partitions == 1:
                blocked = queue.call('POST', f'{query}&cursor={page.headers["burrow-cursor"]}')
                checks.equal('without room the cursor stays', (blocked.status, blocked.headers['burrow-cursor']), (404, page.headers['burrow-cursor']))
            for one in page.json() if page.status == 200 else ():
                taken.append(one)
                queue.change(ending, f'/{one}' + ('?hide=0' if ending == 'POST' else ''), None)
            if 'link' not in page.headers:
                break
            cursor = '&cursor=' + page.headers['burrow-cursor']
        checks.equal(f'{partitions} partitions, {ending}: the links lead to each match once', taken, list('abcdefgh'))


def takeover_without_room(checks, node):
    queue = Queue(node, 'full')
    queue.send('abcd')
    queue.change('POST', '?marker=b&hide=600', None)
    queue.change('PATCH', '/~settings', {'max_claimed': 2})
    checks.equal('a search takes over the claims behind messages that have no room',
                 queue.follow('POST', '?hide=600&detail=id&match_hidden=true&match_meta=kind:mail'), (['c', 'd'], 404))


def reset_priorities(checks, node):
    queue = Queue(node, 'regrouped')
    queue.send(['a', 'urgent1', 'urgent2', 'b'])
    cursor = queue.cursor('POST', '?limit=1&ttl=3600&detail=id')
    queue.change('PATCH', '/~settings', {'groups': 'fair'})
    checks.equal('groups end the order of a cursor by priority', queue.follow('POST', '?ttl=3600&detail=id', cursor), ([], 400))


def one_level_pages(checks, node):
    queue = Queue(node, 'lowered')
    queue.send(['a', 'b', 'urgent', 'c'])
    queue.change('PATCH', '/~settings', {'priorities': 1})
    checks.equal("one level: a take accepts a list's cursor", queue.follow('POST', '?limit=1&ttl=3600&detail=id', queue.cursor('GET', '?limit=1')),
                 (['b', 'urgent', 'c'], 404))
    checks.equal('and its own', queue.follow('DELETE', '?limit=1&detail=id'), (['urgent', 'a', 'b', 'c'], 404))


def partition_pages(checks, node):
    takes = ('DELETE', ''), ('POST', '&hide=600'), ('POST', '&ttl=3600'), ('DELETE', '&match_meta=kind:mail')
    for number, (method, query) in enumerate(takes):
        queue = Queue(node, f'split{number}')
        queue.send(['a', 'urgent', 'b'])
        queue.change('PATCH', '/~settings', {'partitions': 2})
        checks.equal(f'{method} {query} pages through a partition that holds a priority',
                     queue.follow(method, '?limit=1&detail=id' + query), (['a', 'urgent', 'b'], 404))


CASES = (last_raised_message_ends_a_step, steps_from_a_list, pages_from_a_list, search_ends_at_raised_message, repeated_search,
         repeated_link, search_without_room, takeover_without_room, reset_priorities, one_level_pages, partition_pages)


def run_all(checks, node):
    for case in CASES:
        case(checks, node)


def one_node(checks):
    with Node(arguments=FLAGS) as node:
        node.start()
        run_all(checks, node)


def three_nodes(checks):
    with Cluster(3, FLAGS) as cluster:
        cluster.form()
        cluster.wait(cluster.settled, 120, 'three voters')
        run_all(checks, cluster.members[-1])


if __name__ == '__main__':
    sys.exit(run_cases([one_node, three_nodes]))
