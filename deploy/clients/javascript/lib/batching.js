// Lets concurrent calls of send() share requests.
//
// A request needs one of a few places. The calls that find none wait together for the next one, so batches grow with
// the load, and no call waits for a timer. A request that is slow or is being retried gives up its place. A batch
// that has reached its limit in bytes cannot grow, and needs no place.
'use strict';

const { Buffer } = require('#builtins');
const { BurrowError } = require('./errors.js');
const { SharedBatch } = require('./shared_batch.js');
const { monotonic, nextTurn } = require('./time.js');
const { MAX_BATCH_ENTRIES } = require('./values.js');

/** @typedef {import('./shared_batch.js').Call} Call */
/** @typedef {{calls: Call[], size: number, isFull?: boolean}} Batch */

const PLACES = 4;
const PLACE_TIME = 1; // after which a request without a response gives up its place
const MAX_REQUESTS = 64; // with or without a place
const MAX_BYTES = 256 << 10; // proxies usually accept 1 MiB
const MAX_ENTRY_BYTES = MAX_BYTES / 4; // a larger one would gain nothing from waiting for a place
const MAX_SPREAD = 0.25; // between the calls of a batch, which has the deadline of the last one

/**
 * These options apply to a whole request.
 * @param {import('../burrow.js').SendOptions} options
 */
function canShare({ idempotencyKey, ifAbsent, ifClaimed }) {
  return idempotencyKey == null && !ifAbsent && ifClaimed == null;
}

class Batcher {
  #transport;
  /** @type {Batch[]} */
  #waiting = [];
  /** @type {Set<Batch>} */
  #places = new Set();
  #requests = 0;
  #isGathering = false;

  /** @param {import('./transport.js').Transport} transport */
  constructor(transport) {
    this.#transport = transport;
  }

  /**
   * @param {import('./encoding.js').Entry} entry
   * @returns {Promise<string>}
   */
  async send(entry) {
    try {
      return await new Promise((resolve, reject) => this.#add({ entry, calledAt: monotonic(), resolve, reject }));
    } catch (error) {
      if (!(error instanceof BurrowError)) throw error;
      // Each caller gets an error of its own, with its own stack.
      throw Object.assign(new BurrowError(error.status, error, error.retryAfter), { sent: [null] });
    }
  }

  /** @param {Call} call */
  #add(call) {
    const size = Buffer.byteLength(call.entry.json);
    const last = this.#waiting.at(-1);
    if (size > MAX_ENTRY_BYTES) {
      this.startBatches();
      new SharedBatch(this.#transport, [call]).send();
    } else if (last && fits(last, call, size)) {
      last.calls.push(call);
      last.size += size;
    } else {
      if (last) last.isFull = last.size + size > MAX_BYTES;
      this.#waiting.push({ calls: [call], size });
      // The calls of one Promise.all() stay together. Otherwise a batch overtakes requests that are still connecting.
      Promise.resolve().then(() => this.#startUnlessGathering());
    }
  }

  /** Call it before a request that goes alone, so that it does not overtake the sends that are being gathered. */
  startBatches() {
    while (this.#requests < MAX_REQUESTS) {
      const [batch] = this.#waiting;
      if (!batch || (!batch.isFull && this.#places.size >= PLACES)) return;
      this.#waiting.shift();
      this.#sendBatch(batch);
    }
  }

  #startUnlessGathering() {
    if (!this.#isGathering) this.startBatches();
  }

  /** @param {Batch} batch */
  async #sendBatch(batch) {
    const giveUpPlace = () => {
      this.#places.delete(batch);
      this.#startUnlessGathering();
    };
    if (!batch.isFull) this.#places.add(batch);
    this.#requests++;
    const timer = setTimeout(giveUpPlace, PLACE_TIME * 1000);
    await new SharedBatch(this.#transport, batch.calls, giveUpPlace).send();
    clearTimeout(timer);
    this.#requests--;
    if (batch.calls.length > 1) this.#gather();
    giveUpPlace();
  }

  /** The callers of a finished batch often send again at once. The first of them would use up a place each. */
  async #gather() {
    this.#isGathering = true;
    await nextTurn();
    this.#isGathering = false;
    this.startBatches();
  }
}

/**
 * @param {Batch} batch
 * @param {Call} call
 * @param {number} size
 */
function fits(batch, call, size) {
  const hasRoom = batch.calls.length < MAX_BATCH_ENTRIES && batch.size + size <= MAX_BYTES;
  return hasRoom && call.calledAt <= batch.calls[0].calledAt + MAX_SPREAD;
}

module.exports = { Batcher, canShare };
