// Uses the client while a tool fakes the timers. Jest and Vitest use those of Sinon. usage: patched.cjs TOOL URL
'use strict';

const assert = require('node:assert/strict');

const [tool, url] = process.argv.slice(2);
const numbers = [...Array(150).keys()]; // more than a queue object has connections and polls
const load = () => require('../../deploy/clients/javascript');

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
    assert.deepEqual(await Promise.all(ids.map((id) => queue.result(id))), numbers);
  }
  const later = await queue.send(0, { delay: 600, idempotencyKey: tool });
  await assert.rejects(queue.result(later, { timeout: 0.2 }), { name: 'ResultTimeoutError' });
  assert((await queue.stats()).delayed && await queue.cancel(later));
}

process.exitCode = 1; // in case the event loop runs empty first
main().then(() => { process.exitCode = 0; });
