// A client for the Burrow message queue. It sends messages and runs workers, using only what Node.js 18 provides.
import { Buffer } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import process from 'node:process';
import { setImmediate } from 'node:timers';
import { inspect } from 'node:util';

const SECONDS_MAX = 1209600, BATCH_MAX = 100, BATCH_BYTES = 7 << 20, SIGNALS = ['SIGTERM', 'SIGINT'];
const TICK = 0.05, POLL_OPEN_TIME = 0.5, POLL_CLOSE_TIME = 0.25, DUPLICATE_TIME = 0.25, CANCEL_TIME = 3, FINAL_TIME = 5;
const FATAL = [400, 401, 403, 414, 421]; // not 404, which comes from a node that is not upgraded yet
/** @type {OutcomeFields[]} */
const [DONE, RELEASE] = [{ outcome: 'done' }, { outcome: 'release' }];
const SEND_OPTIONS = ['id', 'delay', 'at', 'ttl', 'group', 'priority', 'meta', 'traceparent', 'contentType'];
const WORK_OPTIONS = ['concurrency', 'hide', 'grace', 'exitWhenEmpty', 'signal', 'log'];

/** Times are seconds.
 * @typedef {{id?: string, delay?: number, at?: Date | string, ttl?: number, group?: string, priority?: number,
 *   meta?: Record<string, string>, traceparent?: string, contentType?: string}} SendOptions
 * @typedef {{concurrency?: number, hide?: number, grace?: number, exitWhenEmpty?: boolean, signal?: AbortSignal,
 *   log?: (text: string) => void}} WorkOptions
 * @typedef {{outcome: 'done' | 'retry' | 'reject' | 'release', after?: number, error?: string}} OutcomeFields */

/** A failed request. `status` is 0 without a response. */
export class BurrowError extends Error {
  /** @param {number} status @param {Record<string, any>} problem */
  constructor(status, problem, retryAfter = 0) {
    const detail = String(problem.detail ?? problem.title ?? 'unexpected response');
    const fields = (problem.errors ?? []).map((/** @type {any} */ one) => `; ${one.pointer}: ${one.detail}`).join('');
    super(status ? `${detail}${fields} (${status} ${problem.type ?? 'from a proxy'})` : detail);
    this.name = 'BurrowError';
    this.status = status; this.detail = detail; this.retryAfter = retryAfter;
    this.type = /** @type {string | null} */ (problem.type ?? null);
    this.request_id = /** @type {string | null} */ (problem.request_id ?? null);
    this.retryable = /** @type {boolean} */ (problem.retryable ?? ([0, 408, 429].includes(status) || status >= 500));
    /** After `sendMany`, the id of each message that was tried, or null if it is not known to be stored. */
    this.sent = /** @type {(string | null)[]} */ ([]);
  }
}

class Outcome extends Error {
  /** @param {OutcomeFields['outcome']} outcome @param {number | null | undefined} after @param {unknown} error */
  constructor(outcome, after, error) {
    super(String(error));
    /** @type {OutcomeFields} */
    this.fields = { outcome };
    if (typeof (after ?? 0) !== 'number' || Number.isNaN(after)) throw new TypeError('`after` must be in seconds');
    if (after != null) this.fields.after = Math.ceil(Math.min(Math.max(after, 0), SECONDS_MAX));
    if (this.message) this.fields.error = Buffer.from(this.message.slice(0, 1024)).toString(); // no lone surrogates
  }
}

/** Throw it to try the job again after `after` seconds, or else after the queue's back-off. */
export class Retry extends Outcome {
  /** @param {number | null} [after] @param {unknown} [error] */
  constructor(after, error = '') { super('retry', after, error); }
}

/** Throw it to make the job a dead letter now. */
export class Reject extends Outcome {
  /** @param {unknown} [error] */
  constructor(error = '') { super('reject', null, error); }
}

/** Throw it to return the job for `after` seconds without using up an attempt. */
export class Release extends Outcome {
  constructor(after = 0) { super('release', after, ''); }
}

