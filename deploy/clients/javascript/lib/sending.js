// Stores messages once each, and those of a group in order.
//
// Every request has an idempotency key. When a batch is retried, the node tries only the entries that it has refused.
//
// A nearly full queue can refuse a large entry and accept a smaller one behind it. A batch with several messages of one
// group is therefore atomic. If the node cannot store it as a whole, it is sent in parts.
//
// A batch shares its key and its partition with its first part, and no other part is stored before that one. A repeated
// call or a delayed attempt therefore cannot store the batch as well as its parts.
'use strict';

const { Buffer, crypto } = require('#builtins');
const {
  batchEntry, batchRequest, checkedMetadata, fitsRawRequest, hasLargeBody, putIfAbsent, rawRequest,
} = require('./encoding.js');
const { BurrowError, DuplicateError } = require('./errors.js');
const { entryError } = require('./transport.js');
const { MAX_BATCH_ENTRIES, newIdempotencyKey, text } = require('./values.js');

/** @typedef {import('./encoding.js').Entry} Entry */
/** @typedef {import('./messages.js').Message} Message */

const MAX_JSON_BYTES = 8 << 20; // that a node accepts
const MAX_BATCH_BYTES = 7 << 20;
const INVALID_STATUSES = [400, 413];
const KEY_REUSED = '/problems/idempotency-key-reused';
const SPANS_PARTITIONS = '/problems/invalid-parameter';
const DOES_NOT_FIT = ['/problems/batch-rejected', '/problems/batch-too-large'];
const REASONS_TO_SPLIT = [...DOES_NOT_FIT, SPANS_PARTITIONS, KEY_REUSED]; // an earlier call may have split it

/** One call of sendMany(), or of a send() that cannot share its request. */
class Sender {
  #transport;
  #ifClaimed;
  #query;
  #key;
  #hasRandomKey;
  /** @type {(string | null)[]} By position; null until the message is known to be stored. */
  #ids = [];

  /**
   * @param {import('./transport.js').Transport} transport
   * @param {import('../burrow.js').SendManyOptions} options
   */
  constructor(transport, { idempotencyKey, ifClaimed }) {
    if (ifClaimed != null && !['replace', 'wait'].includes(ifClaimed)) {
      throw new TypeError("`ifClaimed` must be 'replace' or 'wait'");
    }
    if (idempotencyKey === '') throw new TypeError('`idempotencyKey` cannot be empty; leave it out for a random key');
    this.#transport = transport;
    this.#ifClaimed = ifClaimed;
    this.#hasRandomKey = idempotencyKey == null;
    this.#query = ifClaimed ? `?if_claimed=${ifClaimed}` : '';
    this.#key = text(idempotencyKey ?? newIdempotencyKey(), 'idempotencyKey');
  }

  /** @param {Message} message From withEncodedBody(). */
  async sendOne(message, ifAbsent = false) {
    try {
      if (ifAbsent) return await this.#sendRaw(message, putIfAbsent(message));
      checkedMetadata(message.options);
      if (!this.#prefersRaw(message)) return (await this.sendAll([message]))[0];
      this.#ids = [null];
      return await this.#sendRaw(message, rawRequest(message, this.#ifClaimed));
    } catch (error) {
      if (error instanceof BurrowError && (error.type === '/problems/already-exists' || error.type === KEY_REUSED)) {
        throw new DuplicateError(error.status, error);
      }
      if (error instanceof BurrowError) error.sent = this.#ids;
      throw error;
    }
  }

  /**
   * A key covers the request's path, and an earlier release may have used the caller's key for a batch.
   * @param {Message} message
   */
  #prefersRaw(message) {
    if (!hasLargeBody(message) || !fitsRawRequest(message)) return false;
    return this.#hasRandomKey || Buffer.byteLength(batchRequest([batchEntry(message, 0)], '').body) > MAX_JSON_BYTES;
  }

