// Sends the messages of large_cases.py, as large_bodies.py does. usage: large_bodies.mjs URL MESSAGES
import { Queue } from '../../deploy/clients/javascript/burrow.js';

const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

const queue = new Queue(process.argv[2], { keyFile: process.env.BURROW_KEY_FILE, deadline: 20 });
for (const [kind, length, options] of JSON.parse(process.argv[3])) {
  const body = { bytes: Buffer.alloc(length, 0xff), text: 'ü'.repeat(length), json: ['x'.repeat(length)] }[kind];
  const sending = queue.send(body, Object.fromEntries(Object.entries(options).map(([name, value]) => [camelCase(name), value])));
  if (kind === 'bytes') body.fill(0); // which must not reach the queue
  console.log(await sending.catch((error) => `${error.type} ${JSON.stringify(error.sent)}`));
}
