#!/usr/bin/env test/python
"""The examples of README.md and of the manual work as printed.

Blocks marked `sh` or `python` are run. In API_PAGES each curl command names its expected status after a #. In all
other blocks, the `burrow` commands and their flags must exist. production_test.py runs production.md.
"""
import glob
import os
import re
import socket
import subprocess
import sys
import tempfile
import time

from support.burrow_node import ROOT, Checks, Client, Node
from support.cli_help import commands, help_of
from support.manual_pages import block_with, blocks, pasted, read, replaced, section
from support.ports import free_ports
from support.waiting import eventually, wait
from support.webhook_receiver import ALLOW_RECEIVER

MANUAL = 'deploy/manual/'
HTTP_API = MANUAL + 'http-api.md'
API_PAGES = ('http-api.md', 'queues.md#Queue settings', 'retries.md', 'schedules.md#Delay a message')
SHOWN = '127.0.0.1:8080'
# The statuses go to standard error, in order; what curl prints is left as it is.
CURL = 'curl() { command curl -sS -w "%{stderr}<%{http_code}>\\n" "$@"; }\n'


def session(node, checks, scratch, script, what):
    """Runs the script as an operator on the node's machine."""
    script = replaced(script, {SHOWN: f'127.0.0.1:{node.http}', '127.0.0.1:9324': f'127.0.0.1:{node.http}'})
    return pasted(checks, script, scratch, what, BURROW_ENDPOINT=f'http://127.0.0.1:{node.admin}', BURROW_DATA=node.data)


def readme(node, checks, scratch):
    programs = [f"python3 -B - <<'END'\n{program}END\n" for program in blocks('README.md', 'python')]
    os.symlink(ROOT + '/deploy', scratch + '/deploy')
    printed = session(node, checks, scratch, ''.join(blocks('README.md', 'sh') + programs), 'the examples of README.md run').stdout
    promised = ['hello from boto3', *re.findall(r'# prints: (.*)', section('README.md'))]
    checks.equal('and print what it says', [line for line in promised if line not in printed.splitlines()], [])


def readme_figures(checks):
    def rows(page):
        figures = (set(re.findall(r'\| (\d[\d .]*) (?=[|±])', line)) for line in section(page).splitlines())
        return [row for row in figures if row]

    quoted, measured = rows('README.md#Figures'), rows(MANUAL + 'performance.md')
    stale = [row for row in quoted if not any(row <= source for source in measured)]
    checks.check('the figures of README.md are those of performance.md', quoted and not stale, stale)


def tutorial(node, checks, scratch):
    page = MANUAL + 'tutorial.md'
    prepare, *failing, summary, redrive, work = blocks(page, 'sh')
    sent, failed, repaired = blocks(page, 'text')

    def dead_letters():
        """The rows of the dashboard's page."""
        groups = Client(node.admin).call('GET', '/admin/v1/dead?account=cafe').json()['groups']
        return [(group['queue'], group['from'], group['reason'], group['count']) for group in groups]

    printed = session(node, checks, scratch, prepare + ''.join(failing), 'tutorial.md runs').stdout
    checks.check('and print what it shows', printed == sent + failed, printed)
    checks.check('the dashboard has its dead letter',
                 eventually(lambda: dead_letters() == [('orders-dead', 'orders', 'rejected', 1)], 20), dead_letters())
    printed = session(node, checks, scratch, prepare + summary + redrive, 'it is listed and redriven').stdout
    checks.check('as it describes', 'cocoa' in printed and 'done: 1 moved, 0 skipped' in printed, printed)
    checks.check('and returns', eventually(lambda: node.client().call('GET', '/v1.0/cafe/orders/order-2').status == 200, 20))
    printed = session(node, checks, scratch, prepare + work, 'the worker runs again').stdout
    checks.check('and finishes the order', printed == repaired and eventually(lambda: not dead_letters(), 20), printed)


def api_examples(node, checks, scratch):
    for page in API_PAGES:
        script = ''.join(blocks(MANUAL + page, 'sh'))
        wanted = re.findall(r'# (\d{3})$', script, re.M)
        done = session(node, checks, scratch, CURL + script, f'the examples of {page} run')
        got = re.findall(r'<(\d{3})>', done.stderr)
        checks.check('each curl command names its status', 0 < len(wanted) == len(re.findall(r'^curl ', script, re.M)))
        checks.check('and gets that status', got == wanted, f'{got} for {wanted}: {done.stdout[-500:]}')


