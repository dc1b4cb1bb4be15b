// Hands the results of requests and handlers back to the worker's loop.
'use strict';

const { nextTurn, realSleep } = require('../time.js');

class Tasks {
  /** @type {(() => void)[]} */
  #callbacks = [];
  /** @type {(() => void) | null} */
  #wake = null;

  /**
   * runCallbacks() passes the result of `promise` to `callback`, or throws its error.
   * @template Result
   * @param {Promise<Result>} promise
   * @param {(result: Result) => void} callback
   */
  add(promise, callback) {
    promise.then(
      (result) => this.#enqueue(() => callback(result)),
      (error) => this.#enqueue(() => { throw error; }),
    );
  }

  /**
   * Runs the callbacks of all finished tasks. If there is none, it waits up to `timeout` seconds for one.
   * @param {number} timeout
   */
  async runCallbacks(timeout) {
    if (!this.#callbacks.length) await realSleep(timeout, (wake) => { this.#wake = wake; });
    await nextTurn(); // so that jobs that end together are reported together
    for (const callback of this.#callbacks.splice(0)) callback();
  }

  /** @param {() => void} callback */
  #enqueue(callback) {
    this.#callbacks.push(callback);
    this.#wake?.();
    this.#wake = null;
  }
}

module.exports = { Tasks };
