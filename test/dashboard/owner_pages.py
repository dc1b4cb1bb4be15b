"""A tenant's owner at work without a terminal, and the flow diagram."""
import contextlib
import json
from collections.abc import Callable, Iterator

from support.browser import Browser
from support.burrow_node import Client, Node, operator_token
from support.ports import free_ports
from support.scheduled import define
from support.webhook_receiver import ALLOW_RECEIVER, Receiver

Check = Callable[..., bool]
FEW_SHARDS = ['--shards', '4']  # a node surveys its queues more often if a survey is quick
OVERLAPS = """const boxes = [...document.querySelectorAll('.station, .rate')].map(e => [e.innerText, e.getBoundingClientRect()]);
    return boxes.flatMap(([text, a], i) => boxes.slice(0, i).filter(([, b]) =>
        a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom).map(([other]) => [text, other]))"""


def fill_in(b: Browser, **fields: str) -> None:
    for name, value in fields.items():
        b.until(lambda: b.js("""const field = document.querySelector(`[name="${arguments[0]}"]`);
            field.value = arguments[1];
            return field.dispatchEvent(new Event('input', {bubbles: true}))""", name, value), f'the field {name}')


def submit(b: Browser, button: str, **fields: str) -> None:
    fill_in(b, **fields)
    b.click(button, 'dialog')
    b.until(lambda: not b.text('dialog'), 'the dialog to close')


def check_appearance(b: Browser, check: Check, name: str) -> None:
    check(f'{name}: every control has a name', not (nameless := b.nameless()), nameless)
    for scheme in ('dark', 'light'):
        b.scheme(scheme)
        check(f'{name}: contrast in {scheme}', (least := b.contrast())[0] >= 4.5, least)
        b.picture(f'{name}-{scheme}')
    b.size(360, 740)
    check(f'{name}: it fits a phone', not b.sticks_out(360))
    b.picture(f'{name}-360')
    b.size(1280)


def create(b: Browser, check: Check, owner: Client) -> None:
    b.click('New queue')
    fill_in(b, name='refunds', default_ttl='soon', groups='fifo', **{'dead_letter.queue': 'failed'})
    b.click('Create queue', 'dialog')
    check('a wrong duration is explained', b.shows('Enter a duration', '[name=default_ttl] ~ .wrong'))
    b.picture('new-queue')
    submit(b, 'Create queue', default_ttl='2h')
    stored = owner.call('GET', '/v1.0/shop/refunds/~settings').json()
    check('a queue is created and opened', b.shows('refunds', 'h1') and
          (stored['default_ttl'], stored['groups'], stored['dead_letter']['queue']) == (7200, 'fifo', 'failed'), stored)
    b.open('#queues')
    b.click('New topic')
    fill_in(b, name='failed')
    b.click('Create topic', 'dialog')
    check('an existing queue is not replaced', b.shows('already exists', 'dialog'))
    submit(b, 'Create topic', name='events', api='sns')
    b.shows('Test the filters')
    check('a topic has none of the figures and buttons of a queue',
          not any(text in b.text('main') for text in ('Pause takes', 'Purge', 'Visible')), b.text('main'))


def filters(b: Browser, check: Check, owner: Client, hook: str) -> None:
    for target in ({'queue': 'refunds'}, {'url': hook, 'dead_letter': 'failed'}):
        owner.call('POST', '/v1.0/shop/events:topic/~subscriptions', target)
    b.click('Edit')
    submit(b, 'Save subscription', filter='{"kind": ["refund"]}')
    for kind, reached in (('refund', 2), ('order', 1)):
        fill_in(b, attributes=f'kind={kind}')
        b.click('Test message')
        check(f'a sample {kind} would reach {reached}', b.shows(f'reach {reached} of 2', '.matches'))
    b.click('Publish a message')
    submit(b, 'Publish message', meta='kind=refund')
    received = owner.call('GET', '/v1.0/shop/refunds?wait=20').json()
    check('only the published message arrives', [one['body'] for one in received] == ['{"hello": "world"}'], received)
    owner.call('POST', '/v1.0/shop/events:topic/~messages', {'messages': [{'body': 'x', 'meta': {'kind': 'refund'}}] * 59})
    check('a subscription has its rates', b.shows('1.0/s in, 1.0/s delivered', 'table.subscriptions'))
    check_appearance(b, check, 'topic')


def schedule(b: Browser, check: Check, owner: Client) -> None:
    path = '/v1.0/shop/events:topic/~schedules/leap'
    b.open('#queue/shop/events/schedules')
    check('the name of an SNS topic leads to the topic', b.shows('SNS topic', '.state'))
    b.click('New schedule')
    fill_in(b, name='leap', cron='30 2 29 2 *', time_zone='Europe/Berlni')
    check('the preview corrects a zone', b.shows('Europe/Berlin', '.preview'))
    fill_in(b, time_zone='Europe/Berlin')
    check('and lists the next runs in that zone', b.shows('29 February', '.preview') and '02:30' in b.text('.preview'))
    check_appearance(b, check, 'new-schedule')
    submit(b, 'Create schedule')
    check('they are those of the stored schedule', '-02-29T01:30' in owner.call('GET', path).json()['next'][0])
    for body in ({'body': '{"n": 12345678901234567890}\r\n', 'content_type': 'application/json'}, {'body_base64': '/wA='}):
        owner.call('PUT', path, {'cron': '@daily', 'paused': True, 'message': {**body, 'ttl': 77, 'meta': {'a': 'b=c'}}})
        before = owner.call('GET', path + '?detail=full').json()
        b.click('Edit', 'table.schedules')
        submit(b, 'Save schedule', kind='every', every='2h')
        after = owner.call('GET', path + '?detail=full').json()
        check('an edit keeps the exact message and the pause',
              (after['every'], after['paused'], after['message']) == (7200, True, before['message']), after)
    owner.call('PATCH', path, {'paused': False})


