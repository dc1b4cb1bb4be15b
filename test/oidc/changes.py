"""Revocation, expiry, rotation, outages, restarts and changes of the configuration."""
import concurrent.futures
import json
import os
import re
import signal
import socket
import time

from oidc.setting import Setting, admin, checks, create_key, findings, new_setting, oidc_flags
from oidc.sign_in import Visitor
from oidc.sts import assume, outcome, use
from support import releases
from support.burrow_cluster import Cluster
from support.burrow_node import BINARY, TREE, Answer, Client, Node
from support.cli_run import burrow, cli
from support.oidc_issuer import Issuer, Json, SigningKey, replace_file
from support.ports import free_ports
from support.waiting import eventually, wait

ISSUER_UP = 'burrow_oidc_issuer_up{issuer="corp"}'


def restart(site: Setting, hours_later: float = 0) -> None:
    wait(lambda: os.path.exists(site.node.data + '/oidc-corp.json'), 'the signing keys to be stored')
    site.node.kill()
    site.node.environment = {'LD_PRELOAD': TREE + '/test/clock_offset.so', 'BURROW_CLOCK_OFFSET_MS': str(int(hours_later * 3600_000))}
    site.node.start()


def revocation(site: Setting) -> None:
    node, token = site.node, site.issuer.token('anna')
    keys, visitor = assume(node, token)['Credentials'], Visitor(site).sign_in(sub='anna')

    def check(name: str, works: bool) -> None:
        checks.equal(f'tokens, temporary credentials and cookies {name}',
                     [site.status(token) == 200, use(node, keys) == 'ok', visitor.call('GET').status == 200], [works] * 3)
    check('work', True)
    admin(node, 'keys', action='disable', id=site.anna_key)
    check('stop with their key', False)
    admin(node, 'keys', action='enable', id=site.anna_key)
    admin(node, 'tenants', action='suspend', tenant='shop')
    check('stop with their tenant', False)
    admin(node, 'tenants', action='resume', tenant='shop')
    site.issuer.is_down = True
    restart(site)
    check('survive kill -9 while the provider is down', True)
    checks.check('a metric reports the outage', eventually(lambda: site.metric(ISSUER_UP) == 0))
    checks.check('and so does doctor', 'stored signing keys are used until' in str(findings(node, 'oidc')))
    site.configure()
    check('stop with their issuer', False)