/** A body with its own options, for `sendMany`. */
export class Message {
  /** @param {unknown} body @param {SendOptions} [options] */
  constructor(body, options = {}) { this.body = body; this.options = options; }
}

/** A claimed message. `signal` is aborted when the handler should stop; its result is then ignored. */
export class Job {
  /** @param {Record<string, any>} message @param {AbortSignal} signal */
  constructor(message, signal) {
    this.id = String(message.id);
    this.body = /** @type {Uint8Array} */ (Buffer.from(message.body, message.body_encoding ?? 'utf8'));
    this.contentType = String(message.content_type);
    this.attempt = Number(message.claims);
    this.group = /** @type {string | null} */ (message.group);
    this.meta = /** @type {Record<string, string>} */ (message.meta ?? {});
    this.traceparent = /** @type {string | null} */ (message.trace?.traceparent ?? null);
    this.signal = signal;
  }

  /** @returns {any} */
  get json() { return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(this.body)); }
}

const now = () => performance.now() / 1000;
const sleep = (/** @type {number} */ seconds) => new Promise((resolve) => setTimeout(resolve, seconds * 1000));
const backOff = (/** @type {number} */ failures) => Math.min(0.1 * 2 ** failures, 10) * (0.5 + Math.random() / 2);
const kindOf = (/** @type {unknown} */ value) => Object.prototype.toString.call(value).slice(8, -1);
const problemOf = (/** @type {any} */ result, /** @type {Headers} */ headers) =>
  new BurrowError(result.status, { request_id: headers.get('X-Request-Id'), ...result.problem });

/** @param {object} options @param {string[]} known */
function checkOptions(options, known) {
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown) throw new TypeError(`unknown option ${unknown}; expected one of ${known.join(', ')}`);
}

/** Calling a generator function runs none of its code, so the job would count as done. */
function refuseGenerator(/** @type {unknown} */ value) {
  if (kindOf(value).includes('Generator')) throw new TypeError('the handler must not be a generator');
}

/** JSON.stringify() alone would turn a Map, a Blob or a Promise into {}, and NaN into null. */
const toJson = (/** @type {unknown} */ document) => JSON.stringify(document, (_, value) => {
  const isOpaque = typeof value === 'object' && !/^(Object|Array|Null|String|Number|Boolean)$/.test(kindOf(value));
  if (!isOpaque && (typeof value !== 'number' || Number.isFinite(value))) return value;
  throw new TypeError(`JSON cannot represent ${isOpaque ? `a value of type ${kindOf(value)}` : value}`);
});

/** Bytes and text are sent as they are, and anything else as JSON. */
function entryOf(/** @type {unknown} */ body, /** @type {SendOptions} */ all) {
  checkOptions(all, SEND_OPTIONS);
  const { delay, at, contentType, ...options } = all;
  if (delay != null && !Number.isFinite(delay)) throw new TypeError('delay must be a number of seconds');
  const entry = { ...options, hide: delay == null ? undefined : Math.ceil(delay), content_type: contentType,
    at: at instanceof Date ? at.toISOString() : at };
  if (body instanceof ArrayBuffer) body = new Uint8Array(body);
  const bytes = ArrayBuffer.isView(body) && Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  if (bytes) return toJson({ ...entry, body_base64: bytes.toString('base64') });
  if (typeof body === 'string' && !/\p{Surrogate}/u.test(body)) return toJson({ ...entry, body });
  const text = typeof body === 'string' ? undefined : toJson(body);
  if (text === undefined) throw new TypeError('the body must be bytes, well-formed text or a JSON value');
  return toJson({ ...entry, body: text, content_type: contentType ?? 'application/json' });
}

