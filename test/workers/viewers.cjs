// Watches jobs with the JavaScript client, as viewers.py does. usage: viewers.cjs SCENARIO URLS [JOBS VIEWERS]
'use strict';

const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const burrow = require('../../deploy/clients/javascript/burrow.js');

const [scenario, urls, jobs, viewers] = process.argv.slice(2);
const connect = (options) => new burrow.Queue(urls, { keyFile: process.env.BURROW_KEY_FILE, ...options });
const fails = (kind, text, call) => assert.rejects(call, (error) => error instanceof kind && text.test(error.message));
const next = async (statuses) => (await statuses.next()).value;

async function rest(statuses) {
  const found = [];
  for await (const { state, result } of statuses) found.push([state, result]);
  return found;
}

const scenarios = {
  async one_job() {
    const [queue, odd] = [connect(), 'a+b &ü?%41'];
    await queue.send('', { id: odd });
    await fails(burrow.UnknownJobError, /keep_finished/, next(queue.watch(odd)));
    await queue.configure({ keep_finished: 600 });
    await fails(burrow.UnknownJobError, /./, next(queue.watch('other')));
    assert.throws(() => queue.watch(null), /`id`/);
    assert.throws(() => queue.watch(odd, { timeout: 'soon' }), /`timeout`/);
    assert.throws(() => queue.watch(odd, 5), /timeout: 5/);
    const [fast, slow, brief] = [queue.watch(odd), queue.watch(odd), queue.watch(odd, { timeout: 0 })];
    for (const statuses of [fast, slow, brief]) assert.equal((await next(statuses)).state, 'visible');
    await fails(burrow.ResultTimeoutError, /it is visible/, next(brief));
    let proceed;
    const worker = queue.work((job) => {
      job.progress({ page: 1 });
      return new Promise((resolve) => { proceed = resolve; });
    }, { exitWhenEmpty: true });
    let status;
    do status = await next(fast); while (!status.progress);
    status.progress.page = 'changed by a viewer';
    assert.deepEqual((await next(queue.watch(odd))).progress, { page: 1 });
    await sleep(1200); // a lookup without a change
    proceed('merged');
    for (const statuses of [fast, slow, queue.watch(odd)]) assert.deepEqual(await rest(statuses), [['done', 'merged']]);
    await worker;
    await queue.send('', { id: odd, delay: 600 });
    const again = queue.watch(odd);
    assert.equal((await next(again)).state, 'delayed');
    await queue.cancel(odd);
    assert.deepEqual(await rest(again), [['deleted', null]]);
  },

  async leaving() {
    const queue = connect();
    for await (const _ of queue.watch('job-0')) break;
    for await (const _ of queue.watch('job-1')) { // so the status is known, however slow the node is
      await fails(burrow.ResultTimeoutError, /it is visible/, rest(queue.watch('job-1', { timeout: 0.3 })));
      break;
    }
    await assert.rejects(rest(queue.watch('job-2', { signal: AbortSignal.timeout(300) })), { name: 'TimeoutError' });
    const browser = new AbortController();
    const stalled = [queue.watch('job-3', { signal: browser.signal }), queue.watch('job-3', { signal: browser.signal })];
    await Promise.all(stalled.map(next));
    browser.abort();
    await assert.rejects(next(stalled[0]), { name: 'AbortError' }); // the other one never continues
    console.log('left');
    await sleep(600_000);
  },

  async result_beside_viewers() {
    const queue = connect();
    const watches = Array.from({ length: jobs - 1 }, (_, index) => queue.watch(`job-${index + 1}`));
    await Promise.all(watches.map(next));
    assert.equal(await queue.result('job-0', { timeout: 600 }), 'job-0');
    for (const statuses of watches) await statuses.return();
  },

  async outage() {
    await fails(burrow.BurrowError, /no response/, next(connect({ deadline: 0.2 }).watch('job')));
  },

  async crowd() {
    const [queue, seen] = [connect(), {}];
    await Promise.all(Array.from({ length: Number(viewers) }, async (_, index) => {
      const name = `job-${index % jobs}`;
      await sleep(1000 * index / viewers);
      for await (const { id, state, ended, result } of queue.watch(name)) {
        if ((seen[state] ??= []).push(id === name && result === (ended ? name : null)) === Number(viewers)) {
          console.log(JSON.stringify([state, Date.now() / 1000, seen[state].filter(Boolean).length]));
        }
      }
    }));
  },
};

scenarios[scenario]().then(() => console.log('finished'));
