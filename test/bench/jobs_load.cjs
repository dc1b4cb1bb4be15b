// One measurement of jobs.py, with our JavaScript client or with BullMQ.
// usage: jobs_load.cjs burrow|bullmq PACKAGE PORT send|bulk|work|result|serve CONCURRENCY COUNT
// The workload `result` sends jobs and waits for them, and `serve` runs them for COUNT milliseconds each.
'use strict';

const { setTimeout: sleep } = require('node:timers/promises');

const [library, packagePath, port, workload, ...numbers] = process.argv.slice(2);
const [concurrency, count] = numbers.map(Number);
// 200 bytes, like json_body() of bodies.py
const BODY = {
  order: 'cd072cd8be6f9f62',
  items: [{ sku: 'SKU-794772', title: 'blue folding table lamp kettle', quantity: 5, price: 78.08 }],
  note: 'c304bdfc6a21e5e81217568835d497fb212b86b49e656acf0641c9e07a52d38b',
};
const BULK = 1000;
const SERVING_WORKERS = 2;

const libraries = {
  burrow({ Queue }) {
    const queue = new Queue(`http://127.0.0.1:${port}/v1.0/bench/jobs`);
    return {
      send: () => queue.send(BODY),
      result: async () => queue.result(await queue.send(BODY)),
      bulk: () => queue.sendMany(Array(BULK).fill(BODY)),
      work: (handler) => queue.work(async (job) => handler(job.json), { concurrency }),
    };
  },

  bullmq({ Queue, QueueEvents, Worker }) {
    const connection = { host: '127.0.0.1', port: Number(port) };
    const queue = new Queue('jobs', { connection, defaultJobOptions: { removeOnComplete: true } }).setMaxListeners(0);
    const events = workload === 'result' && new QueueEvents('jobs', { connection, lastEventId: '0' }).setMaxListeners(0);
    return {
      send: () => queue.add('job', BODY),
      result: async () => (await queue.add('job', BODY, { removeOnComplete: false })).waitUntilFinished(events),
      bulk: () => queue.addBulk(Array(BULK).fill({ name: 'job', data: BODY })),
      work: (handler) => new Worker('jobs', async (job) => handler(job.data), { connection, concurrency }),
    };
  },
};

let done = 0;

/** Prints a reading after the warm-up, and one at the end. */
function record(messages) {
  done += messages;
  if (done !== count / 4 && done !== count) return;
  const { user, system } = process.cpuUsage();
  console.log(done, performance.now() / 1e3, (user + system) / 1e6);
}

async function repeat(call, messages) {
  for (let sent = 0; sent < count / concurrency; sent += messages) {
    await call();
    record(messages);
  }
}

/** The callers continue until the last reading, so that the load stays the same. Then it prints their latencies. */
async function callUntilDone(call) {
  const latencies = [];
  await Promise.all(Array.from({ length: concurrency }, async () => {
    while (done < count) {
      const [calledAt, isWarm] = [performance.now(), done >= count / 4];
      if ((await call()).order !== BODY.order) throw new Error('wrong result');
      if (isWarm) latencies.push((performance.now() - calledAt) / 1e3);
      record(1);
    }
  }));
  console.log(latencies.join(' '));
}

async function main() {
  const client = libraries[library](require(packagePath));
  if (workload === 'work') {
    for (let sent = 0; sent < count; sent += BULK) await client.bulk();
    await client.work(() => record(1));
  } else if (workload === 'serve') {
    for (let index = 0; index < SERVING_WORKERS; index++) client.work((body) => (count ? sleep(count, body) : body));
  } else if (workload === 'result') {
    await callUntilDone(client.result);
  } else {
    await Promise.all(Array.from({ length: concurrency }, () => repeat(client[workload], workload === 'bulk' ? BULK : 1)));
  }
}

main();
