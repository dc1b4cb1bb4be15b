"""The cases that concern only the Python and JavaScript clients: sending, and their packages."""
import json
import re
import shutil
import time

from support.burrow_node import ROOT
from support.manual_pages import read, run
from support.stand_in import StandIn
from workers.harness import DEBIAN_PYTHON, NODE, PYTHON, TRACE, closed_url
from workers.shared_cases import LossyProxy


def sending(case):
    case.configure(priorities=5)
    proxy = LossyProxy(case.service.nodes[0].http, b'"results"')
    urls = [f'{url}/v1.0/{case.queue}' for url in (case.service.urls[0], proxy.url, closed_url())]
    variables = {'SSL_CERT_FILE': case.service.ca} if case.service.ca else {}
    sender = case.launch([*case.program('sender'), *urls], case.service.tokens['owner'], variables)
    code = sender.exit_code()
    proxy.close()
    if code != 0:
        raise RuntimeError(f'the sender exited with {code}')
    printed, stored = json.loads(sender.output().splitlines()[-1]), case.messages()
    first, binary, text, null = stored.values()
    case.check('send() passes its options on', (first['id'], json.loads(first['body']), first['content_type'], first['group'], first['priority'],
                                                first['meta'], first['trace']['traceparent'], first['hide'] > 400, 8000 < first['ttl'] <= 9000)
               == ('json', {'to': 'änn'}, 'application/json', 'acme', 3, {'note': 'ü'}, TRACE, True, True), first)
    case.check('bytes, text and JSON keep their form', [(m['body'], m['content_type'].split(';')[0], m['group']) for m in (binary, text, null)]
               == [('/wA=', 'application/octet-stream', None), ('text', 'text/plain', 'all'), ('null', 'application/json', 'own')], stored)
    bulk = case.call('GET', '-bulk?detail=id').json()
    case.check('many and large messages are sent in order', len(bulk) == 259 and printed['bulk'] == bulk, len(bulk))
    case.check('a message whose response is lost is stored once', proxy.dropped == 1 and list(case.messages('-once')) == [printed['once']])
    case.check('configure, schedule and stats pass JSON through',
               (printed['settings'], printed['schedule'], printed['delayed']) == (7, 'every-day', 1), printed)
    invalid, full, unreachable = printed['invalid'], printed['full'], printed['unreachable']
    case.check('an error carries the problem', (invalid['status'], invalid['type']) == (400, '/problems/invalid-settings')
               and invalid['detail'] and invalid['request_id'] and 'retry_dely' in invalid['text'], invalid)
    case.check('and says which messages are stored', (full['type'], full['sent']) == ('/problems/queue-full', ['a', None])
               and full['request_id'], full)
    case.check('or which node is unreachable', unreachable['status'] == 0 and urls[2].split('/')[2] in unreachable['detail'], unreachable)
    case.check('wrong arguments are refused', printed['misuse'] == ['refused'] * 12, printed['misuse'])


class KeyProxy(StandIn):
    def __init__(self, case):
        super().__init__(case.service.nodes[0].http, '')
        self.insert_keys, self.claim_keys = [], []

    def answer(self, request):
        if key := request.headers['Idempotency-Key']:
            (self.claim_keys if 'take=true' in request.path else self.insert_keys).append(key)
        super().answer(request)


KEY_USERS = {'python': '''
import os, sys, burrow
queue = burrow.Queue(sys.argv[1], key_file=os.environ['BURROW_KEY_FILE'])
for n in range(30):
    queue.send(n)
queue.send_many([1, 2])
queue.work(lambda job: None, exit_when_empty=True)
''', 'javascript': f'''
const {{ Queue }} = await import('{ROOT}/deploy/clients/javascript/burrow.js');
const queue = new Queue(process.argv[2], {{ keyFile: process.env.BURROW_KEY_FILE }});
for (let n = 0; n < 30; n++) await queue.send(n);
await queue.sendMany([1, 2]);
await queue.work(() => {{}}, {{ exitWhenEmpty: true }});
'''}


def generated_keys(case):
    proxy, started = KeyProxy(case), int(time.time() * 1000)
    program = case.write('program.mjs', KEY_USERS[case.front_end])
    process = case.launch([case.program('sender')[0], program, f'{proxy.url}/v1.0/{case.queue}'], case.service.tokens['owner'])
    code, ended = process.exit_code(), time.time() * 1000
    proxy.close()
    keys = proxy.insert_keys + proxy.claim_keys
    case.check('inserts and claims have keys', code == 0 and len(proxy.insert_keys) == 31 and proxy.claim_keys, keys)
    case.check('a key begins with the time',
               all(re.fullmatch('[0-9a-f]{32}', key) and started <= int(key[:12], 16) <= ended for key in keys), keys)
    random_parts = {int(key[12:], 16) for key in keys}
    case.check('and its other 80 bits are random',
               all({part >> bit & 1 for part in random_parts} == {0, 1} for bit in range(80)), keys)