def api_tables(node, checks, _):
    client = node.client()
    named = set(re.findall(r'`([\w-]+)`', read(f'{ROOT}/proto/api/codes.md')))
    problems = set(re.findall(r'/problems/([a-z-]+)', client.call('GET', '/openapi.json').body.decode()))
    checks.check('codes.md lists every problem', len(problems) > 40 and problems <= named, sorted(problems - named))
    settings = set(client.call('GET', '/v1.0/shop/orders/~settings').json())
    named = set(re.findall(r'`(\w+)', read(f'{ROOT}/deploy/manual/reference/queue-settings.md')))
    checks.check('the reference lists every queue setting', len(settings) > 10 and settings <= named, sorted(settings - named))


def api_worker(node, checks, scratch):
    client = node.client()
    client.call('DELETE', '/v1.0/shop?match_hidden=true')
    names = ['a', 'b?ü &', 'c']
    for name in names:
        client.call('POST', '/v1.0/shop/orders/~messages', {'messages': [{'id': name, 'body': name}]})
    script = ''.join(blocks(HTTP_API, 'python')).replace(SHOWN, f'127.0.0.1:{node.http}')
    with open(os.path.join(scratch, 'printed'), 'w+') as out:
        worker = subprocess.Popen([sys.executable, '-Bu', '-c', script], stdout=out, stderr=subprocess.STDOUT,
                                  cwd=ROOT + '/deploy/clients/python')
        try:
            empty = eventually(lambda: client.call('GET', '/v1.0/shop/orders?match_hidden=true').status == 404, 20)
            alive = worker.poll() is None
        finally:
            worker.kill()
            worker.wait()
        out.seek(0)
        printed = out.read()
    checks.check('the worker of http-api.md finishes each message and keeps waiting',
                 empty and alive and printed.split('\n')[:3] == [f'{n} {n}' for n in names], printed[-500:])


def monitoring(node, checks, scratch):
    client = node.client()
    client.call('PUT', '/v1.0/demo/jobs/first', b'x')
    client.call('PATCH', '/v1.0/shop/mail/~settings', {'dead_letter': {'queue': 'orders-dead', 'max_claims': 1}})
    client.call('PUT', '/v1.0/shop/mail/failing', b'x')
    client.call('POST', '/v1.0/shop/mail?hide=60')
    client.call('POST', '/v1.0/shop/mail/failing?hide=0')
    eventually(lambda: client.call('GET', '/v1.0/shop/orders-dead/failing').status == 200, 20)
    session(node, checks, scratch, ''.join(blocks(MANUAL + 'monitoring.md', 'sh')), 'the examples of monitoring.md run')
    checks.check('and redrive a dead letter', client.call('GET', '/v1.0/shop/mail/failing').status == 200)


def security(node, checks, scratch):
    script = ''.join(blocks(MANUAL + 'security.md', 'sh'))
    done = session(node, checks, scratch, script, 'the examples of security.md run')
    checks.check('and create both keys', 'till-7' in done.stdout and os.path.exists(scratch + '/anna.key'), done.stdout)


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(('127.0.0.1', port)) == 0