def look_around(b: Browser, check: Check) -> None:
    b.open('#flow')
    check('the failing webhook is marked', b.shows('fail', '.station[data-kind=webhook][data-tone=bad]', 40))
    check('the diagram has every kind of box, and rates',
          all(b.shows(text, '.flow') for text in ('leap', 'next run in', 'SNS topic', 'refunds', 'dead letters', '/s\nfiltered')))
    check('nothing overlaps', not (pairs := b.js(OVERLAPS)), pairs)
    check_appearance(b, check, 'flow')
    b.click('Table')
    check('the table begins with the problem', b.shows('fail', 'tbody tr:not(.gap)'))
    check_appearance(b, check, 'flow-table')
    b.open('#queues')
    check('delivery queues are part of their source', b.shows('2 (60 waiting)', 'table') and '@' not in b.text('table'), b.text('main'))
    b.picture('owner-queues')
    b.shows('events → webhook', '.why a')
    b.js('document.querySelector(".why a").click()')
    check('a backlog is named after its subscription', b.shows('events → webhook', 'h1') and 'Delete queue' not in b.text('main'))
    b.open('#account')
    check('the account has its traffic', b.shows('Messages in\n60', '.traffic'))
    check_appearance(b, check, 'traffic')


def delete(b: Browser, check: Check, owner: Client) -> None:
    for kind, stored, warning in (('queue', 'refunds', 'the subscription events → refunds'), ('topic', 'events:topic', 'schedule leap')):
        b.open(f'#queue/shop/{stored}')
        b.click(f'Delete {kind}')
        check(f'deleting a {kind} shows the consequences', b.shows(warning, 'dialog') and '60 ' in b.text('dialog'))
        b.picture(f'delete-{kind}')
        b.type('dialog input', stored.removesuffix(':topic'))
        submit(b, f'Delete {kind}')
        b.shows('Queues', 'h1')
    check('both are gone', (left := owner.call('GET', '/v1.0/shop?include_empty=true').json()) == ['failed'], left)


@contextlib.contextmanager
def signed_in_owner(b: Browser, *arguments: str) -> Iterator[Client]:
    """Starts a node with the account shop. The browser and the client have a key of its owner."""
    sqs = ['--sqs', f'127.0.0.1:{free_ports(1)[0]}']
    with Node(arguments=['--auth', 'keys', '--http-dashboard', 'true', *sqs, *FEW_SHARDS, *ALLOW_RECEIVER, *arguments]) as node:
        node.start()
        operator = Client(node.admin, token=operator_token(node.data))
        operator.call('POST', '/admin/v1/tenants', {'action': 'create', 'tenant': 'shop'})
        token = operator.call('POST', '/admin/v1/keys', {'action': 'create', 'tenant': 'shop', 'role': 'owner'}).json()['token']
        owner, b.url = Client(node.http, token=token, close=True), f'http://127.0.0.1:{node.http}'
        b.driver.get(f'{b.url}/ui/')
        submit(b, 'Sign in', username=token, password=f'token = "{token}" # the owner')
        yield owner


def owner_day(b: Browser, check: Check) -> None:
    with Receiver() as receiver, signed_in_owner(b) as owner:
        receiver.replies['/hook'] = 503
        create(b, check, owner)
        filters(b, check, owner, receiver.url('/hook'))
        schedule(b, check, owner)
        look_around(b, check)
        delete(b, check, owner)
        errors = [line for line in b.complaints() if 'Failed to load resource' not in line]
        check('no script failed', not errors, errors)


def large_flow(b: Browser, check: Check, client: Client) -> None:
    """500 queues that share a dead-letter queue, and a small account with a loop."""
    for i in range(500):
        client.call('PUT', f'/v1.0/big/q{i:03}/~settings', {'dead_letter': {'queue': 'dead', 'max_claims': 3}, 'paused': {'take': i == 377}})
    for source, target in ('ab', 'ba', 'bc', 'ac', 'dc', 'db'):
        client.call('POST', f'/v1.0/loop/{source}/~subscriptions', {'queue': target})
    define(client, 'loop/c/yearly', '0 0 29 2 *')
    b.open('#queues')
    b.until(lambda: 'schedules' in json.dumps(b.json('admin/v1/queues?account=loop')), 'the survey')
    b.open('#flow/big')
    check('a large account opens at the stuck queue', b.shows('q377', '.station[aria-current=true]'))
    b.find('[aria-label="Show the neighbours of dead"]').click()
    check('of too many neighbours, the stuck one is kept', b.shows('491 more', '.flow') and 'q377' in b.text('.flow'))
    check('nothing overlaps', not (pairs := b.js(OVERLAPS)), pairs)
    b.picture('flow-large')
    b.click('Table')
    check('the table has them all', b.find('table').get_attribute('aria-rowcount') == '501')
    b.open('#flow/loop')
    check('a loop is drawn without overlaps', b.text('.flow').count('0/s\n') == 6 and not b.js(OVERLAPS), b.js(OVERLAPS))
    b.picture('flow-loop')