HANDLERS = {'python': '''
import multiprocessing, os, signal, sys, time, burrow
queue = burrow.Queue(sys.argv[1], open(os.environ['BURROW_KEY_FILE']).read())
def generator(job):
    yield
def child(started):
    started.set()
    time.sleep(600)
def handle(job):
    if job.id == 'generator':
        return generator(job)
    context = multiprocessing.get_context('fork')
    process = context.Process(target=child, args=(started := context.Event(),))
    process.start()
    started.wait()
    while process.is_alive():
        process.terminate()
        process.join(0.1)
    raise OSError(f'cause {process.exitcode}')
queue.work(handle, exit_when_empty=True)
''', 'javascript': f'''
const {{ Queue }} = await import('{ROOT}/deploy/clients/javascript/burrow.js'), fs = await import('node:fs');
await new Queue(process.argv[2], {{ key: fs.readFileSync(process.env.BURROW_KEY_FILE, 'utf8') }}).work((job) => {{
  if (job.id === 'generator') return (function* () {{}})();
  throw new Error('failed', {{ cause: new Error('cause -15') }});
}}, {{ exitWhenEmpty: true }});
'''}


def handlers(case):
    case.configure(retry_delay=600)
    case.send_all([case.entry('generator'), case.entry('other')])
    program = case.write('program.mjs', HANDLERS[case.front_end])
    case.launch([case.program('worker')[0], program, f'http://127.0.0.1:{case.service.nodes[0].http}/v1.0/{case.queue}']).exit_code()
    errors = {name: message['last_error']['text'] for name, message in case.messages().items()}
    case.check('a generator that has not run is not a finished job', 'generator' in errors.get('generator', ''), errors)
    case.check('a forked child can be terminated' if case.front_end == 'python' else 'an error keeps its cause',
               'cause -15' in errors.get('other', ''), errors)


def succeeds(case, *command, **options):
    done = run(*command, cwd=case.directory, **options)
    if done.returncode != 0:
        raise RuntimeError(f'{command}: {done.stdout}{done.stderr}')
    return done.stdout.strip()


def python_package(case, wheel):
    """The repository is a new one, so that changes that are not committed are tested too."""
    shutil.copytree(ROOT + '/deploy/clients', case.directory + '/repository/deploy/clients')
    for words in (['init'], ['add', '.'], ['-c', 'user.name=test', '-c', 'user.email=test@example.org', 'commit', '-m', 'test']):
        succeeds(case, 'git', '-C', 'repository', *words)
    git_url = f'git+file://{case.directory}/repository#subdirectory=deploy/clients/python'
    for name, source in (('wheel', wheel), ('git', git_url)):
        succeeds(case, DEBIAN_PYTHON, '-m', 'pip', 'install', '--no-index', '--no-build-isolation', '--target', name, source)
        program = 'import burrow, os, sys\nq = burrow.Queue(sys.argv[1], open(os.environ["BURROW_KEY_FILE"]).read())\n' \
                  'q.send([7])\nq.work(lambda job: print(job.json[0], burrow.__file__), exit_when_empty=True)'
        worker = case.launch([PYTHON, '-c', program, f'http://127.0.0.1:{case.service.nodes[0].http}/v1.0/{case.queue}'],
                             case.service.tokens['owner'], {'PYTHONPATH': f'{case.directory}/{name}'})
        case.check(f'pip installs a working client from {name}', worker.exit_code() == 0 and f'7 {case.directory}/{name}/' in worker.output())
    typed = case.write('typed.py', 'from burrow import Queue\nQueue("").send("x", delay="soon")\n')
    found = run('mypy', '--strict', typed, cwd=case.directory, env={'PYTHONPATH': case.directory + '/wheel', 'PATH': '/usr/bin'}).stdout
    case.check('mypy sees its types', '"delay"' in found and 'Found 1 error' in found, found)


def javascript_package(case, tarball):
    case.write('package.json', '{"type": "module"}')
    succeeds(case, 'npm', 'install', '--offline', '--no-audit', '--no-fund', tarball)
    program = case.write('main.js', 'import { readFileSync } from "node:fs"; import { Queue } from "burrow-queue";\n'
                         'const q = new Queue(process.argv[2], { key: readFileSync(process.env.BURROW_KEY_FILE, "utf8") });\n'
                         'await q.send([7]); await q.work((job) => console.log("got", job.json[0]), { exitWhenEmpty: true });')
    worker = case.launch([NODE, program, f'http://127.0.0.1:{case.service.nodes[0].http}/v1.0/{case.queue}'], case.service.tokens['owner'])
    case.check('npm installs a working client', worker.exit_code() == 0 and 'got 7' in worker.output())
    typed = case.write('typed.ts', 'import { Queue } from "burrow-queue";\nnew Queue("").send("x", { delay: "soon" });\n')
    found = run('tsc', '--strict', '--noEmit', '--target', 'es2022', '--module', 'node16', typed, cwd=case.directory).stdout
    case.check('tsc sees its types', found.count('error') == 1 and "'string' is not assignable" in found, found)


def package(case):
    if case.front_end == 'javascript' and not shutil.which('npm'):
        return case.checks.skip('the npm package', 'npm is not installed')
    built = succeeds(case, 'env', 'BURROW_CLIENTS_OUT=packages', ROOT + '/deploy/clients/build', case.front_end)
    version = re.search(r'project\(burrow VERSION ([\d.]+)', read(ROOT + '/CMakeLists.txt'))[1]
    case.check('the package has the version of Burrow', f'-{version}' in built.rpartition('/')[2], built)
    (python_package if case.front_end == 'python' else javascript_package)(case, built)


QUICK = (sending, generated_keys, handlers)
FULL = (*QUICK, package)
