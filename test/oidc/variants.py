"""Ways in which real providers differ, and the manual's recipes. The local issuer plays every provider."""
import json
import re
import shlex
import socket
from typing import Any

from oidc.setting import Setting, admin, checks, create_key, findings, new_setting
from oidc.sign_in import Visitor
from oidc.sts import assume, use
from support.burrow_node import ROOT, Client
from support.cli_run import burrow, cli
from support.manual_pages import read
from support.oidc_issuer import CLIENT_ID, Issuer, Json, SigningKey
from support.waiting import eventually, wait

DISCOVERY = '/.well-known/openid-configuration'


def user_info(site: Setting) -> None:
    issuer, visitor = site.issuer, Visitor(site)
    create_key(site.node, 'sub=una', 'groups=staff')
    claims = issuer.claims('una', aud=CLIENT_ID, groups=['staff'], exp=None)
    issuer.responses['/me'] = 200, issuer.keys[-1].sign(claims)
    checks.equal('signed UserInfo adds claims', visitor.finish(visitor.start({'sub': 'una'})).status, 200)
    failures: dict[str, tuple[int, Json | str]] = {
        'status 401': (401, claims), 'unavailable': (503, claims), 'neither': (200, '<html>'), '(sub)': (200, {**claims, 'sub': 'x'}),
        'signing key': (200, SigningKey('first').sign(claims)), '(iss, aud)': (200, issuer.keys[-1].sign({**claims, 'aud': 'x'}))}
    for reason, issuer.responses['/me'] in failures.items():
        enough = visitor.finish(visitor.start({'sub': 'una'}, groups=['staff']))
        checks.check(f'UserInfo fails, and the ID token is enough: {reason}',
                     enough.status == 200 and reason in site.audited(enough).get('userinfo', ''), enough.body)
        checks.equal('that excuses no condition', visitor.finish(visitor.start({'sub': 'una'})).status, 503 if reason == 'unavailable' else 403)
    checks.equal('the failures are counted', site.metric('burrow_oidc_userinfo_failures_total'), 2 * len(failures))
    issuer.responses.clear()


def audiences(site: Setting) -> None:
    node, token = site.node, site.issuer.token
    earlier, visitor = assume(node, token('anna'))['Credentials'], Visitor(site).sign_in(sub='anna')
    machine = token('anna', aud=None, client_id='second')
    checks.check('a token without aud names the setting', b'audience_fallback' in site.call(machine).body)
    site.configure({**site.entry, 'audience': ['second', 'burrow'], 'audience_fallback': 'client_id'})
    checks.equal('each audience of a list works', [site.status(token('anna', aud=aud)) for aud in ('burrow', 'second', 'x')], [200, 200, 401])
    checks.equal('client_id stands in only for a missing aud', [site.status(one) for one in (
        machine, token('anna', aud=None, client_id='x'), token('anna', aud='x', client_id='second'))], [200, 401, 401])
    checks.equal('and not in an ID token', visitor.finish(visitor.start({'sub': 'anna'}, aud=None, client_id=CLIENT_ID)).status, 403)
    checks.equal('a further audience ends nothing', [use(node, earlier), visitor.call('GET').status], ['ok', 200])
    assumed = [assume(node, one) for one in (token('anna'), machine)]
    checks.equal("STS reports the token's audience", [one['Audience'] for one in assumed], ['burrow', 'second'])
    started = visitor.sign_in(sub='anna').start({'sub': 'anna'})
    site.configure(site.entry)
    checks.equal('a node without the new audience accepts sessions and sign-ins', [visitor.call('GET').status, visitor.finish(started).status], [200, 200])
    checks.equal('its removal ends what was obtained with it', [site.status(machine), *(use(node, one['Credentials']) for one in assumed)],
                 [401, 'ok', '403 InvalidClientTokenId'])


def spiffe(site: Setting) -> None:
    keys = [SigningKey(use) for use in ('jwt-svid', 'x509-svid')]
    for key in keys:
        key.jwk['use'] = key.name
    site.issuer.keys[:0] = keys
    checks.equal('a JWT-SVID needs a key for JWT-SVIDs', [site.status(key.sign(site.issuer.claims('anna'), typ='JOSE')) for key in keys], [200, 401])