def subscriptions(node, checks, scratch):
    """The only URL is that of the page's own receiver, on a port of this test."""
    page, (port,), output = MANUAL + 'webhooks.md', free_ports(1), scratch + '/received'
    local = {'9000': str(port), 'shop': 'mall'}
    fan_out = blocks(MANUAL + 'subscriptions.md#Fan out to queues', 'sh')
    *setup, operate, redrive = (replaced(block, local) for block in fan_out + blocks(page, 'sh'))
    with open(output, 'w') as out:
        receiver = subprocess.Popen([sys.executable, '-c', replaced(blocks(page, 'python')[0], local)], cwd=scratch,
                                    stdout=out, stderr=subprocess.DEVNULL)
    try:
        wait(lambda: is_listening(port), 'the receiver')
        done = session(node, checks, scratch, ''.join(setup), 'the examples of subscriptions.md and webhooks.md run')
        checks.check('and copy a message to a queue', '\n{"order": 1}\n' in done.stdout, done.stdout)
        checks.check('its receiver accepts a delivery', eventually(lambda: '{"order": 2}' in read(output), 30))
        forged = {'webhook-id': 'x', 'webhook-timestamp': str(int(time.time())), 'webhook-signature': 'v1,AAAA'}
        checks.check('and rejects a wrong signature', Client(port).call('POST', '/hook', b'x', forged).status == 401)
        old_secret = read(scratch + '/hook.secret')
        done = session(node, checks, scratch, operate + 'burrow queue put mall/orders rotated; echo "$ID"', 'it is operated')
        checks.check('and verifies with the new secret', read(scratch + '/hook.secret') != old_secret
                     and eventually(lambda: 'rotated' in read(output), 30))
        named = f'ID={done.stdout.split()[-1]}\n'
        failing = ('burrow subscription set mall/orders $ID --max-attempts 1\n'
                   'burrow subscription rotate mall/orders $ID; burrow subscription rotate mall/orders $ID\n'
                   'burrow queue put mall/orders rejected')
        session(node, checks, scratch, named + failing, 'two more rotations leave the receiver without a valid secret')
        checks.check('so the next message becomes a dead letter', eventually(
            lambda: node.client().call('GET', '/v1.0/mall/orders-failed').status == 200, 30) and 'rejected' not in read(output))
        session(node, checks, scratch, named + redrive + 'burrow subscription delete mall/orders $ID --yes',
                'it is redriven, and the subscription is deleted')
    finally:
        receiver.kill()
        receiver.wait()


def backup(node, checks, scratch):
    local = {'sudo -u burrow ': '', 'sudo ': '', '-o burrow -g burrow ': '', '/var/backups/burrow': scratch + '/backups',
             '/var/lib/burrow': node.data, '/mnt/backups': scratch + '/shared'}
    create, restore, resume = (replaced(block_with(MANUAL + page, text), local) for page, text in (
        ('backup.md', '--incremental'), ('restore.md', 'burrow.old'), ('restore.md', '--restored')))
    session(node, checks, scratch, replaced(''.join(blocks('proto/api/backups.md', 'sh')), local), 'the store is copied')
    os.mkdir(scratch + '/shared')
    node.client().call('PUT', '/v1.0/demo/kept/before', b'x')
    session(node, checks, scratch, create, 'a backup is created and verified as backup.md says')
    node.client().call('PUT', '/v1.0/demo/kept/after', b'x')
    node.kill()
    session(node, checks, scratch, restore, 'and restored')
    node.start()
    session(node, checks, scratch, resume, 'and put into service')
    kept = node.client().call('GET', '/v1.0/demo/kept?detail=id').json()
    checks.check('with the messages sent before it', kept == ['before'], kept)


def commands_exist(checks):
    known, wrong, count = commands(), [], 0
    for page in [ROOT + '/README.md', *sorted(glob.glob(f'{ROOT}/{MANUAL}*.md'))]:
        code = ''.join(re.findall(r'^ *```\w*\n(.*?)^ *```', read(page), re.M | re.S))
        for line in re.findall(r'(?:^ *|&& )burrow ([a-z][^#&|;\n]*)', code, re.M):
            line = line.partition(' -- ')[0]
            count += 1
            command = next((c for c in known if (line + ' ').startswith(c + ' ')), None)
            if not command or not set(re.findall(r'--[\w-]+', line)) <= set(re.findall(r'--[\w-]+', help_of(command))):
                wrong.append(f'{os.path.basename(page)}: burrow {line}')
    checks.check('the commands and flags in all code blocks exist', count > 50 and not wrong, wrong)


def no_sections(checks):
    """A section would capture the settings that are pasted after it."""
    pages = [os.path.basename(page) for page in glob.glob(f'{ROOT}/{MANUAL}*.md') if re.search(r'^\[\w+\]$', read(page), re.M)]
    checks.check('no example opens a section of burrow.conf', not pages, pages)


def main():
    checks = Checks()
    commands_exist(checks)
    no_sections(checks)
    readme_figures(checks)
    arguments = ['--sqs', f'127.0.0.1:{free_ports(1)[0]}', *ALLOW_RECEIVER]
    with tempfile.TemporaryDirectory() as scratch, Node(arguments=arguments) as node:
        node.start()
        for test in (readme, tutorial, api_examples, api_tables, api_worker, monitoring, security, subscriptions,
                     backup):
            test(node, checks, scratch)
    return checks.finish()


if __name__ == '__main__':
    sys.exit(main())