class Nodes {
  /** @param {string[]} urls @param {string | undefined} key */
  constructor(urls, key) {
    this.urls = urls.map((url) => String(url).replace(/\/+$/, ''));
    const pattern = /^https?:\/\/[^/?#@]+(\/[^?#]*)?\/v1\.0\/[^/?#]+\/(?!~)[^/?#]+$/;
    if (!urls.length || !this.urls.every((url) => pattern.test(url) && new URL(url))) {
      throw new TypeError('the URL of a queue must be http[s]://HOST[:PORT]/v1.0/ACCOUNT/QUEUE');
    }
    const token = /^ *(?:token *= *)?([\w.=-]+)\s*$/m.exec(key ?? '')?.[1];
    if (key && !token) throw new TypeError('the key must be brw_ID_SECRET, or the text of a key file');
    this.headers = { 'Content-Type': 'application/json', ...(token ? { Authorization: `Bearer ${token}` } : {}) };
    this.current = 0;
  }

  /** One attempt; a failure selects the next node.
   * @param {{method?: string, path: string, body?: string, key?: string}} request @param {number} timeout
   * @returns {Promise<{reply: any, headers: Headers}>} */
  async send({ method = 'POST', path, body, key }, timeout, abort = new AbortController()) {
    const index = this.current, url = this.urls[index], timer = setTimeout(() => abort.abort(), timeout * 1000);
    const headers = key ? { ...this.headers, 'Idempotency-Key': key } : this.headers;
    try {
      const response = await fetch(url + path, { method, body, headers, signal: abort.signal, redirect: 'manual' });
      const text = await response.text();
      const reply = /json/.test(response.headers.get('Content-Type') ?? '') ? JSON.parse(text) : null;
      if (response.ok && reply) return { reply, headers: response.headers };
      const retryAfter = Math.min(Number(response.headers.get('Retry-After')) || 0, 60);
      throw new BurrowError(response.status, reply ?? {}, retryAfter);
    } catch (/** @type {any} */ error) {
      this.current = (index + 1) % this.urls.length;
      if (error instanceof BurrowError) throw error;
      const reason = abort.signal.aborted ? 'timed out' : error.cause?.message || error.cause?.code || error.message;
      throw new BurrowError(0, { detail: `no response from ${new URL(url).origin}: ${reason}`,
        retryable: !/CERT|UNABLE_TO_VERIFY/.test(error.cause?.code ?? '') });
    } finally {
      clearTimeout(timer);
    }
  }
}

/** One queue, at the URL `https://HOST/v1.0/ACCOUNT/QUEUE` or at a list of them, one for each node. */
export class Queue {
  #nodes; #deadline;

  /** Requests are retried for `deadline` seconds.
   * @param {string | string[]} url @param {{key?: string, deadline?: number}} [options] */
  constructor(url, options = {}) {
    checkOptions(options, ['key', 'deadline']);
    this.#nodes = new Nodes([url].flat(), options.key);
    this.#deadline = options.deadline ?? 60;
  }

  /** Stores one message, once however often the request is retried, and returns its id.
   * @param {unknown} body @param {SendOptions} [options] */
  async send(body, options = {}) { return (await this.sendMany([new Message(body, options)]))[0]; }

  /** Sends bodies or `Message` objects in batches, and returns their ids. `options` are defaults for all.
   * @param {Iterable<unknown>} messages @param {SendOptions} [options] @returns {Promise<string[]>} */
  async sendMany(messages, options = {}) {
    const sent = /** @type {any[]} */ ([]), isOne = typeof messages === 'string' || ArrayBuffer.isView(messages);
    if (isOne) throw new TypeError('sendMany() takes a list of messages; use send() for one');
    let batch = /** @type {string[]} */ ([]), size = 0;
    try {
      for (const item of messages) {
        const message = item instanceof Message ? item : new Message(item);
        const entry = entryOf(message.body, { ...options, ...message.options }), length = Buffer.byteLength(entry);
        if (batch.length === BATCH_MAX || (batch.length && size + length > BATCH_BYTES)) {
          await this.#sendBatch(batch, sent);
          [batch, size] = [[], 0];
        }
        batch.push(entry);
        size += length;
      }
      if (batch.length) await this.#sendBatch(batch, sent);
    } catch (error) {
      if (error instanceof BurrowError) error.sent = sent;
      throw error;
    }
    return sent;
  }

