// One request for several calls of send(). Each call gets the result that a request of its own would have had.
'use strict';

const { crypto } = require('#builtins');
const { batchRequest } = require('./encoding.js');
const { BurrowError } = require('./errors.js');
const { INVALID_STATUSES } = require('./sending.js');
const { entryError } = require('./transport.js');

/**
 * @typedef {object} Call
 * @property {import('./encoding.js').Entry} entry
 * @property {number} calledAt
 * @property {(id: string) => void} resolve
 * @property {(error: unknown) => void} reject
 */

class SharedBatch {
  #transport;
  #calls; // one for each entry of the request
  #onRetry;
  #open; // the calls without a result
  #mayBeStored = false; // an open call, by an attempt that did not refuse its entry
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
  }

  /** Resolves when every call has its result, and never rejects. */
  async send() {
    try {
      await this.#transport.call(this.#createRequest(), {
        check: (response) => this.#recordResults(response),
        onRetry: (error) => {
          this.#mayBeStored ||= [error, ...this.#refusals.values()].some(({ status }) => status !== 429);
          this.#refusals.clear();
          this.#onRetry?.();
          return this.#dropEndedCalls();
        },
        calledAt: this.#calls[this.#calls.length - 1].calledAt,
      });
    } catch (error) {
      if (error instanceof BurrowError && INVALID_STATUSES.includes(error.status) && this.#calls.length > 1) {
        await this.#sendHalves();
      } else {
        for (const call of this.#open) call.reject(this.#refusals.get(call) ?? error);
      }
    }
  }

  #createRequest() {
    this.#calls = [...this.#open];
    return batchRequest(this.#calls.map((call) => call.entry), crypto.randomUUID());
  }

  /**
   * A queue can stay full for longer than it remembers a key, and would then store the finished calls again.
   * A changed request needs a new key, which is safe only if the node has refused the open calls every time.
   */
  #dropEndedCalls() {
    return this.#open.size < this.#calls.length && !this.#mayBeStored ? this.#createRequest() : null;
  }

  /** @param {import('./transport.js').Response} response */
  #recordResults(response) {
    this.#calls.forEach((call, index) => {
      if (!this.#open.has(call)) return;
      const result = response.document.results[index];
      const error = result.status < 300 ? null : entryError(response, result);
      if (error?.retryable) {
        this.#refusals.set(call, error);
      } else {
        this.#open.delete(call);
        if (error) call.reject(error);
        else call.resolve(result.id);
      }
    });
    const [refusal] = this.#refusals.values();
    if (refusal) throw refusal;
  }

  /** One entry has made the request invalid, or a proxy finds it too large. No attempt can have stored it. */
  async #sendHalves() {
    const calls = [...this.#open];
    const middle = Math.floor(calls.length / 2);
    for (const half of [calls.slice(0, middle), calls.slice(middle)]) {
      if (half.length) await new SharedBatch(this.#transport, half, this.#onRetry).send();
    }
  }
}

module.exports = { SharedBatch };
