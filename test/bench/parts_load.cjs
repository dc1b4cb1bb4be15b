// One measurement of parts.py, with our JavaScript client or with BullMQ.
// usage: parts_load.cjs burrow|bullmq PACKAGE PORT run|wait PARENTS PARTS
// `run` runs one parent after the other, each of which reads all results. `wait` leaves their parts without a worker.
'use strict';

const [library, packagePath, port, workload, ...numbers] = process.argv.slice(2);
const [parents, parts] = numbers.map(Number);
const CONCURRENCY = 100;
const WARM_UP_PARTS = 1000;

const empty = (count) => Array(count).fill({});
const printTime = () => console.log(performance.now() / 1e3);

/** Each starts its workers, and returns a function that runs one parent and returns the number of its results. */
const libraries = {
  async burrow({ Queue }) {
    const [uploads, pages] = ['uploads', 'pages'].map((name) => new Queue(`http://127.0.0.1:${port}/v1.0/bench/${name}`));
    const handle = async (job) => (job.parts ? (await Array.fromAsync(pages.partResults(job))).length : pages.sendParts(job, empty(job.json)));
    await uploads.configure({ keep_finished: 600 });
    if (workload === 'wait') {
      await uploads.sendMany(Array(parents).fill(parts));
      await uploads.work(handle, { concurrency: CONCURRENCY, exitWhenEmpty: true });
      const [{ delayed }, { visible }] = [await uploads.stats(), await pages.stats()];
      if (delayed !== parents || visible !== parents * parts) throw new Error(`${delayed} parents wait for ${visible} parts`);
      return null;
    }
    uploads.work(handle);
    pages.work(() => 1, { concurrency: CONCURRENCY });
    return async (count) => uploads.result(await uploads.send(count));
  },

  async bullmq({ FlowProducer, QueueEvents, Worker }) {
    const connection = { host: '127.0.0.1', port: Number(port) };
    const [flows, events] = [new FlowProducer({ connection }), new QueueEvents('uploads', { connection, lastEventId: '0' })];
    new Worker('uploads', async (job) => Object.keys(await job.getChildrenValues()).length, { connection });
    new Worker('pages', async () => 1, { connection, concurrency: CONCURRENCY });
    return async (count) => {
      const children = empty(count).map((data) => ({ name: 'page', queueName: 'pages', data, opts: { removeOnComplete: true } }));
      return (await flows.add({ name: 'upload', queueName: 'uploads', children })).job.waitUntilFinished(events);
    };
  },
};

async function main() {
  const run = await libraries[library](require(packagePath));
  if (run) {
    await run(WARM_UP_PARTS);
    printTime();
    for (let index = 0; index < parents; index++) {
      if (await run(parts) !== parts) throw new Error('results are missing');
    }
  }
  printTime();
}

main();
