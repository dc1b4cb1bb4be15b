// Uses the client while a tool fakes the timers. Jest and Vitest use those of Sinon. usage: patched.cjs TOOL URL
'use strict';

const assert = require('node:assert/strict');

const [tool, url] = process.argv.slice(2);
const numbers = [...Array(150).keys()]; // more than a queue object has connections and polls
const load = () => require('../../deploy/clients/javascript');

/** The last job ends while a poll is open. */
async function runWorkers(queue) {
  const [seen, stop] = [[], new AbortController()];
  await queue.sendMany([1, 2, 3]);
  await queue.work((job) => seen.push(job.json), { exitWhenEmpty: true });
  assert.deepEqual(seen, [1, 2, 3]);
  await queue.send(4);
  await queue.work(() => queue.stats().then(() => stop.abort()), { concurrency: 4, signal: stop.signal });
  assert.equal((await queue.stats()).claimed, 0);
}

/** A test can still move the clock to a job's time limit. */
async function skipToTimeout(queue, clock) {
  const [id, stop] = [await queue.send(5), new AbortController()];
  await queue.work((job) => new Promise((resolve) => {
    job.signal.addEventListener('abort', () => resolve(stop.abort()));
    clock.tick(601_000);
  }), { hide: 3600, jobTimeout: 600, signal: stop.signal });
  assert((await queue.status(id)).lastError);
}

/** And to the deadline of a call during an outage. */
async function skipOutage(clock) {
  const server = require('node:net').createServer((socket) => {
    clock.tick(2000_000);
    socket.destroy();
  });
  await new Promise((resolve) => { server.listen(0, '127.0.0.1', resolve); });
  const queue = new (load().Queue)(`http://127.0.0.1:${server.address().port}/v1.0/a/b`, { deadline: 3600 });
  await assert.rejects(queue.result('a', { timeout: 15_000 }), { name: 'BurrowError' });
  server.close();
}

async function main() {
  if (tool.startsWith('late')) load();
  if (tool.endsWith('sinon')) {
    const toFake = ['setTimeout', 'clearTimeout', 'setImmediate', 'clearImmediate', 'Date', 'performance', 'hrtime', 'queueMicrotask'];
    require('@sinonjs/fake-timers').install({ toFake });
  } else {
    require('node:test').mock.timers.enable();
  }
  const queue = new (load().Queue)(url, { keyFile: process.env.BURROW_KEY_FILE });
  for (let round = 0; round < 2; round++) {
    const ids = await Promise.all(numbers.map((number) => queue.send(number)));
    assert.equal(setTimeout.clock?.countTimers() ?? 0, 0);
    assert.deepEqual(await Promise.all(ids.map((id) => queue.result(id))), numbers);
  }
  const later = await queue.send(0, { delay: 600, idempotencyKey: tool });
  await assert.rejects(queue.result(later, { timeout: 0.2 }), { name: 'ResultTimeoutError' });
  assert((await queue.stats()).delayed && await queue.cancel(later));
  const own = new (load().Queue)(`${url}-${tool}`, { keyFile: process.env.BURROW_KEY_FILE });
  await runWorkers(own);
  if (setTimeout.clock) await skipToTimeout(own, setTimeout.clock);
  if (setTimeout.clock) await skipOutage(setTimeout.clock);
}

process.exitCode = 1; // in case the event loop runs empty first
main().then(() => { process.exitCode = 0; });
