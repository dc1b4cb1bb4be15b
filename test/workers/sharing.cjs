// Programs for sharing_cases.py. usage: sharing.cjs NAME URL PLAN
const { existsSync, readFileSync } = require('node:fs');
const { Readable } = require('node:stream');
const { setTimeout: sleep } = require('node:timers/promises');
const { Queue } = require('../../deploy/clients/javascript');

const [scenario, url, path] = process.argv.slice(2);
const plan = JSON.parse(readFileSync(path, 'utf8'));
const queue = new Queue(url, { keyFile: process.env.BURROW_KEY_FILE, deadline: plan.deadline, shareSends: plan.share_sends });

function send({ body, idempotency_key: idempotencyKey, ...options }) {
  return queue.send(body, { idempotencyKey, ...options })
    .catch(({ status, type, message, sent, request_id: id }) => ({ status, type, text: message, sent, has_id: Boolean(id) }));
}

const scenarios = {
  async together() {
    const results = await Promise.all(plan.messages.map(send));
    const [, peak] = /VmHWM:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'));
    console.log(JSON.stringify({ results, peak_kib: Number(peak) }));
  },

  async waves() {
    for (const [wave, calls] of Object.entries(plan.waves)) {
      while (!existsSync(wave)) await sleep(10);
      await sleep(20); // for Node.js to notice the connections that the proxy has closed
      const results = Promise.all(calls.map(({ message }) => send(message)));
      await sleep(150);
      console.log('began', wave);
      console.log('ended', wave, JSON.stringify(await results));
    }
  },

  /** Two connections can overtake each other, so this prints the order in which the requests start. */
  async before_lone_calls() {
    const [builtIn, bodies] = [fetch, []];
    globalThis.fetch = (target, options) => {
      bodies.push(options.body ?? '');
      return builtIn(target, options);
    };
    const loneCalls = [() => queue.send('', { idempotencyKey: 'key' }), () => queue.send('x'.repeat(70_000)), () => queue.sendMany(['']),
      () => queue.cancel('other'), () => queue.status('other'), () => queue.result('other').catch(() => {})];
    for (const call of loneCalls) await Promise.all([queue.send('first'), queue.send('second'), call()]);
    console.log(JSON.stringify(bodies.map((body) => /first.*second/.test(body))));
  },

  /** The callers of a batch come back one by one, a few microtasks apart. */
  async from_iterators() {
    await Readable.from(plan.messages).forEach(send, { concurrency: 16 });
    const shared = (async function* messages() { yield* plan.messages; }());
    await Promise.all(Array.from({ length: 16 }, async () => {
      for await (const message of shared) await send(message);
    }));
  },

  async beside_worker() {
    const stop = new AbortController();
    await Promise.all([scenarios.together(), queue.work(() => stop.abort(), { signal: stop.signal })]);
  },
};

scenarios[scenario]();
