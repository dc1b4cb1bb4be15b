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
  #mayBeStored = false; // an open call, under the key of the current request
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
          this.#mayBeStored ||= ![0, 429].includes(error.status); // the endpoint has decided about 0
          this.#refusals.clear();
          this.#onRetry?.();
          return this.#dropEndedCalls();
        },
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
    const request = batchRequest(this.#calls.map((call) => call.entry), crypto.randomUUID());
    return Object.assign(request, { onDoubt: () => { this.#mayBeStored = true; } });
  }

  /**
   * A queue can stay full for longer than it remembers a key, and would then store the finished calls again.
   * A changed request needs a new key, which is safe only if no open call is stored under the old one.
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
    const refusals = [...this.#refusals.values()];
    // The node would have replayed an entry that an earlier attempt has stored.
    this.#mayBeStored = refusals.some(({ status }) => status !== 429);
    if (refusals.length) throw refusals[0];
  }

  /**
   * No attempt can have stored an invalid request, but a firewall may refuse what it has let through before.
   * @param {BurrowError} error
   */
  #shouldSplit({ status, type }) {
    const isFromFirewall = status === 403 && !String(type).startsWith('/problems/');
    const isRefused = INVALID_STATUSES.includes(status) || (isFromFirewall && !this.#mayBeStored);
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

module.exports = { SharedBatch };