  /**
   * @param {Message} message
   * @param {ReturnType<typeof rawRequest>} request
   */
  async #sendRaw(message, request) {
    request.headers['Idempotency-Key'] = this.#keyAt(0);
    const response = await this.#transport.call(request);
    return text(message.options.id ?? response.document.id, 'id');
  }

  /** @param {Iterable<Message>} messages */
  async sendAll(messages) {
    try {
      await this.#sendParts(this.#trackedBatches(messages), false);
    } catch (error) {
      if (error instanceof BurrowError) error.sent = this.#ids;
      throw error;
    }
    return /** @type {string[]} */ (this.#ids);
  }

  /** @param {Iterable<Message>} messages */
  * #trackedBatches(messages) {
    for (const batch of batches(messages)) {
      this.#ids.push(...batch.map(() => null));
      yield batch;
    }
  }

  /** @param {Entry[]} batch */
  async #sendInOrder(batch, forceAtomic = false) {
    const groups = batch.map((entry) => entry.group).filter(Boolean);
    const isAtomic = batch.length > 1 && (forceAtomic || new Set(groups).size < groups.length);
    const leader = batch.findIndex((entry) => entry.choosesPartition);
    if (isAtomic && leader > 0) { // the entries before it would follow it only while the batch is whole
      await this.#sendParts(splitAt(batch, leader), forceAtomic);
      return;
    }
    try {
      await this.#post(batch, isAtomic);
    } catch (error) {
      if (!isAtomic || !(error instanceof BurrowError) || !REASONS_TO_SPLIT.includes(error.type ?? '')) throw error;
      if (error.type === SPANS_PARTITIONS && batch.some((entry) => entry.group !== batch[0].group)) {
        await this.#sendParts(splitForPartitions(batch), false);
      } else {
        await this.#sendParts(splitAt(batch, Math.floor(batch.length / 2)), true);
      }
    }
  }

  /**
   * As in a batch that is not atomic, an invalid message does not stop the others.
   * @param {Iterable<Entry[]>} parts
   * @param {boolean} forceAtomic
   */
  async #sendParts(parts, forceAtomic) {
    let invalid = null;
    for (const part of parts) {
      try {
        await this.#sendInOrder(part, forceAtomic);
      } catch (error) {
        if (!(error instanceof BurrowError && INVALID_STATUSES.includes(error.status))) throw error;
        invalid ??= error;
      }
    }
    if (invalid) throw invalid;
  }

  /**
   * @param {Entry[]} batch
   * @param {boolean} isAtomic
   */
  #post(batch, isAtomic) {
    return this.#transport.call(batchRequest(batch, this.#keyAt(batch[0].position), isAtomic, this.#query), {
      check: (response) => this.#recordResults(batch, response),
      neverRetry: DOES_NOT_FIT,
    });
  }

  /**
   * @param {Entry[]} batch
   * @param {import('./transport.js').Response} response
   */
  #recordResults(batch, response) {
    const errors = [];
    for (const [index, result] of response.document.results.entries()) {
      const { position, fault } = batch[index];
      if (fault && result.status === 400) result.problem.detail = fault;
      if (result.status < 300) this.#ids[position] = result.id;
      else errors.push(entryError(response, result));
    }
    // An invalid message comes last, because the next batch follows it and would overtake the others.
    const refusals = errors.filter((error) => !INVALID_STATUSES.includes(error.status));
    if (errors.length) throw refusals.find((error) => !error.retryable) ?? refusals[0] ?? errors[0];
  }

  /**
   * The key of the request that starts with this message.
   * @param {number} position
   */
  #keyAt(position) {
    const key = position ? `${this.#key}#from-${position}` : this.#key;
    return /^[!-~]{1,255}$/.test(key) ? key : crypto.hash('sha256', key);
  }
}

/** @param {Iterable<Message>} messages */
function* batches(messages) {
  let batch = [];
  let size = 0;
  let position = 0;
  for (const message of messages) {
    const entry = batchEntry(message, position++);
    const length = Buffer.byteLength(entry.json);
    if (batch.length && (batch.length === MAX_BATCH_ENTRIES || size + length > MAX_BATCH_BYTES)) {
      yield batch;
      batch = [];
      size = 0;
    }
    batch.push(entry);
    size += length;
  }
  if (batch.length) yield batch;
}

/**
 * @param {Entry[]} batch
 * @param {number} index
 */
function splitAt(batch, index) {
  return [batch.slice(0, index), batch.slice(index)];
}

/**
 * Returns one part per group, or rounds with one message of each group, whichever needs fewer requests.
 * @param {Entry[]} batch
 */
function splitForPartitions(batch) {
  /** @type {Map<string | undefined, Entry[]>} */
  const groups = new Map();
  /** @type {Entry[][]} */
  const rounds = [];
  for (const entry of batch) {
    const earlier = groups.get(entry.group) ?? [];
    groups.set(entry.group, [...earlier, entry]);
    rounds[earlier.length] ??= [];
    rounds[earlier.length].push(entry);
  }
  return rounds.length < groups.size ? rounds : [...groups.values()];
}

module.exports = { INVALID_STATUSES, Sender };
