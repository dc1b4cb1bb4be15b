// Finds out whether a queue is limited by its `rate` or `group_rate`. To a claim, it looks nearly empty then.
'use strict';

const CHECK_INTERVAL = 1;
const CHECK_TIMEOUT = 3;
const BURST_TIME = 0.1; // by default, a queue saves up this much of its rate
const MAX_HARMLESS_WAIT = 1; // which also limits the effect of a wrong clock

class RateWatch {
  isLimited = false;
  needsSlot = false; // it is limited, and other queues free their slots too seldom
  #transport;
  #tasks;
  #checkedAt = -Infinity;
  #harmlessWait = 0; // a job that waits longer for a slot delays the next one

  /**
   * @param {import('../transport.js').Transport} transport
   * @param {import('./tasks.js').Tasks} tasks
   */
  constructor(transport, tasks) {
    this.#transport = transport;
    this.#tasks = tasks;
  }

  /**
   * Call it while a job or a poll has no slot. A rate is used up only for a short time after a claim.
   * @param {number} since
   * @param {number} now
   */
  onWaiting(since, now) {
    if (this.isLimited) {
      this.needsSlot ||= now >= since + this.#harmlessWait;
    } else if (since >= this.#checkedAt + CHECK_INTERVAL) {
      this.#checkedAt = since;
      this.#readStats();
    }
  }

  /** Either the queue is empty, or its rate is less than one job per poll. */
  onEmptyPoll() {
    if (this.isLimited) this.#readStats();
  }

  reset() {
    this.isLimited = false;
    this.needsSlot = false;
  }

  #readStats() {
    // The claims report an outage, and the next job checks again.
    const stats = this.#transport.attempt({ method: 'GET', path: '/~stats' }, CHECK_TIMEOUT).catch(() => null);
    this.#tasks.add(stats, (response) => this.#onStats(response?.document ?? {}));
  }

  /** @param {Record<string, any>} stats */
  #onStats(stats) {
    const rateDue = stats.rate_due ?? stats.limited_groups?.first_until;
    if (!rateDue) {
      this.reset();
    } else if (!this.isLimited) {
      this.#harmlessWait = Math.min(Math.max((Date.parse(rateDue) - Date.now()) / 1000, BURST_TIME), MAX_HARMLESS_WAIT);
      this.isLimited = true;
    }
  }
}

module.exports = { RateWatch };
