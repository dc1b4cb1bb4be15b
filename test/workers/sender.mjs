// Sends with the JavaScript client, and prints what client_cases.py expects. usage: sender.mjs URL LOSSY_URL CLOSED_URL
import { readFileSync } from 'node:fs';
import { BurrowError, Message, Queue } from '../../deploy/clients/javascript/burrow.js';

async function failure(call) {
  try {
    await call();
    return null;
  } catch (error) {
    if (error instanceof TypeError) return 'refused';
    if (error instanceof BurrowError) return { ...error, text: error.message };
    throw error;
  }
}

const [url, lossy, closed] = process.argv.slice(2), key = readFileSync(process.env.BURROW_KEY_FILE, 'utf8');
const queue = new Queue([closed, url], { key }), bulk = new Queue(`${url}-bulk`, { key });
const full = new Queue(`${url}-full`, { key, deadline: 2 });
await queue.send({ to: 'änn' }, { id: 'json', delay: 600, ttl: 9000, group: 'acme', priority: 3, meta: { note: 'ü' },
  traceparent: process.env.TRACE });
await queue.send(new Uint8Array([1, 255, 0]).subarray(1), { id: 'bytes ?', at: new Date('2001-01-01') });
await queue.sendMany(['text', new Message(null, { id: 'null', group: 'own' })], { group: 'all' });
await full.configure({ max_messages: 1 });
console.log(JSON.stringify({
  bulk: await bulk.sendMany([...Array(250).keys(), ...Array(9).fill(new Uint8Array(1 << 20))]),
  once: await new Queue(`${lossy}-once`, { key }).send('x'),
  settings: (await queue.configure({ retry_delay: 7 })).retry_delay,
  schedule: (await queue.schedule('every-day', { cron: '0 0 29 2 *', message: { body: 'x' } })).name,
  delayed: (await queue.stats()).delayed,
  invalid: await failure(() => queue.configure({ retry_dely: 1 })),
  full: await failure(() => full.sendMany([new Message('x', { id: 'a' }), 'y'])),
  unreachable: await failure(() => new Queue(closed, { deadline: 0.2 }).send('x')),
  misuse: await Promise.all([
    () => new Queue('localhost/shop/mail'), () => new Queue(url, { key: 'two words' }), () => queue.sendMany('text'),
    () => queue.sendMany(['x'], { dely: 1 }), () => queue.send(console.log), () => queue.work(() => {}, { concurrency: 101 }),
    () => queue.work(async function* handler() { yield; }), () => queue.send(new Blob(['x'])), () => queue.send(Promise.resolve(1)),
    () => queue.send({ prices: new Map() }), () => queue.send([NaN]), () => queue.send('\ud800'),
  ].map(failure)),
}));
