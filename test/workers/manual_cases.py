"""The worker pages of the manual, the systemd unit and the Kubernetes deployment work as printed."""
import os
import re
import shlex

import yaml

from support.burrow_node import BINARY, ROOT, Node
from support.manual_pages import blocks, pasted, read, replaced
from workers.command_cases import Application, serving
from workers.harness import NODE, PYTHON, closed_url

MANUAL = 'deploy/manual/'


def dead_letter_and_redrive(case):
    with Node() as node:
        node.start()

        def session(script):
            return pasted(case.checks, script.replace('127.0.0.1:8080', f'127.0.0.1:{node.http}'), case.directory,
                          f'{case.front_end}: the steps of the manual run', BURROW_ENDPOINT=f'http://127.0.0.1:{node.admin}',
                          PYTHONPATH=ROOT + '/deploy/clients/python', PYTHONDONTWRITEBYTECODE='1').stdout

        show, redrive = 'burrow queue dead shop', 'burrow queue redrive shop/mail-dead --wait\n'
        if case.front_end == 'command':
            failing, error = ''.join(blocks(MANUAL + 'workers.md', 'sh')), 'cannot reach the mail server'
            repair = f'touch mail-server-is-up\n{redrive}burrow work shop/mail --exit-when-empty -- ./send-mail'
        else:
            os.mkdir(case.directory + '/node_modules')
            os.symlink(ROOT + '/deploy/clients/javascript', case.directory + '/node_modules/burrow-queue')
            program, name, language = (PYTHON, 'mail.py', 'python') if case.front_end == 'python' else (NODE, 'mail.mjs', 'js')
            failing = f"cat > {name} <<'END'\n{blocks(MANUAL + 'clients.md', language)[0]}END\n{program} {name}\n"
            repair, error = f'touch customers\n{redrive}{program} {name}\n', 'no such customer'
        printed = session(f'{failing}until burrow queue dead shop | grep -q mail-dead; do sleep 0.1; done')
        if case.front_end == 'command':
            shown = [line for line in blocks(MANUAL + 'workers.md', 'text')[0].splitlines() if line.startswith('retry')]
            case.check('the worker prints what the manual shows', all(
                re.sub(r'[\d.]+ s', '', line) in re.sub(r'[\d.]+ s', '', printed) for line in shown), printed)
        case.check('the dead letter shows its error', error in (printed := session(show)), printed)
        case.check('and finishes after the redrive', (printed := session(repair)).count('sent to ann@example.org') == 1, printed)


def shipped_files(case):
    case.send('for-systemd')
    settings = dict(line.split('=', 1) for line in blocks(MANUAL + 'worker-service.md', 'ini')[0].splitlines())
    command, = re.findall(r'^ExecStart=burrow (.*)', read(ROOT + '/deploy/systemd/burrow-worker@.service'), re.M)
    command = replaced(command, {'${QUEUE}': case.queue, '$ARGUMENTS': settings['ARGUMENTS'].replace('/usr/local/bin/send-mail', 'true')})
    worker = case.launch([BINARY, *shlex.split(command)], variables={'BURROW_ENDPOINT': case.service.urls[0]})
    case.wait_until_empty()
    case.check('the command line of the unit works', worker.stop() == 0 and 'done    for-systemd' in worker.output())

    case.send('for-kubernetes', '200')
    container, = yaml.safe_load(read(ROOT + '/deploy/kubernetes/worker.yaml'))['spec']['template']['spec']['containers']
    address = closed_url()
    with serving(address, Application):
        words = [replaced(word, {'shop/orders': case.queue, 'http://127.0.0.1:3000': address}) for word in container['args']]
        worker = case.launch([BINARY, *words], variables={'BURROW_ENDPOINT': case.service.urls[0]})
        case.wait_until_empty()
    case.check('and so does that of the deployment', worker.stop() == 0 and 'done    for-kubernetes' in worker.output()
               and {variable['name'] for variable in container['env']} == {'BURROW_ENDPOINT', 'BURROW_KEY_FILE', 'BURROW_TLS_CA'})