def discovery(site: Setting) -> None:
    issuer, visitor = site.issuer, Visitor(site)
    started = visitor.begin().json()
    checks.equal('the login page lets a person choose an account', started.get('choose_account_url'), started['url'] + '&prompt=login')
    issuer.responses = {DISCOVERY: (404, {}), '/elsewhere': (200, {**issuer.discovery, 'prompt_values_supported': ['select_account']})}
    entry = {**site.entry, 'jwks_url': issuer.url + 'jwks'}
    site.configure(entry)
    checks.equal('jwks_url needs no discovery, but a sign-in does', [site.status(issuer.token('anna')), visitor.begin().status], [200, 503])
    checks.check('doctor names the setting', eventually(lambda: 'discovery_url' in str(findings(site.node, 'oidc'))))
    issuer.responses[DISCOVERY] = 200, {**issuer.discovery, 'issuer': 'another'}
    wait(lambda: 'calls itself' in str(findings(site.node, 'oidc')), 'the next fetch')
    checks.equal("another issuer's document changes nothing", [site.metric('burrow_oidc_issuer_up{issuer="corp"}'), visitor.begin().status], [1, 503])
    site.configure({**entry, 'discovery_url': issuer.url + 'elsewhere'})
    wait(lambda: visitor.begin().status == 200, 'the discovery document')
    checks.equal('a sign-in works with discovery_url', visitor.sign_in(sub='anna').call('GET').status, 200)
    checks.check('select_account is used if it is offered', visitor.begin().json()['choose_account_url'].endswith('=select_account'))
    del issuer.responses[DISCOVERY]


def hanging_discovery(site: Setting) -> None:
    with Issuer('slow') as issuer, socket.create_server(('127.0.0.1', 0)) as silent:
        create_key(site.node, 'sub=anna', issuer='slow')
        site.configure(site.entry, issuer.entry(sign_in=site.entry['sign_in'], jwks_url=issuer.url + 'jwks',
                                                discovery_url=f'http://127.0.0.1:{silent.getsockname()[1]}/'))
        checks.equal('a token is accepted before discovery has timed out',
                     [site.status(issuer.token('anna')), 'discovery document of slow' in site.node.log_tail(10**9)], [200, False])


def two_groups(site: Setting, zaqar: int) -> None:
    node, owner = site.node, Client(site.node.http, token=site.issuer.token('anna'))
    for queue in ('bills', 'orders', 'orders2', 'wages'):
        owner.call('PUT', f'/v1.0/shop/{queue}/a', 'x')
    create_key(node, 'groups=sales', queues=['orders*'])
    bills = create_key(node, 'groups=finance', role='reader', queues=['bills*', 'orders'])
    create_key(node, 'groups=finance', role='producer', queues=['wages'])
    create_key(node, 'groups=research', role='reader', tenant='lab', queues=['wages'])
    token, both = site.issuer.token('gil', groups=['sales', 'finance', 'research']), ['bills', 'orders', 'orders2']
    visitor = Visitor(site).sign_in(sub='gil', groups=['sales', 'finance'])

    def listed(query: str = '') -> list[str]:
        return [one['id'] if isinstance(one, dict) else one for one in site.call(token, 'GET', 'shop' + query).json()]

    def rows() -> list[Json]:
        return list(visitor.call('GET', '/admin/v1/queues').json().get('queues', []))
    checks.equal('a list has the queues of all keys that may read, in pages too', [listed(), listed('?marker=bills&limit=1')], [both, ['orders']])
    checks.check('so has the dashboard', eventually(lambda: [row['queue'] for row in rows()] == both), rows())
    detailed = Client(zaqar).call('GET', '/v2/queues?detailed=true', None, {'X-Auth-Token': token, 'Client-ID': '3381af92-2b9e-11e3-b191-71861300734c'})
    checks.equal("and Zaqar's detailed list", [one['name'] for one in detailed.json().get('queues', [])], both)
    purge = {'account': 'shop', 'older_than_s': 0, 'dry_run': True}
    checks.equal('each action needs one key', [
        site.status(token, 'DELETE', 'shop/bills'), site.status(token, 'DELETE', 'shop'), site.status(token, 'GET', 'shop/wages'),
        *(visitor.call('POST', '/admin/v1/purge', {**purge, 'queue': queue}).status for queue in ('bills', 'orders'))], [403] * 4 + [200])
    for queue in ('bills', 'orders'):
        owner.call('POST', f'/v1.0/shop/{queue}/~subscriptions', {'queue': 'orders2'})

    def shows_targets() -> list[bool]:
        return ['orders2' in json.dumps(row) for row in rows() if 'subscription' in row]
    checks.check('only the queues that the person owns show their targets', eventually(lambda: shows_targets() == [False, True]), rows())
    commands_of_two_groups(site, owner, token)
    admin(node, 'keys', action='disable', id=bills)
    checks.check('a disabled key adds nothing', 'bills' not in listed())