  /** Changes the given queue settings, and returns all of them. */
  configure(/** @type {object} */ settings) { return this.#call('PATCH', '/~settings', settings); }

  /** Creates or replaces a schedule, and returns it. */
  schedule(/** @type {string} */ name, /** @type {object} */ definition) {
    return this.#call('PUT', `/~schedules/${encodeURIComponent(name)}`, definition);
  }

  stats() { return this.#call('GET', '/~stats', undefined); }

  /** Calls `handler` for each job, at most `concurrency` at a time, until SIGTERM, SIGINT or `signal`.
   * A handler that blocks the event loop also blocks the heartbeat.
   * @param {(job: Job) => unknown} handler @param {WorkOptions} [options] @returns {Promise<void>} */
  async work(handler, options = {}) {
    checkOptions(options, WORK_OPTIONS);
    const worker = new Worker(this.#nodes, handler, options);
    let first = '', firstAt = 0;
    const onSignal = (/** @type {string} */ name) => { // `npm` and `timeout` deliver one signal twice
      if (!first) [first, firstAt] = [name, now()];
      worker.stop(name !== first || now() > firstAt + DUPLICATE_TIME ? 0 : worker.grace);
    };
    for (const name of SIGNALS) process.on(name, onSignal);
    await worker.run(options.signal).finally(() => SIGNALS.forEach((name) => process.off(name, onSignal)));
  }

  #sendBatch(/** @type {string[]} */ entries, /** @type {(string | null)[]} */ sent) {
    const request = { path: '/~messages', body: `{"messages":[${entries.join(',')}]}`, key: randomUUID() };
    const start = sent.push(...entries.map(() => null)) - entries.length;
    return this.#retry(async (timeout) => { // with the same key, a node tries only the entries that it has refused
      const { reply, headers } = await this.#nodes.send(request, timeout);
      const results = /** @type {any[]} */ (reply.results);
      results.forEach((result, index) => { sent[start + index] = result.status < 300 ? result.id : null; });
      const errors = results.filter((result) => result.status >= 300).map((result) => problemOf(result, headers));
      if (errors.length) throw errors.find((error) => !error.retryable) ?? errors[0];
    });
  }

  #call(/** @type {string} */ method, /** @type {string} */ path, /** @type {unknown} */ document) {
    const request = { method, path, body: toJson(document) };
    return this.#retry(async (timeout) => (await this.#nodes.send(request, timeout)).reply);
  }

  /** @param {(timeout: number) => Promise<any>} attempt @returns {Promise<any>} */
  async #retry(attempt) {
    const end = now() + this.#deadline;
    for (let failures = 0; ; failures++) {
      try {
        return await attempt(Math.min(Math.max(end - now(), 1), 15));
      } catch (error) {
        if (!(error instanceof BurrowError) || !error.retryable || error.retryAfter >= end - now()) throw error;
        await sleep(Math.min(Math.max(backOff(failures), error.retryAfter), end - now()));
      }
    }
  }
}

class Claim {
  cancel = new AbortController();
  outcome = /** @type {OutcomeFields | null} */ (null); reportAt = 0;

  /** @param {Record<string, any>} message @param {boolean} isFifo @param {number} confirmed */
  constructor(message, isFifo, confirmed) {
    this.job = new Job(message, this.cancel.signal);
    this.entry = { id: this.job.id, receipt: message.receipt };
    this.fifoGroup = isFifo ? this.job.group : null;
    this.confirmed = confirmed; // when the last request that claimed or extended it was sent
  }
}

