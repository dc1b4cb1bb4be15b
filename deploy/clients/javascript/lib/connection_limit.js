// Limits the connections of the application's calls. A worker's own requests do not count, and never wait.
'use strict';

const { timerDelay } = require('./time.js');

const MAX_CONNECTIONS = 128;

/** @typedef {{resolve: (isAcquired: boolean) => void, timer: number | null, next: Waiter | null}} Waiter */

class ConnectionLimit {
  #limit;
  #used = 0;
  /** @type {Waiter | null} A linked list, because shift() copies a long array. */
  #first = null;
  /** @type {Waiter | null} */
  #last = null;

  constructor(limit = MAX_CONNECTIONS) {
    this.#limit = limit;
  }

  /**
   * Returns false if no connection became free in time. Otherwise the caller must call release().
   * @param {number} timeout
   * @returns {boolean | Promise<boolean>}
   */
  acquire(timeout) {
    if (this.#used < this.#limit) {
      this.#used++;
      return true;
    }
    return new Promise((resolve) => {
      /** @type {Waiter} */
      const waiter = { resolve, timer: null, next: null };
      waiter.timer = setTimeout(() => {
        waiter.timer = null;
        resolve(false);
      }, timerDelay(timeout));
      if (this.#last) this.#last.next = waiter;
      else this.#first = waiter;
      this.#last = waiter;
    });
  }

  release() {
    while (this.#first) {
      const { resolve, timer, next } = this.#first;
      this.#first = next;
      if (!next) this.#last = null;
      if (timer === null) continue; // it has given up
      clearTimeout(timer);
      resolve(true);
      return;
    }
    this.#used--;
  }
}

module.exports = { ConnectionLimit };
