// Sends the parts of a job.
//
// A node stores each number once, so these requests need no idempotency key and no order, and several are in flight.
// The last batch waits for the others, because it carries the total.
'use strict';

const { Buffer } = require('#builtins');
const { singleEntry } = require('./encoding.js');
const { Release } = require('./errors.js');
const { Job, MESSAGE_OPTIONS, withDefaults } = require('./messages.js');
const { NOT_RUNNING } = require('./split.js');
const { entryError } = require('./transport.js');
const { MAX_BATCH_ENTRIES, checkOptions, text } = require('./values.js');

/** @typedef {import('./transport.js').Transport} Transport */
/** @typedef {import('./transport.js').Response} Response */
/** @typedef {import('./split.js').Split} Split */
/** @typedef {import('../burrow.js').PartOptions} PartOptions */

const MAX_PARTS = 100_000;
const MAX_IN_FLIGHT = 4;
const MAX_BYTES = 512 << 10; // proxies usually accept 1 MiB
const PART_OPTIONS = MESSAGE_OPTIONS.filter((name) => name !== 'id');

/**
 * @param {Transport} transport
 * @param {unknown} job
 * @param {any} bodies
 * @param {PartOptions} options
 */
function sendParts(transport, job, bodies, options) {
  const split = Job.splitOf(job);
  if (!split) return Promise.reject(new TypeError(NOT_RUNNING));
  return split.begin(async () => new PartSender(transport, /** @type {Job} */ (job), split, options).send(bodies));
}

class PartSender {
  #transport;
  #job;
  #split;
  #options;
  #envelope;
  #count = 0;
  /** @type {string[]} Entries in JSON. */
  #batch = [];
  #batchBytes = 0;
  /** @type {Promise<unknown>[]} They never reject. */
  #inFlight = [];
  /** @type {{error: unknown} | null} The first one, which also ends the retries of the other batches. */
  #failure = null;

  /**
   * @param {Transport} transport
   * @param {Job} job
   * @param {Split} split
   * @param {PartOptions} options
   */
  constructor(transport, job, split, options) {
    checkOptions(options, PART_OPTIONS);
    const [account, queue] = job.queue.split('/');
    if (transport.queueName.split('/')[0] !== account) {
      throw new TypeError(`a job of ${job.queue} cannot have parts in ${transport.queueName}; use its own account`);
    }
    const { group, ...defaults } = options;
    const parent = { queue, id: job.id, receipt: split.receipt };
    this.#envelope = JSON.stringify({ parent, group: group == null ? undefined : text(group, 'group') }).slice(1, -1);
    this.#transport = transport;
    this.#job = job;
    this.#split = split;
    this.#options = defaults;
  }

  /**
   * Returns the key of the tally.
   * @param {any} bodies
   * @returns {Promise<string>}
   */
  async send(bodies) {
    const isIterable = bodies?.[Symbol.iterator] || bodies?.[Symbol.asyncIterator];
    if (typeof bodies === 'string' || ArrayBuffer.isView(bodies) || !isIterable) {
      throw new TypeError('sendParts() takes a list or another iterable, with one body for each part');
    }
    try {
      for await (const body of bodies) {
        this.#add(body);
        if (this.#inFlight.length === MAX_IN_FLIGHT) await this.#inFlight.shift();
      }
      await Promise.all(this.#inFlight);
      return (await this.#post(this.#batch, this.#count)).document.key;
    } catch (error) {
      this.#failure ??= { error };
      throw this.#failure.error;
    }
  }

  /** @param {unknown} body */
  #add(body) {
    this.#check();
    const entry = this.#entry(body);
    const size = Buffer.byteLength(entry);
    if (this.#batch.length && (this.#batch.length === MAX_BATCH_ENTRIES || this.#batchBytes + size > MAX_BYTES)) {
      this.#inFlight.push(this.#post(this.#batch).catch((error) => { this.#failure ??= { error }; }));
      this.#batch = [];
      this.#batchBytes = 0;
    }
    this.#batch.push(entry);
    this.#batchBytes += size;
    this.#count++;
  }

  #check() {
    if (this.#failure) throw this.#failure.error;
    if (this.#job.signal.aborted) throw new Release(0, 'it was cancelled while it sent its parts');
    if (this.#split.isClosed) throw new Error(NOT_RUNNING);
  }

  /** @param {unknown} body */
  #entry(body) {
    if (this.#count === MAX_PARTS) {
      throw new RangeError(`a job can have at most ${MAX_PARTS} parts; let its parts send parts of their own`);
    }
    const message = withDefaults(body, this.#options);
    if (message.options.id != null || message.options.group != null) {
      throw new TypeError('a part cannot have an `id` or its own `group`; pass one `group` to sendParts()');
    }
    return `{"part":${this.#count},${singleEntry(message).json.slice(1)}`;
  }

  /**
   * Sends only the refused entries again. A queue that keeps accepting some renews the deadline.
   * @param {string[]} batch
   * @param {number} [total]
   */
  async #post(batch, total) {
    for (;;) { // each repetition has fewer entries
      const nextRequest = async () => this.#request(batch, total);
      const response = await this.#transport.call(this.#request(batch, total), { check: checkResults, nextRequest });
      batch = batch.filter((_, index) => response.document.results[index].status >= 300);
      if (!batch.length) return response;
    }
  }

  /**
   * @param {string[]} batch
   * @param {number | undefined} total
   */
  #request(batch, total) {
    this.#check();
    const members = [this.#envelope];
    if (batch.length) members.push(`"messages":[${batch.join(',')}]`);
    if (total !== undefined) members.push(`"total":${total}`);
    return { method: 'POST', path: '/~parts', body: `{${members.join(',')}}` };
  }
}

/**
 * Throws if an entry can never be stored, or if none was.
 * @param {Response} response
 */
function checkResults(response) {
  /** @type {Record<string, any>[]} */
  const results = response.document.results ?? [];
  const errors = results.filter(({ status }) => status >= 300).map((result) => entryError(response, result));
  const final = errors.find((error) => !error.retryable);
  if (final) throw final;
  if (errors.length && errors.length === results.length) throw errors[0];
}

module.exports = { sendParts };
