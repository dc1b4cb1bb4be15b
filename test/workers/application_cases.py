"""The installed packages, in the web applications of the manual and in the tools that load them; a generated client."""
import os
import re
import shutil
import signal

from support.burrow_node import ROOT, Client
from support.manual_pages import blocks, run
from support.npm import npm_package
from support.ports import free_ports
from support.waiting import wait
from workers.client_cases import succeeds
from workers.harness import DEBIAN_PYTHON, HERE, NODE, PYTHON

PAGE = 'deploy/manual/clients.md#FastAPI and Express'

JEST_TEST = '''
const { Queue, Retry } = require('burrow-queue');
test('a job is sent and retried', async () => {
  const queue = new Queue(process.env.QUEUE_URL, { keyFile: process.env.BURROW_KEY_FILE });
  const id = await queue.send({ n: 7 }, { at: new Date(0), meta: { note: 'x' } });
  await queue.work((job) => { throw new Retry(600, job.json.n); }, { exitWhenEmpty: true });
  expect((await queue.get(id)).lastError).toBe('7');
}, 100000);
'''
TYPESCRIPT = '''
import { type Handler, Job, Queue, work } from 'burrow-queue';
const queue = new Queue('http://127.0.0.1/v1.0/shop/mail');
export const run = () => work([[queue, (job: Job) => job.isLastAttempt]], { jobTimeout: 5, signals: false });
const handler: Handler = (job) => job.progress(job.lastProgress);
export const withDouble = (double: Omit<Job, 'progress' | 'lastProgress'>) => handler(double);
// @ts-expect-error
export const wrong = () => queue.send('x', { delay: 'soon' });
'''


def install(case):
    """Returns false if that is not possible here."""
    if case.front_end == 'javascript' and not shutil.which('npm'):
        case.checks.skip(case.name, 'npm is not installed')
        return False
    built = succeeds(case, 'env', 'BURROW_CLIENTS_OUT=packages', ROOT + '/deploy/clients/build', case.front_end)
    if case.front_end == 'python':
        succeeds(case, PYTHON, '-m', 'pip', 'install', '--no-index', '--target', 'installed', built)
    else:
        case.write('package.json', '{}')
        succeeds(case, 'npm', 'install', '--offline', '--no-audit', '--no-fund', built)
    return True


def loaders(case):
    if case.front_end != 'javascript' or not install(case):
        return
    case.write('queue.test.js', JEST_TEST)
    jest = case.launch([NODE, npm_package('jest', '30.5.2') + '/node_modules/jest/bin/jest.js', '--cacheDirectory=cache'],
                       case.service.tokens['owner'], {'QUEUE_URL': f'{case.service.urls[0]}/v1.0/{case.queue}'})
    case.check('the package works under Jest', jest.exit_code() == 0)
    succeeds(case, npm_package('esbuild', '0.28.2') + '/node_modules/.bin/esbuild', case.write('bundled.mts', TYPESCRIPT), '--bundle',
             '--platform=node', '--format=esm', '--outfile=bundle.mjs')
    case.check('and in a bundle that is an ES module', case.launch([NODE, 'bundle.mjs']).exit_code() == 0)
    sources = [case.write(name, TYPESCRIPT) for name in ('typed.cts', 'typed.mts')]
    compiled = run('tsc', '--strict', '--target', 'es2022', '--module', 'node16', *sources, cwd=case.directory)
    case.check('and under TypeScript with node16, in both module systems', compiled.returncode == 0
               and [case.launch([NODE, name]).exit_code() for name in ('typed.cjs', 'typed.mjs')] == [0, 0], compiled.stdout)


def generated_worker(case):
    if case.front_end != 'javascript':
        return
    if not shutil.which('npm'):
        return case.checks.skip(case.name, 'npm is not installed')
    tools = npm_package('openapi-typescript', '7.13.0', 'openapi-fetch@0.17.0', 'typescript@5.9.3')  # the generator needs version 5
    os.symlink(tools + '/node_modules', case.directory + '/node_modules')
    token = case.service.tokens['owner']
    case.write('openapi.json', Client(case.service.nodes[0].http, token=token).call('GET', '/openapi.json').body.decode())
    succeeds(case, 'node_modules/.bin/openapi-typescript', 'openapi.json', '-o', 'api.d.ts')
    succeeds(case, 'node_modules/.bin/tsc', '--strict', '--target', 'es2022', '--module', 'node16',
             shutil.copy(HERE + '/generated_worker.mts', case.directory))
    worker = case.launch([NODE, 'generated_worker.mjs', case.service.urls[0], *case.queue.split('/'), token])
    case.check('a worker that is generated from the OpenAPI document compiles and runs', worker.exit_code() == 0
               and 'settings 7 2\njob mail 1\njob mail 2\n' in worker.output() and not case.messages())


def start_application(case, urls, port):
    variables = {'MAIL_QUEUE': ','.join(f'{url}/v1.0/{case.queue}' for url in urls)}
    if case.front_end == 'python':
        case.write('shop.py', blocks(PAGE, 'python')[0])
        command = [DEBIAN_PYTHON, '-um', 'uvicorn', 'shop:app', '--port', str(port)]
        variables.update(PYTHONPATH=case.directory + '/installed', SSL_CERT_FILE=case.service.ca)
    else:
        command = [NODE, case.write('shop.js', blocks(PAGE, 'js')[0].replace('8000', str(port)))]
        variables.update(NODE_PATH=npm_package('express', '5.3.0') + '/node_modules')
    application = case.launch(command, case.service.tokens['owner'], variables)
    application.wait_for_output('running on')
    return application


def web_application(case):
    if not install(case):
        return
    zone = wait(lambda: case.stats()['leader_zone'], 'a leader')
    first, leader = next((index, node) for index, node in enumerate(case.service.nodes) if node.zone == zone)
    port, = free_ports(1)
    application = start_application(case, (case.service.urls * 2)[first:first + 3], port)
    addresses, statuses = [f'user{index}@example.org' for index in range(60)], set()
    for index, address in enumerate(addresses):
        if index == 20:
            leader.kill()
        statuses.add(Client(port, timeout=60).call('POST', f'/signup?email={address}').status)
    case.wait_until_empty()
    code, sent = application.stop(), re.findall(r'sent to (\S+?\.org)', application.output())
    case.check('the application of the manual runs each job once while its node is killed',
               statuses == {202} and sorted(sent) == sorted(addresses), (statuses, sent))
    # Newer versions of uvicorn raise the signal again after their shutdown.
    case.check('and one signal ends it', code == 0 or (code == -signal.SIGTERM and 'shutdown complete' in application.output()), code)
    leader.start()
    wait(leader.ready, 'the old leader to be ready')
