// The worker of the suite for the JavaScript client. README.md lists the actions. usage: worker.mjs URLS OPTIONS
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Reject, Release, work } from '../../deploy/clients/javascript/burrow.js';

const { EVENTS, BURROW_KEY_FILE, EMPTY_HANDLER } = process.env;

async function handle(job) {
  const log = (kind, detail = '') => appendFileSync(EVENTS, `${[kind, job.id, job.attempt, process.pid, detail].join('\t')}\n`);
  const fail = (error) => { log('end'); throw error; };
  const [action, number] = job.meta.do.split(' ');
  log('start');
  while (['hold', 'progress'].includes(action) && !existsSync(`${EVENTS}.go`)) {
    if (action === 'progress') job.progress(job.json);
    if (job.signal.aborted) return log('cancelled');
    await sleep(50);
  }
  while (action === 'hang' && !existsSync(`${EVENTS}.go`)) await sleep(50);
  if (action === 'show') {
    const digest = createHash('sha256').update(job.body).digest('hex');
    log('shown', [digest, job.contentType, job.group, job.meta.note, job.traceparent].join(' '));
  }
  if (action === 'flaky') {
    await sleep(10);
    if (job.attempt <= Number(number)) fail(new Error('no price for cocoa'));
  }
  if (['broken', 'reject'].includes(action) && !existsSync(`${EVENTS}.go`)) {
    fail(new (action === 'reject' ? Reject : Error)('no price for cocoa \ud800'));
  }
  if (['slow', 'kill'].includes(action)) await sleep(action === 'slow' ? 400 : 100);
  if (action === 'sleep') await sleep(Number(number));
  if (action === 'kill') process.kill(process.pid, 'SIGKILL');
  if (action === 'release') fail(new Release(10));
  if (action === 'step' && job.attempt === 1) {
    job.progress(job.json);
    fail(new Error('no price for cocoa'));
  }
  log('end', 'ok');
  if (action === 'result') return job.text === 'NaN' ? NaN : job.json;
  return job.lastProgress;
}

const { exit_when_empty: exitWhenEmpty, worker_name: workerName, ...options } = JSON.parse(process.argv[3]);
const queues = process.argv[2].split(' ').map((urls) => new Queue(urls.split(','), { keyFile: BURROW_KEY_FILE }));
await work(queues.map((queue) => [queue, EMPTY_HANDLER ? () => {} : handle]), { exitWhenEmpty, workerName, ...options });