def commands_of_two_groups(site: Setting, owner: Client, both: str) -> None:
    """What the owner of `orders*` can do still works if it may also read `bills*`."""
    def run(token: str, words: str, stdin: str = '') -> Any:
        return burrow(*words.split(), stdin=stdin, env={'BURROW_ENDPOINT': f'http://127.0.0.1:{site.node.http}',
                                                        'BURROW_KEY_FILE': site.write('token', token)})
    for queue in ('bills', 'bills2', 'orders', 'orders-old'):
        owner.call('PUT', f'/v1.0/shop/{queue}/~settings', {'retry_delay': 5})
        owner.call('PUT', f'/v1.0/shop/{queue}/~schedules/s', {'every': 86400, 'message': {}})
    sales, finance = (site.issuer.token('gil', groups=[group]) for group in ('sales', 'finance'))
    exported = run(both, 'export')
    checks.equal('the export is that of the owner', (exported.returncode, exported.stdout), (0, run(sales, 'export').stdout))
    checks.equal('it names what it omits', re.findall(r'(\S+) is left out', exported.stderr), ['shop/bills', 'shop/bills2'])
    checks.equal('it is applied', run(both, 'apply -f - --prune --yes', exported.stdout).stdout, 'no changes\n')
    checks.equal('but not to a queue that is only read', run(both, 'apply -f - --yes', exported.stdout.replace('orders-old', 'bills2')).returncode, 4)
    for words in ('export', 'subscription list shop', 'schedule pause shop --all --yes'):
        checks.equal(f'{words} works, but not for the reader', [run(token, words).returncode for token in (finance, both)], [4, 0])
    checks.equal('a queue is deleted', run(both, 'queue delete shop/orders-old --yes').returncode, 0)
    checks.equal('only its own schedule is paused',
                 [owner.call('GET', f'/v1.0/shop/{queue}/~schedules/s').json()['paused'] for queue in ('bills', 'orders')], [False, True])
    checks.equal('the other queue is refused by name', run(both, 'schedule pause shop/bills --all --yes').returncode, 4)


# The claims that each provider documents: those of a member, and what differs for a stranger.
RECIPE_CLAIMS: dict[str, tuple[Json, Json]] = {
    'Keycloak': ({'aud': ['burrow', 'account'], 'groups': ['/support']}, {'groups': ['/other/support']}),
    'Entra ID': ({'aud': 'CLIENT_ID', 'roles': ['Support']}, {'roles': None}),
    'Google': ({'aud': 'burrow', 'hd': 'example.org', 'email': 'ann@example.org', 'email_verified': True}, {'hd': None}),
    'GitHub Actions': ({'aud': 'https://queue.example.org', 'repository_id': '123456', 'environment': 'production'}, {'repository_id': '7'})}


def recipe(site: Setting, title: str, text: str) -> None:
    entry, issuer = re.findall('```yaml\n(.*?)```', text, re.S)[0], site.issuer
    issuer.name, issuer.discovery['issuer'] = (re.findall(f' {field}: (.*)', entry)[0] for field in ('name', 'url'))
    entry = re.sub('client_id: [^,]*', 'client_id: ' + CLIENT_ID, entry).replace('/etc/burrow/oidc-secret', site.entry['sign_in']['secret_file'])
    site.write('issuers', f'{entry}  discovery_url: {issuer.url[:-1]}{DISCOVERY}\n')  # so that no request leaves this machine
    wait(lambda: site.metric(f'burrow_oidc_issuer_up{{issuer="{issuer.name}"}}'), 'the issuer')
    for command in re.findall('^burrow (key create .*)', text, re.M):
        created = cli(site.node, *shlex.split(command))
        checks.check(f'{title}: the key has no warning', created.returncode == 0 and 'warning' not in created.stderr, created)
    member, stranger = RECIPE_CLAIMS[title]
    tokens = issuer.token('x', **member), issuer.token('x', **{**member, **stranger})
    checks.equal(f'{title}: only a member gets in', [site.status(token) for token in tokens], [200, 403])
    if 'sign_in' in entry:
        visitor = Visitor(site)
        wait(lambda: visitor.begin().status == 200, 'the discovery document')
        checks.equal(f'{title}: and signs in', visitor.finish(visitor.start({'sub': 'x'}, **{**member, 'aud': CLIENT_ID})).status, 200)
        checks.check(f'{title}: with its prompt', visitor.begin().json()['choose_account_url'].endswith('login' if title == 'Keycloak' else 'select_account'))


def recipes() -> None:
    sections = dict(re.findall(r'^## (.*?)\n(.*?)(?=^## |\Z)', read(ROOT + '/deploy/manual/oidc.md'), re.S | re.M))
    with new_setting() as site:
        for title in RECIPE_CLAIMS:
            site.configure()
            with Issuer() as site.issuer:
                recipe(site, title, sections[title])
