// Programs for sharing_cases.py. usage: sharing.cjs NAME URL PLAN
const { readFileSync } = require('node:fs');
const { Queue } = require('../../deploy/clients/javascript');

const [scenario, url, path] = process.argv.slice(2);
const plan = JSON.parse(readFileSync(path, 'utf8'));
const queue = new Queue(url, { keyFile: process.env.BURROW_KEY_FILE, deadline: plan.deadline });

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

  async beside_worker() {
    const stop = new AbortController();
    await Promise.all([scenarios.together(), queue.work(() => stop.abort(), { signal: stop.signal })]);
  },
};

scenarios[scenario]();