def rotation() -> None:
    with new_setting() as site, concurrent.futures.ThreadPoolExecutor(40) as pool:
        issuer, old = site.issuer, site.issuer.token('anna')
        checks.equal('a token of the first signing key is cached', site.status(old), 200)
        issuer.keys, before, began = [SigningKey('second')], issuer.key_fetches(), time.monotonic()
        checks.equal('a rotation fails no token', set(pool.map(site.status, [issuer.token('anna') for _ in range(40)])), {200})
        issuer.failing_path = '/.well-known/openid-configuration'
        weak = SigningKey('weak', 1024)
        issuer.keys += [weak, SigningKey('third')]
        unknown = [issuer.keys[0].sign(issuer.claims('anna'), kid=str(n)) for n in range(20)]
        checks.equal('nor does another soon after it, without discovery; withdrawn, weak and unknown signing keys are 401',
                     list(pool.map(site.status, [issuer.token('anna'), old, weak.sign(issuer.claims('anna')), *unknown])), [200] + [401] * 22)
        checks.check('with at most one fetch in ten seconds', issuer.key_fetches() - before <= 1 + (time.monotonic() - began) // 10)
        waiting = pool.submit(outcome, assume, site.node, unknown[0])
        concurrent.futures.wait([waiting], 1)
        checks.equal('a node stops cleanly while a token waits', site.node.kill(signal.SIGTERM), 0)


def outage() -> None:
    with new_setting('--oidc-refresh=1') as site:
        issuer, node = site.issuer, site.node
        token = issuer.token('anna', exp=time.time() + 40 * 3600)
        key = admin(node, 'keys', action='create', tenant='shop', role='owner').json()['token']
        site.status(token)
        published, issuer.keys = issuer.keys, []
        checks.check('a refresh drops the cached tokens of a withdrawn key', eventually(lambda: site.status(token) == 401))
        issuer.keys, issuer.discovery['token_endpoint_auth_methods_supported'] = published, ['client_secret_post']
        fetches = issuer.key_fetches()
        wait(lambda: issuer.key_fetches() > fetches + 2, 'three refreshes')
        visitor = Visitor(site).sign_in(sub='anna')
        checks.equal('a provider may require client_secret_post', visitor.call('GET').status, 200)
        restart(site, -0.2)
        keys = assume(node, token, DurationSeconds=900)['Credentials']
        restart(site, (keys['Expiration'].timestamp() + 3 - time.time()) / 3600)
        checks.equal('temporary credentials tolerate a slow clock', use(node, keys), 'ok')
        restart(site, (keys['Expiration'].timestamp() + 61 - time.time()) / 3600)
        checks.equal('temporary credentials expire', use(node, keys), '403 ExpiredToken')
        issuer.is_down = True
        restart(site, 1.1)
        checks.equal('a session lasts an hour', visitor.call('GET').status, 401)
        checks.equal('a sign-in needs the provider', visitor.finish(visitor.start({'sub': 'anna'})).status, 503)
        restart(site, 23)
        unknown = SigningKey('new').sign(issuer.claims('anna'))
        checks.equal('after 23 hours, known signing keys work and others are 503', [site.status(token), site.status(unknown)], [200, 503])
        restart(site, 25)
        checks.equal('after oidc.stale, only keys work', [site.status(token), outcome(assume, node, token), site.status(key), node.ready()],
                     [503, '400 IDPCommunicationError', 200, True])
        checks.check('doctor says so', 'its tokens get 503' in str(findings(node, 'oidc')))
        issuer.is_down = False
        checks.equal('the first token after the outage works', site.status(token), 200)


def long_polls() -> None:
    with new_setting('--oidc-refresh=1') as site, concurrent.futures.ThreadPoolExecutor() as pool:
        empty = site.call(site.issuer.token('anna'), 'POST', 'shop/idle?wait=1&hide=9').status
        token, began = site.issuer.token('anna', exp=time.time() - 55), time.monotonic()
        status = site.call(token, 'POST', 'shop/idle?wait=50&hide=9').status
        checks.check('a long poll returns empty when its token expires', status == empty and 4 < time.monotonic() - began < 40, status)
        checks.check('the cached token is then refused', eventually(lambda: site.status(token) == 401, 1))

        def start_poll(queue: str) -> concurrent.futures.Future[int]:
            current = site.issuer.token('anna')
            site.call(current, 'PUT', f'shop/{queue}/later?hide=999')
            started = pool.submit(site.status, current, 'POST', f'shop/{queue}?wait=50&hide=9')
            wait(lambda: site.call(current, 'GET', f'shop/{queue}/~stats').json()['waiters'], 'the long poll')
            return started
        survivor, poll = start_poll('orders'), start_poll('withdrawn')
        site.configure(site.issuer.entry(max_lifetime='1d'))
        site.call(site.issuer.token('anna'))
        checks.equal("a change of the issuer's options leaves a long poll open", survivor.result(30), 200)
        site.issuer.keys = [SigningKey('second')]
        checks.check('the withdrawal of its signing key closes it', isinstance(poll.exception(30), OSError))
        poll = start_poll('removed')
        site.configure()
        checks.check('the removal of its issuer closes a long poll', isinstance(poll.exception(30), OSError))


def other_features() -> None:
    zaqar, = free_ports(1)
    with new_setting(f'--zaqar=127.0.0.1:{zaqar}') as site:
        node, token = site.node, site.issuer.token('anna')
        fields = {'X-Auth-Token': token, 'Client-ID': '3381af92-2b9e-11e3-b191-71861300734c'}
        checks.equal('Zaqar takes a token', Client(zaqar).call('POST', '/v2/queues/z/messages', {'messages': [{'body': 1}]}, fields).status, 201)
        with socket.create_connection(('127.0.0.1', node.http), 60) as connection:
            for number, subject in enumerate(('anna', 'anna', 'nobody', 'anna')):
                connection.sendall(f'PUT /v1.0/shop/p/{number} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nConnection: '
                                   f'{"close" if number == 3 else "keep-alive"}\r\nAuthorization: Bearer {site.issuer.token(subject)}\r\n\r\nx'.encode())
            checks.equal('pipelined requests each wait for their own token',
                         re.findall(r'HTTP/1.1 (\d+)', connection.makefile().read()), ['201', '201', '403', '201'])
        with socket.create_connection(('127.0.0.1', node.http), 14) as connection:
            connection.sendall('GET /v1.0/shop/p HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n'
                               f'Authorization: Bearer {site.issuer.token("anna", exp=time.time() - 56)}\r\n\r\n'.encode())
            checks.equal('an event stream ends with its token', connection.makefile().read().count('\ndata:'), 3)
        cli(node, 'backup', 'create', node.scratch + '/backup').check_returncode()
        node.kill()
        node.data += '-restored'
        burrow('restore', '--from', node.scratch + '/backup', '--data', node.data).check_returncode()
        node.start()
        before = site.status(token)
        cli(node, 'key', 'enable', '--restored')
        checks.equal('a restored key accepts tokens once it is enabled', [before, site.status(token)], [401, 200])
        admin(node, 'tenants', action='delete', tenant='shop')
        checks.check('and none after its tenant is deleted', site.status(token) in (401, 403))


def configuration() -> None:
    with new_setting('--oidc-refresh=1') as site, Issuer('east') as east, Issuer('west') as west:
        node, token = site.node, site.issuer.token('anna')
        keys = assume(node, token)['Credentials']
        wrong: list[tuple[Json, str]] = [
            ({'audience': None}, 'audience is required'), ({'url': 'ftp://127.0.0.1'}, 'must start with https://'),
            ({'audiance': 'x'}, 'did you mean audience'), ({'token_file': 'x'}, 'needs kubernetes'), ({'name': '../x'}, 'name must'),
            ({'audience': ['a', '']}, 'or a list'), ({'audience_fallback': 'sub'}, 'must be client_id'),
            ({'discovery_url': 'ftp://127.0.0.1'}, 'discovery_url must'),
            ({'ca': node.scratch + '/absent'}, 'absent'), ({'max_lifetime': 'long'}, 'max_lifetime must')]
        for change, reason in wrong:
            site.write('issuers', json.dumps([site.issuer.entry(**change)]))
            checks.check(f'a wrong file is reported: {reason}', eventually(lambda: reason in node.log_tail()), node.log_tail(300))
        checks.equal('the previous issuers stay', [site.status(token), site.metric('burrow_oidc_reload_failing')], [200, 1])
        for flags, reason in ((oidc_flags(node.scratch + '/issuers'), 'max_lifetime must'), (oidc_flags('x')[:4], 'secret_key_file')):
            with Node(arguments=flags) as refused:
                try:
                    refused.start()
                except RuntimeError:
                    pass
                checks.check(f'a node does not start: {reason}', refused.process.poll() == 2 and reason in refused.log_tail(), refused.log_tail())
        site.configure(site.issuer.entry(audience='other', max_lifetime='1h'))
        checks.equal('another audience ends tokens and credentials', [site.status(token), use(node, keys)], [401, '403 InvalidClientTokenId'])
        checks.equal('max_lifetime applies', [site.status(site.issuer.token('anna', aud='other', exp=time.time() + s)) for s in (3000, 4000)], [200, 401])
        site.configure(site.issuer.entry(url=site.issuer.url[:-1]))
        checks.check('discovery must report the same issuer', eventually(lambda: 'calls itself' in str(findings(node, 'oidc'))))
        site.configure(site.issuer.entry(jwks_url=east.url + 'jwks'))
        checks.equal('jwks_url replaces discovery', [site.status(east.token('anna', iss=site.issuer.url)), site.status(token)], [200, 401])
        west.is_down = True
        site.configure(west.entry(url=None, kubernetes=west.url), site.entry)
        checks.equal('an unreachable cluster does not affect other issuers', site.status(SigningKey('x').sign(site.issuer.claims('anna'))), 401)
        west.is_down = False
        for cluster in (east, west):
            cluster.discovery.update(issuer='kubernetes', jwks_uri=site.issuer.url + 'other/jwks')
        site.configure(*(one.entry(url=None, kubernetes=one.url, token_file=site.write(one.name, one.name)) for one in (east, west)))
        create_key(node, 'sub=pod', issuer='west')
        wait(lambda: all(site.metric(f'burrow_oidc_issuer_up{{issuer="{name}"}}') for name in ('east', 'west')), 'both issuers')
        checks.equal('two Kubernetes clusters with one issuer stay apart', [site.status(one.token('pod')) for one in (east, west)], [403, 200])
        checks.check('token_file goes only to the API server', ('/openid/v1/jwks', 'Bearer west') in west.requests and
                     not any(authorization for _, authorization in site.issuer.requests))


def beside_keystone() -> None:
    """The stand-in for Keystone only records requests, so a token that is sent for validation gets 503."""
    with Issuer() as keystone, Issuer() as issuer, Node() as node:
        keystone.is_down = True
        file = replace_file(node.scratch + '/issuers', json.dumps([issuer.entry()]))
        for auth, expected in (('keys,keystone,oidc', 403), ('keys,keystone', 401)):
            node.arguments = ['--auth', auth, *oidc_flags(file)[2:], '--keystone-url', keystone.url + 'v3', '--keystone-password-file', file,
                              '--keystone-ec2=true', f'--sqs=127.0.0.1:{free_ports(1)[0]}']
            node.start()
            tokens = issuer.token('anna'), issuer.token('anna', iss='other'), issuer.token('anna', iss=None)
            checks.equal(f'{auth}: only a JWT without iss goes to Keystone',
                         [Client(node.http, token=one).call('GET', '/v1.0/shop').status for one in tokens], [expected, 401, 503])
            checks.equal('and no temporary access id does', use(node, {'AccessKeyId': 'BT_' + 'A' * 18, 'SecretAccessKey': 'x', 'SessionToken': 'x'}),
                         '403 InvalidClientTokenId')
            node.kill()


def recovery() -> None:
    with Issuer() as issuer, Cluster(arguments=['--shards=2']) as cluster:
        node, file = cluster[0], replace_file(cluster.directory + '/issuers', json.dumps([issuer.entry()]))
        for member in cluster.members:
            member.arguments += [*oidc_flags(file), f'--sqs=127.0.0.1:{free_ports(1)[0]}']
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        admin(node, 'tenants', action='create', tenant='shop')
        create_key(node, 'sub=anna', label='app')
        keys = assume(cluster[1], issuer.token('anna'))['Credentials']
        checks.equal('temporary credentials work at every node', [use(member, keys) for member in cluster.members], ['ok'] * 3)
        for member in cluster.members:
            member.kill(signal.SIGTERM if member is node else signal.SIGKILL)
        recovered = burrow('recover', node.data, '--reason', 'two zones are lost', '--yes')
        cluster.grow(last=1)
        checks.check('and after burrow recover', use(node, keys) == 'ok', recovered)


def stopped_node() -> None:
    """The cases `revoked` and `cut_off` of identity_test.py, with tokens."""
    with Issuer() as issuer, Cluster(arguments=['--shards=2']) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        node, other, file = cluster[0], cluster[2], replace_file(cluster.directory + '/issuers', json.dumps([issuer.entry()]))
        for member in cluster.members:
            member.arguments += oidc_flags(file)
        cluster.form()
        cluster.wait(cluster.settled, 120, 'the cluster')
        admin(node, 'tenants', action='create', tenant='shop')
        keys = {name: create_key(node, 'sub=' + name) for name in ('disabled', 'deleted', 'kept')}
        tokens = {name: issuer.token(name) for name in keys}

        def call(name: str, method: str = 'GET', rest: str = '/~stats') -> Answer:
            return Client(other.http, 60, token=tokens[name]).call(method, '/v1.0/shop/q' + rest)
        cluster.wait(lambda: call('deleted', 'PUT', '/later?hide=999').status < 300, 60, 'a message')
        poll = pool.submit(call, 'disabled', 'POST', '?wait=50&hide=9')
        cluster.wait(lambda: call('kept').json().get('waiters'), 30, 'the long poll')
        admin(node, 'keys', action='disable', id=keys['disabled'])
        checks.check('a disabled key closes the long poll of its token on another node', isinstance(poll.exception(30), OSError))
        other.send(signal.SIGSTOP)
        cluster.wait(lambda: admin(node, 'keys', action='delete', id=keys['deleted']).status in (200, 404), 60, 'the deletion')
        other.send(signal.SIGCONT)
        checks.check('a node that has missed a deletion refuses that token, and no other',
                     eventually(lambda: [call('deleted').status, call('kept').status] == [403, 200], 60))


def previous_release() -> None:
    """Nodes of both releases serve the same clients until an upgrade is finalized."""
    previous = releases.program(releases.PREVIOUS, [])
    with Issuer() as issuer, Node() as node:
        node.program = previous
        site = Setting(node, issuer, ('--upgrade-finalize=manual',))
        for program in (BINARY, previous):
            keys, visitor = assume(node, issuer.token('anna'))['Credentials'], Visitor(site).sign_in(sub='anna')
            started, issuers = visitor.start({'sub': 'anna'}), findings(node, 'issuers')
            node.program = program
            restart(site)
            checks.equal('the other release accepts credentials, a session and a sign-in in progress',
                         [use(node, keys), visitor.call('GET').status, visitor.finish(started).status], ['ok', 200, 200])
            checks.equal('and reports the same issuers', findings(node, 'issuers'), issuers)
