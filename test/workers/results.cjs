// Asks for jobs with the JavaScript client, and checks the answers. usage: results.cjs SCENARIO URLS [COUNT [TIMEOUT]]
'use strict';

const assert = require('node:assert/strict');
const { setMaxListeners } = require('node:events');
const { readdirSync } = require('node:fs');
const burrow = require('../../deploy/clients/javascript/burrow.js');

const [scenario, urls, count, timeout] = process.argv.slice(2);
const connect = (options) => new burrow.Queue(urls, { keyFile: process.env.BURROW_KEY_FILE, ...options });
const fails = (kind, text, call) => assert.rejects(call, (error) => error instanceof kind && text.test(error.message));

const scenarios = {
  async lookups() {
    const [queue, odd] = [connect(), 'a+b &ü?%41'];
    await queue.send('', { id: 'later', delay: 600 });
    assert((await queue.status('later')).due > new Date());
    await fails(burrow.UnknownJobError, /keep_finished/, queue.result('later'));
    await queue.configure({ keep_finished: 600, dead_letter: { queue: 'lookups-dead', max_claims: 5 } });
    const ids = await queue.sendMany([odd, 'dead', 'omitted', 'cancelled'].map((id) => new burrow.Message('', { id })));
    await queue.cancel('cancelled');
    await queue.work((job) => {
      if (job.id === 'dead') throw new burrow.Reject('no cocoa');
      return job.id === 'omitted' ? new Set() : [job.id];
    }, { exitWhenEmpty: true });
    assert.deepEqual([await queue.result(odd), (await queue.status(odd)).result, await queue.status('other')], [[odd], [odd], null]);
    await assert.rejects(queue.result('dead'), ({ message, job }) => /\(rejected\): no cocoa/.test(message) && job.deadLetter.queue === 'lookups-dead');
    await fails(burrow.JobFailedError, /deleted/, queue.result('cancelled'));
    await fails(burrow.ResultOmittedError, /invalid/, queue.result('omitted'));
    await fails(burrow.UnknownJobError, /./, queue.result('other'));
    await fails(burrow.ResultTimeoutError, /later/, queue.result('later', { timeout: 0.2 }));
    const jobs = await queue.statuses([...Array(50).fill('ü'.repeat(120)), ...Array(60).fill(ids).flat()]);
    assert.deepEqual(jobs.map((job) => job && job.state), [...Array(50).fill(null), ...Array(60).fill(['done', 'dead', 'done', 'deleted']).flat()]);
    await fails(TypeError, /list of ids/, queue.statuses('dead'));
    await fails(TypeError, /timeout: 5/, queue.result('later', 5));
    await queue.send('', { id: 'retried' });
    await queue.work(() => { throw new burrow.Retry(600, 'no milk'); }, { exitWhenEmpty: true });
    await fails(burrow.ResultTimeoutError, /delayed; next attempt at [\d-]+T[\d:]+Z; last error: no milk/, queue.result('retried', { timeout: 0 }));
  },

  async parked() {
    const [queue, numbers, stop] = [connect(), [...Array(Number(count)).keys()], new AbortController()];
    setMaxListeners(64, stop.signal);
    const polls = Promise.allSettled(Array.from({ length: 64 }, () => queue.result('stuck', { signal: stop.signal })));
    const results = await Promise.all(numbers.map((index) => queue.result(`job-${index}`, { timeout: Number(timeout) })));
    assert.deepEqual(results.map(Number), numbers);
    stop.abort();
    await polls;
  },

  async first_look() {
    const [queue, stop] = [connect(), new AbortController()];
    setMaxListeners(64, stop.signal);
    const polls = Promise.allSettled(Array.from({ length: 64 }, () => queue.result('stuck', { signal: stop.signal })));
    await fails(burrow.ResultTimeoutError, /./, queue.result('stuck', { timeout: 2 }));
    assert.equal(await queue.result('job-0', { timeout: 6 }), '0');
    stop.abort();
    await polls;
  },

  async successive() {
    process.uptime = () => 0;
    const [queue, stop] = [connect(), new AbortController()];
    setMaxListeners(64, stop.signal);
    const polls = Promise.allSettled(Array.from({ length: 64 }, () => queue.result('stuck', { signal: stop.signal })));
    for (let index = 0; index < count; index++) assert.equal(await queue.result(`job-${index}`, { timeout: 20 }), String(index));
    stop.abort();
    await polls;
  },

  async waiters() {
    const [queue, numbers, stop] = [connect(), [...Array(Number(count)).keys()], new AbortController()];
    const { signal } = stop;
    setMaxListeners(100, signal);
    await queue.configure({ keep_finished: 600 });
    const delayed = await queue.sendMany(Array(100).fill(''), { delay: 600 });
    const stuck = delayed.map((id) => assert.rejects(queue.result(id, { signal }), { name: 'AbortError' }));
    const calls = Promise.all((await queue.sendMany(numbers)).map((id) => queue.result(id)));
    await fails(burrow.UnknownJobError, /./, queue.result('other'));
    assert(readdirSync('/proc/self/fd').length < 256);
    assert.equal((await queue.status(await queue.send(0))).state, 'visible');
    const worker = queue.work((job) => job.json, { concurrency: 50, signal });
    assert.deepEqual(await calls, numbers);
    stop.abort();
    await Promise.all([worker, ...stuck]);
  },

  async own_members() {
    const queue = Object.assign(connect(), { status: 'own', statuses: 'own', result: 'own' });
    await queue.configure({ keep_finished: 600 });
    const id = await queue.send('');
    await queue.work((job) => {
      const { progress } = job;
      progress(1);
      return 50;
    }, { exitWhenEmpty: true });
    assert.equal(await connect().result(id, { timeout: 30 }), 50);
  },

  async outage() {
    await fails(burrow.ResultTimeoutError, /no response|no node/, connect().result('job', { timeout: 0 }));
    await fails(burrow.BurrowError, /no response/, connect({ deadline: 0.2 }).result('job'));
  },
};

process.exitCode = 1; // in case the event loop runs empty first
scenarios[scenario]().then(() => { process.exitCode = 0; });
