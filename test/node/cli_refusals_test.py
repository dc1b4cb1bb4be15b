#!/usr/bin/env test/python
"""A refusal leads to the right setting and unit, in the API, the command and `apply`, and shows no password.
usage: cli_refusals_test.py [CASE...]"""
import json
import sys

from support.burrow_node import Client, Node, operator_token
from support.cases import run_cases
from support.cli_jobs import Claim, expect_output, prepare, run
from support.cli_run import burrow, cli

MISTAKES = [
    ('result_ttl', 500, 'did you mean keep_finished?'),
    ('results_ttl', 500, 'did you mean keep_finished?'),
    ('removeOnComplete', 5, 'did you mean keep_finished?'),
    ('max_claims', 5, 'did you mean dead_letter.max_claims?'),
    ('max_tries', 5, 'did you mean dead_letter.max_claims?'),
    ('dead_letter.max_tries', 5, 'did you mean dead_letter.max_claims?'),
    ('dead_letter.ttl', 5, 'on the dead-letter queue itself'),
    ('paused.tkae', 1, 'did you mean paused.take?'),
    ('default_timeout', 60, 'job_timeout'),
    ('defualt_ttl', 60, 'did you mean default_ttl?'),
    ('keep_finished', '30d', 'seconds from 0 to 1209600 (14 days)'),
    ('rate_period', '2d', 'seconds from 1 to 86400 (1 day)'),
    ('group_rate', '100/min', 'messages per group_rate_period'),
    ('rate', 10**7, 'messages per rate_period'),
    ('require_receipt', 'maybe', 'true or false'),
]


def definitions(**sections):
    return json.dumps({'burrow_definitions': 1, **sections})


def settings(checks):
    with Node(arguments=['--shards=1']) as node:
        node.start()

        def refuses(method, path, body, advice):
            response = node.client().call(method, '/v1.0/shop/jobs/' + path, body)
            checks.check(f'{path} with {body}: {advice}', response.status == 400 and advice in response.body.decode(), response.body)
        for name, value, advice in MISTAKES:
            outer, _, inner = name.partition('.')
            values = {outer: {inner: value} if inner else value}
            refuses('PATCH', '~settings', values, advice)
            for verb in 'settings', 'create':
                expect_output(checks, node, f'queue {verb} shop/jobs {name}={value}', 2, advice)
            expect_output(checks, node, 'apply -f -', 2, advice, stdin=definitions(queues=[{'queue': 'shop/jobs', 'settings': values}]))
        refuses('PATCH', '~settings', {'dead_letter.max_claims': 5}, 'a field of the object dead_letter')
        refuses('PUT', '~schedules/often', {'every': '1h', 'message': {'body': 'x'}}, ' days)')
        refuses('PUT', 'one?ttl=1h', b'x', ' days)')
        for name, value, advice in ('rate', '5/min', 'messages per '), ('rate_period', '2d', '(1 day)'):
            fields = {'queue': 'copies', name: value}
            refuses('POST', '~subscriptions', fields, advice)
            flags = ' '.join(f'--{flag.replace("_", "-")} {text}' for flag, text in {'rate': 5, name: value}.items())
            expect_output(checks, node, f'subscription create shop/jobs --queue copies {flags}', 2, advice)
            expect_output(checks, node, 'apply -f -', 2, advice, stdin=definitions(subscriptions=[{'source': 'shop/jobs', **fields}]))

        prepare(node, 'queue create shop/jobs require_receipt=True paused.take=yes labels.urgent=yes dead_letter.expired=ON --dead-letter no')
        stored = node.client().call('GET', '/v1.0/shop/jobs/~settings').json()
        checks.equal('the command reads booleans as files do', [stored[name] for name in ('require_receipt', 'paused', 'labels', 'dead_letter')],
                     [True, {'insert': False, 'take': True}, {'urgent': 'yes'}, {'queue': 'no', 'max_claims': 5, 'expired': True}])


def passwords(checks):
    link = 'http://anna:sesame@127.0.0.1/wiki'
    with Node(arguments=['--shards=1', '--dashboard-links=Wiki=' + link]) as node:
        node.start()
        address = f'127.0.0.1:{node.admin}'

        def hides(done):
            printed = done.stdout + done.stderr
            checks.check(f'{" ".join(done.args[1:])[:90]} hides the password', 'anna:****' in printed and 'sesame' not in printed, printed)
        for password in 'sesame', 'sesame' * 40, 'sesame@sesame', 'sesame/#,: "sesame':
            for endpoint in f'http://anna:{password}@{address}', f'anna:{password}@{address}', f'https://anna:{password}@127.0.0.1':
                hides(cli(node, 'status', endpoint=endpoint))
                hides(burrow('context', 'show', '--output', 'json', env={'BURROW_ENDPOINT': f'http://{address},{endpoint}'}))
        url = f'http://anna:{"sesame" * 20}@{address}'
        hides(run(node, 'status ' + url))
        hides(run(node, 'status -e' + url))
        hides(run(node, 'work shop/jobs --url x' + url))
        hides(burrow('config', 'show', '--output', 'json', env={'BURROW_DASHBOARD_LINKS': 'Wiki=' + link}))
        for output in 'table', 'json':
            hides(run(node, f'apply -f - --dry-run --keys-to {node.scratch} --output {output}',
                      stdin=definitions(subscriptions=[{'source': 'shop/jobs', 'url': url}])))
        config = Client(node.admin, token=operator_token(node.data)).call('GET', '/admin/v1/config').body.decode()
        checks.check("the node's settings hide it", 'anna:****@' in config and 'anna:sesame' not in config + node.log_tail())

        plain = f'{address},{address}/mail@team,http://[::1]:{node.admin}/a:b@c'
        checks.check('an at sign in a path stays', plain in cli(node, 'context', 'show', endpoint=plain).stdout)
        for text in 'docker://nginx:1.25@sha256:ab', 'http://shop:8080,bob@mail':
            prepare(node, 'queue put shop/plain ' + text)
            expect_output(checks, node, 'queue messages shop/plain', 0, text)
        prepare(node, 'queue put shop/jobs ' + link)
        for line in 'peek shop/jobs', 'messages shop/jobs', 'tail shop/jobs --limit 1':
            expect_output(checks, node, 'queue ' + line, 0, 'anna:sesame@')
        for line in 'peek shop/jobs --body', 'peek shop/jobs --output json', 'export shop/jobs':
            expect_output(checks, node, 'queue ' + line, 0, link)  # a body is the user's data
        prepare(node, 'queue settings shop/links keep_finished=1h', 'queue put shop/links x')
        claim = Claim(Client(node.http, token=operator_token(node.data)), 'shop/links')
        claim.report(link)
        expect_output(checks, node, 'queue messages shop/links', 0, 'anna:sesame@')
        claim.finish(json.dumps(link))
        expect_output(checks, node, 'queue finished shop/links', 0, 'anna:sesame@')


def key_instead_of_path(checks):
    key = f'brw_{"K" * 20}_{"sesame" * 7}'
    with Node(arguments=['--shards=1']) as node:
        node.start()
        endpoint = f'http://127.0.0.1:{node.admin}'
        for done in (burrow('status', '--endpoint', endpoint, env={'BURROW_KEY_FILE': key}),
                     burrow('context', 'add', 'shop', endpoint, '--key-file', key, env={'XDG_CONFIG_HOME': node.scratch})):
            checks.check(f'{done.args[1]} does not repeat the key',
                         done.returncode == 2 and 'this is a key' in done.stderr and 'sesame' not in done.stderr, done)


if __name__ == '__main__':
    sys.exit(run_cases([settings, passwords, key_instead_of_path]))
