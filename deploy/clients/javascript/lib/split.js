// Whether an attempt has sent parts. A parent that counted as done would lose them, and would never merge them.
'use strict';

const NOT_RUNNING = 'sendParts() needs the job that a worker has passed to a handler, while that handler runs';
const SECOND_CALL = 'an attempt can call sendParts() only once; let its parts send parts of their own';

/** Each claim has one. */
class Split {
  isClosed = false; // the handler has ended, and the worker no longer waits for its parts
  /** @type {Promise<string>[]} Each call of sendParts(), with the key of the tally. */
  #calls = [];

  /** @param {string} receipt */
  constructor(receipt) {
    this.receipt = receipt;
  }

  get hasBegun() {
    return this.#calls.length > 0;
  }

  /**
   * From now on, the job cannot end as done. The worker reports a failure, so it is no unhandled rejection.
   * @param {() => Promise<string>} send
   * @returns {Promise<void>}
   */
  begin(send) {
    if (this.isClosed) return Promise.reject(new Error(NOT_RUNNING));
    const call = this.hasBegun ? Promise.reject(new Error(SECOND_CALL)) : send();
    this.#calls.push(call);
    const finished = call.then(() => {});
    finished.catch(() => {});
    return finished;
  }

  /**
   * The outcome of a handler that has returned. It throws if a call has failed, even if the handler has caught that.
   * @returns {Promise<import('./worker/claims.js').Outcome>}
   */
  async outcome() {
    try {
      const key = await this.#calls[0];
      await this.#calls[1]; // which is refused, if there is one
      return { outcome: 'wait', parts: key };
    } catch (cause) {
      throw new Error('sendParts() has failed', { cause });
    }
  }
}

module.exports = { NOT_RUNNING, Split };
