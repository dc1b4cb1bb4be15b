"""Groups (native.md section 11.3)."""
import time

from support.assertions import eq, that
from conformance.native.harness import check, want
from conformance.native.restart import fresh, reborn


def use(t, **members):
    want(t.call('PUT', t.q + '/~settings', members), 201)


def send(t, *names):
    """The letter of a name is its group."""
    for name in names:
        t.put(f'{t.q}/{name}', headers={'Burrow-Group': name[0]})


def taken(t, more=''):
    return [m['id'] for m in t.claim(more)]


def blocked(t):
    return want(t.get(t.q + '/~stats'), 200).json()['blocked']


@check('fifo: what is hidden holds back what follows in its group, and nothing else')
def in_order(t):
    use(t, groups='fifo')
    send(t, 'a1', 'a2', 'b1', 'a3')
    eq(taken(t, '&limit=1'), ['a1'])
    eq(taken(t), ['b1'])
    eq(blocked(t), 2)
    waits = t.later('POST', t.q + '?hide=60&wait=10&detail=id&limit=10')
    time.sleep(0.2)
    want(t.delete(t.q + '/a1'), 204)
    answer, seconds = waits()
    eq(want(answer, 200).json(), ['a2', 'a3'])
    that(seconds < 3, f'woken after {seconds:.1f} s')
    want(t.post(t.q + '?hide=5&match_hidden=true'), 400, 'invalid-parameter')
    want(t.post(t.q + '?hide=5&order=lifo'), 400, 'invalid-parameter')


@check('fifo with a bound: one message of a group at a time')
def one_at_a_time(t):
    use(t, groups='fifo', max_group_claimed=1)
    send(t, 'a1', 'a2', 'b1', 'b2')
    eq(taken(t), ['a1', 'b1'])
    eq(taken(t), [])


@check('fair: a quiet group does not wait behind the backlog of another, nor has one more than it may')
def in_turn(t):
    use(t, groups='fair', max_group_claimed=2)
    send(t, *(f'a{n}' for n in range(8)), 'b1', 'c1')
    eq(taken(t, '&limit=3'), ['a0', 'b1', 'c1'])
    eq(taken(t), ['a1'])
    want(t.delete(t.q + '/a0'), 204)
    eq(taken(t), ['a2'])


@check('a queue goes over to groups with what it holds')
def goes_over(t):
    send(t, 'a1', 'a2', 'b1')
    eq(taken(t, '&limit=1'), ['a1'])
    use(t, groups='fifo')
    t.until(lambda: taken(t) == ['b1'], 5, 'a claim in the new order')
    answer = want(t.call('PATCH', t.q + '/~settings', {'order': 'lifo'}), 400, 'invalid-settings')
    eq([e['pointer'] for e in answer.json()['errors']], ['/groups'])


@check('order and claims of groups outlive kill -9', where='own')
def crash(_):
    with fresh() as (node, t):
        use(t, groups='fifo')
        send(t, 'a1', 'a2', 'b1')
        eq(taken(t, '&limit=1'), ['a1'])
        t = reborn(node, t)
        eq(taken(t), ['b1'])
        want(t.delete(t.q + '/a1'), 204)
        eq(taken(t), ['a2'])
        t.close()