/** Each event leads to advance(). At most one request claims, one more reports outcomes, and one extends claims. */
class Worker {
  claims = /** @type {Set<Claim>} */ (new Set()); // in order, until a node confirms the outcome or the claim is lost
  running = /** @type {Set<Claim>} */ (new Set()); // until the handler returns
  requests = /** @type {Set<AbortController>} */ (new Set());
  poll = /** @type {AbortController | null} */ (null);
  error = /** @type {unknown} */ (null);
  busy = { claiming: false, settling: false, extending: false, advancing: false };
  isStopping = false; isLockedOut = false; hasReached = false; hasEnded = false;
  graceEnds = Infinity; pausedUntil = 0; pollSent = 0; failures = 0; warning = '';

  /** @param {Nodes} nodes @param {(job: Job) => unknown} handler @param {WorkOptions} options */
  constructor(nodes, handler, { concurrency = 1, hide = 30, grace = 25, exitWhenEmpty = false, log }) {
    if (typeof handler !== 'function' || !Number.isInteger(concurrency) || concurrency < 1 || concurrency > BATCH_MAX
        || typeof hide !== 'number' || !(hide >= 1 && hide <= SECONDS_MAX) || !(Number(grace) >= 0)) {
      throw new TypeError('work() needs a function, concurrency 1 to 100, hide 1 to 1209600 and grace from 0');
    }
    refuseGenerator(handler);
    this.nodes = nodes; this.handler = handler; this.concurrency = concurrency; this.exitWhenEmpty = exitWhenEmpty;
    this.hide = Math.ceil(hide); this.grace = Number(grace);
    this.log = log ?? ((/** @type {string} */ text) => console.warn('burrow: %s', text));
  }

  async run(/** @type {AbortSignal | undefined} */ signal) {
    for (let giveUpAt = Infinity; ; await sleep(TICK)) {
      if (signal?.aborted || this.isStopping) this.stop(this.grace);
      this.advance();
      if (!this.isStopping || this.unfinished().length) continue;
      giveUpAt = Math.min(giveUpAt, now() + FINAL_TIME);
      if (this.isLockedOut || now() > giveUpAt || !(this.claims.size || this.busy.claiming)) break;
    }
    this.hasEnded = true;
    for (const request of this.requests) request.abort();
    if (this.error) throw this.error;
    if (this.claims.size) throw new BurrowError(0, { detail: 'no node confirmed the last outcomes' });
  }

  stop(/** @type {number} */ grace) {
    if (this.poll) this.pausedUntil = now() + POLL_CLOSE_TIME; // or the poll could claim what is released
    if (now() >= this.pollSent + POLL_OPEN_TIME) this.poll?.abort(); // a younger one may be about to return
    this.isStopping = true;
    this.graceEnds = Math.min(this.graceEnds, now() + grace);
  }

  unfinished() { return [...this.claims].filter((claim) => !claim.outcome); }

  /** Runs `task` in the background, and advances after it and all other events of the same moment. */
  spawn(/** @type {Promise<void>} */ task) {
    task.catch((error) => { this.error ??= error; this.isLockedOut = true; this.stop(0); }).then(() => {
      if (!this.busy.advancing) setImmediate(() => { this.busy.advancing = false; this.advance(); });
      this.busy.advancing = true;
    });
  }

  advance() {
    if (this.hasEnded) return;
    const time = now();
    for (const claim of this.unfinished()) {
      const isRunning = this.running.has(claim);
      if (isRunning && time >= claim.confirmed + this.hide) this.lose(claim);
      else if (this.isStopping && (!isRunning || time >= this.graceEnds + CANCEL_TIME)) this.finish(claim, RELEASE);
      else if (time >= this.graceEnds) claim.cancel.abort();
    }
    this.startJobs();
    if (this.isLockedOut) return;
    const all = [...this.claims];
    if (!this.busy.extending && all.some((one) => time >= one.confirmed + this.hide / 3)) this.spawn(this.extend());
    if (this.busy.settling || time < this.pausedUntil) return;
    const finished = all.filter((claim) => claim.outcome && claim.reportAt <= time).slice(0, BATCH_MAX);
    const mayClaim = !this.busy.claiming && !this.isStopping && this.claims.size <= 2 * BATCH_MAX;
    const limit = mayClaim ? this.concurrency - new Set([...this.running, ...this.unfinished()]).size : 0;
    if (finished.length || limit) this.spawn(this.settle(finished, limit));
  }

