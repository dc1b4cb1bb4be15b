// One request for several calls of send(). Each call gets the result that a request of its own would have had.
//
// A queue can stay full for longer than it remembers a key, and would then store the confirmed calls again. Calls that
// have ended therefore leave the request. That needs a new key, so it must wait while the old key can store an open
// call:
//
// - After an error other than 429, the call may be stored already. The next response with results settles that.
// - An attempt without a known outcome can still arrive, even after another node has refused the same entries. The key
//   is kept for half of the queue's `dedupe_window`, so that no retry arrives after it has expired. Only an owner may
//   read that setting. Other roles keep the key until a response shows that it has expired, which can store a call
//   twice.
'use strict';

const { batchRequest } = require('./encoding.js');
const { BurrowError } = require('./errors.js');
const { INVALID_STATUSES } = require('./sending.js');
const { realTime } = require('./time.js');
const { entryError } = require('./transport.js');
const { newIdempotencyKey } = require('./values.js');

/**
 * @typedef {object} Call
 * @property {import('./encoding.js').Entry} entry
 * @property {number} calledAt
 * @property {(id: string) => void} resolve
 * @property {(error: unknown) => void} reject
 */

/** @typedef {Record<string, any>} EntryResult */

const UNKNOWN_OUTCOME_STATUSES = [502, 504];
const SETTINGS_TIMEOUT = 3;

class SharedBatch {
  #transport;
  #calls; // one for each entry of the request
  #request;
  #onRetry;
  #open; // the calls without a result
  /** @type {Map<Call, EntryResult>} Under the key of the current request. */
  #confirmed = new Map();
  #mayBeStored = false; // an open call
  #isInDoubt = false; // an attempt since the last results has no known outcome
  #mayArriveLate = false; // an attempt that was in doubt before the last results
  #keyCreatedAt = 0;
  /** @type {number | null} Infinite if it cannot be read. */
  #dedupeWindow = null;
  #hasAdvanced = false; // a call has ended since the last back-off
  /** @type {Map<Call, BurrowError>} The temporary errors of the last response. */
  #refusals = new Map();

  /**
   * @param {import('./transport.js').Transport} transport
   * @param {Call[]} calls
   * @param {() => void} [onRetry]
   */
  constructor(transport, calls, onRetry) {
    this.#transport = transport;
    this.#calls = calls;
    this.#onRetry = onRetry;
    this.#open = new Set(calls);
    this.#request = this.#createRequest();
  }

  /** Resolves when every call has its result, and never rejects. */
  async send() {
    try {
      await this.#transport.call(this.#request, {
        check: (response) => this.#recordResults(response),
        onRetry: (error) => {
          this.#recordFailure(error);
          this.#refusals.clear();
          this.#onRetry?.();
          const hasAdvanced = this.#hasAdvanced;
          this.#hasAdvanced = false;
          return hasAdvanced;
        },
        nextRequest: () => this.#requestForRest(),
        calledAt: this.#calls[this.#calls.length - 1].calledAt,
      });
    } catch (error) {
      if (error instanceof BurrowError && this.#shouldSplit(error)) {
        await this.#sendHalves();
      } else {
        for (const call of this.#open) call.reject(this.#refusals.get(call) ?? error);
      }
    }
  }

  #createRequest() {
    this.#calls = [...this.#open];
    this.#confirmed.clear();
    this.#keyCreatedAt = realTime();
    const request = batchRequest(this.#calls.map((call) => call.entry), newIdempotencyKey());
    return Object.assign(request, { onDoubt: () => { this.#isInDoubt = true; } });
  }

  async #requestForRest() {
    if (this.#mayArriveLate && this.#confirmed.size && await this.#isKeyExpiring()) this.#mayArriveLate = false;
    if (this.#open.size < this.#calls.length && !this.#needsKey()) this.#request = this.#createRequest();
    return this.#request;
  }

  #needsKey() {
    return this.#mayBeStored || this.#isInDoubt || this.#mayArriveLate;
  }

  async #isKeyExpiring() {
    const request = { method: 'GET', path: '/~settings', keepsNode: true };
    this.#dedupeWindow ??= await this.#transport.attempt(request, SETTINGS_TIMEOUT).then(
      (response) => response.document.dedupe_window ?? Infinity,
      (error) => (error.retryable ? null : Infinity),
    );
    return realTime() - this.#keyCreatedAt >= (this.#dedupeWindow ?? Infinity) / 2;
  }

  /** @param {BurrowError} error */
  #recordFailure({ status }) {
    this.#mayBeStored ||= ![0, 429].includes(status); // the endpoint has decided about 0
    this.#isInDoubt ||= UNKNOWN_OUTCOME_STATUSES.includes(status);
  }

  /** @param {import('./transport.js').Response} response */
  #recordResults(response) {
    this.#mayBeStored = false; // the node would have replayed such an entry
    this.#mayArriveLate ||= this.#isInDoubt;
    this.#isInDoubt = false;
    this.#calls.forEach((call, index) => {
      const result = response.document.results[index];
      const first = this.#confirmed.get(call);
      if (first && isForgotten(first, result)) this.#mayArriveLate = false;
      if (!this.#open.has(call)) return;
      const error = result.status < 300 ? null : entryError(response, result);
      if (error?.retryable) {
        this.#refusals.set(call, error);
        return;
      }
      this.#open.delete(call);
      this.#hasAdvanced = true;
      if (error) {
        call.reject(error);
      } else {
        this.#confirmed.set(call, result);
        call.resolve(result.id);
      }
    });
    const refusals = [...this.#refusals.values()];
    for (const refusal of refusals) this.#recordFailure(refusal);
    if (refusals.length) throw refusals[0];
  }

  /**
   * No attempt can have stored an invalid request, but a firewall may refuse what it has let through before.
   * @param {BurrowError} error
   */
  #shouldSplit({ status, type }) {
    const isFromFirewall = status === 403 && !String(type).startsWith('/problems/');
    const isRefused = INVALID_STATUSES.includes(status) || (isFromFirewall && !this.#needsKey());
    return isRefused && this.#calls.length > 1;
  }

  async #sendHalves() {
    const calls = [...this.#open];
    const middle = Math.floor(calls.length / 2);
    for (const half of [calls.slice(0, middle), calls.slice(middle)]) {
      if (half.length) await new SharedBatch(this.#transport, half, this.#onRetry).send();
    }
  }
}

/**
 * Whether the node has stored a confirmed entry again, or has tried to.
 * `Idempotency-Replayed` does not tell, because it is absent while one partition refuses all of its entries.
 * @param {EntryResult} first
 * @param {EntryResult} latest
 */
function isForgotten(first, latest) {
  if (latest.status < 300) return latest.status !== first.status || latest.id !== first.id;
  return latest.status === 429 && latest.problem.type !== '/problems/rate-limited';
}

module.exports = { SharedBatch };
