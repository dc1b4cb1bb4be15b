// Jobs with parts, as in parents.py. usage: parents.mjs work|read|watch URLS ARGUMENT...
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Message, Queue, Reject, work } from '../../deploy/clients/javascript/burrow.js';

const [command, urls, ...words] = process.argv.slice(2);
const { EVENTS, BURROW_KEY_FILE } = process.env;

function connect(level, account = 'shop') {
  const list = urls.split(',').map((url) => url.replace('/shop/', `/${account}/`) + (level ? `-${level}` : ''));
  return new Queue(list, { keyFile: BURROW_KEY_FILE });
}

const QUEUES = [0, 1, 2].map((level) => connect(level));
const log = (kind, job, detail = '') => appendFileSync(EVENTS, `${[kind, job.json.name, job.attempt, process.pid, detail].join('\t')}\n`);
const mayProceed = () => existsSync(`${EVENTS}.go`);
const queueOfParts = (job) => QUEUES[job.json.name.split('.').length];

function leaf(job) {
  log('leaf', job, job.part);
  const { name, broken, oversized } = job.json;
  if (name === broken && !mayProceed()) throw new Reject('torn page');
  return name === oversized ? 'x'.repeat(70_000) : name;
}

function* bodies(plan) {
  for (let number = 0; number < plan.widths[0]; number++) {
    if (number === 150 && ['generator', 'unawaited_failure'].includes(plan.flaw)) throw new Error('unreadable upload');
    const body = { ...plan, name: `${plan.name}.${number}`, widths: plan.widths.slice(1) };
    yield plan.flaw === 'group' ? new Message(body, { group: 'own' }) : body;
  }
}

async function* crashingBodies(plan) {
  yield* bodies(plan).take(250);
  for (let tries = 0; tries < 2400 && !mayProceed(); tries++) await sleep(50);
  process.kill(process.pid, 'SIGKILL');
}

async function split(job) {
  const { flaw = '', options } = job.json;
  const queue = flaw === 'account' ? connect(1, 'other') : queueOfParts(job);
  const parts = (flaw === 'crash' && job.attempt === 1 ? crashingBodies : bodies)(job.json);
  log('split', job);
  for (let count = flaw === 'twice' ? 2 : 1; count; count--) {
    const call = queue.sendParts(flaw === 'copy' ? { ...job } : job, flaw === 'text' ? 'text' : parts, options);
    if (!flaw.startsWith('unawaited')) await call;
  }
}

async function handle(job) {
  if (!job.json.widths.length) return leaf(job);
  if (job.parts === null) {
    await split(job).catch((error) => {
      if (!job.json.catches) throw error;
    });
    return 'too early';
  }
  log('merge', job, `${job.parts.done}+${job.parts.failed}=${job.parts.total}`);
  const results = await Array.fromAsync(queueOfParts(job).partResults(job));
  return job.json.counts ? results.length : results;
}

async function errorOf(call) {
  try {
    return await Array.fromAsync(call());
  } catch (error) {
    return `${error.constructor.name}: ${error.message}`;
  }
}

const commands = {
  work: (hide, ...levels) => work(levels.map((level) => [QUEUES[level], handle]), { concurrency: 8, hide: Number(hide) }),

  async read(id) {
    const [status, queue] = [await QUEUES[0].status(id), QUEUES[1]];
    console.log(JSON.stringify({
      counts: status.parts,
      all: await Array.fromAsync(queue.parts(status), (part) => [part.part, part.state, part.lastError, part.result]),
      failed: await Array.fromAsync(queue.parts(status.parts.key, { state: 'failed' }), (part) => part.id),
      errors: await Promise.all([
        () => queue.partResults(status), () => QUEUES[2].partResults(status.parts.key), () => QUEUES[2].parts(status),
        () => queue.parts(status, { state: 'dead' }), () => queue.parts(null),
      ].map(errorOf)),
    }));
  },

  async watch(id) {
    for await (const { state, parts } of QUEUES[0].watch(id, { timeout: 120 })) {
      console.log(state, parts ? `${parts.done}+${parts.failed}/${parts.total}` : '-');
    }
  },
};

await commands[command](...words);
