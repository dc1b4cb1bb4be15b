"""Bearer tokens: their verification, the keys that they match, and the commands for those keys."""
import hashlib
import hmac
import json
import time
from typing import Any

from oidc.setting import Setting, admin, checks, create_key
from support.burrow_node import Client
from support.cli_run import burrow, cli
from support.oidc_issuer import Issuer, SigningKey, base64url
from support.waiting import eventually


def signatures(site: Setting) -> None:
    issuer, claims = site.issuer, site.issuer.claims('anna')
    rsa, curves = SigningKey('rsa', 2048), [SigningKey(curve, curve) for curve in ('P-384', 'P-521')]
    checks.equal('ES256', site.status(issuer.token('anna')), 200)
    issuer.keys[:0] = [rsa, *curves]
    for algorithm in ('RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'):
        checks.equal(f'{algorithm}, with a key that is new to the node', site.status(rsa.sign(claims, alg=algorithm)), 200)
    for key in curves:
        checks.equal(key.algorithm, site.status(key.sign(claims)), 200)
    checks.equal('kid and typ are optional', site.status(rsa.sign(claims, kid=None, typ=None)), 200)
    header, payload, signature = rsa.sign(claims, alg='PS256').split('.')
    with_hmac = base64url(b'{"alg":"HS256","kid":"rsa"}') + '.' + payload
    with Issuer() as stranger:
        forged = {
            'alg none': base64url(b'{"alg":"none"}') + f'.{payload}.',
            'HMAC': f'{with_hmac}.{base64url(hmac.digest(rsa.jwk["n"].encode(), with_hmac.encode(), hashlib.sha256))}',
            'changed claims': f'{header}.{issuer.token("anna", more=1).split(".")[1]}.{signature}',
            'a short signature': f'{header}.{payload}.AAAA', 'an algorithm of another key type': rsa.sign(claims, alg='ES256'),
            'crit': rsa.sign(claims, crit=['exp']), 'a duplicate claim': rsa.sign('{"sub": "x", ' + json.dumps(claims)[1:]),
            'its own key': stranger.keys[0].sign(claims, jwk=stranger.keys[0].jwk, jku=stranger.url + 'jwks', x5u=stranger.url),
            'an unknown issuer': stranger.token('anna'), 'iss without its final slash': issuer.token('anna', iss=issuer.url[:-1])}
        responses = {name: site.call(token) for name, token in forged.items()}
        checks.equal('forged tokens are 401', {name: one.status for name, one in responses.items()}, dict.fromkeys(forged, 401))
        checks.equal('all with the same text', len({one.json()['detail'] for one in responses.values()}), 1)
        checks.equal('no URL in a token is fetched', stranger.requests, [])
    checks.equal('a token may have 20000 bytes', [site.status(issuer.token('anna', pad='x' * n)) for n in (14700, 15000)], [200, 401])


def claim_rules(site: Setting) -> None:
    now = int(time.time())
    wrong: list[tuple[dict[str, Any], str]] = [
        ({'aud': ['other']}, '(aud)'), ({'sub': None}, '(sub)'), ({'sub': 7}, '(sub)'), ({'exp': None}, '(exp)'),
        ({'exp': str(now + 99)}, '(exp)'), ({'exp': now - 61}, 'expired'), ({'exp': now + 3 * 86400}, 'max_lifetime'),
        ({'nbf': now + 600}, '(nbf)')]
    for change, reason in wrong:
        response = site.call(site.issuer.token(**{'sub': 'anna', **change}))
        checks.check(f'401 with its reason: {reason}', response.status == 401 and reason in response.json()['detail'], response.body)
    checks.equal('clocks may differ', site.status(site.issuer.token('anna', exp=now - 1, nbf=now + 59, aud=['x', 'burrow'])), 200)
    checks.equal('a valid token without a key is 403', site.status(site.issuer.token('nobody')), 403)


def matching(site: Setting) -> None:
    node, token = site.node, site.issuer.token
    for conditions in (['groups=ops', '/kubernetes.io/namespace=shop'], ['scope=send'], ['scp=send'], ['email=a@example.org']):
        create_key(node, *conditions)
    create_key(node, 'sub=x', issuer='elsewhere')
    cases: list[tuple[dict[str, Any], int]] = [
        ({'groups': ['a', 'ops'], 'kubernetes.io': {'namespace': 'shop'}}, 200), ({'groups': 'ops'}, 403),
        ({'kubernetes.io': {'namespace': 'shop'}}, 403), ({'scope': 'read send'}, 200), ({'scp': ['send']}, 200),
        ({'scope': 'sender'}, 403), ({'email': 'a@example.org', 'email_verified': True}, 200), ({'email': 'a@example.org'}, 403),
        ({'email': 'a@example.org', 'email_verified': 'false'}, 403)]
    for claims, status in cases:
        checks.equal(f'{claims} gets {status}', site.status(token('x', **claims)), status)
    several = token('several')
    checks.equal('a token is cached before it has a key', site.status(several), 403)
    narrow = create_key(node, 'sub=several', queues=['mail*'])
    create_key(node, 'sub=several', role='reader')
    create_key(node, 'sub=several', role='producer', tenant='lab')
    requests = (('PUT', 'shop/mail/a'), ('GET', 'shop/orders'), ('PUT', 'lab/q/a'), ('PUT', 'shop/orders/a'), ('GET', 'lab/q'))
    checks.equal('each key counts, and none are combined', [site.status(several, *one) for one in requests], [200, 200, 200, 403, 403])
    checks.check('a list uses the key without patterns', b'orders' in site.call(several, 'GET', 'shop').body)
    create_key(node, 'sub=several', role='consumer', tenant='lab')
    client = Client(node.http, token=several)
    checks.equal("an account's views use the key for their queue", [
        *(client.call('GET', '/admin/v1/messages?' + query).status for query in ('account=shop&queue=orders', 'account=lab&queue=q')),
        client.call('POST', '/admin/v1/purge', {'account': 'lab', 'queue': 'q', 'older_than_s': 0, 'dry_run': True}).status], [200] * 3)
    admin(node, 'keys', action='disable', id=narrow)
    checks.equal('a disabled key leaves the others', [site.status(several, method, 'shop/mail/a') for method in ('PUT', 'GET')], [403, 200])
    checks.equal('such a key has no secret', site.status(f'brw_{site.anna_key}_{"0" * 40}'), 401)