  /** A job waits for earlier ones with its id or fifo group, and for an extension if its claim is old. */
  startJobs() {
    const earlier = new Set();
    for (const claim of [...[...this.running].filter((one) => !this.claims.has(one)), ...this.claims]) {
      const names = claim.fifoGroup ? [claim.job.id, `/${claim.fifoGroup}`] : [claim.job.id]; // no id has a slash
      if (!claim.outcome && !this.running.has(claim) && !names.some((name) => earlier.has(name)) && !this.isStopping
          && now() < claim.confirmed + this.hide * 2 / 3) this.spawn(this.runJob(claim));
      for (const name of names) earlier.add(name);
    }
  }

  async runJob(/** @type {Claim} */ claim) {
    const { handler } = this, { job } = claim;
    let outcome = DONE;
    this.running.add(claim);
    try {
      refuseGenerator(await handler(job));
    } catch (/** @type {any} */ error) {
      const text = error instanceof Error || typeof error !== 'object' ? String(error) : inspect(error);
      const cause = error?.cause instanceof Error ? ` (${error.cause})` : '';
      outcome = (error instanceof Outcome ? error : new Retry(null, text + cause)).fields;
      if (!(error instanceof Outcome || job.signal.aborted)) {
        this.log(`attempt ${job.attempt} of ${JSON.stringify(job.id)} failed: ${error?.stack ?? text}${cause}`);
      }
    }
    this.running.delete(claim);
    this.finish(claim, job.signal.aborted ? RELEASE : outcome);
  }

  finish(/** @type {Claim} */ claim, /** @type {OutcomeFields} */ outcome) {
    claim.outcome ??= outcome;
    if (!claim.fifoGroup || outcome === DONE || !this.claims.has(claim)) return;
    const all = [...this.claims];
    for (const later of all.slice(all.indexOf(claim))) {
      if (later.fifoGroup === claim.fifoGroup && !this.running.has(later)) later.outcome ??= RELEASE;
    }
  }

  lose(/** @type {Claim} */ claim) {
    this.log(`lost the claim on ${JSON.stringify(claim.job.id)}, which may run again`);
    this.finish(claim, RELEASE);
    this.claims.delete(claim);
    claim.cancel.abort();
  }

  /** @param {{path: string, body: string, key?: string}} request */
  async post(request, wait = 0) {
    const abort = new AbortController();
    this.requests.add(abort);
    if (wait) [this.poll, this.pollSent] = [abort, now()];
    try {
      return await this.nodes.send(request, wait + Math.min(Math.max(this.hide / 3, 1), 30), abort);
    } finally {
      this.requests.delete(abort);
      if (wait) this.poll = null;
    }
  }

  async backOff(/** @type {unknown} */ error, /** @type {number} */ failures) {
    if (!(error instanceof BurrowError) || FATAL.includes(error.status) || this.hasEnded) throw error;
    this.hasReached ||= error.type !== null && ![404, 405].includes(error.status); // not a proxy or a redirect
    const isUnreachable = !this.hasReached && ++this.failures >= this.nodes.urls.length;
    if (isUnreachable && (this.exitWhenEmpty || !(error.status || error.retryable))) throw error;
    if (error.message !== this.warning) this.log(`${this.warning = error.message}; retrying`);
    const end = now() + Math.min(Math.max(backOff(failures), error.retryAfter), this.hide / 6), { isStopping } = this;
    while (now() < end && isStopping === this.isStopping && !this.hasEnded) await sleep(TICK);
  }

