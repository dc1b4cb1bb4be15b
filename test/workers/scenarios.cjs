// Programs for the JavaScript client, which scenario_cases.py runs. usage: scenarios.cjs NAME URL [ARGUMENT...]
const { deepEqual: equal, ok, rejects } = require('node:assert/strict');
const { subscribe } = require('node:diagnostics_channel');
const { existsSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { DuplicateError, Message, Queue, Release, Retry, work } = require('../../deploy/clients/javascript');

const [scenario, url, ...more] = process.argv.slice(2);
const keyFile = process.env.BURROW_KEY_FILE;
const connect = (suffix = '', options = {}) => new Queue(url + suffix, { keyFile, ...options });
const range = (count) => [...Array(count).keys()];

async function drained(queue) {
  const jobs = [];
  await queue.work((job) => jobs.push(job), { exitWhenEmpty: true });
  return jobs;
}

async function hold(job) {
  console.log(`started ${job.id}`);
  while (!existsSync(`${job.id}.go`) && !job.signal.aborted) await sleep(20);
}

const scenarios = {
  async arguments() {
    equal((await import('../../deploy/clients/javascript/burrow.js')).Retry, Retry);
    const queue = connect();
    await queue.send('x', { id: 7n, group: 5, delay: 3600, meta: { 'user-id': 17, new: true, absent: undefined } });
    const found = await queue.get(7);
    equal([found.id, found.group, found.meta, found.state], ['7', '5', { 'user-id': '17', new: 'true' }, 'delayed']);
    equal((await queue.get(await queue.send(new Message('own', { id: 8 }), { delay: -1, ttl: 600.5 }))).text, 'own');
    await rejects(queue.send('x', { meta: { userId: '1' } }), { name: 'BurrowError', status: 400, message: /write 'user-id'/ });
    for (const [message, call] of [
      [/Retry\(null, "text"/, () => new Retry('text')],
      [/use `delay`/, () => queue.send('x', { at: 5 })], [/needs an `id`/, () => queue.send('x', { ifAbsent: true })],
      [/for each message/, () => queue.sendMany(['x'], { ifAbsent: true })], [/cannot be/, () => queue.cancel('~settings')],
      [/cannot be/, () => queue.cancel('..')], [/must be text/, () => queue.cancel()], [/either/, () => queue.reschedule('x', 5)],
      [/its own/, () => queue.sendMany(['x', 'y'], { id: 'a' })],
      [/keyFile/, () => new Queue(url, { key: '/etc/mail.key' })], [/list of pairs/, () => work({ mail: hold })],
    ]) await rejects(async () => call(), { name: 'TypeError', message });
    await rejects(async () => new Queue(url, { keyFile: `brw_${'K'.repeat(20)}_sesame` }), { code: 'ENOENT', message: /^(?!.*sesame).*use `key`/ });
  },

  async foreign_server(target) {
    const queue = new Queue(target, { deadline: 0 });
    for (const call of [() => queue.stats(), () => queue.cancel('a'), () => queue.send('x', { id: 'a', ifAbsent: true })]) {
      await rejects(call, /200 from a proxy/);
    }
  },

  async managing() {
    const queue = connect(), name = 'a ?ü#%41', at = new Date(Date.now() + 2 * 86400e3);
    equal([await queue.get(name), await queue.cancel(name), await queue.reschedule(name, { delay: 1 })], [null, false, false]);
    await queue.send([1], { id: name });
    equal([await queue.reschedule(name, { at }), (await queue.get(name)).due], [true, at]);
    equal([await queue.reschedule(name, { delay: -1 }), (await queue.get(name)).state], [true, 'visible']);
    await queue.work(async () => {
      equal((await queue.get(name)).state, 'claimed');
      await rejects(queue.reschedule(name, { delay: 5 }), /message-claimed/);
      throw new Retry(600, 'checked');
    }, { exitWhenEmpty: true });
    const { lastError, attempts, json } = await queue.get(name);
    equal([lastError, attempts, json], ['checked', 1, [1]]);
    equal([await queue.cancel(name), await queue.get(name)], [true, null]);
    await queue.schedule('daily', { every: 86400, message: { body: 'x' } });
    equal([await queue.deleteSchedule('daily'), await queue.deleteSchedule('daily')], [true, false]);
  },

  async recipes() {
    const queue = connect(), bulk = connect('-bulk'), once = { idempotencyKey: 'order ü' }, seen = [];
    equal(await queue.send('ship', once), await queue.send('ship', once));
    await rejects(queue.send('other', once), DuplicateError);
    equal((await drained(queue)).length, 1);
    equal(await bulk.sendMany(range(150), once), await bulk.sendMany(range(150), once));
    for (const body of ['ü', new Uint8Array([255]), { a: 1 }]) {
      const options = { id: 'ü ?', group: 'grün', meta: { note: '€' }, traceparent: process.env.TRACE, at: new Date(Date.now() + 86400e3) };
      const unique = await queue.get(await queue.send(body, { ifAbsent: true, ...options }));
      await rejects(queue.send('other', { id: unique.id, ifAbsent: true }), DuplicateError);
      equal(unique, await queue.get(await queue.send(body, options)));
      await queue.cancel(unique.id);
    }
    await queue.send('old', { id: 'page' });
    await queue.work(async (job) => {
      if (job.text === 'old') await queue.send('new', { id: 'page', ifClaimed: 'wait' });
      seen.push([job.text, (await queue.get('page')).state]);
    }, { exitWhenEmpty: true });
    equal(seen, [['old', 'claimed'], ['new', 'claimed']]);
    const states = [];
    for (const options of [{}, { idempotencyKey: 'alone' }, { ifClaimed: 'replace' }]) {
      await queue.send('old', { id: 'page' });
      await queue.work(async () => {
        await queue.send('new', { id: 'page', delay: 600, ...options });
        states.push((await queue.get('page')).state);
        await queue.cancel('page');
      }, { exitWhenEmpty: true });
    }
    equal(states, ['claimed', 'claimed', 'delayed']);
  },

  async ordered_sending() {
    const queue = connect(), bodies = ['1'.repeat(600), '2'.repeat(600), '3'], options = { group: 'g', idempotencyKey: 'three' };
    const texts = async () => (await drained(queue)).map((job) => job.text);
    await queue.configure({ groups: 'fifo', max_bytes: 1000 });
    const { type, sent } = await connect('', { deadline: 2 }).sendMany(bodies, options).catch((error) => error);
    equal([type, sent.map(Boolean), await texts()], ['/problems/queue-full', [true, false, false], bodies.slice(0, 1)]);
    await queue.sendMany(bodies, options);
    equal(await texts(), bodies.slice(1));
    const invalid = await queue.sendMany(['x'.repeat(2000), 'a', 'b'], { group: 'g' }).catch((error) => error);
    equal([invalid.status, await texts()], [413, ['a', 'b']]);
    const spread = connect('-spread');
    await spread.configure({ groups: 'fifo', partitions: 3 });
    for (const groups of [5, 15]) {
      const ids = await spread.sendMany(range(30).map((index) => new Message(index, { group: index % groups })));
      equal((await drained(spread)).sort((one, other) => one.group - other.group).map((job) => job.id),
        range(groups).flatMap((group) => ids.filter((_, index) => index % groups === group)));
    }
    const mixed = ['1', '2', new Message('3', { group: 'g' }), new Message('44', { group: 'g' })];
    for (const idempotencyKey of 'abcd') { // the first call has to split the batch, and its repetition does not
      await spread.configure({ max_body: 1 });
      await rejects(spread.sendMany(mixed, { idempotencyKey }), /too-large/);
      await spread.configure({ max_body: 2 });
      await spread.sendMany(mixed, { idempotencyKey });
      equal((await drained(spread)).map((job) => job.text).sort(), ['1', '2', '3', '44']);
    }
  },

  async several_queues() {
    const first = connect(), second = connect('-second'), idle = connect('-idle'), order = [];
    let running = 0;
    async function handle(job) {
      order.push(++running <= 2 ? job.text : 'too many');
      await sleep(10);
      if (job.text === 'last') await idle.send('follow-up');
      running--;
    }
    await first.sendMany([...Array(20).fill('first'), 'last']);
    await second.sendMany(Array(3).fill('second'));
    await work([[first, handle], [second, handle], [idle, handle]], { concurrency: 2, exitWhenEmpty: true });
    ok(order.indexOf('second') < order.indexOf('last'), order.join());
    equal(order.sort(), [...Array(20).fill('first'), 'follow-up', 'last', ...Array(3).fill('second')]);
  },

  async time_limit() {
    const queue = connect(), actions = { hung: () => new Promise(() => {}), polite: hold, quick() {} };
    await queue.configure({ retry_delay: 600 });
    const ids = await queue.sendMany(Object.keys(actions).map((id) => new Message('', { id })));
    await queue.work((job) => actions[job.id](job), { jobTimeout: 1, exitWhenEmpty: true });
    const [hung, polite, quick] = await Promise.all(ids.map((id) => queue.get(id)));
    equal([hung.lastError, polite.lastError, quick], ['timed out after 1 s', 'timed out after 1 s', null]);
  },

  async last_attempt() {
    const queue = connect(), seen = [];
    await queue.send('x');
    equal((await drained(queue))[0].isLastAttempt, false);
    await queue.configure({ dead_letter: { queue: 'last-attempts', max_claims: 3 }, partitions: 3 });
    await queue.send('x');
    await queue.work((job) => {
      seen.push(job.isLastAttempt);
      throw new Retry(0);
    }, { exitWhenEmpty: true });
    equal(seen, [false, false, true]);
  },

  async invalid_metadata() {
    const queue = connect();
    for (const [meta, message, group] of [[{ userId: 1 }, /write 'user-id'/], [{ user: null }, /must be text/, 'g']]) {
      const sending = queue.sendMany([0, new Message(1, { meta }), ...range(118)], { group });
      await rejects(sending, { name: 'BurrowError', message });
      equal(await sending.catch(({ sent }) => sent.map(Boolean)), range(120).map((index) => index !== 1));
    }
    equal((await queue.stats()).visible, 2 * 119);
  },

  async invalid_and_refused() {
    const queue = new Queue(url, { keyFile, deadline: 3 }), large = 'x'.repeat(60000);
    await queue.configure({ max_bytes: 100000 });
    await queue.send(large);
    const sending = queue.sendMany([new Message(0, { meta: { userId: 1 } }), ...range(98), ...[large, ''].map((body) => new Message(body, { group: 'g' }))]);
    equal(await sending.catch(({ sent }) => sent.map(Boolean)), [false, ...Array(98).fill(true), false]);
  },

  async custom_fetch() {
    const queue = connect(), builtIn = fetch, dispatcher = Symbol.for('undici.globalDispatcher.2');
    let calls = 0, connections = 0;
    globalThis.fetch = (...words) => {
      calls++;
      return builtIn(...words);
    };
    await queue.send('ü');
    globalThis.fetch = builtIn;
    const dispatched = [];
    subscribe('undici:request:create', ({ request }) => dispatched.push(request.path));
    await queue.stats();
    equal(dispatched, []); // the default dispatcher is no reason to use fetch()
    const Agent = globalThis[dispatcher].constructor;
    globalThis[dispatcher] = new Agent({ connect: { noDelay: true } }).on('connect', () => connections++); // as setGlobalDispatcher() does
    equal((await drained(queue)).map((job) => job.text), ['ü']);
    ok(calls > 0 && connections > 0);
  },

  async error_groups() {
    const queue = connect();
    const errorOf = (job) => ({ release: new Release(600), retry: new Retry(600, job.queue), broken: new Error('no price') })[job.id];
    await queue.configure({ retry_delay: 600 });
    const ids = await queue.sendMany(['release', 'retry', 'broken'].map((id) => new Message('', { id })));
    await queue.work((job) => Promise.any([Promise.reject(errorOf(job))]), { exitWhenEmpty: true });
    equal((await Promise.all(ids.map((id) => queue.get(id)))).map((found) => [found.attempts, found.lastError]),
      [[0, null], [1, url.split('/v1.0/')[1]], [1, 'Error: no price']]);
  },

  async through_proxy(target, proxy, deadline) {
    const queue = new Queue(target, { keyFile, proxy, deadline });
    await queue.send('ü');
    equal((await drained(queue)).map((job) => job.text), ['ü']);
  },

  async pooled_connections(target, secondsLater) {
    const queue = new Queue(target, { keyFile, deadline: 3 }), clock = performance.now.bind(performance);
    await fetch('data:,'); // installs the default dispatcher, which must change nothing
    // Sends with their own keys share no request, so each opens a connection.
    await Promise.all(range(4).map((body) => queue.send(body, { idempotencyKey: `${secondsLater}-${body}` })));
    Object.defineProperty(performance, 'now', { value: () => clock() + secondsLater * 1000 });
    await queue.send('may time out').catch(() => {});
    await queue.send('last');
  },

  async silent_node(silent) {
    const queue = new Queue([silent, url, url], { keyFile, deadline: 10 });
    equal((await queue.get(await queue.send('x'))).text, 'x');
    equal([await queue.get('missing'), await queue.get('missing'), (await queue.stats()).visible], [null, null, 1]);
  },

  async odd_errors() {
    const config = { headers: { Authorization: 'Bearer a_secret' } }, refuse = () => { throw new Error('a_secret'); };
    const revoked = Proxy.revocable({}, {}), circular = new AggregateError([]);
    revoked.revoke();
    circular.errors.push(circular);
    const noMessage = 'the handler threw an object without a message', noText = 'the handler threw a value that cannot become text';
    const cases = [
      [{ name: 'HttpError', message: 'refused', config }, 'HttpError: refused'], [{ message: 'refused', config }, 'refused'],
      [Object.assign(new Error('refused', { cause: { config } }), { config }), 'Error: refused'],
      [Object.assign(new Error('refused'), { stack: Object.create(null) }), 'Error: refused'],
      [{ config }, noMessage], [[config], noMessage], [{ message: config }, noMessage], [Object.create(null), noMessage], [refuse, noMessage],
      [new AggregateError([{ config }, 'text']), `${noMessage}; text`], [Symbol('odd'), 'Symbol(odd)'], [null, 'null'],
      [Object.assign(new Error('refused'), { toString: refuse }), noText], [{ get message() { return refuse(); } }, noText],
      [revoked.proxy, noText], [circular, noText],
    ];
    const logged = [], queue = connect('', { log: (text) => logged.push(text) });
    await queue.configure({ retry_delay: 600 });
    const ids = await queue.sendMany(range(cases.length));
    await queue.work((job) => { throw cases[job.json][0]; }, { exitWhenEmpty: true });
    equal((await Promise.all(ids.map((id) => queue.get(id)))).map((found) => found.lastError), cases.map(([, text]) => text));
    equal([logged.length, logged.filter((text) => text.includes('a_secret'))], [cases.length, []]);
  },

  async warnings(proxy) {
    for (const body of range(3)) await new Queue(proxy, { keyFile }).send(body);
  },

  async blocked_worker() {
    const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1200);
    await connect().work((job) => job.attempt > 1 || block(), { hide: 2, exitWhenEmpty: true });
  },

  one_slot: () => work(new Map([[connect(), hold], [connect('-second'), hold]])),

  async two_workers() {
    await Promise.all([connect().work(hold), connect('-second').work(hold)]);
    console.log('returned');
    await sleep(600e3);
  },

  async own_signals() {
    const stop = new AbortController();
    process.on('SIGTERM', () => console.log('handled'));
    process.on('SIGINT', () => stop.abort());
    await connect().work(() => {}, { signals: false, signal: stop.signal });
  },
};

process.exitCode = 1; // in case the event loop runs empty first
scenarios[scenario](...more).then(() => { process.exitCode = 0; });