def roles(site: Setting) -> None:
    node = site.node
    requests = [(node.http, *one) for one in (
        ('PUT', '/v1.0/shop/roles/a'), ('GET', '/v1.0/shop/roles'), ('POST', '/v1.0/shop/roles?hide=1'), ('DELETE', '/v1.0/shop/roles'),
        ('DELETE', '/v1.0/shop/roles/~settings'), ('GET', '/v1.0/shop'), ('PUT', '/v1.0/lab/roles/a'), ('GET', '/admin/v1/session'))]
    requests += [(node.admin, 'GET', path) for path in ('/metrics', '/admin/v1/status', '/admin/v1/keys', '/v1.0/shop/roles')]

    def refusals(credential: str) -> tuple[int, ...]:
        statuses = [Client(port, token=credential).call(method, path).status for port, method, path in requests]
        return tuple(status if status in (401, 403) or status >= 500 else 0 for status in statuses)
    seen = set()
    for role in ('reader', 'producer', 'consumer', 'worker', 'owner', 'operator', 'monitor'):
        create_key(node, f'sub={role}', role=role)
        owner = {} if role in ('operator', 'monitor') else {'tenant': 'shop'}
        with_key = refusals(admin(node, 'keys', action='create', role=role, **owner).json()['token'])
        checks.equal(f'a {role} has the same rights with a token as with a key', refusals(site.issuer.token(role)), with_key)
        seen.add(with_key)
    checks.equal('these requests tell all roles apart', len(seen), 7)


def commands(site: Setting) -> None:
    node = site.node
    operator = site.write('token', site.issuer.token('operator', pad='x' * 3000) + '\n')
    created = cli(node, 'key', 'create', 'shop', '--issuer', 'corp', '--claim', 'sub=cli', '--claim', 'dn=a=b', key=operator)
    checks.check('an operator with a token file creates a key', created.returncode == 0 and 'secret' not in created.stdout, created)
    checks.check('the audit log names the subject and the key', 'operator with BK' in site.audit_log())
    checks.check('key list shows the conditions', 'corp: sub=cli dn=a=b' in cli(node, 'key', 'list').stdout)
    checks.check('an unknown issuer is a warning', 'no effect' in cli(node, 'key', 'create', 'lab', '--issuer=x', '--claim=a=b').stderr)
    wrong: list[dict[str, Any]] = [{'claims': []}, {'claims': ['sub']}, {'claims': ['sub=']}, {'claims': ['/a~b=c']},
                                   {'claims': ['a=b'] * 9}, {'issuer': site.issuer.url}, {'issuer': ''}, {'certificate': 'CN=a'}]
    valid = {'action': 'create', 'tenant': 'shop', 'role': 'owner', 'issuer': 'corp', 'claims': ['a=b']}
    checks.equal('wrong conditions are refused', {admin(node, 'keys', **{**valid, **one}).status for one in wrong}, {400})
    checks.equal('there is no secret to rotate', admin(node, 'keys', action='rotate', id=site.anna_key).status, 409)
    for token, code, text in ((site.issuer.token('anna'), 0, site.anna_key), (site.issuer.token('cli'), 5, 'needs '),
                              (site.issuer.token('anna', aud='x'), 5, '(aud)'), ('opaque', 5, 'not a signed'),
                              (site.issuer.token('anna', iss='x'), 5, 'No issuer has')):
        explained = cli(node, 'key', 'explain', stdin=token + '\n')
        checks.check(f'key explain: {text}', explained.returncode == code and text in explained.stdout, explained)
    home = {'HOME': node.scratch}
    burrow('context', 'add', 'test', f'http://127.0.0.1:{node.admin}', '--key-file', site.write('own', site.issuer.token('x')), env=home)
    site.write('own', site.issuer.token('operator'))
    checks.equal('a context follows its token file', burrow('key', 'list', '--context=test', env=home).returncode, 0)


def definitions(site: Setting) -> None:
    node = site.node
    file = site.write('keys.yaml', 'burrow_definitions: 1\nkeys:\n- {tenant: shop, issuer: corp, claims: [sub=declared]}\n')
    for _ in range(2):
        applied = cli(node, 'apply', '-f', file, '--keys-to', node.scratch, '--yes')
    checks.check('apply creates such a key', site.status(site.issuer.token('declared')) == 200, applied)
    exported = json.loads(cli(node, 'export').stdout)['keys']
    checks.equal('once, and export shows it', [key['issuer'] for key in exported if key.get('claims') == ['sub=declared']], ['corp'])


def logs(site: Setting) -> None:
    token = site.issuer.token('anna')
    site.call(token, 'GET', f'shop/{token}/last-request?access_token={token}')
    checks.check('the access log has the request', eventually(lambda: 'shop/eyJ' in site.node.log_tail()))
    checks.check('no log has a token', '.eyJ' not in site.node.log_tail(10**9) + site.audit_log())