  async extend() {
    this.busy.extending = true;
    for (let failures = 0; this.claims.size; failures++) {
      try { // finished jobs are included, because their outcomes may take long to be confirmed
        const held = [...this.claims].sort((one, other) => one.confirmed - other.confirmed).slice(0, BATCH_MAX);
        const sent = now(), body = JSON.stringify({ hide: this.hide, messages: held.map((claim) => claim.entry) });
        const { reply: { results }, headers } = await this.post({ path: '/~extend', body });
        held.forEach((claim, index) => {
          const isGone = [404, 412].includes(results[index].status);
          if (results[index].status < 300 || (isGone && claim.outcome)) claim.confirmed = sent;
          else if (isGone) this.lose(claim);
        });
        for (const result of results) if (result.status >= 429) throw problemOf(result, headers);
        break;
      } catch (error) {
        await this.backOff(error, failures);
      }
    }
    this.busy.extending = false;
  }

  async settle(/** @type {Claim[]} */ finished, /** @type {number} */ limit) {
    // A claim is counted from the start of its poll, so most of it should remain at the end.
    const pollTime = this.exitWhenEmpty ? Math.min(this.claims.size, 1) : Math.max(Math.floor(this.hide / 3), 1);
    const wait = finished.length ? 0 : Math.min(pollTime, 20), wasIdle = finished.length === this.claims.size;
    const path = limit ? `/~settle?take=true&hide=${this.hide}&limit=${limit}&wait=${wait}` : '/~settle', sent = now();
    const body = JSON.stringify({ messages: finished.map((claim) => ({ ...claim.entry, ...claim.outcome })) });
    const request = { path, body, key: limit ? randomUUID() : undefined };
    this.busy.claiming ||= limit > 0;
    this.busy.settling = finished.length > 0;
    for (const claim of finished) claim.reportAt = Infinity;
    for (let failures = 0; ; failures++) {
      try { // each retry is identical, because of the key
        const { reply, headers } = await this.post(request, wait), isFifo = headers.get('Burrow-Groups') === 'fifo';
        this.hasReached = true;
        if (finished.length) this.busy.settling = false;
        finished.splice(0).forEach((claim, index) => this.confirm(claim, reply.results[index]));
        if (reply.take_error) throw problemOf(reply.take_error, headers);
        this.warning = '';
        for (const message of reply.messages ?? []) this.claims.add(new Claim(message, isFifo, sent));
        if (this.exitWhenEmpty && limit && wasIdle && !this.claims.size) this.stop(0);
        else if (wait && !reply.messages.length) await sleep(TICK); // a node that is stopping ends polls early
        break;
      } catch (/** @type {any} */ error) {
        const isRefused = limit > 0 && FATAL.includes(error.status); // running jobs may still be able to finish
        if (isRefused) this.error ??= error;
        if (isRefused || (this.exitWhenEmpty && !this.claims.size && error.type === '/problems/queue-paused')) {
          this.log(`${error.message}; stopping`);
          this.stop(this.grace);
        }
        if (isRefused || (this.isStopping && !finished.length)) break;
        if (request.key && error.type === '/problems/dedupe-full') delete request.key;
        else await this.backOff(error, failures);
      }
    }
    for (const claim of finished) [claim.reportAt, this.busy.settling] = [0, false];
    if (limit) this.busy.claiming = false;
  }

  confirm(/** @type {Claim} */ claim, /** @type {Record<string, any>} */ result) {
    claim.reportAt = 0;
    if (result.status < 300 || result.status === 404) this.claims.delete(claim); // 404 also follows a lost response
    else if (result.problem?.type === '/problems/no-dead-letter') {
      this.log(`${JSON.stringify(claim.job.id)} is retried in an hour, because no dead-letter queue accepts it. `
        + 'To set one, call configure({ dead_letter: { queue: NAME, max_claims: 5 } })');
      claim.outcome = { ...claim.outcome, outcome: 'retry', after: 3600 };
    } else if (result.status >= 429 && now() < claim.confirmed + this.hide) claim.reportAt = now() + POLL_CLOSE_TIME;
    else this.lose(claim);
  }
}
